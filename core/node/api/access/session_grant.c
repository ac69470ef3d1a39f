/* PATCH /session: a person with several grants chooses the one with which the session works.
 *
 * The session stores only the scope of that grant. Each request computes the role anew, so a reload acts at once. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/messages/field_errors.h"
#include "model/read_member.h"
#include "node/api/access/session_begin.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "state/audit/grant.h"

/* Returns the caller's grant with this name, or NULL. */
static const struct group_role *find_grant(const struct api *api, const struct session *session, const char *name)
{
    struct grants grants;
    users_grants(api, session, &grants);
    for (uint32_t i = 0; i < grants.count; i++) {
        char own[GRANT_NAME_SIZE];
        if (strcmp(grant_name(grants.items[i]->role, &grants.items[i]->scope, own), name) == 0)
            return grants.items[i];
    }
    return NULL;
}

/* Returns the grant that the body names, or NULL after adding an error. */
static const struct group_role *read_grant(const struct api *api, const struct session *session,
                                           const struct fields *body)
{
    static const char *const known[] = {"grant", NULL}, *const nothing[] = {NULL};
    fields_check_known(body, known, nothing);
    if (field_get(body, "grant") == NULL)
        field_refuse(body, "grant", "is required");
    const char *name = field_string(body, "grant", NULL);
    if (name == NULL || body->errors->count > 0)
        return NULL;

    const struct group_role *grant = session != NULL ? find_grant(api, session, name) : NULL;
    if (grant == NULL)
        field_refuse(body, "grant", "is not one of your grants; `GET /api/v1/session` lists them");
    return grant;
}

static enum status parse_body(const struct http_request *request, cJSON **ret, struct error *err)
{
    static const char *const no_query[] = {NULL};
    TRY(query_check(request, no_query, err));
    if (request->body.size == 0 || request->body.size > SIGN_IN_BODY_MAX)
        return error_set(err, STATUS_MALFORMED,
                         "send the grant in a JSON object of at most %d bytes, with its Content-Length",
                         SIGN_IN_BODY_MAX);

    TRY(json_parse_request(request->body.data, request->body.size, ret, err));
    return cJSON_IsObject(*ret) ? STATUS_OK : error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
}

static void on_chosen(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "the grant could not be chosen", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    answer_empty(operation->api, operation->token, 204, NULL);
    operation_end(operation);
}

static struct audit_side describe(enum role role, const struct scope *scope)
{
    char name[GRANT_NAME_SIZE];
    cJSON *json = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(json, "grant", grant_name(role, scope, name)); /* without memory it is left out */
    return audit_side_of(json);
}

/* Proposes the choice even if the session seems to have it, because another node may have changed that a moment ago. */
static enum status propose_choice(struct operation *operation, const struct session *session,
                                  const struct group_role *grant, struct error *err)
{
    if (cluster_feature_level(operation->api->config.cluster) < LEVEL_GRANTS)
        return error_set(err, STATUS_CONFLICT, "this request needs feature level %d; upgrade all nodes", LEVEL_GRANTS);

    struct audit_side before = describe(operation->caller.role, &operation->caller.scope);
    struct audit_side after = describe(grant->role, &grant->scope);
    session_audit_change(operation, "session.update", session, &before, &after);
    audit_side_deinit(&before);
    audit_side_deinit(&after);

    struct session changed = *session;
    changed.has_choice = true;
    changed.choice = grant->scope;
    changed.used_ms = cluster_wall_ms(operation->api->config.cluster);

    /* Any version will do, because apply refuses the command of a session that has ended. */
    return session_store(operation, &changed, 0, err);
}

static void handle_session_update(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    auto_json cJSON *body = NULL;
    (void)match;
    if (parse_body(request, &body, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    struct field_errors errors = {.count = 0};
    const struct session *session = session_of_caller(api);
    const struct group_role *grant =
        read_grant(api, session, &(struct fields){.object = body, .prefix = "", .errors = &errors});
    if (grant == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_INVALID, "", &errors);
        return;
    }

    struct operation *operation = operation_begin(api, request, on_chosen, NULL, NULL);
    if (operation != NULL && propose_choice(operation, session, grant, &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

const struct route session_grant_routes[] = {
    {METHOD_PATCH, "/api/v1/session", handle_session_update, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
