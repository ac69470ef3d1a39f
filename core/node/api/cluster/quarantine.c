/* POST /executors/{executor}/release: nodes use the executor again, although jobs have crashed it. */
#include "node/api/request/change.h"
#include "node/api/request/route.h"

static enum status build_release(struct change *change, struct state_view *view, struct error *err)
{
    const struct bytes name = change->match.params[0];
    (void)view;
    if (name.size >= STRIKE_EXECUTOR_SIZE)
        return error_set(err, STATUS_NOT_FOUND, "%s", change->type->refusal);
    release_encode(name.data, change->command);
    change_audit(change, &(struct audit_target){.type = "executor", .name = name.data}, NULL, NULL);
    return STATUS_OK;
}

static const struct change_type release = {
    .action = "executor.release",
    .http_status = 204,
    .build = build_release,
    .refusal = "no executor of this name is quarantined; chronosctl plugin list shows them",
};

const struct route quarantine_routes[] = {
    {METHOD_POST, "/api/v1/executors/:executor/release", change_handle, ROLE_OPERATOR | ROUTE_CLUSTER, &release},
    {.pattern = NULL},
};
