#include "cgroup_home.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cgroup.h"
#include "cgroup_own.h"

enum { OPEN_TRIES = 10, CLOSE_WAIT_MS = 1000, CLOSE_PAUSE_MS = 5, LOCK_WAIT_MS = 3000, END_WAIT_MS = 30000 };

/* ---- Remains of dead instances ---- */

static void clean_run(int home, const char *name, void *arg)
{
    struct stat status;
    size_t *dying = arg;
    bool ended = fstatat(home, name, &status, 0) == 0 && (status.st_mode & CGROUP_ENDED) != 0;

    if (!ended) {
        cgroup_kill(home, name);
    }
    if (cgroup_remove(home, name) == EBUSY && !ended) {
        (*dying)++;
    }
}

/* Returns the number of cgroups with processes that were killed but have not ended yet. */
static size_t clean_home(int home)
{
    size_t dying = 0;

    cgroup_visit(home, clean_run, &dying);
    return dying;
}

struct cleaning {
    bool ignores_locks;
    size_t dying;  /* directories with processes that were killed but have not ended yet */
    size_t locked; /* directories of instances that live */
};

static void clean_if_dead(int own, const char *name, void *arg)
{
    struct cleaning *cleaning = arg;

    if (strncmp(name, CGROUP_HOME_PREFIX, strlen(CGROUP_HOME_PREFIX)) != 0) {
        return;
    }
    int home = openat(own, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (home < 0) {
        return;
    }
    if (cleaning->ignores_locks || flock(home, LOCK_EX | LOCK_NB) == 0) {
        cleaning->dying += clean_home(home) > 0;
        (void)unlinkat(own, name, AT_REMOVEDIR);
    } else {
        cleaning->locked++;
    }
    (void)close(home);
}

/* False: a directory is still locked or has dying processes after `wait_ms`. Locks count for `lock_wait_ms`. */
static bool clean_until_done(int parent, int lock_wait_ms, int wait_ms)
{
    const struct timespec pause = {.tv_nsec = CLOSE_PAUSE_MS * 1000000L};

    for (int waited_ms = 0;; waited_ms += CLOSE_PAUSE_MS) {
        struct cleaning cleaning = {.ignores_locks = waited_ms >= lock_wait_ms};
        cgroup_visit(parent, clean_if_dead, &cleaning);

        const bool is_done = cleaning.dying == 0 && cleaning.locked == 0;
        if (is_done || waited_ms >= wait_ms) {
            return is_done;
        }
        (void)nanosleep(&pause, NULL);
    }
}

bool cgroup_homes_end_runs(void)
{
    char path[PATH_MAX];
    const int own = cgroup_own_open(path, sizeof(path));
    if (own < 0) {
        return true;
    }

    /* The holders of sessions keep the lock until they have closed their sessions, but PAM may hang. A call by hand
     * must spare the guardians that live in its cgroup. */
    const bool is_stop_post = getenv("SERVICE_RESULT") != NULL;
    const bool is_done = clean_until_done(own, is_stop_post ? LOCK_WAIT_MS : INT_MAX, END_WAIT_MS);

    (void)close(own);
    return is_done;
}

bool cgroup_homes_kill_dead(void)
{
    char path[PATH_MAX];
    const int own = cgroup_own_open(path, sizeof(path));
    if (own < 0) {
        return true;
    }

    struct cleaning cleaning = {0};
    cgroup_visit(own, clean_if_dead, &cleaning);
    (void)close(own);
    return cleaning.dying == 0;
}

void cgroup_homes_await_end(int parent, int wait_ms)
{
    if (parent >= 0) {
        (void)clean_until_done(parent, INT_MAX, wait_ms);
        return;
    }

    char path[PATH_MAX];
    const int own = cgroup_own_open(path, sizeof(path));
    if (own >= 0) {
        (void)clean_until_done(own, INT_MAX, wait_ms);
        (void)close(own);
    }
}

/* ---- Opening and closing ---- */

/* 0, or an errno. EAGAIN: another starting instance took the new directory for that of a dead one. */
static int make_home(struct cgroup_home *home, const char *own)
{
    int size = snprintf(home->path, sizeof(home->path), "%s/" CGROUP_HOME_PREFIX "XXXXXX", own);

    if (size < 0 || (size_t)size >= sizeof(home->path)) {
        return ENAMETOOLONG;
    }
    if (mkdtemp(home->path) == NULL) {
        return errno;
    }
    int fd = open(home->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? EAGAIN : errno;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 || chmod(home->path, 0755) != 0) {
        (void)close(fd);
        return EAGAIN;
    }
    home->fd = fd;
    return 0;
}

/* The memory and pids controllers serve runs with limits (run_cgroup.c). The cpu controller guarantees the daemon its
 * share of the processors, however many programs the jobs start. */
static void enable_controllers(struct cgroup_home *home, int own)
{
    int failed = cgroup_write(own, ".", "cgroup.subtree_control", "+memory +pids");

    (void)cgroup_write(own, ".", "cgroup.subtree_control", "+cpu");
    if (failed != 0) {
        (void)snprintf(home->no_limits, sizeof(home->no_limits), "%s",
                       failed == ENOENT  ? "no controllers for memory and processes"
                       : failed == EBUSY ? "other programs are in the daemon's cgroup"
                                         : strerror(failed));
    }
}

void cgroup_home_open(struct cgroup_home *home, char *reason, size_t reason_size)
{
    char path[PATH_MAX - 32];

    *home = (struct cgroup_home){.fd = -1};
    cgroup_own_make_room();
    int own = cgroup_own_open(path, sizeof(path)), failed = EAGAIN;
    if (own < 0) {
        (void)snprintf(reason, reason_size, "no cgroup2 file system shows the daemon's cgroup");
        return;
    }
    cgroup_visit(own, clean_if_dead, &(struct cleaning){0});
    enable_controllers(home, own);
    (void)close(own);
    for (int i = 0; i < OPEN_TRIES && failed == EAGAIN; i++) {
        failed = make_home(home, path);
    }
    if (failed != 0) {
        (void)snprintf(reason, reason_size, "make a cgroup in %.200s: %s", path, strerror(failed));
    }
}

void cgroup_home_close(struct cgroup_home *home)
{
    struct timespec pause = {.tv_nsec = CLOSE_PAUSE_MS * 1000000L};

    if (home->fd < 0) {
        return;
    }
    for (int waited_ms = 0; clean_home(home->fd) > 0 && waited_ms < CLOSE_WAIT_MS; waited_ms += CLOSE_PAUSE_MS) {
        (void)nanosleep(&pause, NULL);
    }
    (void)rmdir(home->path); /* EBUSY: programs of ended runs; a later start removes it */
    (void)close(home->fd);
    home->fd = -1;
}
