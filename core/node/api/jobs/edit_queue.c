/* Lets the edits of one job on this node wait for each other. An edit starts when this node's state holds the previous
 * edit and everything that other nodes have committed, so that it usually needs one log entry. Two nodes can still
 * propose edits of one job at the same time: then the version that a command expects decides, and the driver limits the
 * attempts. */
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/edit.h"
#include "node/api/request/operation.h"

enum { NS_PER_MS = 1000000 };

struct edit_queue {
    struct id job; /* the key in api->keys */
    struct api *api;
    const struct edit *current;     /* NULL: none is running */
    struct operation *head, **tail; /* waiting edits, the oldest first */
    uint32_t count;                 /* all edits, including the current one */
    bool is_held;
};

static struct edit *edit_of(const struct operation *operation)
{
    return operation->data;
}

/* Triggers may run at the same time, and creating a job changes no existing one. */
static bool is_ordered(const struct edit *edit)
{
    return edit->kind != EDIT_CREATE && !edit_starts_run(edit->kind) && edit->kind != EDIT_CANCEL && !edit->dry_run;
}

/* False: this node does not know the job or cannot read its state; building the command reports the error. */
static bool find_job(const struct edit *edit, struct id *ret)
{
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(edit->api->config.cluster), &view, &err) != STATUS_OK)
        return false;
    enum status status = job_lookup(&view, (struct bytes){edit->job_text, strlen(edit->job_text)}, ret, &err);
    state_view_end(&view);
    return status == STATUS_OK;
}

static uint64_t now_ns(const struct api *api)
{
    return api->config.clock->monotonic_ns(api->config.clock->arg);
}

/* --- entering and leaving --- */

/* NULL: out of memory. */
static struct edit_queue *queue_of(struct api *api, const struct id *job)
{
    struct edit_queue *queue = map_get(&api->keys, job, sizeof *job);
    if (queue != NULL || (queue = calloc(1, sizeof *queue)) == NULL)
        return queue;
    queue->job = *job;
    queue->api = api;
    queue->tail = &queue->head;
    if (map_put(&api->keys, &queue->job, sizeof queue->job, queue, NULL) == STATUS_OK)
        return queue;
    free(queue);
    return NULL;
}

enum status edit_queue_enter(struct operation *operation, struct error *err)
{
    struct edit *edit = edit_of(operation);
    struct id job;
    if (edit->queue != NULL || !is_ordered(edit) || !find_job(edit, &job))
        return STATUS_OK;
    struct edit_queue *queue = queue_of(edit->api, &job);
    if (queue == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory");
    if (queue->count > EDIT_QUEUE_MAX)
        return error_set(err, STATUS_OVERLOADED, "too many changes of this job wait already; try again in a second");
    edit->queue = queue;
    if (queue->count++ == 0) {
        queue->current = edit;
        return STATUS_OK;
    }
    edit->waits_until_ns = now_ns(edit->api) + (uint64_t)EDIT_WAIT_MS * NS_PER_MS;
    *queue->tail = operation;
    queue->tail = &edit->next_in_queue;
    return STATUS_BUSY;
}

struct edit_queue *edit_queue_leave(struct edit *edit)
{
    struct edit_queue *queue = edit->queue;
    if (queue == NULL)
        return NULL;
    edit->queue = NULL;
    queue->count--;
    if (queue->current == edit)
        queue->current = NULL;
    if (queue->api->server == NULL) /* the server is closed: api_free discards the other edits in any order */
        queue->head = NULL;
    return queue;
}

/* --- taking turns --- */

bool edit_queue_hold(struct edit_queue *queue)
{
    bool is_free = !queue->is_held;
    queue->is_held = true;
    return is_free;
}

void edit_queue_release(struct edit_queue *queue)
{
    queue->is_held = false;
    if (queue->count > 0)
        return;
    (void)map_remove(&queue->api->keys, &queue->job, sizeof queue->job); /* removes this queue */
    free(queue);
}

struct operation *edit_queue_next(struct edit_queue *queue, bool *ret_is_late)
{
    struct operation *head = queue->head;
    if (head == NULL)
        return NULL;
    struct edit *edit = edit_of(head);
    *ret_is_late = edit->waits_until_ns <= now_ns(queue->api);
    if (!*ret_is_late && queue->current != NULL)
        return NULL;
    if (edit->is_watched && !operation_retry_cancel(head))
        return NULL; /* it will be called in this turn of the loop and then returns here */
    edit->is_watched = false;
    queue->head = edit->next_in_queue;
    if (queue->head == NULL)
        queue->tail = &queue->head;
    if (!*ret_is_late)
        queue->current = edit;
    return head;
}

struct operation *edit_queue_watch(struct edit_queue *queue)
{
    if (queue->head == NULL || edit_of(queue->head)->is_watched)
        return NULL;
    edit_of(queue->head)->is_watched = true;
    return queue->head;
}
