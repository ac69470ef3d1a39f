/* The command APPROVE, and what readers see of approvals. */
#include "state/runs/approval.h"

#include "state/command_decode.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"
#include "state/rows/record_internal.h"
#include "state/runs/inputs.h"
#include "state/tables.h"

void approve_encode(const struct approve *command, struct buffer *out)
{
    put_tagged_header(out, COMMAND_APPROVE);
    put_id(out, &command->execution);
    put_u8(out, command->is_approved);
    put_string(out, command->comment);
    if (command->revision != 0)
        put_u32(out, command->revision);
    fields_end(out, fields_begin(out));
}

bool approval_bars(const struct run_approval *approval, const char *principal)
{
    return approval->others_only && (principal[0] == '\0' || texts_have(approval->askers, principal));
}

bool approval_is_of_same_time(const struct open_run *a, const struct open_run *b)
{
    return a->pinned && b->pinned && a->serial == b->serial && a->created_ms == b->created_ms &&
           a->job_version == b->job_version && id_compare(run_round(a), run_round(b)) == 0;
}

bool approval_is_shared(const struct open_run *a, const struct open_run *b)
{
    return run_awaits_approval(a) && run_awaits_approval(b) && approval_is_of_same_time(a, b);
}

void approval_write(struct json_writer *w, const struct run_extras *extras, bool has_ended)
{
    const struct run_approval *approval = &extras->approval;
    static const char *const states[] = {"", "waiting", "approved", "refused", "timed_out"};
    static const char *const roles[] = {"none", "viewer", "operator", "editor", "administrator"}; /* enum role */
    if (approval->state <= APPROVAL_NONE || approval->state > APPROVAL_TIMED_OUT)
        return;
    json_key(w, "approval");
    json_object_begin(w);
    json_member_string(w, "state",
                       has_ended && approval->state == APPROVAL_WAITING ? "withdrawn" : states[approval->state]);
    json_member_string(w, "role", roles[(uint64_t)approval->role < sizeof roles / sizeof *roles ? approval->role : 0]);
    json_member_bool(w, "others_only", approval->others_only != 0);
    json_member_string(w, "triggered_by", texts_next(approval->askers, NULL));
    json_key(w, "requested_by");
    json_array_begin(w);
    for (const char *name = NULL; (name = texts_next(approval->askers, name)) != NULL;)
        json_string(w, name);
    json_array_end(w);
    json_member_time(w, "expires_at", approval->expires_ms);
    json_member_string(w, "by", texts_next(approval->by, NULL));
    json_member_time(w, "at", approval->decided_ms);
    json_member_string(w, "comment", texts_next(approval->comment, NULL));
    const uint32_t revision = inputs_revision(approval->inputs, NULL);
    if (revision != 0)
        json_member_int(w, "revision", revision);
    inputs_write(w, extras, has_ended);
    json_object_end(w);
}

enum status state_next_approval(struct state_view *view, const struct id *after, struct id *ret_execution,
                                uint64_t *ret_serial, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&approvals_table), KEY(&approvals_table, after), err);
    struct link_row link;
    enum status status = rows_first(&rows, &link);
    if (status)
        return status;
    *ret_execution = key_id(&rows.key, 0);
    *ret_serial = (uint64_t)link.on;
    return STATUS_OK;
}
