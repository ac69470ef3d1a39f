/* When a step has its result, and which rounds get it. The rules are those of state/rounds/apply/supersede.c: steps
 * that supersede each other form a group, whose rounds get the result of the newest step. A join with `any` has a
 * result only when it has heard from all parents, and none of its runs in the round is open. */
#include "node/forecast/simulate_internal.h"

/* --- groups --- */

bool forecast_may_supersede(const struct forecast_run *older, const struct forecast_run *newer)
{
    if (!older->is_step || !older->is_waiting || older->round.due_ms > newer->round.due_ms)
        return false;
    if (older->round.number == newer->round.number)
        return true;
    return older->share.awaits ? older->share.group == newer->share.group : newer->share.group == 0;
}

static void set_share(struct forecast_simulation *s, struct forecast_run *run, struct forecast_share share)
{
    struct forecast_undecided *undecided = forecast_find_undecided(s, run->event.job, run->round.number);
    run->share = share;
    if (undecided != NULL)
        undecided->share = share;
}

void forecast_join_group(struct forecast_simulation *s, struct forecast_run *older, struct forecast_run *newer)
{
    newer->superseded = older;
    if (older->round.number == newer->round.number) {
        newer->share = older->share;
    } else if (!older->share.awaits && newer->event.job->is_any_join) {
        const uint64_t group = older->share.group != 0 ? older->share.group : older->round.number;
        set_share(s, older, (struct forecast_share){.group = group, .awaits = true});
        set_share(s, newer, (struct forecast_share){.group = group});
    }
}

/* --- results --- */

/* Below a join with `any`, a step can have several runs in one round. */
static struct forecast_run *find_open_in_round(struct forecast_simulation *s, const struct forecast_run *ended)
{
    const struct forecast_job *job = ended->event.job;
    for (struct forecast_run *open = job->origin == NULL ? job->first_run : NULL; open != NULL; open = open->next) {
        s->model->work++;
        if (open->round.number == ended->round.number)
            return open;
    }
    return NULL;
}

/* Puts the run, and those that it has superseded, at the beginning of a list. */
static void prepend(struct forecast_simulation *s, struct forecast_run **list, struct forecast_run *run)
{
    struct forecast_run *oldest = run;
    for (; oldest->superseded != NULL; oldest = oldest->superseded)
        s->model->work++;
    oldest->superseded = *list;
    *list = run;
}

/* Returns true if the run's step has no result yet. A later run or parent then takes the run along. */
static bool postpone(struct forecast_simulation *s, struct forecast_run *run)
{
    if (!run->event.job->is_any_join)
        return false;

    struct forecast_undecided *undecided = forecast_find_undecided(s, run->event.job, run->round.number);
    struct forecast_run *open = undecided == NULL ? find_open_in_round(s, run) : NULL;
    if (undecided != NULL)
        prepend(s, &undecided->ended, run);
    else if (open != NULL)
        prepend(s, &open->superseded, run);
    return undecided != NULL || open != NULL;
}

/* `newer` is a list that begins with the oldest run. Only a join with `any` has other rounds between those of one. */
static bool has_same_round(struct forecast_simulation *s, const struct forecast_run *run,
                           const struct forecast_run *newer)
{
    for (; newer != NULL; newer = run->event.job->is_any_join ? newer->superseded : NULL) {
        s->model->work++;
        if (newer->round.number == run->round.number)
            return true;
    }
    return false;
}

static void leave_group(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_run *open = run->share.group != 0 ? find_open_in_round(s, run) : NULL;
    if (open != NULL)
        open->share = (struct forecast_share){.group = 0};
    if (run->share.group != 0)
        set_share(s, run, (struct forecast_share){.group = 0});
}

/* Returns the oldest run. Each has the result of the newest. */
static struct forecast_run *reverse(struct forecast_run *newest)
{
    struct forecast_run *oldest = NULL;
    for (struct forecast_run *each = newest, *older; each != NULL; oldest = each, each = older) {
        older = each->superseded;
        each->superseded = oldest;
        each->end = newest->end;
        each->round.has_started |= newest->round.has_started;
    }
    return oldest;
}

struct forecast_run *forecast_tell_result(struct forecast_simulation *s, struct forecast_run *run)
{
    if (postpone(s, run))
        return NULL;

    struct forecast_run *told = NULL;
    struct forecast_run **end_of_told = &told;
    for (struct forecast_run *each = reverse(run), *newer; each != NULL; each = newer) {
        newer = each->superseded;
        each->superseded = NULL;
        leave_group(s, each);

        const bool is_last = !has_same_round(s, each, newer);
        if (is_last && postpone(s, each))
            continue;
        if (is_last && find_open_in_round(s, each) == NULL)
            forecast_tell_children(s, each->event.job, &each->round, each->end);
        *end_of_told = each;
        end_of_told = &each->superseded;
    }
    return told;
}
