/* Fair turns: who gets a place when they are short, and the limits of teams. Runs take an hour unless a test says
 * otherwise. The team of a job is the beginning of its name. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "state/scheduler/scheduler_internal.h"

static struct buffer command_buffer(void)
{
    struct buffer command;
    buffer_init(&command, ENTRY_SIZE_MAX);
    return command;
}

static int setup(void **state)
{
    struct sim *sim = *state = sim_new(3);
    sim->duration_ms = HOUR;
    return 0;
}

static int teardown(void **state)
{
    sim_free(*state);
    return 0;
}

static void team(struct sim *sim, const char *name, const char *members)
{
    char document[256];
    (void)snprintf(document, sizeof document, "{\"name\":\"%s\",\"name_prefix\":\"%s-\"%s}", name, name, members);
    assert_int_equal(sim_put(sim, RESOURCE_TEAM, name, document), STATUS_OK);
    sim_run_for(sim, SECOND);
}

static struct job_spec parallel(const char *name, const char *schedule)
{
    struct job_spec spec = sim_spec(name, schedule);
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.max_concurrent = JOB_CONCURRENT_MAX;
    return spec;
}

static struct sim_job *fire(struct sim *sim, struct sim_job *job, uint32_t count)
{
    struct id id;
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(sim_trigger(sim, job, job->concurrency == CONCURRENCY_ALLOW, &id), STATUS_OK);
    sim_run_for(sim, SECOND);
    return job;
}

static struct sim_job *with_runs(struct sim *sim, const char *name, uint32_t count)
{
    const struct job_spec spec = parallel(name, "@manually");
    return fire(sim, sim_create(sim, &spec), count);
}

/* `job` NULL: of all jobs. */
static uint32_t under_way(const struct sim *sim, const struct sim_job *job)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        count += (job == NULL || run->serial == job->serial) && run->status == RUN_PENDING &&
                 (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
    }
    return count;
}

/* Lets all runs take their turn on one place. Returns the last letter of each one's job; they keep their order. */
static const char *order_of_all(struct sim *sim)
{
    static char order[64];
    const struct sim_run *newest[SIM_JOBS] = {NULL};
    sim->duration_ms = SECOND;
    sim_node_up(sim, "n1", 1, NULL);
    sim_run_for(sim, 2 * MINUTE);
    sim_assert_all_ended(sim);
    memset(order, 0, sizeof order);
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        const char *name = sim->jobs[run->serial - 1].name;
        uint32_t before = 0;
        for (uint32_t n = 0; n < sim->run_count; n++)
            before += sim->runs[n]->assigned_ms < run->assigned_ms;
        order[before] = name[strlen(name) - 1];
        assert_true(newest[run->serial] == NULL || newest[run->serial]->assigned_ms < run->assigned_ms);
        newest[run->serial] = run;
    }
    return order;
}

/* --- turns --- */

static void test_jobs_take_turns(void **state)
{
    struct sim *sim = *state;
    (void)with_runs(sim, "a", 4);
    (void)with_runs(sim, "b", 2);
    (void)with_runs(sim, "c", 1);
    assert_string_equal(order_of_all(sim), "abcabaa");
}

static void test_the_rush_of_a_team_does_not_delay_the_decision_for_another(void **state)
{
    struct sim *sim = *state;
    char name[16];
    team(sim, "t", "");
    team(sim, "u", "");
    sim_node_up(sim, "n1", 100, NULL);
    for (int i = 0; i < 60; i++) {
        (void)snprintf(name, sizeof name, i == 30 ? "u-%d" : "t-%d", i);
        const struct job_spec spec = sim_spec(name, "5 * * * *");
        (void)sim_create(sim, &spec);
    }
    sim_run_for(sim, 6 * MINUTE);
    assert_int_equal(sim->run_count, 60);
    assert_true(sim->runs[0]->serial == sim->jobs[30].serial || sim->runs[1]->serial == sim->jobs[30].serial);
}

static void test_teams_take_turns_whatever_their_jobs(void **state)
{
    struct sim *sim = *state;
    team(sim, "t", "");
    (void)with_runs(sim, "t-a", 2);
    (void)with_runs(sim, "t-b", 2);
    (void)with_runs(sim, "t-c", 2);
    (void)with_runs(sim, "x", 2);
    (void)with_runs(sim, "y", 1);
    assert_string_equal(order_of_all(sim), "axbycxabc");
}

static void test_a_job_with_a_queue_has_turns(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = sim_spec("q", "@manually");
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    (void)fire(sim, sim_create(sim, &spec), 3);
    (void)with_runs(sim, "a", 5);
    assert_string_equal(order_of_all(sim), "qaqaqaaa");
}

static void test_locks_do_not_go_before_other_teams(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = parallel("t-l", "@manually");
    spec.rules.locks = (struct bytes){"db", 3};
    team(sim, "t", "");
    (void)fire(sim, sim_create(sim, &spec), 4);
    (void)with_runs(sim, "x", 2);
    assert_string_equal(order_of_all(sim), "lxlxll");
}

/* --- the last quarter --- */

static void test_one_job_leaves_a_quarter(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 16, NULL);
    assert_int_equal(under_way(sim, with_runs(sim, "a", 20)), 12);
    assert_int_equal(under_way(sim, with_runs(sim, "b", 20)), 2);
    assert_int_equal(under_way(sim, with_runs(sim, "c", 1)), 1);
    assert_int_equal(under_way(sim, with_runs(sim, "d", 1)), 1);
    assert_int_equal(under_way(sim, with_runs(sim, "e", 1)), 0);
}

static void test_a_schedule_leaves_a_quarter(void **state)
{
    struct sim *sim = *state;
    const struct job_spec spec = parallel("a", "* * * * * *");
    sim_node_up(sim, "n1", PLACES_SHARED_MIN, NULL);
    (void)sim_create(sim, &spec);
    sim_run_for(sim, 20 * SECOND);
    assert_int_equal(under_way(sim, NULL), 6);
}

static void test_a_small_node_loses_nothing(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 1, NULL);
    sim_node_up(sim, "n2", 2, NULL);
    sim_node_up(sim, "n3", 4, NULL);
    sim_node_up(sim, "n4", PLACES_SHARED_MIN - 1, NULL);
    assert_int_equal(under_way(sim, with_runs(sim, "a", 20)), 14);
}

static void test_one_team_leaves_a_quarter(void **state)
{
    struct sim *sim = *state;
    team(sim, "t", "");
    sim_node_up(sim, "n1", 16, NULL);
    assert_int_equal(under_way(sim, with_runs(sim, "t-a", 20)), 9); /* of the team's 12 */
    for (char name[] = "t-b"; name[2] < 'h'; name[2]++)
        (void)with_runs(sim, name, 1);
    assert_int_equal(under_way(sim, NULL), 12);
    assert_int_equal(under_way(sim, with_runs(sim, "x", 20)), 2);
}

static void test_a_team_leaves_one_of_two(void **state)
{
    struct sim *sim = *state;
    team(sim, "t", "");
    sim_node_up(sim, "n1", 2, NULL);
    assert_int_equal(under_way(sim, with_runs(sim, "t-a", 3)), 1);
    assert_int_equal(under_way(sim, with_runs(sim, "x", 3)), 1);
}

static void test_notifiers_and_backups_need_no_place(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 1, NULL);
    struct sim_job *notifier = sim_notifier(sim, "ops", 1 << EVENT_FAILED, false, 0);
    assert_int_equal(under_way(sim, fire(sim, notifier, 1)), 1);
    assert_int_equal(under_way(sim, with_runs(sim, "a", 2)), 1);
    assert_int_equal(under_way(sim, fire(sim, notifier, INTERNAL_RUNS_MAX)), INTERNAL_RUNS_MAX);
    assert_int_equal(under_way(sim, with_runs(sim, BACKUP_JOB, 1)), 1);
}

static void test_a_run_that_waits_for_a_connection_takes_no_place(void **state)
{
    struct sim *sim = *state;
    struct buffer command = command_buffer();
    sim->nodes_silent = true;
    sim_node_up(sim, "n1", 1, NULL);
    struct sim_job *job = with_runs(sim, "a", 3);
    const struct sim_run *run = sim_nth(sim, job, -1, 0);
    sim_run_for(sim, MINUTE);
    report_encode(&(struct run_report){.execution = run->execution,
                                       .attempt = 1,
                                       .session = run->session,
                                       .kind = REPORT_WAITS,
                                       .reason = REASON_CONNECTION},
                  1, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
    sim_run_for(sim, SECOND);
    assert_int_equal(under_way(sim, job), 2);
    sim_rebuild(sim, false, false);
    sim_run_for(sim, SECOND);
    assert_int_equal(under_way(sim, job), 2);
}

static void report(struct sim *sim, const struct sim_run *run, enum report_kind kind, enum reason reason)
{
    struct buffer command = command_buffer();
    report_encode(
        &(struct run_report){
            .execution = run->execution, .attempt = 1, .session = run->session, .kind = kind, .reason = reason},
        1, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
    sim_run_for(sim, SECOND);
}

static void test_a_recalled_run_that_has_begun_goes_on(void **state)
{
    struct sim *sim = *state;
    sim->nodes_silent = true;
    sim_node_up(sim, "n1", 1, NULL);
    const struct sim_run *run = sim_nth(sim, with_runs(sim, "a", 1), -1, 0);
    const struct run *known = scheduler_find_run(sim->scheduler, &run->execution);
    report(sim, run, REPORT_WAITS, REASON_PAUSED);
    report(sim, run, REPORT_WAITS, REASON_CONNECTION); /* sent again */
    assert_int_equal(known->reason, REASON_PAUSED);
    report(sim, run, REPORT_STARTED, REASON_NONE);
    assert_true(known->phase == PHASE_RUNNING && known->reason == REASON_NONE && known->cancel == REASON_NONE);
}

static void test_further_runs_that_wait_for_a_connection_take_places(void **state)
{
    struct sim *sim = *state;
    static struct place places[RUN_DEFERRED_MAX + 1];
    sim_node_up(sim, "n1", 1, NULL);
    const struct job *job = scheduler_job(sim->scheduler, with_runs(sim, "a", 0)->serial);
    const struct place_request request = {.demand = job->demand, .serial = job->serial, .is_deferred = true};
    for (uint32_t i = 0; i <= RUN_DEFERRED_MAX; i++) {
        assert_int_equal(scheduler_waits_for(sim->scheduler, job->serial), REASON_NONE);
        places[i] = place_take(sim->scheduler, &request);
    }
    assert_int_equal(scheduler_waits_for(sim->scheduler, job->serial), REASON_CAPACITY);
    for (uint32_t i = 0; i <= RUN_DEFERRED_MAX; i++)
        place_free(sim->scheduler, &places[i]);
}

/* --- limits of teams --- */

static void test_max_running(void **state)
{
    struct sim *sim = *state;
    const struct job_spec renamed = parallel("b", "@manually");
    sim_node_up(sim, "n1", 100, NULL);
    sim_node_up(sim, "n2", 100, NULL);
    struct sim_job *a = with_runs(sim, "t-a", 2);
    team(sim, "t", ",\"max_running\":3");
    struct sim_job *b = with_runs(sim, "t-b", 5);
    assert_int_equal(under_way(sim, b), 1);
    assert_int_equal(sim_nth(sim, b, -1, 4)->reason, REASON_TEAM_LIMIT);
    assert_int_equal(scheduler_waits_for(sim->scheduler, a->serial), REASON_TEAM_LIMIT);
    sim_rebuild(sim, false, false);
    assert_int_equal(under_way(sim, fire(sim, a, 3)), 2);
    team(sim, "t", ",\"max_running\":4");
    assert_int_equal(under_way(sim, NULL), 4);
    assert_int_equal(sim_edit(sim, b, &renamed, false), STATUS_OK);
    sim_run_for(sim, SECOND);
    assert_int_equal(under_way(sim, b), 5);
    assert_int_equal(under_way(sim, a), 4);
    assert_int_equal(sim_put(sim, RESOURCE_TEAM, "t", ""), STATUS_OK);
    sim_run_for(sim, SECOND);
    assert_int_equal(under_way(sim, a), 5);
}

/* More jobs than one turn looks up, all due at once. */
static void test_max_running_of_a_crowd(void **state)
{
    struct sim *sim = *state;
    team(sim, "t", ",\"max_running\":5");
    sim_node_up(sim, "n1", 1000, NULL);
    for (uint32_t i = 0; i < TEAM_LOOKUPS_PER_TURN + 10; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t-%u", i);
        const struct job_spec spec = sim_spec(name, "1 * * * *");
        (void)sim_create(sim, &spec);
    }
    sim_run_for(sim, 2 * MINUTE);
    assert_int_equal(under_way(sim, NULL), 5);
    sim_rebuild(sim, false, false);
    team(sim, "t", ",\"max_running\":6");
    assert_int_equal(under_way(sim, NULL), 6);
}

static void test_node_tags(void **state)
{
    struct sim *sim = *state;
    struct job_spec on_leader = parallel("t-leader", "@manually"), on_all = parallel("t-all", "1 * * * *");
    on_leader.placement = PLACEMENT_LEADER;
    on_all.placement = PLACEMENT_ALL;
    sim_node_up_tagged(sim, "n1", 20, NULL, "zone=a");
    sim_node_up_tagged(sim, "n2", 20, NULL, "zone=b");
    struct sim_job *all = sim_create(sim, &on_all);
    team(sim, "t", ",\"node_tags\":{\"zone\":\"b\"}");
    struct sim_job *leader = fire(sim, sim_create(sim, &on_leader), 1);
    assert_int_equal(sim_nth(sim, leader, -1, 0)->reason, REASON_TEAM_NODES);
    sim_rebuild(sim, false, false);
    (void)with_runs(sim, "t-a", 4);
    sim_run_for(sim, 2 * MINUTE);
    assert_int_equal(under_way(sim, fire(sim, all, 1)), 2);
    assert_int_equal(under_way(sim, NULL), 6);
    for (uint32_t i = 0; i < sim->run_count; i++)
        assert_string_not_equal(sim->runs[i]->node, "n1");
    team(sim, "t", "");
    assert_string_equal(sim_nth(sim, leader, -1, 0)->node, "n1");
}

static void test_a_pinned_run_keeps_to_the_nodes_of_its_team(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = parallel("t-all", "@manually");
    spec.placement = PLACEMENT_ALL;
    sim_node_up_tagged(sim, "n1", 1, NULL, "zone=a");
    struct sim_job *job = fire(sim, sim_create(sim, &spec), 2);
    team(sim, "t", ",\"node_tags\":{\"zone\":\"b\"}");
    sim_run_for(sim, 2 * HOUR);
    assert_int_equal(sim_nth(sim, job, -1, 0)->status, RUN_SUCCESS);
    assert_int_equal(sim_nth(sim, job, -1, 1)->reason, REASON_TEAM_NODES);
    assert_int_equal(under_way(sim, job), 0);
}

/* --- why runs wait --- */

static void expect_counts(const struct sim *sim, uint64_t serial, uint32_t running, uint32_t waiting,
                          enum reason reason)
{
    struct run_counts counts = {.running = 0};
    scheduler_count_runs(sim->scheduler, serial, &counts);
    assert_int_equal(counts.running, running);
    assert_int_equal(counts.waiting, waiting);
    assert_int_equal(counts.reasons[reason], waiting);
}

static void test_runs_that_wait_are_counted_apart(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 4, NULL);
    const struct sim_job *a = with_runs(sim, "t-a", 7), *b = with_runs(sim, "t-b", 2);
    expect_counts(sim, a->serial, 4, 3, REASON_CAPACITY);
    expect_counts(sim, b->serial, 0, 2, REASON_CAPACITY);
    team(sim, "t", ",\"max_running\":2");
    expect_counts(sim, 0, 4, 5, REASON_TEAM_LIMIT);
    sim_rebuild(sim, false, false);
    expect_counts(sim, 0, 4, 5, REASON_TEAM_LIMIT);
    sim_run_for(sim, 5 * HOUR);
    expect_counts(sim, 0, 0, 0, REASON_TEAM_LIMIT);
    expect_counts(sim, a->serial, 0, 0, REASON_TEAM_LIMIT);
}

static void test_a_free_lock_is_not_the_reason(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = parallel("locked", "@manually");
    spec.rules.locks = (struct bytes){"disk", sizeof "disk"};
    struct sim_job *job = fire(sim, sim_create(sim, &spec), 2);
    expect_counts(sim, job->serial, 0, 2, REASON_NO_NODE);
    sim_node_up(sim, "n1", 1, NULL);
    sim_run_for(sim, SECOND);
    expect_counts(sim, job->serial, 1, 1, REASON_LOCK);
    sim_run_for(sim, 3 * HOUR);
    (void)with_runs(sim, "other", 1);
    expect_counts(sim, fire(sim, job, 1)->serial, 0, 1, REASON_CAPACITY);
}

static void test_a_refused_reason_is_proposed_again(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 4, NULL);
    const struct sim_job *job = with_runs(sim, "t-a", 5);
    sim->refuse = STATUS_OVERLOADED;
    team(sim, "t", ",\"max_running\":2");
    sim_run_for(sim, SECOND);
    assert_int_equal(sim_nth(sim, job, -1, 4)->reason, REASON_CAPACITY);

    sim->refuse = STATUS_OK;
    sim_run_for(sim, 2 * SECOND);
    assert_int_equal(sim_nth(sim, job, -1, 4)->reason, REASON_TEAM_LIMIT);
}

/* One turn in which the leader starts nothing. Returns the number of runs that a pause holds then. */
static uint32_t paused_after_a_turn(struct sim *sim)
{
    const struct scheduler_command *commands;
    const uint32_t count = scheduler_run(sim->scheduler, sim_now(sim), false, &commands);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(command_type_of(commands[i].command), COMMAND_AWAIT_NODE);
    return sim->scheduler->paused.count;
}

static void test_runs_follow_a_pause_in_slices(void **state)
{
    enum { JOBS = 50, RUNS = JOBS * (5 * PAUSE_SLICE_RUNS / 2 / JOBS) };
    struct sim *sim = *state;
    for (uint32_t i = 0; i < JOBS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "j%u", i);
        const struct job_spec spec = parallel(name, "* * * * *");
        (void)sim_create(sim, &spec);
    }
    sim_run_for(sim, RUNS / JOBS * MINUTE + SECOND);
    assert_int_equal(sim->scheduler->waiting_runs, RUNS);
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{}"), STATUS_OK);
    sim_node_up(sim, "n1", 4, NULL); /* it gets none of the runs that the pass has not reached */
    assert_in_range(paused_after_a_turn(sim), PAUSE_SLICE_RUNS, 2 * PAUSE_SLICE_RUNS);
    sim_run_for(sim, SECOND);
    assert_int_equal(sim->scheduler->paused.count, RUNS);
    sim_node_withdraw(sim, "n1");
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", ""), STATUS_OK);
    assert_int_equal(paused_after_a_turn(sim), RUNS - PAUSE_SLICE_RUNS);
    sim_run_for(sim, SECOND);
    assert_int_equal(sim->scheduler->waiting_runs, RUNS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_jobs_take_turns),
        TEST(test_the_rush_of_a_team_does_not_delay_the_decision_for_another),
        TEST(test_teams_take_turns_whatever_their_jobs),
        TEST(test_a_job_with_a_queue_has_turns),
        TEST(test_locks_do_not_go_before_other_teams),
        TEST(test_one_job_leaves_a_quarter),
        TEST(test_a_schedule_leaves_a_quarter),
        TEST(test_a_small_node_loses_nothing),
        TEST(test_one_team_leaves_a_quarter),
        TEST(test_a_team_leaves_one_of_two),
        TEST(test_notifiers_and_backups_need_no_place),
        TEST(test_a_run_that_waits_for_a_connection_takes_no_place),
        TEST(test_a_recalled_run_that_has_begun_goes_on),
        TEST(test_further_runs_that_wait_for_a_connection_take_places),
        TEST(test_max_running),
        TEST(test_max_running_of_a_crowd),
        TEST(test_node_tags),
        TEST(test_a_pinned_run_keeps_to_the_nodes_of_its_team),
        TEST(test_runs_that_wait_are_counted_apart),
        TEST(test_a_refused_reason_is_proposed_again),
        TEST(test_a_free_lock_is_not_the_reason),
        TEST(test_runs_follow_a_pause_in_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
