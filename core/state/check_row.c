/* Whether a row is valid for its table and key. For tables that others wrote: snapshots, `chronos store check`. */
#include <string.h>

#include "state/copies/keys_internal.h"
#include "state/calls/rows_internal.h"
#include "state/deadlines/deadlines.h"
#include "state/hosts/keys_internal.h"
#include "state/health/alerts.h"
#include "state/audit/rows.h"
#include "state/state_internal.h"
#include "state/trends/row.h"
#include "state/inventory/keys_internal.h"
#include "state/unusual/rows_internal.h"

static enum status wrong_key(struct bytes key, size_t expected, struct error *err)
{
    return error_set(err, STATUS_CORRUPT, "the key has %zu bytes instead of %zu", key.size, expected);
}

static enum status check_key_size(struct bytes key, size_t expected, struct error *err)
{
    return key.size == expected ? STATUS_OK : wrong_key(key, expected, err);
}

static enum status check_jobs(struct bytes key, struct bytes row, struct error *err)
{
    struct job_row job;
    enum status status = check_key_size(key, ID_SIZE, err);
    return status ? status : job_row_decode(row, &job, err);
}

static enum status check_names(struct bytes key, struct bytes row, struct error *err)
{
    if (key.size > JOB_NAME_MAX)
        return error_set(err, STATUS_CORRUPT, "the name has %zu bytes; at most %d are possible", key.size,
                         JOB_NAME_MAX);
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, "names", err);
    (void)take_id(&r); /* any id */
    return status ? status : row_close(&r, "names", err);
}

static enum status check_sched(struct bytes key, struct bytes row, struct error *err)
{
    struct job_spec spec;
    enum status status = check_key_size(key, SERIAL_KEY_SIZE, err);
    return status ? status : job_spec_decode(load_be64(key.data), row, &spec, err);
}

static enum status check_marks(struct bytes key, struct bytes row, struct error *err)
{
    struct job_marks marks;
    enum status status = check_key_size(key, SERIAL_KEY_SIZE, err);
    return status ? status : job_marks_decode(row, &marks, err);
}

static enum status check_open(struct bytes key, struct bytes row, struct error *err)
{
    struct id execution;
    struct open_run run;
    enum status status = check_key_size(key, sizeof execution.bytes, err);
    if (status)
        return status;
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    return open_run_decode(&execution, row, &run, err);
}

static enum status check_open_by_job(struct bytes key, struct bytes row, struct error *err)
{
    enum status status = check_key_size(key, OPEN_BY_JOB_KEY_SIZE, err);
    if (status)
        return status;
    struct reader r = reader_of(row.data, row.size);
    status = row_open(&r, "open_by_job", err);
    (void)take_u32(&r); /* any version */
    return status ? status : row_close(&r, "open_by_job", err);
}

static enum status check_executions(struct bytes key, struct bytes row, struct error *err)
{
    struct execution_row execution;
    enum status status = check_key_size(key, ID_SIZE, err);
    return status ? status : execution_row_decode(row, &execution, err);
}

static enum status check_failed(struct bytes key, struct bytes row, struct error *err)
{
    enum status status = check_key_size(key, ID_SIZE, err);
    if (status)
        return status;
    struct reader r = reader_of(row.data, row.size);
    status = row_open(&r, "failed", err);
    (void)take_enum(&r, RUN_STATUS_COUNT);
    (void)take_u64(&r); /* any serial */
    return status ? status : row_close(&r, "failed", err);
}

static enum status check_ranges(struct bytes key, struct bytes row, struct error *err)
{
    struct dropped_range range;
    return dropped_range_decode(key, row, &range, err);
}

static enum status check_versions(struct bytes key, struct bytes row, struct error *err)
{
    struct job_row job;
    enum status status = check_key_size(key, VERSION_KEY_SIZE, err);
    if (!status)
        status = job_row_decode(row, &job, err);
    if (!status && memcmp(version_key(job.serial, job.version).bytes, key.data, VERSION_KEY_SIZE) != 0)
        return error_set(err, STATUS_CORRUPT, "it holds version %u of job %llu", (unsigned)job.version,
                         (unsigned long long)job.serial);
    return status;
}

static enum status check_nodes(struct bytes key, struct bytes row, struct error *err)
{
    struct node_row node;
    enum status status = node_row_decode(row, &node, err);
    if (!status && (strlen(node.name) != key.size || memcmp(node.name, key.data, key.size) != 0))
        return error_set(err, STATUS_CORRUPT, "it holds the node \"%s\"", node.name);
    return status;
}

static enum status check_idempotency(struct bytes key, struct bytes row, struct error *err)
{
    struct idempotency_row item;
    enum status status = check_key_size(key, IDEMPOTENCY_DIGEST_SIZE, err);
    return status ? status : idempotency_row_decode(row, &item, err);
}

static enum status check_idempotency_by_time(struct bytes key, struct bytes row, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    int64_t created_ms;
    enum status status = idempotency_time_of(key, &created_ms, err);
    if (!status)
        status = row_open(&r, "idempotency_by_time", err);
    return status ? status : row_close(&r, "idempotency_by_time", err);
}

static enum status check_idempotency_counts(struct bytes key, struct bytes row, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    const uint8_t *size = key.data;
    if (key.size == 0 || key.size > PRINCIPAL_KEY_MAX || key.size != 1u + *size)
        return error_set(err, STATUS_CORRUPT, "the key is not a principal");
    enum status status = row_open(&r, "idempotency_counts", err);
    if (!status && take_u32(&r) == 0)
        r.failed = true; /* the row would have been deleted */
    return status ? status : row_close(&r, "idempotency_counts", err);
}

static enum status check_resources(struct bytes key, struct bytes row, struct error *err)
{
    struct resource_row resource;
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    if (!resource_key_read(key, &kind, name))
        return error_set(err, STATUS_CORRUPT, "the key names no resource");
    return resource_row_decode(row, &resource, err);
}

static enum status check_tallies(struct bytes key, struct bytes row, struct error *err)
{
    struct job_tally tally;
    enum status status = check_key_size(key, SERIAL_KEY_SIZE, err);
    return status ? status : job_tally_decode(row, &tally, err);
}

static enum status check_links(struct bytes key, struct bytes row, struct error *err)
{
    struct link_row link;
    uint8_t kind = *(const uint8_t *)key.data;
    const bool joins_jobs = kind == LINK_PARENT || kind == LINK_CHILD;
    if (key.size < 2 || key.size > LINK_KEY_MAX || kind < LINK_PARENT || kind >= LINK_KIND_END ||
        (joins_jobs && key.size != 1 + 2 * SERIAL_KEY_SIZE))
        return error_set(err, STATUS_CORRUPT, "the key is not a link");
    return kind >= LINK_DEADLINE ? deadline_check_row(key, row, err) : link_row_decode(row, &link, err);
}

static enum status check_events(struct bytes key, struct bytes row, struct error *err)
{
    struct event_row event;
    enum status status = check_key_size(key, sizeof(struct event_key), err);
    return status ? status : event_row_decode(row, &event, err);
}

static enum status check_holders(struct bytes key, struct bytes row, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    if (key.size <= ID_SIZE + 1 || key.size > HOLDER_KEY_MAX ||
        ((const char *)key.data)[key.size - ID_SIZE - 1] != '\0')
        return error_set(err, STATUS_CORRUPT, "the key names no lock and run");
    enum status status = row_open(&r, "holders", err);
    return status ? status : row_close(&r, "holders", err);
}

static enum status check_backfills(struct bytes key, struct bytes row, struct error *err)
{
    struct backfill_row backfill;
    enum status status = check_key_size(key, BACKFILL_KEY_SIZE, err);
    return status ? status : backfill_row_decode(row, &backfill, err);
}

static enum status check_audit(struct bytes key, struct bytes row, struct error *err)
{
    struct audit_row audit;
    enum status status = check_key_size(key, AUDIT_KEY_SIZE, err);
    return status ? status : audit_row_decode(load_be64(key.data), row, &audit, err);
}

static enum status check_strikes(struct bytes key, struct bytes row, struct error *err)
{
    struct strike_row strikes;
    char executor[STRIKE_EXECUTOR_SIZE], version[STRIKE_VERSION_SIZE];
    bool is_job = *(const uint8_t *)key.data == STRIKE_JOB && key.size == 1 + SERIAL_KEY_SIZE;
    if (!is_job && !strike_key_read(key, executor, version))
        return error_set(err, STATUS_CORRUPT, "the key names no job and no plugin");
    enum status status = strike_row_decode(row, &strikes, err);
    if (!status && (is_job ? strikes.crashes.size == 0 : strikes.jobs.size == 0))
        return error_set(err, STATUS_CORRUPT, "a row of strikes without a strike");
    return status;
}

static enum status check_health(struct bytes key, struct bytes row, struct error *err)
{
    struct health_row health;
    enum status status = check_key_size(key, SERIAL_KEY_SIZE, err);
    return status ? status : health_row_decode(row, &health, err);
}

static enum status check_rounds(struct bytes key, struct bytes row, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    struct round_row round;
    struct step_row step;
    struct values_row values;
    enum round_key_kind kind;
    struct id id;
    uint64_t serial;
    if (!round_key_read(key, &kind, &id, &serial))
        return error_set(err, STATUS_CORRUPT, "the key names no round");
    if (kind == ROUND_KEY_STEP)
        return serial == 0 ? round_row_decode(row, &round, err) : step_row_decode(row, &step, err);
    if (kind >= ROUND_KEY_PARAMS)
        return values_row_decode(row, &values, err);
    enum status status = row_open(&r, "rounds", err);
    return status ? status : row_close(&r, "rounds", err);
}

static enum status check_alerts(struct bytes key, struct bytes row, struct error *err)
{
    struct alert_row alert;
    enum status status = check_key_size(key, sizeof(struct alert_key), err);
    return status ? status : alert_row_decode(row, &alert, err);
}

static enum status check_meta(struct bytes key, struct bytes row, struct error *err)
{
    enum state_meta_row which;
    return state_check_meta_row(key, row, &which, err);
}

enum status state_check_row(enum state_table table, struct bytes key, struct bytes row, struct error *err)
{
    static enum status (*const checks[])(struct bytes, struct bytes, struct error *) = {
        [STATE_JOBS] = check_jobs,
        [STATE_NAMES] = check_names,
        [STATE_SCHED] = check_sched,
        [STATE_MARKS] = check_marks,
        [STATE_OPEN] = check_open,
        [STATE_EXECUTIONS] = check_executions,
        [STATE_FAILED] = check_failed,
        [STATE_RANGES] = check_ranges,
        [STATE_VERSIONS] = check_versions,
        [STATE_NODES] = check_nodes,
        [STATE_META] = check_meta,
        [STATE_OPEN_BY_JOB] = check_open_by_job,
        [STATE_IDEMPOTENCY] = check_idempotency,
        [STATE_IDEMPOTENCY_BY_TIME] = check_idempotency_by_time,
        [STATE_IDEMPOTENCY_COUNTS] = check_idempotency_counts,
        [STATE_RESOURCES] = check_resources,
        [STATE_TALLIES] = check_tallies,
        [STATE_LINKS] = check_links,
        [STATE_EVENTS] = check_events,
        [STATE_HOLDERS] = check_holders,
        [STATE_BACKFILLS] = check_backfills,
        [STATE_AUDIT] = check_audit,
        [STATE_STRIKES] = check_strikes,
        [STATE_HEALTH] = check_health,
        [STATE_ROUNDS] = check_rounds,
        [STATE_ALERTS] = check_alerts,
    };
    static_assert(sizeof checks / sizeof checks[0] == STATE_HOSTS, "each table has its check");
    assert(table < STATE_TABLE_COUNT);
    if (is_unusual_key(table, key))
        return unusual_check_row(key, row, err);
    if (table == STATE_CALLS)
        return calls_check_row(key, row, err);
    if (table == STATE_TRENDS && is_trend_key(key))
        return trends_check_row(key, row, err);
    if (table == STATE_INVENTORY && is_inventory_key(key))
        return inventory_check_row(key, row, err);
    if (table == STATE_COPIES)
        return copies_check_row(key, row, err);
    return table < STATE_HOSTS ? checks[table](key, row, err) : hosts_check_row(table, key, row, err);
}
