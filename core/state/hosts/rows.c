#include "state/hosts/rows.h"

#include "state/rows/record_internal.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field host_fields[] = {
    STRING(1, host_row, name),
    TEXTS(2, host_row, tags),
    TEXTS(3, host_row, scopes),
    INT(4, host_row, version),
    INT(5, host_row, joined_ms),
    ID(6, host_row, public_key),
    ID(7, host_row, machine),
    STRING(8, host_row, token),
    INT(9, host_row, is_ephemeral),
    INT(10, host_row, is_draining),
    INT(11, host_row, awaits_replacement),
    INT(12, host_row, is_up),
    INT(13, host_row, since_ms),
    STRING(14, host_row, node),
    INT(15, host_row, session),
    INT(16, host_row, link),
    ID(17, host_row, incarnation),
    STRING(18, host_row, address),
    STRING(19, host_row, facts.system),
    STRING(20, host_row, facts.architecture),
    STRING(21, host_row, facts.version),
    INT(22, host_row, facts.feature_level),
    INT(23, host_row, facts.is_paused),
    TEXTS(24, host_row, facts.executors),
    TEXTS(25, host_row, facts.users),
    INT(26, host_row, is_away),
    INT(27, host_row, sent_until_ms),
    INT(28, host_row, grace_ms),
    INT(40, host_row, cut_off_ms),
    INT(41, host_row, cut_off_link),
    INT(50, host_row, facts.skew_ms),
    INT(55, host_row, facts.restore_ms),
    INT(56, host_row, drained_ms),
    TEXTS(60, host_row, facts.units),
    INT(70, host_row, facts.is_booting),
    INT(71, host_row, facts.syncs_journal),
    BYTES(90, host_row, clone_boots),
    INT(91, host_row, facts.exposes_data),
};
static const struct member_field token_fields[] = {
    STRING(1, host_token, name),     ID(2, host_token, digest),        TEXTS(3, host_token, names),
    TEXTS(4, host_token, tags),      TEXTS(5, host_token, scopes),     INT(6, host_token, uses),
    INT(7, host_token, expires_ms),  INT(8, host_token, is_ephemeral), INT(9, host_token, replaces),
    INT(10, host_token, used),       INT(11, host_token, created_ms),  STRING(12, host_token, created_by),
    INT(13, host_token, is_revoked),
};
static const struct member_field key_fields[] = {
    INT(1, cluster_key_row, version),
    ID(2, cluster_key_row, current.public_key),
    BYTES(3, cluster_key_row, current.secret),
    BYTES(4, cluster_key_row, current.sealed_with),
    INT(5, cluster_key_row, current.created_ms),
    ID(6, cluster_key_row, previous.public_key),
    BYTES(7, cluster_key_row, previous.secret),
    BYTES(8, cluster_key_row, previous.sealed_with),
    INT(9, cluster_key_row, previous.created_ms),
    ID(10, cluster_key_row, next.public_key),
    BYTES(11, cluster_key_row, next.secret),
    BYTES(12, cluster_key_row, next.sealed_with),
    INT(13, cluster_key_row, next.created_ms),
    INT(14, cluster_key_row, rotated_ms),
};
static const struct member_field census_fields[] = {
    INT(1, host_census, newest),    INT(2, host_census, hosts),    INT(3, host_census, lost),
    INT(6, host_census, open_runs), INT(7, host_census, visit_ms), INT(8, host_census, survey_ms),
    INT(9, host_census, told_ms),   INT(10, host_census, turn),    INT(11, host_census, settle_ms),
};

static void take_host_key(const struct row_key *key, void *row)
{
    ((struct host_row *)row)->serial = (uint32_t)key_number(key, 0);
}

static bool host_is_possible(const void *row)
{
    return ((const struct host_row *)row)->name[0] != '\0';
}

bool host_has_clone_boot(const struct host_row *host, const void *boot)
{
    const uint8_t *boots = host->clone_boots.data;
    for (size_t at = 0; at + INCARNATION_BOOT_SIZE <= host->clone_boots.size; at += INCARNATION_BOOT_SIZE)
        if (memcmp(boots + at, boot, INCARNATION_BOOT_SIZE) == 0)
            return true;
    return false;
}

enum reason host_obstacle(const struct host_row *host)
{
    if (host->is_draining)
        return REASON_HOST_DRAINING;
    if (!host->is_up || host->is_away || host->awaits_replacement)
        return REASON_HOST_ABSENT;
    return host->facts.is_paused ? REASON_HOST_PAUSED : REASON_NONE;
}

bool host_token_has_ended(const struct host_token *token, int64_t now_ms)
{
    return token->is_revoked || (token->expires_ms != 0 && now_ms >= token->expires_ms) ||
           (token->uses != 0 && token->used >= token->uses);
}

static bool census_is_possible(const void *row)
{
    const struct host_census *census = row;
    return census->newest >= 0 && census->newest <= UINT32_MAX;
}

#define addresses_write text_row_write
static enum status addresses_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    if (bytes.size > 1 && ((const char *)bytes.data)[bytes.size - 1] != '\0')
        return error_set(err, STATUS_CORRUPT, "the addresses of a node are damaged");
    return text_row_read(key, bytes, ret, err);
}

/* --- tables --- */

/* Key: serial of a host. */
const struct row_table hosts_table = {
    .name = "hosts",
    .store = STATE_HOSTS,
    .key = {KEY_U32},
    ROW_FIELDS(host_row, host_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT, "HOSTS_MAX", NULL},
    .take_key = take_host_key,
    .is_possible = host_is_possible,
};

const struct row_table host_census_table = {
    .name = "host_census",
    .store = STATE_FLEET,
    .key = {KEY_KIND(1)},
    ROW_FIELDS(host_census, census_fields),
    .limit = {LIMIT_COUNT, "one row", NULL},
    .is_possible = census_is_possible,
};

/* Key: name. Row: the serial of the host. */
const struct row_table host_names_table = {
    .name = "host_names",
    .store = STATE_FLEET,
    .key = {KEY_KIND(2), KEY_NAME(0, HOST_NAME_BYTES_MAX)},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its host", &hosts_table},
};

/* Key: public key. Row: the serial of the host. */
const struct row_table host_keys_table = {
    .name = "host_keys",
    .store = STATE_FLEET,
    .key = {KEY_KIND(3), KEY_FIXED(HOST_KEY_SIZE)},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its host", &hosts_table},
};

/* Key: digest of the secret. */
const struct row_table host_tokens_table = {
    .name = "host_tokens",
    .store = STATE_FLEET,
    .key = {KEY_KIND(4), KEY_FIXED(HOST_DIGEST_SIZE)},
    ROW_FIELDS(host_token, token_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT, "HOST_TOKENS_MAX", NULL},
};

const struct row_table cluster_key_table = {
    .name = "cluster_key",
    .store = STATE_FLEET,
    .key = {KEY_KIND(5)},
    ROW_FIELDS(cluster_key_row, key_fields),
    .limit = {LIMIT_COUNT, "one row", NULL},
};

/* Key: name of a node. Row: texts. */
const struct row_table node_addresses_table = {
    .name = "node_addresses",
    .store = STATE_FLEET,
    .key = {KEY_KIND(6), KEY_NAME(0, NODE_NAME_MAX)},
    ROW_CODEC(struct bytes, addresses),
    .limit = {LIMIT_OWNER, "its node", &nodes_table},
};
