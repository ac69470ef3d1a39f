/* Compares JSON and finds members by name. cJSON searches an object from its beginning for each name, which for two
 * large objects takes the product of their sizes; these functions take the sum. Pure. */
#ifndef CHRONOS_LIB_BASE_JSON_MEMBERS_H
#define CHRONOS_LIB_BASE_JSON_MEMBERS_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/map.h"

/* Finds many members of one object, fastest in their own order. */
struct json_finder {
    const cJSON *object;
    cJSON *expected;  /* the member after the one that was found last */
    struct map names; /* of a large object; filled by the first name that is not the expected one */
    bool is_small;
};
/* `object` NULL or no object: it has no members. It must not change until json_finder_deinit. */
void json_finder_init(struct json_finder *finder, const cJSON *object);
void json_finder_deinit(struct json_finder *finder);
cJSON *json_finder_get(struct json_finder *finder, const char *name); /* NULL: there is none */

/* The order of members does not matter. NULL equals nothing. */
bool json_equal(const cJSON *a, const cJSON *b);
/* Compares the members of this name. Two absent ones are equal. */
bool json_members_equal(const cJSON *a, const cJSON *b, const char *name);

#endif
