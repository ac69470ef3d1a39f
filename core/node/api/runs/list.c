/* Lists of runs, newest first: all runs, merged from the tables of open and finished ones; failed or unusual runs, from
 * their index; or the runs of one job, along its chain. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/list_filters.h"
#include "node/api/request/operation.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/runs/csv.h"
#include "node/api/runs/param_query.h"
#include "node/api/runs/runs.h"
#include "node/views/deadlines.h"
#include "node/views/last_error.h"
#include "node/views/lock_users.h"
#include "node/views/private_params.h"
#include "node/views/result_description.h"
#include "node/views/run_in_front.h"
#include "node/views/run_history.h"
#include "node/views/run_json.h"
#include "node/views/run_member.h"
#include "state/retention/history.h"
#include "state/runs/ended.h"
#include "state/runs/typical.h"
#include "state/tables.h"
#include "state/trends/trends.h"
#include "state/unusual/unusual.h"
#include "lib/base/messages/cause.h"

enum { KIND_EXECUTIONS = 'e', KIND_JOB_EXECUTIONS = 'j' };

enum {
    KNOWN_JOBS = 256,
    ROUND_SKEW_MS = 60000, /* the runs of a round are younger than its id, but for the clocks of the nodes */
};

static const char csv_type[] = "text/csv";

/* Jobs that were looked up for the caller's scope and the wanted tags, by the low bits of their serial. */
struct known_job {
    uint64_t serial; /* 0: none */
    bool is_wanted;
};

struct known_typical {
    uint64_t serial; /* 0: none */
    uint32_t day;    /* of the due time */
    struct typical typical;
};

/* The fields of a run that the filters compare. */
struct run_facts {
    enum run_status status;
    enum run_trigger trigger;
    uint64_t serial;
    int64_t scheduled_ms;
    struct bytes reason, node, call; /* size 0: none */
    const struct id *round;
};

/* Query and position of a list. */
struct run_list_query {
    struct page page;
    bool by_job;
    struct id job;
    uint64_t serial; /* looked up on the pool if only the name or id is known */
    char job_text[JOB_NAME_MAX + 1];
    bool has_trigger, is_unusual;
    uint32_t statuses; /* a bit for each one that is wanted */
    char trigger[32];
    char reason[32], node[NODE_TEXT_SIZE]; /* "": any */
    char call[CALL_KEY_MAX + 1];           /* key; "": any */
    struct id round;                       /* zero: any */
    int64_t since_ms, until_ms;            /* bounds of scheduled_time; 0: none */
    struct query_tags tags;                /* texts "key=value" that the job must have */
    struct param_query params;
    struct scope scope; /* of the caller */
    bool has_overview;  /* adds usual durations, and results in words */
    struct state_view
        jobs; /* open if there is a scope, a tag, has_overview or a deadline: a walk must not use its own view */
    struct known_job known[KNOWN_JOBS];
    struct known_typical typicals[KNOWN_JOBS];
    bool is_csv, has_params_column;
    struct buffer text; /* the answer */
    /* valid while the list is read */
    struct state_view *view;
    int64_t now_ms, clock_behind_ms;
    struct deadline_reader deadlines; /* of `jobs` if there are any */
    struct json_writer w;
    uint32_t listed, examined;
    struct id next; /* the first run of the next page */
    bool full;
};

static void query_free(void *data)
{
    struct run_list_query *query = data;
    buffer_deinit(&query->text);
    free(query);
}

static bool looks_at_jobs(const struct run_list_query *query)
{
    return query->tags.size > 0 || !scope_sees_all(&query->scope);
}

/* A deleted job has no tags. */
static bool wants_job(struct run_list_query *query, uint64_t serial)
{
    struct known_job *known = &query->known[serial % KNOWN_JOBS];
    if (!looks_at_jobs(query))
        return true;
    if (known->serial != serial) {
        bool has_tags = query_tags_select(&query->tags, &query->jobs, serial);
        *known = (struct known_job){serial, has_tags && scope_has_job(&query->jobs, serial, &query->scope)};
    }
    return known->is_wanted;
}

static bool is_text(struct bytes text, const char *wanted)
{
    return wanted[0] == '\0' || (text.size == strlen(wanted) && memcmp(text.data, wanted, text.size) == 0);
}

static bool wants(struct run_list_query *query, const struct run_facts *run)
{
    if (query->by_job && run->serial != query->serial)
        return false;
    if (!id_is_zero(&query->round) && id_compare(run->round, &query->round) != 0)
        return false;
    if ((query->statuses >> run->status & 1) == 0)
        return false;
    if (query->has_trigger && strcmp(run_trigger_name(run->trigger), query->trigger) != 0)
        return false;
    if (query->since_ms != 0 && run->scheduled_ms < query->since_ms)
        return false;
    if (query->until_ms != 0 && run->scheduled_ms >= query->until_ms)
        return false;
    return is_text(run->reason, query->reason) && is_text(run->node, query->node) && is_text(run->call, query->call) &&
           wants_job(query, run->serial);
}

static enum status add_typical(struct run_list_query *query, uint64_t serial, int64_t due_ms, struct error *err)
{
    struct known_typical *known = &query->typicals[serial % KNOWN_JOBS];
    if (known->serial != serial || known->day != trend_day_of(due_ms)) {
        enum status status = typical_duration(&query->jobs, serial, due_ms, &known->typical, err);
        if (status != STATUS_OK)
            return status;
        known->serial = serial;
        known->day = trend_day_of(due_ms);
    }
    query->text.size--; /* the closing brace */
    typical_write(known->typical.ms, &query->text);
    buffer_append_char(&query->text, '}');
    return STATUS_OK;
}

/* Adds `last_error` to the run that ends the list. */
static enum status add_last_error(struct run_list_query *query, uint64_t serial, struct bytes json, struct error *err)
{
    struct job_spec spec;
    const enum status status = state_get_spec(&query->jobs, serial, &spec, err);
    TRY(or_absent(status));

    last_error_add(&query->text, json, status == STATUS_OK ? spec.executor : "");
    return STATUS_OK;
}

static enum status list_run(struct run_list_query *query, const struct id *id, const struct run_facts *facts,
                            struct bytes json, struct error *err)
{
    bool has_params = false;
    TRY(param_query_match(&query->params, json, &has_params, err));
    if (!has_params)
        return STATUS_OK;

    query->listed++;
    if (query->is_csv)
        return csv_append(run_csv_columns(query->has_params_column), json, &query->text, err);
    const size_t begin = query->text.size;
    json_raw(&query->w, json.data, json.size);
    if (query->has_overview)
        result_description_add(&query->text, begin);
    if (query->has_overview && facts->status == RUN_FAILED && query->text.failed == STATUS_OK)
        TRY(add_last_error(query, facts->serial, json, err));

    const bool is_open = facts->status == RUN_PENDING || facts->status == RUN_RUNNING;
    const enum status status =
        is_open || query->deadlines.has_any ? deadline_append_to_run(&query->deadlines, id, &query->text) : STATUS_OK;
    return status == STATUS_OK && query->has_overview && query->text.failed == STATUS_OK
               ? add_typical(query, facts->serial, facts->scheduled_ms, err)
               : status;
}

static enum run_status open_status(const struct open_run *open)
{
    return open->phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING;
}

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static enum status list_open(struct run_list_query *query, const struct open_run *open, struct error *err)
{
    const struct run_facts facts = {.status = open_status(open),
                                    .trigger = open->trigger,
                                    .serial = open->serial,
                                    .scheduled_ms = open->scheduled_ms,
                                    .reason = bytes_of(reason_name(open->reason)),
                                    .node = bytes_of(open->node),
                                    .call = bytes_of(open->extras.call.size > 0 ? open->extras.call.data : ""),
                                    .round = run_round(open)};
    if (!wants(query, &facts))
        return STATUS_OK;
    struct buffer one;
    buffer_init(&one, API_ANSWER_MAX);
    open_run_json(open, query->clock_behind_ms, &one);
    private_params_hide_in_run(&query->jobs, &query->scope, &one, 0);
    enum status status = facts.status == RUN_PENDING
                             ? lock_wait_append(query->view, &open->execution, &query->scope, &one, err)
                             : run_append_node_away(query->view, open, &one, err);
    if (status == STATUS_OK && facts.status == RUN_PENDING)
        status = run_in_front_append(query->view, &open->execution, &one, err);
    if (status == STATUS_OK)
        status = one.failed == STATUS_OK ? list_run(query, &open->execution, &facts, buffer_bytes(&one), err)
                                         : error_set(err, one.failed, "a run does not fit into memory");
    buffer_deinit(&one);
    return status;
}

static enum status list_finished(struct run_list_query *query, const struct id *execution,
                                 const struct execution_row *row, struct error *err)
{
    struct run_facts facts = {.status = row->status,
                              .trigger = row->trigger,
                              .serial = row->serial,
                              .scheduled_ms = row->scheduled_ms,
                              .round = id_is_zero(&row->round) ? execution : &row->round};
    if (query->reason[0] != '\0')
        facts.reason = run_member(row->json, "reason");
    if (query->node[0] != '\0')
        facts.node = run_member(row->json, "node_id");
    if (query->call[0] != '\0' && row->trigger == TRIGGER_CALL)
        facts.call = run_member(row->json, RUN_MEMBER_CALL_KEY);
    if (!wants(query, &facts))
        return STATUS_OK;
    if (row->shared.number == 0 && scope_sees_all(&query->scope))
        return list_run(query, execution, &facts, row->json, err);
    struct buffer one;
    buffer_init(&one, API_ANSWER_MAX);
    buffer_append(&one, row->json.data, row->json.size);
    ended_append_params(row, &one);
    private_params_hide_in_run(&query->jobs, &query->scope, &one, 0);
    const enum status status =
        one.failed ? error_no_memory(err) : list_run(query, execution, &facts, buffer_bytes(&one), err);
    buffer_deinit(&one);
    return status;
}

/* Stops the walk at the first row of the next page. */
static bool end_page_if_full(struct run_list_query *query, struct bytes key)
{
    if (query->listed < query->page.limit && query->examined < SCAN_ROWS_MAX && query->text.size < API_PAGE_BYTES)
        return false;
    query->full = true;
    memcpy(query->next.bytes, key.data, sizeof query->next.bytes);
    return true;
}

static struct bytes id_bytes(const struct id *id)
{
    return (struct bytes){id->bytes, sizeof id->bytes};
}

/* Zero: the page begins with the newest run. */
static struct id cursor_id(const struct page *page)
{
    struct id id = {{0}};
    if (page->cursor_size == sizeof id.bytes)
        memcpy(id.bytes, page->cursor, sizeof id.bytes);
    return id;
}

static bool wants_only_open(const struct run_list_query *query)
{
    return (query->statuses & ~(uint32_t)STATUSES_OPEN) == 0;
}

/* --- all runs --- */

/* The keys of a table of runs, newest first. `from` zero: from the newest one. */
static struct rows runs_from(struct run_list_query *query, const struct row_table *table, const struct id *from,
                             struct error *err)
{
    return rows_backward(query->view, KEY(table), id_is_zero(from) ? NULL : KEY(table, from), err);
}

static enum status list_open_id(struct run_list_query *query, const struct id *execution, struct error *err)
{
    struct open_run open;
    enum status status = state_get_open(query->view, execution, &open, err);
    if (status == STATUS_OK)
        status = list_open(query, &open, err);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Finished runs down to the id `floor` (exclusive; zero: to the end). */
static enum status list_down_to(struct run_list_query *query, const struct id *from, const struct id *floor,
                                struct error *err)
{
    struct rows rows = runs_from(query, &executions_table, from, err);
    struct execution_row finished;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 0);
        if (id_time_ms(&execution) < id_time_ms(&query->round) - ROUND_SKEW_MS || id_compare(&execution, floor) < 0)
            break;
        if (end_page_if_full(query, id_bytes(&execution)) || !rows_decode(&rows, &finished))
            break;
        query->examined++;
        status = list_finished(query, &execution, &finished, err);
    }
    return rows_end(&rows, status);
}

/* Merges the rows of `open` and `executions` by id, newest first. */
static enum status list_all(struct run_list_query *query, struct error *err)
{
    static const struct id zero = {{0}};
    const bool wants_open = (query->statuses & STATUSES_OPEN) != 0;
    struct id from = cursor_id(&query->page);
    struct rows open = runs_from(query, &open_table, &from, err);
    enum status status = STATUS_OK;
    while (wants_open && status == STATUS_OK && !query->full && rows_next_key(&open)) {
        const struct id execution = key_id(&open.key, 0);
        status = list_down_to(query, &from, &execution, err);
        if (status == STATUS_OK && !query->full && !end_page_if_full(query, id_bytes(&execution))) {
            query->examined++;
            status = list_open_id(query, &execution, err);
        }
        from = execution;
    }
    status = rows_end(&open, status);
    if (status != STATUS_OK || query->full || wants_only_open(query))
        return status;
    return list_down_to(query, &from, &zero, err);
}

/* --- failed and unusual runs --- */

static bool is_indexed(const struct run_list_query *query)
{
    return (query->statuses & ~(uint32_t)STATUSES_FAILURE) == 0;
}

static enum status list_indexed(struct run_list_query *query, const struct id *execution, struct error *err)
{
    struct execution_row row;
    query->examined++;
    enum status status = state_get_execution(query->view, execution, &row, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CORRUPT, "an index of runs names one that is not there");
    return status == STATUS_OK ? list_finished(query, execution, &row, err) : status;
}

static enum status list_failed(struct run_list_query *query, struct error *err)
{
    const struct id from = cursor_id(&query->page);
    struct rows rows = runs_from(query, &failed_table, &from, err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && !query->full && rows_next_key(&rows) &&
           !end_page_if_full(query, key_bytes(&rows.key))) {
        const struct id execution = key_id(&rows.key, 0);
        status = list_indexed(query, &execution, err);
    }
    return rows_end(&rows, status);
}

static enum status list_unusual(struct run_list_query *query, struct error *err)
{
    const struct id from = cursor_id(&query->page);
    struct unusual_note note;
    enum status status = unusual_find(query->view, &from, &note, err);
    while (status == STATUS_OK && !end_page_if_full(query, id_bytes(&note.execution))) {
        status = list_indexed(query, &note.execution, err);
        if (status == STATUS_OK)
            status = unusual_find_older(query->view, &note, err);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- runs of one job --- */

/* The job's newest open run that is older than `than`; zero: none. */
static enum status find_older_open(struct run_list_query *query, const struct id *than, struct id *ret,
                                   struct error *err)
{
    struct rows rows = rows_backward(query->view, KEY(&open_by_job_table, query->serial),
                                     KEY(&open_by_job_table, query->serial, than), err);
    struct id older = {{0}};
    while (id_is_zero(&older) && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        if (id_compare(&execution, than) != 0)
            older = execution;
    }
    *ret = older;
    return rows_end(&rows, STATUS_OK);
}

/* Lists one run of the chain and gets the one before it. NOT_FOUND: retention has deleted the run. */
static enum status list_link(struct run_list_query *query, const struct id *execution, struct id *ret_previous,
                             struct error *err)
{
    struct open_run open;
    struct execution_row row;
    query->examined++;
    enum status status = state_get_open(query->view, execution, &open, err);
    if (status == STATUS_OK) {
        *ret_previous = open.previous;
        return list_open(query, &open, err);
    }
    if (status != STATUS_NOT_FOUND)
        return status;
    status = state_get_execution(query->view, execution, &row, err);
    if (status == STATUS_OK) {
        *ret_previous = row.previous;
        status = list_finished(query, execution, &row, err);
    }
    return status;
}

static enum status find_first(struct run_list_query *query, struct id *ret, struct error *err)
{
    struct job_marks marks;
    *ret = cursor_id(&query->page);
    if (!id_is_zero(ret))
        return STATUS_OK;
    enum status status = state_get_marks(query->view, query->serial, &marks, err);
    if (status == STATUS_OK)
        *ret = marks.newest;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A job's runs form a chain, newest first, through both tables. Retention deletes finished runs and so cuts the chain,
 * while an older run may still be open. After a cut the walk continues with the next older run from the table of open
 * runs. Every step leads to a lower id, so the walk ends. */
static enum status list_chain(struct run_list_query *query, struct error *err)
{
    struct id at, oldest;
    enum status status = find_first(query, &at, err);
    oldest = at;
    while (status == STATUS_OK && !id_is_zero(&at) && !end_page_if_full(query, id_bytes(&at))) {
        struct id previous;
        if (id_compare(&at, &oldest) < 0)
            oldest = at;
        status = list_link(query, &at, &previous, err);
        if (status == STATUS_NOT_FOUND)
            status = find_older_open(query, &oldest, &previous, err);
        if (status == STATUS_OK)
            at = previous;
    }
    return status;
}

static enum status list_open_of_job(struct run_list_query *query, struct error *err)
{
    const struct id from = cursor_id(&query->page);
    struct rows rows = rows_backward(query->view, KEY(&open_by_job_table, query->serial),
                                     id_is_zero(&from) ? NULL : KEY(&open_by_job_table, query->serial, &from), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        if (end_page_if_full(query, id_bytes(&execution)))
            break;
        query->examined++;
        status = list_open_id(query, &execution, err);
    }
    return rows_end(&rows, status);
}

static enum status find_job(struct run_list_query *query, struct error *err)
{
    struct job_row row;
    enum status status =
        job_lookup_any(query->view, (struct bytes){query->job_text, strlen(query->job_text)}, &query->job, err);
    if (status == STATUS_OK)
        status = state_get_job(query->view, &query->job, &row, err);
    if (status != STATUS_OK)
        return status;
    query->serial = row.serial;
    return scope_has_job(&query->jobs, query->serial, &query->scope)
               ? STATUS_OK
               : job_missing((struct bytes){query->job_text, strlen(query->job_text)}, err);
}

static char cursor_kind(const struct run_list_query *query)
{
    return query->by_job ? KIND_JOB_EXECUTIONS : KIND_EXECUTIONS;
}

static struct bytes next_key(const struct run_list_query *query)
{
    return query->full ? id_bytes(&query->next) : (struct bytes){NULL, 0};
}

static enum status read_runs(struct run_list_query *query, struct error *err)
{
    enum status status = state_get_clock_behind(query->view, &query->clock_behind_ms, err);
    if (status == STATUS_OK && query->by_job)
        status = find_job(query, err);
    if (status != STATUS_OK)
        return status;
    if (query->is_unusual)
        return list_unusual(query, err);
    if (query->by_job)
        return wants_only_open(query) ? list_open_of_job(query, err) : list_chain(query, err);
    return is_indexed(query) ? list_failed(query, err) : list_all(query, err);
}

/* Retention deletes no open run, and a round says itself whether it lacks runs. */
static enum status write_completeness(struct run_list_query *query, struct error *err)
{
    int64_t since_ms = 0;
    const enum status status =
        wants_only_open(query) || !id_is_zero(&query->round)
            ? STATUS_OK
            : history_complete_since(query->view, query->serial, is_indexed(query), &since_ms, err);
    if (since_ms != 0 && since_ms > query->since_ms) /* a time before 1970 is negative */
        json_member_time(&query->w, "complete_since", since_ms);
    return status;
}

static enum status read_list(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct run_list_query *query = data;
    (void)out; /* the answer's type depends on the request */
    query->view = view;
    query->w = json_writer_on(&query->text);
    deadline_reader_init(&query->deadlines, view, &query->scope, query->now_ms, err);
    if (query->deadlines.has_any)
        query->deadlines.outlook.view = &query->jobs;
    enum status status = looks_at_jobs(query) || query->has_overview || query->deadlines.has_any
                             ? state_view_begin(view->state, &query->jobs, err)
                             : STATUS_OK;
    if (status != STATUS_OK)
        return status;
    if (query->is_csv) {
        csv_header(run_csv_columns(query->has_params_column), &query->text);
    } else {
        json_object_begin(&query->w);
        json_key(&query->w, "executions");
        json_array_begin(&query->w);
    }
    status = read_runs(query, err);
    if (!query->is_csv) {
        json_array_end(&query->w);
        pagination_write_next(&query->w, cursor_kind(query), next_key(query));
        status = status != STATUS_OK ? status : write_completeness(query, err);
        json_object_end(&query->w);
    }
    state_view_end(&query->jobs);
    return status;
}

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    struct run_list_query *query = operation->data;
    char cursor[CURSOR_TEXT_SIZE], headers[CURSOR_TEXT_SIZE + 64] = "Vary: Accept\r\n";
    if (status != STATUS_OK) {
        operation_refuse(operation, err);
        return;
    }
    if (query->is_csv && pagination_next(cursor_kind(query), next_key(query), cursor))
        (void)snprintf(headers, sizeof headers, "Vary: Accept\r\nX-Chronos-Next-Cursor: %s\r\n", cursor); /* fits */
    answer_bytes(operation->api, operation->token, 200,
                 query->is_csv ? "text/csv; charset=utf-8; header=present" : "application/json", &query->text, headers);
    operation_end(operation);
}

static bool is_trigger(const char *text)
{
    for (int i = 0; i < RUN_TRIGGER_COUNT; i++)
        if (strcmp(run_trigger_name((enum run_trigger)i), text) == 0)
            return true;
    return false;
}

static bool is_reason(const char *text)
{
    for (int i = REASON_NONE + 1; i < REASON_COUNT; i++)
        if (strcmp(reason_name((enum reason)i), text) == 0)
            return true;
    return false;
}

static enum status parse_more(const struct http_request *request, struct run_list_query *query, struct error *err)
{
    enum status parsed = STATUS_OK;
    if (http_query_get(request, "reason", query->reason, sizeof query->reason, &parsed) &&
        (parsed != STATUS_OK || !is_reason(query->reason)))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "reason"),
                               "query parameter reason is one that runs have, such as overlap or user");
    if (http_query_get(request, "node", query->node, sizeof query->node, &parsed) && parsed != STATUS_OK)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "node"),
                               "query parameter node: bad percent-encoding, or too long");
    if (query_bool(request, "unusual", &query->is_unusual, &parsed, err) && parsed != STATUS_OK)
        return parsed;
    if (query_bool(request, "params_column", &query->has_params_column, &parsed, err) && parsed != STATUS_OK)
        return parsed;
    TRY(param_query_read(request, &query->params, err));
    parsed = query_text(request, "call", query->call, sizeof query->call, err);
    return parsed != STATUS_OK ? parsed : query_tags_read(request, &query->tags, err);
}

static enum status parse_filters(const struct http_request *request, int64_t now_ms, struct run_list_query *query,
                                 struct error *err)
{
    static const char *const known[] = {"limit",   "cursor", "status",  "job",   "since",         "until",
                                        "trigger", "reason", "node",    "tag.",  "consistent",    "overview",
                                        "round",   "call",   "unusual", "param", "params_column", NULL};
    char text[ID_TEXT_SIZE];
    enum status status = query_check(request, known, err), parsed = STATUS_OK;
    if (status != STATUS_OK || (status = query_statuses(request, "status", STATUSES_ALL, &query->statuses, err)))
        return status;
    query->statuses = query->statuses != 0 ? query->statuses : STATUSES_ALL;
    if (http_query_get(request, "round", text, sizeof text, &parsed) &&
        (parsed != STATUS_OK || !id_parse(EXECUTION_ID_PREFIX, text, strlen(text), &query->round)))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "round"),
                               "query parameter round is the `round` of a run: " EXECUTION_ID_PREFIX
                               "... and 26 digits");
    query->has_trigger = http_query_get(request, "trigger", query->trigger, sizeof query->trigger, &parsed);
    if (query->has_trigger && (parsed != STATUS_OK || !is_trigger(query->trigger)))
        return error_set_cause(
            err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "trigger"),
            "query parameter trigger is one of schedule, manual, catchup, backfill, replay, dependency, "
            "notification, call");
    if (http_query_get(request, "job", query->job_text, sizeof query->job_text, &parsed))
        query->by_job = true;
    if (parsed != STATUS_OK)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "job"),
                               "query parameter job: bad percent-encoding, or too long");
    if (query_bool(request, "overview", &query->has_overview, &status, err) && status != STATUS_OK)
        return status;
    if (query->has_overview && query->is_csv)
        return error_set(err, STATUS_MALFORMED, "overview=true is for JSON: CSV always has the same columns");
    if (query_since(request, now_ms, &query->since_ms, &status, err) && status != STATUS_OK)
        return status;
    if (query_time(request, "until", &query->until_ms, &status, err) && status != STATUS_OK)
        return status;
    status = parse_more(request, query, err);
    if (status == STATUS_OK)
        status = pagination_parse(request, cursor_kind(query), &query->page, err);
    if (status == STATUS_OK && query->page.cursor_size != 0 && query->page.cursor_size != sizeof(struct id))
        status = error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
    return status;
}

static void start_list(struct api *api, const struct http_request *request, struct bytes job)
{
    struct error err;
    struct run_list_query *query = calloc(1, sizeof *query);
    if (query == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    enum status status = STATUS_OK;
    struct bytes accept = http_header_get(request, "Accept");
    query->scope = api->caller.scope;
    query->now_ms = cluster_wall_ms(api->config.cluster);
    query->is_csv = accept.size > 0 && memmem(accept.data, accept.size, csv_type, sizeof csv_type - 1) != NULL;
    buffer_init(&query->text, API_ANSWER_MAX);
    if (job.size > 0) {
        query->by_job = true;
        if (job.size >= sizeof query->job_text)
            status = error_set(&err, STATUS_NOT_FOUND, "no such job");
        else
            memcpy(query->job_text, job.data, job.size);
    }
    if (status == STATUS_OK)
        status = parse_filters(request, cluster_wall_ms(api->config.cluster), query, &err);
    if (status != STATUS_OK) {
        query_free(query);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct operation *operation = operation_begin(api, request, NULL, query, query_free);
    if (operation != NULL)
        scan_for(operation, read_list, on_read);
}

static void handle_execution_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    start_list(arg, request, (struct bytes){NULL, 0});
}

void handle_job_executions(void *arg, const struct http_request *request, const struct route_match *match)
{
    start_list(arg, request, match->params[0]);
}

const struct route run_list_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/executions", handle_job_executions, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/executions", handle_execution_list, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
