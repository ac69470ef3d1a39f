#include "ctl/manifest/object_index.h"

#include <string.h>

#include "lib/base/json_get.h"

enum { FEW_MEMBERS = 16 }; /* up to so many members are compared one by one */

void object_index_deinit(struct object_index *index)
{
    map_deinit(&index->names);
}

cJSON *object_index_get(const struct object_index *index, const char *name)
{
    return index->has_names ? map_get(&index->names, name, strlen(name)) : json_get(index->object, name);
}

static bool add_names(struct object_index *index, cJSON *from)
{
    for (; from != NULL; from = from->next)
        if (map_put(&index->names, from->string, strlen(from->string), from, NULL) != STATUS_OK)
            return false;
    return true;
}

bool object_index_put(struct object_index *index, const char *name, cJSON *value)
{
    cJSON *earlier = object_index_get(index, name);
    if (!cJSON_AddItemToObject(index->object, name, value)) {
        cJSON_Delete(value);
        return false;
    }
    if (earlier != NULL) {
        (void)map_remove(&index->names, earlier->string, strlen(earlier->string));
        cJSON_Delete(cJSON_DetachItemViaPointer(index->object, earlier));
    }
    index->count += earlier == NULL;
    if (index->has_names)
        return add_names(index, value);
    if (index->count <= FEW_MEMBERS)
        return true;
    map_init(&index->names);
    index->has_names = true;
    return add_names(index, index->object->child);
}
