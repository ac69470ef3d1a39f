/* After a restore, each host of the snapshot may run or have run any job, by edits that the snapshot lacks. So until
 * all have reported, for at most RESTORE_AWAIT_MAX_MS, no run of a job on hosts starts, none of its due times is
 * decided, no other job gets its locks, and no job on nodes catches up. */
#include "state/hosts/match.h"
#include "state/restore/rows.h"
#include "state/scheduler/hosts_internal.h"

bool restore_holds_runs(const struct scheduler *s, int64_t now_ms)
{
    return s->fleet->unreported > 0 && restore_is_recent(s->fleet->restored_ms, now_ms);
}

/* The old cluster may have moved the job to hosts, and run these times there. */
static bool catches_up(const struct scheduler *s, const struct job *job)
{
    return s->restored_ms < s->fleet->restored_ms && job->next_ms <= s->fleet->restored_ms &&
           job->missed_policy != MISSED_POLICY_IGNORE;
}

/* Agents decide the due times of an autonomous job. A newer copy decides them, too: on a host that would get the run
 * anyway, the run takes its result (state/results/apply/await.c), but beside any other one it would double the work. */
bool restore_holds_due_times(const struct scheduler *s, const struct job *job, int64_t now_ms)
{
    const struct job_rules *rules = job->rules != NULL ? &job->rules->given : NULL;
    if (rules == NULL || !job_runs_on_hosts(rules))
        return restore_holds_runs(s, now_ms) && catches_up(s, job);
    if (rules->is_autonomous)
        return false;
    if (restore_holds_runs(s, now_ms))
        return true;
    return !rules->on_all_hosts && newer_has_job(s->fleet, &job->rules->id) &&
           newer_is_elsewhere(s->fleet, &job->rules->id, fleet_find_host(s->fleet, job_named_host(rules)));
}

/* The decision about the due times since the snapshot needs all runs that the hosts have reported. */
bool restore_holds_retention(const struct scheduler *s, int64_t now_ms)
{
    enum { DECIDED_WITHIN_MS = 30 * 1000 };
    const int64_t restored_ms = s->fleet->restored_ms;
    return s->fleet->hosts.count > 0 && restored_ms <= now_ms &&
           now_ms < restored_ms + RESTORE_AWAIT_MAX_MS + DECIDED_WITHIN_MS;
}

void restore_hold_locks(struct scheduler *s, int64_t now_ms)
{
    struct fleet *fleet = s->fleet;
    struct job *job;
    if (now_ms < fleet->restore_look_ms && fleet->restore_look_ms <= now_ms + RESTORE_LOOK_EVERY_MS)
        return;
    fleet->restore_look_ms = restore_holds_runs(s, now_ms) ? now_ms + RESTORE_LOOK_EVERY_MS : 0;
    for (uint32_t cursor = 0; fleet->restore_look_ms != 0 && (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        if (!job_needs_locks(job) || !job_runs_on_hosts(&job->rules->given))
            continue;
        for (const char *name = NULL; (name = texts_next(job->rules->given.locks, name)) != NULL;)
            ((struct lock *)must_have(lock_find(s, name)))->awaited_until_ms = fleet->restore_look_ms;
    }
}

int64_t restore_next_ms(const struct scheduler *s)
{
    return s->fleet->restore_look_ms != 0 ? s->fleet->restore_look_ms : INT64_MAX;
}
