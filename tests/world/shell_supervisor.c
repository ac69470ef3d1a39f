/* Replaces the thread of plugins/executor_shell/supervisor.h. A command is a real process, but takes no simulated time:
 * the world stands still until it ends or waits (command_wait.c). It runs as the user of the test, without limits.
 *
 * Two files beside the socket stand for the root guardian. SOCKET.starts gets a line for each command outside the
 * sandbox. While SOCKET.upgraded exists, the guardian has another version. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../as_cron/as_cron_marks.h"
#include "command_wait.h"
#include "guardian/command_file.h"
#include "guardian/input_files.h"
#include "outcome.h"
#include "supervisor.h"
#include "threads.h"

enum { OUTPUTS_FD = COMMAND_WAIT_FD + 1, SPEC_TEXTS = 5, NS_PER_MS = 1000000, HANGS_AFTER_MS = 120 * 1000 };

struct supervisor {
    const struct chronos_host *host;
    struct keeper_link keeper;
    struct run_list runs;
    const char *socket; /* NULL: it serves the sandbox */
};

struct command {
    struct run run; /* first */
    struct supervisor *supervisor;
    pthread_t thread;
    int output, waits, ended, cancelled; /* descriptors */
    struct input_files inputs;
};

static void need(bool is_true, const char *what)
{
    if (is_true)
        return;
    perror(what);
    abort();
}

static int64_t now_ns(const struct command *command)
{
    const struct chronos_host *host = command->supervisor->host;
    return host->ops->now(host, CHRONOS_CLOCK_MONOTONIC);
}

/* --- the process --- */

/* The texts of the spec, with a NULL behind the arguments and two behind the environment. */
static char **unpack(const struct shell_job *job, const struct guardian_spec *spec)
{
    const uint32_t arguments_end = SPEC_TEXTS + spec->argument_count;
    char **texts = calloc(arguments_end + spec->environment_count + 3, sizeof *texts), *text = job->spec + sizeof *spec;
    need(texts != NULL, "calloc");
    for (uint32_t i = 0; i < arguments_end + spec->environment_count; i++, text += strlen(text) + 1)
        texts[i + (i >= arguments_end)] = text;
    return texts;
}

static void adapt_environment(char **environment, bool has_outputs)
{
    static char path[] = "PATH=" WORLD_COMMANDS ":/usr/bin:/bin", outputs[] = OUTPUTS_VARIABLE "=/dev/fd/101";
    static_assert(OUTPUTS_FD == 101, "as in the text");
    bool has_path = false;
    char **variable = environment;
    for (; *variable != NULL; variable++) {
        if (strncmp(*variable, "PATH=", strlen("PATH=")) == 0)
            *variable = path;
        if (has_outputs && variable[1] == NULL)
            *variable = outputs;
        has_path |= *variable == path;
    }
    if (!has_path) /* outside the sandbox, it comes from PAM */
        *variable = path;
}

static int open_input(const struct shell_job *job)
{
    const int fd =
        job->stdin_text != NULL ? memfd_create("stdin", MFD_CLOEXEC) : open("/dev/null", O_RDONLY | O_CLOEXEC);
    need(fd >= 0, "stdin");
    if (job->stdin_size > 0)
        need(pwrite(fd, job->stdin_text, job->stdin_size, 0) == (ssize_t)job->stdin_size, "stdin");
    return fd;
}

static void spawn(struct command *command)
{
    struct run *run = &command->run;
    struct guardian_spec spec;
    int output[2], waits[2];
    sigset_t none, all;
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t files;
    memcpy(&spec, run->job.spec, sizeof spec);
    char **texts = unpack(&run->job, &spec), **arguments = texts + SPEC_TEXTS;
    char **environment = arguments + spec.argument_count + 1;
    need(texts[SPEC_TEXTS - 1][0] == '\0', "the world has no #!");
    const int input = open_input(&run->job);
    need(spec.input_count == 0 || input_files_make(&command->inputs, "world", environment, spec.input_count) == 0,
         "input files");
    adapt_environment(environment, spec.has_outputs);
    need(pipe2(output, O_CLOEXEC) == 0 && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, waits) == 0, "pipe");
    run->outputs_fd = memfd_create("outputs", MFD_CLOEXEC);
    int failed = sigemptyset(&none) | sigfillset(&all) | posix_spawnattr_init(&attributes);
    failed |=
        posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    failed |= posix_spawnattr_setsigmask(&attributes, &none) | posix_spawnattr_setsigdefault(&attributes, &all);
    failed |= posix_spawn_file_actions_init(&files);
    failed |= posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
    failed |= posix_spawn_file_actions_adddup2(&files, output[1], STDOUT_FILENO);
    failed |= posix_spawn_file_actions_adddup2(&files, output[1], STDERR_FILENO);
    /* By way of a third number, because each of the two may have the final number of the other. */
    failed |= posix_spawn_file_actions_adddup2(&files, waits[1], 3);
    failed |= posix_spawn_file_actions_adddup2(&files, run->outputs_fd, OUTPUTS_FD);
    failed |= posix_spawn_file_actions_adddup2(&files, 3, COMMAND_WAIT_FD);
    failed |= posix_spawn_file_actions_addclose(&files, 3);
    failed |= posix_spawn_file_actions_addchdir_np(&files, texts[0][0] != '\0' ? texts[0] : "/");
    need(failed == 0 && posix_spawnp(&run->pid, arguments[0], &files, &attributes, arguments, environment) == 0,
         arguments[0]);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attributes);
    (void)close(input);
    (void)close(output[1]);
    (void)close(waits[1]);
    free(texts);
    command->output = output[0];
    command->waits = waits[0];
    command->ended = (int)syscall(SYS_pidfd_open, run->pid, 0);
    need(command->ended >= 0, "pidfd_open");
}

static void send_signal(struct run *run, int number)
{
    run->exit.signalled = 1;
    (void)kill(-run->pid, number);
}

/* The rest of the world runs meanwhile. A cancel ends the wait. */
static void let_time_pass(struct command *command, int64_t ms)
{
    struct run *run = &command->run;
    eventfd_t count;
    const int64_t grace_ms = run->deadline_ns != 0 ? (run->deadline_ns - now_ns(command)) / NS_PER_MS : INT64_MAX;
    const int64_t wait_ms = ms < grace_ms ? ms : grace_ms;
    (void)poll(&(struct pollfd){.fd = command->cancelled, .events = POLLIN}, 1, wait_ms > 0 ? (int)wait_ms : 0);
    if (eventfd_read(command->cancelled, &count) == 0)
        send_signal(run, run->job.kill_signal);
    else if (grace_ms <= ms)
        send_signal(run, SIGKILL);
    (void)send(command->waits, "", 1, MSG_NOSIGNAL);
}

/* False: the process has ended, and all of its output is passed on. */
static bool follow(struct command *command)
{
    struct pollfd fds[] = {{command->output, POLLIN, 0}, {command->ended, POLLIN, 0}, {command->waits, POLLIN, 0}};
    char text[4096];
    int64_t ms;
    need(threads_poll_machine(fds, 3, HANGS_AFTER_MS) != 0, "a command blocks the world");
    if (fds[0].revents & POLLIN) {
        const ssize_t size = read(command->output, text, sizeof text);
        run_output_write(&command->run.output, CHRONOS_STREAM_STDOUT, command->run.pid, text,
                         size > 0 ? (size_t)size : 0);
        return true;
    }
    if (fds[1].revents != 0)
        return false;
    if (fds[2].revents != 0 && read(command->waits, &ms, sizeof ms) == sizeof ms) {
        let_time_pass(command, ms);
        return true;
    }
    if (fds[2].revents != 0) /* it is closing its descriptors, and has no output left */
        return threads_poll_machine(&fds[1], 1, HANGS_AFTER_MS) < 0;
    return true;
}

static void complete(struct command *command)
{
    static char file[OUTPUTS_FILE_MAX + 1];
    struct run *run = &command->run;
    const struct chronos_host *host = command->supervisor->host;
    char message[MESSAGE_SIZE];
    int status;
    need(waitpid(run->pid, &status, 0) == run->pid, "waitpid");
    run->exit.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    run->exit.term_signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    struct chronos_result result = outcome_of_exit(run, message);
    char problem[MESSAGE_SIZE];
    if (run->job.outputs.count > 0) {
        const ssize_t size = pread(run->outputs_fd, file, sizeof file, 0);
        if (run_outputs_read(&run->job.outputs, file, size > 0 ? (size_t)size : 0, problem))
            run_outputs_give(&run->job.outputs, &result);
        else if (result.outcome == CHRONOS_OUTCOME_SUCCESS)
            result = outcome_plain(CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, problem);
    }
    outcome_warn_of_long_input(run, &result, message);
    input_files_end(&command->inputs);
    command_files_end();
    run_output_end(&run->output, run->pid, true);
    (void)host->ops->complete(host, run->token, &result);
}

static void *run_command(void *arg)
{
    struct command *command = arg;
    spawn(command);
    while (follow(command))
        continue;
    complete(command);
    run_list_remove(&command->supervisor->runs, &command->run);
    const int fds[] = {command->output, command->waits, command->ended, command->cancelled, command->run.outputs_fd};
    for (size_t i = 0; i < sizeof fds / sizeof *fds; i++)
        (void)close(fds[i]);
    run_output_deinit(&command->run.output);
    shell_job_deinit(&command->run.job);
    free(command);
    return NULL;
}

/* --- the root guardian --- */

/* False: the run has ended. */
static bool leave_sandbox(const struct supervisor *supervisor, uint64_t token, const struct shell_job *job)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s.upgraded", supervisor->socket);
    if (access(path, F_OK) == 0) {
        struct chronos_result result = outcome_plain(CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, "upgraded");
        result.cause = CAUSE_OTHER_VERSION;
        (void)supervisor->host->ops->complete(supervisor->host, token, &result);
        return false;
    }

    struct guardian_spec spec;
    memcpy(&spec, job->spec, sizeof spec);
    const char *cwd = job->spec + sizeof spec, *user = cwd + strlen(cwd) + 1;
    (void)snprintf(path, sizeof path, "%s.starts", supervisor->socket);
    FILE *starts = fopen(path, "ae");
    need(starts != NULL, path);
    (void)fprintf(starts, "%s%s%s\n", user, spec.flags & GUARDIAN_INHERITED ? " inherited" : "",
                  spec.flags & GUARDIAN_NO_SESSION ? " without a session" : "");
    (void)fclose(starts);
    return true;
}

/* --- supervisor.h; only one thread of the world runs at a time, so nothing needs a lock --- */

int32_t supervisor_start(struct supervisor *supervisor, uint64_t token, struct shell_job *job,
                         struct chronos_error *err)
{
    (void)err;
    const char *cwd = job->spec + sizeof(struct guardian_spec);
    if (cwd[0] != '\0' && access(cwd, X_OK) != 0) {
        char message[MESSAGE_SIZE];
        const struct guardian_report report = {.stage = GUARDIAN_STAGE_CHDIR, .sys_errno = errno};
        const struct chronos_result result = outcome_of_refusal(&(struct run){.job = *job}, &report, message);
        (void)supervisor->host->ops->complete(supervisor->host, token, &result);
        return CHRONOS_OK;
    }
    if (supervisor->socket != NULL && !leave_sandbox(supervisor, token, job))
        return CHRONOS_OK;

    struct command *command = calloc(1, sizeof *command);
    need(command != NULL, "calloc");
    command->supervisor = supervisor;
    command->cancelled = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    command->run =
        (struct run){.token = token, .job = *job, .output = {.host = supervisor->host, .token = token, .begun = -1}};
    *job = (struct shell_job){0};
    run_list_append(&supervisor->runs, &command->run);
    need(pthread_create(&command->thread, NULL, run_command, command) == 0 && pthread_detach(command->thread) == 0,
         "thread");
    return CHRONOS_OK;
}

static void cancel(struct command *command, int32_t reason, uint64_t grace_ms)
{
    if (command->run.cancel_reason == 0)
        command->run.cancel_reason = reason;
    command->run.deadline_ns = now_ns(command) + (int64_t)grace_ms * NS_PER_MS;
    (void)eventfd_write(command->cancelled, 1);
}

void supervisor_cancel(struct supervisor *supervisor, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    for (struct run *run = supervisor->runs.first; run != NULL; run = run->next)
        if (run->token == token)
            cancel((struct command *)run, reason, grace_ms);
}

int32_t supervisor_new(const struct chronos_host *host, const char *guardian_path, const char *syslog_path,
                       struct supervisor **ret, struct chronos_error *err)
{
    (void)guardian_path;
    (void)syslog_path;
    *ret = calloc(1, sizeof **ret);
    need(*ret != NULL, "calloc");
    (*ret)->host = host;
    return keeper_link_init(&(*ret)->keeper, err);
}

int32_t supervisor_new_root(const struct chronos_host *host, const char *socket_path, const char *syslog_path,
                            struct supervisor **ret, struct chronos_error *err)
{
    const int32_t code = supervisor_new(host, NULL, syslog_path, ret, err);
    (*ret)->socket = socket_path;
    return code;
}

const struct keeper_link *supervisor_keeper(const struct supervisor *supervisor)
{
    return &supervisor->keeper;
}

void supervisor_free(struct supervisor *supervisor)
{
    for (struct run *run = supervisor->runs.first; run != NULL; run = run->next)
        cancel((struct command *)run, CHRONOS_CANCEL_SHUTDOWN, 0);
    while (supervisor->runs.first != NULL)
        threads_pause(NS_PER_MS);
    free(supervisor);
}
