/* The schedule of a stored job, for a thread that has zones of its own. */
#ifndef CHRONOS_STATE_SCHEDULER_COMPILE_H
#define CHRONOS_STATE_SCHEDULER_COMPILE_H

#include "lib/schedule/schedule.h"
#include "state/rows/record.h"

/* INVALID: this node cannot read it. */
must_use enum status spec_compile(struct zone_table *zones, const struct job_spec *spec, struct schedule **ret,
                                  struct error *err);

#endif
