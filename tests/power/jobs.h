/* Random changes of jobs, and how the state shows them. */
#ifndef CHRONOS_TESTS_POWER_JOBS_H
#define CHRONOS_TESTS_POWER_JOBS_H

#include "lib/base/buffer.h"
#include "promises.h"
#include "state/state.h"

/* Notes a change and encodes its command. Returns its number. */
uint64_t jobs_change(struct promises *promises, uint64_t *seed, struct buffer *command);
/* False: prints what is wrong. */
bool jobs_read(const struct state *state, struct job_state ret[JOBS]);

#endif
