/* Thresholds of notifiers and jobs (docs/guides/notifications.md). They decide only about messages, never about the
 * list of problems. Any thread. */
#ifndef CHRONOS_STATE_HEALTH_THRESHOLD_H
#define CHRONOS_STATE_HEALTH_THRESHOLD_H

#include "state/problems/problems.h"

/* 0: not set. If both are set, the first one that a problem reaches counts. */
struct threshold {
    int64_t failures, wait_ms;
};
/* A job with one of the two fields replaces both of the notifier. `job` may be NULL. */
struct threshold threshold_of(const struct job_rules *notifier, const struct job_rules *job);
/* The same for the alert of `serial`. Thresholds are for flaky jobs, so the cluster and notifiers have none. */
struct threshold threshold_of_alert(const struct job_rules *notifier, uint64_t serial, const struct job_rules *job);
static inline bool threshold_is_set(struct threshold threshold)
{
    return threshold.failures > 1 || threshold.wait_ms > 0;
}

/* One trouble of one problem. */
struct trouble_age {
    enum job_event kind;
    int64_t streak; /* see problem_streak */
    int64_t opened_ms;
};
struct trouble_age trouble_age_of_event(const struct event_row *event);
/* The failures in a row, by the rules of `level`. No later run can cover them: 0; nor a miss: -1. */
must_use enum status problem_streak(struct state_view *view, const struct problem *problem, uint32_t level,
                                    int64_t *ret, struct error *err);

/* When the trouble may be sent. 0: at once. INT64_MAX: only after further failures. */
int64_t threshold_reached_ms(struct threshold threshold, struct trouble_age trouble);
/* The same, but the number of failures does not cut the wait short. */
int64_t threshold_wait_end_ms(struct threshold threshold, struct trouble_age trouble);

/* Classifies the event about a trouble at `at_ms`. `told_ms` is the time of the notifier's last message about the job,
 * or 0. REACHED: without the newest failure, the trouble had not passed the threshold at the time of that message. So
 * this failure is news even if it repeats an earlier one, and even if the wait has ended during a mute. */
enum threshold_verdict { THRESHOLD_BELOW, THRESHOLD_REACHED, THRESHOLD_PASSED };
enum threshold_verdict threshold_judge(struct threshold threshold, struct trouble_age trouble, int64_t at_ms,
                                       int64_t told_ms);

#endif
