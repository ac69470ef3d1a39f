/* A leader and its nodes in one thread: the real scheduler and state machine, with a simulated clock, simulated
 * nodes, and random faults. Every change is checked against a model that does not use the scheduler:
 * - when a mark moves, each due time between the old and the new mark became exactly one run or is in exactly one
 *   dropped range, and no other due time was decided; ranges have the exact count;
 * - an attempt goes to a node that has the executor and fits the job's placement;
 * - an attempt starts at most once, in the session that got it; attempt numbers of a run only increase;
 * - an ended run stays ended; under `forbid` and `replace` at most one run of a job is not waiting;
 * - the rules of rules.c about overlap, runs that are not retried, and nodes that stop;
 * - with placement `all` these limits hold per node, a due time has at most one run on each node, and that run never
 *   leaves it;
 * - the rules of allowed.c: bounds, pauses and calendars drop exactly the due times that they cover,
 * a job has at most max_runs runs, none starts before its delay is over, and a lock has at most its capacity of
 * holders.
 */
#ifndef CHRONOS_TESTS_SCHEDULER_SIM_H
#define CHRONOS_TESTS_SCHEDULER_SIM_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/heap.h"
#include "lib/base/map.h"
#include "state/level.h"
#include "state/scheduler/scheduler.h"
#include "state_check.h"

#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define SIM_ZONE_LIKE_UTC "Africa/Abidjan" /* has the same times as UTC, but another name */
#define SIM_START INT64_C(1800000000000)   /* 2027-01-15T08:00:00Z */

enum { SIM_JOBS = 96, SIM_ROOM = 640, SIM_NODES = 4, SIM_MISFIRE_MS = 10000, SIM_TOLERANCE_MS = 11000 };

extern struct error failure; /* the `err` argument of calls in OK() */
#define OK(expression)                                                                                                 \
    do {                                                                                                               \
        if (expression)                                                                                                \
            fail_msg("%s: %s", #expression, failure.message);                                                          \
    } while (0)

struct sim_run {
    struct id execution;
    uint64_t serial;
    int64_t scheduled_ms, created_ms; /* created: wall clock when the run appeared */
    int64_t next_attempt_ms, assigned_ms, ended_ms;
    int64_t turn_ms; /* stamp: since when it waits for no other run of its job */
    bool is_final;   /* its executor ended it as lost, without a retry */
    enum run_trigger trigger;
    enum run_phase phase;
    enum run_status status; /* PENDING: still open */
    enum reason reason, cancel;
    uint32_t attempt;
    int64_t real_ms; /* as sim.real_ms: when the entry that made it was proposed */
    char locks[32];  /* texts that it holds */
    size_t locks_size;
    bool pinned; /* stays on its node, once it has one */
    char node[NODE_TEXT_SIZE];
    uint64_t session;
    /* The newest attempt that a node started. */
    uint32_t started_attempt, finished_attempt, starts;
    uint64_t started_session;
    bool cancel_seen;
};

struct sim_range {
    int64_t first_ms, last_ms;
    uint64_t count;
    bool at_least;
    enum reason reason;
};

struct sim_job {
    uint64_t serial;
    struct id id;
    char name[JOB_NAME_TEXT_SIZE];
    struct job_rules rules;               /* without texts */
    int64_t edited_ms;                    /* real_ms of the newest edit */
    char exclude[32], only[32];           /* the calendar, one at most; "": none */
    int64_t counted, counted_due_time_ms; /* towards max_runs */
    struct schedule *schedule;
    uint32_t version;
    char executor[EXECUTOR_TEXT_SIZE];
    enum placement placement;
    enum concurrency concurrency;
    uint32_t node_tag_count;
    char node_tags[NODE_TAGS_MAX][NODE_TAG_TEXT_SIZE];
    int64_t mark_ms;
    /* The mark before it moved back, and how far the clock was behind the stamps; 0: it never moved back. */
    int64_t passed_ms, behind_ms;
    uint32_t passed_under; /* number of that leadership */
    /* was_allowed: the policy was `allow` at some time, so several runs may be active */
    bool enabled, deleted, was_allowed, has_locks;
    /* Decided since the mark last moved. */
    int64_t *pending;
    uint32_t pending_count, pending_capacity, decided_runs; /* decided_runs: number of runs when the mark last moved */
    struct sim_range ranges[140];
    uint32_t range_count;
    /* Totals. */
    uint64_t due_times, dropped[REASON_COUNT], skipped[REASON_COUNT];
    uint32_t range_total;
    struct sim_range last_range;
};

struct sim_node {
    char name[NODE_TEXT_SIZE];
    uint64_t session;
    bool is_withdrawn; /* this session accepts no more runs */
    uint32_t capacity;
    struct node_row row; /* as applied; the node may already have a newer session */
};

/* A calendar, lock or pause, as the newest entry has it. */
struct sim_resource {
    enum resource_kind kind; /* with an empty name: the element is free */
    char name[JOB_NAME_TEXT_SIZE];
    int64_t from_ms, until_ms, capacity;
    char job[JOB_NAME_TEXT_SIZE]; /* of a pause: the job that it covers; "": all */
    struct calendar *calendar;
};

struct sim_event {
    struct heap_node node; /* key: time and order */
    enum { EVENT_APPLY, EVENT_STARTED, EVENT_FINISHED } kind;
    /* For APPLY. */
    struct buffer command;
    uint64_t token;
    uint32_t leadership; /* 0: not proposed by the scheduler */
    struct apply_result *ret;
    /* For events of a node. */
    struct id execution;
    uint32_t attempt, node_index;
    uint64_t session;
    enum run_status outcome;
    enum reason why;
    int64_t proposed_ms; /* as sim.real_ms */
    struct sim_event *next;
};

struct sim {
    struct store *store;
    struct state *state;
    struct scheduler *scheduler;
    struct scheduler_config config;
    struct state_changes changes;
    struct random random;
    struct id_source ids;
    const char *leader; /* the node that leads after the next sim_rebuild */
    bool haunted;       /* late entries of an older leader were applied, which ignore later edits */
    uint64_t index, sessions;
    int64_t real_ms, skew_ms;     /* their sum is the leader's wall clock */
    int64_t proposed_ms;          /* wall clock when the current entry was proposed */
    int64_t proposed_behind_ms;   /* how far that was behind the entry's stamp */
    int64_t proposed_real_ms;     /* the same as real_ms */
    uint32_t proposed_under;      /* leadership that proposed it */
    int64_t set_ms, changed_ms;   /* real_ms when the clock was set, and when a resource changed; 0: never */
    int64_t stamp_ms, stamped_ms; /* the newest stamp, and its time in real_ms */
    struct heap events;
    uint64_t event_order;
    int64_t log_tail_ms; /* when the newest entry in flight is applied */
    uint32_t entries_on_way, blocked_flights, leadership;
    int64_t hold_until_ms; /* after a refusal, the leader waits until then */
    bool poke;

    /* Settings of the simulation. */
    int64_t lease_ms; /* for new nodes; 0: without limit */
    int64_t delay_ms; /* of entries: exactly this, or random up to it */
    bool random_delay;
    enum status refuse; /* refuses every proposal of the scheduler with this status; OK: accepts them */
    uint32_t refuse_percent;
    uint32_t lost_percent;               /* of the scheduler's entries: accepted, then reported as lost */
    bool has_one_flight;                 /* leaders from the next sim_rebuild on: see leave_one_flight */
    bool no_due_times;                   /* as if the disk were critical: no due times are decided */
    int64_t start_delay_ms, duration_ms; /* of attempts */
    const char *slow_node;               /* attempts take an hour on this node; NULL: none */
    uint32_t fail_attempts;              /* number of failing first attempts per run */
    bool has_rules;                      /* test_random.c gives jobs locks, limits and calendars */
    bool random_runs;                    /* random durations and results */
    bool nodes_silent;                   /* nodes do not start their runs */
    bool nodes_detach;                   /* new nodes announce that attempts can outlive them */
    bool forced;                         /* there were forced runs, so overlap is not checked */

    struct sim_node nodes[SIM_NODES];
    uint32_t node_count;
    struct sim_job jobs[SIM_ROOM];
    uint32_t job_count;
    struct sim_resource resources[16];
    struct map runs_by_id;
    struct sim_run **runs; /* in order of appearance */
    uint32_t run_count, run_capacity;
    uint32_t open_count, most_calls, applied, stale;
    uint64_t commands;
};

struct sim *sim_new(uint64_t seed);
void sim_free(struct sim *sim);
int64_t sim_now(const struct sim *sim); /* the leader's wall clock */

/* --- client commands and nodes --- */
/* A job with forbid, execute_one, executor "shell", and one attempt. */
struct job_spec sim_spec(const char *name, const char *schedule);
struct sim_job *sim_create(struct sim *sim, const struct job_spec *spec);
/* BUSY, or the result of apply. */
enum status sim_edit(struct sim *sim, struct sim_job *job, const struct job_spec *spec, bool resets_mark);
enum status sim_enable(struct sim *sim, struct sim_job *job, bool enabled);
enum status sim_delete(struct sim *sim, struct sim_job *job);
enum status sim_trigger(struct sim *sim, struct sim_job *job, bool force, struct id *ret);
enum status sim_cancel(struct sim *sim, const struct id *execution);
/* Proposes a client's command, waits for its result, and frees the buffer. */
struct apply_result sim_user(struct sim *sim, struct buffer *command);
/* Starts a node, or a new session of it. `executor` NULL: "shell". */
void sim_node_up(struct sim *sim, const char *name, uint32_t capacity, const char *executor);
/* With sorted tags, as in "disk=ssd zone=a". */
void sim_node_up_tagged(struct sim *sim, const char *name, uint32_t capacity, const char *executor, const char *tags);
/* The node is stopping: its session accepts no more runs and ends those that it has. */
void sim_node_withdraw(struct sim *sim, const char *name);

/* --- resources, dependencies, notifiers, pings and backfills (extras.c) --- */
/* Documents as core/node/api writes them; "" deletes it. */
enum status sim_put(struct sim *sim, enum resource_kind kind, const char *name, const char *document);
/* A job that depends on others. */
struct sim_job *sim_depend(struct sim *sim, const struct job_spec *spec, const struct sim_job *const *parents,
                           uint32_t count, enum link_on on);
/* A notifier of these events (bits) of all jobs. */
struct sim_job *sim_notifier(struct sim *sim, const char *name, int64_t tells, bool repeats, int64_t group_wait_ms);
void sim_ping(struct sim *sim, const struct sim_job *job, enum ping_kind kind);
/* `total` due times from `from_ms` on. */
struct id sim_backfill(struct sim *sim, const struct sim_job *job, int64_t from_ms, int64_t to_ms, int64_t parallel,
                       int64_t total);
/* All messages of a notifier so far. */
struct sim_told {
    uint32_t messages, events, runs; /* runs: different ones that they name */
};
struct sim_told sim_told(struct sim *sim, const struct sim_job *notifier);
uint32_t sim_rows(struct sim *sim, enum state_table table);

/* --- time and faults --- */
void sim_set_clock(struct sim *sim, int64_t by_ms); /* sets the leader's wall clock, which notices it */
void sim_run_for(struct sim *sim, int64_t ms);
void sim_sleep(struct sim *sim, int64_t ms); /* the leader does nothing for this time, as in an outage */
/* Starts a new leader from the state. Entries in flight are applied before, lost, or (`ghosts`) randomly applied
 * late or lost. */
void sim_rebuild(struct sim *sim, bool ghosts, bool lost);
void sim_flush(struct sim *sim); /* applies all entries in flight */
/* When no entry is in flight: another leader would have nothing to do either, and has the same view. */
void sim_check_settled(struct sim *sim);
void sim_check_state(struct sim *sim);

/* What disturbs the leader around the moment of a rule: nothing, a new leader shortly before, at or shortly after it,
 * with or without the entries in flight, a clock that is set by five seconds, or room for only one command in flight.
 */
enum sim_trouble {
    TROUBLE_NONE,
    TROUBLE_BEFORE,
    TROUBLE_AT,
    TROUBLE_LOST,
    TROUBLE_AFTER,
    TROUBLE_CLOCK_BACK,
    TROUBLE_CLOCK_AHEAD,
    TROUBLE_ONE_FLIGHT,
    TROUBLE_COUNT
};
/* Runs until a second after `at_ms` of the wall clock. */
void sim_pass(struct sim *sim, int64_t at_ms, enum sim_trouble trouble);
/* Plays the scenario with each trouble, in a world of its own that has one node, "n1". Afterwards another leader would
 * have nothing to do, and the state obeys its rules. */
void sim_each(void (*scenario)(struct sim *sim, enum sim_trouble trouble));

/* --- results --- */
struct sim_run *sim_find(struct sim *sim, const struct id *execution);
/* Run number n (from 0) of a job with that trigger (-1: any), in order of appearance; NULL: none. */
struct sim_run *sim_nth(struct sim *sim, const struct sim_job *job, int trigger, uint32_t n);
uint32_t sim_count(struct sim *sim, const struct sim_job *job, int trigger, int status); /* -1: any */
void sim_assert_all_ended(struct sim *sim);

/* model.c */
void model_change(struct sim *sim, const struct state_change *change);
void model_free(struct sim *sim);
/* allowed.c: what the rules of a job do with a due time or a run */
void allowed_resource(struct sim *sim, struct bytes change);
/* The time is inside start_at and end_at. */
bool allowed_due_time(const struct sim_job *job, int64_t due_time_ms);
/* What refuses the due time: PAUSED, CALENDAR, NONE. */
enum reason allowed_reason(const struct sim *sim, const struct sim_job *job, int64_t due_time_ms);
void allowed_decision(const struct sim *sim, struct sim_job *job, int64_t due_time_ms, const struct sim_range *range);
void allowed_begins(struct sim *sim, struct sim_job *job, const struct sim_run *run);
void allowed_starts(struct sim *sim, const struct sim_job *job, struct sim_run *run, const struct open_run *open);
void allowed_free(struct sim *sim);
/* rules.c */
void rules_entry(struct sim *sim, struct bytes command);
void rules_change(struct sim *sim, const struct state_change *change); /* calls model_change */
/* sim.c, called by the model: a node sees its attempt */
void sim_attempt_seen(struct sim *sim, struct sim_run *run);

#endif
