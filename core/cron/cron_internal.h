/* Shared by the files of this module. */
#ifndef CHRONOS_CRON_CRON_INTERNAL_H
#define CHRONOS_CRON_CRON_INTERNAL_H

#include "base/codec.h"

/* A text with its NUL, so that a reader can point to it. */
void cron_put_text(struct buffer *out, const char *text);
/* "" and `failed` unless a UTF-8 text of at most `max` bytes follows. */
const char *cron_take_text(struct reader *reader, size_t max);
/* Appends the text with "?" for each byte that is not UTF-8. */
void cron_append_utf8(struct buffer *out, const char *text, size_t size);
/* The first 16 bytes of the SHA-256. */
void cron_hash(struct bytes bytes, uint8_t out[16]);

#endif
