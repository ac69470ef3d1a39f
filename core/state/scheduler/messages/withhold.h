/* Thresholds and mutes on the leader. A withheld event is dropped. Nothing is lost that way, because alerts.c finds
 * that the notifier still owes the problem, and asks withhold_owed whether its time has come. In doubt a message is
 * sent. */
#ifndef CHRONOS_STATE_SCHEDULER_MESSAGES_WITHHOLD_H
#define CHRONOS_STATE_SCHEDULER_MESSAGES_WITHHOLD_H

#include "state/scheduler/scheduler_internal.h"

void withhold_follow_mute(struct scheduler *s, const char *id, struct bytes row); /* an empty row: it is deleted */
void withhold_mark_events(struct scheduler *s); /* sets `muting` and `printed`; call it before choosing events */
/* Finds the mutes that apply to the job at this time. */
void withhold_select_mutes(struct scheduler *s, struct state_view *view, uint64_t serial, int64_t at_ms,
                           struct job_mutes *ret);

/* For an event that reports a trouble. BELOW also if it is muted. */
enum threshold_verdict withhold_judge(const struct scheduler *s, const struct rules *notifier,
                                      const struct pending_event *event);
/* For an event that ends a trouble: whether its beginning may have been withheld from the notifier. */
bool withhold_applies(const struct scheduler *s, const struct rules *notifier, const struct pending_event *event);
/* Removes the withheld troubles from `owed`, and plans the next look at the job. If the alert is open, it adds the
 * troubles of a further problem that has lasted long enough. */
int64_t withhold_owed(struct scheduler *s, const struct rules *notifier, struct watched *watched, int64_t owed);

#endif
