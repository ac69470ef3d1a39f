/* GET /api/v1/events: a stream of server-sent events.
 *
 * Listeners with the same filter form a group. The text of new events is made once and sent to all of the group. A
 * listener that resumes, or for which one piece is too small, is `behind`: it gets the events from its own position in
 * pieces, each after its client has taken the one before.
 *
 * A filter looks up the job of each event. This work stops after TURN_MS, and resumes in the next turn of the loop. */
#include "node/api/monitoring/events.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/api/hosts/copies.h"
#include "node/api/cluster/describe.h"
#include "node/api/jobs/jobs.h"
#include "node/api/monitoring/event_filter.h"
#include "node/api/monitoring/monitoring_internal.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/route.h"
#include "lib/base/timer.h"
#include "node/views/private_params.h"
#include "state/scheduler/pause_table.h"
#include "state/restore/rows.h"

enum {
    TURN_MS = 5,     /* for events in one turn of the loop, which also starts jobs */
    GATHER_MS = 100, /* between two sends to a group: bounds the work for many listeners */
    TICK_MS = 500,   /* also the longest time that a token outlives its end here */
    HOSTS_MS = 1000, /* between two messages about hosts */
    BEAT_MS = 15000,
    PIECE_SIZE = 32 * 1024,
    TEXT_MAX = 4 << 20, /* of one piece: one event can have 1 MiB, merged ones 10,000 ids */
};

struct listener {
    struct listener *next, *previous;
    struct events *events;
    struct group *group;
    struct http_token token;
    struct bearer bearer;
    struct share_hold hold;
    bool is_behind;
    uint64_t next_event;         /* behind: number in the ring */
    struct event_position after; /* it has the events up to here; this node may not have them yet */
    uint32_t beats_ahead;
};

struct group {
    struct group *next;
    struct event_filter filter;
    struct listener *listeners;
    uint64_t next_event; /* the group has all before it */
    uint64_t index;      /* the group has all events of entries up to this one */
    bool is_unfinished;  /* the time was over before the end of the ring */
    uint32_t round;      /* the newest one in which it was served */
    uint64_t served_ms;
    uint64_t cluster_seen;
    uint64_t hosts_changes, hosts_signature, hosts_ms; /* of its newest look at the hosts */
};

struct events {
    struct api *api;
    struct event_ring ring;
    struct group *groups;
    uint32_t listener_count;
    uv_timer_t timer; /* runs only with listeners */
    bool is_closed, has_news;
    uint64_t served_ms, ticked_ms, beat_ms;
    uint64_t turn_ends_ns;   /* monotonic */
    bool has_more;           /* work for the next turn */
    uint32_t round;          /* in each round every group is served once */
    struct buffer text;      /* of the piece that is being sent */
    struct buffer merged[3]; /* ids of jobs, runs and rounds, for write_merged */
    struct buffer cluster;   /* the newest message about the cluster */
    uint64_t cluster_version;
    uint64_t pauses_sum; /* at that version */
};

static uint64_t now_ms(const struct events *events)
{
    return timer_now_ms(events->api->config.loop);
}

static void begin_turn(struct events *events)
{
    events->turn_ends_ns = api_monotonic_ns(events->api) + TURN_MS * UINT64_C(1000000);
}

static bool is_late(const struct events *events)
{
    return api_monotonic_ns(events->api) >= events->turn_ends_ns;
}

/* --- sending --- */

static void send_text(const struct listener *listener, struct bytes text)
{
    struct api *api = listener->events->api;
    if (api->server != NULL)
        http_stream_send(api->server, listener->token, text);
}

static void write_id(const struct events *events, uint64_t index, struct buffer *out)
{
    buffer_appendf(out, "id: %" PRIu64 "%s\n", index, events->ring.id_suffix);
}

static void write_reset(const struct events *events, uint64_t index, struct buffer *out)
{
    write_id(events, index, out);
    buffer_append_string(out, "data: {\"topic\":\"reset\"}\n\n");
}

static void reset(struct listener *listener)
{
    struct buffer *text = &listener->events->text;
    buffer_clear(text);
    write_reset(listener->events, listener->group->index, text);
    send_text(listener, buffer_bytes(text));
    listener->next_event = listener->group->next_event;
    listener->after = (struct event_position){0, 0};
}

/* --- the text of some events --- */

struct range {
    uint64_t from, to; /* numbers in the ring */
    struct event_position after;
    bool is_begun;
};

/* NULL: at the end, or the time is over. It looks at one event at least, so that each turn gets further. */
static struct event *next_selected(struct events *events, const struct group *group, struct range *range,
                                   unsigned topics, struct state_view *view)
{
    for (; range->from < range->to && !(range->is_begun && is_late(events)); range->is_begun = true) {
        struct event *event = event_ring_at(&events->ring, range->from++);
        if ((event->topic & topics) != 0 && event_position_compare(event->position, range->after) > 0 &&
            event_selects(&events->ring, event, view, group->filter.job, buffer_bytes(&group->filter.tags),
                          &group->filter.scope))
            return event;
    }
    return NULL;
}

/* The entry up to which somebody has everything who has the events before number `next`. */
static uint64_t index_before(const struct events *events, const struct group *group, uint64_t next)
{
    return next < group->next_event ? event_ring_at(&events->ring, next)->position.index - 1 : group->index;
}

static void append_id(struct buffer *ids, const struct event *event)
{
    char id[ID_TEXT_SIZE];
    id_format(event->topic == TOPIC_JOB ? JOB_ID_PREFIX : EXECUTION_ID_PREFIX, &event->subject, id);
    buffer_appendf(ids, "%s\"%s\"", ids->size > 0 ? "," : "", id);
}

static void append_merged(struct events *events, uint64_t index, const char *topic, const struct buffer *ids)
{
    struct buffer *out = &events->text;
    if (ids->size == 0)
        return;
    write_id(events, index, out);
    buffer_appendf(out, "data: {\"topic\":\"%s\",\"ids\":[", topic);
    buffer_append(out, ids->data, ids->size);
    buffer_append_string(out, "]}\n\n");
}

/* One message for each topic, with the ids that changed. Returns the number of the next event. */
static uint64_t write_merged(struct events *events, const struct group *group, struct range range,
                             struct state_view *view)
{
    static const char *const topics[] = {"job", "run", "round"};
    struct buffer *out = &events->text;
    struct event *event;
    struct map seen[3]; /* a round has the id of a run */
    for (size_t i = 0; i < 3; i++) {
        map_init(&seen[i]);
        buffer_clear(&events->merged[i]);
    }
    while ((event = next_selected(events, group, &range, group->filter.topics, view)) != NULL) {
        const size_t i = event->topic == TOPIC_ROUND ? 2 : event->topic == TOPIC_RUN;
        const void *key = event->subject.bytes;
        if (map_get(&seen[i], key, sizeof event->subject.bytes) != NULL)
            continue;
        append_id(&events->merged[i], event);
        if (map_put(&seen[i], key, sizeof event->subject.bytes, event, NULL) != STATUS_OK)
            out->failed = STATUS_NO_MEMORY;
    }
    for (size_t i = 0; i < 3; i++) {
        map_deinit(&seen[i]);
        append_merged(events, index_before(events, group, range.from), topics[i], &events->merged[i]);
        if (events->merged[i].failed != STATUS_OK)
            out->failed = STATUS_NO_MEMORY;
    }
    return range.from;
}

/* Writes events into `text` until the piece is full or the time is over; returns the number of the next one. */
static uint64_t write_piece(struct events *events, const struct group *group, struct range range,
                            struct state_view *view)
{
    struct event *event;
    buffer_clear(&events->text);
    if (group->filter.every_ms > 0)
        return write_merged(events, group, range, view);
    while (events->text.size < PIECE_SIZE &&
           (event = next_selected(events, group, &range, group->filter.topics, view)) != NULL) {
        struct bytes text = event_text(&events->ring, event, view);
        const size_t begin = events->text.size;
        buffer_append(&events->text, text.data, text.size);
        if (text.size == 0)
            events->text.failed = STATUS_NO_MEMORY;
        else if (event->topic == TOPIC_RUN) /* all groups share the text */
            private_params_hide_in_run(view, &group->filter.scope, &events->text, begin + strcspn(text.data, "{"));
    }
    return range.from;
}

/* --- listeners that are behind --- */

static void catch_up(struct listener *listener, struct state_view *view)
{
    struct events *events = listener->events;
    struct group *group = listener->group;
    struct api *api = events->api;
    bool is_begun = false;
    while (listener->is_behind && api->server != NULL && http_stream_unsent(api->server, listener->token) == 0) {
        if (listener->next_event < events->ring.first)
            reset(listener);
        if (listener->next_event >= group->next_event) {
            struct event_position reached = {group->index, EVENT_NUMBER_LAST};
            listener->is_behind = event_position_compare(listener->after, reached) > 0;
            return;
        }
        if (is_begun && is_late(events)) {
            events->has_more = true;
            return;
        }
        is_begun = true;
        struct range range = {listener->next_event, group->next_event, listener->after, false};
        listener->next_event = write_piece(events, group, range, view);
        if (events->text.failed != STATUS_OK)
            reset(listener); /* no memory: it must read the lists again */
        else
            send_text(listener, buffer_bytes(&events->text));
    }
}

static bool view_begin(const struct events *events, struct state_view *view)
{
    struct error ignored; /* the next read of the state reports it; the events wait */
    return state_view_begin(cluster_state(events->api->config.cluster), view, &ignored) == STATUS_OK;
}

static void arm(struct events *events);

/* Many clients may take their pieces in one turn. */
static void on_drained(void *arg)
{
    const struct listener *listener = arg;
    if (!listener->is_behind)
        return;
    listener->events->has_more = true;
    arm(listener->events);
}

/* --- groups --- */

/* Sends `text`, which has the events from number `from` on. After the first piece, a listener that has not taken it yet
 * falls behind. */
static void send_to_group(struct events *events, const struct group *group, uint64_t from, bool is_first)
{
    const struct http_server *server = events->api->server;
    for (struct listener *at = group->listeners; at != NULL && events->text.size > 0; at = at->next) {
        if (at->is_behind)
            continue;
        if (is_first || http_stream_unsent(server, at->token) == 0) {
            send_text(at, buffer_bytes(&events->text));
            continue;
        }
        at->is_behind = true;
        at->next_event = from;
    }
}

/* Brings the group to the end of the ring, or as far as the time allows. */
static void serve(struct events *events, struct group *group, struct state_view *view)
{
    struct range range = {group->next_event, events->ring.next, {0, 0}, false};
    bool is_lost = range.from < events->ring.first, was_unfinished = group->is_unfinished;
    uint64_t from = range.from;
    group->next_event = events->ring.next;
    group->index = events->api->applied_index;
    group->served_ms = now_ms(events);
    while (range.from < range.to && (range.from == from || !is_late(events))) {
        uint64_t begin = range.from;
        if (!is_lost)
            range.from = write_piece(events, group, range, view);
        if (is_lost || events->text.failed != STATUS_OK) {
            buffer_clear(&events->text);
            write_reset(events, group->index, &events->text);
            range.from = range.to;
        }
        send_to_group(events, group, begin, begin == from && !was_unfinished);
    }
    group->index = index_before(events, group, range.from);
    group->next_event = range.from;
    group->is_unfinished = range.from < range.to;
    events->has_more |= group->is_unfinished;
}

static void write_cluster(struct events *events, const struct scope *scope)
{
    buffer_clear(&events->text);
    buffer_append_string(&events->text, "data: ");
    cluster_event_write(events->api, scope, &events->text);
    buffer_append_string(&events->text, "\n\n");
}

/* Valid until the next use of `text`. */
static struct bytes cluster_text(struct events *events, const struct group *group)
{
    if (scope_is_all(&group->filter.scope))
        return buffer_bytes(&events->cluster);
    write_cluster(events, &group->filter.scope);
    return buffer_bytes(&events->text);
}

static void send_cluster(struct events *events, struct group *group)
{
    if ((group->filter.topics & TOPIC_CLUSTER) == 0 || group->cluster_seen == events->cluster_version)
        return;
    group->cluster_seen = events->cluster_version;
    struct bytes text = cluster_text(events, group);
    for (struct listener *at = group->listeners; at != NULL; at = at->next)
        send_text(at, text);
}

/* Writes the counts of hosts and copies into `text`, and returns their signature. */
static uint64_t write_hosts(struct events *events, const struct group *group)
{
    struct json_writer w = json_writer_on(&events->text);
    struct host_counts counts;
    host_table_count(&events->api->indexes.hosts, &group->filter.scope, &counts);
    buffer_clear(&events->text);
    buffer_append_string(&events->text, "data: ");
    json_object_begin(&w);
    json_member_string(&w, "topic", "host");
    host_counts_write(&counts, &w);
    const size_t begin = events->text.size;
    copies_append_counts(events->api, &group->filter.scope, &events->text);
    for (size_t at = begin; at < events->text.size; at++)
        counts.signature = 31 * counts.signature + (uint8_t)events->text.data[at];
    json_object_end(&w);
    buffer_append_string(&events->text, "\n\n");
    return counts.signature;
}

static void send_hosts(struct events *events, struct group *group)
{
    const uint64_t changes = events->api->indexes.hosts.changes + events->api->indexes.copies.changes;
    const uint64_t before = group->hosts_signature;
    if ((group->filter.topics & TOPIC_HOST) == 0 || group->hosts_changes == changes ||
        now_ms(events) < group->hosts_ms + HOSTS_MS)
        return;
    group->hosts_changes = changes;
    group->hosts_ms = now_ms(events);
    group->hosts_signature = write_hosts(events, group);
    for (struct listener *at = group->listeners; at != NULL && group->hosts_signature != before; at = at->next)
        send_text(at, buffer_bytes(&events->text));
}

/* Changes when a pause begins or ends. The message for all jobs has only some pauses, and a scope sees others. */
static uint64_t sum_of_pauses(const struct api *api)
{
    const struct pause_list *all = pause_table_list(scheduler_pause_table(api->config.scheduler));
    const int64_t wall_ms = cluster_wall_ms(api->config.cluster);
    uint64_t sum = 0;
    for (uint32_t i = 0; i < all->count; i++)
        sum += pause_is_in_force(all->items[i], wall_ms) ? (uint64_t)all->items[i]->from_ms + 1 : 0;
    return sum;
}

/* The cluster has no events in the log: each node compares what it sees with the newest message. */
static void follow_cluster(struct events *events)
{
    static const struct scope all_jobs;
    const struct buffer *text = &events->text;
    const uint64_t pauses_sum = sum_of_pauses(events->api);
    write_cluster(events, &all_jobs);
    if (text->failed != STATUS_OK ||
        (pauses_sum == events->pauses_sum && text->size == events->cluster.size && events->cluster.size > 0 &&
         memcmp(text->data, events->cluster.data, text->size) == 0))
        return;
    buffer_clear(&events->cluster);
    buffer_append(&events->cluster, text->data, text->size);
    events->pauses_sum = pauses_sum;
    events->cluster_version++;
}

/* Shows proxies and clients that the stream lives, and moves the position at which a quiet client would resume. */
static void beat(struct events *events, struct group *group)
{
    struct buffer *text = &events->text;
    for (struct listener *at = group->listeners; at != NULL; at = at->next) {
        buffer_clear(text);
        buffer_append_string(text, ":\n");
        if (!at->is_behind && !group->is_unfinished) /* otherwise it may have a later id */
            write_id(events, group->index, text);
        buffer_append_string(text, "\n");
        send_text(at, buffer_bytes(text));
        /* A position that no node reaches: it is of another cluster, whose ids have the same suffix. */
        if (at->is_behind && at->after.index > group->index && ++at->beats_ahead > 1)
            reset(at);
    }
}

/* --- the timer --- */

static void on_timer(uv_timer_t *timer);

static void arm(struct events *events)
{
    uint64_t now = now_ms(events), at = events->ticked_ms + TICK_MS;
    if (events->listener_count == 0 || events->is_closed)
        return;
    if (events->has_news && events->served_ms + GATHER_MS < at)
        at = events->served_ms + GATHER_MS;
    if (events->has_more)
        at = now;
    timer_start(&events->timer, on_timer, at > now ? at - now : 0, 0);
}

static void serve_group(struct events *events, struct group *group, struct state_view *view)
{
    if (group->filter.every_ms == 0 || group->is_unfinished ||
        now_ms(events) >= group->served_ms + (uint64_t)group->filter.every_ms) {
        serve(events, group, view);
        send_cluster(events, group);
        send_hosts(events, group);
    }
    for (struct listener *at = group->listeners; at != NULL; at = at->next) {
        if (!at->is_behind)
            continue;
        catch_up(at, view);
        if (is_late(events))
            return;
    }
}

/* Serves the groups that remain in this round, until the time limit. */
static void serve_due(struct events *events, struct state_view *view)
{
    for (struct group *group = events->groups; group != NULL; group = group->next) {
        if (group->round == events->round) {
            events->has_news = true; /* there may be events since its turn */
            continue;
        }
        group->round = events->round;
        serve_group(events, group, view);
        if (is_late(events)) {
            events->has_more = true;
            return;
        }
    }
    events->round++;
}

static void on_timer(uv_timer_t *timer)
{
    struct events *events = timer->data;
    struct state_view view;
    uint64_t now = now_ms(events);
    events->served_ms = now;
    events->has_news = events->has_more = false;
    begin_turn(events);
    if (now >= events->ticked_ms + TICK_MS) {
        events->ticked_ms = now;
        events_check_callers(events);
        follow_cluster(events);
    }
    if (view_begin(events, &view)) {
        serve_due(events, &view);
        state_view_end(&view);
    }
    if (now >= events->beat_ms + BEAT_MS) {
        events->beat_ms = now;
        for (struct group *group = events->groups; group != NULL; group = group->next)
            beat(events, group);
    }
    arm(events);
}

void events_changes(struct events *events, const struct state_changes *changes)
{
    uint64_t before = events->ring.next;
    for (uint32_t i = 0; i < changes->count; i++)
        event_ring_add(&events->ring, &changes->items[i]);
    if (events->ring.next == before || events->has_news || events->listener_count == 0)
        return;
    events->has_news = true;
    arm(events);
}

/* Only a new state brings another restore. */
static void read_id_suffix(struct events *events)
{
    struct restores restores = {.count = 0};
    struct state_view view;
    struct error ignored; /* the scheduler reads the same row, and reports it */
    char *suffix = events->ring.id_suffix;
    if (!view_begin(events, &view))
        return;
    suffix[0] = '\0';
    if (state_get_restores(&view, &restores, &ignored) == STATUS_OK && restores.count > 0)
        (void)snprintf(suffix, sizeof events->ring.id_suffix, "@%" PRId64, restores_newest_ms(&restores));
    state_view_end(&view);
}

void events_reloaded(struct events *events)
{
    read_id_suffix(events);
    event_ring_forget(&events->ring, events->api->applied_index);
    for (struct group *group = events->groups; group != NULL; group = group->next) {
        group->next_event = events->ring.next;
        group->index = events->api->applied_index;
        group->is_unfinished = false;
        for (struct listener *at = group->listeners; at != NULL; at = at->next) {
            reset(at);
            at->is_behind = false;
        }
    }
}

/* --- joining and leaving --- */

static void leave(struct listener *listener)
{
    struct events *events = listener->events;
    struct group *group = listener->group, **link = &events->groups;
    if (listener->previous != NULL)
        listener->previous->next = listener->next;
    else
        group->listeners = listener->next;
    if (listener->next != NULL)
        listener->next->previous = listener->previous;
    share_release(&listener->hold);
    free(listener);
    if (--events->listener_count == 0 && !events->is_closed)
        (void)uv_timer_stop(&events->timer); /* always 0 */
    if (group->listeners != NULL)
        return;
    while (*link != group)
        link = &(*link)->next;
    *link = group->next;
    event_filter_deinit(&group->filter);
    free(group);
}

static void on_closed(void *arg)
{
    leave(arg);
}

/* Takes the filter. NULL: no memory. */
static struct group *find_group(struct events *events, struct event_filter *filter)
{
    struct group *group = events->groups;
    while (group != NULL && !event_filter_equals(&group->filter, filter))
        group = group->next;
    if (group != NULL) {
        event_filter_deinit(filter);
        return group;
    }
    group = calloc(1, sizeof *group);
    if (group == NULL) {
        event_filter_deinit(filter);
        return NULL;
    }
    *group = (struct group){.next = events->groups,
                            .filter = *filter,
                            .next_event = events->ring.next,
                            .index = events->api->applied_index,
                            .round = events->round - 1,
                            .served_ms = now_ms(events)};
    events->groups = group;
    return group;
}

static void join(struct listener *listener, struct group *group)
{
    listener->group = group;
    listener->next = group->listeners;
    if (group->listeners != NULL)
        group->listeners->previous = listener;
    group->listeners = listener;
    if (listener->events->listener_count++ == 0)
        listener->events->ticked_ms = listener->events->beat_ms = now_ms(listener->events);
}

void events_check_callers(struct events *events)
{
    struct api *api = events->api;
    for (struct group *group = events->groups, *next_group; group != NULL && api->server != NULL; group = next_group) {
        next_group = group->next; /* the group ends with its last listener */
        const struct scope scope = group->filter.scope;
        for (struct listener *at = group->listeners, *next; at != NULL; at = next) {
            next = at->next;
            if (!bearer_holds(api, &at->bearer, &scope) && http_stream_end(api->server, at->token))
                leave(at);
        }
    }
}

/* The first lines: where the stream begins, and the present state of the cluster. */
static void greet(struct listener *listener, struct bytes last_id)
{
    struct events *events = listener->events;
    struct group *group = listener->group;
    struct buffer *text = &events->text;
    bool is_known = last_id.size == 0 || (event_position_parse(last_id, events->ring.id_suffix, &listener->after) &&
                                          event_ring_find(&events->ring, listener->after, &listener->next_event));
    buffer_clear(text);
    buffer_append_string(text, "retry: 1000\n");
    if (last_id.size == 0)
        write_id(events, group->index, text);
    buffer_append_string(text, "\n");
    send_text(listener, buffer_bytes(text));
    follow_cluster(events);
    if (group->cluster_seen != events->cluster_version)
        send_cluster(events, group); /* to all of the group */
    else if ((group->filter.topics & TOPIC_CLUSTER) != 0)
        send_text(listener, cluster_text(events, group));
    if ((group->filter.topics & TOPIC_HOST) != 0) {
        const uint64_t signature = write_hosts(events, group);
        send_text(listener, buffer_bytes(text));
        if (listener->next == NULL) /* the first of its group */
            group->hosts_signature = signature;
    }
    listener->is_behind = is_known && last_id.size > 0;
    if (!is_known)
        reset(listener);
}

static void begin(struct api *api, const struct http_request *request, struct listener *listener, struct group *group)
{
    static const char headers[] =
        "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n"; /* the second one is nginx's */
    struct events *events = api->monitoring->events;
    struct http_response head = {
        .status = 200, .content_type = "text/event-stream", .headers = {headers, sizeof headers - 1}};
    struct http_stream stream = {
        .drained = on_drained, .closed = on_closed, .arg = listener, .unsent_max = EVENT_UNSENT_MAX};
    struct state_view view;
    bearer_keep(api, request, &listener->bearer);
    begin_turn(events);
    bool has_view = view_begin(events, &view);
    if (has_view && group->filter.every_ms == 0)
        serve(events, group, &view); /* before the new one joins: it would get duplicate events */
    join(listener, group);
    bool is_begun = http_stream_begin(api->server, request->token, &head, &stream);
    if (is_begun)
        greet(listener, http_header_get(request, "Last-Event-ID"));
    if (is_begun && has_view)
        catch_up(listener, &view);
    if (has_view)
        state_view_end(&view);
    if (is_begun)
        arm(events);
    else
        leave(listener);
}

static void handle_events(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct event_filter filter;
    struct share_hold hold;
    struct error err;
    (void)match;
    enum status status = event_filter_parse(request, &filter, &err);
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    if (share_take(api, &api->caller, SHARE_LISTENERS, 1, &hold, &err) != STATUS_OK) {
        event_filter_deinit(&filter);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    filter.scope = api->caller.scope;
    struct listener *listener = calloc(1, sizeof *listener);
    struct group *group = listener != NULL ? find_group(api->monitoring->events, &filter) : NULL;
    if (group != NULL) {
        *listener = (struct listener){.events = api->monitoring->events, .token = request->token, .hold = hold};
        begin(api, request, listener, group);
        return;
    }
    if (listener == NULL)
        event_filter_deinit(&filter);
    share_release(&hold);
    free(listener);
    answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
}

/* --- life --- */

struct events *events_new(struct api *api, uint64_t applied_index)
{
    struct events *events = calloc(1, sizeof *events);
    if (events == NULL)
        return NULL;
    events->api = api;
    event_ring_init(&events->ring, applied_index);
    read_id_suffix(events);
    buffer_init(&events->text, TEXT_MAX);
    buffer_init(&events->cluster, TEXT_MAX);
    for (size_t i = 0; i < sizeof events->merged / sizeof *events->merged; i++)
        buffer_init(&events->merged[i], TEXT_MAX);
    (void)uv_timer_init(api->config.loop, &events->timer); /* cannot fail */
    events->timer.data = events;
    return events;
}

void events_close(struct events *events)
{
    if (events == NULL || events->is_closed)
        return;
    events->is_closed = true;
    uv_close((uv_handle_t *)&events->timer, NULL);
}

void events_free(struct events *events)
{
    if (events == NULL)
        return;
    while (events->groups != NULL)
        leave(events->groups->listeners);
    event_ring_deinit(&events->ring);
    buffer_deinit(&events->text);
    buffer_deinit(&events->cluster);
    for (size_t i = 0; i < sizeof events->merged / sizeof *events->merged; i++)
        buffer_deinit(&events->merged[i]);
    free(events);
}

void events_stats(const struct events *events, struct events_stats *ret)
{
    *ret = (struct events_stats){.listeners = events->listener_count, .written = events->ring.written};
}

const struct route event_routes[] = {
    {METHOD_GET, "/api/v1/events", handle_events, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
