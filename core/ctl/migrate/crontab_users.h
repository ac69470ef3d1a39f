/* Asks this machine whether a word of a crontab is a user or a program. */
#ifndef CHRONOS_CTL_MIGRATE_CRONTAB_USERS_H
#define CHRONOS_CTL_MIGRATE_CRONTAB_USERS_H

#include "ctl/migrate/migrate.h"

/* Questions to the system about users and programs are slow, and serve only a guess or a warning. So each kind stops
 * after this many, which the caller counts in `lookups`. */
enum { CRONTAB_LOOKUPS_MAX = 1000 };

/* Uses `options` if set; otherwise the text, the path, and the users and programs of this machine. GUESS, with a
 * warning, if these do not decide or the file is no crontab. */
enum crontab_format crontab_find_format(struct bytes text, const struct crontab_options *options,
                                        struct migration *migration);

/* True if the first word is a user of this machine but no program, in the usual directories or in `path` (the PATH of
 * the crontab). */
bool crontab_begins_with_user(const char *command, const char *path, unsigned *lookups);

#endif
