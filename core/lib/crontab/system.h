/* The cron of a machine, and its files. All functions block, and change nothing. Paths are those on the host, without
 * the root. */
#ifndef CHRONOS_LIB_CRONTAB_SYSTEM_H
#define CHRONOS_LIB_CRONTAB_SYSTEM_H

#include <sys/stat.h>

#include "lib/base/error.h"
#include "lib/crontab/entry.h"
#include "lib/crontab/obstacle.h"

enum { CRON_FILE_SIZE_MAX = 4 << 20, CRON_DEFAULT_PATH_SIZE = 256 };

struct cron_system {
    /* "" for this machine; borrowed. Another folder is for tests: it has Debian's cron unless it has a program of cron,
     * its files may belong to the caller in place of any user, and users are those of its etc/passwd, if it has one. */
    const char *root;
    bool is_installed;
    bool is_running; /* true with a root */
    enum cron_flavour flavour;
    const char *spool;                    /* the folder of users' crontabs that this cron reads */
    char zone[CRON_ZONE_MAX + 1];         /* "": no name is known to have the rules that cron uses */
    char machine_zone[CRON_ZONE_MAX + 1]; /* likewise of other programs, which lack cron's TZ */
    char default_path[CRON_DEFAULT_PATH_SIZE];
    /* From its version, arguments and environment (lib/crontab/daemon.h): */
    bool takes_empty_values; /* Debian's cron since 3.0pl1-187: "NAME=" without quotes */
    bool has_lsb_names;      /* Debian's -l */
    bool permits_any_file;   /* cronie's -p */
    bool is_clustered;       /* cronie's -c */
    bool has_random_delay, expands_addresses;
    int random_delay_minutes; /* RANDOM_DELAY in the environment of cronie */
    bool has_strict_ranges;   /* cronie before 1.6 refuses "1~5" and "5-1" */
    bool has_line_options;    /* cronie since 1.7 reads "-n" before a command */
    /* From cron_system_emulate: */
    bool is_emulated;
    uint64_t seed; /* differs between machines */
};
void cron_system_read(const char *root, struct cron_system *ret);
void cron_system_read_program(const char *root, struct cron_system *ret); /* faster, and without the zones */
/* For an agent that replaces this cron: readers of crontabs then make cron's own choices (lib/crontab/emulation.h). */
void cron_system_emulate(struct cron_system *system);

/* The IANA name of the machine's time zone; not checked. False, and "UTC", if it is unknown. */
bool cron_machine_zone(const char *root, char *out, size_t out_size);

/* True for /etc/crontab, and for a file directly in /etc/cron.d or in a spool of users' crontabs. */
bool cron_path_is_crontab(const char *path);
/* The owner of a user's crontab: "ann" for /var/spool/cron/crontabs/ann. Points into `path`; NULL for other files. */
const char *cron_path_owner(const char *path);

/* True for a file of /etc/cron.d that this cron ignores because of its name, such as "backup.sh" or "x.dpkg-old". */
bool cron_path_is_passed_over(enum cron_flavour flavour, const char *path);

struct cron_file {
    struct buffer text;
    struct stat status;       /* of the descriptor that was read */
    enum cron_note_kind note; /* after a failure: UNREADABLE, HUGE, LINK or SPECIAL */
    bool is_linked;           /* a scan has followed a symbolic link to it */
};
/* Reads a regular file. Follows no link in the last part of the path, and opens no FIFO or device. NOT_FOUND: there is
 * no such file; IO: see `note`. Call cron_file_deinit in any case. */
must_use enum status cron_file_read(const char *root, const char *path, struct cron_file *ret, struct error *err);
void cron_file_deinit(struct cron_file *file); /* erases the text */

/* Why cron ignores this whole crontab, or NONE. Asks for users, which can be slow. *ret_line: the line that causes it,
 * or 0. */
enum cron_obstacle cron_file_obstacle(const struct cron_system *system, const char *path, const struct cron_file *file,
                                      uint32_t *ret_line);
/* Whether a spool has a regular file of this name. */
bool cron_user_has_crontab(const char *root, const char *name);
/* False also if the lookup fails. `ret_uid` may be NULL. */
bool cron_system_has_user(const struct cron_system *system, const char *name, uid_t *ret_uid);

#endif
