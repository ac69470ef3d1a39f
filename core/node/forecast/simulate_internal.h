/* The parts of the simulation. A lack of memory sets `lacks_memory`, which ends it after the present event. */
#ifndef CHRONOS_NODE_FORECAST_SIMULATE_INTERNAL_H
#define CHRONOS_NODE_FORECAST_SIMULATE_INTERNAL_H

#include "node/forecast/forecast_internal.h"

#define ROUND_OF_STATE (UINT64_C(1) << 63) /* a bit in the number of a round that is open already */

enum { SAMPLE_ROUNDS = 200 }; /* of a frequent job, before it is counted because nothing has held it up */

/* What a step knows of its round. */
struct forecast_round {
    uint64_t number;
    struct forecast_job *source; /* NULL: not known */
    int64_t due_ms, next_ms;     /* of the source */
    uint32_t sets;
    bool is_earlier_item;             /* an open item of the state, for which the gathering jobs do not wait */
    bool is_triggered;                /* by a person, before the forecast */
    bool has_started;                 /* a step above has */
    bool has_turn;                    /* its runs count in `round_runs` of the source */
    struct forecast_job *deadline_of; /* the job above with the earliest deadline; NULL: none */
    int64_t deadline_ms;
    struct forecast_lock_wait wait; /* the newest of a step above */
};

/* No run fails in a forecast. BLOCKED: skipped, paused or replaced. */
enum forecast_end { END_SUCCEEDED, END_NOT_PLANNED, END_BLOCKED };

/* The order of events at one time. A run starts a little late, so it overlaps a due time at which it ends. */
enum event_rank { RANK_RESULT, RANK_DUE_TIME, RANK_RUN, EVENT_RANKS };

enum run_stage { STAGE_QUEUED, STAGE_DELAYED, STAGE_LOCKED_OUT, STAGE_RUNNING, STAGE_OVER };

/* The place of a join with `any` among the steps that have superseded each other. */
struct forecast_share {
    uint64_t group; /* the number of the group's oldest round; 0: none */
    bool awaits;    /* the result of a newer step */
};

/* A join with `any` in a round in which a parent is certain to end later. */
struct forecast_undecided {
    struct forecast_share share;
    struct forecast_run *ended; /* owned; a list as in `superseded`, whose result waits for that parent */
};

struct forecast_run {
    struct forecast_event event; /* first; the end of a delay or of the run, or the news for the children */
    struct forecast_run *previous, *next;
    struct forecast_run *superseded; /* a list of older steps, whose rounds get its result */
    struct forecast_round round;
    struct forecast_share share;
    enum run_stage stage;
    bool is_held_by_hours; /* at its last advance */
    enum forecast_end end;
    bool is_step, is_alone; /* is_alone: it starts no steps */
    bool is_waiting;        /* PHASE_WAITING: it came behind another run, and has not started */
    int64_t age;            /* the lowest gets a lock first */
    int64_t created_ms, not_before_ms, since_ms, start_ms;
    struct forecast_lock_wait wait;
    struct lock_claim {
        struct heap_node node;
        struct forecast_run *run;
    } claims[]; /* for each lock of the job */
};

struct forecast_simulation {
    struct forecast_group *group;
    struct forecast_model *model;
    const struct forecast_span *span;
    struct heap ties; /* due times at `tie_key` that wait for their turn in `events` */
    int64_t tie_key;
    struct heap events;
    struct forecast_lock *changed; /* a run may be able to take these */
    int64_t now_ms;
    uint64_t numbers; /* of rounds and runs */
    int64_t events_left;
    bool lacks_memory;
};

/* --- runs.c --- */

void forecast_set_event(struct forecast_simulation *s, struct forecast_event *event, int64_t at_ms);
/* The job gets a run, unless its `concurrency` skips it. */
void forecast_offer(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                    bool is_step);
/* Ends the runs that excluded hours hold, if this newer due time takes their place. */
void forecast_end_held_runs(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms);
/* The job gets no run in this round. Its children learn that in a later event, so a long chain needs no recursion. */
void forecast_pass(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                   enum forecast_end end);

/* In the order of a run's life. */
struct forecast_run *forecast_run_new(struct forecast_simulation *s, struct forecast_job *job,
                                      const struct forecast_round *round); /* or NULL */
void forecast_run_open(struct forecast_run *run);                          /* it queues behind the others of its job */
void forecast_give_turns(struct forecast_simulation *s, struct forecast_job *job);
void forecast_run_advance(struct forecast_simulation *s, struct forecast_run *run); /* it has its turn */
/* Whether excluded hours hold the run, and a newer run or the end of `catchup_window` ends it now. */
bool forecast_run_has_expired(const struct forecast_simulation *s, const struct forecast_run *run);
int64_t forecast_jitter_end_ms(const struct forecast_job *job, const struct forecast_round *round);
void forecast_grant_locks(struct forecast_simulation *s);
void forecast_run_start(struct forecast_simulation *s, struct forecast_run *run, int64_t start_ms);
void forecast_run_end(struct forecast_simulation *s, struct forecast_run *run, enum forecast_end end); /* may free it */
void forecast_run_close(struct forecast_simulation *s, struct forecast_run *run); /* without a result */
void forecast_run_free(struct forecast_run *run); /* with those that it has superseded; accepts NULL */

/* --- parents.c --- */

/* Reads the successes and due times so far, if any job of the group waits for its parents. */
must_use enum status forecast_load_past(struct forecast_simulation *s);
/* Notes the next due time of @after, in place of one that has not come yet. It also counts if the job is disabled. */
void forecast_plan_due_time(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms);
/* Adds a due time that waits in the state already. */
void forecast_add_waiting(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round);
/* The new due time gets its offer as soon as the parents have succeeded. */
void forecast_await_parents(struct forecast_simulation *s, struct forecast_job *job,
                            const struct forecast_round *round);
/* Skips the due times that wait for this parent and that a newer one replaces. The leader does that at once. Call
 * this before a run of the parent ends, because a success ends a block, and after each due time of the parent. */
void forecast_review_waiters(struct forecast_simulation *s, const struct forecast_job *parent);
void forecast_tell_waiters(struct forecast_simulation *s, struct forecast_job *parent, int64_t succeeded_ms);
void forecast_release_all(struct forecast_simulation *s); /* each due time whose wait is over */
void forecast_forget_waiting(struct forecast_job *job);

/* --- notes.c --- */

void forecast_note_offer(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                         bool is_step);
void forecast_note_skip(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round);
void forecast_note_wait(struct forecast_simulation *s, struct forecast_run *run);      /* it gets its locks now */
void forecast_note_run(struct forecast_simulation *s, const struct forecast_run *run); /* it ends now */
/* The step ends after the deadline of the round; end_ms NEVER: it does not run. */
void forecast_note_miss(struct forecast_simulation *s, const struct forecast_job *step,
                        const struct forecast_round *round, int64_t end_ms);

/* --- results.c --- */

bool forecast_may_supersede(const struct forecast_run *older, const struct forecast_run *newer);
/* `older` is closed, and `newer` takes it over. */
void forecast_join_group(struct forecast_simulation *s, struct forecast_run *older, struct forecast_run *newer);
/* Takes over a run that has ended, with those that it has superseded, and tells their rounds. Returns the runs that are
 * done, for the caller to free: a list in `superseded` that begins with the oldest. */
struct forecast_run *forecast_tell_result(struct forecast_simulation *s, struct forecast_run *run);

/* --- steps.c --- */

void forecast_tell_children(struct forecast_simulation *s, const struct forecast_job *job,
                            const struct forecast_round *round, enum forecast_end end);
void forecast_forget_arrivals(struct forecast_job *job);
struct forecast_undecided *forecast_find_undecided(struct forecast_simulation *s, struct forecast_job *job,
                                                   uint64_t round); /* or NULL */

/* Whether its schedule is @after. */
static inline bool counts_from_end(const struct forecast_job *job)
{
    return job->schedule != NULL && schedule_after_ms(job->schedule) > 0;
}

#endif
