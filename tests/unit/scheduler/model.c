/* What must hold for every change, derived from the schedule alone. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "sim.h"

static struct sim_job *job_of(struct sim *sim, uint64_t serial)
{
    for (uint32_t i = 0; i < sim->job_count; i++)
        if (sim->jobs[i].serial == serial)
            return &sim->jobs[i];
    return NULL;
}

/* --- due times --- */

static int compare_instants(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void add_pending(struct sim_job *job, int64_t due_time_ms)
{
    if (job->pending_count == job->pending_capacity) {
        job->pending_capacity = job->pending_capacity ? job->pending_capacity * 2 : 64;
        job->pending = realloc(job->pending, job->pending_capacity * sizeof *job->pending);
        assert_non_null(job->pending);
    }
    job->pending[job->pending_count++] = due_time_ms;
}

static void fail_due_time(const struct sim_job *job, int64_t due_time_ms, const char *what)
{
    char text[TIME_TEXT_SIZE], mark[TIME_TEXT_SIZE];
    time_format(due_time_ms, text);
    time_format(job->mark_ms, mark);
    fail_msg("job %llu: the slot %s %s (the mark stood at %s)", (unsigned long long)job->serial, text, what, mark);
}

/* Under one leadership the clock was set back and forward again, past a due time that was already decided: the first
 * decision counts. */
static bool was_decided_before(const struct sim *sim, const struct sim_job *job, int64_t due_time_ms)
{
    return due_time_ms <= job->passed_ms && sim->proposed_under == job->passed_under &&
           sim->proposed_behind_ms <= job->behind_ms + SIM_TOLERANCE_MS;
}

static int64_t clock_behind(struct sim *sim)
{
    struct state_view view;
    int64_t behind_ms;
    OK(state_view_begin(sim->state, &view, &failure));
    OK(state_get_clock_behind(&view, &behind_ms, &failure));
    state_view_end(&view);
    return behind_ms;
}

/* Each due time in (mark, to_ms] was decided exactly once, and no other due time was decided. */
static void check_due_times(const struct sim *sim, struct sim_job *job, int64_t to_ms)
{
    uint64_t counted[sizeof job->ranges / sizeof job->ranges[0]] = {0};
    uint32_t next = 0;
    int64_t due_time = job->mark_ms;
    const struct sim_range *range = NULL, *spanned = NULL;
    if (job->pending_count > 1)
        qsort(job->pending, job->pending_count, sizeof *job->pending, compare_instants);
    while (job->enabled && job->schedule != NULL && schedule_next(job->schedule, due_time, &due_time) &&
           due_time <= to_ms) {
        uint32_t places = 0;
        if (!allowed_due_time(job, due_time))
            continue;
        range = spanned = NULL;
        for (uint32_t r = 0; r < job->range_count; r++)
            if (due_time >= job->ranges[r].first_ms && due_time <= job->ranges[r].last_ms) {
                counted[r]++;
                if (job->ranges[r].at_least) { /* it may span due times that others count */
                    spanned = &job->ranges[r];
                    continue;
                }
                range = &job->ranges[r];
                places++;
            }
        uint32_t runs = 0;
        for (; next < job->pending_count && job->pending[next] == due_time; next++)
            runs++;
        /* with placement `all` there is one run per node, see check_home */
        places += job->placement == PLACEMENT_ALL && runs > 0 ? 1 : runs;
        if (places == 0 && spanned == NULL && !was_decided_before(sim, job, due_time))
            fail_due_time(job, due_time, "is lost");
        if (places > 1)
            fail_due_time(job, due_time, "was decided twice");
        if (places == 1)
            allowed_decision(sim, job, due_time, range);
        job->due_times++;
    }
    if (next < job->pending_count)
        fail_due_time(job, job->pending[next], "is none of the schedule, or lies beyond the mark");
    for (uint32_t r = 0; r < job->range_count; r++) {
        range = &job->ranges[r];
        if (range->at_least ? range->count > counted[r] : range->count != counted[r])
            fail_msg("a range counts %llu slots and spans %llu", (unsigned long long)range->count,
                     (unsigned long long)counted[r]);
    }
    job->pending_count = job->range_count = 0;
    job->decided_runs = sim->run_count;
}

/* A due time runs again only after a step of more than five minutes, and a fixed time after more than three hours. */
static void check_no_repeat(const struct sim *sim, const struct sim_job *job, int64_t mark_ms)
{
    bool repeats = schedule_repeats_hourly(job->schedule), is_once = schedule_is_once(job->schedule);
    if (!is_once && sim->proposed_behind_ms > (repeats ? 5 * MINUTE : 3 * HOUR))
        return;
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        bool ran = run->status == RUN_PENDING || run->status == RUN_SUCCESS;
        if (run->serial == job->serial && run->trigger != TRIGGER_MANUAL && run->scheduled_ms > mark_ms && ran &&
            job->passed_ms == 0)
            fail_due_time(job, run->scheduled_ms, "has run, and would run again");
    }
}

/* A mark moves back only to the current time, or to a due time that has run. */
static void mark_goes_back(struct sim *sim, struct sim_job *job, int64_t mark_ms)
{
    assert_true(job->enabled && job->pending_count == 0 && job->range_count == 0);
    assert_true(sim->proposed_behind_ms > SIM_TOLERANCE_MS && mark_ms >= sim->proposed_ms);
    check_no_repeat(sim, job, mark_ms);
    job->passed_ms = job->mark_ms;
    job->behind_ms = clock_behind(sim);
    job->passed_under = sim->leadership;
    job->mark_ms = mark_ms;
}

static void mark_moves(struct sim *sim, struct sim_job *job, int64_t mark_ms, bool edited)
{
    if (!edited && mark_ms < job->mark_ms) {
        mark_goes_back(sim, job, mark_ms);
        return;
    }
    int64_t to = mark_ms;
    if (edited &&
        sim->proposed_ms < to) /* the log's time may be ahead of the clock, but due times are due by the clock */
        to = sim->proposed_ms;
    check_due_times(sim, job, to);
    job->mark_ms = mark_ms;
}

/* --- jobs --- */

static void job_changes(struct sim *sim, const struct state_change *change)
{
    struct zone_table *zones = NULL;
    const struct zone *zone = NULL;
    struct job_spec spec;
    struct sim_job *job = job_of(sim, change->serial);
    OK(job_spec_decode(change->serial, change->row, &spec, &failure));
    if (job == NULL) {
        assert_true(sim->job_count < SIM_ROOM);
        job = &sim->jobs[sim->job_count++];
        *job = (struct sim_job){.serial = change->serial, .mark_ms = change->marks.mark_ms};
    } else {
        mark_moves(sim, job, change->marks.mark_ms, job->version != spec.version);
    }
    bool is_counted_anew = (spec.enabled && !job->enabled) || spec.rules.max_runs != job->rules.max_runs;
    if (job->version != spec.version)
        job->edited_ms = sim->real_ms;
    if (is_counted_anew)
        job->counted = job->counted_due_time_ms = 0;
    job->id = spec.id;
    job->rules = spec.rules;
    (void)snprintf(job->name, sizeof job->name, "%s", spec.name);
    (void)snprintf(job->exclude, sizeof job->exclude, "%s",
                   spec.rules.exclude.size > 0 ? (const char *)spec.rules.exclude.data : "");
    (void)snprintf(job->only, sizeof job->only, "%s",
                   spec.rules.only.size > 0 ? (const char *)spec.rules.only.data : "");
    job->version = spec.version;
    memcpy(job->executor, spec.executor, sizeof job->executor);
    job->placement = spec.placement;
    job->concurrency = spec.concurrency;
    job->has_locks = spec.rules.locks.size > 0;
    job->node_tag_count = spec.node_tag_count;
    for (uint32_t i = 0; i < spec.node_tag_count; i++)
        (void)snprintf(job->node_tags[i], sizeof job->node_tags[i], "%s", spec.node_tags[i]);
    job->enabled = spec.enabled;
    job->was_allowed |= spec.concurrency == CONCURRENCY_ALLOW;
    schedule_free(job->schedule);
    job->schedule = NULL;
    assert_true(strcmp(spec.timezone, "UTC") == 0 || strcmp(spec.timezone, SIM_ZONE_LIKE_UTC) == 0);
    static struct zone_table *shared;
    if (shared == NULL) {
        OK(zone_table_new((struct zone_loader){.load = NULL}, &zones, &failure));
        shared = zones;
    }
    OK(zone_table_get(shared, "UTC", &zone, &failure));
    struct schedule_options options = {
        .dst_gap = spec.dst_gap, .dst_overlap = spec.dst_overlap, .day_match = spec.day_match, .job = &spec.id};
    options.from_anchor = spec.rules.start_ms > 0; /* @every counts from start_at */
    OK(schedule_parse(spec.schedules, spec.schedule_count, zone, options,
                      spec.rules.start_ms > 0 ? spec.rules.start_ms : spec.anchor_ms, &job->schedule, &failure));
}

static void job_is_deleted(struct sim *sim, const struct state_change *change)
{
    struct sim_job *job = job_of(sim, change->serial);
    assert_non_null(job);
    mark_moves(sim, job, sim->proposed_ms > change->marks.mark_ms ? sim->proposed_ms : change->marks.mark_ms, true);
    job->deleted = true;
    job->enabled = false;
}

static void marks_change(struct sim *sim, const struct state_change *change)
{
    struct sim_job *job = job_of(sim, change->serial);
    assert_non_null(job);
    if (job->deleted)
        return;
    mark_moves(sim, job, change->marks.mark_ms, false);
}

static void due_times_dropped(struct sim *sim, const struct state_change *change)
{
    struct sim_job *job = job_of(sim, change->serial);
    struct state_view view;
    struct table_rows rows;
    bool found = false;
    assert_non_null(job);
    assert_true(job->range_count < sizeof job->ranges / sizeof job->ranges[0]);
    OK(state_view_begin(sim->state, &view, &failure));
    OK(table_rows_load(&view, STATE_RANGES, &rows, &failure));
    for (uint32_t i = 0; i < rows.count && !found; i++) {
        struct dropped_range range;
        OK(dropped_range_decode(rows.items[i].key, rows.items[i].row, &range, &failure));
        bool is_exact = range.first_ms == change->scheduled_ms;
        bool is_joined = range.through_ms != 0 && range.first_ms < change->scheduled_ms && /* to an older range */
                         range.last_ms >= change->scheduled_ms && range.reason == change->reason;
        found = range.serial == change->serial && (is_exact || is_joined);
        if (!found)
            continue;
        assert_int_equal(range.reason, change->reason);
        assert_true(is_exact ? range.count == change->count : range.count > change->count);
        job->last_range = (struct sim_range){range.first_ms, range.last_ms, range.count, range.at_least, range.reason};
        job->ranges[job->range_count++] =
            (struct sim_range){change->scheduled_ms, range.last_ms, change->count, range.at_least, range.reason};
    }
    table_rows_free(&rows);
    state_view_end(&view);
    assert_true(found);
    job->dropped[change->reason] += change->count;
    job->range_total++;
}

/* --- runs --- */

static struct sim_run *add_run(struct sim *sim, const struct state_change *change, enum run_trigger trigger,
                               int64_t scheduled_ms)
{
    struct sim_run *run = calloc(1, sizeof *run);
    struct sim_job *job = job_of(sim, change->serial);
    assert_non_null(run);
    assert_non_null(job);
    *run = (struct sim_run){.execution = change->execution,
                            .serial = change->serial,
                            .trigger = trigger,
                            .scheduled_ms = scheduled_ms,
                            .created_ms = sim_now(sim),
                            .real_ms = sim->proposed_real_ms,
                            .status = RUN_PENDING};
    if (sim->run_count == sim->run_capacity) {
        sim->run_capacity = sim->run_capacity ? sim->run_capacity * 2 : 256;
        sim->runs = realloc(sim->runs, sim->run_capacity * sizeof(struct sim_run *));
        assert_non_null(sim->runs);
    }
    sim->runs[sim->run_count++] = run;
    OK(map_put(&sim->runs_by_id, run->execution.bytes, sizeof run->execution.bytes, run, NULL));
    if (trigger == TRIGGER_SCHEDULE || trigger == TRIGGER_CATCHUP)
        add_pending(job, scheduled_ms);
    return run;
}

/* Whether both runs can be on one node. Then they must not be active at the same time. */
static bool share_turns(const struct sim_run *a, const struct sim_run *b)
{
    bool apart = a->pinned && b->pinned && a->node[0] != '\0' && b->node[0] != '\0' && strcmp(a->node, b->node) != 0;
    return !apart;
}

static void check_overlap(struct sim *sim, const struct sim_job *job, const struct sim_run *run)
{
    if (sim->forced || job == NULL || job->was_allowed || run->phase == PHASE_WAITING)
        return;
    for (uint32_t i = sim->run_count; i-- > 0 && sim->run_count - i < 2000;) {
        const struct sim_run *other = sim->runs[i];
        if (other != run && other->serial == job->serial && other->status == RUN_PENDING &&
            other->phase != PHASE_WAITING)
            assert_false(share_turns(run, other));
    }
}

/* Placement `all`: a due time has at most one run on each node. */
static void check_home(const struct sim *sim, const struct sim_job *job, const struct sim_run *run)
{
    if (!run->pinned || job == NULL || run->trigger == TRIGGER_MANUAL)
        return;
    for (uint32_t i = job->decided_runs; i < sim->run_count; i++) {
        const struct sim_run *other = sim->runs[i];
        if (other != run && other->serial == run->serial && other->scheduled_ms == run->scheduled_ms)
            assert_string_not_equal(other->node, run->node);
    }
}

static bool carries(const struct node_row *row, const char *tag)
{
    uint32_t i = 0;
    while (i < row->tag_count && strcmp(row->tags[i], tag) != 0)
        i++;
    return i < row->tag_count;
}

static void node_changes(struct sim *sim, const struct state_change *change)
{
    struct node_row row;
    OK(node_row_decode(change->row, &row, &failure));
    for (struct sim_node *node = sim->nodes; node < sim->nodes + sim->node_count; node++)
        if (strcmp(node->name, row.name) == 0)
            node->row = row;
}

static void check_placement(struct sim *sim, const struct open_run *open, bool was_pinned)
{
    const struct sim_job *job = job_of(sim, open->serial);
    const struct sim_node *node = sim->nodes;
    if (sim->haunted || job == NULL || job->deleted)
        return;
    while (strcmp(node->name, open->node) != 0)
        assert_true(++node < sim->nodes + sim->node_count);
    assert_string_equal(node->row.executors[0], open->executor);
    if (was_pinned)
        return; /* it stays on that node, whatever the job's placement is */
    if (job->placement == PLACEMENT_LEADER)
        assert_string_equal(open->node, sim->config.node_id);
    for (uint32_t i = 0; i < job->node_tag_count; i++)
        assert_true(carries(&node->row, job->node_tags[i]));
}

static void run_changes(struct sim *sim, const struct state_change *change)
{
    struct open_run open;
    OK(open_run_decode(&change->execution, change->row, &open, &failure));
    struct sim_run *run = sim_find(sim, &change->execution);
    bool is_new = run == NULL;
    if (is_new) {
        run = add_run(sim, change, open.trigger, open.scheduled_ms);
        run->pinned = open.pinned;
        sim->open_count++;
        allowed_begins(sim, job_of(sim, change->serial), run);
    }
    assert_int_equal(open.pinned, run->pinned);
    if (run->pinned && run->node[0] != '\0')
        assert_string_equal(open.node, run->node);
    assert_int_equal(run->status, RUN_PENDING);
    assert_true(open.attempt == run->attempt || open.attempt == run->attempt + 1);
    allowed_starts(sim, job_of(sim, change->serial), run, &open);
    if (open.attempt > run->attempt && open.node[0] != '\0') { /* a run that reports by HTTP has no node */
        run->assigned_ms = sim_now(sim);
        check_placement(sim, &open, run->pinned && run->node[0] != '\0');
    }
    bool new_phase = run->phase != open.phase;
    run->phase = open.phase;
    run->attempt = open.attempt;
    run->reason = open.reason;
    run->cancel = open.cancel;
    run->session = open.session;
    run->next_attempt_ms = open.next_attempt_ms;
    memcpy(run->node, open.node, sizeof run->node);
    if (new_phase)
        check_overlap(sim, job_of(sim, change->serial), run);
    if (is_new)
        check_home(sim, job_of(sim, change->serial), run);
    sim_attempt_seen(sim, run);
}

static void run_closes(struct sim *sim, const struct state_change *change)
{
    struct sim_run *run = sim_find(sim, &change->execution);
    assert_int_equal(change->was_open, run != NULL);
    if (run == NULL)
        run = add_run(sim, change, change->trigger, change->scheduled_ms);
    else
        sim->open_count--;
    assert_int_equal(run->status, RUN_PENDING);
    assert_true(run_status_terminal(change->status));
    run->locks_size = 0;
    run->status = change->status;
    run->reason = change->reason;
    run->ended_ms = sim_now(sim);
    if (change->status == RUN_SKIPPED)
        job_of(sim, change->serial)->skipped[change->reason]++;
    if (change->reason == REASON_MISSED || change->reason == REASON_CATCHUP_LIMIT)
        job_of(sim, change->serial)->counted--; /* it waited for its node in vain, and never ran */
}

void model_change(struct sim *sim, const struct state_change *change)
{
    switch (change->kind) {
    case CHANGE_JOB:
        job_changes(sim, change);
        break;
    case CHANGE_JOB_DELETED:
        job_is_deleted(sim, change);
        break;
    case CHANGE_MARKS:
        marks_change(sim, change);
        break;
    case CHANGE_OPEN:
        run_changes(sim, change);
        break;
    case CHANGE_CLOSED:
        run_closes(sim, change);
        break;
    case CHANGE_DROPPED:
        due_times_dropped(sim, change);
        break;
    case CHANGE_RESOURCE:
        allowed_resource(sim, change->row);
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
    case CHANGE_CLOCK:
    case CHANGE_HEALTH:
    case CHANGE_ALERT:
    case CHANGE_EARLY_WARNING:
    case CHANGE_RUN_WARNING:
        break;
    case CHANGE_NODE:
    case CHANGE_NODE_GONE:
        node_changes(sim, change);
        break;
    }
}

void model_free(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->run_count; i++)
        free(sim->runs[i]);
    free(sim->runs);
    for (uint32_t i = 0; i < sim->job_count; i++) {
        schedule_free(sim->jobs[i].schedule);
        free(sim->jobs[i].pending);
    }
    map_deinit(&sim->runs_by_id);
    allowed_free(sim);
}
