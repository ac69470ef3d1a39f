/* job pause and job resume. They pass their work to the commands for pauses, as those of pipelines do. */
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* Runs the command with one operand, and with the flags that were given. */
static int run_with(struct invocation *invocation, const struct command *command, const char *operand)
{
    const struct arguments own = invocation->arguments;
    invocation->arguments.command = command;
    invocation->arguments.operands = &operand;
    invocation->arguments.operand_count = 1;

    const int code = command->run(invocation);
    invocation->arguments = own;
    return code;
}

/* Returns the first exit code that is no success. */
static int for_each_job(struct invocation *invocation, int (*act)(struct invocation *invocation, const char *job))
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count && code != EXIT_CODE_UNREACHABLE; i++) {
        const int one = act(invocation, invocation->arguments.operands[i]);
        if (code == EXIT_CODE_OK)
            code = one;
    }
    return code;
}

static bool holds_job(const cJSON *pause, const cJSON *job)
{
    const cJSON *item;
    if (!json_has_string(pause, "state", "active"))
        return false;

    cJSON_ArrayForEach(item, json_get(pause, "tags"))
        if (!cJSON_Compare(item, json_get(json_get(job, "tags"), item->string), true))
            return false;

    cJSON_ArrayForEach(item, json_get(pause, "jobs"))
        if (cJSON_Compare(item, json_get(job, "name"), true))
            return true;
    return cJSON_GetArraySize(json_get(pause, "jobs")) == 0;
}

static int take_out(struct invocation *invocation, const char *id, const char *name)
{
    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, "pauses", id, "/jobs/");
    buffer_append_string(&path, name); /* The name of a job needs no escapes. */

    struct response response;
    const int code =
        rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data, .once = true}, &response);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);

    if (invocation->format == FORMAT_TABLE)
        say_line(invocation, "Took %s out of pause %s; its other jobs stay paused", name, say_id(invocation, id));
    return EXIT_CODE_OK;
}

static int end_pause(struct invocation *invocation, const cJSON *pause, const char *name)
{
    const char *id = json_get_text(pause, "id");
    if (cJSON_GetArraySize(json_get(pause, "jobs")) == 1)
        return run_with(invocation, &command_pause_delete, id);
    if (cJSON_GetArraySize(json_get(pause, "jobs")) > 1)
        return take_out(invocation, id, name);

    complain(NULL, "job \"%s\" stays in a pause that can hold other jobs, too; to end it: chronosctl pause delete %s",
             name, id);
    return EXIT_CODE_REFUSED;
}

/* The list lacks a pause that also names jobs outside the token's scope. A listed pause that has just ended may still
 * show on a node whose clock is behind. */
static bool is_in_unlisted_pause(const cJSON *job, const cJSON *pauses)
{
    const cJSON *health = json_get(job, "health"), *pause;
    cJSON_ArrayForEach(pause, pauses)
        if (json_has_string(health, "pause", json_get_text(pause, "id")))
            return false;
    return json_has_string(health, "state", "paused");
}

static int end_pauses(struct invocation *invocation, const cJSON *job, const cJSON *pauses)
{
    const char *name = json_get_text(job, "name");
    const cJSON *pause;
    bool was_paused = false;
    int code = EXIT_CODE_OK;
    cJSON_ArrayForEach(pause, pauses) {
        if (!holds_job(pause, job))
            continue;
        was_paused = true;
        const int one = end_pause(invocation, pause, name);
        if (code == EXIT_CODE_OK)
            code = one;
    }

    if (!json_has_true(job, "enabled")) {
        complain(NULL, "job \"%s\" is disabled; to start it: chronosctl job enable %s", name, name);
        return EXIT_CODE_REFUSED;
    }
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *after = rest_peek(invocation, "jobs", name, "?consistent=true");
    if (is_in_unlisted_pause(after, pauses)) {
        complain(
            NULL,
            "job \"%s\" stays in a pause that you cannot end; ask an administrator to run: chronosctl job resume %s",
            name, name);
        return EXIT_CODE_REFUSED;
    }

    if (!was_paused)
        inform("job \"%s\" is not paused", name);
    else if (invocation->format == FORMAT_TABLE)
        code = show_job_done(invocation, after != NULL ? after : job, "resumed");
    return code;
}

/* The caller frees both results, even after a failure. */
static int read_job_and_pauses(struct invocation *invocation, const char *operand, cJSON **ret_job, cJSON **ret_list)
{
    char reference[REFERENCE_SIZE];
    int code = resolve_job(invocation, operand, reference);
    if (code != EXIT_CODE_OK)
        return code;

    /* After this consistent read, the node also knows a pause that another node has just accepted. */
    code = host_call(invocation, "GET", "jobs", reference, "?consistent=true", NULL, ret_job);
    if (code != EXIT_CODE_OK)
        return code;

    return resource_get_list(invocation, KIND_PAUSE, ret_list);
}

static int resume_job(struct invocation *invocation, const char *operand)
{
    auto_json cJSON *job = NULL;
    auto_json cJSON *list = NULL;
    const int code = read_job_and_pauses(invocation, operand, &job, &list);
    if (code != EXIT_CODE_OK)
        return code;

    return end_pauses(invocation, job, json_get(list, "pauses"));
}

/* An active pause of only this job, without an end; or NULL. */
static const cJSON *find_open_pause(const cJSON *job, const cJSON *pauses)
{
    const cJSON *pause;
    cJSON_ArrayForEach(pause, pauses) {
        const bool is_own = cJSON_GetArraySize(json_get(pause, "jobs")) == 1 && holds_job(pause, job);
        if (is_own && json_get_string(pause, "until") == NULL)
            return pause;
    }
    return NULL;
}

/* Each job gets its own pause, so that it can be resumed alone. */
static int pause_job(struct invocation *invocation, const char *operand)
{
    auto_json cJSON *job = NULL;
    auto_json cJSON *list = NULL;
    const int code = read_job_and_pauses(invocation, operand, &job, &list);
    if (code != EXIT_CODE_OK)
        return code;

    const struct arguments *arguments = &invocation->arguments;
    const cJSON *pause = find_open_pause(job, json_get(list, "pauses"));
    if (pause == NULL || arguments_has(arguments, "since")) {
        struct command create = command_pause_create;
        create.group = "job"; /* so that show_pause names job resume */
        return run_with(invocation, &create, operand);
    }

    const char *name = json_get_text(job, "name");
    if (arguments_has(arguments, "for") || arguments_has(arguments, "until")) {
        complain(NULL, "job \"%s\" has a pause without an end; end it first: chronosctl job resume %s", name, name);
        return EXIT_CODE_REFUSED;
    }
    return show_pause(invocation, pause, "exists already and is unchanged");
}

static int run_job_pause(struct invocation *invocation)
{
    return for_each_job(invocation, pause_job);
}

static int run_job_resume(struct invocation *invocation)
{
    return for_each_job(invocation, resume_job);
}

static const struct flag pause_flags[] = {PAUSE_TERMS_FLAGS, DRY_RUN_FLAG, END_OF_FLAGS};

const struct command command_job_pause = {
    .group = "job",
    .name = "pause",
    .operands = "JOB...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = pause_flags,
    .run = run_job_pause,
    .summary = "Pause jobs",
    .examples = "chronosctl job pause nightly --for 2h --comment \"schema change\"\n",
    .details =
        "Due times in the pause are skipped, and active runs continue. Without --for or --until, the pause lasts\n"
        "until job resume.\n",
};

const struct command command_job_resume = {
    .group = "job",
    .name = "resume",
    .operands = "JOB...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_job_resume,
    .summary = "End the pauses of jobs",
    .examples = "chronosctl job resume nightly\n",
    .details =
        "It takes the job out of each active pause that names it. A pause ends with its last job. The exit code is 1\n"
        "if the job stays paused or is disabled.\n",
};
