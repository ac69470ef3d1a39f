#include "exec/isolation/plugin_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/isolation/landlock.h"
#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "lib/options/secret_name.h"
#include "lib/options/secret_text.h"

enum { SOCKET_IN_HOST = 3, NS_PER_MS = 1000000, PRINTED_AT_ONCE = 4096 };

extern char **environ;

static const char host_program[] = "chronos-plugin-host";

/* --- start --- */

static bool cut_suffix(char *path, const char *suffix)
{
    const size_t size = strlen(path), tail = strlen(suffix);
    if (size < tail || strcmp(path + size - tail, suffix) != 0)
        return false;
    path[size - tail] = '\0';
    return true;
}

/* The helper programs lie in PREFIX/lib/chronos. The agent lies in PREFIX/libexec/chronos, or beside it in a build.
 * Other programs lie one folder below PREFIX. */
static enum status find_program(const char *name, char out[PATH_MAX], struct error *err)
{
    static const char up[] = "/..", below[] = "/lib/chronos/";
    ssize_t size = readlink("/proc/self/exe", out, PATH_MAX - sizeof up - sizeof below - strlen(name));
    if (size <= 0)
        return error_set_errno(err, STATUS_IO, errno, "find the directory of this program");
    out[size] = '\0';
    char *slash = strrchr(out, '/');
    *(slash != NULL ? slash : out) = '\0';
    if (!cut_suffix(out, "/libexec/chronos") && !cut_suffix(out, "/lib/chronos"))
        strcat(out, up);
    strcat(out, below);
    strcat(out, name);
    return STATUS_OK;
}

static bool is_for_plugins(const char *variable)
{
    static const char *const others[] = {
        "CHRONOS_", "NOTIFY_SOCKET=", "WATCHDOG_", "LISTEN_", "MAINPID=", "JOURNAL_STREAM=", "CREDENTIALS_DIRECTORY="};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (strncmp(variable, others[i], strlen(others[i])) == 0)
            return false;
    size_t size = strcspn(variable, "=");
    return variable[size] == '=' && !secret_name(variable, size) && !secret_text_has_credentials(variable + size + 1);
}

/* NULL: out of memory. The texts are borrowed. */
static char **make_environment(void)
{
    size_t count = 0, kept = 0;
    while (environ[count] != NULL)
        count++;
    char **list = calloc(count + 1, sizeof *list);
    for (size_t i = 0; list != NULL && i < count; i++)
        if (is_for_plugins(environ[i]))
            list[kept++] = environ[i];
    return list;
}

/* The process is the leader of its own group, so that the signals of a terminal do not reach it. */
static int spawn(const char *program, char *const *arguments, int socket, int printed, struct process_grants grants,
                 pid_t *ret)
{
    char **environment = make_environment();
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    (void)sigemptyset(&none);
    (void)sigfillset(&all);
    int failed = environment == NULL ? ENOMEM : posix_spawn_file_actions_init(&files);
    if (failed != 0) {
        free(environment);
        return failed;
    }
    (void)posix_spawnattr_init(&attributes); /* these fail only for invalid arguments */
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    failed = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    failed = failed != 0 ? failed : posix_spawn_file_actions_adddup2(&files, printed, STDOUT_FILENO);
    failed = failed != 0 ? failed : posix_spawn_file_actions_adddup2(&files, printed, STDERR_FILENO);
    failed = failed != 0 ? failed : posix_spawn_file_actions_adddup2(&files, socket, SOCKET_IN_HOST);
    if (failed == 0 && grants.ruleset >= 0)
        failed = posix_spawn_file_actions_adddup2(&files, grants.ruleset, PROCESS_RULESET);
    if (failed == 0 && grants.file >= 0)
        failed = posix_spawn_file_actions_adddup2(&files, grants.file, PROCESS_FILE);
    failed = failed != 0 ? failed : posix_spawn(ret, program, &files, &attributes, arguments, environment);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attributes);
    free(environment);
    return failed;
}

static void close_all(const int *fds, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (fds[i] >= 0)
            (void)close(fds[i]);
}

/* The numbers in `grants` are above those that the process gets. */
static enum status start_program(const char *program, const char *argument, int printed, struct process_grants grants,
                                 pid_t *ret_pid, int *ret_socket, struct error *err)
{
    char path[PATH_MAX];
    TRY(find_program(program, path, err));

    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return error_set_errno(err, STATUS_IO, errno, "make a socket for %s", program);

    char *arguments[5] = {(char *)program, (char *)argument};
    size_t count = 2;
    if (grants.ruleset >= 0)
        arguments[count++] = (char *)PROCESS_CONFINED;
    if (grants.file >= 0)
        arguments[count] = (char *)PROCESS_HAS_FILE;

    const int failed = spawn(path, arguments, ends[1], printed, grants, ret_pid);
    (void)close(ends[1]);
    if (failed != 0) {
        (void)close(ends[0]);
        return error_set_errno(err, STATUS_IO, failed, "start %s", path);
    }
    *ret_socket = ends[0];
    return STATUS_OK;
}

enum status helper_process_start(const char *program, const char *argument, int printed, pid_t *ret_pid,
                                 int *ret_socket, struct error *err)
{
    return start_program(program, argument, printed, (struct process_grants){-1, -1}, ret_pid, ret_socket, err);
}

/* Copies a descriptor to a number above those that the process gets. Accepts -1. */
static enum status copy_above(int fd, int *ret, struct error *err)
{
    *ret = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, PROCESS_FILE + 1) : -1;
    if (fd >= 0 && *ret < 0)
        return error_set_errno(err, STATUS_IO, errno, "pass a descriptor to a plugin's process");
    return STATUS_OK;
}

static enum status start_host(const char *name, int printed, struct process_grants grants, pid_t *ret_pid,
                              int *ret_socket, struct error *err)
{
    const bool needs_rule = grants.ruleset >= 0 && grants.file >= 0; /* the linker opens the file again */
    if (needs_rule && !landlock_allow_reading(grants.ruleset, grants.file))
        return error_set_errno(err, STATUS_IO, errno, "let a plugin's process read the plugin");

    struct process_grants copies = {-1, -1};
    enum status status = copy_above(grants.ruleset, &copies.ruleset, err);
    if (status == STATUS_OK)
        status = copy_above(grants.file, &copies.file, err);
    if (status == STATUS_OK)
        status = start_program(host_program, name, printed, copies, ret_pid, ret_socket, err);
    close_all((const int[]){copies.ruleset, copies.file}, 2);
    return status;
}

bool plugin_process_is_installed(void)
{
    char path[PATH_MAX];
    struct error ignored;
    if (find_program(host_program, path, &ignored) != STATUS_OK)
        return false;
    return access(path, X_OK) == 0;
}

enum status plugin_process_start(const char *name, struct process_grants grants, struct plugin_process *ret,
                                 struct error *err)
{
    int printed[2], socket = -1;
    pid_t pid = 0;
    if (pipe2(printed, O_CLOEXEC) != 0)
        return error_set_errno(err, STATUS_IO, errno, "make a pipe for a plugin's process");
    const enum status status = start_host(name, printed[1], grants, &pid, &socket, err);
    (void)close(printed[1]);
    if (status != STATUS_OK) {
        (void)close(printed[0]);
        return status;
    }
    (void)fcntl(printed[0], F_SETFL, O_NONBLOCK); /* cannot fail for a pipe */
    *ret = (struct plugin_process){
        .pid = pid, .pidfd = (int)syscall(SYS_pidfd_open, pid, 0), .socket = socket, .printed = printed[0]};
    wire_stream_init(&ret->stream);
    (void)process_cgroup_new(&ret->cgroup, pid); /* false: the process group must do */
    return STATUS_OK;
}

/* --- watching --- */

static void end_line(struct plugin_process *process, const struct process_watcher *watcher)
{
    process->line[process->line_size] = '\0';
    if (process->line_size > 0)
        watcher->line(watcher->arg, process->line);
    process->line_size = 0;
}

/* Reads what the process has printed. False: the pipe is empty or closed. */
static bool read_printed(struct plugin_process *process, const struct process_watcher *watcher)
{
    char text[PRINTED_AT_ONCE];
    ssize_t size = process->printed >= 0 ? read(process->printed, text, sizeof text) : -1;
    for (ssize_t i = 0; i < size; i++) {
        if (text[i] == '\n' || process->line_size == PRINTED_LINE_MAX)
            end_line(process, watcher);
        if (text[i] != '\n')
            process->line[process->line_size++] = text[i];
    }
    if (size == 0) {
        (void)close(process->printed);
        process->printed = -1;
    }
    return size > 0;
}

/* True: there may be more to read. */
static bool read_frames(struct plugin_process *process, const struct process_watcher *watcher,
                        enum process_state *ret_state)
{
    struct wire_frame frame;
    bool is_broken = false;
    int got = wire_receive(&process->stream, process->socket, MSG_DONTWAIT);
    if (got <= 0) {
        *ret_state = got == -1 ? PROCESS_RUNS : PROCESS_ENDED;
        return false;
    }
    while (!is_broken && wire_next(&process->stream, &frame, &is_broken))
        is_broken = !watcher->frame(watcher->arg, &frame);
    *ret_state = is_broken ? PROCESS_BROKE_PROTOCOL : PROCESS_RUNS;
    return !is_broken;
}

enum process_state plugin_process_watch(struct plugin_process *process, int64_t timeout_ms,
                                        const struct process_watcher *watcher)
{
    struct pollfd ready[] = {{.fd = process->socket, .events = POLLIN},
                             {.fd = process->printed, .events = POLLIN},
                             {.fd = process->pidfd, .events = POLLIN}};
    enum process_state state = PROCESS_RUNS;
    if (clock_poll(ready, 3, timeout_ms) <= 0)
        return PROCESS_RUNS;
    if (ready[1].revents != 0)
        (void)read_printed(process, watcher);
    if (ready[0].revents != 0)
        (void)read_frames(process, watcher, &state);
    if (ready[2].revents == 0 || state == PROCESS_BROKE_PROTOCOL)
        return state;
    while (read_frames(process, watcher, &state)) /* what the process has written before its end */
        ;
    return PROCESS_ENDED;
}

/* --- end --- */

int plugin_process_end(struct plugin_process *process, const struct process_watcher *watcher)
{
    int status = 0;
    process_cgroup_kill(&process->cgroup);
    (void)kill(-process->pid, SIGKILL); /* fails if all of them have ended */
    while (waitpid(process->pid, &status, 0) < 0 && errno == EINTR)
        ;
    while (read_printed(process, watcher))
        ;
    end_line(process, watcher);
    return status;
}

void plugin_process_deinit(struct plugin_process *process)
{
    close_all((const int[]){process->pidfd, process->socket, process->printed}, 3);
    wire_stream_deinit(&process->stream);
    process_cgroup_end(&process->cgroup);
    *process =
        (struct plugin_process){.pidfd = -1, .socket = -1, .printed = -1, .cgroup = {.parent = -1, .folder = -1}};
}

void process_status_write(int status, char *out, size_t size)
{
    if (WIFSIGNALED(status))
        (void)snprintf(out, size, "signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
    else
        (void)snprintf(out, size, "exit(%d)", WEXITSTATUS(status));
}

/* --- sending --- */

bool plugin_process_send(int socket, const struct buffer *frame, int64_t timeout_ms)
{
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)timeout_ms * NS_PER_MS;
    size_t sent = 0;
    while (sent < frame->size) {
        ssize_t size = send(socket, frame->data + sent, frame->size - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (size >= 0) {
            sent += (size_t)size;
            continue;
        }
        if (errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR)
            return false;
        uint64_t now_ns = clock_monotonic_ns();
        struct pollfd ready = {.fd = socket, .events = POLLOUT};
        if (now_ns >= until_ns)
            return false;
        (void)clock_poll(&ready, 1, (int64_t)((until_ns - now_ns) / NS_PER_MS) + 1);
    }
    return true;
}
