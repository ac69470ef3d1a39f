/* The command of a notifier that mails as cron does. It calls cron's mail program with cron's arguments and headers, so
 * that program completes bare names and chooses the sender as before. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_MACHINE_SENDMAIL_H
#define CHRONOS_CTL_MIGRATE_MACHINE_SENDMAIL_H

#include "lib/base/buffer.h"
#include "lib/crontab/entry.h"

#define SENDMAIL "/usr/sbin/sendmail"

struct cron_mail {
    enum cron_flavour flavour;
    const char *program; /* the value of cronie's -m; NULL: sendmail */
    const char *user;    /* of the line */
    const char *to;
    const char *from; /* MAILFROM; NULL: not set */
};

/* Appends a script for /bin/sh. False: a shell or the mail program could read one of the texts as more than text. */
must_use bool cron_mail_write_command(const struct cron_mail *mail, struct buffer *out);

#endif
