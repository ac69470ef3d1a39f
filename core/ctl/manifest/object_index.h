/* Builds a JSON object of any size in linear time; cJSON searches all members for each name. */
#ifndef CHRONOS_CTL_MANIFEST_OBJECT_INDEX_H
#define CHRONOS_CTL_MANIFEST_OBJECT_INDEX_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/map.h"

/* `{.object = empty}` is a new index. Change the object only through it. */
struct object_index {
    cJSON *object; /* borrowed */
    size_t count;
    struct map names; /* only of a large object */
    bool has_names;
};
void object_index_deinit(struct object_index *index);

cJSON *object_index_get(const struct object_index *index, const char *name); /* NULL: there is none */
/* Takes `value` (may be NULL) and appends it; deletes an earlier member of this name. False: out of memory. */
bool object_index_put(struct object_index *index, const char *name, cJSON *value);

#endif
