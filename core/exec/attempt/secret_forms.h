/* The forms in which a secret can appear in the output or error of a run. Pure. */
#ifndef CHRONOS_EXEC_ATTEMPT_SECRET_FORMS_H
#define CHRONOS_EXEC_ATTEMPT_SECRET_FORMS_H

#include "exec/attempt/text_set.h"

/* Adds the secret without white space at its ends, each of its lines, and its encodings in JSON, URLs, CSV and base64.
 * Of a JSON object it adds the text values in these forms, in place of the lines. Adds nothing that is shorter than
 * RUN_SECRET_MIN. Errors are in set->failed. */
void secret_forms_add(struct text_set *set, struct bytes secret);

#endif
