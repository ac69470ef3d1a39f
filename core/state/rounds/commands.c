/* The encoders of resume.h. */
#include "state/command_decode.h"
#include "state/rounds/resume.h"
#include "state/rows/record_internal.h"

void round_cancel_encode(const struct id *round, struct buffer *out)
{
    put_tagged_header(out, COMMAND_ROUND_CANCEL);
    put_id(out, round);
    fields_end(out, fields_begin(out));
}

/* An item is a serial, with these bits in its top byte. Below feature level 4 only the action is used. */
enum { ITEM_SHIFT = 56, ITEM_ACTION_MASK = 15, ITEM_REPEAT_SHIFT = 4, ITEM_REPEAT_MASK = 3, ITEM_IS_COMPLETING = 64 };

static uint64_t item_of(const struct resume_step *step)
{
    const uint64_t bits =
        step->action | step->repeat << ITEM_REPEAT_SHIFT | (step->is_completing ? ITEM_IS_COMPLETING : 0);
    return step->serial | bits << ITEM_SHIFT;
}

struct resume_step resume_item_at(struct bytes items, size_t index)
{
    const uint64_t item = load_le64((const uint8_t *)items.data + index * RESUME_ITEM_SIZE), bits = item >> ITEM_SHIFT;
    return (struct resume_step){.serial = item & ((UINT64_C(1) << ITEM_SHIFT) - 1),
                                .action = (enum resume_action)(bits & ITEM_ACTION_MASK),
                                .repeat = (enum repeat)(bits >> ITEM_REPEAT_SHIFT & ITEM_REPEAT_MASK),
                                .is_completing = (bits & ITEM_IS_COMPLETING) != 0};
}

static bool is_sent(const struct resume_step *step)
{
    return step->action != RESUME_KEEP && !step->is_elsewhere;
}

void resume_plan_encode(const struct round *round, const struct resume_plan *plan, struct buffer *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->count; i++)
        count += is_sent(&plan->steps[i]);
    put_id(out, &round->id);
    put_i64(out, round->row.restarts);
    put_u32(out, count * RESUME_ITEM_SIZE); /* a blob */
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++)
        if (is_sent(step))
            put_u64(out, item_of(step));
}

void round_resume_encode(const struct round *round, const struct resume_request *request,
                         const struct resume_plan *plan, struct buffer *out)
{
    put_tagged_header(out, COMMAND_ROUND_RESUME);
    resume_plan_encode(round, plan, out);
    put_u32(out, request->mark_count);
    for (uint32_t i = 0; i < request->mark_count; i++) {
        put_u64(out, request->marks[i].serial);
        put_blob(out, request->marks[i].outputs.data, request->marks[i].outputs.size);
    }
    buffer_append(out, plan->items.data, plan->items.size);
    fields_end(out, fields_begin(out));
    if (plan->item_outputs.size > 0)
        command_add_field(out, COMMAND_FIELD_ITEM_OUTPUTS, buffer_bytes(&plan->item_outputs));
}

const char *resume_action_name(enum resume_action action)
{
    static const char *const names[] = {"keep", "run", "mark_done", "follow", "items"};
    return names[action];
}
