/* Runs on hosts (feature level 3). A due time or trigger of a job with `hosts` makes one ordinary run, which has no
 * node. That run has a rollout, and one host run for each of its hosts. Apply selects the hosts and starts them; the
 * leader only proposes steps, so no leader can widen a rollout. */
#ifndef CHRONOS_STATE_HOSTS_ROLLOUT_H
#define CHRONOS_STATE_HOSTS_ROLLOUT_H

#include "state/hosts/rows.h"

/* The status of a host run is an enum run_status, or this one. */
enum { HOST_STATUS_UNKNOWN = RUN_STATUS_COUNT, HOST_STATUS_COUNT };
const char *host_status_name(unsigned status);
bool host_status_is_failure(unsigned status); /* also `unknown` */

/* Numbers are on disk: append only. */
enum host_phase {
    HOST_DELAYED = 1, /* until timer_ms: `spread`, or before another attempt */
    HOST_ABSENT,      /* its host gets no runs now */
    HOST_WAITING,     /* for other runs of its job on its host */
    HOST_READY,       /* for its turn in the rollout */
    HOST_ASSIGNED,    /* the agent is to start `attempt` */
    HOST_RUNNING,
    HOST_UNKNOWN, /* the host was lost with `attempt`; a report on it still counts */
    HOST_ENDED,
    HOST_AWAITED,   /* the agent decides it, and has not reported it */
    HOST_REBOOTING, /* level 4: the attempt has ended, and the host is not back with a new boot id yet */
};

/* As in struct attempt_record; zeroed until a report ends the attempt. */
struct reported_facts {
    bool has_output_bytes, is_output_lost;
    int64_t output_bytes;
    struct run_usage usage;
    char cause[RUN_CAUSE_MAX + 1];
};
struct reported_facts reported_facts_of(const struct attempt_record *record);

/* Table `host_runs`, key = execution id, serial of the host. It describes the newest attempt. */
struct host_run {
    struct id execution;
    uint32_t host;
    char name[HOST_NAME_TEXT_SIZE]; /* of the host; "" with is_packed */
    enum host_phase phase;
    enum run_status outcome;        /* ENDED: its status; before: that of the newest attempt that ended, or PENDING */
    enum reason reason;             /* why it waits, or why it has its status */
    enum reason cancel;             /* not NONE: the agent is to cancel the attempt */
    uint32_t attempt;               /* 0: none yet. No number is assigned twice in a run, also if the run moves */
    uint32_t failures;              /* attempts that count towards max_attempts */
    int64_t started_ms;             /* 0: not known to have started */
    int64_t completed_ms;           /* 0: it has not ended */
    int64_t duration_ms;            /* -1: unknown */
    int32_t exit_code, status_code; /* as in struct attempt_record */
    char error[ERROR_TEXT_SIZE];
    struct reported_facts facts;
    uint32_t group;            /* number of its output group; 0: none */
    char node[NODE_TEXT_SIZE]; /* that stores or streams the output; "": the state has all there is */
    /* Of an attempt without a result: */
    int64_t latest_start_ms; /* a stamp */
    struct id incarnation;   /* of the host, when the attempt was assigned */
    bool is_movable;         /* it needs a lease */
    bool is_unanswered;      /* it has ended as lost without a report, and a late one corrects it */
    bool is_autonomous;      /* the agent decides it: AWAITED, RUNNING or ENDED. No node sends it, but its `cancel` */
    /* Of an old round: only `outcome`, `reason` and `group` are kept. */
    bool is_packed;
    /* For apply: */
    int64_t timer_ms; /* a stamp; 0: none */
    bool is_admitted; /* the job's `concurrency` lets it run on its host */
    bool has_begun;   /* it counts for `first` */
    bool has_place;   /* it counts for `at_once` */
    bool is_suspect;  /* it failed in a round that was stopped, and goes first */
    bool is_overdue;  /* its timeout has passed once */
};
unsigned host_run_status(const struct host_run *run);
bool host_run_is_sent(const struct host_run *run); /* the agent may have an attempt that a node assigned */

/* Attempts of one run with the same result and output. Numbers begin at 1, in the order in which the results came. */
struct output_group {
    int64_t count;                  /* host runs that have ended with it; 0: only attempts that were repeated */
    int64_t status;                 /* enum run_status */
    int64_t exit_code, status_code; /* as in struct attempt_record */
    struct bytes error;             /* without a NUL */
    struct bytes head, tail;        /* as in struct run_report */
    int64_t output_bytes, is_truncated;
    struct output_hashes hashes;
};

enum rollout_stage {
    ROLLOUT_PENDING,   /* the ordinary run waits: for other runs, locks, its team, jitter or a pause */
    ROLLOUT_SELECTING, /* it gets its hosts */
    ROLLOUT_SELECTED,
};

/* Stays as long as the ordinary run does. A run that ends while it is PENDING has none. */
struct rollout_row {
    int64_t serial; /* of the job */
    int64_t is_all, is_movable;
    int64_t stage;
    int64_t counts[HOST_STATUS_COUNT]; /* host runs by status */
    int64_t host;                      /* without `all`: serial of its host; 0: it has none */
    int64_t groups, group_bytes;       /* the highest number of an output group; bytes of their texts */
    int64_t is_paused;                 /* by ROLLOUT_CONTROL */
    int64_t is_held;                   /* by a pause of its job */
    int64_t stop;      /* enum reason: why no further host starts; ROLLOUT_STOPPED: by `stop_after` or `first` */
    int64_t cancel;    /* enum reason */
    int64_t has_ended; /* the ordinary run has; unknown host runs may be left */
    int64_t due_ms;    /* a stamp: from then on a step has work; 0: never */
    int64_t begun_ms;  /* a stamp */
    /* For apply: */
    int64_t last_host;                 /* later hosts are not part of it */
    int64_t cursor;                    /* of the selection, and later of packing: the host that was looked at last */
    int64_t best, best_load, compared; /* of the search for the least loaded host */
    int64_t wrap_at;                   /* the host after which that search began */
    int64_t is_forced, keeps_turn;     /* how `concurrency` treats its host runs */
    int64_t absent_until_ms, knows_next_time;
    int64_t begun, suspects, skipped_for;
    int64_t attempt;             /* level 4: the highest number from before an edit moved the run */
    int64_t failures, takeovers; /* without `all`: of all its hosts */
    int64_t retry_ms;            /* without a host: when it looks for one again */
    int64_t sweep;               /* 1 + the host after which `stop` or `cancel` has not arrived; 0: done */
    int64_t is_requeued;         /* level 4: that sweep admits the waiting host runs anew */
    int64_t wants_place, started_ms;
    int64_t declined;                       /* level 5: host runs with REASON_DECLINED */
    int64_t skips_rest;                     /* host runs that have succeeded with this reason */
    int64_t packing, kept_rows, kept_bytes; /* enum rollout_packing; what it has left so far */
    int64_t is_deleted, has_failed;         /* has_failed: the ordinary run ended without a success */
    int64_t scheduled_ms, round_flags;      /* of the ordinary run, once it has begun */
    int64_t tracks_hosts;                   /* the job had `all` or was autonomous: its hosts have a health */
    int64_t values, has_overrides;          /* level 4: values_key of the run; run_has_own_work */
    int64_t step_key;                       /* level 4: as in struct run_extras */
    int64_t has_only_hosts;                 /* level 4: 1: the run has `only_hosts` */
    int64_t jitter_ms;                      /* level 4: each host starts within this time after the due time */
    int64_t skips_done;                     /* it leaves out what a host has reported as a success */
    int64_t has_copies;                     /* agents may report it: its id is a due_run_id */
    int64_t is_autonomous;                  /* has_copies, and the job was autonomous */
    int64_t assigns_none;                   /* a report has created it, and the leader would not have */
    int64_t is_late;                        /* it has a part of a backlog */
    int64_t unreported;                     /* host runs that have ended as `not_reported` */
    int64_t delay_ms;                       /* by how much the latest result was late */
    int64_t completed_ms;                   /* of the last result that an agent has reported; 0: none */
    int64_t correct_ms;       /* a stamp: when the ended run, or the problem of an open one, follows its hosts */
    int64_t listed_failures;  /* level 5: failed hosts that became a problem while the run was open */
    int64_t is_repairing;     /* level 5: a retry has restarted failed hosts, and some have not succeeded yet */
    int64_t left_out;         /* level 4: hosts with an unknown result, which it does not repeat */
    int64_t is_outdated;      /* level 4: it follows an edit of its job if it turns out not to have started */
    int64_t catches_up;       /* level 4: by `execute_all`, it waits for an absent host beyond the next due time */
    int64_t may_repeat;       /* level 4: a retry, or a call that was lost: a late success may make it needless */
    int64_t is_restored;      /* level 4: it only takes the attempts of the cluster before a restore */
    int64_t has_strays;       /* level 4: it has taken such an attempt, and further hosts may report one */
    int64_t reopened_from;    /* level 4: the enum run_status that the run had before such a report; PENDING: none */
    int64_t has_former_hosts; /* level 4: an edit has changed the placement, and its plan has the old one */
    int64_t last_work_ms;     /* level 4, @after: a stamp of the newest change of an attempt; 0: none */
    int64_t skips_caught_up;  /* level 9: it does not start where the agent's own run of its due time has succeeded */
    struct id failed_of;      /* it goes only to the hosts that failed in this run, or that its stop left out */
    struct id suspects_of;    /* the hosts that failed in this run go first */
};
enum rollout_packing { PACKING_NONE, PACKING_HOSTS, PACKING_GROUPS, PACKING_DONE };
int64_t rollout_total(const struct rollout_row *row);
int64_t rollout_failed(const struct rollout_row *row);         /* with the unknown ones */
uint64_t rollout_history_bytes(const struct rollout_row *row); /* what it adds to `executions_bytes` */

#endif
