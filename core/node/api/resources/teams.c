/* /teams: the documents of teams (state/resources/team.h), and their requests. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/sandbox/remedy.h"
#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/resources/resource.h"
#include "model/document.h"
#include "node/job/effects/withheld.h"
#include "lib/base/messages/field_errors.h"
#include "model/resource_document.h"
#include "model/teams/document.h"
#include "node/runner/consent/job_user.h"
#include "node/views/messages/senders.h"

/* --- warnings --- */

/* It compares the texts, because a look-up of a user can block. */
static bool is_allowed_user(const struct config *config, const char *user)
{
    const cJSON *shell = json_get(config->executors.options, "shell"), *item;
    cJSON_ArrayForEach(item, json_get(shell, "allowed_users")) {
        char number[32];
        (void)snprintf(number, sizeof number, "%d", item->valueint); /* fits */
        if (strcmp(cJSON_IsString(item) ? item->valuestring : number, user) == 0)
            return true;
    }
    return false;
}

static bool has_node_tags(const struct node_row *node, const struct team *team)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < team->node_tag_count; i++)
        for (uint32_t k = 0; k < node->tag_count; k++)
            found += strcmp(team->node_tags[i], node->tags[k]) == 0;
    return found == team->node_tag_count;
}

static bool has_member(const struct api *api, struct state_view *view, const struct team *team)
{
    struct cluster_status status;
    struct node_row node;
    struct error ignored; /* a node without a readable row gets no runs */
    cluster_status_get(api->config.cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++)
        if (state_get_node(view, status.members[i].name, &node, &ignored) == STATUS_OK && has_node_tags(&node, team))
            return true;
    return false;
}

static bool is_autonomous_in(const struct team *team, struct state_view *view, const struct id *id,
                             char ret_name[JOB_NAME_TEXT_SIZE])
{
    struct job_row row;
    struct error ignored; /* a deleted job is in no team */
    if (state_get_job(view, id, &row, &ignored) != STATUS_OK)
        return false;
    cJSON *job = cJSON_ParseWithLength(row.document.data, row.document.size);
    const char *name = json_get_string(job, "name");
    const bool is_in = name != NULL && json_has_true(job, "autonomous") && !json_has_true(job, "watched") &&
                       team_matches(team, name, json_get(job, "tags"));
    if (is_in)
        (void)snprintf(ret_name, JOB_NAME_TEXT_SIZE, "%s", name);
    cJSON_Delete(job);
    return is_in;
}

static void warn_of_autonomous(struct resource_edit *edit, struct state_view *view, const struct team *team)
{
    enum { JOBS_READ_MAX = 2000 }; /* beyond them, it warns in any case */
    const struct copy_table *copies = &edit->change.api->indexes.copies;
    char name[JOB_NAME_TEXT_SIZE] = "";
    uint32_t i = 0;
    while (i < copies->count && i < JOBS_READ_MAX && !is_autonomous_in(team, view, &copies->jobs[i]->id, name))
        i++;
    if (i < copies->count)
        warnings_add(&edit->warnings, "no_effect", "/max_running",
                     "max_running does not limit the team's autonomous jobs%s%s", name[0] != '\0' ? ", such as " : "",
                     name);
}

static void warn_of_user(struct resource_edit *edit, const struct team *team)
{
    const struct api *api = edit->change.api;
    if (is_allowed_user(api->config.config, team->user) || runner_job_user(api->config.runner, NULL, team).is_outside)
        return;

    const bool can_be_allowed =
        runner_takes_consent(api->config.runner) && remedy_can_name(team->user) && strcmp(team->user, "root") != 0;
    if (!can_be_allowed) {
        warnings_add(&edit->warnings, "user_not_allowed", "/user",
                     "\"%s\" is not in executors.shell.allowed_users of this node, so the team's commands fail "
                     "here; add it on each node of the team, and restart the node",
                     team->user);
        return;
    }

    char machine[NODE_HOST_NAME_SIZE] = "";
    (void)gethostname(machine, sizeof machine - 1); /* the name is only shown */
    warnings_add(&edit->warnings, "user_not_allowed", "/user",
                 "\"%s\" is not allowed on %s, so the team's commands fail there; to give its editors that account, "
                 "run on each node of the team: " REMEDY_COMMAND " --inherited %s",
                 team->user, machine, team->user);
}

static void warn_of_effects(struct resource_edit *edit, struct state_view *view)
{
    struct team team;
    cJSON *document = cJSON_ParseWithLength(edit->written.data, edit->written.size);
    const bool is_read = document != NULL && team_read(document, &team);
    cJSON_Delete(document);
    if (is_read && team.user[0] != '\0')
        warn_of_user(edit, &team);
    if (is_read)
        withheld_warn_of_team(view, change_teams(&edit->change), &team, &edit->warnings);
    if (is_read && team.node_tag_count > 0)
        senders_warn_of_single(view, &team, "http", &edit->warnings);
    if (is_read && team.max_running > 0)
        warn_of_autonomous(edit, view, &team);
    if (is_read && team.node_tag_count > 0 && !has_member(edit->change.api, view, &team))
        warnings_add(&edit->warnings, "no_node_matches", "/node_tags",
                     "no node has all of these tags, so the team's runs cannot start; see cluster.tags of the nodes");
}

/* --- the type --- */

static enum status get_team(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_TEAM, name, &ret->row, err);
}

static enum status build_team(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                              struct error *err)
{
    (void)err;
    if (edit->action != RESOURCE_REMOVE)
        team_document(edit->change.json, edit->name, change_teams(&edit->change), &edit->written,
                      edit->change.body.errors);
    if (edit->change.body.errors->count > 0)
        return STATUS_INVALID;
    if (edit->action != RESOURCE_REMOVE)
        warn_of_effects(edit, view);
    resource_put_written(edit, RESOURCE_TEAM, present);
    return STATUS_OK;
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    cJSON *team = NULL;
    struct scope own;
    struct error ignored; /* callers with a scope do not see a damaged team */
    (void)view;
    const bool exists = json_parse(document.data, document.size, &team, &ignored) == STATUS_OK &&
                        scope_read(team, &own) && scopes_are_nested(scope, &own);
    cJSON_Delete(team);
    return exists;
}

static const struct resource_type teams = {.noun = "team",
                                           .list = "teams",
                                           .cursor = 'T',
                                           .kind = RESOURCE_TEAM,
                                           .most = TEAMS_MAX,
                                           .deletion = DISRUPTION_TEAM,
                                           .get = get_team,
                                           .build = build_team,
                                           .exists_for = exists_for};

const struct route team_routes[] = {
    {METHOD_GET, "/api/v1/teams", resource_list, ROLE_VIEWER, &teams},
    {METHOD_GET, "/api/v1/teams/:team", resource_get, ROLE_VIEWER, &teams},
    {METHOD_PUT, "/api/v1/teams/:team", change_handle, ROLE_ADMINISTRATOR, RESOURCE_PUT_TYPE(&teams, "team")},
    {METHOD_DELETE, "/api/v1/teams/:team", change_handle, ROLE_ADMINISTRATOR,
     RESOURCE_USED_DELETE_TYPE(&teams, "team")},
    {.pattern = NULL},
};
