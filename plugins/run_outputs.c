#include "run_outputs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/plugin_values.h>

bool run_outputs_init(struct run_outputs *outputs, const struct chronos_run *run)
{
    size_t count = (size_t)plugin_output_count(run);

    *outputs = (struct run_outputs){.count = 0};
    if (count == 0) {
        return true;
    }
    outputs->items = calloc(count, sizeof(*outputs->items));
    outputs->attributes = calloc(count, sizeof(*outputs->attributes));
    bool ok = outputs->items != NULL && outputs->attributes != NULL;
    for (size_t i = 0; ok && i < count; i++) {
        struct run_output_value *item = &outputs->items[outputs->count++];
        const char *source = run->outputs[i].value.data;
        item->name = strdup(run->outputs[i].key.data);
        item->is_optional = source[0] == '?';
        item->source = strdup(source + item->is_optional);
        ok = item->name != NULL && item->source != NULL;
    }
    return ok;
}

void run_outputs_deinit(struct run_outputs *outputs)
{
    for (size_t i = 0; i < outputs->count; i++) {
        free(outputs->items[i].name);
        free(outputs->items[i].source);
        free(outputs->items[i].value);
    }
    free(outputs->items);
    free(outputs->attributes);
    *outputs = (struct run_outputs){.count = 0};
}

/* Case does not count: PostgreSQL names the column of `AS userId` "userid". */
static bool is_named(const struct run_output_value *item, const char *name, size_t name_size)
{
    return strlen(item->name) == name_size && strncasecmp(item->name, name, name_size) == 0;
}

void run_outputs_set(struct run_outputs *outputs, const char *name, size_t name_size, const char *value, size_t size)
{
    for (size_t i = 0; i < outputs->count; i++) {
        struct run_output_value *item = &outputs->items[i];
        if (!is_named(item, name, name_size)) {
            continue;
        }
        free(item->value);
        item->size = size < CHRONOS_OUTPUTS_MAX ? size : CHRONOS_OUTPUTS_MAX;
        item->value = value != NULL ? malloc(item->size + 1) : NULL;
        if (item->value != NULL) {
            memcpy(item->value, value, item->size);
        }
    }
}

void run_outputs_clear(struct run_outputs *outputs)
{
    for (size_t i = 0; i < outputs->count; i++) {
        free(outputs->items[i].value);
        outputs->items[i].value = NULL;
    }
}

void run_outputs_give(const struct run_outputs *outputs, struct chronos_result *result)
{
    result->attributes = outputs->attributes;
    result->n_attributes = 0;
    for (size_t i = 0; i < outputs->count; i++) {
        const struct run_output_value *item = &outputs->items[i];
        if (item->value != NULL) {
            outputs->attributes[result->n_attributes++] =
                (struct chronos_kv){{item->name, strlen(item->name)}, {item->value, item->size}};
        }
    }
}

/* ---- The file ---- */

struct lines {
    const char *next, *end;
    const char *text; /* the current line, without its line end */
    size_t size;
    unsigned number;
};

static bool next_line(struct lines *lines)
{
    if (lines->next == lines->end) {
        return false;
    }
    const char *stop = memchr(lines->next, '\n', (size_t)(lines->end - lines->next));
    lines->text = lines->next;
    lines->size = (size_t)((stop != NULL ? stop : lines->end) - lines->text);
    lines->size -= lines->size > 0 && lines->text[lines->size - 1] == '\r';
    lines->next = stop != NULL ? stop + 1 : lines->end;
    lines->number++;
    return true;
}

/* A second value may come from a line end in another one. NULL, or what is wrong with the line. */
static const char *set_once(struct run_outputs *outputs, const char *name, size_t name_size, const char *value,
                            size_t size)
{
    for (size_t i = 0; i < outputs->count; i++) {
        const struct run_output_value *item = &outputs->items[i];
        if (item->value != NULL && is_named(item, name, name_size) &&
            (item->size != size || memcmp(item->value, value, size) != 0)) {
            return "gives an output a second, different value; for several lines write name<<END, the lines, and END";
        }
    }
    run_outputs_set(outputs, name, name_size, value, size);
    return NULL;
}

/* The current line is "name<<END". The value keeps its inner line ends as they are. NULL, or what is wrong. */
static const char *read_block(struct run_outputs *outputs, struct lines *lines, size_t name_size)
{
    const char *name = lines->text, *mark = name + name_size + 2, *value = lines->next, *value_end = value;
    size_t mark_size = lines->size - name_size - 2;

    while (next_line(lines)) {
        if (lines->size == mark_size && memcmp(lines->text, mark, mark_size) == 0) {
            return set_once(outputs, name, name_size, value, (size_t)(value_end - value));
        }
        value_end = lines->text + lines->size;
    }
    return "begins a value whose last line is missing";
}

/* NULL, or what is wrong with the current line. */
static const char *read_entry(struct run_outputs *outputs, struct lines *lines)
{
    const char *text = lines->text;
    size_t name_size = 0;

    while (name_size < lines->size && text[name_size] != '=' && text[name_size] != '<') {
        name_size++;
    }
    size_t rest = lines->size - name_size;
    if (name_size > 0 && rest > 0 && text[name_size] == '=') {
        return set_once(outputs, text, name_size, text + name_size + 1, rest - 1);
    }
    if (name_size > 0 && rest > 2 && text[name_size + 1] == '<') {
        return read_block(outputs, lines, name_size);
    }
    return "is not name=value; for several lines write name<<END, the lines, and END";
}

bool run_outputs_read(struct run_outputs *outputs, const char *text, size_t size, char problem[OUTPUTS_PROBLEM_SIZE])
{
    struct lines lines = {.next = text + (size >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0),
                          .end = text + size};

    if (size > OUTPUTS_FILE_MAX) {
        (void)snprintf(problem, OUTPUTS_PROBLEM_SIZE,
                       "$" OUTPUTS_VARIABLE " is larger than 64 KiB; outputs may have 16 KiB together");
        return false;
    }
    while (next_line(&lines)) {
        unsigned number = lines.number;
        const char *why = lines.size > 0 ? read_entry(outputs, &lines) : NULL;
        if (why != NULL) {
            (void)snprintf(problem, OUTPUTS_PROBLEM_SIZE, "line %u of $" OUTPUTS_VARIABLE " %s", number, why);
            return false;
        }
    }
    return true;
}
