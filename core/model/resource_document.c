#include "model/resource_document.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "lib/base/secret_reference.h"
#include "lib/schedule/calendar.h"
#include "model/document.h"
#include "model/resource_scope.h"
#include "model/tags.h"

static const char *const nothing[] = {NULL};
const char *const resource_answer_names[] = {"name",          "id",         "version",   "created_at", "updated_at",
                                             "updated_by",    "state",      "holders",   "waiters",    "health",
                                             "other_holders", "managed_by", "last_date", NULL};

void resource_check_name(const struct fields *fields, const char *name)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const char *given = field_string(fields, "name", name);
    if (name[0] == '.' || name[0] == '-' || name[0] == '\0' || name[strspn(name, allowed)] != '\0')
        field_refuse(
            fields, "name",
            "must have only letters, digits, \".\", \"_\" and \"-\", and begin with a letter, a digit or \"_\"");
    else if (strcmp(given, name) != 0)
        field_refuse(fields, "name", "must be the one in the path, \"%s\"", name);
}

void resource_check_tags(const struct fields *fields, bool is_notifier)
{
    cJSON *tag;
    struct scope scope;
    struct buffer unused;
    cJSON_ArrayForEach(tag, json_get(fields->object, "tags"))
        if (!scalar_make_text(tag)) /* a tag such as 2024, which is a number in JSON */
            field_errors_add(fields->errors, "", "out of memory");
    buffer_init(&unused, JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&unused);
    json_object_begin(&w);
    tags_read(fields, &w);
    buffer_deinit(&unused);
    if (fields->errors->count > 0 || resource_tags(fields->object) == NULL || is_notifier)
        return;
    if (!scope_read(fields->object, &scope))
        field_refuse(fields, "tags", "have more than %d bytes in all", SCOPE_TAGS_MAX);
}

static void check_known(const struct fields *fields, const char *const *known)
{
    const struct field_names names = {.known = known, .more = nothing, .silent = resource_answer_names};
    fields_check_names(fields, &names);
}

static bool is_written(const struct buffer *out, struct field_errors *errors)
{
    if (errors->count == 0 && out->failed)
        field_errors_add(errors, "", out->failed == STATUS_TOO_LARGE ? "is too large" : "out of memory");
    return errors->count == 0;
}

/* False: absent, or reported. */
static bool read_time(const struct fields *fields, const char *key, int64_t *ret_ms)
{
    const char *text = field_string(fields, key, NULL);
    struct error err;
    if (text == NULL)
        return false;
    if (time_parse(text, strlen(text), ret_ms, &err) == STATUS_OK)
        return true;
    field_refuse(fields, key, "must be a time such as \"2027-01-01T00:00:00Z\"");
    return false;
}

/* --- calendars --- */

static void write_list(struct json_writer *w, const struct fields *fields, const char *key)
{
    const cJSON *list = field_get(fields, key);
    json_key(w, key);
    if (list != NULL) {
        json_tree(w, list);
        return;
    }
    json_array_begin(w);
    json_array_end(w);
}

/* The calendar has been parsed, so each has both times. */
static void write_periods(struct json_writer *w, const struct fields *fields)
{
    static const char *const known[] = {"from", "to", NULL};
    const cJSON *period;
    char prefix[ERROR_FIELD_SIZE];
    int i = 0;
    json_key(w, "periods");
    json_array_begin(w);
    cJSON_ArrayForEach(period, field_get(fields, "periods")) {
        int64_t from_ms = 0, to_ms = 0;
        (void)snprintf(prefix, sizeof prefix, "/periods/%d", i++);
        const struct fields own = {.object = period, .prefix = prefix, .errors = fields->errors};
        fields_check_known(&own, known, nothing);
        (void)read_time(&own, "from", &from_ms); /* cannot fail */
        (void)read_time(&own, "to", &to_ms);     /* cannot fail */
        json_object_begin(w);
        json_key(w, "from");
        json_time(w, from_ms);
        json_key(w, "to");
        json_time(w, to_ms);
        json_object_end(w);
    }
    json_array_end(w);
}

/* NULL: absent, or reported. */
static const char *read_date(const struct fields *fields, const char *key)
{
    const char *date = field_string(fields, key, NULL);
    if (date == NULL)
        return NULL;

    char midnight[2 * TIME_TEXT_SIZE];
    int64_t midnight_ms = 0;
    struct error ignored; /* the refusal has an example */
    (void)snprintf(midnight, sizeof midnight, "%.*sT00:00:00Z", TIME_TEXT_SIZE, date);
    if (time_parse(midnight, strlen(midnight), &midnight_ms, &ignored) == STATUS_OK)
        return date;
    field_refuse(fields, key, "must be a date such as \"2027-12-24\"");
    return NULL;
}

bool calendar_document(cJSON *input, const char *name, struct scheduler *scheduler, struct buffer *out,
                       struct field_errors *errors)
{
    static const char *const known[] = {"timezone", "days", "weekly", "periods", "dismissed_end", "tags", NULL};
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    const struct zone *zone = NULL;
    struct calendar *calendar = NULL;
    struct error err;
    resource_check_name(&fields, name);
    check_known(&fields, known);
    const char *zone_name = field_string(&fields, "timezone", NULL);
    if (zone_name != NULL && scheduler_zone(scheduler, zone_name, &zone, &err) != STATUS_OK)
        field_refuse(&fields, "timezone", "%s", err.message);
    if (calendar_parse(input, zone, &calendar, &err) != STATUS_OK)
        field_errors_add_error(errors, err.field, &err);
    calendar_free(calendar);
    const char *dismissed_end = read_date(&fields, "dismissed_end");
    if (errors->count > 0)
        return false;
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "timezone", zone_name);
    write_list(&w, &fields, "days");
    write_list(&w, &fields, "weekly");
    write_periods(&w, &fields);
    if (dismissed_end != NULL)
        json_member_string(&w, "dismissed_end", dismissed_end);
    json_object_end(&w);
    return is_written(out, errors);
}

/* --- locks --- */

bool lock_document(cJSON *input, const char *name, struct buffer *out, struct field_errors *errors)
{
    static const char *const known[] = {"capacity", "tags", NULL};
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    cJSON *capacity = json_get(input, "capacity");
    double number = 1;
    resource_check_name(&fields, name);
    check_known(&fields, known);
    if (capacity != NULL && !cJSON_IsNull(capacity)) {
        scalar_make_number(capacity);
        number = cJSON_IsNumber(capacity) ? capacity->valuedouble : 0;
    }
    if (!(number >= 1 && number <= LOCK_CAPACITY_MAX && number == (double)(int64_t)number))
        field_refuse(&fields, "capacity", "must be a whole number from 1 to %d", LOCK_CAPACITY_MAX);
    if (errors->count > 0)
        return false;
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_int(&w, "capacity", (int64_t)number);
    json_object_end(&w);
    return is_written(out, errors);
}

/* --- variables --- */

static void check_variable_name(const struct fields *fields, const char *name)
{
    const char *given = field_string(fields, "name", name);
    if (!variable_name_is_valid(name))
        field_refuse(fields, "name", "must have only letters, digits and \"_\", no digit first, and at most %d bytes",
                     JOB_NAME_MAX);
    else if (strcmp(given, name) != 0)
        field_refuse(fields, "name", "must be the one in the path, \"%s\"", name);
}

void variable_document_read(cJSON *input, const char *name, bool was_secret, struct variable_wanted *ret,
                            struct field_errors *errors)
{
    static const char *const known[] = {"value", "secret", "secret_by_name", "tags", NULL};
    static const char *const of_answers[] = {"name", "version",    "created_at", "updated_at",    "updated_by",
                                             "key",  "managed_by", "unset",      "value_version", NULL};
    const struct field_names names = {.known = known, .more = nothing, .silent = of_answers};
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    cJSON *value = json_get(input, "value");
    fields_check_names(&fields, &names);
    check_variable_name(&fields, name);
    if (value != NULL && !scalar_make_text(value)) /* a value such as 8080 */
        field_errors_add(errors, "", "out of memory");
    ret->value = field_string(&fields, "value", "");
    ret->is_secret = field_bool(&fields, "secret", was_secret);
    ret->says_secret = field_get(&fields, "secret") != NULL;
    ret->is_by_name = field_bool(&fields, "secret_by_name", false);
    ret->is_declared = field_get(&fields, "value") == NULL && ret->says_secret && ret->is_secret;
    if (field_get(&fields, "value") == NULL && !ret->is_declared)
        field_refuse(&fields, "value", "is required");
    ret->keeps_value = strcmp(ret->value, PLUGIN_SECRET_MASK) == 0;
    if (strlen(ret->value) > PLUGIN_SECRET_MAX)
        field_refuse(&fields, "value", "is longer than %d KiB", PLUGIN_SECRET_MAX / 1024);
    else if (ret->keeps_value && !was_secret)
        field_refuse(&fields, "value",
                     "stands for a stored secret, but there is none; send the value, or only \"secret\": true");
    else if (ret->keeps_value && !ret->is_secret)
        field_refuse(&fields, "secret", "can become false only with the value, which the server does not show");
}

/* --- pauses --- */

static void read_jobs(const struct fields *fields, struct json_writer *w)
{
    const cJSON *jobs = field_get(fields, "jobs"), *job;
    int count = cJSON_GetArraySize(jobs), i = 0;
    json_key(w, "jobs");
    if (jobs == NULL) {
        json_null(w);
        return;
    }
    json_tree(w, jobs);
    if (!cJSON_IsArray(jobs))
        field_refuse(fields, "jobs", "must be a list of names");
    else if (count == 0)
        field_refuse(fields, "jobs", "names no job; leave it out to pause all jobs");
    else if (count > PAUSE_JOBS_MAX)
        field_refuse(fields, "jobs", "has %d names; at most %d are allowed", count, PAUSE_JOBS_MAX);
    else
        cJSON_ArrayForEach(job, jobs) {
            char pointer[ERROR_FIELD_SIZE];
            (void)snprintf(pointer, sizeof pointer, "/jobs/%d", i++);
            if (!cJSON_IsString(job))
                field_errors_add(fields->errors, pointer, "must be the name of a job");
        }
}

static void read_tags(const struct fields *fields, struct json_writer *w)
{
    const cJSON *tags = field_get(fields, "tags");
    if (tags == NULL) {
        json_member_null(w, "tags");
        return;
    }
    if (cJSON_IsObject(tags) && tags->child == NULL)
        field_refuse(fields, "tags", "has no tag; leave it out to pause all jobs");
    tags_read(fields, w);
}

/* Sets the end of the pause if the request has a duration, which counts from the start. */
static void read_duration(const struct fields *fields, int64_t now_ms, struct pause_times *times)
{
    const int64_t most_ms = INT64_C(86400000) * 3650, last_ms = INT64_C(253402300799999);
    const char *text = field_string(fields, "duration", NULL);
    if (text == NULL)
        return;

    struct error ignored; /* the message below has the range */
    int64_t ms = 0;
    const enum status status = duration_parse(text, strlen(text), &ms, &ignored);
    const bool is_valid = status == STATUS_OK && ms > 0 && ms <= most_ms;
    if (!is_valid)
        field_refuse(fields, "duration", "must be a duration of at most 3650d, such as \"2h\"");
    else if (times->until_ms != INT64_MAX)
        field_refuse(fields, "duration", "cannot be combined with until");
    else if (times->from_ms + ms <= now_ms)
        field_refuse(fields, "duration", "ends in the past, because it counts from the field from");
    else if (times->from_ms + ms > last_ms)
        field_refuse(fields, "duration", "ends after the year 9999");
    else
        times->until_ms = times->from_ms + ms;
}

/* Both may be absent: from now on, and without end. */
static struct pause_times read_times(const struct fields *fields, int64_t now_ms)
{
    struct pause_times times = {.from_ms = now_ms, .until_ms = INT64_MAX};
    bool has_from = read_time(fields, "from", &times.from_ms), has_until = read_time(fields, "until", &times.until_ms);
    if (has_until && times.until_ms <= now_ms)
        field_refuse(fields, "until", "is in the past");
    else if (has_until && has_from && times.until_ms <= times.from_ms)
        field_refuse(fields, "until", "must be later than from");
    read_duration(fields, now_ms, &times);
    return times;
}

static void write_times(struct json_writer *w, const struct pause_times *times)
{
    json_key(w, "from");
    json_time(w, times->from_ms);
    json_key(w, "until");
    if (times->until_ms == INT64_MAX)
        json_null(w);
    else
        json_time(w, times->until_ms);
}

bool pause_document(cJSON *input, const char *id, int64_t now_ms, struct buffer *out, struct field_errors *errors)
{
    static const char *const known[] = {"jobs", "tags", "from", "until", "duration", "reason", NULL};
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    cJSON *tag;
    struct json_writer w = json_writer_on(out);
    check_known(&fields, known);
    cJSON_ArrayForEach(tag, json_get(input, "tags"))
        if (!scalar_make_text(tag)) /* a tag such as 2024, which is a number in JSON */
            field_errors_add(errors, "", "out of memory");
    json_object_begin(&w);
    json_member_string(&w, "id", id);
    read_jobs(&fields, &w);
    read_tags(&fields, &w);
    struct pause_times times = read_times(&fields, now_ms);
    write_times(&w, &times);
    const char *reason = field_string(&fields, "reason", "");
    if (strlen(reason) > PAUSE_REASON_MAX)
        field_refuse(&fields, "reason", "is longer than %d bytes", PAUSE_REASON_MAX);
    json_member_string(&w, "reason", reason);
    json_object_end(&w);
    return is_written(out, errors);
}

struct pause_times pause_document_times(const cJSON *document)
{
    struct field_errors ignored = {.count = 0}; /* the document was checked before it was stored */
    const struct fields fields = {.object = document, .prefix = "", .errors = &ignored};
    struct pause_times times = {.from_ms = 0, .until_ms = INT64_MAX};
    (void)read_time(&fields, "from", &times.from_ms);   /* always there */
    (void)read_time(&fields, "until", &times.until_ms); /* absent: without end */
    return times;
}

enum status pause_document_end(struct bytes document, int64_t until_ms, struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    char text[TIME_TEXT_SIZE];
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "the stored pause");
    time_format(until_ms, text);
    cJSON *until = cJSON_CreateString(text);
    if (until == NULL || !cJSON_ReplaceItemInObjectCaseSensitive(json, "until", until)) {
        cJSON_Delete(until);
        status = error_no_memory(err);
    } else {
        json_print(out, json);
    }
    cJSON_Delete(json);
    return status;
}
