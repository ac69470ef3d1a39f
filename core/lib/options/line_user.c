#include "lib/options/line_user.h"

#include <string.h>

#include <chronos/plugin.h>

#include "lib/base/json_get.h"

const char *line_user_of(const cJSON *tags, const cJSON *config)
{
    const char *user = json_get_string(tags, LINE_USER_TAG);
    return user != NULL && json_has_string(config, "user", user) ? user : NULL;
}

bool line_user_keeps_environment(const cJSON *tags)
{
    return json_has_string(tags, LINE_ENVIRONMENT_TAG, LINE_ENVIRONMENT_VALUE);
}

/* The value is compared, because a reference or an override may have replaced it. */
void line_user_allow(const char *user, struct chronos_param *params, uint32_t count)
{
    for (uint32_t i = 0; user != NULL && i < count; i++)
        if (strcmp(params[i].name, "user") == 0 && strcmp(params[i].value.data, user) == 0)
            params[i].name = "$user"; /* see plugins/executor_shell/run_as.h */
}
