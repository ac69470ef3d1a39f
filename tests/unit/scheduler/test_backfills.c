/* Backfills: each due time of the range gets one run, a few at a time, also under new leaders. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#define FROM (SIM_START - 10 * HOUR) /* 22:00 */

static int setup(void **state)
{
    struct sim *sim = sim_new(18);
    sim->duration_ms = 10 * MINUTE;
    sim_node_up(sim, "n1", 100, NULL);
    *state = sim;
    return 0;
}

static int teardown(void **state)
{
    sim_free(*state);
    return 0;
}

static struct sim_job *create(struct sim *sim, const char *schedule, enum concurrency concurrency)
{
    struct job_spec spec = sim_spec("a", schedule);
    spec.concurrency = concurrency;
    return sim_create(sim, &spec);
}

static enum status begin_row(struct sim *sim, const struct sim_job *job, const struct backfill_row *row)
{
    struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct backfill item = {
        .step = BACKFILL_BEGIN, .job = job->id, .id = scheduler_new_id(sim->scheduler, sim_now(sim)), .row = *row};
    backfill_encode(&item, &command);
    return sim_user(sim, &command).status;
}

static enum status put_resource(struct sim *sim, enum resource_kind kind, const char *name, const char *document)
{
    struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct resource_put item = {.kind = kind, .document = {document, strlen(document)}};
    (void)snprintf(item.name, sizeof item.name, "%s", name);
    resource_put_encode(&item, &command);
    return sim_user(sim, &command).status;
}

/* Of the hours from 22:00 on. */
static void begin(struct sim *sim, const struct sim_job *job, int64_t hours, int64_t parallel)
{
    const struct backfill_row row = {.from_ms = FROM,
                                     .to_ms = FROM + (hours - 1) * HOUR,
                                     .parallel = parallel,
                                     .total = hours,
                                     .cursor_ms = FROM - 1};
    assert_int_equal(begin_row(sim, job, &row), STATUS_OK);
}

static uint32_t count_open(struct sim *sim, const struct sim_job *job)
{
    return sim_count(sim, job, TRIGGER_BACKFILL, RUN_PENDING);
}

static void expect_hours(struct sim *sim, const struct sim_job *job, uint32_t count)
{
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, RUN_SUCCESS), count);
    for (uint32_t i = 0; i < count; i++)
        assert_true(sim_nth(sim, job, TRIGGER_BACKFILL, i)->scheduled_ms == FROM + i * HOUR);
}

static void one_after_the_other(void **state)
{
    struct sim *sim = *state;
    struct sim_job *job = create(sim, "0 * * * *", CONCURRENCY_FORBID);
    sim_run_for(sim, 55 * MINUTE);
    begin(sim, job, 5, 3);
    sim_run_for(sim, 6 * MINUTE);
    assert_int_equal(count_open(sim, job), 1);
    assert_int_equal(sim_count(sim, job, TRIGGER_SCHEDULE, RUN_PENDING), 1); /* 09:00 is due, and waits */
    sim_run_for(sim, HOUR);
    expect_hours(sim, job, 5);
    assert_int_equal(sim_count(sim, job, TRIGGER_SCHEDULE, RUN_SKIPPED), 0);
}

static void several_at_a_time(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("a", "0 * * * *");
    spec.concurrency = CONCURRENCY_ALLOW;
    struct sim_job *job = sim_create(sim, &spec);
    begin(sim, job, 7, 3);
    sim_run_for(sim, MINUTE);
    assert_int_equal(count_open(sim, job), 3);
    sim_run_for(sim, HOUR);
    expect_hours(sim, job, 7);
}

/* Runs beyond max_concurrent would be skipped, and their due times lost. */
static void leaves_room_for_others(void **state)
{
    struct sim *sim = *state;
    struct sim_job *job = create(sim, "0 * * * *", CONCURRENCY_ALLOW);
    const struct backfill_row row = {
        .from_ms = FROM, .to_ms = FROM + 5 * HOUR, .parallel = 5, .total = 6, .cursor_ms = FROM - 1, .most_active = 2};
    assert_int_equal(begin_row(sim, job, &row), STATUS_OK);
    sim_run_for(sim, MINUTE);
    assert_int_equal(count_open(sim, job), 2);
    sim_run_for(sim, HOUR);
    expect_hours(sim, job, 6);
}

static void a_new_leader_goes_on(void **state)
{
    struct sim *sim = *state;
    struct sim_job *job = create(sim, "0 * * * *", CONCURRENCY_ALLOW);
    sim->delay_ms = SECOND;
    begin(sim, job, 12, 2);
    for (int i = 0; i < 20; i++) {
        sim_run_for(sim, 5 * MINUTE + 500); /* some entries are still on their way */
        sim_rebuild(sim, false, i % 2 == 0);
    }
    expect_hours(sim, job, 12);
}

static void leaves_out_what_is_done(void **state)
{
    struct sim *sim = *state;
    struct sim_job *job = create(sim, "0 * * * *", CONCURRENCY_ALLOW);
    const uint8_t bits[] = {0x0d}; /* the due times 0, 2 and 3 */
    const struct backfill_row row = {.from_ms = FROM,
                                     .to_ms = FROM + 4 * HOUR,
                                     .parallel = 9,
                                     .total = 5,
                                     .cursor_ms = FROM - 1,
                                     .left_out = {bits, sizeof bits}};
    assert_int_equal(begin_row(sim, job, &row), STATUS_OK);
    sim_run_for(sim, HOUR);
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, RUN_SUCCESS), 2);
    assert_true(sim_nth(sim, job, TRIGGER_BACKFILL, 0)->scheduled_ms == FROM + HOUR);
    assert_true(sim_nth(sim, job, TRIGGER_BACKFILL, 1)->scheduled_ms == FROM + 4 * HOUR);
}

/* A pause of the past does not count, one of now does. 08:00 to 09:00 is paused. */
static void waits_during_a_pause(void **state)
{
    struct sim *sim = *state;
    struct sim_job *job = create(sim, "0 * * * *", CONCURRENCY_ALLOW);
    assert_int_equal(put_resource(sim, RESOURCE_PAUSE, "p",
                                  "{\"from\":\"2027-01-14T20:00:00Z\",\"until\":\"2027-01-15T09:00:00Z\"}"),
                     STATUS_OK);
    begin(sim, job, 3, 3);
    sim_run_for(sim, 59 * MINUTE);
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, -1), 0);
    sim_run_for(sim, 30 * MINUTE);
    expect_hours(sim, job, 3);
}

/* The scheduled times are older than the window, which counts from the creation of the runs. */
static void waits_for_a_lock(void **state)
{
    static const char disk[] = "disk";
    struct sim *sim = *state;
    struct job_spec other = sim_spec("b", "1 8 * * *"), spec = sim_spec("a", "0 * * * *");
    other.rules.locks = spec.rules.locks = (struct bytes){disk, sizeof disk};
    spec.catchup_window_ms = 30 * MINUTE;
    (void)sim_create(sim, &other);
    struct sim_job *job = sim_create(sim, &spec);
    sim_run_for(sim, 2 * MINUTE); /* the lock is taken until 08:11 */
    begin(sim, job, 2, 1);
    sim_run_for(sim, 40 * MINUTE);
    expect_hours(sim, job, 2);
}

static void on_each_node(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("a", "0 * * * *");
    spec.placement = PLACEMENT_ALL;
    sim_node_up(sim, "n2", 100, NULL);
    struct sim_job *job = sim_create(sim, &spec);
    begin(sim, job, 3, 1);
    sim_run_for(sim, 50 * MINUTE);
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, RUN_SUCCESS), 6);
    for (uint32_t i = 0; i < 6; i += 2) {
        const struct sim_run *one = sim_nth(sim, job, TRIGGER_BACKFILL, i);
        const struct sim_run *other = sim_nth(sim, job, TRIGGER_BACKFILL, i + 1);
        assert_true(one->scheduled_ms == other->scheduled_ms);
        assert_string_not_equal(one->node, other->node);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(one_after_the_other),  TEST(several_at_a_time),       TEST(leaves_room_for_others),
        TEST(a_new_leader_goes_on), TEST(leaves_out_what_is_done), TEST(waits_during_a_pause),
        TEST(on_each_node),         TEST(waits_for_a_lock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
