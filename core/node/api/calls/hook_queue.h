/* The requests to hooks that this node has not answered yet. Loop thread. */
#ifndef CHRONOS_NODE_API_CALLS_HOOK_QUEUE_H
#define CHRONOS_NODE_API_CALLS_HOOK_QUEUE_H

#include "node/api/request/context.h"

struct hook_queue *hook_queue_new(struct api *api); /* NULL: out of memory */
void hook_queue_drain(struct hook_queue *queue);
void hook_queue_close(struct hook_queue *queue);
void hook_queue_free(struct hook_queue *queue);

/* Notes a request that was refused before it reached its handler. It ignores requests that are not for a hook. */
void hook_queue_note_refused(struct hook_queue *queue, const struct http_request *request, bool has_body,
                             const char *cause);

#endif
