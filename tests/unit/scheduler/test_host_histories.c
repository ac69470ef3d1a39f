/* Random histories of hosts and rollouts. */
#include <stdio.h>
#include <stdlib.h>

#include "host_cases.h"
#include "../seeds.h"

static uint32_t below(struct world *w, uint32_t bound)
{
    return (uint32_t)random_below(&w->random, bound);
}

static void create_random_job(struct world *w, int number)
{
    char name[16];
    (void)snprintf(name, sizeof name, "j%d", number);
    struct job_spec spec = host_job(name, number == 0 ? "web-1" : "web-*", number > 1);
    spec.concurrency = number == 1 ? CONCURRENCY_ALLOW : (enum concurrency)below(w, CONCURRENCY_COUNT);
    spec.max_concurrent = number == 1 ? JOB_CONCURRENT_MAX : 2;
    spec.retry.max_attempts = 1 + below(w, 3);
    spec.timeout_ms = below(w, 3) * MINUTE;
    spec.rules.wait_for_absent_ms = below(w, 3) * MINUTE;
    if (number > 1) {
        spec.rules.at_once = below(w, 4);
        spec.rules.stop_after = below(w, 4);
        spec.rules.first = below(w, 3);
        spec.rules.spread_ms = below(w, 2) * 10 * SECOND;
    }
    (void)world_create(w, spec);
}

static void act_as_agent(struct world *w)
{
    static const enum run_status outcomes[] = {RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS,
                                               RUN_SUCCESS, RUN_SUCCESS, RUN_FAILED,  RUN_LOST};
    static const enum report_kind kinds[] = {REPORT_STARTED, REPORT_RELEASED, REPORT_FINISHED};
    const uint32_t at = below(w, w->sent_count), kind = below(w, 8);
    const enum run_status outcome = w->sent[at].is_cancelled ? RUN_CANCELLED : outcomes[below(w, 8)];
    if (kind == 1 &&
        host_run_of(w, &w->sent[at].execution,
                    (uint32_t)(w->sent[at].job == 2 ? rollout_of(w, &w->sent[at].execution).host : w->sent[at].host))
                .started_ms != 0)
        return; /* an agent gives back only what it has not started */
    (void)world_report(w, at, 1, kinds[kind < 2 ? kind : 2], outcome, below(w, 2) ? "a" : "b");
}

static void act(struct world *w)
{
    const uint32_t choice = below(w, 100), host = 1 + below(w, w->host_count);
    const struct id *run = w->round_count > 0 ? &w->rounds[w->round_count - 1].execution : NULL;
    if (choice < 45 && w->sent_count > 0)
        act_as_agent(w);
    else if (choice < 70)
        (void)world_turn(w);
    else if (choice < 76)
        (void)world_trigger(w, 1 + below(w, 5), NULL);
    else if (choice < 86)
        (void)world_presence(w, host, choice < 78 ? PRESENCE_LOST : PRESENCE_UP);
    else if (choice < 92)
        world_pass(w, below(w, 40 * SECOND));
    else if (choice < 94)
        world_elect(w);
    else if (choice < 96)
        (void)world_edit_host(w, (struct host_edit){.host = host,
                                                    .changes = below(w, 12) ? HOST_SETS_DRAINING : HOST_REMOVES,
                                                    .is_draining = below(w, 4) == 0});
    else if (choice < 99 && run != NULL)
        (void)world_control(w, run, (enum rollout_action)(1 + below(w, 3)), host);
    else if (run != NULL)
        world_cancel(w, run);
}

/* Each host that is still there was in each round that got its hosts, and has a result or a reason. */
static void check_round(struct world *w, const struct round *round)
{
    const struct rollout_row row = rollout_of(w, &round->execution);
    struct state_view view;
    struct host_row host;
    OK(state_view_begin(w->f->state, &view, &failure));
    for (uint32_t serial = 1; row.is_all && serial <= w->host_count; serial++) {
        if (state_get_host(&view, serial, &host, &failure) == STATUS_NOT_FOUND)
            continue;
        struct host_run run;
        OK(state_get_host_run(&view, &round->execution, serial, &run, &failure));
        assert_int_equal(run.phase, HOST_ENDED);
        assert_true(round->attempts[serial] > 0 ? run_status_terminal(run.outcome) : run.reason != REASON_NONE);
    }
    state_view_end(&view);
}

static void play(uint64_t seed, const char *twin)
{
    struct world *w = world_new("lmdb", twin, 8);
    random_seed(&w->random, seed);
    world_add_hosts(w, 8);
    w->lost_percent = 5;
    w->has_one_flight = seed % 3 == 2;
    for (int i = 0; i < 5; i++)
        create_random_job(w, i);
    for (int i = 0; i < 1000; i++)
        act(w);
    world_check(w);
    for (int hours = 0; hours < 48 && (count_rows(w->f, STATE_OPEN) > 0 || census_of(w).open_runs > 0); hours++) {
        for (uint32_t i = 0; i < w->round_count; i++)
            (void)world_control(w, &w->rounds[i].execution, ROLLOUT_RESUME, 0);
        world_finish_all(w, RUN_SUCCESS);
        world_pass(w, MINUTE);
    }
    assert_int_equal(count_rows(w->f, STATE_OPEN) + census_of(w).open_runs, 0);
    for (uint32_t i = 0; i < w->round_count; i++)
        check_round(w, &w->rounds[i]);
    world_pass(w, 10 * MINUTE);
    const uint32_t entries = w->entries;
    world_pass(w, 10 * MINUTE);
    assert_int_equal(w->entries, entries);
    world_free(w);
}

static void random_histories(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(6); seeds_next(&seeds);)
        play(seeds.current, seeds.current == 1 ? "sqlite" : NULL);
}

static void a_round_goes_on_after_a_lost_host_reports_success(void **state)
{
    (void)state;
    play(772742169, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_histories),
        cmocka_unit_test(a_round_goes_on_after_a_lost_host_reports_success),
    };
    return cmocka_run_group_tests_name("host histories", tests, NULL, NULL);
}
