/* Runs that wait for a person: run approvals, approve and refuse. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/commands/round/hook_names.h"
#include "ctl/commands/round/inputs.h"
#include "lib/base/json.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"
#include "ctl/commands/selection.h"
#include "lib/base/cleanup.h"

enum { BODY_MAX = 1 << 20 };

/* `job` NULL: of all jobs. `limit` 0: all that --tag selects. */
static int get_approvals(struct invocation *invocation, const char *job, int64_t limit, struct row_list *runs)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    int code = job != NULL ? resolve_job(invocation, job, reference) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "approvals", NULL, NULL);
    if (job != NULL)
        query_append(&path, "job", reference);
    if (limit == 0)
        code = append_tag_filters(invocation, &path);
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, limit, runs);
    buffer_deinit(&path);
    return code;
}

static void cell_decisions(struct cell *cell)
{
    if (json_has_true(cell->object, "can_approve"))
        buffer_append_string(cell->text, "approve, refuse");
    else if (json_has_true(cell->object, "can_refuse"))
        buffer_append_string(cell->text, "refuse");
}

/* A run from before feature level 4 has no record. */
static void append_unrecorded(const cJSON *run, struct buffer *out)
{
    const cJSON *params = json_get(run, "params");
    if (json_has_true(run, "has_own_config"))
        buffer_append_string(out, params != NULL ? "(with --config) " : "(with --config)");
    step_values_append(params, out);
}

static void cell_params(struct cell *cell)
{
    const cJSON *inputs = run_inputs(cell->object), *input;
    const int64_t revision = json_get_int(json_get(cell->object, "approval"), "revision", 0);
    if (revision != 0)
        buffer_appendf(cell->text, "(moved: --revision %lld)", (long long)revision);
    run_changes_append(cell->object, cell->text);
    if (inputs == NULL)
        append_unrecorded(cell->object, cell->text);
    cJSON_ArrayForEach(input, inputs) {
        buffer_append_string(cell->text, cell->text->size == 0 ? "" : ", ");
        run_input_append(cell->object, input, cell->text);
    }
    const cJSON *hosts = json_get(cell->object, "only_hosts"), *pattern;
    cJSON_ArrayForEach(pattern, hosts) {
        const char *before = pattern != hosts->child ? "," : cell->text->size > 0 ? " (--hosts " : "(--hosts ";
        buffer_appendf(cell->text, "%s%s%s", before, cJSON_IsString(pattern) ? pattern->valuestring : "",
                       pattern->next == NULL ? ")" : "");
    }
    if (json_has_true(cell->object, "has_old_version") &&
        cJSON_GetArraySize(json_get(cell->object, "changed_options")) == 0)
        buffer_appendf(cell->text, "%s(the job has changed; run get shows what will run)",
                       cell->text->size > 0 ? " " : "");
}

static int show_approvals(struct invocation *invocation, struct row_list *runs)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"JOB", .member = "job_name"},
        {"SCHEDULED", .member = "scheduled_time", .write = cell_time},
        {"TRIGGERED BY", .within = "approval", .member = "triggered_by"},
        {"ROLE", .within = "approval", .member = "role"},
        {"EXPIRES", .within = "approval", .member = "expires_at", .write = cell_time},
        {"YOU CAN", .write = cell_decisions},
        {"COMMAND", .within = "config", .member = "command", .shown = SHOWN_IF_WIDE},
        {"PARAMETERS", .write = cell_params},
        END_OF_COLUMNS,
    };
    return listing_show_list(invocation, (struct layout){.columns = columns}, runs);
}

static int run_approvals(struct invocation *invocation)
{
    struct hook_names hooks = {.invocation = invocation};
    auto_row_list struct row_list runs = {.member = "approvals", .edit = hook_names_edit, .edit_arg = &hooks};
    int code = get_approvals(invocation, arguments_text(&invocation->arguments, "job"), 0, &runs);
    if (code != EXIT_CODE_OK)
        return code;
    code = invocation->format == FORMAT_TABLE ? show_approvals(invocation, &runs)
                                              : row_list_print(invocation, &runs, "id");
    cJSON_Delete(hooks.known);
    return code;
}

/* A job stands for its run only if there is no choice. */
static int resolve_waiting(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE])
{
    cJSON *answer;
    if (strncmp(text, EXECUTION_ID_PREFIX, strlen(EXECUTION_ID_PREFIX)) == 0)
        return resolve_execution(invocation, text, ret);
    auto_row_list struct row_list list = {.member = "approvals"};
    int code = get_approvals(invocation, text, 2, &list);
    if (code == EXIT_CODE_OK)
        code = row_list_to_json(&list, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *runs = json_get(answer, "approvals");
    const char *id = json_get_string(cJSON_GetArrayItem(runs, 0), "id");
    if (id == NULL) {
        complain(NULL, "no run of job \"%s\" waits for approval", text);
        code = EXIT_CODE_NOT_FOUND;
    } else if (cJSON_GetArraySize(runs) > 1) {
        complain(NULL,
                 "several runs of job \"%s\" wait for approval; take an id from chronosctl run approvals --job %s",
                 text, text);
        code = EXIT_CODE_REFUSED;
    } else {
        (void)snprintf(ret, REFERENCE_SIZE, "%s", id);
    }
    cJSON_Delete(answer);
    return code;
}

static int decide_one(struct invocation *invocation, const char *text, const struct buffer *body, bool approves)
{
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *run;
    int code = resolve_waiting(invocation, text, id);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "executions", id, approves ? "/approve" : "/refuse");
    const struct request request = {.method = "POST", .path = path.data, .body = body->data, .once = true};
    code = rest_json(invocation, NULL, &request, &run, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(run, "warnings"));
    code = show_execution_done(invocation, run, approves ? "approved" : "refused");
    cJSON_Delete(run);
    return code;
}

static int decide(struct invocation *invocation)
{
    const bool approves = invocation->arguments.command == &command_run_approve;
    const char *comment = arguments_text(&invocation->arguments, "comment");
    struct buffer body;
    int code = EXIT_CODE_OK;
    buffer_init(&body, BODY_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "comment", comment != NULL ? comment : "");
    if (approves && arguments_has(&invocation->arguments, "revision"))
        json_member_int(&w, "revision", arguments_number(&invocation->arguments, "revision", 0));
    json_object_end(&w);
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one = decide_one(invocation, invocation->arguments.operands[i], &body, approves);
        code = code == EXIT_CODE_OK ? one : code;
    }
    buffer_deinit(&body);
    return code;
}

static int run_decision(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_APPROVALS, decide);
}

static const struct flag list_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "only runs of this job"}, RUN_TAG_FLAG, END_OF_FLAGS};
static const struct flag decision_flags[] = {
    {"comment", 'm', FLAG_TEXT, "TEXT", "the reason; the run and the audit log keep it"},
    {"revision", 0, FLAG_NUMBER, "N",
     "for a run that an edit has moved to other hosts: the revision that you have read"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "all waiting runs of jobs with this tag; repeatable, all must match"},
    END_OF_FLAGS,
};

const struct command command_run_approvals = {
    .group = "run",
    .name = "approvals",
    .operands = "",
    .flags = list_flags,
    .run = run_approvals,
    .summary = "List the runs that wait for approval, the oldest first",
    .examples = "chronosctl run approvals --job load\n",
};

const struct command command_run_approve = {
    .group = "run",
    .name = "approve",
    .operands = "RUN|JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = decision_flags,
    .run = run_decision,
    .summary = "Approve runs that wait for approval",
    .examples = "chronosctl run approve load --comment 'totals match'\n",
    .details = "You can name a job if exactly one of its runs waits.\n",
};

const struct command command_run_refuse = {
    .group = "run",
    .name = "refuse",
    .operands = "RUN|JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = decision_flags,
    .run = run_decision,
    .summary = "Refuse runs that wait for approval",
    .examples = "chronosctl run refuse load --comment 'totals differ'\n",
    .details =
        "The run ends as cancelled, and the jobs that depend on it are skipped. You can name a job if exactly one\n"
        "of its runs waits.\n",
};
