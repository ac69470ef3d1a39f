/* Ends the blocks that a missing list has left; see idle_lists.h. */
#include "state/problems/apply/idle_lists.h"

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"
#include "state/rounds/correction.h"
#include "state/rounds/read.h"
#include "state/sets/items.h"

enum { LINKS_READ_MAX = 100 };

struct idle_list {
    uint64_t serial; /* of the step with `only_new` */
    uint64_t values; /* of its round */
    int64_t due_ms;
    struct ancestors above;
};

/* Whether the step with `only_new`, or a job above it, has blocked the problem's job in a round without items. */
static enum status lacks_only_list(struct apply *a, const struct idle_list *list, const struct problem *problem,
                                   bool *ret)
{
    *ret = false;
    if (problem->key.kind != PROBLEM_WORK || problem->blocked.count == 0)
        return STATUS_OK;

    const uint64_t culprit = (uint64_t)problem->blocked.culprit;
    bool is_source = culprit == list->serial;
    for (uint32_t i = 0; i < list->above.count; i++)
        is_source |= list->above.serials[i] == culprit;

    struct fan_out_row items; /* A repair has given that round the empty list. */
    TRY(apply_get_or_zeros(a, KEY(&fan_outs_table, &problem->blocked.round, list->serial), &items));
    *ret = is_source && items.total == 0;
    return STATUS_OK;
}

static enum status end_blocks(struct job_problems *p, const struct idle_list *list)
{
    struct problem problem = {.key = {.serial = p->serial, .values = list->values}};
    for (bool is_first = true;;) {
        const enum status status = problem_next(p, true, &is_first, &problem);
        if (status)
            return or_absent(status);

        bool has_no_work = false;
        TRY(lacks_only_list(p->a, list, &problem, &has_no_work));
        if (has_no_work)
            TRY(problem_unblock(p, &problem, 0, list->due_ms));
    }
}

static enum status review_job(struct apply *a, const struct idle_list *list, uint64_t serial)
{
    bool has_problems = false;
    TRY(job_has_problems(a, serial, &has_problems));
    if (!has_problems)
        return STATUS_OK;

    struct job_problems p;
    TRY(job_problems_open(a, serial, &p));
    p.recovery.error = texts_one("the list has no new item");
    return job_problems_close(&p, end_blocks(&p, list));
}

enum status problems_follow_idle_list(struct apply *a, const struct step *summary)
{
    struct values_row params;
    TRY(apply_get_or_zeros(a, KEY(&round_params_table, &summary->round, summary->serial), &params));
    struct idle_list list = {.serial = summary->serial,
                             .values = step_work_values(&summary->row, params.list),
                             .due_ms = summary->row.scheduled_ms};
    TRY(find_ancestors(a, summary->serial, &list.above));

    struct link_walk below;
    enum status status = STATUS_OK;
    link_walk_init(&below, &a->view, &children_table, summary->serial, a->err);
    for (int i = 0; !status && i < LINKS_READ_MAX && link_walk_next(&below); i++)
        if (below.is_new)
            status = review_job(a, &list, below.to);
    return link_walk_end(&below, status);
}
