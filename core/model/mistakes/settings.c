/* Checks for settings that mean something else than in other tools, or that a default cancels. */
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/options/secret_text.h"
#include "model/mistakes/checks.h"

enum { MINUTE_MS = 60 * 1000, RETRY_INTERVAL_MAX_MS = 7 * 24 * 60 * MINUTE_MS };

static void write_duration(const char *field, int64_t ms, struct mistake *out)
{
    char text[DURATION_TEXT_SIZE];
    duration_format(ms, text);
    buffer_appendf(&out->fix, "%s: %s", field, text);
}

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

bool finds_backoff_capped(const struct review *review, struct mistake *out)
{
    const struct job_retry *retry = &review->job->spec->retry;
    const bool should_grow = retry->max_attempts > 2 && retry->multiplier_thousandths > 1000;
    if (!should_grow || retry->max_interval_ms > retry->initial_interval_ms)
        return false;

    /* A stored or exported job has both fields, so there only another multiplier than the default shows intent. */
    const cJSON *policy = json_get(review->job->input, "retry_policy");
    const bool lacks_limit =
        json_get_given(policy, "multiplier") != NULL && json_get_given(policy, "max_interval") == NULL;
    if (!lacks_limit && retry->multiplier_thousandths == review->job->default_multiplier_thousandths)
        return false;

    int64_t last_ms = retry->initial_interval_ms;
    for (uint32_t attempt = 2; attempt < retry->max_attempts && last_ms < RETRY_INTERVAL_MAX_MS; attempt++)
        last_ms = last_ms * retry->multiplier_thousandths / 1000;
    write_duration("max_interval", last_ms < RETRY_INTERVAL_MAX_MS ? last_ms : RETRY_INTERVAL_MAX_MS, out);
    return true;
}

bool finds_timeout_before_grace(const struct review *review, struct mistake *out)
{
    const struct job_spec *spec = review->job->spec;
    if (spec->rules.ping_grace_ms <= spec->timeout_ms || spec->timeout_ms != review->job->default_timeout_ms)
        return false;

    char timeout[DURATION_TEXT_SIZE];
    duration_format(spec->timeout_ms, timeout);
    buffer_appendf(&out->subject, "the timeout of %s", timeout);
    write_duration("timeout", spec->rules.ping_grace_ms, out);
    return true;
}

bool finds_form_as_text(const struct review *review, struct mistake *out)
{
    (void)out;
    const char *body = json_get_text(review->config, "body");
    const size_t name_size = strcspn(body, "= \t\n{<\"");
    if (name_size == 0 || body[name_size] != '=')
        return false;
    if (cJSON_GetObjectItem(json_get(review->config, "headers"), "Content-Type") != NULL) /* in any case of letters */
        return false;

    auto_buffer struct buffer shown = {.limit = JOB_DOCUMENT_MAX};
    (void)secret_text_mask(body, SECRET_IN_CONTENT, &shown);
    if (shown.failed != STATUS_OK)
        return false;

    /* Log lines and metrics have "=" too, but they are separated by spaces or newlines. */
    const char *blank = strpbrk(shown.data, " \n");
    return blank == NULL || strchr(blank, '=') == NULL || strchr(shown.data, '&') != NULL;
}

/* Writes 1 for each template and reference, because that is valid both within a string and as a value. */
static void fill_placeholders(const char *body, struct buffer *out)
{
    while (*body != '\0') {
        const bool is_template = strncmp(body, "{{", 2) == 0;
        if (!is_template && strncmp(body, "${", 2) != 0) {
            buffer_append_char(out, *body++);
            continue;
        }

        buffer_append_char(out, '1');
        body += strcspn(body, "}");
        body += strnlen(body, is_template ? 2 : 1);
    }
}

bool finds_invalid_json(const struct review *review, struct mistake *out)
{
    (void)out;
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
    fill_placeholders(body, &text);
    if (text.failed != STATUS_OK)
        return false;

    auto_json cJSON *json = NULL;
    struct error ignored; /* its message can quote the body */
    return json_parse_request(text.data, text.size, &json, &ignored) == STATUS_MALFORMED;
}
