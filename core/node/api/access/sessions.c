/* Sessions: a name and a password, or a one-time code, become a token for some hours. The token is sent as any other;
 * the replicated state has its digest, so it is valid on every node. */
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "node/api/access/access.h"
#include "node/api/access/access_internal.h"
#include "node/api/access/passwords.h"
#include "node/api/access/session_begin.h"
#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/refusals.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "lib/base/messages/field_errors.h"
#include "model/read_member.h"

#define NS_PER_MS UINT64_C(1000000)

enum {
    NOTE_AGAIN_MS = 60000, /* if the use could not be written */
    END_AGAIN_MS = 1000,   /* if the end of a refused session could not be written */
    FORGET_EVERY_MS = 60000,
    FORGOTTEN_AT_ONCE = 100,
};

static const char *const no_query[] = {NULL};
static const char wrong[] = "the name or the password is wrong";

/* --- with a password --- */

/* Only the log says which of the two is wrong. It omits an unknown name, which may be a password in the wrong field. */
static void refuse_password(struct operation *operation)
{
    const struct sign_in *sign_in = operation->data;
    const char *name = sign_in->session.name;
    struct error reason;
    (void)error_set(&reason, STATUS_UNAUTHENTICATED, "%s",
                    name[0] != '\0' ? "the password is wrong" : "the name is not in auth.users"); /* logged below */
    memcpy(operation->origin.principal, name, sizeof sign_in->session.name);
    refusals_log_sign_in(operation->api, &operation->origin, &reason);

    operation->api->unauthenticated_count++;
    operation_refuse_as(operation, STATUS_UNAUTHENTICATED, wrong);
}

static void on_password(struct operation *operation, enum status status, bool matches, const struct error *err)
{
    struct api *api = operation->api;
    struct sign_in *sign_in = operation->data;
    const struct user *user = users_find(api, sign_in->session.name);
    char mark[SESSION_MARK_SIZE] = "";
    if (status != STATUS_OK) {
        limiter_forgive(api->wrong_tokens, &sign_in->guesses, api_monotonic_ns(api));
        operation_refuse(operation, err);
        return;
    }
    if (user != NULL) /* a reload may have changed the hash that was checked */
        users_mark(user->password_hash, mark);
    if (!matches || mark[0] == '\0' || strcmp(mark, sign_in->session.mark) != 0) {
        refuse_password(operation);
        return;
    }
    limiter_forgive(api->wrong_tokens, &sign_in->guesses, api_monotonic_ns(api));
    session_begin(operation);
}

/* An unknown name is checked with the hash of somebody else, so that it takes as long as a known one. */
static const struct user *find_or_stand_in(const struct api *api, const char *name, bool *ret_is_known)
{
    const struct config *config = users_config(api);
    const struct user *user = users_find(api, name);
    *ret_is_known = user != NULL;
    return user != NULL ? user : &config->auth.users[hash64(0, name, strlen(name)) % config->auth.user_count];
}

static void sign_in_with_password(struct api *api, const struct http_request *request, const char *name,
                                  const char *password)
{
    struct error err;
    bool is_known;
    const struct limiter_key guesses =
        limiter_assign_sign_in(api->wrong_tokens, request->peer, name, api_monotonic_ns(api));
    if (users_config(api)->auth.user_count == 0) {
        (void)error_set(&err, STATUS_UNAUTHENTICATED,
                        "nobody signs in with a password on this node: auth.users is empty%s",
                        config_has_people(users_config(api))
                            ? ". The account of your organisation works only on the web page; elsewhere, use a token"
                            : ""); /* sent below */
        refusals_log_sign_in_request(api, request, &err);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    uint64_t wait_ns = limiter_take_wrong(api->wrong_tokens, &guesses, api_monotonic_ns(api));
    if (wait_ns > 0) {
        (void)error_set(&err, STATUS_TOO_MANY, "too many wrong passwords came from this address"); /* sent below */
        refusals_log_sign_in_request(api, request, &err);
        answer_too_many(api, request, wait_ns, err.message);
        return;
    }
    struct sign_in *sign_in = sign_in_new();
    if (sign_in == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    const struct user *user = find_or_stand_in(api, name, &is_known);
    sign_in->guesses = guesses;
    if (is_known) {
        memcpy(sign_in->session.name, user->name, sizeof user->name);
        users_mark(user->password_hash, sign_in->session.mark);
    }
    struct operation *operation = operation_begin(api, request, NULL, sign_in, sign_in_free);
    if (operation != NULL && password_start(operation, password, user->password_hash, on_password, &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* --- with the code of an identity provider, a proxy or the first link --- */

static void on_code_taken(struct operation *operation, const struct outcome *outcome)
{
    struct sign_in *sign_in = operation->data;
    struct error err;
    if (outcome->status == STATUS_OK && outcome->result.status != STATUS_OK) {
        (void)error_set(&err, STATUS_UNAUTHENTICATED, "the code was used already; sign in again"); /* sent below */
        sign_in_refuse(operation, &err);
    } else if (operation_check(outcome, "", &err) != STATUS_OK) {
        sign_in_refuse(operation, &err);
    } else {
        const bool has_secret = sign_in->session.mark[0] != '\0';
        sign_in->session.kind = has_secret ? SESSION_PROXY : SESSION_PROVIDER;
        session_begin(operation);
    }
}

/* The state has the code, or this node lags. */
static void take_code(struct operation *operation)
{
    struct api *api = operation->api;
    struct sign_in *sign_in = operation->data;
    const struct session *code = session_table_find(&api->indexes.sessions, sign_in->session.digest);
    struct buffer command;
    struct error err;
    if (code == NULL || code->kind != SESSION_CODE || code->end_ms <= cluster_wall_ms(api->config.cluster)) {
        api->unauthenticated_count++;
        (void)error_set(&err, STATUS_UNAUTHENTICATED,
                        "the code is unknown, or older than a minute; sign in again"); /* sent below */
        sign_in_refuse(operation, &err);
        return;
    }
    memcpy(sign_in->session.name, code->name, sizeof code->name);
    memcpy(sign_in->session.mark, code->mark, sizeof code->mark);
    sign_in->session.account = cJSON_Duplicate(code->account, true);
    operation->step = on_code_taken;
    buffer_init(&command, ENTRY_SIZE_MAX);
    session_put(code, code->version, (struct bytes){NULL, 0}, &command);
    enum status status = sign_in->session.account == NULL || command.failed != STATUS_OK
                             ? error_no_memory(&err)
                             : operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&command), &err);
    buffer_deinit(&command);
    if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

static void on_current(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "", &err) == STATUS_OK)
        take_code(operation);
    else
        operation_refuse(operation, &err);
}

/* True: the code is that of the first link; an answer was sent or follows, and `sign_in` is taken. */
static bool sign_in_first(struct api *api, const struct http_request *request, struct sign_in *sign_in)
{
    struct error err;
    const enum status status = first_sign_in_take(api, sign_in->session.digest, &err);
    if (status == STATUS_NOT_FOUND)
        return false;
    sign_in->session.kind = SESSION_FIRST;
    memcpy(sign_in->session.name, FIRST_SIGN_IN_NAME, sizeof FIRST_SIGN_IN_NAME);
    struct operation *operation = operation_begin(api, request, NULL, sign_in, sign_in_free);
    if (operation != NULL && status == STATUS_OK)
        session_begin(operation);
    else if (operation != NULL)
        operation_refuse(operation, &err);
    return true;
}

/* The callback may have reached another node a moment ago. */
static void sign_in_with_code(struct api *api, const struct http_request *request, const char *code)
{
    struct error err;
    const struct limiter_key address = limiter_key_address(request->peer);
    struct sign_in *sign_in = sign_in_new();
    if (sign_in == NULL ||
        token_digest((struct bytes){code, strlen(code)}, sign_in->session.digest, &err) != STATUS_OK) {
        if (sign_in != NULL)
            sign_in_free(sign_in);
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    if (sign_in_first(api, request, sign_in))
        return;
    const struct session *present = session_table_find(&api->indexes.sessions, sign_in->session.digest);
    uint64_t wait_ns = present == NULL ? limiter_take_wrong(api->wrong_tokens, &address, api_monotonic_ns(api)) : 0;
    if (wait_ns > 0) {
        sign_in_free(sign_in);
        answer_too_many(api, request, wait_ns, "too many wrong tokens came from this address");
        return;
    }
    struct operation *operation = operation_begin(api, request, on_current, sign_in, sign_in_free);
    if (operation == NULL)
        return;
    if (present != NULL)
        take_code(operation);
    else if (cluster_read_index(api->config.cluster,
                                (struct waiter){operation_outcome, api, operation_token(operation)}, &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* --- requests --- */

static const char *required(const struct fields *fields, const char *key, size_t size_max)
{
    const char *text = field_string(fields, key, NULL);
    if (text == NULL && field_get(fields, key) == NULL)
        field_refuse(fields, key, "is required");
    else if (text != NULL && (text[0] == '\0' || strlen(text) > size_max))
        field_refuse(fields, key, "has 1 to %zu bytes", size_max);
    return text;
}

static void sign_in(struct api *api, const struct http_request *request, const cJSON *body)
{
    static const char *const known[] = {"name", "password", "code", NULL}, *const nothing[] = {NULL};
    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = body, .prefix = "", .errors = &errors};
    bool has_code = field_get(&fields, "code") != NULL;
    fields_check_known(&fields, known, nothing);
    if (has_code && (field_get(&fields, "name") != NULL || field_get(&fields, "password") != NULL))
        field_refuse(&fields, "code", "cannot be combined with name and password");
    const char *name = required(&fields, has_code ? "code" : "name", PASSWORD_MAX);
    const char *password = has_code ? NULL : required(&fields, "password", PASSWORD_MAX);
    if (errors.count > 0)
        answer_problem(api, request->token, request->request_id, STATUS_INVALID, "", &errors);
    else if (has_code)
        sign_in_with_code(api, request, name);
    else
        sign_in_with_password(api, request, name, password);
}

static void handle_session_create(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    cJSON *body = NULL;
    (void)match;
    enum status status = query_check(request, no_query, &err);
    if (status == STATUS_OK && (request->body.size == 0 || request->body.size > SIGN_IN_BODY_MAX))
        status = error_set(&err, STATUS_MALFORMED,
                           "send name and password as a JSON object of at most %d bytes, with its Content-Length",
                           SIGN_IN_BODY_MAX);
    if (status == STATUS_OK)
        status = json_parse_request(request->body.data, request->body.size, &body, &err);
    if (status == STATUS_OK && !cJSON_IsObject(body))
        status = error_set(&err, STATUS_MALFORMED, "the body must be a JSON object");
    if (status == STATUS_OK)
        sign_in(api, request, body);
    else
        answer_error(api, request->token, request->request_id, &err);
    cJSON_Delete(body);
}

static void handle_session_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    const struct session *session = session_of_caller(api);
    const struct issued_token *token =
        api->caller.is_issued ? token_table_get(&api->indexes.issued, api->caller.name) : NULL;
    struct buffer body;
    struct error err;
    (void)match;
    if (query_check(request, no_query, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    buffer_init(&body, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    const int64_t token_end_ms = token != NULL ? token_secret_end_ms(token, api->caller.digest) : INT64_MAX;
    caller_write(api, &api->caller, session, session != NULL ? session->end_ms : token_end_ms, &w);
    json_object_end(&w);
    answer_json(api, request->token, 200, &body, "Cache-Control: no-store\r\n");
}

/* Another request may have ended it first. */
static void on_ended(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    bool is_gone = outcome->status == STATUS_UNAUTHENTICATED ||
                   (outcome->status == STATUS_OK && outcome->result.status == STATUS_NOT_FOUND);
    if (!is_gone && operation_check(outcome, "the session could not be ended", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    answer_empty(operation->api, operation->token, 204, NULL);
    operation_end(operation);
}

static void handle_session_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    const struct session *session = session_of_caller(api);
    struct buffer command;
    struct error err;
    (void)match;
    if (query_check(request, no_query, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    if (session == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_CONFLICT,
                       "this request was sent without a session; `DELETE /api/v1/tokens/...` revokes a token", NULL);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_ended, NULL, NULL);
    if (operation == NULL)
        return;
    buffer_init(&command, ENTRY_SIZE_MAX);
    session_put(session, 0, (struct bytes){NULL, 0}, &command);
    session_audit(operation, "session.delete", session);
    enum status status = command.failed != STATUS_OK
                             ? error_no_memory(&err)
                             : operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&command), &err);
    if (status == STATUS_DISK_FULL) {
        session_audit(operation, "session.delete", session);
        status = operation_propose(operation, PROPOSE_REPORT, buffer_bytes(&command), &err);
    }
    buffer_deinit(&command);
    if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

/* --- without a request --- */

/* The version in the command prevents that a use brings back a session that was ended. */
void session_note_use(struct api *api)
{
    struct session *session = session_of_caller(api);
    int64_t now_ms = cluster_wall_ms(api->config.cluster);
    uint64_t clock_ms = api_monotonic_ns(api) / NS_PER_MS;
    struct buffer document;
    if (session == NULL || now_ms - session->used_ms < SESSION_NOTE_MS ||
        (session->noted_ms != 0 && clock_ms - session->noted_ms < NOTE_AGAIN_MS))
        return;
    session->noted_ms = clock_ms;
    struct session used = *session;
    used.used_ms = now_ms;
    buffer_init(&document, ENTRY_SIZE_MAX);
    session_write(&used, &document);
    if (document.failed == STATUS_OK)
        session_propose(api, session, buffer_bytes(&document));
    buffer_deinit(&document);
}

void api_forget_sessions(struct api *api)
{
    uint64_t clock_ms = api_monotonic_ns(api) / NS_PER_MS;
    const struct session *session;
    uint32_t cursor = 0, count = 0;
    if (api->access->sessions_forgotten_ms != 0 && clock_ms - api->access->sessions_forgotten_ms < FORGET_EVERY_MS)
        return;
    api->access->sessions_forgotten_ms = clock_ms;
    while (count < FORGOTTEN_AT_ONCE && (session = map_next(&api->indexes.sessions.by_digest, &cursor)) != NULL)
        if (session_is_over(session, cluster_wall_ms(api->config.cluster))) {
            session_propose(api, session, (struct bytes){NULL, 0});
            count++;
        }
}

/* A session that is newer than this node's configuration may belong to a person whom only other nodes know yet. */
static void judge(struct api *api, struct session *session)
{
    struct caller caller;
    session->is_judged = true;
    if (session->is_refused || session->kind == SESSION_CODE || session->created_ms >= api->access->users_since_ms ||
        users_caller(api, session, &caller))
        return;
    LOG_INFO("session ended: the configuration has changed, and does not accept this sign-in",
             LOG_STRING("name", session->name));
    session->is_refused = true;
    session->noted_ms = 0;
}

void sessions_end_refused(struct api *api)
{
    struct session *session;
    uint32_t cursor = 0, count = 0;
    if (!api->indexes.sessions.has_work)
        return;
    const uint64_t clock_ms = api_monotonic_ns(api) / NS_PER_MS;
    api->indexes.sessions.has_work = false;
    while ((session = map_next(&api->indexes.sessions.by_digest, &cursor)) != NULL) {
        if (!session->is_judged)
            judge(api, session);
        api->indexes.sessions.has_work |= session->is_refused;
        if (!session->is_refused || count == FORGOTTEN_AT_ONCE ||
            (session->noted_ms != 0 && clock_ms - session->noted_ms < END_AGAIN_MS))
            continue;
        session->noted_ms = session_propose(api, session, (struct bytes){NULL, 0}) ? clock_ms : 0;
        count++;
    }
}

const struct route session_routes[] = {
    {METHOD_POST, "/api/v1/session", handle_session_create, ROUTE_SIGN_IN, NULL},
    {METHOD_GET, "/api/v1/session", handle_session_get, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {METHOD_DELETE, "/api/v1/session", handle_session_delete, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
