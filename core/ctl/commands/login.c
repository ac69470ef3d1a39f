/* login and logout: a user's session, which replaces a token. */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/client/session_file.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { BODY_MAX = 8192, PROMPT_TEXT_SIZE = 1024 };
static const char path[] = "/api/v1/session";

/* --- login --- */

/* The operand, or the name of this machine's user. */
static const char *name_of(const struct arguments *arguments)
{
    const struct passwd *user = arguments->operand_count == 0 ? getpwuid(geteuid()) : NULL;
    return arguments->operand_count > 0 ? arguments->operands[0] : user != NULL ? user->pw_name : NULL;
}

static int sign_in(struct invocation *invocation, const char *name, const char *password, cJSON **ret)
{
    struct buffer body;
    buffer_init(&body, BODY_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "password", password);
    json_object_end(&w);
    int code = body.failed == STATUS_OK
                   ? rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path, .body = body.data},
                               ret, NULL)
                   : complain_usage("the name is too long");
    if (body.data != NULL)
        explicit_bzero(body.data, body.size);
    buffer_deinit(&body);
    return code;
}

static int show_session(struct invocation *invocation, const cJSON *session)
{
    struct buffer *out = &invocation->out;
    const char *name = json_get_string(session, "name"), *role = json_get_string(session, "role");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, session);
    if (invocation->format == FORMAT_NAME) {
        buffer_appendf(out, "%s\n", name);
        return EXIT_CODE_OK;
    }
    buffer_appendf(out, "%s is signed in with the role %s, until ", name, role != NULL ? role : "-");
    append_exact_time(invocation, json_get_string(session, "expires_at"), out);
    buffer_append_string(out, " or one idle hour\n");
    return EXIT_CODE_OK;
}

static int keep(struct invocation *invocation, cJSON *answer)
{
    const char *variable = getenv("CHRONOS_TOKEN");
    struct error err;
    if (json_get_string(answer, "token") == NULL || json_get_string(answer, "name") == NULL) {
        complain(NULL, "the answer has no token; is it Chronos?");
        return EXIT_CODE_REFUSED;
    }
    if (session_keep(invocation->client, answer, invocation->now_ms, &err) != STATUS_OK) {
        complain(NULL, "the session cannot be kept: %s", err.message);
        return EXIT_CODE_REFUSED;
    }
    if (arguments_has(&invocation->arguments, "token-file") || (variable != NULL && *variable != '\0'))
        warn_user(NULL, "the token of %s overrides the session",
                  arguments_has(&invocation->arguments, "token-file") ? "--token-file or of the context"
                                                                      : "the variable CHRONOS_TOKEN");
    cJSON_DeleteItemFromObjectCaseSensitive(answer, "token");
    return show_session(invocation, answer);
}

static int run_login(struct invocation *invocation)
{
    const char *name = name_of(&invocation->arguments), *open = client_open_server(invocation->client);
    char password[PROMPT_SIZE] = "", prompt[PROMPT_TEXT_SIZE];
    cJSON *answer = NULL;
    int code = EXIT_CODE_REFUSED;
    if (name == NULL)
        return complain_usage("login needs a name: chronosctl login NAME");
    if (open != NULL)
        warn_user(NULL, "the network can read the password, because %s has no HTTPS", open);
    (void)snprintf(prompt, sizeof prompt, "Password of %.200s at %s: ", name, client_server_at(invocation->client, 0));
    if (prompt_password(prompt, password))
        code = sign_in(invocation, name, password, &answer);
    explicit_bzero(password, sizeof password);
    if (code == EXIT_CODE_OK)
        code = keep(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- logout --- */

/* A session that the server does not know has ended. */
static int end_session(struct invocation *invocation, const char *token)
{
    struct response response;
    struct error err;
    if (client_set_session(invocation->client, (struct bytes){token, strlen(token)}, &err) != STATUS_OK)
        return complain_error(NULL, &err);
    if (client_call(invocation->client, &(struct request){.method = "DELETE", .path = path}, &response, &err) !=
        STATUS_OK) {
        int code = complain_error(NULL, &err);
        complain(NULL, "the session was removed from this machine; it expires after an hour without use");
        return code;
    }
    bool has_ended = response.status == 401 || (response.status >= 200 && response.status <= 299);
    int code = has_ended ? EXIT_CODE_OK : problem_report(NULL, NULL, client_server(invocation->client), &response);
    response_deinit(&response);
    return code;
}

static int run_logout(struct invocation *invocation)
{
    const char *server = client_server_at(invocation->client, 0);
    struct error err;
    int code = EXIT_CODE_OK;
    cJSON *session = session_find(invocation->client, invocation->context);
    if (session == NULL)
        complain(NULL, "you are not signed in at %s", server);
    while (session != NULL && code == EXIT_CODE_OK) { /* an older one may have more servers */
        const char *token = json_get_string(session, "token"), *name = json_get_string(session, "name");
        if (session_forget(token, &err) != STATUS_OK) {
            complain(NULL, "%s", err.message);
            code = EXIT_CODE_REFUSED;
        } else {
            code = end_session(invocation, token);
        }
        if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
            buffer_appendf(&invocation->out, "%s is signed out\n", name != NULL ? name : "-");
        cJSON_Delete(session);
        session = code == EXIT_CODE_OK ? session_find(invocation->client, invocation->context) : NULL;
    }
    return code;
}

/* --- flags and help --- */

const struct command command_login = {
    .name = "login",
    .operands = "[NAME]",
    .operands_max = 1,
    .run = run_login,
    .summary = "Sign in with your password, for later commands",
    .examples = "chronosctl login ana\n"
                "chronosctl --context production login\n",
    .details =
        "It asks for the password, or reads it from standard input. NAME (default: your name on this machine) is\n"
        "your name in auth.users. The session ends after 12 hours, or an hour without use. chronosctl sends the\n"
        "session's token only to the servers at which you signed in.\n",
};

const struct command command_logout = {
    .name = "logout",
    .operands = "",
    .run = run_logout,
    .summary = "End the session of chronosctl login",
    .examples = "chronosctl logout\n",
};
