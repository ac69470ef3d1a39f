/* The time in which the cluster took no pings does not count towards `ping.grace`, nor towards the timeout of a run
 * that has started elsewhere. */
#include "state/scheduler/scheduler_internal.h"

enum { EXTENSION_MIN_MS = 500 }; /* a shorter one is not worth an entry */

static int64_t awaited_since(const struct scheduler *s, const struct open_run *row)
{
    if (row == NULL || row->node[0] != '\0' || row->next_attempt_ms == 0)
        return 0;
    if (row->phase == PHASE_RUNNING)
        return row->started_ms + s->clock_behind_ms;
    return row->phase == PHASE_BACKOFF && row->reason == REASON_PING ? row->created_ms : 0;
}

void awaited_follow(struct scheduler *s, struct ruled_run *ruled, const struct open_run *row)
{
    int64_t since_ms = awaited_since(s, row);
    s->awaited += (uint32_t)((since_ms != 0) - (ruled->awaited_ms != 0));
    if (since_ms != ruled->awaited_ms)
        ruled->extended_ms = 0; /* it has started, and has another deadline */
    ruled->awaited_ms = since_ms;
}

bool scheduler_awaits_pings(const struct scheduler *s)
{
    return s->awaited > 0;
}

static void excuse(struct ruled_run *ruled, int64_t from_ms, int64_t to_ms)
{
    int64_t until_ms = ruled->extended_ms > ruled->run->retry.key ? ruled->extended_ms : ruled->run->retry.key;
    int64_t lost_ms = to_ms - (from_ms > ruled->awaited_ms ? from_ms : ruled->awaited_ms);
    if (until_ms > from_ms && lost_ms >= EXTENSION_MIN_MS)
        ruled->extended_ms = until_ms + lost_ms;
}

void scheduler_outage(struct scheduler *s, int64_t from_ms, int64_t to_ms)
{
    uint32_t cursor = 0;
    struct ruled_run *ruled;
    while (s->awaited > 0 && (ruled = map_next(&s->ruled, &cursor)) != NULL) {
        if (ruled->awaited_ms == 0)
            continue;
        excuse(ruled, from_ms, to_ms);
        run_classify(s, ruled->run); /* its deadline may have passed while pings were refused */
        s->must_extend = true;
    }
}

struct extending {
    struct flight *flight;
    struct ping_extension items[DECISIONS_PER_ENTRY_MAX];
};

static void flush(struct scheduler *s, struct extending *extending)
{
    if (extending->flight == NULL)
        return;
    ping_extend_encode(extending->items, extending->flight->count, &s->arena);
    flight_end(s, extending->flight);
    extending->flight = NULL;
}

/* False: no more commands can be started. */
static bool extend(struct scheduler *s, struct extending *extending, const struct ruled_run *ruled)
{
    struct run *run = ruled->run;
    if (extending->flight == NULL)
        extending->flight = flight_begin(s, COMMAND_PING_EXTEND);
    if (extending->flight == NULL || !flight_add(extending->flight, (union flight_item){.execution = run->execution}))
        return false;
    extending->items[extending->flight->count - 1] =
        (struct ping_extension){.execution = run->execution, .attempt = run->attempt, .until_ms = ruled->extended_ms};
    run->in_flight = true;
    run_classify(s, run);
    if (extending->flight->count == DECISIONS_PER_ENTRY_MAX)
        flush(s, extending);
    return true;
}

/* Looks at each call until the state has all extensions, because a command may be refused. */
void extensions_propose(struct scheduler *s)
{
    struct extending extending;
    const struct ruled_run *ruled;
    uint32_t cursor = 0;
    extending.flight = NULL;
    s->must_extend = false;
    while ((ruled = map_next(&s->ruled, &cursor)) != NULL) {
        if (ruled->extended_ms == 0 || ruled->extended_ms <= ruled->run->retry.key)
            continue;
        s->must_extend = true;
        if (!ruled->run->in_flight && !extend(s, &extending, ruled))
            break;
    }
    flush(s, &extending);
}
