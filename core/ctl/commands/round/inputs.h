/* The inputs of a run with approval, in words. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_INPUTS_H
#define CHRONOS_CTL_COMMANDS_ROUND_INPUTS_H

#include "lib/base/json.h"

/* The list `approval.inputs` of a run; NULL: it has none. */
const cJSON *run_inputs(const cJSON *run);
/* Appends one of them: "region=us", "extract.file=/srv/a.csv" or "--config command=./load", and who gave it. The text
 * may have control characters. */
void run_input_append(const cJSON *run, const cJSON *input, struct buffer *out);
/* The options in which the job differs from the run by now, with the values of the run. */
void run_changes_append(const cJSON *run, struct buffer *out);

#endif
