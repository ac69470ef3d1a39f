/* Joins the tables of routes. openapi/openapi.yaml describes the routes for programs, docs/reference/api.md for people.
 */
#include "node/api/routes.h"

#include <assert.h>
#include <pthread.h>

static const struct route *const tables[] = {
    /* runs/ */
    run_list_routes,
    run_routes,
    output_routes,
    approval_routes,
    approve_routes,
    /* search/ */
    search_routes,
    /* rounds/ */
    round_read_routes,
    round_change_routes,
    /* cluster/ */
    cluster_routes,
    snapshot_routes,
    snapshot_file_routes,
    node_routes,
    executor_routes,
    executor_try_routes,
    quarantine_routes,
    /* hosts/ */
    host_routes,
    host_token_routes,
    host_run_routes,
    copy_list_routes,
    copy_change_routes,
    /* cron/ */
    cron_routes,
    /* jobs/ */
    ping_routes,
    job_list_routes,
    edit_routes,
    export_routes,
    import_routes,
    job_routes,
    upcoming_routes,
    explain_routes,
    version_routes,
    job_params_routes,
    backfill_routes,
    schedule_routes,
    /* trends/ */
    trend_routes,
    /* calls/ */
    call_add_routes,
    call_list_routes,
    call_change_routes,
    /* resources/ */
    calendar_and_lock_routes,
    pause_routes,
    notifier_routes,
    variable_routes,
    team_routes,
    /* access/ */
    token_routes,
    session_routes,
    session_list_routes,
    oidc_routes,
    audit_routes,
    /* monitoring/ */
    health_routes,
    metrics_routes,
    debug_routes,
    attention_routes,
    event_routes,
    timeline_routes,
    /* openapi/ */
    openapi_routes,
};

static struct route_list all;

static void join_tables(void)
{
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (const struct route *route = tables[i]; route->pattern != NULL; route++) {
            assert(all.count < ROUTES_MAX);
            assert(route->flags != 0); /* the route lacks its role */
            all.items[all.count++] = *route;
        }
}

const struct route_list *api_routes(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, join_tables); /* cannot fail */
    return &all;
}
