/* What lets a machine join: host token create, list and revoke; host replace; host key get and rotate. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum { TEXT_MAX = 16 * 1024 };

static const char collection[] = "host-tokens";

/* --- create and replace --- */

static void describe_token(struct invocation *invocation, const cJSON *token, struct buffer *out)
{
    const int64_t uses = json_get_int(token, "uses_left", 1);
    const char *names = json_get_string(token, "names");
    buffer_appendf(out, "The token lets %" PRId64 " %s join", uses, uses == 1 ? "host" : "hosts");
    if (names != NULL && strcmp(names, "*") != 0)
        buffer_appendf(out, " as %s", names);
    buffer_append_string(out, ", until ");
    append_exact_time(invocation, json_get_string(token, "expires_at"), out);
    buffer_appendf(out,
                   ". It is shown only once.\n"
                   "Run this on %s machine. To let jobs run as root there, add --allow-user root.\n",
                   uses == 1 ? "the" : "each");
}

/* With --install it comes before the token, so that a refusal leaves the token's name free. */
static int get_installer(struct invocation *invocation, cJSON **ret)
{
    if (!arguments_switch(&invocation->arguments, "install", false))
        return EXIT_CODE_OK;
    const int code =
        rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/host-installer"}, ret, NULL);
    if (code != EXIT_CODE_OK || json_get_string(*ret, "command") != NULL)
        return code;
    complain(NULL, "%s", json_get_text(*ret, "reason"));
    return EXIT_CODE_REFUSED;
}

/* `echo` is a part of the shell, so the token is no argument of a process. */
static bool use_installer(cJSON *token, const cJSON *installer)
{
    struct buffer line;
    buffer_init(&line, TEXT_MAX);
    buffer_appendf(&line, "echo %s | %s", json_get_text(token, "token"), json_get_text(installer, "command"));
    cJSON_DeleteItemFromObjectCaseSensitive(token, "command");
    const bool is_set = line.failed == STATUS_OK && cJSON_AddStringToObject(token, "command", line.data) != NULL;
    buffer_deinit(&line);
    return is_set;
}

/* A file or pipe gets only the command. */
static int show_token(struct invocation *invocation, const cJSON *token)
{
    const char *line = json_get_string(token, invocation->format == FORMAT_NAME ? "token" : "command");
    struct buffer text, *out = &invocation->out;
    show_warnings(NULL, json_get(token, "warnings"));
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, token);
    if (line == NULL) {
        complain(NULL, "the answer has no token; is it Chronos?");
        return EXIT_CODE_REFUSED;
    }
    buffer_init(&text, TEXT_MAX);
    describe_token(invocation, token, &text);
    style_make_safe(&text, false);
    if (invocation->format == FORMAT_TABLE && text.failed == STATUS_OK && invocation->out_is_terminal)
        buffer_appendf(out, "%s\n", text.data);
    else if (invocation->format == FORMAT_TABLE && text.failed == STATUS_OK)
        (void)fputs(text.data, stderr);
    text_append_safe(out, line, strlen(line), TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
    buffer_deinit(&text);
    return EXIT_CODE_OK;
}

static bool add_text(const struct arguments *arguments, const char *flag, cJSON *body, const char *member)
{
    return !arguments_has(arguments, flag) ||
           cJSON_AddStringToObject(body, member, arguments_text(arguments, flag)) != NULL;
}

static int fill_token(const struct arguments *arguments, cJSON *body)
{
    struct error err;
    if (cJSON_AddStringToObject(body, "name", arguments->operands[0]) == NULL ||
        !add_text(arguments, "names", body, "names") || !add_text(arguments, "expires-in", body, "expires_in") ||
        cJSON_AddNumberToObject(body, "uses", (double)arguments_number(arguments, "uses", 1)) == NULL ||
        cJSON_AddBoolToObject(body, "ephemeral", arguments_switch(arguments, "ephemeral", false)) == NULL)
        return complain_no_memory();
    if (job_flags_tags(arguments, body, &err) != STATUS_OK ||
        job_flags_pairs(arguments, "scope", body, "for", &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    return EXIT_CODE_OK;
}

/* The request has no key, because a replayed answer has no secret. A repetition is harmless: at worst it leaves a token
 * whose secret nobody knows. So the command waits for a cluster that is still starting. */
static int request_token(struct invocation *invocation, const struct buffer *path, const cJSON *body)
{
    cJSON *token = NULL, *installer = NULL;
    const struct request request = {.method = "POST", .path = path->data, .repeatable = true};
    int code = get_installer(invocation, &installer);
    if (code == EXIT_CODE_OK)
        code = send_job(invocation, NULL, &request, body, &token, NULL);
    if (code == EXIT_CODE_OK && installer != NULL && json_get_string(token, "token") != NULL &&
        !use_installer(token, installer))
        code = complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = show_token(invocation, token);
    cJSON_Delete(installer);
    cJSON_Delete(token);
    return code;
}

static int run_token_create(struct invocation *invocation)
{
    struct buffer path;
    cJSON *body = cJSON_CreateObject();
    int code = fill_token(&invocation->arguments, body);
    api_path(&path, collection, NULL, NULL);
    if (code == EXIT_CODE_OK)
        code = request_token(invocation, &path, body);
    buffer_deinit(&path);
    cJSON_Delete(body);
    return code;
}

static int run_host_replace(struct invocation *invocation)
{
    struct buffer path;
    cJSON *body = cJSON_CreateObject();
    api_path(&path, "hosts", invocation->arguments.operands[0], "/replace");
    int code = body != NULL && add_text(&invocation->arguments, "expires-in", body, "expires_in")
                   ? request_token(invocation, &path, body)
                   : complain_no_memory();
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        (void)fputs(
            "The old key is cut off. Due times until a machine joins with this token follow missed_run_policy.\n",
            stderr);
    buffer_deinit(&path);
    cJSON_Delete(body);
    return code;
}

/* --- list --- */

static void cell_hosts(struct cell *cell)
{
    cell_count(cell);
    if (json_has_true(cell->object, "ephemeral"))
        buffer_append_string(cell->text, " (ephemeral)");
}

static int token_table(struct invocation *invocation, const cJSON *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"NAMES", .member = "names"},
        {"TAGS", .member = "tags", .write = cell_tags},
        {"SCOPE", .member = "for", .write = cell_tags},
        {"USES LEFT", .member = "uses_left", .write = cell_count},
        {"HOSTS", .member = "hosts", .write = cell_hosts},
        {"STATE", .member = "state", .write = cell_validity},
        {"BY", .member = "created_by"},
        {"ENDS", .member = "expires_at", .write = cell_time},
        END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns}, rows);
}

static int run_token_list(struct invocation *invocation)
{
    cJSON *answer = NULL;
    int code = rest_list(invocation, "/api/v1/host-tokens", "host_tokens", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "host_tokens");
    if (invocation->format == FORMAT_NAME)
        host_append_names(invocation, rows, "name");
    else
        code = invocation->format == FORMAT_TABLE ? token_table(invocation, rows) : invocation_show(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- revoke --- */

static int ask_about_hosts(struct invocation *invocation, const char *name, bool *ret_removes)
{
    cJSON *token = NULL;
    const int code = host_call(invocation, "GET", collection, name, NULL, NULL, &token);
    const int64_t count = json_get_int(token, "hosts", 0);
    cJSON_Delete(token);
    *ret_removes = count > 0 && prompt_confirm("%" PRId64 " %s joined with this token. Remove %s too?", count,
                                               count == 1 ? "host" : "hosts", count == 1 ? "it" : "them");
    return code;
}

static void describe_revoked(struct invocation *invocation, const char *name, const cJSON *answer)
{
    const int64_t removed = json_get_int(answer, "removed_hosts", 0), kept = json_get_int(answer, "hosts", 0);
    struct buffer *out = &invocation->out;
    buffer_appendf(out, "host token \"%s\" revoked", name); /* the server knew the name, so it is plain */
    if (removed > 0)
        buffer_appendf(out, ", %" PRId64 " %s removed", removed, removed == 1 ? "host" : "hosts");
    if (kept > 0)
        buffer_appendf(out, "; %" PRId64 " %s, until: chronosctl host delete '*' --joined-with %s", kept,
                       kept == 1 ? "host stays" : "hosts stay", name);
    buffer_append_char(out, '\n');
}

static int run_token_delete(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *name = arguments->operands[0];
    const bool keeps = arguments_switch(arguments, "keep-hosts", false);
    bool removes = arguments_switch(arguments, "delete-hosts", false);
    cJSON *answer = NULL;
    if (keeps && removes)
        return complain_usage("--keep-hosts and --delete-hosts exclude each other");
    const bool asks = !keeps && !arguments_has(arguments, "delete-hosts") && isatty(STDIN_FILENO) == 1;
    int code = asks ? ask_about_hosts(invocation, name, &removes) : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK)
        code = host_call(invocation, "DELETE", collection, name, removes ? "?remove_hosts=true" : NULL, NULL, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(name, json_get(answer, "warnings"));
    if (invocation->format == FORMAT_TABLE)
        describe_revoked(invocation, name, answer);
    else if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else
        code = invocation_show(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- the key --- */

static int call_key(struct invocation *invocation, const struct request *request)
{
    cJSON *key = NULL;
    const cJSON *member;
    int code = rest_json(invocation, NULL, request, &key, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, key);
    else if (invocation->format == FORMAT_TABLE)
        cJSON_ArrayForEach(member, key)
            append_member(invocation, member);
    else if (json_get_string(key, "digest") != NULL)
        buffer_appendf(&invocation->out, "%s\n", json_get_string(key, "digest"));
    cJSON_Delete(key);
    return code;
}

static int run_key_get(struct invocation *invocation)
{
    return call_key(invocation, &(struct request){.method = "GET", .path = "/api/v1/host-key"});
}

/* A second rotation locks absent hosts out, so a repeated request has the same idempotency key. */
static int run_key_rotate(struct invocation *invocation)
{
    const char *body = arguments_switch(&invocation->arguments, "seal", false) ? "{\"seal\":true}" : NULL;
    return call_key(invocation,
                    &(struct request){.method = "POST", .path = "/api/v1/host-key/rotate", .body = body, .once = true});
}

/* --- flags and help --- */

/* clang-format off */
#define EXPIRES_FLAG {"expires-in", 0, FLAG_DURATION, "DURATION", "lifetime of the token, from 1s to 3650d (default 1h)"}
#define INSTALL_FLAG {"install", 0, FLAG_SWITCH, NULL, "print a command that first installs the agent from the nodes"}
/* clang-format on */

static const struct flag token_create_flags[] = {
    {"uses", 0, FLAG_NUMBER, "N", "number of hosts that can join with it (default 1)"},
    {"names", 0, FLAG_TEXT, "PATTERN", "names that the hosts may have, such as 'web-*' (default: any free name)"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "tag that the hosts get; repeatable"},
    {"scope", 0, FLAG_LIST, "KEY=VALUE",
     "scope whose jobs may run on the hosts, besides those of administrators; repeatable"},
    EXPIRES_FLAG,
    {"ephemeral", 0, FLAG_SWITCH, NULL, "remove each host an hour after it is lost"},
    INSTALL_FLAG,
    END_OF_FLAGS,
};

const struct command command_host_token_create = {
    .group = "host",
    .name = "token create",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .flags = token_create_flags,
    .run = run_token_create,
    .summary = "Create a token for new hosts, and print the command that joins one",
    .examples = "chronosctl host token create web --names 'web-*' --tag role=web --uses 50\n"
                "chronosctl host token create db --install\n"
                "chronosctl host token create workers --uses 10000 --expires-in 90d --ephemeral -o name\n",
    .details = "Set agents.address on a node first. Redirected output has only the command; -o name prints only the\n"
               "token. The command of --install needs curl or wget, and sha256sum; a node needs\n"
               "agents.install_directory.\n",
};

const struct command command_host_token_list = {
    .group = "host",
    .name = "token list",
    .operands = "",
    .flags = wide_flags,
    .run = run_token_list,
    .summary = "List the tokens for new hosts",
    .examples = "chronosctl host token list\n",
    .details = "HOSTS counts the present hosts that joined with the token.\n",
};

static const struct flag token_revoke_flags[] = {
    {"delete-hosts", 0, FLAG_SWITCH, NULL, "also remove the hosts that joined with it"},
    {"keep-hosts", 0, FLAG_SWITCH, NULL, "keep these hosts, and do not ask (default without a terminal)"},
    END_OF_FLAGS,
};

const struct command command_host_token_delete = {
    .group = "host",
    .name = "token delete",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .flags = token_revoke_flags,
    .run = run_token_delete,
    .summary = "Revoke a token for new hosts",
    .examples = "chronosctl host token delete web --delete-hosts\n",
    .details = "Hosts that have joined do not need the token. On a terminal, the command asks whether to remove\n"
               "these hosts too.\n",
};

static const struct flag replace_flags[] = {EXPIRES_FLAG, INSTALL_FLAG, END_OF_FLAGS};

const struct command command_host_replace = {
    .group = "host",
    .name = "replace",
    .operands = "HOST",
    .operands_min = 1,
    .operands_max = 1,
    .flags = replace_flags,
    .run = run_host_replace,
    .summary = "Print the command with which a reinstalled machine takes over a host",
    .examples = "chronosctl host replace web-7\n",
    .details = "The host keeps its name, tags and history. Its old key stops working at once.\n",
};

const struct command command_host_key_get = {
    .group = "host",
    .name = "key get",
    .operands = "",
    .run = run_key_get,
    .summary = "Show the digest of the cluster key that agents trust, and the addresses that they dial",
    .examples = "chronosctl host key get\n",
    .details = "Each host token contains the digest and the addresses.\n",
};

static const struct flag key_rotate_flags[] = {
    {"seal", 0, FLAG_SWITCH, NULL, "encrypt this and later keys with the key for secrets, which a restore then needs"},
    END_OF_FLAGS,
};

const struct command command_host_key_rotate = {
    .group = "host",
    .name = "key rotate",
    .operands = "",
    .flags = key_rotate_flags,
    .run = run_key_rotate,
    .summary = "Replace the cluster key",
    .examples = "chronosctl host key rotate\n",
    .details = "Agents get the new key over their link. A host that misses two rotations must join again. So after an\n"
               "error, check with host key get whether the key has changed before you try again.\n",
};
