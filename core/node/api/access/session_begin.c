#include "node/api/access/session_begin.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/operation.h"
#include "node/api/request/share_use.h"
#include "node/api/request/shares.h"
#include "node/api/request/users.h"

struct sign_in *sign_in_new(void)
{
    return calloc(1, sizeof(struct sign_in));
}

void sign_in_free(void *data)
{
    struct sign_in *sign_in = data;
    cJSON_Delete(sign_in->session.account);
    explicit_bzero(sign_in->token, sizeof sign_in->token);
    free(sign_in);
}

/* --- answers --- */

static void write_tags(const struct scope *scope, struct json_writer *w)
{
    char key[SCOPE_TAGS_MAX];
    json_key(w, "tags");
    json_object_begin(w);
    for (uint32_t at = 0; at < scope->tags_size; at += (uint32_t)strlen(scope->tags + at) + 1) {
        size_t size = strcspn(scope->tags + at, "=");
        memcpy(key, scope->tags + at, size);
        key[size] = '\0';
        json_member_string(w, key, scope->tags + at + size + 1);
    }
    json_object_end(w);
}

void caller_write(const struct api *api, const struct caller *caller, int64_t end_ms, struct json_writer *w)
{
    json_member_string(w, "name", caller->name[0] != '\0' ? caller->name : NULL);
    json_member_string(w, "role", role_name(caller->role));
    write_tags(&caller->scope, w);
    json_member_string(w, "name_prefix", caller->scope.name_prefix);
    json_member_bool(w, "is_session", caller->is_session);
    json_member_time(w, "expires_at", end_ms == INT64_MAX ? 0 : end_ms);
    users_write_ways(api, w);
}

static void answer(struct operation *operation)
{
    const struct sign_in *sign_in = operation->data;
    struct api *api = operation->api;
    struct caller caller = {.role = ROLE_NONE};
    struct buffer body;
    struct error err;
    if (!users_caller(api, &sign_in->session, &caller)) { /* the configuration changed in between */
        (void)error_set(&err, STATUS_UNAUTHENTICATED, "this account may not sign in any more"); /* sent below */
        operation_refuse(operation, &err);
        return;
    }
    buffer_init(&body, SIGN_IN_BODY_MAX * 4);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "token", sign_in->token);
    caller_write(api, &caller, sign_in->session.end_ms, &w);
    json_object_end(&w);
    answer_json(api, operation->token, 201, &body, "Cache-Control: no-store\r\n");
    operation_end(operation);
}

/* --- the row --- */

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome; /* if it was refused, the next use, sign-in or minute proposes it again */
}

bool session_propose(struct api *api, const struct session *session, struct bytes document)
{
    struct buffer command;
    struct error err;
    buffer_init(&command, ENTRY_SIZE_MAX);
    session_put(session, session->version, document, &command);
    enum status status = command.failed != STATUS_OK
                             ? error_set(&err, command.failed, "out of memory")
                             : cluster_propose(api->config.cluster, PROPOSE_CLIENT, buffer_bytes(&command),
                                               (struct waiter){on_proposed, api, 0}, &err);
    if (status != STATUS_OK)
        LOG_DEBUG("the row of a session is not written now", LOG_ERROR_FIELD(&err));
    buffer_deinit(&command);
    return status == STATUS_OK;
}

void session_audit(struct operation *operation, const char *action, const struct session *session)
{
    struct audit_side account = {NULL, NULL};
    struct caller caller = {.role = ROLE_NONE};
    memcpy(operation->origin.principal, session->name, sizeof session->name);
    if (users_caller(operation->api, session, &caller) &&
        !share_takes_entry(operation->api, &caller, SHARE_AUDIT_BYTES, AUDIT_ENTRY_BYTES_MIN))
        return;
    if (session->account != NULL)
        account = audit_side_of(cJSON_Duplicate(session->account, true));
    operation->origin.audit =
        audit_describe(operation->api, action, &(struct audit_target){"session", NULL, NULL, session->name}, NULL,
                       session->account != NULL ? &account : NULL);
    audit_side_deinit(&account);
}

static void on_outcome(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "the session was refused", &err) == STATUS_OK) {
        answer(operation);
        return;
    }
    if (err.code == STATUS_TOO_MANY)
        (void)error_set(&err, STATUS_TOO_MANY, "%d people are signed in already, which is the limit",
                        SESSIONS_MAX); /* sent below */
    operation_refuse(operation, &err);
}

static enum status make(struct sign_in *sign_in, int64_t now_ms, struct error *err)
{
    struct session *session = &sign_in->session;
    token_generate(sign_in->token);
    session->created_ms = session->used_ms = now_ms;
    session->end_ms = now_ms + SESSION_MS;
    return token_digest((struct bytes){sign_in->token, strlen(sign_in->token)}, session->digest, err);
}

void session_begin(struct operation *operation)
{
    struct api *api = operation->api;
    struct sign_in *sign_in = operation->data;
    const struct session *excess = session_table_excess(&api->indexes.sessions, sign_in->session.name);
    struct buffer document, command;
    struct error err;
    if (excess != NULL)
        session_propose(api, excess, (struct bytes){NULL, 0});
    buffer_init(&document, ENTRY_SIZE_MAX);
    buffer_init(&command, ENTRY_SIZE_MAX);
    enum status status = make(sign_in, cluster_wall_ms(api->config.cluster), &err);
    if (status == STATUS_OK) {
        session_write(&sign_in->session, &document);
        session_put(&sign_in->session, RESOURCE_VERSION_NONE, buffer_bytes(&document), &command);
        session_audit(operation, "session.create", &sign_in->session);
        operation->step = on_outcome;
        status = command.failed != STATUS_OK || document.failed != STATUS_OK
                     ? error_no_memory(&err)
                     : operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&command), &err);
    }
    buffer_deinit(&document);
    buffer_deinit(&command);
    if (status != STATUS_OK)
        operation_refuse(operation, &err);
}
