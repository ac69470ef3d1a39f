/* token create, renew, list and revoke: the tokens that the server keeps for all nodes. ctl/client/token_file.c has
 * those of files. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/client/token_file.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

static const char collection[] = "tokens";

/* "etl-*, team=backend"; nothing for a token without a scope */
static void append_scope(struct buffer *out, const char *prefix, const cJSON *tags)
{
    const cJSON *tag;
    size_t start = out->size;
    if (prefix != NULL && prefix[0] != '\0')
        buffer_appendf(out, "%s*", prefix);
    cJSON_ArrayForEach(tag, tags)
        buffer_appendf(out, "%s%s=%s", out->size > start ? ", " : "", tag->string,
                       cJSON_IsString(tag) ? tag->valuestring : "?");
}

/* --- create and renew --- */

static int fill(const struct arguments *arguments, cJSON *token)
{
    const char *role = arguments_text(arguments, "role"), *end = arguments_text(arguments, "expires-in");
    const char *prefix = arguments_text(arguments, "name-prefix");
    struct error err;
    if (role == NULL)
        return complain_usage("token create needs --role: viewer, operator, editor or administrator");
    bool done = cJSON_AddStringToObject(token, "name", arguments->operands[0]) != NULL &&
                cJSON_AddStringToObject(token, "role", role) != NULL &&
                (end == NULL || cJSON_AddStringToObject(token, "expires_in", end) != NULL) &&
                (prefix == NULL || cJSON_AddStringToObject(token, "name_prefix", prefix) != NULL);
    if (done && job_flags_tags(arguments, token, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    return done ? EXIT_CODE_OK : complain_no_memory();
}

/* "token "ci" created: role editor for the jobs team=backend, ends 2027-04-01T00:00:00.000Z (in 89d)" */
static void describe(struct invocation *invocation, const cJSON *token, struct buffer *out)
{
    const char *end = json_get_string(token, "expires_at");
    const char *overlap_end = json_get_string(token, "overlap_until");
    const bool is_renewed = json_get(token, "renewed_at") != NULL;
    struct buffer scope;
    buffer_init(&scope, 4096);
    append_scope(&scope, json_get_string(token, "name_prefix"), json_get(token, "tags"));
    buffer_appendf(out, "token \"%s\" %s: role %s%s%s, %s", json_get_string(token, "name"),
                   is_renewed ? "renewed" : "created", json_get_string(token, "role"),
                   scope.size > 0 ? " for the jobs " : "", scope.size > 0 ? scope.data : "",
                   end != NULL ? "ends " : "without end");
    buffer_deinit(&scope);
    if (end != NULL)
        append_exact_time(invocation, end, out);
    if (is_renewed)
        buffer_append_string(out, overlap_end != NULL ? "\nThe old secret ends " : "\nThe old secret has ended.");
    if (overlap_end != NULL)
        append_exact_time(invocation, overlap_end, out);
    buffer_append_char(out, '\n');
}

/* `secret` NULL: it was saved. */
static int show_created(struct invocation *invocation, const cJSON *token, const char *secret)
{
    struct buffer *out = &invocation->out, text;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, token);
    if (invocation->format == FORMAT_NAME) {
        buffer_appendf(out, "%s\n", secret != NULL ? secret : json_get_string(token, "name"));
        return EXIT_CODE_OK;
    }
    buffer_init(&text, 4096);
    describe(invocation, token, &text);
    style_make_safe(&text, false); /* it may go to standard error */
    if (secret == NULL)
        buffer_append(out, text.data, text.size);
    else if (invocation->out_is_terminal)
        buffer_appendf(out, "%sThe token, which is shown only once:\n\n  %s\n", text.data, secret);
    else { /* ">ci.token" gets the token alone */
        buffer_appendf(out, "%s\n", secret);
        (void)fputs(text.data, stderr);
    }
    buffer_deinit(&text);
    return EXIT_CODE_OK;
}

/* Sends the request that creates or renews a token, and saves or prints the secret. */
static int fetch_secret(struct invocation *invocation, const cJSON *body, bool is_renewal)
{
    const char *name = invocation->arguments.operands[0], *path = arguments_text(&invocation->arguments, "save");
    const bool overwrites = is_renewal && path != NULL && access(path, F_OK) == 0;
    int file = -1;
    if (path != NULL) { /* first, because the server shows the token only once */
        file = overwrites ? token_file_reopen(invocation->client, name, path) : token_file_create(path);
        if (file < 0)
            return EXIT_CODE_REFUSED;
    }

    struct buffer where;
    cJSON *answer = NULL;
    api_path(&where, collection, is_renewal ? name : NULL, is_renewal ? "/renew" : NULL);
    int code = send_job(invocation, NULL, &(struct request){.method = "POST", .path = where.data}, body, &answer, NULL);
    buffer_deinit(&where);
    if (code == EXIT_CODE_OK && (json_get_string(answer, "name") == NULL || json_get_string(answer, "role") == NULL)) {
        complain(NULL, "the answer has no token; is it Chronos?");
        code = EXIT_CODE_REFUSED;
    }

    /* The response to a repeated request has no secret. */
    cJSON *secret = cJSON_DetachItemFromObjectCaseSensitive(answer, "token");
    const char *text = code == EXIT_CODE_OK && cJSON_IsString(secret) ? secret->valuestring : NULL;
    bool is_lost = text == NULL;
    if (overwrites && is_lost)
        (void)close(file); /* it keeps the old secret */
    else if (file >= 0)
        is_lost = token_file_finish(file, path, text) != EXIT_CODE_OK;
    if (code == EXIT_CODE_OK && is_lost) {
        complain(NULL, "the new token is lost; replace it: chronosctl token renew %s", name);
        code = EXIT_CODE_REFUSED;
    }

    if (code == EXIT_CODE_OK && file < 0 && invocation->format != FORMAT_TABLE && invocation->format != FORMAT_NAME &&
        cJSON_AddStringToObject(answer, "token", text) == NULL)
        code = complain_no_memory();
    show_warnings(NULL, json_get(answer, "warnings"));
    if (code == EXIT_CODE_OK)
        code = show_created(invocation, answer, file < 0 ? text : NULL);
    cJSON_Delete(secret);
    cJSON_Delete(answer);
    return code;
}

static int run_token_create(struct invocation *invocation)
{
    auto_json cJSON *token = cJSON_CreateObject();
    if (token == NULL)
        return complain_no_memory();
    const int code = fill(&invocation->arguments, token);
    if (code != EXIT_CODE_OK)
        return code;
    return fetch_secret(invocation, token, false);
}

static int run_token_renew(struct invocation *invocation)
{
    const char *overlap = arguments_text(&invocation->arguments, "overlap");
    auto_json cJSON *body = cJSON_CreateObject();
    if (cJSON_AddStringToObject(body, "overlap", overlap != NULL ? overlap : "0s") == NULL)
        return complain_no_memory();
    return fetch_secret(invocation, body, true);
}

/* --- list --- */

void cell_scope(struct cell *cell)
{
    append_scope(cell->text, json_get_string(cell->object, "name_prefix"), json_get(cell->object, "tags"));
}

void cell_scope_tags(struct cell *cell)
{
    append_scope(cell->text, NULL, cell_value(cell));
}

static void cell_state(struct cell *cell)
{
    if (json_has_string(cell->object, cell->member, "withdrawn"))
        cell_put(cell, CELL_FAINT, "revoked");
    else
        cell_validity(cell);
}

static int show_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"ROLE", .member = "role"},
        {"JOBS", .write = cell_scope, .if_empty = "all"},
        {"STATE", .member = "state", .write = cell_state},
        {"BY", .member = "created_by"},
        {"ENDS", .member = "expires_at", .write = cell_time},
        {"LAST USE", .member = "last_used_at", .write = cell_time},
        END_OF_COLUMNS,
    };
    return listing_show_list(invocation, (struct layout){.columns = columns}, rows);
}

static int run_token_list(struct invocation *invocation)
{
    return resource_list(invocation, KIND_TOKEN, show_table);
}

/* --- revoke --- */

static int revoke_token(struct invocation *invocation, const char *name)
{
    struct buffer path;
    struct response response;
    api_path(&path, collection, name, NULL);
    int code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "token \"%s\" revoked\n", name);
    return EXIT_CODE_OK;
}

static int run_token_delete(struct invocation *invocation)
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one = revoke_token(invocation, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- flags and help --- */

static const struct flag token_create_flags[] = {
    {"role", 0, FLAG_TEXT, "ROLE", "viewer, operator, editor or administrator"},
    JOB_TAG_FLAG,
    {"name-prefix", 0, FLAG_TEXT, "PREFIX", "only jobs whose names have this prefix"},
    {"expires-in", 0, FLAG_DURATION, "DURATION", "lifetime of the token, from 1m to 3650d (default: none)"},
    {"save", 0, FLAG_TEXT, "FILE", "write the token to a new file of mode 600, and do not print it"},
    END_OF_FLAGS,
};

const struct command command_token_create = {
    .group = "token",
    .name = "create",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .flags = token_create_flags,
    .run = run_token_create,
    .summary = "Create a token that all nodes know",
    .examples = "chronosctl token create ci --role editor --expires-in 90d --save ci.token\n"
                "chronosctl token create grafana --role viewer\n"
                "chronosctl token create backend --role editor --tag team=backend\n",
    .details = "The token is shown once. If standard output is a file or a pipe, it gets only the token.\n",
};

static const struct flag token_renew_flags[] = {
    {"overlap", 0, FLAG_DURATION, "DURATION", "keep the old secret valid for this long, but not beyond its end"},
    {"save", 0, FLAG_TEXT, "FILE", "write the secret to a new file, or over the token in this file"},
    END_OF_FLAGS,
};

const struct command command_token_renew = {
    .group = "token",
    .name = "renew",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .flags = token_renew_flags,
    .run = run_token_renew,
    .summary = "Give a token a new secret and a new end",
    .examples = "chronosctl token renew ci --save ci.token\n"
                "chronosctl token renew grafana --overlap 1d\n",
    .details = "The token keeps its name, role, scope and lifetime. Without --overlap, the old secret ends at once.\n"
               "An expired token can be renewed while `token list` shows it. A revoked token cannot be renewed.\n",
};

const struct command command_token_list = {
    .group = "token",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_token_list,
    .summary = "List the tokens that were created on the server",
    .examples = "chronosctl token list\n",
    .details = "Tokens of auth.tokens_file are not among them. An expired or revoked token is listed for a day.\n"
               "A token that has expired after a warning is listed for 30 days.\n",
};

const struct command command_token_delete = {
    .group = "token",
    .name = "delete",
    .operands = "NAME...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_token_delete,
    .summary = "Delete tokens: this revokes them",
    .examples = "chronosctl token delete ci\n",
    .details = "Requests with the token get status 401 from then on. The name is free again after a day.\n",
};
