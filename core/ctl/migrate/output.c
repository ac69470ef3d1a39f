/* Prints the result of a migration: a file of jobs with comments, or a table of times. */
#include <stdio.h>
#include <string.h>

#include "ctl/commands/job/flags.h"
#include "model/files/json.h"
#include "ctl/migrate/jobs.h"
#include "ctl/terminal/show.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/schedule/calendar.h"

enum {
    COLUMNS_COMPARED = 6,
    TIMES_SHOWN = 3,
    NAMES_SHOWN = 20,
    LOCAL_MINUTE_SIZE = 16 /* size of a time such as 2027-01-01T09:00 */
};

/* If a text at the end has several newlines, libyaml ends the document with "...". That must go, because the next job
 * follows. The last member of a job is never such a text. */
static void drop_document_end(struct buffer *out)
{
    static const char end[] = "\n...\n";
    size_t size = sizeof end - 1;
    if (out->size > size && memcmp(out->data + out->size - size, end, size) == 0)
        out->data[out->size -= size - 1] = '\0';
}

enum status migration_append_yaml(const struct migration *migration, struct buffer *out, struct error *err)
{
    buffer_appendf(
        out,
        "# %zu job%s for `chronosctl job import --on-conflict rename -f`. Lines above a job say what is different from before.\n",
        migration->count, migration->count == 1 ? "" : "s");
    buffer_append(out, migration->head.data, migration->head.size);
    for (size_t i = 0; i < migration->count; i++) {
        const struct migrated_job *job = &migration->jobs[i];
        cJSON *list = cJSON_CreateArray();
        if (list == NULL || !cJSON_AddItemReferenceToArray(list, job->json)) {
            cJSON_Delete(list);
            return error_no_memory(err);
        }
        buffer_append_char(out, '\n');
        buffer_append(out, job->comments.data, job->comments.size);
        enum status status = json_to_yaml(list, out, err);
        cJSON_Delete(list);
        if (status != STATUS_OK)
            return status;
        drop_document_end(out);
    }
    return STATUS_OK;
}

/* --- times --- */

struct times {
    int64_t at[TIMES_SHOWN];
    int count;
};

static void show_time(const struct zone *zone, const struct times *times, int index, char out[TIME_TEXT_SIZE])
{
    out[0] = '\0';
    if (index >= times->count)
        return;
    time_format_local(times->at[index], zone_offset(zone, times->at[index] / 1000), out);
    out[LOCAL_MINUTE_SIZE] = '\0';
    out[LOCAL_MINUTE_SIZE - 6] = ' ';
}

static struct times our_times(const struct schedule *schedule, const cJSON *job, int64_t at, int count)
{
    struct times times = {.count = 0};
    while (times.count < count && migration_next_time(schedule, job, &at))
        times.at[times.count++] = at;
    return times;
}

static struct times their_times(const struct migrated_job *job, const struct zone *zone, int64_t at, int count)
{
    struct times times = {.count = 0};
    while (job->has_reading && times.count < count &&
           cron_reading_next(&job->reading, zone, at, SCHEDULE_YEARS_MAX, &at))
        times.at[times.count++] = at;
    return times;
}

static void add_rows(struct migrated_job *job, const struct schedule *schedule, int64_t now_ms, int count,
                     struct table *table)
{
    const bool disabled = cJSON_IsFalse(json_get(job->json, "enabled"));
    const struct zone *zone = schedule_zone(schedule);
    const cJSON *given = json_get(job->json, "schedule"), *member = given->child;
    struct times ours = our_times(schedule, job->json, now_ms, disabled ? 0 : count);
    int64_t start_ms;
    if (json_get_time(job->json, "start_at", &start_ms) && start_ms > now_ms)
        now_ms = start_ms - 1;
    struct times theirs = their_times(job, zone, now_ms, disabled ? 0 : count);
    int rows = ours.count > theirs.count ? ours.count : theirs.count;
    for (int i = 0; i == 0 || i < rows || member != NULL; i++) {
        char our_time[TIME_TEXT_SIZE], their_time[TIME_TEXT_SIZE];
        bool same =
            i >= rows || !job->has_reading || (i < ours.count && i < theirs.count && ours.at[i] == theirs.at[i]);
        show_time(zone, &ours, i, our_time);
        show_time(zone, &theirs, i, their_time);
        table_cell(table, CELL_PLAIN, i == 0 ? json_get_string(job->json, "name") : " ");
        table_cell(table, CELL_PLAIN, member != NULL ? member->valuestring : i == 0 ? given->valuestring : " ");
        member = member != NULL ? member->next : NULL;
        table_cell(table, CELL_PLAIN, our_time);
        if (table->column_count == COLUMNS_COMPARED)
            table_cell(table, CELL_PLAIN, their_time);
        table_cell(table, same ? CELL_PLAIN : CELL_BAD, disabled ? "disabled" : same ? " " : "differs");
        table_cell(table, CELL_FAINT, i == 0 ? zone_name(zone) : " ");
    }
}

void migration_append_times(struct migration *migration, int64_t now_ms, int count, struct table *table)
{
    for (size_t i = 0; i < migration->count; i++) {
        struct schedule *schedule;
        struct error err;
        if (migration_schedule(migration, migration->jobs[i].json, &schedule, &err) != STATUS_OK) {
            complain(json_get_string(migration->jobs[i].json, "name"), "%s", err.message);
            continue;
        }
        int most = TIMES_SHOWN;
        if (schedule_after_ms(schedule) > 0) { /* as if the job were created now; later times depend on the runs */
            schedule_count_from(schedule, now_ms, 0, &(struct calendar_rules){.exclude_count = 0});
            most = 1;
        }
        add_rows(&migration->jobs[i], schedule, now_ms, count < most ? count : most, table);
        schedule_free(schedule);
    }
}

/* --- end of the command --- */

static int show_times(struct invocation *invocation, struct migration *migration, const char *tool)
{
    const char *const headers[] = {"JOB", "SCHEDULE", "CHRONOS", tool, "", "TIMEZONE", NULL};
    const char *const alone[] = {"JOB", "SCHEDULE", "CHRONOS", "", "TIMEZONE", NULL};
    struct table table;
    table_init(&table, tool != NULL ? headers : alone);
    migration_append_times(migration, invocation->now_ms, TIMES_SHOWN, &table);
    return invocation_table(invocation, &table);
}

static int show_json_file(struct invocation *invocation, const struct migration *migration)
{
    cJSON *answer = cJSON_CreateObject(), *jobs = cJSON_AddArrayToObject(answer, "jobs");
    bool done = jobs != NULL;
    for (size_t i = 0; i < migration->count && done; i++)
        done = cJSON_AddItemReferenceToArray(jobs, migration->jobs[i].json);
    if (done)
        show_json(answer, &invocation->out);
    else
        (void)complain_no_memory();
    cJSON_Delete(answer);
    return done ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

static int show_file(struct invocation *invocation, struct migration *migration)
{
    struct error err;
    int code = EXIT_CODE_OK;
    invocation->out.limit = MIGRATED_BYTES_MAX; /* escapes and indentation make the text longer than it was counted */
    if (invocation->format == FORMAT_JSON)
        code = show_json_file(invocation, migration);
    else if (migration_append_yaml(migration, &invocation->out, &err) != STATUS_OK &&
             invocation->out.failed != STATUS_TOO_LARGE)
        code = complain_error(migration->label, &err);
    if (invocation->out.failed != STATUS_TOO_LARGE)
        return code;
    buffer_clear(&invocation->out);
    (void)migration_spend(migration, MIGRATE_BYTES, MIGRATED_BYTES_MAX + 1);
    migration_complain(migration);
    return EXIT_CODE_REFUSED;
}

/* The new tag stands first, so that migration_fit keeps it. */
static void put_tag(struct migration *migration, cJSON *job, const char *name, const char *value)
{
    cJSON *tags = json_get(job, "tags");
    tags = tags != NULL ? tags : cJSON_AddObjectToObject(job, "tags");
    cJSON_DeleteItemFromObjectCaseSensitive(tags, name);
    cJSON *tag = cJSON_AddStringToObject(tags, name, value);
    if (tag == NULL)
        migration->failed = STATUS_NO_MEMORY;
    else if (tags->child != tag)
        (void)cJSON_InsertItemInArray(tags, 0, cJSON_DetachItemViaPointer(tags, tag));
    (void)migration_spend(migration, MIGRATE_VALUES, 2);
    (void)migration_spend(migration, MIGRATE_BYTES, strlen(name) + strlen(value));
}

static int add_tags(const struct invocation *invocation, struct migration *migration)
{
    struct error err;
    cJSON *given = cJSON_CreateObject(), *tag;
    const enum status status = job_flags_tags(&invocation->arguments, given, &err);
    const cJSON *tags = json_get(given, "tags");
    for (size_t i = 0; i < migration->count && migration->failed == STATUS_OK; i++) {
        struct migrated_job *job = &migration->jobs[i];
        if (job->is_unfinished)
            put_tag(migration, job->json, MIGRATE_TAG, MIGRATE_TAG_VALUE);
        cJSON_ArrayForEach(tag, tags)
            put_tag(migration, job->json, tag->string, tag->valuestring);
        if (job->is_unfinished || tags != NULL)
            migration_fit(migration, job, 0);
    }
    cJSON_Delete(given);
    return status == STATUS_OK ? EXIT_CODE_OK : complain_usage("%s", err.message);
}

static void show_summary(const struct migration *migration)
{
    struct buffer rest;
    size_t disabled = 0;
    buffer_init(&rest, MIGRATED_BYTES_MAX);
    for (size_t i = 0; i < migration->count; i++) {
        const cJSON *job = migration->jobs[i].json;
        if (cJSON_IsFalse(json_get(job, "enabled")) && disabled++ <= NAMES_SHOWN)
            buffer_appendf(&rest, "%s %s", disabled == 1 ? ":" : ",",
                           disabled <= NAMES_SHOWN ? json_get_string(job, "name") : "...");
    }
    if (migration->left_out > 0)
        buffer_appendf(&rest, "; %zu more left out", migration->left_out);
    if (disabled == 0)
        complain(migration->label, "converted %zu job%s%s", migration->count, migration->count == 1 ? "" : "s",
                 rest.size > 0 ? rest.data : "");
    else
        complain(migration->label, "%zu of %zu job%s %s disabled%s", disabled, migration->count,
                 migration->count == 1 ? "" : "s", disabled == 1 || migration->count == 1 ? "is" : "are",
                 rest.size > 0 ? rest.data : "");
    buffer_deinit(&rest);
}

int migration_finish(struct invocation *invocation, struct migration *migration, const char *tool)
{
    int code = add_tags(invocation, migration);
    if (code != EXIT_CODE_OK)
        return code;
    if (migration->failed != STATUS_OK) {
        migration_complain(migration);
        return EXIT_CODE_REFUSED;
    }
    if (migration->count > 0)
        complain_lines(&migration->notes);
    complain_lines(&migration->warnings);
    if (migration->count == 0)
        complain(migration->label, "%s",
                 migration->left_out > 0 ? "there is no job that can be migrated" : migration->nothing);
    else if (arguments_switch(&invocation->arguments, "dry-run", false))
        code = show_times(invocation, migration, tool);
    else
        code = show_file(invocation, migration);
    if (code == EXIT_CODE_OK && migration->count > 0)
        show_summary(migration);
    return code != EXIT_CODE_OK                               ? code
           : migration->left_out > 0 || migration->count == 0 ? EXIT_CODE_REFUSED
                                                              : EXIT_CODE_OK;
}
