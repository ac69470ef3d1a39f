#include "ctl/migrate/mail.h"

#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"

enum { NAME_KEPT = 40 }; /* of the first recipient, in the name of the notifier */

static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@._+-";

/* Copies a list of addresses without its blanks. An address without a domain gets `domain`. False: the text is
 * no such list. */
static bool read_addresses(const char *text, const char *domain, char out[MAIL_ADDRESSES_SIZE])
{
    for (size_t used = 0;; text++) {
        text += strspn(text, " ");
        const size_t size = strspn(text, plain);
        const bool is_bare = memchr(text, '@', size) == NULL;
        used += (size_t)snprintf(out + used, MAIL_ADDRESSES_SIZE - used, "%s%.*s%s%s", used > 0 ? "," : "", (int)size,
                                 text, is_bare ? "@" : "", is_bare ? domain : "");
        if (size == 0 || used >= MAIL_ADDRESSES_SIZE)
            return false;

        text += size + strspn(text + size, " ");
        if (*text != ',')
            return *text == '\0';
    }
}

void mail_notifier_name(const char *recipients, char out[MAIL_NAME_SIZE])
{
    recipients += strspn(recipients, " ");
    const size_t size = strspn(recipients, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    (void)snprintf(out, MAIL_NAME_SIZE, "mail-%.*s", size < NAME_KEPT ? (int)size : NAME_KEPT, recipients);
}

bool mail_notifier_init(struct mail_notifier *ret, const char *mailto, const char *mailfrom, const char *domain)
{
    if (strlen(mailto) > JOB_TAG_VALUE_MAX || !read_addresses(mailto, domain, ret->recipients))
        return false;

    mail_notifier_name(ret->recipients, ret->name);
    (void)snprintf(ret->tag, sizeof ret->tag, "mailto=%s", mailto);

    if (mailfrom == NULL || !read_addresses(mailfrom, domain, ret->sender))
        (void)snprintf(ret->sender, sizeof ret->sender, "root@%s", domain);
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

/* False: the first line of the text is no domain. */
static bool take_domain(const char *text, char out[MAIL_DOMAIN_SIZE])
{
    const size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-");
    const bool is_whole = text[size] == '\0' || text[size] == '\n';
    if (size == 0 || size >= MAIL_DOMAIN_SIZE || !is_whole)
        return false;

    (void)snprintf(out, MAIL_DOMAIN_SIZE, "%.*s", (int)size, text);
    return true;
}

void mail_domain_read(char out[MAIL_DOMAIN_SIZE])
{
    struct error ignored; /* only Debian has this file */
    auto_buffer struct buffer mailname = {.limit = MAIL_ADDRESSES_SIZE};
    const enum status status = file_read("/etc/mailname", &mailname, &ignored);
    if (status == STATUS_OK && mailname.size > 0 && take_domain(mailname.data, out))
        return;

    char host[MAIL_DOMAIN_SIZE] = "";
    (void)gethostname(host, sizeof host - 1); /* or it stays empty */
    if (!take_domain(host, out))
        (void)take_domain("localhost", out);

    struct addrinfo *found = NULL;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_flags = AI_CANONNAME}, &found) != 0)
        return;
    if (found->ai_canonname != NULL && strncmp(found->ai_canonname, "localhost", strlen("localhost")) != 0)
        (void)take_domain(found->ai_canonname, out);
    freeaddrinfo(found);
}
