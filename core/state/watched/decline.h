/* How an agent says that it has seen a guard of a line keep its command from starting: by the cause of a success.
 * A range of results has no cause, so it has REASON_DECLINED. */
#ifndef CHRONOS_STATE_WATCHED_DECLINE_H
#define CHRONOS_STATE_WATCHED_DECLINE_H

#include <stdbool.h>
#include <string.h>

#include "lib/base/buffer.h"

#define WATCHED_CAUSE_DECLINED "guard_declined"

static inline bool cause_is_decline(struct bytes cause)
{
    return cause.size == strlen(WATCHED_CAUSE_DECLINED) && memcmp(cause.data, WATCHED_CAUSE_DECLINED, cause.size) == 0;
}

#endif
