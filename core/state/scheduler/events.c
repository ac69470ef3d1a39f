/* Events that the state keeps until the leader has answered them: dependents of a job that ended, starts, and jobs that
 * are to be deleted after their last run. Messages: notify.c. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/new_items/new_items.h"
#include "state/notices/notices.h"
#include "state/scheduler/index/rare_jobs.h"
#include "state/scheduler/items/lists.h"
#include "state/scheduler/offers_internal.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

/* A flight names an event by its key, in the place of an execution's id. */
static struct id item_of(const struct event_key *key)
{
    struct id item = {{0}};
    memcpy(item.bytes, key->bytes, sizeof key->bytes);
    return item;
}

static struct pending_event *find(const struct scheduler *s, const void *key)
{
    return map_get(&s->events, key, sizeof(struct event_key));
}

/* The lists keep the order of the log, so that dependent runs begin in the order of their causes. */
static enum status enlist(struct scheduler *s, struct pending_event *event)
{
    struct watched *job = NULL;
    if (job_event_is_message(event->kind) && (job = watched_need(s, event->serial)) == NULL)
        return STATUS_NO_MEMORY;
    struct pending_event **first = job != NULL ? &job->first : &s->first_event;
    struct pending_event **last = job != NULL ? &job->last : &s->last_event;
    event->earlier = *last;
    while (event->earlier != NULL && memcmp(&event->earlier->key, &event->key, sizeof event->key) > 0)
        event->earlier = event->earlier->earlier;
    event->later = event->earlier != NULL ? event->earlier->later : *first;
    *(event->earlier != NULL ? &event->earlier->later : first) = event;
    *(event->later != NULL ? &event->later->earlier : last) = event;
    return STATUS_OK;
}

static void forget(struct scheduler *s, const void *key)
{
    struct pending_event *event = map_remove(&s->events, key, sizeof(struct event_key));
    if (event == NULL)
        return;
    lists_forget(s, &event->key);
    struct watched *job = job_event_is_message(event->kind) ? watched_find(s, event->serial) : NULL;
    *(event->earlier != NULL ? &event->earlier->later : job != NULL ? &job->first : &s->first_event) = event->later;
    *(event->later != NULL ? &event->later->earlier : job != NULL ? &job->last : &s->last_event) = event->earlier;
    if (job != NULL)
        watched_changed(s, job);
    free(event);
}

void events_clear(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct pending_event *event;
    while ((event = map_next(&s->events, &cursor)) != NULL)
        free(event);
    map_deinit(&s->events);
    map_init(&s->events);
    mutes_deinit(&s->mutes);
    lists_forget(s, NULL);
    s->first_event = s->last_event = NULL;
    s->events_ms = INT64_MAX;
}

static enum status keep(struct scheduler *s, struct bytes key, const struct event_row *row, bool in_flight)
{
    struct pending_event *event = calloc(1, sizeof *event + row->told.size);
    if (event == NULL)
        return STATUS_NO_MEMORY;
    *event = (struct pending_event){.kind = (enum job_event)row->kind,
                                    .serial = (uint64_t)row->serial,
                                    .at_ms = row->at_ms,
                                    .scheduled_ms = row->scheduled_ms,
                                    .count = row->count,
                                    .source = (uint64_t)row->source,
                                    .notifier = (uint64_t)row->notifier,
                                    .job = row->job,
                                    .round = row->round,
                                    .names_problem = !id_is_zero(&row->problem),
                                    .is_of_lost_line = row->kind == EVENT_UNUSUAL && row->reason == REASON_NO_LINE,
                                    .is_notice = event_is_notice(row),
                                    .problem = row->problem,
                                    .age = trouble_age_of_event(row),
                                    .is_dismissal = row->kind == EVENT_RECOVERED && row->reason == REASON_USER,
                                    .closes = row->closes,
                                    .remains = row->remains,
                                    .in_flight = in_flight,
                                    .is_repeat = row->is_repeat != 0,
                                    .is_digest = row->is_digest != 0,
                                    .told = {event + 1, row->told.size}};
    memcpy(event->key.bytes, key.data, sizeof event->key.bytes);
    if (row->executions.size == sizeof event->execution)
        memcpy(event->execution.bytes, row->executions.data, sizeof event->execution);
    if (row->told.size > 0)
        memcpy(event + 1, row->told.data, row->told.size);
    if (map_put(&s->events, event->key.bytes, sizeof event->key.bytes, event, NULL) == STATUS_OK)
        return enlist(s, event);
    free(event);
    return STATUS_NO_MEMORY;
}

/* Each look compares all messages with all notifiers: when many jobs fail at once, ten a second are enough. */
static void look_soon(struct scheduler *s, enum job_event kind)
{
    enum { MANY = 1000, SPACING_MS = 100 };
    if (!job_event_is_message(kind) || s->events.count < MANY)
        s->events_ms = INT64_MIN;
    else if (s->events_ms > s->wall_ms + SPACING_MS)
        s->events_ms = s->wall_ms + SPACING_MS;
}

enum status event_changed(struct scheduler *s, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    struct event_row event;
    struct error err;
    if (key.size != sizeof(struct event_key))
        return STATUS_CORRUPT;
    const struct pending_event *old = find(s, key.data);
    bool in_flight = old != NULL && old->in_flight;
    forget(s, key.data);
    if (row.size == 0)
        return STATUS_OK;
    enum status status = row_decode(&events_table, row, &event, &err);
    look_soon(s, (enum job_event)event.kind);
    return status != STATUS_OK ? status : keep(s, key, &event, in_flight);
}

void event_refuse(struct scheduler *s, const struct id *item)
{
    struct pending_event *event = find(s, item->bytes);
    if (event != NULL)
        event->is_refused = true;
}

void event_clear_in_flight(struct scheduler *s, const struct id *item)
{
    struct pending_event *event = find(s, item->bytes);
    if (event != NULL)
        event->in_flight = false;
    s->events_ms = INT64_MIN;
}

/* --- a run for events --- */

static void add_homes(struct scheduler *s, struct job *job, struct trigger_run *command, int64_t now_ms)
{
    const uint32_t nodes = nodes_present_or_awaited(s, job);
    for (uint32_t i = 0; i < s->node_count; i++) {
        if ((nodes & 1U << i) == 0)
            continue;
        struct trigger_home *home = &command->homes[command->home_count++];
        home->execution = command->home_count == 1 ? command->execution : id_next(&s->ids, now_ms);
        memcpy(home->node, s->nodes[i].name, sizeof home->node);
    }
    if (command->home_count == 0) /* one run without a node: there is none */
        command->homes[command->home_count++] = (struct trigger_home){.execution = command->execution};
}

bool step_can_be_judged(struct scheduler *s, const struct job *job, const struct id *round)
{
    return !job_rules_have_calendars(&job->rules->given) || job_calendar_zone(s, job, round) != NULL;
}

enum reason step_refusal(struct scheduler *s, struct job *job, const struct id *round, int64_t scheduled_ms,
                         int64_t now_ms)
{
    int64_t ignored;
    if (job_leaves_out(s, job, job_calendar_zone(s, job, round), scheduled_ms))
        return REASON_CALENDAR;
    return job_is_paused(s, job->serial, now_ms, &ignored) ? REASON_PAUSED : REASON_NONE;
}

/* When the pause began that holds the job now. */
static int64_t paused_since(struct scheduler *s, uint64_t serial, int64_t now_ms)
{
    struct pause_sweep sweep;
    job_sweep_begin(s, serial, now_ms, &sweep);
    const int64_t from_ms = pause_sweep_to(&sweep, now_ms) && sweep.from_ms <= now_ms ? sweep.from_ms : 0;
    pause_sweep_end(&sweep);
    return from_ms;
}

/* The start is answered later, once the leader has read and stored its list. False: the next turn must look again. */
static bool propose_for_list(struct scheduler *s, struct pending_event *start, enum list_progress progress,
                             const struct buffer *piece)
{
    if (progress == LIST_IS_READING)
        s->events_ms = INT64_MIN;
    if (progress != LIST_HAS_PIECE)
        return progress != LIST_IS_UNREADABLE;

    struct flight *flight = flight_begin(s, COMMAND_LONG_VALUE);
    if (flight == NULL)
        return false;
    start->in_flight = flight_add(flight, (union flight_item){.execution = item_of(&start->key)});
    buffer_append(&s->arena, piece->data, piece->size);
    flight_end(s, flight);
    return true;
}

bool trigger_propose(struct scheduler *s, struct job *job, const struct trigger_cause *cause,
                     struct pending_event *const *events, int64_t now_ms)
{
    struct trigger_run command = {.job = job->rules != NULL ? job->rules->id : events[0]->job,
                                  .execution = id_next(&s->ids, now_ms)};
    struct buffer bytes;
    int64_t ignored;
    auto_buffer struct buffer list = {.limit = ENTRY_SIZE_MAX}, review = {.limit = ENTRY_SIZE_MAX};
    const bool needs_list = job->rules != NULL && job->rules->given.list_output.size > 0;
    const enum list_progress progress =
        needs_list ? list_of_start(s, &events[0]->key, &list, &review, &command.expected_version) : LIST_IS_READY;
    if (progress != LIST_IS_READY)
        return propose_for_list(s, events[0], progress, &list);

    struct flight *flight = flight_begin(s, COMMAND_TRIGGER);
    if (flight == NULL)
        return false;
    for (uint32_t i = 0; i < cause->event_count; i++) {
        if (!flight_add(flight, (union flight_item){.execution = item_of(&events[i]->key)}))
            break; /* what is missing there is tried again: apply takes the events once */
        events[i]->in_flight = true;
    }
    if (cause->trigger == TRIGGER_DEPENDENCY && !id_is_zero(&events[0]->round))
        command.reason = step_refusal(s, job, &events[0]->round, cause->scheduled_ms, now_ms);
    else if (cause->trigger == TRIGGER_DEPENDENCY && job_is_paused(s, job->serial, now_ms, &ignored))
        command.reason = REASON_PAUSED;
    if (demand_is_for_all(job->demand))
        add_homes(s, job, &command, now_ms);
    buffer_init(&bytes, ENTRY_SIZE_MAX); /* fields are added at the end of a whole command */
    trigger_run_encode(&command, &bytes);
    trigger_cause_encode(cause, &bytes);
    if (command.reason == REASON_PAUSED && pause_owes_step(s, job->serial, cause->scheduled_ms, now_ms))
        command_add_field(&bytes, COMMAND_FIELD_OWED, (struct bytes){"", 0});
    if (needs_list)
        command_add_field(&bytes, COMMAND_FIELD_LIST, buffer_bytes(&list));
    if (review.size > 0)
        command_add_field(&bytes, COMMAND_FIELD_REVIEW, buffer_bytes(&review));
    buffer_append(&s->arena, bytes.data, bytes.size);
    buffer_deinit(&bytes);
    flight_end(s, flight);
    return true;
}

/* --- FOLLOW: dependents, and obsolete events --- */

struct following {
    struct flight *flight;
    struct event_key keys[DECISIONS_PER_ENTRY_MAX];
    struct source_times times[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
    bool has_times;
};

/* The period is the shortest of some gaps, so that "on weekdays" counts as daily. */
static struct source_times times_after(const struct job *source, int64_t at_ms)
{
    enum { GAPS = 4 };
    struct source_times times = {.next_ms = 0};
    if (source == NULL || source->schedule == NULL || !job_next_due_time(source, at_ms, &at_ms))
        return times;
    times.next_ms = at_ms;
    for (int64_t i = 0, next_ms; i < GAPS && job_next_due_time(source, at_ms, &next_ms); i++, at_ms = next_ms)
        if (times.period_ms == 0 || next_ms - at_ms < times.period_ms)
            times.period_ms = next_ms - at_ms;
    return times;
}

static bool follow(struct scheduler *s, struct following *following, struct pending_event *event)
{
    struct id item = item_of(&event->key);
    if (following->count == DECISIONS_PER_ENTRY_MAX)
        return false;
    if (following->flight == NULL)
        following->flight = flight_begin(s, COMMAND_FOLLOW);
    if (following->flight == NULL || !flight_add(following->flight, (union flight_item){.execution = item}))
        return false;
    following->times[following->count] = times_after(scheduler_job(s, event->source), event->scheduled_ms);
    following->has_times |= following->times[following->count].next_ms != 0;
    following->keys[following->count++] = event->key;
    event->in_flight = true;
    return true;
}

static void flush(struct scheduler *s, struct following *following)
{
    if (following->flight == NULL)
        return;
    struct buffer bytes;
    buffer_init(&bytes, ENTRY_SIZE_MAX); /* fields are added at the end of a whole command */
    follow_encode(following->keys, following->count, &bytes);
    if (following->has_times)
        follow_add_times(&bytes, following->times, following->count);
    buffer_append(&s->arena, bytes.data, bytes.size);
    buffer_deinit(&bytes);
    flight_end(s, following->flight);
    following->flight = NULL;
    following->count = 0;
    following->has_times = false;
}

/* --- deletion after the last run --- */

static bool delete_job(struct scheduler *s, struct job *job, struct pending_event *event)
{
    struct job_delete command = {.id = job->rules->id, .expected_version = job->version};
    struct flight *flight = flight_begin(s, COMMAND_JOB_DELETE);
    if (flight == NULL || !flight_add(flight, (union flight_item){.execution = item_of(&event->key)}))
        return false;
    job_delete_encode(&command, &s->arena);
    event->in_flight = true;
    flight_end(s, flight);
    return true;
}

/* Events of jobs that are gone, or that somebody has changed since, leave through FOLLOW. */
static bool answer(struct scheduler *s, struct following *following, struct pending_event *event, int64_t now_ms)
{
    struct job *job = scheduler_job(s, event->serial);
    bool has_rules = job != NULL && job->rules != NULL;
    struct trigger_cause cause = {.trigger = TRIGGER_DEPENDENCY, .scheduled_ms = event->scheduled_ms, .event_count = 1};
    if (event->kind == EVENT_DEPENDENTS)
        return follow(s, following, event);
    const bool is_resumed = event->kind == EVENT_START && job != NULL && !job->deleted && !id_is_zero(&event->job);
    const bool is_start = event->kind == EVENT_START && has_rules;
    /* Apply knows whether a pause or a disable came after the round began. */
    const bool asks_apply = is_start && !id_is_zero(&event->round);
    if (is_resumed || (is_start && job->enabled) ||
        (asks_apply && !job->deleted && step_can_be_judged(s, job, &event->round))) {
        cause.trigger = is_resumed ? TRIGGER_REPLAY : TRIGGER_DEPENDENCY;
        struct caused_event item = {.key = event->key, .is_last = true};
        if (!is_resumed && !step_can_be_judged(s, job, &event->round))
            return true;
        cause.events = &item;
        if (asks_apply && !is_resumed && s->pauses != NULL)
            cause.paused_ms = paused_since(s, job->serial, now_ms);
        flush(s, following); /* one command is built at a time */
        return trigger_propose(s, job, &cause, &event, now_ms);
    }
    /* A job that was edited since is kept, and so is one on which others depend. */
    if (event->kind == EVENT_LAST && has_rules && !job->enabled && job->version == event->count && !event->is_refused) {
        flush(s, following);
        const struct watched *watched = watched_find(s, job->serial); /* notifiers choose its events by its tags */
        const bool lacks_work = watched != NULL && (watched->troubles & (TROUBLE_FAILED | TROUBLE_MISSED)) != 0;
        if (lacks_work)
            return true;
        return job->active > 0 || job->asks || (watched != NULL && watched->first != NULL) || delete_job(s, job, event);
    }
    return follow(s, following, event);
}

void events_propose(struct scheduler *s, int64_t now_ms)
{
    struct following following; /* most turns use none of its items, so they are not cleared */
    if (s->events_ms > now_ms)
        return;
    following.flight = NULL;
    following.count = 0;
    following.has_times = false;
    s->events_ms = INT64_MAX; /* also without events: scheduler_next_ms would ask for another call at once */
    for (struct pending_event *event = s->first_event; event != NULL; event = event->later) {
        if (event->in_flight || answer(s, &following, event, now_ms))
            continue;
        s->events_ms = INT64_MIN; /* more did not fit */
        break;
    }
    flush(s, &following);
    messages_propose(s, now_ms);
}
