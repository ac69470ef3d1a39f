/* A pause leaves the state seven days after its end, by the leader's command; the readers show those in force. */
#include <stdio.h>
#include <string.h>

#include "../state/fixture.h"
#include "state/scheduler/scheduler.h"

#define DAY INT64_C(86400000)

struct world {
    struct fixture *f;
    struct scheduler *scheduler;
};

static int setup(void **state)
{
    static struct world world;
    const struct scheduler_config config = {.node_id = "n1", .retention_ms = 400 * DAY, .seed = 1};
    world.f = fixture_open(fixture_backend, 0);
    OK(scheduler_new(&config, &world.scheduler, &failure));
    *state = &world;
    return 0;
}

static int teardown(void **state)
{
    struct world *world = *state;
    scheduler_free(world->scheduler);
    fixture_close(world->f);
    return 0;
}

static void follow(struct world *world)
{
    for (uint32_t i = 0; i < world->f->changes.count; i++)
        scheduler_change(world->scheduler, &world->f->changes.items[i]);
}

static void apply(struct world *world, struct buffer *command)
{
    assert_int_equal(fixture_apply(world->f, command).status, STATUS_OK);
    follow(world);
}

static void put_pause(struct world *world, struct id id, int64_t from_ms, int64_t until_ms)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = RESOURCE_PAUSE};
    char from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE], document[200];
    time_format(from_ms, from);
    time_format(until_ms, until);
    (void)snprintf(document, sizeof document, "{\"from\":\"%s\",\"until\":\"%s\"}", from, until);
    id_format(PAUSE_ID_PREFIX, &id, put.name);
    put.document = (struct bytes){document, strlen(document)};
    resource_put_encode(&put, &command);
    apply(world, &command);
}

static void pauses_leave_after_seven_days(void **state)
{
    struct world *world = *state;
    const struct scheduler_command *commands;
    struct scheduler_pause shown[1];
    int64_t end_ms = START_MS + DAY, over_ms = end_ms + PAUSE_KEPT_DAYS * DAY;
    put_pause(world, (struct id){{1}}, START_MS, end_ms);
    put_pause(world, (struct id){{2}}, START_MS + DAY / 2, end_ms + DAY);
    assert_int_equal(scheduler_pauses(world->scheduler, START_MS, shown, 1), 1);
    assert_true(shown[0].is_of_all);
    assert_int_equal(shown[0].until_ms, end_ms);
    assert_int_equal(scheduler_pauses(world->scheduler, end_ms - 1, shown, 1), 2);
    assert_int_equal(scheduler_pauses(world->scheduler, end_ms + DAY, shown, 1), 0);

    scheduler_lead(world->scheduler, true);
    assert_int_equal(scheduler_run(world->scheduler, over_ms - 1, true, &commands), 0);
    assert_int_equal(scheduler_next_ms(world->scheduler), over_ms);
    assert_int_equal(scheduler_run(world->scheduler, over_ms, true, &commands), 1);
    struct buffer command = command_buffer();
    buffer_append(&command, commands[0].command.data, commands[0].command.size);
    uint64_t token = commands[0].token;
    assert_int_equal(scheduler_run(world->scheduler, over_ms, true, &commands), 0); /* it is under way */

    /* The command was lost: it comes again. */
    scheduler_result(world->scheduler, token, STATUS_NO_LEADER, NULL, over_ms);
    assert_int_equal(scheduler_run(world->scheduler, over_ms, true, &commands), 1);
    token = commands[0].token;
    apply(world, &command);
    scheduler_result(world->scheduler, token, STATUS_OK, &(struct apply_result){.status = STATUS_OK}, over_ms);
    assert_int_equal(count_rows(world->f, STATE_RESOURCES), 1);
    assert_int_equal(scheduler_run(world->scheduler, over_ms, true, &commands), 0);
    assert_int_equal(scheduler_next_ms(world->scheduler), over_ms + DAY);
    scheduler_lead(world->scheduler, false);
}

/* Runs the scheduler until it has nothing to do at once or proposes something. Returns the number of runs. */
static uint32_t count_turns(struct world *world, int64_t now_ms, uint32_t *ret_commands)
{
    const struct scheduler_command *commands;
    uint32_t turns = 1;
    for (; (*ret_commands = scheduler_run(world->scheduler, now_ms, true, &commands)) == 0 &&
           scheduler_next_ms(world->scheduler) <= now_ms;
         turns++)
        assert_true(turns < 10);
    return turns;
}

/* Only the last job, which is in the second slice, is silent for too long when the pause ends. */
static void silences_follow_a_pause_in_slices(void **state)
{
    struct world *world = *state;
    struct id id;
    uint32_t commands;
    world->f->unchecked = true; /* each check reads all jobs */
    for (int i = 0; i <= PAUSE_SLICE_JOBS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "j%d", i);
        struct job_spec job = spec_named(name);
        job.schedules[0] = "@manually";
        job.rules.max_silence_ms = i < PAUSE_SLICE_JOBS ? 2 * DAY : DAY;
        (void)create_job(world->f, &job, &id);
        follow(world);
    }
    put_pause(world, (struct id){{1}}, START_MS, START_MS + 100 * DAY);
    scheduler_lead(world->scheduler, true);
    assert_true(count_turns(world, START_MS + 3 * DAY, &commands) >= 2);
    assert_int_equal(commands, 0);
    put_pause(world, (struct id){{1}}, START_MS, START_MS + DAY + DAY / 2);
    assert_true(count_turns(world, START_MS + 3 * DAY, &commands) >= 2);
    assert_int_equal(commands, 1);
    scheduler_lead(world->scheduler, false);
}

/* A failed run makes one message for the only notifier. */
static void a_failure_is_told_once(void **state)
{
    struct world *world = *state;
    struct fixture *f = world->f;
    const struct scheduler_command *commands;
    struct job_spec notifier = spec_named(NOTIFIER_PREFIX "ops"), job = spec_named("a");
    struct placement_node node;
    struct id id, run;
    notifier.rules.tells = 1 << EVENT_FAILED;
    (void)create_job(f, &notifier, &id);
    follow(world);
    job.retry.max_attempts = 1;
    (void)create_job(f, &job, &id);
    follow(world);
    node = node_up(f, "n1", 1);
    follow(world);
    assert_int_equal(trigger(f, &id, false, &node, &run).status, STATUS_OK);
    follow(world);
    assert_int_equal(finish(f, &run, RUN_FAILED).status, STATUS_OK);
    follow(world);
    scheduler_lead(world->scheduler, true);
    assert_int_equal(scheduler_run(world->scheduler, f->now_ms, true, &commands), 1);
    assert_int_equal(command_type_of(commands[0].command), COMMAND_TRIGGER);
    struct buffer command = command_buffer();
    buffer_append(&command, commands[0].command.data, commands[0].command.size);
    uint64_t token = commands[0].token;
    apply(world, &command);
    scheduler_result(world->scheduler, token, STATUS_OK, &(struct apply_result){.status = STATUS_OK}, f->now_ms);
    assert_int_equal(count_rows(f, STATE_EVENTS), 0);
    assert_int_equal(count_rows(f, STATE_OPEN), 1);
    while (scheduler_run(world->scheduler, f->now_ms, true, &commands) > 0)
        ;
    assert_true(scheduler_next_ms(world->scheduler) > f->now_ms); /* or the leader would call it without end */
    scheduler_lead(world->scheduler, false);
}

/* Applies all that the leader proposes now. Returns the number of commands of this type. */
static uint32_t lead(struct world *world, enum command_type type)
{
    const struct scheduler_command *commands;
    uint32_t of_type = 0;
    for (uint32_t count; (count = scheduler_run(world->scheduler, world->f->now_ms, true, &commands)) > 0;) {
        for (uint32_t i = 0; i < count; i++) {
            struct buffer command = command_buffer();
            buffer_append(&command, commands[i].command.data, commands[i].command.size);
            of_type += command_type_of(commands[i].command) == type;
            apply(world, &command);
            scheduler_result(world->scheduler, commands[i].token, STATUS_OK, &(struct apply_result){.index = 0},
                             world->f->now_ms);
        }
    }
    return of_type;
}

static void a_pause_recalls_only_the_runs_that_wait_for_a_connection(void **state)
{
    struct world *world = *state;
    struct fixture *f = world->f;
    struct job_spec job = spec_named("a");
    struct id id, runs[3];
    scheduler_follow_clock(world->scheduler, &(struct scheduler_clock){.feature_level = FEATURE_LEVEL});
    job.concurrency = CONCURRENCY_ALLOW;
    job.schedules[0] = "@daily";
    const uint64_t serial = create_job(f, &job, &id);
    follow(world);
    const struct placement_node node = node_up(f, "n1", 1);
    follow(world);
    for (int i = 0; i < 3; i++) {
        f->now_ms += 1000;
        assert_int_equal(fire(f, serial, TRIGGER_SCHEDULE, &node, &runs[i]).status, STATUS_OK);
        follow(world);
        struct run_report item = report_of(f, &runs[i], i < 2 ? REPORT_WAITS : REPORT_STARTED);
        item.reason = i < 2 ? REASON_CONNECTION : REASON_NONE;
        assert_int_equal(report(f, &item).status, STATUS_OK);
        follow(world);
    }
    scheduler_lead(world->scheduler, true);
    assert_int_equal(lead(world, COMMAND_REPORT), 0);
    put_pause(world, (struct id){{1}}, f->now_ms, f->now_ms + DAY);
    assert_int_equal(lead(world, COMMAND_REPORT), 1);
    for (int i = 0; i < 3; i++)
        assert_int_equal(need_open_run(f, &runs[i]).reason, i < 2 ? REASON_PAUSED : REASON_NONE);
    assert_int_equal(lead(world, COMMAND_REPORT), 0);
    scheduler_lead(world->scheduler, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pauses_leave_after_seven_days, setup, teardown),
        cmocka_unit_test_setup_teardown(silences_follow_a_pause_in_slices, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failure_is_told_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_recalls_only_the_runs_that_wait_for_a_connection, setup, teardown),
    };
    return RUN_ON_BACKENDS("pauses", tests);
}
