#include "model/holidays/icalendar_file.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/limits.h"

enum { DEPTH_MAX = 8 }; /* RFC 5545 and its extensions nest four components */

struct parser {
    struct ics_file file;
    const char *open[DEPTH_MAX]; /* the names of the components around the line */
    uint32_t depth;
    struct ics_event event, observance;
    const char *tzid; /* of the open VTIMEZONE */
    size_t first_observance;
    bool is_cancellation; /* METHOD:CANCEL */
    struct error *err;
};

void ics_tally_add(struct ics_tally *tally, uint32_t line)
{
    if (tally->count++ == 0 || line < tally->line)
        tally->line = line;
}

static bool is(const char *text, const char *word)
{
    return strcasecmp(text, word) == 0;
}

bool ics_file_detect(struct bytes text)
{
    static const char begin[] = "BEGIN:V";
    const char *at = text.data, *end = at + text.size;
    while (at < end && (*at == '\r' || *at == '\n' || *at == ' '))
        at++;
    return (size_t)(end - at) >= strlen(begin) && strncasecmp(at, begin, strlen(begin)) == 0;
}

/* --- lines --- */

/* Joins the line at *at with its continuation lines, in place, and returns it. */
static char *take_line(char **at, uint32_t *line)
{
    char *begin = *at, *out = begin, *in = begin;
    for (;;) {
        const size_t size = strcspn(in, "\r\n");
        memmove(out, in, size);
        out += size;
        in += size;
        const size_t returns = strspn(in, "\r"); /* a second conversion to CRLF gives two */
        in += returns + (in[returns] == '\n');
        ++*line;
        if (*in != ' ' && *in != '\t')
            break;
        in++;
    }
    while (out > begin && (out[-1] == ' ' || out[-1] == '\t'))
        out--;
    *out = '\0';
    *at = in;
    return begin + strspn(begin, " \t");
}

/* The first ";" or ":" outside of quotes, or the end. */
static char *find_separator(char *at)
{
    for (bool is_quoted = false; *at != '\0' && (is_quoted || (*at != ';' && *at != ':')); at++)
        is_quoted ^= *at == '"';
    return at;
}

static void take_parameter(char *text, struct ics_property *property)
{
    property->has_range |= strncasecmp(text, "RANGE=", 6) == 0;
    if (strncasecmp(text, "TZID=", 5) != 0)
        return;
    text += 5 + (text[5] == '"');
    text[strcspn(text, "\"")] = '\0';
    property->tzid = text;
}

/* NAME;PARAMETER=X:VALUE. The value is NULL if the line has another form. */
static struct ics_property split_line(char *text, uint32_t line)
{
    struct ics_property property = {.name = text, .line = line};
    char *at = text + strcspn(text, ";: \t"), separator = *at;
    *at = '\0';
    while (separator == ';') {
        char *parameter = at + 1;
        at = find_separator(parameter);
        separator = *at;
        *at = '\0';
        take_parameter(parameter, &property);
    }
    property.value = separator == ':' ? at + 1 + strspn(at + 1, " ") : NULL;
    return property;
}

/* --- components --- */

static bool is_observance(const struct parser *p, uint32_t depth)
{
    return depth == 2 && is(p->open[1], "VTIMEZONE");
}

/* The value of TZID is escaped text, but the parameter that refers to it is not. */
static const char *unescape(char *text)
{
    char *out = text;
    for (const char *in = text; *in != '\0'; in++) {
        in += *in == '\\' && in[1] != '\0';
        *out++ = *in;
    }
    *out = '\0';
    return text;
}

/* TZID may stand behind the parts. */
static void end_timezone(struct parser *p)
{
    struct ics_event *all = (void *)p->file.observances.data;
    for (; p->first_observance < p->file.observances.size / sizeof *all; p->first_observance++)
        all[p->first_observance].uid = p->tzid != NULL ? p->tzid : "";
    p->tzid = NULL;
}

static enum status begin_component(struct parser *p, const struct ics_property *begin)
{
    const bool is_event = is(begin->value, "VEVENT");
    if (p->depth == DEPTH_MAX || (p->depth > 0 && is(begin->value, "VCALENDAR")) || (p->depth > 1 && is_event))
        return error_set(p->err, STATUS_MALFORMED, "%u: END:%.40s is missing before this line", begin->line,
                         p->open[p->depth - 1]);
    if (p->depth == 0)
        p->is_cancellation = false;
    if (is_observance(p, p->depth))
        p->observance =
            (struct ics_event){.line = begin->line, .first = (uint32_t)(p->file.properties.size / sizeof *begin)};
    if (is_event)
        p->event = (struct ics_event){.uid = "",
                                      .name = "",
                                      .description = "",
                                      .is_cancelled = p->is_cancellation,
                                      .line = begin->line,
                                      .first = (uint32_t)(p->file.properties.size / sizeof *begin)};
    else if (p->depth == 1 && !is(begin->value, "VTIMEZONE"))
        ics_tally_add(&p->file.other_components, begin->line);
    p->open[p->depth++] = begin->value;
    return STATUS_OK;
}

static enum status end_component(struct parser *p, const struct ics_property *end)
{
    if (!is(end->value, p->open[--p->depth]))
        return error_set(p->err, STATUS_MALFORMED, "%u: found END:%.40s where END:%.40s is expected", end->line,
                         end->value, p->open[p->depth]);
    if (is_observance(p, p->depth))
        buffer_append(&p->file.observances, &p->observance, sizeof p->observance);
    if (is(end->value, "VTIMEZONE"))
        end_timezone(p);
    if (!is(end->value, "VEVENT"))
        return STATUS_OK;
    if (p->file.events.size / sizeof p->event == ICALENDAR_EVENTS_MAX)
        return error_set(p->err, STATUS_TOO_LARGE, "%u: more than %d events; export fewer years", p->event.line,
                         ICALENDAR_EVENTS_MAX);
    buffer_append(&p->file.events, &p->event, sizeof p->event);
    return STATUS_OK;
}

static bool decides_times(const char *name)
{
    static const char *const names[] = {"DTSTART", "DTEND",  "DURATION",      "RRULE",  "RDATE",
                                        "EXDATE",  "EXRULE", "RECURRENCE-ID", "STATUS", "X-MICROSOFT-CDO-ALLDAYEVENT"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (is(name, names[i]))
            return true;
    return false;
}

/* Unescapes the value in place, and returns its first line. */
static const char *first_line_of(struct parser *p, const struct ics_property *property)
{
    char *text = p->file.text + (property->value - p->file.text);
    char *end = text;
    while (*end != '\0' && !(end[0] == '\\' && (end[1] == 'n' || end[1] == 'N')))
        end += end[0] == '\\' && end[1] != '\0' ? 2 : 1;
    *end = '\0';
    return unescape(text);
}

static void take_event_property(struct parser *p, const struct ics_property *property)
{
    if (is(property->name, "SUMMARY"))
        p->event.name = first_line_of(p, property);
    if (is(property->name, "DESCRIPTION"))
        p->event.description = first_line_of(p, property);
    if (is(property->name, "CATEGORIES")) {
        const struct ics_property categories = {"CATEGORIES", first_line_of(p, property), .line = property->line};
        p->event.count++;
        buffer_append(&p->file.properties, &categories, sizeof categories);
    }
    if (is(property->name, "UID"))
        p->event.uid = property->value;
    if (!decides_times(property->name) || *property->value == '\0') /* some publishers write an empty RRULE */
        return;
    p->event.is_override |= is(property->name, "RECURRENCE-ID");
    p->event.is_cancelled |= is(property->name, "STATUS") && is(property->value, "CANCELLED");
    p->event.count++;
    buffer_append(&p->file.properties, property, sizeof *property);
}

static void take_observance_property(struct parser *p, const struct ics_property *property)
{
    p->observance.count++;
    buffer_append(&p->file.properties, property, sizeof *property);
}

static enum status take_property(struct parser *p, const struct ics_property *property)
{
    const bool is_begin = property->value != NULL && is(property->name, "BEGIN");
    if (p->depth == 0 && !(is_begin && is(property->value, "VCALENDAR")))
        return error_set(p->err, STATUS_MALFORMED, "%u: this line is outside of BEGIN:VCALENDAR and END:VCALENDAR",
                         property->line);
    if (property->value == NULL && decides_times(property->name))
        return error_set(p->err, STATUS_MALFORMED, "%u: %s needs a colon directly before its value", property->line,
                         property->name);
    if (property->value == NULL)
        ics_tally_add(&p->file.other_lines, property->line);
    else if (is_begin)
        return begin_component(p, property);
    else if (is(property->name, "END"))
        return end_component(p, property);
    else if (is(p->open[p->depth - 1], "VEVENT"))
        take_event_property(p, property);
    else if (is_observance(p, p->depth - 1))
        take_observance_property(p, property);
    else if (is_observance(p, p->depth) && is(property->name, "TZID"))
        p->tzid = unescape(p->file.text + (property->value - p->file.text));
    else if (p->depth == 1 && is(property->name, "METHOD"))
        p->is_cancellation = is(property->value, "CANCEL");
    else if (p->depth == 1 && is(property->name, "X-WR-TIMEZONE"))
        p->file.timezone = property->value;
    return STATUS_OK;
}

static enum status parse_lines(struct parser *p, size_t size)
{
    char *at = p->file.text, *end = at + size;
    uint32_t line = 0;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && *at != '\0') {
        const uint32_t first_line = line + 1;
        char *text = take_line(&at, &line);
        if (*text == '\0')
            continue;
        const struct ics_property property = split_line(text, first_line);
        status = take_property(p, &property);
    }
    if (status != STATUS_OK)
        return status;
    if (at != end)
        return error_set(p->err, STATUS_MALFORMED, "%u: the file has a zero byte", line);
    if (p->depth > 0)
        return error_set(p->err, STATUS_MALFORMED, "%u: the file ends before END:%.40s; it is incomplete", line,
                         p->open[p->depth - 1]);
    if (p->file.events.failed || p->file.observances.failed || p->file.properties.failed)
        return error_no_memory(p->err);
    return STATUS_OK;
}

enum status ics_file_parse(struct bytes text, struct ics_file *ret, struct error *err)
{
    struct parser p = {.file.text = malloc(text.size + 1), .err = err};
    if (p.file.text == NULL)
        return error_no_memory(err);
    memcpy(p.file.text, text.data, text.size);
    p.file.text[text.size] = '\0';
    buffer_init(&p.file.events, SIZE_MAX); /* the size of the text bounds all three */
    buffer_init(&p.file.observances, SIZE_MAX);
    buffer_init(&p.file.properties, SIZE_MAX);
    enum status status = parse_lines(&p, text.size);
    if (status == STATUS_OK)
        *ret = p.file;
    else
        ics_file_deinit(&p.file);
    return status;
}

void ics_file_deinit(struct ics_file *file)
{
    free(file->text);
    buffer_deinit(&file->events);
    buffer_deinit(&file->observances);
    buffer_deinit(&file->properties);
}

const struct ics_property *ics_find(const struct ics_file *file, const struct ics_event *event, const char *name,
                                    const struct ics_property *after)
{
    const struct ics_property *all = (const void *)file->properties.data;
    for (size_t i = after != NULL ? (size_t)(after - all) + 1 : event->first; i < event->first + event->count; i++)
        if (is(all[i].name, name))
            return &all[i];
    return NULL;
}
