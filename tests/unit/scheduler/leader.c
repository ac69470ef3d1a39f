#include "leader.h"

#include "../state/faults.h"
#include "state/scheduler/scheduler_internal.h"

struct load {
    struct scheduler *scheduler;
    const struct state *state;
};

static enum status load(void *arg, struct error *err)
{
    const struct load *given = arg;
    struct state_view view;
    enum status status = state_view_begin(given->state, &view, err);
    if (status)
        return status;
    status = scheduler_load(given->scheduler, &view, err);
    state_view_end(&view);
    return status;
}

enum status load_with_faults(struct scheduler *scheduler, const struct state *state, struct error *err)
{
    return faults_try("scheduler_load", false, load, &(struct load){scheduler, state}, err);
}

uint32_t leave_one_flight(struct scheduler *scheduler)
{
    scheduler->command_count = 0;
    while (scheduler->flight_count < FLIGHTS_MAX - 1)
        (void)flight_begin(scheduler, COMMAND_NOOP);
    return scheduler->flight_count;
}
