#include "exec/trace/otlp.h"

#include <string.h>

#include "lib/base/codec.h"

enum wire { VARINT = 0, FIXED64 = 1, BYTES = 2, FIXED32 = 5 };
enum { VARINT_SIZE_MAX = 10, STATUS_CODE_ERROR = 2 };

/* --- protobuf --- */

static size_t varint(uint64_t value, uint8_t out[VARINT_SIZE_MAX])
{
    size_t size = 0;
    for (; value >= 0x80; value >>= 7)
        out[size++] = (uint8_t)(value | 0x80);
    out[size++] = (uint8_t)value;
    return size;
}

static void put_varint(struct buffer *out, uint64_t value)
{
    uint8_t bytes[VARINT_SIZE_MAX];
    buffer_append(out, bytes, varint(value, bytes));
}

static void put_tag(struct buffer *out, uint32_t field, enum wire wire)
{
    put_varint(out, field << 3 | wire);
}

static void put_bytes(struct buffer *out, uint32_t field, const void *data, size_t size)
{
    put_tag(out, field, BYTES);
    put_varint(out, size);
    buffer_append(out, data, size);
}

static void put_text(struct buffer *out, uint32_t field, const char *text)
{
    put_bytes(out, field, text, strlen(text));
}

static void put_int(struct buffer *out, uint32_t field, int64_t value)
{
    put_tag(out, field, VARINT);
    put_varint(out, (uint64_t)value);
}

static void put_time(struct buffer *out, uint32_t field, int64_t ms)
{
    uint8_t ns[8];
    store_le64(ns, (uint64_t)ms * 1000000);
    put_tag(out, field, FIXED64);
    buffer_append(out, ns, sizeof ns);
}

/* Begins a message in a field; returns the argument for `end`. */
static size_t begin(struct buffer *out, uint32_t field)
{
    put_tag(out, field, BYTES);
    return out->size;
}

/* Puts the size before the message. */
static void end(struct buffer *out, size_t at)
{
    uint8_t size[VARINT_SIZE_MAX];
    size_t message = out->size - at, size_size = varint(message, size);
    buffer_append(out, size, size_size); /* reserves the space */
    if (out->failed != STATUS_OK)
        return;
    memmove(out->data + at + size_size, out->data + at, message);
    memcpy(out->data + at, size, size_size);
}

/* --- messages --- */

static void put_attribute(struct buffer *out, uint32_t field, const struct otlp_attribute *attribute)
{
    enum { KEY = 1, VALUE = 2, TEXT = 1, INT = 3 };
    size_t pair = begin(out, field);
    put_text(out, KEY, attribute->key);
    size_t value = begin(out, VALUE);
    if (attribute->text != NULL)
        put_text(out, TEXT, attribute->text);
    else
        put_int(out, INT, attribute->number);
    end(out, value);
    end(out, pair);
}

static void put_span_id(struct buffer *out, uint32_t field, uint64_t id)
{
    uint8_t bytes[8];
    store_be64(bytes, id); /* as in `traceparent` */
    put_bytes(out, field, bytes, sizeof bytes);
}

static void put_link(struct buffer *out, uint32_t field, const uint8_t link[RUN_LINK_SIZE])
{
    enum { TRACE_ID = 1, SPAN_ID = 2, FLAGS = 6 };
    const uint8_t flags[4] = {link[24], 0, 0, 0};
    size_t at = begin(out, field);
    put_bytes(out, TRACE_ID, link, 16);
    put_bytes(out, SPAN_ID, link + 16, 8);
    put_tag(out, FLAGS, FIXED32);
    buffer_append(out, flags, sizeof flags);
    end(out, at);
}

void otlp_span_write(const struct otlp_span *span, struct buffer *out)
{
    enum { TRACE_ID = 1, SPAN_ID, PARENT = 4, NAME, KIND, START, END, ATTRIBUTES, LINKS = 13, STATUS = 15 };
    enum { MESSAGE = 2, CODE = 3 };
    put_bytes(out, TRACE_ID, span->trace->bytes, sizeof span->trace->bytes);
    put_span_id(out, SPAN_ID, span->id);
    if (span->parent != 0)
        put_span_id(out, PARENT, span->parent);
    put_text(out, NAME, span->name);
    put_int(out, KIND, span->kind);
    put_time(out, START, span->start_ms);
    put_time(out, END, span->end_ms > span->start_ms ? span->end_ms : span->start_ms);
    for (uint32_t i = 0; i < span->attribute_count; i++)
        put_attribute(out, ATTRIBUTES, &span->attributes[i]);
    if (span->link != NULL)
        put_link(out, LINKS, span->link);
    if (span->error == NULL)
        return;
    size_t status = begin(out, STATUS);
    put_text(out, MESSAGE, span->error);
    put_int(out, CODE, STATUS_CODE_ERROR);
    end(out, status);
}

/* --- the request: {1: {1: resource, 2: {1: scope, 2: span ...}}} --- */

enum { RESOURCE_SPANS = 1, RESOURCE = 1, SCOPE_SPANS = 2, SCOPE = 1, SPANS = 2 };

void otlp_resource_write(const char *node_id, struct buffer *out)
{
    enum { ATTRIBUTES = 1 };
    const struct otlp_attribute attributes[] = {
        {"service.name", "chronos", 0}, {"service.version", CHRONOS_VERSION, 0}, {"service.instance.id", node_id, 0}};
    size_t at = begin(out, RESOURCE);
    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++)
        put_attribute(out, ATTRIBUTES, &attributes[i]);
    end(out, at);
}

static size_t field_size(size_t size) /* of a message with a tag below 16 */
{
    uint8_t ignored[VARINT_SIZE_MAX];
    return 1 + varint(size, ignored) + size;
}

size_t otlp_span_full_size(size_t span_size)
{
    return field_size(span_size);
}

void otlp_span_head(size_t span_size, struct buffer *out)
{
    put_tag(out, SPANS, BYTES);
    put_varint(out, span_size);
}

void otlp_request_begin(struct bytes resource, size_t spans_size, struct buffer *out)
{
    static const char scope[] = {SCOPE << 3 | BYTES, 9, 1 << 3 | BYTES, 7, 'c', 'h', 'r', 'o', 'n', 'o', 's'};
    size_t scope_spans = sizeof scope + spans_size;
    put_tag(out, RESOURCE_SPANS, BYTES);
    put_varint(out, resource.size + field_size(scope_spans));
    buffer_append(out, resource.data, resource.size);
    put_tag(out, SCOPE_SPANS, BYTES);
    put_varint(out, scope_spans);
    buffer_append(out, scope, sizeof scope);
}
