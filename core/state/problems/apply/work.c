/* Finds out which work a run has done, and what the runs before it say about that work. */
#include <stdio.h>

#include "state/health/apply/health_internal.h"
#include "state/hosts/match.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"
#include "state/runs/ended.h"

enum { RUNS_READ_MAX = 200 }; /* beyond them, work counts as unfinished */

static uint64_t overrides_key(struct bytes overrides)
{
    return overrides.size > 0 ? hash64(0, overrides.data, overrides.size) | 1 : 0;
}

static enum status read_correction(struct apply *a, struct work *work)
{
    struct step step;
    const enum status status = load_step(a, &work->round, work->serial, &step);
    work->is_corrected = step.row.correction == CORRECTION_OPEN;
    if (work->is_corrected)
        work->values = (uint64_t)step.row.first_values;
    return status;
}

/* A run on all hosts can have a problem before it ends. */
static enum status read_open_run(struct apply *a, const struct id *execution, struct execution_row *ret)
{
    struct open_run run;
    TRY(load_open(a, execution, &run));
    *ret = (struct execution_row){.trigger = run.trigger,
                                  .overrides = run.overrides,
                                  .round = run.extras.round,
                                  .params = run.extras.params,
                                  .only_hosts = run.extras.only_hosts,
                                  .is_narrowed = (run.extras.round_flags & STEP_IS_NARROWED) != 0,
                                  .lacks_values = run.extras.lacks_values};
    return STATUS_OK;
}

static enum status read_run(struct apply *a, const struct id *execution, struct work *work)
{
    struct execution_row run;
    struct round_row round;
    enum status status = apply_get(a, KEY(&executions_table, execution), &run);
    if (status == STATUS_NOT_FOUND && has_rule(a, RULE_DUE_ORDER))
        status = read_open_run(a, execution, &run);
    if (status)
        return status;
    work->values = work->run_values = values_key(run.params);
    work->overrides = run.lacks_values ? problem_variant_of_lost_values(execution) : overrides_key(run.overrides);
    work->only_hosts = run.is_narrowed && run.only_hosts.size > 0 ? problem_variant_of_hosts(run.only_hosts) : 0;
    if (work->overrides != 0 && work->only_hosts != 0) /* no rows of hosts tell such runs apart */
        work->overrides = hash64(work->overrides, run.only_hosts.data, run.only_hosts.size) | 1;
    work->round = id_is_zero(&run.round) ? *execution : run.round;
    work->trigger = run.trigger;
    work->has_params = run.params.size > 0;
    values_describe(run.params, true, work->text, sizeof work->text);
    status = load_round(a, &work->round, &round);
    work->is_backfill = work->trigger == TRIGGER_BACKFILL || (!status && round.trigger == TRIGGER_BACKFILL);
    return or_absent(!status && round.is_corrected ? read_correction(a, work) : status);
}

static enum status is_of_call(struct apply *a, const struct id *round, bool *ret)
{
    struct round_row row;
    const enum status status = id_is_zero(round) ? STATUS_NOT_FOUND : load_round(a, round, &row);
    *ret = !status && row.trigger == TRIGGER_CALL;
    return or_absent(status);
}

enum status work_of(struct apply *a, uint64_t serial, const struct id *execution, struct work *ret)
{
    struct job_spec spec;
    *ret = (struct work){.serial = serial, .trigger = TRIGGER_SCHEDULE, .execution = *execution};
    ret->now_ms = has_rule(a, RULE_DUE_ORDER) ? a->wall_ms : 0;
    enum status status = id_is_zero(execution) ? STATUS_OK : or_absent(read_run(a, execution, ret));
    if (!status)
        status = is_of_call(a, &ret->round, &ret->is_of_call);
    ret->is_backfill |= ret->is_of_call;
    if (!status)
        status = load_spec(a, serial, &spec);
    if (status)
        return or_absent(status);
    ret->is_on_all_nodes = spec.placement == PLACEMENT_ALL;
    ret->counts_each_time = spec.rules.every_run_counts != 0;
    ret->has_hosts = job_tracks_hosts(&spec.rules) && ret->overrides == 0;
    if (ret->counts_each_time || id_is_zero(&ret->round))
        return STATUS_OK;
    return step_has_own_work(&a->view, &ret->round, &spec, &ret->counts_each_time, a->err);
}

/* --- earlier runs --- */

/* Moves *at to the run before it. *ret_has_ended false: `ret` is not set. NOT_FOUND: retention has deleted it. */
static enum status read_and_go_back(struct apply *a, struct id *at, struct execution_row *ret, bool *ret_has_ended)
{
    struct open_run open;
    enum status status = apply_get(a, KEY(&executions_table, at), ret);
    *ret_has_ended = status == STATUS_OK;
    if (status == STATUS_NOT_FOUND)
        status = load_open(a, at, &open);
    if (!status)
        *at = *ret_has_ended ? ret->previous : open.previous;
    return status;
}

/* A trigger has the time of its request. So it does not cover a run that came after it for an earlier time, such as a
 * late step. */
static bool covers(const struct work *work, const struct job_result *result, const struct id *id,
                   const struct execution_row *run)
{
    const bool is_earlier_trigger =
        run->trigger == TRIGGER_MANUAL && work->trigger != TRIGGER_REPLAY && id_compare(id, &result->execution) < 0;
    /* Only a replay asks for a time again; a step with `any` has several runs for one time. */
    const bool is_later = run->scheduled_ms > result->scheduled_ms ||
                          (run->scheduled_ms == result->scheduled_ms && work->trigger == TRIGGER_REPLAY &&
                           (result->flags & ROUND_IS_REPAIR) == 0);
    if (run->status != RUN_SUCCESS || !is_later || is_earlier_trigger || run->trigger == TRIGGER_CALL ||
        execution_has_own_work(run) || run->is_narrowed || values_key(run->params) != work->values)
        return false;
    return work_end_of(&(struct step_end){.status = RUN_SUCCESS, .reason = ended_reason(run)}, true) == WORK_DONE;
}

/* Under `placement: all` one run is only a part of the work. A round whose runs have all succeeded may have no rows. */
static enum status has_whole_work(struct apply *a, const struct work *work, const struct id *id,
                                  const struct execution_row *run, bool *ret)
{
    const struct id round = id_is_zero(&run->round) ? *id : run->round;
    struct step step;
    bool is_called = false;
    enum status status = is_of_call(a, &run->round, &is_called);
    *ret = !status && !is_called;
    if (!*ret || !work->is_on_all_nodes || (status = load_step(a, &round, work->serial, &step)))
        return or_absent(status);
    *ret = step_status(&step.row) == RUN_SUCCESS;
    return STATUS_OK;
}

/* A node that was down had no run in the later round, so each of the `lacking` nodes needs a success of its own. */
static bool covers_last_node(const struct execution_row *run, char lacking[NODE_LIST_SIZE])
{
    if (lacking[0] == '\0')
        return true;

    const struct bytes place = ended_place(run);
    char node[NODE_TEXT_SIZE] = "";
    if (place.size > 0)
        (void)snprintf(node, sizeof node, "%.*s", (int)place.size, (const char *)place.data);
    node_list_remove(lacking, node);
    return lacking[0] == '\0';
}

enum status work_is_covered(struct apply *a, const struct work *work, const struct job_marks *marks,
                            const struct job_result *result, bool *ret)
{
    struct id at = marks->newest;
    enum status status = STATUS_OK;
    *ret = false;
    if (marks->last_run_ms > a->wall_ms) /* a clock was ahead */
        return STATUS_OK;

    char lacking[NODE_LIST_SIZE] = "";
    if (work->is_on_all_nodes && has_rule(a, RULE_ONLY_WORK_CLOSES))
        (void)snprintf(lacking, sizeof lacking, "%s", result->nodes);
    for (uint32_t i = 0; i < RUNS_READ_MAX && !status && !*ret && id_time_ms(&at) >= result->scheduled_ms; i++) {
        const struct id id = at;
        struct execution_row run;
        bool has_ended = false;
        status = read_and_go_back(a, &at, &run, &has_ended);
        if (status || !has_ended || !covers(work, result, &id, &run))
            continue;
        const bool is_idle = ended_reason(&run) == REASON_SKIPS_REST && has_rule(a, RULE_ONLY_WORK_CLOSES);
        if (!is_idle && covers_last_node(&run, lacking))
            status = has_whole_work(a, work, &id, &run, ret);
    }
    return or_absent(status);
}

static enum status note_open_round(struct apply *a, const struct work *work, const struct job_result *result,
                                   const struct id *id, struct late_nodes *found)
{
    struct open_run run;
    TRY(load_open(a, id, &run));
    const bool has_same_work =
        run.trigger != TRIGGER_CALL && !run_has_own_work(&run) && values_key(run.extras.params) == work->values;
    if (has_same_work && run.pinned && run.scheduled_ms > result->scheduled_ms)
        found->open_round = *run_round(&run);
    return STATUS_OK;
}

enum status work_find_late_nodes(struct apply *a, const struct work *work, const struct job_marks *marks,
                                 const struct job_result *result, struct late_nodes *ret)
{
    *ret = (struct late_nodes){.lacking = ""};
    node_list_add_all(ret->lacking, result->nodes);

    struct id at = marks->newest;
    for (uint32_t i = 0; i < RUNS_READ_MAX && id_time_ms(&at) >= result->scheduled_ms; i++) {
        const struct id id = at;
        struct execution_row run;
        bool has_ended = false;
        const enum status status = read_and_go_back(a, &at, &run, &has_ended);
        if (status)
            return or_absent(status);

        if (!has_ended)
            TRY(note_open_round(a, work, result, &id, ret));
        else if (covers(work, result, &id, &run) && ended_reason(&run) != REASON_SKIPS_REST)
            (void)covers_last_node(&run, ret->lacking);
    }
    return STATUS_OK;
}

/* Nothing replaces these, so they say nothing about the runs around them. */
static bool is_beside_the_row(const struct execution_row *run)
{
    return run->trigger == TRIGGER_CALL || (run->trigger == TRIGGER_REPLAY && run->status != RUN_SUCCESS);
}

/* Under `placement: all` a due time has several runs, and counts if one of them was replaced. */
enum status work_count_replaced(struct apply *a, const struct work *work, const struct id *execution, uint32_t max,
                                uint32_t *ret)
{
    struct id at = *execution;
    enum status status = STATUS_OK;
    int64_t due_ms = INT64_MIN;
    bool is_counted = true;
    *ret = 0;
    for (uint32_t i = 0; i < RUNS_READ_MAX && *ret < max; i++) {
        struct execution_row run;
        bool has_ended = false;
        status = read_and_go_back(a, &at, &run, &has_ended);
        if (status)
            break;
        if (!has_ended || run.status == RUN_SKIPPED || is_beside_the_row(&run) ||
            values_key(run.params) != work->values)
            continue;
        if (run.scheduled_ms != due_ms && !is_counted)
            break;
        is_counted &= run.scheduled_ms == due_ms;
        due_ms = run.scheduled_ms;
        if (!is_counted && ended_reason(&run) == REASON_REPLACED) {
            is_counted = true;
            ++*ret;
        }
    }
    return or_absent(status);
}

enum status work_was_slow(struct apply *a, const struct id *execution, uint32_t count, int64_t limit_ms, bool *ret)
{
    struct id at = *execution;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < RUNS_READ_MAX && count > 0; i++) {
        struct execution_row run;
        bool has_ended = false;
        if ((status = read_and_go_back(a, &at, &run, &has_ended)))
            break;
        if (!has_ended || run.status != RUN_SUCCESS)
            continue;
        if (ended_duration_ms(&run) <= limit_ms)
            break;
        count--;
    }
    *ret = count == 0;
    return or_absent(status);
}
