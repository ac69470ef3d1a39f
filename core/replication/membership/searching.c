#include "replication/membership/searching.h"

#include <stdio.h>
#include <string.h>

#include "replication/membership/membership_internal.h"

#define FIRST_SEARCH_NS UINT64_C(3000000000) /* longer than the time between two calls */

void searching_begin(struct membership *membership)
{
    membership->searching.began_ns = membership_now_ns(membership);
}

void searching_follow(struct membership *membership, bool is_led)
{
    membership->calls_changed |= is_led != membership->searching.is_led;
    membership->searching.is_led = is_led;
}

uint32_t searching_list(struct membership *membership, struct transport_peer *peers, uint32_t count)
{
    struct searching *searching = &membership->searching;
    for (uint32_t i = 0; i < membership->config.peer_count; i++) {
        const char *address = membership->config.peers[i];
        struct searched *peer = &searching->peers[i];
        peer->is_probed = !(searching->is_led && peer->is_member) && !peers_is_listed(peers, count, address) &&
                          strcmp(address, membership->self.address) != 0;
        if (peer->is_probed)
            peers[count++] = (struct transport_peer){.address = address, .is_probe = true};
    }
    return count;
}

void searching_answered(struct membership *membership, const char *address, bool is_member)
{
    for (uint32_t i = 0; i < membership->config.peer_count; i++) {
        struct searched *peer = &membership->searching.peers[i];
        if (strcmp(membership->config.peers[i], address) != 0)
            continue;
        membership->calls_changed |= peer->is_member != is_member;
        peer->has_answered = true;
        peer->is_member = is_member;
    }
}

bool searching_delays_election(const struct membership *membership)
{
    const struct searching *searching = &membership->searching;
    if (membership->transport == NULL || membership_now_ns(membership) - searching->began_ns >= FIRST_SEARCH_NS)
        return false;
    const struct consensus_status *status = standing(membership);
    /* A node that was just restored also waits for calls: the old cluster may still run. */
    bool is_open = !id_is_zero(&membership->self.restored_from) && status->core.last.index == status->core.base.index;
    for (uint32_t i = 0; i < membership->config.peer_count; i++)
        is_open |= searching->peers[i].is_probed && !searching->peers[i].has_answered;
    return is_open && !status->was_led;
}

/* --- addresses of members --- */

static uint32_t place_of(const struct searching *searching, uint64_t id)
{
    uint32_t place = 0;
    while (place < searching->sighting_count && searching->sightings[place].id != id)
        place++;
    return place;
}

void searching_note_member(struct membership *membership, const struct hello *remote)
{
    struct searching *searching = &membership->searching;
    uint32_t place = place_of(searching, remote->node);
    if (!remote->is_name_proven || remote->address[0] == '\0' || place == RAFT_MEMBERS_MAX ||
        consensus_member(membership->config.consensus, remote->node) == NULL)
        return;
    struct sighting *seen = &searching->sightings[place];
    if (place < searching->sighting_count && strcmp(seen->address, remote->address) == 0)
        return;
    searching->sighting_count += place == searching->sighting_count;
    seen->id = remote->node;
    (void)snprintf(seen->address, sizeof seen->address, "%s", remote->address); /* both arrays have the same size */
    membership->calls_changed = true;
}

const char *searching_address_of(const struct membership *membership, uint64_t id)
{
    const struct searching *searching = &membership->searching;
    uint32_t place = place_of(searching, id);
    return place < searching->sighting_count ? searching->sightings[place].address : NULL;
}

void searching_forget_members(struct membership *membership)
{
    membership->searching.sighting_count = 0;
}
