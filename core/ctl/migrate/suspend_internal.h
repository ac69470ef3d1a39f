/* The parts of `migrate suspend` (suspend.c). */
#ifndef CHRONOS_CTL_MIGRATE_SUSPEND_INTERNAL_H
#define CHRONOS_CTL_MIGRATE_SUSPEND_INTERNAL_H

#include "ctl/migrate/jobs.h"

enum handover_result {
    HANDOVER_DONE,
    HANDOVER_NOTHING, /* there is nothing to do */
    HANDOVER_FAILED,
    HANDOVER_WAITS,    /* call again with a new copy of the CronJob, not before `wake_ms` */
    HANDOVER_REJECTED, /* kubectl has failed, perhaps because the CronJob has changed */
};

/* One CronJob on its way to Chronos, or back. All pointers are borrowed. */
struct handover {
    struct invocation *invocation;
    struct migration *migration; /* for its time zones */
    const cJSON *cron_job;
    const char *space, *name;
    const cJSON *job; /* with the tag of this CronJob; NULL: none */
    bool is_named;    /* by an operand */
    int64_t now_ms, deadline_ms;
    /* Results. */
    int64_t wake_ms;
    struct buffer *said; /* for the user */
};

/* --- handover.c --- */

/* The id of the job for which the CronJob was suspended; NULL: none. */
const char *handover_mark(const cJSON *cron_job);
/* Suspends the CronJob once Kubernetes has started all due times before the first one of the job. */
enum handover_result handover_suspend(struct handover *handover);
/* Disables the job, and resumes the CronJob after the last due time that Chronos has taken. */
enum handover_result handover_undo(struct handover *handover);

#endif
