/* The scheduler decides on the leader which due times are run, missed or dropped, which node gets a run, and when
 * retries, releases and sweeps happen. Apply decides about overlapping
 * runs (ADR 0001).
 *
 * The scheduler does no I/O: it gets the time and returns commands. It keeps an index of jobs, marks, open runs and
 * nodes in memory, built only from the changes of the state. Every decision follows from that index and not from
 * earlier events, so a new leader decides the same. Use it from one thread (the loop, or the simulator). */
#ifndef CHRONOS_STATE_SCHEDULER_SCHEDULER_H
#define CHRONOS_STATE_SCHEDULER_SCHEDULER_H

#include "lib/schedule/calendar.h"
#include "state/resources/team.h"
#include "state/state.h"

struct scheduler;

struct job_label;

struct scheduler_config {
    struct zone_loader zones;
    const char *node_id; /* name of this node, which gets the runs with placement `leader`; copied */
    int64_t misfire_threshold_ms;
    int64_t retention_ms;       /* older runs are deleted */
    int64_t audit_retention_ms; /* older rows of the audit log are deleted; 0: none */
    uint32_t executions_per_job;
    uint32_t executions_kept; /* of each job, at any age; 0: none */
    uint64_t executions_max_bytes;
    uint64_t trends_max_bytes; /* 0: no limit */
    uint64_t seed;             /* for execution ids; 0: from the system */
    /* Whether the job has one of the names (texts, members.h; empty: any) and all tags. NULL: no notifier that
     * chooses jobs applies to any. */
    bool (*selects)(void *arg, uint64_t serial, struct bytes names, struct bytes tags);
    /* As state_get_label; `ret` is empty before. NULL: only pauses of all jobs apply. */
    void (*read_label)(void *arg, uint64_t serial, struct job_label *ret);
    /* As teams_of_job, in the newest state. NULL: no job is in a team. */
    const struct team *(*team_of)(void *arg, const struct teams *teams, uint64_t serial);
    /* Begins a view of the newest state. False, or NULL: deadlines are not judged now. */
    bool (*begin_view)(void *arg, struct state_view *ret);
    void *arg;
    /* Whether a node with these `keys` (as in its row; NULL: this node) lacks the key of one of the variables (texts);
     * then it writes `why`. NULL: it never does. */
    bool (*lacks_key)(void *arg, const char *keys, struct bytes variables, char why[ERROR_TEXT_SIZE]);
    void *key_arg;
    /* An enabled job is held from now on (scheduler_job_held). On the thread of the call that found it; may be NULL. */
    void (*held)(const char *job, const char *why);
    uint32_t wait_divisor; /* for tests: shortens ALERT_RETRY_MS and HOLD_AFTER_MS; 0: it does not */
};

/* A command to propose. The caller passes its `token` to scheduler_result exactly once, whatever the result. */
struct scheduler_command {
    struct bytes command; /* valid until the next call of scheduler_run */
    uint64_t token;
    bool ignores_full_disk; /* nodes/full_disk.h */
};

must_use enum status scheduler_new(const struct scheduler_config *config, struct scheduler **ret, struct error *err);
void scheduler_free(struct scheduler *scheduler);

/* Builds the index from a whole state, replacing the old index; this node must not lead. Afterwards scheduler_change
 * follows the state's changes. A job whose schedule or time zone cannot be read here (older tzdata) is held: it
 * decides nothing, and scheduler_job_held has the reason. */
must_use enum status scheduler_load(struct scheduler *scheduler, struct state_view *view, struct error *err);
void scheduler_change(struct scheduler *scheduler, const struct state_change *change);
void scheduler_keys_changed(struct scheduler *scheduler); /* `lacks_key` may have other answers */
/* Leadership begins, with no command in flight, or ends. It may begin only at LEVEL_FLOOR or above; a scheduler that
 * does not lead follows the state of any level. */
void scheduler_lead(struct scheduler *scheduler, bool leading);

/* Call it before each scheduler_run; without it, the stamps count as wall clock. Retries are due by stamps. If the
 * wall clock was set back, the jobs' marks move back too (REWIND). */
struct scheduler_clock {
    int64_t stamp_ahead_ms; /* how far the stamp of a new command is ahead of the wall clock */
    int64_t tolerance_ms;   /* the clocks of two leaders may differ by this without having been set */
    uint32_t feature_level; /* level in force; LEVEL_FLOOR at least */
    bool refuses_pings;     /* the cluster accepts none now: no run fails for the lack of one before scheduler_outage */
};
void scheduler_follow_clock(struct scheduler *scheduler, const struct scheduler_clock *clock);
/* True once after the clock was set back and all marks have followed: by how much, and how many jobs continue by the
 * new time. */
struct scheduler_step {
    int64_t back_ms;
    uint32_t jobs;
};
bool scheduler_clock_stepped(struct scheduler *scheduler, struct scheduler_step *ret);

/* Whether runs wait for a ping. */
bool scheduler_awaits_pings(const struct scheduler *scheduler);
/* On the leader, before scheduler_run: the cluster accepted no pings between these stamps, so runs wait for theirs that
 * much longer. */
void scheduler_outage(struct scheduler *scheduler, int64_t from_ms, int64_t to_ms);

/* Returns commands for everything that is due at `now_ms`, in as few commands as possible (DECISIONS_PER_ENTRY_MAX,
 * DECISION_ENTRY_BYTES_MAX). A job has at most one decision in flight; an open run has at most one assignment, close
 * or cancel in flight. `decide_due_times` false (disk critical, clock held): only commands for open runs. Returns the
 * number of commands in *ret_commands, at most SCHEDULER_COMMANDS_MAX; they are borrowed until the next call. Call
 * it again while it returns that many. 0 if this node does not lead. */
enum { SCHEDULER_COMMANDS_MAX = 64 };
uint32_t scheduler_run(struct scheduler *scheduler, int64_t now_ms, bool decide_due_times,
                       const struct scheduler_command **ret_commands);
/* status: OK with *result, or the reason why the command was not appended; then the scheduler returns it again
 * later, and `result` may be NULL. */
void scheduler_result(struct scheduler *scheduler, uint64_t token, enum status status,
                      const struct apply_result *result, int64_t now_ms);
/* The time of the next call of scheduler_run; INT64_MAX: only after a change. O(1). */
int64_t scheduler_next_ms(const struct scheduler *scheduler);

/* --- nodes and their leases (docs/internals/cluster.md): only on the leader; times are monotonic --- */

/* A majority has confirmed the leader since node `name` sent a beat in `session`, and the answer is about to be
 * sent. is_announced: the state had the session's row before the beat; if the row is gone, the session is over.
 * is_behind: the node's state lags, so it gets no new runs before the next beat. False: the session is over, because
 * its lease has ended and its attempts are being closed; the node must begin a new one. If the session is not the one
 * of the node's row, the node has started again, and gets no new runs until the state has the new row. */
must_use bool scheduler_node_beat(struct scheduler *scheduler, const char *name, uint64_t session, bool is_announced,
                                  bool is_behind, int64_t now_ms);
/* The node cannot be reached: it gets no new runs before its next beat. It keeps its runs until its lease ends. */
void scheduler_node_silent(struct scheduler *scheduler, const char *name);
/* The names of all nodes in the state, members or not; borrowed. Returns their number. */
uint32_t scheduler_node_names(const struct scheduler *scheduler, const char *ret[COMMAND_NODES_MAX]);
/* A held node is to leave, and gets no new runs in any session. A new leader holds no node. True: there may be new
 * work, because the call has released the node, or because the node is lost. */
bool scheduler_node_hold(struct scheduler *scheduler, const char *name, bool is_held);
/* The names of the lost nodes for which bound runs wait (state/runs/binding.h); borrowed. Returns their number. */
uint32_t scheduler_awaited_nodes(const struct scheduler *scheduler, const char *ret_names[]);
/* Whether the node has runs, or is about to get one. */
bool scheduler_node_is_busy(const struct scheduler *scheduler, const char *name);
/* Attempts that the state gives to the node now. On any node. */
uint32_t scheduler_node_running(const struct scheduler *scheduler, const char *name);
/* Lost nodes without open runs: if they are not members any more, their rows can be deleted. */
uint32_t scheduler_idle_lost_nodes(const struct scheduler *scheduler, struct placement_node out[COMMAND_NODES_MAX]);
/* Call it several times per lease. Nodes without a beat for longer than their lease lose their runs. A new leader,
 * and one that did not call this for half a lease, counts from now. *ret_lost has their names, borrowed, at most
 * COMMAND_NODES_MAX; returns their number. */
uint32_t scheduler_watch_leases(struct scheduler *scheduler, int64_t now_ms, const char *ret_lost[]);

/* --- for client commands, on the leader --- */

/* Due times of the job's old version that are due up to now, for `due` in job_put, job_delete and job_enable, so that
 * an edit loses none. *ret false: there are none, and `due` may be NULL. Borrowed until the next call. NOT_FOUND. BUSY:
 * a decision of the job is in flight, or more due times are due than one decision holds; try again after the next
 * change. */
must_use enum status scheduler_due(struct scheduler *scheduler, uint64_t serial, int64_t now_ms,
                                   struct decision *ret_decision, bool *ret);
/* The same for an edit of a job that has disabled itself: ranges without runs. NOT_FOUND: there are none. */
must_use enum status scheduler_stopped_times(struct scheduler *scheduler, uint64_t serial, int64_t now_ms,
                                             struct decision *ret);
/* What a new run of this job would wait for: NONE, CAPACITY, TEAM_LIMIT, TEAM_NODES, or NO_NODE: no node has its
 * executor and fits its placement. */
enum reason scheduler_waits_for(struct scheduler *scheduler, uint64_t serial);
/* Placement `all`: the nodes on which the job would run now. A follower may return nodes that the leader has given
 * up. */
uint32_t scheduler_homes(struct scheduler *scheduler, uint64_t serial, struct placement_node out[COMMAND_NODES_MAX]);
struct id scheduler_new_id(struct scheduler *scheduler, int64_t now_ms);

/* --- for readers --- */

/* The job's first due time after its mark that no calendar and no pause leaves out; false: none (manual, disabled,
 * held).
 */
bool scheduler_job_next(struct scheduler *scheduler, uint64_t serial, int64_t *ret_ms);
/* The last due time before `end_at` that the job's calendars allow. False: it has no `end_at`, or no such time after
 * now_ms. */
bool scheduler_job_last(struct scheduler *scheduler, uint64_t serial, int64_t now_ms, int64_t *ret_ms);
/* The answer holds until *ret_until_ms; INT64_MAX: without end. */
bool scheduler_job_is_paused(struct scheduler *scheduler, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms);
/* The enabled jobs that have their home on the node, and another node to move to. Returns their number, of which
 * `ret_serials` gets `most`. It looks at each job. */
uint32_t scheduler_moving_jobs(const struct scheduler *scheduler, const char *node, uint64_t *ret_serials,
                               uint32_t most);
/* Whether this node has seen a watched job since its start. */
bool scheduler_has_watched_jobs(const struct scheduler *scheduler);
/* Compiles the schedule of a stored job. */
must_use enum status scheduler_compile(const struct scheduler *scheduler, const struct job_spec *spec,
                                       struct schedule **ret, struct error *err);
/* Borrowed until the next change of a calendar. NULL: there is none of this name. */
const struct calendar *scheduler_calendar(const struct scheduler *scheduler, const char *name);
bool scheduler_has_notifier(const struct scheduler *scheduler, const char *name);
/* Why a job is held; "" if it is not. */
const char *scheduler_job_held(const struct scheduler *scheduler, uint64_t serial);
/* For other threads, which load zones themselves. */
struct zone_loader scheduler_zone_loader(const struct scheduler *scheduler);
/* Zones are shared and compiled once per name; borrowed from the scheduler. */
must_use enum status scheduler_zone(struct scheduler *scheduler, const char *name, const struct zone **ret,
                                    struct error *err);

struct scheduler_zone_events {
    void (*changed)(void *arg, const char *zone);
    void (*failed)(void *arg, const char *zone, const struct error *err); /* the old rules stay in use */
    /* The job was held because its zone was missing. */
    void (*released)(void *arg, const char *job, const char *zone);
    void *arg;
};
/* Reads the time zone files that have changed. `view` shows the state that the scheduler follows. True: jobs may be
 * due at other times than scheduler_next_ms said. */
must_use bool scheduler_reload_zones(struct scheduler *scheduler, struct state_view *view, int64_t now_ms,
                                     const struct scheduler_zone_events *events);

/* The pauses in force; texts are borrowed until the next change. Returns their number, of which `out` gets `most`. */
struct scheduler_pause {
    const char *id;
    int64_t from_ms, until_ms; /* INT64_MAX: without end */
    bool is_of_all;            /* it holds every job */
};
uint32_t scheduler_pauses(const struct scheduler *scheduler, int64_t now_ms, struct scheduler_pause *out,
                          uint32_t most);
/* All pauses (pause_table.h); borrowed until the next change. NULL: there is none. */
struct pause_table *scheduler_pause_table(const struct scheduler *scheduler);

/* Takes the six limits of retention from `config`. */
void scheduler_set_retention(struct scheduler *scheduler, const struct scheduler_config *config);
/* The next retention pass begins at once, not when enough runs have ended. */
void scheduler_sweep_soon(struct scheduler *scheduler);

/* Open runs, without those of notifiers. A run waits unless a node runs it or is about to start it. */
struct run_counts {
    uint32_t running, waiting;
    uint32_t reasons[REASON_COUNT]; /* of those that wait */
    uint32_t detached, held_up;     /* of those that run: without a node; with a node and a `waiting_for` */
};
/* Adds the runs of the job to *counts; serial 0: of all jobs. O(1), on any node. */
void scheduler_count_runs(const struct scheduler *scheduler, uint64_t serial, struct run_counts *counts);

/* Notifiers do not count as jobs. */
struct scheduler_stats {
    uint32_t trials; /* their temporary jobs, which `jobs` leaves out */
    uint32_t jobs, jobs_enabled, jobs_held, open_runs, ready, running, backoff, decisions_in_flight;
    uint64_t decided_due_times, stale_decisions;
};
void scheduler_stats_get(const struct scheduler *scheduler, struct scheduler_stats *ret);

#endif
