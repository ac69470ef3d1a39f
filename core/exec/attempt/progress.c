#include "exec/attempt/progress.h"

#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_context.h>

#include "exec/attempt/attempts.h"
#include "lib/base/array.h"

size_t run_progress_size(const char *error)
{
    if (strncmp(error, PLUGIN_PROGRESS_PREFIX, strlen(PLUGIN_PROGRESS_PREFIX)) != 0)
        return 0;
    const char *end = strstr(error, "] ");
    return end != NULL ? (size_t)(end - error) + strlen("] ") : 0;
}

/* An attempt that was lost with its node has none, so an older one counts. */
struct bytes run_progress_find(const struct open_run *run)
{
    const bool has_parts = run->trigger == TRIGGER_NOTIFICATION || strcmp(run->executor, "smtp") == 0;
    for (uint32_t i = has_parts ? run->history_count : 0; i > 0; i--) {
        const char *error = run->history[i - 1].error;
        if (run_progress_size(error) > 0)
            return (struct bytes){error, run_progress_size(error)};
    }
    return (struct bytes){NULL, 0};
}

/* The item stands before the first event; behind it, it would belong to an event. */
enum status run_progress_add(struct run_message *message, const struct attempt *attempt, struct error *err)
{
    static const char key[] = "progress";
    uint64_t at = 0;
    if (attempt->progress == NULL)
        return STATUS_OK;
    if (!ARRAY_RESIZE(&message->items, (size_t)message->count + 1))
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a message");
    struct chronos_kv *items = message->items;
    while (at < message->count && strcmp(items[at].key.data, "event") != 0)
        at++;
    memmove(items + at + 1, items + at, (size_t)(message->count - at) * sizeof *items);
    items[at] = (struct chronos_kv){{key, sizeof key - 1}, {attempt->progress, strlen(attempt->progress)}};
    message->count++;
    return STATUS_OK;
}
