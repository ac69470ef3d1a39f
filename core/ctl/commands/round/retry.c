/* retry: repeats the work that a job, a problem or a round lacks. */
#include "ctl/commands/round/retry.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/newest_run.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/run_view.h"
#include "ctl/terminal/sentence.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/cleanup.h"
#include "lib/base/messages/warnings.h"

enum { PROBLEMS_SHOWN_MAX = 50 };

/* False: only the node's sentence describes the step. */
static bool say_step(struct invocation *invocation, const struct warning *step)
{
    if (step->subject.name == NULL)
        return false;

    if (strcmp(step->code, "repeats_manual_run") == 0)
        say_line(invocation, "  %s runs again, to repeat a run that was started by hand", step->subject.name);
    else if (strcmp(step->code, "uses_new_version") == 0)
        say_line(invocation, "  %s was edited after that run; the retry uses the new settings", step->subject.name);
    else
        return false;
    return true;
}

void round_show_plan(struct invocation *invocation, const cJSON *answer)
{
    if (invocation->format != FORMAT_TABLE)
        return;

    struct warning_reader line = {.next_text = cJSON_GetArrayItem(json_get(answer, "plan"), 0),
                                  .next_detail = cJSON_GetArrayItem(json_get(answer, "plan_details"), 0)};
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    while (warnings_next(&line))
        if (!say_step(invocation, &line.warning))
            say_line(invocation, "  %s", sentence_reword(invocation, line.text, sentence_zone_of(answer), &room));
}

/* --- the request --- */

static int find_target(struct invocation *invocation, const char *text, const char **ret_collection,
                       char ret[REFERENCE_SIZE])
{
    if (run_is_id(text)) {
        *ret_collection = "rounds";
        return resolve_run_id(invocation, text, ret);
    }
    if (strncmp(text, "prob_", strlen("prob_")) != 0) {
        *ret_collection = "jobs";
        return resolve_job(invocation, text, ret);
    }
    *ret_collection = "problems";
    return resolve_problem(invocation, text, ret);
}

static void list_choices(struct invocation *invocation, const char *job)
{
    const cJSON *problem;
    cJSON *answer = NULL;
    struct buffer path;
    api_path(&path, "problems", NULL, NULL);
    query_append(&path, "job", job);
    (void)rest_list(invocation, path.data, "problems", PROBLEMS_SHOWN_MAX, &answer); /* it reports its error */
    cJSON_ArrayForEach(problem, json_get(answer, "problems"))
        if (json_has_true(problem, "can_retry"))
            complain(NULL, "  %s  %s: %s", json_get_text(problem, "id"), json_get_text(problem, "subject"),
                     json_get_text(problem, "cause"));
    buffer_deinit(&path);
    cJSON_Delete(answer);
}

/* A refusal that a flag lifts has that flag in its sentence. */
static int report_refusal(struct invocation *invocation, const char *target, struct response *response)
{
    struct error ignored; /* problem_report describes such an answer */
    cJSON *refusal = NULL;
    int code = EXIT_CODE_REFUSED;
    if (json_parse(response->body.data, response->body.size, &refusal, &ignored) == STATUS_OK &&
        json_get_string(refusal, "needs") != NULL)
        complain(NULL, "%s", json_get_text(refusal, "detail"));
    else
        code = problem_report(&invocation->arguments, NULL, client_server(invocation->client), response);
    if (json_has_string(refusal, "needs", "all"))
        list_choices(invocation, target);
    cJSON_Delete(refusal);
    return code;
}

static const struct {
    const char *member, *flag;
} options[] = {{"force", "force"}, {"include_lost", "include-lost"}, {"all", "all"}};
enum { OPTION_COUNT = sizeof options / sizeof *options };

/* Sets the option that lifts the refusal, and says so. False: there is none. */
static bool take_needed(struct invocation *invocation, const char *target, struct response *response,
                        bool given[OPTION_COUNT])
{
    struct error ignored; /* report_refusal describes such an answer */
    cJSON *refusal = NULL;
    size_t i = 0;
    if (json_parse(response->body.data, response->body.size, &refusal, &ignored) != STATUS_OK)
        return false;
    while (i < OPTION_COUNT && (given[i] || !json_has_string(refusal, "needs", options[i].member)))
        i++;
    if (i < OPTION_COUNT) {
        given[i] = true;
        complain(NULL, "this plan needs --%s: %s", options[i].flag, json_get_text(refusal, "detail"));
        if (json_has_string(refusal, "needs", "all"))
            list_choices(invocation, target);
    }
    cJSON_Delete(refusal);
    return i < OPTION_COUNT;
}

/* `correction` has the further members of the body. */
static enum status post_retry(struct invocation *invocation, const char *path, bool is_dry, const cJSON *correction,
                              const bool given[OPTION_COUNT], struct response *ret, struct error *err)
{
    const cJSON *member;
    struct buffer body;
    buffer_init(&body, ENTRY_SIZE_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    for (size_t i = 0; i < OPTION_COUNT; i++)
        json_member_bool(&w, options[i].member, given[i]);
    cJSON_ArrayForEach(member, correction) {
        json_key(&w, member->string);
        json_tree(&w, member);
    }
    json_object_end(&w);
    const struct request request = {
        .method = "POST", .path = path, .body = body.data, .repeatable = is_dry, .once = !is_dry};
    const enum status status = body.failed ? error_set(err, body.failed, "the parameters are too large")
                                           : client_call(invocation->client, &request, ret, err);
    buffer_deinit(&body);
    return status;
}

static int read_correction(const struct arguments *arguments, cJSON *body)
{
    const char *comment = arguments_text(arguments, "comment");
    struct error err;
    if (arguments_has(arguments, "param") && comment == NULL)
        return complain_usage("--param corrects a value, and needs --comment TEXT: say why the value was wrong");
    if (body == NULL || (comment != NULL && cJSON_AddStringToObject(body, "comment", comment) == NULL))
        return complain_no_memory();
    return job_flags_pairs(arguments, "param", body, "params", &err) ? complain_usage("%s", err.message) : EXIT_CODE_OK;
}

/* With --dry-run it asks again with each option that the retry needs. */
int retry_send(struct invocation *invocation, const char *operand, bool is_dry, const cJSON *correction, cJSON **ret)
{
    char target[REFERENCE_SIZE];
    bool given[OPTION_COUNT];
    const char *collection;
    struct response response;
    struct buffer path;
    struct error err;
    enum status status;
    int code = find_target(invocation, operand, &collection, target);
    if (code != EXIT_CODE_OK)
        return code;
    for (size_t i = 0; i < OPTION_COUNT; i++)
        given[i] = arguments_switch(&invocation->arguments, options[i].flag, false);
    const bool only_plans = arguments_switch(&invocation->arguments, "dry-run", false);
    api_path(&path, collection, target, is_dry ? "/retry?dry_run=true" : "/retry");
    while (!(status = post_retry(invocation, path.data, is_dry, correction, given, &response, &err)) && only_plans &&
           response.status == 409 && take_needed(invocation, target, &response, given))
        response_deinit(&response);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(NULL, &err);
    code = response.status == 200 ? rest_parse(invocation, NULL, &response, ret)
                                  : report_refusal(invocation, target, &response);
    response_deinit(&response);
    return code;
}

/* --- the wait --- */

/* *ret NULL: the call has succeeded. A call that has had no run is a newer one with this key. */
static int get_call(struct invocation *invocation, const char *job, const char *key, cJSON **ret)
{
    struct response response;
    struct buffer path;
    struct error err;
    *ret = NULL;
    api_path(&path, "jobs", job, "/calls");
    path_append(&path, key);
    const enum status status =
        client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &err);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(NULL, &err);
    int code = EXIT_CODE_OK;
    if (response.status == 200)
        code = rest_parse(invocation, NULL, &response, ret);
    else if (response.status != 404)
        code = problem_report(NULL, NULL, client_server(invocation->client), &response);
    response_deinit(&response);
    return code;
}

static int wait_for_call(struct invocation *invocation, const char *job, const char *key)
{
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        cJSON *call;
        const int code = get_call(invocation, job, key, &call);
        const bool has_failed = json_has_string(call, "status", "failed");
        const bool is_open = !has_failed && json_get_string(call, "execution_id") != NULL;
        if (has_failed)
            complain(NULL, "the call %s has failed again: %s", key, json_get_text(call, "error"));
        cJSON_Delete(call);
        if (code != EXIT_CODE_OK || !is_open)
            return has_failed ? EXIT_CODE_RUN_FAILED : code;
    }
}

static int worse_of(int code, int next)
{
    return next == EXIT_CODE_OK ? code : next;
}

/* The id of the only run of a round; NULL: it has several steps. */
static const char *find_only_run(const cJSON *round)
{
    const cJSON *steps = json_get(round, "steps");
    return cJSON_GetArraySize(steps) == 1 ? json_get_string(steps->child, "execution_id") : NULL;
}

/* A step gets its new run a moment after the retry. NULL: the round cannot be read. */
static cJSON *read_begun_round(struct invocation *invocation, const char *id)
{
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        cJSON *round = rest_peek(invocation, "rounds", id, NULL);
        const bool lacks_run = cJSON_GetArraySize(json_get(round, "steps")) == 1 && find_only_run(round) == NULL;
        if (!lacks_run || is_terminal(round))
            return round;
        cJSON_Delete(round);
    }
}

/* Shows the output of a single job, and no picture of its round. */
static int follow_retry(struct invocation *invocation, const char *id)
{
    auto_json cJSON *before = NULL;
    if (invocation->format == FORMAT_TABLE)
        before = read_begun_round(invocation, id);
    if (find_only_run(before) == NULL)
        return round_follow(invocation, id);

    const int code = run_follow(invocation, find_only_run(before));
    if (code != EXIT_CODE_OK && code != EXIT_CODE_RUN_FAILED)
        return code;

    /* The round ends a moment after its run, or later if the step has runs on other nodes, too. */
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        auto_json cJSON *after = rest_peek(invocation, "rounds", id, NULL);
        if (find_only_run(after) == NULL)
            break;
        if (!is_terminal(after))
            continue;
        if (json_has_string(after, "status", "success") != (code == EXIT_CODE_OK))
            break;
        return code;
    }
    return round_follow(invocation, id);
}

int retry_wait(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *item, *keys = json_get(answer, "call_keys");
    int code = invocation_print(invocation);
    cJSON_ArrayForEach(item, json_get(answer, "rounds"))
        if ((code == EXIT_CODE_OK || code == EXIT_CODE_RUN_FAILED) && cJSON_IsString(item))
            code = worse_of(code, follow_retry(invocation, item->valuestring));
    cJSON_ArrayForEach(item, keys)
        if ((code == EXIT_CODE_OK || code == EXIT_CODE_RUN_FAILED) && cJSON_IsString(item))
            code = worse_of(code, wait_for_call(invocation, json_get_text(answer, "job_name"), item->valuestring));
    if (code != EXIT_CODE_OK || json_get_int(answer, "calls", 0) <= cJSON_GetArraySize(keys))
        return code;
    complain(NULL, "the first %d calls have succeeded; for the others, see chronosctl call list %s",
             cJSON_GetArraySize(keys), json_get_text(answer, "job_name"));
    return EXIT_CODE_REFUSED;
}

/* --- the command --- */

static int show_answer(struct invocation *invocation, const cJSON *answer, bool is_dry)
{
    const cJSON *round;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (invocation->format == FORMAT_TABLE)
        say_line(invocation, "%s", is_dry ? "A retry would do this:" : "Retrying:");
    round_show_plan(invocation, answer);
    if (invocation->format == FORMAT_NAME && !is_dry)
        cJSON_ArrayForEach(round, json_get(answer, "rounds"))
            buffer_appendf(&invocation->out, "%s\n", cJSON_IsString(round) ? round->valuestring : "?");
    return EXIT_CODE_OK;
}

static int run_retry(struct invocation *invocation)
{
    const bool is_dry = arguments_switch(&invocation->arguments, "dry-run", false);
    const bool waits = arguments_switch(&invocation->arguments, "wait", false);
    cJSON *answer = NULL;
    if (is_dry && waits)
        return complain_usage("--dry-run starts nothing that --wait could wait for");
    auto_json cJSON *correction = cJSON_CreateObject();
    int code = read_correction(&invocation->arguments, correction);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->arguments.operand_count != 1 || arguments_has(&invocation->arguments, "tag"))
        return retry_many(invocation, correction);
    code = retry_send(invocation, invocation->arguments.operands[0], is_dry, correction, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    if (!waits || invocation->format == FORMAT_TABLE)
        code = show_answer(invocation, answer, is_dry);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    show_warnings(NULL, json_get(answer, "warnings"));
    if (code == EXIT_CODE_OK && waits)
        code = retry_wait(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

static const struct flag retry_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "all problems of the named job, or of all jobs if you name no job"},
    JOB_TAG_FLAG,
    {"yes", 'y', FLAG_SWITCH, NULL, "do not ask before a retry with --tag, or of all jobs"},
    {"force", 0, FLAG_SWITCH, NULL, "even if the job has succeeded for a later time"},
    {"include-lost", 0, FLAG_SWITCH, NULL,
     "also retry runs whose result is unknown, although they may have done their work"},
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "retry with this corrected parameter; a success closes the problem"},
    {"comment", 0, FLAG_TEXT, "TEXT", "why, for the audit log; --param needs it"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "show the plan, start nothing"},
    {"wait", 0, FLAG_SWITCH, NULL, "follow the work to its end; exit code 4 if some of it does not succeed"},
    END_OF_FLAGS,
};

const struct command command_retry = {
    .name = "retry",
    .operands = "[JOB|PROBLEM|ROUND]...",
    .operands_max = ARGUMENTS_MAX,
    .flags = retry_flags,
    .run = run_retry,
    .summary = "Run again what failed or is missing",
    .examples = "chronosctl retry backup --dry-run\n"
                "chronosctl retry backup --wait\n"
                "chronosctl retry invoice --all --force\n"
                "chronosctl retry --tag team=billing --yes --wait\n"
                "chronosctl retry export -p region=us --comment \"the trigger had a typo\"\n",
    .details =
        "The retry includes only the steps, hosts, nodes, due times and calls that have not succeeded. They get the\n"
        "original parameters and due time, and use the current version of each job. If you name a job that has\n"
        "succeeded, the command retries the dependent job that failed. With several jobs, --tag or --all alone, it\n"
        "retries each of their problems, and ends with totals.\n",
};
