#include "node/daemon/shutdown_handover.h"

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "replication/cluster/members.h"

enum { LOOK_MS = 100, DRAINED_LOOK_MS = 1000, DRAINED_RETRY_MS = 10000 };

/* A stopping node takes no runs: its capacity is 0. It must not become the leader, because it would hand over again at
 * once, and nothing can be committed while leadership moves. */
static bool goes_on(struct state_view *view, const struct cluster_member *member)
{
    struct node_row node;
    struct error err;
    return !member->is_draining && state_get_node(view, member->name, &node, &err) == STATUS_OK && node.capacity > 0 &&
           node.drained_ms == 0;
}

/* The member with most of the log can take over soonest. */
static const char *find_successor(const struct shutdown_handover *handover, const struct cluster_status *cluster)
{
    const struct cluster_member *best = NULL;
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(handover->cluster), &view, &err) != STATUS_OK)
        return NULL; /* the next check tries again */
    for (uint32_t i = 0; i < cluster->member_count; i++) {
        const struct cluster_member *member = &cluster->members[i];
        bool may_lead = !member->is_leader && member->is_voter && member->is_reachable && goes_on(&view, member);
        if (!handover->is_stopping && !cluster_member_can_lead(handover->cluster, member))
            continue;
        if (may_lead && (best == NULL || member->match_index > best->match_index))
            best = member;
    }
    state_view_end(&view);
    return best != NULL ? best->name : NULL;
}

static void on_handed_over(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct shutdown_handover *handover = arg;
    (void)token;
    handover->is_under_way = false;
    if (outcome->status != STATUS_OK &&
        outcome->status != STATUS_OUTCOME_UNKNOWN) /* unknown: the node stops before the answer arrives */
        LOG_WARN("leadership is not handed over", LOG_STRING("reason", outcome->message));
}

static void look(uv_timer_t *timer)
{
    struct shutdown_handover *handover = timer->data;
    struct cluster_status cluster;
    struct error err;
    cluster_status_get(handover->cluster, &cluster);
    const char *successor = cluster.is_leader && !handover->is_under_way ? find_successor(handover, &cluster) : NULL;
    if (successor != NULL &&
        cluster_transfer(handover->cluster, successor, (struct waiter){on_handed_over, handover, 0}, &err) == STATUS_OK)
        handover->is_under_way = true;
}

static bool is_drained_leader(const struct cluster *cluster)
{
    struct state_view view;
    struct node_row node;
    struct error ignored; /* the next read or write of the state reports it */
    struct cluster_status status;
    cluster_status_get(cluster, &status);
    if (!status.is_leader || status.member_count == 1)
        return false;
    if (state_view_begin(cluster_state(cluster), &view, &ignored) != STATUS_OK)
        return false;

    const enum status found = state_get_node(&view, cluster_node_id(cluster), &node, &ignored);
    state_view_end(&view);
    return found == STATUS_OK && node.drained_ms != 0;
}

/* Nothing is committed during a transfer, so a failed one is not repeated at once. */
static void look_if_drained(uv_timer_t *timer)
{
    const struct shutdown_handover *handover = timer->data;
    if (!is_drained_leader(handover->cluster))
        return;

    look(timer);
    timer_start(timer, look_if_drained, handover->is_under_way ? DRAINED_RETRY_MS : DRAINED_LOOK_MS, 0);
}

void shutdown_handover_follow_drain(struct shutdown_handover *handover)
{
    if (!handover->is_stopping)
        timer_start(&handover->timer, look_if_drained, 0, 0);
}

void shutdown_handover_init(struct shutdown_handover *handover, uv_loop_t *loop, struct cluster *cluster)
{
    *handover = (struct shutdown_handover){.cluster = cluster};
    (void)uv_timer_init(loop, &handover->timer); /* cannot fail */
    handover->timer.data = handover;
}

void shutdown_handover_begin(struct shutdown_handover *handover)
{
    handover->is_stopping = true;
    timer_start(&handover->timer, look, LOOK_MS, LOOK_MS);
    /* At once, because the cluster part may stop in this turn and would hand over to any member. */
    look(&handover->timer);
}

void shutdown_handover_close(struct shutdown_handover *handover)
{
    uv_close((uv_handle_t *)&handover->timer, NULL);
}
