/* What only a race or a long time shows of ping keys and of runs that retention keeps. */
#include "../fixture.h"

#include "state/retention/history.h"
#include "state/rows/members.h"

static struct job_spec ping_job(const char *name, const char *key)
{
    struct job_spec spec = spec_named(name);
    spec.rules.ping_grace_ms = 1000;
    spec.rules.ping_key = texts_one(key);
    return spec;
}

static enum status find(struct fixture *f, const char *key)
{
    struct state_view view;
    uint64_t serial;
    OK(state_view_begin(f->state, &view, &failure));
    enum status status = state_find_ping(&view, (struct bytes){key, 3}, &serial, &failure);
    state_view_end(&view);
    return status;
}

static void two_jobs_never_share_a_key(void **state)
{
    struct fixture *f = *state;
    struct job_spec first = ping_job("first", "old"), second = ping_job("second", "old");
    struct id id = fixture_id(f);
    (void)create_job(f, &first, NULL);
    assert_int_equal(put_job(f, &second, &id, 0, false, NULL).status, STATUS_CONFLICT);
}

static void an_edit_does_not_undo_a_renewal(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = ping_job("job", "old");
    struct buffer command = command_buffer();
    struct id id;
    ping_key_encode(&(struct ping_key){.serial = create_job(f, &spec, &id), .expected_version = 1, .key = "new"},
                    &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_int_equal(find(f, "old"), STATUS_NOT_FOUND);
    assert_int_equal(find(f, "new"), STATUS_OK);
}

static void the_chain_leads_past_deleted_runs_from_an_open_one(void **state)
{
    static const enum run_status ends[] = {RUN_FAILED, RUN_SUCCESS, RUN_SUCCESS, RUN_PENDING, RUN_SUCCESS};
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct placement_node node = node_up(f, "n1", 5);
    struct id job, runs[ARRAY_COUNT(ends)];
    spec.retry.max_attempts = 1;
    uint64_t serial = create_job(f, &spec, &job);
    for (uint32_t i = 0; i < ARRAY_COUNT(ends); i++) {
        assert_int_equal(trigger(f, &job, true, &node, &runs[i]).status, STATUS_OK);
        if (ends[i] != RUN_PENDING)
            assert_int_equal(finish(f, &runs[i], ends[i]).status, STATUS_OK);
    }
    struct buffer command = command_buffer();
    sweep_encode(&(struct sweep){.before_ms = INT64_MAX}, &command);
    sweep_add_kept(&command, 1);
    assert_int_equal(fixture_apply(f, &command).sweep_deleted, 2);
    assert_int_equal(marks_of(f, serial).executions, 2);
    assert_memory_equal(need_open_run(f, &runs[3]).previous.bytes, runs[0].bytes, sizeof runs[0].bytes);
}

static void the_search_for_the_newest_success_has_a_limit(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("job");
    struct placement_node node = node_up(f, "n1", 5);
    struct state_view view;
    struct id job, success, other;
    (void)create_job(f, &spec, &job);
    assert_int_equal(trigger(f, &job, false, &node, &success).status, STATUS_OK);
    assert_int_equal(finish(f, &success, RUN_SUCCESS).status, STATUS_OK);
    f->unchecked = true; /* the checks read all rows after each command */
    for (uint32_t newer = 1; newer <= HISTORY_SEARCH_MAX; newer++) {
        bool is_kept;
        assert_int_equal(trigger(f, &job, false, &node, &other).status, STATUS_OK);
        if (newer < HISTORY_SEARCH_MAX - 1)
            continue;
        OK(state_view_begin(f->state, &view, &failure));
        OK(history_keeps_output(&view, &success, &is_kept, &failure));
        state_view_end(&view);
        assert_int_equal(is_kept, newer < HISTORY_SEARCH_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(two_jobs_never_share_a_key, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(an_edit_does_not_undo_a_renewal, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(the_chain_leads_past_deleted_runs_from_an_open_one, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(the_search_for_the_newest_success_has_a_limit, fixture_setup, fixture_teardown),
    };
    return RUN_ON_BACKENDS("kept", tests);
}
