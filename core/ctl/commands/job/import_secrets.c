/* job import --skip-missing-secrets. Only the server knows whether it has the value behind a mask, so plans without
 * changes find the items to leave out. Each plan can uncover items that name one of those. */
#include <stdlib.h>

#include "ctl/commands/job/import.h"
#include "ctl/manifest/job_match.h"
#include "ctl/plan/plan.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { NEEDS_BYTES_MAX = 1 << 20 };

static const cJSON *errors_of(const struct plan_entry *entry)
{
    if (entry->item == NULL || !plan_entry_is(entry, "refuse"))
        return NULL;
    return json_get(json_get(entry->json, "problem"), "errors");
}

static bool describe_masks(const struct plan_entry *entry, struct buffer *needs)
{
    buffer_clear(needs);
    buffer_append_string(needs, "the secret in ");
    return cJSON_GetArraySize(errors_of(entry)) > 0 && job_append_masked(needs, entry->item->json, NULL) > 0;
}

static bool is_left_out(const struct import *import, const char *kind, const char *name)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, import->left_out)
        if (json_has_string(item, "kind", kind) && json_has_string(item, "name", name))
            return true;
    return false;
}

static bool describe_reference(const struct import *import, const struct plan_entry *entry, struct buffer *needs)
{
    const cJSON *error;
    cJSON_ArrayForEach(error, errors_of(entry)) {
        const char *kind = json_get_text(json_get(error, "subject"), "kind");
        const char *name = json_get_text(json_get(error, "subject"), "name");
        const bool is_reference = json_has_string(error, "cause", "reference_missing") ||
                                  json_has_string(error, "cause", "reference_refused");
        if (!is_reference || !is_left_out(import, kind, name))
            continue;

        buffer_clear(needs);
        buffer_appendf(needs, "the %s \"%s\"", kind, name);
        return true;
    }
    return false;
}

bool import_lacks_secrets(const struct plan *plan)
{
    auto_buffer struct buffer needs = {.limit = NEEDS_BYTES_MAX};
    for (size_t i = 0; i < plan->count; i++)
        if (describe_masks(&plan->entries[i], &needs))
            return true;
    return false;
}

/* Marks the item by clearing its `json`. False: there is no memory. */
static bool leave_out(struct import *import, struct manifest_item *item, const struct buffer *needs)
{
    cJSON *row = cJSON_CreateObject();
    if (!cJSON_AddItemToArray(import->left_out, row) || needs->failed != STATUS_OK)
        return false;

    (void)cJSON_AddStringToObject(row, "kind", kinds[item->kind].noun);
    (void)cJSON_AddStringToObject(row, "name", json_get_text(item->json, "name"));
    (void)cJSON_AddStringToObject(row, "needs", needs->data);
    complain(item->label, "left out, because it needs %s", needs->data);
    item->json = NULL;
    return cJSON_GetArraySize(row) == 3;
}

/* The index of names points to items, so it is built again. */
static enum status remove_marked(struct manifest *manifest)
{
    size_t count = 0;
    for (size_t i = 0; i < manifest->count; i++) {
        if (manifest->items[i].json != NULL) {
            manifest->items[count++] = manifest->items[i];
            continue;
        }
        free(manifest->items[i].label);
        free(manifest->items[i].cycle);
    }
    manifest->count = count;

    for (int kind = 0; kind < KIND_IN_FILES; kind++) {
        map_deinit(&manifest->names[kind]);
        map_init(&manifest->names[kind]);
    }
    for (size_t i = 0; i < count; i++) {
        struct manifest_item *item = &manifest->items[i];
        const char *name = json_get_text(item->json, "name");
        TRY(map_put(&manifest->names[item->kind], name, strlen(name), item, NULL));
    }
    return STATUS_OK;
}

static int leave_out_refused(struct import *import, struct plan *plan)
{
    const int code = plan_send(plan, false);
    if (code != EXIT_CODE_OK)
        return code;

    auto_buffer struct buffer needs = {.limit = NEEDS_BYTES_MAX};
    for (size_t i = 0; i < plan->count; i++) {
        const struct plan_entry *entry = &plan->entries[i];
        if (!describe_masks(entry, &needs) && !describe_reference(import, entry, &needs))
            continue;
        if (!leave_out(import, &import->manifest.items[entry->item - import->manifest.items], &needs))
            return complain_no_memory();
    }

    if (remove_marked(&import->manifest) != STATUS_OK)
        return complain_no_memory();
    return EXIT_CODE_OK;
}

int import_skip_missing_secrets(struct import *import, struct plan *plan)
{
    import->left_out = cJSON_CreateArray();
    if (import->left_out == NULL)
        return complain_no_memory();

    for (size_t before = 0; before != import->manifest.count;) {
        before = import->manifest.count;
        const int code = leave_out_refused(import, plan);
        if (code != EXIT_CODE_OK)
            return code;
    }
    return EXIT_CODE_OK;
}
