/* Offers runs to the jobs whose calls are due. Apply chooses the calls (state/calls/calls.h). */
#include "state/scheduler/calls.h"

#include <stdlib.h>

#include "state/rows/members.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum {
    OFFERED_MIN = 8,
    /* Runs that wait for a node show the reason, and hold the job's turn among the jobs. Further calls stay in their
     * groups, where a call of another group can pass them. */
    UNPLACED_MAX = 8,
    LOOK_AGAIN_MS = 250, /* at a job that waits for something whose end no change announces */
};

struct called_job {
    struct heap_node turn; /* key: when the leader looks at it */
    uint64_t serial;
    struct call_counts counts;
    uint32_t offer; /* runs in the next command; it doubles while calls remain due, because each one reserves a place */
    uint32_t version; /* of the job, in the newest command */
    uint32_t offered; /* runs in that command */
    bool in_flight, has_changed;
};

static struct called_job *find(const struct scheduler *s, uint64_t serial)
{
    return s->calls.count > 0 ? map_get(&s->calls, &serial, sizeof serial) : NULL;
}

static void look_at(struct scheduler *s, struct called_job *called, int64_t at_ms)
{
    if (at_ms == 0 || called->in_flight)
        heap_remove(&s->call_turns, &called->turn);
    else
        must_be(heap_set(&s->call_turns, &called->turn, at_ms));
}

static void follow(struct scheduler *s, struct called_job *called)
{
    look_at(s, called, scheduler_job(s, called->serial) != NULL ? called->counts.next_ms : 1);
}

/* --- the index --- */

void calls_init(struct scheduler *s)
{
    map_init(&s->calls);
    heap_init(&s->call_turns);
}

void calls_deinit(struct scheduler *s)
{
    struct called_job *called;
    heap_deinit(&s->call_turns);
    for (uint32_t cursor = 0; (called = map_next(&s->calls, &cursor)) != NULL;)
        free(called);
    map_deinit(&s->calls);
}

enum status calls_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    struct called_job *called = find(s, serial);
    struct error err;
    if (row.size == 0) {
        if (called != NULL)
            heap_remove(&s->call_turns, &called->turn);
        free(map_remove(&s->calls, &serial, sizeof serial));
        return STATUS_OK;
    }
    if (called == NULL) {
        called = must_have(calloc(1, sizeof *called));
        *called = (struct called_job){.serial = serial, .offer = OFFERED_MIN};
        must_be(map_put(&s->calls, &called->serial, sizeof called->serial, called, NULL));
    }
    const enum status status = row_decode(&call_counts_table, row, &called->counts, &err);
    called->has_changed = true;
    follow(s, called);
    return status;
}

enum status calls_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&call_counts_table), err);
    struct call_counts counts; /* decoded only so that damage names its row */
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &counts))
        status = calls_changed(s, key_number(&rows.key, 0), rows.bytes);
    return rows_end(&rows, status);
}

void calls_follow_job(struct scheduler *s, uint64_t serial)
{
    struct called_job *called = find(s, serial);
    if (called != NULL)
        follow(s, called);
}

const struct call_counts *scheduler_job_calls(const struct scheduler *s, uint64_t serial)
{
    const struct called_job *called = find(s, serial);
    return called != NULL ? &called->counts : NULL;
}

struct call_counts scheduler_all_calls(const struct scheduler *s)
{
    struct call_counts sum = {.next_ms = 0};
    const struct called_job *called;
    for (uint32_t cursor = 0; (called = map_next(&s->calls, &cursor)) != NULL;)
        for (int i = 0; i < CALL_STATUS_COUNT && scheduler_job(s, called->serial) != NULL; i++)
            sum.of[i] += called->counts.of[i];
    return sum;
}

/* --- commands --- */

void calls_clear_in_flight(struct scheduler *s, uint64_t serial)
{
    struct called_job *called = find(s, serial);
    if (called == NULL)
        return;
    const bool is_due = called->counts.next_ms != 0 && called->counts.next_ms <= s->wall_ms;
    called->in_flight = false;
    called->offer = !is_due ? OFFERED_MIN : called->offer < CALLS_TAKEN_MAX ? 2 * called->offer : CALLS_TAKEN_MAX;
    if (called->has_changed)
        follow(s, called);
    else
        look_at(s, called, s->wall_ms + LOOK_AGAIN_MS);
}

static uint32_t count_unplaced(const struct scheduler *s, uint64_t serial)
{
    const struct job_share *share = job_share_find(s, serial);
    uint32_t count = 0;
    for (const struct run_queue *queue = share != NULL ? share->queues : NULL; queue != NULL; queue = queue->next)
        count += queue->runs.count;
    return count;
}

/* How many more runs the job may have. At 0, a change of the job or of its runs follows before it gets more. */
static int64_t room_of(const struct called_job *called, const struct job *job)
{
    static const struct job_rules none;
    if (!job->enabled ||
        calls_obstacle(job->rules != NULL ? &job->rules->given : &none, demand_is_for_all(job->demand)))
        return 0;
    if (calls_are_forbidden(&called->counts, (enum concurrency)job->concurrency, job->active - job->waiting))
        return 0;
    const int64_t room = called->counts.most - (job->active - job->waiting);
    return room <= 0 && called->version != job->version ? 1 : room; /* an edit may have raised the limit */
}

/* How many more runs of the job could hold its locks at once. Further calls stay in their groups, where they take turns
 * and can be moved. A run that waits for a retry needs no lock. */
static int64_t room_in_locks(struct scheduler *s, const struct job *job)
{
    int64_t room = INT64_MAX;
    if (!job_needs_locks(job))
        return room;
    for (const char *name = NULL; (name = texts_next(job->rules->given.locks, name)) != NULL;) {
        const struct lock *lock = must_have(lock_find(s, name));
        room = lock->capacity < room ? lock->capacity : room;
    }
    for (const struct run *run = job->runs; run != NULL && room > 0; run = run->job_next)
        room -= run->phase != PHASE_BACKOFF && run->phase != PHASE_WAITING;
    return room;
}

static int64_t count_offered(const struct scheduler *s, const struct team_share *team)
{
    int64_t count = 0;
    for (const struct flight *flight = s->flights; flight < s->flights + FLIGHTS_MAX; flight++) {
        if (!flight->used || flight->type != COMMAND_CALLS_TAKE || flight->count == 0)
            continue;
        const struct called_job *called = find(s, flight->items[0].serial);
        const struct job *job = scheduler_job(s, flight->items[0].serial);
        count += called != NULL && job != NULL && job->demand->team == team ? called->offered : 0;
    }
    return count;
}

/* How many more runs fit into shares.open_runs of the job's team. The jobs without a team have one share together. They
 * may be of several scopes, so each of them can still have one run. */
static int64_t room_in_share(struct scheduler *s, struct job *job)
{
    (void)job_follow_teams(s, job); /* the demand is current either way */
    const struct team_share *team = job->demand->team;
    const int64_t most =
        share_of(SHARE_OPEN_RUNS, team->team != NULL ? team->team->shares[SHARE_OPEN_RUNS] : 0, 0).most;
    const int64_t room = s->runs_lack_teams ? 0 : most - team->open_runs - count_offered(s, team);
    return room <= 0 && team->team == NULL && job->runs == NULL ? 1 : room;
}

/* The limits whose end no change of the job announces. */
static int64_t room_among_others(struct scheduler *s, struct job *job)
{
    const int64_t in_locks = room_in_locks(s, job), in_share = room_in_share(s, job);
    return in_locks < in_share ? in_locks : in_share;
}

static void offer_runs(struct scheduler *s, struct flight *flight, struct job *job, int64_t count,
                       struct calls_take *take)
{
    uint32_t unplaced = count_unplaced(s, job->serial);
    while (take->due_time_count < count) {
        enum reason reason = REASON_NONE;
        const bool chooses = !job_has_gate(job); /* otherwise the gate does */
        const int node = chooses && unplaced == 0 ? node_choose_freely(s, job, UINT32_MAX, &reason) : -1;
        if (node >= 0)
            flight_place_due_time(s, flight, job, node, false);
        else if (chooses && unplaced++ >= UNPLACED_MAX)
            return;
        else if (chooses)
            (void)node_choose_freely(s, job, UINT32_MAX, &reason); /* only the reason is needed */
        take->due_times[take->due_time_count++] = (struct call_due_time){
            id_next(&s->ids, s->wall_ms), node >= 0 ? (uint8_t)node : NODE_NONE, (uint8_t)reason};
    }
}

/* False: no command can be begun now. */
static bool propose(struct scheduler *s, struct called_job *called, struct job *job, int64_t room)
{
    struct flight *flight = flight_begin(s, COMMAND_CALLS_TAKE);
    if (flight == NULL)
        return false;
    struct calls_take take = {.serial = called->serial, .node_count = s->node_count};
    const int64_t waiting = called->counts.of[CALL_WAITING], most = waiting < called->offer ? waiting : called->offer;
    must_be(flight_add(flight, (union flight_item){.serial = called->serial}) ? STATUS_OK : STATUS_NO_MEMORY);
    if (job != NULL) {
        take.job_version = called->version = job->version;
        offer_runs(s, flight, job, room < most ? room : most, &take);
    }
    nodes_encode(s, take.nodes);
    calls_take_encode(&take, &s->arena);
    flight_end(s, flight);
    called->offered = take.due_time_count;
    called->in_flight = true;
    called->has_changed = false;
    look_at(s, called, 0);
    return true;
}

void calls_propose(struct scheduler *s, int64_t now_ms)
{
    struct heap_node *first;
    while ((first = heap_peek(&s->call_turns)) != NULL && first->key <= now_ms) {
        struct called_job *called = (struct called_job *)first;
        struct job *job = scheduler_job(s, called->serial);
        int64_t ignored, among_others = 1, room = job != NULL ? room_of(called, job) : 1;
        if (room <= 0)
            look_at(s, called, 0);
        else if (job != NULL && called->counts.next_ms > now_ms)
            follow(s, called);
        else if (job != NULL &&
                 (count_unplaced(s, job->serial) >= UNPLACED_MAX || (among_others = room_among_others(s, job)) <= 0 ||
                  (s->pauses != NULL && job_is_paused(s, job->serial, now_ms, &ignored))))
            look_at(s, called, now_ms + LOOK_AGAIN_MS);
        else if (job != NULL && !roll_call_admits_time(s, called->counts.next_ms))
            return;
        else if (!propose(s, called, job, room < among_others ? room : among_others))
            return;
    }
}
