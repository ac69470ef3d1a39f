/* Stores long values, counts their references, and deletes them (state/sets/long_values.h). A value has a row of
 * idle_values_table exactly while nothing refers to it. */
#include "state/rows/fields.h"
#include "state/sets/apply/items_internal.h"

enum { VALUES_DELETED_MAX = 4 }; /* by one sweep */

#define HEAD_KEY(value) KEY(&long_values_table, (value)->serial, &(value)->id)
#define IDLE_KEY(value, head) KEY(&idle_values_table, (head)->expires_ms, (value)->serial, &(value)->id)

/* Reads the head, which may be new, and takes the value out of the idle ones. Then call put_head. */
static enum status take_head(struct apply *a, const struct long_value *value, struct long_value_head *ret)
{
    TRY(apply_get_or_zeros(a, HEAD_KEY(value), ret));
    return apply_drop(a, IDLE_KEY(value, ret));
}

static enum status put_head(struct apply *a, const struct long_value *value, const struct long_value_head *head)
{
    TRY(apply_put(a, HEAD_KEY(value), head));
    return head->references == 0 ? apply_put_key(a, IDLE_KEY(value, head)) : STATUS_OK;
}

enum status long_value_append(struct apply *a, const struct long_value *value, uint32_t offset, struct bytes text)
{
    struct long_value_head head;
    TRY(take_head(a, value, &head));

    for (size_t at = 0; at < text.size && (size_t)head.stored == offset + at;) {
        const size_t left = text.size - at;
        const struct bytes piece = {(const char *)text.data + at, left < LONG_PIECE_MAX ? left : LONG_PIECE_MAX};
        TRY(apply_put(a, KEY(&long_pieces_table, value->serial, &value->id, (uint32_t)head.stored), &piece));
        head.stored += (int64_t)piece.size;
        at += piece.size;
    }

    head.expires_ms = a->now_ms + LONG_VALUE_KEPT_MS;
    return put_head(a, value, &head);
}

enum status long_value_count(struct apply *a, const struct long_value *value, int change)
{
    struct long_value_head head;
    TRY(take_head(a, value, &head));
    if (head.references + change >= 0) /* an output from below level 10 may look like a stub */
        head.references += change;
    return put_head(a, value, &head);
}

enum status long_value_store(struct apply *a, uint64_t serial, struct bytes text, struct long_value *ret)
{
    if (!long_value_of_text(serial, text, ret))
        return error_no_memory(a->err);
    return long_value_append(a, ret, 0, text);
}

enum status long_values_count_outputs(struct apply *a, uint64_t serial, struct bytes outputs, int change)
{
    if (!has_rule(a, RULE_LONG_LISTS))
        return STATUS_OK;

    for (struct value output = {.name = NULL}; values_next(outputs, &output);) {
        struct long_value value;
        if (long_value_parse_stub(serial, output.text, &value))
            TRY(long_value_count(a, &value, change));
    }
    return STATUS_OK;
}

enum status long_values_sweep(struct apply *a, bool *ret_more)
{
    for (int i = 0; i < VALUES_DELETED_MAX && has_rule(a, RULE_LONG_LISTS); i++) {
        struct row_key idle;
        const enum status status = apply_first_key(a, KEY(&idle_values_table), &idle);
        if (status || (int64_t)key_number(&idle, 0) > a->now_ms)
            return or_absent(status);

        const struct long_value value = {.serial = key_number(&idle, 1), .id = key_id(&idle, 2)};
        TRY(apply_delete_all(a, KEY(&long_pieces_table, value.serial, &value.id)));
        TRY(apply_delete(a, HEAD_KEY(&value)));
        TRY(apply_delete(a, &idle));
        *ret_more |= i + 1 == VALUES_DELETED_MAX;
    }
    return STATUS_OK;
}

enum status apply_long_value(struct apply *a)
{
    struct long_value value = {.serial = take_u64(&a->body)};
    value.id = take_id(&a->body);
    const uint32_t offset = take_u32(&a->body);
    const struct bytes piece = take_blob(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    if (offset + piece.size > LONG_VALUE_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);

    uint32_t stored = 0;
    TRY(state_count_stored_bytes(&a->view, &value, &stored, a->err));
    if (stored < offset)
        return apply_refuse(a, STATUS_STALE);
    return long_value_append(a, &value, offset, piece);
}
