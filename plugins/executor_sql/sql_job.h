/* What one run does: a copy of the job's parameters. */
#ifndef EXECUTOR_SQL_SQL_JOB_H
#define EXECUTOR_SQL_SQL_JOB_H

#include <chronos/plugin.h>

#include "../run_params.h"
#include "../run_threads.h"

struct sql_job {
    char *url, *password, *statement; /* password NULL: none */
    char **values;                    /* of $1, $2 ...; NULL ends the list */
    int value_count, connect_timeout_ms;
    char *name, *execution_id, *idempotency_key, *scheduled_time, *fencing_number;
    char *period[PERIOD_VALUE_COUNT]; /* as run_period_text gives them */
    char *accepted_warnings;          /* NULL: none */
};

/* Checks the parameters of a job that is being saved, when references to secrets are not resolved yet. Pure. */
int32_t sql_job_check(const struct chronos_run *run, struct chronos_error *err);
/* For run_kind: a struct sql_job, with copies of the parameters. */
int32_t sql_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err);
void sql_job_free(void *given); /* accepts NULL */
/* Refuses a URL that names files which the host does not allow. Blocks. */
int32_t sql_job_check_files(const struct sql_job *job, const struct chronos_host *host, struct chronos_error *err);

/* transactions.c: connects, runs the statement, and passes its rows on. For run_kind.work; `job` is a struct sql_job.
 */
void transactions_run(void *job, struct run_thread *thread, struct run_end *ret);

#endif
