/* Runs that wait for a person: the decision, its timeout, and the overlap policy around them. */
#include <stdio.h>
#include <string.h>

#include "../fixture.h"
#include "state/runs/approval.h"

enum { OPERATOR = 2, HOUR_MS = 3600000 };

static struct job_spec asking(const char *name)
{
    struct job_spec spec = spec_named(name);
    spec.rules.approval_role = OPERATOR;
    return spec;
}

static enum status decide_as(struct fixture *f, const char *principal, const struct id *run, bool is_approved)
{
    struct command_origin origin = {.principal = ""};
    struct buffer command = command_buffer();
    (void)snprintf(origin.principal, sizeof origin.principal, "%s", principal);
    approve_encode(&(struct approve){*run, is_approved, "because", 0}, &command);
    command_sign(&command, &origin);
    return fixture_apply(f, &command).status;
}

static struct id ask(struct fixture *f, uint64_t serial)
{
    struct id run;
    f->now_ms += 60000;
    assert_int_equal(fire(f, serial, TRIGGER_SCHEDULE, NULL, &run).status, STATUS_OK);
    return run;
}

static enum run_phase phase_of(struct fixture *f, const struct id *run)
{
    return need_open_run(f, run).phase;
}

static void assert_approval(struct fixture *f, const struct id *run, const char *member, const char *expected)
{
    cJSON *json = text_of(f, run);
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItem(cJSON_GetObjectItem(json, "approval"), member));
    assert_string_equal(text != NULL ? text : "", expected);
    cJSON_Delete(json);
}

static void no_node_gets_it_before_the_decision(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = asking("a");
    struct id job, run;
    spec.retry.max_attempts = 2;
    (void)create_job(f, &spec, &job);
    assert_int_equal(trigger(f, &job, true, &node, &run).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &run).reason, REASON_APPROVAL);
    assert_int_equal(assign(f, &run, 0, &node).status, STATUS_STALE);
    assert_int_equal(decide_as(f, "ann", &run, true), STATUS_OK);
    assert_int_equal(decide_as(f, "bob", &run, false), STATUS_CONFLICT);
    assert_int_equal(assign(f, &run, 0, &node).status, STATUS_OK);
    assert_int_equal(finish(f, &run, RUN_FAILED).status, STATUS_OK);
    f->now_ms += HOUR_MS;
    assert_int_equal(assign(f, &run, 1, &node).status, STATUS_OK); /* a retry does not ask again */
    assert_int_equal(finish(f, &run, RUN_SUCCESS).status, STATUS_OK);
    assert_approval(f, &run, "by", "ann");
    assert_approval(f, &run, "comment", "because");
    assert_int_equal(decide_as(f, "bob", &run, false), STATUS_NOT_FOUND);
}

static void approved_runs_take_turns_under_each_policy(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    for (int policy = 0; policy < CONCURRENCY_COUNT; policy++) {
        struct job_spec spec = asking(concurrency_name((enum concurrency)policy));
        spec.concurrency = (enum concurrency)policy;
        spec.max_concurrent = 1;
        spec.catchup_window_ms = 1000;
        const uint64_t serial = create_job(f, &spec, NULL);
        const struct id undecided = ask(f, serial);
        struct id runs[3];
        for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++)
            runs[i] = ask(f, serial);
        f->now_ms += HOUR_MS;
        for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++) {
            assert_int_equal(decide_as(f, "ann", &runs[i], true), STATUS_OK);
            assert_int_equal(phase_of(f, &runs[i]), i == 0 ? PHASE_READY : PHASE_WAITING);
            assert_int_equal(close_run(f, &runs[i], REASON_CATCHUP_WINDOW).status, STATUS_STALE);
        }
        for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++) {
            assert_int_equal(assign(f, &runs[i], 0, &node).status, STATUS_OK);
            assert_int_equal(finish(f, &runs[i], RUN_SUCCESS).status, STATUS_OK);
        }
        assert_int_equal(phase_of(f, &undecided), PHASE_APPROVAL);
    }
}

static void an_edit_releases_no_run_and_the_run_overlaps_none(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = asking("a");
    struct id job;
    const uint64_t serial = create_job(f, &spec, &job);
    const struct id asked = ask(f, serial);
    spec.rules.approval_role = 0;
    assert_int_equal(put_job(f, &spec, &job, 1, false, NULL).status, STATUS_OK);
    const struct id plain = ask(f, serial);
    assert_int_equal(phase_of(f, &asked), PHASE_APPROVAL);
    assert_int_equal(phase_of(f, &plain), PHASE_READY);
    assert_int_equal(delete_job(f, &job, false, NULL).status, STATUS_OK);
    assert_ended(f, &asked, RUN_CANCELLED, "job_deleted");
    assert_approval(f, &asked, "state", "withdrawn");
}

static void no_ping_ends_a_run_in_the_place_of_a_person(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = asking("a");
    struct id job;
    const uint64_t serial = create_job(f, &spec, &job);
    const struct id run = ask(f, serial), first = ask(f, serial), queued = ask(f, serial);
    assert_int_equal(decide_as(f, "ann", &first, true), STATUS_OK);
    assert_int_equal(decide_as(f, "ann", &queued, true), STATUS_OK);
    spec.rules = (struct job_rules){.ping_grace_ms = HOUR_MS};
    assert_int_equal(put_job(f, &spec, &job, 1, false, NULL).status, STATUS_OK);
    assert_ended(f, &run, RUN_CANCELLED, "user");
    assert_ended(f, &queued, RUN_CANCELLED, "user");
}

static void the_timeout_is_exact_and_counts_as_missed(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = asking("a");
    struct health_row health;
    struct state_view view;
    spec.rules.approval_timeout_ms = HOUR_MS;
    const uint64_t serial = create_job(f, &spec, NULL);
    const struct id run = ask(f, serial);
    f->now_ms += HOUR_MS - 1;
    assert_int_equal(close_run(f, &run, REASON_APPROVAL_TIMEOUT).status, STATUS_STALE);
    f->now_ms++;
    assert_int_equal(decide_as(f, "ann", &run, true), STATUS_CONFLICT);
    assert_int_equal(close_run(f, &run, REASON_APPROVAL_TIMEOUT).status, STATUS_OK);
    assert_ended(f, &run, RUN_CANCELLED, "approval_timeout");
    assert_approval(f, &run, "state", "timed_out");
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_health(&view, serial, &health, &failure));
    state_view_end(&view);
    assert_int_equal(health.troubles, TROUBLE_MISSED);
}

static void others_only_bars_an_unknown_caller(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = asking("a");
    spec.rules.approval_others_only = 1;
    const struct id run = ask(f, create_job(f, &spec, NULL));
    assert_int_equal(decide_as(f, "", &run, true), STATUS_FORBIDDEN);
    assert_int_equal(decide_as(f, "", &run, false), STATUS_OK);
    assert_ended(f, &run, RUN_CANCELLED, "refused");
}

static void waiting_runs_have_a_limit(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = asking("a");
    static struct decided_due_time due_times[JOB_WAITING_MAX + 1];
    const uint64_t serial = create_job(f, &spec, NULL);
    struct decision decision = {
        .serial = serial, .job_version = 1, .due_time_count = ARRAY_COUNT(due_times), .due_times = due_times};
    decision.from_mark_ms = marks_of(f, serial).mark_ms;
    for (uint32_t i = 0; i < ARRAY_COUNT(due_times); i++)
        due_times[i] =
            (struct decided_due_time){.execution = fixture_id(f), .scheduled_ms = ++f->now_ms, .node = NODE_NONE};
    decision.to_mark_ms = f->now_ms;
    assert_int_equal(decide(f, &decision, NULL).status, STATUS_OK);
    assert_int_equal(marks_of(f, serial).asking, JOB_WAITING_MAX);
    assert_ended(f, &due_times[JOB_WAITING_MAX].execution, RUN_SKIPPED, "queue_full");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_node_gets_it_before_the_decision),
        TEST(approved_runs_take_turns_under_each_policy),
        TEST(an_edit_releases_no_run_and_the_run_overlaps_none),
        TEST(no_ping_ends_a_run_in_the_place_of_a_person),
        TEST(the_timeout_is_exact_and_counts_as_missed),
        TEST(others_only_bars_an_unknown_caller),
        TEST(waiting_runs_have_a_limit),
    };
    return RUN_ON_BACKENDS("approval", tests);
}
