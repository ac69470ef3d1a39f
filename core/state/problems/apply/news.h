/* The messages that a failing job sends at most once an hour: about different failures, and with the number of its
 * failed items (state/problems/news.h). Feature level 10. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_NEWS_H
#define CHRONOS_STATE_PROBLEMS_APPLY_NEWS_H

#include "state/problems/apply/problems_internal.h"

/* Takes the event of a different failure, which the caller adds afterwards. Clears its `is_repeat` if it may go now,
 * and otherwise keeps a copy for later. */
must_use enum status news_add_failure(struct job_problems *p, struct event_row *event);
/* Notes that no notifier gets this event. */
must_use enum status news_drop_event(struct apply *a, const struct event_row *event);

/* The last of the job's items or sets has ended, and `failed` of them have failed. No problems may be open. */
must_use enum status news_count_items(struct apply *a, uint64_t serial, int64_t failed, int64_t total);
/* The same after each result of a job with sets. It waits for the last open run. */
must_use enum status news_count_sets(struct apply *a, uint64_t serial, const struct job_marks *marks);

/* Adds the events that have waited longest, and any others whose hour is over. It clears `owes_reminder` if they stand
 * for that reminder. The caller saves the summary. */
must_use enum status news_send_due(struct apply *a, uint64_t serial, struct health_summary *summary);
/* Call it with the new summary of changed problems, before the event `recovered`. If the job fails no more, its waiting
 * failures go with that event. A dismissal deletes those of its problems. */
must_use enum status news_follow_problems(struct job_problems *p, struct health_row *health);

must_use enum status news_delete_job(struct apply *a, uint64_t serial);

#endif
