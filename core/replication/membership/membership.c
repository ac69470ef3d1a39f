#include "replication/membership/membership.h"

#include <stdlib.h>

#include "lib/base/clock.h"
#include "replication/membership/membership_internal.h"

uint64_t membership_now_ns(const struct membership *membership)
{
    return clock_read_monotonic_ns(membership->config.clock);
}

int64_t membership_now_ms(const struct membership *membership)
{
    return (int64_t)(membership_now_ns(membership) / 1000000);
}

enum status membership_open(const struct membership_config *config, struct membership **ret, struct error *err)
{
    struct membership *membership = calloc(1, sizeof *membership);
    if (membership == NULL)
        return error_no_memory(err);
    membership->config = *config;
    origin_follow(membership, false);
    peers_describe_self(membership);
    membership_read_state(membership);
    *ret = membership;
    return STATUS_OK;
}

void membership_free(struct membership *membership)
{
    free(membership);
}

void membership_begin(struct membership *membership)
{
    searching_begin(membership);
    founding_begin(membership);
    membership_follow(membership);
}

void membership_led(struct membership *membership, bool is_led)
{
    searching_follow(membership, is_led);
    origin_follow(membership, is_led);
}

bool membership_is_held(const struct membership *membership)
{
    return membership->origin.is_held;
}

void membership_replaced(struct membership *membership)
{
    membership_read_state(membership);
    peers_note_origin(membership);
    if (membership->transport != NULL)
        transport_set_self(membership->transport, &membership->self);
}

void membership_look(struct membership *membership)
{
    admission_look(membership);
    membership_raise_level(membership);
    voters_look(membership);
}

bool membership_may_campaign(const struct membership *membership)
{
    return !origin_is_superseded(membership) && !searching_delays_election(membership);
}

bool membership_expire(struct membership *membership, uint64_t now_ns)
{
    bool waits = removal_expire(membership, now_ns);
    return invitation_expire(membership, now_ns) || waits;
}

void membership_abandon(struct membership *membership)
{
    static const char stopping[] = "this node is shutting down; whether it was done is not known";
    removal_abandon(membership, stopping);
    invitation_abandon(membership, stopping);
}
