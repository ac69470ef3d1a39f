/* Measures the clock of each host by its beats. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "node/agent_server/server_internal.h"

enum {
    SKEW_STEP_MS = 2000, /* a smaller change causes no log entry */
    HOSTS_MIN = 3,       /* that must agree against this node */
};

static bool is_wrong(int64_t skew_ms)
{
    return llabs(skew_ms) > HOST_SKEW_MAX_MS;
}

static void count(struct agent_server *server, const struct agent_clock *clock, int step)
{
    server->clocks += clock->is_measured ? step : 0;
    if (!is_wrong(clock->skew_ms))
        return;
    server->skewed[clock->skew_ms > 0] += step;
    server->skews_s[clock->skew_ms > 0] += step * (clock->skew_ms / 1000);
}

void clocks_forget(struct agent_server *server, struct agent *agent)
{
    count(server, &agent->clock, -1);
    agent->clock = (struct agent_clock){.sample_count = 0};
}

static bool is_node_wrong(const struct agent_server *server, int64_t skew_ms)
{
    const int64_t hosts = server->skewed[skew_ms > 0];
    return hosts >= HOSTS_MIN && hosts * 2 > server->clocks &&
           !is_wrong((server->skews_s[skew_ms > 0] / hosts - skew_ms / 1000) * 1000);
}

static void follow_problem(const struct agent_server *server, struct agent *agent)
{
    struct differences *set = &agent->differences.set;
    const int64_t skew_ms = agent->clock.skew_ms;
    const char *node = cluster_node_id(server->config.cluster), *side = skew_ms > 0 ? "ahead of" : "behind";
    char text[DURATION_TEXT_SIZE], about[DIFFERENCE_TEXT_SIZE];
    if (!is_wrong(skew_ms)) {
        differences_clear(set, DIFFERENCE_CLOCK);
        return;
    }
    duration_format(llabs(skew_ms), text);
    (void)snprintf(about, sizeof about, "clock of the node %s", node);
    const bool is_of_node = is_node_wrong(server, skew_ms);
    differences_end(set, DIFFERENCE_CLOCK, NULL, is_of_node ? NULL : about);
    if (is_of_node)
        differences_put(set, DIFFERENCE_CLOCK, NULL, about, "chronosctl host list",
                        "like most hosts, its clock is %s %s that of %s; check NTP on that node", text, side, node);
    else
        differences_put(set, DIFFERENCE_CLOCK, NULL, NULL, "chronosctl host list",
                        "clock skew: its clock is %s %s the cluster's; check NTP", text, side);
}

/* A beat that was delayed makes the host seem behind, so the largest of the newest samples counts. */
void clocks_take_beat(struct agent_server *server, struct agent *agent)
{
    struct agent_clock *clock = &agent->clock;
    if (agent->beat.wall_ms == 0)
        return;
    int64_t skew_ms = agent->beat.wall_ms - cluster_wall_ms(server->config.cluster);
    clock->samples_ms[clock->sample_count++ % SKEW_SAMPLES] = skew_ms;
    for (uint32_t i = 0; i < SKEW_SAMPLES && i < clock->sample_count; i++)
        skew_ms = clock->samples_ms[i] > skew_ms ? clock->samples_ms[i] : skew_ms;
    if (skew_ms < -SKEW_STEP_MS && clock->sample_count < SKEW_SAMPLES)
        return;
    const int64_t rounded_ms = (skew_ms + (skew_ms > 0 ? 500 : -500)) / 1000 * 1000;
    count(server, clock, -1);
    if (llabs(skew_ms - clock->skew_ms) >= SKEW_STEP_MS || (is_wrong(rounded_ms) && !is_wrong(clock->skew_ms))) {
        clock->skew_ms = rounded_ms;
        agent->is_new_facts = true;
    }
    clock->is_measured = true;
    count(server, clock, 1);
    follow_problem(server, agent);
}
