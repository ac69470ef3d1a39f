/* The agent in place of cron: who has a minute, the copies of lines, and what keeps the real cron. */
#include <stdio.h>
#include <sys/stat.h>

#include "agent/takeover/minutes.h"
#include "agent/takeover/service.h"
#include "agent/takeover/survey.h"
#include "machine.h"
#include "state/watched/decline.h"

static struct error err;

/* --- the minute protocol --- */

enum { TICK_MS = 100, STORY_MINUTES = 12 };

struct story {
    struct stand_in stand_in;
    bool has_stand_in, is_connected;
    enum { AGENT_WELL, AGENT_REFUSING, AGENT_FROZEN, AGENT_DEAD, AGENT_STATES } agent;
    int64_t cron_minute_ms; /* the real cron has started in this minute, or has run it */
    uint32_t by_agent[STORY_MINUTES + 1], by_cron[STORY_MINUTES + 1];
};

static void start_cron(struct story *story, bool has_stand_in, int64_t now_ms)
{
    story->has_stand_in = has_stand_in;
    story->is_connected = false;
    story->stand_in = stand_in_begin(now_ms);
    story->cron_minute_ms = minute_of(now_ms);
}

/* True: it gives a minute. */
static bool tick_stand_in(struct story *story, int64_t now_ms)
{
    struct stand_in *stand_in = &story->stand_in;
    if (story->is_connected && story->agent == AGENT_DEAD) {
        story->is_connected = false;
        stand_in_hear(stand_in, ANSWER_NONE, now_ms);
    } else if (stand_in->answer == ANSWER_AWAITED && story->agent != AGENT_FROZEN) {
        stand_in_hear(stand_in, story->agent == AGENT_WELL ? ANSWER_YES : ANSWER_NO, now_ms);
    }
    const enum stand_in_step step = stand_in_next(stand_in, now_ms, now_ms - START + DAY);
    if (step == STAND_IN_ASK) {
        story->is_connected = story->agent != AGENT_DEAD;
        stand_in_hear(stand_in, story->is_connected ? ANSWER_AWAITED : ANSWER_NONE, now_ms);
    } else if (step == STAND_IN_GIVE) {
        story->is_connected = false;
        assert_int_equal(stand_in->given.until_ms, minute_of(now_ms));
    } else if (step == STAND_IN_LEAVE) {
        start_cron(story, false, now_ms);
    }
    return step == STAND_IN_GIVE;
}

static void tick(struct story *story, int64_t now_ms)
{
    const int64_t minute = (now_ms - START) / MINUTE;
    if (story->has_stand_in) {
        story->by_agent[minute] += tick_stand_in(story, now_ms);
        return;
    }
    story->by_cron[minute] += minute_of(now_ms) > story->cron_minute_ms;
    story->cron_minute_ms = minute_of(now_ms);
}

static void each_minute_has_one_owner(void **state)
{
    uint32_t by_agent = 0, by_cron = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        struct story story = {.agent = AGENT_WELL};
        struct random random;
        random_seed(&random, seed);
        start_cron(&story, false, START);
        for (int64_t now_ms = START; now_ms < START + STORY_MINUTES * MINUTE + SECOND; now_ms += TICK_MS) {
            const int64_t second_ms = now_ms % MINUTE;
            tick(&story, now_ms);
            if (random_below(&random, second_ms >= MINUTES_ASK_MS ? 60 : 400) == 0)
                story.agent = random_below(&random, 2) == 0 ? AGENT_WELL : random_below(&random, AGENT_STATES);
            if (random_below(&random, 400) == 0 && second_ms < 57 * SECOND) /* a takeover, or a restart of cron */
                start_cron(&story, true, now_ms);
            if (random_below(&random, 3000) == 0 && story.has_stand_in) /* it is killed */
                start_cron(&story, false, now_ms);
        }
        for (int minute = 1; minute <= STORY_MINUTES; minute++) {
            if (story.by_agent[minute] + story.by_cron[minute] != 1)
                fail_msg("seed %d, minute %d: agent %u, cron %u", (int)seed, minute, story.by_agent[minute],
                         story.by_cron[minute]);
            by_agent += story.by_agent[minute];
            by_cron += story.by_cron[minute];
        }
    }
    assert_true(by_agent > 300 && by_cron > 300);
}

static enum stand_in_step step_at(struct stand_in *stand_in, int64_t ms)
{
    return stand_in_next(stand_in, START + ms, DAY + ms);
}

static void a_silent_agent_has_until_second_55(void **state)
{
    struct stand_in stand_in = stand_in_begin(START + 20 * SECOND);
    (void)state;
    assert_int_equal(step_at(&stand_in, 49999), STAND_IN_WAIT);
    assert_int_equal(step_at(&stand_in, 50000), STAND_IN_ASK);
    stand_in_hear(&stand_in, ANSWER_AWAITED, START + 50000);
    assert_int_equal(step_at(&stand_in, 54999), STAND_IN_WAIT);
    assert_int_equal(step_at(&stand_in, 55000), STAND_IN_LEAVE);
}

static void a_yes_is_final_from_second_58(void **state)
{
    (void)state;
    for (int64_t ended_ms = 57999; ended_ms <= 58000; ended_ms++) {
        struct stand_in stand_in = stand_in_begin(START);
        assert_int_equal(step_at(&stand_in, 50000), STAND_IN_ASK);
        stand_in_hear(&stand_in, ANSWER_YES, START + 50000);
        stand_in_hear(&stand_in, ANSWER_NONE, START + ended_ms);
        assert_int_equal(step_at(&stand_in, ended_ms), ended_ms < 58000 ? STAND_IN_LEAVE : STAND_IN_WAIT);
    }
}

/* --- the copies of lines --- */

enum { LINES_MAX = 4 };
static struct line_of_file lines[LINES_MAX];
static struct buffer entries[LINES_MAX];
static uint32_t line_count;
static struct stand_in stand_in;

static int lines_set_up(void **state)
{
    line_count = 0;
    stand_in = stand_in_begin(START);
    return machine_set_up_lines(state);
}

static int lines_tear_down(void **state)
{
    for (int i = 0; i < LINES_MAX; i++)
        buffer_deinit(&entries[i]);
    return machine_tear_down(state);
}
#define LINES_TEST(name) cmocka_unit_test_setup_teardown(name, lines_set_up, lines_tear_down)

/* Returns the number by which the machine knows it. */
static uint32_t write_line(uint32_t index, const char *schedule, const char *command)
{
    const struct cron_entry entry = {CRON_KIND_CRONTAB,
                                     CRON_FLAVOUR_DEBIAN,
                                     schedule,
                                     {schedule},
                                     1,
                                     false,
                                     machine.zone != NULL ? machine.zone : "UTC",
                                     "root",
                                     command,
                                     "",
                                     {"", 0}};
    buffer_deinit(&entries[index]);
    buffer_init(&entries[index], CRON_ENTRY_SIZE_MAX);
    cron_entry_encode(&entry, &entries[index]);
    lines[index] =
        (struct line_of_file){cron_entry_id(buffer_bytes(&entries[index])), buffer_bytes(&entries[index]), index, 0};
    line_count = index < line_count ? line_count : index + 1;
    return load_le32(lines[index].id.bytes + 12);
}

static void read_files_with(struct crontabs files)
{
    files.lines = lines;
    files.count = line_count;
    assert_int_equal(lines_put(machine.copies, &files, minute_of(machine.wall_ms), &err), STATUS_OK);
    turn();
}

static void read_files(void)
{
    read_files_with((struct crontabs){.is_partial = false});
}

/* At this time, the stand-in gives what the agent has accepted. */
static void give_at(int64_t at_ms)
{
    machine.boot_ms += at_ms > machine.wall_ms ? at_ms - machine.wall_ms : MINUTE;
    machine.wall_ms = at_ms;
    stand_in.answer = ANSWER_YES;
    if (stand_in_next(&stand_in, machine.wall_ms, machine.boot_ms) == STAND_IN_GIVE)
        lines_give(machine.copies, &stand_in.given);
}

static void run_at(int64_t at_ms)
{
    give_at(at_ms);
    turn();
}

static void a_range_of_declines_says_so(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "flock -n /lock tick");
    (void)state;
    machine.cause = (struct bytes){WATCHED_CAUSE_DECLINED, strlen(WATCHED_CAUSE_DECLINED)};
    machine.forgets_disk = true;
    read_files();
    set_link(false);
    for (int minute = 1; minute <= BACKLOG_RESULTS_MAX + 10; minute++)
        run_at(START + minute * MINUTE);

    restart(0);
    set_link(true);
    turn();
    assert_true(heard_of(line, START + MINUTE)->count > 1);
    assert_int_equal(heard_of(line, START + MINUTE)->reason, REASON_DECLINED);
}

static void only_given_minutes_run(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    read_files();
    pass(3 * MINUTE + 20 * SECOND);
    assert_int_equal(machine.started_count, 0);
    stand_in = stand_in_begin(machine.wall_ms);
    run_at(START + 4 * MINUTE);
    assert_true(lines_have_started(machine.copies));
    pass(10 * MINUTE);
    assert_int_equal(machine.started_count, 1);
    assert_int_equal(heard_of(line, START + 4 * MINUTE)->outcome, RUN_SUCCESS);
    assert_int_equal(heard_of(line, START + MINUTE)->reason, REASON_WITH_CRON);
    assert_int_equal(heard_of(line, START + MINUTE)->count, 3);
}

static void five_minutes_back_repeat_nothing(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    read_files();
    for (int minute = 1; minute <= 30; minute++) {
        run_at(START + minute * MINUTE);
        for (int again = minute - 5; minute % 10 == 0 && again <= minute; again++) {
            run_at(START + again * MINUTE);
            if (minute == 20) {
                restart(0);
                read_files();
            }
        }
    }
    for (int minute = 1; minute <= 30; minute++)
        assert_int_equal(starts_of(line, START + minute * MINUTE), 1);
}

static void cron_gets_no_minute_that_a_small_step_repeats(void **state)
{
    (void)state;
    for (int back = 1; back <= 6; back++) {
        struct stand_in one = stand_in_begin(START);
        int64_t wall_ms = START - back * MINUTE;
        for (int64_t boot_ms = SECOND; stand_in_next(&one, wall_ms, boot_ms) != STAND_IN_LEAVE; boot_ms += SECOND)
            wall_ms += SECOND; /* the agent is down */
        assert_int_equal(minute_of(wall_ms), back <= 5 ? START : START - back * MINUTE);
    }
}

static void a_killed_agent_runs_its_minute_once_or_reports_it(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    read_files();
    for (uint32_t step = 1; step <= 8; step++) {
        machine.kill_in = step;
        run_at(START + step * MINUTE);
        machine.kill_in = 0;
        restart(5 * SECOND);
        lines_give(machine.copies, &stand_in.given);
        read_files();
        const struct heard *heard = heard_of(line, START + step * MINUTE);
        assert_true(starts_of(line, START + step * MINUTE) == 1 ||
                    (starts_of(line, START + step * MINUTE) == 0 && heard->outcome == RUN_LOST));
    }
}

/* The agent accepts the first minute at second 50. */
static void accept_minute(void)
{
    read_files();
    pass(MINUTES_ASK_MS);
    assert_true(lines_accept(machine.copies, START + MINUTE));
}

static void return_under_cron(void)
{
    const int64_t minute_ms = minute_of(machine.wall_ms);
    lines_give(machine.copies, &(struct minutes){minute_ms, minute_ms, minute_ms});
    read_files();
}

static void a_reboot_makes_an_accepted_minute_missed(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick"), fixed = write_line(1, "1 0 * * *", "backup");
    const uint32_t later = write_line(2, "2 0 * * *", "clean");
    (void)state;
    accept_minute();
    reboot(3 * MINUTE, NULL);
    reboot(MINUTE, NULL); /* before it has stored anything */
    return_under_cron();
    assert_int_equal(machine.started_count, 0);
    assert_int_equal(heard_of(line, START + MINUTE)->reason, REASON_MISSED);
    assert_int_equal(heard_of(fixed, START + MINUTE)->reason, REASON_MISSED);
    assert_int_equal(heard_of(line, START + 2 * MINUTE)->reason, REASON_WITH_CRON);
    assert_int_equal(heard_of(later, START + 2 * MINUTE)->reason, REASON_WITH_CRON);
}

static void an_ordinary_reboot_misses_nothing(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    accept_minute();
    run_at(START + MINUTE);
    pass(20 * SECOND);
    reboot(MINUTE, NULL); /* after the minute has run */
    return_under_cron();
    assert_true(lines_accept(machine.copies, START + 3 * MINUTE) && lines_accept(machine.copies, 0));
    reboot(MINUTE, NULL); /* after it has taken its yes back */
    return_under_cron();
    assert_true(lines_accept(machine.copies, START + 4 * MINUTE));
    reboot(SECOND, NULL); /* cron is back in time */
    pass(MINUTE);
    return_under_cron();
    assert_true(lines_accept(machine.copies, START + 5 * MINUTE));
    restart(MINUTE); /* the stand-in has left the minute to cron */
    return_under_cron();
    assert_int_equal(heard_of(line, START + MINUTE)->outcome, RUN_SUCCESS);
    for (int minute = 2; minute <= 5; minute++)
        assert_int_equal(heard_of(line, START + minute * MINUTE)->reason, REASON_WITH_CRON);
}

static void no_minute_is_accepted_without_the_disk(void **state)
{
    (void)state;
    (void)write_line(0, "2 0 * * *", "backup");
    read_files();
    machine.sync_fails = true;
    assert_true(lines_accept(machine.copies, START + MINUTE)); /* nothing is due */
    assert_false(lines_accept(machine.copies, START + 2 * MINUTE));
}

static bool is_with_cron(bool has_stand_in, int64_t at_ms)
{
    const struct second_pass found = lines_second_pass(machine.copies, at_ms);
    return cron_keeps_pass(&found, has_stand_in, at_ms);
}

static void cron_keeps_a_repeated_hour_with_a_fixed_time(void **state)
{
    const int64_t change_ms = START + 303 * DAY + HOUR; /* 2027-10-31, 03:00 becomes 02:00 in Berlin */
    (void)state;
    machine.zone = "Europe/Berlin";
    (void)write_line(0, "*/5 2 * * *", "tick");
    (void)write_line(1, "0,59 1,3 * * *", "around");
    (void)write_line(2, "30 2 * * 1", "on mondays");
    read_files();
    assert_false(is_with_cron(false, change_ms));
    for (int i = 0; i < 2; i++) {
        (void)write_line(3, i == 0 ? "0 2 * * *" : "59 2 * * 0", "backup");
        read_files();
        for (int64_t ms = -5 * HOUR; ms < 5 * HOUR; ms += 10 * SECOND) {
            assert_int_equal(is_with_cron(false, change_ms + ms), ms >= -2 * MINUTE && ms < HOUR);
            assert_int_equal(is_with_cron(true, change_ms + ms), ms >= -2 * MINUTE && ms < 0);
        }
    }
    assert_false(is_with_cron(false, START + 86 * DAY + HOUR)); /* in spring */
}

/* The host sleeps from 02:35 of the first pass until 02:10 of the second. */
static void a_stand_in_keeps_the_minutes_that_cron_would_repeat(void **state)
{
    const int64_t change_ms = START + 303 * DAY + HOUR, woken_ms = change_ms + 10 * MINUTE;
    (void)state;
    machine.zone = "Europe/Berlin";
    (void)write_line(0, "*/5 2 * * *", "tick");
    (void)write_line(1, "20,40 1-3 * * *", "backup");
    read_files();
    assert_int_equal(lines_repeats(machine.copies, change_ms - 41 * MINUTE).end_ms, 0);
    assert_int_equal(lines_repeats(machine.copies, change_ms - 25 * MINUTE).end_ms, change_ms + 20 * MINUTE);
    const struct second_pass repeats = lines_repeats(machine.copies, woken_ms);
    for (int agent = 0; agent < AGENT_STATES; agent++) {
        struct story story = {.agent = agent};
        int64_t now_ms = woken_ms + 20 * SECOND;
        start_cron(&story, true, change_ms - 25 * MINUTE);
        for (; story.has_stand_in && now_ms < change_ms + HOUR; now_ms += TICK_MS) {
            story.stand_in.repeats = repeats;
            assert_true(now_ms - story.stand_in.given.until_ms <= MINUTE || now_ms < woken_ms + 30 * SECOND);
            (void)tick_stand_in(&story, now_ms);
        }
        assert_int_equal(minute_of(now_ms), change_ms + (agent == AGENT_WELL ? HOUR : 40 * MINUTE));
    }
}

static void a_line_that_cron_ignores_keeps_its_job(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    const struct crontabs broken = {.ignored = &lines[0].file, .ignored_count = 1};
    (void)state;
    read_files();
    line_count = 0;
    read_files_with(broken);
    run_at(START + MINUTE);
    restart(0);
    read_files_with(broken);
    run_at(START + 2 * MINUTE);
    assert_int_equal(heard_of(line, START + MINUTE)->reason, REASON_LINE_IGNORED);
    assert_int_equal(heard_of(line, START + 2 * MINUTE)->reason, REASON_LINE_IGNORED);
    assert_int_equal(machine.told.stage, PROTOCOL_COPY_ACTIVE);
    line_count = 1;
    read_files();
    run_at(START + 3 * MINUTE);
    assert_int_equal(machine.started_count, 1);
    line_count = 0;
    read_files_with(broken);
    read_files(); /* the corrected file lacks it */
    assert_true(machine.told.stage == PROTOCOL_COPY_DROPPED && machine.told.has_left);
}

static void a_line_of_an_unread_file_keeps_its_job(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    read_files();
    line_count = 0;
    read_files_with((struct crontabs){.is_partial = true});
    run_at(START + MINUTE); /* the agent had accepted it */
    pass(MINUTE);
    lines_give(machine.copies, &(struct minutes){START + 2 * MINUTE, START + 2 * MINUTE, START + 2 * MINUTE});
    turn();
    assert_int_equal(heard_of(line, START + MINUTE)->reason, REASON_MISSED);
    assert_int_equal(heard_of(line, START + 2 * MINUTE)->reason, REASON_WITH_CRON);
    assert_true(machine.started_count == 0 && machine.told.stage == PROTOCOL_COPY_ACTIVE);
}

static void a_late_minute_runs_no_new_line_and_misses_a_deleted_one(void **state)
{
    const uint32_t stays = write_line(0, "* * * * *", "stays"), deleted = write_line(1, "* * * * *", "deleted");
    (void)state;
    read_files();
    give_at(START + MINUTE);
    restart(2 * MINUTE);
    const uint32_t added = write_line(1, "* * * * *", "added");
    lines_give(machine.copies, &stand_in.given);
    read_files();
    assert_int_equal(machine.started_count, 1);
    assert_int_equal(starts_of(stays, START + MINUTE), 1);
    assert_int_equal(heard_of(deleted, START + MINUTE)->reason, REASON_MISSED);
    assert_null(heard_of(added, START + MINUTE));
}

static void a_much_later_minute_runs_only_fixed_times(void **state)
{
    const uint32_t repeating = write_line(0, "* * * * *", "tick"), fixed = write_line(1, "1 0 * * *", "backup");
    (void)state;
    read_files();
    give_at(START + MINUTE);
    sleep_for(HOUR);
    turn();
    assert_int_equal(heard_of(repeating, START + MINUTE)->reason, REASON_MISSED);
    assert_int_equal(starts_of(fixed, START + MINUTE), 1);
}

static void steps_of_the_clock_count_as_under_cron(void **state)
{
    const uint32_t repeating = write_line(0, "* * * * *", "tick"), fixed = write_line(1, "30 0-23 * * *", "backup");
    (void)state;
    read_files();
    run_at(START + 3 * MINUTE);
    assert_int_equal(machine.started_count, 3);
    run_at(START + 40 * MINUTE);
    assert_int_equal(starts_of(fixed, START + 30 * MINUTE), 1);
    assert_int_equal(machine.started_count, 5);
    run_at(START + 39 * MINUTE + 40 * SECOND); /* a small step back */
    run_at(START + 40 * MINUTE);
    assert_int_equal(starts_of(repeating, START + 40 * MINUTE), 1);
    run_at(START + 10 * HOUR);
    assert_int_equal(machine.started_count, 6);
    const uint32_t nightly = write_line(2, "2 10 * * *", "nightly");
    read_files();
    run_at(START + 10 * HOUR + 2 * MINUTE);
    run_at(START + 10 * HOUR + 30 * SECOND);
    run_at(START + 10 * HOUR + MINUTE);
    run_at(START + 10 * HOUR + 2 * MINUTE);
    assert_int_equal(starts_of(repeating, START + 10 * HOUR + 2 * MINUTE), 1); /* unlike under cron */
    for (int minute = -6; minute <= 2; minute++)
        run_at(START + 10 * HOUR + minute * MINUTE);
    assert_int_equal(starts_of(repeating, START + 10 * HOUR + 2 * MINUTE), 2);
    assert_int_equal(starts_of(nightly, START + 10 * HOUR + 2 * MINUTE), 1);
}

static void equal_lines_all_run_and_have_one_result(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    (void)write_line(1, "* * * * *", "tick");
    read_files();
    run_at(START + MINUTE);
    assert_int_equal(starts_of(line, START + MINUTE), 2);
    assert_int_equal(machine.heard_count, 1);
}

static enum run_status fail_all(const struct started *run)
{
    (void)run;
    return RUN_FAILED;
}

static void one_ack_settles_the_failures_of_equal_lines(void **state)
{
    (void)state;
    (void)write_line(0, "* * * * *", "tick");
    (void)write_line(1, "* * * * *", "tick");
    machine.outcome_of = fail_all;
    machine.withholds_acks = true;
    read_files();
    run_at(START + MINUTE);
    send_message(&(struct protocol_message){.type = PROTOCOL_ACK, .ack = machine.heard[0].name});
    set_link(true);
    turn();
    assert_int_equal(machine.heard_count, 2);
}

static void each_time_of_a_skipped_hour_runs(void **state)
{
    const int64_t change_ms = START + 86 * DAY + HOUR; /* 2027-03-28, 02:00 in Berlin */
    (void)state;
    machine.zone = "Europe/Berlin";
    const uint32_t fixed = write_line(0, "0,30 2-3 * * *", "backup"), hourly = write_line(1, "@hourly", "clean");
    machine.wall_ms = change_ms - MINUTE;
    stand_in = stand_in_begin(machine.wall_ms);
    read_files();
    run_at(change_ms);
    pass(40 * SECOND);
    assert_int_equal(starts_of(fixed, change_ms), 3);
    assert_int_equal(starts_of(hourly, change_ms), 1);
}

static void a_changed_line_names_its_former_one(void **state)
{
    (void)state;
    (void)write_line(0, "@daily", "backup");
    const struct id former = lines[0].id;
    read_files();
    assert_true(machine.told.is_from_takeover);
    (void)write_line(0, "@daily", "backup --all");
    read_files();
    restart(0);
    turn();
    send_message(&(struct protocol_message){.type = PROTOCOL_FORGET, .order.job = former});
    set_link(true);
    turn();
    assert_int_equal(copies_count(machine.copies), 1);
    assert_memory_equal(&machine.told.former, &former, sizeof former);
    assert_false(machine.told.is_from_takeover);
    line_count = 0;
    read_files();
    assert_true(machine.told.stage == PROTOCOL_COPY_DROPPED && machine.told.has_left && machine.told.entry.size > 0);
}

static void a_failure_to_store_keeps_the_former_lines(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    (void)state;
    read_files();
    (void)write_line(0, "* * * * *", "edited");
    (void)write_line(1, "61 * * * *", "not valid");
    assert_int_equal(lines_put(machine.copies, &(struct crontabs){.lines = lines, .count = line_count}, START, &err),
                     STATUS_INVALID);
    run_at(START + MINUTE);
    assert_int_equal(starts_of(line, START + MINUTE), 1);
    assert_int_equal(machine.started_count, 1);
    assert_int_equal(copies_count(machine.copies), 1);
}

static void no_order_of_a_node_touches_a_line_or_gets_its_output(void **state)
{
    const uint32_t line = write_line(0, "* * * * *", "tick");
    struct job_copy forged = job_of(1, "@every 1s");
    (void)state;
    machine.duration_ms = 30 * SECOND;
    machine.output_bytes = 100;
    machine.withholds_acks = true;
    read_files();
    run_at(START + MINUTE);
    forged.spec.id = lines[0].id;
    send_job(&forged);
    const struct protocol_attempt attempt = {machine.running[0].report.execution, 1};
    send_message(&(struct protocol_message){.type = PROTOCOL_CANCEL, .cancel = {attempt, REASON_USER}});
    for (enum protocol_type type = PROTOCOL_DROP; type <= PROTOCOL_KEEP; type++)
        send_message(&(struct protocol_message){.type = type, .order.job = lines[0].id});
    pass(3 * SECOND); /* the keeper looks at it */
    pass(37 * SECOND);
    send_message(&(struct protocol_message){.type = PROTOCOL_RESEND, .output.attempt = attempt});
    run_at(START + 2 * MINUTE);
    const struct heard *heard = heard_of(line, START + MINUTE);
    assert_int_equal(machine.started_count, 2);
    assert_true(heard->outcome == RUN_SUCCESS && !heard->has_output && heard->stream_bytes == 0);
    assert_int_equal(machine.output_received + machine.piece.size, 0);
    machine.shares_output = true;
    pass(3 * SECOND); /* the keeper looks at it */
    pass(37 * SECOND);
    assert_true(heard_of(line, START + 2 * MINUTE)->has_output && machine.output_received > 0);
}

/* --- causes --- */

static const char *plan(const char *settings)
{
    static char text[ERROR_MESSAGE_SIZE];
    struct unit unit;
    struct buffer out;
    unit_init(&unit, "cron.service");
    buffer_init(&out, UNIT_BYTES_MAX);
    (void)snprintf(text, sizeof text, "[Service]\nExecStart=/usr/sbin/cron -f $EXTRA_OPTS\nKillMode=process\n%s",
                   settings);
    assert_int_equal(unit_parse(&unit, (struct bytes){text, strlen(text)}, &err), STATUS_OK);
    (void)snprintf(text, sizeof text, "%s",
                   cron_service_plan(&unit, "/bin/agent", &out, &err) ? err.message : out.data);
    buffer_deinit(&out);
    unit_deinit(&unit);
    return text;
}

static void only_a_plain_service_is_taken_over(void **state)
{
    char drop_in[ERROR_MESSAGE_SIZE];
    (void)state;
    strcpy(drop_in,
           plan("EnvironmentFile=-/etc/default/cron\nRestart=on-failure\nExecReload=/bin/kill -URG $MAINPID\n"));
    assert_non_null(strstr(drop_in, "' /bin/agent /usr/sbin/cron -f $EXTRA_OPTS\n"));
    assert_string_equal(plan(drop_in), drop_in);
    assert_string_equal(plan("ProtectHome=yes\nProtectHome=no\nProcSubset=all\nLoadCredential=\n"), drop_in);
    assert_non_null(strstr(plan("ProtectHome=yes\n"), "has ProtectHome="));
    assert_non_null(strstr(plan("Type=forking\n"), "has Type="));
    assert_non_null(strstr(plan("KillMode=mixed\n"), "lacks KillMode=process"));
    assert_non_null(strstr(plan("ExecStart=\nExecStart=/usr/bin/nice /usr/sbin/cron -f\n"), "path of cron"));
}

static void put(const char *path, const char *text)
{
    char full[FILE_PATH_SIZE];
    (void)snprintf(full, sizeof full, "%s%.*s", machine.folder, (int)(strrchr(path, '/') - path), path);
    assert_int_equal(directory_make(full, 0755, &err), STATUS_OK);
    (void)snprintf(full, sizeof full, "%s%s", machine.folder, path);
    assert_int_equal(file_write_atomic(full, text, strlen(text), 0600, &err), STATUS_OK);
}

static struct survey last_survey;

/* Returns "N lines" and the cause. entries[0] keeps the lines. */
static const char *surveyed(void)
{
    static char text[ERROR_MESSAGE_SIZE];
    struct survey survey;
    struct buffer read;
    int count = 0;
    buffer_init(&read, SURVEY_SIZE_MAX);
    assert_true(survey_make(&(struct survey_order){machine.folder, "", "", buffer_bytes(&entries[0])}, &survey, &read));
    struct reader reader = reader_of(read.data, read.size);
    for (struct surveyed_line line; survey_next(&reader, &line);)
        count++;
    buffer_deinit(&entries[0]);
    entries[0] = read;
    (void)snprintf(text, sizeof text, "%d lines %s", count, survey.cause.text);
    last_survey = survey;
    return text;
}

static void a_survey_has_what_cron_runs_or_a_cause(void **state)
{
    (void)state;
    put("/etc/passwd", "root:x:0:0::/:/bin/sh\nann:x:7:7::/:/bin/sh\n");
    put("/etc/cron.d/a", "@reboot root boot\n0 0 30 2 * root never\n@daily root one\n@daily ann two\n");
    put("/etc/cron.d/a.bak", "@daily root -ignored\n");
    put("/etc/cron.d/broken", "@daily root ignored\nnonsense\n");
    put("/var/spool/cron/crontabs/ann", "@daily three\n");
    assert_string_equal(surveyed(), "3 lines ");
    put("/sys/fs/selinux/enforce", "1");
    put("/etc/selinux/config", "SELINUXTYPE=targeted\n");
    put("/etc/selinux/targeted/seusers", "__default__:unconfined_u:s0\nann:staff_u:s0\n");
    assert_string_equal(surveyed(), "3 lines SELinux may confine the lines of /var/spool/cron/crontabs/ann");
    put("/etc/passwd", "root:x:0:0::/:/bin/sh\n"); /* cron keeps the file that it has loaded */
    assert_string_equal(surveyed(), "1 lines ");
    put("/etc/cron.d/b", "@daily root -x\n");
    assert_string_equal(surveyed(), "2 lines ");
    put("/etc/default/cron", "TZ=ABC-1:23\n");
    assert_non_null(strstr(surveyed(), "0 lines /etc/cron.d/a:3: the time zone has no known name"));
    put("/etc/default/cron", "EXTRA_OPTS=\"-L 15 -lq\"\n");
    assert_non_null(strstr(surveyed(), "does not know the option -lq"));
}

static void expect_ignored(const char *text, const char *wanted)
{
    char described[DIFFERENCE_TEXT_SIZE];
    put("/etc/cron.d/a", text);
    assert_string_equal(surveyed(), "0 lines ");
    assert_int_equal(last_survey.ignored_count, 1);
    ignored_file_describe(&last_survey.ignored[0], described);
    assert_non_null(strstr(described, wanted));
}

static void a_survey_names_the_files_that_cron_ignores(void **state)
{
    (void)state;
    put("/etc/passwd", "root:x:0:0::/:/bin/sh\n");
    put("/etc/cron.d/a.bak", "nonsense\n");
    put("/etc/cron.d/without-lines", "A=b");
    put("/var/spool/cron/crontabs/deleted", "@daily left\n");
    expect_ignored("@daily root one\n0 25 * * * root two\n",
                   "/etc/cron.d/a:2: cron ignores the file because of an error");
    expect_ignored("@daily root one", "/etc/cron.d/a:1: cron ignores it, because the last line");
    expect_ignored("@daily root one\n@daily rot two\n",
                   "/etc/cron.d/a:2: cron ignores it, because the file names a user");
}

static void a_survey_names_the_lines_that_cronie_skips(void **state)
{
    static const char *const cases[][2] = {
        {"@daily root one\n0 25 * * * root two\nnonsense\n",
         "/etc/cron.d/a:2: cron refuses this line; the other lines run"},
        {"@daily rot two\n@daily root one\n", "/etc/cron.d/a:1: cron ignores it, because the file names a user"},
        {"@daily root one\n@daily root two", "/etc/cron.d/a:2: cron ignores it, because the last line"}};
    char described[DIFFERENCE_TEXT_SIZE];
    (void)state;
    put("/etc/passwd", "root:x:0:0::/:/bin/sh\n");
    put("/usr/sbin/crond", "CRON_TZ");                              /* the agent knows cronie by this text */
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) { /* also at the second look */
        put("/etc/cron.d/a", cases[i / 2][0]);
        assert_string_equal(surveyed(), "1 lines ");
        assert_true(last_survey.ignored_count == 1 && !last_survey.is_partial);
        ignored_file_describe(&last_survey.ignored[0], described);
        assert_non_null(strstr(described, cases[i / 2][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_minute_has_one_owner),
        cmocka_unit_test(a_silent_agent_has_until_second_55),
        cmocka_unit_test(a_yes_is_final_from_second_58),
        LINES_TEST(only_given_minutes_run),
        LINES_TEST(five_minutes_back_repeat_nothing),
        LINES_TEST(cron_gets_no_minute_that_a_small_step_repeats),
        LINES_TEST(a_range_of_declines_says_so),
        LINES_TEST(a_killed_agent_runs_its_minute_once_or_reports_it),
        LINES_TEST(a_reboot_makes_an_accepted_minute_missed),
        LINES_TEST(an_ordinary_reboot_misses_nothing),
        LINES_TEST(no_minute_is_accepted_without_the_disk),
        LINES_TEST(cron_keeps_a_repeated_hour_with_a_fixed_time),
        LINES_TEST(a_stand_in_keeps_the_minutes_that_cron_would_repeat),
        LINES_TEST(a_line_that_cron_ignores_keeps_its_job),
        LINES_TEST(a_line_of_an_unread_file_keeps_its_job),
        LINES_TEST(a_late_minute_runs_no_new_line_and_misses_a_deleted_one),
        LINES_TEST(a_much_later_minute_runs_only_fixed_times),
        LINES_TEST(steps_of_the_clock_count_as_under_cron),
        LINES_TEST(equal_lines_all_run_and_have_one_result),
        LINES_TEST(one_ack_settles_the_failures_of_equal_lines),
        LINES_TEST(each_time_of_a_skipped_hour_runs),
        LINES_TEST(a_changed_line_names_its_former_one),
        LINES_TEST(a_failure_to_store_keeps_the_former_lines),
        LINES_TEST(no_order_of_a_node_touches_a_line_or_gets_its_output),
        cmocka_unit_test(only_a_plain_service_is_taken_over),
        LINES_TEST(a_survey_has_what_cron_runs_or_a_cause),
        LINES_TEST(a_survey_names_the_files_that_cron_ignores),
        LINES_TEST(a_survey_names_the_lines_that_cronie_skips),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
