#include "state/resources/team.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/resources/rows.h"
#include "state/rows/members.h"
#include "state/tables.h"

/* --- documents --- */

static bool read_text(const cJSON *document, const char *key, char *out, size_t size)
{
    const char *text = json_get_string(document, key);
    return (size_t)snprintf(out, size, "%s", text != NULL ? text : "") < size;
}

static uint32_t read_limit(const cJSON *document, const char *key)
{
    const cJSON *value = json_get(document, key);
    return cJSON_IsNumber(value) && value->valueint > 0 ? (uint32_t)value->valueint : 0;
}

static bool read_interval(const cJSON *document, int64_t *ret_ms)
{
    const char *text = json_get_string(document, "min_interval");
    struct error ignored; /* the caller reports the damage */
    return text == NULL || duration_parse(text, strlen(text), ret_ms, &ignored) == STATUS_OK;
}

static bool read_node_tags(const cJSON *document, struct team *team)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, json_get(document, "node_tags"))
        if (team->node_tag_count == NODE_TAGS_MAX || !cJSON_IsString(tag) || tag->string == NULL ||
            snprintf(team->node_tags[team->node_tag_count++], NODE_TAG_TEXT_SIZE, "%s=%s", tag->string,
                     tag->valuestring) >= NODE_TAG_TEXT_SIZE)
            return false;
    return true;
}

static void read_shares(const cJSON *shares, struct team *team)
{
    for (int kind = 0; shares != NULL && kind < SHARE_COUNT; kind++) {
        const cJSON *value = json_get(shares, share_types[kind].name);
        if (cJSON_IsNumber(value) && value->valuedouble >= 1 && value->valuedouble <= (double)SHARE_MOST)
            team->shares[kind] = (int64_t)value->valuedouble;
    }
}

bool team_read(const cJSON *document, struct team *ret)
{
    *ret = (struct team){.max_jobs = read_limit(document, "max_jobs"),
                         .max_running = read_limit(document, "max_running"),
                         .max_pauses = read_limit(document, "max_pauses")};
    read_shares(json_get(document, "shares"), ret);
    return read_text(document, "name", ret->name, sizeof ret->name) && scope_read(document, &ret->scope) &&
           !scope_is_all(&ret->scope) && read_interval(document, &ret->min_interval_ms) &&
           read_text(document, "user", ret->user, sizeof ret->user) && read_node_tags(document, ret);
}

/* --- the table --- */

void teams_deinit(struct teams *teams)
{
    free(teams->items);
    *teams = (struct teams){.count = 0};
}

/* A scope within another one has at least as many tags and as long a prefix, so it comes first. */
static bool comes_before(const struct team *a, const struct team *b)
{
    const uint32_t tags_a = texts_count((struct bytes){a->scope.tags, a->scope.tags_size});
    const uint32_t tags_b = texts_count((struct bytes){b->scope.tags, b->scope.tags_size});
    const size_t prefix_a = strlen(a->scope.name_prefix), prefix_b = strlen(b->scope.name_prefix);
    if (tags_a != tags_b)
        return tags_a > tags_b;
    return prefix_a != prefix_b ? prefix_a > prefix_b : strcmp(a->name, b->name) < 0;
}

static enum status insert(struct teams *teams, const struct team *team, struct error *err)
{
    if (!ARRAY_RESIZE(&teams->items, teams->count + 1))
        return error_set(err, STATUS_NO_MEMORY, "out of memory for the team \"%s\"", team->name);
    struct team *items = teams->items;
    uint32_t at = 0;
    while (at < teams->count && comes_before(&items[at], team))
        at++;
    memmove(items + at + 1, items + at, (teams->count - at) * sizeof *items);
    items[at] = *team;
    teams->count++;
    return STATUS_OK;
}

static void remove_team(struct teams *teams, const char *name)
{
    const struct team *team = teams_get(teams, name);
    if (team == NULL)
        return;
    const size_t at = (size_t)(team - teams->items);
    memmove(teams->items + at, teams->items + at + 1, (--teams->count - at) * sizeof *team);
}

static enum status add_row(struct teams *teams, const char *name, struct bytes row, struct error *err)
{
    struct resource_row resource;
    struct team team;
    cJSON *document = NULL;
    enum status status = row_decode(&resources_table, row, &resource, err);
    if (status == STATUS_OK)
        status = json_parse(resource.document.data, resource.document.size, &document, err);
    if (status != STATUS_OK)
        return error_wrap(err, "the stored team \"%s\"", name);
    const bool is_read = team_read(document, &team);
    cJSON_Delete(document);
    return is_read ? insert(teams, &team, err)
                   : error_set(err, STATUS_CORRUPT, "the stored team \"%s\" is damaged", name);
}

enum status teams_preview(struct teams *ret, const struct teams *teams, const struct team *team, struct error *err)
{
    *ret = (struct teams){.count = 0};
    if (!ARRAY_RESIZE(&ret->items, teams->count + 1))
        return error_no_memory(err);
    for (uint32_t i = 0; i < teams->count; i++)
        if (strcmp(teams->items[i].name, team->name) != 0)
            ret->items[ret->count++] = teams->items[i];
    return insert(ret, team, err);
}

struct following {
    struct teams *teams;
    bool has_team;
};

static enum status take_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct following *following = arg;
    char name[JOB_NAME_MAX + 1];
    enum resource_kind kind;
    if (!resource_key_read(key, &kind, name) || kind != RESOURCE_TEAM)
        return STATUS_OK;
    following->has_team = true;
    remove_team(following->teams, name);
    return row.size > 0 ? add_row(following->teams, name, row, err) : STATUS_OK;
}

enum status teams_load(struct teams *teams, struct state_view *view, struct error *err)
{
    struct following following = {.teams = teams};
    teams_deinit(teams);
    return resource_rows_load(view, RESOURCE_TEAM, take_row, &following, err);
}

enum status teams_change(struct teams *teams, struct bytes change, bool *ret_is_team, struct error *err)
{
    struct following following = {.teams = teams};
    enum status status = resource_rows_change(change, take_row, &following, err);
    *ret_is_team = following.has_team;
    return status;
}

/* --- lookup --- */

const struct team *teams_get(const struct teams *teams, const char *name)
{
    for (uint32_t i = 0; i < teams->count; i++)
        if (strcmp(teams->items[i].name, name) == 0)
            return &teams->items[i];
    return NULL;
}

bool team_matches(const struct team *team, const char *job_name, const cJSON *tags)
{
    /* A notifier is in a team by its tags alone, and the backups are in none. */
    const bool is_own =
        strncmp(job_name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0 || strcmp(job_name, BACKUP_JOB) == 0;
    return scope_matches(&team->scope, is_own ? "" : job_name, tags);
}

const struct team *teams_find(const struct teams *teams, const char *job_name, const cJSON *tags)
{
    for (uint32_t i = 0; i < teams->count; i++)
        if (team_matches(&teams->items[i], job_name, tags))
            return &teams->items[i];
    return NULL;
}

const struct team *teams_of_job(const struct teams *teams, struct state_view *view, uint64_t serial)
{
    struct job_spec spec;
    struct job_row row;
    struct error ignored; /* whoever needs the rows reports their damage */
    if (teams->count == 0 || state_get_spec(view, serial, &spec, &ignored) != STATUS_OK || spec.rules.watched ||
        state_get_job(view, &spec.id, &row, &ignored) != STATUS_OK)
        return NULL;
    cJSON *tags = document_member_parse(row.document, "tags");
    const struct team *team = teams_find(teams, spec.name, tags);
    cJSON_Delete(tags);
    return team;
}

const struct team *teams_of_scope(const struct teams *teams, const struct scope *scope)
{
    for (uint32_t i = 0; i < teams->count; i++)
        if (scope_is_within(scope, &teams->items[i].scope))
            return &teams->items[i];
    return NULL;
}
