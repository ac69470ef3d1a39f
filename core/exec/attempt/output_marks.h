/* Marks: when each piece of an output was written, and to which stream. Their number is limited: if more are added,
 * neighbours are joined, so that times become less exact.
 *
 * Encoded: u8 format, then for each mark u64 offset, i64 time, u8 stream. */
#ifndef CHRONOS_EXEC_ATTEMPT_OUTPUT_MARKS_H
#define CHRONOS_EXEC_ATTEMPT_OUTPUT_MARKS_H

#include <stdbool.h>

#include "lib/base/buffer.h"

enum { OUTPUT_MARKS_MAX = 8192, OUTPUT_MARKS_ENCODED_MAX = 1 + (OUTPUT_MARKS_MAX + 2) * (8 + 8 + 1) };

struct output_mark {
    uint64_t offset; /* of the first byte; the mark is for all bytes before the next one */
    int64_t at_ms;   /* since 1970 UTC; 0: unknown */
    uint8_t stream;  /* enum chronos_stream; 0: unknown, 3: both in one pipe */
};

/* Zeroed: empty. */
struct output_marks {
    struct output_mark *items; /* by offset */
    uint32_t count, capacity;
    int64_t span_ms; /* what one stream wrote within this time after a mark has no other mark */
};

void output_marks_deinit(struct output_marks *marks);
/* Adds a mark after all others, unless the last one covers it. `max`: most marks to keep, at least 2. */
void output_marks_add(struct output_marks *marks, const struct output_mark *mark, uint32_t max);
/* Removes marks that only cover bytes in [from, to). */
void output_marks_forget(struct output_marks *marks, uint64_t from, uint64_t to);

void output_marks_encode_format(struct buffer *out);
void output_marks_encode_one(const struct output_mark *mark, struct buffer *out);
/* False: damaged, too many, or of a newer format; then *ret is empty. The caller calls output_marks_deinit. */
bool output_marks_decode(struct bytes encoded, struct output_marks *ret);

#endif
