/* Which jobs have metrics of their own, and how much is read to choose them. The linker counts the decoded rows. */
#include <stdio.h>
#include <string.h>

#include "node/index/job_metrics.h"
#include "../api/world.h"
#include "state/table.h"

static uint32_t decoded; /* rows of jobs */

__typeof__(rows_decode_sized) __real_rows_decode_sized, __wrap_rows_decode_sized;
bool __wrap_rows_decode_sized(struct rows *rows, bool borrows, void *ret, size_t size)
{
    decoded++;
    return __real_rows_decode_sized(rows, borrows, ret, size);
}

__typeof__(state_get_spec) __real_state_get_spec, __wrap_state_get_spec;
enum status __wrap_state_get_spec(struct state_view *view, uint64_t serial, struct job_spec *ret, struct error *err)
{
    decoded++;
    return __real_state_get_spec(view, serial, ret, err);
}

/* Sends a change of a job, and tells the metrics of it. */
static void change(struct job_metrics *metrics, enum http_method method, const char *path, const char *body)
{
    ask(method, path, NULL, body);
    assert_true(world.answer.status < 300);
    for (uint32_t i = 0; i < world.f->changes.count; i++)
        job_metrics_change(metrics, &world.f->changes.items[i]);
}

static void create(struct job_metrics *metrics, int number, bool has_tag)
{
    char body[160];
    (void)snprintf(body, sizeof body,
                   "{\"name\":\"j%d\",\"schedule\":\"@manually\",\"command\":\"true\",\"tags\":{%s}}", number,
                   has_tag ? "\"metrics\":\"true\"" : "");
    change(metrics, METHOD_POST, "/api/v1/jobs", body);
}

/* Chooses the jobs; `load` also forgets what was known. */
static void choose(struct job_metrics *metrics, bool load)
{
    struct state_view view;
    OK(state_view_begin(world.f->state, &view, &failure));
    if (load)
        OK(job_metrics_load(metrics, &view, &failure));
    OK(job_metrics_select(metrics, &view, &failure));
    state_view_end(&view);
}

static struct buffer written(const struct job_metrics *metrics)
{
    struct job_metrics_place at = {.family = 0};
    struct buffer out;
    buffer_init(&out, 1 << 20);
    assert_true(job_metrics_write(metrics, world.support->scheduler, &at, 1 << 20, &out));
    buffer_append_char(&out, '\0');
    return out;
}

/* The same as after a new start. */
static void compare(struct job_metrics *metrics, uint32_t max)
{
    struct job_metrics *fresh = job_metrics_new(max);
    choose(metrics, false);
    choose(fresh, true);
    struct buffer expected = written(fresh), found = written(metrics);
    assert_string_equal(found.data, expected.data);
    assert_int_equal(job_metrics_count(metrics), job_metrics_count(fresh));
    buffer_deinit(&expected);
    buffer_deinit(&found);
    job_metrics_free(fresh);
}

static void changes_lead_to_the_same_jobs(void **state)
{
    enum { STEPS = 400, JOBS = 12, MAX = 4 };
    struct job_metrics *metrics = job_metrics_new(MAX);
    bool is_there[JOBS] = {false}, has_tag[JOBS] = {false};
    uint32_t random = 1;
    char path[32];
    (void)state;
    choose(metrics, true);
    for (int step = 0; step < STEPS; step++) {
        random = random * 1103515245 + 12345;
        int job = (int)(random >> 16) % JOBS, what = (int)(random >> 24) % 4;
        (void)snprintf(path, sizeof path, "/api/v1/jobs/j%d", job);
        if (!is_there[job]) {
            create(metrics, job, has_tag[job] = what == 0);
        } else if (what == 0) {
            has_tag[job] = !has_tag[job];
            change(metrics, METHOD_PATCH, path,
                   has_tag[job] ? "{\"tags\":{\"metrics\":\"true\"}}" : "{\"tags\":{\"metrics\":null}}");
        } else {
            change(metrics, METHOD_DELETE, path, NULL);
        }
        is_there[job] = !is_there[job] || what == 0;
        if (random >> 30 != 0)
            compare(metrics, MAX);
    }
    job_metrics_free(metrics);
}

static void a_new_job_costs_no_new_choice(void **state)
{
    enum { JOBS = 30, MAX = 20 };
    struct job_metrics *metrics = job_metrics_new(MAX);
    (void)state;
    for (int i = 0; i < JOBS; i++)
        create(metrics, i, i % 5 == 0);
    choose(metrics, true);
    create(metrics, JOBS, false);
    create(metrics, JOBS + 1, true);
    decoded = 0;
    choose(metrics, false);
    assert_int_equal(decoded, 0);
    change(metrics, METHOD_DELETE, "/api/v1/jobs/j1", NULL);
    change(metrics, METHOD_DELETE, "/api/v1/jobs/j0", NULL);
    decoded = 0;
    choose(metrics, false);
    assert_int_equal(decoded, 2); /* of the jobs that take their places */
    assert_int_equal(job_metrics_count(metrics), MAX);
    compare(metrics, MAX);
    job_metrics_free(metrics);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(changes_lead_to_the_same_jobs),
        TEST(a_new_job_costs_no_new_choice),
    };
    return cmocka_run_group_tests_name("metrics of jobs", tests, NULL, NULL);
}
