/* Decides which jobs stay. Apply uses it, so a change of any result here needs a feature level. The leader has the same
 * rule for its index (state/scheduler/demand.c). */
#include "state/homes/staying.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "state/consent/consent.h"
#include "state/homes/failover.h"
#include "state/nodes/match.h"
#include "state/resources/team.h"

static bool has_home_to_leave(const struct job_spec *spec)
{
    return job_keeps_home(spec) && job_waits_for_machine(spec) && spec_named_node(spec) == NULL;
}

bool job_leaves_failover_to_default(const struct job_spec *spec)
{
    const bool has_chosen = spec->rules.failover_after.is_set || spec->node_tag_count > 0;
    return !has_chosen && job_is_command_on_nodes(spec) && has_home_to_leave(spec);
}

enum stay_rule job_stay_rule(const struct job_spec *spec)
{
    if (failover_is_never(spec->rules.failover_after))
        return has_home_to_leave(spec) ? STAYS_ALWAYS : STAYS_NOT;
    return spec->rules.stays_by_default && job_leaves_failover_to_default(spec) ? STAYS_OUTSIDE_SANDBOX : STAYS_NOT;
}

bool job_has_old_default(const struct job_spec *spec)
{
    return !spec->rules.stays_by_default && job_leaves_failover_to_default(spec);
}

void stay_follow_edit(const struct job_spec *before, bool has_new_user, struct job_spec *after)
{
    const bool is_new_command = before == NULL || !job_is_command_on_nodes(before);
    const bool is_new = is_new_command || has_new_user || before->rules.stays_by_default;
    const bool is_job_of_user = after->rules.tells == 0 && job_is_checked_on_nodes(after);
    after->rules.stays_by_default = is_new && is_job_of_user && job_is_command_on_nodes(after);
}

void home_mark_as_old(char node[NODE_TEXT_SIZE])
{
    const size_t size = strnlen(node, NODE_TEXT_SIZE - sizeof OLD_HOME_SUFFIX);
    memcpy(node + size, OLD_HOME_SUFFIX, sizeof OLD_HOME_SUFFIX);
}

enum status state_job_leaves_sandbox(struct state_view *view, const struct job_spec *spec, bool *ret, struct error *err)
{
    *ret = spec->rules.has_left_sandbox != 0;
    if (*ret)
        return STATUS_OK;
    if (spec->rules.user[0] != '\0')
        return state_find_consent(view, spec->rules.user, ret, err);

    /* Most clusters have no consent, and reading the teams costs more than reading the nodes. */
    TRY(state_find_any_consent(view, ret, err));
    if (!*ret)
        return STATUS_OK;

    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    TRY(teams_load(&teams, view, err));
    const struct team *team = teams_of_job(&teams, view, spec->serial);
    const struct job_account account = {.own = "", .of_team = team != NULL ? team->user : ""};
    return state_find_account_consent(view, &account, ret, err);
}

enum status state_job_stays(struct state_view *view, const struct job_spec *spec, bool *ret, struct error *err)
{
    const enum stay_rule rule = job_stay_rule(spec);
    *ret = rule == STAYS_ALWAYS;
    return rule == STAYS_OUTSIDE_SANDBOX ? state_job_leaves_sandbox(view, spec, ret, err) : STATUS_OK;
}

enum status state_get_kept_home(struct state_view *view, const struct job_spec *spec, struct kept_home *ret,
                                struct error *err)
{
    *ret = (struct kept_home){.node = ""};
    bool stays = false;
    TRY(state_job_stays(view, spec, &stays, err));
    if (!stays)
        return STATUS_OK;

    struct job_home home;
    TRY(state_get_home(view, spec, &home, err));
    if (home.node[0] == '\0') {
        TRY(row_get_or_zeros(view, KEY(&homes_table, spec->serial), &home, err));
        memcpy(ret->node, home.node, sizeof ret->node);
        return STATUS_OK;
    }

    /* Tags that exclude the home send the job to another one. */
    struct node_row node;
    TRY(state_get_node(view, home.node, &node, err));
    ret->is_member = node_is_selected(&node, spec, NULL);
    if (ret->is_member)
        memcpy(ret->node, home.node, sizeof ret->node);
    return STATUS_OK;
}
