/* Replaces links, so that they use the current certificates: after a reload on either side, and daily. The new link
 * is up before the old one closes, one at a time, so that no link appears to be down (docs/internals/transport.md). */
#include "lib/base/logging.h"
#include "lib/transport/transport_internal.h"

void renew_begin(struct link *link)
{
    struct transport *transport = link->transport;
    uint32_t age_ms = transport->config.link_age_ms;
    link->tls_serial = transport->tls_serial;
    link->aged_ms = transport_now(transport) + age_ms - random_below(&transport->random, age_ms / 10 + 1);
}

/* When the link is to be replaced; 0: never. */
static uint64_t due_ms(const struct dial *dial)
{
    const struct link *link = dial->link;
    const struct transport *transport = dial->peer->transport;
    if (link == NULL || link->state != LINK_OPEN || transport->tls == NULL)
        return 0;
    if (id_is_zero(&transport->config.self.cluster_id))
        return 0; /* the node asks for admission on this link */
    bool is_stale = link->is_stale || link->tls_serial != transport->tls_serial;
    uint64_t due = is_stale ? link->since_ms : link->aged_ms;
    return due > dial->renew_ms ? due : dial->renew_ms;
}

static bool is_under_way(const struct dial *dial)
{
    return dial->successor != NULL || (dial->link != NULL && dial->lookup != NULL);
}

/* The next link to replace; NULL: none, or a successor is being opened. */
static struct dial *next_dial(const struct transport *transport, uint64_t *ret_due_ms)
{
    struct dial *next = NULL;
    for (struct peer *peer = transport->peers; peer != NULL; peer = peer->next) {
        for (int channel = 0; channel < CHANNEL_COUNT; channel++) {
            uint64_t due = due_ms(&peer->dials[channel]);
            if (is_under_way(&peer->dials[channel]))
                return NULL;
            if (due == 0 || (next != NULL && due >= *ret_due_ms))
                continue;
            next = &peer->dials[channel];
            *ret_due_ms = due;
        }
    }
    return next;
}

uint64_t renew_next_ms(const struct transport *transport)
{
    uint64_t due = 0;
    return next_dial(transport, &due) != NULL ? due : 0;
}

void renew_look(struct transport *transport)
{
    uint64_t due = 0;
    struct dial *dial = next_dial(transport, &due);
    if (dial == NULL || due > transport_now(transport))
        return;
    dial->renew_ms = transport_now(transport) + RENEW_GAP_MS; /* also if the other side asks for more */
    dial_renew(dial);
}

void renew_failed(struct dial *dial, const char *why)
{
    struct transport *transport = dial->peer->transport;
    transport->stats.dials_failed++;
    if (!dial->is_renewal_warned && why != NULL)
        LOG_WARN("a node link cannot be replaced; the old one stays, still trying",
                 LOG_STRING("address", dial->peer->address), LOG_STRING("reason", why));
    dial->is_renewal_warned = true;
    dial->renew_ms = transport_now(transport) + RENEW_AGAIN_MS;
    transport_reschedule(transport);
}

void renew_opened(struct link *link)
{
    struct dial *dial = link->dial;
    if (link != dial->successor)
        return;
    struct link *old = dial->link;
    dial->successor = NULL;
    dial->link = link;
    dial->is_renewal_warned = false;
    link_retire(old);
}

static void ask_for(struct link *link)
{
    /* If it is dropped, the link is replaced because of its age. */
    (void)link_send(link, FRAME_RENEW, (struct bytes){"", 0});
    link_flush(link);
}

void renew_accepted(struct link *link)
{
    if (link->tls_serial != link->transport->tls_serial)
        ask_for(link); /* this node has read a new certificate during the handshake */
}

void renew_all(struct transport *transport)
{
    transport->tls_serial++;
    for (uint32_t i = 0; i < TRANSPORT_LINKS_MAX; i++) {
        struct link *link = transport->links[i];
        if (link != NULL && !link->is_dialled && link->state == LINK_OPEN && !link->is_replaced)
            ask_for(link); /* only the node that opened the link can replace it */
    }
    transport_reschedule(transport);
}

void renew_wanted(struct link *link)
{
    link->is_stale = true;
    transport_reschedule(link->transport);
}
