/* Expands recurrence rules (RRULE) with libical. The library is loaded at the first rule, because it needs ICU, which
 * would add 4 ms to each start of chronosctl. One thread at a time; the timer only on the main thread. */
#ifndef CHRONOS_MODEL_HOLIDAYS_ICALENDAR_RULE_H
#define CHRONOS_MODEL_HOLIDAYS_ICALENDAR_RULE_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct ics_rule {
    const char *text;  /* FREQ=YEARLY;BYMONTH=11;BYDAY=4TH */
    const char *label; /* of the file */
    uint32_t line;
    int64_t first_day, last_day; /* since 1970-01-01: DTSTART, and the last day that is wanted */
};

/* Appends the rule's days as int64_t, ascending. COUNT and UNTIL are the caller's to apply. MALFORMED; NOT_READY: there
 * is no libical; NO_MEMORY. */
must_use enum status ics_rule_expand(const struct ics_rule *rule, struct buffer *out_days, struct error *err);

/* Limits the reading of a file: prints a message and ENDS THE PROGRAM after ICALENDAR_SECONDS_MAX of processor time.
 * libical searches for very long if a rule has no day, and has no way to cancel that. */
enum { ICS_TIMER_EXIT_CODE = 2 };
void ics_rule_start_timer(const char *label);
void ics_rule_stop_timer(void);

#endif
