#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "replication/forward/forward_internal.h"
#include "replication/forward/output_message.h"

enum { ENVELOPE_MAX = 1024 }; /* space for the rest of the answer */

/* --- requests of this node --- */

static struct output_wait *free_place(struct outputs *outputs)
{
    for (uint32_t i = 0; i < OUTPUT_REQUESTS_MAX; i++)
        if (outputs->waits[i].waiter.done == NULL)
            return &outputs->waits[i];
    return NULL;
}

static uint64_t find_node(const struct forward *forward, const char *name)
{
    struct raft_status status = standing(forward)->core;
    for (uint8_t i = 0; i < status.conf->count; i++)
        if (strcmp(status.conf->members[i].name, name) == 0)
            return status.conf->members[i].id;
    return 0;
}

static enum status unavailable(const char *name, const char *why, struct error *err)
{
    return error_set(err, STATUS_OUTPUT_UNAVAILABLE,
                     "the output is on node \"%s\", which %s; meanwhile, the execution itself shows the beginning "
                     "and the end",
                     name, why);
}

static uint64_t next_id(const struct forward *forward, const struct output_wait *wait)
{
    return (uint64_t)(wait->generation + 1) << 32 | (uint64_t)(wait - forward->outputs.waits);
}

static void await(const struct forward *forward, struct output_wait *wait, uint64_t node, struct waiter waiter)
{
    wait->waiter = waiter;
    wait->node = node;
    wait->deadline_ns = consensus_deadline_ns(forward->config.consensus);
    wait->generation++;
}

static enum status send_request(struct forward *forward, const struct output_wait *wait, uint64_t node,
                                struct error *err)
{
    struct output_request request = {.id = next_id(forward, wait), .range = wait->range};
    struct buffer payload;
    buffer_init(&payload, ENVELOPE_MAX);
    output_request_encode(&request, &payload);
    bool is_sent = payload.failed == STATUS_OK && consensus_send_frame(forward->config.consensus, node, CHANNEL_BULK,
                                                                       FRAME_OUTPUT_WANTED, buffer_bytes(&payload));
    buffer_deinit(&payload);
    return is_sent ? STATUS_OK : unavailable(wait->name, "cannot be reached from this one", err);
}

enum status forward_read_output(struct forward *forward, const char *name, const struct output_range *range,
                                struct waiter waiter, struct error *err)
{
    assert(range->size_max > 0 && range->size_max <= OUTPUT_PIECE_MAX && range->attempt > 0);
    struct output_wait *wait = free_place(&forward->outputs);
    uint64_t node = standing(forward)->has_links ? find_node(forward, name) : 0;
    if (standing(forward)->is_stopping)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");
    if (node == 0 || node == forward->config.node)
        return error_set(err, STATUS_NOT_FOUND, "node \"%s\", which kept the output, is not a member of the cluster",
                         name);
    if (wait == NULL)
        return error_set(err, STATUS_BUSY, "this node already reads %d outputs from other nodes; try again in a second",
                         OUTPUT_REQUESTS_MAX);
    wait->range = *range;
    wait->is_passed = false;
    (void)snprintf(wait->name, sizeof wait->name, "%s", name); /* a member's name fits */
    enum status status = send_request(forward, wait, node, err);
    if (status == STATUS_OK)
        await(forward, wait, node, waiter);
    return status;
}

enum status forward_pass(struct forward *forward, const char *name, struct bytes request, struct waiter waiter,
                         struct error *err)
{
    struct output_wait *wait = free_place(&forward->outputs);
    uint64_t node = standing(forward)->has_links ? find_node(forward, name) : 0;
    struct buffer payload;
    if (standing(forward)->is_stopping)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");
    if (node == 0 || node == forward->config.node)
        return error_set(err, STATUS_NOT_FOUND, "node \"%s\" is not another member of the cluster", name);
    if (wait == NULL)
        return error_set(err, STATUS_BUSY, "this node waits for %d answers of others already; try again in a second",
                         OUTPUT_REQUESTS_MAX);
    buffer_init(&payload, request.size + sizeof(uint64_t));
    put_u64(&payload, next_id(forward, wait));
    buffer_append(&payload, request.data, request.size);
    bool is_sent = payload.failed == STATUS_OK && consensus_send_frame(forward->config.consensus, node, CHANNEL_BULK,
                                                                       FRAME_PASSED, buffer_bytes(&payload));
    buffer_deinit(&payload);
    if (!is_sent)
        return error_set(err, STATUS_NOT_READY, "node \"%s\" cannot be reached from this one", name);
    wait->range = (struct output_range){.size_max = OUTPUT_PIECE_MAX};
    wait->is_passed = true;
    (void)snprintf(wait->name, sizeof wait->name, "%s", name); /* a member's name fits */
    await(forward, wait, node, waiter);
    return STATUS_OK;
}

static void fail(struct output_wait *wait, const char *why)
{
    struct error err;
    enum status status = wait->is_passed
                             ? error_set(&err, STATUS_OUTCOME_UNKNOWN,
                                         "node \"%s\", which was to answer this request, %s", wait->name, why)
                             : unavailable(wait->name, why, &err);
    waiter_tell(&wait->waiter, status, err.message);
}

static struct output_wait *wait_of(struct outputs *outputs, uint64_t id)
{
    uint32_t place = (uint32_t)id;
    if (place >= OUTPUT_REQUESTS_MAX)
        return NULL;
    struct output_wait *wait = &outputs->waits[place];
    return wait->waiter.done != NULL && wait->generation == id >> 32 ? wait : NULL;
}

/* The part is within the requested range and the total size. */
static bool fits(const struct output_part *output, const struct output_range *range)
{
    size_t size = output->piece.size;
    return size <= range->size_max && (size == 0 || range->offset + size <= output->total);
}

bool outputs_answered(struct forward *forward, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct output_answer answer;
    if (output_answer_decode(payload, &answer, err) != STATUS_OK)
        return false;
    struct output_wait *wait = wait_of(&forward->outputs, answer.id);
    if (wait == NULL || wait->node != remote->node)
        return true; /* too late */
    if (!fits(&answer.output, &wait->range)) {
        /* The caller returns false. */
        (void)error_set(err, STATUS_MALFORMED, "an answer has another part of an output than requested");
        return false;
    }
    waiter_answer(&wait->waiter,
                  &(struct outcome){.status = answer.status, .message = answer.message, .output = &answer.output});
    return true;
}

/* --- lost requests --- */

void forward_bulk_lost(struct forward *forward, uint64_t node)
{
    for (uint32_t i = 0; i < OUTPUT_REQUESTS_MAX; i++) {
        struct output_wait *wait = &forward->outputs.waits[i];
        if (wait->waiter.done != NULL && wait->node == node)
            fail(wait, "became unreachable during the read");
    }
}

bool outputs_expire(struct forward *forward, uint64_t now_ns)
{
    bool left = false;
    for (uint32_t i = 0; i < OUTPUT_REQUESTS_MAX; i++) {
        struct output_wait *wait = &forward->outputs.waits[i];
        if (wait->waiter.done == NULL)
            continue;
        if (wait->deadline_ns > now_ns)
            left = true;
        else
            fail(wait, "did not answer in time");
    }
    return left;
}

void outputs_abandon(struct forward *forward)
{
    for (uint32_t i = 0; i < OUTPUT_REQUESTS_MAX; i++)
        waiter_tell(&forward->outputs.waits[i].waiter, STATUS_SHUTTING_DOWN, "this node is shutting down");
}

/* --- requests of other nodes --- */

void forward_attach_output(struct forward *forward, output_read read, void *arg)
{
    forward->outputs.read = read;
    forward->outputs.arg = arg;
}

static enum status read_piece(const struct outputs *outputs, const struct output_range *range, struct buffer *out,
                              struct output_part *ret, struct error *err)
{
    if (outputs->read == NULL)
        return error_set(err, STATUS_NOT_FOUND, "this node keeps no output of runs");
    enum status status = outputs->read(outputs->arg, range, out, &ret->total, &ret->is_complete, err);
    if (status == STATUS_OK)
        ret->piece = buffer_bytes(out);
    return status;
}

bool outputs_requested(struct forward *forward, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct output_request request;
    struct output_answer answer = {.status = STATUS_OK};
    struct output_part output = {.total = 0};
    struct buffer piece, encoded;
    struct error failure = {.code = STATUS_OK};
    if (output_request_decode(payload, &request, err) != STATUS_OK)
        return false;
    buffer_init(&piece, OUTPUT_PIECE_MAX);
    buffer_init(&encoded, OUTPUT_PIECE_MAX + ENVELOPE_MAX);
    answer.id = request.id;
    answer.status = read_piece(&forward->outputs, &request.range, &piece, &output, &failure);
    if (answer.status == STATUS_OK)
        answer.output = output;
    else
        memcpy(answer.message, failure.message,
               utf8_cut(failure.message, strlen(failure.message), OUTPUT_MESSAGE_MAX - 1));
    output_answer_encode(&answer, &encoded);
    if (encoded.failed == STATUS_OK)
        (void)consensus_send_frame(forward->config.consensus, remote->node, CHANNEL_BULK, FRAME_OUTPUT,
                                   buffer_bytes(&encoded)); /* if it is lost, the asking node times out */
    buffer_deinit(&encoded);
    buffer_deinit(&piece);
    return true;
}

/* --- requests of clients that other members pass to this node --- */

void forward_attach_passed(struct forward *forward, passed_handle handle, void *arg)
{
    forward->outputs.handle = handle;
    forward->outputs.handle_arg = arg;
}

bool outputs_passed(struct forward *forward, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct reader r = reader_of(payload.data, payload.size);
    uint64_t id = take_u64(&r);
    if (payload.size <= sizeof id) {
        (void)error_set(err, STATUS_MALFORMED, "a passed request is empty"); /* the caller closes the link */
        return false;
    }
    if (forward->outputs.handle != NULL) /* otherwise the other node's wait ends by itself */
        forward->outputs.handle(forward->outputs.handle_arg, remote->node, id,
                                (struct bytes){(const char *)payload.data + sizeof id, payload.size - sizeof id});
    return true;
}

void forward_answer_passed(struct forward *forward, uint64_t node, uint64_t id, struct bytes answer)
{
    struct output_answer message = {.id = id, .status = STATUS_OK, .output = {answer, answer.size, true}};
    struct buffer encoded;
    if (answer.size > OUTPUT_PIECE_MAX)
        message = (struct output_answer){
            .id = id, .status = STATUS_INTERNAL, .message = "the request was handled, but its answer is too large"};
    buffer_init(&encoded, OUTPUT_PIECE_MAX + ENVELOPE_MAX);
    output_answer_encode(&message, &encoded);
    if (encoded.failed == STATUS_OK)
        (void)consensus_send_frame(forward->config.consensus, node, CHANNEL_BULK, FRAME_OUTPUT,
                                   buffer_bytes(&encoded)); /* if it is lost, the asking node times out */
    buffer_deinit(&encoded);
}
