#include "lib/base/turn.h"

#include <stdio.h>
#include <string.h>

#include "check.h"
#include "lib/base/buffer.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"

static uint64_t now_us, used_us, readings;
static struct turn_stats stats;

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return now_us * 1000;
}

static uint64_t processor_ns(void *arg)
{
    (void)arg;
    readings++;
    return used_us * 1000;
}

static int start(void **state)
{
    static const struct turn_clock clock = {monotonic_ns, processor_ns, NULL};
    (void)state;
    turn_start(&clock, &stats);
    readings = 0;
    return 0;
}

static void work_us(const char *work, uint64_t us)
{
    const char *before = turn_switch(work);
    now_us += us;
    used_us += us;
    turn_switch(before);
}

static uint64_t longest_ms(const char *work)
{
    for (uint32_t i = 0; i < stats.count; i++)
        if (strcmp(stats.longest[i].work, work) == 0)
            return stats.longest[i].ns / 1000000;
    return 0;
}

static uint32_t lines_with(const char *text)
{
    struct buffer log;
    uint32_t count = 0;
    buffer_init(&log, LOG_TAIL_MAX + 1);
    log_tail(&log);
    for (const char *at = log.data; at != NULL && (at = strstr(at, text)) != NULL; at++)
        count++;
    buffer_deinit(&log);
    return count;
}

static void a_turn_belongs_to_the_work_that_took_most(void **state)
{
    (void)state;
    work_us("once", 20000);
    for (int i = 0; i < 300; i++)
        work_us("often", 100);
    work_us(NULL, 10000);
    turn_end();
    work_us("often", 7000);
    turn_end();
    work_us(NULL, 9000);
    turn_end();
    assert_int_equal(longest_ms("often"), 60);
    assert_int_equal(longest_ms("other"), 9);
    assert_int_equal(stats.count, 2);
}

static void waiting_and_short_turns_cost_and_show_nothing(void **state)
{
    (void)state;
    now_us += 5000000;
    turn_end();
    for (int i = 0; i < 1000; i++) {
        work_us("short", 10);
        turn_end();
    }
    assert_int_equal(stats.count, 0);
    assert_int_equal(readings, 11);
}

static void stalls_are_counted_and_some_are_logged(void **state)
{
    (void)state;
    work_us("GET /slow", LOOP_STALL_MS * 1000);
    turn_end();
    assert_int_equal(stats.stalls, 0);
    for (int i = 0; i < 3; i++) {
        work_us("GET /slow", LOOP_STALL_MS * 1000 + 1);
        turn_end();
    }
    assert_int_equal(stats.stalls, 3);
    assert_int_equal(lines_with("GET /slow"), 1);
    now_us += LOOP_STALL_LOG_MS * 1000;
    work_us("GET /slow", 2 * LOOP_STALL_MS * 1000);
    turn_end();
    assert_int_equal(lines_with("GET /slow"), 2);
    assert_int_equal(lines_with("stalls=3"), 1);
}

static void a_full_table_forgets_its_shortest_turn(void **state)
{
    static char names[TURN_WORKS_MAX + 1][16];
    (void)state;
    for (int i = 0; i <= TURN_WORKS_MAX; i++) {
        (void)snprintf(names[i], sizeof names[i], "%d", i);
        work_us(names[i], i == 7 ? 6000 : 8000);
        turn_end();
    }
    assert_int_equal(stats.count, TURN_WORKS_MAX);
    assert_int_equal(longest_ms("7"), 0);
    assert_int_equal(longest_ms(names[TURN_WORKS_MAX]), 8);
}

static void a_slice_ends_by_processor_time(void **state)
{
    (void)state;
    work_us("before", 20000);
    const struct turn_slice slice = turn_slice_begin();
    now_us += 1000000;
    work_us("sliced", LOOP_SLICE_MS * 1000 - 1000);
    assert_false(turn_slice_is_over(slice));
    work_us("sliced", 1000);
    assert_true(turn_slice_is_over(slice));
    assert_true(turn_is_long());
    turn_end();
    assert_false(turn_is_long());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_turn_belongs_to_the_work_that_took_most, start),
        cmocka_unit_test_setup(waiting_and_short_turns_cost_and_show_nothing, start),
        cmocka_unit_test_setup(stalls_are_counted_and_some_are_logged, start),
        cmocka_unit_test_setup(a_full_table_forgets_its_shortest_turn, start),
        cmocka_unit_test_setup(a_slice_ends_by_processor_time, start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
