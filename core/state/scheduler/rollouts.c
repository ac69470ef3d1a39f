/* Proposes steps for the rollouts and the census. Their rows say when a step has work; apply decides what it does. */
#include <stddef.h>
#include <stdlib.h>

#include "state/scheduler/hosts_internal.h"

/* With few steps in flight, a decision of another job waits behind little work. */
enum { STEPS_IN_FLIGHT_MAX = 2, STEP_ITEMS_MAX = 64 };
enum { REPORTS_QUIET_MS = 500 };

/* A rollout whose row has a due_ms; with a zero id, the census. */
struct due_rollout {
    struct id execution;
    struct heap_node due; /* key: a stamp; not in the heap while it is in flight */
    uint64_t serial;
    int64_t due_ms, begun_ms;
    int64_t scheduled_ms; /* of the wall clock */
    bool catches_up;
    uint64_t hosts_version;     /* with which it began to look for a host */
    bool seeks_host;            /* it has found none, and looks again when hosts change */
    bool is_held, must_be_held; /* in the state; by the pauses, when the leader last looked */
    bool in_flight;
    int64_t cursor, total;  /* of its row */
    bool has_new_reports;   /* see follow_reports */
    int64_t rests_until_ms; /* a stamp */
};

static void requeue(struct fleet *fleet, struct due_rollout *rollout)
{
    if (rollout->in_flight)
        return;
    const bool differs = rollout->is_held != rollout->must_be_held;
    if (rollout->due_ms != 0 || differs) {
        const int64_t due_ms = rollout->due_ms > rollout->rests_until_ms ? rollout->due_ms : rollout->rests_until_ms;
        const bool looks_again = differs || (rollout->seeks_host && rollout->hosts_version != fleet->seen_version);
        must_be(heap_set(&fleet->steps, &rollout->due, looks_again ? 1 : due_ms));
        return;
    }
    heap_remove(&fleet->steps, &rollout->due);
    free(map_remove(&fleet->rollouts, rollout->execution.bytes, sizeof rollout->execution.bytes));
}

static struct due_rollout *add_rollout(struct fleet *fleet, const struct id *execution)
{
    struct due_rollout *rollout = must_have(calloc(1, sizeof *rollout));
    rollout->execution = *execution;
    must_be(map_put(&fleet->rollouts, rollout->execution.bytes, sizeof execution->bytes, rollout, NULL));
    return rollout;
}

static bool must_be_held(struct scheduler *s, const struct run *run)
{
    return run != NULL && run_is_under_way(run) && run_is_paused(s, run);
}

void rollout_follow_pause(struct scheduler *s, const struct run *run)
{
    if (!run->demand->head.is_on_hosts)
        return;
    struct due_rollout *rollout = map_get(&s->fleet->rollouts, run->execution.bytes, sizeof run->execution.bytes);
    const bool is_held = must_be_held(s, run);
    if (rollout == NULL && !is_held)
        return;
    if (rollout == NULL)
        rollout = add_rollout(s->fleet, &run->execution);
    rollout->must_be_held = is_held;
    requeue(s->fleet, rollout);
}

/* While a large fleet reports its backlog, hosts join the round by themselves. A step would give the others a row that
 * waits, which their report replaces a moment later. Such a round assigns nothing, so the step can wait. */
static void follow_reports(struct due_rollout *rollout, const struct rollout_row *row)
{
    const bool may_rest =
        row->assigns_none && row->stage == ROLLOUT_SELECTING && row->cursor != 0 && row->sweep == 0 && !row->has_ended;
    const bool has_joined = row->cursor == rollout->cursor && rollout_total(row) > rollout->total;
    rollout->has_new_reports = may_rest && (rollout->has_new_reports || has_joined);
    rollout->rests_until_ms = may_rest ? rollout->rests_until_ms : 0;
    rollout->cursor = row->cursor;
    rollout->total = rollout_total(row);
}

void rollout_put(struct fleet *fleet, const struct id *execution, const struct rollout_row *row)
{
    struct due_rollout *rollout = map_get(&fleet->rollouts, execution->bytes, sizeof execution->bytes);
    if (rollout == NULL && row->due_ms == 0)
        return;
    if (rollout == NULL)
        rollout = add_rollout(fleet, execution);
    rollout->is_held = row->is_held != 0;
    rollout->must_be_held &= !row->has_ended;
    rollout->serial = (uint64_t)row->serial;
    rollout->due_ms = row->due_ms;
    rollout->begun_ms = row->knows_next_time ? 0 : row->begun_ms;
    rollout->scheduled_ms = row->scheduled_ms;
    rollout->catches_up = row->catches_up != 0;
    rollout->seeks_host = row->retry_ms != 0;
    follow_reports(rollout, row);
    requeue(fleet, rollout);
}

void census_put(struct fleet *fleet, const struct host_census *census)
{
    const int64_t stamps[] = {census->visit_ms, census->survey_ms, census->settle_ms};
    int64_t due_ms = 0;
    for (size_t i = 0; i < sizeof stamps / sizeof *stamps; i++)
        if (stamps[i] != 0 && (due_ms == 0 || stamps[i] < due_ms))
            due_ms = stamps[i];
    rollout_put(fleet, &(struct id){{0}}, &(struct rollout_row){.due_ms = due_ms});
}

void rollouts_follow_hosts(struct fleet *fleet)
{
    struct due_rollout *rollout;
    for (uint32_t cursor = 0; (rollout = map_next(&fleet->rollouts, &cursor)) != NULL;)
        if (rollout->seeks_host)
            requeue(fleet, rollout);
}

void rollout_clear_in_flight(struct scheduler *s, const struct id *execution)
{
    struct due_rollout *rollout = map_get(&s->fleet->rollouts, execution->bytes, sizeof execution->bytes);
    if (rollout == NULL)
        return;
    rollout->in_flight = false;
    requeue(s->fleet, rollout);
}

static uint32_t count_steps(const struct scheduler *s)
{
    uint32_t count = 0;
    for (uint32_t i = 0, seen = 0; seen < s->flight_count; i++) {
        seen += s->flights[i].used;
        count += s->flights[i].used && s->flights[i].type == COMMAND_HOST_STEP;
    }
    return count;
}

int64_t rollouts_next_ms(const struct scheduler *s)
{
    const struct heap_node *top = heap_peek(&s->fleet->steps);
    return top == NULL || count_steps(s) >= STEPS_IN_FLIGHT_MAX ? INT64_MAX : top->key - s->now.stamp_ahead_ms;
}

/* With so many newer due times, `catchup_limit` drops this one. The runs that wait must leave space for new ones. */
static bool find_catchup_end(const struct job *job, int64_t due_ms, int64_t *ret_ms)
{
    enum { ABSENT_TIMES_MAX = JOB_WAITING_MAX / 2 };
    bool has_next = true;
    *ret_ms = due_ms;
    for (uint32_t i = 0; has_next && i < job->catchup_limit && i < ABSENT_TIMES_MAX; i++)
        has_next = job_next_due_time(job, *ret_ms, ret_ms);
    return has_next;
}

/* Whether apply delays each host of the rollout by `jitter`, which ends at the time that next_time names. */
static bool has_jitter_of_hosts(const struct scheduler *s, const struct job *job, const struct due_rollout *rollout)
{
    const struct run *run = scheduler_find_run(s, &rollout->execution);
    const bool is_on_schedule = run != NULL && run->trigger == TRIGGER_SCHEDULE;
    return is_on_schedule && job->rules != NULL && job->rules->given.on_all_hosts && !job->rules->given.is_autonomous;
}

static int64_t next_time(const struct scheduler *s, const struct due_rollout *rollout)
{
    const struct job *job = rollout->begun_ms != 0 ? scheduler_job(s, rollout->serial) : NULL;
    int64_t next_ms;
    if (job == NULL || !job->enabled || job->schedule == NULL)
        return 0;
    /* The distance to the stamps may have grown since it began, if only by rounding. */
    const int64_t begun_ms = rollout->begun_ms - s->now.stamp_ahead_ms;
    const int64_t after_ms = begun_ms > rollout->scheduled_ms ? begun_ms : rollout->scheduled_ms;
    const bool has_next = rollout->catches_up ? find_catchup_end(job, rollout->scheduled_ms, &next_ms)
                                              : job_next_due_time(job, after_ms, &next_ms);
    if (has_next && !rollout->catches_up && has_jitter_of_hosts(s, job, rollout))
        next_ms = job_jitter_limit_ms(s, job, rollout->scheduled_ms, next_ms);
    return has_next ? next_ms + s->now.stamp_ahead_ms : 0;
}

static int by_id(const void *a, const void *b)
{
    return id_compare(&((const struct rollout_step *)a)->execution, &((const struct rollout_step *)b)->execution);
}

static struct due_rollout *next_due(struct scheduler *s, int64_t now_ms)
{
    const int64_t stamp_ms = now_ms + s->now.stamp_ahead_ms;
    for (struct heap_node *top; (top = heap_peek(&s->fleet->steps)) != NULL && top->key <= stamp_ms;) {
        struct due_rollout *rollout = (struct due_rollout *)((char *)top - offsetof(struct due_rollout, due));
        if (!rollout->has_new_reports)
            return rollout;
        rollout->has_new_reports = false;
        rollout->rests_until_ms = stamp_ms + REPORTS_QUIET_MS;
        requeue(s->fleet, rollout);
    }
    return NULL;
}

/* Marks the rollout as in flight, and returns its item of the command. */
static struct rollout_step take_step(struct scheduler *s, struct due_rollout *rollout)
{
    heap_remove(&s->fleet->steps, &rollout->due);
    rollout->in_flight = true;
    if (rollout->seeks_host)
        rollout->hosts_version = s->fleet->seen_version;
    rollout->must_be_held = must_be_held(s, scheduler_find_run(s, &rollout->execution));
    return (struct rollout_step){rollout->execution, next_time(s, rollout), rollout->must_be_held};
}

/* Proposes the due step of a run with `on_full_disk` alone, because a full disk refuses the steps of other runs. */
static void propose_exempt_step(struct scheduler *s, const struct run *run, int64_t now_ms)
{
    struct due_rollout *rollout = map_get(&s->fleet->rollouts, run->execution.bytes, sizeof run->execution.bytes);
    if (rollout == NULL || rollout->in_flight)
        return;
    if (rollout->due.key > now_ms + s->now.stamp_ahead_ms)
        return;

    struct flight *flight = flight_begin(s, COMMAND_HOST_STEP);
    if (flight == NULL)
        return;

    struct rollout_step step = {.execution = run->execution};
    uint32_t count = 0;
    if (flight_add(flight, (union flight_item){.execution = run->execution})) {
        step = take_step(s, rollout);
        count = 1;
    }
    rollout_steps_encode(&step, count, &s->arena);
    flight_end(s, flight);
    s->commands[s->command_count - 1].ignores_full_disk = true;
}

void rollouts_propose(struct scheduler *s, int64_t now_ms)
{
    for (const struct run *run = s->exempt_runs; run != NULL; run = run->exempt_next)
        propose_exempt_step(s, run, now_ms);

    struct rollout_step items[STEP_ITEMS_MAX];
    struct due_rollout *rollout;
    uint32_t count = 0;
    struct flight *flight =
        rollouts_next_ms(s) <= now_ms && next_due(s, now_ms) != NULL ? flight_begin(s, COMMAND_HOST_STEP) : NULL;
    if (flight == NULL)
        return;
    while (count < STEP_ITEMS_MAX && (rollout = next_due(s, now_ms)) != NULL) {
        if (!flight_add(flight, (union flight_item){.execution = rollout->execution}))
            break;
        items[count++] = take_step(s, rollout);
    }
    qsort(items, count, sizeof items[0], by_id); /* older rounds get free places first */
    rollout_steps_encode(items, count, &s->arena);
    flight_end(s, flight);
}
