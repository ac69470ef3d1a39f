/* Notices a change of the files that a scan reads. */
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/daemon.h"
#include "lib/crontab/systemd/unit.h"

enum { NAMES_MAX = 50000 }; /* of one folder */

/* A sum, because the order of a directory can change. `depth`: levels of folders to enter. */
static uint64_t stamp_at(int folder, const char *name, int depth)
{
    struct stat s;
    if (fstatat(folder, name, &s, folder == AT_FDCWD && depth > 0 ? 0 : AT_SYMLINK_NOFOLLOW) != 0)
        return 0;
    struct stat target;
    if (S_ISLNK(s.st_mode) && fstatat(folder, name, &target, 0) == 0 && S_ISREG(target.st_mode)) {
        s.st_ino += target.st_ino;
        s.st_ctim = target.st_ctim;
    }
    const uint64_t facts[] = {
        s.st_ino, s.st_mode, s.st_uid, (uint64_t)s.st_size, (uint64_t)s.st_ctim.tv_sec, (uint64_t)s.st_ctim.tv_nsec};
    uint64_t sum = hash64(hash64(0, name, strlen(name)), facts, sizeof facts);
    const int fd = depth > 0 && S_ISDIR(s.st_mode) ? openat(folder, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    DIR *list = fd >= 0 ? fdopendir(fd) : NULL;
    if (list == NULL) {
        if (fd >= 0)
            close(fd);
        return sum;
    }
    const struct dirent *entry;
    for (int count = 0; count < NAMES_MAX && (entry = readdir(list)) != NULL; count++)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            sum += stamp_at(fd, entry->d_name, depth - 1);
    closedir(list);
    return sum;
}

static uint64_t stamp_all(const char *root, const char *const *paths, int depth)
{
    char path[FILE_PATH_SIZE];
    uint64_t sum = 0;
    for (; *paths != NULL; paths++)
        sum += cron_rooted(root, *paths, path) ? stamp_at(AT_FDCWD, path, depth) : 0;
    return sum;
}

uint64_t cron_scan_stamp(const char *root)
{
    static const char *const files[] = {
        "/etc/crontab",         "/etc/anacrontab",   "/etc/passwd",         "/etc/localtime",       "/etc/timezone",
        "/etc/environment",     "/usr/sbin/cron",    "/usr/sbin/crond",     "/usr/bin/crond",       "/usr/sbin/anacron",
        "/var/lib/dpkg/status", "/etc/default/cron", "/etc/default/cronie", "/etc/sysconfig/crond", NULL};
    /* Packages replace their units by rename, which changes the folder. People edit these in place. */
    static const char *const edited[] = {"/etc/systemd/system", "/run/systemd/system", "/etc/cron.d", NULL};
    return stamp_all(root, files, 0) + stamp_all(root, cron_spools, 1) + stamp_all(root, cron_script_folders, 1) +
           stamp_all(root, unit_folders, 0) + stamp_all(root, edited, 2) + (uint64_t)cron_daemon_pid(root);
}
