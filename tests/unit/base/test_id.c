#include "lib/base/id.h"

#include <stdlib.h>

#include "check.h"

static void ids_increase_strictly(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 5);
    struct random steps;
    random_seed(&steps, 6);
    int64_t now = 1798761600000;
    struct id last = id_next(&source, now);
    for (int i = 0; i < 20000; i++) {
        now += (int64_t)random_below(&steps, 5) - 2; /* the clock also stands still and goes back */
        struct id next = id_next(&source, now);
        assert_true(id_compare(&last, &next) < 0);
        last = next;
    }
}

static void a_clock_that_was_far_ahead_is_forgotten(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 5);
    int64_t now = 1798761600000, hour = 3600000;
    struct id ahead = id_next(&source, now + hour), right = id_next(&source, now);
    assert_int_equal(id_time_ms(&ahead), now + hour);
    assert_int_equal(id_time_ms(&right), now);
}

static void ids_carry_their_time(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 5);
    struct id id = id_next(&source, 1798761600123);
    assert_int_equal(id_time_ms(&id), 1798761600123);
    id = id_next(&source, 1798761600122);
    assert_int_equal(id_time_ms(&id), 1798761600123);
    id = id_next(&source, INT64_MAX);
    assert_int_equal(id_time_ms(&id), ((int64_t)1 << 48) - 1);
    id_source_init(&source, 5);
    id = id_next(&source, -5);
    assert_int_equal(id_time_ms(&id), 0);
    assert_false(id_is_zero(&id));
}

static void a_full_millisecond_carries_into_the_next(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 5);
    (void)id_next(&source, 1000);
    memset(source.last.bytes + 6, 0xFF, 10);
    struct id before = source.last, after = id_next(&source, 1000);
    assert_true(id_compare(&before, &after) < 0);
    assert_int_equal(id_time_ms(&after), 1001);
}

static void the_seed_decides(void **state)
{
    (void)state;
    struct id_source a, b, c;
    id_source_init(&a, 5);
    id_source_init(&b, 5);
    id_source_init(&c, 0);
    struct id from_a = id_next(&a, 1), from_b = id_next(&b, 1), from_c = id_next(&c, 1);
    assert_int_equal(id_compare(&from_a, &from_b), 0);
    assert_int_not_equal(id_compare(&from_a, &from_c), 0);
}

static void text_round_trips(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 9);
    for (int i = 0; i < 1000; i++) {
        struct id id = id_next(&source, (int64_t)random_below(&source.random, (uint64_t)1 << 48)), back;
        char text[ID_TEXT_SIZE];
        id_format("exec_", &id, text);
        assert_int_equal(strlen(text), 31);
        assert_true(id_parse("exec_", text, 31, &back));
        assert_int_equal(id_compare(&id, &back), 0);
    }
}

static void known_texts(void **state)
{
    (void)state;
    char text[ID_TEXT_SIZE];
    struct id id = {{0}};
    assert_true(id_is_zero(&id));
    id_format("job_", &id, text);
    assert_string_equal(text, "job_00000000000000000000000000");
    memset(&id, 0xFF, sizeof id);
    id_format("", &id, text);
    assert_string_equal(text, "7zzzzzzzzzzzzzzzzzzzzzzzzz");
    memset(&id, 0, sizeof id);
    id.bytes[15] = 33;
    id_format("job_", &id, text);
    assert_string_equal(text, "job_00000000000000000000000011");
}

static void text_sorts_as_ids_do(void **state)
{
    (void)state;
    struct id_source source;
    id_source_init(&source, 9);
    char last[ID_TEXT_SIZE] = "";
    for (int i = 0; i < 1000; i++) {
        struct id id = id_next(&source, 1000 + i / 10);
        char text[ID_TEXT_SIZE];
        id_format("job_", &id, text);
        assert_true(strcmp(last, text) < 0);
        memcpy(last, text, sizeof last);
    }
}

static void refuses_other_texts(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "job_",
        "job_0000000000000000000000000",
        "job_000000000000000000000000000",
        "exec_00000000000000000000000000",
        "jobX00000000000000000000000000",
        "job_0000000000000000000000000i",
        "job_0000000000000000000000000l",
        "job_0000000000000000000000000o",
        "job_0000000000000000000000000u",
        "job_0000000000000000000000000A",
        "job_80000000000000000000000000",
        "job_0000000000000 000000000000",
        "00000000000000000000000000",
        "job_0000000000000000000000000\xC3",
        "job_00000000000000000000000000",
    };
    struct id id = {{42}};
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        if (id_parse("job_", bad[i], strlen(bad[i]), &id))
            fail_msg("\"%s\" was taken", bad[i]);
    assert_false(id_parse("job_", "job_0000000000000000000000000\0", 30, &id));
    assert_int_equal(id.bytes[0], 42);
}

static void random_below_is_bounded_and_even(void **state)
{
    (void)state;
    struct random r;
    random_seed(&r, 1);
    int counts[10] = {0};
    for (int i = 0; i < 100000; i++) {
        uint64_t value = random_below(&r, 10);
        assert_in_range(value, 0, 9);
        counts[value]++;
    }
    for (int i = 0; i < 10; i++)
        assert_in_range(counts[i], 9500, 10500);
    assert_int_equal(random_below(&r, 1), 0);
    for (int i = 0; i < 1000; i++) /* with this bound nearly half of all draws are repeated */
        assert_true(random_below(&r, ((uint64_t)1 << 63) + 1) <= (uint64_t)1 << 63);
}

static void the_generator_is_pinned(void **state)
{
    (void)state;
    /* The first outputs of the reference implementation of xoshiro256**, from the state 1, 2, 3, 4. */
    struct random r = {{1, 2, 3, 4}};
    assert_true(random_next(&r) == 11520);
    assert_true(random_next(&r) == 0);
    assert_true(random_next(&r) == 1509978240);
    assert_true(random_next(&r) == 1215971899390074240);
}

static void secure_bytes_differ(void **state)
{
    (void)state;
    uint8_t a[1000] = {0}, b[1000] = {0};
    random_bytes_secure(a, sizeof a);
    random_bytes_secure(b, sizeof b);
    assert_memory_not_equal(a, b, sizeof a);
    random_bytes_secure(a, 0);
    struct random r;
    random_seed_system(&r);
    assert_true(random_next(&r) != random_next(&r));
}

static void ask_below_zero(void)
{
    struct random r;
    random_seed(&r, 1);
    (void)random_below(&r, 0);
}

static void misuse_aborts(void **state)
{
    (void)state;
    assert_true(aborts(ask_below_zero));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_increase_strictly),
        cmocka_unit_test(a_clock_that_was_far_ahead_is_forgotten),
        cmocka_unit_test(ids_carry_their_time),
        cmocka_unit_test(a_full_millisecond_carries_into_the_next),
        cmocka_unit_test(the_seed_decides),
        cmocka_unit_test(text_round_trips),
        cmocka_unit_test(known_texts),
        cmocka_unit_test(text_sorts_as_ids_do),
        cmocka_unit_test(refuses_other_texts),
        cmocka_unit_test(random_below_is_bounded_and_even),
        cmocka_unit_test(the_generator_is_pinned),
        cmocka_unit_test(secure_bytes_differ),
        cmocka_unit_test(misuse_aborts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
