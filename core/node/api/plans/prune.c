/* Finds what a plan deletes: the documents of its source, or the jobs with its tags, that it does not have. */
#include <string.h>

#include "node/api/plans/plan.h"
#include "model/resource_scope.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

static bool is_kept(const struct plan *plan, enum plan_kind kind, const char *name)
{
    return plan_find_named(plan, kind, name) != NULL || (kind == PLAN_JOB && job_name_is_hidden(name));
}

static enum status add(struct plan *plan, enum plan_kind kind, const char *name, uint32_t first, struct error *err)
{
    if (plan->count - first == PLAN_DOCUMENTS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "a plan deletes at most %d documents", PLAN_DOCUMENTS_MAX);
    struct plan_item *item = plan_add(plan, kind, name);
    if (item == NULL)
        return error_no_memory(err);
    plan->prunes_resources |= kind != PLAN_JOB;
    if (kind != PLAN_JOB)
        return STATUS_OK;
    struct job_node *node = job_graph_define(&plan->graph, name, NULL);
    if (node == NULL)
        return error_no_memory(err);
    node->is_defined = false; /* its parents come from the state */
    item->node = node;
    item->is_linked = true;
    return STATUS_OK;
}

/* No file can have a watched job. */
static enum status is_chosen_job(struct plan *plan, struct state_view *view, const char *name, bool *ret,
                                 struct error *err)
{
    struct job_label label;
    struct job_row row;
    struct id id;
    enum status status = state_find_job(view, name, strlen(name), &id, err);
    if (status || (status = state_get_job(view, &id, &row, err)) || document_is_watched(row.document))
        return or_absent(status);
    job_label_of_document(row.document, &label);
    *ret = scope_matches(&plan->prune_tags, name, label.tags) &&
           scope_matches(&plan_caller(plan)->scope, name, label.tags);
    if (*ret && plan->has_record)
        status = plan_draft_leave_team(plan, name, label.tags, err);
    job_label_deinit(&label);
    return status;
}

/* Tags choose only jobs. Another scope may use the same name for its source. */
static enum status is_chosen_resource(const struct plan *plan, struct state_view *view, enum plan_kind kind,
                                      const char *name, bool *ret, struct error *err)
{
    const struct scope *scope = &plan_caller(plan)->scope;
    struct resource resource;
    if (!scope_is_all(&plan->prune_tags) || (kind == PLAN_TEAM && !scope_is_all(scope)))
        return STATUS_OK;
    const enum status status = resource_find(plan->types[kind], view, name, scope, &resource, err);
    if (status)
        return or_absent(status);
    cJSON *tags = document_member_parse(resource.row.document, "tags");
    *ret = scope_owns(scope, tags);
    cJSON_Delete(tags);
    return STATUS_OK;
}

/* `rows`: of sources_table or names_table. */
static enum status walk(struct plan *plan, enum plan_kind kind, struct rows *rows, uint32_t first)
{
    const bool has_source = rows->table == &sources_table;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(rows)) {
        const struct bytes key = key_value(&rows->key, has_source ? 1 : 0);
        char name[JOB_NAME_TEXT_SIZE];
        struct source_row row;
        bool is_chosen = false;
        if (!resource_name_read(key, name) || is_kept(plan, kind, name) ||
            (has_source && (!rows_decode(rows, &row) || strcmp(row.source, plan->source.source) != 0)))
            continue;
        status = kind == PLAN_JOB ? is_chosen_job(plan, rows->view, name, &is_chosen, rows->err)
                                  : is_chosen_resource(plan, rows->view, kind, name, &is_chosen, rows->err);
        if (status == STATUS_OK && is_chosen)
            status = add(plan, kind, name, first, rows->err);
    }
    return rows_end(rows, status);
}

enum status plan_add_pruned(struct plan *plan, struct state_view *view, struct error *err)
{
    const uint32_t first = plan->count;
    enum status status = STATUS_OK;
    if (plan->source.source[0] == '\0') {
        struct rows rows = rows_of(view, KEY(&names_table), err);
        return walk(plan, PLAN_JOB, &rows, first);
    }
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT && status == STATUS_OK; kind++) {
        if (kind == PLAN_TEAM && plan->names[PLAN_TEAM].count == 0) /* as in an export, which must not prune them */
            continue;
        struct rows rows = rows_of(view, KEY(&sources_table, plan_kinds[kind].managed), err);
        status = walk(plan, kind, &rows, first);
    }
    return status;
}
