/* Which schedules are due within five minutes again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/schedule/interval.h"

static void test_shortest_interval(void **state)
{
    static const struct {
        const char *texts[2];
        bool is_frequent;
    } cases[] = {
        {{"* * * * *"}, true},
        {{"*/5 9-17 * * 1-5"}, true},
        {{"*/6 * * * *"}, false},
        {{"*/2 * * * * *"}, true},
        {{"30 0 3 * * *"}, false},
        {{"0 0 * * * *"}, false},
        {{"30 2 * * *"}, false},
        {{"0 1,3 * * * *"}, true},
        {{"0 1-3 * * * *"}, true},
        {{"0 1/2 * * * *"}, true},
        {{"0 * * * * *"}, true},
        {{"30 2 * * *", "* * * * *"}, true},
        {{"1,58 * * * *"}, true},
        {{"1,58 0,23 * * *"}, true},
        {{"1,58 3 * * *"}, false},
        {{"@every 5m"}, true},
        {{"@every 301s"}, false},
        {{"@after 1m"}, true},
        {{"R/2027-01-01T00:00:00Z/PT5M"}, true},
        {{"R/2027-01-01T00:00:00Z/P1D"}, false},
        {{"@daily", "@every 1m"}, true},
        {{"@at 2027-01-01T00:00:04Z", "@at 2027-01-01T00:00:00Z"}, true},
        {{"@at 2027-01-01T00:00:00Z", "@at 2027-01-02T00:00:00Z"}, false},
        {{"@manually"}, false},
        {{"no schedule"}, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const uint32_t count = cases[i].texts[1] != NULL ? 2 : 1;
        if (schedule_texts_repeat_within(cases[i].texts, count, NULL, 5) != cases[i].is_frequent)
            fail_msg("%s", cases[i].texts[0]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_shortest_interval)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
