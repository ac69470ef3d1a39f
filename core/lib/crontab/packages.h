/* Asks dpkg and rpm which crontabs belong to packages. Blocks. */
#ifndef CHRONOS_LIB_CRONTAB_PACKAGES_H
#define CHRONOS_LIB_CRONTAB_PACKAGES_H

#include "lib/base/buffer.h"

/* Appends each path below /etc/cron.d, and /etc/crontab, that a package owns, with a newline before and after it.
 * `paths` has those of interest, each with a NUL. Returns NULL, or the database that it cannot read. */
const char *cron_packages_list(const char *root, struct bytes paths, struct buffer *out);

#endif
