/* Calendars against their definition, instant by instant. */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/schedule/calendar.h"
#include "support.h"

static struct calendar *calendar_of(const char *json, const char *zone)
{
    struct calendar *calendar = NULL;
    struct error err;
    cJSON *document = cJSON_Parse(json);
    assert_non_null(document);
    if (calendar_parse(document, zone != NULL ? zone_of(zone) : NULL, &calendar, &err) != STATUS_OK)
        fail_msg("%s: %s", err.field, err.message);
    cJSON_Delete(document);
    return calendar;
}

static bool contains(const struct calendar *calendar, const char *zone, const char *at)
{
    int64_t until;
    bool inside = calendar_contains(calendar, zone_of(zone), instant_of(at), &until);
    assert_true(until > instant_of(at));
    return inside;
}

static void test_days(void **state)
{
    struct calendar *calendar =
        calendar_of("{\"days\": [\"12-25\", \"2027-05-01\", \"2027-12-30/2028-01-02\", \"02-29\"]}", NULL);
    (void)state;
    assert_true(contains(calendar, "Europe/Berlin", "2026-12-24T23:00:00Z")); /* midnight in Berlin */
    assert_false(contains(calendar, "UTC", "2026-12-24T23:00:00Z"));
    assert_false(contains(calendar, "Europe/Berlin", "2026-12-25T23:00:00Z"));
    assert_true(contains(calendar, "UTC", "2027-05-01T12:00:00Z"));
    assert_false(contains(calendar, "UTC", "2028-05-01T12:00:00Z"));
    assert_true(contains(calendar, "UTC", "2028-01-02T23:59:59Z"));
    assert_false(contains(calendar, "UTC", "2028-01-03T00:00:00Z"));
    assert_true(contains(calendar, "UTC", "2028-02-29T00:00:00Z"));
    calendar_free(calendar);
}

static void test_yearly_ranges(void **state)
{
    struct calendar *calendar = calendar_of("{\"days\": [\"12-24/01-02\", \"02-27/02-29\", \"07-04/07-04\"]}", NULL);
    int counts[2] = {0, 0};
    int64_t until;
    (void)state;
    for (int64_t day = days_from_civil(2027, 1, 1); day < days_from_civil(2029, 1, 1); day++)
        counts[day >= days_from_civil(2028, 1, 1)] +=
            calendar_contains(calendar, zone_of("UTC"), day * 86400000, &until);
    assert_int_equal(counts[0], 10 + 2 + 1);
    assert_int_equal(counts[1], 10 + 3 + 1);
    assert_false(contains(calendar, "UTC", "2027-12-23T23:59:59Z"));
    assert_true(contains(calendar, "UTC", "2028-01-02T23:59:59Z"));
    assert_false(contains(calendar, "UTC", "2027-03-01T00:00:00Z"));
    calendar_free(calendar);
}

static void test_weekly_windows_may_end_on_the_next_day(void **state)
{
    struct calendar *calendar =
        calendar_of("{\"weekly\": [{\"days\": \"FRI\", \"from\": \"22:00\", \"to\": \"06:00\"}]}", "Europe/Berlin");
    (void)state;
    assert_false(contains(calendar, "UTC", "2027-01-01T20:59:59Z")); /* a Friday; the calendar has its own zone */
    assert_true(contains(calendar, "UTC", "2027-01-01T21:00:00Z"));
    assert_true(contains(calendar, "UTC", "2027-01-02T04:59:59Z"));
    assert_false(contains(calendar, "UTC", "2027-01-02T05:00:00Z"));
    assert_false(contains(calendar, "UTC", "2027-01-02T22:00:00Z"));
    calendar_free(calendar);
}

static void test_periods_hold_their_first_instant_only(void **state)
{
    struct calendar *calendar = calendar_of("{\"periods\": [{\"from\": \"2027-01-01T02:00:00Z\", \"to\": "
                                            "\"2027-01-01T03:00:00Z\"}, {\"from\": \"2027-01-01T01:00:00+01:00\", "
                                            "\"to\": \"2027-01-01T02:30:00Z\"}]}",
                                            NULL);
    (void)state;
    assert_false(contains(calendar, "UTC", "2026-12-31T23:59:59Z"));
    assert_true(contains(calendar, "UTC", "2027-01-01T00:00:00Z"));
    assert_true(contains(calendar, "UTC", "2027-01-01T02:59:59Z"));
    assert_false(contains(calendar, "UTC", "2027-01-01T03:00:00Z"));
    calendar_free(calendar);
}

static void test_refusals_name_the_member(void **state)
{
    static const struct {
        const char *json, *field;
    } cases[] = {
        {"{\"days\": [\"2027-02-29\"]}", "/days/0"},
        {"{\"days\": [\"12-25\", \"2027-12-24/2027-12-23\"]}", "/days/1"},
        {"{\"days\": [\"12-24/2028-01-02\"]}", "/days/0"},
        {"{\"days\": [\"2027-12-24/01-02\"]}", "/days/0"},
        {"{\"days\": [\"12-24/02-30\"]}", "/days/0"},
        {"{\"days\": [\"12-24/\"]}", "/days/0"},
        {"{\"days\": \"12-25\"}", "/days"},
        {"{\"weekly\": [{\"from\": \"22:00\", \"to\": \"22:00\"}]}", "/weekly/0"},
        {"{\"weekly\": [{\"days\": \"FRI#1\", \"from\": \"22:00\", \"to\": \"23:00\"}]}", "/weekly/0"},
        {"{\"weekly\": [{\"from\": \"22:00\", \"to\": \"24:30\"}]}", "/weekly/0"},
        {"{\"weekly\": [{\"from\": \"22:00\", \"until\": \"23:00\"}]}", "/weekly/0"},
        {"{\"periods\": [{\"from\": \"2027-01-01T00:00:00Z\", \"to\": \"2027-01-01T00:00:00Z\"}]}", "/periods/0"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct calendar *calendar = NULL;
        struct error err;
        cJSON *document = cJSON_Parse(cases[i].json);
        assert_int_equal(calendar_parse(document, NULL, &calendar, &err), STATUS_INVALID);
        assert_string_equal(err.field, cases[i].field);
        cJSON_Delete(document);
    }
}

/* --- random calendars: the answer holds until *ret_until, and the search finds what a walk finds --- */

static void append_day(struct random *random, char *out, size_t size)
{
    int day = (int)random_below(random, 28) + 1, month = (int)random_below(random, 12) + 1;
    int kind = (int)random_below(random, 3);
    if (kind == 0)
        (void)snprintf(out, size, "\"%02d-%02d\"", month, day);
    else if (kind == 1)
        (void)snprintf(out, size, "\"2027-%02d-%02d\"", month, day);
    else
        (void)snprintf(out, size, "\"2027-%02d-%02d/2027-12-%02d\"", month, day, 28 + (int)random_below(random, 3));
}

static struct calendar *random_calendar(struct random *random)
{
    char json[512], days[2][64];
    append_day(random, days[0], sizeof days[0]);
    append_day(random, days[1], sizeof days[1]);
    (void)snprintf(json, sizeof json,
                   "{\"days\": [%s, %s], \"weekly\": [{\"days\": \"%d\", \"from\": \"%02d:00\", \"to\": \"%02d:30\"}], "
                   "\"periods\": [{\"from\": \"2027-03-%02dT00:10:00Z\", \"to\": \"2027-04-01T00:00:00Z\"}]}",
                   days[0], days[1], (int)random_below(random, 7), (int)random_below(random, 24),
                   (int)random_below(random, 24), (int)random_below(random, 30) + 1);
    return calendar_of(json, NULL);
}

static void test_answers_hold_until_they_say(void **state)
{
    struct random random;
    (void)state;
    random_seed(&random, 1);
    for (int round = 0; round < 60; round++) {
        struct calendar *calendar = random_calendar(&random);
        const struct zone *zone = zone_of(round % 2 == 0 ? "Europe/Berlin" : "America/Sao_Paulo");
        int64_t at = instant_of("2027-01-01T00:00:00Z"), end = instant_of("2028-01-10T00:00:00Z"), until, ignored;
        while (at < end) {
            bool inside = calendar_contains(calendar, zone, at, &until);
            for (int i = 0; i < 4; i++)
                assert_int_equal(
                    inside, calendar_contains(calendar, zone,
                                              at + (int64_t)random_below(&random, (uint64_t)(until - at)), &ignored));
            assert_int_equal(inside, calendar_contains(calendar, zone, until - 1, &ignored));
            at = until;
        }
        calendar_free(calendar);
    }
}

static void test_search_finds_what_a_walk_finds(void **state)
{
    static const char *const texts[] = {"*/20 * * * *", "30 2 * * *", "0 0 1 * *", "@every 5h"};
    struct random random;
    (void)state;
    random_seed(&random, 2);
    for (int round = 0; round < 80; round++) {
        struct calendar *calendars[3] = {random_calendar(&random), random_calendar(&random), random_calendar(&random)};
        const struct calendar *const *all = (const struct calendar *const *)calendars;
        struct calendar_rules rules = {
            .exclude = all, .exclude_count = 1, .only = all + 1, .only_count = (uint32_t)random_below(&random, 3)};
        struct schedule *schedule = schedule_of(texts[round % 4], "Europe/Berlin", defaults);
        int64_t from = instant_of("2027-02-20T00:00:00Z"), due_time = from, found, ignored;
        for (int i = 0; i < 30; i++) {
            if (!schedule_next_allowed(schedule, &rules, from, &found))
                break; /* `only` may hold none */
            do
                assert_true(schedule_next(schedule, due_time, &due_time));
            while (calendar_rules_refuse(&rules, schedule_zone(schedule), due_time, &ignored) >= 0);
            assert_int_equal(due_time, found);
            from = found;
        }
        schedule_free(schedule);
        for (int i = 0; i < 3; i++)
            calendar_free(calendars[i]);
    }
}

static void test_after_is_due_at_the_first_allowed_instant(void **state)
{
    enum { MINUTE_MS = 60000 }; /* random calendars change at full minutes */
    static const char *const macros[] = {"@after ", " @AFTER\t", "@After  "};
    struct random random;
    (void)state;
    random_seed(&random, 3);
    for (int round = 0; round < 90; round++) {
        struct calendar *calendars[2] = {random_calendar(&random), random_calendar(&random)};
        const struct calendar *const *all = (const struct calendar *const *)calendars;
        const struct calendar_rules rules = {
            .exclude = all, .exclude_count = round % 2, .only = all + 1, .only_count = round % 5 == 0};
        const int minutes = 1 + (int)random_below(&random, 3000);
        const int64_t end = instant_of("2027-03-20T00:00:00Z") + (int64_t)random_below(&random, 20000) * MINUTE_MS;
        const int64_t start = round % 4 == 0 ? end + ((int64_t)random_below(&random, 100) - 50) * MINUTE_MS : 0;
        int64_t expected = start > end ? start : end + minutes * MINUTE_MS, found, ignored;
        char text[32];
        (void)snprintf(text, sizeof text, "%s%dm", macros[round % 3], minutes);
        struct schedule *schedule = schedule_of(text, "Europe/Berlin", defaults);
        assert_int_equal(schedule_after_ms(schedule), minutes * MINUTE_MS);
        schedule_count_from(schedule, end, start, &rules);
        assert_true(schedule_next(schedule, 0, &found) && found >= expected);
        for (int i = 0; i < 5000 && expected < found; i++, expected += MINUTE_MS)
            assert_true(calendar_rules_refuse(&rules, schedule_zone(schedule), expected, &ignored) >= 0);
        if (rules.only_count == 0) /* `only` may hold none */
            assert_true(calendar_rules_refuse(&rules, schedule_zone(schedule), found, &ignored) < 0);
        assert_true(schedule_next(schedule, found, &expected) && expected == found + minutes * MINUTE_MS);
        schedule_count_from(schedule, INT64_MAX, start, &rules);
        assert_false(schedule_next(schedule, 0, &found));
        schedule_free(schedule);
        calendar_free(calendars[0]);
        calendar_free(calendars[1]);
    }
}

static void test_a_search_ends(void **state)
{
    struct calendar *every_day = calendar_of("{\"weekly\": [{\"from\": \"00:00\", \"to\": \"24:00\"}]}", NULL);
    const struct calendar *exclude[] = {every_day};
    struct calendar_rules rules = {.exclude = exclude, .exclude_count = 1};
    struct schedule *schedule = schedule_of("* * * * * *", "Europe/Berlin", defaults);
    int64_t ignored;
    (void)state;
    assert_false(schedule_next_allowed(schedule, &rules, instant_of("2027-01-01T00:00:00Z"), &ignored));
    schedule_free(schedule);
    calendar_free(every_day);
}

/* A job whose search takes too long is valid, and the search tells how far it came. */
static void test_a_search_has_a_budget(void **state)
{
    char json[4096] = "{\"weekly\": [";
    (void)state;
    for (int i = 0; i < CALENDAR_WEEKLY_MAX; i++)
        (void)snprintf(json + strlen(json), sizeof json - strlen(json),
                       "{\"from\": \"%02d:%02d\", \"to\": \"%02d:%02d\"}%s", i / 4, i % 4 * 15, i / 4, i % 4 * 15 + 1,
                       i < CALENDAR_WEEKLY_MAX - 1 ? "," : "]}");
    struct calendar *quarters = calendar_of(json, NULL);
    const struct calendar *exclude[] = {quarters};
    const struct calendar_rules rules = {.exclude = exclude, .exclude_count = 1};
    struct schedule *schedule = schedule_of("*/15 0-15 * * *", "UTC", defaults);
    struct schedule_cursor cursor = schedule_cursor_of(schedule);
    int64_t reached, from = instant_of("2027-01-01T00:00:00Z");
    assert_int_equal(schedule_search_allowed(&cursor, &rules, from, &reached), DUE_TIME_UNKNOWN);
    assert_int_equal(cursor.steps, DUE_TIME_SEARCH_STEPS_MAX);
    assert_true(reached > instant_of("2029-01-01T00:00:00Z"));
    assert_true(schedule_next_allowed(schedule, &rules, from, &reached));
    schedule_free(schedule);
    calendar_free(quarters);
}

static void test_a_cursor_finds_the_same_times_with_fewer_steps(void **state)
{
    static const char *const texts[] = {"30 2 * * *", "0 0 29 2 *", "@every 50h", "@at 2027-03-01T00:00:00Z"};
    struct schedule *schedule;
    struct error err;
    int64_t at = instant_of("2027-01-01T00:00:00Z"), expected, found;
    (void)state;
    assert_int_equal(schedule_parse(texts, 4, zone_of("Europe/Berlin"), defaults, at, &schedule, &err), STATUS_OK);
    struct schedule_cursor cursor = schedule_cursor_of(schedule);
    for (int i = 0; i < 1000; i++, at = found + i % 3 * 40000000) {
        assert_true(schedule_next(schedule, at, &expected) && schedule_cursor_next(&cursor, at, &found));
        assert_int_equal(found, expected);
    }
    assert_true(cursor.steps < 2500);
    schedule_free(schedule);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_yearly_ranges),
        cmocka_unit_test(test_days),
        cmocka_unit_test(test_weekly_windows_may_end_on_the_next_day),
        cmocka_unit_test(test_periods_hold_their_first_instant_only),
        cmocka_unit_test(test_refusals_name_the_member),
        cmocka_unit_test(test_answers_hold_until_they_say),
        cmocka_unit_test(test_search_finds_what_a_walk_finds),
        cmocka_unit_test(test_after_is_due_at_the_first_allowed_instant),
        cmocka_unit_test(test_a_search_ends),
        cmocka_unit_test(test_a_search_has_a_budget),
        cmocka_unit_test(test_a_cursor_finds_the_same_times_with_fewer_steps),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
