/* The tables with an age, and the walk through those whose keys do not sort by it. */
#include "state/calls/apply_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/retention/apply_internal.h"
#include "state/retention/history.h"
#include "state/unusual/apply_internal.h"
#include "state/watched/apply/watched_internal.h"

enum { WALK_ROWS_MAX = 1024, WALK_REST_MS = 60 * 60 * 1000 };

static const struct walk {
    const struct row_table *table;
    /* Deletes or shortens the present row if it is too old. NULL: apply_sweep finds these rows itself. */
    enum status (*expire)(struct apply *a, const struct sweep *sweep, struct rows *rows);
    bool is_for_strict_age; /* only with `executions_kept: 0` */
} walks[] = {
    {.table = &executions_table},
    {.table = &ranges_table},
    {.table = &idempotency_table},
    {.table = &audit_table},
    {.table = &trends_table},
    {.table = &failed_call_runs_table},
    {&failed_calls_table, calls_expire_inherited, true},
    {&problems_table, problem_expire_texts, true},
    {&problem_times_table, problem_time_expire_text, true},
    {&usual_histories_table, usual_expire, false},
    {&watched_jobs_table, watched_expire, false},
};

bool sweep_has_table(const struct row_table *table)
{
    for (size_t i = 0; i < COUNT(walks); i++)
        if (walks[i].table == table)
            return true;
    return false;
}

/* Moves *at to the row at which the next sweep continues. NOT_FOUND: this one has reached the end. */
static enum status walk_rows(struct apply *a, const struct sweep *sweep, const struct walk *walk, struct row_key *at)
{
    struct rows rows = rows_from(&a->view, KEY(walk->table), at, a->err);
    enum status status = STATUS_OK;
    for (uint32_t count = 0; !status && rows_next_key(&rows) && count < WALK_ROWS_MAX; count++)
        status = walk->expire(a, sweep, &rows);
    *at = rows.key;
    return rows_end(&rows, status ? status : rows.status);
}

/* A table that takes several entries rests afterwards, because passes can follow each other within seconds. */
static enum status walk_table(struct apply *a, const struct sweep *sweep, const struct walk *walk, bool *has_more)
{
    const struct row_key *key = KEY(&sweep_walks_table, walk->table->name);
    struct row_key at = *KEY(walk->table);
    struct sweep_walk row;
    enum status status = apply_get_or_zeros(a, key, &row);
    if (status || a->now_ms < row.rests_until_ms)
        return status;
    const bool resumes = row.at.size > 0;
    if (resumes && !key_parse(walk->table, row.at, &at))
        at = *KEY(walk->table);
    status = walk_rows(a, sweep, walk, &at);
    if (status == STATUS_NOT_FOUND && resumes)
        return apply_put(a, key, &(struct sweep_walk){.rests_until_ms = a->now_ms + WALK_REST_MS});
    if (status)
        return status == STATUS_NOT_FOUND ? apply_drop(a, key) : status;
    *has_more = true;
    return apply_put(a, key, &(struct sweep_walk){.at = key_bytes(&at)});
}

enum status sweep_walks(struct apply *a, const struct sweep *sweep, bool *ret_more)
{
    enum status status = STATUS_OK;
    *ret_more = false;
    for (size_t i = 0; i < COUNT(walks) && !status; i++)
        if (walks[i].expire != NULL && (!walks[i].is_for_strict_age || sweep_kept_per_job(a) == 0))
            status = walk_table(a, sweep, &walks[i], ret_more);
    return status;
}

enum status sweep_has_deleted(struct apply *a, const struct sweep *sweep, const struct id *run, bool *ret)
{
    *ret = false;
    if (id_is_zero(run) || id_time_ms(run) >= sweep->before_ms)
        return STATUS_OK;
    enum status status = apply_find(a, KEY(&executions_table, run));
    if (status == STATUS_NOT_FOUND)
        status = apply_find(a, KEY(&open_table, run));
    *ret = status == STATUS_NOT_FOUND;
    return or_absent(status);
}
