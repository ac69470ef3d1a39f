/* The access that a systemd service gives the commands of jobs to a path. File permissions may restrict it further.
 * Where a function takes a sandbox, NULL is the packaged service (packaging/systemd/chronos.service.in) without
 * drop-ins. Paths must be absolute, without "." and "..". Links are not followed. Pure. */
#ifndef CHRONOS_LIB_SANDBOX_SANDBOX_H
#define CHRONOS_LIB_SANDBOX_SANDBOX_H

#include <stdbool.h>

#include "lib/base/buffer.h"

enum sandbox_access {
    SANDBOX_WRITABLE,
    SANDBOX_READ_ONLY,
    SANDBOX_OWN,   /* the service has its own directory there: other programs do not see files of jobs */
    SANDBOX_HIDDEN /* looks empty, or gives "Permission denied" */
};

struct sandbox {
    char unit[64]; /* the service, without ".service"; "": the process is in no sandbox of systemd */
    bool has_no_new_privileges;
    struct buffer mounts; /* each: its access as a digit, its path ("" for the root), NUL */
};

/* `mountinfo` is the text of /proc/self/mountinfo. With more than SANDBOX_MOUNTS_BYTES_MAX, there is no unit. */
void sandbox_init(struct sandbox *sandbox, const char *mountinfo, bool has_no_new_privileges);
void sandbox_deinit(struct sandbox *sandbox); /* accepts a zeroed one */

enum sandbox_access sandbox_access(const struct sandbox *sandbox, const char *path);
/* Borrowed; "" for the root. The sandbox must not be NULL. */
const char *sandbox_mount_point(const struct sandbox *sandbox, const char *path);
/* True if something below the folder is writable. */
bool sandbox_opens_below(const struct sandbox *sandbox, const char *folder);
/* True if the drop-in run-as.conf gives normal access. */
bool sandbox_is_opened(const char *path);

#endif
