#include "state/runs/inputs.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"

enum {
    RECORD_FORMAT = 1,
    ENDED_VALUE_MAX = 1024,
    ENDED_LIST_MAX = 32 * 1024,
    DESCRIBED_VALUE_MAX = 400,
    DESCRIBED_LIST_MAX = 1200, /* one message can list EVENTS_LISTED_MAX runs */
};

static const char *const kind_names[INPUT_KIND_COUNT] = {"config", "param", "output", "placement", "variable"};

/* --- the record: its format, and for each input its kind, the kind of its value, and five texts with their NUL --- */

void inputs_begin(struct buffer *record)
{
    buffer_clear(record);
    buffer_append_char(record, RECORD_FORMAT);
}

void inputs_add(struct buffer *record, const struct input *input)
{
    const char *const texts[] = {input->name, input->job, input->given_by, input->key, input->value};
    const size_t begin = record->size;
    buffer_append_char(record, (char)input->kind);
    buffer_append_char(record, input->value_kind == VALUE_JSON ? VALUE_JSON : VALUE_TEXT);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_append(record, texts[i] != NULL ? texts[i] : "", texts[i] != NULL ? strlen(texts[i]) + 1 : 1);
    if (record->size > INPUTS_BYTES_MAX)
        record->size = begin;
}

/* A damaged record ends early. */
bool inputs_next(struct bytes record, struct input *input)
{
    const char **const texts[] = {&input->name, &input->job, &input->given_by, &input->key, &input->value};
    if (record.size == 0)
        return false;
    const char *end = (const char *)record.data + record.size;
    const char *at = input->value == NULL ? (const char *)record.data + 1 : input->value + strlen(input->value) + 1;
    if (end - at < 2 || end[-1] != '\0' || (uint8_t)at[0] >= INPUT_KIND_COUNT)
        return false;
    input->kind = (enum input_kind)at[0];
    input->value_kind = at[1] == VALUE_JSON ? VALUE_JSON : VALUE_TEXT;
    at += 2;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (at == end)
            return false;
        *texts[i] = at;
        at += strlen(at) + 1;
    }
    return true;
}

bool inputs_find_output(struct bytes record, const char *key, struct value *ret)
{
    for (struct input input = {.value = NULL}; inputs_next(record, &input);) {
        if (input.kind == INPUT_OUTPUT && value_names_compare(input.key, key) == 0) {
            *ret = (struct value){.name = input.name, .kind = input.value_kind, .text = input.value};
            return true;
        }
    }
    return false;
}

bool inputs_find(struct bytes record, enum input_kind kind, const char *name, struct input *ret)
{
    for (struct input input = {.value = NULL}; inputs_next(record, &input);) {
        if (input.kind == kind && strcmp(input.name, name) == 0) {
            *ret = input;
            return true;
        }
    }
    return false;
}

int64_t variable_value_version(struct bytes document, int64_t row_version)
{
    const struct bytes since = document_member(document, VARIABLE_VALUE_VERSION);
    return since.size > 0 ? strtoll(since.data, NULL, 10) : row_version; /* a comma or a brace follows */
}

void variable_value_key(const struct resource_row *row, char ret[VARIABLE_KEY_SIZE])
{
    (void)snprintf(ret, VARIABLE_KEY_SIZE, "%lld.%lld", (long long)row->created_ms,
                   (long long)variable_value_version(row->document, row->version));
}

/* A stored placement is a word, or an object with "tags" or "node". */
enum status inputs_find_nodes(struct bytes record, struct bound_nodes *ret)
{
    struct input input = {.value = "null"};
    struct error err;
    cJSON *placement = NULL;
    const cJSON *tag;
    if (record.size == 0)
        return STATUS_NOT_FOUND;
    (void)inputs_find(record, INPUT_PLACEMENT, "placement", &input);
    const enum status status = json_parse(input.value, strlen(input.value), &placement, &err);
    if (status)
        return status;
    ret->needs_leader =
        cJSON_IsString(placement) && strcmp(placement->valuestring, placement_name(PLACEMENT_LEADER)) == 0;
    ret->tag_count = 0;
    if (json_get_string(placement, "node") != NULL)
        (void)snprintf(ret->tags[ret->tag_count++], sizeof *ret->tags, NODE_NAME_TAG "%s",
                       json_get_string(placement, "node"));
    cJSON_ArrayForEach(tag, json_get(placement, "tags"))
        if (cJSON_IsString(tag) && tag->string != NULL && ret->tag_count < NODE_TAGS_MAX)
            (void)snprintf(ret->tags[ret->tag_count++], sizeof *ret->tags, "%s=%s", tag->string, tag->valuestring);
    cJSON_Delete(placement);
    return STATUS_OK;
}

uint32_t inputs_revision(struct bytes record, const char **ret_by)
{
    struct input placement = {.given_by = "", .key = ""};
    (void)inputs_find(record, INPUT_PLACEMENT, "placement", &placement);
    if (ret_by != NULL)
        *ret_by = placement.given_by;
    return (uint32_t)strtoul(placement.key, NULL, 10);
}

/* --- for people --- */

static struct value value_of(const struct input *input, const struct run_extras *extras)
{
    struct value value = {.kind = input->value_kind, .text = input->value};
    if (input->kind == INPUT_PARAM && !values_find(extras->params, input->name, &value))
        value = (struct value){.kind = VALUE_TEXT, .text = "(hidden)"}; /* the caller has taken it out */
    return value;
}

static void write_input(struct json_writer *w, const struct input *input, const struct value *value, size_t value_max)
{
    json_object_begin(w);
    json_member_string(w, "kind", kind_names[input->kind]);
    json_member_string(w, "name", input->name);
    json_member_string(w, "job", input->job[0] != '\0' ? input->job : NULL);
    json_member_string(w, "given_by", input->given_by[0] != '\0' ? input->given_by : NULL);
    if (input->kind != INPUT_CONFIG && input->kind != INPUT_VARIABLE && strlen(value->text) <= value_max) {
        json_key(w, "value");
        if (value->kind == VALUE_JSON)
            json_raw(w, value->text, strlen(value->text));
        else
            json_string(w, value->text);
    }
    json_object_end(w);
}

void inputs_write(struct json_writer *w, const struct run_extras *extras, bool has_ended)
{
    const size_t begin = w->out->size;
    if (extras->approval.inputs.size == 0)
        return;
    json_key(w, "inputs");
    json_array_begin(w);
    for (struct input input = {.value = NULL}; inputs_next(extras->approval.inputs, &input);) {
        const struct value value = value_of(&input, extras);
        if (has_ended && w->out->size - begin > ENDED_LIST_MAX)
            break;
        write_input(w, &input, &value, has_ended ? ENDED_VALUE_MAX : SIZE_MAX);
    }
    json_array_end(w);
}

/* A line end in a value must not begin a line that looks like another input. */
static void append_cut(struct buffer *out, struct bytes whole)
{
    const char *text = whole.data;
    const size_t size = utf8_cut(text, whole.size, DESCRIBED_VALUE_MAX);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\n')
            buffer_append_string(out, "\\n");
        else
            buffer_append_char(out, (uint8_t)text[i] < ' ' ? ' ' : text[i]);
    }
    buffer_append_string(out, size < whole.size ? "..." : "");
}

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static struct bytes value_of_variable(const struct input *input)
{
    if (input->value[0] == '\0' || input_is_secret(input))
        return text_of(input_is_secret(input) ? "(secret)" : "...");
    return document_member(text_of(input->value), "value");
}

static void describe_input(const struct input *input, const char *value, const char *giver, struct buffer *out)
{
    const bool is_output = input->kind == INPUT_OUTPUT;
    if (input->kind != INPUT_PLACEMENT)
        buffer_appendf(out, "%s %s%s", kind_names[input->kind], is_output ? input->job : "", is_output ? "." : "");
    append_cut(out, text_of(input->name));
    buffer_append_char(out, '=');
    append_cut(out, input->kind == INPUT_VARIABLE ? value_of_variable(input) : text_of(value));
    if (giver[0] != '\0')
        buffer_appendf(out, " (given by %s)", giver);
    buffer_append_char(out, '\n');
}

void inputs_describe_text(const char *name, struct bytes text, struct buffer *out)
{
    buffer_appendf(out, "%s=", name);
    append_cut(out, text);
    buffer_append_char(out, '\n');
}

/* What a person gave comes first, so that the cut takes the rest. */
void inputs_describe(const struct run_extras *extras, giver_namer *name, void *arg, struct buffer *out)
{
    const size_t begin = out->size;
    for (int is_given = 1; is_given >= 0; is_given--) {
        for (struct input input = {.value = NULL}; inputs_next(extras->approval.inputs, &input);) {
            if ((input.given_by[0] != '\0' || input.kind == INPUT_CONFIG) != is_given)
                continue;
            if (out->size - begin > DESCRIBED_LIST_MAX) {
                buffer_append_string(out, "...\n");
                return;
            }
            const char *giver = name != NULL ? name(arg, input.given_by) : input.given_by;
            describe_input(&input, value_of(&input, extras).text, giver, out);
        }
    }
}
