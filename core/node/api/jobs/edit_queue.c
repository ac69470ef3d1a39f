/* Lets the edits of one job on this node wait for each other. An edit starts when this node's state holds the previous
 * edit and everything that other nodes have committed, so that it usually needs one log entry. Two nodes can still
 * propose edits of one job at the same time: then the version that a command expects decides, and the driver limits the
 * attempts. */
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/edit.h"

enum { NS_PER_MS = 1000000 };

struct edit_queue {
    struct id job; /* the key in api->keys */
    struct api *api;
    const struct edit *current; /* NULL: none is running */
    struct edit *head, **tail;  /* waiting edits, the oldest first */
    uint32_t count;             /* all edits, including the current one */
    bool is_passing_on;
};

/* Triggers may run at the same time, and creating a job changes no existing one. */
static bool is_ordered(const struct edit *edit)
{
    return edit->kind != EDIT_CREATE && !edit_starts_run(edit->kind) && !edit->change.is_dry_run;
}

/* False: this node does not know the job or cannot read its state; building the command reports the error. */
static bool find_job(const struct edit *edit, struct id *ret)
{
    struct state_view view;
    struct error err;
    if (state_view_begin(edit_state(edit), &view, &err) != STATUS_OK)
        return false;
    enum status status = job_lookup(&view, edit->reference, ret, &err);
    state_view_end(&view);
    return status == STATUS_OK;
}

/* --- taking turns --- */

static void pass_on(struct edit_queue *queue);

/* Takes the next edit that may start, or, with *ret_is_late, one that has waited too long. NULL: none. */
static struct edit *take_next(struct edit_queue *queue, bool *ret_is_late)
{
    struct edit *edit = queue->head;
    if (edit == NULL)
        return NULL;
    *ret_is_late = edit->waits_until_ns <= api_monotonic_ns(queue->api);
    if (!*ret_is_late && queue->current != NULL)
        return NULL;
    if (edit->is_watched && !operation_retry_cancel(edit->change.operation))
        return NULL; /* it will be called in this turn of the loop and then returns here */
    edit->is_watched = false;
    queue->head = edit->next_in_queue;
    if (queue->head == NULL)
        queue->tail = &queue->head;
    if (!*ret_is_late)
        queue->current = edit;
    return edit;
}

static void on_watch(struct operation *operation)
{
    struct edit *edit = operation->data;
    edit->is_watched = false;
    pass_on(edit->queue);
}

/* Only the oldest edit needs a timer: the others have more time. */
static void watch_oldest(struct edit_queue *queue)
{
    if (queue->head == NULL || queue->head->is_watched)
        return;
    queue->head->is_watched = true;
    operation_retry_later(queue->head->change.operation, on_watch);
}

static void end_late_edit(struct edit *edit)
{
    struct error err;
    (void)error_set(
        &err, STATUS_OVERLOADED,
        "earlier changes of this job are still running after %d ms; nothing was changed: try again in a second",
        EDIT_WAIT_MS); /* the next line sends it */
    change_refuse(&edit->change, &err, NULL);
}

/* Refuses edits that have waited too long, and starts the next one if none is running. Frees an empty queue. */
static void pass_on(struct edit_queue *queue)
{
    struct edit *next;
    bool is_late;
    if (queue->is_passing_on) /* an edit has ended in the loop below, which continues */
        return;
    queue->is_passing_on = true;
    while ((next = take_next(queue, &is_late)) != NULL) {
        if (is_late)
            end_late_edit(next);
        else
            change_confirm(&next->change);
    }
    watch_oldest(queue);
    queue->is_passing_on = false;
    if (queue->count > 0)
        return;
    (void)map_remove(&queue->api->keys, &queue->job, sizeof queue->job); /* removes this queue */
    free(queue);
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

enum status edit_queue_enter(struct edit *edit, struct error *err)
{
    struct id job;
    if (edit->queue != NULL || !is_ordered(edit) || !find_job(edit, &job))
        return STATUS_OK;
    struct edit_queue *queue = queue_of(edit->change.api, &job);
    if (queue == NULL)
        return error_no_memory(err);
    if (queue->count > EDIT_QUEUE_MAX)
        return error_set(err, STATUS_OVERLOADED, "too many changes of this job wait already; try again in a second");
    edit->queue = queue;
    if (queue->count++ == 0) {
        queue->current = edit;
        return STATUS_OK;
    }
    edit->waits_until_ns = api_monotonic_ns(edit->change.api) + (uint64_t)EDIT_WAIT_MS * NS_PER_MS;
    edit->next_in_queue = NULL;
    *queue->tail = edit;
    queue->tail = &edit->next_in_queue;
    watch_oldest(queue);
    return change_defer(&edit->change, NULL);
}

void edit_queue_leave(struct change *change)
{
    struct edit *edit = edit_of(change);
    struct edit_queue *queue = edit->queue;
    if (queue == NULL)
        return;
    edit->queue = NULL;
    queue->count--;
    if (queue->current == edit)
        queue->current = NULL;
    if (queue->api->server == NULL) /* the server is closed: api_free discards the other edits in any order */
        queue->head = NULL;
    pass_on(queue);
}
