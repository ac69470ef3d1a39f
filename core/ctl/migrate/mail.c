#include "ctl/migrate/mail.h"

#include <stdio.h>

enum { NAME_KEPT = 40 }; /* of the first recipient, in the name of the notifier */

static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@._+-";

/* Copies a list of addresses without its blanks. An address without a domain is local, as in cron. False: the text is
 * no such list. */
static bool read_addresses(const char *text, char out[MAIL_ADDRESSES_SIZE])
{
    for (size_t used = 0;; text++) {
        text += strspn(text, " ");
        const size_t size = strspn(text, plain);
        const char *domain = memchr(text, '@', size) == NULL ? "@localhost" : "";
        used += (size_t)snprintf(out + used, MAIL_ADDRESSES_SIZE - used, "%s%.*s%s", used > 0 ? "," : "", (int)size,
                                 text, domain);
        if (size == 0 || used >= MAIL_ADDRESSES_SIZE)
            return false;

        text += size + strspn(text + size, " ");
        if (*text != ',')
            return *text == '\0';
    }
}

bool mail_notifier_init(struct mail_notifier *ret, const char *mailto, const char *mailfrom)
{
    if (strlen(mailto) > JOB_TAG_VALUE_MAX || !read_addresses(mailto, ret->recipients))
        return false;

    const size_t user_size = strcspn(ret->recipients, "@+");
    (void)snprintf(ret->name, sizeof ret->name, "mail-%.*s", user_size < NAME_KEPT ? (int)user_size : NAME_KEPT,
                   ret->recipients);
    (void)snprintf(ret->tag, sizeof ret->tag, "mailto=%s", mailto);

    if (mailfrom == NULL || !read_addresses(mailfrom, ret->sender))
        memcpy(ret->sender, ret->recipients, sizeof ret->sender);
    ret->sender[strcspn(ret->sender, ",")] = '\0';
    return true;
}

void mail_notifier_words(const struct mail_notifier *notifier, const char *out[MAIL_WORDS_MAX])
{
    /* clang-format off */
    const char *const words[MAIL_WORDS_MAX] = {
        "notifier", "set", notifier->name, "--tag", notifier->tag, "--email", notifier->recipients,
        "--smtp", "smtp://localhost", "--tls", "none", "--sender", notifier->sender,
        "--on", "recommended,success", "--skip-empty", "--last-lines", NULL};
    /* clang-format on */
    memcpy((void *)out, (const void *)words, sizeof words);
}

void mail_notifier_append_command(const struct mail_notifier *notifier, struct buffer *out)
{
    const char *words[MAIL_WORDS_MAX];
    mail_notifier_words(notifier, words);

    /* A blank in the tag is the only character that a shell would read. */
    buffer_append_string(out, "chronosctl");
    for (const char **word = words; *word != NULL; word++)
        buffer_appendf(out, strchr(*word, ' ') != NULL ? " '%s'" : " %s", *word);
}
