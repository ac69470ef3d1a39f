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
    ACCESS_WRITE_FILE = 1 << 1,
    ACCESS_READ_FILE = 1 << 2,
    ACCESS_REMOVE_AND_MAKE = (1 << 13) - (1 << 4), /* nine rights, from REMOVE_DIR to MAKE_SYM */
    ACCESS_REFER = 1 << 13,
    ACCESS_TRUNCATE = 1 << 14,
    VERSION_WITH_REFER = 2, /* version 1 refuses each rename or link into another directory */
    VERSION_WITH_TRUNCATE = 3,
};

struct __attribute__((packed)) path_rule {
    uint64_t access;
    int32_t fd;
};

static long version(void)
{
    return syscall(SYS_landlock_create_ruleset, NULL, 0, ASK_FOR_VERSION);
}

bool landlock_is_available(void)
{
    return version() >= VERSION_WITH_REFER;
}

static uint64_t access_to_change(void)
{
    const uint64_t truncation = version() >= VERSION_WITH_TRUNCATE ? ACCESS_TRUNCATE : 0;
    return ACCESS_WRITE_FILE | ACCESS_REMOVE_AND_MAKE | truncation;
}

static void close_keeping_errno(int fd)
{
    const int before = errno;
    (void)close(fd);
    errno = before;
}

static bool allow(int ruleset, int directory, const char *name, uint64_t access)
{
    struct path_rule rule = {access, openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC)};
    if (rule.fd < 0)
        return false;

    long result = syscall(SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &rule, 0);
    if (result != 0 && errno == EINVAL) { /* it is no directory; a call of fstat could hang on a network mount */
        rule.access &= ~(uint64_t)ACCESS_REMOVE_AND_MAKE;
        result = syscall(SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &rule, 0);
    }
    close_keeping_errno(rule.fd);
    return result == 0;
}

int landlock_ruleset_new(void)
{
    const uint64_t handled = ACCESS_READ_FILE | ACCESS_REFER | access_to_change();
    const int ruleset = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (ruleset < 0)
        return -1;

    /* The kernel still refuses a rename or link that would give a file more rights. */
    if (allow(ruleset, AT_FDCWD, "/", ACCESS_REFER))
        return ruleset;
    close_keeping_errno(ruleset);
    return -1;
}

bool landlock_allow(int ruleset, int directory, const char *name, enum landlock_rights rights)
{
    const uint64_t reading = rights == LANDLOCK_READ_AND_CHANGE ? ACCESS_READ_FILE : 0;
    return allow(ruleset, directory, name, reading | access_to_change());
}

bool landlock_allow_reading(int ruleset, int fd)
{
    const struct path_rule rule = {ACCESS_READ_FILE, fd};
    return syscall(SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &rule, 0) == 0;
}

bool landlock_enforce(int ruleset)
{
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return false;
    return syscall(SYS_landlock_restrict_self, ruleset, 0) == 0;
}
