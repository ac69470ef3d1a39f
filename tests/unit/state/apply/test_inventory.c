/* The inventory: uploads, shared entries, limits, removed hosts. */
#include <stdio.h>
#include <stdlib.h>

#include "../fixture.h"
#include "lib/base/codec.h"
#include "state/hosts/read.h"
#include "state/inventory/inventory.h"
#include "state/inventory/keys_internal.h"

enum { ENTRY_SIZE = 200 };
static bool count_row(void *arg, struct bytes key, struct bytes row)
{
    (void)row;
    *(uint32_t *)arg += *(const uint8_t *)key.data >= 64; /* the kinds of the inventory; trends have no rows here */
    return true;
}

static uint32_t count_inventory_rows(struct fixture *f)
{
    struct state_view view;
    uint32_t count = 0;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_COPIES, (struct bytes){NULL, 0}, false, count_row, &count, &failure));
    state_view_end(&view);
    return count;
}

static const struct bytes no_notes = {NULL, 0};
static char filler[INVENTORY_ITEM_BYTES_MAX];

struct cost {
    uint32_t commands, refused;
    size_t bytes;
};

/* Their serials count from 1. */
static void add_hosts(struct fixture *f, uint32_t count)
{
    for (uint32_t i = 1; i <= count; i++) {
        struct host_join join = {.is_local = 1, .node = "a"};
        struct buffer command = command_buffer();
        (void)snprintf(join.name, sizeof join.name, "web-%u", i);
        store_le32(join.public_key, i);
        host_join_encode(&join, 1, &command);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    }
}

static struct id id_of(uint32_t number)
{
    struct id id = {{1}};
    store_be64(id.bytes + 8, number);
    return id;
}

/* Entries `first` and the following. Free the result. */
static struct inventory_item *items_of(uint32_t first, uint32_t count)
{
    struct inventory_item *items = calloc(count + 1, sizeof *items);
    assert_non_null(items);
    for (uint32_t i = 0; i < count; i++)
        items[i] = (struct inventory_item){id_of(first + i), {filler, ENTRY_SIZE}, {"here", 4}};
    return items;
}

static struct inventory_upload *upload_of(uint32_t host, uint8_t version, const struct inventory_item *items,
                                          uint32_t count, struct bytes notes)
{
    const uint8_t digest[INVENTORY_DIGEST_SIZE] = {version};
    struct inventory_upload *upload = inventory_upload_new(host, digest, items, count, notes);
    assert_non_null(upload);
    return upload;
}

/* False: it is done. */
static bool next_command(struct fixture *f, struct inventory_upload *upload, struct buffer *ret)
{
    struct state_view view;
    bool is_done = false;
    *ret = command_buffer();
    OK(state_view_begin(f->state, &view, &failure));
    while (!is_done && ret->size == 0)
        OK(inventory_upload_next(upload, &view, ret, &is_done, &failure));
    state_view_end(&view);
    return !is_done;
}

/* Frees the upload. */
static struct cost complete(struct fixture *f, struct inventory_upload *upload)
{
    struct cost cost = {.commands = 0};
    for (struct buffer command; next_command(f, upload, &command); cost.commands++) {
        assert_true(command.size < ENTRY_SIZE_MAX / 2 && cost.commands < 1000);
        cost.bytes += command.size;
        cost.refused += fixture_apply(f, &command).status != STATUS_OK;
    }
    inventory_upload_free(upload);
    return cost;
}

static struct cost store(struct fixture *f, uint32_t host, uint8_t version, uint32_t first, uint32_t count)
{
    struct inventory_item *items = items_of(first, count);
    const struct cost cost = complete(f, upload_of(host, version, items, count, no_notes));
    free(items);
    return cost;
}

static struct inventory_head head_of(struct fixture *f, uint32_t host)
{
    struct state_view view;
    struct inventory_head head;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_inventory(&view, host, &head, &failure));
    state_view_end(&view);
    return head;
}

/* Also compares the count of each entry with its hosts. */
static void assert_entries(struct fixture *f, uint32_t entries, uint32_t uses)
{
    struct state_view view;
    struct id id = {{0}};
    uint32_t hosts;
    OK(state_view_begin(f->state, &view, &failure));
    for (; state_next_entry(&view, &id, &hosts, &failure) == STATUS_OK; entries--) {
        uses -= hosts;
        for (uint32_t host = 0; state_next_host_of_entry(&view, &id, &host, &failure) == STATUS_OK;)
            hosts--;
        assert_int_equal(hosts, 0);
    }
    state_view_end(&view);
    assert_int_equal(entries, 0);
    assert_int_equal(uses, 0);
}

static void equal_entries_are_stored_once_and_changes_cost_little(void **state)
{
    struct fixture *f = *state;
    add_hosts(f, 2);
    assert_true(store(f, 1, 1, 0, 30).bytes > 30 * ENTRY_SIZE);
    assert_true(store(f, 2, 1, 0, 30).bytes < 30 * 40);
    assert_entries(f, 30, 60);
    assert_int_equal(store(f, 2, 1, 0, 30).commands, 0);
    assert_true(store(f, 2, 2, 1, 30).bytes < 2 * ENTRY_SIZE);
    assert_entries(f, 31, 60);
    assert_int_equal(head_of(f, 2).bytes, 30 * (ENTRY_SIZE + 8));
    store(f, 1, 2, 0, 0);
    assert_entries(f, 30, 30);
    store(f, 2, 0, 0, 0);
    assert_int_equal(head_of(f, 2).bytes, 0);
    assert_int_equal(count_inventory_rows(f), 2);
}

static void places_keep_their_order_and_notes_are_replaced(void **state)
{
    struct fixture *f = *state;
    struct inventory_item *items = items_of(0, 3);
    struct state_view view;
    struct bytes found;
    add_hosts(f, 1);
    items[2] = (struct inventory_item){items[0].id, items[0].entry, {"2", 1}};
    complete(f, upload_of(1, 1, items, 3, (struct bytes){"note", 4}));
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_entry_places(&view, 1, &items[0].id, &found, &failure));
    assert_int_equal(found.size, 13);
    assert_memory_equal(found.data, "\4\0\0\0here\1\0\0\0002", 13);
    OK(state_get_inventory_notes(&view, 1, &found, &failure));
    assert_memory_equal(found.data, "note", 4);
    state_view_end(&view);
    const uint32_t rows = count_inventory_rows(f);
    complete(f, upload_of(1, 2, items, 2, no_notes));
    assert_int_equal(count_inventory_rows(f), rows - 1);
    assert_int_equal(head_of(f, 1).bytes, 2 * (ENTRY_SIZE + 8));
    free(items);
}

static void an_upload_begins_again_after_a_race(void **state)
{
    struct fixture *f = *state;
    struct inventory_item *items = items_of(0, 600);
    struct buffer command;
    add_hosts(f, 2);
    store(f, 1, 1, 0, 5);
    struct inventory_upload *upload = upload_of(2, 1, items, 600, no_notes);
    assert_true(next_command(f, upload, &command));
    store(f, 1, 2, 0, 0); /* frees entries whose bytes the command does not have */
    assert_int_equal(fixture_apply(f, &command).status, STATUS_STALE);
    assert_true(next_command(f, upload, &command));
    store(f, 2, 7, 1000, 1); /* another node takes the version that the command expects */
    assert_int_equal(fixture_apply(f, &command).status, STATUS_STALE);
    assert_int_equal(complete(f, upload).refused, 0);
    assert_entries(f, 600, 600);
    free(items);
}

static void remove_host(struct fixture *f, uint32_t host)
{
    struct buffer command = command_buffer();
    host_edit_encode(&(struct host_edit){.host = host, .changes = HOST_REMOVES}, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
}

/* Returns their number. */
static uint32_t take_steps(struct fixture *f)
{
    for (uint32_t steps = 0;; steps++) {
        struct state_view view;
        struct host_census census;
        OK(state_view_begin(f->state, &view, &failure));
        OK(state_get_census(&view, &census, &failure));
        state_view_end(&view);
        if (census.visit_ms == 0)
            return steps;
        struct buffer command = command_buffer();
        assert_true(steps < 1000);
        rollout_steps_encode(&(struct rollout_step){.is_held = false}, 1, &command);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    }
}

static void a_full_host_comes_and_goes_in_steps(void **state)
{
    struct fixture *f = *state;
    add_hosts(f, 2);
    store(f, 1, 1, 0, 3);
    f->unchecked = true; /* each check would read all rows */
    assert_int_equal(store(f, 2, 1, 0, INVENTORY_HOST_ITEMS_MAX + 5).commands, 20);
    assert_int_equal(head_of(f, 2).entries, INVENTORY_HOST_ITEMS_MAX);
    assert_int_equal(head_of(f, 2).left_out, 5);
    const struct cost change = store(f, 2, 2, 1, INVENTORY_HOST_ITEMS_MAX);
    assert_true(change.commands <= 2 && change.bytes < 3 * ENTRY_SIZE);
    remove_host(f, 2);
    assert_int_equal(take_steps(f), 20);
    f->unchecked = false;
    fixture_check(f);
    assert_entries(f, 3, 3);
    remove_host(f, 1);
    take_steps(f);
    assert_int_equal(count_inventory_rows(f), 0);
}

static void a_host_cannot_store_more_than_its_bytes(void **state)
{
    enum { COUNT = 200, LARGE = INVENTORY_ITEM_BYTES_MAX - ENTRY_SIZE - 4 };
    struct fixture *f = *state;
    struct inventory_item *items = items_of(0, COUNT);
    struct buffer command;
    add_hosts(f, 1);
    f->unchecked = true;
    for (uint32_t i = 0; i < COUNT; i++)
        items[i].place = (struct bytes){filler, i == 0 ? LARGE + 1 : i < 60 ? 1 : LARGE};
    complete(f, upload_of(1, 1, items, COUNT, no_notes));
    assert_int_equal(head_of(f, 1).left_out, 1 + 13);
    for (uint32_t i = 0; i < 5; i++) { /* the first ones grow, and the last ones make way */
        items[1 + i].place.size = LARGE;
        items[60 + i].place.size = 1;
    }
    struct inventory_upload *upload = upload_of(1, 2, items, COUNT, no_notes);
    while (next_command(f, upload, &command)) {
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
        assert_true(head_of(f, 1).bytes <= INVENTORY_HOST_BYTES_MAX);
    }
    assert_int_equal(head_of(f, 1).digest[0], 2);
    inventory_upload_free(upload);
    free(items);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(equal_entries_are_stored_once_and_changes_cost_little, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(places_keep_their_order_and_notes_are_replaced, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(an_upload_begins_again_after_a_race, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_full_host_comes_and_goes_in_steps, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_host_cannot_store_more_than_its_bytes, fixture_setup, fixture_teardown),
    };
    return RUN_ON_BACKENDS("inventory", tests);
}
