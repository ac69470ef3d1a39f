#include "ctl/commands/job/no_node.h"

#include "ctl/client/details.h"
#include "lib/base/json_get.h"

struct needed_node no_node_find(const struct invocation *invocation, const char *job)
{
    const struct needed_node none = {.name = NULL};
    const cJSON *settings = details_get(invocation, "jobs", job, NULL);
    const char *name = json_get_string(json_get(settings, "placement"), "node");
    if (name == NULL)
        return none;

    const cJSON *nodes = json_get(details_get(invocation, "cluster", "nodes", NULL), "nodes"), *node;
    if (cJSON_GetArraySize(nodes) == 0)
        return none;

    cJSON_ArrayForEach(node, nodes) {
        if (!json_has_string(node, "node_id", name))
            continue;
        if (!json_has_true(node, "reachable"))
            return (struct needed_node){.name = name, .obstacle = "cannot be reached"};
        if (json_get_string(node, "drained_at") != NULL)
            return (struct needed_node){.name = name, .obstacle = "is drained"};
        return none;
    }
    return (struct needed_node){.name = name, .obstacle = "is not in the cluster", .is_unknown = true};
}

const char *no_node_describe(struct needed_node node, struct buffer *room)
{
    buffer_clear(room);
    buffer_appendf(room, "the job needs node %s, which %s", node.name, node.obstacle);
    return room->failed == STATUS_OK ? room->data : "";
}
