#include "replication/membership/origin.h"

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

enum { SUPERSEDED_ELECTIONS = 4 };
#define SECOND_NS UINT64_C(1000000000)
#define NEXT_CALL_NS (3 * SECOND_NS) /* a node calls at least every two seconds */
#define FRESH_NS (10 * SECOND_NS)
#define BREAK_NS (10 * SECOND_NS) /* longer than an election */
#define WARN_NS (3600 * SECOND_NS)

static bool is_same(const struct id *a, const struct id *b)
{
    return !id_is_zero(a) && id_compare(a, b) == 0;
}

bool origin_is_twin(const struct hello *self, const struct hello *remote)
{
    return !is_same(&self->cluster_id, &remote->cluster_id) &&
           (is_same(&remote->restored_from, &self->cluster_id) || is_same(&self->restored_from, &remote->cluster_id) ||
            is_same(&self->restored_from, &remote->restored_from));
}

bool membership_is_twin(const struct membership *membership, const struct hello *remote)
{
    return origin_is_twin(&membership->self, remote);
}

static bool refuses_key(const struct hello *twin)
{
    return (twin->features & HELLO_REFUSES_KEY) != 0;
}

/* --- since when a cluster runs jobs --- */

static int64_t own_since_ms(const struct membership *membership)
{
    const struct origin *origin = &membership->origin;
    bool is_broken = origin->leaderless_ns != 0 && membership_now_ns(membership) - origin->leaderless_ns > BREAK_NS;
    return is_broken || origin->is_held ? 0 : origin->running_since_ms;
}

void origin_follow(struct membership *membership, bool is_led)
{
    struct origin *origin = &membership->origin;
    const struct clock *clock = membership->config.clock;
    if (is_led && !origin->is_held && own_since_ms(membership) == 0)
        origin->running_since_ms = clock_read_wall_ms(clock);
    if (is_led)
        origin->leaderless_ns = 0;
    else if (origin->leaderless_ns == 0)
        origin->leaderless_ns = membership_now_ns(membership);
}

void origin_met_member(struct membership *membership, const struct hello *remote)
{
    struct origin *origin = &membership->origin;
    const int64_t own_ms = own_since_ms(membership);
    if (remote->running_since_ms == 0 || origin->is_held || (own_ms != 0 && own_ms <= remote->running_since_ms))
        return;
    origin->running_since_ms = remote->running_since_ms;
    if (origin->leaderless_ns != 0)
        origin->leaderless_ns = membership_now_ns(membership);
}

void membership_set_held(struct membership *membership, bool is_held)
{
    struct origin *origin = &membership->origin;
    if (is_held == origin->is_held)
        return;
    origin->is_held = is_held;
    origin->running_since_ms = 0;
    origin->released_ns = membership_now_ns(membership);
    origin_follow(membership, membership->searching.is_led);
}

void membership_complete_introduction(const struct membership *membership, struct hello *self)
{
    self->running_since_ms = own_since_ms(membership);
    self->features |= HELLO_TELLS_RUNNING | (membership->origin.is_held ? HELLO_HELD : 0);
}

/* --- a twin with a leader --- */

static uint64_t unmet_ns(const struct membership *membership)
{
    return membership->origin.met_ns == 0 ? UINT64_MAX : membership_now_ns(membership) - membership->origin.met_ns;
}

static bool is_active(const struct hello *twin)
{
    return twin->running_since_ms != 0 || (twin->features & HELLO_HELD) != 0;
}

/* Both sides compare the same two numbers, so they agree whatever their clocks say. */
static bool runs_longer(const struct membership *membership, const struct hello *twin)
{
    const int64_t own_ms = own_since_ms(membership);
    if (twin->running_since_ms == 0)
        return false;
    if (refuses_key(twin))
        return true;
    if (own_ms == twin->running_since_ms)
        return id_compare(&twin->cluster_id, &membership->self.cluster_id) < 0;
    return own_ms == 0 || twin->running_since_ms < own_ms;
}

bool membership_twin(const struct membership *membership, struct twin *ret)
{
    const struct origin *origin = &membership->origin;
    if (unmet_ns(membership) >= FRESH_NS || !is_active(&origin->twin))
        return false;
    *ret =
        (struct twin){.node = origin->twin.name,
                      .address = origin->twin.address,
                      .running_since_ms = origin->twin.running_since_ms,
                      .has_precedence = unmet_ns(membership) < NEXT_CALL_NS && runs_longer(membership, &origin->twin),
                      .is_confirmed = origin->met_ns > origin->released_ns};
    return true;
}

static void warn(struct membership *membership)
{
    struct origin *origin = &membership->origin;
    if (!is_active(&origin->twin) || !standing(membership)->is_led ||
        (origin->warned_ns != 0 && origin->met_ns - origin->warned_ns < WARN_NS))
        return;
    origin->warned_ns = origin->met_ns;
    LOG_WARN(
        "another cluster of the same origin is running", LOG_STRING("node", origin->twin.name),
        LOG_STRING("address", origin->twin.address),
        LOG_STRING("holds_its_jobs", origin->is_held || runs_longer(membership, &origin->twin) ? "this" : "other"),
        LOG_HINT("discard the cluster that you do not want; see docs/operation/troubleshooting.md#two-clusters-run"));
}

void origin_met_twin(struct membership *membership, const struct hello *remote)
{
    struct origin *origin = &membership->origin;
    const uint64_t now = membership_now_ns(membership);
    if (unmet_ns(membership) < NEXT_CALL_NS && is_active(&origin->twin) && !is_active(remote) &&
        remote->node != origin->twin.node)
        return; /* this node of the twin is cut off, or has just started */
    if (unmet_ns(membership) >= FRESH_NS)
        origin->first_ns = now;
    origin->met_ns = now;
    origin->twin = *remote;
    warn(membership);
    if (membership->config.leader->twin != NULL)
        membership->config.leader->twin(membership->config.leader->arg);
}

/* --- a twin that replaces this cluster --- */

/* The twin was restored after this cluster was founded. */
static bool is_later(const struct hello *twin, const struct hello *self)
{
    return is_same(&twin->restored_from, &self->cluster_id) ||
           (is_same(&twin->restored_from, &self->restored_from) && twin->restored_ms > self->restored_ms);
}

bool membership_is_left_behind(const struct membership *membership)
{
    const struct hello *twin = &membership->origin.twin;
    const bool is_restored = unmet_ns(membership) < FRESH_NS && is_later(twin, &membership->self);
    return is_restored && refuses_key(twin);
}

bool origin_is_superseded(const struct membership *membership)
{
    const struct hello *twin = &membership->origin.twin;
    if (refuses_key(twin))
        return false;
    return unmet_ns(membership) < FRESH_NS && is_later(twin, &membership->self) && (twin->features & HELLO_HELD) == 0 &&
           !standing(membership)->was_led && membership->config.superseded != NULL;
}

/* Waits for some election timeouts: other nodes that have had a leader since their start may be electing one. */
void origin_look(struct membership *membership)
{
    struct origin *origin = &membership->origin;
    uint64_t patience_ns = (uint64_t)(SUPERSEDED_ELECTIONS * membership->config.election_timeout_ms) * 1000000;
    if (!origin_is_superseded(membership) || membership_now_ns(membership) - origin->first_ns < patience_ns ||
        standing(membership)->is_stopping)
        return;
    LOG_WARN("the cluster of this node was restored from a snapshot elsewhere, and has no leader any more: this "
             "node moves its data aside and asks for admission there",
             LOG_STRING("by", origin->twin.name));
    origin->met_ns = 0;
    membership->config.superseded(membership->config.superseded_arg, origin->twin.address);
}
