/* A join keeps the newest end of each parent for each set of values. A pair is one end of each parent, with parameters
 * that agree; the join is decided once for each pair. An end can be in several pairs, such as that of a parent without
 * parameters beside one with `each`. */
#include "state/rounds/apply/pairs.h"

#include <stdlib.h>

#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/collect.h"
#include "state/rounds/triggered.h"

enum { ENDS_PER_LINK = 16 }; /* that cost as much as a link in the budget of an entry */

struct taking {
    struct pairing p;
    int64_t newest; /* `number` of the arrival */
    int64_t
        repaired_sum; /* not 0: the arrival replaces an end with which the join could not run, and this `used_sum` */
    bool is_repeated; /* it replaces one of its due time with which the join has run */
    bool is_resumed;  /* a resume decides the join in the round of the arrival */
};

static struct joined_end *end_of(const struct pair *pair, uint32_t index)
{
    return pair->items[index]->data;
}

static bool is_manual(const struct joined_end *end)
{
    return (end->flags & END_IS_MANUAL) != 0;
}

static bool has_other_fresh_end(const struct pairing *p, const struct pair *pair)
{
    for (uint32_t i = 0; i < p->parent_count; i++)
        if (end_of(pair, i) != p->own && end_of(pair, i)->used_ms == 0)
            return true;
    return false;
}

/* --- which pairs are new --- */

/* A retry keeps the due time. */
static bool is_triggered_again(const struct joined_end *end)
{
    return is_manual(end) && end->link.scheduled_ms > end->pair_ms;
}

/* Whether a person's arrival may take this used end. A later trigger of its parent has begun another batch. */
static bool is_kept(const struct pairing *p, const struct joined_end *end)
{
    if ((end->flags & END_IS_KEPT) == 0 || !is_manual(p->own))
        return false;
    for (const struct joined_end *other = p->ends; other < p->ends + p->count; other++)
        if (other->parent == end->parent && other->link.scheduled_ms > end->link.scheduled_ms)
            return false;
    return true;
}

static int64_t sum_times(const struct pairing *p, const struct pair *pair)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < p->parent_count; i++)
        sum += (uint64_t)end_of(pair, i)->pair_ms;
    return (int64_t)(sum & INT64_MAX);
}

/* A used end counts again for the other values of the same due times. A schedule also gets each end that is newer than
 * its last run of the join; a person who triggers the parents one by one expects a wait. */
static bool is_new_pair(const struct taking *t, const struct pair *pair)
{
    const int64_t sum = sum_times(&t->p, pair);
    const bool is_in_next_batch = is_triggered_again(t->p.own) && has_other_fresh_end(&t->p, pair);
    int64_t decided = INT64_MAX;
    for (uint32_t i = 0; i < t->p.parent_count; i++) {
        const struct joined_end *end = end_of(pair, i);
        if (end->used_ms == 0 && !is_manual(end) && end->values == pair->values)
            decided = decided == INT64_MAX || end->decided > decided ? end->decided : decided;
    }
    for (uint32_t i = 0; i < t->p.parent_count; i++) {
        const struct joined_end *end = end_of(pair, i);
        const bool is_repaired = end->used_sum == t->repaired_sum && !(is_in_next_batch && is_manual(end));
        const bool is_of_same_times = !t->is_repeated && (end->used_sum == sum || is_repaired);
        const bool is_unseen = end->number > decided && (end->values == 0 || !is_manual(end));
        if (end != t->p.own && end->used_ms != 0 && !is_of_same_times && !is_unseen && !is_kept(&t->p, end))
            return false;
    }
    return true;
}

static int64_t sum_numbers(const struct pairing *p, const struct pair *pair)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < p->parent_count; i++)
        sum += end_of(pair, i)->number;
    return sum;
}

/* Of the pairs for the same work, only the one with the newest ends counts. */
static bool has_newer_twin(const struct pairing *p, const struct pair_list *list, const struct pair *pair)
{
    for (const struct pair *other = list->pairs; other < list->pairs + list->count; other++) {
        if (other == pair || other->values != pair->values)
            continue;
        const int64_t lead = sum_numbers(p, other) - sum_numbers(p, pair);
        if (lead > 0 || (lead == 0 && other < pair))
            return true;
    }
    return false;
}

/* Keeps the new pairs at the front, and returns their number. */
static uint32_t keep_new_pairs(const struct taking *t, struct pair_list *list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct pair pair = list->pairs[i];
        if (!is_new_pair(t, &pair))
            continue;
        list->pairs[i] = list->pairs[count];
        list->pairs[count++] = pair;
    }
    return count;
}

/* --- the round of the join --- */

static enum status load_place(struct apply *a, const struct joined_end *end, struct step *ret)
{
    struct round_row round;
    const enum status status = state_get_round(&a->view, &end->link.of_round, &round, a->err);
    return status ? status : load_step(a, &end->link.of_round, end->parent, ret);
}

enum status pairs_find_place(struct pairing *p, const struct joined_end *end, struct bytes params, struct arrival *ret)
{
    *ret = *p->arrival;
    enum status status = end == NULL ? STATUS_NOT_FOUND : end != p->own ? load_place(p->a, end, &ret->step) : STATUS_OK;
    if (status == STATUS_NOT_FOUND) {
        *ret = *p->arrival;
        status = round_begin_empty(p->a, p->serial, ret->step.row.scheduled_ms, &ret->step.round);
    }
    if (status || params.size > RUN_PARAMS_BYTES_MAX)
        return status;
    return step_put_params(p->a, &ret->step.round, p->serial, params);
}

/* The end in whose round the join has a step for this work; NULL: none. *ret_is_taken: another run does the work. */
static enum status find_step(struct taking *t, const struct pair *pair, const struct joined_end **ret,
                             bool *ret_is_taken)
{
    struct apply *a = t->p.a;
    for (uint32_t i = 0; i < t->p.parent_count; i++) {
        const struct joined_end *end = end_of(pair, i);
        struct buffer *params = &a->state->scratch;
        struct step step;
        enum status status = load_step(a, &end->link.of_round, t->p.serial, &step);
        if (!status)
            status = state_get_passed_params(&a->view, &step.round, step.serial, params, a->err);
        if (or_absent(status))
            return status;
        if (status || values_key(buffer_bytes(params)) != pair->values)
            continue;
        const bool has_run = step.row.open > 0 || step.row.end.status == RUN_SUCCESS;
        *ret_is_taken |= (step.row.flags & STEP_IS_RESUMED) != 0 && step.row.is_waiting;
        *ret_is_taken |= t->repaired_sum != 0 && end->used_sum == t->repaired_sum && has_run &&
                         (step.row.flags & STEP_IS_TRIGGERED) == 0;
        if (step.row.end.status == RUN_SKIPPED)
            *ret = end;
    }
    return STATUS_OK;
}

/* A round has one step of the join. So a pair belongs to the round that has its values; the arrival's round takes any
 * pair, if it has no step yet and the values came from a person. *ret NULL: it needs a round of its own. */
static enum status choose_round(struct pairing *p, const struct pair *pair, bool is_only_pair,
                                const struct joined_end **ret)
{
    const struct joined_end *with_values = NULL;
    bool has_step = false;
    for (uint32_t i = 0; i < p->parent_count && with_values != p->own; i++)
        if (end_of(pair, i)->values == pair->values)
            with_values = end_of(pair, i);
    enum status status = apply_exists(p->a, KEY(&steps_table, &p->own->link.of_round, p->serial), &has_step);
    *ret = !has_step && (with_values == NULL || (is_only_pair && is_manual(with_values))) ? p->own : with_values;
    return status;
}

/* --- a pair --- */

static struct collection collection_of(const struct pairing *p)
{
    return (struct collection){.a = p->a, .arrival = p->arrival, .serial = p->serial};
}

/* Passes over the triggered ends that the pair would use in place of scheduled runs. */
static enum status wait_for_scheduled(struct pairing *p, const struct pair *pair, bool *ret)
{
    struct link_row pace = {.on = 0};
    for (uint32_t i = 0; i < p->parent_count; i++)
        join_pace_add(&pace, &end_of(pair, i)->link);

    struct collection c = collection_of(p);
    for (uint32_t i = 0; i < p->parent_count; i++) {
        struct joined_end *end = end_of(pair, i);
        bool waits = false;
        c.other = end;
        TRY(collect_awaits_schedule(&c, &end->link, &pace, &waits));
        if (!waits)
            continue;

        *ret = true;
        end->flags |= END_IS_PASSED;
        TRY(ends_save(p, end));
    }
    return STATUS_OK;
}

/* Passes over the ends of the parents that are about to end again, once for each pair. */
static enum status wait_for_nearer(struct pairing *p, const struct pair *pair, bool *ret)
{
    struct collection c = collection_of(p);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < p->parent_count; i++)
        if ((end_of(pair, i)->flags & END_HAS_WAITED) != 0 && end_of(pair, i)->used_ms == 0)
            return STATUS_OK;
    for (uint32_t i = 0; i < p->parent_count && !status; i++) {
        struct joined_end *end = end_of(pair, i);
        bool waits = false;
        c.other = end;
        status = collect_is_worth_waiting(&c, end->parent, &end->link, &waits);
        if (status || !waits)
            continue;
        *ret = true;
        end->flags |= END_IS_PASSED;
        status = ends_save(p, end);
    }
    return status;
}

/* ret->is_complete false: no run of a parent that is ahead pairs with the arrival. */
static enum status survey_pair(struct pairing *p, const struct pair *pair, struct collection *into, struct survey *ret)
{
    struct collection c = collection_of(p);
    enum status status = STATUS_OK;
    *ret = (struct survey){.is_complete = true, .verdict = VERDICT_RUNS};
    parent_runs_add(&ret->runs, &p->own->execution);
    for (uint32_t i = 0; i < p->parent_count && !status && ret->is_complete && ret->why == NULL; i++) {
        const struct joined_end *end = c.other = end_of(pair, i);
        struct link_row link = end->link, stored = {.on = 0};
        struct id paired;
        link.execution = run_id_bytes(&end->execution);
        status = need_parent_link(p->a, p->serial, end->parent, &stored);
        link.on = stored.on;
        if (!status && collect_is_ahead(&c, &link)) {
            status = collect_find_pair(&c, end->parent, &link, &paired);
            ret->is_complete = !status && !id_is_zero(&paired);
            collect_report_limit(&c, ret);
        }
        if (!status && ret->is_complete && ret->why == NULL)
            collect_take_link(into, ret, end->parent, &link);
    }
    return status;
}

static int64_t newest_time(const struct pairing *p, const struct pair *pair)
{
    int64_t newest_ms = 1;
    for (uint32_t i = 0; i < p->parent_count; i++)
        newest_ms = end_of(pair, i)->pair_ms > newest_ms ? end_of(pair, i)->pair_ms : newest_ms;
    return newest_ms;
}

/* The run must cover an earlier skip of the join with these ends. */
static int64_t due_time_of(const struct taking *t, const struct pair *pair)
{
    const int64_t own_ms = t->p.own->link.scheduled_ms, newest_ms = newest_time(&t->p, pair);
    bool was_skipped = t->repaired_sum != 0;
    for (uint32_t i = 0; i < t->p.parent_count; i++)
        was_skipped |= (end_of(pair, i)->flags & END_IS_REPORTED) != 0;
    return was_skipped && newest_ms > own_ms ? newest_ms : own_ms;
}

static enum status decide_in(struct taking *t, const struct pair *pair, const struct joined_end *end)
{
    struct collection c = collection_of(&t->p);
    struct arrival place;
    struct survey survey;
    c.arrival = &place;
    buffer_init(&c.sources, DEPENDS_ON_MAX * sizeof(struct source));
    enum status status = pairs_find_place(&t->p, end, buffer_bytes(&pair->params), &place);
    if (!status && !(status = load_tally(c.a, c.serial, &c.tally)) && !(status = survey_pair(&t->p, pair, &c, &survey)))
        status = collect_decide(&c, &survey, due_time_of(t, pair));
    buffer_deinit(&c.sources);
    return status;
}

/* *ret_is_used false: the pair waits for another end. */
static enum status take_pair(struct taking *t, const struct pair *pair, bool is_only_pair, bool *ret_is_used)
{
    struct pairing *p = &t->p;
    struct collection sourceless =
        collection_of(p); /* it has no space for sources: this survey only gives the verdict */
    const bool is_repair = t->repaired_sum != 0 && !has_other_fresh_end(p, pair);
    const struct joined_end *place = NULL;
    struct survey survey;
    bool waits = false, is_taken = false;
    if (!is_repair && !t->is_resumed)
        TRY(wait_for_scheduled(p, pair, &waits));
    if (waits)
        return STATUS_OK;

    enum status status = is_repair ? STATUS_OK : wait_for_nearer(p, pair, &waits);
    p->own->flags |= waits ? END_HAS_WAITED : 0;
    if (status || waits || (status = survey_pair(p, pair, &sourceless, &survey)))
        return status;
    *ret_is_used = survey.is_complete;
    if (!survey.is_complete || (is_repair && survey.verdict != VERDICT_RUNS))
        return STATUS_OK;
    status = find_step(t, pair, &place, &is_taken);
    if (!status && place == NULL)
        status = choose_round(p, pair, is_only_pair, &place);
    if (status || is_taken)
        return status;
    struct step ignored;
    if (survey.verdict == VERDICT_NOT_PLANNED && (place == NULL || (status = load_place(p->a, place, &ignored))))
        return or_absent(status); /* a round of its own would have no run */
    return decide_in(t, pair, place);
}

static enum status may_begin_batch(struct taking *t, const struct pair *pair, bool *ret)
{
    struct collection c = collection_of(&t->p);
    enum status status = STATUS_OK;
    if (t->repaired_sum == 0 || !is_triggered_again(t->p.own) || has_other_fresh_end(&t->p, pair))
        return STATUS_OK;
    for (uint32_t i = 0; i < t->p.parent_count; i++)
        if (!is_manual(end_of(pair, i)))
            return STATUS_OK;
    for (uint32_t i = 0; i < t->p.parent_count && !status; i++) {
        const struct joined_end *end = c.other = end_of(pair, i);
        if (!is_triggered_again(end))
            status = collect_may_follow(&c, end->parent, &end->link, t->p.own->pair_ms, ret);
    }
    return status;
}

/* An end that is ahead still waits for its own time. */
static enum status mark_used(struct taking *t, const struct pair *pair)
{
    const struct collection c = collection_of(&t->p);
    const int64_t newest_ms = newest_time(&t->p, pair), sum = sum_times(&t->p, pair);
    bool keeps = false;
    enum status status = may_begin_batch(t, pair, &keeps);
    for (uint32_t i = 0; i < t->p.parent_count && !status; i++) {
        struct joined_end *end = end_of(pair, i);
        if (collect_is_ahead(&c, &end->link) && end->used_ms == 0)
            continue;
        end->used_ms = newest_ms;
        end->used_sum = sum;
        end->flags = keeps && is_triggered_again(end) ? end->flags | END_IS_KEPT : end->flags & ~(int64_t)END_IS_KEPT;
        if (end->values == pair->values)
            end->decided = t->newest;
        status = ends_save(&t->p, end);
    }
    return status;
}

/* The marks come last, because each pair must see the ends as they were. */
static enum status take_pairs(struct taking *t, const struct pair_list *list)
{
    bool is_used[PAIRS_MAX] = {false};
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < list->count && !status; i++) {
        is_used[i] = has_newer_twin(&t->p, list, &list->pairs[i]);
        if (!is_used[i])
            status = take_pair(t, &list->pairs[i], list->count == 1, &is_used[i]);
    }
    for (uint32_t i = 0; i < list->count && !status; i++)
        if (is_used[i])
            status = mark_used(t, &list->pairs[i]);
    return status;
}

/* --- the arrival --- */

/* This keeps the search short. Old values of a person would otherwise pair with all that comes. */
static bool is_candidate(const struct taking *t, const struct joined_end *end)
{
    const struct joined_end *own = t->p.own;
    if (end->parent == own->parent)
        return end == own;
    if ((end->flags & END_IS_PASSED) != 0 || (t->is_resumed && end->used_ms == 0))
        return false;
    const bool is_spent = end->used_ms != 0 && end->used_ms < own->pair_ms && end->values != 0 && is_manual(end);
    return values_agree(end->params, own->params) && (!is_spent || is_kept(&t->p, end));
}

static enum status skip_for_limit(struct pairing *p, const char *why)
{
    struct survey survey = {
        .verdict = VERDICT_BLOCKED, .is_obstructed = true, .end.reason = REASON_QUEUE_FULL, .why = why};
    return unpaired_skip(p, p->own, &survey);
}

static enum status pair_arrival(struct taking *t)
{
    struct pairing *p = &t->p;
    struct pair_item *items = calloc(p->count, sizeof *items);
    struct pair_list list;
    uint32_t count = 0;
    if (items == NULL)
        return error_no_memory(p->a->err);
    for (struct joined_end *end = p->ends; end < p->ends + p->count; end++)
        if (is_candidate(t, end))
            items[count++] = (struct pair_item){end->parent, end->params, end};
    enum status status = pair_list_init(&list, items, count, p->parent_count, p->a->err);
    if (!status)
        status = take_pairs(t, &(struct pair_list){.pairs = list.pairs, .count = keep_new_pairs(t, &list)});
    else if (status == STATUS_TOO_MANY)
        status = t->is_resumed ? STATUS_OK : skip_for_limit(p, "the values of its parents have too many combinations");
    pair_list_deinit(&list);
    free(items);
    return status ? status : ends_save(p, p->own);
}

/* The end of the parent with these values, or with `round`: in that round, because a correction changes the values. */
static struct joined_end *find_end(const struct pairing *p, uint64_t values, const struct id *round)
{
    for (struct joined_end *end = p->ends; end < p->ends + p->count; end++)
        if (end->parent == p->arrival->step.serial &&
            (round != NULL ? id_compare(&end->link.of_round, round) == 0 : end->values == values))
            return end;
    return NULL;
}

static enum status follow_earlier(struct taking *t, const struct joined_end *earlier, struct joined_end *own)
{
    struct link_row link;
    const enum status status = need_parent_link(t->p.a, t->p.serial, own->parent, &link);
    if (status)
        return status;
    const bool was_as_asked = step_verdict((enum link_on)link.on, &earlier->link.end) == VERDICT_RUNS;
    const bool is_same_round = id_compare(&earlier->link.of_round, &own->link.of_round) == 0;
    if (earlier->used_ms == 0 || !(is_same_round || earlier->pair_ms == own->pair_ms))
        return STATUS_OK;
    own->pair_ms = earlier->pair_ms;
    t->is_repeated = was_as_asked;
    t->repaired_sum = was_as_asked ? 0 : earlier->used_sum;
    if (t->is_resumed) {
        own->used_ms = earlier->used_ms;
        own->used_sum = earlier->used_sum;
    }
    return STATUS_OK;
}

/* Writes the row of the arrival. p->own NULL: the join does not take it. */
static enum status store_arrival(struct taking *t, struct joined_end *own, bool *ret_replaces_fresh)
{
    struct pairing *p = &t->p;
    const struct step *arrived = &p->arrival->step;
    const struct joined_end *same = find_end(p, own->values, NULL), *of_round = find_end(p, 0, &arrived->round);
    const struct joined_end *earlier = of_round != NULL ? of_round : same;
    const bool is_overtaken = same != NULL && same != of_round && same->link.scheduled_ms > own->link.scheduled_ms;
    const bool is_ignored =
        is_overtaken || (of_round == NULL && (t->is_resumed || (arrived->row.flags & ROUND_IS_OLD) != 0));
    bool fits = same != NULL;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < p->count; i++) {
        const int64_t number = p->ends[i].number > p->ends[i].decided ? p->ends[i].number : p->ends[i].decided;
        own->number = number >= own->number ? number + 1 : own->number;
    }
    t->newest = own->number;
    own->decided = same != NULL ? same->decided : 0;
    *ret_replaces_fresh = same != NULL && joined_end_is_fresh(same);
    if (of_round != NULL && of_round != same)
        status = apply_delete(p->a, KEY(&joined_ends_table, p->serial, own->parent, of_round->values));
    if (status || is_ignored || (earlier != NULL && (status = follow_earlier(t, earlier, own))))
        return status;
    if (t->is_resumed) /* a resume knows no times of the schedule */
        own->link.times = of_round->link.times;
    TRY(collect_note_trigger(p->a, arrived, earlier != NULL ? &earlier->link : &(struct link_row){.on = 0},
                             &own->link));
    fits |= of_round != NULL;
    if (!fits && (status = ends_make_space(p, own->parent, own->params.size, &fits)))
        return status;
    if (!fits) {
        p->own = own;
        status = skip_for_limit(p, "it already waits with too many sets of values of its parents");
        p->own = NULL;
        return status;
    }
    if (!(status = ends_save(p, own)) && !(status = ends_load(p)))
        p->own = find_end(p, own->values, NULL);
    return status;
}

static enum status take_arrival(struct taking *t, struct bytes params)
{
    struct pairing *p = &t->p;
    const struct step *arrived = &p->arrival->step;
    struct joined_end own = {.parent = arrived->serial,
                             .values = values_key(params),
                             .link = {.end = arrived->row.end,
                                      .of_round = arrived->round,
                                      .scheduled_ms = arrived->row.scheduled_ms,
                                      .source = arrived->row.source,
                                      .times = p->arrival->times},
                             .execution = arrived->row.execution,
                             .params = params,
                             .flags = (arrived->row.flags & ROUND_IS_MANUAL) != 0 ? END_IS_MANUAL : 0,
                             .number = 1,
                             .pair_ms = arrived->row.scheduled_ms};
    bool replaces_fresh = false;
    enum status status = ends_load(p);
    if (status || (status = store_arrival(t, &own, &replaces_fresh)) || p->own == NULL || (status = pair_arrival(t)))
        return status;
    if (t->is_resumed)
        return STATUS_OK;
    if (replaces_fresh && joined_end_is_fresh(p->own) && !is_manual(p->own))
        status = unpaired_skip_if_stopped(p);
    return status ? status : unpaired_report(p);
}

static enum status collect(struct taking *t, bool *ret_is_taken)
{
    struct pairing *p = &t->p;
    struct round round = {.id = p->arrival->step.round};
    struct buffer params;
    bool has_ends = false;
    buffer_init(&params, ENTRY_SIZE_MAX);
    enum status status = rows_exist(&p->a->view, KEY(&joined_ends_table, p->serial), &has_ends, p->a->err);
    if (!status && !(status = need_round(p->a, &round.id, &round.row)) && round.row.has_params)
        status = state_get_paired_params(&p->a->view, &round, p->arrival->step.serial, &params, p->a->err);
    *ret_is_taken = has_ends || (params.size > 0 && !t->is_resumed);
    if (!status && *ret_is_taken && !has_ends)
        status = ends_take_collection(p->a, p->serial);
    if (!status && *ret_is_taken)
        status = take_arrival(t, buffer_bytes(&params));
    buffer_deinit(&params);
    ends_deinit(p);
    return status;
}

enum status pairs_collect(struct apply *a, const struct arrival *arrival, uint64_t serial, uint32_t parent_count,
                          bool *ret_is_taken)
{
    struct taking t = {.p = {.a = a, .arrival = arrival, .serial = serial, .parent_count = parent_count}};
    const enum status status = collect(&t, ret_is_taken);
    const uint32_t cost = t.p.count / ENDS_PER_LINK;
    *arrival->budget = cost < *arrival->budget ? *arrival->budget - cost : 1;
    return status;
}

enum status pairs_collect_again(struct apply *a, const struct step *arrived, uint64_t serial)
{
    const struct arrival arrival = {.step = *arrived};
    struct job_spec spec;
    bool ignored;
    const enum status status = load_spec(a, serial, &spec);
    if (status)
        return or_absent(status);
    struct taking t = {
        .p = {.a = a, .arrival = &arrival, .serial = serial, .parent_count = (uint32_t)spec.rules.depends_count},
        .is_resumed = true};
    return collect(&t, &ignored);
}

/* A parent that was corrected first has found no partner, so its end is still fresh. It now pairs with `own`. */
static enum status use_corrected_end(struct pairing *p, const struct joined_end *own, uint64_t parent,
                                     struct bytes params, struct joined_end *ret)
{
    for (struct joined_end *end = p->ends; end < p->ends + p->count; end++) {
        if (end->parent != parent || !joined_end_is_fresh(end) || !values_agree(end->params, params))
            continue;
        if (end->values != own->values)
            continue;
        end->used_ms = own->used_ms;
        end->used_sum = own->used_sum;
        *ret = *end;
        return ends_save(p, end);
    }
    return STATUS_OK;
}

enum status pairs_find_used(struct apply *a, const struct step *step, uint64_t parent, struct joined_end *ret)
{
    struct pairing p = {.a = a, .serial = step->serial};
    const struct joined_end *own = NULL;
    struct buffer *params = &a->state->scratch;
    enum status status = ends_load(&p);
    for (uint32_t i = 0; i < p.count && !status; i++)
        if (id_compare(&p.ends[i].link.of_round, &step->round) == 0 && p.ends[i].used_ms != 0)
            own = &p.ends[i];
    if (!status)
        status = own != NULL ? state_get_passed_params(&a->view, &step->round, step->serial, params, a->err)
                             : STATUS_NOT_FOUND;
    *ret = (struct joined_end){.parent = 0};
    for (const struct joined_end *end = p.ends; !status && end < p.ends + p.count; end++)
        if (end->parent == parent && end->used_sum == own->used_sum && end->number > ret->number &&
            values_agree(end->params, buffer_bytes(params)))
            *ret = *end;
    if (!status && ret->parent == 0 && step->row.correction != 0 && has_rule(a, RULE_CORRECTED_PAIRS))
        status = use_corrected_end(&p, own, parent, buffer_bytes(params), ret);
    ret->params = NO_BYTES;
    ends_deinit(&p);
    return status || ret->parent != 0 ? status : STATUS_NOT_FOUND;
}
