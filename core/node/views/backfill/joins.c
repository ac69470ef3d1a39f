/* For each due time of the parent that is due least often, the join gets the nearest due time of each other parent. */
#include "node/views/backfill/joins.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/time_order.h"
#include "node/views/backfill/parents.h"
#include "node/views/private_params.h"
#include "state/jobs/selection.h"
#include "state/policy/owed_work.h"
#include "state/retention/history.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/joined.h"

enum { PARENTS_MAX = 100, LEFT_OUT_NAMED_MAX = 20 };

struct planning {
    struct join_backfill *plan;
    uint64_t serial; /* of the join */
    struct state_view *view;
    struct error *err;
    struct past_parent *parents; /* PARENTS_MAX */
    uint32_t parent_count;
    const struct past_parent *slowest;
    struct done_work {
        int64_t due_ms;
        uint64_t values;
    } * done; /* sorted */
    uint32_t done_count, done_capacity;
    struct pair_item *items; /* of one time */
    uint32_t item_count, item_capacity;
    int64_t lacking; /* of `left_out`: a parent lacks a result */
};

bool spec_is_backfilled_as_join(const struct job_spec *spec)
{
    return spec->rules.depends_count > 1 && !spec->rules.depends_any && !spec_has_schedule(spec);
}

static enum status refuse_range(struct planning *p)
{
    return error_set_field(p->err, STATUS_INVALID, "/to",
                           "a backfill of a join takes at most %d runs and %d KiB of values; choose a shorter range",
                           JOINED_RUNS_MAX, JOINED_BYTES_MAX / 1024);
}

/* --- what the join and its parents have --- */

static enum status read_parents(struct planning *p, uint64_t serial)
{
    struct rows rows = rows_of(p->view, KEY(&parents_table, serial), p->err);
    struct link_row link;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &link)) {
        if (p->parent_count == PARENTS_MAX)
            return rows_end(
                &rows, error_set(p->err, STATUS_CONFLICT,
                                 "a backfill takes a join with at most %d parents; trigger it instead", PARENTS_MAX));
        struct past_parent *parent = &p->parents[p->parent_count++];
        parent->serial = key_number(&rows.key, 1);
        parent->on = (enum link_on)link.on;
        status = past_parent_find_source(parent, p->view, p->plan, p->err);
        if (parent->era != NULL && (p->slowest == NULL || parent->period_ms > p->slowest->period_ms))
            p->slowest = parent;
    }
    status = rows_end(&rows, status);
    for (uint32_t i = 0; i < p->parent_count && !status && p->slowest != NULL; i++)
        status = past_parent_read(&p->parents[i], p->view, p->plan, p->slowest, p->err);
    return status;
}

static int compare_work(const void *a, const void *b)
{
    const struct done_work *x = a, *y = b;
    if (x->due_ms != y->due_ms)
        return x->due_ms < y->due_ms ? -1 : 1;
    return (x->values > y->values) - (x->values < y->values);
}

static enum status add_done(struct planning *p, int64_t due_ms, struct bytes params)
{
    if (!ARRAY_RESERVE(&p->done, &p->done_capacity, p->done_count + 1))
        return error_no_memory(p->err);
    p->done[p->done_count++] = (struct done_work){due_ms, values_key(params)};
    return STATUS_OK;
}

void warn_of_active_backfill(struct warnings *warnings)
{
    warnings_add(warnings, "work_left_out", "", "due times that an active backfill runs are left out");
}

/* The runs that active backfills of the join have planned. */
static enum status read_planned(struct planning *p)
{
    struct rows rows = rows_of(p->view, KEY(&backfills_table, p->serial), p->err);
    struct backfill_row row;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &row)) {
        struct joined_run run;
        int64_t at = policy_backfill_owns_from(&row, p->plan->arrived_ms, p->plan->with_done);
        for (; !status && joined_run_at(row.joined, at, &run); at++)
            if (run.due_ms >= p->plan->from_ms && run.due_ms <= p->plan->to_ms)
                status = add_done(p, run.due_ms, run.params);
    }
    if (p->done_count > 0)
        warn_of_active_backfill(p->plan->warnings);
    return rows_end(&rows, status);
}

/* The runs that have succeeded, or have not ended. */
static enum status read_done(struct planning *p, uint64_t serial)
{
    struct open_run open;
    struct execution_row run;
    struct job_marks marks;
    enum status status = state_get_marks(p->view, serial, &marks, p->err);
    for (struct id at = marks.newest; !status && !(status = history_read_run(p->view, &at, &run, p->err));
         at = run.previous) {
        if (run.status == RUN_PENDING && !(status = state_get_open(p->view, &at, &open, p->err)))
            run.params = open.extras.params;
        if (status || (run.status != RUN_SUCCESS && run.status != RUN_PENDING))
            continue;
        TRY(add_done(p, run.scheduled_ms, run.params));
    }
    return or_absent(status); /* retention has deleted the rest */
}

/* --- a run --- */

static bool has_run(const struct planning *p, int64_t due_ms, uint64_t values)
{
    const struct done_work work = {due_ms, values};
    return p->done_count > 0 && bsearch(&work, p->done, p->done_count, sizeof work, compare_work) != NULL;
}

/* Outside of a backfill, a run of the join has the time of the parent that ended last. */
static bool is_done(const struct planning *p, const struct pair *pair, int64_t due_ms, uint64_t values)
{
    for (uint32_t i = 0; i < p->parent_count; i++)
        if (has_run(p, ((const struct past_result *)pair->items[i]->data)->due_ms, values))
            return true;
    return has_run(p, due_ms, values);
}

/* Finds out whether the work is done, or may have succeeded in a run that retention has deleted. */
static enum status may_be_done(const struct planning *p, const struct pair *pair, const struct work_key *key, bool *ret)
{
    *ret = is_done(p, pair, key->due_ms, key->values);
    if (*ret || p->plan->with_done)
        return STATUS_OK;

    struct forgotten_work work = {.key = *key, .joined_ms = key->due_ms};
    for (uint32_t i = 0; i < p->parent_count; i++)
        work.joined_ms = earlier(work.joined_ms, ((const struct past_result *)pair->items[i]->data)->due_ms);
    return forgotten_times_judge(p->plan->forgotten, &work, ret, p->err);
}

struct run_values {
    struct buffer params, sources, outputs;
};

enum status outputs_add_of_job(const struct id *job, const cJSON *outputs, struct buffer *ret, struct error *err)
{
    char id[ID_TEXT_SIZE], name[2 * ID_TEXT_SIZE + JOB_NAME_TEXT_SIZE];
    const cJSON *output;
    id_format(JOB_ID_PREFIX, job, id);
    cJSON_ArrayForEach(output, outputs) {
        char *json = cJSON_IsString(output) ? NULL : cJSON_PrintUnformatted(output);
        if (json == NULL && !cJSON_IsString(output))
            return error_no_memory(err);
        (void)snprintf(name, sizeof name, "%s.%.64s", id, output->string);
        values_add(ret, name, json != NULL ? VALUE_JSON : VALUE_TEXT, json != NULL ? json : output->valuestring);
        cJSON_free(json);
    }
    return STATUS_OK;
}

/* For a run from before the job had dependents, or one that was to start none. */
static enum status add_values_of_run(struct planning *p, uint64_t parent, const struct id *execution,
                                     struct run_values *ret)
{
    struct execution_row run;
    struct job_spec spec;
    struct buffer merged;
    enum status status = state_get_spec(p->view, parent, &spec, p->err);
    if (status || (status = state_get_execution(p->view, execution, &run, p->err)))
        return status;
    buffer_init(&merged, JOINED_BYTES_MAX);
    values_merge(buffer_bytes(&ret->params), run.params, &merged);
    merged.failed = ret->params.failed ? ret->params.failed : merged.failed;
    buffer_deinit(&ret->params);
    ret->params = merged;
    if (document_member(run.json, "outputs").size == 0)
        return STATUS_OK;
    cJSON *outputs = document_member_parse(run.json, "outputs");
    status = outputs != NULL ? outputs_add_of_job(&spec.id, outputs, &ret->outputs, p->err) : error_no_memory(p->err);
    cJSON_Delete(outputs);
    return status;
}

static enum status add_run(struct planning *p, const struct pair *pair, int64_t due_ms, struct run_values *values)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < p->parent_count && !status; i++) {
        const struct past_result *result = pair->items[i]->data;
        const bool has_round = !id_is_zero(&result->round);
        if (!has_round)
            status = add_values_of_run(p, pair->items[i]->parent, &result->execution, values);
        put_u64(&values->sources, pair->items[i]->parent); /* a single run gives only its people */
        buffer_append(&values->sources, has_round ? result->round.bytes : result->execution.bytes, sizeof(struct id));
    }
    if (status)
        return status;
    joined_run_encode(&(struct joined_run){due_ms, buffer_bytes(&values->params), buffer_bytes(&values->sources),
                                           buffer_bytes(&values->outputs)},
                      p->plan->runs);
    const bool fits = !values->params.failed && !values->sources.failed && !values->outputs.failed &&
                      !p->plan->runs->failed && values->params.size <= RUN_PARAMS_BYTES_MAX;
    return ++p->plan->count <= JOINED_RUNS_MAX && fits ? STATUS_OK : STATUS_TOO_MANY;
}

static enum status plan_pair(struct planning *p, const struct pair *pair, int64_t due_ms)
{
    struct run_values values;
    enum status status = STATUS_OK;
    buffer_init(&values.params, JOINED_BYTES_MAX);
    buffer_init(&values.sources, JOINED_BYTES_MAX);
    buffer_init(&values.outputs, JOINED_BYTES_MAX);
    values_merge(buffer_bytes(&pair->params), p->plan->params, &values.params);
    for (uint32_t i = 0; i < p->parent_count; i++)
        ((struct past_result *)pair->items[i]->data)->is_paired = true;
    const struct work_key work = {p->serial, values_key(buffer_bytes(&values.params)), due_ms};
    bool is_left_out = era_calendars_refuse(p->plan->calendars, due_ms) != NULL;
    if (!is_left_out)
        status = may_be_done(p, pair, &work, &is_left_out);
    p->plan->left_out += is_left_out;
    if (!status && !is_left_out)
        status = add_run(p, pair, due_ms, &values);
    buffer_deinit(&values.params);
    buffer_deinit(&values.sources);
    buffer_deinit(&values.outputs);
    return status;
}

/* --- a time --- */

static int64_t slot_of(const struct planning *p, const struct past_parent *parent, int64_t at_ms)
{
    return parent == p->slowest ? at_ms : past_parent_slot(parent, at_ms);
}

static uint32_t first_of_slot(const struct past_parent *parent, int64_t slot_ms)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, parent->count, parent->results[at].slot_ms >= slot_ms);
    return at;
}

static void describe_values(struct planning *p, struct bytes params, char *ret, size_t size)
{
    struct error ignored;
    if (params_describe_for(p->view, p->serial, params, false, ret, size, &ignored) != STATUS_OK)
        ret[0] = '\0'; /* the warning says enough without them */
    private_params_cut_list((struct param_reader){p->view, p->plan->scope, p->serial}, ret);
}

/* Says so if a parent has run for this time with these values, and has not succeeded. */
static bool name_failure(struct planning *p, int64_t at_ms, const char *time, struct bytes params)
{
    char slot[TIME_TEXT_SIZE], values[ERROR_TEXT_SIZE / 2];
    for (const struct past_parent *parent = p->parents; parent < p->parents + p->parent_count; parent++) {
        const int64_t slot_ms = slot_of(p, parent, at_ms);
        for (uint32_t i = first_of_slot(parent, slot_ms); i < parent->count && parent->results[i].slot_ms == slot_ms;
             i++) {
            const struct past_result *result = &parent->results[i];
            if (result->failure == NULL || !values_agree(buffer_bytes(&result->params), params))
                continue;
            time_format(slot_ms, slot);
            describe_values(p, params, values, sizeof values);
            warnings_add_about(
                p->plan->warnings, "join_left_out", "", SUBJECT("job", parent->name),
                "%s is left out%s%s, because %s %s for %s; retry that, and then backfill this join again", time,
                values[0] != '\0' ? " for " : "", values, parent->name, result->failure, slot);
            return true;
        }
    }
    return false;
}

/* `params` empty: the parent has no result. */
static void leave_out(struct planning *p, int64_t due_ms, const struct past_parent *parent, int64_t at_ms,
                      struct bytes params)
{
    char time[TIME_TEXT_SIZE], slot[TIME_TEXT_SIZE], values[ERROR_TEXT_SIZE / 2];
    p->plan->left_out++;
    if (p->lacking++ >= LEFT_OUT_NAMED_MAX)
        return;
    time_format(due_ms, time);
    if (name_failure(p, at_ms, time, params.size > 0 ? params : p->plan->params))
        return;
    time_format(slot_of(p, parent, at_ms), slot);
    describe_values(p, params.size > 0 ? params : p->plan->params, values, sizeof values);
    if (params.size > 0)
        warnings_add_about(p->plan->warnings, "join_left_out", "", SUBJECT("job", parent->name),
                           "%s is left out for %s, because only %s has run with these values", time,
                           values[0] != '\0' ? values : "some values", parent->name);
    else
        warnings_add_about(p->plan->warnings, "join_left_out", "", SUBJECT("job", parent->name),
                           "%s is left out, because %s has no run for %s%s%s that %s; backfill it first", time,
                           parent->name, slot, values[0] != '\0' ? " with " : "", values,
                           parent->on == LINK_ON_SUCCESS ? "has succeeded" : "has ended as the join asks");
}

/* *ret_lacking: the first parent without a result; NULL: none. */
static enum status find_items(struct planning *p, int64_t at_ms, const struct past_parent **ret_lacking)
{
    p->item_count = 0;
    for (const struct past_parent *parent = p->parents; parent < p->parents + p->parent_count; parent++) {
        const int64_t slot_ms = slot_of(p, parent, at_ms);
        const uint32_t before = p->item_count;
        for (uint32_t at = first_of_slot(parent, slot_ms); at < parent->count && parent->results[at].slot_ms == slot_ms;
             at++) {
            struct past_result *result = &parent->results[at];
            if (result->failure != NULL)
                continue;
            if (!ARRAY_RESERVE(&p->items, &p->item_capacity, p->item_count + 1))
                return error_no_memory(p->err);
            result->is_paired = false;
            p->items[p->item_count++] = (struct pair_item){parent->serial, buffer_bytes(&result->params), result};
        }
        if (p->item_count == before) {
            *ret_lacking = parent;
            break;
        }
    }
    return STATUS_OK;
}

static bool has_twin_before(const struct pair_list *list, uint32_t index)
{
    for (uint32_t i = 0; i < index; i++)
        if (list->pairs[i].values == list->pairs[index].values)
            return true;
    return false;
}

static void leave_out_unpaired(struct planning *p, int64_t due_ms, int64_t at_ms)
{
    const struct past_parent *parent = p->parents;
    for (const struct pair_item *item = p->items; item < p->items + p->item_count; item++) {
        const struct past_result *result = item->data;
        while (parent->serial != item->parent)
            parent++;
        if (!result->is_paired && item->params.size > 0)
            leave_out(p, due_ms, parent, at_ms, item->params);
    }
}

static enum status plan_time(struct planning *p, int64_t at_ms)
{
    const struct past_parent *lacking = NULL;
    struct pair_list list;
    int64_t due_ms = at_ms;
    for (uint32_t i = 0; i < p->parent_count; i++) {
        const int64_t slot_ms = slot_of(p, &p->parents[i], at_ms);
        due_ms = slot_ms > due_ms ? slot_ms : due_ms;
    }
    if (due_ms < p->plan->from_ms || due_ms > p->plan->to_ms)
        return STATUS_OK;
    enum status status = find_items(p, at_ms, &lacking);
    if (!status && lacking != NULL)
        leave_out(p, due_ms, lacking, at_ms, (struct bytes){NULL, 0});
    if (status || lacking != NULL)
        return status;
    status = pair_list_init(&list, p->items, p->item_count, p->parent_count, p->err);
    for (uint32_t i = 0; i < list.count && !status; i++)
        if (!has_twin_before(&list, i))
            status = plan_pair(p, &list.pairs[i], due_ms);
    if (!status)
        leave_out_unpaired(p, due_ms, at_ms);
    pair_list_deinit(&list);
    return status;
}

static enum status plan_times(struct planning *p)
{
    const struct era *era = p->slowest->era;
    enum status status = STATUS_OK;
    int64_t at_ms, count = 0;
    if (!schedule_previous(era->schedule, p->plan->from_ms, &at_ms)) /* another parent may be due later, in the range */
        at_ms = p->plan->from_ms;
    for (at_ms--; !status && era_next(era, at_ms, &at_ms) && at_ms <= p->plan->to_ms;)
        status = ++count <= BACKFILL_DUE_TIMES_MAX ? plan_time(p, at_ms) : STATUS_TOO_MANY;
    if (p->lacking > LEFT_OUT_NAMED_MAX)
        warnings_add(p->plan->warnings, "join_left_out", "", "%lld more are left out, because a parent lacks a result",
                     (long long)(p->lacking - LEFT_OUT_NAMED_MAX));
    return status;
}

enum status join_backfill_plan(struct join_backfill *plan, struct state_view *view, uint64_t serial, struct error *err)
{
    struct planning p = {
        .plan = plan, .serial = serial, .view = view, .err = err, .parents = calloc(PARENTS_MAX, sizeof *p.parents)};
    enum status status = p.parents != NULL ? read_parents(&p, serial) : error_no_memory(err);
    if (!status)
        status = read_planned(&p);
    if (!status && !plan->with_done)
        status = read_done(&p, serial);
    if (p.done_count > 0)
        qsort(p.done, p.done_count, sizeof *p.done, compare_work);
    if (!status && p.slowest != NULL)
        status = plan_times(&p);
    else if (!status)
        warnings_add(plan->warnings, "join_left_out", "",
                     "no job above this join has a schedule, so it has no due times; trigger its parents");
    for (uint32_t i = 0; i < p.parent_count; i++)
        past_parent_deinit(&p.parents[i]);
    free(p.parents);
    free(p.done);
    free(p.items);
    return status == STATUS_TOO_MANY ? refuse_range(&p) : status;
}
