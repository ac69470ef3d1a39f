/* Each message is a trial of the notifier's config: a run that needs neither a log entry nor a lease. */
#include "node/daemon/condition/local_alert.h"

#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "state/command.h"
#include "state/tables.h"

enum { CONTEXT_BYTES_MAX = 16 * 1024, DOUBLINGS_MAX = 9 /* of the pause after a failure: about 40 minutes */ };

static void note_failure(struct local_delivery *delivery)
{
    delivery->failures += delivery->failures < DOUBLINGS_MAX;
    delivery->pause_looks = 1U << delivery->failures;
}

static void on_ended(void *arg, const struct run_report *report)
{
    struct local_delivery *delivery = arg;
    delivery->is_sending = false;
    if (report->kind == REPORT_FINISHED && report->outcome == RUN_SUCCESS) {
        delivery->is_open = !delivery->is_open;
        delivery->failures = 0;
        return;
    }

    LOG_WARN("a notification about the cluster was not delivered; this node will try again");
    note_failure(delivery);
}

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

static bool wants(const struct job_spec *notifier, enum job_event event)
{
    const bool reports_it = (notifier_events_for(&notifier->rules, SYSTEM_SERIAL_FIRST) >> event & 1) != 0;
    return notifier->enabled && notifier->rules.tells_of.size == 0 && reports_it;
}

/* NOT_FOUND: the notifier is deleted, or does not want this message. */
static enum status send_message(const struct local_alert *alert, struct local_delivery *delivery,
                                const struct condition_facts *facts, struct runner *runner, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(facts->view, delivery->notifier, &spec, err));
    if (!wants(&spec, delivery->is_open ? EVENT_RECOVERED : EVENT_HELD))
        return STATUS_NOT_FOUND;

    auto_buffer struct buffer context = {.limit = CONTEXT_BYTES_MAX};
    write_context(alert, facts->now_ms, &context);
    if (context.failed != STATUS_OK)
        return error_no_memory(err);

    struct job_row job;
    TRY(state_get_job(facts->view, &spec.id, &job, err));
    const struct trial trial = {.id = scheduler_new_id(facts->scheduler, facts->now_ms),
                                .name = spec.name,
                                .document = job.document,
                                .context = buffer_bytes(&context),
                                .timeout_ms = spec.timeout_ms,
                                .must_leave_sandbox = spec.rules.has_left_sandbox != 0,
                                .ended = on_ended,
                                .arg = delivery};
    return runner_try(runner, &trial, err);
}

static void follow_delivery(const struct local_alert *alert, struct local_delivery *delivery,
                            const struct condition_facts *facts, struct runner *runner)
{
    if (delivery->notifier == 0 || delivery->is_sending)
        return;
    if (delivery->is_open == (alert->cause[0] != '\0')) {
        if (!delivery->is_open)
            *delivery = (struct local_delivery){.notifier = 0};
        return;
    }
    if (delivery->pause_looks > 0) {
        delivery->pause_looks--;
        return;
    }

    struct error err;
    const enum status status = send_message(alert, delivery, facts, runner, &err);
    delivery->is_sending = status == STATUS_OK;
    if (status == STATUS_NOT_FOUND) {
        *delivery = (struct local_delivery){.notifier = 0};
    } else if (status != STATUS_OK) {
        LOG_WARN("a notification about the cluster cannot be sent; this node will try again", LOG_ERROR_FIELD(&err));
        note_failure(delivery);
    }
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

static enum status add_deliveries(struct local_alert *alert, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    struct id id;
    while (rows_next(&rows, &id)) {
        struct job_row job;
        const enum status status = state_get_job(view, &id, &job, err);
        if (status != STATUS_OK)
            return rows_end(&rows, status);
        add_delivery(alert, job.serial);
    }
    return rows_end(&rows, STATUS_OK);
}

void local_alert_follow(struct local_alert *alert, const struct condition_facts *facts, struct runner *runner)
{
    if (alert->cause[0] != '\0') {
        struct error err;
        if (add_deliveries(alert, facts->view, &err) != STATUS_OK)
            LOG_WARN("the notifiers cannot be read", LOG_ERROR_FIELD(&err));
    }

    for (size_t i = 0; i < NOTIFIERS_MAX; i++)
        follow_delivery(alert, &alert->deliveries[i], facts, runner);
}
