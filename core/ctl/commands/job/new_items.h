/* The lines of `job get` about a step with `only_new`. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_NEW_ITEMS_H
#define CHRONOS_CTL_COMMANDS_JOB_NEW_ITEMS_H

#include "ctl/commands/job/view.h"

/* Adds the member `new_items` of a job to the open card. Accepts NULL. */
void new_items_add_to_card(const struct invocation *invocation, const cJSON *memory);

#endif
