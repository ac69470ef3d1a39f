/* Trends: the rows of days, their medians and retention, and the search for a lasting change. */
#include "../fixture.h"

#include <stdlib.h>
#include <string.h>

#include "state/tables.h"
#include "state/trends/change.h"
#include "state/trends/row.h"

struct world {
    struct fixture *f;
    struct placement_node node;
    struct job_spec spec;
    struct id job;
    uint64_t serial;
};

static void add_job(struct world *w, const char *name)
{
    w->spec = spec_named(name);
    w->spec.retry.max_attempts = 1;
    w->serial = create_job(w->f, &w->spec, &w->job);
}

static struct world begin(void **state)
{
    struct world w = {.f = *state};
    w.node = node_up(w.f, "n1", 5);
    add_job(&w, "job");
    return w;
}

static uint32_t today(const struct world *w)
{
    return trend_day_of(w->f->now_ms);
}

/* A due time now. Its output and usage are multiples of the duration. */
static void run(struct world *w, int64_t late_ms, int64_t duration_ms, enum run_status outcome)
{
    struct id execution;
    assert_int_equal(fire(w->f, w->serial, TRIGGER_SCHEDULE, &w->node, &execution).status, STATUS_OK);
    struct run_report item = report_of(w->f, &execution, REPORT_FINISHED);
    item.started_ms = need_open_run(w->f, &execution).scheduled_ms + late_ms;
    item.duration_ms = duration_ms;
    item.outcome = outcome;
    item.output_bytes = 10 * (uint64_t)duration_ms;
    item.usage = (struct run_usage){2 * duration_ms, 1000 * duration_ms};
    w->f->now_ms += late_ms + duration_ms;
    assert_int_equal(report(w->f, &item).status, STATUS_OK);
}

static struct trend_day day_of(const struct world *w, uint64_t serial, uint32_t number)
{
    struct state_view view;
    struct trend_day day = {.runs = 0};
    OK(state_view_begin(w->f->state, &view, &failure));
    const enum status status = trends_get_day(&view, serial, number, &day, &failure);
    state_view_end(&view);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return day;
}

static bool count_day(void *arg, struct bytes key, struct bytes row)
{
    (void)row;
    *(uint32_t *)arg +=
        table_of_key(STATE_COPIES, key) == &trends_table || table_of_key(STATE_COPIES, key) == &deleted_trends_table;
    return true;
}

static uint32_t count_days(const struct world *w)
{
    struct state_view view;
    uint32_t count = 0;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_COPIES, (struct bytes){NULL, 0}, false, count_day, &count, &failure));
    state_view_end(&view);
    return count;
}

/* Deletes all runs too. Returns the number of steps. */
static int sweep(const struct world *w, uint64_t max_bytes)
{
    struct id from = {{0}};
    int steps = 0;
    do {
        struct buffer command = command_buffer();
        sweep_encode(&(struct sweep){.from = from, .before_ms = INT64_MAX}, &command);
        sweep_add_trends(&command, max_bytes);
        from = fixture_apply(w->f, &command).sweep_next;
        assert_true(++steps < 10);
    } while (!id_is_zero(&from));
    return steps;
}

static void assert_values(struct trend_values values, uint64_t count, int64_t min, int64_t median, int64_t max)
{
    assert_memory_equal(&values, (&(struct trend_values){count, min, median, max}), sizeof values);
}

static void a_day_outlives_its_runs(void **state)
{
    struct world w = begin(state);
    run(&w, 5, 300, RUN_SUCCESS);
    run(&w, 7, 100, RUN_SUCCESS);
    run(&w, 90, 9000, RUN_FAILED);
    run(&w, 9, 2000, RUN_SUCCESS);
    (void)sweep(&w, UINT64_MAX);
    fixture_reopen(w.f);
    assert_int_equal(count_rows(w.f, STATE_EXECUTIONS), 0);
    const struct trend_day day = day_of(&w, w.serial, today(&w));
    assert_true(day.runs == 4 && day.results[RUN_SUCCESS] == 3 && day.results[RUN_FAILED] == 1);
    assert_values(day.duration_ms, 3, 100, 300, 2000);
    assert_values(day.late_ms, 4, 5, 8, 90);
    assert_values(day.output_bytes, 3, 1000, 3000, 20000);
    assert_values(day.cpu_ms, 3, 200, 600, 4000);
    assert_int_equal(day.peak_memory_bytes, 9000000);
}

static void a_run_counts_on_the_day_of_its_due_time(void **state)
{
    struct world w = begin(state);
    struct id manual;
    const uint32_t first = today(&w);
    run(&w, 0, TREND_DAY_MS, RUN_SUCCESS);
    assert_int_equal(day_of(&w, w.serial, first).runs, 1);
    assert_int_equal(trigger(w.f, &w.job, false, &w.node, &manual).status, STATUS_OK);
    assert_int_equal(finish(w.f, &manual, RUN_SUCCESS).status, STATUS_OK);
    assert_int_equal(day_of(&w, w.serial, first + 1).runs, 1);
    assert_int_equal(day_of(&w, w.serial, first + 1).late_ms.count, 0);
}

static void a_day_marks_its_first_edits_and_the_newest(void **state)
{
    struct world w = begin(state);
    for (uint32_t version = 1; version <= TREND_EDITS_MAX + 2; version++)
        assert_int_equal(put_job(w.f, &w.spec, &w.job, version, false, NULL).status, STATUS_OK);
    const struct trend_day day = day_of(&w, w.serial, today(&w));
    assert_true(day.runs == 0 && day.edit_count == TREND_EDITS_MAX);
    assert_int_equal(day.edits[0].version, 2);
    assert_int_equal(day.edits[TREND_EDITS_MAX - 1].version, TREND_EDITS_MAX + 3);
}

static void the_oldest_days_go_by_age_and_by_size(void **state)
{
    struct world w = begin(state);
    const uint32_t first = today(&w);
    for (int i = 0; i < 4; i++, w.f->now_ms += TREND_DAY_MS)
        run(&w, 0, 100, RUN_SUCCESS);
    w.f->now_ms += (int64_t)(TRENDS_DAYS_MAX - 4) * TREND_DAY_MS;
    (void)sweep(&w, UINT64_MAX);
    assert_true(day_of(&w, w.serial, first).runs == 0 && day_of(&w, w.serial, first + 1).runs == 1);
    (void)sweep(&w, 50);
    assert_int_equal(count_days(&w), 1);
    assert_int_equal(day_of(&w, w.serial, first + 3).runs, 1);
}

static void days_go_with_their_job_in_steps(void **state)
{
    struct world w = begin(state);
    struct id jobs[3], open;
    for (uint32_t i = 0; i < ARRAY_COUNT(jobs); i++) {
        jobs[i] = w.job;
        run(&w, 0, 100, RUN_SUCCESS);
        add_job(&w, (char[]){(char)('a' + i), '\0'});
    }
    run(&w, 0, 100, RUN_SUCCESS);
    const uint64_t stays = w.serial;
    const uint32_t first = today(&w);
    w.f->now_ms += (int64_t)(TRENDS_DAYS_MAX - 1) * TREND_DAY_MS;
    add_job(&w, "young");
    run(&w, 0, 100, RUN_SUCCESS);
    assert_int_equal(trigger(w.f, &w.job, false, &w.node, &open).status, STATUS_OK);
    assert_int_equal(delete_job(w.f, &w.job, false, NULL).status, STATUS_OK);
    assert_int_equal(finish(w.f, &open, RUN_SUCCESS).status, STATUS_OK);
    assert_int_equal(count_days(&w), 4);
    for (uint32_t i = 0; i < ARRAY_COUNT(jobs); i++)
        assert_int_equal(delete_job(w.f, &jobs[i], false, NULL).status, STATUS_OK);
    assert_int_equal(sweep(&w, UINT64_MAX), 2);
    assert_int_equal(count_days(&w), 1);
    assert_int_equal(day_of(&w, stays, first).runs, 1);
}

/* One batch with the run and the deletion never writes the counter. */
static void the_last_day_takes_the_counter_along(void **state)
{
    struct world w = begin(state);
    const uint32_t before = count_rows(w.f, STATE_META);
    run(&w, 0, 100, RUN_SUCCESS);
    assert_int_equal(count_rows(w.f, STATE_META), before + 1);
    assert_int_equal(delete_job(w.f, &w.job, false, NULL).status, STATUS_OK);
    assert_int_equal(count_rows(w.f, STATE_META), before);
}

/* --- without a store --- */

static uint64_t draw(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (*seed >> 16) % below;
}

static int compare(const void *x, const void *y)
{
    return (*(const int64_t *)x > *(const int64_t *)y) - (*(const int64_t *)x < *(const int64_t *)y);
}

static void a_median_is_within_an_eighth(void **state)
{
    static struct trend_row row;
    static uint8_t bytes[TREND_ROW_SIZE_MAX];
    int64_t values[1001];
    (void)state;
    for (uint64_t round = 1, seed = 1; round <= SKETCH_BITS_MAX; round++) {
        const size_t count = round % 4 == 1 ? SKETCH_BINS_WANTED - 1 : ARRAY_COUNT(values);
        trend_row_init(&row);
        for (size_t i = 0; i < count; i++) {
            values[i] = (int64_t)draw(&seed, UINT64_C(1) << (round % 2 ? round : 1 + draw(&seed, round)));
            sketch_add(&row.measures[0], values[i]);
            if (i % 100 == 14)
                OK(trend_row_decode((struct bytes){bytes, trend_row_encode(&row, bytes)}, &row, &failure));
        }
        qsort(values, count, sizeof *values, compare);
        const struct trend_values found = sketch_values(&row.measures[0]);
        assert_true(found.count == count && found.min == values[0] && found.max == values[count - 1]);
        assert_true(llabs(found.median - values[count / 2]) <= (round % 4 == 1 ? 0 : values[count / 2] / 8));
    }
}

static void a_damaged_row_is_refused_or_usable(void **state)
{
    static struct trend_row row;
    static uint8_t bytes[TREND_ROW_SIZE_MAX], again[TREND_ROW_SIZE_MAX];
    (void)state;
    trend_row_init(&row);
    row.edits[row.edit_count++] = (struct trend_edit){START_MS, 7};
    for (int64_t i = 0; i < 40; i++)
        sketch_add(&row.measures[i % 8 == 0], i * i * i);
    sketch_add(&row.measures[2], INT64_MAX);
    const size_t size = trend_row_encode(&row, bytes);
    for (size_t at = 0; at < size; at++) {
        assert_int_equal(trend_row_decode((struct bytes){bytes, at}, &row, &failure), STATUS_CORRUPT);
        for (unsigned bit = 0; bit < 8; bytes[at] ^= (uint8_t)(1u << bit++)) {
            bytes[at] ^= (uint8_t)(1u << bit);
            if (trend_row_decode((struct bytes){bytes, size}, &row, &failure) != STATUS_OK)
                continue;
            for (int i = 0; i < TREND_MEASURE_COUNT; i++) {
                sketch_add(&row.measures[i], 12345);
                assert_in_range(sketch_values(&row.measures[i]).median, 0, SKETCH_VALUE_MAX);
            }
            assert_in_range(trend_row_encode(&row, again), 1, size + 40);
        }
    }
}

struct series {
    uint32_t days, since; /* from the day `since` on, the duration is `percent` of the usual one */
    int64_t percent, noise_percent, weekend_percent;
};

/* Of 100 seeds: those that find a change in the right direction within a day of `since`; with 100 %, any change. */
static int count_found(struct series s)
{
    struct trend_point points[TRENDS_DAYS_MAX];
    struct trend_change change;
    int found = 0;
    for (uint64_t round = 0, seed = 7; round < 100; round++) {
        for (uint32_t i = 0; i < s.days; i++) {
            const uint32_t day = 20000 + (uint32_t)round + i;
            const int64_t noise = (int64_t)(draw(&seed, 1001) + draw(&seed, 1001)) - 1000;
            points[i] =
                (struct trend_point){day, (100000 + noise * s.noise_percent) * (i >= s.since ? s.percent : 100) / 100 *
                                              (day % 7 < 2 ? s.weekend_percent : 100) / 100};
        }
        if (trends_find_change(points, s.days, &change))
            found += s.percent == 100 || ((change.to_ms > change.from_ms) == (s.percent > 100) &&
                                          llabs((int64_t)change.since_day - points[s.since].day) <= 1);
    }
    return found;
}

static void a_lasting_change_is_found_and_noise_is_none(void **state)
{
    static const struct series changes[] = {{30, 11, 300, 20, 100}, {30, 27, 200, 10, 100},  {90, 40, 140, 10, 100},
                                            {90, 70, 30, 20, 100},  {90, 71, 200, 10, 1000}, {30, 15, 200, 10, 10},
                                            {7, 4, 200, 10, 100},   {90, 85, 200, 10, 1000}};
    static const struct series calm[] = {{30, 0, 100, 20, 100}, {90, 0, 100, 60, 100}, {30, 0, 100, 10, 1000},
                                         {14, 0, 100, 10, 10},  {6, 0, 100, 90, 100},  {90, 0, 100, 0, 100}};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(changes); i++)
        assert_in_range(count_found(changes[i]), 85, 100);
    for (size_t i = 0; i < ARRAY_COUNT(calm); i++)
        assert_in_range(count_found(calm[i]), 0, 3);
}

static void the_newest_change_counts_and_a_few_milliseconds_are_none(void **state)
{
    struct trend_point points[TRENDS_DAYS_MAX];
    struct trend_change change;
    (void)state;
    for (uint32_t i = 0; i < TRENDS_DAYS_MAX; i++)
        points[i] = (struct trend_point){i, i < 200 ? 1000 : i < 390 ? 9000 : 4000};
    assert_true(trends_find_change(points, TRENDS_DAYS_MAX, &change));
    assert_true(change.since_day == 390 && change.from_ms == 9000 && change.to_ms == 4000);
    for (uint32_t i = 0; i < 30; i++)
        points[i].median_ms = i < 15 ? 3 : 30;
    assert_false(trends_find_change(points, 30, &change));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_day_outlives_its_runs),
        TEST(a_run_counts_on_the_day_of_its_due_time),
        TEST(a_day_marks_its_first_edits_and_the_newest),
        TEST(the_oldest_days_go_by_age_and_by_size),
        TEST(days_go_with_their_job_in_steps),
        TEST(the_last_day_takes_the_counter_along),
    };
    const struct CMUnitTest pure[] = {
        cmocka_unit_test(a_median_is_within_an_eighth),
        cmocka_unit_test(a_damaged_row_is_refused_or_usable),
        cmocka_unit_test(a_lasting_change_is_found_and_noise_is_none),
        cmocka_unit_test(the_newest_change_counts_and_a_few_milliseconds_are_none),
    };
    return RUN_ON_BACKENDS("trends", tests) + cmocka_run_group_tests_name("medians and changes", pure, NULL, NULL);
}
