#include "state/rounds/awaited.h"

#include "state/rows/fields.h"
#include "state/state_internal.h"

void await_parents_encode(const struct parent_verdict *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_AWAIT_PARENTS);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_u32(out, items[i].job_version);
        put_u8(out, (uint8_t)items[i].wait);
        put_u64(out, items[i].parent);
        put_string(out, items[i].why);
    }
    fields_end(out, fields_begin(out));
}
