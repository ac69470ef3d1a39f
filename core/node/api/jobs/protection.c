#include "node/api/jobs/protection.h"

#include <stdio.h>

#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "node/api/jobs/protected_inputs.h"
#include "node/api/request/job_rights.h"
#include "state/rounds/inheritance.h"

#define FOR_ADMINISTRATORS "a job whose approval needs an administrator"

/* The job before and after the edit. */
struct side {
    const cJSON *document;
    const struct job_rules *rules;
};

struct review {
    const struct api *api;
    struct side before, after;
    struct error *err;
};

static bool differ(const struct review *r, const char *member)
{
    return !json_members_equal(r->before.document, r->after.document, member);
}

static void scope_of(const struct review *r, const cJSON *document, struct scope *ret)
{
    inheritance_scope(&r->api->indexes.teams, json_get_text(document, "name"), json_get(document, "tags"), ret);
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

/* --- requests --- */

/* A run follows its job to other hosts until it is approved. */
static enum status check_placement(const struct review *r, uint64_t serial)
{
    struct state_view view;
    struct job_marks marks;
    if (r->before.rules->approval_role != ROLE_ADMINISTRATOR || !differ(r, "placement"))
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(r->api->config.cluster), &view, r->err);
    if (status)
        return status;
    status = state_get_marks(&view, serial, &marks, r->err);
    state_view_end(&view);
    if (status || marks.asking == 0)
        return status;
    return error_set_field(r->err, STATUS_FORBIDDEN, "/placement",
                           "only an administrator may change the placement now, because a run waits whose approval "
                           "needs an administrator; cancel that run first");
}

enum status protection_check_edit(struct edit *edit, const struct job_current *present, const struct job_document *job,
                                  const cJSON *document, struct error *err)
{
    if (edit->change.caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    const struct review r = {
        edit->change.api, {present->document, &present->spec.rules}, {document, &job->spec.rules}, err};
    const bool may_change_inputs =
        edit_depends_differ(edit, present) || protected_inputs_may_change(present->document, document);
    enum status status = check_own(&r);
    if (status == STATUS_OK)
        status = check_placement(&r, present->row.serial);
    if (status || (!may_change_inputs && !protected_steps_may_move(present->document, document)))
        return status;
    edit->serial = present->row.serial;
    return change_compute(&edit->change, protected_inputs_check, present->row.serial << 32 ^ present->row.version, err);
}

enum status protection_check_deletion(const struct caller *caller, const struct job_current *present, struct error *err)
{
    if (caller->role == ROLE_ADMINISTRATOR || present->spec.rules.approval_role != ROLE_ADMINISTRATOR)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "only an administrator may delete " FOR_ADMINISTRATORS "; you can disable it");
}
