#include "ctl/commands/notifier/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

static int request_test(struct invocation *invocation, bool is_for_all, cJSON **ret)
{
    auto_buffer struct buffer path = {.size = 0};
    api_path(&path, kinds[KIND_NOTIFIER].list, invocation->arguments.operands[0], "/test");
    if (is_for_all)
        query_append(&path, "all_nodes", "true");
    return rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path.data, .once = true}, ret, NULL);
}

int notifier_test_any_node(struct invocation *invocation, bool waits)
{
    cJSON *run = NULL;
    const int code = request_test(invocation, false, &run);
    if (code != EXIT_CODE_OK)
        return code;
    return waits ? follow_first_attempt(invocation, run) : follow_runs(invocation, run, "sent as a test");
}

/* --- all nodes --- */

static int add_ended_run(struct invocation *invocation, const char *id, cJSON *runs)
{
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        cJSON *run = NULL;
        const int code = get_execution(invocation, id, &run);
        if (code != EXIT_CODE_OK)
            return code;
        if (is_terminal(run))
            return cJSON_AddItemToArray(runs, run) ? EXIT_CODE_OK : complain_no_memory();
        cJSON_Delete(run);
    }
}

static void append_result(struct buffer *out, const char *node, const char *result, const char *cause)
{
    text_append_safe(out, node, strlen(node), TEXT_ONE_LINE);
    buffer_appendf(out, ": %s", result);
    text_append_safe(out, cause, strlen(cause), TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
}

static void append_results(struct buffer *out, const cJSON *results)
{
    const cJSON *run, *node;
    cJSON_ArrayForEach(run, json_get(results, "executions")) {
        const char *error = json_get_text(run, "error"), *name = json_get_text(run, "node_id");
        if (json_has_string(run, "status", "success"))
            append_result(out, name, "sent", "");
        else
            append_result(out, name, "not sent: ", error[0] != '\0' ? error : json_get_text(run, "status"));
    }
    cJSON_ArrayForEach(node, json_get(results, "untested_nodes"))
        if (cJSON_IsString(node))
            append_result(out, node->valuestring, "not tested: ", "the node is down");
}

/* These lines go to standard error, because scripts take each line of the results for a node that should have sent. */
static void name_left_out(const cJSON *results)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(results, "left_out_nodes"))
        inform("the node %s is left out, because %s", json_get_text(node, "node_id"), json_get_text(node, "reason"));
}

static bool have_all_sent(const cJSON *results)
{
    const cJSON *run, *runs = json_get(results, "executions");
    cJSON_ArrayForEach(run, runs)
        if (!json_has_string(run, "status", "success"))
            return false;
    return cJSON_GetArraySize(runs) > 0 && cJSON_GetArraySize(json_get(results, "untested_nodes")) == 0;
}

static int test_all_nodes(struct invocation *invocation)
{
    auto_json cJSON *started = NULL;
    int code = request_test(invocation, true, &started);
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *results = cJSON_CreateObject();
    cJSON *runs = cJSON_AddArrayToObject(results, "executions");
    if (runs == NULL)
        return complain_no_memory();
    (void)cJSON_AddItemToObjectCS(results, "untested_nodes", cJSON_DetachItemFromObject(started, "untested_nodes"));
    (void)cJSON_AddItemToObjectCS(results, "left_out_nodes", cJSON_DetachItemFromObject(started, "left_out_nodes"));
    name_left_out(results);

    const cJSON *id;
    cJSON_ArrayForEach(id, json_get(started, "executions")) {
        code = add_ended_run(invocation, cJSON_IsString(id) ? id->valuestring : "", runs);
        if (code != EXIT_CODE_OK)
            return code;
    }

    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, results);
    else
        append_results(&invocation->out, results);
    return code == EXIT_CODE_OK && !have_all_sent(results) ? EXIT_CODE_RUN_FAILED : code;
}

static int run_notifier_test(struct invocation *invocation)
{
    if (arguments_switch(&invocation->arguments, "all-nodes", false))
        return test_all_nodes(invocation);

    const bool is_for_person = invocation->format == FORMAT_TABLE && isatty(STDOUT_FILENO) == 1;
    return notifier_test_any_node(invocation, arguments_switch(&invocation->arguments, "wait", is_for_person));
}

static const struct flag test_flags[] = {
    {"all-nodes", 0, FLAG_SWITCH, NULL,
     "send one from each node that it may use, and wait; exit code 4 unless all succeed"},
    WAIT_FLAG,
    END_OF_FLAGS,
};

const struct command command_notifier_test = {
    .group = "notifier",
    .name = "test",
    .operands = "NOTIFIER",
    .operands_min = 1,
    .operands_max = 1,
    .flags = test_flags,
    .run = run_notifier_test,
    .summary = "Send a test notification",
    .examples = "chronosctl notifier test ops --wait\n"
                "chronosctl notifier test ops --all-nodes\n",
    .details = "On a terminal, it waits for the first attempt even without --wait.",
};
