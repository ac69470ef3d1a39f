/* Counts durations in buckets, as Prometheus reads them. No lock: one thread adds and reads. */
#ifndef CHRONOS_LIB_BASE_HISTOGRAM_H
#define CHRONOS_LIB_BASE_HISTOGRAM_H

#include <stdint.h>

enum { HISTOGRAM_BUCKETS_MAX = 16 };
#define HISTOGRAM_END UINT64_MAX

struct histogram {
    const uint64_t *bounds_us; /* upper bounds of the buckets, ascending; the last one is HISTOGRAM_END */
    uint64_t counts[HISTOGRAM_BUCKETS_MAX], sum_us;
};

static inline void histogram_add(struct histogram *histogram, uint64_t us)
{
    uint32_t bucket = 0;
    while (us > histogram->bounds_us[bucket])
        bucket++;
    histogram->counts[bucket]++;
    histogram->sum_us += us;
}

#endif
