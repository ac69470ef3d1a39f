#include "agent/join_call.h"

#include <stdio.h>

#include "agent/connection.h"
#include "agent/exit.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "lib/base/system_clock.h"

enum { CONNECT_MS = 5000, HANDSHAKE_MS = 10 * 1000, CALL_MS = 60 * 1000 };

struct call {
    struct identity *identity;
    const struct settings *settings;
    struct protocol_hello hello;
    struct uplink uplink;
    struct redial redial;
    bool has_new_key;
    struct buffer failures; /* of the present pass, one on each line */
};

/* UNAUTHENTICATED: for good. BUSY: it may work later. A key that the cluster knows under another name is that of the
 * original, on a clone with the same machine id: the next try has a new one. */
static enum status take_refusal(struct call *call, const struct protocol_refusal *refusal, struct error *err)
{
    if (refusal->code == PROTOCOL_REFUSED_MACHINE && !call->has_new_key) {
        random_bytes_secure(call->identity->seed, sizeof call->identity->seed);
        call->has_new_key = true;
        return error_set(err, STATUS_BUSY, "%s", refusal->text);
    }
    return error_set(err, protocol_refusal_is_final(refusal->code) ? STATUS_UNAUTHENTICATED : STATUS_BUSY, "%s",
                     refusal->text[0] != '\0' ? refusal->text : protocol_refusal_name(refusal->code));
}

static enum status converse(struct call *call, struct error *err)
{
    struct protocol_message message;
    int64_t deadline_ms = clock_boot_ms() + CALL_MS;
    bool is_asked = false;
    for (;;) {
        enum uplink_event event = uplink_next(&call->uplink, &message, err);
        if (event == UPLINK_FAILED)
            return is_asked ? STATUS_BUSY : err->code == STATUS_UNAUTHENTICATED ? STATUS_IO : err->code;
        if (event == UPLINK_OPENED) {
            call->hello.now_boot_ms = clock_boot_ms();
            deadline_ms = call->hello.now_boot_ms + PROTOCOL_WELCOME_MS;
            uplink_send(&call->uplink, PROTOCOL_JOIN, &call->hello);
            is_asked = true;
        } else if (event == UPLINK_NOTHING) {
            uplink_flush(&call->uplink);
            if (!fd_wait(call->uplink.fd, uplink_pollfd(&call->uplink).events, deadline_ms))
                return error_set(err, STATUS_TIMEOUT, "no answer; the cluster may have no leader");
            uplink_read(&call->uplink);
        } else if (message.type == PROTOCOL_REFUSAL) {
            return take_refusal(call, &message.refusal, err);
        } else if (message.type == PROTOCOL_JOINED) {
            (void)identity_learn(call->identity, &message.welcome);
            return STATUS_OK;
        }
    }
}

static enum status try_next(struct call *call, struct error *err)
{
    redial_take(&call->redial, call->identity);
    struct uplink_call dial = {
        .target = call->redial.target,
        .identity = call->identity,
        .settings = call->settings,
        .has_pin = call->identity->socket[0] == '\0',
        .connect_ms = CONNECT_MS,
        .handshake_ms = HANDSHAKE_MS,
    };
    enum status status = uplink_dial(&call->uplink, &dial, err);
    if (status == STATUS_OK)
        status = converse(call, err);
    if (status == STATUS_FORBIDDEN)
        (void)error_set(err, status,
                        "the node does not have the token's cluster key; the token is of another cluster, "
                        "or older than a rotation, or a proxy breaks TLS open");
    return status;
}

/* BUSY, else FORBIDDEN, if any node has answered so. */
static enum status try_all(struct call *call, struct error *err)
{
    enum status result = STATUS_IO;
    buffer_clear(&call->failures);
    do {
        enum status status = try_next(call, err);
        if (status == STATUS_OK || status == STATUS_UNAUTHENTICATED)
            return status;
        buffer_appendf(&call->failures, "  %s: %s\n", call->redial.target, err->message);
        if (status == STATUS_BUSY || (status == STATUS_FORBIDDEN && result != STATUS_BUSY))
            result = status;
    } while (!redial_pass_is_over(&call->redial));
    return result;
}

static int conclude(const struct call *call, enum status status, const struct error *err)
{
    if (status == STATUS_OK)
        return AGENT_EXIT_OK;
    if (status == STATUS_UNAUTHENTICATED)
        return complain(AGENT_EXIT_REFUSED, "cannot join as %s: %s", call->hello.name, err->message);
    int code = complain(status == STATUS_FORBIDDEN ? AGENT_EXIT_REFUSED : AGENT_EXIT_UNREACHABLE, "cannot join:");
    (void)fwrite(call->failures.data, 1, call->failures.size, stderr);
    return code;
}

static void call_init(struct call *call, struct identity *identity, const struct settings *settings)
{
    uint64_t seed;
    *call = (struct call){.identity = identity, .settings = settings, .hello.level = PROTOCOL_LEVEL};
    random_bytes_secure(&seed, sizeof seed);
    redial_init(&call->redial, seed);
    uplink_init(&call->uplink);
    buffer_init(&call->failures, SETTINGS_SIZE_MAX);
    TEXT_COPY(call->hello.name, identity->name);
    memcpy(call->hello.machine, identity->machine_digest, sizeof call->hello.machine);
    facts_collect(settings, false, &call->hello.facts);
}

static void call_deinit(struct call *call)
{
    uplink_deinit(&call->uplink);
    buffer_deinit(&call->failures);
    explicit_bzero(call->hello.secret, sizeof call->hello.secret);
}

bool join_call_is_member(const struct identity *identity, const struct settings *settings)
{
    struct identity copy = *identity;
    struct call call;
    struct error err;
    call_init(&call, &copy, settings);
    const bool is_member = try_all(&call, &err) == STATUS_OK;
    call_deinit(&call);
    explicit_bzero(copy.seed, sizeof copy.seed);
    return is_member;
}

int join_call(struct identity *identity, const struct settings *settings, const uint8_t secret[PROTOCOL_SECRET_SIZE],
              bool *ret_proxied)
{
    struct call call;
    struct error err;
    call_init(&call, identity, settings);
    memcpy(call.hello.secret, secret, PROTOCOL_SECRET_SIZE);
    int64_t deadline_ms = clock_boot_ms() + JOIN_PATIENCE_MS;
    enum status status;
    while ((status = try_all(&call, &err)) == STATUS_BUSY && clock_boot_ms() < deadline_ms)
        (void)clock_poll(NULL, 0, redial_after_failure(&call.redial, URGENCY_OPEN));
    *ret_proxied = settings_proxy_for(settings, call.redial.target)[0] != '\0';
    int code = conclude(&call, status, &err);
    call_deinit(&call);
    return code;
}
