/* Puts the placement of a job into words. The full text names each condition of host_matches. */
#include "state/words/placement.h"

#include <string.h>

#include "state/homes/homes.h"
#include "state/nodes/match.h"
#include "state/rows/members.h"
#include "state/hosts/match.h"

enum { BRIEF_NAMES_MAX = 3 };

/* A list such as " except a, b, c and 2 more". An empty list writes nothing. */
struct name_list {
    const char *opening;
    enum placement_extent extent;
    struct buffer *out;
    uint32_t shown, left_out;
};

static void list_add(struct name_list *list, const char *name)
{
    if (list->extent == PLACEMENT_IN_BRIEF && list->shown == BRIEF_NAMES_MAX) {
        list->left_out++;
        return;
    }

    buffer_append_string(list->out, list->shown == 0 ? list->opening : ", ");
    buffer_append_string(list->out, name);
    list->shown++;
}

static void list_end(const struct name_list *list)
{
    if (list->left_out > 0)
        buffer_appendf(list->out, " and %u more", list->left_out);
}

/* Whether only the exclusions narrow the choice of hosts. */
static bool includes_all_hosts(struct bytes patterns)
{
    bool has_inclusion = false;
    for (const char *pattern = texts_next(patterns, NULL); pattern != NULL; pattern = texts_next(patterns, pattern)) {
        if (strcmp(pattern, "*") == 0)
            return true;
        if (!host_pattern_excludes(pattern))
            has_inclusion = true;
    }
    return !has_inclusion;
}

static void append_patterns(struct bytes patterns, bool wants_exclusions, struct name_list list)
{
    for (const char *pattern = texts_next(patterns, NULL); pattern != NULL; pattern = texts_next(patterns, pattern))
        if (host_pattern_excludes(pattern) == wants_exclusions)
            list_add(&list, wants_exclusions ? pattern + 1 : pattern);
    list_end(&list);
}

static void append_machines(const struct job_spec *spec, enum placement_extent extent, struct buffer *out)
{
    const struct job_rules *rules = &spec->rules;
    if (spec->placement == PLACEMENT_LEADER) {
        buffer_append_string(out, "the leader");
    } else if (!job_runs_on_hosts(rules)) {
        buffer_append_string(out, spec->placement == PLACEMENT_ALL ? "each node" : "any node");
    } else if (job_named_host(rules) != NULL) {
        buffer_append_string(out, job_named_host(rules));
    } else if (includes_all_hosts(rules->hosts)) {
        buffer_append_string(out, rules->on_all_hosts ? "each host" : "any host");
    } else {
        const char *opening = rules->on_all_hosts ? "each of " : "one of ";
        append_patterns(rules->hosts, false, (struct name_list){.opening = opening, .extent = extent, .out = out});
    }
}

static void append_further_conditions(const struct job_rules *rules, struct buffer *out)
{
    if (rules->watched != 0)
        buffer_append_string(out, " that has its line");
    else if (rules->cron_entry.size > 0)
        buffer_append_string(out, " that has adopted its line");

    struct name_list scope = {.opening = ", if it is for ", .extent = PLACEMENT_IN_FULL, .out = out};
    for (const char *tag = texts_next(rules->hosts_for, NULL); tag != NULL; tag = texts_next(rules->hosts_for, tag))
        list_add(&scope, tag);
}

static void append_home(const struct job_spec *spec, const char *home, enum placement_extent extent, struct buffer *out)
{
    if (job_follows_parent(spec))
        buffer_append_string(out, "its parent job's node, else ");
    buffer_append_string(out, home);

    /* A pipeline ends on its node, even in a drain. */
    if (extent == PLACEMENT_WITH_FAILOVER)
        buffer_appendf(out, "; if that stays down%s, another node", job_follows_parent(spec) ? "" : " or drained");
    else if (extent == PLACEMENT_WITH_STAY)
        buffer_append_string(out, "; if that is away, the run waits");
}

void placement_describe(const struct job_spec *spec, const char *home, enum placement_extent extent, struct buffer *out)
{
    if (spec->rules.ping_grace_ms > 0) {
        buffer_append_string(out, "elsewhere");
        return;
    }

    const char *node = spec_named_node(spec);
    if (node != NULL)
        buffer_appendf(out, "only %s", node);
    else if (home[0] != '\0')
        append_home(spec, home, extent, out);
    else
        append_machines(spec, extent, out);

    struct name_list tags = {.opening = " with ", .extent = extent, .out = out};
    for (uint32_t i = node != NULL; i < spec->node_tag_count; i++)
        list_add(&tags, spec->node_tags[i]);
    list_end(&tags);

    append_patterns(spec->rules.hosts, true, (struct name_list){.opening = " except ", .extent = extent, .out = out});
    if (extent != PLACEMENT_IN_BRIEF)
        append_further_conditions(&spec->rules, out);
}
