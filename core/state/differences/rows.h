/* The differences of hosts in the state (state/differences/differences.h). Conventions: state/state.h.
 *
 *   differences_table      host, kind: the list that its link has last proposed; an empty list has no row
 *   differing_hosts_table  job or HOSTS_SERIAL, variant of the problem, host, hash: the differences that a problem
 *                          has. A dismissal deletes these rows and keeps the lists, so nothing is new afterwards */
#ifndef CHRONOS_STATE_DIFFERENCES_ROWS_H
#define CHRONOS_STATE_DIFFERENCES_ROWS_H

#include "state/differences/differences.h"
#include "state/state.h"

struct differing_host {
    char text[DIFFERENCE_TEXT_SIZE], remedy[DIFFERENCE_TEXT_SIZE];
};

/* *ret is borrowed from the view, and may be empty. */
must_use enum status state_get_differences(struct state_view *view, uint32_t host, enum difference_kind kind,
                                           struct bytes *ret, struct error *err);

uint64_t difference_hash(const struct difference *item); /* the variant of its problem */

/* The problem gets the text and the remedy of this host, which is its first one. */
struct problem;
void difference_speak_for(struct problem *problem, const char *host, const struct differing_host *member);

/* --- apply.c --- */

struct apply;
must_use enum status differences_forget_host(struct apply *a, uint32_t host); /* it is removed */

#endif
