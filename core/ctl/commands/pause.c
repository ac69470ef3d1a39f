/* pause create: holds the schedules of some or all jobs for a time. */
#include <stdio.h>
#include <string.h>

#include "ctl/arguments/when.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "ctl/commands/time_flags.h"

/* The time of a flag on the clock of this machine; `from_ms` is the present for it. *ret_ms stays as it is if the flag
 * was not given. */
static int put_time(const struct arguments *arguments, const char *flag, const char *member, int64_t from_ms,
                    cJSON *pause, int64_t *ret_ms)
{
    const char *text = arguments_text(arguments, flag);
    char exact[TIME_TEXT_SIZE];
    struct when_zone zone;
    struct when when;
    struct error err;
    if (text == NULL)
        return EXIT_CODE_OK;
    when_zone_open(NULL, &zone);
    enum status status = when_parse(text, zone.zone, from_ms, WHEN_FUTURE, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("--%s: %s", flag, err.message);
    time_format(when.at_ms, exact);
    *ret_ms = when.at_ms;
    return cJSON_AddStringToObject(pause, member, exact) != NULL ? EXIT_CODE_OK : complain_no_memory();
}

int time_flags_put_end(const struct arguments *arguments, int64_t from_ms, cJSON *pause)
{
    char exact[TIME_TEXT_SIZE];
    int64_t until_ms;
    if (!arguments_has(arguments, "for"))
        return put_time(arguments, "until", "until", from_ms, pause, &until_ms);
    if (arguments_has(arguments, "until"))
        return complain_usage("--for and --until exclude each other");
    time_format(from_ms + arguments_duration(arguments, "for", 0), exact);
    return cJSON_AddStringToObject(pause, "until", exact) != NULL ? EXIT_CODE_OK : complain_no_memory();
}

static int put_jobs(struct invocation *invocation, cJSON *pause)
{
    const struct arguments *arguments = &invocation->arguments;
    char reference[REFERENCE_SIZE];
    cJSON *jobs = arguments->operand_count > 0 ? cJSON_AddArrayToObject(pause, "jobs") : NULL;
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < arguments->operand_count && code == EXIT_CODE_OK; i++) {
        code = resolve_job(invocation, arguments->operands[i], reference);
        if (code == EXIT_CODE_OK && !cJSON_AddItemToArray(jobs, cJSON_CreateString(reference)))
            code = complain_no_memory();
    }
    return code;
}

static int fill(struct invocation *invocation, cJSON *pause)
{
    const struct arguments *arguments = &invocation->arguments;
    struct error err;
    int64_t from_ms = invocation->now_ms;
    int code = put_jobs(invocation, pause);
    if (code == EXIT_CODE_OK && job_flags_tags(arguments, pause, &err) != STATUS_OK)
        code = complain_usage("%s", err.message);
    if (code == EXIT_CODE_OK)
        code = put_time(arguments, "since", "from", from_ms, pause, &from_ms);
    if (code == EXIT_CODE_OK)
        code = time_flags_put_end(arguments, from_ms, pause);
    const char *reason = arguments_text(arguments, "comment");
    if (code == EXIT_CODE_OK && reason != NULL && cJSON_AddStringToObject(pause, "reason", reason) == NULL)
        code = complain_no_memory();
    return code;
}

static bool names_job(const cJSON *pause, const char *name)
{
    const cJSON *jobs = json_get(pause, "jobs"), *job = NULL;
    cJSON_ArrayForEach(job, jobs)
        if (cJSON_IsString(job) && strcmp(job->valuestring, name) == 0)
            return true;
    return cJSON_GetArraySize(jobs) == 0;
}

/* Says how many jobs the pause covers now, so that a misspelt tag does not pass in silence. */
static void show_coverage(struct invocation *invocation, const cJSON *pause)
{
    const bool has_tags = cJSON_GetArraySize(json_get(pause, "tags")) > 0;
    if (!has_tags && cJSON_GetArraySize(json_get(pause, "jobs")) > 0)
        return;

    auto_buffer struct buffer path;
    api_path(&path, "jobs", NULL, NULL);
    query_append(&path, "fields", "name");
    query_append(&path, "watched", "false");
    query_append(&path, "limit", "1000");
    if (append_tag_filters(invocation, &path) != EXIT_CODE_OK)
        return;
    auto_json cJSON *list = rest_try(invocation, &(struct request){.method = "GET", .path = path.data});
    if (list == NULL)
        return;

    int count = 0;
    const cJSON *item = NULL;
    cJSON_ArrayForEach(item, json_get(list, "jobs"))
        count += names_job(pause, json_get_text(item, "name"));
    const bool has_more = json_get_string(list, "next_cursor") != NULL;
    if (count > 0)
        complain(NULL, "the pause covers %s%d job%s now", has_more ? "at least " : "", count, count == 1 ? "" : "s");
    else if (!has_more && has_tags)
        warn_user(NULL, "the pause covers no job now; check its tags with chronosctl job list --tag KEY=VALUE");
}

static int send(struct invocation *invocation, const cJSON *pause)
{
    bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    const struct request request = {.method = "POST",
                                    .path = dry_run ? "/api/v1/pauses?dry_run=true" : "/api/v1/pauses",
                                    .repeatable = dry_run,
                                    .once = !dry_run};
    cJSON *answer;
    int code = send_job(invocation, NULL, &request, pause, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(answer, "warnings"));
    code = show_pause(invocation, answer, dry_run ? "is valid and would be created" : "created");
    show_coverage(invocation, answer);
    if (!dry_run)
        open_runs_tell_of_pause(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

static int run_pause_create(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    bool all = arguments_switch(arguments, "all", false);
    bool some = arguments->operand_count > 0 || arguments_has(arguments, "tag");
    if (all && some)
        return complain_usage("--all cannot be combined with job names or --tag");
    /* Somebody who only tries the command must not stop the whole cluster. */
    if (!all && !some && !arguments_has(arguments, "until") && !arguments_has(arguments, "for"))
        return complain_usage(
            "pause create needs the jobs to pause: their names, --tag KEY=VALUE or --all; with --until or "
            "--for alone it pauses all jobs");
    cJSON *pause = cJSON_CreateObject();
    int code = pause != NULL ? fill(invocation, pause) : complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = send(invocation, pause);
    cJSON_Delete(pause);
    return code;
}

const struct command command_pause_list = {
    .group = "pause",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_resource_list,
    .summary = "List pauses",
    .examples = "chronosctl pause list\n",
    .details = "Pauses that have ended stay in the list for 7 days.\n",
};

const struct command command_pause_get = {
    .group = "pause",
    .name = "get",
    .operands = "PAUSE",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a pause",
    .examples = "chronosctl pause get pause_01k5\n",
};

static const struct flag pause_flags[] = {
    PAUSE_TERMS_FLAGS, JOB_TAG_FLAG, {"all", 0, FLAG_SWITCH, NULL, "all jobs"}, DRY_RUN_FLAG, END_OF_FLAGS,
};

const struct command command_pause_create = {
    .group = "pause",
    .name = "create",
    .operands = "[JOB...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = pause_flags,
    .run = run_pause_create,
    .summary = "Pause some or all jobs",
    .examples = "chronosctl pause create --until 18:00 --comment \"storage move\"\n"
                "chronosctl pause create nightly\n"
                "chronosctl pause create --tag team=backend --since \"saturday 22:00\" --for 4h\n",
    .details = "Select jobs by name or with --tag. To pause all jobs, select none and give --all, --until or --for.\n"
               "Due times in a pause are skipped; job backfill can run them. Active runs continue.\n",
};

static const struct flag pause_delete_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "end all pauses"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "end the pauses that were set with these tags; repeatable"},
    END_OF_FLAGS,
};

const struct command command_pause_delete = {
    .group = "pause",
    .name = "delete",
    .operands = "[PAUSE|JOB]...",
    .operands_max = ARGUMENTS_MAX,
    .flags = pause_delete_flags,
    .run = run_pause_delete,
    .summary = "End pauses",
    .examples = "chronosctl pause delete nightly\n"
                "chronosctl pause delete --all\n",
};
