/* Reads the items of a step with `each` (state/sets/items.h). Pure.
 *
 * An object fills the parameters that the job declares. Any other item fills the job's only parameter, or else the
 * only one without a default. Messages name items by their number, and never quote one. */
#ifndef CHRONOS_STATE_VALUES_LIST_H
#define CHRONOS_STATE_VALUES_LIST_H

#include "state/rounds/values.h"
#include "state/values/params.h"

/* Reads an output: a JSON array, or a text. A text that begins with "[" is such an array too, and in any other each
 * line that is not blank is an item: a JSON object or null, or else its text without the blanks around it.
 * Appends the items to `sets` in the form of job_rules.sets. INVALID; NO_MEMORY. */
must_use enum status list_read_output(const struct params *params, const struct value *output, struct buffer *sets,
                                      struct error *err);
/* Whether the output begins like a JSON array. */
bool list_is_array(const struct value *output);
/* The same as list_read_output for a list in a job, whose objects may have no other members than parameters. */
must_use enum status list_read_literal(const struct params *params, const cJSON *list, struct buffer *sets,
                                       struct error *err);

#endif
