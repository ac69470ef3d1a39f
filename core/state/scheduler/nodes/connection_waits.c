#include "state/scheduler/nodes/connection_waits.h"

#include <stdio.h>

enum { LOOK_SPACING_MS = 10 * 1000 }; /* Each look reads all open runs. */

static bool awaits_connection(const struct run *run)
{
    return run->phase == PHASE_ASSIGNED && run->reason == REASON_CONNECTION && run->job != NULL;
}

/* A new leader does not know when the node got the run. */
static int64_t too_long_at(const struct scheduler *s, const struct run *run)
{
    const int64_t since_ms = run->assigned_ms != 0 ? run->assigned_ms : run->created_ms - s->now.stamp_ahead_ms;
    return since_ms + scheduler_wait_ms(s, HOLD_AFTER_MS);
}

static void look_by(struct scheduler *s, int64_t at_ms)
{
    if (s->connections_ms == 0 || at_ms < s->connections_ms)
        s->connections_ms = at_ms;
}

void connection_wait_follow(struct scheduler *s, const struct run *run)
{
    if (!awaits_connection(run))
        return;

    const int64_t at_ms = too_long_at(s, run), soon_ms = s->wall_ms + LOOK_SPACING_MS;
    look_by(s, at_ms > soon_ms ? at_ms : soon_ms);

    struct watched *watched = watched_find(s, run->serial);
    if (watched != NULL && watched->hold != 0)
        watched_look_at(s, watched, INT64_MIN);
}

void connection_waits_look(struct scheduler *s, int64_t now_ms)
{
    if (s->connections_ms == 0 || s->connections_ms > now_ms)
        return;
    s->connections_ms = 0;

    const struct run *run;
    for (uint32_t cursor = 0; (run = map_next(&s->runs, &cursor)) != NULL;) {
        if (!awaits_connection(run))
            continue;

        if (too_long_at(s, run) <= now_ms)
            watched_look_at(s, watched_need(s, run->serial), INT64_MIN);
        else
            look_by(s, now_ms + LOOK_SPACING_MS);
    }
}

bool connection_wait_find_hold(const struct scheduler *s, const struct job *job, char why[ERROR_TEXT_SIZE])
{
    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        if (!awaits_connection(run) || too_long_at(s, run) > s->wall_ms)
            continue;

        (void)snprintf(why, ERROR_TEXT_SIZE,
                       "a request has waited for a connection for more than %d minutes; check its server, or raise "
                       "executors.http.max_connections_per_host and executors.http.max_connections",
                       HOLD_AFTER_MS / 60000);
        return true;
    }
    return false;
}
