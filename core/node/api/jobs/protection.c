#include "node/api/jobs/protection.h"

#include <stdio.h>

#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "node/api/request/job_rights.h"
#include "node/job/dependencies.h"
#include "node/job/lineage.h"
#include "node/job/scope.h"
#include "state/rounds/inheritance.h"

#define FOR_ADMINISTRATORS "a job whose approval needs an administrator"

/* The job before and after the edit. */
struct side {
    const cJSON *document;
    const struct job_rules *rules;
    struct bytes depends;
};

struct review {
    const struct api *api;
    const struct scope *scope; /* of the caller */
    uint64_t serial;
    struct side before, after;
    struct state_view view;
    /* The parameters whose rules or way the edit changes, for the jobs below: */
    struct buffer own;     /* texts: of this job */
    struct lineage above;  /* all of these jobs, which are behind changed links */
    bool has_values_above; /* one of them declares a parameter */
    struct error *err;
};

static bool differ(const struct review *r, const char *member)
{
    const cJSON *before = json_get(r->before.document, member), *after = json_get(r->after.document, member);
    return before != after && !json_equal(before, after);
}

static struct job_label label_of(const cJSON *document)
{
    struct job_label label = {.tags = json_get(document, "tags")}; /* borrowed */
    (void)snprintf(label.name, sizeof label.name, "%s", json_get_text(document, "name"));
    return label;
}

static void scope_of(const struct review *r, const cJSON *document, struct scope *ret)
{
    const struct job_label label = label_of(document);
    inheritance_scope(&r->api->indexes.teams, &label, ret);
}

static bool is_in(const struct scope *scope, const cJSON *document)
{
    return scope_matches(scope, json_get_text(document, "name"), json_get(document, "tags"));
}

/* --- the job itself --- */

static bool weakens_approval(const struct job_rules *before, const struct job_rules *after)
{
    const bool waits_longer =
        before->approval_timeout_ms != 0 &&
        (after->approval_timeout_ms == 0 || after->approval_timeout_ms > before->approval_timeout_ms);
    return after->approval_role < before->approval_role || after->approval_others_only < before->approval_others_only ||
           waits_longer;
}

/* `what`: the kind of job, for the message. */
static enum status check_guards(const struct review *r, const char *what)
{
    struct scope before, after;
    if (weakens_approval(r->before.rules, r->after.rules))
        return error_set_field(r->err, STATUS_FORBIDDEN, "/approval",
                               "only an administrator may remove or weaken the approval of %s", what);
    scope_of(r, r->before.document, &before);
    scope_of(r, r->after.document, &after);
    if (!scope_equals(&before, &after))
        return error_set_field(r->err, STATUS_FORBIDDEN, differ(r, "tags") ? "/tags" : "/name",
                               "only an administrator may change the team of %s", what);
    return STATUS_OK;
}

/* Each of these frees the name for a job without approval. */
static enum status check_name(const struct review *r)
{
    if (differ(r, "name"))
        return error_set_field(r->err, STATUS_FORBIDDEN, "/name",
                               "only an administrator may rename " FOR_ADMINISTRATORS);
    if (r->after.rules->deletes_after_last != AFTER_LAST_DISABLE &&
        (differ(r, "after_last") || differ(r, "schedule") || r->after.rules->end_ms != r->before.rules->end_ms ||
         r->after.rules->max_runs != r->before.rules->max_runs))
        return error_set_field(r->err, STATUS_FORBIDDEN, "/after_last",
                               "only an administrator may choose when Chronos deletes " FOR_ADMINISTRATORS);
    return STATUS_OK;
}

static enum status check_own(const struct review *r)
{
    const char *option = job_restricted_option(r->api, r->before.document);
    char what[ERROR_FIELD_SIZE];
    if (r->before.rules->approval_role == ROLE_ADMINISTRATOR)
        return check_guards(r, FOR_ADMINISTRATORS) ? r->err->code : check_name(r);
    (void)snprintf(what, sizeof what, "a job that has \"%s\"", option != NULL ? option : "");
    return option != NULL ? check_guards(r, what) : STATUS_OK;
}

/* --- what the edit changes for the jobs below --- */

static void add_changed_params(struct review *r, const struct side *side, const struct side *other)
{
    const bool has_other_sets = differ(r, "each");
    const cJSON *param;
    cJSON_ArrayForEach(param, json_get(side->document, "params")) {
        const cJSON *counterpart = json_get(json_get(other->document, "params"), param->string);
        if (has_other_sets || counterpart == NULL || !json_equal(param, counterpart))
            texts_add(&r->own, param->string);
    }
}

/* Both lists are sorted, so the search goes on where the last one ended. */
static bool has_link(struct bytes depends, const char *item, size_t *hint)
{
    for (size_t tried = 0; tried < depends.size; tried += DEPENDS_ITEM_SIZE) {
        *hint = (*hint + DEPENDS_ITEM_SIZE) % depends.size;
        if (memcmp((const char *)depends.data + *hint, item, DEPENDS_ITEM_SIZE) == 0)
            return true;
    }
    return false;
}

/* With `any`, each parent decides whether the job runs without the values of the others. */
static void add_changed_links(struct review *r, const struct side *side, const struct side *other)
{
    const bool has_any = side->rules->depends_any || other->rules->depends_any;
    if (texts_equal(side->depends, other->depends) && side->rules->depends_any == other->rules->depends_any)
        return;
    for (size_t at = 0, hint = 0; at < side->depends.size; at += DEPENDS_ITEM_SIZE) {
        const char *item = (const char *)side->depends.data + at;
        if (has_any || !has_link(other->depends, item, &hint))
            lineage_add_depends(&r->above, (struct bytes){item, DEPENDS_ITEM_SIZE});
    }
}

static void find_changes(struct review *r)
{
    struct job_spec spec;
    add_changed_params(r, &r->before, &r->after);
    add_changed_params(r, &r->after, &r->before);
    add_changed_links(r, &r->before, &r->after);
    add_changed_links(r, &r->after, &r->before);
    for (const struct relative *at = NULL; !r->has_values_above && (at = lineage_next(&r->above, at)) != NULL;)
        r->has_values_above = lineage_read(&r->above, at->serial, &spec) && spec.rules.param_names.size > 0;
}

/* --- a job with an option for administrators --- */

struct heir {
    const char *option;
    bool is_edited;
    struct scope inherited;
    struct job_spec spec;
};

/* A job that declares a parameter checks its value itself. */
static bool takes_unchecked(const struct heir *heir, struct bytes names, bool inherits)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;)
        if (!value_names_have(heir->spec.rules.param_names, name) &&
            (inherits || rules_name_param(&heir->spec.rules, name)))
            return true;
    return false;
}

static enum status refuse(struct review *r, const struct heir *heir, const char *field)
{
    const bool is_named = !heir->is_edited && scope_has_job(&r->view, heir->spec.serial, r->scope);
    return error_set_field(r->err, STATUS_FORBIDDEN, field,
                           "only an administrator may change which parameters reach a job that has \"%s\"%s%.100s%s",
                           heir->option, is_named ? ", as \"" : "", is_named ? heir->spec.name : "",
                           is_named ? "\" does; if that job declares them itself, editors may" : "");
}

static enum status check_own_params(struct review *r, const struct heir *heir)
{
    const bool inherited = is_in(&heir->inherited, r->before.document),
               inherits = is_in(&heir->inherited, r->after.document);
    if (takes_unchecked(heir, texts_of(&r->own), inherited || inherits))
        return refuse(r, heir, differ(r, "params") ? "/params" : "/each");
    if (inherited != inherits && takes_unchecked(heir, r->after.rules->param_names, true))
        return refuse(r, heir, differ(r, "tags") ? "/tags" : "/name");
    return STATUS_OK;
}

static enum status check_params_above(struct review *r, const struct heir *heir)
{
    struct job_spec spec;
    for (const struct relative *at = NULL; r->has_values_above && (at = lineage_next(&r->above, at)) != NULL;) {
        const bool inherits = scope_has_job(&r->view, at->serial, &heir->inherited);
        if (lineage_read(&r->above, at->serial, &spec) && takes_unchecked(heir, spec.rules.param_names, inherits))
            return refuse(r, heir, "/depends_on");
    }
    return STATUS_OK;
}

/* Only the members that say whether the job is protected, and its team. */
static enum status read_document(struct review *r, const struct id *job, cJSON **ret)
{
    static const char *const members[] = {"name", "tags", "executor", "config"};
    struct job_row row;
    const enum status status = state_get_job(&r->view, job, &row, r->err);
    if (status || (*ret = cJSON_CreateObject()) == NULL)
        return status ? status : error_no_memory(r->err);
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        cJSON *member = document_member_parse(row.document, members[i]);
        if (document_member(row.document, members[i]).size > 0 && !cJSON_AddItemToObject(*ret, members[i], member)) {
            cJSON_Delete(member);
            return error_no_memory(r->err);
        }
    }
    return STATUS_OK;
}

static enum status check_heir(struct review *r, uint64_t serial)
{
    struct heir heir = {.is_edited = serial == r->serial};
    struct buffer kept;
    cJSON *document = NULL;
    buffer_init(&kept, ENTRY_SIZE_MAX);
    enum status status = row_load(&r->view, KEY(&sched_table, serial), &kept, &heir.spec, r->err);
    if (!status && !(status = read_document(r, &heir.spec.id, &document)) &&
        (heir.option = job_restricted_option(r->api, document)) != NULL) {
        scope_of(r, document, &heir.inherited);
        if (heir.is_edited || !(status = check_own_params(r, &heir)))
            status = check_params_above(r, &heir);
    }
    cJSON_Delete(document);
    buffer_deinit(&kept);
    return or_absent(status);
}

static enum status check_heirs(struct review *r)
{
    const bool may_move = r->after.rules->param_names.size > 0 && (differ(r, "tags") || differ(r, "name"));
    struct lineage below;
    find_changes(r);
    if (r->own.failed || r->above.status)
        return r->own.failed ? error_no_memory(r->err) : lineage_error(&r->above, r->err);
    if (r->own.size == 0 && !r->has_values_above && !may_move)
        return STATUS_OK;
    enum status status = check_heir(r, r->serial);
    lineage_init(&below, &r->view, &children_table);
    lineage_add_links(&below, r->serial);
    for (const struct relative *at = NULL; !status && (at = lineage_next(&below, at)) != NULL;)
        status = check_heir(r, at->serial);
    if (!status && (below.status || r->above.status))
        status = lineage_error(below.status ? &below : &r->above, r->err);
    lineage_deinit(&below);
    return status;
}

/* --- requests --- */

static enum status check_edit(struct review *r)
{
    enum status status = check_own(r);
    if (status || (status = state_view_begin(cluster_state(r->api->config.cluster), &r->view, r->err)))
        return status;
    buffer_init(&r->own, JOB_DOCUMENT_MAX);
    lineage_init(&r->above, &r->view, &parents_table);
    status = check_heirs(r);
    lineage_deinit(&r->above);
    buffer_deinit(&r->own);
    state_view_end(&r->view);
    return status;
}

enum status protection_check_edit(const struct api *api, const struct caller *caller, const struct job_current *present,
                                  const struct job_document *job, struct error *err)
{
    cJSON *document = NULL;
    if (caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    enum status status = json_parse(job->text.data, job->text.size, &document, err);
    if (status)
        return status;
    status = check_edit(
        &(struct review){.api = api,
                         .scope = &caller->scope,
                         .serial = present->row.serial,
                         .before = {present->document, &present->spec.rules, buffer_bytes(&present->depends)},
                         .after = {document, &job->spec.rules, buffer_bytes(&job->depends)},
                         .err = err});
    cJSON_Delete(document);
    return status;
}

enum status protection_check_deletion(const struct caller *caller, const struct job_current *present, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR || present->spec.rules.approval_role != ROLE_ADMINISTRATOR)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "only an administrator may delete " FOR_ADMINISTRATORS "; you can disable it");
}
