/* Finds the edit that may have caused a failure. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_SUSPECT_EDIT_H
#define CHRONOS_NODE_VIEWS_RETRY_SUSPECT_EDIT_H

#include "state/state.h"

/* *ret is the job, without its document. NOT_FOUND unless its newest version came before `failed_ms`, changed what
 * the job does, and has had no success. */
must_use enum status suspect_edit_find(struct state_view *view, const struct id *job, int64_t failed_ms,
                                       struct job_row *ret, struct error *err);

#endif
