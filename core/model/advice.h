/* Explains fields of other schedulers that need more than another name (lib/base/text/synonyms.h). Pure. */
#ifndef CHRONOS_MODEL_ADVICE_H
#define CHRONOS_MODEL_ADVICE_H

#include <stdbool.h>

/* Returns a sentence that names only fields of the two NULL-terminated lists. NULL: there is no advice. */
const char *job_advice(const char *name, const char *const *known, const char *const *more);
/* True if the advice for this field says how to write the job's work, so that a missing executor is no further error.
 */
bool job_advice_replaces_executor(const char *name);

#endif
