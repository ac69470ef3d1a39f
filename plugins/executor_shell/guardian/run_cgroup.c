#include "run_cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "../common/shared_child.h"
#include "cgroup_spares.h"

enum { TIDY_MS = 1000, TIDY_MAX = 64, CPU_LOOK_MS_MIN = 20, CPU_LOOK_MS_MAX = 60000 };

static int folder = -1;
static bool uses_controllers; /* they count all that ever ran in a cgroup, so no run gets a spare one */

/* Cgroups of ended runs that still contain processes. */
static char (*left)[CGROUP_NAME_SIZE];
static size_t left_count, left_capacity;
static int64_t tidy_at_ms; /* 0: there is nothing to tidy */

static int64_t now_ms(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- Making ---- */

/* The plugin may have started this process there. */
static bool is_in_own_cgroup(void)
{
    char pids[24];

    return cgroup_read(folder, CGROUP_OF_GUARDIAN, "cgroup.procs", pids, sizeof(pids)) > 0 &&
           strtol(pids, NULL, 10) == getpid();
}

int run_cgroups_init(int fd)
{
    struct run_cgroup own;

    if (!cgroup_is_folder(fd)) {
        return EBADF;
    }
    folder = fd;
    if (is_in_own_cgroup()) {
        return 0;
    }
    int failed = run_cgroup_make(&own, CGROUP_OF_GUARDIAN, NULL);
    if (failed == 0) {
        failed = child_enter_cgroup(own.fd);
        run_cgroup_close(&own);
    }
    if (failed != 0) {
        folder = -1;
    }
    return failed;
}

/* 0, or an errno. */
static int make_folder(char name[CGROUP_NAME_SIZE], const char *wanted)
{
    static unsigned serial;
    int size = snprintf(name, CGROUP_NAME_SIZE, "%s", wanted);

    if (size <= 0 || strchr(wanted, '/') != NULL) {
        return EINVAL;
    }
    int failed = mkdirat(folder, name, 0755) == 0 ? 0 : errno;
    if (failed == EEXIST) { /* processes of an earlier attempt with this number */
        (void)snprintf(name, CGROUP_NAME_SIZE, "%.100s.%u", wanted, ++serial);
        failed = mkdirat(folder, name, 0755) == 0 ? 0 : errno;
    }
    return failed;
}

static bool may_be_spare(const struct run_limits *limits)
{
    bool is_free = limits != NULL && limits->memory_bytes == 0 && limits->processes == 0 && limits->cpu_ms == 0;

    return is_free && !uses_controllers && cgroup_spares_count_start(now_ms());
}

int run_cgroup_make(struct run_cgroup *cgroup, const char *name, const struct run_limits *limits)
{
    *cgroup = (struct run_cgroup){.fd = -1};
    if (folder < 0) {
        return 0;
    }
    int failed = 0;
    if (!may_be_spare(limits)) {
        failed = make_folder(cgroup->name, name);
    } else if (!cgroup_spare_take(cgroup->name, &cgroup->counted_cpu_us)) {
        failed = mkdirat(folder, cgroup->name, 0755) == 0 ? 0 : errno;
    }
    if (failed == 0) {
        failed = run_cgroup_reopen(cgroup);
    }
    if (failed != 0) {
        cgroup->name[0] = '\0';
    }
    return failed;
}

int run_cgroup_reopen(struct run_cgroup *cgroup)
{
    if (cgroup->name[0] == '\0') {
        return 0;
    }

    cgroup->fd = openat(folder, cgroup->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return cgroup->fd < 0 ? errno : 0;
}

void run_cgroup_close(struct run_cgroup *cgroup)
{
    if (cgroup->fd >= 0) {
        (void)close(cgroup->fd);
        cgroup->fd = -1;
    }
}

/* ---- Starting ---- */

pid_t run_cgroup_fork(const struct run_cgroup *cgroup, int *ret_failed)
{
    return child_fork_into(cgroup->fd, ret_failed);
}

pid_t run_cgroup_start(const struct run_cgroup *cgroup, void (*child)(void *arg), void *arg)
{
    static bool refused;

    if (!refused) {
        pid_t pid = shared_child_start(cgroup->fd, child, arg);
        if (pid >= 0 || errno == EAGAIN || errno == ENOMEM) {
            return pid;
        }
        refused = true; /* the kernel or a seccomp filter does not allow it, see fork_into */
    }
    errno = ENOSYS;
    return -1;
}

/* ---- Limits ---- */

/* Called only for runs with a limit, because cgroups that count memory cost more: the kernel keeps them until the
 * last file that the run has written leaves the page cache. */
static bool use_controllers(void)
{
    uses_controllers = true;
    return cgroup_write(folder, ".", "cgroup.subtree_control", "+memory +pids") == 0;
}

static bool write_number(const struct run_cgroup *cgroup, const char *file, uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
    return cgroup_write(folder, cgroup->name, file, text) == 0;
}

/* Kills all processes of the run together. Otherwise `pg_dump | gzip > file` could succeed with half of the data. */
static bool limit_memory(const struct run_cgroup *cgroup, uint64_t bytes)
{
    (void)write_number(cgroup, "memory.swap.max", 0); /* the file is missing without swap accounting */
    return write_number(cgroup, "memory.oom.group", 1) && write_number(cgroup, "memory.max", bytes);
}

unsigned run_cgroup_limit(struct run_cgroup *cgroup, const struct run_limits *limits)
{
    cgroup->memory_bytes = limits->memory_bytes;
    cgroup->processes = limits->processes;
    cgroup->cpu_ms = limits->cpu_ms;
    if (cgroup->name[0] == '\0') {
        return 0;
    }
    if (limits->memory_bytes != 0 && use_controllers() && limit_memory(cgroup, limits->memory_bytes)) {
        cgroup->held |= RUN_LIMIT_MEMORY;
    }
    if (limits->processes != 0 && use_controllers() && write_number(cgroup, "pids.max", limits->processes)) {
        cgroup->held |= RUN_LIMIT_PROCESSES;
    }
    /* The file exists without a controller too. */
    if (limits->cpu_ms != 0 && faccessat(cgroup->fd, "cpu.stat", R_OK, 0) == 0) {
        cgroup->held |= RUN_LIMIT_CPU;
    }
    return cgroup->held;
}

static bool is_unlimited(const struct run_cgroup *cgroup, const char *file)
{
    char text[8];

    return cgroup_read(folder, cgroup->name, file, text, sizeof(text)) == 0 || strcmp(text, "max\n") == 0;
}

void run_cgroup_keep_limits(const struct run_cgroup *cgroup)
{
    const bool limits_memory = (cgroup->held & RUN_LIMIT_MEMORY) != 0;
    const bool limits_processes = (cgroup->held & RUN_LIMIT_PROCESSES) != 0;
    if (!is_unlimited(cgroup, limits_memory ? "memory.max" : "pids.max") || !use_controllers()) {
        return;
    }

    if (limits_memory) {
        (void)limit_memory(cgroup, cgroup->memory_bytes); /* the next call tries again */
    }
    if (limits_processes) {
        (void)write_number(cgroup, "pids.max", cgroup->processes);
    }
}

int run_cgroup_cpu_left_ms(struct run_cgroup *cgroup)
{
    int64_t now = now_ms();

    if ((cgroup->held & RUN_LIMIT_CPU) == 0) {
        return -1;
    }
    if (now >= cgroup->cpu_look_ms) {
        uint64_t used_ms = cgroup_count(folder, cgroup->name, "cpu.stat", "usage_usec") / 1000;
        if (used_ms >= cgroup->cpu_ms) {
            return 0;
        }
        int64_t soonest = (int64_t)(cgroup->cpu_ms - used_ms) / sysconf(_SC_NPROCESSORS_ONLN);
        cgroup->cpu_look_ms = now + (soonest < CPU_LOOK_MS_MIN ? CPU_LOOK_MS_MIN : soonest);
    }
    int64_t wait = cgroup->cpu_look_ms - now;
    return wait < CPU_LOOK_MS_MAX ? (int)wait : CPU_LOOK_MS_MAX;
}

uint64_t run_cgroup_take_cpu_us(struct run_cgroup *cgroup)
{
    if (cgroup->name[0] == '\0') {
        return 0;
    }

    const uint64_t before_us = cgroup->counted_cpu_us;
    const uint64_t now_us = cgroup_count(folder, cgroup->name, "cpu.stat", "usage_usec");
    if (now_us < before_us) { /* it cannot be read */
        return 0;
    }
    cgroup->counted_cpu_us = now_us;
    return now_us - before_us;
}

/* True if the count of killed processes outside of runs with their own count has grown since the last call. */
static bool others_were_killed(void)
{
    static uint64_t known;
    uint64_t count = cgroup_count(folder, ".", "memory.events.local", "oom_kill");
    bool grew = count > known;

    known = count;
    return grew;
}

unsigned run_cgroup_limit_met(const struct run_cgroup *cgroup, bool *ret_exhausted)
{
    *ret_exhausted = false;
    if (cgroup->name[0] == '\0') {
        return 0;
    }
    bool killed = cgroup_count(folder, cgroup->name, "memory.events", "oom_kill") > 0;
    if (killed && cgroup_count(folder, cgroup->name, "memory.events", "oom") > 0) {
        return RUN_LIMIT_MEMORY;
    }
    *ret_exhausted = others_were_killed() || killed;
    return (cgroup->held & RUN_LIMIT_PROCESSES) != 0 && cgroup_count(folder, cgroup->name, "pids.events", "max") > 0
               ? RUN_LIMIT_PROCESSES
               : 0;
}

static void note_if_alive(int parent, const char *name, void *arg)
{
    bool *has_other = arg;
    if (strncmp(name, CGROUP_HOME_PREFIX, strlen(CGROUP_HOME_PREFIX)) != 0) {
        return;
    }

    const int home = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (home >= 0) {
        *has_other |= flock(home, LOCK_SH | LOCK_NB) != 0;
        (void)close(home);
    }
}

/* Makes its own lock a shared one first, so that the last of two guardians that end together finds no other. That lock
 * still keeps a starting instance from killing the sessions that are being closed. */
static bool is_last_guardian(void)
{
    bool has_other = false;
    (void)flock(folder, LOCK_SH);

    const int parent = openat(folder, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent >= 0) {
        cgroup_visit(parent, note_if_alive, &has_other);
        (void)close(parent);
    }
    return !has_other;
}

void run_cgroups_release(void)
{
    if (folder < 0) {
        return;
    }

    (void)cgroup_write(folder, ".", "cgroup.subtree_control", "-memory -pids");
    if (is_last_guardian()) {
        (void)cgroup_write(folder, "..", "cgroup.subtree_control", "-memory -pids");
        (void)cgroup_write(folder, "..", "cgroup.subtree_control", "-cpu");
    }
}

void run_cgroups_unlock(void)
{
    if (folder >= 0) {
        (void)flock(folder, LOCK_UN);
    }
}

/* ---- Ending ---- */

void run_cgroup_signal(const struct run_cgroup *cgroup, pid_t leader, int number)
{
    (void)kill(-leader, number);  /* cannot fail with ESRCH, because the first process is not reaped yet */
    (void)kill(-leader, SIGCONT); /* a stopped process handles only SIGKILL */
    if (cgroup->name[0] == '\0') {
        return;
    }
    if (number == SIGKILL) {
        cgroup_kill(folder, cgroup->name);
    } else {
        cgroup_signal(folder, cgroup->name, number, leader);
    }
}

bool run_cgroup_is_populated(const struct run_cgroup *cgroup)
{
    return cgroup_is_populated(folder, cgroup->name);
}

static void tidy_soon(void)
{
    if (tidy_at_ms == 0) {
        tidy_at_ms = now_ms() + TIDY_MS;
    }
}

static void keep_for_later(const char *name)
{
    if (left_count == left_capacity) {
        size_t capacity = left_capacity == 0 ? 64 : left_capacity * 2;
        char(*grown)[CGROUP_NAME_SIZE] = realloc(left, capacity * sizeof(*left));
        if (grown == NULL) {
            return; /* the next start of the daemon removes the cgroup */
        }
        left = grown;
        left_capacity = capacity;
    }
    tidy_soon();
    memcpy(left[left_count++], name, CGROUP_NAME_SIZE);
}

void run_cgroup_end(const struct run_cgroup *cgroup, bool killed)
{
    if (cgroup->name[0] == '\0') {
        return;
    }
    if (!killed && !uses_controllers && cgroup_spare_give(folder, cgroup->name, cgroup->counted_cpu_us)) {
        tidy_soon();
        return;
    }
    if (cgroup_remove(folder, cgroup->name) != EBUSY) {
        return;
    }
    if (!killed && fchmodat(folder, cgroup->name, 0755 | CGROUP_ENDED, 0) != 0) {
        return; /* somebody else has removed it */
    }
    keep_for_later(cgroup->name);
}

int run_cgroups_wait_ms(void)
{
    if (tidy_at_ms == 0) {
        return -1;
    }
    int64_t wait = tidy_at_ms - now_ms();
    return wait < 0 ? 0 : (int)wait;
}

/* Checks a few cgroups at each call, so that thousands of background programs cost no more than a few. */
void run_cgroups_tidy(void)
{
    static size_t next;

    if (run_cgroups_wait_ms() != 0) {
        return;
    }
    for (size_t i = left_count < TIDY_MAX ? left_count : TIDY_MAX; i > 0; i--) {
        next = next < left_count ? next : 0;
        if (cgroup_remove(folder, left[next]) == EBUSY) {
            next++;
        } else {
            memcpy(left[next], left[--left_count], CGROUP_NAME_SIZE);
        }
    }
    cgroup_spares_tidy(folder, now_ms());
    tidy_at_ms = left_count > 0 || cgroup_spares_exist() ? now_ms() + TIDY_MS : 0;
}
