/* Runs that wait for a host to come back. Only hosts of feature level 7 have the facts that these rules ask for.
 *
 * The cluster notices a crash after 33 s, and assigns attempts until then. The host's journal will show whether they
 * began. So an attempt without a reported start stays ASSIGNED, with the reason HOST_ABSENT, for as long as a later run
 * would wait for that host. */
#include "lib/base/process/boot.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"

bool host_run_awaits_journal(const struct host_run *run)
{
    return run->phase == HOST_ASSIGNED && run->reason == REASON_HOST_ABSENT;
}

/* Locks and careful rollouts must assume that the command has started. They keep the run open by their own rules. */
static bool may_await_journal(const struct rollout *r, const struct host_run *run, const struct host_row *host)
{
    const bool may_return = !host->is_up && !host->is_ephemeral && !host->awaits_replacement;
    const bool is_wanted = run->cancel == REASON_NONE && r->row.stop == REASON_NONE && !r->row.is_restored;
    const bool assumes_start = r->plan.rules.locks.size > 0 || r->plan.rules.reboots || rollout_is_gated(r);
    const bool can_be_proven = run->phase == HOST_ASSIGNED && host->facts.syncs_journal && may_return;
    if (!can_be_proven || assumes_start)
        return false;
    return is_wanted && r->a->now_ms < r->row.absent_until_ms;
}

enum status host_run_follow_journal(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    bool waits = may_await_journal(r, run, host);
    if (waits) { /* an edit may have moved the job */
        struct job_spec spec;
        const enum status status = load_spec(r->a, (uint64_t)r->row.serial, &spec);
        TRY(or_absent(status));
        waits = status == STATUS_OK && host_matches(host, &spec);
    }

    if (waits) {
        run->reason = REASON_HOST_ABSENT;
        run->timer_ms = r->row.knows_next_time ? r->row.absent_until_ms : r->a->now_ms; /* a step brings that time */
    } else if (host_run_awaits_journal(run)) {
        run->reason = REASON_NONE;
        run->timer_ms = 0; /* the deadline never precedes the timer */
        run->timer_ms = host_run_deadline(r, run, host);
    }
    return STATUS_OK;
}

int64_t rollout_awaits_boot_until(const struct rollout *r, const struct host_row *host)
{
    const int64_t linked_ms = host->sent_until_ms;
    const bool is_held = host->facts.is_booting && rollout_due_stamp(r) < linked_ms;
    return is_held && linked_ms + BOOT_WAIT_MAX_MS > r->a->now_ms ? linked_ms + BOOT_WAIT_MAX_MS : 0;
}
