/* Writes problems with their indexes, and the summary of a job's problems in its row of `health`. */
#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/failures.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/apply/tally.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/sets/items.h"
#include "state/trials/names.h"

#define PROBLEM_KEY(key) KEY(&problems_table, (key)->serial, (key)->values, (key)->kind, (key)->variant)

/* --- indexes --- */

static enum status count_in(struct apply *a, const struct row_key *key, int step)
{
    uint32_t count;
    const enum status status = apply_get_or_zeros(a, key, &count);
    if (status)
        return status;
    if (step < 0 && count <= 1)
        return apply_drop(a, key);
    return apply_put_number(a, key, count + (uint32_t)step);
}

enum status problem_count_round(struct apply *a, const struct id *round, int step)
{
    const struct row_key *key = KEY(&problem_rounds_table, round);
    uint32_t before;
    TRY(apply_get_or_zeros(a, key, &before));
    TRY(count_in(a, key, step));
    if (before != (step > 0 ? 0 : 1))
        return STATUS_OK;

    /* An item that problems need counts once for its parent. */
    struct round_row row;
    TRY(or_absent(load_round(a, round, &row)));
    return round_is_item(&row) ? count_in(a, KEY(&problem_rounds_table, &row.parent), step) : STATUS_OK;
}

static enum status index_line(struct job_problems *p, const struct problem *problem, int step)
{
    if (problem_follows_group(problem)) {
        p->line_group = problem->line_group;
        p->speaker = problem->speaker;
    }
    const struct row_key *member = KEY(&line_groups_table, problem->line_group, problem->speaker, problem->key.serial);
    return step > 0 ? apply_put_key(p->a, member) : apply_drop(p->a, member);
}

static enum status index_problem(struct job_problems *p, const struct problem *problem, int step)
{
    struct apply *a = p->a;
    const struct problem_key *key = &problem->key;
    const struct id *const rounds[] = {&problem->first_round, &problem->failed.round, &problem->missed.round,
                                       &problem->blocked.round};
    enum status status = tally_count_problem(a, problem, step);
    for (size_t i = 0; i < COUNT(rounds) && !status; i++)
        if (!id_is_zero(rounds[i]))
            status = problem_count_round(a, rounds[i], step);
    if (!status && problem->blocked.count > 0)
        status = count_in(a, KEY(&blocked_jobs_table, problem->blocked.culprit, key->values, key->serial), step);
    if (!status && problem->line_group != 0)
        status = index_line(p, problem, step);
    if (!status && problem->is_of_takeover) {
        const struct row_key *line = KEY(&failing_lines_table, key->serial);
        p->failing_lines += step;
        status = step > 0 ? apply_put_key(a, line) : apply_drop(a, line);
    }
    if (status || key->kind != PROBLEM_WORK || key->variant != 0 || problem->host_count == 0)
        return status;
    const struct row_key *hosts = KEY(&host_problems_table, key->serial, key->values);
    return step > 0 ? apply_put_key(a, hosts) : apply_drop(a, hosts);
}

/* NOT_FOUND: there is no such row. */
static enum status unindex_stored(struct job_problems *p, const struct problem_key *key)
{
    struct problem stored;
    const enum status status = apply_get(p->a, PROBLEM_KEY(key), &stored);
    return status ? status : index_problem(p, &stored, -1);
}

/* --- problems --- */

enum status problem_load(struct job_problems *p, const struct problem_key *key, struct problem *ret)
{
    const enum status status = apply_get_or_zeros(p->a, PROBLEM_KEY(key), ret);
    ret->key = *key;
    return status;
}

bool problem_is_new(const struct problem *problem)
{
    return id_is_zero(&problem->id);
}

enum status problem_save(struct job_problems *p, struct problem *problem)
{
    struct apply *a = p->a;
    if (problem_is_new(problem) && has_rule(a, RULE_PREFLIGHT)) {
        struct job_spec owner = {.serial = 0};
        TRY(or_absent(load_spec(a, p->serial, &owner)));
        if (job_name_is_trial(owner.name)) /* nobody owes the work of a trial */
            return STATUS_OK;
    }
    if (problem_is_new(problem))
        problem->id = problem_make_id(&problem->key, a->wall_ms, a->result->index);
    enum status status = unindex_stored(p, &problem->key);
    if (status == STATUS_NOT_FOUND)
        p->health.summary.problems++;
    else if (status)
        return status;
    p->is_changed = true;
    status = apply_put(a, PROBLEM_KEY(&problem->key), problem);
    return status ? status : index_problem(p, problem, 1);
}

enum status problem_delete(struct job_problems *p, const struct problem_key *key)
{
    enum status status = unindex_stored(p, key);
    if (status)
        return or_absent(status);
    p->is_changed = true;
    p->health.summary.problems--;
    TRY(failures_delete(p->a, key));
    if (key->kind == PROBLEM_TIMES)
        status = times_delete_all(p->a, key);
    else if (key->kind == PROBLEM_HOOK)
        status = apply_drop(p->a, KEY(&refused_events_table, key->serial));
    else if (problem_is_difference(key->kind))
        status = apply_delete_all(p->a, KEY(&differing_hosts_table, key->serial, key->variant));
    return status ? status : apply_delete(p->a, PROBLEM_KEY(key));
}

enum status problem_close(struct job_problems *p, const struct problem *problem)
{
    if (problem_is_new(problem))
        return STATUS_OK;
    p->recovery.problem = problem->id;
    if (!problem_is_difference(problem->key.kind)) {
        p->has_closed_work = true;
        p->closed_values = problem->key.values;
        p->closed_round = problem_newest_round(problem);
    }
    problem_about(problem, 0, false, p->about);
    return problem_delete(p, &problem->key);
}

struct problem_part *problem_part_of(struct problem *problem, enum job_event event)
{
    if (event == EVENT_MISSED)
        return &problem->missed;
    return event == EVENT_BLOCKED ? &problem->blocked : &problem->failed;
}

enum status problem_settle(struct job_problems *p, struct problem *problem)
{
    static const enum job_event events[] = {EVENT_FAILED, EVENT_MISSED, EVENT_BLOCKED};
    problem->troubles = 0;
    for (size_t i = 0; i < COUNT(events); i++) {
        struct problem_part *part = problem_part_of(problem, events[i]);
        if (part->count > 0)
            problem->troubles |= INT64_C(1) << events[i];
        else
            *part = (struct problem_part){.count = 0};
    }
    if (problem->failed.count == 0)
        problem->line_group = problem->speaker = 0;
    problem->is_stranded &= problem->blocked.count > 0;
    if (problem->is_stranded)
        problem->troubles |= TROUBLE_MISSED;
    return problem->troubles != 0 ? problem_save(p, problem) : problem_close(p, problem);
}

enum status problem_next(struct job_problems *p, bool has_values, bool *is_first, struct problem *problem)
{
    const struct problem_key key = problem->key;
    const struct row_key prefix =
        has_values ? *KEY(&problems_table, p->serial, key.values) : *KEY(&problems_table, p->serial);
    struct rows rows =
        *is_first ? apply_rows(p->a, &prefix) : rows_after(&p->a->view, &prefix, PROBLEM_KEY(&key), p->a->err);
    *is_first = false;
    return rows_first(&rows, problem);
}

/* --- the problems of a job --- */

enum status job_has_problems(struct apply *a, uint64_t serial, bool *ret)
{
    return apply_exists(a, KEY(&health_table, serial), ret);
}

struct inheriting {
    struct job_problems *p;
    enum status status;
};

/* With failed hosts, the rows of the hosts keep the problem open. */
static bool inherit(void *arg, const struct problem *old)
{
    struct inheriting *i = arg;
    struct problem problem = *old;
    struct owing_hosts hosts = {.failed = 0};
    if (problem.key.kind == PROBLEM_WORK)
        i->status = owing_hosts_sum(i->p->a, problem.key.serial, 0, &hosts);
    problem.host_count = hosts.count;
    memcpy(problem.hosts, hosts.names, sizeof problem.hosts);
    if (problem.host_count > 0)
        problem.whole_ms = 0;
    if (!i->status)
        i->status = problem_save(i->p, &problem);
    return !i->status;
}

enum status job_problems_open(struct apply *a, uint64_t serial, struct job_problems *ret)
{
    *ret = (struct job_problems){.a = a, .serial = serial};
    enum status status = serial != 0 ? load_health(a, serial, &ret->health) : STATUS_OK;
    ret->told = ret->announced = ret->health.troubles & ~health_untold(&ret->health);
    if (status || serial == 0 || ret->health.summary.problems > 0)
        return status;
    struct inheriting inheriting = {.p = ret};
    status = state_walk_problems(&a->view, serial, inherit, &inheriting, a->err);
    return status ? status : inheriting.status;
}

/* *ret_lacks_work: a problem is about unfinished work. */
static enum status summarize(struct job_problems *p, struct health_row *ret, bool *ret_lacks_work)
{
    struct tallied tallied;
    TRY(tally_sum_up(p->a, p->serial, &tallied));

    struct rows rows = apply_rows(p->a, KEY(&problems_table, p->serial));
    struct problem problem;
    int64_t told = tallied.told, with_values = 0;
    *ret = (struct health_row){.summary = p->health.summary};
    ret->summary.problems = ret->summary.open = tallied.count;
    *ret_lacks_work = tallied.count > 0;
    while (rows_next(&rows, &problem) && (problem.key.values == 0 || tallied.count == 0)) {
        ret->summary.problems++;
        with_values += problem.key.values != 0;
        *ret_lacks_work |= problem_is_work(problem.key.kind);
        const bool is_stopped_by_failure =
            problem.failed.reason == REASON_FAILURES && (ret->troubles & TROUBLE_FAILED) != 0;
        if (!problem_holds_group(&problem))
            ret->summary.open += !problem.is_dismissed && !problem_is_echo(&problem) && !is_stopped_by_failure;
        ret->troubles |= problem.troubles;
        told |= problem_is_echo(&problem) ? 0 : problem.troubles & ~problem_untold(&problem);
        if (problem.key.kind == PROBLEM_HELD)
            memcpy(ret->held.why, problem.failed.error, sizeof ret->held.why);
    }
    TRY(rows_end(&rows, STATUS_OK));

    ret->troubles |= tallied.troubles;
    ret->summary.untold = ret->troubles & ~told;
    if ((ret->troubles & (TROUBLE_FAILED | TROUBLE_MISSED)) == 0 && p->serial != HOSTS_SERIAL)
        ret->summary.has_succeeded = ret->summary.grown_ms = ret->summary.owes_reminder = 0;
    return tally_begin_if_many(p->a, p->serial, with_values);
}

/* Sets the troubles whose end the event `recovered` reports now. A step has not succeeded again while it lacks other
 * work, even if no notifier reports that, as of an item that an earlier step blocks. So `health` keeps them until then.
 * The leader finds the other ends of alerts by comparing (state/scheduler/alerts.c). */
static enum status find_ended_troubles(struct job_problems *p, struct health_row *health, bool lacks_work, int64_t *ret)
{
    const bool is_dismissal = p->a->dismissal != NULL; /* also for the jobs that the problem has blocked */
    const int64_t with_event = is_dismissal ? ~INT64_C(0) : p->recovery.closes | TROUBLE_FAILED | TROUBLE_MISSED;
    *ret = ((p->announced & with_event) | health->summary.held_recovery) & ~health->troubles;
    health->summary.held_recovery = 0;

    const int64_t of_work = *ret & (TROUBLE_FAILED | TROUBLE_MISSED);
    if (of_work == 0 || !lacks_work || is_dismissal || !has_rule(p->a, RULE_TRUE_COUNTS))
        return STATUS_OK;

    struct job_spec spec = {.serial = 0};
    TRY(or_absent(load_spec(p->a, p->serial, &spec)));
    if (spec.rules.depends_count > 0) {
        health->summary.held_recovery = of_work;
        *ret = 0;
    }
    return STATUS_OK;
}

/* A success ends the alert of all items or sets, so the name of the last one would say too little. */
static enum status forget_last_part(struct job_problems *p)
{
    const bool is_success = p->a->dismissal == NULL && p->recovery.error.size == 0;
    if (!is_success || p->closed_values == 0 || !has_rule(p->a, RULE_TRUE_COUNTS))
        return STATUS_OK;

    struct job_spec spec = {.serial = 0};
    TRY(or_absent(load_spec(p->a, p->serial, &spec)));
    if (spec.rules.depends_count > 0 || spec.rules.set_count > 0)
        p->about[0] = '\0';
    return STATUS_OK;
}

static enum status tell_recovery(struct job_problems *p, const struct health_row *health, int64_t ended)
{
    struct event_row event = p->recovery;
    event.closes = ended;
    if (p->a->dismissal != NULL) {
        event.reason = REASON_USER;
        event.error = texts_one(p->a->dismissal);
    }
    if (event.closes == 0 || p->a->state->work.notifier_count == 0)
        return STATUS_OK;
    TRY(forget_last_part(p));
    event.kind = EVENT_RECOVERED;
    event.serial = (int64_t)p->serial;
    event.at_ms = p->a->wall_ms;
    event.status = RUN_SUCCESS;
    event.count = 1;
    event.remains = health->troubles & ~health->summary.untold;
    event.executions = run_id_bytes(&p->recovered_by);
    event.about = texts_one(p->about);
    if (event.scheduled_ms == 0)
        event.scheduled_ms = p->a->wall_ms;
    return add_problem_event(p->a, &event);
}

enum status job_problems_close(struct job_problems *p, enum status status)
{
    struct health_row health;
    bool had_row = false, lacks_work = false;
    int64_t ended = 0;
    if (status || !p->is_changed || p->serial == 0)
        return status;
    TRY(summarize(p, &health, &lacks_work));
    TRY(news_follow_problems(p, &health));
    TRY(find_ended_troubles(p, &health, lacks_work, &ended));
    if (health.summary.problems == 0)
        status = job_has_problems(p->a, p->serial, &had_row);
    if (!status && (health.summary.problems > 0 || had_row))
        status = save_health(p->a, p->serial, &health);
    if (!status)
        status = tell_recovery(p, &health, ended);
    if (!status)
        status = line_group_release(p);
    const bool was_of_restore = p->announced == 0 && (p->health.summary.untold & TROUBLE_MISSED) != 0;
    if (!status && was_of_restore && health.troubles == 0 && has_rule(p->a, RULE_DROPPED_WORK))
        status = problems_close_lost_alerts(p->a, p->serial);
    if (!status)
        status = failing_lines_follow(p->a, p->failing_lines, (enum reason)p->recovery.reason);
    return status || !p->has_closed_work ? status : problems_follow_close(p);
}

enum status forget_failures(struct apply *a, uint64_t serial, struct job_marks *marks)
{
    struct health_row health;
    struct job_marks stored;
    struct job_tally tally;
    enum status status = load_health(a, serial, &health);
    if (!status)
        status = troubles_leave_out_hook(a, serial, &health.troubles);
    if (status || (health.troubles & TROUBLE_FAILED) != 0)
        return status;
    status = load_tally(a, serial, &tally);
    if (!status && tally.failures > 0) {
        tally.failures = 0;
        status = save_tally(a, serial, &tally);
    }
    if (marks != NULL)
        marks->failures = 0;
    if (status || marks != NULL)
        return status;
    status = need_marks(a, serial, &stored);
    if (status || stored.failures == 0)
        return status;
    stored.failures = 0;
    return save_marks(a, serial, &stored);
}

enum status problems_forget(struct apply *a, uint64_t serial)
{
    struct job_problems p = {.a = a, .serial = serial};
    struct problem problem = {.key.serial = serial};
    enum status status = STATUS_OK;
    for (bool is_first = true; !status && !(status = problem_next(&p, false, &is_first, &problem));)
        status = problem_delete(&p, &problem.key);
    if (or_absent(status) || (status = failing_lines_follow(a, p.failing_lines, REASON_NO_LINE)))
        return status;
    p.recovery.reason = REASON_NO_LINE;
    TRY(line_group_release(&p));
    return apply_delete_all(a, KEY(&repeated_calls_table, serial));
}
