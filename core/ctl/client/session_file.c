#include "ctl/client/session_file.h"

#include <string.h>
#include <unistd.h>

#include "ctl/client/context.h"
#include "ctl/terminal/problem.h"
#include "ctl/terminal/show.h"
#include "lib/auth/token.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { SESSIONS_FILE_MAX = 1 << 20, FILE_MODE = 0600, FOLDER_MODE = 0700 };
static const char file_name[] = "sessions.json";

/* --- the file --- */

/* An empty list if there is no file that this user can read. */
static cJSON *read_sessions(void)
{
    static bool has_warned;
    char path[FILE_PATH_SIZE];
    struct buffer text;
    struct error err;
    cJSON *sessions = NULL;
    if (context_path(file_name, path, &err) != STATUS_OK || access(path, R_OK) != 0)
        return cJSON_CreateArray();
    buffer_init(&text, SESSIONS_FILE_MAX);
    enum status status = file_read(path, &text, &err);
    if (status == STATUS_OK)
        status = json_parse(text.size > 0 ? text.data : "", text.size, &sessions, &err);
    if (status != STATUS_OK && !has_warned)
        warn_user(NULL, "%s is damaged; chronosctl login rewrites it: %s", path, err.message);
    has_warned = has_warned || status != STATUS_OK;
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
    if (cJSON_IsArray(sessions))
        return sessions;
    cJSON_Delete(sessions);
    return cJSON_CreateArray();
}

static enum status write_sessions(const cJSON *sessions, struct error *err)
{
    char path[FILE_PATH_SIZE], folder[FILE_PATH_SIZE];
    struct buffer text;
    if (context_path(file_name, path, err) != STATUS_OK || context_path("", folder, err) != STATUS_OK)
        return err->code;
    folder[strlen(folder) - 1] = '\0'; /* the slash */
    buffer_init(&text, SESSIONS_FILE_MAX);
    json_print(&text, sessions);
    enum status status = text.failed != STATUS_OK ? error_set(err, text.failed, "%s would be too large", path)
                                                  : directory_make(folder, FOLDER_MODE, err);
    if (status == STATUS_OK)
        status = file_write_atomic(path, text.data, text.size, FILE_MODE, err);
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
    return status;
}

/* --- whose it is --- */

static bool client_has(const struct client *client, const char *server)
{
    for (unsigned i = 0; i < client_server_count(client); i++)
        if (server != NULL && strcmp(client_server_at(client, i), server) == 0)
            return true;
    return false;
}

/* True if the session was begun with each server that could get its token. */
static bool is_for(const cJSON *session, const struct client *client)
{
    const cJSON *server, *servers = json_get(session, "servers");
    for (unsigned i = 0; i < client_server_count(client); i++) {
        bool is_there = false;
        cJSON_ArrayForEach(server, servers)
            is_there =
                is_there || (cJSON_IsString(server) && strcmp(server->valuestring, client_server_at(client, i)) == 0);
        if (!is_there)
            return false;
    }
    return true;
}

/* True if a new session of this client takes its place, or it has ended. */
static bool is_done(const cJSON *session, const struct client *client, int64_t now_ms)
{
    const cJSON *server;
    int64_t end_ms;
    if (!json_get_time(session, "expires_at", &end_ms) || end_ms <= now_ms)
        return true;
    cJSON_ArrayForEach(server, json_get(session, "servers"))
        if (!client_has(client, cJSON_GetStringValue(server)))
            return false;
    return true;
}

static bool is_of_context(const cJSON *session, const struct context *context)
{
    const cJSON *server, *servers = json_get(session, "servers");
    cJSON_ArrayForEach(server, servers)
        if (!cJSON_IsString(server) || !context_has_servers(context, server->valuestring))
            return false;
    return cJSON_GetArraySize(servers) > 0;
}

cJSON *session_find(const struct client *client, const struct context *context)
{
    cJSON *session, *found = NULL, *sessions = read_sessions();
    cJSON_ArrayForEach(session, sessions) {
        const char *token = json_get_string(session, "token");
        if (token == NULL || !token_is_sound((struct bytes){token, strlen(token)}))
            continue;
        if (is_for(session, client)) {
            found = session;
            break;
        }
        if (found == NULL && is_of_context(session, context))
            found = session;
    }
    found = cJSON_DetachItemViaPointer(sessions, found); /* accepts NULL */
    cJSON_Delete(sessions);
    return found;
}

bool session_file_has_any(void)
{
    cJSON *sessions = read_sessions();
    const bool has_any = cJSON_GetArraySize(sessions) > 0;
    cJSON_Delete(sessions);
    return has_any;
}

/* --- changes --- */

/* NULL: out of memory. */
static cJSON *make_session(const struct client *client, const cJSON *answer)
{
    static const char *const members[] = {"name", "token", "expires_at"};
    cJSON *session = cJSON_CreateObject(), *servers = cJSON_AddArrayToObject(session, "servers");
    bool is_made = servers != NULL;
    for (unsigned i = 0; i < client_server_count(client); i++)
        is_made = is_made && cJSON_AddItemToArray(servers, cJSON_CreateString(client_server_at(client, i)));
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const char *text = json_get_string(answer, members[i]);
        is_made = is_made && cJSON_AddStringToObject(session, members[i], text != NULL ? text : "") != NULL;
    }
    if (is_made)
        return session;
    cJSON_Delete(session);
    return NULL;
}

enum status session_keep(const struct client *client, const cJSON *answer, int64_t now_ms, struct error *err)
{
    cJSON *sessions = read_sessions(), *made = make_session(client, answer);
    for (cJSON *session = sessions != NULL ? sessions->child : NULL, *next; session != NULL; session = next) {
        next = session->next;
        if (is_done(session, client, now_ms))
            cJSON_Delete(cJSON_DetachItemViaPointer(sessions, session));
    }
    enum status status = STATUS_OK;
    if (made == NULL || !cJSON_InsertItemInArray(sessions, 0, made)) { /* the newest one is found first */
        cJSON_Delete(made);
        status = error_no_memory(err);
    }
    if (status == STATUS_OK)
        status = write_sessions(sessions, err);
    cJSON_Delete(sessions);
    return status;
}

enum status session_forget(const char *token, struct error *err)
{
    cJSON *sessions = read_sessions();
    for (cJSON *session = sessions != NULL ? sessions->child : NULL, *next; session != NULL; session = next) {
        const char *own = json_get_string(session, "token");
        next = session->next;
        if (own != NULL && strcmp(own, token) == 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(sessions, session));
    }
    enum status status = write_sessions(sessions, err);
    cJSON_Delete(sessions);
    return status;
}
