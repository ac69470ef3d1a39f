/* /api/v1/cluster: members and leader. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/address.h"
#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "node/api/cluster/consent.h"
#include "node/api/cluster/drain.h"
#include "node/api/cluster/describe.h"
#include "node/api/cluster/warnings.h"
#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/request/answer.h"
#include "node/api/request/change_trust.h"
#include "node/api/request/operation.h"
#include "node/api/request/pause_reach.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/index/host_table.h"
#include "node/trust/trust.h"
#include "lib/base/messages/field_errors.h"
#include "model/read_member.h"
#include "replication/cluster/machines.h"
#include "state/nodes/requester.h"

enum { STATUS_DOCUMENT_MAX = 64 * 1024, PAUSES_SHOWN_MAX = 10 };

/* The version that a member reported when its session began; null before its first session. */
static void write_version(struct json_writer *w, struct state_view *view, const char *name)
{
    struct node_row node;
    struct error ignored; /* the part of the code that needs the row reports the error */
    json_member_string(w, "version", state_get_node(view, name, &node, &ignored) == STATUS_OK ? node.version : NULL);
}

static void write_list(struct json_writer *w, const char *key, const struct cluster_status *status,
                       struct state_view *view)
{
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = 0; i < status->member_count; i++) {
        json_object_begin(w);
        cluster_member_write(w, &status->members[i], status->is_leader);
        write_version(w, view, status->members[i].name);
        json_object_end(w);
    }
    json_array_end(w);
}

/* Writes leader_id, leader_address, and the members by name. */
static void write_members(struct json_writer *w, struct cluster_status *status, struct state_view *view)
{
    cluster_members_sort(status);
    json_member_string(w, "leader_id", status->leader_node);
    json_member_string(w, "leader_address", status->leader_address);
    write_list(w, "nodes", status, view);
}

/* The pauses in force that a caller with this scope may see, the latest first; returns their number, of which `out`
 * gets up to PAUSES_SHOWN_MAX. Pauses of tokens for all jobs come first, so that no other scope displaces them. */
static uint32_t find_pauses(const struct api *api, struct state_view *view, const struct scope *scope,
                            struct scheduler_pause out[PAUSES_SHOWN_MAX])
{
    const struct pause_list *all = pause_table_list(scheduler_pause_table(api->config.scheduler));
    const int64_t now_ms = cluster_wall_ms(api->config.cluster);
    uint32_t seen = 0, budget = PAUSE_NAMES_CHECKED;
    for (int has_scope = 0; has_scope < 2; has_scope++)
        for (uint32_t i = all->count; i > 0; i--) {
            const struct pause *pause = all->items[i - 1];
            if (scope_is_all(&pause->owner.scope) == (has_scope != 0) || !pause_is_in_force(pause, now_ms) ||
                pause_reach(view, scope, pause, &budget) == PAUSE_OUTSIDE)
                continue;
            if (seen < PAUSES_SHOWN_MAX)
                out[seen] = (struct scheduler_pause){pause->id, pause->from_ms, pause->until_ms, pause->is_of_all};
            seen++;
        }
    return seen;
}

static void write_pauses(struct json_writer *w, const struct scheduler_pause *pauses, uint32_t count)
{
    json_key(w, "pauses");
    json_array_begin(w);
    for (uint32_t i = 0; i < count && i < PAUSES_SHOWN_MAX; i++) {
        json_object_begin(w);
        json_member_string(w, "id", pauses[i].id);
        json_member_bool(w, "all_jobs", pauses[i].is_of_all);
        json_member_time(w, "until", pauses[i].until_ms == INT64_MAX ? 0 : pauses[i].until_ms);
        json_object_end(w);
    }
    json_array_end(w);
}

static void warn_of_pauses(struct warnings *warnings, const struct scheduler_pause *pauses, uint32_t count)
{
    char until[TIME_TEXT_SIZE];
    for (uint32_t i = 0; i < count && i < PAUSES_SHOWN_MAX; i++) {
        bool has_end = pauses[i].until_ms != INT64_MAX;
        if (has_end)
            time_format(pauses[i].until_ms, until);
        warnings_add_about(warnings, "pause_in_force", "", SUBJECT("pause", pauses[i].id), "%s paused %s%s (%s)",
                           pauses[i].is_of_all ? "all jobs are" : "some jobs are", has_end ? "until " : "without end",
                           has_end ? until : "", pauses[i].id);
    }
    if (count > PAUSES_SHOWN_MAX) {
        warnings_add(warnings, "more_pauses", "", "%u more pauses are in force", count - PAUSES_SHOWN_MAX);
    }
}

static void warn_of_unconfined_plugins(const struct cluster_status *status, struct state_view *view,
                                       struct warnings *warnings)
{
    for (uint32_t i = 0; i < status->member_count; i++) {
        struct node_row node;
        struct error ignored; /* a member that has never started has no row */
        if (state_get_node(view, status->members[i].name, &node, &ignored) != STATUS_OK || node.unconfined == 0)
            continue;

        auto_buffer struct buffer names = {.limit = sizeof node.executors + 2 * (size_t)NODE_EXECUTORS_MAX};
        for (uint32_t j = 0; j < node.executor_count; j++)
            if ((node.unconfined >> j & 1) != 0)
                buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", node.executors[j]);
        warnings_add_about(warnings, "plugin_unconfined", "", SUBJECT("node", node.name),
                           "node %s has no Landlock, so these unconfined plugins can read its keys and data: %.200s; "
                           "see docs/reference/plugins.md#user-and-files",
                           node.name, names.size > 0 ? names.data : "");
    }
}

/* Returns the host that follows `after` by name, among those that the scope sees and that expose their data; or NULL.
 */
static const struct host_entry *next_exposed_host(const struct api *api, const char *after)
{
    const struct host_entry *host, *next = NULL;
    for (uint32_t cursor = 0; (host = map_next(&api->indexes.hosts.entries, &cursor)) != NULL;) {
        if (!host->exposes_data || !scope_sees_host(&api->caller.scope, host->scopes))
            continue;
        if (strcmp(host->name, after) > 0 && (next == NULL || strcmp(host->name, next->name) < 0))
            next = host;
    }
    return next;
}

static void warn_of_exposed_hosts(const struct api *api, struct warnings *warnings)
{
    enum { HOSTS_SHOWN_MAX = 5 };
    const struct host_entry *host = next_exposed_host(api, "");
    for (int shown = 0; host != NULL && shown < HOSTS_SHOWN_MAX; shown++) {
        warnings_add_about(warnings, "plugin_unconfined", "", SUBJECT("host", host->name),
                           "host %s has no Landlock, so its unconfined plugins can read the agent's key and data; "
                           "see docs/reference/plugins.md#user-and-files",
                           host->name);
        host = next_exposed_host(api, host->name);
    }
    if (host != NULL)
        warnings_add(warnings, "plugin_unconfined", "", "more hosts have unconfined plugins, beginning with %s",
                     host->name);
}

void cluster_warnings_find(const struct api *api, const struct cluster_status *status, struct state_view *view,
                           struct warnings *warnings)
{
    cluster_warnings_write(api, status, warnings);
    warn_of_drained_nodes(api->config.cluster, status, view, warnings);
    consent_warn_of_members(view, status, warnings);
    warn_of_unconfined_plugins(status, view, warnings);
    warn_of_exposed_hosts(api, warnings);
}

/* Messages for people. */
static void write_warnings(const struct api *api, struct json_writer *w, const struct cluster_status *status,
                           struct state_view *view, const struct scheduler_pause *pauses, uint32_t pause_count)
{
    struct warnings warnings = {.count = 0};
    cluster_warnings_find(api, status, view, &warnings);
    warn_of_pauses(&warnings, pauses, pause_count);
    if (pause_count > 0 && scheduler_has_watched_jobs(api->config.scheduler))
        warnings_add(&warnings, "cron_keeps_running", "", "no pause stops the watched lines of cron");

    warnings_write(&warnings, "", w);
    warnings_deinit(&warnings);
}

void cluster_event_write(struct api *api, const struct scope *scope, struct buffer *out)
{
    struct cluster_status status;
    struct state_view view;
    struct scheduler_pause pauses[PAUSES_SHOWN_MAX];
    struct error ignored; /* without a view there are no pauses: the next read of the state reports it */
    uint32_t pause_count = 0;
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) == STATUS_OK) {
        pause_count = find_pauses(api, &view, scope, pauses);
        state_view_end(&view);
    }
    struct json_writer w = json_writer_on(out);
    cluster_status_get(api->config.cluster, &status);
    cluster_members_sort(&status);
    json_object_begin(&w);
    json_member_string(&w, "topic", "cluster");
    json_member_string(&w, "leader_id", status.leader_node);
    json_member_int(&w, "term", (int64_t)status.term);
    json_key(&w, "nodes");
    json_array_begin(&w);
    for (uint32_t i = 0; i < status.member_count; i++) {
        json_object_begin(&w);
        cluster_member_write(&w, &status.members[i], false);
        json_object_end(&w);
    }
    json_array_end(&w);
    write_pauses(&w, pauses, pause_count);
    json_object_end(&w);
}

static bool has_backup_job(struct state_view *view)
{
    struct id id;
    struct error ignored; /* the next read of the state reports it */
    return state_find_job(view, BACKUP_JOB, strlen(BACKUP_JOB), &id, &ignored) == STATUS_OK;
}

static void handle_cluster_status(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct cluster_status status;
    struct state_view view = {.state = NULL};
    struct buffer body;
    struct error err;
    uint32_t feature_level = 0;
    (void)match;
    enum status read = query_check(request, known, &err);
    if (read == STATUS_OK)
        read = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (read == STATUS_OK)
        read = state_get_feature_level(&view, &feature_level, &err);
    if (read != STATUS_OK) {
        state_view_end(&view);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct scheduler_pause pauses[PAUSES_SHOWN_MAX];
    uint32_t pause_count = find_pauses(api, &view, &api->caller.scope, pauses);
    cluster_status_get(api->config.cluster, &status);
    buffer_init(&body, STATUS_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "node_id", cluster_node_id(api->config.cluster));
    json_member_bool(&w, "is_leader", status.is_leader);
    write_members(&w, &status, &view);
    write_list(&w, "peers", &status, &view);
    json_member_int(&w, "feature_level", feature_level);
    json_member_bool(&w, "removed", status.is_removed);
    json_member_int(&w, "term", (int64_t)status.term);
    json_member_int(&w, "commit_index", (int64_t)status.commit_index);
    json_member_int(&w, "applied_index", (int64_t)status.applied_index);
    json_member_int(&w, "leader_contact_ms", status.leader_contact_ms);
    write_pauses(&w, pauses, pause_count);
    json_member_bool(&w, "has_backup_job", has_backup_job(&view));
    write_warnings(api, &w, &status, &view, pauses, pause_count);
    hosts_append_counts(api, &api->caller.scope, &body);
    copies_append_counts(api, &api->caller.scope, &body);
    json_object_end(&w);
    state_view_end(&view);
    answer_json(api, request->token, 200, &body, NULL);
}

/* --- changes --- */

struct member_change {
    struct change change;
    char node[NODE_NAME_MAX + 1]; /* "": any */
    char address[NODE_ADDRESS_MAX + 1];
    bool is_noted;        /* the audit log has it already */
    struct error failure; /* of such a change */
};

/* Reads "node_id", and for a join also "address". */
static enum status read_member(struct change *change, const struct http_request *request, struct error *err)
{
    struct member_change *ret = (struct member_change *)change;
    const struct fields fields = change->body;
    const bool has_address = change->type->needs_body;
    struct address parsed = {.port = 0};
    (void)request;
    (void)err;
    const char *node = field_string(&fields, "node_id", ""),
               *address = has_address ? field_string(&fields, "address", "") : "";
    const char *wrong = has_address && address[0] != '\0' ? address_split(address, &parsed) : NULL;
    bool is_anywhere = wrong == NULL && (strcmp(parsed.host, "0.0.0.0") == 0 || strcmp(parsed.host, "::") == 0);
    if (node[0] != '\0' && strlen(node) <= NODE_NAME_MAX && !config_name_is_good(node))
        field_refuse(&fields, "node_id", "is not a node name; use letters, digits, \"-\", \"_\" and \".\"");
    if (strlen(node) > NODE_NAME_MAX || (has_address && node[0] == '\0'))
        field_refuse(&fields, "node_id", "must be the node_id of the node, 1 to %d bytes", NODE_NAME_MAX);
    if (has_address && (address[0] == '\0' || strlen(address) > NODE_ADDRESS_MAX))
        field_refuse(&fields, "address", "must be where the node's link listens, as in 10.0.0.4:7000");
    else if (is_anywhere)
        field_refuse(&fields, "address", "is an address to listen on; write one that the other nodes can connect to");
    else if (wrong != NULL || (has_address && !address_is_callable(&parsed)))
        field_refuse(&fields, "address", "is not an address: %s",
                     wrong != NULL ? wrong : "write host:port, as in 10.0.0.4:7000");
    if (fields.errors->count > 0)
        return STATUS_INVALID;
    memcpy(ret->node, node, strlen(node) + 1);
    memcpy(ret->address, address, strlen(address) + 1);
    return STATUS_OK;
}

/* The body may repeat the node of the path. */
static enum status read_removal(struct change *change, const struct http_request *request, struct error *err)
{
    struct member_change *ret = (struct member_change *)change;
    const struct bytes named = change->match.params[0];
    const enum status status = read_member(change, request, err);
    if (status)
        return status;
    if (ret->node[0] != '\0' && strcmp(ret->node, named.data) != 0)
        field_refuse(&change->body, "node_id", "names another node than the path of the request: leave it out");
    if (named.size > NODE_NAME_MAX)
        return error_set(err, STATUS_NOT_FOUND, "the name is longer than any node name");
    memcpy(ret->node, named.data, named.size + 1);
    return STATUS_OK;
}

/* The cluster was changed; an unreadable state is a separate error. */
static void answer_changed(struct operation *operation, int http_status,
                           void (*write)(struct json_writer *w, struct cluster_status *status, struct state_view *view,
                                         const struct operation *operation))
{
    struct api *api = operation->api;
    struct cluster_status status;
    struct state_view view;
    struct buffer body;
    struct error err;
    if (state_view_begin(cluster_state(api->config.cluster), &view, &err) != STATUS_OK) {
        err.code = STATUS_INTERNAL;
        (void)error_wrap(&err, "the cluster was changed, but cannot be shown"); /* the next line sends it */
        operation_refuse(operation, &err);
        return;
    }
    cluster_status_get(api->config.cluster, &status);
    buffer_init(&body, STATUS_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&body);
    write(&w, &status, &view, operation);
    state_view_end(&view);
    answer_json(api, operation->token, http_status, &body, NULL);
    operation_end(operation);
}

static void write_changed(struct json_writer *w, struct cluster_status *status, struct state_view *view,
                          const struct operation *operation)
{
    (void)operation;
    json_object_begin(w);
    write_members(w, status, view);
    json_object_end(w);
}

static const char *node_of(const struct operation *operation)
{
    const struct member_change *change = operation->data;
    return change->node;
}

/* `after` may be NULL. */
static void note(struct operation *operation, const struct audit_side *after, const struct outcome *outcome,
                 operation_step done)
{
    const char *node = node_of(operation);
    const struct audit_target target = {"node", NULL, NULL, node[0] != '\0' ? node : NULL};
    struct change *change = operation->data;
    change_audit(change, &target, NULL, after);
    audit_note(operation, &change->audit, outcome, done);
}

static void answer_members(struct operation *operation, const struct outcome *outcome)
{
    (void)outcome;
    answer_changed(operation, 200, write_changed);
}

static void on_changed(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "the cluster was not changed", &err) == STATUS_OK)
        note(operation, NULL, outcome, answer_members);
    else
        operation_refuse(operation, &err);
}

/* Returns the client for the leader's audit entry about a removal; none if the leader is not to write one. */
static struct requester requester_of(const struct operation *operation)
{
    const struct cluster *cluster = operation->api->config.cluster;
    const struct member_change *change = operation->data;
    struct requester requester = {.node = ""};
    if (change->is_noted || cluster_feature_level(cluster) < LEVEL_REQUESTER)
        return requester;

    (void)snprintf(requester.node, sizeof requester.node, "%s", cluster_node_id(cluster)); /* fits */
    memcpy(requester.principal, operation->origin.principal, sizeof requester.principal);
    memcpy(requester.address, operation->origin.address, sizeof requester.address);
    memcpy(requester.request, operation->origin.request, sizeof requester.request);
    return requester;
}

/* The request was accepted but is not done yet. */
static void write_draining(struct json_writer *w, struct cluster_status *status, struct state_view *view,
                           const struct operation *operation)
{
    const char *node = node_of(operation);
    for (uint32_t i = 0; i < status->member_count; i++) {
        if (strcmp(status->members[i].name, node) != 0)
            continue;
        cluster_node_write(w, &status->members[i], status->is_leader, view, operation->api->config.scheduler);
        return;
    }
    json_object_begin(w); /* the member is removed already */
    json_object_end(w);
}

/* The node leaves when its runs have ended. */
static bool is_leaving(const struct outcome *outcome)
{
    return outcome->status == STATUS_OK && outcome->result.status == STATUS_BUSY;
}

static void answer_removed(struct operation *operation, const struct outcome *outcome)
{
    if (is_leaving(outcome) && cluster_has_member(operation->api->config.cluster, node_of(operation))) {
        answer_changed(operation, 202, write_draining);
        return;
    }
    answer_empty(operation->api, operation->token, 204, NULL);
    operation_end(operation);
}

static void send_failure(struct operation *operation, const struct outcome *outcome)
{
    const struct member_change *change = operation->data;
    (void)outcome;
    operation_refuse(operation, &change->failure);
}

/* If the audit log has the removal already, it also gets the error. After OUTCOME_UNKNOWN the node may be gone. */
static void fail_removal(struct operation *operation, const struct error *err)
{
    struct member_change *change = operation->data;
    const struct outcome ready = {.status = STATUS_OK, .message = ""};
    if (!change->is_noted || err->code == STATUS_OUTCOME_UNKNOWN) {
        operation_refuse(operation, err);
        return;
    }
    cJSON *object = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(object, "error", err->message); /* without memory the entry has no error */
    struct audit_side after = audit_side_of(object);
    change->failure = *err;
    note(operation, &after, &ready, send_failure);
    audit_side_deinit(&after);
}

static void on_removed(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (!is_leaving(outcome) && operation_check(outcome, "the cluster was not changed", &err) != STATUS_OK)
        fail_removal(operation, &err);
    else
        answer_removed(operation, outcome);
}

static void remove_node(struct operation *operation, const struct outcome *outcome);

static void on_revoked(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    const bool is_stale = outcome->status == STATUS_OK && outcome->result.status == STATUS_STALE;
    if (!is_stale)
        on_removed(operation, outcome);
    else if (change_count_try(operation->data, &err) == STATUS_OK)
        remove_node(operation, outcome);
    else
        fail_removal(operation, &err);
}

/* Of an absent node, the cluster has only the key. For other nodes, `command` stays empty. */
static enum status build_revocation(const struct operation *operation, struct state_view *view, struct buffer *command,
                                    struct error *err)
{
    bool is_absent = false;
    TRY(api_node_is_absent(operation->api, view, node_of(operation), &is_absent, err));
    if (!is_absent)
        return STATUS_OK;

    struct roster roster;
    TRY(trust_edit_roster(operation->api->config.trust, view, &roster, err));
    roster_remove(&roster, roster_find(&roster, node_of(operation)));
    trust_encode_roster(&roster, NO_ROSTER_NEWS, command);
    return command->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

static enum status propose_removal(struct operation *operation, struct error *err)
{
    struct cluster *cluster = operation->api->config.cluster;
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct state_view view;
    TRY(state_view_begin(cluster_state(cluster), &view, err));
    const enum status status = build_revocation(operation, &view, &command, err);
    state_view_end(&view);
    TRY(status);

    const struct requester requester = requester_of(operation);
    if (command.size == 0)
        return cluster_remove(cluster, node_of(operation), &requester, change_waiter(operation->data, on_removed), err);

    requester_sign_removal(&requester, node_of(operation), &command);
    if (command.failed != STATUS_OK)
        return error_no_memory(err);

    /* As a report, so that a full disk does not prevent a revocation. */
    const struct waiter waiter = change_waiter(operation->data, on_revoked);
    return cluster_propose(cluster, PROPOSE_REPORT, buffer_bytes(&command), waiter, err);
}

static void remove_node(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    (void)outcome;
    if (propose_removal(operation, &err) != STATUS_OK)
        fail_removal(operation, &err);
}

static enum status check_has_pin(const struct api *api, const char *node, struct error *err)
{
    const struct roster *roster = trust_roster(api->config.trust);
    if (roster == NULL || roster_find(roster, node) != NULL)
        return STATUS_OK;
    return error_set(err, STATUS_CONFLICT,
                     "the cluster has no key of node \"%s\"; its nodes join with `chronosctl node token create`", node);
}

/* With pinned keys, a join of a member tells this node where that member is. True: the request has its response. */
static bool reconnect(struct change *change)
{
    const struct member_change *member = (struct member_change *)change;
    struct cluster *cluster = change->api->config.cluster;
    struct cluster_status status;
    cluster_status_get(cluster, &status);
    bool is_recorded = false;
    for (uint32_t i = 0; i < status.member_count; i++)
        if (strcmp(status.members[i].name, member->node) == 0)
            is_recorded = strcmp(status.members[i].address, member->address) == 0;

    if (!is_recorded && cluster_reaches_at(cluster, member->node, member->address)) {
        answer_members(change->operation, NULL);
        return true;
    }
    if (status.is_ready)
        return false;

    struct error err;
    cluster_call_at(cluster, member->node, member->address);
    (void)error_set(&err, STATUS_NO_LEADER,
                    "this node has no leader; check that node \"%s\" is a member, and runs at %s", member->node,
                    member->address); /* the next line sends it */
    operation_refuse(change->operation, &err);
    return true;
}

static void perform_join(struct change *change)
{
    if (trust_roster(change->api->config.trust) != NULL && reconnect(change))
        return;

    const struct member_change *member = (struct member_change *)change;
    const struct waiter waiter = change_waiter(change, on_changed);
    const struct requester requester = requester_of(change->operation);
    struct error err;
    enum status status = check_has_pin(change->api, member->node, &err);
    if (status == STATUS_OK)
        status = cluster_invite(change->api->config.cluster, member->node, member->address, &requester, waiter, &err);
    if (status != STATUS_OK)
        operation_refuse(change->operation, &err);
}

static void perform_transfer(struct change *change)
{
    struct member_change *member = (struct member_change *)change;
    const struct waiter waiter = change_waiter(change, on_changed);
    struct error err;
    enum status status = drain_choose_leader(change->api->config.cluster, member->node, &err);
    if (status == STATUS_OK)
        status = cluster_transfer(change->api->config.cluster, member->node, waiter, &err);
    if (status != STATUS_OK)
        operation_refuse(change->operation, &err);
}

/* During an upgrade, the leader may be unable to write the audit entry. Then this node writes it before the removal,
 * because it may never learn the outcome. */
static void perform_removal(struct change *change)
{
    struct member_change *member = (struct member_change *)change;
    const struct outcome ready = {.status = STATUS_OK, .message = ""};
    member->is_noted = cluster_feature_level(change->api->config.cluster) < LEVEL_REQUESTER;
    if (member->is_noted)
        note(change->operation, NULL, &ready, remove_node);
    else
        remove_node(change->operation, &ready);
}

static const struct change_type join = {
    .action = "node.join",
    .noun = "node_id and address",
    .fields = CHANGE_NAMES("node_id", "address"),
    .read = read_member,
    .perform = perform_join,
    .size = sizeof(struct member_change),
    .needs_body = true,
};
static const struct change_type transfer = {
    .action = "leader.transfer",
    .fields = CHANGE_NAMES("node_id"),
    .read = read_member,
    .perform = perform_transfer,
    .size = sizeof(struct member_change),
};
static const struct change_type removal = {
    .action = "node.remove",
    .fields = CHANGE_NAMES("node_id"),
    .read = read_removal,
    .perform = perform_removal,
    .size = sizeof(struct member_change),
};

const struct route cluster_routes[] = {
    {METHOD_GET, "/api/v1/cluster/status", handle_cluster_status, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {METHOD_POST, "/api/v1/cluster/join", change_handle,
     ROLE_ADMINISTRATOR | ROUTE_DIRECT | ROUTE_RECONNECTS | ROUTE_OPEN_CLUSTER, &join},
    {METHOD_POST, "/api/v1/cluster/transfer-leadership", change_handle,
     ROLE_ADMINISTRATOR | ROUTE_DIRECT | ROUTE_OPEN_CLUSTER, &transfer},
    {METHOD_DELETE, "/api/v1/cluster/nodes/:node", change_handle,
     ROLE_ADMINISTRATOR | ROUTE_DIRECT | ROUTE_OPEN_CLUSTER, &removal},
    {.pattern = NULL},
};
