/* The access that a systemd service gives the commands of jobs to a path. File permissions may restrict it further.
 * Paths must be absolute, without "." and "..". Links are not followed. Pure. */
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
    bool hides_processes; /* of other users */
    struct buffer mounts; /* each: its access as a digit, its path ("" for the root), NUL */
    struct buffer remote; /* the mounts that may wait for a server; each: its path, NUL */
};

/* `mountinfo` is the text of /proc/self/mountinfo. With more than SANDBOX_MOUNTS_BYTES_MAX, there is no unit. */
void sandbox_init(struct sandbox *sandbox, const char *mountinfo, bool has_no_new_privileges);
void sandbox_deinit(struct sandbox *sandbox); /* accepts a zeroed one */

/* `sandbox` NULL: the packaged service (packaging/systemd/chronos.service.in) without drop-ins. */
enum sandbox_access sandbox_access(const struct sandbox *sandbox, const char *path);
/* Borrowed; "" for the root. */
const char *sandbox_mount_point(const struct sandbox *sandbox, const char *path);
/* True if something below the folder is writable. */
bool sandbox_opens_below(const struct sandbox *sandbox, const char *folder);
/* False if an access to the path may wait for a server, as on NFS. The root file system counts as local. */
bool sandbox_is_local(const struct sandbox *sandbox, const char *path);
bool sandbox_is_below(const char *path, const char *folder); /* or is that directory */
/* Appends "cannot see homes or the machine's /tmp", or what else applies with the present drop-ins. NULL as above. */
void sandbox_describe(const struct sandbox *sandbox, struct buffer *out);

#endif
