/* The constants and structs are those of <linux/landlock.h>, which older systems lack. */
#include "exec/isolation/landlock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset 444
#define SYS_landlock_add_rule 445
#define SYS_landlock_restrict_self 446
#endif

enum {
    ASK_FOR_VERSION = 1,
    RULE_PATH_BENEATH = 1,
    ACCESS_READ_FILE = 1 << 2,
    ACCESS_REFER = 1 << 13,
    VERSION_WITH_REFER = 2, /* version 1 refuses each rename or link into another directory */
};

struct __attribute__((packed)) path_rule {
    uint64_t access;
    int32_t fd;
};

bool landlock_is_available(void)
{
    return syscall(SYS_landlock_create_ruleset, NULL, 0, ASK_FOR_VERSION) >= VERSION_WITH_REFER;
}

static void close_keeping_errno(int fd)
{
    const int before = errno;
    (void)close(fd);
    errno = before;
}

static bool allow(int ruleset, int directory, const char *name, uint64_t access)
{
    const struct path_rule rule = {access, openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC)};
    if (rule.fd < 0)
        return false;

    const long result = syscall(SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &rule, 0);
    close_keeping_errno(rule.fd);
    return result == 0;
}

int landlock_ruleset_new(void)
{
    const uint64_t handled = ACCESS_READ_FILE | ACCESS_REFER;
    const int ruleset = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (ruleset < 0)
        return -1;

    /* The kernel still refuses a rename or link that would make a file readable. */
    if (allow(ruleset, AT_FDCWD, "/", ACCESS_REFER))
        return ruleset;
    close_keeping_errno(ruleset);
    return -1;
}

bool landlock_allow_reading(int ruleset, int directory, const char *name)
{
    return allow(ruleset, directory, name, ACCESS_READ_FILE);
}

bool landlock_enforce(int ruleset)
{
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return false;
    return syscall(SYS_landlock_restrict_self, ruleset, 0) == 0;
}
