/* Takes the outputs of a job from the response. Pure. */
#ifndef EXECUTOR_HTTP_ANSWER_OUTPUTS_H
#define EXECUTOR_HTTP_ANSWER_OUTPUTS_H

#include "../run_outputs.h"

/* The source of an output is a JSON pointer. A string gives its text, and
 * any other value the JSON as the server wrote it, so that long numbers keep their digits. False: `why` says which one
 * is missing or null. `answer` has a NUL after its `size` bytes. */
bool answer_outputs_take(struct run_outputs *outputs, const char *answer, size_t size, char *why, size_t why_size);

#endif
