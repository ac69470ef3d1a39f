/* Cases for an executor that is a program. They start it with the input, arguments and variables of a node, but as the
 * user of this process and without a sandbox. Each case has its own process, which frees everything at its end. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "job.h"
#include "lib/base/cleanup.h"
#include "lib/program/description.h"

enum {
    RUN_MS = 10 * 1000, /* also the time that a node gives to a check */
    GRACE_MS = 5 * 1000,
    POLL_NS = 5 * 1000 * 1000,
    OUTPUT_MAX = 16 << 20,
    SHOWN_BYTES = 600,
    SECRET_MIN = 4, /* a shorter one appears in any text by chance */
};

struct sample {
    struct kit *kit;
    struct program *program;
    struct job job;
    cJSON *config;
    pid_t pid;
    int status; /* of waitpid */
    char input[FILE_PATH_SIZE], output[FILE_PATH_SIZE], outputs[FILE_PATH_SIZE];
};

/* --- the input --- */

static struct program *load(struct kit *kit)
{
    struct program *program = NULL;
    struct error err;
    if (program_load(NULL, kit->so_path, NULL, &program, &err) != STATUS_OK)
        kit_fail(kit, "%s", err.message);
    return program;
}

/* A value of --option is JSON if it can be, as for a list. Dots in its key are groups. */
static void add_node_option(struct kit *kit, cJSON *options, const char *setting)
{
    auto_free char *path = strndup(setting, strcspn(setting, "="));
    KIT_EXPECT(kit, path != NULL, "out of memory");
    char *key = path;
    for (char *dot = strchr(key, '.'); dot != NULL; dot = strchr(key, '.')) {
        *dot = '\0';
        cJSON *group = cJSON_GetObjectItemCaseSensitive(options, key);
        options = group != NULL ? group : cJSON_AddObjectToObject(options, key);
        key = dot + 1;
    }

    const char *text = strchr(setting, '=') + 1;
    cJSON *value = NULL;
    struct error ignored;
    if (json_parse(text, strlen(text), &value, &ignored) != STATUS_OK)
        value = cJSON_CreateString(text);
    KIT_EXPECT(kit, cJSON_AddItemToObject(options, key, value), "out of memory");
}

static void read_node_options(const struct sample *sample, struct plugin_params *ret)
{
    struct kit *kit = sample->kit;
    auto_json cJSON *options = cJSON_CreateObject();
    for (const char *const *setting = kit->overrides; *setting != NULL; setting++)
        add_node_option(kit, options, *setting);

    struct error err;
    KIT_EXPECT(kit, plugin_schema_adapt(sample->program->component.schema, PLUGIN_SCOPE_NODE, options),
               "out of memory");
    if (program_node_params(sample->program, options, ret, &err) != STATUS_OK)
        kit_fail(kit, "--option: %s", err.message);
}

static void read_job(struct sample *sample, enum kit_job place)
{
    struct kit *kit = sample->kit;
    if (kit->jobs[place] == NULL && place == KIT_JOB_STAYS)
        kit_skip(kit, "needs a second --job JSON: a config that runs until it is cancelled");

    const char *text = kit->jobs[place] != NULL ? kit->jobs[place] : "{}";
    const struct plugin_schema *schema = sample->program->component.schema;
    struct error err;
    if (json_parse(text, strlen(text), &sample->config, &err) != STATUS_OK)
        kit_fail(kit, "--job: %s", err.message);
    KIT_EXPECT(kit, plugin_schema_adapt(schema, PLUGIN_SCOPE_JOB, sample->config), "out of memory");

    const enum status status = plugin_schema_params(schema, PLUGIN_SCOPE_JOB, sample->config,
                                                    &plugin_secret_resolver_system, &sample->job.real, &err);
    if (status != STATUS_OK && kit->jobs[place] == NULL)
        kit_skip(kit, "needs --job JSON: a config that succeeds (%.200s)", err.message);
    if (status != STATUS_OK)
        kit_fail(kit, "--job: %s", err.message);
}

static void write_file(struct kit *kit, const char *name, struct bytes content, char path[FILE_PATH_SIZE])
{
    struct error err;
    (void)snprintf(path, FILE_PATH_SIZE, "%s/%s", kit->scratch, name); /* the directory is shorter */
    if (file_write_atomic(path, content.data, content.size, 0600, &err) != STATUS_OK)
        kit_fail(kit, "%s", err.message);
}

static void prepare(struct sample *sample, struct kit *kit, enum kit_job place)
{
    *sample = (struct sample){.kit = kit, .program = load(kit)};
    read_job(sample, place);
    struct plugin_params of_node = {.count = 0};
    read_node_options(sample, &of_node);

    const struct chronos_run run = job_run(&sample->job, 1, OUTPUT_MAX);
    auto_buffer struct buffer input = {.limit = PROGRAM_INPUT_MAX};
    program_input_write(sample->program, &of_node, &run, &input);
    plugin_params_deinit(&of_node);
    KIT_EXPECT(kit, !input.failed, "the input is too large");

    write_file(kit, "input", buffer_bytes(&input), sample->input);
    write_file(kit, "output", (struct bytes){"", 0}, sample->output);
    write_file(kit, "outputs", (struct bytes){"", 0}, sample->outputs);
}

static void release(struct sample *sample)
{
    job_free(&sample->job);
    cJSON_Delete(sample->config);
    program_free(sample->program);
}

/* --- the process --- */

static _Noreturn void execute(const struct sample *sample, const char *argument)
{
    char home[KIT_PATH_SIZE + sizeof "HOME="], outputs[FILE_PATH_SIZE + sizeof "CHRONOS_OUTPUTS="];
    (void)snprintf(home, sizeof home, "HOME=%s", sample->kit->scratch); /* both fit */
    (void)snprintf(outputs, sizeof outputs, "CHRONOS_OUTPUTS=%s", sample->outputs);
    const bool is_check = argument != NULL; /* it has no file for outputs */
    const char *variables[] = {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                               "LANG=C.UTF-8",
                               "PYTHONUNBUFFERED=1",
                               "CHRONOS_JOB_ID=job_check",
                               "CHRONOS_JOB_NAME=check",
                               "CHRONOS_EXECUTION_ID=exec_check",
                               "CHRONOS_IDEMPOTENCY_KEY=exec_check",
                               "CHRONOS_SCHEDULED_TIME=2027-01-01T00:00:00Z",
                               "CHRONOS_ATTEMPT=1",
                               "CHRONOS_NODE_ID=check",
                               home,
                               is_check ? NULL : outputs,
                               NULL};

    const char *arguments[] = {sample->program->path, argument, NULL};

    const int input = open(sample->input, O_RDONLY | O_CLOEXEC);
    const int output = open(sample->output, O_WRONLY | O_CLOEXEC);
    if (input < 0 || output < 0)
        _exit(127);
    if (dup2(input, STDIN_FILENO) < 0)
        _exit(127);
    if (dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        _exit(127);
    if (chdir(sample->program->directory) == 0)
        (void)execve(arguments[0], (char *const *)arguments, (char *const *)variables);
    (void)dprintf(STDERR_FILENO, "cannot start it: %s; does its #! line name an interpreter?", strerror(errno));
    _exit(127);
}

/* `argument` may be NULL. The process stays in the group of the case, which is killed when the case ends. */
static void start(struct sample *sample, const char *argument)
{
    sample->pid = fork();
    KIT_EXPECT(sample->kit, sample->pid >= 0, "cannot start a process: %s", strerror(errno));
    if (sample->pid == 0)
        execute(sample, argument);
}

static bool has_output(const struct sample *sample)
{
    struct stat facts;
    return stat(sample->output, &facts) == 0 && facts.st_size > 0;
}

/* Returns true once the process has ended. Returns false after `ms`, or at its first output if `stops_at_output`. */
static bool await_end(struct sample *sample, int64_t ms, bool stops_at_output)
{
    const int64_t deadline = monotonic_ms() + ms * sample->kit->patience;
    while (waitpid(sample->pid, &sample->status, WNOHANG) != sample->pid) {
        if (monotonic_ms() > deadline || (stops_at_output && has_output(sample)))
            return false;
        (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    return true;
}

static _Noreturn void kill_and_fail(struct sample *sample, const char *why)
{
    (void)kill(sample->pid, SIGKILL);
    (void)waitpid(sample->pid, NULL, 0);
    kit_fail(sample->kit, "%s", why);
}

static bool has_succeeded(const struct sample *sample)
{
    return WIFEXITED(sample->status) && WEXITSTATUS(sample->status) == 0;
}

/* --- the output --- */

struct secret_search {
    struct kit *kit;
    const char *place;
    struct bytes text;
};

static void refuse_secret(const struct secret_search *search, const struct chronos_param *param)
{
    if (param->value.size < SECRET_MIN || search->text.size == 0)
        return;
    if (memmem(search->text.data, search->text.size, param->value.data, param->value.size) != NULL)
        kit_fail(search->kit, "the program wrote the secret option \"%s\" to %s", param->name, search->place);
}

/* Reads a file that the program has written, and fails if it has a secret. */
static void read_written(const struct sample *sample, const char *path, const char *place, struct buffer *out)
{
    struct error err;
    if (file_read(path, out, &err) != STATUS_OK)
        kit_fail(sample->kit, "%s", err.message);

    const struct secret_search search = {sample->kit, place, buffer_bytes(out)};
    const struct plugin_params *params = &sample->job.real;
    struct chronos_option option;
    for (uint32_t i = 0; plugin_schema_option(sample->program->component.schema, i, &option); i++)
        for (uint32_t k = 0; (option.flags & CHRONOS_OPTION_SECRET) != 0 && k < params->count; k++)
            if (strcmp(params->items[k].name, option.name) == 0)
                refuse_secret(&search, &params->items[k]);
}

static void run_to_success(struct sample *sample, const char *argument)
{
    start(sample, argument);
    if (!await_end(sample, RUN_MS, false))
        kill_and_fail(sample, "the program did not end within 10 s");

    auto_buffer struct buffer output = {.limit = OUTPUT_MAX};
    auto_buffer struct buffer outputs = {.limit = OUTPUT_MAX};
    read_written(sample, sample->output, "its output", &output);
    read_written(sample, sample->outputs, "$CHRONOS_OUTPUTS", &outputs);
    if (has_succeeded(sample))
        return;

    const struct bytes end = text_last_lines(output.size > 0 ? output.data : "", 5, SHOWN_BYTES);
    if (WIFSIGNALED(sample->status))
        kit_fail(sample->kit, "died of signal %d: %.*s", WTERMSIG(sample->status), (int)end.size,
                 (const char *)end.data);
    kit_fail(sample->kit, "exit code %d: %.*s", WEXITSTATUS(sample->status), (int)end.size, (const char *)end.data);
}

/* --- cases --- */

static void check_description(struct kit *kit)
{
    struct program *program = load(kit);
    kit_note(kit, "executor \"%s\", program %s", program->id, program->path);
    program_free(program);
}

static void check_run(struct kit *kit)
{
    struct sample sample;
    prepare(&sample, kit, KIT_JOB_SUCCEEDS);
    run_to_success(&sample, NULL);
    release(&sample);
}

static void check_check(struct kit *kit)
{
    struct sample sample;
    prepare(&sample, kit, KIT_JOB_SUCCEEDS);
    if (sample.program->check_argument[0] == '\0')
        kit_omit(kit);
    run_to_success(&sample, sample.program->check_argument);
    release(&sample);
}

static void check_cancel(struct kit *kit)
{
    struct sample sample;
    prepare(&sample, kit, KIT_JOB_STAYS);
    start(&sample, NULL);
    KIT_EXPECT(kit, !await_end(&sample, RUN_MS, true), "the second --job ended by itself; it must wait for a signal");
    if (!has_output(&sample))
        kill_and_fail(&sample, "the second --job wrote nothing within 10 s; does the program flush its output?");

    (void)kill(sample.pid, SIGTERM);
    if (!await_end(&sample, GRACE_MS, false))
        kill_and_fail(&sample, "the program did not end within 5 s after SIGTERM");
    KIT_EXPECT(kit, !has_succeeded(&sample), "exit code 0 after SIGTERM makes unfinished work a success; use another");
    release(&sample);
}

const struct kit_case CASES_PROGRAM[] = {
    {"program.description", "a node accepts the description and its program", KIT_KIND_PROGRAM, 15, check_description},
    {"program.run", "a run succeeds, and writes no secret", KIT_KIND_PROGRAM, 30, check_run},
    {"program.check", "the check succeeds, and writes no secret", KIT_KIND_PROGRAM, 30, check_check},
    {"program.cancel", "SIGTERM ends a run, and not as a success", KIT_KIND_PROGRAM, 30, check_cancel},
    {NULL, NULL, 0, 0, NULL},
};
