/* Reads the field `health.shown` of a job. */
#include "ctl/commands/job/shown.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"

static enum cell_style style_of(const cJSON *shown)
{
    if (json_has_string(shown, "tone", "good"))
        return CELL_GOOD;
    if (json_has_string(shown, "tone", "bad"))
        return CELL_BAD;
    return json_has_string(shown, "tone", "neutral") ? CELL_FAINT : CELL_BUSY;
}

struct shown_health shown_health_of(const cJSON *health, bool is_for_people)
{
    const cJSON *shown = json_get(health, "shown");
    const bool will_not_run =
        json_has_string(shown, "state", "cannot_start") || json_has_string(shown, "state", "ended");
    const bool is_refined = shown != NULL && (is_for_people || will_not_run);
    const cJSON *source = is_refined ? shown : health;
    const char *state = json_get_text(source, "state");
    struct shown_health result = {.reason = json_get_text(source, "reason")};

    const int64_t problems = json_get_int(shown, "problems", 0);
    if (problems > 0 && !is_refined)
        (void)snprintf(result.word, sizeof result.word, "ok, %" PRId64 " problem%s", problems,
                       problems == 1 ? "" : "s");
    else if (json_has_string(shown, "state", "warning") && !is_refined)
        (void)snprintf(result.word, sizeof result.word, "ok, warning");
    else
        (void)snprintf(result.word, sizeof result.word, "%s", state);
    result.style = is_refined ? style_of(shown) : show_status_style(result.word);

    if (is_for_people && strcmp(state, "held") == 0)
        (void)snprintf(result.word, sizeof result.word, "cannot run");
    if (is_for_people && json_has_true(shown, "at_risk"))
        (void)snprintf(result.word, sizeof result.word, "at risk");

    char *gap = strchr(result.word, '_');
    if (gap != NULL && is_for_people)
        *gap = ' ';
    return result;
}

const char *shown_activity_of(const cJSON *job)
{
    return json_get_string(json_get(json_get(job, "health"), "shown"), "activity");
}
