/* Keeps the roster in step with the members: the leader revokes the keys of nodes that have left, and each node rotates
 * its own key. Each step follows from the roster and the member file alone, so a crash loses nothing. */
#include "exec/agent_protocol/keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "node/trust/trust_internal.h"
#include "replication/cluster/node.h"
#include "state/nodes/roster.h"
#include "state/tables.h"

enum {
    /* A removed node learns of its removal only when it calls an election, after at most two timeouts. */
    FAREWELL_ELECTION_TIMEOUTS = 3,
    /* After a restore, the nodes of the old cluster may come back for so long. */
    ABSENT_MS = 7 * 24 * 3600 * 1000,
    /* The transport replaces all links in this time, so that revoking the old key closes none. */
    RENEWAL_LOOKS = 2 * LOOKS_A_SECOND,
};

enum status public_key_of(const uint8_t seed[TLS_KEY_SIZE], uint8_t out[TLS_KEY_SIZE], struct error *err)
{
    struct protocol_keypair pair;
    TRY(protocol_keypair_from_seed(seed, &pair, err));
    memcpy(out, pair.public_key, TLS_KEY_SIZE);
    protocol_keypair_erase(&pair);
    return STATUS_OK;
}

/* --- versions --- */

const struct roster *trust_roster(const struct trust *trust)
{
    return trust != NULL && trust->is_pinned ? &trust->file.roster : NULL;
}

static enum status read_roster(struct state_view *view, struct roster *ret, struct error *err)
{
    struct roster_row row;
    *ret = (struct roster){.version = 0};
    TRY(row_get_or_zeros(view, KEY(&roster_table), &row, err));
    if (row.version == 0)
        return STATUS_OK;
    if (!roster_decode(row.document, ret))
        return error_set(err, STATUS_CORRUPT, "the stored keys of the nodes are damaged");
    return STATUS_OK;
}

void pins_adopt(struct trust *trust, const struct roster *roster, const struct id *cluster)
{
    struct roster *known = &trust->file.roster;
    const bool is_of_cluster = roster->version > 0 && id_compare(&roster->cluster, cluster) == 0;
    const bool is_newer = id_compare(&known->cluster, cluster) != 0 || roster->version > known->version;
    if (!is_of_cluster || !is_newer)
        return;

    *known = *roster;
    trust_save(trust);
    cluster_check_pins(trust->cluster);
}

void pins_read_state(struct trust *trust)
{
    struct state_view view;
    struct error ignored; /* the next edit of the roster reports it */
    if (!trust->is_pinned)
        return;
    if (state_view_begin(cluster_state(trust->cluster), &view, &ignored) != STATUS_OK)
        return;

    struct roster roster;
    struct cluster_status status;
    const enum status read = read_roster(&view, &roster, &ignored);
    state_view_end(&view);
    cluster_status_get(trust->cluster, &status);
    if (read == STATUS_OK)
        pins_adopt(trust, &roster, &status.id);
}

enum status trust_edit_roster(const struct trust *trust, struct state_view *view, struct roster *ret, struct error *err)
{
    if (trust_roster(trust) == NULL)
        return error_set(err, STATUS_NOT_FOUND, "this cluster has no node tokens and no pinned keys");

    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    TRY(read_roster(view, ret, err));
    const int64_t version = ret->version + 1;

    /* The roster of a restored snapshot may have revoked keys and used tokens. */
    if (id_compare(&ret->cluster, &status.id) != 0) {
        *ret = trust->file.roster;
        ret->cluster = status.id;
        ret->token_count = 0;
    }
    ret->version = version;
    return STATUS_OK;
}

void trust_encode_roster(const struct roster *roster, const struct roster_news *news, struct buffer *command)
{
    auto_buffer struct buffer document = {.limit = ROSTER_SIZE_MAX};
    roster_encode(roster, &document);
    roster_put_encode(&(struct roster_row){roster->version, buffer_bytes(&document)}, news, command);
    if (document.failed != STATUS_OK)
        command->failed = document.failed;
}

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct trust *trust = arg;
    (void)token;
    (void)outcome; /* if the change is still needed, the next look or visit proposes it again */
    trust->is_proposing = false;
}

void pins_propose(struct trust *trust, const struct buffer *command)
{
    struct error ignored; /* as in on_proposed */
    if (trust->is_proposing || command->failed != STATUS_OK)
        return;

    /* As a report, so that a full disk does not prevent a revocation. */
    const enum status status = cluster_propose(trust->cluster, PROPOSE_REPORT, buffer_bytes(command),
                                               (struct waiter){on_proposed, trust, 0}, &ignored);
    trust->is_proposing = status == STATUS_OK;
}

/* --- revocation; each function returns whether it has changed the roster --- */

static bool follow_member(const struct trust *trust, struct state_view *view, struct roster *roster, struct pin *pin)
{
    if (cluster_has_member(trust->cluster, pin->name)) {
        const bool is_new = pin->until_ms != 0;
        pin->until_ms = 0;
        pin->flags &= ~(uint32_t)PIN_PENDING;
        return is_new;
    }

    const int64_t now_ms = cluster_wall_ms(trust->cluster);
    if (pin->until_ms != 0 && pin->until_ms <= now_ms) {
        LOG_INFO("revoking the key of a node that is not a member", LOG_STRING("node", pin->name));
        roster_remove(roster, pin);
        return true;
    }

    bool was_removed = false;
    struct error ignored; /* the next look tries again */
    if (state_was_removed(view, pin->name, &was_removed, &ignored) != STATUS_OK)
        return false;
    const int64_t farewell_ms = FAREWELL_ELECTION_TIMEOUTS * trust->own->cluster_raft.election_timeout_ms;
    const int64_t until_ms = now_ms + (was_removed ? farewell_ms : ABSENT_MS);
    if (pin->until_ms != 0 && pin->until_ms <= until_ms)
        return false;
    pin->until_ms = until_ms;
    return true;
}

static bool follow_members(const struct trust *trust, struct state_view *view, struct roster *roster)
{
    bool has_changed = id_compare(&roster->cluster, &trust->file.roster.cluster) != 0;
    for (uint32_t i = roster->pin_count; i > 0; i--)
        has_changed |= follow_member(trust, view, roster, &roster->pins[i - 1]);
    return has_changed;
}

/* --- rotation: announce the next key, use it once all members have stored it, then revoke the old one --- */

static bool all_have_roster(const struct trust *trust, const struct cluster_status *status)
{
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct fellow *fellow = sharing_find(trust, status->members[i].name);
        const bool has_it = fellow != NULL && fellow->roster_version >= trust->file.roster.version;
        if (!has_it && strcmp(status->members[i].name, trust->file.name) != 0)
            return false;
    }
    return true;
}

static enum status switch_key(struct trust *trust, struct error *err)
{
    struct tls_context *tls = NULL;
    TRY(tls_context_new_pinned(trust->file.next_seed, &tls, err));
    cluster_set_tls(trust->cluster, tls);

    memcpy(trust->file.seed, trust->file.next_seed, TLS_KEY_SIZE);
    trust->switched_look = trust->looks;
    trust_save(trust);
    LOG_INFO("this node uses a new key for its links");
    return STATUS_OK;
}

/* BUSY: the pin stays as it is for now. */
static enum status rotate(struct trust *trust, const struct cluster_status *status, struct pin *pin, struct error *err)
{
    uint8_t key[TLS_KEY_SIZE], next_key[TLS_KEY_SIZE];
    TRY(public_key_of(trust->file.seed, key, err));
    TRY(public_key_of(trust->file.next_seed, next_key, err));

    /* The key is new, because somebody may have a copy of the whole member file. */
    if ((pin->flags & PIN_HAS_NEXT_KEY) == 0 || memcmp(pin->next_key, next_key, sizeof key) != 0) {
        random_bytes_secure(trust->file.next_seed, TLS_KEY_SIZE);
        TRY(trust_write(trust, err));
        TRY(public_key_of(trust->file.next_seed, pin->next_key, err));
        pin->flags |= PIN_HAS_NEXT_KEY;
        return STATUS_OK;
    }

    if (memcmp(key, next_key, sizeof key) != 0) {
        if (all_have_roster(trust, status))
            TRY(switch_key(trust, err));
        return STATUS_BUSY;
    }
    if (trust->is_unsaved || trust->looks < trust->switched_look + RENEWAL_LOOKS)
        return STATUS_BUSY;

    memcpy(pin->key, key, sizeof key);
    pin->flags &= ~(uint32_t)(PIN_ROTATES | PIN_HAS_NEXT_KEY);
    return STATUS_OK;
}

static enum status build_step(struct trust *trust, const struct cluster_status *status, struct state_view *view,
                              struct buffer *command, struct error *err)
{
    struct roster roster = {.version = 0};
    TRY(trust_edit_roster(trust, view, &roster, err));
    const bool is_state_behind =
        id_compare(&roster.cluster, &trust->file.roster.cluster) == 0 && roster.version <= trust->file.roster.version;
    if (is_state_behind)
        return STATUS_BUSY;

    const bool has_changed = status->is_leader && follow_members(trust, view, &roster);
    if (!has_changed) {
        struct pin *own = roster_find(&roster, trust->file.name);
        if (own == NULL || (own->flags & PIN_ROTATES) == 0)
            return STATUS_BUSY;
        TRY(rotate(trust, status, own, err));
    }
    trust_encode_roster(&roster, NO_ROSTER_NEWS, command);
    return STATUS_OK;
}

void pins_look(struct trust *trust, const struct cluster_status *status)
{
    if (trust->file.peers[0] != '\0' && cluster_has_member(trust->cluster, trust->file.name)) {
        trust->file.peers[0] = '\0'; /* the log names the members */
        trust_save(trust);
    }
    if (trust->is_proposing)
        return;

    struct state_view view;
    struct error ignored; /* the next look tries again */
    if (state_view_begin(cluster_state(trust->cluster), &view, &ignored) != STATUS_OK)
        return;
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    const enum status built = build_step(trust, status, &view, &command, &ignored);
    state_view_end(&view);
    if (built == STATUS_OK)
        pins_propose(trust, &command);
}
