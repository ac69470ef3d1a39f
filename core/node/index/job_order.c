#include "node/index/job_order.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/timer.h"
#include "node/index/indexes.h"
#include "node/views/run_member.h"
#include "state/scheduler/index/stale_jobs.h"
#include "state/tables.h"

enum {
    STEP_PAUSE_MS = 1,
    SEARCH_JOBS = 1000,
};

/* Where a job stands in the orders. */
struct place {
    uint64_t serial;
    int64_t last_ms, next_ms; /* last_ms 0: no run; next_ms INT64_MAX: none */
    uint16_t node;            /* as in struct job_entry */
    uint8_t status;
    bool is_stale; /* next_ms waits for the timer */
};

struct job_order {
    struct indexes *indexes;
    bool is_wanted, is_ready;
    struct map places; /* by serial */
    struct order by_status[RUN_STATUS_COUNT], by_next;
    struct order *by_node; /* by the number of the node - 1 */
    uint16_t node_count;
    bool has_failed; /* out of memory: it is incomplete */
    /* The pass over all jobs that builds it, and that follows a wide change of pauses or calendars. */
    uv_timer_t timer;
    bool is_closed;
    struct order stale;     /* serials of the places with is_stale */
    uint64_t pass_at;       /* serial; 0: no pass is going on */
    uint64_t stale_jobs_at; /* its position in the stale jobs */
    /* Only the texts of runs name the nodes from before the start: they are searched on the thread pool. */
    bool are_nodes_ready, is_searching;
    uint32_t generation;
};

/* --- places --- */

static struct order_item last_item(const struct place *place)
{
    return (struct order_item){-place->last_ms, place->serial};
}

static struct order_item next_item(const struct place *place)
{
    return (struct order_item){place->next_ms, place->serial};
}

static void add_to(struct job_order *order, struct order *to, struct order_item item)
{
    if (order_add(to, item) != STATUS_OK)
        order->has_failed = true;
}

/* NULL: out of memory. */
static struct order *of_node(struct job_order *order, uint16_t node)
{
    if (node > order->node_count) {
        if (!ARRAY_RESIZE(&order->by_node, node))
            return NULL;
        for (uint16_t i = order->node_count; i < node; i++)
            order_init(&order->by_node[i]);
        order->node_count = node;
    }
    return &order->by_node[node - 1];
}

static void leave_last(struct job_order *order, const struct place *place)
{
    order_remove(&order->by_status[place->status], last_item(place));
    if (place->node != 0 && place->node <= order->node_count)
        order_remove(&order->by_node[place->node - 1], last_item(place));
}

static void enter_last(struct job_order *order, struct place *place)
{
    struct order *node = place->node != 0 ? of_node(order, place->node) : NULL;
    add_to(order, &order->by_status[place->status], last_item(place));
    if (node != NULL)
        add_to(order, node, last_item(place));
    else if (place->node != 0)
        order->has_failed = true;
}

static void follow_last(struct job_order *order, struct place *place, const struct job_entry *entry)
{
    if (place->last_ms == entry->last_run_ms && place->status == entry->last_status && place->node == entry->node)
        return;
    leave_last(order, place);
    place->last_ms = entry->last_run_ms;
    place->status = entry->last_status;
    place->node = entry->node;
    enter_last(order, place);
}

static void follow_next(struct job_order *order, struct place *place)
{
    int64_t next_ms;
    if (place->is_stale)
        order_remove(&order->stale, (struct order_item){0, place->serial});
    place->is_stale = false;
    if (!scheduler_job_next(order->indexes->scheduler, place->serial, &next_ms))
        next_ms = INT64_MAX;
    if (next_ms == place->next_ms)
        return;
    order_remove(&order->by_next, next_item(place));
    place->next_ms = next_ms;
    add_to(order, &order->by_next, next_item(place));
}

static struct place *place_of(const struct job_order *order, uint64_t serial)
{
    return map_get(&order->places, &serial, sizeof serial);
}

static struct place *add_place(struct job_order *order, uint64_t serial)
{
    struct place *place = calloc(1, sizeof *place);
    if (place != NULL) {
        *place = (struct place){.serial = serial, .next_ms = INT64_MAX, .status = RUN_PENDING};
        if (map_put(&order->places, &place->serial, sizeof place->serial, place, NULL) == STATUS_OK) {
            enter_last(order, place);
            add_to(order, &order->by_next, next_item(place));
            return place;
        }
    }
    free(place);
    order->has_failed = true;
    return NULL;
}

static void on_timer(uv_timer_t *timer);

static void follow_next_later(struct job_order *order, struct place *place)
{
    if (place->is_stale || order->is_closed)
        return;
    place->is_stale = true;
    add_to(order, &order->stale, (struct order_item){0, place->serial});
    if (!uv_is_active((uv_handle_t *)&order->timer))
        timer_start(&order->timer, on_timer, STEP_PAUSE_MS, 0);
}

/* The search for a next run may take milliseconds. */
static void follow_job(struct job_order *order, const struct job_entry *entry, bool has_time)
{
    struct place *place = place_of(order, entry->serial);
    if (place == NULL)
        place = add_place(order, entry->serial);
    if (place == NULL)
        return;
    follow_last(order, place, entry);
    if (has_time)
        follow_next(order, place);
    else
        follow_next_later(order, place);
}

static void remove_place(struct job_order *order, struct place *place)
{
    leave_last(order, place);
    if (place->is_stale)
        order_remove(&order->stale, (struct order_item){0, place->serial});
    order_remove(&order->by_next, next_item(place));
    (void)map_remove(&order->places, &place->serial, sizeof place->serial); /* this one */
    free(place);
}

static void drop_all(struct job_order *order)
{
    struct place *place;
    uint32_t cursor = 0;
    while ((place = map_next(&order->places, &cursor)) != NULL)
        free(place);
    map_deinit(&order->places);
    map_init(&order->places);
    for (int i = 0; i < RUN_STATUS_COUNT; i++)
        order_deinit(&order->by_status[i]);
    for (uint16_t i = 0; i < order->node_count; i++)
        order_deinit(&order->by_node[i]);
    order_deinit(&order->by_next);
    order_deinit(&order->stale);
    order->is_ready = order->are_nodes_ready = order->has_failed = false;
    order->pass_at = 0;
    order->generation++;
}

/* --- the pass over all jobs --- */

static void begin_pass(struct job_order *order)
{
    if (order->is_closed)
        return;
    order->pass_at = 1;
    order->stale_jobs_at = stale_jobs_end(order->indexes->scheduler);
    timer_start(&order->timer, on_timer, 0, 0);
}

static void follow_stale(struct job_order *order, struct turn_slice slice)
{
    const struct order_item *item;
    while (!turn_slice_is_over(slice) &&
           (item = order_at(&order->stale, order_find(&order->stale, JOB_ORDER_BEGIN))) != NULL)
        follow_next(order, place_of(order, item->number));
}

static void go_on_passing(struct job_order *order, struct turn_slice slice)
{
    const struct last_runs *jobs = &order->indexes->jobs;
    const struct job_entry *entry;
    uint32_t cursor = last_runs_cursor(jobs, order->pass_at);
    while ((entry = last_runs_next(jobs, &cursor)) != NULL) {
        follow_job(order, entry, true);
        order->pass_at = entry->serial + 1;
        if (turn_slice_is_over(slice))
            return;
    }
    order->pass_at = 0;
    order->is_ready = true;
    order->indexes->ready(order->indexes->arg); /* requests wait for it */
}

static void on_timer(uv_timer_t *timer)
{
    struct job_order *order = timer->data;
    const char *before = turn_switch("order of jobs");
    const struct turn_slice slice = turn_slice_begin();
    follow_stale(order, slice);
    if (order->pass_at != 0)
        go_on_passing(order, slice);
    if (order->has_failed)
        drop_all(order); /* the next request tries again */
    else if (order->pass_at != 0 || order->stale.count > 0)
        timer_start(&order->timer, on_timer, STEP_PAUSE_MS, 0);
    turn_switch(before);
}

/* --- nodes of the last runs --- */

struct search {
    uv_work_t work;
    struct job_order *order;
    const struct state *state; /* holds a reference */
    uint32_t generation;
    uint64_t at; /* serial */
    uint32_t count;
    bool has_failed;
    struct found_node {
        uint64_t serial;
        struct job_marks marks;
        char name[NODE_TEXT_SIZE];
    } found[SEARCH_JOBS];
};

static enum status take_jobs(struct search *search, struct state_view *view, struct error *err)
{
    struct rows rows = rows_from(view, KEY(&marks_table), KEY(&marks_table, search->at), err);
    struct error ignored; /* lists that read the job report a damaged row */
    while (search->count < SEARCH_JOBS && rows_next_key(&rows)) {
        struct found_node *found = &search->found[search->count];
        found->serial = key_number(&rows.key, 0);
        search->at = found->serial + 1;
        if (job_marks_decode(rows.bytes, &found->marks, &ignored) == STATUS_OK && !found->marks.deleted)
            search->count++;
    }
    return rows_end(&rows, STATUS_OK);
}

static void run_search(uv_work_t *work)
{
    struct search *search = work->data;
    struct state_view view;
    struct error ignored; /* the next request tries again */
    search->count = 0;
    search->has_failed = state_view_begin(search->state, &view, &ignored) != STATUS_OK;
    if (search->has_failed)
        return;
    enum status status = take_jobs(search, &view, &ignored);
    for (uint32_t i = 0; i < search->count && status == STATUS_OK; i++)
        status = last_run_node(&view, &search->found[i].marks, search->found[i].name, &ignored);
    search->has_failed = status != STATUS_OK;
    state_view_end(&view);
}

static void end_search(struct search *search)
{
    search->order->is_searching = false;
    free(search);
}

static void on_searched(uv_work_t *work, int cancelled);

static void go_on_searching(struct search *search)
{
    struct indexes *indexes = search->order->indexes;
    search->state = cluster_state_ref(indexes->cluster);
    (void)uv_queue_work(indexes->loop, &search->work, run_search, on_searched); /* fails only without a callback */
}

/* The index of jobs does not take the name if a run has ended since and has told its own node. */
static void learn(struct job_order *order, const struct search *search)
{
    struct last_runs *jobs = &order->indexes->jobs;
    for (uint32_t i = 0; i < search->count; i++) {
        const uint64_t serial = search->found[i].serial;
        last_runs_learn_node(jobs, serial, search->found[i].name);
        const struct job_entry *entry = last_runs_find(jobs, serial);
        struct place *place = place_of(order, serial);
        if (entry != NULL && place != NULL)
            follow_last(order, place, entry);
    }
}

static void on_searched(uv_work_t *work, int cancelled)
{
    struct search *search = work->data;
    struct job_order *order = search->order;
    (void)cancelled; /* nothing cancels it */
    cluster_state_unref(order->indexes->cluster, search->state);
    if (order->is_closed || search->has_failed || search->generation != order->generation) {
        end_search(search);
        return;
    }
    learn(order, search);
    if (search->count == SEARCH_JOBS) {
        go_on_searching(search);
        return;
    }
    order->are_nodes_ready = !order->has_failed;
    end_search(search);
    order->indexes->ready(order->indexes->arg);
}

static void begin_search(struct job_order *order)
{
    struct search *search = order->is_searching ? NULL : calloc(1, sizeof *search);
    if (search == NULL)
        return;
    search->work.data = search;
    search->order = order;
    search->generation = order->generation;
    order->is_searching = true;
    go_on_searching(search);
}

/* --- changes --- */

/* A pause or calendar changes the next runs of its jobs. The scheduler has already followed the change. */
static void follow_stale_jobs(struct job_order *order)
{
    const struct scheduler *scheduler = order->indexes->scheduler;
    if (stale_jobs_take_all(scheduler, &order->stale_jobs_at))
        begin_pass(order);

    for (uint64_t serial = 0; stale_jobs_next(scheduler, &order->stale_jobs_at, &serial);) {
        struct place *place = place_of(order, serial);
        if (place != NULL)
            follow_next_later(order, place);
    }
}

static void index_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct job_order *order = indexes->job_order;
    const struct job_entry *entry;
    struct place *place;
    if (!order->is_wanted)
        return;
    switch (change->kind) {
    case CHANGE_JOB:
    case CHANGE_MARKS:
    case CHANGE_CLOSED:
        entry = last_runs_find(&order->indexes->jobs, change->serial);
        if (entry != NULL && (order->is_ready || entry->serial < order->pass_at))
            follow_job(order, entry, !turn_slice_is_over(slice));
        break;
    case CHANGE_JOB_DELETED:
        place = place_of(order, change->serial);
        if (place != NULL)
            remove_place(order, place);
        break;
    case CHANGE_RESOURCE:
        follow_stale_jobs(order);
        break;
    default:
        break;
    }
    if (order->has_failed)
        drop_all(order);
}

void job_order_forget(struct job_order *order)
{
    drop_all(order);
    order->is_wanted = false;
}

/* --- reading --- */

bool job_order_is_ready(struct job_order *order, bool with_nodes)
{
    order->is_wanted = true;
    if (!order->is_ready && order->pass_at == 0)
        begin_pass(order);
    if (order->is_ready && with_nodes && !order->are_nodes_ready)
        begin_search(order);
    return order->is_ready && (!with_nodes || order->are_nodes_ready);
}

/* Several orders that are read as one. */
struct merged {
    const struct order *orders[RUN_STATUS_COUNT];
    struct order_place places[RUN_STATUS_COUNT];
    uint32_t count;
};

static void merge(struct merged *merged, const struct order *order, struct order_item from)
{
    merged->orders[merged->count] = order;
    merged->places[merged->count++] = order_find(order, from);
}

/* NULL: behind the last one. */
static const struct order_item *step(struct merged *merged)
{
    const struct order_item *first = NULL;
    uint32_t which = 0;
    for (uint32_t i = 0; i < merged->count; i++) {
        const struct order_item *item = order_at(merged->orders[i], merged->places[i]);
        if (item != NULL && (first == NULL || order_compare(*item, *first) < 0)) {
            first = item;
            which = i;
        }
    }
    if (first != NULL)
        order_step(merged->orders[which], &merged->places[which]);
    return first;
}

static bool wants_status(const struct job_order_query *query, int status)
{
    return query->statuses == 0 || (query->statuses >> status & 1) != 0;
}

static bool wants(const struct job_order *order, const struct job_order_query *query, uint16_t node, uint64_t serial)
{
    if (query->statuses == 0 && node == 0)
        return true;
    const struct place *place = place_of(order, serial);
    return place != NULL && wants_status(query, place->status) && (node == 0 || place->node == node);
}

/* The smallest orders that have all jobs of the query. */
static void choose(const struct job_order *order, const struct job_order_query *query, uint16_t node,
                   struct merged *ret)
{
    size_t of_statuses = 0;
    for (int i = 0; i < RUN_STATUS_COUNT; i++)
        of_statuses += wants_status(query, i) ? order->by_status[i].count : 0;
    const struct order *of_node = node != 0 ? &order->by_node[node - 1] : NULL;
    if (query->by_next)
        merge(ret, &order->by_next, query->from);
    else if (of_node != NULL && of_node->count < of_statuses)
        merge(ret, of_node, query->from);
    else
        for (int i = 0; i < RUN_STATUS_COUNT; i++)
            if (wants_status(query, i))
                merge(ret, &order->by_status[i], query->from);
}

uint32_t job_order_take(const struct job_order *order, const struct job_order_query *query, struct order_item *out,
                        struct order_item *ret_next, bool *ret_more)
{
    struct merged merged;
    const struct order_item *item;
    uint32_t count = 0, examined = 0;
    const uint16_t node = query->node[0] != '\0' ? last_runs_node_number(&order->indexes->jobs, query->node) : 0;
    *ret_more = false;
    if (query->node[0] != '\0' && (node == 0 || node > order->node_count))
        return 0; /* no job ran there */
    merged.count = 0;
    choose(order, query, node, &merged);
    while ((item = step(&merged)) != NULL) {
        if (count == query->most || examined++ == SCAN_ROWS_MAX) {
            *ret_next = *item;
            *ret_more = true;
            break;
        }
        if (wants(order, query, node, item->number))
            out[count++] = *item;
    }
    return count;
}

/* --- life --- */

static bool index_open(struct indexes *indexes)
{
    struct job_order *order = calloc(1, sizeof *order);
    if (order == NULL)
        return false;
    order->indexes = indexes;
    indexes->job_order = order;
    map_init(&order->places);
    (void)uv_timer_init(indexes->loop, &order->timer); /* cannot fail */
    order->timer.data = order;
    return true;
}

static void index_close(struct indexes *indexes)
{
    struct job_order *order = indexes->job_order;
    if (order->is_closed)
        return;
    order->is_closed = true;
    uv_close((uv_handle_t *)&order->timer, NULL);
}

static void index_free(struct indexes *indexes)
{
    struct job_order *order = indexes->job_order;
    drop_all(order);
    map_deinit(&order->places);
    free(order->by_node);
    free(order);
}

const struct index_ops job_order_ops = {index_open, index_change, NULL, index_close, index_free};
