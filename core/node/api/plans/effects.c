/* Asks the forecast what the changes of a plan will do. */
#include "node/forecast/effects.h"

#include "node/api/plans/plan.h"
#include "model/dependencies.h"

/* Beyond so many changes, an apply does not forecast new jobs that affect no other job. A plan still does. */
enum { APPLIED_EDITS_MAX = 1000 };

static enum status note_job(const struct plan_step *step, struct state_view *view, struct error *err)
{
    const struct plan_item *item = step->item;
    const struct plan_part *part = &step->part;
    struct forecast_job_edit edit = {.stored_name = item->action != ACTION_CREATE ? plan_stored_name(item) : NULL};
    struct job_spec spec;
    cJSON *parents = NULL;
    if (item->action != ACTION_DELETE) {
        const enum status status = job_spec_decode(item->stored.serial, buffer_bytes(&part->spec), &spec, err);
        if (status)
            return status;
        edit.spec = &spec;
        edit.document = buffer_bytes(&part->document);
        edit.depends_on = parents = part->depends.size > 0 ? depends_list(view, buffer_bytes(&part->depends)) : NULL;
    }
    const enum status status = forecast_edit_job(step->plan->edits, item->edit, &edit);
    cJSON_Delete(parents);
    return status ? error_no_memory(err) : STATUS_OK;
}

enum status plan_note_edit(const struct plan_step *step, struct state_view *view, struct error *err)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    if (step->is_passed || (plan->applies && plan->allows_past)) /* a restore brings back what was */
        return STATUS_OK;
    if (item->prepared != NULL && item->action == ACTION_CREATE && plan->edit_count >= APPLIED_EDITS_MAX) {
        plan->edits_left_out++;
        return STATUS_OK;
    }
    if (plan->edits == NULL && (plan->edits = forecast_edits_new()) == NULL)
        return error_no_memory(err);
    item->edit = ++plan->edit_count;
    if (item->kind == PLAN_JOB)
        return note_job(step, view, err);
    return forecast_edit_resource(
               plan->edits, item->edit, plan->types[item->kind]->kind, item->name,
               item->action != ACTION_DELETE ? buffer_bytes(&step->part.document) : (struct bytes){NULL, 0})
               ? error_no_memory(err)
               : STATUS_OK;
}

enum status plan_find_effects(struct plan *plan, struct state_view *view, struct error *err)
{
    const struct forecast_asker asker = {plan->now_ms, plan->zones, &plan_caller(plan)->scope};
    return plan->edits != NULL ? forecast_effects_find(plan->edits, view, &asker, err) : STATUS_OK;
}

uint32_t plan_count_warnings(const struct plan *plan, const struct plan_item *item)
{
    const struct forecast_effect *effects;
    if (item->restores)
        return 0;
    uint32_t count = item->warnings.count - item->warnings.advice_count;
    for (uint32_t left = item->edit != 0 ? forecast_effects_of(plan->edits, item->edit, &effects) : 0; left > 0; left--)
        count += effects[left - 1].is_warning;
    return count;
}
