/* What the rules of a job allow, derived from the rows alone: bounds, pauses, calendars, counts, delays, and
 * locks. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "lib/schedule/calendar.h"
#include "state/rows/members.h"
#include "state/tables.h"

/* --- resources --- */

static struct sim_resource *find(struct sim *sim, enum resource_kind kind, const char *name)
{
    for (size_t i = 0; i < sizeof sim->resources / sizeof sim->resources[0]; i++)
        if (strcmp(sim->resources[i].name, name) == 0 && (name[0] == '\0' || sim->resources[i].kind == kind))
            return &sim->resources[i];
    return NULL;
}

static int64_t time_in(const cJSON *document, const char *key, int64_t otherwise_ms)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(document, key);
    int64_t ms = otherwise_ms;
    if (value != NULL)
        OK(time_parse(value->valuestring, strlen(value->valuestring), &ms, &failure));
    return ms;
}

void allowed_resource(struct sim *sim, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    struct resource_row stored;
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    cJSON *document = NULL;
    assert_true(resource_key_read(key, &kind, name));
    struct sim_resource *at = find(sim, kind, name);
    if (at == NULL)
        at = find(sim, kind, "");
    assert_non_null(at);
    calendar_free(at->calendar);
    *at = (struct sim_resource){.kind = kind};
    sim->changed_ms = sim->real_ms;
    if (row.size == 0)
        return;
    OK(row_decode(&resources_table, row, &stored, &failure));
    OK(json_parse(stored.document.data, stored.document.size, &document, &failure));
    const cJSON *capacity = cJSON_GetObjectItemCaseSensitive(document, "capacity"),
                *jobs = cJSON_GetObjectItemCaseSensitive(document, "jobs");
    (void)snprintf(at->name, sizeof at->name, "%s", name);
    (void)snprintf(at->job, sizeof at->job, "%s", jobs != NULL ? jobs->child->valuestring : "");
    at->capacity = capacity != NULL ? (int64_t)capacity->valuedouble : 1;
    at->from_ms = time_in(document, "from", stored.created_ms);
    at->until_ms = time_in(document, "until", INT64_MAX);
    if (kind == RESOURCE_CALENDAR)
        OK(calendar_parse(document, NULL, &at->calendar, &failure));
    cJSON_Delete(document);
}

void allowed_free(struct sim *sim)
{
    for (size_t i = 0; i < sizeof sim->resources / sizeof sim->resources[0]; i++)
        calendar_free(sim->resources[i].calendar);
}

/* --- due times --- */

bool allowed_due_time(const struct sim_job *job, int64_t due_time_ms)
{
    return due_time_ms >= job->rules.start_ms && (job->rules.end_ms == 0 || due_time_ms < job->rules.end_ms);
}

static bool is_inside(const struct sim *sim, const struct sim_job *job, const char *calendar, int64_t due_time_ms)
{
    int64_t ignored;
    for (size_t i = 0; i < sizeof sim->resources / sizeof sim->resources[0]; i++)
        if (sim->resources[i].kind == RESOURCE_CALENDAR && strcmp(sim->resources[i].name, calendar) == 0)
            return calendar_contains(sim->resources[i].calendar, schedule_zone(job->schedule), due_time_ms, &ignored);
    fail_msg("there is no calendar \"%s\"", calendar);
    return false;
}

enum reason allowed_reason(const struct sim *sim, const struct sim_job *job, int64_t due_time_ms)
{
    bool is_out = (job->exclude[0] != '\0' && is_inside(sim, job, job->exclude, due_time_ms)) ||
                  (job->only[0] != '\0' && !is_inside(sim, job, job->only, due_time_ms));
    if (is_out)
        return REASON_CALENDAR;

    for (size_t i = 0; i < sizeof sim->resources / sizeof sim->resources[0]; i++) {
        const struct sim_resource *pause = &sim->resources[i];
        bool covers = pause->job[0] == '\0' || strcmp(pause->job, job->name) == 0;
        if (pause->kind == RESOURCE_PAUSE && pause->name[0] != '\0' && covers && due_time_ms >= pause->from_ms &&
            due_time_ms < pause->until_ms)
            return REASON_PAUSED;
    }
    return REASON_NONE;
}

/* `range` NULL: the due time has a run. A range that counts "at least" may span due times with other reasons. */
void allowed_decision(const struct sim *sim, struct sim_job *job, int64_t due_time_ms, const struct sim_range *range)
{
    bool is_refused = range != NULL && (range->reason == REASON_PAUSED || range->reason == REASON_CALENDAR);
    enum reason given = is_refused ? range->reason : REASON_NONE, wanted = allowed_reason(sim, job, due_time_ms);
    bool has_changed = sim->changed_ms != 0 && sim->changed_ms >= sim->proposed_real_ms;
    char text[TIME_TEXT_SIZE];
    if (given == wanted || has_changed || (range != NULL && range->at_least))
        return;
    time_format(due_time_ms, text);
    fail_msg("job %s: the slot %s was decided with the reason \"%s\" instead of \"%s\"", job->name, text,
             reason_name(given), reason_name(wanted));
}

/* --- runs --- */

void allowed_begins(struct sim *sim, struct sim_job *job, const struct sim_run *run)
{
    bool is_due_time = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
    (void)sim;
    if (!is_due_time || job->rules.max_runs == 0 || (job->counted > 0 && job->counted_due_time_ms == run->scheduled_ms))
        return;
    job->counted++;
    job->counted_due_time_ms = run->scheduled_ms;
    assert_true(job->counted <= job->rules.max_runs);
}

static int64_t delay_of(const struct sim_job *job, int64_t due_time_ms)
{
    int64_t next_ms, most_ms = job->rules.jitter_ms;
    bool has_next = schedule_next(job->schedule, due_time_ms, &next_ms) && allowed_due_time(job, next_ms);
    if (has_next && next_ms - due_time_ms < most_ms)
        most_ms = next_ms - due_time_ms;
    if (job->rules.end_ms > 0 && job->rules.end_ms - due_time_ms < most_ms) /* no delay reaches beyond `end_at` */
        most_ms = job->rules.end_ms - due_time_ms;
    return most_ms <= 0
               ? 0
               : (int64_t)(hash64((uint64_t)due_time_ms, job->id.bytes, sizeof job->id.bytes) % (uint64_t)most_ms);
}

static void check_holders(struct sim *sim, const struct sim_run *run)
{
    struct bytes locks = {run->locks, run->locks_size};
    for (const char *lock = NULL; (lock = texts_next(locks, lock)) != NULL;) {
        const struct sim_resource *resource = find(sim, RESOURCE_LOCK, lock);
        int64_t held = 0;
        for (uint32_t i = 0; i < sim->run_count; i++)
            held += sim->runs[i]->status == RUN_PENDING &&
                    texts_have((struct bytes){sim->runs[i]->locks, sim->runs[i]->locks_size}, lock);
        if (held > (resource != NULL ? resource->capacity : 1))
            fail_msg("%lld runs hold the lock \"%s\"", (long long)held, lock);
    }
}

void allowed_starts(struct sim *sim, const struct sim_job *job, struct sim_run *run, const struct open_run *open)
{
    bool has_new_locks = open->extras.locks.size > 0 && run->locks_size == 0;
    assert_true(open->extras.locks.size <= sizeof run->locks);
    run->locks_size = open->extras.locks.size;
    if (run->locks_size > 0)
        memcpy(run->locks, open->extras.locks.data, run->locks_size);
    if (has_new_locks)
        check_holders(sim, run);
    if (open->attempt == run->attempt || job->deleted)
        return;
    assert_int_equal(run->locks_size, job->rules.locks.size);
    bool is_delayed = open->trigger == TRIGGER_SCHEDULE && open->attempt == 1 && job->rules.jitter_ms > 0;
    bool has_changed = sim->set_ms >= run->real_ms || job->edited_ms >= run->real_ms;
    if (is_delayed && !has_changed && sim->proposed_ms < run->scheduled_ms + delay_of(job, run->scheduled_ms))
        fail_msg("job %s: a run starts before its delay is over", job->name);
}
