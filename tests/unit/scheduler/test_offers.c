/* A step starts with the commit that ends its parent, and obeys all rules on that way, too. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "state/rounds/offers.h"

enum { COMMIT_MS = 50, RUN_MS = 1000 };

static const char rule[] = "rule";

static int setup(void **state)
{
    struct sim *sim = *state = sim_new(7);
    sim->delay_ms = COMMIT_MS;
    sim->duration_ms = RUN_MS;
    sim_node_up(sim, "n1", 64, NULL);
    return 0;
}

static int teardown(void **state)
{
    sim_check_settled(*state);
    sim_check_state(*state);
    sim_free(*state);
    return 0;
}

static struct job_spec spec_named(const char *name)
{
    return sim_spec(name, "@manually");
}

static struct sim_job *create(struct sim *sim, const char *name)
{
    const struct job_spec spec = spec_named(name);
    return sim_create(sim, &spec);
}

static struct sim_job *below(struct sim *sim, const struct sim_job *parent, struct job_spec spec)
{
    return sim_depend(sim, &spec, &parent, 1, LINK_ON_SUCCESS);
}

static void run(struct sim *sim, struct sim_job *job, int64_t ms)
{
    struct id ignored;
    assert_int_equal(sim_trigger(sim, job, false, &ignored), STATUS_OK);
    sim_run_for(sim, ms);
}

static struct sim_run *step_of(struct sim *sim, const struct sim_job *job)
{
    struct sim_run *found = sim_nth(sim, job, TRIGGER_DEPENDENCY, 0);
    assert_non_null(found);
    return found;
}

/* The commits between the end of the parent and the assignment of the step. */
static int64_t commits_between(struct sim *sim, const struct sim_job *parent, const struct sim_job *step)
{
    assert_int_equal(step_of(sim, step)->status, RUN_SUCCESS);
    assert_int_equal(sim_count(sim, step, TRIGGER_DEPENDENCY, -1), 1);
    return (step_of(sim, step)->assigned_ms - sim_nth(sim, parent, -1, 0)->ended_ms) / COMMIT_MS;
}

static void test_chain_and_join(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    const struct sim_job *middle = below(sim, top, spec_named("middle"));
    const struct job_spec spec = spec_named("join");
    const struct sim_job *join = sim_depend(sim, &spec, (const struct sim_job *[]){top, middle}, 2, LINK_ON_SUCCESS);
    run(sim, top, MINUTE);
    assert_int_equal(commits_between(sim, top, middle), 0);
    assert_int_equal(commits_between(sim, middle, join), 0);
}

static void test_more_steps_than_offers(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    const struct sim_job *steps[OFFERS_MAX + 1];
    for (int i = 0; i <= OFFERS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "s%d", i);
        steps[i] = below(sim, top, spec_named(name));
    }
    run(sim, top, MINUTE);
    for (int i = 0; i <= OFFERS_MAX; i++)
        assert_int_equal(commits_between(sim, top, steps[i]), i < OFFERS_MAX ? 0 : 2);
}

static void test_join_across_rounds(void **state)
{
    struct sim *sim = *state;
    struct sim_job *a = create(sim, "a"), *b = create(sim, "b");
    const struct job_spec spec = spec_named("join");
    const struct sim_job *before = below(sim, b, spec_named("before"));
    const struct sim_job *join = sim_depend(sim, &spec, (const struct sim_job *[]){a, b}, 2, LINK_ON_SUCCESS);
    const struct sim_job *after = below(sim, b, spec_named("after"));
    run(sim, a, MINUTE);
    run(sim, b, MINUTE);
    assert_int_equal(commits_between(sim, b, before), 0);
    assert_true(commits_between(sim, b, join) > 0);
    assert_true(commits_between(sim, b, after) > 0);
}

/* The search from a wide join begins with the parent that has decided the last one, in whichever round. */
static void test_wide_join(void **state)
{
    enum { WIDTH = 20 };
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    const struct sim_job *parents[WIDTH + 1];
    for (int i = 0; i < WIDTH; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "s%d", i);
        parents[i] = below(sim, top, spec_named(name));
    }
    struct sim_job *other = create(sim, "other");
    parents[WIDTH] = other;
    const struct job_spec across = spec_named("across"), within = spec_named("within");
    const struct sim_job *collects = sim_depend(sim, &across, parents, WIDTH + 1, LINK_ON_SUCCESS);
    const struct sim_job *joins = sim_depend(sim, &within, parents, WIDTH, LINK_ON_SUCCESS);
    for (uint32_t i = 0; i < 2; i++) {
        run(sim, top, MINUTE);
        assert_int_equal(sim_count(sim, joins, -1, RUN_SUCCESS), i + 1);
        assert_int_equal(sim_count(sim, collects, -1, -1), i);
        run(sim, other, MINUTE);
        assert_int_equal(sim_count(sim, collects, -1, RUN_SUCCESS), i + 1);
    }
}

static void test_pause_calendar_and_disabled(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    struct job_spec spec = spec_named("excluded");
    spec.rules.exclude = (struct bytes){rule, sizeof rule};
    assert_int_equal(sim_put(sim, RESOURCE_CALENDAR, rule,
                             "{\"periods\":[{\"from\":\"2027-01-15T00:00:00Z\",\"to\":\"2027-01-16T00:00:00Z\"}]}"),
                     STATUS_OK);
    const struct sim_job *excluded = below(sim, top, spec), *paused = below(sim, top, spec_named("paused"));
    struct sim_job *disabled = below(sim, top, spec_named("disabled"));
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, "p", "{\"jobs\":[\"paused\"]}"), STATUS_OK);
    assert_int_equal(sim_enable(sim, disabled, false), STATUS_OK);
    run(sim, top, MINUTE);
    assert_int_equal(sim_count(sim, excluded, -1, -1) + sim_count(sim, disabled, -1, -1), 0);
    assert_int_equal(step_of(sim, paused)->reason, REASON_PAUSED);
    assert_int_equal(step_of(sim, paused)->starts, 0);
}

/* One after the other, for a lock or for a place. */
static void assert_in_turn(struct sim *sim, const struct sim_job *a, const struct sim_job *b)
{
    assert_int_equal(step_of(sim, b)->status, RUN_SUCCESS);
    assert_true(step_of(sim, b)->assigned_ms >= step_of(sim, a)->ended_ms);
}

static void test_lock(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    struct job_spec a = spec_named("a"), b = spec_named("b");
    a.rules.locks = b.rules.locks = (struct bytes){rule, sizeof rule};
    const struct sim_job *first = below(sim, top, a), *second = below(sim, top, b);
    run(sim, top, MINUTE);
    assert_in_turn(sim, first, second);
}

static void test_capacity(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n1", 1, NULL);
    struct sim_job *top = create(sim, "top");
    const struct sim_job *first = below(sim, top, spec_named("a")), *second = below(sim, top, spec_named("b"));
    run(sim, top, MINUTE);
    assert_in_turn(sim, first, second);
}

static void test_placement_and_drain(void **state)
{
    struct sim *sim = *state;
    sim_node_up(sim, "n2", 64, "other");
    sim_node_up(sim, "n3", 64, "other");
    (void)scheduler_node_hold(sim->scheduler, "n2", true);
    struct sim_job *top = create(sim, "top");
    struct job_spec spec = spec_named("step");
    memcpy(spec.executor, "other", sizeof "other");
    const struct sim_job *step = below(sim, top, spec);
    run(sim, top, MINUTE);
    assert_int_equal(commits_between(sim, top, step), 0);
    assert_string_equal(step_of(sim, step)->node, "n3");
}

static void test_overlap(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top"), *step = below(sim, top, spec_named("step"));
    run(sim, top, RUN_MS / 2);
    run(sim, step, MINUTE);
    assert_int_equal(step_of(sim, step)->status, RUN_SUCCESS);
    assert_true(step_of(sim, step)->assigned_ms >= sim_nth(sim, step, TRIGGER_MANUAL, 0)->ended_ms);
}

/* An offer for another version of the job, or for another time, is left to the leader. */
static void test_offer_that_does_not_fit(void **state)
{
    struct sim *sim = *state;
    struct sim_job *top = create(sim, "top");
    const struct sim_job *step = below(sim, top, spec_named("step"));
    for (uint32_t i = 0; i < 3; i++) {
        struct buffer command;
        run(sim, top, RUN_MS / 2);
        sim->refuse = STATUS_OVERLOADED;
        sim_run_for(sim, RUN_MS);
        const struct offer offer = {.serial = step->serial,
                                    .job_version = step->version + (i == 0),
                                    .scheduled_ms = sim_nth(sim, top, -1, i)->scheduled_ms + (i == 1),
                                    .execution = scheduler_new_id(sim->scheduler, sim_now(sim))};
        buffer_init(&command, ENTRY_SIZE_MAX);
        offers_encode(&(struct offer_list){.index = sim->index, .count = 1, .items = {offer}}, &command);
        assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
        assert_int_equal(sim_count(sim, step, -1, -1), i + (i == 2));
        sim->refuse = STATUS_OK;
        sim_run_for(sim, MINUTE);
        assert_int_equal(sim_count(sim, step, -1, RUN_SUCCESS), i + 1);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_chain_and_join),
        TEST(test_more_steps_than_offers),
        TEST(test_join_across_rounds),
        TEST(test_wide_join),
        TEST(test_pause_calendar_and_disabled),
        TEST(test_lock),
        TEST(test_capacity),
        TEST(test_placement_and_drain),
        TEST(test_overlap),
        TEST(test_offer_that_does_not_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
