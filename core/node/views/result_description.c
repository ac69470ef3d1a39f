/* Describes a run from its JSON, because the state keeps an ended run in that form. */
#include "node/views/result_description.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/text/json_slice.h"
#include "state/words/result.h"

/* Parses only these fields, because the output of a run can be large. NULL: `json` has failed. */
static cJSON *parse_fields(struct buffer *json, size_t begin, const char *const *fields)
{
    if (json->failed != STATUS_OK)
        return NULL;
    if (json->data[begin] == ',')
        begin++;

    auto_buffer struct buffer chosen = {.limit = json->limit};
    buffer_append_char(&chosen, '{');
    json_append_chosen((struct bytes){json->data + begin, json->size - begin}, fields, &chosen);
    buffer_append_char(&chosen, '}');

    cJSON *object = NULL;
    struct error ignored; /* The status is enough for a text that the node has written itself. */
    json->failed = chosen.failed;
    if (json->failed == STATUS_OK)
        json->failed = json_parse(chosen.data, chosen.size, &object, &ignored);
    return object;
}

static struct json_writer reopen_with_key(struct buffer *json, const char *key)
{
    json->size--; /* the closing brace */
    buffer_appendf(json, ",\"%s\":", key);
    return json_writer_on(json);
}

static void write_description(const cJSON *run, struct json_writer *w)
{
    struct result_words words;
    result_describe(run, &words);

    json_object_begin(w);
    json_member_string(w, "text", words.text);
    json_member_string(w, "label", words.label);
    json_member_string(w, "detail", words.detail);
    json_member_string(w, "verb", words.verb);
    json_object_end(w);
}

void result_description_add(struct buffer *json, size_t begin)
{
    auto_json cJSON *run = parse_fields(json, begin, result_fields);
    if (run == NULL)
        return;

    struct json_writer w = reopen_with_key(json, RESULT_DESCRIPTION);
    write_description(run, &w);
    buffer_append_char(json, '}');
}

void attempt_descriptions_add(struct buffer *json, size_t begin)
{
    static const char *const fields[] = {"attempts", NULL};
    auto_json cJSON *run = parse_fields(json, begin, fields);
    if (run == NULL)
        return;

    const cJSON *attempts = json_get(run, "attempts");
    const cJSON *attempt;
    struct json_writer w = reopen_with_key(json, "attempt_descriptions");
    json_array_begin(&w);
    cJSON_ArrayForEach(attempt, attempts)
        write_description(attempt, &w);
    json_array_end(&w);
    buffer_append_char(json, '}');
}
