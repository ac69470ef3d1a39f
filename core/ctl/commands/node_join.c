/* node token create, list and delete, and node join. */
#include <inttypes.h>
#include <stdio.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/node/failover.h"
#include "ctl/commands/node_keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"

enum { BODY_MAX = 16 * 1024, WAIT_DEFAULT_MS = 5 * 60 * 1000, HINT_AFTER_MS = 15000, LOOK_MS = 100 };

static bool is_structured(const struct invocation *invocation)
{
    return invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML;
}

static void write_flag(struct json_writer *w, const struct invocation *invocation, const char *flag, const char *field)
{
    const char *value = arguments_text(&invocation->arguments, flag);
    if (value != NULL)
        json_member_string(w, field, value);
}

/* --- tokens --- */

/* Asks for the jobs and tags of the lost node, if the cluster can pass them on. */
static int write_replaced(struct invocation *invocation, const char *name, struct json_writer *w)
{
    auto_json cJSON *status = NULL;
    const int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/cluster/status"},
                               &status, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *node = node_in_list(json_get(status, "nodes"), name);
    if (json_has_true(node, "reachable")) {
        complain(NULL, "node \"%s\" is running; add the new node first, then run: chronosctl node delete %s", name,
                 name);
        return EXIT_CODE_REFUSED;
    }

    /* After a restore, the cluster has only the key of a lost node. */
    auto_json cJSON *keys = NULL;
    if (node == NULL) {
        (void)node_peek(invocation, CLUSTER_KEYS_PATH, &keys); /* the request for the token reports an error */
        node = node_in_list(json_get(keys, "nodes"), name);
    }
    if (node != NULL)
        json_member_string(w, "replaces", name);
    return EXIT_CODE_OK;
}

static int delete_token(struct invocation *invocation, const char *id)
{
    auto_buffer struct buffer path = {.size = 0};
    struct response response;
    api_path(&path, "node-tokens", id, NULL);
    const int code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    if (code == EXIT_CODE_OK)
        response_deinit(&response);
    return code;
}

static int show_token(struct invocation *invocation, const cJSON *token)
{
    if (is_structured(invocation))
        return invocation_show(invocation, token);
    show_warnings(NULL, json_get(token, "warnings"));
    buffer_appendf(&invocation->out, "%s\n",
                   json_get_text(token, invocation->format == FORMAT_NAME ? "token" : "command"));
    if (invocation->format == FORMAT_NAME)
        return EXIT_CODE_OK;

    const int64_t uses = json_get_int(token, "uses_left", 1);
    const char *lifetime = arguments_text(&invocation->arguments, "expires-in");
    complain(NULL, "run this line on %" PRId64 " new machine%s within %s; %s must reach %s", uses, uses == 1 ? "" : "s",
             lifetime != NULL ? lifetime : "1h", uses == 1 ? "it" : "they", json_get_text(token, "address"));
    if (arguments_has(&invocation->arguments, "replace"))
        complain(NULL, "the new machine takes over the jobs of \"%s\", so give it their scripts and files first",
                 arguments_text(&invocation->arguments, "replace"));
    else
        failover_tell_before_growth(invocation);
    return EXIT_CODE_OK;
}

static int run_token_create(struct invocation *invocation)
{
    auto_buffer struct buffer body = {.limit = BODY_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    write_flag(&w, invocation, "expires-in", "expires_in");
    write_flag(&w, invocation, "address", "address");
    if (arguments_has(&invocation->arguments, "uses"))
        json_member_int(&w, "uses", arguments_number(&invocation->arguments, "uses", 1));
    const char *lost = arguments_text(&invocation->arguments, "replace");
    int code = lost != NULL ? write_replaced(invocation, lost, &w) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    json_object_end(&w);
    if (body.failed != STATUS_OK)
        return complain_usage("the address is too long");

    auto_json cJSON *token = NULL;
    code = rest_json(
        invocation, NULL,
        &(struct request){.method = "POST", .path = "/api/v1/node-tokens", .body = body.data, .repeatable = true},
        &token, NULL);
    if (code != EXIT_CODE_OK)
        return code;

    /* The token comes first, so that a cluster which cannot make one keeps its node. */
    bool is_draining = false;
    if (lost != NULL && invocation->format == FORMAT_TABLE)
        failover_tell_before_removal(invocation, lost, true);
    if (lost != NULL)
        code = node_remove(invocation, lost, true, &is_draining);
    if (code == EXIT_CODE_OK)
        return show_token(invocation, token);
    (void)delete_token(invocation, json_get_text(token, "id")); /* nobody has seen it */
    return code;
}

static int run_token_list(struct invocation *invocation)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"STATE", .member = "state", .write = cell_validity},
        {"USES LEFT", .member = "uses_left", .write = cell_count},
        {"ENDS", .member = "expires_at", .write = cell_time},
        {"BY", .member = "created_by"},
        END_OF_COLUMNS,
    };
    return node_show_list(invocation, "/api/v1/node-tokens", "node_tokens", columns);
}

static int run_token_delete(struct invocation *invocation)
{
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        const char *id = invocation->arguments.operands[i];
        const int code = delete_token(invocation, id);
        if (code != EXIT_CODE_OK)
            return code;
        if (!is_structured(invocation))
            buffer_appendf(&invocation->out, invocation->format == FORMAT_NAME ? "%s\n" : "node token %s deleted\n",
                           id);
    }
    return EXIT_CODE_OK;
}

/* --- join --- */

/* *ret_count: the number of members; 0 if the cluster asks for a token that this user lacks. */
static bool is_full_member(struct invocation *invocation, const cJSON *joined, int *ret_count)
{
    auto_json cJSON *status = NULL;
    const int http_status = node_peek(invocation, "/api/v1/cluster/status", &status);
    const cJSON *members = json_get(status, "nodes"), *own = node_in_list(members, json_get_text(joined, "node_id"));
    *ret_count = cJSON_GetArraySize(members);
    if (http_status != 401 && !json_has_true(own, "voter"))
        return false;

    /* The node is not ready while it leaves its own cluster. */
    auto_json cJSON *ready = NULL;
    const bool has_left = *ret_count != 1 || !json_has_true(joined, "restarts");
    return has_left && node_peek(invocation, "/ready", &ready) == 200;
}

/* Only the members notice that their calls fail, so the log of the new node does not show it. */
static void explain_wait(const char *state, const cJSON *joined)
{
    complain(NULL, "%s; the other nodes must reach it at %s", state, json_get_text(joined, "address"));
    complain(
        NULL,
        "if `chronosctl node list` on a member shows it as unreachable, open that port, or repeat the join with --address; otherwise see its log");
}

static int await_member(struct invocation *invocation, const cJSON *joined, int *ret_count)
{
    const int64_t began_ms = clock_monotonic_ms();
    const int64_t limit_ms = arguments_duration(&invocation->arguments, "wait-timeout", WAIT_DEFAULT_MS);
    bool has_hinted = false;
    while (!is_full_member(invocation, joined, ret_count)) {
        const int64_t waited_ms = clock_monotonic_ms() - began_ms;
        if (waited_ms >= limit_ms) {
            explain_wait("the node is not a full member yet, and keeps trying", joined);
            return EXIT_CODE_REFUSED;
        }
        if (waited_ms >= HINT_AFTER_MS && !has_hinted)
            explain_wait("still waiting for the cluster's data", joined);
        has_hinted = waited_ms >= HINT_AFTER_MS;
        (void)clock_poll(NULL, 0, LOOK_MS);
    }
    return EXIT_CODE_OK;
}

static int send_token(struct invocation *invocation, cJSON **ret)
{
    const char *token = invocation->arguments.operands[0];
    auto_buffer struct buffer input = {.limit = BODY_MAX};
    if (strcmp(token, "-") == 0) {
        struct error err;
        if (file_read("/dev/stdin", &input, &err) != STATUS_OK)
            return complain_error(NULL, &err);
        token = input.size > 0 ? input.data : "";
    }

    auto_buffer struct buffer body = {.limit = BODY_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "token", token);
    write_flag(&w, invocation, "name", "node_id");
    write_flag(&w, invocation, "address", "address");
    json_object_end(&w);
    if (body.failed != STATUS_OK)
        return complain_usage("the token, the name or the address is too long");

    /* Other users can read the command line while this program waits. */
    explicit_bzero((char *)invocation->arguments.operands[0], strlen(invocation->arguments.operands[0]));
    return rest_json(
        invocation, NULL,
        &(struct request){.method = "POST", .path = "/api/v1/node/join", .body = body.data, .repeatable = true}, ret,
        NULL);
}

static int run_join(struct invocation *invocation)
{
    if (client_server_count(invocation->client) > 1)
        return complain_usage("node join goes to the new node alone; name it with --server");

    auto_json cJSON *joined = NULL;
    int code = send_token(invocation, &joined), count = 0;
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(joined, "warnings"));
    code = await_member(invocation, joined, &count);
    if (code != EXIT_CODE_OK)
        return code;

    if (count == 0)
        complain(NULL, "this node now asks for a token of the cluster");
    if (count == 2)
        complain(NULL, "two nodes stop if either fails; add a third");
    if (is_structured(invocation))
        return invocation_show(invocation, joined);

    const char *name = json_get_text(joined, "node_id");
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else
        buffer_appendf(&invocation->out, "node \"%s\" %s at %s\n", name,
                       json_has_true(joined, "restarts") ? "joined" : "is already a member",
                       json_get_text(joined, "address"));
    return EXIT_CODE_OK;
}

/* --- flags and help --- */

static const struct flag create_flags[] = {
    {"uses", 0, FLAG_NUMBER, "N", "how many nodes may join (default: enough for three nodes, at least 1)"},
    {"expires-in", 0, FLAG_DURATION, "DURATION", "lifetime of the token, from 1s to 24h (default 1h)"},
    {"address", 0, FLAG_TEXT, "HOST[:PORT]",
     "where new nodes reach a single node (default: its IP address, port 7000)"},
    {"replace", 0, FLAG_TEXT, "NODE", "remove this node, which must be down; the new one gets its jobs and tags"},
    END_OF_FLAGS,
};

const struct command command_node_token_create = {
    .group = "node",
    .name = "token create",
    .operands = "",
    .flags = create_flags,
    .run = run_token_create,
    .summary = "Print the line that adds another machine to the cluster",
    .examples = "chronosctl node token create\n"
                "chronosctl node token create --replace chronos-1\n",
    .details =
        "A node that joins receives all jobs and secrets, so keep the line private. -o name prints only the token.\n",
};

const struct command command_node_token_list = {
    .group = "node",
    .name = "token list",
    .operands = "",
    .flags = wide_flags,
    .run = run_token_list,
    .summary = "List the node tokens",
    .examples = "chronosctl node token list\n",
};

const struct command command_node_token_delete = {
    .group = "node",
    .name = "token delete",
    .operands = "ID...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_token_delete,
    .summary = "Delete node tokens; nodes that have joined stay",
    .examples = "chronosctl node token delete $(chronosctl node token list -o name)\n",
};

static const struct flag join_flags[] = {
    {"name", 0, FLAG_TEXT, "NAME", "name of the new node (default: its node_id, with the next free number)"},
    {"address", 0, FLAG_TEXT, "HOST[:PORT]",
     "where the other nodes reach it (default: its IP address, and their port)"},
    {"wait-timeout", 0, FLAG_DURATION, "DURATION", "how long to wait until it is a full member (default 5m)"},
    END_OF_FLAGS,
};

const struct command command_node_join = {
    .group = "node",
    .name = "join",
    .operands = "TOKEN",
    .operands_min = 1,
    .operands_max = 1,
    .flags = join_flags,
    .run = run_join,
    .summary = "Make the node on this machine a member of the token's cluster",
    .examples = "chronosctl node join - < node.token\n",
    .details =
        "The node must have no jobs, variables or hosts. Give - as TOKEN to read it from standard input. If the join is\n"
        "interrupted, repeat it. A removed node, or the clone of a member, moves its data aside and joins with a new key.\n",
};
