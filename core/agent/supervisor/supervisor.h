/* The supervisor: one process for each attempt on a host. It runs the attempt through its executor, enforces timeout
 * and lease, and writes the result to disk. It outlives the keeper, and is not its child;
 * only a keeper with process id 1 must reap it. SIGTERM cancels its attempt with REASON_SHUTDOWN.
 *
 * A slot is the place of one attempt: four files in a folder that only the keeper's user may enter.
 *   N.result   start and result; preallocated, so that it can be written on a full disk. Long values follow it
 *   N.output   the output stream (exec/attempt/output_stream.h); on a full disk it ends early
 *   N.recent   the recent output of a running attempt (recent.h); supervisors before 0.8.0 do not write it
 *   N.control  a FIFO that the supervisor holds open until its result is durable; its guardian holds it too
 * So a keeper needs only the number of the slot, also after a restart or upgrade. These formats only grow.
 *
 * Call all functions from a process with a single thread that ignores SIGPIPE. None waits for a supervisor. */
#ifndef CHRONOS_AGENT_SUPERVISOR_SUPERVISOR_H
#define CHRONOS_AGENT_SUPERVISOR_SUPERVISOR_H

#include "exec/attempt/assignment.h"
#include "lib/base/json.h"
#include "state/command.h"
#include "state/rounds/values.h"

enum {
    SUPERVISOR_RESULT_SIZE = 12 * 1024,                                     /* of N.result */
    SUPERVISOR_RESULT_MAX = SUPERVISOR_RESULT_SIZE + RUN_OUTPUTS_BYTES_MAX, /* once it was used by a job with outputs */
    SUPERVISOR_REPORT_OUTPUT_MAX = 8 * 1024,                                /* head and tail in a report */
    SUPERVISOR_OUTPUT_EVERY_MS = 100,                                       /* how often N.output grows */
};

struct supervisor_slot {
    int folder; /* a descriptor; borrowed */
    uint32_t number;
};

/* Makes the files that the slot lacks, and leaves the others as they are. Call it ahead of need, and then sync the
 * file system of the folder once (syncfs). NO_SPACE, IO. */
must_use enum status supervisor_slot_prepare(struct supervisor_slot slot, struct error *err);
/* Frees the space of the output, once the result is acknowledged. The slot can then take another attempt. */
void supervisor_slot_clear(struct supervisor_slot slot);

struct supervisor_executor {
    const char *name;     /* "shell" */
    const cJSON *options; /* as executors.NAME of chronos.yaml; NULL: {}. For shell, the users come from the host. */
    const char *file;     /* of a third-party plugin, which gets its own process; NULL: the bundled executor_NAME.so */
    const char *sha256;   /* of `file`; NULL: not checked */
    bool is_unconfined;   /* `confine: false` */
};

/* What the owner of the machine allows. */
struct supervisor_host {
    const char *name;             /* jobs get it as CHRONOS_NODE_ID; at most 253 bytes */
    const char *config_path;      /* of agent.yaml, for messages that say how to allow a user or an executor */
    const char *plugin_directory; /* absolute */
    const char *data_dir;         /* third-party plugins can read neither it nor agent.yaml; NULL: there is none */
    const struct supervisor_executor *executors;
    uint32_t executor_count;
    const char *units; /* with commas; the executor "systemd" starts these, and needs no place in `executors` */
    /* Root: commands run as `default_user` (always allowed) or as one of `users`. Other executors run as
     * `default_user`.
     * ${file:} reads as the same user. Any other keeper runs everything as itself; a job that names another user fails.
     */
    const char *default_user;
    const char *const *users;
    uint32_t user_count;
    /* Not NULL: commands may also run as a user who has a crontab below this folder, unless the user's number is 0.
     * `default_user` may then be "": there is none. */
    const char *crontabs_root;
    bool uses_pam; /* commands get a session of the PAM service "chronos". Only for root; skipped without PAM. */
    /* An existing cgroup (v2) outside that of the service, below which supervisors start: an absolute folder, or a path
     * relative to the keeper's cgroup, as in CHRONOS_RUNS_CGROUP. NULL, or not usable: they stay in the keeper's. */
    const char *cgroup;
    uint32_t umask;      /* of jobs: the one that the agent was started with */
    bool acts_as_cron;   /* for an adopted job: the session, variables and mail of cron */
    bool is_system_line; /* of such a job: it is not in a user's crontab */
    /* With acts_as_cron, for a line of a cron that the agent replaces: also cron's entries in syslog, and no variable
     * of Chronos. */
    bool replaces_cron, is_quiet; /* `is_quiet`: no such entries */
    bool keeps_output;            /* only the mail has it; the report has its size */
    bool mails_only_failures;     /* of such a line: cronie's "-n" */
    bool is_by_hand;              /* of such a line: a person reads the output, so it gets no mail */
    const char *failed_output;    /* of such a line: see failed_output.h. NULL: the host keeps none */
};

/* Starts the supervisor of the attempt in a prepared slot; write "started" to the journal first. It copies all
 * arguments, closes the keeper's descriptors but standard error, and resets signals. Waits only for its
 * own short-lived child.
 *
 * lease_until_ms: CLOCK_BOOTTIME; 0: the attempt needs no lease. *ret_watch: as from supervisor_watch.
 * After an error nothing was started; BUSY: the slot has a supervisor. A user or executor that is not allowed is not an
 * error here: the attempt fails, with a message. */
must_use enum status supervisor_start(struct supervisor_slot slot, const struct supervisor_host *host,
                                      const struct run_assignment *assignment, int64_t lease_until_ms, int *ret_watch,
                                      struct error *err);

/* A program that calls supervisor_start must call this if its only argument is SUPERVISOR_ROLE. */
#define SUPERVISOR_ROLE "supervisor"
_Noreturn void supervisor_main(void);

/* A descriptor for the slot's supervisor, which the caller closes; -1: it has ended. poll() with no events reports
 * POLLERR as soon as the supervisor has ended, with or without a result (epoll: EPOLLERR; libuv: a status below 0). */
int supervisor_watch(struct supervisor_slot slot);
/* The attempt is cancelled lease_grace_ms before `until_ms` (CLOCK_BOOTTIME), and killed then; it ends as RUN_LOST with
 * REASON_NODE_LOSS. A lease never gets shorter. No effect on an attempt without a lease, or with outlives_lease. */
void supervisor_extend(int watch, int64_t until_ms);
/* The attempt ends as RUN_CANCELLED with this reason, unless it succeeds first. The first reason stays.
 * REASON_NODE_LOSS acts like the end of a lease. */
void supervisor_cancel(int watch, enum reason reason);

enum supervisor_stage {
    SUPERVISOR_STARTING,
    SUPERVISOR_RUNNING,
    SUPERVISOR_FINISHED, /* the result is durable */
    SUPERVISOR_VANISHED, /* killed, or the machine has restarted: the command may have run */
};

struct supervisor_state {
    enum supervisor_stage stage;
    /* RUNNING: REPORT_STARTED. FINISHED: REPORT_FINISHED. VANISHED: REPORT_FINISHED with RUN_LOST and a message.
     * `session` is 0. Its texts point into `memory`, so do not copy this struct. */
    struct run_report report;
    uint64_t output_size; /* bytes of the output stream so far */
    /* FINISHED, VANISHED: a node should store the stream, because the report lacks a part of the output, or because
     * another attempt may replace the report. */
    bool needs_store;
    char memory[SUPERVISOR_RESULT_MAX];
};
/* Reads the slot, in which that attempt was started. A slot that cannot be read counts as empty. Call it when the watch
 * reports the end, and from time to time for the start and for new output. Before it returns VANISHED, it kills what is
 * left of the command. */
void supervisor_look(struct supervisor_slot slot, const struct id *execution, uint32_t attempt,
                     struct supervisor_state *ret);
/* Gives a FINISHED report its `long_values`, if it has any. They borrow from the empty `memory`. If they are lost, the
 * report becomes that of a failure. */
void supervisor_read_long_values(struct supervisor_slot slot, struct run_report *report, struct buffer *memory);
/* Appends at most `max` bytes of the output stream from `offset` on. Pass them to runner_host_output_append as they
 * are, in pieces of any size. Secrets are masked. */
must_use enum status supervisor_read_output(struct supervisor_slot slot, uint64_t offset, size_t max,
                                            struct buffer *out, struct error *err);
/* As capture_read_recent, for the attempt that runs in the slot. Appends nothing if that cannot be read now. Secrets
 * are masked. */
uint64_t supervisor_read_recent(struct supervisor_slot slot, const struct id *execution, uint32_t attempt,
                                uint64_t from, size_t max, struct buffer *out);

#endif
