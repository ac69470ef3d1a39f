/* Health as feature level 3 keeps it, for entries of that level. Do not change these rules (tests/replay/). Each
 * function stands for the one without "old_" in state/rounds/apply/, which calls it. */
#ifndef CHRONOS_STATE_HEALTH_APPLY_OLD_HEALTH_H
#define CHRONOS_STATE_HEALTH_APPLY_OLD_HEALTH_H

#include "state/health/apply/health_internal.h"

must_use enum status old_count_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                      const struct job_result *result, bool counts);
must_use enum status old_health_mark_done(struct apply *a, uint64_t serial, struct job_marks *marks,
                                          const struct job_result *result);
must_use enum status old_count_backlog(struct apply *a, uint64_t serial, struct job_marks *marks,
                                       const struct backlog_result *result);
must_use enum status old_health_count_calls(struct apply *a, uint64_t serial, const struct job_marks *marks,
                                            int64_t failed, const struct job_result *failure);
must_use enum status old_health_miss(struct apply *a, uint64_t serial, const struct decided_range *range,
                                     bool is_followed);
must_use enum status old_health_unblock(struct apply *a, uint64_t serial, int64_t scheduled_ms);
must_use enum status old_health_quarantine(struct apply *a, uint64_t serial, const char *why);
must_use enum status old_health_set_slow(struct apply *a, const struct open_run *run, bool is_slow);
must_use enum status old_health_set_silent(struct apply *a, uint64_t serial, int64_t since_ms);
must_use enum status old_health_hold(struct apply *a, const struct hold *hold, struct health_row *health);
/* The event that reports a trouble of the job, or its recovery. Borrows from `health`. */
struct event_row old_health_event(const struct apply *a, uint64_t serial, const struct health_row *health,
                                  enum job_event kind);

#endif
