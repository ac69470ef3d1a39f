/* The list is stored as the JSON of a response. `texts` and `details` always have the same number of items. */
#include "lib/base/messages/warnings.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/scramble.h"

enum {
    TEXTS_BYTES_MAX = 64 * 1024,
    DETAILS_BYTES_MAX = 4 * TEXTS_BYTES_MAX,
    SENTENCE_BYTES_MAX = 4096,
    KEY_BYTES_MAX = 64,
};

void warnings_init(struct warnings *warnings)
{
    *warnings = (struct warnings){.count = 0};
}

void warnings_deinit(struct warnings *warnings)
{
    buffer_deinit(&warnings->texts);
    buffer_deinit(&warnings->details);
    warnings_init(warnings);
}

bool warnings_empty(const struct warnings *warnings)
{
    return warnings->count == 0;
}

static void quote(const char *text, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_string(&w, text);
}

/* A quote inside a JSON string is escaped, so no part of a longer text matches. */
static bool has_quoted(const struct warnings *warnings, const struct buffer *quoted)
{
    if (warnings_empty(warnings) || quoted->failed)
        return false;
    return memmem(warnings->texts.data, warnings->texts.size, quoted->data, quoted->size) != NULL;
}

bool warnings_have(const struct warnings *warnings, const char *text)
{
    auto_buffer struct buffer quoted = {.limit = TEXTS_BYTES_MAX};
    quote(text, &quoted);
    return has_quoted(warnings, &quoted);
}

/* --- adding --- */

static bool has_field(const struct warning *warning)
{
    return warning->field != NULL && warning->field[0] == '/';
}

static void write_detail(const struct warning *warning, const char *message, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "code", warning->code);
    json_member_string(&w, "message", message);

    if (has_field(warning))
        json_member_string(&w, "field", warning->field);
    subject_write(&w, warning->subject);
    if (warning->fix != NULL)
        json_member_string(&w, "fix", warning->fix);
    if (warning->fix_line > 0)
        json_member_int(&w, "fix_line", warning->fix_line);
    if (warning->is_advice)
        json_member_bool(&w, "advice", true);
    json_object_end(&w);
}

/* Reserves space for a comma and the item. */
static bool reserve_item(struct buffer *list, size_t limit, const struct buffer *item)
{
    list->limit = limit;
    if (item->failed || list->size + item->size >= limit)
        return false;
    return buffer_reserve(list, item->size + 1) != NULL;
}

static void append_item(struct buffer *list, const struct buffer *item)
{
    if (list->size > 0)
        buffer_append_char(list, ',');
    buffer_append(list, item->data, item->size);
}

static void store(struct warnings *warnings, const struct warning *warning, const char *text, const char *message)
{
    auto_buffer struct buffer quoted = {.limit = TEXTS_BYTES_MAX};
    quote(text, &quoted);
    if (has_quoted(warnings, &quoted))
        return;

    auto_buffer struct buffer detail = {.limit = DETAILS_BYTES_MAX};
    write_detail(warning, message, &detail);

    if (!reserve_item(&warnings->texts, TEXTS_BYTES_MAX, &quoted))
        return;
    if (!reserve_item(&warnings->details, DETAILS_BYTES_MAX, &detail))
        return;

    append_item(&warnings->texts, &quoted);
    append_item(&warnings->details, &detail);
    warnings->count++;
    warnings->advice_count += warning->is_advice;
}

void warnings_put(struct warnings *warnings, const struct warning *warning, const char *format, ...)
{
    assert(warning->code != NULL);

    auto_buffer struct buffer sentence = {.limit = SENTENCE_BYTES_MAX};
    if (has_field(warning) && !warning->has_no_prefix)
        buffer_appendf(&sentence, "%s: ", warning->field + 1);
    const size_t prefix_size = sentence.size;

    va_list args;
    va_start(args, format);
    buffer_vappendf(&sentence, format, args);
    va_end(args);
    if (sentence.failed || sentence.size == 0)
        return;

    message_scramble(sentence.data);
    store(warnings, warning, sentence.data, sentence.data + prefix_size);
}

void warnings_copy(struct warnings *warnings, const struct warning_reader *reader)
{
    store(warnings, &reader->warning, reader->text, reader->message);
}

/* --- responses --- */

static void write_list(struct json_writer *w, const char *prefix, const char *name, const struct buffer *items)
{
    char key[KEY_BYTES_MAX];
    (void)snprintf(key, sizeof key, "%s%s", prefix, name);

    json_key(w, key);
    json_array_begin(w);
    if (items->size > 0)
        json_raw(w, items->data, items->size);
    json_array_end(w);
}

void warnings_write(const struct warnings *warnings, const char *prefix, struct json_writer *w)
{
    write_list(w, prefix, "warnings", &warnings->texts);
    if (!warnings_empty(warnings))
        write_list(w, prefix, "warning_details", &warnings->details);
}

void warnings_append(const struct warnings *warnings, struct buffer *object)
{
    if (object->failed != STATUS_OK)
        return;

    /* A second object is written in place of the closing brace, and its opening brace becomes the comma. */
    const bool is_empty = object->size == strlen("{}");
    const size_t seam = is_empty ? 0 : object->size - 1;
    object->size = seam;

    struct json_writer w = json_writer_on(object);
    json_object_begin(&w);
    warnings_write(warnings, "", &w);
    json_object_end(&w);

    if (!is_empty && object->failed == STATUS_OK)
        object->data[seam] = ',';
}

struct warning_reader warnings_of(const cJSON *response)
{
    return (struct warning_reader){.next_text = cJSON_GetArrayItem(json_get(response, "warnings"), 0),
                                   .next_detail = cJSON_GetArrayItem(json_get(response, "warning_details"), 0)};
}

bool warnings_next(struct warning_reader *reader)
{
    if (reader->next_text == NULL || !cJSON_IsString(reader->next_text))
        return false;
    reader->text = reader->next_text->valuestring;
    reader->next_text = reader->next_text->next;

    const cJSON *detail = reader->next_detail;
    if (detail == NULL) {
        reader->warning = (struct warning){.code = "", .field = ""};
        reader->message = reader->text;
        return true;
    }

    reader->next_detail = detail->next;
    reader->message = json_get_text(detail, "message");
    reader->warning = (struct warning){.code = json_get_text(detail, "code"),
                                       .field = json_get_text(detail, "field"),
                                       .subject = subject_read(detail),
                                       .fix = json_get_string(detail, "fix"),
                                       .fix_line = (uint32_t)json_get_int(detail, "fix_line", 0),
                                       .is_advice = json_has_true(detail, "advice")};
    return true;
}
