#include "node/views/failover.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/views/home_advice.h"
#include "state/consent/consent.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/homes/staying.h"
#include "state/hosts/local.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/resources/team.h"
#include "node/views/messages/senders.h"
#include "state/trials/names.h"

enum { LISTED_MAX = 100, JOBS_READ_MAX = 100000, HOSTS_READ_MAX = 100000, SUMMARY_BYTES_MAX = 2048 };

struct survey {
    struct state_view *view;
    const char *only_node;
    struct node_row nodes[COMMAND_NODES_MAX];
    uint32_t node_count;
    struct teams teams;
    struct buffer lack; /* the cause of a node_census */
    struct json_writer w;
    uint32_t total;
    struct host_row host;  /* of the present job */
    struct kept_home kept; /* likewise */
    uint32_t hosts_read;
    struct buffer moves; /* a JSON array */
    struct json_writer moves_writer;
    uint32_t move_count;
    struct buffer undecided; /* a JSON array */
    struct json_writer undecided_writer;
    uint32_t undecided_count;
    struct error *err;
};

struct obstacle {
    const char *reason; /* NULL: the job fails over */
    const char *node;   /* on which it depends; NULL: unknown */
    struct buffer summary;
    bool waits;                       /* for `node`, however long that is away */
    const struct node_row *left_home; /* the job moves if this node is away; NULL: it does not */
};

/* `address`: a URL or a host. */
static bool is_loopback(const char *address)
{
    const char *host = strstr(address, "://") != NULL ? strstr(address, "://") + strlen("://") : address;
    const char *at = memchr(host, '@', strcspn(host, "/?#"));
    if (at != NULL)
        host = at + 1;
    if (strcmp(host, "::1") == 0 || strncmp(host, "[::1]", strlen("[::1]")) == 0)
        return true;

    const size_t size = strcspn(host, ":/?#");
    if (strspn(host, "0123456789.") == size)
        return strncmp(host, "127.", strlen("127.")) == 0;
    return size == strlen("localhost") && strncasecmp(host, "localhost", size) == 0;
}

/* No check can tell whether another machine has the same service, or what a command does there. */
static enum status find_local_target(struct survey *survey, const struct job_spec *spec, struct obstacle *ret)
{
    if (job_uses_node_files(spec)) {
        const bool has_many_runs = spec->rules.has_hook != 0 || spec->rules.set_count > 0;
        const bool has_placement = spec->placement != PLACEMENT_ANY || spec->node_tag_count > 0;
        if (survey->node_count > 1)
            return STATUS_OK;

        if (spec->rules.tells != 0) {
            ret->reason = "local_command";
            buffer_append_string(&ret->summary, "runs a local command, which each node needs");
        } else if (has_many_runs && !has_placement) {
            ret->reason = "spread";
            buffer_append_string(&ret->summary, "will spread its calls or sets over all nodes, unless you pin it");
        }
        return STATUS_OK;
    }

    struct job_row row;
    TRY(state_get_job(survey->view, &spec->id, &row, survey->err));
    auto_json cJSON *config = document_member_parse(row.document, "config");
    if (is_loopback(json_get_text(config, "url")) || is_loopback(json_get_text(config, "host"))) {
        ret->reason = "loopback";
        buffer_append_string(&ret->summary, "connects to localhost, so each node needs that service");
    }
    return STATUS_OK;
}

struct node_census {
    const char *home, *able, *unfit, *cause; /* names of nodes, and why the last cannot start the job */
    uint32_t able_count;                     /* without the home */
    bool home_lacks_consent;
    const struct node_row *home_row;
};

/* Without a present or former consent, only the checks know whether a node has the user. */
static bool lacks_consent(const struct survey *survey, const struct job_spec *spec, const struct node_row *node,
                          const struct job_account *account)
{
    if (!node_lacks_consent(node->users, account))
        return false;

    bool uses_consent = account->must_leave_sandbox || spec->rules.had_consent != 0;
    for (uint32_t i = 0; i < survey->node_count; i++)
        uses_consent |= node_lets_out(survey->nodes[i].users, account);
    return uses_consent;
}

/* The home matters most, because it gets the runs anyway. */
static enum status count_lack(struct survey *survey, const struct node_row *node, const struct job_account *account,
                              bool is_home, struct node_census *census)
{
    if (census->unfit != NULL && !is_home)
        return STATUS_OK;

    buffer_clear(&survey->lack);
    consent_describe_lack(node->users, node_machine(node), account, &survey->lack);
    if (survey->lack.failed)
        return error_no_memory(survey->err);

    census->unfit = node->name;
    census->cause = survey->lack.data;
    census->home_lacks_consent = is_home;
    return STATUS_OK;
}

/* The cause is borrowed until the next read. */
static enum status count_nodes(struct survey *survey, const struct job_spec *spec, struct node_census *ret)
{
    const struct team *team = teams_of_job(&survey->teams, survey->view, spec->serial);
    const struct job_account account = {spec->rules.user, team != NULL ? team->user : "",
                                        spec->rules.has_left_sandbox != 0};
    struct job_home home;
    struct unfit_nodes unfit;
    TRY(state_get_home(survey->view, spec, &home, survey->err));
    TRY(row_get_or_zeros(survey->view, KEY(&unfit_nodes_table, spec->serial), &unfit, survey->err));

    for (const struct node_row *node = survey->nodes; node < survey->nodes + survey->node_count; node++) {
        if (!node_is_selected(node, spec, team))
            continue;

        const bool has_executor = node_has_executor(node, spec->executor);
        const bool runs_command = has_executor && job_is_command_on_nodes(spec);
        if (runs_command && lacks_consent(survey, spec, node, &account)) {
            TRY(count_lack(survey, node, &account, strcmp(node->name, home.node) == 0, ret));
            continue;
        }

        const char *cause = has_executor ? node_pairs_find(unfit.causes, node->name) : "the node lacks its executor";
        const bool is_home = has_executor && strcmp(node->name, home.node) == 0;
        const bool may_lack_consent =
            runs_command && node->users[0] != '\0' && node_lacks_consent(node->users, &account);
        if (is_home && may_lack_consent && cause != NULL) {
            ret->home_lacks_consent = true;
            ret->unfit = node->name;
            ret->cause = cause;
        } else if (is_home) {
            ret->home = node->name;
            ret->home_row = node;
        } else if (cause == NULL) {
            ret->able = node->name;
            ret->able_count++;
        } else if (ret->unfit == NULL) {
            ret->unfit = node->name;
            ret->cause = cause;
        }
    }
    return STATUS_OK;
}

/* Sets survey->host. NOT_FOUND: the patterns of the job select anything but one local agent. */
static enum status find_only_host(struct survey *survey, const struct job_spec *spec)
{
    if (job_named_host(&spec->rules) != NULL)
        return state_find_host(survey->view, job_named_host(&spec->rules), &survey->host, survey->err);

    uint32_t matches = 0;
    struct host_row host;
    struct rows rows = rows_of(survey->view, KEY(&hosts_table), survey->err);
    while (matches < 2 && rows_next(&rows, &host)) {
        if (++survey->hosts_read > HOSTS_READ_MAX)
            return rows_end(&rows, STATUS_NOT_FOUND);
        if (host_matches(&host, spec)) {
            survey->host = host;
            matches += host_local_node(&host) != NULL ? 1 : 2; /* no need to look further */
        }
    }
    TRY(rows_end(&rows, STATUS_OK));
    return matches == 1 ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status find_local_agent(struct survey *survey, const struct job_spec *spec, struct obstacle *ret)
{
    const enum status status = find_only_host(survey, spec);
    if (status != STATUS_OK || host_local_node(&survey->host) == NULL)
        return or_absent(status);

    ret->reason = "local_agent";
    ret->node = survey->host.node;
    ret->waits = true;
    buffer_appendf(&ret->summary, "runs on %s, the local agent of %s, and waits while that machine is off",
                   survey->host.name, ret->node);
    return STATUS_OK;
}

/* Only a node with the setting has the executor. */
static void find_backup_node(const struct survey *survey, const struct job_spec *spec, struct obstacle *ret)
{
    uint32_t count = 0;
    for (const struct node_row *node = survey->nodes; node < survey->nodes + survey->node_count; node++) {
        if (node_has_executor(node, spec->executor)) {
            ret->node = node->name;
            count++;
        }
    }
    if (count != 1 || survey->node_count == 1)
        return;

    ret->reason = "cannot_start";
    ret->waits = true;
    buffer_appendf(&ret->summary, "needs %s, and ends if you remove or replace it; set `backup` on each node",
                   ret->node);
}

/* *ret_stays: the job has a home that it never leaves. On a single node, that is no news. */
static enum status find_kept_home(struct survey *survey, const struct job_spec *spec, struct obstacle *ret,
                                  bool *ret_stays)
{
    TRY(state_get_kept_home(survey->view, spec, &survey->kept, survey->err));
    const struct kept_home *home = &survey->kept;
    *ret_stays = home->node[0] != '\0';
    const bool is_news = survey->node_count > 1 || !home->is_member;
    if (!*ret_stays || !is_news)
        return STATUS_OK;

    ret->reason = "stays";
    ret->node = home->node;
    ret->waits = true;
    buffer_appendf(&ret->summary, "stays on %s%s", home->node, home->is_member ? "" : ", which is not in the cluster");
    return STATUS_OK;
}

static enum status find_obstacle(struct survey *survey, const struct job_spec *spec, struct obstacle *ret)
{
    if (job_runs_on_hosts(&spec->rules))
        return find_local_agent(survey, spec, ret);
    if (strcmp(spec->name, BACKUP_JOB) == 0) {
        find_backup_node(survey, spec, ret);
        return STATUS_OK;
    }

    struct node_census census = {.home = NULL};
    TRY(count_nodes(survey, spec, &census));
    if (census.home_lacks_consent) {
        ret->reason = "cannot_start";
        buffer_appendf(&ret->summary, "cannot start on its home %s: %s", census.unfit, census.cause);
        return STATUS_OK;
    }
    if (survey->node_count == 1 && spec_named_node(spec) != NULL)
        return STATUS_OK;

    bool stays = false;
    if (spec->rules.has_hook == 0) /* calls are spread */
        TRY(find_kept_home(survey, spec, ret, &stays));
    if (stays)
        return STATUS_OK;

    const bool has_second_node = census.able_count + (census.home != NULL) > 1;
    const bool follows_leader = spec->placement == PLACEMENT_LEADER && census.unfit != NULL;
    if (has_second_node && !failover_is_never(spec->rules.failover_after))
        ret->left_home = census.home_row;
    if (survey->node_count == 1 || (has_second_node && !follows_leader))
        return find_local_target(survey, spec, ret);

    if (!has_second_node)
        ret->node = census.home != NULL ? census.home : census.able;
    const bool refuses_unfit_nodes = job_uses_node_files(spec) && spec->rules.set_count == 0;
    ret->waits = ret->node != NULL && (refuses_unfit_nodes || census.unfit == NULL);
    if (census.unfit != NULL) {
        ret->reason = "cannot_start";
        if (ret->node != NULL)
            buffer_appendf(&ret->summary, "needs %s; it ", ret->node);
        buffer_appendf(&ret->summary, "cannot start on %s: %s", census.unfit, census.cause);
    } else if (ret->node != NULL) {
        ret->reason = "pinned";
        buffer_appendf(&ret->summary, "is pinned to %s, and waits while that node is away", ret->node);
    }
    return STATUS_OK;
}

static enum status add_untested_nodes(struct survey *survey, const struct job_spec *notifier, struct obstacle *obstacle)
{
    const size_t size = obstacle->summary.size;
    const char *before = obstacle->reason != NULL ? "; it " : "";
    TRY(senders_describe_doubts(survey->view, notifier, before, &obstacle->summary, survey->err));
    if (obstacle->reason == NULL && obstacle->summary.size > size)
        obstacle->reason = "untested";
    return STATUS_OK;
}

static bool is_started_by_cluster(const struct job_spec *spec)
{
    const bool is_started_elsewhere = spec->rules.ping_grace_ms > 0 || spec->rules.watched != 0;
    if (is_started_elsewhere || job_name_is_trial(spec->name))
        return false;
    return spec->enabled;
}

static bool needs_one_node(const struct job_spec *spec)
{
    return is_started_by_cluster(spec) && spec->placement != PLACEMENT_ALL;
}

static bool is_asked_for(const struct survey *survey, const char *node)
{
    return survey->only_node[0] == '\0' || strcmp(survey->only_node, node) == 0;
}

/* Steps go with their parents, and calls are spread anyway. */
static void add_move(struct survey *survey, const struct job_spec *spec, const struct node_row *home)
{
    const bool has_other_rule = job_follows_parent(spec) || spec->rules.has_hook != 0;
    if (has_other_rule || !is_asked_for(survey, home->name))
        return;
    if (survey->move_count++ >= LISTED_MAX)
        return;

    char wait[DURATION_TEXT_SIZE];
    duration_format(failover_wait_ms(spec, NULL, home), wait);
    json_object_begin(&survey->moves_writer);
    json_member_string(&survey->moves_writer, "name", spec->name);
    json_member_string(&survey->moves_writer, "node_id", home->name);
    json_member_string(&survey->moves_writer, "failover_after", wait);
    json_object_end(&survey->moves_writer);
}

/* `home` NULL: the job cannot move now. On a single node, it may once the cluster grows. */
static enum status add_if_undecided(struct survey *survey, const struct job_spec *spec, const struct node_row *home)
{
    const bool could_move = home != NULL ? is_asked_for(survey, home->name) : survey->node_count == 1;
    bool needs_choice = false;
    if (could_move)
        TRY(home_needs_choice(survey->view, spec, &needs_choice, survey->err));
    if (!needs_choice || survey->undecided_count++ >= LISTED_MAX)
        return STATUS_OK;

    char command[HOME_COMMAND_SIZE];
    home_choice_command(spec, command);
    json_object_begin(&survey->undecided_writer);
    json_member_string(&survey->undecided_writer, "name", spec->name);
    json_member_string(&survey->undecided_writer, "command", command);
    json_object_end(&survey->undecided_writer);
    return STATUS_OK;
}

static enum status add_job(struct survey *survey, const struct job_spec *spec, struct obstacle *obstacle)
{
    const bool is_notifier = spec->rules.tells != 0;
    const char *kind = is_notifier ? "notifier" : "job";
    const char *name = is_notifier ? spec->name + strlen(NOTIFIER_PREFIX) : spec->name;
    *obstacle = (struct obstacle){.summary = obstacle->summary};
    buffer_clear(&obstacle->summary);
    buffer_appendf(&obstacle->summary, "%s %s ", kind, name);
    TRY(find_obstacle(survey, spec, obstacle));
    if (is_notifier)
        TRY(add_untested_nodes(survey, spec, obstacle));
    if (obstacle->left_home != NULL && !is_notifier)
        add_move(survey, spec, obstacle->left_home);
    TRY(add_if_undecided(survey, spec, obstacle->left_home));

    const bool is_filtered = survey->only_node[0] != '\0' && obstacle->node != NULL;
    if (obstacle->reason == NULL || (is_filtered && strcmp(survey->only_node, obstacle->node) != 0))
        return STATUS_OK;
    if (survey->total++ >= LISTED_MAX && !is_notifier) /* a lost notifier hides all other faults */
        return STATUS_OK;
    if (obstacle->summary.failed)
        return error_no_memory(survey->err);

    json_object_begin(&survey->w);
    json_member_string(&survey->w, "kind", kind);
    json_member_string(&survey->w, "name", name);
    json_member_string(&survey->w, "node_id", obstacle->node);
    json_member_string(&survey->w, "reason", obstacle->reason);
    json_member_bool(&survey->w, "waits", obstacle->waits && !is_notifier);
    json_member_string(&survey->w, "summary", obstacle->summary.data);
    json_object_end(&survey->w);
    return STATUS_OK;
}

static enum status add_jobs(struct survey *survey, bool *ret_is_complete)
{
    struct rows rows = rows_of(survey->view, KEY(&sched_table), survey->err);

    struct obstacle obstacle = {.summary = {.limit = SUMMARY_BYTES_MAX}};
    struct job_spec spec;
    enum status status = STATUS_OK;
    uint32_t count = 0;
    while (status == STATUS_OK && rows_next(&rows, &spec) && ++count <= JOBS_READ_MAX)
        if (needs_one_node(&spec))
            status = add_job(survey, &spec, &obstacle);

    *ret_is_complete = count <= JOBS_READ_MAX && survey->hosts_read <= HOSTS_READ_MAX;
    buffer_deinit(&obstacle.summary);
    return rows_end(&rows, status);
}

static enum status read_nodes(struct survey *survey)
{
    struct rows rows = rows_of(survey->view, KEY(&nodes_table), survey->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && survey->node_count < COMMAND_NODES_MAX) {
        struct node_row *node = &survey->nodes[survey->node_count];
        if (!rows_next(&rows, node))
            break;

        bool is_removed = false;
        status = state_was_removed(survey->view, node->name, &is_removed, survey->err);
        survey->node_count += !is_removed;
    }
    return rows_end(&rows, status);
}

static enum status write_survey(struct survey *survey)
{
    TRY(read_nodes(survey));
    TRY(teams_load(&survey->teams, survey->view, survey->err));

    bool is_complete = true;
    json_object_begin(&survey->w);
    json_key(&survey->w, "obstacles");
    json_array_begin(&survey->w);
    json_array_begin(&survey->moves_writer);
    json_array_begin(&survey->undecided_writer);
    TRY(add_jobs(survey, &is_complete));
    json_array_end(&survey->w);

    json_array_end(&survey->moves_writer);
    json_array_end(&survey->undecided_writer);
    if (survey->moves.failed || survey->undecided.failed)
        return error_no_memory(survey->err);
    json_key(&survey->w, "moves");
    json_raw(&survey->w, survey->moves.data, survey->moves.size);
    json_member_int(&survey->w, "total_moves", survey->move_count);
    json_key(&survey->w, "undecided");
    json_raw(&survey->w, survey->undecided.data, survey->undecided.size);
    json_member_int(&survey->w, "total_undecided", survey->undecided_count);

    json_member_int(&survey->w, "total", survey->total);
    json_member_int(&survey->w, "nodes", survey->node_count);
    json_member_bool(&survey->w, "complete", is_complete);
    json_object_end(&survey->w);
    return STATUS_OK;
}

enum status failover_write(struct state_view *view, const char *node, struct buffer *out, struct error *err)
{
    struct survey *survey = malloc(sizeof *survey);
    if (survey == NULL)
        return error_no_memory(err);

    *survey = (struct survey){.view = view, .only_node = node, .w = json_writer_on(out), .err = err};
    buffer_init(&survey->lack, SUMMARY_BYTES_MAX);
    buffer_init(&survey->moves, ENTRY_SIZE_MAX);
    survey->moves_writer = json_writer_on(&survey->moves);
    buffer_init(&survey->undecided, ENTRY_SIZE_MAX);
    survey->undecided_writer = json_writer_on(&survey->undecided);
    const enum status status = write_survey(survey);
    buffer_deinit(&survey->undecided);
    buffer_deinit(&survey->moves);
    buffer_deinit(&survey->lack);
    teams_deinit(&survey->teams);
    free(survey);
    return status;
}

/* --- the dry run of a drain --- */

struct candidates {
    bool has_drained; /* the job may run on the node in question */
    bool has_other;   /* and on another node that is not drained */
};

static struct candidates find_candidates(const struct survey *survey, const struct job_spec *spec)
{
    const struct team *team = teams_of_job(&survey->teams, survey->view, spec->serial);
    struct candidates found = {.has_drained = false};
    for (const struct node_row *node = survey->nodes; node < survey->nodes + survey->node_count; node++) {
        if (!node_is_selected(node, spec, team) || !node_has_executor(node, spec->executor))
            continue;
        if (is_asked_for(survey, node->name))
            found.has_drained = true;
        else
            found.has_other |= node->drained_ms == 0 && node->capacity > 0;
    }
    return found;
}

/* Finds what a drain does to a job that has another node. NOT_FOUND: nothing. */
static enum status find_failover_effect(struct survey *survey, const struct job_spec *spec, enum job_effect *ret)
{
    struct obstacle obstacle = {.summary = {.limit = SUMMARY_BYTES_MAX}};
    const enum status status = find_obstacle(survey, spec, &obstacle);
    buffer_deinit(&obstacle.summary);
    TRY(status);

    const bool needs_node = obstacle.node != NULL && is_asked_for(survey, obstacle.node);
    const bool leaves_home = obstacle.left_home != NULL && is_asked_for(survey, obstacle.left_home->name);
    const bool has_no_fixed_node = obstacle.node == NULL && obstacle.left_home == NULL;
    if (needs_node && obstacle.waits)
        *ret = job_runs_on_hosts(&spec->rules) ? EFFECT_NEEDS_MACHINE : EFFECT_STOPS;
    else if (obstacle.reason != NULL && (needs_node || leaves_home || has_no_fixed_node))
        *ret = EFFECT_MAY_FAIL;
    else if (leaves_home)
        *ret = EFFECT_MOVES;
    else
        return STATUS_NOT_FOUND;
    return STATUS_OK;
}

/* NOT_FOUND: the drain does nothing to the job. */
static enum status find_drain_effect(struct survey *survey, const struct job_spec *spec, enum job_effect *ret)
{
    if (job_runs_on_hosts(&spec->rules))
        return find_failover_effect(survey, spec, ret);

    const struct candidates candidates = find_candidates(survey, spec);
    if (!candidates.has_drained)
        return STATUS_NOT_FOUND;
    if (candidates.has_other && spec->placement != PLACEMENT_ALL)
        return find_failover_effect(survey, spec, ret);

    *ret = candidates.has_other ? EFFECT_SKIPS_MACHINE : EFFECT_STOPS;
    return STATUS_OK;
}

static enum status add_affected(struct survey *survey, struct affected_jobs *affected)
{
    TRY(read_nodes(survey));
    TRY(teams_load(&survey->teams, survey->view, survey->err));

    struct rows rows = rows_of(survey->view, KEY(&sched_table), survey->err);
    enum status status = STATUS_OK;
    for (struct job_spec spec; status == STATUS_OK && rows_next(&rows, &spec);) {
        const bool is_notifier = spec.rules.tells != 0;
        if (is_notifier || !is_started_by_cluster(&spec))
            continue;

        enum job_effect effect = EFFECT_STOPS;
        status = find_drain_effect(survey, &spec, &effect);
        if (status == STATUS_OK)
            affected_jobs_add(affected, survey->view, &spec, effect);
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

enum status failover_find_affected(struct state_view *view, const char *node, struct affected_jobs *affected,
                                   struct error *err)
{
    struct survey *survey = malloc(sizeof *survey);
    if (survey == NULL)
        return error_no_memory(err);

    *survey = (struct survey){.view = view, .only_node = node, .err = err};
    buffer_init(&survey->lack, SUMMARY_BYTES_MAX);
    const enum status status = add_affected(survey, affected);
    buffer_deinit(&survey->lack);
    teams_deinit(&survey->teams);
    free(survey);
    return status;
}
