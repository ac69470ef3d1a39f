#include "node/daemon/daemon.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/attempt/jobs_file/echo.h"
#include "exec/attempt/jobs_file/inherited.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/daemon/bus_error.h"
#include "node/daemon/crash_handlers.h"
#include "node/daemon/drill.h"
#include "node/daemon/jobs_file/process.h"
#include "node/daemon/log_output.h"
#include "node/daemon/node_internal.h"
#include "node/daemon/parts.h"
#include "node/daemon/references.h"
#include "node/daemon/reload.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/tokens_mark.h"
#include "node/daemon/warnings.h"
#include "node/runner/jobs_file/hooks.h"
#include "node/runner/runner.h"
#include "node/web/web.h"
#include "replication/cluster/cluster.h"
#include "replication/cluster/pinning.h"
#include "replication/cluster/members.h"
#include "state/scheduler/messages/flush.h"

enum { DRILL_LOOK_MS = 20 };

/* --- stopping: wait for the runs, then stop the cluster, then close the server --- */

static void on_server_closed(void *arg)
{
    struct node *node = arg;
    node->server = NULL;
}

static void close_handle(uv_handle_t *handle)
{
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

static void on_cluster_stopped(void *arg)
{
    struct node *node = arg;
    http_server_close(node->server, on_server_closed, node);
    api_close(node->api);
    close_handle((uv_handle_t *)&node->terminate);
    close_handle((uv_handle_t *)&node->interrupt);
    close_handle((uv_handle_t *)&node->hangup);
    if (node->sources->jobs != NULL)
        close_handle((uv_handle_t *)&node->quit);
    close_handle((uv_handle_t *)&node->insecure);
    close_handle((uv_handle_t *)&node->drill);
    shutdown_handover_close(&node->handover);
    service_close(&node->service);
    zone_watch_close(&node->zone_watch);
    key_watch_close(&node->key_watch);
    condition_watch_close(&node->condition_watch);
    jobs_watch_close(&node->jobs_watch);
    job_review_close(&node->job_review);
    turn_watch_close(&node->turn_watch);
    backup_executor_close();
}

/* During the stop, requests that wait for the cluster still get their answers. */
static void on_drained(void *arg)
{
    struct node *node = arg;
    http_server_drain(node->server);
    cluster_stop(node->cluster, on_cluster_stopped, node);
}

/* Hands over only after the withdrawal, because nothing can be committed while leadership moves. */
static void on_withdrawn(void *arg)
{
    struct node *node = arg;
    shutdown_handover_begin(&node->handover);
}

static void drain(struct node *node, int64_t timeout_ms)
{
    runner_drain(node->runner, timeout_ms, on_withdrawn, on_drained, node);
}

static void begin_stopping(struct node *node)
{
    struct cluster_status cluster;
    node->stopping = true;
    cluster_status_get(node->cluster, &cluster);
    node->leader.holds_due_times = cluster.member_count <= 1;
    api_drain(node->api);
    agent_server_stop(node->agent_server);
    condition_watch_stop(&node->condition_watch);

    const bool leads_alone = cluster.member_count <= 1 && node->leader.leads;
    const bool runs_file = node->config->jobs.is_used && !node->leader.awaits_jobs;
    const bool may_owe_alerts = leads_alone && runs_file && scheduler_has_notifiers(node->scheduler);
    if (may_owe_alerts)
        last_alerts_send(node, drain);
    else
        drain(node, node->config->server.shutdown_timeout_ms);
}

/* The unit lets systemd send SIGINT for a restart, and says so in this variable. Elsewhere SIGINT is Ctrl-C. Version
 * 0.5.0 would not stop in order at any other signal, and an upgrade restarts it under the new unit. */
static bool means_restart(int number)
{
    const char *name = getenv("SERVICE_RESTART_SIGNAL");
    return number == SIGINT && name != NULL && strcmp(name, "SIGINT") == 0;
}

/* The end of a container kills its commands without a warning, so under --jobs they get their signal first. */
static void interrupt_stop(struct node *node, int number)
{
    if (!node->config->jobs.is_used) {
        LOG_WARN("second signal: exiting immediately", LOG_INT("signal", number));
        _exit(1);
    }
    if (node->end.why == DAEMON_INTERRUPTED) {
        LOG_WARN("third signal: exiting immediately", LOG_INT("signal", number));
        _exit(1);
    }

    LOG_WARN("second signal: cancelling the runs; a third signal exits immediately", LOG_INT("signal", number));
    node->end.why = DAEMON_INTERRUPTED;
    node->last_alerts.cancel_ms = 0;
    runner_end_wait(node->runner);
}

static void on_stop_signal(uv_signal_t *handle, int number)
{
    struct node *node = handle->data;
    if (node->stopping) {
        interrupt_stop(node, number);
        return;
    }
    if (means_restart(number))
        runner_keep_commands(node->runner);
    LOG_INFO(means_restart(number) ? "stopping for a restart: commands continue, and other runs may end first"
                                   : "stopping: waiting for runs to end",
             LOG_INT("signal", number), LOG_MS("at_most", node->config->server.shutdown_timeout_ms),
             LOG_STRING("setting", "server.shutdown_timeout"));
    runner_log_awaited(node->runner);
    service_stopping(&node->service);
    begin_stopping(node);
}

/* Ends the node, which then starts again with an empty data directory. */
static void begin_anew(struct node *node, const char *aside)
{
    if (node->stopping)
        return; /* a user removed it: it does not rejoin */
    node->end.why = DAEMON_BEGINS_ANEW;
    node->aside = aside;
    begin_stopping(node);
}

static void on_superseded(void *arg, const char *address)
{
    struct node *node = arg;
    (void)snprintf(node->end.join, sizeof node->end.join, "%s", address); /* the transport limits it */
    begin_anew(node, CLUSTER_ASIDE_RESTORE);
}

static void on_invited(void *arg)
{
    begin_anew(arg, CLUSTER_ASIDE_JOIN);
}

static void on_trust(void *arg, enum trust_event event)
{
    struct node *node = arg;
    if (event == TRUST_SIGN_IN)
        api_set_users(node->api, trust_sign_in(node->trust));
    if (node->stopping)
        return;

    if (event == TRUST_KEYS) {
        scheduler_keys_changed(node->scheduler);
        agent_server_keys_changed(node->agent_server);
    } else if (event == TRUST_SIGN_IN) {
        settings_watch_look(&node->settings);
    } else if (event == TRUST_CONFIRMED) {
        api_wake(node->api);
    } else if (event == TRUST_ROSTER) {
        api_copy_tokens(node->api);
        agent_server_follow_address(node->agent_server);
        member_mark_follow(&node->member_mark, node->cluster, trust_roster(node->trust) != NULL);
        if (config_raft_is_plain(node->config) && cluster_links_are_secure(node->cluster)) /* by the first join token */
            (void)tokens_mark_update(node->config->auth.enabled, false); /* after a failure, commands stay refused */
    } else if (event == TRUST_JOINED) {
        begin_anew(node, NULL); /* the next start moves the data aside, as it does after a crash */
    }
}

static void on_second(void *arg)
{
    struct node *node = arg;
    if (node->stopping)
        return;
    node->end.why = DAEMON_IS_SECOND;
    begin_stopping(node);
}

/* SIGHUP comes from log rotation after it has renamed the file, and from users who have changed the
 * configuration. */
static void on_hangup(uv_signal_t *handle, int number)
{
    struct node *node = handle->data;
    (void)number;
    if (node->restore.drill == DRILL_NONE)
        reload_all(node);
    else if (!node->stopping) /* its terminal was closed */
        begin_stopping(node);
}

/* --- a drill --- */

static void look_at_drill(uv_timer_t *timer)
{
    struct node *node = timer->data;
    if (!node->leader.leads || node->stopping)
        return;
    (void)uv_timer_stop(timer); /* cannot fail */
    drill_report(node->config, node->restore.file);
    if (node->restore.drill == DRILL_ENDS)
        begin_stopping(node);
}

/* --- starting --- */

static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit); /* on failure the limit stays, and the node accepts fewer connections */
}

/* Affects the calling thread and the threads that it starts later. */
static void mask_hangups(int how)
{
    sigset_t hangup;
    (void)sigemptyset(&hangup); /* these three fail only for an invalid signal number */
    (void)sigaddset(&hangup, SIGHUP);
    (void)pthread_sigmask(how, &hangup, NULL);
}

static enum status start_signals(struct node *node, struct error *err)
{
    int failed = uv_signal_init(&node->loop, &node->terminate);
    failed |= uv_signal_init(&node->loop, &node->interrupt);
    failed |= uv_signal_init(&node->loop, &node->hangup);
    failed |= uv_timer_init(&node->loop, &node->insecure);
    failed |= uv_timer_init(&node->loop, &node->drill);
    node->terminate.data = node->interrupt.data = node->hangup.data = node->insecure.data = node->drill.data = node;
    failed |= uv_signal_start(&node->terminate, on_stop_signal, SIGTERM);
    failed |= uv_signal_start(&node->interrupt, on_stop_signal, SIGINT);
    failed |= uv_signal_start(&node->hangup, on_hangup, SIGHUP);
    if (failed == 0 &&
        (config_http_is_open(node->config) || config_http_is_plain(node->config) || config_raft_is_open(node->config) ||
         node->raft_tls.cert_file != NULL || node->config->server.tls_cert_file != NULL))
        timer_start(&node->insecure, warn_insecure, 0, 0);
    if (failed == 0 && node->restore.drill != DRILL_NONE)
        timer_start(&node->drill, look_at_drill, DRILL_LOOK_MS, DRILL_LOOK_MS);
    return failed == 0 ? STATUS_OK : error_set(err, STATUS_INTERNAL, "install signal handlers");
}

static enum status start_jobs_file(struct node *node, struct error *err)
{
    TRY(jobs_process_keep_name(node->config, err));
    TRY(inherited_record(node->sources->environment, plugin_secret_resolver_jobs.arg, err));
    TRY(echo_start(err));

    /* Supercronic stops at SIGQUIT, and the images of nginx and PHP make it their stop signal. */
    int failed = uv_signal_init(&node->loop, &node->quit);
    node->quit.data = node;
    if (failed == 0)
        failed = uv_signal_start(&node->quit, on_stop_signal, SIGQUIT);
    if (failed != 0)
        return error_set(err, STATUS_INTERNAL, "install signal handlers");
    return jobs_watch_start(&node->jobs_watch, node, begin_stopping, err);
}

static enum status start(struct node *node, struct error *err)
{
    static const struct parts_endings endings = {
        .superseded = on_superseded, .second = on_second, .invited = on_invited, .trust = on_trust};
    enum status status = parts_open(node, &endings, err);
    starting_end(&node->starting);
    if (status == STATUS_OK)
        status = parts_listen(node, err);
    if (status == STATUS_OK)
        status = start_signals(node, err);
    if (status == STATUS_OK && node->sources->jobs != NULL)
        status = start_jobs_file(node, err);
    if (status != STATUS_OK)
        return status;
    parts_attach(node);
    shutdown_handover_init(&node->handover, &node->loop, node->cluster);
    status = cluster_start(node->cluster, err);
    if (status == STATUS_OK && !service_start(&node->service, &node->loop, node->cluster, node->agent_server))
        status = error_set(err, STATUS_INTERNAL, "make the timer of the service manager's watchdog");
    if (status == STATUS_OK && !zone_watch_start(&node->zone_watch, &node->loop, node->cluster, node->scheduler))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks time zones");
    if (status == STATUS_OK && node->restore.drill == DRILL_NONE && !key_watch_start(&node->key_watch))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks tokens and certificates");
    if (status == STATUS_OK && node->restore.drill == DRILL_NONE)
        status = condition_watch_start(&node->condition_watch, node, err);
    if (status == STATUS_OK && !job_review_start(&node->job_review, &node->loop, node->cluster, node->runner))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks the stored jobs");
    return status;
}

static enum status finish(struct node *node, struct error *err)
{
    enum status status = STATUS_OK;
    parts_free(node);
    echo_stop();
    jobs_watch_deinit(&node->jobs_watch);
    if (node->jobs_watch.fatal.code != STATUS_OK)
        status = error_set(err, STATUS_INVALID, "%s", node->jobs_watch.fatal.message);
    if (node->end.why == DAEMON_BEGINS_ANEW && node->aside != NULL)
        status = cluster_move_aside(&node->cluster_config, node->aside, err);
    config_free(node->reloaded);
    plugins_unload(&node->plugins);
    (void)uv_loop_close(&node->loop);
    return status;
}

/* If the start fails half-way, the process ends: the kernel closes what was opened, and every store survives that. */
enum status daemon_run(const struct config *config, const struct config_sources *sources,
                       const struct jobs_settings *jobs, const struct daemon_restore *restore, config_report report,
                       void *arg, struct daemon_end *ret_end, struct error *err)
{
    static struct node node;
    static struct keyring *keys; /* stays until the process ends: a thread that was abandoned may use it */
    node = (struct node){.config = config, .sources = sources, .restore = *restore, .clock = &clock_system};
    (void)umask(077);        /* only this user may read the data */
    mask_hangups(SIG_BLOCK); /* a SIGHUP during the start is handled when the loop runs */
    bus_errors_catch(config->cluster.data_dir);
    raise_file_limit();
    key_watch_init(&node.key_watch, &node);
    enum status status = log_output_open(config, err);
    if (status == STATUS_OK && sources->jobs != NULL)
        status = jobs_process_read(config, jobs, &node.jobs_watch, err);
    if (status == STATUS_OK)
        status = checks_security(config, report, arg, err);
    if (status == STATUS_OK)
        status = checks_shell(config, true, report, arg, err);
    if (status == STATUS_OK)
        status = checks_tokens(config, report, arg, &node.tokens, err);
    if (keys == NULL)
        keys = keyring_new();
    node.keys = keys;
    if (status == STATUS_OK && keys == NULL)
        status = error_no_memory(err);
    if (status == STATUS_OK)
        status = checks_secret_keys(config, report, arg, node.keys, err);
    if (status == STATUS_OK)
        status = checks_tls(config, report, arg, err);
    if (status == STATUS_OK)
        status = checks_backup(config, report, arg, err);
    if (status == STATUS_OK)
        status = references_guard(config, sources->file, err);
    if (status == STATUS_OK && uv_loop_init(&node.loop) != 0)
        status = error_set(err, STATUS_INTERNAL, "make the event loop");
    if (status == STATUS_OK)
        status = plugins_load(config, report, arg, &node.plugins, err);
    if (status == STATUS_OK) {
        crash_handlers_install(node.plugins.registry);
        status = start(&node, err);
    }
    mask_hangups(SIG_UNBLOCK);
    if (status != STATUS_OK)
        return status;
    warn_at_start(config);
    LOG_INFO("chronos started", LOG_STRING("version", CHRONOS_VERSION), LOG_STRING("node_id", config->cluster.node_id),
             LOG_STRING("data_dir", config->cluster.data_dir), LOG_STRING("backend", config->storage.backend));
    if (web_files[0].path != NULL && node.page_url[0] != '\0')
        LOG_INFO("web page", LOG_STRING("url", node.page_url));
    turn_watch_start(&node.turn_watch, &node.loop);
    timer_run_loop(&node.loop);
    *ret_end = node.end;
    status = finish(&node, err);
    LOG_INFO("stopped");
    return status;
}
