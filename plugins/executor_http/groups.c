#include "groups.h"

#include <search.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

void line_append(struct line *line, struct line_item *item)
{
    *item = (struct line_item){.ahead = line->last};
    *(line->last == NULL ? &line->first : &line->last->behind) = item;
    line->last = item;
}

void line_remove(struct line *line, struct line_item *item)
{
    *(item->ahead == NULL ? &line->first : &item->ahead->behind) = item->behind;
    *(item->behind == NULL ? &line->last : &item->behind->ahead) = item->ahead;
}

static int compare(const void *left, const void *right)
{
    const struct group *a = left, *b = right;

    return strcmp(a->name, b->name);
}

static struct group *add(struct group *parent, const char *name)
{
    struct group *group = calloc(1, sizeof(*group) + strlen(name) + 1);

    if (group == NULL) {
        return NULL;
    }
    group->parent = parent;
    group->name = memcpy(group + 1, name, strlen(name) + 1);
    if (tsearch(group, &parent->children, compare) == NULL) {
        free(group);
        return NULL;
    }
    parent->users++;
    return group;
}

struct group *group_ref(struct group *parent, const char *name)
{
    const struct group key = {.name = name};
    struct group *const *found = tfind(&key, &parent->children, compare);
    struct group *group = found != NULL ? *found : add(parent, name);

    if (group != NULL) {
        group->users++;
    }
    return group;
}

void group_unref(struct group *group)
{
    while (group != NULL && --group->users == 0 && group->parent != NULL) {
        struct group *parent = group->parent;
        (void)tdelete(group, &parent->children, compare);
        free(group);
        group = parent;
    }
}

void group_add_waiting(struct group *group, struct line_item *item)
{
    for (bool is_new = true; group != NULL && is_new; item = &group->item, group = group->parent) {
        is_new = group->waiting.first == NULL;
        line_append(&group->waiting, item);
    }
}

void group_remove_waiting(struct group *group, struct line_item *item)
{
    for (bool is_empty = true; group != NULL && is_empty; item = &group->item, group = group->parent) {
        line_remove(&group->waiting, item);
        is_empty = group->waiting.first == NULL;
    }
}

void group_served(struct group *group)
{
    for (; group->parent != NULL; group = group->parent) {
        line_remove(&group->parent->waiting, &group->item);
        line_append(&group->parent->waiting, &group->item);
    }
}
