/* job rename and job clone: the same job under another name. */
#include "ctl/client/resolve.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/create.h"
#include "ctl/commands/job/flags.h"
#include "ctl/manifest/job_match.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* --- rename --- */

static int run_job_rename(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    arguments->command = &command_job_update;
    arguments->operand_count = 1;
    arguments_add(invocation->set, arguments, "name", arguments->operands[1]);

    return command_job_update.run(invocation);
}

static const struct flag rename_flags[] = {DRY_RUN_FLAG, END_OF_FLAGS};

const struct command command_job_rename = {
    .group = "job",
    .name = "rename",
    .operands = "JOB NAME",
    .operands_min = 2,
    .operands_max = 2,
    .flags = rename_flags,
    .run = run_job_rename,
    .summary = "Give a job another name",
    .examples = "chronosctl job rename nightly nightly-report\n",
    .details = "The job keeps its id and its runs. This is the same as job update with --name.\n",
};

/* --- clone --- */

static int check_original(const cJSON *job)
{
    const char *name = json_get_text(job, "name");
    if (job_is_of_crontab(job)) {
        complain(NULL, "job \"%s\" belongs to a line of a crontab, and a line has only one job; use job create", name);
        return EXIT_CODE_REFUSED;
    }

    return EXIT_CODE_OK;
}

/* Merges as RFC 7396 does. False: out of memory. */
static bool merge_into(cJSON *object, const cJSON *changes)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, changes) {
        cJSON *present = cJSON_GetObjectItemCaseSensitive(object, change->string);
        if (cJSON_IsObject(present) && cJSON_IsObject(change)) {
            if (!merge_into(present, change))
                return false;
            continue;
        }

        cJSON_DeleteItemFromObjectCaseSensitive(object, change->string);
        if (cJSON_IsNull(change))
            continue;
        cJSON *copy = cJSON_Duplicate(change, true);
        if (!cJSON_AddItemToObject(object, change->string, copy)) {
            cJSON_Delete(copy);
            return false;
        }
    }
    return true;
}

static int apply_flags(const struct arguments *arguments, cJSON *job)
{
    struct executor_flags flags;
    struct error err;
    if (job_flags_executor(arguments, &flags, &err) != STATUS_OK)
        return complain_usage("%s", err.message);

    cJSON *config = cJSON_GetObjectItemCaseSensitive(job, "config");
    if (config == NULL && flags.config != NULL)
        config = cJSON_AddObjectToObject(job, "config");
    const bool is_merged = merge_into(config, flags.config);
    executor_flags_deinit(&flags);
    return is_merged ? EXIT_CODE_OK : complain_no_memory();
}

/* The server never copies a secret, because the owner of the copy could make it print the value. */
static int check_secrets(const cJSON *job)
{
    auto_buffer struct buffer places = {.limit = CELL_TEXT_MAX};
    if (job_append_masked(&places, job, NULL) == 0)
        return EXIT_CODE_OK;

    complain(NULL,
             "job \"%s\" has a secret that the server does not show (%s); give it a value: repeat the command "
             "with --env NAME=VALUE, --header 'NAME: VALUE', --webhook URL or --config JSON",
             json_get_text(job, "name"), places.size > 0 ? places.data : "config");
    return EXIT_CODE_REFUSED;
}

int job_fill_secrets(const struct arguments *arguments, cJSON *job)
{
    const int code = apply_flags(arguments, job);
    if (code != EXIT_CODE_OK)
        return code;
    return check_secrets(job);
}

static int create_copy(struct invocation *invocation, cJSON *job)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *name = arguments->operands[1];
    const bool is_enabled = arguments_switch(arguments, "enabled", false);

    job_strip(job);
    cJSON_DeleteItemFromObjectCaseSensitive(job, "name");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "enabled");
    if (cJSON_AddStringToObject(job, "name", name) == NULL)
        return complain_no_memory();
    if (cJSON_AddBoolToObject(job, "enabled", is_enabled) == NULL)
        return complain_no_memory();

    const int code = create_job(invocation, NULL, job, true);
    if (code == EXIT_CODE_OK && !is_enabled)
        inform("the copy is disabled, so that the work does not run twice; to start it: chronosctl job enable %s",
               name);
    return code;
}

static int run_job_clone(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *job = NULL;
    code = host_call(invocation, "GET", "jobs", reference, "?consistent=true", NULL, &job);
    if (code != EXIT_CODE_OK)
        return code;

    code = check_original(job);
    if (code != EXIT_CODE_OK)
        return code;

    code = job_fill_secrets(&invocation->arguments, job);
    if (code != EXIT_CODE_OK)
        return code;

    return create_copy(invocation, job);
}

static const struct flag clone_flags[] = {
    {"enabled", 0, FLAG_SWITCH, NULL, "enable the copy at once"},
    {"env", 0, FLAG_LIST, "KEY=VALUE", "environment variable of the copy; repeatable"},
    {"header", 0, FLAG_LIST, "'NAME: VALUE'", "HTTP header of the copy; repeatable"},
    {"webhook", 0, FLAG_TEXT, "URL", "URL that the copy calls"},
    {"config", 0, FLAG_TEXT, "JSON", "other options of the executor to change in the copy"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_job_clone = {
    .group = "job",
    .name = "clone",
    .operands = "JOB NAME",
    .operands_min = 2,
    .operands_max = 2,
    .flags = clone_flags,
    .run = run_job_clone,
    .summary = "Create a disabled copy of a job",
    .examples = "chronosctl job clone nightly nightly-eu\n",
    .details = "The copy has the same settings, no runs, and its own ping or hook URL. Change it with job update, and\n"
               "start it with job enable. A masked secret is not copied: give its value with a flag.\n",
};
