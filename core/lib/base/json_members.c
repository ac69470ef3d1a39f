#include "lib/base/json_members.h"

#include <string.h>

#include "lib/base/json_get.h"

enum { SMALL = 16 }; /* members of an object that is searched without a map */

void json_finder_init(struct json_finder *finder, const cJSON *object)
{
    int count = 0;
    *finder = (struct json_finder){.object = cJSON_IsObject(object) ? object : NULL};
    if (finder->object == NULL)
        return;
    finder->expected = object->child;
    for (const cJSON *member = object->child; member != NULL && count <= SMALL; member = member->next)
        count++;
    finder->is_small = count <= SMALL;
}

void json_finder_deinit(struct json_finder *finder)
{
    map_deinit(&finder->names);
}

/* False: out of memory. */
static bool fill(struct json_finder *finder)
{
    map_init(&finder->names);
    for (cJSON *member = finder->object->child; member != NULL; member = member->next)
        if (map_put(&finder->names, member->string, strlen(member->string), member, NULL) != STATUS_OK) {
            map_deinit(&finder->names);
            return false;
        }
    return true;
}

static cJSON *search(struct json_finder *finder, const char *name)
{
    if (finder->is_small || (finder->names.count == 0 && !fill(finder)))
        return json_get(finder->object, name);
    return map_get(&finder->names, name, strlen(name));
}

cJSON *json_finder_get(struct json_finder *finder, const char *name)
{
    cJSON *found = finder->expected;
    if (finder->object == NULL)
        return NULL;
    if (found == NULL || strcmp(found->string, name) != 0)
        found = search(finder, name);
    if (found != NULL)
        finder->expected = found->next;
    return found;
}

static bool objects_equal(const cJSON *a, const cJSON *b)
{
    struct json_finder finder;
    const cJSON *member;
    bool equal = cJSON_GetArraySize(a) == cJSON_GetArraySize(b);
    json_finder_init(&finder, b);
    for (member = a->child; equal && member != NULL; member = member->next)
        equal = json_equal(member, json_finder_get(&finder, member->string));
    json_finder_deinit(&finder);
    return equal;
}

static bool arrays_equal(const cJSON *a, const cJSON *b)
{
    const cJSON *left = a->child, *right = b->child;
    for (; left != NULL && right != NULL; left = left->next, right = right->next)
        if (!json_equal(left, right))
            return false;
    return left == NULL && right == NULL;
}

bool json_equal(const cJSON *a, const cJSON *b)
{
    if (cJSON_IsObject(a) && cJSON_IsObject(b))
        return objects_equal(a, b);
    if (cJSON_IsArray(a) && cJSON_IsArray(b))
        return arrays_equal(a, b);
    return cJSON_Compare(a, b, true);
}

bool json_members_equal(const cJSON *a, const cJSON *b, const char *name)
{
    const cJSON *left = json_get(a, name), *right = json_get(b, name);
    return left == right || json_equal(left, right);
}
