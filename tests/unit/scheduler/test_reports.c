/* Rounds of autonomous jobs: how long they wait, and what single reports and ranges do to them. */
#include "report_cases.h"

static void a_report_and_the_leader_make_one_run(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    scene_pass(&s, due_of(&s, 1) - SECOND - s.w->f->now_ms);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 2, 1, RUN_PENDING)), STATUS_OK); /* its clock is ahead */
    pass_to(&s, 1);
    const struct id run = run_of(&s, 1);
    assert_int_equal(id_time_ms(&run), due_of(&s, 1));
    assert_int_equal(marks_of(s.w->f, s.serial).active, 1);
    assert_int_equal(hosts_of(s.w, &run, "running"), 1);
    assert_int_equal(host_run_of(s.w, &run, 1).reason, REASON_NOT_REPORTED);
    succeed(&s, 1, 6, 1);
    assert_round(&s, 1, RUN_SUCCESS, "");
    assert_int_equal(tell(&s, attempt_of(&s, DUE_ENDED, 1, 1, RUN_SUCCESS)), STATUS_STALE);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_STALE);
    assert_int_equal(tell(&s, range_of(&s, 1, 1, 1, RUN_SUCCESS)), STATUS_STALE);
    assert_int_equal(s.w->sent_count, 0);
    assert_heard(&s, 0, 0, 0);
}

static void retries_count_once_and_failures_disable_the_job(void **state)
{
    struct job_spec spec = hourly_job("web-1", false);
    spec.rules.disable_on_failure = 2;
    struct scene s = scene_begin(*state, spec);
    for (uint32_t number = 1; number <= 2; number++) {
        struct due_report last = attempt_of(&s, DUE_ENDED, 1, number, RUN_FAILED);
        const struct id run = run_of(&s, number);
        last.report.attempt = 2;
        pass_to(&s, number);
        assert_int_equal(tell(&s, attempt_of(&s, DUE_RETRIES, 1, number, RUN_FAILED)), STATUS_OK);
        assert_int_equal(tell(&s, attempt_of(&s, DUE_RETRIES, 1, number, RUN_FAILED)), STATUS_STALE);
        assert_member(s.w, &run, "reason", "retry");
        assert_true(spec_of(s.w->f, s.serial).enabled);
        assert_int_equal(tell(&s, last), STATUS_OK);
        assert_round(&s, number, RUN_FAILED, "");
        assert_member(s.w, &run, "output", "out");
        assert_int_equal(marks_of(s.w->f, s.serial).failures, number);
    }
    assert_false(spec_of(s.w->f, s.serial).enabled);
}

static void a_host_without_a_report_has_missed_the_run_until_it_reports(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    pass_to(&s, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    pass_to(&s, 2);
    assert_int_equal(tell(&s, range_of(&s, 1, 2, 2, RUN_SKIPPED)), STATUS_OK);
    assert_round(&s, 2, RUN_SKIPPED, "overlap");
    scene_pass(&s, 30 * MINUTE);
    assert_round(&s, 1, RUN_PENDING, ""); /* it has started, so it has no limit */
    set_presence(s.w, 1, PRESENCE_LOST);
    pass_to(&s, 4);
    scene_pass(&s, MINUTE);
    assert_round(&s, 1, RUN_SKIPPED, "not_reported");
    assert_round(&s, 3, RUN_SKIPPED, "not_reported");
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
    set_presence(s.w, 1, PRESENCE_UP);
    succeed(&s, 1, 1, 1);
    assert_round(&s, 1, RUN_SUCCESS, "");
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
    assert_int_equal(tell(&s, range_of(&s, 1, 3, 3, RUN_SKIPPED)), STATUS_OK);
    assert_round(&s, 3, RUN_SKIPPED, "overlap");
    assert_int_equal(troubles_of(s.w, s.serial), 0);
    assert_int_equal(s.failed, 0);
}

static void a_silent_host_that_is_up_is_missed_after_an_hour(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    pass_to(&s, 1);
    succeed(&s, 2, 6, 1);
    scene_pass(&s, HOUR - SECOND);
    assert_round(&s, 1, RUN_PENDING, "");
    scene_pass(&s, SECOND);
    assert_round(&s, 1, RUN_SUCCESS, "not_reported");
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
}

static void set_line(struct scene *s, uint32_t host, enum copy_stage stage)
{
    const struct job_row job = job_of(s->w, &s->job);
    struct copy_confirmation item = {
        .job = s->job, .host = host, .stage = stage, .held = {job.version, job.updated_ms, 7}};
    if (stage == COPY_FAILED)
        strcpy(item.text, "the line is gone");
    assert_int_equal(confirm(s->w, item), STATUS_OK);
}

static void a_line_that_runs_nowhere_fails_and_one_that_cron_has_back_does_not(void **state)
{
    struct job_spec spec = hourly_job("*", true);
    spec.rules.cron_entry = TEXTS("entry");
    struct scene s = scene_begin(*state, spec);
    for (uint32_t host = 1; host <= 2; host++) {
        struct buffer command = command_buffer();
        copy_adopt_encode(&(struct copy_adoption){s.job, host, {.path = "/etc/crontab", .digest = {9}}, 0}, 1,
                          &command);
        assert_int_equal(world_apply(s.w, &command).status, STATUS_OK);
        set_line(&s, host, COPY_ACTIVE);
    }
    set_line(&s, 1, COPY_FAILED);
    for (uint32_t number = 1; number <= 2; number++) { /* the agent is silent, or reports a skip */
        struct due_report skip = range_of(&s, 1, number, number, RUN_SKIPPED);
        const struct id run = run_of(&s, number);
        skip.report.reason = REASON_STOOD_DOWN;
        pass_to(&s, number);
        succeed(&s, 2, 2, number);
        if (number == 1)
            scene_pass(&s, 3 * SECOND);
        else
            assert_int_equal(tell(&s, skip), STATUS_OK);
        assert_member(s.w, &run, "error", "1 of 2 hosts failed: web-1: the line is gone");
        assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_FAILED);
    }
    scene_pass(&s, MINUTE);
    assert_true(s.failed > 0 && s.recovered == 0);
    set_line(&s, 1, COPY_STOOD_DOWN);
    pass_to(&s, 3);
    succeed(&s, 2, 2, 3);
    assert_round(&s, 3, RUN_SUCCESS, "");
    set_line(&s, 2, COPY_STOOD_DOWN);
    pass_to(&s, 4);
    assert_round(&s, 4, RUN_SKIPPED, "stood_down");
    assert_int_equal(troubles_of(s.w, s.serial), 0);
    assert_true(s.recovered == 1 && s.other == 0);
}

static void a_due_time_during_the_adoption_is_not_missed(void **state)
{
    struct job_spec spec = hourly_job("*", true);
    struct buffer command = command_buffer();
    spec.rules.cron_entry = TEXTS("entry");
    struct scene s = scene_begin(*state, spec);
    copy_adopt_encode(&(struct copy_adoption){s.job, 1, {.path = "/etc/crontab", .digest = {9}}, 0}, 1, &command);
    assert_int_equal(world_apply(s.w, &command).status, STATUS_OK);
    pass_to(&s, 1);
    assert_int_equal(troubles_of(s.w, s.serial), 0);
    assert_round(&s, 1, RUN_SKIPPED, "with_cron");
}

static void a_cancel_reaches_the_hosts_that_run(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    const struct id run = run_of(&s, 1);
    pass_to(&s, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    world_cancel(s.w, &run);
    assert_true(world_turn(s.w));
    assert_int_equal(count_changes(s.w->f, CHANGE_HOST_RUN), 6);
    assert_int_equal(host_run_of(s.w, &run, 1).cancel, REASON_USER);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_ENDED, 1, 1, RUN_CANCELLED)), STATUS_OK);
    assert_round(&s, 1, RUN_CANCELLED, "user");
    succeed(&s, 2, 2, 1); /* it had not heard of it */
    assert_int_equal(hosts_of(s.w, &run, "success"), 1);
}

static struct scene begin_on_all_hosts(struct world *w)
{
    struct scene s = scene_begin(w, hourly_job("*", true));
    scene_pass(&s, SECOND);
    return s;
}

static void a_boot_and_an_outdated_schedule_concern_only_their_host(void **state)
{
    struct scene s = begin_on_all_hosts(*state);
    struct job_spec spec = s.w->jobs[s.serial];
    spec.schedules[0] = "@manually";
    assert_int_equal(put_spec(s.w, spec), STATUS_OK);
    for (uint32_t number = 1; number <= 2; number++) {
        struct due_report item = attempt_of(&s, DUE_ENDED, 2, number, RUN_SUCCESS);
        item.job_version = number == 1 ? 1 : 3;
        pass_to(&s, number);
        assert_int_equal(tell(&s, item), STATUS_OK);
        assert_round(&s, number, RUN_SUCCESS, "");
        spec.schedules[0] = "@reboot";
        assert_int_equal(put_spec(s.w, spec), STATUS_OK);
    }
    assert_int_equal(troubles_of(s.w, s.serial), 0);
}

static void edit_job(const struct scene *s, const char *new_schedule)
{
    struct job_put put = {.id = s->job, .expected_version = 1, .spec = s->w->jobs[s->serial], .document = {"{}", 2}};
    if (new_schedule != NULL) {
        put.spec.schedules[0] = new_schedule;
        put.resets_mark = true;
    }
    struct buffer command = command_buffer();
    job_put_encode(&put, &command);
    assert_int_equal(world_apply(s->w, &command).status, STATUS_OK);
}

/* Host 1 reports single runs of the old schedule, and host 2 a range. Each has succeeded for the time before the edit.
 * Returns the successes that they get for the new times. */
static int count_unearned_successes(struct world *w)
{
    struct scene s = begin_on_all_hosts(w);
    pass_to(&s, 2);
    scene_pass(&s, MINUTE);
    edit_job(&s, "30 * * * *");
    pass_to(&s, 4);
    for (uint32_t number = 1; number <= 4; number++)
        succeed(&s, 1, 1, number);
    assert_int_equal(tell(&s, range_of(&s, 2, 1, 4, RUN_SUCCESS)), STATUS_OK);
    assert_int_equal(tell(&s, range_of(&s, 2, 1, 4, RUN_SUCCESS)), STATUS_STALE);
    scene_pass(&s, HOUR);

    const struct id before = run_of(&s, 2);
    assert_int_equal(hosts_of(w, &before, "success"), 2);
    int count = 0;
    for (uint32_t number = 2; number <= 3; number++) {
        const struct id run = due_run_id(&s.job, due_of(&s, number) + 30 * MINUTE);
        count += (int)hosts_of(w, &run, "success");
    }
    return count;
}

static void successes_by_an_old_schedule_cover_no_new_time(void **state)
{
    assert_int_equal(count_unearned_successes(*state), 0);
}

/* A host whose clock is a second ahead still runs the first version. */
static struct scene report_early_after_edit(struct world *w, const char *new_schedule)
{
    struct scene s = begin_on_all_hosts(w);
    edit_job(&s, new_schedule);
    scene_pass(&s, due_of(&s, 1) - SECOND - w->f->now_ms);
    succeed(&s, 2, 2, 1);
    pass_to(&s, 1);
    return s;
}

static void an_early_host_with_an_old_schedule_is_alone(void **state)
{
    const struct scene s = report_early_after_edit(*state, "@manually");
    assert_round(&s, 1, RUN_SUCCESS, "");
}

static void an_early_host_with_an_old_version_hides_no_other_host(void **state)
{
    struct scene s = report_early_after_edit(*state, NULL);
    assert_round(&s, 1, RUN_PENDING, "");

    const struct id id = run_of(&s, 1);
    struct open_run run;
    assert_true(get_open(s.w->f, &id, &run));
    assert_int_equal(run.job_version, 2);
    succeed(&s, 3, 6, 1);
    scene_pass(&s, HOUR);
    assert_round(&s, 1, RUN_SUCCESS, "not_reported");
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
}

static void impossible_reports_change_nothing(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    struct due_report items[] = {attempt_of(&s, DUE_ENDED, 2, 1, RUN_FAILED),
                                 attempt_of(&s, DUE_ENDED, 1, 1, RUN_FAILED), range_of(&s, 1, 2, 1, RUN_FAILED),
                                 attempt_of(&s, DUE_ENDED, 1, 1, RUN_RUNNING)};
    items[1].job.bytes[9]++;
    pass_to(&s, 1);
    const struct apply_result result = send_reports(&s, items, 4);
    assert_int_equal(result.status, STATUS_STALE);
    assert_int_equal(result.stale_count, 2); /* the encoder has left out two */
    assert_round(&s, 1, RUN_PENDING, "");
    assert_int_equal(ledger_of(&s, 1).count + ledger_of(&s, 2).count, 0);
}

static void a_deleted_job_leaves_no_rows_and_its_run_ends(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    struct buffer command = command_buffer();
    pass_to(&s, 1);
    succeed(&s, 2, 3, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    job_delete_encode(&(struct job_delete){.id = s.job}, &command);
    assert_int_equal(world_apply(s.w, &command).status, STATUS_OK);
    scene_pass(&s, 0);
    succeed(&s, 1, 1, 1);
    assert_round(&s, 1, RUN_CANCELLED, "job_deleted");
    assert_int_equal(ledger_of(&s, 2).count, 0);
    assert_int_equal(census_of(s.w).open_runs, 0);
}

static void after_a_handover_an_awaited_host_gets_its_run(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    struct job_spec spec = s.w->jobs[s.serial];
    for (uint32_t host = 1; host <= 6; host++)
        assert_int_equal(confirm(s.w, (struct copy_confirmation){.job = s.job,
                                                                 .host = host,
                                                                 .stage = COPY_ACTIVE,
                                                                 .held = {1, job_of(s.w, &s.job).updated_ms, 1}}),
                         STATUS_OK);
    spec.rules.is_autonomous = 0;
    assert_int_equal(put_spec(s.w, spec), STATUS_OK);
    pass_to(&s, 1);
    assert_int_equal(s.w->sent_count, 0);
    for (uint32_t host = 1; host <= 6; host++) /* the first host has decided that time */
        assert_int_equal(
            confirm(s.w,
                    (struct copy_confirmation){
                        .job = s.job, .host = host, .stage = COPY_DROPPED, .last_due_ms = due_of(&s, 1) - (host > 1)}),
            STATUS_OK);
    scene_pass(&s, 0);
    assert_int_equal(s.w->sent_count, 5);
    world_finish_all(s.w, RUN_SUCCESS);
    succeed(&s, 1, 1, 1);
    assert_round(&s, 1, RUN_SUCCESS, "");
}

/* Each two bits of *turns say how often the leader works after one event. */
static void take_turns(struct scene *s, uint32_t *turns)
{
    for (uint32_t turn = 0; turn < *turns % 4; turn++)
        (void)world_turn(s->w);
    *turns /= 4;
}

static void move_job(struct scene *s, const char *host, bool is_autonomous)
{
    struct job_spec spec = s->w->jobs[s->serial];
    spec.rules.hosts = texts_one(host);
    spec.rules.is_autonomous = is_autonomous;
    assert_int_equal(put_spec(s->w, spec), STATUS_OK);
}

static void drop_copy(struct scene *s, uint32_t host, int64_t last_due_ms)
{
    const struct copy_confirmation drop = {
        .job = s->job, .host = host, .stage = COPY_DROPPED, .last_due_ms = last_due_ms};
    assert_int_equal(confirm(s->w, drop), STATUS_OK);
}

/* Web-1 leaves a due time to web-2, and the job moves on before web-2 has reported. The bits of `story` are choices. */
static void move_twice(struct world *w, uint32_t story)
{
    const bool second_runs = story & 1, stays_autonomous = story & 2, returns = story & 4;
    const bool has_selected = story & 8;
    uint32_t turns = story >> 4;
    struct scene s = scene_begin(w, hourly_job("web-1", false));
    if (has_selected) {
        pass_to(&s, 1);
    } else { /* the edit decides the due time, and no step follows */
        scene_pass(&s, due_of(&s, 1) - SECOND - w->f->now_ms);
        w->f->now_ms += SECOND;
    }

    move_job(&s, "web-2", true);
    drop_copy(&s, 1, due_of(&s, 1) - 1);
    const struct id run = run_of(&s, 1);
    assert_int_not_equal(rollout_of(w, &run).stage, ROLLOUT_PENDING); /* it would refuse reports */
    take_turns(&s, &turns);
    move_job(&s, returns ? "web-1" : "web-3", stays_autonomous);
    take_turns(&s, &turns);
    while (copy_of(w, &s.job, 2).stage != COPY_DROPPING)
        assert_true(world_turn(w));
    drop_copy(&s, 2, due_of(&s, 1) - !second_runs);
    scene_pass(&s, SECOND);

    const bool cluster_runs = !second_runs && !stays_autonomous;
    if (w->sent_count != cluster_runs)
        fail_msg("story %u: the cluster has started %u runs", story, w->sent_count);
    const uint32_t last_host = returns ? 1 : 3, host = second_runs ? 2 : last_host;
    if (cluster_runs)
        end_on(w, host, RUN_SUCCESS);
    else
        succeed(&s, host, host, 1);
    scene_pass(&s, 0);
    assert_round(&s, 1, RUN_SUCCESS, "");
    assert_int_equal(w->sent_count, 0);
}

static void a_due_time_runs_once_however_quickly_the_job_moves(void **state)
{
    for (uint32_t story = 0; story < 16 * 4 * 4; story++) {
        assert_int_equal(setup(state), 0);
        move_twice(*state, story);
        assert_int_equal(teardown(state), 0);
    }
}

/* The host boots from an old copy of its disk. */
static void a_started_run_that_its_agent_gives_back_is_lost(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    struct job_spec spec = s.w->jobs[s.serial];
    struct copy_confirmation copy = {
        .job = s.job, .host = 1, .stage = COPY_ACTIVE, .held = {1, job_of(s.w, &s.job).updated_ms, 1}};
    struct host_presence up = presence_of(s.w, 1, PRESENCE_UP);
    struct buffer command = command_buffer();
    assert_int_equal(confirm(s.w, copy), STATUS_OK);
    pass_to(&s, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    spec.rules.is_autonomous = 0;
    assert_int_equal(put_spec(s.w, spec), STATUS_OK);
    set_presence(s.w, 1, PRESENCE_LOST);
    scene_pass(&s, SECOND);
    up.incarnation.bytes[0]++;
    host_presence_encode(&up, 1, &command);
    assert_int_equal(world_apply(s.w, &command).status, STATUS_OK);
    copy.stage = COPY_DROPPED;
    copy.last_due_ms = due_of(&s, 1) - 1;
    assert_int_equal(confirm(s.w, copy), STATUS_OK);
    scene_pass(&s, 0);
    assert_round(&s, 1, RUN_LOST, "host_restart");
    assert_int_equal(s.w->sent_count, 0);
}

static void a_backfill_leaves_out_reported_successes(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    outage_to(&s, 3, MINUTE);
    for (uint32_t host = 1; host <= 6; host++)
        assert_int_equal(tell(&s, range_of(&s, host, 1, 3, host == 4 ? RUN_SKIPPED : RUN_SUCCESS)), STATUS_OK);
    for (int with_done = 0; with_done < 2; with_done++) {
        struct buffer command = command_buffer();
        backfill_encode(&(struct backfill){.step = BACKFILL_BEGIN,
                                           .job = s.job,
                                           .id = fixture_id(s.w->f),
                                           .row = {.from_ms = due_of(&s, 1),
                                                   .to_ms = due_of(&s, 1),
                                                   .parallel = 1,
                                                   .total = 1,
                                                   .cursor_ms = due_of(&s, 1) - 1,
                                                   .with_done = with_done}},
                        &command);
        assert_int_equal(world_apply(s.w, &command).status, STATUS_OK);
        scene_pass(&s, SECOND);
        assert_int_equal(s.w->sent_count, with_done ? 6 : 1);
        assert_int_equal(s.w->sent[0].host, with_done ? 1 : 4);
        world_finish_all(s.w, RUN_SUCCESS);
    }
}

static uint64_t add_dependent(struct scene *s, int64_t window_ms)
{
    struct buffer command = command_buffer();
    struct job_spec spec = host_job("next", "web-2", false);
    uint8_t parent[sizeof s->job.bytes + 1] = {[sizeof s->job.bytes] = LINK_ON_SUCCESS};
    memcpy(parent, s->job.bytes, sizeof s->job.bytes);
    spec.id = fixture_id(s->w->f);
    spec.serial = s->serial + 1;
    spec.catchup_window_ms = window_ms;
    spec.concurrency = CONCURRENCY_FORBID;
    spec.rules.depends_count = 1;
    s->w->jobs[spec.serial] = spec;
    job_put_encode(&(struct job_put){.id = spec.id, .spec = spec, .document = {"{\"name\":\"x\"}", 12}}, &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, (struct bytes){parent, sizeof parent});
    assert_int_equal(world_apply(s->w, &command).status, STATUS_OK);
    return spec.serial;
}

static uint32_t run_dependents(struct scene *s)
{
    uint32_t count = 0;
    for (scene_pass(s, 0); s->w->sent_count > 0; scene_pass(s, 0), count++)
        end_on(s->w, 2, RUN_SUCCESS);
    return count;
}

static void late_results_start_dependents_within_their_window(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    const uint64_t next = add_dependent(&s, 3 * HOUR);
    struct due_report items[8];
    outage_to(&s, 6, MINUTE);
    (void)send_reports(&s, items, backlog_of(&s, 1, 1, "ssssss", 6, items));
    assert_int_equal(run_dependents(&s), 3);
    assert_int_equal(troubles_of(s.w, next), 0);
    set_presence(s.w, 1, PRESENCE_LOST);
    pass_to(&s, 12);
    scene_pass(&s, MINUTE);
    assert_int_equal(troubles_of(s.w, next), TROUBLE_BLOCKED);
    set_presence(s.w, 1, PRESENCE_UP);
    const uint32_t count = backlog_of(&s, 1, 7, "ssssss", 2, items);
    (void)send_reports(&s, items, count);
    assert_int_equal(run_dependents(&s), 3);
    assert_int_equal(troubles_of(s.w, next), 0);
    assert_int_equal(send_reports(&s, items, count).status, STATUS_STALE);
    assert_int_equal(run_dependents(&s), 0);
}

static void the_dependents_of_a_burst_all_run(void **state)
{
    struct job_spec spec = hourly_job("web-1", false);
    spec.schedules[0] = "*/3 * * * * *";
    struct scene s = scene_begin(*state, spec);
    s.every_ms = 3 * SECOND;
    s.zero_ms = s.w->f->now_ms / s.every_ms * s.every_ms;
    (void)add_dependent(&s, HOUR);
    pass_to(&s, 3);
    for (uint32_t number = 1; number <= 3; number++) {
        struct due_report item = attempt_of(&s, DUE_ENDED, 1, number, RUN_SUCCESS);
        item.report.started_ms = s.w->f->now_ms;
        assert_int_equal(tell(&s, item), STATUS_OK);
    }
    assert_int_equal(run_dependents(&s), 3);
}

static void the_dependents_of_a_backlog_run_oldest_first(void **state)
{
    enum { TIMES = 12 };
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    struct due_report items[TIMES];
    struct open_run run;
    (void)add_dependent(&s, 24 * HOUR);
    outage_to(&s, TIMES, MINUTE);
    scene_pass(&s, 0);
    (void)send_reports(&s, items, backlog_of(&s, 1, 1, "ssssssssssss", TIMES, items));
    for (uint32_t number = 1; number <= TIMES; number++) {
        scene_pass(&s, 0);
        assert_true(s.w->sent_count == 1 && get_open(s.w->f, &s.w->sent[0].execution, &run));
        assert_int_equal(run.scheduled_ms, due_of(&s, number));
        end_on(s.w, 2, RUN_SUCCESS);
    }
}

static void a_silent_host_is_missed_after_three_due_times_unless_it_runs_the_job(void **state)
{
    struct job_spec spec = hourly_job("*", true);
    spec.schedules[0] = "* * * * *";
    struct scene s = scene_begin(*state, spec);
    s.every_ms = MINUTE;
    s.zero_ms = s.w->f->now_ms / MINUTE * MINUTE;
    pass_to(&s, 1);
    succeed(&s, 3, 6, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 2, 1, RUN_PENDING)), STATUS_OK);
    pass_to(&s, 2);
    succeed(&s, 3, 6, 2);
    const struct id second = run_of(&s, 2);
    pass_to(&s, 5);
    assert_int_equal(host_run_of(s.w, &second, 1).phase, HOST_AWAITED);
    pass_to(&s, 6);
    assert_int_equal(host_run_of(s.w, &second, 1).phase, HOST_ENDED);
    assert_int_equal(host_run_of(s.w, &second, 2).phase, HOST_AWAITED); /* it may be in a queue */
    succeed(&s, 2, 2, 1);
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
}

static void only_a_run_that_has_started_is_in_the_way_of_a_trigger(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    pass_to(&s, 1);
    scene_pass(&s, SECOND);
    (void)world_trigger(s.w, s.serial, NULL);
    assert_int_equal(s.w->sent_count, 1);
    end_on(s.w, 1, RUN_SUCCESS);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    const struct id second = world_trigger(s.w, s.serial, NULL);
    assert_member(s.w, &second, "reason", "overlap");
}

static void a_trigger_replaces_a_run_of_the_agent(void **state)
{
    struct job_spec spec = hourly_job("web-1", false);
    spec.concurrency = CONCURRENCY_REPLACE;
    struct scene s = scene_begin(*state, spec);
    pass_to(&s, 1);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    scene_pass(&s, SECOND);
    const struct id first = run_of(&s, 1), second = world_trigger(s.w, s.serial, NULL);
    assert_int_equal(host_run_of(s.w, &first, 1).cancel, REASON_REPLACED);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_ENDED, 1, 1, RUN_CANCELLED)), STATUS_OK);
    assert_int_equal(host_run_of(s.w, &second, 1).phase, HOST_ASSIGNED);
}

static void a_round_that_only_waits_for_reports_is_not_running(void **state)
{
    struct job_spec spec = hourly_job("*", true);
    spec.rules.warn_after_ms = MINUTE;
    struct scene s = scene_begin(*state, spec);
    const struct id run = run_of(&s, 1);
    pass_to(&s, 1);
    succeed(&s, 2, 6, 1);
    scene_pass(&s, 2 * MINUTE);
    assert_member(s.w, &run, "status", "pending");
    assert_member(s.w, &run, "reason", "not_reported");
    assert_int_equal(troubles_of(s.w, s.serial), 0);
    assert_int_equal(tell(&s, attempt_of(&s, DUE_STARTED, 1, 1, RUN_PENDING)), STATUS_OK);
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_SLOW);
}

static void an_old_round_names_the_host_that_has_missed_it(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    struct due_report missed = range_of(&s, 1, 1, 6, RUN_SKIPPED);
    missed.report.reason = REASON_MISSED;
    set_presence(s.w, 1, PRESENCE_LOST);
    for (uint32_t number = 1; number <= 6; number++) {
        pass_to(&s, number);
        succeed(&s, 2, 6, number);
    }
    set_presence(s.w, 1, PRESENCE_UP);
    assert_int_equal(tell(&s, missed), STATUS_OK);
    for (uint32_t number = 1; number <= 6; number++)
        assert_round(&s, number, RUN_SUCCESS, "missed");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_report_and_the_leader_make_one_run),
        CASE(retries_count_once_and_failures_disable_the_job),
        CASE(a_host_without_a_report_has_missed_the_run_until_it_reports),
        CASE(a_silent_host_that_is_up_is_missed_after_an_hour),
        CASE(a_line_that_runs_nowhere_fails_and_one_that_cron_has_back_does_not),
        CASE(a_due_time_during_the_adoption_is_not_missed),
        CASE(a_cancel_reaches_the_hosts_that_run),
        CASE(a_boot_and_an_outdated_schedule_concern_only_their_host),
        CASE(successes_by_an_old_schedule_cover_no_new_time),
        CASE(an_early_host_with_an_old_schedule_is_alone),
        CASE(an_early_host_with_an_old_version_hides_no_other_host),
        CASE(impossible_reports_change_nothing),
        CASE(a_deleted_job_leaves_no_rows_and_its_run_ends),
        CASE(after_a_handover_an_awaited_host_gets_its_run),
        cmocka_unit_test(a_due_time_runs_once_however_quickly_the_job_moves),
        CASE(a_started_run_that_its_agent_gives_back_is_lost),
        CASE(a_backfill_leaves_out_reported_successes),
        CASE(late_results_start_dependents_within_their_window),
        CASE(the_dependents_of_a_burst_all_run),
        CASE(the_dependents_of_a_backlog_run_oldest_first),
        CASE(a_silent_host_is_missed_after_three_due_times_unless_it_runs_the_job),
        CASE(only_a_run_that_has_started_is_in_the_way_of_a_trigger),
        CASE(a_trigger_replaces_a_run_of_the_agent),
        CASE(a_round_that_only_waits_for_reports_is_not_running),
        CASE(an_old_round_names_the_host_that_has_missed_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
