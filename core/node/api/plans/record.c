/* Compares the documents of a plan with the record of its source (state/sources/record.h), before the checks. It lists
 * the absences that the files have dropped. Thread pool. */
#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "node/api/plans/renames.h"
#include "state/tables.h"

static enum status read_head(struct plan *plan, struct state_view *view, struct error *err)
{
    struct source_head head;
    TRY(row_get_or_zeros(view, KEY(&source_heads_table, plan->source.writer, plan->source.source), &head, err));
    plan->has_pruned = head.prunes != 0;
    plan->is_deployed_by_editor = head.at_ms != 0 && !head.is_administrator;
    if (strcmp(head.revision, plan->source.revision) == 0)
        return STATUS_OK;

    const uint64_t revision = source_hash(plan->source.revision);
    for (size_t at = 0; at + sizeof revision <= head.earlier.size; at += sizeof revision)
        plan->is_older |= load_le64((const uint8_t *)head.earlier.data + at) == revision;
    return STATUS_OK;
}

bool scope_has_absence(const struct scope *scope, unsigned kind, const char *name, const struct source_absence *absence)
{
    if (scope_is_all(scope))
        return true;
    auto_json cJSON *tags = cJSON_ParseWithLength(absence->tags.data, absence->tags.size);
    return scope_matches(scope, kind == MANAGED_JOB ? name : "", tags);
}

static enum status add_settled(struct plan *plan, enum plan_kind kind, const char *name, const char *new_name,
                               struct error *err)
{
    if (!ARRAY_RESERVE(&plan->settled, &plan->settled_capacity, plan->settled_count + 1))
        return error_no_memory(err);

    struct plan_settled *settled = &plan->settled[plan->settled_count++];
    *settled = (struct plan_settled){.kind = plan_kinds[kind].managed, .new_name = new_name};
    memcpy(settled->name, name, strlen(name) + 1);
    return STATUS_OK;
}

/* --- absences --- */

struct absences {
    struct plan_absence *items;
    uint32_t count, capacity;
};

static enum status list_absences(const struct plan *plan, unsigned kind, struct state_view *view, struct absences *out,
                                 struct error *err)
{
    struct rows rows = rows_of(view, KEY(&absences_table, source_hash(plan->source.source), kind), err);
    for (struct source_absence row; rows_next(&rows, &row);) {
        struct plan_absence absence = {.reason = (enum absence_reason)row.reason,
                                       .job = row.job,
                                       .fingerprint = row.fingerprint,
                                       .times = row.times,
                                       .is_by_hand = row.by_source[0] == '\0'};
        const bool is_own = resource_name_read(key_value(&rows.key, 2), absence.name) &&
                            strcmp(row.source, plan->source.source) == 0 &&
                            scope_has_absence(&plan_caller(plan)->scope, kind, absence.name, &row);
        if (!is_own)
            continue;

        absence.is_pruned = plan->prunes && scope_has_absence(&plan->prune_tags, kind, absence.name, &row);
        if (!ARRAY_RESERVE(&out->items, &out->capacity, out->count + 1))
            return rows_end(&rows, error_no_memory(err));
        out->items[out->count++] = absence;
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status judge_absence(struct plan *plan, enum plan_kind kind, const struct plan_absence *absence,
                                 struct error *err)
{
    const char *name = absence->name;
    if (absence->is_former_name)
        return STATUS_OK;

    /* The write of an item may turn its names into former names of another job, which must stay. */
    struct plan_item *item = plan_find_named(plan, kind, name);
    if (absence->reason == ABSENCE_RENAMED && item != NULL)
        return STATUS_OK;
    if (absence->reason == ABSENCE_RENAMED)
        return add_settled(plan, kind, name, "", err);

    if (item == NULL)
        item = absence->heir;
    const bool has_same_name = item != NULL && strcmp(item->name, name) == 0;
    if (item != NULL && absence->reason == ABSENCE_FINISHED) {
        item->finished_times = absence->times;
        return has_same_name ? STATUS_OK : add_settled(plan, kind, name, item->name, err);
    }
    if (has_same_name) {
        item->deployed_fingerprint = absence->fingerprint;
        return STATUS_OK;
    }

    /* The users of a source that never prunes remove a document from its file, and delete it by hand. */
    const bool is_retired = absence->reason == ABSENCE_DELETED && !plan->has_pruned;
    if (!is_retired && !absence->is_pruned)
        return STATUS_OK;
    return add_settled(plan, kind, name, "", err);
}

static enum status judge_absences(struct plan *plan, enum plan_kind kind, struct state_view *view, struct error *err)
{
    struct absences absences = {.items = NULL};
    enum status status = list_absences(plan, plan_kinds[kind].managed, view, &absences, err);
    if (status == STATUS_OK && kind == PLAN_JOB)
        status = plan_follow_former_names(plan, absences.items, absences.count, view, err);

    for (uint32_t i = 0; i < absences.count && status == STATUS_OK; i++)
        status = judge_absence(plan, kind, &absences.items[i], err);
    free(absences.items);
    return status;
}

enum status plan_read_record(struct plan *plan, struct state_view *view, struct error *err)
{
    TRY(read_head(plan, view, err));

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->items[i]->previous_name != NULL)
            TRY(plan_judge_previous_name(plan, plan->items[i], view, err));
    }
    TRY(plan_resolve_reused_names(plan, view, err));

    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT; kind++)
        TRY(judge_absences(plan, kind, view, err));
    return STATUS_OK;
}
