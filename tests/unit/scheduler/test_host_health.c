/* A job on hosts is healthy only if its work was done; messages about it and about lost hosts. */
#include <stdio.h>
#include <stdlib.h>

#include "../state/faults.h"
#include "host_cases.h"
#include "state/health/rows.h"
#include "state/hosts/tracking_jobs.h"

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

static void a_paused_rollout_makes_later_ones_miss_its_hosts(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true);
    spec.rules.at_once = 2;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_fire(w, job), overlapping = world_fire(w, job);
    assert_ended(w->f, &overlapping, RUN_SKIPPED, "overlap");
    assert_int_equal(troubles_of(w, job), 0);
    assert_int_equal(world_control(w, &run, ROLLOUT_PAUSE, 0), STATUS_OK);
    end_on(w, 1, RUN_SUCCESS);
    const struct id next = world_fire(w, job);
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
        const struct id run = world_fire(w, job);
        end_on(w, 1, is_repeated ? RUN_FAILED : RUN_SUCCESS);
        const struct id next = world_fire(w, job);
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
    spec.rules.hosts = TEXTS("web-1\0web-4");
    edit(w, job, 1, spec);
    assert_int_equal(troubles_after_success(w, job), 0);
}

static void add_failing_jobs(struct world *w, int count, bool is_on_all_hosts)
{
    for (int i = 0; i < count; i++) {
        char name[JOB_NAME_TEXT_SIZE];
        (void)snprintf(name, sizeof name, "job-%u", w->entries);
        const uint64_t job = world_create(w, host_job(name, "web-1", is_on_all_hosts));
        (void)world_trigger(w, job, NULL);
        world_finish_all(w, RUN_FAILED);
        assert_int_equal(troubles_of(w, job), TROUBLE_FAILED);
    }
}

static uint32_t count_moves_of_host_edit(struct world *w)
{
    const struct host_edit tags = {.host = 6, .changes = HOST_SETS_TAGS};
    assert_int_equal(world_edit_host(w, tags), STATUS_OK);
    return faults_committed_moves;
}

static void a_change_of_a_host_skips_the_problems_of_other_jobs(void **state)
{
    struct world *w = *state;
    add_failing_jobs(w, 1, false);
    add_failing_jobs(w, 1, true);
    add_failing_jobs(w, 1, false);
    const uint32_t moves = count_moves_of_host_edit(w);
    assert_true(moves > 0);

    add_failing_jobs(w, 10, false);
    assert_int_equal(count_moves_of_host_edit(w), moves);
}

static void only_a_job_that_tracks_hosts_is_marked(void **state)
{
    struct world *w = *state;
    const uint32_t rows = count_rows(w->f, STATE_FLEET);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    assert_int_equal(count_rows(w->f, STATE_FLEET), rows + 1);

    edit(w, job, 1, host_job("a", "*", false));
    assert_int_equal(count_rows(w->f, STATE_FLEET), rows);
    edit(w, job, 2, host_job("a", "*", true));
    assert_int_equal(count_rows(w->f, STATE_FLEET), rows + 1);

    assert_int_equal(delete_job(w->f, &w->jobs[job].id, false, NULL).status, STATUS_OK);
    assert_int_equal(count_rows(w->f, STATE_FLEET), rows);
}

static void an_upgrade_marks_the_jobs_that_track_hosts(void **state)
{
    struct fixture *f = fixture_open_unraised("lmdb", 0);
    struct id id;
    (void)state;
    fixture_raise(f, LEVEL_TRACKING_JOBS - 1);
    const struct job_spec on_one = host_job("one", "*", false), on_all = host_job("all", "*", true);
    (void)create_job(f, &on_one, &id);
    (void)create_job(f, &on_all, &id);
    assert_int_equal(count_rows(f, STATE_FLEET), 0);

    fixture_raise(f, LEVEL_TRACKING_JOBS);
    assert_int_equal(count_rows(f, STATE_FLEET), 1);
    fixture_close(f);
}

static void an_overlapped_round_brings_the_recovery(void **state)
{
    struct world *w = *state;
    const uint64_t job = world_create(w, host_job("a", "*", true));
    (void)world_fire(w, job);
    world_finish_all(w, RUN_FAILED);
    for (int round = 0; round < 2; round++) {
        (void)world_fire(w, job);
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
        (void)world_fire(w, job);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(hosts_that_are_lost_together_are_one_message),
        CASE(messages_about_hosts_are_made_good),
        CASE(a_paused_rollout_makes_later_ones_miss_its_hosts),
        CASE(a_name_that_is_no_host_misses_the_run),
        CASE(a_newer_round_hides_only_failures_that_it_has_repeated),
        CASE(a_job_fails_until_its_failed_hosts_succeed_or_leave),
        CASE(a_change_of_a_host_skips_the_problems_of_other_jobs),
        CASE(only_a_job_that_tracks_hosts_is_marked),
        cmocka_unit_test(an_upgrade_marks_the_jobs_that_track_hosts),
        CASE(an_overlapped_round_brings_the_recovery),
        CASE(a_drain_does_not_make_up_for_a_missed_run),
        CASE(a_hung_host_makes_the_job_silent),
        CASE(misses_in_a_row_are_one_message_that_names_the_host),
        CASE(a_cancelled_run_does_not_fail_by_silence),
        CASE(a_common_error_is_the_cause),
    };
    return cmocka_run_group_tests_name("host health", tests, NULL, NULL);
}
