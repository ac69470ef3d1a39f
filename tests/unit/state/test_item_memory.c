/* The memory of a step with `only_new`, and the identities of items. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/cleanup.h"
#include "state/values/identity.h"

enum { HOUR_MS = 3600 * 1000 };

/* In a list such as "a1 b2", the letter is the key of an item, and both characters are its identity. */
static struct listed_item item_of(const char *word)
{
    return (struct listed_item){.identity = {(uint8_t)word[1], (uint8_t)word[0]}, .key = (uint64_t)word[0]};
}

static void take_list(struct memory_buffers *memory, const char *list, int64_t listed_ms)
{
    struct listed_item items[8];
    uint32_t count = 0;
    for (size_t at = 0; at < strlen(list); at += 3)
        items[count++] = item_of(list + at);

    const struct item_memory before = memory_of_buffers(memory);
    struct memory_buffers after = MEMORY_BUFFERS;
    assert_int_equal(memory_take_list(&before, items, count, listed_ms, &after), STATUS_OK);
    memory_buffers_deinit(memory);
    *memory = after;
}

static void start(struct memory_buffers *memory, uint64_t key)
{
    const struct item_memory before = memory_of_buffers(memory);
    struct memory_buffers after = MEMORY_BUFFERS;
    assert_int_equal(memory_start_items(&before, &key, 1, &after), STATUS_OK);
    memory_buffers_deinit(memory);
    *memory = after;
}

/* -1: the item does not wait. */
static int64_t waits_since(const struct memory_buffers *memory, const char *word)
{
    const struct item_memory now = memory_of_buffers(memory);
    struct waiting_item found;
    return memory_find_waiting(&now, item_of(word).identity, &found) ? found.since_ms : -1;
}

static bool has_unsettled(const struct memory_buffers *memory)
{
    const struct item_memory now = memory_of_buffers(memory);
    return memory_has_unsettled(&now, 0);
}

static void test_an_item_waits_until_it_starts_and_is_new_after_a_gap(void **state)
{
    (void)state;
    struct memory_buffers memory = MEMORY_BUFFERS;
    take_list(&memory, "c1 a1", 10);
    take_list(&memory, "b1 c1 a1", 20);
    start(&memory, 'c');
    start(&memory, 'x');
    take_list(&memory, "a1 b2 c1", 30);
    assert_int_equal(waits_since(&memory, "a1"), 10);
    assert_int_equal(waits_since(&memory, "b1"), -1);
    assert_int_equal(waits_since(&memory, "b2"), 30);
    assert_int_equal(waits_since(&memory, "c1"), -1);

    take_list(&memory, "", 40);
    assert_int_equal(memory.started.size + memory.waiting.size, 0);
    take_list(&memory, "c1", 50);
    assert_int_equal(waits_since(&memory, "c1"), 50);

    take_list(&memory, "c1", 5);
    assert_int_equal(waits_since(&memory, "c1"), 5);
    memory_buffers_deinit(&memory);
}

static void test_only_an_item_that_changes_while_it_waits_is_unsettled(void **state)
{
    (void)state;
    struct memory_buffers memory = MEMORY_BUFFERS;
    take_list(&memory, "a1 b1 c1", 1);
    start(&memory, 'c');
    take_list(&memory, "a2 b1 c1", HOUR_MS);
    take_list(&memory, "a2 b1 c2", 1 + HOUR_MS);
    assert_false(has_unsettled(&memory));

    take_list(&memory, "a3 b1 c2", 1 + HOUR_MS);
    assert_true(has_unsettled(&memory));
    start(&memory, 'a');
    assert_false(has_unsettled(&memory));
    memory_buffers_deinit(&memory);
}

static struct listed_item identify(const char *json)
{
    auto_json cJSON *tree = NULL;
    struct listed_item item = {.key = 0};
    struct error err;
    assert_int_equal(json_parse(json, strlen(json), &tree, &err), STATUS_OK);
    assert_int_equal(item_identify(tree, item.identity, &err), STATUS_OK);
    return item;
}

static bool is_same(const char *a, const char *b)
{
    return memcmp(identify(a).identity, identify(b).identity, IDENTITY_SIZE) == 0;
}

static void test_an_identity_covers_all_but_the_order_of_keys(void **state)
{
    (void)state;
    assert_true(
        is_same("{\"a\": 1, \"b\": [{\"y\": 2, \"x\": \"\\u0041\"}]}", "{\"b\":[{\"x\":\"A\",\"y\":2}],\"a\":1}"));
    assert_false(is_same("{\"a\":[1,2]}", "{\"a\":[2,1]}"));
    assert_false(is_same("{\"a\":1}", "{\"a\":1,\"b\":null}"));
    assert_false(is_same("{\"id\":9007199254740992}", "{\"id\":9007199254740993}"));

    /* printf '{"a":1,"b":2}' | sha256sum */
    assert_memory_equal(identify("{\"b\": 2, \"a\": 1}").identity, "\x43\x25\x8c\xff\x78\x3f\xe7\x03", 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_item_waits_until_it_starts_and_is_new_after_a_gap),
        cmocka_unit_test(test_only_an_item_that_changes_while_it_waits_is_unsettled),
        cmocka_unit_test(test_an_identity_covers_all_but_the_order_of_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
