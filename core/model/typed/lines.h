/* The lines of a field on the web page. Each line goes through the parser that chronosctl uses for one argument, so
 * both give the same result. Pure.
 *
 * This file does only what a shell does for chronosctl: it drops blanks around a line and around the "=" of a tag, and
 * reads a tag's value in quotes, which are those of JSON. It skips empty lines. */
#ifndef CHRONOS_MODEL_TYPED_LINES_H
#define CHRONOS_MODEL_TYPED_LINES_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"
#include "lib/schedule/zone.h"

enum lines_kind { LINES_TAGS, LINES_SETS, LINES_CALENDAR, LINES_KIND_COUNT };
extern const char *const lines_kind_names[LINES_KIND_COUNT];

struct typed_lines {
    enum lines_kind kind;
    const cJSON *list;       /* of texts */
    const struct zone *zone; /* of a calendar's periods; NULL: they need an offset */
    int64_t now_ms;
};

/* Adds the fields that the lines mean to `document`: `tags`, or `each`, or `days`, `weekly` and `periods`. A field
 * without entries is absent. INVALID with the field "/lines/INDEX", and with a message that quotes the line. */
must_use enum status typed_lines_read(const struct typed_lines *lines, cJSON *document, struct error *err);

#endif
