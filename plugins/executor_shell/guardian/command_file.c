#include "command_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum { FOLDER_SIZE = 256 };

static char folder[FOLDER_SIZE]; /* "": not created yet */
static bool is_given;            /* no other directory may replace it */

/* Prefers the service's runtime directory: no other user can write to it or to its parents, where node looks for
 * modules. */
static int make_folder(void)
{
    static const char *const places[] = {"/run/chronos", "/run", "/tmp", "/dev/shm"};
    int failed = ENOENT;

    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        (void)snprintf(folder, sizeof(folder), "%s/chronos-commands-XXXXXX", places[i]);
        if (mkdtemp(folder) != NULL) {
            (void)chmod(folder, 0711); /* the jobs' user can open a file by its path, but cannot list the directory */
            return 0;
        }
        failed = errno;
    }
    folder[0] = '\0';
    return failed;
}

static int write_text(int fd, const char *text)
{
    size_t size = strlen(text), done = 0;

    while (done < size) {
        ssize_t got = write(fd, text + done, size - done);
        if (got < 0 && errno != EINTR) {
            return errno;
        }
        done += got > 0 ? (size_t)got : 0;
    }
    return 0;
}

/* A cleaner of old files may have deleted the directory; then any user could create one with that name in /tmp. */
static bool is_ours(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && status.st_uid == geteuid() && (status.st_mode & 022) == 0;
}

/* -1 with errno. ENOENT: not created yet, or it belongs to somebody else. */
static int open_folder(void)
{
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0 ? errno == EMFILE || errno == ENFILE : is_ours(fd)) {
        return fd;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = ENOENT;
    return -1;
}

/* The name has a number, because the file of a failed start may still exist when the same attempt is tried again. -1
 * with errno. */
static int open_file(const char *name, mode_t mode, char **ret_path)
{
    static unsigned count;
    int parent = open_folder(), fd = -1;

    if (parent < 0) {
        return -1;
    }
    if (asprintf(ret_path, "%s/%s-%u", folder, name, ++count) < 0) {
        *ret_path = NULL;
        errno = ENOMEM;
    } else {
        fd = openat(parent, *ret_path + strlen(folder) + 1, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    }
    int saved = errno;
    (void)close(parent);
    errno = saved;
    return fd;
}

static int make_file(const char *name, const char *text, mode_t mode, char **ret_path)
{
    char *path = NULL;
    int fd = open_file(name, mode, &path), failed = fd < 0 ? errno : 0;

    if (failed == ENOENT && !is_given) {
        free(path);
        path = NULL;
        failed = make_folder();
        fd = failed == 0 ? open_file(name, mode, &path) : -1;
        failed = failed == 0 && fd < 0 ? errno : failed;
    }
    if (failed != 0) {
        free(path);
        return failed;
    }
    failed = write_text(fd, text);
    (void)close(fd);
    if (failed != 0) {
        command_file_remove(path);
        return failed;
    }
    *ret_path = path;
    return 0;
}

bool command_files_use(const char *directory)
{
    if (directory[0] != '/' || strlen(directory) >= sizeof(folder)) {
        return false;
    }
    memcpy(folder, directory, strlen(directory) + 1);
    is_given = true;

    const int fd = open_folder();
    if (fd < 0) {
        return false;
    }
    (void)close(fd);
    return true;
}

int command_file_fill(const char *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }

    const int failed = write_text(fd, text);
    (void)fchmod(fd, 0500);
    (void)close(fd);
    return failed;
}

int command_file_make(const char *name, const char *text, char **ret_path)
{
    return make_file(name, text, 0500, ret_path);
}

int command_file_make_private(const char *name, char **ret_path)
{
    return make_file(name, "", 0600, ret_path);
}

static struct posix_acl_xattr_entry entry(uint16_t tag, unsigned rights, uint32_t id)
{
    return (struct posix_acl_xattr_entry){htole16(tag), htole16((uint16_t)rights), htole32(id)};
}

/* The service may change users but not owners, so it needs an access control list. */
bool command_file_grant(const char *path, uid_t uid, unsigned rights)
{
    const uint32_t none = (uint32_t)ACL_UNDEFINED_ID;
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[5];
    } list = {{htole32(POSIX_ACL_XATTR_VERSION)},
              {entry(ACL_USER_OBJ, rights, none), entry(ACL_USER, rights, uid), entry(ACL_GROUP_OBJ, 0, none),
               entry(ACL_MASK, rights, none), entry(ACL_OTHER, 0, none)}};

    if (uid == geteuid() || setxattr(path, "system.posix_acl_access", &list, sizeof(list), 0) == 0) {
        return true;
    }
    return geteuid() == 0 && chown(path, uid, (gid_t)-1) == 0;
}

/* Creates the script as the user in the directory `open_to_all`, and moves it to `path`. 0, or an errno. */
static int replace_as_user(int open_to_all, const char *path, const char *text, uid_t uid)
{
    const int own = setfsuid(uid);
    const int fd = openat(open_to_all, "script", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0500);
    int failed = fd < 0 ? errno : 0;
    (void)setfsuid((uid_t)own);
    if (failed != 0) {
        return failed;
    }

    failed = write_text(fd, text);
    (void)close(fd);
    if (failed == 0 && renameat(open_to_all, "script", AT_FDCWD, path) != 0) {
        failed = errno;
    }
    (void)unlinkat(open_to_all, "script", 0);
    return failed;
}

/* Without access control lists, the user must own the file, and so must create it. That takes a directory which the
 * user can write. It lies within a private directory, so that no other process reaches it. */
int command_file_grant_script(const char *path, const char *text, uid_t uid)
{
    if (command_file_grant(path, uid, S_IROTH | S_IXOTH)) {
        return 0;
    }

    char outer[PATH_MAX], inner[PATH_MAX + sizeof("/open")];
    (void)snprintf(outer, sizeof(outer), "%s.new", path); /* the names of this file are short */
    (void)snprintf(inner, sizeof(inner), "%s/open", outer);
    if (mkdir(outer, 0700) != 0) {
        return errno;
    }

    const bool is_made = mkdir(inner, 0700) == 0 && chmod(inner, 0733) == 0;
    const int directory = is_made ? open(inner, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    const int failed = directory < 0 ? errno : replace_as_user(directory, path, text, uid);
    (void)close(directory); /* closing -1 does no harm */
    (void)rmdir(inner);
    (void)rmdir(outer);
    return failed;
}

void command_file_remove(char *path)
{
    if (path != NULL) {
        (void)unlink(path);
        free(path);
    }
}

void command_files_end(void)
{
    if (folder[0] != '\0' && !is_given) {
        (void)rmdir(folder);
    }
}
