/* Apply for watched jobs. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_WATCHED_APPLY_WATCHED_INTERNAL_H
#define CHRONOS_STATE_WATCHED_APPLY_WATCHED_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/watched/watched.h"

struct job_of_copies;

/* --- lines.c --- */

/* The problem of a job that must not stop: the line is deleted on this host. NULL: it is deleted on none any more. */
must_use enum status watched_follow_deleted_lines(const struct job_of_copies *j, const char *host);

/* --- jobs.c --- */

/* Creates the job of the item, with the settings of its user and command. NOT_FOUND: the item has no job that can be
 * stored. No copies may be open. */
must_use enum status watched_create(struct apply *a, const struct line_report *item);
/* For the walk of SWEEP through watched_jobs_table. */
must_use enum status watched_expire(struct apply *a, const struct sweep *sweep, struct rows *rows);
/* copies_settle for a watched job: it is retired with its last line, and enabled again with the next. */
must_use enum status watched_settle(struct job_of_copies *j);
/* Enters a new watched job into the index, or removes a deleted one. */
must_use enum status watched_index(struct job_of_copies *j, const struct job_spec *spec, bool adds);
/* A part of a step: gives the settings of an edited job to the others with its user and command. */
must_use enum status watched_spread_edit(struct apply *a, const struct row_key *edit, int64_t *budget);

#endif
