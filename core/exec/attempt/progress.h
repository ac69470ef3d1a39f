/* Carries the progress of a notification or an e-mail from one attempt to the next. It is the beginning of an attempt's
 * error (PLUGIN_PROGRESS_PREFIX in chronos/plugin_context.h), which the state replicates. Pure. */
#ifndef CHRONOS_EXEC_ATTEMPT_PROGRESS_H
#define CHRONOS_EXEC_ATTEMPT_PROGRESS_H

#include "exec/attempt/message.h"
#include "state/rows/record.h"

/* The size of the progress with which the error begins, with its blank; 0: it has none. */
size_t run_progress_size(const char *error);
/* The newest progress in the history of such a run, borrowed from `run`. Size 0: none. */
struct bytes run_progress_find(const struct open_run *run);
/* Adds the progress of the attempt, if it has one, to the items of its message. NO_MEMORY. */
must_use enum status run_progress_add(struct run_message *message, const struct attempt *attempt, struct error *err);

#endif
