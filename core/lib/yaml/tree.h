/* The content of a YAML text as a tree with line numbers. */
#ifndef CHRONOS_LIB_YAML_TREE_H
#define CHRONOS_LIB_YAML_TREE_H

#include <stdbool.h>

#include "lib/base/map.h"

enum tree_kind { TREE_SCALAR, TREE_MAPPING, TREE_SEQUENCE };

struct tree {
    enum tree_kind kind;
    bool quoted;         /* a scalar in quotes or a block scalar: always text, never null */
    bool refused;        /* an error was already reported here; the value is meaningless */
    bool has_anchor;     /* the value or a part of it */
    uint32_t line;       /* line of the key, or of the value if it has no key; 0 if it was not read from a file */
    uint32_t value_line; /* line where the value begins */
    uint32_t count;      /* members or elements */
    char *key;           /* NULL outside a mapping */
    char *text;          /* scalars only */
    struct tree *first, *last, *next;
    struct map *members; /* maps keys to struct tree, only in large mappings; otherwise NULL */
};

/* Creates a scalar, or an empty mapping or sequence, that does not come from a file. NULL when out of memory. */
struct tree *tree_new(enum tree_kind kind, const char *text, size_t size);
void tree_free(struct tree *tree);                             /* accepts NULL */
void tree_append(struct tree *sequence, struct tree *element); /* takes ownership of `element` */
/* Takes ownership of `member`, whose key must be set and new. False when out of memory: the caller keeps it. */
bool tree_add_member(struct tree *mapping, struct tree *member);
struct tree *tree_take_first(struct tree *parent); /* the caller owns the result; NULL if the parent is empty */

struct tree *tree_member(const struct tree *mapping, const char *key); /* NULL if it has no such member */
/* A path such as "plugins.load.0.path"; NULL if there is no such value. */
const struct tree *tree_find(const struct tree *root, const char *path);
bool tree_is_empty(const struct tree *tree);         /* `key:` without a value */
bool tree_is_null(const struct tree *tree);          /* no value, `null` or `~` */
const char *tree_kind_name(const struct tree *tree); /* such as "a list" */

#endif
