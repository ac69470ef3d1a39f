/* Each file has its own problem, so that a dismissed one hides no other. The subject ends with the name of the node. */
#include "node/daemon/condition/broken_plugins.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/invariant.h"

static struct finding describe(const struct condition_facts *facts, const struct broken_plugin *plugin)
{
    static const char advice[] = "; correct that, validate the configuration on that node, and restart it";
    struct finding finding = {.kind = SYSTEM_PLUGIN};
    (void)snprintf(finding.subject, sizeof finding.subject, "plugin %s on node %.*s", plugin->name, NODE_NAME_MAX,
                   facts->node);

    const size_t size = utf8_cut(plugin->cause, strlen(plugin->cause), sizeof finding.cause - sizeof advice);
    memcpy(mempcpy(finding.cause, plugin->cause, size), advice, sizeof advice);
    return finding;
}

void condition_check_plugins(const struct condition_facts *facts, const struct plugins *plugins,
                             struct findings *findings)
{
    for (uint32_t i = 0; i < plugins->broken_count; i++) {
        invariant(findings->count < FINDINGS_MAX);
        struct finding *finding = &findings->items[findings->count++];
        *finding = describe(facts, &plugins->broken[i]);
        _Static_assert(sizeof finding->command == sizeof plugins->validation, "the command is copied whole");
        memcpy(finding->command, plugins->validation, sizeof finding->command);
    }
}

bool broken_plugin_is_judged(const struct condition_facts *facts, const char *subject)
{
    const char *node = strrchr(subject, ' ');
    for (uint32_t i = 0; i < facts->cluster->member_count && node != NULL; i++)
        if (strcmp(node + 1, facts->cluster->members[i].name) == 0)
            return strcmp(node + 1, facts->node) == 0;
    return facts->cluster->is_leader; /* The node has left. */
}
