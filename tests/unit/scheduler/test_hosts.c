/* Hosts and rollouts, through the scheduler and the state. */
#include <fnmatch.h>

#include "host_cases.h"
#include "state/health/rows.h"
#include "state/hosts/match.h"
#include "state/tables.h"
#include "state/trends/trends.h"

static void patterns_and_scopes(void **state)
{
    (void)state;
    assert_true(host_pattern_matches("w*b-?*", "web-b-12") && !host_pattern_matches("web-?", "web-12"));
    assert_true(host_name_is_valid("a.b_c-1") && !host_name_is_valid("a*") && !host_name_is_valid("-a"));
    assert_true(host_serves_scope(TEXTS("team=a\0team=b"), TEXTS("env=x\0team=b")));
    assert_false(host_serves_scope(TEXTS("env=y\0team=b"), TEXTS("team=b")));
    assert_false(host_serves_scope((struct bytes){NULL, 0}, TEXTS("team=b")));
}

static uint32_t pick(uint32_t *seed, uint32_t count)
{
    *seed = *seed * 1103515245 + 12345;
    return (*seed >> 16) % count;
}

/* Each pattern is made from its name, so that about half of them match. */
static void patterns_agree_with_libc(void **state)
{
    uint32_t seed = 1, matches = 0;
    (void)state;
    for (uint32_t i = 0; i < 5000; i++) {
        char name[HOST_NAME_BYTES_MAX + 1] = "", pattern[sizeof name] = "", *end = pattern;
        const uint32_t size = 1 + i % HOST_NAME_BYTES_MAX;
        for (uint32_t at = 0; at < size; at++)
            name[at] = (char)('a' + pick(&seed, 2));
        for (uint32_t at = 0; at < size; at++) {
            const uint32_t kind = pick(&seed, size + 6);
            *end++ = kind < 2 ? '*' : kind < 4 ? '?' : kind < 5 ? 'b' : name[at];
            at += kind == 0 ? pick(&seed, 100) : kind == 2;
        }
        if (host_pattern_matches(pattern, name) != (fnmatch(pattern, name, 0) == 0))
            fail_msg("%s on %s", pattern, name);
        matches += host_pattern_matches(pattern, name);
    }
    assert_in_range(matches, 1000, 4000);
}

static void tokens_decide_who_joins(void **state)
{
    struct world *w = *state;
    struct buffer revoke = command_buffer();
    struct host_join other = join_of(1, "a");
    other.public_key[31] = 1;
    assert_int_equal(add_token(w, (struct host_token){.name = "a", .digest = "a", .names = TEXTS("web-?"), .uses = 2}),
                     STATUS_OK);
    assert_int_equal(add_token(w, (struct host_token){.name = "a", .digest = "x"}), STATUS_EXISTS);
    assert_int_equal(add_token(w, (struct host_token){.name = "b", .digest = "b", .expires_ms = w->f->now_ms}),
                     STATUS_OK);
    assert_int_equal(join(w, join_of(7, "x")), JOIN_TOKEN_UNKNOWN);
    assert_int_equal(join(w, join_of(7, "b")), JOIN_TOKEN_EXPIRED);
    assert_int_equal(join(w, join_of(10, "a")), JOIN_NAME_REFUSED);
    assert_int_equal(join(w, other), JOIN_NAME_TAKEN);
    assert_int_equal(join(w, join_of(7, "a")), JOIN_DONE);
    assert_int_equal(join(w, join_of(7, "a")), JOIN_DONE);
    assert_int_equal(join(w, join_of(8, "a")), JOIN_DONE);
    assert_int_equal(join(w, join_of(9, "a")), JOIN_TOKEN_USED_UP);
    assert_int_equal(add_token(w, (struct host_token){.name = "c", .digest = "c", .replaces = 1}), STATUS_OK);
    assert_int_equal(world_presence(w, 1, PRESENCE_UP), STATUS_STALE);
    other.token[0] = 'c';
    assert_int_equal(join(w, other), JOIN_DONE);
    assert_int_equal(census_of(w).hosts, 8);
    host_token_revoke_encode("a", true, &revoke);
    assert_int_equal(world_apply(w, &revoke).status, STATUS_OK);
    world_pass(w, 0);
    assert_int_equal(census_of(w).hosts, 6);
    assert_int_equal(add_token(w, (struct host_token){.name = "a", .digest = "e", .is_ephemeral = 1}), STATUS_OK);
    assert_int_equal(join(w, join_of(9, "e")), JOIN_DONE);
    world_pass(w, HOST_EPHEMERAL_MS - MINUTE);
    assert_int_equal(census_of(w).hosts, 7);
    world_pass(w, 2 * MINUTE);
    assert_int_equal(census_of(w).hosts, 6);
}

static void one_host_with_a_retry(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-2", false);
    spec.retry.max_attempts = 2;
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    assert_int_equal(world_report(w, 0, 1, REPORT_STARTED, RUN_PENDING, ""), STATUS_OK);
    assert_member(w, &run, "status", "running");
    end_on(w, 2, RUN_FAILED);
    assert_member(w, &run, "reason", "retry");
    world_pass(w, SECOND);
    end_on(w, 2, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "");
    assert_member(w, &run, "host", "web-2");
    assert_member(w, &run, "output", "out");
    cJSON *json = text_of(w->f, &run);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItem(json, "attempts")), 2);
    cJSON_Delete(json);
}

static void backdate(struct world *w, const char *job, bool is_given_up)
{
    struct buffer command = command_buffer();
    const struct id run = world_trigger(w, world_create(w, host_job(job, "web-2", false)), NULL);
    const int64_t assigned_ms = w->f->now_ms;
    const struct host_report item = {.host = 2,
                                     .report = {.execution = run,
                                                .attempt = 1,
                                                .kind = REPORT_FINISHED,
                                                .outcome = RUN_SUCCESS,
                                                .started_ms = assigned_ms - 400 * 24 * (int64_t)HOUR,
                                                .duration_ms = SECOND}};
    world_pass(w, 5 * SECOND);
    if (is_given_up) {
        set_presence(w, 2, PRESENCE_LOST);
        assert_int_equal(world_control(w, &run, ROLLOUT_GIVE_UP, 2), STATUS_OK);
        assert_int_equal(host_run_of(w, &run, 2).phase, HOST_ENDED);
    }
    host_report_encode("n1", &item, 1, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    assert_int_equal(host_run_of(w, &run, 2).started_ms, assigned_ms);
    assert_int_equal(host_run_of(w, &run, 2).completed_ms, assigned_ms + SECOND);
}

static void a_host_cannot_backdate_its_run(void **state)
{
    backdate(*state, "a", false);
    backdate(*state, "b", true);
}

static void no_host_is_no_success(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.hosts_for = TEXTS("team=a");
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    assert_ended(w->f, &run, RUN_SKIPPED, "no_host");
    assert_int_equal(troubles_of(w, job), TROUBLE_HELD | TROUBLE_MISSED);
    assert_int_equal(
        world_edit_host(w, (struct host_edit){.host = 3, .changes = HOST_SETS_SCOPES, .scopes = TEXTS("team=a")}),
        STATUS_OK);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, job), TROUBLE_MISSED);
    (void)world_trigger(w, job, NULL);
    end_on(w, 3, RUN_SUCCESS);
    assert_int_equal(troubles_of(w, job), 0);
    set_presence(w, 3, PRESENCE_LOST);
    world_pass(w, HOLD_AFTER_MS + 2 * SECOND);
    assert_int_equal(troubles_of(w, job), TROUBLE_HELD);
}

/* One turn compares about 20 hosts with these patterns. */
static void a_search_for_a_host_takes_several_turns(void **state)
{
    enum { HOSTS = 100 };
    static char patterns[HOST_PATTERNS_MAX][HOST_NAME_BYTES_MAX];
    struct world *w = world_new("lmdb", NULL, 1000);
    struct job_spec spec = host_job("a", "*", true);
    (void)state;
    world_add_hosts(w, HOSTS);
    for (int i = 0; i < HOST_PATTERNS_MAX; i++)
        memset(patterns[i], i == 0 ? '*' : '?', sizeof *patterns - 1);
    spec.rules.hosts = (struct bytes){patterns, sizeof patterns};
    spec.rules.hosts_for = TEXTS("team=a");
    struct host_edit joins = {.host = HOSTS, .changes = HOST_SETS_SCOPES, .scopes = spec.rules.hosts_for};
    assert_int_equal(world_edit_host(w, joins), STATUS_OK);
    const uint64_t job = world_create(w, spec);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, job), 0);
    assert_int_equal(world_edit_host(w, (struct host_edit){.host = HOSTS, .changes = HOST_SETS_SCOPES}), STATUS_OK);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, job), TROUBLE_HELD);
    joins.host = 1;
    assert_int_equal(world_edit_host(w, joins), STATUS_OK);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, job), 0);
    const struct id run = world_trigger(w, job, NULL);
    assert_int_equal(hosts_of(w, &run, "total"), 1);
    world_free(w);
}

/* Returns the number of histories that remain. */
static uint32_t sweep_histories(struct world *w, uint64_t max_bytes)
{
    struct id from = {{0}};
    struct state_view view;
    uint32_t count;
    do {
        struct buffer command = command_buffer();
        sweep_encode(&(struct sweep){.from = from}, &command);
        sweep_add_trends(&command, max_bytes);
        from = world_apply(w, &command).sweep_next;
    } while (!id_is_zero(&from));
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(rows_count(&view, KEY(&usual_histories_table), UINT32_MAX, &count, &failure));
    state_view_end(&view);
    return count;
}

static void succeed_without_leader(struct world *w, uint64_t max_bytes)
{
    (void)sweep_histories(w, max_bytes);
    while (w->sent_count > 0)
        assert_int_equal(
            world_report(w, 0, w->sent_count < 100 ? w->sent_count : 100, REPORT_FINISHED, RUN_SUCCESS, ""), STATUS_OK);
}

/* They are more than one entry of a sweep reads. */
static void histories_of_hosts_have_a_size_and_an_age(void **state)
{
    enum { HOSTS = 1100, BYTES = 420 };
    struct world *w = world_new("lmdb", NULL, HOSTS);
    (void)state;
    world_add_hosts(w, HOSTS);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    (void)world_trigger(w, job, NULL);
    succeed_without_leader(w, 2 * HOSTS * BYTES);
    assert_int_equal(sweep_histories(w, 2 * HOSTS * BYTES), HOSTS);
    w->f->now_ms += HOUR;
    assert_int_equal(sweep_histories(w, 1050 * BYTES), 1050);
    (void)world_trigger(w, world_create(w, host_job("b", "*", true)), NULL);
    succeed_without_leader(w, 1060 * BYTES);
    assert_int_equal(sweep_histories(w, 2 * HOSTS * BYTES), 1060);
    w->f->now_ms += (TRENDS_DAYS_MAX - 1) * 24 * (int64_t)HOUR;
    assert_int_equal(sweep_histories(w, 2 * HOSTS * BYTES), 1060);
    w->f->now_ms += 2 * 24 * HOUR;
    assert_int_equal(sweep_histories(w, 2 * HOSTS * BYTES), 0);
    world_free(w);
}

static void a_stopped_round_and_the_next(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-*", true);
    spec.rules.first = 1;
    spec.rules.at_once_percent = 30;
    spec.rules.stop_after = 1;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    assert_int_equal(w->sent_count, 1);
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(w->sent_count, 2);
    end_on(w, 3, RUN_FAILED);
    end_on(w, 2, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_FAILED, "rollout_stopped");
    assert_member(w, &run, "error", "1 of 6 hosts failed: web-3");
    assert_int_equal(host_run_of(w, &run, 6).reason, REASON_ROLLOUT_STOPPED);
    const struct id next = world_trigger(w, job, NULL);
    assert_int_equal(w->sent_count, 1);
    end_on(w, 3, RUN_SUCCESS);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(rollout_of(w, &next).counts[RUN_SUCCESS], 6);
    const struct id replay = world_trigger(w, job, &run);
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &replay, RUN_SUCCESS, "");
    assert_int_equal(rollout_of(w, &replay).counts[RUN_SUCCESS], 4);
}

static void pause_and_cancel(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 1;
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    assert_int_equal(world_control(w, &run, ROLLOUT_PAUSE, 0), STATUS_OK);
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(w->sent_count, 0);
    assert_int_equal(world_control(w, &run, ROLLOUT_RESUME, 0), STATUS_OK);
    world_pass(w, 0);
    world_cancel(w, &run);
    world_pass(w, 0);
    assert_true(w->sent[sent_to(w, 2)].is_cancelled);
    end_on(w, 2, RUN_CANCELLED);
    assert_ended(w->f, &run, RUN_CANCELLED, "user");
    assert_int_equal(rollout_of(w, &run).counts[RUN_CANCELLED], 5);
}

static void absent_hosts_wait_until_the_next_due_time(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.schedules[0] = "*/10 * * * *";
    spec.rules.spread_ms = MINUTE;
    (void)world_create(w, spec);
    set_presence(w, 1, PRESENCE_LOST);
    set_presence(w, 2, PRESENCE_LOST);
    assert_int_equal(world_edit_host(w, (struct host_edit){.host = 3, .changes = HOST_SETS_DRAINING, .is_draining = 1}),
                     STATUS_OK);
    world_pass(w, 10 * MINUTE);
    assert_int_equal(w->sent_count, 0);
    world_pass(w, MINUTE);
    assert_int_equal(w->sent_count, 3);
    const struct id run = w->sent[0].execution;
    world_add_hosts(w, 1);
    set_presence(w, 1, PRESENCE_UP);
    world_finish_all(w, RUN_SUCCESS);
    world_pass(w, 9 * MINUTE);
    assert_ended(w->f, &run, RUN_SUCCESS, "host_absent");
    assert_member(w, &run, "error", "1 of 6 hosts missed the run: web-2");
    assert_int_equal(troubles_of(w, 1), TROUBLE_MISSED);
    assert_int_equal(rollout_of(w, &run).counts[RUN_SUCCESS], 4);
    assert_int_equal(host_run_of(w, &run, 2).reason, REASON_HOST_ABSENT);
    assert_int_equal(host_run_of(w, &run, 3).reason, REASON_HOST_DRAINING);
}

/* Stamps and the wall clock have whole milliseconds, so their distance changes by 1 ms from one look to the next. */
static void a_rollout_does_not_take_its_own_due_time_for_the_next(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.schedules[0] = "*/10 * * * *";
    (void)world_create(w, spec);
    set_presence(w, 1, PRESENCE_LOST);
    world_pass(w, 10 * MINUTE - w->f->now_ms % (10 * MINUTE) - 1);
    w->f->now_ms++;
    scheduler_follow_clock(w->scheduler,
                           &(struct scheduler_clock){.stamp_ahead_ms = 1, .feature_level = FEATURE_LEVEL});
    for (int i = 0; i < 10 && w->sent_count == 0; i++)
        (void)world_turn(w);
    assert_int_not_equal(w->sent_count, 0);
    scheduler_follow_clock(w->scheduler, &(struct scheduler_clock){.feature_level = FEATURE_LEVEL});
    world_pass(w, MINUTE);
    assert_int_equal(host_run_of(w, &w->sent[0].execution, 1).phase, HOST_ABSENT);
}

static enum status end_link(struct world *w, uint32_t host, int64_t link, int64_t sent_until_ms)
{
    struct buffer command = command_buffer();
    host_presence_encode(
        &(struct host_presence){.kind = PRESENCE_AWAY, .host = host, .link = link, .sent_until_ms = sent_until_ms}, 1,
        &command);
    const enum status status = world_apply(w, &command).status;
    world_pass(w, 2 * SECOND);
    return status;
}

static void only_an_attempt_that_no_link_has_sent_waits_again(void **state)
{
    struct world *w = *state;
    world_pass(w, SECOND);
    const struct id run = world_trigger(w, world_create(w, host_job("a", "web-*", true)), NULL);
    const int64_t assigned_ms = host_run_of(w, &run, 1).latest_start_ms - HOST_START_WITHIN_MS;
    set_presence(w, 3, PRESENCE_UP);              /* its earlier link may have sent the attempt */
    w->sent[sent_to(w, 1)].is_written_off = true; /* the model takes each assignment as sent */
    assert_int_equal(end_link(w, 1, 1, assigned_ms - 1), STATUS_OK);
    assert_int_equal(end_link(w, 2, 1, assigned_ms), STATUS_OK);
    assert_int_equal(end_link(w, 3, 1, 0), STATUS_OK);
    assert_int_equal(end_link(w, 4, 2, 0), STATUS_STALE);
    for (uint32_t host = 1; host <= 4; host++)
        assert_int_equal(host_run_of(w, &run, host).phase, host == 1 ? HOST_ABSENT : HOST_ASSIGNED);
    assert_int_equal(census_of(w).lost, 0);
    set_presence(w, 1, PRESENCE_LOST);
    assert_int_equal(host_run_of(w, &run, 1).phase, HOST_ABSENT);
    set_presence(w, 1, PRESENCE_UP);
    assert_int_equal(host_run_of(w, &run, 1).phase, HOST_ASSIGNED);
}

static void a_host_can_be_given_up_as_soon_as_it_is_shown_as_absent(void **state)
{
    struct world *w = *state;
    const struct id run = world_trigger(w, world_create(w, host_job("a", "web-1", true)), NULL);
    struct buffer command = command_buffer();
    w->sent[sent_to(w, 1)].is_written_off = true;
    host_presence_encode(&(struct host_presence){.kind = PRESENCE_AWAY, .host = 1, .link = 1}, 1, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 1);
    assert_int_equal(host_run_of(w, &run, 1).phase, HOST_DELAYED);
    assert_int_equal(world_control(w, &run, ROLLOUT_GIVE_UP, 1), STATUS_OK);
    assert_ended(w->f, &run, RUN_SKIPPED, "host_absent");
}

static struct trend_day trends_of(struct world *w, uint64_t job, const struct id *run)
{
    struct state_view view;
    struct execution_row row;
    struct trend_day day;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_get_execution(&view, run, &row, &failure));
    OK(trends_get_day(&view, job, trend_day_of(row.scheduled_ms), &day, &failure));
    state_view_end(&view);
    return day;
}

static void a_late_result_corrects_the_history(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "web-1", false));
    const struct id run = world_trigger(w, job, NULL);
    set_presence(w, 1, PRESENCE_LOST);
    assert_ended(w->f, &run, RUN_LOST, "host_lost");
    assert_int_equal(troubles_of(w, job), TROUBLE_FAILED);
    const struct id next = world_trigger(w, job, NULL);
    set_presence(w, 1, PRESENCE_UP);
    assert_int_equal(host_run_of(w, &next, 1).phase, HOST_WAITING);
    end_on(w, 1, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "");
    assert_member(w, &run, "output", "out");
    const struct trend_day day = trends_of(w, job, &run);
    assert_true(day.runs == 1 && day.results[RUN_SUCCESS] == 1 && day.output_bytes.median == 3);
    assert_int_equal(troubles_of(w, job), 0);
    assert_int_equal(host_run_of(w, &next, 1).phase, HOST_ASSIGNED);
}

static void an_unknown_run_keeps_its_place_and_locks(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 1;
    spec.rules.locks = TEXTS("l");
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    set_presence(w, 1, PRESENCE_LOST);
    world_pass(w, HOUR);
    assert_int_equal(w->sent_count, 1);
    world_pass(w, HOST_START_WITHIN_MS + HOST_GRACE_MS + 5 * SECOND); /* the kill takes time, too */
    for (uint32_t host = 2; host < 6; host++)
        end_on(w, host, RUN_SUCCESS);
    assert_int_equal(world_control(w, &run, ROLLOUT_GIVE_UP, 6), STATUS_CONFLICT);
    set_presence(w, 6, PRESENCE_LOST);
    assert_int_equal(count_rows(w->f, STATE_HOLDERS), 1);
    assert_int_equal(world_control(w, &run, ROLLOUT_GIVE_UP, 6), STATUS_OK);
    assert_int_equal(count_rows(w->f, STATE_HOLDERS), 0);
    assert_member(w, &run, "error", "2 of 6 hosts failed: web-1, web-6");
}

static void an_unknown_run_has_its_own_grace_and_can_be_cancelled(void **state)
{
    struct world *w = *state;
    w->grace_ms = 10 * MINUTE;
    set_presence(w, 1, PRESENCE_UP);
    const struct id run = world_trigger(w, world_create(w, host_job("a", "web-1", true)), NULL);
    set_presence(w, 1, PRESENCE_LOST);
    assert_ended(w->f, &run, RUN_FAILED, "");
    assert_int_equal(host_run_of(w, &run, 1).timer_ms, host_run_of(w, &run, 1).latest_start_ms + HOUR + 10 * MINUTE);
    world_cancel(w, &run);
    set_presence(w, 1, PRESENCE_UP);
    assert_int_equal(host_run_of(w, &run, 1).cancel, REASON_USER);
    end_on(w, 1, RUN_CANCELLED);
    assert_ended(w->f, &run, RUN_CANCELLED, "user");
    assert_int_equal(cancel(w->f, &run, REASON_USER).status, STATUS_CONFLICT);
}

static void a_movable_run_leaves_a_dead_node(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-*", false);
    spec.concurrency = CONCURRENCY_ALLOW;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    (void)world_trigger(w, job, NULL);
    end_on(w, 2, RUN_SUCCESS);
    world_restart_node(w);
    world_pass(w, HOST_LEASE_MAX_MS - 1);
    assert_int_equal(census_of(w).lost, 0);
    world_pass(w, MINUTE);
    assert_int_equal(census_of(w).lost, 6);
    set_presence(w, 5, PRESENCE_UP);
    world_pass(w, SECOND + REPORTS_ARRIVE_MS);
    assert_int_equal(world_report(w, sent_to(w, 1), 1, REPORT_FINISHED, RUN_FAILED, ""), STATUS_STALE);
    end_on(w, 5, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "");
    assert_member(w, &run, "host", "web-5");
}

static void each_host_has_its_own_concurrency(void **state)
{
    static const enum reason third[] = {[CONCURRENCY_FORBID] = REASON_OVERLAP,
                                        [CONCURRENCY_ALLOW] = REASON_MAX_CONCURRENT,
                                        [CONCURRENCY_REPLACE] = REASON_WAITING,
                                        [CONCURRENCY_QUEUE] = REASON_OVERLAP,
                                        [CONCURRENCY_QUEUE_ALL] = REASON_WAITING};
    struct world *w = *state;
    for (int policy = 0; policy < CONCURRENCY_COUNT; policy++) {
        struct job_spec spec = host_job(concurrency_name((enum concurrency)policy), "*", true);
        spec.concurrency = (enum concurrency)policy;
        const uint64_t job = world_create(w, spec);
        (void)world_fire(w, job);
        end_on(w, 1, RUN_SUCCESS);
        const struct id second = world_fire(w, job), run = world_fire(w, job);
        assert_int_equal(host_run_of(w, &second, 1).phase, HOST_ASSIGNED);
        assert_int_equal(host_run_of(w, &run, 2).reason, third[policy]);
        assert_int_equal(w->sent[sent_to(w, 2)].is_cancelled, policy == CONCURRENCY_REPLACE);
        assert_int_equal(host_run_of(w, &second, 2).reason == REASON_SUPERSEDED, policy == CONCURRENCY_REPLACE);
        world_finish_all(w, RUN_SUCCESS);
        assert_int_equal(count_rows(w->f, STATE_OPEN), 0);
    }
}

static void deletion_and_restore_end_a_round(void **state)
{
    struct world *w = *state;
    struct buffer delete = command_buffer(), restore = command_buffer();
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 2;
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    job_delete_encode(&(struct job_delete){.id = w->jobs[1].id}, &delete);
    assert_int_equal(world_apply(w, &delete).status, STATUS_OK);
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_CANCELLED, "job_deleted");
    const struct id open = world_trigger(w, world_create(w, spec), NULL);
    restore_encode(&(struct restore){.snapshot_ms = w->f->now_ms, .restored_ms = w->f->now_ms}, &restore);
    assert_int_equal(world_apply(w, &restore).status, STATUS_OK);
    world_elect(w);
    world_pass(w, 3 * MINUTE); /* the run waits for its hosts */
    assert_ended(w->f, &open, RUN_LOST, "restored");
    const struct host_run last = host_run_of(w, &open, 6);
    assert_int_equal(host_run_status(&last), HOST_STATUS_UNKNOWN);
    assert_true(hosts_of(w, &open, "unknown") == 6 && hosts_of(w, &open, "failed") == 0);
    assert_int_equal(census_of(w).lost, 6);
    assert_int_equal(census_of(w).open_runs, 2); /* the hosts that had begun can still report */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(patterns_and_scopes),
        CASE(tokens_decide_who_joins),
        CASE(one_host_with_a_retry),
        CASE(a_host_cannot_backdate_its_run),
        CASE(no_host_is_no_success),
        cmocka_unit_test(patterns_agree_with_libc),
        cmocka_unit_test(histories_of_hosts_have_a_size_and_an_age),
        cmocka_unit_test(a_search_for_a_host_takes_several_turns),
        CASE(a_stopped_round_and_the_next),
        CASE(pause_and_cancel),
        CASE(absent_hosts_wait_until_the_next_due_time),
        CASE(a_rollout_does_not_take_its_own_due_time_for_the_next),
        CASE(only_an_attempt_that_no_link_has_sent_waits_again),
        CASE(a_host_can_be_given_up_as_soon_as_it_is_shown_as_absent),
        CASE(a_late_result_corrects_the_history),
        CASE(an_unknown_run_keeps_its_place_and_locks),
        CASE(an_unknown_run_has_its_own_grace_and_can_be_cancelled),
        CASE(a_movable_run_leaves_a_dead_node),
        CASE(each_host_has_its_own_concurrency),
        CASE(deletion_and_restore_end_a_round),
    };
    return cmocka_run_group_tests_name("hosts", tests, NULL, NULL);
}
