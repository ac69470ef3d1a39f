#include "node/views/messages/senders.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/nodes/match.h"
#include "state/resources/team.h"
#include "state/tables.h"

enum { NAMES_BYTES_MAX = 2 * NODE_LIST_SIZE };

enum status senders_describe_doubts(struct state_view *view, const struct job_spec *notifier, const char *before,
                                    struct buffer *out, struct error *err)
{
    struct senders_row senders;
    struct permitted_nodes permitted;
    TRY(senders_read(view, notifier->serial, &senders, err));
    TRY(permitted_nodes_of(view, notifier->serial, &permitted, err));
    if (permitted.count < 2)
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

void senders_warn_of_single(struct state_view *view, const struct team *team, const char *executor,
                            struct warnings *warnings)
{
    struct permitted_nodes permitted, with_executor;
    struct error ignored; /* Whoever needs the rows of the nodes reports their damage. */
    if (permitted_nodes_find(view, executor, team, &permitted, &ignored) != STATUS_OK)
        return;
    if (permitted.count != 1 || permitted.member_count == 1)
        return;
    if (permitted_nodes_find(view, executor, NULL, &with_executor, &ignored) != STATUS_OK)
        return;

    /* As advice, it stops no deployment that has passed --fail-on warning so far. */
    const struct warning warning = {.code = "single_sender", .is_advice = true};
    if (team != NULL && with_executor.count > 1)
        warnings_put(warnings, &warning,
                     "the notifiers of the team %s send only from the node %s, so they send no alert while it is down; "
                     "an administrator can give a second node the team's node_tags, or name a notifier from outside "
                     "the team in the field notify of its jobs",
                     team->name, permitted.items[0].name);
    else
        warnings_put(warnings, &warning,
                     "only the node %s has the executor %s, so its notifiers send no alert while that node is down; "
                     "install the executor on a second node, or add a notifier with another executor",
                     permitted.items[0].name, executor);
}

static bool has_tags_of_team(const struct node_row *node, const struct team *team)
{
    static const struct job_spec without_placement;
    return node_is_selected(node, &without_placement, team);
}

/* NOT_FOUND: there is no further member. */
static enum status next_member(struct rows *nodes, struct node_row *ret)
{
    for (bool is_removed = true; is_removed;) {
        if (!rows_next(nodes, ret))
            return STATUS_NOT_FOUND;
        TRY(state_was_removed(nodes->view, ret->name, &is_removed, nodes->err));
    }
    return STATUS_OK;
}

enum status senders_team_has_node(struct state_view *view, const struct team *team, bool *ret, struct error *err)
{
    *ret = team == NULL || team->node_tag_count == 0;
    if (*ret)
        return STATUS_OK;

    struct rows nodes = rows_of(view, KEY(&nodes_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && !*ret) {
        struct node_row node;
        status = next_member(&nodes, &node);
        *ret = status == STATUS_OK && has_tags_of_team(&node, team);
    }
    return rows_end(&nodes, or_absent(status));
}

static void write_if_left_out(const struct node_row *node, const char *executor, const struct team *team,
                              struct json_writer *w)
{
    char reason[JOB_NAME_TEXT_SIZE + EXECUTOR_TEXT_SIZE + sizeof "it lacks the node_tags of the team "];
    if (team != NULL && !has_tags_of_team(node, team))
        (void)snprintf(reason, sizeof reason, "it lacks the node_tags of the team %s", team->name);
    else if (!node_has_executor(node, executor))
        (void)snprintf(reason, sizeof reason, "it lacks the executor %s", executor);
    else
        return;

    json_object_begin(w);
    json_member_string(w, "node_id", node->name);
    json_member_string(w, "reason", reason);
    json_object_end(w);
}

enum status senders_write_left_out(struct state_view *view, uint64_t notifier, struct json_writer *w, struct error *err)
{
    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    struct job_spec spec;
    TRY(teams_load(&teams, view, err));
    TRY(state_get_spec(view, notifier, &spec, err));
    const struct team *team = teams_of_job(&teams, view, notifier);

    json_key(w, "left_out_nodes");
    json_array_begin(w);
    struct rows nodes = rows_of(view, KEY(&nodes_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK) {
        struct node_row node;
        status = next_member(&nodes, &node);
        if (status == STATUS_OK)
            write_if_left_out(&node, spec.executor, team, w);
    }
    json_array_end(w);
    return rows_end(&nodes, or_absent(status));
}
