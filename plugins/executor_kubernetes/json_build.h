/* Small steps with cJSON. Each accepts NULL for an object or item, so that a lack of memory shows once, as false. */
#ifndef EXECUTOR_KUBERNETES_JSON_BUILD_H
#define EXECUTOR_KUBERNETES_JSON_BUILD_H

#include <stdbool.h>
#include <string.h>

#include <cjson/cJSON.h>

static inline cJSON *json_member(const cJSON *object, const char *name)
{
    return cJSON_IsObject(object) ? cJSON_GetObjectItemCaseSensitive(object, name) : NULL;
}

/* Replaces a member of that name. Takes `item`, also if it fails. */
static inline bool json_put(cJSON *object, const char *name, cJSON *item)
{
    cJSON_DeleteItemFromObjectCaseSensitive(object, name);
    if (cJSON_AddItemToObject(object, name, item)) {
        return true;
    }
    cJSON_Delete(item);
    return false;
}

static inline bool json_put_text(cJSON *object, const char *name, const char *text)
{
    return json_put(object, name, cJSON_CreateString(text));
}

/* Copies each member of `from`, which may be NULL. */
static inline bool json_put_all(cJSON *object, const cJSON *from)
{
    const cJSON *item;

    cJSON_ArrayForEach(item, from) {
        if (!json_put(object, item->string, cJSON_Duplicate(item, true))) {
            return false;
        }
    }
    return object != NULL;
}

/* Takes `item`, also if it fails. */
static inline bool json_append(cJSON *list, cJSON *item)
{
    if (cJSON_AddItemToArray(list, item)) {
        return true;
    }
    cJSON_Delete(item);
    return false;
}

/* The member, which replaces one that is no object. */
static inline cJSON *json_object_in(cJSON *object, const char *name)
{
    return cJSON_IsObject(json_member(object, name)) || json_put(object, name, cJSON_CreateObject())
               ? json_member(object, name)
               : NULL;
}

/* Returns `item` if it is whole, and frees it otherwise. */
static inline cJSON *json_if(bool is_whole, cJSON *item)
{
    if (!is_whole) {
        cJSON_Delete(item);
    }
    return is_whole ? item : NULL;
}

static inline bool json_is_text_list(const cJSON *list)
{
    const cJSON *item;

    cJSON_ArrayForEach(item, list) {
        if (!cJSON_IsString(item)) {
            return false;
        }
    }
    return cJSON_IsArray(list);
}

/* The list's own copy of the text; NULL: it has none. */
static inline const char *json_find_text(const cJSON *list, const char *text)
{
    const cJSON *item;

    cJSON_ArrayForEach(item, list) {
        if (cJSON_IsString(item) && strcmp(item->valuestring, text) == 0) {
            return item->valuestring;
        }
    }
    return NULL;
}

/* The first object of the list whose member `key` is this text. */
static inline cJSON *json_find(const cJSON *list, const char *key, const char *text)
{
    cJSON *item;

    cJSON_ArrayForEach(item, list) {
        const char *value = cJSON_GetStringValue(json_member(item, key));
        if (value != NULL && strcmp(value, text) == 0) {
            return item;
        }
    }
    return NULL;
}

#endif
