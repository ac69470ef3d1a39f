/* GET /jobs: pages of jobs, with filters. Jobs are read, and cut to the selected fields, on the thread pool; the loop
 * adds the next due times. By name or age, the pool also finds the jobs; by their runs, the loop does. */
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/filter_query.h"
#include "node/api/jobs/jobs.h"
#include "node/api/jobs/overview.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/index/job_catalog.h"
#include "node/index/job_order.h"
#include "node/views/home_advice.h"
#include "node/views/recipients.h"
#include "state/rows/members.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

enum {
    BY_NAME = 'n',
    BY_AGE = 'a',
    BY_LAST_RUN = 'l',
    BY_NEXT_RUN = 'r',
    BY_ATTENTION = 'u',    /* only jobs that need attention, the most urgent first */
    BY_RUNNING = 'g',      /* only jobs with runs under way */
    ATTENTION_FIRST = 'f', /* as BY_ATTENTION, and then the other jobs BY_NAME */
    KEYS_AT_ONCE = 256,
    KEY_MAX = JOB_NAME_MAX + 1,
    NEXT_TEXT_MAX = 4096, /* fields that the scheduler adds to a job */
};

/* A key of the table, and its job. */
struct job_key {
    uint8_t bytes[KEY_MAX];
    size_t size;
    struct id id;
};

struct list {
    struct api *api;
    enum plugin_reader reader;
    struct page page;
    char order;                     /* BY_NAME ... */
    struct list_overview *overview; /* NULL: neither the order nor the answer needs it */
    bool shows_overview;
    /* ATTENTION_FIRST has the order BY_NAME, and these */
    bool has_urgent_first;
    bool begins_with_urgent; /* this page does, at `urgent_from` */
    struct order_item urgent_from;
    bool skips_urgent; /* the candidates of the overview, which are then sorted by serial */
    struct job_filter filter;
    struct health_reader health;
    uint32_t wanted_health;        /* a bit for each state; 0: any */
    struct recipients *recipients; /* NULL: the query has no alerts_nobody */
    bool wants_unalerted;          /* the value of that parameter */
    bool shows_health, shows_home;
    struct job_fields fields;
    bool wants_next; /* a selected field comes from the scheduler */
    struct buffer scratch;
    /* from the orders in memory: the jobs to look at, and where the next page begins */
    struct order_item *candidates, after;
    uint32_t candidate_count;
    bool has_more;
    /* from the catalog: names of jobs that seem to match, as texts, and where the next page begins ("": nowhere) */
    bool is_chosen;
    struct buffer chosen;
    char behind_chosen[JOB_NAME_TEXT_SIZE];
    /* the position of the walk */
    struct state_view *view;
    struct job_key *keys;
    uint32_t key_count, key_at;
    bool exhausted;
    struct error *err;
    /* the result: the end of each job's text, and its serial */
    struct found {
        size_t end;
        uint64_t serial;
    } * found;
    uint32_t found_count, finished_count;
    struct job_key next; /* size 0: this is the last page */
};

static void discard(void *data)
{
    struct list *list = data;
    list_overview_free(list->overview);
    health_reader_deinit(&list->health);
    free(list->recipients);
    free(list->candidates);
    free(list->keys);
    free(list->found);
    buffer_deinit(&list->scratch);
    buffer_deinit(&list->chosen);
    free(list);
}

/* --- keys, in batches: rows are read between the batches, not during the walk --- */

static enum status collect(struct list *list, struct bytes from)
{
    const bool by_name = list->order == BY_NAME;
    const struct row_key *all = KEY(by_name ? &names_table : &jobs_table);
    const struct row_key first = key_extended(all, from);
    struct rows rows = rows_from(list->view, all, &first, list->err);
    list->key_count = list->key_at = 0;
    while (list->key_count < KEYS_AT_ONCE && rows_next_key(&rows)) {
        struct job_key *into = &list->keys[list->key_count];
        if (!by_name)
            into->id = key_id(&rows.key, 0);
        else if (!job_filter_has_prefix(&list->filter, key_bytes(&rows.key)) || !rows_decode(&rows, &into->id))
            break;
        memcpy(into->bytes, rows.key.bytes, rows.key.size);
        into->size = rows.key.size;
        list->key_count++;
    }
    list->exhausted = list->key_count < KEYS_AT_ONCE;
    return rows_end(&rows, STATUS_OK);
}

/* The smallest key after this one: the key and a zero byte. */
static struct bytes behind(const struct job_key *key, uint8_t out[KEY_MAX + 1])
{
    memcpy(out, key->bytes, key->size);
    out[key->size] = 0;
    return (struct bytes){out, key->size + 1};
}

/* NULL in *ret: no more keys. */
static enum status next_key(struct list *list, const struct job_key **ret)
{
    uint8_t from[KEY_MAX + 1];
    if (list->key_at == list->key_count && !list->exhausted) {
        struct bytes start = behind(&list->keys[list->key_count - 1], from);
        enum status status = collect(list, start);
        if (status != STATUS_OK)
            return status;
    }
    *ret = list->key_at < list->key_count ? &list->keys[list->key_at++] : NULL;
    return STATUS_OK;
}

static enum status first_keys(struct list *list)
{
    if (list->page.cursor_size > 0)
        return collect(list, (struct bytes){list->page.cursor, list->page.cursor_size});
    size_t size = list->order == BY_NAME ? strlen(list->filter.prefix) : 0;
    return collect(list, (struct bytes){list->filter.prefix, size});
}

/* --- the page --- */

static enum status append_health_and_home(struct list *list, uint64_t serial, struct buffer *out)
{
    struct job_spec spec;
    const enum status status = state_get_spec(list->view, serial, &spec, list->err);
    if (status != STATUS_OK)
        return or_absent(status);

    if (list->shows_health)
        TRY(job_health_append(&list->health, list->view, &spec, out, list->err));
    if (list->shows_home)
        TRY(home_append_kept_of(list->view, &spec, out, list->err));
    return STATUS_OK;
}

/* Writes the stored part of a job: the complete job as an open object, or the selected fields as a closed one. */
static enum status write_stored(struct list *list, const struct job_key *key, const struct job_row *row,
                                struct buffer *out)
{
    struct buffer *whole = list->fields.count > 0 ? &list->scratch : out;
    buffer_clear(&list->scratch);
    enum status status = job_write_stored(list->api, list->view, &key->id, row, list->reader, whole, list->err);
    if (status == STATUS_OK && (list->shows_health || list->shows_home))
        status = append_health_and_home(list, row->serial, whole);
    if (status != STATUS_OK || whole == out)
        return status;
    buffer_append_char(whole, '}');
    if (whole->failed != STATUS_OK)
        return error_set(list->err, whole->failed, "a job does not fit into memory");
    status = job_fields_select(&list->fields, buffer_bytes(whole), out, list->err);
    if (status == STATUS_OK && out->failed != STATUS_OK)
        status = error_set(list->err, out->failed, "the answer is too large; ask for fewer rows with limit=");
    return status;
}

static bool selects_runs(const struct job_filter *filter)
{
    return filter->statuses != 0 || filter->node[0] != '\0' || filter->source[0] != '\0';
}

static enum status matches_runs(struct list *list, uint64_t serial, bool *ret)
{
    struct job_health health;
    enum status status = job_filter_matches_run(&list->filter, list->view, serial, ret, list->err);
    if (status != STATUS_OK || !*ret || list->wanted_health == 0)
        return status;
    status = job_health_read(&list->health, list->view, serial, &health, list->err);
    *ret = status == STATUS_OK && (list->wanted_health >> health.state & 1) != 0;
    return status;
}

static enum status matches_recipients(struct list *list, const struct job_row *row, bool *ret)
{
    struct job_spec spec;
    TRY(state_get_spec(list->view, row->serial, &spec, list->err));
    *ret = recipients_leave_out(list->recipients, &spec, row->document) == list->wants_unalerted;
    return STATUS_OK;
}

static int by_serial(const void *a, const void *b)
{
    const struct attention_candidate *x = a, *y = b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

/* Whether the list has had this job already, among those that need attention. */
static bool is_listed_as_urgent(const struct list *list, uint64_t serial)
{
    if (!list->skips_urgent)
        return false;

    const struct attention_scan *scan = &list->overview->scan;
    const struct attention_candidate wanted = {.serial = serial};
    return bsearch(&wanted, scan->candidates, scan->count, sizeof wanted, by_serial) != NULL;
}

static enum status add_job(struct list *list, const struct job_key *key, struct buffer *out)
{
    struct job_row row;
    bool wanted = false;
    enum status status = state_get_job(list->view, &key->id, &row, list->err);
    if (status == STATUS_NOT_FOUND)
        return error_set(list->err, STATUS_CORRUPT, "a job's name leads to no job");
    if (status == STATUS_OK && !is_listed_as_urgent(list, row.serial))
        status = job_filter_matches(&list->filter, &row, &wanted, list->err);
    if (status == STATUS_OK && wanted && (selects_runs(&list->filter) || list->wanted_health != 0))
        status = matches_runs(list, row.serial, &wanted);
    if (status == STATUS_OK && wanted && list->recipients != NULL)
        status = matches_recipients(list, &row, &wanted);
    if (status != STATUS_OK || !wanted)
        return status;
    uint64_t serial = row.serial;
    status = write_stored(list, key, &row, out);
    if (status == STATUS_OK && list->shows_overview)
        status = list_overview_append(list->overview, list->view, serial, out, list->err);
    if (status == STATUS_OK)
        list->found[list->found_count++] = (struct found){.end = out->size, .serial = serial};
    return status;
}

/* A cursor has no more of the next name than it needs to come after the one before, because the next job may be outside
 * of the caller's scope. */
static void set_next(struct list *list, const struct job_key *before, const struct job_key *next)
{
    size_t same = 0;
    list->next = *next;
    if (list->order != BY_NAME || before->size == 0)
        return;
    while (same < before->size && same < next->size && before->bytes[same] == next->bytes[same])
        same++;
    list->next.size = same < next->size ? same + 1 : next->size;
}

static bool is_full(const struct list *list, const struct buffer *out)
{
    return list->found_count == list->page.limit || out->size >= API_PAGE_BYTES;
}

static enum status read_walk(struct list *list, struct buffer *out)
{
    const struct job_key *key = NULL;
    struct job_key before = {.size = 0};
    uint32_t examined = 0;
    list->keys = calloc(KEYS_AT_ONCE, sizeof *list->keys);
    if (list->keys == NULL)
        return error_no_memory(list->err);
    enum status status = first_keys(list);
    while (status == STATUS_OK && (status = next_key(list, &key)) == STATUS_OK && key != NULL) {
        if (is_full(list, out) || examined == SCAN_ROWS_MAX) {
            set_next(list, &before, key);
            break;
        }
        examined++;
        before = *key;
        status = add_job(list, key, out);
    }
    return status;
}

/* --- by name, with filters --- */

/* The catalog knows which jobs match, unless their last run counts. */
static bool ask_catalog(struct list *list)
{
    enum { MORE = 200 /* some turn out not to match */ };
    const struct job_filter *filter = &list->filter;
    bool needs_rows = filter->has_enabled || filter->executor[0] != '\0' || filter->words[0] != '\0' ||
                      filter->tag_count > 0 || !scope_sees_all(&filter->scope);
    const struct search_blocks *names = list->order == BY_NAME && needs_rows && !selects_runs(filter)
                                            ? job_catalog_names(list->api->indexes.job_catalog)
                                            : NULL;
    struct job_search search;
    list->is_chosen = names != NULL;
    if (names == NULL)
        return true;
    job_search_init(&search, filter);
    search_blocks_take(names, &search, (struct bytes){list->page.cursor, list->page.cursor_size},
                       list->page.limit + MORE, &list->chosen, list->behind_chosen);
    return list->chosen.failed == STATUS_OK;
}

static struct job_key key_of(const char *name)
{
    struct job_key key = {.size = strlen(name)};
    memcpy(key.bytes, name, key.size);
    return key;
}

/* The view can be newer than the catalog: jobs may be gone. */
static enum status read_chosen(struct list *list, struct buffer *out)
{
    struct job_key before = {.size = 0};
    for (const char *name = NULL; (name = texts_next(buffer_bytes(&list->chosen), name)) != NULL;) {
        struct job_key key = key_of(name);
        if (is_full(list, out)) {
            set_next(list, &before, &key);
            return STATUS_OK;
        }
        enum status status = state_find_job(list->view, name, key.size, &key.id, list->err);
        if (status == STATUS_OK)
            status = add_job(list, &key, out);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        before = key;
    }
    if (list->behind_chosen[0] != '\0') {
        const struct job_key key = key_of(list->behind_chosen);
        set_next(list, &before, &key);
    }
    return STATUS_OK;
}

/* --- by the runs of jobs --- */

enum { ITEM_KEY_SIZE = 16 };

/* Keys sort as numbers do. */
static void write_item(struct order_item item, uint8_t out[ITEM_KEY_SIZE])
{
    store_be64(out, (uint64_t)item.key ^ UINT64_C(1) << 63);
    store_be64(out + 8, item.number);
}

static struct order_item read_item(const uint8_t from[ITEM_KEY_SIZE])
{
    return (struct order_item){(int64_t)(load_be64(from) ^ UINT64_C(1) << 63), load_be64(from + 8)};
}

static void set_next_item(struct list *list, struct order_item item)
{
    const size_t at = list->has_urgent_first ? 1 : 0; /* a zero byte tells this cursor from a name */
    list->next.bytes[0] = 0;
    write_item(item, list->next.bytes + at);
    list->next.size = at + ITEM_KEY_SIZE;
}

static struct order_item first_item(const struct list *list)
{
    return list->page.cursor_size > 0 ? read_item(list->page.cursor) : JOB_ORDER_BEGIN;
}

/* The view can be newer than the orders: jobs may be gone. */
static enum status read_found(struct list *list, struct buffer *out)
{
    for (uint32_t i = 0; i < list->candidate_count; i++) {
        struct job_spec spec;
        struct job_key key = {.size = 0};
        if (is_full(list, out)) {
            set_next_item(list, list->candidates[i]);
            return STATUS_OK;
        }
        enum status status = state_get_spec(list->view, list->candidates[i].number, &spec, list->err);
        if (status == STATUS_NOT_FOUND)
            continue;
        key.id = spec.id;
        if (status == STATUS_OK)
            status = add_job(list, &key, out);
        if (status != STATUS_OK)
            return status;
    }
    if (list->has_more)
        set_next_item(list, list->after);
    return STATUS_OK;
}

static bool is_by_run(const struct list *list)
{
    return list->order == BY_LAST_RUN || list->order == BY_NEXT_RUN;
}

/* Asks for more jobs than the page has if some of them may not be wanted. */
static bool ask_order(struct list *list)
{
    const bool drops_jobs =
        job_filter_reads_jobs(&list->filter) || list->wanted_health != 0 || list->recipients != NULL;
    const struct job_order_query query = {
        .by_next = list->order == BY_NEXT_RUN,
        .statuses = list->filter.statuses,
        .node = list->filter.node,
        .from = first_item(list),
        .most = drops_jobs ? SCAN_ROWS_MAX : list->page.limit,
    };
    list->candidates = calloc(query.most, sizeof *list->candidates);
    if (list->candidates == NULL)
        return false;
    list->candidate_count =
        job_order_take(list->api->indexes.job_order, &query, list->candidates, &list->after, &list->has_more);
    list->filter.node[0] = '\0'; /* the index knows it, and the state would have to search */
    return true;
}

/* --- by state --- */

static bool is_by_state(const struct list *list)
{
    return list->order == BY_ATTENTION || list->order == BY_RUNNING;
}

/* The candidates of the page, from what the overview has found. */
static enum status choose_by_state(struct list *list, struct order_item from)
{
    const struct attention_scan *scan = &list->overview->scan;
    const bool is_urgent = list->order != BY_RUNNING;
    const uint32_t count = is_urgent ? scan->count : scan->running_count;
    list->candidates = calloc(count + 1U, sizeof *list->candidates);
    if (list->candidates == NULL)
        return error_no_memory(list->err);
    for (uint32_t i = 0; i < count; i++) {
        const struct order_item item =
            is_urgent ? (struct order_item){-(int64_t)scan->candidates[i].urgency, scan->candidates[i].serial}
                      : (struct order_item){0, scan->running[i]};
        if (order_compare(item, from) >= 0)
            list->candidates[list->candidate_count++] = item;
    }
    return STATUS_OK;
}

/* Adds the jobs that need attention, and lets the rest of the page skip them. Sets `next` if they fill the page. */
static enum status read_urgent(struct list *list, struct buffer *out)
{
    if (list->begins_with_urgent) {
        TRY(choose_by_state(list, list->urgent_from));
        TRY(read_found(list, out));
    }

    /* The first name is no cursor, because its job may be outside of the caller's scope. */
    if (is_full(list, out) && list->next.size == 0)
        set_next_item(list, (struct order_item){INT64_MAX, 0});

    struct attention_scan *scan = &list->overview->scan;
    list->skips_urgent = scan->count > 0;
    if (list->skips_urgent)
        qsort(scan->candidates, scan->count, sizeof *scan->candidates, by_serial);
    return STATUS_OK;
}

static char cursor_kind(const struct list *list)
{
    if (list->has_urgent_first)
        return ATTENTION_FIRST;
    return list->order;
}

static enum status read_page(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct list *list = data;
    list->view = view;
    list->err = err;
    list->found = calloc(list->page.limit, sizeof *list->found);
    if (list->found == NULL)
        return error_no_memory(err);
    if (list->recipients != NULL)
        TRY(recipients_load(view, RECIPIENTS_NOW, list->recipients, err));
    enum status status = list->overview != NULL ? list_overview_read(list->overview, view, err) : STATUS_OK;
    if (status == STATUS_OK && is_by_state(list))
        status = choose_by_state(list, first_item(list));
    if (status == STATUS_OK && list->has_urgent_first)
        status = read_urgent(list, out);
    if (status != STATUS_OK || list->next.size > 0)
        return status;
    if (list->is_chosen)
        return read_chosen(list, out);
    return is_by_run(list) || is_by_state(list) ? read_found(list, out) : read_walk(list, out);
}

/* Adds the selected fields of the scheduler to a closed object. */
static void append_selected_next(const struct list *list, struct bytes stored, uint64_t serial, struct buffer *out)
{
    struct error err;
    struct buffer next, selected;
    buffer_init(&next, NEXT_TEXT_MAX);
    buffer_init(&selected, NEXT_TEXT_MAX);
    job_write_next(list->api, serial, &next);
    enum status status = next.failed;
    if (status == STATUS_OK) {
        next.data[0] = '{'; /* replaces the comma */
        status = job_fields_select(&list->fields, buffer_bytes(&next), &selected, &err);
    }
    if (status == STATUS_OK)
        status = selected.failed;
    if (status != STATUS_OK) {
        out->failed = status;
    } else if (selected.size <= 2) {
        buffer_append(out, stored.data, stored.size);
    } else {
        buffer_append(out, stored.data, stored.size - 1);
        if (stored.size > 2)
            buffer_append_char(out, ',');
        buffer_append(out, selected.data + 1, selected.size - 1);
    }
    buffer_deinit(&selected);
    buffer_deinit(&next);
}

static void append_job(const struct list *list, struct bytes stored, uint64_t serial, struct buffer *out)
{
    if (list->wants_next) {
        append_selected_next(list, stored, serial, out);
        return;
    }
    buffer_append(out, stored.data, stored.size);
    if (list->fields.count == 0)
        job_write_next(list->api, serial, out);
}

/* False: the slice is over. */
static bool append_jobs(struct list *list, struct bytes read, struct buffer *out, struct turn_slice slice)
{
    while (list->finished_count < list->found_count) {
        const uint32_t i = list->finished_count++;
        const size_t begin = i > 0 ? list->found[i - 1].end : 0;
        if (i > 0)
            buffer_append_char(out, ',');
        append_job(list, (struct bytes){(const char *)read.data + begin, list->found[i].end - begin},
                   list->found[i].serial, out);
        if (turn_slice_is_over(slice))
            return false;
    }
    return true;
}

static bool finish_page(struct api *api, void *data, struct bytes read, struct buffer *out, struct turn_slice slice)
{
    struct list *list = data;
    if (list->finished_count == 0)
        buffer_append_string(out, "{\"jobs\":[");
    if (!append_jobs(list, read, out, slice))
        return false;
    buffer_append_char(out, ']');
    if (list->shows_overview)
        list_overview_finish(list->overview, api, out);
    struct buffer tail;
    buffer_init(&tail, 1024);
    struct json_writer w = json_writer_on(&tail);
    json_object_begin(&w);
    pagination_write_next(&w, cursor_kind(list), (struct bytes){list->next.bytes, list->next.size});
    json_object_end(&w);
    if (tail.size > 1) {
        buffer_append_char(out, ',');
        buffer_append(out, tail.data + 1, tail.size - 1);
    } else {
        out->failed = STATUS_NO_MEMORY;
    }
    buffer_deinit(&tail);
    return true;
}

/* --- the request --- */

/* Of jobs that are chosen by their last run, the newest runs come first. */
static enum status read_order(const struct http_request *request, struct list *list, struct error *err)
{
    static const struct {
        const char *name;
        char order;
    } orders[] = {{"name", BY_NAME},
                  {"created_at", BY_AGE},
                  {"last_run", BY_LAST_RUN},
                  {"next_run", BY_NEXT_RUN},
                  {"attention", BY_NAME}};
    char text[32];
    enum status status = query_text(request, "sort", text, sizeof text, err);
    if (status != STATUS_OK)
        return status;
    list->order = selects_runs(&list->filter) ? BY_LAST_RUN : BY_NAME;
    if (text[0] == '\0')
        return STATUS_OK;
    list->has_urgent_first = strcmp(text, "attention") == 0;
    for (size_t i = 0; i < sizeof orders / sizeof orders[0]; i++)
        if (strcmp(text, orders[i].name) == 0) {
            list->order = orders[i].order;
            return STATUS_OK;
        }
    return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "sort"),
                           "query parameter sort is name, created_at, last_run, next_run or attention");
}

/* `state` chooses among the jobs as they are now, and overview=true shows more of each. */
static enum status read_overview(const struct http_request *request, struct list *list, struct error *err)
{
    char text[32], sort[2];
    enum status status = query_text(request, "state", text, sizeof text, err), sorted = STATUS_OK;
    if (status == STATUS_OK)
        (void)query_bool(request, "overview", &list->shows_overview, &status, err);
    if (status != STATUS_OK)
        return status;
    const bool is_shown = strcmp(text, "shown_attention") == 0 || strcmp(text, "shown_running") == 0;
    const char *state = is_shown ? text + strlen("shown_") : text;
    if (strcmp(state, "attention") == 0 || strcmp(state, "running") == 0) {
        if (http_query_get(request, "sort", sort, sizeof sort, &sorted))
            return error_set(err, STATUS_MALFORMED, "state=%s has an order of its own: leave out sort", text);
        list->order = state[0] == 'a' ? BY_ATTENTION : BY_RUNNING;
    } else if (strcmp(text, "disabled") == 0) {
        list->filter.has_enabled = true;
        list->filter.enabled = false;
    } else if (text[0] != '\0' && strcmp(text, "all") != 0) {
        return error_set_cause(
            err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "state"),
            "query parameter state is all, attention, running or disabled, or else shown_attention or shown_running");
    }
    if (list->shows_overview && list->fields.count > 0)
        return error_set(err, STATUS_MALFORMED, "overview=true and fields exclude each other");
    const bool needs_overview = list->shows_overview || list->has_urgent_first || is_by_state(list);
    if (!needs_overview)
        return STATUS_OK;
    list->overview = list_overview_new(list->api, list->shows_overview);
    if (list->overview == NULL)
        return error_no_memory(err);
    list->overview->scan.keeps_shown = is_shown || list->has_urgent_first;
    return STATUS_OK;
}

/* Takes a cursor that points among the jobs that need attention. The names then follow from their beginning. */
static void take_urgent_cursor(struct list *list)
{
    struct page *page = &list->page;
    list->urgent_from = JOB_ORDER_BEGIN;
    if (page->cursor_size == 1 + ITEM_KEY_SIZE && page->cursor[0] == 0) {
        list->urgent_from = read_item(page->cursor + 1);
        page->cursor_size = 0;
    }
    list->begins_with_urgent = page->cursor_size == 0;
}

/* The kind of a cursor tells its order. Refuses a cursor of the other order, and one with an impossible key. */
static enum status read_page_query(const struct http_request *request, struct list *list, struct error *err)
{
    enum status status = pagination_parse(request, cursor_kind(list), &list->page, err);
    if (status == STATUS_OK && list->has_urgent_first)
        take_urgent_cursor(list);
    if (status != STATUS_OK || list->page.cursor_size == 0)
        return status;
    struct bytes key = {list->page.cursor, list->page.cursor_size};
    bool fits = key.size == sizeof(struct id); /* as long as the key of an index */
    if (list->order == BY_NAME)
        fits = key.size <= JOB_NAME_MAX && job_filter_has_prefix(&list->filter, key);
    if (fits)
        return STATUS_OK;
    return error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
}

static bool selects(const struct job_fields *fields, const char *name)
{
    for (uint32_t i = 0; i < fields->count; i++)
        if (strcmp(fields->names[i], name) == 0)
            return true;
    return false;
}

static bool selects_next(const struct job_fields *fields)
{
    return selects(fields, "next_run") || selects(fields, "held");
}

static enum status read_health(const struct http_request *request, struct list *list, struct error *err)
{
    const struct api *api = list->api;
    char text[FILTER_TEXT_SIZE];
    enum status status = query_text(request, "health", text, sizeof text, err);
    if (status == STATUS_OK && text[0] != '\0')
        status = health_list_parse(text, &list->wanted_health, err);
    list->shows_health = list->fields.count == 0 || selects(&list->fields, "health");
    list->shows_home = list->fields.count == 0 || selects(&list->fields, "stays_on");
    if (status == STATUS_OK && !health_reader_init(&list->health, api->config.registry, api->config.scheduler,
                                                   cluster_wall_ms(api->config.cluster), &list->filter.scope))
        return error_no_memory(err);
    return status;
}

static bool is_order_ready(struct api *api, uint64_t with_nodes)
{
    return job_order_is_ready(api->indexes.job_order, with_nodes != 0);
}

static void wait_for_order(struct api *api, const struct http_request *request, bool with_nodes)
{
    api_wait_for(
        api, request,
        &(struct api_condition){is_order_ready, with_nodes,
                                "this node still reads the last runs of all jobs; ask again in a second", NULL});
}

static enum status read_in_command(const struct http_request *request, struct list *list, struct error *err)
{
    enum status status = STATUS_OK;
    bool is_wanted = false;
    (void)query_bool(request, "in_command", &is_wanted, &status, err);

    /* Commands are masked for anonymous readers, who could otherwise guess them letter by letter. */
    if (is_wanted && list->reader != PLUGIN_READER_ANYBODY)
        job_filter_search_commands(&list->filter);
    return status;
}

static enum status read_alerts_nobody(const struct http_request *request, struct list *list, struct error *err)
{
    enum status status = STATUS_OK;
    const bool is_given = query_bool(request, "alerts_nobody", &list->wants_unalerted, &status, err);
    if (status != STATUS_OK || !is_given)
        return status;

    list->recipients = malloc(sizeof *list->recipients);
    return list->recipients != NULL ? STATUS_OK : error_no_memory(err);
}

static void handle_job_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit",    "cursor", "sort",       "fields",        "state",
                                        "overview", "health", "in_command", "alerts_nobody", JOB_FILTER_PARAMETERS,
                                        NULL};
    struct api *api = arg;
    struct error err;
    struct list *list = calloc(1, sizeof *list);
    (void)match;
    if (list == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    list->api = api;
    list->reader = job_reader(&api->caller);
    list->filter.scope = api->caller.scope;
    buffer_init(&list->scratch, JOB_TEXT_MAX);
    buffer_init(&list->chosen, (size_t)SCAN_ROWS_MAX * JOB_NAME_TEXT_SIZE);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = job_filter_parse(request, &list->filter, &err);
    if (status == STATUS_OK)
        status = read_in_command(request, list, &err);
    if (status == STATUS_OK)
        status = read_alerts_nobody(request, list, &err);
    if (status == STATUS_OK)
        status = read_order(request, list, &err);
    if (status == STATUS_OK)
        status = job_fields_parse(request, &list->fields, &err);
    if (status == STATUS_OK)
        status = read_overview(request, list, &err);
    if (status == STATUS_OK)
        status = read_health(request, list, &err);
    list->wants_next = status == STATUS_OK && selects_next(&list->fields);
    if (status == STATUS_OK)
        status = read_page_query(request, list, &err);
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        discard(list);
        return;
    }
    if (is_by_run(list) && !job_order_is_ready(api->indexes.job_order, list->filter.node[0] != '\0')) {
        wait_for_order(api, request, list->filter.node[0] != '\0');
        discard(list);
        return;
    }
    if (is_by_run(list) ? !ask_order(list) : !ask_catalog(list)) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        discard(list);
        return;
    }
    scan_start_slices(api, request, read_page, finish_page, list, discard);
}

const struct route job_list_routes[] = {
    {METHOD_GET, "/api/v1/jobs", handle_job_list, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
