#include "node/backup/command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

enum {
    PIECE_SIZE = 64 * 1024,
    PIPE_PIECES = 16, /* a full pipe has fewer */
    LOOK_MS = 200,
};

extern char **environ;

/* --- start --- */

static size_t count_of(const char *const *list)
{
    size_t count = 0;
    while (list[count] != NULL)
        count++;
    return count;
}

/* The caller frees the list; NULL: out of memory. The added ones come first, because getenv finds the first one. */
static char **make_environment(const char *const *added)
{
    const size_t added_count = count_of(added), count = count_of((const char *const *)environ);
    char **variables = calloc(added_count + count + 1, sizeof *variables);
    if (variables == NULL)
        return NULL;
    memcpy(variables, added, added_count * sizeof *added);
    memcpy(variables + added_count, environ, count * sizeof *environ);
    return variables;
}

/* The daemon ignores and blocks signals that a command expects. */
static int set_attributes(posix_spawnattr_t *attributes)
{
    static const int numbers[] = {SIGPIPE, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGCHLD};
    sigset_t none, usual;
    (void)sigemptyset(&none); /* these fail only for an invalid number */
    (void)sigemptyset(&usual);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        (void)sigaddset(&usual, numbers[i]);
    int code =
        posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    code = code != 0 ? code : posix_spawnattr_setpgroup(attributes, 0);
    code = code != 0 ? code : posix_spawnattr_setsigmask(attributes, &none);
    return code != 0 ? code : posix_spawnattr_setsigdefault(attributes, &usual);
}

static int spawn(const struct backup_command *command, char *const *variables, int output, pid_t *ret)
{
    char *const *words = (char *const *)command->words;
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    int code = posix_spawn_file_actions_init(&files);
    if (code != 0)
        return code;
    code = posix_spawnattr_init(&attributes);
    if (code != 0) {
        (void)posix_spawn_file_actions_destroy(&files);
        return code;
    }
    code = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, command->file, O_RDONLY, 0);
    code = code != 0 ? code : posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    code = code != 0 ? code : posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
    code = code != 0 ? code : set_attributes(&attributes);
    code = code != 0 ? code : posix_spawn(ret, words[0], &files, &attributes, words, variables);
    (void)posix_spawnattr_destroy(&attributes); /* these two cannot fail */
    (void)posix_spawn_file_actions_destroy(&files);
    return code;
}

/* --- to the end --- */

struct watching {
    const struct backup_command *command;
    pid_t pid;
    int output;       /* -1: at its end */
    int64_t asked_ms; /* when the command was asked to end; 0: it was not */
};

static void follow_stop(struct watching *watching)
{
    const struct backup_stop *stop = watching->command->stop;
    if (!atomic_load(&stop->is_wanted))
        return;
    if (watching->asked_ms == 0) {
        watching->asked_ms = clock_monotonic_ms();
        (void)kill(-watching->pid, SIGTERM); /* fails only if it has just ended */
    } else if (clock_monotonic_ms() - watching->asked_ms >= atomic_load(&stop->grace_ms)) {
        (void)kill(-watching->pid, SIGKILL);
    }
}

/* False: nothing more can be read now. */
static bool read_output(struct watching *watching, int wait_ms)
{
    char piece[PIECE_SIZE];
    struct pollfd poller = {.fd = watching->output, .events = POLLIN};
    if (clock_poll(&poller, 1, wait_ms) <= 0 || watching->output < 0)
        return false;
    ssize_t got = read(watching->output, piece, sizeof piece);
    if (got > 0) {
        watching->command->output(watching->command->arg, piece, (size_t)got);
        return true;
    }
    if (got < 0 && errno == EINTR)
        return true;
    (void)close(watching->output); /* only read */
    watching->output = -1;
    return false;
}

/* Programs that the command left in the background may keep running, hold the output open, and write all the time. */
static int wait_for_end(struct watching *watching)
{
    int state = 0;
    while (waitpid(watching->pid, &state, WNOHANG) == 0) {
        (void)read_output(watching, LOOK_MS);
        follow_stop(watching);
    }
    for (int i = 0; i < PIPE_PIECES && read_output(watching, 0); i++)
        ;
    if (watching->output >= 0)
        (void)close(watching->output);
    return state;
}

enum status backup_command_run(const struct backup_command *command, int *ret_code, struct error *err)
{
    struct watching watching = {.command = command};
    int pipes[2];
    *ret_code = -1;
    if (pipe2(pipes, O_CLOEXEC) != 0)
        return error_set_errno(err, STATUS_IO, errno, "make a pipe for the output");
    char **variables = make_environment(command->variables);
    if (variables == NULL) {
        (void)close(pipes[0]);
        (void)close(pipes[1]);
        return error_no_memory(err);
    }
    int code = spawn(command, variables, pipes[1], &watching.pid);
    free(variables);
    (void)close(pipes[1]); /* nothing was written */
    if (code != 0) {
        (void)close(pipes[0]);
        return error_set_errno(err, STATUS_IO, code, "start %s", command->what);
    }
    watching.output = pipes[0];
    int state = wait_for_end(&watching);
    *ret_code = WIFEXITED(state) ? WEXITSTATUS(state) : -1;
    if (*ret_code == 0)
        return STATUS_OK;
    if (atomic_load(&command->stop->is_wanted))
        return error_set(err, STATUS_CANCELLED, "cancelled");
    return WIFSIGNALED(state) ? error_set(err, STATUS_IO, "%s was ended by signal %d", command->what, WTERMSIG(state))
                              : error_set(err, STATUS_IO, "%s ended with exit code %d", command->what, *ret_code);
}
