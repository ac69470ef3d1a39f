/* What the end of a step means for the jobs below it, by the rules of docs/guides/pipelines.md. */
#include <stdlib.h>

#include "node/forecast/simulate_internal.h"
#include "state/rounds/triggered.h"

enum {
    LINKS_MAX = 100,       /* that one search follows upwards */
    OPEN_ROUNDS_MAX = 256, /* of one join */
};

/* The parents of a join that have ended in one round. */
struct forecast_arrivals {
    struct forecast_arrivals *next;
    struct forecast_round round;
    uint32_t awaited;
    enum forecast_end end; /* the worst */
    bool has_begun;
    bool is_exact; /* each awaited parent is certain to end once in the round */
    struct forecast_undecided undecided;
};

void forecast_forget_arrivals(struct forecast_job *job)
{
    for (struct forecast_arrivals *next; job->arrivals != NULL; job->arrivals = next) {
        next = job->arrivals->next;
        forecast_run_free(job->arrivals->undecided.ended);
        free(job->arrivals);
    }
}

struct forecast_undecided *forecast_find_undecided(struct forecast_simulation *s, struct forecast_job *job,
                                                   uint64_t round)
{
    for (struct forecast_arrivals *each = job->is_any_join ? job->arrivals : NULL; each != NULL; each = each->next) {
        s->model->work++;
        if (each->round.number == round)
            return each->is_exact ? &each->undecided : NULL;
    }
    return NULL;
}

/* The arrivals must have left the list of their join. */
static void end_arrivals(struct forecast_simulation *s, struct forecast_arrivals *arrivals)
{
    struct forecast_run *ended = arrivals->undecided.ended;
    free(arrivals);
    if (ended == NULL)
        return;

    forecast_set_event(s, &ended->event, s->now_ms);
    if (ended->event.node.position == 0)
        forecast_run_free(ended);
}

/* SUCCEEDED: the condition holds. */
static enum forecast_end judge(enum link_on on, enum forecast_end end, const struct forecast_round *round)
{
    if (on == LINK_ON_ALWAYS || (on == LINK_ON_NOT_FAILED && end == END_NOT_PLANNED))
        return round->has_started ? END_SUCCEEDED : END_NOT_PLANNED;
    return end == END_SUCCEEDED && !link_follows(on, true) ? END_NOT_PLANNED : end;
}

/* Of a job that is paused now. As for the leader, a pause that has ended does not count. */
static int64_t paused_since(const struct forecast_simulation *s, const struct forecast_job *job)
{
    struct pause_sweep sweep; /* borrows the label, so it is not ended */
    pause_sweep_begin(&sweep, s->model->pauses, &job->pauses->job);
    return pause_sweep_to(&sweep, s->now_ms) ? sweep.from_ms : NEVER;
}

static void begin_step(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                       enum forecast_end end)
{
    int64_t ignored;
    if (end == END_SUCCEEDED && forecast_job_leaves_out(job, round->source, round->due_ms, &ignored))
        end = END_NOT_PLANNED;
    const bool was_paused = forecast_job_is_paused(job, s->now_ms, &ignored) && paused_since(s, job) <= round->due_ms;
    if (end == END_SUCCEEDED && (!job->is_enabled || (was_paused && !job->counts_each_run))) {
        end = END_BLOCKED;
        if (round->deadline_of != NULL && job->has_stopped)
            forecast_note_miss(s, job, round, NEVER);
    }

    /* As in state/deadlines/outlook.c, a deadline leaves out a step that a person has switched off before the round. */
    struct forecast_round own = *round;
    if (was_paused)
        own.deadline_of = NULL;

    /* One simulated run stands for all items of a list. */
    if (job->fans_out || job->gathers)
        own.sets = job->fans_out ? job->items : 1;
    if (end == END_SUCCEEDED && own.sets > 0)
        forecast_offer(s, job, &own, true);
    else
        forecast_pass(s, job, &own, end);
}

/* --- a join whose parents are in one round --- */

/* Whether a round of the source gets to the job, as far as so many links show. */
static bool reaches(const struct forecast_job *source, const struct forecast_job *job, uint32_t *links_left)
{
    if (job->origin != NULL || job == source)
        return job == source || job->origin == source;
    for (uint32_t i = 0; i<job->parent_count && * links_left> 0; i++) {
        --*links_left;
        if (reaches(source, job->parents[i].parent, links_left))
            return true;
    }
    return false;
}

/* The parents of the join that a round of the source gets to. */
static uint32_t count_reached(struct forecast_simulation *s, struct forecast_job *join,
                              const struct forecast_job *source)
{
    if (join->origin != NULL || source == NULL)
        return join->origin != NULL ? join->parent_count : 1;
    if (join->reached_from == source)
        return join->reached;
    join->reached_from = source;
    join->reached = 0;
    for (uint32_t i = 0; i < join->parent_count; i++) {
        uint32_t links_left = LINKS_MAX;
        join->reached += reaches(source, join->parents[i].parent, &links_left);
        s->model->work += 1 + LINKS_MAX - links_left;
    }
    return join->reached;
}

/* In a round that is open already, some parents have ended. */
static uint32_t count_awaited(struct forecast_simulation *s, struct forecast_job *join,
                              const struct forecast_round *round)
{
    const uint32_t reached = count_reached(s, join, round->source);
    uint32_t open = 0;
    for (uint32_t i = 0; (round->number & ROUND_OF_STATE) != 0 && i < join->parent_count; i++)
        open += join->parents[i].parent->has_open_above;
    return (uint32_t)later(1, open > 0 ? earlier(open, reached) : reached);
}

static bool awaits_exactly(const struct forecast_job *join, const struct forecast_round *round)
{
    if ((round->number & ROUND_OF_STATE) != 0 || round->source == NULL)
        return false;

    for (uint32_t i = 0; i < join->parent_count; i++) {
        const struct forecast_job *parent = join->parents[i].parent;
        if (parent->origin == NULL && parent != round->source)
            return false;
    }
    return true;
}

static void merge(struct forecast_round *sum, const struct forecast_round *round)
{
    sum->has_started |= round->has_started;
    sum->wait = round->wait.lock != NULL ? round->wait : sum->wait;
    if (round->deadline_of == NULL || (sum->deadline_of != NULL && sum->deadline_ms <= round->deadline_ms))
        return;
    sum->deadline_of = round->deadline_of;
    sum->deadline_ms = round->deadline_ms;
}

/* NULL: out of memory. A job with `any` above the join can end twice in a round, which leaves arrivals that never
 * become complete. So the oldest ones are dropped. */
static struct forecast_arrivals **find_arrivals(struct forecast_simulation *s, struct forecast_job *join,
                                                const struct forecast_round *round)
{
    struct forecast_arrivals **at = &join->arrivals, *oldest = join->arrivals;
    uint32_t count = 0;
    for (; *at != NULL && (*at)->round.number != round->number; at = &(*at)->next)
        count++;
    s->model->work += count / 8;
    if (*at != NULL)
        return at;
    s->lacks_memory |= (*at = malloc(sizeof **at)) == NULL;
    if (*at == NULL)
        return NULL;
    **at = (struct forecast_arrivals){
        .round = *round, .awaited = count_awaited(s, join, round), .is_exact = awaits_exactly(join, round)};
    if (count == OPEN_ROUNDS_MAX) {
        join->arrivals = oldest->next;
        end_arrivals(s, oldest);
    }
    return at;
}

/* With `any`, each result that is as asked starts the job, and it is skipped only if there was none. */
static void arrive(struct forecast_simulation *s, struct forecast_job *join, const struct forecast_round *round,
                   enum forecast_end end)
{
    struct forecast_arrivals **at = find_arrivals(s, join, round);
    if (at == NULL)
        return;
    struct forecast_arrivals *arrivals = *at;
    merge(&arrivals->round, round);
    arrivals->end = end > arrivals->end ? end : arrivals->end;
    if (join->is_any_join && end == END_SUCCEEDED) {
        arrivals->has_begun = true;
        begin_step(s, join, round, end);
    }
    if (--arrivals->awaited > 0)
        return;
    *at = arrivals->next;
    if (!arrivals->has_begun)
        begin_step(s, join, &arrivals->round, arrivals->end);
    end_arrivals(s, arrivals);
}

/* --- a join that collects the newest result of each parent --- */

/* The shortest time between the next due times, as the leader tells it to apply. 0: there are none. */
static int64_t period_of(const struct forecast_result *result)
{
    enum { GAPS = 4 };
    int64_t period_ms = NEVER, at_ms = result->next_ms;
    if (result->source == NULL)
        return result->period_ms;

    /* The end of the run has moved the due times of @after, so `next_ms` is not one of them. */
    if (counts_from_end(result->source))
        return schedule_after_ms(result->source->schedule);

    for (int64_t i = 0, next_ms;
         at_ms != 0 && i < GAPS && (next_ms = forecast_job_next(result->source, at_ms)) != NEVER; i++, at_ms = next_ms)
        period_ms = earlier(period_ms, next_ms - at_ms);
    return period_ms != NEVER ? period_ms : 0;
}

/* As collect_is_worth_waiting in apply: the parent is about to end for a due time that is nearer to `own`. */
static bool is_worth_waiting(const struct forecast_link *link, const struct forecast_result *own, int64_t own_period_ms)
{
    const struct forecast_result *other = &link->collected;
    const int64_t distance_ms = llabs(other->due_ms - own->due_ms);
    if (other->round == own->round || link->parent->is_counted)
        return false;
    if (own->source != NULL &&
        (other->source == own->source || reaches(own->source, link->parent, &(uint32_t){LINKS_MAX})))
        return true;
    if (period_is_shorter(period_of(other), own_period_ms))
        return false;
    for (const struct forecast_run *run = link->parent->first_run; run != NULL; run = run->next)
        if (run->round.due_ms > other->due_ms && llabs(run->round.due_ms - own->due_ms) < distance_ms)
            return true;
    return other->next_ms != 0 && llabs(other->next_ms - own->due_ms) < distance_ms &&
           (other->source == NULL || other->source->runs_left > 0);
}

/* A parent that is only counted has a new result at any time. */
static void forget(struct forecast_link *link)
{
    link->collected.is_there = link->parent->is_counted;
    link->child->collected -= !link->collected.is_there;
}

static struct link_row as_link(const struct forecast_result *result)
{
    return (struct link_row){.scheduled_ms = result->due_ms,
                             .times = {.next_ms = result->next_ms, .period_ms = period_of(result)},
                             .stands_for_ms = result->stands_for_ms};
}

/* As in apply: forgets the triggered results that the join would use in place of scheduled runs. */
static void wait_for_scheduled(struct forecast_job *join, const struct forecast_round *arrived)
{
    struct forecast_link *const last = join->parents + join->parent_count;
    bool has_triggered = false;
    for (const struct forecast_link *link = join->parents; link < last; link++)
        has_triggered |= link->collected.stands_for_ms != 0;
    if (!has_triggered)
        return;

    struct link_row pace = {.on = 0};
    for (const struct forecast_link *link = join->parents; link < last; link++) {
        const struct link_row end = as_link(&link->collected);
        join_pace_add(&pace, &end);
    }
    if (arrived->is_triggered && arrived->due_ms >= pace.scheduled_ms)
        return; /* The join was waiting for this trigger. */

    for (struct forecast_link *link = join->parents; link < last; link++) {
        const struct link_row end = as_link(&link->collected);
        if (triggered_end_displaces(&end, &pace))
            forget(link);
    }
}

static void collect(struct forecast_simulation *s, struct forecast_link *own, const struct forecast_round *round,
                    enum forecast_end end)
{
    enum { WORK_PER_PARENT = 5 };
    struct forecast_job *join = own->child;
    struct forecast_link *const last = join->parents + join->parent_count;
    struct forecast_round alone = *round;
    if (own->collected.due_ms > round->due_ms) /* a newer result has overtaken it */
        return;
    const struct forecast_result before = own->collected;
    join->collected += !own->collected.is_there;
    own->collected = (struct forecast_result){.is_there = true,
                                              .is_as_asked = end == END_SUCCEEDED,
                                              .round = round->number,
                                              .source = round->source,
                                              .due_ms = round->due_ms,
                                              .next_ms = round->next_ms != NEVER ? round->next_ms : 0};
    if (round->is_triggered) {
        const struct link_row new_end = as_link(&own->collected), earlier_end = as_link(&before);
        own->collected.stands_for_ms = triggered_end_due_time(&new_end, &earlier_end);
    }
    if (join->collected == join->parent_count)
        wait_for_scheduled(join, round);
    if (join->collected < join->parent_count)
        return;
    const int64_t period_ms = period_of(&own->collected);
    s->model->work += WORK_PER_PARENT * join->parent_count;
    for (struct forecast_link *link = join->parents; link < last && !join->has_waited; link++)
        if (is_worth_waiting(link, &own->collected, period_ms))
            forget(link);
    if ((join->has_waited = join->collected < join->parent_count))
        return;
    for (struct forecast_link *link = join->parents; link < last; link++) {
        end = end == END_SUCCEEDED && !link->collected.is_as_asked ? END_BLOCKED : end;
        forget(link);
    }
    alone.deadline_of = NULL; /* it is no part of the deadlines above it */
    begin_step(s, join, &alone, end);
}

static bool is_collecting(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    const bool needs_all = job->parent_count > 1 && !job->is_any_join;
    return needs_all && count_reached(s, job, round->source) != job->parent_count;
}

static void tell_child(struct forecast_simulation *s, struct forecast_link *link, const struct forecast_round *round,
                       enum forecast_end end)
{
    struct forecast_job *child = link->child;
    const enum forecast_end judged = judge(link->on, end, round);
    if (!child->is_ordered || (child->gathers && round->is_earlier_item))
        return;

    /* The next due time of @after counts from this end. A join below compares it with the times of other parents. */
    struct forecast_round told = *round;
    if (link->parent == round->source && counts_from_end(link->parent))
        told.next_ms = forecast_job_next(link->parent, s->now_ms);

    if (child->parent_count == 1)
        begin_step(s, child, &told, judged);
    else if (is_collecting(s, child, round))
        collect(s, link, &told, judged);
    else
        arrive(s, child, &told, judged);
}

/* Whether the step gets its run in the commit that ends its parent, as in takes_offer (state/scheduler/offers.c). */
static bool takes_offer(const struct forecast_simulation *s, struct forecast_job *step)
{
    int64_t ignored;
    const bool needs_round_zone = step->uses_round_zone && forecast_job_has_calendars(step);
    return !needs_round_zone && !step->fans_out && !forecast_job_is_paused(step, s->now_ms, &ignored);
}

/* Offers stop at a join that collects, because it needs the times of the source. */
static bool stops_offers(struct forecast_simulation *s, struct forecast_job *step, const struct forecast_round *round)
{
    return step->is_ordered && step->is_enabled && is_collecting(s, step, round);
}

/* The steps with an offer come first, and so get a lock first. The leader grants the free locks before it creates the
 * other runs, so a waiting step starts before such a run can supersede it. */
void forecast_tell_children(struct forecast_simulation *s, const struct forecast_job *job,
                            const struct forecast_round *round, enum forecast_end end)
{
    struct forecast_link *stop = job->children;
    for (; stop != NULL && !stops_offers(s, stop->child, round); stop = stop->next_child)
        if (takes_offer(s, stop->child))
            tell_child(s, stop, round, end);

    bool has_stopped = false;
    for (struct forecast_link *link = job->children; link != NULL; link = link->next_child) {
        s->model->work++;
        has_stopped |= link == stop;
        if (!has_stopped && takes_offer(s, link->child))
            continue;

        forecast_grant_locks(s);
        tell_child(s, link, round, end);
    }
}
