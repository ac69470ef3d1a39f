/* Differences of two JSON documents, as the server lists them for the versions of a job: [{"field": "/timeout", "from":
 * "5m", "to": "10m"}]. */
#ifndef CHRONOS_CTL_TERMINAL_DIFFERENCES_H
#define CHRONOS_CTL_TERMINAL_DIFFERENCES_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

/* Goes into objects that both documents have. `field` is their JSON pointer, "" for the whole; NULL stands for an
 * absent value. False: out of memory. */
bool differences_add(cJSON *changes, const char *field, const cJSON *from, const cJSON *to);
/* Adds one change, also if both values look alike, as masked secrets do. False: out of memory. */
bool differences_add_one(cJSON *changes, const char *field, const cJSON *from, const cJSON *to);

/* For people: "schedule" for "/schedule". */
const char *difference_field(const cJSON *change);
/* Texts as they are, other values as JSON, "-" for none. */
void difference_append_value(struct buffer *out, const cJSON *value);

#endif
