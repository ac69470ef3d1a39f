/* Lists what the features do when a job is deleted, a job is edited, or a host is deleted.
 *
 * The order of a table is part of an entry's result, so its rows never change places. A row sets one function, and with
 * `since` it applies only to entries that follow this rule. */
#include "state/calls/apply_internal.h"
#include "state/copies/apply/copies.h"
#include "state/deadlines/apply_internal.h"
#include "state/differences/rows.h"
#include "state/health/apply/health_internal.h"
#include "state/homes/apply/homes_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/apply/tracking_jobs.h"
#include "state/inventory/apply_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/new_items/apply_internal.h"
#include "state/notices/overlaps.h"
#include "state/preflight/preflight.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/resources/apply/pauses.h"
#include "state/results/apply/results_internal.h"
#include "state/retention/apply_internal.h"
#include "state/rounds/apply/holds.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/apply/turn.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/sets_internal.h"
#include "state/sources/sources.h"
#include "state/trends/apply_internal.h"
#include "state/trials/trials.h"
#include "state/unusual/apply_internal.h"
#include "state/warnings/apply_internal.h"

/* --- a job is deleted --- */

static enum status delete_source(struct apply *a, const struct job *job)
{
    return source_forget(a, MANAGED_JOB, job->spec.name);
}

static enum status delete_sets(struct apply *a, const struct job *job)
{
    return sets_follow_edit(a, &job->spec, NULL);
}

static enum status delete_deadline(struct apply *a, const struct job *job)
{
    return job->spec.rules.deadline != 0 ? deadlines_follow_edit(a, job->spec.serial, NULL) : STATUS_OK;
}

static enum status release_failed_round(struct apply *a, uint64_t serial)
{
    return round_note_failure(a, serial, NULL);
}

/* A notifier loses its alerts, and any other job leaves the pauses that name it. */
static enum status delete_alerts_or_leave_pauses(struct apply *a, const struct job *job)
{
    if (job->spec.rules.tells != 0)
        return forget_alerts(a, job->spec.serial);
    return pauses_follow_name(a, job->spec.name, NULL);
}

static enum status delete_lockouts(struct apply *a, uint64_t serial)
{
    return apply_delete_all(a, KEY(&lockouts_table, serial));
}

static const struct job_deletion_reaction {
    enum status (*by_serial)(struct apply *a, uint64_t serial);
    enum status (*by_job)(struct apply *a, const struct job *job);
    const struct row_table *table; /* instead of a function: the job loses its one row in this table */
    enum rule since;
} on_job_deleted[] = {
    {.by_job = delete_source},
    {.by_job = job_delete_name},
    {.by_serial = forget_strikes, .since = RULE_JOB_RULES},
    {.by_job = delete_sets, .since = RULE_JOB_RULES},
    {.by_serial = forget_health, .since = RULE_HEALTH},
    {.by_job = delete_deadline, .since = RULE_JOB_RULES},
    {.by_serial = usual_forget_job, .since = RULE_TRENDS},
    {.by_serial = results_forget},
    {.by_serial = release_failed_round, .since = RULE_ROUNDS},
    {.by_job = deleted_job_keep, .since = RULE_NAMES_FOLLOW},
    {.by_job = alerts_keep_name, .since = RULE_HEALTH},
    {.by_job = delete_alerts_or_leave_pauses, .since = RULE_NAMES_FOLLOW},
    {.by_job = job_delete_links, .since = RULE_JOB_RULES},
    {.by_serial = forget_backfills, .since = RULE_JOB_RULES},
    {.table = &tallies_table, .since = RULE_JOB_RULES},
    {.by_job = trends_forget_job},
    {.by_serial = history_forget_job},
    {.by_serial = preflight_forget_job},
    {.table = &lapses_table},
    {.by_serial = delete_lockouts},
    {.by_serial = news_delete_job, .since = RULE_DIFFERENT_FAILURES},
    {.by_serial = homes_forget_job},
    {.by_job = trials_forget_job},
    {.by_job = warnings_delete_job, .since = RULE_RUN_WARNINGS},
    {.by_job = job_delete_rows}, /* The rows below cannot read the job from the tables. */
    {.by_job = copies_follow_delete},
    {.by_serial = overlaps_delete_job},
    {.by_serial = round_holds_delete_job},
    {.by_serial = new_items_delete_job},
    {.by_serial = tracking_jobs_delete_job},
};

enum status react_to_job_deletion(struct apply *a, const struct job *job)
{
    for (size_t i = 0; i < COUNT(on_job_deleted); i++) {
        const struct job_deletion_reaction *reaction = &on_job_deleted[i];
        if (!has_rule(a, reaction->since))
            continue;
        if (reaction->table != NULL)
            TRY(apply_drop(a, KEY(reaction->table, job->row.serial)));
        else if (reaction->by_job != NULL)
            TRY(reaction->by_job(a, job));
        else
            TRY(reaction->by_serial(a, job->row.serial));
    }
    return STATUS_OK;
}

/* --- a job is edited --- */

static const struct job_edit_reaction {
    enum status (*run)(struct apply *a, const struct job_spec *before, const struct job_spec *after);
    enum rule since;
    bool needs_put; /* A new version that only enables or disables the job skips the row. */
} on_job_edited[] = {
    {.run = trends_mark_edit, .needs_put = true},
    {.run = problems_follow_edit, .since = RULE_PROBLEMS},
    {.run = restart_counts},
    {.run = round_turn_follow_edit, .since = RULE_JOB_RULES},
    {.run = sets_follow_edit, .since = RULE_JOB_RULES},
    {.run = host_health_follow_edit},
    {.run = collected_follow_edit, .since = RULE_JOB_RULES},
    {.run = calls_follow_edit, .needs_put = true},
    {.run = warnings_follow_edit, .since = RULE_RUN_WARNINGS},
    {.run = round_holds_follow_edit, .needs_put = true},
    {.run = links_follow_edit, .needs_put = true},
    {.run = new_items_follow_edit, .needs_put = true},
};

enum status react_to_job_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after, bool is_put)
{
    for (size_t i = 0; i < COUNT(on_job_edited); i++) {
        const struct job_edit_reaction *reaction = &on_job_edited[i];
        if (has_rule(a, reaction->since) && (is_put || !reaction->needs_put))
            TRY(reaction->run(a, before, after));
    }
    return STATUS_OK;
}

/* --- a host is deleted --- */

static enum status delete_copies(struct apply *a, const struct host_row *host)
{
    return copies_follow_host(a, host, NULL);
}

static enum status leave_problems(struct apply *a, uint32_t serial)
{
    return problems_follow_hosts(a, &serial, 1);
}

static const struct host_deletion_reaction {
    enum status (*by_serial)(struct apply *a, uint32_t serial);
    enum status (*by_host)(struct apply *a, const struct host_row *host);
    enum rule since;
    bool needs_single_host; /* For a group of hosts, remove_hosts does this work once at the end. */
} on_host_deleted[] = {
    {.by_serial = differences_forget_host},
    {.by_host = host_delete_rows}, /* The rows below cannot read the host from the tables. */
    {.by_host = delete_copies},
    {.by_serial = leave_problems, .since = RULE_PROBLEMS, .needs_single_host = true},
    {.by_serial = inventory_forget_host},
    {.by_serial = usual_forget_host},
    {.by_serial = warnings_delete_host, .since = RULE_RUN_WARNINGS},
};

enum status react_to_host_deletion(struct apply *a, const struct host_row *host, bool is_single)
{
    for (size_t i = 0; i < COUNT(on_host_deleted); i++) {
        const struct host_deletion_reaction *reaction = &on_host_deleted[i];
        if (!has_rule(a, reaction->since) || (reaction->needs_single_host && !is_single))
            continue;
        if (reaction->by_host != NULL)
            TRY(reaction->by_host(a, host));
        else
            TRY(reaction->by_serial(a, host->serial));
    }
    return STATUS_OK;
}
