/* team list and set. resources.c has get and delete. */
#include <stdlib.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

/* --- list --- */

static int show_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"JOBS", .write = cell_scope, .if_empty = "all"},
        {"MAX JOBS", .member = "max_jobs", .write = cell_positive},
        {"MAX RUNNING", .member = "max_running", .write = cell_positive},
        {"MAX PAUSES", .member = "max_pauses", .write = cell_positive},
        {"MIN INTERVAL", .member = "min_interval"},
        {"USER", .member = "user"},
        {"NODES", .member = "node_tags", .write = cell_scope_tags, .if_empty = "all"},
        END_OF_COLUMNS,
    };
    return listing_show_list(invocation, (struct layout){.columns = columns}, rows);
}

static int run_team_list(struct invocation *invocation)
{
    return resource_list(invocation, KIND_TEAM, show_table);
}

/* --- set --- */

/* "none" removes the member. The server checks the values. */
static bool put_value(const struct arguments *arguments, const char *flag, const char *member, cJSON *team)
{
    const char *text = arguments_text(arguments, flag);
    if (text == NULL)
        return true;
    cJSON_DeleteItemFromObjectCaseSensitive(team, member);
    if (text[0] == '\0' || strcmp(text, "none") == 0)
        return true;
    if (strncmp(flag, "max-", strlen("max-")) == 0 && text[strspn(text, "0123456789")] == '\0')
        return cJSON_AddNumberToObject(team, member, strtod(text, NULL)) != NULL;
    return cJSON_AddStringToObject(team, member, text) != NULL;
}

static enum status put_tags(const struct arguments *arguments, const char *flag, const char *member, cJSON *team,
                            struct error *err)
{
    const char *text = arguments_text(arguments, flag);
    if (text == NULL || strcmp(text, "none") != 0)
        return job_flags_pairs(arguments, flag, team, member, err);
    cJSON_DeleteItemFromObjectCaseSensitive(team, member);
    return STATUS_OK;
}

/* Shares that the flag does not name stay. The server checks the values. */
static enum status put_shares(const struct arguments *arguments, cJSON *team, struct error *err)
{
    cJSON *old = cJSON_DetachItemFromObjectCaseSensitive(team, "shares"), *share;
    enum status status = job_flags_pairs(arguments, "share", team, "shares", err);
    cJSON *shares = json_get(team, "shares");
    cJSON_ArrayForEach(share, old)
        if (status == STATUS_OK && !cJSON_HasObjectItem(shares, share->string) &&
            cJSON_AddNumberToObject(shares, share->string, share->valuedouble) == NULL)
            status = error_no_memory(err);
    cJSON_Delete(old);
    for (cJSON *next = shares != NULL ? shares->child : NULL; (share = next) != NULL;) {
        next = share->next;
        if (cJSON_IsString(share) && strcmp(share->valuestring, "none") == 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(shares, share));
    }
    return status;
}

static enum status fill(const struct arguments *arguments, cJSON *team, struct error *err)
{
    static const char *const texts[][2] = {{"description", "description"},
                                           {"name-prefix", "name_prefix"},
                                           {"max-jobs", "max_jobs"},
                                           {"max-running", "max_running"},
                                           {"max-pauses", "max_pauses"},
                                           {"min-interval", "min_interval"},
                                           {"user", "user"}};
    bool done = team != NULL;
    for (size_t i = 0; i < sizeof texts / sizeof *texts && done; i++)
        done = put_value(arguments, texts[i][0], texts[i][1], team);
    if (!done)
        return error_no_memory(err);
    enum status status = put_tags(arguments, "tag", "tags", team, err);
    if (status == STATUS_OK && arguments_has(arguments, "share"))
        status = put_shares(arguments, team, err);
    return status == STATUS_OK ? put_tags(arguments, "node-tag", "node_tags", team, err) : status;
}

static int run_team_set(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    char etag[128];
    struct error err;
    cJSON *team;
    int code = resource_find(invocation, KIND_TEAM, name, &team, etag);
    if (code != EXIT_CODE_OK)
        return code;
    team = team != NULL ? team : cJSON_CreateObject();
    code = fill(&invocation->arguments, team, &err) == STATUS_OK
               ? resource_store(invocation, KIND_TEAM, name, etag, team, NULL)
               : complain_usage("%s", err.message);
    cJSON_Delete(team);
    return code;
}

/* --- flags and help --- */

const struct command command_team_list = {
    .group = "team",
    .name = "list",
    .operands = "",
    .run = run_team_list,
    .summary = "List teams",
    .examples = "chronosctl team list\n",
};

const struct command command_team_get = {
    .group = "team",
    .name = "get",
    .operands = "TEAM",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a team",
    .examples = "chronosctl team get web\n",
};

static const struct flag team_flags[] = {
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "tag of the team's jobs (default: team=TEAM); repeatable"},
    {"name-prefix", 0, FLAG_TEXT, "PREFIX", "prefix of the names of the team's jobs"},
    {"max-jobs", 0, FLAG_TEXT, "N", "maximum number of jobs"},
    {"max-running", 0, FLAG_TEXT, "N", "maximum number of concurrent runs in the cluster"},
    {"max-pauses", 0, FLAG_TEXT, "N", "maximum number of current and future pauses"},
    {"share", 0, FLAG_LIST, "NAME=N", "quota of the team, such as call_bytes=2GiB; repeatable"},
    {"min-interval", 0, FLAG_TEXT, "DURATION", "shortest time between the due times of a job"},
    {"user", 0, FLAG_TEXT, "USER", "system user of the team's commands; each node must allow it"},
    {"node-tag", 0, FLAG_LIST, "KEY=VALUE", "runs go only to nodes with this tag; repeatable"},
    {"description", 0, FLAG_TEXT, "TEXT", "free text, such as a contact"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_team_set = {
    .group = "team",
    .name = "set",
    .operands = "TEAM",
    .operands_min = 1,
    .operands_max = 1,
    .flags = team_flags,
    .run = run_team_set,
    .summary = "Create or change a team",
    .examples = "chronosctl team set web --user web-jobs --max-jobs 200 --max-running 20 --min-interval 1m\n"
                "chronosctl team set web --max-jobs none\n",
    .details = "Settings that you omit are unchanged. The value none removes a setting.\n",
};

const struct command command_team_delete = {
    .group = "team",
    .name = "delete",
    .operands = "TEAM...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_resource_delete,
    .summary = "Delete teams",
    .examples = "chronosctl team delete web\n",
    .details = "The jobs stay. They lose the team's limits, and run as the jobs' user on any node.\n",
};
