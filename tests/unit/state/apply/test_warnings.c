/* Warnings of successes in apply, under the faults of faults.h: their rows, their cost, and their ids. */
#include "../fixture.h"

#include <stdio.h>
#include <string.h>

#include "../faults.h"
#include "state/level.h"
#include "state/warnings/warnings.h"

struct world {
    struct fixture *f;
    struct placement_node node;
    struct id job;
    uint64_t serial;
};

static struct world begin(void **state)
{
    struct world w = {.f = *state};
    const struct job_spec spec = spec_named("job");
    w.node = node_up(w.f, "n1", 5);
    w.serial = create_job(w.f, &spec, &w.job);
    return w;
}

/* Ends a run that has printed this, with a report as that of 0.7.0. Returns the id of the job's warning, or "". */
static const char *succeed(struct world *w, const char *output)
{
    struct id execution;
    w->f->now_ms += 1000;
    assert_int_equal(fire(w->f, w->serial, TRIGGER_SCHEDULE, &w->node, &execution).status, STATUS_OK);

    struct run_report item = report_of(w->f, &execution, REPORT_FINISHED);
    item.outcome = RUN_SUCCESS;
    item.output_bytes = strlen(output);
    item.output_head = (struct bytes){output, strlen(output)};
    assert_int_equal(report(w->f, &item).status, STATUS_OK);

    static struct run_warning warning;
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    const enum status status = run_warning_find(&view, w->serial, &warning, NULL, &failure);
    state_view_end(&view);
    OK(or_absent(status));
    return status == STATUS_OK ? warning.id : "";
}

static uint32_t writes_of_steady_success(struct world *w, const char *output)
{
    for (int i = 0; i <= SILENT_RUNS_USUAL; i++)
        assert_string_equal(succeed(w, output), "");
    return faults_committed_writes;
}

/* Level 7 has no warnings of successes, so it is the measure. */
static void a_steady_success_writes_no_further_row(void **state)
{
    struct world w = begin(state);
    fixture_raise(w.f, LEVEL_MACHINES);
    const uint32_t before = writes_of_steady_success(&w, "");
    assert_true(before > 0);

    fixture_raise(w.f, FEATURE_LEVEL);
    assert_int_equal(writes_of_steady_success(&w, "done"), before);
    assert_int_equal(writes_of_steady_success(&w, ""), before);
}

/* The id is that of FNV-1a for "removed  files", without the offset basis. Jobs store it, so it must not change. */
static void a_warning_begins_lasts_ends_and_goes_with_its_job(void **state)
{
    struct world w = begin(state);
    (void)writes_of_steady_success(&w, "");
    assert_string_equal(succeed(&w, "removed 12 files"), "output-449a14df");
    assert_string_equal(succeed(&w, "removed 7 files"), "output-449a14df");
    assert_string_equal(succeed(&w, ""), "");

    assert_string_not_equal(succeed(&w, "Access denied"), "output-449a14df");
    assert_int_equal(delete_job(w.f, &w.job, false, NULL).status, STATUS_OK);
    fixture_check(w.f);
}

static void only_whole_ids_and_kinds_are_read(void **state)
{
    (void)state;
    uint32_t hash = 1;
    for (int i = 0; i < 1000; i++, hash = hash * 1664525 + 1013904223) {
        const enum warning_kind kind = (enum warning_kind)(1 + i % (WARNING_KIND_COUNT - 1));
        char id[WARNING_ID_SIZE];
        warning_id_format(kind, hash, id);
        assert_int_equal(warning_id_kind(id), kind);

        const size_t size = (hash >> 8) % strlen(id);
        id[size] = '\0';
        assert_int_equal(warning_id_kind(id), size == strlen(warning_kind_name(kind)) ? kind : WARNING_NONE);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_steady_success_writes_no_further_row, fixture_setup_unraised,
                                        fixture_teardown),
        TEST(a_warning_begins_lasts_ends_and_goes_with_its_job),
        cmocka_unit_test(only_whole_ids_and_kinds_are_read),
    };
    return RUN_ON_BACKENDS("warnings", tests);
}
