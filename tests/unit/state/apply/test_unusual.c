/* Unusual runs in apply: which runs count, the note, its event, and the end of the rows. */
#include "../fixture.h"

#include <stdio.h>
#include <string.h>

#include "state/unusual/rows_internal.h"

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, DAY_MS = 24 * HOUR_MS };

struct world {
    struct fixture *f;
    struct placement_node node;
    struct id job, execution;
    uint64_t serial;
    char note[ERROR_TEXT_SIZE];
};

static struct world begin(void **state)
{
    struct world w = {.f = *state};
    const struct job_spec spec = spec_named("job");
    w.node = node_up(w.f, "n1", 5);
    w.serial = create_job(w.f, &spec, &w.job);
    return w;
}

static const char *end_run(struct world *w, int64_t duration_ms, uint64_t bytes, bool is_output_lost)
{
    struct run_report item = report_of(w->f, &w->execution, REPORT_FINISHED);
    item.started_ms = w->f->now_ms;
    item.duration_ms = duration_ms;
    item.outcome = RUN_SUCCESS;
    item.output_bytes = bytes;
    item.is_output_lost = is_output_lost;
    w->f->now_ms += duration_ms;
    assert_int_equal(report(w->f, &item).status, STATUS_OK);
    cJSON *run = text_of(w->f, &w->execution);
    const char *note = cJSON_GetStringValue(cJSON_GetObjectItem(run, "unusual"));
    (void)snprintf(w->note, sizeof w->note, "%s", note != NULL ? note : "");
    cJSON_Delete(run);
    return w->note;
}

/* At the next multiple of the period. */
static void start_run(struct world *w, int64_t period_ms)
{
    w->f->now_ms += period_ms - w->f->now_ms % period_ms;
    assert_int_equal(fire(w->f, w->serial, TRIGGER_SCHEDULE, &w->node, &w->execution).status, STATUS_OK);
}

static const char *run(struct world *w, int64_t period_ms, int64_t duration_ms, uint64_t bytes)
{
    start_run(w, period_ms);
    return end_run(w, duration_ms, bytes, false);
}

static bool count_row(void *arg, struct bytes key, struct bytes row)
{
    (void)row;
    *(int *)arg += strstr(table_of_key(STATE_COPIES, key)->name, "usual_") != NULL;
    return true;
}

static int rows(const struct world *w)
{
    struct state_view view;
    int count = 0;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_COPIES, (struct bytes){NULL, 0}, false, count_row, &count, &failure));
    state_view_end(&view);
    return count;
}

static void sweep_all(const struct world *w)
{
    struct buffer command = command_buffer();
    sweep_encode(&(struct sweep){.before_ms = INT64_MAX}, &command);
    assert_int_equal(fixture_apply(w->f, &command).status, STATUS_OK);
    assert_int_equal(count_rows(w->f, STATE_EXECUTIONS), 0);
}

static void a_slight_job_has_no_rows_until_a_run_is_not(void **state)
{
    struct world w = begin(state);
    for (int i = 0; i < USUAL_RUNS_MIN; i++)
        assert_string_equal(run(&w, MINUTE_MS, 20, 0), "");
    assert_int_equal(rows(&w), 0);
    assert_string_equal(run(&w, MINUTE_MS, 30000, 0), "took 30 s, usually 20 ms");
}

static void runs_of_older_levels_get_no_note_but_are_history(void **state)
{
    struct world w = begin(state);
    for (int i = 0; i < 10; i++)
        assert_string_equal(run(&w, DAY_MS, i < 9 ? 50 * MINUTE_MS : 7, 40000), "");
    assert_int_equal(rows(&w), 0);
    fixture_raise(w.f, FEATURE_LEVEL);
    assert_string_equal(run(&w, DAY_MS, 2000, 0), "succeeded in 2 s, usually 50 min; printed nothing, usually 40 kB");
}

static void the_history_outlives_the_runs_and_goes_with_the_job(void **state)
{
    struct world w = begin(state);
    for (int day = 0; day < 20; day++)
        assert_string_equal(run(&w, DAY_MS, day % 7 == 6 ? 50 * MINUTE_MS : 4 * MINUTE_MS, 0), "");
    sweep_all(&w);
    assert_string_equal(run(&w, DAY_MS, 4 * MINUTE_MS, 0), "succeeded in 4 min, usually 50 min");
    assert_int_equal(rows(&w), 3); /* history, hour, note */
    assert_int_equal(delete_job(w.f, &w.job, false, NULL).status, STATUS_OK);
    assert_int_equal(rows(&w), 1);
    sweep_all(&w);
    assert_int_equal(rows(&w), 0);
}

static void failed_attempts_and_lost_output_do_not_count(void **state)
{
    struct world w = begin(state);
    for (int i = 0; i < USUAL_RUNS_MIN; i++)
        assert_string_equal(run(&w, HOUR_MS, 10000, 40000), "");
    start_run(&w, HOUR_MS);
    assert_int_equal(finish(w.f, &w.execution, RUN_FAILED).status, STATUS_OK);
    w.f->now_ms += HOUR_MS;
    assert_int_equal(assign(w.f, &w.execution, 1, &w.node).status, STATUS_OK);
    assert_string_equal(end_run(&w, 10000, 0, true), "");
}

static void a_job_has_one_event_in_six_hours(void **state)
{
    struct world w = begin(state);
    struct job_spec notifier = spec_named(NOTIFIER_PREFIX "ops");
    struct id id;
    notifier.rules.tells = 1 << EVENT_UNUSUAL;
    (void)create_job(w.f, &notifier, &id);
    for (int hour = 1; hour <= 16; hour++) {
        const bool is_off = hour == 10 || hour == 15 || hour == 16;
        assert_int_equal(run(&w, HOUR_MS, hour == 10 ? 1 : 10000, hour >= 15 ? 0 : 40000)[0] != '\0', is_off);
        assert_int_equal(count_rows(w.f, STATE_EVENTS), (hour >= 10) + (hour >= 16));
    }
    assert_int_equal(count_rows(w.f, STATE_HEALTH), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_slight_job_has_no_rows_until_a_run_is_not),
        cmocka_unit_test_setup_teardown(runs_of_older_levels_get_no_note_but_are_history, fixture_setup_unraised,
                                        fixture_teardown),
        TEST(the_history_outlives_the_runs_and_goes_with_the_job),
        TEST(failed_attempts_and_lost_output_do_not_count),
        TEST(a_job_has_one_event_in_six_hours),
    };
    return RUN_ON_BACKENDS("unusual", tests);
}
