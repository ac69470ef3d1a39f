/* Keeps the table `alerts`: what each notifier is sending, has delivered, and owes. */
#include "state/health/apply/health_internal.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/messages/released.h"
#include "state/health/apply/old_health.h"
#include "state/health/apply/senders.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/system.h"
#include "state/rows/members.h"
#include "state/warnings/kinds.h"

/* --- rows --- */

enum status load_alert(struct apply *a, uint64_t notifier, uint64_t serial, struct alert_row *ret)
{
    *ret = (struct alert_row){.key = ""};
    return apply_get(a, KEY(&alerts_table, notifier, serial), ret);
}

enum status save_alert(struct apply *a, uint64_t notifier, uint64_t serial, const struct alert_row *alert)
{
    return apply_put_published(a, CHANGE_ALERT, KEY(&alerts_table, notifier, serial), alert);
}

enum status delete_alert(struct apply *a, uint64_t notifier, uint64_t serial)
{
    return apply_delete_published(a, CHANGE_ALERT, KEY(&alerts_table, notifier, serial));
}

enum status forget_alerts(struct apply *a, uint64_t notifier)
{
    TRY(apply_drop(a, KEY(&subscriptions_table, notifier)));
    TRY(apply_drop(a, KEY(&senders_table, notifier)));
    return apply_delete_all(a, KEY(&alerts_table, notifier));
}

enum status seek_alert(struct apply *a, uint64_t *notifier, uint64_t *serial, struct alert_row *ret)
{
    struct rows rows = rows_from(&a->view, KEY(&alerts_table), KEY(&alerts_table, *notifier, *serial), a->err);
    enum status status = rows_first(&rows, ret);
    if (status)
        return status;
    *notifier = key_number(&rows.key, 0);
    *serial = key_number(&rows.key, 1);
    return STATUS_OK;
}

enum status alerts_keep_name(struct apply *a, const struct job *job)
{
    const uint64_t serial = job->spec.serial;
    const char *name = job->spec.name;
    struct alert_row alert;
    uint64_t notifier = 0, found = serial;
    enum status status = STATUS_OK;
    for (; !status && !(status = seek_alert(a, &notifier, &found, &alert)); found = serial) {
        if (found == serial && strcmp(alert.job_name, name) != 0) {
            (void)snprintf(alert.job_name, sizeof alert.job_name, "%s", name);
            status = save_alert(a, notifier, serial, &alert);
        }
        notifier += found >= serial;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status alert_threshold(struct apply *a, uint64_t notifier, uint64_t serial, struct threshold *ret)
{
    struct job_spec sender, job = {.serial = 0};
    TRY(load_spec(a, notifier, &sender));
    TRY(or_absent(load_spec(a, serial, &job)));
    *ret = threshold_of(&sender.rules, &job.rules);
    return STATUS_OK;
}

static void add_dropped(struct alert_given_up *given_up, const struct event_row *event)
{
    const int64_t problem = alert_problem_hash(&event->problem);
    const bool has_one_problem = given_up->dropped == 0 || given_up->dropped_problem == problem;
    given_up->dropped_problem = has_one_problem ? problem : 0;
    given_up->dropped |= INT64_C(1) << event->kind;
}

/* The leader would not find what is owed if the notifier has delivered the trouble that the problem has by then. */
static enum status note_dropped(struct apply *a, uint64_t notifier, const struct event_row *event,
                                struct alert_row *alert)
{
    struct job_spec spec;
    const enum status status = load_spec(a, notifier, &spec);
    if (status)
        return or_absent(status);
    if (event->is_digest && spec.rules.tells_repeats)
        return STATUS_OK;

    struct threshold threshold;
    TRY(alert_threshold(a, notifier, (uint64_t)event->serial, &threshold));
    const int64_t told_ms = has_rule(a, RULE_THRESHOLD_TIME) ? alert->told_ms : 0;
    const enum threshold_verdict verdict =
        threshold_judge(threshold, trouble_age_of_event(event), event->at_ms, told_ms);
    if (verdict == THRESHOLD_BELOW || (event->is_repeat && verdict != THRESHOLD_REACHED))
        return STATUS_OK;

    const int64_t reported = notifier_events(&spec.rules) & (TROUBLE_FAILED | TROUBLE_MISSED);
    if (alert->given_up.event != EVENT_NONE || ((alert->delivered.troubles | reported) >> event->kind & 1) == 0)
        return STATUS_OK;

    if (has_rule(a, RULE_DROPPED_EVENTS))
        add_dropped(&alert->given_up, event);
    else
        alert->given_up.event = event->kind;
    return save_alert(a, notifier, (uint64_t)event->serial, alert);
}

enum status alerts_drop_event(struct apply *a, const struct event_row *event)
{
    struct alert_row alert;
    uint64_t notifier = 0, serial = (uint64_t)event->serial, found = serial;
    enum status status = STATUS_OK;
    TRY(news_drop_event(a, event));
    const bool may_be_news = serial == 0 ? has_rule(a, RULE_ON_CALL) : !event->is_repeat || event->streak > 0;
    if (id_is_zero(&event->problem) || !may_be_news || event->notifier != 0 || event->told.size > 0)
        return STATUS_OK;
    for (; !status && !(status = seek_alert(a, &notifier, &found, &alert)); found = serial) {
        if (found == serial)
            status = note_dropped(a, notifier, event, &alert);
        notifier += found >= serial;
    }
    return or_absent(status);
}

/* --- messages --- */

/* A further try of a message that was given up is no second message. */
static void note_warning(struct alert_row *alert, const char *id)
{
    const int64_t number = warning_id_number(id);
    if (number != alert->told_warning)
        alert->was_told_twice = 0;
    else if (alert->given_up.event == EVENT_NONE)
        alert->was_told_twice = 1;
    alert->told_warning = number;
}

enum status alert_send(struct apply *a, uint64_t notifier, const struct event_row *event,
                       char ret_key[JOB_NAME_TEXT_SIZE], bool *ret_is_first)
{
    const uint64_t serial = (uint64_t)event->serial;
    struct health_row health;
    struct alert_row alert;
    enum status status = load_health(a, serial, &health);
    if (!status)
        status = load_alert(a, notifier, serial, &alert);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    (void)snprintf(alert.job_name, sizeof alert.job_name, "%s",
                   event->job_name.size > 0 ? (const char *)event->job_name.data : "");
    if (status && id_is_zero(&event->job)) /* an event of level 2, or about hosts */
        memcpy(alert.key, alert.job_name, sizeof alert.key);
    else if (status)
        id_format(JOB_ID_PREFIX, &event->job, alert.key);
    *ret_is_first = id_compare(&alert.message, &a->result->id) != 0;
    if (*ret_is_first)
        alert.sending.troubles = alert.delivered.troubles & health.troubles;
    alert.message = a->result->id;
    if (has_rule(a, RULE_ON_CALL))
        alert.told_ms = event->at_ms;
    if (has_rule(a, RULE_THRESHOLD_TIME))
        alert.told_problem = alert_problem_hash(&event->problem);
    if (event->warning_id.size > 0 && has_rule(a, RULE_WARNINGS_BY_KIND))
        note_warning(&alert, event->warning_id.data);
    alert.given_up.dropped &= health.troubles & ~(INT64_C(1) << event->kind);
    alert.sending.event = event->kind;
    alert.sending.troubles =
        job_event_closes_alert((enum job_event)event->kind) ? 0 : alert.sending.troubles | INT64_C(1) << event->kind;
    memcpy(ret_key, alert.key, sizeof alert.key);
    return save_alert(a, notifier, serial, &alert);
}

/* Such an answer is about the message, so the events of other jobs in it may be welcome. */
static bool was_refused(const struct open_run *message)
{
    int32_t code = message->history_count > 0 ? message->history[message->history_count - 1].status_code : 0;
    return code == 400 || code == 413 || code == 422;
}

/* An e-mail that some addresses have accepted is not sent to all of them again each hour. The notifier still fails. */
static bool is_delivered(const struct apply *a, const struct open_run *message, const struct run_end *end)
{
    if (has_rule(a, RULE_WATCHED_NOTIFIERS))
        return end->status == RUN_SUCCESS || message_has_arrived(message);

    bool is_request = message->history_count > 0 && message->history[message->history_count - 1].status_code >= 0;
    return end->status == RUN_SUCCESS || (!is_request && released_has_progress(run_error(message, end)));
}

static void give_up(const struct apply *a, const struct open_run *message, const struct run_end *end,
                    struct alert_row *alert)
{
    bool is_shared = message->extras.alerts.size > SERIAL_KEY_SIZE;
    bool is_at_once = end->reason == REASON_RESTORED || (is_shared && was_refused(message));
    alert->given_up.is_early &= alert->given_up.stamp_ms == 0; /* Otherwise this try has had its full wait. */
    alert->given_up.event = alert->sending.event;
    alert->given_up.stamp_ms = is_at_once ? 0 : a->now_ms;
    alert->given_up.index = (int64_t)a->result->index;
    alert->given_up.version = message->job_version;
    alert->given_up.is_alone = was_refused(message);
}

static enum status end_alert(struct apply *a, const struct open_run *message, const struct run_end *end,
                             uint64_t serial)
{
    struct alert_row alert;
    enum status status = load_alert(a, message->serial, serial, &alert);
    if (status || id_compare(&alert.message, &message->execution) != 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the notifier is deleted */
    if (is_delivered(a, message, end) && job_event_closes_alert((enum job_event)alert.sending.event))
        return delete_alert(a, message->serial, serial);
    if (is_delivered(a, message, end)) {
        alert.delivered = alert.sending;
        alert.given_up = (struct alert_given_up){.dropped = alert.given_up.dropped,
                                                 .dropped_problem = alert.given_up.dropped_problem};
    } else {
        give_up(a, message, end, &alert);
    }
    alert.message = (struct id){{0}};
    alert.sending = (struct alert_state){.event = EVENT_NONE};
    return save_alert(a, message->serial, serial, &alert);
}

/* A message has arrived, so what was given up need not wait for its hour. A delivered alert does that only once for
 * each wait: the receiver may dislike the content, and two such notifiers would report each other for ever. */
static enum status retry_at_once(struct apply *a, uint64_t notifier, bool follows_alert)
{
    struct alert_row alert;
    uint64_t found = notifier, serial = 0;
    enum status status = STATUS_OK;
    for (; !status && !(status = seek_alert(a, &found, &serial, &alert)) && found == notifier; serial++) {
        const bool has_had_chance = follows_alert && alert.given_up.is_early;
        if (alert.given_up.stamp_ms == 0 || has_had_chance)
            continue;
        alert.given_up.is_early = follows_alert;
        alert.given_up.stamp_ms = 0;
        status = save_alert(a, notifier, serial, &alert);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status alerts_end_message(struct apply *a, const struct open_run *message, const struct run_end *end)
{
    const struct bytes jobs = message->extras.alerts;
    for (size_t at = 0; at + SERIAL_KEY_SIZE <= jobs.size; at += SERIAL_KEY_SIZE)
        TRY(end_alert(a, message, end, load_be64((const uint8_t *)jobs.data + at)));

    bool works = jobs.size == 0 && end->status == RUN_SUCCESS;
    if (has_rule(a, RULE_WATCHED_NOTIFIERS))
        works = is_delivered(a, message, end);
    return works ? retry_at_once(a, message->serial, jobs.size > 0) : STATUS_OK;
}

/* --- OWE --- */

/* The most serious event comes last, so that the receiver ends up with it. */
static enum status add_owed(struct apply *a, const struct owed *owed, const struct health_row *health,
                            const struct alert_row *alert, int64_t events)
{
    struct job_marks marks = {.failures = 0};
    enum job_event worst = trouble_worst(events);
    if (worst == EVENT_NONE)
        worst = (events >> EVENT_DELETED & 1) != 0 ? EVENT_DELETED : EVENT_RECOVERED;
    events &= ~(INT64_C(1) << worst);
    enum status status = events != 0 ? add_owed(a, owed, health, alert, events) : STATUS_OK;
    if (!status && has_rule(a, RULE_PROBLEMS) && !job_event_closes_alert(worst))
        return problems_tell_again(a, owed->serial, worst, owed->notifier);
    if (!status && worst == EVENT_FAILED)
        status = need_marks(a, owed->serial, &marks);
    struct event_row event = old_health_event(a, owed->serial, health, worst);
    event.count = marks.failures > 1 ? marks.failures : event.count;
    event.notifier = (int64_t)owed->notifier;
    event.job_name = texts_one(alert->job_name); /* for a job that is deleted */
    return status ? status : add_event(a, &event);
}

/* Without events, the notifier does not report that the hosts are back. */
static enum status owe_hosts(struct apply *a, const struct owed *owed)
{
    struct alert_row alert;
    enum status status = load_alert(a, owed->notifier, 0, &alert);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const enum job_event kind = (owed->events >> EVENT_HOSTS_LOST & 1) != 0 ? EVENT_HOSTS_LOST : EVENT_HOSTS_BACK;
    if (!id_is_zero(&alert.message) || (status && kind == EVENT_HOSTS_BACK))
        status = STATUS_STALE;
    else
        status = owed->events != 0 ? hosts_tell_again(a, owed->notifier, kind) : delete_alert(a, owed->notifier, 0);
    if (status == STATUS_STALE)
        apply_void_item(a, status);
    return status == STATUS_STALE ? STATUS_OK : status;
}

/* Sets the hash to 0 at its problem. */
static bool find_by_hash(void *arg, const struct problem *problem)
{
    int64_t *hash = arg;
    if (alert_problem_hash(&problem->id) == *hash)
        *hash = 0;
    return *hash != 0;
}

/* Deletes the dropped news if its only problem has ended, because the message would repeat an older problem instead. */
static enum status drop_outdated_news(struct apply *a, const struct owed *owed, struct alert_row *alert,
                                      bool *ret_is_dropped)
{
    int64_t missing = alert->given_up.dropped != 0 ? alert->given_up.dropped_problem : 0;
    if (missing != 0)
        TRY(state_walk_problems(&a->view, owed->serial, find_by_hash, &missing, a->err));

    *ret_is_dropped = missing != 0;
    if (!*ret_is_dropped)
        return STATUS_OK;

    alert->given_up.dropped = 0;
    alert->given_up.dropped_problem = 0;
    return save_alert(a, owed->notifier, owed->serial, alert);
}

/* The job may have changed since the leader compared it. */
static enum status owe_one(struct apply *a, const struct owed *owed)
{
    struct health_row health;
    struct alert_row alert;
    enum status status = load_health(a, owed->serial, &health);
    if (!status)
        status = load_alert(a, owed->notifier, owed->serial, &alert);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    bool can_close = !status && health.troubles == 0;
    if (!status && health.summary.problems > 0) {
        struct job_spec notifier;
        status = load_spec(a, owed->notifier, &notifier);
        if (or_absent(status))
            return status;
        can_close = !status && (health.troubles & notifier_events_for(&notifier.rules, owed->serial)) == 0;
    }
    int64_t events = owed->events & (can_close ? 1 << EVENT_RECOVERED | 1 << EVENT_DELETED : health.troubles);
    if (!id_is_zero(&alert.message) || (events == 0 && (owed->events != 0 || !can_close))) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }

    bool is_dropped = false;
    if (!can_close)
        TRY(drop_outdated_news(a, owed, &alert, &is_dropped));
    if (is_dropped) {
        apply_void_item(a, STATUS_STALE); /* The leader looks again at the changed row. */
        return STATUS_OK;
    }
    return events != 0 ? add_owed(a, owed, &health, &alert, events) : delete_alert(a, owed->notifier, owed->serial);
}

static enum status remind(struct apply *a, uint64_t serial)
{
    const enum status status = problems_remind(a, serial);
    if (status == STATUS_STALE)
        apply_void_item(a, status);
    return status == STATUS_STALE ? STATUS_OK : status;
}

enum status apply_owe(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct owed owed = {.notifier = take_u64(&a->body)};
        owed.serial = take_u64(&a->body);
        owed.events = take_u32(&a->body);
        if (a->body.failed)
            break;
        if (owed.events == 1U << EVENT_REPORT && has_rule(a, RULE_ON_CALL)) {
            TRY(subscription_add_report(a, owed.notifier));
            continue;
        }
        const enum job_event warning = owed_warning_event(a, &owed);
        if (warning != EVENT_NONE) {
            TRY(owe_warning(a, &owed, warning));
            continue;
        }
        const bool is_reminder = owed.notifier == 0 && has_rule(a, RULE_PROBLEMS);
        enum status status = is_reminder        ? remind(a, owed.serial)
                             : owed.serial == 0 ? owe_hosts(a, &owed)
                                                : owe_one(a, &owed);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
