/* REWIND: marks ahead of a clock that was set back, dropped ranges after them, and how far the clock is behind. */
#include "../fixture.h"

#include <string.h>

#include "lib/base/codec.h"
#include "state/command.h"

enum { SECOND = 1000, HOUR = 3600 * SECOND };

static struct apply_result rewind_marks(struct fixture *f, const struct rewind *items, uint32_t count)
{
    struct buffer command = command_buffer();
    rewind_encode(items, count, &command);
    return fixture_apply(f, &command);
}

static int64_t clock_behind(struct fixture *f)
{
    struct state_view view;
    int64_t behind_ms;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_clock_behind(&view, &behind_ms, &failure));
    state_view_end(&view);
    return behind_ms;
}

/* Moves the mark to `to_ms`; count > 0: `count` due times before that were dropped. */
static void pass(struct fixture *f, uint64_t serial, int64_t first_ms, int64_t to_ms, uint64_t count)
{
    struct decided_range range = {.first_ms = first_ms, .last_ms = to_ms, .count = count, .reason = REASON_MISSED};
    struct decision decision = {.serial = serial,
                                .job_version = 1,
                                .from_mark_ms = marks_of(f, serial).mark_ms,
                                .to_mark_ms = to_ms,
                                .range_count = count > 0,
                                .ranges = &range};
    assert_int_equal(decide(f, &decision, NULL).status, STATUS_OK);
}

struct found {
    struct dropped_range ranges[8];
    uint32_t count;
};

static bool add_range(void *arg, struct bytes key, struct bytes row)
{
    struct found *found = arg;
    assert_true(found->count < ARRAY_COUNT(found->ranges));
    OK(dropped_range_decode(key, row, &found->ranges[found->count++], &failure));
    return true;
}

static struct found ranges_of(struct fixture *f)
{
    struct found found = {.count = 0};
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_RANGES, (struct bytes){NULL, 0}, false, add_range, &found, &failure));
    state_view_end(&view);
    return found;
}

static void marks_go_back(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    uint64_t serial = create_job(f, &spec, NULL);
    int64_t from = START_MS + HOUR, to = START_MS + SECOND;
    struct id run;
    f->now_ms = from;
    struct placement_node node = node_up(f, "n1", 5);
    (void)fire(f, serial, TRIGGER_SCHEDULE, &node, &run);
    assert_int_equal(finish(f, &run, RUN_SUCCESS).status, STATUS_OK);
    assert_int_equal(marks_of(f, serial).last_run_ms, from);
    f->behind_ms = HOUR - SECOND;
    struct rewind item = {serial, 1, from, to, INT64_MAX};
    assert_int_equal(rewind_marks(f, &item, 1).status, STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_MARKS), 1);
    struct job_marks marks = marks_of(f, serial);
    assert_true(marks.mark_ms == to && marks.last_run_ms == to);
    assert_int_equal(rewind_marks(f, &item, 1).status, STATUS_STALE); /* the job has another mark */
}

static void what_has_changed_stays(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct id job;
    uint64_t serial = create_job(f, &spec, &job);
    int64_t mark = marks_of(f, serial).mark_ms;
    const struct rewind items[] = {
        {serial, 2, mark, mark - 1, 0}, {serial, 1, mark + 1, mark, 0}, {serial + 1, 1, mark, mark - 1, 0}};
    for (uint32_t i = 0; i < ARRAY_COUNT(items); i++)
        assert_int_equal(rewind_marks(f, &items[i], 1).status, STATUS_STALE);
    assert_int_equal(enable_job(f, &job, false, NULL).status, STATUS_OK);
    struct job_spec now = spec_of(f, serial);
    assert_int_equal(rewind_marks(f, &(struct rewind){serial, now.version, mark, mark - 1, 0}, 1).status, STATUS_STALE);
    assert_int_equal(marks_of(f, serial).mark_ms, mark);
}

static void anchors_go_back(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    uint64_t serial = create_job(f, &spec, NULL);
    int64_t anchor = spec_of(f, serial).anchor_ms, mark = marks_of(f, serial).mark_ms;
    assert_int_equal(rewind_marks(f, &(struct rewind){serial, 1, mark, mark - HOUR, anchor - HOUR}, 1).status,
                     STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_JOB), 1);
    assert_int_equal(spec_of(f, serial).anchor_ms, anchor - HOUR);
    assert_int_equal(marks_of(f, serial).mark_ms, mark - HOUR);
    assert_int_equal(spec_of(f, serial).version, 1); /* no user edited the job */
}

/* Due times that were dropped while the clock was ahead are not missed: they are decided again. */
static void dropped_ranges_are_cut(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job"), other = spec_named("other");
    uint64_t serial = create_job(f, &spec, NULL), next = create_job(f, &other, NULL);
    pass(f, serial, START_MS + 1 * SECOND, START_MS + 2 * SECOND, 2);
    pass(f, serial, START_MS + 3 * SECOND, START_MS + 9 * SECOND, 7);
    pass(f, serial, START_MS + 10 * SECOND, START_MS + 12 * SECOND, 3);
    pass(f, serial, START_MS + 13 * SECOND, START_MS + 13 * SECOND, 1);
    pass(f, next, START_MS + 11 * SECOND, START_MS + 12 * SECOND, 2);
    assert_int_equal(ranges_of(f).count, 5);
    struct rewind item = {serial, 1, START_MS + 13 * SECOND, START_MS + 5 * SECOND, INT64_MAX};
    assert_int_equal(rewind_marks(f, &item, 1).status, STATUS_OK);
    struct found found = ranges_of(f);
    assert_int_equal(found.count, 3);
    assert_true(found.ranges[0].count == 2 && !found.ranges[0].at_least &&
                found.ranges[0].last_ms == START_MS + 2 * SECOND);
    assert_true(found.ranges[1].count == 1 && found.ranges[1].at_least &&
                found.ranges[1].last_ms == START_MS + 5 * SECOND);
    assert_true(found.ranges[2].serial == next && found.ranges[2].count == 2);
    item = (struct rewind){serial, 1, START_MS + 5 * SECOND, START_MS + 3 * SECOND, INT64_MAX};
    assert_int_equal(rewind_marks(f, &item, 1).status, STATUS_OK);
    found = ranges_of(f);
    assert_true(found.ranges[1].count == 1 && !found.ranges[1].at_least &&
                found.ranges[1].last_ms == START_MS + 3 * SECOND);
}

static void the_clock_is_known(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    uint64_t serial = create_job(f, &spec, NULL);
    assert_int_equal(clock_behind(f), 0);
    uint32_t rows = count_rows(f, STATE_META);
    f->behind_ms = HOUR;
    pass(f, serial, 0, START_MS + 1, 0); /* clock_behind_ms does not rise if the clock is further behind */
    assert_int_equal(count_rows(f, STATE_META), rows);
    assert_int_equal(rewind_marks(f, NULL, 0).status, STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_CLOCK), 1);
    assert_int_equal(clock_behind(f), HOUR);
    fixture_reopen(f);
    f->behind_ms = HOUR - 10; /* small differences between wall clock and monotonic clock are not recorded */
    pass(f, serial, 0, START_MS + 2, 0);
    assert_int_equal(clock_behind(f), HOUR);
    f->behind_ms = HOUR / 2;
    pass(f, serial, 0, START_MS + 3, 0);
    assert_int_equal(clock_behind(f), HOUR / 2);
    f->behind_ms = 2 * HOUR;
    assert_int_equal(rewind_marks(f, NULL, 0).status, STATUS_OK);
    assert_int_equal(clock_behind(f), 2 * HOUR);
    struct buffer command = command_buffer(); /* the marks equal the stamp now */
    restore_encode(&(struct restore){.cluster = fixture_id(f), .digest = {1}}, &command);
    f->unchecked = true; /* RESTORE publishes no changes */
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    assert_int_equal(clock_behind(f), 0);
}

#define T(test) cmocka_unit_test_setup_teardown(test, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(marks_go_back),          T(what_has_changed_stays), T(anchors_go_back),
        T(dropped_ranges_are_cut), T(the_clock_is_known),
    };
    return RUN_ON_BACKENDS("rewind", tests);
}
