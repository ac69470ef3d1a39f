/* Checks a job of the executor `ssh` (docs/guides/ssh.md) for what its description cannot say. */
#ifndef CHRONOS_MODEL_SSH_JOB_H
#define CHRONOS_MODEL_SSH_JOB_H

#include "model/document.h"
#include "model/read_member.h"

bool executor_is_own_ssh(const struct plugin_component *executor); /* accepts NULL */

/* Turns a list in `host_key` into the lines of one text. False: out of memory. */
must_use bool ssh_config_adapt(cJSON *config);
/* Checks a job that is valid otherwise, and that may use its variables. `report` gets the fields of its config. */
void ssh_job_check(const struct fields *document, const struct job_defaults *defaults, const struct job_document *job,
                   plugin_problem_report report, void *arg);

#endif
