/* Writes the items of a round; see items.h. */
#include "node/views/rounds/items.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "model/each/shapes.h"
#include "model/scope.h"
#include "node/views/private_params.h"
#include "state/scheduler/items/lists.h"

enum { FAILED_NAMED_MAX = 10, APPROVALS_LISTED_MAX = 10, NAME_SIZE = 200 };

/* `reader`: a job of the item that the caller sees; 0: there is none. */
static void write_name(struct round_reader *r, uint64_t reader, uint64_t index, struct bytes values,
                       struct json_writer *w)
{
    char name[NAME_SIZE] = "";
    if (reader != 0)
        visible_params_describe((struct param_reader){r->view, r->scope, reader}, values, name, sizeof name);
    if (name[0] == '\0')
        (void)snprintf(name, sizeof name, "item %" PRIu64, index + 1);

    json_member_int(w, "index", (int64_t)index);
    json_member_string(w, "name", name);
}

/* Finds the first job of the fan-out that is in the caller's scope. *ret 0: there is none. */
static enum status find_visible_job(struct round_reader *r, const struct id *parent, uint64_t fan_out, uint64_t *ret)
{
    *ret = scope_has_job(r->view, fan_out, r->scope) ? fan_out : 0;

    struct step_row step;
    struct rows rows = rows_of(r->view, KEY(&steps_table, parent), r->err);
    while (*ret == 0 && rows_next(&rows, &step))
        if ((uint64_t)step.fan_out == fan_out && scope_has_job(r->view, key_number(&rows.key, 1), r->scope))
            *ret = key_number(&rows.key, 1);
    return rows_end(&rows, STATUS_OK);
}

static bool can_skip(struct round_reader *r, const struct id *item)
{
    struct round round;
    struct error ignored; /* the request itself says why not */
    if (state_find_round(r->view, item, &round, &ignored) != STATUS_OK)
        return false;
    return state_check_skip(r->view, &round, &ignored) == STATUS_OK;
}

/* --- a round --- */

static enum status write_item_of_round(struct round_reader *r, struct json_writer *w)
{
    const struct round_row *row = &r->round.row;
    uint64_t reader = 0;
    TRY(find_visible_job(r, &row->parent, (uint64_t)row->first, &reader));

    /* An item of a list that was replaced has no values any more, besides the parameters of its round. */
    struct item_row item;
    const enum status status = state_find_item(r->view, &r->round, &item, r->err);
    json_key(w, "item");
    json_object_begin(w);
    round_write_id(w, "parent", EXECUTION_ID_PREFIX, &row->parent);
    write_name(r, reader, (uint64_t)row->item_index, status == STATUS_OK ? item.values : (struct bytes){NULL, 0}, w);
    if (row->is_left_out)
        json_member_bool(w, "skipped", true);

    if (can_skip(r, &r->round.id))
        json_member_bool(w, "can_skip", true);
    json_object_end(w);
    return or_absent(status);
}

enum status items_write_of_round(struct round_reader *r, struct json_writer *w)
{
    if (round_is_item(&r->round.row))
        return write_item_of_round(r, w);
    if (!r->round.row.has_summaries)
        return STATUS_OK;

    int64_t total = 0, counts[STEP_STATUS_COUNT] = {0};
    bool has_list = false;
    struct fan_out_row list;
    struct rows rows = rows_of(r->view, KEY(&fan_outs_table, &r->round.id), r->err);
    while (rows_next(&rows, &list)) {
        has_list = true;
        total += list.total;
        for (int i = 0; i < RUN_STATUS_COUNT; i++)
            counts[i] += list.counts[i];
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (!has_list)
        return STATUS_OK;

    json_key(w, "items");
    json_object_begin(w);
    json_member_int(w, "total", total);
    round_write_counts(counts, w);
    json_object_end(w);
    return STATUS_OK;
}

/* --- a summary step --- */

/* An item that has not reached the job waits for it while it is open, and leaves it out afterwards. */
static enum status show_item_step(struct round_reader *r, const struct item_row *item, uint64_t serial,
                                  struct shown_step *ret)
{
    const enum status status = state_get_step(r->view, &item->round, serial, &ret->row, r->err);
    if (status == STATUS_OK) {
        TRY(round_show_step(r, ret));
        if (item->is_left_out)
            ret->status = item_step_status(item, &ret->row);
        return STATUS_OK;
    }

    *ret = (struct shown_step){.status = item->status == RUN_RUNNING ? STEP_WAITING : STEP_NOT_PLANNED};
    return or_absent(status);
}

static void write_run(const struct step_row *step, struct json_writer *w)
{
    if (!id_is_zero(&step->execution))
        round_write_id(w, "execution_id", EXECUTION_ID_PREFIX, &step->execution);
    if (step->error[0] != '\0')
        json_member_string(w, "error", step->error);
}

/* The values of a row are valid only until the next read. */
static enum status keep_values(struct item_row *item, struct buffer *room, struct error *err)
{
    buffer_clear(room);
    buffer_append(room, item->values.data, item->values.size);
    item->values = buffer_bytes(room);
    return room->failed ? error_no_memory(err) : STATUS_OK;
}

/* The items in which a step waits for approval. */
struct item_approvals {
    int64_t count;
    struct id runs[APPROVALS_LISTED_MAX]; /* the first ones */
};

/* Counts the items by the status of their step, and writes the first failed ones. */
static enum status count_items(struct round_reader *r, uint64_t serial, uint64_t fan_out,
                               int64_t counts[STEP_STATUS_COUNT], struct item_approvals *approvals,
                               struct json_writer *w)
{
    auto_buffer struct buffer room = {.limit = ENTRY_SIZE_MAX};
    uint32_t left = scope_has_job(r->view, serial, r->scope) ? FAILED_NAMED_MAX : 0;
    enum status status = STATUS_OK;
    struct item_row item;
    struct rows rows = rows_of(r->view, KEY(&items_table, &r->round.id, fan_out), r->err);
    while (rows_next(&rows, &item)) {
        struct shown_step step;
        status = keep_values(&item, &room, r->err);
        if (status == STATUS_OK)
            status = show_item_step(r, &item, serial, &step);
        if (status != STATUS_OK)
            break;

        counts[step.status]++;
        if (step.awaits_approval && approvals->count < APPROVALS_LISTED_MAX)
            approvals->runs[approvals->count] = step.row.execution;
        approvals->count += step.awaits_approval;

        const bool has_failed = step.status < RUN_STATUS_COUNT && run_status_is_failure((enum run_status)step.status);
        if (!has_failed || left == 0)
            continue;

        left--;
        json_object_begin(w);
        round_write_id(w, "round", EXECUTION_ID_PREFIX, &item.round);
        write_name(r, serial, key_number(&rows.key, 2), item.values, w);
        json_member_string(w, "status", round_step_status_name(step.status));
        write_run(&step.row, w);
        if (can_skip(r, &item.round))
            json_member_bool(w, "can_skip", true);
        json_object_end(w);
    }
    return rows_end(&rows, status);
}

/* Adds the items that have no row: those that are still to be created, and those that retention has deleted. */
static enum status count_absent_items(struct round_reader *r, uint64_t serial, const struct step_row *summary,
                                      const struct fan_out_row *list, int64_t counts[STEP_STATUS_COUNT])
{
    struct deleted_items deleted;
    TRY(row_get_or_zeros(r->view, KEY(&deleted_items_table, &r->round.id, serial), &deleted, r->err));

    int64_t uncounted = list->total;
    for (int i = 0; i < STEP_STATUS_COUNT; i++) {
        counts[i] += deleted.counts[i];
        uncounted -= counts[i];
    }

    /* Below feature level 10, retention has counted nothing. */
    if (list->rest.list_size > 0)
        counts[(uint64_t)summary->fan_out == serial ? RUN_PENDING : STEP_WAITING] += uncounted;
    else if (summary->summary == SUMMARY_OF_ITEMS && summary->end.status == RUN_SUCCESS)
        counts[RUN_SUCCESS] += uncounted;
    return STATUS_OK;
}

static void write_approvals(struct round_reader *r, uint64_t serial, const struct item_approvals *approvals,
                            struct json_writer *w)
{
    if (approvals->count == 0)
        return;
    json_member_int(w, "approvals", approvals->count);
    if (!scope_has_job(r->view, serial, r->scope))
        return;

    const int64_t listed = approvals->count < APPROVALS_LISTED_MAX ? approvals->count : APPROVALS_LISTED_MAX;
    round_write_runs(w, "to_approve", approvals->runs, (uint32_t)listed);
}

enum status items_write_of_step(struct round_reader *r, uint64_t serial, const struct step_row *summary,
                                struct json_writer *w)
{
    struct fan_out_row list;
    const enum status status =
        row_get(r->view, KEY(&fan_outs_table, &r->round.id, (uint64_t)summary->fan_out), &list, r->err);
    if (status)
        return or_absent(status);

    int64_t counts[STEP_STATUS_COUNT] = {0};
    struct item_approvals approvals = {.count = 0};
    json_key(w, "items");
    json_object_begin(w);
    json_member_int(w, "total", list.total);
    if (list.is_filtered)
        json_member_bool(w, "only_new", true);
    json_key(w, "failed");
    json_array_begin(w);
    TRY(count_items(r, serial, (uint64_t)summary->fan_out, counts, &approvals, w));
    json_array_end(w);
    TRY(count_absent_items(r, serial, summary, &list, counts));
    write_approvals(r, serial, &approvals, w);
    round_write_counts(counts, w);
    json_object_end(w);
    return STATUS_OK;
}

enum status items_await_approval(struct round_reader *r, uint64_t serial, const struct step_row *summary, bool *ret)
{
    *ret = false;
    struct job_spec spec;
    enum status status = state_get_spec(r->view, serial, &spec, r->err);
    if (status != STATUS_OK || spec.rules.approval_role == 0)
        return or_absent(status);

    struct item_row item;
    struct rows rows = rows_of(r->view, KEY(&items_table, &r->round.id, (uint64_t)summary->fan_out), r->err);
    while (status == STATUS_OK && !*ret && rows_next(&rows, &item)) {
        if (item.status != RUN_RUNNING)
            continue;

        struct shown_step step;
        status = show_item_step(r, &item, serial, &step);
        *ret = status == STATUS_OK && step.awaits_approval;
    }
    return rows_end(&rows, status);
}

/* --- a step without items --- */

enum status items_find_invalid_list(struct round_reader *r, uint64_t serial, struct invalid_list *ret)
{
    struct job_spec spec;
    struct step_row step;
    TRY(state_get_step(r->view, &r->round.id, serial, &step, r->err));
    /* Only a step with dependents gets SUMMARY_NO_LIST. */
    const bool has_no_list = (uint64_t)step.fan_out == serial && !step_has_items(&step);
    if (!has_no_list || step.end.status != RUN_FAILED || step.open > 0)
        return STATUS_NOT_FOUND;

    struct job_row source;
    const char *output = NULL;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    TRY(fan_out_find_source(r->view, &spec, &source, &output, r->err));
    if (!scope_has_job(r->view, serial, r->scope) || !scope_has_job(r->view, source.serial, r->scope))
        return STATUS_NOT_FOUND;

    const enum status status = list_check_of_round(r->view, &r->round.id, &spec, &ret->reason);
    if (status != STATUS_INVALID && status != STATUS_TOO_LARGE)
        return STATUS_NOT_FOUND; /* an edit has made it valid, or the next attempt reports the error */

    TRY(state_get_spec(r->view, source.serial, &spec, r->err));
    memcpy(ret->source, spec.name, sizeof ret->source);
    return STATUS_OK;
}

/* --- the list --- */

struct item_page {
    struct round_reader *r;
    const struct item_query *query;
    struct json_writer *w;
    uint64_t fan_out, reader; /* of the present item; see find_visible_job */
};

static enum status write_item_steps(const struct item_page *p, const struct id *round)
{
    struct round_reader *r = p->r;
    struct shown_step step;
    enum status status = STATUS_OK;
    json_key(p->w, "steps");
    json_array_begin(p->w);
    struct rows rows = rows_of(r->view, KEY(&steps_table, round), r->err);
    while (rows_next(&rows, &step.row)) {
        status = round_show_step(r, &step);
        if (status != STATUS_OK)
            break;

        const bool is_visible = round_begin_job(r, key_number(&rows.key, 1), p->w);
        json_member_string(p->w, "status", round_step_status_name(step.status));
        json_member_string(p->w, "reason", step.reason != REASON_NONE ? reason_name(step.reason) : NULL);
        if (is_visible)
            write_run(&step.row, p->w);
        json_object_end(p->w);
    }
    json_array_end(p->w);
    return rows_end(&rows, status);
}

static enum status write_item(const struct item_page *p, uint64_t index, struct item_row *item)
{
    struct round_reader *r = p->r;
    auto_buffer struct buffer room = {.limit = ENTRY_SIZE_MAX};
    struct round_row row;
    TRY(keep_values(item, &room, r->err));
    TRY(state_get_round(r->view, &item->round, &row, r->err));

    (void)round_begin_job(r, p->fan_out, p->w); /* the caller sees the item through any of its jobs */
    round_write_id(p->w, "id", EXECUTION_ID_PREFIX, &item->round);
    write_name(r, p->reader, index, item->values, p->w);
    visible_params_write((struct param_reader){r->view, r->scope, p->reader}, p->w, "params", item->values);
    json_member_string(p->w, "status", run_status_name((enum run_status)item->status));
    if (item->is_left_out)
        json_member_bool(p->w, "skipped", true);
    json_member_time(p->w, "started_at", row.started_ms);
    json_member_time(p->w, "completed_at", row.completed_ms);
    if (p->query->with_steps)
        TRY(write_item_steps(p, &item->round));
    json_object_end(p->w);
    return STATUS_OK;
}

static enum status fits_query(const struct item_page *p, const struct item_row *item, bool *ret)
{
    const struct item_query *query = p->query;
    *ret = query->statuses == 0 || (query->statuses >> item->status & 1) != 0;
    if (!*ret || query->matches == NULL)
        return STATUS_OK;

    struct round_reader *r = p->r;
    auto_buffer struct buffer room = {.limit = ENTRY_SIZE_MAX}, json = {.limit = ENTRY_SIZE_MAX};
    struct item_row kept = *item;
    TRY(keep_values(&kept, &room, r->err));

    struct json_writer w = json_writer_on(&json);
    json_object_begin(&w);
    visible_params_write((struct param_reader){r->view, r->scope, p->reader}, &w, "params", kept.values);
    json_object_end(&w);
    return json.failed ? error_no_memory(r->err) : query->matches(query->arg, buffer_bytes(&json), ret, r->err);
}

enum status items_count_deleted(struct round_reader *r, int64_t *ret)
{
    struct fan_out_row list;
    struct rows rows = rows_of(r->view, KEY(&fan_outs_table, &r->round.id), r->err);
    for (*ret = 0; rows_next(&rows, &list);)
        *ret += list.deleted;
    return rows_end(&rows, STATUS_OK);
}

/* Finds the fan-out for whose items the job has run in this round. *ret 0: it has none. */
static enum status find_wanted(struct round_reader *r, uint64_t job, uint64_t *ret)
{
    struct step_row step;
    const enum status status = state_get_step(r->view, &r->round.id, job, &step, r->err);
    *ret = status == STATUS_OK ? (uint64_t)step.fan_out : 0;
    return or_absent(status);
}

enum status items_write_page(struct round_reader *r, const struct item_query *query, struct json_writer *w,
                             struct item_position *ret_next)
{
    uint64_t wanted = 0;
    if (query->job != 0)
        TRY(find_wanted(r, query->job, &wanted));

    struct item_page page = {.r = r, .query = query, .w = w};
    enum status status = STATUS_OK;
    uint32_t count = 0;
    struct item_row item;
    *ret_next = (struct item_position){.fan_out = 0};
    json_array_begin(w);
    struct rows rows =
        rows_from(r->view, KEY(&items_table, &r->round.id),
                  KEY(&items_table, &r->round.id, query->from.fan_out, (uint32_t)query->from.index), r->err);
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const struct item_position at = {key_number(&rows.key, 1), key_number(&rows.key, 2)};
        if (at.fan_out != page.fan_out)
            status = find_visible_job(r, &r->round.id, at.fan_out, &page.reader);
        page.fan_out = at.fan_out;
        const bool is_left_out = page.reader == 0 || (query->job != 0 && at.fan_out != wanted);
        if (status != STATUS_OK || is_left_out)
            continue;

        status = row_get(r->view, KEY(&items_table, &r->round.id, at.fan_out, (uint32_t)at.index), &item, r->err);
        bool fits = false;
        if (status == STATUS_OK)
            status = fits_query(&page, &item, &fits);
        if (status != STATUS_OK || !fits)
            continue;
        if (count++ == query->limit || w->out->size >= query->bytes_max) {
            *ret_next = at;
            break;
        }
        if (query->matches != NULL) /* the filter has read other rows */
            status = row_get(r->view, KEY(&items_table, &r->round.id, at.fan_out, (uint32_t)at.index), &item, r->err);
        if (status == STATUS_OK)
            status = or_absent(write_item(&page, at.index, &item));
    }
    json_array_end(w);
    return rows_end(&rows, status);
}
