/* The descriptions of the typed tables, their keys, and the iterator. */
#include "fixture.h"

#include <string.h>

#include "state/retention/history.h"

static bool is_number(const struct key_part *part)
{
    return part->type == PART_CONSTANT || part->type == PART_NUMBER;
}

static uint64_t highest(const struct key_part *part)
{
    return part->type == PART_NUMBER && part->max == 0 ? UINT64_MAX : part->max;
}

static bool needs_bytes(const struct key_part *part)
{
    return part->type != PART_NONE && part->type != PART_OPTIONAL && (part->type != PART_NAME || part->min > 0);
}

/* Two keys differ for certain if they have the same layout up to numbers without a common value, or up to the end of
 * only one of them. */
static bool may_overlap(const struct key_part *a, const struct key_part *b)
{
    for (; a->type != PART_NONE && b->type != PART_NONE; a++, b++) {
        const bool are_numbers = is_number(a) && is_number(b);
        if (a->size != b->size || (!are_numbers && a->type != b->type) || a->type == PART_NAME ||
            a->type == PART_OPTIONAL)
            return true;
        if (are_numbers && (highest(a) < b->min || highest(b) < a->min))
            return false;
    }
    return !needs_bytes(a) && !needs_bytes(b);
}

static void key_spaces_do_not_overlap(void **state)
{
    (void)state;
    for (const struct row_table *const *a = row_tables; *a != NULL; a++)
        for (const struct row_table *const *b = a + 1; *b != NULL; b++) {
            assert_string_not_equal((*a)->name, (*b)->name);
            if ((*a)->store == (*b)->store && may_overlap((*a)->key, (*b)->key))
                fail_msg("%s and %s can have the same key; give the new one another KEY_KIND", (*a)->name, (*b)->name);
        }
}

static void an_overlap_is_found(void **state)
{
    const struct key_part taken[] = {KEY_KIND(64), KEY_U32, {0}}, longer[] = {KEY_KIND(96), KEY_U32, KEY_U64, {0}},
                          named[] = {KEY_KIND(64), KEY_NAME(1, 9), {0}}, unused[] = {KEY_KIND(200), KEY_U32, {0}};
    (void)state;
    assert_true(may_overlap(taken, inventories_table.key));
    assert_true(may_overlap(named, inventories_table.key));
    assert_true(may_overlap(longer, deleted_trends_table.key));
    assert_true(may_overlap(unused, hosts_table.key));
    assert_false(may_overlap(unused, inventories_table.key));
}

static unsigned count_values(const struct row_table *table)
{
    unsigned count = 0;
    for (const struct key_part *part = table->key; part->type != PART_NONE; part++)
        count += part->type != PART_CONSTANT;
    return count;
}

/* NULL: it has a limit. */
static const char *find_lack(const struct row_table *table)
{
    const unsigned own = LIMIT_AGE | LIMIT_BYTES | LIMIT_COUNT | LIMIT_WORK, by = table->limit.by;
    if (by == 0 || table->limit.how == NULL || table->limit.how[0] == '\0')
        return "does not state what limits it";
    if (((by & LIMIT_OWNER) != 0) != (table->limit.owner != NULL))
        return "must name the table of its owner if, and only if, it has LIMIT_OWNER";
    if ((by & LIMIT_AGE) != 0 && !sweep_has_table(table))
        return "has an age, but is not in state/retention/walks.c";
    if (by == LIMIT_OWNER && count_values(table) > count_values(table->limit.owner))
        return "can have any number of rows for one owner; give it an age, a size or a count";
    for (int depth = 0; table != NULL && depth < 10; depth++, table = table->limit.owner)
        if ((table->limit.by & own) != 0)
            return NULL;
    return "has no owner with a limit";
}

static void each_table_has_a_limit(void **state)
{
    (void)state;
    for (const struct row_table *const *table = row_tables; *table != NULL; table++)
        if (find_lack(*table) != NULL)
            fail_msg("%s %s", (*table)->name, find_lack(*table));
}

static void a_lacking_limit_is_found(void **state)
{
    struct row_table table = {.key = {KEY_U64, KEY_ID}, .limit = {LIMIT_OWNER, "its job", &sched_table}};
    (void)state;
    assert_non_null(strstr(find_lack(&table), "any number of rows"));
    table.limit.by = LIMIT_OWNER | LIMIT_AGE;
    assert_non_null(strstr(find_lack(&table), "walks.c"));
    table.limit.by = LIMIT_OWNER | LIMIT_INDEX;
    assert_null(find_lack(&table));
    table.limit.owner = &table;
    assert_non_null(strstr(find_lack(&table), "no owner with a limit"));
}

static const struct key_part *value_part(const struct row_table *table, unsigned index)
{
    const struct key_part *part = table->key;
    while (part->type == PART_CONSTANT || (part->type != PART_NONE && index-- > 0))
        part++;
    return part;
}

static void each_description_is_complete(void **state)
{
    bool is_described[STATE_TABLE_COUNT] = {false};
    (void)state;
    for (const struct row_table *const *at = row_tables; *at != NULL; at++) {
        const struct row_table *table = *at, *needed = table->needs.table;
        size_t size = 0;
        is_described[table->store] = true;
        for (const struct key_part *part = table->key; part->type != PART_NONE; part++) {
            size += part->size != 0 ? part->size : part->max + (part->type == PART_TEXT);
            assert_true(part[1].type == PART_NONE || (part->type != PART_NAME && part->type != PART_OPTIONAL));
        }
        assert_in_range(size, 1, ROW_KEY_MAX);
        assert_in_range(table->row_size, 0, ROW_STRUCT_MAX);
        assert_true((table->fields != NULL) != (table->encode != NULL && table->decode != NULL));
        assert_true(table->fields != NULL || (table->is_possible == NULL && table->take_key == NULL));
        for (unsigned i = 0; needed != NULL && value_part(needed, i)->type != PART_NONE; i++) {
            assert_int_equal(value_part(needed, i)->type, value_part(table, table->needs.values[i])->type);
            assert_int_equal(value_part(needed, i)->size, value_part(table, table->needs.values[i])->size);
        }
    }
    for (int store = 0; store < STATE_TABLE_COUNT; store++)
        assert_true(is_described[store]);
}

#define assert_key(key, text)                                                                                          \
    (assert_int_equal((key)->size, sizeof text - 1), assert_memory_equal((key)->bytes, text, sizeof text - 1))

static void keys_have_the_stored_bytes(void **state)
{
    const struct id id = {"0123456789abcde"};
    const struct row_key *call = KEY(&waiting_calls_table, 1, "g", 258, &id);
    struct row_key parsed;
    (void)state;
    assert_key(call, "\3\0\0\0\0\0\0\0\1g\0\0\0\0\0\0\0\1\2"
                     "0123456789abcde\0");
    assert_key(KEY(&host_timers_table, &id), "0123456789abcde\0\4");
    assert_key(KEY(&usual_histories_table, 1, 2), "\60\0\0\0\0\0\0\0\1\0\0\0\2\30");
    assert_key(KEY(&resources_table, RESOURCE_LOCK, "db"), "\1db");
    OK(state_parse_key(STATE_CALLS, key_bytes(call), &parsed, &failure));
    assert_ptr_equal(parsed.table, &waiting_calls_table);
    assert_string_equal(key_text(&parsed, 1), "g");
    assert_int_equal(key_number(&parsed, 2), 258);
    assert_memory_equal(key_id(&parsed, 3).bytes, id.bytes, sizeof id.bytes);
    assert_ptr_equal(table_of_key(STATE_CALLS, (struct bytes){call->bytes, 11}), &call_groups_table);
    assert_null(table_of_key(STATE_CALLS, (struct bytes){call->bytes, 12}));
}

static void put_step(struct fixture *f, const struct id *round, uint64_t serial)
{
    const struct row_key *key = KEY(&steps_table, round, serial);
    struct buffer row = command_buffer();
    row_encode(&steps_table, &(struct step_row){.origin = (int64_t)serial}, &row);
    put_raw(f, "rounds", key->bytes, key->size, row.data, row.size);
    buffer_deinit(&row);
}

/* The serials of the steps as digits; *ret_status: of rows_end. */
static uint64_t serials_of(struct rows rows, enum status *ret_status)
{
    struct step_row step;
    uint64_t digits = 0;
    while (rows_next(&rows, &step)) {
        assert_int_equal(step.origin, key_number(&rows.key, 1));
        digits = 10 * digits + (uint64_t)step.origin;
    }
    *ret_status = rows_end(&rows, STATUS_OK);
    return digits;
}

static void rows_stay_within_their_prefix_and_table(void **state)
{
    struct fixture *f = *state;
    const struct id before = {{1}}, round = {{2}}, after = {{3}};
    const struct row_key *all = KEY(&steps_table, &round), *third = KEY(&steps_table, &round, 3);
    struct state_view view;
    enum status status;
    uint32_t count;
    put_step(f, &before, 9);
    put_step(f, &after, 8);
    put_raw(f, "rounds", KEY(&rounds_table, &round)->bytes, third->size, "any", 3);
    for (uint64_t serial = 1; serial <= 5; serial += 2)
        put_step(f, &round, serial);
    OK(state_view_begin(f->state, &view, &failure));
    assert_int_equal(serials_of(rows_of(&view, all, &failure), &status), 135);
    assert_int_equal(serials_of(rows_from(&view, all, third, &failure), &status), 35);
    assert_int_equal(serials_of(rows_after(&view, all, third, &failure), &status), 5);
    assert_int_equal(serials_of(rows_backward(&view, all, third, &failure), &status), 31);
    assert_int_equal(serials_of(rows_backward(&view, all, NULL, &failure), &status), 531);
    assert_int_equal(serials_of(rows_of(&view, KEY(&steps_table), &failure), &status), 91358);
    assert_int_equal(status, STATUS_OK);
    OK(rows_count(&view, all, 2, &count, &failure));
    assert_int_equal(count, 2);
    struct rows none = rows_of(&view, KEY(&round_params_table, &round), &failure);
    assert_int_equal(rows_first_key(&none), STATUS_NOT_FOUND);
    state_view_end(&view);
}

static void damage_ends_the_rows_and_is_named(void **state)
{
    struct fixture *f = *state;
    const struct id round = {{2}}, other = {{3}};
    const struct row_key *second = KEY(&steps_table, &round, 2), *cut = KEY(&steps_table, &other, 1);
    struct state_view view;
    struct error err;
    enum status status;
    put_step(f, &round, 1);
    put_raw(f, "rounds", second->bytes, second->size, "\2", 1);
    put_step(f, &round, 3);
    put_raw(f, "rounds", cut->bytes, cut->size - 1u, "\1", 1);
    OK(state_view_begin(f->state, &view, &failure));
    assert_int_equal(serials_of(rows_of(&view, KEY(&steps_table, &round), &err), &status), 1);
    assert_int_equal(status, STATUS_CORRUPT);
    assert_non_null(strstr(err.message, "table rounds, key 0102"));
    assert_non_null(strstr(err.message, "a row of steps is damaged"));
    assert_int_equal(serials_of(rows_of(&view, KEY(&steps_table, &other), &err), &status), 0);
    assert_int_equal(status, STATUS_CORRUPT);
    assert_non_null(strstr(err.message, "the key has an impossible size or value"));
    state_view_end(&view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_spaces_do_not_overlap),
        cmocka_unit_test(an_overlap_is_found),
        cmocka_unit_test(each_table_has_a_limit),
        cmocka_unit_test(a_lacking_limit_is_found),
        cmocka_unit_test(each_description_is_complete),
        cmocka_unit_test(keys_have_the_stored_bytes),
        cmocka_unit_test_setup_teardown(rows_stay_within_their_prefix_and_table, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(damage_ends_the_rows_and_is_named, fixture_setup, fixture_teardown),
    };
    return RUN_ON_BACKENDS("tables", tests);
}
