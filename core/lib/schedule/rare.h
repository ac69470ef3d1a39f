/* How often a schedule is due. Pure. */
#ifndef CHRONOS_LIB_SCHEDULE_RARE_H
#define CHRONOS_LIB_SCHEDULE_RARE_H

#include "lib/schedule/schedule.h"

/* Whether the next due times after the due time `due_ms` are at least an hour apart on average. */
bool schedule_is_rare(const struct schedule *schedule, int64_t due_ms);

#endif
