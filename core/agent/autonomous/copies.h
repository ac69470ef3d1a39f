/* The keeper's copies of autonomous jobs. The keeper alone decides what is due, starts each due time at most once, and
 * keeps the results until a node has stored them (docs/internals/autonomy.md). One thread.
 *
 *   copies.c      the list; a copy arrives, changes and goes       runs.c      starts and ends attempts
 *   timetable.c   schedules, calendars and zones                   backlog.c   results, and their limit
 *   decide.c      what is due; steps of the clock                  details.c   the output of results
 *   store.c       the files; record.c has their bytes              reports.c   messages to and from a node
 *   autonomy.c    joins all this to the keeper and the crontabs    lines.c     the lines of a cron that it replaces
 *
 * Changes reach the disk in copies_work, before a command starts and before they are reported to a node. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_COPIES_H
#define CHRONOS_AGENT_AUTONOMOUS_COPIES_H

#include <poll.h>

#include "agent/machine.h"
#include "agent/supervisor/supervisor.h"
#include "exec/agent_protocol/message.h"
#include "exec/attempt/job_copy.h"
#include "lib/base/process/boot.h"
#include "lib/schedule/zone.h"

enum {
    COPIES_RUNNING_MAX = 512,    /* attempts of all copies */
    COPY_RUNS_MAX = 128,         /* of one copy that run or wait */
    BACKLOG_RESULTS_MAX = 288,   /* results and ranges of one copy */
    BACKLOG_RESULTS_WHOLE = 200, /* the newest of them are never merged */
    BACKLOG_FAILURES_WHOLE = 32, /* nor are the newest failures */
    BACKLOG_OUTPUT_MAX = 64 << 20,
    CLOCK_WAIT_MS = 10 * 60 * 1000,  /* after a boot, for a clock that is behind */
    ORDERS_WAIT_MS = 5000,           /* after a start, for what the cluster has changed meanwhile */
    ADOPTED_LATE_MS = 5 * 60 * 1000, /* an adopted line still runs so late, as under Debian's cron */
};

/* What the copies need of the machine. */
struct copies_host {
    void *arg;
    const char *data_dir, *runs_dir; /* borrowed; both exist */
    uint8_t boot_id[BOOT_ID_SIZE];
    int64_t start_boot_ms;        /* of the system, which may be a container; `@reboot DELAY` counts from it */
    const struct boot_wait *boot; /* NULL: no run waits for the end of the boot */
    uint32_t jitter_seed;         /* differs from host to host */
    struct zone_loader zones;
    int64_t (*wall_ms)(void *arg);
    int64_t (*boot_ms)(void *arg);
    bool (*is_paused)(void *arg);
    uint32_t (*places)(void *arg);                       /* for running attempts of copies */
    uint32_t (*assigned)(void *arg, const char *job);    /* running attempts of the job that a node has assigned */
    bool (*runs_other_work)(void *arg, const char *job); /* one of them may do something else than a due time */
    void (*replace_assigned)(void *arg, const char *job);
    int64_t (*crontab_changed_ms)(void *arg, const struct id *job); /* as adoptions_changed_ms */
    /* As supervisor_start. CONFLICT: cron has the line. For lines, `job_version` says which of equal ones, from 0. */
    enum status (*launch)(void *arg, struct supervisor_slot slot, const struct run_assignment *assignment,
                          int *ret_watch, struct error *err);
    bool (*shares_output)(void *arg, const char *user); /* only for lines */
    bool (*can_send)(void *arg);                        /* a link is up, and has room */
    void (*send)(void *arg, enum protocol_type type, const void *body);
};

/* The values of both are stored. */
enum kept_stage {
    KEPT_TO_ADOPT, /* cron has the line; nothing is due */
    KEPT_ACTIVE,
    KEPT_STOOD_DOWN, /* due times are skipped */
    KEPT_FAILED,     /* its adoption; nothing is due */
    KEPT_DROPPED,    /* job and secrets are erased; it stays until a node has its results and its last due time */
};
enum kept_order { KEPT_STAY, KEPT_DROP_RESTORE_LINE, KEPT_DROP_KEEP_COMMENT };

/* Read its members freely; change them only through the functions below. */
struct kept_copy {
    struct id id; /* of the job */
    bool is_adopted;
    enum kept_stage stage;
    enum kept_order order; /* an adopted copy with an order continues until copy_drop */
    const char *text;      /* about the stage, for people; shorter than PROTOCOL_TEXT_SIZE */
    /* Of an adopted copy; not stored: */
    bool has_left;              /* FAILED: its line is deleted, which is no failure */
    char zone[ZONE_TEXT_SIZE];  /* replaces that of the job; "": none */
    const struct job_copy *job; /* NULL: DROPPED, or its file is damaged */
};

struct copies;

/* Loads the copies, and starts nothing. Makes no file before the first copy arrives. The caller holds the agent's lock.
 * CORRUPT: a newer version wrote the files. */
must_use enum status copies_open(const struct copies_host *host, struct copies **ret, struct error *err);
void copies_close(struct copies *copies); /* accepts NULL; writes nothing; supervisors continue */
void copies_flush(struct copies *copies); /* before an orderly stop */

/* Decides, syncs, starts and reports. Returns when to call it again, by boot_ms. */
int64_t copies_work(struct copies *copies);
bool copies_are_settled(const struct copies *copies); /* the last copies_work has started all that it could */
/* Fills one entry for each running attempt. Pass them to copies_handle before any other call. */
uint32_t copies_pollfds(const struct copies *copies, struct pollfd fds[COPIES_RUNNING_MAX]);
void copies_handle(struct copies *copies, const struct pollfd *fds, uint32_t count);
uint32_t copies_running(const struct copies *copies);

/* The link. */
/* Starts nothing until COMPARED, for at most ORDERS_WAIT_MS. The wait makes no due time late. Call it after the open.
 */
void copies_await_orders(struct copies *copies);
void copies_relink(struct copies *copies); /* a new one: tell everything again */
void copies_unlink(struct copies *copies); /* it has ended */
/* Ignores a message that is not about a copy; lines also ignore each order. JOB: returns the copy if it has changed;
 * otherwise NULL. */
struct kept_copy *copies_take(struct copies *copies, const struct protocol_message *message);

/* Pointers and indexes are valid until the next copies_take or copy_forget. */
uint32_t copies_count(const struct copies *copies);
struct kept_copy *copies_at(const struct copies *copies, uint32_t index);
struct kept_copy *copies_find(const struct copies *copies, const struct id *job); /* NULL: none */
uint64_t copies_generation(const struct copies *copies); /* grows when a copy arrives or gets an order */

/* Makes an adopted copy ACTIVE. The due times after `after_ms` that it has not decided are its own. */
void copy_start_after(struct copies *copies, struct kept_copy *kept, int64_t after_ms);
void copy_set_stage(struct copies *copies, struct kept_copy *kept, enum kept_stage stage, const char *text);
void copy_set_left(struct kept_copy *kept, bool has_left);
/* The due times after `since_ms` follow that zone. */
void copy_set_zone(struct copies *copies, struct kept_copy *kept, const char *zone, int64_t since_ms);
void copy_order(struct copies *copies, struct kept_copy *kept, enum kept_order order); /* as DROP does */
/* Running commands continue; unless the job allows overlaps, the agent confirms the drop when they have ended. The
 * newest due times that have not started are left to the next decider. */
void copy_drop(struct copies *copies, struct kept_copy *kept);
/* Erases a DROPPED copy with its results. False: it has another stage, runs, or is not on disk yet. */
bool copy_forget(struct copies *copies, struct kept_copy *kept);

/* The member "autonomous" of `status --json`; nothing without copies. */
void copies_describe(const struct copies *copies, struct json_writer *w);

#endif
