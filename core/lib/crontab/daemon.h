/* The arguments and the environment of a machine's cron. Blocks, and changes nothing. `root` is as in struct
 * cron_system. */
#ifndef CHRONOS_LIB_CRONTAB_DAEMON_H
#define CHRONOS_LIB_CRONTAB_DAEMON_H

#include <sys/types.h>

#include "lib/base/buffer.h"

#define CRON_PID_FILE "/run/crond.pid" /* of Debian's cron and of cronie */

/* The process that the pid file of cron names. 0: it does not run, or there is a root. */
pid_t cron_daemon_pid(const char *root);

struct cron_daemon {
    pid_t pid;
    struct buffer arguments, environment; /* texts, each with a NUL; at most 256 KiB each */
};
/* Those of the process. Without one, those that its service would get, so that a stop of cron changes no entry. */
void cron_daemon_read(const char *root, struct cron_daemon *ret);
void cron_daemon_deinit(struct cron_daemon *daemon);

/* All borrow their result. NULL: cron does not have it. "" for an option without a value. */
const char *cron_daemon_option(const struct cron_daemon *daemon, char letter);
const char *cron_daemon_variable(const struct cron_daemon *daemon, const char *name);
const char *cron_daemon_program(const struct cron_daemon *daemon);
/* The first argument that is not one of these options. */
const char *cron_daemon_other_option(const struct cron_daemon *daemon, const char *letters);

#endif
