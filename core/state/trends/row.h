/* The rows of trends (docs/internals/formats.md, "Trends"). Keys begin with the day, so that the rows that runs change
 * are neighbours, and the oldest ones come first. */
#ifndef CHRONOS_STATE_TRENDS_ROW_H
#define CHRONOS_STATE_TRENDS_ROW_H

#include "state/trends/sketch.h"

enum {
    TRENDS_KEY_KIND = 96,
    TRENDS_DAY_DELETED = 0 /* the row under this day lists the days that SWEEP is to delete for a deleted job */
};

struct trend_key {
    uint8_t bytes[1 + 4 + 8];
};
struct trend_key trend_key(uint32_t day, uint64_t serial);
bool is_trend_key(struct bytes key); /* of the table STATE_TRENDS, which has other rows too */
/* False: the key has the wrong size. */
bool trend_key_read(struct bytes key, uint32_t *ret_day, uint64_t *ret_serial);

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

/* The row under TRENDS_DAY_DELETED. */
struct trend_span {
    uint32_t first_day, day_count;
};
enum { TREND_SPAN_SIZE = 9, TREND_SPAN_DAYS_MAX = TRENDS_DAYS_MAX + 1 };
void trend_span_encode(struct trend_span span, uint8_t out[TREND_SPAN_SIZE]);
must_use enum status trend_span_decode(struct bytes bytes, struct trend_span *ret, struct error *err);

/* As state_check_row. */
must_use enum status trends_check_row(struct bytes key, struct bytes row, struct error *err);

#endif
