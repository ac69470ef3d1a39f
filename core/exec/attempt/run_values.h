/* The parameters, outputs and expectations of one attempt. A node collects them from the state (node/runner/values.h);
 * the attempt and the assignment of a host carry them encoded. A job that uses none has no bytes. Pure; any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_RUN_VALUES_H
#define CHRONOS_EXEC_ATTEMPT_RUN_VALUES_H

#include <chronos/executor.h>

#include "exec/attempt/masker.h"
#include "lib/base/limits.h"
#include "lib/base/value_reference.h"

enum {
    RUN_SHORT_VALUES_MAX = 512 * 1024,                            /* encoded bytes that agents before 0.10.0 take */
    RUN_VALUES_MAX = RUN_SHORT_VALUES_MAX + RUN_INPUTS_BYTES_MAX, /* with the outputs that the config refers to */
    RUN_LONG_VALUES_MAX = RUN_LISTS_BYTES_MAX + RUN_OUTPUTS_BYTES_MAX, /* of run_report.long_values, with the names */
};

/* Borrowed. The first three are lists of values (state/rounds/values.h). */
struct run_values {
    struct bytes params;
    struct bytes used;            /* outputs of jobs above, named as the config refers to them, and their defaults */
    struct bytes declared;        /* the job's own outputs; the text is as in chronos_run.outputs */
    struct bytes skip_exit_codes; /* a byte for each */
    bool are_references_live;
    uint64_t params_digest; /* of a backfill, for the idempotency key; 0: none */
    struct bytes expect;    /* rules (expectation.h) */
    bool is_guarded;        /* exit code 1 without output is one of skip_exit_codes */
    bool observes_guards;   /* the same, but only if a guard has caused it; agents before 0.7.0 ignore it */
    /* A blank follows each word of these. Agents before 0.10.0 ignore them. NULL: there is none. */
    const char *accepted_warnings; /* the ids and the kind of the executor's warnings that the job has accepted */
    const char *lists;             /* the job's outputs from which a step takes its items */
    bool takes_long_lists;         /* level 10: these may have RUN_LISTS_BYTES_MAX */
    bool repeats_lists;            /* a step has `only_new`, so even a short list is stored once, under its digest */
    uint32_t apart_size;           /* of `used`, if attempt.inputs has it instead; 0: it is here */
};

void run_values_encode(const struct run_values *values, struct buffer *out); /* check out->failed */
bool run_values_are_valid(struct bytes encoded);                             /* for untrusted bytes */
struct run_values run_values_of(struct bytes encoded);                       /* of valid bytes */

/* The digest of the parameters that differ from their defaults; 0 if none does. False: out of memory. */
must_use bool run_values_digest(struct bytes params, struct bytes defaults, uint64_t *ret);

enum { RUN_VALUE_KEY_SIZE = JOB_NAME_MAX + VALUE_REFERENCE_NAME_MAX + 2 };
/* The name in `used` of the reference's default. It has the form of an output, and no job has such an id. */
void run_values_default_key(const struct value_reference *reference, char ret[RUN_VALUE_KEY_SIZE]);
/* Appends the JSON text with references that have no default, and give the same values. Agents of 0.3.0 know no others.
 */
void run_values_drop_defaults(const struct run_values *values, struct bytes json, struct buffer *out);
/* A default stands in for an output that is missing or empty. NULL: the run has no such value. */
const char *run_values_find(const struct run_values *values, const struct value_reference *reference,
                            bool *ret_is_json);
/* Sets `parameters` and `outputs` of the run. They borrow from `values` and from *ret_memory, which the caller frees.
 * False: out of memory. */
must_use bool run_values_give(const struct run_values *values, struct chronos_run *run, struct chronos_kv **ret_memory);

/* What a run gives to the steps below it. */
struct taken_outputs {
    struct buffer outputs, long_values; /* as in struct run_report */
    const char *warning;                /* a list is near a limit; NULL: none is */
};
/* Initialises *ret, and writes the declared outputs of a result to it. `masker` may be NULL. INVALID names the first
 * output that is missing, too large, no text, or has a secret; *ret has the others. NO_MEMORY; *ret is then empty. */
must_use enum status run_values_take_outputs(const struct run_values *values, const struct chronos_result *result,
                                             struct masker *masker, struct taken_outputs *ret, struct error *err);
void taken_outputs_deinit(struct taken_outputs *taken); /* accepts a zeroed one */
/* Returns a warning if the outputs that the run has got are near their limit, and otherwise NULL. */
const char *run_values_warn_of_inputs(const struct run_values *values);

#endif
