/* Any bytes as the output of a run. The terminal gets only text and colours, and the colours change no text. */
#include <string.h>

#include "check.h"
#include "ctl/terminal/output.h"
#include "ctl/terminal/table.h"

static bool is_same(const struct buffer *a, const struct buffer *b)
{
    return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer plain, coloured, again;
    buffer_init(&plain, 64 << 20);
    buffer_init(&coloured, 64 << 20);
    buffer_init(&again, 64 << 20);
    output_append(&plain, (const char *)data, size, false);
    output_append(&coloured, (const char *)data, size, true);
    style_make_safe(&coloured, true);
    output_append(&again, coloured.data, coloured.size, false);
    CHECK(is_same(&plain, &again));
    style_make_safe(&again, false);
    CHECK(is_same(&plain, &again));
    buffer_deinit(&plain);
    buffer_deinit(&coloured);
    buffer_deinit(&again);
    return 0;
}
