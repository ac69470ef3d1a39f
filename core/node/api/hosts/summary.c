/* Counts and warnings from the table of hosts in memory. */
#include "lib/base/jobs/user_option.h"
#include "node/api/hosts/hosts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/agent_protocol/message.h"
#include "exec/attempt/unit.h"
#include "lib/base/json_get.h"
#include "lib/base/turn.h"
#include "node/api/request/name_hints.h"
#include "state/hosts/match.h"
#include "state/hosts/needs.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/rows/members.h"
#include "exec/attempt/assignment.h"

void hosts_append_counts(const struct api *api, const struct scope *scope, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    struct host_counts counts;
    host_table_count(&api->indexes.hosts, scope, &counts);
    if (counts.all == 0)
        return;
    buffer_append_string(out, ",\"hosts\":");
    json_object_begin(&w);
    host_counts_write(&counts, &w);
    json_object_end(&w);
}

/* --- warnings of a job. A search that outlasts its slice of the loop gives no warning --- */

static bool is_for(const struct job_rules *rules, struct bytes host_scopes)
{
    return rules->hosts_for.size == 0 || host_serves_scope(host_scopes, rules->hosts_for);
}

/* Also true if that cannot be found out. */
static bool has_host(const struct api *api, struct state_view *view, const struct job_rules *rules, const char *pattern,
                     struct turn_slice slice)
{
    const struct host_entry *host;
    struct host_row row;
    struct error ignored;
    if (host_name_is_valid(pattern)) {
        const enum status status = state_find_host(view, pattern, &row, &ignored);
        return status == STATUS_OK ? is_for(rules, row.scopes) : status != STATUS_NOT_FOUND;
    }
    for (uint32_t cursor = 0; (host = map_next(&api->indexes.hosts.entries, &cursor)) != NULL;)
        if (turn_slice_is_over(slice) || (host_pattern_matches(pattern, host->name) && is_for(rules, host->scopes)))
            return true;
    return false;
}

/* A run would succeed without the host whose name is misspelled. True: it has warned. */
static bool warn_of_names(const struct api *api, const struct scope *scope, const struct job_rules *rules,
                          struct warnings *warnings)
{
    struct state_view view;
    struct error ignored; /* the change fails too, and says why */
    const char *first = NULL;
    char more[32] = "";
    uint32_t count = 0;
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    const struct turn_slice slice = turn_slice_begin();
    for (const char *pattern = NULL; (pattern = texts_next(rules->hosts, pattern)) != NULL;)
        if (!has_host(api, &view, rules, pattern, slice) && count++ == 0)
            first = pattern;
    state_view_end(&view);
    if (count > 1)
        (void)snprintf(more, sizeof more, " and %u more", count - 1);
    if (first == NULL)
        return false;
    struct error warning;
    (void)error_set_cause(&warning, STATUS_NOT_FOUND, "no_host_matches", SUBJECT("host", first),
                          "no host matches \"%s\"%s%s", first, more,
                          rules->hosts_for.size > 0 ? " within the scope in placement.for" : "");
    (void)error_advise(&warning, "compare it with chronosctl host list");
    name_hints_add(
        cluster_state(api->config.cluster), scope,
        &(struct hinted_message){.cause = &warning.cause, .text = warning.message, .capacity = sizeof warning.message});
    warnings_add_about(warnings, "no_host_matches", "/placement/hosts", SUBJECT("host", first), "%s", warning.message);
    return true;
}

static bool has_tags(const struct host_entry *host, const struct job_spec *spec)
{
    for (uint32_t i = 0; i < spec->node_tag_count; i++)
        if (!texts_have(host->tags, spec->node_tags[i]))
            return false;
    return true;
}

static bool is_placed_on(const struct host_entry *host, const struct job_spec *spec)
{
    return host_patterns_match(spec->rules.hosts, host->name) && is_for(&spec->rules, host->scopes) &&
           has_tags(host, spec);
}

static enum host_lack lack_of(const struct host_entry *host, const struct host_needs *needs)
{
    return host_find_lack(&(struct host_allows){host->feature_level, host->executors, host->users, host->units}, needs);
}

/* Of the host that comes nearest to running the job. False: no host matches its placement. */
static bool find_least_lack(const struct host_table *table, const struct job_spec *spec, const struct host_needs *needs,
                            enum host_lack *ret)
{
    const struct host_entry *host;
    bool is_placed = false;
    const struct turn_slice slice = turn_slice_begin();
    *ret = HOST_LACKS_EXECUTOR;
    for (uint32_t cursor = 0; *ret != HOST_LACKS_NOTHING && (host = map_next(&table->entries, &cursor)) != NULL;) {
        const bool is_over = turn_slice_is_over(slice);
        if (!is_over && !is_placed_on(host, spec))
            continue;
        const enum host_lack lack = is_over ? HOST_LACKS_NOTHING : lack_of(host, needs);
        *ret = lack > *ret ? lack : *ret;
        is_placed = true;
    }
    return is_placed;
}

/* `team` NULL: only the job's own placement counts. */
static bool has_tagged_node(const struct api *api, const struct job_spec *spec, const struct team *team)
{
    struct cluster_status cluster;
    struct state_view view;
    struct node_row node;
    struct error ignored; /* a node without a readable row gets no runs */
    bool is_found = false;
    cluster_status_get(api->config.cluster, &cluster);
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return true;
    for (uint32_t m = 0; m < cluster.member_count && !is_found; m++)
        if (state_get_node(&view, cluster.members[m].name, &node, &ignored) == STATUS_OK)
            is_found = node_is_selected(&node, spec, team);
    state_view_end(&view);
    return is_found;
}

static void warn_of_team_nodes(const struct api *api, const struct job_spec *spec, const struct team *team,
                               struct warnings *warnings)
{
    if (team == NULL || spec_named_node(spec) == NULL)
        return;
    if (has_tagged_node(api, spec, NULL) && !has_tagged_node(api, spec, team))
        warnings_add(warnings, "no_node_matches", "/placement/node",
                     "node \"%s\" lacks the node_tags of the team \"%s\", so the job cannot run; choose another node",
                     spec_named_node(spec), team->name);
}

/* Of a job on nodes that asks for an unknown node, or for the tags of hosts. */
static void warn_of_tags(const struct api *api, const struct scope *scope, const struct job_spec *spec,
                         struct warnings *warnings)
{
    const struct host_entry *host;
    if (spec_named_node(spec) != NULL && !has_tagged_node(api, spec, NULL)) {
        warnings_add(warnings, "no_node_matches", "/placement/node",
                     "no node is named \"%s\"%s, so the job cannot run; see the column NODE of chronosctl node list",
                     spec_named_node(spec), spec->node_tag_count > 1 ? " and has these tags" : "");
        return;
    }
    if (spec->node_tag_count == 0 || api->indexes.hosts.entries.count == 0 || has_tagged_node(api, spec, NULL))
        return;
    const struct turn_slice slice = turn_slice_begin();
    for (uint32_t cursor = 0;
         !turn_slice_is_over(slice) && (host = map_next(&api->indexes.hosts.entries, &cursor)) != NULL;)
        if (has_tags(host, spec) && scope_sees_host(scope, host->scopes)) {
            warnings_add(warnings, "no_node_matches", "/placement/tags",
                         "no node has these tags, but hosts do; add \"hosts\": [\"*\"] to placement (--hosts '*')");
            return;
        }
}

void hosts_warn_of_nodes(const struct api *api, const struct job_spec *spec, struct warnings *warnings)
{
    if (spec->node_tag_count == 0 || job_runs_on_hosts(&spec->rules))
        return;
    if (!has_tagged_node(api, spec, NULL))
        warnings_add(warnings, "no_node_matches", "/placement/tags",
                     "no node has these tags, so the job cannot run; compare them with chronosctl node list");
}

void hosts_warn(const struct api *api, const struct scope *scope, const struct job_document *job,
                const struct team *team, struct warnings *warnings)
{
    const struct job_spec *spec = &job->spec;
    if (!job_runs_on_hosts(&spec->rules)) {
        warn_of_tags(api, scope, spec, warnings);
        warn_of_team_nodes(api, spec, team, warnings);
        return;
    }
    const bool is_command = strcmp(spec->executor, "shell") == 0, is_program = spec->rules.program != 0;
    cJSON *config = is_command || is_program || is_unit_component(job->executor)
                        ? document_member_parse(buffer_bytes(&job->text), "config")
                        : NULL;
    const char *user = json_get_string(config, user_option_of(spec->executor));
    const char *unit = is_program ? NULL : json_get_string(config, "unit");
    const bool takes_team_user = unit == NULL && user == NULL && executor_takes_team_user(spec->executor);
    if ((is_command || takes_team_user) && user == NULL && team != NULL && team->user[0] != '\0')
        user = team->user;
    const struct host_needs needs = {spec->executor, user, unit};
    enum host_lack lack;
    const bool is_placed = find_least_lack(&api->indexes.hosts, spec, &needs, &lack);
    if (!warn_of_names(api, scope, &spec->rules, warnings) && !is_placed)
        warnings_add(warnings, "no_host_matches", "/placement",
                     "no host matches; compare it with chronosctl host list");
    if (is_placed && lack != HOST_LACKS_NOTHING) {
        const bool is_own_user = lack == HOST_LACKS_USER && !takes_team_user;
        char text[ERROR_MESSAGE_SIZE];
        host_lack_describe(lack, &needs, text, sizeof text);
        warnings_add(warnings, "host_cannot_run",
                     lack == HOST_LACKS_UNIT ? "/config/unit"
                     : is_own_user           ? (is_program ? "/config/" RUN_AS_OPTION : "/config/user")
                                             : "/executor",
                     "%s", text);
    }
    if (team != NULL && team->node_tag_count > 0)
        warnings_add_about(warnings, "no_effect", "/placement", SUBJECT("team", team->name),
                           "node_tags of the team \"%s\" have no effect on hosts", team->name);
    cJSON_Delete(config);
}
