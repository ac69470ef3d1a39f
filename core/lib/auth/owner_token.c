/* Every user can write to /tmp, so a directory there counts only if it belongs to its user and is private. */
#include "lib/auth/owner_token.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_SIZE = INET6_ADDRSTRLEN + sizeof "-65535.token", TOKEN_LENGTH = TOKEN_TEXT_SIZE - 1 };

uid_t owner_token_user(void)
{
    const char *text = getenv("SUDO_UID");
    if (geteuid() != 0 || text == NULL)
        return geteuid();

    char *end;
    const unsigned long user = strtoul(text, &end, 10);
    return *end == '\0' && user < UINT32_MAX ? (uid_t)user : 0;
}

void owner_token_directory(uid_t user, char out[OWNER_TOKEN_PATH_SIZE])
{
    (void)snprintf(out, OWNER_TOKEN_PATH_SIZE, "/tmp/chronos-%u", user);
}

static void format_name(const struct in6_addr *address, uint16_t port, char out[NAME_SIZE])
{
    char host[INET6_ADDRSTRLEN];
    if (IN6_IS_ADDR_V4MAPPED(address))
        (void)inet_ntop(AF_INET, &address->s6_addr32[3], host, sizeof host); /* both fit */
    else
        (void)inet_ntop(AF_INET6, address, host, sizeof host);
    (void)snprintf(out, NAME_SIZE, "%s-%u.token", host, port);
}

/* Returns -1 with errno if the directory is missing, or if other users have access to it. */
static int open_directory(const char *path, uid_t user)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -1;

    struct stat info = {};
    const int result = fstat(fd, &info);
    if (result == 0 && info.st_uid == user && (info.st_mode & (S_IRWXG | S_IRWXO)) == 0)
        return fd;

    (void)close(fd); /* opened read-only */
    errno = EACCES;
    return -1;
}

/* --- the node --- */

static const char *name_of(const struct owner_token_file *file)
{
    return strrchr(file->path, '/') + 1;
}

/* False with errno. */
static bool fill(struct owner_token_file *file, uid_t user, const char *token)
{
    (void)unlinkat(file->directory, name_of(file), 0); /* the file of a killed node, if there is one */
    file->file = openat(file->directory, name_of(file), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (file->file < 0)
        return false;
    if (flock(file->file, LOCK_EX | LOCK_NB) != 0)
        return false;
    if (user != geteuid() && fchown(file->file, user, (gid_t)-1) != 0)
        return false;
    return dprintf(file->file, "%s\n", token) > 0;
}

enum status owner_token_write(const struct in6_addr *address, uint16_t port, const char *token,
                              struct owner_token_file *ret, struct error *err)
{
    const uid_t user = owner_token_user();
    char directory[OWNER_TOKEN_PATH_SIZE], name[NAME_SIZE];
    owner_token_directory(user, directory);
    format_name(address, port, name);
    if (mkdir(directory, S_IRWXU) == 0)
        (void)!lchown(directory, user, (gid_t)-1); /* open_directory checks the owner */

    struct owner_token_file file = {.directory = open_directory(directory, user), .file = -1};
    if (file.directory < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s as a private directory of the user %u", directory, user);

    (void)snprintf(file.path, sizeof file.path, "%.24s/%s", directory, name);
    if (fill(&file, user, token)) {
        *ret = file;
        return STATUS_OK;
    }

    const enum status status = error_set_errno(err, STATUS_IO, errno, "write %s", file.path);
    owner_token_delete(&file);
    return status;
}

void owner_token_delete(struct owner_token_file *file)
{
    if (file->path[0] == '\0')
        return;

    (void)unlinkat(file->directory, name_of(file), 0); /* a file without a lock does no harm */
    (void)close(file->directory);
    if (file->file >= 0)
        (void)close(file->file);
    file->path[0] = '\0';
}

/* --- the client --- */

static bool read_token_of(uid_t user, const char *name, char out[TOKEN_TEXT_SIZE])
{
    char path[OWNER_TOKEN_PATH_SIZE];
    owner_token_directory(user, path);
    const int directory = open_directory(path, user);
    if (directory < 0)
        return false;

    const int fd = openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    (void)close(directory); /* opened read-only, as the file */
    if (fd < 0)
        return false;

    const bool node_runs = flock(fd, LOCK_SH | LOCK_NB) != 0;
    const ssize_t size = node_runs ? read(fd, out, TOKEN_LENGTH) : 0;
    (void)close(fd);
    out[TOKEN_LENGTH] = '\0';
    return size == TOKEN_LENGTH && token_is_sound((struct bytes){out, TOKEN_LENGTH});
}

bool owner_token_read(const struct in6_addr *address, uint16_t port, char out[TOKEN_TEXT_SIZE])
{
    char name[NAME_SIZE];
    format_name(address, port, name);
    if (read_token_of(geteuid(), name, out))
        return true;
    return owner_token_user() != geteuid() && read_token_of(owner_token_user(), name, out);
}
