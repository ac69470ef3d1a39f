/* A list of warnings: things that are allowed, but often not intended. It keeps the order of the checks, and drops
 * duplicates and everything beyond 64 KiB of text.
 *
 * A response has the list twice, in the same order: "warnings" has sentences for people, and "warning_details" has an
 * object with a code for each sentence. */
#ifndef CHRONOS_LIB_BASE_MESSAGES_WARNINGS_H
#define CHRONOS_LIB_BASE_MESSAGES_WARNINGS_H

#include "lib/base/buffer.h"
#include "lib/base/messages/cause.h"

/* A zeroed list is empty and ready for use. */
struct warnings {
    struct buffer texts;   /* JSON strings separated by commas */
    struct buffer details; /* JSON objects separated by commas */
    uint32_t count;
    uint32_t advice_count; /* included in `count` */
};

/* Only `code` is required. */
struct warning {
    const char *code;               /* see lib/base/messages/cause.h */
    const char *field;              /* a JSON pointer; "/config/timeout" puts "config/timeout: " before the sentence */
    struct message_subject subject; /* if it is not the document of the request */
    const char *fix;                /* the corrected text */
    uint32_t fix_line;              /* `fix` replaces this line of the field; 0: it does not */
    bool is_advice;                 /* --fail-on warning counts it only on request */
    bool has_no_prefix;             /* the sentence does not begin with the field */
};

void warnings_init(struct warnings *warnings);
void warnings_deinit(struct warnings *warnings); /* leaves an empty list */

void warnings_put(struct warnings *warnings, const struct warning *warning, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The usual case. `pointer` is "" if the warning concerns no single field. */
#define warnings_add(warnings, stable_code, pointer, ...)                                                              \
    warnings_put((warnings), &(struct warning){.code = (stable_code), .field = (pointer)}, __VA_ARGS__)
/* For a warning about another job, a host or the like. */
#define warnings_add_about(warnings, stable_code, pointer, about, ...)                                                 \
    warnings_put((warnings), &(struct warning){.code = (stable_code), .field = (pointer), .subject = (about)},         \
                 __VA_ARGS__)

/* A response without warnings has neither field. */
bool warnings_empty(const struct warnings *warnings);
/* `text` is a whole sentence, as in "warnings". */
bool warnings_have(const struct warnings *warnings, const char *text);

/* Writes both fields of an object. `prefix` is put before their names, as in "standing_warnings". */
void warnings_write(const struct warnings *warnings, const char *prefix, struct json_writer *w);
/* Adds both fields to `object`, a complete JSON object. */
void warnings_append(const struct warnings *warnings, struct buffer *object);

/* Walks the warnings of a response:
 *
 *   for (struct warning_reader r = warnings_of(response); warnings_next(&r);)
 *
 * All texts point into the response. */
struct warning_reader {
    struct warning warning; /* `code` and `field` are never NULL */
    const char *text;       /* the whole sentence */
    const char *message;    /* the sentence without its field */
    const cJSON *next_text, *next_detail;
};
struct warning_reader warnings_of(const cJSON *response);
bool warnings_next(struct warning_reader *reader);
/* Adds the reader's present warning to a list. */
void warnings_copy(struct warnings *warnings, const struct warning_reader *reader);

#endif
