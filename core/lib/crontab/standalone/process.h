/* What the crontabs of --jobs take from the process that reads them: its time zone and its users. All calls block. */
#ifndef CHRONOS_LIB_CRONTAB_STANDALONE_PROCESS_H
#define CHRONOS_LIB_CRONTAB_STANDALONE_PROCESS_H

#include "lib/base/file.h"
#include "lib/crontab/entry.h"
#include "lib/crontab/syntax.h"

/* Names the zone whose time `date` shows. If the machine has no name for its rules, the name is ZONEINFO_LOCAL. Returns
 * a warning, or NULL. Call it before any thread loads a zone. */
const char *cron_process_zone(char name[CRON_ZONE_MAX + 1]);

enum { CRON_HOME_SIZE = 256 };

/* What the place of a crontab says about it. */
struct cron_origin {
    const char *owner;                /* the name of a file in cron's spool or in /etc/crontabs; otherwise NULL */
    bool is_of_busybox;               /* in /etc/crontabs, or by --dialect; only then are the other fields set */
    bool lacks_home;                  /* the owner's home directory does not exist */
    bool lacks_own_home;              /* this process cannot enter the home directory of its user */
    bool is_ignored, has_other_shell; /* by BusyBox: root does not own the file; SHELL of this process is not sh */
    const char *search_path;          /* PATH of this process, or NULL */
    char own_home[CRON_HOME_SIZE];    /* the home directory of this process's user if HOME differs; otherwise "" */
};
struct cron_origin cron_process_find_origin(const char *path, bool has_busybox_dialect); /* borrows from the path */

enum cron_user {
    CRON_USER_UNKNOWN,
    CRON_USER_OWN,
    CRON_USER_OTHER,
    CRON_USER_DENIED, /* another user, and this process is not root */
};
enum cron_user cron_process_find_user(const char *name);
bool cron_process_has_program(const char *name, const char *path); /* `path` NULL: the PATH of this process */
bool cron_process_find_program(const char *name, const char *path, char file[FILE_PATH_SIZE]);

/* Appends a warning, after a newline, for each way in which the directory and the environment of this process make
 * the command differ from its run under cron or BusyBox's crond (inherited.c). */
void cron_process_remark_on_entry(const struct cron_entry *entry, enum cron_dialect dialect,
                                  const struct cron_origin *origin, struct buffer *out);

#endif
