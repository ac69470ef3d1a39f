/* job try: runs an unsaved definition once. The node owns the trial, so this command only starts and watches it. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/try_alone.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/trial/outputs.h"
#include "state/rows/members.h"

/* `values` has an object of texts for each prefix of query parameters. `on` may be NULL. */
static void write_path(const struct invocation *invocation, const cJSON *values, const char *on, bool is_dry_run,
                       struct buffer *path)
{
    api_path(path, "jobs:try", NULL, is_dry_run ? "?dry_run=true" : NULL);
    if (on != NULL)
        query_append(path, "on", on);
    if (arguments_switch(&invocation->arguments, "all", false))
        query_append(path, "all", "true");

    const cJSON *kind, *value;
    cJSON_ArrayForEach(kind, values) {
        cJSON_ArrayForEach(value, kind) {
            char name[HTTP_TARGET_MAX];
            (void)snprintf(name, sizeof name, "%s%s", kind->string, value->string);
            query_append(path, name, cJSON_IsString(value) ? value->valuestring : "");
        }
    }
}

static int send_trial(struct invocation *invocation, const struct manifest_item *item, const cJSON *values,
                      const char *on, bool is_dry_run, cJSON **ret)
{
    auto_buffer struct buffer path = {.size = 0};
    write_path(invocation, values, on, is_dry_run, &path);
    if (path.failed || path.size > HTTP_TARGET_MAX)
        return complain_usage("the values of a trial must fit into a URL of %d KiB", HTTP_TARGET_MAX / 1024);

    const struct request request = {
        .method = "POST", .path = path.data, .repeatable = is_dry_run, .once = !is_dry_run, .names_machine = true};
    return send_job(invocation, item->label, &request, item->json, ret, NULL);
}

/* `needs`: texts, the names of query parameters. */
static int ask_for_values(struct bytes needs)
{
    auto_buffer struct buffer flags = {.limit = JOB_DOCUMENT_MAX};
    for (const char *need = texts_next(needs, NULL); need != NULL; need = texts_next(needs, need)) {
        const bool is_param = strncmp(need, TRIAL_PARAM_PREFIX, strlen(TRIAL_PARAM_PREFIX)) == 0;
        const char *dot = strchr(need, '.');
        buffer_appendf(&flags, " %s %s=VALUE", is_param ? "-p" : "--with-output", dot != NULL ? dot + 1 : need);
    }
    return complain_usage("the trial lacks values; add%s", flags.size > 0 ? flags.data : "");
}

/* The next request reports any failure. */
static bool is_invalid_on_server(struct invocation *invocation, const cJSON *job)
{
    auto_buffer struct buffer body = {.limit = 4 * JOB_DOCUMENT_MAX};
    json_print(&body, job);

    struct response response;
    struct error ignored;
    const struct request request = {
        .method = "POST", .path = "/api/v1/jobs:try?dry_run=true", .body = body.data, .repeatable = true};
    if (client_call(invocation->client, &request, &response, &ignored) != STATUS_OK)
        return false;

    const bool is_invalid = response.status == 422;
    response_deinit(&response);
    return is_invalid;
}

/* Fills `values` from the flags. May change the job, if it needs other documents of the files. */
static enum status prepare(struct invocation *invocation, const struct manifest *manifest, cJSON *job, cJSON *values,
                           struct buffer *needs, struct error *err)
{
    TRY(job_flags_pairs(&invocation->arguments, "param", values, TRIAL_PARAM_PREFIX, err));
    TRY(job_flags_pairs(&invocation->arguments, "with-output", values, TRIAL_OUTPUT_PREFIX, err));
    if (manifest->count == 1)
        return STATUS_OK;
    if (!is_invalid_on_server(invocation, job))
        return STATUS_OK;

    bool took_outputs = false;
    TRY(try_alone(manifest, job, json_get(values, TRIAL_OUTPUT_PREFIX), needs, &took_outputs, err));
    if (took_outputs)
        cJSON_DeleteItemFromObjectCaseSensitive(values, TRIAL_OUTPUT_PREFIX);
    return STATUS_OK;
}

static int confirm(const struct invocation *invocation, const cJSON *preview)
{
    const long long runs = json_get_int(preview, "runs", 1);
    if (runs == 1 || arguments_switch(&invocation->arguments, "yes", false))
        return EXIT_CODE_OK;
    if (!isatty(STDIN_FILENO))
        return complain_usage("add --yes to run the trial on %lld machines", runs);
    return prompt_confirm("Run it on %lld machines?", runs) ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

static int watch_run(struct invocation *invocation, const char *id, bool is_rollout)
{
    const bool is_table = invocation->format == FORMAT_TABLE;
    auto_json cJSON *run = NULL;
    int code = EXIT_CODE_OK;
    if (is_rollout)
        code = rollout_wait(invocation, id, NULL, &run);
    else if (is_table)
        code = print_live_output(invocation, id);

    for (int64_t pause_ms = 0; code == EXIT_CODE_OK && run == NULL;) {
        code = get_execution(invocation, id, &run);
        if (code != EXIT_CODE_OK || is_terminal(run))
            break;
        cJSON_Delete(run);
        run = NULL;
        pause_ms = poll_pause(pause_ms);
    }

    const bool shows_outputs = is_rollout && is_table;
    if (code == EXIT_CODE_OK && shows_outputs)
        code = outputs_show(invocation, run, OUTPUTS_WHOLE);
    if (code == EXIT_CODE_OK)
        code = show_execution_done(invocation, run, "ended");
    if (code != EXIT_CODE_OK)
        return code;
    return json_has_string(run, "status", "success") && !rollout_was_missed(run) ? EXIT_CODE_OK : EXIT_CODE_RUN_FAILED;
}

static int watch_runs(struct invocation *invocation, const cJSON *first)
{
    const char *id = json_get_text(first, "id");
    if (json_has_string(first, "reason", "approval"))
        inform("the trial waits for approval: chronosctl run approve %s", id);
    else
        inform("to stop the trial: chronosctl run cancel %s", id);

    int worst = EXIT_CODE_OK;
    const cJSON *run;
    cJSON_ArrayForEach(run, json_get(first, "executions")) {
        const int code =
            watch_run(invocation, cJSON_IsString(run) ? run->valuestring : id, rollout_counts(first) != NULL);
        if (worst == EXIT_CODE_OK)
            worst = code;
    }
    return worst;
}

static int try_item(struct invocation *invocation, const struct manifest *manifest, const struct manifest_item *item)
{
    const struct arguments *arguments = &invocation->arguments;
    auto_json cJSON *values = cJSON_CreateObject();
    auto_buffer struct buffer needs = {.limit = JOB_DOCUMENT_MAX};
    struct error err;
    if (prepare(invocation, manifest, item->json, values, &needs, &err) != STATUS_OK)
        return complain_usage("%s%s%s", err.field, err.field[0] != '\0' ? ": " : "", err.message);

    auto_json cJSON *preview = NULL;
    int code = send_trial(invocation, item, values, arguments_text(arguments, "on"), true, &preview);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *need;
    cJSON_ArrayForEach(need, json_get(preview, "needs"))
        if (cJSON_IsString(need))
            texts_add(&needs, need->valuestring);
    if (needs.size > 0 && !needs.failed)
        return ask_for_values(buffer_bytes(&needs));

    const bool leaves_out = json_has_true(preview, "has_all") && !arguments_switch(arguments, "all", false);
    inform("%s%s", json_get_text(preview, "summary"), leaves_out ? " With --all, it runs on all of them." : "");
    if (arguments_switch(arguments, "dry-run", false))
        return EXIT_CODE_OK;
    code = confirm(invocation, preview);
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *run = NULL;
    code = send_trial(invocation, item, values, json_get_string(preview, "on"), false, &run);
    if (code != EXIT_CODE_OK)
        return code;
    return watch_runs(invocation, run);
}

static int try_chosen(struct invocation *invocation, const struct manifest *manifest)
{
    const char *name = arguments_text(&invocation->arguments, "job");
    const struct manifest_item *chosen = NULL;
    for (size_t i = 0; i < manifest->count; i++) {
        const struct manifest_item *item = &manifest->items[i];
        const bool is_wanted = name == NULL || json_has_string(item->json, "name", name);
        if (item->kind != KIND_JOB || !is_wanted)
            continue;
        if (chosen != NULL)
            return complain_usage("the file has several jobs; choose one with --job NAME");
        chosen = item;
    }

    if (chosen == NULL)
        return complain_usage("the file has no job%s%s", name != NULL ? " named " : "", name != NULL ? name : "");
    return try_item(invocation, manifest, chosen);
}

static int run_job_try(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    arguments_take_operands(arguments, "file");
    if (!arguments_has(arguments, "file"))
        return complain_usage("job try needs -f FILE (-f - for standard input)");
    if (arguments_has(arguments, "on") && arguments_switch(arguments, "all", false))
        return complain_usage("--on and --all exclude each other");

    struct manifest manifest = {.count = 0};
    int code = read_manifest(invocation, KIND_JOB, true, &manifest);
    if (code != EXIT_CODE_OK)
        return code;
    code = try_chosen(invocation, &manifest);
    manifest_deinit(&manifest);
    return code;
}

static const struct flag job_try_flags[] = {
    JOB_FILES_FLAG,
    {"job", 0, FLAG_TEXT, "JOB", "the job to try, if the file has several"},
    PARAM_FLAG,
    {"with-output", 0, FLAG_LIST, "JOB.NAME=VALUE", "an output of an earlier step that the job uses; repeatable"},
    {"on", 0, FLAG_TEXT, "NAME", "run on this host or node of the job's placement"},
    {"all", 0, FLAG_SWITCH, NULL, "if the job runs on all hosts or nodes, try it on all of them; asks first"},
    {"yes", 'y', FLAG_SWITCH, NULL, "do not ask for confirmation"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "only say where it would run"},
    END_OF_FLAGS,
};

const struct command command_job_try = {
    .group = "job",
    .name = "try",
    .operands = "-f FILE",
    .operands_max = 1,
    .flags = job_try_flags,
    .run = run_job_try,
    .summary = "Run the job of a file once, without saving it",
    .examples =
        "chronosctl job try -f backup.yaml\nchronosctl job try -f etl.yaml --job load --with-output extract.file=/srv/old.csv\n",
    .details =
        "A trial is a real run, with the job's placement, user, locks, overlap rule and approval. It does not affect\n"
        "the job's health, and starts no dependent job. The exit code is 4 unless it succeeds.\n",
};
