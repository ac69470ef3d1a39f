/* Where commands of feature level 2 differ from level 1: late due times, times after a clock was set back, reports.
 * No release of these levels has recorded its logs for tests/replay. Results that still hold are also tested at the
 * newest level. */
#include "../fixture.h"

#include <string.h>

#include <chronos/executor.h>

#include "state/command.h"

enum { SECOND_MS = 1000 };

/* Decides `count` due times in one command, a second apart, the last one at the leader's wall clock. */
static struct apply_result fire_late(struct fixture *f, uint64_t serial, const struct placement_node *node,
                                     uint32_t count, struct id ids[])
{
    struct decided_due_time due_times[8];
    int64_t wall_ms = f->now_ms - f->behind_ms;
    assert_true(count <= ARRAY_COUNT(due_times));
    for (uint32_t i = 0; i < count; i++) {
        ids[i] = fixture_id(f);
        due_times[i] = (struct decided_due_time){.execution = ids[i],
                                                 .scheduled_ms = wall_ms - (int64_t)(count - 1 - i) * SECOND_MS,
                                                 .trigger = TRIGGER_SCHEDULE,
                                                 .node = i == 0 ? 0 : NODE_NONE};
    }
    struct decision decision = {.serial = serial,
                                .job_version = 1,
                                .from_mark_ms = marks_of(f, serial).mark_ms,
                                .to_mark_ms = wall_ms,
                                .due_time_count = count,
                                .due_times = due_times};
    return decide(f, &decision, node);
}

static void late_due_times_take_turns(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct id ids[6], next;
    uint64_t serial = create_job(f, &spec, NULL);
    struct placement_node node = node_up(f, "n1", 5);
    f->is_tagged = true;
    f->now_ms += 6 * SECOND_MS;
    assert_int_equal(fire_late(f, serial, &node, 6, ids).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &ids[0]).phase, PHASE_ASSIGNED);
    for (uint32_t i = 1; i < 6; i++) {
        struct open_run run = need_open_run(f, &ids[i]);
        assert_true(run.phase == PHASE_WAITING && run.trigger == TRIGGER_SCHEDULE);
    }
    start_attempt(f, &ids[0]);
    f->now_ms += SECOND_MS; /* the first run is still active when the next due time is due, so that one overlaps */
    assert_int_equal(fire_late(f, serial, &node, 1, &next).status, STATUS_OK);
    assert_ended(f, &next, RUN_SKIPPED, "overlap");
    assert_int_equal(finish(f, &ids[0], RUN_SUCCESS).status, STATUS_OK);
    f->now_ms += SECOND_MS; /* no run is active: the next due time waits behind the late ones */
    assert_int_equal(fire_late(f, serial, &node, 1, &next).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &next).phase, PHASE_WAITING);
    assert_int_equal(assign(f, &ids[1], 0, &node).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &ids[1]).created_ms, f->now_ms);
    /* the run has had its turn, and commits are slow: otherwise more due times would wait than runs end */
    f->now_ms += SECOND_MS;
    assert_int_equal(fire_late(f, serial, &node, 1, &next).status, STATUS_OK);
    assert_ended(f, &next, RUN_SKIPPED, "overlap");
    f->now_ms += 2 * SECOND_MS; /* a fault prevents the start */
    assert_int_equal(fire_late(f, serial, &node, 1, &next).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &next).phase, PHASE_WAITING);
}

/* The same entries in the format of level 1. */
static void late_due_times_of_level_1_are_skipped(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct id ids[3];
    uint64_t serial = create_job(f, &spec, NULL);
    struct placement_node node = node_up(f, "n1", 5);
    f->now_ms += 3 * SECOND_MS;
    assert_int_equal(fire_late(f, serial, &node, 3, ids).status, STATUS_OK);
    assert_ended(f, &ids[1], RUN_SKIPPED, "overlap");
    assert_ended(f, &ids[2], RUN_SKIPPED, "overlap");
}

static void a_run_from_before_overlaps(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct id first, ids[3];
    f->is_tagged = true;
    f->behind_ms = 3600 * SECOND_MS; /* stamps are an hour ahead: only the duration of the run counts */
    uint64_t serial = create_job(f, &spec, NULL);
    struct placement_node node = node_up(f, "n1", 5);
    (void)fire_late(f, serial, &node, 1, &first);
    start_attempt(f, &first);
    f->now_ms += 3 * SECOND_MS;
    assert_int_equal(fire_late(f, serial, &node, 3, ids).status, STATUS_OK);
    for (uint32_t i = 0; i < 3; i++)
        assert_ended(f, &ids[i], RUN_SKIPPED, "overlap");
}

/* The run is on a node that hangs: later due times wait until it has started on some node. If the run has no node,
 * later due times are skipped with its reason. */
static void a_run_that_has_not_begun_is_no_overlap(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job"), other = spec_named("other");
    struct id first, next, second;
    uint64_t serial = create_job(f, &spec, NULL), without = create_job(f, &other, NULL);
    struct placement_node node = node_up(f, "n1", 5);
    f->is_tagged = true;
    (void)fire_late(f, serial, &node, 1, &first);
    f->now_ms += SECOND_MS;
    (void)fire_late(f, serial, &node, 1, &next);
    assert_int_equal(need_open_run(f, &next).phase, PHASE_WAITING);
    f->now_ms += SECOND_MS;
    (void)fire(f, without, TRIGGER_SCHEDULE, NULL, &first);
    f->now_ms += SECOND_MS;
    (void)fire(f, without, TRIGGER_SCHEDULE, NULL, &second);
    assert_ended(f, &second, RUN_SKIPPED, "capacity");
}

/* Placement `all`: each node is considered alone. */
static void late_due_times_take_turns_on_each_node(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct decided_due_time due_times[4];
    spec.placement = PLACEMENT_ALL;
    uint64_t serial = create_job(f, &spec, NULL);
    struct placement_node node = node_up(f, "n1", 5);
    f->is_tagged = true;
    f->now_ms += 2 * SECOND_MS;
    for (uint32_t i = 0; i < 2; i++)
        due_times[i] = (struct decided_due_time){.execution = fixture_id(f),
                                                 .scheduled_ms = f->now_ms - (1 - (int64_t)i) * SECOND_MS,
                                                 .trigger = TRIGGER_SCHEDULE,
                                                 .node = i == 0 ? 0 : NODE_NONE,
                                                 .home = 1};
    struct decision decision = {.serial = serial,
                                .job_version = 1,
                                .from_mark_ms = marks_of(f, serial).mark_ms,
                                .to_mark_ms = f->now_ms,
                                .due_time_count = 2,
                                .due_times = due_times};
    assert_int_equal(decide(f, &decision, &node).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &due_times[0].execution).phase, PHASE_ASSIGNED);
    assert_int_equal(need_open_run(f, &due_times[1].execution).phase, PHASE_WAITING);
}

static void lost_without_retry_is_over(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct placement_node node = node_up(f, "n1", 5);
    uint64_t serial = create_job(f, &spec, NULL);
    for (int level = 1; level <= 2; level++) {
        struct id run;
        f->is_tagged = level == 2;
        f->now_ms += SECOND_MS;
        (void)fire(f, serial, TRIGGER_SCHEDULE, &node, &run);
        struct run_report lost = report_of(f, &run, REPORT_FINISHED);
        lost.outcome = RUN_LOST;
        lost.retry = CHRONOS_RETRY_NO;
        assert_int_equal(report(f, &lost).status, STATUS_OK);
        if (level == 2) {
            assert_ended(f, &run, RUN_LOST, "");
            continue;
        }
        assert_int_equal(need_open_run(f, &run).phase, PHASE_READY); /* as at level 1 */
        assert_int_equal(cancel(f, &run, REASON_USER).status, STATUS_OK);
    }
}

/* Stamps are an hour ahead of the clock; users see the clock's time. */
static void times_are_those_of_the_clock(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct id job, run;
    struct state_view view;
    struct job_row row;
    f->is_tagged = true;
    f->behind_ms = 3600 * SECOND_MS;
    f->mark_ms = f->now_ms - f->behind_ms;
    uint64_t serial = create_job(f, &spec, &job);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, &job, &row, &failure));
    assert_int_equal(row.created_ms, f->now_ms - f->behind_ms);
    state_view_end(&view);
    assert_int_equal(spec_of(f, serial).anchor_ms, f->now_ms - f->behind_ms);
    assert_int_equal(trigger(f, &job, false, NULL, &run).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &run).scheduled_ms, f->now_ms - f->behind_ms);
}

#define T(test) cmocka_unit_test_setup_teardown(test, fixture_setup_unraised, fixture_teardown)
#define BOTH(test) T(test), cmocka_unit_test_setup_teardown(test, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(late_due_times_take_turns),
        T(late_due_times_of_level_1_are_skipped),
        BOTH(a_run_from_before_overlaps),
        BOTH(a_run_that_has_not_begun_is_no_overlap),
        BOTH(late_due_times_take_turns_on_each_node),
        T(lost_without_retry_is_over),
        BOTH(times_are_those_of_the_clock),
    };
    return RUN_ON_BACKENDS("level 2", tests);
}
