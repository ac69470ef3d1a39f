/* What one run does: the request that creates its container. */
#ifndef EXECUTOR_CONTAINER_CONTAINER_JOB_H
#define EXECUTOR_CONTAINER_CONTAINER_JOB_H

#include <stdbool.h>

#include <chronos/plugin.h>

#include "../run_threads.h"

enum container_pull { PULL_MISSING, PULL_ALWAYS, PULL_NEVER, PULL_NEWER };

enum container_mode { MODE_IMAGE, MODE_EXEC, MODE_START };

enum { VOLUMES_MAX = 100 }; /* the limit of the option */

struct container_job {
    enum container_mode mode;
    bool is_check;              /* for `chronosctl job check` */
    char *image, *existing;     /* one of them; the second is the value of `exec` or `start` */
    char *request;              /* JSON that creates the container, or the command without a shell; NULL with `start` */
    char *sources[VOLUMES_MAX]; /* of `volumes`: an absolute path, or the name of a volume */
    size_t source_count;
    char *accepted_warnings; /* NULL: none */
    enum container_pull pull;
};

/* Returns the size of the name of a container, project, service, network or volume with which the text begins, or 0. */
size_t container_name_size(const char *text);
/* Checks the parameters of a job that is being saved, when references to secrets are not resolved yet. Pure. */
int32_t container_job_check(const struct chronos_run *run, struct chronos_error *err);
/* For run_kind: a struct container_job, with copies of the parameters. */
int32_t container_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err);
void container_job_free(void *given); /* accepts NULL */

/* container_run.c: performs a run or a check. For run_kind.work; `job` is a struct container_job. */
void container_run(void *job, struct run_thread *thread, struct run_end *ret);

#endif
