#include "lib/base/process/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define PREFIX "chronos-plugin-"
#define LEAF                                                                                                           \
    "chronos-daemon" /* the group of a process beside its groups with limits; plugins/executor_shell makes it, too */

enum { PATH_SIZE = 4096, NUMBER_SIZE = 24, REMOVE_TRIES = 200, REMOVE_PAUSE_NS = 5000000 };

/* --- the directory of this process's cgroup --- */

/* The line "0::/path" of /proc/self/cgroup. New groups lie beside LEAF. */
static bool read_own_name(char out[PATH_SIZE])
{
    static const char leaf[] = "/" LEAF;
    char line[PATH_SIZE];
    bool found = false;
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file != NULL && !found && fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        found = strncmp(line, "0::/", 4) == 0;
        if (found)
            (void)snprintf(out, PATH_SIZE, "%s", line + 3);
    }
    if (file != NULL)
        (void)fclose(file);
    size_t size = found ? strlen(out) : 0;
    if (size >= strlen(leaf) && strcmp(out + size - strlen(leaf), leaf) == 0)
        out[size - strlen(leaf)] = '\0';
    return found;
}

static int open_folder(const char *path)
{
    struct statfs facts;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || (fstatfs(fd, &facts) == 0 && facts.f_type == CGROUP2_SUPER_MAGIC))
        return fd;
    (void)close(fd); /* another file system is mounted over it */
    return -1;
}

/* A line of mountinfo: id, parent, device, root, mount point, ... */
static int open_below_mount(const char *line, const char *name)
{
    char root[PATH_SIZE], mount[PATH_SIZE], path[2 * PATH_SIZE];
    if (strstr(line, " - cgroup2 ") == NULL || sscanf(line, "%*s %*s %*s %4095s %4095s", root, mount) != 2)
        return -1;
    size_t shown = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(name, root, shown) != 0 || (name[shown] != '/' && name[shown] != '\0'))
        return -1;
    (void)snprintf(path, sizeof path, "%s%s", mount, name + shown);
    return open_folder(path);
}

static int open_own(void)
{
    char name[PATH_SIZE], line[3 * PATH_SIZE];
    int fd = -1;
    FILE *mounts = read_own_name(name) ? fopen("/proc/self/mountinfo", "re") : NULL;
    while (mounts != NULL && fd < 0 && fgets(line, sizeof line, mounts) != NULL)
        fd = open_below_mount(line, name);
    if (mounts != NULL)
        (void)fclose(mounts);
    return fd;
}

/* --- ending a group --- */

static int open_file(int folder, const char *file, int flags)
{
    return openat(folder, file, flags | O_CLOEXEC);
}

static bool write_number(int folder, const char *file, long number)
{
    char text[NUMBER_SIZE];
    int fd = open_file(folder, file, O_WRONLY), size = snprintf(text, sizeof text, "%ld", number);
    bool written = fd >= 0 && write(fd, text, (size_t)size) == size;
    if (fd >= 0)
        (void)close(fd);
    return written;
}

/* For Linux before 5.14, which has no cgroup.kill. */
static void kill_each(int folder)
{
    int pid, fd = open_file(folder, "cgroup.procs", O_RDONLY);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    while (file != NULL && fscanf(file, "%d", &pid) == 1)
        if (pid > 0) /* 0: a process of another PID namespace */
            (void)kill(pid, SIGKILL);
    if (file != NULL)
        (void)fclose(file);
}

static void kill_group(int folder)
{
    if (!write_number(folder, "cgroup.kill", 1))
        kill_each(folder);
}

typedef void visitor(int parent, const char *name);

/* Calls `visit` for each group directly below `parent`; it may remove that group. */
static void visit_below(int parent, visitor *visit)
{
    int fd = openat(parent, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *folder = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *entry;
    while (folder != NULL && (entry = readdir(folder)) != NULL)
        if (entry->d_type == DT_DIR && entry->d_name[0] != '.')
            visit(fd, entry->d_name);
    if (folder != NULL)
        (void)closedir(folder);
}

/* The kernel limits the depth of groups to what a system can have of them; programs make only a few levels. */
static void end_inner(int parent, const char *name)
{
    int folder = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0)
        return;
    kill_group(folder);
    visit_below(folder, end_inner);
    (void)close(folder);
    (void)unlinkat(parent, name, AT_REMOVEDIR); /* EBUSY: its processes end a moment later */
}

/* Killed processes leave the group a moment later. */
static void end_group(int parent, const char *name, int folder)
{
    const struct timespec pause = {.tv_nsec = REMOVE_PAUSE_NS};
    for (int i = 0; i < REMOVE_TRIES && unlinkat(parent, name, AT_REMOVEDIR) != 0 && errno == EBUSY; i++) {
        kill_group(folder);
        visit_below(folder, end_inner);
        if (unlinkat(parent, name, AT_REMOVEDIR) == 0)
            return;
        (void)nanosleep(&pause, NULL);
    }
}

static void end_if_abandoned(int parent, const char *name)
{
    int folder =
        strncmp(name, PREFIX, strlen(PREFIX)) == 0 ? openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (folder < 0)
        return;
    if (flock(folder, LOCK_EX | LOCK_NB) == 0)
        end_inner(parent, name); /* without a wait: a later start removes what is left */
    (void)close(folder);
}

/* --- making one --- */

/* Other threads must not mistake a new group for a leftover of a killed process. */
static pthread_mutex_t making = PTHREAD_MUTEX_INITIALIZER;

static bool make_folder(struct process_cgroup *group)
{
    if (mkdirat(group->parent, group->name, 0755) != 0)
        return false;
    group->folder = openat(group->parent, group->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (group->folder >= 0 && flock(group->folder, LOCK_EX | LOCK_NB) == 0)
        return true;
    (void)unlinkat(group->parent, group->name, AT_REMOVEDIR); /* an empty one stays until the next start */
    return false;
}

static void close_group(struct process_cgroup *group)
{
    if (group->folder >= 0)
        (void)close(group->folder);
    if (group->parent >= 0)
        (void)close(group->parent);
    group->parent = group->folder = -1;
}

bool process_cgroup_make(struct process_cgroup *ret)
{
    static unsigned serial;
    *ret = (struct process_cgroup){.parent = open_own(), .folder = -1};
    if (ret->parent < 0)
        return false;
    (void)pthread_mutex_lock(&making);
    (void)snprintf(ret->name, sizeof ret->name, PREFIX "%d-%u", (int)getpid(), ++serial);
    bool is_made = make_folder(ret);
    (void)pthread_mutex_unlock(&making);
    if (!is_made)
        close_group(ret);
    return is_made;
}

bool process_cgroup_new(struct process_cgroup *ret, pid_t pid)
{
    int own = open_own();
    if (own >= 0) {
        (void)pthread_mutex_lock(&making);
        visit_below(own, end_if_abandoned);
        (void)pthread_mutex_unlock(&making);
        (void)close(own);
    }
    if (!process_cgroup_make(ret))
        return false;
    if (process_cgroup_write(ret, "cgroup.procs", (uint64_t)pid))
        return true;
    process_cgroup_end(ret);
    return false;
}

/* --- limits --- */

static bool has_file(int folder, const char *file)
{
    return faccessat(folder, file, F_OK, 0) == 0;
}

static bool is_alone(int folder)
{
    char text[64] = "", alone[NUMBER_SIZE];
    int fd = open_file(folder, "cgroup.procs", O_RDONLY);
    ssize_t size = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;
    if (fd >= 0)
        (void)close(fd);
    (void)snprintf(alone, sizeof alone, "%d\n", (int)getpid());
    return size > 0 && strcmp(text, alone) == 0;
}

/* The root of all groups may have processes and limits at the same time; it has no cgroup.type. */
static void make_room(int own)
{
    int leaf = -1;
    if (has_file(own, "cgroup.type") && is_alone(own) && (mkdirat(own, LEAF, 0755) == 0 || errno == EEXIST))
        leaf = openat(own, LEAF, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (leaf < 0)
        return;
    (void)write_number(leaf, "cgroup.procs", getpid()); /* if this fails, there are no limits */
    (void)close(leaf);
}

static void enable_limits(int own)
{
    static const char names[] = "+memory +pids";
    make_room(own);
    int fd = open_file(own, "cgroup.subtree_control", O_WRONLY);
    if (fd >= 0 && write(fd, names, sizeof names - 1) < 0) {
        /* the files of limits are missing then */
    }
    if (fd >= 0)
        (void)close(fd);
}

bool process_cgroup_has_limits(const struct process_cgroup *group)
{
    static bool is_asked;
    if (group->folder < 0)
        return false;
    (void)pthread_mutex_lock(&making);
    if (!is_asked && !has_file(group->folder, "pids.max"))
        enable_limits(group->parent);
    is_asked = true;
    (void)pthread_mutex_unlock(&making);
    return has_file(group->folder, "pids.max") && has_file(group->folder, "memory.max");
}

bool process_cgroup_write(const struct process_cgroup *group, const char *file, uint64_t number)
{
    return group->folder >= 0 && write_number(group->folder, file, (long)number);
}

uint64_t process_cgroup_count(const struct process_cgroup *group, const char *file, const char *key)
{
    char name[64];
    unsigned long long number, found = 0;
    int fd = group->folder >= 0 ? open_file(group->folder, file, O_RDONLY) : -1;
    FILE *lines = fd >= 0 ? fdopen(fd, "r") : NULL;
    while (lines != NULL && fscanf(lines, "%63s %llu", name, &number) == 2)
        if (strcmp(name, key) == 0)
            found = number;
    if (lines != NULL)
        (void)fclose(lines);
    return found;
}

/* --- the end --- */

void process_cgroup_kill(const struct process_cgroup *group)
{
    if (group->folder >= 0)
        kill_group(group->folder);
}

void process_cgroup_end(struct process_cgroup *group)
{
    if (group->folder < 0)
        return;
    end_group(group->parent, group->name, group->folder);
    close_group(group);
}
