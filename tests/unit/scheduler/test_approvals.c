/* The leader and runs with approval, over hours. */
#include "host_cases.h"
#include "state/runs/approval.h"

static struct job_spec asking(const char *name, bool on_all)
{
    struct job_spec spec = host_job(name, "web-*", on_all);
    spec.rules.approval_role = 2;
    return spec;
}

static void approve(struct world *w, const struct id *run)
{
    struct buffer command = command_buffer();
    approve_encode(&(struct approve){*run, true, "", 0}, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, SECOND);
}

static void a_new_leader_keeps_the_timeout(void **state)
{
    struct world *w = *state;
    struct scheduler_stats stats;
    struct job_spec spec = asking("a", true);
    spec.rules.approval_timeout_ms = 4 * HOUR;
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    world_pass(w, 2 * HOUR);
    world_elect(w);
    world_restart_node(w);
    world_pass(w, 2 * HOUR - MINUTE);
    assert_int_equal(need_open_run(w->f, &run).phase, PHASE_APPROVAL);
    scheduler_stats_get(w->scheduler, &stats);
    assert_int_equal(stats.backoff, 0);
    w->lost_percent = 50;
    world_pass(w, 2 * MINUTE);
    assert_ended(w->f, &run, RUN_CANCELLED, "approval_timeout");
    assert_int_equal(w->sent_count, 0);
}

static void no_window_or_warning_counts_the_wait(void **state)
{
    struct world *w = *state;
    struct job_spec spec = asking("a", false), holder = host_job("holder", "web-1", false);
    spec.concurrency = CONCURRENCY_QUEUE;
    spec.catchup_window_ms = spec.rules.warn_after_ms = MINUTE;
    spec.rules.locks = holder.rules.locks = TEXTS("l");
    const uint64_t job = world_create(w, spec);
    const struct id runs[] = {world_trigger(w, job, NULL), world_trigger(w, job, NULL), world_trigger(w, job, NULL)};
    world_pass(w, HOUR);
    (void)world_trigger(w, world_create(w, holder), NULL);
    for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++)
        approve(w, &runs[i]);
    world_pass(w, 2 * MINUTE);
    assert_int_equal(w->sent_count, 1);
    assert_int_equal(need_open_run(w->f, &runs[0]).reason, REASON_LOCK);
    assert_int_equal(count_rows(w->f, STATE_HEALTH), 0);
    world_finish_all(w, RUN_SUCCESS);
    for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++)
        assert_ended(w->f, &runs[i], RUN_SUCCESS, "");
}

static void a_host_runs_each_approved_round(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, asking("a", true));
    const struct id runs[] = {world_trigger(w, job, NULL), world_trigger(w, job, NULL)};
    world_pass(w, HOUR);
    approve(w, &runs[1]);
    approve(w, &runs[0]);
    assert_int_equal(w->sent_count, w->host_count);
    world_finish_all(w, RUN_SUCCESS);
    for (uint32_t i = 0; i < ARRAY_COUNT(runs); i++)
        assert_int_equal(rollout_of(w, &runs[i]).counts[RUN_SUCCESS], w->host_count);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_new_leader_keeps_the_timeout),
        CASE(no_window_or_warning_counts_the_wait),
        CASE(a_host_runs_each_approved_round),
    };
    return cmocka_run_group_tests_name("approvals", tests, NULL, NULL);
}
