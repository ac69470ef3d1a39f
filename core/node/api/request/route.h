/* Each file with handlers ends with a table of its routes, and node/api/routes.c joins the tables. */
#ifndef CHRONOS_NODE_API_REQUEST_ROUTE_H
#define CHRONOS_NODE_API_REQUEST_ROUTE_H

#include "lib/auth/caller.h"
#include "lib/http/router.h"

enum { ROUTES_MAX = 160 };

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
    ROUTE_SIGN_IN = 64,          /* needs no token, but other methods of the same path do; its path has no parameters */
};

/* The last row of a table has no pattern. */
extern const struct route run_list_routes[], run_routes[], output_routes[], approval_routes[], approve_routes[];
extern const struct route cluster_routes[], snapshot_routes[], snapshot_file_routes[], node_routes[], executor_routes[],
    executor_try_routes[], quarantine_routes[];
extern const struct route host_routes[], host_token_routes[], host_run_routes[], copy_list_routes[],
    copy_change_routes[];
extern const struct route cron_routes[];
extern const struct route search_routes[];
extern const struct route trend_routes[];
extern const struct route call_add_routes[], call_list_routes[], call_change_routes[];
extern const struct route round_read_routes[], round_change_routes[];
extern const struct route ping_routes[], job_list_routes[], edit_routes[], export_routes[], import_routes[],
    job_routes[], upcoming_routes[], explain_routes[], version_routes[], job_params_routes[], backfill_routes[],
    schedule_routes[];
extern const struct route calendar_and_lock_routes[], pause_routes[], notifier_routes[], variable_routes[],
    team_routes[];
extern const struct route token_routes[], session_routes[], session_list_routes[], oidc_routes[], audit_routes[];
extern const struct route health_routes[], metrics_routes[], debug_routes[], attention_routes[], event_routes[],
    timeline_routes[];
extern const struct route openapi_routes[];

#endif
