/* Each message is a run of the notifier's config that needs neither a log entry nor a lease. */
#include "node/daemon/condition/local_alert.h"

#include "lib/base/cleanup.h"
#include "node/daemon/condition/checks.h"
#include "node/daemon/condition/log_aside.h"
#include "node/daemon/condition/markers.h"
#include "state/command.h"

enum { CONTEXT_BYTES_MAX = 16 * 1024, DOUBLINGS_MAX = 9 /* of the pause after a failure: about 40 minutes */ };

static void note_failure(struct local_delivery *delivery, const char *reason)
{
    log_aside(LOG_LEVEL_WARN, "a notification about the cluster was not delivered; this node will try again", reason);
    delivery->failures += delivery->failures < DOUBLINGS_MAX;
    delivery->pause_looks = 1U << delivery->failures;
}

/* --- results --- */

static void take_result(const struct local_alert *alert, struct local_delivery *delivery)
{
    struct error err;
    const enum status status = standby_poll(delivery->sending, &err);
    if (status == STATUS_BUSY && delivery->looks_left-- > 0)
        return;

    standby_release(delivery->sending);
    delivery->sending = NULL;
    if (status != STATUS_OK) {
        note_failure(delivery, status == STATUS_BUSY ? "it has timed out" : err.message);
        return;
    }
    delivery->is_open = !delivery->is_open;
    delivery->failures = 0;
    marker_set(alert->directory, alert->kind, delivery->notifier, delivery->is_open);
}

void local_alert_look(struct local_alert *alert)
{
    for (size_t i = 0; i < NOTIFIERS_MAX; i++) {
        struct local_delivery *delivery = &alert->deliveries[i];
        if (delivery->sending != NULL)
            take_result(alert, delivery);
        if (delivery->pause_looks > 0)
            delivery->pause_looks--;
    }
}

void local_alert_cancel(struct local_alert *alert)
{
    for (size_t i = 0; i < NOTIFIERS_MAX; i++) {
        if (alert->deliveries[i].sending != NULL)
            standby_release(alert->deliveries[i].sending);
        alert->deliveries[i].sending = NULL;
    }
}

/* --- messages --- */

/* As state/health/apply/message.c writes it for a system problem. */
static void write_context(const struct local_alert *alert, int64_t now_ms, struct buffer *out)
{
    const bool opens = alert->cause[0] != '\0';
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_int(&w, "total", 1);
    json_key(&w, "events");
    json_array_begin(&w);

    json_object_begin(&w);
    json_member_string(&w, "event", job_event_name(opens ? EVENT_HELD : EVENT_RECOVERED));
    json_member_string(&w, "job", alert->title);
    json_member_string(&w, "system", alert->kind);
    json_member_time(&w, "at", now_ms);
    json_member_time(&w, "scheduled_time", now_ms);
    json_member_string(&w, "alert_key", alert->title);
    if (opens) {
        json_member_string(&w, "error", alert->cause);
        json_member_string(&w, "command", "chronosctl cluster status");
    }
    json_object_end(&w);

    json_array_end(&w);
    json_object_end(&w);
}

/* NULL: the notifier is deleted, or does not want the next message. */
static const struct notifier_copy *find_receiver(const struct notifier_copies *notifiers,
                                                 const struct local_delivery *delivery)
{
    for (uint32_t i = 0; i < notifiers->count; i++) {
        const struct notifier_copy *notifier = &notifiers->items[i];
        const bool wants_message = delivery->is_open ? notifier->wants_recovered : notifier->wants_held;
        if (notifier->serial == delivery->notifier && wants_message)
            return notifier;
    }
    return NULL;
}

static enum status send_message(const struct local_alert *alert, struct local_delivery *delivery,
                                const struct notifier_copy *notifier, struct local_sender *sender, struct error *err)
{
    const int64_t now_ms = clock_read_wall_ms(sender->clock);
    auto_buffer struct buffer context = {.limit = CONTEXT_BYTES_MAX};
    write_context(alert, now_ms, &context);
    if (context.failed != STATUS_OK)
        return error_no_memory(err);

    const struct id id = id_next(&sender->ids, now_ms);
    delivery->looks_left = notifier->timeout_ms > 0 ? notifier->timeout_ms / CONDITION_LOOK_MS + 1 : LOOKS_PER_HOUR;
    return standby_start(notifier->standby, &id, buffer_bytes(&context), &delivery->sending, err);
}

static void follow_delivery(const struct local_alert *alert, struct local_delivery *delivery,
                            struct local_sender *sender)
{
    if (delivery->notifier == 0 || delivery->sending != NULL)
        return;
    delivery->is_inherited &= alert->cause[0] == '\0';
    if (delivery->is_inherited && !sender->is_node_well)
        return;

    if (delivery->is_open == (alert->cause[0] != '\0')) {
        if (!delivery->is_open)
            *delivery = (struct local_delivery){.notifier = 0};
        return;
    }
    if (delivery->pause_looks > 0)
        return;

    const struct notifier_copy *notifier = find_receiver(sender->notifiers, delivery);
    if (notifier == NULL) {
        if (delivery->is_open)
            marker_set(alert->directory, alert->kind, delivery->notifier, false);
        *delivery = (struct local_delivery){.notifier = 0};
        return;
    }

    struct error err;
    if (send_message(alert, delivery, notifier, sender, &err) != STATUS_OK)
        note_failure(delivery, err.message);
}

static void add_delivery(struct local_alert *alert, uint64_t notifier)
{
    struct local_delivery *vacant = NULL;
    for (size_t i = 0; i < NOTIFIERS_MAX; i++) {
        if (alert->deliveries[i].notifier == notifier)
            return;
        if (alert->deliveries[i].notifier == 0)
            vacant = &alert->deliveries[i];
    }
    if (vacant != NULL)
        vacant->notifier = notifier;
}

void local_alert_inherit(struct local_alert *alert, uint64_t notifier)
{
    for (size_t i = 0; i < NOTIFIERS_MAX; i++) {
        if (alert->deliveries[i].notifier != 0)
            continue;
        alert->deliveries[i] = (struct local_delivery){.notifier = notifier, .is_open = true, .is_inherited = true};
        return;
    }
}

void local_alert_send(struct local_alert *alert, struct local_sender *sender)
{
    if (sender->notifiers == NULL)
        return;

    for (uint32_t i = 0; i < sender->notifiers->count && alert->cause[0] != '\0'; i++)
        add_delivery(alert, sender->notifiers->items[i].serial);
    for (size_t i = 0; i < NOTIFIERS_MAX; i++)
        follow_delivery(alert, &alert->deliveries[i], sender);
}
