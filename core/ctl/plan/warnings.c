/* Gathers the warnings of a plan in one list: those of the file reader, of the node's checks and of the forecast. */
#include "ctl/manifest/file_warnings.h"
#include "ctl/plan/plan.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"

/* Takes `warning`, which is NULL after a lack of memory. */
static bool add_for_entry(cJSON *list, const struct plan_entry *entry, cJSON *warning)
{
    if (!cJSON_AddItemToArray(list, warning))
        return false;
    if (cJSON_AddStringToObject(warning, "kind", json_get_text(entry->json, "kind")) == NULL)
        return false;
    return cJSON_AddStringToObject(warning, "name", json_get_text(entry->json, "name")) != NULL;
}

static bool add_plain(cJSON *list, const struct plan_entry *entry, const char *code, const char *message)
{
    cJSON *warning = cJSON_CreateObject();
    if (!add_for_entry(list, entry, warning))
        return false;
    if (cJSON_AddStringToObject(warning, "code", code) == NULL)
        return false;
    return cJSON_AddStringToObject(warning, "message", message) != NULL;
}

static bool add_entry(cJSON *list, const struct plan_entry *entry)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_get(entry->json, "warning_details")) {
        if (!add_for_entry(list, entry, cJSON_Duplicate(item, true)))
            return false;
    }

    /* The kind of an effect is its stable code. */
    cJSON_ArrayForEach(item, json_get(entry->json, "effects")) {
        if (!plan_effect_is_warning(item))
            continue;
        if (!add_plain(list, entry, json_get_text(item, "kind"), json_get_text(item, "text")))
            return false;
    }
    return true;
}

bool plan_gather_warnings(const struct plan *plan)
{
    cJSON *list = cJSON_AddArrayToObject(plan->json, "warning_details");
    if (list == NULL)
        return false;

    const cJSON *warning;
    cJSON_ArrayForEach(warning, file_warnings_list()) {
        if (!cJSON_AddItemToArray(list, cJSON_Duplicate(warning, true)))
            return false;
    }

    for (size_t i = 0; i < plan->count; i++) {
        if (!add_entry(list, &plan->entries[i]))
            return false;
    }
    return true;
}
