#include "node/api/monitoring/monitoring.h"

#include <stdlib.h>

#include "node/api/monitoring/events.h"
#include "node/api/monitoring/host_metrics.h"
#include "node/api/monitoring/monitoring_internal.h"

/* A run that was skipped because no node was available in time counts as a missed due time. */
static void count_run(struct api *api, const struct state_change *change)
{
    if (change->trigger == TRIGGER_NOTIFICATION) {
        api->monitoring->messages_by_status[change->status]++;
        return;
    }
    api->monitoring->runs_by_status[change->status]++;
    if (change->started_ms != 0)
        histogram_add(&api->monitoring->run_times, (uint64_t)(change->completed_ms - change->started_ms) * 1000);
    if (change->status == RUN_SKIPPED && change->reason == REASON_CATCHUP_WINDOW)
        api->monitoring->dropped_by_reason[change->reason]++;
}

void monitoring_changes(struct api *api, const struct state_changes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->is_trial)
            continue;
        if (change->kind == CHANGE_CLOSED)
            count_run(api, change);
        else if (change->kind == CHANGE_HOST_RUN)
            host_metrics_count(api, change);
        else if (change->kind == CHANGE_DROPPED)
            api->monitoring->dropped_by_reason[change->reason] += change->count;
    }
    events_changes(api->monitoring->events, changes);
}

void monitoring_reloaded(struct api *api)
{
    events_reloaded(api->monitoring->events);
}

void monitoring_check_callers(struct api *api)
{
    events_check_callers(api->monitoring->events);
}

bool monitoring_open(struct api *api)
{
    static const uint64_t run_bounds_us[] = {100000,     500000,      1000000,     5000000,     10000000,
                                             30000000,   60000000,    300000000,   900000000,   1800000000,
                                             3600000000, 14400000000, 43200000000, 86400000000, HISTOGRAM_END};
    api->monitoring = calloc(1, sizeof *api->monitoring);
    if (api->monitoring == NULL)
        return false;
    api->monitoring->run_times.bounds_us = run_bounds_us;
    api->monitoring->events = events_new(api, api->applied_index);
    return api->monitoring->events != NULL;
}

void monitoring_close(struct api *api)
{
    events_close(api->monitoring->events);
}

void monitoring_free(struct api *api)
{
    events_free(api->monitoring->events);
    free(api->monitoring);
}
