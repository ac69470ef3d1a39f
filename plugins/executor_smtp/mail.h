/* Writes an e-mail (RFC 5322): plain text in UTF-8, whatever job names and errors contain. */
#ifndef EXECUTOR_SMTP_MAIL_H
#define EXECUTOR_SMTP_MAIL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <curl/curl.h>

struct mail_head {
    const char *from;            /* checked addresses */
    const struct curl_slist *to; /* "<address>" */
    const char *subject;         /* any text */
    const char *id;              /* the same for each attempt, so that receivers can drop a second copy */
    int64_t unix_s;
    bool names_chronos; /* as the sender */
};

/* Release the result with free(). NULL: out of memory. */
char *mail_write(const struct mail_head *head, const char *text, size_t *ret_size);

#endif
