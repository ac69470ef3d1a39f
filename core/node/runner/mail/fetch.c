/* It reads one piece at a time. While a request is open, its waiter owns the `struct fetch`, and the attempt has
 * `in_dispatcher`, so nothing frees either. */
#include "node/runner/mail/fetch.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "node/runner/mail/locate.h"
#include "node/runner/starts.h"
#include "replication/cluster/members.h"

enum { FETCHED_MAX = 2 << 20 }; /* bytes of output in one message */

struct fetch {
    struct runner *runner;
    struct attempt *attempt;
    bool leaves_sandbox_first;
    struct mail_outputs outputs;
    size_t share; /* the most bytes of one output */

    size_t current;                 /* the output that is being read */
    struct buffer data;             /* of that output: all of it, or its beginning and its end */
    uint64_t kept;                  /* bytes of it that its node has; UINT64_MAX: not known yet */
    bool is_away[MAIL_OUTPUTS_MAX]; /* the node of that output has not responded */
    struct buffer context;          /* the attempt's new context, up to the current output */
    struct json_writer context_writer;
};

static void fetch_free(struct fetch *fetch)
{
    mail_outputs_deinit(&fetch->outputs);
    buffer_deinit(&fetch->data);
    buffer_deinit(&fetch->context);
    free(fetch);
}

/* --- the plan --- */

static uint64_t total_with_share(const struct mail_outputs *outputs, size_t share)
{
    uint64_t total = 0;
    for (const struct mail_output *output = outputs->items; output < outputs->items + outputs->count; output++)
        total += output->written < share ? output->written : share;
    return total;
}

/* Returns the largest share with which all outputs fit, so short outputs leave their room to the long ones. */
static size_t find_share(const struct mail_outputs *outputs)
{
    size_t fitting = 0, too_large = FETCHED_MAX + 1;
    while (too_large - fitting > 1) {
        const size_t middle = fitting + (too_large - fitting) / 2;
        if (total_with_share(outputs, middle) <= FETCHED_MAX)
            fitting = middle;
        else
            too_large = middle;
    }
    return fitting;
}

/* Finds no outputs if the notifier sends only last lines. NOT_FOUND: it was deleted. */
static enum status locate(struct runner *runner, const struct attempt *attempt, struct mail_outputs *outputs,
                          struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec notifier;
    TRY(state_view_begin(cluster_state(runner->cluster), &view, err));
    TRY(state_get_spec(&view, attempt->job->key.serial, &notifier, err));
    if (!notifier_mails_output(&notifier))
        return STATUS_OK;

    auto_json cJSON *context = NULL;
    TRY(json_parse(attempt->context, attempt->context_size, &context, err));
    return mail_outputs_locate(&view, &notifier, json_get(context, "events"), outputs, err);
}

/* --- the new context --- */

static void begin_context(struct fetch *fetch)
{
    buffer_init(&fetch->context, 4 * FETCHED_MAX);
    buffer_append(&fetch->context, fetch->attempt->context, fetch->attempt->context_size - strlen("}"));
    buffer_append_string(&fetch->context, ",\"outputs\":");
    fetch->context_writer = json_writer_on(&fetch->context);
    json_array_begin(&fetch->context_writer);
}

static void end_context(struct fetch *fetch)
{
    json_array_end(&fetch->context_writer);
    buffer_append_char(&fetch->context, '}');

    size_t size = 0;
    char *context = buffer_steal(&fetch->context, &size);
    if (context == NULL)
        return; /* The mail has the last lines. */
    free(fetch->attempt->context);
    fetch->attempt->context = context;
    fetch->attempt->context_size = size;
}

/* Writes the hosts of the current output, and why it is incomplete. */
static void write_heading(struct fetch *fetch, bool is_read)
{
    const struct mail_output *output = &fetch->outputs.items[fetch->current];
    auto_buffer struct buffer heading = {.limit = ERROR_TEXT_SIZE + HOST_NAME_TEXT_SIZE};
    if (output->host[0] != '\0' && output->host_count > 1)
        buffer_appendf(&heading, "On %s and %" PRId64 " more:\n", output->host, output->host_count - 1);
    else if (output->host[0] != '\0')
        buffer_appendf(&heading, "On %s:\n", output->host);
    else if (output->host_count > 0)
        buffer_append_string(&heading, "On further hosts:\n");

    const bool is_incomplete = !is_read && output->is_truncated;
    if (is_incomplete && fetch->is_away[fetch->current])
        buffer_appendf(&heading,
                       "[This is only a part of the output. The rest is on node %s, which did not respond.]\n",
                       output->node);
    else if (is_incomplete)
        buffer_append_string(&heading, "[This is only a part of the output. No node has kept the rest.]\n");

    if (heading.size > 0)
        json_member_string(&fetch->context_writer, "heading", heading.data);
}

/* Adds the current output to the context, and moves on to the next. Unless it `is_read`, it is that of the state. */
static void end_output(struct fetch *fetch, bool is_read)
{
    const struct mail_output *output = &fetch->outputs.items[fetch->current];
    const struct buffer *data = is_read ? &fetch->data : &output->record;
    auto_buffer struct buffer encoded = {.limit = 2 * FETCHED_MAX};
    base64_append(BASE64_STANDARD, &encoded, data->data, data->size);
    if (encoded.failed || data->failed)
        fetch->context.failed = STATUS_NO_MEMORY;

    char run[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &output->execution, run);
    struct json_writer *w = &fetch->context_writer;
    json_object_begin(w);
    json_member_string(w, "event", job_event_name(output->event));
    json_member_string(w, "execution", run);
    json_member_string(w, "data", encoded.size > 0 ? encoded.data : "");
    if (is_read && fetch->kept > fetch->share)
        json_member_int(w, "gap_at", (int64_t)(fetch->share / 2));
    json_member_int(w, "written", (int64_t)output->written);
    write_heading(fetch, is_read);
    json_object_end(w);

    fetch->current++;
    fetch->kept = UINT64_MAX;
    buffer_clear(&fetch->data);
}

/* --- pieces --- */

/* Returns the next piece of the current output; its `size_max` is 0 at the end. Of an output that exceeds the share,
 * it reads half the share from each end. */
static struct output_range next_range(const struct fetch *fetch)
{
    const struct mail_output *output = &fetch->outputs.items[fetch->current];
    const uint64_t half = fetch->share / 2, read = fetch->data.size;
    uint64_t offset = read, end = fetch->kept;
    if (fetch->kept > fetch->share && read < half)
        end = half;
    else if (fetch->kept > fetch->share)
        offset = fetch->kept - half + (read - half);

    const uint64_t left = end > offset ? end - offset : 0;
    return (struct output_range){.execution = output->stored,
                                 .attempt = output->attempt,
                                 .offset = offset,
                                 .size_max = (uint32_t)(left < OUTPUT_PIECE_MAX ? left : OUTPUT_PIECE_MAX)};
}

static void take_piece(struct fetch *fetch, struct bytes piece, uint64_t kept)
{
    buffer_append(&fetch->data, piece.data, piece.size);
    fetch->kept = kept;
    if (piece.size == 0 || fetch->data.failed)
        end_output(fetch, false);
    else if (next_range(fetch).size_max == 0)
        end_output(fetch, true);
}

/* A node that has not responded is not asked for further outputs, because each request would wait for its timeout. */
static void take_failure(struct fetch *fetch, enum status status)
{
    const struct mail_output *outputs = fetch->outputs.items;
    for (size_t i = fetch->current; i < fetch->outputs.count && status != STATUS_NOT_FOUND; i++)
        fetch->is_away[i] |= strcmp(outputs[i].node, outputs[fetch->current].node) == 0;
    end_output(fetch, false);
}

static void read_here(struct fetch *fetch, const struct output_range *range)
{
    auto_buffer struct buffer piece = {.limit = OUTPUT_PIECE_MAX};
    uint64_t kept = 0;
    bool is_complete = false;
    struct error ignored; /* the mail says that the output is incomplete */
    const enum status status = runner_output(fetch->runner, &range->execution, range->attempt, range->offset,
                                             range->size_max, &piece, &kept, &is_complete, &ignored);
    if (status == STATUS_OK)
        take_piece(fetch, buffer_bytes(&piece), kept);
    else
        end_output(fetch, false);
}

static void on_piece(void *arg, uint64_t token, const struct outcome *outcome);

/* Reads until the context is complete. False: it waits for another node, and on_piece will be called. */
static bool read_outputs(struct fetch *fetch)
{
    while (fetch->current < fetch->outputs.count) {
        const struct mail_output *output = &fetch->outputs.items[fetch->current];
        const bool has_node = output->node[0] != '\0' && output->attempt > 0;
        if (!has_node || fetch->is_away[fetch->current]) {
            end_output(fetch, false);
            continue;
        }

        const struct output_range range = next_range(fetch);
        if (strcmp(output->node, fetch->runner->node_id) == 0) {
            read_here(fetch, &range);
            continue;
        }

        struct error ignored; /* as above */
        const struct waiter waiter = {on_piece, fetch, 0};
        const enum status status = cluster_ask_output(fetch->runner->cluster, output->node, &range, waiter, &ignored);
        if (status == STATUS_OK)
            return false;
        take_failure(fetch, status);
    }

    end_context(fetch);
    return true;
}

static void on_piece(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct fetch *fetch = arg;
    struct runner *runner = fetch->runner;
    (void)token;
    if (runner->stage >= RUNNER_FLUSHING) {
        fetch_free(fetch);
        return;
    }

    if (starts_check_held(runner, fetch->attempt, true)) {
        if (outcome->status == STATUS_OK)
            take_piece(fetch, outcome->output->piece, outcome->output->total);
        else
            take_failure(fetch, outcome->status);
        if (!read_outputs(fetch))
            return;
        starts_launch(runner, fetch->attempt, fetch->leaves_sandbox_first);
    }
    fetch_free(fetch);
    attempts_wake(&runner->attempts); /* the loop sends the reports */
}

/* Returns NULL if the mail gets no whole output. */
static struct fetch *fetch_new(struct runner *runner, struct attempt *attempt)
{
    struct fetch *fetch = calloc(1, sizeof *fetch);
    if (fetch == NULL)
        return NULL;

    struct error err;
    const enum status status = locate(runner, attempt, &fetch->outputs, &err);
    if (or_absent(status) != STATUS_OK)
        LOG_WARN("a notification has only the last lines of output", LOG_STRING("job", attempt->job_name),
                 LOG_ERROR_FIELD(&err));
    if (status != STATUS_OK || fetch->outputs.count == 0) {
        fetch_free(fetch);
        return NULL;
    }

    fetch->runner = runner;
    fetch->attempt = attempt;
    fetch->share = find_share(&fetch->outputs);
    fetch->kept = UINT64_MAX;
    buffer_init(&fetch->data, FETCHED_MAX);
    begin_context(fetch);
    return fetch;
}

void mail_fetch_and_launch(struct runner *runner, struct attempt *attempt, bool leaves_sandbox_first)
{
    struct fetch *fetch = fetch_new(runner, attempt);
    if (fetch != NULL && !read_outputs(fetch)) {
        fetch->leaves_sandbox_first = leaves_sandbox_first;
        attempt->in_dispatcher = true;
        return;
    }

    if (fetch != NULL)
        fetch_free(fetch);
    starts_launch(runner, attempt, leaves_sandbox_first);
}
