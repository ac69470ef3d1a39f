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

static bool is_sent(const struct resume_step *step)
{
    return step->action != RESUME_KEEP && !step->is_elsewhere;
}

void round_resume_encode(const struct round *round, const struct resume_request *request,
                         const struct resume_plan *plan, struct buffer *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->count; i++)
        count += is_sent(&plan->steps[i]);
    put_tagged_header(out, COMMAND_ROUND_RESUME);
    put_id(out, &round->id);
    put_i64(out, round->row.restarts);
    put_u32(out, count * RESUME_ITEM_SIZE); /* a blob */
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++)
        if (is_sent(step))
            put_u64(out, step->serial | (uint64_t)step->action << RESUME_ACTION_SHIFT);
    put_u32(out, request->mark_count);
    for (uint32_t i = 0; i < request->mark_count; i++) {
        put_u64(out, request->marks[i].serial);
        put_blob(out, request->marks[i].outputs.data, request->marks[i].outputs.size);
    }
    fields_end(out, fields_begin(out));
}

const char *resume_action_name(enum resume_action action)
{
    static const char *const names[] = {"keep", "run", "mark_done", "follow"};
    return names[action];
}
