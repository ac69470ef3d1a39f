/* Keeps the rows of a parent round in step with its items. The end of an item costs the same, however long the list
 * is. An item whose parent has a newer list has no row there, and changes nothing. */
#include "state/problems/apply/problems_internal.h"
#include "state/sets/apply/items_internal.h"

enum status items_pass_result(struct apply *a, const struct step *arrived, const struct job_spec *dependent, bool *ret)
{
    *ret = true;
    if (arrived->row.fan_out != 0) {
        struct step step;
        TRY(or_absent(load_step(a, &arrived->round, dependent->serial, &step)));
        const bool is_undecided = step.row.summary == SUMMARY_NONE && step.row.is_waiting;
        *ret = step.row.fan_out != arrived->row.fan_out || is_undecided;
        return STATUS_OK;
    }

    const bool may_be_stopped = (arrived->row.flags & ROUND_OF_SET) != 0 || job_ends_items(&dependent->rules);
    if (!may_be_stopped)
        return STATUS_OK;
    return state_round_admits(&a->view, &arrived->round, dependent, ret, a->err);
}

/* Stores the status of the item in its parent. *ret_open: the open items of its list. NOT_FOUND: the parent has a
 * newer list. */
static enum status set_status(struct apply *a, const struct round *round, enum run_status status, int64_t *ret_open)
{
    const struct round_row *row = &round->row;
    const struct row_key *list = KEY(&fan_outs_table, &row->parent, row->first);
    struct item_row item;
    struct fan_out_row fan_out;
    TRY(state_find_item(&a->view, round, &item, a->err));
    TRY(apply_need(a, list, &fan_out));

    fan_out.counts[item.status]--;
    fan_out.counts[status]++;
    *ret_open = fan_out.counts[RUN_RUNNING];
    item.status = status;
    TRY(apply_put(a, KEY(&items_table, &row->parent, row->first, row->item_index), &item));
    return apply_put(a, list, &fan_out);
}

enum status item_end(struct apply *a, const struct id *round, struct round_row *row)
{
    row->has_ended_once = 1;

    int64_t open = 0;
    const enum status status = set_status(a, &(struct round){.id = *round, .row = *row}, round_status(row), &open);
    if (status || open > 0)
        return or_absent(status);
    return summaries_settle_later(a, &row->parent, (uint64_t)row->first);
}

enum status item_reopen(struct apply *a, const struct id *round, const struct round_row *row)
{
    int64_t open = 0;
    const enum status status = set_status(a, &(struct round){.id = *round, .row = *row}, RUN_RUNNING, &open);
    if (status)
        return or_absent(status);

    struct round_row parent;
    TRY(need_round(a, &row->parent, &parent));
    parent.restarts++;
    parent.repeated_ms = a->wall_ms;
    TRY(save_round(a, &row->parent, &parent));
    return open == 1 ? round_count(a, &row->parent, 1) : STATUS_OK;
}

/* A job with `each` that is a cleanup is spared with all its items. */
static enum status is_spared(struct apply *a, uint64_t serial, enum round_cancel cancel, bool *ret)
{
    struct job_spec spec;
    const enum status status = load_spec(a, serial, &spec);
    *ret = !status && spec.rules.is_cleanup && cancel < CANCEL_CLEANUPS;
    return or_absent(status);
}

static enum status cancel_list(struct apply *a, const struct row_key *list, enum round_cancel cancel, uint32_t *budget)
{
    const struct id parent = key_id(list, 0);
    const uint64_t serial = key_number(list, 1);
    bool spares = false;
    TRY(is_spared(a, serial, cancel, &spares));
    if (spares)
        return STATUS_OK;

    struct rows rows = apply_rows(a, KEY(&items_table, &parent, serial));
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &item))
        if (item.status == RUN_RUNNING)
            status = round_cancel(a, &item.round, cancel, budget);
    return rows_end(&rows, status);
}

enum status items_cancel(struct apply *a, const struct id *parent, enum round_cancel cancel, uint32_t *budget)
{
    struct rows rows = apply_rows(a, KEY(&fan_outs_table, parent));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = cancel_list(a, &rows.key, cancel, budget);
    return rows_end(&rows, status);
}

enum status items_forget_round(struct apply *a, const struct id *round, const struct round_row *row)
{
    if (row->has_summaries)
        TRY(apply_delete_all(a, KEY(&fan_outs_table, round)));
    if (!round_is_item(row))
        return STATUS_OK;

    struct item_row item;
    const enum status status = state_find_item(&a->view, &(struct round){.id = *round, .row = *row}, &item, a->err);
    TRY(or_absent(status));
    if (status == STATUS_OK)
        TRY(apply_delete(a, KEY(&items_table, &row->parent, row->first, row->item_index)));

    /* When its problems close, they will not find the parent any more. */
    bool has_problem = false;
    TRY(state_round_has_problem(&a->view, round, &has_problem, a->err));
    if (has_problem)
        TRY(problem_count_round(a, &row->parent, -1));
    return round_expire(a, &row->parent, false);
}
