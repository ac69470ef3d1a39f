#include "state/sets/sets.h"

#include "state/state_internal.h"

/* --- the list: for each set u64 key, u32 size, values --- */

enum { SET_HEAD_SIZE = 12 };

void sets_add(struct buffer *sets, struct bytes values)
{
    put_u64(sets, values_key(values));
    put_u32(sets, (uint32_t)values.size);
    buffer_append(sets, values.data, values.size);
}

bool sets_next(struct bytes sets, struct value_set *set)
{
    const uint8_t *begin = sets.data;
    const size_t at =
        set->values.data == NULL ? 0 : (size_t)((const uint8_t *)set->values.data - begin) + set->values.size;
    if (sets.size - at < SET_HEAD_SIZE || load_le32(begin + at + 8) > sets.size - at - SET_HEAD_SIZE)
        return false;
    *set = (struct value_set){load_le64(begin + at), {begin + at + SET_HEAD_SIZE, load_le32(begin + at + 8)}};
    return true;
}

bool sets_find(struct bytes sets, uint64_t key, struct value_set *ret)
{
    for (struct value_set set = {.key = 0}; sets_next(sets, &set);) {
        if (set.key != key)
            continue;
        if (ret != NULL)
            *ret = set;
        return true;
    }
    return false;
}

bool set_is_picked(const struct job_rules *rules, const struct value_set *set, struct bytes given, struct buffer *out)
{
    struct value own;
    for (struct value value = {.name = NULL}; values_next(given, &value);) {
        if (!value_names_have(rules->set_names, value.name))
            continue;
        const bool has_value =
            values_find(set->values, value.name, &own) || values_find(rules->params, value.name, &own);
        if (has_value && strcmp(own.text, value.text) != 0)
            return false;
    }
    buffer_clear(out);
    values_merge(set->values, given, out);
    for (struct value value = {.name = NULL}; values_next(given, &value);)
        if (values_find(set->values, value.name, &own) && !own.is_distinct)
            values_add(out, value.name, value.kind, value.text);
    return true;
}

/* A source of ids counts up by one, so it never reaches these. The low bits of the step make the last digits differ. */
struct id set_run_id(const struct id *first, uint32_t index)
{
    const uint64_t offset = index * ((UINT64_C(1) << 40) + UINT64_C(0x9e3779b1));
    const uint64_t low = load_be64(first->bytes + 8) + offset;
    struct id id;
    store_be64(id.bytes, load_be64(first->bytes) + (low < offset));
    store_be64(id.bytes + 8, low);
    return id;
}

/* --- due times that some sets have done: for each i64 time, u8 are_missing, u32 count, u64 keys --- */

void sets_done_add(struct buffer *done, int64_t due_ms, bool are_missing, const uint64_t *keys, uint32_t count)
{
    put_i64(done, due_ms);
    put_u8(done, are_missing);
    put_u32(done, count);
    for (uint32_t i = 0; i < count; i++)
        put_u64(done, keys[i]);
}

bool sets_done_have(struct bytes done, int64_t due_ms, uint64_t key)
{
    if (done.size == 0)
        return false;
    for (struct reader r = reader_of(done.data, done.size); r.at < r.end && !r.failed;) {
        const bool is_its_time = take_i64(&r) == due_ms, are_missing = take_u8(&r) != 0;
        bool is_listed = false;
        for (uint32_t left = take_u32(&r); left > 0 && !r.failed; left--)
            is_listed |= take_u64(&r) == key;
        if (is_its_time)
            return is_listed != are_missing;
    }
    return false;
}

/* --- tables --- */

static const struct member_field result_fields[] = {ID(1, set_result, execution), ID(2, set_result, round),
                                                    INT(3, set_result, due_ms), INT(4, set_result, replaced)};

const struct row_table set_runs_table = {
    .name = "set_runs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(200), KEY_U64, KEY_U64, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its open run", &open_table},
    .needs = {&open_table, {2}, NULL},
};

const struct row_table set_results_table = {
    .name = "set_results",
    .store = STATE_COPIES,
    .key = {KEY_KIND(201), KEY_U64, KEY_U64},
    ROW_FIELDS(set_result, result_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "JOB_SETS_MAX for its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};
