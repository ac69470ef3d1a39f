#include "state/health/apply/silence.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"

bool step_end_is_work(const struct step_end *end)
{
    return end->status == RUN_SUCCESS && end->reason != REASON_SKIPS_REST && end->reason != REASON_DECLINED;
}

enum status silence_restart(struct apply *a, const struct job_spec *spec, struct job_tally *tally)
{
    /* With `all`, a success says nothing about a host that is still busy with an older round. */
    int64_t since_ms = a->now_ms;
    if (has_rule(a, RULE_HOSTS) && spec->rules.on_all_hosts)
        TRY(rollouts_done_until(a, spec->serial, &since_ms));
    if (since_ms == a->now_ms || since_ms > tally->since_ms)
        tally->since_ms = since_ms;

    const bool has_silent_host = since_ms < a->now_ms && a->now_ms - tally->since_ms >= spec->rules.max_silence_ms;
    if (!tally->is_silent || has_silent_host)
        return STATUS_OK;

    tally->is_silent = 0;
    return health_set_silent(a, spec->serial, 0);
}

enum status silence_note_work(struct apply *a, uint64_t serial, const struct job_marks *marks)
{
    if (!has_rule(a, RULE_SILENCE_OF_WORK) || (marks->flags & MARKS_HAS_RULES) == 0 || marks->deleted)
        return STATUS_OK;

    struct job_spec spec;
    TRY(need_spec(a, serial, &spec));
    if (spec.rules.max_silence_ms == 0)
        return STATUS_OK;

    struct job_tally tally;
    TRY(load_tally(a, serial, &tally));
    TRY(silence_restart(a, &spec, &tally));
    return save_tally(a, serial, &tally);
}
