/* Business days in a cron expression: `4B` is the fourth business day of the month, `LB` the last one, and `LB-2` the
 * second one before that. Pure.
 *
 * A business day is a day that the job's calendars allow; entries with hours do not count. Saturday and Sunday are no
 * business days, unless the calendars define the week: by `only`, or by excluding whole weekdays.
 *
 * Such a schedule always has moves (moves.h), and gets its calendars from schedule_set_moves. */
#ifndef CHRONOS_LIB_SCHEDULE_BUSINESS_DAYS_H
#define CHRONOS_LIB_SCHEDULE_BUSINESS_DAYS_H

#include <stdbool.h>
#include <stdint.h>

enum { LEVEL_BUSINESS_DAYS = 10 }; /* the feature level */

struct schedule;
bool schedule_has_business_days(const struct schedule *schedule);
/* The same for the texts of a valid schedule, without parsing them. */
bool schedule_texts_have_business_days(const char *const *texts, uint32_t count);

/* A month with too few business days has no due time. It is reported on the day on which the count ends: the last one,
 * or the first one for `LB-n`. Finds the first such time in (after_ms, until_ms] that is no due time as well. */
bool schedule_find_missing_day(const struct schedule *schedule, int64_t after_ms, int64_t until_ms, int64_t *ret_ms);

/* Returns the original time that today's calendars give to the work of an earlier original time. An edit of a calendar
 * can shift a business day within its month. Any other time stays. */
int64_t schedule_present_original(const struct schedule *schedule, int64_t original_ms);

#endif
