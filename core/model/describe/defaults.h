/* The defaults of a cluster's jobs, and the fields in which a job differs from them. Any thread. */
#ifndef CHRONOS_MODEL_DESCRIBE_DEFAULTS_H
#define CHRONOS_MODEL_DESCRIBE_DEFAULTS_H

#include <cjson/cJSON.h>

#include "model/settings.h"
#include "state/rows/record.h"

/* Whether this bundled executor runs a command, container, unit or pod. Those have no time limit by default. */
bool executor_runs_process(const char *executor);
/* The default timeout of other jobs, and of all jobs if scheduler.execution_timeout is set. */
int64_t job_default_time_limit_ms(const struct scheduler_settings *settings);

/* The delay before the last attempt if `max_interval` were as long as it can be. */
int64_t job_last_retry_delay_ms(const struct job_retry *retry);

/* Sets the members whose default is not 0. */
void job_spec_set_defaults(struct job_spec *spec, const struct scheduler_settings *settings);

/* The caller frees the results with cJSON_Delete. NULL: out of memory. */

/* A document with each field that has a default, in the form of stored jobs. */
cJSON *job_default_document(const struct scheduler_settings *settings);
/* A list with the JSON pointer of each writable field of `job` that differs from its default. It has a group, and also
 * the fields of the group that differ. */
cJSON *job_non_default(const cJSON *job, const struct scheduler_settings *settings);
/* A copy of `job` from which this cluster makes the same job, because it lacks only defaults. */
cJSON *job_without_defaults(const cJSON *job, const struct scheduler_settings *settings);

/* Whether this field of a job means the same as its absence in every cluster, such as `tags: {}`. */
bool job_field_is_empty(const cJSON *value);

#endif
