/* The problems of a round that has items (state/sets/items.h). The problems of items have the values of their item,
 * and those of the list and of the steps that gather have the values of the parent. So no index links the two. */
#include "state/policy/owed_work.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

struct id problem_newest_round(const struct problem *problem)
{
    enum job_event ignored;
    const struct id *round = &problem_shown_part(problem, &ignored)->round;
    return id_is_zero(round) ? problem->first_round : *round;
}

static enum status find_values(struct apply *a, const struct step *step, uint64_t *ret)
{
    struct values_row params;
    TRY(apply_get_or_zeros(a, KEY(&round_params_table, &step->round, step->serial), &params));
    *ret = step_work_values(&step->row, params.list);
    return STATUS_OK;
}

enum status problems_cover_list(struct apply *a, const struct step *summary)
{
    bool has_problems = false;
    TRY(job_has_problems(a, summary->serial, &has_problems));
    if (!has_problems)
        return STATUS_OK;

    struct round_row round;
    struct work work;
    TRY(need_round(a, &summary->round, &round));
    TRY(work_of(a, summary->serial, &(struct id){{0}}, &work));
    TRY(find_values(a, summary, &work.values));
    work.round = summary->round;
    work.is_of_call = round.trigger == TRIGGER_CALL;
    work.has_hosts = false;

    struct job_problems p;
    const struct done done = {.due_ms = summary->row.scheduled_ms, .flags = summary->row.flags};
    TRY(job_problems_open(a, summary->serial, &p));
    p.recovery.error = texts_one("it has a valid list of items now");
    return job_problems_close(&p, problems_cover(&p, &work, &done));
}

enum status problems_find_owed_gather(struct apply *a, const struct work *work, const struct step_end *end, bool *ret)
{
    *ret = false;
    if (end->reason != REASON_PARENT || end->is_planned || !has_rule(a, RULE_GATHER_STAYS_OWED))
        return STATUS_OK;

    struct round_row round;
    TRY(or_absent(load_round(a, &work->round, &round)));
    const enum reason cause = (enum reason)end->cause;
    const bool stays_owed =
        policy_gather_stays_owed(cause, reason_class(cause) != CLASS_NOT_WANTED, round.is_cancelled);
    if (!stays_owed || !round.has_summaries || end->culprit == 0)
        return STATUS_OK;

    struct step culprit;
    TRY(or_absent(load_step(a, &work->round, (uint64_t)end->culprit, &culprit)));
    if (!step_has_items(&culprit.row))
        return STATUS_OK;
    return state_step_gathers(&a->view, &work->round, work->serial, ret, a->err);
}

/* A person has dismissed the last problem of the items. The step that gathers them keeps its problem, which stands for
 * the steps below it. */
static enum status release_block(struct job_problems *p, const struct step *step, uint64_t values)
{
    bool is_owed = false;
    TRY(problems_find_owed_gather(p->a, &(struct work){.serial = step->serial, .round = step->round}, &step->row.end,
                                  &is_owed));
    if (is_owed)
        return problems_find_stranded(p, values);

    bool is_explained = false;
    TRY(state_items_have_problem(&p->a->view, &step->round, (uint64_t)step->row.end.culprit, &is_explained, p->a->err));
    if (is_explained)
        return STATUS_OK;
    return problems_unblock(p, &(struct work){.serial = step->serial, .values = values}, step->row.run_ms,
                            step->row.run_ms);
}

static enum status review_step(struct apply *a, const struct step *step)
{
    const struct step_row *row = &step->row;
    if (row->end.reason != REASON_PARENT || id_is_zero(&row->execution))
        return STATUS_OK;
    if (row->end.culprit == 0) /* an edit has cut the step off; the key would be that of the round */
        return STATUS_OK;

    struct step culprit;
    bool has_problems = false;
    TRY(or_absent(load_step(a, &step->round, (uint64_t)row->end.culprit, &culprit)));
    TRY(job_has_problems(a, step->serial, &has_problems));
    if (!has_problems || !step_has_items(&culprit.row))
        return STATUS_OK;

    uint64_t values = 0;
    struct job_problems p;
    TRY(find_values(a, step, &values));
    TRY(job_problems_open(a, step->serial, &p));
    return job_problems_close(
        &p, a->dismissal != NULL ? release_block(&p, step, values) : problems_find_stranded(&p, values));
}

enum status problems_review_gathers(struct apply *a, const struct id *round)
{
    struct round_row row;
    TRY(or_absent(load_round(a, round, &row)));
    for (uint64_t serial = 0; row.has_summaries;) {
        const enum status status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step step;
        TRY(need_step(a, round, serial, &step));
        TRY(review_step(a, &step));
    }
    return STATUS_OK;
}

/* Leaves the review to the end of the round, if that is the open parent of this item. *ret: it is. */
static enum status review_later(struct apply *a, const struct id *item, bool *ret)
{
    struct round_row row, parent;
    TRY(or_absent(load_round(a, item, &row)));
    if (!round_is_item(&row))
        return STATUS_OK;

    TRY(need_round(a, &row.parent, &parent));
    *ret = parent.active > 0;
    if (!*ret || parent.has_closed_problem)
        return STATUS_OK;
    parent.has_closed_problem = 1;
    return save_round(a, &row.parent, &parent);
}

enum status problems_follow_item(struct job_problems *p)
{
    struct apply *a = p->a;
    struct round_row closed;
    TRY(or_absent(load_round(a, &p->closed_round, &closed)));
    if (!round_is_item(&closed))
        return STATUS_OK;

    bool is_later = false;
    TRY(review_later(a, &p->round, &is_later));
    return is_later ? STATUS_OK : problems_review_gathers(a, &closed.parent);
}
