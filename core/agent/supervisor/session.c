#include "agent/supervisor/session.h"

#include <errno.h>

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
