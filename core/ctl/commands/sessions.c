/* session list and end: the sessions of all users, for administrators. login.c has the caller's own. */
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { ID_SHOWN = 12 };

static void cell_short_id(struct cell *cell)
{
    const char *id = json_get_string(cell->object, "id");
    buffer_appendf(cell->text, "%.*s", ID_SHOWN, id != NULL ? id : "?");
}

static int show_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"ID", .write = cell_short_id},
        {"NAME", .member = "name"},
        {"KIND", .member = "kind"},
        {"STATE", .member = "state", .write = cell_validity},
        {"BEGAN", .member = "created_at", .write = cell_time},
        {"LAST USE", .member = "last_used_at", .write = cell_time},
        {"ENDS", .member = "expires_at", .write = cell_time},
        END_OF_COLUMNS,
    };
    return listing_show_list(invocation, (struct layout){.columns = columns}, rows);
}

static int run_session_list(struct invocation *invocation)
{
    return resource_list(invocation, KIND_SESSION, show_table);
}

static bool is_meant(const cJSON *session, const char *text)
{
    const char *id = json_get_string(session, "id"), *name = json_get_string(session, "name");
    return id != NULL && name != NULL &&
           (strcmp(name, text) == 0 || (strlen(text) >= ID_SHOWN && strncmp(id, text, strlen(text)) == 0));
}

static int end_one(struct invocation *invocation, const cJSON *session)
{
    const char *id = json_get_string(session, "id");
    struct buffer path;
    struct response response;
    api_path(&path, kinds[KIND_SESSION].list, id, NULL);
    int code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK)
        response_deinit(&response);
    return code;
}

static int end_all(struct invocation *invocation, const cJSON *sessions, const char *text)
{
    const cJSON *session;
    int ended = 0;
    cJSON_ArrayForEach(session, sessions) {
        int code = is_meant(session, text) ? end_one(invocation, session) : EXIT_CODE_NOT_FOUND;
        if (code != EXIT_CODE_OK && code != EXIT_CODE_NOT_FOUND) /* one that has ended in between is gone, too */
            return code;
        ended += is_meant(session, text);
    }
    if (ended == 0) {
        complain(NULL, "no session has the name or id \"%s\"; `chronosctl session list` shows them", text);
        return EXIT_CODE_NOT_FOUND;
    }
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "%s: %d session%s ended\n", text, ended, ended == 1 ? "" : "s");
    return EXIT_CODE_OK;
}

static int run_session_delete(struct invocation *invocation)
{
    cJSON *answer;
    int code = resource_get_list(invocation, KIND_SESSION, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *sessions = json_get(answer, kinds[KIND_SESSION].list);
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one = end_all(invocation, sessions, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    cJSON_Delete(answer);
    return code;
}

const struct command command_session_list = {
    .group = "session",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_session_list,
    .summary = "List the users who are signed in",
    .examples = "chronosctl session list\n",
};

const struct command command_session_delete = {
    .group = "session",
    .name = "delete",
    .operands = "NAME|ID...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_session_delete,
    .summary = "End all sessions of a user, or one session",
    .examples = "chronosctl session delete ana\n"
                "chronosctl session delete oidc:bob\n",
    .details = "The user can sign in again, unless you remove the account, too.\n",
};
