#include "node/views/messages/senders.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "state/level.h"
#include "state/nodes/match.h"
#include "state/resources/team.h"

enum { NAMES_BYTES_MAX = 2 * NODE_LIST_SIZE };

enum status senders_describe_doubts(struct state_view *view, const struct job_spec *notifier, const char *before,
                                    struct buffer *out, struct error *err)
{
    uint32_t level = 0;
    struct senders_row senders;
    struct permitted_nodes permitted;
    TRY(state_get_feature_level(view, &level, err));
    TRY(senders_read(view, notifier->serial, &senders, err));
    TRY(permitted_nodes_of(view, notifier->serial, &permitted, err));
    if (level < LEVEL_MACHINES || permitted.count < 2)
        return STATUS_OK;

    auto_buffer struct buffer failing = {.limit = NAMES_BYTES_MAX};
    auto_buffer struct buffer untested = {.limit = NAMES_BYTES_MAX};
    for (uint32_t i = 0; i < permitted.count; i++) {
        const char *name = permitted.items[i].name;
        struct buffer *names = node_names_have(senders.failing, name) ? &failing : &untested;
        if (!node_names_have(senders.working, name))
            buffer_appendf(names, "%s%s", names->size > 0 ? ", " : "", name);
    }
    if (failing.failed || untested.failed)
        return error_no_memory(err);
    if (failing.size + untested.size == 0)
        return STATUS_OK;

    buffer_append_string(out, before);
    if (failing.size > 0)
        buffer_appendf(out, "has failed on %s%s", failing.data, untested.size > 0 ? ", and " : "");
    if (untested.size > 0)
        buffer_appendf(out, "is untested on %s", untested.data);
    buffer_appendf(out, "; try: chronosctl notifier test %s --all-nodes", notifier->name + strlen(NOTIFIER_PREFIX));
    return STATUS_OK;
}

void senders_warn_of_team(struct state_view *view, const struct team *team, const char *executor,
                          struct warnings *warnings)
{
    if (team == NULL || team->node_tag_count == 0)
        return;

    struct permitted_nodes permitted;
    struct error ignored; /* Whoever needs the rows of the nodes reports their damage. */
    if (permitted_nodes_find(view, executor, team, &permitted, &ignored) != STATUS_OK)
        return;
    if (permitted.count != 1 || permitted.member_count == 1)
        return;

    /* As advice, it stops no deployment that has passed --fail-on warning so far. */
    warnings_put(warnings, &(struct warning){.code = "single_sender", .is_advice = true},
                 "the notifiers of the team %s send only from the node %s, so they send no alert while it is down; "
                 "an administrator can give a second node the team's node_tags, or name a notifier from outside the "
                 "team in the field notify of its jobs",
                 team->name, permitted.items[0].name);
}
