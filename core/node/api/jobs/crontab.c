/* The text comes from another machine, so the files and users of this node say nothing about it. Of the stored jobs,
 * only what the caller may read decides the response; a secret that it cannot read matches any text. */
#include "node/api/jobs/crontab.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/crontab/convert.h"
#include "lib/crontab/frozen/job_name.h"
#include "lib/crontab/lines.h"
#include "model/describe/file_form.h"
#include "model/lookup.h"
#include "model/read_member.h"
#include "model/scope.h"
#include "node/api/request/answer.h"
#include "node/job/masks.h"
#include "state/jobs/selection.h"

enum { TEXT_BYTES_MAX = 256 << 10, LINES_MAX = 1000, TIMES_SHOWN = 3, SUFFIX_SIZE = 12 };

struct paste {
    const struct api *api;
    const struct caller *caller;
    int64_t now_ms;
    struct zone_table *zones;
    cJSON *lines;     /* of the response */
    cJSON *converted; /* the jobs with the names of the converter; `names` points into them */
    struct map names;
    struct map schedules; /* those of the jobs */
    struct map chosen;    /* the names that choose_name has given; it borrows them from the jobs */
    uint32_t count;
    struct error *err;
    enum status status;
};

static void paste_deinit(struct paste *paste)
{
    map_deinit(&paste->names);
    map_deinit(&paste->schedules);
    map_deinit(&paste->chosen);
    cJSON_Delete(paste->lines);
    cJSON_Delete(paste->converted);
    zone_table_free(paste->zones);
}

/* --- a line --- */

/* Returns why the job would not do what the line does, or NULL. It may point into the line. */
static const char *find_reason(struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    if (line->job == NULL)
        return line->reason.data;
    if (cron_command_begins_with_field(syntax->command))
        return "a field stands where the command should begin, but cron has only five";
    if (syntax->fields.at_boot)
        return "cron runs this line when its machine starts; keep it in the crontab";
    if (syntax->lacks_due_time || syntax->fields.never)
        return "cron never starts this line";
    if (line->entry->zone[0] == '\0')
        return "the CRON_TZ above the line is not a known time zone";
    if (strstr(syntax->command, NO_BREAK_SPACE) != NULL)
        return "the command has a no-break space (U+00A0), at which the shell does not split words; replace it";
    return NULL;
}

static enum status add_times(struct paste *paste, const cJSON *job, cJSON *out)
{
    const char *text = json_get_text(job, "schedule");
    const bool is_vixie = json_get(job, "day_match") != NULL;
    const struct schedule_options options = {.day_match = is_vixie ? DAY_MATCH_VIXIE : DAY_MATCH_ANY};
    const struct zone *zone = NULL;
    struct schedule *schedule = NULL;
    TRY(zone_table_get(paste->zones, json_get_text(job, "timezone"), &zone, paste->err));
    TRY(schedule_parse(&text, 1, zone, options, 0, &schedule, paste->err));

    auto_buffer struct buffer words = {.limit = API_ANSWER_MAX};
    schedule_describe(schedule, &words);
    bool is_whole = cJSON_AddStringToObject(out, "description", words.data) != NULL;

    cJSON *times = cJSON_AddArrayToObject(out, "next");
    int64_t at_ms = paste->now_ms;
    for (int i = 0; i < TIMES_SHOWN && schedule_next(schedule, at_ms, &at_ms); i++) {
        char time[TIME_TEXT_SIZE];
        time_format(at_ms, time);
        is_whole &= cJSON_AddItemToArray(times, cJSON_CreateString(time));
    }
    schedule_free(schedule);
    return is_whole ? STATUS_OK : error_no_memory(paste->err);
}

/* False: out of memory. */
static bool add_tags_of_scope(const struct scope *scope, cJSON *job)
{
    bool is_whole = true;
    for (const char *pair = scope->tags; pair < scope->tags + scope->tags_size; pair += strlen(pair) + 1) {
        const size_t size = strcspn(pair, "=");
        auto_free char *key = strndup(pair, size);
        cJSON *tags = json_get(job, "tags") != NULL ? json_get(job, "tags") : cJSON_AddObjectToObject(job, "tags");
        cJSON_DeleteItemFromObjectCaseSensitive(tags, key);
        is_whole &= cJSON_AddStringToObject(tags, key, pair + size + 1) != NULL;
    }
    return is_whole;
}

static enum status add_job(struct paste *paste, struct converted_line *line, cJSON *out)
{
    cJSON *converted = line->job;
    line->job = NULL;
    (void)cJSON_AddItemToArray(paste->converted, converted); /* neither is NULL */
    if (!job_name_add(&paste->names, converted, line->words.size > 0 ? line->words.data : "", line->identity.data))
        return error_no_memory(paste->err);

    const char *schedule = json_get_text(converted, "schedule");
    cJSON *job = job_long_form(converted, paste->api->config.registry);
    bool is_whole = cJSON_AddItemToObjectCS(out, "job", job);
    is_whole &= add_tags_of_scope(&paste->caller->scope, job);
    is_whole &= map_put(&paste->schedules, schedule, strlen(schedule), converted, NULL) == STATUS_OK;
    if (!is_whole)
        return error_no_memory(paste->err);
    return add_times(paste, converted, out);
}

static enum status add_line(struct paste *paste, struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    const bool sets_mail = syntax->kind == CRON_SYNTAX_VARIABLE && syntax->value.size > 0 && syntax->name.size > 0;
    if (sets_mail && !line->is_adopted && strcmp(syntax->name.data, "MAILTO") == 0)
        buffer_append_string(&line->remarks,
                             "\nMAILTO sends no mail; create a notifier for the jobs with the tag mailto");
    if (line->job == NULL && line->reason.size == 0 && line->remarks.size == 0)
        return STATUS_OK;
    if (++paste->count > LINES_MAX)
        return error_set_field(paste->err, STATUS_INVALID, "/text",
                               "has more than %d lines with a job or a warning; paste it in parts", LINES_MAX);

    cJSON *out = cJSON_CreateObject();
    bool is_whole = cJSON_AddItemToArray(paste->lines, out);
    is_whole &= cJSON_AddNumberToObject(out, "line", line->number) != NULL;
    cJSON *warnings = cJSON_AddArrayToObject(out, "warnings");
    for (char *rest = line->remarks.size > 0 ? line->remarks.data + 1 : NULL; rest != NULL;)
        is_whole &= cJSON_AddItemToArray(warnings, cJSON_CreateString(strsep(&rest, "\n")));

    /* A person can correct a doubt in the form, so such a line has both a reason and a job. */
    const char *reason = find_reason(line);
    const bool has_job = line->job != NULL && reason == NULL;
    char *doubts = line->doubts.data;
    if (has_job && line->doubts.size > 0) {
        doubts++;
        reason = strsep(&doubts, "\n");
    }
    if (reason != NULL)
        is_whole &= cJSON_AddStringToObject(out, "reason", reason) != NULL;
    if (!is_whole)
        return error_no_memory(paste->err);
    return has_job ? add_job(paste, line, out) : STATUS_OK;
}

static bool take_line(void *arg, struct converted_line *line)
{
    struct paste *paste = arg;
    paste->status = add_line(paste, line);
    return paste->status == STATUS_OK;
}

/* --- the stored jobs --- */

/* Whether the text is `shown` with anything in place of its masks. */
static bool fits_masks(const char *shown, const char *text)
{
    const char *mask = strstr(shown, PLUGIN_SECRET_MASK);
    if (mask == NULL)
        return strcmp(shown, text) == 0;
    if (strncmp(shown, text, (size_t)(mask - shown)) != 0)
        return false;

    text += mask - shown;
    for (;;) {
        shown = mask + strlen(PLUGIN_SECRET_MASK);
        mask = strstr(shown, PLUGIN_SECRET_MASK);
        if (mask == NULL)
            return strlen(text) >= strlen(shown) && strcmp(text + strlen(text) - strlen(shown), shown) == 0;

        text = memmem(text, strlen(text), shown, (size_t)(mask - shown));
        if (text == NULL)
            return false;
        text += mask - shown;
    }
}

/* For texts, and for lists and maps of texts. Both may be NULL. */
static bool looks_same(const cJSON *shown, const cJSON *own)
{
    if (cJSON_IsString(shown) && cJSON_IsString(own))
        return fits_masks(shown->valuestring, own->valuestring);
    if (cJSON_IsString(shown) || cJSON_IsString(own) || cJSON_GetArraySize(shown) != cJSON_GetArraySize(own))
        return false;

    int index = 0;
    const cJSON *part;
    cJSON_ArrayForEach(part, own) {
        const cJSON *other = part->string != NULL ? json_get(shown, part->string) : cJSON_GetArrayItem(shown, index++);
        if (!cJSON_IsString(other) || !fits_masks(other->valuestring, part->valuestring))
            return false;
    }
    return true;
}

static bool does_same_work(const cJSON *shown, const cJSON *job)
{
    static const char *const options[] = {"command", "argv", "stdin", "user", "cwd", "env"};
    bool is_same = json_has_string(shown, "schedule", json_get_text(job, "schedule")) &&
                   json_has_string(shown, "timezone", json_get_text(job, "timezone"));
    for (size_t i = 0; is_same && i < sizeof options / sizeof *options; i++)
        is_same =
            looks_same(json_get(json_get(shown, "config"), options[i]), json_get(json_get(job, "config"), options[i]));
    return is_same;
}

/* Gives `exists_as` to the first line whose work this job does. Cron runs equal lines twice, so it counts only once. */
static enum status match_stored(struct paste *paste, const struct job_row *row)
{
    auto_buffer struct buffer text = {.limit = API_ANSWER_MAX};
    TRY(masks_append(paste->api->config.registry, row->document, job_reader(paste->caller), &text, paste->err));
    auto_json cJSON *shown = NULL;
    TRY(json_parse(text.data, text.size, &shown, paste->err));
    if (json_get(json_get(shown, "placement"), "hosts") != NULL)
        return STATUS_OK;

    cJSON *line;
    cJSON_ArrayForEach(line, paste->lines) {
        const cJSON *job = json_get(line, "job");
        if (job == NULL || json_get(line, "exists_as") != NULL || !does_same_work(shown, job))
            continue;
        if (cJSON_AddStringToObject(line, "exists_as", json_get_text(shown, "name")) == NULL)
            return error_no_memory(paste->err);
        break;
    }
    return STATUS_OK;
}

static enum status find_stored(struct paste *paste, struct state_view *view)
{
    struct rows rows = rows_of(view, KEY(&jobs_table), paste->err);
    struct job_row row;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && paste->schedules.count > 0 && rows_next(&rows, &row)) {
        const struct bytes schedule = document_member_text(row.document, "schedule");
        if (schedule.size == 0 || map_get(&paste->schedules, schedule.data, schedule.size) == NULL)
            continue;
        if (!job_is_hidden(row.document) && scope_has_job(view, row.serial, &paste->caller->scope))
            status = match_stored(paste, &row);
    }
    return rows_end(&rows, status);
}

/* Gives the job the prefix of the scope, and a number if an earlier line or a stored job has its name. */
static enum status choose_name(struct paste *paste, struct state_view *view, cJSON *job)
{
    char name[JOB_NAME_MAX + 1];
    const char *prefix = paste->caller->scope.name_prefix, *own = json_get_text(job, "name");
    const int whole = snprintf(name, sizeof name, "%s%s", strstr(own, prefix) == own ? "" : prefix, own);

    const size_t size = whole < JOB_NAME_MAX - SUFFIX_SIZE ? (size_t)whole : JOB_NAME_MAX - SUFFIX_SIZE;
    for (unsigned number = 2;; number++) {
        struct id ignored;
        const enum status status = state_find_job(view, name, strlen(name), &ignored, paste->err);
        if (status == STATUS_NOT_FOUND && map_get(&paste->chosen, name, strlen(name)) == NULL)
            break;
        TRY(or_absent(status));
        (void)snprintf(name + size, sizeof name - size, "-%u", number);
    }

    if (!cJSON_ReplaceItemInObjectCaseSensitive(job, "name", cJSON_CreateString(name)))
        return error_no_memory(paste->err);

    const enum status status = map_put(&paste->chosen, json_get_text(job, "name"), strlen(name), job, NULL);
    return status == STATUS_OK ? STATUS_OK : error_no_memory(paste->err);
}

/* --- the request --- */

/* Appends the text as cron would need it: without byte order marks, and with LF after each line. */
static void append_clean(const char *text, struct buffer *out)
{
    while (*text != '\0') {
        text = string_without_mark(text);
        const size_t size = strcspn(text, "\r\n");
        buffer_append(out, text, size);
        buffer_append_char(out, '\n');
        text += size;
        text += *text == '\r';
        text += *text == '\n';
    }
}

/* Fills `zone` and `owner`, which borrow from the body. *ret_format is GUESS unless the request says it. */
static enum status read_body(struct paste *paste, const cJSON *body, struct cron_conversion *conversion,
                             enum crontab_format *ret_format)
{
    static const char *const known[] = {"text", "user_column", "user", "timezone", NULL}, *const nothing[] = {NULL};
    if (!cJSON_IsObject(body))
        return error_set(paste->err, STATUS_MALFORMED, "send an object: {\"text\": \"0 4 * * * backup\"}");

    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = body, .prefix = "", .errors = &errors};
    fields_check_known(&fields, known, nothing);
    conversion->owner = field_string(&fields, "user", "");
    conversion->zone =
        field_string(&fields, "timezone", config_in_force(paste->api->config.config)->scheduler.timezone);
    if (field_get(&fields, "user_column") != NULL)
        *ret_format = field_bool(&fields, "user_column", false) ? CRONTAB_SYSTEM : CRONTAB_USER;

    const struct zone *zone = NULL;
    struct error of_zone;
    if (zone_table_get(paste->zones, conversion->zone, &zone, &of_zone) != STATUS_OK)
        field_refuse(&fields, "timezone", "%s", of_zone.message);
    if (field_get(&fields, "text") == NULL)
        field_refuse(&fields, "text", "is required");
    if (strlen(field_string(&fields, "text", "")) > TEXT_BYTES_MAX)
        field_refuse(&fields, "text", "has more than %d KiB; paste it in parts", TEXT_BYTES_MAX >> 10);
    if (strlen(conversion->owner) > CRON_USER_MAX)
        field_refuse(&fields, "user", "has at most %d bytes", CRON_USER_MAX);
    if (errors.count == 0)
        return STATUS_OK;

    (void)error_set_field(paste->err, STATUS_INVALID, errors.items[0].field, "%s", errors.items[0].message);
    paste->err->cause = errors.items[0].cause;
    return STATUS_INVALID;
}

enum status crontab_convert_request(const struct api *api, const struct caller *caller, int64_t now_ms,
                                    struct bytes body, struct state_view *view, struct buffer *out, struct error *err)
{
    __attribute__((cleanup(paste_deinit))) struct paste paste = {.api = api,
                                                                 .caller = caller,
                                                                 .now_ms = now_ms,
                                                                 .lines = cJSON_CreateArray(),
                                                                 .converted = cJSON_CreateArray(),
                                                                 .err = err};
    map_init(&paste.names);
    map_init(&paste.schedules);
    map_init(&paste.chosen);
    TRY(zone_table_new(scheduler_zone_loader(api->config.scheduler), &paste.zones, err));

    auto_json cJSON *json = NULL;
    struct cron_conversion conversion = {.visit = take_line, .arg = &paste};
    enum crontab_format format = CRONTAB_GUESS;
    TRY(json_parse_request(body.data, body.size, &json, err));
    TRY(read_body(&paste, json, &conversion, &format));

    auto_buffer struct buffer text = {.limit = TEXT_BYTES_MAX + 1};
    append_clean(json_get_text(json, "text"), &text);
    if (text.failed != STATUS_OK || paste.lines == NULL || paste.converted == NULL)
        return error_no_memory(err);

    if (format == CRONTAB_GUESS)
        format = crontab_read_format(buffer_bytes(&text), NULL, NULL);
    if (format == CRONTAB_SYSTEM)
        conversion.owner = NULL;
    if (cron_convert(&conversion, buffer_bytes(&text)) != STATUS_OK)
        return error_no_memory(err);
    TRY(paste.status);

    TRY(find_stored(&paste, view));
    const cJSON *line;
    cJSON_ArrayForEach(line, paste.lines)
        if (json_get(line, "job") != NULL)
            TRY(choose_name(&paste, view, json_get(line, "job")));

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    if (format != CRONTAB_GUESS)
        json_member_bool(&w, "user_column", format == CRONTAB_SYSTEM);
    json_key(&w, "lines");
    json_tree(&w, paste.lines);
    json_object_end(&w);
    return STATUS_OK;
}
