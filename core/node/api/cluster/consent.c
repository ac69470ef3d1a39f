/* The node that is asked need not be the node that runs the command, so it also reads the users of the others. */
#include "node/api/cluster/consent.h"

#include <stdlib.h>
#include <string.h>

#include <as_cron_marks.h>
#include <consent_names.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/plugin/program.h"
#include "lib/sandbox/remedy.h"
#include "node/runner/consent/job_user.h"
#include "node/runner/runner.h"
#include "state/consent/consent.h"
#include "state/homes/staying.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"

/* --- validation --- */

static const char *find_user(const struct plugin_params *params, const char *option)
{
    for (uint32_t i = 0; i < params->count; i++)
        if (strcmp(params->items[i].name, option) == 0)
            return params->items[i].value.data;
    return NULL;
}

static const char *user_field(const struct job_spec *spec)
{
    return spec->rules.program != PROGRAM_NONE ? "/config/" RUN_AS_OPTION : "/config/user";
}

static enum status validate_inside(const struct api *api, const struct validated_job *job, struct error *err)
{
    return runner_validate(api->config.runner, "shell", job->params->items, job->params->count, job->spec->name, err);
}

static enum status validate_outside(const struct api *api, const struct validated_job *job, const struct job_user *user,
                                    struct error *err)
{
    const uint32_t count = job->params->count;
    auto_free struct chronos_param *params = calloc((size_t)count + 1, sizeof *params);
    if (params == NULL)
        return error_no_memory(err);

    for (uint32_t i = 0; i < count; i++)
        params[i] = job->params->items[i];
    params[count] = (struct chronos_param){.name = user->is_inherited ? AS_CRON_INHERITED : AS_CRON_NAMED,
                                           .type = CHRONOS_OPTION_STRING,
                                           .value = {user->name, strlen(user->name)}};
    return runner_validate(api->config.runner, "shell", params, count + 1, job->spec->name, err);
}

/* Of the nodes that the job's placement selects. */
struct census {
    bool has_this_node, has_other_service, has_other_consent;
    bool has_able_node;
    bool is_lacking_here;
    struct buffer takers; /* the machines that can get the next run, joined by "or" */
    bool has_able_home;
    struct buffer lacks;  /* texts: the remedy for a node without the consent */
    bool is_lack_certain; /* each of these nodes gets runs even if other nodes have the consent */
};

static void census_deinit(struct census *census)
{
    buffer_deinit(&census->takers);
    buffer_deinit(&census->lacks);
}

#define EMPTY_CENSUS                                                                                                   \
    {                                                                                                                  \
        .takers = {.limit = ENTRY_SIZE_MAX}, .lacks = {.limit = ENTRY_SIZE_MAX }                                       \
    }

static void count_able_node(struct census *census, const struct node_row *node, bool is_home)
{
    census->has_able_node = true;
    if (census->has_able_home)
        return;

    census->has_able_home = is_home;
    if (is_home)
        buffer_clear(&census->takers);
    buffer_appendf(&census->takers, "%s%s (node %s)", census->takers.size > 0 ? " or " : "", node_machine(node),
                   node->name);
}

static void count_lack(struct census *census, const struct node_row *node, const struct job_account *account,
                       bool is_certain)
{
    if (census->is_lack_certain && !is_certain)
        return;
    if (!census->is_lack_certain)
        buffer_clear(&census->lacks);

    census->is_lack_certain = is_certain;
    buffer_appendf(&census->lacks, "the node %s cannot run it: ", node->name);
    consent_describe_lack(node->users, node_machine(node), account, &census->lacks);
    buffer_append_char(&census->lacks, '\0');
}

/* The row of this node may be a moment behind its list. */
static bool lacks_consent_here(const struct api *api, const struct team *team, const struct job_account *account)
{
    const struct job_user user =
        runner_job_user(api->config.runner, account->own[0] != '\0' ? account->own : NULL, team);
    if (user.is_outside)
        return false;
    return account->must_leave_sandbox || !sandbox_has_user(api->config.runner, user.name);
}

static enum status count_nodes(const struct api *api, const struct validated_job *job,
                               const struct job_account *account, struct census *census, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_home home = {.node = ""};
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    if (job->before != NULL && job_keeps_home(job->spec))
        TRY(state_get_home(&view, job->before, &home, err));
    if (home.node[0] == '\0' && job->spec->rules.first_home.size > 0)
        (void)stpcpy(home.node, job->spec->rules.first_home.data);

    struct node_row node;
    struct rows rows = rows_of(&view, KEY(&nodes_table), err);
    while (rows_next(&rows, &node)) {
        if (!node_is_selected(&node, job->spec, job->team))
            continue;

        const bool is_here = strcmp(node.name, cluster_node_id(api->config.cluster)) == 0;
        const bool is_service = node.users[0] != '\0';
        census->has_this_node |= is_here;
        census->has_other_service |= !is_here && is_service;
        census->has_other_consent |= !is_here && node_lets_out(node.users, account);

        bool lacks_consent = is_service && node_lacks_consent(node.users, account);
        if (is_service && is_here)
            lacks_consent = lacks_consent_here(api, job->team, account);
        census->is_lacking_here |= is_here && lacks_consent;

        const bool may_get_any = job->spec->placement == PLACEMENT_ALL || job->spec->placement == PLACEMENT_LEADER;
        const bool is_home = strcmp(node.name, home.node) == 0;
        if (lacks_consent)
            count_lack(census, &node, account, may_get_any || is_home);
        else
            count_able_node(census, &node, is_home);
    }
    TRY(rows_end(&rows, STATUS_OK));
    return census->lacks.failed || census->takers.failed ? error_no_memory(err) : STATUS_OK;
}

static bool will_fail(const struct census *census)
{
    return census->is_lack_certain || !census->has_able_node;
}

static void warn_of_lacks(const struct census *census, const char *code, const char *field, struct warnings *warnings)
{
    for (const char *text = NULL; (text = texts_next(buffer_bytes(&census->lacks), text)) != NULL;)
        warnings_add(warnings, code, field, "%s", text);
}

/* A backup of the wrong machine would succeed. A later consent alone does not bring the job here. */
static void warn_of_other_machine(const struct api *api, const struct validated_job *job, const char *user,
                                  const struct census *census)
{
    const char *node = cluster_node_id(api->config.cluster);
    auto_buffer struct buffer pin = {.limit = ENTRY_SIZE_MAX};
    if (job->spec->rules.tells == 0 && remedy_can_name(job->spec->name))
        buffer_appendf(&pin, " && sudo chronosctl job update %s --node %s", job->spec->name, node);

    warnings_add(job->warnings, "user_not_allowed", user_field(job->spec),
                 "this machine (node %s) does not allow \"%s\", so the command will run on %s; if it is meant for this "
                 "machine, run here: " REMEDY_COMMAND " %s%s",
                 node, user, census->takers.data, remedy_can_name(user) ? user : "USER", pin.size > 0 ? pin.data : "");
}

static enum status look_at_team(const struct api *api, const struct validated_job *job, struct error *err)
{
    if (job->team == NULL || job->team->user[0] == '\0')
        return STATUS_OK;

    const struct job_account account = {.own = "", .of_team = job->team->user};
    __attribute__((cleanup(census_deinit))) struct census census = EMPTY_CENSUS;
    TRY(count_nodes(api, job, &account, &census, err));
    if (will_fail(&census))
        warn_of_lacks(&census, "user_not_allowed", "", job->warnings);
    return STATUS_OK;
}

/* Sets user->is_outside if the sandbox of this node has no say. After a revocation, the job must stay editable. */
static enum status look_at_cluster(const struct api *api, const struct validated_job *job, struct job_user *user,
                                   struct error *err)
{
    const struct job_rules *before = job->before != NULL ? &job->before->rules : NULL;
    const bool keeps_user = before != NULL && strcmp(before->user, user->name) == 0;
    const bool has_left = keeps_user && before->has_left_sandbox;
    const struct job_account account = {user->name, "", has_left && before->sandboxed_on.size == 0};
    __attribute__((cleanup(census_deinit))) struct census census = EMPTY_CENSUS;
    TRY(count_nodes(api, job, &account, &census, err));

    const bool is_pinned_elsewhere = !census.has_this_node && census.has_other_service;
    user->is_outside |= census.has_other_consent || is_pinned_elsewhere;
    user->is_outside |= has_left;

    if (!user->is_outside)
        return STATUS_OK;

    if (will_fail(&census))
        warn_of_lacks(&census, "node_cannot_run", user_field(job->spec), job->warnings);
    else if (census.is_lacking_here && !keeps_user)
        warn_of_other_machine(api, job, user->name, &census);
    return STATUS_OK;
}

static enum status validate_command(const struct api *api, const struct validated_job *job, struct error *err)
{
    struct job_user user = runner_job_user(api->config.runner, find_user(job->params, "user"), job->team);
    if (!user.is_inherited && job->warnings != NULL)
        TRY(look_at_cluster(api, job, &user, err));
    else if (job->warnings != NULL)
        TRY(look_at_team(api, job, err));
    if (user.is_outside)
        return validate_outside(api, job, &user, err);

    const enum status status = validate_inside(api, job, err);
    if (status == STATUS_OK || user.is_inherited)
        return status;

    struct error why;
    if (runner_check_consent_works(api->config.runner, &why) == STATUS_OK)
        return status;
    TRY(validate_outside(api, job, &user, err)); /* the config may have a fault of its own */
    return error_set_field(err, STATUS_INVALID, "user", "%s", why.message);
}

/* Moves a refusal from the option `user` of a command to `run-as`. A program's own `user` has another meaning. */
static void blame_run_as(struct error *err)
{
    static const char label[] = "user: "; /* an executor begins its refusal with the option */
    const size_t size = strlen(label);
    if (strncmp(err->message, label, size) == 0)
        memmove(err->message, err->message + size, strlen(err->message + size) + 1);
    memcpy(err->field, RUN_AS_OPTION, sizeof RUN_AS_OPTION);
}

/* Validates a command that has only the program's system user. */
static enum status validate_program(const struct api *api, const struct validated_job *job, struct error *err)
{
    struct chronos_param items[2] = {{.name = "command", .type = CHRONOS_OPTION_STRING, .value = {":", 1}}};
    struct plugin_params params = {.items = items, .count = 1};
    const char *user = find_user(job->params, RUN_AS_OPTION);
    if (user != NULL)
        items[params.count++] =
            (struct chronos_param){.name = "user", .type = CHRONOS_OPTION_STRING, .value = {user, strlen(user)}};

    struct validated_job command = *job;
    command.params = &params;
    const enum status status = validate_command(api, &command, err);
    if (status != STATUS_OK && user != NULL)
        blame_run_as(err);
    return status;
}

bool job_needs_validation(const struct job_spec *spec, const struct plugin_component *executor)
{
    return executor->ops.executor.validate != NULL || (program_of(executor) != NULL && job_is_command_on_nodes(spec));
}

enum status consent_validate(const struct api *api, const struct validated_job *job, struct error *err)
{
    /* A stored job keeps rules.program until its next edit, even if a compiled plugin has replaced the program. */
    const bool is_program =
        program_of(plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, job->spec->executor)) != NULL;
    const bool is_command = is_program || strcmp(job->spec->executor, "shell") == 0;
    if (!is_command || !job_is_command_on_nodes(job->spec))
        return runner_validate(api->config.runner, job->spec->executor, job->params->items, job->params->count,
                               job->spec->name, err);
    return is_program ? validate_program(api, job, err) : validate_command(api, job, err);
}

/* --- rules --- */

void consent_note_node(const struct api *api, struct bytes document, struct job_spec *spec)
{
    if (!runner_takes_consent(api->config.runner) || !job_is_command_on_nodes(spec))
        return;

    char user[JOB_USER_SIZE];
    config_read_user(spec->executor, document_member(document, "config"), user);
    if (user[0] != '\0' && runner_job_user(api->config.runner, user, NULL).is_outside)
        spec->rules.had_consent = 1;
}

enum status consent_follow_saved(const struct api *api, const struct job_spec *saved, struct bytes document,
                                 struct job_spec *spec, struct buffer *kept, struct error *err)
{
    if (saved == NULL)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec stored;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    const enum status status = row_load(&view, KEY(&sched_table, saved->serial), kept, &stored, err);
    if (status != STATUS_OK)
        return or_absent(status);
    return consent_follow_edit(&view, &stored, document, spec, err);
}

/* --- the return to the sandbox --- */

static bool may_have_in_sandbox(const struct api *api, const struct node_row *node, const char *user)
{
    if (strcmp(node->name, cluster_node_id(api->config.cluster)) == 0 && runner_takes_consent(api->config.runner))
        return sandbox_has_user(api->config.runner, user);
    if (node->users[0] == '\0')
        return true;
    return node_users_have(node->users, USER_IN_SANDBOX, user) || node_users_have(node->users, USER_DEFAULT, user);
}

enum status consent_check_return(const struct api *api, struct state_view *view, uint64_t job, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, job, &spec, err));
    const struct team *team = teams_of_job(&api->indexes.teams, view, job);
    const char *user = spec.rules.user[0] == '\0' && team != NULL ? team->user : spec.rules.user;
    if (user[0] == '\0' || !job_is_command_on_nodes(&spec))
        return STATUS_OK;

    bool is_possible = false;
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    while (rows_next(&rows, &node))
        is_possible |= node_is_selected(&node, &spec, team) && may_have_in_sandbox(api, &node, user);
    TRY(rows_end(&rows, STATUS_OK));
    if (is_possible)
        return STATUS_OK;

    return error_set(err, STATUS_INVALID,
                     "no node of the job can run \"%.40s\" in its sandbox; change the user, or run on the job's "
                     "machine: " REMEDY_COMMAND " %s%s",
                     user, spec.rules.user[0] == '\0' ? "--inherited " : "", remedy_can_name(user) ? user : "USER");
}

/* --- new nodes --- */

static enum status warn_of_job(const struct api *api, struct state_view *view, const struct job_spec *spec,
                               struct warnings *warnings, struct error *err)
{
    bool needs_consent = spec->rules.has_left_sandbox != 0 || spec->rules.had_consent != 0;
    if (!needs_consent)
        TRY(state_find_consent(view, spec->rules.user, &needs_consent, err));
    if (!needs_consent)
        return STATUS_OK;

    const bool is_inherited = spec->rules.user[0] == '\0';
    const char *user = spec->rules.user;
    if (is_inherited)
        user = runner_job_user(api->config.runner, NULL, teams_of_job(&api->indexes.teams, view, spec->serial)).name;
    const bool needs_flag = is_inherited && !consent_is_for_jobs_user(user, getenv("JOBS_USER"));
    if (remedy_can_name(user))
        warnings_add(warnings, "user_not_allowed", "",
                     "the new node can take the jobs of \"%s\" only if you run there after the join: " REMEDY_COMMAND
                     " %s%s",
                     user, needs_flag ? "--inherited " : "", user);
    return STATUS_OK;
}

enum status consent_warn_of_new_node(const struct api *api, struct state_view *view, bool is_replacement,
                                     struct warnings *warnings, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&sched_table), err);

    struct job_spec spec;
    enum status status = STATUS_OK;
    for (int count = 0; status == STATUS_OK && count < SCAN_ROWS_MAX && rows_next(&rows, &spec); count++) {
        const bool is_free = spec_named_node(&spec) == NULL && job_stay_rule(&spec) == STAYS_NOT;
        const bool may_move = is_replacement || is_free;
        if (may_move && job_is_command_on_nodes(&spec) && job_is_checked_on_nodes(&spec))
            status = warn_of_job(api, view, &spec, warnings, err);
    }
    return rows_end(&rows, status);
}

/* --- ways from a lesser account to an allowed one --- */

/* Jobs of the same user can take over each other through /proc. With USER_INHERITED, none stays in the sandbox. */
static void warn_of_shared_users(const struct node_row *node, struct warnings *warnings)
{
    char users[NODE_USERS_SIZE], *rest = NULL;
    memcpy(users, node->users, sizeof users);
    for (const char *entry = strtok_r(users, " ", &rest); entry != NULL; entry = strtok_r(NULL, " ", &rest)) {
        const char *user = entry + 1;
        const bool is_only_named = entry[0] == USER_NAMED && !node_users_have(node->users, USER_INHERITED, user);
        if (is_only_named && node_users_have(node->users, USER_IN_SANDBOX, user))
            warnings_add_about(warnings, "user_also_in_sandbox", "", SUBJECT("node", node->name),
                               "node %s runs \"%s\" both outside its sandbox and inside, where the jobs of editors can "
                               "take over the commands outside; remove the user from executors.shell.allowed_users "
                               "and restart the node, or give those commands another user",
                               node->name, user);
    }
}

/* Only an installed service announces its users. It runs as "chronos", and has "" for a missing jobs' user. */
static bool may_show_key_to_jobs(const struct node_row *node)
{
    bool runs_commands = false;
    for (uint32_t i = 0; i < node->executor_count; i++)
        runs_commands |= strcmp(node->executors[i], "shell") == 0;

    const bool lacks_jobs_user = node->users[0] == '\0' || node_users_have(node->users, USER_IN_SANDBOX, "");
    return runs_commands && (lacks_jobs_user || node_users_have(node->users, USER_IN_SANDBOX, "chronos"));
}

void consent_warn_of_members(struct state_view *view, const struct cluster_status *status, struct warnings *warnings)
{
    struct error ignored; /* a member that has never started has no row */
    bool has_consent = false;
    if (state_find_any_consent(view, &has_consent, &ignored) != STATUS_OK || !has_consent)
        return;

    for (uint32_t i = 0; i < status->member_count; i++) {
        struct node_row node;
        if (state_get_node(view, status->members[i].name, &node, &ignored) != STATUS_OK)
            continue;

        warn_of_shared_users(&node, warnings);
        if (status->member_count > 1 && may_show_key_to_jobs(&node))
            warnings_add_about(warnings, "jobs_can_read_key", "", SUBJECT("node", node.name),
                               "jobs on node %s can run as the node's own user and read its key, which gives editors "
                               "the allowed users of all nodes; run that node as a service with a jobs' user, or set "
                               "executors.shell: false there",
                               node.name);
    }
}

/* --- rights --- */

enum status consent_guards_home(struct state_view *view, uint64_t job, bool *ret, struct error *err)
{
    struct job_spec spec;
    *ret = false;
    TRY(state_get_spec(view, job, &spec, err));
    const bool has_open_home = job_keeps_home(&spec) && spec.node_tag_count == 0;
    if (!has_open_home || !job_is_command_on_nodes(&spec))
        return STATUS_OK;

    struct job_row row;
    char user[JOB_USER_SIZE];
    TRY(state_get_job(view, &spec.id, &row, err));
    config_read_user(spec.executor, document_member(row.document, "config"), user);
    return state_find_consent(view, user, ret, err);
}
