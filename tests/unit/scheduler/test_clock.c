/* The wall clock is set back: schedules continue as with cron(8), and retries do not wait. The model checks each
 * change of a mark. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/zoneinfo.h"

static int setup(void **state)
{
    struct sim *sim = sim_new(16);
    sim_node_up(sim, "n1", 5000, NULL);
    *state = sim;
    return 0;
}

static int teardown(void **state)
{
    sim_free(*state);
    return 0;
}

static struct sim_job *create(struct sim *sim, const char *name, const char *schedule)
{
    struct job_spec spec = sim_spec(name, schedule);
    return sim_create(sim, &spec);
}

/* The clock is wrong by `ms` for three seconds. */
static void be_wrong(struct sim *sim, int64_t ms)
{
    sim_set_clock(sim, ms);
    sim_run_for(sim, 3 * SECOND);
    sim_set_clock(sim, -ms);
}

static uint32_t runs_within(struct sim *sim, const struct sim_job *job, int64_t ms)
{
    uint32_t before = sim_count(sim, job, -1, -1);
    sim_run_for(sim, ms);
    return sim_count(sim, job, -1, -1) - before;
}

static void assert_step(struct sim *sim, int64_t back_ms, uint32_t jobs)
{
    struct scheduler_step step;
    assert_true(scheduler_clock_stepped(sim->scheduler, &step));
    assert_true(step.back_ms == back_ms && step.jobs == jobs);
    assert_false(scheduler_clock_stepped(sim->scheduler, &step)); /* reported only once */
}

/* Times in this test: SIM_START is 08:00. */
static void test_an_hour_ahead(void **state)
{
    struct sim *sim = *state;
    struct sim_job *tick = create(sim, "tick", "@every 1s"), *cron = create(sim, "cron", "*/5 * * * *"),
                   *hourly = create(sim, "hourly", "45 * * * *"), *fixed = create(sim, "fixed", "30 8 * * *"),
                   *later = create(sim, "later", "30 9 * * *");
    sim_run_for(sim, 5 * SECOND);
    be_wrong(sim, HOUR);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1); /* 08:30 was due at 09:00 */
    assert_int_equal(runs_within(sim, tick, 10 * SECOND), 10);
    assert_step(sim, HOUR, 3);
    assert_int_equal(sim_enable(sim, tick, false), STATUS_OK);
    assert_int_equal(runs_within(sim, cron, 10 * MINUTE), 2);
    assert_int_equal(runs_within(sim, hourly, HOUR), 1);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1);
    sim_run_for(sim, HOUR);
    assert_int_equal(sim_count(sim, later, -1, -1), 1);
    assert_int_equal(runs_within(sim, fixed, DAY), 1);
    sim_check_settled(sim);
}

static void test_more_than_three_hours_correct_the_clock(void **state)
{
    struct sim *sim = *state;
    struct sim_job *fixed = create(sim, "fixed", "30 9 * * *"), *once = create(sim, "once", "@at 2027-01-15T10:00:00Z");
    sim_run_for(sim, SECOND);
    be_wrong(sim, 5 * HOUR);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1);
    assert_int_equal(sim_count(sim, once, -1, -1), 1);
    assert_int_equal(runs_within(sim, fixed, 3 * HOUR), 1);
    assert_step(sim, 5 * HOUR, 1);
    assert_int_equal(sim_count(sim, once, -1, -1), 1);
}

/* An earlier clock change, after which stamps stay ahead, does not affect the next one. */
static void test_each_step_counts_alone(void **state)
{
    struct sim *sim = *state;
    struct sim_job *tick = create(sim, "tick", "@every 1s"), *fixed = create(sim, "fixed", "30 8 * * *");
    sim_run_for(sim, SECOND);
    be_wrong(sim, 5 * HOUR);
    sim_run_for(sim, SECOND);
    assert_step(sim, 5 * HOUR, 2);
    be_wrong(sim, HOUR);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 2);
    sim_rebuild(sim, false, false); /* a new leader, before the first one has acted */
    assert_int_equal(runs_within(sim, tick, 5 * SECOND), 5);
    assert_int_equal(sim_enable(sim, tick, false), STATUS_OK);
    assert_int_equal(runs_within(sim, fixed, HOUR), 0);
    sim_rebuild(sim, false, false);
    assert_int_equal(runs_within(sim, fixed, HOUR), 0);
}

/* Fixed times that were dropped as too old while the clock was ahead have not run, so they are due again. */
static void test_dropped_fixed_times_come_again(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("fixed", "30 8 * * *");
    spec.missed_policy = MISSED_POLICY_IGNORE;
    struct sim_job *fixed = sim_create(sim, &spec);
    sim_run_for(sim, SECOND);
    be_wrong(sim, HOUR);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 0);
    assert_int_equal(runs_within(sim, fixed, HOUR), 1);
}

/* The clock was right before it was set back: what was decided then is not repeated when it is right again. */
static void test_behind_and_right_again(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("tick", "@every 1s");
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    spec.catchup_limit = 100;
    struct sim_job *tick = sim_create(sim, &spec), *fixed = create(sim, "fixed", "30 8 * * *");
    sim_run_for(sim, HOUR);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1);
    uint32_t before = sim_count(sim, tick, -1, -1);
    be_wrong(sim, -20 * DAY); /* as after a reset clock without a battery */
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(sim_count(sim, tick, -1, -1) - before, 16); /* three by the wrong time, three late, and ten */
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1);
    assert_int_equal(sim_enable(sim, tick, false), STATUS_OK);
    assert_int_equal(runs_within(sim, fixed, DAY), 1);
}

/* The process is down: the newest stamp stays, and the next leader continues from it. */
static void be_down(struct sim *sim, int64_t ms)
{
    sim_sleep(sim, ms);
    sim->stamped_ms = sim->real_ms;
    sim_rebuild(sim, false, false);
}

/* Stamps are no longer ahead because time has passed, not because the clock was right before. So due times that were
 * due meanwhile are late. */
static void test_down_for_as_long_as_it_was_ahead(void **state)
{
    struct sim *sim = *state;
    struct sim_job *cron = create(sim, "cron", "*/5 * * * *");
    sim_run_for(sim, SECOND);
    be_wrong(sim, HOUR);
    sim_run_for(sim, SECOND);
    uint64_t missed = cron->dropped[REASON_MISSED];
    be_down(sim, HOUR - 10 * SECOND);
    assert_int_equal(runs_within(sim, cron, 2 * SECOND), 1);
    assert_int_equal(cron->dropped[REASON_MISSED] - missed, 10); /* from 08:05 to 08:50 */
}

static bool zone_is_known;

static enum status load_zone(void *arg, const char *name, struct buffer *out, struct error *err)
{
    return zone_is_known ? zoneinfo_load(arg, name, out, err) : error_set(err, STATUS_INVALID, "no such zone");
}

static uint64_t zone_stamp(void *arg, const char *name)
{
    (void)arg;
    (void)name;
    return zone_is_known;
}

/* A new leader; if it does not know the time zone of some jobs, it holds them. */
static void lead_with_zone(struct sim *sim, bool is_known)
{
    zone_is_known = is_known;
    sim->config.zones = (struct zone_loader){.load = load_zone, .stamp = zone_stamp};
    sim->leader = strcmp(sim->leader, "n1") == 0 ? "n2" : "n1";
    sim_rebuild(sim, false, false);
}

static struct sim_job *create_in_zone(struct sim *sim, const char *schedule)
{
    struct job_spec spec = sim_spec("abroad", schedule);
    (void)snprintf(spec.timezone, sizeof spec.timezone, "%s", SIM_ZONE_LIKE_UTC);
    return sim_create(sim, &spec);
}

static void test_held_jobs_follow(void **state)
{
    struct sim *sim = *state;
    lead_with_zone(sim, true);
    struct sim_job *tick = create_in_zone(sim, "@every 1s");
    sim_set_clock(sim, 5 * HOUR);
    sim_run_for(sim, 3 * SECOND);
    lead_with_zone(sim, false);
    sim_set_clock(sim, -5 * HOUR);
    assert_int_equal(runs_within(sim, tick, 3 * SECOND), 0);
    lead_with_zone(sim, true);
    assert_in_range(runs_within(sim, tick, 5 * SECOND), 5, 8);
}

static void ignore_release(void *arg, const char *job, const char *zone)
{
    (void)arg;
    (void)job;
    (void)zone;
}

static void test_released_jobs_know_what_ran(void **state)
{
    struct sim *sim = *state;
    static const struct scheduler_zone_events events = {.released = ignore_release};
    struct state_view view;
    lead_with_zone(sim, true);
    struct sim_job *fixed = create_in_zone(sim, "30 8 * * *");
    sim_set_clock(sim, HOUR);
    sim_run_for(sim, 3 * SECOND);
    assert_int_equal(sim_count(sim, fixed, -1, -1), 1);
    lead_with_zone(sim, false);
    zone_is_known = true;
    OK(state_view_begin(sim->state, &view, &failure));
    assert_true(scheduler_reload_zones(sim->scheduler, &view, sim_now(sim), &events));
    state_view_end(&view);
    sim_set_clock(sim, -HOUR);
    assert_int_equal(runs_within(sim, fixed, HOUR), 0);
}

static void test_small_steps_change_nothing(void **state)
{
    struct sim *sim = *state;
    struct sim_job *tick = create(sim, "tick", "@every 1s");
    struct scheduler_step step;
    sim_run_for(sim, MINUTE);
    sim_set_clock(sim, -SIM_TOLERANCE_MS);
    /* within the tolerance, the clock of another leader may be behind */
    assert_int_equal(runs_within(sim, tick, SIM_TOLERANCE_MS), 0);
    assert_int_equal(runs_within(sim, tick, 5 * SECOND), 5);
    assert_false(scheduler_clock_stepped(sim->scheduler, &step));
}

static void test_five_minutes_repeat_nothing(void **state)
{
    static const int64_t steps_ms[] = {3 * SECOND, MINUTE, 5 * MINUTE};
    struct sim *sim = *state;
    struct sim_job *hourly = create(sim, "hourly", "0 * * * *"), *often = create(sim, "often", "*/2 * * * *");
    sim_run_for(sim, SECOND);
    for (int i = 0; i < 6; i++) {
        assert_int_equal(runs_within(sim, hourly, HOUR), 1);
        sim_set_clock(sim, -steps_ms[i % 3]);
        if (i >= 3) /* a new leader has the slower clock */
            sim_rebuild(sim, false, false);
        assert_int_equal(runs_within(sim, NULL, steps_ms[i % 3]), 0);
    }
    assert_int_equal(sim_count(sim, often, -1, -1), 6 * 30);

    sim_set_clock(sim, -6 * MINUTE);
    assert_int_equal(runs_within(sim, often, 6 * MINUTE), 3);
}

static void test_a_small_jump_ahead_and_back_loses_nothing(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("hourly", "1 * * * *");
    spec.missed_policy = MISSED_POLICY_IGNORE;
    struct sim_job *hourly = sim_create(sim, &spec);
    sim_run_for(sim, SECOND);
    be_wrong(sim, 4 * MINUTE);
    assert_int_equal(sim_count(sim, hourly, -1, -1), 0);
    assert_int_equal(runs_within(sim, hourly, 10 * MINUTE), 1);
}

/* Retries are due by stamps, which follow the monotonic clock. */
static void test_retries_do_not_wait(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("fails", "0 * * * *");
    spec.retry = (struct job_retry){.max_attempts = 3,
                                    .initial_interval_ms = 10 * SECOND,
                                    .max_interval_ms = MINUTE,
                                    .multiplier_thousandths = 1000};
    sim->fail_attempts = 2;
    struct sim_job *job = sim_create(sim, &spec);
    sim_run_for(sim, HOUR + SECOND);
    struct sim_run *run = sim_nth(sim, job, -1, 0);
    assert_int_equal(run->phase, PHASE_BACKOFF);
    sim_set_clock(sim, -HOUR);
    sim_run_for(sim, 8 * SECOND);
    assert_int_equal(run->attempt, 1);
    sim_run_for(sim, 2 * SECOND);
    assert_int_equal(run->attempt, 2);
    sim_set_clock(sim, -HOUR);
    sim_run_for(sim, 12 * SECOND);
    assert_int_equal(run->attempt, 3);
    assert_int_equal(run->status, RUN_SUCCESS);
    assert_int_equal(sim->stale, 0); /* none was proposed too early */
}

/* A job created while the clock was ahead counts its intervals from a time in the future. */
static void test_made_while_ahead(void **state)
{
    struct sim *sim = *state;
    sim_set_clock(sim, HOUR);
    struct sim_job *tick = create(sim, "tick", "@every 1s");
    sim_run_for(sim, 3 * SECOND);
    sim_set_clock(sim, -HOUR);
    assert_in_range(runs_within(sim, tick, 10 * SECOND), 9, 10);
}

static void test_many_jobs(void **state)
{
    struct sim *sim = *state;
    enum { JOBS = DECISIONS_PER_ENTRY_MAX + 20 };
    char name[16];
    for (int i = 0; i < JOBS; i++) {
        (void)snprintf(name, sizeof name, "job%d", i);
        (void)create(sim, name, "*/10 * * * *");
    }
    sim->delay_ms = 100;
    sim_run_for(sim, SECOND);
    be_wrong(sim, HOUR);
    sim_run_for(sim, 10 * SECOND);
    assert_step(sim, HOUR, JOBS);
    assert_int_equal(runs_within(sim, NULL, 10 * MINUTE), JOBS);
}

#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_an_hour_ahead),
        T(test_more_than_three_hours_correct_the_clock),
        T(test_each_step_counts_alone),
        T(test_dropped_fixed_times_come_again),
        T(test_behind_and_right_again),
        T(test_small_steps_change_nothing),
        T(test_down_for_as_long_as_it_was_ahead),
        T(test_held_jobs_follow),
        T(test_released_jobs_know_what_ran),
        T(test_five_minutes_repeat_nothing),
        T(test_a_small_jump_ahead_and_back_loses_nothing),
        T(test_retries_do_not_wait),
        T(test_made_while_ahead),
        T(test_many_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
