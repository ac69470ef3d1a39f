#include "ctl/commands/node_keys.h"

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"

enum { NAMES_SHOWN_MAX = 20, LINE_SIZE_MAX = 8192, ROTATION_WAIT_MS = 60000 };

int node_peek(struct invocation *invocation, const char *path, cJSON **ret)
{
    struct response response;
    struct error ignored;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path}, &response, &ignored) !=
        STATUS_OK)
        return 0;

    enum status parsed = STATUS_OK;
    if (response.status == 200 && response.body.size > 0)
        parsed = json_parse(response.body.data, response.body.size, ret, &ignored);
    const int http_status = parsed == STATUS_OK ? response.status : 0;
    response_deinit(&response);
    return http_status;
}

const cJSON *node_in_list(const cJSON *nodes, const char *name)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, nodes)
        if (json_has_string(node, "node_id", name))
            return node;
    return NULL;
}

int node_show_list(struct invocation *invocation, const char *path, const char *field, const struct column *columns)
{
    auto_json cJSON *answer = NULL;
    const int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (invocation->format != FORMAT_NAME)
        return listing_show(invocation, (struct layout){.columns = columns}, json_get(answer, field));

    const cJSON *row;
    cJSON_ArrayForEach(row, json_get(answer, field))
        buffer_appendf(&invocation->out, "%s\n", json_get_text(row, columns[0].member));
    return EXIT_CODE_OK;
}

/* --- advice --- */

static void tell_names(const char *what, const cJSON *names, const char *advice)
{
    auto_buffer struct buffer line = {.limit = LINE_SIZE_MAX};
    const cJSON *name;
    int count = 0;
    cJSON_ArrayForEach(name, names) {
        count++;
        if (cJSON_IsString(name) && count <= NAMES_SHOWN_MAX)
            buffer_appendf(&line, "%s%s", count > 1 ? ", " : "", name->valuestring);
    }
    if (count > NAMES_SHOWN_MAX)
        buffer_appendf(&line, " and %d more", count - NAMES_SHOWN_MAX);
    if (line.size > 0)
        complain(NULL, "  %s %s: %s", what, line.data, advice);
}

void node_keys_tell_removed(const cJSON *keys, const char *name)
{
    const cJSON *pin = node_in_list(json_get(keys, "nodes"), name), *secrets = json_get(keys, "secrets");
    if (pin == NULL && cJSON_GetArraySize(secrets) == 0)
        return;

    if (pin != NULL)
        complain(NULL, "the removal revokes the key of node \"%s\"", name);
    complain(NULL, "if somebody else can get the disk of \"%s\", replace the secrets that it knew:", name);
    if (json_has_true(keys, "secrets_key_generated"))
        complain(NULL, "  the key for secrets: chronosctl variable rotate --new-key");
    else if (json_get_string(keys, "secrets_key") != NULL)
        complain(NULL, "  the key in secrets.key_file");
    tell_names("the variables", secrets, "chronosctl variable set NAME");
    tell_names("the API tokens", json_get(pin, "tokens"), "chronosctl token delete NAME");
    complain(NULL, "  the key with which nodes identify themselves to agents: chronosctl host key rotate");
    complain(NULL,
             "  passwords and URLs in jobs and notifiers, and the secrets of auth.users, auth.oidc and auth.proxy");
}

void node_keys_tell_to_save(struct invocation *invocation)
{
    auto_json cJSON *keys = NULL;
    (void)node_peek(invocation, CLUSTER_KEYS_PATH, &keys); /* it only adds advice */
    if (json_has_true(keys, "secrets_key_generated"))
        complain(
            NULL,
            "a restore also needs the key for secrets, which no snapshot has; copy %s from the node, and keep it apart from the backups",
            json_get_text(keys, "secrets_key_file"));
}

/* --- rotation --- */

static int post(struct invocation *invocation, const char *path)
{
    struct response response;
    const int code =
        rest_call(invocation, NULL, &(struct request){.method = "POST", .path = path, .once = true}, &response);
    if (code == EXIT_CODE_OK)
        response_deinit(&response);
    return code;
}

int node_keys_rotate_secrets(struct invocation *invocation)
{
    const int code = post(invocation, "/api/v1/cluster/secrets-key/rotate");
    if (code == EXIT_CODE_OK)
        node_keys_tell_to_save(invocation);
    return code;
}

static int await_rotation(struct invocation *invocation, const char *name)
{
    const int64_t deadline_ms = clock_monotonic_ms() + ROTATION_WAIT_MS;
    for (int64_t pause_ms = 0; clock_monotonic_ms() < deadline_ms; pause_ms = poll_pause(pause_ms)) {
        auto_json cJSON *keys = NULL;
        const int code =
            rest_json(invocation, NULL,
                      &(struct request){.method = "GET", .path = CLUSTER_KEYS_PATH "?consistent=true"}, &keys, NULL);
        if (code != EXIT_CODE_OK || !json_has_true(node_in_list(json_get(keys, "nodes"), name), "rotating"))
            return code;
    }
    complain(NULL, "the old key of node \"%s\" is still valid; the rotation continues when all nodes are up", name);
    return EXIT_CODE_REFUSED;
}

static int run_key_rotate(struct invocation *invocation)
{
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        const char *name = invocation->arguments.operands[i];
        auto_buffer struct buffer path = {.size = 0};
        api_path(&path, "cluster/nodes", name, "/rotate-key");
        int code = post(invocation, path.data);
        if (code == EXIT_CODE_OK)
            code = await_rotation(invocation, name);
        if (code != EXIT_CODE_OK)
            return code;

        if (invocation->format == FORMAT_TABLE)
            buffer_appendf(&invocation->out, "node \"%s\" has a new key, and its old key is revoked\n", name);
        else if (invocation->format == FORMAT_NAME)
            buffer_appendf(&invocation->out, "%s\n", name);
    }
    return EXIT_CODE_OK;
}

static int run_key_list(struct invocation *invocation)
{
    static const struct column columns[] = {
        {"NODE", .member = "node_id"},
        {"PUBLIC KEY", .member = "public_key"},
        {"ROTATING", .member = "rotating", .write = cell_yes_no},
        {"ENDS", .member = "valid_until", .write = cell_time},
        END_OF_COLUMNS,
    };
    return node_show_list(invocation, CLUSTER_KEYS_PATH, "nodes", columns);
}

const struct command command_node_key_list = {
    .group = "node",
    .name = "key list",
    .operands = "",
    .flags = wide_flags,
    .run = run_key_list,
    .summary = "List the pinned keys of the nodes",
    .examples = "chronosctl node key list\n",
    .details = "A key expires only if its node is not a member of the cluster.\n",
};

const struct command command_node_key_rotate = {
    .group = "node",
    .name = "key rotate",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_key_rotate,
    .summary = "Replace the keys with which nodes prove their identity",
    .examples = "chronosctl node key rotate chronos-2\n",
    .details = "All nodes must be up. No node restarts.\n",
};
