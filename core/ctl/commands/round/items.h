/* The items of a round, for people: their counts in a line, and their list. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_ITEMS_H
#define CHRONOS_CTL_COMMANDS_ROUND_ITEMS_H

#include "ctl/client/invocation.h"

/* Appends "10 of 12 items succeeded, 1 skipped; failed: customer=acme" for the member "items" of a step or a round.
 * Escapes nothing. */
void items_append(const cJSON *items, struct buffer *out);
/* Prints all items of a round in the chosen format. Returns an exit code. */
int items_show(struct invocation *invocation, const char *round);
/* Finds the items of the round that have the values of --param. Several need --all. Returns an exit code. *ret: an
 * array of objects with "id"; free it with cJSON_Delete. */
int items_choose(struct invocation *invocation, const char *round, cJSON **ret);

#endif
