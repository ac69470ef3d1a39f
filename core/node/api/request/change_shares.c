/* What a change adds to the limits that scopes share. The driver knows most of it from the command; `build` declares
 * the rest with change_use. */
#include "node/api/request/change_internal.h"

#include <assert.h>
#include <string.h>

#include "node/api/request/plan_part.h"
#include "node/api/request/request_internal.h"
#include "node/api/request/share_use.h"

void change_use(struct change *change, enum share_kind kind, int64_t amount)
{
    if (amount <= 0) /* only growth is refused */
        return;
    assert(change->use_count < CHANGE_USES_MAX);
    change->uses[change->use_count++] = (struct share_hold){.kind = kind, .amount = amount};
}

void change_end_uses(struct change *change, void (*end)(struct share_hold *hold))
{
    for (uint32_t i = 0; i < change->use_count; i++)
        end(&change->uses[i]);
    change->use_count = 0;
}

bool change_is_removal(const struct change *change)
{
    return change->request.method == METHOD_DELETE || change->type->is_removal || change->only_disables;
}

static void add_uses_of_command(struct change *change)
{
    const struct audit_entry *audit = &change->audit;
    const int64_t size = (int64_t)change->command->size;
    const enum command_type type = command_type_of(buffer_bytes(change->command));
    if (type == COMMAND_TRIGGER || type == COMMAND_ROUND_RESUME) {
        change_use(change, SHARE_OPEN_RUNS, 1);
        change_use(change, SHARE_RUN_BYTES, size);
    }
    if (change->has_key && !change->is_partial)
        change_use(change, SHARE_KEYS, 1);
    if (audit->action.size > 0)
        change_use(change, share_of_audit_action(audit->action),
                   AUDIT_ENTRY_BYTES_MIN + (int64_t)(audit->before.size + audit->after.size));
}

static bool is_text(struct bytes bytes, const char *text)
{
    return bytes.size == strlen(text) && memcmp(bytes.data, text, bytes.size) == 0;
}

/* It adds calls, or runs a job as it is: the entry of a trigger has each value, override and option. */
static bool is_routine(const struct audit_entry *entry)
{
    return is_text(entry->action, "call.create") ||
           (is_text(entry->action, "job.trigger") && is_text(entry->after, "{}"));
}

/* The entry of an edit has only the members that differ. */
static bool disables(const struct audit_entry *entry)
{
    return is_text(entry->before, "{\"enabled\":true}") && is_text(entry->after, "{\"enabled\":false}");
}

/* It undoes a change that needs the share, so no loop can repeat it. Pauses need none. */
static bool is_bounded(const struct change *change, enum share_kind kind)
{
    static const char of_pauses[] = "pause.";
    return change->only_disables || (change->request.method == METHOD_DELETE && kind == SHARE_AUDIT_BYTES &&
                                     strncmp(change->action, of_pauses, strlen(of_pauses)) != 0);
}

static void leave_unrecorded(struct change *change)
{
    change->audit = (struct audit_entry){.action = {NULL, 0}};
}

static enum status take(struct change *change, struct share_hold *use, struct error *err)
{
    const enum share_kind kind = use->kind;
    if (change_is_removal(change)) {
        if (share_has(kind, SHARE_OF_LOG) && !is_bounded(change, kind) &&
            !share_takes_entry(change->api, change->caller, kind, use->amount))
            leave_unrecorded(change);
        return STATUS_OK;
    }
    int64_t amount = use->amount;
    if (change_is_drafted(change)) {
        change->part->uses[kind] = amount;
        amount += change->part->planned[kind];
    }
    const enum status status =
        share_take_stored(change->api, change->caller, kind, amount, change->shares_index, use, err);
    if (status == STATUS_TOO_MANY && kind == SHARE_AUDIT_RUN_BYTES && is_routine(&change->audit)) {
        share_note_unrecorded(change->api, change->caller, kind); /* a refusal would stop its work for weeks */
        leave_unrecorded(change);
        return STATUS_OK;
    }
    if (status == STATUS_TOO_MANY && kind == SHARE_KEYS) /* clients then repeat the request without a key */
        return err->code = STATUS_IDEMPOTENCY_KEYS_FULL;
    return status;
}

enum status change_take_uses(struct change *change, struct error *err)
{
    enum status result = STATUS_OK;
    if (change->shares_index == 0)
        change->shares_index = change->api->applied_index;
    change->only_disables = change->audit.action.size > 0 && disables(&change->audit);
    if (!change->is_dry_run && change->command->size > 0 && !change->command->failed)
        add_uses_of_command(change);
    /* It goes on after BUSY, so that all counts begin together. */
    for (uint32_t i = 0; i < change->use_count && (result == STATUS_OK || result == STATUS_BUSY); i++) {
        const enum status status = take(change, &change->uses[i], err);
        if (status)
            result = status;
    }
    if (result)
        change_end_uses(change, share_release);
    return result;
}
