/* A running command outlasts the silence of its node, and its late result counts (state/runs/leases.h). */
#include "fleet.h"

#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "state/health/rows.h"
#include "state/notices/notices.h"
#include "state/rows/members.h"
#include "state/runs/leases.h"

enum { LEASE = 30 * SECOND, WAIT = 5 * MINUTE, FIRST_SESSION = 100, STEP = 3 * SECOND };

static struct world *w;
static struct id id;

/* "home" is the only node with the shell executor, and never sends a heartbeat. */
static void announce(uint64_t session, uint32_t capacity, bool names_attempt)
{
    struct buffer command = command_buffer(), found = command_buffer();
    node_up_encode(&(struct node_row){.name = "home",
                                      .session = session,
                                      .capacity = capacity,
                                      .lease_ms = LEASE,
                                      .executor_count = 1,
                                      .executors = {"shell"},
                                      .tag_count = 1,
                                      .tags = {"disk=big"}},
                   &command);
    buffer_append(&found, id.bytes, sizeof id.bytes);
    put_u32(&found, 1);
    if (names_attempt)
        command_add_field(&command, COMMAND_FIELD_FOUND, buffer_bytes(&found));
    buffer_deinit(&found);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 0);
}

static void tell(enum report_kind kind, enum run_status outcome, uint64_t session)
{
    struct buffer command = command_buffer();
    const struct run_report item = {.execution = id,
                                    .attempt = 1,
                                    .session = session,
                                    .kind = kind,
                                    .outcome = outcome,
                                    .reason = outcome == RUN_CANCELLED ? REASON_NODE_LOSS : REASON_NONE,
                                    .started_ms = w->f->now_ms};
    report_encode(&item, 1, &command);
    (void)world_apply(w, &command);
    world_pass(w, 0);
}

static void pass(int64_t ms)
{
    const char *lost[COMMAND_NODES_MAX];
    for (; ms > 0; ms -= STEP) {
        (void)scheduler_watch_leases(w->scheduler, w->f->now_ms, lost);
        world_pass(w, STEP);
    }
}

static struct job_spec manual_job(void)
{
    struct job_spec spec = spec_named("dump");
    spec.schedules[0] = "@manually";
    return spec;
}

static struct job_spec patient_job(void)
{
    struct job_spec spec = manual_job();
    spec.rules.failover_after = (struct failover_after){1, WAIT};
    return spec;
}

static void begin(struct job_spec spec)
{
    id = world_trigger(w, world_create(w, spec), NULL);
    tell(REPORT_STARTED, RUN_FAILED, FIRST_SESSION);
}

static bool is_awaited(void)
{
    struct open_run run;
    return get_open(w->f, &id, &run) && run.phase == PHASE_RUNNING;
}

static void expect_write_off_after(int64_t ms)
{
    pass(ms);
    assert_true(is_awaited());
    pass(3 * STEP);
    assert_false(is_awaited());
}

static bool has_notice(enum notice_kind kind)
{
    struct state_view view;
    struct notice notice;
    OK(state_view_begin(w->f->state, &view, &failure));
    const enum status status = row_get(&view, KEY(&notices_table, (uint64_t)1, (uint32_t)kind), &notice, &failure);
    state_view_end(&view);
    return status == STATUS_OK;
}

static int64_t troubles(void)
{
    struct state_view view;
    struct health_row health = {.troubles = 0};
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(or_absent(state_get_health(&view, 1, &health, &failure)));
    state_view_end(&view);
    return health.troubles;
}

static void lose_lock_holder(void)
{
    struct job_spec spec = patient_job();
    spec.rules.locks = texts_one("disk");
    begin(spec);
    expect_write_off_after(LEASE + LEASE / 10);
}

/* --- the time --- */

static void a_new_leader_counts_from_the_start(void **state)
{
    (void)state;
    begin(patient_job());
    pass(4 * MINUTE);
    world_elect(w);
    expect_write_off_after(WAIT + WAIT / 10);
}

static void cancellation_and_removal_shorten_nothing(void **state)
{
    (void)state;
    begin(patient_job());
    world_cancel(w, &id);
    (void)scheduler_node_hold(w->scheduler, "home", true);
    expect_write_off_after(WAIT + WAIT / 10);
}

static void a_new_machine_with_the_name_shortens_nothing(void **state)
{
    (void)state;
    begin(patient_job());
    announce(UINT64_C(7) << SESSION_RANDOM_BITS, 4, false);
    expect_write_off_after(WAIT + WAIT / 10);
}

static void a_rebooted_machine_repeats_at_once(void **state)
{
    (void)state;
    begin(patient_job());
    pass(MINUTE);
    announce(FIRST_SESSION + 1, 4, false);
    assert_int_equal(need_open_run(w->f, &id).attempt, 2);
    assert_true(has_notice(NOTICE_REPEATED));

    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION);
    assert_int_equal(need_open_run(w->f, &id).phase, PHASE_ASSIGNED);
}

static void a_manual_run_has_the_lease_of_its_node(void **state)
{
    (void)state;
    begin(manual_job());
    expect_write_off_after(LEASE + LEASE / 10);
}

static void a_manual_run_is_awaited_after_an_announced_restart(void **state)
{
    (void)state;
    begin(manual_job());
    announce(FIRST_SESSION, 0, false);
    expect_write_off_after(WAIT);
}

static void a_bound_run_becomes_a_problem_after_its_timeout(void **state)
{
    (void)state;
    struct job_spec spec = manual_job();
    spec.node_tags[spec.node_tag_count++] = "disk=big";
    spec.timeout_ms = 10 * MINUTE;
    begin(spec);
    expect_write_off_after((LEASE + spec.timeout_ms + MINUTE) * 11 / 10);
    assert_true((troubles() & TROUBLE_SLOW) != 0);

    announce(FIRST_SESSION + 1, 4, true);
    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION + 1);
    assert_ended(w->f, &id, RUN_SUCCESS, "");
    assert_int_equal(troubles(), 0);
}

/* --- late results --- */

static void a_result_before_the_new_session_counts(void **state)
{
    (void)state;
    lose_lock_holder();
    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION);
    assert_ended(w->f, &id, RUN_SUCCESS, "");
    assert_false(has_notice(NOTICE_REPEATED));
}

static void the_new_session_holds_back_the_repetition(void **state)
{
    (void)state;
    lose_lock_holder();
    announce(FIRST_SESSION + 1, 4, true);
    pass(10 * SECOND);
    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION + 1);
    assert_ended(w->f, &id, RUN_SUCCESS, "");
    assert_false(has_notice(NOTICE_REPEATED));
}

static void a_command_that_was_cut_off_is_repeated(void **state)
{
    (void)state;
    lose_lock_holder();
    announce(FIRST_SESSION + 1, 4, true);
    tell(REPORT_FINISHED, RUN_CANCELLED, FIRST_SESSION + 1);
    announce(FIRST_SESSION + 1, 4, true); /* the log may have that entry twice */

    const struct open_run run = need_open_run(w->f, &id);
    assert_int_equal(run.attempt, 2);
    assert_int_equal(run.takeovers, 1);
    assert_true(has_notice(NOTICE_REPEATED));
}

static void an_ended_run_gains_a_note(void **state)
{
    (void)state;
    struct job_spec spec = manual_job();
    spec.on_node_loss = NODE_LOSS_FAIL;
    begin(spec);
    pass(MINUTE);
    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION);
    tell(REPORT_FINISHED, RUN_SUCCESS, FIRST_SESSION);
    assert_ended(w->f, &id, RUN_LOST, "node_loss");
    assert_true(has_notice(NOTICE_LATE_RESULT));

    cJSON *run = text_of(w->f, &id);
    assert_string_equal(json_get_text(run, "late_result"),
                        "its node reported later that attempt 1 had succeeded (exit code 0)");
    assert_true(cJSON_IsTrue(json_get(run, "late_success")));
    assert_null(json_get(run, "late_success")->next); /* The repeated report has added nothing. */
    cJSON_Delete(run);

    assert_int_equal(delete_job(w->f, &w->jobs[1].id, false, NULL).status, STATUS_OK);
    assert_false(has_notice(NOTICE_LATE_RESULT));
}

static int setup(void **state)
{
    (void)state;
    w = world_new("lmdb", NULL, 1);
    announce(FIRST_SESSION, 4, false);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_free(w);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_new_leader_counts_from_the_start),
        TEST(cancellation_and_removal_shorten_nothing),
        TEST(a_new_machine_with_the_name_shortens_nothing),
        TEST(a_rebooted_machine_repeats_at_once),
        TEST(a_manual_run_has_the_lease_of_its_node),
        TEST(a_manual_run_is_awaited_after_an_announced_restart),
        TEST(a_bound_run_becomes_a_problem_after_its_timeout),
        TEST(a_result_before_the_new_session_counts),
        TEST(the_new_session_holds_back_the_repetition),
        TEST(a_command_that_was_cut_off_is_repeated),
        TEST(an_ended_run_gains_a_note),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
