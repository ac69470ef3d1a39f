/* The note that a run of a watched job has in place of output that its host keeps. */
#ifndef CHRONOS_STATE_WATCHED_KEPT_OUTPUT_H
#define CHRONOS_STATE_WATCHED_KEPT_OUTPUT_H

#include <string.h>

#include "lib/base/buffer.h"

#define KEPT_OUTPUT_NOTE "[chronos: the output stays on the host, because cron_output in its agent.yaml does not name "

static inline bool output_is_kept(struct bytes text)
{
    return text.size >= sizeof KEPT_OUTPUT_NOTE - 1 &&
           memcmp(text.data, KEPT_OUTPUT_NOTE, sizeof KEPT_OUTPUT_NOTE - 1) == 0;
}

#endif
