/* Notifications: which notifier gets which event, and when. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "state/problems/system.h"
#include "state/scheduler/hosts_internal.h"
#include "state/scheduler/messages/withhold.h"

/* Of the temporary job of `chronosctl host run`, whose user sees the result anyway. */
#define HOST_RUN_TAG "chronosctl=host-run"

static const char *short_name(const struct rules *notifier)
{
    return notifier->name + sizeof NOTIFIER_PREFIX - 1;
}

bool notifier_chooses(const struct scheduler *s, const struct rules *notifier, uint64_t serial)
{
    const struct job *job = scheduler_job(s, serial);
    if (job != NULL && job->rules != NULL && texts_have(job->rules->given.notify, short_name(notifier)))
        return true;
    if (job != NULL && job->demand->head.is_on_hosts && s->config.selects != NULL &&
        s->config.selects(s->config.arg, serial, (struct bytes){NULL, 0}, texts_one(HOST_RUN_TAG)))
        return false;
    if (notifier->given.tells_of.size == 0)
        return true;
    return serial != HOSTS_SERIAL && s->config.selects != NULL &&
           s->config.selects(s->config.arg, serial, (struct bytes){NULL, 0}, notifier->given.tells_of);
}

bool notifier_tells_of_hosts(const struct rules *notifier, enum job_event kind)
{
    return notifier->given.tells_of.size == 0 &&
           (notifier->given.tells >> (kind == EVENT_HOSTS_LOST ? EVENT_FAILED : EVENT_RECOVERED) & 1) != 0;
}

/* A notifier that reports recoveries and no trouble at all gets those of failures. */
static bool ends_its_troubles(const struct rules *notifier, const struct pending_event *event)
{
    const int64_t reported = notifier_events_for(&notifier->given, event->serial);
    const int64_t troubles = trouble_worst(reported) != EVENT_NONE ? reported : TROUBLE_FAILED;
    return (event->closes & troubles) != 0 && (event->remains & troubles) == 0;
}

/* A deadline that is at risk because its own job has failed. For a notifier with all the usual events, alerts.c owes
 * the risk unless that failure is delivered. One with a shorter list gets each event that a person has chosen. */
static bool is_echo(const struct rules *notifier, const struct pending_event *event)
{
    const int64_t usual = TROUBLE_FAILED | TROUBLE_MISSED | TROUBLE_SLOW | TROUBLE_SILENT;
    return event->kind == EVENT_DEADLINE_AT_RISK && event->source == event->serial &&
           (notifier->given.tells & usual) == usual;
}

/* A job that a person has disabled owes no message (alerts.c). If a pause has dropped one, its next failure is told. */
static bool is_never_owed(struct scheduler *s, const struct pending_event *event)
{
    const struct job *job = scheduler_job(s, event->serial);
    return event->names_problem && job != NULL && !job->enabled && !job->disabled_itself;
}

static bool wants(struct scheduler *s, const struct rules *notifier, const struct pending_event *event);

static bool is_ending(const struct pending_event *event)
{
    return job_event_closes_alert(event->kind) && event->kind != EVENT_DELETED;
}

/* Whether the job's alert is open once the notifier has sent the events before this one. */
static bool follows_trouble(struct scheduler *s, const struct rules *notifier, const struct pending_event *event,
                            const struct alert *alert)
{
    for (event = event->earlier; event != NULL; event = event->earlier) {
        if (is_ending(event) && event->remains == 0)
            return false;
        const bool is_trouble = !is_ending(event) && !job_event_is_note(event->kind, event->names_problem);
        if (is_trouble && (texts_have(event->told, notifier->name) || wants(s, notifier, event)))
            return true;
    }
    return alert != NULL;
}

static bool is_notifier(const struct scheduler *s, uint64_t serial)
{
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier)
        if (notifier->job->serial == serial)
            return true;
    return false;
}

/* Events that waited behind a message that was given up are outdated: the notifier owes the present state instead. */
static bool wants(struct scheduler *s, const struct rules *notifier, const struct pending_event *event)
{
    const struct alert *alert = alert_find(watched_find(s, event->serial), notifier->job->serial);
    int64_t ignored;
    if (!notifier->job->enabled || texts_have(event->told, notifier->name))
        return false;
    if (event->kind == EVENT_REPORT || (job_event_is_warning(event->kind) && event->notifier != 0))
        return event->notifier == notifier->job->serial;
    if (event->kind == EVENT_SUCCESS && is_notifier(s, event->serial)) /* a test message from all nodes */
        return false;
    if (event->is_digest && notifier->given.tells_repeats)
        return false;
    if (event->printed == PRINTED_NOTHING && notifier->given.skips_empty)
        return false;
    if (event->muting == MUTING_ALL && job_event_is_note(event->kind, event->names_problem))
        return false;
    if (event->is_of_lost_line) /* the job stops for good, and no problem will say so */
        return (notifier->given.tells & (1 << EVENT_UNUSUAL | 1 << EVENT_MISSED)) != 0 &&
               notifier_chooses(s, notifier, event->serial);
    if (event->is_notice)
        return (notifier->given.tells & (1 << EVENT_UNUSUAL | 1 << EVENT_FAILED)) != 0 &&
               notifier_chooses(s, notifier, event->serial);
    if (event->kind == EVENT_UNUSUAL && job_is_paused(s, event->serial, event->at_ms, &ignored))
        return false;
    if (job_event_is_note(event->kind,
                          event->names_problem)) /* nothing owes it later, so neither that nor a pause drops it */
        return (notifier->given.tells >> event->kind & 1) != 0 &&
               (!event->is_repeat || notifier->given.tells_repeats != 0) &&
               notifier_chooses(s, notifier, event->serial);
    if (alert != NULL && (int64_t)load_be64(event->key.bytes) < alert->given_up.index)
        return false;
    /* An end that the leader has not asked for (problems_close_lost_alerts) must pass the notifier's filters. */
    if (event->notifier != 0 && (event->closes == 0 || event->notifier != notifier->job->serial))
        return event->notifier == notifier->job->serial;

    const enum threshold_verdict verdict = is_ending(event) ? THRESHOLD_PASSED : withhold_judge(s, notifier, event);
    const bool needs_trouble = is_ending(event) && withhold_applies(s, notifier, event);
    if (verdict == THRESHOLD_BELOW || (needs_trouble && !follows_trouble(s, notifier, event, alert)))
        return false;

    if (event->serial == 0)
        return notifier_tells_of_hosts(notifier, event->kind);
    if ((event->closes != 0 && !ends_its_troubles(notifier, event)) || is_echo(notifier, event))
        return false;
    const bool is_news = !event->is_repeat || verdict == THRESHOLD_REACHED;
    const bool passes_pause = event->is_dismissal && alert != NULL; /* afterwards, nothing would say why it ended */
    return (notifier->given.tells >> event->kind & 1) != 0 &&
           (is_news || notifier->given.tells_repeats != 0 || (alert == NULL && is_never_owed(s, event))) &&
           (passes_pause || !job_is_paused(s, event->serial, event->at_ms, &ignored)) &&
           notifier_chooses(s, notifier, event->serial);
}

bool notifier_has_events(struct scheduler *s, const struct rules *notifier, const struct watched *watched)
{
    const struct pending_event *event = watched->last;
    while (event != NULL && !wants(s, notifier, event))
        event = event->earlier;
    return event != NULL;
}

static bool somebody_else_wants(struct scheduler *s, const struct rules *notifier, const struct pending_event *event)
{
    for (const struct rules *other = s->notifiers; other != NULL; other = other->next_notifier)
        if (other != notifier && wants(s, other, event))
            return true;
    return false;
}

struct message {
    struct pending_event *events[DECISIONS_PER_ENTRY_MAX];
    struct caused_event items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
    int64_t due_ms; /* when the oldest has waited long enough */
};

/* A late warning is useless. A short wait still gives many jobs with one cause a single message. */
enum { URGENT_WAIT_MAX_MS = 10 * 1000 };

static bool is_urgent(const struct pending_event *event)
{
    const enum job_event kind = event->kind;
    if (problem_serial_is_system(event->serial))
        return kind == EVENT_HELD && system_kind_of(event->serial) == SYSTEM_NODE_DOWN;
    return job_event_type(kind)->is_urgent;
}

/* When the event has waited for others. If the clock was set back since, that is now. */
static int64_t due_of(struct scheduler *s, const struct rules *notifier, const struct pending_event *event,
                      int64_t now_ms)
{
    /* A failure may stand for the risk that it causes (is_echo). */
    const struct watched *watched = watched_find(s, event->serial);
    const bool stands_for_risk = watched != NULL && (watched->troubles & watched->untold & TROUBLE_AT_RISK) != 0;

    int64_t wait_ms = notifier->given.group_wait_ms;
    if (wait_ms > URGENT_WAIT_MAX_MS && (stands_for_risk || is_urgent(event)))
        wait_ms = URGENT_WAIT_MAX_MS;
    return event->at_ms > now_ms + wait_ms ? now_ms : event->at_ms + wait_ms;
}

/* In their order, up to one that is in a command: no event overtakes an earlier one of its job. */
static void gather_of_job(struct scheduler *s, const struct rules *notifier, struct pending_event *event, uint32_t most,
                          struct message *message, int64_t now_ms)
{
    for (; event != NULL && message->count < most; event = event->later) {
        if (!wants(s, notifier, event))
            continue;
        if (event->in_flight)
            return;
        int64_t due_ms = due_of(s, notifier, event, now_ms);
        message->due_ms = due_ms < message->due_ms ? due_ms : message->due_ms;
        message->events[message->count++] = event;
    }
}

/* A message lists all its events, because each of them opens or closes an alert. */
static void gather(struct scheduler *s, const struct rules *notifier, struct message *ret, int64_t now_ms)
{
    struct pending_event *event;
    uint32_t cursor = 0;
    ret->count = 0;
    ret->due_ms = INT64_MAX;

    /* A report has a message of its own, at once. */
    const struct watched *own = watched_find(s, notifier->job->serial);
    struct pending_event *report = own != NULL ? own->first : NULL;
    while (report != NULL && report->kind != EVENT_REPORT)
        report = report->later;
    gather_of_job(s, notifier, report, 1, ret, now_ms);
    if (ret->count > 0) {
        ret->due_ms = now_ms;
        return;
    }

    while ((event = map_next(&s->events, &cursor)) != NULL && ret->count < EVENTS_LISTED_MAX) {
        if (!job_event_is_message(event->kind) || event->earlier != NULL)
            continue;
        const struct alert *alert = alert_find(watched_find(s, event->serial), notifier->job->serial);
        bool is_alone = alert != NULL && alert->given_up.is_alone;
        if ((alert != NULL && alert->is_sending) || (is_alone && ret->count > 0))
            continue;
        gather_of_job(s, notifier, event, EVENTS_LISTED_MAX, ret, now_ms);
        if (is_alone && ret->count > 0)
            return;
    }
}

static int by_key(const void *a, const void *b)
{
    return memcmp(&(*(struct pending_event *const *)a)->key, &(*(struct pending_event *const *)b)->key,
                  sizeof(struct event_key));
}

/* False: no command can be begun now. */
static bool send(struct scheduler *s, struct rules *notifier, struct message *message, int64_t now_ms)
{
    qsort(message->events, message->count, sizeof message->events[0], by_key); /* in the order in which they happened */
    for (uint32_t i = 0; i < message->count; i++)
        message->items[i] = (struct caused_event){.key = message->events[i]->key,
                                                  .is_last = !somebody_else_wants(s, notifier, message->events[i])};
    struct trigger_cause cause = {
        .trigger = TRIGGER_NOTIFICATION, .event_count = message->count, .events = message->items};
    return trigger_propose(s, notifier->job, &cause, message->events, now_ms);
}

/* Drops the events that no notifier wants. */
static void forget_unwanted(struct scheduler *s)
{
    struct event_key keys[DECISIONS_PER_ENTRY_MAX];
    struct flight *flight = NULL;
    struct pending_event *event;
    uint32_t cursor = 0, count = 0;
    while ((event = map_next(&s->events, &cursor)) != NULL && count < DECISIONS_PER_ENTRY_MAX) {
        struct id item = {{0}};
        if (event->in_flight || !job_event_is_message(event->kind) || somebody_else_wants(s, NULL, event))
            continue;
        if (flight == NULL)
            flight = flight_begin(s, COMMAND_FOLLOW);
        memcpy(item.bytes, event->key.bytes, sizeof event->key.bytes);
        if (flight == NULL || !flight_add(flight, (union flight_item){.execution = item})) {
            s->events_ms = INT64_MIN; /* as soon as a command can be begun */
            break;
        }
        event->in_flight = true;
        keys[count++] = event->key;
    }
    if (flight == NULL)
        return;
    follow_encode(keys, count, &s->arena);
    flight_end(s, flight);
}

/* Open messages of one notifier. While its receiver does not answer, further events wait and then come together. */
enum { MESSAGES_OPEN_MAX = 64 };

void messages_propose(struct scheduler *s, int64_t now_ms)
{
    struct message message;
    withhold_mark_events(s);
    for (struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier) {
        if (notifier->job->active >= MESSAGES_OPEN_MAX)
            continue; /* set_mark looks again */
        gather(s, notifier, &message, now_ms);
        bool is_due = message.count > 0 && message.due_ms <= now_ms;
        if (is_due && !send(s, notifier, &message, now_ms))
            message.due_ms = INT64_MIN;
        if (message.count > 0 && (!is_due || message.due_ms == INT64_MIN) && message.due_ms < s->events_ms)
            s->events_ms = message.due_ms;
    }
    forget_unwanted(s);
}
