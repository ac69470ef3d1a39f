/* Rules between runs and between jobs: queues, locks, dependencies, messages, pings, backfills. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

/* SIM_START is 08:00. */
#define AT(minutes) (SIM_START + (minutes)*MINUTE)

static const char disk[] = "disk";

static struct sim_job *create(struct sim *sim, const char *name, const char *schedule, enum concurrency concurrency,
                              bool has_lock)
{
    struct job_spec spec = sim_spec(name, schedule);
    spec.concurrency = concurrency;
    if (has_lock)
        spec.rules.locks = (struct bytes){disk, sizeof disk};
    return sim_create(sim, &spec);
}

static void each_minute(struct sim *sim, int first, int last, enum sim_trouble trouble)
{
    for (int minute = first; minute <= last; minute++)
        sim_pass(sim, AT(minute), trouble);
}

/* --- queue, queue_all --- */

static void queue_one_or_all(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *one = create(sim, "a", "1-5 8 * * *", CONCURRENCY_QUEUE, false),
                         *all = create(sim, "b", "1-5 8 * * *", CONCURRENCY_QUEUE_ALL, false);
    sim->duration_ms = 150 * SECOND;
    each_minute(sim, 1, 5, trouble);
    sim_run_for(sim, 15 * MINUTE);
    assert_int_equal(sim_count(sim, all, -1, RUN_SUCCESS), 5);
    assert_int_equal(sim_count(sim, one, -1, RUN_SUCCESS), 3); /* 08:01, 08:02, 08:04 */
    assert_int_equal(one->skipped[REASON_OVERLAP], 2);
    for (uint32_t i = 1; i < 5; i++)
        assert_true(sim_nth(sim, all, -1, i)->assigned_ms >= sim_nth(sim, all, -1, i - 1)->ended_ms);
}

/* The window ends the wait for other runs, too. */
static void leave_the_queue_in_time(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "1-3 8 * * *");
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    spec.catchup_window_ms = 5 * MINUTE;
    const struct sim_job *job = sim_create(sim, &spec);
    sim->duration_ms = 20 * MINUTE;
    each_minute(sim, 1, 3, trouble);
    sim_pass(sim, AT(7), trouble);
    sim_pass(sim, AT(8) + SECOND, trouble);
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(job->skipped[REASON_CATCHUP_WINDOW], 2);
    assert_int_equal(sim_count(sim, job, -1, RUN_PENDING), 1);
}

/* Runs that waited under another policy have a window as soon as they are in a queue. */
static void leave_a_new_queue_in_time(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "1-3 8 * * *");
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    spec.catchup_window_ms = 10 * MINUTE;
    struct sim_job *job = sim_create(sim, &spec);
    sim->duration_ms = HOUR;
    sim_sleep(sim, 5 * MINUTE);
    sim_run_for(sim, 9 * MINUTE); /* the last two are past their window, and wait for the first */
    assert_int_equal(sim_count(sim, job, -1, RUN_PENDING), 3);
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    assert_int_equal(sim_edit(sim, job, &spec, false), STATUS_OK);
    sim_pass(sim, AT(15), trouble);
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(job->skipped[REASON_CATCHUP_WINDOW], 2);
}

/* --- locks --- */

/* The oldest run goes first; one without a node keeps nobody waiting. */
static void take_turns(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("m", "2 8 * * *");
    (void)snprintf(spec.executor, sizeof spec.executor, "http"); /* no node has it yet */
    spec.rules.locks = (struct bytes){disk, sizeof disk};
    const struct sim_job *first = create(sim, "a", "1 8 * * *", CONCURRENCY_FORBID, true),
                         *missing = sim_create(sim, &spec),
                         *second = create(sim, "b", "3 8 * * *", CONCURRENCY_FORBID, true),
                         *third = create(sim, "c", "4 8 * * *", CONCURRENCY_FORBID, true);
    sim->duration_ms = 150 * SECOND;
    each_minute(sim, 1, 4, trouble);
    assert_int_equal(sim_nth(sim, third, -1, 0)->reason, REASON_LOCK);
    sim_pass(sim, sim_nth(sim, second, -1, 0)->assigned_ms + SECOND, trouble);
    sim_node_up(sim, "n2", 4, "http");
    sim_run_for(sim, 10 * MINUTE);
    const struct sim_run *runs[] = {sim_nth(sim, first, -1, 0), sim_nth(sim, second, -1, 0),
                                    sim_nth(sim, missing, -1, 0), sim_nth(sim, third, -1, 0)};
    for (int i = 0; i < 4; i++) {
        assert_int_equal(runs[i]->status, RUN_SUCCESS);
        assert_true(i == 0 || runs[i]->assigned_ms >= runs[i - 1]->ended_ms);
    }
    assert_int_equal(sim_rows(sim, STATE_HOLDERS), 0);
}

/* A run that waits for its own job is older than one of another job that waits for the lock. */
static void take_turns_with_a_queue(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *queue = create(sim, "a", "1,2 8 * * *", CONCURRENCY_QUEUE_ALL, true),
                         *other = create(sim, "b", "3 8 * * *", CONCURRENCY_FORBID, true);
    sim->duration_ms = 150 * SECOND;
    each_minute(sim, 1, 3, trouble);
    sim_pass(sim, sim_nth(sim, queue, -1, 0)->assigned_ms + 150 * SECOND + 10, trouble);
    sim_run_for(sim, 10 * MINUTE);
    assert_int_equal(sim_nth(sim, other, -1, 0)->status, RUN_SUCCESS);
    assert_true(sim_nth(sim, other, -1, 0)->assigned_ms >= sim_nth(sim, queue, -1, 1)->ended_ms);
}

/* The window ends the wait for a lock, too; `force` passes over other runs of the job, but over no lock. */
static void give_up_a_lock_in_time(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("b", "2 8 * * *");
    struct id forced;
    spec.rules.locks = (struct bytes){disk, sizeof disk};
    spec.catchup_window_ms = 5 * MINUTE;
    struct sim_job *first = create(sim, "a", "1 8 * * *", CONCURRENCY_FORBID, true);
    const struct sim_job *job = sim_create(sim, &spec);
    sim->duration_ms = 20 * MINUTE;
    each_minute(sim, 1, 2, trouble);
    assert_int_equal(sim_trigger(sim, first, true, &forced), STATUS_OK);
    sim_pass(sim, AT(7), trouble);
    sim_run_for(sim, 10 * SECOND);
    assert_int_equal(job->skipped[REASON_CATCHUP_WINDOW], 1);
    assert_int_equal(sim_find(sim, &forced)->phase, PHASE_READY);
}

/* A node that is lost frees its locks once its lease is over. */
static void free_locks_of_a_lost_node(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "1 8 * * *");
    spec.on_node_loss = NODE_LOSS_FAIL;
    spec.rules.locks = (struct bytes){disk, sizeof disk};
    const struct sim_job *lost = sim_create(sim, &spec),
                         *next = create(sim, "b", "2 8 * * *", CONCURRENCY_FORBID, true);
    sim->duration_ms = HOUR;
    each_minute(sim, 1, 2, trouble);
    assert_int_equal(sim_nth(sim, next, -1, 0)->phase, PHASE_READY);
    sim->duration_ms = SECOND;
    sim_node_up(sim, "n1", 4, NULL); /* it restarted */
    sim_run_for(sim, 5 * SECOND);
    assert_int_equal(sim_nth(sim, lost, -1, 0)->status, RUN_LOST);
    assert_int_equal(sim_nth(sim, next, -1, 0)->status, RUN_SUCCESS);
}

/* --- dependencies --- */

/* a -> b, c; both -> d. */
static void follow_parents(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *a = create(sim, "a", "1,31 8 * * *", CONCURRENCY_FORBID, false), *both[2];
    struct job_spec spec = sim_spec("b", "@manually");
    both[0] = sim_depend(sim, &spec, &a, 1, LINK_ON_SUCCESS);
    (void)snprintf(spec.name, sizeof spec.name, "c");
    both[1] = sim_depend(sim, &spec, &a, 1, LINK_ON_ANY);
    (void)snprintf(spec.name, sizeof spec.name, "d");
    const struct sim_job *d = sim_depend(sim, &spec, both, 2, LINK_ON_SUCCESS);
    (void)snprintf(spec.name, sizeof spec.name, "e");
    const struct sim_job *never = sim_depend(sim, &spec, &a, 1, LINK_ON_FAILED);
    sim->duration_ms = 10 * SECOND;
    for (uint32_t round = 0; round < 2; round++) {
        sim_pass(sim, AT(1 + 30 * (int)round), trouble);
        sim_pass(sim, sim_nth(sim, a, -1, round)->assigned_ms + 10 * SECOND + 10, trouble);
        sim_run_for(sim, SECOND);
        sim_pass(sim, sim_nth(sim, both[0], -1, round)->assigned_ms + 10 * SECOND + 10, trouble);
        sim_run_for(sim, 30 * SECOND);
        assert_int_equal(sim_count(sim, both[0], TRIGGER_DEPENDENCY, RUN_SUCCESS), round + 1);
        assert_int_equal(sim_count(sim, both[1], TRIGGER_DEPENDENCY, RUN_SUCCESS), round + 1);
        assert_int_equal(sim_count(sim, d, TRIGGER_DEPENDENCY, RUN_SUCCESS), round + 1);
        assert_true(sim_nth(sim, d, -1, round)->scheduled_ms == AT(1 + 30 * (int)round));
    }
    assert_int_equal(sim_count(sim, never, -1, -1), 0);
    assert_int_equal(sim_rows(sim, STATE_EVENTS), 0);
}

static void skip_dependents_in_a_pause(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *a = create(sim, "a", "1 8 * * *", CONCURRENCY_FORBID, false);
    struct job_spec spec = sim_spec("b", "@manually");
    const struct sim_job *b = sim_depend(sim, &spec, &a, 1, LINK_ON_SUCCESS);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{\"jobs\":[\"b\"]}"), STATUS_OK);
    sim_pass(sim, AT(1), trouble);
    sim_run_for(sim, SECOND);
    assert_int_equal(b->skipped[REASON_PAUSED], 1);
}

/* --- messages --- */

enum { FAILED = 1 << EVENT_FAILED, RECOVERED = 1 << EVENT_RECOVERED, TOO_LONG = 1 << EVENT_RUNNING_TOO_LONG };

static void tell_of_many_at_once(struct sim *sim, enum sim_trouble trouble)
{
    enum { JOBS = 50 };
    const struct sim_job *ops = sim_notifier(sim, "ops", FAILED | RECOVERED, false, 10 * SECOND),
                         *all = sim_notifier(sim, "all", FAILED, true, 0);
    char name[16];
    for (int i = 0; i < JOBS; i++) {
        (void)snprintf(name, sizeof name, "job%d", i);
        (void)create(sim, name, "1-3 8 * * *", CONCURRENCY_FORBID, false);
    }
    sim->fail_attempts = 1; /* messages get through at the second attempt */
    sim_pass(sim, AT(1), trouble);
    sim_pass(sim, AT(1) + 10 * SECOND + 120, trouble);
    sim_run_for(sim, 10 * SECOND);
    struct sim_told told = sim_told(sim, ops);
    assert_int_equal(told.events, JOBS);
    assert_int_equal(told.runs, JOBS);
    assert_true(told.messages <= 2); /* a set clock can cut the wait short */
    sim_pass(sim, AT(2), trouble);
    sim->fail_attempts = 0;
    sim_pass(sim, AT(3), trouble);
    sim_run_for(sim, MINUTE);
    told = sim_told(sim, ops);
    assert_int_equal(told.events, 2 * JOBS); /* the second failure is none, the success is one */
    assert_int_equal(told.runs, 2 * JOBS);
    told = sim_told(sim, all);
    assert_int_equal(told.events, 2 * JOBS);
    assert_int_equal(told.runs, 2 * JOBS);
    assert_int_equal(sim_rows(sim, STATE_EVENTS), 0);
}

/* Nobody was to hear of the first failure, because of a pause: the next one is told, and only that. */
static void tell_after_a_pause(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *ops = sim_notifier(sim, "ops", FAILED, false, 0);
    (void)create(sim, "a", "1,5,7 8 * * *", CONCURRENCY_FORBID, false);
    sim->fail_attempts = 1;
    sim->duration_ms = MINUTE;
    sim_pass(sim, AT(1), TROUBLE_NONE);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{\"jobs\":[\"a\"]}"), STATUS_OK);
    sim_pass(sim, AT(3), trouble);
    assert_int_equal(sim_count(sim, NULL, TRIGGER_SCHEDULE, RUN_FAILED), 1);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", ""), STATUS_OK);
    assert_int_equal(sim_told(sim, ops).events, 0);
    sim_pass(sim, AT(6), trouble);
    sim_run_for(sim, 5 * MINUTE);
    assert_int_equal(sim_count(sim, NULL, TRIGGER_SCHEDULE, RUN_FAILED), 3);
    assert_int_equal(sim_told(sim, ops).events, 1);
}

/* A notifier hears of a job that has failed since before its time. */
static void tell_a_new_notifier(struct sim *sim, enum sim_trouble trouble)
{
    (void)create(sim, "a", "1-5 8 * * *", CONCURRENCY_FORBID, false);
    sim->fail_attempts = 1;
    sim_pass(sim, AT(2), trouble);
    const struct sim_job *ops = sim_notifier(sim, "ops", FAILED, false, 0);
    sim_pass(sim, AT(3), trouble);
    sim_run_for(sim, 5 * MINUTE);
    assert_int_equal(sim_count(sim, NULL, TRIGGER_SCHEDULE, RUN_FAILED), 5);
    assert_int_equal(sim_told(sim, ops).events, 1);
}

/* While nobody answers, messages are given up. Afterwards each failure is reported again. */
static void wait_for_a_deaf_receiver(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *ops = sim_notifier(sim, "ops", FAILED, true, 0);
    (void)create(sim, "a", "* 0-14,17-21 8 * * *", CONCURRENCY_FORBID, false);
    sim->fail_attempts = 100;
    sim->duration_ms = 100;
    sim_pass(sim, AT(10), trouble);
    sim->fail_attempts = 1;
    sim_run_for(sim, 6 * MINUTE);
    const uint32_t failed = sim_count(sim, NULL, TRIGGER_SCHEDULE, RUN_FAILED), told = sim_told(sim, ops).events;
    sim_run_for(sim, 7 * MINUTE);
    assert_int_equal(sim_count(sim, NULL, TRIGGER_SCHEDULE, RUN_FAILED) - failed, 5 * 60);
    assert_int_equal(sim_told(sim, ops).events - told, 5 * 60);
    assert_true(sim_count(sim, ops, -1, RUN_SKIPPED) == 0);
}

/* A run hangs since before a pause: that is told after it. */
static void tell_of_a_long_run_after_a_pause(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *late = sim_notifier(sim, "late", TOO_LONG, false, 0);
    struct job_spec spec = sim_spec("a", "1 8 * * *");
    spec.rules.warn_after_ms = MINUTE;
    sim->duration_ms = 10 * MINUTE;
    (void)sim_create(sim, &spec);
    sim_pass(sim, AT(1), TROUBLE_NONE);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{\"until\":\"2027-01-15T08:04:00Z\"}"), STATUS_OK);
    sim_pass(sim, AT(3), trouble);
    assert_int_equal(sim_told(sim, late).events, 0);
    sim_pass(sim, AT(4) + 10 * SECOND, trouble);
    assert_int_equal(sim_told(sim, late).events, 1);
    sim_run_for(sim, 10 * MINUTE);
    assert_int_equal(sim_told(sim, late).events, 1);
}

/* The job gets its first rule while a run is open. */
static void tell_of_a_run_that_is_older_than_the_rule(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *late = sim_notifier(sim, "late", TOO_LONG, false, 0);
    struct job_spec spec = sim_spec("a", "1 8 * * *");
    sim->duration_ms = 10 * MINUTE;
    struct sim_job *job = sim_create(sim, &spec);
    sim_pass(sim, AT(2), TROUBLE_NONE);
    spec.rules.warn_after_ms = 2 * MINUTE;
    assert_int_equal(sim_edit(sim, job, &spec, false), STATUS_OK);
    assert_int_equal(sim_told(sim, late).events, 0);
    sim_pass(sim, AT(3) + 10 * SECOND, trouble);
    assert_int_equal(sim_told(sim, late).events, 1);
}

static void tell_of_silence_and_long_runs(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *ops = sim_notifier(sim, "ops", 1 << EVENT_SILENT, false, 0),
                         *late = sim_notifier(sim, "late", TOO_LONG, false, 0);
    struct job_spec spec = sim_spec("a", "40 8 * * *");
    spec.rules.max_silence_ms = 20 * MINUTE;
    spec.rules.warn_after_ms = MINUTE;
    sim->duration_ms = 5 * MINUTE;
    int64_t created_ms = sim_now(sim);
    (void)sim_create(sim, &spec);
    (void)snprintf(spec.name, sizeof spec.name, "b");
    (void)sim_create(sim, &spec);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p",
                             "{\"jobs\":[\"b\"],\"from\":\"2027-01-15T08:10:00Z\",\"until\":\"2027-01-15T08:20:00Z\"}"),
                     STATUS_OK);
    sim_pass(sim, created_ms + 20 * MINUTE, trouble);
    sim_run_for(sim, 6 * SECOND);
    assert_int_equal(sim_told(sim, ops).events, 1);
    sim_pass(sim, created_ms + 30 * MINUTE, trouble); /* ten minutes of it were paused */
    sim_run_for(sim, 6 * SECOND);
    assert_int_equal(sim_told(sim, ops).events, 2);
    sim_pass(sim, AT(40), trouble);
    assert_int_equal(sim_told(sim, late).events, 0);
    sim_pass(sim, AT(41), trouble);
    sim_run_for(sim, 6 * SECOND);
    assert_int_equal(sim_told(sim, late).events, 2);
    sim_run_for(sim, 10 * MINUTE); /* both succeed; then it is silent again */
    assert_int_equal(sim_told(sim, ops).events, 2);
    sim_run_for(sim, 20 * MINUTE);
    assert_int_equal(sim_told(sim, ops).events, 4);
    assert_int_equal(sim_told(sim, late).events, 2);
}

/* --- pings --- */

static void wait_for_pings(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "10,20,30 8 * * *");
    spec.rules.ping_grace_ms = 5 * MINUTE;
    spec.timeout_ms = 7 * MINUTE;
    const struct sim_job *job = sim_create(sim, &spec);
    sim_pass(sim, AT(10), trouble);
    assert_int_equal(sim_nth(sim, job, -1, 0)->status, RUN_PENDING);
    assert_int_equal(sim_nth(sim, job, -1, 0)->reason, REASON_PING);
    sim_pass(sim, AT(15), trouble);
    sim_run_for(sim, 6 * SECOND);
    assert_int_equal(sim_nth(sim, job, -1, 0)->status, RUN_FAILED);
    assert_int_equal(sim_nth(sim, job, -1, 0)->reason, REASON_NO_PING);
    sim_pass(sim, AT(20), trouble);
    sim_ping(sim, job, PING_SUCCESS);
    assert_int_equal(sim_nth(sim, job, -1, 1)->status, RUN_SUCCESS);
    sim_pass(sim, AT(30), trouble);
    sim_ping(sim, job, PING_START);
    int64_t started_ms = sim_now(sim);
    sim_run_for(sim, 6 * MINUTE);
    assert_int_equal(sim_nth(sim, job, -1, 2)->status, RUN_PENDING);
    sim_pass(sim, started_ms + 7 * MINUTE, trouble);
    sim_run_for(sim, 6 * SECOND);
    assert_int_equal(sim_nth(sim, job, -1, 2)->status, RUN_TIMEOUT);
}

/* --- backfills --- */

/* Due times that are due meanwhile wait for the runs of the backfill. */
static void fill_one_by_one(struct sim *sim, enum sim_trouble trouble)
{
    const struct sim_job *job = create(sim, "a", "*/5 * * * *", CONCURRENCY_FORBID, false);
    sim->duration_ms = 2 * MINUTE;
    (void)sim_backfill(sim, job, AT(-25), AT(-1), 1, 5);
    sim_pass(sim, AT(5), trouble);
    sim_pass(sim, AT(10), trouble);
    sim_run_for(sim, 20 * MINUTE);
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, RUN_SUCCESS), 5);
    for (uint32_t i = 0; i < 5; i++)
        assert_true(sim_nth(sim, job, TRIGGER_BACKFILL, i)->scheduled_ms == AT(-25 + 5 * (int)i));
    assert_int_equal(sim_count(sim, job, -1, RUN_SKIPPED), 0);
    assert_int_equal(sim_rows(sim, STATE_BACKFILLS), 0);
}

/* Two at a time, not in a pause; an edit of the schedule leaves it its due times. */
static void fill_two_at_a_time(struct sim *sim, enum sim_trouble trouble)
{
    struct job_spec spec = sim_spec("a", "0 * * * *");
    spec.concurrency = CONCURRENCY_ALLOW;
    struct sim_job *job = sim_create(sim, &spec);
    sim->duration_ms = MINUTE;
    (void)sim_backfill(sim, job, AT(-60 * 20), AT(-1), 2, 20);
    sim_pass(sim, AT(1), trouble);
    assert_true(sim_count(sim, job, TRIGGER_BACKFILL, RUN_PENDING) <= 2);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{}"), STATUS_OK);
    sim_run_for(sim, 5 * MINUTE);
    uint32_t before = sim_count(sim, job, TRIGGER_BACKFILL, -1);
    assert_true(before >= 2 && before <= 4);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", ""), STATUS_OK);
    sim_pass(sim, AT(8), trouble);
    assert_true(sim_count(sim, job, TRIGGER_BACKFILL, -1) > before);
    spec.schedules[0] = "30 * * * *";
    assert_int_equal(sim_edit(sim, job, &spec, true), STATUS_OK);
    sim_run_for(sim, 15 * MINUTE);
    assert_int_equal(sim_count(sim, job, TRIGGER_BACKFILL, RUN_SUCCESS), 20);
    assert_int_equal(sim_rows(sim, STATE_BACKFILLS), 0);
}

#define EACH(name, scenario)                                                                                           \
    static void name(void **state)                                                                                     \
    {                                                                                                                  \
        (void)state;                                                                                                   \
        sim_each(scenario);                                                                                            \
    }
EACH(test_queues, queue_one_or_all)
EACH(test_queue_and_window, leave_the_queue_in_time)
EACH(test_new_queue_and_window, leave_a_new_queue_in_time)
EACH(test_locks, take_turns)
EACH(test_locks_and_queues, take_turns_with_a_queue)
EACH(test_locks_and_window, give_up_a_lock_in_time)
EACH(test_locks_of_a_lost_node, free_locks_of_a_lost_node)
EACH(test_dependencies, follow_parents)
EACH(test_dependencies_and_pauses, skip_dependents_in_a_pause)
EACH(test_messages, tell_of_many_at_once)
EACH(test_messages_after_a_pause, tell_after_a_pause)
EACH(test_new_notifier, tell_a_new_notifier)
EACH(test_deaf_receiver, wait_for_a_deaf_receiver)
EACH(test_long_run_and_pause, tell_of_a_long_run_after_a_pause)
EACH(test_long_run_and_new_rule, tell_of_a_run_that_is_older_than_the_rule)
EACH(test_silence_and_long_runs, tell_of_silence_and_long_runs)
EACH(test_pings, wait_for_pings)
EACH(test_backfill, fill_one_by_one)
EACH(test_backfill_in_parallel, fill_two_at_a_time)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_queues),
        cmocka_unit_test(test_queue_and_window),
        cmocka_unit_test(test_new_queue_and_window),
        cmocka_unit_test(test_locks),
        cmocka_unit_test(test_locks_and_queues),
        cmocka_unit_test(test_locks_and_window),
        cmocka_unit_test(test_locks_of_a_lost_node),
        cmocka_unit_test(test_dependencies),
        cmocka_unit_test(test_dependencies_and_pauses),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_messages_after_a_pause),
        cmocka_unit_test(test_new_notifier),
        cmocka_unit_test(test_deaf_receiver),
        cmocka_unit_test(test_long_run_and_pause),
        cmocka_unit_test(test_long_run_and_new_rule),
        cmocka_unit_test(test_silence_and_long_runs),
        cmocka_unit_test(test_pings),
        cmocka_unit_test(test_backfill),
        cmocka_unit_test(test_backfill_in_parallel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
