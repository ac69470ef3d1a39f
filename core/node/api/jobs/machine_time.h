/* Says when a job runs on the clock of this node's machine. A job gets the default time zone, which is often UTC, while
 * its author may have meant the machine's zone, as under cron. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_MACHINE_TIME_H
#define CHRONOS_NODE_API_JOBS_MACHINE_TIME_H

#include "lib/schedule/schedule.h"
#include "node/api/request/context.h"

/* Appends the field `zone_summary` after a comma, if the job has the default zone, can run on this node, and is next
 * due at another time of day there. `schedule` may be NULL. */
must_use enum status machine_time_append(const struct api *api, struct state_view *view, const struct job_spec *spec,
                                         const struct schedule *schedule, struct buffer *out, struct error *err);

#endif
