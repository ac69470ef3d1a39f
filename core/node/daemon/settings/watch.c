#include "node/daemon/settings/watch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/standalone/process.h"
#include "lib/plugin/descriptions.h"
#include "node/config/sharing.h"
#include "node/daemon/node_internal.h"
#include "node/trust/sign_in_entries.h"
#include "replication/cluster/members.h"
#include "state/homes/programs.h"
#include "state/level.h"
#include "state/rows/default_zones.h"
#include "state/rows/members.h"
#include "state/scheduler/nodes/absences.h"
#include "state/tables.h"

/* One look at the state. */
struct look {
    struct settings_watch *watch;
    struct node *node;
    const struct config *own; /* as its file was read last */
    struct cluster_status cluster;
    struct state_view view;
    cJSON *statements;
    bool was_upgraded;
    struct error *err;
};

static void look_deinit(struct look *look)
{
    state_view_end(&look->view);
    cJSON_Delete(look->statements);
}

/* --- what the nodes have published --- */

static bool is_learned(const struct settings_watch *watch, uint64_t hash)
{
    for (uint32_t i = 0; i < NODE_SETTINGS_MAX; i++)
        if (watch->learned[i] == hash)
            return true;
    return false;
}

static enum status learn_executors(struct look *look, struct bytes text)
{
    auto_json cJSON *descriptions = NULL;
    TRY(json_parse(text.data, text.size, &descriptions, look->err));

    const cJSON *description;
    cJSON_ArrayForEach(description, descriptions)
        if (plugin_description_learn(look->node->plugins.registry, description, look->err) != STATUS_OK)
            LOG_WARN("this node cannot use the description of another node's executor", LOG_ERROR_FIELD(look->err));
    return STATUS_OK;
}

static enum status read_row(struct look *look, const char *name, const struct node_settings *row, uint64_t *ret_hash)
{
    const bool is_own = strcmp(name, look->own->cluster.node_id) == 0;
    const bool is_member = cluster_has_member(look->node->cluster, name);
    look->was_upgraded |= is_own && row->was_upgraded != 0;
    if (row->settings.size == 0)
        return STATUS_OK;

    cJSON *statement = NULL;
    TRY(json_parse(row->settings.data, row->settings.size, &statement, look->err));
    if (!cJSON_AddItemToObject(look->statements, name, statement)) {
        cJSON_Delete(statement);
        return error_no_memory(look->err);
    }
    if (is_member && cJSON_AddTrueToObject(statement, "is_member") == NULL)
        return error_no_memory(look->err);

    if (is_own || row->executors.size == 0)
        return STATUS_OK;
    *ret_hash = hash64(0, row->executors.data, row->executors.size) | 1;
    return is_learned(look->watch, *ret_hash) ? STATUS_OK : learn_executors(look, row->executors);
}

static enum status read_rows(struct look *look)
{
    uint64_t hashes[NODE_SETTINGS_MAX] = {0};
    struct rows rows = rows_of(&look->view, KEY(&node_settings_table), look->err);
    struct node_settings row;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; status == STATUS_OK && i < NODE_SETTINGS_MAX && rows_next(&rows, &row); i++)
        status = read_row(look, key_text(&rows.key, 0), &row, &hashes[i]);
    TRY(rows_end(&rows, status));

    memcpy(look->watch->learned, hashes, sizeof hashes);
    return STATUS_OK;
}

static enum status read_first_zone(struct look *look)
{
    struct default_zones zones;
    TRY(state_get_default_zones(&look->view, &zones, look->err));
    if (zones.first_node[0] == '\0' || strcmp(zones.first_node, built_in_settings.timezone) == 0)
        return STATUS_OK;
    return statements_set_default(look->statements, "scheduler.timezone", zones.first_node, look->err);
}

/* Nodes that create a cluster together all have a say, even if the first job is quicker than their statements. */
static enum status find_if_established(struct look *look, bool *ret)
{
    enum { FOUNDING_MS = 60 * 1000 };
    if (look->cluster.member_count < 2)
        return STATUS_OK;

    struct job_row oldest = {.created_ms = 0};
    struct rows rows = rows_of(&look->view, KEY(&jobs_table), look->err);
    TRY(rows_first(&rows, &oldest));
    *ret = oldest.created_ms < look->watch->began_ms || oldest.created_ms < clock_wall_ms() - FOUNDING_MS;
    return STATUS_OK;
}

/* This node's own file counts at once, even while it has no leader. */
static enum status renew_own_statement(struct look *look, cJSON **ret)
{
    char cluster[ID_TEXT_SIZE], machine[2 * ID_TEXT_SIZE];
    id_format("", &look->cluster.id, cluster);
    (void)snprintf(machine, sizeof machine, "%s/%" PRIx64, cluster, look->cluster.raft_id);

    const char *name = look->own->cluster.node_id;
    const cJSON *before = json_get(look->statements, name);
    cJSON *statement = NULL;
    struct statement_facts facts = {.statements = look->statements,
                                    .machine = machine,
                                    .member_count = look->cluster.member_count,
                                    .was_upgraded = look->was_upgraded};
    TRY(or_absent(find_if_established(look, &facts.is_established)));
    TRY(config_make_statement(look->own, &facts, &statement, look->err));

    bool is_placed;
    if (before != NULL) /* it keeps its place, so that all nodes choose alike among different values */
        is_placed = cJSON_ReplaceItemInObjectCaseSensitive(look->statements, name, statement);
    else
        is_placed = cJSON_AddItemToObject(look->statements, name, statement);
    if (!is_placed) {
        cJSON_Delete(statement);
        return error_no_memory(look->err);
    }

    *ret = statement;
    return cJSON_AddTrueToObject(statement, "is_member") != NULL ? STATUS_OK : error_no_memory(look->err);
}

static enum status add_backup_and_users(struct look *look, cJSON *statement)
{
    const struct backup_config *backup = &look->node->backup;
    if (backup->schedule != NULL) {
        cJSON *stated = cJSON_AddObjectToObject(statement, "backup");
        bool is_whole = cJSON_AddStringToObject(stated, "schedule", backup->schedule) != NULL;
        is_whole &= cJSON_AddStringToObject(stated, "timezone", look->watch->timezone) != NULL;
        if (!is_whole)
            return error_no_memory(look->err);
    }

    if (look->cluster.member_count <= 1)
        return STATUS_OK;
    return sign_in_list_rights(trust_sign_in(look->node->trust), cJSON_AddObjectToObject(statement, "sign_in"),
                               look->err);
}

/* --- the settings in force --- */

static void use(struct settings_watch *watch, struct config *merged)
{
    struct node *node = watch->node;
    config_put_in_force(node->config, merged);
    watch->timezone = merged->scheduler.timezone;
    watch->public_url = merged->server.public_url;

    const struct scheduler_config retention = {.retention_ms = merged->storage.execution_retention_ms,
                                               .audit_retention_ms = merged->auth.audit_retention_ms,
                                               .executions_per_job = merged->storage.executions_per_job,
                                               .executions_kept = merged->storage.executions_kept,
                                               .executions_max_bytes = (uint64_t)merged->storage.executions_max_bytes,
                                               .trends_max_bytes = (uint64_t)merged->storage.trends_max_bytes};
    scheduler_set_retention(node->scheduler, &retention);
    scheduler_set_failover_after(node->scheduler, merged->scheduler.failover_after_ms);
}

static enum status put_in_force(struct look *look)
{
    struct settings_watch *watch = look->watch;
    const bool has_only_own_file = cJSON_GetArraySize(look->statements) == 1 && look->own == look->node->config;
    const cJSON *first = look->statements->child;
    const bool has_past =
        watch->config_count > 0 || json_get(first, "kept") != NULL || json_get(first, "ignored") != NULL;
    if (has_only_own_file && !has_past)
        return STATUS_OK;
    if (!ARRAY_RESERVE(&watch->configs, &watch->config_capacity, watch->config_count + 1))
        return error_no_memory(look->err);

    struct config *merged = NULL;
    if (config_merge_statements(look->own, look->statements, true, &merged, look->err) != STATUS_OK) {
        LOG_ERROR("this node cannot use the job defaults of the cluster", LOG_ERROR_FIELD(look->err));
        TRY(config_merge_statements(look->own, look->statements, false, &merged, look->err));
    }
    if (config_shares_same(merged, config_in_force(look->node->config))) {
        config_free(merged);
        return STATUS_OK;
    }

    watch->configs[watch->config_count++] = merged;
    use(watch, merged);
    LOG_INFO("new settings of the cluster are in force", LOG_HINT("chronosctl cluster settings shows them"));
    return STATUS_OK;
}

/* Names the default zone once the cluster has one, and after each change. */
static void log_timezone(struct settings_watch *watch)
{
    const bool is_logged = watch->logged_timezone != NULL && strcmp(watch->logged_timezone, watch->timezone) == 0;
    if (is_logged || cluster_feature_level(watch->node->cluster) < LEVEL_FLOOR)
        return;

    watch->logged_timezone = watch->timezone;
    LOG_INFO("default time zone of new jobs", LOG_STRING("timezone", watch->logged_timezone),
             LOG_STRING("setting", "scheduler.timezone"));
}

void settings_watch_find_zones(void *node, struct default_zones *ret)
{
    char name[CRON_ZONE_MAX + 1];
    const char *warning = cron_process_zone(name);
    const bool has_name = strcmp(name, ZONEINFO_LOCAL) != 0;
    const struct node *own = node;
    const bool is_new = cluster_feature_level(own->cluster) < LEVEL_FLOOR;
    const bool needs_zone = is_new && config_inherits(own->config, "scheduler.timezone");
    if (needs_zone && (warning != NULL || !has_name))
        LOG_WARN("TZ or /etc/localtime names no installed time zone",
                 LOG_HINT("set scheduler.timezone to a zone such as Europe/Berlin, and install tzdata"));

    /* Other nodes could not load rules that have no name. */
    (void)snprintf(ret->first_node, sizeof ret->first_node, "%s", has_name ? name : "UTC");
    (void)snprintf(ret->before_upgrade, sizeof ret->before_upgrade, "%s", own->settings.timezone);
}

/* --- proposals --- */

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct settings_watch *watch = arg;
    (void)token;
    watch->is_in_flight = false;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_OK)
        settings_watch_look(watch);
}

static enum status propose_command(struct look *look, const struct buffer *command)
{
    look->watch->is_unsettled = true;
    if (look->watch->is_in_flight || !look->cluster.is_ready)
        return STATUS_OK;
    if (command->failed)
        return error_no_memory(look->err);

    struct error ignored; /* a later look proposes it again */
    const enum status status = cluster_propose(look->node->cluster, PROPOSE_REPORT, buffer_bytes(command),
                                               (struct waiter){on_proposed, look->watch, 0}, &ignored);
    look->watch->is_in_flight = status == STATUS_OK;
    return STATUS_OK;
}

static enum status propose(struct look *look, const char *name, struct bytes settings, struct bytes executors)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    node_settings_encode(name, settings, executors, &command);
    return propose_command(look, &command);
}

static enum status publish_programs(struct look *look, const char *name)
{
    const struct plugins *plugins = &look->node->plugins;
    auto_buffer struct buffer list = {.limit = ENTRY_SIZE_MAX};
    for (uint32_t i = 0; i < plugins->executor_count; i++) {
        const enum program_kind kind = plugin_program_kind(plugins->executors[i]);
        if (kind != PROGRAM_NONE)
            node_programs_add(&list, plugins->executors[i]->id, kind);
    }
    if (list.failed)
        return error_no_memory(look->err);

    struct node_programs stored;
    TRY(row_get_or_zeros(&look->view, KEY(&node_programs_table, name), &stored, look->err));
    if (texts_equal(stored.list, buffer_bytes(&list)))
        return STATUS_OK;

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    node_programs_encode(name, buffer_bytes(&list), &command);
    return propose_command(look, &command);
}

static void describe_executors(const struct plugins *plugins, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    for (uint32_t i = 0; i < plugins->executor_count; i++) {
        const struct plugin_component *executor = plugins->executors[i];
        if (plugin_find(plugins->registry, CHRONOS_KIND_EXECUTOR, executor->id) != NULL) /* not that of the backups */
            plugin_description_write(executor, &w);
    }
    json_array_end(&w);
}

static enum status publish(struct look *look, const cJSON *statement)
{
    auto_json cJSON *copy = cJSON_Duplicate(statement, true);
    if (copy == NULL)
        return error_no_memory(look->err);
    cJSON_DeleteItemFromObjectCaseSensitive(copy, "is_member");

    auto_buffer struct buffer settings = {.limit = NODE_SETTINGS_SIZE_MAX};
    auto_buffer struct buffer executors = {.limit = NODE_SETTINGS_SIZE_MAX};
    json_print(&settings, copy);
    if (look->cluster.member_count > 1)
        describe_executors(&look->node->plugins, &executors);
    if (settings.failed || executors.failed)
        return error_set(look->err, STATUS_TOO_LARGE, "the users or the executors of this node need more than 256 KiB");

    struct node_settings stored;
    TRY(row_get_or_zeros(&look->view, KEY(&node_settings_table, statement->string), &stored, look->err));
    const bool is_stored = texts_equal(stored.settings, buffer_bytes(&settings)) &&
                           texts_equal(stored.executors, buffer_bytes(&executors));
    const bool is_needed = stored.settings.size > 0 || executors.size > 0 || statement_has_settings(statement);
    if (is_stored || !is_needed)
        return STATUS_OK;
    return propose(look, statement->string, buffer_bytes(&settings), buffer_bytes(&executors));
}

/* Otherwise a value would outlive its removal from the files of all members. */
static enum status drop_redundant_row(struct look *look)
{
    const cJSON *statement;
    cJSON_ArrayForEach(statement, look->statements)
        if (statement_is_former(statement) && statement_is_redundant(look->statements, statement))
            return propose(look, statement->string, (struct bytes){NULL, 0}, (struct bytes){NULL, 0});
    return STATUS_OK;
}

/* A statement builds on the stored one. The state is recent enough for that once it has this process's session. */
static enum status find_own_session(struct look *look)
{
    struct node_row own, stored;
    runner_node(look->node->runner, &own);
    TRY(state_get_node(&look->view, own.name, &stored, look->err));
    return stored.session == own.session ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status propose_changes(struct look *look, const cJSON *statement)
{
    look->watch->is_unsettled = false;
    const bool is_active = !look->node->stopping && cluster_has_member(look->node->cluster, statement->string);
    if (!is_active)
        return STATUS_OK;

    TRY(find_own_session(look));
    TRY(publish_programs(look, statement->string));
    TRY(publish(look, statement));
    return look->cluster.is_leader ? drop_redundant_row(look) : STATUS_OK;
}

/* --- the look --- */

static enum status follow(struct settings_watch *watch, struct error *err)
{
    struct node *node = watch->node;
    __attribute__((cleanup(look_deinit))) struct look look = {
        .watch = watch, .node = node, .own = node->config, .statements = cJSON_CreateObject(), .err = err};
    if (node->reloaded != NULL && strcmp(node->reloaded->cluster.node_id, node->config->cluster.node_id) == 0)
        look.own = node->reloaded;
    cluster_status_get(node->cluster, &look.cluster);
    TRY(state_view_begin(cluster_state(node->cluster), &look.view, err));

    cJSON *own = NULL;
    TRY(read_rows(&look));
    TRY(read_first_zone(&look));
    TRY(renew_own_statement(&look, &own));
    TRY(put_in_force(&look));
    log_timezone(watch);
    TRY(add_backup_and_users(&look, own));
    const enum status status = or_absent(propose_changes(&look, own));

    cJSON_Delete(watch->statements);
    watch->statements = look.statements;
    look.statements = NULL;

    const cJSON *backup = json_get(own, "backup");
    if (backup == NULL)
        backup = statements_find_backup(watch->statements);
    backup_job_set_schedule(&node->leader.backup, json_get_string(backup, "schedule"),
                            json_get_text(backup, "timezone"));
    return status;
}

void settings_watch_look(struct settings_watch *watch)
{
    struct error err;
    if (watch->node == NULL || watch->node->stopping)
        return;
    if (follow(watch, &err) != STATUS_OK)
        LOG_ERROR("the settings of the cluster cannot be read or published", LOG_ERROR_FIELD(&err));
}

void settings_watch_init(struct settings_watch *watch, const struct config *config)
{
    watch->timezone = config->scheduler.timezone;
    watch->public_url = config->server.public_url;
}

void settings_watch_start(struct settings_watch *watch, struct node *node)
{
    watch->node = node;
    watch->began_ms = clock_wall_ms();
    settings_watch_look(watch);
}

void settings_watch_deinit(struct settings_watch *watch)
{
    if (watch->node != NULL)
        config_put_in_force(watch->node->config, NULL);
    for (uint32_t i = 0; i < watch->config_count; i++)
        config_free(watch->configs[i]);
    free(watch->configs);
    cJSON_Delete(watch->statements);
}
