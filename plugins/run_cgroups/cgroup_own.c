#include "cgroup_own.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cgroup.h"

/* The cgroup of the daemon and the keeper. */
#define LEAF "chronos-daemon"

/* Reads the path in /proc/self/cgroup, relative to the root of the hierarchy. */
static bool own_name(char *out, size_t size)
{
    FILE *file = fopen("/proc/self/cgroup", "re");
    char *line = NULL;
    size_t capacity = 0;
    bool found = false;

    while (file != NULL && !found && getline(&line, &capacity, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        found = strncmp(line, "0::/", 4) == 0 && strlen(line + 3) < size;
        if (found) {
            (void)snprintf(out, size, "%s", line + 3);
        }
    }
    free(line);
    if (file != NULL) {
        (void)fclose(file);
    }
    return found;
}

/* mountinfo writes space, tab, newline and backslash as octal numbers of three digits. */
static void unescape(char *text)
{
    char *out = text;

    for (const char *at = text; *at != '\0'; out++) {
        if (at[0] == '\\' && at[1] != '\0' && at[2] != '\0' && at[3] != '\0') {
            *out = (char)((at[1] - '0') * 64 + (at[2] - '0') * 8 + (at[3] - '0'));
            at += 4;
        } else {
            *out = *at++;
        }
    }
    *out = '\0';
}

/* If this line of mountinfo is a cgroup2 file system that shows the cgroup `name`, writes its path. */
static bool path_in_mount(char *line, const char *name, char *out, size_t size)
{
    char *fields[5], *rest = line;

    if (strstr(line, " - cgroup2 ") == NULL) {
        return false;
    }
    for (size_t i = 0; i < 5; i++) { /* id, parent, device, root, mount point */
        fields[i] = strsep(&rest, " ");
        if (fields[i] == NULL) {
            return false;
        }
    }
    char *root = fields[3], *mount = fields[4];
    unescape(root);
    unescape(mount);
    size_t shown = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(name, root, shown) != 0 || (name[shown] != '/' && name[shown] != '\0')) {
        return false;
    }
    int length = snprintf(out, size, "%s%s", mount, strcmp(name + shown, "/") == 0 ? "" : name + shown);
    return length > 0 && (size_t)length < size;
}

static int open_folder(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0 && !cgroup_is_folder(fd)) { /* hidden by another mount */
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Changes the name of the daemon's group to that of its parent cgroup. systemd runs ExecStopPost= in ".control". */
static void leave_leaf(char *name)
{
    char *last = strrchr(name, '/');

    if (strcmp(last, "/" LEAF) == 0 || strcmp(last, "/.control") == 0) {
        last[last == name ? 1 : 0] = '\0';
    }
}

int cgroup_own_open(char *path, size_t size)
{
    char name[PATH_MAX], *line = NULL;
    size_t capacity = 0;
    int fd = -1;

    if (!own_name(name, sizeof(name))) {
        return -1;
    }
    leave_leaf(name);
    FILE *file = fopen("/proc/self/mountinfo", "re");
    while (file != NULL && fd < 0 && getline(&line, &capacity, file) > 0) {
        if (path_in_mount(line, name, path, size)) {
            fd = open_folder(path);
        }
    }
    free(line);
    if (file != NULL) {
        (void)fclose(file);
    }
    return fd;
}

/* ---- Controllers ---- */

/* The root of the hierarchy may have processes and controllers at the same time; it has no such file. */
static bool is_root(int own)
{
    return faccessat(own, "cgroup.type", F_OK, 0) != 0;
}

static bool is_alone(int own)
{
    char text[64], alone[16];
    size_t size = cgroup_read(own, ".", "cgroup.procs", text, sizeof(text));

    (void)snprintf(alone, sizeof(alone), "%d\n", (int)getpid());
    return size > 0 && strcmp(text, alone) == 0;
}

void cgroup_own_make_room(void)
{
    char path[PATH_MAX], controllers[256];
    int own = cgroup_own_open(path, sizeof(path));

    if (own < 0) {
        return;
    }
    if (cgroup_read(own, ".", "cgroup.controllers", controllers, sizeof(controllers)) > 1 && !is_root(own) &&
        is_alone(own) && (mkdirat(own, LEAF, 0755) == 0 || errno == EEXIST)) {
        (void)cgroup_write(own, LEAF, "cgroup.procs", "0");
    }
    (void)close(own);
}
