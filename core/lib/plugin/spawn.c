/* One thread forks all programs of an instance, because the kernel kills a program when the thread that has forked it
 * ends (PR_SET_PDEATHSIG). */
#include "lib/plugin/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chronos/plugin_error.h>

#include "lib/base/fd.h"
#include "lib/base/map.h"
#include "lib/base/process/cgroup.h"
#include "lib/base/wake.h"
#include "lib/plugin/spawn_child.h"

#define DEFAULT_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct child {
    pid_t pid;
    int pidfd, output_fd, errors_fd; /* -1: none */
    struct process_cgroup cgroup;
};

struct fork_request {
    const struct spawn_start *start;
    pid_t pid;
    enum spawn_stage stage;
    int sys_errno;
    bool is_done;
};

struct plugin_spawn {
    struct wake wake; /* for all members below */
    struct map children;
    pthread_t thread;
    bool has_thread, is_ending;
    struct fork_request *request; /* NULL: the thread is free */
};

/* -- the thread that forks ----------------------------------------------------------------------------------------- */

static void *run(void *arg)
{
    struct plugin_spawn *spawn = arg;
    (void)pthread_setname_np(pthread_self(), "spawn"); /* a name for debugging tools */
    wake_lock(&spawn->wake);
    while (!spawn->is_ending) {
        struct fork_request *request = spawn->request;
        if (!request || request->is_done) {
            wake_wait(&spawn->wake, -1);
            continue;
        }
        wake_unlock(&spawn->wake);
        request->sys_errno = spawn_child(request->start, &request->pid, &request->stage);
        wake_lock(&spawn->wake);
        request->is_done = true;
        wake_signal_all(&spawn->wake);
    }
    wake_unlock(&spawn->wake);
    return NULL;
}

/* With the lock held. Signals are handled by other threads. */
static int start_thread(struct plugin_spawn *spawn)
{
    sigset_t all, before;
    if (spawn->has_thread)
        return 0;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int failed = pthread_create(&spawn->thread, NULL, run, spawn);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    spawn->has_thread = failed == 0;
    return failed;
}

/* Returns 0 or an errno, as spawn_child. */
static int fork_on_thread(struct plugin_spawn *spawn, const struct spawn_start *start, pid_t *ret_pid,
                          enum spawn_stage *ret_stage)
{
    struct fork_request request = {.start = start, .stage = SPAWN_FORK};
    wake_lock(&spawn->wake);
    request.sys_errno = start_thread(spawn);
    if (request.sys_errno == 0) {
        while (spawn->request)
            wake_wait(&spawn->wake, -1);
        spawn->request = &request;
        wake_signal_all(&spawn->wake);
        while (!request.is_done)
            wake_wait(&spawn->wake, -1);
        spawn->request = NULL;
        wake_signal_all(&spawn->wake);
    }
    wake_unlock(&spawn->wake);
    *ret_pid = request.pid;
    *ret_stage = request.stage;
    return request.sys_errno;
}

/* -- what a program gets ------------------------------------------------------------------------------------------- */

static bool is_program(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 && S_ISREG(facts.st_mode) && access(path, X_OK) == 0;
}

/* Writes the path of the program. False: no folder of PATH has it. */
static bool find_program(const char *name, char *const *environment, char out[PATH_MAX])
{
    const char *folders = &DEFAULT_PATH[strlen("PATH=")];
    if (strchr(name, '/'))
        return (size_t)snprintf(out, PATH_MAX, "%s", name) < PATH_MAX;
    for (; *environment; environment++)
        if (strncmp(*environment, "PATH=", 5) == 0)
            folders = *environment + 5;
    for (size_t size; *folders; folders += size + (folders[size] == ':')) {
        size = strcspn(folders, ":");
        int length = snprintf(out, PATH_MAX, "%.*s/%s", (int)size, folders, name);
        if (size > 0 && length < PATH_MAX && is_program(out))
            return true;
    }
    return false;
}

static int open_input(const struct chronos_bytes *input)
{
    if (input->size == 0)
        return open("/dev/null", O_RDONLY | O_CLOEXEC);
    int fd = memfd_create("input", MFD_CLOEXEC);
    if (fd < 0)
        return -1;
    if (!fd_write_all(fd, (struct bytes){input->data, (size_t)input->size})) {
        int failed = errno;
        (void)close(fd);
        errno = failed;
        return -1;
    }
    (void)lseek(fd, 0, SEEK_SET); /* cannot fail for a memory file */
    return fd;
}

static void close_fd(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
    *fd = -1;
}

/* The program's ends go to `fds`. 0, or an errno; what is open then stays open. */
static int open_files(const struct chronos_spawn_program *program, struct child *child, int fds[3])
{
    int ends[2];
    fds[0] = open_input(&program->input);
    if (fds[0] < 0 || pipe2(ends, O_CLOEXEC) != 0)
        return errno;
    child->output_fd = ends[0];
    fds[1] = ends[1];
    if (program->flags & CHRONOS_SPAWN_ONE_PIPE) {
        fds[2] = fcntl(fds[1], F_DUPFD_CLOEXEC, 0);
        return fds[2] < 0 ? errno : 0;
    }
    if (pipe2(ends, O_CLOEXEC) != 0)
        return errno;
    child->errors_fd = ends[0];
    fds[2] = ends[1];
    return 0;
}

/* -- limits -------------------------------------------------------------------------------------------------------- */

/* `start` gets those that apply to each process. */
static int32_t set_limits(const struct chronos_spawn_program *program, const struct child *child,
                          struct spawn_start *start, struct chronos_error *err)
{
    bool together = (program->memory_max || program->processes_max) && process_cgroup_has_limits(&child->cgroup);
    if (program->processes_max &&
        !(together && process_cgroup_write(&child->cgroup, "pids.max", program->processes_max)))
        return plugin_error(
            err, CHRONOS_UNSUPPORTED, 0,
            "this node cannot limit the number of processes: it has no cgroup with the controller pids");
    if (program->memory_max && together && process_cgroup_write(&child->cgroup, "memory.max", program->memory_max)) {
        /* Both files are missing in some kernels. */
        (void)process_cgroup_write(&child->cgroup, "memory.swap.max", 0);
        (void)process_cgroup_write(&child->cgroup, "memory.oom.group", 1);
    } else {
        start->memory_max = program->memory_max;
    }
    start->cpu_ms_max = program->cpu_ms_max;
    start->open_files_max = program->open_files_max;
    return CHRONOS_OK;
}

static int32_t limit_reached(const struct child *child, int status)
{
    if (process_cgroup_count(&child->cgroup, "memory.events", "oom_kill") > 0)
        return CHRONOS_SPAWN_LIMIT_MEMORY;
    if (process_cgroup_count(&child->cgroup, "pids.events", "max") > 0)
        return CHRONOS_SPAWN_LIMIT_PROCESSES;
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU ? CHRONOS_SPAWN_LIMIT_CPU : CHRONOS_SPAWN_LIMIT_NONE;
}

/* -- start --------------------------------------------------------------------------------------------------------- */

static int32_t not_started(const struct spawn_start *start, enum spawn_stage stage, int sys_errno,
                           struct chronos_error *err)
{
    switch (stage) {
    case SPAWN_LIMITS:
        return plugin_error(err, CHRONOS_UNSUPPORTED, sys_errno, "set the limits of \"%.100s\"", start->path);
    case SPAWN_DIRECTORY:
        return plugin_error(err, CHRONOS_INVALID, sys_errno, "enter the directory \"%.100s\"", start->directory);
    case SPAWN_EXEC:
        return plugin_error(err, CHRONOS_INVALID, sys_errno, "start \"%.100s\"", start->path);
    default:
        return plugin_error_retryable(err, CHRONOS_BUSY, sys_errno, "start \"%.100s\"", start->path);
    }
}

static void child_free(struct child *child)
{
    close_fd(&child->pidfd);
    close_fd(&child->output_fd);
    close_fd(&child->errors_fd);
    process_cgroup_end(&child->cgroup);
    free(child);
}

/* The program runs: from here on end() removes it. */
static int32_t keep(struct plugin_spawn *spawn, struct child *child, struct chronos_error *err)
{
    child->pidfd = (int)syscall(SYS_pidfd_open, child->pid, 0);
    int failed = child->pidfd < 0 ? errno : 0;
    if (failed == 0) {
        wake_lock(&spawn->wake);
        failed = map_put(&spawn->children, &child->pid, sizeof child->pid, child, NULL) == STATUS_OK ? 0 : ENOMEM;
        wake_unlock(&spawn->wake);
    }
    if (failed == 0)
        return CHRONOS_OK;
    (void)kill(-child->pid, SIGKILL);
    (void)waitpid(child->pid, NULL, 0);
    return failed == ENOSYS ? plugin_error(err, CHRONOS_UNSUPPORTED, 0, "programs need Linux 5.3 or later (pidfd_open)")
                            : plugin_error_retryable(err, CHRONOS_BUSY, failed, "watch a program");
}

static int32_t start_child(struct plugin_spawn *spawn, const struct chronos_spawn_program *program, struct child *child,
                           struct chronos_error *err)
{
    static char default_path[] = DEFAULT_PATH;
    static char *const default_environment[] = {default_path, NULL};
    char path[PATH_MAX];
    /* execve() takes them without const and does not change them. */
    struct spawn_start start = {
        .path = path,
        .arguments = (char *const *)(uintptr_t)program->arguments,
        .environment = program->environment ? (char *const *)(uintptr_t)program->environment : default_environment,
        .directory = program->directory ? program->directory : "/",
        .fds = {-1, -1, -1},
        .nice = program->nice};
    enum spawn_stage stage = SPAWN_FORK;
    if (!find_program(program->arguments[0], start.environment, path))
        return plugin_error(err, CHRONOS_INVALID, 0, "the program \"%.100s\" is not in PATH", program->arguments[0]);
    (void)process_cgroup_make(&child->cgroup); /* false: the process group must do */
    start.cgroup = child->cgroup.folder;
    int32_t code = set_limits(program, child, &start, err);
    if (code != CHRONOS_OK)
        return code;
    int failed = open_files(program, child, start.fds);
    if (failed == 0)
        failed = fork_on_thread(spawn, &start, &child->pid, &stage);
    for (int i = 0; i < 3; i++)
        close_fd(&start.fds[i]);
    return failed == 0 ? keep(spawn, child, err) : not_started(&start, stage, failed, err);
}

int32_t plugin_spawn_start(struct plugin_spawn *spawn, const struct chronos_spawn_program *program,
                           struct chronos_spawn_child *out, struct chronos_error *err)
{
    if (program->struct_size < sizeof *program || out->struct_size < sizeof *out || !program->arguments ||
        !program->arguments[0] || (program->flags & ~(uint32_t)CHRONOS_SPAWN_ONE_PIPE) != 0 || program->reserved0 != 0)
        return plugin_error(err, CHRONOS_MISUSE, 0,
                            "struct_size, arguments or flags of the program are not set rightly");
    struct child *child = calloc(1, sizeof *child);
    if (!child)
        return plugin_error_retryable(err, CHRONOS_BUSY, ENOMEM, "start a program");
    *child = (struct child){.pidfd = -1, .output_fd = -1, .errors_fd = -1, .cgroup = {.parent = -1, .folder = -1}};
    int32_t code = start_child(spawn, program, child, err);
    if (code != CHRONOS_OK) {
        child_free(child);
        return code;
    }
    out->pid = child->pid;
    out->pidfd = child->pidfd;
    out->output_fd = child->output_fd;
    out->errors_fd = child->errors_fd;
    out->reserved0 = 0;
    return CHRONOS_OK;
}

/* -- end ----------------------------------------------------------------------------------------------------------- */

/* The first process is not reaped yet, so that its id cannot be reused. */
static void send_signal(const struct child *child, int number)
{
    (void)kill(-child->pid, number);
    (void)kill(-child->pid, SIGCONT); /* a stopped process handles only SIGKILL */
    if (number == SIGKILL)
        process_cgroup_kill(&child->cgroup);
}

int32_t plugin_spawn_signal(struct plugin_spawn *spawn, int32_t pid, int32_t number)
{
    if (number <= 0 || number > SIGRTMAX)
        return CHRONOS_INVALID;
    wake_lock(&spawn->wake);
    const struct child *child = map_get(&spawn->children, &pid, sizeof pid);
    if (child)
        send_signal(child, number);
    wake_unlock(&spawn->wake);
    return child ? CHRONOS_OK : CHRONOS_NOTFOUND;
}

/* With the lock held. NULL: there is none, or it runs; `ret_code` says which. */
static struct child *take_ended(struct plugin_spawn *spawn, pid_t pid, int32_t *ret_code)
{
    struct child *child = map_get(&spawn->children, &pid, sizeof pid);
    struct pollfd ended = {.fd = child ? child->pidfd : -1, .events = POLLIN};
    *ret_code = !child ? CHRONOS_NOTFOUND : poll(&ended, 1, 0) == 1 ? CHRONOS_OK : CHRONOS_BUSY;
    return *ret_code == CHRONOS_OK ? map_remove(&spawn->children, &pid, sizeof pid) : NULL;
}

int32_t plugin_spawn_end(struct plugin_spawn *spawn, int32_t pid, struct chronos_spawn_result *out)
{
    int32_t code;
    int status = 0;
    if (out->struct_size < sizeof *out)
        return CHRONOS_MISUSE;
    wake_lock(&spawn->wake);
    struct child *child = take_ended(spawn, pid, &code);
    wake_unlock(&spawn->wake);
    if (!child)
        return code;
    send_signal(child, SIGKILL);
    (void)waitpid(child->pid, &status, 0); /* has ended already */
    out->exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    out->term_signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    out->limit = limit_reached(child, status);
    child_free(child);
    return CHRONOS_OK;
}

/* -- life ---------------------------------------------------------------------------------------------------------- */

struct plugin_spawn *plugin_spawn_new(void)
{
    struct plugin_spawn *spawn = calloc(1, sizeof *spawn);
    if (spawn) {
        wake_init(&spawn->wake);
        map_init(&spawn->children);
    }
    return spawn;
}

void plugin_spawn_free(struct plugin_spawn *spawn)
{
    uint32_t cursor = 0;
    if (!spawn)
        return;
    for (struct child *child = map_next(&spawn->children, &cursor); child;
         child = map_next(&spawn->children, &cursor)) {
        send_signal(child, SIGKILL);
        (void)waitpid(child->pid, NULL, 0);
        child_free(child);
    }
    wake_lock(&spawn->wake);
    spawn->is_ending = true;
    wake_signal_all(&spawn->wake);
    wake_unlock(&spawn->wake);
    if (spawn->has_thread)
        (void)pthread_join(spawn->thread, NULL); /* cannot fail: the thread is joined only here */
    map_deinit(&spawn->children);
    wake_deinit(&spawn->wake);
    free(spawn);
}
