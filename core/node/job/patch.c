#include "node/job/patch.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "node/job/document.h"
#include "node/job/fields.h"
#include "node/job/masks.h"
#include "node/job/ping.h"
#include "node/job/read_member.h"
#include "exec/attempt/params.h"

/* Keeps options of the same executor that version 0.1.0 did not have, above all `user`: a new command must not run as
 * another user. Options at the patch's top level replace or remove the old ones. */
static void drop_replaced_options(const struct plugin_component *component, cJSON *base, const cJSON *patch)
{
    const cJSON *executor = json_get(base, "executor");
    const cJSON *given = json_get(patch, component->shorthand); /* it may be an object of options */
    cJSON *config = json_get(base, "config"), *next;
    bool is_same = cJSON_IsString(executor) && strcmp(executor->valuestring, component->id) == 0;
    for (cJSON *option = config != NULL ? config->child : NULL; option != NULL; option = next) {
        next = option->next;
        if (!is_same || !plugin_schema_needs_level_2(component->schema, option->string) ||
            json_get(patch, option->string) != NULL || json_get(given, option->string) != NULL)
            cJSON_Delete(cJSON_DetachItemViaPointer(config, option));
    }
}

/* A shorthand in a patch replaces the executor and its whole config. */
static void drop_replaced_executor(const struct plugin_registry *registry, cJSON *base, const cJSON *patch)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, patch) {
        const struct plugin_component *component = plugin_find_shorthand(registry, member->string);
        if (cJSON_IsNull(member) || component == NULL)
            continue;
        drop_replaced_options(component, base, patch);
        cJSON_DeleteItemFromObjectCaseSensitive(base, "executor");
    }
}

/* A job has either an executor or `ping`, and the newer one wins. */
static void drop_other_kind(const struct plugin_registry *registry, cJSON *base, const cJSON *patch)
{
    static const char *const of_executors[] = {"executor", "config",       "placement",       "rollout", "autonomous",
                                               "locks",    "retry_policy", "skip_exit_codes", "expect"};
    const cJSON *member;
    bool names_executor = json_get_given(patch, "executor") != NULL;
    if (json_get_given(patch, "ping") != NULL)
        for (size_t i = 0; i < sizeof of_executors / sizeof *of_executors; i++)
            cJSON_DeleteItemFromObjectCaseSensitive(base, of_executors[i]);
    cJSON_ArrayForEach(member, patch)
        names_executor |= !cJSON_IsNull(member) && plugin_find_shorthand(registry, member->string) != NULL;
    if (names_executor)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "ping");
}

/* A job that leaves its hosts loses what only they have. */
static void drop_host_fields(cJSON *base, const cJSON *patch)
{
    const cJSON *placement = json_get(patch, "placement");
    if (placement == NULL || (cJSON_IsObject(placement) && !cJSON_IsNull(json_get(placement, "hosts"))))
        return;
    cJSON_DeleteItemFromObjectCaseSensitive(base, "rollout");
    cJSON_DeleteItemFromObjectCaseSensitive(base, "autonomous");
    cJSON_DeleteItemFromObjectCaseSensitive(json_get(base, "placement"), "for");
}

static bool add_depends(cJSON *base, const cJSON *depends)
{
    cJSON *list = depends != NULL ? cJSON_Duplicate(depends, true) : NULL;
    return depends == NULL || (list != NULL && cJSON_AddItemToObject(base, "depends_on", list));
}

/* `approval: true` asks for approval, and must not weaken the rules that the job has. */
static void keep_approval(const cJSON *base, cJSON *patch)
{
    if (json_has_true(patch, "approval") && json_get_given(base, "approval") != NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(patch, "approval");
}

/* If a new schedule comes without day_match, warn as for a new job: the stored day_match may be the default. */
static void drop_default_day_match(cJSON *base, const cJSON *patch)
{
    const cJSON *present = json_get(base, "day_match");
    if (json_get(patch, "schedule") != NULL && cJSON_IsString(present) &&
        strcmp(present->valuestring, job_field_word("day_match", DAY_MATCH_ANY)) == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "day_match");
}

/* Options at the patch's top level belong to the executor that the patch names, or else to the job's. */
static bool lift_options(const struct plugin_registry *registry, const char *executor, cJSON *patch)
{
    const cJSON *named = json_get(patch, "executor");
    const struct plugin_component *component =
        plugin_find(registry, CHRONOS_KIND_EXECUTOR, cJSON_IsString(named) ? named->valuestring : executor);
    const cJSON *member;
    cJSON_ArrayForEach(member, patch)
        if (!cJSON_IsNull(member) && plugin_find_shorthand(registry, member->string) != NULL)
            return true; /* the whole patched job is then read in its short form */
    return component == NULL || job_document_lift(patch, component);
}

/* Applies the patch to the masked job and restores the masked secrets as for a PUT, so that the same rule decides which
 * secrets may stay. */
cJSON *job_patch_apply(const struct plugin_registry *registry, const struct patched_job *job, cJSON *patch)
{
    if (!lift_options(registry, job->executor, patch))
        return NULL;
    cJSON *base = cJSON_Duplicate(job->document, true);
    if (base == NULL || !masks_apply(registry, base, PLUGIN_READER_KNOWN) ||
        cJSON_AddBoolToObject(base, "enabled", job->enabled) == NULL || !add_depends(base, job->depends)) {
        cJSON_Delete(base);
        return NULL;
    }
    drop_replaced_executor(registry, base, patch);
    drop_other_kind(registry, base, patch);
    drop_host_fields(base, patch);
    ping_drop_replaced(base, patch);
    drop_default_day_match(base, patch);
    keep_approval(base, patch);
    cJSON *input = config_merge(base, patch);
    cJSON_Delete(base);
    return input;
}

void job_patch_warn(const struct plugin_registry *registry, const struct patched_job *job, const cJSON *patch,
                    const cJSON *after, struct job_warnings *warnings)
{
    const struct plugin_component *component = plugin_find(registry, CHRONOS_KIND_EXECUTOR, job->executor);
    const char *shorthand = component != NULL ? component->shorthand : NULL;
    const cJSON *given = shorthand != NULL ? json_get(patch, shorthand) : NULL, *option;
    if (given == NULL || cJSON_IsNull(given))
        return;
    cJSON_ArrayForEach(option, json_get(job->document, "config")) {
        char pointer[ERROR_FIELD_SIZE] = "/config";
        if (json_get(json_get(after, "config"), option->string) != NULL ||
            json_get(patch, option->string) != NULL) /* null removes the option on purpose */
            continue;
        pointer_append(pointer, sizeof pointer, option->string);
        job_warnings_add(warnings, pointer,
                         "was removed, because \"%s\" in a patch replaces the config; to keep the rest, patch "
                         "config.%s",
                         shorthand, plugin_schema_first_job_option(component->schema));
    }
}
