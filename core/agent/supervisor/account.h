/* The user of an attempt on a host. Call these functions before threads start. */
#ifndef CHRONOS_AGENT_SUPERVISOR_ACCOUNT_H
#define CHRONOS_AGENT_SUPERVISOR_ACCOUNT_H

#include <sys/types.h>

#include "agent/supervisor/supervisor.h"

struct account {
    char name[RUN_ASSIGNMENT_USER_SIZE]; /* "": the user of this process, which is not root and has no home */
    uid_t uid;
    gid_t gid;
    bool is_default;
};

/* `wanted`: a name or number; NULL: the default. FORBIDDEN or NOT_FOUND, with what the owner of the host can do. */
must_use enum status account_choose(const struct supervisor_host *host, const char *wanted, struct account *ret,
                                    struct error *err);
/* Makes this process that user for good, with its groups. */
must_use enum status account_become(const struct account *account, struct error *err);
/* Lets ${file:...} of the job read with the rights of that user, although this process may stay root. */
void account_guard_references(const struct account *account);

#endif
