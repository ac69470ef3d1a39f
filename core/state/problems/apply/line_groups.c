/* One command of one user is several watched jobs if its hosts have different times. Their failures share an alert.
 *
 * The job that fails first is the speaker: it has the alert. The others follow it, and their own problems are untold.
 * While there are followers, the speaker has a hidden problem, the holder, so its alert outlasts its own failure.
 * These jobs share their tags and notifiers, so the same people hear of all of them.
 *
 *   line_groups_table   rules.watched, serial of the speaker, serial of a failing job */
#include "state/problems/apply/problems_internal.h"

/* Leaves *ret alone if the group has none. */
static enum status find_speaker(struct apply *a, int64_t group, int64_t *ret)
{
    struct rows rows = apply_rows(a, KEY(&line_groups_table, group));
    enum status status = STATUS_NOT_FOUND;
    while (status == STATUS_NOT_FOUND && rows_next_key(&rows))
        status = apply_find(a, KEY(&sched_table, key_number(&rows.key, 1)));
    if (status == STATUS_OK)
        *ret = (int64_t)key_number(&rows.key, 1);
    return rows_end(&rows, or_absent(status));
}

enum status line_group_join(struct apply *a, struct problem *problem)
{
    bool has_speaker = false;
    if (problem->speaker != 0)
        TRY(apply_exists(a, KEY(&sched_table, problem->speaker), &has_speaker));
    if (has_speaker)
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, problem->key.serial, &spec);
    if (status || spec.rules.watched == 0)
        return or_absent(status);

    const bool has_own_alert = problem->failed.count > 0 && (problem_untold(problem) & TROUBLE_FAILED) == 0;
    problem->is_of_takeover = 0;
    problem->line_group = spec.rules.watched;
    problem->speaker = (int64_t)problem->key.serial;
    return has_own_alert ? STATUS_OK : find_speaker(a, problem->line_group, &problem->speaker);
}

/* NOT_FOUND: the speaker is deleted. */
static enum status open_holder(struct apply *a, int64_t speaker, struct job_problems *p, struct problem *ret)
{
    TRY(apply_find(a, KEY(&sched_table, speaker)));
    TRY(job_problems_open(a, (uint64_t)speaker, p));
    return problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_FAILING_LINES}, ret);
}

/* Hosts that fail within an hour of the first one wait for the reminder. */
static enum status delay_early_growth(struct job_problems *p)
{
    struct problem own;
    TRY(problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_WORK}, &own));
    if (p->health.summary.grown_ms == 0 && p->a->wall_ms - id_time_ms(&own.id) < PROBLEM_REMIND_MS)
        p->health.summary.grown_ms = p->a->now_ms;
    return STATUS_OK;
}

enum status line_group_tell(struct apply *a, const struct problem *follower, enum growth growth)
{
    struct job_problems p;
    struct problem holder;
    const enum status status = open_holder(a, follower->speaker, &p, &holder);
    if (status)
        return or_absent(status);

    if (problem_is_new(&holder))
        holder.since_ms = follower->since_ms;
    holder.troubles = TROUBLE_FAILED;
    holder.last_ms = follower->last_ms;
    holder.count = follower->count;
    holder.failed = follower->failed;
    holder.follower = follower->id;
    TRY(problem_save(&p, &holder));

    p.health.summary.has_succeeded = 0; /* on other hosts, so this failure is no relapse */
    TRY(delay_early_growth(&p));
    TRY(problem_tell(&p, &holder, EVENT_FAILED, growth == GROWTH_NONE ? GROWTH_NONE : GROWTH_MORE));
    return job_problems_close(&p, STATUS_OK);
}

enum status line_group_release(const struct job_problems *changed)
{
    if (changed->speaker == 0)
        return STATUS_OK;

    struct rows rows = apply_rows(changed->a, KEY(&line_groups_table, changed->line_group, changed->speaker));
    bool has_follower = false;
    while (!has_follower && rows_next_key(&rows))
        has_follower = key_number(&rows.key, 2) != (uint64_t)changed->speaker;
    TRY(rows_end(&rows, STATUS_OK));
    if (has_follower)
        return STATUS_OK;

    struct job_problems p;
    struct problem holder;
    const enum status status = open_holder(changed->a, changed->speaker, &p, &holder);
    if (status)
        return or_absent(status);
    p.recovery = changed->recovery;
    p.recovered_by = changed->recovered_by;
    return job_problems_close(&p, problem_delete(&p, &holder.key));
}
