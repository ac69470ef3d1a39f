/* Writes the rows that state/hosts/tracking_jobs.h reads. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_HOSTS_APPLY_TRACKING_JOBS_H
#define CHRONOS_STATE_HOSTS_APPLY_TRACKING_JOBS_H

#include "state/apply/apply_internal.h"

must_use enum status tracking_jobs_follow_spec(struct apply *a, const struct job_spec *spec);
must_use enum status tracking_jobs_delete_job(struct apply *a, uint64_t job);
/* Marks the existing jobs, if the entry raises the feature level to one that has these rows. */
must_use enum status tracking_jobs_upgrade(struct apply *a, uint32_t level);

#endif
