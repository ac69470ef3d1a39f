#include "state/sets/item_plans.h"

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "state/level.h"
#include "state/rounds/late_success.h"
#include "state/rows/record_internal.h"

enum { LATER_SEARCHES_MAX = 10 }; /* Each reads the runs of all items, and all items have one due time. */
static_assert(ITEM_JOBS_MAX <= 32, "a uint32_t has a bit for each job");

struct planning {
    struct item_plans *plans;
    struct state_view *view;
    struct error *err;
    uint32_t planned;            /* items so far */
    uint32_t followed;           /* a bit for each job that one of them repeats with all steps below it */
    bool may_abridge;            /* the feature level lets a plan stand for the next ones */
    size_t steps_at, steps_size; /* in `out`: the steps of the newest plan that has them */

    /* The jobs of the list that the request names: */
    uint64_t from[ITEM_JOBS_MAX], marked[ITEM_JOBS_MAX];
    uint32_t from_count, marked_count;
};

static enum status read_request(struct planning *p)
{
    const struct resume_request *request = p->plans->request;
    const struct item_jobs *jobs = &p->plans->jobs;
    for (uint32_t i = 0; i < request->from_count && p->from_count < ITEM_JOBS_MAX; i++)
        if (item_jobs_have(jobs, request->from[i]))
            p->from[p->from_count++] = request->from[i];

    for (uint32_t i = 0; i < request->mark_count && p->marked_count < ITEM_JOBS_MAX; i++) {
        const struct resume_mark *mark = &request->marks[i];
        if (!item_jobs_have(jobs, mark->serial))
            continue;
        if (mark->outputs.size > 0 || mark->is_kept)
            return error_set(p->err, STATUS_INVALID,
                             "each item has outputs of its own; give them with a retry of the item's round");
        p->marked[p->marked_count++] = mark->serial;
    }
    return STATUS_OK;
}

/* Marks the unfinished steps of the item whose jobs an edit has moved behind a gather. The parent does their work. */
static enum status mark_moved_steps(const struct planning *p, const struct id *item, struct resume_mark *marks,
                                    uint32_t *count)
{
    struct rows rows = rows_after(p->view, KEY(&steps_table, item), KEY(&steps_table, item, 0), p->err);
    struct step_row step;
    enum status status = STATUS_OK;
    while (!status && *count < ITEM_JOBS_MAX && rows_next(&rows, &step)) {
        const uint64_t serial = key_number(&rows.key, 1);
        if (!step_lacks_work(&step) || item_jobs_have(&p->plans->jobs, serial))
            continue;

        struct job_spec spec;
        status = state_get_spec(p->view, serial, &spec, p->err);
        if (!status && spec.rules.depends_count > 0)
            marks[(*count)++] = (struct resume_mark){.serial = serial};
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

/* The steps of one item that have a late success. */
struct late_steps {
    bool is_late[ITEM_JOBS_MAX]; /* for each job of the list */
    uint32_t count;
    bool has_other_gap;    /* another step lacks its work, and not because of its parents */
    struct buffer outputs; /* as in struct item_plans */
};

static enum status read_late_step(const struct planning *p, const struct id *item, uint32_t index,
                                  struct late_steps *late)
{
    const uint64_t serial = p->plans->jobs.serials[index];
    struct step_row step;
    TRY(state_get_step(p->view, item, serial, &step, p->err));

    auto_buffer struct buffer outputs = {.limit = RUN_OUTPUTS_BYTES_MAX};
    const enum status status = state_find_late_success_of_step(p->view, serial, &step, &outputs, p->err);
    late->has_other_gap |= status == STATUS_NOT_FOUND && step_lacks_work(&step) && step.end.reason != REASON_PARENT;
    TRY(status);

    late->is_late[index] = true;
    late->count++;
    if (outputs.size > 0) {
        put_id(&late->outputs, item);
        put_u64(&late->outputs, serial);
        put_blob(&late->outputs, outputs.data, outputs.size);
    }
    return STATUS_OK;
}

/* Finds the late successes that the retry keeps. `from` repeats them only with the items that have succeeded, or if the
 * item has failed elsewhere. */
static enum status find_late_steps(const struct planning *p, const struct id *item, struct late_steps *late)
{
    const struct resume_request *request = p->plans->request;
    if (request->from_count > 0 && (request->all_items || p->from_count == 0))
        return STATUS_OK;
    for (uint32_t i = 0; i < p->plans->jobs.count; i++)
        TRY(or_absent(read_late_step(p, item, i, late)));

    if (p->from_count > 0 && late->has_other_gap) {
        buffer_deinit(&late->outputs);
        *late = (struct late_steps){.count = 0};
    }
    if (late->outputs.failed)
        return error_no_memory(p->err);

    uint32_t level = LEVEL_OWED_WORK;
    if (late->outputs.size > 0)
        TRY(state_get_feature_level(p->view, &level, p->err));
    if (level < LEVEL_OWED_WORK)
        return error_set(p->err, STATUS_CONFLICT,
                         "a lost item has succeeded after all; until all nodes are upgraded, retry it by its own id");
    return STATUS_OK;
}

static bool is_marked(const struct planning *p, uint64_t serial)
{
    for (uint32_t i = 0; i < p->marked_count; i++)
        if (p->marked[i] == serial)
            return true;
    return false;
}

/* Makes the request for one item: it marks only the steps that the item lacks. */
static enum status make_request(const struct planning *p, const struct id *item, const struct late_steps *late,
                                struct resume_mark *marks, struct resume_request *ret)
{
    *ret = (struct resume_request){.from = p->from,
                                   .from_count = late->count > 0 ? 0 : p->from_count,
                                   .marks = marks,
                                   .repeat = p->plans->request->repeat};
    for (uint32_t i = 0; i < p->plans->jobs.count; i++)
        if (late->is_late[i] && !is_marked(p, p->plans->jobs.serials[i]))
            marks[ret->mark_count++] = (struct resume_mark){.serial = p->plans->jobs.serials[i]};

    for (uint32_t i = 0; i < p->marked_count && ret->mark_count < ITEM_JOBS_MAX; i++) {
        struct step_row step;
        const enum status status = state_get_step(p->view, item, p->marked[i], &step, p->err);
        TRY(or_absent(status));
        if (!status && step_lacks_work(&step))
            marks[ret->mark_count++] = (struct resume_mark){.serial = p->marked[i]};
    }
    return mark_moved_steps(p, item, marks, &ret->mark_count);
}

static void add_to_sums(struct planning *p, const struct resume_plan *plan, const struct late_steps *late)
{
    struct item_plans *plans = p->plans;
    for (uint32_t i = 0; i < plans->jobs.count; i++) {
        const struct resume_step *step = resume_plan_find(plan, plans->jobs.serials[i]);
        if (step == NULL || step->action == RESUME_KEEP)
            continue;

        if (!step->is_completing)
            p->followed |= UINT32_C(1) << i;

        struct resume_step *sum = &plans->sums[i];
        sum->item_count++;
        sum->late_count += late->is_late[i];
        sum->is_lost |= step->is_lost;
        sum->is_changed |= step->is_changed;
        sum->is_overtaken |= step->is_overtaken;
        sum->has_newer_result |= step->has_newer_result;
    }
}

/* Appends the plan, without its steps if they are those of the item before it. So the plans of all items fit one entry.
 */
static void encode_plan(struct planning *p, const struct round *item, const struct resume_plan *plan)
{
    struct buffer *out = p->plans->out;
    const size_t at = out->size + RESUME_PLAN_HEAD_SIZE;
    resume_plan_encode(item, plan, out);
    if (out->failed || !p->may_abridge)
        return;

    const size_t size = out->size - at;
    if (size == p->steps_size && memcmp(out->data + at, out->data + p->steps_at, size) == 0) {
        store_le32(out->data + at - sizeof(uint32_t), 0);
        out->size = at;
    } else {
        p->steps_at = at;
        p->steps_size = size;
    }
}

static enum status plan_steps(struct planning *p, const struct id *id, const struct late_steps *late)
{
    struct resume_mark marks[ITEM_JOBS_MAX];
    struct resume_request request;
    TRY(make_request(p, id, late, marks, &request));
    if (p->plans->request->from_count > 0 && request.from_count + request.mark_count == 0)
        return STATUS_OK;

    struct round item = {.id = *id};
    struct resume_plan plan;
    TRY(state_get_round(p->view, id, &item.row, p->err));
    TRY(resume_plan_init_part(&plan, p->view, &item, &request, p->planned < LATER_SEARCHES_MAX, p->err));
    p->planned++;
    encode_plan(p, &item, &plan);
    buffer_append(p->plans->outputs, late->outputs.data, late->outputs.size);
    add_to_sums(p, &plan, late);
    resume_plan_deinit(&plan);

    const enum status failed = p->plans->out->failed ? p->plans->out->failed : p->plans->outputs->failed;
    return failed ? error_set(p->err, failed, "the plans of the items do not fit; retry single items") : STATUS_OK;
}

static enum status plan_item(struct planning *p, const struct id *id)
{
    struct late_steps late = {.outputs = {.limit = ENTRY_SIZE_MAX}};
    enum status status = find_late_steps(p, id, &late);
    if (!status)
        status = plan_steps(p, id, &late);
    buffer_deinit(&late.outputs);
    return status;
}

/* Plans the item if the request concerns it. An item that cannot be repeated stops only a request for all items. */
static enum status consider_item(struct planning *p, const struct item_row *item)
{
    if (item->is_left_out)
        return STATUS_OK; /* Only a retry of its own round takes it back. */

    const bool takes_all = p->from_count > 0 && p->plans->request->all_items;
    const bool lacks_work = item->status != RUN_SUCCESS && item->status != RUN_RUNNING;
    const bool may_lack_work = item->status == RUN_RUNNING || p->plans->has_added_job;
    if (!takes_all && !lacks_work && !(may_lack_work && p->from_count == 0))
        return STATUS_OK;

    const enum status status = plan_item(p, &item->round);
    if (status != STATUS_CONFLICT || takes_all)
        return status;
    if (lacks_work && p->plans->left_out->code == STATUS_OK)
        *p->plans->left_out = *p->err;
    return STATUS_OK;
}

/* Whether a check needs no further item: none can add a job to the plan, or make the plans too large. */
static bool has_verdict(const struct planning *p, int64_t item_count)
{
    const struct item_plans *plans = p->plans;
    const size_t plan_size = RESUME_PLAN_HEAD_SIZE + (size_t)plans->jobs.count * RESUME_ITEM_SIZE;
    const bool has_space = plans->out->size + (size_t)item_count * plan_size < plans->out->limit;
    const bool has_all_jobs = (plans->unfinished & ~p->followed) == 0;
    return plans->request->only_checks && has_all_jobs && has_space;
}

enum status item_plans_make(struct item_plans *plans, struct state_view *view, struct error *err)
{
    struct planning p = {.plans = plans, .view = view, .err = err};
    TRY(read_request(&p));
    if (plans->request->from_count > 0 && p.from_count + p.marked_count == 0)
        return STATUS_OK;

    uint32_t level = 0;
    TRY(state_get_feature_level(view, &level, err));
    p.may_abridge = level >= LEVEL_OWED_WORK;

    struct fan_out_row fan_out;
    TRY(row_get(view, KEY(&fan_outs_table, plans->parent, plans->jobs.serials[0]), &fan_out, err));
    if (fan_out.rest.list_size > 0)
        return error_set(err, STATUS_CONFLICT, "the round is still creating its items; try again in a moment");

    struct rows rows = rows_of(view, KEY(&items_table, plans->parent, plans->jobs.serials[0]), err);
    struct item_row item;
    enum status status = STATUS_OK;
    int64_t count = 0;
    for (; !status && rows_next_key(&rows); count++)
        if (!has_verdict(&p, fan_out.total - count) && rows_decode(&rows, &item))
            status = consider_item(&p, &item);
    TRY(rows_end(&rows, status));

    /* The steps that gather could never have the whole list again. */
    if (count < fan_out.total && (p.planned > 0 || p.from_count > 0))
        return error_set(err, STATUS_CONFLICT,
                         "retention has deleted items of this round; repeat the job that lists them, or single items");
    if (p.planned == 0 && p.from_count > 0 && plans->left_out->code == STATUS_OK)
        (void)error_set(plans->left_out, STATUS_CONFLICT,
                        "no item has ended without a success; to repeat all items, use all_items (--all)");
    return STATUS_OK;
}
