/* Writes system problems. A new one adds no event: the leader compares each summary with what the notifiers have
 * delivered (state/scheduler/alerts.c). */
#include <stdio.h>

#include "state/problems/apply/problems_internal.h"
#include "state/problems/crontab.h"
#include "state/problems/system.h"
#include "state/sources/record.h"

struct kind_count {
    enum system_kind kind;
    uint32_t count;
};

static bool count_kind(void *arg, const struct problem *problem)
{
    struct kind_count *counted = arg;
    counted->count += system_kind_of(problem->key.serial) == counted->kind;
    return true;
}

static void copy_cut(char *to, size_t size, const char *text)
{
    to[0] = '\0';
    if (text != NULL)
        (void)snprintf(to, size, "%.*s", (int)utf8_cut(text, strlen(text), size - 1), text);
}

static enum status open_or_change(struct job_problems *p, const struct problem_key *key,
                                  const struct system_problem *given, uint64_t job)
{
    struct problem stored;
    TRY(problem_load(p, key, &stored));

    struct problem problem = stored;
    copy_cut(problem.values, sizeof problem.values, given->subject);
    copy_cut(problem.failed.error, sizeof problem.failed.error, given->cause);
    copy_cut(problem.remedy, sizeof problem.remedy, given->command);
    problem.failed.culprit = (int64_t)job;
    const bool has_same_texts =
        strcmp(problem.failed.error, stored.failed.error) == 0 && strcmp(problem.remedy, stored.remedy) == 0;
    if (has_same_texts && problem.failed.culprit == stored.failed.culprit)
        return STATUS_OK;
    if (!problem_is_new(&stored))
        return problem_save(p, &problem);

    struct kind_count others = {.kind = given->kind};
    TRY(state_walk_system_problems(&p->a->view, count_kind, &others, p->a->err));
    if (others.count >= SYSTEM_PROBLEMS_MAX)
        return STATUS_OK;

    problem.troubles = TROUBLE_HELD;
    problem.since_ms = problem.last_ms = p->a->wall_ms;
    problem.count = problem.failed.count = 1;
    return problem_save(p, &problem);
}

static enum status set_problem(struct apply *a, const struct system_problem *problem, uint64_t job)
{
    if (!has_rule(a, RULE_SYSTEM_PROBLEMS))
        return STATUS_OK;

    const struct problem_key key = system_problem_key(problem->kind, problem->subject);
    struct job_problems p;
    TRY(job_problems_open(a, key.serial, &p));

    if (problem->cause == NULL || problem->cause[0] == '\0')
        return job_problems_close(&p, problem_delete(&p, &key));
    return job_problems_close(&p, open_or_change(&p, &key, problem, job));
}

enum status system_problem_set(struct apply *a, const struct system_problem *problem)
{
    return set_problem(a, problem, 0);
}

enum status system_problem_dismiss(struct job_problems *p, struct problem *problem)
{
    p->recovery.problem = problem->id;
    problem_about(problem, 0, false, p->about);
    if (system_kind_of(p->serial) == SYSTEM_SOURCE)
        TRY(conflict_forget(p->a, p->serial));
    if (system_kind_end(system_kind_of(p->serial)) == ENDS_WITH_DISMISSAL)
        return problem_delete(p, &problem->key);

    problem->is_dismissed = 1;
    problem->troubles = 0;
    return problem_save(p, problem);
}

static unsigned known_kind_count(const struct apply *a)
{
    if (has_rule(a, RULE_CRONTAB_PROBLEMS))
        return SYSTEM_KIND_COUNT;
    if (has_rule(a, RULE_TOKEN_RENEWAL))
        return SYSTEM_TOKEN + 1;
    return has_rule(a, RULE_OUTPUT_PROBLEM) ? SYSTEM_TOKEN : SYSTEM_NODE_OUTPUT;
}

enum status apply_system_problem(struct apply *a)
{
    char subject[PROBLEM_VALUES_SIZE], cause[ERROR_TEXT_SIZE], command[PROBLEM_REMEDY_SIZE];
    const uint8_t kind = take_u8(&a->body);
    take_string(&a->body, subject, sizeof subject);
    take_string(&a->body, cause, sizeof cause);
    take_string(&a->body, command, sizeof command);
    const uint64_t job = kind == SYSTEM_CRONTAB ? take_u64(&a->body) : 0;
    if (!reader_done(&a->body) || kind >= known_kind_count(a))
        return apply_malformed(a);

    const struct system_problem problem = {(enum system_kind)kind, subject, cause, command};
    TRY(set_problem(a, &problem, job & ~CRONTAB_IS_NEWS));
    if ((job & CRONTAB_IS_NEWS) == 0 || a->state->work.notifier_count == 0)
        return STATUS_OK;
    return problems_tell_again(a, system_problem_key(problem.kind, subject).serial, EVENT_HELD, 0);
}
