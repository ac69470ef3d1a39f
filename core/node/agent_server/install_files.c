#include "node/agent_server/install_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/agent_protocol/token.h"
#include "lib/base/encoding.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"

#define ARCHIVE_PREFIX "chronos-agent-"
#define ARCHIVE_SUFFIX ".tar.gz"
enum { SCRIPT_MAX = 1024 * 1024 };
static const char name_characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.+~";

static bool is_archive(const char *name)
{
    const size_t size = strlen(name);
    return strncmp(name, ARCHIVE_PREFIX, strlen(ARCHIVE_PREFIX)) == 0 && strspn(name, name_characters) == size &&
           strcmp(name + size - strlen(ARCHIVE_SUFFIX), ARCHIVE_SUFFIX) == 0;
}

enum status install_file_open(const char *directory, const char *name, int *ret_fd, uint64_t *ret_size,
                              struct error *err)
{
    char path[FILE_PATH_SIZE];
    struct stat file;
    if (strcmp(name, INSTALL_SCRIPT) != 0 && !is_archive(name))
        return error_set(err, STATUS_NOT_FOUND, "this is no file for installing the agent");
    if (path_join(path, sizeof path, directory, name, err) != STATUS_OK)
        return err->code;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK); /* a FIFO would wait */
    if (fd < 0 && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
        return error_set_errno(err, STATUS_IO, errno, "open %s", path);
    if (fd >= 0 && fstat(fd, &file) == 0 && S_ISREG(file.st_mode)) {
        *ret_fd = fd;
        *ret_size = (uint64_t)file.st_size;
        return STATUS_OK;
    }
    if (fd >= 0)
        (void)close(fd); /* opened read-only */
    return error_set(err, STATUS_NOT_FOUND, "%s is missing, or is no regular file", path);
}

static enum status read_script(const char *directory, struct buffer *out, struct error *err)
{
    int fd = -1;
    uint64_t size;
    enum status status = install_file_open(directory, INSTALL_SCRIPT, &fd, &size, err);
    if (status != STATUS_OK)
        return status;
    status = fd_read_to_end(fd, out);
    (void)close(fd); /* opened read-only */
    return status == STATUS_OK ? STATUS_OK
                               : error_set(err, status, "%s/%s cannot be read, or has more than %d bytes", directory,
                                           INSTALL_SCRIPT, SCRIPT_MAX);
}

/* The script refuses an archive that it does not name, such as one of another version. */
static enum status find_archives(const char *directory, const char *script, char out[INSTALL_ARCHIVES_SIZE],
                                 struct error *err)
{
    for (const char *at = script; (at = strstr(at, ARCHIVE_PREFIX)) != NULL; at++) {
        char name[INSTALL_NAME_SIZE];
        int fd = -1;
        uint64_t size;
        (void)snprintf(name, sizeof name, "%.*s", (int)strspn(at, name_characters), at);
        const enum status status = install_file_open(directory, name, &fd, &size, err);
        if (status == STATUS_NOT_FOUND)
            continue;
        if (status != STATUS_OK)
            return status;
        (void)close(fd);                                           /* opened read-only */
        (void)protocol_list_add(out, INSTALL_ARCHIVES_SIZE, name); /* the list only informs */
    }
    return out[0] != '\0' ? STATUS_OK : STATUS_NOT_FOUND;
}

/* The default is relative to the program, and people read "/usr/share" more easily than "/usr/bin/../share". */
static enum status tell_where(const char *directory, struct error *err)
{
    const char *up = strstr(directory, "/../");
    const char *parent = up != NULL ? memrchr(directory, '/', (size_t)(up - directory)) : NULL;
    const bool is_short = parent != NULL && parent[1] != '.';
    return error_set(err, STATUS_NOT_FOUND,
                     "no agent archives; copy %s and %s*%s of one release into %.*s%s (agents.install_directory)",
                     INSTALL_SCRIPT, ARCHIVE_PREFIX, ARCHIVE_SUFFIX, is_short ? (int)(parent - directory) : 0,
                     directory, is_short ? up + strlen("/..") : directory);
}

enum status install_files_read(const char *directory, struct install_files *ret, struct error *err)
{
    struct install_files files = {.archives = ""};
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    struct buffer script;
    buffer_init(&script, SCRIPT_MAX);
    enum status status = read_script(directory, &script, err);
    if (status == STATUS_OK)
        status = find_archives(directory, script.size > 0 ? script.data : "", files.archives, err);
    if (status == STATUS_OK) {
        protocol_digest(script.data, script.size, digest);
        hex_format(digest, sizeof digest, files.sha256);
        *ret = files;
    }
    buffer_deinit(&script);
    return status == STATUS_NOT_FOUND ? tell_where(directory, err) : status;
}
