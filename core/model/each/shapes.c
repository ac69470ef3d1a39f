/* Checks and describes the shape of fan-outs; see shapes.h. */
#include "model/each/shapes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/scope.h"
#include "state/jobs/selection.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

struct shown_name {
    char text[JOB_NAME_TEXT_SIZE];
};

static struct shown_name name_of(struct state_view *view, const struct scope *scope, uint64_t serial)
{
    struct shown_name name = {"another job"};
    struct job_spec spec;
    struct error ignored; /* the job stays unnamed */
    const bool is_visible = scope == NULL || scope_has_job(view, serial, scope);
    if (is_visible && state_get_spec(view, serial, &spec, &ignored) == STATUS_OK)
        memcpy(name.text, spec.name, sizeof name.text);
    return name;
}

enum status fan_out_find_source(struct state_view *view, const struct job_spec *spec, struct job_row *ret,
                                const char **ret_output, struct error *err)
{
    const char *use = texts_next(spec->rules.list_output, NULL);
    const char *dot = use != NULL ? strrchr(use, '.') : NULL;
    struct id id;
    if (dot == NULL || !id_parse(JOB_ID_PREFIX, use, (size_t)(dot - use), &id))
        return STATUS_NOT_FOUND;

    *ret_output = dot + 1;
    return state_get_job(view, &id, ret, err);
}

enum status fan_out_find_above(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err)
{
    enum status status = STATUS_OK;
    struct rows rows = rows_of(view, KEY(&parents_table, serial), err);
    *ret = 0;
    while (status == STATUS_OK && *ret == 0 && rows_next_key(&rows))
        status = state_find_fan_out(view, key_number(&rows.key, 1), ret, err);
    return rows_end(&rows, status);
}

/* --- the rules --- */

#define NAME(serial) name_of(c->view, c->scope, serial).text

__attribute__((format(printf, 4, 5))) static enum status refuse(struct fan_out_check *c, uint64_t serial,
                                                                const char *field, const char *format, ...)
{
    char message[ERROR_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);

    c->refused = serial;
    return error_set_field(c->err, STATUS_INVALID, field, "%s", message);
}

/* Each set of a first job has its own round, so no step can wait for all sets. */
static enum status check_first_jobs(struct fan_out_check *c, const struct job_spec *spec)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage above;
    lineage_init(&above, c->view, &parents_table);
    lineage_add_links(&above, spec->serial);
    for (const struct relative *at = lineage_next(&above, NULL); at != NULL; at = lineage_next(&above, at)) {
        struct job_spec first;
        if (!lineage_read(&above, at->serial, &first) || first.rules.set_count == 0)
            continue;
        if (!spec->rules.gathers)
            return refuse(c, spec->serial, "/each", "%s has \"each\" below the sets of %s, and lists cannot be nested",
                          NAME(spec->serial), NAME(at->serial));
        return refuse(c, spec->serial, "/gather",
                      "%s cannot gather the sets of %s, which is a first job; move its schedule to a new job before it",
                      NAME(spec->serial), NAME(at->serial));
    }
    return above.status ? lineage_error(&above, c->err) : STATUS_OK;
}

/* Refuses a parameter that only the jobs of gathered items declare, because the job would fail without a value. */
static enum status check_param(struct fan_out_check *c, const struct job_spec *user, const char *name)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage above;
    uint64_t own = 0, fan_out = 0;
    lineage_init(&above, c->view, &parents_table);
    TRY(state_find_fan_out(c->view, user->serial, &own, c->err));

    lineage_add_links(&above, user->serial);
    for (const struct relative *at = lineage_next(&above, NULL); at != NULL; at = lineage_next(&above, at)) {
        struct job_spec spec;
        if (!lineage_read(&above, at->serial, &spec) || !value_names_have(spec.rules.param_names, name))
            continue;
        TRY(state_find_fan_out(c->view, at->serial, &fan_out, c->err));
        if (fan_out == 0 || fan_out == own)
            return STATUS_OK;
    }
    if (fan_out == 0)
        return STATUS_OK;
    return refuse(
        c, user->serial, user->rules.gathers ? "/gather" : "/depends_on",
        "%s runs after all items of %s, so it lacks the parameter \"%s\"; each entry of a gathered output has it",
        NAME(user->serial), NAME(fan_out), name);
}

static enum status check_params(struct fan_out_check *c, uint64_t serial)
{
    struct job_spec spec;
    TRY(state_get_spec(c->view, serial, &spec, c->err));
    for (const char *use = NULL; (use = texts_next(spec.rules.value_uses, use)) != NULL;)
        if (strchr(use, '.') == NULL && !value_names_have(spec.rules.param_names, use))
            TRY(check_param(c, &spec, use));
    return STATUS_OK;
}

/* Released versions accept pipelines beyond the limit of links, so these are checked as far as the limit. */
static enum status end_walk(struct fan_out_check *c, const struct lineage *walk)
{
    return walk->status && walk->status != STATUS_TOO_MANY ? lineage_error(walk, c->err) : STATUS_OK;
}

/* Checks the parameters that a gathering job and the jobs below it refer to. */
static enum status check_gathered_params(struct fan_out_check *c, uint64_t gather)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, c->view, &children_table);
    TRY(check_params(c, gather));

    lineage_add_links(&below, gather);
    for (const struct relative *at = lineage_next(&below, NULL); at != NULL; at = lineage_next(&below, at))
        TRY(check_params(c, at->serial));
    return end_walk(c, &below);
}

/* Steps do not count for quotas, so a list must not start the jobs of another team. */
static enum status check_team(struct fan_out_check *c, uint64_t fan_out, uint64_t serial)
{
    if (!c->has_teams)
        TRY(teams_load(&c->teams, c->view, c->err));
    c->has_teams = true;

    if (teams_of_job(&c->teams, c->view, serial) == teams_of_job(&c->teams, c->view, fan_out))
        return STATUS_OK;
    return refuse(c, serial, "/depends_on",
                  "%s and %s are in different teams; a list, its per-item jobs and their gathering job need one team",
                  NAME(serial), NAME(fan_out));
}

static enum status check_own_fields(struct fan_out_check *c, const struct job_spec *spec)
{
    const char *field = NULL;
    if (spec_has_schedule(spec))
        field = "a schedule";
    else if (spec->rules.depends_any)
        field = "depends_match: any";
    else if (spec->placement == PLACEMENT_ALL || spec->rules.on_all_hosts)
        field = "\"all\" in placement";
    if (field == NULL)
        return STATUS_OK;
    return refuse(c, spec->serial, "/each", "%s is a step with \"each\", so it cannot have %s", NAME(spec->serial),
                  field);
}

static enum status check_source(struct fan_out_check *c, const struct job_spec *spec)
{
    struct job_row source;
    const char *output = NULL;
    const enum status status = fan_out_find_source(c->view, spec, &source, &output, c->err);
    if (status)
        return or_absent(status);

    auto_json cJSON *outputs = document_member_parse(source.document, "outputs");
    struct job_spec of_source;
    TRY(state_get_spec(c->view, source.serial, &of_source, c->err));
    if (strcmp(of_source.executor, "sql") == 0 && !cJSON_IsObject(outputs))
        return refuse(c, spec->serial, "/each",
                      "a column has only the first row; give %s outputs: {%.64s: /rows}, so that %s gets all rows",
                      NAME(source.serial), output, NAME(spec->serial));
    return check_team(c, spec->serial, source.serial);
}

/* Checks a per-item job after the one with `each`. */
static enum status check_later_job(struct fan_out_check *c, const struct item_jobs *jobs, uint64_t serial)
{
    const uint64_t fan_out = jobs->serials[0];
    struct job_spec spec;
    TRY(state_get_spec(c->view, serial, &spec, c->err));
    if (spec_has_schedule(&spec))
        return refuse(c, serial, "/schedule",
                      "%s runs for each item of %s, so it cannot have a schedule; to run it once, give it gather: true",
                      NAME(serial), NAME(fan_out));

    uint64_t outsider = 0;
    struct rows rows = rows_of(c->view, KEY(&parents_table, serial), c->err);
    while (outsider == 0 && rows_next_key(&rows))
        outsider = item_jobs_have(jobs, key_number(&rows.key, 1)) ? 0 : key_number(&rows.key, 1);
    TRY(rows_end(&rows, STATUS_OK));
    if (outsider != 0)
        return refuse(
            c, serial, "/depends_on",
            "%s runs for each item of %s, but its parent %s does not; remove that parent, or add gather: true",
            NAME(serial), NAME(fan_out), NAME(outsider));
    return check_team(c, fan_out, serial);
}

/* Checks a job that depends on a per-item job. */
static enum status check_child(struct fan_out_check *c, uint64_t fan_out, uint64_t serial)
{
    struct job_spec spec;
    TRY(state_get_spec(c->view, serial, &spec, c->err));
    if (spec.rules.gathers)
        return check_team(c, fan_out, serial);
    if (!spec.rules.fans_out)
        return STATUS_OK;
    return refuse(
        c, serial, "/each",
        "%s has \"each\" within the items of %s, and lists cannot be nested; add gather: true to end those items",
        NAME(serial), NAME(fan_out));
}

static enum status check_children(struct fan_out_check *c, uint64_t fan_out, uint64_t serial)
{
    enum status status = STATUS_OK;
    struct rows rows = rows_of(c->view, KEY(&children_table, serial), c->err);
    while (status == STATUS_OK && rows_next_key(&rows))
        status = check_child(c, fan_out, key_number(&rows.key, 1));
    return rows_end(&rows, status);
}

/* Checks a job with `each`, its source, its per-item jobs, and the jobs that gather them. */
static enum status check_fan_out(struct fan_out_check *c, uint64_t fan_out)
{
    struct job_spec spec;
    TRY(state_get_spec(c->view, fan_out, &spec, c->err));
    TRY(check_own_fields(c, &spec));
    TRY(check_source(c, &spec));

    struct item_jobs jobs;
    TRY(state_list_item_jobs(c->view, fan_out, &jobs, c->err));
    if (jobs.has_more)
        return refuse(c, fan_out, "/depends_on",
                      "more than %d jobs would run for each item of %s; end the items earlier with gather: true",
                      ITEM_JOBS_MAX, NAME(fan_out));

    for (uint32_t i = 1; i < jobs.count; i++)
        TRY(check_later_job(c, &jobs, jobs.serials[i]));
    for (uint32_t i = 0; i < jobs.count; i++)
        TRY(check_children(c, fan_out, jobs.serials[i]));
    return STATUS_OK;
}

/* --- the parents of a job with `start_when: both` --- */

enum { STEPS_ABOVE_MAX = 100 }; /* in a row, because the searches for due times are recursive */

/* The jobs that the search for one parent has finished. */
struct due_search {
    uint32_t count;
    bool is_too_far;
    struct {
        uint64_t serial;
        bool has_due_times;
    } jobs[AWAITED_JOBS_ABOVE_MAX];
};

static enum status find_due_times(struct fan_out_check *c, struct due_search *search, uint64_t serial, uint32_t depth,
                                  bool *ret);

/* A join needs the due times of each parent, and a handler of failures has none. */
static enum status find_due_times_above(struct fan_out_check *c, struct due_search *search, const struct job_spec *step,
                                        uint32_t depth, bool *ret)
{
    const bool needs_one = step->rules.depends_any != 0;
    struct rows rows = rows_of(c->view, KEY(&parents_table, step->serial), c->err);
    struct link_row link;
    enum status status = STATUS_OK;
    bool has_any = false, has_all = true;
    while (!status && !search->is_too_far && rows_next(&rows, &link)) {
        bool has_times = false;
        if (link.on != LINK_ON_FAILED)
            status = find_due_times(c, search, key_number(&rows.key, 1), depth + 1, &has_times);
        has_any |= has_times;
        has_all &= has_times;
    }
    *ret = has_any && (needs_one || has_all);
    return rows_end(&rows, status);
}

/* Agrees with state/scheduler/parents/due_times.c. */
static enum status find_due_times(struct fan_out_check *c, struct due_search *search, uint64_t serial, uint32_t depth,
                                  bool *ret)
{
    for (uint32_t i = 0; i < search->count; i++) {
        *ret = search->jobs[i].has_due_times;
        if (search->jobs[i].serial == serial)
            return STATUS_OK;
    }

    struct job_spec spec;
    *ret = false;
    search->is_too_far |= depth > STEPS_ABOVE_MAX || search->count + depth >= AWAITED_JOBS_ABOVE_MAX;
    if (search->is_too_far)
        return STATUS_OK;
    TRY(state_get_spec(c->view, serial, &spec, c->err));

    const bool has_own = spec_has_schedule(&spec) && strcmp(spec.schedules[0], "@reboot") != 0;
    TRY(find_due_times_above(c, search, &spec, depth, ret));
    *ret |= has_own;
    search->jobs[search->count].serial = serial;
    search->jobs[search->count++].has_due_times = *ret;
    return STATUS_OK;
}

/* `changed`: the one of the two jobs that gets the error. */
static enum status check_awaited(struct fan_out_check *c, uint64_t waiting, uint64_t parent, uint64_t changed)
{
    const char *field = changed == waiting ? "/depends_on" : "/schedule";
    uint64_t fan_out = 0;
    TRY(state_find_fan_out(c->view, parent, &fan_out, c->err));
    if (fan_out != 0)
        return refuse(c, changed, "/depends_on",
                      "%s has start_when: both, but its parent %s runs for each item; let it wait for a step with "
                      "gather: true below that parent",
                      NAME(waiting), NAME(parent));

    auto_free struct due_search *search = calloc(1, sizeof *search);
    bool has_due_times = false;
    if (search == NULL)
        return error_no_memory(c->err);
    TRY(find_due_times(c, search, parent, 0, &has_due_times));

    if (search->is_too_far)
        return refuse(c, changed, "/depends_on",
                      "%s has start_when: both, but its parent %s has more than %d jobs above it, or %d in a row",
                      NAME(waiting), NAME(parent), AWAITED_JOBS_ABOVE_MAX, STEPS_ABOVE_MAX);
    if (has_due_times)
        return STATUS_OK;
    return refuse(c, changed, field,
                  "%s has start_when: both, but its parent %s would have no due times to wait for; that parent needs a "
                  "schedule, or must be a step below one",
                  NAME(waiting), NAME(parent));
}

static enum status check_awaited_parents(struct fan_out_check *c, uint64_t serial)
{
    enum status status = STATUS_OK;
    struct rows rows = rows_of(c->view, KEY(&awaited_parents_table, serial), c->err);
    while (status == STATUS_OK && rows_next_key(&rows))
        status = check_awaited(c, serial, key_number(&rows.key, 1), serial);
    return rows_end(&rows, status);
}

/* All jobs that wait for this one need the same of it. */
static enum status check_awaiting_jobs(struct fan_out_check *c, uint64_t serial)
{
    struct rows rows = rows_of(c->view, KEY(&awaiting_jobs_table, serial), c->err);
    const enum status status = rows_first_key(&rows);
    return status ? or_absent(status) : check_awaited(c, key_number(&rows.key, 1), serial, serial);
}

/* --- the jobs that a change concerns --- */

void fan_out_check_init(struct fan_out_check *check, struct state_view *view, const struct scope *scope,
                        struct error *err)
{
    *check = (struct fan_out_check){.view = view, .scope = scope, .err = err};
    lineage_init(&check->above, view, &parents_table);
    lineage_init(&check->below, view, &children_table);
}

void fan_out_check_deinit(struct fan_out_check *check)
{
    lineage_deinit(&check->above);
    lineage_deinit(&check->below);
    teams_deinit(&check->teams);
}

static enum status check_boundary(struct fan_out_check *c, uint64_t serial)
{
    struct job_spec spec;
    TRY(state_get_spec(c->view, serial, &spec, c->err));
    if (job_ends_items(&spec.rules))
        TRY(check_first_jobs(c, &spec));
    if (spec.rules.gathers)
        TRY(check_gathered_params(c, serial));
    return spec.rules.fans_out ? check_fan_out(c, serial) : STATUS_OK;
}

static enum status check_fan_outs_of_parents(struct fan_out_check *c, uint64_t serial)
{
    enum status status = STATUS_OK;
    uint64_t previous = 0;
    struct rows rows = rows_of(c->view, KEY(&parents_table, serial), c->err);
    while (status == STATUS_OK && rows_next_key(&rows)) {
        uint64_t fan_out = 0;
        status = state_find_fan_out(c->view, key_number(&rows.key, 1), &fan_out, c->err);
        if (status != STATUS_OK || fan_out == 0 || fan_out == previous)
            continue;
        previous = fan_out;
        status = check_fan_out(c, fan_out);
    }
    return rows_end(&rows, status);
}

static enum status check_gathers_above(struct fan_out_check *c, uint64_t serial)
{
    lineage_add_links(&c->above, serial);
    for (const struct relative *at = lineage_next(&c->above, c->checked_above); at != NULL;
         at = lineage_next(&c->above, at)) {
        struct job_spec spec;
        c->checked_above = at;
        if (lineage_read(&c->above, at->serial, &spec) && spec.rules.gathers)
            TRY(check_gathered_params(c, at->serial));
    }
    return end_walk(c, &c->above);
}

enum status fan_out_check_job(struct fan_out_check *c, uint64_t serial)
{
    c->refused = 0;
    TRY(check_awaited_parents(c, serial));
    TRY(check_awaiting_jobs(c, serial));
    TRY(check_boundary(c, serial));
    TRY(check_fan_outs_of_parents(c, serial));
    TRY(check_gathers_above(c, serial));

    lineage_add_links(&c->below, serial);
    for (const struct relative *at = lineage_next(&c->below, c->checked); at != NULL;
         at = lineage_next(&c->below, at)) {
        c->checked = at;
        TRY(check_awaiting_jobs(c, at->serial));
        TRY(check_boundary(c, at->serial));
    }
    return end_walk(c, &c->below);
}

/* --- words --- */

static enum status describe_list(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                                 struct buffer *out, struct error *err)
{
    struct job_row source;
    const char *output = NULL;
    const enum status status = fan_out_find_source(view, spec, &source, &output, err);
    buffer_appendf(out, "runs once for each %sitem of ", spec->rules.only_new ? "new " : "");
    if (status == STATUS_OK)
        buffer_appendf(out, "%s.%s", name_of(view, scope, source.serial).text, output);
    else
        buffer_append_string(out, "its list");
    return or_absent(status);
}

enum status fan_out_describe(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                             struct buffer *out, struct error *err)
{
    uint64_t fan_out = 0;
    if (spec->rules.gathers)
        TRY(fan_out_find_above(view, spec->serial, &fan_out, err));
    else if (!spec->rules.fans_out)
        TRY(state_find_fan_out(view, spec->serial, &fan_out, err));

    const struct shown_name name = name_of(view, scope, fan_out);
    if (spec->rules.fans_out && fan_out != 0)
        buffer_appendf(out, "waits for all items of %s, and then ", name.text);
    if (spec->rules.fans_out)
        return describe_list(view, scope, spec, out, err);

    if (spec->rules.gathers && fan_out == 0)
        buffer_append_string(out, "has gather: true, but none of its parents runs for each item");
    else if (spec->rules.gathers)
        buffer_appendf(out, "runs once, after all items of %s", name.text);
    else if (fan_out != 0)
        buffer_appendf(out, "runs once for each item of %s; to run it once after all items, give it gather: true",
                       name.text);
    return STATUS_OK;
}
