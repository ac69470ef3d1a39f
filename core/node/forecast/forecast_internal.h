/* Locks and dependencies tie jobs into groups (model.c). Groups do not affect each other, so only one is in memory at a
 * time (group.c). simulate.c follows its runs from event to event, and count.c takes over the jobs that are due too
 * often for that. tally.c sums up all groups. */
#ifndef CHRONOS_NODE_FORECAST_FORECAST_INTERNAL_H
#define CHRONOS_NODE_FORECAST_FORECAST_INTERNAL_H

#include <assert.h>

#include "lib/base/heap.h"
#include "lib/base/map.h"
#include "lib/base/time_order.h"
#include "lib/schedule/calendar.h"
#include "node/forecast/effects.h"
#include "state/rows/members.h"
#include "state/scheduler/pause_table.h"
#include "state/health/threshold.h"

#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define DAY_MS (24 * HOUR_MS)
#define NEVER INT64_MAX

enum {
    FREQUENT_PER_DAY = 48, /* a job with more due times is counted, not listed */
    PLACE_SIZE = 160,
};

/* --- edits.c --- */

/* The state as it is, and with the edits. */
enum forecast_side { BEFORE, AFTER, SIDES };

struct forecast_edit {
    uint32_t key;
    bool is_job, is_deleted, is_left_out;
    bool covers_rounds;  /* job_covers_rounds */
    bool awaits_parents; /* `start_when: both` */
    enum resource_kind kind;
    char *name, *stored_name;
    struct buffer spec;     /* encoded */
    struct buffer document; /* of a resource; of a job only its tags */
    cJSON *depends_on;
    uint32_t member; /* 1 + its index in the model; 0: none */
    uint32_t first_tie, tie_count;
    /* Other jobs whose due times it changes, and by how much: */
    struct forecast_reach {
        uint32_t jobs, users; /* `users` of a calendar */
        uint64_t lost, gained;
        bool is_surprising; /* a calendar changes the runs of a job tenfold */
        char names[PLACE_SIZE];
        int64_t first_ms; /* of a calendar: the first due time that differs */
        char first[2 * PLACE_SIZE];
    } reach;
    struct forecast_effect *effects;
    uint32_t effect_count, effect_capacity;
    uint32_t omitted; /* effects beyond the limit */
    bool omits_warning;
};

struct forecast_edits {
    struct forecast_edit **items;
    uint32_t count, capacity;
    struct map by_key;
    bool lacks_memory; /* for an effect */
};

enum { EFFECT_WARNS = 1, EFFECT_ESTIMATES = 2 };
void forecast_effect_add(struct forecast_edits *edits, struct forecast_edit *edit, const char *kind, unsigned flags,
                         const char *format, ...) __attribute__((format(printf, 5, 6)));
void forecast_effects_finish(struct forecast_edits *edits); /* orders them, and says how many are omitted */

/* --- model.c: all jobs that can matter, with few bytes for each --- */

struct forecast_lock {
    uint32_t capacity[SIDES];
    struct forecast_edit *edit; /* NULL: none */
    uint32_t member;            /* 1 + the index of a job that needs it; 0: none */
    /* Of the simulation: */
    uint32_t users;
    struct heap waiting;         /* the oldest run first */
    struct forecast_job *holder; /* that took it last */
    struct forecast_lock *next_changed;
    bool is_changed;
    char name[];
};

struct forecast_calendar {
    struct calendar *calendar[SIDES]; /* NULL: there is none. Both are the same without an edit */
    struct forecast_edit *edit;
    char name[];
};

/* What a join has of a parent. */
struct forecast_result {
    bool is_there, is_as_asked;
    uint64_t round;
    const struct forecast_job *source; /* NULL: not known */
    int64_t due_ms, next_ms;           /* of the source; 0: it has no further due time */
    int64_t period_ms;                 /* only without `source` */
    int64_t stands_for_ms;             /* as in link_row */
};

struct forecast_tie {
    uint32_t parent; /* index of a member */
    enum link_on on;
    int64_t collection; /* `round` of link_row */
    struct forecast_result collected;
};

struct forecast_member {
    uint64_t serial;            /* 0: an edit creates it */
    struct forecast_edit *edit; /* NULL: none */
    uint32_t pipeline, group;   /* index of their first member */
    uint32_t next;              /* of its group; 0: none */
    uint32_t position;          /* in its group */
    uint32_t first_tie, tie_count;
    bool is_wanted;
    /* Of the first member of a group: */
    uint32_t size;
    bool has_wanted;
};

struct forecast_model {
    /* The caller sets these, and zeroes the rest. */
    struct state_view *view;
    struct error *err;
    const struct forecast_asker *asker;
    struct forecast_edits *edits; /* NULL: none. Otherwise only the groups that they touch can be wanted */
    uint64_t one_job;             /* serial: only its group can be wanted; 0: any */
    bool counts_due_times;
    uint64_t work_max;

    uint64_t work; /* events, searches for a due time, comparisons with hosts */
    struct zone_table *zones;
    struct pause_table *pauses;
    struct map calendars, locks;
    struct forecast_notifier *notifiers; /* alert_delay.c */
    bool has_threshold;                  /* one of them has */
    struct forecast_member *members;     /* the stored ones by serial, then the new ones */
    uint32_t count, stored_count, capacity;
    struct forecast_tie *ties;
    uint32_t tie_count, tie_capacity;
};

/* `wants` decides is_wanted of each loaded job. It may read the view; the texts of the spec end then. */
typedef bool (*forecast_wants)(void *arg, const struct job_spec *spec);
/* Call _deinit also after an error. */
must_use enum status forecast_model_load(struct forecast_model *m, forecast_wants wants, void *arg);
void forecast_model_deinit(struct forecast_model *m);
struct forecast_member *forecast_model_find(const struct forecast_model *m, uint64_t serial); /* NULL: none */
/* Sets has_wanted, and returns the number of jobs in these groups. */
uint32_t forecast_model_count_wanted(struct forecast_model *m);
/* NOT_FOUND: the job does not exist on this side. */
must_use enum status forecast_model_spec(struct forecast_model *m, const struct forecast_member *member,
                                         enum forecast_side side, struct job_spec *ret);
must_use enum status forecast_model_calendar(struct forecast_model *m, const char *name,
                                             struct forecast_calendar **ret);

/* --- group.c: the jobs of one group --- */

struct forecast_event {
    struct heap_node node;
    struct forecast_job *job;
};

struct forecast_link {
    struct forecast_job *parent, *child;
    struct forecast_link *next_child; /* of the same parent */
    enum link_on on;
    struct forecast_result collected;
};

/* What happens to a job within the span. */
struct forecast_outcome {
    uint64_t due;               /* without those that a calendar or a pause leaves out */
    uint64_t runs, skipped;     /* that start; that `concurrency` skips or replaces */
    int64_t first_ms;           /* of `due`; NEVER: none */
    int64_t first_skipped_ms;   /* only with `skipped` */
    bool is_estimate;           /* the number of runs rests on a sample */
    struct forecast_lock_wait { /* the longest; in a plan, one for an edited job comes first */
        uint64_t count;
        int64_t due_ms, ms;
        const struct forecast_lock *lock;
        const struct forecast_job *holder;
    } wait;
    struct forecast_miss { /* of its deadline: the first one */
        uint64_t count, first_round, last_round;
        int64_t deadline_ms, end_ms; /* NEVER: `step` does not run */
        const struct forecast_job *step;
        struct forecast_lock_wait wait; /* the newest of that round; `lock` NULL: none */
    } miss;
};

struct forecast_job {
    struct forecast_event due;
    struct forecast_member *member; /* NULL: a line of cron */
    struct id id;
    const char *kind; /* "job", or cron_kind_word */
    char *name, *place;
    bool exists, is_enabled;
    bool has_stopped;          /* it has disabled itself, and that is a problem */
    bool is_visible, is_shown; /* it is in the scope; it also passes the filters */
    bool needs_approval, counts_each_run, ignores_hours, keeps_held_runs, is_any_join, has_one_round;
    bool covers_rounds;          /* `has_one_round` comes from `concurrency` (state/rounds/holds.h) */
    bool may_stay_open;          /* the job or one of its steps needs approval, or has `only_new` */
    struct forecast_edit *cause; /* its own edit, or that of its calendar or of a job above it; NULL: none */
    bool uses_cause;             /* that is one of its own calendars */

    struct schedule *schedule;     /* NULL: this node cannot read it */
    bool is_step, uses_round_zone; /* state/rounds/zone.h */
    const struct forecast_job
        *top; /* of an ordered job: itself, or for a step the job at the top of its first parents */
    const struct calendar *calendar_list[2 * JOB_CALENDARS_MAX];
    struct calendar_rules calendars;
    struct pause_sweep *pauses; /* NULL: there are none */
    int64_t start_ms, end_ms;   /* due times lie in [start, end) */
    int64_t mark_ms;            /* @after counts from it */
    int64_t runs_left;          /* by max_runs */
    int64_t jitter_ms, timeout_ms, catchup_window_ms, deadline;
    struct threshold threshold; /* its own, or the lowest of its notifiers */
    int64_t usual_ms[7];        /* see typical_week */
    enum concurrency concurrency;
    uint32_t places;
    uint32_t sets, sets_at_once; /* at least 1 */
    bool fans_out, gathers;
    uint64_t remembers; /* with `only_new`: a hash of the output that has its list; otherwise 0 */
    uint32_t items;     /* with fans_out: the length of its last list; 1 if it has had none */
    uint32_t lock_count;
    struct forecast_lock *locks[JOB_LOCKS_MAX];

    struct forecast_link *parents, *children; /* an array; a list */
    uint32_t parent_count;
    /* In place of these two with `start_when: both`: */
    struct forecast_link *awaited, *waiters;
    uint32_t awaited_count;
    bool awaits_parents;
    struct forecast_job *origin;  /* the only schedule that starts it; NULL: none, or several */
    struct forecast_job *fan_out; /* the job with `each` for whose items it runs; NULL: it runs once */
    bool is_ordered;              /* false: it is below a cycle, and gets no runs */
    bool has_open_above;          /* it or a job above it has an open run in the state */

    /* Of the simulation: */
    struct forecast_run *first_run, *last_run; /* the open ones */
    uint32_t open, turns, waiting, running;
    uint32_t round_runs;           /* with has_one_round: the runs of all jobs in its open round */
    struct forecast_run *awaiting; /* parents.c: a list of the due times that wait for the parents */
    uint32_t awaiting_count;
    int64_t succeeded_ms;  /* the newest due time with a success; 0: none */
    int64_t edited_ms;     /* since then it has its schedule; 0: no job can wait for its due times */
    int64_t *due_times_ms; /* ascending: those of its history, and those of @after */
    uint32_t due_time_count, due_time_capacity;
    struct forecast_run *last_item;          /* with fans_out, while the open runs are loaded: see take_open_item */
    struct forecast_arrivals *arrivals;      /* of a join within rounds */
    const struct forecast_job *reached_from; /* a round of this job gets to ... */
    uint32_t reached;                        /* ... so many of its parents */
    uint32_t collected;                      /* parents with a result, of another join */
    bool has_waited;                         /* for a nearer result of a parent */
    bool is_frequent, is_counted;            /* is_counted: count.c has taken it over */
    struct forecast_job *source;             /* that began the round of its newest run */
    uint64_t rounds, offered, dropped;       /* from the beginning: due times; runs; skipped runs */
    struct forecast_job *next_counted;
    double due_rest, runs_rest; /* fractions that count.c carries to the next hour */
    struct forecast_outcome outcome;
    struct forecast_subject *subject; /* see tally.c */
};

struct forecast_group {
    struct forecast_model *model;
    enum forecast_side side;
    struct forecast_job *jobs; /* by `position` of their members */
    uint32_t count;
    struct forecast_link *links;
};
/* Call _deinit also after an error. */
must_use enum status forecast_group_load(struct forecast_group *ret, struct forecast_model *m, uint32_t first,
                                         enum forecast_side side);
void forecast_group_deinit(struct forecast_group *group);
/* A job that is due never, and has no limits. */
void forecast_job_init(struct forecast_job *job);
void forecast_job_deinit(struct forecast_job *job);

static inline bool forecast_job_has_calendars(const struct forecast_job *job)
{
    return job->calendars.exclude_count + job->calendars.only_count > 0;
}
bool forecast_job_has_schedule(const struct forecast_job *job); /* other than @manually and @reboot */
/* The first due time after from_ms, whatever calendars and pauses say; NEVER: there is none. */
int64_t forecast_job_next(const struct forecast_job *job, int64_t from_ms);
/* The zone of the job's calendars and deadline in a round of `source`; NULL: this node lacks it. Here and below,
 * `source` may be NULL. */
const struct zone *forecast_job_zone(const struct forecast_job *job, const struct forecast_job *source);
/* For these two, times must not go back between calls. The answer holds until *ret_until_ms. */
bool forecast_job_is_paused(struct forecast_job *job, int64_t at_ms, int64_t *ret_until_ms);
/* Likewise, but excluded hours also hold the start of a run for this due time. */
bool forecast_job_is_held(struct forecast_job *job, const struct forecast_job *source, int64_t due_ms, int64_t at_ms,
                          int64_t *ret_until_ms);
enum reason forecast_job_refuses(struct forecast_job *job, int64_t at_ms, int64_t *ret_until_ms);
/* Whether a calendar or a bound leaves the time out. */
bool forecast_job_leaves_out(const struct forecast_job *job, const struct forecast_job *source, int64_t at_ms,
                             int64_t *ret_until_ms);
/* Of so many sets together; -1: unknown. */
int64_t forecast_job_takes_ms(const struct forecast_job *job, int64_t due_ms, uint32_t sets);

/* --- alert_delay.c --- */

#define ALERT_DELAY_WORDS "could fail for %s before its first alert; set notify_after to a day or less"
must_use enum status forecast_notifiers_load(struct forecast_model *m);
void forecast_notifiers_free(struct forecast_model *m);
must_use enum status forecast_take_threshold(struct forecast_group *g, struct forecast_job *job);
int64_t forecast_alert_delay_ms(const struct forecast_job *job, int64_t now_ms); /* 0: at most a day */

/* --- simulate.c, count.c --- */

struct forecast_span {
    int64_t from_ms, until_ms;
    uint32_t events_per_job; /* that frequent jobs may use; then they are counted */
    struct forecast *tally;  /* NULL: only the jobs get their outcome */
};
/* Fills in the outcome of each job. TOO_LARGE without a message: the model has reached work_max. */
must_use enum status forecast_simulate(struct forecast_group *group, const struct forecast_span *span);
/* Counts the due times of the source from first_ms on, which is one, and the steps that they start. Each gets as many
 * runs for a due time as it has had so far. */
void forecast_count(struct forecast_group *group, const struct forecast_span *span, struct forecast_job *source,
                    int64_t first_ms);

/* --- tally.c, answer.c --- */

/* What the answer says of a job, after its group is gone. */
struct forecast_subject {
    struct forecast_subject *next;
    const char *kind, *place;
    char id[ID_TEXT_SIZE];
    bool needs_approval;
    char name[];
};

struct forecast_item {
    const struct forecast_subject *subject, *source; /* `source` NULL: it is no step, or the scope lacks that job */
    int64_t due_ms, start_ms, end_ms;                /* `end_ms` 0: unknown */
    uint32_t sets;
    const char *lock; /* for which it waits; NULL: none */
    bool is_late;     /* it ends after a deadline */
};

struct forecast_step {
    uint64_t runs, skipped, lock_waits, missed_deadlines;
    int64_t busy_ms;
    int64_t spanning; /* by how much the runs that fill all of a step are more than in the step before */
    /* The part of frequent jobs in these: */
    uint64_t frequent_runs;
    int64_t frequent_busy_ms, frequent_spanning;
};

struct forecast_frequent {
    const struct forecast_subject *subject;
    uint64_t runs;
    int64_t usual_ms;
    bool is_estimate;
};

enum conflict_kind { CONFLICT_DEADLINE, CONFLICT_LOCK, CONFLICT_OVERLAP, CONFLICT_ALERT_DELAY };
struct forecast_conflict {
    const struct forecast_subject *subject;
    enum conflict_kind kind;
    uint64_t count;
    int64_t at_ms;
    char *text;
};

struct forecast {
    int64_t now_ms, from_ms, until_ms, step_ms;
    uint32_t limit, step_count;
    struct forecast_step *steps;
    struct forecast_subject *subjects;
    struct map lock_names;
    struct forecast_item *items; /* the earliest; at most 2 * limit */
    uint32_t item_count, item_capacity;
    uint64_t listable;     /* runs that the list would have without a limit */
    int64_t item_until_ms; /* later ones are beyond the limit */
    struct forecast_frequent *frequent;
    uint32_t frequent_count, frequent_capacity;
    struct forecast_conflict *conflicts;
    uint32_t conflict_count, conflict_capacity;
    uint32_t jobs, unknown_durations, lines_without_times;
    int64_t checked_until_ms; /* later conflicts of frequent jobs are not known; NEVER: all are */
    bool lacks_memory;
};

struct forecast_step *forecast_step_at(const struct forecast *f, int64_t at_ms); /* NULL: outside of the span */
/* A run of a shown job, which may lie outside of the span. Its subjects are set here. */
void forecast_tally_run(struct forecast *f, struct forecast_job *job, struct forecast_job *source,
                        struct forecast_item item);
/* Spreads runs evenly over [first_ms, end_ms). */
void forecast_tally_counted(struct forecast *f, int64_t first_ms, int64_t end_ms, uint64_t runs, uint64_t skipped,
                            int64_t each_ms);
void forecast_tally_job(struct forecast *f, struct forecast_job *job); /* after the simulation of its group */
void forecast_trim_items(struct forecast *f);                          /* sorts them, and keeps `limit` */

/* --- hosts.c, cron_lines.c --- */

struct forecast_hosts {
    struct forecast_host {
        uint32_t serial;
        char *name;
        struct bytes tags, scopes; /* in the memory of `name` */
    } * items;                     /* by serial */
    uint32_t count, capacity;
};
/* Those that the scope sees and the patterns match; empty patterns match all. Call _deinit also after an error. */
must_use enum status forecast_hosts_load(struct forecast_hosts *ret, struct forecast_model *m, struct bytes patterns);
void forecast_hosts_deinit(struct forecast_hosts *hosts);
bool forecast_host_runs(struct forecast_model *m, const struct forecast_host *host, const struct job_spec *spec);
must_use enum status forecast_place_of(const struct forecast_model *m, const struct job_spec *spec,
                                       char out[PLACE_SIZE]);

/* Simulates each line and timer that one of these hosts runs by itself. */
must_use enum status forecast_cron_lines(struct forecast_model *m, const struct forecast_hosts *hosts,
                                         const struct forecast_span *span);

/* --- words.c. Each returns a text that lives to the end of the caller's block --- */

struct forecast_words {
    char text[2 * PLACE_SIZE];
};
#define WORDS(function, ...) function(&(struct forecast_words){""}, __VA_ARGS__)
const char *words_duration(struct forecast_words *out, int64_t ms);                    /* "1 h 5 min" */
const char *words_number(struct forecast_words *out, uint64_t number);                 /* "1,440" */
const char *words_count(struct forecast_words *out, uint64_t count, const char *noun); /* "1 run", "2 runs" */
/* "tomorrow at 03:00 UTC", "on Sat 6 Jan at 03:00 (Europe/Berlin)" */
const char *words_time(struct forecast_words *out, int64_t at_ms, const struct zone *zone, int64_t now_ms);
const char *words_day(struct forecast_words *out, int64_t local_s, int64_t local_now_s); /* "on Sat 6 Jan" */
const char *words_clock(struct forecast_words *out, int64_t local_s);                    /* "03:00" */
const char *words_name(const struct forecast_job *job); /* "another job" if the scope lacks it */
/* Adds to "a, b, c"; `count` names are in it or were left out. */
void words_add_name(char names[PLACE_SIZE], uint32_t count, const char *name);
const char *words_names(struct forecast_words *out, const char *names, uint32_t count); /* "a, b, c and 4 more" */

#endif
