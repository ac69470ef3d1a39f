/* Finds members that have stopped although their links are up, as after SIGSTOP. Two followers exchange nothing else,
 * so each node asks the others once a second. Silence grows by at most one period in each round, so a node that was
 * itself suspended accuses nobody. */
#include "lib/base/clock.h"
#include "replication/cluster/cluster_internal.h"

enum { PRESENCE_PERIOD_MS = 1000, LEVEL_PRESENCE = 10 };

/* NULL: that node has had no link since the start. */
static struct heard_node *find_heard(struct cluster *cluster, uint64_t node)
{
    const struct heard_node *found = heard_find(&cluster->heard, node);
    return found != NULL ? &cluster->heard.nodes[found - cluster->heard.nodes] : NULL;
}

void presence_heard(struct cluster *cluster, const struct hello *remote)
{
    struct heard_node *heard = find_heard(cluster, remote->node);
    if (heard == NULL)
        return;

    heard->silent_ms = 0;
    heard->answers_presence = remote->feature_level >= LEVEL_PRESENCE;
    heard->has_disk_trouble &= heard->answers_presence;
}

void presence_receive(struct cluster *cluster, struct transport_link link, const struct hello *remote, bool is_dialled,
                      struct bytes payload)
{
    struct heard_node *heard = find_heard(cluster, remote->node);
    if (heard != NULL && payload.size > 0)
        heard->has_disk_trouble = *(const uint8_t *)payload.data == 1;
    if (is_dialled || cluster->transport == NULL)
        return;

    const char has_trouble = lease_has_disk_trouble(cluster->lease) ? 1 : 0;
    /* If the response is lost, the node asks again. */
    (void)transport_answer(cluster->transport, link, FRAME_PRESENCE, (struct bytes){&has_trouble, 1});
}

void presence_look(struct cluster *cluster)
{
    const int64_t now_ms = clock_read_monotonic_ms(cluster->config.clock);
    if (cluster->transport == NULL || now_ms - cluster->heard.asked_ms < PRESENCE_PERIOD_MS)
        return;
    cluster->heard.asked_ms = now_ms;

    const struct raft_status raft = consensus_status(cluster->consensus)->core;
    const char has_trouble = lease_has_disk_trouble(cluster->lease) ? 1 : 0;
    for (uint8_t i = 0; i < raft.conf->count; i++) {
        const uint64_t node = raft.conf->members[i].id;
        struct heard_node *heard = find_heard(cluster, node);
        if (heard == NULL || node == raft.id)
            continue;

        /* A node of 0.9.0 sends something only between a leader and its follower. */
        const bool is_expected = heard->answers_presence || raft.leader == raft.id || raft.leader == node;
        heard->silent_ms = is_expected ? heard->silent_ms + PRESENCE_PERIOD_MS : 0;
        if (heard->answers_presence && consensus_reaches(cluster->consensus, node))
            (void)transport_send(cluster->transport, node, CHANNEL_CONTROL, FRAME_PRESENCE,
                                 (struct bytes){&has_trouble, 1}); /* the next round repeats a lost frame */
    }
}

int64_t presence_silent_ms(const struct cluster *cluster, uint64_t node)
{
    const struct heard_node *heard = heard_find(&cluster->heard, node);
    return heard != NULL ? heard->silent_ms : 0;
}
