#include "node/views/timetable.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "model/schedule.h"
#include "state/tables.h"

/* --- versions --- */

struct collecting {
    struct timetable *timetable;
    uint32_t capacity;
    struct error *err;
};

static enum status add_era(struct collecting *c, const struct job_row *row)
{
    struct timetable *timetable = c->timetable;
    if (!ARRAY_RESERVE(&timetable->eras, &c->capacity, timetable->era_count + 1))
        return error_no_memory(c->err);
    struct era *era = &timetable->eras[timetable->era_count];
    *era = (struct era){.from_ms = row->updated_ms,
                        .until_ms = INT64_MAX,
                        .version = row->version,
                        .is_enabled = row->enabled,
                        .disabled_reason = row->disabled_reason,
                        .disabled_ms = row->disabled_ms};
    if (row->updated_by.size > 0 && row->updated_by.size <= sizeof era->updated_by)
        memcpy(era->updated_by, row->updated_by.data, row->updated_by.size);
    if (json_parse(row->document.data, row->document.size, &era->document, c->err) != STATUS_OK)
        return error_wrap(c->err, "a stored job");
    if (timetable->era_count > 0)
        timetable->eras[timetable->era_count - 1].until_ms = era->from_ms;
    timetable->era_count++;
    return STATUS_OK;
}

static enum status collect(struct timetable *timetable, struct error *err)
{
    struct collecting c = {.timetable = timetable, .err = err};
    struct job_row job;
    struct rows rows = rows_of(timetable->view, KEY(&versions_table, timetable->job.serial), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &job))
        status = add_era(&c, &job);
    status = rows_end(&rows, status);
    return status == STATUS_OK ? add_era(&c, &timetable->job) : status;
}

enum status timetable_open(struct timetable *ret, struct state_view *view, struct bytes job, struct zone_loader zones,
                           struct error *err)
{
    struct id id;
    *ret = (struct timetable){.view = view};
    enum status status = job_lookup(view, job, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &id, &ret->job, err);
    if (status == STATUS_OK)
        status = state_get_spec(view, ret->job.serial, &ret->spec, err);
    if (status == STATUS_OK)
        status = state_get_marks(view, ret->job.serial, &ret->marks, err);
    if (status == STATUS_OK)
        status = zone_table_new(zones, &ret->zones, err);
    if (status == STATUS_OK)
        status = collect(ret, err);
    if (status != STATUS_OK)
        timetable_close(ret);
    return status;
}

void timetable_close(struct timetable *timetable)
{
    for (uint32_t i = 0; i < timetable->era_count; i++) {
        cJSON_Delete(timetable->eras[i].document);
        schedule_free(timetable->eras[i].schedule);
        if (timetable->eras[i].moved_by != NULL)
            era_calendars_close(timetable->eras[i].moved_by);
        free(timetable->eras[i].moved_by);
    }
    free(timetable->eras);
    zone_table_free(timetable->zones);
    *timetable = (struct timetable){.era_count = 0};
}

struct era *timetable_era(struct timetable *timetable, int64_t at_ms)
{
    for (uint32_t i = timetable->era_count; i-- > 0;)
        if (at_ms >= timetable->eras[i].from_ms)
            return &timetable->eras[i];
    return NULL;
}

/* --- due times --- */

static int64_t time_of(const cJSON *document, const char *key)
{
    int64_t ms;
    return json_get_time(document, key, &ms) ? ms : 0;
}

static struct calendar_rules rules_of(const struct era_calendars *calendars)
{
    const struct calendar *const *all = (const struct calendar *const *)calendars->calendars;
    return (struct calendar_rules){.exclude = all,
                                   .only = all + calendars->rules.exclude_count,
                                   .exclude_count = calendars->rules.exclude_count,
                                   .only_count = calendars->rules.only_count};
}

static enum status count_from_mark(struct timetable *timetable, struct era *era, struct error *err)
{
    struct era_calendars calendars;
    const enum status status = era_calendars_open(timetable, era, &calendars, err);
    if (status != STATUS_OK)
        return status;
    const struct calendar_rules rules = rules_of(&calendars);
    schedule_count_from(era->schedule, timetable->marks.mark_ms, era->start_ms, &rules);
    era_calendars_close(&calendars);
    return STATUS_OK;
}

static enum status add_moves(struct timetable *timetable, struct era *era, enum on_excluded direction,
                             struct error *err)
{
    era->moved_by = calloc(1, sizeof *era->moved_by);
    if (era->moved_by == NULL)
        return error_no_memory(err);
    TRY(era_calendars_open(timetable, era, era->moved_by, err));

    const struct calendar_rules rules = rules_of(era->moved_by);
    if (rules.exclude_count > JOB_CALENDARS_MAX || rules.only_count > JOB_CALENDARS_MAX)
        return error_set(err, STATUS_INVALID, "version %u of the job has too many calendars", era->version);
    if (!schedule_set_moves(&era->schedule, direction, &rules))
        return error_no_memory(err);
    if (era->until_ms != INT64_MAX)
        return STATUS_OK;

    struct job_tally tally;
    TRY(state_get_tally(timetable->view, timetable->job.serial, &tally, err));
    schedule_set_move_marks(era->schedule, &tally.moves);
    return STATUS_OK;
}

enum status era_compile(struct timetable *timetable, struct era *era, struct error *err)
{
    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = era->document, .prefix = "", .errors = &errors};
    const struct zone *zone;
    struct schedule_fields from;
    if (era->schedule != NULL)
        return STATUS_OK;
    schedule_fields_read(&fields, "UTC", &from);
    if (errors.count > 0)
        return error_set(err, STATUS_INVALID, "version %u of the job: %s", era->version, errors.items[0].message);
    era->start_ms = time_of(era->document, "start_at");
    era->end_ms = time_of(era->document, "end_at");
    from.options.job = &timetable->spec.id;
    from.options.allows_reboot = true;
    from.options.from_anchor = era->start_ms > 0; /* as scheduler_compile */
    enum status status = zone_table_get(timetable->zones, from.timezone, &zone, err);
    if (status == STATUS_OK)
        status = schedule_parse(from.texts, from.count, zone, from.options,
                                era->start_ms > 0 ? era->start_ms : timetable->spec.anchor_ms, &era->schedule, err);
    TRY(status);
    if (schedule_after_ms(era->schedule) > 0)
        return count_from_mark(timetable, era, err);

    const enum on_excluded direction = (enum on_excluded)field_choice(&fields, "on_excluded", ON_EXCLUDED_SKIP);
    const bool has_moves = direction != ON_EXCLUDED_SKIP || schedule_has_business_days(era->schedule);
    return has_moves ? add_moves(timetable, era, direction, err) : STATUS_OK;
}

struct era *timetable_era_of_backfill(const struct timetable *timetable, const struct backfill_row *row)
{
    uint32_t i = timetable->era_count - 1;
    while (row->schedule.size > 0 && i > 0 && timetable->eras[i].from_ms > row->created_ms)
        i--;
    return &timetable->eras[i];
}

bool era_next(const struct era *era, int64_t from_ms, int64_t *ret_ms)
{
    int64_t next_ms;
    if (era->start_ms > 0 && from_ms < era->start_ms - 1)
        from_ms = era->start_ms - 1;
    if (!schedule_next(era->schedule, from_ms, &next_ms) || (era->end_ms > 0 && next_ms >= era->end_ms))
        return false;
    *ret_ms = next_ms;
    return true;
}

/* When due times of the era end: the job may have disabled itself. */
static int64_t era_end(const struct era *era)
{
    int64_t end_ms = era->until_ms;
    if (era->disabled_ms != 0 && era->disabled_ms < end_ms)
        end_ms = era->disabled_ms;
    return era->end_ms > 0 && era->end_ms < end_ms ? era->end_ms : end_ms;
}

static bool has_due_times(struct timetable *timetable, struct era *era)
{
    struct error ignored;
    return (era->is_enabled || era->disabled_ms != 0) && era_compile(timetable, era, &ignored) == STATUS_OK;
}

bool timetable_before(struct timetable *timetable, int64_t at_ms, int64_t *ret_ms)
{
    for (uint32_t i = timetable->era_count; i-- > 0;) {
        struct era *era = &timetable->eras[i];
        int64_t found_ms, first_ms = era->from_ms;
        if (at_ms <= era->from_ms || !has_due_times(timetable, era) || schedule_after_ms(era->schedule) > 0)
            continue;
        int64_t before_ms = at_ms < era_end(era) ? at_ms : era_end(era);
        first_ms = era->start_ms > first_ms ? era->start_ms : first_ms;
        if (!schedule_previous(era->schedule, before_ms, &found_ms) || found_ms < first_ms)
            continue;
        *ret_ms = found_ms;
        return true;
    }
    return false;
}

/* The first dropped due time after from_ms, of a job whose dropped times are step_ms apart. */
static bool next_dropped(struct timetable *timetable, int64_t step_ms, int64_t from_ms, int64_t *ret_ms)
{
    const uint64_t serial = timetable->job.serial;
    struct dropped_range range;
    struct error ignored; /* the list of missed times reports a damaged row */
    struct rows rows =
        rows_backward(timetable->view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, from_ms), &ignored);
    if (rows_first(&rows, &range) == STATUS_OK && range.last_ms > from_ms) {
        const int64_t next_ms = from_ms + step_ms - (from_ms - range.first_ms) % step_ms;
        *ret_ms = next_ms < range.last_ms ? next_ms : range.last_ms;
        return true;
    }
    rows = rows_from(timetable->view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, from_ms + 1), &ignored);
    if (rows_first(&rows, &range) != STATUS_OK)
        return false;
    *ret_ms = range.first_ms;
    return true;
}

/* Besides the times of its runs, @after has only those that were dropped, and the next one. */
static bool next_known(struct timetable *timetable, const struct era *era, int64_t from_ms, int64_t *ret_ms)
{
    if (next_dropped(timetable, schedule_after_ms(era->schedule), from_ms, ret_ms))
        return true;
    return timetable->marks.active == 0 && era_next(era, timetable->marks.mark_ms, ret_ms) && *ret_ms > from_ms;
}

bool timetable_after(struct timetable *timetable, int64_t at_ms, int64_t *ret_ms)
{
    for (uint32_t i = 0; i < timetable->era_count; i++) {
        struct era *era = &timetable->eras[i];
        int64_t found_ms, from_ms = at_ms > era->from_ms ? at_ms : era->from_ms;
        if (at_ms >= era->until_ms || !has_due_times(timetable, era))
            continue;
        const bool is_found = schedule_after_ms(era->schedule) > 0 ? next_known(timetable, era, from_ms, &found_ms)
                                                                   : era_next(era, from_ms, &found_ms);
        if (!is_found || found_ms >= era_end(era))
            continue;
        *ret_ms = found_ms;
        return true;
    }
    return false;
}

/* --- calendars --- */

static enum status parse_calendar(struct timetable *timetable, struct bytes text, struct calendar **ret,
                                  struct error *err)
{
    cJSON *document = NULL;
    const struct zone *zone = NULL;
    enum status status = json_parse(text.data, text.size, &document, err);
    const cJSON *name = json_get(document, "timezone");
    if (status == STATUS_OK && cJSON_IsString(name))
        status = zone_table_get(timetable->zones, name->valuestring, &zone, err);
    if (status == STATUS_OK)
        status = calendar_parse(document, zone, ret, err);
    cJSON_Delete(document);
    return status;
}

/* If there is none, *ret stays. */
static enum status read_calendar(struct timetable *timetable, const char *name, struct calendar **ret,
                                 struct error *err)
{
    struct resource_row row;
    const enum status status = state_get_resource(timetable->view, RESOURCE_CALENDAR, name, &row, err);
    if (status != STATUS_OK)
        return or_absent(status);
    return parse_calendar(timetable, row.document, ret, err);
}

/* A calendar that is gone leaves nothing out. */
static enum status add_calendars(struct timetable *timetable, const struct era *era, const char *key,
                                 struct era_calendars *calendars, uint32_t *count, struct error *err)
{
    const cJSON *name;
    cJSON_ArrayForEach(name, json_get(era->document, key)) {
        uint32_t at = calendars->rules.exclude_count + calendars->rules.only_count;
        if (!cJSON_IsString(name) || strlen(name->valuestring) > JOB_NAME_MAX || at == ERA_CALENDARS_MAX)
            continue;
        enum status status = read_calendar(timetable, name->valuestring, &calendars->calendars[at], err);
        if (status != STATUS_OK)
            return status;
        if (calendars->calendars[at] == NULL)
            continue;
        calendars->names[at] = name->valuestring;
        (*count)++;
    }
    return STATUS_OK;
}

enum status era_calendars_open(struct timetable *timetable, const struct era *era, struct era_calendars *ret,
                               struct error *err)
{
    *ret = (struct era_calendars){.zone = schedule_zone(era->schedule)};
    enum status status = add_calendars(timetable, era, "exclude", ret, &ret->rules.exclude_count, err);
    if (status == STATUS_OK)
        status = add_calendars(timetable, era, "only", ret, &ret->rules.only_count, err);
    if (status != STATUS_OK)
        era_calendars_close(ret);
    return status;
}

void era_calendars_close(struct era_calendars *calendars)
{
    for (uint32_t i = 0; i < ERA_CALENDARS_MAX; i++)
        calendar_free(calendars->calendars[i]);
    *calendars = (struct era_calendars){.zone = NULL};
}

const char *era_calendars_refuse(const struct era_calendars *calendars, int64_t at_ms)
{
    const struct calendar_rules rules = rules_of(calendars);
    int64_t ignored;
    int refused = calendar_rules_refuse(&rules, calendars->zone, at_ms, &ignored);
    return refused < 0 ? NULL : calendars->names[refused];
}
