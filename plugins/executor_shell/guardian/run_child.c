#include "run_child.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../common/capabilities.h"
#include "command_file.h"
#include "outputs_file.h"

enum { PATH_SIZE = 4096, SIGNALS_MAX = 64 };

void run_child_tell(const struct run_start *start, int stage, int sys_errno)
{
    struct run_failure failure = {.stage = stage, .sys_errno = sys_errno};

    if (start->exec_fd < 0) {
        *start->failure = failure;
        return;
    }
    ssize_t written = write(start->exec_fd, &failure, sizeof(failure));

    (void)written; /* if this fails, the guardian reports the exit code */
}

_Noreturn void run_child_fail(const struct run_start *start, int stage, int sys_errno)
{
    run_child_tell(start, stage, sys_errno);
    _exit(127);
}

static const char *path_of(char *const *envp)
{
    for (; *envp != NULL; envp++) {
        if (strncmp(*envp, "PATH=", 5) == 0) {
            return *envp + 5;
        }
    }
    return "/usr/bin:/bin";
}

/* As execvpe, but with the job's own PATH, and without starting a shell for a file that the kernel cannot execute. */
static int exec_program(const struct run_spec *spec)
{
    const char *name = spec->argv[0];
    char path[PATH_SIZE];
    int result = ENOENT;

    if (strchr(name, '/') != NULL) {
        execve(name, spec->argv, spec->envp);
        return errno;
    }
    for (const char *at = path_of(spec->envp); at != NULL && name[0] != '\0';) {
        size_t size = strcspn(at, ":");
        if (size > 0 && size + strlen(name) + 2 <= sizeof(path)) { /* an empty entry means "." and is skipped */
            memcpy(path, at, size);
            path[size] = '/';
            memcpy(path + size + 1, name, strlen(name) + 1);
            execve(path, spec->argv, spec->envp);
            if (errno != ENOENT && errno != ENOTDIR) {
                result = errno;
                if (errno != EACCES) {
                    return result;
                }
            }
        }
        at = at[size] == ':' ? at + size + 1 : NULL;
    }
    return result;
}

/* The user of the run; NULL: that of this process. */
static const struct jobs_user *child_find_user(struct run_spec *spec, const struct run_start *start)
{
    static struct jobs_user user;
    int stage;

    if (spec->user[0] == '\0' && spec->group[0] == '\0') {
        return start->users->own;
    }
    int failed = run_user_find(start->users, spec->user, spec->group, &user, &stage);
    if (failed != 0) {
        run_child_fail(start, stage, failed);
    }
    spec->envp = run_user_environment(&user, spec->envp);
    if (spec->envp == NULL) {
        run_child_fail(start, GUARDIAN_STAGE_FORK, ENOMEM);
    }
    return &user;
}

void run_child_become_user(const struct run_start *start, const struct jobs_user *user)
{
    int failed;

    if (user == NULL) {
        failed = geteuid() == 0 ? capabilities_clear_inherited() : capabilities_clear();
    } else {
        /* A job may open /dev/stdout by name. That is a pipe of the daemon's user, so its mode must let others write.
         * Only users who may inspect the process can reach it through /proc. */
        (void)fchmod(start->fds[0], 0666);
        (void)fchmod(start->fds[1], 0666);
        failed = jobs_user_become(user);
    }
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_USER, failed);
    }
}

void run_child_set_limits(const struct run_spec *spec, const struct run_start *start)
{
    const struct guardian_spec *head = &spec->head;
    struct rlimit files;

    if (head->open_files != 0 && getrlimit(RLIMIT_NOFILE, &files) == 0 && head->open_files <= files.rlim_max) {
        files.rlim_cur = head->open_files;
        (void)setrlimit(RLIMIT_NOFILE, &files); /* a soft limit below the hard one cannot fail */
    }
    int failed = run_limits_apply(&head->limits, spec->limits_held);
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_LIMITS, failed);
    }
    if (head->nice != GUARDIAN_NICE_KEEP && setpriority(PRIO_PROCESS, 0, head->nice) != 0) {
        run_child_fail(start, GUARDIAN_STAGE_NICE, errno);
    }
}

static void child_set_signals(const struct guardian_spec *head)
{
    sigset_t blocked;

    (void)sigemptyset(&blocked);
    for (int number = 1; number <= SIGNALS_MAX; number++) {
        uint64_t bit = UINT64_C(1) << (number - 1);
        if ((head->ignored_signals & bit) != 0) {
            (void)signal(number, SIG_IGN);
        }
        if ((head->blocked_signals & bit) != 0) {
            (void)sigaddset(&blocked, number);
        }
    }
    (void)sigprocmask(SIG_SETMASK, &blocked, NULL);
}

static void child_enter_folder(const struct run_spec *spec, const struct jobs_user *user, const struct run_start *start)
{
    const char *folder = spec->cwd[0] != '\0' ? spec->cwd : user != NULL ? jobs_user_start(user) : "/";

    if (chdir(folder) != 0) {
        run_child_fail(start, GUARDIAN_STAGE_CHDIR, errno);
    }
}

_Noreturn void run_child_main(struct run_spec *spec, const struct run_start *start)
{
    (void)setpgid(0, 0); /* parent and child both call it, because either may run first */
    const struct jobs_user *user = child_find_user(spec, start);
    run_child_set_limits(spec, start); /* while this process still has the rights that the user lacks */
    int failed = spec->outputs != NULL && user != NULL ? outputs_file_grant(spec->outputs, user->uid) : 0;
    if (failed == 0 && user != NULL) {
        failed = input_files_grant(&spec->inputs, user->uid);
    }
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_OUTPUTS, failed);
    }
    failed =
        spec->script != NULL && user != NULL ? command_file_grant_script(spec->script, spec->command, user->uid) : 0;
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_COMMAND, failed);
    }
    run_child_become_user(start, user);
    run_child_exec(spec, user, start);
}

_Noreturn void run_child_exec(const struct run_spec *spec, const struct jobs_user *user, const struct run_start *start)
{
    const int *fds = start->fds;

    (void)prctl(PR_SET_PDEATHSIG, start->death_signal); /* after the change of the user, which resets it */
    if (getppid() != start->guardian) {                 /* the guardian died before the line above */
        _exit(127);
    }
    if (dup2(fds[0], STDOUT_FILENO) < 0 || dup2(fds[1], STDERR_FILENO) < 0 ||
        (start->fd_count > 2 && dup2(fds[2], STDIN_FILENO) < 0)) {
        run_child_fail(start, GUARDIAN_STAGE_FORK, errno);
    }
    child_enter_folder(spec, user, start);
    (void)umask(spec->head.umask >= 0 ? (mode_t)spec->head.umask : start->umask);
    child_set_signals(&spec->head);
    run_child_fail(start, GUARDIAN_STAGE_EXEC, exec_program(spec));
}
