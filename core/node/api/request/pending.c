#include "node/api/request/pending.h"

#include <stdlib.h>

#include "node/api/request/operation.h"
#include "node/api/request/request_internal.h"

bool pending_open(struct api *api)
{
    struct pending *pending = calloc(1, sizeof *pending);
    if (pending == NULL)
        return false;
    api->pending = pending;
    /* Slot 0 is given out first, so that the other slots stay untouched memory. */
    for (uint32_t i = 0; i < API_OPERATIONS_MAX; i++)
        pending->free_slots[pending->free_count++] = API_OPERATIONS_MAX - 1 - i;
    pending->scans_tail = &pending->scans_queued;
    pending->yielded_tail = &pending->yielded;
    pending->outcomes_tail = &pending->outcomes;
    (void)uv_timer_init(api->config.loop, &pending->retry_timer); /* cannot fail */
    pending->retry_timer.data = api;
    uv_unref((uv_handle_t *)&pending->retry_timer);
    (void)uv_idle_init(api->config.loop, &pending->yield_idle); /* cannot fail */
    pending->yield_idle.data = api;
    checks_init(api);
    return true;
}

void pending_close(struct api *api)
{
    struct pending *pending = api->pending;
    if (!uv_is_closing((uv_handle_t *)&pending->retry_timer))
        uv_close((uv_handle_t *)&pending->retry_timer, NULL);
    if (!uv_is_closing((uv_handle_t *)&pending->yield_idle))
        uv_close((uv_handle_t *)&pending->yield_idle, NULL);
    checks_close(api);
}

void pending_discard(struct api *api)
{
    for (uint32_t i = 0; i < API_OPERATIONS_MAX; i++) {
        const struct operation *operation = &api->pending->operations[i];
        if (operation->used && operation->discard != NULL)
            operation->discard(operation->data);
    }
}

void pending_free(struct api *api)
{
    struct pending *pending = api->pending;
    buffer_deinit(&pending->scratch);
    buffer_deinit(&pending->signed_command);
    for (int i = 0; i < AUDIT_TEXTS; i++)
        buffer_deinit(&pending->audit[i]);
    free(pending);
}
