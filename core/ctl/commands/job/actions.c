/* `job delete`, `enable`, `disable`, `allow-sandbox`, `renew-ping-url` and `renew-hook-url`: one request for each job.
 */
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"

/* Calls `one` for each operand, also after a failure; returns the exit code of the first failure. */
static int for_each_job(struct invocation *invocation, int (*one)(struct invocation *invocation, const char *text))
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one_code = one(invocation, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one_code : code;
    }
    return code;
}

static void say_deleted(struct invocation *invocation, const char *reference, const cJSON *job)
{
    const char *name = json_get_string(job, "name") != NULL ? json_get_text(job, "name") : reference;
    say_line(invocation, "Deleted %s", name);
    if (!job_is_of_crontab(job))
        say_line(invocation, "  An administrator can restore it from the audit log: chronosctl job restore %s", name);
}

/* False: only the node's sentence tells what has happened. `runs` were open before the deletion. */
static bool tell_of_loss(const struct invocation *invocation, const char *reference, const struct warning *warning,
                         const cJSON *runs)
{
    const char *id = warning->subject.name;
    if (id == NULL)
        return false;
    if (strcmp(warning->code, "closes_problem") == 0) {
        warn_user(NULL, "you can no longer retry failed or missed runs of %s; the deletion closes its problem %s",
                  reference, id);
        return true;
    }
    if (strcmp(warning->code, "deletes_open_runs") != 0)
        return false;

    const cJSON *run;
    cJSON_ArrayForEach(run, runs) {
        if (json_has_string(run, "id", id) && rollout_counts(run) == NULL) {
            warn_user(NULL, "deleting %s cancels its unfinished run %s", reference, say_id(invocation, id));
            return true;
        }
    }
    return false;
}

static void warn_of_deletion(const struct invocation *invocation, const char *reference, const cJSON *job,
                             const cJSON *runs, const cJSON *answer)
{
    const struct sentence_zone zone = {.name = job_file_zone(job)};
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    for (struct warning_reader reader = warnings_of(answer); warnings_next(&reader);)
        if (!tell_of_loss(invocation, reference, &reader.warning, runs))
            warn_user(reference, "%s", sentence_reword(invocation, reader.text, zone, &room));
}

/* False: it has printed nothing, because the caller cannot see all the jobs that depend on this one. */
static bool tell_of_dependents(struct invocation *invocation, const char *name)
{
    auto_json cJSON *pipeline = rest_peek(invocation, "pipelines", name, NULL);
    if (json_get_int(pipeline, "hidden_steps", 0) > 0 || json_has_true(pipeline, "is_truncated"))
        return false;

    const cJSON *steps = json_get(pipeline, "steps"), *step, *parent;
    bool has_told = false;
    cJSON_ArrayForEach(step, steps) {
        const cJSON *parents = json_get(step, "parents");
        const char *child = json_get_text(step, "job_name");
        cJSON_ArrayForEach(parent, parents) {
            if (!json_has_string(cJSON_GetArrayItem(steps, parent->valueint), "job_name", name))
                continue;
            complain(NULL, "cannot delete %s, because %s runs after it", name, child);
            if (cJSON_GetArraySize(parents) == 1)
                inform("to remove that dependency: chronosctl job update %s --depends-on ''", child);
            else
                inform("remove %s from the list depends_on: chronosctl job edit %s", name, child);
            has_told = true;
        }
    }
    return has_told;
}

static int report_refusal(struct invocation *invocation, const cJSON *job, const struct response *response)
{
    auto_json cJSON *problem = cJSON_ParseWithLength(response->body.data, response->body.size);
    if (json_has_string(problem, "cause", "in_use") && tell_of_dependents(invocation, json_get_text(job, "name")))
        return EXIT_CODE_REFUSED;
    return problem_report(&invocation->arguments, NULL, client_server(invocation->client), response);
}

static int send_deletion(struct invocation *invocation, const char *path, const cJSON *job, cJSON **ret)
{
    struct response response;
    struct error err;
    if (client_call(invocation->client, &(struct request){.method = "DELETE", .path = path}, &response, &err) !=
        STATUS_OK)
        return complain_error(NULL, &err);

    const bool is_success = response.status >= 200 && response.status <= 299;
    const int code =
        is_success ? rest_parse(invocation, NULL, &response, ret) : report_refusal(invocation, job, &response);
    response_deinit(&response);
    return code;
}

static int delete_job(struct invocation *invocation, const char *text)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, NULL);
    const bool cancels = arguments_switch(&invocation->arguments, "cancel", false);
    if (cancels)
        query_append(&path, "cancel", "true");
    const bool keeps_line = arguments_switch(&invocation->arguments, "keep-cron-line", false);
    if (keeps_line)
        query_append(&path, "keep_cron_line", "true");
    cJSON *job = copies_peek_at_job(invocation, reference), *runs = open_runs_read(invocation, job);
    auto_json cJSON *answer = NULL;
    code = send_deletion(invocation, path.data, job, &answer);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK && !keeps_line)
        copies_warn_of_lines(job, true);
    if (code == EXIT_CODE_OK && !cancels)
        open_runs_tell_of_deletion(invocation, job, runs);
    warn_of_deletion(invocation, reference, job, runs, answer);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        say_deleted(invocation, reference, job);
    cJSON_Delete(runs);
    cJSON_Delete(job);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", reference);
    return code;
}

static int delete_jobs(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const int code = for_each_job(invocation, delete_job);
    cJSON *jobs = cJSON_CreateStringArray(arguments->operands, (int)arguments->operand_count);
    if (code != EXIT_CODE_UNREACHABLE)
        copies_warn_of_deleted(invocation, jobs);
    cJSON_Delete(jobs);
    return code;
}

static int run_job_delete(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS_TO_DELETE, delete_jobs);
}

static int post_to_job(struct invocation *invocation, const char *text, const char *action, const char *done)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *job;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, action);
    code =
        rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path.data, .once = true}, &job, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    const bool renews = strncmp(action, "/renew-", strlen("/renew-")) == 0;
    code = show_job_done_with_urls(invocation, job, done, renews ? SHOWS_ALL_URLS : SHOWS_PING_URL);
    show_warnings(json_get_string(job, "name"), json_get(job, "warnings"));
    if (strcmp(action, "/disable") == 0)
        open_runs_tell_of_change(invocation, job);
    if (strcmp(action, "/enable") == 0 && show_health(job) != NULL && strcmp(show_health(job), "paused") == 0)
        complain(NULL, "job \"%s\" stays paused: see `chronosctl pause list`", json_get_string(job, "name"));
    cJSON_Delete(job);
    return code;
}

static int enable_job(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/enable", "enabled");
}

static int disable_job(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/disable", "disabled");
}

static int enable_jobs(struct invocation *invocation)
{
    return for_each_job(invocation, enable_job);
}

static int run_job_enable(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS, enable_jobs);
}

static int disable_jobs(struct invocation *invocation)
{
    return for_each_job(invocation, disable_job);
}

static int run_job_disable(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS, disable_jobs);
}

static int renew_ping_url(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/renew-ping-url", "has a new ping URL");
}

static int renew_ping_urls(struct invocation *invocation)
{
    return for_each_job(invocation, renew_ping_url);
}

static int run_job_renew_ping_url(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_PING_JOBS, renew_ping_urls);
}

static int renew_hook_url(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/renew-hook-url", "has a new hook URL");
}

static int renew_hook_urls(struct invocation *invocation)
{
    return for_each_job(invocation, renew_hook_url);
}

static int run_job_renew_hook_url(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_HOOK_JOBS, renew_hook_urls);
}

static int allow_sandbox(struct invocation *invocation, const char *text)
{
    char reference[REFERENCE_SIZE];
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;

    auto_buffer struct buffer path = {.size = 0};
    auto_json cJSON *response = NULL;
    api_path(&path, "jobs", reference, "/allow-sandbox");
    code = rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path.data, .once = true}, &response,
                     NULL);
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", reference);
    else if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out,
                       "job \"%s\" may run in a sandbox that has its user, until its next run outside\n", reference);
    return EXIT_CODE_OK;
}

static int run_job_allow_sandbox(struct invocation *invocation)
{
    return for_each_job(invocation, allow_sandbox);
}

/* --- flags and help --- */

static const struct flag tag_flags[] = {TAG_INSTEAD_FLAG, END_OF_FLAGS};
static const struct flag delete_flags[] = {
    TAG_INSTEAD_FLAG,
    {"yes", 'y', FLAG_SWITCH, NULL, "with --tag: delete without asking"},
    {"cancel", 0, FLAG_SWITCH, NULL, "also cancel active runs"},
    {"keep-cron-line", 0, FLAG_SWITCH, NULL,
     "leave the crontab line of an adopted job commented out, so that nothing runs it"},
    END_OF_FLAGS,
};

const struct command command_job_delete = {
    .group = "job",
    .name = "delete",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = delete_flags,
    .run = run_job_delete,
    .summary = "Delete jobs; only --tag asks for confirmation",
    .examples = "chronosctl job delete nightly ping\n",
    .details =
        "Active runs continue, unless you add --cancel. Waiting runs are cancelled, and a rollout starts no further host.\n"
        "If a job was adopted from a crontab line, cron runs that line again. An administrator can bring other jobs back\n"
        "with job restore.\n",
};

const struct command command_job_enable = {
    .group = "job",
    .name = "enable",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_enable,
    .summary = "Enable jobs, so that their schedules run them",
    .examples = "chronosctl job enable nightly\n",
    .details = "Due times that passed while a job was disabled do not count as missed.\n",
};

const struct command command_job_disable = {
    .group = "job",
    .name = "disable",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_disable,
    .summary = "Disable jobs, so that their schedules do not run them",
    .examples = "chronosctl job disable --tag team=backend\n",
    .details =
        "Runs that have started continue. Queued runs and the further hosts of a rollout are skipped, unless a user\n"
        "requested them. You can still trigger the jobs.\n"
        "Jobs are disabled one by one; pause create stops many at once.\n",
};

const struct command command_job_allow_sandbox = {
    .group = "job",
    .name = "allow-sandbox",
    .operands = "JOB...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_job_allow_sandbox,
    .summary = "Let jobs return to the sandbox",
    .examples = "chronosctl job allow-sandbox cleanup\n",
    .details = "A job that has run outside the sandbox fails on a node that does not allow its user.\n"
               "After this command, such a node uses its sandbox, until the job next runs outside.\n"
               "Only an administrator may do this. For a notifier, write notifier:NAME.\n",
};

const struct command command_job_renew_ping_url = {
    .group = "job",
    .name = "renew-ping-url",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_renew_ping_url,
    .summary = "Give jobs a new ping URL",
    .examples = "chronosctl job renew-ping-url backup\n",
    .details = "The old URL stops working at once.\n",
};

const struct command command_job_renew_hook_url = {
    .group = "job",
    .name = "renew-hook-url",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_renew_hook_url,
    .summary = "Give jobs a new hook URL",
    .examples = "chronosctl job renew-hook-url release\n",
    .details = "The old URL stops working at once.\n",
};
