#include "state/hosts/needs.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/jobs/file_pattern.h"
#include "state/rows/members.h"

static bool may_have(struct bytes names, const char *name)
{
    return texts_have(names, name) || texts_have(names, "..."); /* PROTOCOL_MORE_NAMES */
}

static bool is_number(const char *user)
{
    return user[strspn(user, "0123456789")] == '\0';
}

/* Only the host knows which name a number has. */
static bool may_have_user(struct bytes users, const char *user)
{
    for (const char *listed = NULL; (listed = texts_next(users, listed)) != NULL;)
        if (is_number(listed) != is_number(user))
            return true;
    return users.size == 0 || may_have(users, user);
}

static bool may_have_executor(const struct host_allows *host, const char *executor)
{
    const bool comes_with_shell = strcmp(executor, FILES_EXECUTOR) == 0;
    return may_have(host->executors, executor) || (comes_with_shell && may_have(host->executors, "shell"));
}

enum host_lack host_find_lack(const struct host_allows *host, const struct host_needs *needs)
{
    if (needs->unit != NULL && host->feature_level == 0) /* it has never connected */
        return HOST_LACKS_NOTHING;
    if (needs->unit != NULL)
        return may_have(host->units, needs->unit) ? HOST_LACKS_NOTHING : HOST_LACKS_UNIT;
    if (host->executors.size > 0 && !may_have_executor(host, needs->executor))
        return HOST_LACKS_EXECUTOR;
    return needs->user == NULL || may_have_user(host->users, needs->user) ? HOST_LACKS_NOTHING : HOST_LACKS_USER;
}

void host_lack_describe(enum host_lack lack, const struct host_needs *needs, char *out, size_t out_size)
{
    if (lack == HOST_LACKS_EXECUTOR)
        (void)snprintf(out, out_size, "no matching host has \"%s\" in its agent.yaml", needs->executor);
    else if (lack == HOST_LACKS_UNIT)
        (void)snprintf(out, out_size,
                       "no matching host allows it; add \"units: [%s]\" to its agent.yaml, and reload the agent",
                       needs->unit);
    else
        (void)snprintf(out, out_size, "no matching host allows \"%s\" in its agent.yaml", needs->user);
}
