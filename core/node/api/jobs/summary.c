#include "node/api/jobs/summary.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "node/api/jobs/jobs.h"
#include "model/each/shapes.h"
#include "node/runner/consent/job_user.h"
#include "node/runner/node_sandbox.h"
#include "node/views/delivery.h"
#include "node/views/home_advice.h"
#include "state/consent/consent.h"
#include "state/homes/staying.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/rounds/holds.h"
#include "state/rounds/zone.h"
#include "state/tables.h"
#include "state/words/placement.h"

enum { SENTENCE_MAX = 64 * 1024 };

/* The user of a command that names none. Looking up the name of the node's own user could block the loop. */
static const char *default_user(const struct api *api, struct state_view *view, const struct job_spec *spec)
{
    if (spec->rules.cron_entry.size > 0)
        return "the owner of its crontab line";

    const struct team *team = teams_of_job(&api->indexes.teams, view, spec->serial);
    if (team != NULL && team->user[0] != '\0')
        return team->user;
    if (job_runs_on_hosts(&spec->rules))
        return "the agent's default user";

    const cJSON *shell = json_get(api->config.config->executors.options, "shell");
    const char *user = json_get_string(json_get(shell, "defaults"), "user");
    if (user == NULL)
        user = getenv("JOBS_USER"); /* The launcher of the service sets it. */
    if (user != NULL && *user != '\0')
        return user;
    return geteuid() == 0 ? "root" : "the user who started the node";
}

static enum status describe_place(const struct api *api, struct state_view *view, const struct job_spec *spec,
                                  struct buffer *out, struct error *err)
{
    struct job_home home;
    TRY(state_get_used_home(view, spec, &home, err));

    /* A job that stays does not run on any node after the removal of its home. */
    struct kept_home kept;
    TRY(state_get_kept_home(view, spec, &kept, err));
    if (home.node[0] == '\0' && spec->rules.has_hook == 0)
        memcpy(home.node, kept.node, sizeof home.node);

    const bool is_ping = spec->rules.ping_grace_ms > 0;
    const bool follows_parent = home.node[0] != '\0' && job_follows_parent(spec);
    if (spec_named_node(spec) != NULL && spec->node_tag_count == 1) {
        buffer_appendf(out, "runs only on %s", spec_named_node(spec));
    } else if (follows_parent && spec->node_tag_count == 0) {
        buffer_appendf(out, "runs where the job before it ran (or else on %s)", home.node);
    } else {
        buffer_append_string(out, is_ping ? "runs " : "runs on ");
        placement_describe(spec, home.node, PLACEMENT_IN_BRIEF, out);
    }

    /* Anonymous readers see no option of a job. */
    const bool is_command = strcmp(spec->executor, "shell") == 0 || spec->rules.program != 0;
    const bool shows_user = !is_ping && is_command && job_reader(&api->caller) != PLUGIN_READER_ANYBODY;
    if (shows_user) {
        struct job_row row;
        TRY(state_get_job(view, &spec->id, &row, err));
        auto_json cJSON *config = document_member_parse(row.document, "config");
        const char *user = json_get_string(config, user_option_of(spec->executor));
        buffer_appendf(out, ", as %s", user != NULL ? user : default_user(api, view, spec));
    }

    char zone[ZONE_TEXT_SIZE];
    TRY(state_find_job_zone(view, spec, NULL, zone, err));
    buffer_appendf(out, "; its time zone is %s", zone);
    return STATUS_OK;
}

static void describe_limits(const struct job_spec *spec, struct buffer *out)
{
    static const char *const overlaps[CONCURRENCY_COUNT] = {
        [CONCURRENCY_FORBID] = "a run that would overlap is skipped",
        [CONCURRENCY_ALLOW] = "runs may overlap",
        [CONCURRENCY_REPLACE] = "a run that would overlap cancels the old run",
        [CONCURRENCY_QUEUE] = "one run that would overlap waits, and further runs are skipped",
        [CONCURRENCY_QUEUE_ALL] = "a run that would overlap waits",
    };
    char timeout[DURATION_TEXT_SIZE];
    duration_format(spec->timeout_ms, timeout);
    if (spec->timeout_ms > 0)
        buffer_appendf(out, "times out after %s; ", timeout);
    else
        buffer_append_string(out, "never times out; ");

    const bool is_queued_step = spec->concurrency == CONCURRENCY_FORBID && spec->rules.depends_count > 0;
    buffer_append_string(out, overlaps[is_queued_step ? CONCURRENCY_QUEUE_ALL : spec->concurrency]);
    if (is_queued_step)
        buffer_append_string(out, " if a parent starts it, and is skipped otherwise");
}

/* Writes nothing unless the job has both a schedule and parents. */
static void describe_start(const struct job_spec *spec, struct buffer *out)
{
    if (spec->rules.awaited_count > 0)
        buffer_append_string(out, "each due time waits for its parents, but a trigger does not");
    else if (spec->rules.depends_count > 0 && spec_has_schedule(spec) && spec->rules.ping_grace_ms == 0)
        buffer_append_string(out, "runs at each due time, and also after its parents");
}

/* Writes nothing if the job's rounds hold no run back. */
static enum status describe_hold(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                 struct error *err)
{
    enum round_hold hold;
    TRY(state_choose_hold(view, spec->serial, &hold, err));
    if (hold == HOLD_NONE && !spec->rules.one_round_at_a_time)
        return STATUS_OK;

    buffer_append_string(out, "if only later steps are still going, ");
    if (hold == HOLD_NONE || spec->concurrency == CONCURRENCY_QUEUE_ALL || spec->rules.every_run_counts)
        buffer_append_string(out, "a new run waits for their round");
    else
        buffer_append_string(out, "one run waits for their round, and the others are skipped");
    if (hold != HOLD_NONE && spec->rules.has_hook)
        buffer_append_string(out, ", but events of the hook do not wait for it");
    return STATUS_OK;
}

/* This node knows its own sandbox and list, even before it has announced its users. */
static bool is_sandboxed_here(const struct runner *runner, const char *own_user, const struct team *team)
{
    if (runner_sandbox(runner) == NULL)
        return false;

    const struct job_user user = runner_job_user(runner, own_user[0] != '\0' ? own_user : NULL, team);
    return !user.is_outside && sandbox_has_user(runner, user.name);
}

/* Only an installed service announces users. Nothing is known about other nodes. */
static bool is_sandboxed_there(const struct node_row *node, const char *own_user, const struct team *team)
{
    const struct job_account account = {.own = own_user, .of_team = team != NULL ? team->user : ""};
    if (node->users[0] == '\0')
        return false;
    return !node_lets_out(node->users, &account) && !node_lacks_consent(node->users, &account);
}

/* Writes nothing if no node is known to run the job in a sandbox. */
static enum status describe_sandbox(const struct api *api, struct state_view *view, const struct job_spec *spec,
                                    struct buffer *out, struct error *err)
{
    char user[JOB_USER_SIZE];
    struct job_row row;
    TRY(state_get_job(view, &spec->id, &row, err));
    config_read_user(spec->executor, document_member(row.document, "config"), user);
    const struct team *team = teams_of_job(&api->indexes.teams, view, spec->serial);

    bool has_other_node = false;
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    while (rows_next(&rows, &node)) {
        const bool may_get_job = node_is_selected(&node, spec, team) &&
                                 (spec->rules.program == 0 || node_has_executor(&node, spec->executor));
        if (!may_get_job || job_must_leave_sandbox(spec, node.name))
            continue;
        const bool is_here = strcmp(node.name, cluster_node_id(api->config.cluster)) == 0;
        const bool is_sandboxed =
            is_here ? is_sandboxed_here(api->config.runner, user, team) : is_sandboxed_there(&node, user, team);
        if (!is_sandboxed)
            continue;
        buffer_appendf(out, "%s%s", out->size > 0 ? ", " : "runs in a sandbox on ", node.name);
        has_other_node |= !is_here;
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (out->size == 0)
        return STATUS_OK;

    /* The drop-ins of other nodes are not known. */
    buffer_append_string(out, has_other_node ? ", so by default it " : ", so it ");
    sandbox_describe(has_other_node ? NULL : runner_sandbox(api->config.runner), out);
    return STATUS_OK;
}

/* Writes nothing for a job without `end_at`. */
static enum status describe_end(const struct api *api, const struct job_spec *spec, struct buffer *out,
                                struct error *err)
{
    int64_t last_ms = 0;
    if (!scheduler_job_last(api->config.scheduler, spec->serial, cluster_wall_ms(api->config.cluster), &last_ms))
        return STATUS_OK;

    const struct zone *zone = NULL;
    char time[TIME_TEXT_SIZE];
    TRY(scheduler_zone(api->config.scheduler, spec->timezone, &zone, err));
    time_format_local(last_ms, zone_offset(zone, last_ms / 1000), time);
    buffer_appendf(out, "its last due time before end_at is %.10s %.5s", time, time + strlen("2027-01-31T"));
    return STATUS_OK;
}

static void end_sentence(struct json_writer *w, struct buffer *sentence)
{
    json_string_bytes(w, sentence->data, sentence->size);
    buffer_clear(sentence);
}

enum status job_summary_append(const struct api *api, struct state_view *view, uint64_t serial, struct buffer *out,
                               struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));

    auto_buffer struct buffer sentence = {.limit = SENTENCE_MAX};
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"summary\":");
    json_array_begin(&w);
    TRY(describe_place(api, view, &spec, &sentence, err));
    end_sentence(&w, &sentence);

    /* Chronos neither stops nor skips the runs that another scheduler starts. */
    if (spec.rules.ping_grace_ms == 0 && spec.rules.watched == 0) {
        describe_limits(&spec, &sentence);
        end_sentence(&w, &sentence);
    }

    describe_start(&spec, &sentence);
    if (sentence.size > 0)
        end_sentence(&w, &sentence);

    TRY(describe_hold(view, &spec, &sentence, err));
    if (sentence.size > 0)
        end_sentence(&w, &sentence);

    TRY(describe_end(api, &spec, &sentence, err));
    if (sentence.size > 0)
        end_sentence(&w, &sentence);

    auto_buffer struct buffer items = {.limit = SENTENCE_MAX};
    TRY(fan_out_describe(view, &api->caller.scope, &spec, &items, err));
    if (items.size > 0)
        json_string_bytes(&w, items.data, items.size);

    TRY(home_describe_failover(view, &spec, &sentence, err));
    if (sentence.size > 0)
        end_sentence(&w, &sentence);

    bool is_covered = false;
    TRY(delivery_describe_of_job(view, serial, &api->caller.scope, &sentence, &is_covered, err));
    end_sentence(&w, &sentence);
    json_array_end(&w);
    if (!is_covered)
        buffer_append_string(out, ",\"alerts_nobody\":true");
    if (items.size > 0) {
        w = json_writer_on(out);
        buffer_append_string(out, ",\"items_summary\":");
        end_sentence(&w, &items);
    }

    if (job_is_command_on_nodes(&spec))
        TRY(describe_sandbox(api, view, &spec, &sentence, err));
    if (sentence.size > 0) {
        w = json_writer_on(out);
        buffer_append_string(out, ",\"sandbox_summary\":");
        end_sentence(&w, &sentence);
    }
    return STATUS_OK;
}
