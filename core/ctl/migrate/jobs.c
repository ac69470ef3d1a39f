#include "ctl/migrate/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model/files/json.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/frozen/job_name.h"
#include "lib/sandbox/remedy.h"
#include "lib/shell/command_uses.h"

enum { NOTES_MAX = MIGRATED_BYTES_MAX, SUGGESTIONS_MAX = 100 };

static const struct {
    size_t most;
    int shift; /* to the unit of the message */
    const char *before, *behind;
} limits[MIGRATE_LIMITS] = {
    [MIGRATE_JOBS] = {MIGRATED_JOBS_MAX, 0, "", "jobs"},
    [MIGRATE_VALUES] = {MIGRATED_VALUES_MAX, 0, "the jobs would have ", "values and keys"},
    [MIGRATE_BYTES] = {MIGRATED_BYTES_MAX, 20, "the jobs and warnings would have ", "MiB"},
    [MIGRATE_READ_NODES] = {MIGRATE_READ_NODES_MAX, 0, "the file has ", "values and keys"},
    [MIGRATE_READ_VALUES] = {MIGRATE_READ_VALUES_MAX, 0, "the file has ",
                             "values, with variables and expanded aliases"},
    [MIGRATE_READ_BYTES] = {MIGRATE_READ_BYTES_MAX, 20, "the file has ", "MiB, with expanded variables and aliases"},
};

bool migration_spend(struct migration *migration, enum migrate_limit limit, size_t amount)
{
    if (migration->failed == STATUS_OK && (migration->spent[limit] += amount) > limits[limit].most) {
        migration->failed = STATUS_TOO_LARGE;
        migration->exceeded = limit;
    }
    return migration->failed == STATUS_OK;
}

bool migration_has_room(struct migration *migration, enum migrate_limit limit, size_t amount)
{
    return migration_spend(migration, limit, migration->spent[limit] + amount > limits[limit].most ? amount : 0);
}

void migration_complain(const struct migration *migration)
{
    const enum migrate_limit at = migration->exceeded;
    if (migration->failed == STATUS_TOO_LARGE)
        complain(migration->label, "%smore than %zu %s; migrate it in parts", limits[at].before,
                 limits[at].most >> limits[at].shift, limits[at].behind);
    else
        complain(migration->label, "out of memory");
}

/* Each search takes a millisecond, so only the first mistakes of a process get one. */
static void suggest_zone(void *arg, const char *name, char *out, size_t out_size)
{
    static unsigned count;
    out[0] = '\0';
    if (count++ < SUGGESTIONS_MAX)
        zoneinfo_nearest(arg, name, out, out_size);
}

enum status migration_init(struct migration *ret, const char *label, struct error *err)
{
    *ret = (struct migration){.label = label};
    buffer_init(&ret->head, NOTES_MAX);
    buffer_init(&ret->notes, NOTES_MAX);
    buffer_init(&ret->warnings, NOTES_MAX);
    map_init(&ret->names);
    return zone_table_new((struct zone_loader){.load = zoneinfo_load, .nearest = suggest_zone}, &ret->zones, err);
}

void migration_deinit(struct migration *migration)
{
    for (size_t i = 0; i < migration->count; i++) {
        cJSON_Delete(migration->jobs[i].json);
        buffer_deinit(&migration->jobs[i].comments);
    }
    free(migration->jobs);
    buffer_deinit(&migration->head);
    buffer_deinit(&migration->notes);
    buffer_deinit(&migration->warnings);
    map_deinit(&migration->names);
    zone_table_free(migration->zones);
}

/* --- jobs --- */

static struct migrated_job *make_room(struct migration *migration, const cJSON *json)
{
    const struct json_weight weight = json_weight_of(json);
    if (!migration_spend(migration, MIGRATE_JOBS, 1) ||
        !migration_spend(migration, MIGRATE_VALUES, weight.values + weight.keys) ||
        !migration_spend(migration, MIGRATE_BYTES, weight.bytes))
        return NULL;
    if (!ARRAY_RESERVE(&migration->jobs, &migration->capacity, migration->count + 1)) {
        migration->failed = STATUS_NO_MEMORY;
        return NULL;
    }
    return &migration->jobs[migration->count];
}

struct migrated_job *migration_add(struct migration *migration, cJSON *json, const char *name, const char *identity)
{
    struct migrated_job *job = make_room(migration, json);
    if (job == NULL || !job_name_add(&migration->names, json, name, identity)) {
        cJSON_Delete(json);
        migration->failed = migration->failed != STATUS_OK ? migration->failed : STATUS_NO_MEMORY;
        return NULL;
    }
    *job = (struct migrated_job){.json = json};
    buffer_init(&job->comments, NOTES_MAX);
    migration->count++;
    return job;
}

/* --- warnings --- */

void migration_comment(struct buffer *comments, const char *text, size_t size)
{
    buffer_append_char(comments, '#');
    while (size > 0) { /* replaces tabs and several blanks by one blank */
        size_t blanks = 0, word = 0;
        while (blanks < size && (text[blanks] == ' ' || text[blanks] == '\t'))
            blanks++;
        while (blanks + word < size && text[blanks + word] != ' ' && text[blanks + word] != '\t')
            word++;
        buffer_append_string(comments, word > 0 ? " " : "");
        text_append_safe(comments, text + blanks, word, TEXT_ONE_LINE);
        text += blanks + word;
        size -= blanks + word;
    }
    buffer_append_char(comments, '\n');
}

/* Counts what was appended to `text` since it had `before` bytes. */
static void spend_text(struct migration *migration, const struct buffer *text, size_t before)
{
    if (text->failed == STATUS_NO_MEMORY)
        migration->failed = STATUS_NO_MEMORY;
    (void)migration_spend(migration, MIGRATE_BYTES,
                          text->failed != STATUS_OK ? MIGRATED_BYTES_MAX + 1 : text->size - before);
}

void migration_quote(struct migration *migration, struct migrated_job *job, const struct buffer *comments,
                     const char *line)
{
    const size_t before = job->comments.size;
    buffer_append(&job->comments, comments->data, comments->size);
    migration_comment(&job->comments, line, strlen(line));
    spend_text(migration, &job->comments, before);
}

/* Takes ownership of `text`. */
static void say(struct migration *migration, struct buffer *out, struct migrated_job *job, unsigned line,
                struct buffer *text)
{
    struct buffer *comments = job != NULL ? &job->comments : &migration->head;
    const size_t comments_before = comments->size, out_before = out->size;
    spend_text(migration, text, text->size);
    if (migration->failed != STATUS_OK)
        return buffer_deinit(text);
    migration_comment(comments, text->data, text->size);
    text_append_safe(out, migration->label, strlen(migration->label), TEXT_ONE_LINE);
    if (line > 0)
        buffer_appendf(out, ":%u", line);
    buffer_append_string(out, ": ");
    if (job != NULL)
        buffer_appendf(out, "%s: ", json_get_string(job->json, "name"));
    text_append_safe(out, text->data, text->size, TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
    buffer_deinit(text);
    spend_text(migration, comments, comments_before);
    spend_text(migration, out, out_before);
}

void migration_warn(struct migration *migration, struct migrated_job *job, unsigned line, const char *format, ...)
{
    struct buffer text;
    va_list args;
    buffer_init(&text, NOTES_MAX);
    buffer_append_string(&text, "warning: ");
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    say(migration, &migration->warnings, job, line, &text);
}

void migration_advise(struct migration *migration, struct migrated_job *job, const char *format, ...)
{
    struct buffer text;
    va_list args;
    buffer_init(&text, NOTES_MAX);
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    say(migration, &migration->warnings, job, 0, &text);
}

void migration_note(struct migration *migration, const char *format, ...)
{
    struct buffer text;
    va_list args;
    buffer_init(&text, NOTES_MAX);
    buffer_append_string(&text, "note: ");
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    if (text.size > 0 && migration->notes.size > 0 && strstr(migration->notes.data, text.data) != NULL)
        return buffer_deinit(&text);
    say(migration, &migration->notes, NULL, 0, &text);
}

void migration_note_users(struct migration *migration)
{
    struct map seen;
    auto_buffer struct buffer users = {.limit = NOTES_MAX / 2};
    map_init(&seen);
    for (size_t i = 0; i < migration->count; i++) {
        cJSON *job = migration->jobs[i].json;
        const char *user = json_get_string(job, "user");
        if (user == NULL || map_get(&seen, user, strlen(user)) != NULL)
            continue;
        if (map_put(&seen, user, strlen(user), job, NULL) != STATUS_OK)
            migration->failed = STATUS_NO_MEMORY;

        buffer_append_char(&users, ' ');
        if (remedy_can_name(user))
            buffer_append_string(&users, user);
        else if (user[0] != '-') /* chronos-setup would take it for a flag */
            command_append_quoted(&users, user);
    }
    map_deinit(&seen);

    if (users.size > 0)
        migration_note(migration,
                       "to allow the \"user\" of the jobs, run on the machine that will run them: " REMEDY_COMMAND "%s",
                       users.failed == STATUS_OK ? users.data : " USER...");
}

static void disable(struct migration *migration, struct migrated_job *job)
{
    job->is_unfinished |= !cJSON_IsFalse(json_get(job->json, "enabled"));
    cJSON_DeleteItemFromObjectCaseSensitive(job->json, "enabled");
    if (cJSON_AddFalseToObject(job->json, "enabled") == NULL)
        migration->failed = STATUS_NO_MEMORY;
}

void migration_warn_lines(struct migration *migration, struct migrated_job *job, unsigned line,
                          const struct buffer *lines)
{
    spend_text(migration, lines, lines->size); /* a remark that is lost may have been a reason to disable the job */
    for (const char *at = lines->data; at != NULL && *at == '\n';) {
        if (job != NULL && strncmp(at, MIGRATE_DISABLED, strlen(MIGRATE_DISABLED)) == 0)
            disable(migration, job);
        size_t size = strcspn(++at, "\n");
        migration_warn(migration, job, line, "%.*s", (int)size, at);
        at += size;
    }
}

/* --- schedules --- */

bool migration_has_zone(struct migration *migration, const char *name)
{
    struct error err;
    const struct zone *zone;
    return zone_table_get(migration->zones, name, &zone, &err) == STATUS_OK;
}

enum status migration_schedule(struct migration *migration, const cJSON *job, struct schedule **ret, struct error *err)
{
    const cJSON *list = json_get(job, "schedule"), *one;
    const char *texts[JOB_SCHEDULES_MAX] = {cJSON_GetStringValue(list)}, *zone_name = json_get_string(job, "timezone");
    size_t count = cJSON_IsArray(list) ? 0 : 1;
    cJSON_ArrayForEach(one, list)
        texts[count++] = one->valuestring;
    const struct zone *zone;
    struct schedule_options options = {
        .allows_reboot = true,
        .dst_gap = json_has_string(job, "dst_gap", "skip") ? DST_GAP_SKIP : DST_GAP_FIRE,
        .dst_overlap = json_has_string(job, "dst_overlap", "both") ? DST_OVERLAP_BOTH : DST_OVERLAP_FIRST,
        .day_match = json_has_string(job, "day_match", "vixie") ? DAY_MATCH_VIXIE
                     : json_has_string(job, "day_match", "all") ? DAY_MATCH_ALL
                                                                : DAY_MATCH_ANY,
    };
    enum status status = zone_table_get(migration->zones, zone_name != NULL ? zone_name : "UTC", &zone, err);
    return status != STATUS_OK ? status : schedule_parse(texts, count, zone, options, 0, ret, err);
}

static int64_t time_of(const cJSON *job, const char *member, int64_t missing)
{
    const char *text = json_get_string(job, member);
    struct error ignored;
    int64_t ms;
    return text != NULL && time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK ? ms : missing;
}

bool migration_next_time(const struct schedule *schedule, const cJSON *job, int64_t *ms)
{
    const int64_t start_ms = time_of(job, "start_at", 0);
    return schedule_next(schedule, *ms < start_ms ? start_ms - 1 : *ms, ms) && *ms < time_of(job, "end_at", INT64_MAX);
}
