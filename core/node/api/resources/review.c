/* The checks of a change that read the jobs that name the resource. Those of resource_review run on the thread pool. */
#include "node/api/resources/resource.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/names.h"
#include "node/api/request/host_rights.h"
#include "node/api/request/output_rights.h"
#include "model/notifier_scope.h"
#include "model/resource_scope.h"
#include "model/resource_users.h"
#include "node/views/coverage.h"
#include "state/tables.h"

enum { SHOWN_MAX = 10, COUNT_TEXT_SIZE = 32, LISTED_SIZE = 400 };

/* --- the jobs that name the resource --- */

/* Writes "a, b and 3 more". It names only jobs in the scope. */
static const char *list_users(struct state_view *view, const struct resource_users *users, const struct scope *scope,
                              char out[LISTED_SIZE])
{
    struct names names;
    struct job_spec spec;
    struct error ignored; /* a job that cannot be read is only counted */
    uint32_t shown = 0;
    names_init(&names);
    for (uint32_t i = 0; i < users->count && i < SHOWN_MAX; i++) {
        if (!scope_has_job(view, users->serials[i], scope) ||
            state_get_spec(view, users->serials[i], &spec, &ignored) != STATUS_OK)
            continue;
        names_add(&names, spec.name, strlen(spec.name));
        shown++;
    }
    names_list(&names, ", ", out, LISTED_SIZE - COUNT_TEXT_SIZE);
    if (shown == 0)
        (void)snprintf(out, LISTED_SIZE, "%u outside of the scope of your token", users->count);
    else if (shown < users->count)
        (void)snprintf(out + strlen(out), COUNT_TEXT_SIZE, " and %u more", users->count - shown);
    return out;
}

enum status resource_check_unused(struct state_view *view, enum resource_kind kind, const char *name,
                                  const struct scope *scope, struct error *err)
{
    struct resource_users users;
    char count[COUNT_TEXT_SIZE] = "", listed[LISTED_SIZE];
    enum status status = resource_users_find(view, kind, name, UINT32_MAX, &users, err);
    if (users.count > SHOWN_MAX)
        (void)snprintf(count, sizeof count, "%u ", users.count);
    if (status == STATUS_OK && users.count > 0)
        status = error_set_cause(err, STATUS_CONFLICT, "in_use", NO_SUBJECT, "%s%s the %s: %s", count,
                                 users.count == 1 ? "a job names" : "jobs name", resource_kind_name(kind),
                                 list_users(view, &users, scope, listed));
    resource_users_deinit(&users);
    return status;
}

/* Free *ret. */
static enum status read_job(struct state_view *view, uint64_t serial, cJSON **ret, struct error *err)
{
    struct job_row row;
    const enum status status = state_get_job_by_serial(view, serial, &row, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CORRUPT, "a row of the table links leads to no job");
    return status == STATUS_OK ? json_parse(row.document.data, row.document.size, ret, err) : status;
}

/* --- each job that names the resource has its tags --- */

static enum status keep_lacking(struct state_view *view, struct resource_users *users, const cJSON *tags,
                                struct error *err)
{
    enum status status = STATUS_OK;
    uint32_t count = 0;
    for (uint32_t i = 0; i < users->count && status == STATUS_OK; i++) {
        cJSON *job = NULL;
        status = read_job(view, users->serials[i], &job, err);
        const bool is_notifier = strncmp(json_get_text(job, "name"), NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
        const bool is_exempt = is_notifier && resource_tags(job) == NULL && variable_is_for_notifiers(tags);
        if (!is_exempt && !tags_include(resource_tags(job), tags))
            users->serials[count++] = users->serials[i];
        cJSON_Delete(job);
    }
    users->count = count;
    return status;
}

enum status resource_check_users(const struct resource_type *type, struct state_view *view, const char *name,
                                 struct bytes document, const struct scope *scope, struct error *err)
{
    const enum resource_kind kind = type->scoped_as;
    struct resource_users users = {.serials = NULL};
    char listed[LISTED_SIZE];
    cJSON *written = NULL;
    enum status status = json_parse(document.data, document.size, &written, err);
    if (status == STATUS_OK && (kind != RESOURCE_NOTIFIER || notifier_is_of_team(view, written)))
        status = resource_users_find(view, kind, name, UINT32_MAX, &users, err);
    if (status == STATUS_OK)
        status = keep_lacking(view, &users, resource_tags(written), err);
    if (status == STATUS_OK && users.count > 0)
        status = error_set(err, STATUS_CONFLICT, "jobs name the %s and lack its tags; change them first: %s",
                           type->noun, list_users(view, &users, scope, listed));
    resource_users_deinit(&users);
    cJSON_Delete(written);
    return status;
}

/* --- no config reads the variable that the caller could not write --- */

static enum status check_config(const struct resource_edit *edit, const cJSON *job, const cJSON *config,
                                struct error *err)
{
    const char *id = json_get_string(job, "executor");
    const struct plugin_component *executor =
        id != NULL ? plugin_find(edit->change.api->config.registry, CHRONOS_KIND_EXECUTOR, id) : NULL;
    if (executor == NULL)
        return error_set(err, STATUS_EXECUTOR_UNKNOWN,
                         "this node does not have the executor of a job that reads the variable; ask one that has it");
    if (host_rights_check(edit->change.caller, job, err) != STATUS_OK)
        return error_set(err, STATUS_FORBIDDEN,
                         "a job reads the variable \"%s\" on hosts that your token may not use; ask an administrator",
                         edit->name);
    const char *option = plugin_schema_find_restricted(executor->schema, config);
    if (option == NULL)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "only an administrator may change the variable \"%s\", because a config with \"%s\" reads it",
                     edit->name, option);
}

static enum status check_producers(const struct resource_edit *edit, struct state_view *view,
                                   const struct resource_users *users, struct error *err)
{
    char action[sizeof "change the variable \"\" for the job that produces an output" + sizeof edit->name];
    struct output_rights rights;
    struct job_spec spec;
    enum status status = STATUS_OK;
    (void)snprintf(action, sizeof action, "change the variable \"%s\" for the job that produces an output", edit->name);
    output_rights_init(&rights, edit->change.api, edit->change.caller, view);
    for (uint32_t i = 0; i < users->count && status == STATUS_OK; i++)
        if ((status = state_get_spec(view, users->serials[i], &spec, err)) == STATUS_OK && spec.rules.outputs.size > 0)
            output_rights_add(&rights, users->serials[i]);
    if (status == STATUS_OK)
        status = output_rights_find(&rights, err);
    for (uint32_t i = 0; i < users->count && status == STATUS_OK; i++) {
        const struct guarded_job *producer = output_rights_get(&rights, users->serials[i], "");
        if (producer != NULL)
            status = output_rights_refuse(&rights, producer, "", action, err);
    }
    output_rights_deinit(&rights);
    return status;
}

static enum status check_jobs(const struct resource_edit *edit, struct state_view *view, struct error *err)
{
    struct resource_users users;
    enum status status = resource_users_find(view, RESOURCE_VARIABLE, edit->name, UINT32_MAX, &users, err);
    for (uint32_t i = 0; i < users.count && status == STATUS_OK; i++) {
        cJSON *job = NULL;
        status = read_job(view, users.serials[i], &job, err);
        if (status == STATUS_OK)
            status = check_config(edit, job, json_get(job, "config"), err);
        cJSON_Delete(job);
    }
    if (status == STATUS_OK)
        status = check_producers(edit, view, &users, err);
    resource_users_deinit(&users);
    return status;
}

static bool mentions(struct bytes json, const char *name)
{
    char reference[sizeof "${var:}" + JOB_NAME_MAX];
    const int size = snprintf(reference, sizeof reference, "${var:%s}", name);
    return json.size > 0 && memmem(json.data, json.size, reference, (size_t)size) != NULL;
}

/* An open run may have a config of its own, or an older version of its job. Its next attempt reads the variable. */
static enum status check_run(const struct resource_edit *edit, struct state_view *view, const struct id *execution,
                             struct error *err)
{
    struct open_run run;
    struct job_row version = {.serial = 0};
    cJSON *overrides = NULL, *job = NULL;
    enum status status = state_get_open(view, execution, &run, err);
    bool reads = status == STATUS_OK && mentions(run.overrides, edit->name);
    if (status == STATUS_OK && run.overrides.size > 0)
        status = json_parse(run.overrides.data, run.overrides.size, &overrides, err);
    if (status == STATUS_OK)
        status = state_get_version(view, run.serial, run.job_version, &version, err);
    reads = status == STATUS_OK && (reads || mentions(version.document, edit->name));
    if (reads && (run.extras.approval.role == ROLE_ADMINISTRATOR || run.extras.approval.others_only))
        status = error_set(err, STATUS_FORBIDDEN,
                           "only an administrator may change the variable \"%s\" now, because an open run reads it "
                           "whose approval needs %s",
                           edit->name, run.extras.approval.others_only ? "a second person" : "an administrator");
    else if (reads)
        status = json_parse(version.document.data, version.document.size, &job, err);
    if (reads && status == STATUS_OK && !cJSON_HasObjectItem(job, "ping"))
        status = check_config(edit, job, json_get(job, "config"), err);
    if (reads && status == STATUS_OK && overrides != NULL)
        status = check_config(edit, job, overrides, err);
    cJSON_Delete(overrides);
    cJSON_Delete(job);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* without its version the run cannot start */
}

static enum status check_runs(const struct resource_edit *edit, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&open_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 0);
        status = check_run(edit, view, &execution, err);
    }
    return rows_end(&rows, status);
}

static enum status find_uncovered(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    return coverage_find_losses(view, edit->name, &edit->changed, &edit->change.caller->scope, &edit->uncovered, err);
}

enum status resource_review(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct resource_edit *edit = data;
    enum status status = STATUS_OK;
    (void)out;
    if ((edit->reviews & REVIEW_READERS) != 0 && (status = check_jobs(edit, view, err)) == STATUS_OK)
        status = check_runs(edit, view, err);
    if ((edit->reviews & REVIEW_TAGS) != 0 && status == STATUS_OK)
        status = resource_check_users(edit->type, view, edit->name, buffer_bytes(&edit->written),
                                      &edit->change.caller->scope, err);
    if ((edit->reviews & REVIEW_UNUSED) != 0 && status == STATUS_OK)
        status = resource_check_unused(view, edit->type->scoped_as, edit->name, &edit->change.caller->scope, err);
    if ((edit->reviews & REVIEW_COVERAGE) != 0 && status == STATUS_OK)
        status = find_uncovered(edit, view, err);
    return status;
}
