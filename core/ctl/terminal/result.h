/* The result of a run, an attempt, a host run or a step in the node's words. */
#ifndef CHRONOS_CTL_TERMINAL_RESULT_H
#define CHRONOS_CTL_TERMINAL_RESULT_H

#include "lib/base/json.h"

const char *result_label(const cJSON *run); /* "timed out"; it may borrow from `run` */
/* "skipped: the job was paused" */
void result_append_text(const cJSON *run, struct buffer *out);
/* For a place that already shows the status: "the job was paused", "waits for approval", or nothing. */
void result_append_detail(const cJSON *run, struct buffer *out);
/* Continues "waits" for the code of a reason: " for its node", ": no node has a free slot". */
void result_append_wait(const char *reason, struct buffer *out);

#endif
