/* Writes the rows of the table of fields as the type JobField of the API. */
#include "model/describe/field_list.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/describe/defaults.h"
#include "model/values.h"

static const char *type_of(const struct job_field *field)
{
    static const char *const types[] = {
        [JOB_VALUE_BOOLEAN] = "boolean",   [JOB_VALUE_CHOICE] = "choice",
        [JOB_VALUE_NUMBER] = "integer",    [JOB_VALUE_DECIMAL] = "number",
        [JOB_VALUE_DURATION] = "duration", [JOB_VALUE_DURATION_OR_UNLIMITED] = "duration",
        [JOB_VALUE_TIME] = "time",         [JOB_VALUE_NAMES] = "names",
        [JOB_VALUE_SHARE] = "other",       [JOB_VALUE_TEXTS] = "list",
        [JOB_VALUE_MAP] = "map",           [JOB_VALUE_GROUP] = "map",
        [JOB_VALUE_ANSWER] = "other",      [JOB_VALUE_DURATION_OR_NEVER] = "duration",
    };
    return field->value == JOB_VALUE_OWN ? field->own_type : types[field->value];
}

static void write_words(const char *key, const char *const *words, struct json_writer *out)
{
    if (words == NULL)
        return;

    json_key(out, key);
    json_array_begin(out);
    for (; *words != NULL; words++)
        json_string(out, *words);
    json_array_end(out);
}

/* The limits have the form of the field's values. Those of a list or map count its entries. */
static void write_limits(const struct job_field *field, struct json_writer *out)
{
    if (field->most == 0)
        return;

    const bool has_unit = field->value == JOB_VALUE_DECIMAL || job_value_is_duration(field->value);
    const enum job_value value = has_unit ? field->value : JOB_VALUE_NUMBER;
    job_value_write(&(struct job_field){.name = "min", .value = value}, field->least, out);
    job_value_write(&(struct job_field){.name = "max", .value = value}, field->most, out);
}

static uint32_t level_of(const struct job_field *field)
{
    if (field->level > 0)
        return field->level;
    return field->parent != NULL ? level_of(job_field_find("", field->parent + 1)) : 1;
}

static void write_field(const struct job_field *field, const cJSON *defaults, struct json_writer *out)
{
    const bool is_read_only = field->value == JOB_VALUE_ANSWER;
    const bool is_cloned = !is_read_only && !field->is_transient && !field->is_not_cloned;
    char pointer[ERROR_FIELD_SIZE];
    (void)snprintf(pointer, sizeof pointer, "%s/%s", field->parent != NULL ? field->parent : "", field->name);

    json_object_begin(out);
    json_member_string(out, "name", field->name);
    json_member_string(out, "pointer", pointer);
    json_member_string(out, "type", type_of(field));
    json_member_string(out, "label", field->label != NULL ? field->label : field->name);
    json_member_string(out, "help", field->help);
    if (field->hint != NULL)
        json_member_string(out, "hint", field->hint);

    write_words("choices", field->words, out);
    write_words("choice_labels", field->word_labels, out);
    write_limits(field, out);
    if (field->standard != NULL) {
        const cJSON *group = field->parent != NULL ? json_get(defaults, field->parent + 1) : defaults;
        json_key(out, "default");
        json_tree(out, json_get(group, field->name));
    }

    json_member_bool(out, "read_only", is_read_only);
    json_member_bool(out, "clone", is_cloned);
    json_member_int(out, "feature_level", level_of(field));
    json_object_end(out);
}

enum status job_fields_describe(const struct scheduler_settings *settings, struct json_writer *out, struct error *err)
{
    auto_json cJSON *defaults = job_default_document(settings);
    if (defaults == NULL)
        return error_no_memory(err);

    json_array_begin(out);
    for (uint32_t i = 0; i < job_field_count; i++)
        write_field(&job_fields[i], defaults, out);
    json_array_end(out);
    return STATUS_OK;
}
