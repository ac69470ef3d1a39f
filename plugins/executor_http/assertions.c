#include "assertions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_error.h>

static bool is_pointer(const char *text)
{
    bool ok = text[0] == '/';

    for (const char *at = text; ok && (at = strchr(at, '~')) != NULL; at++) {
        ok = at[1] == '0' || at[1] == '1';
    }
    return ok;
}

int32_t assertion_check(const struct chronos_param *param, struct chronos_error *err)
{
    if (!is_pointer(param->key)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "assert.json: \"%.80s\" is not a JSON pointer such as \"/result/status\"", param->key);
    }
    if (param->value.size > ASSERTED_VALUE_MAX) {
        return plugin_error(err, CHRONOS_INVALID, 0, "assert.json: the value for \"%.80s\" is longer than %d bytes",
                            param->key, ASSERTED_VALUE_MAX);
    }
    return CHRONOS_OK;
}

bool assertions_add(struct assertions *a, const struct chronos_param *param)
{
    cJSON *value = cJSON_ParseWithLength(param->value.data, (size_t)param->value.size);

    a->json = a->json == NULL ? cJSON_CreateObject() : a->json;
    if (a->json == NULL || value == NULL || !cJSON_AddItemToObject(a->json, param->key, value)) {
        cJSON_Delete(value);
        return false;
    }
    return true;
}

bool assertions_exist(const struct assertions *a)
{
    return a->contains != NULL || a->json != NULL;
}

void assertions_deinit(struct assertions *a)
{
    free(a->contains);
    cJSON_Delete(a->json);
    *a = (struct assertions){0};
}

/* ---- Checking an answer ---- */

/* Compares one token of a pointer, which ends at "/" or NUL, with a name. */
static bool token_is(const char *token, const char *name)
{
    for (; *token != '/' && *token != '\0'; token++, name++) {
        char c = *token;
        if (c == '~') {
            c = *++token == '0' ? '~' : '/';
        }
        if (c != *name) {
            return false;
        }
    }
    return *name == '\0';
}

/* Elements of arrays have a number without leading zeros. */
static const cJSON *find_element(const cJSON *array, const char *token)
{
    size_t digits = strspn(token, "0123456789");
    bool is_index = digits > 0 && digits < 8 && (digits == 1 || token[0] != '0') && strchr("/", token[digits]) != NULL;

    return is_index ? cJSON_GetArrayItem(array, atoi(token)) : NULL;
}

const cJSON *pointer_child(const cJSON *parent, const char *token)
{
    const cJSON *child = cJSON_IsObject(parent) ? parent->child : NULL;

    if (cJSON_IsArray(parent)) {
        return find_element(parent, token);
    }
    while (child != NULL && !token_is(token, child->string)) {
        child = child->next;
    }
    return child;
}

static const cJSON *find(const cJSON *document, const char *pointer)
{
    const cJSON *at = document;

    for (; at != NULL && *pointer == '/'; pointer += strcspn(pointer, "/")) {
        at = pointer_child(at, ++pointer);
    }
    return at;
}

static bool json_holds(const cJSON *expected, const char *answer, char *why, size_t why_size)
{
    cJSON *document = cJSON_ParseWithOpts(answer, NULL, true);
    bool ok = document != NULL;

    if (!ok) {
        (void)snprintf(why, why_size, "the answer is not JSON of at most 1 MiB (assert.json)");
    }
    for (const cJSON *item = expected->child; ok && item != NULL; item = item->next) {
        const cJSON *found = find(document, item->string);
        ok = found != NULL && cJSON_Compare(found, item, true);
        if (!ok) {
            (void)snprintf(why, why_size, "the answer has %s at \"%.200s\" (assert.json)",
                           found == NULL ? "nothing" : "another value", item->string);
        }
    }
    cJSON_Delete(document);
    return ok;
}

bool assertions_hold(const struct assertions *a, const char *answer, size_t size, char *why, size_t why_size)
{
    if (a->contains != NULL && memmem(answer, size, a->contains, strlen(a->contains)) == NULL) {
        (void)snprintf(why, why_size, "the answer lacks the expected text (assert.contains)");
        return false;
    }
    return a->json == NULL || json_holds(a->json, answer, why, why_size);
}
