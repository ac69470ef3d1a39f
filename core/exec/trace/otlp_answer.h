/* What a collector answers: protobuf messages (OTLP/HTTP, "Response"). Reading stops at the first damaged field. */
#ifndef CHRONOS_EXEC_TRACE_OTLP_ANSWER_H
#define CHRONOS_EXEC_TRACE_OTLP_ANSWER_H

#include <stdint.h>

#include "lib/base/buffer.h"

struct otlp_answer {
    uint64_t rejected;    /* spans */
    struct bytes message; /* borrowed from the body; any bytes, perhaps none */
};

/* The body of a 2xx: ExportTraceServiceResponse, with `partial_success`. */
struct otlp_answer otlp_success_read(struct bytes body);
/* The body of another status: google.rpc.Status. `rejected` is 0. */
struct otlp_answer otlp_failure_read(struct bytes body);

#endif
