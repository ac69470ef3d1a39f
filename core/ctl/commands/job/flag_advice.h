/* Advice names settings as a file has them. A user who has typed flags needs flags. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_FLAG_ADVICE_H
#define CHRONOS_CTL_COMMANDS_JOB_FLAG_ADVICE_H

#include <cjson/cJSON.h>

struct buffer;
struct invocation;

/* As show_warnings, for the response to a job that came from flags. `prefix` may be NULL. */
void show_warnings_as_flags(const char *prefix, const cJSON *response);
/* Appends the message of an error that has `advice`. */
void append_refusal_as_flags(const cJSON *error, struct buffer *out);

/* Warns if --user has set an option of the saved job that does not choose its system user. `prefix` may be NULL. */
void warn_of_user_flag(struct invocation *invocation, const char *prefix, const cJSON *job);

#endif
