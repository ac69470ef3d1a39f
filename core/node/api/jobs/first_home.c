/* A command belongs to the machine on which it was created. The client names that machine, because proxies and tunnels
 * also arrive on loopback. Without such a name, a consent for the job's user speaks for the node that was asked.
 * An export names the home of a job that stays in `stays_on`, which comes before both.
 *
 * A check of the job has no say: on another machine, the command could succeed with the wrong files. */
#include <stdio.h>
#include <string.h>

#include "lib/base/jobs/user_option.h"
#include "node/api/cluster/consent.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "node/api/jobs/edit.h"
#include "node/views/home_advice.h"
#include "replication/cluster/members.h"
#include "state/consent/consent.h"
#include "state/homes/staying.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/nodes/replacement.h"
#include "state/rows/members.h"

static bool brings_allowed_user(const struct job_current *present, const struct job_document *job)
{
    if (!job->spec.rules.had_consent)
        return false;

    char user[JOB_USER_SIZE];
    config_read_user(job->spec.executor, document_member(buffer_bytes(&job->text), "config"), user);
    return present == NULL || strcmp(user, present->spec.rules.user) != 0;
}

/* `machine` and `fallback` may be "". A host name that several fitting nodes share tells nothing. */
static enum status find_node_in(struct edit *edit, struct state_view *view, const struct job_spec *spec,
                                const char *machine, const char *fallback, struct error *err)
{
    const struct team *team = teams_get(change_teams(&edit->change), edit->check.team);
    uint32_t matches = 0;
    bool fallback_fits = false;
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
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

static enum status find_node(struct edit *edit, const struct job_spec *spec, const char *machine, const char *fallback,
                             struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));
    return find_node_in(edit, &view, spec, machine, fallback, err);
}

/* --- jobs that stay (state/homes/staying.h) --- */

/* Returns the spec as apply will store it. `present` NULL: a new job. */
static struct job_spec foresee_spec(const struct job_current *present, const struct job_document *job)
{
    struct job_spec spec = job->spec;
    config_read_user(job->spec.executor, document_member(buffer_bytes(&job->text), "config"), spec.rules.user);
    if (present == NULL) {
        stay_follow_edit(NULL, false, &spec);
        return spec;
    }

    const char *old_user = json_get_text(json_get(present->document, "config"), user_option_of(spec.executor));
    const bool keeps_user = strcmp(spec.rules.user, old_user) == 0;
    spec.serial = present->row.serial;
    spec.rules.has_left_sandbox = keeps_user && present->spec.rules.has_left_sandbox;
    stay_follow_edit(&present->spec, !keeps_user && spec.rules.user[0] != '\0', &spec);
    return spec;
}

static enum status advise_stored_job(struct edit *edit, struct state_view *view, const struct job_spec *spec,
                                     struct error *err)
{
    bool needs_choice = false;
    TRY(home_needs_choice(view, spec, &needs_choice, err));
    if (!needs_choice)
        return STATUS_OK;

    struct job_home home;
    char other[NODE_TEXT_SIZE];
    TRY(state_get_home(view, spec, &home, err));
    TRY(home_find_other_node(view, spec, home.node, other, err));
    if (home.node[0] == '\0' || other[0] == '\0')
        return STATUS_OK;

    char command[HOME_COMMAND_SIZE];
    home_choice_command(spec, command);
    const struct warning advice = {
        .code = "failover_undecided", .field = "/failover_after", .is_advice = true, .has_no_prefix = true};
    warnings_put(&edit->warnings, &advice,
                 "the command runs outside the sandbox, and acts on another machine if %s is away; to allow that, set "
                 "failover_after to a duration; to keep it at home: %s",
                 home.node, command);
    return STATUS_OK;
}

/* The value of `stays_on`. It borrows from the request. */
struct given_home {
    const char *node;
    const char *machine; /* "": not known */
};

static bool is_name_of_home(const char *name)
{
    const size_t size = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    const bool has_clean_end = name[size] == '\0' || strcmp(name + size, OLD_HOME_SUFFIX) == 0;
    return size > 0 && has_clean_end && strlen(name) <= NODE_NAME_MAX;
}

static enum status read_given_home(const cJSON *value, struct given_home *ret, struct error *err)
{
    *ret = (struct given_home){json_get_text(value, "node"), json_get_text(value, "hostname")};
    const int known_members = 1 + (ret->machine[0] != '\0');
    const bool has_form = cJSON_IsObject(value) && cJSON_GetArraySize(value) == known_members;
    if (has_form && is_name_of_home(ret->node))
        return STATUS_OK;
    return error_set_field(err, STATUS_INVALID, "/stays_on",
                           "must name a node, and may name its machine: {node: chronos-1, hostname: db-1}");
}

/* Each installation has a node named chronos-1, so a name counts only if its machine agrees, or was replaced. */
static enum status find_named_home(const struct edit *edit, struct state_view *view, struct given_home given,
                                   char ret[NODE_TEXT_SIZE], bool *ret_is_name_taken, struct error *err)
{
    struct node_row node;
    const enum status status = state_find_node_or_heir(view, given.node, &node, err);
    if (status)
        return or_absent(status);

    const bool is_heir = strcmp(node.name, given.node) != 0;
    const bool is_same_machine = given.machine[0] == '\0' || strcmp(node.host_name, given.machine) == 0;
    *ret_is_name_taken = !is_heir && !is_same_machine;
    if (!*ret_is_name_taken && cluster_has_member(edit->change.api->config.cluster, node.name))
        memcpy(ret, node.name, NODE_TEXT_SIZE);
    return STATUS_OK;
}

/* A single node takes the jobs of an unknown machine, because it may be the successor of that machine. */
static void take_unknown_home(struct edit *edit, const struct job_spec *spec, struct given_home given,
                              bool is_name_taken)
{
    char place[2 * NODE_TEXT_SIZE + sizeof " on "];
    (void)snprintf(place, sizeof place, "%s%s%s", given.node, given.machine[0] != '\0' ? " on " : "", given.machine);

    struct cluster_status cluster;
    cluster_status_get(edit->change.api->config.cluster, &cluster);
    if (cluster.member_count < 2) {
        warnings_add(&edit->warnings, "home_unknown", "/stays_on",
                     "the cluster has no node %s, so the job runs on its only node", place);
        return;
    }

    (void)stpcpy(edit->first_home, given.node);
    if (is_name_taken)
        home_mark_as_old(edit->first_home);
    warnings_add(
        &edit->warnings, "home_unknown", "/stays_on",
        "the cluster has no node %s, so the job waits; give it a new home: chronosctl job update %s --node NODE", place,
        spec->name);
}

/* Sets edit->first_home. The node may have got another name since the export, as when its machine joined a cluster. */
static enum status take_given_home(struct edit *edit, struct state_view *view, const struct job_spec *spec,
                                   struct given_home given, struct error *err)
{
    bool is_name_taken = false;
    TRY(find_named_home(edit, view, given, edit->first_home, &is_name_taken, err));
    if (edit->first_home[0] == '\0' && given.machine[0] != '\0')
        TRY(find_node_in(edit, view, spec, given.machine, "", err));

    if (edit->first_home[0] == '\0' && job_stay_rule(spec) != STAYS_NOT)
        take_unknown_home(edit, spec, given, is_name_taken);
    return STATUS_OK;
}

/* The job may have moved in its old cluster, because it was stored there before level 8. */
static enum status warn_of_new_default(struct edit *edit, struct state_view *view, const struct job_spec *spec,
                                       struct error *err)
{
    if (job_stay_rule(spec) != STAYS_OUTSIDE_SANDBOX)
        return STATUS_OK;

    const struct team *team = teams_get(change_teams(&edit->change), edit->check.team);
    const struct job_account account = {.own = spec->rules.user, .of_team = team != NULL ? team->user : ""};
    bool stays = false;
    TRY(state_find_account_consent(view, &account, &stays, err));

    const struct warning advice = {
        .code = "stops_failing_over", .field = "/failover_after", .is_advice = true, .has_no_prefix = true};
    if (stays)
        warnings_put(&edit->warnings, &advice,
                     "the command runs outside the sandbox, so it stays on its first node and does not fail over; to "
                     "let it move: chronosctl job update %s --failover-after 5m",
                     spec->name);
    return STATUS_OK;
}

/* Gives a new job the home in `stays_on`, and warns of a failover that differs from what its owner may expect. */
static enum status review_staying(struct edit *edit, const struct job_current *present, const struct job_document *job,
                                  struct error *err)
{
    const cJSON *given = present == NULL ? json_get_given(edit->change.json, "stays_on") : NULL;
    struct given_home home = {"", ""};
    if (given != NULL)
        TRY(read_given_home(given, &home, err));

    const bool is_imported = present == NULL && (given != NULL || job_file_is_exported(edit->change.json));
    const bool may_be_old = present != NULL && !present->spec.rules.stays_by_default;
    if (!is_imported && !may_be_old)
        return STATUS_OK;

    const struct job_spec spec = foresee_spec(present, job);
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));
    if (present != NULL)
        return advise_stored_job(edit, &view, &spec, err);
    if (given != NULL)
        return take_given_home(edit, &view, &spec, home, err);
    return warn_of_new_default(edit, &view, &spec, err);
}

/* --- all jobs --- */

enum status edit_choose_home(struct edit *edit, const struct job_current *present, struct job_document *job,
                             struct error *err)
{
    const struct api *api = edit->change.api;
    edit->first_home[0] = '\0';
    consent_note_node(api, buffer_bytes(&job->text), &job->spec);

    const bool has_choice = job_keeps_home(&job->spec) && spec_named_node(&job->spec) == NULL;
    if (!has_choice)
        return STATUS_OK;

    /* An import compares this node with the homes of equal jobs. The stored job keeps its home. */
    if (present != NULL && change_is_drafted(&edit->change) && edit->change.part->rechecks) {
        TRY(find_node(edit, &job->spec, edit->change.caller->machine, "", err));
        if (!job_follows_parent(&job->spec) && !job->spec.rules.has_hook)
            memcpy(edit->change.part->home, edit->first_home, sizeof edit->first_home);
        edit->first_home[0] = '\0';
    }

    TRY(review_staying(edit, present, job, err));
    if (edit->first_home[0] != '\0') {
        job->spec.rules.first_home = texts_one(edit->first_home);
        return STATUS_OK;
    }
    job->spec.rules.first_home = (struct bytes){NULL, 0}; /* job_rules_are_used is fastest for zeros */

    const char *machine = present == NULL ? edit->change.caller->machine : "";
    const char *fallback = brings_allowed_user(present, job) ? cluster_node_id(api->config.cluster) : "";
    if (machine[0] == '\0' && fallback[0] == '\0')
        return STATUS_OK;

    TRY(find_node(edit, &job->spec, machine, fallback, err));
    job->spec.rules.first_home = texts_one(edit->first_home);
    return STATUS_OK;
}
