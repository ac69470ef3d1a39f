#include "ctl/commands/notifier/mail_url.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"

static enum status refuse_form(struct error *err)
{
    return error_set(err, STATUS_INVALID,
                     "write smtp://[USER@]HOST[:PORT], or smtps://... for a port that begins with TLS");
}

/* `end` points to an "@", which also ends an escape. */
static enum status read_user(const char *at, const char *end, struct mail_url *url, struct error *err)
{
    if (memchr(at, ':', (size_t)(end - at)) != NULL)
        return error_set(err, STATUS_INVALID,
                         "the URL must not contain a password; store it with \"variable set NAME --secret\", and "
                         "write --password '${var:NAME}'");

    for (size_t size = 0; at < end; at++) {
        unsigned char c = (unsigned char)*at;
        const bool is_escape = c == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2]);
        if (is_escape) {
            c = (unsigned char)strtol((const char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 2;
        }
        if (c < ' ' || size == sizeof url->user - 1)
            return error_set(err, STATUS_INVALID, "the user has a control character, or more than %zu bytes",
                             sizeof url->user - 1);
        url->user[size++] = (char)c;
    }
    return url->user[0] != '\0' ? STATUS_OK : refuse_form(err);
}

static enum status read_host(const char **at, struct mail_url *url, struct error *err)
{
    const bool is_ipv6 = **at == '[';
    const char *host = *at + is_ipv6;
    const size_t size = strspn(
        host, is_ipv6 ? DIGITS "abcdefABCDEF:." : DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._");
    const bool fits = size > 0 && size < sizeof url->host;
    if (!fits || (is_ipv6 && host[size] != ']'))
        return refuse_form(err);

    memcpy(url->host, host, size);
    *at = host + size + is_ipv6;
    return STATUS_OK;
}

static enum status read_port(const char **at, struct mail_url *url, struct error *err)
{
    if (**at != ':')
        return STATUS_OK;

    const size_t digits = strspn(*at + 1, DIGITS);
    const long port = digits > 0 ? strtol(*at + 1, NULL, 10) : 0;
    if (port < 1 || port > 65535)
        return error_set(err, STATUS_INVALID, "the port must be a number from 1 to 65535");

    url->port = (int)port;
    *at += 1 + digits;
    return STATUS_OK;
}

enum status mail_url_parse(const char *text, struct mail_url *ret, struct error *err)
{
    *ret = (struct mail_url){.begins_with_tls = strncasecmp(text, "smtps://", strlen("smtps://")) == 0};
    if (!ret->begins_with_tls && strncasecmp(text, "smtp://", strlen("smtp://")) != 0)
        return refuse_form(err);

    const char *at = text + strlen("smtp://") + ret->begins_with_tls;
    const char *user_end = strrchr(at, '@');
    if (user_end != NULL) {
        TRY(read_user(at, user_end, ret, err));
        at = user_end + 1;
    }

    TRY(read_host(&at, ret, err));
    TRY(read_port(&at, ret, err));
    return at[*at == '/'] == '\0' ? STATUS_OK : refuse_form(err);
}
