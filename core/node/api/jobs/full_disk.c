/* These checks read this node's view, which may be old. The scheduler still starts only one such run at a time. */
#include "node/api/jobs/full_disk.h"

#include "lib/base/messages/cause.h"
#include "state/scheduler/nodes/full_disk.h"

enum { RECORD_BYTES = 256 << 10 }; /* for the log entries and rows of one run */

static enum status check_space(const struct cluster *cluster, struct error *err)
{
    struct cluster_status status;
    cluster_status_get(cluster, &status);
    const bool is_too_full = status.disk_free_bytes >= 0 && status.disk_free_bytes < RECORD_BYTES;
    if (!is_too_full && !status.is_out_of_space)
        return STATUS_OK;

    return error_set(err, STATUS_DISK_FULL,
                     "the disk of node \"%s\" is too full to record a run; delete some files there, and try again",
                     cluster_node_id(cluster));
}

static enum status check_other_jobs(const struct change *change, struct error *err)
{
    struct id run;
    if (!scheduler_find_exempt_run(change->api->config.scheduler, &run))
        return STATUS_OK;
    if (!scope_is_all(&change->caller->scope))
        return error_set(err, STATUS_CONFLICT,
                         "only one run at a time may start on a full disk; wait for the other run to end");

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &run, id);
    return error_set(err, STATUS_CONFLICT,
                     "only one run at a time may start on a full disk; wait for the other run, or end it with "
                     "`chronosctl run cancel %s`",
                     id);
}

static enum status check_overlap(const struct scheduler *scheduler, const struct job_spec *job, struct error *err)
{
    struct id run;
    if (job->concurrency == CONCURRENCY_ALLOW || !scheduler_find_waiting_run(scheduler, job->serial, &run))
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &run, id);
    return error_set_cause(err, STATUS_CONFLICT, "needs_force", NO_SUBJECT,
                           "an earlier run of the job is waiting, and would block this run; end it with `chronosctl "
                           "run cancel %s`, or add force (--force) if the runs may overlap",
                           id);
}

enum status full_disk_check_trigger(const struct change *change, const struct job_spec *job, bool is_forced,
                                    struct error *err)
{
    const struct api_config *config = &change->api->config;
    if (job->rules.ping_grace_ms > 0 || job->rules.ping_every_ms > 0)
        return error_set_field(err, STATUS_INVALID, "/on_full_disk", "has no effect on a job that runs elsewhere");
    if (job->rules.approval_role != 0 && change->has_met_full_disk)
        return error_set(err, STATUS_CONFLICT,
                         "the job needs an approval, which a full disk refuses; free the space in another way");

    TRY(check_space(config->cluster, err));
    TRY(check_other_jobs(change, err));
    if (is_forced)
        return STATUS_OK;
    return check_overlap(config->scheduler, job, err);
}
