/* Offers (feature level 3) let a step of a round start with the commit that ends its parent. When the leader appends a
 * REPORT, it appends a FOLLOW with the field COMMAND_FIELD_OFFERS behind it, without waiting for the result. An offer
 * is the TRIGGER that the leader would send for a dependent, with a node. Apply follows the results of that REPORT, and
 * uses the offers of the steps that start. An offer that does not fit has no effect: the events stay, and the leader
 * answers them one commit later. */
#ifndef CHRONOS_STATE_ROUNDS_OFFERS_H
#define CHRONOS_STATE_ROUNDS_OFFERS_H

#include "state/command.h"

enum {
    COMMAND_FIELD_OFFERS = COMMAND_FIELD_TIMES + 1, /* of FOLLOW */
    OFFERS_MAX = 16,                                /* of one command */
};

struct offer {
    uint64_t serial;
    uint32_t job_version;
    int64_t scheduled_ms; /* of the round, for which the leader has judged calendars */
    struct id execution;
    enum reason reason;         /* NONE, CALENDAR or PAUSED, as in a TRIGGER */
    struct placement_node node; /* name "": no node yet */
    bool may_run;               /* not in the command: `on` fits the parent's end, so the leader chooses a node */
};
struct offer_list {
    uint64_t index; /* of the REPORT in the log */
    uint32_t count;
    struct offer items[OFFERS_MAX];
};

void offers_encode(const struct offer_list *offers, struct buffer *out); /* a whole FOLLOW; `out` must be empty */
must_use bool offers_decode(struct bytes field, struct offer_list *ret); /* false: damaged */

#endif
