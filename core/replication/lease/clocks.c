#include "replication/lease/clocks.h"

#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "replication/lease/lease_internal.h"

/* --- reported clocks --- */

static struct clock_seen *place_of(struct clocks *clocks, uint64_t node)
{
    struct clock_seen *oldest = &clocks->seen[0];
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (clocks->seen[i].node == node)
            return &clocks->seen[i];
        if (clocks->seen[i].heard_ms < oldest->heard_ms)
            oldest = &clocks->seen[i];
    }
    struct clock_seen *place =
        clocks->count < RAFT_MEMBERS_MAX ? &clocks->seen[clocks->count++] : oldest; /* that member was removed */
    *place = (struct clock_seen){.node = node};
    return place;
}

/* A node's reports arrive in order, so no delay explains a time before the previous one. */
static bool was_set_back(const struct clock_seen *seen, int64_t wall_ms)
{
    return wall_ms > 0 && wall_ms < seen->wall_ms;
}

void clocks_heard(struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms)
{
    struct clock_seen *seen = place_of(clocks, node);
    if (monotonic_ms - seen->heard_ms > CLOCK_FRESH_MS || was_set_back(seen, wall_ms))
        seen->samples = 0; /* the clock may have been set meanwhile */
    seen->heard_ms = monotonic_ms;
    seen->wall_ms = wall_ms;
    if (wall_ms > 0)
        seen->distances_ms[seen->samples++ % CLOCK_SAMPLES] = wall_ms - monotonic_ms;
}

static const struct clock_seen *fresh(const struct clocks *clocks, uint64_t node, int64_t monotonic_ms)
{
    for (uint32_t i = 0; i < clocks->count; i++)
        if (clocks->seen[i].node == node && monotonic_ms - clocks->seen[i].heard_ms <= CLOCK_FRESH_MS)
            return &clocks->seen[i];
    return NULL;
}

/* The last known clock of a node, however old. */
static const struct clock_seen *last_told(const struct clocks *clocks, uint64_t node)
{
    for (uint32_t i = 0; i < clocks->count; i++)
        if (clocks->seen[i].node == node && clocks->seen[i].samples > 0)
            return &clocks->seen[i];
    return NULL;
}

static int64_t distance(const struct clock_seen *seen)
{
    int64_t best = seen->distances_ms[0];
    for (uint32_t i = 1; i < CLOCK_SAMPLES && i < seen->samples; i++)
        best = seen->distances_ms[i] > best ? seen->distances_ms[i] : best;
    return best;
}

bool clocks_offset(const struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms, int64_t *ret_ms)
{
    const struct clock_seen *seen = fresh(clocks, node, monotonic_ms);
    if (seen == NULL || seen->samples == 0)
        return false;
    *ret_ms = distance(seen) - (wall_ms - monotonic_ms);
    return true;
}

static int by_value(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;
    return *x < *y ? -1 : *x > *y;
}

/* With an even number, both middle values count: if two clocks differ, it is unknown which one is wrong. */
static enum clock_verdict judge(int64_t *offsets, uint32_t count, int64_t tolerance_ms, int64_t *ret_middle_ms)
{
    qsort(offsets, count, sizeof offsets[0], by_value);
    int64_t low = offsets[(count - 1) / 2], high = offsets[count / 2];
    int64_t middle = low > 0 ? low : high < 0 ? high : 0; /* the middle value closer to this node's clock */
    if (llabs(middle) <= tolerance_ms)
        return CLOCK_RIGHT;
    *ret_middle_ms = middle;
    return CLOCK_WRONG;
}

enum clock_verdict clocks_judge(const struct clocks *clocks, const struct raft_conf *conf, uint64_t self,
                                int64_t wall_ms, int64_t monotonic_ms, int64_t tolerance_ms, int64_t *ret_middle_ms)
{
    int64_t offsets[RAFT_MEMBERS_MAX];
    uint32_t voters = 0, heard = 0, count = 0;
    *ret_middle_ms = 0;
    for (uint8_t i = 0; i < conf->count; i++) {
        uint64_t node = conf->members[i].id;
        if (!(conf->members[i].role & RAFT_VOTER))
            continue;
        voters++;
        heard += node == self || fresh(clocks, node, monotonic_ms) != NULL;
        const struct clock_seen *seen = node == self ? NULL : last_told(clocks, node);
        if (node == self)
            offsets[count++] = 0;
        else if (seen != NULL)
            offsets[count++] = distance(seen) - (wall_ms - monotonic_ms);
    }
    if (voters <= 1)
        return CLOCK_RIGHT;
    return heard * 2 <= voters ? CLOCK_UNKNOWN
           : count == 0        ? CLOCK_RIGHT
                               : judge(offsets, count, tolerance_ms, ret_middle_ms);
}

/* --- clocks and leadership --- */

int64_t lease_own_clock_ms(const struct lease *lease)
{
    return clock_read_wall_ms(lease->config.clock);
}

/* The caller reads the clock, because the offset fits only that reading: the clock may jump before the next one. */
static enum clock_verdict verdict(const struct lease *lease, int64_t wall_ms, int64_t *ret_middle_ms)
{
    struct raft_status status;
    *ret_middle_ms = 0;
    if (!standing(lease)->has_links || lease->config.lease_timeout_ms == 0)
        return CLOCK_RIGHT; /* a single node, or no beats */
    status = standing(lease)->core;
    return clocks_judge(&lease->clocks, status.conf, lease->config.node, wall_ms, lease_monotonic_ms(lease),
                        lease->config.clock_tolerance_ms, ret_middle_ms);
}

bool lease_clock_agrees(const struct lease *lease)
{
    int64_t middle_ms;
    return verdict(lease, lease_own_clock_ms(lease), &middle_ms) == CLOCK_RIGHT;
}

int64_t lease_wall_ms(const struct lease *lease)
{
    int64_t wall_ms = lease_own_clock_ms(lease), offset_ms = 0;
    if (standing(lease)->is_leader)
        (void)verdict(lease, wall_ms, &offset_ms);
    else if (!clocks_offset(&lease->clocks, lease->beats.leader, wall_ms, lease_monotonic_ms(lease), &offset_ms) ||
             llabs(offset_ms) < CLOCK_NOTED_MS)
        offset_ms = 0;
    return wall_ms + offset_ms;
}

/* Both clocks are within the tolerance of the median, and the samples have some delay. With one voter there is only
 * one clock. */
int64_t lease_clock_tolerance_ms(const struct lease *lease)
{
    enum { DELAY_MS = 1000 };
    bool is_sole = raft_conf_voters(standing(lease)->core.conf) == 1;
    return is_sole ? DELAY_MS : 2 * lease->config.clock_tolerance_ms + DELAY_MS;
}

bool lease_clock_offset(const struct lease *lease, uint64_t node, int64_t *ret_ms)
{
    return clocks_offset(&lease->clocks, node, lease_own_clock_ms(lease), lease_monotonic_ms(lease), ret_ms);
}

/* Logged once when the difference becomes large, and once when it is small again. After a stall, such as of a disk, old
 * reports look like a skew until a fresh one arrives. */
static void note_offset(struct clock_seen *seen, int64_t offset_ms, const char *name)
{
    enum { LASTING_MS = 1000 };
    bool is_off = llabs(offset_ms) > (seen->is_noted ? CLOCK_NOTED_MS / 2 : CLOCK_NOTED_MS);
    if (!is_off)
        seen->off_since_ms = 0;
    else if (seen->off_since_ms == 0 || seen->samples == 1)
        seen->off_since_ms = seen->heard_ms;
    is_off &= seen->is_noted || seen->heard_ms - seen->off_since_ms >= LASTING_MS;

    if (is_off && !seen->is_noted)
        LOG_WARN("clock skew between this node and another", LOG_STRING("node", name), LOG_MS("ahead", offset_ms),
                 LOG_HINT("synchronise the clocks of all nodes with NTP (timedatectl)"));
    if (!is_off && seen->is_noted)
        LOG_INFO("clock skew to another node is within the limit again", LOG_STRING("node", name));
    seen->is_noted = is_off;
}

void clocks_told(struct lease *lease, const struct hello *remote, int64_t wall_ms)
{
    int64_t offset_ms;
    clocks_heard(&lease->clocks, remote->node, wall_ms, lease_monotonic_ms(lease));
    if (lease_clock_offset(lease, remote->node, &offset_ms))
        note_offset(place_of(&lease->clocks, remote->node), offset_ms, remote->name);
}

/* The other voter whose clock is closest to the median; 0: none is known. */
static uint64_t successor(const struct lease *lease, int64_t middle_ms)
{
    struct raft_status status;
    uint64_t best = 0;
    int64_t best_ms = lease->config.clock_tolerance_ms, offset_ms;
    status = standing(lease)->core;
    for (uint8_t i = 0; i < status.conf->count; i++) {
        const struct raft_member *member = &status.conf->members[i];
        if (!(member->role & RAFT_VOTER) || !lease_clock_offset(lease, member->id, &offset_ms) ||
            llabs(offset_ms - middle_ms) > best_ms)
            continue;
        best = member->id;
        best_ms = llabs(offset_ms - middle_ms);
    }
    return best;
}

void clocks_look(struct lease *lease)
{
    int64_t middle_ms;
    bool is_wrong = standing(lease)->is_leader && verdict(lease, lease_own_clock_ms(lease), &middle_ms) == CLOCK_WRONG;
    if (is_wrong && !lease->clocks.is_wrong)
        LOG_ERROR("clock skew of this node is too large: it schedules no runs and hands over leadership",
                  LOG_MS("others_ahead", middle_ms),
                  LOG_HINT("synchronise the clock of this machine with NTP (timedatectl)"));
    lease->clocks.is_wrong = is_wrong;
    uint64_t to = is_wrong ? successor(lease, middle_ms) : 0;
    if (to != 0)
        (void)consensus_let_lead(lease->config.consensus, to); /* consensus_let_lead logs the transfer */
}
