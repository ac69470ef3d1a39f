#include "node/api/request/planned_stop.h"

#include <assert.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "lib/schedule/schedule.h"
#include "model/lookup.h"
#include "model/scope.h"
#include "node/api/request/context.h"
#include "state/homes/failover.h"
#include "state/hosts/match.h"
#include "state/level.h"
#include "state/nodes/match.h"
#include "state/problems/counting.h"
#include "state/rounds/conditions.h"
#include "state/scheduler/index/counting.h"
#include "state/scheduler/index/rare_jobs.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

enum { JOBS_NAMED_MAX = 10, RARE_JOBS_NAMED_MAX = 50, JOBS_READ_MAX = 5000, CHECKS_MAX = 1500 };
/* A drain has no stated end. Work that is due later is no reason for a warning, and still becomes a problem. */
enum { DRAIN_EXPECTED_MS = 7 * 24 * 3600 * 1000 };

struct stop {
    const struct change *change;
    struct state_view *view;
    struct pause_table *pauses; /* one of these three is set */
    const struct host_row *host;
    const struct node_row *node;
    int64_t from_ms, until_ms;
    struct warnings *warnings;
    uint32_t read;
    uint32_t checks;         /* the costly ones: of a job's tags, its links or its schedule */
    uint32_t other_warnings; /* that the list had before */
    struct error *err;
};

static bool is_in_pause(struct stop *stop, uint64_t serial)
{
    stop->checks++;
    struct job_label label;
    state_get_label(stop->view, serial, &label);
    const bool is_found = pause_table_find(stop->pauses, &label, stop->from_ms, NULL);
    job_label_deinit(&label);
    return is_found;
}

/* A job that can move to another machine loses nothing in a drain. */
static bool is_stopped(struct stop *stop, const struct job_spec *job)
{
    const bool is_on_hosts = job_runs_on_hosts(&job->rules);
    if (stop->pauses != NULL) {
        const bool only_waits = job->rules.every_run_counts && !spec_has_schedule(job);
        return !only_waits && is_in_pause(stop, job->serial);
    }
    if (stop->node != NULL) {
        const bool is_on_all_nodes = !is_on_hosts && job->placement == PLACEMENT_ALL;
        return is_on_all_nodes && node_is_selected(stop->node, job, NULL);
    }

    assert(stop->host != NULL);
    const bool is_assigned = is_on_hosts && !job->rules.is_autonomous;
    if (!is_assigned || stop->host->is_ephemeral)
        return false;
    const bool is_bound = job->rules.on_all_hosts || job_named_host(&job->rules) != NULL;
    return is_bound && host_matches(stop->host, job);
}

static bool is_spent(const struct stop *stop)
{
    return stop->read >= JOBS_READ_MAX || stop->checks >= CHECKS_MAX;
}

static bool may_be_due(struct stop *stop, const struct job_spec *job)
{
    if (!job->enabled || !spec_has_schedule(job))
        return false;

    stop->checks++;
    struct schedule *schedule = NULL;
    struct error ignored; /* In doubt there is a warning. */
    if (scheduler_compile(stop->change->api->config.scheduler, job, &schedule, &ignored) != STATUS_OK)
        return true;

    int64_t due_ms = 0;
    const bool has_next = schedule_next(schedule, later(stop->from_ms, job->rules.start_ms) - 1, &due_ms);
    schedule_free(schedule);
    const bool has_ended = job->rules.end_ms != 0 && due_ms > job->rules.end_ms;
    const bool is_due = has_next && !has_ended && due_ms < stop->until_ms;
    return is_due || spec_counts_from_end(job);
}

/* A step is due if a schedule above it is. If that job is in the pause too, its warning stands for the step. */
static enum status find_if_due(struct stop *stop, const struct job_spec *job, bool *ret)
{
    *ret = may_be_due(stop, job);

    struct link_walk above;
    enum status status = STATUS_OK;
    link_walk_init(&above, stop->view, &parents_table, job->serial, stop->err);
    while (status == STATUS_OK && !*ret && link_walk_next(&above)) {
        struct job_spec source;
        stop->read++;
        status = state_get_spec(stop->view, above.to, &source, stop->err);
        if (status == STATUS_OK && may_be_due(stop, &source))
            *ret = stop->pauses == NULL || !is_in_pause(stop, above.to);
        *ret |= is_spent(stop); /* In doubt there is a warning. */
    }
    return link_walk_end(&above, status);
}

static enum status find_if_deadline_waits(const struct stop *stop, const struct job_spec *job, bool *ret)
{
    *ret = false;
    if (stop->pauses == NULL)
        return STATUS_OK;

    *ret = job->rules.deadline != 0 && job->rules.ping_grace_ms == 0;
    if (*ret)
        return STATUS_OK;
    return job_has_deadline_below(stop->view, job->serial, ret, stop->err);
}

static enum status warn_of_job(struct stop *stop, uint64_t serial)
{
    struct job_spec job;
    stop->read++;
    TRY(state_get_spec(stop->view, serial, &job, stop->err));
    if (!job.enabled)
        return STATUS_OK;
    if (!is_stopped(stop, &job) || !scope_has_job(stop->view, serial, &stop->change->caller->scope))
        return STATUS_OK;

    bool counts = false, has_deadline = false, is_due = false;
    stop->checks++;
    TRY(job_work_counts(stop->view, serial, stop->pauses != NULL, &counts, stop->err));
    TRY(find_if_deadline_waits(stop, &job, &has_deadline));
    if (counts || has_deadline)
        TRY(find_if_due(stop, &job, &is_due));
    if (!is_due)
        return STATUS_OK;

    if (!counts) {
        warnings_add_about(stop->warnings, "drops_counted_work", "", SUBJECT("job", job.name),
                           "%s has %s, and does not make up for a due time in the pause; to run it afterwards: "
                           "chronosctl job trigger %s",
                           job.name, job.rules.deadline != 0 ? "a deadline" : "a step with a deadline", job.name);
        return STATUS_OK;
    }

    const bool may_catch_up = stop->pauses == NULL && job_waits_for_machine(&job);
    warnings_add_about(stop->warnings, "drops_counted_work", "", SUBJECT("job", job.name),
                       "no later run of %s makes up for a due time in the %s, so that becomes a problem%s; afterwards: "
                       "chronosctl problem list",
                       job.name, stop->pauses != NULL ? "pause" : "drain",
                       may_catch_up ? " if the drain outlasts failover_after" : "");
    return STATUS_OK;
}

static bool ends_at_limit(const struct stop *stop)
{
    if (!is_spent(stop) && stop->warnings->count - stop->other_warnings < JOBS_NAMED_MAX)
        return false;

    warnings_add(stop->warnings, "drops_counted_work", "",
                 "not all jobs were checked; each dropped due time of a one-off job or of every_run_counts becomes a "
                 "problem");
    return true;
}

static enum status warn_of_linked(struct stop *stop, const struct row_table *links, uint64_t serial)
{
    struct link_walk walk;
    enum status status = STATUS_OK;
    link_walk_init(&walk, stop->view, links, serial, stop->err);
    while (status == STATUS_OK && link_walk_next(&walk) && !ends_at_limit(stop))
        if (walk.is_new)
            status = or_absent(warn_of_job(stop, walk.to));
    return link_walk_end(&walk, status);
}

/* The steps below a one-off job count, too. A pause also harms a step through the jobs above it. */
static enum status warn_of_pipeline(struct stop *stop, uint64_t serial)
{
    TRY(warn_of_job(stop, serial));

    struct job_spec job;
    TRY(state_get_spec(stop->view, serial, &job, stop->err));
    if (spec_is_one_off(&job))
        TRY(warn_of_linked(stop, &children_table, serial));
    if (stop->pauses != NULL && job.rules.depends_count > 0)
        TRY(warn_of_linked(stop, &parents_table, serial));
    return STATUS_OK;
}

static enum status warn_of_all(struct stop *stop)
{
    const struct scheduler *scheduler = stop->change->api->config.scheduler;
    for (uint32_t cursor = 0;;) {
        const uint64_t serial = scheduler_next_counting_job(scheduler, stop->pauses != NULL, &cursor);
        if (serial == 0 || ends_at_limit(stop))
            return STATUS_OK;
        TRY(or_absent(warn_of_pipeline(stop, serial)));
    }
}

/* Most jobs have nothing to lose in a pause, and this finds out without a costly check. */
static enum status find_if_exposed(const struct stop *stop, uint64_t serial, bool *ret)
{
    struct job_marks marks;
    struct job_spec job;
    TRY(state_get_marks(stop->view, serial, &marks, stop->err));
    TRY(state_get_spec(stop->view, serial, &job, stop->err));

    const bool is_in_pipeline = (marks.flags & MARKS_HAS_DEPENDENTS) != 0 || job.rules.depends_count > 0;
    *ret = is_in_pipeline || job.rules.every_run_counts || job.rules.deadline != 0 || spec_is_one_off(&job);
    return STATUS_OK;
}

/* warn_of_job checks the caller's scope. */
static enum status warn_of_name(struct stop *stop, const char *name)
{
    struct id id;
    struct job_row job;
    TRY(job_lookup(stop->view, (struct bytes){name, strlen(name)}, &id, stop->err));
    TRY(state_get_job(stop->view, &id, &job, stop->err));

    bool is_exposed = false;
    TRY(find_if_exposed(stop, job.serial, &is_exposed));
    return is_exposed ? warn_of_job(stop, job.serial) : STATUS_OK;
}

/* --- jobs that are rarely due --- */

/* Warns if the pause covers the job, unless its work counts anyway. *ret_is_paused: it covers the job. */
static enum status warn_of_rare_job(struct stop *stop, uint64_t serial, int64_t due_ms, bool *ret_is_paused)
{
    *ret_is_paused = is_in_pause(stop, serial);
    if (!*ret_is_paused || !scope_has_job(stop->view, serial, &stop->change->caller->scope))
        return STATUS_OK;

    bool counts = false;
    struct job_spec job;
    TRY(job_work_counts(stop->view, serial, false, &counts, stop->err));
    TRY(state_get_spec(stop->view, serial, &job, stop->err));
    const bool is_intended = job_is_paused_by_name(stop->change->api->config.scheduler, serial, due_ms);
    if (counts || is_intended || !job.enabled)
        return STATUS_OK;

    char time[TIME_TEXT_SIZE];
    time_format(due_ms, time);
    warnings_add_about(
        stop->warnings, "drops_rare_run", "", SUBJECT("job", job.name),
        "%s loses its run of %.10s %.5s UTC, and is not due again within four days, so that becomes a problem; afterwards: chronosctl retry %s",
        job.name, time, time + 11, job.name);
    return STATUS_OK;
}

/* A pause by tag may cover only some steps of the job. */
static enum status warn_of_rare_pipeline(struct stop *stop, uint64_t serial, int64_t due_ms)
{
    bool is_paused = false;
    TRY(warn_of_rare_job(stop, serial, due_ms, &is_paused));

    struct link_walk below;
    enum status status = STATUS_OK;
    link_walk_init(&below, stop->view, &children_table, serial, stop->err);
    while (status == STATUS_OK && !is_paused && !is_spent(stop) && link_walk_next(&below))
        if (below.is_new)
            status = or_absent(warn_of_rare_job(stop, below.to, due_ms, &is_paused));
    return link_walk_end(&below, status);
}

static enum status warn_of_rare_jobs(struct stop *stop)
{
    if (cluster_feature_level(stop->change->api->config.cluster) < LEVEL_OWED_WORK)
        return STATUS_OK;

    /* A pause without an end is expected to last as long as a drain. */
    struct rare_job_search search = {.from_ms = stop->from_ms, .until_ms = stop->until_ms};
    if (stop->until_ms == INT64_MAX)
        search.until_ms = stop->from_ms + DRAIN_EXPECTED_MS;

    const uint32_t other_warnings = stop->warnings->count;
    stop->read = stop->checks = 0;
    for (int64_t due_ms = 0; !search.is_incomplete;) {
        const uint64_t serial = scheduler_next_rare_job(stop->change->api->config.scheduler, &search, &due_ms);
        if (serial == 0)
            break;
        search.is_incomplete = is_spent(stop) || stop->warnings->count - other_warnings >= RARE_JOBS_NAMED_MAX;
        if (!search.is_incomplete)
            TRY(or_absent(warn_of_rare_pipeline(stop, serial, due_ms)));
    }

    if (search.is_incomplete)
        warnings_add(
            stop->warnings, "drops_rare_run", "",
            "not all jobs were checked; a dropped due time becomes a problem if its job is not due again within four days");
    return STATUS_OK;
}

/* --- the stops --- */

static enum status warn_of_paused(struct stop *stop, struct bytes document)
{
    const enum status status = pause_table_put(stop->pauses, "new", &(struct resource_row){.document = document});
    const struct pause *pause = pause_table_get(stop->pauses, "new");
    if (status != STATUS_OK || pause == NULL)
        return error_no_memory(stop->err);

    stop->until_ms = pause->until_ms;
    if (pause->from_ms > stop->from_ms)
        stop->from_ms = pause->from_ms;
    if (!pause->is_named) {
        TRY(warn_of_all(stop));
        return warn_of_rare_jobs(stop);
    }

    for (uint32_t i = 0; i < pause->name_count && !ends_at_limit(stop); i++)
        TRY(or_absent(warn_of_name(stop, pause->names[i]->text)));
    return STATUS_OK;
}

static struct stop stop_of(const struct change *change, struct state_view *view, struct warnings *warnings,
                           struct error *err)
{
    return (struct stop){.change = change,
                         .view = view,
                         .from_ms = change->now_ms,
                         .until_ms = change->now_ms + DRAIN_EXPECTED_MS,
                         .other_warnings = warnings->count,
                         .warnings = warnings,
                         .err = err};
}

enum status planned_stop_warn_of_pause(const struct change *change, struct state_view *view, struct bytes document,
                                       struct warnings *warnings, struct error *err)
{

    struct stop stop = stop_of(change, view, warnings, err);
    stop.pauses = pause_table_new();
    if (stop.pauses == NULL)
        return error_no_memory(err);

    const enum status status = warn_of_paused(&stop, document);
    pause_table_unref(stop.pauses);
    return status;
}

void planned_stop_warn_of_one_off(const struct change *change, const struct job_spec *job, struct bytes document,
                                  struct warnings *warnings)
{
    if (!job->enabled || !spec_is_one_off(job) || job->rules.ping_grace_ms > 0)
        return;

    struct scheduler *scheduler = change->api->config.scheduler;
    struct pause_table *pauses = scheduler_pause_table(scheduler);
    struct schedule *schedule = NULL;
    struct error ignored; /* The parser of the job has checked its schedule. */
    if (pauses == NULL || scheduler_compile(scheduler, job, &schedule, &ignored) != STATUS_OK)
        return;

    struct job_label label;
    bool is_paused = false;
    job_label_of_document(document, &label);
    for (int64_t due_ms = change->now_ms; !is_paused && schedule_next(schedule, due_ms, &due_ms);) {
        is_paused = pause_table_find(pauses, &label, due_ms, NULL);
        if (job->rules.max_runs == 1)
            break;
    }
    job_label_deinit(&label);
    schedule_free(schedule);

    /* As advice, it stops no deployment that pauses its jobs. */
    if (is_paused)
        warnings_put(
            warnings, &(struct warning){.code = "drops_counted_work", .field = "/schedule", .is_advice = true},
            "is due during a pause, so the job does not run then; choose a later time, or end the pause before");
}

enum status planned_stop_warn_of_host(struct change *change, struct state_view *view, const struct host_row *host,
                                      struct error *err)
{

    struct stop stop = stop_of(change, view, &change->warnings, err);
    stop.host = host;
    return warn_of_all(&stop);
}

enum status planned_stop_warn_of_node(struct change *change, struct state_view *view, const struct node_row *node,
                                      struct error *err)
{

    struct stop stop = stop_of(change, view, &change->warnings, err);
    stop.node = node;
    return warn_of_all(&stop);
}
