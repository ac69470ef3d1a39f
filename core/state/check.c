#include "state/check.h"

#include <inttypes.h>
#include <stdalign.h>

#include "state/calls/rows_internal.h"
#include "state/copies/keys_internal.h"
#include "state/audit/rows.h"
#include "state/problems/problems.h"
#include "state/state_internal.h"

struct check {
    struct state_view view;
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
        tell_row(c, key_bytes(key), &problem_);                                                                        \
    } while (0)

/* CORRUPT: the row is damaged, which is reported when its own table is checked. Any other error ends the check. */
static enum status note_read(struct check *c, enum status status)
{
    if (status != STATUS_OK && status != STATUS_NOT_FOUND && status != STATUS_CORRUPT)
        c->status = status;
    return status;
}
#define FIND(c, key, ret) ((c)->status ? (c)->status : note_read(c, row_get(&(c)->view, key, ret, (c)->err)))

static bool is_there(struct check *c, const struct row_key *key)
{
    return c->status != STATUS_OK || note_read(c, row_find(&c->view, key, c->err)) != STATUS_NOT_FOUND;
}

/* `problem` NULL: a general sentence. */
static void need(struct check *c, const struct row_key *key, const struct row_key *needed, const char *problem)
{
    if (is_there(c, needed))
        return;
    if (problem != NULL)
        PROBLEM(c, key, "%s", problem);
    else
        PROBLEM(c, key, "the row of %s that it needs is not there", state_table_name(needed->table->store));
}

/* --- references that follow from the key --- */

static void check_needs(struct check *c, const struct row_key *key)
{
    const struct row_table *table = key->table;
    struct row_key *needed = KEY(table->needs.table);
    for (unsigned i = 0; needed->table->key[needed->parts].type != PART_NONE; i++)
        key_add(needed, key_value(key, table->needs.values[i]));
    need(c, key, needed, table->needs.problem);
}

/* --- references in the row, which is valid --- */

static void check_job(struct check *c, const struct row_key *key, const void *row)
{
    const struct job_row *job = row;
    const struct id id = key_id(key, 0);
    struct job_spec spec;
    struct id named;
    if (job->serial >= c->meta.next_serial)
        PROBLEM(c, key, "its serial %" PRIu64 " was not given yet", job->serial);
    if (!is_there(c, KEY(&marks_table, job->serial)))
        PROBLEM(c, key, "it has no row in marks (serial %" PRIu64 ")", job->serial);
    enum status status = FIND(c, KEY(&sched_table, job->serial), &spec);
    if (status == STATUS_NOT_FOUND)
        PROBLEM(c, key, "it has no row in sched (serial %" PRIu64 ")", job->serial);
    if (status != STATUS_OK)
        return;
    if (id_compare(&spec.id, &id) != 0 || spec.version != job->version || spec.enabled != job->enabled)
        PROBLEM(c, key, "sched disagrees about its serial %" PRIu64, job->serial);
    status = FIND(c, KEY(&names_table, spec.name), &named);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && id_compare(&named, &id) != 0))
        PROBLEM(c, key, "its name \"%s\" does not lead to it", spec.name);
}

static void check_name(struct check *c, const struct row_key *key, const void *row)
{
    need(c, key, KEY(&jobs_table, (const struct id *)row), "the job that it leads to is not there");
}

static void check_sched(struct check *c, const struct row_key *key, const void *row)
{
    const struct job_spec *spec = row;
    need(c, key, KEY(&jobs_table, &spec->id), "its job is not there");
}

static void check_marks(struct check *c, const struct row_key *key, const void *row)
{
    const struct job_marks *marks = row;
    if (marks->deleted == is_there(c, KEY(&sched_table, key_number(key, 0))))
        PROBLEM(c, key, "marks and sched do not agree on whether the job is deleted");
}

static void check_open(struct check *c, const struct row_key *key, const void *row)
{
    const struct open_run *run = row;
    if (!is_there(c, KEY(&open_by_job_table, run->serial, &run->execution)))
        PROBLEM(c, key, "it is not listed in open_by_job (serial %" PRIu64 ")", run->serial);
    if (!is_there(c, KEY(&marks_table, run->serial)))
        PROBLEM(c, key, "its job has no row in marks (serial %" PRIu64 ")", run->serial);
    if (is_there(c, KEY(&executions_table, &run->execution)))
        PROBLEM(c, key, "it is open, and in executions as ended");
}

static void check_idempotency(struct check *c, const struct row_key *key, const void *row)
{
    const struct idempotency_row *item = row;
    const struct row_key count = principal_key(item->principal);
    need(c, key, KEY(&idempotency_by_time_table, item->created_ms, key_value(key, 0)),
         "it is not listed in idempotency_by_time");
    if (!is_there(c, &count))
        PROBLEM(c, key, "its principal \"%s\" is not in idempotency_counts", item->principal);
}

static void count_keys(struct check *c, const struct row_key *key, const void *row)
{
    (void)key;
    c->keys_counted += *(const uint32_t *)row;
}

static void check_ping_key(struct check *c, const struct row_key *key, const void *row)
{
    const struct link_row *link = row;
    need(c, key, KEY(&sched_table, link->on), "the job that reports with it is not there");
}

/* Each row has the hash of the one before it. */
static void check_audit(struct check *c, const struct row_key *key, const void *decoded)
{
    const struct audit_row *row = decoded;
    const uint64_t id = key_number(key, 0), before = c->audit.id;
    if (before != 0 && id != before + 1)
        PROBLEM(c, key, "rows of the audit log before it are missing");
    else if (before != 0 && !audit_follows(row->json, c->audit.hash))
        PROBLEM(c, key, "the row of the audit log before it was changed");
    c->audit.id = id;
    if (c->status == STATUS_OK)
        c->status = audit_hash(row->json, c->audit.hash, c->err);
}

static void check_health(struct check *c, const struct row_key *key, const void *row)
{
    (void)row;
    if (key_number(key, 0) < SYSTEM_SERIAL_FIRST)
        need(c, key, KEY(&sched_table, key_number(key, 0)), "its job is not there");
}

static void check_host(struct check *c, const struct row_key *key, const void *row)
{
    const struct host_row *host = row;
    need(c, key, KEY(&host_names_table, host->name), NULL);
}

static void check_host_index(struct check *c, const struct row_key *key, const void *row)
{
    need(c, key, KEY(&hosts_table, *(const uint32_t *)row), NULL);
}

static void check_rollout(struct check *c, const struct row_key *key, const void *row)
{
    const struct rollout_row *rollout = row;
    if (!rollout->is_deleted)
        need(c, key, KEY(rollout->has_ended ? &executions_table : &open_table, key_value(key, 0)), NULL);
}

static void check_job_copies(struct check *c, const struct row_key *key, const void *row)
{
    const struct job_copies *all = row;
    if (all->serial != 0)
        need(c, key, KEY(&jobs_table, key_value(key, 0)), NULL);
}

static struct row_key call_needs(const struct row_key *key, const void *row)
{
    const uint64_t serial = key_number(key, 0);
    const struct call_turn *turn = row;
    const struct call_place *place = row;
    const struct call_group *group = row;
    if (key->table == &call_turns_table)
        return *KEY(&call_groups_table, serial, turn->group);
    if (key->table == &calls_by_key_table)
        return *KEY(&waiting_calls_table, serial, place->group, place->at_ms, &place->id);
    if (key->table == &waiting_calls_table)
        return call_key_by_key(serial, row);
    if (key->table == &call_groups_table && group->turn_ms != 0)
        return *KEY(&call_turns_table, serial, group->turn_ms, group->ticket);
    return *KEY(&call_counts_table, serial);
}

/* The calls of a deleted job go in steps. */
static void check_call(struct check *c, const struct row_key *key, const void *row)
{
    const struct row_key needed = call_needs(key, row);
    if (!is_there(c, &needed) && is_there(c, KEY(&sched_table, key_number(key, 0))))
        PROBLEM(c, key, "the row of calls that it needs is not there");
}

static const struct {
    const struct row_table *table;
    void (*check)(struct check *c, const struct row_key *key, const void *row);
} row_checks[] = {
    {&jobs_table, check_job},
    {&names_table, check_name},
    {&sched_table, check_sched},
    {&marks_table, check_marks},
    {&open_table, check_open},
    {&health_table, check_health},
    {&idempotency_table, check_idempotency},
    {&idempotency_counts_table, count_keys},
    {&ping_keys_table, check_ping_key},
    {&audit_table, check_audit},
    {&hosts_table, check_host},
    {&host_names_table, check_host_index},
    {&host_keys_table, check_host_index},
    {&rollouts_table, check_rollout},
    {&job_copies_table, check_job_copies},
    {&calls_by_key_table, check_call},
    {&call_groups_table, check_call},
    {&waiting_calls_table, check_call},
    {&call_turns_table, check_call},
    {&failed_calls_table, check_call},
};

/* --- the whole state --- */

static void check_row(struct check *c, struct bytes stored_key, struct bytes row)
{
    alignas(max_align_t) uint8_t decoded[ROW_STRUCT_MAX];
    struct row_key key;
    struct error problem;
    c->contents.row_bytes += stored_key.size + row.size;
    if (state_parse_key(c->table, stored_key, &key, &problem) || state_parse_row(&key, row, decoded, &problem)) {
        tell_row(c, stored_key, &problem);
        return;
    }
    if (key.table == &trends_table || key.table == &deleted_trends_table)
        c->trends_bytes += key.size + row.size;
    if (key.table->needs.table != NULL)
        check_needs(c, &key);
    for (size_t i = 0; i < COUNT(row_checks); i++)
        if (row_checks[i].table == key.table)
            row_checks[i].check(c, &key, decoded);
}

/* Reports damaged rows and continues behind them. */
static enum status check_table(struct check *c)
{
    struct store_cursor cursor = {.handle = NULL};
    enum status status = store_cursor_open(&c->view.txn, c->view.state->tables[c->table], &cursor, c->err);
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
    enum status status = state_read_meta(c->view.state, &c->view.txn, &c->meta, c->err);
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
    enum status status = state_view_begin(state, &c.view, err);
    if (status == STATUS_OK)
        status = check_tables(&c);
    state_view_end(&c.view);
    if (status != STATUS_OK)
        return error_wrap(err, "read the state");
    *ret = c.contents;
    return STATUS_OK;
}
