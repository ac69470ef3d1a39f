/* Reads and writes JSON. Reading uses cJSON after strict checks; writing uses a small streaming writer over a
 * buffer. */
#ifndef CHRONOS_LIB_BASE_JSON_H
#define CHRONOS_LIB_BASE_JSON_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* Refuses, with line and column in the message: invalid UTF-8, syntax errors, trailing bytes, depth > JSON_DEPTH_MAX,
 * duplicate keys in one object, NUL in a string (also as \u0000), numbers that are not finite or have more than 63
 * characters (cJSON would cut them). STATUS_MALFORMED for all of these; STATUS_NO_MEMORY. Free *ret with cJSON_Delete.
 * Skips a byte order mark. Numbers keep the text that was written (lib/base/scalar.h). */
must_use enum status json_parse(const char *text, size_t size, cJSON **ret, struct error *err);
/* As json_parse, for one line of a longer text. An error names only the column, and the caller adds the line. */
must_use enum status json_parse_line(const char *text, size_t size, cJSON **ret, struct error *err);
/* As json_parse, for requests of clients, which the event loop handles. Refuses an object of more than JSON_MEMBERS_MAX
 * members, and more than JSON_VALUES_MAX values, with STATUS_TOO_LARGE, before it builds a tree. */
must_use enum status json_parse_request(const char *text, size_t size, cJSON **ret, struct error *err);
/* As json_parse_request, for a document of another service, of which the caller reads only a part. The tree keeps
 * duplicate keys. An escaped NUL or an unpaired surrogate becomes JSON_REPLACEMENT, and *ret_is_repaired says so. */
#define JSON_REPLACEMENT "\xef\xbf\xbd"
must_use enum status json_parse_foreign(const char *text, size_t size, cJSON **ret, bool *ret_is_repaired,
                                        struct error *err);

/* The entry of `known` (NULL-terminated) with the smallest edit distance to `word`. NULL if that is above 1 + length/3
 * or `word` is longer than NEAREST_WORD_MAX. */
const char *nearest_word(const char *word, const char *const *known);

/* Appends normalised JSON: no white space, members in their order. */
void json_print(struct buffer *out, const cJSON *value);

/* Streaming writer, which places the commas. A value without a key inside an object fails an assertion. */
enum { JSON_WRITER_DEPTH = 16 };
struct json_writer {
    struct buffer *out;
    uint8_t depth; /* 0: outside of every container; values written there get no comma between them */
    bool need_comma[JSON_WRITER_DEPTH];
    uint16_t objects; /* bit n: the container at depth n is an object */
    bool key_written; /* a key is written, its value follows */
};
struct json_writer json_writer_on(struct buffer *out);
void json_object_begin(struct json_writer *w);
void json_object_end(struct json_writer *w);
void json_array_begin(struct json_writer *w);
void json_array_end(struct json_writer *w);
void json_key(struct json_writer *w, const char *key);
void json_string(struct json_writer *w, const char *text);                    /* NULL writes null */
void json_string_bytes(struct json_writer *w, const void *data, size_t size); /* bad UTF-8 and NUL become U+FFFD */
void json_int(struct json_writer *w, int64_t value);
void json_number(struct json_writer *w, double value);
void json_thousandths(struct json_writer *w, uint32_t value); /* 1500 writes 1.5 */
void json_bool(struct json_writer *w, bool value);
void json_null(struct json_writer *w);
void json_tree(struct json_writer *w, const cJSON *value);           /* as json_print */
void json_raw(struct json_writer *w, const void *text, size_t size); /* `text` is JSON already */
void json_time(struct json_writer *w, int64_t unix_ms);              /* RFC 3339 string */
/* key + value in one call */
void json_member_string(struct json_writer *w, const char *key, const char *text);
void json_member_int(struct json_writer *w, const char *key, int64_t value);
void json_member_bool(struct json_writer *w, const char *key, bool value);
void json_member_time(struct json_writer *w, const char *key, int64_t unix_ms); /* 0 writes null */
void json_member_null(struct json_writer *w, const char *key);
void json_member_duration(struct json_writer *w, const char *key, int64_t ms);

#endif
