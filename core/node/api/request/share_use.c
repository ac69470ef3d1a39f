#include "node/api/request/share_use.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "model/scope.h"
#include "state/audit/rows.h"
#include "state/calls/calls.h"
#include "state/copies/read.h"
#include "state/rounds/read.h"
#include "state/tables.h"
#include "lib/base/system_clock.h"
#include "state/health/mutes.h"

struct counter {
    struct state_view *view;
    const struct share_query *query;
    struct share_tally tally;
    uint64_t serial; /* of the job that was looked up last; 0: none */
    bool has_serial; /* the scope has that job */
    struct error *err;
};

/* --- whose it is; without tally.is_exact, these read nothing --- */

static void add(struct counter *c, bool is_own, int64_t amount)
{
    c->tally.rows++;
    c->tally.use.all += amount;
    c->tally.use.own += is_own || !c->tally.is_exact ? amount : 0;
}

static bool has_job(struct counter *c, uint64_t serial)
{
    if (c->tally.is_exact && serial != c->serial) {
        c->serial = serial;
        c->has_serial = scope_has_job(c->view, serial, c->query->scope);
    }
    return c->has_serial;
}

static void add_for_job(struct counter *c, uint64_t serial, int64_t amount)
{
    add(c, has_job(c, serial), amount);
}

static void add_for_document(struct counter *c, struct bytes document, int64_t amount)
{
    const struct scope *scope = c->query->scope;
    const struct bytes tags = {scope->tags, scope->tags_size};
    add(c, c->tally.is_exact && tags.size > 0 && state_document_has_tags(document, tags), amount);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool has_principal(const struct counter *c, struct bytes name)
{
    share_principal text = "";
    if (!c->tally.is_exact || name.size == 0 || name.size >= sizeof text)
        return false;
    memcpy(text, name.data, name.size);
    return bsearch(text, c->query->principals, c->query->principal_count, sizeof text, compare_names) != NULL;
}

/* --- jobs and their work --- */

/* One for each row of a table whose keys begin with the serial of a job. */
static enum status count_rows_of_jobs(struct counter *c, const struct row_table *table)
{
    struct rows rows = rows_of(c->view, KEY(table), c->err);
    while (rows_next_key(&rows))
        add_for_job(c, key_number(&rows.key, 0), 1);
    return rows_end(&rows, STATUS_OK);
}

static enum status count_jobs(struct counter *c)
{
    if (!c->tally.is_exact) {
        add(c, true, (int64_t)state_count_jobs(c->view));
        return STATUS_OK;
    }
    return count_rows_of_jobs(c, &sched_table);
}

/* `group`: a prefix of placed_jobs_table. */
static enum status count_placed_jobs(struct counter *c, const struct row_key *group)
{
    struct rows rows = rows_of(c->view, group, c->err);
    struct job_copies copies;
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id job = key_id(&rows.key, 1);
        if ((status = state_get_job_copies(c->view, &job, &copies, c->err)) == STATUS_OK)
            add_for_job(c, (uint64_t)copies.serial, 1);
    }
    return rows_end(&rows, status);
}

/* The use of the host that most jobs of the scope name. Any scope can name any host. */
static enum status count_jobs_of_host(struct counter *c, const struct row_key *for_all)
{
    struct rows rows = rows_of(c->view, KEY(&placed_counts_table), c->err);
    struct share_use most = {0, 0};
    enum status status = STATUS_OK;
    for (uint32_t count; !status && rows_next(&rows, &count);) {
        const uint8_t *host = key_value(&rows.key, 0).data;
        const struct row_key *group = KEY(&placed_jobs_table, host);
        if (count <= most.own || memcmp(group->bytes, for_all->bytes, group->size) == 0)
            continue;
        c->tally.use = (struct share_use){0, 0};
        status = count_placed_jobs(c, group);
        most = c->tally.use.own > most.own ? c->tally.use : most;
    }
    c->tally.use = most;
    return rows_end(&rows, status);
}

static enum status count_autonomous_jobs(struct counter *c)
{
    const struct row_key for_all = copies_key_of_jobs_for_all();
    return c->query->kind == SHARE_JOBS_OF_HOST ? count_jobs_of_host(c, &for_all) : count_placed_jobs(c, &for_all);
}

static enum status count_copies(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&job_copies_table), c->err);
    struct job_copies copies;
    while (rows_next(&rows, &copies))
        add_for_job(c, (uint64_t)copies.serial, copies.live);
    return rows_end(&rows, STATUS_OK);
}

static enum status count_call_bytes(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&call_counts_table), c->err);
    struct call_counts calls;
    while (rows_next(&rows, &calls))
        add_for_job(c, key_number(&rows.key, 0),
                    calls.params_bytes + (calls.of[CALL_WAITING] + calls.of[CALL_FAILED]) * CALL_ROW_BYTES);
    return rows_end(&rows, STATUS_OK);
}

/* A scope has no control over the rounds that begin outside of it, so their steps use no share. JOB_WAITING_MAX limits
 * them. */
static enum status add_run(struct counter *c, uint64_t serial, const struct id *execution)
{
    struct round_row round = {.first = 0};
    struct open_run run;
    struct bytes row;
    bool is_own = has_job(c, serial);
    enum status status = row_get_bytes(c->view, KEY(&open_table, execution), &row, c->err);
    if (status || (is_own && (status = open_run_decode(execution, row, &run, c->err))))
        return status;
    if (is_own && id_compare(run_round(&run), execution) != 0)
        status = or_absent(state_get_round(c->view, run_round(&run), &round, c->err));
    if (round.first != 0)
        is_own = scope_has_job(c->view, (uint64_t)round.first, c->query->scope);
    add(c, is_own, c->query->kind == SHARE_RUN_BYTES ? (int64_t)row.size : 1);
    return status;
}

static enum status count_runs(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&open_by_job_table), c->err);
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const uint64_t serial = key_number(&rows.key, 0);
        const struct id execution = key_id(&rows.key, 1);
        if (c->query->kind == SHARE_RUN_BYTES || has_job(c, serial))
            status = or_absent(add_run(c, serial, &execution));
        else
            add(c, false, 1);
    }
    return rows_end(&rows, status);
}

/* --- documents --- */

static enum status count_resources(struct counter *c, enum resource_kind kind)
{
    const bool is_in_bytes = share_has(c->query->kind, SHARE_IN_BYTES);
    struct rows rows = rows_of(c->view, KEY(&resources_table, kind), c->err);
    struct resource_row resource;
    while (rows_next(&rows, &resource))
        add_for_document(c, resource.document, is_in_bytes ? (int64_t)resource.document.size : 1);
    return rows_end(&rows, STATUS_OK);
}

static enum status count_mutes(struct counter *c)
{
    auto_mutes struct mutes mutes = {.count = 0};
    TRY(mutes_load(c->view, clock_wall_ms(), &mutes, c->err));
    for (uint32_t i = 0; i < mutes.count; i++)
        add(c, c->tally.is_exact && scope_is_within(&mutes.items[i].owner.scope, c->query->scope), 1);
    return STATUS_OK;
}

static enum status count_notifiers(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&names_table, NOTIFIER_PREFIX), c->err);
    struct job_row job;
    struct id id;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &id)) {
        if ((status = state_get_job(c->view, &id, &job, c->err)) == STATUS_OK)
            add_for_document(c, job.document, 1);
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

static enum status count_job_documents(struct counter *c, const struct row_table *table)
{
    struct rows rows = rows_of(c->view, KEY(table), c->err);
    struct job_row job;
    while (rows_next_borrowed(&rows, &job))
        add_for_job(c, job.serial, (int64_t)job.document.size);
    return rows_end(&rows, STATUS_OK);
}

static int64_t bytes_of_jobs(int64_t present, int64_t old_versions)
{
    return present > old_versions / JOB_VERSIONS_KEPT ? present : old_versions / JOB_VERSIONS_KEPT;
}

/* Each edit and each disable keeps a version, and nobody can delete one. So old versions count only if they are larger
 * than all that the present documents can leave behind. */
static enum status count_document_bytes(struct counter *c)
{
    enum status status = count_job_documents(c, &versions_table);
    const struct share_use old = c->tally.use;
    c->tally.use = (struct share_use){0, 0};
    if (!status)
        status = count_job_documents(c, &jobs_table);
    c->tally.use =
        (struct share_use){bytes_of_jobs(c->tally.use.own, old.own), bytes_of_jobs(c->tally.use.all, old.all)};
    if (!status)
        status = count_resources(c, RESOURCE_CALENDAR);
    return status ? status : count_resources(c, RESOURCE_VARIABLE);
}

/* --- what requests leave behind --- */

/* A hook counts for the scope of its job, whichever node took its requests. */
static bool has_hook(struct counter *c, struct bytes principal)
{
    const size_t size = strlen(HOOK_PRINCIPAL);
    struct error ignored; /* the job may be deleted */
    struct job_row job;
    struct id id;
    return c->tally.is_exact && principal.size > size && memcmp(principal.data, HOOK_PRINCIPAL, size) == 0 &&
           id_parse(JOB_ID_PREFIX, (const char *)principal.data + size, principal.size - size, &id) &&
           state_get_job(c->view, &id, &job, &ignored) == STATUS_OK && has_job(c, job.serial);
}

static enum status count_keys(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&idempotency_counts_table), c->err);
    uint32_t count;
    while (rows_next(&rows, &count))
        add(c, has_principal(c, key_value(&rows.key, 1)) || has_hook(c, key_value(&rows.key, 1)), count);
    return rows_end(&rows, STATUS_OK);
}

enum share_kind share_of_audit_action(struct bytes action)
{
    static const char *const beginnings[] = {"call.", "execution.cancel", "execution.replay", "job.trigger",
                                             "round.cancel"};
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
        if (action.size >= strlen(beginnings[i]) && memcmp(action.data, beginnings[i], strlen(beginnings[i])) == 0)
            return SHARE_AUDIT_RUN_BYTES;
    return SHARE_AUDIT_BYTES;
}

/* Without its quotes. */
static struct bytes audit_text(const struct audit_row *row, const char *name)
{
    const struct bytes json = audit_member(row->json, name);
    const char *text = json.data;
    return json.size >= 2 && text[0] == '"' ? (struct bytes){text + 1, json.size - 2} : (struct bytes){"", 0};
}

/* From the numbers in the first and the last row. */
static enum status measure_audit_log(struct counter *c, int64_t *ret_bytes)
{
    struct rows first = rows_of(c->view, KEY(&audit_table), c->err);
    struct rows last = rows_backward(c->view, KEY(&audit_table), NULL, c->err);
    struct audit_row oldest, newest;
    enum status status = rows_first(&first, &oldest);
    if (status || (status = rows_first(&last, &newest)))
        return or_absent(status);
    const uint64_t by_count = (key_number(&last.key, 0) - key_number(&first.key, 0) + 1) * AUDIT_ENTRY_BYTES_MIN;
    const uint64_t by_size = newest.end - oldest.end + oldest.json.size;
    *ret_bytes = (int64_t)(by_count > by_size ? by_count : by_size);
    return STATUS_OK;
}

static enum status count_audit_bytes(struct counter *c)
{
    struct rows rows = rows_of(c->view, KEY(&audit_table), c->err);
    struct audit_row row;
    int64_t all = 0;
    while (c->tally.is_exact && rows_next(&rows, &row))
        add(c,
            has_principal(c, audit_text(&row, "principal")) &&
                share_of_audit_action(audit_text(&row, "action")) == c->query->kind,
            row.json.size > AUDIT_ENTRY_BYTES_MIN ? (int64_t)row.json.size : AUDIT_ENTRY_BYTES_MIN);
    enum status status = rows_end(&rows, STATUS_OK);
    if (!status)
        status = measure_audit_log(c, &all);
    c->tally.use = (struct share_use){c->tally.is_exact ? c->tally.use.own : all, all};
    return status;
}

static enum status count(struct counter *c)
{
    switch (c->query->kind) {
    case SHARE_JOBS:
        return count_jobs(c);
    case SHARE_AUTONOMOUS_JOBS:
    case SHARE_JOBS_OF_HOST:
        return count_autonomous_jobs(c);
    case SHARE_COPIES:
        return count_copies(c);
    case SHARE_BACKFILLS:
        return count_rows_of_jobs(c, &backfills_table);
    case SHARE_OPEN_RUNS:
    case SHARE_RUN_BYTES:
        return count_runs(c);
    case SHARE_KEYS:
        return count_keys(c);
    case SHARE_CALENDARS:
        return count_resources(c, RESOURCE_CALENDAR);
    case SHARE_LOCKS:
        return count_resources(c, RESOURCE_LOCK);
    case SHARE_MUTES:
        return count_mutes(c);
    case SHARE_NOTIFIERS:
        return count_notifiers(c);
    case SHARE_VARIABLES:
        return count_resources(c, RESOURCE_VARIABLE);
    case SHARE_DOCUMENT_BYTES:
        return count_document_bytes(c);
    case SHARE_CALL_BYTES:
        return count_call_bytes(c);
    default:
        assert(share_has(c->query->kind, SHARE_OF_LOG));
        return count_audit_bytes(c);
    }
}

enum status share_use_count(struct state_view *view, const struct share_query *query, struct share_tally *ret,
                            struct error *err)
{
    struct counter c = {.view = view, .query = query, .err = err};
    enum status status = query->exact_from > 0 ? count(&c) : STATUS_OK;
    if (!status && c.tally.use.all >= query->exact_from) {
        qsort(query->principals, query->principal_count, sizeof *query->principals, compare_names);
        c.tally = (struct share_tally){.is_exact = true};
        status = count(&c);
    }
    if (!status)
        *ret = c.tally;
    return status;
}
