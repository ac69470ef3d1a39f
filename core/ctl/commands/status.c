/* status: whether anything is wrong. */
#include "ctl/commands/commands.h"
#include "ctl/commands/overview.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { SHOWN_OF_KIND = 10, VALUES_OF_KIND = 100 }; /* findings in the text, and in JSON or YAML */

static int show_values(struct invocation *invocation, const struct overview *overview)
{
    static const char *const same[] = {"verdict", "findings", "early_warnings", "run_warnings", "notices", "counts"};
    auto_json cJSON *all = cJSON_CreateObject();
    const char *leader = json_get_string(overview->cluster, "leader_id");
    (void)cJSON_AddItemToObject(all, "leader_id", leader != NULL ? cJSON_CreateString(leader) : cJSON_CreateNull());
    (void)cJSON_AddItemReferenceToObject(all, "nodes", json_get(overview->cluster, "nodes"));
    if (overview->starts_per_second >= 0)
        (void)cJSON_AddNumberToObject(all, "starts_per_second", overview->starts_per_second);
    (void)cJSON_AddNumberToObject(all, "late", (double)overview->late);

    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        (void)cJSON_AddItemReferenceToObject(all, same[i], json_get(overview->attention, same[i]));
    (void)cJSON_AddItemReferenceToObject(all, "problems", json_get(overview->problems, "problems"));
    (void)cJSON_AddItemToObject(all, "drift", overview_details(overview, "drift"));
    return invocation_show(invocation, all);
}

static void append_name_once(struct invocation *invocation, cJSON *shown, const char *name)
{
    if (name == NULL || json_get(shown, name) != NULL)
        return;
    (void)cJSON_AddTrueToObject(shown, name);       /* without memory, a name may repeat */
    buffer_appendf(&invocation->out, "%s\n", name); /* a name has only letters and digits */
}

/* Appends the jobs that have a problem, and those that it blocks. */
static void append_names(struct invocation *invocation, const cJSON *problems)
{
    auto_json cJSON *shown = cJSON_CreateObject();
    const cJSON *problem, *blocked;
    cJSON_ArrayForEach(problem, problems) {
        append_name_once(invocation, shown, json_get_string(problem, "job_name"));
        cJSON_ArrayForEach(blocked, json_get(problem, "blocks"))
            append_name_once(invocation, shown, cJSON_GetStringValue(blocked));
    }
}

static int run_status(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool checks = arguments->command == &command_status && arguments_switch(arguments, "check", false);
    struct overview overview;
    if (checks && arguments_switch(arguments, "watch", false))
        return complain_usage("--watch and --check exclude each other");

    const int limit = invocation->format == FORMAT_TABLE ? SHOWN_OF_KIND : VALUES_OF_KIND;
    int code = overview_read(invocation, limit, &overview, NULL);
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->format == FORMAT_TABLE)
        overview_append(invocation, &overview, &invocation->out);
    else if (invocation->format == FORMAT_NAME)
        append_names(invocation, json_get(overview.problems, "problems"));
    else
        code = show_values(invocation, &overview);

    if (code == EXIT_CODE_OK && checks && overview_has_problem(&overview))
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
    .summary = "Show whether anything is wrong: problems, warnings and notes",
    .examples = "chronosctl status\n"
                "chronosctl status --check >/dev/null || echo 'look at Chronos'\n",
    .details = "It shows up to 10 findings of each kind, or 100 in JSON; problem list shows all problems. A run is "
               "late after waiting 10 s.\n",
};
