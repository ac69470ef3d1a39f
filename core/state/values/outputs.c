#include "state/values/outputs.h"

#include <stdio.h>

#include "state/rows/members.h"
#include "state/values/values_internal.h"

static bool is_pointer(const char *text)
{
    if (text == NULL || strlen(text) > OUTPUT_POINTER_MAX || (text[0] != '\0' && text[0] != '/'))
        return false;
    for (; (text = strchr(text, '~')) != NULL; text++)
        if (text[1] != '0' && text[1] != '1')
            return false;
    return true;
}

bool output_split(const char *written, char ret_name[OUTPUT_NAME_SIZE])
{
    const size_t size = strlen(written);
    const bool is_optional = size > 0 && written[size - 1] == '?';
    (void)snprintf(ret_name, OUTPUT_NAME_SIZE, "%.*s", (int)(size - is_optional), written);
    return is_optional;
}

bool outputs_have_optional(const cJSON *declared)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, declared)
        if (strchr(cJSON_IsObject(declared) ? item->string : item->valuestring, '?') != NULL)
            return true;
    return cJSON_IsString(declared) && strchr(declared->valuestring, '?') != NULL;
}

static enum status declare(const cJSON *item, bool is_map, struct buffer *names, struct error *err)
{
    const char *written = is_map ? item->string : cJSON_GetStringValue(item);
    char field[ERROR_FIELD_SIZE], name[OUTPUT_NAME_SIZE];
    if (written == NULL)
        return error_set_field(err, STATUS_INVALID, "/outputs",
                               "must be a list of names, or for a webhook a map such as {id: /data/id}");
    const bool is_optional = output_split(written, name);
    if (!value_reference_is_name((struct bytes){written, strlen(written) - is_optional}))
        return error_set_field(err, STATUS_INVALID, "/outputs",
                               "\"%.*s\": a name has 1 to 64 letters, digits and \"_\", and no digit first",
                               (int)utf8_cut(written, strlen(written), QUOTED_MAX), written);
    if (value_names_have(texts_of(names), name))
        return error_set_field(err, STATUS_INVALID, "/outputs", "\"%s\" is given twice; case does not count", name);
    texts_add(names, name);
    if (!is_map || is_pointer(cJSON_GetStringValue(item)))
        return STATUS_OK;
    (void)snprintf(field, sizeof field, "/outputs/%s%s", name, is_optional ? "?" : "");
    return error_set_field(err, STATUS_INVALID, field,
                           "must be a JSON pointer into the answer, such as /data/id, of at most %d bytes",
                           OUTPUT_POINTER_MAX);
}

enum status outputs_declare(const cJSON *declared, struct buffer *names, struct json_writer *w, struct error *err)
{
    const bool is_single = !cJSON_IsArray(declared) && !cJSON_IsObject(declared);
    if (declared == NULL || cJSON_IsNull(declared) || (!is_single && declared->child == NULL))
        return STATUS_OK;
    if (cJSON_GetArraySize(declared) > JOB_OUTPUTS_MAX)
        return error_set_field(err, STATUS_INVALID, "/outputs", "a job can have %d", JOB_OUTPUTS_MAX);
    enum status status = is_single ? declare(declared, false, names, err) : STATUS_OK;
    for (const cJSON *item = declared->child; item != NULL && status == STATUS_OK; item = item->next)
        status = declare(item, cJSON_IsObject(declared), names, err);
    if (status != STATUS_OK)
        return status;
    json_key(w, "outputs");
    if (is_single)
        json_array_begin(w);
    json_tree(w, declared);
    if (is_single)
        json_array_end(w);
    return names->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

enum status outputs_add(struct bytes declared, const char *name, const char *key, const cJSON *value,
                        struct buffer *out, struct error *err)
{
    struct buffer json;
    if (!texts_have(declared, name))
        return error_set(err, STATUS_INVALID, "the job declares no output \"%.*s\"",
                         (int)utf8_cut(name, strlen(name), QUOTED_MAX), name);
    if (cJSON_IsNull(value) || !value_is_shallow(value))
        return error_set(err, STATUS_INVALID, "must be a text, or JSON with at most %d levels", VALUE_DEPTH_MAX);
    buffer_init(&json, RUN_OUTPUTS_BYTES_MAX);
    if (!cJSON_IsString(value))
        json_print(&json, value);
    if (json.failed == STATUS_OK)
        values_add(out, key, json.size > 0 ? VALUE_JSON : VALUE_TEXT, json.size > 0 ? json.data : value->valuestring);
    const enum status failed = json.failed != STATUS_OK ? json.failed : out->failed;
    buffer_deinit(&json);
    if (failed == STATUS_NO_MEMORY)
        return error_set(err, failed, "out of memory");
    if (failed != STATUS_OK || out->size > RUN_OUTPUTS_BYTES_MAX)
        return error_set(err, STATUS_INVALID, "is too large: all outputs together may have %d KiB",
                         RUN_OUTPUTS_BYTES_MAX / 1024);
    return STATUS_OK;
}
