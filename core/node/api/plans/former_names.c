/* Finds the jobs of a source by their former names, so that a reverted rename is a rename. The absences with one job id
 * are the names of one job. If that job is gone, the job that a deployment creates in its place inherits them. */
#include <stdlib.h>
#include <string.h>

#include "node/api/plans/renames.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/tables.h"

struct search {
    struct plan *plan;
    struct state_view *view;
    struct error *err;
    struct map claims; /* the present name of a job: its claim, which the map owns */
};

/* An item has a former name of a job. It gets that job unless another item keeps the job under its present name. */
struct claim {
    struct plan_item *item;
    struct bearer displaced; /* has the item's name */
    bool has_all_files, is_granted;
    char present[JOB_NAME_TEXT_SIZE];
};

/* False: the item has no space for it. */
static bool add_former_name(struct plan *plan, struct plan_item *item, const char *name)
{
    struct buffer *names = &item->former_names;
    if (texts_count(buffer_bytes(names)) == SOURCE_FORMER_NAMES_MAX)
        return false;

    texts_add(names, name);
    if (names->failed)
        plan_stop(plan, STATUS_NO_MEMORY, "out of memory");
    return true;
}

static enum status has_stored_job(const struct search *s, const struct plan_item *item, bool *ret)
{
    struct bearer of_name, of_previous;
    TRY(plan_find_bearer(s->plan, item->name, s->view, &of_name, s->err));
    TRY(plan_find_bearer(s->plan, item->previous_name, s->view, &of_previous, s->err));
    *ret = of_name.exists || of_previous.exists;
    return STATUS_OK;
}

/* --- a previous_name may stay in its file for years, and another job may have that name by then --- */

static enum status read_absence(const struct plan *plan, const char *name, struct state_view *view,
                                struct source_absence *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&absences_table, source_hash(plan->source.source), MANAGED_JOB, name), ret, err);
}

enum status plan_judge_previous_name(struct plan *plan, struct plan_item *item, struct state_view *view,
                                     struct error *err)
{
    struct source_row other;
    struct source_absence former;
    TRY(row_get_or_zeros(view, KEY(&sources_table, MANAGED_JOB, item->previous_name), &other, err));
    TRY(read_absence(plan, item->previous_name, view, &former, err));
    if (other.source[0] == '\0') {
        /* This cluster may never have seen the rename, but it may see the revert. */
        if (former.reason == 0)
            (void)add_former_name(plan, item, item->previous_name); /* the first name always fits */
        return STATUS_OK;
    }

    struct bearer stored, of_previous;
    struct source_absence absent;
    TRY(plan_find_bearer(plan, item->name, view, &stored, err));
    TRY(plan_find_bearer(plan, item->previous_name, view, &of_previous, err));
    TRY(read_absence(plan, item->name, view, &absent, err));
    const struct id *job = stored.exists ? &stored.id : &absent.job;
    if (id_is_zero(job)) {
        if (of_previous.is_own)
            (void)add_former_name(plan, item, item->previous_name); /* even if the plan finds the rename outdated */
        return STATUS_OK;
    }

    const bool was_renamed = id_compare(&former.job, job) == 0;
    if (was_renamed || !of_previous.is_own)
        return plan_set_previous_name(plan, item, NULL, err);
    return STATUS_OK;
}

/* --- a job that is gone --- */

/* The item with the job's last name comes first, because an unrelated job may have one of its former names. */
static enum status find_heir(const struct search *s, const struct plan_absence *names, uint32_t count,
                             struct plan_item **ret)
{
    for (uint32_t i = 0; i < count; i++) {
        const bool is_last = names[i].reason != ABSENCE_RENAMED;
        struct plan_item *item = plan_find_named(s->plan, PLAN_JOB, names[i].name);
        if (item == NULL || names[i].reason == ABSENCE_TAKEN)
            continue;

        bool is_stored = false;
        TRY(has_stored_job(s, item, &is_stored));
        const bool is_better = is_last || (*ret == NULL && names[i].is_pruned);
        if (is_better && !is_stored)
            *ret = item;
    }
    return STATUS_OK;
}

static enum status pass_names_on(const struct search *s, struct plan_absence *names, uint32_t count)
{
    struct plan_item *heir = NULL;
    TRY(find_heir(s, names, count, &heir));

    bool may_return = false;
    for (uint32_t i = 0; i < count; i++)
        may_return |= names[i].reason != ABSENCE_RENAMED;

    for (struct plan_absence *one = names; one < names + count; one++) {
        const bool is_inherited = one->reason == ABSENCE_RENAMED || one->reason == ABSENCE_DELETED;
        const bool is_other_name = heir != NULL && strcmp(heir->name, one->name) != 0;
        one->heir = heir;
        if (is_inherited && is_other_name)
            one->is_former_name = add_former_name(s->plan, heir, one->name);
        else
            one->is_former_name = one->reason == ABSENCE_RENAMED && may_return;
    }
    return STATUS_OK;
}

/* --- a job that has another name --- */

/* NOT_FOUND: the job is deleted, or belongs to another source. */
static enum status find_present_name(const struct search *s, const struct id *job, char ret[JOB_NAME_TEXT_SIZE])
{
    struct job_row row;
    TRY(state_get_job(s->view, job, &row, s->err));
    if (!resource_name_read(document_member_text(row.document, "name"), ret))
        return STATUS_NOT_FOUND;

    struct bearer bearer;
    TRY(plan_find_bearer(s->plan, ret, s->view, &bearer, s->err));
    return bearer.is_own ? STATUS_OK : STATUS_NOT_FOUND;
}

/* Another job has the former name. Only the text tells a revert from a commit that deletes the renamed job. */
static enum status is_reverted(const struct search *s, const struct plan_absence *former, struct claim *claim,
                               bool *ret)
{
    const struct plan *plan = s->plan;
    const bool may_delete = plan->prunes && scope_is_all(&plan->prune_tags) && !caller_is_jobs_file(plan_caller(plan));
    if (!may_delete || strcmp(claim->item->name, former->name) != 0)
        return STATUS_OK;

    TRY(plan_find_bearer(plan, former->name, s->view, &claim->displaced, s->err));
    if (!claim->displaced.is_own || claim->displaced.fingerprint == former->fingerprint)
        return STATUS_OK;
    return plan_has_fingerprint(plan, claim->item, former->fingerprint, &former->job, s->view, ret, s->err);
}

static struct claim *claim_of(const struct search *s, const char *present)
{
    return map_get(&s->claims, present, strlen(present));
}

static enum status add_claim(struct search *s, const struct plan_absence *former, const char *present)
{
    struct claim claim = {.item = plan_find_named(s->plan, PLAN_JOB, former->name),
                          .has_all_files = former->is_pruned || former->is_by_hand};
    const bool is_claimed = claim_of(s, present) != NULL || plan_find_renamed(s->plan, present) != NULL;
    const bool has_item = claim.item != NULL && claim.item->action != ACTION_REFUSE;
    if (!has_item || is_claimed)
        return STATUS_OK;

    /* An item's own name counts before its previous_name, so no item has two claims. */
    if (strcmp(claim.item->name, former->name) != 0) {
        struct source_absence of_name;
        TRY(read_absence(s->plan, claim.item->name, s->view, &of_name, s->err));
        if (of_name.reason == ABSENCE_RENAMED)
            return STATUS_OK;
    }

    bool is_stored = false, reverts = false;
    TRY(has_stored_job(s, claim.item, &is_stored));
    if (is_stored)
        TRY(is_reverted(s, former, &claim, &reverts));
    if (is_stored && !reverts)
        return STATUS_OK;

    struct claim *kept = malloc(sizeof *kept);
    if (kept == NULL)
        return error_no_memory(s->err);
    *kept = claim;
    memcpy(kept->present, present, strlen(present) + 1);
    if (map_put(&s->claims, kept->present, strlen(present), kept, NULL) == STATUS_OK)
        return STATUS_OK;
    free(kept);
    return error_no_memory(s->err);
}

static enum status follow_job(struct search *s, struct plan_absence *names, uint32_t count)
{
    char present[JOB_NAME_TEXT_SIZE];
    const enum status status = find_present_name(s, &names->job, present);
    if (status == STATUS_NOT_FOUND)
        return pass_names_on(s, names, count);
    TRY(status);

    for (struct plan_absence *one = names; one < names + count; one++) {
        one->is_former_name = one->reason == ABSENCE_RENAMED;
        if (one->is_former_name)
            TRY(add_claim(s, one, present));
    }
    return STATUS_OK;
}

/* The job that has the item's name is renamed, too, or is pruned first. A job with dependents cannot be pruned first.
 */
static enum status free_name(const struct search *s, const struct claim *claim, bool *ret)
{
    const char *name = claim->item->name;
    *ret = !claim->displaced.exists || claim_of(s, name) != NULL || plan_find_renamed(s->plan, name) != NULL;
    if (*ret)
        return STATUS_OK;

    struct job_row row;
    uint32_t children = 0;
    TRY(state_get_job(s->view, &claim->displaced.id, &row, s->err));
    TRY(rows_count(s->view, KEY(&children_table, row.serial), 1, &children, s->err));
    if (children == 0)
        TRY(rows_count(s->view, KEY(&awaiting_jobs_table, row.serial), 1, &children, s->err));
    if (children > 0)
        return STATUS_OK;

    struct plan_item *deletion = plan_add(s->plan, PLAN_JOB, name);
    if (deletion == NULL)
        return error_no_memory(s->err);
    deletion->frees_name = true;
    *ret = true;
    return STATUS_OK;
}

/* An item that gets another job leaves the job of its own name to the next claim. */
static enum status grant_chain(const struct search *s, struct claim *claim)
{
    for (; claim != NULL && !claim->is_granted; claim = claim_of(s, claim->item->name)) {
        if (!claim->has_all_files) {
            warnings_add_about(&claim->item->warnings, "possible_rename", "", SUBJECT("job", claim->present),
                               "the job \"%s\" had this name, and keeps running; to rename it back, use --prune",
                               claim->present);
            return STATUS_OK;
        }

        TRY(free_name(s, claim, &claim->is_granted));
        if (!claim->is_granted)
            return STATUS_OK;
        TRY(plan_set_previous_name(s->plan, claim->item, claim->present, s->err));
    }
    return STATUS_OK;
}

/* --- all jobs --- */

static int compare_absences(const void *a, const void *b)
{
    const struct plan_absence *x = a, *y = b;
    const int order = id_compare(&x->job, &y->job);
    return order != 0 ? order : strcmp(x->name, y->name);
}

static enum status follow_jobs(struct search *s, struct plan_absence *absences, uint32_t count)
{
    for (uint32_t first = 0, end = 0; first < count; first = end) {
        while (end < count && id_compare(&absences[end].job, &absences[first].job) == 0)
            end++;
        TRY(follow_job(s, absences + first, end - first));
    }

    uint32_t cursor = 0;
    for (struct claim *claim = map_next(&s->claims, &cursor); claim != NULL; claim = map_next(&s->claims, &cursor)) {
        if (plan_find(s->plan, PLAN_JOB, claim->present) == NULL)
            TRY(grant_chain(s, claim));
    }
    return STATUS_OK;
}

enum status plan_follow_former_names(struct plan *plan, struct plan_absence *absences, uint32_t count,
                                     struct state_view *view, struct error *err)
{
    if (count == 0)
        return STATUS_OK;
    qsort(absences, count, sizeof *absences, compare_absences);

    struct search s = {.plan = plan, .view = view, .err = err};
    map_init(&s.claims);
    const enum status status = follow_jobs(&s, absences, count);

    uint32_t cursor = 0;
    for (void *claim = map_next(&s.claims, &cursor); claim != NULL; claim = map_next(&s.claims, &cursor))
        free(claim);
    map_deinit(&s.claims);
    return status;
}
