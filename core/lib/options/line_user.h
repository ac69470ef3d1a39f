/* The job of a crontab line for another user has `user`, and a tag with the same value. If the job belongs to chronos
 * --jobs, which the caller checks, it inherits nothing and needs no `allowed_users`. Pure. */
#ifndef CHRONOS_LIB_OPTIONS_LINE_USER_H
#define CHRONOS_LIB_OPTIONS_LINE_USER_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

#define LINE_USER_TAG "chronos/user"
/* With this tag, such a job does inherit the environment, as a line of BusyBox's crond does. */
#define LINE_ENVIRONMENT_TAG "chronos/environment"
#define LINE_ENVIRONMENT_VALUE "inherited"

struct chronos_param;

const char *line_user_of(const cJSON *tags, const cJSON *config); /* NULL: it is no such job */
bool line_user_keeps_environment(const cJSON *tags);
/* Marks this user in the parameters for the executor `shell`. Accepts NULL. */
void line_user_allow(const char *user, struct chronos_param *params, uint32_t count);

#endif
