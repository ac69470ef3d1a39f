/* Advice names settings as a file has them. A user who has typed flags needs flags. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_FLAG_ADVICE_H
#define CHRONOS_CTL_COMMANDS_JOB_FLAG_ADVICE_H

#include <cjson/cJSON.h>

/* As show_warnings, for the response to a job that came from flags. `prefix` may be NULL. */
void show_warnings_as_flags(const char *prefix, const cJSON *response);

#endif
