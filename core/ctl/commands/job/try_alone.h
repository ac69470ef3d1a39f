/* Makes a step of a pipeline that exists only in files into a job that the server can try by itself. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_TRY_ALONE_H
#define CHRONOS_CTL_COMMANDS_JOB_TRY_ALONE_H

#include "ctl/commands/job/jobs.h"

/* Removes the references of `job` to the jobs, calendars and notifiers of the files. The job then declares the
 * parameters of the removed parents itself. If it had such a parent, *ret_took_outputs is true, and `outputs` and
 * `missing` are as in trial_replace_outputs. */
must_use enum status try_alone(const struct manifest *files, cJSON *job, const cJSON *outputs, struct buffer *missing,
                               bool *ret_took_outputs, struct error *err);

#endif
