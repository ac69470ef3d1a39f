#include "agent/supervisor/cgroup.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cgroup_home.h>

#include "lib/base/file.h"
#include "lib/base/logging.h"

enum { CGROUP_LIST_MAX = 16 * 1024, NAME_SIZE = 32, END_WAIT_MS = 1000 };

/* -1: the path is not a folder of a cgroup v2 file system. */
static int open_cgroup(int parent, const char *path)
{
    struct statfs facts;
    const int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || (fstatfs(fd, &facts) == 0 && facts.f_type == CGROUP2_SUPER_MAGIC))
        return fd;
    (void)close(fd);
    return -1;
}

static int open_beside_own_cgroup(const char *relative)
{
    static const char *const mounts[] = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};
    char path[PATH_MAX];
    struct buffer list;
    struct error ignored; /* the caller warns */
    int fd = -1;
    buffer_init(&list, CGROUP_LIST_MAX);
    buffer_append_char(&list, '\n');
    const char *own = file_read("/proc/self/cgroup", &list, &ignored) == STATUS_OK ? strstr(list.data, "\n0::") : NULL;
    for (size_t i = 0; own != NULL && fd < 0 && i < sizeof mounts / sizeof mounts[0]; i++) {
        const int size =
            snprintf(path, sizeof path, "%s%.*s/%s", mounts[i], (int)strcspn(own + 4, "\n"), own + 4, relative);
        fd = size > 0 && (size_t)size < sizeof path ? open_cgroup(AT_FDCWD, path) : -1;
    }
    buffer_deinit(&list);
    return fd;
}

/* Closes `parent`. */
static int descend(int parent, const char *name)
{
    if (parent < 0)
        return -1;
    (void)mkdirat(parent, name, 0755); /* it may exist */
    const int fd = open_cgroup(parent, name);
    (void)close(parent);
    return fd;
}

/* Opens the cgroup for all slots, and writes the name of this slot's cgroup in it. -1: it cannot be used. */
static int open_runs(const char *runs, uint32_t number, char name[NAME_SIZE])
{
    (void)snprintf(name, NAME_SIZE, "slot-%u", (unsigned)number);
    return runs[0] == '/' ? open_cgroup(AT_FDCWD, runs) : open_beside_own_cgroup(runs);
}

/* The attempts of a slot reuse its cgroup, so nothing has to be removed. The shell executor makes its cgroups beside a
 * leaf of this name; from any other, it would first move the process, which takes milliseconds. */
int cgroup_open_slot(const char *runs, uint32_t number)
{
    static bool has_warned;
    char name[NAME_SIZE];
    if (runs == NULL || runs[0] == '\0')
        return -1;
    const int parent = open_runs(runs, number, name);
    const int fd = descend(descend(parent, name), "chronos-daemon");
    if (fd < 0 && !has_warned)
        LOG_WARN("runs stay in the cgroup of the agent, because theirs cannot be used", LOG_STRING("cgroup", runs));
    has_warned |= fd < 0;
    return fd;
}

void cgroup_end_dead_runs(const char *runs, uint32_t number)
{
    char name[NAME_SIZE];
    const int parent = runs == NULL || runs[0] == '\0' ? -1 : open_runs(runs, number, name);
    if (parent < 0) {
        cgroup_homes_await_end(-1, END_WAIT_MS);
        return;
    }

    const int slot = open_cgroup(parent, name);
    (void)close(parent);
    if (slot < 0)
        return;
    cgroup_homes_await_end(slot, END_WAIT_MS);
    (void)close(slot);
}
