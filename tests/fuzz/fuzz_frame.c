/* Frames and introductions on a node link, from an unknown client or a damaged connection. Nothing crashes, accepted
 * data can be written again with the same meaning, and nothing reads beyond the input.
 *
 * The first byte selects the largest payload; the rest is the stream. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/base/limits.h"
#include "lib/transport/frame.h"
#include "lib/transport/hello.h"

static void check_frame(const struct frame *frame, struct bytes whole)
{
    struct buffer again;
    buffer_init(&again, whole.size);
    size_t begun = frame_begin(&again, frame->type, frame->from);
    buffer_append(&again, frame->payload.data, frame->payload.size);
    frame_end(&again, begun);
    CHECK(again.failed == STATUS_OK && again.size == whole.size);
    CHECK(memcmp(again.data + 8, (const char *)whole.data + 8, 4) ==
          0); /* compares the size, because flags and so the checksum may differ */
    buffer_deinit(&again);
}

static void check_hello(struct bytes payload)
{
    struct hello hello, again;
    struct buffer encoded;
    struct error err;
    if (hello_decode(payload, &hello, &err) != STATUS_OK)
        return;
    buffer_init(&encoded, TRANSPORT_HELLO_MAX);
    hello_encode(&hello, &encoded);
    /* An HTTP address that is none is left out. Messages of version 0.1.0 end before `founders`. */
    const size_t times_size = sizeof hello.restored_ms + sizeof hello.running_since_ms;
    size_t sent = encoded.size - times_size - sizeof(uint32_t) - strlen(hello.http_address);
    size_t read = payload.size >= sent ? sent : sent - sizeof hello.founders;
    CHECK(encoded.failed == STATUS_OK && (read == sent || (read == payload.size && hello.founders == 0)));
    CHECK(memcmp(encoded.data, payload.data, read) == 0);
    CHECK(hello_decode(buffer_bytes(&encoded), &again, &err) == STATUS_OK);
    CHECK(strcmp(hello.http_address, again.http_address) == 0);
    CHECK(hello_protocol(&hello, &again) == hello.protocol_max);
    buffer_deinit(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error err;
    if (size == 0)
        return 0;
    size_t limit = (size_t)data[0] * 16;
    struct bytes rest = {data + 1, size - 1};
    check_hello(rest);
    while (rest.size > 0) {
        struct frame frame;
        size_t used = 0;
        if (frame_scan(rest, limit, &frame, &used, &err) != FRAME_COMPLETE)
            break;
        CHECK(used >= FRAME_HEADER_SIZE && used <= rest.size && frame.payload.size <= limit);
        check_frame(&frame, (struct bytes){rest.data, used});
        check_hello(frame.payload);
        rest = (struct bytes){(const char *)rest.data + used, rest.size - used};
    }
    return 0;
}
