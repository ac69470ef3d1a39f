/* The journal ties a trial to its job, so the rule outlasts a restart of the agent. */
#include "agent/autonomous/trials.h"

#include "agent/autonomous/copies_internal.h"
#include "agent/keeper.h"
#include "state/policy/policy.h"
#include "state/trials/names.h"

static bool must_wait_for(const struct keeper *keeper, const struct copy *copy, bool involves_trial)
{
    uint32_t active = 0;
    for (uint32_t i = 0; i < copy->run_count; i++)
        active += copy->runs[i].phase > DUE_QUEUED;

    for (const struct assigned *other = keeper->assigned.first; other != NULL; other = other->next) {
        if (other->watch < 0 || id_compare(&other->record.counts_for, &copy->kept.id) != 0)
            continue;
        active++;
        involves_trial |= job_name_is_trial(other->record.job);
    }
    return involves_trial && active >= policy_places(copy->job->spec.concurrency, copy->job->spec.max_concurrent);
}

/* A due time may have waited for the same trial, and starts first. */
static bool has_waited(const struct journal *journal, const struct journal_record *run)
{
    const int index = journal_find(journal, &run->execution, run->attempt - 1);
    struct journal_record record;
    if (index < 0)
        return false;
    if (!journal_read(journal, index, &record))
        return false;
    return record.reason == REASON_OVERLAP;
}

bool trials_would_overlap(const struct keeper *keeper, const struct journal_record *run)
{
    if (keeper->autonomy.copies == NULL)
        return false;

    const struct copy *copy = (const struct copy *)copies_find(keeper->autonomy.copies, &run->counts_for);
    if (copy == NULL || copy->job == NULL)
        return false;
    return must_wait_for(keeper, copy, job_name_is_trial(run->job) || has_waited(&keeper->journal, run));
}
