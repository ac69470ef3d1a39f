/* When dkron starts a job: the schedule with seconds, its time zone, and its first and last time. */
#include <string.h>

#include "ctl/migrate/dkron_job.h"
#include "ctl/migrate/dkron_text.h"
#include "ctl/migrate/schedules.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"

enum { TEXT_MAX = 16 * JOB_SCHEDULE_TEXT_MAX };

struct times {
    struct buffer schedule; /* of the job */
    struct buffer zone;     /* from a prefix CRON_TZ= or TZ= */
    bool has_prefix;
    bool is_descriptor; /* such as @daily: it depends on a time zone, but dkron does not give it that of the job */
    bool is_manual;
    bool never;
    int64_t every_ms; /* 0: it is no @every */
};

/* --- the text --- */

static uint32_t sum_of_characters(const char *name)
{
    uint32_t sum = 0, code = 0;
    for (const uint8_t *at = (const uint8_t *)name; *at != '\0'; at++) {
        code = *at < 0x80 ? *at : *at < 0xc0 ? code << 6 | (*at & 0x3fU) : *at & (*at < 0xe0 ? 0x1fU : 0x0fU);
        sum += (at[1] & 0xc0) != 0x80 ? code : 0;
    }
    return sum;
}

/* Replaces each "~" by the number that dkron computes from the name. Each single blank begins a field. */
static void append_hashed(struct buffer *out, const char *text, const char *name)
{
    static const struct {
        uint32_t count, first;
    } ranges[] = {{60, 0}, {60, 0}, {24, 0}, {28, 1}, {12, 1}, {7, 0}};
    const uint32_t sum = sum_of_characters(name);
    for (size_t field = 0; *text != '\0'; text++) {
        const size_t range = field < sizeof ranges / sizeof *ranges ? field : 0;
        if (*text == '~')
            buffer_append_int(out, sum % ranges[range].count + ranges[range].first);
        else
            buffer_append_char(out, *text);
        field += *text == ' ';
    }
}

/* Seconds have the range of minutes, and are read as such. Appends nothing for "0". */
static bool append_seconds(struct buffer *out, const char *text, size_t size)
{
    struct kube_schedule seconds;
    struct buffer line;
    buffer_init(&line, TEXT_MAX);
    buffer_appendf(&line, "%.*s * * * *", (int)size, text);
    const bool is_good = kube_schedule_read(line.failed == STATUS_OK ? line.data : "", &seconds);
    if (is_good && seconds.reading.minutes != 1)
        buffer_append(out, seconds.schedule.data, strcspn(seconds.schedule.data, " ") + 1);
    kube_schedule_deinit(&seconds);
    buffer_deinit(&line);
    return is_good;
}

/* These functions return the part that dkron refuses, or NULL. */
static const char *read_standard(struct dkron_job *job, const char *text, struct times *times)
{
    struct kube_schedule fields;
    if (kube_schedule_read(text, &fields)) {
        job->reading = fields.reading;
        job->has_reading = fields.has_reading && times->schedule.size == 0; /* a reading has no seconds */
        times->never = fields.has_reading && !cron_reading_ever_starts(&fields.reading);
        buffer_append(&times->schedule, fields.schedule.data, fields.schedule.size);
    }
    const char *refused = fields.refused;
    kube_schedule_deinit(&fields);
    return refused;
}

static const char *read_fields(struct dkron_job *job, const char *text, struct times *times)
{
    const size_t size = strcspn(text, " \t");
    if (strpbrk(text, "@=") != NULL || !append_seconds(&times->schedule, text, size))
        return "second";
    return read_standard(job, text + size, times);
}

static const char *read_every(const char *text, struct times *times)
{
    char duration[DURATION_TEXT_SIZE];
    int64_t ms;
    if (!go_duration_read(text, &ms))
        return "duration";
    times->every_ms = ms < 1000 ? 1000 : ms / 1000 * 1000; /* as dkron rounds it */
    duration_format(times->every_ms, duration);
    buffer_appendf(&times->schedule, "@every %s", duration);
    return NULL;
}

static const char *read_descriptor(struct dkron_job *job, const char *text, struct times *times)
{
    struct error err;
    int64_t ms;
    if (strncmp(text, "@every ", 7) == 0)
        return read_every(text + 7, times);
    if (strcmp(text, "@minutely") == 0)
        return read_fields(job, "0 * * * * *", times);
    times->is_manual = strcmp(text, "@manually") == 0;
    times->is_descriptor = !times->is_manual && strncmp(text, "@at ", 4) != 0;
    if (times->is_descriptor)
        return read_standard(job, text, times);
    if (!times->is_manual && time_parse(text + 4, strlen(text + 4), &ms, &err) != STATUS_OK)
        return "time";
    times->never = !times->is_manual && ms <= 0;
    buffer_append_string(&times->schedule, text);
    return NULL;
}

static const char *take_zone(const char *text, struct times *times)
{
    const size_t prefix = strncmp(text, "TZ=", 3) == 0 ? 3 : strncmp(text, "CRON_TZ=", 8) == 0 ? 8 : 0;
    if (prefix == 0)
        return text;
    const size_t size = strcspn(text += prefix, " ");
    times->has_prefix = true;
    buffer_append(&times->zone, size > 0 ? text : "UTC", size > 0 ? size : 3);
    return text + size + (text[size] == ' ');
}

static void read_text(struct dkron_job *job, const char *text, struct times *times)
{
    struct buffer plain;
    buffer_init(&plain, TEXT_MAX);
    append_hashed(&plain, take_zone(text, times), job->name);
    const char *at = plain.size > 0 ? plain.data + strspn(plain.data, " \t") : "";
    const char *refused = *at == '@' ? read_descriptor(job, at, times) : read_fields(job, at, times);
    if (refused != NULL)
        dkron_refuse(job, "dkron refuses the %s of \"%s\"", refused, dkron_shown(text).text);
    else if (plain.failed != STATUS_OK || times->schedule.failed != STATUS_OK || times->zone.failed != STATUS_OK)
        dkron_refuse(job, "its schedule is longer than %d bytes", JOB_SCHEDULE_TEXT_MAX);
    buffer_deinit(&plain);
}

/* --- the time zone --- */

static const char *choose_zone(struct dkron_job *job, const struct times *times, const char *local_zone)
{
    const char *own = dkron_text(job->from, "timezone");
    const char *zone = times->has_prefix ? times->zone.data : times->is_descriptor ? NULL : own;
    job->uses_local_zone = zone == NULL || strcmp(zone, "Local") == 0;
    zone = job->uses_local_zone ? local_zone : zone;
    if (own != NULL && strcmp(own, zone) != 0 && strcmp(own, "Local") != 0)
        dkron_remark(job, "dkron ignores the timezone %s for a schedule that begins with %s; the job uses %s, too",
                     dkron_shown(own).text, times->has_prefix ? "a time zone" : "\"@\"", dkron_shown(zone).text);
    return zone;
}

/* --- bounds --- */

/* 0: not set. The year 1 is Go's time that was never set. */
static int64_t read_time(struct dkron_job *job, const char *name)
{
    const char *text = dkron_text(job->from, name);
    struct error err;
    int64_t ms;
    if (text == NULL || strncmp(text, "0001-", 5) == 0)
        return 0;
    if (time_parse(text, strlen(text), &ms, &err) == STATUS_OK)
        return ms > 0 ? ms : 1;
    source_mark(source_peek(job->from, name), SOURCE_NOT_ALLOWED);
    return 0;
}

/* The first time after now and from `start_ms` (may be 0), as a node computes it; INT64_MAX: none. */
static int64_t first_time(struct dkron_job *job, const struct times *times, int64_t start_ms, int64_t now_ms)
{
    struct schedule *schedule;
    struct error err;
    int64_t ms;
    if (migration_schedule(job->migration, job->json, &schedule, &err) != STATUS_OK) {
        dkron_refuse(job, "%s", err.message);
        return INT64_MAX;
    }
    if (times->is_manual || times->every_ms > 0)
        ms = start_ms > 0 ? start_ms : now_ms + times->every_ms;
    else if (times->never || !schedule_next(schedule, start_ms > 0 ? start_ms - 1 : now_ms, &ms))
        ms = INT64_MAX;
    schedule_free(schedule);
    return ms;
}

static void make_manual(struct dkron_job *job)
{
    job->has_reading = false;
    if (!cJSON_ReplaceItemInObjectCaseSensitive(job->json, "schedule", cJSON_CreateString("@manually")))
        job->migration->failed = STATUS_NO_MEMORY;
}

/* A node refuses a job that has no further time. */
static void add_bounds(struct dkron_job *job, const struct times *times, int64_t now_ms)
{
    const int64_t start_ms = read_time(job, "starts_at"), end_ms = read_time(job, "expires_at");
    const int64_t first_ms = first_time(job, times, start_ms > now_ms ? start_ms : 0, now_ms);
    if (end_ms != 0 && first_ms >= end_ms) {
        dkron_disable(job, "it has no further due time before its expires_at; the schedule is @manually");
        make_manual(job);
    } else if (first_ms == INT64_MAX) {
        dkron_remark(job, "\"%s\" has no further due time; the schedule is @manually",
                     dkron_shown(times->schedule.data).text);
        make_manual(job);
    } else {
        if (start_ms > now_ms)
            dkron_add_text(job, job->json, "start_at", dkron_text(job->from, "starts_at"));
        if (end_ms != 0)
            dkron_add_text(job, job->json, "end_at", dkron_text(job->from, "expires_at"));
    }
}

/* --- all of it --- */

static const char *schedule_text(struct dkron_job *job)
{
    const char *text = dkron_text(job->from, "schedule");
    if (text == NULL || strcmp(text, "@manually") == 0)
        return "@manually";
    if (dkron_text(job->from, "parent_job") == NULL)
        return text;
    dkron_remark(job, "left out: the schedule \"%s\", which dkron ignores in a job with a parent",
                 dkron_shown(text).text);
    return "@manually";
}

void dkron_add_schedule(struct dkron_job *job, const char *local_zone, int64_t now_ms)
{
    struct times times = {.every_ms = 0};
    buffer_init(&times.schedule, TEXT_MAX);
    buffer_init(&times.zone, TEXT_MAX);
    read_text(job, schedule_text(job), &times);
    if (job->refusal.code == STATUS_OK) {
        dkron_add_text(job, job->json, "schedule", times.schedule.data);
        dkron_add_text(job, job->json, "timezone", choose_zone(job, &times, local_zone));
        if (!times.is_manual) {
            dkron_add_text(job, job->json, "dst_gap", "skip");
            dkron_add_text(job, job->json, "dst_overlap", "both");
        }
        if (job->reading.either_day)
            dkron_add_text(job, job->json, "day_match", "any");
        add_bounds(job, &times, now_ms);
    }
    buffer_deinit(&times.schedule);
    buffer_deinit(&times.zone);
}
