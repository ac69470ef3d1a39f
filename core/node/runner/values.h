/* Collects the parameters and outputs that an attempt needs. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_VALUES_H
#define CHRONOS_NODE_RUNNER_VALUES_H

#include "exec/attempt/job.h"
#include "state/state.h"

struct runner;

/* Reads what a job's document says about values, before the cache drops those members. CORRUPT, NO_MEMORY. */
must_use enum status values_read_job(struct job *job, struct bytes document, struct error *err);

/* Returns the text of a buffer in the form of the words of struct run_values. */
static inline const char *values_words(const struct buffer *words)
{
    return words->size > 0 ? words->data : NULL;
}

/* Initialises `out`, and writes the values of the run to it (exec/attempt/run_values.h). INVALID names a parameter that
 * the job refuses or lacks, or an output that the round lacks; TOO_LARGE; errors of the state. The empty `inputs` gets
 * run_values.used, which may be large and is needed only for the start; NULL: `out` has that too. */
must_use enum status values_take(const struct runner *runner, const struct job *job, const struct open_run *run,
                                 struct buffer *out, struct buffer *inputs, struct error *err);

#endif
