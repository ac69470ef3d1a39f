/* Writes what an item would store into the plan's draft: the rows that the checks of other documents read. */
#include "state/draft.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/plans/plan.h"
#include "node/api/request/team_rules.h"
#include "model/dependencies.h"
#include "state/rounds/awaited.h"
#include "state/tables.h"

/* Serials of new jobs: above all real ones, also those that others create meanwhile. */
#define FIRST_SERIAL (UINT64_C(1) << 40)

/* --- for the checks of jobs --- */

static const struct calendar *find_calendar(const struct job_set *set, const char *name)
{
    return map_get(&((const struct plan *)set)->calendars, name, strlen(name));
}

static bool has_job(const struct job_set *set, const char *name)
{
    const struct plan *plan = (const struct plan *)set;
    return plan->on_conflict != CONFLICT_SKIP && plan_find_named(plan, PLAN_JOB, name) != NULL;
}

void plan_draft_init(struct plan *plan)
{
    plan->set.find_calendar = find_calendar;
    plan->set.has_job = has_job;
    plan->draft = draft_new();
    map_init(&plan->calendars);
    map_init(&plan->entrants);
}

void plan_draft_deinit(struct plan *plan)
{
    uint32_t cursor = 0;
    for (struct calendar *calendar; (calendar = map_next(&plan->calendars, &cursor)) != NULL;)
        calendar_free(calendar);
    cursor = 0;
    for (void *entrants; (entrants = map_next(&plan->entrants, &cursor)) != NULL;)
        free(entrants);
    map_deinit(&plan->calendars);
    map_deinit(&plan->entrants);
    teams_deinit(&plan->teams);
    draft_free(plan->draft);
    plan->draft = NULL;
}

/* --- teams and calendars --- */

struct entrants {
    uint32_t count;
    uint32_t pruned; /* jobs of the team that the plan deletes */
    char team[JOB_NAME_TEXT_SIZE];
};

/* NULL: out of memory. */
static struct entrants *entrants_of(struct plan *plan, const char *team)
{
    const size_t size = strlen(team);
    struct entrants *entrants = map_get(&plan->entrants, team, size);
    if (entrants != NULL)
        return entrants;

    entrants = calloc(1, sizeof *entrants);
    if (entrants == NULL)
        return NULL;
    if (map_put(&plan->entrants, memcpy(entrants->team, team, size), size, entrants, NULL) == STATUS_OK)
        return entrants;
    free(entrants);
    return NULL;
}

enum status plan_draft_leave_team(struct plan *plan, const char *job, const cJSON *tags, struct error *err)
{
    const struct team *team = teams_find(&plan->teams, job, tags);
    if (team == NULL)
        return STATUS_OK;

    struct entrants *entrants = entrants_of(plan, team->name);
    if (entrants == NULL)
        return error_no_memory(err);
    entrants->pruned++;
    return STATUS_OK;
}

enum status plan_draft_enter_team(struct plan_step *step, struct error *err)
{
    const struct plan_part *part = &step->part;
    if (part->team.name[0] == '\0')
        return STATUS_OK;
    struct entrants *entrants = entrants_of(step->plan, part->team.name);
    if (entrants == NULL)
        return error_no_memory(err);

    /* Only the final state must fit. If the plan stops before its deletions, the excess counts against the next. */
    const uint32_t count = part->team.count + entrants->count;
    const enum status status = team_check_count(entrants->team, count > entrants->pruned ? count - entrants->pruned : 0,
                                                part->team.max_jobs, err);
    step->item->has_team_credit = entrants->pruned > 0;
    entrants->count += status == STATUS_OK;
    if (status && step->plan->prunes && !step->plan->has_record)
        return error_wrap(err, "new jobs come before old ones are pruned");
    return status;
}

static enum status keep_team(struct plan *plan, const cJSON *document, struct error *err)
{
    struct teams teams = {.count = 0};
    struct team team;
    const enum status status =
        team_read(document, &team) ? teams_preview(&teams, &plan->teams, &team, err) : error_no_memory(err);
    teams_deinit(status ? &teams : &plan->teams);
    if (status == STATUS_OK)
        plan->teams = teams;
    return status;
}

static enum status keep_calendar(struct plan *plan, const struct plan_item *item, const cJSON *document,
                                 struct error *err)
{
    const char *zone_name = json_get_string(document, "timezone");
    const struct zone *zone = NULL;
    struct calendar *calendar = NULL;
    enum status status =
        zone_name != NULL ? scheduler_zone(plan->api->config.scheduler, zone_name, &zone, err) : STATUS_OK;
    if (status || (status = calendar_parse(document, zone, &calendar, err)))
        return status;
    if (map_put(&plan->calendars, item->name, strlen(item->name), calendar, NULL) == STATUS_OK)
        return STATUS_OK;
    calendar_free(calendar);
    return error_no_memory(err);
}

static enum status change_resource(struct plan_step *step, struct error *err)
{
    struct plan *plan = step->plan;
    const struct plan_item *item = step->item;
    const struct bytes document = buffer_bytes(&step->part.document);
    const struct row_key *key = KEY(&resources_table, plan->types[item->kind]->kind, item->name);
    cJSON *json = NULL;
    if (item->action == ACTION_DELETE) {
        draft_drop(plan->draft, key);
        return STATUS_OK;
    }
    draft_put(plan->draft, key, &(struct resource_row){.version = item->stored.version + 1, .document = document});
    if (item->kind != PLAN_TEAM && item->kind != PLAN_CALENDAR)
        return STATUS_OK;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status == STATUS_OK)
        status = item->kind == PLAN_TEAM ? keep_team(plan, json, err) : keep_calendar(plan, item, json, err);
    cJSON_Delete(json);
    return status;
}

/* --- jobs and notifiers --- */

static void link_row(struct draft *draft, const struct row_key *key, int64_t on, bool adds)
{
    if (adds)
        draft_put(draft, key, &(struct link_row){.on = on});
    else
        draft_drop(draft, key);
}

static void link_names(struct draft *draft, const struct job_spec *spec, bool adds)
{
    const struct {
        const struct row_table *table;
        struct bytes names;
    } lists[] = {{&calendar_users_table, spec->rules.exclude},
                 {&calendar_users_table, spec->rules.only},
                 {&notifier_users_table, spec->rules.notify},
                 {&variable_users_table, spec->rules.variables}};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        for (const char *name = NULL; (name = texts_next(lists[i].names, name)) != NULL;)
            link_row(draft, KEY(lists[i].table, name, spec->serial), 0, adds);
}

static enum status link_parents(struct draft *draft, struct state_view *view, const struct job_spec *spec,
                                struct bytes depends, bool adds, struct error *err)
{
    const struct link_tables tables = link_tables_of(&spec->rules);
    for (const uint8_t *item = depends.data; depends.size > 0;
         depends.size -= DEPENDS_ITEM_SIZE, item += DEPENDS_ITEM_SIZE) {
        struct job_row parent;
        struct id id;
        memcpy(id.bytes, item, sizeof id.bytes);
        const enum status status = state_get_job(view, &id, &parent, err);
        if (status)
            return or_absent(status);
        link_row(draft, KEY(tables.up, spec->serial, parent.serial), item[sizeof id.bytes], adds);
        link_row(draft, KEY(tables.down, parent.serial, spec->serial), item[sizeof id.bytes], adds);
    }
    return STATUS_OK;
}

static enum status unlink_job(struct draft *draft, struct state_view *view, uint64_t serial, struct error *err)
{
    struct buffer depends;
    struct job_spec spec;
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status)
        return status;
    link_names(draft, &spec, false);
    draft_drop(draft, KEY(&names_table, spec.name));
    if (spec.rules.depends_count + spec.rules.awaited_count == 0)
        return STATUS_OK;

    buffer_init(&depends, DEPENDS_BYTES_MAX);
    status = depends_load(view, serial, &depends, err);
    if (status == STATUS_OK)
        status = link_parents(draft, view, &spec, buffer_bytes(&depends), false, err);
    buffer_deinit(&depends);
    return status;
}

static enum status put_job(struct plan_step *step, struct state_view *view, struct job_row *row, struct error *err)
{
    struct draft *draft = step->plan->draft;
    const struct plan_part *part = &step->part;
    struct job_spec spec;
    const enum status status = job_spec_decode(row->serial, buffer_bytes(&part->spec), &spec, err);
    if (status)
        return status;
    spec.id = part->job;
    spec.version = ++row->version;
    row->enabled = spec.enabled;
    row->document = buffer_bytes(&part->document);
    draft_put(draft, KEY(&names_table, spec.name), &spec.id);
    draft_put(draft, KEY(&jobs_table, &spec.id), row);
    draft_put(draft, KEY(&sched_table, row->serial), &spec);
    if (row->version == 1)
        draft_put(draft, KEY(&marks_table, row->serial), &(struct job_marks){.last_status = RUN_PENDING});
    link_names(draft, &spec, true);
    return link_parents(draft, view, &spec, buffer_bytes(&part->depends), true, err);
}

/* Another node has checked the new job. The jobs below it need only its name. */
static void make_up_job(struct plan_step *step)
{
    struct job_spec spec = {.enabled = true, .schedule_count = 1, .schedules = {"@manually"}, .timezone = "UTC"};
    struct plan_part *part = &step->part;
    memcpy(spec.name, step->item->name, strlen(step->item->name));
    part->job = scheduler_new_id(step->plan->api->config.scheduler, cluster_wall_ms(step->plan->api->config.cluster));
    job_spec_encode(&spec, &part->spec);
    buffer_appendf(&part->document, "{\"name\":\"%s\"}", spec.name);
}

/* A deleted job keeps its row of `jobs`, which nothing leads to. */
static enum status change_job(struct plan_step *step, struct state_view *view, struct error *err)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    struct job_row row = {.serial = FIRST_SERIAL + ((uint64_t)item->kind << 20) + item->index};
    enum status status = STATUS_OK;
    if (item->action == ACTION_CREATE && item->is_linked)
        item->work = plan_hash_work(buffer_bytes(&step->part.document));
    if (step->is_passed && item->action == ACTION_UPDATE)
        return STATUS_OK;
    if (step->is_passed)
        make_up_job(step);
    if (item->action != ACTION_CREATE) {
        status = state_get_job(view, &item->job, &row, err);
        row.updated_by = row.revision = (struct bytes){NULL, 0};
    } else if (item->kind == PLAN_JOB && !item->is_linked && !plan->prunes_resources) {
        return STATUS_OK; /* nobody looks for it, and a large plan has many of these */
    }
    if (status == STATUS_OK && item->action != ACTION_CREATE)
        status = unlink_job(plan->draft, view, row.serial, err);
    if (status == STATUS_OK && item->action == ACTION_DELETE)
        draft_drop(plan->draft, KEY(&sched_table, row.serial));
    return status || item->action == ACTION_DELETE ? or_absent(status) : put_job(step, view, &row, err);
}

void plan_draft_change(struct plan_step *step, struct state_view *view)
{
    struct plan *plan = step->plan;
    const struct plan_part *part = &step->part;
    struct error err;
    for (int kind = 0; kind < SHARE_COUNT; kind++)
        plan->planned[kind] += part->uses[kind];
    enum status status = part->document.failed || part->spec.failed || part->depends.failed
                             ? error_no_memory(&err)
                             : plan_note_edit(step, view, &err);
    if (status == STATUS_OK)
        status = step->item->kind >= PLAN_NOTIFIER ? change_job(step, view, &err) : change_resource(step, &err);
    if (status == STATUS_OK && draft_has_failed(plan->draft))
        status = error_no_memory(&err);
    if (status)
        plan_stop(plan, status, "%s", err.message);
}
