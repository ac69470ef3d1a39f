/* Finds the values of a stored config that the schema does not know. Another version of the plugin has accepted them,
 * perhaps as secrets, so they are masked. A value is unknown if no option of jobs has its name, or if it is a list or
 * an object where the option takes a single value. */
#include <string.h>

#include "lib/base/text/json_scan.h"
#include "lib/options/schema_internal.h"

enum member_kind { MEMBER_UNKNOWN, MEMBER_OPTION, MEMBER_GROUP };
enum shape { SHAPE_SINGLE, SHAPE_LIST, SHAPE_OBJECT };

static bool takes_shape(const struct schema_option *option, enum shape shape)
{
    return shape == SHAPE_SINGLE || schema_is_many(option) || option->type == CHRONOS_OPTION_JSON;
}

/* Says what a member of an object is. `group` is the start of the names of the options in that object, such as "tls.",
 * or empty at the top. For MEMBER_GROUP, *ret_group is the same for the member. */
static enum member_kind classify(const struct plugin_schema *schema, struct bytes group, struct bytes key,
                                 enum shape shape, struct bytes *ret_group)
{
    if (key.size == 0 || memchr(key.data, '.', key.size) != NULL)
        return MEMBER_UNKNOWN;

    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        if (!schema_in_scope(option, PLUGIN_SCOPE_JOB))
            continue;
        if (group.size > 0 && strncmp(option->name, group.data, group.size) != 0)
            continue;

        const char *rest = option->name + group.size;
        if (rest[0] != *(const char *)key.data || strncmp(rest, key.data, key.size) != 0)
            continue;
        if (rest[key.size] == '\0')
            return takes_shape(option, shape) ? MEMBER_OPTION : MEMBER_UNKNOWN;
        if (rest[key.size] == '.') {
            *ret_group = (struct bytes){option->name, group.size + key.size + 1};
            return shape == SHAPE_OBJECT ? MEMBER_GROUP : MEMBER_UNKNOWN;
        }
    }
    return MEMBER_UNKNOWN;
}

/* --- in a tree --- */

static enum shape shape_of_value(const cJSON *value)
{
    if (cJSON_IsObject(value))
        return SHAPE_OBJECT;
    return cJSON_IsArray(value) ? SHAPE_LIST : SHAPE_SINGLE;
}

/* Recurses once for each dot in the name of an option. */
static bool visit_object(const struct plugin_schema *schema, struct bytes group, cJSON *object,
                         schema_unknown_visit visit, void *arg)
{
    if (!cJSON_IsObject(object))
        return visit(arg, object);

    for (cJSON *member = object->child; member != NULL; member = member->next) {
        struct bytes inner = {"", 0};
        const struct bytes key = {member->string, strlen(member->string)};
        const enum member_kind kind = classify(schema, group, key, shape_of_value(member), &inner);

        bool goes_on = true;
        if (kind == MEMBER_UNKNOWN)
            goes_on = visit(arg, member);
        else if (kind == MEMBER_GROUP)
            goes_on = visit_object(schema, inner, member, visit, arg);
        if (!goes_on)
            return false;
    }
    return true;
}

bool schema_visit_unknown(const struct plugin_schema *schema, cJSON *config, schema_unknown_visit visit, void *arg)
{
    return visit_object(schema, (struct bytes){"", 0}, config, visit, arg);
}

/* --- in a text --- */

static enum shape shape_of_text(char first)
{
    if (first == '{')
        return SHAPE_OBJECT;
    return first == '[' ? SHAPE_LIST : SHAPE_SINGLE;
}

/* `at` is the opening brace of an object. Anything unexpected counts as unknown, so that the caller parses it. */
static bool object_has_unknown(const struct plugin_schema *schema, struct bytes group, const char *at, const char *end)
{
    if (end - at < 2 || *at != '{')
        return true;
    if (at[1] == '}')
        return false;

    do {
        const char *quote = at + 1;
        if (quote == end || *quote != '"')
            return true;
        const char *colon = json_scan_text(quote, end);
        if (end - colon < 2 || *colon != ':')
            return true;

        struct bytes inner = {"", 0};
        const struct bytes key = {quote + 1, (size_t)(colon - quote - 2)};
        const enum member_kind kind = classify(schema, group, key, shape_of_text(colon[1]), &inner);
        if (kind == MEMBER_UNKNOWN)
            return true;
        if (kind == MEMBER_GROUP && object_has_unknown(schema, inner, colon + 1, end))
            return true;
        at = json_scan_item(colon + 1, end);
    } while (at < end && *at == ',');
    return false;
}

bool schema_text_has_unknown(const struct plugin_schema *schema, struct bytes config)
{
    const char *begin = config.data;
    return object_has_unknown(schema, (struct bytes){"", 0}, begin, begin + config.size);
}
