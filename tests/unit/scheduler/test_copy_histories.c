/* Random histories of edits, with agents that get their orders and answer late: each due time has one decider. */
#include <stdio.h>
#include <stdlib.h>

#include "copy_cases.h"
#include "../seeds.h"
#include "state/results/report.h"

enum { HOSTS = 3, JOBS = 2, MINUTES = 30, MINUTES_MAX = MINUTES + 20, JOB_FOR_ALL = 0, JOB_FOR_ONE = 1 };

/* One job on one host, and what the agent server knows of it. */
struct agent {
    bool has_job;
    int64_t last_due_ms;
    struct copy_held held;
    int64_t sent_epoch;
    bool has_answer;
    struct copy_confirmation answer;
    struct due_report backlog[MINUTES_MAX];
    uint32_t backlog_count;
    uint8_t runs[MINUTES_MAX];
};

struct history {
    struct world *w;
    struct job_spec jobs[JOBS];
    struct agent agents[JOBS][HOSTS + 1];
    int64_t away_until_ms[HOSTS + 1];
    bool has_outages; /* hosts are away for minutes, and due times are lost with them */
    uint32_t by_agents, by_cluster;
};

static uint32_t below(struct history *h, uint32_t bound)
{
    return (uint32_t)random_below(&h->w->random, bound);
}

static void count_run(struct history *h, uint64_t job, uint32_t host, int64_t due_ms)
{
    assert_in_range((due_ms - START_MS) / MINUTE, 1, MINUTES_MAX - 1);
    h->agents[job][host].runs[(due_ms - START_MS) / MINUTE]++;
}

static void run_due_times(struct history *h, uint32_t job, uint32_t host)
{
    struct agent *agent = &h->agents[job][host];
    for (int64_t due_ms; agent->has_job && (due_ms = (agent->last_due_ms / MINUTE + 1) * MINUTE) <= h->w->f->now_ms;) {
        const struct due_report result = {.kind = DUE_ENDED,
                                          .host = host,
                                          .job = h->jobs[job].id,
                                          .job_version = (uint32_t)agent->held.version,
                                          .due_ms = due_ms,
                                          .after_ms = agent->last_due_ms,
                                          .report = {.attempt = 1, .started_ms = due_ms, .outcome = RUN_SUCCESS}};
        agent->last_due_ms = due_ms;
        count_run(h, job, host, due_ms);
        h->by_agents++;
        agent->backlog[agent->backlog_count++] = result;
    }
}

static void report_backlog(struct history *h, struct agent *agent)
{
    if (agent->backlog_count == 0)
        return;
    struct buffer command = command_buffer();
    due_reports_encode("n1", agent->backlog, agent->backlog_count, &command);
    (void)world_apply(h->w, &command);
    agent->backlog_count = 0;
}

static void take_order(struct history *h, uint32_t job, uint32_t host)
{
    struct agent *agent = &h->agents[job][host];
    const struct copy_row copy = copy_of(h->w, &h->jobs[job].id, host);
    const struct job_row row = job_of(h->w, &h->jobs[job].id);
    int64_t start_after_ms = 0;
    const enum copy_order order = order_of(h->w, &copy, &start_after_ms);
    if (order == COPY_ORDER_NONE ||
        (agent->sent_epoch == copy.epoch && (order == COPY_ORDER_DROP || agent->held.version == row.version)))
        return;
    agent->sent_epoch = copy.epoch;
    agent->has_job = order != COPY_ORDER_DROP;
    if (agent->has_job) {
        agent->held = (struct copy_held){row.version, row.updated_ms, row.version};
        agent->last_due_ms = agent->last_due_ms > start_after_ms ? agent->last_due_ms : start_after_ms;
    }
    agent->has_answer = true;
    agent->answer = (struct copy_confirmation){.job = copy.job,
                                               .host = host,
                                               .stage = agent->has_job ? COPY_ACTIVE : COPY_DROPPED,
                                               .held = agent->held,
                                               .last_due_ms = agent->last_due_ms};
}

/* After a drop the agent forgets the job, so nothing but `start_after` keeps it from running a time again. */
static void answer(struct history *h, uint32_t job, uint32_t host)
{
    struct agent *agent = &h->agents[job][host];
    if (!agent->has_answer)
        return;
    OK(confirm(h->w, agent->answer));
    agent->has_answer = false;
    if (!agent->has_job)
        agent->last_due_ms = 0;
}

static void finish_assigned(struct history *h)
{
    struct world *w = h->w;
    for (uint32_t i = 0; i < w->sent_count; i++)
        count_run(h, w->sent[i].job - 1, w->sent[i].host, rollout_of(w, &w->sent[i].execution).scheduled_ms);
    h->by_cluster += w->sent_count;
    if (w->sent_count > 0)
        (void)world_report(w, 0, w->sent_count, REPORT_FINISHED, RUN_SUCCESS, "ok");
}

static void edit_at_random(struct history *h)
{
    static const char *const names[HOSTS] = {"web-1", "web-2", "web-3"};
    struct job_spec *spec = &h->jobs[below(h, JOBS)];
    if (spec->rules.on_all_hosts || below(h, 2) == 0)
        spec->rules.is_autonomous = !spec->rules.is_autonomous;
    else
        spec->rules.hosts = (struct bytes){names[below(h, HOSTS)], sizeof "web-1"};
    OK(put_spec(h->w, *spec));
}

static void act_as_host(struct history *h, uint32_t host, bool is_prompt)
{
    if (h->away_until_ms[host] != 0 && (is_prompt || h->away_until_ms[host] <= h->w->f->now_ms)) {
        h->away_until_ms[host] = 0;
        OK(world_presence(h->w, host, PRESENCE_UP));
    }
    for (uint32_t job = 0; job < JOBS; job++) {
        if (is_prompt || below(h, 4) != 0)
            run_due_times(h, job, host);
        if (h->away_until_ms[host] == 0 && (is_prompt || below(h, 3) == 0))
            take_order(h, job, host);
        if (h->away_until_ms[host] == 0 && (is_prompt || below(h, 3) == 0))
            answer(h, job, host);
        if (h->away_until_ms[host] == 0 && (is_prompt || below(h, 3) == 0))
            report_backlog(h, &h->agents[job][host]);
    }
}

static void disturb(struct history *h)
{
    const uint32_t choice = below(h, 100), host = 1 + below(h, HOSTS);
    for (uint32_t edits = choice < 12 ? 1 + below(h, 3) : 0; edits > 0; edits--) {
        edit_at_random(h);
        if (below(h, 2) == 0)
            (void)world_turn(h->w);
        finish_assigned(h);
    }
    if (choice == 20)
        world_elect(h->w);
    if (choice >= 98 && h->has_outages && h->away_until_ms[host] == 0) {
        h->away_until_ms[host] = h->w->f->now_ms + below(h, 5 * MINUTE);
        OK(world_presence(h->w, host, PRESENCE_LOST));
    }
}

static void check_runs(const struct history *h)
{
    for (int minute = 1; minute <= MINUTES; minute++) {
        int of_one = 0;
        for (uint32_t host = 1; host <= HOSTS; host++) {
            const int runs = h->agents[JOB_FOR_ALL][host].runs[minute];
            if (runs > 1 || (runs == 0 && !h->has_outages))
                fail_msg("minute %d ran %d times on host %u", minute, runs, (unsigned)host);
            of_one += h->agents[JOB_FOR_ONE][host].runs[minute];
        }
        if (of_one > 1 || (of_one == 0 && !h->has_outages))
            fail_msg("minute %d of the job for one host ran %d times", minute, of_one);
    }
    assert_true(h->by_agents > 0 && h->by_cluster > 0);
}

static void play(uint64_t seed, const char *twin)
{
    struct history h = {.w = world_new("lmdb", twin, HOSTS), .has_outages = seed % 3 == 0};
    random_seed(&h.w->random, seed);
    h.w->has_one_flight = seed % 3 == 2;
    world_add_hosts(h.w, HOSTS);
    h.w->lost_percent = 3;
    for (int job = 0; job < JOBS; job++) {
        h.jobs[job] = job == JOB_FOR_ALL ? autonomous_job("all", "*", true) : autonomous_job("one", "web-1", false);
        h.jobs[job].id = fixture_id(h.w->f);
        OK(put_spec(h.w, h.jobs[job]));
    }
    for (int tick = 0; h.w->f->now_ms < START_MS + (MINUTES + 5) * MINUTE; tick++) {
        const bool is_over = h.w->f->now_ms > START_MS + MINUTES * MINUTE;
        if (!is_over)
            disturb(&h);
        for (uint32_t host = 1; host <= HOSTS; host++)
            act_as_host(&h, host, is_over || (tick % 8 == 0 && h.away_until_ms[host] == 0));
        world_pass(h.w, below(&h, 6 * SECOND));
        finish_assigned(&h);
    }
    check_runs(&h);
    world_free(h.w);
}

static void each_due_time_has_one_decider(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(6); seeds_next(&seeds);)
        play(seeds.current, seeds.current == 1 ? "sqlite" : NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_due_time_has_one_decider),
    };
    return cmocka_run_group_tests_name("copy histories", tests, NULL, NULL);
}
