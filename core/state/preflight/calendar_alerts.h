/* Level 9: a notifier sends the warning about a calendar's last date once, although several jobs may have that warning
 * (state/scheduler/index/calendar_warnings.h).
 *
 * So its row of `alerts` belongs to the calendar and that date, and to no job. The row outlasts the jobs' warnings. The
 * leader deletes it when the calendar has another last date, or is deleted. */
#ifndef CHRONOS_STATE_PREFLIGHT_CALENDAR_ALERTS_H
#define CHRONOS_STATE_PREFLIGHT_CALENDAR_ALERTS_H

#include "state/health/alerts.h"
#include "state/preflight/preflight.h"

/* The kind in the alert_subject of such a row, of its event, and of an item of OWE for a job's calendars. */
enum { ALERT_KIND_CALENDAR = 1 };
#define CALENDAR_ALERT_FIRST (ALERT_OF_WARNING | alert_subject(0, ALERT_KIND_CALENDAR))

/* Returns the serial in the key of `alerts`, for a warning of the kind EARLY_WARNING_CALENDAR or for its event. */
uint64_t calendar_alert_of_warning(const struct early_warning *warning);
uint64_t calendar_alert_of_event(const struct event_row *event);
static inline bool alert_is_of_calendar(uint64_t serial)
{
    return serial - alert_subject_job(serial) == CALENDAR_ALERT_FIRST;
}

/* Finds whether an event for this alert waits for the notifier's next message. */
must_use enum status calendar_alert_is_queued(struct state_view *view, uint64_t notifier, uint64_t serial, bool *ret,
                                              struct error *err);
/* Writes the command that deletes this alert of all notifiers. */
void calendar_alert_end_encode(uint64_t serial, struct buffer *out);

/* The calendars that a list has named. Start with zeros. */
struct listed_calendars {
    uint32_t count;
    uint64_t places[CALENDARS_MAX];
};
/* Notes the warning's calendar. False: the list has named it before, so leave this warning out. */
bool listed_calendars_add(struct listed_calendars *listed, const struct early_warning *warning);

#endif
