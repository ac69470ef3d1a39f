/* Each call reads one node or host, so that callers can spread a large fleet over several turns of the loop. */
#include "node/api/preflight/places.h"

#include <string.h>

#include "exec/attempt/assignment.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "node/agent_server/checks.h"
#include "state/consent/consent.h"
#include "state/copies/read.h"
#include "state/hosts/read.h"
#include "state/nodes/match.h"

enum { LOST_AFTER_MS = 2 * 60 * 1000 };

/* Other edits of the job keep the hash, and `job check` gets the same hash as the automatic check. */
static uint64_t hash_command(const struct job *job)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    buffer_appendf(&text, "%s\n%s\n%s\n%s\n", job->name, json_get_text(job->config, "user"),
                   json_get_text(job->config, "cwd"), json_get_text(json_get(job->config, "env"), "PATH"));
    command_of_config(job->config, &text);
    return hash64(0, text.data, text.size);
}

enum status checked_job_init(struct checked_job *ret, uint64_t serial, struct bytes row, struct bytes document,
                             struct error *err)
{
    *ret = (struct checked_job){.row = {.limit = ENTRY_SIZE_MAX}, .screened = {.limit = ENTRY_SIZE_MAX}};
    buffer_append(&ret->row, row.data, row.size);
    if (ret->row.failed)
        return error_no_memory(err);

    TRY(job_spec_decode(serial, buffer_bytes(&ret->row), &ret->spec, err));
    TRY(check_job_new(&ret->spec, document, &ret->job, err));
    ret->command_hash = hash_command(ret->job);
    return STATUS_OK;
}

void checked_job_deinit(struct checked_job *checked)
{
    buffer_deinit(&checked->row);
    buffer_deinit(&checked->screened);
    job_unref(checked->job);
    *checked = (struct checked_job){.job = NULL};
}

/* --- nodes --- */

static bool is_selected(const struct api *api, const struct checked_job *checked, const struct node_row *node)
{
    const struct team *team = teams_find(&api->indexes.teams, checked->job->name, checked->job->tags);
    return node_is_selected(node, &checked->spec, team) && !job_runs_on_hosts(&checked->spec.rules);
}

static enum status read_node(const struct api *api, struct state_view *view, const struct checked_job *checked,
                             struct job_place *place, struct error *err)
{
    struct node_row node;
    TRY(state_get_node(view, place->name, &node, err));

    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    for (uint32_t i = 0; i < cluster.member_count; i++) {
        const struct cluster_member *member = &cluster.members[i];
        if (strcmp(member->name, node.name) != 0)
            continue;

        const bool is_silent = member->last_contact_ms < 0 || member->last_contact_ms > LOST_AFTER_MS;
        const bool is_wanted = node.drained_ms == 0 && is_selected(api, checked, &node);
        const bool is_own = strcmp(node.name, cluster_node_id(api->config.cluster)) == 0;
        place->may_get_job = is_wanted && node_has_executor(&node, checked->spec.executor);
        if (is_wanted && is_own && !place->may_get_job)
            place->awaits_executor = runner_keeps_executor(api->config.runner, checked->spec.executor);
        if (member->is_reachable)
            memcpy(place->node, node.name, sizeof place->node);
        else
            place->is_lost = cluster.is_leader && is_silent;
    }
    return STATUS_OK;
}

static enum status find_next_node(struct state_view *view, struct job_place *place, struct error *err)
{
    struct node_row node;
    struct rows rows = place->name[0] == '\0'
                           ? rows_of(view, KEY(&nodes_table), err)
                           : rows_after(view, KEY(&nodes_table), KEY(&nodes_table, place->name), err);
    TRY(rows_first(&rows, &node));
    memcpy(place->name, node.name, sizeof node.name);
    return STATUS_OK;
}

/* --- hosts --- */

/* The job of a crontab line runs only where the line is. */
static bool follows_line(const struct job_spec *spec)
{
    return spec->rules.watched != 0 || spec->rules.cron_entry.size > 0;
}

static enum status read_host(const struct api *api, struct state_view *view, const struct job_spec *spec,
                             struct job_place *place, struct error *err)
{
    struct host_row host;
    TRY(state_get_host(view, place->host, &host, err));
    memcpy(place->name, host.name, sizeof place->name);
    if (host.is_up && !host.is_away)
        memcpy(place->node, host.node, sizeof place->node);
    place->is_lost = !host.is_up && cluster_wall_ms(api->config.cluster) - host.since_ms > LOST_AFTER_MS;

    const bool is_drained = host.is_draining && spec->rules.watched == 0; /* no drain stops a watched line */
    if (is_drained || !job_runs_on_hosts(&spec->rules))
        return STATUS_OK;
    if (!follows_line(spec)) {
        place->may_get_job = host_matches(&host, spec);
        return STATUS_OK;
    }

    struct copy_row copy;
    TRY(state_get_copy(view, &spec->id, place->host, &copy, err));
    place->may_get_job = copy.stage == COPY_ACTIVE;
    return STATUS_OK;
}

static enum status find_next_host(struct state_view *view, const struct job_spec *spec, uint32_t *serial,
                                  struct error *err)
{
    if (follows_line(spec)) {
        struct copy_row copy;
        TRY(state_next_copy_of_job(view, &spec->id, *serial, &copy, err));
        *serial = copy.host;
        return STATUS_OK;
    }

    const char *name = job_named_host(&spec->rules);
    if (name == NULL) {
        struct rows rows = rows_after(view, KEY(&hosts_table), KEY(&hosts_table, *serial), err);
        TRY(rows_first_key(&rows));
        *serial = (uint32_t)key_number(&rows.key, 0);
        return STATUS_OK;
    }

    if (*serial != 0)
        return STATUS_NOT_FOUND;
    struct host_row host;
    TRY(state_find_host(view, name, &host, err));
    *serial = host.serial;
    return STATUS_OK;
}

/* --- both --- */

enum status place_read(const struct api *api, struct state_view *view, const struct checked_job *checked,
                       struct job_place *place, struct error *err)
{
    place->node[0] = '\0';
    place->may_get_job = place->awaits_executor = place->is_lost = false;
    if (place->host != 0)
        return or_absent(read_host(api, view, &checked->spec, place, err));
    return or_absent(read_node(api, view, checked, place, err));
}

enum status place_next(const struct api *api, struct state_view *view, const struct checked_job *checked,
                       struct job_place *place, struct error *err)
{
    if (job_runs_on_hosts(&checked->spec.rules))
        TRY(find_next_host(view, &checked->spec, &place->host, err));
    else
        TRY(find_next_node(view, place, err));
    return place_read(api, view, checked, place, err);
}

bool place_is_here(const struct api *api, const struct job_place *place)
{
    return strcmp(place->node, cluster_node_id(api->config.cluster)) == 0;
}

enum status place_check(struct api *api, const struct checked_job *checked, const struct job_place *place,
                        uint32_t flags, check_done done, void *arg, struct error *err)
{
    struct job_check check = {.job_id = checked->spec.id,
                              .job = checked->job,
                              .must_leave_sandbox = job_must_leave_sandbox(&checked->spec, place->name),
                              .screened = buffer_bytes(&checked->screened),
                              .flags = flags | check_job_flags(&checked->spec, checked->job)};
    store_be64(check.id.bytes, (uint64_t)cluster_wall_ms(api->config.cluster) << 16);
    store_be64(check.id.bytes + sizeof(uint64_t), ++api->check_count);
    if (place->host == 0)
        return runner_check(api->config.runner, &check, done, arg, err);

    struct protocol_check message = {.id = check.id, .flags = check.flags | CHECK_TELLS_PROGRAMS};
    __attribute__((cleanup(runner_assignment_deinit))) struct buffer assignment = {.limit = RUN_ASSIGNMENT_MAX};
    if (checked->spec.rules.watched)
        message.line = checked->spec.id;
    else
        TRY(runner_check_encode(api->config.runner, &check, &assignment, err));
    message.assignment = buffer_bytes(&assignment);
    return agent_server_check(api->config.agent_server, place->host, &message, done, arg, err);
}
