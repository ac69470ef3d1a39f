/* References to parameters and outputs in the config of a job. Users write ${output:JOB.NAME} with the name of a job;
 * the stored document has its id, so that a rename changes nothing. */
#ifndef CHRONOS_MODEL_REFERENCES_H
#define CHRONOS_MODEL_REFERENCES_H

#include "model/document.h"
#include "model/mistakes/mistakes.h"
#include "model/read_member.h"

/* The job whose config has the references. */
struct referrer {
    const struct job_defaults *defaults;
    const cJSON *document; /* as it was sent, or stored: for "params", "outputs" and "changing" */
    struct bytes depends;  /* as in struct job_document */
    bool has_schedule;
    const struct plugin_schema *schema; /* NULL: the text is no config, but the field `each` */
    plugin_problem_report report;       /* gets fields of the config; NULL: the function only replaces names */
    void *arg;
    struct warnings *warnings;    /* may be NULL, as the next one */
    struct buffer *uses;          /* gets job_rules.value_uses */
    struct buffer *optional_uses; /* with `uses`: likewise */
};
/* If the job declares or inherits a value, or has had references: replaces the names of jobs in `config` by ids, and
 * reports each reference that names no such value or stands in a wrong place. Otherwise they are plain text, with a
 * warning. False: out of memory. */
must_use bool references_bind(const struct referrer *job, cJSON *config);
/* Whether the text has something that is nearly a reference, such as ${params:x}. */
bool references_has_typo(const char *text);
/* Warns of each such text. */
void references_warn_of_typos(const cJSON *config, struct warnings *warnings);

/* Warns of a required parameter of a dependent job that no job above it passes on. */
void references_warn_of_required(const struct job_defaults *defaults, const cJSON *input, struct job_document *job);

/* Whether the job or one before it declares a parameter of this name. It is UNKNOWN if a job before it is missing, or
 * is about to change. */
enum mistakes_answer references_find_parameter(const struct job_defaults *defaults, const cJSON *input,
                                               const struct job_document *job, const char *name);

/* Replaces the ids in the references of a JSON text by the present names, from `begin` on. The id of a deleted job
 * stays. It reads the view only if there is such an id. Any thread. */
void references_show_names(struct state_view *view, struct buffer *json, size_t begin);

/* The jobs that change together with this one (lib/base/jobs/job_file_values.h). */
bool references_is_changing(const cJSON *document, const char *job);

#endif
