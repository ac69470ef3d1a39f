/* What an agent or a node receives, and the text of a host token. Accepted data can be written again, and then has the
 * same meaning.
 *
 * The input is a token. It is also a type and a payload, in a frame with the right checksum. */
#include "check.h"
#include "exec/agent_protocol/message.h"
#include "exec/attempt/job_copy.h"
#include "lib/transport/frame.h"

/* What the receivers rely on. */
static void check_content(const struct protocol_message *message)
{
    const struct protocol_range *range = &message->range;
    struct job_copy copy;
    struct error err;
    if (message->type == PROTOCOL_RANGE)
        CHECK(range->count > 0 && range->first_ms + (int64_t)range->count - 1 <= range->last_ms);
    else if (message->type == PROTOCOL_COPY)
        CHECK(message->copy.stage >= PROTOCOL_COPY_ACTIVE && message->copy.stage <= PROTOCOL_COPY_DROPPED &&
              strlen(message->copy.text) < PROTOCOL_TEXT_SIZE);
    else if (message->type == PROTOCOL_PIECE)
        CHECK(message->piece.size <= PROTOCOL_INVENTORY_MAX && message->piece.data.size <= PROTOCOL_PIECE_MAX);
    else if (message->type == PROTOCOL_JOB && job_copy_decode(message->order.copy, &copy, &err) == STATUS_OK)
        CHECK(copy.start_after_ms >= 0 && !id_is_zero(&copy.spec.id));
}

static void rewrite(struct bytes frame, struct buffer *out, bool must_be_valid)
{
    struct protocol_message message;
    struct error err;
    size_t size;
    bool is_valid = protocol_decode(frame, PROTOCOL_NODE_FRAME_MAX, &message, &size, &err) == STATUS_OK;
    CHECK(is_valid ? size == frame.size : !must_be_valid);
    if (is_valid)
        check_content(&message);
    if (is_valid && message.type != PROTOCOL_UNKNOWN)
        protocol_encode(message.type, &message.hello, out);
}

static void check_message(uint8_t type, struct bytes payload)
{
    struct buffer frames[3];
    for (int i = 0; i < 3; i++)
        buffer_init(&frames[i], FRAME_HEADER_SIZE + payload.size);
    size_t begun = frame_begin(&frames[0], type, 0);
    buffer_append(&frames[0], payload.data, payload.size);
    frame_end(&frames[0], begun);
    rewrite(buffer_bytes(&frames[0]), &frames[1], false);
    if (frames[1].size > 0) {
        rewrite(buffer_bytes(&frames[1]), &frames[2], true);
        CHECK(frames[1].size == frames[2].size && memcmp(frames[1].data, frames[2].data, frames[1].size) == 0);
    }
    for (int i = 0; i < 3; i++)
        buffer_deinit(&frames[i]);
}

static void check_token(struct bytes text)
{
    struct protocol_token token = {0}, again = {0};
    char written[PROTOCOL_TOKEN_TEXT_SIZE];
    struct error err;
    if (protocol_token_parse(text, &token, &err) != STATUS_OK)
        return;
    protocol_token_format(&token, written);
    CHECK(protocol_token_parse((struct bytes){written, strlen(written)}, &again, &err) == STATUS_OK);
    CHECK(memcmp(&token, &again, sizeof token) == 0);
}

/* The checksum of a token would keep the fuzzer from its addresses. */
static void check_addresses(struct bytes text)
{
    struct protocol_token token = {0};
    char written[PROTOCOL_TOKEN_TEXT_SIZE];
    memcpy(token.addresses, text.data, text.size < sizeof token.addresses ? text.size : sizeof token.addresses - 1);
    protocol_token_format(&token, written);
    check_token((struct bytes){written, strlen(written)});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    check_token((struct bytes){data, size});
    check_addresses((struct bytes){data, size});
    check_message(data[0], (struct bytes){data + 1, size - 1});
    return 0;
}
