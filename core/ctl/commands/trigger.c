/* job trigger and run replay: start runs, and wait for them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/commands/run_view.h"
#include "lib/base/json.h"
#include "ctl/commands/round/steps.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/round.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/client/newest_run.h"

enum { BODY_MAX = 1 << 20 };

static enum status add_hosts(const struct arguments *arguments, cJSON *trigger, struct error *err)
{
    cJSON *patterns = cJSON_AddArrayToObject(trigger, "hosts");
    const char *text;
    if (patterns == NULL)
        return error_no_memory(err);
    for (size_t cursor = 0; (text = arguments_next(arguments, "hosts", &cursor)) != NULL;)
        if (name_ranges_expand(text, patterns, err) != STATUS_OK)
            return error_wrap(err, "--hosts");
    return STATUS_OK;
}

static enum status fill_trigger(const struct arguments *arguments, cJSON *trigger, struct error *err)
{
    cJSON *config = NULL;
    enum status status = job_flags_pairs(arguments, "param", trigger, "params", err);
    if (status == STATUS_OK)
        status = job_flags_pairs(arguments, "with-output", trigger, "outputs", err);
    if (status == STATUS_OK && arguments_has(arguments, "hosts"))
        status = add_hosts(arguments, trigger, err);
    if (status == STATUS_OK)
        status = job_flags_config(arguments, &config, err);
    if (status != STATUS_OK)
        return status;
    bool done = config == NULL || cJSON_AddItemToObject(trigger, "config", config);
    if (!done)
        cJSON_Delete(config);
    if (done && arguments_switch(arguments, "force", false))
        done = cJSON_AddTrueToObject(trigger, "force") != NULL;
    if (done && arguments_switch(arguments, "on-full-disk", false))
        done = cJSON_AddTrueToObject(trigger, "on_full_disk") != NULL;
    if (done && arguments_switch(arguments, "no-dependents", false))
        done = cJSON_AddFalseToObject(trigger, "dependents") != NULL;
    return done ? STATUS_OK : error_no_memory(err);
}

static int write_trigger(const struct arguments *arguments, struct buffer *body)
{
    struct error err;
    cJSON *trigger = cJSON_CreateObject();
    const enum status status = trigger != NULL ? fill_trigger(arguments, trigger, &err) : error_no_memory(&err);
    if (status == STATUS_OK)
        json_print(body, trigger);
    cJSON_Delete(trigger);
    if (status != STATUS_OK)
        return complain_usage("%s", err.message);
    return body->failed == STATUS_OK ? EXIT_CODE_OK : complain_usage("--config is too large");
}

static int send_trigger(struct invocation *invocation, const char *text, cJSON **ret)
{
    char reference[REFERENCE_SIZE];
    struct buffer path, body;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, "/trigger");
    buffer_init(&body, BODY_MAX);
    code = write_trigger(&invocation->arguments, &body);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL,
                         &(struct request){.method = "POST", .path = path.data, .body = body.data, .once = true}, ret,
                         NULL);
    buffer_deinit(&body);
    buffer_deinit(&path);
    return code;
}

/* --- the runs --- */

/* Takes ownership of `execution`. */
static int add_run(cJSON *runs, cJSON *execution)
{
    if (cJSON_AddItemToArray(runs, execution))
        return EXIT_CODE_OK;
    cJSON_Delete(execution);
    return complain_no_memory();
}

/* A job has one run for each set, and under `placement: all` on each node. The answer describes the first and names
 * all; `runs` gets them. */
static int gather(struct invocation *invocation, const cJSON *answer, cJSON *runs)
{
    const cJSON *ids = json_get(answer, "executions"), *id;
    cJSON *first = cJSON_Duplicate(answer, true);
    if (first == NULL)
        return complain_no_memory();
    cJSON_DeleteItemFromObjectCaseSensitive(first, "executions");
    cJSON_DeleteItemFromObjectCaseSensitive(first, "sets");
    int code = add_run(runs, first);
    for (id = ids != NULL && ids->child != NULL ? ids->child->next : NULL; id != NULL && code == EXIT_CODE_OK;
         id = id->next) {
        cJSON *execution;
        if (!cJSON_IsString(id))
            continue;
        code = get_execution(invocation, id->valuestring, &execution);
        if (code == EXIT_CODE_OK)
            code = add_run(runs, execution);
    }
    return code;
}

static bool ignore_piece(void *arg, const char *data, size_t size)
{
    (void)arg;
    (void)data;
    (void)size;
    return true;
}

/* Reports the attempts after number `known` that did not end the run. Returns the number of the last such attempt. */
static int64_t report_attempts(const cJSON *run, const char *id, int64_t known)
{
    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(run, "attempts")) {
        const char *outcome = json_get_string(attempt, "outcome"), *error = json_get_string(attempt, "error");
        const int64_t number = json_get_int(attempt, "attempt", 0);
        if (number <= known || outcome == NULL || json_get_string(attempt, "completed_at") == NULL ||
            (attempt->next == NULL && is_terminal(run)))
            continue;
        complain(NULL, "attempt %" PRId64 " of run %s ended: %s%s%s%s", number, id, outcome, error != NULL ? ", " : "",
                 error != NULL ? error : "", attempt->next == NULL ? "; waiting for the retry" : "");
        known = number;
    }
    return known;
}

/* Waits for the end of a run and replaces it by its final state. The server says when the output of an attempt ends;
 * reading behind its end transfers none of it. */
static int wait_for_end(struct invocation *invocation, cJSON *runs, int index)
{
    char id[REFERENCE_SIZE];
    const cJSON *run = cJSON_GetArrayItem(runs, index);
    const char *text = json_get_string(run, "id");
    int64_t pause_ms = 0, reported = 0;
    (void)snprintf(id, sizeof id, "%s", text != NULL ? text : "");
    bool is_polling = false, has_asked = false;
    while (!is_terminal(run)) {
        cJSON *next;
        if (step_awaits_approval(run) && !has_asked)
            complain(NULL, "the run waits for approval: chronosctl run approve %s", id);
        has_asked |= step_awaits_approval(run);
        const bool is_rollout = rollout_counts(run) != NULL;
        if (is_polling && !is_rollout)
            pause_ms = poll_pause(pause_ms);
        else if (!is_rollout)
            is_polling =
                follow_output(invocation, id, reported + 1, INT64_MAX, ignore_piece, NULL, NULL) != STATUS_TIMEOUT;
        int code = is_rollout ? rollout_wait(invocation, id, NULL, &next) : get_execution(invocation, id, &next);
        if (code != EXIT_CODE_OK)
            return code;
        (void)cJSON_ReplaceItemInArray(runs, index, next); /* the index exists */
        run = next;
        const int64_t before = reported;
        reported = report_attempts(run, id, reported);
        if (reported > before) {
            is_polling = false;
            pause_ms = 0;
        }
    }
    if (reported > 0)
        complain(NULL, "for the output of an earlier attempt: chronosctl run output %s --attempt %" PRId64, id,
                 reported);
    return EXIT_CODE_OK;
}

/* True if the output is the JSON or YAML of the runs. */
static bool is_document(const struct invocation *invocation)
{
    return invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML;
}

/* What tells the run from the others: its values and its node. */
static void tell_apart(const cJSON *run, bool with_values, const char *what, struct buffer *out)
{
    const char *node = json_get_string(run, "node_id");
    buffer_clear(out);
    if (with_values) {
        buffer_append_string(out, "for ");
        step_values_append(json_get(run, "params"), out);
        buffer_append_char(out, ' ');
    }
    if (!with_values || node != NULL)
        buffer_appendf(out, "on %s ", node != NULL ? node : "no node");
    buffer_append_string(out, what);
}

static bool have_sets(const cJSON *runs)
{
    const cJSON *run;
    cJSON_ArrayForEach(run, runs)
        if (json_get(run, "params") != NULL &&
            !cJSON_Compare(json_get(run, "params"), json_get(runs->child, "params"), true))
            return true;
    return false;
}

static int show_runs(struct invocation *invocation, const cJSON *runs, const char *what)
{
    const cJSON *run;
    int code = EXIT_CODE_OK, count = cJSON_GetArraySize(runs);
    const bool with_values = have_sets(runs);
    struct buffer where;
    if (is_document(invocation) && count > 1)
        return invocation_show(invocation, runs);
    buffer_init(&where, BODY_MAX);
    cJSON_ArrayForEach(run, runs) {
        tell_apart(run, with_values, what, &where);
        if (code == EXIT_CODE_OK)
            code = show_execution_done(invocation, run, count > 1 && !where.failed ? where.data : what);
    }
    buffer_deinit(&where);
    return code;
}

static int wait_for_all(struct invocation *invocation, cJSON *runs)
{
    const cJSON *run;
    if (invocation->format == FORMAT_TABLE)
        return run_follow_all(invocation, runs);

    int code = EXIT_CODE_OK;
    for (int i = 0; i < cJSON_GetArraySize(runs) && code == EXIT_CODE_OK; i++)
        code = wait_for_end(invocation, runs, i);
    if (code == EXIT_CODE_OK)
        code = show_runs(invocation, runs, "ended");
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_ArrayForEach(run, runs) {
        const char *status = json_get_string(run, "status");
        if (status == NULL || strcmp(status, "success") != 0 || rollout_was_missed(run))
            return EXIT_CODE_RUN_FAILED;
    }
    return EXIT_CODE_OK;
}

int follow_runs(struct invocation *invocation, cJSON *answer, const char *what)
{
    cJSON *runs;
    bool wait = arguments_switch(&invocation->arguments, "wait", false);
    int code;
    if (!wait && is_document(invocation)) {
        code = show_execution_done(invocation, answer, what);
        cJSON_Delete(answer);
        return code;
    }
    runs = cJSON_CreateArray();
    code = runs == NULL ? complain_no_memory() : gather(invocation, answer, runs);
    cJSON_Delete(answer);
    if (code == EXIT_CODE_OK)
        code = wait ? wait_for_all(invocation, runs) : show_runs(invocation, runs, what);
    cJSON_Delete(runs);
    return code;
}

int follow_first_attempt(struct invocation *invocation, cJSON *run)
{
    char id[REFERENCE_SIZE];
    int64_t pause_ms = 0;
    int code = invocation_print(invocation);
    (void)snprintf(id, sizeof id, "%s", json_get_string(run, "id") != NULL ? json_get_string(run, "id") : "");
    while (code == EXIT_CODE_OK && !is_terminal(run) && json_get_string(run, "next_attempt_at") == NULL) {
        cJSON_Delete(run);
        run = NULL;
        pause_ms = poll_pause(pause_ms);
        code = get_execution(invocation, id, &run);
    }
    const bool shows_run = code == EXIT_CODE_OK && arguments_has(&invocation->arguments, "wait");
    if (shows_run && is_terminal(run))
        return follow_runs(invocation, run, "sent as a test");
    if (shows_run && is_document(invocation))
        code = invocation_show(invocation, run);
    const cJSON *attempt = cJSON_GetArrayItem(json_get(run, "attempts"), 0);
    const char *outcome = json_get_string(attempt, "outcome"), *error = json_get_string(attempt, "error");
    outcome = outcome != NULL ? outcome : json_get_string(run, "status");
    if (code == EXIT_CODE_OK && json_has_string(run, "status", "success")) {
        if (invocation->format == FORMAT_TABLE)
            buffer_append_string(&invocation->out, "the test notification was sent\n");
    } else if (code == EXIT_CODE_OK) {
        /* The error may end in a command to copy, so nothing follows it on its line. */
        const char *cause = error != NULL ? error : outcome;
        complain(NULL, "the test notification was not sent: %s", cause != NULL ? cause : "?");
        complain(NULL, "see chronosctl run get %s", id);
        code = EXIT_CODE_RUN_FAILED;
    }
    cJSON_Delete(run);
    return code;
}

static int run_job_trigger(struct invocation *invocation)
{
    cJSON *answer;
    int code = send_trigger(invocation, invocation->arguments.operands[0], &answer);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(answer, "warnings"));
    return round_follow_runs(invocation, answer, "triggered");
}

/* --- replay --- */

static int show_replay_preview(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *member;
    if (invocation->format != FORMAT_TABLE)
        return invocation->format == FORMAT_NAME ? EXIT_CODE_OK : invocation_show(invocation, answer);
    buffer_append_string(&invocation->out, "this would run:\n");
    cJSON_ArrayForEach(member, answer)
        if (strcmp(member->string, "warnings") != 0 && strcmp(member->string, "warning_details") != 0)
            append_member(invocation, member);
    return EXIT_CODE_OK;
}

/* Frees `answer`. */
static int follow_replay(struct invocation *invocation, const char *old, cJSON *answer)
{
    char id[REFERENCE_SIZE];
    (void)snprintf(id, sizeof id, "%s", json_get_string(answer, "id") != NULL ? json_get_string(answer, "id") : "");
    const int code = round_follow_runs(invocation, answer, "started as a replay");
    if ((code == EXIT_CODE_OK || code == EXIT_CODE_RUN_FAILED) &&
        arguments_switch(&invocation->arguments, "wait", false) &&
        arguments_switch(&invocation->arguments, "failed-hosts", false))
        rollout_warn_of_left_out(invocation, old, id);
    return code;
}

static int run_execution_replay(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *answer;
    bool dry_run = arguments_switch(arguments, "dry-run", false);
    if (dry_run && arguments_has(arguments, "wait"))
        return complain_usage("--dry-run starts nothing that --wait could wait for");
    int code = resolve_run(invocation, arguments->operands[0], RUN_CHOICE_ENDED, id);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "executions", id, dry_run ? "/replay?dry_run=true" : "/replay");
    char members[80], text[sizeof members + 2];
    (void)snprintf(members, sizeof members, "%s%s%s",
                   arguments_switch(arguments, "failed-hosts", false) ? ", \"hosts\": \"failed\"" : "",
                   arguments_switch(arguments, "no-dependents", false) ? ", \"dependents\": false" : "",
                   arguments_switch(arguments, "force", false) ? ", \"force\": true" : "");
    const char *first = strchr(members, '"'), *body = first != NULL ? text : NULL;
    (void)snprintf(text, sizeof text, "{%s}", first != NULL ? first : "");
    const struct request request = {
        .method = "POST", .path = path.data, .body = body, .repeatable = dry_run, .once = !dry_run};
    code = rest_json(invocation, NULL, &request, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(answer, "warnings"));
    if (!dry_run)
        return follow_replay(invocation, id, answer);
    code = show_replay_preview(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

static const struct flag trigger_flags[] = {
    PARAM_FLAG,
    {"with-output", 0, FLAG_LIST, "JOB.NAME=VALUE",
     "supply an output of an earlier job, without running that job; repeatable"},
    {"config", 0, FLAG_TEXT, "JSON", "options that replace those of the job, for this run only"},
    {"hosts", 0, FLAG_LIST, "HOSTS", "only these of the job's hosts; '!web-3' leaves one out; repeatable"},
    {"force", 0, FLAG_SWITCH, NULL, "run even if the job's concurrency forbids it"},
    {"on-full-disk", 0, FLAG_SWITCH, NULL, "run even if the node's disk is nearly full, to free space"},
    NO_DEPENDENTS_FLAG,
    WAIT_FLAG,
    ROUND_FLAG,
    END_OF_FLAGS,
};

const struct command command_job_trigger = {
    .group = "job",
    .name = "trigger",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = trigger_flags,
    .run = run_job_trigger,
    .summary = "Trigger a run of a job now",
    .examples = "chronosctl job trigger nightly\n"
                "chronosctl job trigger extract -p region=us\n"
                "chronosctl job trigger deploy --hosts 'web-*,!web-3'\n"
                "chronosctl job trigger nightly --wait && echo done\n"
                "chronosctl job trigger nightly --config '{\"command\": \"make report FORCE=1\"}'\n",
    .details =
        "--wait names the machine, shows the output as it comes, and ends with the result. With -o, it\n"
        "prints only the run or its id. For a run on all hosts, it prints equal outputs together. A job with\n"
        "parameter sets (--each) runs once for each set, unless -p selects some sets. --wait then waits for all\n"
        "these runs, and -o prints a list.\n",
};

static const struct flag replay_flags[] = {
    {"dry-run", 0, FLAG_SWITCH, NULL, "show what would run, start nothing"},
    {"failed-hosts", 0, FLAG_SWITCH, NULL,
     "only on the hosts that have not succeeded, with the current version of the job"},
    {"force", 0, FLAG_SWITCH, NULL,
     "run even if a retry has already done the work, or the job's concurrency forbids it"},
    NO_DEPENDENTS_FLAG,
    WAIT_FLAG,
    ROUND_FLAG,
    END_OF_FLAGS,
};

const struct command command_run_replay = {
    .group = "run",
    .name = "replay",
    .operands = "RUN",
    .operands_min = 1,
    .operands_max = 1,
    .flags = replay_flags,
    .run = run_execution_replay,
    .summary = "Replay a run",
    .examples = "chronosctl run replay transform --wait\n",
    .details =
        "The new run has the same job version, options, parameters and due time. chronosctl retry uses the present version.\n",
};
