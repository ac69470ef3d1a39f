/* Jobs that have a trouble, an open alert, or events for notifiers. After each change the leader looks at such a job:
 * whether it is held (holds.c), and what the notifiers owe (alerts.c). */
#include <stddef.h>
#include <stdlib.h>

#include "state/problems/problems.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"
#include "state/scheduler/messages/reports.h"
#include "state/scheduler/nodes/connection_waits.h"

struct watched *watched_find(const struct scheduler *s, uint64_t serial)
{
    return s->watched.count > 0 ? map_get(&s->watched, &serial, sizeof serial) : NULL;
}

struct watched *watched_need(struct scheduler *s, uint64_t serial)
{
    struct watched *watched = watched_find(s, serial);
    if (watched != NULL)
        return watched;
    watched = heap_reserve(&s->looks, s->watched.count + 1) == STATUS_OK ? calloc(1, sizeof *watched) : NULL;
    if (watched == NULL)
        return NULL;
    watched->serial = serial;
    if (map_put(&s->watched, &watched->serial, sizeof serial, watched, NULL) == STATUS_OK)
        return watched;
    free(watched);
    return NULL;
}

void watched_look_at(struct scheduler *s, struct watched *watched, int64_t at_ms)
{
    bool is_earlier = watched != NULL && (watched->look.position == 0 || at_ms < watched->look.key);
    enum status status = is_earlier ? heap_set(&s->looks, &watched->look, at_ms) : STATUS_OK;
    assert(status == STATUS_OK); /* watched_need has reserved the place */
}

static bool forget_if_idle(struct scheduler *s, struct watched *watched)
{
    if (watched->troubles != 0 || watched->has_problems || watched->alerts != NULL || watched->first != NULL ||
        watched->in_flight > 0 || watched->is_undecided)
        return false;
    if (watched->warnings != 0 || job_sends_reports(scheduler_job(s, watched->serial)))
        return false;
    heap_remove(&s->looks, &watched->look);
    free(map_remove(&s->watched, &watched->serial, sizeof watched->serial));
    return true;
}

void watched_changed(struct scheduler *s, struct watched *watched)
{
    if (watched == NULL)
        return;

    /* One entry can end a job's trouble, and ask for a look at its new placement. That look forgets an idle job. */
    const bool awaits_look = s->leading && watched->look.position != 0;
    if (awaits_look || !forget_if_idle(s, watched))
        watched_look_at(s, watched, INT64_MIN);
}

void watched_all_changed(struct scheduler *s)
{
    struct watched *watched;
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;)
        watched_look_at(s, watched, INT64_MIN);
}

void watched_clear(struct scheduler *s)
{
    struct watched *watched;
    heap_deinit(&s->looks);
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;) {
        while (watched->alerts != NULL)
            alert_remove(watched, watched->alerts->notifier);
        free(watched);
    }
    map_deinit(&s->watched);
}

enum status health_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    struct health_row health = {.troubles = 0};
    struct error err;
    enum status status = row.size > 0 ? row_decode(&health_table, row, &health, &err) : STATUS_OK;
    struct watched *watched = status == STATUS_OK ? watched_need(s, serial) : NULL;
    if (watched == NULL)
        return status != STATUS_OK ? status : STATUS_NO_MEMORY;
    watched->troubles = health.troubles;
    watched->untold = health_untold(&health);
    watched->has_problems = health.summary.problems > 0;
    watched->holds_recovery = health.summary.held_recovery != 0;
    const int64_t since_ms = health_waits_since_ms(&health.summary);
    watched->remind_ms = since_ms != 0 ? since_ms + scheduler_wait_ms(s, PROBLEM_REMIND_MS) : 0;
    watched->hold = hold_hash(health.held.why);
    watched_changed(s, watched);
    return STATUS_OK;
}

/* --- commands: all items of a job are in one, and the job waits for its result --- */

struct flight *watched_flight(struct scheduler *s, enum command_type type, struct watched *const *jobs, uint32_t count)
{
    struct flight *flight = count > 0 ? flight_begin(s, type) : NULL;
    for (uint32_t i = 0; i < count; i++) {
        if (flight != NULL && flight_add(flight, (union flight_item){.serial = jobs[i]->serial}))
            jobs[i]->in_flight++;
        else
            watched_look_at(s, jobs[i], INT64_MIN);
    }
    return flight;
}

void watched_clear_in_flight(struct scheduler *s, uint64_t serial)
{
    struct watched *watched = watched_find(s, serial);
    if (watched == NULL || watched->in_flight == 0)
        return;
    watched->in_flight--;
    watched_look_at(s, watched, INT64_MIN); /* the command may have been lost */
}

void watched_propose(struct scheduler *s, int64_t now_ms)
{
    struct heap_node *top;
    holds_follow_nodes(s, now_ms);
    connection_waits_look(s, now_ms);
    if ((top = heap_peek(&s->looks)) == NULL || top->key > now_ms)
        return; /* usual, and the lists below are large */
    struct holding holding = {.count = 0};
    struct owing owing = {.count = 0};
    for (int i = 0; i < DECISIONS_PER_ENTRY_MAX && holding.count < HOLDS_PER_ENTRY_MAX &&
                    owing.count + NOTIFIERS_MAX < DECISIONS_PER_ENTRY_MAX;
         i++) {
        if ((top = heap_peek(&s->looks)) == NULL || top->key > now_ms || !holds_have_budget(s))
            break;
        struct watched *watched = (struct watched *)((char *)top - offsetof(struct watched, look));
        heap_remove(&s->looks, top);
        if (watched->in_flight > 0 || hold_look(s, watched, &holding) || forget_if_idle(s, watched))
            continue;
        if (watched->is_undecided)
            watched_look_at(s, watched, now_ms); /* behind the others */
        else
            alerts_look(s, watched, &owing, now_ms);
    }
    s->again |= !holds_have_budget(s);
    holds_propose(s, &holding);
    alerts_propose(s, &owing);
}

int64_t watched_next_ms(const struct scheduler *s)
{
    const struct heap_node *top = heap_peek(&s->looks);
    const int64_t next_ms = top != NULL && top->key < s->holds.next_ms ? top->key : s->holds.next_ms;
    return s->connections_ms != 0 && s->connections_ms < next_ms ? s->connections_ms : next_ms;
}
