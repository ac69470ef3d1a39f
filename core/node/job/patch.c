#include "node/job/patch.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "model/describe/defaults.h"
#include "model/describe/earlier_defaults.h"
#include "model/document.h"
#include "model/fields.h"
#include "node/job/masks.h"
#include "model/hook/fields.h"
#include "model/ping.h"
#include "exec/attempt/params.h"

/* "https://example.com:8443" of a URL. */
static size_t server_size(const char *url)
{
    const char *slashes = strstr(url, "://");
    return slashes != NULL ? (size_t)(slashes + 3 - url) + strcspn(slashes + 3, "/?#") : strlen(url);
}

/* Whether the value of a shorthand points the job at another server, which the options for the old one must not
 * reach. */
static bool changes_server(const char *main_option, const cJSON *stored_config, const cJSON *given)
{
    const char *new = cJSON_IsObject(given) ? json_get_string(given, "url") : cJSON_GetStringValue(given);
    if (strcmp(main_option, "url") != 0 || new == NULL)
        return false;

    const char *old = json_get_text(stored_config, "url");
    return server_size(old) != server_size(new) || memcmp(old, new, server_size(old)) != 0;
}

/* For a shorthand that replaces the whole config. The same executor keeps the options that version 0.1.0 did not have.
 * Options at the patch's top level replace or remove the old ones. */
static void drop_replaced_options(const struct plugin_component *component, cJSON *base, const cJSON *patch)
{
    const cJSON *given = json_get(patch, component->shorthand); /* it may be an object of options */
    const bool is_same = json_has_string(base, "executor", component->id);
    cJSON *config = json_get(base, "config"), *next;
    for (cJSON *option = config != NULL ? config->child : NULL; option != NULL; option = next) {
        const char *name = option->string;
        const bool stays = is_same && plugin_schema_needs_level_2(component->schema, name);
        next = option->next;
        if (!stays || json_get(patch, name) != NULL || json_get(given, name) != NULL)
            cJSON_Delete(cJSON_DetachItemViaPointer(config, option));
    }
}

/* A shorthand that lift_options has left in the patch names the executor. */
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
    static const char *const of_executors[] = {"executor",   "config",        "placement",    "rollout",
                                               "autonomous", "locks",         "retry_policy", "skip_exit_codes",
                                               "guarded",    "observe_guards"};
    const cJSON *member;
    bool names_executor = json_get_given(patch, "executor") != NULL;
    if (json_get_given(patch, "ping") != NULL)
        for (size_t i = 0; i < sizeof of_executors / sizeof *of_executors; i++)
            cJSON_DeleteItemFromObjectCaseSensitive(base, of_executors[i]);

    /* Rules for the output of a command say nothing about the body of a ping. */
    if (json_get_given(patch, "ping") != NULL && json_get(base, "ping") == NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "expect");

    cJSON_ArrayForEach(member, patch)
        names_executor |= !cJSON_IsNull(member) && plugin_find_shorthand(registry, member->string) != NULL;
    if (names_executor)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "ping");
}

/* A named node replaces any other placement, and is replaced by it. Also, `spread` excludes `all` and `hosts`. */
static void drop_other_placement(cJSON *base, const cJSON *patch)
{
    const cJSON *given = json_get(patch, "placement");
    cJSON *stored = json_get(base, "placement");
    const bool names_hosts = json_get_given(given, "hosts") != NULL, is_for_all = json_has_true(given, "all");
    if (json_get_given(given, "node") != NULL) {
        cJSON_DeleteItemFromObjectCaseSensitive(base, "placement");
        cJSON_DeleteItemFromObjectCaseSensitive(base, "rollout");
        cJSON_DeleteItemFromObjectCaseSensitive(base, "autonomous");
        return;
    }

    if (cJSON_GetArraySize(given) > 0)
        cJSON_DeleteItemFromObjectCaseSensitive(stored, "node");
    if (names_hosts || is_for_all)
        cJSON_DeleteItemFromObjectCaseSensitive(stored, "spread");
    if (json_has_true(given, "spread"))
        cJSON_DeleteItemFromObjectCaseSensitive(stored, "all");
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

/* The stored values of these two are often defaults, which suit only the kind of work that the job had. */
static void drop_defaults_of_work(const struct plugin_registry *registry, const char *executor, cJSON *base,
                                  const cJSON *patch)
{
    char named[EXECUTOR_TEXT_SIZE];
    job_document_executor(patch, registry, named);
    const bool has_other_executor = named[0] != '\0' && strcmp(named, executor) != 0;
    if (has_other_executor && executor_runs_process(executor))
        cJSON_DeleteItemFromObjectCaseSensitive(json_get(base, "config"), "strict");

    const bool begins_to_wait =
        json_get_given(patch, "ping") != NULL || json_has_true(json_get(patch, "rollout"), "reboots");
    if ((has_other_executor || begins_to_wait) && json_has_string(base, "timeout", "never"))
        cJSON_DeleteItemFromObjectCaseSensitive(base, "timeout");
}

static bool add_depends(cJSON *base, const cJSON *depends)
{
    cJSON *list = depends != NULL ? cJSON_Duplicate(depends, true) : NULL;
    return depends == NULL || (list != NULL && cJSON_AddItemToObject(base, "depends_on", list));
}

/* `true` asks for approval or a hook, and must not weaken the rules that the job has. */
static void keep_rules(const cJSON *base, cJSON *patch, const char *field)
{
    if (json_get(patch, field) != NULL)
        scalar_make_bool(json_get(patch, field));
    if (json_has_true(patch, field) && json_get_given(base, field) != NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(patch, field);
}

/* If a new schedule comes without day_match, warn as for a new job: the stored day_match may be the default. */
static void drop_default_day_match(cJSON *base, const cJSON *patch)
{
    const cJSON *present = json_get(base, "day_match");
    if (json_get(patch, "schedule") != NULL && cJSON_IsString(present) &&
        strcmp(present->valuestring, job_field_word("day_match", DAY_MATCH_ANY)) == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "day_match");
}

/* The stored zone of a step may stand for none. The same zone in a patch is a choice. False: out of memory. */
static bool state_own_zone(cJSON *base, const cJSON *patch)
{
    if (json_get_string(patch, "timezone") == NULL || json_get(base, "own_timezone") != NULL)
        return true;
    return cJSON_AddTrueToObject(base, "own_timezone") != NULL;
}

static bool read_interval(const cJSON *policy, const char *name, int64_t *ret_ms)
{
    const char *text = json_get_string(policy, name);
    struct error ignored; /* the reader of the job reports it */
    return text != NULL && duration_parse(text, strlen(text), ret_ms, &ignored) == STATUS_OK;
}

/* Whether the stored max_interval is the one that the parser has chosen for a multiplier. */
static bool has_followed_backoff(const cJSON *policy, int64_t initial_ms, int64_t max_ms)
{
    const double multiplier = cJSON_GetNumberValue(json_get(policy, "multiplier"));
    if (!(multiplier > 1) || max_ms <= initial_ms)
        return false;

    const struct job_retry retry = {.max_attempts = (uint32_t)json_get_int(policy, "max_attempts", 1),
                                    .initial_interval_ms = initial_ms,
                                    .multiplier_thousandths = (uint32_t)(multiplier * 1000 + 0.5)};
    const bool needed_room = (double)initial_ms * multiplier > (double)built_in_settings.retry.max_interval_ms;
    return needed_room && max_ms == job_last_retry_delay_ms(&retry);
}

/* The stored max_interval may be the default, which follows the other fields as in a new job. False: out of memory. */
static bool follow_max_interval(cJSON *base, const cJSON *patch)
{
    const cJSON *given = json_get_given(patch, "retry_policy");
    cJSON *stored = json_get(base, "retry_policy");
    int64_t old_initial_ms, max_ms;
    if (given == NULL || !read_interval(stored, "initial_interval", &old_initial_ms))
        return true;
    if (!read_interval(stored, "max_interval", &max_ms))
        return true;

    int64_t initial_ms = old_initial_ms;
    const bool gives_interval = read_interval(given, "initial_interval", &initial_ms);
    const bool gives_multiplier = json_get_given(given, "multiplier") != NULL;
    const bool changes_delays = gives_interval || gives_multiplier || json_get(given, "max_attempts") != NULL;
    if (!changes_delays)
        return true;

    const double thousandths = 1000 * cJSON_GetNumberValue(json_get(stored, "multiplier"));
    const bool has_own_multiplier = gives_multiplier || thousandths > built_in_settings.retry.multiplier_thousandths;
    const bool stops_multiplier = has_own_multiplier && max_ms <= initial_ms;
    if (stops_multiplier || has_followed_backoff(stored, old_initial_ms, max_ms)) {
        cJSON_DeleteItemFromObjectCaseSensitive(stored, "max_interval");
        return true;
    }

    /* The stored multiplier may be the default too, so it does not make the delays grow. */
    if (max_ms >= initial_ms)
        return true;
    return cJSON_SetValuestring(json_get(stored, "max_interval"), json_get_text(given, "initial_interval")) != NULL;
}

/* A timeout that has covered the grace of a ping also covers a longer one. False: out of memory. */
static bool follow_grace(cJSON *base, const cJSON *patch)
{
    const cJSON *ping = json_get(patch, "ping");
    int64_t grace_ms, timeout_ms;
    if (!read_interval(ping, "grace", &grace_ms) || !read_interval(base, "timeout", &timeout_ms))
        return true;

    int64_t old_grace_ms = 0;
    (void)read_interval(json_get(base, "ping"), "grace", &old_grace_ms); /* The job may have had an executor. */
    if (timeout_ms < old_grace_ms || timeout_ms >= grace_ms)
        return true;
    return cJSON_SetValuestring(json_get(base, "timeout"), json_get_text(ping, "grace")) != NULL;
}

/* A stored `forbid` may be the default, which follows `every_run_counts` as in a new job. */
static void drop_default_concurrency(cJSON *base, const cJSON *patch)
{
    cJSON *counts = json_get(patch, "every_run_counts");
    if (counts == NULL || json_has_true(base, "every_run_counts"))
        return;

    scalar_make_bool(counts);
    if (cJSON_IsTrue(counts) && json_has_string(base, "concurrency", "forbid"))
        cJSON_DeleteItemFromObjectCaseSensitive(base, "concurrency");
}

/* Whether the patch has the shorthand of an executor other than `present`, which may be NULL. An option of `present` is
 * no shorthand, so `command` changes the remote command of a job with `ssh`. */
static bool has_other_shorthand(const struct plugin_registry *registry, const struct plugin_component *present,
                                const cJSON *patch)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, patch) {
        const struct plugin_component *named = plugin_find_shorthand(registry, member->string);
        if (cJSON_IsNull(member) || named == NULL || named == present)
            continue;
        if (present == NULL || !plugin_schema_has_job_key(present->schema, member->string))
            return true;
    }
    return false;
}

/* An option that the config has already stays in `parent`, where the parser refuses it. False: out of memory. */
static bool move_option(cJSON *parent, cJSON *member, cJSON *config, const char *name)
{
    if (json_get(config, name) != NULL)
        return true;

    cJSON_DetachItemViaPointer(parent, member);
    if (cJSON_AddItemToObject(config, name, member))
        return true;
    cJSON_Delete(member);
    return false;
}

/* Moves the shorthand of the job's executor into the patch's config, so that it changes only the options that it names.
 * It stays in the patch if it replaces the whole config, or is not valid. False: out of memory. */
static bool fold_shorthand(const struct plugin_component *component, const cJSON *stored_config, cJSON *patch)
{
    const char *main_option = plugin_schema_first_job_option(component->schema);
    cJSON *given = json_get(patch, component->shorthand), *config = json_get(patch, "config");
    if (!scalar_make_text(given))
        return false;

    const bool is_valid = main_option != NULL && (cJSON_IsString(given) || cJSON_IsObject(given));
    const bool resets_config = config != NULL && !cJSON_IsObject(config);
    if (!is_valid || resets_config || changes_server(main_option, stored_config, given))
        return true;

    if (config == NULL)
        config = cJSON_AddObjectToObject(patch, "config");
    if (config == NULL)
        return false;

    cJSON_DeleteItemFromObjectCaseSensitive(patch, "executor"); /* It is the job's executor, or null. */
    if (cJSON_IsString(given))
        return move_option(patch, given, config, main_option);

    for (cJSON *member = given->child, *next; member != NULL; member = next) {
        next = member->next;
        if (!move_option(given, member, config, member->string))
            return false;
    }
    if (given->child == NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(patch, component->shorthand);
    return true;
}

/* Moves options into the patch's config. They belong to the executor that the patch names, or else to the job's. If a
 * shorthand remains, the whole patched job is read in its short form. False: out of memory. */
static bool lift_options(const struct plugin_registry *registry, const struct patched_job *job, cJSON *patch)
{
    const char *named = json_get_string(patch, "executor");
    const struct plugin_component *component =
        plugin_find(registry, CHRONOS_KIND_EXECUTOR, named != NULL ? named : job->executor);
    if (component == NULL)
        return true;

    const bool keeps_executor = strcmp(component->id, job->executor) == 0;
    if (has_other_shorthand(registry, keeps_executor ? component : NULL, patch))
        return true;

    if (component->shorthand != NULL && json_get_given(patch, component->shorthand) != NULL) {
        if (!fold_shorthand(component, json_get(job->document, "config"), patch))
            return false;
        if (json_get(patch, component->shorthand) != NULL)
            return true;
    }
    return job_document_lift(patch, component);
}

/* A job of the shell executor has either `command` or `argv`, and the newer one wins. */
static void drop_other_command(const char *executor, cJSON *base, const cJSON *patch)
{
    const cJSON *given = json_get(patch, "config");
    if (strcmp(executor, "shell") != 0)
        return;

    if (json_get_given(given, "command") != NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(json_get(base, "config"), "argv");
    if (json_get_given(given, "argv") != NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(json_get(base, "config"), "command");
}

/* Applies the patch to the masked job and restores the masked secrets as for a PUT, so that the same rule decides which
 * secrets may stay. */
cJSON *job_patch_apply(const struct plugin_registry *registry, const struct patched_job *job, cJSON *patch)
{
    if (!lift_options(registry, job, patch))
        return NULL;
    cJSON *base = cJSON_Duplicate(job->document, true);
    if (base == NULL || !defaults_spell_out(base, DEFAULTS_EARLIER, NULL) ||
        !masks_apply(registry, base, PLUGIN_READER_KNOWN) ||
        cJSON_AddBoolToObject(base, "enabled", job->enabled) == NULL || !add_depends(base, job->depends)) {
        cJSON_Delete(base);
        return NULL;
    }
    drop_defaults_of_work(registry, job->executor, base, patch);
    drop_replaced_executor(registry, base, patch);
    drop_other_command(job->executor, base, patch);
    drop_other_kind(registry, base, patch);
    drop_host_fields(base, patch);
    drop_other_placement(base, patch);
    ping_drop_replaced(base, patch);
    drop_default_day_match(base, patch);
    drop_default_concurrency(base, patch);
    keep_rules(base, patch, "approval");
    keep_rules(base, patch, "hook");
    keep_rules(base, patch, "only_new");
    hook_drop_implied(base, patch);
    bool has_memory = follow_max_interval(base, patch);
    has_memory &= follow_grace(base, patch);
    has_memory &= state_own_zone(base, patch);
    cJSON *input = has_memory ? config_merge(base, patch) : NULL;
    cJSON_Delete(base);
    return input;
}
