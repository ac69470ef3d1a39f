#include "agent/unit/tool.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/text.h"
#include "lib/base/system_clock.h"

enum { SILENCE_MAX_MS = 60000, LINE_BYTES_MAX = 4 << 20, READ_BYTES = 64 << 10 };

/* Returns an errno. */
static int spawn(const char *path, const char *const *arguments, int fd, pid_t *ret)
{
    static char search[] = "PATH=/usr/bin:/bin", locale[] = "LC_ALL=C", colors[] = "SYSTEMD_COLORS=0";
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    int cause = posix_spawn_file_actions_init(&files);
    if (cause != 0)
        return cause;
    (void)sigemptyset(&none);
    (void)sigfillset(&all);
    (void)posix_spawnattr_init(&attributes); /* these fail only for invalid arguments */
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    for (int target = STDIN_FILENO; cause == 0 && target <= STDERR_FILENO; target++)
        cause = posix_spawn_file_actions_adddup2(&files, fd, target);
    if (cause == 0)
        cause = posix_spawn(ret, path, &files, &attributes, (char *const *)(uintptr_t)arguments,
                            (char *[]){search, locale, colors, NULL});
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return cause;
}

enum status tool_start(const char *const *arguments, struct tool *ret, struct error *err)
{
    char path[64];
    int ends[2];
    pid_t pid = 0;
    (void)snprintf(path, sizeof path, "/usr/bin/%s", arguments[0]);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot start %s", arguments[0]);
    const int cause = spawn(access(path, X_OK) == 0 ? path : path + strlen("/usr"), arguments, ends[1], &pid);
    (void)close(ends[1]);
    if (cause != 0) {
        (void)close(ends[0]);
        return error_set_errno(err, STATUS_IO, cause, "cannot start %s", arguments[0]);
    }
    *ret = (struct tool){.name = arguments[0], .pid = pid, .fd = ends[0]};
    buffer_init(&ret->text, LINE_BYTES_MAX);
    return STATUS_OK;
}

static bool read_more(struct tool *tool, int stop_fd)
{
    struct pollfd polled[] = {{.fd = tool->fd, .events = POLLIN}, {.fd = stop_fd, .events = POLLIN}};
    int ready;
    if (tool->taken > 0)
        buffer_consume(&tool->text, tool->taken);
    tool->taken = 0;
    do
        ready = clock_poll(polled, 2, SILENCE_MAX_MS);
    while (ready < 0 && errno == EINTR);
    void *space = ready > 0 && polled[1].revents == 0 ? buffer_reserve(&tool->text, READ_BYTES) : NULL;
    if (space == NULL)
        return false;
    const ssize_t size = read(tool->fd, space, READ_BYTES);
    tool->is_at_end = size <= 0; /* ECONNRESET: it has not read its input */
    buffer_commit(&tool->text, size > 0 ? (size_t)size : 0);
    return size > 0;
}

static char *find_line_end(const struct tool *tool)
{
    const size_t left = tool->text.size - tool->taken;
    return left > 0 ? memchr(tool->text.data + tool->taken, '\n', left) : NULL;
}

const char *tool_next_line(struct tool *tool, int stop_fd)
{
    char *end;
    while ((end = find_line_end(tool)) == NULL)
        if (!read_more(tool, stop_fd))
            return NULL;
    const char *line = tool->text.data + tool->taken;
    *end = '\0';
    tool->taken += (size_t)(end - line) + 1;
    if (tool->complaint[0] == '\0' && line[0] != '{' && strncmp(line, "Warning:", strlen("Warning:")) != 0)
        TEXT_COPY(tool->complaint, line);
    return line;
}

enum status tool_end(struct tool *tool, struct error *err)
{
    int status = -1;
    if (!tool->is_at_end)
        (void)kill(tool->pid, SIGKILL);
    while (waitpid(tool->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    (void)close(tool->fd);
    buffer_deinit(&tool->text);
    tool->pid = 0;
    if (status == 0 && tool->is_at_end)
        return STATUS_OK;
    if (tool->complaint[0] != '\0')
        return error_set(err, STATUS_IO, "%s", tool->complaint);
    return error_set(err, STATUS_IO, "%s %s", tool->name, tool->is_at_end ? "has failed" : "did not finish");
}

void tool_kill(struct tool *tool)
{
    struct error ignored;
    if (tool->pid != 0 && tool_end(tool, &ignored) != STATUS_OK)
        tool->complaint[0] = '\0';
}

enum status tool_finish(struct tool *tool, struct error *err)
{
    while (tool_next_line(tool, -1) != NULL)
        continue;
    return tool_end(tool, err);
}

enum status tool_run(const char *const *arguments, struct error *err)
{
    struct tool tool;
    return tool_start(arguments, &tool, err) == STATUS_OK ? tool_finish(&tool, err) : err->code;
}
