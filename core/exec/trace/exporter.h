/* Sends spans to a collector: OTLP over HTTP, from a thread of its own. It never blocks the caller: while the collector
 * does not answer, TRACE_SPANS_MAX spans wait, and the oldest ones are dropped. */
#ifndef CHRONOS_EXEC_TRACE_EXPORTER_H
#define CHRONOS_EXEC_TRACE_EXPORTER_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct exporter;

/* `endpoint`: URL of the collector; /v1/traces is appended unless it ends so. */
must_use enum status exporter_start(const char *endpoint, const char *node_id, struct exporter **ret,
                                    struct error *err);
/* Sends what waits, for at most EXPORTER_STOP_MS. Blocks. Accepts NULL. */
enum { EXPORTER_STOP_MS = 2000 };
void exporter_stop(struct exporter *exporter);
/* A message of otlp_span_write; copied. */
void exporter_add(struct exporter *exporter, struct bytes span);

struct exporter_stats {
    uint64_t sent, dropped; /* spans */
    uint32_t waiting;
};
void exporter_stats(struct exporter *exporter, struct exporter_stats *ret);

#endif
