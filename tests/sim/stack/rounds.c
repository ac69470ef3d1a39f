/* Rules for rounds and joins. They use only what the API shows of a run: its round, its parents and
 * how it ended. A turn is the runs of one job that one entry creates in a round: one, or one for each node.
 *
 * Under `forbid`, a newer waiting turn supersedes an older turn, whose round continues with the newer result. So one
 * run can be the end of its job in several rounds, and each of these ends starts a dependent once. */
#include "stack_internal.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json.h"
#include "state/rounds/rows.h"
#include "state/tables.h"

struct turn {
    const struct model_job *job;
    struct model_round *round;
    uint64_t began_at, ended_at; /* indexes of entries */
    uint32_t open;
    bool has_success, has_failure, is_cancelled;
    uint32_t used_by;             /* a bit for each job that has started because of this turn */
    uint32_t kept_for;            /* a bit for each join that may use this turn once more */
    struct turn *earlier;         /* of the same job in this round */
    struct turn_list *superseded; /* the turns of older rounds that get its result, newest first */
    struct turn *superseded_by;   /* the turn whose result it waits for, or has taken */
    bool takes_newer_result;      /* it is superseded, and none of its other runs has gone wrong since */
};

struct turn_list {
    struct turn *turn;
    struct turn_list *next;
};

struct model_step {
    struct turn *newest;
    bool is_merged; /* a repair started the job before its previous turn had ended: both have one result */
};

struct model_round {
    struct id id;
    const struct model_job *origin; /* NULL: not known, because its due time got no run */
    uint64_t began_at;
    bool is_catchup, is_manual;
    struct model_step steps[MODEL_JOBS_MAX];
    struct model_round *next;
};

/* Why a run exists. */
struct run_cause {
    struct id round;
    enum run_trigger trigger;
    enum reason skipped_as; /* NONE: it was not skipped at once */
    uint32_t parent_count;
    const struct id *parents;
};

static uint32_t number_of(const struct sim *sim, const struct model_job *job)
{
    return (uint32_t)(job - sim->model->jobs);
}

static uint32_t bit_of(const struct sim *sim, const struct model_job *job)
{
    return UINT32_C(1) << number_of(sim, job);
}

static struct turn *newest_turn(const struct sim *sim, const struct model_round *round, const struct model_job *job)
{
    return round->steps[number_of(sim, job)].newest;
}

static _Noreturn void fail_step(struct sim *sim, const struct model_round *round, const struct model_job *job,
                                const char *rule)
{
    char text[ID_TEXT_SIZE];
    id_format("exec_", &round->id, text);
    sim_fail(sim, "%s: %s in round %s", rule, job->name, text);
}

static void trace_step(struct sim *sim, const struct turn *turn, const char *what, const char *how)
{
    char text[ID_TEXT_SIZE];
    if (!sim->trace)
        return;
    id_format("exec_", &turn->round->id, text);
    TRACE(sim, NULL, "round %s: %s %s (%s)", text, turn->job->name, what, how);
}

/* A failure outweighs a cancelled run, and that a success. */
static bool is_as_asked(const struct turn *turn, const struct model_job *dependent)
{
    if (turn == NULL || turn->open > 0)
        return false;
    if (turn->has_failure)
        return dependent->on != LINK_ON_SUCCESS;
    return turn->has_success && !turn->is_cancelled && dependent->on != LINK_ON_FAILED;
}

/* The turn whose result counts in the round of this turn. */
static const struct turn *result_of(const struct turn *turn)
{
    if (turn == NULL || turn->open > 0 || !turn->takes_newer_result)
        return turn;

    return turn->superseded_by;
}

static bool reaches(const struct model_round *round, const struct model_job *job)
{
    uint32_t reached = 0;
    for (uint32_t i = 0; i < job->parent_count; i++)
        reached += reaches(round, job->parents[i]);
    return job == round->origin || (reached > 0 && (job->is_any || reached == job->parent_count));
}

static bool is_across_rounds(const struct model_round *round, const struct model_job *job)
{
    return job->parent_count > 1 && !job->is_any && (job == round->origin || !reaches(round, job));
}

/* --- a dependent run is created --- */

/* The newest of the parent's turns that the run names; NULL: none. */
static struct turn *named_turn(struct sim *sim, const struct run_cause *cause, const struct model_job *parent)
{
    struct turn *newest = NULL;
    for (uint32_t i = 0; i < cause->parent_count; i++) {
        const struct model_run *run = model_find(sim, &cause->parents[i]);
        struct turn *turn = run != NULL ? run->turn : NULL;
        if (turn != NULL && turn->job == parent && (newest == NULL || turn->began_at > newest->began_at))
            newest = turn;
    }
    return newest;
}

/* Which end the run of `dependent` has used: that of the turn that it names, or that of a turn which this one has
 * superseded. The end in its own round comes first, and then the oldest unused end. */
static struct turn *used_end(const struct sim *sim, struct turn *named, const struct turn *dependent)
{
    if (named == NULL || named->round == dependent->round)
        return named;

    struct turn *oldest = named;
    for (const struct turn_list *item = named->superseded; item != NULL; item = item->next) {
        struct turn *end = item->turn;
        if (end->superseded_by != named)
            continue;
        if (end->round == dependent->round)
            return end;
        if ((end->used_by & bit_of(sim, dependent->job)) == 0)
            oldest = end;
    }
    return oldest;
}

/* A person who triggers all parents of a join one by one may repair the last batch with the first trigger of the next
 * batch. That end may count for both batches. */
static bool may_begin_batch(struct sim *sim, const struct turn *end, const struct model_job *job,
                            const struct run_cause *cause)
{
    for (uint32_t i = 0; i < job->parent_count; i++) {
        const struct turn *above = named_turn(sim, cause, job->parents[i]);
        if (above == NULL || !above->round->is_manual)
            return false;
    }
    return end->earlier != NULL;
}

/* False: the job has used this end before. */
static bool use_end(struct turn *end, uint32_t job_bit, bool is_kept)
{
    const bool is_first_use = (end->used_by & job_bit) == 0;
    const bool was_kept = (end->kept_for & job_bit) != 0;

    end->used_by |= job_bit;
    end->kept_for &= ~job_bit;
    if (is_first_use && is_kept)
        end->kept_for |= job_bit;
    return is_first_use || was_kept;
}

static void check_start(struct sim *sim, const struct turn *turn, const struct run_cause *cause)
{
    const struct model_job *job = turn->job;
    const bool is_across = is_across_rounds(turn->round, job);
    uint32_t named = 0, unused = 0;
    for (uint32_t i = 0; i < job->parent_count; i++) {
        struct turn *above = named_turn(sim, cause, job->parents[i]);
        if (above == NULL)
            continue;
        if (!is_as_asked(above, job))
            fail_step(sim, turn->round, job, "joins: a job starts after a parent that has not ended as asked");
        above = used_end(sim, above, turn);
        if (!is_across && above->open > 0)
            fail_step(sim, turn->round, job, "joins: a job starts while a superseded parent runs on another node");
        if (!is_across && above->round != turn->round)
            fail_step(sim, turn->round, job, "joins: a job starts with a parent of another round");
        named++;
        unused += use_end(above, bit_of(sim, job), is_across && may_begin_batch(sim, above, job, cause));
    }
    if (named < (job->is_any ? 1 : job->parent_count))
        fail_step(sim, turn->round, job, "joins: a job starts before all its parents have ended");
    /* A catch-up pairs with the other parent's run of its own due time, whatever that has started before. */
    if (is_across && unused < named && !turn->round->is_catchup)
        fail_step(sim, turn->round, job, "joins: an end is used twice across rounds");
    if (unused == 0)
        fail_step(sim, turn->round, job, "joins: a job starts twice after the same ends");
}

/* Whether the parent's first turn in the round has started the job, or still can. An end starts no job that is created
 * after it. */
static bool can_start(const struct sim *sim, const struct model_round *round, const struct model_job *parent,
                      const struct model_job *job)
{
    const struct turn *first = newest_turn(sim, round, parent);
    while (first != NULL && first->earlier != NULL)
        first = first->earlier;
    first = result_of(first);
    return first != NULL && (first->open > 0 || (first->ended_at > job->created_at && is_as_asked(first, job)));
}

/* The run names the parent's run, unless the parent had none. */
static void check_skip(struct sim *sim, const struct turn *turn, const struct run_cause *cause)
{
    const struct model_job *job = turn->job;
    uint32_t willing = 0;
    if (job->on == LINK_ON_FAILED)
        fail_step(sim, turn->round, job, "steps: a job with `on: failed` gets a skipped run");
    for (uint32_t i = 0; i < job->parent_count; i++) {
        struct turn *above = named_turn(sim, cause, job->parents[i]);
        if (above != NULL && (above->open > 0 || is_as_asked(above, job)))
            fail_step(sim, turn->round, job, "steps: a job is skipped for a parent that has not blocked it");
        above = used_end(sim, above, turn);
        if (above != NULL && above->round != turn->round && !is_across_rounds(turn->round, job))
            fail_step(sim, turn->round, job, "joins: a job is skipped for a parent of another round");
        willing += can_start(sim, turn->round, job->parents[i], job);
    }
    if (job->is_any && willing > 0 && turn->earlier == NULL)
        fail_step(sim, turn->round, job, "steps: a job with `any` is skipped, and a parent can start it");
}

/* A pause hides whether the job would have run or been skipped. */
static bool is_skip(struct sim *sim, const struct model_job *job, const struct run_cause *cause)
{
    bool is_blocked = cause->parent_count == 0;
    for (uint32_t i = 0; i < job->parent_count; i++) {
        const struct turn *above = named_turn(sim, cause, job->parents[i]);
        is_blocked |= above != NULL && !is_as_asked(above, job);
    }
    return cause->skipped_as == REASON_PARENT || (cause->skipped_as == REASON_PAUSED && is_blocked);
}

static bool may_merge(struct sim *sim, const struct turn *turn, const struct run_cause *cause)
{
    const struct turn *earlier = result_of(turn->earlier);
    uint64_t asked_at = 0;
    for (uint32_t i = 0; i < turn->job->parent_count; i++) {
        const struct turn *above = named_turn(sim, cause, turn->job->parents[i]);
        asked_at = above != NULL && above->ended_at > asked_at ? above->ended_at : asked_at;
    }
    return earlier != NULL && (earlier->open > 0 || earlier->ended_at >= asked_at);
}

static void check_dependent(struct sim *sim, const struct turn *turn, const struct run_cause *cause)
{
    const struct model_job *job = turn->job;
    struct model_round *round = turn->round;
    if (round->origin == NULL && job->parent_count == 1 && job->parents[0]->parent_count == 0)
        round->origin = job->parents[0];
    round->steps[number_of(sim, job)].is_merged |= may_merge(sim, turn, cause);
    (is_skip(sim, job, cause) ? check_skip : check_start)(sim, turn, cause);
}

/* --- runs --- */

/* A round without a first run began some time before its first step is seen. */
static struct model_round *need_round(struct sim *sim, const struct id *id)
{
    struct flow *flow = &sim->model->flow;
    struct model_round *round = map_get(&flow->rounds, id->bytes, sizeof(struct id));
    if (round != NULL)
        return round;
    const struct model_run *first = model_find(sim, id);
    round = sim_alloc(sim, sizeof *round);
    round->id = *id;
    round->origin = first != NULL ? model_job_of(sim, first->serial) : NULL;
    round->is_manual = first != NULL && first->trigger == TRIGGER_MANUAL;
    round->began_at = first != NULL ? first->created_at : flow->complete_at;
    round->next = flow->first_round;
    flow->first_round = round;
    if (map_put(&flow->rounds, round->id.bytes, sizeof(struct id), round, NULL) != STATUS_OK)
        abort();
    return round;
}

/* The older turn waits for the newer one, and so do all turns that have waited for the older one. */
static void supersede(struct sim *sim, struct turn *older, struct turn *newer)
{
    for (const struct turn_list *item = older->superseded; item != NULL; item = item->next)
        if (item->turn->superseded_by == older)
            item->turn->superseded_by = newer;

    newer->superseded = sim_alloc(sim, sizeof *newer->superseded);
    *newer->superseded = (struct turn_list){.turn = older, .next = older->superseded};

    older->superseded = NULL;
    older->superseded_by = newer;
    older->takes_newer_result = true;
}

/* The entry that ends a run as superseded creates the newer run next. A turn that has taken a result may still have a
 * waiting run on another node, so it can be superseded again. */
static void follow_superseded(struct sim *sim, struct turn *newer)
{
    struct turn *older = sim->model->flow.superseded;
    if (older == NULL)
        return;

    sim->model->flow.superseded = NULL;
    if (older->job != newer->job || older->ended_at != newer->began_at)
        fail_step(sim, older->round, older->job, "steps: a run is superseded, and no newer run does its work");

    const bool awaits_result = older->takes_newer_result && older->superseded_by->open > 0;
    if (!awaits_result && older->round != newer->round)
        supersede(sim, older, newer);
}

static void join_turn(struct sim *sim, struct model_run *run, const struct run_cause *cause)
{
    const struct model_job *job = model_job_of(sim, run->serial);
    struct model_round *round = need_round(sim, &cause->round);
    struct model_step *step = &round->steps[number_of(sim, job)];
    if (step->newest == NULL || step->newest->began_at != run->created_at) {
        struct turn *turn = sim_alloc(sim, sizeof *turn);
        *turn = (struct turn){.job = job, .round = round, .began_at = run->created_at, .earlier = step->newest};
        step->newest = turn;
        round->is_catchup |= cause->trigger == TRIGGER_CATCHUP;
        trace_step(sim, turn, "begins", run_trigger_name(cause->trigger));
        if (cause->trigger == TRIGGER_DEPENDENCY)
            check_dependent(sim, turn, cause);
    }
    run->turn = step->newest;
    run->turn->open++;
    follow_superseded(sim, run->turn);
}

void rounds_open(struct sim *sim, struct model_run *run, const struct open_run *open)
{
    struct run_cause cause = {.round = *run_round(open),
                              .trigger = open->trigger,
                              .parent_count = (uint32_t)(open->extras.parents.size / sizeof(struct id)),
                              .parents = open->extras.parents.data};
    join_turn(sim, run, &cause);
}

static uint32_t read_parents(struct sim *sim, struct bytes json, struct id ret[EVENTS_LISTED_MAX])
{
    const cJSON *item;
    cJSON *answer = NULL;
    uint32_t count = 0;
    STACK_OK(sim, json_parse(json.data, json.size, &answer, &stack_error));
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(answer, "parents")) {
        count +=
            count < EVENTS_LISTED_MAX && id_parse("exec_", item->valuestring, strlen(item->valuestring), &ret[count]);
    }
    cJSON_Delete(answer);
    return count;
}

void rounds_skipped(struct sim *sim, struct node *node, struct model_run *run, enum reason reason)
{
    struct id parents[EVENTS_LISTED_MAX];
    struct run_cause cause = {.trigger = run->trigger, .skipped_as = reason, .parents = parents};
    struct execution_row row;
    struct state_view view;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim, state_get_execution(&view, &run->execution, &row, &stack_error));
    cause.round = id_is_zero(&row.round) ? run->execution : row.round;
    cause.parent_count = run->trigger == TRIGGER_DEPENDENCY ? read_parents(sim, row.json, parents) : 0;
    state_view_end(&view);
    join_turn(sim, run, &cause);
}

void rounds_closed(struct sim *sim, const struct model_run *run, enum reason reason)
{
    struct turn *turn = run->turn;
    trace_step(sim, turn, "ends", run->status == RUN_SKIPPED ? reason_name(reason) : run_status_name(run->status));
    turn->open--;
    turn->ended_at = sim->model->applied;
    turn->has_success |= run->status == RUN_SUCCESS;
    turn->has_failure |= run_status_is_failure(run->status);
    turn->is_cancelled |= run->status == RUN_CANCELLED;

    const bool waits_as_step = run->trigger == TRIGGER_DEPENDENCY && turn->job->forbids_overlap;
    if (waits_as_step && reason == REASON_SUPERSEDED)
        sim->model->flow.superseded = turn;
    else if (run->status != RUN_SUCCESS)
        turn->takes_newer_result = false;
}

/* --- when all is quiet --- */

/* A job that was disabled or created during the round may have no run in it. */
static bool was_there(const struct model_round *round, const struct model_job *job)
{
    return job->enabled_at != 0 && job->enabled_at <= round->began_at &&
           (job->disabled_at == 0 || job->parent_count == 0);
}

/* The newest result of the parent is that of its newest turn. */
static bool is_plain(const struct sim *sim, const struct model_round *round, const struct model_job *parent)
{
    return !round->steps[number_of(sim, parent)].is_merged && (parent->parent_count == 0 || was_there(round, parent));
}

static void check_step(struct sim *sim, const struct model_round *round, const struct model_job *job)
{
    uint32_t willing = 0, unused = 0;
    for (uint32_t i = 0; i < job->parent_count; i++) {
        const struct turn *above = newest_turn(sim, round, job->parents[i]);
        const struct turn *result = result_of(above);
        const bool is_willing = is_as_asked(result, job) && is_plain(sim, round, job->parents[i]) &&
                                is_plain(sim, result->round, job->parents[i]);
        willing += is_willing;
        unused += is_willing && (above->used_by & bit_of(sim, job)) == 0;
    }
    if (unused > 0 && (job->is_any || willing == job->parent_count))
        fail_step(sim, round, job, "dependencies: the parents have ended as asked, and a job has not started");
    if (job->on != LINK_ON_FAILED && newest_turn(sim, round, job) == NULL)
        fail_step(sim, round, job, "steps: a job behind a parent without success has no skipped run");
}

static bool check_row(void *arg, struct bytes key, struct bytes row)
{
    const struct row_table *table = table_of_key(STATE_ROUNDS, key);
    struct sim *sim = arg;
    struct round_row round;
    struct step_row step;
    sim_require(sim, table != &waiting_steps_table, "rounds: when all is quiet, no step waits", NULL);
    if (table == &rounds_table) {
        STACK_OK(sim, row_decode(&rounds_table, row, &round, &stack_error));
        sim_require(sim, round.active == 0 && round.waiting == 0, "rounds: when all is quiet, none is open", NULL);
    } else if (table == &steps_table) {
        STACK_OK(sim, row_decode(&steps_table, row, &step, &stack_error));
        sim_require(sim, step.open == 0 && !step.is_waiting, "rounds: when all is quiet, no step is open", NULL);
    }
    return true;
}

void rounds_end(struct sim *sim, struct state_view *view)
{
    const struct model *model = sim->model;
    STACK_OK(sim, state_walk_table(view, STATE_ROUNDS, (struct bytes){NULL, 0}, false, check_row, sim, &stack_error));
    for (const struct model_round *round = model->flow.first_round; round != NULL; round = round->next)
        for (const struct model_job *job = model->jobs; job < model->jobs + model->job_count; job++) {
            bool is_below = job->parent_count == 1 && newest_turn(sim, round, job->parents[0]) != NULL;
            if (job != round->origin && (is_below || reaches(round, job)) && was_there(round, job))
                check_step(sim, round, job);
        }
}
