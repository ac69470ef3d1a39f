/* PATCH /cluster/nodes/{node}: begins or ends the drain of a node (state/nodes/maintenance.h). */
#include "node/api/cluster/drain.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/cause.h"
#include "node/api/cluster/warnings.h"
#include "node/api/request/change.h"
#include "node/api/request/planned_stop.h"
#include "node/api/request/route.h"
#include "replication/cluster/disk_faults.h"
#include "replication/cluster/members.h"
#include "state/nodes/maintenance.h"
#include "state/tables.h"

static bool is_drained(struct state_view *view, const char *name)
{
    struct node_row node;
    struct error ignored; /* a member that has never started has no row */
    const enum status found = state_get_node(view, name, &node, &ignored);
    return found == STATUS_OK && node.drained_ms != 0;
}

struct other_voters {
    uint32_t voters; /* of the whole cluster */
    uint32_t count, working;
    const char *sick;    /* the name of a voter that does not work; NULL: none */
    const char *trouble; /* follows that name */
};

/* Counts the voters other than the node `name`. */
static struct other_voters count_other_voters(const struct cluster *cluster, const struct cluster_status *status,
                                              const char *name)
{
    struct other_voters others = {.sick = NULL};
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct cluster_member *member = &status->members[i];
        others.voters += member->is_voter;
        if (!member->is_voter || strcmp(member->name, name) == 0)
            continue;

        others.count++;
        const enum member_trouble trouble = cluster_member_trouble(cluster, member);
        if (trouble == MEMBER_TROUBLE_NONE) {
            others.working++;
            continue;
        }
        others.sick = member->name;
        others.trouble = trouble == MEMBER_TROUBLE_DISK ? "has a disk that is full or hangs" : "is unreachable";
    }
    return others;
}

static void warn_of_waiting_removal(const struct cluster *cluster, const struct cluster_status *status,
                                    const char *name, struct warnings *w)
{
    const struct other_voters others = count_other_voters(cluster, status, name);
    if (others.sick != NULL && others.working <= others.count / 2)
        warnings_add_about(w, "node_drained", "", SUBJECT("node", name),
                           "the removal of node %s waits, because node %s %s, and the remaining nodes would have no "
                           "quorum; keep node %s running, and repair or delete node %s",
                           name, others.sick, others.trouble, name, others.sick);
}

void warn_of_drained_nodes(const struct cluster *cluster, const struct cluster_status *status, struct state_view *view,
                           struct warnings *w)
{
    for (uint32_t i = 0; i < status->member_count; i++) {
        const char *name = status->members[i].name;
        if (status->members[i].is_draining)
            warn_of_waiting_removal(cluster, status, name, w);
        if (is_drained(view, name))
            warnings_add_about(w, "node_drained", "", SUBJECT("node", name),
                               "node %s is drained and gets no runs; end that with chronosctl node drain %s --undo",
                               name, name);
    }
}

enum status drain_choose_leader(const struct cluster *cluster, char name[NODE_NAME_MAX + 1], struct error *err)
{
    struct cluster_status status;
    struct state_view view;
    cluster_status_get(cluster, &status);
    TRY(state_view_begin(cluster_state(cluster), &view, err));

    const struct cluster_member *best = NULL, *drained = NULL;
    for (uint32_t i = 0; i < status.member_count; i++) {
        const struct cluster_member *member = &status.members[i];
        const bool is_wanted = name[0] == '\0' || strcmp(name, member->name) == 0;
        const bool may_lead = member->is_voter && member->is_reachable && !member->is_leader;
        if (!is_wanted || !may_lead)
            continue;
        if (is_drained(&view, member->name))
            drained = member;
        else if (best == NULL || member->match_index > best->match_index)
            best = member;
    }
    state_view_end(&view);

    if (drained == NULL)
        return STATUS_OK;
    if (best == NULL)
        return error_set(err, STATUS_CONFLICT,
                         "node %s is drained, so it cannot take over; end that with chronosctl node drain %s --undo",
                         drained->name, drained->name);
    (void)snprintf(name, NODE_NAME_MAX + 1, "%s", best->name);
    return STATUS_OK;
}

/* A drained node still votes, but people drain a node in order to stop it. */
static void warn_of_quorum(struct change *change, const char *name)
{
    struct cluster_status status;
    cluster_status_get(change->api->config.cluster, &status);

    const struct other_voters others = count_other_voters(change->api->config.cluster, &status, name);
    if (others.sick != NULL && others.working <= others.voters / 2)
        warnings_add_about(&change->warnings, "node_drained", "", SUBJECT("node", name),
                           "do not stop node %s yet: node %s %s, so the cluster would lose its quorum", name,
                           others.sick, others.trouble);
}

/* The response to a drain has no body, so its dry run has the warnings. */
static enum status preview_drain(struct change *change, struct state_view *view, const struct node_row *node,
                                 struct error *err)
{
    warn_of_quorum(change, node->name);
    change_disrupts(change, DISRUPTION_NODE_DRAIN, (struct bytes){node->name, strlen(node->name) + 1});
    return planned_stop_warn_of_node(change, view, node, err);
}

static enum status build_drain(struct change *change, struct state_view *view, struct error *err)
{
    const cJSON *drained = json_get(change->body.object, "drained");
    if (!cJSON_IsBool(drained)) {
        field_refuse(&change->body, "drained", "must be true or false");
        return STATUS_INVALID;
    }

    const struct bytes name = change->match.params[0];
    struct node_row node;
    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    enum status status = STATUS_NOT_FOUND;
    if (cluster_has_member(change->api->config.cluster, name.data)) /* a removed node keeps its row */
        status = row_load(view, KEY(&nodes_table, (const char *)name.data), &kept, &node, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "%s", change->type->refusal);
    TRY(status);

    if (change->is_dry_run)
        return cJSON_IsTrue(drained) ? preview_drain(change, view, &node, err) : STATUS_OK;

    const char *after = cJSON_IsTrue(drained) ? "{\"drained\":true}" : "{\"drained\":false}";
    node_maintenance_encode(node.name, cJSON_IsTrue(drained), change->command);
    change_audit_new(change, &(struct audit_target){.type = "node", .name = node.name},
                     (struct bytes){after, strlen(after)});
    return STATUS_OK;
}

static const struct change_type drain = {
    .action = "node.update",
    .noun = "node",
    .fields = CHANGE_NAMES("drained"),
    .http_status = 204,
    .build = build_drain,
    .refusal = "there is no node of this name; chronosctl node list shows them",
    .needs_body = true,
    .query = CHANGE_NAMES("dry_run"),
};

const struct route node_drain_routes[] = {
    {METHOD_PATCH, "/api/v1/cluster/nodes/:node", change_handle, ROLE_ADMINISTRATOR, &drain},
    {.pattern = NULL},
};
