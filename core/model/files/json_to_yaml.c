#include "model/files/json.h"

#include <string.h>

#include <yaml.h>

#include "lib/base/json.h"
#include "lib/base/lookalike.h"
#include "lib/base/text/safe.h"
#include "lib/yaml/schema.h"

/* A chunk has whole characters. Unsafe ones stand between double quotes: see emit_string. */
static int write_chunk(void *arg, unsigned char *data, size_t size)
{
    struct buffer *out = arg;
    text_append_escaped(out, data, size);
    return out->failed == STATUS_OK;
}

static bool emit_scalar(yaml_emitter_t *emitter, const char *text, size_t size, bool plain, yaml_scalar_style_t style)
{
    yaml_event_t event;
    /* The emitter deletes the event in any case. */
    return yaml_scalar_event_initialize(&event, NULL, NULL, (const yaml_char_t *)text, (int)size, plain, !plain,
                                        style) &&
           yaml_emitter_emit(emitter, &event);
}

/* libyaml prints characters that change the direction of text unescaped. They need double quotes, so that
 * write_chunk can escape them. */
static bool has_unsafe(const char *text, size_t size)
{
    for (size_t at = 0; at < size;) {
        size_t sequence = utf8_sequence_size(text + at, size - at);
        if (sequence > 1 && text_is_unsafe(text_code(text + at, sequence)))
            return true;
        at += sequence > 0 ? sequence : 1;
    }
    return false;
}

static bool emit_string(yaml_emitter_t *emitter, const char *text)
{
    size_t size = strlen(text);

    /* Most texts are printable ASCII, which needs none of the searches below. */
    const size_t plain = plain_text_size(text, size);
    const char *rest = text + plain;
    const size_t rest_size = size - plain;
    if (has_unsafe(rest, rest_size) || yaml_text_is_ambiguous(text))
        return emit_scalar(emitter, text, size, false, YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    if (memchr(rest, '\n', rest_size) != NULL)
        return emit_scalar(emitter, text, size, false, YAML_LITERAL_SCALAR_STYLE);
    if (lookalike_find(rest, rest_size) != NULL) /* without quotes, the reader warns of some */
        return emit_scalar(emitter, text, size, false, YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    yaml_event_t event;
    return yaml_scalar_event_initialize(&event, NULL, NULL, (const yaml_char_t *)text, (int)size, 1, 1,
                                        YAML_ANY_SCALAR_STYLE) &&
           yaml_emitter_emit(emitter, &event);
}

static bool emit_value(yaml_emitter_t *emitter, const cJSON *value, const struct json_stream *stream);

static bool emit_list(yaml_emitter_t *emitter, const cJSON *list, const struct json_stream *stream)
{
    yaml_event_t event;
    const cJSON *element = json_stream_next(stream, list, NULL);
    yaml_sequence_style_t style = element == NULL ? YAML_FLOW_SEQUENCE_STYLE : YAML_BLOCK_SEQUENCE_STYLE;
    if (!yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, style) || !yaml_emitter_emit(emitter, &event))
        return false;
    for (; element != NULL; element = json_stream_next(stream, list, element))
        if (!emit_value(emitter, element, stream))
            return false;
    return yaml_sequence_end_event_initialize(&event) && yaml_emitter_emit(emitter, &event);
}

static bool emit_object(yaml_emitter_t *emitter, const cJSON *object, const struct json_stream *stream)
{
    yaml_event_t event;
    yaml_mapping_style_t style = object->child == NULL ? YAML_FLOW_MAPPING_STYLE : YAML_BLOCK_MAPPING_STYLE;
    if (!yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, style) || !yaml_emitter_emit(emitter, &event))
        return false;
    for (const cJSON *member = object->child; member != NULL; member = member->next)
        if (!emit_string(emitter, member->string) || !emit_value(emitter, member, stream))
            return false;
    return yaml_mapping_end_event_initialize(&event) && yaml_emitter_emit(emitter, &event);
}

/* Writes true, 5 and null as in JSON. */
static bool emit_plain(yaml_emitter_t *emitter, const cJSON *value)
{
    struct buffer text;
    buffer_init(&text, 128);
    json_print(&text, value);
    bool done = text.failed == STATUS_OK && emit_scalar(emitter, text.data, text.size, true, YAML_PLAIN_SCALAR_STYLE);
    buffer_deinit(&text);
    return done;
}

static bool emit_value(yaml_emitter_t *emitter, const cJSON *value, const struct json_stream *stream)
{
    if (cJSON_IsObject(value))
        return emit_object(emitter, value, stream);
    if (cJSON_IsArray(value))
        return emit_list(emitter, value, stream);
    if (cJSON_IsString(value))
        return emit_string(emitter, value->valuestring);
    return emit_plain(emitter, value);
}

static bool emit_document(yaml_emitter_t *emitter, const cJSON *value, const struct json_stream *stream)
{
    yaml_event_t event;
    return yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING) && yaml_emitter_emit(emitter, &event) &&
           yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1) && yaml_emitter_emit(emitter, &event) &&
           emit_value(emitter, value, stream) && yaml_document_end_event_initialize(&event, 1) &&
           yaml_emitter_emit(emitter, &event) && yaml_stream_end_event_initialize(&event) &&
           yaml_emitter_emit(emitter, &event);
}

enum status json_to_yaml(const cJSON *value, struct buffer *out, struct error *err)
{
    return json_stream_to_yaml(value, NULL, out, err);
}

enum status json_stream_to_yaml(const cJSON *value, const struct json_stream *stream, struct buffer *out,
                                struct error *err)
{
    yaml_emitter_t emitter;
    if (!yaml_emitter_initialize(&emitter))
        return error_no_memory(err);
    yaml_emitter_set_output(&emitter, write_chunk, out);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    enum status status = STATUS_OK;
    bool done = emit_document(&emitter, value, stream) && yaml_emitter_flush(&emitter);
    if (!done && out->failed != STATUS_OK)
        status = error_set(err, out->failed, "the answer is too large");
    else if (!done && emitter.error == YAML_EMITTER_ERROR)
        status = error_set(err, STATUS_INTERNAL, "YAML: %s", emitter.problem);
    else if (!done)
        status = error_no_memory(err);
    yaml_emitter_delete(&emitter);
    return status;
}
