/* Hexadecimal, base64, and the text of files. Pure functions. */
#ifndef CHRONOS_LIB_BASE_ENCODING_H
#define CHRONOS_LIB_BASE_ENCODING_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/base/buffer.h"

/* The value of a digit in lower or upper case; -1: not a hexadecimal digit. */
int hex_value(char c);
/* Writes 2 * `size` digits in lower case, and a NUL. */
void hex_format(const void *data, size_t size, char *out);
/* Reads exactly 2 * `size` digits. False leaves `out` unchanged. */
bool hex_parse(struct bytes text, void *out, size_t size);

/* RFC 4648. */
enum base64_form {
    BASE64_STANDARD, /* with "+", "/" and padding */
    BASE64_URL,      /* with "-" and "_", without padding */
};

/* Writes at most (size + 2) / 3 * 4 characters, and a NUL. Returns the number of characters. */
size_t base64_format(enum base64_form form, const void *data, size_t size, char *out);
/* Accepts only text that base64_format writes: no white space, and no bits after the last byte. False also if the bytes
 * exceed `capacity`; a part of `out` may then be overwritten. */
bool base64_parse(enum base64_form form, struct bytes text, void *out, size_t capacity, size_t *ret_size);
/* The same two, appending to a buffer. base64_read is false also if the buffer has failed. */
void base64_append(enum base64_form form, struct buffer *out, const void *data, size_t size);
bool base64_read(enum base64_form form, struct bytes text, struct buffer *out);

/* The text after the UTF-8 byte order mark, if it has one; never NULL. */
struct bytes text_without_mark(const void *text, size_t size);
/* The same for a string. The result points into `text`. */
const char *string_without_mark(const char *text);
/* Sets *ret to the content without its byte order mark. Returns NULL, or a sentence for the user if the content has a
 * NUL byte, as UTF-16 has. The caller checks for UTF-8 where its format needs that. */
must_use const char *text_of_file(struct bytes content, struct bytes *ret);

#endif
