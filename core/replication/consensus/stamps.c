#include "replication/consensus/stamps.h"

#include "replication/consensus/consensus_internal.h"
#include "state/command.h"
#include "state/level.h"

/* The newest stamp plus the time since it was seen. */
static int64_t continued_ms(const struct consensus *consensus)
{
    return consensus->last_stamp_ms > 0
               ? consensus->last_stamp_ms + consensus_monotonic_ms(consensus) - consensus->stamped_ms
               : 0;
}

int64_t consensus_now_ms(const struct consensus *consensus)
{
    bool is_right = consensus->is_leader && consensus->config.ops.clock_agrees(consensus->config.ops.arg);
    int64_t continued = continued_ms(consensus);
    if (consensus->is_leader && !is_right && continued > 0)
        return continued; /* otherwise the log's time would stay ahead after the clock is corrected */
    int64_t now = consensus->config.ops.wall_ms(consensus->config.ops.arg); /* the clock may have jumped since */
    return now > continued ? now : continued;
}

int64_t consensus_stamp_ahead_ms(const struct consensus *consensus)
{
    int64_t ahead = continued_ms(consensus) - consensus_clock_ms(consensus);
    return ahead > 0 ? ahead : 0;
}

void stamps_seen(struct consensus *consensus, int64_t stamp_ms)
{
    if (stamp_ms <= continued_ms(consensus))
        return;
    consensus->last_stamp_ms = stamp_ms;
    consensus->stamped_ms = consensus_monotonic_ms(consensus);
}

void stamps_follow_state(struct consensus *consensus)
{
    stamps_seen(consensus, state_last_stamp(applier_state(consensus->config.applier)));
    consensus->feature_level = state_feature_level(applier_state(consensus->config.applier));
}

void stamps_write(const struct consensus *consensus, struct buffer *command, int64_t stamp_ms)
{
    /* A command of maximum size has no space for the larger header. */
    const bool has_room = command->size + COMMAND_RAISE_SIZE <= ENTRY_SIZE_MAX;
    const bool is_tagged = consensus->feature_level >= LEVEL_FLOOR; /* The entry that leaves level 1 has format 1. */
    if (is_tagged && has_room && command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        command_raise(command, NULL);
    command_stamp(command->data, stamp_ms);
    if (command_format_of(buffer_bytes(command)) == COMMAND_FORMAT_TAGGED)
        command_set_wall(command->data, consensus->config.ops.wall_ms(consensus->config.ops.arg));
}
