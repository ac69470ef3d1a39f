#include "node/index/minutes.h"

#include <stdlib.h>

#define MINUTE_MS INT64_C(60000)

struct minute {
    uint32_t number; /* since 1970; 0: unused */
    uint32_t counts[MINUTE_COUNTS];
};

struct minutes {
    struct minute all[MINUTES_KEPT]; /* by number */
};

struct minutes *minutes_new(void)
{
    return calloc(1, sizeof(struct minutes)); /* untouched minutes take no memory */
}

void minutes_free(struct minutes *minutes)
{
    free(minutes);
}

void minutes_add(struct minutes *minutes, int64_t at_ms, enum minute_count what, uint32_t count)
{
    const uint32_t number = at_ms > 0 && at_ms / MINUTE_MS < UINT32_MAX ? (uint32_t)(at_ms / MINUTE_MS) : 0;
    struct minute *minute = &minutes->all[number % MINUTES_KEPT];
    if (number == 0 || minute->number > number)
        return;
    if (minute->number < number)
        *minute = (struct minute){.number = number};
    minute->counts[what] = minute->counts[what] < UINT32_MAX - count ? minute->counts[what] + count : UINT32_MAX;
}

void minutes_spread(struct minutes *minutes, int64_t first_ms, int64_t last_ms, enum minute_count what, uint32_t count)
{
    const int64_t length = last_ms > first_ms ? (last_ms - first_ms) / MINUTE_MS : 0;
    const uint32_t places = length < count - 1 ? (uint32_t)length + 1 : count;
    for (uint32_t i = 0; i < places && i < MINUTES_KEPT; i++) {
        const int64_t at_ms = places > 1 ? first_ms + (last_ms - first_ms) / (places - 1) * i : first_ms;
        minutes_add(minutes, at_ms, what, count / places + (i < count % places));
    }
}

int64_t minutes_sum(const struct minutes *minutes, int64_t from_ms, int64_t until_ms, enum minute_count what)
{
    int64_t sum = 0;
    for (int64_t number = from_ms / MINUTE_MS; minutes != NULL && number * MINUTE_MS < until_ms; number++) {
        const struct minute *minute = &minutes->all[number % MINUTES_KEPT];
        sum += minute->number == number ? minute->counts[what] : 0;
    }
    return sum;
}
