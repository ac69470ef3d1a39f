#include "lib/base/written_time.h"

#include <stdio.h>
#include <time.h>

#include "check.h"
#include "lib/base/clock.h"

static uint32_t next_random(uint64_t *seed)
{
    *seed = *seed * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (uint32_t)(*seed >> 32);
}

/* date(1) formats with strftime. */
static void what_date_prints_is_read_back(void **state)
{
    static const struct {
        const char *format;
        int64_t unit_s;
        bool is_local;
    } forms[] = {{"%FT%T%z", 1, false},
                 {"%F %T %z", 1, false},
                 {"%FT%T,000000000%z", 1, false},
                 {"%FT%H:%M%z", 60, false},
                 {"%FT%H%z", 3600, false},
                 {"%a, %d %b %Y %T %z", 1, false},
                 {"%a %b %e %T %z %Y", 1, false},
                 {"%a %b %e %I:%M:%S %p %z %Y", 1, false},
                 {"%a %d %b %Y %I:%M:%S %p %z", 1, false},
                 {"%F %T", 1, true},
                 {"%FT%H:%M", 60, true},
                 {"%F", 86400, true}};
    uint64_t seed = 1;
    (void)state;
    for (size_t i = 0; i < 6000; i++) {
        const size_t form = i % COUNT_OF(forms);
        const time_t local_s = (time_t)(next_random(&seed) / forms[form].unit_s * forms[form].unit_s);
        const int64_t offset_s = forms[form].is_local ? 0 : ((int64_t)(next_random(&seed) % 105) - 48) * 900;
        struct written_time read;
        struct tm parts;
        char text[64];
        assert_non_null(gmtime_r(&local_s, &parts));
        parts.tm_gmtoff = offset_s;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        assert_true(strftime(text, sizeof text, forms[form].format, &parts) > 0);
#pragma GCC diagnostic pop
        if (!written_time_parse(text, &read) || read.ms != (local_s - offset_s) * 1000)
            fail_msg("%s", text);
        assert_int_equal(read.is_local, forms[form].is_local);
        assert_int_equal(read.is_date, forms[form].unit_s == 86400);
    }
}

static void offsets_and_fractions(void **state)
{
    static const char *const texts[] = {"2030-01-07T09:00:00.25+01:00", "2030-01-07 9:00:00,2509 +01",
                                        "2030-01-07 08:00:00.250 UTC", "Mon Jan  7 08:00:00.25 GMT 2030",
                                        "2030-01-07t08:00:00.25z"};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        char exact[TIME_TEXT_SIZE];
        struct written_time read;
        assert_true(written_time_parse(texts[i], &read));
        time_format(read.ms, exact);
        assert_string_equal(exact, "2030-01-07T08:00:00.250Z");
    }
}

static void unclear_and_impossible_times_are_refused(void **state)
{
    static const char *const texts[] = {"",
                                        "2030",
                                        "2030-02-29",
                                        "2030-00-01",
                                        "0000-01-01",
                                        "2030-01-07T",
                                        "01/07/2030",
                                        "2030-01-07 24:00",
                                        "2030-01-07 09:60",
                                        "2030-01-07 13:00 PM",
                                        "2030-01-07 09:00 CST",
                                        "2030-01-07 09:00 UTC+1",
                                        "2030-01-07 09:00+1",
                                        "2030-01-07 09:00:00.",
                                        "Tue, 07 Jan 2030 09:00:00 +0100",
                                        "1893999600"};
    struct written_time read;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (written_time_parse(texts[i], &read))
            fail_msg("%s", texts[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_date_prints_is_read_back),
        cmocka_unit_test(offsets_and_fractions),
        cmocka_unit_test(unclear_and_impossible_times_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
