/* status: whether anything is wrong. */
#include "ctl/commands/commands.h"
#include "ctl/commands/overview.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

enum { STATUS_JOBS = 10 };

static int show_values(struct invocation *invocation, struct overview *overview)
{
    static const char *const same[] = {"counts",       "attention",       "notifiers", "lost_hosts",
                                       "paused_hosts", "paused_rollouts", "unusual",   "deadlines"};
    cJSON *all = cJSON_CreateObject();
    const char *leader = json_get_string(overview->cluster, "leader_id");
    (void)cJSON_AddItemToObject(all, "leader_id", leader != NULL ? cJSON_CreateString(leader) : cJSON_CreateNull());
    (void)cJSON_AddItemToObject(all, "nodes", cJSON_DetachItemFromObjectCaseSensitive(overview->cluster, "nodes"));
    (void)cJSON_AddNumberToObject(all, "starts_per_second", overview->starts_per_second);
    (void)cJSON_AddNumberToObject(all, "late", (double)overview->late);
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        (void)cJSON_AddItemToObject(all, same[i],
                                    cJSON_DetachItemFromObjectCaseSensitive(overview->attention, same[i]));
    int code = invocation_show(invocation, all);
    cJSON_Delete(all);
    return code;
}

static void append_names(struct invocation *invocation, const cJSON *items)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, items) {
        const char *name = json_get_string(item, "job_name");
        buffer_appendf(&invocation->out, "%s\n", name != NULL ? name : "?"); /* a name has only letters and digits */
    }
}

static int run_status(struct invocation *invocation)
{
    struct overview overview;
    int code = overview_read(invocation, STATUS_JOBS, &overview, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        overview_append(invocation, &overview, &invocation->out);
    else if (invocation->format == FORMAT_NAME)
        append_names(invocation, json_get(overview.attention, "attention"));
    else
        code = show_values(invocation, &overview);
    overview_deinit(&overview);
    return code;
}

const struct command command_status = {
    .name = "status",
    .operands = "",
    .run = run_status,
    .summary = "Show whether anything is wrong: leader, nodes, hosts, runs, jobs",
    .details =
        "The list has the jobs that failed, were missed, or run far too long: at most 10. A run is late after waiting 10 s.\n"
        "\n"
        "Example:\n"
        "  chronosctl status\n",
};
