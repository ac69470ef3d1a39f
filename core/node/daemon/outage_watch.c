#include "node/daemon/outage_watch.h"

enum { LOOK_EVERY_MS = 1000, STALL_MS = 3 * LOOK_EVERY_MS };

/* After a start the newest entry is the last sign of life, so the outage of an idle cluster counts as longer than it
 * was. */
void outage_watch_begin(struct outage_watch *watch, const struct cluster *cluster)
{
    struct state_view view;
    struct error ignored; /* the next read or write of the state reports it */
    int64_t ago_ms = cluster_followed_ms(cluster);
    int64_t followed_ms = ago_ms >= 0 ? cluster_now_ms(cluster) - ago_ms : 0;
    watch->is_out = true;
    if (followed_ms > watch->taken_ms)
        watch->taken_ms = followed_ms;
    if (state_view_begin(cluster_state(cluster), &view, &ignored) != STATUS_OK)
        return;
    if (view.stamp_ms > watch->taken_ms)
        watch->taken_ms = view.stamp_ms;
    state_view_end(&view);
}

bool outage_refuses_pings(const struct cluster_status *status)
{
    return !status->is_ready || status->disk != DISK_OK;
}

int64_t outage_watch_look(struct outage_watch *watch, struct scheduler *scheduler, const struct scheduler_clock *clock,
                          int64_t now_ms)
{
    int64_t stamp_ms = now_ms + clock->stamp_ahead_ms;
    if (!clock->refuses_pings) {
        if (watch->is_out || (watch->is_watching && stamp_ms - watch->taken_ms > STALL_MS))
            scheduler_outage(scheduler, watch->taken_ms, stamp_ms);
        watch->taken_ms = stamp_ms;
    }
    watch->is_out = clock->refuses_pings;
    watch->is_watching = scheduler_awaits_pings(scheduler);
    return watch->is_watching ? now_ms + LOOK_EVERY_MS : INT64_MAX;
}
