/* The option of a job's config that names its system user. */
#ifndef CHRONOS_LIB_BASE_JOBS_USER_OPTION_H
#define CHRONOS_LIB_BASE_JOBS_USER_OPTION_H

#include <string.h>

/* For an executor that is a program. Its own options cannot have a hyphen, so `user` stays free for them. */
#define RUN_AS_OPTION "run-as"

static inline const char *user_option_of(const char *executor)
{
    return strcmp(executor, "shell") == 0 ? "user" : RUN_AS_OPTION;
}

#endif
