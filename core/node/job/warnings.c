#include "node/job/warnings.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"

enum { WARNINGS_BYTES_MAX = 64 * 1024, SENTENCE_BYTES_MAX = 4096 };

void job_warnings_init(struct job_warnings *warnings)
{
    buffer_init(&warnings->texts, WARNINGS_BYTES_MAX);
}

void job_warnings_deinit(struct job_warnings *warnings)
{
    buffer_deinit(&warnings->texts);
}

/* Compares the texts with their quotes. A quote inside a string is escaped, so no part of a longer text matches. */
static bool is_there(const struct buffer *texts, const struct buffer *text)
{
    return texts->size > 0 && memmem(texts->data, texts->size, text->data, text->size) != NULL;
}

void job_warnings_add(struct job_warnings *warnings, const char *pointer, const char *format, ...)
{
    struct buffer *texts = &warnings->texts, sentence, text;
    va_list args;
    buffer_init(&sentence, SENTENCE_BYTES_MAX);
    buffer_init(&text, 8 * SENTENCE_BYTES_MAX);
    if (pointer[0] == '/') {
        buffer_append_string(&sentence, pointer + 1);
        buffer_append_string(&sentence, ": ");
    }
    va_start(args, format);
    buffer_vappendf(&sentence, format, args);
    va_end(args);
    struct json_writer w = json_writer_on(&text);
    json_string_bytes(&w, sentence.data, sentence.size);
    bool fits =
        sentence.failed == STATUS_OK && text.failed == STATUS_OK && texts->size + text.size < WARNINGS_BYTES_MAX;
    if (fits && !is_there(texts, &text)) {
        if (texts->size > 0)
            buffer_append_char(texts, ',');
        buffer_append(texts, text.data, text.size);
    }
    buffer_deinit(&text);
    buffer_deinit(&sentence);
}

bool job_warnings_empty(const struct job_warnings *warnings)
{
    return warnings->texts.size == 0;
}

void job_warnings_append(const struct job_warnings *warnings, struct buffer *object)
{
    if (object->failed != STATUS_OK)
        return;
    object->size--; /* removes the closing brace */
    buffer_append_string(object, object->data[object->size - 1] == '{' ? "\"warnings\":[" : ",\"warnings\":[");
    buffer_append(object, warnings->texts.data, warnings->texts.size);
    buffer_append_string(object, "]}");
}
