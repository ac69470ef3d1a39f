/* A pause leaves the state seven days after its end, by the leader's command; the readers show those in force. */
#include <stdio.h>
#include <string.h>

#include "../state/fixture.h"
#include "state/health/mutes.h"
#include "state/jobs/selection.h"
#include "state/scheduler/index/stale_jobs.h"
#include "state/scheduler/scheduler.h"

#define DAY INT64_C(86400000)

struct world {
    struct fixture *f;
    struct scheduler *scheduler;
    bool lacks_key;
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

/* --- a change reviews only the jobs that it affects, and these must wake up --- */

static bool begin_view(void *world, struct state_view *ret)
{
    return state_view_begin(((struct world *)world)->f->state, ret, &failure) == STATUS_OK;
}

static void read_label(void *world, uint64_t serial, struct job_label *ret)
{
    struct state_view view;
    assert_true(begin_view(world, &view));
    state_get_label(&view, serial, ret);
    state_view_end(&view);
}

static bool lacks_key(void *world, const char *keys, struct bytes variables, char why[ERROR_TEXT_SIZE])
{
    (void)keys;
    (void)variables;
    if (((struct world *)world)->lacks_key)
        (void)snprintf(why, ERROR_TEXT_SIZE, "no key");
    return ((struct world *)world)->lacks_key;
}

/* A leader that reads the state, as that of a node does. */
static int setup_leader(void **state)
{
    static struct world world;
    const struct scheduler_config config = {.node_id = "n1",
                                            .retention_ms = 400 * DAY,
                                            .seed = 1,
                                            .begin_view = begin_view,
                                            .read_label = read_label,
                                            .lacks_key = lacks_key,
                                            .arg = &world,
                                            .key_arg = &world};
    world = (struct world){.f = fixture_open(fixture_backend, 0)};
    OK(scheduler_new(&config, &world.scheduler, &failure));
    scheduler_follow_clock(world.scheduler, &(struct scheduler_clock){.feature_level = FEATURE_LEVEL});
    scheduler_lead(world.scheduler, true);
    *state = &world;
    return 0;
}

static int teardown_leader(void **state)
{
    scheduler_lead(((struct world *)*state)->scheduler, false);
    return teardown(state);
}

/* An empty document deletes the resource. The scheduler does not follow yet. */
static void store_resource(struct world *world, enum resource_kind kind, const char *name, const char *document)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = kind, .document = {document, strlen(document)}};
    (void)snprintf(put.name, sizeof put.name, "%s", name);
    resource_put_encode(&put, &command);
    assert_int_equal(fixture_apply(world->f, &command).status, STATUS_OK);
}

static void put_resource(struct world *world, enum resource_kind kind, const char *name, const char *document)
{
    store_resource(world, kind, name, document);
    follow(world);
}

static void add_node(struct world *world)
{
    (void)node_up(world->f, "n1", 1);
    follow(world);
}

static uint64_t add_job(struct world *world, struct job_spec *job, struct id *ret_id)
{
    job->concurrency = CONCURRENCY_ALLOW;
    job->schedules[0] = "@yearly";
    const uint64_t serial = create_job(world->f, job, ret_id);
    follow(world);
    return serial;
}

static struct id add_waiting_run(struct world *world, uint64_t serial)
{
    struct id run;
    world->f->now_ms += 1000;
    assert_int_equal(fire(world->f, serial, TRIGGER_SCHEDULE, NULL, &run).status, STATUS_OK);
    follow(world);
    return run;
}

static bool has_node(struct world *world, const struct id *run)
{
    (void)lead(world, COMMAND_ASSIGN);
    return need_open_run(world->f, run).phase == PHASE_ASSIGNED;
}

static void a_pause_holds_and_releases_the_jobs_that_it_names(void **state)
{
    struct world *world = *state;
    static const char *const names[] = {"a", "b", "c"};
    struct id id, runs[3];
    for (int i = 0; i < 3; i++) {
        struct job_spec job = spec_named(names[i]);
        runs[i] = add_waiting_run(world, add_job(world, &job, &id));
    }
    assert_false(has_node(world, &runs[0]));

    uint64_t position = stale_jobs_end(world->scheduler);
    put_resource(world, RESOURCE_PAUSE, "p", "{\"jobs\":[\"a\",\"b\"]}");
    add_node(world);
    assert_true(has_node(world, &runs[2]));
    assert_false(has_node(world, &runs[0]) || has_node(world, &runs[1]));

    put_resource(world, RESOURCE_PAUSE, "p", "{\"jobs\":[\"b\"]}");
    assert_true(has_node(world, &runs[0]));
    assert_false(has_node(world, &runs[1]));

    put_resource(world, RESOURCE_PAUSE, "p", "");
    assert_true(has_node(world, &runs[1]));
    assert_false(stale_jobs_take_all(world->scheduler, &position));
}

/* The state is ahead of the scheduler, and has given the paused name to another job. */
static void a_job_that_was_renamed_since_its_pause_ended_wakes_up(void **state)
{
    struct world *world = *state;
    struct job_spec first = spec_named("a"), second = spec_named("b");
    struct id first_id, second_id;
    const struct id run = add_waiting_run(world, add_job(world, &first, &first_id));
    (void)add_job(world, &second, &second_id);
    put_resource(world, RESOURCE_PAUSE, "p", "{\"jobs\":[\"a\"]}");
    add_node(world);
    assert_false(has_node(world, &run));

    store_resource(world, RESOURCE_PAUSE, "p", "");
    struct state_changes late = world->f->changes;
    state_changes_init(&world->f->changes);
    (void)snprintf(first.name, sizeof first.name, "c");
    (void)snprintf(second.name, sizeof second.name, "a");
    assert_int_equal(put_job(world->f, &first, &first_id, 1, false, NULL).status, STATUS_OK);
    assert_int_equal(put_job(world->f, &second, &second_id, 1, false, NULL).status, STATUS_OK);
    for (uint32_t i = 0; i < late.count; i++)
        scheduler_change(world->scheduler, &late.items[i]);
    state_changes_deinit(&late);
    assert_true(has_node(world, &run));
}

static void a_larger_lock_starts_a_waiting_run(void **state)
{
    struct world *world = *state;
    struct job_spec job = spec_named("a");
    struct id id;
    job.rules.locks = texts_one("db");
    const uint64_t serial = add_job(world, &job, &id);
    const struct id first = add_waiting_run(world, serial), second = add_waiting_run(world, serial);
    add_node(world);
    assert_true(has_node(world, &first));
    assert_false(has_node(world, &second));

    put_resource(world, RESOURCE_LOCK, "db", "{\"capacity\":2}");
    assert_true(scheduler_next_ms(world->scheduler) <= world->f->now_ms);
    assert_true(has_node(world, &second));
}

static void a_new_value_ends_the_hold_for_a_key(void **state)
{
    struct world *world = *state;
    struct job_spec job = spec_named("a");
    struct id id;
    put_resource(world, RESOURCE_VARIABLE, "TOKEN", "{}");
    add_node(world);
    world->lacks_key = true;
    job.rules.variables = texts_one("TOKEN");
    (void)add_job(world, &job, &id);
    assert_int_equal(lead(world, COMMAND_HOLD), 1);

    world->lacks_key = false;
    put_resource(world, RESOURCE_VARIABLE, "OTHER", "{}");
    assert_int_equal(lead(world, COMMAND_HOLD), 0);
    put_resource(world, RESOURCE_VARIABLE, "TOKEN", "{}");
    assert_int_equal(lead(world, COMMAND_HOLD), 1);
}

static void the_deletion_of_a_mute_sends_the_withheld_alert(void **state)
{
    struct world *world = *state;
    struct fixture *f = world->f;
    struct job_spec notifier = spec_named(NOTIFIER_PREFIX "ops"), job = spec_named("a");
    struct id id, run;
    notifier.rules.tells = 1 << EVENT_FAILED;
    (void)create_job(f, &notifier, &id);
    follow(world);
    job.retry.max_attempts = 1;
    (void)add_job(world, &job, &id);

    char name[ID_TEXT_SIZE], job_id[ID_TEXT_SIZE], until[TIME_TEXT_SIZE], mute[300];
    id_format(MUTE_ID_PREFIX, &(struct id){{1}}, name);
    id_format(JOB_ID_PREFIX, &id, job_id);
    time_format(f->now_ms + DAY, until);
    (void)snprintf(mute, sizeof mute, "{\"id\":\"%s\",\"job_id\":\"%s\",\"until\":\"%s\"}", name, job_id, until);
    put_resource(world, RESOURCE_MUTE, name, mute);

    const struct placement_node node = node_up(f, "n1", 1);
    follow(world);
    assert_int_equal(trigger(f, &id, false, &node, &run).status, STATUS_OK);
    follow(world);
    assert_int_equal(finish(f, &run, RUN_FAILED).status, STATUS_OK);
    follow(world);
    assert_int_equal(lead(world, COMMAND_TRIGGER), 0);

    put_resource(world, RESOURCE_MUTE, name, "");
    assert_int_equal(lead(world, COMMAND_TRIGGER), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pauses_leave_after_seven_days, setup, teardown),
        cmocka_unit_test_setup_teardown(silences_follow_a_pause_in_slices, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failure_is_told_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_recalls_only_the_runs_that_wait_for_a_connection, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_holds_and_releases_the_jobs_that_it_names, setup_leader,
                                        teardown_leader),
        cmocka_unit_test_setup_teardown(a_job_that_was_renamed_since_its_pause_ended_wakes_up, setup_leader,
                                        teardown_leader),
        cmocka_unit_test_setup_teardown(a_larger_lock_starts_a_waiting_run, setup_leader, teardown_leader),
        cmocka_unit_test_setup_teardown(a_new_value_ends_the_hold_for_a_key, setup_leader, teardown_leader),
        cmocka_unit_test_setup_teardown(the_deletion_of_a_mute_sends_the_withheld_alert, setup_leader, teardown_leader),
    };
    return RUN_ON_BACKENDS("pauses", tests);
}
