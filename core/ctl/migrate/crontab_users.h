/* Finds the users that the lines of a crontab run as. Files below /etc name a user in each line and crontabs of users
 * do not, but neither states its kind. */
#ifndef CHRONOS_CTL_MIGRATE_CRONTAB_USERS_H
#define CHRONOS_CTL_MIGRATE_CRONTAB_USERS_H

#include "ctl/migrate/migrate.h"

/* Questions to the system about users and programs are slow, and serve only a guess or a warning. So each kind stops
 * after this many, which the caller counts in `lookups`. */
enum { CRONTAB_LOOKUPS_MAX = 1000 };

/* SYSTEM if a user follows each schedule. Uses `options` if set; otherwise the lines between `text` and `end`, each
 * ended by a NUL, the path, and the users and programs of this machine. GUESS, with a warning, if these do not
 * decide. */
enum crontab_format crontab_find_format(const char *text, const char *end, const struct crontab_options *options,
                                        struct migration *migration);

/* True if the first word is a user of this machine but no program, in the usual directories or in `path` (the PATH of
 * the crontab, or NULL). */
bool crontab_begins_with_user(const char *command, const char *path, unsigned *lookups);

#endif
