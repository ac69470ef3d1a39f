/* The values of one day, for their median: a list of different values with their counts. When the list grows beyond
 * SKETCH_BINS_WANTED, values lose their lowest bits until it fits or SKETCH_BITS_MIN are left. So the order in which
 * values come does not change the result. */
#ifndef CHRONOS_STATE_TRENDS_SKETCH_H
#define CHRONOS_STATE_TRENDS_SKETCH_H

#include "state/trends/trends.h"

enum {
    SKETCH_BITS_MAX = 48,
    SKETCH_BITS_MIN = 3, /* the middle of a bin is within an eighth of its values */
    SKETCH_BINS_WANTED = 16,
    SKETCH_BINS_MAX = SKETCH_BITS_MAX << (SKETCH_BITS_MIN - 1) /* more than there are values of SKETCH_BITS_MIN */
};
#define SKETCH_VALUE_MAX ((INT64_C(1) << SKETCH_BITS_MAX) - 1)

struct sketch {
    uint32_t bits; /* significant bits that values keep */
    uint32_t bin_count;
    uint64_t min, max;
    struct sketch_bin {
        uint64_t value, count;
    } bins[SKETCH_BINS_MAX]; /* ascending */
};

void sketch_init(struct sketch *sketch);
uint64_t sketch_clamp(int64_t value);                 /* to 0..SKETCH_VALUE_MAX */
uint64_t sketch_round(uint64_t value, uint32_t bits); /* down */
void sketch_add(struct sketch *sketch, int64_t value);
struct trend_values sketch_values(const struct sketch *sketch);

#endif
