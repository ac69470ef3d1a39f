/* Measures, parses, builds and converts the JSON of large files. */
#ifndef CHRONOS_MODEL_FILES_JSON_H
#define CHRONOS_MODEL_FILES_JSON_H

#include <stdbool.h>
#include <stddef.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* --- json_size.c --- */

/* Measures JSON, so that a reader can refuse a text before it has the tree in memory. Pure. */

struct json_size {
    size_t values;  /* also lists and objects, but no keys */
    size_t members; /* of the largest object */
    bool is_closed; /* each bracket and quote is closed */
};
/* Also accepts several values, and text that is not JSON. A parser makes no more values of it than this counts. */
struct json_size json_size_of_text(const char *text, size_t size);

struct json_weight {
    size_t values, keys, bytes; /* bytes: of keys and strings */
    size_t depth;               /* of lists and objects; 0 for a single value */
    size_t members;             /* of the largest object */
};
struct json_weight json_weight_of(const cJSON *value);

/* --- json_lines.c --- */

/* NDJSON: one JSON value per line, the form in which logs and other tools write lists of jobs. */

/* True if the first line that is not empty is a complete JSON value and another one follows. */
bool json_lines_detect(const char *text, size_t size);

/* *ret is an array with one element for each line that is not empty; objects and lists know their line (yaml_line_of).
 * MALFORMED with "label:line: ...", or NO_MEMORY. Free it with cJSON_Delete. */
must_use enum status json_lines_parse(const char *text, size_t size, const char *label, cJSON **ret, struct error *err);

/* --- lines.c --- */

/* Gives each value its line, as yaml_to_json does. json_parse has made the tree of this text. */
void json_set_lines(cJSON *tree, const char *text, size_t size, uint32_t first_line);

/* --- json_arena.c --- */

/* An arena allocator for the JSON tree of a large file. With malloc, a value and its two texts take twice as much. The
 * trees may be changed and deleted as usual. One thread. */

struct json_arena;

/* cJSON allocates from the new arena until json_arena_end, and with malloc if that is full. The arena is for `values`
 * from a text of `size` bytes. `older` (may be NULL) then belongs to it. NULL: out of memory. */
struct json_arena *json_arena_begin(struct json_arena *older, size_t values, size_t size);
void json_arena_end(void);
/* Delete its trees first. Returns the older arena, or NULL. */
struct json_arena *json_arena_free(struct json_arena *arena);

/* --- json_to_yaml.c --- */

/* Writes JSON values as YAML that every YAML reader, also an old one, reads as the same values. */

/* The elements of one array of a document, for a writer that needs only one of them at a time. */
struct json_stream {
    const cJSON *array;              /* an empty array in the document, which stands for the elements */
    const cJSON *(*next)(void *arg); /* NULL: the end. An element is valid until the next call */
    void *arg;
};
/* Returns the child of `parent` that follows `child` (NULL: the first one), or NULL. `stream` may be NULL. */
static inline const cJSON *json_stream_next(const struct json_stream *stream, const cJSON *parent, const cJSON *child)
{
    if (stream != NULL && parent == stream->array)
        return stream->next(stream->arg);
    return child != NULL ? child->next : parent->child;
}

/* Appends one document. NO_MEMORY, TOO_LARGE (the buffer's limit), or INTERNAL with libyaml's message. */
must_use enum status json_to_yaml(const cJSON *value, struct buffer *out, struct error *err);
/* The same with a stream, which may be NULL. Its function may take the text out of `out`. */
must_use enum status json_stream_to_yaml(const cJSON *value, const struct json_stream *stream, struct buffer *out,
                                         struct error *err);

#endif
