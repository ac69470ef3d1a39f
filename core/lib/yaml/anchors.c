/* Anchors, aliases and merge keys. An anchor keeps a copy of its value, and each alias gets another one. All copies
 * count against the limits of the file, so that a few lines cannot expand without bounds. */
#include "lib/yaml/read_internal.h"

#include <stdlib.h>
#include <string.h>

/* --- copies --- */

static bool count_text(struct reader *reader, const yaml_mark_t *mark, const char *text)
{
    reader->expanded_size += text != NULL ? strlen(text) : 0;
    if (reader->expanded_size <= reader->limits->size)
        return true;
    return yaml_fault(reader, STATUS_TOO_LARGE, mark, "larger than %u MiB with its aliases expanded",
                      reader->limits->size >> 20);
}

static struct tree *copy_of(struct reader *reader, const struct tree *from, const yaml_mark_t *mark, uint32_t depth);

static bool copy_child(struct reader *reader, struct tree *parent, const struct tree *from, const yaml_mark_t *mark,
                       uint32_t depth)
{
    if (from->key != NULL && !count_text(reader, mark, from->key))
        return false;
    struct tree *child = copy_of(reader, from, mark, depth);
    if (child == NULL)
        return false;
    if (from->key == NULL) {
        tree_append(parent, child);
        return true;
    }
    child->key = strdup(from->key);
    if (child->key != NULL && tree_add_member(parent, child))
        return true;
    tree_free(child);
    return yaml_out_of_memory(reader);
}

/* The copy has no key. Its parts keep their lines, where a mistake must be fixed. */
static struct tree *copy_of(struct reader *reader, const struct tree *from, const yaml_mark_t *mark, uint32_t depth)
{
    if ((from->kind != TREE_SCALAR && !yaml_check_depth(reader, mark, depth)) || !yaml_count_node(reader, mark) ||
        !count_text(reader, mark, from->text))
        return NULL;
    struct tree *copy = tree_new(from->kind, from->text, from->text != NULL ? strlen(from->text) : 0);
    if (copy == NULL)
        return yaml_out_of_memory(reader);
    copy->quoted = from->quoted;
    copy->refused = from->refused;
    copy->line = from->line;
    copy->value_line = from->value_line;
    for (const struct tree *child = from->first; child != NULL; child = child->next)
        if (!copy_child(reader, copy, child, mark, depth + 1)) {
            tree_free(copy);
            return NULL;
        }
    return copy;
}

/* --- anchors and aliases --- */

void yaml_anchor_begin(struct reader *reader, const char *name)
{
    if (reader->anchor_count++ == 0)
        map_init(&reader->anchors);
    reader->has_anchors = true;
    tree_free(map_remove(&reader->anchors, name, strlen(name)));
}

bool yaml_anchor_end(struct reader *reader, const char *name, const struct tree *value, const yaml_mark_t *mark)
{
    if (map_get(&reader->anchors, name, strlen(name)) !=
        NULL) /* the value has an anchor of this name, which is newer */
        return true;
    struct tree *copy = yaml_count_node(reader, mark) ? copy_of(reader, value, mark, 0) : NULL;
    if (copy == NULL)
        return false;
    copy->key = strdup(name);
    if (copy->key != NULL && map_put(&reader->anchors, copy->key, strlen(name), copy, NULL) == STATUS_OK)
        return true;
    tree_free(copy);
    return yaml_out_of_memory(reader);
}

void yaml_anchors_clear(struct reader *reader)
{
    uint32_t cursor = 0;
    if (reader->anchor_count == 0)
        return;
    for (struct tree *value; (value = map_next(&reader->anchors, &cursor)) != NULL;)
        tree_free(value);
    map_deinit(&reader->anchors);
    reader->anchor_count = 0;
}

const struct tree *yaml_anchor_find(const struct reader *reader, const char *name)
{
    return reader->anchor_count > 0 ? map_get(&reader->anchors, name, strlen(name)) : NULL;
}

struct tree *yaml_alias_expand(struct reader *reader, const struct tree *anchored, const yaml_mark_t *mark)
{
    struct tree *copy = copy_of(reader, anchored, mark, reader->depth);
    if (copy != NULL)
        copy->line = copy->value_line = (uint32_t)mark->line + 1;
    return copy;
}

/* --- merge keys --- */

/* The key counts as text again, because nested merges move a member again and again. */
static bool merge_member(struct reader *reader, struct tree *mapping, struct tree *member, const yaml_mark_t *mark)
{
    bool is_good = count_text(reader, mark, member->key);
    if (is_good && tree_member(mapping, member->key) == NULL) {
        is_good = yaml_check_members(reader, mark, mapping);
        if (is_good && tree_add_member(mapping, member))
            return true;
        is_good = is_good && yaml_out_of_memory(reader);
    }
    tree_free(member);
    return is_good;
}

static bool merge_mapping(struct reader *reader, struct tree *mapping, struct tree *from, const yaml_mark_t *mark)
{
    if (from->kind != TREE_MAPPING) {
        if (!from->refused)
            (void)yaml_fault(reader, STATUS_MALFORMED, mark,
                             "<< merges a group of keys, not %s; write <<: *name or <<: [*a, *b]",
                             tree_kind_name(from));
        return true;
    }
    for (struct tree *member; (member = tree_take_first(from)) != NULL;)
        if (!merge_member(reader, mapping, member, mark))
            return false;
    return true;
}

bool yaml_merge(struct reader *reader, struct tree *mapping, struct tree *from, const yaml_mark_t *mark)
{
    if (from->kind != TREE_SEQUENCE)
        return merge_mapping(reader, mapping, from, mark);
    for (struct tree *element = from->first; element != NULL; element = element->next)
        if (!merge_mapping(reader, mapping, element, mark))
            return false;
    return true;
}
