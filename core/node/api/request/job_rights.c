#include "node/api/request/job_rights.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "node/api/request/context.h"
#include "node/api/request/host_rights.h"
#include "node/api/request/job_scope.h"
#include "model/fields.h"
#include "model/resource_scope.h"
#include "state/runs/restricted.h"

static enum status refuse_option(const char *option, struct error *err)
{
    return error_set(err, STATUS_FORBIDDEN,
                     "only an administrator may set \"%s\" like this, or change the config of a job that has it",
                     option);
}

static bool runs_the_same(const cJSON *a, const cJSON *b)
{
    return json_members_equal(a, b, "config") && json_members_equal(a, b, "executor");
}

/* NULL: it reports by ping, or this node does not have it. */
static const struct plugin_component *executor_of(const struct api *api, const cJSON *document)
{
    const char *id = json_get_string(document, "executor");
    return id != NULL ? plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, id) : NULL;
}

const char *job_restricted_option(const struct api *api, const cJSON *document)
{
    const struct plugin_component *executor = executor_of(api, document);
    const cJSON *config = json_get(document, "config");
    return executor != NULL ? plugin_schema_find_restricted(executor->schema, config) : NULL;
}

static void list_restricted(const struct plugin_schema *schema, struct buffer *list)
{
    struct chronos_option option;
    for (uint32_t i = 0; plugin_schema_option(schema, i, &option); i++) {
        if ((option.flags & CHRONOS_OPTION_ADMINISTRATOR) != 0)
            buffer_append_char(list, RESTRICTED_ALWAYS);
        else if ((option.flags & CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE) != 0)
            buffer_append_char(list, RESTRICTED_IF_NEGATIVE);
        else
            continue;
        buffer_append(list, option.name, strlen(option.name) + 1);
    }
}

void job_rights_add_restricted(const struct api *api, struct buffer *command)
{
    auto_buffer struct buffer list = {.limit = JOB_DOCUMENT_MAX};
    for (size_t i = 0; i < plugin_component_count(api->config.registry); i++) {
        const struct plugin_component *component = plugin_component_at(api->config.registry, i);
        if (component->kind == CHRONOS_KIND_EXECUTOR)
            list_restricted(component->schema, &list);
    }

    /* Without the list, apply takes each option for a restricted one. */
    if (!list.failed && list.size > 0)
        command_add_field(command, COMMAND_FIELD_RESTRICTED, buffer_bytes(&list));
}

/* `option` NULL: anybody may run `document` instead of `stored`. */
static enum status check_unchanged(const char *option, const cJSON *document, const cJSON *stored, struct error *err)
{
    if (option == NULL)
        return STATUS_OK;
    if (!runs_the_same(document, stored))
        return refuse_option(option, err);
    if (!json_members_equal(document, stored, "placement"))
        return error_set_field(err, STATUS_FORBIDDEN, "/placement",
                               "only an administrator may change the placement of a job that has \"%s\"", option);
    if (!json_members_equal(document, stored, "failover_after"))
        return error_set_field(err, STATUS_FORBIDDEN, "/failover_after",
                               "only an administrator may change failover_after of a job that has \"%s\"", option);
    if (!json_members_equal(document, stored, "params"))
        return error_set_field(err, STATUS_FORBIDDEN, "/params",
                               "only an administrator may change the parameters of a job that has \"%s\"", option);
    if (!json_members_equal(document, stored, "each"))
        return error_set_field(err, STATUS_FORBIDDEN, "/each",
                               "only an administrator may change the sets of a job that has \"%s\"", option);
    return STATUS_OK;
}

/* What others than administrators may change in a protected job. A field that is missing here is protected. */
static const char *const open_fields[] = {
    "name", "description", "tags", "enabled", "watched", "cron_entry", "retention",
    /* When it runs: */
    "schedule", "timezone", "own_timezone", "dst_gap", "dst_overlap", "day_match", "start_at", "end_at", "max_runs",
    "after_last", "jitter", "exclude", "only", "on_excluded", "missed_run_policy", "catchup_window", "catchup_limit",
    "autonomous", "ping",
    /* Overlaps and pipelines; protection.h has further rules for some of them: */
    "concurrency", "max_concurrent", "locks", "rollout", "calls", "depends_on", "depends_match", "outputs", "approval",
    "one_round_at_a_time", "concurrency_covers", "start_when",
    /* Failures and alerts: */
    "timeout", "retry_policy", "on_node_loss", "on_lease_loss", "disable_on_failure", "every_run_counts", "deadline",
    "notify", "warn_after", "max_silence", "notify_after_failures", "notify_after", "ignore_advice",
    "accepted_warnings", "preflight"};

static bool is_open_field(const char *name)
{
    for (size_t i = 0; i < sizeof open_fields / sizeof *open_fields; i++)
        if (strcmp(open_fields[i], name) == 0)
            return true;
    return false;
}

/* Returns true if the two hooks differ at most in `in_order`, which follows from the open field `concurrency`. */
static bool keeps_hook(const cJSON *document, const cJSON *stored)
{
    const cJSON *hook = json_get(document, "hook");
    const cJSON *stored_hook = json_get(stored, "hook");
    const bool keeps_overlap =
        json_members_equal(document, stored, "concurrency") && json_members_equal(document, stored, "max_concurrent");
    if (keeps_overlap || !cJSON_IsObject(hook) || !cJSON_IsObject(stored_hook))
        return json_members_equal(document, stored, "hook");

    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        const bool must_stay = job_field_is_in(field, "/hook") && strcmp(field->name, "in_order") != 0;
        if (must_stay && !json_members_equal(hook, stored_hook, field->name))
            return false;
    }
    return true;
}

/* Refuses a change of each field that is not open. `option` protects the job. */
static enum status check_protected_fields(const char *option, const cJSON *document, const cJSON *stored,
                                          struct error *err)
{
    for (const char *const *name = job_field_names(JOB_NAMES_WRITABLE); *name != NULL; name++) {
        if (is_open_field(*name))
            continue;
        const bool is_kept =
            strcmp(*name, "hook") == 0 ? keeps_hook(document, stored) : json_members_equal(document, stored, *name);
        if (is_kept)
            continue;

        char field[ERROR_FIELD_SIZE];
        (void)snprintf(field, sizeof field, "/%s", *name);
        return error_set_field(err, STATUS_FORBIDDEN, field,
                               "only an administrator may change %s of a job that has \"%s\"", *name, option);
    }
    return STATUS_OK;
}

static enum status check_scope(const struct caller *caller, const cJSON *document, const char *what, struct error *err)
{
    char scope[SCOPE_TEXT_SIZE];
    if (scope_has_document(&caller->scope, document))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "%s outside of the scope of your token: %s", what,
                     scope_text(&caller->scope, scope));
}

static enum status check_new_scope(const struct caller *caller, const cJSON *document, struct error *err)
{
    char text[SCOPE_TEXT_SIZE], flags[SCOPE_TEXT_SIZE];
    struct scope by_tags = caller->scope;
    by_tags.name_prefix[0] = '\0';
    if (scope_owns(&by_tags, resource_tags(document)))
        return check_scope(caller, document, "the job would be", err);
    return error_set(err, STATUS_FORBIDDEN,
                     "the job would be outside of the scope of your token: %s; give it these tags: under "
                     "`tags` in a job file, or as flags of job create and migrate (%s)",
                     scope_text(&caller->scope, text), scope_tag_flags(&caller->scope, flags));
}

/* Returns the option that protects the job before or after a change, or NULL. */
static const char *protecting_option(const struct api *api, const cJSON *document, const cJSON *stored)
{
    const char *option = job_restricted_option(api, document);
    return option != NULL ? option : job_restricted_option(api, stored);
}

enum status notifier_rights_check(const struct api *api, const struct caller *caller, const cJSON *document,
                                  const cJSON *stored, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    return check_unchanged(protecting_option(api, document, stored), document, stored, err);
}

enum status job_rights_check_parsed(const struct api *api, const struct caller *caller, const cJSON *document,
                                    const cJSON *stored, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;

    TRY(check_new_scope(caller, document, err));
    TRY(host_rights_check(caller, stored, err));
    TRY(host_rights_check(caller, document, err));

    const char *option = protecting_option(api, document, stored);
    if (option == NULL)
        return STATUS_OK;

    TRY(check_unchanged(option, document, stored, err));
    return check_protected_fields(option, document, stored, err);
}

enum status job_rights_check(const struct api *api, const struct caller *caller, struct bytes text, const cJSON *stored,
                             struct error *err)
{
    cJSON *document = NULL;
    enum status status =
        caller->role != ROLE_ADMINISTRATOR ? json_parse(text.data, text.size, &document, err) : STATUS_OK;
    if (status == STATUS_OK)
        status = job_rights_check_parsed(api, caller, document, stored, err);
    cJSON_Delete(document);
    return status;
}

static enum status refuse_unknown_executor(struct error *err)
{
    return error_set_field(err, STATUS_EXECUTOR_UNKNOWN, "/config",
                           "this node does not have the executor; ask one that has it");
}

enum status job_rights_check_overrides(const struct caller *caller, const struct plugin_component *executor,
                                       const cJSON *config, const cJSON *overrides, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    if (caller->role < ROLE_EDITOR)
        return error_set_field(err, STATUS_FORBIDDEN, "/config",
                               "a run with a config of its own needs the role editor; yours is %s",
                               role_name(caller->role));
    if (executor == NULL)
        return refuse_unknown_executor(err);
    const char *option = plugin_schema_find_restricted(executor->schema, config);
    if (option == NULL)
        option = plugin_schema_find_restricted(executor->schema, overrides);
    return option == NULL ? STATUS_OK : refuse_option(option, err);
}

static enum status check_old_overrides(const struct api *api, const struct caller *caller, const cJSON *document,
                                       struct bytes text, struct error *err)
{
    cJSON *overrides = NULL;
    enum status status = json_parse(text.data, text.size, &overrides, err);
    if (status == STATUS_OK)
        status = job_rights_check_overrides(caller, executor_of(api, document), json_get(document, "config"), overrides,
                                            err);
    cJSON_Delete(overrides);
    return status == STATUS_FORBIDDEN ? error_wrap(err, "the run had a config of its own") : status;
}

enum status job_rights_check_replay(const struct api *api, const struct caller *caller, const cJSON *document,
                                    const cJSON *present, struct bytes overrides, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    enum status status = check_scope(caller, document, "the run had a version of the job that is", err);
    if (status != STATUS_OK)
        return status;
    const bool is_other =
        overrides.size > 0 || !runs_the_same(document, present) || !json_members_equal(document, present, "placement");
    if (is_other &&
        (host_rights_check(caller, document, err) != STATUS_OK || host_rights_check(caller, present, err) != STATUS_OK))
        return error_wrap(err, "the run had another config or placement than the job has");
    if (executor_of(api, document) == NULL && !runs_the_same(document, present))
        return refuse_unknown_executor(err);
    if (check_unchanged(job_restricted_option(api, document), document, present, err) != STATUS_OK)
        return error_wrap(err, "the run had another version of the job");
    return overrides.size > 0 ? check_old_overrides(api, caller, document, overrides, err) : STATUS_OK;
}
