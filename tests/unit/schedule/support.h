/* Shared by the tests of this module: zones of the system's tzdata, and schedules and times as text. */
#ifndef CHRONOS_TESTS_SCHEDULE_SUPPORT_H
#define CHRONOS_TESTS_SCHEDULE_SUPPORT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/schedule/schedule.h"

/* Reads /usr/share/zoneinfo; valid until support_release. */
const struct zone *zone_of(const char *name);
int support_release(void **state); /* a group teardown */

int64_t instant_of(const char *rfc3339);

/* Parses one text, anchored at 2024-01-01T00:00:00Z; fails the test if it is refused. */
struct schedule *schedule_of(const char *text, const char *zone, struct schedule_options options);

/* The times after `from` are exactly `expected` (local or UTC, RFC 3339, NULL at the end). */
void assert_instants(const char *text, const char *zone, struct schedule_options options, const char *from,
                     const char *const *expected);
#define assert_next(text, zone, options, from, ...)                                                                    \
    assert_instants(text, zone, options, from, (const char *const[]){__VA_ARGS__, NULL})

/* Expects that `text` is refused with this message. */
void assert_refused(const char *text, const char *message);

extern const struct schedule_options defaults;

#endif
