/* Attempts that outlive their node. The tests play the nodes themselves. */
#include "sim.h"

#include <string.h>

#include "lib/base/json.h"
#include "state/rows/members.h"

#define TIMEOUT HOUR
#define GIVE_UP (5 * MINUTE)

static const struct bytes handle = {"batch/report/uid", 16};

static struct buffer new_command(void)
{
    struct buffer command;
    buffer_init(&command, ENTRY_SIZE_MAX);
    return command;
}

static struct sim *new_world(uint64_t seed)
{
    struct sim *sim = sim_new(seed);
    sim->nodes_silent = sim->nodes_detach = true;
    sim_node_up(sim, "n1", 10, NULL);
    return sim;
}

static int setup(void **state)
{
    *state = new_world(37);
    return 0;
}

static int teardown(void **state)
{
    sim_check_state(*state);
    sim_free(*state);
    return 0;
}

static struct job_spec job_spec(const char *name)
{
    struct job_spec spec = sim_spec(name, "@manually");
    spec.on_node_loss = NODE_LOSS_FAIL;
    spec.timeout_ms = TIMEOUT;
    spec.rules.locks = texts_one("db");
    return spec;
}

/* Without the members that a row borrows, except for their sizes. */
static struct open_run row_of(struct sim *sim, const struct sim_run *run)
{
    struct state_view view;
    struct open_run row;
    OK(state_view_begin(sim->state, &view, &failure));
    OK(state_get_open(&view, &run->execution, &row, &failure));
    state_view_end(&view);
    return row;
}

static bool shows(struct sim *sim, const struct sim_run *run, const char *text)
{
    struct state_view view;
    struct open_run open;
    struct execution_row ended;
    struct buffer json = new_command();
    OK(state_view_begin(sim->state, &view, &failure));
    if (state_get_open(&view, &run->execution, &open, &failure) == STATUS_OK) {
        open_run_json(&open, 0, &json);
    } else {
        OK(state_get_execution(&view, &run->execution, &ended, &failure));
        buffer_append(&json, ended.json.data, ended.json.size);
    }
    state_view_end(&view);
    const bool is_there = strstr(json.data, text) != NULL;
    buffer_deinit(&json);
    return is_there;
}

/* As the node that has the run would make it. */
static struct run_report report_of(struct sim *sim, const struct sim_run *run, enum report_kind kind)
{
    return (struct run_report){.execution = run->execution,
                               .attempt = run->attempt,
                               .session = run->session,
                               .attachment = (uint32_t)row_of(sim, run).extras.attachment.number,
                               .kind = kind,
                               .started_ms = sim_now(sim),
                               .duration_ms = kind == REPORT_HANDLE ? TIMEOUT : 1,
                               .outcome = kind == REPORT_FINISHED ? RUN_SUCCESS : RUN_PENDING,
                               .reason = kind == REPORT_DETACHED ? REASON_SHUTDOWN : REASON_NONE,
                               .exit_code = -1,
                               .handle = kind == REPORT_HANDLE ? handle : (struct bytes){NULL, 0}};
}

static enum status send(struct sim *sim, struct run_report report)
{
    struct buffer command = new_command();
    report_encode(&report, 1, &command);
    return sim_user(sim, &command).status;
}

static void tell(struct sim *sim, const struct sim_run *run, enum report_kind kind)
{
    assert_int_equal(send(sim, report_of(sim, run, kind)), STATUS_OK);
}

static struct sim_run *trigger(struct sim *sim, struct sim_job *job)
{
    struct id id;
    assert_int_equal(sim_trigger(sim, job, false, &id), STATUS_OK);
    sim_run_for(sim, SECOND);
    return sim_find(sim, &id);
}

static struct sim_run *assigned(struct sim *sim, const char *name)
{
    const struct job_spec spec = job_spec(name);
    return trigger(sim, sim_create(sim, &spec));
}

static struct sim_run *running(struct sim *sim)
{
    struct sim_run *run = assigned(sim, "report");
    tell(sim, run, REPORT_HANDLE);
    return run;
}

/* No node is left. */
static struct sim_run *abandoned(struct sim *sim)
{
    struct sim_run *run = running(sim);
    sim_node_withdraw(sim, "n1");
    tell(sim, run, REPORT_DETACHED);
    return run;
}

static struct run_counts counts_of(const struct sim *sim)
{
    struct run_counts counts = {.running = 0};
    scheduler_count_runs(sim->scheduler, 0, &counts);
    return counts;
}

static void test_a_takeover_keeps_attempt_locks_and_start(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = running(sim), *other = assigned(sim, "other");
    const struct open_run before = row_of(sim, run);
    sim_node_up(sim, "n2", 1, NULL);
    for (int i = 0; i < 2 * TAKEOVERS_MAX; i++) {
        const bool was_on_n1 = strcmp(run->node, "n1") == 0;
        sim_node_up(sim, was_on_n1 ? "n1" : "n2", 1, NULL); /* a crash */
        sim_run_for(sim, SECOND);
        assert_string_equal(run->node, was_on_n1 ? "n2" : "n1");
        assert_true(shows(sim, run, "\"status\":\"running\",\"reason\":\"detached\""));
        tell(sim, run, REPORT_STARTED);
        assert_false(shows(sim, run, "detached"));
    }
    const struct open_run after = row_of(sim, run);
    assert_true(after.attempt == 1 && after.takeovers == 0 && after.history_count == 0);
    assert_true(after.attempt_started_ms == before.attempt_started_ms &&
                after.extras.attachment.handle.size == handle.size);
    assert_true(after.extras.fencing_number == before.extras.fencing_number && before.extras.fencing_number != 0);
    assert_int_equal(other->attempt, 0);
    tell(sim, run, REPORT_FINISHED);
    assert_true(run->status == RUN_SUCCESS && shows(sim, run, "\"duration_ms\":7000"));
    sim_run_for(sim, SECOND);
    assert_int_equal(other->attempt, 1);
}

static void test_nothing_but_a_node_is_needed_to_attach(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = abandoned(sim);
    assert_int_equal(sim_enable(sim, &sim->jobs[0], false), STATUS_OK);
    assert_int_equal(sim_cancel(sim, &run->execution), STATUS_OK);
    assert_int_equal(sim_delete(sim, &sim->jobs[0]), STATUS_OK);
    sim_run_for(sim, MINUTE);
    assert_true(run->status == RUN_PENDING && run->session == 0 && counts_of(sim).detached == 1);
    assert_false(scheduler_node_is_busy(sim->scheduler, "n1"));
    sim_node_up(sim, "n2", 1, NULL);
    sim_run_for(sim, SECOND);
    assert_string_equal(run->node, "n2");
    struct run_report end = report_of(sim, run, REPORT_FINISHED);
    end.outcome = RUN_CANCELLED;
    assert_int_equal(send(sim, end), STATUS_OK);
    assert_true(run->status == RUN_CANCELLED && run->reason == REASON_USER && counts_of(sim).detached == 0);
}

static void test_a_repeated_report_does_not_undo_an_attach(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = running(sim);
    const struct run_report detached = report_of(sim, run, REPORT_DETACHED);
    assert_int_equal(send(sim, detached), STATUS_OK);
    assert_int_equal(send(sim, report_of(sim, run, REPORT_FINISHED)), STATUS_STALE); /* session 0 */
    sim_run_for(sim, SECOND);
    assert_true(run->session == detached.session);
    assert_int_equal(send(sim, detached), STATUS_STALE);
}

static void test_nodes_that_cannot_attach_take_turns(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = abandoned(sim);
    uint32_t tries[SIM_NODES] = {0};
    sim_node_up(sim, "n2", 10, NULL);
    sim_node_up(sim, "n3", 10, NULL);
    sim_node_up(sim, "n4", 10, NULL);
    const int64_t began_ms = sim_now(sim);
    while (run->status == RUN_PENDING && sim_now(sim) < began_ms + 2 * TIMEOUT) {
        struct run_report refusal = report_of(sim, run, REPORT_DETACHED);
        refusal.error = (struct bytes){"namespace not allowed", 21};
        tries[run->node[1] - '1'] += send(sim, refusal) == STATUS_OK;
        sim_run_for(sim, SECOND);
    }
    assert_int_equal(tries[0], 0);
    for (int i = 1; i < SIM_NODES; i++)
        assert_in_range(tries[i], 38, 46);
    assert_true(run->status == RUN_LOST && run->reason == REASON_NOT_ATTACHED);
    assert_true(shows(sim, run, "\"error\":\"namespace not allowed\""));
}

static void test_the_leader_gives_up_after_the_timeout(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = abandoned(sim), *other = assigned(sim, "other");
    sim_run_for(sim, TIMEOUT - MINUTE);
    assert_int_equal(run->status, RUN_PENDING);
    sim_sleep(sim, DAY);
    sim_rebuild(sim, false, false);
    sim_run_for(sim, GIVE_UP - SECOND);
    assert_int_equal(run->status, RUN_PENDING);
    sim_run_for(sim, 2 * SECOND);
    assert_true(run->status == RUN_LOST && run->reason == REASON_NOT_ATTACHED);
    sim_node_up(sim, "n1", 1, NULL);
    sim_run_for(sim, SECOND);
    assert_int_equal(other->attempt, 1);
}

static void test_a_cancel_that_no_node_carries_out_is_lost(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = abandoned(sim);
    assert_int_equal(sim_cancel(sim, &run->execution), STATUS_OK);
    sim_run_for(sim, GIVE_UP + SECOND);
    assert_true(run->status == RUN_LOST && run->reason == REASON_NOT_ATTACHED);
}

static void test_without_a_handle_the_attempt_starts_again(void **state)
{
    struct sim *sim = *state;
    struct sim_run *run = assigned(sim, "report");
    for (int i = 0; i <= TAKEOVERS_MAX; i++) {
        assert_true(run->status == RUN_PENDING && run->phase == PHASE_ASSIGNED && run->attempt == 1);
        assert_true(run->session == sim->nodes[0].session);
        if (i % 2 == 0)
            tell(sim, run, REPORT_STARTED);
        sim_node_up(sim, "n1", 10, NULL);
        sim_run_for(sim, SECOND);
    }
    assert_int_equal(run->status, RUN_LOST);

    run = assigned(sim, "cancelled");
    sim_node_withdraw(sim, "n1");
    tell(sim, run, REPORT_DETACHED);
    assert_int_equal(sim_cancel(sim, &run->execution), STATUS_OK);
    sim_run_for(sim, SECOND);
    assert_int_equal(run->status, RUN_CANCELLED);
}

static void test_other_executors_lose_their_attempts(void **state)
{
    struct sim *sim = *state;
    sim->nodes_detach = false;
    struct sim_run *run = assigned(sim, "report");
    sim_node_up(sim, "n1", 10, NULL);
    sim_run_for(sim, SECOND);
    assert_int_equal(run->status, RUN_LOST);
}

static void test_a_run_on_each_node_waits_for_its_own(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = job_spec("everywhere");
    spec.placement = PLACEMENT_ALL;
    struct sim_run *run = trigger(sim, sim_create(sim, &spec));
    tell(sim, run, REPORT_HANDLE);
    sim_node_up(sim, "n2", 10, NULL);
    sim_node_withdraw(sim, "n1");
    tell(sim, run, REPORT_DETACHED);
    sim_run_for(sim, MINUTE);
    assert_true(run->status == RUN_PENDING && run->session == 0);
    sim_node_up(sim, "n1", 10, NULL);
    sim_run_for(sim, SECOND);
    assert_true(run->session == sim->nodes[0].session);
}

static void test_missing_work_is_not_done_again(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = job_spec("report");
    spec.on_node_loss = NODE_LOSS_RETRY;
    spec.retry.max_attempts = 3;
    const struct sim_job *notifier = sim_notifier(sim, "notifier:ops", 1 << EVENT_FAILED, false, 0);
    struct sim_run *run = trigger(sim, sim_create(sim, &spec));
    tell(sim, run, REPORT_HANDLE);
    struct run_report end = report_of(sim, run, REPORT_FINISHED);
    end.outcome = RUN_LOST;
    end.cause = (struct bytes){"job_missing", 11};
    assert_int_equal(send(sim, end), STATUS_OK);
    assert_int_equal(run->status, RUN_LOST);
    sim_run_for(sim, MINUTE);
    assert_true(shows(sim, sim_nth(sim, notifier, -1, 0), "\"cause\":\"job_missing\""));
}

static void test_each_attempt_has_its_own_handle_and_cause(void **state)
{
    struct sim *sim = *state;
    struct job_spec spec = job_spec("report");
    spec.retry.max_attempts = 5;
    struct sim_run *run = trigger(sim, sim_create(sim, &spec));
    char longest[RUN_CAUSE_MAX + 1];
    memset(longest, 'x', sizeof longest);
    const struct bytes causes[] = {{"evicted", 7}, {longest, RUN_CAUSE_MAX}, {longest, RUN_CAUSE_MAX + 1}, {"No!", 3}};
    for (uint32_t i = 0; i < 4; i++) {
        tell(sim, run, REPORT_HANDLE);
        struct run_report end = report_of(sim, run, REPORT_FINISHED);
        end.outcome = RUN_FAILED;
        end.cause = causes[i];
        end.is_output_lost = i == 0;
        assert_int_equal(send(sim, end), STATUS_OK);
        sim_run_for(sim, MINUTE);
        const struct open_run row = row_of(sim, run);
        assert_true(row.attempt == i + 2 && row.extras.attachment.handle.size == 0);
        assert_int_equal(strlen(row.history[i].cause), i < 2 ? causes[i].size : 0);
    }
    tell(sim, run, REPORT_FINISHED);
    assert_true(shows(sim, run, "\"cause\":\"evicted\",\"output_lost\":true"));
}

static void test_limits_of_handle_and_sentence(void **state)
{
    static char text[RUN_HANDLE_MAX + 1];
    struct sim *sim = *state;
    struct sim_run *run = assigned(sim, "report");
    struct run_report report = report_of(sim, run, REPORT_HANDLE);
    memset(text, 'x', sizeof text);
    report.handle = (struct bytes){text, RUN_HANDLE_MAX + 1};
    assert_int_equal(send(sim, report), STATUS_STALE);
    report.handle.size = RUN_HANDLE_MAX;
    assert_int_equal(send(sim, report), STATUS_OK);
    assert_int_equal(row_of(sim, run).extras.attachment.handle.size, RUN_HANDLE_MAX);
    report = report_of(sim, run, REPORT_WAITING_FOR);
    for (size_t size = RUN_WAITING_FOR_MAX; size <= RUN_WAITING_FOR_MAX + 1; size++) {
        report.error = (struct bytes){text, size};
        assert_int_equal(send(sim, report), STATUS_OK);
        assert_int_equal(row_of(sim, run).extras.attachment.waiting_for.size, RUN_WAITING_FOR_MAX + 1);
    }
    assert_true(shows(sim, run, "\"waiting_for\":\"xxx") && counts_of(sim).held_up == 1);
    tell(sim, run, REPORT_WAITING_FOR);
    assert_true(!shows(sim, run, "waiting_for") && counts_of(sim).held_up == 0);
}

static void disturb(struct sim *sim, struct sim_run *run)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    const uint64_t choice = random_below(&sim->random, 5);
    if (choice == 0)
        sim_node_up(sim, names[random_below(&sim->random, 3)], 1, NULL);
    else if (choice == 1)
        sim_rebuild(sim, true, false);
    else if (choice < 4) /* void while no node has the run */
        (void)send(sim, report_of(sim, run, choice == 2 ? REPORT_DETACHED : REPORT_STARTED));
    sim_run_for(sim, (int64_t)random_below(&sim->random, 2 * SECOND));
}

static void test_any_order_of_faults_leaves_one_attempt(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct sim *sim = new_world(seed);
        struct sim_run *run = running(sim), *other = assigned(sim, "other");
        sim->delay_ms = 500;
        sim->random_delay = true;
        sim->lost_percent = 20;
        for (int step = 0; step < 100; step++)
            disturb(sim, run);
        sim_run_for(sim, MINUTE);
        assert_true(run->attempt == 1 && other->attempt == 0);
        tell(sim, run, REPORT_FINISHED);
        assert_int_equal(run->status, RUN_SUCCESS);
        sim_check_settled(sim);
        sim_check_state(sim);
        sim_free(sim);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_takeover_keeps_attempt_locks_and_start),
        TEST(test_nothing_but_a_node_is_needed_to_attach),
        TEST(test_a_repeated_report_does_not_undo_an_attach),
        TEST(test_nodes_that_cannot_attach_take_turns),
        TEST(test_the_leader_gives_up_after_the_timeout),
        TEST(test_a_cancel_that_no_node_carries_out_is_lost),
        TEST(test_without_a_handle_the_attempt_starts_again),
        TEST(test_other_executors_lose_their_attempts),
        TEST(test_a_run_on_each_node_waits_for_its_own),
        TEST(test_missing_work_is_not_done_again),
        TEST(test_each_attempt_has_its_own_handle_and_cause),
        TEST(test_limits_of_handle_and_sentence),
        cmocka_unit_test(test_any_order_of_faults_leaves_one_attempt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
