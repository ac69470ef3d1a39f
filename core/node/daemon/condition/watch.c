/* Turns findings that last into system problems, or into local alerts where the log cannot carry them. */
#include "node/daemon/condition/watch.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/daemon/condition/alert_thread.h"
#include "node/daemon/condition/broken_plugins.h"
#include "node/daemon/condition/settings.h"
#include "node/daemon/condition/tokens.h"
#include "node/daemon/node_internal.h"
#include "node/daemon/plugin_files.h"
#include "node/runner/consent/job_user.h"
#include "replication/cluster/members.h"
#include "replication/cluster/pinning.h"

enum { EARLY_LOOK_MS = 200 }; /* the first look, if the start itself has caused a problem */

struct look {
    struct condition_watch *watch;
    const struct condition_facts *facts;
    const struct findings *findings;
};

static const struct finding *find(const struct findings *findings, enum system_kind kind, const char *subject)
{
    for (uint32_t i = 0; i < findings->count; i++)
        if (findings->items[i].kind == kind && strcmp(findings->items[i].subject, subject) == 0)
            return &findings->items[i];
    return NULL;
}

static void count_looks(struct findings *findings, const struct findings *before)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        struct finding *finding = &findings->items[i];
        const struct finding *same = find(before, finding->kind, finding->subject);
        finding->looks = (same != NULL ? same->looks : 0) + (finding->cause[0] != '\0');
    }
}

/* --- problems --- */

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct condition_watch *watch = arg;
    (void)token;
    (void)outcome; /* after a refusal, the next look finds the same difference */
    watch->in_flight--;
}

static void propose(struct condition_watch *watch, const struct system_problem *problem)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    system_problem_encode(problem, &command);
    if (command.failed != STATUS_OK)
        return;

    struct error ignored; /* the next look finds the same difference */
    const enum status status = cluster_propose(watch->node->cluster, PROPOSE_REPORT, buffer_bytes(&command),
                                               (struct waiter){on_proposed, watch, 0}, &ignored);
    watch->in_flight += status == STATUS_OK;
}

static bool end_if_over(void *arg, const struct problem *problem)
{
    const struct look *look = arg;
    const enum system_kind kind = system_kind_of(problem->key.serial);
    if (condition_is_judged(look->facts, kind, problem->values) && find(look->findings, kind, problem->values) == NULL)
        propose(look->watch, &(struct system_problem){.kind = kind, .subject = problem->values});
    return true;
}

static enum status open_if_lasting(const struct look *look, const struct finding *finding, struct error *err)
{
    const bool lasts = finding->cause[0] != '\0' && finding->looks > finding->patience;
    if (!lasts || !condition_is_judged(look->facts, finding->kind, finding->subject))
        return STATUS_OK;

    struct problem stored;
    const enum status status =
        state_get_system_problem(look->facts->view, finding->kind, finding->subject, &stored, err);
    TRY(or_absent(status));
    if (status == STATUS_NOT_FOUND || strcmp(stored.failed.error, finding->cause) != 0)
        propose(look->watch, &(struct system_problem){.kind = finding->kind,
                                                      .subject = finding->subject,
                                                      .cause = finding->cause,
                                                      .command = finding->command});
    return STATUS_OK;
}

static enum status follow_problems(struct look *look, struct error *err)
{
    const struct cluster_status *cluster = look->facts->cluster;
    const bool is_current = cluster->is_ready && !cluster->is_behind && look->watch->in_flight == 0;
    if (!is_current)
        return STATUS_OK;

    for (uint32_t i = 0; i < look->findings->count; i++)
        TRY(open_if_lasting(look, &look->findings->items[i], err));
    return state_walk_system_problems(look->facts->view, end_if_over, look, err);
}

/* --- what the log cannot carry --- */

static void copy_notifiers(struct condition_watch *watch)
{
    struct notifier_copies *copies = NULL;
    struct error err;
    const enum status status =
        notifier_copies_new(cluster_state(watch->node->cluster), watch->node->runner, &copies, &err);
    watch->must_copy_notifiers = status != STATUS_OK;
    if (status == STATUS_OK)
        alert_thread_set_notifiers(watch->alerts, copies);
    else
        LOG_WARN("the notifiers cannot be read", LOG_ERROR_FIELD(&err));
}

void condition_watch_follow(struct condition_watch *watch, const struct state_changes *changes)
{
    if (watch->alerts != NULL && (changes == NULL || notifier_copies_are_outdated_by(changes)))
        copy_notifiers(watch);
}

static void set_cause(struct condition_watch *watch, enum local_kind kind, const struct buffer *cause)
{
    /* While the cluster cannot write, no entry shows that the executors or allowed users of this node have changed. */
    watch->must_copy_notifiers |= cause->size > 0;
    alert_thread_set_cause(watch->alerts, kind, cause->size > 0 ? cause->data : "");
}

static void follow_disk_fault(struct condition_watch *watch, enum disk_fault fault, enum local_kind kind)
{
    auto_buffer struct buffer cause = {.limit = ERROR_TEXT_SIZE};
    if (own_disk_has_fault(&watch->disk, fault))
        own_disk_describe(&watch->disk, fault, &cause);
    set_cause(watch, kind, &cause);
}

/* Takes what the alert thread has found, and passes the verdict on to the API and the other nodes. */
static void publish_disk(struct condition_watch *watch)
{
    struct past_stall stall;
    watch->disk.waits = alert_thread_waits(watch->alerts, &stall);
    const bool is_blocked = disk_waits_longest(&watch->disk.waits) >= LOOKS_BRIEFLY;
    cluster_set_disk_fault(watch->node->cluster, own_disk_worst_fault(&watch->disk), is_blocked);
    cluster_note_stall(watch->node->cluster, stall);
}

static void on_disk_changed(uv_async_t *async)
{
    struct condition_watch *watch = async->data;
    if (watch->alerts != NULL)
        publish_disk(watch);
}

/* A problem would need a write to the disk that it is about. */
static void follow_own_disk(struct condition_watch *watch, const struct condition_facts *facts)
{
    struct disk_activity activity = cluster_disk_activity(watch->node->cluster);
    if (facts->cluster->is_removed)
        activity.missing_directory = NULL; /* its operator is cleaning up */
    own_disk_look(&watch->disk, &activity, cluster_running_log_write(watch->node->cluster));
    alert_thread_set_disk(watch->alerts, &watch->disk);
    publish_disk(watch);

    follow_disk_fault(watch, DISK_FAULT_SLOW, LOCAL_SLOW_DISK);
    follow_disk_fault(watch, DISK_FAULT_MISSING, LOCAL_DATA_MISSING);
}

/* This node cannot tell dead members from a partition, so the words fit both. */
static void explain_lost_quorum(const struct condition_watch *watch, const struct cluster_status *cluster,
                                struct buffer *out)
{
    auto_buffer struct buffer missing = {.limit = ERROR_TEXT_SIZE};
    uint32_t reachable = 0;
    for (uint32_t i = 0; i < cluster->member_count; i++) {
        if (cluster->members[i].is_reachable)
            reachable++;
        else
            buffer_appendf(&missing, "%s%s", missing.size == 0 ? ", and cannot reach " : ", ",
                           cluster->members[i].name);
    }

    const bool has_majority = 2 * reachable > cluster->member_count;
    const bool is_stalled = own_disk_has_fault(&watch->disk, DISK_FAULT_STALLED);
    buffer_append_string(out, "it has had no leader for a minute");
    if (has_majority && (is_stalled || own_disk_prevents_election(&watch->disk))) {
        buffer_append_string(out, "; ");
        own_disk_describe(&watch->disk, is_stalled ? DISK_FAULT_STALLED : DISK_FAULT_SLOW, out);
        return;
    }

    buffer_appendf(out, "%.300s; the cluster starts no runs unless a majority of its nodes is connected",
                   missing.size > 0 ? missing.data : "");
    if (has_majority)
        buffer_append_string(out, " and can write to its disks; see the logs of the other nodes");
}

static void follow_quorum(struct condition_watch *watch, const struct condition_facts *facts)
{
    const struct cluster_status *cluster = facts->cluster;
    const bool lacks_leader = !cluster->is_ready && !cluster->is_removed && cluster->member_count > 1;
    watch->looks_without_leader = lacks_leader ? watch->looks_without_leader + 1 : 0;

    auto_buffer struct buffer cause = {.limit = ERROR_TEXT_SIZE};
    if (watch->looks_without_leader > LOOKS_PER_MINUTE)
        explain_lost_quorum(watch, cluster, &cause);
    set_cause(watch, LOCAL_QUORUM, &cause);
}

/* Such a leader starts no run, and a notification is a run. */
static void follow_full_disk(struct condition_watch *watch, const struct condition_facts *facts)
{
    const bool is_full = facts->cluster->is_leader && facts->cluster->disk == DISK_CRITICAL;
    watch->looks_with_full_disk = is_full ? watch->looks_with_full_disk + 1 : 0;

    auto_buffer struct buffer cause = {.limit = ERROR_TEXT_SIZE};
    if (watch->looks_with_full_disk > LOOKS_PER_MINUTE)
        buffer_appendf(&cause, "it is the leader, so the cluster starts no runs; %s" FULL_DISK_ADVICE,
                       facts->cluster->lacks_inodes ? "its disk has few free inodes (df -i); " : "");
    set_cause(watch, LOCAL_FULL_DISK, &cause);
}

/* Most causes take a minute to appear, so their absence after a start proves nothing. */
static void follow_recovery(struct condition_watch *watch, const struct cluster_status *cluster)
{
    const bool is_current = cluster->is_removed || (cluster->is_ready && !cluster->is_behind);
    const bool is_disk_slow = watch->disk.slow.has_lost_role || disk_waits_longest(&watch->disk.waits) > 0;
    const bool is_disk_well = !is_disk_slow && watch->looks_with_full_disk == 0;
    alert_thread_set_well(watch->alerts, is_current && is_disk_well);
}

/* --- the look --- */

static enum status look_at(struct condition_watch *watch, const struct condition_facts *facts, struct error *err)
{
    downtime_look(&watch->node->leader.downtime, &watch->node->loop, facts->cluster->is_ready, facts->now_ms);
    follow_own_disk(watch, facts);
    follow_quorum(watch, facts);
    follow_full_disk(watch, facts);
    follow_recovery(watch, facts->cluster);
    if (facts->cluster->is_removed)
        return STATUS_OK;

    struct findings *findings = &watch->findings[1 - watch->newest];
    TRY(condition_check(facts, findings, err));
    TRY(condition_check_settings(facts, watch->node->settings.statements, findings, err));
    condition_check_tokens(facts, api_issued_tokens(watch->node->api), findings);
    condition_check_plugins(facts, &watch->node->plugins, findings);
    plugin_files_check(&watch->node->plugins, &watch->node->loop, facts, findings);
    count_looks(findings, &watch->findings[watch->newest]);
    watch->newest = 1 - watch->newest;

    struct look look = {watch, facts, findings};
    TRY(follow_problems(&look, err));
    return calendar_watch_look(&watch->calendars, watch->node->cluster, facts, err);
}

static bool blocks_consent(const struct node *node)
{
    const bool has_plain_port = config_raft_is_plain(node->config) && !cluster_links_are_secure(node->cluster);
    return has_plain_port && runner_has_consent(node->runner);
}

static bool bypasses_tokens(const struct node *node)
{
    return config_raft_bypasses_tokens(node->config) && !cluster_links_are_secure(node->cluster);
}

static enum status gather_and_look(struct condition_watch *watch, struct error *err)
{
    const struct node *node = watch->node;
    struct cluster_status cluster;
    struct http_stats http;
    struct state_view view;
    cluster_status_get(node->cluster, &cluster);
    http_server_stats(node->server, &http);
    TRY(state_view_begin(cluster_state(node->cluster), &view, err));

    const struct condition_facts facts = {
        .node = cluster_node_id(node->cluster),
        .cluster = &cluster,
        .links = node->cluster,
        .outages = &watch->outages,
        .view = &view,
        .scheduler = node->scheduler,
        .now_ms = cluster_wall_ms(node->cluster),
        .output_pressure = runner_output_pressure(node->runner),
        .clock_tolerance_ms = node->config->scheduler.clock_tolerance_ms,
        .link_certificate = {tls_context_begins_s(cluster_tls(node->cluster)), cluster_tls_expires_s(node->cluster)},
        .link_ca = tls_context_ca_life(cluster_tls(node->cluster)),
        .http_certificate = {http.certificate_begins_s, http.certificate_expires_s},
        .blocks_consent = blocks_consent(node),
        .bypasses_tokens = bypasses_tokens(node),
    };
    const enum status status = look_at(watch, &facts, err);
    state_view_end(&view);
    return status;
}

static void on_timer(uv_timer_t *timer)
{
    struct condition_watch *watch = timer->data;
    if (watch->node->stopping)
        return;

    runner_follow_keys(watch->node->runner);
    if (watch->node->settings.is_unsettled)
        settings_watch_look(&watch->node->settings);
    if (watch->must_copy_notifiers)
        copy_notifiers(watch);
    struct error err;
    if (gather_and_look(watch, &err) != STATUS_OK)
        LOG_WARN("the condition of the cluster cannot be checked", LOG_ERROR_FIELD(&err));
}

static enum status start_alerts(struct condition_watch *watch, struct error *err)
{
    struct node *node = watch->node;
    if (uv_async_init(&node->loop, &watch->disk_changed, on_disk_changed) != 0)
        return error_set(err, STATUS_INTERNAL, "make the handle that watches the disk");
    watch->disk_changed.data = watch;

    const struct alert_thread_config config = {.node_id = cluster_node_id(node->cluster),
                                               .data_dir = node->config->cluster.data_dir,
                                               .clock = node->clock,
                                               .cluster = node->cluster,
                                               .runner = node->runner,
                                               .changed = &watch->disk_changed};
    watch->disk.activity = cluster_disk_activity(node->cluster);
    TRY(alert_thread_start(&config, &watch->disk, &watch->alerts, err));
    copy_notifiers(watch);
    return STATUS_OK;
}

enum status condition_watch_start(struct condition_watch *watch, struct node *node, struct error *err)
{
    watch->node = node;
    downtime_open(&node->leader.downtime, node->config->cluster.data_dir);
    TRY(start_alerts(watch, err));

    (void)uv_timer_init(&node->loop, &watch->timer); /* cannot fail */
    watch->timer.data = watch;
    const bool has_port_problem = blocks_consent(node) || bypasses_tokens(node);
    timer_start(&watch->timer, on_timer, has_port_problem ? EARLY_LOOK_MS : CONDITION_LOOK_MS, CONDITION_LOOK_MS);
    return STATUS_OK;
}

void condition_watch_stop(struct condition_watch *watch)
{
    alert_thread_stop(watch->alerts);
    watch->alerts = NULL;
}

void condition_watch_close(struct condition_watch *watch)
{
    if (watch->node != NULL)
        downtime_close(&watch->node->leader.downtime, clock_read_wall_ms(watch->node->clock));
    if (watch->timer.data != NULL && !uv_is_closing((uv_handle_t *)&watch->timer))
        uv_close((uv_handle_t *)&watch->timer, NULL);
    if (watch->disk_changed.data != NULL && !uv_is_closing((uv_handle_t *)&watch->disk_changed))
        uv_close((uv_handle_t *)&watch->disk_changed, NULL);
}
