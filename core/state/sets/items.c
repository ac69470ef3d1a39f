#include "state/sets/items.h"

#include <stdio.h>

#include "lib/base/value_reference.h"
#include "state/command_decode.h"
#include "state/problems/identity.h"
#include "state/rounds/correction.h"
#include "state/rows/members.h"
#include "state/rows/record_internal.h"
#include "state/state_internal.h"

/* --- jobs --- */

enum status state_find_fan_out(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err)
{
    /* All parents of a job that runs for each item do so too, so the first parent is enough. */
    *ret = 0;
    for (int depth = 0; depth < ITEM_JOBS_MAX; depth++) {
        struct job_spec spec;
        const enum status status = state_get_spec(view, serial, &spec, err);
        if (status)
            return or_absent(status);
        if (spec.rules.fans_out)
            *ret = serial;
        if (job_ends_items(&spec.rules) || spec.rules.depends_count == 0)
            break;

        struct rows parents = rows_of(view, KEY(&parents_table, serial), err);
        const enum status of_parent = rows_first_key(&parents);
        if (of_parent)
            return or_absent(of_parent);
        serial = key_number(&parents.key, 1);
    }
    return STATUS_OK;
}

bool item_jobs_have(const struct item_jobs *jobs, uint64_t serial)
{
    for (uint32_t i = 0; i < jobs->count; i++)
        if (jobs->serials[i] == serial)
            return true;
    return false;
}

static enum status add_item_job(struct state_view *view, uint64_t serial, struct item_jobs *jobs, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (job_ends_items(&spec.rules) || item_jobs_have(jobs, serial))
        return STATUS_OK;

    if (jobs->count == ITEM_JOBS_MAX)
        jobs->has_more = true;
    else
        jobs->serials[jobs->count++] = serial;
    return STATUS_OK;
}

enum status state_list_item_jobs(struct state_view *view, uint64_t fan_out, struct item_jobs *ret, struct error *err)
{
    *ret = (struct item_jobs){.serials = {fan_out}, .count = 1};
    for (uint32_t i = 0; i < ret->count; i++) {
        struct rows children = rows_of(view, KEY(&children_table, ret->serials[i]), err);
        enum status status = STATUS_OK;
        while (!status && !ret->has_more && rows_next_key(&children))
            status = add_item_job(view, key_number(&children.key, 1), ret, err);
        TRY(rows_end(&children, status));
    }
    return STATUS_OK;
}

enum status state_expect_item_count(struct state_view *view, const struct job_spec *spec, int64_t *ret,
                                    struct error *err)
{
    *ret = 0;
    for (struct value_set item = {.key = 0}; sets_next(spec->rules.list, &item);)
        ++*ret;
    if (*ret > 0)
        return STATUS_OK;

    struct job_tally tally;
    TRY(row_get_or_zeros(view, KEY(&tallies_table, spec->serial), &tally, err));
    *ret = id_is_zero(&tally.newest_list) ? -1 : tally.item_count;
    return STATUS_OK;
}

enum status state_output_is_optional(struct state_view *view, const struct job_spec *spec, const char *name, bool *ret,
                                     struct error *err)
{
    struct job_row row;
    TRY(state_get_job(view, &spec->id, &row, err));

    char written[sizeof "\"?\"" + VALUE_REFERENCE_NAME_MAX];
    const struct bytes declared = document_member(row.document, "outputs");
    (void)snprintf(written, sizeof written, "\"%.64s?\"", name);
    *ret = declared.size > 0 && memmem(declared.data, declared.size, written, strlen(written)) != NULL;
    return STATUS_OK;
}

/* --- which steps a round has --- */

enum status state_find_item(struct state_view *view, const struct round *round, struct item_row *ret, struct error *err)
{
    const struct round_row *row = &round->row;
    if (!round_is_item(row))
        return STATUS_NOT_FOUND;

    TRY(row_get(view, KEY(&items_table, &row->parent, row->first, row->item_index), ret, err));
    return id_compare(&ret->round, &round->id) == 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status state_item_is_replaced(struct state_view *view, const struct round *round, bool *ret, struct error *err)
{
    struct item_row item;
    const enum status status = state_find_item(view, round, &item, err);
    *ret = status == STATUS_NOT_FOUND && round_is_item(&round->row);
    return or_absent(status);
}

/* A join across rounds can be the first step of a round, too. */
static enum status is_asked_for(struct state_view *view, const struct round *round, bool *ret, struct error *err)
{
    struct step_row first;
    TRY(row_get_or_zeros(view, KEY(&steps_table, &round->id, round->row.first), &first, err));
    *ret = (first.flags & STEP_IS_COLLECTED) == 0;
    return STATUS_OK;
}

enum status state_step_fans_out(struct state_view *view, const struct id *round, const struct job_spec *spec, bool *ret,
                                struct error *err)
{
    *ret = false;
    if (!spec->rules.fans_out)
        return STATUS_OK;

    struct round found = {.id = *round};
    TRY(row_get(view, KEY(&rounds_table, round), &found.row, err));

    bool is_triggered = false;
    if ((uint64_t)found.row.first == spec->serial)
        TRY(is_asked_for(view, &found, &is_triggered, err));
    *ret = !round_is_item(&found.row) && !is_triggered;
    return STATUS_OK;
}

enum status state_round_is_partial(struct state_view *view, const struct round *round, bool *ret, struct error *err)
{
    *ret = round_is_item(&round->row);
    if (*ret || round->row.has_summaries)
        return STATUS_OK;

    uint64_t fan_out = 0;
    TRY(state_find_fan_out(view, (uint64_t)round->row.first, &fan_out, err));
    return fan_out != 0 ? is_asked_for(view, round, ret, err) : STATUS_OK;
}

enum status state_round_admits(struct state_view *view, const struct id *round, const struct job_spec *spec, bool *ret,
                               struct error *err)
{
    struct round found = {.id = *round};
    TRY(row_get_or_zeros(view, KEY(&rounds_table, round), &found.row, err));
    if (job_ends_items(&spec->rules)) {
        bool is_partial = false;
        TRY(state_round_is_partial(view, &found, &is_partial, err));
        *ret = !is_partial;
        return STATUS_OK;
    }

    *ret = !round_is_item(&found.row);
    if (*ret)
        return STATUS_OK;

    struct step_row summary;
    TRY(row_get_or_zeros(view, KEY(&steps_table, &found.row.parent, spec->serial), &summary, err));
    *ret = summary.fan_out == found.row.first;
    return *ret ? STATUS_OK : row_exists(view, KEY(&steps_table, round, spec->serial), ret, err);
}

/* --- problems --- */

static enum status step_has_problem(struct state_view *view, const struct id *round, uint64_t serial,
                                    const struct step_row *step, bool *ret, struct error *err)
{
    struct values_row params;
    TRY(row_get_or_zeros(view, KEY(&round_params_table, round, serial), &params, err));
    const struct work_key work = {serial, step_work_values(step, params.list), step->run_ms};

    struct rows rows = rows_of(view, KEY(&problems_table, serial, work.values), err);
    struct problem problem;
    bool has_times = false;
    while (!*ret && rows_next(&rows, &problem)) {
        const bool is_cause = (problem.troubles & (TROUBLE_FAILED | TROUBLE_MISSED)) != 0;
        has_times |= is_cause && problem.key.kind == PROBLEM_TIMES;
        *ret = is_cause && problem.key.kind == PROBLEM_WORK && problem.since_ms <= work.due_ms;
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (*ret || !has_times)
        return STATUS_OK;

    struct row_key key;
    struct problem_time time;
    const enum status status = state_find_problem_time(view, &work, &key, &time, err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

static enum status item_has_problem(struct state_view *view, const struct id *round, bool *ret, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&steps_table, round), KEY(&steps_table, round, 0), err);
    struct step_row step;
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next(&rows, &step))
        if (step_status(&step) != RUN_SUCCESS && !id_is_zero(&step.execution))
            status = step_has_problem(view, round, key_number(&rows.key, 1), &step, ret, err);
    return rows_end(&rows, status);
}

enum status state_step_gathers(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                               struct error *err)
{
    struct step_row step;
    *ret = false;
    TRY(row_get_or_zeros(view, KEY(&steps_table, round, serial), &step, err));
    if (step_has_items(&step))
        return STATUS_OK;

    struct rows rows = rows_of(view, KEY(&parents_table, serial), err);
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next_key(&rows)) {
        status = row_get_or_zeros(view, KEY(&steps_table, round, key_number(&rows.key, 1)), &step, err);
        *ret = !status && step_has_items(&step);
    }
    return rows_end(&rows, status);
}

/* Whether the newest round of this problem is an item of the list, and lacks work that a problem lists. */
static enum status check_item_of(struct state_view *view, const struct id *parent, int64_t fan_out,
                                 const struct problem *problem, bool *ret, struct error *err)
{
    struct round round = {.id = id_is_zero(&problem->failed.round) ? problem->missed.round : problem->failed.round};
    TRY(state_get_round(view, &round.id, &round.row, err));
    if (id_compare(&round.row.parent, parent) != 0 || round.row.first != fan_out)
        return STATUS_OK;

    struct item_row item;
    TRY(state_find_item(view, &round, &item, err));
    return item.status != RUN_SUCCESS ? item_has_problem(view, &item.round, ret, err) : STATUS_OK;
}

/* Looks for such an item from the side of the problems. A walk through the list would pass more and more items while a
 * person dismisses their problems one by one. *ret false proves nothing. */
static enum status probe_problems(struct state_view *view, const struct id *parent, int64_t fan_out, bool *ret,
                                  struct error *err)
{
    enum { PROBES_MAX = 8 }; /* for each job */
    struct item_jobs jobs;
    TRY(state_list_item_jobs(view, (uint64_t)fan_out, &jobs, err));

    for (uint32_t i = 0; i < jobs.count && !*ret; i++) {
        struct rows rows = rows_of(view, KEY(&problems_table, jobs.serials[i]), err);
        struct problem problem;
        enum status status = STATUS_OK;
        for (int probes = 0; !status && !*ret && probes < PROBES_MAX && rows_next(&rows, &problem); probes++)
            status = or_absent(check_item_of(view, parent, fan_out, &problem, ret, err));
        TRY(rows_end(&rows, status));
    }
    return STATUS_OK;
}

enum status state_items_have_problem(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                                     struct error *err)
{
    struct step_row summary;
    TRY(row_get_or_zeros(view, KEY(&steps_table, round, serial), &summary, err));
    *ret = summary.summary == SUMMARY_OPEN; /* a repetition may still succeed */
    if (summary.summary != SUMMARY_OF_ITEMS)
        return STATUS_OK;
    TRY(probe_problems(view, round, summary.fan_out, ret, err));

    struct rows rows = rows_of(view, KEY(&items_table, round, summary.fan_out), err);
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next_borrowed(&rows, &item))
        if (item.status != RUN_SUCCESS)
            status = item_has_problem(view, &item.round, ret, err);
    return rows_end(&rows, status);
}

/* --- repetitions --- */

/* Sets *ret if a child of the summary that is no summary itself is open. */
static enum status find_open_child(struct state_view *view, const struct round *item, uint64_t serial, uint64_t *ret,
                                   struct error *err)
{
    struct rows children = rows_of(view, KEY(&children_table, serial), err);
    enum status status = STATUS_OK;
    while (!status && *ret == 0 && rows_next_key(&children)) {
        struct step_row child;
        status =
            row_get_or_zeros(view, KEY(&steps_table, &item->row.parent, key_number(&children.key, 1)), &child, err);
        if (!status && child.open > 0 && child.fan_out != item->row.first)
            *ret = key_number(&children.key, 1);
    }
    return rows_end(&children, status);
}

enum status state_parent_is_busy(struct state_view *view, const struct round *item, bool *ret, uint64_t *ret_gather,
                                 struct error *err)
{
    *ret = false;
    *ret_gather = 0;
    struct item_row row;
    const enum status status = state_find_item(view, item, &row, err);
    if (status)
        return or_absent(status);

    struct round_row parent;
    TRY(row_get(view, KEY(&rounds_table, &item->row.parent), &parent, err));
    if (parent.active == 0)
        return STATUS_OK;

    struct item_jobs jobs;
    TRY(state_list_item_jobs(view, (uint64_t)item->row.first, &jobs, err));
    for (uint32_t i = 0; i < jobs.count; i++)
        TRY(find_open_child(view, item, jobs.serials[i], ret_gather, err));

    struct step_row first;
    TRY(row_get_or_zeros(view, KEY(&steps_table, &item->row.parent, item->row.first), &first, err));
    const bool awaits_new_list = !step_has_items(&first) && !step_has_result(&first);
    const bool is_stopped = parent.is_cancelled || parent.is_restored;
    *ret = *ret_gather != 0 || awaits_new_list || is_stopped;
    return STATUS_OK;
}

/* Whether the parameters have all values that tell the item apart. */
static bool names_item(struct bytes params, struct bytes item)
{
    for (struct value value = {.name = NULL}; values_next(item, &value);)
        if (value.is_distinct && !values_include(params, value_as_list(&value)))
            return false;
    return true;
}

enum status state_find_item_with(struct state_view *view, const struct id *parent, uint64_t fan_out,
                                 struct bytes params, struct item_row *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&items_table, parent, fan_out), err);
    bool is_found = false;
    while (!is_found && rows_next_borrowed(&rows, ret))
        is_found = names_item(params, ret->values);
    ret->values = (struct bytes){NULL, 0};
    TRY(rows_end(&rows, STATUS_OK));
    return is_found ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status state_find_broken_item(struct state_view *view, uint64_t serial, struct bytes params, struct id *ret,
                                   struct error *err)
{
    uint64_t fan_out = 0;
    TRY(state_find_fan_out(view, serial, &fan_out, err));
    if (fan_out == 0)
        return STATUS_NOT_FOUND;

    struct job_tally tally;
    struct item_row named;
    TRY(row_get_or_zeros(view, KEY(&tallies_table, fan_out), &tally, err));
    TRY(state_find_item_with(view, &tally.newest_list, fan_out, params, &named, err));

    struct round item = {.id = named.round};
    struct step_row step;
    TRY(state_get_round(view, &item.id, &item.row, err));
    TRY(state_get_step(view, &item.id, serial, &step, err));

    bool is_busy = false;
    uint64_t gather;
    TRY(state_parent_is_busy(view, &item, &is_busy, &gather, err));
    const bool lacks_work = step_has_result(&step) && step.end.status != RUN_SUCCESS;
    if (!lacks_work || is_busy || item.row.is_cancelled)
        return STATUS_NOT_FOUND;

    *ret = item.id;
    return STATUS_OK;
}

enum status state_complete_broken_item(struct state_view *view, uint64_t serial, struct bytes params,
                                       struct buffer *ret, struct error *err)
{
    uint64_t fan_out = 0;
    struct job_tally tally;
    TRY(state_find_fan_out(view, serial, &fan_out, err));
    TRY(row_get_or_zeros(view, KEY(&tallies_table, fan_out), &tally, err));

    struct rows rows = rows_of(view, KEY(&items_table, &tally.newest_list, fan_out), err);
    struct item_row item;
    uint32_t count = 0;
    while (count < 2 && rows_next_borrowed(&rows, &item))
        if (values_include(item.values, params) && count++ == 0)
            buffer_append(ret, item.values.data, item.values.size);
    TRY(rows_end(&rows, STATUS_OK));
    if (ret->failed)
        return error_no_memory(err);

    struct id ignored;
    return count == 1 ? state_find_broken_item(view, serial, buffer_bytes(ret), &ignored, err) : STATUS_NOT_FOUND;
}

enum status state_has_newest_list(struct state_view *view, const struct id *round, bool *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&fan_outs_table, round), err);
    enum status status = STATUS_OK;
    *ret = false;
    while (!status && !*ret && rows_next_key(&rows)) {
        struct job_tally tally;
        status = row_get_or_zeros(view, KEY(&tallies_table, key_number(&rows.key, 1)), &tally, err);
        *ret = !status && id_compare(&tally.newest_list, round) == 0;
    }
    return rows_end(&rows, status);
}

/* --- skipping --- */

enum status state_check_skip(struct state_view *view, const struct round *item, struct error *err)
{
    if (!round_is_item(&item->row))
        return error_set(err, STATUS_INVALID, "the round is no item of a list; choose an item by its id or parameters");

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &item->id, id);
    if (item->row.active > 0)
        return error_set(err, STATUS_CONFLICT, "the item is still open; to end it first: chronosctl round cancel %s",
                         id);
    if (item->row.is_left_out)
        return error_set(err, STATUS_CONFLICT, "the item is already skipped");
    if (round_status(&item->row) == RUN_SUCCESS)
        return error_set(err, STATUS_CONFLICT, "the item has succeeded, so there is nothing to skip");

    bool is_replaced = false;
    TRY(state_item_is_replaced(view, item, &is_replaced, err));
    if (is_replaced)
        return error_set(err, STATUS_CONFLICT, "the list of this item was replaced");

    bool is_busy = false;
    uint64_t gather = 0;
    struct id in_front;
    TRY(state_parent_is_busy(view, item, &is_busy, &gather, err));
    TRY(state_find_round_in_front(view, item, &in_front, err));
    if (is_busy)
        return error_set(err, STATUS_CONFLICT, "the round of all items is still open; wait until it has ended");
    if (!id_is_zero(&in_front))
        return error_set(err, STATUS_CONFLICT, "another round of the pipeline is open; wait until it has ended");
    return STATUS_OK;
}

void item_skip_encode(const struct id *item, const char *comment, struct buffer *out)
{
    put_tagged_header(out, COMMAND_ITEM_SKIP);
    put_id(out, item);
    put_string(out, comment);
    fields_end(out, fields_begin(out));
}

/* --- tables. Tags are on disk: append only --- */

static const struct member_field fan_out_fields[] = {
    INT(1, fan_out_row, total),
    INT(11, fan_out_row, counts[RUN_RUNNING]),
    INT(12, fan_out_row, counts[RUN_SUCCESS]),
    INT(13, fan_out_row, counts[RUN_FAILED]),
    INT(15, fan_out_row, counts[RUN_CANCELLED]),
    INT(17, fan_out_row, counts[RUN_SKIPPED]),
    INT(20, fan_out_row, changes),
    INT(21, fan_out_row, deleted),
    INT(22, fan_out_row, cancel),
    INT(23, fan_out_row, cancel_below),
    ID(30, fan_out_row, rest.list),
    INT(31, fan_out_row, rest.list_size),
    INT(32, fan_out_row, rest.offset),
    INT(33, fan_out_row, rest.index),
    ID(34, fan_out_row, rest.first_round),
    BYTES(35, fan_out_row, rest.parents),
    INT(36, fan_out_row, rest.reason),
    INT(37, fan_out_row, rest.waits_for_pause),
    INT(38, fan_out_row, rest.is_owed),
    INT(60, fan_out_row, is_filtered),
    INT(61, fan_out_row, memory),
};
static const struct member_field item_fields[] = {ID(1, item_row, round), INT(2, item_row, status),
                                                  BYTES(3, item_row, values), INT(4, item_row, is_left_out)};
static const struct member_field deleted_fields[] = {
    INT(12, deleted_items, counts[RUN_SUCCESS]),      INT(13, deleted_items, counts[RUN_FAILED]),
    INT(14, deleted_items, counts[RUN_TIMEOUT]),      INT(15, deleted_items, counts[RUN_CANCELLED]),
    INT(16, deleted_items, counts[RUN_LOST]),         INT(17, deleted_items, counts[RUN_SKIPPED]),
    INT(19, deleted_items, counts[STEP_NOT_PLANNED]),
};

static bool fan_out_is_possible(const void *row)
{
    const struct unmade_items *rest = &((const struct fan_out_row *)row)->rest;
    return rest->offset >= 0 && rest->offset <= rest->list_size && rest->reason >= 0 && rest->reason < REASON_COUNT;
}

static bool item_is_possible(const void *row)
{
    const struct item_row *item = row;
    return item->status > RUN_PENDING && item->status < RUN_STATUS_COUNT;
}

const struct row_table fan_outs_table = {
    .name = "fan_outs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(202), KEY_ID, KEY_U64},
    ROW_FIELDS(fan_out_row, fan_out_fields),
    .owns_bytes = true,
    .is_possible = fan_out_is_possible,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

const struct row_table items_table = {
    .name = "items",
    .store = STATE_COPIES,
    .key = {KEY_KIND(203), KEY_ID, KEY_U64, KEY_U32},
    ROW_FIELDS(item_row, item_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "ITEMS_MAX for each list; the round of the item", &rounds_table},
    .is_possible = item_is_possible,
    .needs = {&fan_outs_table, {0, 1}, "its list is not there"},
};

/* The row: the numbers of struct sum_progress (apply/sums.h), each as i64. */
const struct row_table sums_table = {
    .name = "sums",
    .store = STATE_COPIES,
    .key = {KEY_KIND(153), KEY_ID, KEY_U64},
    ROW_TEXT,
    .limit = {LIMIT_OWNER, "its list", &fan_outs_table},
    .needs = {&fan_outs_table, {0, 1}, "its list is not there"},
};

const struct row_table deleted_items_table = {
    .name = "deleted_items",
    .store = STATE_COPIES,
    .key = {KEY_KIND(154), KEY_ID, KEY_U64},
    ROW_FIELDS(deleted_items, deleted_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};
