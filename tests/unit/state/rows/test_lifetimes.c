/* How long the texts of a row live, and that the programs of tests notice a late use. */
#include "../fixture.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "state/state_internal.h"

static const char hourly[] = "0 * * * *", daily[] = "0 0 * * *";

static void exit_at_fault(int signal_number)
{
    _exit(signal_number);
}

/* Returns whether `text` can be read and equals `expected`. A child process reads it, because that may crash. */
static bool is_readable(const char *text, const char *expected)
{
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)signal(SIGSEGV, exit_at_fault);
        (void)close(STDERR_FILENO); /* for the report of a sanitizer */
        _exit(memcmp(text, expected, strlen(expected)) != 0);
    }

    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    return status == 0;
}

static uint64_t create_with_schedule(struct fixture *f, const char *name, const char *schedule)
{
    struct job_spec spec = spec_named(name);
    struct id id;
    spec.schedules[0] = schedule;
    return create_job(f, &spec, &id);
}

/* Reads the encoded spec, and returns the place of its schedule. */
static const char *borrow_schedule(struct state_view *view, uint64_t serial, const char *schedule)
{
    struct bytes row;
    OK(row_get_bytes(view, KEY(&sched_table, serial), &row, &failure));
    const char *found = memmem(row.data, row.size, schedule, strlen(schedule));
    assert_non_null(found);
    return found;
}

/* The first loans on a path of calls are protected, and most later ones are only overwritten. */
static void a_read_ends_the_borrowed_row(void **state)
{
    struct fixture *f = *state;
    const uint64_t serial = create_with_schedule(f, "a", hourly);
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));

    for (int i = 0; i < 12; i++) {
        const char *text = borrow_schedule(&view, serial, hourly);
        assert_true(is_readable(text, hourly));
        OK(row_find(&view, KEY(&marks_table, serial), &failure));
        assert_false(is_readable(text, hourly));
    }

    const char *last = borrow_schedule(&view, serial, hourly);
    state_view_end(&view);
    assert_false(is_readable(last, hourly));
}

static void the_next_row_ends_the_borrowed_row_of_a_scan(void **state)
{
    struct fixture *f = *state;
    const uint64_t serial = create_with_schedule(f, "a", hourly);
    (void)create_with_schedule(f, "b", daily);
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));

    struct rows rows = rows_of(&view, KEY(&sched_table), &failure);
    struct job_spec first = {.serial = 0}, second = {.serial = 0};
    assert_true(rows_next_borrowed(&rows, &first));
    OK(row_find(&view, KEY(&marks_table, serial), &failure));
    assert_true(is_readable(first.schedules[0], hourly));

    assert_true(rows_next_borrowed(&rows, &second));
    assert_false(is_readable(first.schedules[0], hourly));
    assert_true(is_readable(second.schedules[0], daily));

    OK(rows_end(&rows, STATUS_OK));
    assert_false(is_readable(second.schedules[0], daily));
    state_view_end(&view);
}

static void a_write_ends_all_borrowed_rows(void **state)
{
    struct fixture *f = *state;
    const uint64_t serial = create_with_schedule(f, "a", hourly);
    struct state_view view = {.state = f->state};
    OK(store_begin(f->state->store, CHRONOS_TXN_WRITE, &view.txn, &failure));

    struct rows rows = rows_of(&view, KEY(&sched_table), &failure);
    struct job_spec scanned = {.serial = 0};
    assert_true(rows_next_borrowed(&rows, &scanned));
    const char *text = borrow_schedule(&view, serial, hourly);

    OK(store_delete(&view.txn, f->state->tables[STATE_MARKS], key_bytes(KEY(&marks_table, serial)), &failure));
    assert_false(is_readable(text, hourly));
    assert_false(is_readable(scanned.schedules[0], hourly));

    OK(rows_end(&rows, STATUS_OK));
    state_view_end(&view);
}

static void a_spec_lives_until_its_variable_gets_another_row(void **state)
{
    struct fixture *f = *state;
    const uint64_t a = create_with_schedule(f, "a", hourly), b = create_with_schedule(f, "b", daily);
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));

    struct job_spec first, second = {.serial = 0};
    struct job_row job;
    OK(state_get_spec(&view, a, &first, &failure));
    OK(state_get_job(&view, &first.id, &job, &failure));
    struct rows rows = rows_from(&view, KEY(&sched_table), KEY(&sched_table, b), &failure);
    OK(rows_first(&rows, &second));
    assert_int_equal(state_get_spec(&view, b + 1, &first, &failure), STATUS_NOT_FOUND);
    assert_string_equal(first.schedules[0], hourly);
    assert_string_equal(second.schedules[0], daily);
    assert_true(is_readable(job.document.data, "{\"name\""));

    const struct job_spec assigned = first;
    OK(state_get_spec(&view, b, &first, &failure));
    assert_false(is_readable(assigned.schedules[0], hourly));
    assert_string_equal(first.schedules[0], daily);

    state_view_end(&view);
    assert_false(is_readable(first.schedules[0], daily));
}

/* A copy starts with the pointer to the next one. */
static int count_copies(const struct state_view *view)
{
    int count = 0;
    for (const void *copy = view->copies; copy != NULL; copy = *(const void *const *)copy)
        count++;
    return count;
}

static void a_loop_reuses_one_copy(void **state)
{
    struct fixture *f = *state;
    char schedule[1024];
    (void)snprintf(schedule, sizeof schedule, "%-200s", daily); /* the copy must grow */
    struct job_spec large = spec_named("large");
    for (large.schedule_count = 0; large.schedule_count < 4; large.schedule_count++)
        large.schedules[large.schedule_count] = schedule;

    struct id id;
    const uint64_t serials[] = {create_with_schedule(f, "small", hourly), create_job(f, &large, &id)};
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));

    for (int i = 0; i < 2000; i++) {
        struct job_spec spec;
        OK(state_get_spec(&view, serials[i % 2], &spec, &failure));
        assert_string_equal(spec.schedules[spec.schedule_count - 1], i % 2 == 0 ? hourly : schedule);
    }
    assert_int_equal(count_copies(&view), 1);
    state_view_end(&view);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        CASE(a_read_ends_the_borrowed_row),   CASE(the_next_row_ends_the_borrowed_row_of_a_scan),
        CASE(a_write_ends_all_borrowed_rows), CASE(a_spec_lives_until_its_variable_gets_another_row),
        CASE(a_loop_reuses_one_copy),
    };
    return RUN_ON_BACKENDS("lifetimes", tests);
}
