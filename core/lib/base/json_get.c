#include "lib/base/json_get.h"

#include <string.h>

#include "lib/base/clock.h"

static const double exact_max = 9e15; /* about 2^53 */

/* Most names differ in their first byte. cJSON's own search calls strcmp for each member. */
cJSON *json_get(const cJSON *object, const char *name)
{
    if (object == NULL || name == NULL)
        return NULL;
    for (cJSON *member = object->child; member != NULL && member->string != NULL; member = member->next) {
        if (member->string[0] == name[0] && strcmp(member->string, name) == 0)
            return member;
    }
    return NULL;
}

cJSON *json_get_given(const cJSON *object, const char *name)
{
    cJSON *member = json_get(object, name);
    return cJSON_IsNull(member) ? NULL : member;
}

const char *json_get_string(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(json_get(object, name));
}

const char *json_get_text(const cJSON *object, const char *name)
{
    const char *text = json_get_string(object, name);
    return text != NULL ? text : "";
}

int64_t json_get_int(const cJSON *object, const char *name, int64_t if_missing)
{
    const cJSON *member = json_get(object, name);
    if (cJSON_IsNumber(member) && member->valuedouble > -exact_max && member->valuedouble < exact_max)
        return (int64_t)member->valuedouble;
    return if_missing;
}

bool json_get_time(const cJSON *object, const char *name, int64_t *ret_unix_ms)
{
    const char *text = json_get_string(object, name);
    struct error ignored;
    return text != NULL && time_parse(text, strlen(text), ret_unix_ms, &ignored) == STATUS_OK;
}

bool json_has_true(const cJSON *object, const char *name)
{
    return cJSON_IsTrue(json_get(object, name));
}

bool json_has_string(const cJSON *object, const char *name, const char *text)
{
    const char *value = json_get_string(object, name);
    return value != NULL && strcmp(value, text) == 0;
}
