/* The fields `each` and `gather` of a job with `depends_on` (state/sets/items.h). Both functions report errors, and
 * return false if they are out of memory. */
#ifndef CHRONOS_MODEL_EACH_STEPS_H
#define CHRONOS_MODEL_EACH_STEPS_H

#include "model/document.h"
#include "model/read_member.h"
#include "state/values/params.h"

/* Call it after `depends_on` and the config are read. Sets `fans_out` and `list_output`, and replaces the name of the
 * job in the reference of `input` by its id. */
must_use bool steps_read(const struct fields *document, cJSON *input, const struct job_defaults *defaults,
                         struct job_document *job);
/* Then, for a job with `fans_out`: checks the list against the parameters, sets `list`, and writes the field. */
must_use bool steps_read_list(const struct fields *document, const struct params *params, struct job_document *job,
                              struct json_writer *out);

#endif
