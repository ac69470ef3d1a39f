/* A discrete-event simulation of one group: it begins with the open runs of the state, and follows the due times. */
#include "lib/base/codec.h"
#include "lib/schedule/count.h"
#include "lib/schedule/walk.h"
#include "node/forecast/simulate_internal.h"
#include "state/rounds/awaited.h"
#include "state/rounds/read.h"
#include "state/tables.h"

enum {
    SAMPLE_ROUNDS_MIN = 20, /* of a frequent job, before it is counted for lack of events */
    OPEN_RUNS_MAX = 1000,   /* of one job, that are taken from the state */
};

/* --- due times --- */

static void await_due_time(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms)
{
    if (due_ms < s->span->until_ms && job->is_enabled && job->runs_left > 0 && !job->is_counted)
        forecast_set_event(s, &job->due, later(due_ms, s->now_ms));
    else
        heap_remove(&s->events, &job->due.node);
}

static void await_after(struct forecast_simulation *s, struct forecast_job *job, int64_t from_ms)
{
    schedule_count_from(job->schedule, from_ms, job->start_ms, &job->calendars);
    const int64_t due_ms = forecast_job_next(job, from_ms);
    forecast_plan_due_time(s, job, due_ms);
    await_due_time(s, job, due_ms);
}

/* The last due time of @after within a pause that holds it now. */
static int64_t last_paused(const struct forecast_simulation *s, const struct forecast_job *job, int64_t until_ms)
{
    const int64_t last_ms = earlier(until_ms, s->span->until_ms) - 1;
    return last_ms - (last_ms - s->now_ms) % schedule_after_ms(job->schedule);
}

/* Whether count.c takes the job over from now on. */
static bool is_better_counted(struct forecast_simulation *s, struct forecast_job *job)
{
    const int64_t days = (s->span->until_ms - s->model->asker->now_ms) / DAY_MS + 1;
    job->is_frequent |= job->rounds > SAMPLE_ROUNDS + FREQUENT_PER_DAY * (uint64_t)days;
    if (!job->is_frequent)
        return false;
    const bool is_free =
        s->group->count == 1 && job->dropped + job->waiting + job->outcome.wait.count + job->outcome.miss.count == 0;
    if (is_free && (job->rounds >= SAMPLE_ROUNDS || forecast_job_takes_ms(job, s->now_ms, 1) < 0))
        return true;
    if (s->events_left > 0 || job->rounds < SAMPLE_ROUNDS_MIN)
        return false;
    if (s->span->tally != NULL && (job->lock_count > 0 || job->deadline != 0 || job->children != NULL))
        s->span->tally->checked_until_ms = earlier(s->span->tally->checked_until_ms, s->now_ms);
    return true;
}

static void take_due_time(struct forecast_simulation *s, struct forecast_job *job)
{
    int64_t until_ms;
    if (job->runs_left <= 0) { /* the end of a wait for its parents has brought its last run */
        await_due_time(s, job, NEVER);
        return;
    }
    if (is_better_counted(s, job)) {
        heap_remove(&s->events, &job->due.node);
        forecast_count(s->group, s->span, job, s->now_ms);
        forecast_release_all(s);
        return;
    }
    const enum reason refusal = forecast_job_refuses(job, s->now_ms, &until_ms);
    const struct forecast_round round = {.number = ++s->numbers,
                                         .source = job,
                                         .due_ms = s->now_ms,
                                         .next_ms = forecast_job_next(job, s->now_ms),
                                         .sets = job->sets};
    job->rounds += refusal == REASON_NONE;
    if (refusal == REASON_NONE && job->awaits_parents)
        forecast_await_parents(s, job, &round);
    else if (refusal == REASON_NONE)
        forecast_offer(s, job, &round, false);
    else
        forecast_pass(s, job, &round, refusal == REASON_PAUSED ? END_BLOCKED : END_NOT_PLANNED);
    forecast_review_waiters(s, job); /* The new run may have replaced an awaited run. */
    s->events_left -= refusal != REASON_NONE;
    const bool tells_joins = job->children != NULL && s->events_left > 0; /* they collect each due time */
    if (counts_from_end(job) && job->open + job->awaiting_count > 0)
        await_due_time(s, job, NEVER);
    else if (counts_from_end(job)) /* it counts from the last due time that is dropped */
        await_after(s, job, refusal == REASON_PAUSED ? last_paused(s, job, until_ms) : s->now_ms);
    else if (refusal != REASON_NONE && until_ms > round.next_ms && !tells_joins)
        await_due_time(s, job, until_ms < s->span->until_ms ? forecast_job_next(job, until_ms - 1) : NEVER);
    else
        await_due_time(s, job, round.next_ms);
}

/* A frequent job begins shortly before the span, or it would be counted by then. */
static void await_first(struct forecast_simulation *s, struct forecast_job *job)
{
    if (job->schedule == NULL)
        return;
    const int64_t first_ms = forecast_job_next(job, later(s->now_ms, s->span->from_ms - 1));
    if (job->is_enabled && first_ms < s->span->until_ms) {
        const struct due_time_count day =
            schedule_count(job->schedule, first_ms, earlier(first_ms + DAY_MS, job->end_ms));
        s->model->work += day.steps;
        job->is_frequent = day.count > FREQUENT_PER_DAY;
    }
    const int64_t lead_ms = 2 * later(0, forecast_job_takes_ms(job, s->span->from_ms, job->sets)) + job->jitter_ms + 1;
    if (!counts_from_end(job)) {
        const bool skips_ahead = (job->is_frequent || (first_ms >= s->span->until_ms && s->group->count == 1)) &&
                                 job->runs_left == INT64_MAX;
        await_due_time(s, job,
                       forecast_job_next(job, skips_ahead ? later(s->now_ms, s->span->from_ms - lead_ms) : s->now_ms));
    } else if (job->open + job->awaiting_count == 0) {
        await_after(s, job, job->mark_ms);
    }
}

/* --- runs that are open in the state --- */

/* The job that began the round of an open run. *ret NULL: it is deleted, or an edit has taken it out of the group. */
static enum status find_source(struct forecast_simulation *s, struct forecast_job *job, const struct open_run *open,
                               struct forecast_job **ret)
{
    *ret = open->trigger == TRIGGER_DEPENDENCY ? job->origin : job;
    if (*ret != NULL)
        return STATUS_OK;

    /* Several schedules lead to this step, so only its round knows the first job. */
    struct round_row round;
    const enum status status = state_get_round(s->model->view, &open->extras.round, &round, s->model->err);
    if (status)
        return or_absent(status);

    const struct forecast_member *first = forecast_model_find(s->model, (uint64_t)round.first);
    if (first != NULL && first->group == job->member->group)
        *ret = &s->group->jobs[first->position];
    return STATUS_OK;
}

/* Each open item is a round of its own, but the gathering jobs run once: after the item that is likely to end last. */
static void take_open_item(struct forecast_run *run)
{
    struct forecast_job *fan_out = run->event.job->fan_out;
    struct forecast_run *last = fan_out->last_item;
    run->round.is_earlier_item = last != NULL && last->event.job == fan_out && run->event.job != fan_out;
    if (run->round.is_earlier_item)
        return;

    if (last != NULL)
        last->round.is_earlier_item = true;
    fan_out->last_item = run;
}

/* Returns an age below those of all simulated runs. Locks go to the lowest id, and the ids of one millisecond differ in
 * their last bits. */
static int64_t age_of_open_run(const struct forecast_simulation *s, const struct id *execution)
{
    enum { AGES_PER_MS = 1 << 20 };
    const int64_t created_ms = earlier(id_time_ms(execution), s->now_ms);
    const uint64_t position = load_be64(execution->bytes + sizeof(uint64_t)) % AGES_PER_MS;
    return (created_ms - s->now_ms - 1) * AGES_PER_MS + (int64_t)position;
}

static void take_open_run(struct forecast_simulation *s, struct forecast_job *job, const struct open_run *open,
                          struct forecast_job *source)
{
    const struct id *round_id = id_is_zero(&open->extras.round) ? &open->execution : &open->extras.round;
    const struct forecast_round round = {
        .number = hash64(0, round_id, sizeof *round_id) | ROUND_OF_STATE,
        .source = source,
        .due_ms = open->scheduled_ms,
        .next_ms = source != NULL ? forecast_job_next(source, open->scheduled_ms) : NEVER,
        .is_triggered = open->trigger == TRIGGER_MANUAL ||
                        (open->extras.round_flags & (ROUND_IS_MANUAL | ROUND_IS_REPAIR)) == ROUND_IS_MANUAL,
        .has_turn = source != NULL && source != job && source->has_one_round,
        .sets = 1};
    if (run_awaits_parents(open))
        forecast_add_waiting(s, job, &round);

    struct forecast_run *run = open->phase != PHASE_APPROVAL ? forecast_run_new(s, job, &round) : NULL;
    if (run == NULL)
        return;
    if (job->fan_out != NULL)
        take_open_item(run);
    run->is_waiting = open->phase == PHASE_WAITING;
    run->created_ms = earlier(open->created_ms, s->now_ms);
    run->age = age_of_open_run(s, &open->execution);
    run->is_step = open->trigger == TRIGGER_DEPENDENCY;
    run->is_alone = open->extras.no_dependents || open->trigger == TRIGGER_CALL;
    if (open->phase == PHASE_BACKOFF)
        run->not_before_ms = open->next_attempt_ms;
    else if (open->trigger == TRIGGER_SCHEDULE && job->jitter_ms > 0)
        run->not_before_ms = forecast_jitter_end_ms(job, &round);
    forecast_run_open(run);
    if (open->phase != PHASE_RUNNING && open->phase != PHASE_ASSIGNED)
        return;
    job->turns++;
    const int64_t start_ms = later(open->started_ms, open->attempt_started_ms);
    forecast_run_start(s, run, start_ms != 0 ? earlier(start_ms, s->now_ms - 1) : s->now_ms);
}

static enum status take_open_runs(struct forecast_simulation *s, struct forecast_job *job)
{
    struct open_run open;
    enum status status = STATUS_OK;
    if (!job->has_open_above || job->member->serial == 0)
        return STATUS_OK;
    struct rows rows = rows_of(s->model->view, KEY(&open_by_job_table, job->member->serial), s->model->err);
    for (uint32_t count = 0; !status && count < OPEN_RUNS_MAX && rows_next_key(&rows); count++) {
        const struct id execution = key_id(&rows.key, 1);
        struct forecast_job *source = NULL;
        status = state_get_open(s->model->view, &execution, &open, s->model->err);
        if (!status)
            status = find_source(s, job, &open, &source);
        if (!status)
            take_open_run(s, job, &open, source);
    }
    return rows_end(&rows, status == STATUS_NOT_FOUND ? STATUS_OK : status);
}

/* --- the simulation --- */

/* `source` may be NULL. */
static void start_next_round(struct forecast_simulation *s, struct forecast_job *source)
{
    const bool is_free = source != NULL && source->has_one_round && source->round_runs == 0;
    if (is_free && source->first_run != NULL && source->first_run->stage == STAGE_DELAYED)
        forecast_run_advance(s, source->first_run);
}

static void tell_result(struct forecast_simulation *s, struct forecast_run *run)
{
    for (struct forecast_run *oldest = forecast_tell_result(s, run), *newer; oldest != NULL; oldest = newer) {
        struct forecast_job *source = oldest->round.source;
        newer = oldest->superseded;
        oldest->superseded = NULL;
        forecast_run_free(oldest);
        start_next_round(s, source);
    }
}

static void take_run_event(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_job *job = run->event.job, *source = run->round.source;
    heap_remove(&s->events, &run->event.node);
    const bool has_expired = forecast_run_has_expired(s, run);
    if (run->stage < STAGE_RUNNING && !has_expired) {
        forecast_run_advance(s, run);
    } else if (run->stage <= STAGE_RUNNING) {
        const int64_t due_ms = run->round.due_ms;
        forecast_review_waiters(s, job);
        forecast_run_end(s, run, has_expired ? END_BLOCKED : END_SUCCEEDED);
        forecast_give_turns(s, job);
        start_next_round(s, source);
        if (counts_from_end(job) && job->open == 0 && !job->is_counted)
            await_after(s, job, s->now_ms);
        if (!has_expired)
            forecast_tell_waiters(s, job, due_ms);
    } else {
        tell_result(s, run);
    }
}

/* Of jobs with the same due time, the oldest comes first. The real order is not known, but it must not differ from day
 * to day, or between the two sides of a plan. */
static void order_ties(struct forecast_simulation *s)
{
    struct heap_node *top;
    while ((top = heap_peek(&s->events)) != NULL && top->key % EVENT_RANKS == RANK_DUE_TIME &&
           (heap_peek(&s->ties) == NULL || top->key == s->tie_key)) {
        const struct forecast_job *job = ((struct forecast_event *)top)->job;
        const int64_t age =
            job->member->serial != 0 ? (int64_t)job->member->serial : INT64_MAX / 2 + (job - s->group->jobs);
        s->tie_key = top->key;
        heap_remove(&s->events, top);
        s->lacks_memory |= heap_set(&s->ties, top, age) != STATUS_OK;
    }
    struct heap_node *first = heap_peek(&s->ties);
    if (first == NULL || (top != NULL && top->key < s->tie_key))
        return;
    heap_remove(&s->ties, first);
    s->lacks_memory |= heap_set(&s->events, first, s->tie_key) != STATUS_OK;
}

/* The steps after a run queue up before another run gets its locks, and so do all runs whose pause ends now. All runs
 * whose pause begins now leave the queue first. */
static bool precedes_grants(const struct forecast_simulation *s, const struct heap_node *event)
{
    const int64_t rank = event->key % EVENT_RANKS;
    if (rank != RANK_RUN)
        return rank == RANK_RESULT;
    const struct forecast_run *run = (const struct forecast_run *)event;
    const bool is_waiting = run->stage == STAGE_DELAYED || run->stage == STAGE_LOCKED_OUT;
    return is_waiting && event->key / EVENT_RANKS == s->now_ms;
}

/* NULL: there is no further event. */
static struct forecast_event *next_event(struct forecast_simulation *s)
{
    const struct heap_node *top = heap_peek(&s->events);
    if (top == NULL || !precedes_grants(s, top))
        forecast_grant_locks(s);
    if (s->group->count > 1)
        order_ties(s);
    return (struct forecast_event *)heap_peek(&s->events);
}

static void clean_up(struct forecast_simulation *s)
{
    for (struct heap_node *top; (top = heap_peek(&s->ties)) != NULL;)
        heap_remove(&s->ties, top);
    heap_deinit(&s->ties);
    for (struct forecast_job *job = s->group->jobs; job < s->group->jobs + s->group->count; job++) {
        for (struct forecast_run *run; (run = job->first_run) != NULL; forecast_run_free(run))
            forecast_run_close(s, run);
        heap_remove(&s->events, &job->due.node);
        forecast_forget_arrivals(job);
        forecast_forget_waiting(job);
        for (uint32_t i = 0; i < job->lock_count; i++)
            job->locks[i]->holder = NULL;
    }
    for (struct heap_node *top; (top = heap_peek(&s->events)) != NULL; forecast_run_free((struct forecast_run *)top))
        heap_remove(&s->events, top);
    for (; s->changed != NULL; s->changed = s->changed->next_changed)
        s->changed->is_changed = false;
    heap_deinit(&s->events);
}

enum status forecast_simulate(struct forecast_group *group, const struct forecast_span *span)
{
    struct forecast_model *m = group->model;
    struct forecast_simulation s = {.group = group,
                                    .model = m,
                                    .span = span,
                                    .now_ms = m->asker->now_ms,
                                    .events_left = (int64_t)span->events_per_job * group->count};
    enum status status = forecast_load_past(&s);
    heap_init(&s.events);
    heap_init(&s.ties);
    for (uint32_t i = 0; i < group->count && !status; i++)
        status = take_open_runs(&s, &group->jobs[i]);
    for (uint32_t i = 0; i < group->count; i++) {
        forecast_give_turns(&s, &group->jobs[i]);
        await_first(&s, &group->jobs[i]);
    }
    forecast_release_all(&s);
    for (struct forecast_event *event; !status && (event = next_event(&s)) != NULL;) {
        s.now_ms = event->node.key / EVENT_RANKS;
        if (event == &event->job->due)
            take_due_time(&s, event->job);
        else
            take_run_event(&s, (struct forecast_run *)event);
        status = s.lacks_memory ? STATUS_NO_MEMORY : ++m->work > m->work_max ? STATUS_TOO_LARGE : STATUS_OK;
    }
    clean_up(&s);
    return s.lacks_memory ? error_no_memory(m->err) : status;
}
