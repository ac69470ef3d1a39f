/* Strangers decide how many requests come, so a request never writes by itself. It changes the tally of its job, and a
 * timer sends the tally. The pause between two reports of a job doubles as long as refusals go on. A report stays in
 * memory until it is committed, because the lack of a leader is one of the causes that it tells. */
#include "node/api/calls/hook_reports.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/timer.h"
#include "state/calls/refused_events.h"

enum { TICK_MS = 1000, PAUSE_MAX_MS = 5 * 60 * 1000, TALLIES_MAX = 10000 };

struct tally {
    uint64_t serial;
    struct hook_report sent, next;
    uint64_t sent_ms, pause_ms;
    bool is_in_flight;
    bool is_urgent; /* `next` has the first lost event of the job, or may end its problem */
};

static bool is_empty(const struct hook_report *report)
{
    const bool has_refusals = refused_events_count(&report->refused) > 0 || report->refused.signature[0] != '\0';
    const bool has_repairs = report->has_valid_event || report->redelivered[0] != '\0';
    return !has_refusals && !has_repairs;
}

/* --- sending --- */

static void on_committed(void *arg, uint64_t serial, const struct outcome *outcome)
{
    struct hook_reports *reports = arg;
    struct tally *tally = map_get(&reports->tallies, &serial, sizeof serial);
    tally->is_in_flight = false;
    if (outcome->status == STATUS_OK)
        tally->sent = (struct hook_report){.has_valid_event = false};
}

static void propose(struct hook_reports *reports, struct tally *tally)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    hook_report_encode(tally->serial, &tally->sent, &command);
    if (command.failed)
        return;

    struct error ignored; /* The next tick tries again. */
    const enum status status = cluster_propose(reports->api->config.cluster, PROPOSE_REPORT, buffer_bytes(&command),
                                               (struct waiter){on_committed, reports, tally->serial}, &ignored);
    tally->is_in_flight = status == STATUS_OK;
}

/* False: the tally is not needed any more. */
static bool advance(struct hook_reports *reports, struct tally *tally)
{
    if (tally->is_in_flight)
        return true;

    if (is_empty(&tally->sent)) {
        const uint64_t now_ms = timer_now_ms(reports->timer.loop);
        if (is_empty(&tally->next))
            return now_ms < tally->sent_ms + PAUSE_MAX_MS;
        const bool may_wait = !tally->is_urgent && !reports->api->draining;
        if (may_wait && now_ms < tally->sent_ms + tally->pause_ms)
            return true;

        const uint64_t pause_ms = tally->is_urgent ? tally->pause_ms : 2 * tally->pause_ms + TICK_MS;
        tally->sent = tally->next;
        tally->next = (struct hook_report){.has_valid_event = false};
        tally->sent_ms = now_ms;
        tally->pause_ms = pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS;
        tally->is_urgent = false;
    }
    propose(reports, tally);
    return true;
}

void hook_reports_flush(struct hook_reports *reports)
{
    struct tally *tally;
    for (uint32_t cursor = 0; (tally = map_next(&reports->tallies, &cursor)) != NULL;)
        if (!advance(reports, tally))
            free(map_remove(&reports->tallies, &tally->serial, sizeof tally->serial));

    if (reports->tallies.count == 0)
        (void)uv_timer_stop(&reports->timer); /* always 0 */
}

static void on_tick(uv_timer_t *timer)
{
    hook_reports_flush(timer->data);
}

/* --- noting --- */

/* NULL: there is no room, so only the log and the metric have the event. */
static struct tally *add_tally(struct hook_reports *reports, uint64_t serial)
{
    if (reports->tallies.count == TALLIES_MAX)
        return NULL;
    struct tally *tally = calloc(1, sizeof *tally);
    if (tally == NULL)
        return NULL;

    tally->serial = serial;
    if (map_put(&reports->tallies, &tally->serial, sizeof tally->serial, tally, NULL) != STATUS_OK) {
        free(tally);
        return NULL;
    }
    if (!uv_is_active((uv_handle_t *)&reports->timer))
        timer_start(&reports->timer, on_tick, 0, TICK_MS);
    return tally;
}

static enum status read_stored(const struct api *api, uint64_t serial, struct refused_events *ret, struct error *err)
{
    struct state_view view;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    const enum status status = state_get_refused_events(&view, serial, ret, err);
    state_view_end(&view);
    return status;
}

static void copy_cause(const char *id, const char *cause, char out[REFUSED_CAUSE_SIZE])
{
    size_t at = 0;
    if (id[0] != '\0')
        at = (size_t)snprintf(out, REFUSED_CAUSE_SIZE, "delivery %.*s: ", CALL_KEY_MAX, id);
    const size_t size = utf8_cut(cause, strlen(cause), REFUSED_CAUSE_SIZE - 1 - at);
    memcpy(out + at, cause, size);
    out[at + size] = '\0';
}

static void note_signature(struct tally *tally, const struct refused_events *stored, bool is_valid, const char *cause)
{
    const bool stays_stored = stored->signature[0] != '\0' && !tally->sent.has_valid_event;
    const bool is_reported = stays_stored || tally->sent.refused.signature[0] != '\0';
    tally->next.has_valid_event = is_valid && is_reported;
    tally->is_urgent |= tally->next.has_valid_event;
    copy_cause("", is_valid || is_reported ? "" : cause, tally->next.refused.signature);
}

static void note_loss(struct tally *tally, const struct refused_events *stored, const struct hook_call *call,
                      const char *cause)
{
    refused_events_add(&tally->next.refused, call->id_hash);
    copy_cause(call->id, cause, tally->next.refused.cause);
    tally->is_urgent |= refused_events_count(stored) + refused_events_count(&tally->sent.refused) == 0;
}

static void note_delivery(struct tally *tally, const struct refused_events *stored, const char *id)
{
    refused_ids_remove(tally->next.refused.ids, id);
    if (refused_ids_have(stored->ids, id) || refused_ids_have(tally->sent.refused.ids, id))
        tally->is_urgent |= refused_ids_add(tally->next.redelivered, id);
}

void hook_reports_note(struct hook_reports *reports, const struct hook_verdict *verdict, enum status status,
                       const char *cause)
{
    struct refused_events stored;
    struct error ignored; /* A refusal is then reported as if it were the first. */
    if (read_stored(reports->api, verdict->serial, &stored, &ignored) != STATUS_OK)
        stored = (struct refused_events){.unnamed = 0};

    const bool is_refused = status != STATUS_OK && status != STATUS_CANCELLED;
    const bool is_news =
        is_refused || stored.signature[0] != '\0' || refused_ids_have(stored.ids, verdict->call.id_hash);
    struct tally *tally = map_get(&reports->tallies, &verdict->serial, sizeof verdict->serial);
    if (tally == NULL && is_news)
        tally = add_tally(reports, verdict->serial);
    if (tally == NULL)
        return;

    if (verdict->is_authentic || status == STATUS_UNAUTHENTICATED)
        note_signature(tally, &stored, verdict->is_authentic, cause);
    if (is_refused && status != STATUS_UNAUTHENTICATED)
        note_loss(tally, &stored, &verdict->call, cause);
    else if (verdict->is_authentic)
        note_delivery(tally, &stored, verdict->call.id_hash);
}

/* --- life --- */

void hook_reports_init(struct hook_reports *reports, struct api *api)
{
    reports->api = api;
    map_init(&reports->tallies);
    (void)uv_timer_init(api->config.loop, &reports->timer); /* cannot fail */
    reports->timer.data = reports;
    uv_unref((uv_handle_t *)&reports->timer);
}

void hook_reports_close(struct hook_reports *reports)
{
    uv_close((uv_handle_t *)&reports->timer, NULL);
}

void hook_reports_deinit(struct hook_reports *reports)
{
    struct tally *tally;
    for (uint32_t cursor = 0; (tally = map_next(&reports->tallies, &cursor)) != NULL;)
        free(tally);
    map_deinit(&reports->tallies);
}
