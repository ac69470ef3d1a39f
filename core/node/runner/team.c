/* The team of an attempt, and the system user that the team gives it. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/runner/runner_internal.h"

void runner_teams_change(struct runner *runner, struct bytes change)
{
    struct error ignored; /* the next attempt loads them again, and reports the error */
    bool is_team;
    if (runner->has_teams)
        runner->has_teams = teams_change(&runner->teams, change, &is_team, &ignored) == STATUS_OK;
}

enum status runner_load_teams(struct runner *runner, struct error *err)
{
    struct state_view view;
    if (runner->has_teams)
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(runner->cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = teams_load(&runner->teams, &view, err);
    state_view_end(&view);
    runner->has_teams = status == STATUS_OK;
    return status;
}

/* The present team of the job counts. Without one, that of the run's version does: deleting a job must not free its
 * waiting runs from the team's user. */
static enum status find_team(struct runner *runner, const struct job *job, const struct team **ret, struct error *err)
{
    const struct team *present = NULL;
    struct state_view view;
    struct job_spec spec;
    enum status status = state_view_begin(cluster_state(runner->cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    if (state_get_spec(&view, job->key.serial, &spec, err) == STATUS_OK && spec.version != job->key.version)
        present = teams_of_job(&runner->teams, &view, job->key.serial);
    state_view_end(&view);
    *ret = present != NULL ? present : teams_find(&runner->teams, job->name, job->tags);
    return STATUS_OK;
}

static bool has_user(const cJSON *config, const cJSON *overrides)
{
    const cJSON *user = json_get(overrides, "user");
    return cJSON_IsString(user != NULL ? user : json_get(config, "user"));
}

static enum status replace_overrides(struct attempt *attempt, const cJSON *overrides, struct error *err)
{
    struct buffer text;
    buffer_init(&text, ENTRY_SIZE_MAX);
    json_print(&text, overrides);
    char *copy = text.failed == STATUS_OK ? strndup(text.data, text.size) : NULL;
    if (copy != NULL) {
        free(attempt->overrides);
        attempt->overrides = copy;
        attempt->overrides_size = text.size;
    }
    buffer_deinit(&text);
    return copy != NULL ? STATUS_OK : error_no_memory(err);
}

/* A system user is an option `user` that only administrators may set. The `user` of a container is none. */
static enum status give_user(struct attempt *attempt, const struct plugin_schema *schema, const char *user,
                             struct error *err)
{
    cJSON *overrides = NULL, *own = cJSON_CreateObject();
    enum status status = STATUS_OK;
    if (cJSON_AddStringToObject(own, "user", user) == NULL)
        status = error_no_memory(err);
    else if (attempt->overrides != NULL)
        status = json_parse(attempt->overrides, attempt->overrides_size, &overrides, err);
    if (status == STATUS_OK && plugin_schema_find_restricted(schema, own) != NULL &&
        !has_user(attempt->job->config, overrides)) {
        cJSON_DeleteItemFromObjectCaseSensitive(overrides, "user");
        status = overrides == NULL || cJSON_AddStringToObject(overrides, "user", user) != NULL
                     ? replace_overrides(attempt, overrides != NULL ? overrides : own, err)
                     : error_no_memory(err);
    }
    cJSON_Delete(overrides);
    cJSON_Delete(own);
    return status;
}

static enum status list_team_users(struct runner *runner, const char *own, struct buffer *out, struct error *err)
{
    TRY(runner_load_teams(runner, err));

    buffer_deinit(out);
    buffer_init(out, ((size_t)runner->teams.count + 2) * TEAM_USER_SIZE);
    buffer_appendf(out, "%s\n", own);
    for (uint32_t i = 0; i < runner->teams.count; i++) {
        const char *user = runner->teams.items[i].user;
        if (user[0] == '\0' || strcmp(user, own) == 0)
            continue;
        buffer_append_string(out, user);
        buffer_append_char(out, '\n');
    }
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

enum status attempt_join_team(struct runner *runner, struct attempt *attempt, const struct team *team,
                              struct error *err)
{
    if (team == NULL)
        return STATUS_OK;
    memcpy(attempt->team, team->name, sizeof attempt->team);
    if (team->user[0] == '\0')
        return STATUS_OK;
    TRY(list_team_users(runner, team->user, &attempt->team_users, err));
    if (dispatcher_find_program(attempt->dispatcher, attempt->job->executor) != NULL)
        return STATUS_OK; /* Its config has no system user, so the dispatcher takes it from team_users. */
    return give_user(attempt, dispatcher_component(attempt->dispatcher)->schema, team->user, err);
}

enum status runner_find_team(struct runner *runner, const struct job *job, const struct team **ret, struct error *err)
{
    enum status status = runner_load_teams(runner, err);
    if (status == STATUS_OK && runner->teams.count > 0)
        return find_team(runner, job, ret, err);
    if (status == STATUS_OK)
        *ret = NULL;
    return status;
}

enum status attempt_find_team(struct runner *runner, struct attempt *attempt, struct error *err)
{
    const struct team *team = NULL;
    enum status status = runner_find_team(runner, attempt->job, &team, err);
    return status == STATUS_OK ? attempt_join_team(runner, attempt, team, err) : status;
}
