#include "ctl/terminal/show.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { INDENT = 2, SCALAR_MAX = 64 << 20 };

static const int64_t second_ms = 1000, minute_ms = 60000, hour_ms = 3600000, day_ms = 86400000;

bool show_read_time(const char *text, int64_t *ret_ms)
{
    struct error ignored;
    if (text == NULL)
        return false;
    return time_parse(text, strlen(text), ret_ms, &ignored) == STATUS_OK;
}

static void largest_unit(int64_t ms, char out[RELATIVE_TEXT_SIZE])
{
    if (ms < 2 * minute_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "s", ms / second_ms);
    else if (ms < 2 * hour_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "m", ms / minute_ms);
    else if (ms < 2 * day_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "h", ms / hour_ms);
    else
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "d", ms / day_ms);
}

/* A second unit follows where the first alone would be too coarse. */
static void nearest_units(int64_t ms, char out[RELATIVE_TEXT_SIZE])
{
    const int64_t minutes = (ms + minute_ms / 2) / minute_ms, hours = (ms + hour_ms / 2) / hour_ms;
    if (ms < minute_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%ds", (int)(ms / second_ms));
    else if (minutes < 60)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%dm", (int)minutes);
    else if (minutes < 180 && minutes % 60 != 0)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%dh%dm", (int)(minutes / 60), (int)(minutes % 60));
    else if (hours < 24)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%dh", (int)hours);
    else if (hours < 72 && hours % 24 != 0)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%dd%dh", (int)(hours / 24), (int)(hours % 24));
    else
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "d", (ms + day_ms / 2) / day_ms);
}

void show_distance(int64_t at_ms, int64_t now_ms, char out[RELATIVE_TEXT_SIZE])
{
    const bool is_ahead = at_ms > now_ms;
    const int64_t away_ms = is_ahead ? at_ms - now_ms : now_ms - at_ms;
    char units[RELATIVE_TEXT_SIZE];
    nearest_units(away_ms, units);
    if (away_ms < second_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%s", is_ahead ? "now" : "just now");
    else
        (void)snprintf(out, RELATIVE_TEXT_SIZE, is_ahead ? "in %.16s" : "%.16s ago", units);
}

static bool is_for_people;

void show_relative_for_people(bool is_wanted)
{
    is_for_people = is_wanted;
}

void show_relative(int64_t at_ms, int64_t now_ms, char out[RELATIVE_TEXT_SIZE])
{
    if (is_for_people) {
        show_distance(at_ms, now_ms, out);
        return;
    }

    char unit[RELATIVE_TEXT_SIZE - 5];
    char text[RELATIVE_TEXT_SIZE];
    int64_t away = at_ms > now_ms ? at_ms - now_ms : now_ms - at_ms;
    if (away < second_ms) {
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "now");
        return;
    }
    largest_unit(away, text);
    (void)snprintf(unit, sizeof unit, "%.*s", (int)sizeof unit - 1, text);
    (void)snprintf(out, RELATIVE_TEXT_SIZE, at_ms > now_ms ? "in %s" : "%s ago", unit);
}

void show_elapsed(int64_t ms, char out[RELATIVE_TEXT_SIZE])
{
    ms = ms < 0 ? 0 : ms;
    if (ms < second_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "ms", ms);
    else if (ms < minute_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 ".%" PRId64 "s", ms / second_ms, ms % second_ms / 100);
    else if (ms < hour_ms)
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "m%" PRId64 "s", ms / minute_ms, ms % minute_ms / second_ms);
    else
        (void)snprintf(out, RELATIVE_TEXT_SIZE, "%" PRId64 "h%" PRId64 "m", ms / hour_ms, ms % hour_ms / minute_ms);
}

void show_bytes(int64_t bytes, char out[RELATIVE_TEXT_SIZE])
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
    double value = (double)bytes;
    size_t unit = 0;
    for (; value >= 999.5 && unit + 1 < sizeof units / sizeof *units; unit++)
        value /= 1000;
    (void)snprintf(out, RELATIVE_TEXT_SIZE, "%.*f %s", unit > 0 && value < 9.95, value, units[unit]);
}

/* --- JSON --- */

struct json_printer {
    struct buffer *out;
    const struct json_stream *stream;
    struct buffer token; /* a key or a single value, before it is escaped */
};

static void append_indent(struct buffer *out, int depth)
{
    buffer_append_char(out, '\n');
    for (int i = 0; i < depth * INDENT; i++)
        buffer_append_char(out, ' ');
}

static void append_token(struct json_printer *printer)
{
    text_append_escaped(printer->out, printer->token.data, printer->token.size);
    if (printer->out->failed == STATUS_OK)
        printer->out->failed = printer->token.failed;
    buffer_clear(&printer->token);
}

static void append_key(struct json_printer *printer, const char *key)
{
    struct json_writer w = json_writer_on(&printer->token);
    json_string(&w, key);
    append_token(printer);
    buffer_append_string(printer->out, ": ");
}

static void append_json(struct json_printer *printer, const cJSON *value, int depth)
{
    struct buffer *out = printer->out;
    bool is_object = cJSON_IsObject(value);
    if (!is_object && !cJSON_IsArray(value)) {
        json_print(&printer->token, value);
        append_token(printer);
        return;
    }

    buffer_append_char(out, is_object ? '{' : '[');
    const cJSON *child = json_stream_next(printer->stream, value, NULL);
    const bool is_empty = child == NULL;
    while (child != NULL && out->failed == STATUS_OK) {
        append_indent(out, depth + 1);
        if (is_object)
            append_key(printer, child->string);
        append_json(printer, child, depth + 1);
        child = json_stream_next(printer->stream, value, child);
        if (child != NULL)
            buffer_append_char(out, ',');
    }
    if (!is_empty)
        append_indent(out, depth);
    buffer_append_char(out, is_object ? '}' : ']');
}

void show_json_stream(const cJSON *value, const struct json_stream *stream, struct buffer *out)
{
    struct json_printer printer = {.out = out, .stream = stream, .token = {.limit = SCALAR_MAX}};
    append_json(&printer, value, 0);
    buffer_append_char(out, '\n');
    buffer_deinit(&printer.token);
}

void show_json(const cJSON *value, struct buffer *out)
{
    show_json_stream(value, NULL, out);
}

/* --- states --- */

enum cell_style show_status_style(const char *status)
{
    static const struct {
        const char *status;
        enum cell_style style;
    } styles[] = {
        {"success", CELL_GOOD},   {"failed", CELL_BAD},     {"timeout", CELL_BAD},    {"lost", CELL_BAD},
        {"running", CELL_BUSY},   {"pending", CELL_BUSY},   {"skipped", CELL_FAINT},  {"cancelled", CELL_FAINT},
        {"ok", CELL_GOOD},        {"failing", CELL_BAD},    {"held", CELL_BAD},       {"blocked", CELL_BAD},
        {"missed", CELL_BAD},     {"silent", CELL_BAD},     {"slow", CELL_BUSY},      {"paused", CELL_FAINT},
        {"disabled", CELL_FAINT}, {"up", CELL_GOOD},        {"draining", CELL_FAINT}, {"unknown", CELL_BAD},
        {"away", CELL_BUSY},      {"stood_down", CELL_BAD}, {"newer", CELL_BAD},      {"dropping", CELL_BUSY},
    };
    for (size_t i = 0; status != NULL && i < sizeof styles / sizeof *styles; i++)
        if (strcmp(styles[i].status, status) == 0)
            return styles[i].style;
    return CELL_PLAIN;
}

const char *show_health(const cJSON *object)
{
    return json_get_string(json_get(object, "health"), "state");
}
