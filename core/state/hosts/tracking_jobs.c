#include "state/hosts/tracking_jobs.h"

#include "state/tables.h"

/* Finds the first job that may track hosts, from the serial `from` on. NOT_FOUND: there is none. */
static enum status find_tracking_job(struct state_view *view, uint64_t from, uint64_t *ret, struct error *err)
{
    uint32_t level = 0;
    TRY(state_get_feature_level(view, &level, err));
    if (level < LEVEL_TRACKING_JOBS) {
        *ret = from;
        return STATUS_OK;
    }

    struct rows jobs = rows_from(view, KEY(&fleet_jobs_table), KEY(&fleet_jobs_table, from), err);
    TRY(rows_first_key(&jobs));
    *ret = key_number(&jobs.key, 0);
    return STATUS_OK;
}

bool rows_next_of_tracking_jobs(struct rows *rows, uint64_t *job)
{
    if (!rows_next_key(rows))
        return false;

    const uint64_t found = key_number(&rows->key, 0);
    if (found == *job)
        return true;

    rows->status = find_tracking_job(rows->view, found, job, rows->err);
    if (rows->status != STATUS_OK)
        return false;
    if (found == *job)
        return true;

    /* Each call seeks only once, so the caller's limit for rows also limits the seeks. */
    const enum status status = rows_end(rows, STATUS_OK);
    *rows = rows_from(rows->view, KEY(rows->table), KEY(rows->table, *job), rows->err);
    rows->status = status;
    return rows_next_key(rows);
}
