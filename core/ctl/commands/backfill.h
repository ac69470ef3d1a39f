/* Says which work of backfills the deletion of a job drops. */
#ifndef CHRONOS_CTL_COMMANDS_BACKFILL_H
#define CHRONOS_CTL_COMMANDS_BACKFILL_H

#include "ctl/client/invocation.h"

/* Call it before the deletion. NULL: the node has not sent the list. Free it with cJSON_Delete. */
cJSON *backfills_read(struct invocation *invocation, const char *reference);
void backfills_tell_of_deletion(const cJSON *list); /* accepts NULL */

#endif
