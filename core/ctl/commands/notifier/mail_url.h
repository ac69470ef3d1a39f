/* The URL of a mail server: smtp://[USER@]HOST[:PORT], or the same with smtps. Pure. */
#ifndef CHRONOS_CTL_COMMANDS_NOTIFIER_MAIL_URL_H
#define CHRONOS_CTL_COMMANDS_NOTIFIER_MAIL_URL_H

#include <stdbool.h>

#include "lib/base/error.h"

struct mail_url {
    bool begins_with_tls;
    char user[257]; /* "": no login. The URL may have "@" or "%40" in it */
    char host[254]; /* without the brackets of an IPv6 address */
    int port;       /* 0: the usual one */
};
/* INVALID. The message never quotes the URL, which may have a password. */
must_use enum status mail_url_parse(const char *text, struct mail_url *ret, struct error *err);

#endif
