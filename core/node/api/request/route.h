/* Each file with handlers ends with a table of its routes, and node/api/routes.c joins the tables. */
#ifndef CHRONOS_NODE_API_REQUEST_ROUTE_H
#define CHRONOS_NODE_API_REQUEST_ROUTE_H

#include "lib/auth/caller.h"
#include "lib/http/router.h"

enum { ROUTES_MAX = 256 };

/* Each route has a role or one of the first two flags; node/api/routes.c checks it. */
enum route_flags {
    ROUTE_ROLE = 7,   /* mask: the least role (enum role) that may use the route */
    ROUTE_PUBLIC = 8, /* never needs a token; its path has no parameters */
    /* Needs none, and no check of Host, Origin and Content-Type: the path has a secret parameter. Other paths with the
     * same beginning need none either. */
    ROUTE_SECRET_PATH = 16,
    ROUTE_CLUSTER = 32,          /* concerns all jobs: only for a role without a scope */
    ROUTE_OF_NODE = 128,         /* concerns this node, so it also answers before the node has joined a cluster */
    ROUTE_DIRECT = 256,          /* acts without a command in the log, where apply would check the token */
    ROUTE_METRICS = 512,         /* its path is metrics.path of the configuration */
    ROUTE_WHILE_DRAINING = 1024, /* a write that a node accepts while it shuts down */
    ROUTE_RECONNECTS = 2048,     /* brings a node without a leader back, so its own tokens need no confirmation then */
    ROUTE_OPEN_CLUSTER = 4096,   /* a node that is open to the network without tokens lets each caller use it */
    ROUTE_NOT_ANONYMOUS = 8192,  /* shows what is masked for a viewer without a token */
    ROUTE_SIGN_IN = 64,          /* needs no token, but other methods of the same path do; its path has no parameters */
};

/* All tables, in the order of the folders. The last row of a table has no pattern. */
#define ROUTE_TABLES(X)                                                                                                \
    X(run_list_routes)                                                                                                 \
    X(run_routes)                                                                                                      \
    X(failover_routes)                                                                                                 \
    X(settings_routes)                                                                                                 \
    X(output_routes)                                                                                                   \
    X(approval_routes)                                                                                                 \
    X(approve_routes)                                                                                                  \
    X(cancel_routes)                                                                                                   \
    X(search_routes)                                                                                                   \
    X(round_read_routes)                                                                                               \
    X(pipeline_routes)                                                                                                 \
    X(round_change_routes)                                                                                             \
    X(cluster_routes)                                                                                                  \
    X(snapshot_routes)                                                                                                 \
    X(snapshot_file_routes)                                                                                            \
    X(node_crontab_routes)                                                                                             \
    X(node_drain_routes)                                                                                               \
    X(node_routes)                                                                                                     \
    X(node_token_routes)                                                                                               \
    X(node_join_routes)                                                                                                \
    X(cluster_key_routes)                                                                                              \
    X(executor_routes)                                                                                                 \
    X(executor_try_routes)                                                                                             \
    X(quarantine_routes)                                                                                               \
    X(host_routes)                                                                                                     \
    X(host_token_routes)                                                                                               \
    X(installer_routes)                                                                                                \
    X(host_run_routes)                                                                                                 \
    X(copy_list_routes)                                                                                                \
    X(copy_change_routes)                                                                                              \
    X(cron_routes)                                                                                                     \
    X(cron_order_routes)                                                                                               \
    X(ping_routes)                                                                                                     \
    X(job_list_routes)                                                                                                 \
    X(edit_document_routes)                                                                                            \
    X(edit_switch_routes)                                                                                              \
    X(edit_run_routes)                                                                                                 \
    X(export_routes)                                                                                                   \
    X(import_routes)                                                                                                   \
    X(describe_routes)                                                                                                 \
    X(job_routes)                                                                                                      \
    X(time_routes)                                                                                                     \
    X(upcoming_routes)                                                                                                 \
    X(explain_routes)                                                                                                  \
    X(version_routes)                                                                                                  \
    X(job_params_routes)                                                                                               \
    X(backfill_routes)                                                                                                 \
    X(schedule_routes)                                                                                                 \
    X(check_routes)                                                                                                    \
    X(trial_routes)                                                                                                    \
    X(trend_routes)                                                                                                    \
    X(call_add_routes)                                                                                                 \
    X(call_list_routes)                                                                                                \
    X(hook_routes)                                                                                                     \
    X(call_change_routes)                                                                                              \
    X(calendar_and_lock_routes)                                                                                        \
    X(pause_routes)                                                                                                    \
    X(mute_routes)                                                                                                     \
    X(notifier_routes)                                                                                                 \
    X(variable_routes)                                                                                                 \
    X(team_routes)                                                                                                     \
    X(plan_routes)                                                                                                     \
    X(source_routes)                                                                                                   \
    X(drift_routes)                                                                                                    \
    X(token_routes)                                                                                                    \
    X(session_routes)                                                                                                  \
    X(session_grant_routes)                                                                                            \
    X(session_list_routes)                                                                                             \
    X(oidc_routes)                                                                                                     \
    X(proxy_routes)                                                                                                    \
    X(audit_routes)                                                                                                    \
    X(health_routes)                                                                                                   \
    X(metrics_routes)                                                                                                  \
    X(debug_routes)                                                                                                    \
    X(problem_routes)                                                                                                  \
    X(retry_routes)                                                                                                    \
    X(dismiss_routes)                                                                                                  \
    X(attention_routes)                                                                                                \
    X(event_routes)                                                                                                    \
    X(timeline_routes)                                                                                                 \
    X(forecast_routes)                                                                                                 \
    X(openapi_routes)

#define ROUTE_TABLE_DECLARE(name) extern const struct route name[];
ROUTE_TABLES(ROUTE_TABLE_DECLARE)

#endif
