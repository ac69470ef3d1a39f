#include "replication/membership/searching.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "replication/membership/membership_internal.h"

#define FIRST_SEARCH_NS UINT64_C(3000000000) /* longer than the time between two calls */
#define TELL_AGAIN_NS UINT64_C(1000000000)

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

static void note_address(struct membership *membership, uint64_t id, const char *address)
{
    struct searching *searching = &membership->searching;
    uint32_t place = place_of(searching, id);
    if (address[0] == '\0' || place == RAFT_MEMBERS_MAX || consensus_member(membership->config.consensus, id) == NULL)
        return;
    struct sighting *seen = &searching->sightings[place];
    if (place < searching->sighting_count && strcmp(seen->address, address) == 0)
        return;
    searching->sighting_count += place == searching->sighting_count;
    seen->id = id;
    (void)snprintf(seen->address, sizeof seen->address, "%s", address); /* the callers have checked its length */
    membership->calls_changed = true;
}

void searching_note_member(struct membership *membership, const struct hello *remote)
{
    if (remote->is_name_proven)
        note_address(membership, remote->node, remote->address);
}

void membership_call_at(struct membership *membership, uint64_t id, const char *address)
{
    if (transport_is_up(membership->transport, id, CHANNEL_CONTROL))
        return;
    peers_forget_other_address(membership, id, address);
    note_address(membership, id, address);
}

static void tell_move(struct membership *membership, const struct raft_member *member, const char *address)
{
    struct hello moved = {.protocol_min = PROTOCOL_MIN, .protocol_max = PROTOCOL_MAX, .node = member->id};
    (void)snprintf(moved.name, sizeof moved.name, "%s", member->name);
    (void)snprintf(moved.address, sizeof moved.address, "%s", address);
    auto_buffer struct buffer payload = {.limit = TRANSPORT_HELLO_MAX};
    hello_encode(&moved, &payload);

    const struct raft_conf *conf = standing(membership)->core.conf;
    for (uint8_t i = 0; i < conf->count && payload.failed == STATUS_OK; i++) {
        const uint64_t to = conf->members[i].id;
        if (transport_is_up(membership->transport, to, CHANNEL_CONTROL) &&
            to != member->id) /* a lost frame is repeated */
            (void)transport_send(membership->transport, to, CHANNEL_CONTROL, FRAME_MOVED, buffer_bytes(&payload));
    }
    transport_flush(membership->transport);
}

void searching_tell_moves(struct membership *membership)
{
    if (membership_now_ns(membership) - membership->searching.told_ns < TELL_AGAIN_NS)
        return;
    membership->searching.told_ns = membership_now_ns(membership);

    const struct raft_conf *conf = standing(membership)->core.conf;
    for (uint8_t i = 0; i < conf->count; i++) {
        const char *address = transport_reached_at(membership->transport, conf->members[i].id);
        if (address != NULL && strcmp(address, conf->members[i].address) != 0)
            tell_move(membership, &conf->members[i], address);
    }
}

bool searching_take_move(struct membership *membership, const struct hello *remote, struct bytes payload,
                         struct error *err)
{
    struct hello moved;
    if (hello_decode(payload, &moved, err) != STATUS_OK)
        return false;
    if (membership_is_peer(membership, remote) && consensus_member(membership->config.consensus, remote->node) != NULL)
        membership_call_at(membership, moved.node, moved.address);
    return true;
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
