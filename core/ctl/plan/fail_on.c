#include "ctl/plan/fail_on.h"

#include "lib/base/messages/warnings.h"
#include "lib/base/json_get.h"

enum fail_on fail_on_level(const struct arguments *arguments)
{
    const char *word = arguments_text(arguments, "fail-on");
    if (word == NULL || strcmp(word, "error") == 0)
        return FAIL_ON_ERROR;
    if (strcmp(word, "warning") == 0)
        return FAIL_ON_WARNING;
    return strcmp(word, "advice") == 0 ? FAIL_ON_ADVICE : FAIL_ON_UNKNOWN;
}

/* Advice without a field is about open runs, and the result of a CI job must not depend on those. */
static bool brings_advice(const struct plan_entry *entry)
{
    for (struct warning_reader reader = warnings_of(entry->json); warnings_next(&reader);)
        if (reader.warning.is_advice && reader.warning.field[0] != '\0')
            return plan_entry_is_change(entry) && !json_has_true(entry->json, "undoes_drift");
    return false;
}

bool plan_fails_on_warnings(const struct plan *plan)
{
    const enum fail_on level = fail_on_level(&plan->invocation->arguments);
    for (size_t i = 0; i < plan->count && level == FAIL_ON_ADVICE; i++)
        if (brings_advice(&plan->entries[i]))
            return true;

    return level >= FAIL_ON_WARNING && plan_count(plan, "warnings") > 0;
}
