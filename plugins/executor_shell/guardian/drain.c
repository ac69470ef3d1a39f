#include "guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "../common/capabilities.h"
#include "../common/descriptors.h"
#include "process_title.h"
#include "root/root.h"
#include "run_cgroup.h"

enum {
    SOCKET_FD = 3,
    CGROUP_FD = 4, /* its own cgroup, if it has one */
    FIRST_FREE_FD = 5,
    PIPES_MAX = 900, /* for one process: below 1024, the usual limit of open files */
    RESERVED_FDS = 16,
    EVENTS_MAX = 64,
    RETRY_MS = 1000
};

static size_t pipe_count, pipe_max;
static int pipes;    /* number of pipes in epoll */
static bool is_open; /* the socket is open: more pipes may come */
static bool has_cgroup, has_copies;

/* The stop and the next start of the daemon keep a cgroup with this mark, and empty all others. */
static void mark_cgroup(bool is_kept)
{
    if (has_cgroup) {
        (void)fchmod(CGROUP_FD, 0755 | (is_kept ? CGROUP_ENDED : 0));
    }
}

static void watch_pipes(void)
{
    pipes = epoll_create1(EPOLL_CLOEXEC);
    if (pipes < 0) {
        _exit(1);
    }
    pipe_count = 0;
}

static void take_pipes(void)
{
    int fds[DESCRIPTORS_MAX];
    size_t count;
    char byte;
    ssize_t got = descriptors_receive(SOCKET_FD, &byte, sizeof(byte), MSG_DONTWAIT, fds, &count);

    is_open = got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
    if (count > 0 && pipe_count == 0) {
        mark_cgroup(true);
    }
    for (size_t i = 0; i < count; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.fd = fds[i]};
        if (epoll_ctl(pipes, EPOLL_CTL_ADD, fds[i], &event) == 0) {
            pipe_count++;
        } else {
            (void)close(fds[i]);
        }
    }
}

static void read_pipes(void)
{
    static char thrown_away[64 * 1024];
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(pipes, events, EVENTS_MAX, 0);

    for (int i = 0; i < count; i++) {
        ssize_t got = read(events[i].data.fd, thrown_away, sizeof(thrown_away));
        if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
            (void)close(events[i].data.fd); /* every writer has closed the pipe */
            pipe_count--;
        }
    }
}

/* This process has reached PIPES_MAX: a copy keeps the present pipes, and this process continues without them. False:
 * try later. */
static bool hand_on(void)
{
    pid_t pid = fork();

    if (pid < 0) {
        return false;
    }
    if (pid == 0) {
        is_open = false; /* in this copy */
    } else {
        child_close_from(FIRST_FREE_FD, CHILD_CLOSE_NOW);
        watch_pipes();
        has_copies = true;
    }
    return true;
}

static void wait_for_pipes(bool takes_more, int wait_ms)
{
    struct pollfd polled[] = {{.fd = takes_more ? SOCKET_FD : -1, .events = POLLIN}, {.fd = pipes, .events = POLLIN}};

    (void)poll(polled, 2, wait_ms);
    if (polled[0].revents != 0) {
        take_pipes();
    }
    if (polled[1].revents != 0) {
        read_pipes();
    }
}

/* Replaces the guardian's descriptors, because the plugin waits for the end of its socket, and its directory holds a
 * lock. */
static void take_descriptors(int socket, int cgroup)
{
    int high_cgroup = cgroup >= 0 ? fcntl(cgroup, F_DUPFD_CLOEXEC, FIRST_FREE_FD) : -1;

    if (dup2(socket, SOCKET_FD) < 0) {
        _exit(1);
    }
    has_cgroup = high_cgroup >= 0 && dup2(high_cgroup, CGROUP_FD) >= 0;
    child_close_from(has_cgroup ? FIRST_FREE_FD : CGROUP_FD, CHILD_CLOSE_NOW);
}

/* Root must not read descriptors that the daemon has chosen. Only root can mark this cgroup, so the mark stays. */
static void leave_root(const struct root_rules *root)
{
    const struct jobs_user daemon = {.uid = root->daemon_uid, .gid = root->daemon_gid};

    mark_cgroup(true);
    if (jobs_user_become(&daemon) != 0) {
        _exit(1);
    }
    (void)prctl(PR_SET_DUMPABLE, 0); /* the daemon must not take over a process outside its sandbox */
}

static _Noreturn void drain_main(int socket, int cgroup, const struct root_rules *root)
{
    long limit = sysconf(_SC_OPEN_MAX);

    take_descriptors(socket, cgroup);
    if (root != NULL) {
        leave_root(root);
    }
    (void)capabilities_clear();
    process_title_set("chronos-drain");
    (void)signal(SIGCHLD, SIG_IGN); /* the kernel reaps the copies */
    pipe_max = limit > 2 * RESERVED_FDS && limit < PIPES_MAX + RESERVED_FDS ? (size_t)limit - RESERVED_FDS : PIPES_MAX;
    is_open = true;
    watch_pipes();
    while (is_open) {
        if (pipe_count < pipe_max) {
            wait_for_pipes(true, -1);
        } else if (!hand_on()) {
            wait_for_pipes(false, RETRY_MS);
        }
    }
    if (pipe_count == 0 && !has_copies) {
        mark_cgroup(false);
    }
    (void)close(SOCKET_FD); /* tells the plugin that the mark is set correctly */
    while (pipe_count > 0) {
        wait_for_pipes(false, -1);
    }
    _exit(0);
}

void drain_start(int socket, const struct root_rules *root)
{
    struct run_cgroup cgroup;
    int outside;

    (void)run_cgroup_make(&cgroup, "drain", NULL); /* on failure the process ends with the guardian */
    pid_t pid = run_cgroup_fork(&cgroup, &outside);
    if (pid == 0) {
        if (fork() != 0) { /* the guardian waits for its own children before it ends, so this forks twice */
            _exit(0);
        }
        drain_main(socket, cgroup.fd, root);
    }
    while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
    run_cgroup_close(&cgroup);
}
