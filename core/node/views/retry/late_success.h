/* Finds work of a problem that is done after all: its run was lost, and the node reported a success later. A retry
 * would do it twice. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_LATE_SUCCESS_H
#define CHRONOS_NODE_VIEWS_RETRY_LATE_SUCCESS_H

#include "node/views/problems.h"

struct late_success {
    const char *why_no_retry;          /* NULL: there is no such work */
    char command[PROBLEM_REMEDY_SIZE]; /* settles only that work, and runs the steps that it has blocked */
};
must_use enum status late_success_find(struct state_view *view, const struct problem *problem, struct late_success *ret,
                                       struct error *err);

#endif
