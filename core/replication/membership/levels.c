#include "replication/membership/levels.h"

#include <assert.h>

#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"
#include "state/level.h"
#include "state/rows/default_zones.h"

/* --- levels of other nodes --- */

static_assert((int)LEVELS_MAX > (int)RAFT_MEMBERS_MAX, "one that is no member can always give way");

static uint32_t place_for(const struct membership *membership, uint64_t node)
{
    const struct levels *levels = &membership->levels;
    struct raft_status status;
    for (uint32_t i = 0; i < levels->count; i++)
        if (levels->heard[i].node == node)
            return i;
    if (levels->count < LEVELS_MAX)
        return levels->count;
    status = standing(membership)->core;
    uint32_t i = 0;
    while (raft_conf_find(status.conf, levels->heard[i].node) != NULL)
        i++;
    return i;
}

void levels_heard(struct membership *membership, const struct hello *remote)
{
    struct levels *levels = &membership->levels;
    uint32_t place = place_for(membership, remote->node);
    levels->heard[place].node = remote->node;
    levels->heard[place].level = remote->feature_level;
    if (place == levels->count)
        levels->count++;
}

uint32_t membership_level_of(const struct membership *membership, uint64_t node)
{
    const struct levels *levels = &membership->levels;
    if (node == membership->self.node)
        return membership->self.feature_level;
    for (uint32_t i = 0; i < levels->count; i++)
        if (levels->heard[i].node == node)
            return levels->heard[i].level;
    return 0;
}

enum status levels_check_link(const struct hello *remote, struct error *err)
{
    if (remote->feature_level >= LEVEL_FLOOR)
        return STATUS_OK;
    return error_set(err, STATUS_CONFLICT,
                     "node \"%s\" is older than version 0.9.0: stop all such nodes, install " CHRONOS_VERSION
                     " on them, and start them; they keep their data",
                     remote->name);
}

/* --- the level in force --- */

static enum status in_force(const struct membership *membership, uint32_t *ret, struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(applier_state(membership->config.applier), &view, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_feature_level(&view, ret, err);
    state_view_end(&view);
    return status;
}

enum status levels_admit(const struct membership *membership, uint64_t node, const char *name, struct error *err)
{
    uint32_t known = membership_level_of(membership, node), level = 0;
    enum status status = in_force(membership, &level, err);
    if (status != STATUS_OK || known == 0 || known >= level)
        return status;
    return error_set(err, STATUS_CONFLICT,
                     "node \"%s\" knows feature levels up to %u and the cluster is at level %u: install the version "
                     "of the other nodes on it",
                     name, known, level);
}

/* The level that every member supports, learners included. 0: the level of a member is unknown. */
static uint32_t known_to_all(const struct membership *membership)
{
    struct raft_status status;
    uint32_t least = membership->self.feature_level;
    status = standing(membership)->core;
    for (uint8_t i = 0; i < status.conf->count; i++) {
        uint32_t level = membership_level_of(membership, status.conf->members[i].id);
        least = level < least ? level : least;
    }
    return least;
}

static void on_raised(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    membership->levels.is_rising = false;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_OK)
        LOG_INFO("the cluster has a new feature level: older versions of Chronos cannot join any more",
                 LOG_U64("feature_level", token));
}

static void raise_to(struct membership *membership, uint32_t level)
{
    struct buffer command;
    struct error err;
    buffer_init(&command, ENTRY_SIZE_MAX);
    feature_level_encode(level, &command);
    if (level >= LEVEL_DEFAULT_ZONES && membership->config.find_zones != NULL) {
        struct default_zones zones;
        membership->config.find_zones(membership->config.superseded_arg, &zones);
        default_zones_encode(&zones, &command);
    }
    if (command.failed == STATUS_OK)
        membership->levels.is_rising =
            consensus_propose(membership->config.consensus, PROPOSE_REPORT, buffer_bytes(&command),
                              (struct waiter){on_raised, membership, level},
                              &err) == STATUS_OK; /* otherwise the next call tries again */
    buffer_deinit(&command);
    consensus_wake(membership->config.consensus); /* a single node has no ticks that would continue */
}

void membership_raise_level(struct membership *membership)
{
    struct levels *levels = &membership->levels;
    struct error err;
    if (!standing(membership)->is_elected || standing(membership)->is_stopping || levels->is_rising)
        return;

    /* The floor waits for no member. Otherwise an old cluster with a dead member would never start. */
    const uint32_t known = known_to_all(membership);
    const uint32_t level = known > LEVEL_FLOOR ? known : LEVEL_FLOOR;
    levels->reached = levels->reached == 0 ? 1 : levels->reached;
    if (level <= levels->reached || in_force(membership, &levels->reached, &err) != STATUS_OK ||
        level <= levels->reached)
        return;
    raise_to(membership, level);
}
