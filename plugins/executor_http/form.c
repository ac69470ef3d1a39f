#include "form.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>

#include "short_forms.h"

enum {
    /* Slack: characters of a header and of a section's text. */
    SLACK_HEADER_MAX = 150,
    SLACK_SECTION_MAX = 3000,
    /* Of all sections. Slack answers msg_blocks_too_long from about 11,000 characters of all blocks, which it does not
     * document. Header, link and the notice of a cut need less than 1,000. So much text never fills Slack's 50 blocks.
     */
    SLACK_TEXT_MAX = 9000,
    TEAMS_BYTES_MAX = 20000, /* Teams refuses 28 KB, and may write the card longer than we do */
};

/* ---- JSON ---- */

static bool needs_escape(char c)
{
    return (unsigned char)c < 0x20 || c == '"' || c == '\\';
}

/* The bytes that put_text writes. */
static size_t escaped_size(const char *text, size_t size)
{
    size_t sum = 0;

    for (size_t i = 0; i < size; i++) {
        sum += needs_escape(text[i]) ? strlen("\\u0000") : 1;
    }
    return sum;
}

static void put_char(FILE *out, char c)
{
    if (needs_escape(c)) {
        (void)fprintf(out, "\\u%04x", (unsigned)(unsigned char)c);
    } else {
        (void)fputc(c, out);
    }
}

void form_put_text(FILE *out, const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        put_char(out, text[i]);
    }
}

static void put_member(FILE *out, const char *name, const char *value)
{
    (void)fprintf(out, "\"%s\":\"", name);
    form_put_text(out, value, strlen(value));
    (void)fputc('"', out);
}

static size_t line_size(const char *text)
{
    size_t size = strcspn(text, "\n");

    return text[size] == '\n' ? size + 1 : size;
}

/* Cuts at `max` bytes, which are never fewer than `max` characters, and not within a character. */
static size_t cut(const char *text, size_t max)
{
    size_t size = strlen(text);

    if (size > max) {
        for (size = max; size > 0 && ((unsigned char)text[size] & 0xc0) == 0x80; size--) {
        }
    }
    return size;
}

/* ---- Events ---- */

/* The items of one event: they begin with the key "event". */
struct event {
    const struct chronos_kv *items;
    uint64_t count;
};

static const char *key_of(const struct chronos_kv *item)
{
    return (const char *)item->key.data;
}

static const char *value_of(const struct event *event, const char *key)
{
    for (uint64_t i = 0; i < event->count; i++) {
        if (strcmp(key_of(&event->items[i]), key) == 0) {
            return (const char *)event->items[i].value.data;
        }
    }
    return "";
}

/* The event at or after `*at`, which then is behind it. False: there is none. */
static bool next_event(const struct chronos_run *run, uint64_t *at, struct event *ret)
{
    uint64_t begin = *at, end;

    while (begin < run->n_context && strcmp(key_of(&run->context[begin]), "event") != 0) {
        begin++;
    }
    for (end = begin + 1; end < run->n_context && strcmp(key_of(&run->context[end]), "event") != 0; end++) {
    }
    *at = end;
    *ret = (struct event){.items = run->context + begin, .count = end - begin};
    return begin < run->n_context;
}

/* The most serious event that has a link to its run. False: there is none. */
static bool find_link(const struct chronos_run *run, struct event *ret)
{
    for (uint64_t at = 0; next_event(run, &at, ret);) {
        if (value_of(ret, "url")[0] != '\0') {
            return true;
        }
    }
    return false;
}

/* ---- Slack: https://docs.slack.dev/reference/block-kit/blocks ---- */

/* In mrkdwn, signs such as * and _ in a job's error would format it, and nothing escapes them. */
#define SLACK_SECTION ",{\"type\":\"section\",\"text\":{\"type\":\"plain_text\",\"emoji\":false,\"text\":\""
#define SLACK_LINK ",{\"type\":\"section\",\"text\":{\"type\":\"mrkdwn\",\"verbatim\":true,\"text\":\"<"

/* Slack reads <!channel> and <URL|text> in what a job's error may contain. */
static const char *slack_escape(char c)
{
    return c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : NULL;
}

static size_t slack_size(const char *text, size_t size)
{
    size_t sum = 0;

    for (size_t i = 0; i < size; i++) {
        const char *escaped = slack_escape(text[i]);
        sum += escaped == NULL ? 1 : strlen(escaped);
    }
    return sum;
}

static void put_slack(FILE *out, const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        const char *escaped = slack_escape(text[i]);
        if (escaped != NULL) {
            (void)fputs(escaped, out);
        } else {
            put_char(out, text[i]);
        }
    }
}

/* As many whole lines as fit into a section and into the `room` that is left of the message. A line that no section
 * holds is cut into pieces. 0: the message is full. */
static size_t section_size(const char *text, size_t room)
{
    size_t max = room < SLACK_SECTION_MAX ? room : SLACK_SECTION_MAX, size = 0, line;

    while ((line = line_size(text + size)) > 0 && slack_size(text, size + line) <= max) {
        size += line;
    }
    if (size == 0 && slack_size(text, line) > SLACK_SECTION_MAX) {
        size = cut(text, SLACK_SECTION_MAX / sizeof("&amp;"));
    }
    return slack_size(text, size) <= max ? size : 0;
}

/* Plain text shows a URL without a link. */
static void write_slack_link(FILE *out, const struct chronos_run *run)
{
    struct event event;

    if (find_link(run, &event)) {
        (void)fputs(SLACK_LINK, out);
        put_slack(out, value_of(&event, "url"), strlen(value_of(&event, "url")));
        (void)fputs("|Open ", out);
        put_slack(out, value_of(&event, "job"), strlen(value_of(&event, "job")));
        (void)fputs(" in Chronos>\"}}", out);
    }
}

static void write_slack(FILE *out, const struct notification *notification)
{
    const struct chronos_run *run = notification->run;
    const char *subject = notification->subject, *text = notification->text;

    (void)fputs("{\"mrkdwn\":false,\"text\":\"", out);
    put_slack(out, subject, strlen(subject));
    (void)fputs("\",\"blocks\":[{\"type\":\"header\",\"text\":{\"type\":\"plain_text\",\"emoji\":false,\"text\":\"",
                out);
    form_put_text(out, subject, cut(subject, SLACK_HEADER_MAX));
    (void)fputs("\"}}", out);
    for (size_t size, room = SLACK_TEXT_MAX; (size = section_size(text, room)) > 0; text += size) {
        (void)fputs(SLACK_SECTION, out);
        put_slack(out, text, size);
        (void)fputs("\"}}", out);
        room -= slack_size(text, size);
    }
    if (*text != '\0') {
        (void)fputs(SLACK_SECTION "The rest is too long for Slack.\"}}", out);
    }
    write_slack_link(out, run);
    (void)fputs("]}", out);
    (void)fputc('\0', out);
}

/* ---- Teams: https://adaptivecards.io/explorer/ ---- */

#define TEAMS_CAVEAT                                                                                                   \
    "Teams has accepted the request; its workflow posts the card later. If no card appears, "                          \
    "look at the run history of the workflow.\n"

static void write_teams_link(FILE *out, const struct chronos_run *run)
{
    struct event event;

    if (find_link(run, &event)) {
        (void)fputs(",\"actions\":[{\"type\":\"Action.OpenUrl\",\"title\":\"Open ", out);
        form_put_text(out, value_of(&event, "job"), strlen(value_of(&event, "job")));
        (void)fputs(" in Chronos\",", out);
        put_member(out, "url", value_of(&event, "url"));
        (void)fputs("}]", out);
    }
}

/* A RichTextBlock shows text as it is; a TextBlock would read Markdown in a job's error. */
static void write_teams(FILE *out, const struct notification *notification)
{
    const struct chronos_run *run = notification->run;
    const char *subject = notification->subject, *text = notification->text;

    const char *spacing = "Medium";

    (void)fputs("{\"type\":\"message\",\"attachments\":[{\"contentType\":\"application/vnd.microsoft.card.adaptive\","
                "\"contentUrl\":null,\"content\":{\"$schema\":\"http://adaptivecards.io/schemas/adaptive-card.json\","
                "\"type\":\"AdaptiveCard\",\"version\":\"1.4\",",
                out);
    put_member(out, "fallbackText", subject);
    write_teams_link(out, run);
    (void)fputs(",\"body\":[{\"type\":\"RichTextBlock\",\"inlines\":[{\"type\":\"TextRun\",\"size\":\"Medium\","
                "\"weight\":\"Bolder\",",
                out);
    put_member(out, "text", subject);
    (void)fputs("}]}", out);
    for (size_t size; (size = line_size(text)) > 0; text += size) {
        bool is_full = ftell(out) + (long)escaped_size(text, size) > TEAMS_BYTES_MAX;
        if (size == 1 && !is_full) { /* an empty line: more space before the next one */
            spacing = "Medium";
            continue;
        }
        (void)fprintf(out, ",{\"type\":\"RichTextBlock\",\"spacing\":\"%s\",\"inlines\":[\"", spacing);
        spacing = "None";
        if (is_full) {
            (void)fputs("The rest is too long for Teams.\"]}", out);
            break;
        }
        form_put_text(out, text, text[size - 1] == '\n' ? size - 1 : size);
        (void)fputs("\"]}", out);
    }
    (void)fputs("]}}]}", out);
    (void)fputc('\0', out);
}

/* ---- PagerDuty: https://developer.pagerduty.com/docs/events-api-v2/trigger-events/ ---- */

static bool is_kind(const struct event *event, const char *kind)
{
    return strcmp(value_of(event, "event"), kind) == 0;
}

static bool closes_alert(const struct event *event)
{
    return is_kind(event, "recovered") || is_kind(event, "deleted") || is_kind(event, "hosts_back");
}

/* All events of a job have one alert, so that one recovery resolves whatever opened it. */
static const char *alert_key(const struct event *event)
{
    const char *key = value_of(event, "alert_key");

    return key[0] != '\0' ? key : value_of(event, "job");
}

/* Events come in the order of their weight, not of their time. Of two at the same time a deletion is the later one;
 * otherwise the heavier one counts as later. */
static bool is_later(const struct event *event, const struct event *other)
{
    int order = strcmp(value_of(event, "at"), value_of(other, "at"));

    if (order == 0) {
        order = (int)is_kind(event, "deleted") - (int)is_kind(other, "deleted");
    }
    return order != 0 ? order > 0 : event->items < other->items;
}

/* True if the message has a later event of that alert, which then decides about it. */
static bool is_outdated(const struct chronos_run *run, const struct event *event)
{
    struct event other;

    for (uint64_t at = 0; next_event(run, &at, &other);) {
        if (strcmp(alert_key(&other), alert_key(event)) == 0 && is_later(&other, event)) {
            return true;
        }
    }
    return false;
}

/* The id of the notifier keeps alerts of clusters apart that use one routing key. */
static void write_head(FILE *out, const struct chronos_run *run, const char *routing_key, const char *action,
                       const char *name)
{
    (void)fputc('{', out);
    put_member(out, "routing_key", routing_key);
    (void)fputc(',', out);
    put_member(out, "event_action", action);
    (void)fprintf(out, ",\"dedup_key\":\"%s:", run->job_id);
    form_put_text(out, name, strlen(name));
    (void)fputc('"', out);
}

static void write_resolve(FILE *out, const struct chronos_run *run, const char *routing_key, const char *name)
{
    write_head(out, run, routing_key, "resolve", name);
    (void)fputc('}', out);
    (void)fputc('\0', out);
}

static void write_alert(FILE *out, const struct event *event)
{
    const char *severity = value_of(event, "severity");

    if (value_of(event, "url")[0] != '\0') {
        (void)fputs(",\"links\":[{\"text\":\"Open in Chronos\",", out);
        put_member(out, "href", value_of(event, "url"));
        (void)fputs("}]", out);
    }
    (void)fputs(",\"client\":\"Chronos\",\"payload\":{", out);
    put_member(out, "summary", value_of(event, "summary"));
    (void)fputc(',', out);
    put_member(out, "source", value_of(event, "job"));
    (void)fputc(',', out);
    put_member(out, "severity", severity[0] != '\0' ? severity : "error");
    (void)fputc(',', out);
    put_member(out, "timestamp", value_of(event, "at"));
    (void)fputc(',', out);
    put_member(out, "class", value_of(event, "event"));
    (void)fputs(",\"custom_details\":{", out);
    for (uint64_t i = 0; i < event->count; i++) {
        if (strcmp(key_of(&event->items[i]), "severity") == 0) {
            continue;
        }
        (void)fputs(i > 0 ? "," : "", out);
        put_member(out, key_of(&event->items[i]), (const char *)event->items[i].value.data);
    }
    (void)fputs("}}}", out);
}

/* The alert for events that the message does not list. Below feature level 3 nothing else tells of them, and alerts
 * have the name of their job as key. So only a message with such keys opens it, and the end of such an alert resolves
 * it. */
static void write_rest(FILE *out, const struct chronos_run *run, const char *routing_key)
{
    const char *total_text = plugin_context_get(run, "total");
    unsigned long total = total_text == NULL ? 0 : strtoul(total_text, NULL, 10), listed = 0;
    bool has_name_as_key = false, closes_one = false;
    struct event event;

    for (uint64_t at = 0; next_event(run, &at, &event); listed++) {
        if (strcmp(alert_key(&event), value_of(&event, "job")) == 0) {
            has_name_as_key = true;
            closes_one = closes_one || (closes_alert(&event) && !is_outdated(run, &event));
        }
    }
    if (total > listed && has_name_as_key) {
        write_head(out, run, routing_key, "trigger", "more");
        (void)fprintf(out,
                      ",\"client\":\"Chronos\",\"payload\":{\"summary\":\"%lu more events of jobs have no alert of "
                      "their own\",\"source\":\"Chronos\",\"severity\":\"error\"}}",
                      total - listed);
        (void)fputc('\0', out);
    } else if (closes_one) {
        write_resolve(out, run, routing_key, "more");
    }
}

static void write_pagerduty(FILE *out, const struct notification *notification)
{
    const struct chronos_run *run = notification->run;
    const char *routing_key = notification->address;
    struct event event;

    for (uint64_t at = 0; next_event(run, &at, &event);) {
        if (is_outdated(run, &event)) {
            continue;
        }
        /* A lost crontab line, a move or a repeated start. Notifiers get these without asking for the event, and no
         * later event would resolve the alert. */
        const bool is_notice = is_kind(&event, "unusual") && value_of(&event, "reason")[0] != '\0';

        if (!closes_alert(&event)) {
            write_head(out, run, routing_key, "trigger", alert_key(&event));
            write_alert(out, &event);
            (void)fputc('\0', out);
        }
        if (closes_alert(&event) || is_notice) {
            write_resolve(out, run, routing_key, alert_key(&event));
        }
    }
    write_rest(out, run, routing_key);
}

/* ---- All forms ---- */

static void write_json(FILE *out, const struct notification *notification)
{
    (void)fputs(notification->json, out);
    (void)fputc('\0', out);
}

#define FORM_ROW(symbol, name, writer, caveat) {name, writer, caveat},
static const struct {
    const char *name;
    void (*write)(FILE *out, const struct notification *notification);
    const char *caveat;
} forms[FORM_COUNT] = {{"none", write_json, NULL}, FORM_TABLE(FORM_ROW)};

bool form_read(const char *name, enum form *ret)
{
    for (int form = 0; form < FORM_COUNT; form++) {
        if (strcmp(forms[form].name, name) == 0) {
            *ret = (enum form)form;
            return true;
        }
    }
    return false;
}

const char *form_caveat(enum form form)
{
    return forms[form].caveat;
}

/* Bytes that a chat always shows of a first line, with room for the count. 0: the form cuts nothing. */
static size_t names_max(enum form form)
{
    if (form == FORM_DISCORD) {
        return 1300;
    }
    if (form == FORM_TEAMS) {
        return 15000;
    }
    return form == FORM_SLACK || form == FORM_TELEGRAM || form == FORM_NTFY ? 2900 : 0;
}

static bool is_first_mention(const struct chronos_run *run, size_t index)
{
    const struct chronos_kv *item = &run->context[index];

    if (strcmp(key_of(item), "job") != 0) {
        return false;
    }
    for (const struct chronos_kv *other = run->context; other < item; other++) {
        if (strcmp(key_of(other), "job") == 0 && strcmp(other->value.data, item->value.data) == 0) {
            return false;
        }
    }
    return true;
}

/* A chat cuts the end of a long text, and no later message repeats it. So the names of the jobs come first. Free the
 * result. NULL: the text stays as it is. */
static char *put_names_first(enum form form, const struct chronos_run *run, const char *text)
{
    enum { SHORT_TEXT_BYTES = 1000, FRAME_BYTES = 64 };
    const size_t max = names_max(form), text_size = strlen(text);

    if (max == 0 || text_size <= SHORT_TEXT_BYTES) {
        return NULL;
    }
    char *whole = malloc(max + FRAME_BYTES + text_size);
    if (whole == NULL) {
        return NULL;
    }

    char *end = whole;
    unsigned named = 0, left_out = 0;
    for (size_t i = 0; i < run->n_context; i++) {
        if (!is_first_mention(run, i)) {
            continue;
        }
        const char *name = run->context[i].value.data;
        if ((size_t)(end - whole) + strlen(name) > max) {
            left_out++;
            continue;
        }
        end = stpcpy(stpcpy(end, named == 0 ? "About: " : ", "), name);
        named++;
    }
    if (named < 2) {
        free(whole);
        return NULL;
    }

    if (left_out > 0) {
        end += snprintf(end, FRAME_BYTES / 2, " and %u more", left_out);
    }
    (void)stpcpy(stpcpy(end, "\n\n"), text);
    return whole;
}

int32_t form_write(enum form form, const struct chronos_run *run, const char *address, char **ret, size_t *ret_size,
                   struct chronos_error *err)
{
    const char *subject = plugin_context_get(run, "subject"), *text = plugin_context_get(run, "text"),
               *json = plugin_context_get(run, "json");

    if (subject == NULL || text == NULL || json == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "form: only notifications have one; give this job a body");
    }
    *ret = NULL;
    FILE *out = open_memstream(ret, ret_size);
    if (out == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
    }
    char *with_names = put_names_first(form, run, text);
    forms[form].write(out, &(struct notification){run, subject, with_names != NULL ? with_names : text, json, address});
    free(with_names);
    bool failed = ferror(out) != 0;
    failed = fclose(out) != 0 || failed;
    if (failed) {
        free(*ret);
        *ret = NULL;
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
    }
    return CHRONOS_OK;
}
