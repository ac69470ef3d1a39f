/* If cron(8) has other days than day_match "any", a message says what to write. A property test compares it with the
 * days themselves: in 28 years, each month begins on each weekday. CHRONOS_TEST_SEED sets the seed, which is
 * printed. */
#include "support.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/id.h"

/* The time that schedule_next searches at least: eight years without leap days. */
#define SEARCHED_MS (INT64_C(8 * 365) * 86400 * 1000)

static const struct schedule_options vixie = {.day_match = DAY_MATCH_VIXIE};

static void compare(const char *text, struct buffer *out)
{
    buffer_init(out, 4096);
    schedule_compare_days(text, out);
    assert_int_equal(out->failed, STATUS_OK);
}

/* `expression` "": none has cron's days. */
static void assert_differs(const char *text, const char *expression)
{
    char expected[1024], instead[300] = "";
    struct buffer out;
    if (expression[0] != '\0')
        (void)snprintf(instead, sizeof instead, "write \"%s\" or ", expression);
    (void)snprintf(expected, sizeof expected,
                   "\"%s\" runs on days that match one of the day fields; cron asks for both, since one begins with "
                   "\"*\". "
                   "For cron's days %sset day_match to \"vixie\"; to keep these days set it to \"any\"",
                   text, instead);
    compare(text, &out);
    if (out.size == 0 || strcmp(out.data, expected) != 0)
        fail_msg("%s: %s", text, out.size > 0 ? out.data : "nothing is said");
    buffer_deinit(&out);
}

static void test_what_fits(void **state)
{
    (void)state;
    assert_differs("0 4 1-7 * */7", "0 4 * * SUN#1");
    assert_differs("0 4 8-14 * */7", "0 4 * * SUN#2");
    assert_differs(" 0\t4 22-28 6 */7 ", "0 4 * 6 SUN#4");
    assert_differs("30 0 4 1-7,15-21 * */7", "30 0 4 * * SUN#1,SUN#3");
    assert_differs("0 4 1-7 * */3", "0 4 * * SUN#1,WED#1,SAT#1");
    assert_differs("0 4 */2 * 1", "");
    assert_differs("0 4 1 * */2", "");
    assert_differs("0 4 */1 * 1", "0 4 * * 1");
    assert_differs("0 4 13 * */1", "0 4 13 * *");
    assert_differs("0 4 L * */7", "");
    assert_differs("0 4 *,5 * FRI", "0 4 * * FRI");
}

static void test_the_same_for_both(void **state)
{
    static const char *const texts[] = {"0 4 * * 1", "0 4 1 * *",   "0 4 1,15 * 1", "0 4 1-7 * 0",
                                        "0 4 ? * 1", "0 4 */2 * *", "0 4 * * */2",  "0 4 */1 * */1",
                                        "@daily",    "@every 5m",   "@manually",    "nonsense",
                                        ""};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct buffer out;
        compare(texts[i], &out);
        if (out.size > 0)
            fail_msg("%s: %s", texts[i], out.data);
        buffer_deinit(&out);
    }
}

static void test_never_in_cron(void **state)
{
    struct buffer out;
    (void)state;
    compare("0 4 30 2 */2", &out);
    assert_non_null(strstr(out.data, "with \"*\", and so never runs it. Set day_match to \"any\" to keep"));
    buffer_deinit(&out);
}

static bool has_same_instants(const char *a, struct schedule_options a_options, const char *b,
                              struct schedule_options b_options)
{
    struct schedule *first = schedule_of(a, "UTC", a_options), *second = schedule_of(b, "UTC", b_options);
    int64_t end = instant_of("2028-01-01T00:00:00Z"), at = instant_of("2000-01-01T00:00:00Z"), other = at;
    bool same = true;
    while (same && at < end) {
        bool found = schedule_next(first, at, &at);
        same = schedule_next(second, other, &other) == found && at == other;
        if (!found)
            other = at += SEARCHED_MS;
    }
    schedule_free(first);
    schedule_free(second);
    return same;
}

static void random_field(struct random *generator, int low, int count, char *out, size_t size)
{
    int a = low + (int)random_below(generator, (uint64_t)count);
    int b = low + (int)random_below(generator, (uint64_t)count);
    int step = 1 + (int)random_below(generator, (uint64_t)count);
    switch (random_below(generator, 6)) {
    case 0:
        (void)snprintf(out, size, "*");
        break;
    case 1:
        (void)snprintf(out, size, "%d", a);
        break;
    case 2:
        (void)snprintf(out, size, "%d-%d", a < b ? a : b, a < b ? b : a);
        break;
    case 3:
        (void)snprintf(out, size, "%d-%d", low + (a - low) / 7 * 7, low + (a - low) / 7 * 7 + (count > 7 ? 6 : 0));
        break;
    default:
        (void)snprintf(out, size, "*/%d%s", step, a == b ? ",3" : "");
        break;
    }
}

static void test_property(void **state)
{
    const char *given = getenv("CHRONOS_TEST_SEED");
    uint64_t seed = given != NULL ? strtoull(given, NULL, 0) : 20261223;
    struct random generator;
    int differing = 0, fitting = 0;
    (void)state;
    (void)printf("seed %llu\n", (unsigned long long)seed);
    random_seed(&generator, seed);
    for (int i = 0; i < 2000; i++) {
        char day[32], month[32] = "*", weekday[32], text[128], found[256];
        struct buffer out;
        random_field(&generator, 1, 28, day, sizeof day);
        random_field(&generator, 0, 7, weekday, sizeof weekday);
        if (random_below(&generator, 4) == 0)
            (void)snprintf(month, sizeof month, "%d", 1 + (int)random_below(&generator, 12));
        (void)snprintf(text, sizeof text, "0 4 %s %s %s", day, month, weekday);
        compare(text, &out);
        if (has_same_instants(text, defaults, text, vixie) != (out.size == 0))
            fail_msg("%s: %s", text, out.size > 0 ? out.data : "nothing is said");
        const char *expression = out.size > 0 ? strstr(out.data, "write \"") : NULL;
        if (expression != NULL) {
            (void)snprintf(found, sizeof found, "%.*s", (int)strcspn(expression + 7, "\""), expression + 7);
            if (!has_same_instants(found, defaults, text, vixie))
                fail_msg("%s: %s", text, out.data);
        }
        differing += out.size > 0;
        fitting += expression != NULL;
        buffer_deinit(&out);
    }
    assert_in_range(differing, 200, 1800);
    assert_in_range(fitting, 20, differing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_fits),
        cmocka_unit_test(test_the_same_for_both),
        cmocka_unit_test(test_never_in_cron),
        cmocka_unit_test(test_property),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
