/* Commands for the cluster: members, leader, snapshots. */
#include <inttypes.h>
#include <string.h>

#include "ctl/client/invocation.h"
#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/node/failover.h"
#include "ctl/commands/node_keys.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"
#include "lib/base/progress.h"

enum { BODY_MAX = 4096, SNAPSHOT_MODE = 0600 /* all jobs with their secrets */ };

/* --- showing --- */

/* `arg` is the status of the cluster, or NULL. */
static void cell_state(struct cell *cell)
{
    const char *removed = json_has_true(cell->arg, "removed") ? json_get_string(cell->arg, "node_id") : NULL;
    const char *state = json_get_text(cell->object, "state");
    if (removed != NULL && json_has_string(cell->object, "node_id", removed))
        cell_put(cell, CELL_PLAIN, "Removed"); /* the node's own list of members is older */
    else if (json_get_string(cell->object, "drained_at") != NULL)
        buffer_appendf(cell->text, "%s, drained", state);
    else if (strcmp(state, "Leader") == 0)
        cell_put(cell, CELL_GOOD, state);
    else
        cell_put(cell, strcmp(state, "Learner") == 0 ? CELL_BUSY : CELL_PLAIN, state);
}

static void cell_reachable(struct cell *cell)
{
    cell_yes_no(cell);
    if (!json_has_true(cell->object, cell->member))
        cell->style = CELL_BAD;
}

/* `arg` is the status. Only the leader knows the logs of the nodes. */
static void cell_lag(struct cell *cell)
{
    const int64_t stored = json_get_int(cell->object, "match_index", -1);
    if (stored < 0)
        return;

    const int64_t lag = json_get_int(cell->arg, "commit_index", 0) - stored;
    if (lag > 0)
        buffer_appendf(cell->text, "%" PRId64 " change%s behind", lag, lag == 1 ? "" : "s");
    else
        buffer_append_string(cell->text, "up to date");
}

static void cell_log_index(struct cell *cell)
{
    if (cell->invocation->for_people)
        cell_lag(cell);
    else
        cell_number(cell);
    if (cell->text->size == 0)
        cell->style = CELL_FAINT;
}

static int show_peers(struct invocation *invocation, const cJSON *status)
{
    static const struct column columns[] = {
        {"NODE", .member = "node_id"},
        {"ADDRESS", .member = "address"},
        {"STATE", .write = cell_state},
        {"REACHABLE", .member = "reachable", .write = cell_reachable},
        {"VERSION", .member = "version"},
        {"LOG", .header_for_people = "REPLICATION", .member = "match_index", .write = cell_log_index},
        END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns, .arg = status}, json_get(status, "nodes"));
}

static void append_line(struct invocation *invocation, const char *name, const char *value)
{
    buffer_appendf(&invocation->out, "%-10s ", name);
    text_append_safe(&invocation->out, value, strlen(value), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

static void say_leader(struct invocation *invocation, const cJSON *status)
{
    const char *leader = json_get_string(status, "leader_id"), *node = json_get_text(status, "node_id");
    if (leader != NULL)
        say_line(invocation, "Leader: %s (the node that schedules the runs)", leader);
    else
        say_line(invocation, "Leader: none, as %s sees it; nothing can be changed until a leader is elected", node);
    if (leader != NULL && !json_has_true(status, "is_leader"))
        say_line(invocation, "This is the view of %s; only the leader knows the REPLICATION column.", node);
    say_line(invocation, "Feature level: %" PRId64 " (the cluster's compatibility version; it matters for upgrades)",
             json_get_int(status, "feature_level", 1));
}

static void append_raft_state(struct invocation *invocation, const cJSON *status)
{
    const char *leader = json_get_string(status, "leader_id"), *node = json_get_string(status, "node_id");
    append_line(invocation, "Asked:", node != NULL ? node : "-");
    append_line(invocation,
                "Leader:", leader != NULL ? leader : "none: nothing can be changed until a leader is elected");
    buffer_appendf(&invocation->out, "%-10s %" PRId64 "\n", "Term:", json_get_int(status, "term", 0));
    buffer_appendf(&invocation->out, "%-10s committed %" PRId64 ", applied %" PRId64 "\n",
                   "Log:", json_get_int(status, "commit_index", 0), json_get_int(status, "applied_index", 0));
    buffer_appendf(&invocation->out, "%-10s feature level %" PRId64 "\n",
                   "Level:", json_get_int(status, "feature_level", 1));
    if (leader != NULL && !json_has_true(status, "is_leader"))
        append_line(invocation, "Note:", "only the leader knows the LOG column: send the request to it");
}

static void append_summary(struct invocation *invocation, const cJSON *status)
{
    if (invocation->for_people)
        say_leader(invocation, status);
    else
        append_raft_state(invocation, status);
    if (json_has_true(status, "removed"))
        append_line(invocation, "Note:", "this node was removed from the cluster");
    else if (cJSON_GetArraySize(json_get(status, "nodes")) == 0)
        append_line(invocation, "Note:", "this node belongs to no cluster yet");
    const cJSON *warning;
    cJSON_ArrayForEach(warning, json_get(status, "warnings"))
        if (cJSON_IsString(warning))
            append_line(invocation, "Warning:", warning->valuestring);
    buffer_append_char(&invocation->out, '\n');
}

static void append_names(struct invocation *invocation, const cJSON *members)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, members) {
        const char *id = json_get_string(member, "node_id");
        if (id != NULL)
            text_append_safe(&invocation->out, id, strlen(id), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

static int run_cluster_status(struct invocation *invocation)
{
    cJSON *status = NULL;
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/cluster/status"},
                         &status, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML) {
        code = invocation_show(invocation, status);
    } else if (invocation->format == FORMAT_NAME) {
        append_names(invocation, json_get(status, "nodes"));
    } else {
        append_summary(invocation, status);
        code = show_peers(invocation, status);
        if (cJSON_GetArraySize(json_get(status, "nodes")) > 1)
            failover_append(invocation);
    }
    cJSON_Delete(status);
    return code;
}

/* Shows a list as "a, b" and a map as "k=v, l=w". */
static void cell_list(struct cell *cell)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, cell_value(cell)) {
        if (!cJSON_IsString(item))
            continue;
        buffer_append_string(cell->text, cell->text->size > 0 ? ", " : "");
        if (item->string != NULL)
            buffer_appendf(cell->text, "%s=", item->string);
        buffer_append_string(cell->text, item->valuestring);
    }
}

static int show_nodes(struct invocation *invocation, const cJSON *nodes)
{
    static const struct column columns[] = {
        {"NODE", .member = "node_id"},
        {"ADDRESS", .member = "address"},
        {"STATE", .write = cell_state},
        {"REACHABLE", .member = "reachable", .write = cell_reachable},
        {"CAPACITY", .member = "capacity", .write = cell_count},
        {"EXECUTORS", .member = "executors", .write = cell_list},
        {"TAGS", .member = "tags", .write = cell_list},
        {"VERSION", .member = "version"},
        {"HOSTNAME", .member = "hostname"},
        END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns}, nodes);
}

static int run_node_list(struct invocation *invocation)
{
    cJSON *answer = NULL;
    int code =
        rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/cluster/nodes"}, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *nodes = json_get(answer, "nodes");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, answer);
    else if (invocation->format == FORMAT_NAME)
        append_names(invocation, nodes);
    else
        code = show_nodes(invocation, nodes);
    cJSON_Delete(answer);
    return code;
}

/* --- changing --- */

static int post(struct invocation *invocation, const char *path, const char *node, const char *address, cJSON **ret)
{
    struct buffer body;
    buffer_init(&body, BODY_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    if (node != NULL)
        json_member_string(&w, "node_id", node);
    if (address != NULL)
        json_member_string(&w, "address", address);
    json_object_end(&w);
    if (body.failed != STATUS_OK) {
        buffer_deinit(&body);
        return complain_usage("the name or the address is too long");
    }
    /* A join names an address, and may be repeated until the node has a link or a leader. */
    const struct request request = {.method = "POST", .path = path, .body = body.data, .repeatable = address != NULL};
    int code = rest_json(invocation, NULL, &request, ret, NULL);
    buffer_deinit(&body);
    return code;
}

/* Reports the result in the chosen format. */
static int say(struct invocation *invocation, const cJSON *answer, const char *name, const char *what)
{
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return answer != NULL ? invocation_show(invocation, answer) : EXIT_CODE_OK;
    if (invocation->format == FORMAT_TABLE)
        buffer_append_string(&invocation->out, "node \"");
    text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "\" %s", what);
    buffer_append_char(&invocation->out, '\n');
    return EXIT_CODE_OK;
}

static int run_cluster_join(struct invocation *invocation)
{
    const char *node = invocation->arguments.operands[0];
    cJSON *answer = NULL;
    int code = post(invocation, "/api/v1/cluster/join", node, invocation->arguments.operands[1], &answer);
    bool votes = json_has_true(node_in_list(json_get(answer, "nodes"), node), "voter"); /* it was a member */
    if (code == EXIT_CODE_OK)
        code = say(invocation, answer, node,
                   votes ? "admitted; it votes already" : "admitted; it votes once it has caught up");
    cJSON_Delete(answer);
    return code;
}

/* *ret: the node is still a member and must leave. The server may be that node itself. */
static int look_for_end(struct invocation *invocation, const char *name, bool *ret)
{
    cJSON *status = NULL;
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/cluster/status"},
                         &status, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *node = node_in_list(json_get(status, "nodes"), name);
    bool is_out = node == NULL || json_has_true(status, "removed");
    *ret = !is_out;
    if (!is_out && !json_has_true(node, "draining")) {
        complain(NULL, "node \"%s\" stays: its removal was cancelled", name);
        code = EXIT_CODE_REFUSED;
    }
    cJSON_Delete(status);
    return code;
}

static int wait_until_removed(struct invocation *invocation, const char *name)
{
    int64_t pause_ms = 0;
    bool is_draining = true;
    complain(
        NULL,
        "node \"%s\" has active runs: it gets no new ones, and is removed once they have ended, or after executors.lease_timeout",
        name);
    for (;;) {
        int code = look_for_end(invocation, name, &is_draining);
        if (code != EXIT_CODE_OK || !is_draining)
            return code;
        pause_ms = poll_pause(pause_ms);
    }
}

int node_remove(struct invocation *invocation, const char *node, bool waits, bool *ret_is_draining)
{
    auto_json cJSON *keys = NULL;
    (void)node_peek(invocation, CLUSTER_KEYS_PATH, &keys); /* it only adds advice */

    struct response response;
    struct buffer path;
    api_path(&path, "cluster/nodes", node, NULL);
    int code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    *ret_is_draining = response.status == 202;
    response_deinit(&response);
    if (*ret_is_draining && waits)
        code = wait_until_removed(invocation, node);
    if (code == EXIT_CODE_OK)
        node_keys_tell_removed(keys, node);
    return code;
}

static int run_node_delete(struct invocation *invocation)
{
    bool waits = !arguments_switch(&invocation->arguments, "no-wait", false);
    for (uint32_t i = 0; i < (uint32_t)invocation->arguments.operand_count; i++) {
        const char *node = invocation->arguments.operands[i];
        bool is_draining = false;
        failover_tell_before_removal(invocation, node, false);
        int code = node_remove(invocation, node, waits, &is_draining);
        if (code == EXIT_CODE_OK)
            code = say(invocation, NULL, node, is_draining && !waits ? "gets no new runs and leaves" : "removed");
        if (code != EXIT_CODE_OK)
            return code;
    }
    return EXIT_CODE_OK;
}

/* --- snapshots --- */

static int complain_refused(const struct error *err)
{
    complain(NULL, "%s", err->message);
    return EXIT_CODE_REFUSED;
}

static void on_saved(void *arg, uint64_t bytes)
{
    progress_show(arg, bytes);
}

/* The file gets its name only when it is complete and synced. */
static int download(struct invocation *invocation, const cJSON *snapshot, struct file_draft *draft)
{
    const char *id = json_get_string(snapshot, "id");
    int64_t size = json_get_int(snapshot, "size_bytes", -1);
    struct response response;
    struct progress progress;
    struct buffer target;
    struct error err;
    api_path(&target, "cluster/snapshots", id != NULL ? id : "", NULL);
    progress_init(&progress, "fetching", size > 0 ? (uint64_t)size : 0, PROGRESS_BYTES);
    const struct request request = {
        .method = "GET", .path = target.data, .save = draft, .saved = on_saved, .saved_arg = &progress};
    int code = rest_call(invocation, NULL, &request, &response);
    progress_clear(&progress);
    buffer_deinit(&target);
    if (code != EXIT_CODE_OK)
        return code;
    uint64_t saved = response.saved;
    response_deinit(&response);
    if (size < 0 || saved != (uint64_t)size) {
        complain(NULL, "received %" PRIu64 " of %" PRId64 " bytes: the file was not kept", saved, size);
        return EXIT_CODE_REFUSED;
    }
    return file_draft_publish(draft, SNAPSHOT_MODE, &err) == STATUS_OK ? EXIT_CODE_OK : complain_refused(&err);
}

/* Shows where the snapshot is: on the node, or in the local file `path`. */
static void append_snapshot(struct invocation *invocation, const cJSON *answer, const char *path)
{
    bool is_name = invocation->format != FORMAT_TABLE;
    const char *shown = is_name ? json_get_string(answer, "id") : path != NULL ? path : json_get_string(answer, "file");
    const char *node = json_get_string(answer, "node_id");
    if (shown != NULL)
        text_append_safe(&invocation->out, shown, strlen(shown), TEXT_ONE_LINE);
    if (!is_name && node != NULL) {
        buffer_append_string(&invocation->out, path != NULL ? " fetched from node " : " written on node ");
        text_append_safe(&invocation->out, node, strlen(node), TEXT_ONE_LINE);
    }
    buffer_append_char(&invocation->out, '\n');
}

static int run_cluster_snapshot(struct invocation *invocation)
{
    const char *path = arguments_text(&invocation->arguments, "file");
    struct file_draft draft = {.fd = -1};
    cJSON *answer = NULL;
    int code = path != NULL ? target_open(path, &draft) : EXIT_CODE_OK;
    const char *target = "/api/v1/cluster/snapshots";
    if (arguments_switch(&invocation->arguments, "allow-removed", false))
        target = "/api/v1/cluster/snapshots?allow_removed=true";
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "POST", .path = target}, &answer, NULL);
    for (struct warning_reader reader = warnings_of(answer); warnings_next(&reader);)
        warn_user(NULL, "%s", reader.text);
    if (code == EXIT_CODE_OK && path != NULL)
        code = download(invocation, answer, &draft);
    file_draft_discard(&draft); /* does nothing after a successful download */
    if (code == EXIT_CODE_OK)
        node_keys_tell_to_save(invocation);
    if (code == EXIT_CODE_OK && (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML))
        code = invocation_show(invocation, answer);
    else if (code == EXIT_CODE_OK)
        append_snapshot(invocation, answer, path);
    cJSON_Delete(answer);
    return code;
}

static int run_cluster_transfer(struct invocation *invocation)
{
    const char *node = invocation->arguments.operand_count > 0 ? invocation->arguments.operands[0] : NULL;
    cJSON *answer = NULL;
    int code = post(invocation, "/api/v1/cluster/transfer-leadership", node, NULL, &answer);
    const char *leader = json_get_string(answer, "leader_id");
    if (code == EXIT_CODE_OK)
        code = say(invocation, answer, leader != NULL ? leader : "another one", "leads");
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

const struct command command_cluster_status = {
    .group = "cluster",
    .name = "status",
    .operands = "",
    .run = run_cluster_status,
    .summary = "Show the nodes and the leader, as the node you ask sees them",
    .examples = "chronosctl --server 10.0.0.2:8080 cluster status\n",
    .details = "LOG shows how much of the Raft log a node has replicated. Only the leader knows this of other nodes.\n",
};

const struct command command_cluster_join = {
    .group = "cluster",
    .name = "join",
    .operands = "NODE ADDRESS",
    .operands_min = 2,
    .operands_max = 2,
    .run = run_cluster_join,
    .summary = "Add a running node to the cluster",
    .examples = "chronosctl cluster join chronos-4 10.0.0.4:7000\n",
    .details =
        "The node must belong to no cluster, or be a single node that never had a job. It may be a node that was\n"
        "removed. ADDRESS is its cluster.raft.address. A node with cluster.raft.peers joins without this command.\n"
        "If the nodes joined with a token and all their addresses have changed, use this command to tell this\n"
        "node the new ADDRESS of NODE.\n",
};

static const struct flag remove_flags[] = {
    {"no-wait", 0, FLAG_SWITCH, NULL, "do not wait until the runs of a node have ended"},
    END_OF_FLAGS,
};

const struct command command_node_delete = {
    .group = "node",
    .name = "delete",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = remove_flags,
    .run = run_node_delete,
    .summary = "Remove nodes from the cluster, one after the other, without asking",
    .examples = "chronosctl node delete chronos-4\n",
    .details =
        "A node with runs gets no new ones. It leaves when they have ended, or after executors.lease_timeout. Until the\n"
        "node has left, cluster join cancels the removal. The command names the secrets that the node knew.\n",
};

const struct command command_cluster_transfer_leadership = {
    .group = "cluster",
    .name = "transfer-leadership",
    .operands = "[NODE]",
    .operands_max = 1,
    .run = run_cluster_transfer,
    .summary = "Make another node the leader",
    .examples = "chronosctl cluster transfer-leadership chronos-2\n",
    .details = "Without NODE, the node with the most complete log becomes the leader.\n",
};

static const struct flag snapshot_flags[] = {
    {"file", 'f', FLAG_TEXT, "FILE", "also download the snapshot to this file"},
    {"allow-removed", 0, FLAG_SWITCH, NULL, "take the old data of a node that was removed from its cluster"},
    END_OF_FLAGS,
};

const struct command command_cluster_snapshot = {
    .group = "cluster",
    .name = "snapshot",
    .operands = "[-f FILE]",
    .flags = snapshot_flags,
    .run = run_cluster_snapshot,
    .summary = "Write a snapshot in the data directory of the node you ask",
    .examples = "chronosctl --server 10.0.0.1:8080 cluster snapshot\n"
                "chronosctl cluster snapshot -f /backup/chronos.snapshot\n",
    .details =
        "It holds all jobs, runs and history. With several servers, the first one that answers writes it. A download that\n"
        "fails leaves no file. A node without a leader warns that its data may be old, and a removed node refuses.\n",
};

const struct command command_node_list = {
    .group = "node",
    .name = "list",
    .operands = "",
    .run = run_node_list,
    .summary = "List the nodes with their executors, tags and capacity",
    .examples = "chronosctl node list -o name\n",
    .details = "CAPACITY is the maximum number of concurrent runs on a node. A node that starts or stops has 0.\n",
};
