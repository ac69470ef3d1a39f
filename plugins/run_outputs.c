#include "run_outputs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/plugin_values.h>

#include "byte_order_mark.h"
#include "run_params.h"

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
        item->is_list = words_have(run_param_text(run, "$lists"), run->outputs[i].key.data);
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
    free(outputs->warning);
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
        item->size = size <= CHRONOS_LIST_MAX ? size : CHRONOS_LIST_MAX + 1;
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
    if (outputs->warning != NULL && result->outcome == CHRONOS_OUTCOME_SUCCESS) {
        result->message = outputs->warning;
        result->cause = CHRONOS_CAUSE_WARNING;
    }
    for (size_t i = 0; i < outputs->count; i++) {
        const struct run_output_value *item = &outputs->items[i];
        if (item->value != NULL) {
            outputs->attributes[result->n_attributes++] =
                (struct chronos_kv){{item->name, strlen(item->name)}, {item->value, item->size}};
        }
    }
}

/* ---- The file: lines ---- */

enum {
    QUOTED_MAX = 60,    /* bytes of a line or a name in a message */
    WARNING_SIZE = 400, /* a message has the first warnings that fit */
    /* Each block with a loose last line costs a search to the end of the file. */
    LOOSE_BLOCKS_MAX = 128,
};
#define SEVERAL_LINES "for several lines write name<<END, the lines, and END"

struct span {
    const char *text;
    size_t size;
};

struct lines {
    const char *next, *end;
    struct span line; /* the current one, without its line end */
    unsigned number;
};

static bool next_line(struct lines *lines)
{
    if (lines->next == lines->end) {
        return false;
    }
    const char *stop = memchr(lines->next, '\n', (size_t)(lines->end - lines->next));
    struct span *line = &lines->line;
    *line = (struct span){lines->next, (size_t)((stop != NULL ? stop : lines->end) - lines->next)};
    line->size -= line->size > 0 && line->text[line->size - 1] == '\r';
    lines->next = stop != NULL ? stop + 1 : lines->end;
    lines->number++;
    return true;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static struct span behind(struct span span, size_t count)
{
    return (struct span){span.text + count, span.size - count};
}

static struct span trim_front(struct span span)
{
    while (span.size > 0 && is_blank(span.text[0])) {
        span = behind(span, 1);
    }
    return span;
}

static struct span trim(struct span span)
{
    while (span.size > 0 && is_blank(span.text[span.size - 1])) {
        span.size--;
    }
    return trim_front(span);
}

/* The number of bytes at the start that are in `set`, or that are not. */
static size_t count_front(struct span span, const char *set, bool are_in_set)
{
    size_t count = 0;

    while (count < span.size && (span.text[count] != '\0' && strchr(set, span.text[count]) != NULL) == are_in_set) {
        count++;
    }
    return count;
}

static bool is_equal(struct span a, struct span b)
{
    return a.size == b.size && memcmp(a.text, b.text, a.size) == 0;
}

static bool is_quoted(struct span span)
{
    return span.size >= 2 && (span.text[0] == '"' || span.text[0] == '\'') && span.text[span.size - 1] == span.text[0];
}

/* Removes one pair of quotes. Several pairs, as in "a" "b", stay. */
static struct span unquoted(struct span value)
{
    const struct span inner = trim(value);

    if (!is_quoted(inner) || memchr(inner.text + 1, inner.text[0], inner.size - 2) != NULL) {
        return value;
    }
    return (struct span){inner.text + 1, inner.size - 2};
}

/* The host masks a secret that is cut before "...", but not one with changed bytes. So this only cuts. */
static const char *quote(struct span span, char out[QUOTED_MAX + 8])
{
    size_t size = 0;

    while (size < span.size && size < QUOTED_MAX &&
           ((unsigned char)span.text[size] >= ' ' || span.text[size] == '\t')) {
        size++;
    }
    while (size > 0 && size < span.size && ((unsigned char)span.text[size] & 0xc0) == 0x80) {
        size--;
    }
    (void)snprintf(out, QUOTED_MAX + 8, "\"%.*s%s\"", (int)size, span.text, size < span.size ? "..." : "");
    return out;
}

/* ---- The file: entries ---- */

struct reading {
    struct run_outputs *outputs;
    struct lines lines;
    unsigned loose_blocks;
    char warning[WARNING_SIZE];
    unsigned unsaid; /* warnings that did not fit */
};

struct entry {
    unsigned number; /* of its first line */
    struct span name, value;
    bool is_block;
    bool is_loose; /* its name is indented, exported, or followed by a space */
};

static void warn(struct reading *r, const struct entry *entry, const char *what)
{
    char name[QUOTED_MAX + 8];
    const size_t used = strlen(r->warning), room = sizeof(r->warning) - used;
    const int size = snprintf(r->warning + used, room, "%sline %u of $" OUTPUTS_VARIABLE ": %s %s",
                              used > 0 ? "; " : "", entry->number, quote(entry->name, name), what);

    if (r->unsaid > 0 || (size_t)size >= room) {
        r->warning[used] = '\0';
        r->unsaid++;
    }
}

/* Without memory the warning is lost. */
static void keep_warning(const struct reading *r)
{
    const size_t size = WARNING_SIZE + 32;
    char **kept = &r->outputs->warning;

    free(*kept);
    *kept = r->warning[0] != '\0' ? malloc(size) : NULL;
    if (*kept != NULL) {
        (void)snprintf(*kept, size, r->unsaid > 0 ? "%s; and %u more" : "%s", r->warning, r->unsaid);
    }
}

static struct run_output_value *find_declared(const struct run_outputs *outputs, struct span name)
{
    for (size_t i = 0; i < outputs->count; i++) {
        if (is_named(&outputs->items[i], name.text, name.size)) {
            return &outputs->items[i];
        }
    }
    return NULL;
}

/* Moves behind the line `mark`. The value keeps its inner line ends as they are. False: there is no such line. */
static bool read_until(struct lines *lines, struct span mark, bool trims, struct span *ret_value)
{
    *ret_value = (struct span){lines->next, 0};
    for (struct lines ahead = *lines; next_line(&ahead);) {
        if (is_equal(trims ? trim(ahead.line) : ahead.line, mark)) {
            *lines = ahead;
            return true;
        }
        ret_value->size = (size_t)(ahead.line.text + ahead.line.size - ret_value->text);
    }
    return false;
}

/* `mark` follows "<<". If no line is exactly that, it is read as in a shell: without spaces, "-" and quotes. */
static bool read_block(struct reading *r, struct span mark, struct span *ret_value)
{
    if (read_until(&r->lines, mark, false, ret_value)) {
        return true;
    }
    mark = trim(behind(mark, mark.text[0] == '-'));
    if (is_quoted(mark)) {
        mark = (struct span){mark.text + 1, mark.size - 2};
    }
    return mark.size > 0 && r->loose_blocks++ < LOOSE_BLOCKS_MAX && read_until(&r->lines, mark, true, ret_value);
}

/* Reads the entry that begins in the current line. NULL, or what is wrong with the line. */
static const char *read_entry(struct reading *r, struct entry *ret)
{
    static const char keyword[] = "export";
    const struct span line = r->lines.line;
    const size_t name_size = count_front(line, "=<", false), skipped = strlen(keyword);
    const struct span rest = behind(line, name_size);
    struct span name = trim((struct span){line.text, name_size});

    if (name.size > skipped && memcmp(name.text, keyword, skipped) == 0 && is_blank(name.text[skipped])) {
        name = trim_front(behind(name, skipped));
    }
    *ret = (struct entry){.number = r->lines.number,
                          .name = name,
                          .is_block = rest.size > 2 && rest.text[0] == '<' && rest.text[1] == '<',
                          .is_loose = name.size != name_size};
    if (name.size == 0 || rest.size == 0 || (rest.text[0] != '=' && !ret->is_block)) {
        return "is not name=value; " SEVERAL_LINES;
    }
    if (ret->is_block) {
        return read_block(r, behind(rest, 2), &ret->value) ? NULL : "begins a value whose last line is missing";
    }
    const bool is_spaced = is_blank(line.text[name_size - 1]);
    const bool is_like_a_value =
        is_spaced || count_front(name, "/ \t", false) < name.size || count_front(rest, "=", true) == rest.size;
    if (is_like_a_value && find_declared(r->outputs, name) == NULL) {
        return "sets no output of the job, and looks like the rest of a value; write name=value, or " SEVERAL_LINES;
    }
    ret->value = is_spaced ? trim_front(behind(rest, 1)) : behind(rest, 1);
    if (ret->is_loose) { /* version 0.3.0 ignores such a line, so no job relies on its quotes */
        ret->value = unquoted(ret->value);
    }
    return NULL;
}

static void warn_of_value(struct reading *r, const struct entry *entry)
{
    const struct span value = entry->value, inner = trim(value);

    if (entry->is_block) {
        return;
    }
    if (is_quoted(inner)) {
        warn(r, entry, "keeps the quotes around its value; write name=value without quotes");
    }
    if (memchr(value.text, '\r', value.size) != NULL) {
        warn(r, entry, "keeps a carriage return in its value; end lines with LF or CRLF");
    }
    if (inner.size < value.size) {
        warn(r, entry,
             is_blank(value.text[value.size - 1]) ? "keeps the trailing spaces of its value"
                                                  : "keeps the leading spaces of its value");
    }
}

const struct run_output_value *run_outputs_find_list(const struct run_outputs *outputs)
{
    for (size_t i = 0; i < outputs->count; i++) {
        if (outputs->items[i].is_list) {
            return &outputs->items[i];
        }
    }
    return NULL;
}

/* NULL, or what is wrong with the entry. A second value may come from a line end in another one. Version 0.3.0 ignores
 * loose entries, so a plain one wins over them. */
static const char *take_entry(struct reading *r, const struct entry *entry)
{
    struct run_output_value *item = find_declared(r->outputs, entry->name);

    /* echo "list=$(PROGRAM)" hides a failure of the program, and makes entries of its further lines. */
    if (item == NULL && run_outputs_find_list(r->outputs) != NULL) {
        return "sets no output that the job declares, so it may be a lost item of the list";
    }
    if (item != NULL && item->is_list && !entry->is_block && trim(entry->value).size == 0) {
        return "gives the list no value, as after a failed program; an empty list is [] or an empty block";
    }
    if (item == NULL) {
        warn(r, entry, "is ignored, because the job declares no such output");
        return NULL;
    }
    if (item->value != NULL && is_equal((struct span){item->value, item->size}, entry->value)) {
        item->is_loose &= entry->is_loose;
        return NULL;
    }
    if (item->value != NULL && item->is_loose == entry->is_loose) {
        return "gives an output a second, different value; " SEVERAL_LINES;
    }
    if (item->value != NULL) {
        warn(r, entry, "has two values; the one without indentation or export counts");
    }
    if (item->value == NULL || !entry->is_loose) {
        item->is_loose = entry->is_loose;
        run_outputs_set(r->outputs, entry->name.text, entry->name.size, entry->value.text, entry->value.size);
        warn_of_value(r, entry);
    }
    return NULL;
}

/* NULL, or what is wrong with the whole file. */
static const char *judge_file(const char *text, size_t size)
{
    if (size > OUTPUTS_FILE_MAX) {
        return "is larger than 4 MiB; a list may have 4 MiB, and the other outputs 16 KiB together";
    }
    return size > 0 && memchr(text, '\0', size) != NULL ? "is UTF-16 or has a NUL byte; write UTF-8" : NULL;
}

/* Says what is wrong with the entry that begins with `line`. A command that gives a list learns the form for that. */
static void write_problem(const struct reading *r, const struct entry *entry, struct span line, const char *why,
                          char problem[OUTPUTS_PROBLEM_SIZE])
{
    char quoted[QUOTED_MAX + 8];
    const int size = snprintf(problem, OUTPUTS_PROBLEM_SIZE, "line %u of $" OUTPUTS_VARIABLE " %s. The line is %s",
                              entry->number, why, quote(line, quoted));

    const struct run_output_value *list = find_declared(r->outputs, entry->name);
    if (list == NULL) {
        list = run_outputs_find_list(r->outputs);
    }
    if (list != NULL && list->is_list && size < OUTPUTS_PROBLEM_SIZE) {
        (void)snprintf(problem + size, (size_t)(OUTPUTS_PROBLEM_SIZE - size),
                       ". Write the list as a block: { echo \"%s<<END\"; PROGRAM; echo END; } >>\"$" OUTPUTS_VARIABLE
                       "\"",
                       list->name);
    }
}

bool run_outputs_read(struct run_outputs *outputs, const char *text, size_t size, char problem[OUTPUTS_PROBLEM_SIZE])
{
    struct reading r = {.outputs = outputs, .lines = {.next = skip_byte_order_mark(text, size), .end = text + size}};
    const char *why = judge_file(text, size);

    if (why != NULL) {
        (void)snprintf(problem, OUTPUTS_PROBLEM_SIZE, "$" OUTPUTS_VARIABLE " %s", why);
        return false;
    }
    while (next_line(&r.lines)) {
        const struct span line = trim(r.lines.line);
        struct entry entry;
        if (line.size == 0 || line.text[0] == '#') {
            continue;
        }
        if ((why = read_entry(&r, &entry)) != NULL || (why = take_entry(&r, &entry)) != NULL) {
            write_problem(&r, &entry, line, why, problem);
            return false;
        }
    }
    keep_warning(&r);
    return true;
}
