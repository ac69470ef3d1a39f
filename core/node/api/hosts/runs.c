/* The hosts of a run, as a list, a grid and groups of outputs; the runs of a host; control of a rollout. A caller that
 * may read a run may read its hosts. */
#include <stdlib.h>
#include <string.h>

#include "node/api/hosts/query.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/route.h"
#include "node/api/runs/answer.h"
#include "node/api/runs/csv.h"
#include "node/views/host_runs.h"
#include "node/views/result_description.h"
#include "node/views/run_json.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/rows/members.h"

/* --- all hosts of a run --- */

struct cell {
    uint32_t host, group;
    uint32_t name_at; /* in `names` */
    uint8_t class;
};
struct round {
    struct hosts_parent parent;
    struct rollout_row rollout;
    struct buffer memory, names;
    struct cell *cells; /* by serial of the host */
    uint32_t count;
};

static bool add_cell(void *arg, const struct host_run *run)
{
    struct round *round = arg;
    const struct cell cell = {run->host, run->group, (uint32_t)round->names.size,
                              (uint8_t)host_class_of(host_run_status(run))};
    buffer_append(&round->memory, &cell, sizeof cell);
    buffer_append(&round->names, run->name, strlen(run->name) + 1);
    return true;
}

static const char *name_of(struct state_view *view, const struct round *round, const struct cell *cell,
                           char out[HOST_NAME_TEXT_SIZE])
{
    strcpy(out, round->names.data + cell->name_at);
    host_run_name(view, cell->host, out);
    return out;
}

/* A run on a node, or one that was skipped, has no hosts. */
static enum status read_round(struct state_view *view, const struct id *execution, struct round *round,
                              struct error *err)
{
    enum status status = hosts_parent_read(view, execution, &round->parent, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_rollout(view, execution, &round->rollout, err);
    if (status == STATUS_OK)
        status = state_walk_host_runs(view, execution, 0, add_cell, round, err);
    if (round->memory.failed != STATUS_OK || round->names.failed != STATUS_OK)
        return error_no_memory(err);
    round->cells = (void *)round->memory.data;
    round->count = (uint32_t)(round->memory.size / sizeof *round->cells);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

typedef enum status (*round_write)(struct host_query *query, struct state_view *view, struct round *round,
                                   struct json_writer *w, struct error *err);

static enum status with_round(struct host_query *query, struct state_view *view, round_write write,
                              struct json_writer *w, struct error *err)
{
    struct round round = {.count = 0};
    buffer_init(&round.memory, API_ANSWER_MAX);
    buffer_init(&round.names, API_ANSWER_MAX);
    enum status status = read_round(view, &query->execution, &round, err);
    if (status == STATUS_OK)
        status = write(query, view, &round, w, err);
    buffer_deinit(&round.memory);
    buffer_deinit(&round.names);
    return status;
}

/* --- the list --- */

static const char *const columns[] = {"host",         "status",      "reason",    "attempts", "started_at",
                                      "completed_at", "duration_ms", "exit_code", "error",    NULL};

static enum status write_row(struct host_query *query, const struct host_run *run, const struct hosts_parent *parent,
                             struct json_writer *w, struct error *err)
{
    struct buffer text;
    struct json_writer own = json_writer_on(&text);
    buffer_init(&text, API_PAGE_BYTES);
    host_run_json(run, parent, query->is_csv ? &own : w);
    const enum status status = query->is_csv ? csv_append(columns, buffer_bytes(&text), &query->out, err) : STATUS_OK;
    buffer_deinit(&text);
    return status;
}

static enum status write_list(struct host_query *query, struct state_view *view, struct round *round,
                              struct json_writer *w, struct error *err)
{
    struct reader cursor = reader_of(query->page.cursor, query->page.cursor_size);
    const uint32_t from = query->page.cursor_size > 0 ? take_u32(&cursor) : 0;
    char name[HOST_NAME_TEXT_SIZE];
    uint8_t next[4] = {0};
    uint32_t at = 0;
    struct host_run run;
    if (query->is_csv) {
        csv_header(columns, &query->out);
    } else {
        json_object_begin(w);
        json_key(w, "hosts");
        json_array_begin(w);
    }
    for (uint32_t count = 0; at < round->count; at++) {
        const struct cell *cell = &round->cells[at];
        if (cell->host < from || (query->statuses & 1U << cell->class) == 0 ||
            (query->patterns.size > 0 &&
             !host_patterns_match(texts_of(&query->patterns), name_of(view, round, cell, name))))
            continue;
        store_le32(next, cell->host);
        if (count++ == query->page.limit)
            break;
        if (state_get_host_run(view, &query->execution, cell->host, &run, err) != STATUS_OK)
            return error_set(err, STATUS_CORRUPT, "a run on a host cannot be read");
        host_run_name(view, run.host, run.name);
        if (write_row(query, &run, &round->parent, w, err) != STATUS_OK)
            return err->code;
    }
    if (!query->is_csv)
        json_array_end(w);
    host_query_write_next(query, (struct bytes){next, at < round->count ? sizeof next : 0}, w);
    if (!query->is_csv)
        json_object_end(w);
    return STATUS_OK;
}

static enum status read_list(struct host_query *query, struct state_view *view, struct json_writer *w,
                             struct error *err)
{
    return with_round(query, view, write_list, w, err);
}

/* --- the grid --- */

static enum status write_grid(struct host_query *query, struct state_view *view, struct round *round,
                              struct json_writer *w, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE], *letters = calloc(round->count + 1, 1);
    uint32_t counts[HOST_CLASS_COUNT] = {0};
    if (letters == NULL)
        return error_no_memory(err);
    for (uint32_t i = 0; i < round->count; i++) {
        letters[i] = host_class_letter(round->cells[i].class);
        counts[round->cells[i].class]++;
    }
    json_object_begin(w);
    json_member_string(w, "states", letters);
    free(letters);
    if (query->has_names) {
        json_key(w, "names");
        json_array_begin(w);
        for (uint32_t i = 0; i < round->count; i++)
            json_string(w, name_of(view, round, &round->cells[i], name));
        json_array_end(w);
    }
    json_key(w, "hosts");
    json_object_begin(w);
    json_member_int(w, "total", round->count);
    for (int i = 0; i < HOST_CLASS_COUNT; i++)
        json_member_int(w, host_class_names[i], counts[i]);
    json_member_bool(w, "paused", round->rollout.is_paused || round->rollout.is_held);
    json_member_bool(w, "stopped", round->rollout.stop == REASON_ROLLOUT_STOPPED);
    json_object_end(w);
    const int64_t halt = round->rollout.cancel != REASON_NONE ? round->rollout.cancel : round->rollout.stop;
    if (halt != REASON_NONE && halt != REASON_ROLLOUT_STOPPED)
        json_member_string(w, "halted_by", reason_name((enum reason)halt));
    json_object_end(w);
    return STATUS_OK;
}

static enum status read_grid(struct host_query *query, struct state_view *view, struct json_writer *w,
                             struct error *err)
{
    return with_round(query, view, write_grid, w, err);
}

/* --- groups of outputs --- */

struct span {
    const struct cell *cells;
    uint32_t count;
};

static int by_group(const void *a, const void *b)
{
    const struct cell *x = a, *y = b;
    return x->group != y->group ? (x->group > y->group ? 1 : -1) : (x->host > y->host) - (x->host < y->host);
}

static int by_size(const void *a, const void *b)
{
    const struct span *x = a, *y = b;
    return x->count != y->count ? (x->count < y->count ? 1 : -1) : by_group(x->cells, y->cells);
}

static bool has_result(const struct cell *cell)
{
    return strchr("sfc", host_class_letter(cell->class)) != NULL;
}

/* NOT_FOUND: the state has not kept the group. */
static enum status write_group(const struct host_query *query, struct state_view *view, const struct round *round,
                               const struct span *span, struct json_writer *w, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE];
    struct output_group group;
    struct buffer text;
    const uint32_t number = span->cells->group;
    enum status status =
        number != 0 ? state_get_output_group(view, &query->execution, number, &group, err) : STATUS_NOT_FOUND;
    if (status != STATUS_OK)
        return status;
    const size_t begin = w->out->size;
    json_object_begin(w);
    json_member_int(w, "group", number - 1);
    json_member_int(w, "count", span->count);
    json_member_string(w, "status", run_status_name((enum run_status)group.status));
    json_key(w, "exit_code");
    if (group.exit_code >= 0)
        json_int(w, group.exit_code);
    else
        json_null(w);
    json_key(w, "error");
    if (group.error.size > 0)
        json_string_bytes(w, group.error.data, group.error.size);
    else
        json_null(w);
    buffer_init(&text, API_ANSWER_MAX);
    output_group_text(&group, &text);
    json_key(w, "output");
    json_string_bytes(w, text.data, text.size);
    buffer_deinit(&text);
    json_member_bool(w, "output_truncated", group.is_truncated != 0);
    json_key(w, "hosts");
    json_array_begin(w);
    for (uint32_t i = 0; i < span->count && i < query->names_max; i++)
        json_string(w, name_of(view, round, &span->cells[i], name));
    json_array_end(w);
    json_object_end(w);
    result_description_add(w->out, begin);
    return STATUS_OK;
}

/* Keeps the hosts with a result, sorted by group. Returns the number of spans. */
static uint32_t find_spans(struct round *round, struct span *spans)
{
    uint32_t kept = 0, count = 0;
    for (uint32_t i = 0; i < round->count; i++) {
        const struct cell cell = round->cells[i];
        if (has_result(&cell) && (cell.group != 0 || host_class_letter(cell.class) != 'c'))
            round->cells[kept++] = cell;
    }
    if (kept > 0)
        qsort(round->cells, kept, sizeof *round->cells, by_group);
    for (uint32_t i = 0; i < kept; i++) {
        if (i == 0 || round->cells[i].group != round->cells[i - 1].group)
            spans[count++].cells = &round->cells[i];
        spans[count - 1].count++;
    }
    qsort(spans, count, sizeof *spans, by_size);
    return count;
}

static enum status write_groups(struct host_query *query, struct state_view *view, struct round *round,
                                struct json_writer *w, struct error *err)
{
    struct span *spans = calloc(round->count + 1, sizeof *spans);
    enum status status = STATUS_OK;
    uint32_t ungrouped = 0;
    if (spans == NULL)
        return error_no_memory(err);
    json_object_begin(w);
    json_key(w, "outputs");
    json_array_begin(w);
    for (uint32_t i = 0, count = find_spans(round, spans); i < count && status == STATUS_OK; i++) {
        status = write_group(query, view, round, &spans[i], w, err);
        ungrouped += status == STATUS_NOT_FOUND ? spans[i].count : 0;
        status = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    json_array_end(w);
    json_member_int(w, "ungrouped", ungrouped);
    json_object_end(w);
    free(spans);
    return status;
}

static enum status read_groups(struct host_query *query, struct state_view *view, struct json_writer *w,
                               struct error *err)
{
    return with_round(query, view, write_groups, w, err);
}

/* --- the runs of a host --- */

static enum status find_job(const struct host_query *query, struct state_view *view, uint64_t *ret, struct error *err)
{
    struct job_row row;
    struct id id;
    enum status status = scope_lookup(view, (struct bytes){query->job, strlen(query->job)}, &query->scope, &id, err);
    if (status == STATUS_OK && (status = state_get_job(view, &id, &row, err)) == STATUS_OK)
        *ret = row.serial;
    return status;
}

static enum status read_history(struct host_query *query, struct state_view *view, struct json_writer *w,
                                struct error *err)
{
    struct hosts_parent parent;
    struct host_row host;
    struct host_run run;
    struct id before;
    uint64_t job = 0;
    enum status status = host_find(view, query->name, &query->scope, &host, err);
    if (status == STATUS_OK && query->job[0] != '\0')
        status = find_job(query, view, &job, err);
    if (status != STATUS_OK)
        return status;
    memset(&before, 0xff, sizeof before);
    if (query->page.cursor_size == sizeof before)
        memcpy(&before, query->page.cursor, sizeof before);
    json_object_begin(w);
    json_key(w, "runs");
    json_array_begin(w);
    for (uint32_t count = 0, read = 0;
         count < query->page.limit && read < SCAN_ROWS_MAX &&
         (status = state_previous_host_run(view, host.serial, &before, &run, err)) == STATUS_OK;
         read++) {
        before = run.execution;
        if ((query->statuses & 1U << host_class_of(host_run_status(&run))) == 0 ||
            hosts_parent_read(view, &before, &parent, err) != STATUS_OK || (job != 0 && job != parent.serial) ||
            !scope_has_job(view, parent.serial, &query->scope))
            continue;
        memcpy(run.name, query->name, sizeof run.name);
        host_run_json(&run, &parent, w);
        count++;
    }
    json_array_end(w);
    host_query_write_next(query, (struct bytes){&before, status == STATUS_OK ? sizeof before : 0}, w);
    json_object_end(w);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- control --- */

static void describe_control(struct change *change, struct state_view *view, const struct id *execution,
                             const struct hosts_parent *parent, const char *host)
{
    char id[ID_TEXT_SIZE];
    struct audit_target target = {.type = "execution", .id = id, .name = parent->job_name};
    struct error ignored; /* the job is deleted */
    struct job_spec spec;
    struct buffer after;
    id_format(EXECUTION_ID_PREFIX, execution, id);
    if (state_get_spec(view, parent->serial, &spec, &ignored) == STATUS_OK)
        target.job = &spec.id;
    buffer_init(&after, API_PAGE_BYTES);
    buffer_appendf(&after, "{\"host\":\"%s\"}", host); /* the name of a host needs no escapes */
    change_audit_texts(change, &target, NULL, host[0] != '\0' ? &after : NULL);
    buffer_deinit(&after);
}

static enum status build_control(struct change *change, struct state_view *view, struct error *err)
{
    const enum rollout_action action = (enum rollout_action)change->type->variant;
    char host[HOST_NAME_TEXT_SIZE] = "";
    struct hosts_parent parent;
    struct rollout_row rollout = {.is_all = 0};
    struct host_run run = {.host = 0};
    struct id execution;
    if (execution_parse(&change->match, &execution, err) != STATUS_OK ||
        hosts_parent_read(view, &execution, &parent, err) != STATUS_OK)
        return err->code;
    if (action == ROLLOUT_GIVE_UP) {
        host_name_copy(change->match.params[1], host);
        if (host_run_find(view, &execution, host, &run, err) != STATUS_OK)
            return err->code;
    } else if (state_get_rollout(view, &execution, &rollout, err) != STATUS_OK || !rollout.is_all) {
        return error_set(err, STATUS_CONFLICT,
                         "the run has no rollout: its job needs \"hosts\" and \"all\" in placement");
    }
    rollout_control_encode(&(struct rollout_control){execution, action, run.host}, change->command);
    describe_control(change, view, &execution, &parent, host);
    return STATUS_OK;
}

static const struct host_query_type list = {(const char *const[]){"status", "name", "limit", "cursor", NULL},
                                            host_class_names, 'G', true, read_list};
static const struct host_query_type history = {(const char *const[]){"status", "job", "limit", "cursor", NULL},
                                               host_class_names, 'I', false, read_history};
static const struct host_query_type grid = {.known = (const char *const[]){"names", NULL}, .read = read_grid};
static const struct host_query_type groups = {.known = (const char *const[]){"hosts", NULL}, .read = read_groups};

#define CONTROL .http_status = 200, .build = build_control, .answer = run_answer_of_path

static const struct change_type pausing = {
    CONTROL,
    .action = "execution.pause",
    .refusal = "the run has already ended",
    .variant = ROLLOUT_PAUSE,
    .is_removal = true,
};
static const struct change_type resuming = {
    CONTROL,
    .action = "execution.resume",
    .refusal = "the run has already ended",
    .variant = ROLLOUT_RESUME,
};
static const struct change_type giving_up = {
    CONTROL,
    .action = "execution.give_up",
    .refusal = "the run does not wait for this host: it is neither lost nor offline",
    .variant = ROLLOUT_GIVE_UP,
};

const struct route host_run_routes[] = {
    {METHOD_GET, "/api/v1/hosts/:host/runs", host_query_handle, ROLE_VIEWER, &history},
    {METHOD_GET, "/api/v1/executions/:execution/hosts", host_query_handle, ROLE_VIEWER, &list},
    {METHOD_GET, "/api/v1/executions/:execution/grid", host_query_handle, ROLE_VIEWER, &grid},
    {METHOD_GET, "/api/v1/executions/:execution/outputs", host_query_handle, ROLE_VIEWER, &groups},
    {METHOD_POST, "/api/v1/executions/:execution/pause", change_handle, ROLE_OPERATOR, &pausing},
    {METHOD_POST, "/api/v1/executions/:execution/resume", change_handle, ROLE_OPERATOR, &resuming},
    {METHOD_POST, "/api/v1/executions/:execution/hosts/:host/give-up", change_handle, ROLE_OPERATOR, &giving_up},
    {.pattern = NULL},
};
