/* Checks for settings that mean something else than in other tools. */
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/options/secret_text.h"
#include "model/mistakes/checks.h"

enum { MINUTE_MS = 60 * 1000 };

bool finds_cpu_is_time(const struct review *review, struct mistake *out)
{
    char *unit = NULL;
    const long minutes = strtol(json_get_text(json_get(review->config, "limits"), "cpu"), &unit, 10);
    if (strcmp(unit, "m") != 0 || minutes < 50)
        return false;

    /* Millicores are round decimal numbers. As a time, such a number makes sense only within the timeout. */
    const int64_t timeout_ms = review->job->spec->timeout_ms;
    const bool exceeds_timeout = minutes > (timeout_ms > 0 ? timeout_ms : review->job->default_timeout_ms) / MINUTE_MS;
    const bool is_unusual_time = minutes >= 100 && minutes % 30 != 0;
    if (minutes % 25 != 0 || !(exceeds_timeout || is_unusual_time))
        return false;

    buffer_appendf(&out->subject, "%ldm means %ld minutes", minutes, minutes);
    return true;
}

/* Whether the placeholder gives a text that is no value of JSON without quotes. */
static bool gives_text(const char *placeholder)
{
    const char *name = placeholder + 2 + strspn(placeholder + 2, " ");
    return strncmp(name, ".ScheduledTime", 14) == 0 || strncmp(name, ".JobID", 6) == 0 ||
           strncmp(name, ".ExecutionID", 12) == 0 || strncmp(name, ".Original", 9) == 0 ||
           strncmp(name, ".Previous", 9) == 0;
}

/* Writes 1 for each template and reference, because that is valid both within a string and as a value. Returns whether
 * one stands outside of a string, where its value can also be several members. A placeholder that lacks
 * its quotes becomes x, and gets its correction. */
static bool fill_placeholders(const char *body, struct buffer *out, struct mistake *mistake)
{
    bool is_in_string = false, has_bare_one = false;
    while (*body != '\0') {
        const bool is_template = strncmp(body, "{{", 2) == 0;
        if (!is_template && strncmp(body, "${", 2) != 0) {
            const size_t size = strnlen(body, *body == '\\' ? 2 : 1);
            is_in_string ^= *body == '"';
            buffer_append(out, body, size);
            body += size;
            continue;
        }

        const bool lacks_quotes = is_template && !is_in_string && gives_text(body);
        if (lacks_quotes) {
            mistake->remedy = "put each placeholder for a text in quotes, as in";
            mistake->general_fix = "\"{{.ScheduledTime}}\"";
        }
        has_bare_one |= !is_in_string && !lacks_quotes;
        buffer_append_char(out, lacks_quotes ? 'x' : '1');
        body += strcspn(body, "}");
        body += strnlen(body, is_template ? 2 : 1);
    }
    return has_bare_one;
}

/* "[ALERT] disk full" and "{ user { id } }" only begin like JSON, and a body can have one document in each line. */
static bool is_broken_json(const char *text)
{
    const char *first = text + strspn(text, "{[ \t\r\n");
    const bool has_bare_key = text[0] == '{' && first[script_name_size(first)] == ':' && strchr(first, '{') == NULL;
    if (*first != '"' && *first != '\'' && !has_bare_key)
        return false;

    auto_json cJSON *first_document = cJSON_ParseWithOpts(text, NULL, false);
    return first_document == NULL;
}

bool finds_invalid_json(const struct review *review, struct mistake *out)
{
    const char *body = json_get_text(review->config, "body");
    const char *type = cJSON_GetStringValue(cJSON_GetObjectItem(json_get(review->config, "headers"), "Content-Type"));
    body += strspn(body, " \t\r\n");
    const bool begins_as_json = body[0] == '[' || (body[0] == '{' && body[1] != '{');
    if (!begins_as_json || (type != NULL && strstr(type, "/json") == NULL))
        return false;

    auto_buffer struct buffer text = {.limit = SCRIPT_BYTES_MAX};
    const bool has_secret = secret_text_mask(body, SECRET_IN_CONTENT, &text);
    if (has_secret && review->job->is_blind)
        return false;

    buffer_clear(&text);
    const bool has_bare_placeholder = fill_placeholders(body, &text, out);
    if (text.failed != STATUS_OK)
        return false;

    if (review->needs_proof) {
        const bool is_unclear = strstr(body, "$${") != NULL || (has_bare_placeholder && strchr(body, '\'') == NULL);
        const bool is_stored = mistake_is_stored_option(review, "body", json_get(review->config, "body"));
        return !is_unclear && !is_stored && is_broken_json(text.data);
    }

    auto_json cJSON *json = NULL;
    struct error ignored; /* its message can quote the body */
    return json_parse_request(text.data, text.size, &json, &ignored) == STATUS_MALFORMED;
}
