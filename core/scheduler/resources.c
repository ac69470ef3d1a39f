/* Calendars, locks and pauses: resources of the cluster that jobs refer to by name. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "scheduler/scheduler_internal.h"

#define PAUSE_KEPT_MS ((int64_t)PAUSE_KEPT_DAYS * 86400 * 1000)
#define SEARCH_MS ((int64_t)SCHEDULE_YEARS_MAX * 366 * 86400 * 1000)

struct named_calendar {
    struct calendar *calendar;
    char name[];
};

struct pause {
    struct pause *next;
    int64_t from_ms, until_ms; /* INT64_MAX: it has no end */
    bool in_flight;            /* its deletion */
    struct buffer names, tags; /* texts; both empty: every job */
    char id[];
};

void resources_init(struct scheduler *s)
{
    map_init(&s->calendars);
    map_init(&s->locks);
    s->calendars_version = 1;
    s->pauses = NULL;
    s->pauses_ms = INT64_MAX;
}

static void free_pause(struct pause *pause)
{
    buffer_deinit(&pause->names);
    buffer_deinit(&pause->tags);
    free(pause);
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
    while (s->pauses != NULL) {
        struct pause *next = s->pauses->next;
        free_pause(s->pauses);
        s->pauses = next;
    }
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
    const cJSON *name = cJSON_GetObjectItemCaseSensitive(document, "timezone");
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

static const struct calendar_rules *calendars_of(const struct scheduler *s, struct rules *rules)
{
    if (rules->calendars_version == s->calendars_version)
        return &rules->calendars;
    rules->calendars = (struct calendar_rules){.exclude = rules->exclude, .only = rules->only};
    rules->calendars.exclude_count = find_calendars(s, rules->given.exclude, rules->exclude);
    rules->calendars.only_count = find_calendars(s, rules->given.only, rules->only);
    rules->calendars_version = s->calendars_version;
    return &rules->calendars;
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
    const cJSON *capacity = cJSON_GetObjectItemCaseSensitive(document, "capacity");
    struct lock *lock = lock_find(s, name);
    if (lock == NULL)
        return STATUS_NO_MEMORY;
    lock->capacity = cJSON_IsNumber(capacity) ? (uint32_t)capacity->valuedouble : 1;
    return STATUS_OK;
}

/* --- pauses --- */

static void add_texts(const cJSON *list, struct buffer *out)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list) {
        if (cJSON_IsString(item) && cJSON_IsObject(list))
            buffer_appendf(out, "%s=", item->string);
        if (cJSON_IsString(item))
            texts_add(out, item->valuestring);
    }
}

static int64_t time_of(const cJSON *document, const char *key, int64_t fallback_ms)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(document, key);
    struct error ignored;
    int64_t ms;
    if (!cJSON_IsString(value) ||
        time_parse(value->valuestring, strlen(value->valuestring), &ms, &ignored) != STATUS_OK)
        return fallback_ms;
    return ms;
}

static void remove_pause(struct scheduler *s, const char *id)
{
    for (struct pause **at = &s->pauses; *at != NULL; at = &(*at)->next) {
        struct pause *pause = *at;
        if (strcmp(pause->id, id) != 0)
            continue;
        *at = pause->next;
        free_pause(pause);
        return;
    }
}

static enum status put_pause(struct scheduler *s, const char *id, const cJSON *document, int64_t created_ms)
{
    struct pause *pause = calloc(1, sizeof *pause + strlen(id) + 1);
    if (pause == NULL)
        return STATUS_NO_MEMORY;
    memcpy(pause->id, id, strlen(id) + 1);
    buffer_init(&pause->names, JOB_DOCUMENT_MAX);
    buffer_init(&pause->tags, JOB_DOCUMENT_MAX);
    add_texts(cJSON_GetObjectItemCaseSensitive(document, "jobs"), &pause->names);
    add_texts(cJSON_GetObjectItemCaseSensitive(document, "tags"), &pause->tags);
    pause->from_ms = time_of(document, "from", created_ms);
    pause->until_ms = time_of(document, "until", INT64_MAX);
    if (pause->names.failed || pause->tags.failed) {
        free_pause(pause);
        return STATUS_NO_MEMORY;
    }
    remove_pause(s, id);
    pause->next = s->pauses;
    s->pauses = pause;
    return STATUS_OK;
}

static bool covers(const struct scheduler *s, const struct pause *pause, uint64_t serial)
{
    if (pause->names.size == 0 && pause->tags.size == 0)
        return true;
    return s->config.selects != NULL &&
           s->config.selects(s->config.arg, serial, buffer_bytes(&pause->names), buffer_bytes(&pause->tags));
}

bool job_is_paused(struct scheduler *s, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms)
{
    *ret_until_ms = INT64_MAX;
    for (const struct pause *pause = s->pauses; pause != NULL; pause = pause->next) {
        bool is_in_force = at_ms >= pause->from_ms && at_ms < pause->until_ms;
        if (is_in_force && covers(s, pause, serial)) {
            *ret_until_ms = pause->until_ms;
            return true;
        }
        if (at_ms < pause->from_ms && pause->from_ms < *ret_until_ms)
            *ret_until_ms = pause->from_ms;
    }
    return false;
}

int64_t job_paused_ms(struct scheduler *s, uint64_t serial, int64_t from_ms, int64_t to_ms)
{
    int64_t paused_ms = 0, until_ms;
    for (int64_t at_ms = from_ms; at_ms < to_ms; at_ms = until_ms) {
        bool is_paused = job_is_paused(s, serial, at_ms, &until_ms);
        until_ms = until_ms < to_ms ? until_ms : to_ms;
        paused_ms += is_paused ? until_ms - at_ms : 0;
    }
    return paused_ms;
}

/* When the pause begins, ends, or is to be deleted. */
static int64_t next_of_pause(const struct pause *pause, int64_t now_ms)
{
    if (now_ms < pause->from_ms)
        return pause->from_ms;
    return now_ms < pause->until_ms ? pause->until_ms : pause->until_ms + PAUSE_KEPT_MS;
}

/* False: no command can be begun now. */
static bool delete_pause(struct scheduler *s, struct pause *pause)
{
    struct resource_put command = {.kind = RESOURCE_PAUSE};
    union flight_item item = {.execution = {{0}}};
    struct flight *flight = flight_begin(s, COMMAND_RESOURCE_DELETE);
    if (flight == NULL)
        return false;
    (void)id_parse(PAUSE_ID_PREFIX, pause->id, strlen(pause->id), &item.execution); /* names of pauses are ids */
    pause->in_flight = flight_add(flight, item);
    memcpy(command.name, pause->id, strlen(pause->id) + 1);
    resource_put_encode(&command, &s->arena);
    flight_end(s, flight);
    return true;
}

void pause_release(struct scheduler *s, const struct id *id)
{
    char name[ID_TEXT_SIZE];
    id_format(PAUSE_ID_PREFIX, id, name);
    for (struct pause *pause = s->pauses; pause != NULL; pause = pause->next)
        if (strcmp(pause->id, name) == 0)
            pause->in_flight = false;
    s->pauses_ms = INT64_MIN; /* looked at anew */
}

void pauses_follow(struct scheduler *s, int64_t now_ms)
{
    if (s->pauses_ms > now_ms)
        return;
    s->pauses_ms = INT64_MAX;
    for (struct pause *pause = s->pauses; pause != NULL; pause = pause->next) {
        int64_t next_ms = next_of_pause(pause, now_ms);
        if (next_ms <= now_ms && !pause->in_flight && !delete_pause(s, pause))
            s->pauses_ms = INT64_MIN;
        else if (next_ms > now_ms && next_ms < s->pauses_ms)
            s->pauses_ms = next_ms;
    }
    runs_follow_pauses(s);
    timers_follow_pauses(s);
    watched_all_changed(s);
}

uint32_t scheduler_pauses(const struct scheduler *s, int64_t now_ms, struct scheduler_pause *out, uint32_t most)
{
    uint32_t count = 0;
    for (const struct pause *pause = s->pauses; pause != NULL; pause = pause->next) {
        if (now_ms < pause->from_ms || now_ms >= pause->until_ms)
            continue;
        if (count < most)
            out[count] = (struct scheduler_pause){.id = pause->id,
                                                  .from_ms = pause->from_ms,
                                                  .until_ms = pause->until_ms,
                                                  .names = buffer_bytes(&pause->names),
                                                  .tags = buffer_bytes(&pause->tags),
                                                  .is_of_all = pause->names.size == 0 && pause->tags.size == 0};
        count++;
    }
    return count;
}

/* --- what a slot meets --- */

bool job_is_filtered(const struct scheduler *s, const struct job *job)
{
    return s->pauses != NULL ||
           (job->rules != NULL && job->rules->given.exclude.size + job->rules->given.only.size > 0);
}

enum reason job_refuses(struct scheduler *s, struct job *job, int64_t at_ms, int64_t *ret_until_ms)
{
    int64_t until_ms;
    if (job_is_paused(s, job->serial, at_ms, ret_until_ms))
        return REASON_PAUSED;
    if (job->rules == NULL)
        return REASON_NONE;
    const struct calendar_rules *calendars = calendars_of(s, job->rules);
    if (calendars->exclude_count + calendars->only_count == 0)
        return REASON_NONE;
    int refused = calendar_rules_refuse(calendars, schedule_zone(job->schedule), at_ms, &until_ms);
    *ret_until_ms = until_ms < *ret_until_ms ? until_ms : *ret_until_ms;
    return refused < 0 ? REASON_NONE : REASON_CALENDAR;
}

bool job_leaves_out(struct scheduler *s, struct job *job, int64_t at_ms)
{
    const struct job_rules *given = &job->rules->given;
    int64_t ignored;
    if (at_ms < given->start_ms || (given->end_ms > 0 && at_ms >= given->end_ms))
        return true;
    return given->exclude.size + given->only.size > 0 &&
           calendar_rules_refuse(calendars_of(s, job->rules), schedule_zone(job->schedule), at_ms, &ignored) >= 0;
}

bool job_next_allowed(struct scheduler *s, const struct job *job, int64_t from_ms, int64_t *ret_ms)
{
    const struct calendar_rules *calendars = job->rules != NULL ? calendars_of(s, job->rules) : NULL;
    int64_t slot_ms, until_ms, limit_ms = from_ms + SEARCH_MS;
    while (job_next_slot(job, from_ms, &slot_ms) && slot_ms <= limit_ms) {
        if (calendars == NULL ||
            calendar_rules_refuse(calendars, schedule_zone(job->schedule), slot_ms, &until_ms) < 0) {
            *ret_ms = slot_ms;
            return true;
        }
        from_ms = until_ms - 1 > slot_ms ? until_ms - 1 : slot_ms;
    }
    return false;
}

bool job_next_running(struct scheduler *s, struct job *job, int64_t slot_ms, int64_t *ret_ms)
{
    const int64_t limit_ms = slot_ms < INT64_MAX - SEARCH_MS ? slot_ms + SEARCH_MS : INT64_MAX;
    int64_t until_ms;
    do {
        if (job_refuses(s, job, slot_ms, &until_ms) == REASON_NONE) {
            *ret_ms = slot_ms;
            return true;
        }
        if (until_ms - 1 > slot_ms)
            slot_ms = until_ms - 1;
    } while (slot_ms < limit_ms && job_next_slot(job, slot_ms, &slot_ms));
    return false;
}

/* --- changes --- */

static enum status put_resource(struct scheduler *s, enum resource_kind kind, const char *name,
                                const struct resource_row *row)
{
    struct error ignored;
    cJSON *document = NULL;
    if (json_parse(row->document.data, row->document.size, &document, &ignored) != STATUS_OK)
        return STATUS_NO_MEMORY; /* the API has parsed it before */
    enum status status = STATUS_OK;
    if (kind == RESOURCE_CALENDAR)
        status = put_calendar(s, name, document);
    else if (kind == RESOURCE_LOCK)
        status = put_lock(s, name, document);
    else if (kind == RESOURCE_PAUSE)
        status = put_pause(s, name, document, row->created_ms);
    cJSON_Delete(document);
    return status;
}

static void remove_resource(struct scheduler *s, enum resource_kind kind, const char *name)
{
    struct lock *lock = kind == RESOURCE_LOCK ? map_get(&s->locks, name, strlen(name)) : NULL;
    if (kind == RESOURCE_CALENDAR)
        remove_calendar(s, name);
    if (kind == RESOURCE_PAUSE)
        remove_pause(s, name);
    if (lock != NULL)
        lock->capacity = 1;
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
    if (kind == RESOURCE_VARIABLE)
        watched_all_changed(s); /* it may have a key again */
    if (kind != RESOURCE_CALENDAR && kind != RESOURCE_LOCK && kind != RESOURCE_PAUSE)
        return STATUS_OK;
    if (row.size == 0)
        remove_resource(s, kind, name);
    else if ((status = resource_row_decode(row, &resource, &err)) == STATUS_OK)
        status = put_resource(s, kind, name, &resource);
    s->pauses_ms = s->events_ms = INT64_MIN; /* looked at anew */
    s->walk.job = NULL;                      /* it has judged slots by what stood before */
    return status;
}
