/* /teams: the documents of teams (state/resources/team.h), and their requests. */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/resources/resource.h"
#include "node/job/document.h"
#include "node/job/effects/withheld.h"
#include "node/job/field_errors.h"
#include "node/job/resource_document.h"
#include "node/job/tags.h"
#include "state/level.h"

/* --- the document --- */

static void copy_limit(const struct fields *fields, const char *key, int most, struct json_writer *w)
{
    cJSON *value = json_get(fields->object, key);
    if (value == NULL || cJSON_IsNull(value)) {
        json_member_null(w, key);
        return;
    }
    scalar_make_number(value);
    const double number = cJSON_IsNumber(value) ? value->valuedouble : 0;
    if (number >= 1 && number <= most && number == (double)(int64_t)number)
        json_member_int(w, key, (int64_t)number);
    else
        field_refuse(fields, key, "must be a whole number from 1 to %d; leave it out for no limit", most);
}

static void copy_interval(const struct fields *fields, struct json_writer *w)
{
    const char *text = field_string(fields, "min_interval", NULL);
    struct error ignored; /* the message below says more */
    int64_t ms = 0;
    if (text == NULL)
        json_member_null(w, "min_interval");
    else if (duration_parse(text, strlen(text), &ms, &ignored) == STATUS_OK && ms >= SCHEDULE_EVERY_MS_MIN)
        json_member_duration(w, "min_interval", ms);
    else
        field_refuse(fields, "min_interval", "must be a duration of at least 1s, such as \"5m\"");
}

static void copy_user(const struct fields *fields, struct json_writer *w)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@$\\";
    const char *user = field_string(fields, "user", NULL);
    if (user != NULL && (user[0] == '\0' || strlen(user) >= TEAM_USER_SIZE || user[strspn(user, allowed)] != '\0'))
        field_refuse(fields, "user", "must be the name of a system user: 1 to %d letters, digits and \"._-@$\\\"",
                     TEAM_USER_SIZE - 1);
    json_member_string(w, "user", user);
}

/* 0: it is no share of this kind. */
static int64_t read_share(enum share_kind kind, cJSON *value)
{
    struct error ignored; /* the caller says more */
    int64_t amount = 0;
    scalar_make_number(value);
    if (cJSON_IsNumber(value) && value->valuedouble >= 1 && value->valuedouble <= (double)SHARE_MOST &&
        value->valuedouble == (double)(int64_t)value->valuedouble)
        amount = (int64_t)value->valuedouble;
    else if (!cJSON_IsString(value) || !share_has(kind, SHARE_IN_BYTES) ||
             size_parse(value->valuestring, strlen(value->valuestring), &amount, &ignored) != STATUS_OK)
        return 0;
    return amount > 0 && amount <= share_types[kind].limit ? amount : 0;
}

static void copy_shares(const struct api *api, const struct fields *team, struct json_writer *w)
{
#define X(symbol, name, ...) name,
    static const char *const known[] = {SHARE_TABLE(X) NULL}, *const nothing[] = {NULL};
#undef X
    const struct fields shares = {
        .object = json_get_given(team->object, "shares"), .prefix = "/shares", .errors = team->errors};
    if (shares.object != NULL && !cJSON_IsObject(shares.object))
        field_refuse(team, "shares", "must be an object, such as {\"backfills\": 200}");
    if (!cJSON_IsObject(shares.object) || shares.object->child == NULL)
        return;
    if (cluster_feature_level(api->config.cluster) < LEVEL_POLICY)
        field_refuse(team, "shares", "needs feature level %d; upgrade all nodes", LEVEL_POLICY);
    fields_check_known(&shares, known, nothing);
    json_key(w, "shares");
    json_object_begin(w);
    for (enum share_kind kind = 0; kind < SHARE_COUNT; kind++) {
        cJSON *value = json_get(shares.object, known[kind]);
        if (value == NULL || cJSON_IsNull(value))
            continue;
        const int64_t amount = read_share(kind, value);
        if (amount == 0)
            field_refuse(
                &shares, known[kind], "must be %s from 1 to %lld",
                share_has(kind, SHARE_IN_BYTES) ? "a size such as \"100MiB\", or a number of bytes" : "a whole number",
                (long long)share_types[kind].limit);
        json_member_int(w, known[kind], amount);
    }
    json_object_end(w);
}

/* Without a scope, the team has the jobs with the tag team=NAME. False: out of memory. */
static bool complete(cJSON *input, const char *name)
{
    const cJSON *prefix = json_get(input, "name_prefix");
    cJSON *tags = json_get(input, "tags"), *tag;
    bool is_good = true;
    cJSON_ArrayForEach(tag, tags)
        is_good = is_good && scalar_make_text(tag);
    cJSON_ArrayForEach(tag, json_get(input, "node_tags"))
        is_good = is_good && scalar_make_text(tag);
    const bool has_tags = tags != NULL && !cJSON_IsNull(tags) && !(cJSON_IsObject(tags) && tags->child == NULL);
    if (!is_good || has_tags || (cJSON_IsString(prefix) && prefix->valuestring[0] != '\0'))
        return is_good;
    cJSON_DeleteItemFromObjectCaseSensitive(input, "tags");
    return cJSON_AddStringToObject(cJSON_AddObjectToObject(input, "tags"), "team", name) != NULL;
}

/* Of two teams with one scope, only the first would have jobs. */
static void check_distinct(const struct resource_edit *edit, const struct scope *scope, struct field_errors *errors)
{
    const struct team *other = teams_of_scope(&edit->change.api->indexes.teams, scope);
    if (other != NULL && scope_is_within(&other->scope, scope) && strcmp(other->name, edit->name) != 0)
        field_errors_add(errors, "/tags", "the team \"%s\" has the same jobs", other->name);
}

static void write_document(struct resource_edit *edit, struct field_errors *errors)
{
    static const char *const known[] = {"description",  "tags", "name_prefix", "max_jobs", "max_running", "max_pauses",
                                        "min_interval", "user", "node_tags",   "shares",   NULL};
    static const char *const nothing[] = {NULL};
    const struct fields fields = {.object = edit->change.json, .prefix = "", .errors = errors};
    const char *description = field_string(&fields, "description", "");
    struct json_writer w = json_writer_on(&edit->written);
    struct scope scope;
    if (!complete(edit->change.json, edit->name))
        field_errors_add(errors, "", "out of memory");
    resource_check_name(&fields, edit->name);
    fields_check_names(&fields,
                       &(struct field_names){.known = known, .more = nothing, .silent = resource_answer_names});
    if (strlen(description) > JOB_DESCRIPTION_MAX)
        field_refuse(&fields, "description", "is longer than %d bytes", JOB_DESCRIPTION_MAX);
    json_object_begin(&w);
    json_member_string(&w, "name", edit->name);
    json_member_string(&w, "description", description);
    if (scope_fields_read(&fields, &scope, &w))
        check_distinct(edit, &scope, errors);
    copy_limit(&fields, "max_jobs", JOBS_MAX, &w);
    copy_limit(&fields, "max_running", JOBS_MAX, &w);
    copy_limit(&fields, "max_pauses", PAUSES_MAX, &w);
    copy_interval(&fields, &w);
    copy_user(&fields, &w);
    node_tags_read(&fields, &w);
    copy_shares(edit->change.api, &fields, &w);
    json_object_end(&w);
}

/* --- warnings --- */

/* It compares the texts, because a look-up of a user can block. */
static bool is_allowed_user(const struct config *config, const char *user)
{
    const cJSON *shell = json_get(config->executors.options, "shell"), *item;
    cJSON_ArrayForEach(item, json_get(shell, "allowed_users")) {
        char number[32];
        (void)snprintf(number, sizeof number, "%d", item->valueint); /* fits */
        if (strcmp(cJSON_IsString(item) ? item->valuestring : number, user) == 0)
            return true;
    }
    return false;
}

static bool has_node_tags(const struct node_row *node, const struct team *team)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < team->node_tag_count; i++)
        for (uint32_t k = 0; k < node->tag_count; k++)
            found += strcmp(team->node_tags[i], node->tags[k]) == 0;
    return found == team->node_tag_count;
}

static bool has_member(const struct api *api, struct state_view *view, const struct team *team)
{
    struct cluster_status status;
    struct node_row node;
    struct error ignored; /* a node without a readable row gets no runs */
    cluster_status_get(api->config.cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++)
        if (state_get_node(view, status.members[i].name, &node, &ignored) == STATUS_OK && has_node_tags(&node, team))
            return true;
    return false;
}

static bool is_autonomous_in(const struct team *team, struct state_view *view, const struct id *id,
                             char ret_name[JOB_NAME_TEXT_SIZE])
{
    struct job_row row;
    struct error ignored; /* a deleted job is in no team */
    if (state_get_job(view, id, &row, &ignored) != STATUS_OK)
        return false;
    cJSON *job = cJSON_ParseWithLength(row.document.data, row.document.size);
    const char *name = json_get_string(job, "name");
    const bool is_in =
        name != NULL && json_has_true(job, "autonomous") && team_matches(team, name, json_get(job, "tags"));
    if (is_in)
        (void)snprintf(ret_name, JOB_NAME_TEXT_SIZE, "%s", name);
    cJSON_Delete(job);
    return is_in;
}

static void warn_of_autonomous(struct resource_edit *edit, struct state_view *view, const struct team *team)
{
    enum { JOBS_READ_MAX = 2000 }; /* beyond them, it warns in any case */
    const struct copy_table *copies = &edit->change.api->indexes.copies;
    char name[JOB_NAME_TEXT_SIZE] = "";
    uint32_t i = 0;
    while (i < copies->count && i < JOBS_READ_MAX && !is_autonomous_in(team, view, &copies->jobs[i]->id, name))
        i++;
    if (i < copies->count)
        job_warnings_add(&edit->warnings, "/max_running", "max_running does not limit the team's autonomous jobs%s%s",
                         name[0] != '\0' ? ", such as " : "", name);
}

static void warn_of_effects(struct resource_edit *edit, struct state_view *view)
{
    struct team team;
    cJSON *document = cJSON_ParseWithLength(edit->written.data, edit->written.size);
    const bool is_read = document != NULL && team_read(document, &team);
    cJSON_Delete(document);
    if (is_read && team.user[0] != '\0' && !is_allowed_user(edit->change.api->config.config, team.user))
        job_warnings_add(&edit->warnings, "/user",
                         "\"%s\" is not in executors.shell.allowed_users of this node, so the team's commands fail "
                         "here; add it on each node of the team, and restart the node",
                         team.user);
    if (is_read && cluster_feature_level(edit->change.api->config.cluster) >= LEVEL_POLICY)
        withheld_warn_of_team(view, &edit->change.api->indexes.teams, &team, &edit->warnings);
    if (is_read && team.max_running > 0)
        warn_of_autonomous(edit, view, &team);
    if (is_read && team.node_tag_count > 0 && !has_member(edit->change.api, view, &team))
        job_warnings_add(
            &edit->warnings, "/node_tags",
            "no node has all of these tags, so the team's runs cannot start; see cluster.tags of the nodes");
}

/* --- the type --- */

static enum status get_team(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_TEAM, name, &ret->row, err);
}

static enum status build_team(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                              struct error *err)
{
    if (cluster_feature_level(edit->change.api->config.cluster) < LEVEL_ROUNDS)
        return error_set(err, STATUS_INVALID, "a team " JOB_NEEDS_LEVEL_3);
    if (edit->action != RESOURCE_REMOVE)
        write_document(edit, edit->change.body.errors);
    if (edit->change.body.errors->count > 0)
        return STATUS_INVALID;
    if (edit->action != RESOURCE_REMOVE)
        warn_of_effects(edit, view);
    resource_put_written(edit, RESOURCE_TEAM, present);
    return STATUS_OK;
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    cJSON *team = NULL;
    struct scope own;
    struct error ignored; /* callers with a scope do not see a damaged team */
    (void)view;
    const bool exists = json_parse(document.data, document.size, &team, &ignored) == STATUS_OK &&
                        scope_read(team, &own) && scopes_are_nested(scope, &own);
    cJSON_Delete(team);
    return exists;
}

static const struct resource_type teams = {.noun = "team",
                                           .list = "teams",
                                           .cursor = 'T',
                                           .kind = RESOURCE_TEAM,
                                           .most = TEAMS_MAX,
                                           .get = get_team,
                                           .build = build_team,
                                           .exists_for = exists_for};

const struct route team_routes[] = {
    {METHOD_GET, "/api/v1/teams", resource_list, ROLE_VIEWER, &teams},
    {METHOD_GET, "/api/v1/teams/:team", resource_get, ROLE_VIEWER, &teams},
    {METHOD_PUT, "/api/v1/teams/:team", change_handle, ROLE_ADMINISTRATOR, RESOURCE_PUT_TYPE(&teams, "team")},
    {METHOD_DELETE, "/api/v1/teams/:team", change_handle, ROLE_ADMINISTRATOR, RESOURCE_DELETE_TYPE(&teams, "team")},
    {.pattern = NULL},
};
