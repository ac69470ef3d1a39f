/* Keeps the rows of a parent round in step with its items. The end of an item costs the same, however long the list
 * is. An item whose parent has a newer list has no row there, and changes nothing. */
#include <stdio.h>

#include "state/new_items/apply_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rows/fields.h"
#include "state/runs/apply/runs_internal.h"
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
    fan_out.changes += has_rule(a, RULE_LONG_LISTS);
    item.status = status;
    item.is_left_out = row->is_left_out;
    TRY(new_items_follow_round(a, (uint64_t)row->first, &fan_out, &item));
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

enum status item_reopen(struct apply *a, const struct id *round, struct round_row *row)
{
    const bool was_left_out = row->is_left_out != 0;
    row->is_left_out = 0;

    int64_t open = 0;
    const enum status status = set_status(a, &(struct round){.id = *round, .row = *row}, RUN_RUNNING, &open);
    if (status)
        return or_absent(status);

    struct round_row parent;
    TRY(need_round(a, &row->parent, &parent));
    parent.restarts++;
    parent.repeated_ms = a->wall_ms;
    TRY(save_round(a, &row->parent, &parent));
    if (open == 1)
        TRY(round_count(a, &row->parent, 1));
    return was_left_out ? summaries_follow_skip(a, &(struct round){.id = *round, .row = *row}) : STATUS_OK;
}

/* --- ITEM_SKIP --- */

static enum status dismiss_problems(struct apply *a, const struct id *item, const char *comment)
{
    char why[PRINCIPAL_TEXT_SIZE + SKIP_COMMENT_MAX + 32];
    (void)snprintf(why, sizeof why, "%s has skipped the item: %s",
                   a->origin.principal[0] != '\0' ? a->origin.principal : "a user", comment);
    why[utf8_cut(why, strlen(why), RUN_ERROR_MAX - 4)] = '\0';

    for (uint64_t serial = 0;;) {
        const enum status status = round_next_serial(&a->view, &steps_table, item, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step step;
        TRY(need_step(a, item, serial, &step));
        if (step_lacks_work(&step.row))
            TRY(problems_dismiss_step(a, &step, why));
    }
}

enum status apply_item_skip(struct apply *a)
{
    char comment[SKIP_COMMENT_MAX + 1];
    struct round item = {.id = take_id(&a->body)};
    take_string(&a->body, comment, sizeof comment);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = item.id;

    enum status status = state_get_round(&a->view, &item.id, &item.row, a->err);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);
    status = state_check_skip(&a->view, &item, a->err);
    if (status == STATUS_CONFLICT || status == STATUS_INVALID)
        return apply_refuse(a, STATUS_STALE);
    TRY(status);

    /* The restarts outdate each retry that was planned before. */
    int64_t open = 0;
    item.row.is_left_out = 1;
    item.row.restarts++;
    TRY(save_round(a, &item.id, &item.row));
    TRY(set_status(a, &item, RUN_SKIPPED, &open));

    struct round_row parent;
    TRY(need_round(a, &item.row.parent, &parent));
    parent.restarts++;
    parent.repeated_ms = a->wall_ms;
    TRY(save_round(a, &item.row.parent, &parent));
    TRY(round_add_people(a, &item.row.parent, texts_one(a->origin.principal)));

    /* The summaries open first, so that the steps that gather wait for them, and do not count as stranded. */
    TRY(summaries_follow_skip(a, &item));
    return dismiss_problems(a, &item.id, comment);
}

/* --- cancels, and other work of several entries --- */

enum status list_continue_later(struct apply *a, const struct id *round, uint64_t fan_out)
{
    TRY(round_count(a, round, 1));
    return summaries_settle_later(a, round, fan_out);
}

/* A job with `each` that is a cleanup is spared with all its items. */
static enum status is_spared(struct apply *a, uint64_t serial, enum round_cancel cancel, bool *ret)
{
    struct job_spec spec;
    const enum status status = load_spec(a, serial, &spec);
    *ret = !status && spec.rules.is_cleanup && cancel < CANCEL_CLEANUPS;
    return or_absent(status);
}

/* Cancels the open items from the index `from` up to `below`. */
static enum status cancel_range(struct apply *a, const struct row_key *list, uint32_t from, uint32_t below,
                                enum round_cancel cancel, uint32_t *budget)
{
    const struct id parent = key_id(list, 0);
    const uint64_t serial = key_number(list, 1);
    struct rows rows =
        rows_from(&a->view, KEY(&items_table, &parent, serial), KEY(&items_table, &parent, serial, from), a->err);
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &item) && key_number(&rows.key, 2) < below)
        if (item.status == RUN_RUNNING)
            status = round_cancel(a, &item.round, cancel, budget);
    return rows_end(&rows, status);
}

/* Cancels the last items that the cancel has not reached. The first ones come last, because each of them would give its
 * place to an item that is about to be cancelled. */
static enum status cancel_further_items(struct apply *a, const struct row_key *list, struct fan_out_row *row)
{
    const struct id parent = key_id(list, 0);
    const uint32_t below = (uint32_t)row->cancel_below, from = below > ITEMS_PER_ENTRY ? below - ITEMS_PER_ENTRY : 0;
    const enum round_cancel cancel = (enum round_cancel)row->cancel;
    row->cancel_below = from;
    if (from == 0)
        row->cancel = CANCEL_NONE;
    TRY(apply_put(a, list, row));
    if (from > 0 || row->rest.list_size > 0)
        TRY(list_continue_later(a, &parent, key_number(list, 1)));

    uint32_t budget = 4 * ITEMS_PER_ENTRY; /* beyond it, an item continues with an event of its own */
    return cancel_range(a, list, from, below, cancel, &budget);
}

static enum status cancel_list(struct apply *a, const struct row_key *list, enum round_cancel cancel, uint32_t *budget)
{
    bool spares = false;
    TRY(is_spared(a, key_number(list, 1), cancel, &spares));
    if (spares)
        return STATUS_OK;

    struct fan_out_row row;
    TRY(apply_need(a, list, &row));
    if (row.total <= ITEMS_PER_ENTRY || !has_rule(a, RULE_LONG_LISTS))
        return cancel_range(a, list, 0, UINT32_MAX, cancel, budget);

    row.cancel = cancel;
    row.cancel_below = row.rest.list_size > 0 ? row.rest.index : row.total;
    return cancel_further_items(a, list, &row);
}

enum status list_continue(struct apply *a, const struct step *first, bool *ret_has_worked)
{
    const struct row_key *list = KEY(&fan_outs_table, &first->round, first->serial);
    struct fan_out_row row;
    TRY(apply_get_or_zeros(a, list, &row));

    *ret_has_worked = row.cancel_below > 0 || row.rest.list_size > 0;
    if (row.cancel_below > 0)
        return cancel_further_items(a, list, &row);
    return row.rest.list_size > 0 ? trigger_further_items(a, &first->round, first->serial) : STATUS_OK;
}

enum status items_cancel(struct apply *a, const struct id *parent, enum round_cancel cancel, uint32_t *budget)
{
    struct rows rows = apply_rows(a, KEY(&fan_outs_table, parent));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = cancel_list(a, &rows.key, cancel, budget);
    return rows_end(&rows, status);
}

/* --- retention --- */

static enum status count_deleted_step(struct apply *a, const struct id *parent, uint64_t serial,
                                      const struct item_row *item)
{
    struct step step;
    struct deleted_items deleted;
    const enum status status = load_step(a, &item->round, serial, &step);
    TRY(or_absent(status));
    TRY(apply_get_or_zeros(a, KEY(&deleted_items_table, parent, serial), &deleted));

    deleted.counts[status == STATUS_OK ? item_step_status(item, &step.row) : STEP_NOT_PLANNED]++;
    return apply_put(a, KEY(&deleted_items_table, parent, serial), &deleted);
}

/* Keeps the item in the counts of the summaries, which people see for as long as the parent is there. */
static enum status count_deleted_item(struct apply *a, const struct round_row *round, const struct item_row *item)
{
    const struct row_key *list = KEY(&fan_outs_table, &round->parent, round->first);
    struct fan_out_row fan_out;
    TRY(apply_need(a, list, &fan_out));
    fan_out.deleted++;
    TRY(apply_put(a, list, &fan_out));

    struct rows rows = apply_rows(a, KEY(&steps_table, &round->parent));
    struct step_row summary;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &summary))
        if (summary.fan_out == round->first)
            status = count_deleted_step(a, &round->parent, key_number(&rows.key, 1), item);
    return rows_end(&rows, status);
}

enum status items_forget_round(struct apply *a, const struct id *round, const struct round_row *row)
{
    if (row->has_summaries) {
        TRY(apply_delete_all(a, KEY(&sums_table, round)));
        TRY(apply_delete_all(a, KEY(&deleted_items_table, round)));
        TRY(apply_delete_all(a, KEY(&fan_outs_table, round)));
    }
    if (!round_is_item(row))
        return STATUS_OK;

    struct item_row item;
    const enum status status = state_find_item(&a->view, &(struct round){.id = *round, .row = *row}, &item, a->err);
    TRY(or_absent(status));
    if (status == STATUS_OK && has_rule(a, RULE_LONG_LISTS))
        TRY(count_deleted_item(a, row, &item));
    if (status == STATUS_OK)
        TRY(apply_delete(a, KEY(&items_table, &row->parent, row->first, row->item_index)));

    /* When its problems close, they will not find the parent any more. */
    bool has_problem = false;
    TRY(state_round_has_problem(&a->view, round, &has_problem, a->err));
    if (has_problem)
        TRY(problem_count_round(a, &row->parent, -1));
    return round_expire(a, &row->parent, false);
}
