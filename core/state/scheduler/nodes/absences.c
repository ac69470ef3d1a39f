/* Since when each node has been away. The leader writes that to the state once it has lasted a lease, so an election
 * prolongs a wait by about one lease at most, and a short restart writes nothing. */
#include "state/scheduler/nodes/absences.h"

#include <string.h>

#include "lib/base/time_order.h"
#include "state/homes/failover.h"
#include "state/scheduler/scheduler_internal.h"

void scheduler_set_failover_after(struct scheduler *s, int64_t ms)
{
    s->waits.setting = (struct failover_after){.is_set = ms >= 0, .ms = later(ms, 0)};
    s->waits.nodes_hash = 0;
    s->again = true;
}

void absence_follow_row(struct node *node, const struct node_row *row, bool is_new_session)
{
    node->absence = (struct absence){.since_ms = is_new_session ? 0 : node->absence.since_ms,
                                     .stored_ms = row->absent_ms,
                                     .drained_ms = row->drained_ms,
                                     .setting = row->failover_after};
}

void absences_reset(struct scheduler *s)
{
    s->waits.nodes_hash = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        s->nodes[i].absence.since_ms = s->nodes[i].absence.stored_ms;
}

/* --- one node --- */

bool node_is_leaving(const struct node *node)
{
    return node->is_held || node->presence.has_left;
}

bool node_is_unready(const struct node *node)
{
    const bool responds = node_responds(node) && node->presence.response != 0 && node->capacity > 0;
    const bool lags = node->health == NODE_SILENT && node->presence.unready_ms > node->lease_ms;
    return responds && lags;
}

bool node_is_absent(const struct node *node)
{
    const bool is_known_as_absent = node->absence.stored_ms != 0 && node->absence.since_ms != 0;
    if (is_known_as_absent)
        return true;
    return node->capacity == 0 || node_is_down(node);
}

int64_t absence_begin_ms(const struct scheduler *s, const struct node *node, const struct demand_head *demand)
{
    const int64_t since_ms = node->absence.since_ms != 0 ? node->absence.since_ms : s->wall_ms;
    const bool heeds_drain = node->is_drained && demand->home_source != HOME_OF_PIPELINE;
    return heeds_drain ? earlier(since_ms, node->absence.drained_ms) : since_ms;
}

int64_t absence_wait_end_ms(const struct scheduler *s, const struct node *node, const struct demand_head *demand)
{
    if (node_is_leaving(node))
        return 0;

    const bool is_short = demand->patience == PATIENCE_USUAL && demand->is_in_hurry;
    const int64_t wait_ms =
        patience_wait_ms(is_short ? PATIENCE_SHORT : demand->patience, s->waits.setting, node->lease_ms);
    if (wait_ms == INT64_MAX)
        return INT64_MAX;
    return wait_ms > 0 ? absence_begin_ms(s, node, demand) + wait_ms : 0;
}

/* --- each turn --- */

static void observe(const struct scheduler *s, struct node *node)
{
    struct absence *absence = &node->absence;
    const bool takes_runs = node->health == NODE_PLACEABLE && node_responds(node) && node->capacity > 0;
    if (takes_runs)
        absence->since_ms = 0;
    else if (absence->since_ms == 0)
        absence->since_ms = s->wall_ms;

    /* The clock may have been set back. */
    absence->since_ms = earlier(absence->since_ms, s->wall_ms);
    absence->drained_ms = earlier(absence->drained_ms, s->wall_ms);
}

/* When the node's row needs an update; INT64_MAX: it is up to date. */
static int64_t update_due_ms(const struct scheduler *s, const struct node *node)
{
    const struct absence *absence = &node->absence;
    if (node->health == NODE_FREE || node_is_leaving(node))
        return INT64_MAX;

    const bool has_setting =
        absence->setting.is_set == s->waits.setting.is_set && absence->setting.ms == s->waits.setting.ms;
    const bool is_outdated = absence->stored_ms != 0 && absence->stored_ms != absence->since_ms;
    if (!has_setting || is_outdated)
        return s->wall_ms;
    if (absence->stored_ms == absence->since_ms || node->lease_ms == 0)
        return INT64_MAX;
    return absence->since_ms + node->lease_ms;
}

static void propose_update(struct scheduler *s, const struct node *node)
{
    struct flight *flight = flight_begin(s, COMMAND_NODE_ABSENCE);
    if (flight == NULL)
        return;

    struct node_absence command = {.session = node->session, .failover_after = s->waits.setting};
    memcpy(command.node, node->name, sizeof command.node);
    if (node->absence.since_ms + node->lease_ms <= s->wall_ms)
        command.absent_ms = node->absence.since_ms;
    node_absence_encode(&command, &s->arena);
    flight_end(s, flight);
    s->waits.absences_in_flight++;
}

static bool may_propose(const struct scheduler *s)
{
    return s->waits.absences_in_flight == 0;
}

void absences_follow(struct scheduler *s)
{
    for (uint32_t i = 0; i < s->node_count; i++) {
        observe(s, &s->nodes[i]);
        if (may_propose(s) && update_due_ms(s, &s->nodes[i]) <= s->wall_ms)
            propose_update(s, &s->nodes[i]);
    }
}

int64_t absences_next_ms(const struct scheduler *s)
{
    int64_t next_ms = s->waits.has_absent_node ? s->waits.review_ms : INT64_MAX;
    for (uint32_t i = 0; i < s->node_count && may_propose(s); i++)
        next_ms = earlier(next_ms, update_due_ms(s, &s->nodes[i]));
    return next_ms;
}
