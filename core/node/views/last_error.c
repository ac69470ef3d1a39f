#include "node/views/last_error.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/messages/released.h"
#include "lib/base/text/error_line.h"
#include "lib/base/text/error_words.h"
#include "lib/base/text/json_slice.h"

enum { WARNING_LINES_MAX = 5 };

const char *error_without_progress(const char *error)
{
    const char *end = released_has_progress(error) ? strstr(error, "] ") : NULL;
    return end != NULL ? end + strlen("] ") : error;
}

static bool is_string(struct bytes json)
{
    return json.size > 0 && *(const char *)json.data == '"';
}

/* The JSON string that says best why a run failed. The answer to a request says less than its status, and the dialogue
 * with a mail server ends with its goodbye. */
static struct bytes evidence_of(struct bytes run, const char *executor)
{
    const struct bytes cause = json_member_text(run, "cause"), error = json_member_text(run, "error");
    const bool error_says_more = is_string(cause) || strcmp(executor, "sql") == 0 || strcmp(executor, "smtp") == 0;
    if (error_says_more && is_string(error))
        return error;
    return json_member_text(run, "status_code").data == NULL ? json_member_text(run, "output")
                                                             : (struct bytes){NULL, 0};
}

/* In stored runs of releases before 0.10.0, a strict command has added a note, but the program's own message says more.
 * Shortens `text`. */
static void find_before_note(char *text, char ret[ERROR_LINE_SIZE])
{
    char *note = released_find_strict_note(text);
    if (note != NULL && note > text + strspn(text, " \t\r\n"))
        *note = '\0';

    const char *shown = error_without_progress(text);
    error_line_find((struct bytes){shown, strlen(shown)}, ret);
}

static void write_value(struct json_writer *w, struct bytes run, const char *executor, char *other_output)
{
    const struct bytes evidence = evidence_of(run, executor);
    cJSON *text = evidence.size > 0 ? cJSON_ParseWithLength(evidence.data, evidence.size) : NULL;
    char line[ERROR_LINE_SIZE] = "";
    if (text != NULL && cJSON_IsString(text))
        find_before_note(text->valuestring, line);
    if (line[0] == '\0' && other_output != NULL)
        find_before_note(other_output, line);
    if (line[0] != '\0')
        json_string(w, line);
    else
        json_null(w);
    cJSON_Delete(text);
}

void last_error_write(struct json_writer *w, struct bytes run, const char *executor, char *other_output)
{
    json_key(w, "last_error");
    write_value(w, run, executor, other_output);
}

void last_error_add(struct buffer *json, struct bytes run, const char *executor)
{
    json->size--; /* the closing brace */
    buffer_append_string(json, ",\"last_error\":");
    struct json_writer w = json_writer_on(json);
    write_value(&w, run, executor, NULL);
    buffer_append_char(json, '}');
}

void warning_lines_add(struct buffer *json)
{
    if (json->failed != STATUS_OK || !is_string(json_member_text(buffer_bytes(json), "warning")))
        return;

    const struct bytes quoted = json_member_text(buffer_bytes(json), "output");
    auto_json cJSON *output = is_string(quoted) ? cJSON_ParseWithLength(quoted.data, quoted.size) : NULL;
    if (output == NULL)
        return;

    json->size--; /* the closing brace */
    buffer_append_string(json, ",\"warning_lines\":");
    struct json_writer w = json_writer_on(json);
    struct output_lines lines = {.rest = {output->valuestring, strlen(output->valuestring)}};
    json_array_begin(&w);
    for (int count = 0; count < WARNING_LINES_MAX && output_lines_next(&lines);) {
        if (!error_words_are_in(lines.text))
            continue;
        json_string(&w, lines.text);
        count++;
    }
    json_array_end(&w);
    buffer_append_char(json, '}');
}
