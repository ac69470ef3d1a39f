/* status: whether anything is wrong. */
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/node/disk_faults.h"
#include "ctl/commands/overview.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"
#include "ctl/commands/problem/mute.h"

enum { STATUS_PROBLEMS = 10 };

static void append_drift(struct invocation *invocation, const cJSON *answer)
{
    static const struct column columns[] = {{"KIND", .member = "kind"},
                                            {"NAME", .member = "name"},
                                            {"SOURCE", .member = "source"},
                                            {"EDITED", .member = "edited_at", .write = cell_time},
                                            {"BY", .member = "edited_by"},
                                            {"CHANGE", .member = "change"},
                                            END_OF_COLUMNS};
    cJSON *rows = json_get(answer, "drift");
    const long long count = json_get_int(answer, "count", 0);
    if (count == 0)
        return;
    while (cJSON_GetArraySize(rows) > STATUS_PROBLEMS)
        cJSON_DeleteItemFromArray(rows, STATUS_PROBLEMS);
    buffer_appendf(&invocation->out,
                   "\nDrift: %lld %s changed outside of the files; the next apply of the source undoes that.\n", count,
                   count == 1 ? "document was" : "documents were");
    (void)listing_show(invocation, (struct layout){.columns = columns}, rows); /* the output notes a failure */
}

static int show_values(struct invocation *invocation, struct overview *overview, cJSON *drift)
{
    static const char *const same[] = {"counts",          "attention", "notifiers",   "lost_hosts",     "paused_hosts",
                                       "paused_rollouts", "unusual",   "deadlines",   "early_warnings", "left_out",
                                       "notices",         "overlaps",  "run_warnings"};
    cJSON *all = cJSON_CreateObject();
    const char *leader = json_get_string(overview->cluster, "leader_id");
    (void)cJSON_AddItemToObject(all, "leader_id", leader != NULL ? cJSON_CreateString(leader) : cJSON_CreateNull());
    (void)cJSON_AddItemToObject(all, "nodes", cJSON_DetachItemFromObjectCaseSensitive(overview->cluster, "nodes"));
    if (overview->starts_per_second >= 0)
        (void)cJSON_AddNumberToObject(all, "starts_per_second", overview->starts_per_second);
    (void)cJSON_AddNumberToObject(all, "late", (double)overview->late);
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        (void)cJSON_AddItemToObject(all, same[i],
                                    cJSON_DetachItemFromObjectCaseSensitive(overview->attention, same[i]));
    cJSON *problems = cJSON_DetachItemFromObjectCaseSensitive(overview->problems, "problems");
    (void)cJSON_AddItemToObject(all, "problems", problems != NULL ? problems : cJSON_CreateArray());
    cJSON *drifted = cJSON_DetachItemFromObjectCaseSensitive(drift, "drift");
    (void)cJSON_AddItemToObject(all, "drift", drifted != NULL ? drifted : cJSON_CreateArray());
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
    const struct arguments *arguments = &invocation->arguments;
    const bool checks = arguments->command == &command_status && arguments_switch(arguments, "check", false);
    struct overview overview;
    if (checks && arguments_switch(arguments, "watch", false))
        return complain_usage("--watch and --check exclude each other");
    int code = overview_read(invocation, STATUS_PROBLEMS, &overview, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *drift = rest_peek(invocation, "drift", NULL, NULL);
    if (invocation->format == FORMAT_TABLE) {
        overview_append(invocation, &overview, &invocation->out);
        mutes_append(invocation, NULL);
        append_drift(invocation, drift);
    } else if (invocation->format == FORMAT_NAME) {
        append_names(invocation, json_get(overview.attention, "attention"));
    } else {
        code = show_values(invocation, &overview, drift);
    }
    cJSON_Delete(drift);
    const bool has_leader = json_get_string(overview.cluster, "leader_id") != NULL;
    const bool is_well =
        has_leader && overview_count_problems(&overview) == 0 && !status_has_disk_fault(overview.cluster);
    if (code == EXIT_CODE_OK && checks && !is_well)
        code = EXIT_CODE_RUN_FAILED;
    overview_deinit(&overview);
    return code;
}

static const struct flag status_flags[] = {
    {"check", 0, FLAG_SWITCH, NULL, "exit with 4 if there is a problem, a failing disk, or no leader"}, END_OF_FLAGS};

const struct command command_status = {
    .name = "status",
    .operands = "",
    .flags = status_flags,
    .run = run_status,
    .summary = "Show whether anything is wrong: leader, nodes, hosts, runs, problems",
    .examples = "chronosctl status\n"
                "chronosctl status --check >/dev/null || echo 'look at Chronos'\n",
    .details = "It shows the 10 worst problems; problem list shows all problems. A run is late after waiting 10 s.\n",
};
