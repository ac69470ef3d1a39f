#include "state/hosts/rows.h"

#include "state/rows/record_internal.h"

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
    INT(9, host_census, told_ms),   INT(10, host_census, turn),
};

void host_row_encode(const struct host_row *row, struct buffer *out)
{
    put_fields_row(out, row, host_fields, COUNT(host_fields));
}

enum status host_row_decode(uint32_t serial, struct bytes row, struct host_row *ret, struct error *err)
{
    struct host_row read = {.serial = serial};
    enum status status = take_fields_row(row, "hosts", &read, host_fields, COUNT(host_fields), err);
    if (!status && read.name[0] == '\0')
        return error_set(err, STATUS_CORRUPT, "a row of hosts has no name");
    if (!status)
        *ret = read;
    return status;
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

void host_token_encode(const struct host_token *token, struct buffer *out)
{
    put_fields_row(out, token, token_fields, COUNT(token_fields));
}

enum status host_token_decode(struct bytes row, struct host_token *ret, struct error *err)
{
    struct host_token read = {.uses = 0};
    enum status status = take_fields_row(row, "fleet", &read, token_fields, COUNT(token_fields), err);
    if (!status)
        *ret = read;
    return status;
}

void cluster_key_row_encode(const struct cluster_key_row *row, struct buffer *out)
{
    put_fields_row(out, row, key_fields, COUNT(key_fields));
}

enum status cluster_key_row_decode(struct bytes row, struct cluster_key_row *ret, struct error *err)
{
    struct cluster_key_row read = {.version = 0};
    enum status status = take_fields_row(row, "fleet", &read, key_fields, COUNT(key_fields), err);
    if (!status)
        *ret = read;
    return status;
}

void host_census_encode(const struct host_census *census, struct buffer *out)
{
    put_fields_row(out, census, census_fields, COUNT(census_fields));
}

enum status host_census_decode(struct bytes row, struct host_census *ret, struct error *err)
{
    struct host_census read = {.newest = 0};
    enum status status = take_fields_row(row, "fleet", &read, census_fields, COUNT(census_fields), err);
    if (!status && (read.newest < 0 || read.newest > UINT32_MAX))
        return error_set(err, STATUS_CORRUPT, "a row of fleet holds an impossible value");
    if (!status)
        *ret = read;
    return status;
}
