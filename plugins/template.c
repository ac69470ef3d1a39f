#include "template.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_json.h>
#include <chronos/plugin_time.h>

#include "run_params.h"

enum placeholder {
    JOB_ID,
    JOB_NAME,
    EXECUTION_ID,
    SCHEDULED_TIME,
    ATTEMPT,
    FENCING_NUMBER,
    OF_PERIOD,                                  /* in the order of run_period_text */
    OF_EVENTS = OF_PERIOD + PERIOD_VALUE_COUNT, /* from here on: of notifications */
    PLACEHOLDER_COUNT = OF_EVENTS + 14
};

static const char *const names[PLACEHOLDER_COUNT] = {
    [JOB_ID] = ".JobID",
    [JOB_NAME] = ".JobName",
    [EXECUTION_ID] = ".ExecutionID",
    [SCHEDULED_TIME] = ".ScheduledTime",
    [ATTEMPT] = ".Attempt",
    [FENCING_NUMBER] = ".FencingNumber",
    [OF_PERIOD] = ".OriginalDate",
    ".OriginalTime",
    ".PreviousDate",
    ".PreviousTime",
    [OF_EVENTS] = ".Event",
    ".EventJob",
    ".EventStatus",
    ".EventError",
    ".EventReason",
    ".EventExecution",
    ".EventAttempts",
    ".EventCount",
    ".EventTime",
    ".EventSubject",
    ".EventText",
    ".EventTotal",
    ".EventURL",
    ".EventOutput",
};

/* Keys of the run's context, in the order of the names. */
static const char *const event_keys[PLACEHOLDER_COUNT - OF_EVENTS] = {
    "event", "job", "status",  "error", "reason", "execution", "attempts",
    "count", "at",  "subject", "text",  "total",  "url",       "output",
};

struct values {
    const char *text[PLACEHOLDER_COUNT];
    char time[64], attempt[16], fencing[FENCING_TEXT_SIZE];
};

/* ---- Text between braces ---- */

enum kind { FOREIGN, PLACEHOLDER, BRACES, NEARLY, UNCLOSED };

struct expression {
    enum kind kind;
    const char *text; /* without the braces and inner blanks */
    size_t size;
    int which;        /* PLACEHOLDER: enum placeholder */
    const char *next; /* the text after the expression */
};

/* The next "{{" or "}}"; `end` if there is none. */
static const char *find_braces(const char *at, const char *end)
{
    for (; end - at >= 2; at++) {
        if (at[0] == at[1] && (at[0] == '{' || at[0] == '}')) {
            return at;
        }
    }
    return end;
}

static const char *find_open(const char *at, const char *end)
{
    return at == end ? NULL : memmem(at, (size_t)(end - at), "{{", 2);
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && *at == ' ') {
        at++;
    }
    return at;
}

/* The position after {{'{{'}}; `at` is its first quotation mark. NULL: it is something else. */
static const char *escape_end(const char *at, const char *end)
{
    if (end - at < 6 || strchr("'\"`", at[0]) == NULL || at[1] != '{' || at[2] != '{' || at[3] != at[0]) {
        return NULL;
    }
    at = skip_blanks(at + 4, end);
    return end - at >= 2 && at[0] == '}' && at[1] == '}' ? at + 2 : NULL;
}

static bool is_word(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/* True if ".JobID" stands there as a separate word, as in "if .JobID". */
static bool has_name(const struct expression *e, const char *name)
{
    size_t size = strlen(name);
    const char *end = e->text + e->size;

    for (const char *at = e->text; (at = memmem(at, (size_t)(end - at), name, size)) != NULL; at += size) {
        if ((at == e->text || !is_word(at[-1])) && (at + size == end || !is_word(at[size]))) {
            return true;
        }
    }
    return false;
}

/* A mistyped placeholder: one of the names without its dot or with other text, or an unknown name with a dot. Names of
 * events are left out: receivers may have such words of their own. */
static bool is_nearly(const struct expression *e)
{
    bool nearly = e->size > 1 && e->text[0] == '.' && is_word(e->text[1]);

    for (int which = 0; !nearly && which < OF_EVENTS; which++) {
        const char *bare = names[which] + 1;
        nearly = has_name(e, names[which]) || (strlen(bare) == e->size && memcmp(bare, e->text, e->size) == 0);
    }
    return nearly;
}

/* `open` is at "{{". An expression ends at "}}"; it is unclosed if another "{{" or the end of the text comes first. */
static struct expression read_expression(const char *open, const char *end)
{
    const char *first = skip_blanks(open + 2, end), *last = find_braces(first, end);
    bool closed = last < end && *last == '}';
    struct expression e = {.kind = BRACES, .text = first, .next = escape_end(first, end)};

    if (e.next != NULL) {
        return e;
    }
    e.next = closed ? last + 2 : last;
    while (last > first && last[-1] == ' ') {
        last--;
    }
    e.size = (size_t)(last - first);
    for (int which = 0; closed && which < PLACEHOLDER_COUNT; which++) {
        if (strlen(names[which]) == e.size && memcmp(names[which], first, e.size) == 0) {
            e.kind = PLACEHOLDER;
            e.which = which;
            return e;
        }
    }
    e.kind = !is_nearly(&e) ? FOREIGN : closed ? NEARLY : UNCLOSED;
    return e;
}

int32_t template_check(const char *option, const char *text, size_t size, struct chronos_error *err)
{
    const char *end = text + size;

    for (const char *at = text; (at = find_open(at, end)) != NULL;) {
        struct expression e = read_expression(at, end);
        if (e.kind == UNCLOSED) {
            return plugin_error(err, CHRONOS_INVALID, 0, "%s: {{%.*s is not closed by }}", option,
                                e.size > 40 ? 40 : (int)e.size, e.text);
        }
        if (e.kind == NEARLY) {
            return plugin_error(
                err, CHRONOS_INVALID, 0,
                "%s: {{%.*s}} is not known; there are {{.JobID}}, {{.JobName}}, {{.ExecutionID}}, "
                "{{.ScheduledTime}}, {{.OriginalDate}}, {{.PreviousDate}} and {{.Attempt}}, for notifiers also {{.Event}}; {{'{{'}} sends {{",
                option, e.size > 40 ? 40 : (int)e.size, e.text);
        }
        at = e.next;
    }
    return CHRONOS_OK;
}

/* ---- Replacing ---- */

/* Only counts bytes if `data` is NULL. */
struct output {
    char *data;
    size_t size;
    enum template_escape escape;
};

static void add(struct output *out, const char *data, size_t size)
{
    if (out->data != NULL) {
        memcpy(out->data + out->size, data, size);
    }
    out->size += size;
}

static bool is_plain(enum template_escape escape, unsigned char c)
{
    return escape == ESCAPE_JSON ? c >= 0x20 && c != '"' && c != '\\'
                                 : escape == ESCAPE_NONE || is_word((char)c) || (c != '\0' && strchr("-.~", c) != NULL);
}

static void add_value(struct output *out, const char *value)
{
    char escaped[8];

    for (; *value != '\0'; value++) {
        unsigned char c = (unsigned char)*value;
        if (out->escape == ESCAPE_HEADER) {
            add(out, c < 0x20 || c == 0x7f ? " " : value, 1);
        } else if (out->escape == ESCAPE_TOPIC) {
            add(out, c < 0x20 || c == 0x7f || strchr("+#/", c) != NULL ? "_" : value, 1);
        } else if (is_plain(out->escape, c)) {
            add(out, value, 1);
        } else {
            int size = snprintf(escaped, sizeof(escaped), out->escape == ESCAPE_JSON ? "\\u%04x" : "%%%02X", c);
            add(out, escaped, (size_t)size);
        }
    }
}

static void fill_in(const char *text, size_t size, const struct values *values, struct output *out)
{
    const char *at = text, *end = text + size;

    for (const char *open; (open = find_open(at, end)) != NULL;) {
        struct expression e = read_expression(open, end);
        add(out, at, (size_t)(open - at));
        if (e.kind == PLACEHOLDER) {
            add_value(out, values->text[e.which]);
        } else if (e.kind == BRACES) {
            add(out, "{{", 2);
        } else {
            add(out, open, (size_t)(e.next - open));
        }
        at = e.next;
    }
    add(out, at, (size_t)(end - at));
}

/* Parameters and outputs are data, so placeholders count only between them. */
static void fill_in_between(const char *text, size_t size, const struct chronos_run *run, const struct values *values,
                            struct output *out)
{
    uint64_t count = CHRONOS_HAS(run, struct chronos_run, n_inserted) ? run->n_inserted : 0;
    size_t at = 0;

    for (uint64_t i = 0; i < count; i++) {
        const struct chronos_span *span = &run->inserted[i];
        if (run->params[span->param].value.data == text) {
            fill_in(text + at, span->offset - at, values, out);
            add(out, text + span->offset, span->size);
            at = (size_t)span->offset + span->size;
        }
    }
    fill_in(text + at, size - at, values, out);
}

static void read_values(struct values *values, const struct chronos_run *run)
{
    plugin_format_time(run->scheduled_unix_ns, values->time, sizeof(values->time));
    (void)snprintf(values->attempt, sizeof(values->attempt), "%u", (unsigned)run->attempt);
    values->text[JOB_ID] = run->job_id;
    values->text[JOB_NAME] = run->job_name;
    values->text[EXECUTION_ID] = run->execution_id;
    values->text[SCHEDULED_TIME] = values->time;
    values->text[ATTEMPT] = values->attempt;
    values->text[FENCING_NUMBER] = run_fencing_text(run, values->fencing);
    for (int i = OF_PERIOD; i < OF_EVENTS; i++) {
        values->text[i] = run_period_text(run, i - OF_PERIOD);
    }
    for (int i = OF_EVENTS; i < PLACEHOLDER_COUNT; i++) {
        const char *text = plugin_context_get(run, event_keys[i - OF_EVENTS]);
        values->text[i] = text == NULL ? "" : text;
    }
}

enum template_escape template_escape_for(const char *text)
{
    return plugin_text_is_json(text) ? ESCAPE_JSON : ESCAPE_NONE;
}

int32_t template_expand(const char *text, size_t size, const struct chronos_run *run, enum template_escape escape,
                        char **ret, size_t *ret_size, struct chronos_error *err)
{
    struct output out = {.escape = escape};
    struct values values = {0};

    if (find_open(text, text + size) != NULL) {
        read_values(&values, run);
    }
    fill_in_between(text, size, run, &values, &out);
    out.data = malloc(out.size + 1);
    if (out.data == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a text with placeholders");
    }
    out.size = 0;
    fill_in_between(text, size, run, &values, &out);
    out.data[out.size] = '\0';
    *ret = out.data;
    *ret_size = out.size;
    return CHRONOS_OK;
}
