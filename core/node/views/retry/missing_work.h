/* The command on a silence or a deadline. These problems have no retry of their own, and close when work is done. The
 * thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_MISSING_WORK_H
#define CHRONOS_NODE_VIEWS_RETRY_MISSING_WORK_H

#include "node/views/problems.h"

/* Writes the command that gets the work done: the retry of another problem, a trigger, or the end of a pause. If no
 * command can do that, it writes the dismissal. "": the work is under way, so the problem closes by itself. */
must_use enum status missing_work_advise(const struct health_reader *reader, struct state_view *view,
                                         const struct problem *problem, char ret[PROBLEM_REMEDY_SIZE],
                                         struct error *err);

#endif
