#include "agent/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/text.h"

#define DEFAULT_DATA_DIR "/var/lib/chronos-agent"

static void cut_last_name(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash != NULL)
        *slash = '\0';
}

static bool join(char out[AGENT_PATH_SIZE], const char *folder, const char *name)
{
    return snprintf(out, AGENT_PATH_SIZE, "%s/%s", folder, name) < AGENT_PATH_SIZE;
}

/* The program is in PREFIX/libexec/chronos, or in lib/chronos of a build. Its settings are in PREFIX/etc, or in /etc
 * for the prefix /usr. */
static bool find_installation(struct paths *paths)
{
    char folder[AGENT_PATH_SIZE];
    ssize_t size = readlink("/proc/self/exe", folder, sizeof folder - 1);
    folder[size > 0 ? size : 0] = '\0';
    cut_last_name(folder);
    cut_last_name(folder);
    cut_last_name(folder);
    if (!join(paths->plugins, folder, "lib/chronos/plugins"))
        return false;
#ifdef CHRONOS_SYSCONFDIR
    return join(paths->settings, CHRONOS_SYSCONFDIR, "chronos/agent.yaml");
#else
    return join(paths->settings, strcmp(folder, "/usr") == 0 ? "" : folder, "etc/chronos/agent.yaml");
#endif
}

static enum status check_owner(const struct paths *paths, struct error *err)
{
    struct stat folder;
    if (paths->is_default && geteuid() != 0)
        return error_set(err, STATUS_FORBIDDEN, "the agent's service needs root; use sudo, or --data-dir DIR");
    if (stat(paths->data, &folder) != 0)
        return STATUS_OK;
    if (!S_ISDIR(folder.st_mode))
        return error_set(err, STATUS_INVALID, "%s is not a folder", paths->data);
    if (folder.st_uid != geteuid() && (geteuid() == 0 || access(paths->data, W_OK) != 0))
        return error_set(err, STATUS_FORBIDDEN, "%s belongs to user %u; run this command as that user", paths->data,
                         (unsigned)folder.st_uid);
    if (geteuid() == 0 && (folder.st_mode & (S_IWGRP | S_IWOTH)))
        return error_set(err, STATUS_FORBIDDEN, "users other than root can write to %s; use a folder with mode 700",
                         paths->data);
    return STATUS_OK;
}

enum status paths_init(const char *data_dir, struct paths *ret, struct error *err)
{
    char here[AGENT_PATH_SIZE] = "";
    ret->is_default = data_dir == NULL;
    if (data_dir == NULL)
        data_dir = DEFAULT_DATA_DIR;
    if (data_dir[0] != '/' && getcwd(here, sizeof here) == NULL)
        return error_set_errno(err, STATUS_IO, errno, "find the working directory");
    if (!find_installation(ret) || !join(ret->data, here, data_dir + (data_dir[0] == '/')) ||
        (!ret->is_default && !join(ret->settings, ret->data, "agent.yaml")) ||
        !join(ret->identity, ret->data, "identity") || !join(ret->journal, ret->data, "journal") ||
        !join(ret->runs, ret->data, "runs") || !join(ret->lock, ret->data, "lock") ||
        !join(ret->replace_cron, ret->data, "replace-cron") || !join(ret->lines, ret->data, "lines") ||
        !join(ret->failed_output, ret->data, "failed-output") || !join(ret->good_settings, ret->data, "settings.good"))
        return error_set(err, STATUS_TOO_LARGE, "a path is longer than %d bytes", AGENT_PATH_SIZE - 1);
    return check_owner(ret, err);
}

enum status paths_make(const struct paths *paths, struct error *err)
{
    char folder[AGENT_PATH_SIZE];
    TEXT_COPY(folder, paths->settings);
    cut_last_name(folder);
    if (directory_make(paths->runs, 0700, err) != STATUS_OK)
        return err->code;
    return directory_make(folder, 0755, err);
}

enum status paths_lock(const struct paths *paths, int *ret_fd, struct error *err)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open(paths->lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", paths->lock);
    if (fcntl(fd, F_SETLK, &lock) == 0) {
        *ret_fd = fd;
        return STATUS_OK;
    }
    if ((errno == EAGAIN || errno == EACCES) && fcntl(fd, F_GETLK, &lock) == 0)
        (void)error_set(err, STATUS_BUSY, "another agent, process %d, uses %s", (int)lock.l_pid, paths->data);
    else
        (void)error_set_errno(err, STATUS_IO, errno, "lock %s", paths->lock);
    (void)close(fd);
    return err->code;
}
