#include "model/deadline.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "model/lineage.h"
#include "model/scope.h"
#include "state/deadlines/deadlines.h"
#include "state/rounds/zone.h"
#include "state/scheduler/deadlines.h"

static const int64_t duration_min_ms = 1000, duration_max_ms = INT64_C(365) * 24 * 3600 * 1000;

/* "6:00" or "06:00" as the minute of the day; -1: it is neither. */
static int read_minute(const char *text)
{
    static const char digits[] = "0123456789";
    const size_t size = strspn(text, digits);
    const char *rest = text + size;
    if (size < 1 || size > 2 || rest[0] != ':' || strspn(rest + 1, digits) != 2 || rest[3] != '\0')
        return -1;
    const int hour = (size == 2 ? (text[0] - '0') * 10 : 0) + (rest[-1] - '0');
    const int minute = (rest[1] - '0') * 10 + (rest[2] - '0');
    return hour < 24 && minute < 60 ? hour * 60 + minute : -1;
}

void deadline_read(const struct fields *document, struct job_rules *rules, struct json_writer *out)
{
    const cJSON *value = field_get(document, "deadline");
    if (value == NULL)
        return;
    const char *text = cJSON_IsString(value) ? value->valuestring : "";
    const int minute = read_minute(text);
    char normal[DURATION_TEXT_SIZE];
    struct error ignored;
    int64_t ms;
    if (minute >= 0) {
        rules->deadline = deadline_of_minute(minute);
        (void)snprintf(normal, sizeof normal, "%02d:%02d", minute / 60, minute % 60);
        json_member_string(out, "deadline", normal);
    } else if (duration_parse(text, strlen(text), &ms, &ignored) == STATUS_OK && ms >= duration_min_ms &&
               ms <= duration_max_ms) {
        rules->deadline = ms;
        json_member_duration(out, "deadline", ms);
    } else {
        field_refuse(
            document, "deadline",
            "must be a time of day from \"00:00\" to \"23:59\", or a duration from 1s to 365d, such as \"2h\"");
    }
}

/* --- deadlines that cannot be met --- */

enum {
    LOOKS = 8,        /* at deadlines of one schedule: more than a week of a daily job */
    PARENTS_MAX = 64, /* jobs above a step that are looked at */
    DAY_S = 24 * 3600,
    NEARLY_A_DAY_MS = 18 * 3600 * 1000,
};

struct judging {
    int64_t deadline, now_ms;
    int64_t work_ms;         /* that the job itself takes at least, on its last host */
    const struct zone *zone; /* of the deadline; NULL: that of the schedule that begins the round */
    struct warnings *warnings;
};

/* False: the job has enough time. `room_ms`: from a due time to its deadline. */
static bool warn_of_room(const struct judging *j, int64_t room_ms, int64_t jitter_ms)
{
    char room[DURATION_TEXT_SIZE], needed[DURATION_TEXT_SIZE];
    if (jitter_ms + j->work_ms < room_ms)
        return false;
    duration_format(room_ms, room);
    duration_format(jitter_ms + j->work_ms, needed);
    warnings_add(j->warnings, "deadline_too_early", "/deadline",
                 "will be missed: it is %s after a due time, and %s can take %s; set a later deadline", room,
                 j->work_ms == 0  ? "jitter"
                 : jitter_ms == 0 ? "rollout.spread and expect.min_duration"
                                  : "jitter, rollout.spread and expect.min_duration",
                 needed);
    return true;
}

/* A time of day that lies a little before the due time means the next day. */
static bool has_just_passed(const struct judging *j, const struct zone *zone, int64_t due_ms, int64_t at_ms)
{
    const int64_t local_s = due_ms / 1000 + zone_offset(zone, due_ms / 1000);
    return j->deadline < 0 && deadline_minute(j->deadline) * 60 <= local_s % DAY_S && at_ms - due_ms >= NEARLY_A_DAY_MS;
}

/* Of the due times that share a deadline, the last one has the least time. Jitter ends at the next due time. */
static void warn_of_schedule(const struct judging *j, const struct schedule *schedule, int64_t jitter_ms)
{
    int64_t from_ms = j->now_ms, due_ms, next_ms;
    int looks = 0, passed = 0;
    const struct zone *zone = j->zone != NULL ? j->zone : schedule_zone(schedule);
    for (; looks < LOOKS && schedule_next(schedule, from_ms, &due_ms); looks++) {
        const int64_t at_ms = deadline_time(j->deadline, zone, due_ms);
        if (j->deadline < 0 && schedule_previous(schedule, at_ms, &next_ms) && next_ms > due_ms)
            due_ms = next_ms;
        const bool is_cut = schedule_next(schedule, due_ms, &next_ms) && next_ms - due_ms < jitter_ms;
        if (warn_of_room(j, at_ms - due_ms, is_cut ? next_ms - due_ms : jitter_ms))
            return;
        passed += has_just_passed(j, zone, due_ms, at_ms);
        from_ms = due_ms;
    }
    if (looks > 0 && passed == looks)
        warnings_add(j->warnings, "deadline_next_day", "/deadline",
                     "is not after the due time, so no run can meet it on its own day; it means the next day");
}

/* The deadline of a step counts from the due time of its round. */
static void warn_of_parents(const struct judging *j, const struct job_defaults *defaults, struct bytes depends)
{
    const struct relative *at = NULL;
    struct state_view view;
    struct lineage above;
    struct error ignored; /* then there is no warning */
    if (depends.size == 0 || defaults->state == NULL || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return;
    lineage_init(&above, &view, &parents_table);
    lineage_add_depends(&above, depends);
    for (int i = 0; i < PARENTS_MAX && (at = lineage_next(&above, at)) != NULL; i++) {
        struct schedule *schedule = NULL;
        struct job_spec spec;
        if ((defaults->scope == NULL || scope_has_job(&view, at->serial, defaults->scope)) &&
            lineage_read(&above, at->serial, &spec) &&
            job_spec_compile(&spec, defaults->scheduler, &schedule, &ignored) == STATUS_OK)
            warn_of_schedule(j, schedule, spec.rules.jitter_ms);
        schedule_free(schedule);
    }
    lineage_deinit(&above);
    state_view_end(&view);
}

static bool uses_round_zone(const struct job_defaults *defaults, const struct job_spec *spec)
{
    struct state_view view;
    struct error ignored; /* then there is no warning about parents */
    if (defaults->state == NULL || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return false;

    bool is_of_round = false;
    const enum status status = state_uses_round_zone(&view, spec, &is_of_round, &ignored);
    state_view_end(&view);
    return status == STATUS_OK && is_of_round;
}

void deadline_warn(const struct fields *document, const struct job_defaults *defaults, const struct schedule *schedule,
                   struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    if (rules->deadline == 0)
        return;
    const struct fields expect = {
        .object = field_get(document, "expect"), .prefix = "/expect", .errors = document->errors};
    const struct judging j = {.deadline = rules->deadline,
                              .now_ms = rules->start_ms > defaults->now_ms ? rules->start_ms - 1 : defaults->now_ms,
                              .work_ms = rules->spread_ms + field_duration(&expect, "min_duration", 0),
                              .zone = uses_round_zone(defaults, &job->spec) ? NULL : schedule_zone(schedule),
                              .warnings = &job->warnings};
    if (j.deadline > 0 && warn_of_room(&j, j.deadline, 0))
        return;
    warn_of_schedule(&j, schedule, rules->jitter_ms);
    warn_of_parents(&j, defaults, buffer_bytes(&job->depends));
}
