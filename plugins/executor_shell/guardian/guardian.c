/* chronos-shell-guardian: the parent of every process that one shell executor runs.
 *
 * Why it is a separate process: if the process of the executor dies by kill -9, it cannot clean up. The cluster then
 * repeats its runs, and a remaining process would run twice at the same time. When that process has gone for any
 * reason, the guardian's socket closes, and the guardian kills all remaining process groups and cgroups. The guardian
 * itself forks, so it knows every child from the beginning. It is small and has one thread: fork is cheap, the child
 * can set working directory and umask, and PR_SET_PDEATHSIG is reliable, so that a run's first process also dies with
 * the guardian.
 *
 * The plugin starts it with all signals blocked and with their default action, in its own session, with 0-2 on
 * /dev/null. */
#include "guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <pam_session.h>

#include <chronos/child_process.h>

#include "../common/descriptors.h"
#include "../common/guardian_protocol.h"
#include "command_file.h"
#include "outputs_file.h"
#include "process_tree.h"
#include "root/root.h"
#include "root/session_holder.h"
#include "run_cgroup.h"
#include "run_child.h"
#include "run_processes.h"
#include "run_spec.h"

enum {
    REQUESTS_PER_TURN = 8,   /* reports wait for the end of a turn */
    SIGNALS_PER_TURN = 1024, /* they share one reading of /proc */
    KILL_ROUNDS = 5,         /* without a cgroup, a process can fork between the search and its SIGKILL */
    /* After SIGKILL, for the end of a run's processes and of its PAM session. The plugin and its host wait 5 s. */
    KILL_WAIT_MS = 4000,
    FAREWELL_MS = KILL_WAIT_MS + 500,
    GRACE_CHECK_MS = 20,    /* the end of a grandchild causes no event */
    SHELL_SIGNAL_BASE = 128 /* shells add the number of the signal that ended the program */
};

/* A child that was not reaped yet. Until then its pid, and so the id of its process group, cannot be reused. */
struct child {
    uint64_t token;
    pid_t pid; /* the first process of the run, or the holder of its session */
    struct session_holder holder;
    int exec_fd; /* reports whether exec has succeeded; -1: already known */
    struct run_cgroup cgroup;
    int cgroup_errno;   /* why it has no cgroup */
    unsigned limit_met; /* 0, or RUN_LIMIT_CPU: it was killed because of that limit */
    char *command_file; /* NULL: no file */
    struct outputs_file outputs;
    struct input_files inputs;
    bool refused;
    bool signalled;
    bool is_killed;                 /* the run has got SIGKILL */
    int64_t kill_wait_end_ms;       /* with is_killed */
    struct run_processes processes; /* used for those outside a cgroup */
    int kill_rounds;
};

static struct child *children;
static size_t child_count, child_capacity;
static mode_t own_umask;
static const struct run_users *users;
static bool is_ending; /* nobody reads further reports */

static int64_t now_ms(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- Messages to the plugin ---- */

static void kill_everything(void);

static struct guardian_report reports[GUARDIAN_REPORTS_MAX];
static size_t report_count;

static void send_reports(void)
{
    ssize_t sent;

    if (report_count == 0) {
        return;
    }
    do {
        sent = send(GUARDIAN_FD, reports, report_count * sizeof(reports[0]), MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    report_count = 0;
    if (sent < 0) { /* the daemon has gone */
        kill_everything();
    }
}

/* The loop sends what it has collected before it waits. */
static void report(const struct guardian_report *message)
{
    if (is_ending) {
        return;
    }
    reports[report_count++] = *message;
    if (report_count == GUARDIAN_REPORTS_MAX) {
        send_reports();
    }
}

static void report_refused(uint64_t token, int stage, int sys_errno)
{
    struct guardian_report message = {
        .token = token, .kind = GUARDIAN_REFUSED, .stage = (uint32_t)stage, .sys_errno = sys_errno};

    report(&message);
}

/* ---- Children ---- */

static bool room_for_child(void)
{
    if (child_count < child_capacity) {
        return true;
    }
    size_t capacity = child_capacity == 0 ? 64 : child_capacity * 2;
    struct child *grown = realloc(children, capacity * sizeof(*children));
    if (grown == NULL) {
        return false;
    }
    children = grown;
    child_capacity = capacity;
    return true;
}

/* `failure` NULL: the program runs. */
static void exec_ended(struct child *child, const struct run_failure *failure)
{
    if (failure != NULL) {
        child->refused = true;
        report_refused(child->token, failure->stage, failure->sys_errno);
        return;
    }
    struct guardian_report message = {
        .token = child->token, .kind = GUARDIAN_STARTED, .pid = child->pid, .cgroup_errno = child->cgroup_errno};
    report(&message);
}

static void add_child(const struct child *child)
{
    (void)setpgid(child->pid, child->pid); /* EACCES: the child has already called it, and exec */
    children[child_count++] = *child;
    process_table_expire();
}

/* 0, or an errno. */
static int fork_child(struct run_spec *spec, struct child *child, struct run_start *start)
{
    int exec_pipe[2], outside;

    if (pipe2(exec_pipe, O_CLOEXEC | O_NONBLOCK) != 0) {
        return errno;
    }
    start->exec_fd = exec_pipe[1];
    const bool has_holder = child->holder.state != NULL;
    child->pid = run_cgroup_fork(has_holder ? &child->holder.cgroup : &child->cgroup, &outside);
    if (child->pid == 0) {
        if (outside != 0 && !has_holder) {
            run_child_tell(start, GUARDIAN_STAGE_CGROUP, outside);
        }
        if (users->root != NULL) {
            root_child_main(spec, start);
        }
        run_child_main(spec, start);
    }
    int saved = errno;
    (void)close(exec_pipe[1]);
    if (has_holder) {
        session_holder_detach(&child->holder);
    }
    if (child->pid < 0) {
        (void)close(exec_pipe[0]);
        return saved;
    }
    child->exec_fd = exec_pipe[0];
    add_child(child);
    return 0;
}

struct sharing {
    struct run_spec *spec;
    struct run_start *start;
};

static void share(void *arg)
{
    const struct sharing *sharing = arg;

    run_child_main(sharing->spec, sharing->start);
}

/* The guardian waits for the exec of a child that shares its memory, so nothing before that may block. A network file
 * system can, and so can somebody who stops the child: only users who may stop the guardian too may do that. */
static bool may_share(const struct run_spec *spec)
{
    if (users->root != NULL) {
        return false;
    }

    const bool keeps_user = users->own == NULL && spec->user[0] == '\0' && spec->group[0] == '\0';
    const bool is_system_shell = strcmp(spec->argv[0], "/bin/sh") == 0 || strcmp(spec->argv[0], "/bin/bash") == 0;
    return keeps_user && is_system_shell && spec->cwd[0] == '\0';
}

/* 0, or an errno. ENOSYS: fork_child can start it. */
static int share_child(struct run_spec *spec, struct child *child, struct run_start *start)
{
    struct run_failure failure = {0};
    struct sharing sharing = {spec, start};

    if (!may_share(spec)) {
        return ENOSYS;
    }
    start->exec_fd = -1;
    start->failure = &failure;
    child->pid = run_cgroup_start(&child->cgroup, share, &sharing);
    if (child->pid < 0) {
        return errno;
    }
    child->exec_fd = -1;
    add_child(child);
    exec_ended(&children[child_count - 1], failure.stage != 0 ? &failure : NULL);
    return 0;
}

/* 0, or an errno. */
static int start_child(struct run_spec *spec, struct child *child, const int *fds, size_t fd_count)
{
    struct run_start start = {.guardian = getpid(),
                              .fds = fds,
                              .fd_count = fd_count,
                              .users = users,
                              .cgroup = &child->cgroup,
                              .holder = &child->holder,
                              .mark = child->processes.mark,
                              .death_signal = SIGKILL,
                              .umask = own_umask};

    if (!room_for_child()) {
        return ENOMEM;
    }
    if (users->root != NULL && root_opens_session(users->root, spec)) {
        const int failed = session_holder_init(&child->holder, spec->cgroup, users->root->directory);
        if (failed != 0) {
            return failed;
        }
    }

    int failed = share_child(spec, child, &start);
    return failed == ENOSYS ? fork_child(spec, child, &start) : failed;
}

/* 0, or an errno. */
static int write_command(struct run_spec *spec, struct child *child)
{
    if (spec->command[0] == '\0') {
        return 0;
    }

    int failed;
    if (users->root != NULL) { /* the child writes the text, as the user */
        failed = command_file_make_private(spec->cgroup, &child->command_file);
    } else {
        failed = command_file_make(spec->cgroup, spec->command, &child->command_file);
    }
    spec->script = child->command_file;
    spec->argv[spec->head.argument_count - 1] = child->command_file;
    return failed;
}

/* 0, or an errno. */
static int make_outputs(struct run_spec *spec, struct child *child, int copy)
{
    int failed = spec->head.environment_count > 0 ? outputs_file_make(&child->outputs, spec->cgroup, copy) : EINVAL;

    if (failed == 0) {
        spec->outputs = child->outputs.path;
        spec->envp[spec->head.environment_count - 1] = child->outputs.variable;
    }
    return failed;
}

static void end_files(struct child *child)
{
    command_file_remove(child->command_file);
    outputs_file_end(&child->outputs);
    input_files_end(&child->inputs);
}

/* 0, or an errno. */
static int read_spec(struct run_spec *spec, const char *text, size_t size, int file)
{
    if (text != NULL) {
        return run_spec_copy(spec, text, size);
    }
    if (users->root != NULL && !root_accepts_memory_file(users->root, file)) {
        return EBADF;
    }
    return run_spec_read(spec, file);
}

/* `text`: the spec; NULL: it is in the first descriptor. */
static void spawn(uint64_t token, const char *text, size_t size, const int *fds, size_t fd_count)
{
    struct run_spec spec = {0};
    struct child child = {.token = token};
    size_t file_count = text == NULL ? 1 : 0;
    int failed = EINVAL, stage = GUARDIAN_STAGE_FORK;

    if (fd_count >= file_count + 2) {
        failed = read_spec(&spec, text, size, fds[0]);
    }
    if (failed == 0 && users->root != NULL) {
        failed = root_admit(users->root, &spec, fds + file_count, fd_count - file_count, &stage);
    }
    if (failed == 0) {
        failed = write_command(&spec, &child);
        stage = failed != 0 ? GUARDIAN_STAGE_COMMAND : stage;
    }
    if (failed == 0 && spec.head.input_count > 0) {
        failed = input_files_make(&child.inputs, spec.cgroup, spec.envp, spec.head.input_count);
        stage = failed != 0 ? GUARDIAN_STAGE_OUTPUTS : stage;
        spec.inputs = child.inputs;
    }
    if (failed == 0 && spec.head.has_outputs != 0) {
        failed = fd_count > file_count + 2 ? make_outputs(&spec, &child, fds[--fd_count]) : EMFILE;
        stage = failed != 0 ? GUARDIAN_STAGE_OUTPUTS : stage;
    }
    if (failed == 0) {
        run_processes_init(&child.processes, spec.envp);
        child.cgroup_errno = run_cgroup_make(&child.cgroup, spec.cgroup, &spec.head.limits);
        spec.limits_held = run_cgroup_limit(&child.cgroup, &spec.head.limits);
        failed = start_child(&spec, &child, fds + file_count, fd_count - file_count);
        run_cgroup_close(&child.cgroup);
        if (failed != 0) {
            run_cgroup_end(&child.cgroup, true);
            session_holder_deinit(&child.holder, 0, false);
        }
    }
    run_spec_free(&spec);
    if (failed != 0) {
        end_files(&child);
        report_refused(token, stage, failed);
    }
}

static bool has_cgroup(const struct child *child)
{
    return child->cgroup.name[0] != '\0' && child->cgroup_errno == 0;
}

/* The first process of the command. Before its start and after the holder's end, the holder stands for it. */
static pid_t leader_of(const struct child *child)
{
    const pid_t command = session_holder_command(&child->holder);

    return command != 0 ? command : child->pid;
}

/* Signals all processes of the run, but not the holder of its session. */
static void signal_run(struct child *child, int number)
{
    if (child->holder.is_alive) {
        session_holder_cancel(&child->holder, child->pid, number);
    }
    const pid_t leader = leader_of(child);
    if (child->holder.is_alive && leader == child->pid) {
        return; /* PAM is still opening the session */
    }

    if (!has_cgroup(child)) {
        run_processes_signal(&child->processes, leader, number);
        return;
    }

    /* With `su` and `sudo -i`, logind moves a part of the run out of its cgroup. Only root may signal that part. */
    if (geteuid() == 0) {
        run_processes_signal_strays(&child->processes, leader, number, child->cgroup.name);
    }
    run_cgroup_signal(&child->cgroup, leader, number);
}

static void kill_run(struct child *child)
{
    if (!child->is_killed) {
        child->is_killed = true;
        child->kill_wait_end_ms = now_ms() + KILL_WAIT_MS;
    }
    signal_run(child, SIGKILL);
}

/* Kills the holders that PAM keeps too long after the SIGKILL of their runs. Returns the milliseconds until the next
 * check; -1: none is needed. */
static int kill_late_holders(void)
{
    int next = -1;

    for (size_t i = 0; i < child_count; i++) {
        const struct child *child = &children[i];
        if (!child->is_killed || !child->holder.is_alive) {
            continue;
        }

        const int64_t left = child->kill_wait_end_ms - now_ms();
        if (left <= 0) {
            run_cgroup_signal(&child->holder.cgroup, child->pid, SIGKILL);
        } else if (next < 0 || left < next) {
            next = (int)left;
        }
    }
    return next;
}

/* Whether the run may have processes that no cgroup shows. */
static bool has_loose_processes(const struct child *child)
{
    return !has_cgroup(child) || child->processes.has_strays;
}

/* Call it after SIGKILL. False: nothing is left, or only processes that the signal does not end. */
static bool kill_again(struct child *child)
{
    if (!has_loose_processes(child) || child->kill_rounds == KILL_ROUNDS) {
        return false;
    }

    child->kill_rounds++;
    run_processes_signal(&child->processes, child->pid, SIGKILL);
    return child->processes.count > 0;
}

static void report_tree(struct child *child)
{
    if (!run_processes_remain(&child->processes, leader_of(child))) {
        return;
    }

    char tree[GUARDIAN_TREE_SIZE];
    process_tree_describe(child->processes.known, child->processes.count, tree, sizeof(tree));
    for (const char *at = tree; *at != '\0';) {
        struct guardian_tree_piece piece = {.token = child->token, .kind = GUARDIAN_TREE};
        const size_t size = strnlen(at, sizeof(piece.text));
        memcpy(piece.text, at, size);
        at += size;

        struct guardian_report message;
        memcpy(&message, &piece, sizeof(message));
        report(&message);
    }
}

static void signal_child(uint64_t token, int number, bool has_hung)
{
    if (users->root != NULL && !root_accepts_signal((uint32_t)number)) {
        return;
    }
    for (size_t i = 0; i < child_count; i++) {
        struct child *child = &children[i];
        if (child->token == token && !child->refused) {
            if (has_hung && !child->signalled) {
                report_tree(child);
            }
            child->signalled = true;
            if (number == SIGKILL) {
                kill_run(child);
            } else {
                signal_run(child, number);
            }
            return;
        }
    }
}

/* Kills runs that have used up their processor time. Returns the milliseconds until the next check; -1: none is
 * needed. */
static int watch_processor_time(void)
{
    int next = -1;

    for (size_t i = 0; i < child_count; i++) {
        struct child *child = &children[i];
        int left = child->limit_met != 0 ? -1 : run_cgroup_cpu_left_ms(&child->cgroup);
        if (left == 0) {
            child->limit_met = RUN_LIMIT_CPU;
            kill_run(child);
        } else if (left > 0 && (next < 0 || left < next)) {
            next = left;
        }
    }
    return next;
}

/* Looks once a second, however often the loop turns. Returns as watch_processor_time. */
static int keep_limits(void)
{
    static int64_t looked_s;
    const int64_t now_s = now_ms() / 1000;
    const bool is_due = now_s != looked_s;
    looked_s = now_s;

    bool has_limits = false;
    for (size_t i = 0; i < child_count; i++) {
        if ((children[i].cgroup.held & (RUN_LIMIT_MEMORY | RUN_LIMIT_PROCESSES)) == 0) {
            continue;
        }
        has_limits = true;
        if (is_due) {
            run_cgroup_keep_limits(&children[i].cgroup);
        }
    }
    return has_limits ? 1000 : -1;
}

/* The exec pipe has closed (exec has succeeded) or contains an error. */
static void learn_exec(struct child *child)
{
    struct run_failure failure;
    ssize_t got = read(child->exec_fd, &failure, sizeof(failure));

    if (got == (ssize_t)sizeof(failure) && failure.stage == GUARDIAN_STAGE_CGROUP) {
        child->cgroup_errno = failure.sys_errno;
        got = read(child->exec_fd, &failure, sizeof(failure));
    }
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    (void)close(child->exec_fd);
    child->exec_fd = -1;
    exec_ended(child, got == (ssize_t)sizeof(failure) ? &failure : NULL);
}

static uint64_t cpu_us_of(const struct rusage *used)
{
    return (uint64_t)(used->ru_utime.tv_sec + used->ru_stime.tv_sec) * 1000000 +
           (uint64_t)(used->ru_utime.tv_usec + used->ru_stime.tv_usec);
}

/* `used` lacks the processes that nobody waited for, such as those of a cancelled run. */
static void tell_usage(struct child *child, const struct rusage *used, struct guardian_report *message)
{
    uint64_t waited_us = cpu_us_of(used), all_us = run_cgroup_take_cpu_us(&child->cgroup);

    message->cpu_us = all_us > waited_us ? all_us : waited_us;
    message->peak_memory_bytes = (uint64_t)used->ru_maxrss * 1024;
}

/* Reports the limit that explains a failure. `used`: processor time of the first process and of the children that it
 * waited for. */
static void tell_limit(const struct child *child, const struct rusage *used, struct guardian_report *message)
{
    bool is_killed = message->term_signal == SIGKILL || message->exit_code == SHELL_SIGNAL_BASE + SIGKILL;
    bool exhausted = false;
    uint64_t used_ms = cpu_us_of(used) / 1000;

    message->limit_met = child->limit_met != 0 ? child->limit_met : run_cgroup_limit_met(&child->cgroup, &exhausted);
    message->exhausted = exhausted && is_killed;
    bool is_told = message->term_signal == SIGXCPU || message->exit_code == SHELL_SIGNAL_BASE + SIGXCPU;
    if (message->limit_met == 0 && child->cgroup.cpu_ms != 0 &&
        (is_told || (is_killed && used_ms >= child->cgroup.cpu_ms))) {
        message->limit_met = RUN_LIMIT_CPU; /* the kernel counts each process alone, and has ended one */
    }
}

/* Returns the result of the command as a status of waitpid. `info` describes the end of the child. */
static int status_of(const struct child *child, const siginfo_t *info)
{
    if (child->holder.state == NULL) {
        return info->si_code == CLD_EXITED ? W_EXITCODE(info->si_status, 0) : W_EXITCODE(0, info->si_status);
    }

    int status = W_EXITCODE(0, SIGKILL); /* that of a command whose holder has died */
    (void)session_holder_result(&child->holder, &status);
    return status;
}

static void bury(size_t index, const siginfo_t *info)
{
    struct child child = children[index];
    struct rusage used = {0};
    const int status = status_of(&child, info);
    struct guardian_report message = {.token = child.token,
                                      .kind = GUARDIAN_EXITED,
                                      .exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1,
                                      .term_signal = WIFEXITED(status) ? 0 : WTERMSIG(status),
                                      .signalled = child.signalled};

    session_holder_deinit(&child.holder, child.pid, info->si_code == CLD_EXITED);
    /* Cancelling ends all processes of the run; the group's id stays valid because its first process is not reaped
     * yet. */
    if (child.signalled) {
        run_cgroup_signal(&child.cgroup, child.pid, SIGKILL);
    }
    (void)wait4(child.pid, NULL, 0, &used);
    tell_usage(&child, &used, &message);
    if (message.exit_code != 0 && !child.signalled) {
        tell_limit(&child, &used, &message);
    }
    run_cgroup_end(&child.cgroup, child.signalled || child.is_killed);
    end_files(&child);
    run_processes_deinit(&child.processes);
    children[index] = children[--child_count];
    if (!child.refused) {
        report(&message);
    }
}

/* The shell around a script ends at the first signal, while the script still cleans up. So the grace period lasts until
 * all processes of the run have ended, or until the plugin sends SIGKILL. */
static bool is_in_grace_period(struct child *child)
{
    if (!child->signalled || child->is_killed) {
        return false;
    }
    if (has_cgroup(child) && run_cgroup_is_populated(&child->cgroup)) {
        return true;
    }
    return has_loose_processes(child) && run_processes_remain(&child->processes, child->pid);
}

/* Whether processes of the run have not ended yet after their SIGKILL. They may still hold locks and files. One that
 * the kernel keeps longer than KILL_WAIT_MS runs no further code of its own. */
static bool is_dying(struct child *child)
{
    if (!child->is_killed) {
        return false;
    }
    if (kill_again(child)) {
        return true;
    }

    if (!has_cgroup(child) || now_ms() >= child->kill_wait_end_ms) {
        return false;
    }
    return run_cgroup_is_populated(&child->cgroup);
}

/* Kills the run, unless the holder has reported the command's end: only then are its processes background programs. */
static void note_end_of_holder(struct child *child)
{
    int status;
    const bool has_result = session_holder_result(&child->holder, &status);
    if (!has_result) {
        kill_run(child); /* it reaches the command's process group and session */
    }

    child->holder.is_alive = false;
    if (!has_result) {
        kill_run(child); /* it reaches the orphans, and a command that the holder has not reported */
    }
}

/* Call it for a child that has ended. False: it stays a zombie, because its run has other processes. */
static bool try_bury(size_t index, const siginfo_t *info)
{
    if (children[index].exec_fd >= 0) {
        learn_exec(&children[index]);
    }
    if (children[index].holder.is_alive) {
        note_end_of_holder(&children[index]);
    }
    if (is_in_grace_period(&children[index]) || is_dying(&children[index])) {
        return false;
    }

    bury(index, info);
    return true;
}

/* waitid(P_ALL) returns the same zombie each time, and so hides the children behind it. */
static void reap_one_by_one(void)
{
    for (size_t index = child_count; index-- > 0;) {
        siginfo_t info = {0};
        (void)waitid(P_PID, (id_t)children[index].pid, &info, WEXITED | WNOHANG | WNOWAIT);
        if (info.si_pid != 0) {
            (void)try_bury(index, &info);
        }
    }
}

/* Returns the milliseconds until the next call; -1: SIGCHLD announces all further work. */
static int reap(void)
{
    for (;;) {
        siginfo_t info = {0};
        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) {
            return -1;
        }
        size_t index = 0;
        while (index < child_count && children[index].pid != info.si_pid) {
            index++;
        }
        if (index == child_count) { /* an unknown child is impossible, but must not cause an endless loop */
            (void)waitpid(info.si_pid, NULL, 0);
            continue;
        }
        if (!try_bury(index, &info)) {
            reap_one_by_one();
            return GRACE_CHECK_MS;
        }
    }
}

/* The daemon has gone or stops the guardian: none of its runs may continue. The guardian exits only after them, because
 * the node and the agent take its end for theirs. */
static void kill_everything(void)
{
    const struct timespec pause = {.tv_nsec = GRACE_CHECK_MS * 1000000L};
    sigset_t child_signal;
    (void)sigemptyset(&child_signal);
    (void)sigaddset(&child_signal, SIGCHLD);

    is_ending = true;
    process_table_expire();
    for (size_t i = 0; i < child_count; i++) {
        kill_run(&children[i]);
    }
    run_cgroups_release();

    for (const int64_t end_ms = now_ms() + FAREWELL_MS; child_count > 0 && now_ms() < end_ms;) {
        (void)sigtimedwait(&child_signal, NULL, &pause);
        process_table_expire();
        (void)kill_late_holders();
        (void)reap();
    }

    for (size_t i = 0; i < child_count; i++) {
        end_files(&children[i]);
    }
    command_files_end();
    run_cgroups_unlock();
    _exit(0);
}

/* ---- The loop ---- */

/* The socket delivers its waiting requests before its end. */
static bool has_plugin_gone(void)
{
    struct pollfd link = {.fd = GUARDIAN_FD, .events = POLLRDHUP};

    return poll(&link, 1, 0) > 0;
}

/* A POSIX lock, because children do not inherit it. True: the descriptor must stay open. */
static bool hold_file(int fd)
{
    static bool has_file;
    if (has_file) {
        return false;
    }
    if (users->root != NULL && !root_admit_guard_file(users->root, fd)) {
        return false;
    }

    has_file = fcntl(fd, F_SETLK, &(struct flock){.l_type = F_RDLCK}) == 0;
    return has_file;
}

/* Handles one request; false if there is none at present. */
static bool receive(bool *ret_is_signal)
{
    static char message[sizeof(struct guardian_request) + GUARDIAN_SPEC_SHORT];
    struct guardian_request request = {0};
    int fds[DESCRIPTORS_MAX];
    size_t fd_count;
    ssize_t got = descriptors_receive(GUARDIAN_FD, message, sizeof(message), MSG_DONTWAIT, fds, &fd_count);

    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    if (got <= 0) {
        kill_everything();
    }
    if ((size_t)got >= sizeof(request)) {
        memcpy(&request, message, sizeof(request));
    }
    *ret_is_signal = request.kind == GUARDIAN_SIGNAL || request.kind == GUARDIAN_SIGNAL_HUNG;
    const bool is_start = request.kind == GUARDIAN_SPAWN || request.kind == GUARDIAN_SPAWN_LONG;
    if (is_start && has_plugin_gone()) {
        /* The run counts as lost, and the cluster may be repeating it already. */
    } else if (request.kind == GUARDIAN_SPAWN) {
        spawn(request.token, message + sizeof(request), (size_t)got - sizeof(request), fds, fd_count);
    } else if (request.kind == GUARDIAN_SPAWN_LONG) {
        spawn(request.token, NULL, 0, fds, fd_count);
    } else if (*ret_is_signal) {
        signal_child(request.token, (int)request.signal, request.kind == GUARDIAN_SIGNAL_HUNG);
    } else if (request.kind == GUARDIAN_DRAIN && fd_count == 1) {
        drain_start(fds[0], users->root);
    } else if (request.kind == GUARDIAN_HOLD && fd_count == 1) {
        fd_count -= hold_file(fds[0]);
    }
    for (size_t i = 0; i < fd_count; i++) {
        (void)close(fds[i]);
    }
    return true;
}

static void receive_some(void)
{
    int requests = 0, signals = 0;

    process_table_expire();
    while (requests < REQUESTS_PER_TURN && signals < SIGNALS_PER_TURN) {
        bool is_signal = false;
        if (!receive(&is_signal)) {
            return;
        }
        signals += is_signal;
        requests += !is_signal;
    }
}

static void drain_signals(int signal_fd)
{
    struct signalfd_siginfo info;

    while (read(signal_fd, &info, sizeof(info)) > 0) {
    }
}

static size_t watch_execs(struct pollfd *polled)
{
    size_t count = 0;

    for (size_t i = 0; i < child_count; i++) {
        if (children[i].exec_fd >= 0) {
            polled[count++] = (struct pollfd){.fd = children[i].exec_fd, .events = POLLIN};
        }
    }
    return count;
}

static void learn_execs(void)
{
    for (size_t i = 0; i < child_count; i++) {
        if (children[i].exec_fd >= 0) {
            learn_exec(&children[i]);
        }
    }
}

/* The shorter of two waits, where -1 means no limit. */
static int earlier(int a, int b)
{
    return a < 0 || (b >= 0 && b < a) ? b : a;
}

static _Noreturn void loop(int signal_fd)
{
    struct pollfd *polled = NULL;
    size_t polled_capacity = 0;
    int reap_ms = -1;

    for (;;) {
        if (polled == NULL || polled_capacity < child_capacity) {
            struct pollfd *grown = realloc(polled, (child_capacity + 2) * sizeof(*polled));
            if (grown == NULL) {
                kill_everything(); /* without events it could not notice the daemon's end */
            }
            polled = grown;
            polled_capacity = child_capacity;
        }
        polled[0] = (struct pollfd){.fd = GUARDIAN_FD, .events = POLLIN};
        polled[1] = (struct pollfd){.fd = signal_fd, .events = POLLIN};
        size_t watched = watch_execs(polled + 2);
        send_reports();
        const int limits_ms = earlier(watch_processor_time(), keep_limits());
        const int ends_ms = earlier(reap_ms, kill_late_holders());
        const int wait_ms = earlier(ends_ms, earlier(run_cgroups_wait_ms(), limits_ms));
        if (poll(polled, watched + 2, wait_ms) < 0 && errno != EINTR) {
            kill_everything();
        }
        learn_execs();
        drain_signals(signal_fd);
        process_table_expire();
        reap_ms = reap();
        run_cgroups_tidy();
        receive_some();
    }
}

void guardian_run(const struct run_users *given)
{
    sigset_t child_signal;

    users = given;
    child_close_from(GUARDIAN_CGROUPS_FD + 1, CHILD_CLOSE_NOW); /* descriptors that the host left open by mistake */
    (void)fcntl(GUARDIAN_FD, F_SETFD, FD_CLOEXEC);
    (void)fcntl(GUARDIAN_CGROUPS_FD, F_SETFD, FD_CLOEXEC);
    (void)prctl(PR_SET_DUMPABLE, 0); /* specs contain secrets of all jobs */
    if (chdir("/") != 0) {           /* blocks no unmount, and is the working directory of jobs without `cwd` */
        _exit(1);
    }
    (void)sigemptyset(&child_signal);
    (void)sigaddset(&child_signal, SIGCHLD);
    int signal_fd = signalfd(-1, &child_signal, SFD_CLOEXEC | SFD_NONBLOCK);
    if (signal_fd < 0) {
        _exit(1);
    }
    own_umask = umask(022); /* the files that show which processes belong to a run are readable for everybody */
    if (users->root != NULL) {
        pam_session_preload(ROOT_PAM_SERVICE);
    }
    struct guardian_report ready = {.token = GUARDIAN_PROTOCOL,
                                    .kind = GUARDIAN_READY,
                                    .pid = getpid(),
                                    .cgroup_errno = run_cgroups_init(GUARDIAN_CGROUPS_FD)};
    report(&ready);
    loop(signal_fd);
}
