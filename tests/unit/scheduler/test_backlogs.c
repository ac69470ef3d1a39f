/* Backlogs: the cluster or a host was away for days, and then the results come in any order.
 * CHRONOS_TEST_FULL makes the cases larger. */
#include <stdlib.h>

#include "report_cases.h"
#include "../seeds.h"

enum { WEEK = 7 * 24 };

struct agent {
    char outcomes[WEEK + 1];
    struct due_report items[WEEK];
    uint32_t count, sent;
};

static struct agent *agents_new(uint32_t hosts, uint32_t due_times)
{
    struct agent *agents = calloc(hosts, sizeof *agents);
    for (uint32_t i = 0; i < hosts; i++)
        memset(agents[i].outcomes, 's', due_times);
    return agents;
}

/* Hosts take turns at random. Some batches come twice, and the leader changes. */
static void send_backlogs(struct scene *s, struct agent *agents, uint32_t hosts, uint32_t singles)
{
    struct random *random = &s->w->random;
    for (uint32_t i = 0; i < hosts; i++)
        agents[i].count = backlog_of(s, i + 1, 1, agents[i].outcomes, singles, agents[i].items);
    for (uint32_t left = hosts; left > 0;) {
        struct agent *agent = &agents[random_below(random, hosts)];
        uint32_t count = 1 + (uint32_t)random_below(random, singles < 64 ? singles + 1 : 64);
        count = count < agent->count - agent->sent ? count : agent->count - agent->sent;
        if (count == 0)
            continue;
        assert_int_equal(send_reports(s, agent->items + agent->sent, count).stale_count, 0);
        if (random_below(random, 8) == 0)
            assert_int_equal(send_reports(s, agent->items + agent->sent, count).stale_count, count);
        if (random_below(random, 16 + hosts) == 0)
            world_elect(s->w);
        agent->sent += count;
        left -= agent->sent == agent->count;
        if (random_below(random, 2) == 0)
            scene_pass(s, (int64_t)random_below(random, 20));
    }
    scene_pass(s, 10 * MINUTE);
}

static enum run_status outcome_of(char letter)
{
    return letter == 's' ? RUN_SUCCESS : letter == 'f' ? RUN_FAILED : RUN_SKIPPED;
}

/* The chain of runs is in order, and each run has what each host did. Returns their number. */
static uint32_t check_history(struct scene *s, const struct agent *agents, uint32_t hosts)
{
    struct execution_row row = {.previous = marks_of(s->w->f, s->serial).newest};
    uint32_t count = 0;
    for (int64_t newer_ms = INT64_MAX; !id_is_zero(&row.previous); newer_ms = row.scheduled_ms, count++) {
        const struct id run = row.previous;
        enum run_status expected = RUN_SKIPPED;
        if (count == marks_of(s->w->f, s->serial).executions)
            break; /* retention has deleted the others */
        READ(s->w, state_get_execution(&view, &run, &row, &failure));
        assert_true(row.scheduled_ms < newer_ms);
        const uint32_t number = (uint32_t)((row.scheduled_ms - s->zero_ms) / s->every_ms);
        for (uint32_t host = 1; host <= hosts; host++) {
            const enum run_status own = outcome_of(agents[host - 1].outcomes[number - 1]);
            assert_int_equal(host_run_of(s->w, &run, host).outcome, own);
            expected = run_status_combine(expected, own);
        }
        assert_round(s, number, expected, expected == RUN_SKIPPED ? "overlap" : "");
    }
    return count;
}

static void a_week_without_the_cluster_raises_no_alarm(void **state)
{
    struct world *w = *state;
    const uint32_t hosts = getenv("CHRONOS_TEST_FULL") != NULL ? 1000 : 20, singles = hosts > 20 ? WEEK - 8 : 10;
    struct job_spec spec = hourly_job("*", true);
    struct agent *agents = agents_new(hosts, WEEK);
    world_add_hosts(w, hosts - 6);
    spec.rules.max_silence_ms = 2 * HOUR;
    struct scene s = scene_begin(w, spec);
    pass_to(&s, 1); /* this round is open when the cluster stops */
    outage_to(&s, WEEK, MINUTE);
    for (uint32_t host = 1; host <= hosts; host += 2)
        assert_int_equal(world_presence(w, host, PRESENCE_LOST), STATUS_OK);
    scene_pass(&s, MINUTE);
    for (uint32_t host = 1; host <= hosts; host += 2)
        assert_int_equal(world_presence(w, host, PRESENCE_UP), STATUS_OK);
    assert_int_equal(troubles_of(w, s.serial), 0);
    send_backlogs(&s, agents, hosts, singles);
    scene_pass(&s, 20 * MINUTE);
    assert_true(check_history(&s, agents, hosts) >= (singles < 70 ? singles : 70));
    assert_int_equal(ledger_of(&s, 1).count, 1);
    assert_int_equal(ledger_of(&s, 1).ranges[0].count, WEEK);
    assert_int_equal(troubles_of(w, s.serial), 0);
    assert_heard(&s, 0, 0, 0);
    free(agents);
}

static void a_host_that_died_in_the_outage_is_noticed(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("web-1", false));
    outage_to(&s, WEEK, MINUTE);
    set_presence(s.w, 1, PRESENCE_LOST);
    scene_pass(&s, HOUR);
    assert_round(&s, WEEK, RUN_SKIPPED, "not_reported");
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
}

/* Retention deletes the first four days meanwhile, and most of the other rounds are packed. */
static void one_host_of_many_is_away_for_a_week(void **state)
{
    struct scene s = scene_begin(*state, hourly_job("*", true));
    struct agent *agent = agents_new(1, WEEK);
    struct due_report items[6];
    set_presence(s.w, 3, PRESENCE_LOST);
    for (uint32_t number = 1; number <= WEEK; number++) {
        pass_to(&s, number);
        for (uint32_t i = 0; i < 5; i++)
            items[i] = attempt_of(&s, DUE_ENDED, i + 1 + (i >= 2), number, RUN_SUCCESS);
        assert_int_equal(send_reports(&s, items, 5).stale_count, 0);
    }
    scene_pass(&s, MINUTE);
    const struct id packed = run_of(&s, WEEK - 30);
    assert_round(&s, WEEK - 30, RUN_SUCCESS, "not_reported");
    assert_true(host_run_of(s.w, &packed, 3).is_packed);
    assert_int_equal(troubles_of(s.w, s.serial), TROUBLE_MISSED);
    assert_int_equal(s.failed, 0);
    const uint32_t missed = s.other, kept = marks_of(s.w->f, s.serial).executions;
    agent->outcomes[5] = agent->outcomes[WEEK - 31] = 'f';
    agent->outcomes[WEEK - 41] = 'k';
    set_presence(s.w, 3, PRESENCE_UP);
    (void)send_reports(&s, agent->items, backlog_of(&s, 3, 1, agent->outcomes, 10, agent->items));
    scene_pass(&s, MINUTE);
    for (uint32_t number = WEEK - 60; number <= WEEK; number++)
        assert_round(&s, number, number == WEEK - 30 ? RUN_FAILED : RUN_SUCCESS, "");
    assert_member(s.w, &packed, "error", "1 of 6 hosts failed: web-3: boom");
    assert_true(marks_of(s.w->f, s.serial).executions <= kept + 1); /* the first failure gets no run again */
    assert_int_equal(ledger_find((struct ledger[]){ledger_of(&s, 3)}, due_of(&s, 6))->outcome, RUN_FAILED);
    assert_int_equal(troubles_of(s.w, s.serial), 0);
    assert_heard(&s, 1, 1, missed);
    free(agent);
}

static void only_failures_that_last_disable_the_job(void **state)
{
    struct job_spec spec = hourly_job("web-1", false);
    struct due_report items[8];
    spec.rules.disable_on_failure = 3;
    struct scene s = scene_begin(*state, spec);
    outage_to(&s, 8, MINUTE);
    (void)send_reports(&s, items, backlog_of(&s, 1, 1, "ffffsfsf", 8, items));
    scene_pass(&s, MINUTE);
    assert_true(spec_of(s.w->f, s.serial).enabled);
    assert_heard(&s, 1, 0, 0);
    outage_to(&s, 10, MINUTE);
    (void)send_reports(&s, items, backlog_of(&s, 1, 9, "ff", 2, items));
    scene_pass(&s, MINUTE);
    assert_false(spec_of(s.w->f, s.serial).enabled);
    assert_int_equal(marks_of(s.w->f, s.serial).failures, 3);
}

static void check_outage(uint64_t seed)
{
    struct world *w = world_new("lmdb", seed % 8 == 0 ? "sqlite" : NULL, 8);
    random_seed(&w->random, seed);
    const bool is_single = seed % 3 == 0, is_partition = seed % 2 == 0; /* then the cluster goes on without its hosts */
    const uint32_t hosts = is_single ? 1 : 1 + (uint32_t)random_below(&w->random, 5);
    const uint32_t due_times = 2 + (uint32_t)random_below(&w->random, 24);
    struct agent *agents = agents_new(hosts, due_times);
    bool has_failed = false, fails = false;
    world_add_hosts(w, hosts);
    struct scene s = scene_begin(w, hourly_job(is_single ? "web-1" : "*", !is_single));
    for (uint32_t i = 0; i < hosts; i++) {
        bool is_failing = false;
        for (uint32_t n = 0; n < due_times; n++) {
            const char letter = agents[i].outcomes[n] = "fksssssssssssss"[random_below(&w->random, 3 + seed % 13)];
            has_failed |= letter == 'f';
            is_failing = letter == 'k' ? is_failing : letter == 'f';
        }
        fails |= is_failing;
        if (is_partition)
            set_presence(w, i + 1, PRESENCE_LOST);
    }
    if (is_partition)
        scene_pass(&s, due_of(&s, due_times) + MINUTE - w->f->now_ms);
    else
        outage_to(&s, due_times, MINUTE);
    for (uint32_t i = 0; i < hosts; i++)
        assert_int_equal(world_presence(w, i + 1, PRESENCE_UP), STATUS_OK);
    const uint32_t missed = s.other;
    send_backlogs(&s, agents, hosts, (uint32_t)random_below(&w->random, 8));
    assert_true(check_history(&s, agents, hosts) > 0);
    assert_int_equal(troubles_of(w, s.serial), fails ? TROUBLE_FAILED : 0);
    assert_int_equal(s.failed, has_failed);
    assert_int_equal(s.recovered, !fails && (has_failed || missed > 0));
    assert_int_equal(s.other, missed);
    assert_int_equal(census_of(w).open_runs, 0);
    free(agents);
    world_free(w);
}

enum { TOGETHER_HOSTS = 5, TOGETHER_TIMES = 12 };

/* The hosts report each due time in turn; the fourth report comes twice. */
static struct scene return_together(uint64_t seed, bool shares_entries)
{
    struct world *w = world_new("lmdb", NULL, 8);
    struct agent *agents = agents_new(TOGETHER_HOSTS, TOGETHER_TIMES);
    struct due_report items[TOGETHER_HOSTS * TOGETHER_TIMES + 1];
    uint32_t count = 0;
    random_seed(&w->random, seed);
    world_add_hosts(w, TOGETHER_HOSTS);
    struct scene s = scene_begin(w, hourly_job("*", true));
    for (uint32_t i = 0; i < TOGETHER_HOSTS; i++) {
        for (uint32_t n = 0; n < TOGETHER_TIMES; n++)
            agents[i].outcomes[n] = "fksssssssssssss"[random_below(&w->random, 3 + seed % 13)];
        agents[i].count = backlog_of(&s, i + 1, 1, agents[i].outcomes, TOGETHER_TIMES, agents[i].items);
    }
    for (uint32_t n = 0; n < TOGETHER_TIMES; n++)
        for (uint32_t i = 0; i < TOGETHER_HOSTS; i++)
            for (int repeats = count == 3 ? 2 : 1; repeats > 0; repeats--)
                items[count++] = agents[i].items[n];
    if (seed % 2 == 0) /* the rounds exist, and the old ones are packed */
        scene_pass(&s, due_of(&s, TOGETHER_TIMES) + MINUTE - w->f->now_ms);
    else
        outage_to(&s, TOGETHER_TIMES, MINUTE);
    for (uint32_t sent = 0, size; sent < count; sent += size) {
        size = shares_entries ? count : 1;
        (void)send_reports(&s, items + sent, size);
    }
    world_check(w);
    scene_pass(&s, 10 * MINUTE);
    assert_true(check_history(&s, agents, TOGETHER_HOSTS) > 0);
    assert_int_equal(census_of(w).open_runs, 0);
    free(agents);
    return s;
}

static void reports_that_share_a_round_count_as_single_ones(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(8); seeds_next(&seeds);) {
        const struct scene single = return_together(seeds.current, false),
                           shared = return_together(seeds.current, true);
        assert_heard(&shared, single.failed, single.recovered, single.other);
        assert_int_equal(troubles_of(shared.w, shared.serial), troubles_of(single.w, single.serial));
        world_free(single.w);
        world_free(shared.w);
    }
}

static void steps_wait_while_a_large_fleet_reports(void **state)
{
    enum { HOSTS = 600 };
    struct world *w = *state;
    world_add_hosts(w, HOSTS - w->host_count);
    struct scene s = scene_begin(w, hourly_job("*", true));
    const struct id run = run_of(&s, 1);
    outage_to(&s, 2, MINUTE);
    struct due_report item = attempt_of(&s, DUE_ENDED, HOSTS, 1, RUN_SUCCESS);
    assert_int_equal(send_reports(&s, &item, 1).status, STATUS_OK);
    while (rollout_of(w, &run).cursor == 0)
        assert_true(world_turn(w));
    for (uint32_t host = HOSTS - 1; host > HOSTS - 4; host--) {
        succeed(&s, host, host, 1);
        scene_pass(&s, 400);
        assert_int_equal(rollout_of(w, &run).stage, ROLLOUT_SELECTING);
    }
    scene_pass(&s, SECOND);
    assert_int_equal(rollout_of(w, &run).counts[RUN_PENDING], HOSTS - 4);
}

static void any_backlog_gives_the_true_history_and_one_message(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(24); seeds_next(&seeds);)
        check_outage(seeds.current);
}

/* --- the ledger alone --- */

static struct result_range minutes(int64_t first, int64_t last, enum run_status outcome)
{
    return (struct result_range){(first - 1) * MINUTE, first * MINUTE, last * MINUTE, last - first + 1,
                                 .outcome = outcome};
}

static void the_ledger_keeps_exact_counts_within_its_limit(void **state)
{
    struct ledger ledger = {.count = 0};
    (void)state;
    assert_true(ledger_add(&ledger, minutes(2, 10, RUN_SUCCESS)));
    assert_true(ledger_add(&ledger, minutes(15, 15, RUN_SUCCESS)));
    assert_null(ledger_find(&ledger, 12 * MINUTE));
    assert_true(ledger_add(&ledger, minutes(2, 20, RUN_SUCCESS))); /* it comes again, longer */
    assert_int_equal(ledger.count, 1);
    assert_int_equal(ledger.ranges[0].count, 19);
    for (int64_t minute = 21; minute <= 1020; minute++)
        assert_true(ledger_add(&ledger, minutes(minute, minute, minute % 2 ? RUN_SUCCESS : RUN_FAILED)));
    assert_false(ledger_add(&ledger, minutes(30, 30, RUN_FAILED)));
    assert_int_equal(ledger.count, LEDGER_RANGES_MAX);
    assert_int_equal(ledger.ranges[0].outcome, RUN_PENDING);
    assert_int_equal(ledger.ranges[0].count, 1019 - (LEDGER_RANGES_MAX - 1));
    assert_int_equal(ledger.ranges[0].failed, 500 - LEDGER_RANGES_MAX / 2);
    assert_true(ledger_add(&ledger, minutes(1019, 1019, RUN_FAILED))); /* again, after its clock was set back */
    assert_int_equal(ledger_find(&ledger, 1019 * MINUTE)->failed, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_week_without_the_cluster_raises_no_alarm),
        CASE(a_host_that_died_in_the_outage_is_noticed),
        CASE(one_host_of_many_is_away_for_a_week),
        CASE(only_failures_that_last_disable_the_job),
        CASE(steps_wait_while_a_large_fleet_reports),
        cmocka_unit_test(reports_that_share_a_round_count_as_single_ones),
        cmocka_unit_test(any_backlog_gives_the_true_history_and_one_message),
        cmocka_unit_test(the_ledger_keeps_exact_counts_within_its_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
