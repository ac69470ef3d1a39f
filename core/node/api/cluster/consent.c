/* The node that is asked need not be the node that runs the command, so it also reads the users of the others. */
#include "node/api/cluster/consent.h"

#include <stdlib.h>
#include <string.h>

#include <as_cron_marks.h>

#include "lib/base/cleanup.h"
#include "node/runner/consent/job_user.h"
#include "node/runner/runner.h"
#include "state/consent/consent.h"
#include "state/homes/homes.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "state/nodes/match.h"

/* --- validation --- */

static const char *find_user(const struct plugin_params *params)
{
    for (uint32_t i = 0; i < params->count; i++)
        if (strcmp(params->items[i].name, "user") == 0)
            return params->items[i].value.data;
    return NULL;
}

static enum status validate_inside(const struct api *api, const struct validated_job *job, struct error *err)
{
    return runner_validate(api->config.runner, job->spec->executor, job->params->items, job->params->count,
                           job->spec->name, err);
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
    return runner_validate(api->config.runner, job->spec->executor, params, count + 1, job->spec->name, err);
}

/* Of the nodes that the job's placement selects. */
struct census {
    bool has_this_node, has_other_service, has_other_consent;
    bool has_able_node;
    struct buffer lack;   /* the remedy for a node without the consent */
    bool is_lack_certain; /* that node gets runs even if other nodes have the consent */
};

static void census_deinit(struct census *census)
{
    buffer_deinit(&census->lack);
}

/* The row of this node may be a moment behind its list. */
static bool lacks_consent_here(const struct api *api, const struct node_row *node, const struct job_account *account)
{
    if (runner_job_user(api->config.runner, account->own, NULL).is_outside)
        return false;
    return account->must_leave_sandbox || !node_users_have(node->users, USER_IN_SANDBOX, account->own);
}

static enum status count_nodes(const struct api *api, const struct validated_job *job,
                               const struct job_account *account, struct census *census, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_home home = {.node = ""};
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    if (job->before != NULL && job_keeps_home(job->spec))
        TRY(state_get_home(&view, job->before, &home, err));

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
            lacks_consent = lacks_consent_here(api, &node, account);
        census->has_able_node |= !lacks_consent;
        if (!lacks_consent || census->is_lack_certain)
            continue;

        const bool may_get_any = job->spec->placement == PLACEMENT_ALL || job->spec->placement == PLACEMENT_LEADER;
        census->is_lack_certain = may_get_any || strcmp(node.name, home.node) == 0;
        buffer_clear(&census->lack);
        buffer_appendf(&census->lack, "the node %s cannot run it: ", node.name);
        consent_describe_lack(node.users, node_machine(&node), account, &census->lack);
    }
    return rows_end(&rows, STATUS_OK);
}

/* Sets user->is_outside if the sandbox of this node has no say. After a revocation, the job must stay editable. */
static enum status look_at_cluster(const struct api *api, const struct validated_job *job, struct job_user *user,
                                   struct error *err)
{
    const struct job_rules *before = job->before != NULL ? &job->before->rules : NULL;
    const bool has_left = before != NULL && before->has_left_sandbox && strcmp(before->user, user->name) == 0;
    const struct job_account account = {user->name, "", has_left && before->sandboxed_on.size == 0};
    __attribute__((cleanup(census_deinit))) struct census census = {.lack = {.limit = ENTRY_SIZE_MAX}};
    TRY(count_nodes(api, job, &account, &census, err));

    const bool is_pinned_elsewhere = !census.has_this_node && census.has_other_service;
    user->is_outside |= census.has_other_consent || is_pinned_elsewhere;
    user->is_outside |= has_left;

    const bool will_fail = census.lack.size > 0 && (census.is_lack_certain || !census.has_able_node);
    if (will_fail && user->is_outside)
        warnings_add(job->warnings, "node_cannot_run", "/config/user", "%s", census.lack.data);
    return STATUS_OK;
}

enum status consent_validate(const struct api *api, const struct validated_job *job, struct error *err)
{
    if (!job_is_command_on_nodes(job->spec))
        return validate_inside(api, job, err);

    struct job_user user = runner_job_user(api->config.runner, find_user(job->params), job->team);
    if (!user.is_inherited && job->warnings != NULL)
        TRY(look_at_cluster(api, job, &user, err));
    if (user.is_outside)
        return validate_outside(api, job, &user, err);

    const enum status status = validate_inside(api, job, err);
    if (status == STATUS_OK || user.is_inherited)
        return status;

    struct error why;
    if (runner_check_consent_works(api->config.runner, &user, &why) == STATUS_OK)
        return status;
    TRY(validate_outside(api, job, &user, err)); /* the config may have a fault of its own */
    return error_set_field(err, STATUS_INVALID, "user", "%s", why.message);
}

/* --- rules --- */

void consent_note_node(const struct api *api, struct bytes document, struct job_spec *spec)
{
    if (!runner_takes_consent(api->config.runner) || !job_is_command_on_nodes(spec))
        return;

    char user[JOB_USER_SIZE];
    config_read_user(document_member(document, "config"), user);
    if (user[0] != '\0' && runner_job_user(api->config.runner, user, NULL).is_outside)
        spec->rules.saved_on = texts_one(cluster_node_id(api->config.cluster));
}

enum status consent_follow_saved(const struct api *api, const struct job_spec *saved, struct bytes document,
                                 struct job_spec *spec, struct buffer *kept, struct error *err)
{
    consent_note_node(api, document, spec);
    if (saved == NULL || cluster_feature_level(api->config.cluster) < LEVEL_MACHINES)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec stored;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    const enum status status = row_load(&view, KEY(&sched_table, saved->serial), kept, &stored, err);
    if (status != STATUS_OK)
        return or_absent(status);
    return consent_follow_edit(&view, &stored, document, spec, err);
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
    config_read_user(document_member(row.document, "config"), user);
    return state_find_consent(view, user, ret, err);
}
