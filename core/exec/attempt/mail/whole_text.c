/* message.c writes the message a second time, with a placeholder line as the output of each event. This file then fills
 * in the outputs, and cuts the longest ones until the text fits. */
#include "exec/attempt/mail/whole_text.h"

#include <stdio.h>
#include <stdlib.h>

#include "exec/attempt/attempts.h"
#include "exec/attempt/job.h"
#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/escape.h"
#include "lib/base/json_get.h"
#include "lib/base/text/safe.h"

enum {
    /* It holds 1 MiB of output even if each byte needs an escape. Mail servers accept about 10 MB. */
    WHOLE_TEXT_MAX = 5 << 20,
    /* Linux allows 128 KiB. The rest is for words that a command puts into the same argument. */
    VARIABLE_TEXT_MAX = 120 << 10,
    /* RFC 5321 allows 998 bytes in a line, and Exim bounces a mail with a longer one. */
    MAIL_LINE_MAX = 990,
    LINE_SEARCH_MAX = 1000, /* a cut moves by at most so many bytes to reach the end of a line */
    PLACEHOLDER_SIZE = ID_TEXT_SIZE + 32,
};

struct output {
    int event; /* its position in the message */
    const char *heading;
    struct buffer data;
    size_t gap_at; /* SIZE_MAX: `data` has no gap */
    uint64_t written;
};

struct draft {
    struct run_message frame;      /* its text has the placeholders */
    char prefix[PLACEHOLDER_SIZE]; /* of each placeholder; the position of its event follows */
    bool indents;                  /* the outputs keep the indentation of their placeholders */
    size_t line_max;
    struct output *outputs;
    size_t count;
};

static void draft_deinit(struct draft *draft)
{
    for (size_t i = 0; i < draft->count; i++)
        buffer_deinit(&draft->outputs[i].data);
    free(draft->outputs);
    run_message_deinit(&draft->frame);
}

/* --- the draft --- */

/* Returns the first event to which the output belongs, and sets its position. NULL: there is none. */
static cJSON *find_event(const cJSON *events, const cJSON *output, int *ret_position)
{
    cJSON *event;
    *ret_position = 0;
    cJSON_ArrayForEach(event, events) {
        if (json_has_string(event, "event", json_get_text(output, "event")) &&
            json_has_string(event, "execution", json_get_text(output, "execution")))
            return event;
        ++*ret_position;
    }
    return NULL;
}

/* Decodes the output, and gives its event the placeholder. False: out of memory. */
static bool add_output(struct draft *draft, const cJSON *source, const cJSON *events)
{
    int position = 0;
    cJSON *event = find_event(events, source, &position);
    if (event == NULL)
        return true;

    struct output *output = &draft->outputs[draft->count++];
    *output = (struct output){.event = position,
                              .heading = json_get_text(source, "heading"),
                              .data = {.limit = WHOLE_TEXT_MAX},
                              .written = (uint64_t)json_get_int(source, "written", 0)};
    const char *data = json_get_text(source, "data");
    if (!base64_read(BASE64_STANDARD, (struct bytes){data, strlen(data)}, &output->data))
        return false;
    const int64_t gap_at = json_get_int(source, "gap_at", -1);
    output->gap_at = gap_at >= 0 && (size_t)gap_at <= output->data.size ? (size_t)gap_at : SIZE_MAX;

    char placeholder[PLACEHOLDER_SIZE + DECIMAL_TEXT_SIZE];
    (void)snprintf(placeholder, sizeof placeholder, "%s%d", draft->prefix, position);
    cJSON_DeleteItemFromObjectCaseSensitive(event, "output");
    cJSON_DeleteItemFromObjectCaseSensitive(event, "has_whole_output");
    if (cJSON_AddTrueToObject(event, "has_whole_output") == NULL)
        return false;
    return cJSON_AddStringToObject(event, "output", placeholder) != NULL;
}

/* The events of the finished message have their details and summaries, so the second text says the same. */
static enum status write_frame(struct draft *draft, const struct run_message *message, cJSON *finished,
                               struct error *err)
{
    if (!cJSON_AddItemReferenceToObject(finished, "counts", json_get(message->tree, "counts")))
        return error_no_memory(err);

    auto_buffer struct buffer context = {.limit = WHOLE_TEXT_MAX};
    json_print(&context, finished);
    if (context.failed)
        return error_no_memory(err);

    const struct attempt second = {.context = context.data, .context_size = context.size};
    return run_message_init(&draft->frame, &second, (struct bytes){NULL, 0}, err);
}

static enum status draft_init(struct draft *draft, const struct run_message *message, const struct attempt *attempt,
                              struct error *err)
{
    /* No job knows the id of the message, so no other line of the text is a placeholder. */
    id_format("output_of_", &attempt->execution, draft->prefix);

    auto_json cJSON *finished = NULL;
    TRY(json_parse(message->json.data, message->json.size, &finished, err));
    draft->indents = json_get_int(finished, "total", 1) > 1;

    const cJSON *source, *sources = json_get(message->tree, "outputs");
    draft->outputs = calloc((size_t)cJSON_GetArraySize(sources), sizeof *draft->outputs);
    if (draft->outputs == NULL)
        return error_no_memory(err);
    cJSON_ArrayForEach(source, sources)
        if (!add_output(draft, source, json_get(finished, "events")))
            return error_no_memory(err);
    return write_frame(draft, message, finished, err);
}

/* --- one output --- */

/* Appends the bytes as text: without colours and the "\r" of line ends, and with escapes for other control characters
 * and for invalid UTF-8. */
static void append_as_text(struct buffer *out, struct bytes data)
{
    enum escape_state escape = ESCAPE_NONE;
    auto_buffer struct buffer copy = {.limit = WHOLE_TEXT_MAX};
    buffer_append(&copy, data.data, data.size);
    if (copy.failed)
        out->failed = copy.failed;
    if (copy.failed || copy.size == 0)
        return;

    const char *end = copy.data + escape_strip(&escape, copy.data, copy.size, copy.data);
    for (const char *line = copy.data; line < end;) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        size_t size = (size_t)((newline != NULL ? newline : end) - line);
        while (size > 0 && line[size - 1] == '\r')
            size--;

        text_append_safe(out, line, size, TEXT_KEEP_LINES);
        buffer_append_char(out, '\n');
        line = newline != NULL ? newline + 1 : end;
    }
}

/* Returns the beginning of the output, of at most `max` bytes. */
static struct bytes head_of(const struct output *output, size_t max)
{
    const char *data = output->data.data;
    const size_t size = utf8_cut(data, output->data.size, output->gap_at < max ? output->gap_at : max);
    const char *newline = memrchr(data, '\n', size);
    const size_t lines_size = newline != NULL ? (size_t)(newline + 1 - data) : 0;
    return (struct bytes){data, newline != NULL && size - lines_size <= LINE_SEARCH_MAX ? lines_size : size};
}

/* Returns the end of the output, of at most `max` bytes. */
static struct bytes tail_of(const struct output *output, size_t max)
{
    const size_t after_gap = output->gap_at != SIZE_MAX ? output->data.size - output->gap_at : SIZE_MAX;
    const struct bytes tail = utf8_last(buffer_bytes(&output->data), after_gap < max ? after_gap : max);
    const char *newline = memchr(tail.data, '\n', tail.size < LINE_SEARCH_MAX ? tail.size : LINE_SEARCH_MAX);
    const size_t skipped = newline != NULL ? (size_t)(newline + 1 - (const char *)tail.data) : 0;
    return skipped < tail.size ? (struct bytes){(const char *)tail.data + skipped, tail.size - skipped} : tail;
}

/* Appends the heading and at most `max` bytes of the output. */
static void append_output(struct buffer *out, const struct output *output, size_t max)
{
    append_as_text(out, (struct bytes){output->heading, strlen(output->heading)});
    if (output->data.size <= max && output->gap_at == SIZE_MAX) {
        append_as_text(out, buffer_bytes(&output->data));
        return;
    }

    const struct bytes head = head_of(output, max / 2), tail = tail_of(output, max / 2);
    const uint64_t shown = head.size + tail.size;
    const uint64_t all = output->written > shown ? output->written : output->data.size;
    append_as_text(out, head);
    buffer_appendf(out, "... %" PRIu64 " bytes left out ...\n", all - shown);
    append_as_text(out, tail);
}

/* --- the text --- */

/* Appends the lines of `text`, which ends with a newline, after `indent`. It breaks those that are too long. */
static void append_folded(struct buffer *out, struct bytes text, struct bytes indent, size_t line_max)
{
    const char *end = (const char *)text.data + text.size;
    for (const char *line = text.data; line < end;) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        do {
            const size_t size = utf8_cut(line, (size_t)(newline - line), line_max);
            buffer_append(out, indent.data, size > 0 ? indent.size : 0);
            buffer_append(out, line, size);
            buffer_append_char(out, '\n');
            line += size;
        } while (line < newline);
        line = newline + 1;
    }
}

static void append_outputs_of_event(struct buffer *out, const struct draft *draft, long event, struct bytes indent,
                                    size_t max)
{
    auto_buffer struct buffer text = {.limit = WHOLE_TEXT_MAX};
    for (const struct output *output = draft->outputs; output < draft->outputs + draft->count; output++)
        if (output->event == event)
            append_output(&text, output, max);

    if (text.failed)
        out->failed = text.failed;
    else if (text.size > 0)
        append_folded(out, buffer_bytes(&text), indent, draft->line_max);
}

/* Writes the text with at most `max` bytes of each output. False: it does not fit into `out`. */
static bool write_text(struct buffer *out, const struct draft *draft, size_t max)
{
    buffer_clear(out);
    for (const char *line = draft->frame.text.data; *line != '\0' && !out->failed;) {
        const size_t size = strcspn(line, "\n"), indent = strspn(line, " ");
        const char *next = line + size + (line[size] == '\n');
        if (strncmp(line + indent, draft->prefix, strlen(draft->prefix)) == 0) {
            const long event = strtol(line + indent + strlen(draft->prefix), NULL, 10);
            append_outputs_of_event(out, draft, event, (struct bytes){line, draft->indents ? indent : 0}, max);
        } else {
            buffer_append(out, line, (size_t)(next - line));
        }
        line = next;
    }
    return !out->failed;
}

/* Writes the text with as much output as fits into `out`. Short outputs stay whole, and the others get equal parts.
 * False: it does not even fit without output. */
static bool write_longest_text(struct buffer *out, const struct draft *draft)
{
    enum { PRECISION = 64 }; /* bytes; each further try writes the whole text again */
    if (write_text(out, draft, SIZE_MAX))
        return true;

    size_t fitting = 0, too_long = out->limit;
    while (too_long - fitting > PRECISION) {
        const size_t middle = fitting + (too_long - fitting) / 2;
        if (write_text(out, draft, middle))
            fitting = middle;
        else
            too_long = middle;
    }
    return write_text(out, draft, fitting);
}

/* --- the items --- */

static struct chronos_bytes value_of(const struct buffer *text)
{
    return (struct chronos_bytes){text->data, text->size};
}

static void replace_text(struct run_message *message, const struct buffer *text)
{
    struct chronos_kv *item = message->items;
    while (strcmp(item->key.data, "text") != 0)
        item++;
    item->value = value_of(text);
}

/* The item comes first, because it belongs to no event. */
static void add_whole_item(struct run_message *message, const struct buffer *text)
{
    static const char key[] = "whole_text";
    if (!ARRAY_RESIZE(&message->items, (size_t)message->count + 1))
        return;

    memmove(message->items + 1, message->items, (size_t)message->count * sizeof *message->items);
    message->items[0] = (struct chronos_kv){{key, sizeof key - 1}, value_of(text)};
    message->count++;
}

void whole_text_add(struct whole_text *texts, struct run_message *message, const struct attempt *attempt)
{
    if (cJSON_GetArraySize(json_get(message->tree, "outputs")) == 0)
        return;

    /* The executor smtp encodes its mail, so its lines may have any length. */
    const bool is_command = strcmp(attempt->job->executor, "shell") == 0;
    __attribute__((cleanup(draft_deinit))) struct draft draft = {.line_max = is_command ? MAIL_LINE_MAX : SIZE_MAX};
    struct error ignored;
    if (draft_init(&draft, message, attempt, &ignored) != STATUS_OK)
        return;

    buffer_init(&texts->whole, WHOLE_TEXT_MAX);
    if (!write_longest_text(&texts->whole, &draft))
        return;
    if (!is_command) {
        replace_text(message, &texts->whole);
        return;
    }

    add_whole_item(message, &texts->whole);
    buffer_init(&texts->for_variable, VARIABLE_TEXT_MAX);
    if (write_longest_text(&texts->for_variable, &draft))
        replace_text(message, &texts->for_variable);
}

void whole_text_deinit(struct whole_text *texts)
{
    buffer_deinit(&texts->whole);
    buffer_deinit(&texts->for_variable);
}
