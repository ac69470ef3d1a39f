#include "lib/yaml/tree.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "lib/yaml/schema.h"

enum { FEW_MEMBERS = 16 }; /* up to so many members are compared one by one */

static void drop_index(struct tree *mapping)
{
    if (mapping->members)
        map_deinit(mapping->members);
    free(mapping->members);
    mapping->members = NULL;
}

void tree_free(struct tree *tree)
{
    if (!tree)
        return;
    for (struct tree *child = tree->first; child;) {
        struct tree *next = child->next;
        tree_free(child); /* recursion at most YAML_DEPTH_MAX deep */
        child = next;
    }
    drop_index(tree);
    free(tree->key);
    free(tree->text);
    free(tree);
}

struct tree *tree_new(enum tree_kind kind, const char *text, size_t size)
{
    struct tree *tree = calloc(1, sizeof *tree);
    if (!tree)
        return NULL;
    tree->kind = kind;
    tree->quoted = true;
    if (kind != TREE_SCALAR)
        return tree;
    tree->text = malloc(size + 1);
    if (!tree->text) {
        tree_free(tree);
        return NULL;
    }
    memcpy(tree->text, text, size);
    tree->text[size] = '\0';
    return tree;
}

void tree_append(struct tree *parent, struct tree *child)
{
    if (parent->last)
        parent->last->next = child;
    else
        parent->first = child;
    parent->last = child;
    parent->count++;
}

struct tree *tree_member(const struct tree *mapping, const char *key)
{
    if (mapping->members)
        return map_get(mapping->members, key, strlen(key));
    struct tree *member = mapping->kind == TREE_MAPPING ? mapping->first : NULL;
    while (member && strcmp(member->key, key) != 0)
        member = member->next;
    return member;
}

static bool index_members(struct tree *mapping)
{
    mapping->members = malloc(sizeof *mapping->members);
    if (!mapping->members)
        return false;
    map_init(mapping->members);
    for (struct tree *member = mapping->first; member; member = member->next)
        if (map_put(mapping->members, member->key, strlen(member->key), member, NULL) != STATUS_OK)
            return false;
    return true;
}

bool tree_add_member(struct tree *mapping, struct tree *member)
{
    if (mapping->count == FEW_MEMBERS && !index_members(mapping))
        return false;
    if (mapping->members && map_put(mapping->members, member->key, strlen(member->key), member, NULL) != STATUS_OK)
        return false;
    tree_append(mapping, member);
    return true;
}

struct tree *tree_take_first(struct tree *parent)
{
    struct tree *first = parent->first;
    if (!first)
        return NULL;
    parent->first = first->next;
    drop_index(parent);
    if (!parent->first)
        parent->last = NULL;
    parent->count--;
    first->next = NULL;
    return first;
}

static const struct tree *element_at(const struct tree *sequence, const char *digits, size_t size)
{
    uint32_t index = 0;
    for (size_t i = 0; i < size; i++) {
        if (digits[i] < '0' || digits[i] > '9' || index > YAML_NODES_MAX)
            return NULL;
        index = index * 10 + (uint32_t)(digits[i] - '0');
    }
    const struct tree *element = size > 0 ? sequence->first : NULL;
    for (; element && index > 0; index--)
        element = element->next;
    return element;
}

/* Keys of free-form groups may contain dots ("headers.X.Y"), so the search tries every member that is a prefix of the
 * path. */
const struct tree *tree_find(const struct tree *root, const char *path)
{
    if (root->kind == TREE_SEQUENCE) {
        size_t size = strcspn(path, ".");
        const struct tree *element = element_at(root, path, size);
        return element && path[size] ? tree_find(element, path + size + 1) : element;
    }
    if (root->kind != TREE_MAPPING)
        return NULL;
    for (const struct tree *child = root->first; child; child = child->next) {
        size_t size = strlen(child->key);
        if (strncmp(path, child->key, size) != 0)
            continue;
        if (path[size] == '\0')
            return child;
        const struct tree *found = path[size] == '.' ? tree_find(child, path + size + 1) : NULL;
        if (found)
            return found;
    }
    return NULL;
}

bool tree_is_empty(const struct tree *tree)
{
    return tree->kind == TREE_SCALAR && !tree->quoted && tree->text[0] == '\0';
}

bool tree_is_null(const struct tree *tree)
{
    return tree->kind == TREE_SCALAR && !tree->quoted && yaml_plain_meaning(tree->text) == YAML_NULL;
}

const char *tree_kind_name(const struct tree *tree)
{
    return tree->kind == TREE_MAPPING ? "a group of keys" : tree->kind == TREE_SEQUENCE ? "a list" : "a single value";
}
