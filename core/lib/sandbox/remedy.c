/* Words the remedy. Root pastes its commands into a shell, so they contain only names that need no quotes. */
#include "lib/sandbox/remedy.h"

#include <string.h>

#include <consent_names.h>

#include "lib/base/jobs/user_option.h"

bool remedy_can_name(const char *name)
{
    return name != NULL && consent_name_is_plain(name);
}

/* NULL: the job stands for no notifier. */
static const char *notifier_of(const char *job)
{
    static const char prefix[] = "notifier:";
    if (job == NULL || strncmp(job, prefix, strlen(prefix)) != 0)
        return NULL;
    return job + strlen(prefix);
}

static const char *user_option(const struct remedy *remedy)
{
    return remedy->is_of_program ? RUN_AS_OPTION : "user";
}

static void append_purpose(const struct remedy *remedy, struct buffer *out)
{
    const char *subject = notifier_of(remedy->job) != NULL ? "the notifier" : "the job";
    const bool allows_jobs_user = !remedy->is_allowed && consent_is_for_jobs_user(remedy->user, remedy->jobs_user);
    if (remedy->is_jobs_user || allows_jobs_user)
        buffer_appendf(
            out, "; to run %s and all jobs without a user outside the sandbox, which gives each editor the account %s",
            subject, remedy->user);
    else
        buffer_appendf(out, "; to run %s as %s%s", subject, remedy->user,
                       remedy->has_left_sandbox ? "" : " outside the sandbox");
}

static void append_update(const struct remedy *remedy, struct buffer *out)
{
    const char *notifier = notifier_of(remedy->job);
    if (notifier != NULL)
        buffer_appendf(out, "sudo chronosctl notifier set %s --config '{%s\"%s\":\"%s\"}'", notifier,
                       remedy->needs_cwd ? "\"cwd\":\"/\"," : "", user_option(remedy), remedy->user);
    else
        buffer_appendf(out, "sudo chronosctl job update %s%s --%s %s", remedy->job, remedy->needs_cwd ? " --cwd /" : "",
                       user_option(remedy), remedy->user);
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
    append_purpose(remedy, out);

    /* A trial has a colon in its name, so it gets no update. */
    const bool is_stored = remedy_can_name(remedy->job) || remedy_can_name(notifier_of(remedy->job));
    const bool needs_user = !remedy->is_named && !remedy->is_jobs_user;
    const bool has_update = needs_user && is_stored;
    const bool needs_edit = needs_user && !has_update;
    if (needs_edit)
        buffer_appendf(out, ", give it \"%s: %s\"%s", user_option(remedy), user,
                       remedy->needs_cwd ? " and \"cwd: /\"" : "");
    if (remedy->is_allowed && !has_update) {
        buffer_appendf(out, ", which %s allows", remedy->machine);
        return;
    }

    buffer_appendf(out, ", %srun on %s: ", needs_edit ? "and " : "", remedy->machine);
    if (!remedy->is_allowed)
        buffer_appendf(out, REMEDY_COMMAND " %s%s", user, has_update ? " && " : "");
    if (has_update)
        append_update(remedy, out);
}
