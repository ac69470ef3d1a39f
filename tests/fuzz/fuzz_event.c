/* Last-Event-ID of a client, and the members of a stored JSON object. The first byte selects one of the two. */
#include "node/index/event_ring.h"
#include "lib/base/text/json_slice.h"
#include "check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const left_out[] = {"attempts", "output", NULL};
    struct event_position position, again;
    struct buffer out;
    if (size == 0)
        return 0;
    struct bytes rest = {data + 1, size - 1};
    buffer_init(&out, 1 << 20);
    if (data[0] % 2 == 0 && event_position_parse(rest, "", &position)) {
        buffer_appendf(&out, "%llu-%u", (unsigned long long)position.index, position.number);
        CHECK(event_position_parse(buffer_bytes(&out), "", &again));
        CHECK(event_position_compare(position, again) == 0);
    } else if (data[0] % 2 == 1) {
        json_append_members(rest, left_out, &out);
        CHECK(out.size <= rest.size);
    }
    buffer_deinit(&out);
    return 0;
}
