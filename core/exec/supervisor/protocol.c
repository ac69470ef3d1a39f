#include "exec/supervisor/protocol.h"

#include <errno.h>
#include <sys/socket.h>

#include "lib/base/system_clock.h"

enum { FLAG_OUTLIVES_LEASE = 1, FLAG_IS_BOUND = 2, FLAG_PINNED = 4 };

/* --- frames --- */

size_t message_begin(struct buffer *out, enum supervisor_message kind)
{
    const size_t position = out->size;
    put_u32(out, 0);
    put_u8(out, (uint8_t)kind);
    return position;
}

void message_end(struct buffer *out, size_t position)
{
    if (out->failed == STATUS_OK)
        store_le32(out->data + position, (uint32_t)(out->size - position - sizeof(uint32_t)));
}

bool messages_send_some(int socket, struct bytes messages, size_t *sent_bytes)
{
    const ssize_t sent = send(socket, messages.data, messages.size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0)
        return errno == EAGAIN || errno == EINTR || errno == ENOBUFS || errno == ENOMEM;
    *sent_bytes += (size_t)sent;
    return true;
}

bool messages_send(int socket, struct buffer *out)
{
    if (out->failed != STATUS_OK)
        return false;
    if (out->size == 0)
        return true;

    size_t sent = 0;
    if (!messages_send_some(socket, buffer_bytes(out), &sent))
        return false;
    buffer_consume(out, sent);
    return true;
}

/* --- attempts --- */

void key_put(struct buffer *out, const struct attempt *attempt)
{
    buffer_append(out, attempt->execution.bytes, sizeof attempt->execution.bytes);
    put_u32(out, attempt->number);
}

struct attempt *key_take(struct reader *body, struct attempts *attempts)
{
    struct id execution;
    take_raw(body, execution.bytes, sizeof execution.bytes);
    const uint32_t number = take_u32(body);
    return body->failed ? NULL : attempts_find(attempts, &execution, number);
}

void identity_put(struct buffer *out, const struct attempt *attempt, int64_t started_ms)
{
    uint8_t flags = 0;
    if (attempt->outlives_lease)
        flags |= FLAG_OUTLIVES_LEASE;
    if (attempt->is_bound)
        flags |= FLAG_IS_BOUND;
    if (attempt->pinned)
        flags |= FLAG_PINNED;

    const size_t position = out->size;
    put_u32(out, 0);
    key_put(out, attempt);
    buffer_append(out, attempt->job_id.bytes, sizeof attempt->job_id.bytes);
    put_string(out, attempt->job_name);
    put_u8(out, (uint8_t)attempt->trigger);
    put_u8(out, flags);
    put_i64(out, started_ms);
    put_u32(out, (uint32_t)attempt->lease_extra_ms);
    message_end(out, position); /* a blob begins with its size, as a frame does */
}

enum status identity_take(struct reader *body, struct attempts *attempts, struct attempt **ret, struct error *err)
{
    const struct bytes blob = take_blob(body);
    struct reader fields = reader_of(blob.data, blob.size);
    struct open_run run = {.attempt = 0};
    take_raw(&fields, run.execution.bytes, sizeof run.execution.bytes);
    run.attempt = take_u32(&fields);
    take_raw(&fields, run.job.bytes, sizeof run.job.bytes);
    take_string(&fields, run.job_name, sizeof run.job_name);
    run.trigger = (enum run_trigger)take_u8(&fields);
    const uint8_t flags = take_u8(&fields);
    const int64_t started_ms = take_i64(&fields);
    const uint32_t lease_extra_ms = fields.at < fields.end ? take_u32(&fields) : 0; /* 0.6.0 does not write it */
    if (fields.failed || started_ms < 0)
        return error_set(err, STATUS_MALFORMED, "the description of a run is damaged");
    if (attempts_find(attempts, &run.execution, run.attempt) != NULL)
        return error_set(err, STATUS_EXISTS, "the attempt has started already");

    run.pinned = (flags & FLAG_PINNED) != 0;
    TRY(attempts_add(attempts, &run, ret, err));
    (*ret)->outlives_lease = (flags & FLAG_OUTLIVES_LEASE) != 0;
    (*ret)->is_bound = (flags & FLAG_IS_BOUND) != 0;
    (*ret)->lease_extra_ms = lease_extra_ms;
    (*ret)->found_started_ms = started_ms;
    return STATUS_OK;
}

/* --- the setup --- */

void setup_put(struct buffer *out, const struct supervisor_setup *setup)
{
    wire_put_text(out, setup->version);
    wire_put_text(out, setup->folder);
    wire_put_text(out, setup->name);
    put_u64(out, setup->captured_bytes);
    put_u64(out, setup->replicated_bytes);
    put_i64(out, setup->grace_ms);
    put_i64(out, setup->lease_grace_ms);
    put_i64(out, setup->min_free_bytes);
    wire_put_instance(out, &setup->plugin);
    wire_put_params(out, setup->options.items, setup->options.count);
}

enum status setup_take(struct reader *body, struct supervisor_setup *ret, struct error *err)
{
    ret->version = wire_need_text(body);
    if (strcmp(ret->version, CHRONOS_VERSION) != 0)
        return error_set(err, STATUS_INVALID, "it is of version " CHRONOS_VERSION "; restart the node");

    ret->folder = wire_need_text(body);
    ret->name = wire_need_text(body);
    ret->captured_bytes = take_u64(body);
    ret->replicated_bytes = take_u64(body);
    ret->grace_ms = take_i64(body);
    ret->lease_grace_ms = take_i64(body);
    ret->min_free_bytes = take_i64(body);
    ret->plugin = wire_take_instance(body);
    if (!wire_take_params(body, &ret->options))
        return error_set(err, STATUS_INVALID, "it is of another build; restart the node");
    return STATUS_OK;
}

/* --- the start of an attempt --- */

bool start_order_write(struct attempt *attempt, const struct chronos_run *run)
{
    struct buffer *out = &attempt->order;
    buffer_init(out, SUPERVISOR_FRAME_MAX);
    const size_t position = message_begin(out, ORDER_START);

    identity_put(out, attempt, attempt->started_ms);
    put_u64(out, clock_boot_ns());
    put_i64(out, attempt->timeout_ms);
    put_u8(out, attempt->reports_spawn);
    put_blob(out, attempt->values.data, attempt->values.size);
    masker_put_texts(attempt->masker, out);
    wire_put_run(out, run);

    message_end(out, position);
    return out->failed == STATUS_OK;
}

static struct text_set take_texts(struct reader *body)
{
    struct text_set secrets = {.count = 0};
    for (uint32_t left = wire_take_count(body, sizeof(uint32_t)); left > 0; left--) {
        const struct bytes text = take_blob(body);
        if (text.size > 0)
            text_set_add(&secrets, text);
    }
    return secrets;
}

static enum status take_masker(struct reader *body, struct masker **ret, struct error *err)
{
    struct text_set texts = take_texts(body);
    TRY(masker_new(&texts, ret, err));

    texts = take_texts(body);
    return masker_add_guesses(ret, &texts, err);
}

enum status start_order_take(const struct reader *body, struct attempt *attempt, struct start_order *ret,
                             struct error *err)
{
    buffer_init(&ret->memory, SUPERVISOR_FRAME_MAX);
    buffer_append(&ret->memory, body->at, (size_t)(body->end - body->at));
    if (ret->memory.failed != STATUS_OK)
        return error_no_memory(err);

    struct reader copy = reader_of(ret->memory.data, ret->memory.size);
    ret->prepared.started_ms = attempt->found_started_ms;
    ret->prepared.started_ns = take_u64(&copy);
    attempt->timeout_ms = take_i64(&copy);
    attempt->reports_spawn = take_u8(&copy) != 0;

    const struct bytes values = take_blob(&copy);
    buffer_init(&attempt->values, SUPERVISOR_FRAME_MAX);
    buffer_append(&attempt->values, values.data, values.size);
    if (attempt->values.failed != STATUS_OK)
        return error_no_memory(err);

    TRY(take_masker(&copy, &attempt->masker, err));
    if (!wire_take_run(&copy, &ret->run))
        return error_set(err, STATUS_MALFORMED, "the order to start a run is damaged");
    ret->prepared.run = ret->run.run;
    ret->prepared.run.run_token = attempt->token;
    attempt->prepared = &ret->prepared;
    return STATUS_OK;
}

void start_order_deinit(struct start_order *order)
{
    wire_run_deinit(&order->run);
    buffer_wipe(&order->memory);
}
