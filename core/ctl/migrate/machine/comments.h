/* What the comments of a crontab mean for the import. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_MACHINE_COMMENTS_H
#define CHRONOS_CTL_MIGRATE_MACHINE_COMMENTS_H

#include "lib/base/buffer.h"

/* Returns the tool that writes this crontab: its name, "" if a comment only says that there is one, or NULL. */
const char *crontab_find_tool(struct bytes text);
/* Whether the text has too many bytes of comments in a row for cronie, which then refuses a user's whole crontab. */
bool crontab_overflows_cronie(struct bytes text);

#endif
