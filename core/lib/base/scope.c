#include "lib/base/scope.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"

bool scope_is_all(const struct scope *scope)
{
    return scope->name_prefix[0] == '\0' && scope->tags_size == 0;
}

bool scope_sees_all(const struct scope *scope)
{
    return scope_is_all(scope) && !scope->hides_watched;
}

bool scope_equals(const struct scope *a, const struct scope *b)
{
    return a->hides_watched == b->hides_watched && strcmp(a->name_prefix, b->name_prefix) == 0 &&
           a->tags_size == b->tags_size && memcmp(a->tags, b->tags, a->tags_size) == 0;
}

bool scope_add_tag(struct scope *scope, const char *key, const char *value)
{
    size_t key_size = strlen(key), size = key_size + 1 + strlen(value) + 1;
    if (size > sizeof scope->tags - scope->tags_size)
        return false;
    char *at = scope->tags + scope->tags_size;
    memcpy(at, key, key_size);
    at[key_size] = '=';
    memcpy(at + key_size + 1, value, size - key_size - 1);
    scope->tags_size += (uint32_t)size;
    return true;
}

const char *scope_text(const struct scope *scope, char out[SCOPE_TEXT_SIZE])
{
    const bool has_prefix = scope->name_prefix[0] != '\0';
    size_t used = (size_t)snprintf(out, SCOPE_TEXT_SIZE, "%s%s", has_prefix ? "name prefix " : "", scope->name_prefix);
    for (uint32_t at = 0; at < scope->tags_size; at += (uint32_t)strlen(scope->tags + at) + 1)
        used += (size_t)snprintf(out + used, SCOPE_TEXT_SIZE - used, "%s%s%s", used > 0 ? ", " : "",
                                 at == 0 ? "tags " : "", scope->tags + at); /* always fits */
    return out;
}

bool scope_read(const cJSON *document, struct scope *ret)
{
    const char *prefix = json_get_string(document, "name_prefix");
    struct scope scope = {.tags_size = 0};
    const cJSON *tag;
    if (prefix != NULL && strlen(prefix) >= sizeof scope.name_prefix)
        return false;
    if (prefix != NULL)
        memcpy(scope.name_prefix, prefix, strlen(prefix) + 1);
    cJSON_ArrayForEach(tag, json_get(document, "tags"))
        if (!cJSON_IsString(tag) || tag->string == NULL || !scope_add_tag(&scope, tag->string, tag->valuestring))
            return false;
    *ret = scope;
    return true;
}

/* `at` NULL: the first one. NULL: there is none. */
static const char *next_tag(const struct scope *scope, const char *at)
{
    at = at == NULL ? scope->tags : at + strlen(at) + 1;
    return at < scope->tags + scope->tags_size ? at : NULL;
}

static bool has_prefix_of(const struct scope *scope, const char *name)
{
    return strncmp(name, scope->name_prefix, strlen(scope->name_prefix)) == 0;
}

static bool object_has_tag(const cJSON *tags, const char *tag)
{
    const size_t key_size = strcspn(tag, "=");
    const cJSON *member;
    cJSON_ArrayForEach(member, tags)
        if (member->string != NULL && strncmp(member->string, tag, key_size) == 0 && member->string[key_size] == '\0')
            return cJSON_IsString(member) && strcmp(member->valuestring, tag + key_size + 1) == 0;
    return false;
}

bool scope_matches(const struct scope *scope, const char *name, const cJSON *tags)
{
    for (const char *tag = NULL; (tag = next_tag(scope, tag)) != NULL;)
        if (!object_has_tag(tags, tag))
            return false;
    return has_prefix_of(scope, name);
}

static bool scope_has_tag(const struct scope *scope, const char *wanted)
{
    for (const char *tag = NULL; (tag = next_tag(scope, tag)) != NULL;)
        if (strcmp(tag, wanted) == 0)
            return true;
    return false;
}

bool scope_is_within(const struct scope *inner, const struct scope *outer)
{
    for (const char *tag = NULL; (tag = next_tag(outer, tag)) != NULL;)
        if (!scope_has_tag(inner, tag))
            return false;
    return has_prefix_of(outer, inner->name_prefix);
}

bool scopes_are_nested(const struct scope *a, const struct scope *b)
{
    return scope_is_within(a, b) || scope_is_within(b, a);
}
