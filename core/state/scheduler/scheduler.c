#include "state/scheduler/scheduler.h"

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state/policy/policy.h"
#include "state/restore/rows.h"
#include "state/rounds/rows.h"
#include "state/rounds/shared.h"
#include "state/rounds/values.h"
#include "state/scheduler/deadlines.h"
#include "state/scheduler/offers_internal.h"
#include "state/tables.h"
#include "state/scheduler/compile.h"

/* --- the index --- */

struct job *scheduler_job(const struct scheduler *s, uint64_t serial)
{
    return job_table_find(&s->jobs, serial);
}

struct run *scheduler_find_run(const struct scheduler *s, const struct id *execution)
{
    return map_get(&s->runs, execution->bytes, sizeof execution->bytes);
}

static void leave_due_time(struct scheduler *s, const struct job *job)
{
    if (job->due.position != 0 && !job->is_in_line && job->due.key == s->crowd_ms)
        s->crowd_ms = INT64_MIN;
}

void scheduler_dequeue_job(struct scheduler *s, struct job *job)
{
    leave_due_time(s, job);
    heap_remove(job->is_in_line ? &s->line : &s->due, &job->due);
    job->is_in_line = false;
}

void scheduler_queue_job(struct scheduler *s, struct job *job)
{
    bool may_decide = job->enabled && !job->deleted && job->schedule != NULL && !job->in_flight &&
                      !job->awaits_handover && !job_awaits_end(job);
    int64_t due_ms = job->next_ms != INT64_MAX || !may_decide || !job_has_ended(job) ? job->next_ms : job->mark_ms;
    if (job->is_in_line && may_decide && due_ms <= s->wall_ms)
        return; /* it keeps its place */
    if (job->is_in_line)
        scheduler_dequeue_job(s, job);
    if (due_ms != job->due.key)
        leave_due_time(s, job);
    if (!may_decide || due_ms == INT64_MAX)
        scheduler_dequeue_job(s, job);
    else if (heap_set(&s->due, &job->due, due_ms) != STATUS_OK)
        s->again = true; /* no memory; the job's next change tries again */
}

void scheduler_attend(struct scheduler *s, struct job *job)
{
    if (job->in_attention || job->waiting == 0)
        return;
    job->in_attention = true;
    job->attention_next = s->attention;
    s->attention = job;
}

static void leave_attention(struct scheduler *s, struct job *job)
{
    struct job **at = &s->attention;
    if (!job->in_attention)
        return;
    while (*at != job)
        at = &(*at)->attention_next;
    *at = job->attention_next;
    job->in_attention = false;
}

static void stop_walk(struct scheduler *s, const struct job *job)
{
    if (s->walk.job == job)
        s->walk.job = NULL;
}

int64_t scheduler_wait_ms(const struct scheduler *s, int64_t ms)
{
    return s->config.wait_divisor > 0 ? ms / s->config.wait_divisor : ms;
}

/* --- jobs --- */

static void end_hold(struct scheduler *s, struct job *job)
{
    if (job->is_held)
        free(map_remove(&s->held, &job->serial, sizeof job->serial));
    job->is_held = false;
}

static void hold(struct scheduler *s, struct job *job, const struct error *err)
{
    size_t size = strlen(err->message) + 1;
    struct held *held = malloc(sizeof *held + size);
    job->schedule = NULL;
    job->is_held = true;
    if (held == NULL)
        return; /* it is held without a reason */
    held->serial = job->serial;
    memcpy(held->reason, err->message, size);
    if (map_put(&s->held, &held->serial, sizeof held->serial, held, NULL) != STATUS_OK)
        free(held);
}

/* @every counts from start_at, which is its first due time, or from the creation, which is none. */
enum status spec_compile(struct zone_table *zones, const struct job_spec *spec, struct schedule **ret,
                         struct error *err)
{
    const struct zone *zone;
    bool has_start = spec->rules.start_ms > 0;
    struct schedule_options options = {.dst_gap = spec->dst_gap,
                                       .dst_overlap = spec->dst_overlap,
                                       .day_match = spec->day_match,
                                       .job = &spec->id,
                                       .allows_reboot = true,
                                       .from_anchor = has_start};
    enum status status = zone_table_get(zones, spec->timezone, &zone, err);
    if (status != STATUS_OK)
        return status;
    return schedule_parse(spec->schedules, spec->schedule_count, zone, options,
                          has_start ? spec->rules.start_ms : spec->anchor_ms, ret, err);
}

enum status scheduler_compile(const struct scheduler *s, const struct job_spec *spec, struct schedule **ret,
                              struct error *err)
{
    return spec_compile(s->zones, spec, ret, err);
}

/* A schedule that is valid on another node may be invalid here, because tzdata differs. The job is kept and held. */
static void compile(struct scheduler *s, struct job *job, const struct job_spec *spec)
{
    struct error err;
    struct schedule *schedule;
    schedule_pool_unref(&s->schedules, job->schedule);
    job->schedule = NULL;
    end_hold(s, job);
    if (scheduler_compile(s, spec, &schedule, &err) == STATUS_OK)
        job->schedule = schedule_pool_keep(&s->schedules, schedule);
    else
        hold(s, job, &err);
}

static void set_mark(struct scheduler *s, struct job *job, const struct job_marks *marks)
{
    const bool awaits_handover = (marks->flags & MARKS_AWAITS_HANDOVER) != 0;
    bool moved = job->mark_ms != marks->mark_ms;
    if (job->awaits_handover && !awaits_handover)
        watched_changed(s, watched_find(s, job->serial));
    else if (awaits_handover && !job->awaits_handover)
        handover_begins(s);
    job->awaits_handover = awaits_handover;
    /* A handover moves the mark back to times that nobody has run. Apply knows which of them have a run. */
    if (s->leading && marks->mark_ms < job->mark_ms &&
        ((marks->flags & MARKS_HAS_COPIES) == 0 || (job->rules != NULL && job->rules->given.is_autonomous)))
        must_be(pass_note(s, job));
    job->mark_ms = marks->mark_ms;
    job->last_run_ms = marks->last_run_ms;
    job->disabled_itself = (marks->flags & MARKS_DISABLED_ITSELF) != 0;
    job->has_dependents = (marks->flags & MARKS_HAS_DEPENDENTS) != 0;
    if ((marks->active - marks->asking < job->active || (job->asks && marks->asking == 0)) && job->rules != NULL &&
        s->events.count > 0)
        s->events_ms = INT64_MIN; /* an event may have waited for the end of its runs */
    job->asks = marks->asking > 0;
    job->active = marks->active - marks->asking;
    job->waiting = (uint16_t)(marks->waiting - marks->asking); /* 16 bits, as in the row */
    if (moved || job_awaits_end(job))
        stop_walk(s, job);
    if (moved || job->next_ms == 0)
        job_aim(s, job);
    scheduler_queue_job(s, job);
    scheduler_attend(s, job);
    calls_follow_job(s, job->serial);
}

/* `sign`: +1 adds the job to the counts, -1 removes it. */
static void count_job(struct scheduler *s, const struct job *job, int sign)
{
    s->stats.jobs_enabled += (uint32_t)(job->enabled ? sign : 0);
    s->stats.jobs_held += (uint32_t)(job->is_held ? sign : 0);
}

static enum status put_job(struct scheduler *s, uint64_t serial, struct bytes row, const struct job_marks *marks,
                           struct error *err)
{
    struct job_spec spec;
    enum status status = job_spec_decode(serial, row, &spec, err);
    if (status != STATUS_OK)
        return status;
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        job = job_table_add(&s->jobs, serial);
    if (job == NULL || job_set_demand(s, job, &spec) != STATUS_OK || rules_set(s, job, &spec) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for job %s", spec.name);
    stop_walk(s, job);
    count_job(s, job, -1);
    bool is_edited = job->version != spec.version, was_held = job->is_held && job->enabled;
    job->version = spec.version;
    job->enabled = spec.enabled;
    job->fails_with_node = spec.on_node_loss == NODE_LOSS_FAIL;
    job->concurrency = spec.concurrency;
    job->places = policy_places(spec.rules.set_count > 0 ? CONCURRENCY_ALLOW : spec.concurrency, spec.max_concurrent);
    job->missed_policy = (uint8_t)spec.missed_policy;
    job->catchup_window_ms = spec.catchup_window_ms;
    expiries_of_job_changed(s, job);
    job->catchup_limit = spec.catchup_limit < UINT16_MAX ? (uint16_t)spec.catchup_limit : UINT16_MAX;
    compile(s, job, &spec);
    if (job->is_held && job->enabled && !was_held && s->config.held != NULL)
        s->config.held(spec.name, scheduler_job_held(s, serial));
    timers_of_job_changed(s, job);
    count_job(s, job, +1);
    job->next_ms = 0; /* computed again */
    set_mark(s, job, marks);
    s->events_ms = INT64_MIN; /* which events are wanted may have changed */
    hold_watch(s, job);
    if (s->deadlines != NULL && is_edited)
        deadlines_follow_edits(s);
    if (job->disabled_itself && spec.rules.deadline != 0)
        deadlines_follow_stop(s, job);
    if (is_edited)
        pass_forget(s, job); /* the new schedule has other due times */
    return STATUS_OK;
}

static void free_job(struct scheduler *s, struct job *job)
{
    stop_walk(s, job);
    count_job(s, job, -1);
    leave_attention(s, job);
    scheduler_dequeue_job(s, job);
    for (struct run *run = job->runs, *next; run != NULL; run = next) {
        next = run->job_next;
        run->job = NULL;
        run->job_next = run->job_previous = NULL;
    }
    if (job_sends_messages(job))
        alerts_forget(s, job->serial);
    watched_changed(s, watched_find(s, job->serial));
    s->holds.cursor -=
        s->holds.cursor % BLOCK_JOBS + (s->holds.cursor >= BLOCK_JOBS ? BLOCK_JOBS : 0); /* a block may go */
    demand_unref(s, job->demand);
    rules_free(s, job);
    schedule_pool_unref(&s->schedules, job->schedule);
    end_hold(s, job);
    pass_forget(s, job);
    job_table_remove(&s->jobs, job);
}

/* --- open runs --- */

static struct run *add_run(struct scheduler *s, const struct open_run *row)
{
    struct run *run = calloc(1, sizeof *run);
    if (run == NULL)
        return NULL;
    run->execution = row->execution;
    run->serial = row->serial;
    run->trigger = (uint8_t)row->trigger;
    run->scheduled_ms = row->scheduled_ms;
    run->node = -1;
    run->job = scheduler_job(s, row->serial);
    if (!s->is_loading)
        (void)job_follow_teams(s, run->job); /* the demand is current either way */
    run->pinned = row->pinned;
    run->has_approval = row->extras.approval.state != APPROVAL_NONE;
    run->keeps_turn = policy_keeps_turn(CONCURRENCY_REPLACE, row->trigger) || run_keeps_turn(row);
    run->is_queued_step = (row->extras.round_flags & (RUN_QUEUES | ROUND_IS_OLD | ROUND_IS_REPAIR)) == RUN_QUEUES;
    run->values = run_values_key(row);
    run->is_of_set = (row->extras.round_flags & ROUND_OF_SET) != 0;
    run->fills_set_queue = (row->extras.round_flags & RUN_FILLS_SET_QUEUE) != 0;
    run->is_queued_step &= !run->is_of_set || run->fills_set_queue;
    run->demand = demand_of_run(s, run->job, row);
    if (run->demand == NULL ||
        map_put(&s->runs, run->execution.bytes, sizeof run->execution.bytes, run, NULL) != STATUS_OK) {
        demand_unref(s, run->demand);
        free(run);
        return NULL;
    }
    run->share = job_share_ref(s, run->serial);
    run->is_step = id_compare(run_round(row), &row->execution) != 0;
    run_join_team(s, run);
    run_count(s, run, +1);
    pause_pass_add(s, run);
    if (run->job != NULL) {
        run->job_next = run->job->runs;
        if (run->job_next != NULL)
            run->job_next->job_previous = run;
        run->job->runs = run;
    }
    return run;
}

static enum status put_run(struct scheduler *s, const struct id *execution, struct bytes row, struct error *err)
{
    struct open_run open;
    enum status status = open_run_decode(execution, row, &open, err);
    if (status != STATUS_OK)
        return status;
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        run = add_run(s, &open);
    if (run == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    node_vacate(s, run);
    if (open.extras.round_flags != 0 && run_follow_edit(s, run, &open) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    bool was_assigned = run->phase == PHASE_ASSIGNED;
    if (!was_assigned || run->attempt != open.attempt || run->is_detached)
        run->assigned_ms = s->leading ? s->wall_ms : 0;
    run->created_ms = open.created_ms;
    run->started_ms = open.started_ms;
    run->is_warned = open.extras.is_warned != 0;
    run_count(s, run, -1);
    run->phase = (uint8_t)open.phase;
    run->reason = (uint8_t)open.reason;
    detached_follow(s, run, &open);
    if (s->stuck.count > 0 || open.extras.attachment.waiting_for.size > 0)
        hold_follow_run(s, run, &open);
    run_count(s, run, +1);
    run->cancel = (uint8_t)open.cancel;
    run->attempt = open.attempt;
    run->session = open.session;
    run->node = (int8_t)(open.node[0] == '\0' ? -1 : node_find(s, open.node));
    run->last_node = run->node;
    if (run->is_detached && !run->pinned)
        run->node = -1; /* its last node may leave */
    run->home_gone = run->pinned && open.node[0] != '\0' && run->node < 0;
    if (run->pinned && run_pin(s, run, open.node) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    heap_remove(&s->retries, &run->retry);
    run->retry.key = open.next_attempt_ms;
    if (ruled_follow(s, run, &open) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    node_occupy(s, run);
    run_classify(s, run);
    if (run->is_queued_step)
        hold_follow_step(s, run);
    if (was_assigned)
        runs_follow_start(s, run->job);
    if (run->job != NULL)
        scheduler_attend(s, run->job);
    return STATUS_OK;
}

static void close_run(struct scheduler *s, const struct id *execution)
{
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        return;
    run_unlink(s, run);
    run_count(s, run, -1);
    pause_pass_remove(s, run);
    if (s->stuck.count > 0)
        hold_follow_run(s, run, NULL);
    if (run->is_queued_step)
        hold_follow_step(s, run);
    runs_follow_start(s, run->job);
    if (run->job != NULL)
        scheduler_attend(s, run->job);
    (void)map_remove(&s->runs, run->execution.bytes, sizeof run->execution.bytes);
    ruled_forget(s, run);
    run_leave_team(run);
    demand_unref(s, run->demand);
    job_share_unref(s, run->share);
    free(run);
}

/* --- changes --- */

void scheduler_change(struct scheduler *s, const struct state_change *change)
{
    struct error err;
    struct node_row node;
    struct job *job;
    switch (change->kind) {
    case CHANGE_JOB:
        must_be(put_job(s, change->serial, change->row, &change->marks, &err));
        break;
    case CHANGE_JOB_DELETED:
        if ((job = scheduler_job(s, change->serial)) != NULL)
            free_job(s, job);
        calls_follow_job(s, change->serial);
        s->events_ms = INT64_MIN;
        break;
    case CHANGE_MARKS:
        if ((job = scheduler_job(s, change->serial)) != NULL)
            set_mark(s, job, &change->marks);
        break;
    case CHANGE_OPEN:
        must_be(put_run(s, &change->execution, change->row, &err));
        break;
    case CHANGE_CLOSED:
        s->executions++;
        s->ended_since_sweep++;
        close_run(s, &change->execution);
        if (s->deadlines != NULL && change->status == RUN_SUCCESS)
            deadlines_follow_success(s);
        break;
    case CHANGE_HOST:
    case CHANGE_CENSUS:
    case CHANGE_ROLLOUT:
    case CHANGE_COPY:
        fleet_change(s, change);
        break;
    case CHANGE_DEADLINE:
        deadlines_change(s, change);
        break;
    case CHANGE_ROUND:
    case CHANGE_HOST_SETUP:
    case CHANGE_HOST_RUN:
    case CHANGE_DROPPED:
    case CHANGE_PLUGIN:
        break;
    case CHANGE_CALLS:
        must_be(calls_changed(s, change->serial, change->row));
        break;
    case CHANGE_TALLY:
        must_be(tally_changed(s, change->serial, change->row));
        break;
    case CHANGE_RESOURCE:
        must_be(resource_changed(s, change->row));
        must_be(team_changed(s, change->row));
        break;
    case CHANGE_PAUSED_NAME:
        must_be(paused_name_changed(s, change->row));
        break;
    case CHANGE_EVENT:
        must_be(event_changed(s, change->row));
        break;
    case CHANGE_HEALTH:
        must_be(health_changed(s, change->serial, change->row));
        break;
    case CHANGE_ALERT:
        must_be(alert_changed(s, change->row));
        break;
    case CHANGE_BACKFILL:
        must_be(backfill_changed(s, change->row));
        break;
    case CHANGE_NODE_GONE:
        node_left(s, change->row);
        break;
    case CHANGE_CLOCK:
        s->clock_behind_ms = change->clock_behind_ms;
        if (s->restored_ms != change->scheduled_ms)
            s->walk.job = NULL; /* its rules have the old time */
        s->restored_ms = change->scheduled_ms;
        break;
    case CHANGE_NODE:
        must_be(node_row_decode(change->row, &node, &err));
        node_changed(s, &node);
        break;
    }
}

/* --- loading --- */

static enum status load_node(struct scheduler *s, struct rows *rows)
{
    struct node_row node;
    if (!rows_decode(rows, &node))
        return rows->status;
    node_changed(s, &node);
    return STATUS_OK;
}

static enum status load_job(struct scheduler *s, struct rows *rows)
{
    /* The mark is not known yet. INT64_MAX avoids a search for the next due time, which the marks will trigger. */
    const struct job_marks none = {.mark_ms = INT64_MAX};
    return put_job(s, key_number(&rows->key, 0), rows->bytes, &none, rows->err);
}

static enum status load_marks(struct scheduler *s, struct rows *rows)
{
    struct job *job = scheduler_job(s, key_number(&rows->key, 0));
    struct job_marks marks;
    if (!rows_decode(rows, &marks))
        return rows->status;
    if (job != NULL)
        set_mark(s, job, &marks);
    return STATUS_OK;
}

static enum status load_run(struct scheduler *s, struct rows *rows)
{
    const struct id execution = key_id(&rows->key, 0);
    return put_run(s, &execution, rows->bytes, rows->err);
}

/* Everything that was read from a state. */
static void drop_rows(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct run *run;
    struct job *job;
    struct held *held;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        run_unlist(s, run); /* frees the queues */
    heap_deinit(&s->due);   /* before the nodes in it are freed, because it marks them as removed */
    heap_deinit(&s->line);
    heap_deinit(&s->retries);
    heap_deinit(&s->expiries);
    heap_deinit(&s->warnings);
    heap_deinit(&s->silences);
    ruled_clear(s);
    watched_clear(s);
    for (cursor = 0; (run = map_next(&s->runs, &cursor)) != NULL;)
        free(run);
    for (cursor = 0; (held = map_next(&s->held, &cursor)) != NULL;)
        free(held);
    passes_forget(s);
    for (cursor = 0; (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        rules_free(s, job);
        schedule_pool_unref(&s->schedules, job->schedule);
    }
    job_table_deinit(&s->jobs);
    schedule_pool_deinit(&s->schedules);
    map_deinit(&s->runs);
    map_deinit(&s->held);
    holds_deinit(s);
    demands_deinit(s);
    shares_deinit(s);
    events_clear(s);
    offers_forget(s);
    backfills_clear(s);
    resources_deinit(s);
    fleet_deinit(s);
    calls_deinit(s);
    deadlines_free(s);
}

static void init_rows(struct scheduler *s)
{
    schedule_pool_init(&s->schedules);
    map_init(&s->passes);
    map_init(&s->runs);
    s->counts = (struct run_counts){.running = 0};
    s->pause_pass = (struct pause_pass){.next = NULL};
    map_init(&s->held);
    map_init(&s->stuck);
    map_init(&s->ruled);
    heap_init(&s->due);
    heap_init(&s->line);
    s->crowd_ms = INT64_MIN;
    heap_init(&s->retries);
    heap_init(&s->expiries);
    heap_init(&s->warnings);
    heap_init(&s->silences);
    heap_init(&s->looks);
    map_init(&s->watched);
    s->holds = (struct holds){.next_ms = INT64_MAX};
    demands_init(s);
    shares_init(s);
    map_init(&s->events);
    map_init(&s->backfills);
    resources_init(s);
    fleet_init(s);
    calls_init(s);
    s->events_ms = INT64_MAX;
    s->orphans = s->recalls = s->gated = s->paused = (struct run_list){.count = 0};
}

static void clear(struct scheduler *s)
{
    assert(!s->leading);
    drop_rows(s);
    init_rows(s);
    s->attention = NULL;
    s->walk.job = NULL;
    s->stats.jobs_enabled = s->stats.jobs_held = 0;
    memset(s->nodes, 0, sizeof s->nodes);
    s->node_count = 0;
}

/* How the rows of a table are loaded: by one of the functions. The last two also take the changes of such rows. */
struct table_loader {
    const struct row_table *table;
    enum status (*load)(struct scheduler *s, struct rows *rows);
    enum status (*take_of_job)(struct scheduler *s, uint64_t serial, struct bytes row);
    enum status (*take_keyed)(struct scheduler *s, struct bytes change);
};

static enum status load_as_change(struct scheduler *s, const struct table_loader *loader, const struct rows *rows)
{
    struct buffer change;
    if (loader->take_of_job != NULL)
        return loader->take_of_job(s, key_number(&rows->key, 0), rows->bytes);
    buffer_init(&change, rows->key.size + rows->bytes.size + 64);
    put_blob(&change, rows->key.bytes, rows->key.size);
    buffer_append(&change, rows->bytes.data, rows->bytes.size);
    const enum status status = change.failed ? change.failed : loader->take_keyed(s, buffer_bytes(&change));
    buffer_deinit(&change);
    return status;
}

static enum status load_table(struct scheduler *s, struct state_view *view, const struct table_loader *loader,
                              struct error *err)
{
    struct rows rows = rows_of(view, KEY(loader->table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        status = loader->load != NULL ? loader->load(s, &rows) : load_as_change(s, loader, &rows);
        if (status != STATUS_OK && loader->load == NULL)
            status = error_set(err, status, "a row cannot be read, or there is no memory for it");
    }
    return rows_end(&rows, status);
}

static enum status load_times(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct restores restores;
    enum status status = state_get_restores(view, &restores, err);
    if (status != STATUS_OK)
        return status;
    s->restored_ms = restores_dropped_ms(&restores);
    return state_get_clock_behind(view, &s->clock_behind_ms, err);
}

enum status scheduler_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    static const struct table_loader loaders[] = {
        {&nodes_table, .load = load_node},
        {&resources_table, .take_keyed = resource_changed},
        {&resources_table, .take_keyed = team_changed},
        {&sched_table, .load = load_job},
        {&marks_table, .load = load_marks},
        {&tallies_table, .take_of_job = tally_changed},
        {&open_table, .load = load_run},
        {&events_table, .take_keyed = event_changed},
        {&backfills_table, .take_keyed = backfill_changed},
        {&health_table, .take_of_job = health_changed},
        {&alerts_table, .take_keyed = alert_changed},
    };
    clear(s);
    s->is_loading = true;
    for (size_t i = 0; i < sizeof loaders / sizeof loaders[0]; i++)
        if (load_table(s, view, &loaders[i], err) != STATUS_OK)
            return error_wrap(err, "load the schedule of all jobs");
    s->is_loading = false;
    s->executions = state_count_executions(view);
    enum status status = fleet_load(s, view, err);
    if (status == STATUS_OK)
        status = calls_load(s, view, err);
    if (status == STATUS_OK)
        status = deadlines_load(s, view, err);
    return status != STATUS_OK ? status : load_times(s, view, err);
}

/* --- creation --- */

enum status scheduler_new(const struct scheduler_config *config, struct scheduler **ret, struct error *err)
{
    struct scheduler *s = calloc(1, sizeof *s);
    if (s == NULL)
        return error_no_memory(err);
    s->config = *config;
    s->config.node_id = NULL; /* it was borrowed for this call */
    if (config->node_id != NULL)
        (void)snprintf(s->node_id, sizeof s->node_id, "%s", config->node_id); /* a name that is cut matches no node */
    s->nodes_version = 1;
    init_rows(s);
    id_source_init(&s->ids, config->seed);
    buffer_init(&s->arena, (size_t)SCHEDULER_COMMANDS_MAX * ENTRY_SIZE_MAX);
    enum status status = zone_table_new(config->zones, &s->zones, err);
    if (status != STATUS_OK) {
        scheduler_free(s);
        return status;
    }
    *ret = s;
    return STATUS_OK;
}

void scheduler_free(struct scheduler *s)
{
    if (s == NULL)
        return;
    drop_rows(s);
    excess_search_free(s->excess_search);
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++) {
        free(s->flights[i].items);
        free(s->flights[i].places);
    }
    buffer_deinit(&s->arena);
    if (s->zones != NULL)
        zone_table_free(s->zones);
    due_time_walk_deinit(&s->walk.due_times);
    free(s->due_times);
    free(s);
}

/* --- leadership --- */

void scheduler_lead(struct scheduler *s, bool leading)
{
    s->leading = leading;
    s->led_since_ms = 0;
    s->nodes_version++; /* placement `leader` has another node */
    s->walk.job = NULL;
    s->sweep_in_flight = false;
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        if (s->flights[i].used)
            flight_free(s, &s->flights[i]);
    offers_forget(s);
    leases_begin(s);
    passes_forget(s);
}

uint32_t scheduler_run(struct scheduler *s, int64_t now_ms, bool decide_due_times,
                       const struct scheduler_command **ret_commands)
{
    s->command_count = 0;
    s->again = false;
    buffer_clear(&s->arena);
    *ret_commands = s->commands;
    if (now_ms < s->wall_ms)
        timers_follow_clock(s, s->wall_ms - now_ms);
    s->wall_ms = now_ms;
    if (!s->leading)
        return 0;
    delays_follow_clock(s);
    pauses_follow(s, now_ms);
    if (s->must_extend)
        extensions_propose(s);
    restore_hold_locks(s, now_ms);
    runs_propose(s, now_ms);
    fleet_propose(s, now_ms);
    events_propose(s, now_ms);
    notes_propose(s, now_ms);
    if (s->deadlines != NULL)
        deadlines_propose(s, now_ms);
    watched_propose(s, now_ms);
    backfills_propose(s, now_ms);
    if (decide_due_times) {
        rewinds_propose(s, now_ms);
        due_times_propose(s, now_ms);
        calls_propose(s, now_ms);
    }
    offers_propose(s, now_ms);
    sweep_propose(s, now_ms);
    for (uint32_t i = 0; i < s->command_count; i++)
        s->commands[i].command = (struct bytes){s->arena.data + s->offsets[i], s->offsets[i + 1] - s->offsets[i]};
    return s->command_count;
}

void scheduler_result(struct scheduler *s, uint64_t token, enum status status, const struct apply_result *result,
                      int64_t now_ms)
{
    uint32_t index = (uint32_t)token;
    struct flight *flight = index < FLIGHTS_MAX ? &s->flights[index] : NULL;
    if (flight == NULL || !flight->used || flight->generation != (uint32_t)(token >> 32))
        return; /* from an earlier leadership: its jobs and runs were released */
    if (status == STATUS_OK && result != NULL)
        s->stats.stale_decisions += result->stale_count;
    if (status != STATUS_OK)
        s->again = true; /* the command is due again, and no change will trigger that */
    if (flight->type == COMMAND_SWEEP)
        sweep_result(s, status, result, now_ms);
    if (flight->type == COMMAND_REWIND && status == STATUS_OK)
        rewind_result(s, flight);
    if (flight->type == COMMAND_JOB_DELETE && status == STATUS_OK && result->status == STATUS_CONFLICT)
        event_refuse(s, &flight->items[0].execution); /* others depend on the job */
    flight_free(s, flight);
}

static int64_t next_of_rules(const struct scheduler *s)
{
    const struct heap_node *warning = heap_peek(&s->warnings), *silence = heap_peek(&s->silences);
    int64_t next = s->events_ms < s->pauses_ms ? s->events_ms : s->pauses_ms;
    if (watched_next_ms(s) < next)
        next = watched_next_ms(s);
    if (fleet_next_ms(s) < next)
        next = fleet_next_ms(s);
    if (s->deadlines != NULL && deadlines_next_ms(s) < next)
        next = deadlines_next_ms(s);
    if (s->call_turns.count > 0 && heap_peek(&s->call_turns)->key < next)
        next = heap_peek(&s->call_turns)->key;
    if (warning != NULL && warning->key < next)
        next = warning->key;
    return silence != NULL && silence->key - s->now.stamp_ahead_ms < next ? silence->key - s->now.stamp_ahead_ms : next;
}

int64_t scheduler_next_ms(const struct scheduler *s)
{
    int64_t next = INT64_MAX;
    const struct heap_node *retry = heap_peek(&s->retries), *expiry = heap_peek(&s->expiries);
    if (!s->leading || s->flight_count == FLIGHTS_MAX) /* no command can be started until a result frees an element */
        return next;
    if (s->again || s->walk.job != NULL)
        return INT64_MIN;
    next = due_times_next_ms(s);
    if (retry != NULL && retry->key - s->now.stamp_ahead_ms < next)
        next = retry->key - s->now.stamp_ahead_ms;
    if (expiry != NULL && expiry->key < next)
        next = expiry->key;
    if (next_of_rules(s) < next)
        next = next_of_rules(s);
    if (!s->sweep_in_flight && (s->sweeping || s->ended_since_sweep > s->executions / 8) && s->next_sweep_ms < next)
        next = s->next_sweep_ms;
    else if (!s->sweep_in_flight && s->executions > 0 && s->next_sweep_ms != 0 && s->next_sweep_ms + 3600000 < next)
        next = s->next_sweep_ms + 3600000; /* only retention by age is left */
    return next;
}

/* --- for client commands and readers --- */

enum status scheduler_due(struct scheduler *s, uint64_t serial, int64_t now_ms, struct decision *ret_decision,
                          bool *ret)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return STATUS_NOT_FOUND;
    if (job->in_flight || s->walk.job == job)
        return STATUS_BUSY;
    *ret = false;
    if (!job->enabled || job->schedule == NULL || job->awaits_handover || job_awaits_end(job) || job->next_ms > now_ms)
        return STATUS_OK;
    return due_times_due_now(s, job, now_ms, ret_decision, ret);
}

struct id scheduler_new_id(struct scheduler *s, int64_t now_ms)
{
    return id_next(&s->ids, now_ms);
}

bool scheduler_job_next(struct scheduler *s, uint64_t serial, int64_t *ret_ms)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL || !job->enabled || job->schedule == NULL || job->next_ms == INT64_MAX || job_awaits_end(job))
        return false;
    *ret_ms = job->next_ms;
    return !job_is_filtered(s, job) || job_next_running(s, job, job->next_ms, ret_ms);
}

bool scheduler_job_is_paused(struct scheduler *s, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms)
{
    return job_is_paused(s, serial, at_ms, ret_until_ms);
}

bool scheduler_has_watched_jobs(const struct scheduler *s)
{
    return s->has_watched_jobs;
}

/* Walks the part of the heap that is due by then. */
bool scheduler_is_crowded(struct scheduler *s, int64_t due_time_ms)
{
    enum { LOOKED_AT_MAX = 2000, DEPTH_MAX = 64 };
    uint32_t stack[DEPTH_MAX] = {1}, depth = 1, found = 0; /* positions from 1 */
    if (due_time_ms == s->crowd_ms)
        return true;
    for (uint32_t looked = 0; depth > 0 && found < SCHEDULER_CROWD && looked < LOOKED_AT_MAX; looked++) {
        uint32_t at = stack[--depth];
        if (at > s->due.count || s->due.nodes[at - 1]->key > due_time_ms)
            continue;
        found += s->due.nodes[at - 1]->key == due_time_ms;
        stack[depth++] = 2 * at;
        stack[depth++] = 2 * at + 1;
    }
    if (found == SCHEDULER_CROWD)
        s->crowd_ms = due_time_ms;
    return found == SCHEDULER_CROWD;
}

struct zone_loader scheduler_zone_loader(const struct scheduler *s)
{
    return s->config.zones;
}

const char *scheduler_job_held(const struct scheduler *s, uint64_t serial)
{
    const struct job *job = scheduler_job(s, serial);
    const struct held *held = map_get(&s->held, &serial, sizeof serial);
    return job != NULL && job->schedule == NULL ? (held != NULL ? held->reason : "out of memory") : "";
}

enum status scheduler_zone(struct scheduler *s, const char *name, const struct zone **ret, struct error *err)
{
    return zone_table_get(s->zones, name, ret, err);
}

/* The timeouts of approvals and detached runs are in the same heap. */
static uint32_t count_backoff(const struct scheduler *s)
{
    uint32_t count = s->retries.count;
    for (uint32_t i = 0; (s->counts.reasons[REASON_APPROVAL] > 0 || s->counts.detached > 0) && i < s->retries.count;
         i++) {
        const struct run *run = (const struct run *)((char *)s->retries.nodes[i] - offsetof(struct run, retry));
        count -= run->phase == PHASE_APPROVAL || run->is_detached;
    }
    return count;
}

void scheduler_stats_get(const struct scheduler *s, struct scheduler_stats *ret)
{
    *ret = s->stats;
    ret->jobs = s->jobs.count;
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier) {
        ret->jobs--;
        ret->jobs_enabled -= notifier->job->enabled;
    }
    ret->open_runs = s->runs.count;
    ret->backoff = count_backoff(s);
    ret->ready = s->waiting_runs + s->gated.count + s->paused.count;
    for (uint32_t i = 0; i < s->node_count; i++)
        ret->running += s->nodes[i].active;
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        ret->decisions_in_flight += s->flights[i].used;
}
