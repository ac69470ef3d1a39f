/* A ring buffer of counts for each minute of some weeks. */
#ifndef CHRONOS_NODE_INDEX_MINUTES_H
#define CHRONOS_NODE_INDEX_MINUTES_H

#include <stdint.h>

enum minute_count { MINUTE_SUCCESS, MINUTE_FAILED, MINUTE_MISSED, MINUTE_RUNNING, MINUTE_DUE, MINUTE_COUNTS };
enum { MINUTES_KEPT = 15 * 24 * 60 };

struct minutes;
struct minutes *minutes_new(void);          /* NULL: no memory */
void minutes_free(struct minutes *minutes); /* accepts NULL */
void minutes_add(struct minutes *minutes, int64_t at_ms, enum minute_count what, uint32_t count);
/* The same for `count` events at regular times from first_ms to last_ms. */
void minutes_spread(struct minutes *minutes, int64_t first_ms, int64_t last_ms, enum minute_count what, uint32_t count);
/* From the minute of from_ms to the one before until_ms; 0 for `minutes` NULL. */
int64_t minutes_sum(const struct minutes *minutes, int64_t from_ms, int64_t until_ms, enum minute_count what);

#endif
