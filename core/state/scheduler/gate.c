/* The gate: runs that a pause holds, or that need locks or the turn of their round, wait here instead of in the queue
 * for a node. Locks go to the oldest run that has a node to go to; no younger one that needs one of them passes it. */
#include <stdlib.h>
#include <string.h>

#include "state/policy/policy.h"
#include "state/scheduler/scheduler_internal.h"

static struct bytes held_by(const struct ruled_run *ruled)
{
    return ruled != NULL ? (struct bytes){ruled->locks, ruled->locks_size} : (struct bytes){NULL, 0};
}

bool job_needs_locks(const struct job *job)
{
    return job != NULL && job->rules != NULL && job->rules->given.locks.size > 0;
}

bool job_has_gate(const struct job *job)
{
    return job != NULL && job->rules != NULL && job_rules_have_gate(&job->rules->given);
}

static struct bytes needed_by(const struct run *run)
{
    return job_needs_locks(run->job) ? run->job->rules->given.locks : (struct bytes){NULL, 0};
}

void locks_free(struct scheduler *s, struct run *run)
{
    struct ruled_run *ruled = ruled_of(s, run);
    if (ruled == NULL)
        return;
    for (const char *name = NULL; (name = texts_next(held_by(ruled), name)) != NULL;) {
        struct lock *lock = map_get(&s->locks, name, strlen(name));
        if (lock != NULL && lock->users > 0)
            lock->users--;
    }
    free(ruled->locks);
    ruled->locks = NULL;
    ruled->locks_size = 0;
}

static enum status keep(struct scheduler *s, struct run *run, struct bytes locks)
{
    struct ruled_run *ruled = locks.size > 0 ? ruled_need(s, run) : NULL;
    if (locks.size == 0)
        return STATUS_OK;
    if (ruled == NULL || (ruled->locks = malloc(locks.size)) == NULL)
        return STATUS_NO_MEMORY;
    memcpy(ruled->locks, locks.data, locks.size);
    ruled->locks_size = locks.size;
    for (const char *name = NULL; (name = texts_next(locks, name)) != NULL;) {
        struct lock *lock = lock_find(s, name);
        if (lock == NULL)
            return STATUS_NO_MEMORY;
        lock->users++;
    }
    return STATUS_OK;
}

enum status locks_take(struct scheduler *s, struct run *run)
{
    return held_by(ruled_of(s, run)).size > 0 ? STATUS_OK : keep(s, run, needed_by(run));
}

enum status locks_follow(struct scheduler *s, struct run *run, struct bytes locks)
{
    bool is_on_its_way = run->in_flight && locks.size == 0; /* it holds them for the assignment */
    if (is_on_its_way || texts_equal(locks, held_by(ruled_of(s, run))))
        return STATUS_OK;
    locks_free(s, run);
    return keep(s, run, locks);
}

static void claim(struct scheduler *s, const struct run *run)
{
    for (const char *name = NULL; (name = texts_next(needed_by(run), name)) != NULL;) {
        struct lock *lock = lock_find(s, name);
        if (lock != NULL)
            lock->claimed = s->gate_passes;
    }
}

static bool are_free(struct scheduler *s, const struct run *run)
{
    for (const char *name = NULL; (name = texts_next(needed_by(run), name)) != NULL;) {
        const struct lock *lock = lock_find(s, name);
        if (lock == NULL || !policy_grants_lock(lock->users, lock->capacity, lock->claimed == s->gate_passes) ||
            lock->awaited_until_ms > s->wall_ms)
            return false;
    }
    return true;
}

/* A pause does not stop a run that a user has just requested. */
bool run_is_paused(struct scheduler *s, const struct run *run)
{
    int64_t ignored;
    if (run->is_in_excluded_hours)
        return true;
    return s->pauses != NULL && !run_is_asked_for(run) && run->trigger != TRIGGER_NOTIFICATION &&
           job_is_paused(s, run->serial, s->wall_ms, &ignored);
}

bool gate_holds(struct scheduler *s, struct run *run)
{
    return job_has_gate(run->job) || run_is_exempt(run) || run_is_paused(s, run);
}

void gate_push(struct scheduler *s, struct run *run)
{
    if (run_is_paused(s, run))
        run_list_push(&s->paused, run); /* until runs_follow_pauses */
    else
        run_list_insert(&s->gated, run);
}

/* See state/rounds/apply/turn.h. A free turn goes to the round of the oldest run. While its assignment is in flight,
 * the next run may be proposed too, and apply refuses that. */
static bool has_turn(const struct scheduler *s, const struct run *run)
{
    struct rules *rules = run->job->rules;
    if (!rules->given.one_round_at_a_time)
        return true;
    if (!id_is_zero(&rules->turn_round))
        return id_compare(&rules->turn_round, &run->round) == 0;

    if (rules->next_round_pass != s->gate_passes) {
        rules->next_round_pass = s->gate_passes;
        rules->next_round = run->round;
    }
    return id_compare(&rules->next_round, &run->round) == 0;
}

void gate_choose_node(struct scheduler *s, struct run *run, int *ret_node)
{
    enum reason reason = REASON_LOCK;
    if (job_has_gate(run->job) && !has_turn(s, run)) {
        /* It claims no lock, because a step of the open round may need that. */
        *ret_node = -1;
        run->lacks_place = false;
        return;
    }
    *ret_node = are_free(s, run) ? node_choose_for(s, run, &reason) : -1;
    run->lacks_place = reason == REASON_CAPACITY;
    if (*ret_node < 0 && (reason == REASON_LOCK ||
                          reason == REASON_CAPACITY)) /* others need not wait for a missing node, or for a team */
        claim(s, run);
}

struct run *gate_next(struct scheduler *s, struct run *at, int *ret_node)
{
    for (struct run *next; at != NULL && !pause_pass_ends_turn(s); at = next) {
        next = at->next;
        if (run_is_exempt(at))
            continue; /* nodes/full_disk.c */
        /* An edit took the job's locks away, or the job has another active run again. */
        if (!job_has_gate(at->job) || (at->phase == PHASE_WAITING && run_is_blocked(at))) {
            run_classify(s, at);
            continue;
        }
        gate_choose_node(s, at, ret_node);
        if (*ret_node >= 0 && !pause_pass_holds(s, at))
            return at;
    }
    return NULL;
}
