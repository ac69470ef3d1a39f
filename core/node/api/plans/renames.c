/* Decides which stored job each document of a plan means, if one job takes the name that another gives up. Afterwards,
 * a previous_name that is also the name of an item stands for a rename that is still to do. Thread pool. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_members.h"
#include "node/api/jobs/jobs.h"
#include "node/api/plans/renames.h"
#include "node/views/versions.h"
#include "state/tables.h"

enum status plan_set_previous_name(struct plan *plan, struct plan_item *item, const char *name, struct error *err)
{
    if (item->previous_name != NULL)
        (void)map_remove(&plan->previous_names, item->previous_name, strlen(item->previous_name));
    free(item->previous_name);
    item->previous_name = NULL;
    if (name == NULL)
        return STATUS_OK;

    item->previous_name = strdup(name);
    if (item->previous_name == NULL)
        return error_no_memory(err);
    if (map_put(&plan->previous_names, item->previous_name, strlen(name), item, NULL) != STATUS_OK)
        return error_no_memory(err);
    return STATUS_OK;
}

enum status plan_find_bearer(const struct plan *plan, const char *name, struct state_view *view, struct bearer *ret,
                             struct error *err)
{
    *ret = (struct bearer){.exists = false};
    if (name == NULL || strlen(name) > JOB_NAME_MAX)
        return STATUS_OK;

    struct id id;
    struct job_row row;
    const enum status status = plan_find_job(plan, view, name, &id, &row, err);
    if (status)
        return or_absent(status);

    struct source_row source;
    TRY(row_get_or_zeros(view, KEY(&sources_table, MANAGED_JOB, name), &source, err));
    *ret = (struct bearer){.exists = true,
                           .is_own = plan->has_record && strcmp(source.source, plan->source.source) == 0,
                           .id = id,
                           .fingerprint = source.fingerprint};
    return STATUS_OK;
}

/* --- fingerprints --- */

static enum status shows_all(const struct plan *plan, const struct job_row *row, bool *ret, struct error *err)
{
    struct version version;
    TRY(version_read(plan->api->config.registry, job_reader(plan_caller(plan)), row, &version, err));
    *ret = json_equal(version.document, version.shown);
    version_deinit(&version);
    return STATUS_OK;
}

enum status plan_has_fingerprint(const struct plan *plan, const struct plan_item *item, int64_t fingerprint,
                                 const struct id *job, struct state_view *view, bool *ret, struct error *err)
{
    *ret = plan_fingerprint(item) == fingerprint;
    if (!*ret || !plan->set.is_blind)
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(view, job, &row, err));
    enum status status = shows_all(plan, &row, ret, err);

    struct rows rows = rows_of(view, KEY(&versions_table, row.serial), err);
    while (status == STATUS_OK && *ret && rows_next(&rows, &row))
        status = shows_all(plan, &row, ret, err);
    return rows_end(&rows, status);
}

/* --- a previous_name that another document has as its name --- */

static struct plan_item *find_reuser(const struct plan *plan, const struct plan_item *item)
{
    return item->previous_name != NULL ? plan_find(plan, PLAN_JOB, item->previous_name) : NULL;
}

static enum status is_rename_pending(const struct plan *plan, const struct plan_item *item, struct state_view *view,
                                     bool *ret, struct error *err)
{
    struct bearer of_name, of_previous;
    TRY(plan_find_bearer(plan, item->name, view, &of_name, err));
    TRY(plan_find_bearer(plan, item->previous_name, view, &of_previous, err));

    /* The renamed job may be missing for another reason. A job whose file has not changed stays what it is. */
    bool stays = false;
    if (of_previous.is_own)
        TRY(plan_has_fingerprint(plan, find_reuser(plan, item), of_previous.fingerprint, &of_previous.id, view, &stays,
                                 err));

    const bool is_name_free = !of_name.exists || plan_find_renamed(plan, item->name) != NULL;
    *ret = is_name_free && of_previous.exists && !stays;
    return STATUS_OK;
}

/* Each rename frees the name for the next item of the chain. */
static enum status resolve_chain(struct plan *plan, struct plan_item *item, struct state_view *view, struct error *err)
{
    for (struct plan_item *next = find_reuser(plan, item); next != NULL; item = next, next = find_reuser(plan, item)) {
        bool is_pending = false;
        TRY(is_rename_pending(plan, item, view, &is_pending, err));
        if (!is_pending)
            TRY(plan_set_previous_name(plan, item, NULL, err));
    }
    return STATUS_OK;
}

enum status plan_resolve_reused_names(struct plan *plan, struct state_view *view, struct error *err)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        struct plan_item *item = plan->items[i];
        if (item->previous_name != NULL && plan_find_renamed(plan, item->name) == NULL)
            TRY(resolve_chain(plan, item, view, err));
    }
    return STATUS_OK;
}

/* --- order --- */

enum status plan_link_reusers(struct plan *plan, struct error *err)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_item *reuser = find_reuser(plan, plan->items[i]);
        if (reuser == NULL)
            continue;

        auto_json cJSON *renamed = cJSON_CreateString(plan->items[i]->name);
        if (renamed == NULL)
            return error_no_memory(err);
        if (job_graph_define(&plan->graph, reuser->name, renamed) == NULL)
            return error_no_memory(err);
    }
    return STATUS_OK;
}

void plan_unlink_reusers(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        struct plan_item *item = plan->items[i];
        if (find_reuser(plan, item) == NULL)
            continue;

        struct job_node *reuser = job_graph_find(&plan->graph, item->previous_name);
        if (!item->node->has_cycle) {
            reuser->parent_count--;
            continue;
        }

        struct error err;
        (void)error_set_field(&err, STATUS_INVALID, "/previous_name",
                              "this job and the job that takes the name \"%s\" wait for each other, because of their "
                              "names or depends_on; apply one rename first",
                              item->previous_name);
        plan_refuse(plan, item, &err);
    }
}
