/* Hosts and rollouts, through the scheduler and the state. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "fleet.h"
#include "state/hosts/match.h"
#include "state/rows/health.h"
#include "state/rows/members.h"

#define TEXTS(literal) ((struct bytes){literal, sizeof literal})

static int setup(void **state)
{
    struct world *w = *state = world_new("lmdb", NULL, 1000);
    world_add_hosts(w, 6);
    return 0;
}

static int teardown(void **state)
{
    world_free(*state);
    return 0;
}

static void end_on(struct world *w, uint32_t host, enum run_status outcome)
{
    assert_int_equal(world_report(w, sent_to(w, host), 1, REPORT_FINISHED, outcome, "out"), STATUS_OK);
    world_pass(w, 0);
}

static void set_presence(struct world *w, uint32_t host, enum presence_kind kind)
{
    assert_int_equal(world_presence(w, host, kind), STATUS_OK);
    world_pass(w, 0);
}

static void assert_member(struct world *w, const struct id *run, const char *key, const char *expected)
{
    cJSON *json = text_of(w->f, run);
    assert_non_null(cJSON_GetStringValue(cJSON_GetObjectItem(json, key)));
    assert_string_equal(cJSON_GetStringValue(cJSON_GetObjectItem(json, key)), expected);
    cJSON_Delete(json);
}

static int hosts_of(struct world *w, const struct id *run, const char *status)
{
    cJSON *json = text_of(w->f, run);
    const int count = cJSON_GetObjectItem(cJSON_GetObjectItem(json, "hosts"), status)->valueint;
    cJSON_Delete(json);
    return count;
}

static int64_t troubles_of(struct world *w, uint64_t job)
{
    struct state_view view;
    struct health_row health;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_get_health(&view, job, &health, &failure));
    state_view_end(&view);
    return health.troubles;
}

static void patterns_and_scopes(void **state)
{
    (void)state;
    assert_true(host_pattern_matches("w*b-?*", "web-b-12") && !host_pattern_matches("web-?", "web-12"));
    assert_true(host_name_is_valid("a.b_c-1") && !host_name_is_valid("a*") && !host_name_is_valid("-a"));
    assert_true(host_serves_scope(TEXTS("team=a\0team=b"), TEXTS("env=x\0team=b")));
    assert_false(host_serves_scope(TEXTS("env=y\0team=b"), TEXTS("team=b")));
    assert_false(host_serves_scope((struct bytes){NULL, 0}, TEXTS("team=b")));
}

static enum join_verdict join(struct world *w, struct host_join item)
{
    struct buffer command = command_buffer();
    struct state_view view;
    enum join_verdict verdict;
    host_join_encode(&item, 1, &command);
    const enum status status = world_apply(w, &command).status;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_judge_join(&view, &item, w->f->now_ms, &verdict, &failure));
    state_view_end(&view);
    assert_int_equal(status == STATUS_OK, verdict == JOIN_DONE);
    return verdict;
}

static enum status add_token(struct world *w, struct host_token token)
{
    struct buffer command = command_buffer();
    host_token_add_encode(&token, &command);
    return world_apply(w, &command).status;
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
    assert_int_equal(troubles_of(w, job), TROUBLE_HELD);
    assert_int_equal(
        world_edit_host(w, (struct host_edit){.host = 3, .changes = HOST_SETS_SCOPES, .scopes = TEXTS("team=a")}),
        STATUS_OK);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, job), 0);
    set_presence(w, 3, PRESENCE_LOST);
    world_pass(w, HOLD_AFTER_MS + 2 * SECOND);
    assert_int_equal(troubles_of(w, job), TROUBLE_HELD);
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
    world_pass(w, HOST_START_WITHIN_MS + HOST_GRACE_MS);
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
    world_pass(w, SECOND);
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
        (void)world_trigger(w, job, NULL);
        end_on(w, 1, RUN_SUCCESS);
        const struct id second = world_trigger(w, job, NULL), run = world_trigger(w, job, NULL);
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
    world_pass(w, MINUTE);
    assert_ended(w->f, &open, RUN_LOST, "restored");
    const struct host_run last = host_run_of(w, &open, 6);
    assert_int_equal(host_run_status(&last), HOST_STATUS_UNKNOWN);
    assert_true(hosts_of(w, &open, "unknown") == 6 && hosts_of(w, &open, "failed") == 0);
    assert_true(census_of(w).open_runs == 0 && census_of(w).lost == 6);
}

static uint64_t create_notifier(struct world *w)
{
    struct job_spec spec = host_job(NOTIFIER_PREFIX "ops", "", false);
    spec.rules = (struct job_rules){.tells = 1 << EVENT_FAILED | 1 << EVENT_RECOVERED};
    spec.concurrency = CONCURRENCY_ALLOW;
    return world_create(w, spec);
}

/* The one open message has this text, and ends so. */
static void end_message(struct world *w, uint64_t notifier, const char *expected, enum run_status outcome)
{
    struct buffer assigned = command_buffer(), command = command_buffer();
    const struct job_marks marks = marks_of(w->f, notifier);
    cJSON *json = text_of(w->f, &marks.newest);
    char *text = cJSON_PrintUnformatted(json);
    assert_int_equal(marks.active, 1);
    assert_non_null(strstr(text, expected));
    free(text);
    cJSON_Delete(json);
    assign_encode(&(struct placement_node){.name = "n1", .session = w->session}, 1,
                  &(struct assignment){.execution = marks.newest}, 1, &assigned);
    assert_int_equal(world_apply(w, &assigned).status, STATUS_OK);
    struct run_report report = report_of(w->f, &marks.newest, REPORT_FINISHED);
    report.outcome = outcome;
    report_encode(&report, 1, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 0);
    assert_int_equal(marks_of(w->f, notifier).active, 0);
}

static void hosts_that_are_lost_together_are_one_message(void **state)
{
    struct world *w = *state;
    const uint64_t notifier = create_notifier(w);
    for (int kind = PRESENCE_LOST; kind >= PRESENCE_UP; kind--) {
        for (uint32_t host = 1; host <= 2; host++)
            set_presence(w, host, (enum presence_kind)kind);
        world_pass(w, HOSTS_LOST_TOGETHER_MS);
        end_message(w, notifier, kind == PRESENCE_LOST ? "2 of 6 hosts were lost: web-1, web-2" : "hosts_back",
                    RUN_SUCCESS);
    }
    assert_int_equal(count_rows(w->f, STATE_ALERTS), 0);
}

static void messages_about_hosts_are_made_good(void **state)
{
    struct world *w = *state;
    set_presence(w, 1, PRESENCE_LOST);
    world_pass(w, MINUTE);
    const uint64_t notifier = create_notifier(w);
    for (int is_back = 0; is_back < 2; is_back++) {
        const char *text = is_back ? "hosts_back" : "1 of 6 hosts was lost: web-1";
        world_pass(w, MINUTE);
        end_message(w, notifier, text, RUN_FAILED);
        world_elect(w);
        world_pass(w, ALERT_RETRY_MS);
        end_message(w, notifier, text, RUN_SUCCESS);
        set_presence(w, 1, PRESENCE_UP);
    }
    assert_int_equal(count_rows(w->f, STATE_ALERTS), 0);
}

/* CHRONOS_TEST_HOSTS sets the number of hosts, at least 601. */
static void old_rounds_shrink_and_expire(void **state)
{
    const uint32_t hosts = getenv("CHRONOS_TEST_HOSTS") != NULL ? (uint32_t)atoi(getenv("CHRONOS_TEST_HOSTS")) : 1100;
    struct world *w = world_new("lmdb", NULL, hosts);
    (void)state;
    world_add_hosts(w, hosts);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const struct id run = world_trigger(w, job, NULL);
    end_on(w, 600, RUN_FAILED);
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++) {
        world_finish_all(w, RUN_SUCCESS);
        (void)world_trigger(w, job, NULL);
    }
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS), ROLLOUT_ROUNDS_KEPT * hosts + 1);
    assert_true(host_run_of(w, &run, hosts).is_packed && host_run_of(w, &run, 601).group == 2);
    assert_string_equal(host_run_of(w, &run, 600).name, "web-600");
    world_check(w);
    print_message("%u entries; %llu bytes of rows\n", (unsigned)w->entries, (unsigned long long)w->row_bytes);
    world_pass(w, INT64_C(74) * HOUR);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS) + count_rows(w->f, STATE_ROLLOUTS), 0);
    assert_int_equal(count_rows(w->f, STATE_FLEET), 3 * hosts + 1);
    world_free(w);
}

/* --- with other features --- */

static double fencing_number_of(struct world *w, const struct id *run)
{
    cJSON *json = text_of(w->f, run);
    const double number = cJSON_GetNumberValue(cJSON_GetObjectItem(json, "fencing_number"));
    cJSON_Delete(json);
    return number;
}

static void a_moved_run_gets_a_higher_fencing_number(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-*", false);
    spec.rules.locks = TEXTS("l");
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    const double first = fencing_number_of(w, &run);
    set_presence(w, 1, PRESENCE_LOST);
    assert_member(w, &run, "host", "web-2");
    assert_true(fencing_number_of(w, &run) > first);
}

static void rounds_do_not_pile_up_behind_their_own_lock(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.schedules[0] = "* * * * *";
    spec.rules.locks = TEXTS("l");
    const uint64_t job = world_create(w, spec);
    world_pass(w, 10 * MINUTE);
    const struct job_marks marks = marks_of(w->f, job);
    assert_int_equal(marks.active, 2);
    assert_ended(w->f, &marks.newest, RUN_SKIPPED, "overlap");
}

static void a_round_replaces_the_holder_of_its_lock(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.concurrency = CONCURRENCY_REPLACE;
    spec.rules.locks = TEXTS("l");
    const uint64_t job = world_create(w, spec);
    const struct id first = world_trigger(w, job, NULL);
    const struct id second = world_trigger(w, job, NULL);
    const struct id third = world_trigger(w, job, NULL);
    assert_ended(w->f, &second, RUN_SKIPPED, "superseded");
    assert_true(w->sent[sent_to(w, 1)].is_cancelled);
    assert_int_equal(world_report(w, 0, 6, REPORT_FINISHED, RUN_CANCELLED, ""), STATUS_OK);
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &first, RUN_CANCELLED, "replaced");
    assert_ended(w->f, &third, RUN_SUCCESS, "");
}

static void runs_do_not_pile_up_behind_an_unknown_one(void **state)
{
    struct world *w = *state;
    struct job_spec one = host_job("one", "web-1", false), all = host_job("all", "web-1", true);
    one.schedules[0] = all.schedules[0] = "* * * * *";
    const uint64_t jobs[] = {world_create(w, one), world_create(w, all)};
    world_pass(w, MINUTE);
    assert_int_equal(world_report(w, 0, 2, REPORT_STARTED, RUN_PENDING, ""), STATUS_OK);
    set_presence(w, 1, PRESENCE_LOST);
    set_presence(w, 1, PRESENCE_UP);
    world_pass(w, 10 * MINUTE);
    for (int i = 0; i < 2; i++) {
        const struct job_marks marks = marks_of(w->f, jobs[i]);
        assert_int_equal(marks.active, 1);
        assert_ended(w->f, &marks.newest, RUN_SKIPPED, i == 0 ? "overlap" : "host_lost");
    }
    assert_int_equal(troubles_of(w, jobs[1]), TROUBLE_FAILED | TROUBLE_MISSED);
}

static void a_run_that_never_starts_ends_without_a_timeout(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.timeout_ms = 0;
    const struct id run = world_trigger(w, world_create(w, spec), NULL);
    assert_int_equal(world_report(w, sent_to(w, 1), 1, REPORT_STARTED, RUN_PENDING, ""), STATUS_OK);
    world_pass(w, (int64_t)HOST_UNKNOWN_HOURS * HOUR + HOST_GRACE_MS);
    end_on(w, 1, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_FAILED, "");
    assert_int_equal(rollout_of(w, &run).counts[RUN_LOST], 5);
}

static void edit(struct world *w, uint64_t job, uint32_t version, struct job_spec spec)
{
    struct buffer command = command_buffer();
    spec.id = w->jobs[job].id;
    job_put_encode(
        &(struct job_put){
            .id = spec.id, .expected_version = version, .spec = spec, .document = {"{\"name\":\"x\"}", 12}},
        &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 0);
}

static void a_replay_has_the_timeout_of_its_version(void **state)
{
    static const char document[] = "{\"name\":\"a\",\"timeout\":\"3h\"}";
    struct world *w = *state;
    struct buffer put = command_buffer(), replay = command_buffer();
    struct job_spec spec = host_job("a", "web-1", false);
    const uint64_t job = world_create(w, spec);
    const struct id run = fixture_id(w->f);
    spec.id = w->jobs[job].id;
    job_put_encode(
        &(struct job_put){
            .id = spec.id, .expected_version = 1, .spec = spec, .document = {document, sizeof document - 1}},
        &put);
    assert_int_equal(world_apply(w, &put).status, STATUS_OK);
    edit(w, job, 2, spec);
    trigger_run_encode(&(struct trigger_run){.job = spec.id, .execution = run}, &replay);
    trigger_cause_encode(
        &(struct trigger_cause){
            .trigger = TRIGGER_REPLAY, .scheduled_ms = w->f->now_ms, .job_version = 2, .executor = "shell"},
        &replay);
    assert_int_equal(world_apply(w, &replay).status, STATUS_OK);
    world_pass(w, 0);
    assert_int_equal(host_run_of(w, &run, 1).timer_ms,
                     host_run_of(w, &run, 1).latest_start_ms + 3 * HOUR + HOST_GRACE_MS);
}

static void edits_leave_an_open_round_as_it_is(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true), on_nodes = host_job("b", "", false);
    spec.rules.at_once = 1;
    on_nodes.rules = (struct job_rules){.max_runs = 0};
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    edit(w, job, 1, on_nodes);
    end_on(w, 1, RUN_SUCCESS);
    world_elect(w);
    end_on(w, 2, RUN_SUCCESS);
    edit(w, job, 2, host_job("c", "web-1", false));
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "");
    assert_int_equal(rollout_of(w, &run).counts[RUN_SUCCESS], 6);
    const struct id next = world_trigger(w, job, NULL);
    assert_member(w, &next, "host", "web-1");
}

static void a_drained_host_does_no_work(void **state)
{
    struct world *w = *state;
    const uint64_t all = world_create(w, host_job("all", "*", true)),
                   one = world_create(w, host_job("one", "web-1", true));
    const struct id run = world_trigger(w, all, NULL);
    end_on(w, 1, RUN_FAILED);
    end_on(w, 2, RUN_FAILED);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(world_edit_host(w, (struct host_edit){.host = 1, .changes = HOST_SETS_DRAINING, .is_draining = 1}),
                     STATUS_OK);
    const struct id replay = world_trigger(w, all, &run);
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &replay, RUN_FAILED, "host_draining");
    assert_member(w, &replay, "error", "1 of 2 hosts missed the run: web-1");
    const struct id again = world_trigger(w, all, &replay);
    assert_ended(w->f, &again, RUN_FAILED, "host_draining");
    (void)world_trigger(w, one, NULL);
    assert_int_equal(troubles_of(w, one), TROUBLE_MISSED);
}

static void pause_all_jobs(struct world *w, int64_t ms)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = RESOURCE_PAUSE};
    const struct id id = fixture_id(w->f);
    char from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE], document[200];
    time_format(w->f->now_ms, from);
    time_format(w->f->now_ms + ms, until);
    (void)snprintf(document, sizeof document, "{\"from\":\"%s\",\"until\":\"%s\"}", from, until);
    id_format(PAUSE_ID_PREFIX, &id, put.name);
    put.document = (struct bytes){document, strlen(document)};
    resource_put_encode(&put, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 0);
}

static void a_pause_holds_further_hosts_and_retries(void **state)
{
    struct world *w = *state;
    struct job_spec specs[] = {host_job("all", "*", true), host_job("one", "web-1", false),
                               host_job("any", "*", false)};
    specs[0].rules.at_once = 1;
    for (int i = 0; i < 3; i++) {
        specs[i].schedules[0] = "0 * * * *";
        specs[i].retry.max_attempts = i == 0 ? 1 : 2;
        (void)world_create(w, specs[i]);
    }
    while (w->sent_count < 3)
        world_pass(w, MINUTE);
    pause_all_jobs(w, 10 * MINUTE);
    assert_int_equal(world_report(w, 0, 3, REPORT_FINISHED, RUN_FAILED, ""), STATUS_OK);
    world_pass(w, 10 * MINUTE - 1);
    assert_int_equal(w->sent_count, 0);
    w->f->now_ms += SECOND;
    world_elect(w);
    world_pass(w, 0);
    assert_int_equal(w->sent_count, 3);
    pause_all_jobs(w, MINUTE);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(count_rows(w->f, STATE_OPEN), 1);
    world_pass(w, MINUTE);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(count_rows(w->f, STATE_OPEN), 0);
}

/* Its runs on nodes have crashed them, after an edit. */
static void a_quarantine_stops_a_round(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 1;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    for (uint8_t crash = 1; crash <= JOB_STRIKES_MAX; crash++) {
        struct buffer command = command_buffer();
        strike_encode(
            &(struct strike){.crash = {{crash}}, .executor = "shell", .node = "n1", .job_count = 1, .jobs = &job},
            &command);
        assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    }
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(w->sent_count, 0);
    assert_ended(w->f, &run, RUN_CANCELLED, "quarantined");
}

static uint64_t history_bytes(struct world *w)
{
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    const uint64_t bytes = state_executions_bytes(&view);
    state_view_end(&view);
    return bytes;
}

static void rounds_count_for_the_size_of_the_history(void **state)
{
    struct world *w = *state;
    char output[2048] = "";
    memset(output, '#', sizeof output - 1);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    for (int i = 0; i <= ROLLOUT_ROUNDS_KEPT; i++) {
        (void)world_trigger(w, job, NULL);
        assert_int_equal(world_report(w, 0, 6, REPORT_FINISHED, RUN_FAILED, output), STATUS_OK);
    }
    world_pass(w, 0);
    assert_true(history_bytes(w) >= (ROLLOUT_ROUNDS_KEPT + 1) * 6 * (sizeof output + 256));
    world_check(w);
    world_pass(w, INT64_C(74) * HOUR);
    assert_int_equal(history_bytes(w), 0);
}

/* --- a job is healthy only if its work was done --- */

static void a_paused_rollout_makes_later_ones_miss_its_hosts(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 2;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL), overlapping = world_trigger(w, job, NULL);
    assert_ended(w->f, &overlapping, RUN_SKIPPED, "overlap");
    assert_int_equal(troubles_of(w, job), 0);
    assert_int_equal(world_control(w, &run, ROLLOUT_PAUSE, 0), STATUS_OK);
    end_on(w, 1, RUN_SUCCESS);
    const struct id next = world_trigger(w, job, NULL);
    end_on(w, 1, RUN_SUCCESS);
    assert_ended(w->f, &next, RUN_SUCCESS, "rollout");
    assert_member(w, &next, "error", "4 of 6 hosts missed the run: web-3, web-4, web-5, web-6");
    assert_int_equal(troubles_of(w, job), TROUBLE_MISSED);
    assert_int_equal(world_control(w, &run, ROLLOUT_RESUME, 0), STATUS_OK);
    world_finish_all(w, RUN_SUCCESS);
    const struct id replay = world_trigger(w, job, &next);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(hosts_of(w, &replay, "success"), 4);
    assert_int_equal(troubles_of(w, job), 0);
}

static void a_name_that_is_no_host_misses_the_run(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "", true);
    spec.rules.hosts = TEXTS("web-1\0web-7\0db-*");
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    set_presence(w, 1, PRESENCE_LOST);
    assert_int_equal(world_control(w, &run, ROLLOUT_GIVE_UP, 1), STATUS_OK);
    set_presence(w, 1, PRESENCE_UP);
    world_add_hosts(w, 1);
    end_on(w, 1, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "no_host");
    assert_member(w, &run, "error", "1 of 2 hosts missed the run: web-7");
    assert_int_equal(troubles_of(w, job), TROUBLE_MISSED);
    (void)world_trigger(w, job, NULL);
    end_on(w, 7, RUN_SUCCESS);
    assert_int_equal(world_edit_host(w, (struct host_edit){.host = 7, .changes = HOST_REMOVES}), STATUS_OK);
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(troubles_of(w, job), 0);
    const struct id last = world_trigger(w, job, NULL);
    end_on(w, 1, RUN_SUCCESS);
    assert_member(w, &last, "error", "1 of 2 hosts missed the run: web-7");
    assert_int_equal(troubles_of(w, job), TROUBLE_MISSED);
}

static void a_newer_round_hides_only_failures_that_it_has_repeated(void **state)
{
    struct world *w = *state;
    struct job_spec ops = host_job(NOTIFIER_PREFIX "ops", "", false);
    ops.rules = (struct job_rules){.tells = 1 << EVENT_FAILED};
    const uint64_t notifier = world_create(w, ops), job = world_create(w, host_job("a", "*", true));
    for (uint32_t is_repeated = 2; is_repeated-- > 0;) {
        const struct id run = world_trigger(w, job, NULL);
        end_on(w, 1, is_repeated ? RUN_FAILED : RUN_SUCCESS);
        const struct id next = world_trigger(w, job, NULL);
        end_on(w, 1, RUN_SUCCESS);
        assert_ended(w->f, &next, RUN_SUCCESS, "");
        if (!is_repeated)
            set_presence(w, 2, PRESENCE_LOST);
        for (uint32_t host = is_repeated ? 2 : 3; host <= 6; host++)
            end_on(w, host, RUN_SUCCESS);
        assert_ended(w->f, &run, RUN_FAILED, "");
        assert_int_equal(troubles_of(w, job), is_repeated ? 0 : TROUBLE_FAILED);
        assert_int_equal(marks_of(w->f, notifier).active, !is_repeated);
    }
    end_on(w, 2, RUN_SUCCESS);
    assert_int_equal(troubles_of(w, job), 0);
}

static void drain(struct world *w, uint32_t host, bool is_draining)
{
    assert_int_equal(
        world_edit_host(w, (struct host_edit){.host = host, .changes = HOST_SETS_DRAINING, .is_draining = is_draining}),
        STATUS_OK);
}

static int64_t troubles_after_success(struct world *w, uint64_t job)
{
    const struct id run = world_trigger(w, job, NULL);
    world_finish_all(w, RUN_SUCCESS);
    assert_ended(w->f, &run, RUN_SUCCESS, "");
    return troubles_of(w, job);
}

static void a_job_fails_until_its_failed_hosts_succeed_or_leave(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    const uint64_t job = world_create(w, spec);
    (void)world_trigger(w, job, NULL);
    world_finish_all(w, RUN_FAILED);
    for (uint32_t host = 1; host <= 3; host++)
        drain(w, host, true);
    assert_int_equal(troubles_after_success(w, job), TROUBLE_FAILED);
    drain(w, 1, false);
    assert_int_equal(troubles_after_success(w, job), TROUBLE_FAILED);
    assert_int_equal(world_edit_host(w, (struct host_edit){.host = 2, .changes = HOST_REMOVES}), STATUS_OK);
    assert_int_equal(troubles_after_success(w, job), TROUBLE_FAILED);
    assert_int_equal(marks_of(w->f, job).failures, 1);
    spec.rules.hosts = TEXTS("web-1\0web-4");
    edit(w, job, 1, spec);
    assert_int_equal(troubles_after_success(w, job), 0);
    assert_int_equal(marks_of(w->f, job).failures, 0);
}

static void an_overlapped_round_brings_the_recovery(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "*", true));
    (void)world_trigger(w, job, NULL);
    world_finish_all(w, RUN_FAILED);
    for (int round = 0; round < 2; round++) {
        world_pass(w, SECOND);
        (void)world_trigger(w, job, NULL);
        for (uint32_t host = 2; host <= 6; host++)
            end_on(w, host, RUN_SUCCESS);
    }
    assert_int_equal(marks_of(w->f, job).last_status, RUN_SUCCESS);
    assert_int_equal(troubles_of(w, job), TROUBLE_FAILED);
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(troubles_of(w, job), 0);
}

static void a_drain_does_not_make_up_for_a_missed_run(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "*", true));
    set_presence(w, 1, PRESENCE_LOST);
    (void)world_trigger(w, job, NULL);
    world_finish_all(w, RUN_SUCCESS);
    world_pass(w, HOUR);
    drain(w, 1, true);
    assert_int_equal(troubles_after_success(w, job), TROUBLE_MISSED);
    drain(w, 1, false);
    set_presence(w, 1, PRESENCE_UP);
    assert_int_equal(troubles_after_success(w, job), 0);
}

static void a_hung_host_makes_the_job_silent(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.max_silence_ms = 3 * MINUTE;
    const uint64_t job = world_create(w, spec);
    for (int round = 0; round < 6; round++) {
        if (round == 5) {
            assert_int_equal(troubles_of(w, job), TROUBLE_SILENT);
            end_on(w, 1, RUN_SUCCESS);
        }
        world_pass(w, MINUTE);
        (void)world_trigger(w, job, NULL);
        for (uint32_t host = round == 5 ? 1 : 2; host <= 6; host++)
            end_on(w, host, RUN_SUCCESS);
    }
    assert_int_equal(troubles_of(w, job), 0);
}

static void misses_in_a_row_are_one_message_that_names_the_host(void **state)
{
    struct world *w = *state;
    struct job_spec ops = host_job(NOTIFIER_PREFIX "ops", "", false);
    ops.rules = (struct job_rules){.tells = 1 << EVENT_MISSED};
    const uint64_t notifier = world_create(w, ops);
    drain(w, 1, true);
    set_presence(w, 2, PRESENCE_LOST);
    for (int is_all = 0; is_all < 2; is_all++) {
        struct job_spec spec = host_job(is_all ? "all" : "one", is_all ? "*" : "web-2", is_all);
        spec.rules.wait_for_absent_ms = 0;
        const uint64_t job = world_create(w, spec);
        for (int round = 0; round < 3; round++) {
            (void)world_trigger(w, job, NULL);
            world_finish_all(w, RUN_SUCCESS);
            world_pass(w, SECOND);
            if (round == 0)
                end_message(w, notifier, is_all ? "missed the run: web-2" : "[\"web-2\"]", RUN_SUCCESS);
        }
        assert_int_equal(marks_of(w->f, notifier).active, 0);
    }
}

static void put_document(struct world *w, uint64_t job, uint32_t version, const char *document)
{
    struct buffer command = command_buffer();
    job_put_encode(&(struct job_put){.id = w->jobs[job].id,
                                     .expected_version = version,
                                     .spec = w->jobs[job],
                                     .document = {document, strlen(document)}},
                   &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
}

static void a_replay_heals_after_an_edit_of_the_placement_alone(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "*", true));
    put_document(w, job, 1, "{\"placement\":{\"hosts\":[\"*\"]},\"timeout\":\"1h\"}");
    (void)world_trigger(w, job, NULL);
    world_finish_all(w, RUN_FAILED);
    for (uint32_t is_same = 0; is_same < 2; is_same++) {
        struct buffer replay = command_buffer();
        put_document(w, job, 2 + is_same,
                     is_same ? "{\"placement\":{\"hosts\":[\"web-*\"]},\"timeout\":\"1h\"}"
                             : "{\"placement\":{\"hosts\":[\"web-*\"]},\"timeout\":\"2h\"}");
        trigger_run_encode(&(struct trigger_run){.job = w->jobs[job].id, .execution = fixture_id(w->f)}, &replay);
        trigger_cause_encode(
            &(struct trigger_cause){
                .trigger = TRIGGER_REPLAY, .scheduled_ms = w->f->now_ms, .job_version = 2, .executor = "shell"},
            &replay);
        assert_int_equal(world_apply(w, &replay).status, STATUS_OK);
        world_pass(w, 0);
        world_finish_all(w, RUN_SUCCESS);
        assert_int_equal(troubles_of(w, job), is_same ? 0 : TROUBLE_FAILED);
    }
}

static void a_cancelled_run_does_not_fail_by_silence(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "*", true));
    for (uint32_t has_failed = 0; has_failed < 2; has_failed++) {
        const struct id run = world_trigger(w, job, NULL);
        end_on(w, 1, has_failed ? RUN_FAILED : RUN_SUCCESS);
        world_cancel(w, &run);
        set_presence(w, 2, PRESENCE_LOST);
        for (uint32_t host = 3; host <= 6; host++)
            end_on(w, host, RUN_CANCELLED);
        assert_ended(w->f, &run, has_failed ? RUN_FAILED : RUN_CANCELLED, has_failed ? "" : "user");
        assert_member(w, &run, "error",
                      has_failed ? "2 of 6 hosts failed: web-1, web-2" : "1 of 6 hosts may still run it: web-2");
        set_presence(w, 2, PRESENCE_UP);
        end_on(w, 2, RUN_CANCELLED);
    }
}

/* All hosts fail, and the last one has an error of its own. */
static struct id fail_with(struct world *w, uint64_t job, const char *error, const char *last)
{
    const struct id run = world_trigger(w, job, NULL);
    for (uint32_t host = 1; host <= w->host_count; host++) {
        struct buffer command = command_buffer();
        const char *text = host < w->host_count ? error : last;
        const struct host_report item = {.host = host,
                                         .report = {.execution = run,
                                                    .attempt = 1,
                                                    .kind = REPORT_FINISHED,
                                                    .outcome = RUN_FAILED,
                                                    .error = {text, strlen(text)}}};
        host_report_encode("n1", &item, 1, &command);
        assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    }
    w->sent_count = 0;
    return run;
}

#define TWELVE_FAILED                                                                                                  \
    "12 of 12 hosts failed: web-1, web-2, web-3, web-4, web-5, web-6, web-7, web-8, web-9, web-10, ..."

static void a_common_error_is_the_cause(void **state)
{
    struct world *w = *state;
    char longest[ERROR_TEXT_SIZE] = "", cut[ERROR_TEXT_SIZE] = TWELVE_FAILED ": ";
    for (size_t at = 0; at < RUN_ERROR_MAX; at += 2)
        memcpy(longest + at, "\xc3\xa4", 2);
    memcpy(cut + strlen(cut), longest, (RUN_ERROR_MAX - strlen(cut)) / 2 * 2);
    world_add_hosts(w, 6);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const struct id same = fail_with(w, job, "no user", "no user"), mixed = fail_with(w, job, "no user", "no space");
    const struct id large = fail_with(w, job, longest, longest);
    assert_member(w, &same, "error", TWELVE_FAILED ": no user");
    assert_member(w, &mixed, "error", TWELVE_FAILED);
    assert_member(w, &large, "error", cut);
}

/* Lets all runs succeed: there are so many, and each host had each of them. */
static void expect_whole_rounds(struct world *w, uint32_t count, const char *trigger)
{
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(count_rows(w->f, STATE_OPEN), 0);
    assert_int_equal(w->round_count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_ended(w->f, &w->rounds[i].execution, RUN_SUCCESS, "");
        assert_member(w, &w->rounds[i].execution, "trigger", trigger);
        assert_int_equal(hosts_of(w, &w->rounds[i].execution, "success"), 6);
    }
}

static struct job_spec hourly(void)
{
    struct job_spec spec = host_job("a", "*", true);
    spec.schedules[0] = "0 * * * *";
    spec.rules.at_once = 2;
    return spec;
}

static void a_backfill_gives_each_time_to_each_host(void **state)
{
    struct world *w = *state;
    struct buffer command = command_buffer();
    const uint64_t job = world_create(w, hourly());
    const int64_t from_ms = START_MS - 4 * HOUR;
    backfill_encode(&(struct backfill){.step = BACKFILL_BEGIN,
                                       .job = w->jobs[job].id,
                                       .id = fixture_id(w->f),
                                       .row = {.from_ms = from_ms,
                                               .to_ms = from_ms + 2 * HOUR + MINUTE,
                                               .parallel = 2,
                                               .total = 3,
                                               .cursor_ms = from_ms - 1}},
                    &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    set_presence(w, 6, PRESENCE_LOST);
    world_finish_all(w, RUN_SUCCESS);
    world_pass(w, MINUTE);
    set_presence(w, 6, PRESENCE_UP);
    expect_whole_rounds(w, 3, "backfill");
}

static void a_catch_up_gives_each_time_to_each_host(void **state)
{
    struct world *w = *state;
    struct job_spec spec = hourly();
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    const uint64_t job = world_create(w, spec);
    w->f->now_ms += 3 * HOUR + MINUTE;
    world_elect(w);
    world_restart_node(w);
    for (uint32_t host = 1; host <= 6; host++)
        set_presence(w, host, PRESENCE_UP);
    expect_whole_rounds(w, 3, "catchup");
    assert_int_equal(troubles_of(w, job), 0);
}

static void a_time_that_is_due_during_a_catch_up_waits(void **state)
{
    struct world *w = *state;
    struct job_spec spec = hourly();
    spec.rules.at_once = 0;
    spec.timeout_ms = 3 * HOUR;
    (void)world_create(w, spec);
    w->f->now_ms += 2 * HOUR - MINUTE;
    world_elect(w);
    world_restart_node(w);
    for (uint32_t host = 1; host <= 6; host++)
        set_presence(w, host, PRESENCE_UP);
    world_pass(w, 2 * MINUTE);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(w->round_count, 2);
    assert_int_equal(hosts_of(w, &w->rounds[1].execution, "success"), 6);
}

static void a_replay_of_failed_hosts_includes_cancelled_ones(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, hourly());
    const struct id run = world_trigger(w, job, NULL);
    end_on(w, 1, RUN_SUCCESS);
    end_on(w, 2, RUN_FAILED);
    world_cancel(w, &run);
    world_pass(w, 0);
    world_finish_all(w, RUN_CANCELLED);
    const struct id replay = world_trigger(w, job, &run);
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(hosts_of(w, &replay, "success"), 5);
}

static void delete_on_success_waits_for_each_host(void **state)
{
    struct world *w = *state;
    struct job_spec spec = hourly();
    spec.rules.max_runs = 1;
    spec.rules.deletes_after_last = AFTER_LAST_DELETE_ON_SUCCESS;
    const uint64_t job = world_create(w, spec);
    set_presence(w, 6, PRESENCE_LOST);
    world_pass(w, HOUR);
    world_finish_all(w, RUN_SUCCESS);
    world_pass(w, 2 * HOUR);
    assert_int_equal(count_rows(w->f, STATE_JOBS), 1);
    set_presence(w, 6, PRESENCE_UP);
    (void)world_trigger(w, job, &w->rounds[0].execution);
    world_finish_all(w, RUN_SUCCESS);
    world_pass(w, MINUTE);
    assert_int_equal(count_rows(w->f, STATE_JOBS), 0);
}

static void max_runs_counts_rounds(void **state)
{
    struct world *w = *state;
    struct job_spec spec = hourly();
    spec.rules.max_runs = 2;
    const uint64_t job = world_create(w, spec);
    for (int hours = 0; hours < 4; hours++) {
        world_pass(w, HOUR);
        world_finish_all(w, RUN_SUCCESS);
    }
    expect_whole_rounds(w, 2, "schedule");
    assert_false(spec_of(w->f, job).enabled);
}

static void max_running_counts_rounds(void **state)
{
    static const char team[] = "{\"name\":\"t\",\"name_prefix\":\"t-\",\"max_running\":1}";
    struct world *w = *state;
    struct buffer command = command_buffer();
    resource_put_encode(&(struct resource_put){.kind = RESOURCE_TEAM, .name = "t", .document = {team, sizeof team - 1}},
                        &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    for (int i = 0; i < 2; i++) {
        struct job_spec spec = host_job(i == 0 ? "t-a" : "t-b", "*", true);
        spec.schedules[0] = "0 * * * *";
        (void)world_create(w, spec);
    }
    world_pass(w, HOUR + MINUTE);
    assert_int_equal(w->sent_count, 6);
    world_elect(w);
    for (uint32_t host = 1; host <= 5; host++)
        end_on(w, host, RUN_SUCCESS);
    assert_int_equal(w->sent_count, 1);
    expect_whole_rounds(w, 2, "schedule");
}

static uint64_t depend(struct world *w, const char *name, uint64_t first_parent, uint64_t last_parent)
{
    struct buffer command = command_buffer(), parents = command_buffer();
    struct job_spec spec = host_job(name, "*", true);
    spec.id = fixture_id(w->f);
    spec.serial = last_parent + 1;
    while (w->jobs[spec.serial].serial != 0)
        spec.serial++;
    for (uint64_t parent = first_parent; parent <= last_parent; parent++, spec.rules.depends_count++) {
        buffer_append(&parents, w->jobs[parent].id.bytes, sizeof spec.id.bytes);
        buffer_append_char(&parents, (char)LINK_ON_SUCCESS);
    }
    w->jobs[spec.serial] = spec;
    job_put_encode(&(struct job_put){.id = spec.id, .spec = spec, .document = {"{\"name\":\"x\"}", 12}}, &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, buffer_bytes(&parents));
    buffer_deinit(&parents);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    return spec.serial;
}

static void a_join_waits_for_all_hosts(void **state)
{
    struct world *w = *state;
    const uint64_t root = world_create(w, host_job("root", "web-1", false));
    const uint64_t left = depend(w, "left", root, root), right = depend(w, "right", root, root);
    const uint64_t joined = depend(w, "joined", left, right);
    for (uint32_t fails = 0; fails < 2; fails++) {
        (void)world_trigger(w, root, NULL);
        end_on(w, 1, RUN_SUCCESS);
        assert_int_equal(world_report(w, 0, 11, REPORT_FINISHED, RUN_SUCCESS, ""), STATUS_OK);
        world_pass(w, MINUTE);
        assert_int_equal(w->sent_count, 1);
        end_on(w, w->sent[0].host, fails ? RUN_FAILED : RUN_SUCCESS);
        assert_int_equal(w->sent_count, fails ? 0 : 6);
        world_finish_all(w, RUN_SUCCESS);
        const struct job_marks marks = marks_of(w->f, joined);
        assert_ended(w->f, &marks.newest, fails ? RUN_SKIPPED : RUN_SUCCESS, fails ? "parent" : "");
    }
    assert_int_equal(troubles_of(w, joined), TROUBLE_BLOCKED);
}

/* --- limits --- */

static struct bytes repeated(const char *text, size_t count)
{
    static char texts[4096];
    for (size_t i = 0; i < count; i++)
        memcpy(texts + i * (strlen(text) + 1), text, strlen(text) + 1);
    return (struct bytes){texts, count * (strlen(text) + 1)};
}

static void sizes_have_limits(void **state)
{
    struct world *w = *state;
    struct state_view view;
    struct host_row host;
    for (size_t more = 0; more < 2; more++) {
        struct buffer addresses = command_buffer(), facts = command_buffer();
        char name[HOST_NAME_BYTES_MAX + 2] = "";
        memset(name, 'a', HOST_NAME_BYTES_MAX + more);
        assert_int_equal(host_name_is_valid(name), !more);
        const struct host_edit edit = {
            .host = 1, .changes = HOST_SETS_TAGS, .tags = repeated("a=b", HOST_TAGS_MAX + more)};
        assert_int_equal(world_edit_host(w, edit), more ? STATUS_TOO_LARGE : STATUS_OK);
        assert_int_equal(
            add_token(
                w, (struct host_token){.name = "a", .digest = "a", .names = repeated("a", HOST_PATTERNS_MAX + more)}),
            more ? STATUS_TOO_LARGE : STATUS_OK);
        node_addresses_encode("n1", repeated("", HOST_ADDRESSES_MAX + more), &addresses);
        assert_int_equal(world_apply(w, &addresses).status, more ? STATUS_INVALID : STATUS_OK);
        host_presence_encode(
            &(struct host_presence){
                .kind = PRESENCE_FACTS, .host = 1, .link = 1, .facts.users = repeated("", HOST_FACT_LIST_MAX + more)},
            1, &facts);
        assert_int_equal(world_apply(w, &facts).status, STATUS_OK);
        OK(state_view_begin(w->f->state, &view, &failure));
        OK(state_get_host(&view, 1, &host, &failure));
        assert_int_equal(host.facts.users.size, more ? 0 : HOST_FACT_LIST_MAX);
        state_view_end(&view);
    }
}

static void an_ended_token_makes_space(void **state)
{
    struct world *w = *state;
    struct host_token token = {.expires_ms = w->f->now_ms + HOUR};
    for (int i = 1; i <= HOST_TOKENS_MAX + 1; i++) {
        (void)snprintf(token.name, sizeof token.name, "t%d", i);
        store_le32(token.digest, (uint32_t)i);
        assert_int_equal(add_token(w, token), i <= HOST_TOKENS_MAX ? STATUS_OK : STATUS_TOO_MANY);
    }
    world_pass(w, HOUR);
    assert_int_equal(add_token(w, token), STATUS_OK);
}

static void waits_have_limits(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-1", false);
    spec.timeout_ms = 0;
    spec.rules.wait_for_absent_ms = ROLLOUT_WAIT_FOR_ABSENT_MS;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    set_presence(w, 1, PRESENCE_LOST);
    world_pass(w, (int64_t)HOST_UNKNOWN_HOURS * HOUR - 1);
    assert_int_equal(host_run_of(w, &run, 1).phase, HOST_UNKNOWN);
    const struct id next = world_trigger(w, job, NULL);
    assert_int_equal(host_run_of(w, &run, 1).outcome, RUN_LOST);
    world_pass(w, ROLLOUT_WAIT_FOR_ABSENT_MS - 1);
    assert_member(w, &next, "status", "pending");
    world_pass(w, 1);
    assert_ended(w->f, &next, RUN_SKIPPED, "host_absent");
}

static void report_all(struct world *w, enum run_status outcome, const char *output)
{
    while (w->sent_count > 0) {
        const uint32_t count = w->sent_count < HOST_BATCH_MAX ? w->sent_count : HOST_BATCH_MAX;
        assert_int_equal(world_report(w, w->sent_count - count, count, REPORT_FINISHED, outcome, output), STATUS_OK);
    }
}

static void the_search_for_a_host_has_a_limit(void **state)
{
    struct world *w = *state;
    world_add_hosts(w, HOSTS_COMPARED_MAX + 1 - w->host_count);
    (void)world_trigger(w, world_create(w, host_job("all", "*", true)), NULL);
    end_on(w, HOSTS_COMPARED_MAX + 1, RUN_SUCCESS);
    const struct id run = world_trigger(w, world_create(w, host_job("a", "*", false)), NULL);
    assert_int_equal(rollout_of(w, &run).host, 1);
    const struct id next = world_trigger(w, world_create(w, host_job("b", "*", false)), NULL);
    assert_int_equal(rollout_of(w, &next).host, HOSTS_COMPARED_MAX + 1);
}

static void outputs_have_limits(struct world *w)
{
    struct job_spec spec = host_job("a", "*", true);
    struct state_view view;
    struct output_group group;
    char output[2 * ROLLOUT_OUTPUT_END_MAX + 1] = "";
    memset(output, '#', sizeof output - 1);
    spec.retry.max_attempts = 2;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    for (int attempt = 0; attempt < 2; attempt++) {
        report_all(w, RUN_FAILED, output);
        world_pass(w, SECOND);
    }
    const uint32_t whole = ROLLOUT_OUTPUT_BYTES_MAX / (sizeof output - 1);
    assert_int_equal(rollout_of(w, &run).groups, ROLLOUT_GROUPS_MAX);
    OK(state_view_begin(w->f->state, &view, &failure));
    for (uint32_t more = 0; more < 2; more++) {
        OK(state_get_output_group(&view, &run, whole + more, &group, &failure));
        assert_int_equal(group.head.size + group.tail.size, more ? ROLLOUT_OUTPUT_END_MAX : sizeof output - 1);
    }
    state_view_end(&view);
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++)
        (void)world_trigger(w, job, &(struct id){{1}}); /* on no host */
    const struct rollout_row row = rollout_of(w, &run);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS), HOSTS_MAX);
    assert_in_range(row.kept_bytes, ROLLOUT_OUTPUT_BYTES_KEPT - 1024, ROLLOUT_OUTPUT_BYTES_KEPT);
    assert_int_equal(host_run_of(w, &run, HOSTS_MAX).outcome, RUN_FAILED);
}

static void the_largest_fleet(void **state)
{
    struct world *w = world_new("lmdb", NULL, HOSTS_MAX);
    struct job_spec spec = host_job("b", "*", true);
    struct id run;
    (void)state;
    world_add_hosts(w, HOSTS_MAX);
    assert_int_equal(join(w, join_of(HOSTS_MAX + 1, NULL)), JOIN_TOO_MANY);
    outputs_have_limits(w);
    spec.rules.spread_ms = INT64_C(1000000) * HOUR;
    const uint64_t job = world_create(w, spec);
    for (int i = 0; i <= JOB_HOST_RUNS_MAX / HOSTS_MAX; i++)
        run = world_trigger(w, job, NULL);
    assert_int_equal(census_of(w).open_runs, JOB_HOST_RUNS_MAX);
    assert_int_equal(rollout_of(w, &run).stage, ROLLOUT_SELECTING);
    w->is_too_large_to_check = true;
    world_free(w);
}

static void old_rounds_keep_few_outputs(void **state)
{
    struct world *w = *state;
    world_add_hosts(w, ROLLOUT_GROUPS_KEPT + 1 - w->host_count);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const struct id run = world_trigger(w, job, NULL);
    for (int i = 0; i <= ROLLOUT_ROUNDS_KEPT; i++) {
        report_all(w, RUN_SUCCESS, "#");
        (void)world_trigger(w, job, NULL);
    }
    assert_int_equal(host_run_of(w, &run, ROLLOUT_GROUPS_KEPT).group, ROLLOUT_GROUPS_KEPT);
    assert_int_equal(host_run_of(w, &run, ROLLOUT_GROUPS_KEPT + 1).group, 0);
}

/* --- random histories --- */

static uint32_t below(struct world *w, uint32_t bound)
{
    return (uint32_t)random_below(&w->random, bound);
}

static void create_random_job(struct world *w, int number)
{
    char name[16];
    (void)snprintf(name, sizeof name, "j%d", number);
    struct job_spec spec = host_job(name, number == 0 ? "web-1" : "web-*", number > 1);
    spec.concurrency = number == 1 ? CONCURRENCY_ALLOW : (enum concurrency)below(w, CONCURRENCY_COUNT);
    spec.max_concurrent = number == 1 ? JOB_CONCURRENT_MAX : 2;
    spec.retry.max_attempts = 1 + below(w, 3);
    spec.timeout_ms = below(w, 3) * MINUTE;
    spec.rules.wait_for_absent_ms = below(w, 3) * MINUTE;
    if (number > 1) {
        spec.rules.at_once = below(w, 4);
        spec.rules.stop_after = below(w, 4);
        spec.rules.first = below(w, 3);
        spec.rules.spread_ms = below(w, 2) * 10 * SECOND;
    }
    (void)world_create(w, spec);
}

static void act_as_agent(struct world *w)
{
    static const enum run_status outcomes[] = {RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS,
                                               RUN_SUCCESS, RUN_SUCCESS, RUN_FAILED,  RUN_LOST};
    static const enum report_kind kinds[] = {REPORT_STARTED, REPORT_RELEASED, REPORT_FINISHED};
    const uint32_t at = below(w, w->sent_count), kind = below(w, 8);
    const enum run_status outcome = w->sent[at].is_cancelled ? RUN_CANCELLED : outcomes[below(w, 8)];
    if (kind == 1 &&
        host_run_of(w, &w->sent[at].execution,
                    (uint32_t)(w->sent[at].job == 2 ? rollout_of(w, &w->sent[at].execution).host : w->sent[at].host))
                .started_ms != 0)
        return; /* an agent gives back only what it has not started */
    (void)world_report(w, at, 1, kinds[kind < 2 ? kind : 2], outcome, below(w, 2) ? "a" : "b");
}

static void act(struct world *w)
{
    const uint32_t choice = below(w, 100), host = 1 + below(w, w->host_count);
    const struct id *run = w->round_count > 0 ? &w->rounds[w->round_count - 1].execution : NULL;
    if (choice < 45 && w->sent_count > 0)
        act_as_agent(w);
    else if (choice < 70)
        (void)world_turn(w);
    else if (choice < 76)
        (void)world_trigger(w, 1 + below(w, 5), NULL);
    else if (choice < 86)
        (void)world_presence(w, host, choice < 78 ? PRESENCE_LOST : PRESENCE_UP);
    else if (choice < 92)
        world_pass(w, below(w, 40 * SECOND));
    else if (choice < 94)
        world_elect(w);
    else if (choice < 96)
        (void)world_edit_host(w, (struct host_edit){.host = host,
                                                    .changes = below(w, 12) ? HOST_SETS_DRAINING : HOST_REMOVES,
                                                    .is_draining = below(w, 4) == 0});
    else if (choice < 99 && run != NULL)
        (void)world_control(w, run, (enum rollout_action)(1 + below(w, 3)), host);
    else if (run != NULL)
        world_cancel(w, run);
}

/* Each host that is still there was in each round that got its hosts, and has a result or a reason. */
static void check_round(struct world *w, const struct round *round)
{
    const struct rollout_row row = rollout_of(w, &round->execution);
    struct state_view view;
    struct host_row host;
    OK(state_view_begin(w->f->state, &view, &failure));
    for (uint32_t serial = 1; row.is_all && serial <= w->host_count; serial++) {
        if (state_get_host(&view, serial, &host, &failure) == STATUS_NOT_FOUND)
            continue;
        struct host_run run;
        OK(state_get_host_run(&view, &round->execution, serial, &run, &failure));
        assert_int_equal(run.phase, HOST_ENDED);
        assert_true(round->attempts[serial] > 0 ? run_status_terminal(run.outcome) : run.reason != REASON_NONE);
    }
    state_view_end(&view);
}

static void play(uint64_t seed, const char *twin)
{
    struct world *w = world_new("lmdb", twin, 8);
    print_message("seed %llu\n", (unsigned long long)seed);
    random_seed(&w->random, seed);
    world_add_hosts(w, 8);
    w->lost_percent = 5;
    for (int i = 0; i < 5; i++)
        create_random_job(w, i);
    for (int i = 0; i < 1000; i++)
        act(w);
    world_check(w);
    for (int hours = 0; hours < 48 && (count_rows(w->f, STATE_OPEN) > 0 || census_of(w).open_runs > 0); hours++) {
        for (uint32_t i = 0; i < w->round_count; i++)
            (void)world_control(w, &w->rounds[i].execution, ROLLOUT_RESUME, 0);
        world_finish_all(w, RUN_SUCCESS);
        world_pass(w, MINUTE);
    }
    assert_int_equal(count_rows(w->f, STATE_OPEN) + census_of(w).open_runs, 0);
    for (uint32_t i = 0; i < w->round_count; i++)
        check_round(w, &w->rounds[i]);
    world_pass(w, 10 * MINUTE);
    const uint32_t entries = w->entries;
    world_pass(w, 10 * MINUTE);
    assert_int_equal(w->entries, entries);
    world_free(w);
}

/* CHRONOS_TEST_SEEDS sets their number, and CHRONOS_TEST_SEED the first. */
static void random_histories(void **state)
{
    const int seeds = getenv("CHRONOS_TEST_SEEDS") != NULL ? atoi(getenv("CHRONOS_TEST_SEEDS")) : 6;
    const int first = getenv("CHRONOS_TEST_SEED") != NULL ? atoi(getenv("CHRONOS_TEST_SEED")) : 1;
    (void)state;
    for (int seed = first; seed < first + seeds; seed++)
        play((uint64_t)seed, seed == 1 ? "sqlite" : NULL);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(patterns_and_scopes),
        CASE(tokens_decide_who_joins),
        CASE(one_host_with_a_retry),
        CASE(a_host_cannot_backdate_its_run),
        CASE(no_host_is_no_success),
        CASE(a_stopped_round_and_the_next),
        CASE(pause_and_cancel),
        CASE(absent_hosts_wait_until_the_next_due_time),
        CASE(only_an_attempt_that_no_link_has_sent_waits_again),
        CASE(a_late_result_corrects_the_history),
        CASE(an_unknown_run_keeps_its_place_and_locks),
        CASE(a_movable_run_leaves_a_dead_node),
        CASE(each_host_has_its_own_concurrency),
        CASE(deletion_and_restore_end_a_round),
        CASE(hosts_that_are_lost_together_are_one_message),
        cmocka_unit_test(old_rounds_shrink_and_expire),
        CASE(a_moved_run_gets_a_higher_fencing_number),
        CASE(rounds_do_not_pile_up_behind_their_own_lock),
        CASE(runs_do_not_pile_up_behind_an_unknown_one),
        CASE(a_run_that_never_starts_ends_without_a_timeout),
        CASE(edits_leave_an_open_round_as_it_is),
        CASE(a_drained_host_does_no_work),
        CASE(a_pause_holds_further_hosts_and_retries),
        CASE(a_quarantine_stops_a_round),
        CASE(rounds_count_for_the_size_of_the_history),
        CASE(a_paused_rollout_makes_later_ones_miss_its_hosts),
        CASE(a_name_that_is_no_host_misses_the_run),
        CASE(a_newer_round_hides_only_failures_that_it_has_repeated),
        CASE(a_cancelled_run_does_not_fail_by_silence),
        CASE(a_common_error_is_the_cause),
        CASE(a_backfill_gives_each_time_to_each_host),
        CASE(a_join_waits_for_all_hosts),
        CASE(a_catch_up_gives_each_time_to_each_host),
        CASE(a_time_that_is_due_during_a_catch_up_waits),
        CASE(a_replay_of_failed_hosts_includes_cancelled_ones),
        CASE(delete_on_success_waits_for_each_host),
        CASE(max_runs_counts_rounds),
        CASE(max_running_counts_rounds),
        CASE(a_job_fails_until_its_failed_hosts_succeed_or_leave),
        CASE(an_overlapped_round_brings_the_recovery),
        CASE(a_drain_does_not_make_up_for_a_missed_run),
        CASE(an_unknown_run_has_its_own_grace_and_can_be_cancelled),
        CASE(a_round_replaces_the_holder_of_its_lock),
        CASE(a_replay_has_the_timeout_of_its_version),
        CASE(messages_about_hosts_are_made_good),
        CASE(a_hung_host_makes_the_job_silent),
        CASE(misses_in_a_row_are_one_message_that_names_the_host),
        CASE(a_replay_heals_after_an_edit_of_the_placement_alone),
        CASE(sizes_have_limits),
        CASE(an_ended_token_makes_space),
        CASE(waits_have_limits),
        CASE(the_search_for_a_host_has_a_limit),
        CASE(old_rounds_keep_few_outputs),
        cmocka_unit_test(the_largest_fleet),
        cmocka_unit_test(random_histories),
    };
    return cmocka_run_group_tests_name("hosts", tests, NULL, NULL);
}
