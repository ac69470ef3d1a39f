/* When a line may change hands. Cron reads its files in the first seconds of a minute, so a change between seconds 10
 * and 45 leaves that minute to the old side and gives the next one to the new side. Times are on the wall clock. */
#ifndef CHRONOS_AGENT_CRON_HANDOVER_H
#define CHRONOS_AGENT_CRON_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>

enum { HANDOVER_MINUTE_MS = 60 * 1000, HANDOVER_OPENS_MS = 10 * 1000, HANDOVER_CLOSES_MS = 45 * 1000 };

/* Of the minute that `at_ms` is in. */
static inline int64_t handover_opening_ms(int64_t at_ms)
{
    return at_ms - at_ms % HANDOVER_MINUTE_MS + HANDOVER_OPENS_MS;
}

static inline int64_t handover_closing_ms(int64_t at_ms)
{
    return at_ms - at_ms % HANDOVER_MINUTE_MS + HANDOVER_CLOSES_MS;
}

static inline bool handover_is_open(int64_t at_ms)
{
    return at_ms >= handover_opening_ms(at_ms) && at_ms < handover_closing_ms(at_ms);
}

/* The first opening after `at_ms`. */
static inline int64_t handover_next_ms(int64_t at_ms)
{
    const int64_t opening_ms = handover_opening_ms(at_ms);
    return at_ms < opening_ms ? opening_ms : opening_ms + HANDOVER_MINUTE_MS;
}

#endif
