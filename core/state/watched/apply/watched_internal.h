/* Apply for watched jobs. state/copies/apply/copies_internal.h has what copies ask of it. */
#ifndef CHRONOS_STATE_WATCHED_APPLY_WATCHED_INTERNAL_H
#define CHRONOS_STATE_WATCHED_APPLY_WATCHED_INTERNAL_H

#include "state/copies/apply/copies_internal.h"
#include "state/watched/watched.h"

/* --- lines.c --- */

/* The problem of a job that must not stop: the line is deleted on this host. NULL: it is deleted on none any more. */
must_use enum status watched_follow_deleted_lines(const struct job_of_copies *j, const char *host);

/* --- jobs.c --- */

/* Creates the job of the item, with the settings of its user and command. NOT_FOUND: the item has no job that can be
 * stored. No copies may be open. */
must_use enum status watched_create(struct apply *a, const struct line_report *item);
/* For the walk of SWEEP through watched_jobs_table. */
must_use enum status watched_expire(struct apply *a, const struct sweep *sweep, struct rows *rows);

#endif
