/* Runs on hosts together with locks, edits, pauses, catch-up, teams and dependent jobs. */
#include <stdio.h>

#include "host_cases.h"
#include "lib/base/clock.h"
#include "state/health/rows.h"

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
    world_pass(w, REPORTS_ARRIVE_MS);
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

static void an_open_round_loses_the_hosts_that_an_edit_takes_away(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "*", true), on_nodes = host_job("b", "", false);
    spec.rules.at_once = 1;
    on_nodes.rules = (struct job_rules){.max_runs = 0};
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    edit(w, job, 1, on_nodes);
    world_elect(w);
    end_on(w, 1, RUN_SUCCESS);
    assert_int_equal(rollout_of(w, &run).counts[RUN_SUCCESS], 1);
    assert_int_equal(host_run_of(w, &run, 2).reason, REASON_HOST_REMOVED);
    assert_int_equal(count_rows(w->f, STATE_OPEN), 0);
    edit(w, job, 2, host_job("c", "web-1", false));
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
    const struct id excused = world_trigger(w, one, NULL);
    assert_ended(w->f, &excused, RUN_SKIPPED, "host_draining");
    assert_int_equal(troubles_of(w, one), 0);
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

static void a_time_that_is_due_during_a_catch_up_overlaps(void **state)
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
    assert_int_equal(hosts_of(w, &w->rounds[0].execution, "success"), 6);
    assert_ended(w->f, &w->rounds[1].execution, RUN_SKIPPED, "overlap");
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

/* The exit code of a failed report is 1. */
static void the_rest_is_skipped_only_if_each_host_says_so(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("root", "web-*", true);
    spec.rules.skip_exit_codes = (struct bytes){"\1", 1};
    const uint64_t root = world_create(w, spec), below = depend(w, "below", root, root);
    for (uint32_t working = 0; working < 2; working++) {
        const struct id run = world_trigger(w, root, NULL);
        assert_int_equal(world_report(w, 0, 5, REPORT_FINISHED, RUN_FAILED, ""), STATUS_OK);
        end_on(w, w->sent[0].host, working ? RUN_SUCCESS : RUN_FAILED);
        assert_ended(w->f, &run, RUN_SUCCESS, working ? "" : "skips_rest");
        world_finish_all(w, RUN_SUCCESS);
        assert_int_equal(marks_of(w->f, below).executions, working);
        assert_int_equal(troubles_of(w, root) | troubles_of(w, below), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_moved_run_gets_a_higher_fencing_number),
        CASE(rounds_do_not_pile_up_behind_their_own_lock),
        CASE(a_round_replaces_the_holder_of_its_lock),
        CASE(runs_do_not_pile_up_behind_an_unknown_one),
        CASE(a_run_that_never_starts_ends_without_a_timeout),
        CASE(a_replay_has_the_timeout_of_its_version),
        CASE(an_open_round_loses_the_hosts_that_an_edit_takes_away),
        CASE(a_drained_host_does_no_work),
        CASE(a_pause_holds_further_hosts_and_retries),
        CASE(a_quarantine_stops_a_round),
        CASE(a_backfill_gives_each_time_to_each_host),
        CASE(a_catch_up_gives_each_time_to_each_host),
        CASE(a_time_that_is_due_during_a_catch_up_overlaps),
        CASE(a_replay_of_failed_hosts_includes_cancelled_ones),
        CASE(delete_on_success_waits_for_each_host),
        CASE(max_runs_counts_rounds),
        CASE(max_running_counts_rounds),
        CASE(a_join_waits_for_all_hosts),
        CASE(the_rest_is_skipped_only_if_each_host_says_so),
    };
    return cmocka_run_group_tests_name("host features", tests, NULL, NULL);
}
