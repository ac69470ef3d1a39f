/* Which jobs have due times that follow their calendars. Pure. */
#ifndef CHRONOS_STATE_JOBS_BUSINESS_DAYS_H
#define CHRONOS_STATE_JOBS_BUSINESS_DAYS_H

#include "lib/schedule/business_days.h"
#include "state/rows/record.h"

static inline bool spec_has_business_days(const struct job_spec *spec)
{
    return schedule_texts_have_business_days(spec->schedules, spec->schedule_count);
}

/* Whether the job's schedule needs its calendars and its move marks (lib/schedule/moves.h). */
static inline bool spec_has_moves(const struct job_spec *spec)
{
    return spec->rules.on_excluded != ON_EXCLUDED_SKIP || spec_has_business_days(spec);
}

#endif
