/* Changes that leave a job's document as it is: delete, enable, disable, a new ping_url or hook_url, and the return to
 * the sandbox. */
#include "lib/base/json_get.h"
#include "node/api/cluster/consent.h"
#include "node/api/jobs/edit.h"
#include "node/api/jobs/protection.h"
#include "node/api/request/file_rights.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/autonomous.h"
#include "model/ping.h"
#include "node/views/dropped_work.h"
#include "state/consent/consent.h"
#include "state/copies/commands.h"

/* --- delete --- */

static enum status read_deletion(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    enum status status = edit_read(change, request, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "cancel", &edit->cancel, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "keep_cron_line", &edit->keeps_cron_line, &status, err);
    return status;
}

/* A newer version may be outside of the caller's scope, and a name may belong to another job in newer entries. */
static bool is_of_this_version(const struct edit *edit)
{
    struct id id;
    const bool is_by_name = !id_parse(JOB_ID_PREFIX, edit->reference.data, edit->reference.size, &id);
    return is_by_name || edit->change.if_match[0] != '\0' || !scope_is_all(&edit->change.caller->scope);
}

static enum status list_dropped(struct edit *edit, uint64_t serial, struct error *err)
{
    struct change *change = &edit->change;
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));
    return dropped_with_job(&(struct dropping){&view, &change->caller->scope, &change->warnings, err}, serial,
                            edit->cancel);
}

static enum status write_deletion(struct edit *edit, const struct job_current *present, struct error *err)
{
    struct change *change = &edit->change;
    const bool is_adopted = job_has_cron_entry(present->document);
    struct decision decision;
    struct job_delete delete = {.id = edit->job, .cancel_running = edit->cancel};
    if (is_adopted && change->caller->role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN,
                         "deleting an adopted job changes crontabs, so only an administrator may do it");
    if (!json_has_string(present->document, "description", JOBS_FILE_RETIRED))
        TRY(file_rights_check_job(edit_state(edit), change->caller, present->spec.name, (struct bytes){NULL, 0}, err));
    enum status status = protection_check_deletion(change->caller, present, err);
    if (status == STATUS_OK)
        status = depends_check_none(edit_state(edit), present->row.serial, &change->caller->scope, err);
    if (status == STATUS_OK)
        status = edit_find_due(edit, present->row.serial, &decision, &delete.due, err);
    if (status)
        return status;
    if (change->lists_dropped)
        TRY(list_dropped(edit, present->row.serial, err));
    if (is_of_this_version(edit))
        delete.expected_version = present->row.version;
    job_delete_encode(&delete, change->command);
    if (edit->keeps_cron_line && is_adopted)
        job_delete_keep_lines(change->command);
    const struct job_change audited = edit_audited(edit, present->spec.name);
    change->audit = job_audit_document(&audited, present, NULL);
    return STATUS_OK;
}

/* --- enable, disable --- */

static enum status write_switch(struct edit *edit, const struct job_current *present, struct error *err)
{
    struct decision decision;
    struct job_enable enable = {.expected_version = present->row.version, /* for the answer */
                                .enabled = edit->kind == EDIT_ENABLE,
                                .mark_ms = edit->change.now_ms,
                                .id = edit->job};
    /* A disable acknowledges that the job has stopped by itself. */
    const enum disabled_reason reason = present->row.disabled_reason;
    edit->written.enabled = enable.enabled;
    if (enable.enabled == present->row.enabled &&
        (enable.enabled || reason == DISABLED_USER || reason == DISABLED_NONE || reason == DISABLED_QUARANTINED))
        return change_skip(&edit->change, present->row.version);
    if (!enable.enabled) {
        const enum status status = edit_find_due(edit, present->row.serial, &decision, &enable.due, err);
        if (status)
            return status;
    }
    job_enable_encode(&enable, edit->change.command);
    const struct job_change audited = edit_audited(edit, present->spec.name);
    edit->change.audit = job_audit_switch(&audited, present->row.enabled, enable.enabled);
    return STATUS_OK;
}

/* --- another ping_url or hook_url --- */

static enum status write_renewal(struct edit *edit, const struct job_current *present, struct error *err)
{
    struct change *change = &edit->change;
    struct ping_key renewal = {.serial = present->row.serial, .expected_version = present->row.version};
    const char *field = change->type->data;
    if (json_get(present->document, field) == NULL)
        return error_set(err, STATUS_CONFLICT, "the job has no %s_url, because it has no \"%s\"", field, field);
    ping_key_make(renewal.key);
    ping_key_encode(&renewal, change->command);
    edit->written.enabled = present->row.enabled;
    const struct job_change audited = edit_audited(edit, present->spec.name);
    change->audit = job_audit_shown(&audited); /* the keys are secrets */
    return STATUS_OK;
}

/* --- back into the sandbox --- */

/* It also takes the job of a notifier, whose command can have left the sandbox, too. */
static enum status build_allowance(struct change *change, struct state_view *view, struct error *err)
{
    struct id job;
    struct job_spec spec;
    TRY(job_lookup_any(view, change->match.params[0], &job, err));
    TRY(state_get_spec_by_id(view, &job, &spec, err));
    TRY(consent_check_return(change->api, view, spec.serial, err));

    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &job, id);
    sandbox_allow_encode(&job, change->command);
    change_audit(change, &(struct audit_target){.type = "job", .id = id, .name = spec.name}, NULL, NULL);
    return STATUS_OK;
}

/* --- routes --- */

static enum status build(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    struct job_current present;
    (void)view;
    buffer_clear(&edit->written.document);
    enum status status = edit_read_present(edit, &present, err);
    if (status)
        return status;
    if (edit->kind != EDIT_DELETE)
        buffer_append(&edit->written.document, present.row.document.data, present.row.document.size);
    if (edit->written.document.failed)
        status = error_no_memory(err);
    else if (edit->kind == EDIT_DELETE)
        status = write_deletion(edit, &present, err);
    else if (edit->kind == EDIT_RENEW)
        status = write_renewal(edit, &present, err);
    else
        status = write_switch(edit, &present, err);
    job_current_deinit(&present);
    return status;
}

#define SWITCH .http_status = 200, .read = edit_read, .build = build, .answer = edit_answer_job, .takes_if_match = true

static const struct change_type enabling = {EDIT_TYPE(EDIT_ENABLE), SWITCH, .action = "job.enable"};
static const struct change_type disabling = {EDIT_TYPE(EDIT_DISABLE), SWITCH, .action = "job.disable",
                                             .is_removal = true};
static const struct change_type renewing = {EDIT_TYPE(EDIT_RENEW), SWITCH, .action = "job.renew_ping_url",
                                            .data = "ping"};
static const struct change_type renewing_hook = {EDIT_TYPE(EDIT_RENEW), SWITCH, .action = "job.renew_hook_url",
                                                 .data = "hook"};
static const struct change_type deletion = {
    EDIT_TYPE(EDIT_DELETE), .action = "job.delete",   .query = CHANGE_NAMES("cancel", "keep_cron_line", "dry_run"),
    .http_status = 204,     .read = read_deletion,    .build = build,
    .takes_if_match = true, .may_list_dropped = true,
};
static const struct change_type allowance = {
    .action = "job.allow_sandbox",
    .http_status = 204,
    .build = build_allowance,
    .refusal = "the job was deleted",
};

const struct route edit_switch_routes[] = {
    {METHOD_DELETE, "/api/v1/jobs/:job", change_handle, ROLE_EDITOR, &deletion},
    {METHOD_POST, "/api/v1/jobs/:job/enable", change_handle, ROLE_OPERATOR, &enabling},
    {METHOD_POST, "/api/v1/jobs/:job/disable", change_handle, ROLE_OPERATOR, &disabling},
    {METHOD_POST, "/api/v1/jobs/:job/renew-ping-url", change_handle, ROLE_EDITOR, &renewing},
    {METHOD_POST, "/api/v1/jobs/:job/renew-hook-url", change_handle, ROLE_EDITOR, &renewing_hook},
    {METHOD_POST, "/api/v1/jobs/:job/allow-sandbox", change_handle, ROLE_ADMINISTRATOR, &allowance},
    {.pattern = NULL},
};
