/* One connection between two nodes: TLS, introductions, then frames. */
#include <assert.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/logging.h"
#include "lib/base/cleanup.h"
#include "lib/base/process/socket_owner.h"
#include "lib/transport/transport_internal.h"
#include "lib/transport/visit.h"

/* --- states --- */

#define TO(name) (1u << LINK_##name)
static const uint8_t successors[LINK_STATE_COUNT] = {
#define X(name, allowed) [LINK_##name] = (allowed),
    LINK_STATES(X)
#undef X
};
#undef TO

static void move_to(struct link *link, enum link_state next)
{
    assert((successors[link->state] >> next & 1u) != 0);
    link->state = next;
}

/* --- opening and closing --- */

static bool take_place(struct transport *transport, struct link *link)
{
    for (uint32_t i = 0; i < TRANSPORT_LINKS_MAX; i++) {
        if (transport->links[i] != NULL)
            continue;
        transport->links[i] = link;
        link->name = (struct transport_link){.slot = i, .generation = ++transport->generations[i]};
        return true;
    }
    return false;
}

struct link *link_new(struct transport *transport, struct dial *dial, struct error *err)
{
    struct link *link = calloc(1, sizeof *link);
    if (link == NULL || !take_place(transport, link)) {
        (void)error_set(err, link == NULL ? STATUS_NO_MEMORY : STATUS_TOO_MANY, "%s",
                        link == NULL ? "out of memory" : "too many links"); /* the caller returns NULL */
        free(link);
        return NULL;
    }
    link->transport = transport;
    link->dial = dial;
    link->is_dialled = dial != NULL;
    link->since_ms = transport_now(transport);
    buffer_init(&link->input, TRANSPORT_FRAME_MAX + FRAME_HEADER_SIZE + 2 * READ_SIZE);
    buffer_init(&link->out, TRANSPORT_OUTBOX_MAX);
    buffer_init(&link->wire, TRANSPORT_OUTBOX_MAX + WIRE_HIGH);
    buffer_init(&link->sending, TRANSPORT_OUTBOX_MAX + WIRE_HIGH);
    (void)uv_tcp_init(transport->config.loop, &link->uv.tcp); /* always 0 without a flag */
    link->uv.handle.data = link;
    transport->pending++;
    return link;
}

static void on_closed(uv_handle_t *handle)
{
    struct link *link = handle->data;
    struct transport *transport = link->transport;
    const struct transport_ops *ops = &transport->config.ops;
    transport->links[link->name.slot] = NULL;
    if (link->is_up && !link->is_replaced && !transport->is_closing)
        ops->down(ops->arg, link->name, &link->remote, link->is_dialled);
    tls_session_free(link->tls);
    buffer_deinit(&link->input);
    buffer_deinit(&link->out);
    buffer_deinit(&link->wire);
    buffer_deinit(&link->sending);
    free(link);
    transport_unref(transport);
}

void link_close(struct link *link, const char *why)
{
    struct transport *transport = link->transport;
    if (link->state == LINK_CLOSING)
        return;
    bool was_knocking = !link->is_dialled && !link->is_up && link->state != LINK_PARTING;
    move_to(link, LINK_CLOSING);
    if (link->is_up && link->is_dialled)
        transport->stats.dialled_up--;
    else if (link->is_up)
        transport->stats.accepted_up--;
    if (was_knocking && why != NULL)
        accept_refused(transport, TRANSPORT_REFUSED_HANDSHAKE, link->where, why);
    if (link->dial != NULL)
        dial_ended(link, why);
    link->dial = NULL;
    uv_close(&link->uv.handle, on_closed);
}

/* Frees the memory of a burst. */
static void give_back(struct buffer *buffer, size_t kept)
{
    size_t limit = buffer->limit;
    if (buffer->size > 0 || buffer->capacity <= kept)
        return;
    buffer_deinit(buffer);
    buffer_init(buffer, limit);
}

/* --- sending --- */

static void on_written(uv_write_t *request, int status)
{
    struct link *link = request->data;
    link->is_writing = false;
    if (link->state == LINK_CLOSING)
        return;
    if (status != 0) {
        link_close(link, uv_strerror(status));
        return;
    }
    link->transport->stats.bytes_out += link->sending.size;
    buffer_clear(&link->sending);
    give_back(&link->sending, 2 * WIRE_HIGH);
    if (link->state == LINK_PARTING && link->wire.size == 0 && link->out.size == 0)
        link_close(link, NULL);
    else
        link_flush(link);
}

static void write_wire(struct link *link)
{
    struct buffer emptied = link->sending;
    if (link->is_writing || link->wire.size == 0)
        return;
    link->sending = link->wire;
    link->wire = emptied;
    link->write.data = link;
    link->is_writing = true;
    uv_buf_t part = uv_buf_init(link->sending.data, (unsigned)link->sending.size);
    int failed = uv_write(&link->write, &link->uv.stream, &part, 1, on_written);
    if (failed != 0) {
        link->is_writing = false;
        link_close(link, uv_strerror(failed));
    }
}

/* Encrypts at most WIRE_HIGH bytes ahead of the network. */
static enum status encrypt(struct link *link, struct error *err)
{
    size_t size = link->out.size < WIRE_HIGH ? link->out.size : WIRE_HIGH;
    if (link->tls == NULL || size == 0 || link->wire.size >= WIRE_HIGH || !tls_session_is_ready(link->tls))
        return STATUS_OK;
    enum status status = tls_session_send(link->tls, (struct bytes){link->out.data, size}, &link->wire, err);
    if (status == STATUS_OK)
        buffer_consume(&link->out, size);
    return status;
}

void link_flush(struct link *link)
{
    struct error err;
    if (link->state == LINK_CLOSING || link->is_writing)
        return;
    if (encrypt(link, &err) != STATUS_OK)
        link_close(link, err.message);
    else
        write_wire(link);
}

size_t link_waiting(const struct link *link)
{
    return link->out.size + link->wire.size + link->sending.size;
}

static bool put_frame(struct link *link, uint8_t type, struct bytes payload)
{
    struct buffer *to = link->tls != NULL ? &link->out : &link->wire;
    size_t size = FRAME_HEADER_SIZE + payload.size, before = to->size;
    if (link_waiting(link) + size > (link->is_dialled ? TRANSPORT_OUTBOX_MAX : ANSWERS_MAX))
        return false;
    size_t begun = frame_begin(to, type, link->transport->config.self.node);
    buffer_append(to, payload.data, payload.size);
    frame_end(to, begun);
    if (to->failed != STATUS_OK) { /* no memory: the earlier data stays complete */
        to->failed = STATUS_OK;
        to->size = before;
        return false;
    }
    link->transport->stats.frames_out++;
    return true;
}

bool link_send(struct link *link, uint8_t type, struct bytes payload)
{
    assert(payload.size <= TRANSPORT_FRAME_MAX);
    if (link->state == LINK_OPEN && put_frame(link, type, payload))
        return true;
    link->transport->stats.frames_dropped++;
    return false;
}

void link_retire(struct link *link)
{
    link->is_replaced = true;
    link->dial = NULL;
    if (link_waiting(link) == 0) {
        link_close(link, NULL);
        return;
    }
    move_to(link, LINK_PARTING);
    link->deadline_ms = transport_now(link->transport) + link->transport->config.handshake_ms;
    link_set_reading(link, false);
    link_flush(link);
}

/* --- introductions --- */

static void send_hello(struct link *link, uint32_t features)
{
    const struct transport_ops *ops = &link->transport->config.ops;
    struct hello self = link->transport->config.self;
    struct buffer encoded;
    self.channel = link->dial != NULL ? link->dial->channel : link->remote.channel;
    self.features |= features;
    if (link->dial != NULL && link->dial->peer->id != 0)
        self.features |= HELLO_CALLS_MEMBER;
    if (link->dial != NULL && link->dial->peer->is_invited)
        self.features |= HELLO_INVITES;
    if (link->dial != NULL && link->dial->peer->is_probe)
        self.features |= HELLO_PROBES;
    if (ops->introduce != NULL)
        ops->introduce(ops->arg, &self);
    buffer_init(&encoded, TRANSPORT_HELLO_MAX);
    hello_encode(&self, &encoded);
    bool is_sent = encoded.failed == STATUS_OK && put_frame(link, FRAME_HELLO, buffer_bytes(&encoded));
    buffer_deinit(&encoded);
    if (is_sent)
        link_flush(link);
    else
        link_close(link, "out of memory");
}

static enum transport_refusal refusal_of(enum status status)
{
    if (status == STATUS_CONFLICT || status == STATUS_NOT_READY)
        return TRANSPORT_REFUSED_MEMBERSHIP;
    return status == STATUS_UNAUTHENTICATED || status == STATUS_EXISTS ? TRANSPORT_REFUSED_IDENTITY
                                                                       : TRANSPORT_REFUSED_PROTOCOL;
}

/* Sends the reason, then closes the link. */
static void send_refusal(struct link *link, enum refusal reason, const struct error *why)
{
    const char *message = why->message;
    char payload[1 + REFUSAL_MAX] = {(char)reason};
    size_t size = utf8_cut(message, strlen(message), REFUSAL_MAX);
    if (reason != REFUSAL_SELF && !link->is_dialled && !link->is_up)
        accept_refused(link->transport, refusal_of(why->code), link->where, message);
    if (link->dial != NULL)
        dial_ended(link, message);
    link->dial = NULL;
    move_to(link, LINK_PARTING);
    link->deadline_ms = transport_now(link->transport) + link->transport->config.handshake_ms;
    transport_reschedule(link->transport);
    link_set_reading(link, false);
    memcpy(payload + 1, message, size);
    if (put_frame(link, FRAME_REFUSED, (struct bytes){payload, size + 1}))
        link_flush(link);
    else
        link_close(link, NULL);
}

bool link_has_pinned_key(const struct link *link, const char *name)
{
    const struct transport_ops *ops = &link->transport->config.ops;
    uint8_t key[TLS_KEY_SIZE];
    if (!tls_session_peer_key(link->tls, key))
        return false;
    return ops->trusts(ops->arg, name, key);
}

static enum status check_pin(const struct link *link, struct hello *remote, struct error *err)
{
    remote->is_name_proven = link_has_pinned_key(link, remote->name);
    if (remote->is_name_proven)
        return STATUS_OK;
    return error_set(
        err, STATUS_UNAUTHENTICATED,
        "the key of node \"%s\" is unknown or revoked; a new or removed node joins with `chronosctl node token create`",
        remote->name);
}

/* Also for a link that this node has opened, because the other node gets the log over it. */
static enum status check_owner(const struct link *link, const struct hello *remote, struct error *err)
{
    const bool is_probe = link->dial != NULL && link->dial->peer->is_probe; /* the other node has closed it already */
    if (link->tls != NULL || !link->transport->config.trusts_only_owner || is_probe)
        return STATUS_OK;

    uv_os_fd_t fd = -1;
    uid_t user;
    (void)uv_fileno(&link->uv.handle, &fd); /* without a descriptor, the owner is unknown */
    const bool is_known = socket_peer_owner(fd, &user);
    if (is_known && user_is_own_or_root(user))
        return STATUS_OK;
    return error_set(err, STATUS_UNAUTHENTICATED,
                     "node \"%s\" %s; without TLS, node \"%s\" accepts only its own user and root: join with "
                     "`chronosctl node token create`, or set cluster.raft.tls or security.trusted_network",
                     remote->name, is_known ? "runs as another user" : "runs as an unknown user",
                     link->transport->config.self.name);
}

/* The certificate must be valid for the node's node_id or for the host of its address. */
static enum status check_certificate(const struct link *link, struct hello *remote, struct error *err)
{
    struct address address = {.host = ""};
    if (tls_context_is_pinned(link->transport->tls))
        return check_pin(link, remote, err);
    remote->is_name_proven = link->tls == NULL || tls_session_names(link->tls, remote->name);
    if (remote->is_name_proven)
        return STATUS_OK;
    if (remote->address[0] != '\0')
        (void)address_split(remote->address, &address); /* hello_decode has checked it */
    if (tls_session_names(link->tls, address.host))
        return STATUS_OK;
    return error_set(
        err, STATUS_UNAUTHENTICATED,
        "the certificate of node \"%s\" is valid neither for that name nor for \"%s\": it needs one of them "
        "as a subject alternative name",
        remote->name, address.host);
}

static enum status check_hello(struct link *link, struct hello *remote, struct error *err)
{
    const struct hello *self = &link->transport->config.self;
    if (hello_protocol(self, remote) == 0)
        return error_set(err, STATUS_MALFORMED,
                         "node \"%s\" speaks protocols %u to %u, node \"%s\" speaks %u to %u: upgrade the older "
                         "one",
                         remote->name, remote->protocol_min, remote->protocol_max, self->name, self->protocol_min,
                         self->protocol_max);
    if (link->is_dialled && link->dial->channel != remote->channel)
        return error_set(err, STATUS_MALFORMED, "it answers for another lane");
    TRY(check_owner(link, remote, err));
    enum status status = check_certificate(link, remote, err);
    if (status == STATUS_OK)
        status = clones_check(link, remote, err);
    const struct transport_ops *ops = &link->transport->config.ops;
    if (status == STATUS_OK && link->dial != NULL && link->dial->peer->is_probe && ops->probed != NULL)
        ops->probed(ops->arg, link->dial->peer->address, remote);
    if (status == STATUS_OK && !ops->admit(ops->arg, remote, link->is_dialled, err))
        return err->code;
    if (status == STATUS_OK && link->dial != NULL && link->dial->peer->id != 0 && link->dial->peer->id != remote->node)
        return error_set(err, STATUS_CONFLICT, "another node than expected answers at %s: \"%s\"",
                         link->dial->peer->address, remote->name);
    return status;
}

/* A node that connects again has either lost its old link, which this node may not have noticed, or replaces it. In
 * the second case the frames sent on the old link are still handled until the other node closes it. A link that is
 * already closing counts too: its `down` would follow the `up` of the new link, and the owner would forget the node. */
static void replace_older(struct link *link)
{
    struct transport *transport = link->transport;
    for (uint32_t i = 0; i < TRANSPORT_LINKS_MAX; i++) {
        struct link *other = transport->links[i];
        if (other == NULL || other == link || other->is_dialled || !other->is_up ||
            other->remote.node != link->remote.node || other->remote.channel != link->remote.channel)
            continue;
        other->is_replaced = true;
        if (other->remote.session == link->remote.session)
            other->deadline_ms = transport_now(transport) + transport->config.handshake_ms;
        else
            link_close(other, NULL);
    }
}

static void link_open(struct link *link)
{
    struct transport *transport = link->transport;
    const struct transport_ops *ops = &transport->config.ops;
    move_to(link, LINK_OPEN);
    link->deadline_ms = 0;
    link->is_up = true;
    if (link->is_dialled) {
        transport->stats.dialled_up++;
        renew_opened(link);
        dial_opened(link->dial);
    } else {
        transport->stats.accepted_up++;
        replace_older(link);
        renew_accepted(link);
        struct peer *peer = transport_find_peer(transport, link->remote.node);
        if (peer != NULL)
            peer_dial(peer); /* the peer is up again, so connect to it at once */
    }
    ops->up(ops->arg, link->name, &link->remote, link->is_dialled);
    transport_reschedule(transport);
}

static void note_refusal(struct link *link, enum refusal refusal)
{
    const bool is_pinned_call = link->dial != NULL && link->tls != NULL && tls_context_is_pinned(link->transport->tls);
    if (!is_pinned_call)
        return;
    const bool has_key = tls_session_peer_key(link->tls, link->dial->peer->refuser);
    link->dial->peer->refusal = has_key ? refusal : REFUSAL_OTHER;
}

/* A caller whose key is revoked may still pin this node's key, and can then believe its introduction. */
static void refuse_identity(struct link *link, const struct hello *remote, const struct error *why)
{
    const struct transport_ops *ops = &link->transport->config.ops;
    char host[HELLO_ADDRESS_SIZE];
    link_host(link, host);
    const bool may_greet =
        !link->is_dialled && tls_context_is_pinned(link->transport->tls) && ops->greets_stranger != NULL;
    if (may_greet && ops->greets_stranger(ops->arg, remote, host)) {
        link->remote.channel = remote->channel;
        send_hello(link, HELLO_REFUSES_KEY);
    }
    if (link->state == LINK_GREETING)
        send_refusal(link, REFUSAL_IDENTITY, why);
}

static void take_hello(struct link *link, const struct frame *frame)
{
    struct error err;
    struct hello remote;
    enum status status = hello_decode(frame->payload, &remote, &err);
    if (status == STATUS_OK && frame->from != remote.node)
        status = error_set(&err, STATUS_MALFORMED, "its introduction is another node's");
    if (status == STATUS_OK && remote.node == link->transport->config.self.node) {
        (void)error_set(&err, STATUS_CONFLICT, "this is the node itself"); /* sent to the other node */
        send_refusal(link, REFUSAL_SELF, &err);
        return;
    }
    if (status == STATUS_OK && (remote.features & HELLO_REFUSES_KEY) != 0)
        note_refusal(link, REFUSAL_IDENTITY);
    if (status == STATUS_OK)
        status = check_hello(link, &remote, &err);
    if (status == STATUS_UNAUTHENTICATED) {
        refuse_identity(link, &remote, &err);
        return;
    }
    if (status != STATUS_OK) {
        send_refusal(link, status == STATUS_EXISTS ? REFUSAL_CLONE : REFUSAL_OTHER, &err);
        return;
    }
    link->remote = remote;
    if (!link->is_dialled)
        send_hello(link, 0);
    if (link->state != LINK_GREETING)
        return;
    if (link->dial != NULL && link->dial->peer->is_probe)
        dial_probed(link->dial);
    else if (!link->is_dialled && (remote.features & HELLO_PROBES) != 0)
        link_retire(link);
    else
        link_open(link);
}

/* The text that the other node sent with its refusal. It is logged, so only plain characters are kept. */
static void take_refusal(struct link *link, struct bytes payload)
{
    char why[REFUSAL_MAX + 16] = "refused: ";
    const char *text = payload.data;
    size_t at = strlen(why), size = payload.size < REFUSAL_MAX + 1 ? payload.size : REFUSAL_MAX + 1;
    for (size_t i = 1; i < size; i++)
        why[at++] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
    why[at] = '\0';
    bool is_self = link->dial != NULL && link->dial->peer->id == 0 && size > 0 && text[0] == REFUSAL_SELF;
    /* A name may have more addresses, now or later: try the next one. */
    bool is_one_of_many = is_self && link->dial->peer->parsed.kind == ADDRESS_NAME;
    const struct transport_ops *ops = &link->transport->config.ops;
    if (is_self && !is_one_of_many)
        link->dial->peer->is_self = true;
    if (is_self && ops->reached_self != NULL)
        ops->reached_self(ops->arg, link->dial->peer->address);
    const bool is_about_identity = size > 0 && (text[0] == REFUSAL_IDENTITY || text[0] == REFUSAL_CLONE);
    if (is_about_identity)
        note_refusal(link, (enum refusal)text[0]);
    link_close(link, is_one_of_many ? NULL : why);
}

static void take_visit(struct link *link, struct bytes request)
{
    const struct transport_ops *ops = &link->transport->config.ops;
    uint8_t key[TLS_KEY_SIZE];
    if (link->is_dialled || !tls_session_peer_key(link->tls, key)) {
        link_close(link, "it asks to join without a key");
        return;
    }

    auto_buffer struct buffer response = {.limit = VISIT_RESPONSE_MAX};
    ops->visited(ops->arg, key, request, &response);
    if (response.failed == STATUS_OK)
        (void)put_frame(link, FRAME_VISIT, buffer_bytes(&response)); /* without a response the visitor asks again */
    link_retire(link);
}

/* --- receiving --- */

static void take_frame(struct link *link, const struct frame *frame)
{
    struct transport *transport = link->transport;
    const struct transport_ops *ops = &transport->config.ops;
    struct error err;
    transport->stats.frames_in++;
    if (frame->type == FRAME_REFUSED) {
        take_refusal(link, frame->payload);
    } else if (link->state == LINK_GREETING && frame->type == FRAME_HELLO) {
        take_hello(link, frame);
    } else if (link->state == LINK_GREETING && frame->type == FRAME_VISIT && tls_context_is_pinned(transport->tls)) {
        take_visit(link, frame->payload);
    } else if (link->state == LINK_GREETING || frame->from != link->remote.node) {
        (void)error_set(&err, STATUS_MALFORMED, "it sends before it has introduced itself, or for another node");
        send_refusal(link, REFUSAL_OTHER, &err);
    } else if (frame->type == FRAME_RENEW && link->is_dialled) {
        renew_wanted(link);
    } else if (frame->type == FRAME_PING && link->is_dialled) {
        (void)link_send(link, FRAME_PONG, (struct bytes){"", 0}); /* a full link is opened again */
        link_flush(link);
    } else if (frame->type == FRAME_PONG && !link->is_dialled) {
        clones_take_pong(link);
    } else if (frame->type >= TRANSPORT_TYPE_FIRST) { /* skips types below that, which a newer protocol may add */
        if (!ops->frame(ops->arg, link->name, &link->remote, link->is_dialled, frame->type, frame->payload, &err)) {
            accept_refused(transport, TRANSPORT_REFUSED_PROTOCOL, link->where, err.message);
            send_refusal(link, REFUSAL_OTHER, &err);
        }
    }
}

static bool is_listening(const struct link *link)
{
    return link->state == LINK_GREETING || link->state == LINK_OPEN;
}

/* Handles the complete frames at the start of the input; returns their size. */
static size_t take_frames(struct link *link, struct bytes input)
{
    size_t used = 0;
    while (is_listening(link)) {
        struct frame frame;
        struct error err;
        size_t size = 0;
        struct bytes rest = {(const char *)input.data + used, input.size - used};
        size_t limit = link->state == LINK_OPEN ? TRANSPORT_FRAME_MAX : TRANSPORT_HELLO_MAX;
        enum frame_found found = frame_scan(rest, limit, &frame, &size, &err);
        if (found == FRAME_PARTIAL)
            return used;
        if (found == FRAME_BAD) {
            send_refusal(link, REFUSAL_OTHER, &err);
            break;
        }
        used += size;
        take_frame(link, &frame);
    }
    return input.size; /* the link is closing: ignore the rest */
}

static void take_input(struct link *link)
{
    size_t used = take_frames(link, buffer_bytes(&link->input));
    buffer_consume(&link->input, used);
    give_back(&link->input, 2 * READ_SIZE);
}

static void receive_plain(struct link *link, struct bytes received)
{
    if (link->input.size == 0) { /* the usual case: whole frames, which need no copy */
        size_t used = take_frames(link, received);
        received = (struct bytes){(const char *)received.data + used, received.size - used};
    }
    buffer_append(&link->input, received.data, received.size);
    if (link->input.failed != STATUS_OK)
        link_close(link, "out of memory");
    else if (received.size > 0)
        take_input(link);
}

/* One side uses TLS and the other does not: answers without TLS, so that the other side can read it. */
static void refuse_plain(struct link *link)
{
    struct error err;
    (void)error_set(&err, STATUS_UNAUTHENTICATED,
                    "one node speaks TLS and the other does not: set cluster.raft.tls on all nodes or "
                    "on none"); /* sent to the other node */
    tls_session_free(link->tls);
    link->tls = NULL;
    buffer_clear(&link->wire);
    send_refusal(link, REFUSAL_OTHER, &err);
}

static void receive_tls(struct link *link, struct bytes received)
{
    struct error err;
    bool is_first = !link->has_heard;
    link->has_heard |= received.size > 0;
    if (is_first && frame_begins(received)) {
        refuse_plain(link);
        return;
    }
    bool has_ended = false;
    enum status status = tls_session_receive(link->tls, received, &link->input, &link->wire, &has_ended, &err);
    if (status != STATUS_OK) {
        write_wire(link); /* sends the alert, which tells the other side the reason */
        link_close(link, err.message);
        return;
    }
    if (link->state == LINK_SECURING && tls_session_is_ready(link->tls)) {
        move_to(link, LINK_GREETING);
        if (link->is_dialled)
            send_hello(link, 0);
    }
    take_input(link);
    if (has_ended)
        link_close(link, "the other side has closed the link");
    else
        link_flush(link);
}

static void on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *ret)
{
    struct link *link = handle->data;
    (void)wanted;
    *ret = uv_buf_init(link->transport->read_buffer, READ_SIZE);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct link *link = stream->data;
    if (size == UV_EOF) {
        link_close(link, link->state == LINK_OPEN ? "the other side has closed the link" : "closed without a message");
    } else if (size < 0) {
        link_close(link, uv_strerror((int)size));
    } else if (size > 0) {
        struct bytes received = {buffer->base, (size_t)size};
        link->transport->stats.bytes_in += received.size;
        if (link->tls != NULL)
            receive_tls(link, received);
        else
            receive_plain(link, received);
    }
}

static void begin_reading(struct link *link)
{
    int failed = uv_read_start(&link->uv.stream, on_room, on_read);
    link->is_reading = failed == 0;
    if (failed != 0)
        link_close(link, uv_strerror(failed));
}

void link_set_reading(struct link *link, bool reading)
{
    if (reading == link->is_reading || (reading && !is_listening(link) && link->state != LINK_SECURING))
        return;
    if (reading) {
        begin_reading(link);
        return;
    }
    link->is_reading = false;
    (void)uv_read_stop(&link->uv.stream); /* always 0 */
}

/* --- starting a link --- */

static void set_options(struct link *link)
{
    uv_os_fd_t fd;
    unsigned silence = link->transport->config.silence_ms;
    (void)uv_tcp_nodelay(&link->uv.tcp, 1); /* these options only improve speed */
    (void)uv_tcp_keepalive(&link->uv.tcp, 1, 15);
    if (uv_fileno(&link->uv.handle, &fd) == 0)
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence, sizeof silence);
}

static void note_where(struct link *link)
{
    struct sockaddr_storage name;
    char host[INET6_ADDRSTRLEN] = "?";
    int size = sizeof name;
    if (uv_tcp_getpeername(&link->uv.tcp, (struct sockaddr *)&name, &size) != 0)
        return;
    const struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)&name;
    if (name.ss_family != AF_INET6)
        (void)uv_ip4_name((struct sockaddr_in *)&name, host, sizeof host); /* always fits */
    else if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))                         /* a caller with IPv4 at [::] */
        (void)uv_inet_ntop(AF_INET, &v6->sin6_addr.s6_addr[12], host, sizeof host);
    else
        (void)uv_ip6_name(v6, host, sizeof host);
    (void)snprintf(link->where, sizeof link->where, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                   (unsigned)sockaddr_port(&name)); /* always fits */
}

void link_begin(struct link *link)
{
    struct transport *transport = link->transport;
    struct error err;
    set_options(link);
    note_where(link);
    link->deadline_ms = transport_now(transport) + transport->config.handshake_ms;
    renew_begin(link);
    if (transport->tls != NULL && tls_session_new(transport->tls, link->is_dialled, &link->tls, &err) != STATUS_OK) {
        link_close(link, err.message);
        return;
    }
    move_to(link, link->tls != NULL ? LINK_SECURING : LINK_GREETING);
    begin_reading(link);
    if (link->tls != NULL && link->is_dialled && link->state != LINK_CLOSING)
        receive_tls(link, (struct bytes){NULL, 0}); /* a TLS client sends first */
    else if (link->is_dialled && link->state != LINK_CLOSING)
        send_hello(link, 0);
    transport_reschedule(transport);
}
