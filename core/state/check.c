#include "state/check.h"

#include <inttypes.h>
#include <string.h>

#include "state/calls/rows_internal.h"
#include "state/copies/keys_internal.h"
#include "state/hosts/keys_internal.h"
#include "state/audit/rows.h"
#include "state/state_internal.h"
#include "state/trends/row.h"
#include "state/inventory/keys_internal.h"

struct check {
    struct state_view walking, looking; /* two views, because a walk's own view cannot be used during the walk */
    enum state_table table;
    struct state_contents contents;
    struct state_meta meta;
    uint64_t keys_counted; /* sum of idempotency_counts over all principals */
    uint64_t trends_bytes;
    struct {
        uint64_t id; /* 0: none yet */
        char hash[AUDIT_HASH_TEXT_SIZE];
    } audit; /* the newest row that was seen */
    state_problem report;
    void *arg;
    enum status status; /* not OK: the store cannot be read */
    struct error *err;
};

static void tell(struct check *c, const char *problem)
{
    if (c->contents.problems++ < CHECK_PROBLEMS_MAX)
        c->report(c->arg, problem);
}

static void tell_row(struct check *c, struct bytes key, struct error *problem)
{
    (void)state_wrap_row(problem, c->table, key);
    tell(c, problem->message);
}

#define PROBLEM(c, key, ...)                                                                                           \
    do {                                                                                                               \
        struct error problem_;                                                                                         \
        (void)error_set(&problem_, STATUS_CORRUPT, __VA_ARGS__);                                                       \
        tell_row(c, key, &problem_);                                                                                   \
    } while (0)

/* CORRUPT: the row is damaged, which is reported when its own table is checked. Any other error ends the check. */
static enum status find(struct check *c, enum state_table table, struct bytes key, struct bytes *ret)
{
    if (c->status != STATUS_OK)
        return c->status;
    enum status status = store_get(&c->looking.txn, c->looking.state->tables[table], key, ret, c->err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND && status != STATUS_CORRUPT)
        c->status = state_wrap_row(c->err, table, key);
    return status;
}

static bool is_there(struct check *c, enum state_table table, struct bytes key)
{
    struct bytes ignored;
    return find(c, table, key, &ignored) != STATUS_NOT_FOUND;
}

/* --- references between tables; the row itself is valid --- */

static void check_job(struct check *c, struct bytes key, struct bytes row)
{
    struct job_row job;
    struct job_spec spec;
    struct bytes sched, name;
    struct error ignored; /* an invalid row is reported when its own table is checked */
    if (job_row_decode(row, &job, &ignored) != STATUS_OK)
        return;
    struct serial_key serial = serial_key(job.serial);
    if (job.serial >= c->meta.next_serial)
        PROBLEM(c, key, "its serial %" PRIu64 " was not given yet", job.serial);
    if (!is_there(c, STATE_MARKS, KEY_BYTES(serial)))
        PROBLEM(c, key, "it has no row in marks (serial %" PRIu64 ")", job.serial);
    enum status status = find(c, STATE_SCHED, KEY_BYTES(serial), &sched);
    if (status == STATUS_NOT_FOUND)
        PROBLEM(c, key, "it has no row in sched (serial %" PRIu64 ")", job.serial);
    if (status != STATUS_OK || job_spec_decode(job.serial, sched, &spec, &ignored) != STATUS_OK)
        return;
    if (memcmp(spec.id.bytes, key.data, ID_SIZE) != 0 || spec.version != job.version || spec.enabled != job.enabled)
        PROBLEM(c, key, "sched disagrees about its serial %" PRIu64, job.serial);
    status = find(c, STATE_NAMES, (struct bytes){spec.name, strlen(spec.name)}, &name);
    if (status == STATUS_NOT_FOUND ||
        (status == STATUS_OK &&
         (name.size != 1 + ID_SIZE || memcmp((const uint8_t *)name.data + 1, key.data, ID_SIZE) != 0)))
        PROBLEM(c, key, "its name \"%s\" does not lead to it", spec.name);
}

static void check_name(struct check *c, struct bytes key, struct bytes row)
{
    if (!is_there(c, STATE_JOBS, (struct bytes){(const uint8_t *)row.data + 1, ID_SIZE}))
        PROBLEM(c, key, "the job that it leads to is not there");
}

static void check_sched(struct check *c, struct bytes key, struct bytes row)
{
    struct job_spec spec;
    struct error ignored;
    if (job_spec_decode(load_be64(key.data), row, &spec, &ignored) == STATUS_OK &&
        !is_there(c, STATE_JOBS, KEY_BYTES(spec.id)))
        PROBLEM(c, key, "its job is not there");
}

static void check_marks(struct check *c, struct bytes key, struct bytes row)
{
    struct job_marks marks;
    struct error ignored;
    if (job_marks_decode(row, &marks, &ignored) == STATUS_OK && marks.deleted == is_there(c, STATE_SCHED, key))
        PROBLEM(c, key, "marks and sched do not agree on whether the job is deleted");
}

static void check_open(struct check *c, struct bytes key, struct bytes row)
{
    struct open_run run;
    struct id execution;
    struct error ignored;
    uint8_t by_job[OPEN_BY_JOB_KEY_SIZE];
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    if (open_run_decode(&execution, row, &run, &ignored) != STATUS_OK)
        return;
    struct serial_key serial = serial_key(run.serial);
    memcpy(by_job, serial.bytes, sizeof serial.bytes);
    memcpy(by_job + sizeof serial.bytes, execution.bytes, sizeof execution.bytes);
    if (!is_there(c, STATE_OPEN_BY_JOB, (struct bytes){by_job, sizeof by_job}))
        PROBLEM(c, key, "it is not listed in open_by_job (serial %" PRIu64 ")", run.serial);
    if (!is_there(c, STATE_MARKS, KEY_BYTES(serial)))
        PROBLEM(c, key, "its job has no row in marks (serial %" PRIu64 ")", run.serial);
    if (is_there(c, STATE_EXECUTIONS, key))
        PROBLEM(c, key, "it is open, and in executions as ended");
}

static void check_open_by_job(struct check *c, struct bytes key)
{
    if (!is_there(c, STATE_OPEN, (struct bytes){(const uint8_t *)key.data + SERIAL_KEY_SIZE, ID_SIZE}))
        PROBLEM(c, key, "the run that it lists is not open");
}

static void check_failed(struct check *c, struct bytes key)
{
    if (!is_there(c, STATE_EXECUTIONS, key))
        PROBLEM(c, key, "its execution is not there");
}

static void check_version(struct check *c, struct bytes key)
{
    if (!is_there(c, STATE_MARKS, (struct bytes){key.data, SERIAL_KEY_SIZE}))
        PROBLEM(c, key, "its job is not there");
}

static void check_idempotency(struct check *c, struct bytes key, struct bytes row)
{
    struct idempotency_row item;
    struct error ignored;
    uint8_t name[PRINCIPAL_KEY_MAX];
    if (idempotency_row_decode(row, &item, &ignored) != STATUS_OK)
        return;
    struct idempotency_time_key time = idempotency_time_key(item.created_ms, key.data);
    if (!is_there(c, STATE_IDEMPOTENCY_BY_TIME, KEY_BYTES(time)))
        PROBLEM(c, key, "it is not listed in idempotency_by_time");
    if (!is_there(c, STATE_IDEMPOTENCY_COUNTS, principal_key(item.principal, name)))
        PROBLEM(c, key, "its principal \"%s\" is not in idempotency_counts", item.principal);
}

static void check_idempotency_by_time(struct check *c, struct bytes key)
{
    if (!is_there(c, STATE_IDEMPOTENCY,
                  (struct bytes){(const uint8_t *)key.data + TIME_KEY_SIZE, IDEMPOTENCY_DIGEST_SIZE}))
        PROBLEM(c, key, "the row of idempotency that it lists is not there");
}

static void check_holder(struct check *c, struct bytes key)
{
    struct bytes execution = {(const uint8_t *)key.data + key.size - ID_SIZE, ID_SIZE};
    if (!is_there(c, STATE_OPEN, execution))
        PROBLEM(c, key, "the run that holds the lock is not open");
}

/* For tables whose keys begin with the serial of a job. */
static void check_owner(struct check *c, struct bytes key)
{
    if (!is_there(c, STATE_SCHED, (struct bytes){key.data, SERIAL_KEY_SIZE}))
        PROBLEM(c, key, "its job is not there");
}

/* The jobs of a round may be deleted. */
static void check_step(struct check *c, struct bytes key)
{
    enum round_key_kind kind;
    struct id round;
    uint64_t serial;
    if (!round_key_read(key, &kind, &round, &serial) || kind == ROUND_KEY_FAILURE)
        return;
    struct round_key head = round_key_step(&round, 0);
    if (!is_there(c, STATE_ROUNDS, KEY_BYTES(head)))
        PROBLEM(c, key, "its round is not there");
}

static void check_ping_key(struct check *c, struct bytes key, struct bytes row)
{
    struct link_row link;
    struct error ignored;
    struct serial_key serial;
    if (link_row_decode(row, &link, &ignored) != STATUS_OK)
        return;
    serial = serial_key((uint64_t)link.on);
    if (!is_there(c, STATE_SCHED, KEY_BYTES(serial)))
        PROBLEM(c, key, "the job that reports with it is not there");
}

/* Rows of plugins may name jobs that are deleted: these stay counted while the plugin is quarantined. */
static void check_strikes(struct check *c, struct bytes key)
{
    const uint8_t *at = key.data;
    if (*at == STRIKE_JOB && !is_there(c, STATE_SCHED, (struct bytes){at + 1, SERIAL_KEY_SIZE}))
        PROBLEM(c, key, "its job is not there");
}

/* Each row has the hash of the one before it. */
static void check_audit(struct check *c, struct bytes key, struct bytes bytes)
{
    struct audit_row row;
    struct error ignored;
    uint64_t id = load_be64(key.data), before = c->audit.id;
    if (audit_row_decode(id, bytes, &row, &ignored) != STATUS_OK)
        return;
    if (before != 0 && id != before + 1)
        PROBLEM(c, key, "rows of the audit log before it are missing");
    else if (before != 0 && !audit_follows(row.json, c->audit.hash))
        PROBLEM(c, key, "the row of the audit log before it was changed");
    c->audit.id = id;
    if (c->status == STATUS_OK)
        c->status = audit_hash(row.json, c->audit.hash, c->err);
}

/* Both directions of a dependency stand in the table. */
static void check_link(struct check *c, struct bytes key, struct bytes row)
{
    const uint8_t *at = key.data;
    if (*at == LINK_PING)
        check_ping_key(c, key, row);
    if (*at == LINK_APPROVAL && !is_there(c, STATE_OPEN, (struct bytes){at + 1, key.size - 1}))
        PROBLEM(c, key, "a run is listed for approval, and is not open");
    if (*at != LINK_PARENT && *at != LINK_CHILD)
        return;
    struct link_key other = link_between(*at == LINK_PARENT ? LINK_CHILD : LINK_PARENT,
                                         load_be64(at + 1 + SERIAL_KEY_SIZE), load_be64(at + 1));
    if (!is_there(c, STATE_LINKS, (struct bytes){other.bytes, other.size}))
        PROBLEM(c, key, "the dependency is listed in one direction only");
}

static void check_hosts(struct check *c, struct bytes key, struct bytes row)
{
    enum state_table table;
    struct fleet_key needed;
    const bool needs = c->table != STATE_COPIES ? hosts_row_needs(c->table, key, row, &table, &needed)
                       : is_inventory_key(key)  ? inventory_row_needs(key, &table, &needed)
                                                : copies_row_needs(key, row, &table, &needed);
    if (needs && !is_there(c, table, FLEET_BYTES(needed)))
        PROBLEM(c, key, "the row of %s that it needs is not there", state_table_name(table));
}

/* The calls of a deleted job go in steps. */
static void check_call(struct check *c, struct bytes key, struct bytes row)
{
    const struct calls_key needed = calls_row_needs(key, row);
    if (!is_there(c, STATE_CALLS, CALLS_BYTES(needed)) &&
        is_there(c, STATE_SCHED, (struct bytes){needed.bytes + 1, SERIAL_KEY_SIZE}))
        PROBLEM(c, key, "the row of calls that it needs is not there");
}

static void check_relations(struct check *c, struct bytes key, struct bytes row)
{
    switch (c->table) {
    case STATE_JOBS:
        check_job(c, key, row);
        return;
    case STATE_NAMES:
        check_name(c, key, row);
        return;
    case STATE_SCHED:
        check_sched(c, key, row);
        return;
    case STATE_MARKS:
        check_marks(c, key, row);
        return;
    case STATE_OPEN:
        check_open(c, key, row);
        return;
    case STATE_OPEN_BY_JOB:
        check_open_by_job(c, key);
        return;
    case STATE_FAILED:
        check_failed(c, key);
        return;
    case STATE_VERSIONS:
        check_version(c, key);
        return;
    case STATE_IDEMPOTENCY:
        check_idempotency(c, key, row);
        return;
    case STATE_IDEMPOTENCY_BY_TIME:
        check_idempotency_by_time(c, key);
        return;
    case STATE_IDEMPOTENCY_COUNTS:
        c->keys_counted += load_le32((const uint8_t *)row.data + 1);
        return;
    case STATE_HOLDERS:
        check_holder(c, key);
        return;
    case STATE_TALLIES:
    case STATE_BACKFILLS:
    case STATE_HEALTH:
    case STATE_ALERTS:
        check_owner(c, key);
        return;
    case STATE_ROUNDS:
        check_step(c, key);
        return;
    case STATE_LINKS:
        check_link(c, key, row);
        return;
    case STATE_AUDIT:
        check_audit(c, key, row);
        return;
    case STATE_STRIKES:
        check_strikes(c, key);
        return;
    case STATE_HOSTS:
    case STATE_FLEET:
    case STATE_ROLLOUTS:
    case STATE_HOST_RUNS:
    case STATE_COPIES:
        check_hosts(c, key, row);
        return;
    case STATE_CALLS:
        check_call(c, key, row);
        return;
    case STATE_RESOURCES:
    case STATE_EVENTS:
    case STATE_EXECUTIONS: /* their jobs may be deleted */
    case STATE_RANGES:     /* their jobs may be deleted */
    case STATE_NODES:
    case STATE_META:
    case STATE_TABLE_COUNT:
        return;
    }
}

/* --- the whole state --- */

static void check_row(struct check *c, struct bytes key, struct bytes row)
{
    const bool is_trend = c->table == STATE_TRENDS && is_trend_key(key);
    struct error problem;
    c->contents.row_bytes += key.size + row.size;
    c->trends_bytes += is_trend ? key.size + row.size : 0;
    if (state_check_row(c->table, key, row, &problem) != STATUS_OK)
        tell_row(c, key, &problem);
    else if (!is_trend) /* its job may be deleted */
        check_relations(c, key, row);
}

/* Reports damaged rows and continues behind them. */
static enum status check_table(struct check *c)
{
    struct store_cursor cursor = {.handle = NULL};
    enum status status = store_cursor_open(&c->walking.txn, c->walking.state->tables[c->table], &cursor, c->err);
    while (status == STATUS_OK && c->status == STATUS_OK) {
        struct bytes key = {NULL, 0}, row;
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, key, &key, &row, c->err);
        c->contents.rows[c->table] += key.size > 0;
        if (status == STATUS_OK) {
            check_row(c, key, row);
        } else if (status == STATUS_CORRUPT && key.size > 0) {
            tell_row(c, key, c->err);
            status = STATUS_OK;
        }
    }
    store_cursor_close(&cursor);
    if (c->status != STATUS_OK)
        return c->status;
    return status == STATUS_NOT_FOUND ? STATUS_OK : state_wrap_row(c->err, c->table, (struct bytes){NULL, 0});
}

static void compare_count(struct check *c, const char *table, const char *what, uint64_t counted, uint64_t found)
{
    struct error problem;
    if (counted == found)
        return;
    (void)error_set(&problem, STATUS_CORRUPT, "table %s counts %" PRIu64 " %s; there are %" PRIu64, table, counted,
                    what, found);
    tell(c, problem.message);
}

static enum status check_tables(struct check *c)
{
    enum status status = state_read_meta(c->looking.state, &c->looking.txn, &c->meta, c->err);
    for (int i = 0; i < STATE_TABLE_COUNT && status == STATUS_OK; i++) {
        c->table = (enum state_table)i;
        status = check_table(c);
    }
    if (status == STATUS_OK) {
        uint64_t keys = c->contents.rows[STATE_IDEMPOTENCY];
        compare_count(c, "meta", "jobs", c->meta.jobs_count, c->contents.rows[STATE_JOBS]);
        compare_count(c, "meta", "executions", c->meta.executions_count, c->contents.rows[STATE_EXECUTIONS]);
        compare_count(c, "meta", "idempotency keys", c->meta.idempotency_count, keys);
        if (c->contents.problems == 0) /* a damaged row has no size */
            compare_count(c, "meta", "bytes of trends", c->meta.trends_bytes, c->trends_bytes);
        compare_count(c, "idempotency_counts", "idempotency keys", c->keys_counted, keys);
    }
    return status;
}

enum status state_check(const struct state *state, state_problem report, void *arg, struct state_contents *ret,
                        struct error *err)
{
    struct check c = {.report = report, .arg = arg, .err = err};
    enum status status = state_view_begin(state, &c.walking, err);
    if (status == STATUS_OK)
        status = state_view_begin(state, &c.looking, err);
    if (status == STATUS_OK)
        status = check_tables(&c);
    state_view_end(&c.looking);
    state_view_end(&c.walking);
    if (status != STATUS_OK)
        return error_wrap(err, "read the state");
    *ret = c.contents;
    return STATUS_OK;
}
