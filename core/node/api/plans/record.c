/* Compares the documents of a plan with the record of its source (state/sources/record.h), before the checks. It finds
 * jobs by their former names, and lists the absences that the files do not have any more. Thread pool. */
#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "node/api/plans/plan.h"
#include "state/jobs/selection.h"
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

/* The item of a file with this name or previous_name; NULL: none. */
static struct plan_item *find_item(const struct plan *plan, enum plan_kind kind, const char *name)
{
    struct plan_item *item = plan_find(plan, kind, name);
    if (item != NULL || kind != PLAN_JOB)
        return item;
    return map_get(&plan->previous_names, name, strlen(name));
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

/* --- former names --- */

static void forget_previous_name(struct plan *plan, struct plan_item *item)
{
    if (item->previous_name != NULL)
        (void)map_remove(&plan->previous_names, item->previous_name, strlen(item->previous_name));
    free(item->previous_name);
    item->previous_name = NULL;
}

/* A previous_name may stay in its file for years. Another source may use that name by then. */
static enum status drop_outdated_name(struct plan *plan, struct plan_item *item, struct state_view *view,
                                      struct error *err)
{
    struct source_row other;
    TRY(row_get_or_zeros(view, KEY(&sources_table, MANAGED_JOB, item->previous_name), &other, err));
    if (other.source[0] == '\0' || strcmp(other.source, plan->source.source) == 0)
        return STATUS_OK;

    struct source_absence absence;
    enum status status = row_find(view, KEY(&names_table, item->name), err);
    if (status == STATUS_NOT_FOUND)
        status = state_get_absence(view, plan->source.source, MANAGED_JOB, item->name, &absence, err);
    if (status == STATUS_OK)
        forget_previous_name(plan, item);
    return or_absent(status);
}

static enum status has_stored_job(const struct plan_item *item, struct state_view *view, bool *ret, struct error *err)
{
    TRY(row_exists(view, KEY(&names_table, item->name), ret, err));
    if (*ret || item->previous_name == NULL)
        return STATUS_OK;
    return row_exists(view, KEY(&names_table, item->previous_name), ret, err);
}

/* NOT_FOUND: the source does not have the job any more. */
static enum status find_present_name(const struct plan *plan, const struct id *job, struct state_view *view,
                                     char ret[JOB_NAME_TEXT_SIZE], struct error *err)
{
    struct job_row row;
    TRY(state_get_job(view, job, &row, err));
    if (!resource_name_read(document_member_text(row.document, "name"), ret))
        return STATUS_NOT_FOUND;

    struct source_row source;
    TRY(row_get(view, KEY(&sources_table, MANAGED_JOB, ret), &source, err));
    const bool is_own =
        strcmp(source.source, plan->source.source) == 0 && scope_has_job(view, row.serial, &plan_caller(plan)->scope);
    return is_own ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status follow_former_name(struct plan *plan, const char *former, const struct source_absence *absence,
                                      struct state_view *view, struct error *err)
{
    char present[JOB_NAME_TEXT_SIZE];
    const enum status status = find_present_name(plan, &absence->job, view, present, err);
    if (status == STATUS_NOT_FOUND)
        return add_settled(plan, PLAN_JOB, former, "", err);
    TRY(status);

    struct plan_item *item = find_item(plan, PLAN_JOB, former);
    if (item == NULL || find_item(plan, PLAN_JOB, present) != NULL)
        return STATUS_OK;
    bool is_stored = false;
    TRY(has_stored_job(item, view, &is_stored, err));
    if (is_stored)
        return STATUS_OK;

    /* A plan that does not prune may lack the file that has the job under its present name. */
    const bool has_all_files = plan->prunes && scope_has_absence(&plan->prune_tags, MANAGED_JOB, former, absence);
    if (!has_all_files && absence->by_source[0] != '\0') {
        warnings_add_about(&item->warnings, "possible_rename", "", SUBJECT("job", present),
                           "the job \"%s\" had this name, and keeps running; to rename it back, use --prune", present);
        return STATUS_OK;
    }

    forget_previous_name(plan, item);
    item->previous_name = strdup(present);
    if (item->previous_name == NULL)
        return error_no_memory(err);
    if (map_put(&plan->previous_names, item->previous_name, strlen(present), item, NULL) != STATUS_OK)
        return error_no_memory(err);
    return STATUS_OK;
}

/* --- absences --- */

static enum status judge_absence(struct plan *plan, enum plan_kind kind, const char *name,
                                 const struct source_absence *absence, struct state_view *view, struct error *err)
{
    if (absence->reason == ABSENCE_RENAMED)
        return follow_former_name(plan, name, absence, view, err);

    struct plan_item *item = find_item(plan, kind, name);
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
    const bool is_pruned =
        plan->prunes && scope_has_absence(&plan->prune_tags, plan_kinds[kind].managed, name, absence);
    return is_retired || is_pruned ? add_settled(plan, kind, name, "", err) : STATUS_OK;
}

static enum status judge_absences(struct plan *plan, enum plan_kind kind, struct state_view *view, struct error *err)
{
    const unsigned managed = plan_kinds[kind].managed;
    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    struct rows rows = rows_of(view, KEY(&absences_table, source_hash(plan->source.source), managed), err);
    rows.kept = &kept;

    enum status status = STATUS_OK;
    for (struct source_absence absence; status == STATUS_OK && rows_next(&rows, &absence);) {
        char name[JOB_NAME_TEXT_SIZE];
        const bool is_own = resource_name_read(key_value(&rows.key, 2), name) &&
                            strcmp(absence.source, plan->source.source) == 0 &&
                            scope_has_absence(&plan_caller(plan)->scope, managed, name, &absence);
        if (is_own)
            status = judge_absence(plan, kind, name, &absence, view, err);
    }
    return rows_end(&rows, status);
}

enum status plan_read_record(struct plan *plan, struct state_view *view, struct error *err)
{
    TRY(read_head(plan, view, err));

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->items[i]->previous_name != NULL)
            TRY(drop_outdated_name(plan, plan->items[i], view, err));
    }
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT; kind++)
        TRY(judge_absences(plan, kind, view, err));
    return STATUS_OK;
}
