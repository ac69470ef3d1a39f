/* The notifier that takes the place of cron's MAILTO. It reports the jobs with the tag `mailto`. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_MAIL_H
#define CHRONOS_CTL_MIGRATE_MAIL_H

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

enum { MAIL_ADDRESSES_SIZE = 1024, MAIL_DOMAIN_SIZE = 256, MAIL_NAME_SIZE = 64, MAIL_WORDS_MAX = 20 };

struct mail_notifier {
    char name[MAIL_NAME_SIZE];
    char tag[sizeof "mailto=" + JOB_TAG_VALUE_MAX];
    char recipients[MAIL_ADDRESSES_SIZE]; /* separated by commas */
    char sender[MAIL_ADDRESSES_SIZE];
};

/* False: `mailto` is no list of plain addresses, or is too long for a tag. `mailfrom` may be NULL; unless it is a plain
 * address, the sender is root. `domain` completes bare names. */
bool mail_notifier_init(struct mail_notifier *ret, const char *mailto, const char *mailfrom, const char *domain);
/* Writes a name such as "mail-ops" for a list of plain addresses. It leaves room for a number. */
void mail_notifier_name(const char *recipients, char out[MAIL_NAME_SIZE]);
/* Writes the arguments with which chronosctl creates it, and a NULL. They point into `notifier`. */
void mail_notifier_words(const struct mail_notifier *notifier, const char *out[MAIL_WORDS_MAX]);
/* Appends the same as a command for a shell. */
void mail_notifier_append_command(const struct mail_notifier *notifier, struct buffer *out);

/* Writes the domain with which this machine's mail server completes bare names: /etc/mailname, or else the full host
 * name. Unlike the rest, this is not pure. */
void mail_domain_read(char out[MAIL_DOMAIN_SIZE]);

#endif
