/* The command EXCLUDED_HOURS, and which runs have a start that it can hold. */
#include "state/runs/excluded_hours.h"

#include "state/command.h"
#include "state/rows/fields.h"
#include "state/state_internal.h"

void excluded_hours_encode(const struct held_run *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_EXCLUDED_HOURS);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_u32(out, items[i].attempt);
        put_i64(out, items[i].until_ms);
        put_u32(out, items[i].waits);
        put_u8(out, (uint8_t)items[i].end);
    }
    fields_end(out, fields_begin(out));
}

uint32_t run_pending_starts(const struct open_run *run)
{
    if (run->phase != PHASE_ASSIGNED && run->phase != PHASE_RUNNING)
        return run->phase != PHASE_APPROVAL;

    const struct bytes counts = run->extras.host_counts;
    if (run->extras.on_hosts == ON_ALL_HOSTS && counts.size >= sizeof(uint32_t) * (RUN_PENDING + 1))
        return load_le32((const uint8_t *)counts.data + sizeof(uint32_t) * RUN_PENDING);

    /* An attempt that its host has got has no reason. An autonomous run stays RUNNING between its attempts. */
    const bool waits = run->phase == PHASE_ASSIGNED ? run->reason != REASON_NONE : run->reason == REASON_RETRY;
    return run->extras.on_hosts == ON_ONE_HOST && waits;
}
