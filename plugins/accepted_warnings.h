/* For executors: a certain sign that the work was not done fails the attempt, unless the job has accepted it.
 *
 * Version 0.9.0 gives a warning for such a sign, and jobs store the hash of its text in `accepted_warnings`
 * (core/state/warnings/kinds.h). So each sign keeps the text of that warning as its name. Pure. */
#ifndef PLUGINS_ACCEPTED_WARNINGS_H
#define PLUGINS_ACCEPTED_WARNINGS_H

#include <inttypes.h>

#include "run_params.h"

/* The end of the error of such an attempt. Its argument is the warning's id. */
#define ACCEPT_ADVICE "; if it is harmless, add %s to accepted_warnings"

enum { EXECUTOR_WARNING_ID_SIZE = sizeof("executor-12345678") };

/* Copies the ids and kinds that the job has accepted; *ret is NULL if there are none. False: out of memory. */
static inline bool accepted_warnings_copy(char **ret, const struct chronos_run *run)
{
    return text_copy(ret, run_param_text(run, "$accepted_warnings"));
}

/* Returns `out`, with the id that the cluster gives to an executor's warning: FNV-1a of its text without the digits. */
static inline const char *executor_warning_id(const char *warning, char out[EXECUTOR_WARNING_ID_SIZE])
{
    const uint32_t basis = UINT32_C(2166136261), prime = UINT32_C(16777619);
    uint32_t hash = basis;

    for (; *warning != '\0'; warning++) {
        if (*warning < '0' || *warning > '9') {
            hash = (hash ^ (unsigned char)*warning) * prime;
        }
    }
    (void)snprintf(out, EXECUTOR_WARNING_ID_SIZE, "executor-%08" PRIx32, hash ^ basis);
    return out;
}

/* `accepted` is from accepted_warnings_copy. */
static inline bool warning_is_accepted(const char *accepted, const char *warning)
{
    char id[EXECUTOR_WARNING_ID_SIZE];

    return words_have(accepted, "executor") || words_have(accepted, executor_warning_id(warning, id));
}

#endif
