/* Spans as OTLP takes them: protobuf messages of opentelemetry/proto/trace/v1/trace.proto. */
#ifndef CHRONOS_EXEC_TRACE_OTLP_H
#define CHRONOS_EXEC_TRACE_OTLP_H

#include "exec/trace/context.h"

/* The numbers of the protocol. */
enum otlp_kind { OTLP_INTERNAL = 1, OTLP_CLIENT = 3 };

struct otlp_attribute {
    const char *key;
    const char *text; /* NULL: `number` */
    int64_t number;
};

enum { OTLP_ATTRIBUTES_MAX = 10 };
struct otlp_span {
    const struct id *trace;
    uint64_t id, parent; /* parent 0: none */
    const char *name;
    enum otlp_kind kind;
    int64_t start_ms, end_ms;
    struct otlp_attribute attributes[OTLP_ATTRIBUTES_MAX];
    uint32_t attribute_count;
    const uint8_t *link; /* RUN_LINK_SIZE bytes; NULL: none */
    const char *error;   /* NULL: it did not fail */
};

/* Appends the message without its own tag and size. */
void otlp_span_write(const struct otlp_span *span, struct buffer *out);

/* Describes this node; the first part of each request. */
void otlp_resource_write(const char *node_id, struct buffer *out);
/* The request for `spans`, encoded ones of `span_bytes` bytes in all. Append each after its otlp_span_head. */
void otlp_request_begin(struct bytes resource, size_t spans_size, struct buffer *out);
void otlp_span_head(size_t span_size, struct buffer *out);
size_t otlp_span_full_size(size_t span_size); /* with its head */

#endif
