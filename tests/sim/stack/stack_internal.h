/* The full stack of one node, and the model with which all nodes are compared. */
#ifndef CHRONOS_TESTS_SIM_STACK_INTERNAL_H
#define CHRONOS_TESTS_SIM_STACK_INTERNAL_H

#include "lib/base/map.h"
#include "stack.h"
#include "state/level.h"
#include "state/rows/members.h"
#include "state/runs/claims.h"
#include "state/scheduler/scheduler.h"
#include "state_check.h"

#define WALL_START INT64_C(1800000000000) /* 2027-01-15T08:00:00Z; here a unit of simulated time is a millisecond */

enum {
    PENDING_MAX = 256, /* the scheduler's commands in flight */
    RUNNING_MAX = 512, /* of one session, as far as they have not ended */
    DRAWN_JOBS_MAX = 12,
    FLOW_JOBS = 10,
    MODEL_JOBS_MAX = DRAWN_JOBS_MAX + FLOW_JOBS + 2, /* with the child and the notifier */
    PARENTS_MAX = 2,
    WAIT_DIVISOR = 120,  /* a message that was given up is tried again after 30 s */
    STACK_EVERY = 50,    /* units between two calls of EVENT_STACK */
    RESEND_AFTER = 2000, /* units until a report is repeated that has no effect in the state */
    COMMAND_BYTES_MAX = 1 << 20,
};

struct pending {
    uint64_t index, term, token;
};

/* An attempt that this session started. */
struct attempt {
    struct id execution;
    uint32_t attempt;
    uint64_t started_at, finish_at, sent_at;
    enum run_status outcome;
    uint8_t retry;       /* enum chronos_retry */
    int32_t status_code; /* of a message; 0: it is none */
    bool started_seen;
    bool is_given_back; /* it never started, because the node is stopping */
    bool is_bound, has_lock;
    uint64_t lease_extra; /* by the clock of its machine */
    bool is_named;        /* it began in an earlier session, and the state has not moved it to this one yet */
};

/* What a machine keeps while its node is down (leases.c). */
struct site {
    int64_t drift_per_mille; /* of its monotonic clock */
    uint64_t disk_id;
    uint64_t lease_until; /* when the supervisor ends the processes that are not bound */
    uint64_t removed_at;  /* when a leader last stopped waiting for its bound attempts */
    struct attempt survivors[RUNNING_MAX];
    struct attempt ending[RUNNING_MAX]; /* processes that the node has given up, and that have their grace */
    uint32_t survivor_count, ending_count;
};

/* A planned stop (stop.c). */
struct stop {
    bool is_asked;         /* from now on the node starts no runs */
    uint32_t withdrawals;  /* number of answered announcements of capacity 0 */
    struct raft_log_id at; /* position of the announcement in flight; index 0: none */
    uint64_t sent_at, give_up_at;
};

/* What a leader has heard of each node (failover.c). */
struct roll {
    uint64_t number, responses[NODES_MAX];
    int64_t present_ms[NODES_MAX]; /* by the leader's clock: the node's present absence began no earlier */
};

struct stack {
    struct store *store;
    struct state *state;
    struct state_changes changes;
    struct scheduler *scheduler; /* while the node leads and has applied its no-op */
    uint64_t lead_term, lead_since;
    struct roll roll;
    uint64_t follows_at[NODES_MAX],
        follows_match[NODES_MAX]; /* by due time: when that node last got more of the log, or had all of it */
    struct pending pending[PENDING_MAX];
    uint32_t pending_count;
    int64_t stamp_ms; /* the newest stamp that this node has seen, and when; see core/replication/consensus/stamps.c */
    uint64_t stamped_at;
    uint64_t session, up_sent_at;
    bool session_known;
    struct site *site; /* NULL without leases */
    uint64_t lease_until, beat_at;
    uint64_t confirmed_at, regain_index; /* as in core/replication/lease/beats.h */
    bool has_tag, holds_starts;
    uint64_t claim_at; /* when the node next claims its unclaimed attempts; 0: it has none */
    struct stop stop;
    struct attempt attempts[RUNNING_MAX];
    uint32_t attempt_count;
};

/* --- the model: decisions that must never change --- */

struct model_range {
    int64_t first_ms, last_ms;
    uint64_t count;
    bool at_least, is_paused;
};

/* What the receiver knows of a job. */
struct heard {
    enum job_event last;
    int64_t troubles;    /* a bit for each event since the last `recovered` */
    uint64_t message_at; /* `created_at` of the newest message */
    uint64_t end_number; /* of the newest run that a message has named */
    int64_t due_time_ms; /* of that run */
    bool is_open;        /* a message was made since the last `recovered` that the notifier knows as delivered */
};

struct model_job {
    char name[JOB_NAME_TEXT_SIZE];
    uint64_t serial;
    struct id id;
    struct schedule *schedule;
    uint32_t version;
    int64_t mark_ms;
    int64_t passed_ms, behind_ms;  /* the mark before it moved back, and how far the clock was behind the stamps then */
    bool was_set_forward;          /* since then, the clock was set to a time after passed_ms */
    bool enabled, deleted, on_all; /* on_all: placement `all` */
    int64_t max_runs, counted, jitter_ms;
    bool forbids_overlap, needs_lock;
    uint32_t starts_max; /* of a run, by the most generous version of the job */
    bool lets_one_wait;  /* `queue`: further due times are skipped */
    int64_t *due_times;  /* due times that became runs since the mark last moved */
    uint32_t due_time_count, due_time_capacity;
    struct model_range ranges[140];
    uint32_t range_count;
    uint64_t created_at, enabled_at, disabled_at; /* indexes of entries; disabled_at 0: it is enabled */
    const struct model_job *parents[PARENTS_MAX];
    uint32_t parent_count;
    enum link_on on;
    bool is_any, is_in_flow;
    int64_t newest_ms;      /* the latest scheduled time of the runs that have ended */
    enum run_status result; /* of the run that ended last, if it has that time; otherwise PENDING */
    struct heard heard;
    bool has_moved, owes_move, has_told_move; /* notices.c */
};

struct model_run {
    struct id execution;
    uint64_t serial;
    enum run_status status; /* PENDING: open */
    enum run_phase phase;
    enum reason reason; /* of its phase */
    enum run_trigger trigger;
    int64_t due_time_ms;
    uint32_t attempt;
    int64_t decided_ms; /* stamp */
    int64_t turn_ms;    /* stamp: when the run was decided, or stopped waiting for other runs of its job */
    bool is_final;      /* its executor ended it as lost, without a retry */
    bool pinned;
    bool is_void;              /* it ran for a due time by a wrong clock, and that due time is still in the future */
    char node[NODE_TEXT_SIZE]; /* of the newest attempt */
    uint64_t session;
    bool has_lock;
    uint64_t started[2]; /* bits: attempts that were started */
    uint64_t created_at; /* index of the entry */
    uint64_t end_number; /* counts the runs that have ended */
    struct turn *turn;
    struct model_message *message; /* NULL: it is none */
    bool was_received;             /* of a message */
    bool is_untold;                /* it failed, and a message must name it */
    int32_t untold_repetitions;    /* notices.c */
    struct model_run *next;
};

/* What users do with locks, delays, limits and pauses in one run (duties.c). */
struct duties {
    bool has_rules, has_pauses;
    uint64_t child, notifier; /* serials; 0: none yet */
    struct id parent_id;      /* of the job that `child` is about to depend on */
    int64_t paused_from_ms, paused_until_ms, changed_ms;
    int64_t tells; /* the notifier's events */
    bool tells_repeats;
};

struct flow {
    bool is_wanted;
    uint32_t job_count;   /* created so far */
    uint64_t complete_at; /* index of the entry that created the last one */
    struct map rounds;
    struct model_round *first_round;
    struct turn *superseded; /* its run has just ended, and the newer run comes next; NULL: none */
};

struct receiver {
    uint64_t down_until, ends;
    const struct model_job *refused; /* messages about it get a 400 */
};

struct model {
    struct duties duties;
    struct flow flow;
    struct receiver receiver;
    struct model_hosts *hosts; /* NULL: none yet */
    struct model_items *items; /* the same */
    struct model_new_items *new_items;
    struct model_job jobs[MODEL_JOBS_MAX];
    uint32_t job_count, wanted;
    struct map runs;
    struct model_run *first_run;
    uint64_t run_count, open_count, starts, decided;
    struct zone_table *zones;
    const struct zone *utc;
    uint64_t applied;           /* last index that the model has checked */
    int64_t wall_ms, behind_ms; /* for the current entry: the leader's clock, and how far it was behind the stamp */
    int64_t applied_ms;         /* the clock of the node that applies it first */
    int64_t clock_behind_ms;    /* value in the state */
    enum command_type type;
    bool sets_clock, stops_nodes;
    uint32_t level;       /* feature level of the current entry */
    uint64_t upgrades_at; /* from then on the level may rise from the floor to the newest one */
    uint64_t stops;
    int64_t clock_ms; /* how far all wall clocks are ahead */
    struct id_source ids;
    uint64_t next_session, newest_lead_term;
    struct site sites[NODES_MAX];
    uint64_t withdrawn[NODES_MAX]; /* by due time: the newest session that announced its last withdrawal */
};

/* --- stack.c --- */
int64_t stack_now(const struct sim *sim, const struct node *node);   /* the node's wall clock */
int64_t stack_stamp(const struct sim *sim, const struct node *node); /* for a command that the node accepts */
void stack_stamp_seen(const struct sim *sim, struct node *node, int64_t stamp_ms);
#define STACK_OK(sim, expression)                                                                                      \
    do {                                                                                                               \
        if ((expression) != STATUS_OK)                                                                                 \
            sim_fail((sim), "stack: %s: %s", #expression, stack_error.message);                                        \
    } while (0)
extern struct error stack_error;

/* --- attempts.c --- */
/* call it after changes: starts attempts, and forgets ended ones */
void attempts_changed(struct sim *sim, struct node *node);
void attempts_walk(struct sim *sim, struct node *node); /* call it after loading a whole state */
void attempts_run(struct sim *sim, struct node *node);  /* sends the reports that are due */
/* Proposes NODE_UP for the node's session. `version` distinguishes the announcements of one session. False: no
 * leader accepted it. */
bool attempts_announce(struct sim *sim, struct node *node, uint32_t capacity, const char *version,
                       struct raft_log_id *ret_at);

/* --- leases.c: without options.leases, these functions do nothing --- */
void leases_boot(struct sim *sim, struct node *node); /* takes over the survivors */
void leases_crash(const struct stack *stack);
void leases_run(struct sim *sim, struct node *node);
void leases_watch(struct sim *sim, struct node *leader); /* call it only with options.leases */
void leases_draw(struct sim *sim, struct job_spec *spec);
void leases_announce(struct sim *sim, const struct node *node, struct node_row *row);
void leases_name_survivors(const struct stack *stack, struct buffer *command);
bool leases_allow_start(struct sim *sim, struct node *node); /* false: attempts_walk is called again later */
void leases_check_start(struct sim *sim, const struct node *node, const struct open_run *run);
void leases_give_up(struct sim *sim, struct node *node, const struct attempt *attempt);

/* --- notices.c: no move or repetition is silent; only with options.leases --- */
void notices_open(struct sim *sim, const struct open_run *open);  /* for each change of a run */
void notices_start(struct sim *sim, const struct open_run *open); /* a node starts its attempt */
void notices_told(struct model_job *job, struct model_run *run, enum reason reason);
void notices_end(struct sim *sim); /* all is quiet */

/* --- stop.c --- */
#define LAST_WITHDRAWAL "last"                     /* version in the row of the node */
void stop_begin(struct sim *sim);                  /* may begin a planned stop of some node */
bool stop_run(struct sim *sim, struct node *node); /* false: the node has stopped */
bool stop_is_any(const struct sim *sim);

/* --- failover.c --- */
void failover_lead(struct sim *sim, struct node *leader, struct state_view *view);
void failover_call_roll(struct sim *sim, struct node *leader); /* before each turn of the scheduler */
void failover_draw(struct sim *sim, struct job_spec *spec);
bool failover_command(struct sim *sim, struct node *leader, struct buffer *command); /* false: another one, please */
void failover_check(struct sim *sim, struct node *leader, struct bytes command);     /* of the scheduler */

/* --- withdrawals.c --- */
extern const uint32_t withdrawals_needed; /* the value that the product uses */

/* --- leader.c --- */
void leader_run(struct sim *sim, struct node *node);
void leader_applied(struct sim *sim, struct node *node, const struct blob *blob, const struct apply_result *result);
void leader_end(struct node *node);
uint64_t leader_lease(const struct sim *sim);
bool leader_has_member(const struct sim *sim, const struct node *leader, uint32_t slot);
bool leader_is_followed_by(struct sim *sim, struct node *leader, uint32_t slot);
/* Proposes a command on the current leader, as a client or another node would. False: no leader accepted it. ret_at
 * may be NULL. */
bool leader_forward(struct sim *sim, const struct node *from, struct buffer *command, struct raft_log_id *ret_at);
struct job_spec leader_draw_spec(struct sim *sim, uint32_t number);
/* Encodes the command. False: the scheduler can't give its part now. */
bool leader_enable(struct sim *sim, struct node *node, const struct model_job *job, bool enabled,
                   struct buffer *command);

/* --- model.c --- */
struct model_job *model_job_of(struct sim *sim, uint64_t serial);     /* NULL: there is none */
struct model_job *model_job_named(struct sim *sim, const char *name); /* it must exist */
void model_apply(struct sim *sim, struct node *node, const struct blob *blob);
struct model_run *model_find(struct sim *sim, const struct id *execution);
void model_start(struct sim *sim, const struct node *node, const struct id *execution, uint32_t attempt);
void model_free(struct sim *sim);

/* --- duties.c: locks, delays, limits and pauses --- */
void duties_draw(struct sim *sim, struct job_spec *spec);
bool duties_command(struct sim *sim, struct node *node, struct buffer *command); /* false: another one, please */
bool duties_stay(const struct sim *sim, const struct model_job *job);            /* the job is never disabled */
void duties_resource(struct sim *sim, struct bytes change);
void duties_job(struct sim *sim, struct model_job *job, const struct job_spec *spec);
void duties_due_time(struct sim *sim, const struct model_job *job, int64_t due_time_ms, bool is_paused);
void duties_open(struct sim *sim, struct model_job *job, struct model_run *run, const struct open_run *open);
void duties_closed(struct sim *sim, const struct state_change *change);

/* --- flow.c: jobs that depend on each other --- */
bool flow_is_busy(const struct sim *sim);                                      /* users work on the flow */
bool flow_command(struct sim *sim, struct node *node, struct buffer *command); /* false: another one, please */
void flow_job(struct sim *sim, struct model_job *job);                         /* call it for a new job */

/* --- hosts.c: jobs on hosts, if options.hosts is set --- */
void hosts_run(struct sim *sim, struct node *node); /* the node's agents, and users */
bool hosts_take_change(struct sim *sim, struct node *node,
                       const struct state_change *change); /* false: of another job */
void hosts_end_entry(struct sim *sim, struct node *node);  /* after the changes of each entry */

/* --- items.c: a pipeline that fans out, if options.items is set --- */
void items_run(struct sim *sim, struct node *node); /* the node's users */
bool items_take_change(struct sim *sim, struct node *node,
                       const struct state_change *change);                  /* false: of another job */
struct bytes items_outputs(struct sim *sim, const struct attempt *attempt); /* for its report */
void items_end(struct sim *sim);                                            /* all is quiet */

/* --- new_items.c: the same for a step with `only_new`, if options.new_items is set --- */
void new_items_run(struct sim *sim, struct node *node);
bool new_items_take_change(struct sim *sim, struct node *node, const struct state_change *change);
struct bytes new_items_outputs(struct sim *sim, const struct attempt *attempt);
void new_items_end(struct sim *sim);

/* --- rounds.c: rules for rounds and joins --- */
void rounds_open(struct sim *sim, struct model_run *run, const struct open_run *open); /* call it for a new run */
/* The same for a run that is skipped at once. */
void rounds_skipped(struct sim *sim, struct node *node, struct model_run *run, enum reason reason);
void rounds_closed(struct sim *sim, const struct model_run *run, enum reason reason);
void rounds_end(struct sim *sim, struct state_view *view); /* all is quiet */

/* --- receiver.c: rules for messages --- */
void receiver_open(struct sim *sim, struct model_run *run, const struct open_run *open); /* for a new message */
void receiver_closed(struct sim *sim, struct model_run *run);                            /* for any run */
void receiver_request(struct sim *sim, struct attempt *attempt); /* decides the outcome, if the run is a message */
void receiver_disturb(struct sim *sim);                          /* may begin a fault of the receiver */
void receiver_end(struct sim *sim, struct state_view *view);     /* all is quiet */

/* --- rules.c: rules for runs; model.c calls them before it applies a change to the model --- */
void rules_entry(struct sim *sim, struct bytes command);
void rules_node(struct sim *sim, const struct state_change *change);
void rules_open(struct sim *sim, struct model_run *run, const struct open_run *open);
void rules_dropped(struct sim *sim, const struct state_change *change);
void rules_closed(struct sim *sim, const struct state_change *change);
void rules_left(struct sim *sim, const struct node *node); /* the node has withdrawn, and stops */

#endif
