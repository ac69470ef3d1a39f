#include "state/preflight/calendar_alerts.h"

#include <string.h>

#include "state/rows/members.h"
#include "state/state_internal.h"

/* The cause has the last date. */
static uint64_t serial_of(struct bytes calendar, struct bytes cause)
{
    const uint64_t hash = hash64(hash64(0, calendar.data, calendar.size), cause.data, cause.size);
    return CALENDAR_ALERT_FIRST | alert_subject_job(hash);
}

uint64_t calendar_alert_of_warning(const struct early_warning *warning)
{
    return serial_of(texts_one(warning->place), texts_one(warning->cause));
}

uint64_t calendar_alert_of_event(const struct event_row *event)
{
    return serial_of(event->about, event->error);
}

enum status calendar_alert_is_queued(struct state_view *view, uint64_t notifier, uint64_t serial, bool *ret,
                                     struct error *err)
{
    struct rows rows = rows_backward(view, KEY(&events_table), NULL, err);
    struct event_row event;
    *ret = false;
    for (int count = 0; count < SCAN_ROWS_MAX && !*ret && rows_next(&rows, &event); count++) {
        const bool is_own_warning = event.kind == EVENT_EARLY_WARNING && (uint64_t)event.notifier == notifier;
        *ret = is_own_warning && calendar_alert_of_event(&event) == serial;
    }
    return rows_end(&rows, STATUS_OK);
}

void calendar_alert_end_encode(uint64_t serial, struct buffer *out)
{
    put_tagged_header(out, COMMAND_PREFLIGHT);
    put_u8(out, PREFLIGHT_CALENDAR_ALERT);
    put_u64(out, serial);
    put_blob(out, "", 0);
    fields_end(out, fields_begin(out));
}

bool listed_calendars_add(struct listed_calendars *listed, const struct early_warning *warning)
{
    if (warning->kind != EARLY_WARNING_CALENDAR)
        return true;

    const uint64_t place = early_warning_place(warning);
    for (uint32_t i = 0; i < listed->count; i++)
        if (listed->places[i] == place)
            return false;
    if (listed->count < CALENDARS_MAX)
        listed->places[listed->count++] = place;
    return true;
}
