/* A move can do harm, so each offer of one follows a warning, and names the command that ends it. */
#include "node/views/home_advice.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "state/consent/consent.h"
#include "state/homes/failover.h"
#include "state/homes/staying.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/nodes/replacement.h"
#include "state/resources/team.h"

enum { RUNS_READ_MAX = 16 }; /* the run at the front is among the oldest */

/* --- other nodes --- */

static enum status can_start(struct state_view *view, const struct job_spec *spec, const struct team *team,
                             const struct node_row *node, bool *ret, struct error *err)
{
    const struct job_account account = {spec->rules.user, team != NULL ? team->user : "",
                                        spec->rules.has_left_sandbox != 0};
    const bool is_service = node->users[0] != '\0';
    const bool needs_consent = job_is_command_on_nodes(spec) && (is_service || account.must_leave_sandbox);
    *ret = node_is_selected(node, spec, team) && node_has_executor(node, spec->executor);
    if (needs_consent && node_lacks_consent(node->users, &account))
        *ret = false;
    if (!*ret)
        return STATUS_OK;

    bool is_removed = false;
    struct unfit_nodes unfit;
    TRY(state_was_removed(view, node->name, &is_removed, err));
    TRY(row_get_or_zeros(view, KEY(&unfit_nodes_table, spec->serial), &unfit, err));
    *ret = !is_removed && node_pairs_find(unfit.causes, node->name) == NULL;
    return STATUS_OK;
}

enum status home_find_other_node(struct state_view *view, const struct job_spec *spec, const char *home,
                                 char ret[NODE_TEXT_SIZE], struct error *err)
{
    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    TRY(teams_load(&teams, view, err));
    const struct team *team = teams_of_job(&teams, view, spec->serial);

    ret[0] = '\0';
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &node)) {
        bool is_eligible = false;
        if (strcmp(node.name, home) != 0)
            status = can_start(view, spec, team, &node, &is_eligible, err);

        const bool is_present = node.absent_ms == 0 && node.drained_ms == 0;
        if (is_eligible && (ret[0] == '\0' || is_present))
            memcpy(ret, node.name, NODE_TEXT_SIZE);
    }
    return rows_end(&rows, status);
}

/* --- jobs from before level 8 --- */

enum status home_needs_choice(struct state_view *view, const struct job_spec *spec, bool *ret, struct error *err)
{
    *ret = false;
    if (!job_has_old_default(spec))
        return STATUS_OK;

    return state_job_leaves_sandbox(view, spec, ret, err);
}

/* Released versions of `migrate` leave no mark, but they give these settings to each line. */
static bool is_converted_without_window(const struct job_spec *spec)
{
    const bool runs_as_under_cron = spec->concurrency == CONCURRENCY_ALLOW && spec->on_node_loss == NODE_LOSS_FAIL;
    return runs_as_under_cron && spec->missed_policy == MISSED_POLICY_IGNORE && spec->catchup_window_ms == 0;
}

void home_choice_command(const struct job_spec *spec, char ret[HOME_COMMAND_SIZE])
{
    (void)snprintf(ret, HOME_COMMAND_SIZE, "chronosctl job update %s --failover-after never%s", spec->name,
                   is_converted_without_window(spec) ? " --catchup-window 1m" : "");
}

/* --- what a job will do --- */

/* Each node has the cluster's setting in its row, so any row serves for a job without a home. */
static enum status describe_move(struct state_view *view, const struct job_spec *spec, const char *home,
                                 struct buffer *out, struct error *err)
{
    char other[NODE_TEXT_SIZE];
    TRY(home_find_other_node(view, spec, home, other, err));
    if (other[0] == '\0') {
        buffer_append_string(out, "waits if its home is away, because no other node can start it");
        return STATUS_OK;
    }

    struct node_row node;
    TRY(state_get_node(view, home[0] != '\0' ? home : other, &node, err));
    const int64_t wait_ms = failover_wait_ms(spec, NULL, &node);
    buffer_append_string(out, "moves to another node if its home is away");
    if (wait_ms > 0) {
        char wait[DURATION_TEXT_SIZE];
        duration_format(wait_ms, wait);
        buffer_appendf(out, " for %s", wait);
    }

    bool needs_choice = false;
    TRY(home_needs_choice(view, spec, &needs_choice, err));
    if (needs_choice) {
        char command[HOME_COMMAND_SIZE];
        home_choice_command(spec, command);
        buffer_appendf(out, ", and then acts on that machine; to keep it at home: %s", command);
    }
    return STATUS_OK;
}

enum status home_describe_failover(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                   struct error *err)
{
    const bool has_home = job_keeps_home(spec) && spec_named_node(spec) == NULL;
    if (!has_home || spec->rules.has_hook != 0) /* calls are spread */
        return STATUS_OK;

    struct kept_home kept;
    TRY(state_get_kept_home(view, spec, &kept, err));
    if (kept.node[0] != '\0' && !kept.is_member) {
        buffer_appendf(out, "waits for a new home, because it stays on %s, which is not in the cluster", kept.node);
        return STATUS_OK;
    }

    uint32_t node_count = 0;
    TRY(rows_count(view, KEY(&nodes_table), 2, &node_count, err));
    if (node_count < 2)
        return STATUS_OK;

    bool stays = false;
    struct job_home home;
    TRY(state_job_stays(view, spec, &stays, err));
    TRY(state_get_used_home(view, spec, &home, err));
    if (!stays)
        return describe_move(view, spec, home.node, out, err);

    if (job_follows_parent(spec))
        buffer_append_string(out, "waits if the node of the job before it is away, and moves to no other node");
    else if (home.node[0] != '\0')
        buffer_append_string(out, "waits if its home is away, and moves to no other node");
    else
        buffer_append_string(out, "stays on the node of its first success, and waits if that node is away");
    return STATUS_OK;
}

/* The jobs of a single node get their home only by a success, or when a second node joins. */
static enum status name_only_node(struct state_view *view, struct kept_home *ret, struct error *err)
{
    uint32_t node_count = 0;
    TRY(rows_count(view, KEY(&nodes_table), 2, &node_count, err));
    if (node_count != 1)
        return STATUS_OK;

    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    TRY(rows_first_key(&rows));
    (void)snprintf(ret->node, sizeof ret->node, "%s", key_text(&rows.key, 0));
    return STATUS_OK;
}

enum status home_append_kept(struct state_view *view, uint64_t job, struct buffer *out, struct error *err)
{
    struct job_spec spec;
    const enum status status = state_get_spec(view, job, &spec, err);
    if (status)
        return or_absent(status); /* a plan shows jobs that are not stored yet */
    return home_append_kept_of(view, &spec, out, err);
}

enum status home_append_kept_of(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                struct error *err)
{
    bool stays = false;
    TRY(state_job_stays(view, spec, &stays, err));
    if (!stays)
        return STATUS_OK;

    struct kept_home kept;
    TRY(state_get_kept_home(view, spec, &kept, err));
    if (kept.node[0] == '\0')
        TRY(name_only_node(view, &kept, err));
    if (kept.node[0] == '\0')
        return STATUS_OK;

    struct node_row node;
    TRY(row_get_or_zeros(view, KEY(&nodes_table, kept.node), &node, err));

    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"stays_on\":");
    json_object_begin(&w);
    json_member_string(&w, "node", kept.node);
    if (node.host_name[0] != '\0')
        json_member_string(&w, "hostname", node.host_name);
    json_object_end(&w);
    return STATUS_OK;
}

/* --- a job that waits --- */

/* A home that is merely down comes back, so the job leaves it only for a while. */
static bool is_lost(const char *why)
{
    return strcmp(why, ABSENT_REMOVED) == 0 || strcmp(why, ABSENT_NO_EXECUTOR) == 0;
}

enum status home_offer_move(struct state_view *view, const struct job_spec *spec, const char *home, const char *why,
                            struct buffer *out, struct error *err)
{
    char other[NODE_TEXT_SIZE];
    TRY(home_find_other_node(view, spec, home, other, err));
    if (other[0] == '\0')
        return STATUS_OK;

    buffer_append_string(out, "Warning: on another node, the command acts on that machine. ");
    if (is_lost(why)) {
        buffer_appendf(out, "If that is right, choose its new home, such as %s:\n", other);
        buffer_appendf(out, "  chronosctl job update %s --node %s\n", spec->name, other);
        return STATUS_OK;
    }

    buffer_append_string(out, "If that is right, move the run:\n");
    buffer_appendf(out, "  chronosctl job update %s --failover-after 0s\n", spec->name);
    buffer_append_string(out, "After that run, keep the job at home again:\n");
    buffer_appendf(out, "  chronosctl job update %s --failover-after never\n", spec->name);
    return STATUS_OK;
}

struct awaited_home {
    char node[NODE_TEXT_SIZE]; /* "": the job waits for none */
    char why[NODE_TEXT_SIZE];  /* ABSENT_... */
};

/* An attempt that is under way may still be running, so no move is offered beside it. */
static enum status find_waiting_run(struct state_view *view, uint64_t job, struct awaited_home *ret,
                                    bool *ret_has_attempt, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&open_by_job_table, job), err);
    enum status status = STATUS_OK;
    for (int i = 0; !status && i < RUNS_READ_MAX && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        status = row_get(view, KEY(&open_table, &execution), &run, err);
        if (status)
            break;

        *ret_has_attempt |= run.phase == PHASE_ASSIGNED || run.phase == PHASE_RUNNING;
        struct node_pair absent = {NULL, NULL};
        if (node_pairs_next(run.extras.wait.node, &absent)) {
            (void)snprintf(ret->node, sizeof ret->node, "%s", absent.node);
            (void)snprintf(ret->why, sizeof ret->why, "%s", absent.text);
        }
    }
    return rows_end(&rows, status);
}

static enum status advise_return(struct state_view *view, const struct awaited_home *home, struct buffer *out,
                                 char command[HOME_COMMAND_SIZE], struct error *err)
{
    if (strcmp(home->why, ABSENT_DRAINED) == 0) {
        (void)snprintf(command, HOME_COMMAND_SIZE, "chronosctl node drain %s --undo", home->node);
    } else if (!is_lost(home->why)) {
        (void)snprintf(command, HOME_COMMAND_SIZE, "chronosctl cluster status");
        buffer_appendf(out, "First bring %s back; the run then starts there.\n", home->node);
    } else {
        struct replacement replacement;
        TRY(row_get_or_zeros(view, KEY(&replacements_table, home->node), &replacement, err));
        if (replacement.until_ms != 0 && replacement.heir[0] == '\0')
            buffer_appendf(out, "First let the replacement of %s join; it takes over the job.\n", home->node);
    }
    return STATUS_OK;
}

enum status home_advise_held(struct state_view *view, const struct job_spec *spec, struct json_writer *w,
                             char command[HOME_COMMAND_SIZE], struct error *err)
{
    bool stays = false;
    TRY(state_job_stays(view, spec, &stays, err));
    if (!stays)
        return STATUS_OK;

    struct kept_home kept;
    struct awaited_home home = {.node = ""};
    bool has_attempt = false;
    TRY(state_get_kept_home(view, spec, &kept, err));
    TRY(find_waiting_run(view, spec->serial, &home, &has_attempt, err));
    if (kept.node[0] != '\0' && !kept.is_member) {
        memcpy(home.node, kept.node, sizeof home.node);
        (void)stpcpy(home.why, ABSENT_REMOVED);
    }
    if (home.node[0] == '\0')
        return STATUS_OK;

    auto_buffer struct buffer advice = {.limit = ENTRY_SIZE_MAX};
    TRY(advise_return(view, &home, &advice, command, err));
    if (!has_attempt)
        TRY(home_offer_move(view, spec, home.node, home.why, &advice, err));
    if (advice.failed)
        return error_no_memory(err);

    if (advice.size > 0) {
        json_key(w, "advice");
        json_string_bytes(w, advice.data, advice.size - strlen("\n"));
    }
    return STATUS_OK;
}
