/* What only the whole plan shows. */
#include <stdlib.h>
#include <string.h>

#include "node/api/plans/plan.h"
#include "model/dependencies.h"
#include "model/each/shapes.h"
#include "state/draft.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

enum { NEIGHBOURS_MAX = 64 }; /* of one job, among which a renamed one is sought */

/* --- renamed jobs: another name makes a new job, and in a pipeline the old one would run beside it --- */

uint64_t plan_hash_work(struct bytes document)
{
    const struct bytes config = document_member(document, "config"), schedule = document_member(document, "schedule");
    return hash64(hash64(0, config.data, config.size), schedule.data, schedule.size);
}

/* `known`: a parent or child of the new job that the state has. `table` leads from it to the candidates. */
static enum status warn_of_twin(struct plan *plan, struct plan_item *added, const char *known,
                                const struct row_table *table, struct state_view *view, struct error *err)
{
    struct link_list links = {.items = NULL};
    struct job_spec spec;
    struct job_row row;
    struct id id;
    const bool takes_any = table == &children_table && plan_find(plan, PLAN_JOB, known) != NULL;
    enum status status =
        strlen(known) <= JOB_NAME_MAX ? state_find_job(view, known, strlen(known), &id, err) : STATUS_NOT_FOUND;
    if (status == STATUS_OK && (status = state_get_job(view, &id, &row, err)) == STATUS_OK)
        status = list_links(view, table, row.serial, NEIGHBOURS_MAX, &links, err);
    for (uint32_t i = 0; status == STATUS_OK && i < links.count; i++) {
        if (!scope_has_job(view, links.items[i].serial, &plan_caller(plan)->scope) ||
            (status = state_get_spec(view, links.items[i].serial, &spec, err)) || !spec.enabled ||
            spec.rules.depends_count != added->node->parent_count || plan->set.has_job(&plan->set, spec.name) ||
            (status = state_get_job(view, &spec.id, &row, err)))
            continue;
        if (!takes_any && (plan->set.is_blind || plan_hash_work(row.document) != added->work))
            continue;
        warnings_add_about(
            &added->warnings, "possible_rename", "", SUBJECT("job", spec.name),
            "job \"%s\" is in no file, and keeps running beside this new job. If you have renamed it, %s%s", spec.name,
            plan->applies ? "run: chronosctl job delete " : "add previous_name: ", spec.name);
        break;
    }
    free(links.items);
    return or_absent(status);
}

static enum status warn_of_renames(struct plan *plan, struct plan_item *item, struct state_view *view,
                                   struct error *err)
{
    enum status status = STATUS_OK;
    if (item->node == NULL || item->node->parent_count == 0 || item->text.size == 0)
        return STATUS_OK;
    if (item->action == ACTION_CREATE)
        return warn_of_twin(plan, item, item->node->parents[0]->name, &children_table, view, err);
    for (uint32_t i = 0; item->action == ACTION_UPDATE && i < item->node->parent_count && status == STATUS_OK; i++) {
        struct plan_item *parent = plan_find(plan, PLAN_JOB, item->node->parents[i]->name);
        if (parent != NULL && parent->action == ACTION_CREATE && parent->node->parent_count == 0)
            status = warn_of_twin(plan, parent, item->name, &parents_table, view, err);
    }
    return status;
}

/* --- locks: the check that reads all jobs --- */

static enum status check_lock_unused(struct plan *plan, struct plan_item *item, struct state_view *view,
                                     struct error *err)
{
    const struct state *real = view->state;
    struct resource_row row;
    enum status status = state_get_resource(view, RESOURCE_LOCK, item->name, &row, err);
    if (status || document_member(row.document, "tags").size == 0)
        return or_absent(status);
    view->state = draft_over(plan->draft, real);
    status = resource_check_unused(view, RESOURCE_LOCK, item->name, &plan_caller(plan)->scope, err);
    view->state = real;
    if (status == STATUS_CONFLICT)
        plan_refuse(plan, item, err);
    return status == STATUS_CONFLICT ? STATUS_OK : status;
}

/* --- tags: a resource and its jobs may get them in one plan --- */

static enum status check_users(struct plan *plan, struct plan_item *item, struct state_view *view, struct error *err)
{
    const struct resource_type *type = plan->types[item->kind];
    const struct state *real = view->state;
    struct resource resource;
    view->state = draft_over(plan->draft, real);
    enum status status = type->get(view, item->name, &resource, err);
    if (status == STATUS_OK)
        status = resource_check_users(type, view, item->name, resource.row.document, &plan_caller(plan)->scope, err);
    view->state = real;

    if (status != STATUS_CONFLICT)
        return or_absent(status);
    plan_refuse(plan, item, err);
    return STATUS_OK;
}

/* --- fan-outs: only the shape after the whole plan counts --- */

/* Refuses the job that breaks a rule if the plan has that job, and otherwise the item whose change has found it. */
static enum status check_fan_outs_of(struct plan *plan, struct plan_item *item, struct fan_out_check *check,
                                     struct state_view *view, struct error *err)
{
    struct job_row row;
    struct id id;
    TRY(state_find_job(view, item->name, strlen(item->name), &id, err));
    TRY(state_get_job(view, &id, &row, err));
    const enum status status = fan_out_check_job(check, row.serial);
    if (status != STATUS_INVALID || check->refused == 0)
        return status;

    struct error refusal = *err;
    struct job_spec spec;
    TRY(state_get_spec(view, check->refused, &spec, err));
    struct plan_item *own = plan_find(plan, PLAN_JOB, spec.name);
    if (own == NULL)
        refusal.field[0] = '\0';
    plan_refuse(plan, own != NULL ? own : item, &refusal);
    return STATUS_OK;
}

/* The draft lacks the changes of refused items, so it would show faults that their correction removes. */
static enum status check_fan_outs(struct plan *plan, struct state_view *view, struct error *err)
{
    for (uint32_t i = 0; i < plan->count; i++)
        if (plan->items[i]->action == ACTION_REFUSE)
            return STATUS_OK;

    const struct state *real = view->state;
    struct fan_out_check check;
    enum status status = STATUS_OK;
    view->state = draft_over(plan->draft, real);
    fan_out_check_init(&check, view, &plan_caller(plan)->scope, err);
    for (uint32_t i = 0; i < plan->count && status == STATUS_OK; i++) {
        struct plan_item *item = plan->items[i];
        const bool is_written = item->action == ACTION_UPDATE || (item->action == ACTION_CREATE && item->is_linked);
        if (item->kind == PLAN_JOB && is_written)
            status = or_absent(check_fan_outs_of(plan, item, &check, view, err));
    }
    fan_out_check_deinit(&check);
    view->state = real;
    return status;
}

/* --- a saved plan --- */

static int compare_stamps(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* The changes that an earlier try has made are no changes any more, so the same request finishes the rest. */
static void refuse_unplanned(struct plan *plan)
{
    uint32_t count = 0;
    if (plan->stamp_count > 0)
        qsort(plan->stamps, plan->stamp_count, sizeof *plan->stamps, compare_stamps);
    for (uint32_t i = 0; i < plan->count; i++) {
        const uint64_t stamp = plan_stamp(plan->items[i]);
        struct error err;
        if (!plan_item_is_change(plan->items[i]) ||
            (plan->stamp_count > 0 &&
             bsearch(&stamp, plan->stamps, plan->stamp_count, sizeof stamp, compare_stamps) != NULL))
            continue;
        (void)error_set(&err, STATUS_CONFLICT, "has changed since the plan was made%s",
                        plan->items[i]->has_other_secret
                            ? ", or has another secret; only the plan of an editor's token compares secrets"
                            : "");
        plan_refuse(plan, plan->items[i], &err);
        count++;
    }
    if (count > 0 && plan->applies)
        plan_stop(plan, STATUS_VERSION_MISMATCH, "nothing was changed, because the plan is outdated; make a new one");
}

enum status plan_review(struct plan *plan, struct state_view *view, struct error *err)
{
    enum status status = check_fan_outs(plan, view, err);
    for (uint32_t i = 0; i < plan->count && status == STATUS_OK; i++) {
        struct plan_item *item = plan->items[i];
        if (item->kind == PLAN_LOCK && item->action == ACTION_DELETE)
            status = check_lock_unused(plan, item, view, err);
        else if (item->gets_tags && plan_item_is_change(item))
            status = check_users(plan, item, view, err);
        else if (plan->on_conflict == CONFLICT_REPLACE && !plan->allows_past) /* a restore renames nothing */
            status = warn_of_renames(plan, item, view, err);
    }
    if (status == STATUS_OK && !plan->allows_past)
        status = plan_warn_of_slips(plan, view, err);
    if (status == STATUS_OK)
        status = plan_warn_of_last_notifiers(plan, view, err);
    if (plan->has_stamps)
        refuse_unplanned(plan);
    for (uint32_t i = 0; i < plan->count; i++)
        plan->counts[plan->items[i]->action]++;
    return status ? status : plan_find_effects(plan, view, err);
}
