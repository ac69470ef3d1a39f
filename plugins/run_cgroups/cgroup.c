#include "cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

enum { KILL_ROUNDS = 20, KILL_PAUSE_MS = 1 };

/* The signal to send, and the number of processes found. */
struct sending {
    int number;
    pid_t except;
    int depth;
    size_t found;
};

bool cgroup_is_folder(int fd)
{
    struct statfs status;

    return fstatfs(fd, &status) == 0 && status.f_type == CGROUP2_SUPER_MAGIC;
}

/* ---- Files ---- */

static int open_file(int parent, const char *name, const char *file, int flags)
{
    char path[CGROUP_NAME_SIZE * 4];
    int size = snprintf(path, sizeof(path), "%s/%s", name, file);

    if (size < 0 || (size_t)size >= sizeof(path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    return openat(parent, path, flags | O_CLOEXEC);
}

int cgroup_write(int parent, const char *name, const char *file, const char *text)
{
    int fd = open_file(parent, name, file, O_WRONLY);

    if (fd < 0) {
        return errno;
    }
    int failed = write(fd, text, strlen(text)) < 0 ? errno : 0;
    (void)close(fd);
    return failed;
}

size_t cgroup_read(int parent, const char *name, const char *file, char *out, size_t size)
{
    int fd = open_file(parent, name, file, O_RDONLY);
    ssize_t got = -1;

    if (fd >= 0) {
        got = read(fd, out, size - 1);
        int failed = errno;
        (void)close(fd);
        errno = failed;
    }
    out[got < 0 ? 0 : got] = '\0';
    return got < 0 ? 0 : (size_t)got;
}

uint64_t cgroup_count(int parent, const char *name, const char *file, const char *key)
{
    char text[1024], *rest = text;
    size_t size = strlen(key);

    (void)cgroup_read(parent, name, file, text, sizeof(text));
    for (const char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        if (strncmp(line, key, size) == 0 && line[size] == ' ') {
            return strtoull(line + size + 1, NULL, 10);
        }
    }
    return 0;
}

bool cgroup_is_populated(int parent, const char *name)
{
    char text[128];

    if (cgroup_read(parent, name, "cgroup.events", text, sizeof(text)) == 0) {
        return errno != ENOENT;
    }
    return strstr(text, "populated 0") == NULL;
}

/* ---- Folders ---- */

void cgroup_visit(int parent, cgroup_visitor *visit, void *arg)
{
    int fd = openat(parent, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);

    if (folder == NULL) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return;
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        if (entry->d_type == DT_DIR && strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            visit(fd, entry->d_name, arg);
        }
    }
    (void)closedir(folder);
}

static void visit_below(int parent, const char *name, cgroup_visitor *visit, void *arg)
{
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        cgroup_visit(fd, visit, arg);
        (void)close(fd);
    }
}

/* ---- Signals ---- */

/* The process may end before it gets the signal. That is safe, because the kernel reuses an id only after all
 * others. */
static void signal_process(struct sending *sending, pid_t pid)
{
    if (pid <= 0) { /* 0: a process of another PID namespace */
        return;
    }
    sending->found++;
    if (sending->except == 0 || getpgid(pid) != sending->except) {
        (void)kill(pid, sending->number);
        (void)kill(pid, SIGCONT);
    }
}

static void signal_tree(int parent, const char *name, void *arg)
{
    struct sending *sending = arg;
    int pid, fd = open_file(parent, name, "cgroup.procs", O_RDONLY);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");

    if (file == NULL) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return;
    }
    while (fscanf(file, "%d", &pid) == 1) {
        signal_process(sending, pid);
    }
    (void)fclose(file);
    if (sending->depth < CGROUP_DEPTH_MAX) {
        sending->depth++;
        visit_below(parent, name, signal_tree, sending);
        sending->depth--;
    }
}

void cgroup_signal(int parent, const char *name, int number, pid_t except)
{
    struct sending sending = {.number = number, .except = except};

    signal_tree(parent, name, &sending);
}

/* Frozen processes cannot start others, and SIGKILL still ends them. */
static void kill_one_by_one(int parent, const char *name)
{
    struct timespec pause = {.tv_nsec = KILL_PAUSE_MS * 1000000L};

    /* Since Linux 5.2; otherwise only the repeated rounds help. */
    (void)cgroup_write(parent, name, "cgroup.freeze", "1");
    for (int i = 0; i < KILL_ROUNDS; i++) {
        struct sending sending = {.number = SIGKILL};
        signal_tree(parent, name, &sending);
        if (sending.found == 0) {
            break;
        }
        (void)nanosleep(&pause, NULL);
    }
    (void)cgroup_write(parent, name, "cgroup.freeze", "0");
}

void cgroup_kill(int parent, const char *name)
{
    int failed = cgroup_write(parent, name, "cgroup.kill", "1");

    if (failed != 0 && failed != ENODEV && cgroup_is_populated(parent, name)) { /* Linux before 5.14 has no such file */
        kill_one_by_one(parent, name);
    }
}

/* ---- Removing ---- */

static void remove_tree(int parent, const char *name, void *arg)
{
    int *depth = arg;

    if (unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno != EBUSY || *depth >= CGROUP_DEPTH_MAX) {
        return;
    }
    (*depth)++;
    visit_below(parent, name, remove_tree, depth);
    (*depth)--;
    (void)unlinkat(parent, name, AT_REMOVEDIR);
}

int cgroup_remove(int parent, const char *name)
{
    int depth = 0;
    int failed = unlinkat(parent, name, AT_REMOVEDIR) == 0 ? 0 : errno;

    if (failed != EBUSY || cgroup_is_populated(parent, name)) {
        return failed == ENOENT ? 0 : failed;
    }
    remove_tree(parent, name, &depth); /* empty, except for cgroups that its programs have created */
    return faccessat(parent, name, F_OK, 0) == 0 ? EBUSY : 0;
}
