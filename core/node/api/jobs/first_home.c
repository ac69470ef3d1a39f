/* A command belongs to the machine on which it was created. The client names that machine, because proxies and tunnels
 * also arrive on loopback. Without such a name, a consent for the job's user speaks for the node that was asked.
 *
 * A check of the job has no say: on another machine, the command could succeed with the wrong files. */
#include <string.h>

#include "node/api/cluster/consent.h"
#include "node/api/jobs/edit.h"
#include "replication/cluster/members.h"
#include "state/consent/consent.h"
#include "state/homes/homes.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "state/nodes/match.h"
#include "state/rows/members.h"

static bool brings_allowed_user(const struct job_current *present, const struct job_document *job)
{
    if (!job->spec.rules.had_consent)
        return false;

    char user[JOB_USER_SIZE];
    config_read_user(document_member(buffer_bytes(&job->text), "config"), user);
    return present == NULL || strcmp(user, present->spec.rules.user) != 0;
}

/* `machine` and `fallback` may be "". A host name that several fitting nodes share tells nothing. */
static enum status find_node(struct edit *edit, const struct job_spec *spec, const char *machine, const char *fallback,
                             struct error *err)
{
    const struct team *team = teams_get(change_teams(&edit->change), edit->check.team);
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));

    uint32_t matches = 0;
    bool fallback_fits = false;
    struct node_row node;
    struct rows rows = rows_of(&view, KEY(&nodes_table), err);
    while (rows_next(&rows, &node)) {
        const bool fits = node_is_selected(&node, spec, team) && node_has_executor(&node, spec->executor);
        if (!fits || !cluster_has_member(edit->change.api->config.cluster, node.name))
            continue;

        fallback_fits |= strcmp(node.name, fallback) == 0;
        if (machine[0] != '\0' && strcmp(node.host_name, machine) == 0) {
            matches++;
            memcpy(edit->first_home, node.name, sizeof edit->first_home);
        }
    }

    if (matches != 1)
        (void)stpcpy(edit->first_home, fallback_fits ? fallback : "");
    return rows_end(&rows, STATUS_OK);
}

enum status edit_choose_home(struct edit *edit, const struct job_current *present, struct job_document *job,
                             struct error *err)
{
    const struct api *api = edit->change.api;
    edit->first_home[0] = '\0';
    consent_note_node(api, buffer_bytes(&job->text), &job->spec);

    const bool has_choice = job_keeps_home(&job->spec) && spec_named_node(&job->spec) == NULL;
    if (!has_choice || cluster_feature_level(api->config.cluster) < LEVEL_MACHINES)
        return STATUS_OK;

    /* An import compares this node with the homes of equal jobs. The stored job keeps its home. */
    if (present != NULL && change_is_drafted(&edit->change) && edit->change.part->rechecks) {
        TRY(find_node(edit, &job->spec, edit->change.caller->machine, "", err));
        if (!job_follows_parent(&job->spec) && !job->spec.rules.has_hook)
            memcpy(edit->change.part->home, edit->first_home, sizeof edit->first_home);
        edit->first_home[0] = '\0';
    }

    const char *machine = present == NULL ? edit->change.caller->machine : "";
    const char *fallback = brings_allowed_user(present, job) ? cluster_node_id(api->config.cluster) : "";
    if (machine[0] == '\0' && fallback[0] == '\0')
        return STATUS_OK;

    TRY(find_node(edit, &job->spec, machine, fallback, err));
    job->spec.rules.first_home = texts_one(edit->first_home);
    return STATUS_OK;
}
