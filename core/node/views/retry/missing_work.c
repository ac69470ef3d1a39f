#include "node/views/retry/missing_work.h"

#include <stdio.h>
#include <string.h>

#include "model/scope.h"
#include "node/views/retry/advice.h"
#include "state/deadlines/outlook.h"
#include "state/rounds/read.h"
#include "state/rounds/resume.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/sets/items.h"
#include "state/tables.h"

enum { JOBS_READ_MAX = 100 };

/* The functions below return NOT_FOUND if they have no such command. */
struct advising {
    const struct health_reader *reader;
    struct state_view *view;
    const struct problem *problem;
    char *command; /* PROBLEM_REMEDY_SIZE */
    struct error *err;
};

static enum status read_visible_job(const struct advising *a, uint64_t serial, struct job_spec *ret)
{
    if (serial == 0 || !scope_has_job(a->view, serial, a->reader->scope))
        return STATUS_NOT_FOUND;
    return state_get_spec(a->view, serial, ret, a->err);
}

static bool starts_elsewhere(const struct job_spec *spec)
{
    return spec->rules.ping_grace_ms > 0 || spec->rules.watched;
}

/* --- a trigger --- */

static bool lacks_default(const struct job_rules *rules, struct bytes names)
{
    struct value ignored;
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name)) {
        const bool has_value = values_find(rules->params, name, &ignored) || texts_have(rules->set_names, name);
        if (!has_value && !texts_have(rules->optional_uses, name))
            return true;
    }
    return false;
}

/* Whether a run needs values or items that only a round gives it. */
static bool needs_parent(const struct job_rules *rules)
{
    const bool needs_items = rules->list_output.size > 0 || rules->gathers;
    return rules->depends_count > 0 && (needs_items || lacks_default(rules, rules->value_uses));
}

/* Triggers the job, or the nearest one above it that can run alone. One parent cannot start a join. */
static enum status advise_trigger(const struct advising *a, uint64_t serial)
{
    struct job_spec spec;
    TRY(read_visible_job(a, serial, &spec));
    for (int i = 0; i < JOBS_READ_MAX && needs_parent(&spec.rules); i++) {
        if (spec.rules.depends_count > 1)
            return STATUS_NOT_FOUND;

        uint64_t parent = 0;
        TRY(outlook_next_link(a->view, &parents_table, spec.serial, &parent, a->err));
        TRY(read_visible_job(a, parent, &spec));
    }
    if (starts_elsewhere(&spec) || needs_parent(&spec.rules) || lacks_default(&spec.rules, spec.rules.param_names))
        return STATUS_NOT_FOUND;

    (void)snprintf(a->command, PROBLEM_REMEDY_SIZE, "chronosctl job trigger %s", spec.name);
    return STATUS_OK;
}

/* --- the retry of the work that a deadline lacks --- */

struct work_search {
    const struct problem *deadline;
    struct problem found;
    bool is_found;
};

/* The retry of an earlier due time does not do the work of a later one. */
static bool find_work(void *arg, const struct problem *problem)
{
    struct work_search *search = arg;
    const struct problem *deadline = search->deadline;
    const bool is_of_calls = (deadline->key.variant & DEADLINE_PROBLEM_OF_CALLS) != 0;
    const bool has_values = problem->key.values == deadline->key.values;
    const bool has_time = problem->key.kind <= PROBLEM_TIMES && problem->last_ms >= deadline->last_ms;
    search->is_found = (has_time && has_values) || (is_of_calls && problem->key.kind == PROBLEM_CALLS);
    if (search->is_found)
        search->found = *problem;
    return !search->is_found;
}

static enum status advise_retry(const struct advising *a, uint64_t serial)
{
    struct job_spec spec;
    TRY(read_visible_job(a, serial, &spec));
    if (starts_elsewhere(&spec))
        return STATUS_NOT_FOUND;

    struct work_search search = {.deadline = a->problem};
    TRY(state_walk_problems(a->view, serial, find_work, &search, a->err));
    if (!search.is_found)
        return STATUS_NOT_FOUND;

    struct retry_advice advice;
    TRY(retry_advise(a->reader, a->view, &search.found, &advice, a->err));
    memcpy(a->command, advice.command, sizeof advice.command);
    return STATUS_OK;
}

/* Stops at the first problem that has the time of the deadline, whatever its item is. */
static bool find_work_of_any_item(void *arg, const struct problem *problem)
{
    struct work_search *search = arg;
    search->is_found = problem->key.kind <= PROBLEM_TIMES && problem->last_ms >= search->deadline->last_ms;
    if (search->is_found)
        search->found = *problem;
    return !search->is_found;
}

/* Several steps or items have problems of their own, and one command must repeat them all. */
static enum status advise_round_retry(const struct advising *a, uint64_t culprit)
{
    const struct id *id = &a->problem->first_round;
    struct round_row round;
    struct step_row step;
    TRY(state_get_round(a->view, id, &round, a->err));
    TRY(state_get_step(a->view, id, culprit, &step, a->err));
    const bool has_items = step_has_items(&step) && step.end.cause != REASON_PAUSED;
    const bool has_several = has_items || round.counts[RUN_FAILED] + round.counts[RUN_TIMEOUT] > 1;
    if (!has_several || !scope_has_job(a->view, (uint64_t)round.first, a->reader->scope))
        return STATUS_NOT_FOUND;

    /* Without its flag, the command is refused if only lost work is left. */
    struct work_search search = {.deadline = a->problem};
    TRY(state_walk_problems(a->view, culprit, find_work_of_any_item, &search, a->err));
    const struct problem_part *failed = &search.found.failed;
    const bool has_lost = search.is_found && work_may_be_done(failed->status, failed->reason);

    char text[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, id, text);
    (void)snprintf(a->command, PROBLEM_REMEDY_SIZE, "chronosctl round retry %s%s", text,
                   has_lost ? " --include-lost" : "");
    return STATUS_OK;
}

/* --- a deadline --- */

/* A step waits for a pause that began during its round. */
static enum status advise_resume(const struct advising *a)
{
    struct rows rows = rows_of(a->view, KEY(&steps_table, &a->problem->first_round), a->err);
    struct step_row step;
    uint64_t paused = 0;
    for (int i = 0; i < JOBS_READ_MAX && paused == 0 && rows_next(&rows, &step); i++) {
        struct open_run run;
        const bool is_open = step.open > 0 && state_get_open(a->view, &step.newest_run, &run, a->err) == STATUS_OK;
        if (is_open && run.phase == PHASE_WAITING && run.reason == REASON_PAUSED)
            paused = run.serial;
    }
    TRY(rows_end(&rows, STATUS_OK));

    struct job_spec spec;
    TRY(read_visible_job(a, paused, &spec));
    (void)snprintf(a->command, PROBLEM_REMEDY_SIZE, "chronosctl job resume %s", spec.name);
    return STATUS_OK;
}

/* Finds the topmost job that lacks the work. A paused step names itself, even if its parent was paused, too. */
static enum status find_culprit(const struct advising *a, const struct outlook *outlook, uint64_t *ret)
{
    *ret = outlook->end.reason == REASON_PARENT ? (uint64_t)outlook->end.culprit : outlook->culprit;
    for (int i = 0; i < JOBS_READ_MAX; i++) {
        uint64_t parent = 0;
        struct step_row step;
        TRY(outlook_next_link(a->view, &parents_table, *ret, &parent, a->err));
        TRY(state_get_step(a->view, &a->problem->first_round, parent, &step, a->err));
        if (step.end.cause != REASON_PAUSED)
            break;
        *ret = parent;
    }
    return STATUS_OK;
}

static enum status advise_for_deadline(const struct advising *a)
{
    const struct deadline_key key = {a->problem->first_round, a->problem->key.serial};
    struct outlook_reader reader = {.view = a->view, .err = a->err, .now_ms = a->reader->now_ms};
    struct outlook outlook;
    TRY(outlook_of_steps(&reader, &key, true, &outlook));
    if (outlook.kind != OUTLOOK_BROKEN)
        return or_absent(advise_resume(a));

    uint64_t culprit = 0;
    TRY(or_absent(find_culprit(a, &outlook, &culprit)));
    enum status status = advise_round_retry(a, culprit);
    if (status == STATUS_NOT_FOUND)
        status = advise_retry(a, culprit);
    if (status != STATUS_NOT_FOUND)
        return status;

    /* A trigger has a time of its own. */
    struct job_spec spec;
    TRY(state_get_spec(a->view, key.serial, &spec, a->err));
    return spec.rules.every_run_counts ? STATUS_NOT_FOUND : advise_trigger(a, culprit);
}

enum status missing_work_advise(const struct health_reader *reader, struct state_view *view,
                                const struct problem *problem, char ret[PROBLEM_REMEDY_SIZE], struct error *err)
{
    ret[0] = '\0';
    const struct advising a = {.reader = reader, .view = view, .problem = problem, .command = ret, .err = err};
    const bool is_deadline = problem->key.kind == PROBLEM_DEADLINE;
    const enum status status = is_deadline ? advise_for_deadline(&a) : advise_trigger(&a, problem->key.serial);
    if (status != STATUS_NOT_FOUND)
        return status;

    char id[ID_TEXT_SIZE];
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    (void)snprintf(ret, PROBLEM_REMEDY_SIZE, "chronosctl problem dismiss --comment reviewed %s", id);
    return STATUS_OK;
}
