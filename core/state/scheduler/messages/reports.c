#include "state/scheduler/messages/reports.h"

#include <stdio.h>

#include "state/health/subscriptions.h"
#include "state/tables.h"

enum { RETRY_MS = 60 * 1000, DAY_MS = 24 * 3600 * 1000 };

static enum status find_due(struct scheduler *s, struct state_view *view, uint64_t notifier, int64_t *ret_ms,
                            struct error *err)
{
    struct subscription subscription;
    TRY(row_get(view, KEY(&subscriptions_table, notifier), &subscription, err));
    if (subscription.reports_from_ms > s->wall_ms + DAY_MS) { /* a clock was far ahead */
        *ret_ms = s->wall_ms;
        return STATUS_OK;
    }

    struct job_spec spec;
    const struct zone *zone = NULL;
    TRY(state_get_spec(view, notifier, &spec, err));
    if (scheduler_zone(s, spec.timezone, &zone, err) != STATUS_OK) /* a report at another hour is better than none */
        TRY(scheduler_zone(s, "UTC", &zone, err));

    char text[64];
    const int minute = (int)spec.rules.report_minute;
    (void)snprintf(text, sizeof text, "%d %d * * %s", minute % 60, minute / 60, spec.rules.report_days > 1 ? "1" : "*");

    const char *const texts[] = {text};
    struct schedule *schedule = NULL;
    TRY(schedule_parse(texts, 1, zone, (struct schedule_options){.job = NULL}, 0, &schedule, err));
    const bool is_found = schedule_next(schedule, subscription.reports_from_ms, ret_ms);
    schedule_free(schedule);
    return is_found ? STATUS_OK : STATUS_NOT_FOUND;
}

bool job_sends_reports(const struct job *job)
{
    return job_sends_messages(job) && job->rules->given.report_days > 0;
}

void report_look(struct scheduler *s, struct watched *notifier, struct owing *owing)
{
    int64_t due_ms = 0;
    enum status status = STATUS_NOT_FOUND;
    struct state_view view;
    if (s->config.begin_view != NULL && s->config.begin_view(s->config.arg, &view)) {
        struct error ignored; /* the next read or write of the state reports it */
        status = find_due(s, &view, notifier->serial, &due_ms, &ignored);
        state_view_end(&view);
    }
    if (status != STATUS_OK)
        due_ms = s->wall_ms + RETRY_MS;

    if (due_ms > s->wall_ms) {
        watched_look_at(s, notifier, due_ms);
        return;
    }
    owing->jobs[owing->count] = notifier;
    owing->items[owing->count++] = (struct owed){notifier->serial, notifier->serial, 1U << EVENT_REPORT};
}
