/* Apply for copies. A copy follows from the present state of its job and its host, never from an event (copy_follow).
 * So a change of either only notes a walk, and steps do that in limited parts. */
#ifndef CHRONOS_STATE_COPIES_APPLY_COPIES_INTERNAL_H
#define CHRONOS_STATE_COPIES_APPLY_COPIES_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/copies/rows.h"

/* The copies of one job between copies_open and copies_close. Only one job is open at a time. */
struct job_of_copies {
    struct apply *a;
    struct id id;
    struct job_copies all, stored;
    struct copy_census census, stored_census;
    bool exists;
    struct job_spec spec; /* zeros unless it exists */
    int64_t created_ms, updated_ms;
    int64_t changes;        /* rows of copies that were written */
    bool has_restored_line; /* a host has just confirmed a release */
    int64_t left_after_ms;  /* the only copy has just ended, and leaves the later due times; 0: it has not */
};

static inline int64_t later_of(int64_t x, int64_t y)
{
    return x > y ? x : y;
}

static inline bool is_adopted(const struct job_of_copies *j)
{
    return j->spec.rules.cron_entry.size > 0;
}

/* --- store.c --- */

must_use enum status copies_open(struct apply *a, const struct id *job, struct job_of_copies *ret);
must_use enum status copies_close(struct job_of_copies *j);
/* *ret_before: NULL, or `buffer` with the row. */
must_use enum status load_copy(struct job_of_copies *j, uint32_t host, struct copy_row *buffer,
                               const struct copy_row **ret_before);
/* `before` NULL: a new one; `after` NULL: it is deleted. Keeps indexes and counts. */
must_use enum status write_copy(struct job_of_copies *j, const struct copy_row *before, const struct copy_row *after);
/* Adds `step` to a number row, which is deleted at 0. */
must_use enum status count_in_row(struct apply *a, const struct row_key *key, int step, uint32_t *ret);
must_use enum status save_copy_census(struct apply *a, const struct copy_census *census);
bool copy_is_awaited(const struct copy_row *copy);    /* by a handover */
bool copies_have_room(const struct job_of_copies *j); /* for another row */

/* --- follow.c --- */

void copy_enter(struct job_of_copies *j, struct copy_row *copy, enum copy_stage stage); /* with a new epoch */
/* A PENDING copy in the place of `before`, which is NULL or not live. */
struct copy_row copy_begin(struct job_of_copies *j, const struct copy_row *before, const struct host_row *host,
                           int64_t start_after_ms);
void copy_order_drop(struct job_of_copies *j, struct copy_row *copy, const struct host_row *host, bool keeps_line);
void copy_end(struct job_of_copies *j, struct copy_row *copy, int64_t last_due_ms);
must_use enum status copies_tell_of_leaving(struct job_of_copies *j, const char *host, const char *why);
bool copy_is_placed(const struct job_of_copies *j, const struct host_row *host); /* the placement gives it a copy */
/* Changes the row as the present state requires. `host` NULL: it is removed. */
must_use enum status copy_follow(struct job_of_copies *j, uint32_t serial, const struct host_row *host);

/* --- handover.c --- */

/* As copies_close; also ends a handover, and deletes a released job. No marks, spec or rollout may be loaded. */
must_use enum status copies_settle(struct job_of_copies *j);

/* --- once.c: for a job that runs once --- */

/* During its handover: orders the last host when the others have marked their lines. *ret_begins: the job begins after
 * all.last_due_ms. */
must_use enum status once_follow_marks(struct job_of_copies *j, bool *ret_begins);
/* It is released as a whole, and cron runs the line again. */
bool once_has_ended(const struct job_of_copies *j);

/* --- tombstones.c --- */

must_use enum status tombstones_follow_host(struct apply *a, const struct host_row *before,
                                            const struct host_row *after);

/* --- walks.c --- */

must_use enum status follow_named_host(struct job_of_copies *j); /* loads that host */
must_use enum status walk_job_later(struct apply *a, const struct id *job);
must_use enum status walk_host_later(struct apply *a, uint32_t host);
/* When the host has changed, if its walk is not over; otherwise 0. */
must_use enum status host_changed_at(struct job_of_copies *j, uint32_t host, int64_t *ret_ms);

#endif
