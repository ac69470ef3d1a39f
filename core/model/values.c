#include "model/values.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/scalar.h"
#include "lib/base/json_get.h"
#include "state/level.h"

/* Members are int64_t, uint32_t or enums. */
int64_t job_value_get(const struct job_field *field, const struct job_spec *spec)
{
    int64_t wide = 0;
    uint32_t narrow = 0;
    assert(field->size == 0 || field->size == sizeof wide || field->size == sizeof narrow);
    memcpy(field->size == sizeof wide ? (void *)&wide : &narrow, (const char *)spec + field->offset, field->size);
    return field->size == sizeof wide ? wide : narrow;
}

static void set_member(const struct job_field *field, int64_t value, struct job_spec *spec)
{
    const uint32_t narrow = (uint32_t)value;
    memcpy((char *)spec + field->offset, field->size == sizeof value ? (const void *)&value : &narrow, field->size);
}

static int64_t value_of_never(const struct job_field *field)
{
    return field->least > 0 ? 0 : FAILOVER_NEVER;
}

static int64_t read_duration_or_never(const struct fields *object, const struct job_field *field, int64_t fallback)
{
    const char *text = cJSON_GetStringValue(field_get(object, field->name));
    if (text != NULL && strcmp(text, "never") == 0)
        return value_of_never(field);
    if (text != NULL && text[0] != '-' && !isalpha((unsigned char)text[0]))
        return field_duration(object, field->name, fallback);

    field_refuse(object, field->name, "must be a duration such as \"5m\", or \"never\"");
    return fallback;
}

static int64_t read_given(const struct fields *object, const struct job_field *field, int64_t fallback)
{
    switch (field->value) {
    case JOB_VALUE_BOOLEAN:
        return field_bool(object, field->name, fallback != 0);
    case JOB_VALUE_CHOICE:
        return field_choice(object, field->name, (uint32_t)fallback);
    case JOB_VALUE_NUMBER:
        return field_int(object, field->name, fallback);
    case JOB_VALUE_DECIMAL:
        return field_thousandths(object, field->name, (uint32_t)fallback);
    case JOB_VALUE_TIME:
        return field_time(object, field->name);
    case JOB_VALUE_DURATION_OR_NEVER:
        return read_duration_or_never(object, field, fallback);
    default:
        assert(field->value == JOB_VALUE_DURATION || field->value == JOB_VALUE_DURATION_OR_UNLIMITED);
        return field_duration(object, field->name, fallback);
    }
}

int64_t job_value_read(const struct fields *object, const struct job_field *field, struct job_spec *spec)
{
    int64_t value = job_value_get(field, spec);
    if (field_get(object, field->name) != NULL) {
        value = read_given(object, field, value);
        set_member(field, value, spec);
    }
    return value;
}

void job_value_write(const struct job_field *field, int64_t value, struct json_writer *out)
{
    if (field->value == JOB_VALUE_CHOICE) {
        json_member_string(out, field->name, field->words[value]);
    } else if (field->value == JOB_VALUE_NUMBER) {
        json_member_int(out, field->name, value);
    } else if (field->value == JOB_VALUE_DECIMAL) {
        json_key(out, field->name);
        json_thousandths(out, (uint32_t)value);
    } else if (field->value == JOB_VALUE_BOOLEAN) {
        json_member_bool(out, field->name, value != 0);
    } else if (field->value == JOB_VALUE_TIME) {
        json_member_time(out, field->name, value);
    } else if (field->value == JOB_VALUE_DURATION_OR_UNLIMITED && value == 0) {
        json_member_string(out, field->name, "unlimited");
    } else if (field->value == JOB_VALUE_DURATION_OR_NEVER && value == value_of_never(field)) {
        json_member_string(out, field->name, "never");
    } else {
        json_member_duration(out, field->name, value);
    }
}

/* --- values with parts --- */

static_assert(offsetof(struct job_rules, at_once_percent) == offsetof(struct job_rules, at_once) + sizeof(int64_t) &&
                  offsetof(struct job_rules, stop_after_percent) ==
                      offsetof(struct job_rules, stop_after) + sizeof(int64_t),
              "the percentage of a share follows its number");

/* A number of hosts, or "10%". */
static bool copy_share(const struct fields *object, const struct job_field *field, const cJSON *given,
                       const struct job_target *to)
{
    const char *text = cJSON_IsString(given) ? given->valuestring : "";
    const char *unit = text + strspn(text, "0123456789");
    const bool is_percent = strcmp(unit, "%") == 0;
    double number = 0;
    if (cJSON_IsNumber(given))
        number = given->valuedouble;
    else if (is_percent || *unit == '\0')
        number = strtod(text, NULL);

    const bool is_in_range = number >= 1 && number <= (is_percent ? 100 : (double)field->most);
    if (!is_in_range || number != (double)(int)number) {
        field_refuse(object, field->name, "must be a number of hosts from 1 to %d, or \"1%%\" to \"100%%\"",
                     (int)field->most);
        return false;
    }

    const int64_t value = (int)number;
    memcpy((char *)to->spec + field->offset + (is_percent ? sizeof value : 0), &value, sizeof value);
    if (is_percent) {
        char normal[24];
        (void)snprintf(normal, sizeof normal, "%d%%", (int)value);
        json_member_string(to->out, field->name, normal);
    } else {
        json_member_int(to->out, field->name, value);
    }
    return true;
}

static bool is_line(const char *text, size_t size_max)
{
    const size_t size = text != NULL ? strlen(text) : 0;
    for (size_t i = 0; i < size; i++)
        if ((unsigned char)text[i] < ' ' && text[i] != '\t')
            return false;
    return size >= 1 && size <= size_max;
}

/* A single text may stand without a list. */
static bool copy_texts(const struct fields *object, const struct job_field *field, const cJSON *given,
                       struct json_writer *out)
{
    const cJSON *item;
    int64_t count = 0;
    JOB_FILE_EACH_REFERENCE(item, given) {
        count++;
        if (count > field->most || !is_line(cJSON_GetStringValue(item), field->text_max)) {
            field_refuse(object, field->name, "must be a text or a list of at most %d, each one line of 1 to %u bytes",
                         (int)field->most, field->text_max);
            return false;
        }
    }
    if (count == 0)
        return false;

    json_key(out, field->name);
    json_array_begin(out);
    JOB_FILE_EACH_REFERENCE(item, given) {
        json_string(out, item->valuestring);
    }
    json_array_end(out);
    return true;
}

static bool copy_map(const struct fields *object, const struct job_field *field, const cJSON *given,
                     struct json_writer *out)
{
    if (!cJSON_IsObject(given) || cJSON_GetArraySize(given) > field->most) {
        field_refuse(object, field->name, "must be a map of at most %d entries, such as %s", (int)field->most,
                     field->example);
        return false;
    }
    if (given->child == NULL)
        return false;

    json_key(out, field->name);
    json_tree(out, given);
    return true;
}

bool job_value_copy(const struct fields *object, const struct job_field *field, const struct job_target *to)
{
    const cJSON *given = field_get(object, field->name);
    if (given == NULL)
        return false;
    if (field->value == JOB_VALUE_SHARE)
        return copy_share(object, field, given, to);
    if (field->value == JOB_VALUE_TEXTS)
        return copy_texts(object, field, given, to->out);
    if (field->value == JOB_VALUE_MAP)
        return copy_map(object, field, given, to->out);

    const int64_t value = job_value_read(object, field, to->spec);
    if (value == 0 && !field->keeps_zero)
        return false;
    job_value_write(field, value, to->out);
    return true;
}

bool job_value_copy_named(const struct fields *object, const char *name, const struct job_target *to)
{
    if (field_get(object, name) == NULL)
        return false; /* Most jobs lack the field, and the search for its row is slow. */
    return job_value_copy(object, job_field_find(object->prefix, name), to);
}

/* --- groups --- */

static void check_group_names(const struct fields *group)
{
    static const char *const nothing[] = {NULL};
    const char *names[JOB_FIELDS_MAX + 1];
    size_t count = 0;
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (job_field_is_in(field, group->prefix))
            names[count++] = field->name;
    names[count] = NULL;

    fields_check_known(group, names, nothing);
}

bool job_group_open(const struct fields *document, const char *pointer, struct fields *ret)
{
    const cJSON *given = field_get(document, pointer + 1);
    *ret = (struct fields){.prefix = pointer, .errors = document->errors};
    if (given == NULL)
        return false;
    if (cJSON_IsObject(given)) {
        ret->object = given;
        check_group_names(ret);
        return true;
    }

    const struct job_field *field = job_field_find("", pointer + 1);
    bool is_on = cJSON_IsTrue(given);
    const bool is_boolean = cJSON_IsString(given) ? scalar_read_bool(given->valuestring, &is_on) : cJSON_IsBool(given);
    if (field->may_be_true && is_boolean)
        return is_on;

    field_refuse(document, field->name, "must be %san object: %s", field->may_be_true ? "true or false, or " : "",
                 field->example);
    return false;
}

bool job_group_copy(const struct fields *group, const struct job_target *to)
{
    bool has_any = false;
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        if (!field->is_simple || !job_field_is_in(field, group->prefix))
            continue;

        const bool is_written = job_value_copy(group, field, to);
        if (is_written && field->level > to->feature_level)
            field_refuse(group, field->name, NEEDS_LEVEL, field->level);
        has_any |= is_written;
    }
    return has_any;
}

struct job_group_start job_group_begin(const struct fields *group, struct json_writer *out)
{
    const struct job_group_start start = {*out, out->out->size};
    json_key(out, group->prefix + 1);
    json_object_begin(out);
    return start;
}

void job_group_end(const struct job_group_start *start, bool is_kept, struct json_writer *out)
{
    json_object_end(out);
    if (is_kept)
        return;

    *out = start->writer;
    out->out->size = start->size; /* The rest of the document overwrites the group. */
}

enum { CONTAINER_OPTIONS_LEVEL = 10, WEBHOOK_OAUTH_LEVEL = 10 };

/* The container executor of an earlier level would refuse each run with one of these options. */
static void check_container_level(const struct fields *document)
{
    static const char *const options[] = {"hostname", "volumes_from", "env_file", "pull"};
    const cJSON *config = json_get(document->object, "config");
    if (!json_has_string(document->object, "executor", "container") && json_get(document->object, "container") == NULL)
        return;

    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        const bool is_old = strcmp(options[i], "pull") == 0 && !json_has_string(config, "pull", "newer");
        if (is_old || json_get_given(config, options[i]) == NULL)
            continue;

        char pointer[ERROR_FIELD_SIZE];
        (void)snprintf(pointer, sizeof pointer, "/config/%s", options[i]);
        field_errors_add(document->errors, pointer, NEEDS_LEVEL, (unsigned)CONTAINER_OPTIONS_LEVEL);
    }
}

/* The executor `http` of an earlier level would refuse each run with `oauth`. */
static void check_webhook_level(const struct fields *document)
{
    const bool is_webhook =
        json_has_string(document->object, "executor", "http") || json_get(document->object, "webhook") != NULL;
    if (is_webhook && json_get_given(json_get(document->object, "config"), "oauth") != NULL)
        field_errors_add(document->errors, "/config/oauth", NEEDS_LEVEL, (unsigned)WEBHOOK_OAUTH_LEVEL);
}

void job_values_check_level(const struct fields *document, uint32_t feature_level)
{
    if (feature_level >= FEATURE_LEVEL)
        return;

    if (feature_level < CONTAINER_OPTIONS_LEVEL)
        check_container_level(document);
    if (feature_level < WEBHOOK_OAUTH_LEVEL)
        check_webhook_level(document);
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (field->level > feature_level && field->parent == NULL && field_get(document, field->name) != NULL)
            field_refuse(document, field->name, NEEDS_LEVEL, field->level);
}
