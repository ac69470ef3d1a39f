/* Packed bytes: any bytes come back, damage stays within the buffer, and the codes on disk keep their meaning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/codec.h"
#include "lib/base/id.h"
#include "lib/base/text/phrases.h"

#define BYTES_OF(text) ((struct bytes){text, sizeof(text) - 1})

enum { LIMIT = 1 << 16, CODE_PHRASE = 128, PHRASE_COUNT = 35, ROUNDS = 3000 };

static struct buffer plain, packed, unpacked;

static int setup(void **state)
{
    (void)state;
    buffer_init(&plain, LIMIT);
    buffer_init(&packed, 2 * LIMIT);
    buffer_init(&unpacked, LIMIT);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    buffer_deinit(&plain);
    buffer_deinit(&packed);
    buffer_deinit(&unpacked);
    return 0;
}

/* Empty: no phrase has this code. Only one size fits a code. */
static struct bytes phrase_of(unsigned code)
{
    uint8_t alone[5] = {[4] = (uint8_t)code};
    for (uint32_t size = 1; size < 512; size++) {
        store_le32(alone, size);
        if (phrases_unpack((struct bytes){alone, sizeof alone}, &unpacked) == STATUS_OK)
            break;
    }
    return buffer_bytes(&unpacked);
}

/* Phrases, beginnings of them, quotes and any bytes; `packed` gets their packed form. */
static void make_text(struct random *random, const struct buffer phrases[PHRASE_COUNT])
{
    buffer_clear(&plain);
    for (uint64_t pieces = random_below(random, 12); pieces > 0; pieces--) {
        const struct buffer *phrase = &phrases[random_below(random, PHRASE_COUNT)];
        const uint64_t kind = random_below(random, 4);
        if (kind < 2)
            buffer_append(&plain, phrase->data, kind == 0 ? phrase->size : random_below(random, phrase->size));
        for (uint64_t size = kind < 2 ? 0 : random_below(random, kind == 2 ? 4 : 260); size > 0; size--)
            put_u8(&plain, random_below(random, 8) == 0 ? '"' : (uint8_t)random_below(random, 256));
    }
    buffer_clear(&packed);
    phrases_pack(buffer_bytes(&plain), &packed);
}

static void test_any_bytes_come_back_and_damage_is_contained(void **state)
{
    struct buffer phrases[PHRASE_COUNT];
    struct random random;
    (void)state;
    random_seed(&random, 54);
    for (unsigned i = 0; i < PHRASE_COUNT; i++) {
        const struct bytes phrase = phrase_of(CODE_PHRASE + i);
        buffer_init(&phrases[i], LIMIT);
        buffer_append(&phrases[i], phrase.data, phrase.size);
    }
    for (int round = 0; round < ROUNDS; round++) {
        make_text(&random, phrases);
        assert_true(packed.size <= plain.size + PHRASES_GROWTH_MAX);
        assert_int_equal(phrases_unpack(buffer_bytes(&packed), &unpacked), STATUS_OK);
        assert_int_equal(unpacked.size, plain.size);
        assert_memory_equal(unpacked.data, buffer_bytes(&plain).data, plain.size);

        const struct bytes cut = {packed.data, random_below(&random, packed.size)};
        assert_int_equal(phrases_unpack(cut, &unpacked), STATUS_CORRUPT);
        packed.data[random_below(&random, packed.size)] = (char)random_below(&random, 256);
        const bool is_whole = phrases_unpack(buffer_bytes(&packed), &unpacked) == STATUS_OK;
        assert_int_equal(unpacked.size, is_whole ? load_le32(packed.data) : 0);
    }
    for (unsigned i = 0; i < PHRASE_COUNT; i++)
        buffer_deinit(&phrases[i]);
}

/* Stored data depends on this checksum: never change it. */
static void test_each_code_keeps_its_phrase(void **state)
{
    uint32_t checksum = 0;
    (void)state;
    for (unsigned code = CODE_PHRASE; code < CODE_PHRASE + PHRASE_COUNT; code++) {
        const struct bytes phrase = phrase_of(code);
        checksum = crc32c(crc32c(checksum, phrase.data, phrase.size), "\n", 1);
        buffer_clear(&packed);
        phrases_pack(phrase, &packed);
        assert_int_equal(packed.size, 5);
        assert_int_equal((uint8_t)packed.data[4], code);
    }
    assert_int_equal(phrase_of(CODE_PHRASE + PHRASE_COUNT).size, 0);
    assert_int_equal(checksum, 0x7e820e7d);
}

static void test_the_form_and_its_limit(void **state)
{
    const struct bytes form = BYTES_OF("\x0c\0\0\0\1{\x80\0\3\0\0\0a\"}");
    (void)state;
    buffer_deinit(&unpacked);
    buffer_init(&unpacked, 11);
    assert_int_equal(phrases_unpack(form, &unpacked), STATUS_CORRUPT);
    buffer_init(&unpacked, 12);
    assert_int_equal(phrases_unpack(form, &unpacked), STATUS_OK);
    assert_string_equal(unpacked.data, "{\"name\":\"a\"}");
    phrases_pack(form, &unpacked);
    assert_int_equal(unpacked.failed, STATUS_TOO_LARGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_any_bytes_come_back_and_damage_is_contained, setup, teardown),
        cmocka_unit_test_setup_teardown(test_each_code_keeps_its_phrase, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_form_and_its_limit, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
