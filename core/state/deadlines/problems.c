/* Deadlines as problems (feature level 4). For each set of values a job has at most one problem for the rounds that are
 * at risk and one for those that are missed, and two more for its calls. `first_round` is the key of the newest such
 * row in deadlines_table, `whole_ms` is its deadline, and `failed` describes it. */
#include "state/deadlines/apply_internal.h"
#include "state/health/apply/health_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/counting.h"
#include "state/rounds/correction.h"
#include "state/sets/sets.h"

/* What the round says about the problem. */
struct subject {
    struct problem_key key; /* of the problem for the state AT_RISK */
    char values[PROBLEM_VALUES_SIZE];
    struct id round; /* zero: the due time had no run */
};

/* For a due time without a run. The edit that removes the set leaves only the key. */
static enum status read_set(struct apply *a, const struct deadline_row *row, struct subject *ret)
{
    struct value_set set;
    struct job_spec spec;
    enum status status = load_spec(a, (uint64_t)row->set_of, &spec);
    ret->key.values = (uint64_t)row->set;
    if (!status && sets_find(spec.rules.sets, ret->key.values, &set))
        status =
            params_describe_for(&a->view, ret->key.serial, set.values, true, ret->values, sizeof ret->values, a->err);
    return or_absent(status);
}

static enum status read_subject(struct apply *a, const struct deadline_key *key, const struct deadline_row *row,
                                struct subject *ret)
{
    struct round round;
    struct bytes params;
    *ret = (struct subject){.key = {.serial = key->serial, .kind = PROBLEM_DEADLINE}};
    if (row->missed_for != REASON_NONE && row->set_of != 0)
        return read_set(a, row, ret);
    enum status status =
        row->missed_for == REASON_NONE ? state_find_round(&a->view, &key->round, &round, a->err) : STATUS_NOT_FOUND;
    if (!status)
        status = state_get_step_params(&a->view, &round, (uint64_t)round.row.first, &params, a->err);
    if (status)
        return or_absent(status);
    ret->round = key->round;
    ret->key.values = values_key(params);
    ret->key.variant = round.row.trigger == TRIGGER_CALL ? DEADLINE_PROBLEM_OF_CALLS : 0;
    status = params_describe_for(&a->view, key->serial, params, true, ret->values, sizeof ret->values, a->err);
    if (status || !round.row.is_corrected)
        return status;
    struct correction correction;
    if (!(status = apply_need(a, KEY(&corrections_table, &round.id), &correction)))
        ret->key.values = (uint64_t)correction.round_values;
    return status;
}

static bool names(const struct problem *problem, const struct deadline_key *key)
{
    return !problem_is_new(problem) && id_compare(&problem->first_round, &key->round) == 0;
}

/* The leader need not wait for the work of the problem's round any more. */
static enum status release_row(struct apply *a, const struct problem *problem)
{
    const struct deadline_key key = {problem->first_round, problem->key.serial};
    struct deadline_row row;
    const enum status status = state_get_deadline(&a->view, &deadlines_table, &key, &row, a->err);
    if (status || !row.is_owed)
        return or_absent(status);
    row.is_owed = 0;
    return deadline_save(a, &key, &row);
}

/* --- a round is at risk, or missed --- */

/* Whether the job has unfinished work that notifiers report. */
static enum status has_told_work(struct apply *a, uint64_t serial, bool *ret)
{
    struct health_row health = {.troubles = 0};
    const enum status status = serial != 0 ? load_health(a, serial, &health) : STATUS_OK;
    *ret = (health.troubles & ~health_untold(&health) & (TROUBLE_FAILED | TROUBLE_MISSED)) != 0;
    return status;
}

/* A round that is missed takes its problem of the state AT_RISK along: the id, and a dismissal of it or of its cause.
 */
static enum status take_over_risk(struct job_problems *p, const struct deadline_note *note,
                                  const struct problem_key *key, bool cause_is_open, struct problem *missed)
{
    struct problem risk;
    const enum status status = problem_load(p, key, &risk);
    if (status || !names(&risk, &note->key))
        return status;
    const bool has_lost_cause = note->culprit != 0 && (uint64_t)risk.failed.culprit == note->culprit && !cause_is_open;
    if (problem_is_new(missed)) {
        missed->id = risk.id;
        missed->is_dismissed = risk.is_dismissed || has_lost_cause;
    }
    return problem_delete(p, key);
}

/* A missed deadline stays at risk, so that a notifier which reports only risks keeps its alert. */
static void describe(const struct deadline_note *note, const struct deadline_row *row, const struct subject *subject,
                     struct problem *problem)
{
    const int64_t troubles = TROUBLE_AT_RISK | (note->state == DEADLINE_MISSED ? TROUBLE_LATE : 0);
    if (problem->count++ == 0)
        problem->since_ms = row->due_ms;
    problem->last_ms = row->due_ms;
    problem->troubles = problem->is_dismissed ? 0 : troubles;
    problem->first_round = note->key.round;
    problem->whole_ms = row->at_ms;
    problem->failed =
        (struct problem_part){.count = 1, .due_ms = row->due_ms, .execution = subject->round, .round = subject->round};
    memcpy(problem->failed.error, note->why, sizeof problem->failed.error);
    memcpy(problem->values, subject->values, sizeof problem->values);
}

/* A problem that lasts is news again every DEADLINE_REPEAT_MS. Rounds that share their deadline share its events. */
static enum status tell(struct job_problems *p, const struct problem *before, const struct problem *problem)
{
    const enum job_event event =
        (problem->troubles & TROUBLE_LATE) != 0 ? EVENT_DEADLINE_MISSED : EVENT_DEADLINE_AT_RISK;
    if (before->troubles == 0)
        return problem_tell(p, problem, event, GROWTH_NEW);
    if (before->whole_ms == problem->whole_ms)
        return STATUS_OK;
    const bool is_news = (problem->last_ms - before->since_ms) / DEADLINE_REPEAT_MS !=
                         (before->last_ms - before->since_ms) / DEADLINE_REPEAT_MS;
    p->announced |= before->troubles;
    return problem_tell(p, problem, event, is_news ? GROWTH_NEW : GROWTH_NONE);
}

/* The deadline shows that the work is wanted despite the pause, so the due time is missed, and a retry runs it. */
static enum status list_paused_time(struct job_problems *p, struct deadline_row *row, const struct subject *subject)
{
    row->is_listed = 1;

    /* A pause leaves some work owed in any case. */
    bool counts = false;
    TRY(job_work_counts(&p->a->view, p->serial, false, &counts, p->a->err));
    struct problem known;
    TRY(problem_load(p, &(struct problem_key){p->serial, subject->key.values, PROBLEM_WORK, 0}, &known));
    bool has_time = false;
    TRY(times_has(p, subject->key.values, row->due_ms, &has_time));
    if (counts || has_time || known.last_ms >= row->due_ms)
        return STATUS_OK;

    const struct gap gap = gap_of_range(
        &(struct decided_range){.first_ms = row->due_ms, .last_ms = row->due_ms, .count = 1, .reason = REASON_PAUSED});
    struct work work;
    TRY(work_of(p->a, p->serial, &gap.part.execution, &work));
    work.is_of_set = row->set_of != 0;
    work.values = subject->key.values;
    memcpy(work.text, subject->values, sizeof work.text);
    return problems_add(p, &work, &gap);
}

static enum status raise_in(struct job_problems *p, const struct deadline_note *note, struct deadline_row *row,
                            const struct subject *subject)
{
    const bool is_missed = note->state == DEADLINE_MISSED;
    struct problem_key key = subject->key;
    struct problem problem;
    bool cause_is_open = false;
    key.variant |= is_missed ? DEADLINE_PROBLEM_IS_MISSED : 0;
    enum status status = has_told_work(p->a, note->culprit, &cause_is_open);
    if (!status)
        status = problem_load(p, &key, &problem);
    if (status)
        return status;
    const bool is_outdated = !problem_is_new(&problem) && row->due_ms < problem.last_ms;
    const bool is_beyond_limit = problem_is_new(&problem) && p->health.summary.problems >= 2 * JOB_PROBLEMS_MAX;
    if (!is_outdated && !problem_is_new(&problem))
        status = release_row(p->a, &problem);
    if (!is_outdated && problem.is_dismissed) /* another round is another problem */
        problem = (struct problem){.key = key};
    struct problem before = problem;
    key.variant |= DEADLINE_PROBLEM_IS_MISSED;
    if (!status && !is_missed && problem_is_new(&problem)) /* a risk continues the rounds that were missed */
        status = problem_load(p, &key, &before);
    if (!status && is_missed)
        status = take_over_risk(p, note, &subject->key, cause_is_open, &problem);
    if (status || is_outdated || is_beyond_limit)
        return status;
    describe(note, row, subject, &problem);
    problem.failed.culprit = !is_missed && cause_is_open ? (int64_t)note->culprit : 0;
    row->is_owed = is_missed;
    TRY(problem_save(p, &problem));
    TRY(tell(p, &before, &problem));

    const bool lacks_work = is_missed && note->done_ms == 0 && !problem.is_dismissed;
    if (lacks_work && row->missed_for == REASON_PAUSED && has_rule(p->a, RULE_DEADLINE_OWES_PAUSED_TIME))
        return list_paused_time(p, row, subject);
    return STATUS_OK;
}

enum status deadline_problem_raise(struct apply *a, const struct deadline_note *note, struct deadline_row *row)
{
    struct job_problems p;
    struct subject subject;
    struct job_spec spec;
    enum status status = load_spec(a, note->key.serial, &spec);
    if (status || spec.rules.deadline == 0)
        return or_absent(status);
    status = read_subject(a, &note->key, row, &subject);
    if (!status)
        status = job_problems_open(a, note->key.serial, &p);
    return status ? status : job_problems_close(&p, raise_in(&p, note, row, &subject));
}

/* --- the end of a problem --- */

/* Closes the problems that name this round; NULL: all of the kind. */
static enum status end_by_search(struct job_problems *p, const struct deadline_key *key)
{
    struct problem problem = {.key.serial = p->serial};
    enum status status = STATUS_OK;
    for (bool is_first = true; !status && !(status = problem_next(p, false, &is_first, &problem));)
        if (problem.key.kind == PROBLEM_DEADLINE && (key == NULL || names(&problem, key)))
            status = problem_close(p, &problem);
    return or_absent(status);
}

/* Work that is done covers the earlier rounds with its values, but a call covers no other. */
static enum status end_in(struct job_problems *p, const struct deadline_note *note, const struct deadline_row *row,
                          const struct problem_key *key, bool covers)
{
    struct problem problem;
    enum status status = problem_load(p, key, &problem);
    const bool is_own = !status && names(&problem, &note->key);
    if (status || problem_is_new(&problem) || !(is_own || (covers && problem.last_ms <= row->due_ms)))
        return status;
    p->recovery.closes |= problem.troubles;
    status = is_own ? STATUS_OK : release_row(p->a, &problem);
    return status ? status : problem_close(p, &problem);
}

enum status deadline_problems_end(struct apply *a, const struct deadline_note *note, struct deadline_row *row)
{
    struct job_problems p;
    struct subject subject;
    struct job_spec spec;
    bool has_problems = false;
    row->is_owed = 0;
    enum status status = job_has_problems(a, note->key.serial, &has_problems);
    if (status || !has_problems || (status = load_spec(a, note->key.serial, &spec)))
        return or_absent(status);
    const bool is_done = note->done_ms != 0, covers = is_done && spec.rules.every_run_counts == 0;
    status = read_subject(a, &note->key, row, &subject);
    if (!status)
        status = job_problems_open(a, note->key.serial, &p);
    if (status)
        return status;
    p.recovery.scheduled_ms = row->due_ms;
    const bool is_retired = spec.rules.watched && !spec.enabled && !is_done;
    p.recovery.reason = is_retired ? REASON_NO_LINE : REASON_NONE;
    p.recovery.error = texts_one(is_retired ? "no host has the line any more, so its deadline does not count"
                                 : is_done  ? "the work for its deadline is done"
                                 : note->state == DEADLINE_VOID ? "its deadline does not count any more"
                                                                : "its deadline is not at risk any more");
    if (row->missed_for == REASON_NONE && id_is_zero(&subject.round)) /* retention has deleted its values */
        return job_problems_close(&p, end_by_search(&p, &note->key));
    for (int is_missed = 0; is_missed < 2 && !status; is_missed++) {
        struct problem_key key = subject.key;
        key.variant |= is_missed ? DEADLINE_PROBLEM_IS_MISSED : 0;
        status = end_in(&p, note, row, &key, covers && subject.key.variant == 0);
    }
    return job_problems_close(&p, status);
}

enum status deadline_problems_forget(struct apply *a, uint64_t serial)
{
    struct job_problems p;
    bool has_problems = false;
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems || (status = job_problems_open(a, serial, &p)))
        return status;
    return job_problems_close(&p, end_by_search(&p, NULL));
}
