/* How often a schedule is due, read from its text. The result depends on no clock and no time zone, so apply may use
 * it. */
#ifndef CHRONOS_LIB_SCHEDULE_INTERVAL_H
#define CHRONOS_LIB_SCHEDULE_INTERVAL_H

#include "lib/base/id.h"

/* Whether two due times of one text, or two texts with @at, are at most so many `minutes` apart, which are 1 to 59. H
 * picks the values of `job`. An invalid text has no due times. */
bool schedule_texts_repeat_within(const char *const *texts, uint32_t count, const struct id *job, int minutes);

#endif
