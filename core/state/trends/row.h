/* The rows of trends (docs/internals/formats.md, "Trends"). */
#ifndef CHRONOS_STATE_TRENDS_ROW_H
#define CHRONOS_STATE_TRENDS_ROW_H

#include "state/trends/sketch.h"

enum { TRENDS_DAY_DELETED = 0 }; /* deleted_trends_table has the keys of this day */

enum trend_measure { TREND_DURATION, TREND_LATE, TREND_OUTPUT, TREND_CPU, TREND_MEASURE_COUNT };

/* All numbers are 0 to SKETCH_VALUE_MAX. */
struct trend_row {
    uint64_t results[RUN_STATUS_COUNT];
    uint64_t unusual, peak_memory_bytes;
    uint32_t edit_count;
    struct trend_edit edits[TREND_EDITS_MAX];
    struct sketch measures[TREND_MEASURE_COUNT];
};
void trend_row_init(struct trend_row *row);

enum {
    TREND_NUMBER_SIZE_MAX = 7,
    TREND_ROW_SIZE_MAX = TREND_NUMBER_SIZE_MAX *
                         (5 + RUN_STATUS_COUNT + 2 * TREND_EDITS_MAX + TREND_MEASURE_COUNT * (4 + 2 * SKETCH_BINS_MAX))
};
size_t trend_row_encode(const struct trend_row *row, uint8_t out[TREND_ROW_SIZE_MAX]); /* returns the size */
/* CORRUPT leaves *ret in any state. */
must_use enum status trend_row_decode(struct bytes bytes, struct trend_row *ret, struct error *err);

/* deleted_trends_table */
struct trend_span {
    uint32_t first_day, day_count;
};
enum { TREND_SPAN_DAYS_MAX = TRENDS_DAYS_MAX + 1 };

#endif
