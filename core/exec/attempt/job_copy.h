/* A host's copy of an autonomous job: all that the agent needs to run the job without the cluster. A node makes it, and
 * the agent stores it in a file that only its user can read. It has secrets in plain text: never log it, and wipe it
 * after use. Pure. */
#ifndef CHRONOS_EXEC_ATTEMPT_JOB_COPY_H
#define CHRONOS_EXEC_ATTEMPT_JOB_COPY_H

#include "exec/attempt/assignment.h"

enum {
    JOB_COPY_MAX = (2 << 20) - 4096, /* bytes of an encoded one; it fits into a frame of the link */
    JOB_COPY_PATH_SIZE = 512,
};

/* Each `struct bytes`, and the lists of `spec`, are borrowed. */
struct job_copy {
    /* As in the state. `serial` is not encoded. The names in rules.exclude and rules.only count for nothing. */
    struct job_spec spec;
    int64_t updated_ms; /* of the job's row */
    uint64_t stamp;     /* the agent only repeats it */
    /* The agent decides only later due times. It never moves the agent's mark back. The adoption of a line sets its own
     * time instead. */
    int64_t start_after_ms;
    int64_t misfire_threshold_ms;
    int64_t spread_offset_ms; /* of this host */
    bool is_draining;         /* the host is drained: due times are skipped */
    struct bytes calendars;   /* see job_copy_add_calendar */
    struct bytes pauses;      /* see job_copy_add_pause */
    /* The agent sets execution, attempt, trigger and scheduled_ms for each attempt; any values do here. */
    struct run_assignment assignment;
    struct bytes document; /* the job's stored document, not masked; the agent only returns it for an import */
    /* Of an adopted job; otherwise empty. The agent's crontab code alone reads them. */
    struct bytes cron_entry;  /* the id of the entry */
    struct bytes cron_digest; /* of the file, as in the preview */
    char cron_path[JOB_COPY_PATH_SIZE];
    struct move_marks moves; /* with `on_excluded`: those of the cluster, with which a new copy begins */
};

/* `document`: the calendar's stored JSON. At most JOB_CALENDARS_MAX with `is_only`, and as many without. */
void job_copy_add_calendar(struct buffer *calendars, bool is_only, struct bytes document);
/* Takes the first calendar off the list. False: it is empty. */
bool job_copy_next_calendar(struct bytes *calendars, bool *ret_is_only, struct bytes *ret_document);

/* A pause that covers the job in [from_ms, until_ms); INT64_MAX: it has no end. In any order; they may overlap. */
void job_copy_add_pause(struct buffer *pauses, int64_t from_ms, int64_t until_ms);
/* The answer holds until *ret_until_ms, which is later than at_ms. */
bool job_copy_is_paused(struct bytes pauses, int64_t at_ms, int64_t *ret_until_ms);

struct reader;
void put_move_marks(struct buffer *out, const struct move_marks *marks);
void take_move_marks(struct reader *r, struct move_marks *ret);

/* Appends to `out`; check out->failed. */
void job_copy_encode(const struct job_copy *copy, struct buffer *out);
/* Takes untrusted bytes, which *ret borrows. Ignores fields that a later version appends. INVALID; *ret is then
 * undefined. */
must_use enum status job_copy_decode(struct bytes encoded, struct job_copy *ret, struct error *err);

#endif
