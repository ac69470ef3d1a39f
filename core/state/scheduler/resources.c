/* Calendars and locks, which jobs refer to by name, and what calendars and pauses do to a due time. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/rounds/zone.h"
#include "state/scheduler/index/stale_jobs.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/pause_table.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"
#include "state/scheduler/messages/withhold.h"

#define SEARCH_MS ((int64_t)SCHEDULE_YEARS_MAX * 366 * 86400 * 1000)

void resources_init(struct scheduler *s)
{
    map_init(&s->calendars);
    map_init(&s->locks);
    s->calendars_version = 1;
    s->pauses = NULL;
    s->pauses_ms = INT64_MAX;
}

void resources_deinit(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct named_calendar *calendar;
    struct lock *lock;
    while ((calendar = map_next(&s->calendars, &cursor)) != NULL) {
        calendar_free(calendar->calendar);
        free(calendar);
    }
    for (cursor = 0; (lock = map_next(&s->locks, &cursor)) != NULL;)
        free(lock);
    map_deinit(&s->calendars);
    map_deinit(&s->locks);
    pause_table_unref(s->pauses);
    s->pauses = NULL;
}

/* --- calendars --- */

static void remove_calendar(struct scheduler *s, const char *name)
{
    struct named_calendar *old = map_remove(&s->calendars, name, strlen(name));
    s->calendars_version++;
    if (old == NULL)
        return;
    calendar_free(old->calendar);
    free(old);
}

/* A zone that this node does not know leaves the job's own. */
static const struct zone *zone_of(struct scheduler *s, const cJSON *document)
{
    const cJSON *name = json_get(document, "timezone");
    const struct zone *zone = NULL;
    struct error ignored;
    if (cJSON_IsString(name) && zone_table_get(s->zones, name->valuestring, &zone, &ignored) != STATUS_OK)
        return NULL;
    return zone;
}

static enum status put_calendar(struct scheduler *s, const char *name, const cJSON *document)
{
    struct error ignored; /* the API has checked the document */
    struct named_calendar *calendar = calloc(1, sizeof *calendar + strlen(name) + 1);
    if (calendar == NULL)
        return STATUS_NO_MEMORY;
    memcpy(calendar->name, name, strlen(name) + 1);
    calendar->end = calendar_end_of(document);
    enum status status = calendar_parse(document, zone_of(s, document), &calendar->calendar, &ignored);
    remove_calendar(s, name);
    if (status == STATUS_OK)
        status = map_put(&s->calendars, calendar->name, strlen(name), calendar, NULL);
    if (status != STATUS_OK) {
        calendar_free(calendar->calendar);
        free(calendar);
    }
    return status == STATUS_INVALID ? STATUS_OK : status;
}

void resources_rezone(struct scheduler *s, const struct zone *before, const struct zone *after)
{
    uint32_t cursor = 0;
    struct named_calendar *calendar;
    while ((calendar = map_next(&s->calendars, &cursor)) != NULL)
        calendar_rezone(calendar->calendar, before, after);
    s->calendars_version++; /* jobs forget their searches */
}

const struct calendar *scheduler_calendar(const struct scheduler *s, const char *name)
{
    const struct named_calendar *found = map_get(&s->calendars, name, strlen(name));
    return found != NULL ? found->calendar : NULL;
}

static uint32_t find_calendars(const struct scheduler *s, struct bytes names, const struct calendar *out[])
{
    uint32_t count = 0;
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL && count < JOB_CALENDARS_MAX;) {
        const struct calendar *found = scheduler_calendar(s, name);
        if (found != NULL)
            out[count++] = found;
    }
    return count;
}

const struct calendar_rules *job_calendars(const struct scheduler *s, struct rules *rules)
{
    if (rules->calendars_version == s->calendars_version)
        return &rules->calendars;
    rules->calendars = (struct calendar_rules){.exclude = rules->exclude, .only = rules->only};
    rules->calendars.exclude_count = find_calendars(s, rules->given.exclude, rules->exclude);
    rules->calendars.only_count = find_calendars(s, rules->given.only, rules->only);
    rules->calendars_version = s->calendars_version;
    rules->searched = (struct long_search){.from_ms = INT64_MAX};
    return &rules->calendars;
}

bool spec_add_moves(const struct scheduler *s, const struct job_spec *spec, struct schedule **schedule)
{
    const struct calendar *exclude[JOB_CALENDARS_MAX], *only[JOB_CALENDARS_MAX];
    const struct calendar_rules calendars = {exclude, only, find_calendars(s, spec->rules.exclude, exclude),
                                             find_calendars(s, spec->rules.only, only)};
    if (!schedule_set_moves(schedule, (enum on_excluded)spec->rules.on_excluded, &calendars))
        return false;

    const struct job *job = scheduler_job(s, spec->serial);
    if (job != NULL && job->rules != NULL && job->version == spec->version)
        schedule_set_move_marks(*schedule, &job->rules->moves);
    return true;
}

/* --- locks --- */

struct lock *lock_find(struct scheduler *s, const char *name)
{
    size_t size = strlen(name);
    struct lock *lock = map_get(&s->locks, name, size);
    if (lock != NULL)
        return lock;
    lock = calloc(1, sizeof *lock + size + 1);
    if (lock == NULL)
        return NULL;
    lock->capacity = 1;
    memcpy(lock->name, name, size + 1);
    if (map_put(&s->locks, lock->name, size, lock, NULL) == STATUS_OK)
        return lock;
    free(lock);
    return NULL;
}

static enum status put_lock(struct scheduler *s, const char *name, const cJSON *document)
{
    const cJSON *capacity = json_get(document, "capacity");
    struct lock *lock = lock_find(s, name);
    if (lock == NULL)
        return STATUS_NO_MEMORY;
    lock->capacity = cJSON_IsNumber(capacity) ? (uint32_t)capacity->valuedouble : 1;
    return STATUS_OK;
}

/* --- what a due time meets --- */

bool job_is_filtered(const struct scheduler *s, const struct job *job)
{
    return s->pauses != NULL ||
           (job->rules != NULL && job->rules->given.exclude.size + job->rules->given.only.size > 0);
}

/* The answer holds until *ret_until_ms. */
static bool calendars_refuse(struct scheduler *s, struct job *job, int64_t at_ms, int64_t *ret_until_ms)
{
    const struct calendar_rules *calendars = job->rules != NULL ? job_calendars(s, job->rules) : NULL;
    *ret_until_ms = INT64_MAX;
    return calendars != NULL && calendars->exclude_count + calendars->only_count > 0 &&
           calendar_rules_refuse(calendars, schedule_zone(job->schedule), at_ms, ret_until_ms) >= 0;
}

enum reason job_refuses(struct scheduler *s, struct job *job, int64_t at_ms, int64_t *ret_until_ms)
{
    int64_t until_ms;
    const bool is_paused = job_is_paused(s, job->serial, at_ms, ret_until_ms);

    /* The calendar comes first, because a pause can leave work owed, and nobody wants an excluded time. */
    const bool is_refused = calendars_refuse(s, job, at_ms, &until_ms);
    *ret_until_ms = until_ms < *ret_until_ms ? until_ms : *ret_until_ms;
    if (is_refused)
        return REASON_CALENDAR;
    return is_paused ? REASON_PAUSED : REASON_NONE;
}

static enum status find_zone(struct scheduler *s, struct state_view *view, uint64_t serial, const struct id *round,
                             const struct zone **ret, struct error *err)
{
    struct job_spec spec;
    char name[ZONE_TEXT_SIZE];
    TRY(state_get_spec(view, serial, &spec, err));
    TRY(state_find_job_zone(view, &spec, round, name, err));
    return scheduler_zone(s, name, ret, err);
}

const struct zone *job_calendar_zone(struct scheduler *s, const struct job *job, const struct id *round)
{
    if (job->schedule == NULL)
        return NULL;
    if (!job_may_use_round_zone(job) || s->config.begin_view == NULL)
        return schedule_zone(job->schedule);

    struct state_view view;
    if (!s->config.begin_view(s->config.arg, &view))
        return NULL;

    const struct zone *zone = NULL;
    struct error ignored; /* the first job is held for a missing zone, and other reads report a damaged row */
    const enum status status = find_zone(s, &view, job->serial, round, &zone, &ignored);
    state_view_end(&view);
    return status == STATUS_OK ? zone : NULL;
}

bool job_may_use_round_zone(const struct job *job)
{
    const struct job_rules *rules = job->rules != NULL ? &job->rules->given : NULL;
    if (rules == NULL || job->schedule == NULL || !job_rules_have_calendars(rules))
        return false;
    return rules->depends_count > 0 && rules->step_zone != STEP_ZONE_OWN && schedule_is_manual(job->schedule);
}

bool job_leaves_out(struct scheduler *s, struct job *job, const struct zone *zone, int64_t at_ms)
{
    const struct job_rules *given = &job->rules->given;
    int64_t ignored;
    if (at_ms < given->start_ms || (given->end_ms > 0 && at_ms >= given->end_ms))
        return true;
    return given->exclude.size + given->only.size > 0 &&
           calendar_rules_refuse(job_calendars(s, job->rules), zone, at_ms, &ignored) >= 0;
}

void job_aim(struct scheduler *s, struct job *job)
{
    static const struct calendar_rules none = {.exclude_count = 0};
    struct rules *rules = job->rules;
    if (job_counts_from_end(job)) {
        schedule_count_from(job->schedule, job->mark_ms, rules != NULL ? rules->given.start_ms : 0,
                            rules != NULL ? job_calendars(s, rules) : &none);
        if (rules != NULL)
            rules->searched = (struct long_search){.from_ms = INT64_MAX};
    }
    if (job->schedule == NULL || !job_next_due_time(job, job->mark_ms, &job->next_ms))
        job->next_ms = INT64_MAX;
}

static bool skip_calendars(struct scheduler *s, struct job *job, struct schedule_cursor *cursor, int64_t *due_time_ms)
{
    const struct calendar_rules *calendars = job->rules != NULL ? job_calendars(s, job->rules) : NULL;
    return calendars == NULL || calendars->exclude_count + calendars->only_count == 0 ||
           rules_skip_refused(job->rules, cursor, due_time_ms);
}

bool job_skip_excluded(struct scheduler *s, struct job *job, int64_t *due_time_ms)
{
    struct schedule_cursor cursor = schedule_cursor_of(job->schedule);
    return skip_calendars(s, job, &cursor, due_time_ms);
}

bool job_has_allowed_time(struct scheduler *s, struct job *job, int64_t due_time_ms)
{
    return job_skip_excluded(s, job, &due_time_ms);
}

/* Times must not go back between calls. */
static bool pauses_refuse(struct pause_sweep *sweep, int64_t at_ms, uint32_t *hops, int64_t *ret_until_ms)
{
    if (!pause_sweep_to(sweep, at_ms) || sweep->from_ms > at_ms)
        return false;
    do
        *ret_until_ms = sweep->until_ms;
    while (++*hops > PAUSE_HOPS_MAX && pause_sweep_to(sweep, *ret_until_ms));
    return true;
}

bool job_next_running(struct scheduler *s, struct job *job, int64_t due_time_ms, int64_t *ret_ms)
{
    const int64_t limit_ms = due_time_ms < INT64_MAX - SEARCH_MS ? due_time_ms + SEARCH_MS : INT64_MAX;
    struct pause_sweep sweep;
    int64_t until_ms;
    uint32_t hops = 0;
    struct schedule_cursor cursor = schedule_cursor_of(job->schedule);
    bool is_found = skip_calendars(s, job, &cursor, &due_time_ms);
    job_sweep_begin(s, job->serial, due_time_ms, &sweep);
    while (is_found && pauses_refuse(&sweep, due_time_ms, &hops, &until_ms))
        is_found = until_ms <= limit_ms && job_next_due_time(job, until_ms - 1, &due_time_ms) &&
                   skip_calendars(s, job, &cursor, &due_time_ms);
    pause_sweep_end(&sweep);
    if (is_found)
        *ret_ms = due_time_ms;
    return is_found;
}

/* --- changes --- */

static enum status put_resource(struct scheduler *s, enum resource_kind kind, const char *name,
                                const struct resource_row *row)
{
    struct error ignored;
    cJSON *document = NULL;
    if (kind == RESOURCE_PAUSE)
        return pause_put(s, name, row);
    if (json_parse(row->document.data, row->document.size, &document, &ignored) != STATUS_OK)
        return STATUS_NO_MEMORY; /* the API has parsed it before */
    enum status status = STATUS_OK;
    if (kind == RESOURCE_CALENDAR)
        status = put_calendar(s, name, document);
    else if (kind == RESOURCE_LOCK)
        status = put_lock(s, name, document);
    cJSON_Delete(document);
    return status;
}

static void remove_resource(struct scheduler *s, enum resource_kind kind, const char *name)
{
    struct lock *lock = kind == RESOURCE_LOCK ? map_get(&s->locks, name, strlen(name)) : NULL;
    if (kind == RESOURCE_CALENDAR)
        remove_calendar(s, name);
    if (kind == RESOURCE_PAUSE)
        pause_remove(s, name);
    if (lock != NULL)
        lock->capacity = 1;
}

/* The due time of @after waits for the calendars, and `on_excluded` moves due times by them. */
static void follow_calendar(struct scheduler *s, const char *name)
{
    struct job *job;
    for (uint32_t cursor = 0; (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        if (job->rules == NULL ||
            (!texts_have(job->rules->given.exclude, name) && !texts_have(job->rules->given.only, name)))
            continue;
        stale_jobs_add(s, job->serial);
        if (!job_counts_from_end(job) && !job_moves_due_times(job))
            continue;
        job_follow_moves(s, job);
        job_aim(s, job);
        scheduler_queue_job(s, job);
    }
}

/* A job that is held for the key of this variable may have one again. */
static void follow_variable(struct scheduler *s, const char *name)
{
    struct watched *watched;
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;) {
        const struct job *job = scheduler_job(s, watched->serial);
        if (job != NULL && job->rules != NULL && texts_have(job->rules->given.variables, name))
            watched_look_at(s, watched, INT64_MIN);
    }
}

enum status resource_changed(struct scheduler *s, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    struct resource_row resource;
    struct error err;
    enum status status = STATUS_OK;
    if (!resource_key_read(key, &kind, name))
        return STATUS_CORRUPT;
    if (kind == RESOURCE_MUTE)
        withhold_follow_mute(s, name, row);
    if (kind == RESOURCE_VARIABLE)
        follow_variable(s, name);
    if (kind != RESOURCE_CALENDAR && kind != RESOURCE_LOCK && kind != RESOURCE_PAUSE)
        return STATUS_OK;
    if (row.size == 0)
        remove_resource(s, kind, name);
    else if ((status = row_decode(&resources_table, row, &resource, &err)) == STATUS_OK)
        status = put_resource(s, kind, name, &resource);
    if (kind == RESOURCE_CALENDAR)
        follow_calendar(s, name);
    s->events_ms = INT64_MIN; /* looked at anew */
    if (kind == RESOURCE_LOCK)
        return status; /* each turn compares the runs at the gate with their locks */

    s->stale_jobs.is_new = true;
    if (!s->leading)
        s->pauses_ms = INT64_MIN; /* its first turn as leader reviews all jobs */
    s->walk.job = NULL;           /* it has judged due times by what stood before */
    return status;
}
