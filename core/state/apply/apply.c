/* Applies a batch of entries in one transaction: dispatches each entry by type, and writes the position with the
 * rows. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "state/apply/apply_internal.h"
#include "state/runs/apply/approval.h"
#include "state/copies/apply/copies.h"
#include "state/calls/apply_internal.h"
#include "state/rounds/apply/pipelines.h"
#include "state/deadlines/apply_internal.h"
#include "state/level.h"
#include "state/inventory/apply_internal.h"

enum status apply_malformed(struct apply *a)
{
    return error_set(a->err, STATUS_CORRUPT, "the command's body is damaged, or another version of Chronos wrote it");
}

enum status apply_refuse(struct apply *a, enum status status)
{
    a->result->status = status;
    return STATUS_OK;
}

/* A list is refused only if all its items are void; the result has the status of the first one. */
void apply_void_item(struct apply *a, enum status status)
{
    if (a->result->stale_count++ == 0)
        a->result->status = status;
}

static enum status apply_noop(struct apply *a)
{
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

static enum status dispatch(struct apply *a, enum command_type type)
{
    if (type >= COMMAND_RESOURCE_PUT && type <= COMMAND_PING_EXTEND && !has_rule(a, RULE_JOB_RULES))
        return apply_malformed(a); /* these exist in format 2 alone */
    if (type >= COMMAND_OWE && type <= COMMAND_INVENTORY && !has_rule(a, RULE_HOSTS))
        return apply_malformed(a);
    switch (type) {
    case COMMAND_NOOP:
        return apply_noop(a);
    case COMMAND_JOB_PUT:
        return apply_job_put(a);
    case COMMAND_JOB_DELETE:
        return apply_job_delete(a);
    case COMMAND_JOB_ENABLE:
        return apply_job_enable(a);
    case COMMAND_DECIDE:
        return apply_decide(a);
    case COMMAND_TRIGGER:
        return apply_trigger(a);
    case COMMAND_ASSIGN:
        return apply_assign(a);
    case COMMAND_REPORT:
        return apply_report(a);
    case COMMAND_CANCEL:
        return apply_cancel(a);
    case COMMAND_CLOSE:
        return apply_close(a);
    case COMMAND_NODE_UP:
        return apply_node_up(a);
    case COMMAND_SWEEP:
        return apply_sweep(a);
    case COMMAND_NODE_GONE:
        return apply_node_gone(a);
    case COMMAND_DRAIN:
        return apply_drain(a);
    case COMMAND_REWIND:
        return apply_rewind(a);
    case COMMAND_RESOURCE_PUT:
        return apply_resource_put(a);
    case COMMAND_RESOURCE_DELETE:
        return apply_resource_delete(a);
    case COMMAND_FOLLOW:
        return apply_follow(a);
    case COMMAND_NOTE:
        return apply_note(a);
    case COMMAND_BACKFILL:
        return apply_backfill(a);
    case COMMAND_PING:
        return apply_ping(a);
    case COMMAND_PING_KEY:
        return apply_ping_key(a);
    case COMMAND_PING_EXTEND:
        return apply_ping_extend(a);
    case COMMAND_STRIKE:
        return apply_strike(a);
    case COMMAND_RELEASE:
        return apply_release(a);
    case COMMAND_OWE:
        return apply_owe(a);
    case COMMAND_HOLD:
        return apply_hold(a);
    case COMMAND_RESTORE:
        return apply_restore(a);
    case COMMAND_FEATURE_LEVEL:
        return apply_feature_level(a);
    case COMMAND_HOST_JOIN:
        return apply_host_join(a);
    case COMMAND_HOST_PRESENCE:
        return apply_host_presence(a);
    case COMMAND_HOST_EDIT:
        return apply_host_edit(a);
    case COMMAND_HOST_TOKEN:
        return apply_host_token(a);
    case COMMAND_HOST_REVOKE:
        return apply_host_revoke(a);
    case COMMAND_HOST_KEY:
        return apply_host_key(a);
    case COMMAND_HOST_ADDRESS:
        return apply_host_address(a);
    case COMMAND_HOST_REPORT:
        return apply_host_report(a);
    case COMMAND_HOST_STEP:
        return apply_host_step(a);
    case COMMAND_ROLLOUT_CONTROL:
        return apply_rollout_control(a);
    case COMMAND_COPY_ADOPT:
        return apply_copy_adopt(a);
    case COMMAND_COPY_DROP:
        return apply_copy_drop(a);
    case COMMAND_COPY_CONFIRM:
        return apply_copy_confirm(a);
    case COMMAND_COPY_FETCH:
        return apply_copy_fetch(a);
    case COMMAND_COPY_DOCUMENT:
        return apply_copy_document(a);
    case COMMAND_HANDOVER:
        return apply_handover(a);

    case COMMAND_DUE_REPORT:
        return apply_due_report(a);

    case COMMAND_INVENTORY:
        return apply_inventory(a);
    case COMMAND_ROUND_CANCEL:
        return has_rule(a, RULE_ROUNDS) ? apply_round_cancel(a) : apply_malformed(a);
    case COMMAND_ROUND_RESUME:
        return has_rule(a, RULE_ROUNDS) ? apply_round_resume(a) : apply_malformed(a);
    case COMMAND_APPROVE:
        return has_rule(a, RULE_APPROVAL) ? apply_approve(a) : apply_malformed(a);
    case COMMAND_CALLS:
        return has_rule(a, RULE_CALLS) ? apply_calls(a) : apply_malformed(a);
    case COMMAND_CALLS_TAKE:
        return has_rule(a, RULE_CALLS) ? apply_calls_take(a) : apply_malformed(a);
    case COMMAND_DEADLINE:
        return has_rule(a, RULE_DEADLINES) ? apply_deadline(a) : apply_malformed(a);
    }
    return error_set(a->err, STATUS_NOT_IMPLEMENTED,
                     "the command has type %u, written by a newer version of Chronos; skipping it would let the "
                     "nodes diverge: install that version on this node",
                     (unsigned)type);
}

static enum status check_header(struct apply *a, struct bytes command)
{
    if (command.size < COMMAND_HEADER_SIZE)
        return error_set(a->err, STATUS_CORRUPT, "the command has %zu bytes, fewer than its header", command.size);
    const uint8_t *header = command.data;
    if (header[1] > COMMAND_FORMAT_TAGGED)
        return error_set(a->err, STATUS_NOT_IMPLEMENTED,
                         "the command has format %u, written by a newer version of Chronos (this one knows %d)",
                         (unsigned)header[1], COMMAND_FORMAT_TAGGED);
    if (!command_header_is_known(command))
        return error_set(a->err, STATUS_CORRUPT, "the command's header is damaged");
    return STATUS_OK;
}

static enum status carry_out(struct apply *a, enum command_type type)
{
    enum status status = dispatch(a, type);
    if (!status && a->item_count > a->result->stale_count)
        a->result->status = STATUS_OK; /* an item of the list took effect */
    return status;
}

/* Carries out the command unless its key was used before. A refused command does not use up its key, because it
 * changed nothing that a repetition could duplicate. */
static enum status carry_out_once(struct apply *a, enum command_type type)
{
    struct idempotency idempotency;
    bool decided;
    take_idempotency(&a->body, &idempotency);
    if (a->body.failed)
        return apply_malformed(a);
    enum status status = idempotency_look(a, &idempotency, &decided);
    if (status || decided)
        return status;
    status = carry_out(a, type);
    return status || a->result->status ? status : idempotency_keep(a, &idempotency);
}

static enum status take_tagged(struct apply *a, enum command_type type)
{
    if (!take_command_fields(&a->body, type, &a->origin, &a->own))
        return error_set(a->err, STATUS_NOT_IMPLEMENTED,
                         "the command has a field that a newer version of Chronos wrote");
    return a->body.failed ? apply_malformed(a) : check_credential(a);
}

static enum status apply_entry(struct apply *a, const struct state_entry *entry, struct apply_result *result)
{
    struct state_meta *work = &a->state->work;
    assert(entry->index == work->applied.index + 1);
    assert(entry->term >= work->applied.term);
    if (entry->command.size == 0) { /* a no-op or a configuration, which belongs to consensus */
        *result = (struct apply_result){.index = entry->index};
        work->applied = (struct state_position){entry->index, entry->term};
        return STATUS_OK;
    }
    enum status status = check_header(a, entry->command);
    if (status)
        return status;
    int64_t stamp = command_stamp_of(entry->command);
    if (stamp > work->last_stamp)
        work->last_stamp = stamp;
    *result = (struct apply_result){.index = entry->index};
    a->result = result;
    a->now_ms = work->last_stamp; /* time never goes back, also if the leader changes */
    bool has_fields = command_format_of(entry->command) == COMMAND_FORMAT_TAGGED;
    a->level = work->feature_level >= LEVEL_ROUNDS ? work->feature_level : command_format_of(entry->command);
    a->wall_ms = has_fields ? command_wall_of(entry->command) : a->now_ms;
    a->body = command_body(entry->command);
    a->item_count = 0;
    a->event_count = 0;
    a->origin.principal[0] = '\0';
    a->origin.audit.action.size = 0;
    memset(&a->own, 0, sizeof a->own);
    a->shown.size = 0;
    status = has_fields ? take_tagged(a, command_type_of(entry->command)) : STATUS_OK;
    if (!status && !result->status)
        status = command_is_idempotent(entry->command) ? carry_out_once(a, command_type_of(entry->command))
                                                       : carry_out(a, command_type_of(entry->command));
    if (!status && a->origin.audit.action.size > 0 && !result->status && result->replayed_status == 0)
        status = write_audit(a);
    if (status)
        return status;
    work->applied = (struct state_position){entry->index, entry->term};
    return STATUS_OK;
}

static enum status apply_all(struct apply *a, const struct state_entry *entries, uint32_t count,
                             struct apply_result *results)
{
    for (uint32_t i = 0; i < count; i++) {
        a->changes->index = entries[i].index;
        enum status status = apply_entry(a, &entries[i], &results[i]);
        if (status == STATUS_NOT_FOUND) /* leaves `err` untouched, whose code error_wrap returns */
            status = error_set(a->err, STATUS_CORRUPT, "a row that the entry needs is missing");
        if (status)
            return error_wrap(a->err, "apply entry %" PRIu64, entries[i].index);
    }
    if (a->changes->rows.failed)
        return apply_buffer_failed(a, &a->changes->rows, "the changes of a batch");
    return state_write_meta(a->state, &a->txn, &a->state->work, a->err);
}

enum status state_apply(struct state *state, const struct state_entry *entries, uint32_t count,
                        struct apply_result *results, struct state_changes *changes, struct error *err)
{
    if (count == 0)
        return STATUS_OK;
    struct apply a = {.state = state, .changes = changes, .err = err};
    struct state_changes_mark mark = state_changes_mark(changes);
    state->work = state->meta;
    enum status status = store_begin(state->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &a.txn, err);
    if (status)
        return status;
    status = apply_all(&a, entries, count, results);
    if (status)
        store_abort(&a.txn);
    else
        status = store_commit(&a.txn, err);
    if (status)
        state_changes_rewind(changes, mark);
    else
        state->meta = state->work;
    state_changes_link(changes);
    return status;
}
