/* Reads texts as the Go libraries of dkron do. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_DKRON_TEXT_H
#define CHRONOS_CTL_MIGRATE_DKRON_TEXT_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

/* "1h30m", "1.5s", "250ms". Cuts to milliseconds, but not to 0. False: no duration, negative, or over ten years. */
bool go_duration_read(const char *text, int64_t *ret_ms);
/* "true", "True", "t", "1" and so on. False: it is neither true nor false. */
bool go_bool_read(const char *text, bool *ret);
/* Up to 18 decimal digits after an optional sign. */
bool go_int_read(const char *text, int64_t *ret);
/* The text without the white space of Unicode at both ends. */
struct bytes go_trim_space(const char *text, size_t size);
/* Decodes standard base64. False: it is none, or the bytes are no text. */
bool go_base64_read(const char *text, struct buffer *out);

/* Splits a command as go-shellwords 1.0.12 does; it expands nothing. NULL: it refuses the text, or finds no word.
 * *ret_rest: what it leaves out, from the first unquoted ; & | < > or the "2" of "2>"; "" if nothing. */
cJSON *go_words_read(const char *text, const char **ret_rest);

#endif
