#include "agent/supervisor/session.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static enum status status_of(int failed, const char *why, struct error *err)
{
    if (failed == 0)
        return STATUS_OK;
    return error_set(err, failed == EACCES ? STATUS_FORBIDDEN : STATUS_IO, "%s", why);
}

enum status session_load(const char *service, struct error *err)
{
    char why[PAM_SESSION_WHY_SIZE];
    const int failed = pam_session_load(service, why);
    return status_of(failed, why, err);
}

enum status session_open(const char *service, const char *user, enum session_depth depth, struct error *err)
{
    char why[PAM_SESSION_WHY_SIZE];
    const int failed = pam_session_open(service, user, depth, why);
    return status_of(failed, why, err);
}

enum status session_export_groups(struct error *err)
{
    const gid_t *groups = NULL;
    const size_t count = pam_session_groups(&groups);

    char numbers[PAM_SESSION_GROUPS_MAX * sizeof "4294967295 "] = "";
    size_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += (size_t)snprintf(numbers + size, sizeof numbers - size, "%u ", (unsigned)groups[i]);

    return setenv(PAM_SESSION_GROUPS_VARIABLE, numbers, 1) == 0 ? STATUS_OK : error_no_memory(err);
}
