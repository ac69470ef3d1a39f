#include "exec/trace/context.h"

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "lib/base/map.h"

uint64_t trace_span_id(const struct id *execution, enum trace_span_kind kind, uint32_t attempt)
{
    /* The attempt's id is the one of version 0.1.0. */
    uint64_t seed = kind == TRACE_ATTEMPT ? attempt : ((uint64_t)kind + 1) << 32 | attempt;
    uint64_t span = hash64(seed, execution, sizeof *execution);
    return span != 0 ? span : 1;
}

bool trace_is_sampled(const struct id *round, uint32_t rate)
{
    enum { SEED = 'r' }; /* the ids of one millisecond follow each other: only their hash is random */
    return hash64(SEED, round, sizeof *round) % 1000 < rate;
}

void trace_parent_write(const struct id *round, const struct id *execution, uint32_t attempt, bool is_sampled,
                        char out[TRACEPARENT_SIZE])
{
    enum { TRACE_AT = 3, SPAN_AT = TRACE_AT + 32 + 1, FLAGS_AT = SPAN_AT + 16 };
    uint8_t span[8]; /* snprintf would take 2 % of the instructions of a run */
    store_be64(span, trace_span_id(execution, TRACE_ATTEMPT, attempt));
    memcpy(out, "00-", TRACE_AT);
    hex_format(round->bytes, sizeof round->bytes, out + TRACE_AT);
    out[SPAN_AT - 1] = '-';
    hex_format(span, sizeof span, out + SPAN_AT);
    memcpy(out + FLAGS_AT, is_sampled ? "-01" : "-00", TRACEPARENT_SIZE - FLAGS_AT);
}

/* -1: not a digit. Capital letters are not allowed. */
static int digit(char c)
{
    return c >= 'A' && c <= 'F' ? -1 : hex_value(c);
}

/* False also for zeros alone, if `needs_value`. */
static bool read_bytes(const char *text, size_t size, bool needs_value, uint8_t *ret)
{
    uint8_t any = 0;
    for (size_t i = 0; i < size; i++) {
        int high = digit(text[2 * i]), low = digit(text[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        ret[i] = (uint8_t)(high << 4 | low);
        any |= ret[i];
    }
    return any != 0 || !needs_value;
}

bool trace_parent_read(struct bytes text, uint8_t ret[RUN_LINK_SIZE])
{
    enum { SIZE = 55, AT_TRACE = 3, AT_SPAN = 36, AT_FLAGS = 53 };
    const char *at = text.data;
    uint8_t version;
    if (text.size < SIZE || at[AT_TRACE - 1] != '-' || at[AT_SPAN - 1] != '-' || at[AT_FLAGS - 1] != '-' ||
        !read_bytes(at, 1, false, &version) || version == 0xff)
        return false;
    /* Later versions may append more. */
    if (text.size > SIZE && (version == 0 || at[SIZE] != '-'))
        return false;
    return read_bytes(at + AT_TRACE, 16, true, ret) && read_bytes(at + AT_SPAN, 8, true, ret + 16) &&
           read_bytes(at + AT_FLAGS, 1, false, ret + 24);
}
