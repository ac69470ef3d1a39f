/* How messages name a user in `chronos-setup allow-user`. The node and the shell executor both write that command.
 * Pure, and without a library. */
#ifndef PLUGINS_AS_CRON_CONSENT_NAMES_H
#define PLUGINS_AS_CRON_CONSENT_NAMES_H

#include <stdbool.h>
#include <string.h>

/* Returns whether root can paste the name into a shell without quotes. Names come from jobs and crontabs. */
static inline bool consent_name_is_plain(const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@";
    if (name[0] == '\0' || name[0] == '-') {
        return false;
    }
    return name[strspn(name, plain)] == '\0';
}

/* Returns the jobs' user of a node whose launcher has set JOBS_USER to `announced`. For NULL or "", this is the user
 * that `chronos-setup jobs-user` would give it. */
static inline const char *consent_jobs_user(const char *announced)
{
    return announced != NULL && announced[0] != '\0' ? announced : "chronos-jobs";
}

/* Returns whether a consent for `user` covers all jobs without a user, so that it needs no --inherited. */
static inline bool consent_is_for_jobs_user(const char *user, const char *announced)
{
    return strcmp(user, consent_jobs_user(announced)) == 0;
}

#endif
