/* Tags, sets and other pairs as people type them, in a flag of chronosctl or in a line of the web page. Pure. */
#ifndef CHRONOS_MODEL_TYPED_PAIRS_H
#define CHRONOS_MODEL_TYPED_PAIRS_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"

enum { PAIR_KEY_SIZE = 256 };

struct pair {
    char key[PAIR_KEY_SIZE];
    const char *value; /* borrowed from the text */
};

/* Splits "key=value", or "Name: value" if the separator is ':'. MALFORMED: the text has no separator or no key.
 * INVALID: the key is too long. */
must_use enum status pair_split(const char *text, char separator, struct pair *ret, struct error *err);
/* Adds the pair to an object. INVALID: the object has its key already. */
must_use enum status pair_add(cJSON *object, const struct pair *pair, struct error *err);

/* Whether the text names the output that has the sets of a step, as "${output:customers.list}" does. */
bool set_text_is_output(const char *text);
/* Reads one set of `each`: "region=eu,tier=gold", or a JSON object. A comma ends a value only if a name and "=" follow.
 * MALFORMED: the text has another form. INVALID: it has a name twice, or too many. Free *ret with cJSON_Delete. */
must_use enum status set_text_read(const char *text, cJSON **ret, struct error *err);

#endif
