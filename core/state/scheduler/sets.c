/* Gives the waiting runs of sets and items their turn, oldest first: one run of each set, unless the job has `allow`,
 * and max_concurrent in all. Under `placement: all` both limits count for each node. A person's run does not wait for
 * runs that excluded hours hold.
 *
 * A run that waits for a retry rests: it keeps its set busy, but gives its place to another set. Once the retry is due,
 * it gets the next free place. */
#include <stdlib.h>

#include "state/policy/old_rules.h"
#include "state/scheduler/scheduler_internal.h"

struct turns {
    const struct run **runs; /* that have their turn, or are about to get it */
    uint32_t count;
    uint32_t on_node[COMMAND_NODES_MAX], anywhere;
};

bool job_has_sets(const struct job *job)
{
    return job != NULL && job->rules != NULL && job->rules->given.set_count > 0;
}

bool sets_decide_turns(const struct job *job)
{
    if (job->rules == NULL || job->runs == NULL)
        return false;

    /* The steps after a job with `each` have the runs of its sets or items. */
    const struct job_share *share = job->runs->share;
    const bool has_only_sets = share->runs_of_sets == share->runs && job->concurrency != CONCURRENCY_REPLACE;
    return job_runs_sets(&job->rules->given) || (has_only_sets && !job->rules->given.on_all_hosts);
}

/* --- the runs that have a turn --- */

void sets_count_run(const struct run *run, int sign)
{
    struct job_share *share = run->share;
    share->runs += (uint32_t)sign;
    share->runs_of_sets += run->is_of_set ? (uint32_t)sign : 0;
    share->assigned += run->phase == PHASE_ASSIGNED ? (uint32_t)sign : 0;
    share->resting += run->is_of_set && run->phase == PHASE_BACKOFF ? (uint32_t)sign : 0;
}

bool run_rests(const struct scheduler *s, const struct run *run)
{
    const bool awaits_retry = run->is_of_set && run->phase == PHASE_BACKOFF && run->job != NULL;
    return awaits_retry && level_has_rule(s->now.feature_level, RULE_RETRY_FREES_PLACE);
}

void sets_note_turn(struct run *run, bool may_have_turn)
{
    if (may_have_turn == (run->turn_link != NULL))
        return;

    if (may_have_turn) {
        run->turn_link = &run->share->turns;
        run->turn_next = *run->turn_link;
        *run->turn_link = run;
        if (run->turn_next != NULL)
            run->turn_next->turn_link = &run->turn_next;
        return;
    }

    *run->turn_link = run->turn_next;
    if (run->turn_next != NULL)
        run->turn_next->turn_link = run->turn_link;
    run->turn_link = NULL;
}

static int home_of(const struct run *run)
{
    return run->pinned ? run->node : -1;
}

static bool is_in_line(const struct run *run)
{
    return run->phase == PHASE_WAITING && run->list == NULL && !run->in_flight;
}

bool run_is_held_by_hours(const struct run *run)
{
    return run->is_in_excluded_hours && run->phase != PHASE_RUNNING;
}

static void add_turn(struct turns *turns, const struct run *run)
{
    turns->runs[turns->count++] = run;
    ++*(home_of(run) >= 0 ? &turns->on_node[home_of(run)] : &turns->anywhere);
}

static bool has_place(const struct turns *turns, const struct run *run)
{
    return (home_of(run) >= 0 ? turns->on_node[home_of(run)] + turns->anywhere : turns->count) < run->job->places;
}

static bool is_of_same_set(const struct run *other, const struct run *run)
{
    return other->values == run->values && other->trigger != TRIGGER_CALL && run_shares_turn(other, home_of(run));
}

/* On all hosts, each host applies `concurrency`. */
static bool is_set_busy(const struct turns *turns, const struct run *run)
{
    if (run->job->concurrency == CONCURRENCY_ALLOW || run->job->rules->given.on_all_hosts)
        return false;
    for (uint32_t i = 0; i < turns->count; i++)
        if (is_of_same_set(turns->runs[i], run))
            return true;

    /* A run that rests has had its turn, so it is usually among the older ones. */
    uint32_t left = run->share->resting;
    for (const struct run *other = run->share->oldest; other != NULL && left > 0; other = other->job_previous) {
        if (!other->is_of_set || other->phase != PHASE_BACKOFF)
            continue;
        left--;
        const bool is_passed = run_is_asked_for(run) && run_is_held_by_hours(other);
        if (is_of_same_set(other, run) && !is_passed)
            return true;
    }
    return false;
}

/* A pause or a delay is the same for the runs of one due time, so only the first one asks. */
static bool is_held_like(const struct run *run, const struct run *held)
{
    return held != NULL && held->scheduled_ms == run->scheduled_ms && held->trigger == run->trigger;
}

/* The runs that have a turn, with and without those that excluded hours hold. Free `all.runs`. */
struct places {
    struct turns all, unheld;
};

/* Such a run is in `turns` if the scheduler has loaded it before it knew the feature level. */
static bool awaits_place_for_retry(const struct scheduler *s, const struct run *run)
{
    return run_rests(s, run) && (run->retry.position != 0 || run->list == &run->share->due_retries);
}

static struct places count_places(const struct scheduler *s, const struct job *job)
{
    const struct job_share *share = job->runs->share;
    const size_t capacity = share->runs + 1;
    const struct run **lists = must_have(malloc(2 * capacity * sizeof *lists));
    struct places places = {.all = {.runs = lists}, .unheld = {.runs = lists + capacity}};
    for (const struct run *run = share->turns; run != NULL; run = run->turn_next) {
        if (run->phase == PHASE_APPROVAL || is_in_line(run) || awaits_place_for_retry(s, run))
            continue;
        add_turn(&places.all, run);
        if (!run_is_held_by_hours(run))
            add_turn(&places.unheld, run);
    }
    return places;
}

static void give_turn(struct scheduler *s, struct places *places, struct run *run)
{
    add_turn(&places->all, run);
    add_turn(&places->unheld, run);
    run_enqueue(s, run);
}

void sets_attend_retries(struct scheduler *s, struct job *job)
{
    if (job->runs == NULL || job->runs->share->due_retries.count == 0)
        return;

    struct places places = count_places(s, job);
    struct run *next = job->runs->share->due_retries.head;
    for (struct run *run = next; run != NULL && places.unheld.anywhere < job->places; run = next) {
        next = run->next;
        if (!has_place(run_is_asked_for(run) ? &places.unheld : &places.all, run))
            continue;
        run_list_remove(run);
        give_turn(s, &places, run);
    }
    free(places.all.runs);
}

void sets_attend(struct scheduler *s, struct job *job)
{
    struct places places = count_places(s, job);
    struct run *held = NULL;
    for (struct run *run = job_oldest_run(job); run != NULL && places.unheld.anywhere < job->places;
         run = run->job_previous) {
        const struct turns *turns = run_is_asked_for(run) ? &places.unheld : &places.all;
        if (run->is_held_by_round)
            continue;
        if (!is_in_line(run) || !has_place(turns, run) || is_held_like(run, held) || is_set_busy(turns, run))
            continue;
        if (!run_is_paused(s, run) && !run_is_delayed(s, run)) {
            give_turn(s, &places, run);
            continue;
        }

        held = run;
        if (!job_runs_sets(&job->rules->given) && run->expiry.position == 0) /* as for any step */
            expiry_watch(s, run);
    }
    free(places.all.runs);
    if (held != NULL)
        scheduler_attend(s, job); /* the next change checks the job again */
}
