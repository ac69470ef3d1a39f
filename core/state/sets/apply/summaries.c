/* Opens the summaries of a parent round, and gives them the result and the outputs of their items. A summary succeeds
 * only if each item of the list has done the work of its job, had nothing to do, or was skipped by a person. */
#include <inttypes.h>
#include <stdio.h>

#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/sets/apply/sums.h"

enum { ITEMS_READ_PER_LINK = 4 }; /* for the budget */

/* --- opening --- */

enum status summary_load(struct apply *a, const struct step *first, uint64_t serial, struct step *ret)
{
    TRY(or_absent(load_step(a, &first->round, serial, ret)));
    TRY(step_set_waiting(a, ret, false));
    step_reopen(&ret->row);

    struct step_row *row = &ret->row;
    row->scheduled_ms = first->row.scheduled_ms;
    row->origin = first->row.origin;
    row->source = first->row.source;
    row->fan_out = (int64_t)first->serial;
    row->flags = first->row.flags & (serial == first->serial ? ROUND_INHERITED | STEP_IS_COLLECTED : ROUND_INHERITED);
    row->execution = row->newest_run = (struct id){{0}};
    return STATUS_OK;
}

enum status summary_open(struct apply *a, struct step *step)
{
    if (step->row.summary == SUMMARY_OPEN)
        return save_step(a, step);

    step_reopen(&step->row);
    step->row.summary = SUMMARY_OPEN;
    step->row.open++;
    TRY(save_step(a, step));
    return round_count(a, &step->round, 1);
}

enum status summary_close(struct apply *a, struct step *step)
{
    if (step->row.summary != SUMMARY_OPEN)
        return STATUS_OK;

    step->row.summary = SUMMARY_NONE;
    step->row.open--;
    return round_count(a, &step->round, -1);
}

enum status summaries_settle_later(struct apply *a, const struct id *round, uint64_t fan_out)
{
    return add_event(a, &(struct event_row){.kind = EVENT_DEPENDENTS,
                                            .serial = (int64_t)fan_out,
                                            .at_ms = a->wall_ms,
                                            .count = STEP_SUMS_UP,
                                            .round = *round});
}

/* Opens the summary, and settles it again once no item is open. */
static enum status open_again(struct apply *a, struct step *summary)
{
    TRY(summary_open(a, summary));

    struct fan_out_row fan_out;
    TRY(apply_need(a, KEY(&fan_outs_table, &summary->round, summary->row.fan_out), &fan_out));
    if (fan_out.counts[RUN_RUNNING] > 0)
        return STATUS_OK;
    return list_continue_later(a, &summary->round, (uint64_t)summary->row.fan_out);
}

/* The new result will count as a repair, so the steps that gather are decided again. */
static enum status reopen(struct apply *a, struct step *summary)
{
    summary->row.flags |= ROUND_IS_REPAIR | ROUND_WAITS | ROUND_IS_MANUAL;
    return open_again(a, summary);
}

enum status summary_follow_step(struct apply *a, const struct round *item, const struct step *step)
{
    struct step summary;
    TRY(or_absent(load_step(a, &item->row.parent, step->serial, &summary)));
    if (summary.row.summary != SUMMARY_OF_ITEMS || summary.row.fan_out != item->row.first)
        return STATUS_OK;

    struct item_row row;
    const enum status status = state_find_item(&a->view, item, &row, a->err);
    if (status)
        return or_absent(status);

    /* A job that an edit has moved out of the items gets its next result in the parent. */
    struct job_spec spec;
    struct item_jobs jobs;
    const enum status of_job = load_spec(a, step->serial, &spec);
    TRY(or_absent(of_job));
    TRY(state_list_item_jobs(&a->view, (uint64_t)item->row.first, &jobs, a->err));
    if (of_job == STATUS_OK && !item_jobs_have(&jobs, step->serial))
        return STATUS_OK;

    summary.row.flags |= step->row.flags & ROUND_IS_OLD;
    return reopen(a, &summary);
}

enum status summary_resume(struct apply *a, const struct id *round, uint64_t serial)
{
    struct step summary;
    TRY(or_absent(load_step(a, round, serial, &summary)));
    if (step_has_items(&summary.row))
        return reopen(a, &summary);

    /* An edit has added the job to the items. */
    uint64_t fan_out = 0;
    struct step first;
    TRY(state_find_fan_out(&a->view, serial, &fan_out, a->err));
    if (fan_out == 0)
        return STATUS_OK; /* A further edit has taken it out again. */
    TRY(or_absent(load_step(a, round, fan_out, &first)));
    if (!step_has_items(&first.row))
        return STATUS_OK;

    TRY(summary_load(a, &first, serial, &summary));
    TRY(reopen(a, &summary));
    return problems_cover_list(a, &summary);
}

enum status summaries_follow_skip(struct apply *a, const struct round *item)
{
    const struct id *parent = &item->row.parent;
    for (uint64_t serial = 0;;) {
        const enum status status = round_next_serial(&a->view, &steps_table, parent, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step summary, own;
        TRY(need_step(a, parent, serial, &summary));
        if (summary.row.fan_out != item->row.first || summary.row.summary != SUMMARY_OF_ITEMS)
            continue;

        /* Where the item has done its work, only the arrays change. A step that has gathered them does not run again.
         */
        TRY(or_absent(load_step(a, &item->id, serial, &own)));
        if (step_lacks_work(&own.row)) {
            TRY(reopen(a, &summary));
        } else {
            summary.row.flags &= ~(int64_t)ROUND_IS_REPAIR;
            TRY(open_again(a, &summary));
        }
    }
}

/* --- settling --- */

/* Decides a summary whose items have all succeeded, or were not planned. */
static void decide_without_fault(const struct sum *sum, int64_t total)
{
    const struct sum_progress *progress = &sum->progress;
    struct step_row *row = &sum->summary->row;
    if ((progress->left_out_jobs & progress->started_jobs) != 0) {
        row->end = step_end_of(sum->summary->serial, RUN_SKIPPED, REASON_NONE);
        (void)snprintf(row->error, sizeof row->error, "since an edit, a calendar has left out only some of the items");
        return;
    }

    const bool is_left_out = progress->left_out_jobs != 0 && progress->unplanned == total;
    row->end = is_left_out ? progress->ends[SHARE_DONE] : (struct step_end){.status = RUN_SUCCESS};
    row->error[0] = '\0';
}

/* Decides a summary in whose items the job has failed, or was blocked by a failure. `skipped`: for other reasons. */
static void decide_with_failures(const struct sum *sum, int64_t skipped, int64_t total)
{
    const struct sum_progress *progress = &sum->progress;
    struct step_row *row = &sum->summary->row;
    const int64_t failed = progress->counts[SHARE_FAILED] - progress->blocked;
    row->end = (struct step_end){.status = RUN_FAILED,
                                 .reason = skipped > 0 ? REASON_PARENT : REASON_NONE,
                                 .culprit = progress->ends[SHARE_FAILED].culprit,
                                 .cause = failed > 0 ? REASON_NONE : REASON_PARENT /* see summary_is_blocked */};

    if (failed > 0)
        (void)snprintf(row->error, sizeof row->error, "%" PRId64 " of %" PRId64 " items failed%s", failed, total,
                       skipped + progress->blocked > 0 ? ", and others were cancelled or skipped" : "");
    else
        (void)snprintf(row->error, sizeof row->error, "an earlier step failed in %" PRId64 " of %" PRId64 " items%s",
                       progress->blocked, total, skipped > 0 ? ", and others were cancelled or skipped" : "");
}

/* Sets the end and the error of the summary. `total`: the length of the list. */
static void decide(const struct sum *sum, int64_t total)
{
    const struct sum_progress *progress = &sum->progress;
    struct step_row *row = &sum->summary->row;
    const int64_t failed = progress->counts[SHARE_FAILED],
                  skipped = progress->counts[SHARE_UNWANTED] + progress->counts[SHARE_MISSED];
    if (progress->count < total) {
        row->end = step_end_of(sum->summary->serial, RUN_SKIPPED, REASON_NONE);
        (void)snprintf(row->error, sizeof row->error, "retention has deleted %" PRId64 " of %" PRId64 " items",
                       total - progress->count, total);
    } else if (failed > 0) {
        decide_with_failures(sum, skipped, total);
    } else if (skipped > 0) {
        row->end = progress->ends[progress->counts[SHARE_MISSED] > 0 ? SHARE_MISSED : SHARE_UNWANTED];
        (void)snprintf(row->error, sizeof row->error, "%" PRId64 " of %" PRId64 " items were cancelled or skipped",
                       skipped, total);
    } else {
        decide_without_fault(sum, total);
    }
}

/* Gives the closed summary the result of its items. */
static enum status conclude(struct apply *a, struct sum *sum, int64_t total)
{
    const struct sum_progress *progress = &sum->progress;
    struct step *summary = sum->summary;
    summary->row.started_ms = progress->started_ms;
    summary->row.completed_ms = progress->completed_ms;
    summary->row.frequency = progress->frequency;
    if (progress->counts[SHARE_ABSENT] > 0) { /* A skipped run gives the job a problem. */
        TRY(sum_put_outputs(a, sum, false));
        return step_skip_for(a, summary, REASON_PARENT, moved_step_error);
    }

    summary->row.summary = SUMMARY_OF_ITEMS;
    if (summary->row.completed_ms == 0)
        summary->row.completed_ms = a->wall_ms;
    decide(sum, total);
    return sum_put_outputs(a, sum, progress->count == total);
}

static enum status close_without_result(struct apply *a, struct step *summary)
{
    TRY(summary_close(a, summary));
    summary->row.end = (struct step_end){.status = RUN_PENDING};
    summary->row.execution = (struct id){{0}};
    return STATUS_OK;
}

/* Adds the next items to the summary, and settles it after the last ones. Until then it stays SUMMARY_OPEN. */
static enum status settle(struct apply *a, struct step *summary, const struct fan_out_row *list)
{
    struct job_spec spec;
    const enum status status = load_spec(a, summary->serial, &spec);
    if (status == STATUS_NOT_FOUND) { /* The job is deleted. */
        TRY(close_without_result(a, summary));
        summary->row.summary = SUMMARY_OF_ITEMS;
        summary->row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
        return step_settle_stored(a, summary);
    }
    TRY(status);

    __attribute__((cleanup(sum_deinit))) struct sum sum = {.summary = summary, .spec = &spec};
    TRY(sum_begin(a, &sum, list));
    TRY(sum_add_items(a, &sum));
    if (sum.progress.pass != PASS_DONE)
        return STATUS_OK;

    TRY(close_without_result(a, summary));
    TRY(conclude(a, &sum, list->total));
    TRY(news_count_items(a, summary->serial, sum.progress.counts[SHARE_FAILED] - sum.progress.blocked, list->total));
    return step_settle_stored(a, summary);
}

static void spend(uint32_t *budget, int64_t cost)
{
    *budget -= cost < *budget ? (uint32_t)cost : *budget;
}

/* Whether a resume of the parent is still to reopen items, or to void the steps that gather them. */
static enum status is_being_resumed(struct apply *a, const struct id *round, bool *ret)
{
    struct round_row parent;
    TRY(need_round(a, round, &parent));
    *ret = parent.work != ROUND_WORK_NONE && has_rule(a, RULE_LONG_LISTS);
    return STATUS_OK;
}

/* Work that is left gets a new event, behind those of other rounds, so that a long list does not hold them up. */
enum status summaries_settle(struct apply *a, const struct step *first, uint32_t *budget, bool *ret_is_done)
{
    bool has_worked = false;
    TRY(list_continue(a, first, &has_worked));
    if (has_worked) {
        *budget = 0;
        return STATUS_OK;
    }

    struct fan_out_row fan_out;
    enum status status = apply_get(a, KEY(&fan_outs_table, &first->round, first->serial), &fan_out);
    if (status || fan_out.counts[RUN_RUNNING] > 0)
        return or_absent(status);

    bool must_wait = false;
    TRY(is_being_resumed(a, &first->round, &must_wait));
    if (must_wait)
        return list_continue_later(a, &first->round, first->serial);

    for (uint64_t serial = 0;;) {
        status = round_next_serial(&a->view, &steps_table, &first->round, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step step;
        TRY(need_step(a, &first->round, serial, &step));
        if (step.row.summary != SUMMARY_OPEN || (uint64_t)step.row.fan_out != first->serial)
            continue;

        *ret_is_done = *budget > 0;
        if (!*ret_is_done)
            return STATUS_OK;
        TRY(settle(a, &step, &fan_out));

        if (step.row.summary == SUMMARY_OPEN) {
            *budget = 0;
            return list_continue_later(a, &first->round, first->serial);
        }
        const bool was_in_parts = fan_out.total > ITEMS_PER_ENTRY && has_rule(a, RULE_LONG_LISTS);
        spend(budget, 1 + (was_in_parts ? ITEMS_PER_ENTRY : fan_out.total) / ITEMS_READ_PER_LINK);
    }
}
