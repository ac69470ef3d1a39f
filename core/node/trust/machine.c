/* Notices that this node's machine has changed: it has another IP address, or it is a clone. A new address goes into
 * the member file only after the cluster has stored it, so a wrong guess during a network outage does not last. */
#include <stdio.h>

#include "lib/base/logging.h"
#include "node/trust/addresses.h"
#include "node/trust/trust_internal.h"
#include "replication/cluster/machines.h"

enum { ADVISE_AFTER_S = 5, CALM_LOOKS = 10 * LOOKS_A_SECOND };

/* --- the address --- */

const char *machine_configured_listener(const struct trust *trust)
{
    const struct config *config = trust->config.config;
    return config->cluster_raft.is_address_stored ? NULL : config->cluster_raft.address;
}

static bool listens_everywhere(const struct trust *trust)
{
    const char *configured = machine_configured_listener(trust);
    const char *listener = configured != NULL ? configured : trust->file.address;
    return strncmp(listener, "0.0.0.0:", strlen("0.0.0.0:")) == 0 || strncmp(listener, "[::]:", strlen("[::]:")) == 0;
}

/* Returns whether `trust->advertised` has changed. */
static bool choose_address(struct trust *trust)
{
    struct address address;
    if (trust->is_address_overridden || address_split(trust->file.advertise, &address) != NULL)
        return false;

    /* Version 0.5.0 did not record who chose the address. An address behind NAT is never the machine's own. */
    const bool is_own = addresses_is_own(&address);
    if (is_own && trust->file.address_source == ADDRESS_SOURCE_UNKNOWN) {
        trust->file.address_source = ADDRESS_SOURCE_CHOSEN;
        trust->is_unsaved = true;
    }
    if (trust->file.address_source != ADDRESS_SOURCE_CHOSEN || !listens_everywhere(trust))
        return false;
    if (!is_own)
        addresses_find_successor(&address);

    char text[NODE_ADDRESS_MAX + 1];
    addresses_format(&address, text);
    if (strcmp(text, trust->advertised) == 0)
        return false;
    LOG_INFO("this machine has a new address", LOG_STRING("from", trust->advertised), LOG_STRING("to", text));
    memcpy(trust->advertised, text, sizeof text);
    trust->leaderless_s = 0;
    return true;
}

static bool has_moved(const struct trust *trust)
{
    return !trust->is_address_overridden && strcmp(trust->advertised, trust->file.advertise) != 0;
}

static bool cluster_has_address(const struct trust *trust, const struct cluster_status *status)
{
    for (uint32_t i = 0; i < status->member_count; i++)
        if (strcmp(status->members[i].name, trust->file.name) == 0)
            return strcmp(status->members[i].address, trust->advertised) == 0;
    return true;
}

static void advise(const struct trust *trust, const struct cluster_status *status)
{
    struct address address;
    if (address_split(trust->advertised, &address) != NULL)
        return;

    if (!cluster_has_address(trust, status)) {
        char hint[NODE_NAME_MAX + NODE_ADDRESS_MAX + 128];
        (void)snprintf(hint, sizeof hint,
                       "if the other nodes have new addresses too, run on each of them: chronosctl cluster join %s %s",
                       trust->file.name, trust->advertised);
        LOG_WARN("this node has a new address, and finds no leader", LOG_HINT(hint));
    } else if (address.kind != ADDRESS_NAME && !addresses_is_own(&address)) {
        LOG_WARN(
            "this node finds no leader, and its machine lacks the address that the other nodes call",
            LOG_STRING("address", trust->advertised),
            LOG_HINT("if the address has changed, set cluster.raft.advertise to the new one, and restart the node"));
    }
}

void machine_begin(struct trust *trust)
{
    const char *configured = trust->own->cluster_raft.advertise;
    if (!trust->is_pinned || configured == NULL)
        return;

    (void)snprintf(trust->advertised, sizeof trust->advertised, "%s", configured);
    trust->is_address_overridden = strcmp(configured, trust->file.advertise) != 0;
    (void)choose_address(trust);
}

const char *trust_first_address(const struct trust *trust)
{
    return trust->advertised[0] != '\0' ? trust->advertised : trust->config.config->cluster_raft.advertise;
}

const char *trust_given_address(const struct trust *trust)
{
    const bool is_chosen = !trust->is_address_overridden && trust->file.address_source == ADDRESS_SOURCE_CHOSEN;
    /* The stored address of a clone belongs to the original. */
    const bool is_copied = !trust->is_address_overridden && trust->file.is_clone;
    return is_chosen || is_copied ? NULL : trust->config.config->cluster_raft.advertise;
}

/* --- a clone --- */

void machine_become_clone(struct trust *trust)
{
    cluster_become_clone(trust->cluster);
    LOG_ERROR("this machine is a clone of a member, so the cluster refuses it", LOG_STRING("node_id", trust->file.name),
              LOG_HINT("to make it a new member, " REJOIN_ADVICE));
}

/* --- each second --- */

void machine_look(struct trust *trust, const struct cluster_status *status)
{
    if (trust->file.is_clone)
        return;

    /* The mark is durable, because the clone would otherwise take over when the original restarts. */
    if (!status->is_ready && cluster_is_refused_as_clone(trust->cluster)) {
        trust->file.is_clone = true;
        trust_save(trust);
        machine_become_clone(trust);
        return;
    }

    const bool is_due = !status->is_ready || trust->looks % CALM_LOOKS == 0;
    if (is_due && choose_address(trust))
        cluster_move(trust->cluster, trust->advertised);

    const bool is_settled = status->is_ready && status->commit_index == status->last_index;
    const bool is_confirmed = is_settled && has_moved(trust) && cluster_has_address(trust, status);
    if (is_confirmed) {
        memcpy(trust->file.advertise, trust->advertised, sizeof trust->advertised);
        trust_save(trust);
    }

    trust->leaderless_s = status->is_ready ? 0 : trust->leaderless_s + 1;
    if (trust->leaderless_s == ADVISE_AFTER_S && !status->is_removed)
        advise(trust, status);
}
