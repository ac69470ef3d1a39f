/* Ends runs that wait for a missing node for longer than the job's catch-up window, because older due times are not run
 * either. */
#include <stddef.h>

#include "lib/base/process/boot.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/scheduler_internal.h"

/* How often a run that is older than the window is checked again while a node for it exists, because that may be
 * lost later. */
enum { EXPIRY_RECHECK_MS = 10 * 1000 };

static int64_t waits_since(const struct run *run)
{
    return run->turn_ms != 0 ? run->turn_ms
                             : run_waits_since((enum run_trigger)run->trigger, run->scheduled_ms, &run->execution);
}

void expiry_watch(struct scheduler *s, struct run *run)
{
    int64_t window_ms = run->job != NULL && !run->has_approval ? run->job->catchup_window_ms : 0;
    if (window_ms == 0)
        heap_remove(&s->expiries, &run->expiry);
    else if (heap_set(&s->expiries, &run->expiry, waits_since(run) + window_ms + 1) != STATUS_OK)
        s->again = true; /* no memory: the next change of the run tries again */
}

void expiries_of_job_changed(struct scheduler *s, const struct job *job)
{
    for (struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run->expiry.position != 0 || run->phase == PHASE_WAITING || /* it may be in a queue from now on */
            (run->list != NULL && run->list != &s->orphans && run->list != &s->recalls))
            expiry_watch(s, run);
}

/* After a clock change, postponed checks keep their delay. */
static void follow_clock(struct scheduler *s, int64_t now_ms)
{
    uint32_t cursor = 0;
    struct run *run;
    bool went_back = now_ms < s->expiries_ms - EXPIRY_RECHECK_MS;
    s->expiries_ms = now_ms;
    while (went_back && (run = map_next(&s->runs, &cursor)) != NULL)
        if (run->expiry.position != 0)
            expiry_watch(s, run);
}

/* Time in a pause does not count, nor does the wait for earlier late commands, nor a boot for which the run in front
 * may have waited. */
int64_t run_expires_ms(struct scheduler *s, const struct run *run, int64_t now_ms)
{
    int64_t window_ms = run->job != NULL ? run->job->catchup_window_ms : 0, since_ms = waits_since(run);
    int64_t paused_ms = s->pauses != NULL ? job_paused_ms(s, run->serial, since_ms, now_ms) : 0;
    const bool is_behind_run = run_is_queued(run) || run->list == &s->gated;
    const int64_t boot_ms = is_behind_run && s->booting_ms >= since_ms ? BOOT_WAIT_MAX_MS : 0;
    return since_ms + window_ms + paused_ms + late_order_waited_ms(run, since_ms) + boot_ms + 1;
}

enum expiry { EXPIRED, EXPIRY_LATER, EXPIRY_NEVER };

static enum expiry judge(struct scheduler *s, const struct run *run)
{
    if (run_is_paused(s, run))
        return EXPIRY_NEVER; /* runs_follow_pauses begins anew */
    if (run_is_held_in_order(s, run))
        return EXPIRY_NEVER; /* the end of the hold begins anew */
    if (run_is_queued(run) || run->list == &s->gated)
        return EXPIRED; /* it waited for other runs, or for a lock */
    if (run->phase == PHASE_WAITING && run_is_blocked(run))
        return EXPIRY_NEVER; /* it waits for other runs of its job again */
    /* If the whole cluster was down meanwhile, the awaited node may be back before a leader sees the time. */
    if (run->told_wait != 0 || run_find_wait(s, run).name[0] != '\0')
        return EXPIRED;
    return demand_has_node(s, run->demand) ? EXPIRY_LATER : EXPIRED;
}

/* The oldest run whose time is over; NULL: none. */
static struct run *next_expired(struct scheduler *s, int64_t now_ms)
{
    struct heap_node *top;
    while ((top = heap_peek(&s->expiries)) != NULL && top->key <= now_ms) {
        struct run *run = (struct run *)((char *)top - offsetof(struct run, expiry));
        int64_t due_ms = run_expires_ms(s, run, now_ms);
        enum expiry expiry = due_ms > now_ms && !run_is_paused(s, run) ? EXPIRY_LATER : judge(s, run);
        if (expiry == EXPIRED)
            return run;
        if (expiry == EXPIRY_NEVER)
            heap_remove(&s->expiries, top);
        else if (heap_set(&s->expiries, top, due_ms > now_ms ? due_ms : now_ms + EXPIRY_RECHECK_MS) != STATUS_OK)
            return NULL; /* a node that is in the heap needs no memory */
    }
    return NULL;
}

void expiries_propose(struct scheduler *s, int64_t now_ms)
{
    struct run *run;
    follow_clock(s, now_ms);
    while ((run = next_expired(s, now_ms)) != NULL) {
        struct close_attempt items[DECISIONS_PER_ENTRY_MAX];
        uint32_t count = 0;
        struct flight *flight = flight_begin(s, COMMAND_CLOSE);
        if (flight == NULL)
            return;
        for (; run != NULL && count < DECISIONS_PER_ENTRY_MAX; run = next_expired(s, now_ms)) {
            if (!flight_add(flight, (union flight_item){.execution = run->execution}))
                break;
            items[count++] = (struct close_attempt){
                .execution = run->execution, .attempt = run->attempt, .reason = REASON_CATCHUP_WINDOW};
            run_unlist(s, run);
            run->in_flight = true;
        }
        close_encode(items, count, &s->arena);
        flight_end(s, flight);
        if (count == 0)
            return; /* no memory */
    }
}
