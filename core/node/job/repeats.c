#include "node/job/repeats.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/base/messages/cause.h"
#include "model/hosts.h"
#include "node/job/overrides.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"

enum { REASON_SIZE = 160 };

/* --- hosts --- */

static bool is_plain_name(const char *pattern)
{
    return strpbrk(pattern, "!*?") == NULL;
}

static bool has_inclusion(struct bytes patterns)
{
    for (const char *pattern = texts_next(patterns, NULL); pattern != NULL; pattern = texts_next(patterns, pattern))
        if (!host_pattern_excludes(pattern))
            return true;
    return false;
}

static bool keeps_exclusions(struct bytes before, struct bytes after)
{
    for (const char *pattern = texts_next(before, NULL); pattern != NULL; pattern = texts_next(before, pattern))
        if (host_pattern_excludes(pattern) && !texts_have(after, pattern))
            return false;
    return true;
}

/* Returns true if `before` matches each name that `after` matches. It compares wildcards as texts. */
static bool patterns_cover(struct bytes before, struct bytes after)
{
    const bool keeps_all_exclusions = keeps_exclusions(before, after);
    if (!has_inclusion(after))
        return !has_inclusion(before) && keeps_all_exclusions;

    const bool had_all_names = !has_inclusion(before) || texts_have(before, "*");
    for (const char *pattern = texts_next(after, NULL); pattern != NULL; pattern = texts_next(after, pattern)) {
        if (host_pattern_excludes(pattern))
            continue;

        bool is_covered = keeps_all_exclusions && (had_all_names || texts_have(before, pattern));
        if (is_plain_name(pattern))
            is_covered = host_patterns_match(before, pattern);
        if (!is_covered)
            return false;
    }
    return true;
}

static bool keeps_tags(const cJSON *before, const cJSON *after)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, before)
        if (!json_members_equal(before, after, tag->string))
            return false;
    return true;
}

static void read_patterns(const cJSON *placement, struct buffer *out)
{
    const cJSON *pattern;
    cJSON_ArrayForEach(pattern, json_get(placement, "hosts"))
        if (cJSON_IsString(pattern))
            texts_add(out, pattern->valuestring);
}

/* Sets *ret if the present placement may select a host that the earlier placement did not. */
static enum status find_gained_hosts(const struct repeated_overrides *repeat, bool *ret, struct error *err)
{
    *ret = job_has_hosts(repeat->present);
    if (!*ret || !job_has_hosts(repeat->earlier))
        return STATUS_OK;

    const cJSON *before = json_get(repeat->earlier, "placement");
    const cJSON *after = json_get(repeat->present, "placement");
    auto_buffer struct buffer patterns_before = {.limit = JOB_DOCUMENT_MAX};
    auto_buffer struct buffer patterns_after = {.limit = JOB_DOCUMENT_MAX};
    read_patterns(before, &patterns_before);
    read_patterns(after, &patterns_after);
    if (patterns_before.failed || patterns_after.failed)
        return error_no_memory(err);

    /* Without `for`, a job reaches the hosts of all scopes. */
    const bool keeps_scope = json_get(before, "for") == NULL || json_members_equal(before, after, "for");
    const bool keeps_filters = keeps_scope && keeps_tags(json_get(before, "tags"), json_get(after, "tags"));
    *ret = !keeps_filters || !patterns_cover(texts_of(&patterns_before), texts_of(&patterns_after));
    return STATUS_OK;
}

/* --- options --- */

/* Finds a protected option that the earlier version lacked, or had with another value. *ret NULL: there is none. */
static enum status find_gained_option(const struct plugin_schema *schema, const struct repeated_overrides *repeat,
                                      const char **ret, struct error *err)
{
    auto_json cJSON *changed = cJSON_CreateObject();
    if (changed == NULL)
        return error_no_memory(err);

    const bool keeps_executor = json_members_equal(repeat->earlier, repeat->repeated, "executor");
    const cJSON *before = keeps_executor ? json_get(repeat->earlier, "config") : NULL;
    cJSON *option;
    cJSON_ArrayForEach(option, json_get(repeat->repeated, "config")) {
        if (json_equal(option, json_get(before, option->string)))
            continue;
        if (!cJSON_AddItemReferenceToObject(changed, option->string, option))
            return error_no_memory(err);
    }

    *ret = plugin_schema_find_restricted(schema, changed);
    return STATUS_OK;
}

static bool keeps_config(const struct repeated_overrides *repeat)
{
    return json_members_equal(repeat->earlier, repeat->repeated, "executor") &&
           json_members_equal(repeat->earlier, repeat->repeated, "config");
}

/* Returns true if an editor may have chosen what the new run does, or where, since the earlier run. */
static bool is_open_to_edits(const struct plugin_schema *schema, const struct repeated_overrides *repeat)
{
    if (plugin_schema_find_restricted(schema, json_get(repeat->present, "config")) != NULL)
        return false;
    return !keeps_config(repeat) || !json_members_equal(repeat->earlier, repeat->present, "placement");
}

/* --- the decision --- */

/* Writes why the overrides cannot be repeated, or nothing if they can. */
static enum status find_reason(const struct plugin_registry *registry, const struct repeated_overrides *repeat,
                               char ret[REASON_SIZE], struct error *err)
{
    bool has_gained_hosts = false;
    TRY(find_gained_hosts(repeat, &has_gained_hosts, err));
    if (has_gained_hosts) {
        (void)snprintf(ret, REASON_SIZE, "the job may have gained hosts since");
        return STATUS_OK;
    }

    const char *id = json_get_text(repeat->repeated, "executor");
    const struct plugin_component *executor = plugin_find(registry, CHRONOS_KIND_EXECUTOR, id);
    if (executor == NULL) {
        if (!keeps_config(repeat))
            (void)snprintf(ret, REASON_SIZE, "this node cannot check the job's changes, because it lacks the executor");
        return STATUS_OK;
    }

    const char *gained = NULL;
    TRY(find_gained_option(executor->schema, repeat, &gained, err));
    if (gained != NULL) {
        const char *verb = repeat->earlier != NULL ? "has gained" : "may have gained";
        (void)snprintf(ret, REASON_SIZE, "the job %s \"%s\" since", verb, gained);
        return STATUS_OK;
    }

    /* An administrator has given these overrides for the earlier version, and not for an editor's later one. */
    auto_json cJSON *overrides = NULL;
    TRY(json_parse(repeat->overrides.data, repeat->overrides.size, &overrides, err));
    const char *given = plugin_schema_find_restricted(executor->schema, overrides);
    if (given != NULL && is_open_to_edits(executor->schema, repeat))
        (void)snprintf(ret, REASON_SIZE, "its \"%s\" was meant for an earlier version of the job", given);
    return STATUS_OK;
}

enum status repeated_overrides_check(const struct plugin_registry *registry, const struct repeated_overrides *repeat,
                                     struct error *err)
{
    if (repeat->overrides.size == 0)
        return STATUS_OK;

    char reason[REASON_SIZE] = "";
    TRY(find_reason(registry, repeat, reason, err));
    if (reason[0] == '\0')
        return STATUS_OK;

    /* Without a known executor, each text is masked. */
    auto_buffer struct buffer masked = {.limit = ENTRY_SIZE_MAX};
    job_overrides_print_masked(registry, json_get_text(repeat->earlier, "executor"), repeat->overrides, &masked);
    buffer_append_char(&masked, '\0');
    if (masked.failed)
        return error_no_memory(err);

    /* The config comes last, because a long message is cut. */
    const char *name = json_get_text(repeat->present, "name");
    return error_set_cause(err, STATUS_CONFLICT, "cannot_repeat", SUBJECT("job", name),
                           "the run had a config of its own, and %s; run the job without that config (chronosctl job "
                           "trigger %s). The config was %s",
                           reason, name, (const char *)masked.data);
}
