/* Any text as the header `traceparent`. What is read has ids other than zero, as W3C trace context asks for. */
#include <string.h>

#include "check.h"
#include "exec/trace/context.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t zeros[RUN_LINK_SIZE];
    uint8_t link[RUN_LINK_SIZE];
    if (trace_parent_read((struct bytes){data, size}, link)) {
        CHECK(memcmp(link, zeros, 16) != 0);
        CHECK(memcmp(link + 16, zeros, 8) != 0);
    }
    return 0;
}
