/* Decides which warnings of the file reader a plan introduces. A warning belongs to the last value that begins in or
 * before its line, and counts if the plan changes that value. Each value of a file has its line in `valueint`. */
#include <string.h>

#include "ctl/manifest/file_warnings.h"
#include "ctl/plan/plan.h"
#include "lib/base/json_get.h"

/* Raises *last to the last line up to `line` in which a value begins. The reader limits the depth. */
static void find_last_line(const cJSON *value, int line, int *last)
{
    if (value->valueint <= line && value->valueint > *last)
        *last = value->valueint;
    for (const cJSON *member = value->child; member != NULL; member = member->next)
        find_last_line(member, line, last);
}

static bool contains(const cJSON *tree, const cJSON *value)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, tree) {
        if (contains(member, value))
            return true;
    }
    return cJSON_Compare(tree, value, true);
}

/* The node may show the value with a mask, or under another key. */
static bool is_changed(const struct plan_entry *entry, const cJSON *value)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, json_get(entry->json, "changes")) {
        const char *key = strrchr(json_get_text(change, "field"), '/');
        const bool has_same_key = key != NULL && value->string != NULL && strcmp(key + 1, value->string) == 0;
        if (has_same_key || contains(json_get(change, "to"), value))
            return true;
    }
    return plan_entry_is(entry, "create") || json_has_true(entry->json, "secrets_differ");
}

static bool changes_line(const struct plan_entry *entry, const cJSON *value, int line)
{
    for (const cJSON *member = value->child; member != NULL; member = member->next) {
        if (changes_line(entry, member, line))
            return true;
    }
    return value->valueint == line && is_changed(entry, value);
}

static bool is_introduced(const struct plan *plan, const char *file, int line)
{
    if (line == 0)
        return true; /* The file was skipped, so nothing says what it would change. */

    int last = 0;
    for (size_t i = 0; i < plan->manifest->count; i++) {
        if (strcmp(plan->manifest->items[i].file, file) == 0)
            find_last_line(plan->manifest->items[i].json, line, &last);
    }

    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        const bool is_touched = entry->item != NULL && strcmp(entry->item->file, file) == 0 &&
                                plan_entry_is_change(entry) && !json_has_true(entry->json, "undoes_drift");
        if (is_touched && changes_line(entry, entry->item->json, last))
            return true;
    }
    return false;
}

int plan_count_file_warnings(const struct plan *plan)
{
    const cJSON *warning;
    int count = 0;
    if (plan->manifest == NULL)
        return 0;
    cJSON_ArrayForEach(warning, file_warnings_list())
        count += is_introduced(plan, json_get_text(warning, "file"), (int)json_get_int(warning, "line", 0));
    return count;
}
