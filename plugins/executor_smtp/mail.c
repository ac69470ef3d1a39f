#include "mail.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/evp.h>

enum {
    SUBJECT_MAX = 240, /* bytes; longer ones are cut */
    WORD_BYTES = 45,   /* of one encoded word, which has at most 75 characters (RFC 2047, section 2) */
    LINE_MAX_QP = 76,  /* characters of a quoted-printable line (RFC 2045, section 6.7) */
};

/* ---- Header ---- */

static bool is_continuation(char c)
{
    return ((unsigned char)c & 0xc0) == 0x80;
}

/* Cuts at `max` bytes, but not within a character. */
static size_t cut(const char *text, size_t max)
{
    size_t size = strlen(text);

    if (size > max) {
        for (size = max; size > 0 && is_continuation(text[size]); size--) {
        }
    }
    return size;
}

/* Plain if it is printable ASCII and does not look encoded. Otherwise encoded words, so that no byte of it can end the
 * header. */
static void put_subject(FILE *out, const char *subject)
{
    char line[SUBJECT_MAX + 1];
    unsigned char encoded[(SUBJECT_MAX + 2) / 3 * 4 + 1];
    size_t size = cut(subject, SUBJECT_MAX);
    bool plain = strstr(subject, "=?") == NULL;

    for (size_t i = 0; i < size; i++) {
        unsigned char c = (unsigned char)subject[i];
        line[i] = c < 0x20 || c == 0x7f ? ' ' : (char)c;
        plain = plain && c < 0x7f;
    }
    line[size] = '\0';
    (void)fputs("Subject: ", out);
    if (plain) {
        (void)fputs(line, out);
    }
    for (size_t at = 0; !plain && at < size;) {
        size_t part = cut(line + at, WORD_BYTES);
        part = part > 0 ? part : size - at; /* invalid UTF-8 without an end */
        (void)fputs(at > 0 ? "\r\n =?UTF-8?B?" : "=?UTF-8?B?", out);
        (void)EVP_EncodeBlock(encoded, (const unsigned char *)line + at, (int)part);
        (void)fprintf(out, "%s?=", encoded);
        at += part;
    }
    (void)fputs("\r\n", out);
}

static void put_date(FILE *out, int64_t unix_s)
{
    static const char days[] = "SunMonTueWedThuFriSat", months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    time_t seconds = (time_t)unix_s;
    struct tm t;

    if (gmtime_r(&seconds, &t) != NULL) {
        (void)fprintf(out, "Date: %.3s, %02d %.3s %d %02d:%02d:%02d +0000\r\n", days + (ptrdiff_t)t.tm_wday * 3,
                      t.tm_mday, months + (ptrdiff_t)t.tm_mon * 3, t.tm_year + 1900, t.tm_hour, t.tm_min, t.tm_sec);
    }
}

static void put_head(FILE *out, const struct mail_head *head)
{
    put_date(out, head->unix_s);
    (void)fprintf(out, "From: %s<%s>\r\nTo: ", head->names_chronos ? "Chronos " : "", head->from);
    for (const struct curl_slist *at = head->to; at != NULL; at = at->next) {
        (void)fprintf(out, "%s%s", at->data, at->next != NULL ? ",\r\n " : "\r\n");
    }
    put_subject(out, head->subject);
    /* Auto-Submitted prevents answers of vacation programs (RFC 3834). */
    (void)fprintf(out,
                  "Message-ID: <%s%s>\r\nAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
                  "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n",
                  head->id, strchr(head->from, '@'));
}

/* ---- Body ---- */

/* Quoted-printable: every server passes it on unchanged, and no line is too long. */
static void put_body(FILE *out, const char *text)
{
    size_t column = 0;

    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        bool ends_line = text[1] == '\n' || text[1] == '\0';
        bool plain = (c > ' ' && c < 0x7f && c != '=') || (c == ' ' && !ends_line);
        if (c == '\n') {
            (void)fputs("\r\n", out);
            column = 0;
            continue;
        }
        if (column + (plain ? 1 : 3) >= LINE_MAX_QP) {
            (void)fputs("=\r\n", out);
            column = 0;
        }
        if (plain) {
            (void)fputc(c, out);
        } else {
            (void)fprintf(out, "=%02X", (unsigned)c);
        }
        column += plain ? 1 : 3;
    }
    (void)fputs("\r\n", out);
}

char *mail_write(const struct mail_head *head, const char *text, size_t *ret_size)
{
    char *mail = NULL;
    FILE *out = open_memstream(&mail, ret_size);

    if (out == NULL) {
        return NULL;
    }
    put_head(out, head);
    put_body(out, text);
    bool failed = ferror(out) != 0;
    failed = fclose(out) != 0 || failed;
    if (failed) {
        free(mail);
        return NULL;
    }
    return mail;
}
