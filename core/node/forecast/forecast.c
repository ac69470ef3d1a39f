/* Chooses the jobs that a query asks for, and simulates their groups. */
#include "node/forecast/forecast.h"

#include <stdlib.h>
#include <string.h>

#include "node/forecast/forecast_internal.h"
#include "model/scope.h"
#include "state/resources/team.h"
#include "lib/base/messages/cause.h"

enum {
    WORK_MAX = 300 * 1000 * 1000,      /* about half a minute */
    FREQUENT_EVENTS = 2 * 1000 * 1000, /* that all jobs share */
    FREQUENT_EVENTS_MIN = 200,         /* of one job */
};

struct making {
    const struct forecast_query *query;
    struct forecast_model model;
    struct forecast_hosts hosts;
    struct teams teams;
    const struct team *team; /* NULL: any */
    struct scope tagged;     /* for the name of a team that is only a tag; otherwise all jobs */
    uint64_t job, pipeline;  /* serials; 0: any */
};

/* --- filters --- */

static enum status find_job(struct making *making, const char *name, uint64_t *ret)
{
    struct forecast_model *m = &making->model;
    struct id id;
    struct job_row row = {.serial = 0};
    enum status status = STATUS_OK;
    if (name != NULL &&
        !(status = scope_lookup(m->view, (struct bytes){name, strlen(name)}, m->asker->scope, &id, m->err)))
        status = state_get_job(m->view, &id, &row, m->err);
    *ret = row.serial;
    return status;
}

static enum status no_team(const struct making *making)
{
    return error_set_cause(making->model.err, STATUS_NOT_FOUND, "not_found", SUBJECT("team", making->query->team),
                           "there is no team \"%s\"", making->query->team);
}

static enum status find_team(struct making *making, const char *name)
{
    struct forecast_model *m = &making->model;
    const enum status status = teams_load(&making->teams, m->view, m->err);
    making->team = status ? NULL : teams_get(&making->teams, name);
    if (making->team != NULL && !scopes_are_nested(&making->team->scope, m->asker->scope))
        making->team = NULL;
    if (status || making->team != NULL || scope_add_tag(&making->tagged, "team", name))
        return status;
    return no_team(making);
}

static enum status read_filters(struct making *making)
{
    const struct forecast_query *query = making->query;
    enum status status = find_job(making, query->job, &making->job);
    if (status || (status = find_job(making, query->pipeline, &making->pipeline)) ||
        (query->team != NULL && (status = find_team(making, query->team))))
        return status;
    if (query->hosts.size > 0 || query->has_cron_lines)
        status = forecast_hosts_load(&making->hosts, &making->model, query->hosts);
    if (!status && query->hosts.size > 0 && making->hosts.count == 0)
        return error_set_cause(making->model.err, STATUS_NOT_FOUND, "no_host_matches",
                               SUBJECT("host", texts_next(query->hosts, NULL)), "no host matches \"%s\"",
                               texts_next(query->hosts, NULL));
    return status;
}

static bool runs_on_hosts(struct making *making, const struct job_spec *spec)
{
    for (uint32_t i = 0; spec->rules.hosts.size > 0 && i < making->hosts.count && making->model.work <= WORK_MAX; i++)
        if (forecast_host_runs(&making->model, &making->hosts.items[i], spec))
            return true;
    return false;
}

static bool shows_cron_lines(const struct making *making)
{
    return making->query->has_cron_lines && making->query->team == NULL && making->job + making->pipeline == 0;
}

static bool wants_job(void *arg, const struct job_spec *spec)
{
    struct making *making = arg;
    struct state_view *view = making->model.view;
    const bool wants_any =
        making->job == 0 && !(spec->rules.watched && shows_cron_lines(making)); /* it is such a line */
    return (wants_any || making->job == spec->serial) &&
           (making->query->hosts.size == 0 || runs_on_hosts(making, spec)) &&
           scope_has_job(view, spec->serial, making->model.asker->scope) &&
           scope_has_job(view, spec->serial, &making->tagged) &&
           (making->team == NULL || teams_of_job(&making->teams, view, spec->serial) == making->team);
}

static void keep_pipeline(struct forecast_model *m, uint64_t serial)
{
    const struct forecast_member *step = forecast_model_find(m, serial);
    for (uint32_t i = 0; i < m->count; i++)
        m->members[i].is_wanted &= step != NULL && m->members[i].pipeline == step->pipeline;
}

/* --- the forecast --- */

static enum status simulate_group(struct forecast_model *m, uint32_t first, const struct forecast_span *span)
{
    struct forecast_group group;
    enum status status = forecast_group_load(&group, m, first, BEFORE);
    if (!status)
        status = forecast_simulate(&group, span);
    for (uint32_t i = 0; i < group.count && !status; i++)
        if (group.jobs[i].is_shown)
            forecast_tally_job(span->tally, &group.jobs[i]);
    forecast_group_deinit(&group);
    return status;
}

static enum status simulate_all(struct making *making, struct forecast *f)
{
    const struct forecast_query *query = making->query;
    struct forecast_model *m = &making->model;
    if (making->pipeline != 0)
        keep_pipeline(m, making->pipeline);
    const uint32_t jobs = forecast_model_count_wanted(m);
    const int64_t days = later(1, (f->until_ms - f->now_ms + DAY_MS - 1) / DAY_MS);
    if (jobs == 0 && !scope_is_all(&making->tagged) && query->hosts.size + making->job + making->pipeline == 0)
        return no_team(making);
    if (jobs * days > FORECAST_JOB_DAYS_MAX && !query->counts_due_times)
        return error_set(
            m->err, STATUS_INVALID,
            "a forecast of so many jobs can reach at most %s ahead; choose a shorter time, a host, a team or a pipeline",
            WORDS(words_count, FORECAST_JOB_DAYS_MAX / jobs, "day"));
    const struct forecast_span span = {
        f->from_ms, f->until_ms,
        (uint32_t)later(FREQUENT_EVENTS_MIN, (query->counts_due_times ? 0 : FREQUENT_EVENTS) / (jobs + 1)), f};
    enum status status = m->work > m->work_max ? STATUS_TOO_LARGE : STATUS_OK;
    for (uint32_t i = 0; i < m->count && !status; i++)
        status = m->members[i].has_wanted ? simulate_group(m, i, &span) : STATUS_OK;
    if (!status && shows_cron_lines(making))
        status = forecast_cron_lines(m, &making->hosts, &span);
    if (status == STATUS_TOO_LARGE)
        return error_set(m->err, STATUS_INVALID,
                         "this forecast takes too long; choose a shorter time, a host, a team or a pipeline");
    return !status && f->lacks_memory ? error_no_memory(m->err) : status;
}

static struct forecast *forecast_new(const struct forecast_query *query)
{
    struct forecast *f = malloc(sizeof *f);
    if (f == NULL)
        return NULL;
    *f = (struct forecast){.now_ms = query->asker.now_ms,
                           .from_ms = query->from_ms,
                           .until_ms = query->until_ms,
                           .step_ms = query->step_ms,
                           .limit = query->limit,
                           .step_count = (uint32_t)((query->until_ms - query->from_ms - 1) / query->step_ms + 1),
                           .item_until_ms = NEVER,
                           .checked_until_ms = NEVER};
    map_init(&f->lock_names);
    if ((f->steps = calloc(f->step_count, sizeof *f->steps)) != NULL)
        return f;
    forecast_free(f);
    return NULL;
}

enum status forecast_make(struct state_view *view, const struct forecast_query *query, struct forecast **ret,
                          struct error *err)
{
    assert(query->from_ms < query->until_ms && query->step_ms > 0 && FORECAST_STEP_MS_MAX % query->step_ms == 0);
    struct making making = {.query = query,
                            .model = {.view = view,
                                      .err = err,
                                      .asker = &query->asker,
                                      .counts_due_times = query->counts_due_times,
                                      .work_max = query->counts_due_times ? UINT64_MAX : WORK_MAX}};
    struct forecast *f = forecast_new(query);
    enum status status = f != NULL ? read_filters(&making) : error_no_memory(err);
    making.model.one_job = making.job != 0 ? making.job : making.pipeline;
    if (!status && !(status = forecast_model_load(&making.model, wants_job, &making)))
        status = simulate_all(&making, f);
    forecast_model_deinit(&making.model);
    forecast_hosts_deinit(&making.hosts);
    teams_deinit(&making.teams);
    if (status)
        forecast_free(f);
    else
        *ret = f;
    return status;
}

void forecast_free(struct forecast *f)
{
    char *name;
    if (f == NULL)
        return;
    for (struct forecast_subject *next; f->subjects != NULL; f->subjects = next) {
        next = f->subjects->next;
        free(f->subjects);
    }
    for (uint32_t cursor = 0; (name = map_next(&f->lock_names, &cursor)) != NULL;)
        free(name);
    for (uint32_t i = 0; i < f->conflict_count; i++)
        free(f->conflicts[i].text);
    map_deinit(&f->lock_names);
    free(f->conflicts);
    free(f->frequent);
    free(f->items);
    free(f->steps);
    free(f);
}
