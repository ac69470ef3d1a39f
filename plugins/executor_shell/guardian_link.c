#include "guardian_link.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chronos/plugin.h>
#include <chronos/plugin_error.h>
#include <chronos/private_group.h>

#include "../run_cgroups/cgroup.h"
#include "../as_cron/pam_session.h"
#include "common/descriptors.h"
#include "common/shared_child.h"

enum { STOP_WAIT_MS = 5000 };

static void close_if_open(int fd)
{
    if (fd >= 0) {
        (void)close(fd);
    }
}

/* ---- Finding the program ---- */

/* The path of this plugin. The host loads it as /proc/self/fd/N, a link to the file that it has checked. */
static bool own_path(char *out)
{
    static const char deleted[] = " (deleted)";
    Dl_info info;

    if (dladdr((const void *)(uintptr_t)&chronos_plugin_v1, &info) == 0 || info.dli_fname == NULL) {
        return false;
    }
    if (strncmp(info.dli_fname, "/proc/", 6) != 0) {
        return realpath(info.dli_fname, out) != NULL;
    }
    ssize_t size = readlink(info.dli_fname, out, PATH_MAX - 1);
    if (size <= 0) {
        return false;
    }
    out[size] = '\0';
    size_t tail = sizeof(deleted) - 1;
    if ((size_t)size > tail && strcmp(out + size - tail, deleted) == 0) {
        out[(size_t)size - tail] = '\0'; /* an upgrade has replaced the file; its directory is still right */
    }
    return true;
}

static int32_t path_beside_plugin(char *out, struct chronos_error *err)
{
    if (!own_path(out)) {
        return plugin_error(err, CHRONOS_NOTFOUND, 0,
                            "cannot find the path of this plugin; name the program in executors.shell.guardian");
    }
    char *slash = strrchr(out, '/');
    if (slash == NULL || (size_t)(slash + 1 - out) + sizeof(GUARDIAN_FILE) > PATH_MAX) {
        return plugin_error(err, CHRONOS_INVALID, 0, "the path of this plugin is too long");
    }
    memcpy(slash + 1, GUARDIAN_FILE, sizeof(GUARDIAN_FILE));
    return CHRONOS_OK;
}

/* Checks the open descriptor with the rule for a plugin's own file: only root and this user may write to it. */
static int32_t check_program(int fd, const char *path, struct chronos_error *err)
{
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return plugin_error(err, CHRONOS_IO, errno, "look at %.120s", path);
    }
    if (!S_ISREG(status.st_mode) || (status.st_mode & 0111) == 0) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%.120s is not a program", path);
    }
    if ((status.st_uid != 0 && status.st_uid != geteuid()) || path_is_writable_by_others(path, &status)) {
        return plugin_error(err, CHRONOS_DENIED, 0,
                            "%.120s can be changed by others; it must belong to root or the daemon's user (chmod go-w)",
                            path);
    }
    return CHRONOS_OK;
}

static int32_t open_program(struct guardian_link *link, const char *path, struct chronos_error *err)
{
    char found[PATH_MAX];

    if (path == NULL) {
        int32_t status = path_beside_plugin(found, err);
        if (status != CHRONOS_OK) {
            return status;
        }
        path = found;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return plugin_error(err, errno == ENOENT ? CHRONOS_NOTFOUND : CHRONOS_IO, errno,
                            "open %.120s, which the shell executor needs", path);
    }
    int32_t status = check_program(fd, path, err);
    if (status != CHRONOS_OK) {
        (void)close(fd);
        return status;
    }
    link->program = fd;
    return CHRONOS_OK;
}

int32_t guardian_link_init(struct guardian_link *link, const char *path, struct chronos_error *err)
{
    *link = (struct guardian_link){.program = -1, .socket = -1, .pid = -1};
    int32_t status = keeper_link_init(&link->keeper, err);

    return status == CHRONOS_OK && link->keeper.socket < 0 ? open_program(link, path, err) : status;
}

void guardian_link_init_root(struct guardian_link *link, const char *socket_path)
{
    *link = (struct guardian_link){.keeper.socket = -1,
                                   .root = {.path = socket_path, .parent = getppid()},
                                   .program = -1,
                                   .socket = -1,
                                   .pid = -1};
}

void guardian_link_deinit(struct guardian_link *link)
{
    close_if_open(link->program);
    link->program = -1;
}

/* ---- Life ---- */

struct spawn {
    char path[40];
    char *argv[2], *envp[2];
    int socket, cgroups;
    volatile int failure; /* an errno; execute_program sets it */
};

/* Runs in a child that shares our memory, with all signals blocked. It starts a new session, so that Ctrl-C at the
 * daemon's terminal reaches the daemon but not the guardian. */
static void execute_program(void *arg)
{
    struct spawn *spawn = arg;
    bool ready = setsid() >= 0;

    for (int number = 1; number < NSIG; number++) {
        (void)signal(number, SIG_DFL); /* fails for those that cannot change */
    }
    int null = open("/dev/null", O_RDWR);
    for (int fd = 0; fd < GUARDIAN_FD; fd++) {
        ready = ready && dup2(null, fd) >= 0;
    }
    if (ready && dup2(spawn->cgroups < 0 ? null : spawn->cgroups, GUARDIAN_CGROUPS_FD) >= 0 &&
        dup2(spawn->socket, GUARDIAN_FD) >= 0) {
        (void)execve(spawn->path, spawn->argv, spawn->envp);
    }
    spawn->failure = errno;
    _exit(1);
}

/* Not posix_spawn, which cannot start a session before glibc 2.26. */
static int spawn_program(struct spawn *spawn, pid_t *ret)
{
    sigset_t all, before;

    spawn->failure = 0;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t pid = vfork();
    if (pid == 0) {
        execute_program(spawn);
    }
    const int failure = pid < 0 ? errno : spawn->failure;
    if (failure == 0) {
        *ret = pid;
    } else if (pid > 0) {
        (void)waitpid(pid, NULL, 0);
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return failure;
}

/* Otherwise the guardian moves itself there, which waits for all processors. On a host, each run would wait for that.
 * False: nothing was started. */
static bool spawn_in_cgroup(struct spawn *spawn, pid_t *ret)
{
    sigset_t all, before;

    if (spawn->cgroups < 0 || mkdirat(spawn->cgroups, CGROUP_OF_GUARDIAN, 0755) != 0) {
        return false;
    }
    int cgroup = openat(spawn->cgroups, CGROUP_OF_GUARDIAN, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = cgroup < 0 ? -1 : shared_child_start(cgroup, execute_program, spawn);
    if (pid > 0 && spawn->failure != 0) {
        (void)waitpid(pid, NULL, 0);
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    close_if_open(cgroup);
    if (pid < 0 || spawn->failure != 0) {
        (void)unlinkat(spawn->cgroups, CGROUP_OF_GUARDIAN, AT_REMOVEDIR);
        return false;
    }
    *ret = pid;
    return true;
}

/* The only variable that a guardian gets, as an entry of this process's environment; NULL: it is not set. */
static char *find_session_groups(void)
{
    static const char prefix[] = PAM_SESSION_GROUPS_VARIABLE "=";

    for (char **entry = environ; entry != NULL && *entry != NULL; entry++) {
        if (strncmp(*entry, prefix, strlen(prefix)) == 0) {
            return *entry;
        }
    }
    return NULL;
}

static int spawn_guardian(int program, int socket, int cgroups, pid_t *ret)
{
    char name[] = GUARDIAN_FILE;
    struct spawn spawn = {.argv = {name}, .envp = {find_session_groups()}, .socket = socket, .cgroups = cgroups};

    (void)snprintf(spawn.path, sizeof(spawn.path), "/proc/self/fd/%d", program);
    return spawn_in_cgroup(&spawn, ret) ? 0 : spawn_program(&spawn, ret);
}

/* Duplicates the descriptor to a number that the file actions do not overwrite. */
static int copy_above_guardian_fds(int fd)
{
    return fcntl(fd, F_DUPFD_CLOEXEC, GUARDIAN_CGROUPS_FD + 1);
}

/* Starts the guardian as a child of the daemon. Takes `guardian_end`. */
static int32_t start_program(struct guardian_link *link, int guardian_end, int cgroups, struct chronos_error *err)
{
    int socket = copy_above_guardian_fds(guardian_end);
    int program = copy_above_guardian_fds(link->program);
    int folder = cgroups < 0 ? -1 : copy_above_guardian_fds(cgroups);
    bool ready = socket >= 0 && program >= 0 && (cgroups < 0 || folder >= 0);
    int failed = ready ? spawn_guardian(program, socket, folder, &link->pid) : errno;

    close_if_open(program);
    close_if_open(folder);
    close_if_open(socket);
    (void)close(guardian_end);
    return failed == 0 ? CHRONOS_OK : plugin_error_retryable(err, CHRONOS_IO, failed, "start " GUARDIAN_FILE);
}

int32_t guardian_start(struct guardian_link *link, int cgroups, struct chronos_error *err)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return plugin_error_retryable(err, CHRONOS_IO, errno, "make the guardian's socket");
    }
    int32_t status = link->keeper.socket < 0
                         ? start_program(link, ends[1], cgroups, err)
                         : keeper_link_start(&link->keeper, ends[0], ends[1], cgroups, &link->pid, err);
    if (status != CHRONOS_OK) {
        (void)close(ends[0]);
        return status;
    }
    link->socket = ends[0];
    return CHRONOS_OK;
}

/* Waits until a guardian that is not a child closes its socket. False: it is still alive after STOP_WAIT_MS. */
static bool await_end_of_socket(struct guardian_link *link)
{
    struct pollfd polled = {.fd = link->socket, .events = POLLIN};
    struct guardian_report reports[GUARDIAN_REPORTS_MAX];

    (void)shutdown(link->socket, SHUT_WR); /* the guardian notices the end and kills the remaining runs */
    while (poll(&polled, 1, STOP_WAIT_MS) > 0) {
        if (guardian_receive(link, reports) < 0) {
            return true;
        }
    }
    return false;
}

static void stop_kept(struct guardian_link *link)
{
    const bool has_ended = await_end_of_socket(link);
    if (!has_ended && link->root.path == NULL) {
        (void)kill(link->pid, SIGKILL); /* its socket is open, so its process id is still valid */
    }
    (void)close(link->socket);
    link->socket = -1;
    link->root.is_ready = false;
    link->pid = -1;
}

/* Waits for the guardian, at most `wait_ms`, without reaping other children. */
static bool await_end(pid_t pid, int wait_ms)
{
    int fd = (int)syscall(SYS_pidfd_open, pid, 0);
    struct pollfd polled = {.fd = fd, .events = POLLIN};
    int ready;

    if (fd < 0) { /* Linux before 5.3, or no descriptor left: the guardian itself limits the time for its end */
        return true;
    }
    do {
        ready = poll(&polled, 1, wait_ms);
    } while (ready < 0 && errno == EINTR);
    (void)close(fd);
    return ready > 0;
}

void guardian_stop(struct guardian_link *link)
{
    pid_t got;

    if (link->socket < 0) {
        return;
    }
    if (link->keeper.socket >= 0 || link->root.path != NULL) {
        stop_kept(link);
        return;
    }
    (void)close(link->socket);
    link->socket = -1;
    if (!await_end(link->pid, STOP_WAIT_MS)) {
        (void)kill(link->pid, SIGKILL); /* the guardian was stopped (SIGSTOP); its children die with it */
    }
    do {
        got = waitpid(link->pid, NULL, 0);
    } while (got < 0 && errno == EINTR);
    link->pid = -1;
}

void guardian_kill_group(const struct guardian_link *link, pid_t group)
{
    if (link->root.path != NULL) {
        return; /* its unit has ended the runs before the connection closed */
    }
    if (link->keeper.socket >= 0) {
        keeper_link_kill(&link->keeper, group);
    } else {
        (void)kill(-group, SIGKILL);
    }
}

/* ---- Messages ---- */

static int send_message(const struct guardian_link *link, const void *data, size_t size, const int *fds,
                        size_t fd_count)
{
    for (;;) {
        if (descriptors_send(link->socket, data, size, MSG_DONTWAIT, fds, fd_count) >= 0) {
            return 0;
        }
        if (errno != EINTR) {
            return errno == ETOOMANYREFS || errno == ENOBUFS || errno == ENOMEM ? EAGAIN : errno;
        }
    }
}

int guardian_send(struct guardian_link *link, const struct guardian_request *request, const int *fds, size_t fd_count)
{
    return send_message(link, request, sizeof(*request), fds, fd_count);
}

int guardian_send_spawn(struct guardian_link *link, uint64_t token, const char *spec, size_t spec_size, const int *fds,
                        size_t fd_count)
{
    bool is_long = spec_size > GUARDIAN_SPEC_SHORT;
    struct guardian_request request = {.token = token, .kind = is_long ? GUARDIAN_SPAWN_LONG : GUARDIAN_SPAWN};
    char message[sizeof(request) + GUARDIAN_SPEC_SHORT];
    size_t size = is_long ? 0 : spec_size;

    memcpy(message, &request, sizeof(request));
    memcpy(message + sizeof(request), spec, size);
    return send_message(link, message, sizeof(request) + size, fds, fd_count);
}

void guardian_send_guard_file(struct guardian_link *link)
{
    const char *number = getenv("JOBS_GUARD_FILE");
    if (number == NULL) {
        return;
    }

    /* If this fails, the node only waits for the usual time of the guardian's end. */
    const int fd = (int)strtol(number, NULL, 10);
    (void)guardian_send(link, &(struct guardian_request){.kind = GUARDIAN_HOLD}, &fd, 1);
}

int guardian_receive(struct guardian_link *link, struct guardian_report reports[GUARDIAN_REPORTS_MAX])
{
    for (;;) {
        ssize_t got = recv(link->socket, reports, GUARDIAN_REPORTS_MAX * sizeof(*reports), MSG_DONTWAIT);
        if (got > 0 && (size_t)got % sizeof(*reports) == 0) {
            return (int)((size_t)got / sizeof(*reports));
        }
        if (got < 0 && errno == EINTR) {
            continue;
        }
        return got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK) ? 0 : -1;
    }
}
