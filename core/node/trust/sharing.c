/* Sends and receives notices. A node sends one on each new link and after each change, so a member that was away learns
 * of new nodes and keys from any member that it still trusts. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "node/trust/trust_internal.h"

const struct fellow *sharing_find(const struct trust *trust, const char *name)
{
    for (uint32_t i = 0; i < ROSTER_PINS_MAX; i++)
        if (trust->fellows[i].is_heard && strcmp(trust->fellows[i].name, name) == 0)
            return &trust->fellows[i];
    return NULL;
}

static struct fellow *find_or_add(struct trust *trust, const char *name)
{
    /* There are twice as many places as members. */
    struct fellow *place = trust->fellows;
    for (struct fellow *fellow = trust->fellows; fellow < trust->fellows + ROSTER_PINS_MAX; fellow++) {
        if (strcmp(fellow->name, name) == 0)
            return fellow;
        if (place->name[0] != '\0' && !cluster_has_member(trust->cluster, fellow->name))
            place = fellow;
    }

    *place = (struct fellow){.is_told = false};
    (void)snprintf(place->name, sizeof place->name, "%s", name);
    return place;
}

void sharing_changed(struct trust *trust)
{
    for (uint32_t i = 0; i < ROSTER_PINS_MAX; i++)
        trust->fellows[i].is_told = false;
}

static bool send_to(const struct trust *trust, const char *name)
{
    struct notice notice = {.keys = trust->keys,
                            .has_key_file = trust->own_keys.count > 0,
                            .wants_key = trust->looks < trust->wants_key_until_look,
                            .sign_in_version = trust->file.sign_in_version,
                            .sign_in = buffer_bytes(&trust->file.sign_in),
                            .sign_in_changes = buffer_bytes(&trust->file.sign_in_changes)};
    /* A rotation takes the roster in a notice as proof that the sender has stored it. */
    if (!trust->is_unsaved)
        notice.roster = trust->file.roster;

    auto_buffer struct buffer encoded = {.limit = TRANSPORT_FRAME_MAX};
    notice_encode(&notice, &encoded);
    if (encoded.failed != STATUS_OK)
        return false;
    return cluster_send_notice(trust->cluster, name, buffer_bytes(&encoded));
}

void sharing_send(struct trust *trust)
{
    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++) {
        const struct cluster_member *member = &status.members[i];
        if (!member->is_reachable || strcmp(member->name, cluster_node_id(trust->cluster)) == 0)
            continue;

        struct fellow *fellow = find_or_add(trust, member->name);
        if (!fellow->is_told)
            fellow->is_told = send_to(trust, member->name);
    }
}

void sharing_reached(void *arg, const char *name)
{
    find_or_add(arg, name)->is_told = false;
    sharing_send(arg);
}

void sharing_noticed(void *arg, const struct hello *remote, struct bytes encoded)
{
    struct trust *trust = arg;
    struct notice notice;
    if (!notice_decode(encoded, &notice)) {
        LOG_WARN("a node has sent damaged keys", LOG_STRING("node", remote->name));
        return;
    }

    /* A removed node keeps its link for a moment, and must not use it to pin another key. */
    const struct pin *pin = roster_find(&trust->file.roster, remote->name);
    const bool has_left = pin != NULL && pin->until_ms != 0 && (pin->flags & PIN_PENDING) == 0 &&
                          !cluster_has_member(trust->cluster, remote->name);
    if (has_left && !cluster_awaits_admission(trust->cluster))
        return;

    struct fellow *fellow = find_or_add(trust, remote->name);
    const bool is_news = !fellow->is_heard || memcmp(fellow->first_key, notice.keys.list.keys[0], SECRET_KEY_SIZE) != 0;
    fellow->is_heard = true;
    fellow->has_key_file = notice.has_key_file;
    fellow->roster_version = id_compare(&notice.roster.cluster, &remote->cluster_id) == 0 ? notice.roster.version : 0;
    memcpy(fellow->first_key, notice.keys.list.keys[0], SECRET_KEY_SIZE);

    secrets_key_noticed(trust, &notice);
    if (trust->is_pinned) {
        sign_in_noticed(trust, &notice);
        pins_adopt(trust, &notice.roster, &remote->cluster_id);
    }
    if (is_news)
        trust_tell(trust, TRUST_CONFIRMED);
}

enum status trust_check_members(const struct trust *trust, struct error *err)
{
    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    if (status.member_count <= 1)
        return STATUS_OK;
    if (!cluster_links_are_secure(trust->cluster))
        return error_set(
            err, STATUS_CONFLICT,
            "the links between the nodes have no TLS, so no key can travel over them; set the same secrets.key_file on all nodes, or set cluster.raft.tls");

    for (uint32_t i = 0; i < status.member_count; i++) {
        const struct cluster_member *member = &status.members[i];
        if (!member->is_reachable)
            return error_set(
                err, STATUS_CONFLICT,
                "a new key must reach all nodes, and node \"%s\" is unreachable; start it, or remove it with `chronosctl node delete %s`",
                member->name, member->name);
    }
    return STATUS_OK;
}
