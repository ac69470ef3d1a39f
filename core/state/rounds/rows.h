/* Table `rounds` (feature level 3). A round is everything that one due time or one trigger causes; it has the id of its
 * first run. A step is one job in one round. A run that causes nothing else has no row here.
 *
 * The rows stay until retention has deleted the runs of the round. Those of one job alone, under `placement: all`, go
 * at once if all its runs have succeeded. */
#ifndef CHRONOS_STATE_ROUNDS_ROWS_H
#define CHRONOS_STATE_ROUNDS_ROWS_H

#include "state/health/rows.h"

/* Of a run and of its step. Steps inherit ROUND_* from their parents. */
enum {
    ROUND_IS_OLD = 1,       /* a backfill, a call, or a replay of an older time */
    ROUND_WAITS = 2,        /* its runs wait for others of their job, and are never skipped as an overlap */
    ROUND_IS_REPAIR = 4,    /* the step had a result in this round before */
    ROUND_IS_MANUAL = 8,    /* a person began it */
    ROUND_OF_SET = 1 << 21, /* level 4: its first job has `each` (state/sets/sets.h, items.h) */
    ROUND_INHERITED = 15 | ROUND_OF_SET,
    STEP_HAS_ROW = 16,
    STEP_IS_OLD_VERSION = 32,    /* a replay of a version that differs from the job's present one */
    STEP_IS_TRIGGERED = 64,      /* the scheduled time is that of a person's trigger */
    STEP_IS_ALONE = 128,         /* it starts no dependents */
    STEP_IS_COLLECTED = 256,     /* a join whose parents ended in several rounds */
    STEP_IS_LATE = 512,          /* a part of a backlog, which counts for the job's health as a whole */
    STEP_REPEATS_DONE = 1024,    /* of a backfill with `include_done` */
    STEP_IS_RESUMED = 2048,      /* a resume has voided its result; of a run: a resume has asked for it */
    STEP_IS_FORCED = 4096,       /* ... and it runs whatever the results of its parents are */
    STEP_IS_TO_MARK = 8192,      /* ... and it succeeds without a run */
    STEP_IS_OBSTRUCTED = 16384,  /* a collected join: a parent in another round had not ended as asked */
    STEP_OWES_REPAIR = 32768,    /* a join with a result: a parent was repaired, and another one had not ended yet */
    STEP_IS_PARTIAL = 65536,     /* level 4: its success lacks hosts or nodes, so it counts as skipped in its round */
    RUN_HAS_OTHER_WORK = 131072, /* level 4: an open run of its job has other values, so it waits for its turn */
    STEP_ONLY_MISSING =
        262144,              /* level 4: it goes to the hosts or nodes that lack its work; a step: until it has a run */
    STEP_WITH_LOST = 524288, /* ... and to hosts whose result is unknown */
    STEP_IS_COMPLETING = 1048576, /* level 4: its dependents have had its partial success, and ignore further results */
};
/* Further flags, of level 4. All flags share one number: take the next free bit. */
enum {
    RUN_IS_SET = 1 << 22,          /* its values are those of a set of its job */
    RUN_FILLS_SET_QUEUE = 1 << 23, /* with it, STEPS_WAITING_MAX runs of its set wait */
    STEP_AWAITS_ABOVE = 1 << 24,   /* a cleanup that waits for a step above its parents */
    STEP_KEEPS_OUTPUTS = 1 << 25,  /* an attempt of its open run has written outputs, and has not succeeded */
    RUN_CANCELS_ROUND = 1 << 26,   /* its round was cancelled before it had rows */
    STEP_IS_NARROWED = 1 << 27, /* its job has `all`, and it has `only_hosts`: it does only the work of these hosts */
    RUN_QUEUES = 1 << 28,       /* a step that waits for its turn; once it runs, it overlaps due times */
    STEP_HAS_NEWER_RESULT = 1 << 29, /* its result is that of the step that has superseded it */
    STEP_IS_CALL = 1 << 30, /* the first step of a call's round; its result counts for the call, not for the job */
};
/* An edit has changed the run, so the leader may have chosen a node too early. */
#define RUN_FOLLOWED_EDIT (INT64_C(1) << 32)
#define RUN_TAKES_REPORTS (INT64_C(1) << 40)    /* level 5: REPEAT_UNREPORTED */
#define RUN_REPEATS_CALL (INT64_C(1) << 41)     /* level 5: it has the `due_ms` of a failed call */
#define STEP_IS_OWED (INT64_C(1) << 42)         /* level 10: a pause has skipped it, and policy_pause_owes_time */
#define RUN_IS_HELD_BY_ROUND (INT64_C(1) << 43) /* level 10: see state/rounds/holds.h */

/* How a step counts in its round: an enum run_status, or one of these. RUN_PENDING: it has an open run, or is about to
 * get one. RUN_RUNNING is not used: only the run says that. */
enum { STEP_WAITING = RUN_STATUS_COUNT /* for parents */, STEP_NOT_PLANNED, STEP_STATUS_COUNT };
enum round_cancel { CANCEL_NONE, CANCEL_STEPS /* only cleanups still run */, CANCEL_CLEANUPS /* level 4 */ };
/* The passes of a resume. ITEMS comes first, if the plans of the items take more than one entry. */
enum round_work { ROUND_WORK_NONE, ROUND_WORK_VOID, ROUND_WORK_DECIDE, ROUND_WORK_ITEMS };

struct round_row {
    int64_t active;      /* open runs, and events that the leader has not answered */
    int64_t waiting;     /* steps that wait for parents */
    int64_t is_kept;     /* 1: a run of it did not succeed, or it has outputs of other rounds */
    int64_t is_restored; /* 1: it was active in a restored snapshot, so its further steps may have run already */
    struct id backfill;  /* that waits for its end; zero: none */
    int64_t backfill_serial;
    int64_t is_listed; /* 1: its first job had dependents, or it was resumed */
    /* Of its first step: */
    int64_t first; /* serial */
    int64_t trigger, scheduled_ms;
    char triggered_by[PRINCIPAL_TEXT_SIZE]; /* "": nobody, or not known */
    uint8_t link[RUN_LINK_SIZE];            /* see struct run_extras; zeros: none */
    int64_t started_ms;                     /* the earliest start of a run that has ended; 0: none */
    int64_t completed_ms;                   /* 0 while it is open: `active` is above 0 */
    int64_t counts[STEP_STATUS_COUNT];      /* of its steps */
    int64_t resumes;
    int64_t restarts;               /* resumes, repairs and cancels */
    int64_t is_cancelled;           /* enum round_cancel; 0 again once it has ended */
    int64_t runs;                   /* ended ones that retention has not deleted */
    int64_t sharing_runs;           /* level 4: those of them that need its rows of shared_params_table */
    int64_t lost_parts;             /* 1: retention has deleted one */
    int64_t failures;               /* jobs whose newest failure is in it */
    int64_t is_deleted;             /* 1: see deleted_rounds_table; readers do not find it */
    int64_t is_corrected;           /* level 4: 1: it has a row of corrections_table */
    int64_t has_params, has_people; /* 1: it has such rows of round_params_table */
    int64_t value_bytes;            /* written to its rows of values */
    int64_t charged_bytes;          /* what it adds to the bytes of `executions` */
    int64_t work, work_cursor;      /* enum round_work, and the items that this pass has done */
    int64_t cancel_cursor;          /* serial up to which the runs are cancelled */
    int64_t repeated_ms;            /* level 4: when its newest replay, repair or resume began; 0: it had none */
    int64_t has_closed_problem;     /* level 4: 1: its end looks for jobs that such a problem has left blocked */
    int64_t has_turn;               /* level 5: 1: it is the `turn_round` of its first job */
    /* Level 9 (state/sets/items.h): */
    struct id parent; /* of an item; zero: the round is none */
    int64_t item_index;
    int64_t has_ended_once; /* of an item: 1: a change of its steps may outdate a summary */
    int64_t has_summaries;  /* 1: a step of it has `fan_out` */
    /* Level 10 (state/rounds/holds.h): */
    int64_t hold;        /* enum round_hold */
    int64_t hold_values; /* the values_key in the key of its row of round_holds_table */
    /* Level 10 (state/sets/items.h): */
    int64_t is_left_out; /* of an item: 1: a person has skipped it, so nobody waits for its missing work */
    struct id plans;     /* ROUND_WORK_ITEMS: the long value that has the plans of the items */
    int64_t plans_size;
};
enum round_hold { HOLD_NONE, HOLD_TO_END, HOLD_FOR_OWN_STEPS /* the pipeline has steps of other teams */ };

/* round_holds_table, key = serial of a first job, values_key. */
struct round_hold_row {
    struct id round;
    int64_t since_ms; /* wall clock */
};
/* RUN_RUNNING while it is open; then FAILED, CANCELLED, SKIPPED (a step was blocked, or none ran) or SUCCESS. */
enum run_status round_status(const struct round_row *row);
int64_t round_step_count(const struct round_row *row);

/* Level 9: what a step stands for, if its job runs for each item. Numbers are on disk. */
enum step_summary {
    SUMMARY_NONE,     /* for its own run, or it is still to be decided */
    SUMMARY_OPEN,     /* for items whose results are to come; `open` counts that wait */
    SUMMARY_OF_ITEMS, /* for the results of the items */
    SUMMARY_NO_LIST,  /* the step with `each` has ended without a list */
};

struct step_row {
    int64_t scheduled_ms; /* of the round, as the steps below get it */
    int64_t origin;       /* serial of the first job of the round, or of the collected join that the step is below */
    int64_t source;       /* serial of the job whose schedule causes such rounds; 0: none */
    int64_t flags;
    int64_t open;       /* runs that have not ended, and starts that have no run yet */
    int64_t is_waiting; /* 1: for parents */
    int64_t is_awaited; /* level 4: 1: a cleanup below it waits for its result */
    int64_t cursor;     /* serial of the parent up to which all have ended as asked */
    int64_t results;    /* how often it has had a result */
    int64_t followed;   /* serial of the dependent up to which all have got the newest result */
    int64_t delay_ms;   /* by how much a host reported the result late */
    /* The result so far, and the run that stands for it: */
    struct step_end end;
    int64_t run_ms, attempts;
    struct id execution;
    char error[ERROR_TEXT_SIZE], nodes[NODE_LIST_SIZE]; /* `nodes`: those that failed, under `placement: all` */
    struct id newest_run;                               /* that was created for it, also if it is open; zero: none */
    int64_t job_version;                                /* of that run; 0: it had overrides, or there is none */
    int64_t started_ms, completed_ms; /* the first start and the last end of the runs that have ended; 0: none */
    int64_t counted;                  /* 1 + the step_status that round_row.counts has it under */
    char owing_nodes[NODE_LIST_SIZE]; /* level 5, while it has open runs: see apply/owing_nodes.h */
    int64_t correction, first_values; /* level 4: enum step_correction, and values_key from before it */
    struct id repeats; /* level 4: the run whose missing hosts the newest run was for; zero: it was for all */
    /* Level 4. Steps of a job that have superseded each other form a group, whose newest one gives all their result. */
    struct id group;         /* its oldest round; zero: the step is in none, or the group has its result */
    struct id superseded_by; /* a round; zero: none. While `group` is set too, `open` counts the wait for the result */
    int64_t superseded;      /* of the newest step of a group: how many older ones have joined it */

    int64_t frequency; /* level 7: the enum step_frequency of its newest run, so that the steps below need no search */

    int64_t fan_out; /* level 9, in a parent round: the job with `each` for whose items this job runs; 0: none */
    int64_t summary; /* enum step_summary */
};
/* A step that a person has marked as done is a success with REASON_MARKED_DONE; `execution` is its earlier run. */
int step_status(const struct step_row *step);
bool step_has_result(const struct step_row *step);

struct values_row {
    struct bytes list;     /* values.h; borrowed */
    struct id from;        /* of outputs: the round that they were copied from; zero: they are this round's */
    int64_t is_of_failure; /* level 4: 1: an attempt without a success wrote these outputs */
    struct shared_params shared;
};

/* What the end of a parent means for a job that depends on it. */
enum step_verdict {
    VERDICT_RUNS,
    VERDICT_NOT_PLANNED, /* by a calendar, `on` or skip_exit_codes: the job gets no run, and is not blocked */
    VERDICT_BLOCKED,
};
enum step_verdict step_verdict(enum link_on on, const struct step_end *parent);
/* The rest of a sentence that begins with the job's name: "failed", "was cancelled". */
const char *step_end_words(const struct step_end *end);

#endif
