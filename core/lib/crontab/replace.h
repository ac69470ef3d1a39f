/* Replaces a crontab by one rename, so that cron sees either the old or the new file. Blocks. */
#ifndef CHRONOS_LIB_CRONTAB_REPLACE_H
#define CHRONOS_LIB_CRONTAB_REPLACE_H

#include "lib/base/clock.h"
#include "lib/crontab/system.h"

struct replacement {
    const char *root, *path; /* as for cron_file_read */
    const struct cron_file *old;
    struct bytes text;
    const struct clock *clock;
    int64_t latest_ms; /* of the rename, on the wall clock */
};

/* The new file has the owner, mode and extended attributes of the old one, and another modification time: otherwise
 * Debian's cron does not read it. *ret_ms: a time in the last minute that cron has run by the old file.
 *
 * After an error the crontab is as it was. STALE: it is no longer `old`, another caller is writing, or `latest_ms` has
 * passed; try again. FORBIDDEN: the path is not that of a crontab, or has a link. */
must_use enum status crontab_replace(const struct replacement *replacement, int64_t *ret_ms, struct error *err);
/* Removes the draft that a crash has left beside this crontab. */
void crontab_remove_draft(const char *root, const char *path);
/* Whether both describe one file, without a change in between. */
bool crontab_is_unchanged(const struct stat *a, const struct stat *b);

#endif
