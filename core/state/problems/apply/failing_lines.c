/* Before level 5: watched lines that fail from the takeover on. They have probably failed under cron, too, so one
 * problem and one message stand for all of them. */
#include <stdio.h>

#include "state/copies/read.h"
#include "state/hosts/keys_internal.h"
#include "state/hosts/match.h"
#include "state/problems/apply/problems_internal.h"

static enum status fails_only_untried(struct apply *a, uint64_t serial, const struct id *job, bool *ret)
{
    struct rows rows = apply_rows(a, KEY(&host_health_table, serial));
    struct host_health health;
    struct copy_row copy;
    enum status status = STATUS_OK;
    *ret = true;
    while (!status && *ret && rows_next(&rows, &health)) {
        if (!host_status_is_failure(health.status))
            continue;
        status = state_get_copy(&a->view, job, (uint32_t)key_number(&rows.key, 1), &copy, a->err);
        *ret = status || copy.is_untried;
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

/* The notifiers that a person has named in the job must hear of it. */
enum status failing_lines_judge(struct apply *a, struct problem *problem)
{
    struct job_spec spec;
    bool is_of_takeover = false;
    if (has_rule(a, RULE_OBSERVED_LINES))
        return line_group_join(a, problem);
    if (problem->failed.count > 0 && !problem->is_of_takeover)
        return STATUS_OK;
    enum status status = load_spec(a, problem->key.serial, &spec);
    if (!status && spec.rules.watched && spec.rules.notify.size == 0)
        status = fails_only_untried(a, problem->key.serial, &spec.id, &is_of_takeover);
    problem->is_of_takeover = is_of_takeover;
    return or_absent(status);
}

static enum status describe(struct apply *a, struct problem *problem)
{
    struct rows rows = apply_rows(a, KEY(&failing_lines_table));
    struct host_names names = {.count = 0};
    char text[2 * ERROR_TEXT_SIZE];
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (!status && !names.is_full && rows_next_key(&rows)) {
        status = load_spec(a, key_number(&rows.key, 0), &spec);
        if (!status)
            host_names_add(&names, spec.name);
        status = or_absent(status);
    }
    (void)snprintf(text, sizeof text, "lines have not succeeded since the agent replaced cron: %s", names.text);
    (void)snprintf(problem->failed.error, sizeof problem->failed.error, "%.*s", RUN_ERROR_MAX, text);
    strcpy(problem->values, "failing cron lines");
    strcpy(problem->remedy, "chronosctl cron list --failed");
    return rows_end(&rows, status);
}

static enum status change(struct job_problems *p, struct problem *problem, int64_t step)
{
    struct apply *a = p->a;
    const bool is_news = problem_is_new(problem) || (problem->is_dismissed && step > 0);
    problem->count = problem->failed.count = problem->count + step;
    if (problem->count <= 0) {
        p->recovery.closes = TROUBLE_HELD;
        return problem_close(p, problem);
    }
    if (is_news) {
        problem->is_dismissed = 0;
        problem->troubles = TROUBLE_HELD;
        problem->since_ms = a->wall_ms;
    }
    problem->last_ms = step > 0 ? a->wall_ms : problem->last_ms;
    enum status status = describe(a, problem);
    if (!status)
        status = problem_save(p, problem);
    return status || !is_news ? status : problem_tell(p, problem, EVENT_HELD, GROWTH_NEW);
}

enum status failing_lines_follow(struct apply *a, int64_t step, enum reason reason)
{
    struct job_problems p;
    struct problem problem;
    if (step == 0)
        return STATUS_OK;
    enum status status = job_problems_open(a, HOSTS_SERIAL, &p);
    p.recovery.reason = reason == REASON_NO_LINE ? reason : REASON_NONE;
    if (!status)
        status =
            problem_load(&p, &(struct problem_key){.serial = HOSTS_SERIAL, .kind = PROBLEM_FAILING_LINES}, &problem);
    return job_problems_close(&p, status ? status : change(&p, &problem, step));
}
