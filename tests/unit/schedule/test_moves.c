/* Moved due times against a reference that walks day by day, and the hours that hold back a start. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/schedule/moves.h"
#include "support.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)

enum { SEEDS = 150, SPAN_DAYS = 120, MARGIN_DAYS = 40, TIMES_MAX = 2048 };

static uint64_t numbers;

static int draw(int below)
{
    numbers = numbers * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (int)((numbers >> 33) % (uint64_t)below);
}

#define DRAW(list) (list)[draw((int)(sizeof(list) / sizeof *(list)))]

static const char *const zones[] = {"UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe",
                                    "America/Santiago"};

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

/* Ranges of days around the span, and sometimes weekends or hours. */
static struct calendar *draw_calendar(int64_t from_ms, int longest_days, bool has_whole_days)
{
    static const char *const weekly[] = {"", "{\"days\":\"SAT,SUN\",\"from\":\"00:00\",\"to\":\"24:00\"}",
                                         "{\"days\":\"MON-SAT\",\"from\":\"00:00\",\"to\":\"24:00\"}",
                                         "{\"days\":\"THU-SAT\",\"from\":\"22:00\",\"to\":\"08:00\"}"};
    char json[1024] = "{\"days\":[", first[TIME_TEXT_SIZE], last[TIME_TEXT_SIZE];
    for (int i = 0, count = 1 + draw(12); i < count; i++) {
        const int64_t first_ms = from_ms + (draw(SPAN_DAYS + 20) - 10) * DAY_MS;
        time_format(first_ms, first);
        time_format(first_ms + draw(draw(4) == 0 ? longest_days : 3) * DAY_MS, last);
        (void)snprintf(json + strlen(json), sizeof json - strlen(json), "%s\"%.10s/%.10s\"", i > 0 ? "," : "", first,
                       last);
    }
    (void)snprintf(json + strlen(json), sizeof json - strlen(json), "],\"weekly\":[%s]}",
                   weekly[draw(has_whole_days ? 2 : 4)]);
    return calendar_of(json, !has_whole_days && draw(4) == 0 ? DRAW(zones) : NULL);
}

/* --- the reference --- */

struct example {
    struct schedule *plain, *moved;
    struct schedule_options options;
    struct calendar_rules rules;
    int step;
};

static int64_t local_of(const struct example *e, int64_t at_ms)
{
    return at_ms + zone_offset(schedule_zone(e->plain), at_ms / 1000) * INT64_C(1000);
}

/* Reads the clock at each quarter of an hour around that time. 0: the job skips it. */
static int64_t instant_at(const struct example *e, int64_t local_ms)
{
    int64_t found_ms = 0;
    const int64_t near_ms = local_ms - (local_of(e, local_ms) - local_ms), quarter_ms = 15 * MINUTE_MS;
    for (int64_t at_ms = near_ms - 8 * quarter_ms; at_ms <= near_ms + 8 * quarter_ms; at_ms += quarter_ms) {
        if (local_of(e, at_ms) == local_ms && (found_ms == 0 || e->options.dst_overlap == DST_OVERLAP_SECOND))
            found_ms = at_ms;
        if (local_of(e, at_ms) > local_ms && found_ms == 0)
            return e->options.dst_gap == DST_GAP_FIRE ? at_ms : 0;
    }
    return found_ms;
}

static bool is_allowed(const struct example *e, int64_t at_ms)
{
    int64_t ignored;
    return calendar_rules_refuse(&e->rules, schedule_zone(e->plain), at_ms, &ignored) < 0;
}

static int64_t walk(const struct example *e, int64_t original_ms)
{
    if (is_allowed(e, original_ms))
        return original_ms;
    for (int days = 1; days <= 31; days++) {
        const int64_t at_ms = instant_at(e, local_of(e, original_ms) + days * e->step * DAY_MS);
        if (at_ms != 0 && is_allowed(e, at_ms))
            return at_ms;
    }
    return original_ms;
}

static int by_time(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

static void compare_with_walk(const struct example *e, int64_t from_ms, int seed)
{
    static int64_t expected[TIMES_MAX];
    const int64_t until_ms = from_ms + SPAN_DAYS * DAY_MS;
    size_t count = 0;
    int64_t at_ms = from_ms - MARGIN_DAYS * DAY_MS;
    while (schedule_next(e->plain, at_ms, &at_ms) && at_ms < until_ms + MARGIN_DAYS * DAY_MS)
        expected[count++] = walk(e, at_ms);
    qsort(expected, count, sizeof *expected, by_time);

    at_ms = from_ms;
    for (size_t i = 0; i < count && expected[i] < until_ms; i++) {
        if (expected[i] <= at_ms)
            continue;
        assert_true(schedule_next(e->moved, at_ms + draw(2) * (expected[i] - at_ms - 1), &at_ms));
        if (at_ms != expected[i])
            fail_msg("seed %d: %lld instead of %lld", seed, (long long)at_ms, (long long)expected[i]);

        const int64_t original_ms = schedule_moved_from(e->moved, at_ms);
        assert_true(original_ms == 0 || walk(e, original_ms) == at_ms);

        /* While the calendars stay, the marks change nothing. */
        const struct move_marks marks = schedule_move_marks_at(e->moved, at_ms);
        schedule_set_move_marks(e->moved, seed % 2 == 0 ? &marks : &(struct move_marks){.at_ms = 0});
    }
}

static struct example draw_example(const char *text)
{
    struct example e = {.options = {.dst_gap = (enum dst_gap)draw(2), .dst_overlap = (enum dst_overlap)draw(3)},
                        .step = draw(2) == 0 ? 1 : -1};
    const char *zone = DRAW(zones);
    e.plain = schedule_of(text, zone, e.options);
    e.moved = schedule_of(text, zone, e.options);
    return e;
}

static void set_moves(struct example *e)
{
    assert_true(schedule_set_moves(&e->moved, e->step > 0 ? ON_EXCLUDED_NEXT : ON_EXCLUDED_PREVIOUS, &e->rules));
    assert_true(schedule_has_moves(e->moved));
}

static void test_moves_agree_with_a_walk_by_days(void **state)
{
    static const char *const texts[] = {
        "0 7 1 * *",         "30 2 L * *", "30 2 * * SAT", "0 0 * * FRI,MON", "30 1 28-31 * *",
        "0 8,23 1,2,15 * *", "15 2 * * *", "@every 61h",   "30 23 LW * *",    "R/2027-01-31T02:30:00+01:00/P1M"};
    (void)state;
    for (int seed = 1; seed <= SEEDS; seed++) {
        numbers = (uint64_t)seed;
        const int64_t from_ms = instant_of("2027-01-01T00:00:00Z") + draw(730) * DAY_MS;
        struct example e = draw_example(DRAW(texts));
        struct calendar *calendars[] = {draw_calendar(from_ms, 45, false), draw_calendar(from_ms, 60, false)};
        const struct calendar *const *list = (const struct calendar *const *)calendars;
        e.rules = (struct calendar_rules){list, list + 1, 1, draw(4) == 0};
        set_moves(&e);

        compare_with_walk(&e, from_ms, seed);
        schedule_free(e.plain);
        schedule_free(e.moved);
        calendar_free(calendars[0]);
        calendar_free(calendars[1]);
    }
}

/* --- business days --- */

struct counted_day {
    const char *text;
    int position; /* 1: the first business day; -1: the last one */
    int64_t minute_of_day;
};

/* Reads the calendars at noon of each day. Returns the local time, or 0 if the month has too few business days. */
static int64_t count_days(const struct example *e, const struct counted_day *counted, int64_t first_day, int length,
                          bool has_own_weekend)
{
    int left = abs(counted->position);
    for (int i = 0; i < length; i++) {
        const int64_t day = first_day + (counted->position > 0 ? i : length - 1 - i);
        const bool is_weekend = !has_own_weekend && (day % 7 == 2 || day % 7 == 3); /* day 0 was a Thursday */
        if (!is_weekend && is_allowed(e, instant_at(e, day * DAY_MS + DAY_MS / 2)) && --left == 0)
            return day * DAY_MS + counted->minute_of_day * MINUTE_MS;
    }
    return 0;
}

static int64_t first_day_of(int month_since_2027)
{
    return days_from_civil(2027 + month_since_2027 / 12, month_since_2027 % 12 + 1, 1);
}

/* Returns the end of the month. */
static int64_t compare_month(const struct example *e, const struct counted_day *counted, int month, int seed)
{
    const int64_t first_day = first_day_of(month), end_day = first_day_of(month + 1);
    const int64_t after_ms = instant_at(e, first_day * DAY_MS) - 1, end_ms = instant_at(e, end_day * DAY_MS) - 1;
    const int64_t local_ms = count_days(e, counted, first_day, (int)(end_day - first_day), e->rules.exclude_count > 1);
    const int64_t expected_ms = local_ms != 0 ? instant_at(e, local_ms) : 0;

    int64_t found_ms = 0, other_ms = 0;
    if (!schedule_next(e->moved, after_ms, &found_ms) || found_ms > end_ms)
        found_ms = 0;
    if (found_ms != expected_ms)
        fail_msg("seed %d: %lld instead of %lld", seed, (long long)found_ms, (long long)expected_ms);
    assert_int_equal(schedule_find_missing_day(e->moved, after_ms, end_ms, &other_ms), local_ms == 0);
    if (found_ms == 0)
        return end_ms;

    assert_true(schedule_previous_allowed(e->moved, &e->rules, end_ms + 1, &other_ms));
    assert_int_equal(other_ms, found_ms);
    assert_int_equal(schedule_moved_from(e->moved, found_ms), 0);
    return end_ms;
}

static void test_business_days_agree_with_a_count_by_days(void **state)
{
    static const struct counted_day days[] = {{"0 7 1B * *", 1, 420},     {"30 2 4B * *", 4, 150},
                                              {"0 0 21B * *", 21, 0},     {"30 23 LB * *", -1, 1410},
                                              {"30 2 LB-2 * *", -3, 150}, {"0 7 LB-20 * *", -21, 420}};
    (void)state;
    for (int seed = 1; seed <= SEEDS; seed++) {
        numbers = (uint64_t)seed;
        const int first_month = draw(24);
        const struct counted_day *counted = &DRAW(days);
        struct example e = draw_example(counted->text);
        struct calendar *calendars[] = {
            draw_calendar(first_day_of(first_month) * DAY_MS, 20, true),
            calendar_of("{\"weekly\":[{\"days\":\"WED\",\"from\":\"00:00\",\"to\":\"24:00\"}]}", NULL)};
        e.rules = (struct calendar_rules){(const struct calendar *const *)calendars, NULL, 1 + (uint32_t)draw(2), 0};
        assert_true(schedule_set_moves(&e.moved, ON_EXCLUDED_SKIP, &e.rules));

        for (int month = first_month; month < first_month + 4; month++) {
            const struct move_marks marks = schedule_move_marks_at(e.moved, compare_month(&e, counted, month, seed));
            schedule_set_move_marks(e.moved, seed % 2 == 0 ? &marks : &(struct move_marks){.at_ms = 0});
        }
        schedule_free(e.plain);
        schedule_free(e.moved);
        calendar_free(calendars[0]);
        calendar_free(calendars[1]);
    }
}

static void test_business_days_mix_with_other_schedules_and_move_out_of_excluded_hours(void **state)
{
    static const char *const texts[] = {"0 7 1B,LB * *", "0 7 15 * *"};
    static const char *const expected[] = {"2027-05-03T07:00:00Z", "2027-05-17T07:00:00Z", "2027-05-31T07:00:00Z",
                                           "2027-06-02T07:00:00Z"};
    (void)state;
    struct calendar *calendar = calendar_of("{\"days\":[\"2027-05-15/2027-05-16\"],\"periods\":[{\"from\":"
                                            "\"2027-06-01T06:00:00Z\",\"to\":\"2027-06-01T08:00:00Z\"}]}",
                                            NULL);
    const struct calendar_rules rules = {(const struct calendar *const *)&calendar, NULL, 1, 0};
    struct schedule *schedule = NULL;
    struct error err;
    assert_int_equal(schedule_parse(texts, 2, zone_of("UTC"), defaults, 0, &schedule, &err), STATUS_OK);
    assert_true(schedule_set_moves(&schedule, ON_EXCLUDED_NEXT, &rules));

    int64_t at_ms = instant_of("2027-05-01T00:00:00Z");
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        assert_true(schedule_next(schedule, at_ms, &at_ms));
        assert_int_equal(at_ms, instant_of(expected[i]));
    }
    assert_int_equal(schedule_moved_from(schedule, at_ms), instant_of("2027-06-01T07:00:00Z"));
    schedule_free(schedule);
    calendar_free(calendar);
}

/* --- edits --- */

/* The calendar is replaced twice a day. Each original time is then due exactly once. */
static void test_edits_neither_repeat_nor_drop_a_time(void **state)
{
    static const char *const texts[] = {"0 7 1 * *", "0 7 L * *", "0 6,18 15 * *", "0 7 4B * *", "0 7 LB-1 * *"};
    (void)state;
    for (int seed = 1; seed <= SEEDS / 3; seed++) {
        numbers = (uint64_t)seed;
        const int64_t from_ms = instant_of("2027-01-22T00:00:00Z"), until_ms = from_ms + SPAN_DAYS * DAY_MS;
        struct example e = draw_example(DRAW(texts));
        struct calendar *calendar = NULL;
        e.rules = (struct calendar_rules){(const struct calendar *const *)&calendar, NULL, 0, 0};
        set_moves(&e);
        e.rules.exclude_count = 1;

        int balance = 0;
        int64_t mark_ms = from_ms, at_ms;
        struct move_marks marks = schedule_move_marks_at(e.moved, mark_ms);
        for (int64_t now_ms = from_ms; now_ms <= until_ms; now_ms += DAY_MS / 2) {
            calendar_free(calendar);
            calendar = now_ms < until_ms - 2 * DAY_MS ? draw_calendar(from_ms, 3, true) : calendar_of("{}", NULL);
            set_moves(&e);
            schedule_set_move_marks(e.moved, &marks);
            for (; schedule_next(e.moved, mark_ms, &at_ms) && at_ms <= now_ms; balance++) {
                mark_ms = at_ms;
                marks = schedule_move_marks_at(e.moved, mark_ms);
                schedule_set_move_marks(e.moved, &marks);
            }
        }
        for (at_ms = from_ms; schedule_next(e.plain, at_ms, &at_ms) && at_ms <= until_ms;)
            balance--;
        if (balance != 0)
            fail_msg("seed %d: %d due times too many", seed, balance);
        schedule_free(e.plain);
        schedule_free(e.moved);
        calendar_free(calendar);
    }
}

static void test_only_sparse_schedules_move(void **state)
{
    static const struct {
        const char *text;
        bool can_move;
    } cases[] = {{"0 * * * *", true}, {"0,30 9 1 * *", true}, {"0,30 * 1 * *", false},
                 {"@every 1h", true}, {"@every 59m", false},  {"@after 24h", false}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schedule *schedule = schedule_of(cases[i].text, "UTC", defaults);
        assert_int_equal(schedule_can_move(schedule), cases[i].can_move);
        schedule_free(schedule);
    }
}

/* --- hours --- */

/* `until` NULL: nothing holds the start. "": the hold has no end. */
static void assert_hold(const char *json, bool is_only, const char *due, const char *at, const char *until)
{
    struct calendar *calendar = calendar_of(json, NULL);
    const struct calendar *const list[] = {calendar};
    const struct calendar_rules rules = {list, list, !is_only, is_only};
    int64_t until_ms;
    assert_int_equal(calendar_rules_hold(&rules, zone_of("UTC"), instant_of(due), instant_of(at), &until_ms),
                     until != NULL);
    if (until != NULL)
        assert_int_equal(until_ms, until[0] != '\0' ? instant_of(until) : INT64_MAX);
    calendar_free(calendar);
}

#define WEEKEND "{\"days\":\"SAT,SUN\",\"from\":\"00:00\",\"to\":\"24:00\"}"
#define NIGHTS "{\"days\":\"MON-FRI\",\"from\":\"22:00\",\"to\":\"06:00\"}"

static void test_only_hours_hold_a_start(void **state)
{
    static const char both[] = "{\"days\":[\"01-06\"],\"weekly\":[" WEEKEND "," NIGHTS "]}";
    static const char once[] = "{\"periods\":[{\"from\":\"2027-01-04T01:00:00Z\",\"to\":\"2027-01-04T03:00:00Z\"}]}";
    (void)state;
    /* 1 January 2027 is a Friday. */
    assert_hold(both, false, "2027-01-01T21:00:00Z", "2027-01-01T23:00:00Z", "2027-01-02T06:00:00Z");
    assert_hold(both, false, "2027-01-01T21:00:00Z", "2027-01-02T07:00:00Z", NULL);
    assert_hold(both, false, "2027-01-05T21:00:00Z", "2027-01-06T12:00:00Z", NULL);
    assert_hold(both, true, "2027-01-05T05:00:00Z", "2027-01-05T07:00:00Z", "2027-01-05T22:00:00Z");
    assert_hold(both, true, "2027-01-01T23:00:00Z", "2027-01-02T12:00:00Z", NULL);
    assert_hold(both, true, "2027-01-03T23:00:00Z", "2027-01-04T07:00:00Z", NULL);
    assert_hold("{\"weekly\":[" WEEKEND "]}", true, "2027-01-03T23:00:00Z", "2027-01-04T07:00:00Z", NULL);
    assert_hold(once, false, "2027-01-04T00:00:00Z", "2027-01-04T02:00:00Z", "2027-01-04T03:00:00Z");
    assert_hold(once, true, "2027-01-04T02:00:00Z", "2027-01-04T03:00:00Z", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_moves_agree_with_a_walk_by_days),
        cmocka_unit_test(test_business_days_agree_with_a_count_by_days),
        cmocka_unit_test(test_business_days_mix_with_other_schedules_and_move_out_of_excluded_hours),
        cmocka_unit_test(test_edits_neither_repeat_nor_drop_a_time),
        cmocka_unit_test(test_only_sparse_schedules_move),
        cmocka_unit_test(test_only_hours_hold_a_start),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
