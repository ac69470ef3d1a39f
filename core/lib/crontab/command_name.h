/* Suggests a name for the job of a shell command. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_COMMAND_NAME_H
#define CHRONOS_LIB_CRONTAB_COMMAND_NAME_H

#include "lib/base/buffer.h"

/* "/usr/bin/mail_log.pl >/dev/null" gives "mail_log", "cd /srv && git pull" gives "git-pull". May be empty. */
void command_name(const char *command, struct buffer *out);

#endif
