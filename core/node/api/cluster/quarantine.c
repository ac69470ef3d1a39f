/* POST /executors/{executor}/release: nodes use the executor again, although jobs have crashed it. */
#include <stdio.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/rows/members.h"

static void on_released(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "no executor of this name is quarantined; chronosctl plugin list shows them", &err) !=
        STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    answer_empty(operation->api, operation->token, 204, NULL);
    operation_end(operation);
}

static void propose(struct operation *operation, const char *name)
{
    struct api *api = operation->api;
    struct buffer *command = api_scratch(api, ENTRY_SIZE_MAX);
    struct error err;
    release_encode(name, command);
    operation->origin.audit =
        audit_describe(api, "executor.release", &(struct audit_target){"executor", NULL, NULL, name}, NULL, NULL);
    if (operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static void handle_executor_release(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct bytes wanted = match->params[0];
    char name[STRIKE_EXECUTOR_SIZE];
    struct error err;
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = body_check_empty(request, &err);
    if (status == STATUS_OK && (wanted.size >= sizeof name || memchr(wanted.data, '\0', wanted.size) != NULL))
        status = error_set(&err, STATUS_NOT_FOUND,
                           "no executor of this name is quarantined; chronosctl plugin list shows them");
    if (status == STATUS_OK && cluster_feature_level(api->config.cluster) < COMMAND_FORMAT_TAGGED)
        status = error_set(&err, STATUS_INVALID, "quarantine needs feature level 2; upgrade all nodes");
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)wanted.size, (const char *)wanted.data);
    struct operation *operation = operation_begin(api, request, on_released, NULL, NULL);
    if (operation != NULL)
        propose(operation, name);
}

const struct route quarantine_routes[] = {
    {METHOD_POST, "/api/v1/executors/:executor/release", handle_executor_release, ROLE_OPERATOR | ROUTE_CLUSTER, NULL},
    {.pattern = NULL},
};
