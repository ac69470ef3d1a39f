/* What commands write besides tables: sentences, times, and cards. A card is a headline with labelled lines:
 *
 *   backup: ok
 *     Command   echo backup done
 *     Schedule  0 4 * * * (Europe/Berlin)
 *
 * All functions escape their texts. The layout for people also wraps them. */
#ifndef CHRONOS_CTL_TERMINAL_CARD_H
#define CHRONOS_CTL_TERMINAL_CARD_H

#include "ctl/arguments/when.h"
#include "ctl/client/invocation.h"
#include "ctl/terminal/people.h"

void say_line(struct invocation *invocation, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Only `state` gets the colour, and a capital if nothing is before it. `after` may be NULL. */
void say_state(struct invocation *invocation, const char *before, enum cell_style style, const char *state,
               const char *after);
/* Wraps the lines that `out` has after the offset `begin`. It does nothing in the plain layout. */
void say_wrap(const struct invocation *invocation, struct buffer *out, size_t begin);
/* Ends a list: warns people if the node has lost its leader. Returns an exit code. */
int say_if_outdated(struct invocation *invocation);

/* Appends "Sun 04:00 Europe/Berlin, in 15h". `timezone` NULL: that of the open card, or else of this machine. A card
 * names its zone only once. The plain layout gets "2027-01-03T03:00:00.000Z (in 15h)". */
void say_time(const struct invocation *invocation, int64_t at_ms, const char *timezone, struct buffer *out);
/* The id of a run or a pause as the layout shows it. It borrows from `id`, which may be NULL. */
const char *say_id(const struct invocation *invocation, const char *id);
/* Appends " Europe/Berlin", or without `has_name` the offset at that time: " UTC+01:00". */
void say_zone(const struct zone *zone, bool has_name, int64_t at_ms, struct buffer *out);

struct card {
    struct table table;
    struct when_zone zone;
    bool has_named_zone;
};
/* Until card_end, append_member also adds its lines to the card. */
void card_begin(struct invocation *invocation, struct card *card, const char *timezone);
/* `name` "retry_policy" gives the label "Retry policy", and "" continues the line above. `text` NULL: no line. */
void card_add(const struct invocation *invocation, const char *name, enum cell_style style, const char *text);
void card_end(struct invocation *invocation); /* prints the lines, and frees the card */

#endif
