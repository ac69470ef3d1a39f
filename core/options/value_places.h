/* References to parameters and outputs in the config of a job, and the places in which they may stand:
 *
 *   ${param:NAME}        letters, digits and _
 *   ${output:JOB.NAME}   JOB is a name, which may have dots, or an id; a stored job has the id
 *
 * After a "$" they are plain text. Pure; any thread; the time is linear in the size of the config. */
#ifndef CHRONOS_OPTIONS_VALUE_PLACES_H
#define CHRONOS_OPTIONS_VALUE_PLACES_H

#include "options/schema.h"

struct value_reference {
    const char *begin, *end; /* from "$" to behind "}" */
    struct bytes name;       /* "NAME" or "JOB.NAME", at most PLUGIN_REFERENCE_MAX bytes */
    size_t job_size;         /* of JOB; 0: a parameter */
};

/* The first reference from `at` on, before `end`. `text` is the beginning of the text, which may also be JSON. */
bool value_reference_find(const char *text, const char *at, const char *end, struct value_reference *ret);
/* True if a text or a key anywhere in `json` (may be NULL) has a reference. */
bool value_references_exist(const cJSON *json);

/* For a job whose references are live, when it is saved and when it starts. Reports each text of `config` that has a
 * reference in a place that takes no values, and returns their number. `warn` (may be NULL) gets those whose plugin
 * does not say how to escape values. Fields are as in plugin_schema_check; `config` need not be valid. */
size_t plugin_schema_check_places(const struct plugin_schema *schema, const cJSON *config, plugin_problem_report report,
                                  plugin_problem_report warn, void *arg);

#endif
