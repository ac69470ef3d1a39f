#include "ctl/terminal/differences.h"

#include <stdio.h>

#include "ctl/terminal/show.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"

enum { FIELD_SIZE = 256 };

void difference_append_value(struct buffer *out, const cJSON *value)
{
    if (value == NULL || cJSON_IsNull(value))
        buffer_append_char(out, '-');
    else if (cJSON_IsString(value))
        buffer_append_string(out, value->valuestring);
    else
        json_print(out, value);
}

/* The server names fields by JSON pointers. */
const char *difference_field(const cJSON *change)
{
    const char *field = json_get_string(change, "field");
    return field == NULL ? "?" : field[0] == '/' ? field + 1 : field;
}

bool differences_add_one(cJSON *changes, const char *field, const cJSON *from, const cJSON *to)
{
    cJSON *change = cJSON_CreateObject(), *before = from != NULL ? cJSON_Duplicate(from, true) : cJSON_CreateNull();
    cJSON *after = to != NULL ? cJSON_Duplicate(to, true) : cJSON_CreateNull();
    bool done = cJSON_AddStringToObject(change, "field", field) != NULL && before != NULL && after != NULL &&
                cJSON_AddItemToObject(change, "from", before) && cJSON_AddItemToObject(change, "to", after) &&
                cJSON_AddItemToArray(changes, change);
    if (!done)
        cJSON_Delete(change);
    return done;
}

/* Goes into objects that both versions have, as the server does for `changes`. */
bool differences_add(cJSON *changes, const char *field, const cJSON *from, const cJSON *to)
{
    const cJSON *member;
    if (from != NULL && to != NULL && json_equal(from, to))
        return true;
    if (!cJSON_IsObject(from) || !cJSON_IsObject(to))
        return differences_add_one(changes, field, from, to);
    for (int side = 0; side < 2; side++) {
        const cJSON *object = side == 0 ? from : to;
        cJSON_ArrayForEach(member, object) {
            char inner[FIELD_SIZE];
            const cJSON *before = json_get(from, member->string);
            (void)snprintf(inner, sizeof inner, "%s/%s", field, member->string);
            if ((side == 0 || before == NULL) && !differences_add(changes, inner, before, json_get(to, member->string)))
                return false;
        }
    }
    return true;
}
