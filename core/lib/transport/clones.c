/* Tells a clone from a node that has moved. Both call from another machine, with a known identity and a new session.
 * The caller is refused while the link of the old session is open. A PING on that link decides: a PONG proves that both
 * processes run, and silence closes the link, so that the next call succeeds. */
#include <string.h>

#include "lib/transport/transport_internal.h"

enum { FORGOTTEN_MS = 5 * BACKOFF_MAX_MS };

void link_host(const struct link *link, char out[HELLO_ADDRESS_SIZE])
{
    memcpy(out, link->where, HELLO_ADDRESS_SIZE);
    char *colon = strrchr(out, ':');
    if (colon != NULL)
        *colon = '\0';
}

static bool is_other_session(const struct hello *a, const struct hello *b)
{
    const bool is_same_member =
        a->node == b->node && strcmp(a->name, b->name) == 0 && id_compare(&a->cluster_id, &b->cluster_id) == 0;
    return is_same_member && a->session != b->session;
}

/* NULL also after a restart on the same machine, which must not wait. */
static struct link *find_original(const struct transport *transport, const struct hello *remote, const char *host)
{
    for (uint32_t i = 0; i < TRANSPORT_LINKS_MAX; i++) {
        struct link *link = transport->links[i];
        const bool is_accepted = link != NULL && link->state == LINK_OPEN && !link->is_dialled && !link->is_replaced;
        if (!is_accepted || !is_other_session(&link->remote, remote))
            continue;

        char old_host[HELLO_ADDRESS_SIZE];
        link_host(link, old_host);
        const bool is_elsewhere = strcmp(old_host, host) != 0 || strcmp(link->remote.address, remote->address) != 0;
        if (is_elsewhere && link->remote.channel == CHANNEL_CONTROL)
            return link;
    }
    return NULL;
}

static struct suspect *note_suspect(struct transport *transport, const struct hello *remote)
{
    struct suspect *oldest = transport->suspects;
    for (struct suspect *suspect = transport->suspects; suspect < transport->suspects + SUSPECTS_MAX; suspect++) {
        if (suspect->node == remote->node && suspect->session == remote->session)
            return suspect;
        if (suspect->seen_ms < oldest->seen_ms)
            oldest = suspect;
    }

    *oldest = (struct suspect){.node = remote->node, .session = remote->session};
    return oldest;
}

static void ping(struct link *link)
{
    if (link->deadline_ms != 0)
        return; /* the last PING is still waiting */

    link->deadline_ms = transport_now(link->transport) + link->transport->config.handshake_ms;
    (void)link_send(link, FRAME_PING, (struct bytes){"", 0}); /* a full link does not respond either */
    link_flush(link);
}

enum status clones_check(struct link *link, const struct hello *remote, struct error *err)
{
    struct transport *transport = link->transport;
    char host[HELLO_ADDRESS_SIZE];
    link_host(link, host);
    struct link *original = find_original(transport, remote, host);
    const bool admits_it = (remote->features & HELLO_IS_CLONE) != 0;
    if (original == NULL && !admits_it)
        return STATUS_OK;

    struct suspect *suspect = note_suspect(transport, remote);
    memcpy(suspect->host, host, sizeof host);
    suspect->seen_ms = transport_now(transport);
    suspect->is_clone |= admits_it;
    if (!admits_it)
        ping(original);
    if (suspect->is_clone)
        return error_set(err, STATUS_EXISTS, "the machine %s is a clone of node \"%s\"", host, remote->name);
    return error_set(err, STATUS_NOT_READY, "node \"%s\" is still connected from another address", remote->name);
}

void clones_take_pong(struct link *link)
{
    struct suspect *suspects = link->transport->suspects;
    if (link->is_replaced)
        return;

    link->deadline_ms = 0;
    for (uint32_t i = 0; i < SUSPECTS_MAX; i++)
        if (suspects[i].node == link->remote.node)
            suspects[i].is_clone = suspects[i].session != link->remote.session;
}

const char *transport_clone_of(const struct transport *transport, uint64_t peer)
{
    for (const struct suspect *suspect = transport->suspects; suspect < transport->suspects + SUSPECTS_MAX; suspect++) {
        const bool is_calling = suspect->is_clone && transport_now(transport) - suspect->seen_ms < FORGOTTEN_MS;
        if (suspect->node == peer && is_calling)
            return suspect->host;
    }
    return NULL;
}
