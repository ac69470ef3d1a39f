#include "state/nodes/match.h"

#include <string.h>

#include "state/resources/team.h"

const char *tag_named_node(const char *tag)
{
    return tag[0] == NODE_NAME_TAG[0] ? tag + 1 : NULL;
}

const char *spec_named_node(const struct job_spec *spec)
{
    return spec->node_tag_count > 0 ? tag_named_node(spec->node_tags[0]) : NULL;
}

bool node_names_have(const char *names, const char *name)
{
    const size_t size = strlen(name);
    for (const char *end = strchr(names, ' '); end != NULL; names = end + 1, end = strchr(names, ' '))
        if ((size_t)(end - names) == size && memcmp(names, name, size) == 0)
            return true;
    return false;
}

/* Whether the node has this name, or has replaced the node that had it (state/nodes/replacement.h). */
static bool node_stands_for(const struct node_row *node, const char *name)
{
    return strcmp(node->name, name) == 0 || node_names_have(node->replaced, name);
}

bool node_has_tag(const struct node_row *node, const char *tag)
{
    if (tag_named_node(tag) != NULL)
        return node_stands_for(node, tag_named_node(tag));

    for (uint32_t i = 0; i < node->tag_count; i++)
        if (strcmp(node->tags[i], tag) == 0)
            return true;
    return false;
}

bool node_has_executor(const struct node_row *node, const char *executor)
{
    for (uint32_t i = 0; i < node->executor_count; i++)
        if (strcmp(node->executors[i], executor) == 0)
            return true;
    return false;
}

bool node_is_selected(const struct node_row *node, const struct job_spec *spec, const struct team *team)
{
    for (uint32_t i = 0; i < spec->node_tag_count; i++)
        if (!node_has_tag(node, spec->node_tags[i]))
            return false;

    for (uint32_t i = 0; team != NULL && i < team->node_tag_count; i++)
        if (!node_has_tag(node, team->node_tags[i]))
            return false;
    return true;
}
