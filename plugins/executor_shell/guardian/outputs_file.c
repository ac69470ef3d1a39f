#include "outputs_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "../../run_outputs.h"
#include "command_file.h"

int outputs_file_make(struct outputs_file *file, const char *name, int copy)
{
    unsigned long long secret[2];
    char unique[160];

    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        return errno;
    }
    (void)snprintf(unique, sizeof(unique), "%.100s-outputs-%016llx%016llx", name, secret[0], secret[1]);
    int failed = command_file_make_private(unique, &file->path);
    if (failed != 0) {
        return failed;
    }
    file->copy = fcntl(copy, F_DUPFD_CLOEXEC, 0);
    if (file->copy < 0) {
        return errno;
    }
    if (asprintf(&file->variable, OUTPUTS_VARIABLE "=%s", file->path) < 0) {
        file->variable = NULL;
        return ENOMEM;
    }
    return 0;
}

static struct posix_acl_xattr_entry entry(uint16_t tag, uint16_t rights, uint32_t id)
{
    return (struct posix_acl_xattr_entry){htole16(tag), htole16(rights), htole32(id)};
}

/* The service may change users but not owners, so it needs an access control list. On a file system without them, only
 * the random name keeps other users out. */
int outputs_file_grant(const char *path, uid_t uid)
{
    const uint16_t both = ACL_READ | ACL_WRITE;
    const uint32_t none = (uint32_t)ACL_UNDEFINED_ID;
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[5];
    } list = {{htole32(POSIX_ACL_XATTR_VERSION)},
              {entry(ACL_USER_OBJ, both, none), entry(ACL_USER, both, uid), entry(ACL_GROUP_OBJ, 0, none),
               entry(ACL_MASK, both, none), entry(ACL_OTHER, 0, none)}};

    return uid == geteuid() || setxattr(path, "system.posix_acl_access", &list, sizeof(list), 0) == 0 ||
                   (geteuid() == 0 && chown(path, uid, (gid_t)-1) == 0) || chmod(path, 0666) == 0
               ? 0
               : errno;
}

void outputs_file_end(struct outputs_file *file)
{
    static char text[OUTPUTS_FILE_MAX + 1];

    if (file->path == NULL) {
        return;
    }
    int fd = open(file->path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, text, sizeof(text));
    if (size > 0 && write(file->copy, text, (size_t)size) != size) {
        int failed = ftruncate(file->copy, 0); /* missing outputs fail the attempt; a cut one might not */
        (void)failed;
    }
    (void)close(fd); /* closing -1 does no harm */
    (void)close(file->copy);
    command_file_remove(file->path);
    free(file->variable);
    *file = (struct outputs_file){.path = NULL};
}
