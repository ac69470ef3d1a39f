/* Checks of a job's document (exec/attempt/check/check.h), which need not be stored. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_CHECKS_H
#define CHRONOS_NODE_RUNNER_CHECKS_H

#include "exec/attempt/check/check.h"
#include "exec/attempt/job.h"

struct runner;

/* `spec`: its serial is 0 for a job that is not stored. Free *ret with job_unref. */
must_use enum status check_job_new(const struct job_spec *spec, struct bytes document, struct job **ret,
                                   struct error *err);
/* The enum check_flags that follow from the job itself. */
uint32_t check_job_flags(const struct job_spec *spec, const struct job *job);
bool check_is_turned_off(struct bytes document); /* by `preflight: false` */

/* True if the executor works on this node, or if the node is starting its process again. */
bool runner_keeps_executor(const struct runner *runner, const char *executor);

struct job_check {
    struct id id, job_id;
    struct job *job;
    uint32_t flags;
    bool must_leave_sandbox; /* job_must_leave_sandbox on this node */
    struct bytes screened;   /* see check_screening_add; empty: the check is for the job's own command */
};
/* Checks the job on this node. After OK, `done` is called once, and not during this call. */
must_use enum status runner_check(struct runner *runner, const struct job_check *check, check_done done, void *arg,
                                  struct error *err);
/* Appends the assignment for a host. It has secrets: end `out` with runner_assignment_deinit. */
must_use enum status runner_check_encode(struct runner *runner, const struct job_check *check, struct buffer *out,
                                         struct error *err);

#endif
