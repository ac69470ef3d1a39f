/* The layout for people: who gets it, and its forms of times and ids.
 *
 * It is only a layout. Secrets, escaping, colours, prompts and waiting follow the real terminal. The other layout,
 * "plain", has the same sentences, but exact times, whole ids and no wrapping. Scripts read its tables, so their
 * columns are fixed. */
#ifndef CHRONOS_CTL_TERMINAL_PEOPLE_H
#define CHRONOS_CTL_TERMINAL_PEOPLE_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/schedule/zone.h"

enum { SHORT_ID_SIZE = 8 };

struct people_streams {
    bool output, errors;
};
/* The streams that get this layout, by the terminals and $CHRONOSCTL_LAYOUT. INVALID for an unknown value. */
must_use enum status people_choose(struct people_streams *ret, struct error *err);
size_t people_width(void); /* the present columns of the terminal; 80 without one */

/* "today 04:00", "Sun 04:00" within six days, or "2027-03-01 04:00". `zone` NULL: UTC. */
void people_append_clock(struct buffer *out, int64_t at_ms, int64_t now_ms, const struct zone *zone);
/* For times within one minute: "04:00:07" for today, or else "Sun 04:00:07". */
void people_append_seconds(struct buffer *out, int64_t at_ms, int64_t now_ms, const struct zone *zone);
/* "in 15h", "2m ago", "just now" */
void people_append_distance(struct buffer *out, int64_t at_ms, int64_t now_ms);

/* The end of the id of a run or a pause. Any other text, and NULL, is returned as it is. */
const char *people_short_id(const char *text);
bool people_may_be_short_id(const char *text);

#endif
