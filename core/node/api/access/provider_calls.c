#include "node/api/access/provider_calls.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "lib/base/task.h"
#include "node/api/access/access_internal.h"
#include "node/api/request/operation.h"

#define PROVIDER_KNOWN_NS (UINT64_C(600) * 1000000000)

struct provider_calls {
    struct api *api;
    struct task task;
    uv_async_t ended;
    atomic_bool is_cancelled;
    struct provider_call *running, *waiting, **tail;
    uint32_t waiting_count;
    uint64_t known_ns; /* monotonic; 0: `metadata` is not known */
    struct metadata metadata;
    char issuer[PROVIDER_URL_MAX + 1], groups_claim[PROVIDER_TEXT_MAX + 1]; /* for which it was read */
};

void provider_recall(struct api *api, struct provider_call *call)
{
    const struct provider_calls *calls = api->access->providers;
    call->has_metadata =
        calls != NULL && calls->known_ns != 0 && api_monotonic_ns(api) - calls->known_ns < PROVIDER_KNOWN_NS &&
        strcmp(calls->issuer, call->client.issuer) == 0 && strcmp(calls->groups_claim, call->client.groups_claim) == 0;
    if (call->has_metadata)
        call->metadata = calls->metadata;
}

static void remember(struct provider_calls *calls, const struct provider_call *call)
{
    calls->metadata = call->metadata;
    calls->known_ns = api_monotonic_ns(calls->api);
    memcpy(calls->issuer, call->client.issuer, sizeof calls->issuer);
    memcpy(calls->groups_claim, call->client.groups_claim, sizeof calls->groups_claim);
}

/* --- on the thread --- */

static void run(struct task *task)
{
    struct provider_calls *calls =
        (struct provider_calls *)(void *)((char *)task - offsetof(struct provider_calls, task));
    struct provider_call *call = calls->running;
    const struct oidc_grant grant = {.code = call->code,
                                     .redirect_uri = call->redirect_uri,
                                     .verifier = call->texts.verifier,
                                     .nonce = call->texts.nonce,
                                     .now_s = clock_wall_ms() / 1000};
    call->status = STATUS_OK;
    if (!call->has_metadata)
        call->status = oidc_discover(&call->client, &call->metadata, &call->err);
    if (call->status == STATUS_OK && call->code[0] != '\0')
        call->status = oidc_identify(&call->client, &call->metadata, &grant, &call->identity, &call->err);
}

static void notify(void *arg)
{
    (void)uv_async_send(arg); /* cannot fail: the handle closes after the thread has ended */
}

/* --- on the loop --- */

static void start_next(struct provider_calls *calls);

static void on_done(struct task *task)
{
    struct provider_calls *calls =
        (struct provider_calls *)(void *)((char *)task - offsetof(struct provider_calls, task));
    struct provider_call *call = calls->running;
    calls->running = NULL;
    if (calls->api->server == NULL) /* closed: api_free discards the operation */
        return;
    if (call->status == STATUS_OK && !call->has_metadata)
        remember(calls, call);
    call->has_metadata = call->status == STATUS_OK;
    call->called(call->operation, call->status, &call->err);
    start_next(calls);
}

static void start_next(struct provider_calls *calls)
{
    struct provider_call *call = calls->waiting;
    if (calls->running != NULL || call == NULL)
        return;
    calls->waiting = call->next;
    if (calls->waiting == NULL)
        calls->tail = &calls->waiting;
    calls->waiting_count--;
    calls->running = call;
    if (task_start(&calls->task, notify, &calls->ended, run, on_done))
        return;
    call->status = error_set(&call->err, STATUS_NO_MEMORY, "the system cannot start another thread");
    notify(&calls->ended);
}

static void on_ended(uv_async_t *handle)
{
    struct provider_calls *calls = handle->data;
    if (calls->running != NULL && !calls->task.is_running) /* it could not start */
        on_done(&calls->task);
    else
        task_look(&calls->task);
}

static struct provider_calls *get_calls(struct api *api)
{
    if (api->access->providers != NULL)
        return api->access->providers;
    struct provider_calls *calls = oidc_init() ? calloc(1, sizeof *calls) : NULL;
    if (calls == NULL || uv_async_init(api->config.loop, &calls->ended, on_ended) != 0) {
        free(calls);
        return NULL;
    }
    calls->api = api;
    calls->ended.data = calls;
    calls->tail = &calls->waiting;
    uv_unref((uv_handle_t *)&calls->ended);
    api->access->providers = calls;
    return calls;
}

enum status provider_call_start(struct operation *operation, struct error *err)
{
    struct provider_call *call = operation->data;
    struct provider_calls *calls = get_calls(operation->api);
    if (calls == NULL)
        return error_no_memory(err);
    if (calls->waiting_count == PROVIDER_CALLS_MAX)
        return error_set(err, STATUS_OVERLOADED,
                         "too many people wait for the identity provider already; try again in a second");
    call->operation = operation;
    call->client.is_cancelled = &calls->is_cancelled;
    call->next = NULL;
    *calls->tail = call;
    calls->tail = &call->next;
    calls->waiting_count++;
    start_next(calls);
    return STATUS_OK;
}

void provider_calls_close(struct api *api)
{
    struct provider_calls *calls = api->access->providers;
    if (calls == NULL || uv_is_closing((uv_handle_t *)&calls->ended))
        return;
    atomic_store(&calls->is_cancelled, true);
    task_wait(&calls->task);
    uv_close((uv_handle_t *)&calls->ended, NULL);
}

void provider_calls_free(struct api *api)
{
    free(api->access->providers);
}
