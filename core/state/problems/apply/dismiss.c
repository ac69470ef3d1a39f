/* DISMISS: unfinished work leaves the list. A condition stays, without troubles, until it has ended. */
#include <stdio.h>

#include "state/calls/apply_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/identity.h"
#include "state/problems/system.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"
#include "state/runs/apply/runs_internal.h"

static enum status unblock_job(struct apply *a, uint64_t serial, const struct problem *cause)
{
    struct problem problem = {.key = {.serial = serial, .values = cause->key.values}};
    struct job_problems p;
    enum status status = job_problems_open(a, serial, &p);
    for (bool is_first = true; !status && !(status = problem_next(&p, true, &is_first, &problem));) {
        if ((uint64_t)problem.blocked.culprit != cause->key.serial)
            continue;
        if (cause->is_inherited || (cause->key.kind == PROBLEM_WORK && problem.key.kind == PROBLEM_WORK))
            status = problem_unblock(&p, &problem, 0, INT64_MAX);
        else /* its other times have another cause */
            status = problem_unblock(&p, &problem, cause->since_ms, cause->last_ms);
    }
    return job_problems_close(&p, or_absent(status));
}

/* Jobs that level 3 has blocked are in no index until they have rows. */
static enum status inherit_blocked(struct apply *a, uint64_t culprit)
{
    struct rows rows = apply_rows(a, KEY(&health_table));
    struct health_row health;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &health)) {
        struct job_problems p;
        if ((uint64_t)health.blocked.culprit == culprit)
            status = job_problems_close(&p, job_problems_open(a, key_number(&rows.key, 0), &p));
    }
    return rows_end(&rows, status);
}

enum status problem_unblock_below(struct apply *a, const struct problem *cause)
{
    enum status status = cause->is_inherited ? inherit_blocked(a, cause->key.serial) : STATUS_OK;
    struct rows rows = apply_rows(a, KEY(&blocked_jobs_table, cause->key.serial, cause->key.values));
    while (!status && rows_next_key(&rows))
        status = unblock_job(a, key_number(&rows.key, 2), cause);
    return rows_end(&rows, status);
}

static enum status dismiss_in(struct job_problems *p, struct problem *problem)
{
    const struct problem_key *key = &problem->key;
    if (key->kind == PROBLEM_SYSTEM)
        return system_problem_dismiss(p, problem);
    if (problem_is_difference(key->kind)) /* the lists of its hosts remember it */
        return problem_close(p, problem);
    if (key->kind == PROBLEM_HOOK) { /* the next refused event is a new problem */
        p->recovery.problem = problem->id;
        return problem_delete(p, key);
    }
    if (!problem_is_work(key->kind)) {
        p->recovery.problem = problem->id;
        problem->is_dismissed = 1;
        problem->troubles = 0;
        return problem_save(p, problem);
    }
    const bool has_hosts = key->kind == PROBLEM_WORK && key->variant == 0;
    /* A host may have failed in a later run that is still open. Nobody has seen that yet. */
    const int64_t until_ms = problem->is_inherited ? INT64_MAX : problem->last_ms;
    const enum status status = has_hosts ? owing_hosts_release(p->a, p->serial, key->values, until_ms) : STATUS_OK;
    return status ? status : problem_close(p, problem);
}

/* NOT_FOUND: the problem lacks the time. Otherwise *cause stands for that time alone. */
static enum status narrow_to_time(struct apply *a, int64_t due_ms, struct problem *cause)
{
    if (cause->key.kind != PROBLEM_TIMES)
        return STATUS_NOT_FOUND;

    struct problem_time time;
    struct row_key key;
    cause->since_ms = cause->last_ms = due_ms;
    return state_find_problem_time(&a->view, &(struct work_key){cause->key.serial, cause->key.values, due_ms}, &key,
                                   &time, a->err);
}

static enum status dismiss_time(struct job_problems *p, struct problem_key key, int64_t due_ms)
{
    struct problem problem;
    TRY(problem_load(p, &key, &problem));
    TRY(times_remove(p, &problem, due_ms));
    return problem_settle_times(p, &problem, NULL);
}

/* `due_ms` 0: the whole problem. */
static enum status dismiss(struct apply *a, const struct id *id, int64_t due_ms, const char *why)
{
    const uint64_t serial = problem_id_serial(id);
    struct job_problems p;
    struct problem problem;
    enum status status = state_find_problem(&a->view, id, &problem, a->err);
    if (!status && due_ms != 0)
        status = narrow_to_time(a, due_ms, &problem);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (problem.key.kind <= PROBLEM_TIMES && serial != 0) /* first, or these jobs would be stranded */
        status = problem_unblock_below(a, &problem);
    if (status)
        return status;
    status = job_problems_open(a, serial, &p);
    p.recovery.error = texts_one(why);
    p.recovery.closes = problem.troubles;
    if (!status)
        status = due_ms != 0 ? dismiss_time(&p, problem.key, due_ms) : dismiss_in(&p, &problem);
    status = job_problems_close(&p, status);
    if (status)
        return status;
    if (problem.key.kind == PROBLEM_BACKFILL)
        return forget_backfill(a, serial, &problem.backfill);
    if (problem.key.kind == PROBLEM_HOSTS_LOST) {
        TRY(survey_by(a, a->now_ms));
        return a->dismissal != NULL ? survey_hosts(a) : STATUS_OK; /* a later survey would not know the comment */
    }
    if (!problem_is_work(problem.key.kind) || serial == 0)
        return STATUS_OK;
    if (problem.key.kind == PROBLEM_CALLS)
        return calls_dismiss(a, serial);
    return forget_failures(a, serial, NULL);
}

/* Dismisses what the problem has of the step: its due time, or the whole problem unless a newer round lacks work. */
static enum status dismiss_for_step(struct apply *a, const struct step *step, struct problem *problem, const char *why)
{
    const struct id newest = problem_newest_round(problem);
    if (problem->key.kind == PROBLEM_WORK && id_compare(&newest, &step->round) == 0)
        return dismiss(a, &problem->id, 0, why);

    const enum status status = narrow_to_time(a, step->row.run_ms, problem);
    return status ? or_absent(status) : dismiss(a, &problem->id, step->row.run_ms, why);
}

enum status problems_dismiss_step(struct apply *a, const struct step *step, const char *why)
{
    struct values_row params;
    TRY(apply_get_or_zeros(a, KEY(&round_params_table, &step->round, step->serial), &params));

    struct rows rows = apply_rows(a, KEY(&problems_table, step->serial, step_work_values(&step->row, params.list)));
    struct problem problem;
    enum status status = STATUS_OK;
    a->dismissal = why;
    while (!status && rows_next(&rows, &problem))
        status = dismiss_for_step(a, step, &problem, why);
    a->dismissal = NULL;
    return rows_end(&rows, status);
}

/* Users see the failing jobs of one watched command as one problem. */
static enum status dismiss_with_group(struct apply *a, const struct id *id, int64_t due_ms, const char *why)
{
    struct problem problem;
    enum status status = state_find_problem(&a->view, id, &problem, a->err);
    if (status || problem.line_group == 0 || due_ms != 0)
        return dismiss(a, id, due_ms, why);

    struct rows rows = apply_rows(a, KEY(&line_groups_table, problem.line_group));
    while (!status && rows_next_key(&rows)) {
        status = apply_need(a, KEY(&problems_table, key_number(&rows.key, 2), 0, PROBLEM_WORK, 0), &problem);
        if (!status)
            status = dismiss(a, &problem.id, 0, why);
    }
    return rows_end(&rows, status);
}

/* The run counts as past warn_after from now on, so its end also ends the condition. */
static enum status dismiss_slow_run(struct apply *a, const struct id *execution)
{
    struct open_run run;
    struct job_problems p;
    struct problem problem;
    enum status status = load_open(a, execution, &run);
    if (!status)
        status = run.extras.is_warned ? STATUS_NOT_FOUND : apply_find(a, KEY(&sched_table, run.serial));
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    run.extras.is_warned = WARNED_AS_SLOW;
    status = save_open(a, &run);
    if (!status)
        status = job_problems_open(a, run.serial, &p);
    if (!status)
        status = problem_load(&p, &(struct problem_key){.serial = run.serial, .kind = PROBLEM_SLOW}, &problem);
    if (status)
        return status;
    problem.count = ++problem.failed.count;
    return job_problems_close(&p, dismiss_in(&p, &problem));
}

enum status apply_dismiss(struct apply *a)
{
    char comment[PROBLEM_COMMENT_MAX + 1];
    const struct id problem = take_id(&a->body), slow_run = take_id(&a->body);
    take_string(&a->body, comment, sizeof comment);
    const bool has_time = has_rule(a, RULE_WORK_IDENTITY) && a->body.at < a->body.end;
    const int64_t due_ms = has_time ? take_i64(&a->body) : 0;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = problem;

    char why[PRINCIPAL_TEXT_SIZE + PROBLEM_COMMENT_MAX + 32];
    (void)snprintf(why, sizeof why, "%s has dismissed the problem: %s",
                   a->origin.principal[0] != '\0' ? a->origin.principal : "a user", comment);
    why[utf8_cut(why, strlen(why), RUN_ERROR_MAX - 4)] = '\0';

    a->dismissal = has_rule(a, RULE_ON_CALL) ? why : NULL;
    const enum status status =
        id_is_zero(&slow_run) ? dismiss_with_group(a, &problem, due_ms, why) : dismiss_slow_run(a, &slow_run);
    a->dismissal = NULL;
    return status;
}
