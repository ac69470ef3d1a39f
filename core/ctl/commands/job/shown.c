/* Reads the field `health.shown` of a job. */
#include "ctl/commands/job/shown.h"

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

struct shown_health shown_health_of(const cJSON *health)
{
    const cJSON *shown = json_get(health, "shown");
    struct shown_health result = {.state = json_has_true(shown, "at_risk") ? "at_risk" : json_get_text(shown, "state"),
                                  .reason = json_get_text(shown, "reason"),
                                  .style = style_of(shown)};

    (void)snprintf(result.word, sizeof result.word, "%s",
                   strcmp(result.state, "held") == 0 ? "cannot run" : result.state);
    char *gap = strchr(result.word, '_');
    if (gap != NULL)
        *gap = ' ';
    return result;
}

const char *shown_activity_of(const cJSON *job)
{
    return json_get_string(json_get(json_get(job, "health"), "shown"), "activity");
}
