/* The keeper's copies of autonomous jobs. The keeper alone decides what is due, and starts each due time at most once.
 * One thread. Times are on the host's wall clock.
 *
 * The functions that change a copy change only memory. copies_sync makes all changes durable with one sync; the keeper
 * calls it before each start, and before it tells a node about a copy. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_COPIES_H
#define CHRONOS_AGENT_AUTONOMOUS_COPIES_H

#include "execute/job_copy.h"

enum { KEPT_TEXT_SIZE = 256, KEPT_INTENT_SIZE = 64 };

/* The values are stored on disk. */
enum kept_stage {
    KEPT_TO_ADOPT, /* a new copy with cron_entry; nothing is due until copy_start_after */
    KEPT_ACTIVE,
    KEPT_STOOD_DOWN, /* nothing is due; `text` says why */
    KEPT_FAILED,     /* likewise. A new copy from a node makes it TO_ADOPT again, if it has cron_entry */
    KEPT_DROPPED,    /* job and secrets are erased; it stays until its runs and its last due time are reported */
};

/* An order to drop a copy. The keeper drops a copy without cron_entry at once. One with cron_entry continues until the
 * crontab code calls copy_drop. A new copy from a node withdraws the order. The values are stored on disk. */
enum kept_order { KEPT_STAY, KEPT_DROP_RESTORE_LINE, KEPT_DROP_KEEP_COMMENT };

/* Read its members freely; change them only through the functions below. */
struct kept_copy {
    struct id id; /* of the job */
    enum kept_stage stage;
    enum kept_order order;
    int64_t mark_ms;                  /* each due time up to this one is decided */
    int64_t stop_ms;                  /* no later due time starts; INT64_MAX: no end */
    char text[KEPT_TEXT_SIZE];        /* for people */
    uint8_t intent[KEPT_INTENT_SIZE]; /* for the crontab code; zero at first, and kept when the job changes */
    const struct job_copy *job;       /* NULL: DROPPED, or FAILED because its file is damaged. A new copy replaces it */
};

struct copies;

/* Called before each attempt of a copy with cron_entry, also of a triggered run. It may change the assignment, whose
 * bytes may then point into `memory`, which the keeper wipes after the start. It may call copy_halt. CANCELLED: the due
 * time is skipped, because cron has the line. Any other error fails the attempt with that message. */
typedef enum status copy_start_hook(void *arg, struct kept_copy *copy, struct run_assignment *assignment,
                                    struct buffer *memory, struct error *err);

/* Loads the copies in `data_dir`, and starts nothing. The caller holds the agent's lock, so a command may use this
 * while no keeper runs. Makes no file before the first copy arrives. CORRUPT: a newer version wrote the files. */
must_use enum status copies_open(const char *data_dir, struct copies **ret, struct error *err);
void copies_close(struct copies *copies); /* accepts NULL; does not sync; supervisors continue */
void copies_set_start_hook(struct copies *copies, copy_start_hook *hook, void *arg);

/* A pointer and an index are valid until the keeper's loop continues; the functions below move no copy. */
uint32_t copies_count(const struct copies *copies);
struct kept_copy *copies_at(const struct copies *copies, uint32_t index);
struct kept_copy *copies_find(const struct copies *copies, const struct id *job); /* NULL: none */
/* Grows whenever a copy arrives, gets an order, or changes its stage. */
uint64_t copies_generation(const struct copies *copies);

/* Makes the copy ACTIVE without an end. Due times after `after_ms` are its own, also those that have passed, by the
 * missed-run policy. The mark never moves back over a due time that this copy has decided. */
void copy_start_after(struct copies *copies, struct kept_copy *copy, int64_t after_ms);
/* No due time after `at_ms` starts; INT64_MAX undoes that. */
void copy_stop_at(struct copies *copies, struct kept_copy *copy, int64_t at_ms);
/* `stage`: STOOD_DOWN or FAILED. Running commands continue; runs that wait are skipped. */
void copy_halt(struct copies *copies, struct kept_copy *copy, enum kept_stage stage, const char *text);
void copy_set_intent(struct copies *copies, struct kept_copy *copy, const uint8_t intent[KEPT_INTENT_SIZE]);
/* As a node's order does; for `chronos agent release`, and for a removed host. */
void copy_order(struct copies *copies, struct kept_copy *copy, enum kept_order order);
/* Ends the copy, with or without an order. An ACTIVE copy first starts its due times up to `stop_ms`, or up to now if
 * it has no end; so it may become DROPPED only in a later turn of the keeper, or at the keeper's next start. From this
 * call on, the start hook still runs for those, and must not take the restored line for a conflict: see copy_is_ending.
 */
void copy_drop(struct copies *copies, struct kept_copy *copy);
bool copy_is_ending(const struct kept_copy *copy); /* copy_drop was called */

/* Works on a full disk. After an error the changes stay in memory, and the next call tries again. */
must_use enum status copies_sync(struct copies *copies, struct error *err);

#endif
