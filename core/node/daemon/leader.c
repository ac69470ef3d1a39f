#include "node/daemon/leader.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/fatal.h"
#include "lib/base/logging.h"
#include "lib/schedule/walk.h"
#include "lib/base/turn.h"
#include "lib/secrets/variable.h"
#include "node/daemon/condition/watch.h"
#include "node/daemon/settings/watch.h"
#include "replication/cluster/members.h"
#include "replication/cluster/node.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/scheduler/nodes/full_disk.h"
#include "state/scheduler/nodes/roll_call.h"
#include "state/scheduler/offers.h"
#include "state/calls/calls.h"

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct leader *leader = arg;
    const char *before = turn_switch("changes of the state");
    bool has_resources = false, has_nodes = false;
    for (uint32_t i = 0; i < changes->count; i++) {
        has_resources |= changes->items[i].kind == CHANGE_RESOURCE;
        scheduler_change(leader->scheduler, &changes->items[i]);
        has_nodes |= changes->items[i].kind == CHANGE_NODE || changes->items[i].kind == CHANGE_NODE_GONE;
        if (changes->items[i].kind == CHANGE_NODE && leader->leads)
            shutdown_handover_follow_drain(leader->handover);
    }
    if (has_resources)
        twin_hold_read(&leader->hold);
    if (has_nodes || changes->settings)
        settings_watch_look(leader->settings);
    condition_watch_follow(leader->condition, changes);
    api_changes(leader->api, changes, applied);
    if (leader->trace != NULL && leader->leads)
        trace_changes(leader->trace, cluster_state(leader->cluster), changes);
    turn_switch(before);
}

void leader_read_label(void *cluster, uint64_t serial, struct job_label *ret)
{
    struct state_view view;
    struct error ignored; /* the next read or write of the state reports it */
    if (state_view_begin(cluster_state(cluster), &view, &ignored) != STATUS_OK)
        return;
    state_get_label(&view, serial, ret);
    state_view_end(&view);
}

bool leader_begin_view(void *cluster, struct state_view *ret)
{
    struct error ignored; /* the next read or write of the state reports it */
    return state_view_begin(cluster_state(cluster), ret, &ignored) == STATUS_OK;
}

bool leader_selects_job(void *cluster, uint64_t serial, struct bytes names, struct bytes tags)
{
    struct state_view view;
    struct error ignored; /* the next read or write of the state reports it */
    if (state_view_begin(cluster_state(cluster), &view, &ignored) != STATUS_OK)
        return false;
    bool is_selected = state_selects_job(&view, serial, names, tags);
    state_view_end(&view);
    return is_selected;
}

const struct team *leader_team_of(void *cluster, const struct teams *teams, uint64_t serial)
{
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(cluster), &view, &err) != STATUS_OK)
        fatal("the team of a job cannot be read", &err); /* otherwise the job would escape its team's limits */
    const struct team *team = teams_of_job(teams, &view, serial);
    state_view_end(&view);
    return team;
}

bool leader_lacks_key(void *arg, const char *keys, struct bytes variables, char why[ERROR_TEXT_SIZE])
{
    const struct leader *leader = arg;
    struct state_view view;
    struct error ignored; /* a run that needs the variable reports it */
    bool lacks = false;
    if (state_view_begin(cluster_state(leader->cluster), &view, &ignored) != STATUS_OK)
        return false;
    for (const char *name = NULL; !lacks && (name = texts_next(variables, name)) != NULL;) {
        struct resource_row row;
        struct variable variable;
        lacks = state_get_resource(&view, RESOURCE_VARIABLE, name, &row, &ignored) == STATUS_OK &&
                variable_look(name, row.document, &variable, &ignored) == STATUS_OK && variable.is_secret &&
                !variable.is_unset &&
                !(keys != NULL ? strstr(keys, variable.key) != NULL : keyring_has(leader->keys, variable.key));
        if (lacks)
            (void)snprintf(why, ERROR_TEXT_SIZE, "secrets.key_file of the leader lacks the key of the variable %.128s",
                           name);
    }
    state_view_end(&view);
    return lacks;
}

/* The whole state was replaced. */
static void on_reload(void *arg)
{
    struct leader *leader = arg;
    struct state_view view;
    struct error err;
    const char *before = turn_switch("snapshot of the leader");
    enum status status = state_view_begin(cluster_state(leader->cluster), &view, &err);
    if (status == STATUS_OK) {
        status = scheduler_load(leader->scheduler, &view, &err);
        api_reloaded(leader->api, view.applied);
        state_view_end(&view);
    }
    if (status != STATUS_OK)
        fatal("the state from a snapshot cannot be read", &err);
    settings_watch_look(leader->settings);
    condition_watch_follow(leader->condition, NULL);
    twin_hold_read(&leader->hold);
    turn_switch(before);
}

static void on_lead(void *arg, bool leading)
{
    struct leader *leader = arg;
    const char *nodes[COMMAND_NODES_MAX];
    leader->leads = leading;
    scheduler_lead(leader->scheduler, leading);
    if (leading)
        scheduler_follow_election(leader->scheduler, cluster_followed_ms(leader->cluster));
    backup_job_lead(&leader->backup);
    if (leading)
        downtime_lead(&leader->downtime, leader->cluster);
    if (leading)
        shutdown_handover_follow_drain(leader->handover);
    if (leading)
        outage_watch_begin(&leader->outages, leader->cluster);
    if (leading)
        api_offer_first_sign_in(leader->api, leader->page_url); /* before a script creates the first job */
    uint32_t count = leading ? scheduler_node_names(leader->scheduler, nodes) : 0;
    for (uint32_t i = 0; i < count; i++)
        if (!cluster_has_member(leader->cluster, nodes[i]))
            scheduler_node_silent(leader->scheduler,
                                  nodes[i]); /* a removed node stays in the state until its lease ends */
}

static void on_outcome(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct leader *leader = arg;
    scheduler_result(leader->scheduler, token, outcome->status, &outcome->result, clock_read_wall_ms(leader->clock));
}

/* If a command is refused, the scheduler produces it again after the next change, or when the disk has space again. */
static bool propose(struct leader *leader, const struct scheduler_command *command)
{
    struct error err;
    /* These also pass on a critical disk. */
    const bool frees_space = command->ignores_full_disk || command_type_of(command->command) == COMMAND_SWEEP ||
                             calls_take_is_purge(command->command);
    enum status status = cluster_propose(leader->cluster, frees_space ? PROPOSE_REPORT : PROPOSE_DECISION,
                                         command->command, (struct waiter){on_outcome, leader, command->token}, &err);
    if (status == STATUS_OK)
        return true;
    LOG_DEBUG("decision not taken", LOG_ERROR_FIELD(&err));
    scheduler_result(leader->scheduler, command->token, status, NULL, clock_read_wall_ms(leader->clock));
    return false;
}

/* Tells the scheduler the difference between the wall clock and the log's time stamps. Logs once when all schedules
 * have followed a step of the clock. Returns when to call it again. */
static int64_t follow_clock(struct leader *leader, const struct cluster_status *cluster, int64_t now)
{
    struct scheduler_step step;
    struct scheduler_clock clock = {.stamp_ahead_ms = cluster_stamp_ahead_ms(leader->cluster),
                                    .tolerance_ms = cluster_clock_tolerance_ms(leader->cluster),
                                    .feature_level = cluster_feature_level(leader->cluster),
                                    .refuses_pings = outage_refuses_pings(cluster) || leader->sends_last_alerts};
    scheduler_follow_clock(leader->scheduler, &clock);
    if (scheduler_clock_stepped(leader->scheduler, &step))
        LOG_WARN(clock_step_is_small(step.back_ms) ? "the wall clock was set back: no due time runs twice"
                                                   : "the wall clock was set back: schedules follow the new time",
                 LOG_MS("back", step.back_ms), LOG_U64("jobs", step.jobs),
                 LOG_HINT("if the new time is wrong, set the clock of this machine (timedatectl)"));
    return outage_watch_look(&leader->outages, leader->scheduler, &clock, now);
}

static void hear_members(struct leader *leader, const struct cluster_status *cluster)
{
    struct roll_member members[CLUSTER_MEMBERS_MAX];
    for (uint32_t i = 0; i < cluster->member_count; i++)
        members[i] = (struct roll_member){cluster->members[i].name, cluster->members[i].roll_response};
    scheduler_hear_members(leader->scheduler, members, cluster->member_count);
}

enum { REFUSED_RETRY_MS = 1000, JOBS_FILE_RETRY_MS = 10, LAST_ALERTS_TURN_MS = 50 };

static int64_t on_run(void *arg, int64_t now)
{
    struct leader *leader = arg;
    const struct scheduler_command *commands;
    struct cluster_status cluster;
    bool taken = true;
    if (leader->holds_due_times)
        return INT64_MAX;
    if (!cluster_clock_agrees(leader->cluster))
        return now + REFUSED_RETRY_MS; /* no due time is due by a wrong clock; the next heartbeat calls earlier */
    if (twin_hold_step(&leader->hold))
        return now + REFUSED_RETRY_MS;
    cluster_status_get(leader->cluster, &cluster);
    if (leader->awaits_jobs && cluster.member_count <= 1)
        return now + JOBS_FILE_RETRY_MS;
    if (cluster.disk != DISK_OK && !leader->was_disk_low)
        scheduler_sweep_soon(leader->scheduler);
    leader->was_disk_low = cluster.disk != DISK_OK;
    downtime_report(&leader->downtime, leader->cluster);
    int64_t look = follow_clock(leader, &cluster, now);
    const char *before = turn_switch("scheduler");
    hear_members(leader, &cluster);
    const bool decides_due_times = cluster.disk != DISK_CRITICAL && !leader->sends_last_alerts;
    uint32_t count = scheduler_run(leader->scheduler, now, decides_due_times, &commands);
    for (uint32_t i = 0; i < count; i++)
        taken = propose(leader, &commands[i]) && taken;
    if (scheduler_wants_roll_call(leader->scheduler))
        scheduler_roll_called(leader->scheduler, cluster_call_roll(leader->cluster));
    turn_switch(before);
    if (leader->sends_last_alerts)
        return now + LAST_ALERTS_TURN_MS; /* the scheduler would name a due time that has passed */
    int64_t next = scheduler_next_ms(leader->scheduler);
    if ((!taken || cluster.disk == DISK_CRITICAL) && next < now + REFUSED_RETRY_MS)
        next = now + REFUSED_RETRY_MS; /* no space on the disk: do not retry in a loop */
    next = look < next ? look : next;
    int64_t backup = backup_job_step(&leader->backup, now);
    return backup < next ? backup : next;
}

static bool on_reported(void *arg, struct bytes command, uint64_t index)
{
    struct leader *leader = arg;
    return scheduler_appended(leader->scheduler, command, index, cluster_state(leader->cluster));
}

/* --- nodes --- */

static bool on_beat(void *arg, const char *node, uint64_t session, bool is_announced, bool is_behind, bool is_full)
{
    struct leader *leader = arg;
    scheduler_node_set_full(leader->scheduler, node, is_full);
    return scheduler_node_beat(leader->scheduler, node, session, is_announced, is_behind || is_full,
                               clock_read_monotonic_ms(leader->clock));
}

static void on_silent(void *arg, const char *node)
{
    struct leader *leader = arg;
    scheduler_node_silent(leader->scheduler, node);
}

static bool on_hold(void *arg, const char *node, bool is_held)
{
    struct leader *leader = arg;
    return scheduler_node_hold(leader->scheduler, node, is_held);
}

static bool on_busy(void *arg, const char *node)
{
    struct leader *leader = arg;
    return scheduler_node_is_busy(leader->scheduler, node);
}

static void on_forgotten(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome; /* if it was refused, the next check proposes it again */
}

/* Deletes the data of nodes that have left the cluster, because names of containers never return. */
static void forget_nodes(struct leader *leader)
{
    struct placement_node idle[COMMAND_NODES_MAX];
    struct error err;
    uint32_t count = scheduler_idle_lost_nodes(leader->scheduler, idle);
    for (uint32_t i = 0; i < count; i++) {
        struct node_gone gone = {.session = idle[i].session};
        struct buffer command;
        if (cluster_has_member(leader->cluster, idle[i].name))
            continue;
        memcpy(gone.name, idle[i].name, sizeof gone.name);
        buffer_init(&command, ENTRY_SIZE_MAX);
        node_gone_encode(&gone, &command);
        if (command.failed == STATUS_OK && cluster_propose(leader->cluster, PROPOSE_DECISION, buffer_bytes(&command),
                                                           (struct waiter){on_forgotten, leader, 0}, &err) == STATUS_OK)
            LOG_INFO("a node that has left the cluster is forgotten", LOG_STRING("node", gone.name));
        buffer_deinit(&command);
    }
}

/* A bound run waits for its lost node only while that is a member. True: the scheduler has new work. */
static bool give_up_removed_nodes(struct leader *leader)
{
    const char *awaited[COMMAND_NODES_MAX];
    const uint32_t count = scheduler_awaited_nodes(leader->scheduler, awaited);
    bool has_work = false;
    for (uint32_t i = 0; i < count; i++)
        if (!cluster_has_member(leader->cluster, awaited[i]))
            has_work |= scheduler_node_hold(leader->scheduler, awaited[i], true);
    return has_work;
}

static bool on_watch(void *arg)
{
    struct leader *leader = arg;
    const char *lost[COMMAND_NODES_MAX];
    uint32_t count = scheduler_watch_leases(leader->scheduler, clock_read_monotonic_ms(leader->clock), lost);
    for (uint32_t i = 0; i < count; i++)
        LOG_WARN("a node sent no heartbeat and its lease expired: its runs move to other nodes",
                 LOG_STRING("node", lost[i]));
    const bool has_given_up = give_up_removed_nodes(leader);
    forget_nodes(leader);
    api_forget_tokens(leader->api);
    api_forget_sessions(leader->api);
    api_offer_first_sign_in(leader->api, leader->page_url);
    return count > 0 || has_given_up;
}

static void on_twin(void *arg)
{
    struct leader *leader = arg;
    (void)twin_hold_step(&leader->hold); /* the leader's own step waits */
}

struct leader_ops leader_ops(struct leader *leader)
{
    return (struct leader_ops){.changes = on_changes,
                               .lead = on_lead,
                               .run = on_run,
                               .reported = on_reported,
                               .beat = on_beat,
                               .silent = on_silent,
                               .reload = on_reload,
                               .watch = on_watch,
                               .hold = on_hold,
                               .is_busy = on_busy,
                               .twin = on_twin,
                               .arg = leader};
}
