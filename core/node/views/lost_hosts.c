/* Hosts that were lost together, for a reader with a scope. */
#include <inttypes.h>
#include <stdio.h>

#include "node/views/problems.h"
#include "state/hosts/match.h"
#include "state/tables.h"

enum status problem_fit_scope(struct state_view *view, const struct scope *scope, struct problem *problem,
                              struct error *err)
{
    if (problem->key.kind != PROBLEM_HOSTS_LOST || scope_is_all(scope))
        return STATUS_OK;
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_names names = {.count = 0};
    struct host_row host;
    int64_t count = 0;
    while (rows_next(&rows, &host)) {
        if (!host_is_missed(&host) || host.since_ms < problem->since_ms || host.since_ms > problem->last_ms ||
            !host_serves_scope(host.scopes, (struct bytes){scope->tags, scope->tags_size}))
            continue;
        count++;
        host_names_add(&names, host.name);
    }
    problem_set_lost_hosts(problem, count, names.text);
    return rows_end(&rows, count > 0 ? STATUS_OK : STATUS_NOT_FOUND);
}
