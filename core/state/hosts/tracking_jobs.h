/* Finds the jobs that track hosts (job_tracks_hosts), so that a change of a host need not read the problems of other
 * jobs. From LEVEL_TRACKING_JOBS on, each of them has a row in fleet_jobs_table. Other jobs may have one too. */
#ifndef CHRONOS_STATE_HOSTS_TRACKING_JOBS_H
#define CHRONOS_STATE_HOSTS_TRACKING_JOBS_H

#include "state/table.h"

enum { LEVEL_TRACKING_JOBS = 10 };

/* As rows_next_key, for a table whose keys begin with a job, but it skips most rows of jobs that track no hosts. The
 * caller must still check the job. `*job` is the job whose rows are not skipped: start with the job in the prefix of
 * the rows, or with 0 for the whole table. */
bool rows_next_of_tracking_jobs(struct rows *rows, uint64_t *job);

#endif
