/* See executor_levels.h. The options have no flag for this, because an agent that still runs during an upgrade loads
 * the new plugin, and refuses a plugin with unknown flags. */
#include "model/executor_levels.h"

#include <string.h>

#include <chronos/secret_reference.h>

#include "lib/base/json_get.h"
#include "state/level.h"

#define NEEDS_LEVEL_9 "needs feature level 9; upgrade all nodes"

/* Returns "" for a value whose text is not known before the run. */
static const char *known_text(const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value);
    return text == NULL || text_has_secret(text) ? "" : text;
}

static bool has_named_volume(const cJSON *volumes)
{
    const cJSON *volume;
    cJSON_ArrayForEach(volume, volumes) {
        const char first = known_text(volume)[0];
        if (first != '\0' && first != '/')
            return true;
    }
    return false;
}

static void check_container(const cJSON *config, plugin_problem_report report, void *arg)
{
    if (json_get_given(config, "start") != NULL)
        report(arg, "/start", NEEDS_LEVEL_9);
    if (strchr(known_text(json_get(config, "exec")), '/') != NULL)
        report(arg, "/exec", "a Compose service " NEEDS_LEVEL_9);
    if (has_named_volume(json_get(config, "volumes")))
        report(arg, "/volumes", "a named volume " NEEDS_LEVEL_9);
}

void executor_check_level(const char *executor, const cJSON *config, uint32_t level, plugin_problem_report report,
                          void *arg)
{
    if (level >= LEVEL_ALERTS)
        return;

    if (strcmp(executor, "container") == 0)
        check_container(config, report, arg);
    if (strcmp(executor, "smtp") == 0 && json_get_given(config, "subject") != NULL)
        report(arg, "/subject", "an e-mail from a job " NEEDS_LEVEL_9);
}
