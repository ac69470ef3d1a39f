#include "model/schedule.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "model/document.h"

enum { KEY_SIZE = 32, SENTENCE_MAX = 4 * JOB_SCHEDULE_TEXT_MAX };

static const char *const schedule_keys[] = {"schedule", "timezone", "dst_gap", "dst_overlap", "day_match", NULL};
static const char *const draft_keys[] = {"start_at", "end_at", "exclude", "only", "on_excluded", NULL};

static void schedule_pointer(bool is_list, uint32_t i, char out[ERROR_FIELD_SIZE])
{
    if (is_list)
        (void)snprintf(out, ERROR_FIELD_SIZE, "/schedule/%u", i);
    else
        (void)snprintf(out, ERROR_FIELD_SIZE, "/schedule");
}

/* Changes the text in the document, which is stored and compared. The parser reports a text that is too long. */
static const char *canonical_text(const struct fields *fields, cJSON *value)
{
    char text[JOB_SCHEDULE_TEXT_MAX + 1];
    if (schedule_text_canonical(value->valuestring, text) && strcmp(text, value->valuestring) != 0 &&
        cJSON_SetValuestring(value, text) == NULL)
        field_refuse(fields, "schedule", "out of memory");
    return value->valuestring;
}

static void read_schedule_texts(const struct fields *fields, struct schedule_fields *ret)
{
    cJSON *value = json_get(fields->object, "schedule"), *member;
    value = cJSON_IsNull(value) ? NULL : value;
    /* "needs" is refused with the advice to write depends_on, after which no schedule is missing. */
    const bool has_parents = field_get(fields, "depends_on") != NULL || field_get(fields, "needs") != NULL;
    if (value == NULL && has_parents) {
        ret->texts[ret->count++] = "@manually"; /* a job after others needs no times of its own */
        return;
    }
    if (value == NULL) {
        field_refuse(fields, "schedule", "is required: \"0 9 * * 1-5\", \"@every 5m\" or \"@manually\", say");
        return;
    }
    if (cJSON_IsString(value)) {
        ret->texts[ret->count++] = canonical_text(fields, value);
        return;
    }
    int size = cJSON_IsArray(value) ? cJSON_GetArraySize(value) : 0;
    if (size < 1 || size > JOB_SCHEDULES_MAX) {
        field_refuse(fields, "schedule", "must be a string, or a list of 1 to %d strings", JOB_SCHEDULES_MAX);
        return;
    }
    cJSON_ArrayForEach(member, value) {
        char pointer[ERROR_FIELD_SIZE];
        schedule_pointer(true, ret->count, pointer);
        if (!cJSON_IsString(member))
            field_errors_add(fields->errors, pointer, "must be a string");
        ret->texts[ret->count++] = cJSON_IsString(member) ? canonical_text(fields, member) : NULL;
    }
}

void schedule_fields_read(const struct fields *fields, const char *default_zone, struct schedule_fields *ret)
{
    *ret = (struct schedule_fields){.count = 0};
    read_schedule_texts(fields, ret);
    ret->timezone = field_string(fields, "timezone", default_zone);
    ret->options.dst_gap = (enum dst_gap)field_choice(fields, "dst_gap", DST_GAP_FIRE);
    ret->options.dst_overlap = (enum dst_overlap)field_choice(fields, "dst_overlap", DST_OVERLAP_FIRST);
    ret->has_day_match = field_get(fields, "day_match") != NULL;
    ret->options.day_match = (enum day_match)field_choice(fields, "day_match", DAY_MATCH_ANY);
}

/* Compiles one member alone, so that its error has its own pointer. NULL with an error. */
static struct schedule *compile_member(const char *text, const struct zone *zone, struct schedule_options options,
                                       int64_t anchor_ms, bool reachable, int64_t now_ms, struct error *err)
{
    struct schedule *schedule = NULL;
    enum status status = schedule_parse(&text, 1, zone, options, anchor_ms, &schedule, err);
    struct error ignored;
    if (status == STATUS_OK && (reachable || schedule_check_reachable(schedule, 0, &ignored) != STATUS_OK))
        status = schedule_check_reachable(schedule, now_ms, err);
    if (status == STATUS_OK)
        return schedule;
    schedule_free(schedule);
    return NULL;
}

static const struct zone *find_zone(const struct fields *fields, const char *name, struct scheduler *scheduler)
{
    const struct zone *zone = NULL;
    struct error err;
    if (strlen(name) >= ZONE_TEXT_SIZE) {
        field_refuse(fields, "timezone", "is longer than %d bytes", ZONE_TEXT_SIZE - 1);
        return NULL;
    }
    if (scheduler_zone(scheduler, name, &zone, &err) == STATUS_OK)
        return zone;
    field_refuse(fields, "timezone", "%s", err.message);
    return NULL;
}

struct schedule *schedule_fields_compile(const struct fields *fields, const struct schedule_fields *from,
                                         const struct job_defaults *defaults, bool reachable)
{
    const int64_t now_ms = defaults->now_ms, anchor_ms = from->start_ms != 0 ? from->start_ms : now_ms;
    struct schedule_options options = from->options;
    options.job = defaults->job;
    options.from_anchor = from->start_ms != 0;
    struct schedule *schedule = NULL;
    struct error err;
    bool is_list = cJSON_IsArray(field_get(fields, "schedule")), complete = from->count > 0;
    const struct zone *zone = find_zone(fields, from->timezone, defaults->scheduler);
    for (uint32_t i = 0; zone != NULL && i < from->count; i++) {
        char pointer[ERROR_FIELD_SIZE];
        schedule_pointer(is_list, i, pointer);
        const char *text = from->texts[i];
        struct schedule *member =
            text != NULL ? compile_member(text, zone, options, anchor_ms, reachable, now_ms, &err) : NULL;
        if (text != NULL && member == NULL)
            field_errors_add_error(fields->errors, pointer, &err);
        if (from->count == 1)
            return member; /* the only member */
        complete = complete && member != NULL;
        schedule_free(member);
    }
    if (zone == NULL || !complete)
        return NULL;
    if (schedule_parse(from->texts, from->count, zone, options, anchor_ms, &schedule, &err) != STATUS_OK)
        field_refuse(fields, "schedule", "%s", err.message);
    return schedule;
}

void schedule_check_after(const struct fields *document, const struct job_spec *spec)
{
    if (spec->rules.cron_entry.size > 0)
        field_refuse(document, "schedule", "an adopted job cannot have @after; use @every");
    else if (spec->rules.is_autonomous)
        field_refuse(
            document, "schedule",
            "@after needs the cluster, and an autonomous job runs without it; use @every, or remove autonomous");
    else if (spec->rules.ping_grace_ms > 0)
        field_refuse(
            document, "schedule",
            "@after cannot be combined with ping; use ping.every (--ping-every), which counts from the last ping");
    else if (spec->missed_policy == MISSED_POLICY_EXECUTE_ALL)
        field_refuse(document, "missed_run_policy",
                     "@after has only one due time at once; use \"execute_one\" or \"ignore\"");
}

struct schedule *job_document_schedule(const cJSON *object, const struct job_defaults *defaults,
                                       struct warnings *warnings, struct field_errors *errors)
{
    struct fields fields = {.object = object, .prefix = "", .errors = errors};
    struct schedule_fields from;
    uint32_t before = errors->count;
    fields_check_known(&fields, schedule_keys, draft_keys);
    schedule_fields_read(&fields, defaults->settings->timezone, &from);
    (void)json_get_time(object, "start_at", &from.start_ms); /* draft_rules_read reports its errors */
    from.options.allows_reboot = true;
    struct schedule *schedule = schedule_fields_compile(&fields, &from, defaults, true);
    if (errors->count == before) {
        if (schedule_has_reboot(schedule))
            warnings_add(warnings, "reboot_needs_autonomous", "", "only an autonomous job can have @reboot");
        schedule_warn(schedule, &from, defaults->now_ms, warnings);
        return schedule;
    }
    schedule_free(schedule);
    return NULL;
}

enum status job_spec_compile(const struct job_spec *spec, struct scheduler *scheduler, struct schedule **ret,
                             struct error *err)
{
    return scheduler_compile(scheduler, spec, ret, err);
}

void schedule_warn(const struct schedule *schedule, const struct schedule_fields *from, int64_t now_ms,
                   struct warnings *warnings)
{
    struct buffer days;
    buffer_init(&days, SENTENCE_MAX);
    for (uint32_t i = 0; i < from->count && !from->has_day_match; i++) {
        buffer_clear(&days);
        schedule_compare_days(from->texts[i], &days);
        if (days.size > 0)
            warnings_add(warnings, "day_fields_ambiguous", "", "%s", days.data);
    }
    buffer_deinit(&days);
    schedule_lint(schedule, warnings);
    schedule_advise_on_weeks(schedule, from->start_ms > now_ms ? from->start_ms - 1 : now_ms, warnings);
}

void schedule_write_times(struct json_writer *w, const char *key, const struct schedule *schedule,
                          const int64_t *instants, uint32_t found)
{
    char text[KEY_SIZE];
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = 0; i < found; i++)
        json_time(w, instants[i]);
    json_array_end(w);
    (void)snprintf(text, sizeof text, "%s_local", key);
    json_key(w, text);
    json_array_begin(w);
    for (uint32_t i = 0; i < found; i++) {
        char local[TIME_TEXT_SIZE];
        int64_t second = instants[i] / 1000 - (instants[i] % 1000 < 0);
        time_format_local(instants[i], zone_offset(schedule_zone(schedule), second), local);
        json_string(w, local);
    }
    json_array_end(w);
}
