/* Decides whether an attempt runs outside the sandbox, inside it, or not at all. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "node/runner/consent/consent.h"

static bool is_command(const struct attempt *attempt)
{
    const char *executor = attempt->job->executor;
    return dispatcher_find_program(attempt->dispatcher, executor) != NULL || strcmp(executor, "shell") == 0;
}

/* Only the executor knows the other names and the numbers of its allowed_users. */
bool sandbox_has_user(const struct runner *runner, const char *user)
{
    const struct consent *consent = runner->consent;
    if (consent == NULL || strcmp(user, consent->default_user) == 0)
        return true;
    if (node_users_have(consent->configured, USER_IN_SANDBOX, user))
        return true;

    const struct chronos_param params[] = {
        {.name = "command", .type = CHRONOS_OPTION_STRING, .value = {":", 1}},
        {.name = "user", .type = CHRONOS_OPTION_STRING, .value = {user, strlen(user)}}};
    struct error ignored; /* the caller has a better message */
    return runner_validate(runner, "shell", params, 2, "", &ignored) == STATUS_OK;
}

/* OK: the executor's own refusal has the right remedy. */
static enum status refuse(const struct runner *runner, const struct attempt *attempt, const struct job_user *user,
                          bool must_leave_sandbox, struct error *err)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    if (runner_check_consent_works(runner, err) != STATUS_OK) {
        buffer_appendf(&text, "user: %s", err->message);
    } else if (must_leave_sandbox || user->is_inherited) {
        char machine[NODE_HOST_NAME_SIZE] = "";
        (void)gethostname(machine, sizeof machine - 1); /* the name is only shown */
        const struct job_account account = {.own = user->is_inherited ? "" : user->name, .of_team = user->name};
        consent_describe_lack(runner->consent != NULL ? runner->consent->users : "", machine, &account, &text);
    } else {
        return STATUS_OK;
    }

    if (must_leave_sandbox && sandbox_has_user(runner, user->name))
        consent_describe_return(attempt->job_name, &text);
    if (text.failed)
        return error_no_memory(err);
    return error_set(err, STATUS_FORBIDDEN, "%s", text.data);
}

/* The service for commands refuses such a node too, but only its journal would name the reason. */
static enum status check_node_port(struct error *err)
{
    const char *mark = getenv("SERVICE_PLAIN_PORT_MARK");
    if (mark == NULL || access(mark, F_OK) != 0)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "commands of allowed users cannot start, because the node's port for other nodes has no TLS; see "
                     "docs/operation/security.md#add-tls-to-a-running-cluster");
}

static enum status decide(const struct runner *runner, struct attempt *attempt, const struct team *team,
                          bool must_leave_sandbox, bool *ret_is_first, struct error *err)
{
    auto_json cJSON *overrides = NULL;
    if (attempt->overrides != NULL)
        TRY(json_parse(attempt->overrides, attempt->overrides_size, &overrides, err));
    const char *option = user_option_of(attempt->job->executor);
    const cJSON *config = json_get(overrides, option) != NULL ? overrides : attempt->job->config;

    /* An administrator has chosen another user for this run alone, which says nothing about the job. */
    const bool is_of_job = strcmp(json_get_text(config, option), json_get_text(attempt->job->config, option)) == 0;
    must_leave_sandbox &= is_of_job;

    const struct job_user user = runner_job_user(runner, json_get_string(config, option), team);
    if (user.is_outside) {
        TRY(check_node_port(err));
        (void)snprintf(attempt->outside_user, sizeof attempt->outside_user, "%s", user.name);
        attempt->is_user_inherited = user.is_inherited;
        *ret_is_first = is_of_job && !must_leave_sandbox;
        return STATUS_OK;
    }

    if (!must_leave_sandbox && sandbox_has_user(runner, user.name))
        return STATUS_OK;
    return refuse(runner, attempt, &user, must_leave_sandbox, err);
}

/* The decision comes first, because the team's user then becomes an override, which looks like a named user. */
enum status attempt_choose_user(struct runner *runner, struct attempt *attempt, const struct team *team,
                                bool must_leave_sandbox, bool *ret_is_first, struct error *err)
{
    const bool has_choice = runner->consent != NULL || must_leave_sandbox;
    *ret_is_first = false;
    if (has_choice && is_command(attempt))
        TRY(decide(runner, attempt, team, must_leave_sandbox, ret_is_first, err));
    return attempt_join_team(runner, attempt, team, err);
}

/* The facts have read the marks already, which also outlast a deleted job. Notifications have no facts. */
static enum status must_leave(const struct runner *runner, const struct attempt *attempt, bool *ret, struct error *err)
{
    *ret = attempt->facts.has_left_sandbox;
    const bool may_have_stayed = *ret && attempt->pinned;
    if (!may_have_stayed && attempt->trigger != TRIGGER_NOTIFICATION)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec spec;
    TRY(state_view_begin(cluster_state(runner->cluster), &view, err));
    TRY(state_get_spec(&view, attempt->job->key.serial, &spec, err));
    *ret = job_must_leave_sandbox(&spec, runner->node_id);
    return STATUS_OK;
}

enum status attempt_find_user(struct runner *runner, struct attempt *attempt, bool *ret_is_first, struct error *err)
{
    const struct team *team = NULL;
    bool must_leave_sandbox = false;
    TRY(runner_find_team(runner, attempt->job, &team, err));
    TRY(or_absent(must_leave(runner, attempt, &must_leave_sandbox, err)));
    return attempt_choose_user(runner, attempt, team, must_leave_sandbox, ret_is_first, err);
}
