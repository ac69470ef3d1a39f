/* The scheduler's index in memory, shared by its files. */
#ifndef CHRONOS_STATE_SCHEDULER_SCHEDULER_INTERNAL_H
#define CHRONOS_STATE_SCHEDULER_SCHEDULER_INTERNAL_H

#include <assert.h>

#include "lib/base/heap.h"
#include "lib/base/map.h"
#include "lib/schedule/calendar.h"
#include "lib/schedule/moves.h"
#include "lib/schedule/walk.h"
#include "state/health/alerts.h"
#include "state/retention/excess.h"
#include "state/rows/members.h"
#include "state/scheduler/scheduler.h"
#include "state/health/mutes.h"
#include "state/health/threshold.h"

struct run;

enum { LISTS_READ_MAX = 2 }; /* at once; each can take 10 MiB */

/* A doubly linked list of runs; a run is in at most one such list. */
struct run_list {
    struct run *head, *tail;
    struct run *hint; /* the run that was inserted last, or the one before the run that was removed last; or NULL */
    uint32_t count;
};

/* turns.c: a team, a demand or a queue, while it has runs that wait for a node. */
struct turn {
    struct heap_node node; /* in `waiting` of the level above */
    struct heap waiting;   /* of the level below */
    bool is_passed;        /* within one pass: it found no node */
};

/* The runs of one job with one demand, oldest first. Never empty. */
struct run_queue {
    struct turn turn;
    struct run_list runs;
    int64_t ticket; /* when it began to wait, or got its last place */
    struct demand *demand;
    struct run_queue *next;   /* of its job */
    struct run_queue *passed; /* within one pass: the next queue whose first run found no node */
    bool is_catchup;
};

/* What the runs of a team use. Jobs in no team share the one with the name "". */
struct team_share {
    uint32_t references;
    uint32_t running;   /* towards max_running */
    uint32_t open_runs; /* towards shares.open_runs */
    uint32_t places[COMMAND_NODES_MAX];
    int64_t served;          /* ticket of its newest place */
    int64_t last_in_line;    /* key of its newest job in scheduler.line */
    const struct team *team; /* NULL: none, or deleted */
    struct turn turns[2];    /* [1]: of catch-up */
    /* nodes/late_order.c, within the review with that number */
    uint64_t late_review;
    int64_t late_lags_ms[COMMAND_NODES_MAX];
    char name[];
};

/* What the runs of a job use, while it has any. */
struct job_share {
    uint64_t serial;
    uint32_t references;
    uint32_t places[COMMAND_NODES_MAX];
    struct run_queue *queues;
    struct run_counts counts;
    /* sets.c, so that a turn does not cost a walk through 10,000 runs that wait: */
    struct run *oldest;                  /* the last one of job.runs */
    struct run *turns;                   /* linked by turn_next: all runs that have a turn, and some that had one */
    struct run_list due_retries;         /* runs of sets whose retry waits for a place */
    uint32_t runs, runs_of_sets;         /* open ones */
    uint32_t resting;                    /* runs of sets in PHASE_BACKOFF */
    uint32_t assigned;                   /* runs in PHASE_ASSIGNED, which move to the front of `turns` */
    int64_t held_from_ms, held_until_ms; /* by nodes/late_order.c; 0: never */
};

/* How an attempt, or its assignment in flight, is counted. It has references to both shares. */
struct place {
    struct team_share *team; /* NULL: it is not counted */
    struct job_share *job;
    int8_t node; /* -1: its session is over, so it counts only for the team's max_running */
    bool is_catchup, is_internal, is_deferred;
    bool is_command, is_unstarted; /* for node.unstarted_commands and unstarted_requests */
};

/* Whose node the `home` of a demand is (state/homes/homes.h). The last is for run_continues_pipeline. */
enum home_source { HOME_OF_JOB, HOME_OF_NOBODY, HOME_OF_PARENT, HOME_OF_PIPELINE };

struct demand_head {
    uint32_t teams_version; /* by which the team was found */
    uint8_t placement;
    uint8_t keeps_home : 1, follows_parent : 1; /* job_keeps_home, job_follows_parent */
    uint8_t has_left_sandbox : 1;
    uint8_t has_own_user : 1; /* the overrides of the run name it */
    uint8_t home_source : 2;
    uint8_t stay_rule : 2;    /* state/homes/staying.h */
    uint8_t is_internal : 1;  /* of a notifier or the backups */
    uint8_t on_full_disk : 1; /* of a run: nodes/full_disk.h */
    uint8_t is_program : 1;   /* state/homes/programs.h */
    uint8_t is_bound : 5;     /* placement and tags are those of an approval, and follow no edit */
    uint8_t is_on_hosts;      /* 1: it needs no node, so only its team can keep it waiting */
    /* state/homes/failover.h. The struct is a key, so it has no padding. */
    int32_t patience;
    uint8_t may_await_node;         /* its runs say for which absent node they wait */
    uint8_t needs_fit_node;         /* a command that waits rather than go to a node that cannot start it */
    uint8_t is_in_hurry, is_manual; /* of a run */
};

/* What runs need from a node: an executor, a placement, and what their team allows. Equal demands are stored once,
 * while a job or run refers to them. Each has its own queues, so that a missing node only blocks the runs that need
 * it. */
struct demand {
    uint32_t references;
    uint32_t nodes,
        nodes_without_team; /* bits of the nodes that fit, as of nodes_version; also if the team's tags do not */
    uint32_t home, unfit;   /* likewise, the bits of these nodes */
    bool stays;             /* likewise: it has a home, which need not exist, and takes no other node */
    bool is_command;        /* or a container, or a program */
    uint64_t nodes_version;
    struct demand_head head;
    struct team_share *team;
    struct turn turns[2]; /* [1]: of catch-up */
    enum reason told[2];  /* team_waits.c has compared the waiting runs with this reason; NONE: it has not */
    size_t key_size;
    /* `head`, the texts of struct demand_parts, and the required tags; each text with its NUL. */
    char key[];
};

struct job {
    /* In scheduler.due by its next due time after the mark, or in scheduler.line. In neither: it has no due time, or
     * is disabled, held or in flight. */
    struct heap_node due;
    uint64_t serial;
    struct schedule *schedule; /* NULL: held; jobs share it (schedule_pool_keep) */
    struct demand *demand;     /* of the job's current version */
    struct run *runs;          /* open runs, linked by job_next */
    struct rules *rules;       /* NULL: none */
    struct job *attention_next;
    int64_t mark_ms, next_ms; /* next_ms INT64_MAX: no further due time */
    int64_t last_run_ms;      /* see job_marks */
    int64_t catchup_window_ms;
    uint32_t version, active;
    uint16_t waiting, catchup_limit;
    unsigned concurrency : 3, missed_policy : 2;
    unsigned places : 10; /* policy_places */
    bool enabled : 1, in_flight : 1, deleted : 1;
    bool in_attention : 1;     /* has waiting runs to release, or replaced ones to cancel */
    bool is_held : 1;          /* scheduler.held has the reason */
    bool disabled_itself : 1;  /* MARKS_DISABLED_ITSELF */
    bool is_quarantined : 1;   /* MARKS_IS_QUARANTINED */
    bool has_passed : 1;       /* scheduler.passes has its old mark */
    bool start_is_awaited : 1; /* runs of it in scheduler.retries wait until a node has started another one */
    bool awaits_handover : 1;  /* MARKS_AWAITS_HANDOVER */
    bool repeats_lost : 1;     /* on_node_loss: retry */
    bool asks : 1;             /* runs wait for approval; `active` and `waiting` leave them out */
    bool has_dependents : 1;   /* MARKS_HAS_DEPENDENTS */
    bool is_in_line : 1;
    bool is_trial : 1;
    bool is_unlimited : 1;    /* timeout: never */
    bool has_only_missed : 1; /* this leader's last decision dropped due times as too old, and made no run */
};
static_assert(JOB_CONCURRENT_MAX < 1 << 10 && CONCURRENCY_COUNT <= 8 && MISSED_POLICY_COUNT <= 4, "bits of struct job");
static_assert(sizeof(struct job) <= 112, "with 1,000,000 jobs, memory matters");

/* Of a job whose mark moved back under this leadership. */
struct pass {
    uint64_t serial;
    int64_t mark_ms;   /* the old one */
    int64_t behind_ms; /* how far the clock was behind the stamps before */
};

/* job_table.c: jobs stay where they are until they are removed. */
enum { BLOCK_JOBS = 64 };
struct job_block;
struct job_table {
    struct job_block **blocks; /* ascending */
    uint32_t block_count, block_capacity;
    uint32_t count; /* jobs */
};
struct job *job_table_find(const struct job_table *table, uint64_t serial);
struct job *job_table_add(struct job_table *table, uint64_t serial); /* a new one; NULL: no memory */
void job_table_remove(struct job_table *table, const struct job *job);
/* By serial: `*cursor` starts at 0; NULL at the end. No job may be added or removed meanwhile. */
struct job *job_table_next(const struct job_table *table, uint32_t *cursor);
uint32_t job_table_cursor(const struct job_table *table, uint64_t serial); /* for the jobs from this one on */
void job_table_deinit(struct job_table *table);

/* The rules of one job (state/rows/rules.h), with their texts. */
struct rules {
    struct job_rules given; /* lists point into `texts` */
    char *texts;
    struct bytes host_tags; /* that a host must have; in `texts` */
    struct host_search {
        uint32_t best;       /* serial of the best host so far; 0: none matches */
        uint64_t seen;       /* no host that was changed up to this version of the fleet can run the job */
    } search;                /* of hosts_find_hold */
    struct job_needs *needs; /* likewise; one allocation. NULL: not read yet */
    struct id id;
    struct job *job;
    char name[JOB_NAME_TEXT_SIZE];
    uint64_t calendars_version; /* that `calendars` are of */
    const struct calendar *exclude[JOB_CALENDARS_MAX], *only[JOB_CALENDARS_MAX];
    struct calendar_rules calendars;
    struct long_search {           /* the last one in these calendars */
        int64_t from_ms, until_ms; /* a search that begins in between has the same result */
        bool is_found;             /* until_ms is the due time */
    } searched;
    struct move_marks moves;  /* as in job_tally */
    struct heap_node silence; /* key: when `silent` is due */
    int64_t since_ms;         /* as in job_tally */
    bool is_silent, note_in_flight;
    struct id turn_round; /* as in job_tally */
    struct id next_round; /* the round of the job's oldest run at the gate, in the pass `next_round_pass` */
    uint64_t next_round_pass;
    struct rules *next_notifier;
};

/* nodes/waits.c: the absent node for which a run waits. */
struct node_wait {
    const char *name; /* "": none */
    int node;         /* -1: none, or the lost home of a job that stays */
    const char *why;  /* ABSENT_... */
    int64_t until_ms; /* as in struct run_wait */
};

enum run_work { WORK_NONE, WORK_READY, WORK_ORPHAN, WORK_BACKOFF };

struct run {
    struct id execution, round;
    struct heap_node retry;  /* key: next_attempt_ms */
    struct heap_node expiry; /* while it waits for a node: when its time is over */
    int64_t scheduled_ms;
    struct job *job; /* NULL: deleted */
    struct run *job_next, *job_previous;
    struct run *newer, *older;          /* of all open runs */
    struct run *next, *previous;        /* in its list */
    struct run *turn_next, **turn_link; /* in job_share.turns; `turn_link` NULL: it is not there */
    struct run *exempt_next;            /* in scheduler.exempt_runs */
    struct run_list *list;
    /* The executor of the job version with which the run was created, and the job's current placement, or the run's
     * own node. */
    struct demand *demand;
    struct job_share *share;
    struct place place;
    int64_t assigned_ms; /* ASSIGNED: wall clock since when its node is to start it; 0: since another leader */
    int64_t created_ms, started_ms; /* as in open_run */
    uint64_t serial, session;
    uint64_t values;    /* values_key */
    uint64_t roll_call; /* roll_call.begun when it began to wait for a node */
    int64_t turn_ms;    /* wall clock: when a run of a set that had waited got its turn; 0: it did not */
    uint32_t attempt;
    uint32_t late_position; /* in scheduler.late.runs, from 1; 0: it is not there */
    uint8_t phase, cancel, trigger;
    int8_t node;    /* index; -1: none */
    bool pinned;    /* stays on `node`, once it has one */
    bool home_gone; /* `pinned`, but the node is unknown */
    bool in_flight;
    uint8_t reason, stored_reason; /* they differ while the leader proposes another one */
    bool is_warned;                /* as in open_run */
    bool keeps_turn;               /* a backfill, or run_keeps_turn: it replaces no run, and none replaces it */
    bool is_in_turn;               /* `list` is that of a run_queue */
    bool has_approval : 1;         /* it waits for one or has got it, so catchup_window does not end it */
    bool is_of_set : 1;            /* ROUND_OF_SET */
    bool fills_set_queue : 1;      /* RUN_FILLS_SET_QUEUE */
    bool is_held_by_round : 1;     /* RUN_IS_HELD_BY_ROUND */
    bool is_blocked_by_parent : 1; /* PARENT_WAIT_BLOCKED */
    bool is_queued_step : 1;       /* it counts for the job's limit of waiting steps (holds.c) */
    bool is_ruled : 1;             /* has a struct ruled_run */
    bool lacks_place : 1;          /* in the last pass of the gate its locks were free, but no place was */
    bool is_step : 1;              /* another run has begun its round */
    bool is_old : 1;               /* run_is_old */
    bool is_bound : 1;             /* state/runs/binding.h */
    uint8_t claim : 2;             /* state/runs/claims.h */
    bool on_full_disk : 1;         /* nodes/full_disk.h */
    bool is_in_excluded_hours : 1; /* calendars/hours.c holds it */
    bool shows_excluded_hours : 1; /* that is its run_shown_reason */
    bool may_be_unlimited : 1;     /* its version of the job has no timeout, or is no longer known */
    bool is_guest : 1;             /* a job outside of its team has, so it uses no share */
    /* nodes/waits.c */
    bool takes_turns : 1; /* as in struct run_wait */
    bool is_to_review : 1, is_being_told : 1;
    uint64_t told_wait; /* a hash of the wait in its row; 0: it has none */
    /* detached.c */
    bool is_detached : 1; /* no node has it; `node` is -1 unless it is pinned */
    bool has_handle : 1;
    bool is_refused : 1; /* the last node could not attach */
    bool is_held_up : 1; /* it has a `waiting_for` */
    int8_t last_node;
    uint16_t refused_nodes;                      /* messages/senders.h */
    int64_t detached_ms, attach_ms, deadline_ms; /* stamps; 0: none */
    struct run_lease lease;
};

/* What only runs of jobs with rules need. */
struct ruled_run {
    struct run *run;
    struct heap_node warning; /* key: when running_too_long is due */
    /* Texts of the locks that it holds, or that are kept for it since it left the gate; NULL: none. */
    char *locks;
    size_t locks_size;
    /* While it waits for a ping, by stamps: since when; and until when it is to wait after an outage. 0: not. */
    int64_t awaited_ms, extended_ms;
    /* calendars/hours.c */
    struct heap_node review;       /* key: when the hours must be compared with the run again, by the wall clock */
    struct run_hours stored_hours; /* as in its row */
    uint32_t pending_starts;       /* run_pending_starts */
    bool is_hold_in_flight, is_ending;
};

/* Why a job is held. */
struct held {
    uint64_t serial;
    char reason[];
};

/* What the leader knows about a node, in addition to its row. */
enum node_health {
    NODE_FREE,      /* the element is free */
    NODE_PLACEABLE, /* gets new runs; also a new session before its first beat */
    NODE_SILENT,    /* cannot be reached, is behind, has started again, or has sent a new leader no beat: no new runs */
    NODE_LOST,      /* its lease has ended: this session loses its runs and gets no more */
};

/* nodes/roll_call.c */
struct presence {
    uint64_t response, owed;       /* numbers of calls: the newest with a response; the oldest without one, or 0 */
    int64_t silent_ms, unready_ms; /* for how long it has owed a response; has been NODE_SILENT */
    bool has_missed_call, is_unready;
    bool has_left;       /* it is no member */
    bool may_be_booting; /* it has not responded since an outage of the cluster */
};

struct roll_call {
    uint64_t begun, ended;      /* counts of calls; at most one is open */
    int64_t begun_ms, ended_ms; /* wall clock */
    int64_t covered_ms;         /* the beginning of the newest call that has ended */
    int64_t waited_ms;
    bool is_used, is_wanted;
    bool is_awaited; /* work of this turn waits for a call */
};

/* nodes/absences.c. Times are by the wall clock; 0: none. */
struct absence {
    int64_t since_ms;              /* since when it takes no runs, for another reason than a drain */
    int64_t stored_ms, drained_ms; /* as in its row */
    struct failover_after setting; /* likewise */
};

/* nodes/absences.c and nodes/waits.c */
struct waits {
    struct failover_after setting; /* scheduler.failover_after */
    uint32_t absences_in_flight;
    bool has_absent_node;
    uint64_t nodes_hash;  /* of all that the waits depend on; 0: each run needs a review */
    int64_t review_ms;    /* when the next wait ends or becomes a problem */
    struct id *to_review; /* runs */
    uint32_t review_count, review_capacity;
};

/* nodes/late_order.c. Times are by the wall clock. */
struct late_order {
    struct late_run *runs;
    uint32_t count, capacity;
    uint32_t open; /* of `count`, the runs that have not ended */
    struct run_list held;
    uint64_t reviews;
    int64_t reviewed_ms, review_ms;        /* the last review; when the next run may start */
    int64_t deciding_since_ms, decided_ms; /* the first and the last of a series of decisions about missed due times */
    bool is_stale;
};

/* nodes/claims.c: how many runs other than commands have ended on a node. */
struct request_pace {
    int64_t period;
    uint32_t ends, earlier_ends; /* in that period; in the one before */
};

struct node {
    char name[NODE_TEXT_SIZE];
    uint64_t session;
    enum node_health health;
    bool is_held;     /* is to leave: no new runs, in any session */
    bool is_drained;  /* state/nodes/maintenance.h */
    bool still_beats; /* if it is NODE_SILENT, then only because its disk is full or it lags */
    bool is_full;     /* its disk, by its newest beat */
    bool is_watched;  /* heard_ms is valid */
    /* monotonic: time of this session's newest answered beat, or since when the leader waits for one */
    int64_t heard_ms;
    int64_t lost_ms;  /* wall clock since when it is NODE_LOST; 0: it is not */
    int64_t lease_ms; /* 0: it does not end */
    uint64_t placed;  /* number of its newest run, to compare nodes; 0: it never got one */
    uint32_t capacity;
    /* Attempts of this session, including those in commands in flight: all; those that take a place; of these, the
     * catch-up runs; those that wait for a connection. */
    uint32_t active, places, active_catchup, deferred;
    /* nodes/claims.c. Of those attempts, the ones without a report of their start or wait: all commands and
     * containers; the others, if their assignment has included the claim. */
    uint32_t unstarted_commands, unstarted_requests;
    struct request_pace pace;
    bool was_down; /* in the last turn */
    /* leases.c */
    uint64_t seen_session;
    int64_t seen_session_ms;    /* monotonic: since when this leader knows it */
    bool may_have_old_attempts; /* of a machine that had this name before */
    uint32_t executor_count;
    char executors[NODE_EXECUTORS_MAX][EXECUTOR_TEXT_SIZE];
    uint32_t tag_count;
    char tags[NODE_TAGS_MAX][NODE_TAG_TEXT_SIZE];
    char keys[NODE_KEYS_SIZE];
    char replaced[NODE_REPLACED_SIZE];
    char users[NODE_USERS_SIZE];
    struct presence presence;
    struct absence absence;
};

/* What a command in flight refers to. */
struct flight {
    enum command_type type;
    bool used;
    bool needs_claims; /* COMMAND_NEEDS_CLAIMS */
    uint32_t generation, count, capacity;
    union flight_item {
        uint64_t serial;
        struct id execution;
    } * items;
    int64_t now_ms; /* DECIDE: the wall clock for which its due times were due */
    struct place *places;
    uint32_t place_count, place_capacity;
};
enum { FLIGHTS_MAX = 256 };

/* A long walk through a job's due times continues over several calls. */
struct walk {
    struct job *job; /* NULL: no walk */
    struct scheduler *s;
    int64_t from_ms;
    struct due_time_walk due_times;
};

/* holds.c: the nodes as the leader saw them last, as bits, and its scan of all jobs after they changed. */
struct holds {
    uint64_t nodes_version;
    uint32_t known, answering, long_lost;
    int64_t next_ms; /* when a further node is lost for long */
    uint32_t work;   /* of the comparisons of jobs with hosts; see holds_have_budget */
    uint32_t cursor;
    bool is_scanning;
};

/* index/stale_jobs.h. A load keeps it, because readers keep their positions. */
enum { STALE_JOBS_MAX = 1024 };
struct stale_jobs {
    uint64_t serials[STALE_JOBS_MAX];
    uint64_t end;
    uint64_t of_pauses, of_pause_pass; /* the positions of pauses.c and pause_pass.c */
    bool is_new;                       /* a pause or calendar has changed since the last turn */
};

struct scheduler {
    struct scheduler_config config;
    struct zone_table *zones;
    struct id_source ids;
    struct job_table jobs;
    struct schedule_pool schedules;
    struct map runs; /* by execution */
    struct run_counts counts;
    struct heap due;
    struct heap line;  /* jobs that are due and await their decision; teams take turns (decide.c) */
    int64_t line_at;   /* key of the job that has left it last */
    uint32_t deciding; /* jobs in the decisions that are in flight */
    struct heap retries;
    struct heap expiries;
    int64_t booting_ms;  /* wall clock: when a run last began or ended to wait for a boot; 0: never */
    int64_t expiries_ms; /* wall clock of the last check */
    char node_id[NODE_TEXT_SIZE];
    struct map demands;     /* by key */
    struct heap waiting[2]; /* teams with runs that wait for a node; [1]: of catch-up */
    uint32_t waiting_runs;
    int64_t tickets;
    /* teams.c */
    struct teams teams;
    struct map team_shares, job_shares;   /* by name, by serial */
    uint32_t team_changes, teams_version; /* the latter is 0 while there is no team */
    bool runs_lack_teams;                 /* some open runs may count for the wrong team, so none gets a node */
    bool is_loading, has_watched_jobs;
    uint64_t nodes_version; /* increases when other nodes may fit a demand */
    struct node nodes[COMMAND_NODES_MAX];
    uint32_t node_count;
    struct roll_call roll;
    struct waits waits;
    struct late_order late;
    struct run_list orphans;
    struct run_list recalls; /* runs of paused jobs that wait for a connection */
    struct job *attention;
    uint64_t placements; /* number of the newest run that got a node */
    int64_t watched_ms;  /* monotonic: last call of scheduler_watch_leases */
    bool leading, again; /* again: call scheduler_run again, because not everything fitted or was accepted */
    struct walk walk;
    struct decided_due_time *due_times; /* of the current decision */
    uint32_t due_time_capacity;
    struct decided_range ranges[3 + 2 * REFUSED_RANGES_MAX];
    int64_t merged[DECISION_MERGED_MAX];
    struct placement_node due_nodes[COMMAND_NODES_MAX]; /* of the decision for an edit */
    struct flight flights[FLIGHTS_MAX];
    uint32_t flight_count; /* number in use */
    struct buffer arena;
    size_t offsets[SCHEDULER_COMMANDS_MAX + 1];
    struct scheduler_command commands[SCHEDULER_COMMANDS_MAX];
    uint32_t command_count;
    /* clock.c. */
    struct scheduler_clock now;
    int64_t clock_behind_ms;    /* see state_get_clock_behind */
    int64_t restored_ms;        /* see restores_dropped_ms */
    struct map passes;          /* by serial */
    struct scheduler_step step; /* the clock change that marks are following */
    uint32_t rewinds;           /* number of commands in flight */
    bool stepped;               /* `step` is complete and not reported yet */
    /* resources.c */
    struct map calendars, locks; /* by name */
    uint64_t calendars_version;
    struct pause_table *pauses; /* NULL: there is none */
    struct stale_jobs stale_jobs;
    struct put_off {
        bool has_any, is_stale; /* a pause has postponed a silence alert; pauses have changed since */
        uint64_t pass_at;       /* serial at which the pass over the jobs continues; 0: there is none */
    } put_off;
    struct pause_pass {
        struct run *oldest, *newest; /* all open runs, as they came */
        struct run *next;            /* at which the pass continues; NULL: there is none */
        bool is_stale;               /* pauses have changed since it began */
        uint32_t held;               /* by pause_pass_holds in this turn */
    } pause_pass;
    int64_t pauses_ms; /* when the next one begins, ends or is deleted; INT64_MAX: none is */
    struct map held;   /* by serial */
    struct map ruled;  /* by execution */
    /* gate.c: runs that a pause or a lock keeps from waiting for a node; the latter by age */
    struct run_list paused, gated;
    struct run *exempt_runs; /* the open runs with `on_full_disk`, oldest first */
    uint64_t gate_passes;
    int64_t wall_ms;         /* of the newest scheduler_run */
    int64_t delays_ahead_ms; /* stamp_ahead_ms by which delayed runs wait */
    /* events.c, notify.c, timers.c, backfills.c */
    struct map events, backfills; /* by key */
    struct rules *notifiers;
    struct mutes mutes; /* messages/withhold.c */
    bool are_mutes_stale;
    struct pending_event *first_event, *last_event; /* those that are no messages, by key */
    struct list_reading *lists[LISTS_READ_MAX];     /* items/lists.c */
    int64_t events_ms;                              /* when the oldest message is due; INT64_MAX: none waits */
    struct heap warnings, silences;
    struct heap hour_reviews; /* calendars/hours.c */
    struct offers *offers;    /* offers.c; NULL: there were none yet */
    int64_t led_since_ms;     /* a stamp: its first turn as leader; 0: that is still to come */
    /* outage.c */
    uint32_t awaited; /* runs that wait for a ping */
    bool must_extend; /* some may wait for less than their extended_ms */
    /* watch.c, holds.c */
    struct map watched; /* by serial */
    struct heap looks;
    struct holds holds;
    struct map stuck;    /* by execution: runs whose executor cannot go on */
    struct fleet *fleet; /* hosts_internal.h */
    /* nodes/connection_waits.c */
    int64_t connections_ms; /* when the next wait for a connection becomes a long one; 0: never */
    /* calls.c */
    struct map calls;                  /* by serial */
    struct heap call_turns;            /* those whose next call only waits for its time */
    struct deadline_watch *deadlines;  /* deadlines.c; NULL: there were none yet */
    struct parent_waits *parent_waits; /* parents/waits.c; NULL: no run waits for its parents */
    /* Retention. */
    bool sweeping, sweep_in_flight;
    struct id sweep_from;
    struct excess_search *excess_search;      /* before a pass; NULL: there is none */
    struct history_excess excess;             /* of the pass; max_bytes 0: it deletes nothing for its size */
    bool has_excess_owner, has_swept_nothing; /* of the pass, or the last one */
    uint64_t executions, ended_since_sweep;
    int64_t next_sweep_ms;
    struct scheduler_stats stats;
};

enum { DECISION_DUE_TIMES_MAX = 512, WALK_BUDGET = 10 * WALK_INSTANTS_PER_TURN };

/* Rows come from this node's own state. If one cannot be decoded or there is no memory, the index would lack a job
 * and lose its due times, so the process ends. */
static inline void must_be(enum status status)
{
    assert(status == STATUS_OK);
}
static inline void *must_have(void *memory)
{
    assert(memory != NULL);
    return memory;
}

/* scheduler.c and index/ */
struct job *scheduler_job(const struct scheduler *s, uint64_t serial);
struct run *scheduler_find_run(const struct scheduler *s, const struct id *execution);
/* Adds the job to the heap of due jobs or removes it, as its state requires. */
void scheduler_queue_job(struct scheduler *s, struct job *job);
void scheduler_dequeue_job(struct scheduler *s, struct job *job);
void scheduler_attend(struct scheduler *s, struct job *job);      /* checks the job's waiting runs at the next call */
int64_t scheduler_wait_ms(const struct scheduler *s, int64_t ms); /* by wait_divisor */

/* rules.c */
bool job_sends_messages(const struct job *job); /* accepts NULL */
must_use enum status rules_set(struct scheduler *s, struct job *job, const struct job_spec *spec);
void rules_free(struct scheduler *s, struct job *job);
bool rules_next_due_time(const struct job *job, int64_t from_ms, int64_t *ret_ms);
/* Moves *due_time_ms to the first due time from there on that rules->calendars allow. False: there is none, or the
 * cursor's budget is used up. For readers only: decisions judge each due time when it is due. */
bool rules_skip_refused(struct rules *rules, struct schedule_cursor *cursor, int64_t *due_time_ms);
/* As schedule_next, within start_at and end_at. */
static inline bool job_next_due_time(const struct job *job, int64_t from_ms, int64_t *ret_ms)
{
    return job->rules == NULL ? schedule_next(job->schedule, from_ms, ret_ms)
                              : rules_next_due_time(job, from_ms, ret_ms);
}
static inline bool job_counts_from_end(const struct job *job)
{
    return job->schedule != NULL && schedule_after_ms(job->schedule) > 0;
}
/* It has no due time until its open runs have ended. */
static inline bool job_awaits_end(const struct job *job)
{
    return (job->active > 0 || job->asks) && job_counts_from_end(job);
}
bool job_has_end(const struct job *job); /* a due time can be the last one */
/* All due times are over, but the job is still enabled: an edit took the last one. */
bool job_has_ended(const struct job *job);
/* How long after its due time a scheduled run starts. */
int64_t job_delay_ms(const struct scheduler *s, const struct job *job, int64_t due_time_ms);
/* The stamp at which a scheduled run may start; INT64_MIN: at once. */
int64_t run_start_ms(const struct scheduler *s, const struct run *run);
struct ruled_run *ruled_of(const struct scheduler *s, const struct run *run); /* NULL: none */
struct ruled_run *ruled_need(struct scheduler *s, struct run *run);           /* makes one; NULL: no memory */
must_use enum status ruled_follow(struct scheduler *s, struct run *run, const struct open_run *row);
void ruled_forget(struct scheduler *s, struct run *run);
void ruled_clear(struct scheduler *s);

/* resources.c and pauses.c: calendars, locks, pauses */
void resources_init(struct scheduler *s);
void resources_deinit(struct scheduler *s);
must_use enum status resource_changed(struct scheduler *s, struct bytes change);
void resources_rezone(struct scheduler *s, const struct zone *before, const struct zone *after);
/* Whether due times of the job may be refused at all. */
bool job_is_filtered(const struct scheduler *s, const struct job *job);
/* PAUSED, CALENDAR or NONE; the answer holds until *ret_until_ms. */
enum reason job_refuses(struct scheduler *s, struct job *job, int64_t at_ms, int64_t *ret_until_ms);
/* Whether a calendar, start_at or end_at leaves the time out. The job has a schedule. */
bool job_leaves_out(struct scheduler *s, struct job *job, const struct zone *zone, int64_t at_ms);
/* The zone of the job's calendars in this round (state/rounds/zone.h); `round` may be NULL. NULL: this node lacks it.
 */
const struct zone *job_calendar_zone(struct scheduler *s, const struct job *job, const struct id *round);
bool job_may_use_round_zone(const struct job *job); /* for its calendars */
bool job_is_paused(struct scheduler *s, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms);
int64_t job_paused_ms(struct scheduler *s, uint64_t serial, int64_t from_ms, int64_t to_ms); /* how long of that time */
void pauses_follow(struct scheduler *s, int64_t now_ms);              /* one may have begun or ended */
void pause_clear_in_flight(struct scheduler *s, const struct id *id); /* its deletion has a result */
must_use enum status pause_put(struct scheduler *s, const char *id, const struct resource_row *row);
void pause_remove(struct scheduler *s, const char *id);
must_use enum status paused_name_changed(struct scheduler *s, struct bytes change);
struct pause_sweep;
/* As pause_sweep_begin, for times from `from_ms` on. */
void job_sweep_begin(struct scheduler *s, uint64_t serial, int64_t from_ms, struct pause_sweep *ret);
void job_aim(struct scheduler *s, struct job *job); /* sets `next_ms` from the mark, from which @after counts */
/* The first due time from due_time_ms on that is neither refused nor paused. */
bool job_next_running(struct scheduler *s, struct job *job, int64_t due_time_ms, int64_t *ret_ms);
struct lock *lock_find(struct scheduler *s, const char *name); /* NULL: no memory */
struct lock {
    uint32_t capacity, users;
    uint64_t claimed;         /* pass of the gate in which an older run waited for it */
    int64_t awaited_until_ms; /* after a restore: a host that has not reported yet may hold it */
    char name[];
};

/* The job's calendars as they are now; borrowed until one of them changes. */
const struct calendar_rules *job_calendars(const struct scheduler *s, struct rules *rules);

/* Gives a schedule that was compiled from `spec` the moves of `on_excluded`. It then borrows the calendars, until one
 * of them changes. False: out of memory. */
must_use bool spec_add_moves(const struct scheduler *s, const struct job_spec *spec, struct schedule **schedule);
/* expiry.c: returns when the run's catchup_window ends. */
int64_t run_expires_ms(struct scheduler *s, const struct run *run, int64_t now_ms);

/* calendars/moves.c: `on_excluded` and business days */
static inline bool job_moves_due_times(const struct job *job)
{
    return job->rules != NULL && job->schedule != NULL && schedule_has_moves(job->schedule);
}
/* Gives the job's schedule the present calendars and move marks. Call job_aim afterwards. */
void job_follow_moves(struct scheduler *s, struct job *job);
/* Adds the move marks and the origins of its due times, which are in scheduler.due_times. */
void decision_add_moves(struct scheduler *s, const struct job *job, struct decision *decision);

/* calendars/hours.c: starts that excluded hours hold */
bool job_hours_hold(struct scheduler *s, struct job *job, int64_t due_time_ms); /* a new run, at this moment */
/* As jitter_limit_ms, with the calendars of the job. */
int64_t job_jitter_limit_ms(const struct scheduler *s, const struct job *job, int64_t due_time_ms, int64_t next_ms);
void hours_follow_row(struct scheduler *s, struct ruled_run *ruled, const struct open_run *row);
void hours_watch(struct scheduler *s, struct ruled_run *ruled); /* it gets a review before the next assignment */
void hours_watch_all(struct scheduler *s);                      /* calendars, pauses or the clock have changed */
void hours_propose(struct scheduler *s);
void hours_clear_in_flight(struct scheduler *s, const struct id *execution);

/* gate.c */
bool gate_holds(struct scheduler *s, struct run *run); /* a run that needs a node has to wait here */
void gate_push(struct scheduler *s, struct run *run);
void gate_choose_node(struct scheduler *s, struct run *run, int *ret_node); /* -1: it keeps waiting */
bool run_is_paused(struct scheduler *s, const struct run *run);             /* also by excluded hours */
bool job_needs_locks(const struct job *job);
bool job_has_gate(const struct job *job); /* job_rules_have_gate; accepts NULL */
/* From `at` on, the next of the runs that wait for locks and can begin, and its node. */
struct run *gate_next(struct scheduler *s, struct run *at, int *ret_node);
/* The run counts as a user of the job's locks, as soon as its assignment is proposed. */
must_use enum status locks_take(struct scheduler *s, struct run *run);
must_use enum status locks_follow(struct scheduler *s, struct run *run, struct bytes locks); /* as its row says */
void locks_free(struct scheduler *s, struct run *run);

/* events.c: dependents, starts, deletions */
must_use enum status event_changed(struct scheduler *s, struct bytes change);
void events_clear(struct scheduler *s);
void events_propose(struct scheduler *s, int64_t now_ms);
void event_clear_in_flight(struct scheduler *s, const struct id *key);
void event_refuse(struct scheduler *s, const struct id *key); /* apply will never do what it asks for */
struct pending_event {
    struct event_key key;
    enum job_event kind;
    uint64_t serial;
    int64_t at_ms, scheduled_ms, count;
    uint64_t source, notifier; /* as in event_row */
    struct id job;             /* likewise */
    struct id round;           /* likewise */
    bool in_flight, is_refused, is_repeat, names_problem;
    bool is_of_lost_line;         /* a host has left an adopted job */
    bool is_notice;               /* state/notices/notices.h */
    int64_t closes, remains;      /* as in event_row */
    struct id problem, execution; /* zero: none */
    struct trouble_age age;
    enum muting { MUTING_UNKNOWN, MUTING_NONE, MUTING_OTHER_HOSTS, MUTING_ALL } muting;
    bool is_dismissal;
    bool is_digest;                                                            /* as in event_row */
    enum printed { PRINTED_UNKNOWN, PRINTED_NOTHING, PRINTED_OUTPUT } printed; /* of a success */
    struct pending_event *earlier, *later;                                     /* a message is in the list of its job */
    struct bytes told;                                                         /* behind the struct */
};
/* A run of the job for these events. False: no command can be begun now. */
bool trigger_propose(struct scheduler *s, struct job *job, const struct trigger_cause *cause,
                     struct pending_event *const *events, int64_t now_ms);

/* notify.c */
void messages_propose(struct scheduler *s, int64_t now_ms);
bool notifier_chooses(const struct scheduler *s, const struct rules *notifier, uint64_t serial);
struct watched;
bool notifier_has_events(struct scheduler *s, const struct rules *notifier,
                         const struct watched *watched); /* to send */

/* watch.c */
struct watched {
    uint64_t serial;     /* the job may be deleted */
    int64_t troubles;    /* as in health_row */
    int64_t untold;      /* see health_untold */
    uint64_t hold;       /* hold_hash of the reason in that row */
    bool has_problems;   /* that row sums up problems */
    bool is_undecided;   /* the search for a host goes on */
    uint32_t warnings;   /* a bit for each event of which it may have a warning */
    bool holds_recovery; /* see held_recovery in struct health_summary */
    int64_t remind_ms;   /* a stamp: when growth of its problems or other news is told; 0: never */
    struct alert *alerts;
    struct pending_event *first, *last; /* messages, in the order of their keys */
    struct heap_node look;              /* key: when the leader checks it next */
    uint32_t in_flight;                 /* items of commands */
};
struct watched *watched_find(const struct scheduler *s, uint64_t serial);          /* NULL: none */
struct watched *watched_need(struct scheduler *s, uint64_t serial);                /* makes one; NULL: no memory */
void watched_look_at(struct scheduler *s, struct watched *watched, int64_t at_ms); /* or earlier; accepts NULL */
void watched_changed(struct scheduler *s, struct watched *watched); /* frees it if nothing is left; accepts NULL */
void watched_all_changed(struct scheduler *s);
void watched_clear(struct scheduler *s);
must_use enum status health_changed(struct scheduler *s, uint64_t serial, struct bytes row);
/* Begins a command with an item for each of the jobs. NULL: there are none, or they are checked again later. */
struct flight *watched_flight(struct scheduler *s, enum command_type type, struct watched *const *jobs, uint32_t count);
void watched_clear_in_flight(struct scheduler *s, uint64_t serial);
void watched_propose(struct scheduler *s, int64_t now_ms);
int64_t watched_next_ms(const struct scheduler *s);

/* alerts.c */
struct alert {
    struct alert *next; /* of the same job */
    uint64_t notifier;
    struct alert_state delivered;
    struct alert_given_up given_up;
    int64_t told_ms, told_problem;
    bool is_sending;
};
struct alert *alert_find(const struct watched *watched, uint64_t notifier); /* accepts NULL; NULL: none */
void alert_remove(struct watched *watched, uint64_t notifier);
void alerts_forget(struct scheduler *s, uint64_t notifier);
must_use enum status alert_changed(struct scheduler *s, struct bytes change);
struct owing {
    uint32_t count;
    struct owed items[DECISIONS_PER_ENTRY_MAX];
    struct watched *jobs[DECISIONS_PER_ENTRY_MAX];
};
/* Returns when the notifier may try to send these events. A message that was given up is tried once an hour; another
 * one, or one of an edited notifier, at once. */
int64_t alert_retry_ms(const struct scheduler *s, const struct rules *notifier, const struct alert_given_up *given_up,
                       int64_t events);
void alerts_look(struct scheduler *s, struct watched *watched, struct owing *owing,
                 int64_t now_ms); /* NOTIFIERS_MAX items */
void alerts_propose(struct scheduler *s, const struct owing *owing);

/* holds.c */
void hold_follow_run(struct scheduler *s, const struct run *run, const struct open_run *open); /* NULL: it has ended */
void hold_follow_step(struct scheduler *s, const struct run *run); /* with is_queued_step: it has changed or ended */
void holds_deinit(struct scheduler *s);
struct holding {
    uint32_t count;
    struct hold items[HOLDS_PER_ENTRY_MAX];
    struct watched *jobs[HOLDS_PER_ENTRY_MAX];
};
uint64_t hold_hash(const char *why);                                                   /* 0 for "" */
void hold_watch(struct scheduler *s, struct job *job);                                 /* the job has changed */
bool hold_look(struct scheduler *s, struct watched *watched, struct holding *holding); /* true: it has added an item */
void holds_propose(struct scheduler *s, const struct holding *holding);
void holds_follow_nodes(struct scheduler *s, int64_t now_ms);
/* False: comparisons of jobs with hosts have taken some milliseconds of this turn, and continue in the next one. */
bool holds_have_budget(const struct scheduler *s);

/* restore.c */
bool restore_holds_runs(const struct scheduler *s, int64_t now_ms); /* of all jobs on hosts */
bool restore_holds_due_times(const struct scheduler *s, const struct job *job, int64_t now_ms);
bool restore_holds_retention(const struct scheduler *s, int64_t now_ms);
void restore_hold_locks(struct scheduler *s, int64_t now_ms);
enum { RESTORE_LOOK_EVERY_MS = 500 }; /* at what is held */

/* hosts.c, rollouts.c */
void fleet_init(struct scheduler *s);
void fleet_deinit(struct scheduler *s);
must_use enum status fleet_load(struct scheduler *s, struct state_view *view, struct error *err);
void fleet_change(struct scheduler *s, const struct state_change *change); /* HOST, CENSUS or ROLLOUT */
void fleet_propose(struct scheduler *s, int64_t now_ms);
int64_t fleet_next_ms(const struct scheduler *s);
/* Writes `why` only for a held job. False: the budget has ended the search, which the next call continues. */
bool hosts_find_hold(struct scheduler *s, struct rules *rules, bool is_held, char why[ERROR_TEXT_SIZE]);
void handover_begins(struct scheduler *s);
bool handover_is_late(struct scheduler *s, bool is_from_cron); /* otherwise holds are looked at again in time */
void losses_clear_in_flight(struct scheduler *s);
void rollout_clear_in_flight(struct scheduler *s, const struct id *execution);
void rollout_follow_pause(struct scheduler *s, const struct run *run); /* any run */

/* timers.c: running_too_long, silent */
void timers_of_job_changed(struct scheduler *s, const struct job *job);
void delays_follow_clock(struct scheduler *s);
void timers_follow_clock(struct scheduler *s, int64_t back_ms); /* the wall clock was set back by so much */
void warning_watch(struct scheduler *s, struct ruled_run *ruled);
must_use enum status tally_changed(struct scheduler *s, uint64_t serial, struct bytes row);
void notes_propose(struct scheduler *s, int64_t now_ms);
void note_clear_in_flight(struct scheduler *s, const struct id *item);

/* outage.c */
void awaited_follow(struct scheduler *s, struct ruled_run *ruled, const struct open_run *row); /* NULL: it has ended */
void extensions_propose(struct scheduler *s);

/* backfills.c */
must_use enum status backfill_changed(struct scheduler *s, struct bytes change);
void backfills_clear(struct scheduler *s);
void backfills_propose(struct scheduler *s, int64_t now_ms);
void backfill_clear_in_flight(struct scheduler *s, const struct id *id);

/* calls.c */
void calls_init(struct scheduler *s);
void calls_deinit(struct scheduler *s);
must_use enum status calls_load(struct scheduler *s, struct state_view *view, struct error *err);
must_use enum status calls_changed(struct scheduler *s, uint64_t serial, struct bytes row);
void calls_follow_job(struct scheduler *s, uint64_t serial); /* it was edited or deleted, or has fewer runs */
void calls_propose(struct scheduler *s, int64_t now_ms);
void calls_clear_in_flight(struct scheduler *s, uint64_t serial);

/* runs.c: the next action for each open run */
void run_list_push(struct run_list *list, struct run *run);
void run_list_insert(struct run_list *list, struct run *run); /* in the order of their ids */
void run_list_remove(struct run *run);                        /* for a run that may be in a queue use run_unlist */
struct run *job_oldest_run(const struct job *job);            /* the others follow by job_previous; NULL: none */
bool run_is_under_way(const struct run *run);
bool run_is_asked_for(const struct run *run); /* by a person, so no pause holds it */
bool run_is_unclaimed(const struct run *run); /* state/runs/claims.h */
bool run_is_deferred(const struct run *run);  /* its node has it, and it waits for a connection */
/* A node got a run of the job and does not start it. The job may have crashed that node, so no other one gets it
 * now. */
bool job_awaits_start(const struct scheduler *s, const struct job *job);
void runs_follow_start(struct scheduler *s, struct job *job); /* a node has started a run of the job, or lost it */
bool run_is_blocked(const struct run *run); /* other runs of its job are still active, and it waits for them */
/* Must wait for runs that are pinned to that node; -1: for all runs of its job. */
bool run_shares_turn(const struct run *run, int node);
void run_classify(struct scheduler *s, struct run *run);
bool run_is_queued(const struct run *run);
bool run_is_delayed(struct scheduler *s, struct run *run); /* by `jitter`; then it waits in `retries` */
void run_unlink(struct scheduler *s, struct run *run);
void runs_propose(struct scheduler *s, int64_t now_ms);

/* sets.c */
bool job_has_sets(const struct job *job);         /* accepts NULL */
bool run_is_held_by_hours(const struct run *run); /* and nothing of it is running */
bool sets_decide_turns(const struct job *job);    /* whether sets_attend stands in for the rules of other jobs */
void sets_attend(struct scheduler *s, struct job *job);
void sets_attend_retries(struct scheduler *s, struct job *job); /* the part of that for job_share.due_retries */
void sets_count_run(const struct run *run, int sign);           /* for run_count */
void sets_note_turn(struct run *run, bool may_have_turn);
bool run_rests(const struct scheduler *s, const struct run *run); /* it has no place until its retry gets one */

/* detached.c */
void detached_follow(struct scheduler *s, struct run *run, const struct open_run *row);
void detached_watch(struct scheduler *s, struct run *run, bool has_looked); /* has_looked: and found no node */
bool detached_is_given_up(const struct scheduler *s, const struct run *run);
int detached_choose_node(const struct scheduler *s, const struct run *run); /* -1: none */

/* pause_pass.c */
void pause_pass_add(struct scheduler *s, struct run *run); /* a new open run */
void pause_pass_remove(struct scheduler *s, struct run *run);
void runs_follow_pauses(struct scheduler *s);  /* those that wait for a node may have to wait for a pause, too */
void pause_pass_continue(struct scheduler *s); /* once in each turn, before any run gets a node */
/* For a run that is about to get a node. True: a pause holds it, and it has left its list. */
bool pause_pass_holds(struct scheduler *s, struct run *run);
bool pause_recalls(struct scheduler *s, const struct run *run); /* it waits on a node, and a pause holds it */
void pause_propose_recalls(struct scheduler *s);
bool pause_pass_ends_turn(const struct scheduler *s); /* it has held many runs; the others get nodes in the next turn */

/* run_counts.c: call it with -1 before a change of the run's phase or reason, and with +1 afterwards */
void run_count(struct scheduler *s, const struct run *run, int sign);

/* demand.c */
void demands_init(struct scheduler *s);
void demands_deinit(struct scheduler *s); /* also frees what refers to demands: call it only with all jobs and runs */
/* A new reference; NULL: no memory. job NULL: deleted. */
struct demand *demand_of_run(struct scheduler *s, const struct job *job, const struct open_run *row);
bool demand_is_for_all(const struct demand *demand);
bool demand_names_node(const struct demand *demand); /* with `placement.node` */
void demand_describe(const struct demand *demand, char *out,
                     size_t size); /* the executor "shell" and the tag gpu=yes */
/* From now on the run only needs that node. */
must_use enum status run_pin(struct scheduler *s, struct run *run, const char *node);
/* An edit may have given the run another executor, or moved it between nodes and hosts. It has no place. */
must_use enum status run_follow_edit(struct scheduler *s, struct run *run, const struct open_run *row);
void demand_unref(struct scheduler *s, struct demand *demand); /* accepts NULL */
/* Changes the demand of the job and of its waiting runs. */
must_use enum status job_set_demand(struct scheduler *s, struct job *job, const struct job_spec *spec);
must_use enum status home_changed(struct scheduler *s, uint64_t serial, struct bytes row);        /* likewise */
must_use enum status unfit_nodes_changed(struct scheduler *s, uint64_t serial, struct bytes row); /* likewise */
struct membership {
    const char *team; /* "": none */
    uint32_t teams_version;
};
must_use enum status job_set_team(struct scheduler *s, struct job *job, struct membership membership); /* likewise */
/* Bits of the nodes that fit, with or without free capacity. */
uint32_t demand_nodes(const struct scheduler *s, struct demand *demand);
/* A running node that the demand selects, and that lacks its executor; NULL: there is none. It is the first by name, so
 * that each leader names the same one. */
const struct node *demand_find_node_without_executor(const struct scheduler *s, const struct demand *demand);
const char *demand_executor(const struct demand *demand);
/* For a demand that stays, and whose home will not take runs again by itself: the name of that home, and ABSENT_REMOVED
 * or ABSENT_NO_EXECUTOR in *ret_why. Otherwise NULL. */
const char *demand_find_lost_home(const struct scheduler *s, struct demand *demand, const char **ret_why);
bool demand_has_node(const struct scheduler *s, struct demand *demand); /* one that is not lost */
void run_enqueue(struct scheduler *s, struct run *run);                 /* the run begins to wait for a node */
void run_unlist(struct scheduler *s, struct run *run);                  /* removes the run from its list or queue */

/* teams.c */
void shares_init(struct scheduler *s);
/* Count an open run for the team of its demand. */
void run_join_team(const struct scheduler *s, struct run *run);
void run_leave_team(const struct run *run);
void shares_deinit(struct scheduler *s); /* after demands_deinit */
struct team_share *team_share_ref(struct scheduler *s, const char *name);
void team_share_unref(struct scheduler *s, struct team_share *share);
struct job_share *job_share_find(const struct scheduler *s, uint64_t serial); /* NULL: it uses nothing */
struct job_share *job_share_ref(struct scheduler *s, uint64_t serial);
void job_share_unref(struct scheduler *s, struct job_share *share);
must_use enum status team_changed(struct scheduler *s, struct bytes change); /* takes any resource */
struct membership job_find_team(const struct scheduler *s, uint64_t serial);
/* Call it before the job's demand is used. True: it has looked the team up. Accepts NULL. */
bool job_follow_teams(struct scheduler *s, struct job *job);
bool runs_follow_teams(struct scheduler *s); /* false: it continues in the next turn */

/* team_waits.c */
/* New reasons of waiting runs, for one command. */
struct telling {
    struct run_report items[DECISIONS_PER_ENTRY_MAX];
    struct run *runs[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
};
void telling_add(struct telling *telling, struct run *run, enum reason reason);
void telling_propose(struct scheduler *s, struct telling *telling);     /* needs flight_can_begin, unless it is empty */
void team_wait_watch(const struct scheduler *s, const struct run *run); /* the run has joined its queue */
void team_waits_retry(struct scheduler *s); /* a REPORT of the leader may not be in the log */
void team_waits_propose(struct scheduler *s);

/* turns.c */
void turn_join(struct scheduler *s, struct run *run);
void turn_leave(struct scheduler *s, struct run *run);
void turn_served(struct scheduler *s, const struct run *run); /* its queue goes to the end */
void team_served(struct scheduler *s, struct team_share *team);
struct run_queue *turns_first(const struct scheduler *s, bool catchup); /* NULL: none */
/* Hides the queue, or all of its demand, from turns_first, and adds it to the list `*passed`. Its runs must stay. */
void turns_pass(struct scheduler *s, struct run_queue *queue, bool with_demand, struct run_queue **passed);
void turns_restore(struct scheduler *s, struct run_queue *passed);

/* places.c */
struct place_request {
    const struct demand *demand;
    uint64_t serial;
    int node;
    bool is_catchup, is_deferred;
    const struct run *run; /* NULL: its assignment is in flight */
};
struct place place_take(struct scheduler *s, const struct place_request *request);
void place_free(struct scheduler *s, struct place *place);
void node_occupy(struct scheduler *s, struct run *run); /* counts the run's attempt, if it has one */
void node_vacate(struct scheduler *s, struct run *run);
/* `job` NULL: for a job that has no place there. */
bool node_has_room(const struct scheduler *s, int node, const struct demand *demand, const struct job_share *job,
                   bool catchup);
bool team_is_full(const struct demand *demand); /* by max_running */

/* placement.c */
int node_find(const struct scheduler *s, const char *name);
uint32_t placeable_nodes(const struct scheduler *s); /* as bits, with or without free capacity */
void node_left(struct scheduler *s, struct bytes name);
/* The nodes that fit the job and have the keys of all its secrets, if the keys of the nodes differ; otherwise 0. */
uint32_t nodes_with_keys(const struct scheduler *s, const struct job *job, struct demand *demand);
void node_changed(struct scheduler *s, const struct node_row *row);
int node_choose(struct scheduler *s, struct job *job, bool catchup, enum reason *ret_reason);
/* As node_choose for a run that the job's home does not bind. `nodes`: bits of those to choose from. */
int node_choose_freely(struct scheduler *s, struct job *job, uint32_t nodes, enum reason *ret_reason);
/* As node_choose for a waiting run: avoids the node that lost the run or gave it back, if possible. */
int node_choose_for(const struct scheduler *s, const struct run *run, enum reason *ret_reason);
/* The node has capacity for one more run. */
bool node_takes(struct scheduler *s, struct job *job, int node, bool catchup, enum reason *ret_reason);
/* Placement `all`: bits of the nodes that have their own run. */
uint32_t nodes_of_all(struct scheduler *s, struct job *job);
uint32_t nodes_restarting(struct scheduler *s, struct job *job); /* they get their run of a due time when they return */
/* For a due time or a step: nodes_of_all, and the nodes that may still return within failover_after. */
uint32_t nodes_present_or_awaited(struct scheduler *s, struct job *job);
/* The absent or drained node that keeps the run waiting; -1: none. *ret_can_move: another node could take the run. */
int node_find_awaited(const struct scheduler *s, const struct run *run, bool *ret_can_move);
/* Why a job with this demand that has no place yet would get none; NONE: it would get one. */
enum reason demand_waits_for(const struct scheduler *s, struct demand *demand, bool catchup);
void nodes_encode(const struct scheduler *s, struct placement_node out[COMMAND_NODES_MAX]);

void node_reclassify_runs(struct scheduler *s, int node);

/* nodes/roll_call.c */
void roll_call_reset(struct scheduler *s);                     /* leadership begins or ends */
void roll_call_follow(struct scheduler *s, int64_t passed_ms); /* first in each turn */
int64_t roll_call_next_ms(const struct scheduler *s);
/* False: the work waits for a call, and the end of that brings another turn. */
bool roll_call_admits_time(struct scheduler *s, int64_t due_ms);
bool roll_call_admits_run(struct scheduler *s, const struct run *run);
bool node_responds(const struct node *node);
bool node_is_down(const struct node *node); /* its jobs move once their wait has ended */

/* nodes/absences.c */
void absence_follow_row(struct node *node, const struct node_row *row, bool is_new_session);
void absences_reset(struct scheduler *s);  /* leadership begins or ends */
void absences_follow(struct scheduler *s); /* in each turn, after roll_call_follow */
int64_t absences_next_ms(const struct scheduler *s);
bool node_is_leaving(const struct node *node);
bool node_is_unready(const struct node *node); /* ABSENT_UNREADY */
bool node_is_absent(const struct node *node);  /* down or stopped, also by the word of an earlier leader */
/* Since when the node has been closed for runs with this demand; now, if it is not. */
int64_t absence_begin_ms(const struct scheduler *s, const struct node *node, const struct demand_head *demand);
/* Until when they wait for it; 0: they do not; INT64_MAX: without an end. */
int64_t absence_wait_end_ms(const struct scheduler *s, const struct node *node, const struct demand_head *demand);

/* nodes/full_disk.c */
void exempt_run_add(struct scheduler *s, struct run *run);
void exempt_run_remove(struct scheduler *s, const struct run *run);
struct run *exempt_run_choose(struct scheduler *s, int *ret_node); /* NULL: no such run can start now */
/* Whether the run's next attempt may start on a full disk. */
static inline bool run_is_exempt(const struct run *run)
{
    return run->on_full_disk && run->attempt == 0;
}

/* nodes/waits.c */
void wait_follow_row(struct run *run, const struct open_run *row);
void wait_watch(struct scheduler *s, struct run *run); /* what it waits for may have changed */
void wait_clear_in_flight(struct scheduler *s, const struct id *execution);
void waits_propose(struct scheduler *s); /* after the assignments of a turn */
struct node_wait run_find_wait(const struct scheduler *s, const struct run *run);
bool run_is_left_out(const struct scheduler *s, const struct run *run); /* pinned, and its node has had its time */
bool job_waits_in_vain(const struct scheduler *s, const struct job *job, bool is_held, char why[ERROR_TEXT_SIZE]);
bool run_awaits_turn(const struct scheduler *s, const struct run *run); /* behind another due time that has waited */
void run_pass_turn(struct scheduler *s, const struct run *run);         /* it has changed or ended */

/* expiry.c */
/* The run waits only for a node; run_unlist ends that. */
void expiry_watch(struct scheduler *s, struct run *run);
void expiries_of_job_changed(struct scheduler *s, const struct job *job); /* its catch-up window may have changed */
void expiries_propose(struct scheduler *s, int64_t now_ms);

/* leases.c */
bool attempt_is_over(const struct scheduler *s, const struct run *run, enum reason *ret_reason); /* *ret_reason: why */
/* The run waits for a node that the leader has given up. */
bool run_is_stranded(const struct scheduler *s, const struct run *run);
void leases_begin(struct scheduler *s); /* leadership begins or ends */

/* clock.c */
void rewinds_propose(struct scheduler *s, int64_t now_ms);
void rewind_result(struct scheduler *s, const struct flight *flight);
must_use enum status pass_note(struct scheduler *s, struct job *job); /* the job's mark is about to move back */
void pass_forget(struct scheduler *s, struct job *job);
void passes_forget(struct scheduler *s); /* leadership begins or ends */
/* The time up to which the job's due times are decided at `now_ms`. That is its mark, or the old mark if the clock was
 * set back and forward again under this leadership. */
int64_t job_decided_ms(const struct scheduler *s, const struct job *job, int64_t now_ms);

/* decide.c */
void due_times_propose(struct scheduler *s, int64_t now_ms);
int64_t due_times_next_ms(const struct scheduler *s); /* INT64_MAX: nothing will be due */
enum status due_times_due_now(struct scheduler *s, struct job *job, int64_t now_ms, struct decision *ret,
                              bool *ret_any);

/* flight.c: commands in flight */
bool flight_can_begin(const struct scheduler *s);
struct flight *flight_begin(struct scheduler *s, enum command_type type); /* NULL: too many commands */
bool flight_add(struct flight *flight, union flight_item item);
void flight_place(struct scheduler *s, struct flight *flight, const struct place_request *request);
void flight_place_due_time(struct scheduler *s, struct flight *flight, struct job *job, int node, bool catchup);
void flight_end(struct scheduler *s, struct flight *flight);  /* `arena` has the encoded command */
void flight_free(struct scheduler *s, struct flight *flight); /* frees its jobs, runs and capacity */

/* sweep.c */
void sweep_propose(struct scheduler *s, int64_t now_ms);
void sweep_result(struct scheduler *s, enum status status, const struct apply_result *result, int64_t now_ms);

#endif
