/* Rules about when a job runs: delays, bounds, calendars, pauses, and limits on its runs. */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/codec.h"

/* SIM_START is 08:00. */
#define AT(minutes) (SIM_START + (minutes)*MINUTE)

static void each_minute(struct sim *sim, int first, int last, enum sim_trouble trouble)
{
    for (int minute = first; minute <= last; minute++)
        sim_pass(sim, AT(minute), trouble);
}

/* --- jitter --- */

static int64_t delay_of(const struct sim_job *job, int64_t due_time_ms, int64_t most_ms)
{
    return (int64_t)(hash64((uint64_t)due_time_ms, job->id.bytes, sizeof job->id.bytes) % (uint64_t)most_ms);
}

static void start_later(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "30 8 * * *");
    spec.rules.jitter_ms = 10 * MINUTE;
    const struct sim_job *job = sim_create(sim, &spec);
    int64_t start_ms = AT(30) + delay_of(job, AT(30), 10 * MINUTE);
    sim_pass(sim, AT(30), trouble);
    const struct sim_run *run = sim_nth(sim, job, TRIGGER_SCHEDULE, 0);
    assert_non_null(run);
    assert_int_equal(run->phase, PHASE_READY);
    assert_int_equal(run->reason, REASON_JITTER);
    sim_pass(sim, start_ms, trouble);
    assert_int_equal(run->status, RUN_SUCCESS);
    assert_true(llabs(run->assigned_ms - start_ms) <= 6 * SECOND);
}

/* Less than the time to the next due time, so that runs keep their order; with locks too. */
static void start_later_than_its_turn(struct sim *sim, enum sim_trouble trouble)
{
    static const char locks[] = "disk";
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.rules.jitter_ms = HOUR;
    spec.rules.locks = (struct bytes){locks, sizeof locks};
    const struct sim_job *job = sim_create(sim, &spec);
    each_minute(sim, 1, 10, trouble);
    sim_run_for(sim, MINUTE);
    for (uint32_t i = 0; i < 10; i++) {
        const struct sim_run *run = sim_nth(sim, job, TRIGGER_SCHEDULE, i);
        assert_int_equal(run->status, RUN_SUCCESS);
        int64_t start_ms = run->scheduled_ms + delay_of(job, run->scheduled_ms, MINUTE);
        assert_true(llabs(run->assigned_ms - start_ms) <= 6 * SECOND);
    }
    assert_int_equal(job->skipped[REASON_OVERLAP], 0);
}

/* The due time that an edit takes with it is delayed, too. */
static void delay_a_due_time_of_an_edit(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "30 8 * * *");
    spec.rules.jitter_ms = 20 * MINUTE;
    struct sim_job *job = sim_create(sim, &spec);
    sim_run_for(sim, 30 * MINUTE - SECOND);
    sim_sleep(sim, 2 * SECOND);
    assert_int_equal(sim_edit(sim, job, &spec, false), STATUS_OK);
    assert_int_equal(sim_nth(sim, job, TRIGGER_SCHEDULE, 0)->phase, PHASE_READY);
    sim_pass(sim, AT(30) + delay_of(job, AT(30), 20 * MINUTE), trouble);
    assert_int_equal(sim_nth(sim, job, TRIGGER_SCHEDULE, 0)->status, RUN_SUCCESS);
}

/* --- start_at, end_at, after_last --- */

static void stay_within_bounds(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.rules.start_ms = AT(3);
    spec.rules.end_ms = AT(6);
    const struct sim_job *job = sim_create(sim, &spec);
    spec = sim_spec("b", "@every 90s");
    spec.rules.start_ms = AT(4);
    const struct sim_job *every = sim_create(sim, &spec);
    each_minute(sim, 1, 8, trouble);
    assert_int_equal(sim_count(sim, job, -1, RUN_SUCCESS), 3);
    assert_true(sim_nth(sim, job, -1, 0)->scheduled_ms == AT(3));
    assert_false(job->enabled);
    assert_true(sim_nth(sim, every, -1, 0)->scheduled_ms == AT(4));
    assert_true(sim_nth(sim, every, -1, 1)->scheduled_ms == AT(4) + 90 * SECOND);
}

static void leave_after_the_last_run(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.rules.end_ms = AT(3);
    spec.rules.deletes_after_last = 1;
    const struct sim_job *job = sim_create(sim, &spec);
    sim->duration_ms = 30 * SECOND;
    each_minute(sim, 1, 2, trouble);
    assert_false(job->enabled);
    assert_false(job->deleted); /* its last run goes on */
    sim_pass(sim, sim_nth(sim, job, -1, 1)->assigned_ms + 30 * SECOND + 10, trouble);
    sim_run_for(sim, SECOND);
    assert_true(job->deleted);
    assert_int_equal(sim_rows(sim, STATE_EVENTS), 0);
}

/* An edit takes the last due time with it, and says that the job is enabled. */
static void end_after_an_edit(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.rules.end_ms = AT(2);
    spec.rules.deletes_after_last = 1;
    struct sim_job *job = sim_create(sim, &spec);
    sim_run_for(sim, MINUTE - SECOND);
    sim_sleep(sim, 2 * SECOND);
    assert_int_equal(sim_edit(sim, job, &spec, false), STATUS_OK);
    assert_int_equal(sim_count(sim, job, -1, -1), 1);
    sim_pass(sim, AT(2), trouble);
    assert_true(job->deleted);
}

/* A job that was edited after its last run, or on which others depend, stays. */
static void stay_if_needed(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "1 8 * * *");
    spec.rules.max_runs = 1;
    spec.rules.deletes_after_last = 1;
    struct sim_job *edited = sim_create(sim, &spec);
    (void)snprintf(spec.name, sizeof spec.name, "b");
    const struct sim_job *parent = sim_create(sim, &spec);
    struct job_spec child = sim_spec("c", "@manually");
    (void)sim_depend(sim, &child, &parent, 1, LINK_ON_SUCCESS);
    sim->duration_ms = 30 * SECOND;
    sim_pass(sim, AT(1), trouble);
    assert_int_equal(sim_enable(sim, edited, true), STATUS_OK);
    assert_int_equal(sim_enable(sim, edited, false), STATUS_OK);
    sim_pass(sim, AT(1) + 30 * SECOND, trouble);
    sim_run_for(sim, MINUTE);
    assert_false(edited->deleted);
    assert_false(parent->deleted);
    assert_int_equal(sim_rows(sim, STATE_EVENTS), 0);
}

/* --- calendars --- */

static void leave_out_a_period(struct sim *sim, enum sim_trouble trouble)
{
    static const char night[] = "night";
    struct job_spec spec = sim_spec("a", "* * * * *");
    assert_int_equal(sim_put(sim, RESOURCE_CALENDAR, night,
                             "{\"periods\":[{\"from\":\"2027-01-15T08:02:00Z\",\"to\":\"2027-01-15T08:05:00Z\"},"
                             "{\"from\":\"2027-01-15T08:08:00Z\",\"to\":\"2027-01-15T08:10:00Z\"}]}"),
                     STATUS_OK);
    spec.rules.exclude = (struct bytes){night, sizeof night};
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    const struct sim_job *out = sim_create(sim, &spec);
    (void)snprintf(spec.name, sizeof spec.name, "b");
    spec.rules.only = spec.rules.exclude;
    spec.rules.exclude = (struct bytes){NULL, 0};
    const struct sim_job *in = sim_create(sim, &spec);
    each_minute(sim, 1, 6, trouble);
    assert_int_equal(sim_count(sim, out, -1, RUN_SUCCESS), 3);
    assert_int_equal(out->dropped[REASON_CALENDAR], 3);
    assert_int_equal(sim_count(sim, in, -1, RUN_SUCCESS), 3);
    sim_sleep(sim, AT(11) - sim_now(sim)); /* an outage: what was left out is not caught up */
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(sim_count(sim, out, -1, RUN_SUCCESS), 6);
    assert_int_equal(out->dropped[REASON_CALENDAR], 5);
    assert_int_equal(sim_count(sim, in, -1, RUN_SUCCESS), 3);
    assert_int_equal(sim_count(sim, in, -1, RUN_SKIPPED), 2); /* their calendar has no further hours */
}

/* --- pauses --- */

static void rest_in_a_pause(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *"), once = sim_spec("b", "1 8 * * *"),
                    free = sim_spec("c", "* * * * *");
    struct id asked;
    (void)snprintf(once.executor, sizeof once.executor, "http"); /* no node has it yet */
    once.catchup_window_ms = 2 * MINUTE;
    struct sim_job *job = sim_create(sim, &spec);
    const struct sim_job *waits = sim_create(sim, &once), *other = sim_create(sim, &free);
    for (int i = 0; i < 2; i++)
        assert_int_equal(sim_put(sim, RESOURCE_PAUSE, i == 0 ? "p1" : "p2",
                                 i == 0 ? "{\"jobs\":[\"a\"],\"from\":\"2027-01-15T08:02:00Z\",\"until\":"
                                          "\"2027-01-15T08:05:00Z\"}"
                                        : "{\"jobs\":[\"b\"],\"from\":\"2027-01-15T08:02:00Z\",\"until\":"
                                          "\"2027-01-15T08:05:00Z\"}"),
                         STATUS_OK);
    each_minute(sim, 1, 3, trouble);
    assert_int_equal(sim_trigger(sim, job, false, &asked), STATUS_OK); /* what a user asks for runs */
    sim_pass(sim, AT(4), trouble);
    assert_int_equal(sim_find(sim, &asked)->status, RUN_SUCCESS);
    assert_int_equal(sim_nth(sim, waits, -1, 0)->status, RUN_PENDING); /* its window stands still */
    sim_node_up(sim, "n2", 4, "http");
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(sim_nth(sim, waits, -1, 0)->attempt, 0);
    each_minute(sim, 5, 6, trouble);
    assert_int_equal(sim_nth(sim, waits, -1, 0)->status, RUN_SUCCESS);
    assert_int_equal(sim_count(sim, job, TRIGGER_SCHEDULE, RUN_SUCCESS), 3);
    assert_int_equal(job->dropped[REASON_PAUSED], 3);
    assert_int_equal(sim_count(sim, other, -1, RUN_SUCCESS), 6);
}

/* A pause without an end, for every job, that somebody ends; a run waits for its second attempt. */
static void rest_until_somebody_ends_it(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "1 8 * * *");
    spec.retry.max_attempts = 2;
    spec.retry.initial_interval_ms = MINUTE;
    spec.catchup_window_ms = 5 * MINUTE;
    const struct sim_job *job = sim_create(sim, &spec);
    sim->fail_attempts = 1;
    sim_pass(sim, AT(1), trouble);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{\"reason\":\"maintenance\"}"), STATUS_OK);
    each_minute(sim, 2, 20, trouble);
    assert_int_equal(sim_nth(sim, job, -1, 0)->attempt, 1);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", ""), STATUS_OK);
    sim_run_for(sim, 2 * SECOND);
    assert_int_equal(sim_nth(sim, job, -1, 0)->status, RUN_SUCCESS);
}

/* --- max_runs, disable_on_failure --- */

static void run_a_few_times(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    spec.rules.max_runs = 4;
    const struct sim_job *job = sim_create(sim, &spec);
    each_minute(sim, 1, 2, trouble);
    sim_sleep(sim, AT(7) + 20 * SECOND - sim_now(sim)); /* five are missed, of which two run */
    sim_run_for(sim, 10 * SECOND);
    sim_pass(sim, AT(8), trouble);
    assert_int_equal(sim_count(sim, job, -1, RUN_SUCCESS), 4);
    assert_int_equal(job->dropped[REASON_MAX_RUNS], 3);
    assert_false(job->enabled);
}

static void fail_a_few_times(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "* * * * *");
    spec.retry.max_attempts = 2;
    spec.retry.initial_interval_ms = SECOND;
    spec.rules.disable_on_failure = 2;
    const struct sim_job *job = sim_create(sim, &spec);
    sim->fail_attempts = 100;
    each_minute(sim, 1, 4, trouble);
    assert_int_equal(sim_count(sim, job, -1, RUN_FAILED), 2);
    assert_int_equal(sim_nth(sim, job, -1, 1)->attempt, 2);
    assert_false(job->enabled);
}

/* Long outages: refused due times are not looked at one by one. */
static void a_pause_of_weeks_takes_no_time(void **state)
{
    struct sim *sim = sim_new(29);
    struct job_spec spec = sim_spec("a", "* * * * * *");
    (void)state;
    sim_node_up(sim, "n1", 4, NULL);
    const struct sim_job *job = sim_create(sim, &spec);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{}"), STATUS_OK);
    sim_sleep(sim, 30 * DAY);
    sim_run_for(sim, SECOND);
    assert_true(job->dropped[REASON_PAUSED] >= GAP_COUNT_MAX && job->dropped[REASON_PAUSED] < 2 * GAP_COUNT_MAX);
    assert_int_equal(sim_count(sim, job, -1, -1), 0);
    sim_free(sim);
}

#define EACH(name, scenario)                                                                                           \
    static void name(void **state)                                                                                     \
    {                                                                                                                  \
        (void)state;                                                                                                   \
        sim_each(scenario);                                                                                            \
    }
EACH(test_jitter, start_later)
EACH(test_jitter_and_locks, start_later_than_its_turn)
EACH(test_jitter_of_an_edit, delay_a_due_time_of_an_edit)
EACH(test_bounds, stay_within_bounds)
EACH(test_after_last, leave_after_the_last_run)
EACH(test_after_last_and_an_edit, end_after_an_edit)
EACH(test_after_last_but_needed, stay_if_needed)
EACH(test_calendars, leave_out_a_period)
EACH(test_pause, rest_in_a_pause)
EACH(test_endless_pause, rest_until_somebody_ends_it)
EACH(test_max_runs, run_a_few_times)
EACH(test_disable_on_failure, fail_a_few_times)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_jitter),
        cmocka_unit_test(test_jitter_and_locks),
        cmocka_unit_test(test_jitter_of_an_edit),
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_after_last),
        cmocka_unit_test(test_after_last_and_an_edit),
        cmocka_unit_test(test_after_last_but_needed),
        cmocka_unit_test(test_calendars),
        cmocka_unit_test(test_pause),
        cmocka_unit_test(test_endless_pause),
        cmocka_unit_test(test_max_runs),
        cmocka_unit_test(test_disable_on_failure),
        cmocka_unit_test(a_pause_of_weeks_takes_no_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
