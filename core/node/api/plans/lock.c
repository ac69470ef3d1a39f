/* Serializes the deployments of a source. A plan takes the lock before it reads the state, and frees it before it
 * responds. If its node dies, the next deployment takes the lock after an election, or when the lease has run out. */
#include "lib/base/cleanup.h"
#include "node/api/plans/plan.h"
#include "state/tables.h"

enum { LEASE_MS = 10000 }; /* and 1 ms for each document, because the checks write nothing that could renew it */

static void try_lock(struct operation *operation);

enum status plan_propose(struct plan *plan, struct buffer *command, operation_step step, struct error *err)
{
    if (plan->deployment.source[0] != '\0')
        deployment_add_field(command, &plan->deployment);
    if (command->failed)
        return error_no_memory(err);

    plan->operation->step = step;
    return operation_propose(plan->operation, PROPOSE_CLIENT, buffer_bytes(command), err);
}

/* --- taking the lock --- */

/* A full disk still allows deletions, and these may be what frees it. */
static void go_without_lock(struct plan *plan, const struct error *err)
{
    if (err->code == STATUS_DISK_FULL) {
        plan->deployment.id = (struct id){{0}};
    } else {
        const enum status code = err->code == STATUS_OUTCOME_UNKNOWN ? STATUS_NOT_READY : err->code;
        plan_stop(plan, code, "nothing was changed, because the source could not be locked: %s", err->message);
    }
    plan->then(plan);
}

static void on_current(struct operation *operation, const struct outcome *outcome)
{
    struct plan *plan = operation->data;
    struct error err;
    if (operation_check(outcome, "", &err) != STATUS_OK)
        plan_stop(plan, err.code, "%s", err.message);
    plan->then(plan);
}

static void on_locked(struct operation *operation, const struct outcome *outcome)
{
    struct plan *plan = operation->data;
    struct error err;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_BUSY) {
        operation_retry_later(operation, try_lock);
        return;
    }
    if (operation_check(outcome, "the token has ended", &err) != STATUS_OK) {
        go_without_lock(plan, &err);
        return;
    }

    /* A follower may know the result before it has applied the writes of the previous deployment. */
    plan->has_lock = true;
    operation->step = on_current;
    const struct waiter waiter = {operation_outcome, plan->api, operation_token(operation)};
    if (cluster_read_index(plan->api->config.cluster, waiter, &err) != STATUS_OK)
        go_without_lock(plan, &err);
}

static enum status read_lock(const struct plan *plan, struct source_lock *ret, struct error *err)
{
    struct state_view view;
    TRY(state_view_begin(cluster_state(plan->api->config.cluster), &view, err));
    const enum status status = row_get_or_zeros(&view, KEY(&source_locks_table, plan->source.source), ret, err);
    state_view_end(&view);
    return status;
}

static bool is_held(const struct plan *plan, const struct source_lock *lock)
{
    struct cluster_status cluster;
    cluster_status_get(plan->api->config.cluster, &cluster);
    const int64_t age_ms = cluster_wall_ms(plan->api->config.cluster) - lock->renewed_ms;
    return (uint64_t)lock->term == cluster.term && llabs(age_ms) < lock->lease_ms;
}

/* OK: the plan waits for the holder or for its own command. */
static enum status ask_for_lock(struct plan *plan, struct error *err)
{
    if (plan->api->draining)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down; ask another node");
    if (!plan_has_client(plan))
        return error_set(err, STATUS_CANCELLED, "the client has left");

    struct source_lock lock;
    TRY(read_lock(plan, &lock, err));
    if (is_held(plan, &lock)) {
        if (api_monotonic_ns(plan->api) > plan->waits_until_ns)
            return error_set(err, STATUS_NOT_READY, "another deployment of it is still running; try again");
        operation_retry_later(plan->operation, try_lock);
        return STATUS_OK;
    }

    struct buffer *command = api_scratch(plan->api, ENTRY_SIZE_MAX);
    deploy_begin_encode(&plan->deployment, &lock.deployment, LEASE_MS + plan->count, command);
    if (command->failed)
        return error_no_memory(err);
    plan->operation->step = on_locked;
    return operation_propose(plan->operation, PROPOSE_CLIENT, buffer_bytes(command), err);
}

static void try_lock(struct operation *operation)
{
    struct plan *plan = operation->data;
    struct error err;
    if (plan->api->server == NULL) /* api_free discards the plan */
        return;
    if (ask_for_lock(plan, &err) != STATUS_OK)
        go_without_lock(plan, &err);
}

void plan_lock(struct plan *plan, void (*done)(struct plan *plan))
{
    const struct api_config *config = &plan->api->config;
    if (!plan->has_record || !plan->applies) {
        done(plan);
        return;
    }

    memcpy(plan->deployment.source, plan->source.source, sizeof plan->deployment.source);
    plan->deployment.writer = plan->source.writer;
    plan->deployment.id = scheduler_new_id(config->scheduler, cluster_wall_ms(config->cluster));
    plan->waits_until_ns = api_monotonic_ns(plan->api) + UINT64_C(1000000) * (2 * LEASE_MS + plan->count);
    plan->then = done;
    try_lock(plan->operation);
}

/* --- freeing it --- */

static void on_unlocked(struct operation *operation, const struct outcome *outcome)
{
    plan_check_recorded(operation->data, outcome);
    struct plan *plan = operation->data;
    plan->then(plan);
}

/* The entries of the single changes have the same request_id, so this entry gives them their revision. */
static void describe(struct plan *plan)
{
    int64_t changes = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_item *item = plan->items[i];
        changes += item->result == RESULT_DONE && item->version != item->stored.version;
    }
    if (changes == 0 || plan->source.revision[0] == '\0' || caller_is_jobs_file(plan_caller(plan)))
        return;

    auto_buffer struct buffer after = {.limit = AUDIT_CHANGE_MAX};
    struct json_writer w = json_writer_on(&after);
    json_object_begin(&w);
    json_member_string(&w, "revision", plan->source.revision);
    json_member_int(&w, "changes", changes);
    json_member_bool(&w, "complete", plan->error.code == STATUS_OK);
    json_object_end(&w);

    const struct audit_target target = {.type = "source", .name = plan->source.source};
    if (!after.failed)
        plan->operation->origin.audit = audit_describe_new(plan->api, "source.deploy", &target, buffer_bytes(&after));
}

void plan_unlock(struct plan *plan, void (*done)(struct plan *plan))
{
    if (!plan->has_lock) {
        done(plan);
        return;
    }
    plan->has_lock = false;
    plan->then = done;

    char scope[SCOPE_TEXT_SIZE];
    const struct caller *caller = plan_caller(plan);
    const struct deploy_end end = {.is_complete = plan->error.code == STATUS_OK,
                                   .prunes = plan->prunes,
                                   .is_administrator = caller->role == ROLE_ADMINISTRATOR,
                                   .revision = plan->source.revision,
                                   .scope = scope_is_all(&caller->scope) ? "" : scope_text(&caller->scope, scope)};
    describe(plan);
    struct buffer *command = api_scratch(plan->api, ENTRY_SIZE_MAX);
    deploy_end_encode(&end, command);

    struct error err;
    if (plan_propose(plan, command, on_unlocked, &err) == STATUS_OK)
        return;
    plan_stop(plan, err.code, "the source was not recorded: %s", err.message);
    done(plan);
}
