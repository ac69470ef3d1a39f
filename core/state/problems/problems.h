/* Problems (feature level 4; docs/guides/failures.md): unfinished work, and conditions that last. Health, alerts and
 * the overview follow from these rows. A job without a problem has none. Conventions: state/state.h.
 *
 *   problems_table        job, values, kind, variant
 *   problem_times_table   job, values, enum time_form, due time: the times of a problem of the kind TIMES
 *   owing_hosts_table     job, values, host: hosts that lack the work; for the values 0, host_health_table has them
 *   host_problems_table   job, values: its problem of the kind WORK has hosts
 *   blocked_jobs_table    job that blocks, values, blocked job
 *   problem_rounds_table  round: how many problems and sets need it, so that retention spares it
 *
 * `values` is values_key of the parameters of the work. The job 0 has the lost hosts. */
#ifndef CHRONOS_STATE_PROBLEMS_PROBLEMS_H
#define CHRONOS_STATE_PROBLEMS_PROBLEMS_H

#include "state/health/rows.h"
#include "state/state.h"

#define PROBLEM_ID_PREFIX "prob_"

/* Stands for a job, with a summary and alerts. It has the differences of hosts that belong to no job. */
#define HOSTS_SERIAL ((UINT64_C(1) << 40) - 1)
#define HOSTS_NAME "host problems" /* no job can have it */
/* The serials from here to HOSTS_SERIAL stand for the problems of state/problems/system.h. */
#define SYSTEM_SERIAL_FIRST (UINT64_C(1) << 39)
static inline bool problem_serial_is_job(uint64_t serial)
{
    return serial != 0 && serial < SYSTEM_SERIAL_FIRST;
}
static inline bool problem_serial_is_system(uint64_t serial)
{
    return serial >= SYSTEM_SERIAL_FIRST && serial < HOSTS_SERIAL;
}

enum {
    JOB_PROBLEMS_MAX = 1000,   /* further unfinished work goes to the problem REST */
    PROBLEM_TIMES_MAX = 10000, /* likewise for the rows of one problem in problem_times_table */
    PROBLEMS_TOLD_AT_ONCE = 10,
    PROBLEM_REMIND_MS = 3600 * 1000, /* between messages about problems that grow */
    PROBLEM_COMMENT_MAX = 400,
    PROBLEM_VALUES_SIZE = 256,
    PROBLEM_REMEDY_SIZE = 256,
    STEPS_WAITING_MAX = 10, /* so many steps that wait for their job's earlier run make it HELD */
};

/* Numbers are on disk: append only. The first four are unfinished work. */
#define PROBLEM_KIND_TABLE(X)                                                                                          \
    X(WORK, "work")   /* a later success covers it. `variant`: a hash of its trigger's overrides or hosts, or 0 */     \
    X(TIMES, "times") /* each time needs a success of its own: backfills, and `every_run_counts` */                    \
    X(CALLS, "calls") /* the rows of failed_calls_table */                                                             \
    X(REST, "rest")   /* beyond the limits; only a person closes it */                                                 \
    X(HELD, "held")                                                                                                    \
    X(SLOW, "slow")                                                                                                    \
    X(SILENT, "silent")                                                                                                \
    X(STOPPED, "stopped") /* the job has disabled itself */                                                            \
    X(DEADLINE, "deadline")                                                                                            \
    X(HOSTS_LOST, "hosts_lost") /* `variant`: when it began. It has the hosts lost from `since_ms` to `last_ms` */     \
    /* The next six: state/differences/differences.h. `values` has the file, and `failed.error` the first host's text. \
     */                                                                                                                \
    X(ORDER, "order")                                                                                                  \
    X(CLOCK, "clock")                                                                                                  \
    X(CLONE, "clone")                                                                                                  \
    X(CRON_LINES, "cron_lines")                                                                                        \
    X(SETTINGS, "agent_settings")                                                                                      \
    X(CRON_DAEMON, "cron_daemon")                                                                                      \
    X(FAILING_LINES, "failing_lines") /* of HOSTS_SERIAL: it stands for all problems with `is_of_takeover` */          \
    X(BACKFILL, "backfill")           /* a restore has stopped `backfill`; `variant` is a hash of that id */           \
    X(SYSTEM, "system")               /* users see its enum system_kind */                                             \
    X(HOOK, "hook")                   /* state/calls/refused_events.h */
#define X(symbol, text) PROBLEM_##symbol,
enum problem_kind { PROBLEM_KIND_TABLE(X) PROBLEM_KIND_COUNT };
#undef X
const char *problem_kind_name(enum problem_kind kind);
static inline bool problem_is_work(enum problem_kind kind)
{
    return kind <= PROBLEM_REST;
}
static inline bool problem_has_retry(enum problem_kind kind)
{
    return kind <= PROBLEM_CALLS || kind == PROBLEM_BACKFILL;
}
static inline bool problem_is_difference(enum problem_kind kind)
{
    return kind >= PROBLEM_ORDER && kind <= PROBLEM_CRON_DAEMON;
}

struct problem_key {
    uint64_t serial, values;
    enum problem_kind kind;
    uint64_t variant;
};

/* The newest end of one sort. All zeros: the problem has none. */
struct problem_part {
    int64_t count; /* results, or due times */
    int64_t due_ms;
    int64_t status, reason, attempts;
    int64_t culprit;            /* of `blocked`: as in struct step_end, whose `cause` is `reason` here */
    struct id execution, round; /* zero: the time had no run */
    char error[ERROR_TEXT_SIZE];
};

struct problem {
    struct problem_key key; /* not stored */
    struct id id;
    int64_t troubles;          /* a bit for each enum job_event that reports it */
    int64_t since_ms, last_ms; /* the first and the newest due time; of a condition: when it began */
    int64_t count;             /* due times, calls, slow runs or lost hosts */
    /* A condition uses only `failed`, for its details. */
    struct problem_part failed, missed, blocked;
    struct id first_execution, first_round;
    char values[PROBLEM_VALUES_SIZE]; /* values_describe */
    char nodes[NODE_LIST_SIZE];       /* that lack the work, under `placement: all` */
    char hosts[ERROR_TEXT_SIZE];      /* the first names, as "web-1, web-2, ..." */
    int64_t host_count;
    int64_t whole_ms;     /* WORK: the newest due time that is missing apart from these hosts; 0: none */
    int64_t is_triggered; /* WORK: 1: `last_ms` is the time of a person's trigger */
    int64_t is_inherited; /* WORK: 1: it comes from feature level 3, so a success with any values covers it */
    int64_t rows;         /* TIMES: in problem_times_table */
    int64_t total;        /* TIMES: due times of its backfills; 0: none */
    struct id backfill;   /* TIMES: the newest one */
    int64_t is_stranded;  /* 1: `blocked` has no cause among the problems, so it has the trouble `missed`, too */
    int64_t is_dismissed; /* 1: of a condition, which stays until it ends; it has no troubles */
    char remedy[PROBLEM_REMEDY_SIZE]; /* of a difference */
    /* Level 5, see state/problems/apply/line_groups.c. */
    int64_t line_group, speaker; /* WORK of a failing watched job: its rules.watched; the job that has the alert */
    struct id follower;          /* problem_holds_group: the problem that has failed last */
    int64_t is_of_takeover;      /* WORK: 1: a watched line fails only where it has not succeeded since the takeover */
};
/* The part that says best what is wrong, and its event. */
const struct problem_part *problem_shown_part(const struct problem *problem, enum job_event *ret_event);
/* A deadline that is at risk only because `failed.culprit` has unfinished work. That problem says it all. */
static inline bool problem_is_echo(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_DEADLINE && problem->failed.culprit != 0;
}
int64_t problem_newest_ms(const struct problem *problem); /* the newest due time that it still has */
void problem_set_lost_hosts(struct problem *problem, int64_t count, const char *names);
/* Its time is `since_ms`. `nonce` keeps apart the problems that one key has over time. */
struct id problem_make_id(const struct problem_key *key, int64_t since_ms, uint64_t nonce);
uint64_t problem_id_serial(const struct id *id);
/* Variants of the kind WORK. Their last bits tell them apart, and from the odd hashes of overrides. */
uint64_t problem_variant_of_lost_values(const struct id *run); /* no other run covers this one */
uint64_t problem_variant_of_hosts(struct bytes patterns);
uint64_t problem_variant_of_defaults(struct bytes params);

/* A row of problem_times_table. A range of due times without runs has one row, whose key has the first time and whose
 * part has the last. Each of its times that has had a result since has a row of its own. */
enum time_form { TIME_SINGLE, TIME_RANGE };
struct problem_time {
    int64_t event;       /* enum job_event; NONE: done */
    int64_t is_of_range; /* 1: it has left a range */
    int64_t keeps_round; /* level 5: 1: problem_rounds_table counts `part.round` */
    struct problem_part part;
};

/* --- reading --- */

/* False ends the walk. */
typedef bool (*problem_visit)(void *arg, const struct problem *problem);
/* Calls `visit` for each problem of the job, also the dismissed conditions. A job that feature level 4 has not changed
 * yet has those that follow from its row of `health`. `visit` may read the view. */
must_use enum status state_walk_problems(struct state_view *view, uint64_t serial, problem_visit visit, void *arg,
                                         struct error *err);
/* The same for the job of this id, but it may leave out the problems whose values differ from those of that problem. */
must_use enum status state_walk_problems_like(struct state_view *view, const struct id *id, problem_visit visit,
                                              void *arg, struct error *err);
/* NOT_FOUND, also for a dismissed one. */
must_use enum status state_find_problem(struct state_view *view, const struct id *id, struct problem *ret,
                                        struct error *err);
/* Whether the problem is only blocked, by a job that has a problem with the same values. Then it belongs to that. So
 * does an echo. */
must_use enum status state_problem_is_effect(struct state_view *view, const struct problem *problem, bool *ret,
                                             struct error *err);
/* Whether a problem needs the runs of this round. */
must_use enum status state_round_has_problem(struct state_view *view, const struct id *round, bool *ret,
                                             struct error *err);

/* --- words --- */

enum { PROBLEM_ABOUT_SIZE = PROBLEM_VALUES_SIZE + 64 };
/* Which work of its job the problem is about: "due 2027-01-31 02:00:00 UTC, region=us". "": nothing to tell apart. The
 * due time is there if `has_time`, or if the problem is one of single times. */
void problem_about(const struct problem *problem, int64_t due_ms, bool has_time, char ret[PROBLEM_ABOUT_SIZE]);
/* Appends the subject for messages, page and chronosctl: "deploy (region=us) on web-1, web-2". Parts may be "". */
void problem_subject(const char *job, const char *about, const char *hosts, struct buffer *out);

/* --- DISMISS: closes a problem, and those of the jobs that it blocks. NOT_FOUND --- */

struct dismissal {
    struct id problem;
    struct id slow_run;  /* not zero: the problem is that this run takes much longer than usual, which no row says */
    const char *comment; /* at most PROBLEM_COMMENT_MAX bytes */
    int64_t due_ms;      /* level 5: only this time of a problem of the kind TIMES; 0: the whole problem */
};
void dismissal_encode(const struct dismissal *command, struct buffer *out);

/* Another job of the same user and command has the alert for its failure. */
static inline bool problem_follows_group(const struct problem *problem)
{
    return problem->speaker != 0 && (uint64_t)problem->speaker != problem->key.serial;
}

/* The row only keeps that alert open. Users do not see it. */
static inline bool problem_holds_group(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_FAILING_LINES && problem->key.serial != HOSTS_SERIAL;
}

#endif
