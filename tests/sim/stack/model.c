/* What must hold for every change, derived from the schedule alone. Each index is checked once, on the node that
 * applies it first. */
#include "stack_internal.h"

#include <stdlib.h>
#include <string.h>

#include "lib/schedule/schedule.h"

struct model_job *model_job_of(struct sim *sim, uint64_t serial)
{
    for (uint32_t i = 0; i < sim->model->job_count; i++)
        if (sim->model->jobs[i].serial == serial)
            return &sim->model->jobs[i];
    return NULL;
}

struct model_job *model_job_named(struct sim *sim, const char *name)
{
    for (uint32_t i = 0; i < sim->model->job_count; i++)
        if (strcmp(sim->model->jobs[i].name, name) == 0)
            return &sim->model->jobs[i];
    sim_fail(sim, "stack: there is no job %s", name);
}

struct model_run *model_find(struct sim *sim, const struct id *execution)
{
    return map_get(&sim->model->runs, execution->bytes, sizeof execution->bytes);
}

/* --- due times --- */

static int compare(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void add_due_time(struct model_job *job, int64_t due_time_ms)
{
    if (job->due_time_count == job->due_time_capacity) {
        job->due_time_capacity = job->due_time_capacity > 0 ? 2 * job->due_time_capacity : 64;
        job->due_times = realloc(job->due_times, job->due_time_capacity * sizeof *job->due_times);
        if (job->due_times == NULL)
            abort();
    }
    job->due_times[job->due_time_count++] = due_time_ms;
}

static void fail_due_time(struct sim *sim, const struct model_job *job, int64_t due_time_ms, const char *what)
{
    sim_fail(sim, "slots: of job %llu %+lld ms %s (mark %+lld ms, before it went back %+lld ms; clock %+lld ms)",
             (unsigned long long)job->serial, (long long)(due_time_ms - WALL_START), what,
             (long long)(job->mark_ms - WALL_START), (long long)(job->passed_ms > 0 ? job->passed_ms - WALL_START : 0),
             (long long)(sim->model->wall_ms - WALL_START));
}

static uint32_t ranges_with(const struct model_job *job, int64_t due_time, uint64_t *counted, bool *ret_is_paused)
{
    uint32_t places = 0;
    for (uint32_t i = 0; i < job->range_count; i++)
        if (due_time >= job->ranges[i].first_ms && due_time <= job->ranges[i].last_ms) {
            counted[i]++;
            places++;
            *ret_is_paused = job->ranges[i].is_paused;
        }
    return places;
}

/* The clock was set back and forward again, past a due time that was already decided: the first decision counts. */
static bool was_decided_before(const struct model *model, const struct model_job *job, int64_t due_time_ms)
{
    return due_time_ms <= job->passed_ms && (job->was_set_forward || model->behind_ms < job->behind_ms);
}

/* A decision can reach the log after a further change of the clock, so the entries before it count too. */
static void follow_clock(struct model *model)
{
    for (uint32_t i = 0; i < model->job_count; i++) {
        struct model_job *job = &model->jobs[i];
        job->was_set_forward |= model->behind_ms < job->behind_ms && model->wall_ms >= job->passed_ms;
    }
}

/* Each due time in (mark, to_ms] was decided exactly once, and no other due time was decided. */
static void check_due_times(struct sim *sim, struct model_job *job, int64_t to_ms)
{
    uint64_t counted[sizeof job->ranges / sizeof job->ranges[0]] = {0};
    uint32_t next = 0;
    int64_t due_time = job->mark_ms;
    if (job->due_time_count > 1)
        qsort(job->due_times, job->due_time_count, sizeof *job->due_times, compare);
    while (job->enabled && job->schedule != NULL && schedule_next(job->schedule, due_time, &due_time) &&
           due_time <= to_ms) {
        bool is_paused = false;
        uint32_t places = ranges_with(job, due_time, counted, &is_paused);
        uint32_t runs = 0;
        for (; next < job->due_time_count && job->due_times[next] == due_time; next++)
            runs++;
        /* with placement `all` there is one run per node, see check_home */
        places += job->on_all && runs > 0 ? 1 : runs;
        duties_due_time(sim, job, due_time, is_paused);
        if (places != 1 && (places > 1 || !was_decided_before(sim->model, job, due_time)))
            fail_due_time(sim, job, due_time, places == 0 ? "is lost" : "is decided twice");
        sim->model->decided++;
    }
    if (next < job->due_time_count)
        fail_due_time(sim, job, job->due_times[next], "is none of the schedule, or lies beyond the mark");
    for (uint32_t i = 0; i < job->range_count; i++)
        if (job->ranges[i].at_least ? job->ranges[i].count > counted[i] : job->ranges[i].count != counted[i])
            fail_due_time(sim, job, job->ranges[i].first_ms, "begins a range that counts wrongly");
    job->due_time_count = job->range_count = 0;
}

/* A due time runs again only after a step of more than five minutes, and a fixed time after more than three hours. */
static void check_runs_beyond(struct sim *sim, const struct model_job *job, int64_t mark_ms, bool may_repeat)
{
    for (struct model_run *run = sim->model->first_run; run != NULL; run = run->next) {
        bool has_due_time = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
        if (run->serial != job->serial || run->due_time_ms <= mark_ms || !has_due_time || run->is_void)
            continue;
        if (!may_repeat && run->status != RUN_SKIPPED)
            fail_due_time(sim, job, run->due_time_ms, "has run, and would run again");
        run->is_void = true;
    }
}

/* A mark moves back only if the clock was set back, and not further than the clock. */
static void mark_goes_back(struct sim *sim, struct model_job *job, int64_t mark_ms)
{
    enum { SMALL_STEP_MS = 5 * 60 * 1000, CORRECTION_MS = 3 * 3600 * 1000 };
    const struct model *model = sim->model;
    const int64_t back_ms = model->behind_ms - model->clock_behind_ms;
    bool may_repeat = back_ms > (schedule_repeats_hourly(job->schedule) ? SMALL_STEP_MS : CORRECTION_MS);
    bool was_set_back = model->type == COMMAND_REWIND && model->behind_ms > model->clock_behind_ms;
    if (!was_set_back || mark_ms < model->wall_ms || !job->enabled || job->due_time_count > 0)
        fail_due_time(sim, job, mark_ms, "is where the mark goes back to");
    check_runs_beyond(sim, job, mark_ms, may_repeat);
    job->passed_ms = job->mark_ms;
    job->behind_ms = model->behind_ms;
    job->was_set_forward = false;
    job->mark_ms = mark_ms;
}

static void mark_moves(struct sim *sim, struct model_job *job, int64_t mark_ms)
{
    if (mark_ms < job->mark_ms) {
        mark_goes_back(sim, job, mark_ms);
        return;
    }
    check_due_times(sim, job, mark_ms);
    job->mark_ms = mark_ms;
}

/* If a wrong clock left the mark far ahead, an edit resets it. */
static void edit_moves_mark(struct sim *sim, struct model_job *job, int64_t mark_ms)
{
    enum { FAR_MS = MARK_AHEAD_MENDED_MS };
    if (job->mark_ms - mark_ms <= FAR_MS) {
        mark_moves(sim, job, mark_ms);
        return;
    }
    check_runs_beyond(sim, job, mark_ms, true);
    job->due_time_count = job->range_count = 0;
    job->mark_ms = mark_ms;
    job->passed_ms = 0;
}

/* --- changes --- */

static void job_changes(struct sim *sim, const struct state_change *change)
{
    struct job_spec spec;
    struct model *model = sim->model;
    struct model_job *job = model_job_of(sim, change->serial);
    STACK_OK(sim, job_spec_decode(change->serial, change->row, &spec, &stack_error));
    if (job == NULL) {
        sim_require(sim, model->job_count < MODEL_JOBS_MAX, "stack: names make few jobs", NULL);
        job = &model->jobs[model->job_count++];
        *job = (struct model_job){
            .serial = change->serial, .mark_ms = change->marks.mark_ms, .created_at = model->applied};
        memcpy(job->name, spec.name, sizeof job->name);
        flow_job(sim, job);
    } else {
        (job->version != spec.version ? edit_moves_mark : mark_moves)(sim, job, change->marks.mark_ms);
    }
    duties_job(sim, job, &spec);
    if (spec.enabled != job->enabled) {
        job->enabled_at = spec.enabled ? model->applied : job->enabled_at;
        job->disabled_at = spec.enabled ? 0 : model->applied;
    }
    job->id = spec.id;
    job->version = spec.version;
    job->enabled = spec.enabled;
    job->forbids_overlap = spec.concurrency == CONCURRENCY_FORBID;
    const uint32_t starts_max = spec.on_node_loss == NODE_LOSS_RETRY ? UINT32_MAX : spec.retry.max_attempts;
    job->starts_max = starts_max > job->starts_max ? starts_max : job->starts_max;
    job->on_all = spec.placement == PLACEMENT_ALL;
    schedule_free(job->schedule);
    job->schedule = NULL;
    struct schedule_options options = {
        .dst_gap = spec.dst_gap, .dst_overlap = spec.dst_overlap, .day_match = spec.day_match, .job = &spec.id};
    STACK_OK(sim, schedule_parse(spec.schedules, spec.schedule_count, model->utc, options, spec.anchor_ms,
                                 &job->schedule, &stack_error));
}

struct range_search {
    struct sim *sim;
    const struct state_change *change;
    struct model_job *job;
};

static bool find_range(void *arg, struct bytes key, struct bytes row)
{
    struct range_search *search = arg;
    struct dropped_range range;
    STACK_OK(search->sim, dropped_range_decode(key, row, &range, &stack_error));
    const struct state_change *change = search->change;
    bool is_joined = range.through_ms != 0 && range.first_ms < change->scheduled_ms && /* to an older range */
                     range.last_ms >= change->scheduled_ms && range.reason == change->reason;
    if (range.serial != change->serial || (range.first_ms != change->scheduled_ms && !is_joined))
        return true;
    search->job->ranges[search->job->range_count++] = (struct model_range){
        change->scheduled_ms, range.last_ms, change->count, range.at_least, range.reason == REASON_PAUSED};
    return false;
}

static void due_times_dropped(struct sim *sim, struct node *node, const struct state_change *change)
{
    struct range_search search = {sim, change, model_job_of(sim, change->serial)};
    struct state_view view;
    sim_require(
        sim, search.job != NULL && search.job->range_count < sizeof search.job->ranges / sizeof search.job->ranges[0],
        "stack: dropped slots belong to a job", node);
    uint32_t before = search.job->range_count;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim,
             state_walk_table(&view, STATE_RANGES, (struct bytes){NULL, 0}, false, find_range, &search, &stack_error));
    state_view_end(&view);
    sim_require(sim, search.job->range_count == before + 1, "stack: dropped slots have their row", node);
}

static struct model_run *add_run(struct sim *sim, const struct state_change *change, enum run_trigger trigger,
                                 int64_t due_time_ms)
{
    struct model *model = sim->model;
    struct model_run *run = sim_alloc(sim, sizeof *run);
    struct model_job *job = model_job_of(sim, change->serial);
    sim_require(sim, job != NULL, "stack: a run belongs to a job", NULL);
    *run = (struct model_run){.execution = change->execution,
                              .serial = change->serial,
                              .status = RUN_PENDING,
                              .trigger = trigger,
                              .due_time_ms = due_time_ms,
                              .created_at = model->applied,
                              .next = model->first_run};
    model->first_run = run;
    model->run_count++;
    model->open_count++;
    if (map_put(&model->runs, run->execution.bytes, sizeof run->execution.bytes, run, NULL) != STATUS_OK)
        abort();
    if (trigger == TRIGGER_SCHEDULE || trigger == TRIGGER_CATCHUP)
        add_due_time(job, due_time_ms);
    return run;
}

/* Placement `all`: a due time has at most one run on each node. */
static void check_home(struct sim *sim, const struct model_run *run)
{
    enum { NEWEST = 200 };
    const struct model_run *other = sim->model->first_run;
    bool has_due_time = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
    for (uint32_t i = 0; i < NEWEST && other != NULL && has_due_time; i++, other = other->next)
        sim_require(sim,
                    other == run || other->serial != run->serial || other->due_time_ms != run->due_time_ms ||
                        !other->pinned || other->trigger == TRIGGER_MANUAL || other->is_void ||
                        strcmp(other->node, run->node) != 0,
                    "runs: a slot has one on a node", NULL);
}

static struct model_run *add_open_run(struct sim *sim, const struct state_change *change, const struct open_run *open)
{
    struct model_run *run = add_run(sim, change, open->trigger, open->scheduled_ms);
    rounds_open(sim, run, open);
    if (open->trigger == TRIGGER_NOTIFICATION)
        receiver_open(sim, run, open);
    return run;
}

static struct model_run *add_skipped_run(struct sim *sim, struct node *node, const struct state_change *change)
{
    struct model_run *run = add_run(sim, change, change->trigger, change->scheduled_ms);
    rounds_skipped(sim, node, run, change->reason);
    return run;
}

static void run_changes(struct sim *sim, const struct state_change *change)
{
    struct open_run open;
    struct model_run *run = model_find(sim, &change->execution);
    STACK_OK(sim, open_run_decode(&change->execution, change->row, &open, &stack_error));
    bool is_new = run == NULL;
    if (is_new)
        run = add_open_run(sim, change, &open);
    sim_require(sim, run->status == RUN_PENDING, "runs: one that is over stays over", NULL);
    sim_require(sim, !run->pinned || run->node[0] == '\0' || strcmp(run->node, open.node) == 0,
                "runs: one that is pinned stays on its node", NULL);
    sim_require(sim, open.attempt == run->attempt || open.attempt == run->attempt + 1, "runs: attempts count up", NULL);
    rules_open(sim, run, &open);
    notices_open(sim, &open);
    duties_open(sim, model_job_of(sim, change->serial), run, &open);
    run->attempt = open.attempt;
    run->phase = open.phase;
    run->reason = open.reason;
    run->session = open.session;
    run->pinned = open.pinned;
    memcpy(run->node, open.node, sizeof run->node);
    if (is_new && run->pinned)
        check_home(sim, run);
}

static void run_closes(struct sim *sim, struct node *node, const struct state_change *change)
{
    struct model_run *run = model_find(sim, &change->execution);
    rules_closed(sim, change);
    duties_closed(sim, change);
    sim_require(sim, change->was_open == (run != NULL), "runs: was it open?", NULL);
    if (run == NULL)
        run = add_skipped_run(sim, node, change);
    sim_require(sim, run->status == RUN_PENDING, "runs: one that is over stays over", NULL);
    sim_require(sim, run_status_terminal(change->status), "runs: what closes is terminal", NULL);
    run->status = change->status;
    run->has_lock = false;
    sim->model->open_count--;
    rounds_closed(sim, run, change->reason);
    receiver_closed(sim, run);
}

static void change_one(struct sim *sim, struct node *node, const struct state_change *change)
{
    struct model_job *job = model_job_of(sim, change->serial);
    switch (change->kind) {
    case CHANGE_JOB:
        job_changes(sim, change);
        break;
    case CHANGE_MARKS:
        if (job != NULL && !job->deleted)
            mark_moves(sim, job, change->marks.mark_ms);
        break;
    case CHANGE_OPEN:
        run_changes(sim, change);
        break;
    case CHANGE_CLOSED:
        run_closes(sim, node, change);
        break;
    case CHANGE_DROPPED:
        rules_dropped(sim, change);
        due_times_dropped(sim, node, change);
        break;
    case CHANGE_RESOURCE:
        duties_resource(sim, change->row);
        break;
    case CHANGE_TALLY:
    case CHANGE_EVENT:
    case CHANGE_BACKFILL:
    case CHANGE_HOST:
    case CHANGE_HOST_SETUP:
    case CHANGE_CENSUS:
    case CHANGE_ROLLOUT:
    case CHANGE_HOST_RUN:
    case CHANGE_COPY:
    case CHANGE_CALLS:
    case CHANGE_DEADLINE:
    case CHANGE_HOME:
    case CHANGE_UNFIT_NODES:
    case CHANGE_ROUND:
    case CHANGE_PAUSED_NAME:
    case CHANGE_PLUGIN:
    case CHANGE_HEALTH:
    case CHANGE_ALERT:
    case CHANGE_EARLY_WARNING:
    case CHANGE_RUN_WARNING:
        break;
    case CHANGE_CLOCK:
        sim->model->clock_behind_ms = change->clock_behind_ms;
        break;
    case CHANGE_NODE:
        rules_node(sim, change);
        break;
    case CHANGE_JOB_DELETED:
    case CHANGE_NODE_GONE:
        break;
    }
}

void model_apply(struct sim *sim, struct node *node, const struct blob *blob)
{
    struct bytes command = {blob->entry.data, blob->entry.size};
    sim->model->applied = blob->entry.id.index;
    sim->model->wall_ms = command_wall_of(command);
    sim->model->applied_ms = stack_now(sim, node);
    sim->model->behind_ms = state_last_stamp(node->stack->state) - sim->model->wall_ms;
    sim->model->level = state_feature_level(node->stack->state);
    sim->model->type = command_type_of(command);
    if (command_format_of(command) == COMMAND_FORMAT_TAGGED) /* other commands lack the wall clock */
        follow_clock(sim->model);
    rules_entry(sim, command);
    for (uint32_t i = 0; i < node->stack->changes.count; i++) {
        const struct state_change *change = &node->stack->changes.items[i];
        if (!hosts_take_change(sim, node, change) && !items_take_change(sim, node, change) &&
            !new_items_take_change(sim, node, change))
            change_one(sim, node, change);
    }
    hosts_end_entry(sim, node);
}

/* Each attempt of a run starts at most once in the whole run of the simulator. */
void model_start(struct sim *sim, const struct node *node, const struct id *execution, uint32_t attempt)
{
    struct model_run *run = model_find(sim, execution);
    sim_require(sim, run != NULL, "starts: of a run that was decided", node);
    sim_require(sim, attempt < 128, "starts: attempts are few", node);
    if (run->started[attempt / 64] & UINT64_C(1) << attempt % 64)
        sim_fail(sim, "starts: %s starts attempt %u of a run a second time", node_name(sim, node->id), attempt);
    run->started[attempt / 64] |= UINT64_C(1) << attempt % 64;
    sim->model->starts++;

    const struct model_job *job = model_job_of(sim, run->serial);
    const int starts = __builtin_popcountll(run->started[0]) + __builtin_popcountll(run->started[1]);
    sim_require(sim, job == NULL || (uint32_t)starts <= job->starts_max, "starts: no more than the job has attempts",
                node);
}

void model_free(struct sim *sim)
{
    struct model *model = sim->model;
    for (uint32_t i = 0; i < model->job_count; i++) {
        schedule_free(model->jobs[i].schedule);
        free(model->jobs[i].due_times);
    }
    sim->stats.decided += model->decided;
    sim->stats.runs += model->run_count;
    sim->stats.starts += model->starts;
    sim->stats.stops += model->stops;
    sim->stats.upgraded += model->level == FEATURE_LEVEL;
    map_deinit(&model->runs);
    map_deinit(&model->flow.rounds);
    zone_table_free(model->zones);
    free(model);
}
