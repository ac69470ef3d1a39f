/* Each node has a source with the items of its answers, and so have the records. The search takes the targets of a
 * batch in order, each from its source, while the nodes work ahead. */
#include "node/search/search.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "node/search/search_internal.h"
#include "state/retention/history.h"
#include "state/tables.h"
#include "state/watched/kept_output.h"

enum {
    AHEAD_MAX = 32 * 1024,      /* bytes of items; a node with more that wait gets no part */
    RECORD_MAX = 1 << 20,       /* bytes of output */
    RECORD_ITEMS_MAX = 8 << 20, /* for the matches in one record */
    PROGRESS_EVERY_NS = 250 * 1000 * 1000,
};

struct search *search_new(const struct search_query *query)
{
    struct search *search = calloc(1, sizeof *search);
    if (search == NULL)
        return NULL;
    search->query = *query;
    search->told_ns = clock_read_monotonic_ns(search->query.clock);
    memset(&search->at, 0xff, sizeof search->at);
    (void)snprintf(search->sources[0].node, NODE_TEXT_SIZE, "%s", query->own_node); /* fits */
    for (int i = 0; i <= IN_RECORD; i++)
        buffer_init(&search->sources[i].items, i == IN_RECORD ? RECORD_ITEMS_MAX : AHEAD_MAX + SEARCH_ANSWER_MAX);
    buffer_init(&search->record, RECORD_MAX);
    buffer_init(&search->run, ENTRY_SIZE_MAX);
    return search;
}

void search_free(struct search *search)
{
    if (search == NULL)
        return;
    for (int i = 0; i <= IN_RECORD; i++)
        buffer_deinit(&search->sources[i].items);
    buffer_deinit(&search->record);
    buffer_deinit(&search->run);
    free(search);
}

/* --- nodes --- */

/* Output of a node that has left the cluster can only be here, as after a restore under another name. */
static uint8_t find_source(struct search *search, struct state_view *view, const char *node)
{
    struct node_row row;
    struct error ignored; /* the output then counts as deleted */
    for (uint8_t i = 0; i < SEARCH_NODES_MAX && node[0] != '\0'; i++) {
        char *name = search->sources[i].node;
        if (name[0] == '\0' && state_get_node(view, node, &row, &ignored) != STATUS_OK)
            break;
        if (name[0] == '\0')
            memcpy(name, node, NODE_TEXT_SIZE);
        if (strcmp(name, node) == 0)
            return i;
    }
    return 0;
}

static void add_source(struct search *search, const char *node)
{
    for (struct source *source = search->sources; source < search->sources + SEARCH_NODES_MAX; source++) {
        if (source->node[0] == '\0')
            memcpy(source->node, node, strlen(node) + 1);
        if (strcmp(source->node, node) == 0)
            break;
    }
}

static enum status add_all_sources(struct search *search, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    while (rows_next_key(&rows))
        add_source(search, key_text(&rows.key, 0));
    return rows_end(&rows, STATUS_OK);
}

static uint32_t next_of_source(const struct search *search, uint32_t source, uint32_t from)
{
    while (from < search->count && search->targets[from].source != source && search->targets[from].source != ANY_NODE)
        from++;
    return from;
}

const char *search_wanted(const struct search *search, uint32_t node, struct search_part *ret)
{
    const struct source *source = &search->sources[node];
    if (source->node[0] == '\0' || source->has_failed || source->items.size - source->taken > AHEAD_MAX)
        return NULL;
    ret->text = search->query.text;
    ret->position = source->position;
    ret->count = 0;
    for (uint32_t i = source->next; (i = next_of_source(search, node, i)) < search->count; i++) {
        const struct target *target = &search->targets[i];
        ret->outputs[ret->count++] = (struct search_output){
            target->host != 0 ? search->query.host_output_id(&target->execution, target->host) : target->execution,
            target->attempt};
    }
    return ret->count > 0 ? source->node : NULL;
}

void search_failed(struct search *search, uint32_t node)
{
    search->sources[node].has_failed = true;
}

void search_answered(struct search *search, uint32_t node, struct bytes answer)
{
    struct source *source = &search->sources[node];
    struct reader r = reader_of(answer.data, answer.size);
    struct search_item item = {.kind = ITEM_MATCH};
    size_t size = 0;
    bool is_sound = true;
    while (is_sound && item.kind != ITEM_PAUSE) {
        size = answer.size - (size_t)(r.end - r.at);
        is_sound = search_item_take(&r, &item);
        if (item.kind == ITEM_PAUSE)
            break;
        source->next = next_of_source(search, node, source->next);
        is_sound &= source->next < search->count;
        source->next += item.kind == ITEM_END;
    }
    if (source->taken > 0)
        buffer_consume(&source->items, source->taken);
    source->taken = 0;
    source->position = item.position;
    if (is_sound)
        buffer_append(&source->items, answer.data, size);
    if (!is_sound || source->items.failed != STATUS_OK)
        search_failed(search, node);
}

/* --- targets --- */

static void fill_batch(struct search *search, struct state_view *view, uint64_t until_ns)
{
    struct error ignored; /* the last item counts it */
    enum status status = STATUS_OK;
    search->count = search->current = 0;
    while (status != STATUS_NOT_FOUND && !search->is_walked) {
        status = targets_add(search, view, &ignored);
        search->gaps[GAP_ERROR] += status != STATUS_OK && status != STATUS_NOT_FOUND;
        if (clock_read_monotonic_ns(search->query.clock) >= until_ns)
            break;
    }
    bool needs_all = false;
    for (struct target *target = search->targets; target < search->targets + search->count; target++) {
        needs_all |= target->source == ANY_NODE;
        if (target->source < IN_RECORD)
            target->source = find_source(search, view, target->node);
    }
    if (needs_all)
        search->gaps[GAP_ERROR] += add_all_sources(search, view, &ignored) != STATUS_OK;
    for (int i = 0; i < SEARCH_NODES_MAX; i++)
        search->sources[i].next = 0;
}

/* Puts the items of the current target into the source of the records. False: the record is not all of the output. */
static bool search_record(struct search *search, struct state_view *view)
{
    struct target *target = &search->targets[search->current];
    struct source *source = &search->sources[IN_RECORD];
    struct buffer *text = &search->record;
    struct search_position position = {.offset = 0};
    struct error ignored; /* the last item counts it */
    enum search_window_end end = WINDOW_DONE;
    bool is_whole = false;
    buffer_clear(text);
    buffer_clear(&source->items);
    source->taken = 0;
    target->source = IN_RECORD;
    /* The record would repeat the matches that the node has sent. */
    const enum status status =
        search->has_matched ? STATUS_NOT_FOUND : target_read_record(search, view, target, text, &is_whole, &ignored);
    if (target->host != 0 && output_is_kept(buffer_bytes(text))) {
        search->gaps[GAP_KEPT]++;
        buffer_clear(text);
        is_whole = true;
    }
    if (text->size > 0)
        end = search_window(&search->query.text, text->data, text->size, true, &position, search_item_put_match,
                            &source->items);
    const bool has_failed =
        (status != STATUS_OK && status != STATUS_NOT_FOUND) || text->failed != STATUS_OK || end == WINDOW_FULL;
    search_item_put_end(&source->items,
                        has_failed               ? END_HAS_FAILED
                        : end == WINDOW_TOO_MANY ? END_HAS_MORE
                                                 : 0,
                        text->size);
    if (status == STATUS_OK)
        target->absence = ABSENCE_DELETED;
    return is_whole;
}

static void search_missing(struct search *search, struct state_view *view)
{
    struct target *target = &search->targets[search->current];
    const bool is_old = id_time_ms(&target->execution) < search->query.kept_since_ms;
    if (search_record(search, view))
        return;
    target->is_expired = is_old && target->absence != ABSENCE_EMPTY && !target->is_lost;
    target->is_lost |= !is_old && target->absence == ABSENCE_DELETED;
}

static void count_output(struct search *search, uint8_t flags, uint64_t bytes)
{
    search->outputs += bytes > 0 || (flags & END_HAS_MORE) != 0;
    search->bytes += bytes;
    search->gaps[GAP_CUT] += (flags & END_IS_CUT) != 0;
    search->gaps[GAP_PER_OUTPUT] += (flags & END_HAS_MORE) != 0;
    search->gaps[GAP_ERROR] += (flags & END_HAS_FAILED) != 0;
}

static void end_target(struct search *search, uint8_t flags, uint64_t bytes)
{
    const struct target *target = &search->targets[search->current++];
    search->has_matched = search->is_found = false;
    search->asked = 0;
    search->time_ms = target->scheduled_ms;
    search->gaps[GAP_EXPIRED] += target->is_expired;
    search->gaps[GAP_DELETED] += target->is_lost;
    count_output(search, flags, bytes);
}

/* A node is done with a target that all are asked for. The first one that has the output counts. */
static void end_source(struct search *search, uint8_t flags, uint64_t bytes)
{
    if (!search->is_found && (flags & END_IS_MISSING) == 0)
        count_output(search, flags, bytes);
    search->is_found |= (flags & (END_IS_MISSING | END_HAS_FAILED)) == 0 || search->has_matched;
    search->asked++;
}

static void take_item(struct search *search, struct state_view *view, struct source *source, struct buffer *out)
{
    struct reader r = reader_of(source->items.data + source->taken, source->items.size - source->taken);
    struct search_item item;
    const bool is_sound = search_item_take(&r, &item); /* unless memory was short */
    source->taken = is_sound ? source->items.size - (size_t)(r.end - r.at) : source->items.size;
    if (search->targets[search->current].source == ANY_NODE && (!is_sound || item.kind != ITEM_MATCH)) {
        end_source(search, is_sound ? item.flags : END_HAS_FAILED, is_sound ? item.position.offset : 0);
    } else if (!is_sound) {
        end_target(search, END_HAS_FAILED, 0);
    } else if (search->is_found) {
        return; /* a match in a second copy */
    } else if (item.kind == ITEM_MATCH) {
        stream_write_match(search, view, &item.match, out);
        search->has_matched = true;
        search->gaps[GAP_LIMIT] = ++search->matches == search->query.limit;
    } else if ((item.flags & END_IS_MISSING) != 0) {
        search_missing(search, view);
    } else {
        end_target(search, item.flags, item.position.offset);
    }
}

/* All nodes have had their turn. If none has the output, those that failed may have it. */
static void end_any_node(struct search *search, struct state_view *view)
{
    bool has_failure = false;
    for (int i = 0; i < SEARCH_NODES_MAX && !search->is_found; i++) {
        search->sources[i].missed += search->sources[i].has_failed;
        has_failure |= search->sources[i].has_failed;
    }
    if (search->is_found)
        end_target(search, 0, 0);
    else if (has_failure)
        (void)search_record(search, view); /* not whole, or no node would have been asked */
    else
        search_missing(search, view);
}

static bool advance_any_node(struct search *search, struct state_view *view, struct buffer *out)
{
    struct source *source = &search->sources[search->asked];
    if (search->asked == SEARCH_NODES_MAX || source->node[0] == '\0')
        end_any_node(search, view);
    else if (source->taken < source->items.size)
        take_item(search, view, source, out);
    else if (source->has_failed)
        search->asked++;
    else
        return false;
    return true;
}

struct error_match {
    struct search *search;
    struct state_view *view;
    struct buffer *out;
};

static bool write_first(void *arg, const struct search_match *match)
{
    const struct error_match *found = arg;
    stream_write_match(found->search, found->view, match, found->out);
    return false;
}

static void take_error(struct search *search, struct state_view *view, struct buffer *out)
{
    struct error_match found = {search, view, out};
    char *error = search->errors[search->current];
    (void)search_window(&search->query.text, error, strlen(error), true, &(struct search_position){.offset = 0},
                        write_first, &found); /* it has a match */
    search->current++;
    search->gaps[GAP_LIMIT] = ++search->matches == search->query.limit;
}

/* False: the node of the current target has not answered yet. */
static bool advance(struct search *search, struct state_view *view, struct buffer *out)
{
    if (search->targets[search->current].source == ANY_NODE)
        return advance_any_node(search, view, out);
    if (search->targets[search->current].source == IN_ERROR) {
        take_error(search, view, out);
        return true;
    }
    struct source *source = &search->sources[search->targets[search->current].source];
    if (source->taken < source->items.size) {
        take_item(search, view, source, out);
    } else if (source == &search->sources[IN_RECORD] && source->items.failed != STATUS_OK) {
        buffer_clear(&source->items);
        source->taken = 0;
        end_target(search, END_HAS_FAILED, 0);
    } else if (source == &search->sources[IN_RECORD]) {
        search->gaps[GAP_CUT] += !search_record(search, view);
    } else if (source->has_failed) {
        source->missed += !search_record(search, view);
    } else {
        return false;
    }
    return true;
}

/* At the end, because retention goes on during the search. One that stopped at its limit claims nothing about old runs.
 */
static void note_deleted_runs(struct search *search, struct state_view *view)
{
    const struct search_query *query = &search->query;
    struct error ignored; /* the walk has reported a damaged run */
    int64_t since_ms = 0;
    if (search->gaps[GAP_LIMIT] == 0 &&
        history_complete_since(view, query->serial, false, &since_ms, &ignored) == STATUS_OK &&
        since_ms > query->since_ms)
        search->complete_since_ms = since_ms;
}

enum search_state search_step(struct search *search, struct state_view *view, struct buffer *out)
{
    const uint64_t begun_ns = clock_read_monotonic_ns(search->query.clock), until_ns = begun_ns + SEARCH_SLICE_NS;
    search->run_id = (struct id){{0}}; /* in this view, an edit may have made a parameter private */
    if (begun_ns - search->told_ns >= PROGRESS_EVERY_NS) {
        search->told_ns = begun_ns;
        stream_write_progress(search, out);
    }
    do {
        const bool is_batch_done = search->current == search->count;
        if (search->gaps[GAP_LIMIT] > 0 || (is_batch_done && search->is_walked)) {
            note_deleted_runs(search, view);
            stream_write_end(search, out);
            return SEARCH_ENDED;
        }
        if (is_batch_done)
            fill_batch(search, view, until_ns);
        else if (!advance(search, view, out))
            return SEARCH_WAITS;
    } while (out->size < SEARCH_STEP_MAX / 2 && clock_read_monotonic_ns(search->query.clock) < until_ns);
    return SEARCH_GOES_ON;
}
