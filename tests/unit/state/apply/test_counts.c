/* What apply counts for a job's rules: runs, results, the time without a success, the ends of parents. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../fixture.h"
#include "state/rows/members.h"
#include "state/rounds/read.h"
#include "state/tables.h"

static struct job_tally tally_of(struct fixture *f, uint64_t serial)
{
    struct table_rows rows;
    struct state_view view;
    struct job_tally tally = {.runs = 0};
    uint8_t key[8];
    for (int i = 0; i < 8; i++)
        key[i] = (uint8_t)(serial >> (56 - 8 * i));
    OK(state_view_begin(f->state, &view, &failure));
    OK(table_rows_load(&view, STATE_TALLIES, &rows, &failure));
    const struct table_row *row = table_rows_find(&rows, key, sizeof key);
    if (row != NULL)
        OK(row_decode(&tallies_table, row->row, &tally, &failure));
    table_rows_free(&rows);
    state_view_end(&view);
    return tally;
}

static bool is_enabled(struct fixture *f, uint64_t serial)
{
    return spec_of(f, serial).enabled;
}

static struct id fire_at(struct fixture *f, uint64_t serial)
{
    struct id run;
    f->now_ms += 60000;
    (void)fire(f, serial, TRIGGER_SCHEDULE, NULL, &run);
    return run;
}

static uint32_t events_of(struct fixture *f, enum job_event kind, struct event_row *ret)
{
    struct table_rows rows;
    struct state_view view;
    uint32_t count = 0;
    OK(state_view_begin(f->state, &view, &failure));
    OK(table_rows_load(&view, STATE_EVENTS, &rows, &failure));
    for (uint32_t i = 0; i < rows.count; i++) {
        struct event_row event;
        OK(row_decode(&events_table, rows.items[i].row, &event, &failure));
        if (event.kind != (int64_t)kind)
            continue;
        *ret = event; /* its texts are gone */
        count++;
    }
    table_rows_free(&rows);
    state_view_end(&view);
    return count;
}

/* --- max_runs --- */

static void a_skipped_due_time_does_not_count(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = spec_named("a");
    struct id run;
    spec.rules.max_runs = 2;
    uint64_t serial = create_job(f, &spec, NULL);
    f->now_ms += 60000;
    assert_int_equal(fire(f, serial, TRIGGER_SCHEDULE, &node, &run).status, STATUS_OK);
    struct run_report started = report_of(f, &run, REPORT_STARTED);
    assert_int_equal(report(f, &started).status, STATUS_OK);
    struct id skipped = fire_at(f, serial);
    assert_ended(f, &skipped, RUN_SKIPPED, "overlap");
    assert_int_equal(tally_of(f, serial).runs, 1);
    assert_true(is_enabled(f, serial));
    assert_int_equal(finish(f, &run, RUN_SUCCESS).status, STATUS_OK);
    (void)fire_at(f, serial);
    assert_false(is_enabled(f, serial));
}

/* Whoever deletes the job after its last run must see whether somebody has edited it since. */
static void the_last_run_names_the_version(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct event_row last;
    struct id id;
    spec.rules.max_runs = 1;
    spec.rules.deletes_after_last = 1;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    (void)fire_at(f, serial);
    assert_false(is_enabled(f, serial));
    assert_int_equal(events_of(f, EVENT_LAST, &last), 1);
    assert_int_equal(last.count, 2);
}

/* --- max_silence --- */

static void silence_counts_from_the_creation(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    spec.enabled = false;
    spec.rules.max_silence_ms = 60000;
    f->behind_ms = 5000;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(tally_of(f, serial).since_ms, f->now_ms); /* a stamp, which no set clock moves */
    f->now_ms += 1000;
    assert_int_equal(enable_job(f, &id, true, NULL).status, STATUS_OK);
    assert_int_equal(tally_of(f, serial).since_ms, f->now_ms);
}

/* The scheduler keeps a tally only of a job that it knows. */
static void tallies_come_after_their_job(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    (void)create_job(f, &spec, &id);
    spec.rules.max_silence_ms = 60000;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_int_equal(f->changes.items[0].kind, CHANGE_JOB);
    assert_int_equal(f->changes.items[f->changes.count - 1].kind, CHANGE_TALLY);
}

/* --- calendars --- */

static void a_calendar_that_is_gone_is_refused(void **state)
{
    static const char names[] = "holidays";
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id = fixture_id(f);
    spec.rules.only = (struct bytes){names, sizeof names};
    assert_int_equal(put_job(f, &spec, &id, 0, false, NULL).status, STATUS_NOT_FOUND);
}

/* --- dependencies --- */

static enum status depend(struct fixture *f, const char *name, const struct id *id, const struct id *parents,
                          uint32_t count)
{
    struct buffer command = command_buffer(), items;
    struct job_put put = {.id = *id, .spec = spec_named(name), .document = {"{}", 2}};
    put.spec.rules.depends_count = count;
    buffer_init(&items, 1 << 20);
    for (uint32_t i = 0; i < count; i++) {
        buffer_append(&items, parents[i].bytes, sizeof parents[i].bytes);
        buffer_append_char(&items, LINK_ON_ANY);
    }
    job_put_encode(&put, &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, buffer_bytes(&items));
    buffer_deinit(&items);
    return fixture_apply(f, &command).status;
}

/* A run for the due time on each of two nodes. */
static void fire_on_both(struct fixture *f, uint64_t serial, const struct placement_node nodes[2], struct id runs[2])
{
    struct decided_due_time due_times[2];
    struct buffer command = command_buffer();
    struct decide_builder builder;
    f->now_ms += 60000;
    for (uint8_t i = 0; i < 2; i++) {
        runs[i] = fixture_id(f);
        due_times[i] = (struct decided_due_time){.execution = runs[i],
                                                 .scheduled_ms = f->now_ms,
                                                 .trigger = TRIGGER_SCHEDULE,
                                                 .node = i,
                                                 .home = (uint8_t)(i + 1)};
    }
    struct decision decision = {.serial = serial,
                                .job_version = 1,
                                .from_mark_ms = marks_of(f, serial).mark_ms,
                                .to_mark_ms = f->now_ms,
                                .due_time_count = 2,
                                .due_times = due_times};
    decide_begin(&builder, &command, nodes, 2);
    decide_add(&builder, &decision);
    decide_end(&builder);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
}

static enum run_status end_of_step(struct fixture *f, const struct id *round, uint64_t serial)
{
    struct state_view view;
    struct step_row step;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_step(&view, round, serial, &step, &failure));
    state_view_end(&view);
    return (enum run_status)step.end.status;
}

static void a_parent_on_all_nodes_ends_with_its_last_run(void **state)
{
    static const struct {
        enum run_status first, second, end;
    } cases[] = {{RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS},
                 {RUN_FAILED, RUN_SUCCESS, RUN_FAILED},
                 {RUN_SUCCESS, RUN_TIMEOUT, RUN_TIMEOUT},
                 {RUN_CANCELLED, RUN_SUCCESS, RUN_CANCELLED}};
    struct fixture *f = *state;
    struct placement_node nodes[] = {node_up(f, "n1", 1), node_up(f, "n2", 2)};
    struct job_spec spec = spec_named("a");
    struct id id, child = fixture_id(f), runs[2];
    struct event_row event;
    uint32_t told = 0;
    spec.placement = PLACEMENT_ALL;
    spec.retry.max_attempts = 1;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(depend(f, "b", &child, &id, 1), STATUS_OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        fire_on_both(f, serial, nodes, runs);
        if (cases[i].first == RUN_CANCELLED)
            assert_int_equal(cancel(f, &runs[1], REASON_USER).status, STATUS_OK);
        assert_int_equal(finish(f, &runs[1], cases[i].first).status, STATUS_OK);
        assert_int_equal(events_of(f, EVENT_DEPENDENTS, &event), told);
        assert_int_equal(finish(f, &runs[0], cases[i].second).status, STATUS_OK);
        told++;
        assert_int_equal(events_of(f, EVENT_DEPENDENTS, &event), told);
        assert_int_equal(end_of_step(f, &event.round, serial), cases[i].end);
    }
}

/* An edit of `concurrency` skips them one by one, and so does disable_on_failure. */
static void all_runs_that_wait_on_nodes_are_skipped(void **state)
{
    struct fixture *f = *state;
    struct placement_node nodes[] = {node_up(f, "n1", 1), node_up(f, "n2", 2)};
    for (int edited = 0; edited < 2; edited++) {
        struct job_spec spec = spec_named(edited ? "edited" : "failing");
        struct id id, child = fixture_id(f), runs[4][2];
        spec.placement = PLACEMENT_ALL;
        spec.concurrency = CONCURRENCY_QUEUE_ALL;
        spec.retry.max_attempts = 1;
        spec.rules.disable_on_failure = 1;
        uint64_t serial = create_job(f, &spec, &id);
        assert_int_equal(depend(f, edited ? "b" : "a", &child, &id, 1), STATUS_OK);
        for (int i = 0; i < 4; i++)
            fire_on_both(f, serial, nodes, runs[i]);
        assert_int_equal(marks_of(f, serial).waiting, 6);
        spec.concurrency = CONCURRENCY_FORBID;
        if (edited)
            assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
        for (int node = 0; node < 2 && !edited; node++)
            assert_int_equal(finish(f, &runs[0][node], RUN_FAILED).status, STATUS_OK);
        for (int i = 1; i < 4; i++)
            for (int node = 0; node < 2; node++)
                assert_ended(f, &runs[i][node], RUN_SKIPPED, edited ? "overlap" : "failures");
        assert_int_equal(marks_of(f, serial).waiting, 0);
    }
}

/* What its parents did before it disabled itself does not count. */
static void a_job_that_is_enabled_again_collects_anew(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("b");
    struct id parent, child = fixture_id(f);
    struct job_spec first = spec_named("a");
    uint64_t serial = create_job(f, &first, &parent) + 1;
    assert_int_equal(depend(f, "b", &child, &parent, 1), STATUS_OK);
    spec.rules.depends_count = 1;
    spec.rules.max_runs = 1;
    assert_int_equal(put_job(f, &spec, &child, 1, false, NULL).status, STATUS_OK);
    (void)fire_at(f, serial);
    assert_false(is_enabled(f, serial));
    int64_t round = tally_of(f, serial).round;
    assert_int_equal(enable_job(f, &child, true, NULL).status, STATUS_OK);
    assert_int_equal(tally_of(f, serial).round, round + 1);
}

/* Each of `count` jobs depends on the same `width` others: the search for a cycle follows count * width links. */
static void a_search_that_takes_too_long_is_refused(void **state)
{
    enum { WIDTH = 1000, COUNT = LINKS_FOLLOWED_MAX / WIDTH };
    struct fixture *f = *state;
    struct id *parents = calloc(WIDTH, sizeof *parents), children[COUNT], top = fixture_id(f);
    char name[32];
    assert_non_null(parents);
    f->unchecked = true; /* after each of so many commands it would take long */
    for (int i = 0; i < WIDTH; i++) {
        struct job_spec spec = spec_named("");
        (void)snprintf(spec.name, sizeof spec.name, "parent-%d", i);
        (void)create_job(f, &spec, &parents[i]);
    }
    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(name, sizeof name, "child-%d", i);
        children[i] = fixture_id(f);
        assert_int_equal(depend(f, name, &children[i], parents, WIDTH), STATUS_OK);
    }
    struct job_spec spec = spec_named("top");
    (void)create_job(f, &spec, &top);
    struct buffer command = command_buffer(), items;
    struct job_put put = {.id = top, .expected_version = 1, .spec = spec, .document = {"{}", 2}};
    for (uint32_t count = COUNT - 1; count <= COUNT; count++) {
        put.spec.rules.depends_count = count;
        buffer_init(&items, 1 << 20);
        for (uint32_t i = 0; i < count; i++) {
            buffer_append(&items, children[i].bytes, sizeof children[i].bytes);
            buffer_append_char(&items, LINK_ON_ANY);
        }
        put.expected_version = 1 + (count == COUNT);
        command = command_buffer();
        job_put_encode(&put, &command);
        command_add_field(&command, COMMAND_FIELD_DEPENDS, buffer_bytes(&items));
        buffer_deinit(&items);
        assert_int_equal(fixture_apply(f, &command).status, count < COUNT ? STATUS_OK : STATUS_TOO_MANY);
    }
    free(parents);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_skipped_due_time_does_not_count),         TEST(the_last_run_names_the_version),
        TEST(silence_counts_from_the_creation),          TEST(tallies_come_after_their_job),
        TEST(a_calendar_that_is_gone_is_refused),        TEST(a_parent_on_all_nodes_ends_with_its_last_run),
        TEST(a_search_that_takes_too_long_is_refused),   TEST(all_runs_that_wait_on_nodes_are_skipped),
        TEST(a_job_that_is_enabled_again_collects_anew),
    };
    return RUN_ON_BACKENDS("counts", tests);
}
