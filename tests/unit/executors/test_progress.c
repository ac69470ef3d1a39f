/* The progress of a message in parts, as text and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "lib/base/limits.h"
#include "lib/base/messages/released.h"
#include "progress.h"

static struct progress read_text(const char *text, size_t count)
{
    struct chronos_kv item = {{"progress", 8}, {text, strlen(text)}};
    struct chronos_run run = {.struct_size = sizeof run, .context = &item, .n_context = 1};
    struct progress progress;
    progress_of_run_init(&progress, &run, count);
    return progress;
}

/* Alternating states make the longest text. */
static void test_longest_text_is_read_back(void **state)
{
    struct progress progress = {.count = PROGRESS_PARTS_MAX};
    struct chronos_result result = {.outcome = CHRONOS_OUTCOME_FAILED};
    char out[PROGRESS_MESSAGE_SIZE];
    (void)state;
    for (size_t i = 1; i < progress.count; i++)
        progress.parts[i] = i % 2 ? PART_DELIVERED : PART_REFUSED;
    progress_report(&progress, &result, out);
    assert_true(strlen(result.message) <= RUN_ERROR_MAX);
    assert_memory_equal(read_text(result.message, progress.count).parts, progress.parts, progress.count);
}

static void test_other_texts_leave_all_open(void **state)
{
    static const char *const texts[] = {"",
                                        "[progress: delivered 1 of 4] ",
                                        "[progress: delivered 0 of 3] ",
                                        "[progress: delivered 2-1 of 3] ",
                                        "[progress: delivered 1-4 of 3] ",
                                        "[progress: delivered 1-99999999999 of 3] ",
                                        "[progress: delivered 1, of 3] ",
                                        "[progress: delivered 1 of 3; refused "};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_memory_equal(read_text(texts[i], 3).parts, "\0\0\0", 3);
}

static void test_one_part_is_always_open(void **state)
{
    struct progress progress = read_text("[progress: delivered 1,3 of 3; refused 2] ", 3);
    (void)state;
    assert_int_equal(progress_find(&progress, PART_OPEN, 0), 1);
}

/* The state machine decides by these words whether a person has got the message. */
static void test_the_state_sees_whether_a_part_has_arrived(void **state)
{
    (void)state;
    for (int delivered = 0; delivered <= 1; delivered++) {
        const struct progress progress = {.count = 2,
                                          .parts = {PART_REFUSED, delivered ? PART_DELIVERED : PART_REFUSED}};
        struct chronos_result result = {.outcome = CHRONOS_OUTCOME_FAILED};
        char out[PROGRESS_MESSAGE_SIZE];
        progress_report(&progress, &result, out);

        assert_true(released_has_progress(result.message));
        assert_int_equal(released_has_delivered_part(result.message), delivered);
    }
    assert_false(released_has_delivered_part("connection refused"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_longest_text_is_read_back),
                                       cmocka_unit_test(test_other_texts_leave_all_open),
                                       cmocka_unit_test(test_one_part_is_always_open),
                                       cmocka_unit_test(test_the_state_sees_whether_a_part_has_arrived)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
