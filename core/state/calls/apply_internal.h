/* Calls in apply. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_CALLS_APPLY_INTERNAL_H
#define CHRONOS_STATE_CALLS_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/calls/rows_internal.h"

/* In the place of round_end_run. Changes `marks`; the caller saves it. */
must_use enum status call_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                  const struct run_end *end);

/* The lost run has turned out to be a success. *ret_has_ended: its call waited or had failed, and is gone. */
must_use enum status call_take_late_success(struct apply *a, const struct open_run *run, const struct run_end *end,
                                            bool *ret_has_ended);

/* --- edit.c: edits of a job with calls --- */

struct call_queue;
/* Refuses the entry as STALE if the job has calls, and could not run them afterwards. */
must_use enum status calls_judge_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
must_use enum status calls_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
/* Lets some more groups follow the limits of an edit. */
must_use enum status queue_review(struct call_queue *q, const struct job_rules *rules);
int64_t calls_interval_us(const struct job_rules *rules); /* between two calls of a group; 0: it has no rate */

/* The wall clock of the command, which may have any value; limited so that sums with it do not overflow. */
static inline int64_t calls_now_us(const struct apply *a)
{
    const int64_t most_ms = INT64_MAX / 4000;
    return (a->wall_ms > most_ms ? most_ms : a->wall_ms < -most_ms ? -most_ms : a->wall_ms) * 1000;
}

/* --- queue.c: the waiting calls of one job --- */

struct call_queue {
    struct apply *a;
    uint64_t serial;
    struct call_counts counts;
    int64_t group_max; /* of the job; 0: it gives none */
    bool has_ordered_hook;
    bool has_new_turns;
    struct buffer withdrawn; /* ids of the runs that withdrawn_end must stop */
};
/* Call queue_close also after an error, with that status. It saves the counts if `status` is OK. */
must_use enum status queue_open(struct apply *a, const struct job_spec *spec, struct call_queue *ret);
must_use enum status queue_close(struct call_queue *q, enum status status);
/* `step`: 1 for a call that begins to wait or has failed, -1 for one that leaves its row. */
void queue_count_bytes(struct call_queue *q, const struct call *call, int step);
must_use enum status queue_add(struct call_queue *q, const struct call *call);
/* `at`: a key of calls_by_key_table. NOT_FOUND: there is no such call. */
must_use enum status queue_load(struct call_queue *q, const struct row_key *at, struct call *ret);
must_use enum status queue_remove(struct call_queue *q, const struct row_key *at, struct call *ret);
/* Deletes the rows of a loaded call; the caller saves its group. */
must_use enum status queue_delete_rows(struct call_queue *q, const struct call *call);

/* --- withdraw.c: a delete or a newer call ends the calls with its key that have had a run (level 4) --- */

enum withdrawal {
    WITHDRAW_ALL,
    WITHDRAW_OLDER,     /* than the given call */
    WITHDRAW_UNSTARTED, /* those that have had no attempt */
};
struct withdrawn {
    uint32_t ended;     /* calls */
    uint32_t under_way; /* calls whose attempt goes on, as their last one */
};
/* Deletes the waiting ones, and notes the runs of the others. May change any group. */
must_use enum status withdraw_calls(struct call_queue *q, const struct call *call, enum withdrawal which,
                                    struct withdrawn *ret);
/* Stops the noted runs. Call it after queue_close, with that status, and when the marks of the job are saved. */
must_use enum status withdrawn_end(struct call_queue *q, enum reason reason, enum status status);

/* --- failed.c --- */

int64_t queue_count_unfinished(const struct call_queue *q); /* the calls that the job's problem has */
must_use enum status failed_add(struct call_queue *q, struct call *call, int64_t ended_ms);
/* `at`: a key of failed_calls_table. NOT_FOUND. With `repeats`, it stays in the problem until repeat_end. */
must_use enum status failed_remove(struct call_queue *q, const struct row_key *at, bool repeats, struct call *ret);
/* A success covers the failed calls with its key that were added before it. */
must_use enum status failed_cover(struct call_queue *q, const struct call *call);
/* The call has ended, or is deleted. Nothing happens unless it was being repeated. */
must_use enum status repeat_end(struct call_queue *q, const struct call *call);
/* The failed calls stay listed, but are no problem any more. */
must_use enum status calls_dismiss(struct apply *a, uint64_t serial);

/* --- restore.c --- */

/* For RESTORE, after the open runs have ended: the waiting calls that are due become failed ones. */
must_use enum status calls_restore(struct apply *a);
/* As queue_add, for a call whose run has ended without a result. One from before a restore becomes a failed call. */
must_use enum status queue_add_again(struct call_queue *q, const struct job_marks *marks, struct call *call);

/* --- expire.c (level 4) --- */

/* Looks at the failed calls whose runs lie between sweep->from and *to, which is sweep_next of the result. Lowers *to
 * if they are too many. */
must_use enum status calls_sweep(struct apply *a, const struct sweep *sweep, struct id *to);
/* For a walk through failed_calls_table: calls_sweep does not find the calls that have failed at level 3. */
must_use enum status calls_expire_inherited(struct apply *a, const struct sweep *sweep, struct rows *rows);

/* --- queue.c: groups --- */

must_use enum status group_load(struct call_queue *q, const char *name, struct call_group *ret); /* zeros: none */
bool group_is_full(const struct call_queue *q, const char *name, const struct call_group *group);
must_use enum status group_end_turn(struct call_queue *q, struct call_group *group);
/* Gives the group the turn that its first call and its limits ask for, and saves it, or deletes it. */
must_use enum status group_save(struct call_queue *q, const char *name, struct call_group *group);
/* Only saves it, because nothing has changed that its turn depends on. */
must_use enum status group_store(struct call_queue *q, const char *name, const struct call_group *group);
/* Its first call. NOT_FOUND: it has none. */
must_use enum status group_first(struct call_queue *q, const char *name, struct call *ret);

#endif
