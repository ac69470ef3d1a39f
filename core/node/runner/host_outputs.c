#include "node/runner/host_outputs.h"

#include <stdlib.h>

#include "exec/attempt/output_stream.h"
#include "node/runner/runner_internal.h"

/* Of an output's end, beyond the budget. */
enum { LEAST_TAIL_BYTES = 1024 };

struct host_output {
    struct local_key key;
    struct host_outputs *all;
    struct host_output *next, **link;
    struct capture *capture;
    struct output_stream_reader reader;
    uint64_t received; /* bytes of the stream */
    bool is_damaged;
    struct stored_waiter waiter;
};

void host_outputs_init(struct host_outputs *outputs)
{
    map_init(&outputs->by_key);
    outputs->budget.limit_bytes = CAPTURED_TOTAL_MAX;
}

static void free_output(struct host_output *output)
{
    *output->link = output->next;
    if (output->next != NULL)
        output->next->link = output->link;
    output->all->count--;
    capture_unref(output->capture);
    free(output);
}

void host_outputs_deinit(struct host_outputs *outputs)
{
    for (struct host_output *output = outputs->first, *next; output != NULL; output = next) {
        next = output->next;
        free_output(output);
    }
    map_deinit(&outputs->by_key);
}

struct capture *host_outputs_find(struct host_outputs *outputs, const struct local_key *key)
{
    const struct host_output *output = map_get(&outputs->by_key, key, sizeof *key);
    return output != NULL ? capture_ref(output->capture) : NULL;
}

/* NULL: an error. */
static struct host_output *open_output(struct runner *runner, const struct local_key *key, struct error *err)
{
    struct host_outputs *all = &runner->host_outputs;
    if (all->count == HOST_OUTPUTS_MAX) {
        (void)error_set(err, STATUS_TOO_MANY, "hosts send the output of %d runs already", HOST_OUTPUTS_MAX);
        return NULL;
    }
    struct host_output *output = calloc(1, sizeof *output);
    if (output != NULL)
        output->key = *key;
    if (output == NULL ||
        capture_new(&all->budget, (size_t)runner->config.captured_output_bytes, LEAST_TAIL_BYTES, &output->capture,
                    err) != STATUS_OK ||
        map_put(&all->by_key, &output->key, sizeof *key, output, NULL) != STATUS_OK) {
        capture_unref(output != NULL ? output->capture : NULL);
        free(output);
        (void)error_no_memory(err);
        return NULL;
    }
    output->all = all;
    output->next = all->first;
    output->link = &all->first;
    if (all->first != NULL)
        all->first->link = &output->next;
    all->first = output;
    all->count++;
    return output;
}

enum status runner_host_output_append(struct runner *runner, const struct id *id, uint32_t attempt, uint64_t offset,
                                      struct bytes data, struct error *err)
{
    const struct local_key key = local_key(id, attempt);
    struct host_output *output = map_get(&runner->host_outputs.by_key, &key, sizeof key);
    if (output == NULL ? offset > 0 : offset > output->received || output->is_damaged)
        return error_set(err, STATUS_INVALID, "a part of the output of a run is missing");
    if (output == NULL && (output = open_output(runner, &key, err)) == NULL)
        return err->code;
    const uint64_t known = output->received - offset;
    if (known >= data.size)
        return STATUS_OK;
    data = (struct bytes){(const char *)data.data + known, data.size - (size_t)known};
    output->received += data.size;
    const uint64_t text_max = (uint64_t)runner->config.captured_output_bytes + CAPTURE_GAP_LINE_MAX;
    enum status status = output_stream_read(&output->reader, data, text_max, output->capture, err);
    output->is_damaged = status != STATUS_OK;
    return status;
}

void runner_host_output_recent(struct runner *runner, const struct id *id, uint32_t attempt, uint64_t position,
                               struct bytes data)
{
    const struct local_key key = local_key(id, attempt);
    const struct host_output *output = map_get(&runner->host_outputs.by_key, &key, sizeof key);
    if (output != NULL)
        capture_copy_recent(output->capture, position, data);
}

void runner_host_output_close(struct runner *runner, const struct id *id, uint32_t attempt, uint64_t written)
{
    const struct local_key key = local_key(id, attempt);
    const struct host_output *output = map_get(&runner->host_outputs.by_key, &key, sizeof key);
    if (output != NULL)
        capture_close_copy(output->capture, written, (struct bytes){NULL, 0});
}

static void on_stored(void *arg, uint64_t token, bool is_stored)
{
    const struct stored_waiter waiter = ((struct host_output *)arg)->waiter;
    free_output(arg);
    waiter.done(waiter.arg, token, is_stored);
}

static bool may_store(struct runner *runner, const struct capture *capture)
{
    struct cluster_status cluster;
    if (runner->stage >= RUNNER_FLUSHING)
        return false;
    cluster_status_get(runner->cluster, &cluster);
    output_retention_make_room(runner, capture_kept(capture).size);
    return cluster.disk == DISK_OK && local_writer_takes_output(runner->writer, capture_kept(capture).size);
}

enum status runner_host_output_store(struct runner *runner, const struct id *id, uint32_t attempt, const struct id *run,
                                     void (*done)(void *arg, uint64_t token, bool is_stored), void *arg, uint64_t token,
                                     struct error *err)
{
    const struct local_key key = local_key(id, attempt);
    struct host_output *output = map_remove(&runner->host_outputs.by_key, &key, sizeof key);
    if (output == NULL)
        return error_set(err, STATUS_NOT_FOUND, "the host has sent no output of this attempt");
    capture_close(output->capture);
    output->waiter = (struct stored_waiter){done, arg, token};
    if (may_store(runner, output->capture) &&
        local_writer_put_durable(runner->writer, &key, run, output->capture,
                                 (struct stored_waiter){on_stored, output, token}))
        return STATUS_OK;
    free_output(output);
    return error_set(err, runner->stage >= RUNNER_FLUSHING ? STATUS_SHUTTING_DOWN : STATUS_NO_SPACE,
                     "this node cannot store output now");
}

void runner_host_output_drop(struct runner *runner, const struct id *id, uint32_t attempt)
{
    const struct local_key key = local_key(id, attempt);
    struct host_output *output = map_remove(&runner->host_outputs.by_key, &key, sizeof key);
    if (output != NULL)
        free_output(output);
}
