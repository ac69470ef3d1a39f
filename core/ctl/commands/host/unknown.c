/* host import and host drop: for jobs that agents have and the cluster does not know, as after a restore. */
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

typedef int (*copy_action)(struct invocation *invocation, const cJSON *copies, const cJSON *copy);

static bool is_named(const cJSON *copy, const char *job)
{
    return json_has_string(copy, "job_name", job) || json_has_string(copy, "job_id", job);
}

static bool is_chosen(const struct arguments *arguments, const cJSON *copy)
{
    for (size_t i = 0; i < arguments->operand_count; i++)
        if (is_named(copy, arguments->operands[i]))
            return true;
    return arguments->operand_count == 0;
}

/* Whether this copy stands for its job: the first one with the highest version. */
static bool is_newest(const cJSON *copies, const cJSON *copy)
{
    const int64_t version = json_get_int(copy, "version", 0);
    const cJSON *other;
    bool is_before = true;
    cJSON_ArrayForEach(other, copies) {
        is_before = is_before && other != copy;
        if (json_has_string(other, "job_id", json_get_string(copy, "job_id")) &&
            json_get_int(other, "version", 0) + is_before > version)
            return false;
    }
    return true;
}

static int check_operands(const struct arguments *arguments, const cJSON *copies)
{
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const cJSON *copy = copies->child;
        while (copy != NULL && !is_named(copy, arguments->operands[i]))
            copy = copy->next;
        if (copy == NULL) {
            complain(NULL, "no host has an unknown job \"%s\"; see chronosctl host jobs --unknown",
                     arguments->operands[i]);
            return EXIT_CODE_NOT_FOUND;
        }
    }
    return EXIT_CODE_OK;
}

/* Goes on after a refusal, and returns the first failure. */
static int for_each_chosen(struct invocation *invocation, bool once_for_job, copy_action action)
{
    const struct arguments *arguments = &invocation->arguments;
    struct buffer path;
    cJSON *answer = NULL;
    if ((arguments->operand_count > 0) == arguments_switch(arguments, "all", false))
        return complain_usage("name jobs from chronosctl host jobs --unknown, or give --all");
    api_path(&path, "host-jobs", NULL, NULL);
    query_append(&path, "stage", "unknown,newer");
    if (arguments_has(arguments, "host"))
        query_append(&path, "host", arguments_text(arguments, "host"));
    int code = rest_list(invocation, path.data, "copies", 0, &answer);
    const cJSON *copies = json_get(answer, "copies");
    if (code == EXIT_CODE_OK)
        code = check_operands(arguments, copies);
    if (code == EXIT_CODE_OK && copies->child == NULL)
        complain(NULL, "the cluster knows all jobs of the hosts");
    for (const cJSON *copy = code == EXIT_CODE_OK ? copies->child : NULL; copy != NULL; copy = copy->next) {
        if (json_get_string(copy, "job_id") == NULL || json_get_string(copy, "host") == NULL ||
            !is_chosen(arguments, copy) || (once_for_job && !is_newest(copies, copy)))
            continue;
        const int one = action(invocation, copies, copy);
        code = code == EXIT_CODE_OK ? one : code;
        if (one == EXIT_CODE_UNREACHABLE)
            break;
    }
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

/* Sends "job", "host" and a further member, unless `value` is NULL. Takes `value`. */
static int send_choice(struct invocation *invocation, const char *path, const cJSON *copy, const char *key,
                       cJSON *value, cJSON **ret)
{
    cJSON *body = cJSON_CreateObject();
    if (!cJSON_AddItemToObject(body, key, value))
        cJSON_Delete(value);
    const bool is_made = cJSON_AddStringToObject(body, "job", json_get_string(copy, "job_id")) != NULL &&
                         cJSON_AddStringToObject(body, "host", json_get_string(copy, "host")) != NULL;
    const int code = is_made ? send_job(invocation, json_get_string(copy, "job_name"),
                                        &(struct request){.method = "POST", .path = path}, body, ret, NULL)
                             : complain_no_memory();
    cJSON_Delete(body);
    return code;
}

/* --- import --- */

static bool is_name_taken(struct invocation *invocation, const cJSON *copy)
{
    const char *name = json_get_string(copy, "job_name");
    cJSON *job = name != NULL ? copies_peek_at_job(invocation, name) : NULL;
    const bool is_taken =
        json_get_string(job, "id") != NULL && !json_has_string(job, "id", json_get_string(copy, "job_id"));
    cJSON_Delete(job);
    return is_taken;
}

static int send_import(struct invocation *invocation, const cJSON *copy, bool is_dry, cJSON **ret)
{
    const char *name = arguments_text(&invocation->arguments, "name");
    const int code =
        send_choice(invocation, is_dry ? "/api/v1/host-jobs/import?dry_run=true" : "/api/v1/host-jobs/import", copy,
                    "name", name != NULL ? cJSON_CreateString(name) : NULL, ret);
    if (code == EXIT_CODE_REFUSED && name == NULL && is_name_taken(invocation, copy))
        complain(
            NULL,
            "--name imports the job under another name; or delete the other job first, or end this one with chronosctl host drop");
    return code;
}

/* The document comes from a host, and can name other hosts and secrets. So a person reads it first. */
static int preview(struct invocation *invocation, const cJSON *copy)
{
    cJSON *job = NULL;
    int code = send_import(invocation, copy, true, &job);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE) {
        const cJSON *member;
        cJSON_ArrayForEach(member, job)
            append_member(invocation, member);
        buffer_append_char(&invocation->out, '\n');
    } else if (code == EXIT_CODE_OK) {
        code = show_job_done(invocation, job, "");
    }
    cJSON_Delete(job);
    return code == EXIT_CODE_OK ? invocation_print(invocation) : code;
}

static int confirm(const cJSON *copy)
{
    if (isatty(STDIN_FILENO) != 1)
        return complain_usage("nothing was changed: without a terminal to ask on, --yes imports the job");
    complain(NULL, "this is for the copy of the host %s", json_get_string(copy, "host"));
    if (prompt_confirm("Import this job?"))
        return EXIT_CODE_OK;
    complain(NULL, "the job was not imported");
    return EXIT_CODE_REFUSED;
}

/* The server stores only what a dry run has fetched. */
static int fetch_quietly(struct invocation *invocation, const cJSON *copy)
{
    cJSON *job = NULL;
    const int code = send_import(invocation, copy, true, &job);
    cJSON_Delete(job);
    return code;
}

static int import_one(struct invocation *invocation, const cJSON *copy)
{
    cJSON *job = NULL;
    int code = EXIT_CODE_OK;
    if (arguments_switch(&invocation->arguments, "dry-run", false))
        return preview(invocation, copy);
    if (arguments_switch(&invocation->arguments, "yes", false))
        code = fetch_quietly(invocation, copy);
    else if ((code = preview(invocation, copy)) == EXIT_CODE_OK)
        code = confirm(copy);
    if (code != EXIT_CODE_OK || (code = send_import(invocation, copy, false, &job)) != EXIT_CODE_OK)
        return code;
    show_warnings(json_get_string(job, "name"), json_get(job, "warnings"));
    code = show_job_done(invocation, job, "imported");
    cJSON_Delete(job);
    return code;
}

/* A new job takes all its copies. An adopted job that the cluster has takes only those that are imported. */
static int import_job(struct invocation *invocation, const cJSON *copies, const cJSON *newest)
{
    const char *id = json_get_string(newest, "job_id");
    cJSON *before = copies_peek_at_job(invocation, id);
    const bool needs_each =
        json_get_string(before, "cron_entry") != NULL && !arguments_switch(&invocation->arguments, "dry-run", false);
    const cJSON *copy;
    cJSON_Delete(before);
    int code = import_one(invocation, newest);
    cJSON_ArrayForEach(copy, copies)
        if (code == EXIT_CODE_OK && needs_each && copy != newest && json_has_string(copy, "job_id", id) &&
            json_has_string(copy, "stage", "unknown") && json_get_string(copy, "host") != NULL)
            code = import_one(invocation, copy);
    return code;
}

static int run_host_import(struct invocation *invocation)
{
    if (arguments_has(&invocation->arguments, "name") && invocation->arguments.operand_count != 1)
        return complain_usage("--name goes with one job");
    return for_each_chosen(invocation, true, import_job);
}

/* --- drop --- */

static int drop_one(struct invocation *invocation, const cJSON *copies, const cJSON *copy)
{
    const bool keeps_line = arguments_switch(&invocation->arguments, "keep-cron-line", false);
    const char *name = json_get_string(copy, json_get_string(copy, "job_name") != NULL ? "job_name" : "job_id");
    cJSON *answer = NULL;
    (void)copies;
    int code = send_choice(invocation, "/api/v1/host-jobs/drop", copy, "keep_cron_line", cJSON_CreateBool(keeps_line),
                           &answer);
    if (code == EXIT_CODE_OK && (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)) {
        code = invocation_show(invocation, answer);
    } else if (code == EXIT_CODE_OK) {
        const char *host = json_get_string(copy, "host");
        text_append_safe(&invocation->out, host, strlen(host), TEXT_ONE_LINE);
        buffer_append_string(&invocation->out,
                             json_has_string(copy, "stage", "newer") ? " gets the cluster's version of " : " drops ");
        text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
        if (json_has_true(copy, "adopted") && json_has_string(copy, "stage", "unknown"))
            buffer_append_string(&invocation->out, keeps_line ? "; its line stays a comment, and nothing runs it"
                                                              : "; its line goes back to cron, which runs it again");
        buffer_append_char(&invocation->out, '\n');
    }
    cJSON_Delete(answer);
    return code;
}

static int run_host_drop(struct invocation *invocation)
{
    return for_each_chosen(invocation, false, drop_one);
}

/* --- flags and help --- */

static const struct flag import_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "all jobs that host jobs --unknown lists"},
    {"host", 0, FLAG_TEXT, "HOST", "take the job from this host (default: one with the highest version)"},
    {"name", 0, FLAG_TEXT, "NAME", "another name for the job, if its own is taken"},
    {"yes", 'y', FLAG_SWITCH, NULL, "do not show each job and ask"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_host_import = {
    .group = "host",
    .name = "import",
    .operands = "[JOB...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = import_flags,
    .run = run_host_import,
    .summary = "After a restore, import the jobs that only the hosts still have",
    .examples = "chronosctl host import rotate\n",
    .details = "The host must be up, and goes on running the job. Set its calendars and variables first.\n"
               "Read each job before you agree: the host supplies its command, placement and variables.\n",
};

static const struct flag drop_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "all jobs that host jobs --unknown lists"},
    {"host", 0, FLAG_TEXT, "HOST", "only on this host"},
    {"keep-cron-line", 0, FLAG_SWITCH, NULL,
     "leave the crontab line of an adopted job commented out, so that nothing runs it"},
    END_OF_FLAGS,
};

const struct command command_host_drop = {
    .group = "host",
    .name = "drop",
    .operands = "[JOB...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = drop_flags,
    .run = run_host_drop,
    .summary = "After a restore, remove the jobs that only the hosts still have",
    .examples = "chronosctl host drop rotate --host web-7\n",
    .details = "If the cluster has an older version of the job, the host gets that version instead.\n",
};
