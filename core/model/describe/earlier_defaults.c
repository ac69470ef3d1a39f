#include "model/describe/earlier_defaults.h"

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/shell/strict.h"

static bool runs_in_shell(const cJSON *document)
{
    const char *command = json_get_string(json_get(document, "config"), "command");
    if (command == NULL)
        return false;
    if (json_has_string(document, "executor", "kubernetes"))
        return true;
    return json_has_string(document, "executor", "shell") && strict_applies(command);
}

static bool has_strict_form(const cJSON *document)
{
    auto_buffer struct buffer ignored = {.limit = 1};
    return strict_write_argument(json_get_text(json_get(document, "config"), "command"), STRICT_SILENT, &ignored);
}

static const struct changed_default {
    const char *option;
    bool (*applies)(const cJSON *document);
    bool (*matters)(const cJSON *document); /* whether the two values give different runs */
    const char *values[2];                  /* JSON, by enum defaults_era */
} changed_defaults[] = {
    {"strict", runs_in_shell, has_strict_form, {[DEFAULTS_CURRENT] = "true", [DEFAULTS_EARLIER] = "false"}},
};
enum { CHANGED_COUNT = sizeof changed_defaults / sizeof *changed_defaults };

enum defaults_era defaults_era_of(const cJSON *document)
{
    const bool is_exported_notifier = json_get(document, "description") != NULL && json_get(document, "on") != NULL &&
                                      json_get(document, "repeat") != NULL && json_get(document, "group_wait") != NULL;
    return is_exported_notifier || job_file_is_exported(document) ? DEFAULTS_EARLIER : DEFAULTS_CURRENT;
}

static bool omits(const cJSON *document, const struct changed_default *changed)
{
    return json_get_given(json_get(document, "config"), changed->option) == NULL && changed->applies(document);
}

bool defaults_spell_out(cJSON *document, enum defaults_era era, const cJSON *stored)
{
    cJSON *config = json_get(document, "config");
    for (const struct changed_default *changed = changed_defaults; changed < changed_defaults + CHANGED_COUNT;
         changed++) {
        if (!omits(document, changed))
            continue;

        cJSON_DeleteItemFromObjectCaseSensitive(config, changed->option); /* It may be null. */
        if (stored != NULL && omits(stored, changed) && !changed->matters(document))
            continue;
        if (!cJSON_AddItemToObjectCS(config, changed->option, cJSON_Parse(changed->values[era])))
            return false;
    }
    return true;
}

bool defaults_is_implied(const cJSON *option, const cJSON *stored)
{
    for (const struct changed_default *changed = changed_defaults; changed < changed_defaults + CHANGED_COUNT;
         changed++) {
        if (stored == NULL || strcmp(option->string, changed->option) != 0 || !omits(stored, changed))
            continue;

        auto_json cJSON *earlier = cJSON_Parse(changed->values[DEFAULTS_EARLIER]);
        return cJSON_Compare(option, earlier, true);
    }
    return false;
}
