/* Whether a row about hosts is valid, and which other row it needs. */
#include <string.h>

#include "state/results/rows_internal.h"

static enum status expect(bool is_valid, struct error *err)
{
    return is_valid ? STATUS_OK : error_set(err, STATUS_CORRUPT, "the key or the row has an impossible size or value");
}

static bool has_format(struct bytes row)
{
    return row.size > 1 && *(const uint8_t *)row.data == ROW_FORMAT;
}

static enum status check_fleet(struct bytes key, struct bytes row, struct error *err)
{
    static const uint8_t sizes[FLEET_KIND_END] = {
        [FLEET_CENSUS] = 1,       [FLEET_KEY] = 33,     [FLEET_TOKEN] = 33,  [FLEET_CLUSTER_KEY] = 1,
        [FLEET_JOB] = 9,          [FLEET_LANE] = 29,    [FLEET_VISIT] = 13,  [FLEET_SELECTING] = 25,
        [FLEET_WANTS_PLACE] = 25, [FLEET_DUE] = 17,     [FLEET_ROUND] = 17,  [FLEET_SINGLE] = 21,
        [FLEET_HEALTH] = 13,      [FLEET_LEDGER] = 13,  [FLEET_BEHIND] = 13, [FLEET_RECHECK] = 13,
        [FLEET_BACKLOG] = 9,      [FLEET_DUE_RUN] = 25, [FLEET_LATE] = 25};
    const uint8_t kind = key.size > 0 ? *(const uint8_t *)key.data : 0;
    union {
        struct host_census census;
        struct host_token token;
        struct cluster_key_row key;
        struct fleet_job job;
        struct host_health health;
        struct ledger ledger;
        struct backlog backlog;
        uint32_t number;
    } read;
    if (kind == FLEET_ADDRESSES)
        return expect(
            key.size <= 1 + NODE_NAME_MAX && has_format(row) && ((const char *)row.data)[row.size - 1] == '\0', err);
    if (kind >= FLEET_KIND_END || kind == 0 ||
        (kind == FLEET_NAME ? key.size > 1 + HOST_NAME_BYTES_MAX : key.size != sizes[kind]))
        return expect(false, err);
    switch (kind) {
    case FLEET_CENSUS:
        return host_census_decode(row, &read.census, err);
    case FLEET_TOKEN:
        return host_token_decode(row, &read.token, err);
    case FLEET_CLUSTER_KEY:
        return cluster_key_row_decode(row, &read.key, err);
    case FLEET_JOB:
        return fleet_job_decode(row, &read.job, err);
    case FLEET_HEALTH:
        return host_health_decode(row, &read.health, err);
    case FLEET_LEDGER:
        return ledger_decode(row, &read.ledger, err);
    case FLEET_BACKLOG:
        return backlog_decode(row, &read.backlog, err);
    case FLEET_RECHECK:
        return expect(row.size == RECHECK_ROW_SIZE && has_format(row), err);
    case FLEET_VISIT:
        return expect(row.size == VISIT_ROW_SIZE && has_format(row), err);
    default:
        return number_row_decode(row, &read.number, err);
    }
}

static enum status check_packed(struct bytes row, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, "rollouts", err);
    while (!r.failed && r.at < r.end)
        (void)take_packed_range(&r); /* any hosts */
    return status ? status : row_close(&r, "rollouts", err);
}

static enum status check_part(const struct id *execution, struct bytes key, struct bytes row, struct error *err)
{
    static const uint8_t sizes[PART_END] = {
        [PART_TIMER] = 12, [PART_READY] = 12, [PART_DIGEST] = 8, [PART_COUNT] = 4, [PART_GROUP] = 4, [PART_PACKED] = 4};
    const uint8_t part = ((const uint8_t *)key.data)[ID_SIZE];
    union {
        struct rollout_row head;
        struct job_spec plan;
        struct open_run run;
        struct output_group group;
        uint32_t number;
    } read;
    if (part == 0 || part >= PART_END || key.size != ID_SIZE + 1u + sizes[part])
        return expect(false, err);
    switch (part) {
    case PART_HEAD:
        return rollout_row_decode(row, &read.head, err);
    case PART_PLAN:
        return job_spec_decode(0, row, &read.plan, err);
    case PART_RUN:
        return open_run_decode(execution, row, &read.run, err);
    case PART_GROUP:
        return output_group_decode(row, &read.group, err);
    case PART_PACKED:
        return check_packed(row, err);
    default:
        return number_row_decode(row, &read.number, err);
    }
}

static struct id id_at(const void *at)
{
    struct id id;
    memcpy(id.bytes, at, ID_SIZE);
    return id;
}

enum status hosts_check_row(enum state_table table, struct bytes key, struct bytes row, struct error *err)
{
    struct host_row host;
    struct host_run run;
    if (table == STATE_FLEET)
        return check_fleet(key, row, err);
    if (table == STATE_HOSTS)
        return key.size == 4 ? host_row_decode(0, row, &host, err) : expect(false, err);
    if (key.size <= ID_SIZE)
        return expect(false, err);
    const struct id execution = id_at(key.data);
    if (table == STATE_ROLLOUTS)
        return check_part(&execution, key, row, err);
    return key.size == ID_SIZE + 4 ? host_run_decode(&execution, 0, row, &run, err) : expect(false, err);
}

static bool index_needs(struct bytes key, struct bytes row, enum state_table *ret_table, struct fleet_key *ret_key)
{
    const uint8_t *at = key.data;
    if (*at == FLEET_NAME || *at == FLEET_KEY) {
        *ret_table = STATE_HOSTS;
        *ret_key = host_key(load_le32((const uint8_t *)row.data + 1));
        return true;
    }
    if (*at >= FLEET_HEALTH && *at <= FLEET_BACKLOG) {
        *ret_table = STATE_SCHED;
        ret_key->size = 0;
        key_add_bytes(ret_key, at + 1, SERIAL_KEY_SIZE);
        return true;
    }
    if (*at < FLEET_LANE || *at == FLEET_VISIT)
        return false;
    const struct id execution = id_at(at + key.size - ID_SIZE);
    const bool has_host = *at == FLEET_LANE || *at == FLEET_SINGLE;
    *ret_table = has_host ? STATE_HOST_RUNS : STATE_ROLLOUTS;
    *ret_key =
        has_host ? host_run_key(&execution, (uint32_t)key_number(at + 1, 4)) : part_key(&execution, PART_HEAD, 0);
    return true;
}

bool hosts_row_needs(enum state_table table, struct bytes key, struct bytes row, enum state_table *ret_table,
                     struct fleet_key *ret_key)
{
    struct host_row host;
    struct rollout_row head;
    struct error ignored; /* the row is valid */
    if (table == STATE_FLEET)
        return index_needs(key, row, ret_table, ret_key);
    if (table == STATE_HOSTS) {
        if (host_row_decode(0, row, &host, &ignored))
            return false;
        *ret_table = STATE_FLEET;
        *ret_key = fleet_key(FLEET_NAME, host.name, strlen(host.name));
        return true;
    }
    const struct id execution = id_at(key.data);
    const uint8_t *part = (const uint8_t *)key.data + ID_SIZE;
    *ret_table = STATE_ROLLOUTS;
    *ret_key = part_key(&execution, PART_HEAD, 0);
    if (table == STATE_ROLLOUTS && (*part == PART_TIMER || *part == PART_READY)) {
        *ret_table = STATE_HOST_RUNS;
        *ret_key = host_run_key(&execution, (uint32_t)key_number(part + 9, 4));
    }
    if (table != STATE_ROLLOUTS || *part != PART_HEAD || rollout_row_decode(row, &head, &ignored))
        return true;
    *ret_table = head.has_ended ? STATE_EXECUTIONS : STATE_OPEN;
    ret_key->size = ID_SIZE;
    return !head.is_deleted;
}
