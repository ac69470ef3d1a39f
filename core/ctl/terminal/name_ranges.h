/* Many names in a short text, and back: web-001 ... web-500 and db-1 are "db-1,web-[001-500]". Pure. */
#ifndef CHRONOS_CTL_TERMINAL_NAME_RANGES_H
#define CHRONOS_CTL_TERMINAL_NAME_RANGES_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { NAME_RANGES_NAMES_MAX = 100000 };

/* Appends the strings of the array `names`, sorted and folded; escapes nothing. Out of memory sets out->failed. */
void name_ranges_fold(const cJSON *names, struct buffer *out);

/* Adds each name of `text` to the array `names`. Commas separate names, and each may have one list of numbers and
 * ranges in brackets. INVALID with a message, also if the array would have more than NAME_RANGES_NAMES_MAX names;
 * NO_MEMORY. After an error the array may have some of the names. */
must_use enum status name_ranges_expand(const char *text, cJSON *names, struct error *err);

#endif
