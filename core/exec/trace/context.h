/* W3C trace context: each round is a trace, with its id. The spans in it have ids that follow from their run, so
 * every node and host knows them. */
#ifndef CHRONOS_EXEC_TRACE_CONTEXT_H
#define CHRONOS_EXEC_TRACE_CONTEXT_H

#include "lib/base/buffer.h"
#include "lib/base/id.h"
#include "state/rows/rules.h"

enum trace_span_kind { TRACE_RUN, TRACE_DECISION, TRACE_WAIT, TRACE_ATTEMPT };
/* `attempt`: of an ATTEMPT, or that a WAIT comes before; otherwise 0. Never returns 0. */
uint64_t trace_span_id(const struct id *execution, enum trace_span_kind kind, uint32_t attempt);

/* Whether the spans of this round are sent. `rate`: in thousandths of all rounds. */
bool trace_is_sampled(const struct id *round, uint32_t rate);

/* The header `traceparent` for what an attempt calls. */
enum { TRACEPARENT_SIZE = 56 };
void trace_parent_write(const struct id *round, const struct id *execution, uint32_t attempt, bool is_sampled,
                        char out[TRACEPARENT_SIZE]);
/* Reads the `traceparent` of a request as runs store it. False: it is not valid, and counts as absent. */
bool trace_parent_read(struct bytes text, uint8_t ret[RUN_LINK_SIZE]);

#endif
