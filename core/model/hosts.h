/* The fields of a job that runs on hosts: `hosts` and `for` in its `placement`, and `rollout`. */
#ifndef CHRONOS_MODEL_HOSTS_H
#define CHRONOS_MODEL_HOSTS_H

#include "model/document.h"
#include "model/values.h"
#include "model/read_member.h"

bool job_has_hosts(const cJSON *document); /* accepts NULL */

/* Reads a `placement` with `hosts` into the job, and writes it. Without `for` it gets the tags of the caller's scope.
 * Reports errors. */
void hosts_read_placement(const struct fields *document, const struct job_defaults *defaults, struct job_document *job,
                          struct json_writer *out);
/* After the placement, for any job. */
void hosts_read_rollout(const struct fields *document, struct job_document *job, const struct job_target *to);
/* Adds the texts of a list of names and patterns to `out`, if the member is there. Reports errors. */
void hosts_read_patterns(const struct fields *object, const char *key, struct buffer *out);

/* For a job with the built-in executor "systemd". `config` may be NULL. Reports errors. */
void hosts_check_unit(const struct fields *document, const cJSON *config);
/* Removes the options that a node would compare with its own users and limits. The agent checks them. */
void hosts_drop_machine_options(const struct plugin_component *executor, struct plugin_params *params);

#endif
