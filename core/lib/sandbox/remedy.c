/* Words the remedy. Root pastes its commands into a shell, so they contain only names that need no quotes. */
#include "lib/sandbox/remedy.h"

#include <string.h>

bool remedy_can_name(const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@";
    if (name == NULL)
        return false;
    if (name[0] == '\0' || name[0] == '-')
        return false;
    return name[strspn(name, plain)] == '\0';
}

void remedy_append(const struct remedy *remedy, struct buffer *out)
{
    const char *user = remedy->user;
    if (remedy->machine == NULL || !remedy_can_name(user)) {
        buffer_append_string(out, "; see docs/operation/security.md");
        return;
    }

    if (remedy->lacks_permission)
        buffer_appendf(out, "; %s may also lack the file permissions", user);
    buffer_appendf(out, "; to run %s as %s outside the sandbox",
                   remedy->is_jobs_user ? "all jobs without a user" : "the job", user);

    /* Notifiers and trials have a colon in their names, so they get no `job update`. */
    const bool needs_user = !remedy->is_named && !remedy->is_jobs_user;
    const bool has_update = needs_user && remedy_can_name(remedy->job);
    const bool needs_edit = needs_user && !has_update;
    if (needs_edit)
        buffer_appendf(out, ", give it \"user: %s\"%s", user, remedy->needs_cwd ? " and \"cwd: /\"" : "");
    if (remedy->is_allowed && !has_update) {
        buffer_appendf(out, ", which %s allows", remedy->machine);
        return;
    }

    buffer_appendf(out, ", %srun on %s: ", needs_edit ? "and " : "", remedy->machine);
    if (!remedy->is_allowed)
        buffer_appendf(out, REMEDY_COMMAND " %s%s", user, has_update ? " && " : "");
    if (has_update)
        buffer_appendf(out, "sudo chronosctl job update %s%s --user %s", remedy->job,
                       remedy->needs_cwd ? " --cwd /" : "", user);
}
