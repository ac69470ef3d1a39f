/* The lines that a machine's cron starts by the clock: all but those of @reboot and those that it ignores. Blocks, and
 * changes nothing. */
#ifndef CHRONOS_LIB_CRONTAB_TIMED_H
#define CHRONOS_LIB_CRONTAB_TIMED_H

#include "lib/crontab/table.h"

struct cron_timed_line {
    const struct cron_line *line;
    const char *path;
    struct bytes script; /* with a NUL; empty: the entry describes the line exactly. See lib/crontab/script.h */
    uint64_t file_stamp; /* changes with the file */
    bool is_quiet;       /* cronie writes nothing about it to syslog */
};

struct cron_timed_reading {
    void (*visit)(void *arg, const struct cron_timed_line *line);
    /* Whether an earlier reading had lines of this file. Debian's cron ignores a file that names an unknown user, but
     * keeps one that it has loaded before the user was deleted. */
    bool (*was_loaded)(void *arg, uint64_t file_stamp);
    /* Cron ignores this file, which has lines and is no leftover of a deleted user. `line`: the cause, or 0. */
    void (*ignore)(void *arg, const char *path, uint32_t line, enum cron_obstacle obstacle);
    /* Cron skips this line, and runs the others of its file. Only the first one of a file. */
    void (*skip)(void *arg, const char *path, uint32_t line, enum cron_obstacle obstacle);
    void *arg;
    bool lacks_user; /* result: a user was not found, which can change without a change of a file */
};

/* Visits each line that a job or a script can run exactly, also after an error. The error is the first file that cannot
 * be read (IO), or the first line that neither can run (INVALID). NO_MEMORY. */
must_use enum status cron_timed_read(const struct cron_system *system, struct cron_timed_reading *reading,
                                     struct error *err);

#endif
