/* pipeline trigger, backfill, pause and resume. Each finds the jobs that it concerns, and passes them to the command
 * for jobs or pauses. */
#include <inttypes.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/pipeline/pipelines.h"
#include "ctl/commands/resources.h"
#include "ctl/commands/round/round.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

/* Runs another command with these operands, and with the flags that were given. */
static int run_as(struct invocation *invocation, const struct command *command, const char **operands, size_t count)
{
    const struct arguments own = invocation->arguments;
    invocation->arguments.command = command;
    invocation->arguments.operands = operands;
    invocation->arguments.operand_count = count;
    const int code = command->run(invocation);
    invocation->arguments = own;
    return code;
}

static int with_pipeline(struct invocation *invocation,
                         int (*act)(struct invocation *invocation, const cJSON *pipeline))
{
    cJSON *pipeline;
    int code = pipeline_get(invocation, &pipeline);
    if (code != EXIT_CODE_OK)
        return code;
    code = act(invocation, pipeline);
    cJSON_Delete(pipeline);
    return code;
}

/* --- run and backfill --- */

/* Appends the first jobs, apart from `left_out`, which may be NULL. */
static void append_first_jobs(const cJSON *pipeline, const char *left_out, struct buffer *out)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(pipeline, "first_jobs"))
        if (cJSON_IsString(job) && job->valuestring != left_out)
            buffer_appendf(out, "%s%s", out->size > 0 ? ", " : "", job->valuestring);
}

/* The only first job, or the one that the operand names. NULL: there is none. */
static const char *choose_first_job(const struct invocation *invocation, const cJSON *pipeline)
{
    const cJSON *jobs = json_get(pipeline, "first_jobs"), *job;
    cJSON_ArrayForEach(job, jobs)
        if (cJSON_IsString(job) &&
            (cJSON_GetArraySize(jobs) == 1 || strcmp(job->valuestring, invocation->arguments.operands[0]) == 0))
            return job->valuestring;
    return NULL;
}

/* One shared step, such as a cleanup, connects work that is otherwise unrelated. So a command starts one first job. */
static int run_on_first_job(struct invocation *invocation, const cJSON *pipeline, const struct command *command)
{
    const char *job = choose_first_job(invocation, pipeline), *name = json_get_text(pipeline, "name");
    struct buffer others;
    int code = EXIT_CODE_REFUSED;
    buffer_init(&others, CELL_TEXT_MAX);
    append_first_jobs(pipeline, job, &others);
    if (job != NULL && others.size > 0)
        complain(NULL, "this concerns only %s and the steps below it; the pipeline also begins with %s", job,
                 others.data);
    if (job != NULL)
        code = run_as(invocation, command, &job, 1);
    else if (others.size > 0)
        code = complain_usage("pipeline \"%s\" has several first jobs; name one of them: %s", name, others.data);
    else
        complain(NULL,
                 "the first job of this pipeline is outside the scope of your token; chronosctl job %s takes a step",
                 command->name);
    buffer_deinit(&others);
    return code;
}

static int trigger(struct invocation *invocation, const cJSON *pipeline)
{
    static const struct flag round_flag = ROUND_FLAG;
    for (size_t i = 0; i < invocation->arguments.given_count; i++)
        if (strcmp(invocation->arguments.given[i].flag->name, "wait") == 0)
            invocation->arguments.given[i].flag = &round_flag;
    return run_on_first_job(invocation, pipeline, &command_job_trigger);
}

/* A join of several first jobs has a backfill of its own. */
static int backfill(struct invocation *invocation, const cJSON *pipeline)
{
    if (cJSON_GetArraySize(json_get(pipeline, "first_jobs")) > 1 && choose_first_job(invocation, pipeline) == NULL)
        return run_as(invocation, &command_job_backfill, invocation->arguments.operands, 1);
    return run_on_first_job(invocation, pipeline, &command_job_backfill);
}

/* --- pause and resume --- */

static int pause_steps(struct invocation *invocation, const cJSON *pipeline)
{
    const int64_t hidden = json_get_int(pipeline, "hidden_steps", 0);
    const char *names[PAUSE_JOBS_MAX];
    const cJSON *step;
    size_t count = 0;
    cJSON_ArrayForEach(step, json_get(pipeline, "steps")) {
        const char *name = json_get_string(step, "job_name");
        if (name != NULL && count == PAUSE_JOBS_MAX)
            return complain_usage("a pause names at most %d jobs; give the steps a tag, and use pause create --tag",
                                  PAUSE_JOBS_MAX);
        if (name != NULL)
            names[count++] = name;
    }
    if (count == 0) { /* pause create would take all jobs */
        complain(NULL, "the pipeline has no step that you can pause");
        return EXIT_CODE_REFUSED;
    }
    if (hidden > 0)
        complain(NULL, "the pause leaves out %" PRId64 " step%s outside the scope of your token", hidden,
                 hidden == 1 ? "" : "s");
    return run_as(invocation, &command_pause_create, names, count);
}

static bool has_step(const cJSON *pipeline, const char *name)
{
    const cJSON *step;
    cJSON_ArrayForEach(step, json_get(pipeline, "steps"))
        if (json_has_string(step, "job_name", name))
            return true;
    return false;
}

/* Whether the pause has not ended, and holds no job of another pipeline. */
static bool is_own_pause(const cJSON *pipeline, const cJSON *pause)
{
    const cJSON *jobs = json_get(pause, "jobs"), *job;
    if (!json_has_string(pause, "state", "active"))
        return false;
    cJSON_ArrayForEach(job, jobs)
        if (!cJSON_IsString(job) || !has_step(pipeline, job->valuestring))
            return false;
    return cJSON_GetArraySize(jobs) > 0;
}

static int check_unpaused(struct invocation *invocation, const cJSON *pipeline)
{
    if (json_get_int(pipeline, "paused_steps", 0) == 0)
        return EXIT_CODE_OK;
    (void)invocation_print(invocation); /* it reports its error */
    complain(NULL, "pipeline \"%s\" stays in a pause that can hold other jobs, too; see chronosctl pause list",
             json_get_text(pipeline, "name"));
    return EXIT_CODE_REFUSED;
}

static int end_pauses(struct invocation *invocation, const cJSON *pipeline)
{
    const cJSON *pause;
    cJSON *answer;
    bool has_ended_one = false;
    int code = resource_get_list(invocation, KIND_PAUSE, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_ArrayForEach(pause, json_get(answer, "pauses")) {
        const char *id = json_get_text(pause, "id");
        if (code != EXIT_CODE_OK || !is_own_pause(pipeline, pause))
            continue;
        code = run_as(invocation, &command_pause_delete, &id, 1);
        has_ended_one = true;
    }
    cJSON_Delete(answer);
    if (!has_ended_one && json_get_int(pipeline, "paused_steps", 0) == 0)
        complain(NULL, "pipeline \"%s\" is not paused", json_get_text(pipeline, "name"));
    return code == EXIT_CODE_OK ? with_pipeline(invocation, check_unpaused) : code;
}

/* --- the commands --- */

static int run_pipeline_trigger(struct invocation *invocation)
{
    return with_pipeline(invocation, trigger);
}

static int run_pipeline_backfill(struct invocation *invocation)
{
    return with_pipeline(invocation, backfill);
}

static int run_pipeline_pause(struct invocation *invocation)
{
    return with_pipeline(invocation, pause_steps);
}

static int run_pipeline_resume(struct invocation *invocation)
{
    return with_pipeline(invocation, end_pauses);
}

static const struct flag run_flags[] = {
    PARAM_FLAG,
    {"wait", 0, FLAG_SWITCH, NULL, "follow the round to its end, and draw it; exit code 4 unless it succeeds"},
    END_OF_FLAGS,
};

const struct command command_pipeline_trigger = {
    .group = "pipeline",
    .name = "trigger",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = run_flags,
    .run = run_pipeline_trigger,
    .summary = "Trigger the first job of a pipeline now",
    .examples = "chronosctl pipeline trigger extract -p region=us --wait\n",
    .details = "If the pipeline has several first jobs, name the one to trigger.\n",
};

const struct command command_pipeline_backfill = {
    .group = "pipeline",
    .name = "backfill",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = backfill_flags,
    .run = run_pipeline_backfill,
    .summary = "Run a pipeline for past due times, or show its backfills",
    .examples = "chronosctl pipeline backfill extract --since \"monday 00:00\"\n",
    .details =
        "This is job backfill for the first job. With several first jobs, backfill each of them, and then the job\n"
        "that depends on them all.\n",
};

static const struct flag pause_flags[] = {PAUSE_TERMS_FLAGS, DRY_RUN_FLAG, END_OF_FLAGS};

const struct command command_pipeline_pause = {
    .group = "pipeline",
    .name = "pause",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = pause_flags,
    .run = run_pipeline_pause,
    .summary = "Pause all steps of a pipeline",
    .examples = "chronosctl pipeline pause extract --for 2h --comment \"schema change\"\n",
    .details = "Due times in the pause are skipped. In an open round, active runs continue and further steps wait.\n",
};

const struct command command_pipeline_resume = {
    .group = "pipeline",
    .name = "resume",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_pipeline_resume,
    .summary = "End the pauses of a pipeline",
    .examples = "chronosctl pipeline resume extract\n",
    .details =
        "It ends each active pause that names only steps of the pipeline. The exit code is 1 if a step stays paused.\n",
};
