/* Trace context: texts of other programs, ids, and the share of runs that is sampled. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "exec/trace/context.h"

#define TRACE "0af7651916cd43dd8448eb211c80319c"
#define SPAN "b7ad6b7169203331"

static bool is_read(const char *text)
{
    uint8_t link[RUN_LINK_SIZE];
    return trace_parent_read((struct bytes){text, strlen(text)}, link);
}

static void test_reads_what_others_send(void **state)
{
    uint8_t link[RUN_LINK_SIZE];
    static const char sample[] = "00-" TRACE "-" SPAN "-01";
    (void)state;
    assert_true(trace_parent_read((struct bytes){sample, sizeof sample - 1}, link));
    assert_int_equal(link[0], 0x0a);
    assert_int_equal(link[15], 0x9c);
    assert_int_equal(link[16], 0xb7);
    assert_int_equal(link[23], 0x31);
    assert_int_equal(link[24], 1);
    assert_true(is_read("cc-" TRACE "-" SPAN "-00-what-follows")); /* a later version */
    assert_false(trace_parent_read((struct bytes){NULL, 0}, link));
}

/* W3C trace context, section 3.2: the receiver ignores a header that is not valid. */
static void test_ignores_what_is_not_valid(void **state)
{
    static const char *const texts[] = {
        "",
        "00",
        "00-" TRACE "-" SPAN,
        "00-" TRACE "-" SPAN "-0",
        "00-" TRACE "-" SPAN "-01-more",
        "cc-" TRACE "-" SPAN "-01.more",
        "ff-" TRACE "-" SPAN "-01",
        "0g-" TRACE "-" SPAN "-01",
        "00_" TRACE "-" SPAN "-01",
        "00-" TRACE "_" SPAN "-01",
        "00-0AF7651916CD43DD8448EB211C80319C-" SPAN "-01",
        "00-00000000000000000000000000000000-" SPAN "-01",
        "00-" TRACE "-0000000000000000-01",
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        assert_false(is_read(texts[i]));
}

static void test_own_context_can_be_read(void **state)
{
    char text[TRACEPARENT_SIZE];
    uint8_t link[RUN_LINK_SIZE];
    const struct id execution = {{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
    (void)state;
    for (int sampled = 0; sampled < 2; sampled++) {
        trace_parent_write(&execution, &execution, 3, sampled != 0, text);
        assert_true(trace_parent_read((struct bytes){text, strlen(text)}, link));
        assert_memory_equal(link, execution.bytes, sizeof execution.bytes);
        assert_int_equal(link[24], sampled);
    }
    assert_true(trace_span_id(&execution, TRACE_ATTEMPT, 1) != trace_span_id(&execution, TRACE_ATTEMPT, 2));
    assert_true(trace_span_id(&execution, TRACE_WAIT, 1) != trace_span_id(&execution, TRACE_ATTEMPT, 1));
    assert_true(trace_span_id(&execution, TRACE_RUN, 0) != trace_span_id(&execution, TRACE_DECISION, 0));
}

static void test_samples_the_given_share(void **state)
{
    enum { RUNS = 100000 };
    struct id_source ids;
    uint32_t counts[3] = {0};
    static const uint32_t rates[3] = {0, 100, 1000};
    (void)state;
    id_source_init(&ids, 7);
    for (int i = 0; i < RUNS; i++) {
        struct id execution = id_next(&ids, 1000); /* all in one millisecond, as at the full hour */
        for (int r = 0; r < 3; r++)
            counts[r] += trace_is_sampled(&execution, rates[r]);
    }
    assert_int_equal(counts[0], 0);
    assert_in_range(counts[1], RUNS / 10 - 600, RUNS / 10 + 600);
    assert_int_equal(counts[2], RUNS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reads_what_others_send),
        cmocka_unit_test(test_ignores_what_is_not_valid),
        cmocka_unit_test(test_own_context_can_be_read),
        cmocka_unit_test(test_samples_the_given_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
