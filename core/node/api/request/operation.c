/* Requests that wait for a commit. Slot and generation identify them, so that a late result cannot reach a newer
 * request. */
#include "node/api/request/operation.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/timer.h"
#include "node/api/request/answer.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/name_hints.h"
#include "node/api/request/origin.h"
#include "node/api/request/refusals.h"
#include "node/api/request/request_internal.h"
#include "lib/base/messages/field_errors.h"

enum { RETRY_MS = 1000 };

struct kept_outcome {
    struct kept_outcome *next;
    uint64_t token;
    struct apply_result result;
};

static void on_yield_idle(uv_idle_t *idle);

struct operation *operation_begin(struct api *api, const struct http_request *request, operation_step step, void *data,
                                  void (*discard)(void *data))
{
    struct share_hold hold;
    struct error err;
    if (share_take(api, &api->caller, SHARE_REQUESTS, 1, &hold, &err) != STATUS_OK) {
        if (discard != NULL)
            discard(data);
        answer_error(api, request->token, request->request_id, &err);
        return NULL;
    }
    uint32_t slot = api->pending->free_slots[--api->pending->free_count];
    struct operation *operation = &api->pending->operations[slot];
    *operation = (struct operation){.api = api,
                                    .token = request->token,
                                    .slot = slot,
                                    .generation = operation->generation + 1,
                                    .used = true,
                                    .hold = hold,
                                    .step = step,
                                    .data = data,
                                    .discard = discard,
                                    .work = turn_work(),
                                    .caller = api->caller};
    memcpy(operation->request_id, request->request_id, sizeof operation->request_id);
    request_origin(api, request, &operation->origin);
    if (method_is_write(request->method))
        refusals_describe(request, operation->asked);
    api->pending->waiting++;
    return operation;
}

void operation_end(struct operation *operation)
{
    struct api *api = operation->api;
    idempotency_release(operation);
    if (operation->discard != NULL)
        operation->discard(operation->data);
    share_release(&operation->hold);
    operation->used = false;
    operation->data = NULL;
    api->pending->free_slots[api->pending->free_count++] = operation->slot;
    api->pending->waiting--;
}

static void take_outcome(struct api *api, uint64_t token, const struct outcome *outcome)
{
    struct operation *operation = &api->pending->operations[(uint32_t)token];
    if (!operation->used || operation->generation != (uint32_t)(token >> 32))
        return;
    const struct outcome revoked = {.status = STATUS_UNAUTHENTICATED,
                                    .message = "the token was revoked, or its session has ended; nothing was changed"};
    const bool is_revoked = outcome->status == STATUS_OK && outcome->result.status == STATUS_UNAUTHENTICATED;
    const char *before = turn_switch(operation->work);
    operation->step(operation, is_revoked ? &revoked : outcome);
    turn_switch(before);
}

/* Outcomes that borrow something cannot wait, and none may wait while the node stops. */
void operation_outcome(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct api *api = arg;
    const bool may_wait = outcome->status == STATUS_OK && outcome->output == NULL && !api->draining;
    struct kept_outcome *kept =
        may_wait && (api->pending->outcomes != NULL || turn_is_long()) ? malloc(sizeof *kept) : NULL;
    if (kept == NULL) {
        take_outcome(api, token, outcome);
        return;
    }
    *kept = (struct kept_outcome){.token = token, .result = outcome->result};
    *api->pending->outcomes_tail = kept;
    api->pending->outcomes_tail = &kept->next;
    (void)uv_idle_start(&api->pending->yield_idle, on_yield_idle); /* cannot fail with a callback */
}

static void take_kept_outcome(struct api *api)
{
    struct kept_outcome *kept = api->pending->outcomes;
    api->pending->outcomes = kept->next;
    if (api->pending->outcomes == NULL)
        api->pending->outcomes_tail = &api->pending->outcomes;
    take_outcome(api, kept->token, &(struct outcome){.status = STATUS_OK, .result = kept->result, .message = ""});
    free(kept);
}

void operations_flush(struct api *api)
{
    while (api->pending->outcomes != NULL)
        take_kept_outcome(api);
}

uint64_t operation_token(const struct operation *operation)
{
    return (uint64_t)operation->generation << 32 | operation->slot;
}

/* While the handler is still running, answer_problem does it. */
static void log_refusal(const struct operation *operation, enum status code)
{
    if (operation->api->asked == NULL && operation->asked[0] != '\0')
        refusals_log(operation->api, &operation->origin, operation->request_id, operation->asked, code);
}

static struct asker ask_as(const struct operation *operation)
{
    return answer_set_asker(operation->api, (struct asker){operation->token, name_hints_scope(&operation->caller)});
}

void operation_refuse(struct operation *operation, const struct error *err)
{
    log_refusal(operation, err->code);
    const struct asker before = ask_as(operation);
    answer_error(operation->api, operation->token, operation->request_id, err);
    answer_set_asker(operation->api, before);
    operation_end(operation);
}

void operation_refuse_as(struct operation *operation, enum status code, const char *message)
{
    struct error err;
    (void)error_set(&err, code, "%s", message); /* the next line sends it */
    operation_refuse(operation, &err);
}

void operation_refuse_fields(struct operation *operation, enum status code, const struct field_errors *errors)
{
    log_refusal(operation, code);
    const struct asker before = ask_as(operation);
    answer_problem(operation->api, operation->token, operation->request_id, code, "", errors);
    answer_set_asker(operation->api, before);
    operation_end(operation);
}

static void scratch_clear(struct buffer *scratch, size_t limit)
{
    assert(limit >= SCRATCH_KEPT_MAX);
    if (scratch->capacity > SCRATCH_KEPT_MAX)
        buffer_deinit(scratch);
    buffer_clear(scratch);
    scratch->limit = limit;
}

static void set_credential(struct command_origin *origin, const struct caller *caller)
{
    static_assert(sizeof caller->digest == sizeof origin->credential.digest, "both are a SHA-256");
    static const uint8_t none[sizeof caller->digest];
    if (memcmp(caller->digest, none, sizeof none) == 0)
        return;
    origin->credential.kind = caller->is_session ? CREDENTIAL_SESSION : CREDENTIAL_TOKEN;
    memcpy(origin->credential.digest, caller->digest, sizeof caller->digest);
}

/* The command names its client. */
enum status operation_propose(struct operation *operation, enum proposal_class class, struct bytes command,
                              struct error *err)
{
    struct cluster *cluster = operation->api->config.cluster;
    struct buffer *signed_command = &operation->api->pending->signed_command;
    set_credential(&operation->origin, &operation->caller);
    scratch_clear(signed_command, ENTRY_SIZE_MAX);
    buffer_append(signed_command, command.data, command.size);
    origin_sign(operation, signed_command);
    operation->origin.audit = (struct audit_entry){.action = {NULL, 0}}; /* of this command alone */
    operation->origin.credential.kind = CREDENTIAL_NONE;
    enum status status = signed_command->failed;
    if (status != STATUS_OK)
        (void)error_set(err, status, "the change does not fit one entry of the log (%d bytes)", ENTRY_SIZE_MAX);
    else
        status = cluster_propose(cluster, class, buffer_bytes(signed_command),
                                 (struct waiter){operation_outcome, operation->api, operation_token(operation)}, err);
    return status;
}

enum status operation_check(const struct outcome *outcome, const char *what, struct error *err)
{
    if (outcome->status != STATUS_OK)
        return error_set(err, outcome->status, "%s", outcome->message);
    if (outcome->result.status != STATUS_OK)
        return error_set(err, outcome->result.status, "%s", what);
    return STATUS_OK;
}

struct buffer *api_scratch(struct api *api, size_t limit)
{
    scratch_clear(&api->pending->scratch, limit);
    return &api->pending->scratch;
}

/* --- operations that wait to be called again --- */

static void call_again(struct operation *operation)
{
    void (*again)(struct operation *) = operation->again;
    const char *before = turn_switch(operation->work);
    operation->again = NULL;
    again(operation);
    turn_switch(before);
}

static void call_yielded(struct api *api)
{
    struct operation *operation = api->pending->yielded;
    api->pending->yielded = operation->next_retry;
    if (api->pending->yielded == NULL)
        api->pending->yielded_tail = &api->pending->yielded;
    call_again(operation);
}

/* Each of the two queues gets a slice, so that neither starves the other. */
static void on_yield_idle(uv_idle_t *idle)
{
    struct api *api = idle->data;
    for (struct turn_slice slice = turn_slice_begin(); api->pending->outcomes != NULL && !turn_slice_is_over(slice);)
        take_kept_outcome(api);
    for (struct turn_slice slice = turn_slice_begin(); api->pending->yielded != NULL && !turn_slice_is_over(slice);)
        call_yielded(api);
    if (api->pending->outcomes == NULL && api->pending->yielded == NULL)
        (void)uv_idle_stop(idle); /* always 0 */
}

void operation_yield(struct operation *operation, void (*again)(struct operation *operation))
{
    struct api *api = operation->api;
    operation->again = again;
    operation->next_retry = NULL;
    *api->pending->yielded_tail = operation;
    api->pending->yielded_tail = &operation->next_retry;
    if (!uv_is_closing((uv_handle_t *)&api->pending->yield_idle))      /* otherwise api_free discards it */
        (void)uv_idle_start(&api->pending->yield_idle, on_yield_idle); /* cannot fail with a callback */
}

static void on_retry_timer(uv_timer_t *timer)
{
    struct api *api = timer->data;
    const struct turn_slice slice = turn_slice_begin();
    struct operation *operation = api->pending->retries;
    api->pending->retries = NULL;
    for (struct operation *next; operation != NULL; operation = next) {
        next = operation->next_retry;
        if (turn_slice_is_over(slice))
            operation_yield(operation, operation->again);
        else
            call_again(operation);
    }
}

void operation_retry_later(struct operation *operation, void (*again)(struct operation *operation))
{
    struct api *api = operation->api;
    operation->again = again;
    operation->next_retry = api->pending->retries;
    api->pending->retries = operation;
    if (!uv_is_active((uv_handle_t *)&api->pending->retry_timer))
        timer_start(&api->pending->retry_timer, on_retry_timer, RETRY_MS, 0);
}

bool operation_retry_cancel(struct operation *operation)
{
    struct operation **at = &operation->api->pending->retries;
    while (*at != NULL && *at != operation)
        at = &(*at)->next_retry;
    if (*at == NULL)
        return false;
    *at = operation->next_retry;
    return true;
}

/* In the order in which they began to wait, so that an import keeps the order of its lines. */
void operations_wake(struct api *api)
{
    struct operation *oldest = NULL, *operation;
    while ((operation = api->pending->retries) != NULL) {
        api->pending->retries = operation->next_retry;
        operation->next_retry = oldest;
        oldest = operation;
    }
    while ((operation = oldest) != NULL) {
        oldest = operation->next_retry;
        operation_yield(operation, operation->again);
    }
}

void operations_retry(struct api *api)
{
    if (api->pending->retries != NULL) /* later, so that the proposers of this batch get their answers first */
        timer_start(&api->pending->retry_timer, on_retry_timer, 0, 0);
}
