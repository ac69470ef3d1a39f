#include "node/views/delivery.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "model/notifier_scope.h"
#include "node/views/problems.h"
#include "node/views/recipients.h"
#include "state/health/delivery.h"
#include "state/preflight/calendar_alerts.h"
#include "state/health/mutes.h"
#include "state/health/subscriptions.h"
#include "state/level.h"
#include "state/problems/system.h"
#include "state/tables.h"

enum { SUMMARY_MAX = 1024 };

struct inquiry {
    struct state_view *view;
    uint64_t serial;
    int64_t troubles;    /* a message about any of them counts */
    uint64_t of_warning; /* the serial in the key of `alerts`, if it is a warning; otherwise 0 */
    bool is_echo;        /* see problem_is_echo */
    bool is_early;       /* a run is only slower than usual, which sends no message yet */
    struct delivery_facts facts;
    int64_t now_ms;
    struct error *err;

    /* The result: */
    bool is_about_notifier;
    uint32_t notifier_count; /* without that one */
    struct delivery best;
    uint64_t notifier;
    char name[JOB_NAME_TEXT_SIZE];
};

/* --- asking the notifiers --- */

static enum status read_events(const struct inquiry *q, const struct job_spec *notifier, int64_t *ret)
{
    *ret = notifier_events_for(&notifier->rules, q->serial);
    if (q->serial == 0 && (*ret & TROUBLE_FAILED) != 0)
        *ret |= 1 << EVENT_HOSTS_LOST;
    if (notifier->rules.tells_of.size == 0)
        return STATUS_OK;

    enum status status = STATUS_NOT_FOUND;
    if (problem_serial_is_job(q->serial))
        status = notifier_find_job(q->view, notifier->name, notifier->rules.tells_of, q->serial, q->err);
    else if (problem_serial_is_system(q->serial))
        status = state_find_selected(q->view, q->serial, (struct bytes){NULL, 0}, notifier->rules.tells_of, q->err);
    if (status == STATUS_NOT_FOUND)
        *ret = 0;
    return or_absent(status);
}

static void keep_best(struct inquiry *q, const struct job_spec *notifier, struct delivery delivery)
{
    const bool is_earlier = delivery.state == q->best.state && delivery.until_ms < q->best.until_ms;
    if (delivery.state >= q->best.state && !is_earlier)
        return;

    q->best = delivery;
    q->notifier = notifier->serial;
    (void)snprintf(q->name, sizeof q->name, "%.*s", (int)sizeof q->name - 1, notifier->name + strlen(NOTIFIER_PREFIX));
}

static enum status read_attempts(const struct inquiry *q, struct delivery_facts *facts)
{
    if (id_is_zero(&facts->alert->message))
        return STATUS_OK;

    struct open_run message;
    TRY(state_get_open(q->view, &facts->alert->message, &message, q->err));
    facts->is_retrying = message.failures > 0 || message.reason == REASON_TEAM_NODES;
    return STATUS_OK;
}

static enum status ask_notifier(struct inquiry *q, const char *name, const struct job_rules *of_job)
{
    struct id id;
    struct job_row row;
    struct job_spec notifier;
    TRY(notifier_get(q->view, name, &id, &row, q->err));
    TRY(state_get_spec(q->view, row.serial, &notifier, q->err));
    if (notifier.serial == q->serial) {
        q->is_about_notifier = true;
        return STATUS_OK;
    }
    q->notifier_count++;

    int64_t events = 0;
    if (notifier.enabled)
        TRY(read_events(q, &notifier, &events));

    if (q->is_early) {
        if ((events & q->troubles) != 0)
            keep_best(q, &notifier, (struct delivery){.state = DELIVERY_WAITING});
        return STATUS_OK;
    }

    struct alert_row alert;
    const uint64_t subject = q->of_warning != 0 ? q->of_warning : q->serial;
    TRY(row_get_or_zeros(q->view, KEY(&alerts_table, notifier.serial, subject), &alert, q->err));
    if (q->is_echo && (alert.delivered.troubles & TROUBLES_BEHIND_RISK) != 0)
        keep_best(q, &notifier, (struct delivery){.state = DELIVERY_DELIVERED});

    struct delivery_facts facts = q->facts;
    facts.alert = &alert;
    facts.threshold = threshold_of_alert(&notifier.rules, q->serial, of_job);
    TRY(or_absent(read_attempts(q, &facts)));
    for (int kind = EVENT_FAILED; kind < EVENT_COUNT; kind++) {
        if ((q->troubles >> kind & 1) == 0)
            continue;
        facts.trouble.kind = (enum job_event)kind;
        facts.is_uncovered = (events >> kind & 1) == 0;
        keep_best(q, &notifier, delivery_judge(&facts, q->now_ms));
    }
    return STATUS_OK;
}

static enum status ask_notifiers(struct inquiry *q)
{
    struct job_spec job = {.serial = 0};
    if (problem_serial_is_job(q->serial))
        TRY(or_absent(state_get_spec(q->view, q->serial, &job, q->err)));

    q->best.state = DELIVERY_UNCOVERED;
    struct rows rows = rows_of(q->view, KEY(&names_table, NOTIFIER_PREFIX), q->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        status = ask_notifier(q, key_text(&rows.key, 0) + strlen(NOTIFIER_PREFIX), &job.rules);
        if (q->best.state == DELIVERY_DELIVERED)
            break;
    }
    return rows_end(&rows, status);
}

/* --- words --- */

static bool has_end(const struct delivery *delivery)
{
    return delivery->until_ms != 0 && delivery->until_ms != INT64_MAX;
}

static void append_end(const struct delivery *delivery, struct buffer *out)
{
    if (delivery->failures > 0)
        buffer_appendf(out, " for %" PRId64 " failures in a row%s", delivery->failures,
                       has_end(delivery) ? ", or" : "");
    if (!has_end(delivery))
        return;

    char time[TIME_TEXT_SIZE];
    time_format(delivery->until_ms, time);
    buffer_appendf(out, " until %.10s %.8s UTC", time, time + strlen("YYYY-MM-DDT"));
}

static void append_gap(const struct inquiry *q, struct buffer *out)
{
    if (q->notifier_count == 0)
        buffer_append_string(out, q->is_about_notifier ? "there is no other notifier" : "there is no notifier");
    else if (q->troubles == 0)
        buffer_append_string(out, "such a problem sends no message");
    else
        buffer_appendf(out, "no notifier sends the event %s for it",
                       job_event_name((enum job_event)(63 - __builtin_clzll((uint64_t)q->troubles))));
}

static void describe(const struct inquiry *q, const char *notifier, struct buffer *out)
{
    switch (q->best.state) {
    case DELIVERY_DELIVERED:
        buffer_appendf(out, "delivered by %s", notifier);
        break;
    case DELIVERY_DUE:
        buffer_appendf(out, "due, and not yet delivered by %s", notifier);
        break;
    case DELIVERY_WAITING:
        buffer_appendf(out, "%s waits", notifier);
        if (q->is_early)
            buffer_append_string(out, " until the run exceeds warn_after or blocks later runs");
        break;
    case DELIVERY_MUTED:
        buffer_append_string(out, "muted");
        break;
    case DELIVERY_PAUSED:
        buffer_append_string(out, "withheld until the pause ends");
        break;
    case DELIVERY_FAILING:
        buffer_appendf(out, "nobody has got it, because %s cannot deliver", notifier);
        break;
    case DELIVERY_UNCOVERED:
        buffer_append_string(out, "nobody will get one, because ");
        append_gap(q, out);
        break;
    }
    append_end(&q->best, out);
}

static enum status read_pause(struct inquiry *q, const struct health_reader *reader)
{
    if (reader->pause_count == 0 || !problem_serial_is_job(q->serial))
        return STATUS_OK;

    struct job_row job;
    TRY(state_get_job_by_serial(q->view, q->serial, &job, q->err));
    q->facts.is_paused = health_is_paused(reader, job.document, NULL);
    return STATUS_OK;
}

static enum status write_alert(struct inquiry *q, const struct health_reader *reader, struct json_writer *w)
{
    static const char *const states[] = {"delivered", "due", "failing", "waiting", "muted", "paused", "no_notifier"};
    q->now_ms = reader->now_ms;
    TRY(or_absent(read_pause(q, reader)));
    TRY(ask_notifiers(q));

    bool is_named = q->notifier != 0;
    if (is_named && !scope_is_all(reader->scope))
        is_named = scope_has_notifier(q->view, q->notifier, reader->scope);

    auto_buffer struct buffer summary = {.limit = SUMMARY_MAX};
    describe(q, is_named ? q->name : "a notifier", &summary);
    if (summary.failed)
        return error_no_memory(q->err);

    json_key(w, "alert");
    json_object_begin(w);
    json_member_string(w, "state", states[q->best.state]);
    json_member_string(w, "summary", summary.data);
    if (q->notifier_count == 0 && !q->is_about_notifier)
        json_member_bool(w, "no_notifier_exists", true);
    if (is_named)
        json_member_string(w, "notifier", q->name);
    if (has_end(&q->best))
        json_member_time(w, "until", q->best.until_ms);
    if (q->best.failures > 0)
        json_member_int(w, "failures", q->best.failures);
    json_object_end(w);
    return STATUS_OK;
}

/* --- problems, early warnings and settings --- */

static void take_problem(struct inquiry *q, const struct problem *problem)
{
    q->serial = problem->key.serial;
    q->troubles = problem->troubles;
    q->is_echo = problem_is_echo(problem);
    q->facts.trouble.opened_ms = id_time_ms(&problem->id);
    if (problem->key.kind == PROBLEM_HOSTS_LOST)
        q->troubles = 1 << EVENT_HOSTS_LOST;
    q->is_early = problem_is_derived(problem);
    if (q->is_early)
        q->troubles = 1 << EVENT_RUNNING_TOO_LONG;
    if (problem->missed.reason == REASON_RESTORED)
        q->troubles &= ~TROUBLE_MISSED;

    /* Another alert stands for these failures of watched lines. */
    if (problem->is_of_takeover)
        q->serial = HOSTS_SERIAL;
    else if (problem_follows_group(problem))
        q->serial = (uint64_t)problem->speaker;

    /* A condition that returns while its alert is open sends no further message. */
    q->facts.shares_message = q->serial != problem->key.serial || problem->key.kind == PROBLEM_SLOW;
}

/* Finds the mutes of a job. They borrow from the reader, or else from `loaded`. */
static enum status select_mutes(const struct health_reader *reader, struct state_view *view, uint64_t job,
                                struct mutes *loaded, struct job_mutes *ret, struct error *err)
{
    if (reader->mutes == NULL)
        TRY(mutes_load(view, reader->now_ms, loaded, err));
    mutes_select(reader->mutes != NULL ? reader->mutes : loaded, view, job, reader->now_ms, ret);
    return STATUS_OK;
}

enum status delivery_write_of_problem(const struct health_reader *reader, struct state_view *view,
                                      const struct problem *problem, struct json_writer *w, struct error *err)
{
    struct inquiry q = {.view = view, .err = err};
    take_problem(&q, problem);
    TRY(problem_streak(view, problem, FEATURE_LEVEL, &q.facts.trouble.streak, err));

    auto_mutes struct mutes loaded = {.count = 0};
    struct job_mutes own;
    TRY(select_mutes(reader, view, problem->key.serial, &loaded, &own, err));

    const struct mute *mute = mute_of_problem(&own, view, problem);
    if (mute != NULL) {
        q.facts.muted_until_ms = mute->until_ms;
        json_member_string(w, "mute", mute->id);
        json_member_time(w, "muted_until", mute->until_ms);
    }
    return write_alert(&q, reader, w);
}

enum status delivery_write_of_warning(const struct health_reader *reader, struct state_view *view, uint64_t job,
                                      const struct early_warning *warning, struct json_writer *w, struct error *err)
{
    auto_mutes struct mutes loaded = {.count = 0};
    struct job_mutes own;
    TRY(select_mutes(reader, view, job, &loaded, &own, err));

    struct inquiry q = {.view = view, .serial = job, .troubles = 1 << EVENT_EARLY_WARNING, .err = err};
    q.of_warning =
        warning->kind == EARLY_WARNING_CALENDAR ? calendar_alert_of_warning(warning) : job | ALERT_OF_WARNING;
    const struct mute *mute = mute_of_host(&own, warning->host != 0 ? warning->place : NULL);
    if (mute != NULL)
        q.facts.muted_until_ms = mute->until_ms;
    return write_alert(&q, reader, w);
}

/* --- who gets the alerts of a job --- */

/* Appends "ops, mail and others". It names only notifiers in the scope. */
static void append_names(struct state_view *view, const struct recipients *recipients, struct recipient_set set,
                         const struct scope *scope, struct buffer *out)
{
    enum { NAMED_MAX = 3 };
    uint32_t named = 0, others = 0;
    for (uint32_t i = 0; i < recipients->count; i++) {
        const struct recipient *notifier = &recipients->items[i];
        if (!recipient_set_has(set, i))
            continue;

        const bool is_named =
            named < NAMED_MAX && (scope_is_all(scope) || scope_has_notifier(view, notifier->serial, scope));
        if (is_named)
            buffer_appendf(out, "%s%s", named++ > 0 ? ", " : "", notifier->name);
        else
            others++;
    }

    if (others > 0)
        buffer_append_string(out, named > 0 ? " and others" : "a notifier outside your scope");
}

enum status delivery_describe_of_job(struct state_view *view, uint64_t job, const struct scope *scope,
                                     struct buffer *out, bool *ret_is_covered, struct error *err)
{
    struct recipients recipients;
    struct job_spec spec;
    struct job_row row;
    TRY(recipients_load(view, RECIPIENTS_NOW, &recipients, err));
    TRY(state_get_spec(view, job, &spec, err));
    TRY(state_get_job(view, &spec.id, &row, err));

    const struct recipient_set told = recipients_of_failure(&recipients, &spec.rules, row.document);
    *ret_is_covered = !recipient_set_is_empty(told);
    buffer_append_string(out, "a failure alerts ");
    if (*ret_is_covered) {
        append_names(view, &recipients, told, scope, out);
        return STATUS_OK;
    }

    /* Finds the recipients as if all notifiers could send. */
    for (uint32_t i = 0; i < recipients.count; i++)
        recipients.items[i].can_send = true;
    const struct recipient_set unable = recipients_of_failure(&recipients, &spec.rules, row.document);
    if (recipient_set_is_empty(unable)) {
        buffer_append_string(out, "nobody, because no notifier covers it");
        return STATUS_OK;
    }

    buffer_append_string(out, "nobody, because ");
    append_names(view, &recipients, unable, scope, out);
    buffer_append_string(out, " cannot send");
    return STATUS_OK;
}
