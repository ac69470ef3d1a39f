/* Decides for how long an attempt outlasts the silence of its node. */
#include "state/runs/leases.h"

#include <string.h>

#include "lib/base/time_order.h"
#include "state/apply/apply_internal.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/homes/programs.h"

enum { TIMEOUT_GRACE_MS = 60 * 1000 };

/* An attempt starts within the lease of its node, so its timeout always comes before the end of this time. Only a
 * supervisor enforces a timeout without the daemon, and an older version of the job may have a longer timeout. */
static int64_t extra_of_bound(const struct job_spec *spec, const struct open_run *run, int64_t lease_ms)
{
    const bool has_timeout = spec->timeout_ms > 0 && spec->timeout_ms <= FAILOVER_MAX_MS;
    const bool is_enforced = run_is_command(run) && run->job_version == spec->version;
    if (!has_timeout || !is_enforced)
        return 0;

    const int64_t wait_ms = later(run->extras.lease.wait_ms, FAILOVER_DEFAULT_MS);
    return later(spec->timeout_ms + TIMEOUT_GRACE_MS, wait_ms - lease_ms);
}

enum status run_grant_lease(struct apply *a, struct open_run *run, bool is_away)
{
    struct run_lease *lease = &run->extras.lease;
    *lease = (struct run_lease){.standing = LEASE_IN_FORCE};
    if (!has_rule(a, RULE_LONG_LEASES) || !run_uses_node_files(run))
        return STATUS_OK;
    if (run->extras.locks.size > 0)
        return STATUS_OK; /* Other jobs wait for these locks. */

    struct node_row node;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, run->node), &node));
    if (node.lease_ms == 0)
        return STATUS_OK; /* It does not end. */

    struct job_spec spec;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);

    lease->wait_ms = is_away ? 0 : failover_wait_ms(&spec, run, &node);
    /* With `never`, the binding protects an attempt at its home. A first run has no home yet, and needs a lease. */
    const bool is_awaited_without_end = run->pinned && run->extras.is_bound;
    if (lease->wait_ms == INT64_MAX && !is_awaited_without_end)
        lease->wait_ms = FAILOVER_DEFAULT_MS;

    const bool is_manual_at_home = run->trigger == TRIGGER_MANUAL && !is_away;
    if (is_manual_at_home && lease->wait_ms == 0)
        lease->restart_wait_ms = failover_wait_ms(&spec, NULL, &node);

    if (!run->extras.is_bound)
        lease->extra_ms = later(lease->wait_ms - node.lease_ms, 0);
    else if (!run->pinned)
        lease->extra_ms = extra_of_bound(&spec, run, node.lease_ms);
    return STATUS_OK;
}
