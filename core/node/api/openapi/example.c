/* Examples: from openapi.yaml, or made up from the type. */
#include <string.h>

#include "lib/yaml/schema.h"
#include "node/api/openapi/type.h"

enum { DEPTH_MAX = 8 };

static void write_value(struct openapi *o, struct bytes type, const char *field, int depth);

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

/* --- values of openapi.yaml --- */

static void write_scalar(struct json_writer *w, const struct tree *value)
{
    enum yaml_meaning meaning = value->quoted ? YAML_TEXT : yaml_plain_meaning(value->text);
    if (meaning == YAML_NUMBER || meaning == YAML_TRUE || meaning == YAML_FALSE || meaning == YAML_NULL)
        json_raw(w, value->text, strlen(value->text));
    else
        json_string(w, value->text);
}

void openapi_tree(struct json_writer *w, const struct tree *value)
{
    if (value->kind == TREE_SCALAR) {
        write_scalar(w, value);
        return;
    }
    bool is_mapping = value->kind == TREE_MAPPING;
    if (is_mapping)
        json_object_begin(w);
    else
        json_array_begin(w);
    for (const struct tree *member = value->first; member != NULL; member = member->next) {
        if (is_mapping)
            json_key(w, member->key);
        openapi_tree(w, member);
    }
    if (is_mapping)
        json_object_end(w);
    else
        json_array_end(w);
}

static void write_members(struct json_writer *w, const struct tree *mapping)
{
    for (const struct tree *member = mapping->first; member != NULL; member = member->next) {
        json_key(w, member->key);
        openapi_tree(w, member);
    }
}

/* A value by the name of the type, or of a field that takes text, a map or a truth value. */
static const struct tree *find_example(const struct openapi *o, struct bytes type, const char *field)
{
    struct bytes rest = type;
    const struct tree *found = openapi_find(o, "examples", type);
    if (found != NULL || (!type_take(&rest, "text") && !type_take(&rest, "map") && !type_take(&rest, "boolean")))
        return found;
    found = openapi_find(o, "examples", bytes_of(field));
    return found != NULL && (found->kind == TREE_MAPPING) == (*(const char *)type.data == 'm') ? found : NULL;
}

bool openapi_has_example(const struct openapi *o, struct bytes type, const char *field)
{
    return find_example(o, type, field) != NULL;
}

/* --- values that are made up --- */

static void write_fields(struct openapi *o, const struct tree *type, int depth)
{
    const struct tree *like = tree_member(type, "like");
    const struct tree *model = like != NULL ? openapi_find(o, "types", bytes_of(like->text)) : NULL;
    const struct tree *given = like != NULL ? openapi_find(o, "examples", bytes_of(like->text)) : NULL;
    char name[OPENAPI_NAME_SIZE], mark;
    const char *ignored;
    if (given != NULL)
        write_members(&o->w, given);
    else if (model != NULL)
        write_fields(o, model, depth);
    for (const struct tree *member = type->first; member != NULL; member = member->next) {
        type_name(member->key, name, &mark);
        if (mark == '?' || member == like || member->text == NULL || strcmp(name, "table") == 0 ||
            strcmp(name, "...") == 0)
            continue;
        json_key(&o->w, name);
        write_value(o, type_split(member->text, &ignored), name, depth);
    }
}

static void write_named(struct openapi *o, struct bytes type, const char *field, int depth)
{
    uint32_t cursor = 0;
    const char *word = openapi_word(type, &cursor), *ignored;
    const struct tree *found = openapi_find(o, "types", type);
    if (word != NULL) {
        json_string(&o->w, word);
    } else if (found != NULL && found->kind == TREE_SCALAR) {
        write_value(o, type_split(found->text, &ignored), field, depth);
    } else {
        json_object_begin(&o->w);
        if (found != NULL && depth < DEPTH_MAX)
            write_fields(o, found, depth + 1);
        json_object_end(&o->w);
    }
}

static void write_list(struct openapi *o, struct bytes rest, const char *field, int depth)
{
    const char *of = memmem(rest.data, rest.size, "of ", 3);
    json_array_begin(&o->w);
    if (of != NULL) {
        size_t front = (size_t)(of + 3 - (const char *)rest.data);
        write_value(o, (struct bytes){of + 3, rest.size - front}, field, depth);
    }
    json_array_end(&o->w);
}

static void write_value(struct openapi *o, struct bytes type, const char *field, int depth)
{
    struct json_writer *w = &o->w;
    struct bytes first = type, rest;
    (void)type_take_part(&type, &first); /* an empty type stays empty */
    const struct tree *given = find_example(o, first, field);
    const char *bar = memchr(first.data, '|', first.size);
    rest = first;
    if (given != NULL)
        openapi_tree(w, given);
    else if (type_take(&rest, "list"))
        write_list(o, rest, field, depth);
    else if (type_take(&rest, "map") || type_take(&rest, "any")) {
        json_object_begin(w);
        json_object_end(w);
    } else if (type_take(&rest, "text") || type_take(&rest, "job"))
        json_string(w, field);
    else if (type_take(&rest, "integer") || type_take(&rest, "number"))
        json_int(w, 1);
    else if (type_take(&rest, "boolean"))
        json_bool(w, true);
    else if (type_take(&rest, "time"))
        json_string(w, "2026-12-24T08:00:00.000Z");
    else if (type_take(&rest, "duration"))
        json_string(w, "5m");
    else if (type_take(&rest, "only"))
        json_string_bytes(w, rest.data, rest.size);
    else if (bar != NULL)
        json_string_bytes(w, first.data, (size_t)(bar - (const char *)first.data));
    else
        write_named(o, first, field, depth);
}

void openapi_example(struct openapi *o, struct bytes type, const char *field)
{
    write_value(o, type, field, 0);
}
