/* Reads one member of a JSON object by its exact name. `object` may be NULL or of another type: it then has no members.
 * Results are borrowed from the object. Pure. */
#ifndef CHRONOS_LIB_BASE_JSON_GET_H
#define CHRONOS_LIB_BASE_JSON_GET_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

/* NULL: there is no such member. */
cJSON *json_get(const cJSON *object, const char *name);
cJSON *json_get_given(const cJSON *object, const char *name); /* NULL also if the member is null */

/* For these functions, a member of another type counts as missing. */
const char *json_get_string(const cJSON *object, const char *name); /* missing: NULL */
const char *json_get_text(const cJSON *object, const char *name);   /* missing: "" */
/* Drops a fraction. A number that is too large for a double to hold exactly counts as missing. */
int64_t json_get_int(const cJSON *object, const char *name, int64_t if_missing);
bool json_get_time(const cJSON *object, const char *name, int64_t *ret_unix_ms); /* RFC 3339; missing: false */
bool json_has_true(const cJSON *object, const char *name);
bool json_has_string(const cJSON *object, const char *name, const char *text); /* the member is exactly this text */

#endif
