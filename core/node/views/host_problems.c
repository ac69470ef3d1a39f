/* Problems of hosts that belong to no job, for a reader with a scope. It sees the part that is about its own hosts. */
#include <string.h>

#include "node/views/problems.h"
#include "state/differences/rows.h"
#include "state/hosts/match.h"
#include "state/tables.h"
#include "state/sources/record.h"

static bool is_own(const struct scope *scope, const struct host_row *host)
{
    return host_serves_scope(host->scopes, (struct bytes){scope->tags, scope->tags_size});
}

static enum status fit_lost_hosts(struct state_view *view, const struct scope *scope, struct problem *problem,
                                  struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_names names = {.count = 0};
    struct host_row host;
    int64_t count = 0;
    while (rows_next(&rows, &host)) {
        if (!host_is_missed(&host) || host.since_ms < problem->since_ms || host.since_ms > problem->last_ms ||
            !is_own(scope, &host))
            continue;
        count++;
        host_names_add(&names, host.name);
    }
    problem_set_lost_hosts(problem, count, names.text);
    return rows_end(&rows, count > 0 ? STATUS_OK : STATUS_NOT_FOUND);
}

/* Orders and crontabs may name the jobs of other scopes; those of its own jobs are problems of these. A host has one
 * difference of each other kind. */
static enum status fit_difference(struct state_view *view, const struct scope *scope, struct problem *problem,
                                  struct error *err)
{
    if (problem->key.kind == PROBLEM_ORDER || problem->key.kind == PROBLEM_CRON_LINES)
        return STATUS_NOT_FOUND;
    struct rows rows = rows_of(view, KEY(&differing_hosts_table, HOSTS_SERIAL, problem->key.variant), err);
    struct host_names names = {.count = 0};
    struct differing_host member;
    struct host_row host;
    enum status status = STATUS_OK;
    int64_t count = 0;
    while (!status && rows_next(&rows, &member)) {
        status = row_get(view, KEY(&hosts_table, key_number(&rows.key, 2)), &host, err);
        if (status || !is_own(scope, &host))
            continue;
        if (count++ == 0)
            difference_speak_for(problem, host.name, &member);
        host_names_add(&names, host.name);
    }
    problem->count = problem->host_count = count;
    memcpy(problem->hosts, names.text, sizeof names.text);
    return rows_end(&rows, status || count > 0 ? status : STATUS_NOT_FOUND);
}

enum status problem_fit_scope(struct state_view *view, const struct scope *scope, struct problem *problem,
                              struct error *err)
{
    if (problem->key.kind == PROBLEM_FAILING_LINES) /* it names jobs of any scope */
        return scope_sees_all(scope) ? STATUS_OK : STATUS_NOT_FOUND;
    if (problem->key.kind == PROBLEM_SYSTEM && scope_has_conflict(view, problem->key.serial, scope))
        return STATUS_OK;
    if (problem->key.kind == PROBLEM_SYSTEM)
        return scope_sees_all(scope) ? STATUS_OK : STATUS_NOT_FOUND;
    if (problem_serial_is_job(problem->key.serial) || scope_is_all(scope))
        return STATUS_OK;
    return (problem->key.kind == PROBLEM_HOSTS_LOST ? fit_lost_hosts : fit_difference)(view, scope, problem, err);
}
