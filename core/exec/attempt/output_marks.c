#include "exec/attempt/output_marks.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"

enum { FORMAT = 1, ENCODED_SIZE = 8 + 8 + 1 };

void output_marks_deinit(struct output_marks *marks)
{
    free(marks->items);
    *marks = (struct output_marks){0};
}

/* --- adding --- */

static bool covers(const struct output_mark *mark, const struct output_mark *later, int64_t span_ms)
{
    return mark->stream == later->stream && later->at_ms >= mark->at_ms && later->at_ms - mark->at_ms <= span_ms;
}

static void widen_span(struct output_marks *marks)
{
    uint32_t last = 0;
    marks->span_ms = 2 * marks->span_ms + 1;
    for (uint32_t i = 1; i < marks->count; i++)
        if (!covers(&marks->items[last], &marks->items[i], marks->span_ms))
            marks->items[++last] = marks->items[i];
    marks->count = last + 1;
}

static void join_pairs(struct output_marks *marks)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < marks->count; i += 2) {
        struct output_mark joined = marks->items[i];
        if (i + 1 < marks->count && marks->items[i + 1].stream != joined.stream)
            joined.stream = 0;
        marks->items[count++] = joined;
    }
    marks->count = count;
}

/* Leaves at most half of `max`. Times become less exact before streams become unknown. */
static void thin_out(struct output_marks *marks, uint32_t max)
{
    int64_t whole_ms = marks->items[marks->count - 1].at_ms - marks->items[0].at_ms;
    while (marks->count > max / 2 && marks->span_ms < whole_ms)
        widen_span(marks);
    while (marks->count > max / 2)
        join_pairs(marks);
}

void output_marks_add(struct output_marks *marks, const struct output_mark *mark, uint32_t max)
{
    if (marks->count > 0 && covers(&marks->items[marks->count - 1], mark, marks->span_ms))
        return;
    if (marks->count >= max)
        thin_out(marks, max);
    if (!ARRAY_RESERVE(&marks->items, &marks->capacity, marks->count + 1)) {
        if (marks->count == 0)
            return;
        thin_out(marks, marks->count);
    }
    marks->items[marks->count++] = *mark;
}

void output_marks_forget(struct output_marks *marks, uint64_t from, uint64_t to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < marks->count; i++) {
        bool is_last = i + 1 == marks->count;
        if (marks->items[i].offset < from || is_last || marks->items[i + 1].offset > to)
            marks->items[count++] = marks->items[i];
    }
    marks->count = count;
}

/* --- encoding --- */

void output_marks_encode_format(struct buffer *out)
{
    put_u8(out, FORMAT);
}

void output_marks_encode_one(const struct output_mark *mark, struct buffer *out)
{
    put_u64(out, mark->offset);
    put_u64(out, (uint64_t)mark->at_ms);
    put_u8(out, mark->stream);
}

bool output_marks_decode(struct bytes encoded, struct output_marks *ret)
{
    struct reader r = reader_of(encoded.data, encoded.size);
    *ret = (struct output_marks){0};
    if (encoded.size <= 1 || encoded.size > OUTPUT_MARKS_ENCODED_MAX || (encoded.size - 1) % ENCODED_SIZE != 0 ||
        take_u8(&r) != FORMAT)
        return false;
    uint32_t count = (uint32_t)((encoded.size - 1) / ENCODED_SIZE);
    struct output_mark *items = calloc(count, sizeof *items);
    if (items == NULL)
        return false;
    *ret = (struct output_marks){.items = items, .count = count, .capacity = count};
    for (uint32_t i = 0; i < count; i++) {
        items[i].offset = take_u64(&r);
        items[i].at_ms = (int64_t)take_u64(&r);
        items[i].stream = take_u8(&r);
        if (i > 0 && items[i].offset < items[i - 1].offset) {
            output_marks_deinit(ret);
            return false;
        }
    }
    return true;
}
