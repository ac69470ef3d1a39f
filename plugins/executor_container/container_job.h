/* What one run does: the request that creates its container. */
#ifndef EXECUTOR_CONTAINER_CONTAINER_JOB_H
#define EXECUTOR_CONTAINER_CONTAINER_JOB_H

#include <stdbool.h>

#include <chronos/plugin.h>

#include "../run_threads.h"

enum container_pull { PULL_MISSING, PULL_ALWAYS, PULL_NEVER };

struct container_job {
    char *image, *running; /* one of them; the second is the container of `exec` */
    char *request;         /* JSON */
    enum container_pull pull;
};

/* Checks the parameters of a job that is being saved, when references to secrets are not resolved yet. Pure. */
int32_t container_job_check(const struct chronos_run *run, struct chronos_error *err);
/* For run_kind: a struct container_job, with copies of the parameters. */
int32_t container_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err);
void container_job_free(void *given); /* accepts NULL */

/* container_run.c: gets the image, starts a container, passes its output on, and removes it. For run_kind.work; `job`
 * is a struct container_job. */
void container_run(void *job, struct run_thread *thread, struct run_end *ret);

#endif
