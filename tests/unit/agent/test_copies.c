/* What the keeper decides alone, with a controlled clock. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "../seeds.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/logging.h"
#include "machine.h"
#include "state/results/report.h"

#define EACH_MINUTE "* * * * *"
#define AT(minutes) (START + (minutes)*MINUTE)

static void put(struct job_copy copy)
{
    send_job(&copy);
    turn();
}

static void assert_ended(uint32_t job, int64_t due_ms, enum run_status outcome, enum reason reason)
{
    const struct heard *heard = heard_of(job, due_ms);
    assert_non_null(heard);
    assert_string_equal(run_status_name(heard->outcome), run_status_name(outcome));
    assert_string_equal(reason_name(heard->reason), reason_name(reason));
}

static const char *in_folder(const char *name)
{
    static char path[192];
    (void)snprintf(path, sizeof path, "%s/copies/%s", machine.folder, name);
    return path;
}

static const char *file_of(uint32_t job)
{
    char name[ID_TEXT_SIZE];
    const struct id id = job_id(job);
    id_format(JOB_ID_PREFIX, &id, name);
    return in_folder(name);
}

static enum run_status always_fails(const struct started *run)
{
    (void)run;
    return RUN_FAILED;
}

static enum run_status fails_each_third(const struct started *run)
{
    return run->due_ms / MINUTE % 3 == 0 ? RUN_FAILED : RUN_SUCCESS;
}

/* --- what is due --- */

static void test_without_copies_no_file_and_no_timer(void **state)
{
    (void)state;
    assert_true(copies_work(machine.copies) == INT64_MAX);
    assert_int_not_equal(access(in_folder(""), F_OK), 0);
}

static void test_missed_run_policies_after_a_suspend(void **state)
{
    (void)state;
    for (uint32_t policy = 0; policy < MISSED_POLICY_COUNT; policy++) {
        struct job_copy copy = job_of(policy, EACH_MINUTE);
        copy.spec.missed_policy = policy;
        copy.spec.concurrency = CONCURRENCY_FORBID;
        copy.spec.catchup_limit = COPY_RUNS_MAX + 22;
        put(copy);
    }
    sleep_for(200 * MINUTE + 30 * SECOND);
    turn();
    for (int minute = 1; minute <= 200; minute++) {
        assert_int_equal(starts_of(MISSED_POLICY_EXECUTE_ONE, AT(minute)), minute == 200);
        assert_int_equal(starts_of(MISSED_POLICY_EXECUTE_ALL, AT(minute)), minute > 50);
        assert_ended(MISSED_POLICY_IGNORE, AT(minute), RUN_SKIPPED, REASON_IGNORED);
    }
    assert_ended(MISSED_POLICY_EXECUTE_ONE, AT(199), RUN_SKIPPED, REASON_MISSED);
    assert_ended(MISSED_POLICY_EXECUTE_ALL, AT(50), RUN_SKIPPED, REASON_CATCHUP_LIMIT);
    assert_int_equal(machine.started[0].trigger, TRIGGER_CATCHUP);
}

static void test_pauses_calendars_and_drain_skip_with_their_reason(void **state)
{
    static const char period[] = "{\"periods\":[{\"from\":\"2027-01-01T00:04:00Z\",\"to\":\"2027-01-01T00:05:00Z\"}]}";
    struct job_copy copy = job_of(1, EACH_MINUTE);
    struct buffer pauses, calendars;
    (void)state;
    buffer_init(&pauses, 100);
    buffer_init(&calendars, 200);
    job_copy_add_pause(&pauses, AT(2), AT(3));
    job_copy_add_calendar(&calendars, false, (struct bytes){period, sizeof period - 1});
    copy.pauses = buffer_bytes(&pauses);
    copy.calendars = buffer_bytes(&calendars);
    put(copy);
    pass(5 * MINUTE);
    machine.is_paused = true;
    pass(MINUTE);
    machine.is_paused = false;
    copy.is_draining = true;
    copy.spec.missed_policy = MISSED_POLICY_IGNORE;
    put(copy);
    pass(MINUTE);
    assert_int_equal(machine.started_count, 3);
    assert_ended(1, AT(2), RUN_SKIPPED, REASON_PAUSED);
    assert_ended(1, AT(4), RUN_SKIPPED, REASON_CALENDAR);
    assert_ended(1, AT(6), RUN_SKIPPED, REASON_HOST_PAUSED);
    assert_ended(1, AT(7), RUN_SKIPPED, REASON_HOST_DRAINING);
    buffer_deinit(&pauses);
    buffer_deinit(&calendars);
}

static void test_a_missing_zone_and_new_zone_data(void **state)
{
    struct job_copy copy = job_of(1, "0 12 * * *");
    (void)state;
    strcpy(copy.spec.timezone, "Europe/Berlin");
    machine.zone = "No/Such";
    put(copy);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_FAILED);
    machine.zone = NULL;
    pass(12 * HOUR);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_ACTIVE);
    machine.zone = "Europe/Athens";
    pass(DAY);
    assert_int_equal(machine.started_count, 2);
    assert_int_equal(starts_of(1, START + 11 * HOUR) + starts_of(1, START + DAY + 10 * HOUR), 2);
}

static void test_calendars_follow_new_zone_data_and_survive_its_loss(void **state)
{
    static const char only[] = "{\"timezone\":\"Europe/Berlin\",\"days\":[\"2027-01-01\",\"2027-01-02\"]}",
                      exclude[] = "{\"timezone\":\"Europe/Berlin\",\"days\":[\"2027-01-02\"]}";
    struct job_copy copy = job_of(1, "30 23 * * *");
    struct buffer calendars;
    (void)state;
    buffer_init(&calendars, 400);
    job_copy_add_calendar(&calendars, true, (struct bytes){only, sizeof only - 1});
    job_copy_add_calendar(&calendars, false, (struct bytes){exclude, sizeof exclude - 1});
    copy.calendars = buffer_bytes(&calendars);
    put(copy); /* 23:30 UTC is on the next day in Berlin, and on the same day in London */
    machine.zone = "Europe/London";
    pass(2 * HOUR);
    machine.zone = "No/Such";
    pass(3 * DAY);
    assert_true(machine.started_count == 1 && starts_of(1, START + 23 * HOUR + 30 * MINUTE) == 1);
    job_copy_add_calendar(&calendars, false, (struct bytes){"{", 1});
    copy.calendars = buffer_bytes(&calendars);
    put(copy);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_FAILED);
    buffer_deinit(&calendars);
}

static void test_an_edit_catches_nothing_up(void **state)
{
    struct job_copy edited = job_of(1, EACH_MINUTE);
    (void)state;
    put(job_of(1, "@daily"));
    pass(HOUR + 30 * SECOND);
    edited.spec.version = 2;
    put(edited);
    assert_int_equal(machine.started_count + machine.heard_count, 0);
    pass(30 * SECOND);
    assert_int_equal(starts_of(1, AT(61)), 1);
}

static void test_spread_and_jitter_survive_a_reboot(void **state)
{
    struct job_copy copy = job_of(1, "@hourly");
    (void)state;
    copy.spread_offset_ms = 20 * MINUTE;
    copy.spec.rules.jitter_ms = 10 * MINUTE;
    put(copy);
    pass(65 * MINUTE);
    reboot(MINUTE, NULL);
    pass(50 * MINUTE);
    assert_int_equal(machine.started_count, 1);
    assert_in_range(machine.started[0].at_ms, AT(80) + 1, AT(90));
}

static void test_reboot_with_a_delay_counts_from_the_boot(void **state)
{
    (void)state;
    put(job_of(1, "@reboot 5m"));
    reboot(MINUTE, NULL);
    pass(4 * MINUTE);
    reboot(MINUTE, NULL); /* a boot that ends before the delay has no run */
    pass(2 * MINUTE);
    restart(MINUTE);
    pass(MINUTE);
    assert_int_equal(machine.started_count, 0);
    pass(2 * MINUTE);
    assert_int_equal(machine.started_count, 1);
    pass(10 * MINUTE);
    assert_int_equal(machine.started_count, 1);
}

static void test_reboot_with_a_delay_counts_from_the_start_of_a_container(void **state)
{
    (void)state;
    put(job_of(1, "@reboot 5m"));
    machine.start_boot_ms = 2 * DAY;
    reboot(MINUTE, NULL);
    pass(4 * MINUTE);
    assert_int_equal(machine.started_count, 0);
    pass(2 * MINUTE);
    assert_int_equal(machine.started_count, 1);
}

static void test_reboot_runs_once_in_each_later_boot(void **state)
{
    (void)state;
    put(job_of(1, "@reboot"));
    restart(MINUTE);
    pass(MINUTE);
    assert_int_equal(machine.started_count, 0);
    reboot(MINUTE, NULL);
    pass(MINUTE);
    restart(MINUTE);
    pass(MINUTE);
    assert_int_equal(machine.started_count, 1);
    assert_ended(1, AT(3) + 1, RUN_SUCCESS, REASON_NONE);
}

static void test_reboot_runs_only_if_the_job_is_enabled_and_in_its_bounds(void **state)
{
    struct job_copy copies[4];
    (void)state;
    for (uint32_t job = 0; job < 4; job++)
        copies[job] = job_of(job, "@reboot");
    copies[0].spec.enabled = false;
    copies[1].spec.rules.start_ms = AT(2);
    copies[2].spec.rules.end_ms = AT(1);
    copies[3].spec.rules.end_ms = AT(2);
    for (uint32_t job = 0; job < 4; job++)
        put(copies[job]);
    reboot(MINUTE, NULL);
    pass(5 * MINUTE);
    assert_true(machine.started_count == 1 && machine.started[0].job == 3);
}

/* --- adopted lines --- */

static void adopt(enum missed_policy policy)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    copy.spec.missed_policy = policy;
    copy.cron_entry = (struct bytes){"entry", 5};
    put(copy);
    copy_start_after(machine.copies, copies_at(machine.copies, 0), machine.wall_ms);
    turn();
}

static void assert_minutes(int first, int last, enum reason reason)
{
    for (int minute = first; minute <= last; minute++) {
        assert_int_equal(starts_of(1, AT(minute)), reason == REASON_NONE);
        assert_ended(1, AT(minute), reason == REASON_NONE ? RUN_SUCCESS : RUN_SKIPPED, reason);
    }
}

static void test_an_adopted_line_runs_five_minutes_late_and_misses_older_times(void **state)
{
    (void)state;
    adopt(MISSED_POLICY_IGNORE);
    restart(10 * MINUTE);
    turn();
    restart(MINUTE + 20 * SECOND);
    turn();
    assert_minutes(1, 4, REASON_MISSED);
    assert_minutes(5, 11, REASON_NONE);
}

static void test_an_adopted_line_ignores_the_times_before_the_boot(void **state)
{
    (void)state;
    adopt(MISSED_POLICY_IGNORE);
    reboot(3 * MINUTE + 30 * SECOND, NULL);
    restart(MINUTE);
    turn();
    assert_minutes(1, 3, REASON_IGNORED);
    assert_minutes(4, 4, REASON_NONE);
    reboot(2 * MINUTE, NULL);
    restart(7 * MINUTE);
    turn();
    assert_minutes(5, 6, REASON_IGNORED);
    assert_minutes(7, 8, REASON_MISSED);
    assert_minutes(9, 13, REASON_NONE);
}

static void test_a_late_line_runs_no_time_that_cron_may_have_run(void **state)
{
    (void)state;
    pass(2 * MINUTE + 20 * SECOND);
    adopt(MISSED_POLICY_IGNORE);
    restart(MINUTE);
    turn();
    assert_true(machine.started_count == 1 && machine.heard_count == 1); /* none from before the adoption */
    machine.crontab_changed_ms = AT(5) + 30 * SECOND;
    restart(3 * MINUTE);
    turn();
    assert_minutes(4, 5, REASON_MISSED);
    assert_minutes(6, 6, REASON_NONE);
    restart(7 * MINUTE);
    copy_set_stage(machine.copies, copies_at(machine.copies, 0), KEPT_STOOD_DOWN, "");
    turn();
    assert_minutes(7, 13, REASON_STOOD_DOWN);
    copy_set_stage(machine.copies, copies_at(machine.copies, 0), KEPT_ACTIVE, "");
    turn();
    restart(2 * MINUTE);
    copy_drop(machine.copies, copies_at(machine.copies, 0)); /* released meanwhile */
    turn();
    assert_int_equal(machine.started_count, 2);
}

static void test_an_adopted_line_with_a_policy_follows_it(void **state)
{
    (void)state;
    adopt(MISSED_POLICY_EXECUTE_ONE);
    restart(3 * MINUTE + 30 * SECOND);
    turn();
    assert_minutes(1, 2, REASON_MISSED);
    assert_minutes(3, 3, REASON_NONE);
}

/* --- the clock --- */

static void test_clock_set_back_as_in_cron(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    put(job_of(2, "30 0 * * *"));
    pass(HOUR);
    machine.wall_ms -= 40 * MINUTE;
    pass(20 * MINUTE);
    assert_int_equal(starts_of(1, AT(30)), 2);
    assert_int_equal(starts_of(2, AT(30)), 1);
    machine.wall_ms += 20 * MINUTE + 30 * SECOND; /* right again: the first pass has decided these */
    pass(MINUTE);
    assert_int_equal(starts_of(1, AT(60)) + starts_of(1, AT(61)), 2);
    pass(4 * HOUR);
    machine.wall_ms = AT(20); /* a correction of a wrong clock */
    pass(HOUR);
    assert_int_equal(starts_of(2, AT(30)), 2);
}

static void test_five_minutes_repeat_nothing(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    pass(SECOND);
    for (int i = 0; i < 6; i++) {
        const int64_t back_ms = i % 2 == 0 ? 3 * SECOND : 5 * MINUTE;
        pass(20 * MINUTE);
        machine.wall_ms -= back_ms;
        if (i / 2 == 1)
            restart(0);
        if (i / 2 == 2)
            reboot(0, NULL);
        pass(back_ms);
    }
    for (int minute = 1; minute <= 120; minute++)
        assert_int_equal(starts_of(1, AT(minute)), 1);
}

static void test_a_boot_waits_for_a_clock_that_is_behind(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    pass(HOUR);
    reboot(-30 * MINUTE, NULL);
    pass(5 * MINUTE);
    restart(0);
    pass(MINUTE);
    machine.wall_ms = AT(61); /* NTP */
    turn();
    assert_int_equal(machine.started_count, 61);
    reboot(-30 * MINUTE, NULL);
    pass(CLOCK_WAIT_MS - SECOND);
    assert_int_equal(machine.started_count, 61);
    pass(2 * MINUTE);
    assert_true(machine.started_count > 61);
}

/* --- runs --- */

static void test_concurrency(void **state)
{
    (void)state;
    machine.duration_ms = 150 * SECOND;
    for (uint32_t policy = 0; policy < CONCURRENCY_COUNT; policy++) {
        struct job_copy copy = job_of(policy, "1-3 * * * *");
        copy.spec.concurrency = policy;
        copy.spec.max_concurrent = 2;
        put(copy);
    }
    pass(30 * MINUTE);
    assert_ended(CONCURRENCY_FORBID, AT(2), RUN_SKIPPED, REASON_OVERLAP);
    assert_ended(CONCURRENCY_ALLOW, AT(2), RUN_SUCCESS, REASON_NONE);
    assert_ended(CONCURRENCY_ALLOW, AT(3), RUN_SKIPPED, REASON_MAX_CONCURRENT);
    assert_ended(CONCURRENCY_REPLACE, AT(1), RUN_CANCELLED, REASON_REPLACED);
    assert_ended(CONCURRENCY_REPLACE, AT(3), RUN_SUCCESS, REASON_NONE);
    assert_ended(CONCURRENCY_QUEUE, AT(2), RUN_SUCCESS, REASON_NONE);
    assert_ended(CONCURRENCY_QUEUE, AT(3), RUN_SKIPPED, REASON_OVERLAP);
    assert_ended(CONCURRENCY_QUEUE_ALL, AT(3), RUN_SUCCESS, REASON_NONE);
    machine.assigned = 1; /* a triggered run */
    pass(32 * MINUTE);
    assert_ended(CONCURRENCY_FORBID, AT(61), RUN_SKIPPED, REASON_OVERLAP);
}

static void test_a_queue_has_a_limit(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    copy.spec.concurrency = CONCURRENCY_QUEUE_ALL;
    machine.duration_ms = DAY;
    put(copy);
    pass((COPY_RUNS_MAX + 1) * MINUTE);
    assert_int_equal(machine.heard_count, 1);
    assert_ended(1, AT(COPY_RUNS_MAX + 1), RUN_SKIPPED, REASON_QUEUE_FULL);
}

static void test_retries_survive_a_reboot_and_a_cut_attempt_is_lost(void **state)
{
    struct job_copy copy = job_of(1, "@hourly");
    (void)state;
    copy.spec.retry.max_attempts = 3;
    machine.outcome_of = always_fails;
    put(copy);
    pass(HOUR + 10 * SECOND);
    reboot(10 * SECOND, NULL);
    pass(10 * MINUTE);
    assert_int_equal(machine.started_count, 3);
    assert_true(machine.started[1].at_ms == AT(61) && machine.started[2].at_ms == AT(63));
    assert_int_equal(heard_of(1, AT(60))->attempt, 3);
    machine.duration_ms = HOUR;
    pass(HOUR);
    reboot(MINUTE, NULL);
    pass(10 * MINUTE);
    assert_int_equal(machine.started_count, 4);
    assert_ended(1, AT(120), RUN_LOST, REASON_HOST_RESTART);
}

/* `pauses` gets one without an end. */
static void pause_from(struct job_copy *copy, struct buffer *pauses, int64_t from_ms)
{
    buffer_init(pauses, 100);
    job_copy_add_pause(pauses, from_ms, AT(100000));
    copy->pauses = buffer_bytes(pauses);
}

static void test_retries_and_waiting_runs_wait_in_a_pause(void **state)
{
    struct job_copy copies[] = {job_of(0, "1 0 * * *"), job_of(1, "1 0 * * *")};
    struct buffer pauses;
    (void)state;
    machine.outcome_of = always_fails;
    copies[0].spec.retry.max_attempts = 2;
    copies[1].spread_offset_ms = 5 * MINUTE;
    copies[1].spec.catchup_window_ms = 2 * MINUTE;
    for (size_t i = 0; i < 2; i++)
        put(copies[i]);
    pass(MINUTE + SECOND);
    for (size_t i = 0; i < 2; i++) {
        struct job_copy paused = copies[i];
        pause_from(&paused, &pauses, machine.wall_ms);
        put(paused);
        buffer_deinit(&pauses);
    }
    pass(HOUR);
    assert_int_equal(machine.started_count, 1);
    for (size_t i = 0; i < 2; i++)
        put(copies[i]);
    assert_true(starts_of(0, AT(1)) == 2 && starts_of(1, AT(1)) == 1);
}

static void test_late_times_run_one_after_the_other_as_on_a_node(void **state)
{
    struct job_copy copy = job_of(1, "*/3 * * * * *");
    (void)state;
    copy.spec.concurrency = CONCURRENCY_FORBID;
    machine.duration_ms = 2 * SECOND;
    put(copy);
    restart(20 * SECOND);
    pass(8 * SECOND);
    assert_ended(1, START + 6 * SECOND, RUN_SKIPPED, REASON_MISSED);
    for (int i = 0; i < 4; i++) { /* the latest missed time, then those within the threshold */
        assert_true(machine.started[i].due_ms == START + (9 + 3 * i) * SECOND);
        assert_true(machine.started[i].at_ms == START + (20 + 2 * i) * SECOND);
        assert_int_equal(machine.started[i].trigger, i == 0 ? TRIGGER_CATCHUP : TRIGGER_SCHEDULE);
    }
    assert_ended(1, START + 21 * SECOND, RUN_SKIPPED, REASON_OVERLAP);
}

static void test_a_start_takes_the_orders_before_it_catches_up(void **state)
{
    enum { DELETED, DISABLED, PAUSED, UNCHANGED };
    struct job_copy disabled = job_of(DISABLED, EACH_MINUTE), paused = job_of(PAUSED, EACH_MINUTE);
    struct buffer pauses;
    (void)state;
    for (uint32_t job = DELETED; job <= UNCHANGED; job++)
        put(job_of(job, EACH_MINUTE));
    restart(MINUTE + 30 * SECOND);
    copies_await_orders(machine.copies);
    pass(SECOND);
    assert_false(copies_are_settled(machine.copies)); /* no line goes back to cron */
    send_order(PROTOCOL_DROP, DELETED);
    disabled.spec.enabled = false;
    disabled.spec.version = 2;
    put(disabled);
    pause_from(&paused, &pauses, START + SECOND);
    put(paused);
    buffer_deinit(&pauses);
    send_order(PROTOCOL_COMPARED, 0);
    assert_true(machine.started_count == 1 && starts_of(UNCHANGED, AT(1)) == 1);
    assert_ended(DISABLED, AT(1), RUN_SKIPPED, REASON_DISABLED);
    assert_ended(PAUSED, AT(1), RUN_SKIPPED, REASON_PAUSED);
}

static void test_the_wait_for_orders_ends_and_makes_no_time_missed(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    copy.spec.missed_policy = MISSED_POLICY_IGNORE;
    copy.spec.catchup_window_ms = SECOND;
    put(copy);
    set_link(false);
    restart(MINUTE + 9 * SECOND);
    copies_await_orders(machine.copies);
    pass(ORDERS_WAIT_MS - 1);
    assert_int_equal(machine.started_count, 0);
    pass(1);
    assert_int_equal(starts_of(1, AT(1)), 1);
    sleep_for(AT(2) + 11 * SECOND - machine.wall_ms);
    turn();
    assert_int_equal(starts_of(1, AT(2)), 0);
}

static void test_nothing_starts_without_the_sync(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    machine.sync_fails = true;
    pass(MINUTE + SECOND);
    assert_int_equal(machine.started_count, 0);
    machine.sync_fails = false;
    turn();
    assert_int_equal(starts_of(1, AT(1)), 1);
}

static void test_a_keeper_that_is_killed_after_the_sync_loses_no_run(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    machine.kill_in = 2;
    pass(MINUTE);
    assert_int_equal(machine.kill_in, 0);
    assert_ended(1, AT(1), RUN_SUCCESS, REASON_NONE);
}

static void test_a_thousand_copies_in_one_second(void **state)
{
    (void)state;
    machine.forgets_disk = true;
    machine.places = 100;
    machine.duration_ms = 10;
    for (uint32_t job = 0; job < HOST_COPIES_MAX; job++) {
        const struct job_copy copy = job_of(job, EACH_MINUTE);
        send_job(&copy);
    }
    turn();
    restart(0);
    machine.syncs = 0;
    pass(MINUTE + SECOND);
    for (uint32_t job = 0; job < HOST_COPIES_MAX; job++)
        assert_true(starts_of(job, AT(1)) == 1 && heard_of(job, AT(1))->outcome == RUN_SUCCESS);
    assert_int_equal(machine.most_running, 100);
    assert_in_range(machine.syncs, 1, 80); /* a sync covers 16 starts, which a power cut can lose before they begin */
}

/* --- the backlog --- */

static void test_a_long_backlog_has_each_due_time_once(void **state)
{
    enum { COUNT = 1500 };
    uint64_t count = 0, failed = 0;
    (void)state;
    machine.outcome_of = fails_each_third;
    machine.forgets_disk = true;
    put(job_of(1, EACH_MINUTE));
    set_link(false);
    pass(COUNT * MINUTE);
    restart(0);
    set_link(true);
    turn();
    assert_int_equal(machine.heard_count, BACKLOG_RESULTS_MAX);
    assert_in_range(machine.most_unacknowledged, 1, PROTOCOL_BACKLOG_WINDOW);
    for (uint32_t i = 0; i < machine.heard_count; i++) {
        const struct heard *heard = &machine.heard[i];
        assert_true(heard->after_ms == AT((int64_t)count) && heard->first_ms == heard->after_ms + MINUTE);
        assert_true(heard->is_backlog && heard->has_more == (i + 1 < machine.heard_count));
        assert_true(i < BACKLOG_RESULTS_MAX - BACKLOG_RESULTS_WHOLE || heard->has_output);
        count += heard->count;
        failed += heard->outcome == RUN_FAILED ? heard->count : heard->failed;
    }
    assert_true(count == COUNT && failed == COUNT / 3);
    assert_int_equal(directory_bytes(in_folder("output")), 0);
}

static void test_an_old_failure_stays_whole(void **state)
{
    (void)state;
    machine.forgets_disk = true;
    put(job_of(1, EACH_MINUTE));
    set_link(false);
    pass(10 * MINUTE);
    machine.outcome_of = always_fails;
    pass(BACKLOG_FAILURES_WHOLE * MINUTE);
    machine.outcome_of = NULL;
    pass(400 * MINUTE);
    set_link(true);
    turn();
    assert_true(heard_of(1, AT(10))->count == 10 && heard_of(1, AT(11))->has_output);
}

static void test_output_goes_first(void **state)
{
    (void)state;
    machine.output_bytes = BACKLOG_OUTPUT_MAX / 4;
    machine.outcome_of = fails_each_third;
    put(job_of(1, EACH_MINUTE));
    set_link(false);
    pass(6 * MINUTE);
    assert_in_range(directory_bytes(in_folder("output")), 1, BACKLOG_OUTPUT_MAX);
    machine.withholds_acks = true;
    set_link(true);
    turn();
    for (int minute = 1; minute <= 6; minute++)
        assert_true(heard_of(1, AT(minute))->attempt == 1 &&
                    heard_of(1, AT(minute))->has_output == (minute == 3 || minute >= 5));
    const struct protocol_output from = {heard_of(1, AT(3))->name, machine.output_bytes - 100000, {NULL, 0}};
    (void)copies_take(machine.copies, &(struct protocol_message){.type = PROTOCOL_RESEND, .output = from});
    turn();
    assert_int_equal(machine.output_received, 100000);
}

static void test_the_job_with_most_output_loses_it(void **state)
{
    (void)state;
    machine.output_bytes = BACKLOG_OUTPUT_MAX / 5;
    put(job_of(1, "1 * * * *"));
    put(job_of(2, EACH_MINUTE));
    put(job_of(3, "2 * * * *"));
    set_link(false);
    pass(63 * MINUTE);
    set_link(true);
    turn();
    assert_true(heard_of(1, AT(61))->has_output && heard_of(3, AT(62))->has_output);
    assert_false(heard_of(2, AT(30))->has_output);
}

static void test_results_of_an_unknown_job_wait_for_its_import(void **state)
{
    const struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    put(copy);
    machine.withholds_acks = true;
    pass(MINUTE);
    send_order(PROTOCOL_KEEP, 1);
    pass(2 * MINUTE);
    assert_true(machine.started_count == 3 && machine.heard_count == 1);
    put(copy);
    assert_true(machine.heard_count == 4 && machine.heard[1].first_ms == AT(1) && machine.heard[3].is_backlog);
}

/* --- drops and damage --- */

static void test_a_drop_tells_the_last_due_time_and_erases_the_job(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    copy.spread_offset_ms = 30 * SECOND;
    machine.duration_ms = MINUTE;
    put(copy);
    pass(2 * MINUTE + SECOND); /* one runs, and one waits for its offset */
    send_order(PROTOCOL_DROP, 1);
    assert_true(machine.told.stage == PROTOCOL_COPY_DROPPED && machine.told.has_results);
    assert_true(machine.told.last_due_ms == AT(2) - 1);
    assert_int_not_equal(access(file_of(1), F_OK), 0);
    send_order(PROTOCOL_FORGET, 1);
    restart(0);
    pass(5 * MINUTE);
    assert_true(machine.started_count == 1 && machine.heard_count == 1 && !machine.told.has_results);
    send_order(PROTOCOL_FORGET, 1);
    reboot(0, NULL);
    assert_int_equal(copies_count(machine.copies), 0);
}

static void test_a_drop_is_confirmed_when_no_run_could_overlap(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    copy.spec.concurrency = CONCURRENCY_FORBID;
    machine.duration_ms = 5 * MINUTE;
    put(copy);
    pass(MINUTE + SECOND);
    send_order(PROTOCOL_DROP, 1);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_DROPPING);
    restart(0);
    pass(4 * MINUTE);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_DROPPING);
    machine.assigned = 1; /* a triggered run */
    pass(MINUTE);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_DROPPING);
    machine.assigned = 0;
    turn();
    assert_true(machine.told.stage == PROTOCOL_COPY_DROPPED && machine.told.last_due_ms < AT(2));
    assert_int_equal(machine.started_count, 1);
}

static void test_damaged_files(void **state)
{
    (void)state;
    put(job_of(1, EACH_MINUTE));
    pass(MINUTE + SECOND);
    assert_int_equal(truncate(in_folder("records"), 0), 0);
    restart(0);
    pass(MINUTE);
    assert_true(starts_of(1, AT(1)) == 1 && starts_of(1, AT(2)) == 1);
    assert_int_equal(truncate(file_of(1), 40), 0);
    restart(0);
    turn();
    assert_true(machine.told.stage == PROTOCOL_COPY_FAILED && machine.told.stamp == 0);
    put(job_of(1, EACH_MINUTE));
    pass(MINUTE);
    assert_int_equal(machine.started_count, 3);
}

/* --- other orders, and the status --- */

static void cancel_run(uint32_t job, int64_t due_ms, enum reason reason)
{
    const struct id id = job_id(job);
    send_message(&(struct protocol_message){.type = PROTOCOL_CANCEL, .cancel = {{due_run_id(&id, due_ms), 1}, reason}});
    turn();
}

static void test_a_cancel_ends_only_its_run_and_a_lost_lease_none(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    copy.spec.concurrency = CONCURRENCY_QUEUE_ALL;
    copy.spec.retry.max_attempts = 3;
    machine.duration_ms = HOUR;
    put(copy);
    pass(3 * MINUTE + SECOND); /* one runs, and two wait */
    cancel_run(1, AT(1), REASON_NODE_LOSS);
    cancel_run(2, AT(1), REASON_USER);
    assert_true(machine.running_count == 1 && machine.heard_count == 0);
    cancel_run(1, AT(2), REASON_NONE);
    assert_ended(1, AT(2), RUN_CANCELLED, REASON_USER);
    cancel_run(1, AT(1), REASON_COUNT); /* a reason of a newer version */
    pass(SECOND);
    assert_ended(1, AT(1), RUN_CANCELLED, REASON_USER);
    assert_true(starts_of(1, AT(1)) == 1 && starts_of(1, AT(2)) == 0 && starts_of(1, AT(3)) == 1);
}

static struct protocol_piece ask(uint32_t job, uint32_t offset)
{
    send_message(&(struct protocol_message){.type = PROTOCOL_ASK, .piece = {.job = job_id(job), .offset = offset}});
    return machine.piece;
}

static void test_the_document_of_a_job_comes_in_pieces(void **state)
{
    enum { HEAD_SIZE = 9 }; /* the anchor, and whether the job is enabled */
    static char document[PROTOCOL_PIECE_MAX + 100];
    struct job_copy copy = job_of(1, EACH_MINUTE);
    (void)state;
    memset(document, ' ', sizeof document);
    copy.document = (struct bytes){document, sizeof document};
    put(copy);
    const struct protocol_piece first = ask(1, 0), last = ask(1, PROTOCOL_PIECE_MAX), behind = ask(1, UINT32_MAX);
    assert_true(first.size == HEAD_SIZE + sizeof document && first.data.size == PROTOCOL_PIECE_MAX);
    assert_true(last.offset == PROTOCOL_PIECE_MAX && last.data.size == HEAD_SIZE + 100);
    assert_memory_equal(first.digest, last.digest, PROTOCOL_DIGEST_SIZE);
    assert_true(behind.offset == first.size && behind.data.size == 0);
    assert_int_equal(ask(2, 0).size, 0);
    send_order(PROTOCOL_DROP, 1);
    assert_int_equal(ask(1, 0).size, 0);
}

static void test_wrong_orders_leave_other_jobs_running(void **state)
{
    const struct job_copy other = job_of(3, EACH_MINUTE);
    struct buffer encoded;
    (void)state;
    put(job_of(1, EACH_MINUTE));
    send_order(PROTOCOL_KEEP, 2);
    send_order(PROTOCOL_FORGET, 2);
    send_order(PROTOCOL_FORGET, 1); /* it is not dropped */
    send_order(PROTOCOL_DROP, 2);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_DROPPED);
    buffer_init(&encoded, JOB_COPY_MAX);
    job_copy_encode(&other, &encoded);
    for (uint32_t job = 1; job <= 2; job++) {
        for (size_t size = encoded.size / 2; size <= encoded.size; size += (encoded.size + 1) / 2) {
            machine.told.stage = PROTOCOL_COPY_ACTIVE;
            send_message(&(struct protocol_message){.type = PROTOCOL_JOB,
                                                    .order = {job_id(job), 7, {encoded.data, size}, false}});
            turn();
            assert_true(machine.told.stage == PROTOCOL_COPY_FAILED && machine.told.stamp == 7);
        }
    }
    buffer_deinit(&encoded);
    pass(MINUTE);
    assert_true(copies_count(machine.copies) == 1 && machine.started_count == 1 && starts_of(1, AT(1)) == 1);
}

static void assert_status_has(const char *part)
{
    struct buffer text;
    buffer_init(&text, 1 << 16);
    struct json_writer writer = json_writer_on(&text);
    json_object_begin(&writer);
    copies_describe(machine.copies, &writer);
    json_object_end(&writer);
    if (strstr(text.data, part) == NULL)
        fail_msg("%s lacks %s", text.data, part);
    buffer_deinit(&text);
}

static void test_the_status_has_runs_backlog_and_problems(void **state)
{
    struct job_copy copy = job_of(1, EACH_MINUTE), broken = job_of(2, EACH_MINUTE);
    (void)state;
    copy.spec.concurrency = CONCURRENCY_QUEUE_ALL;
    strcpy(broken.spec.timezone, "No/Such");
    put(copy);
    put(broken);
    set_link(false);
    pass(2 * MINUTE + SECOND);
    machine.duration_ms = HOUR;
    pass(2 * MINUTE);
    assert_status_has("\"stage\":\"failed\",\"message\":\"\\\"No/Such\\\" is not a known time zone");
    assert_status_has("\"running\":1,\"waiting\":1,\"backlog\":2}");
    machine.sync_fails = true;
    pass(2 * MINUTE);
    assert_status_has("cannot write copies/records");
    machine.sync_fails = false;
    pass(MINUTE);
    reboot(-HOUR, NULL);
    turn();
    assert_status_has("waits up to 10 minutes for NTP");
}

/* --- each failure --- */

/* A job with a retry and output runs with a link and without, is edited, and is dropped; the keeper restarts. */
static void play_a_short_life(void)
{
    struct job_copy copy = job_of(1, EACH_MINUTE);
    copy.spec.retry = (struct job_retry){2, SECOND, SECOND, 1000, 0};
    machine.outcome_of = fails_each_third;
    machine.output_bytes = 100;
    machine.duration_ms = 5 * SECOND;
    put(copy);
    pass(MINUTE + 10 * SECOND);
    set_link(false);
    pass(2 * MINUTE - 8 * SECOND);
    restart(SECOND);
    pass(20 * SECOND);
    set_link(true);
    copy.spec.version++;
    put(copy);
    pass(MINUTE);
    send_order(PROTOCOL_DROP, 1);
    send_order(PROTOCOL_FORGET, 1);
}

static void assert_no_attempt_started_twice(void)
{
    for (const struct started *a = machine.started; a < machine.started + machine.started_count; a++)
        for (const struct started *b = machine.started; b < a; b++)
            assert_false(a->job == b->job && a->due_ms == b->due_ms && a->attempt == b->attempt);
}

static void test_after_any_one_failure_nothing_starts_twice_and_the_job_can_run(void **state)
{
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    uint32_t failures = 0;
    for (bool has_failed = true; has_failed; failures++) {
        machine.fail_in = failures + 1;
        log_setup(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, nowhere); /* most of these failures are logged */
        play_a_short_life();
        has_failed = machine.fail_in == 0;
        machine.fail_in = 0;
        put(job_of(1, EACH_MINUTE));
        pass(AT(6) + 10 * SECOND - machine.wall_ms);
        assert_no_attempt_started_twice();
        if (starts_of(1, AT(5)) != 1 || heard_of(1, AT(5)) == NULL)
            fail_msg("the job does not run after failure %u", failures + 1);
        assert_true(machine_tear_down(state) == 0 && machine_set_up(state) == 0);
    }
    assert_true(failures > 50 && close(nowhere) == 0);
}

/* --- random faults --- */

static void do_a_random_thing(struct random *random, bool steps_back)
{
    const int64_t ms = (int64_t)random_below(random, 4 * MINUTE);
    switch (random_below(random, 9)) {
    case 0:
        restart(ms);
        break;
    case 1:
        reboot(ms, random);
        break;
    case 2:
        machine.kill_in = 1 + (uint32_t)random_below(random, 12);
        break;
    case 3:
        set_link(!machine.is_linked);
        break;
    case 4:
        sleep_for(ms);
        break;
    case 5:
        machine.wall_ms += steps_back ? -ms / 2 : ms;
        break;
    case 6:
        machine.duration_ms = ms;
        machine.withholds_acks = ms % 2;
        break;
    default:
        break;
    }
    pass((int64_t)random_below(random, 3 * MINUTE));
}

static void check_due_time(uint32_t job, int64_t due_ms)
{
    const struct heard *heard = heard_of(job, due_ms);
    uint32_t attempts = 0;
    assert_non_null(heard);
    for (uint32_t i = 0; i < machine.started_count; i++) {
        if (machine.started[i].job == job && machine.started[i].due_ms == due_ms) {
            assert_true(machine.started[i].attempt > attempts);
            attempts = machine.started[i].attempt;
        }
    }
    if (heard->outcome == RUN_SKIPPED)
        assert_true(attempts == 0 && heard->reason != REASON_NONE);
    else if (heard->outcome != RUN_LOST)
        assert_true(attempts > 0);
    for (const struct heard *again = heard; again < machine.heard + machine.heard_count; again++)
        if (again->job == job && again->count > 0 && again->first_ms <= due_ms && due_ms <= again->last_ms)
            assert_int_equal(again->outcome, heard->outcome);
}

/* With steps back, the schedule has fixed times, which never run twice. */
static void run_seed(uint64_t seed)
{
    enum { JOBS = 3 };
    const bool steps_back = seed % 2;
    struct random random;
    random_seed(&random, seed);
    machine.outcome_of = fails_each_third;
    machine.places = 1 + (uint32_t)random_below(&random, 8);
    for (uint32_t job = 0; job < JOBS; job++) {
        struct job_copy copy = job_of(job, steps_back ? "1 0 * * *" : EACH_MINUTE);
        static const char *const fixed[] = {"1 0 * * *",  "8 0 * * *",  "15 0 * * *", "22 0 * * *",
                                            "29 0 * * *", "36 0 * * *", "43 0 * * *", "50 0 * * *"};
        for (copy.spec.schedule_count = 1; steps_back && copy.spec.schedule_count < 8; copy.spec.schedule_count++)
            copy.spec.schedules[copy.spec.schedule_count] = fixed[copy.spec.schedule_count];
        copy.spec.concurrency = (enum concurrency)random_below(&random, CONCURRENCY_COUNT);
        copy.spec.missed_policy = (enum missed_policy)random_below(&random, steps_back ? 2 : MISSED_POLICY_COUNT);
        copy.spec.retry.max_attempts = 1 + (uint32_t)random_below(&random, 2);
        copy.spread_offset_ms = (int64_t)random_below(&random, 2) * 45 * SECOND;
        copy.spec.rules.end_ms = AT(60);
        put(copy);
    }
    while (machine.wall_ms < AT(60))
        do_a_random_thing(&random, steps_back);
    machine.kill_in = 0;
    machine.duration_ms = 0;
    machine.withholds_acks = false;
    set_link(true);
    pass(2 * HOUR);
    for (uint32_t job = 0; job < JOBS; job++)
        for (int minute = 1; minute < (steps_back ? 51 : 60); minute += steps_back ? 7 : 1)
            if (!steps_back || heard_of(job, AT(minute)) == NULL || heard_of(job, AT(minute))->outcome != RUN_SKIPPED)
                check_due_time(job, AT(minute)); /* a time that was dropped is due again after a step back */
}

static void test_each_due_time_starts_once_or_has_a_reason(void **state)
{
    for (struct seeds seeds = seeds_of(12); seeds_next(&seeds);) {
        run_seed(seeds.current);
        assert_true(machine_tear_down(state) == 0 && machine_set_up(state) == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_without_copies_no_file_and_no_timer),
        TEST(test_missed_run_policies_after_a_suspend),
        TEST(test_pauses_calendars_and_drain_skip_with_their_reason),
        TEST(test_a_missing_zone_and_new_zone_data),
        TEST(test_calendars_follow_new_zone_data_and_survive_its_loss),
        TEST(test_an_edit_catches_nothing_up),
        TEST(test_spread_and_jitter_survive_a_reboot),
        TEST(test_reboot_with_a_delay_counts_from_the_boot),
        TEST(test_reboot_with_a_delay_counts_from_the_start_of_a_container),
        TEST(test_reboot_runs_once_in_each_later_boot),
        TEST(test_reboot_runs_only_if_the_job_is_enabled_and_in_its_bounds),
        TEST(test_an_adopted_line_runs_five_minutes_late_and_misses_older_times),
        TEST(test_an_adopted_line_ignores_the_times_before_the_boot),
        TEST(test_a_late_line_runs_no_time_that_cron_may_have_run),
        TEST(test_an_adopted_line_with_a_policy_follows_it),
        TEST(test_clock_set_back_as_in_cron),
        TEST(test_five_minutes_repeat_nothing),
        TEST(test_a_boot_waits_for_a_clock_that_is_behind),
        TEST(test_concurrency),
        TEST(test_a_queue_has_a_limit),
        TEST(test_retries_survive_a_reboot_and_a_cut_attempt_is_lost),
        TEST(test_retries_and_waiting_runs_wait_in_a_pause),
        TEST(test_late_times_run_one_after_the_other_as_on_a_node),
        TEST(test_a_start_takes_the_orders_before_it_catches_up),
        TEST(test_the_wait_for_orders_ends_and_makes_no_time_missed),
        TEST(test_nothing_starts_without_the_sync),
        TEST(test_a_keeper_that_is_killed_after_the_sync_loses_no_run),
        TEST(test_a_thousand_copies_in_one_second),
        TEST(test_a_long_backlog_has_each_due_time_once),
        TEST(test_an_old_failure_stays_whole),
        TEST(test_output_goes_first),
        TEST(test_the_job_with_most_output_loses_it),
        TEST(test_results_of_an_unknown_job_wait_for_its_import),
        TEST(test_a_drop_tells_the_last_due_time_and_erases_the_job),
        TEST(test_a_drop_is_confirmed_when_no_run_could_overlap),
        TEST(test_damaged_files),
        TEST(test_a_cancel_ends_only_its_run_and_a_lost_lease_none),
        TEST(test_the_document_of_a_job_comes_in_pieces),
        TEST(test_wrong_orders_leave_other_jobs_running),
        TEST(test_the_status_has_runs_backlog_and_problems),
        TEST(test_after_any_one_failure_nothing_starts_twice_and_the_job_can_run),
        TEST(test_each_due_time_starts_once_or_has_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
