/* Random simulations: jobs with all policies and rules, edits, outages, clock changes, slow and refused commits, new
 * leaders, and restarting nodes. The model checks each change. At the end, without faults, every run must end, each end
 * of a parent has started its dependent once, and a notifier has reported failures. */
#include "sim.h"
#include "../seeds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { JOBS_WANTED = 8, STEPS = 60 };

static uint64_t below(struct sim *sim, uint64_t bound)
{
    return random_below(&sim->random, bound);
}

/* --- rules of jobs --- */

/* The first jobs of such a world are not edited: a parent, its dependent, and a notifier. */
enum { FIXED_JOBS = 3 };

static bool has_rules(const struct sim *sim)
{
    return sim->has_rules;
}

static void put_calendar(struct sim *sim)
{
    char document[256];
    unsigned from = 8 + (unsigned)below(sim, 6), minute = (unsigned)below(sim, 60);
    (void)snprintf(document, sizeof document,
                   "{\"periods\":[{\"from\":\"2027-01-15T%02u:%02u:00Z\",\"to\":\"2027-01-15T%02u:%02u:30Z\"}],"
                   "\"weekly\":[{\"days\":\"MON-SUN\",\"from\":\"%02u:10\",\"to\":\"%02u:%02u\"}]}",
                   from, minute, from + 1, minute, 8 + (unsigned)below(sim, 4), 12 + (unsigned)below(sim, 4), minute);
    assert_int_equal(sim_put(sim, RESOURCE_CALENDAR, below(sim, 2) == 0 ? "day" : "night", document), STATUS_OK);
}

static void put_pause(struct sim *sim)
{
    char name[] = "p0", document[128];
    name[1] = (char)('0' + below(sim, 4));
    if (below(sim, 3) == 0) {
        enum status status = sim_put(sim, RESOURCE_PAUSE, name, "");
        assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
        return;
    }
    unsigned from = 8 + (unsigned)below(sim, 5), minute = (unsigned)below(sim, 60);
    int size = snprintf(document, sizeof document, "{\"from\":\"2027-01-15T%02u:%02u:10Z\"", from, minute);
    if (below(sim, 3) > 0)
        size += snprintf(document + size, sizeof document - (size_t)size, ",\"until\":\"2027-01-15T%02u:%02u:00Z\"",
                         from + 1, minute);
    (void)snprintf(document + size, sizeof document - (size_t)size, below(sim, 2) == 0 ? "}" : ",\"jobs\":[\"job%u\"]}",
                   (unsigned)below(sim, sim->job_count));
    assert_int_equal(sim_put(sim, RESOURCE_PAUSE, name, document), STATUS_OK);
}

/* In such a world no pause keeps the notifier quiet, and all its messages are kept. */
static bool tells_all(const struct sim *sim)
{
    return sim->config.executions_per_job == 100000;
}

static void resource_event(struct sim *sim)
{
    if (below(sim, 3) == 0)
        put_calendar(sim);
    else if (below(sim, 3) == 0)
        assert_int_equal(
            sim_put(sim, RESOURCE_LOCK, "disk", below(sim, 2) == 0 ? "{\"capacity\":2}" : "{\"capacity\":1}"),
            STATUS_OK);
    else if (!tells_all(sim))
        put_pause(sim);
}

static void add_rules(struct sim *sim, struct job_spec *spec)
{
    static const char day[] = "day", night[] = "night", locks[] = "disk\0tape";
    struct job_rules *rules = &spec->rules;
    if (below(sim, 4) == 0)
        rules->start_ms = SIM_START + (int64_t)below(sim, HOUR);
    if (below(sim, 4) == 0)
        rules->end_ms = SIM_START + HOUR + (int64_t)below(sim, 3 * HOUR);
    if (below(sim, 5) == 0)
        rules->max_runs = 1 + (int64_t)below(sim, 20);
    if (below(sim, 6) == 0)
        rules->disable_on_failure = 1 + (int64_t)below(sim, 3);
    rules->deletes_after_last = below(sim, 4) == 0;
    if (below(sim, 3) == 0)
        rules->jitter_ms = 1 + (int64_t)below(sim, 10 * MINUTE);
    if (below(sim, 4) == 0)
        rules->exclude = (struct bytes){day, sizeof day};
    else if (below(sim, 4) == 0)
        rules->only = (struct bytes){night, sizeof night};
    if (below(sim, 3) == 0)
        rules->locks = (struct bytes){locks, below(sim, 2) == 0 ? sizeof locks : 5};
    if (below(sim, 4) == 0)
        rules->warn_after_ms = 1 + (int64_t)below(sim, MINUTE);
    if (below(sim, 4) == 0)
        rules->max_silence_ms = MINUTE + (int64_t)below(sim, HOUR);
}

/* They have no hours, so they hold no run. */
static void put_calendars_of_days(struct sim *sim)
{
    assert_int_equal(sim_put(sim, RESOURCE_CALENDAR, "day", "{\"days\":[\"2027-01-16\"]}"), STATUS_OK);
    assert_int_equal(sim_put(sim, RESOURCE_CALENDAR, "night", "{\"days\":[\"2027-01-15\"]}"), STATUS_OK);
}

static void begin_rules(struct sim *sim)
{
    struct job_spec spec = sim_spec("parent", "*/2 * * * *");
    const struct sim_job *parent = sim_create(sim, &spec);
    spec = sim_spec("child", "@manually");
    spec.concurrency = CONCURRENCY_ALLOW;
    (void)sim_depend(sim, &spec, &parent, 1, LINK_ON_ANY);
    (void)sim_notifier(sim, "ops", 1 << EVENT_FAILED, true, (int64_t)below(sim, MINUTE));
    put_calendars_of_days(sim);
}

static uint32_t count_failed(struct sim *sim, const struct sim_job *job, int except)
{
    uint32_t count =
        sim_count(sim, job, -1, RUN_FAILED) + sim_count(sim, job, -1, RUN_TIMEOUT) + sim_count(sim, job, -1, RUN_LOST);
    return except < 0 ? count
                      : count - sim_count(sim, job, except, RUN_FAILED) - sim_count(sim, job, except, RUN_TIMEOUT) -
                            sim_count(sim, job, except, RUN_LOST);
}

/* A step can also be skipped, behind a skipped parent or for a newer step. tests/sim checks rounds and messages in
 * detail. */
static void check_rules(struct sim *sim)
{
    const struct sim_job *parent = &sim->jobs[0], *child = &sim->jobs[1], *ops = &sim->jobs[2];
    const uint32_t ends = sim_count(sim, parent, -1, RUN_SUCCESS) + count_failed(sim, parent, -1);
    const uint32_t steps = sim_count(sim, child, TRIGGER_DEPENDENCY, -1);
    assert_in_range(ends, steps - sim_count(sim, child, TRIGGER_DEPENDENCY, RUN_SKIPPED), steps);

    /* A job that lacks work is not deleted after its last run, and keeps that event. */
    uint32_t undeleted = 0;
    for (uint32_t i = 0; i < sim->job_count; i++)
        undeleted += sim->jobs[i].rules.deletes_after_last && !sim->jobs[i].deleted;
    assert_in_range(sim_rows(sim, STATE_EVENTS), 0, undeleted);
    assert_int_equal(sim_rows(sim, STATE_HOLDERS), 0);

    if (tells_all(sim) && count_failed(sim, NULL, TRIGGER_NOTIFICATION) > 0)
        assert_int_not_equal(sim_told(sim, ops).events, 0);
}

static struct job_spec random_spec(struct sim *sim, uint32_t number, const char *name)
{
    static const char *const schedules[] = {
        "* * * * *",     "*/5 * * * *", "*/10 * * * * *",           "@every 7m",     "@every 13s", "0 * * * *",
        "30 9,10 * * *", "@manually",   "@at 2027-01-15T09:30:00Z", "*/20 * 9 * * *"};
    struct job_spec spec = sim_spec(name, schedules[below(sim, sizeof schedules / sizeof schedules[0])]);
    static const int64_t windows[] = {0, 10 * SECOND, 5 * MINUTE, HOUR};
    spec.concurrency = (enum concurrency)below(sim, CONCURRENCY_COUNT);
    spec.missed_policy = (enum missed_policy)below(sim, MISSED_POLICY_COUNT);
    spec.on_node_loss = (enum node_loss_policy)below(sim, NODE_LOSS_COUNT);
    spec.max_concurrent = (uint32_t)below(sim, 6);
    spec.catchup_limit = 1 + (uint32_t)below(sim, below(sim, 4) == 0 ? 800 : 12);
    spec.catchup_window_ms = windows[below(sim, 4)];
    spec.retry.max_attempts = 1 + (uint32_t)below(sim, 4);
    spec.retry.jitter_thousandths = (uint32_t)below(sim, 500);
    if (below(sim, 5) == 0) {
        spec.schedules[1] = "*/3 * * * *";
        spec.schedule_count = 2;
    }
    /* Every third job may have placement `leader`. These always use the executor that all possible leaders have,
     * because runs keep the executor of their job version. */
    bool may_lead = number % 3 == 0;
    (void)snprintf(spec.executor, sizeof spec.executor, "%s", !may_lead && below(sim, 4) == 0 ? "http" : "shell");
    if (may_lead && below(sim, 2) == 0)
        spec.placement = PLACEMENT_LEADER;
    else if (below(sim, 3) == 0)
        spec.placement = PLACEMENT_ALL;
    if (spec.placement != PLACEMENT_LEADER && below(sim, 3) == 0)
        spec.node_tags[spec.node_tag_count++] = "disk=ssd";
    if (spec.placement != PLACEMENT_LEADER && below(sim, 6) == 0)
        spec.node_tags[spec.node_tag_count++] = "zone=a";
    if (has_rules(sim) && below(sim, 2) == 0)
        add_rules(sim, &spec);
    return spec;
}

static struct sim_job *any_job(struct sim *sim)
{
    uint32_t first = has_rules(sim) ? FIXED_JOBS : 0;
    return &sim->jobs[first + below(sim, sim->job_count - first)];
}

static void node_event(struct sim *sim)
{
    static const char *const names[] = {"n1", "n2", "n3"}, *const tags[] = {"", "disk=ssd", "zone=a", "disk=ssd zone=a",
                                                                            "zone=b"};
    uint64_t n = below(sim, 3);
    if (sim->node_count > 0 && below(sim, 4) == 0) {
        sim_node_withdraw(sim, sim->nodes[below(sim, sim->node_count)].name);
        return;
    }
    sim_node_up_tagged(sim, names[n], 1 + (uint32_t)below(sim, 12), n == 2 ? "http" : "shell", tags[below(sim, 5)]);
}

static void new_job(struct sim *sim)
{
    char name[32];
    (void)snprintf(name, sizeof name, "job%u", sim->job_count);
    struct job_spec spec = random_spec(sim, sim->job_count, name);
    if (sim->job_count < SIM_JOBS)
        (void)sim_create(sim, &spec);
}

/* A refused command is fine; the model checks the effects of the others. */
static void user_event(struct sim *sim)
{
    struct sim_job *job = any_job(sim);
    struct id id;
    char name[32];
    enum status status = STATUS_OK;
    uint64_t kind = below(sim, 8);
    if (job->deleted)
        return;
    uint32_t number = (uint32_t)(job - sim->jobs);
    (void)snprintf(name, sizeof name, "job%u", number);
    struct job_spec spec = random_spec(sim, number, name);
    if (kind < 3)
        status = sim_edit(sim, job, &spec, true);
    else if (kind < 5)
        status = sim_enable(sim, job, !job->enabled);
    else if (kind == 5 && below(sim, 3) == 0)
        status = sim_delete(sim, job);
    else if (kind == 6)
        status = sim_trigger(sim, job, false, &id);
    else if (sim->run_count > 0)
        status = sim_cancel(sim, &sim->runs[below(sim, sim->run_count)]->execution);
    assert_true(status == STATUS_OK || status == STATUS_BUSY || status == STATUS_STALE || status == STATUS_CONFLICT ||
                status == STATUS_NOT_FOUND || status == STATUS_VERSION_MISMATCH);
}

static void weather(struct sim *sim)
{
    static const int64_t delays[] = {0, 0, 20, 500, 4000};
    sim->delay_ms = delays[below(sim, 5)];
    sim->random_delay = below(sim, 2) == 0;
    sim->refuse_percent = below(sim, 4) == 0 ? (uint32_t)below(sim, 90) : 0;
    sim->refuse = below(sim, 12) == 0 ? STATUS_DISK_FULL : STATUS_OK;
    sim->no_due_times = below(sim, 12) == 0;
    sim->poke = true; /* the leader checks again when there is space */
    sim->lost_percent = below(sim, 5) == 0 ? (uint32_t)below(sim, 50) : 0;
}

static void set_clock(struct sim *sim)
{
    static const int64_t furthest[] = {2 * MINUTE, 2 * MINUTE, 2 * HOUR, 6 * HOUR};
    int64_t most = furthest[below(sim, 4)];
    sim_set_clock(sim, (int64_t)below(sim, 2 * (uint64_t)most) - most);
}

static void step(struct sim *sim)
{
    switch (below(sim, 15)) {
    case 0:
    case 1:
        weather(sim);
        break;
    case 2:
    case 3:
        user_event(sim);
        break;
    case 4:
        sim->leader = below(sim, 2) == 0 ? "n1" : "n2";
        sim_rebuild(sim, below(sim, 2) == 0, below(sim, 2) == 0);
        break;
    case 5:
        node_event(sim);
        break;
    case 6:
        sim_sleep(sim, (int64_t)below(sim, below(sim, 5) == 0 ? 2 * HOUR : 2 * MINUTE));
        break;
    case 7:
        set_clock(sim);
        break;
    case 8:
        new_job(sim);
        break;
    case 9:
        sim_check_settled(sim);
        break;
    case 10:
        if (has_rules(sim))
            resource_event(sim);
        break;
    default:
        break;
    }
    sim_run_for(sim, (int64_t)below(sim, below(sim, 3) == 0 ? 5 * MINUTE : 20 * SECOND));
}

/* No more faults and no new runs: every run must end. */
static void heal(struct sim *sim)
{
    sim->refuse = STATUS_OK;
    sim->refuse_percent = sim->lost_percent = 0;
    sim->no_due_times = false;
    sim->delay_ms = 10;
    sim->random_delay = false;
    sim->random_runs = false;
    sim->duration_ms = 200;
    sim_node_up_tagged(sim, "n1", 20, "shell", "disk=ssd zone=a");
    sim_node_up_tagged(sim, "n2", 20, "shell", "disk=ssd zone=a");
    sim_node_up_tagged(sim, "n3", 20, "http", "disk=ssd zone=a");
    for (int i = 0; i < 4 && has_rules(sim); i++)
        (void)sim_put(sim, RESOURCE_PAUSE, (const char *[]){"p0", "p1", "p2", "p3"}[i], ""); /* if it is there */
    if (has_rules(sim))
        put_calendars_of_days(sim);
    sim_run_for(sim, 10 * MINUTE);
    for (uint32_t i = 0; i < sim->job_count; i++)
        for (uint32_t tries = 0; sim->jobs[i].enabled && (i == 0 || i >= FIXED_JOBS || !has_rules(sim)) &&
                                 sim_enable(sim, &sim->jobs[i], false) != STATUS_OK;
             tries++) {
            assert_true(tries < 100);
            sim_run_for(sim, SECOND);
        }
    sim_run_for(sim, 20 * MINUTE);
    sim_check_settled(sim);
    sim_check_state(sim);
    sim_assert_all_ended(sim);
    if (has_rules(sim))
        check_rules(sim);
}

static void run_seed(uint64_t seed)
{
    struct sim *sim = sim_new(seed);
    sim->random_runs = true;
    sim->has_rules = seed % 2 == 0;
    sim->has_one_flight = seed % 3 == 2;
    sim->config.executions_per_job = seed % 4 == 0 ? 100000 : 5 + (uint32_t)below(sim, 40);
    sim_rebuild(sim, false, false);
    node_event(sim);
    if (has_rules(sim))
        begin_rules(sim);
    for (uint32_t i = 0; i < JOBS_WANTED; i++)
        new_job(sim);
    for (uint32_t i = 0; i < STEPS; i++)
        step(sim);
    heal(sim);
    sim_free(sim);
}

static void test_random_worlds(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(32); seeds_next(&seeds);)
        run_seed(seeds.current);
}

static void test_seeds_that_have_failed(void **state)
{
    (void)state;
    run_seed(84);        /* one entry ends a job's trouble, and leaves it without a node */
    run_seed(85243572);  /* a new leader counts the absence of a stopped node anew */
    run_seed(128682138); /* a job gets its first calendar while a run waits */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_worlds),
                                       cmocka_unit_test(test_seeds_that_have_failed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
