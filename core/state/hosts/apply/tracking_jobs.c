#include "state/hosts/apply/tracking_jobs.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/hosts/tracking_jobs.h"

static enum status mark_job(struct apply *a, uint64_t job, bool tracks_hosts)
{
    struct fleet_job row;
    TRY(apply_get_or_zeros(a, KEY(&fleet_jobs_table, job), &row));
    if (row.tracks_hosts == tracks_hosts)
        return STATUS_OK;

    row.tracks_hosts = tracks_hosts;
    return save_fleet_job(a, job, &row);
}

enum status tracking_jobs_follow_spec(struct apply *a, const struct job_spec *spec)
{
    if (a->level < LEVEL_TRACKING_JOBS)
        return STATUS_OK;
    return mark_job(a, spec->serial, job_tracks_hosts(&spec->rules));
}

enum status tracking_jobs_delete_job(struct apply *a, uint64_t job)
{
    return mark_job(a, job, false);
}

/* One entry reads all jobs, so that no change of a host can come in between. */
enum status tracking_jobs_upgrade(struct apply *a, uint32_t level)
{
    if (a->level >= LEVEL_TRACKING_JOBS || level < LEVEL_TRACKING_JOBS)
        return STATUS_OK;

    struct rows rows = apply_rows(a, KEY(&sched_table));
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &spec))
        if (job_tracks_hosts(&spec.rules))
            status = mark_job(a, key_number(&rows.key, 0), true);
    return rows_end(&rows, status);
}
