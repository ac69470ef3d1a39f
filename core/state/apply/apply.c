/* Applies a batch of entries in one transaction: dispatches each entry by type, and writes the position with the
 * rows. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "state/apply/apply_internal.h"
#include "state/audit/apply_internal.h"
#include "state/audit/grant.h"
#include "state/idempotency/apply_internal.h"
#include "state/level.h"
#include "state/sources/record.h"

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

enum status apply_noop(struct apply *a)
{
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

static enum status dispatch(struct apply *a, enum command_type type)
{
#define X(name, number, function, ...) [number] = function,
    static enum status (*const functions[])(struct apply *) = {COMMAND_TYPES(X)};
#undef X
    const uint32_t level = command_traits_of(type).level;
    if (level == 0)
        return error_set(a->err, STATUS_NOT_IMPLEMENTED,
                         "the command has type %u, written by a newer version of Chronos; skipping it would let the "
                         "nodes diverge: install that version on this node",
                         (unsigned)type);
    if (a->level < level)
        return apply_malformed(a);
    return functions[type](a);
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
    a->now_ms = a->view.stamp_ms = work->last_stamp; /* time never goes back, also if the leader changes */
    bool has_fields = command_format_of(entry->command) == COMMAND_FORMAT_TAGGED;
    a->level = work->feature_level >= LEVEL_ROUNDS ? work->feature_level : command_format_of(entry->command);
    a->wall_ms = has_fields ? command_wall_of(entry->command) : a->now_ms;
    a->body = command_body(entry->command);
    a->claim = command_needs_claims(entry->command) ? CLAIM_NEEDED : CLAIM_INCLUDED;
    a->item_count = 0;
    a->event_count = 0;
    a->down_nodes[0] = '\0';
    a->unready_nodes[0] = '\0';
    a->origin.principal[0] = '\0';
    a->origin.audit.action.size = 0;
    a->origin.deployment.size = 0;
    memset(&a->own, 0, sizeof a->own);
    a->shown.size = 0;
    status = has_fields ? take_tagged(a, command_type_of(entry->command)) : STATUS_OK;
    if (!status && !result->status && a->origin.deployment.size > 0)
        status = deployment_check(a);
    if (!status && !result->status)
        status = command_is_idempotent(entry->command) ? carry_out_once(a, command_type_of(entry->command))
                                                       : carry_out(a, command_type_of(entry->command));
    if (!status && a->origin.audit.action.size > 0 && !result->status && result->replayed_status == 0)
        status = write_audit_with_grant(a, audit_grant_of(entry->command));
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
        row_copies_clear(&a->view);
        if (status == STATUS_NOT_FOUND) /* leaves `err` untouched, whose code error_wrap returns */
            status = error_set(a->err, STATUS_CORRUPT, "a row that the entry needs is missing");
        if (status)
            return error_wrap(a->err, "apply entry %" PRIu64, entries[i].index);
    }
    if (a->changes->rows.failed)
        return apply_buffer_failed(a, &a->changes->rows, "the changes of a batch");
    return state_write_meta(a->state, &a->view.txn, &a->state->work, a->err);
}

enum status state_apply(struct state *state, const struct state_entry *entries, uint32_t count,
                        struct apply_result *results, struct state_changes *changes, struct error *err)
{
    if (count == 0)
        return STATUS_OK;
    struct apply a = {
        .state = state, .view = {.state = state, .copies = state->copies}, .changes = changes, .err = err};
    struct state_changes_mark mark = state_changes_mark(changes);
    state->work = state->meta;
    state_pack_tables(state->store, state->tables, state->meta.feature_level);
    enum status status = store_begin(state->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &a.view.txn, err);
    if (status)
        return status;
    status = apply_all(&a, entries, count, results);
    buffer_deinit(&a.view.completed);
    state->copies = a.view.copies;
    if (status)
        store_abort(&a.view.txn);
    else
        status = store_commit(&a.view.txn, err);
    if (status)
        state_changes_rewind(changes, mark);
    else
        state->meta = state->work;
    state_changes_link(changes);
    return status;
}
