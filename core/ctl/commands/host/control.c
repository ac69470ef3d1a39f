/* The hosts of a run: run hosts, pause, resume and give-up. */
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/client/newest_run.h"
#include "ctl/commands/selection.h"

static int run_execution_hosts(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *patterns = NULL;
    auto_row_list struct row_list runs = {.member = "hosts"};
    int code = resolve_execution(invocation, arguments->operands[0], id);
    if (code == EXIT_CODE_OK)
        code = host_patterns(arguments->operands + 1, arguments->operand_count - 1, &patterns);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "executions", id, "/hosts");
    host_query_patterns(&path, patterns);
    selection_query(arguments, "status", "status", &path);
    code = path.failed == STATUS_OK
               ? row_list_read(invocation, path.data, arguments_number(arguments, "limit", 0), &runs)
               : complain_usage("the filters are too long");
    if (code == EXIT_CODE_OK)
        code = host_show_runs(invocation, &runs, true);
    cJSON_Delete(patterns);
    buffer_deinit(&path);
    return code;
}

static int control(struct invocation *invocation, const char *tail, const char *what)
{
    char id[REFERENCE_SIZE];
    cJSON *run = NULL;
    int code = resolve_run(invocation, invocation->arguments.operands[0], RUN_CHOICE_OPEN, id);
    if (code == EXIT_CODE_OK)
        code = host_call(invocation, "POST", "executions", id, tail, NULL, &run);
    if (code == EXIT_CODE_OK)
        code = show_execution_done(invocation, run, what);
    cJSON_Delete(run);
    return code;
}

static int run_execution_pause(struct invocation *invocation)
{
    return control(invocation, "/pause", "paused");
}

static int run_execution_resume(struct invocation *invocation)
{
    return control(invocation, "/resume", "resumed");
}

/* Replaces *run by the newer state. */
static int give_up(struct invocation *invocation, const char *id, const char *host, cJSON **run)
{
    struct buffer tail;
    cJSON *newer = NULL;
    buffer_init(&tail, PATH_BYTES_MAX);
    buffer_append_string(&tail, "/hosts");
    path_append(&tail, host);
    buffer_append_string(&tail, "/give-up");
    const int code = tail.failed == STATUS_OK ? host_call(invocation, "POST", "executions", id, tail.data, NULL, &newer)
                                              : complain_no_memory();
    if (code == EXIT_CODE_OK) {
        cJSON_Delete(*run);
        *run = newer;
    }
    buffer_deinit(&tail);
    return code;
}

static int run_execution_give_up(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char id[REFERENCE_SIZE];
    cJSON *names = NULL, *run = NULL;
    const cJSON *name;
    int code = resolve_execution(invocation, arguments->operands[0], id);
    if (code == EXIT_CODE_OK)
        code = host_patterns(arguments->operands + 1, arguments->operand_count - 1, &names);
    cJSON_ArrayForEach(name, names)
        if (code == EXIT_CODE_OK && host_is_pattern(name->valuestring))
            code = complain_usage("\"%s\": give-up takes names; chronosctl run hosts %s --status unknown lists them",
                                  name->valuestring, id);
    cJSON_ArrayForEach(name, names)
        if (code == EXIT_CODE_OK)
            code = give_up(invocation, id, name->valuestring, &run);
    if (code == EXIT_CODE_OK)
        code = show_execution_done(invocation, run,
                                   cJSON_GetArraySize(names) == 1 ? "gave up the host" : "gave up the hosts");
    cJSON_Delete(run);
    cJSON_Delete(names);
    return code;
}

/* --- flags and help --- */

static const struct flag execution_hosts_flags[] = {
    {"status", 0, FLAG_LIST, "STATUSES",
     "pending, running, success, failed (also timeout, lost), unknown, skipped, cancelled"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N hosts (default: all)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_run_hosts = {
    .group = "run",
    .name = "hosts",
    .operands = "RUN [HOSTS...]",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = execution_hosts_flags,
    .run = run_execution_hosts,
    .summary = "List the hosts of a run, each with its result",
    .examples = "chronosctl run hosts exec_01k5 --status failed,unknown\n",
};

const struct command command_run_pause = {
    .group = "run",
    .name = "pause",
    .operands = "RUN",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_execution_pause,
    .summary = "Pause a run on many hosts, so that no further host starts",
    .examples = "chronosctl run pause deploy\n",
    .details = "Running commands continue; run cancel stops them. To hold the schedule of a job, use pause create.\n",
};

const struct command command_run_resume = {
    .group = "run",
    .name = "resume",
    .operands = "RUN",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_execution_resume,
    .summary = "Continue a paused rollout",
    .examples = "chronosctl run resume exec_01k5\n",
};

const struct command command_run_give_up = {
    .group = "run",
    .name = "give-up",
    .operands = "RUN HOST...",
    .operands_min = 2,
    .operands_max = ARGUMENTS_MAX,
    .run = run_execution_give_up,
    .summary = "Stop waiting for lost, offline or rebooting hosts of a run",
    .examples = "chronosctl run give-up exec_01k5 web-7\n",
    .details =
        "The rollout continues with other hosts, and the locks are released. On a lost host the command may still be running.\n",
};
