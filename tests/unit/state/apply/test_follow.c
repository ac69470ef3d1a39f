/* Events: dependencies between jobs, and what notifiers are told. */
#include <stdio.h>
#include <string.h>

#include "../fixture.h"
#include "state/rows/members.h"
#include "state/tables.h"

/* --- dependencies --- */

struct parent {
    const struct id *id;
    enum link_on on;
};

static struct apply_result put_depending(struct fixture *f, const struct job_spec *spec, const struct id *id,
                                         uint32_t version, const struct parent *parents, uint32_t count)
{
    struct buffer command = command_buffer(), items;
    struct job_put put = {.id = *id, .expected_version = version, .spec = *spec, .document = {"{}", 2}};
    put.spec.id = *id;
    put.spec.rules.depends_count = count;
    buffer_init(&items, 1 << 20);
    for (uint32_t i = 0; i < count; i++) {
        buffer_append(&items, parents[i].id->bytes, 16);
        buffer_append_char(&items, (char)parents[i].on);
    }
    job_put_encode(&put, &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, buffer_bytes(&items));
    buffer_deinit(&items);
    return fixture_apply(f, &command);
}

/* Creates a job that depends on others; returns its serial. */
static uint64_t depending(struct fixture *f, const char *name, bool any, const struct parent *parents, uint32_t count,
                          struct id *ret_id)
{
    struct job_spec spec = spec_named(name);
    struct state_view view;
    struct job_row row;
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.rules.depends_any = any;
    *ret_id = fixture_id(f);
    assert_int_equal(put_depending(f, &spec, ret_id, 0, parents, count).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, ret_id, &row, &failure));
    state_view_end(&view);
    return row.serial;
}

static struct id end_one(struct fixture *f, uint64_t serial, enum run_status status)
{
    struct placement_node node = {.name = "n1", .session = 1};
    struct id run;
    f->now_ms += 60000;
    assert_int_equal(fire(f, serial, TRIGGER_SCHEDULE, &node, &run).status, STATUS_OK);
    assert_int_equal(finish(f, &run, status).status, STATUS_OK);
    return run;
}

/* Events of this kind, with their keys. */
struct found {
    enum job_event kind;
    uint32_t count;
    struct event_key keys[16];
    struct event_row rows[16]; /* only numbers: the texts are gone */
    size_t executions[16];
};

static bool look(void *arg, struct bytes key, struct bytes row)
{
    struct found *found = arg;
    struct event_row event;
    OK(row_decode(&events_table, row, &event, &failure));
    if (event.kind != (int64_t)found->kind)
        return true;
    assert_true(found->count < 16);
    memcpy(found->keys[found->count].bytes, key.data, key.size);
    found->executions[found->count] = event.executions.size / 16;
    found->rows[found->count++] = event;
    return true;
}

static struct found events_of(struct fixture *f, enum job_event kind)
{
    struct found found = {.kind = kind};
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_EVENTS, (struct bytes){NULL, 0}, false, look, &found, &failure));
    state_view_end(&view);
    return found;
}

static void follow_all(struct fixture *f)
{
    struct found ended;
    while ((ended = events_of(f, EVENT_DEPENDENTS)).count > 0) {
        struct buffer command = command_buffer();
        follow_encode(ended.keys, ended.count, &command);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    }
}

static uint32_t starts_of(struct fixture *f, uint64_t serial)
{
    struct found starts = events_of(f, EVENT_START);
    uint32_t count = 0;
    for (uint32_t i = 0; i < starts.count; i++)
        count += starts.rows[i].serial == (int64_t)serial;
    return count;
}

static void all_or_any_parent(void **state)
{
    struct fixture *f = *state;
    struct job_spec a = spec_named("a"), b = spec_named("b");
    struct id ids[4];
    (void)node_up(f, "n1", 1);
    a.concurrency = b.concurrency = CONCURRENCY_ALLOW;
    a.retry.max_attempts = b.retry.max_attempts = 1;
    uint64_t serial_a = create_job(f, &a, &ids[0]), serial_b = create_job(f, &b, &ids[1]);
    struct parent parents[] = {{&ids[0], LINK_ON_SUCCESS}, {&ids[1], LINK_ON_FAILED}};
    uint64_t all = depending(f, "all", false, parents, 2, &ids[2]),
             any = depending(f, "any", true, parents, 2, &ids[3]);
    (void)end_one(f, serial_a, RUN_SUCCESS);
    follow_all(f);
    assert_int_equal(starts_of(f, all), 0);
    assert_int_equal(starts_of(f, any), 1);
    (void)end_one(f, serial_b, RUN_SUCCESS); /* not as asked */
    (void)end_one(f, serial_a, RUN_SUCCESS); /* twice counts once */
    follow_all(f);
    assert_int_equal(starts_of(f, all), 0);
    (void)end_one(f, serial_b, RUN_TIMEOUT);
    follow_all(f);
    assert_int_equal(starts_of(f, all), 1);
    (void)end_one(f, serial_b, RUN_FAILED); /* the next round begins with nothing */
    follow_all(f);
    assert_int_equal(starts_of(f, all), 1);
}

static void a_start_becomes_one_run(void **state)
{
    struct fixture *f = *state;
    struct job_spec a = spec_named("a");
    struct id ids[2], parent;
    (void)node_up(f, "n1", 1);
    uint64_t serial = create_job(f, &a, &ids[0]);
    (void)depending(f, "b", true, &(struct parent){&ids[0], LINK_ON_ANY}, 1, &ids[1]);
    parent = end_one(f, serial, RUN_SUCCESS);
    follow_all(f);
    struct found starts = events_of(f, EVENT_START);
    struct caused_event event = {.key = starts.keys[0], .is_last = true};
    struct trigger_cause cause = {
        .trigger = TRIGGER_DEPENDENCY, .scheduled_ms = starts.rows[0].scheduled_ms, .event_count = 1, .events = &event};
    for (int i = 0; i < 2; i++) {
        struct trigger_run command = {.job = ids[1], .execution = fixture_id(f)};
        struct buffer bytes = command_buffer();
        trigger_run_encode(&command, &bytes);
        trigger_cause_encode(&cause, &bytes);
        assert_int_equal(fixture_apply(f, &bytes).status, i == 0 ? STATUS_OK : STATUS_STALE);
        if (i > 0)
            break;
        struct open_run run = need_open_run(f, &command.execution);
        assert_int_equal(run.trigger, TRIGGER_DEPENDENCY);
        assert_int_equal(run.scheduled_ms, starts.rows[0].scheduled_ms);
        assert_int_equal(run.extras.parents.size, sizeof parent.bytes);
    }
    assert_int_equal(count_rows(f, STATE_EVENTS), 0);
}

static void cycles_and_unknown_parents_are_refused(void **state)
{
    struct fixture *f = *state;
    struct job_spec a = spec_named("a");
    struct id ids[3], unknown = fixture_id(f);
    (void)create_job(f, &a, &ids[0]);
    (void)depending(f, "b", true, &(struct parent){&ids[0], LINK_ON_ANY}, 1, &ids[1]);
    (void)depending(f, "c", true, &(struct parent){&ids[1], LINK_ON_ANY}, 1, &ids[2]);
    assert_int_equal(put_depending(f, &a, &ids[0], 1, &(struct parent){&ids[2], LINK_ON_ANY}, 1).status,
                     STATUS_CONFLICT);
    assert_int_equal(put_depending(f, &a, &ids[0], 1, &(struct parent){&ids[0], LINK_ON_ANY}, 1).status,
                     STATUS_CONFLICT);
    assert_int_equal(put_depending(f, &a, &ids[0], 1, &(struct parent){&unknown, LINK_ON_ANY}, 1).status,
                     STATUS_NOT_FOUND);
    assert_int_equal(delete_job(f, &ids[0], false, NULL).status, STATUS_CONFLICT); /* b depends on it */
    assert_int_equal(delete_job(f, &ids[2], false, NULL).status, STATUS_OK);
    assert_int_equal(delete_job(f, &ids[1], false, NULL).status, STATUS_OK);
    assert_int_equal(delete_job(f, &ids[0], false, NULL).status, STATUS_OK);
    assert_int_equal(count_rows(f, STATE_LINKS), 0);
}

/* More dependents than one FOLLOW looks at. */
static void a_wide_fan_out_takes_several_steps(void **state)
{
    enum { WIDTH = FOLLOW_LINKS_MAX + 5 };
    struct fixture *f = *state;
    struct job_spec a = spec_named("a");
    struct id id, child;
    char name[32];
    uint32_t steps = 0;
    (void)node_up(f, "n1", 1);
    uint64_t serial = create_job(f, &a, &id);
    f->unchecked = true; /* after each of so many commands it would take long */
    for (int i = 0; i < WIDTH; i++) {
        (void)snprintf(name, sizeof name, "child-%d", i);
        (void)depending(f, name, true, &(struct parent){&id, LINK_ON_SUCCESS}, 1, &child);
    }
    (void)end_one(f, serial, RUN_SUCCESS);
    for (struct found ended; (ended = events_of(f, EVENT_DEPENDENTS)).count > 0; steps++) {
        struct buffer command = command_buffer();
        follow_encode(ended.keys, 1, &command);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    }
    assert_int_equal(steps, 2);
    assert_int_equal(count_rows(f, STATE_EVENTS), WIDTH);
}

/* --- notifiers --- */

static void notifiers_hear_of_changes(void **state)
{
    struct fixture *f = *state;
    struct job_spec a = spec_named("a"), notifier = spec_named(NOTIFIER_PREFIX "ops");
    struct id id, to;
    (void)node_up(f, "n1", 1);
    a.concurrency = CONCURRENCY_ALLOW;
    a.retry.max_attempts = 1;
    uint64_t serial = create_job(f, &a, &id);
    (void)end_one(f, serial, RUN_FAILED);
    assert_int_equal(count_rows(f, STATE_EVENTS), 0); /* nobody to tell */
    (void)create_job(f, &notifier, &to);
    (void)end_one(f, serial, RUN_FAILED);
    (void)end_one(f, serial, RUN_SUCCESS);
    (void)end_one(f, serial, RUN_SUCCESS);
    struct found failed = events_of(f, EVENT_FAILED), recovered = events_of(f, EVENT_RECOVERED);
    assert_int_equal(failed.count, 1);
    assert_int_equal(failed.rows[0].count, 2); /* the second in a row */
    assert_int_equal(recovered.count, 1);
    struct caused_event events[] = {{failed.keys[0], true}, {recovered.keys[0], false}};
    struct trigger_cause cause = {.trigger = TRIGGER_NOTIFICATION, .event_count = 2, .events = events};
    struct trigger_run command = {.job = to, .execution = fixture_id(f)};
    struct buffer bytes = command_buffer();
    trigger_run_encode(&command, &bytes);
    trigger_cause_encode(&cause, &bytes);
    assert_int_equal(fixture_apply(f, &bytes).status, STATUS_OK);
    struct state_view view;
    struct open_run run;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_open(&view, &command.execution, &run, &failure));
    assert_non_null(memmem(run.extras.context.data, run.extras.context.size, "\"event\":\"failed\",\"job\":\"a\"", 26));
    assert_non_null(memmem(run.extras.context.data, run.extras.context.size, "\"total\":2", 9));
    assert_non_null(memmem(run.extras.context.data, run.extras.context.size, "\"counts\":{", 10));
    state_view_end(&view);
    assert_int_equal(count_rows(f, STATE_EVENTS), 1); /* another notifier is to hear of the second */
}

static void a_job_that_disables_itself_is_told(void **state)
{
    struct fixture *f = *state;
    struct job_spec a = spec_named("a"), notifier = spec_named(NOTIFIER_PREFIX "ops");
    (void)node_up(f, "n1", 1);
    (void)create_job(f, &notifier, &(struct id){{0}});
    a.concurrency = CONCURRENCY_ALLOW;
    a.retry.max_attempts = 1;
    a.rules.disable_on_failure = 3;
    uint64_t serial = create_job(f, &a, &(struct id){{0}});
    for (int i = 0; i < 3; i++)
        (void)end_one(f, serial, RUN_FAILED);
    struct found failed = events_of(f, EVENT_FAILED);
    assert_int_equal(failed.count, 4); /* one for each run, of which only the first is no repetition */
    const struct event_row *last = &failed.rows[3];
    assert_int_equal(last->reason, REASON_FAILURES);
    assert_int_equal(last->count, 3);
    assert_int_equal(last->is_repeat, 0);
}

static void what_only_a_clock_tells_is_noted_once(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec a = spec_named("a"), notifier = spec_named(NOTIFIER_PREFIX "ops");
    struct id id, run;
    a.rules.max_silence_ms = a.rules.warn_after_ms = 1000;
    uint64_t serial = create_job(f, &a, &id);
    (void)create_job(f, &notifier, &(struct id){{0}});
    f->now_ms += 60000;
    (void)fire(f, serial, TRIGGER_SCHEDULE, &node, &run);
    struct run_report started = report_of(f, &run, REPORT_STARTED);
    assert_int_equal(report(f, &started).status, STATUS_OK);
    struct note notes[] = {{.kind = EVENT_RUNNING_TOO_LONG, .serial = serial, .execution = run},
                           {.kind = EVENT_SILENT, .serial = serial}};
    for (int i = 0; i < 2; i++) {
        struct buffer command = command_buffer();
        note_encode(notes, 2, &command);
        assert_int_equal(fixture_apply(f, &command).status, i == 0 ? STATUS_OK : STATUS_STALE);
    }
    assert_int_equal(count_rows(f, STATE_EVENTS), 2);
    assert_int_equal(finish(f, &run, RUN_SUCCESS).status, STATUS_OK);
    struct buffer command = command_buffer();
    note_encode(&notes[1], 1, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_STALE); /* the leader had not seen the success */
    f->now_ms += 1000;
    command = command_buffer();
    note_encode(&notes[1], 1, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK); /* silent again, since that success */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(all_or_any_parent),
        TEST(a_start_becomes_one_run),
        TEST(cycles_and_unknown_parents_are_refused),
        TEST(a_wide_fan_out_takes_several_steps),
        TEST(notifiers_hear_of_changes),
        TEST(a_job_that_disables_itself_is_told),
        TEST(what_only_a_clock_tells_is_noted_once),
    };
    return RUN_ON_BACKENDS("follow", tests);
}
