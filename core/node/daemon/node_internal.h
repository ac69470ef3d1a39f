/* A running node; shared by the files of the daemon. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_NODE_INTERNAL_H
#define CHRONOS_NODE_DAEMON_NODE_INTERNAL_H

#include "lib/auth/owner_token.h"
#include "node/api/api.h"
#include "node/backup/executor.h"
#include "node/daemon/condition/watch.h"
#include "node/daemon/jobs_file/last_alerts.h"
#include "node/daemon/jobs_file/watch.h"
#include "node/daemon/settings/watch.h"
#include "node/trust/member_mark.h"
#include "node/trust/trust.h"
#include "replication/cluster/node.h"
#include "node/daemon/key_watch.h"
#include "node/daemon/daemon.h"
#include "node/daemon/job_review.h"
#include "node/daemon/leader.h"
#include "node/daemon/plugins.h"
#include "node/daemon/scheduler_loading.h"
#include "node/daemon/service.h"
#include "node/daemon/shutdown_handover.h"
#include "node/daemon/starting.h"
#include "node/daemon/turn_watch.h"
#include "node/daemon/zone_watch.h"
#include "lib/http/http.h"
#include "node/agent_server/node.h"
#include "exec/trace/trace.h"

enum { PAGE_URL_SIZE = 512 };

/* The parts start in the order of these members and stop in reverse order. */
struct node {
    const struct config *config;
    const struct config_sources *sources;
    struct config *reloaded; /* the newest that SIGHUP has read; NULL: none */
    struct daemon_restore restore;
    const struct clock *clock;
    uv_loop_t loop;
    struct plugins plugins;
    struct trust *trust;
    struct member_mark member_mark;
    struct cluster_config cluster_config;
    struct cluster *cluster;
    struct scheduler *scheduler;
    struct backup_config backup;
    struct leader leader;
    struct shutdown_handover handover;
    struct trace *trace; /* NULL: tracing.otlp_endpoint is not set */
    struct runner *runner;
    struct agent_server *agent_server;
    struct api *api;
    struct http_server *server;
    struct owner_token_file owner_token;
    char page_url[PAGE_URL_SIZE]; /* ends with "/"; "": the node has no port */
    uv_signal_t terminate, interrupt, hangup, quit;
    uv_timer_t insecure, drill;
    struct service service;
    struct starting starting;
    struct zone_watch zone_watch;
    struct key_watch key_watch;
    struct condition_watch condition_watch;
    struct settings_watch settings;
    struct jobs_watch jobs_watch;
    struct last_alerts last_alerts;
    struct job_review job_review;
    struct scheduler_loading scheduler_loading;
    struct turn_watch turn_watch;
    struct tls_files raft_tls;
    struct tokens *tokens; /* until the API takes ownership */
    struct keyring *keys;  /* of secret variables */
    struct daemon_end end;
    const char *aside; /* DAEMON_BEGINS_ANEW: why the content of the data directory is moved aside; NULL: it stays */
    bool stopping;
};

#endif
