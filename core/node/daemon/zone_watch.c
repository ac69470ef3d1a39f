#include "node/daemon/zone_watch.h"

#include "lib/base/logging.h"
#include "lib/base/timer.h"

enum { LOOK_MS = 60 * 1000 };

static void on_changed(void *arg, const char *zone)
{
    (void)arg;
    LOG_INFO("time zone reloaded: its rules have changed", LOG_STRING("timezone", zone));
}

static void on_failed(void *arg, const char *zone, const struct error *err)
{
    (void)arg;
    LOG_WARN("time zone cannot be reloaded: its old rules stay in use", LOG_STRING("timezone", zone),
             LOG_ERROR_FIELD(err));
}

void zone_watch_log_held(const char *job, const char *why)
{
    LOG_WARN("job is held: this node cannot read its time zone or schedule", LOG_STRING("job", job),
             LOG_STRING("reason", why));
}

static void on_released(void *arg, const char *job, const char *zone)
{
    (void)arg;
    LOG_INFO("job is scheduled again: its time zone is known", LOG_STRING("job", job), LOG_STRING("timezone", zone));
}

static void on_read(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome;
}

void zone_watch_look(struct zone_watch *watch)
{
    static const struct scheduler_zone_events events = {
        .changed = on_changed, .failed = on_failed, .released = on_released};
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(watch->cluster), &view, &err) != STATUS_OK)
        return; /* all views are in use: the next check finds one */
    bool is_changed = scheduler_reload_zones(watch->scheduler, &view, cluster_wall_ms(watch->cluster), &events);
    state_view_end(&view);
    /* The leader's timer still has the old next due time. A confirmed read ends with a run of the leader, which sets
     * the timer again. */
    if (is_changed && cluster_read_index(watch->cluster, (struct waiter){on_read, NULL, 0}, &err) != STATUS_OK)
        LOG_DEBUG("the leader cannot reschedule after a change of time zones", LOG_ERROR_FIELD(&err));
}

static void on_timer(uv_timer_t *timer)
{
    zone_watch_look(timer->data);
}

bool zone_watch_start(struct zone_watch *watch, uv_loop_t *loop, struct cluster *cluster, struct scheduler *scheduler)
{
    watch->cluster = cluster;
    watch->scheduler = scheduler;
    if (uv_timer_init(loop, &watch->timer) != 0)
        return false;
    watch->timer.data = watch;
    timer_start(&watch->timer, on_timer, LOOK_MS, LOOK_MS);
    return true;
}

void zone_watch_close(struct zone_watch *watch)
{
    if (watch->timer.data != NULL && !uv_is_closing((uv_handle_t *)&watch->timer))
        uv_close((uv_handle_t *)&watch->timer, NULL);
}
