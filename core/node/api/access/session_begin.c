#include "node/api/access/session_begin.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "node/api/request/answer.h"
#include "node/api/request/refusals.h"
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

struct session *session_of_caller(const struct api *api)
{
    return api->caller.is_session ? session_table_find(&api->indexes.sessions, api->caller.digest) : NULL;
}

void sign_in_refuse(struct operation *operation, const struct error *err)
{
    const struct sign_in *sign_in = operation->data;
    memcpy(operation->origin.principal, sign_in->session.name, sizeof sign_in->session.name);
    refusals_log_sign_in(operation->api, &operation->origin, err);
    operation_refuse(operation, err);
}

/* --- answers --- */

static void write_grants(const struct api *api, const struct caller *caller, const struct session *session,
                         struct json_writer *w)
{
    char name[GRANT_NAME_SIZE];
    json_member_string(w, "grant", grant_name(caller->role, &caller->scope, name));

    struct grants grants;
    users_grants(api, session, &grants);
    json_key(w, "grants");
    json_array_begin(w);
    for (uint32_t i = 0; i < grants.count; i++)
        json_string(w, grant_name(grants.items[i]->role, &grants.items[i]->scope, name));
    json_array_end(w);
}

void caller_write(const struct api *api, const struct caller *caller, const struct session *session, int64_t end_ms,
                  struct json_writer *w)
{
    json_member_string(w, "name", caller->name[0] != '\0' ? caller->name : NULL);
    json_member_string(w, "role", role_name(caller->role));
    grant_write_tags(&caller->scope, w);
    json_member_string(w, "name_prefix", caller->scope.name_prefix);
    if (session != NULL && caller_has_grant(caller))
        write_grants(api, caller, session, w);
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
        sign_in_refuse(operation, &err);
        return;
    }
    buffer_init(&body, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "token", sign_in->token);
    caller_write(api, &caller, &sign_in->session, sign_in->session.end_ms, &w);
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

enum status session_store(struct operation *operation, const struct session *session, int64_t expected_version,
                          struct error *err)
{
    auto_buffer struct buffer document = {.limit = ENTRY_SIZE_MAX};
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    session_write(session, &document);
    session_put(session, expected_version, buffer_bytes(&document), &command);
    if (document.failed || command.failed)
        return error_no_memory(err);
    return operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&command), err);
}

void session_end_excess(struct api *api, const char *name)
{
    const struct session *excess = session_table_excess(&api->indexes.sessions, name);
    if (excess != NULL)
        session_propose(api, excess, (struct bytes){NULL, 0});
}

void session_audit_change(struct operation *operation, const char *action, const struct session *session,
                          const struct audit_side *before, const struct audit_side *after)
{
    struct caller caller = {.role = ROLE_NONE};
    memcpy(operation->origin.principal, session->name, sizeof session->name);
    if (users_caller(operation->api, session, &caller)) {
        if (!share_takes_entry(operation->api, &caller, SHARE_AUDIT_BYTES, AUDIT_ENTRY_BYTES_MIN))
            return;

        /* The entry names this caller's grant. The credential stays, because a sign-in has none yet. */
        memcpy(caller.digest, operation->caller.digest, sizeof caller.digest);
        operation->caller = caller;
    }

    const struct audit_target target = {.type = "session", .name = session->name};
    operation->origin.audit = audit_describe(operation->api, action, &target, before, after);
}

void session_audit(struct operation *operation, const char *action, const struct session *session)
{
    struct audit_side account = audit_side_of(cJSON_Duplicate(session->account, true));
    session_audit_change(operation, action, session, NULL, session->account != NULL ? &account : NULL);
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
    sign_in_refuse(operation, &err);
}

static enum status make(struct sign_in *sign_in, int64_t now_ms, struct error *err)
{
    struct session *session = &sign_in->session;
    token_generate(sign_in->token);
    session->created_ms = session->used_ms = now_ms;
    session->end_ms = now_ms + SESSION_MS;
    return token_digest((struct bytes){sign_in->token, strlen(sign_in->token)}, session->digest, err);
}

/* Stores the first of several grants, so that a reload which changes their order does not move the person. */
static void choose_first_grant(const struct api *api, struct session *session)
{
    struct grants grants;
    users_grants(api, session, &grants);
    session->has_choice = grants.count > 1;
    if (session->has_choice)
        session->choice = grants.items[0]->scope;
}

static enum status propose_new(struct operation *operation, struct error *err)
{
    struct api *api = operation->api;
    struct sign_in *sign_in = operation->data;
    session_end_excess(api, sign_in->session.name);
    TRY(make(sign_in, cluster_wall_ms(api->config.cluster), err));
    choose_first_grant(api, &sign_in->session);

    session_audit(operation, "session.create", &sign_in->session);
    operation->step = on_outcome;
    return session_store(operation, &sign_in->session, RESOURCE_VERSION_NONE, err);
}

void session_begin(struct operation *operation)
{
    struct error err;
    if (propose_new(operation, &err) != STATUS_OK)
        sign_in_refuse(operation, &err);
}
