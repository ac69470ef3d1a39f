/* A fact that the state does not have stays unset. In doubt, the last success is the earlier one: a script that
 * exports all changes since that time then repeats work, and omits none. */
#include "node/runner/facts.h"

#include <stdio.h>
#include <string.h>

#include "exec/attempt/run_variables.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/plugin/descriptions.h"
#include "lib/plugin/program.h"
#include "node/runner/dates/period.h"
#include "node/runner/runner_internal.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/rounds/read.h"
#include "state/rounds/zone.h"
#include "state/rows/default_zones.h"
#include "state/scheduler/scheduler.h"
#include "state/sets/items.h"

enum { HISTORY_READ_MAX = 512 }; /* runs that one search for the last success reads */

struct collector {
    struct state_view view;
    const struct open_run *run;
    struct run_facts *facts;
    struct error *err;
};

/* --- the time zone --- */

static enum status inherit_timezone(struct collector *c, const struct runner *runner)
{
    struct job_spec spec;
    TRY(state_get_spec(&c->view, c->run->serial, &spec, c->err));

    uint32_t level = 0;
    bool uses_round_zone = false;
    TRY(state_get_feature_level(&c->view, &level, c->err));
    TRY(state_uses_round_zone(&c->view, &spec, &uses_round_zone, c->err));

    /* During a rolling upgrade, the cluster has not noted its default zone yet. */
    if (level < LEVEL_DEFAULT_ZONES && runner->config.default_timezone != NULL)
        uses_round_zone = strcmp(spec.timezone, *runner->config.default_timezone) == 0;
    if (!uses_round_zone)
        return STATUS_OK;
    return state_find_round_zone(&c->view, &spec, run_round(c->run), c->facts->timezone, c->err);
}

static void set_utc_offset(const struct runner *runner, int64_t due_ms, struct run_facts *facts)
{
    if (strcmp(facts->timezone, "UTC") == 0)
        return;

    const struct zone *zone = NULL;
    struct error ignored; /* the scheduler reports zones that this node lacks */
    enum status status = STATUS_NOT_FOUND;
    if (runner->config.scheduler != NULL)
        status = scheduler_zone(runner->config.scheduler, facts->timezone, &zone, &ignored);

    if (status == STATUS_OK)
        facts->utc_offset_s = zone_offset(zone, due_ms / 1000);
    else
        facts->timezone[0] = '\0';
}

/* --- the last success --- */

static bool is_earlier_success(const struct execution_row *ended, int64_t due_ms, uint64_t values)
{
    const bool did_all_work = ended->status == RUN_SUCCESS && !ended->is_narrowed && !execution_has_own_work(ended);
    if (!did_all_work || ended->scheduled_ms >= due_ms)
        return false;
    return values_key(ended->params) == values;
}

/* Moves *at to the run before it. NOT_FOUND: retention has deleted the run. */
static enum status step_back(struct collector *c, uint64_t values, struct id *at)
{
    struct execution_row ended;
    const enum status status = state_get_execution(&c->view, at, &ended, c->err);
    if (status == STATUS_NOT_FOUND) {
        struct open_run open;
        TRY(state_get_open(&c->view, at, &open, c->err));
        *at = open.previous;
        return STATUS_OK;
    }
    TRY(status);

    if (is_earlier_success(&ended, c->run->scheduled_ms, values))
        c->facts->last_success_ms = ended.scheduled_ms;
    *at = ended.previous;
    return STATUS_OK;
}

static enum status search_history(struct collector *c)
{
    /* The caller's row may lack the parameters that it shares with other runs. */
    struct open_run run;
    TRY(state_get_open(&c->view, &c->run->execution, &run, c->err));
    const uint64_t values = values_key(run.extras.params);

    struct id at = run.previous;
    for (int i = 0; i < HISTORY_READ_MAX && c->facts->last_success_ms == 0; i++)
        TRY(step_back(c, values, &at));
    return STATUS_OK;
}

static enum status find_last_success(struct collector *c, const struct job *job)
{
    const struct open_run *run = c->run;
    struct job_marks marks;
    TRY(state_get_marks(&c->view, run->serial, &marks, c->err));
    c->facts->has_left_sandbox = (marks.flags & MARKS_LEFT_SANDBOX) != 0; /* here, to save a read for each run */

    if (!id_is_zero(&run->extras.call_id))
        return STATUS_OK; /* Calls are independent of each other. */
    if (marks.success_ms == 0)
        return STATUS_OK;

    /* The marks have only the newest success, with any parameters. */
    const int64_t newest_ms = marks_success_due_ms(&marks);
    const bool has_params = job->params != NULL || run->extras.params.size > 0 || run->extras.shared.number != 0;
    const bool is_earlier = newest_ms < run->scheduled_ms || id_is_zero(&run->execution);
    const bool marks_suffice = newest_ms != 0 && is_earlier && !has_params;
    if (!marks_suffice)
        return search_history(c);

    c->facts->last_success_ms = newest_ms;
    return STATUS_OK;
}

/* --- the failed step --- */

static bool has_failed_step(const struct collector *c)
{
    return c->facts->failed_step[0] != '\0';
}

/* Returns whether the walk continues. */
static bool take_exit_code(void *arg, const struct host_run *run)
{
    struct run_facts *facts = arg;
    if (run_status_is_failure(run->outcome) && !run->is_packed)
        facts->failed_exit_code = run->exit_code;
    return facts->failed_exit_code < 0;
}

static enum status note_if_failed(struct collector *c, const struct id *execution)
{
    static const char *const needed[] = {"job_name", "exit_code", "hosts", NULL};

    struct execution_row ended;
    TRY(state_get_execution(&c->view, execution, &ended, c->err));
    if (!run_status_is_failure(ended.status))
        return STATUS_OK;

    auto_json cJSON *json = NULL;
    TRY(document_parse_members(ended.json, needed, &json, c->err));
    (void)snprintf(c->facts->failed_step, sizeof c->facts->failed_step, "%s", json_get_text(json, "job_name"));
    c->facts->failed_exit_code = (int32_t)json_get_int(json, "exit_code", -1);

    /* A run on all hosts has no exit code of its own. */
    if (json_get(json, "hosts") != NULL)
        return state_walk_host_runs(&c->view, execution, 0, take_exit_code, c->facts, c->err);
    return STATUS_OK;
}

/* A summary has no run of its own, so the first item in which its job has failed stands for it. */
static enum status note_failed_item(struct collector *c, const struct id *round, uint64_t serial, int64_t fan_out)
{
    struct rows rows = rows_of(&c->view, KEY(&items_table, round, fan_out), c->err);
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && !has_failed_step(c) && rows_next_borrowed(&rows, &item)) {
        struct step_row step;
        if (item.status != RUN_FAILED)
            continue;
        status = state_get_step(&c->view, &item.round, serial, &step, c->err);
        if (!status)
            status = note_if_failed(c, &step.execution);
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

/* A cleanup also runs if its parent was skipped because of a failure further up. */
static enum status note_cause_of(struct collector *c, uint64_t parent)
{
    const struct id *round = run_round(c->run);
    struct step_row step;
    TRY(state_get_step(&c->view, round, parent, &step, c->err));
    const bool was_blocked = step.end.status == RUN_SKIPPED || summary_is_blocked(&step.end);
    const uint64_t cause = was_blocked && step.end.culprit != 0 ? (uint64_t)step.end.culprit : parent;
    TRY(state_get_step(&c->view, round, cause, &step, c->err));

    if (!run_status_is_failure((enum run_status)step.end.status))
        return STATUS_OK;
    return step_has_items(&step) ? note_failed_item(c, round, cause, step.fan_out) : note_if_failed(c, &step.execution);
}

static enum status find_failed_step(struct collector *c)
{
    /* The runs that have started this run come first. Those of a join may belong to other rounds. */
    const struct bytes parents = c->run->extras.parents;
    for (size_t at = 0; at + sizeof(struct id) <= parents.size; at += sizeof(struct id)) {
        struct id parent;
        memcpy(parent.bytes, (const char *)parents.data + at, sizeof(struct id));
        TRY(or_absent(note_if_failed(c, &parent)));
        if (has_failed_step(c))
            return STATUS_OK;
    }

    enum status status = STATUS_OK;
    struct rows rows = rows_of(&c->view, KEY(&parents_table, c->run->serial), c->err);
    while (rows_next_key(&rows)) {
        status = or_absent(note_cause_of(c, key_number(&rows.key, 1)));
        if (status != STATUS_OK || has_failed_step(c))
            break;
    }
    return rows_end(&rows, status);
}

/* --- all facts --- */

static enum status read_facts(struct collector *c, const struct runner *runner, const struct job *job)
{
    TRY(or_absent(find_last_success(c, job)));
    if (job->is_step)
        TRY(or_absent(inherit_timezone(c, runner)));

    const bool begins_round = id_compare(run_round(c->run), &c->run->execution) == 0;
    if (begins_round && c->run->extras.parents.size == 0)
        return STATUS_OK;

    return find_failed_step(c);
}

/* The description of another node's executor does not say whether it is a program, and a host may need the facts. */
static bool may_take_facts(const struct runner *runner, const char *executor)
{
    if (executor_takes_run_variables(executor))
        return true;
    if (runner->config.registry == NULL)
        return false;

    const struct plugin_component *component = plugin_find(runner->config.registry, CHRONOS_KIND_EXECUTOR, executor);
    return component != NULL && (program_of(component) != NULL || plugin_is_only_described(component));
}

enum status facts_collect(struct runner *runner, const struct job *job, const struct open_run *run,
                          struct run_facts *facts, struct error *err)
{
    const bool runs_command = may_take_facts(runner, job->executor);
    TRY(period_collect(runner, job, run, runs_command, &facts->period, err));
    if (!runs_command || run->trigger == TRIGGER_NOTIFICATION)
        return STATUS_OK;
    memcpy(facts->timezone, job->timezone, sizeof facts->timezone);

    struct collector c = {.run = run, .facts = facts, .err = err};
    TRY(state_view_begin_without_position(cluster_state(runner->cluster), &c.view, err));
    const enum status status = read_facts(&c, runner, job);
    state_view_end(&c.view);
    TRY(status);

    set_utc_offset(runner, run->scheduled_ms, facts);
    return STATUS_OK;
}
