/* Gives jobs their homes, and notes why a run is elsewhere. A run on a substitute never changes the home. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/homes/apply/homes_internal.h"
#include "state/homes/staying.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/nodes/replacement.h"
#include "state/resources/team.h"
#include "state/rows/members.h"

static enum status save_home(struct apply *a, uint64_t job, const struct job_home *home)
{
    TRY(apply_put(a, KEY(&homes_table, job), home));
    return apply_add_change(a, CHANGE_HOME, job, apply_written(a)) != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

static enum status set_home(struct apply *a, uint64_t job, const char *node)
{
    struct job_home home;
    TRY(apply_get_or_zeros(a, KEY(&homes_table, job), &home));

    bool is_known = true, is_removed = false;
    if (home.node[0] != '\0') {
        TRY(apply_exists(a, KEY(&nodes_table, home.node), &is_known));
        TRY(state_was_removed(&a->view, home.node, &is_removed, a->err));
    }
    _Static_assert(sizeof home.former == sizeof home.node, "both name a node");
    (void)stpcpy(home.former, is_known || is_removed ? "" : home.node);
    *(char *)mempcpy(home.node, node, strnlen(node, sizeof home.node - 1)) = '\0';
    return save_home(a, job, &home);
}

enum status job_selects_node(struct apply *a, uint64_t job, const struct node_row *node, bool *ret)
{
    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    TRY(teams_load(&teams, &a->view, a->err));

    struct job_spec spec;
    TRY(load_spec(a, job, &spec));
    *ret = node_is_selected(node, &spec, NULL);
    if (!*ret || teams.count == 0)
        return STATUS_OK;

    struct job_row row;
    TRY(apply_need(a, KEY(&jobs_table, &spec.id), &row));
    auto_json cJSON *document = NULL;
    TRY(document_parse_members(row.document, (const char *const[]){"tags", NULL}, &document, a->err));
    *ret = node_is_selected(node, &spec, teams_find(&teams, spec.name, json_get(document, "tags")));
    return STATUS_OK;
}

/* --- the node behind the name of a home --- */

struct home_node {
    enum { HOME_IS_MEMBER, HOME_AWAITS_HEIR, HOME_IS_REMOVED, HOME_IS_DESELECTED } state;
    struct node_row row; /* of a member */
};

static enum status read_home(struct apply *a, uint64_t job, const char *name, struct home_node *ret)
{
    const enum status status = state_find_node_or_heir(&a->view, name, &ret->row, a->err);
    TRY(or_absent(status));

    bool is_removed = true;
    if (status == STATUS_OK)
        TRY(state_was_removed(&a->view, ret->row.name, &is_removed, a->err));
    if (is_removed) {
        bool is_awaited = false;
        TRY(replacement_is_awaited(a, name, &is_awaited));
        ret->state = is_awaited ? HOME_AWAITS_HEIR : HOME_IS_REMOVED;
        return STATUS_OK;
    }

    bool is_selected = false;
    TRY(job_selects_node(a, job, &ret->row, &is_selected));
    ret->state = is_selected ? HOME_IS_MEMBER : HOME_IS_DESELECTED;
    return STATUS_OK;
}

/* Whether `node` may become the home in place of `home`. */
static enum status is_vacant(struct apply *a, uint64_t job, const char *home, const char *node, bool *ret)
{
    *ret = home[0] == '\0';
    if (*ret || strcmp(home, node) == 0)
        return STATUS_OK;

    struct home_node found;
    TRY(read_home(a, job, home, &found));
    if (found.state == HOME_IS_MEMBER)
        *ret = strcmp(found.row.name, node) == 0; /* it is the heir */
    else
        *ret = found.state != HOME_AWAITS_HEIR;
    return STATUS_OK;
}

/* --- a run gets a node --- */

static bool may_have_home(const struct apply *a, const struct open_run *run)
{
    const bool is_on_one_node = !run->pinned && !run->extras.on_hosts;
    const bool is_call = run->trigger == TRIGGER_CALL || !id_is_zero(&run->extras.call_id);
    if (!has_rule(a, RULE_HOMES) || !is_on_one_node)
        return false;
    return !is_call && (run->trigger == TRIGGER_NOTIFICATION || run_uses_node_files(run));
}

/* *ret NULL: nothing is wrong with the home. The leader may have chosen before the job had one. */
static enum status find_absence(struct apply *a, const struct open_run *run, const struct home_node *home,
                                const char *node, const char **ret)
{
    struct node_row chosen;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, node), &chosen));

    if (home->state != HOME_IS_MEMBER)
        *ret = home->state == HOME_IS_REMOVED ? ABSENT_REMOVED : ABSENT_DOWN;
    else if (home->row.drained_ms != 0)
        *ret = ABSENT_DRAINED;
    else if (node_names_have(a->down_nodes, home->row.name))
        *ret = ABSENT_DOWN;
    else if (node_names_have(a->unready_nodes, home->row.name))
        *ret = ABSENT_UNREADY;
    else if (!node_has_executor(&home->row, run->executor))
        *ret = ABSENT_NO_EXECUTOR;
    else if (strcmp(home->row.keys, chosen.keys) != 0)
        *ret = ABSENT_NO_KEY;
    return STATUS_OK;
}

static enum status read_own_node(struct apply *a, const struct open_run *run, struct job_home *ret)
{
    if (run->extras.parent_node.size == 0)
        return apply_get_or_zeros(a, KEY(&homes_table, run->serial), ret);

    (void)snprintf(ret->node, sizeof ret->node, "%s", texts_next(run->extras.parent_node, NULL));
    return STATUS_OK;
}

enum status home_note_assignment(struct apply *a, struct open_run *run, const char *node, bool *ret_is_away)
{
    *ret_is_away = false;
    if (!may_have_home(a, run))
        return STATUS_OK;

    run->extras.absent_nodes = NO_BYTES;
    struct job_home own;
    TRY(read_own_node(a, run, &own));
    if (own.node[0] == '\0' || strcmp(own.node, node) == 0)
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);
    if (!job_keeps_home(&spec) || spec.rules.tells != 0)
        return STATUS_OK;

    struct home_node home;
    TRY(read_home(a, run->serial, own.node, &home));
    const bool is_heir = home.state == HOME_IS_MEMBER && strcmp(home.row.name, node) == 0;
    if (home.state == HOME_IS_DESELECTED || (is_heir && run->extras.parent_node.size == 0))
        return STATUS_OK;
    if (is_heir)
        home.state = HOME_IS_REMOVED; /* the parent's files were on the old machine */

    const char *reason = NULL;
    TRY(find_absence(a, run, &home, node, &reason));
    *ret_is_away = true;
    if (reason != NULL) {
        const int size = snprintf(a->moved_from, sizeof a->moved_from, "%s%c%s", own.node, '\0', reason);
        run->extras.absent_nodes = (struct bytes){a->moved_from, (size_t)size + 1};
    }
    return STATUS_OK;
}

enum status home_keeps_run(struct apply *a, const struct open_run *run, bool *ret)
{
    *ret = false;
    if (!has_rule(a, RULE_JOBS_STAY) || !may_have_home(a, run))
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);

    bool stays = false;
    TRY(state_job_stays(&a->view, &spec, &stays, a->err));
    if (!stays)
        return STATUS_OK;

    struct job_home own;
    struct node_row node;
    TRY(read_own_node(a, run, &own));
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, run->node), &node));
    const bool is_heir = node_names_have(node.replaced, own.node);
    *ret = own.node[0] != '\0' && (is_heir || strcmp(node.name, own.node) == 0);
    return STATUS_OK;
}

/* --- a run ends --- */

enum status home_explain_failure(struct apply *a, const struct open_run *run, struct run_end *end,
                                 char text[ERROR_TEXT_SIZE])
{
    const bool has_moved = run->extras.absent_nodes.size > 0 && !run->pinned;
    if (!has_moved || end->status != RUN_FAILED)
        return STATUS_OK;

    auto_buffer struct buffer words = {.limit = ENTRY_SIZE_MAX};
    const struct placement_note note = placement_note_of_run(run);
    placement_note_describe(&note, true, &words);
    buffer_appendf(&words, ": %s", run_error(run, end));
    if (words.failed)
        return apply_buffer_failed(a, &words, "an error");

    if (words.size < ERROR_TEXT_SIZE) { /* otherwise it would cut the advice at the end */
        memcpy(text, words.data, words.size + 1);
        end->error = text;
    }
    return STATUS_OK;
}

static enum status follow_success(struct apply *a, const struct open_run *run)
{
    struct job_home home;
    TRY(apply_get_or_zeros(a, KEY(&homes_table, run->serial), &home));
    if (strcmp(home.node, run->node) == 0)
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, run->serial, &spec));
    if (!job_keeps_home(&spec))
        return STATUS_OK;

    const struct attempt_record *first = &run->history[0];
    const bool has_failed_at_home = run->failures > 0 && strcmp(first->node, home.node) == 0;
    bool takes_node = texts_have(run->extras.parent_node, run->node);
    takes_node |= run->trigger == TRIGGER_NOTIFICATION && has_failed_at_home;
    if (!takes_node)
        TRY(is_vacant(a, run->serial, home.node, run->node, &takes_node));
    return takes_node ? set_home(a, run->serial, run->node) : STATUS_OK;
}

enum status home_follow_end(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    if (!may_have_home(a, run) || run->history_count == 0)
        return STATUS_OK;

    if (run->extras.absent_nodes.size > 0) {
        struct placement_note note = placement_note_of_run(run);
        note.at_ms = end->completed_ms;
        TRY(apply_put(a, KEY(&placement_notes_table, run->serial), &note));
    }
    const bool has_succeeded = end->status == RUN_SUCCESS && run->node[0] != '\0';
    return has_succeeded ? follow_success(a, run) : STATUS_OK;
}

/* --- all jobs at once --- */

static enum status find_if_stays(struct apply *a, uint64_t job, bool *ret)
{
    *ret = false;
    if (!has_rule(a, RULE_JOBS_STAY))
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, job, &spec));
    return state_job_stays(&a->view, &spec, ret, a->err);
}

enum status home_settle_at_success(struct apply *a, uint64_t job)
{
    char newest[NODE_TEXT_SIZE];
    TRY(find_success_node(a, job, INT64_MAX, newest));
    return newest[0] != '\0' ? set_home(a, job, newest) : STATUS_OK;
}

/* `node` NULL: that of the job's newest success. */
static enum status settle_job(struct apply *a, uint64_t job, const char *node)
{
    if (node == NULL)
        return home_settle_at_success(a, job);

    struct job_home home;
    bool takes_node = false;
    TRY(apply_get_or_zeros(a, KEY(&homes_table, job), &home));
    TRY(is_vacant(a, job, home.node, node, &takes_node));

    /* Only its owner gives another home to a job that stays. */
    bool stays = false;
    if (takes_node && home.node[0] != '\0')
        TRY(find_if_stays(a, job, &stays));
    return takes_node && !stays ? set_home(a, job, node) : STATUS_OK;
}

struct job_home home_take_first(const struct apply *a, struct job_spec *spec)
{
    struct job_home first = {.node = ""};
    if (spec->rules.first_home.size > 0 && has_rule(a, RULE_FIRST_HOME))
        (void)snprintf(first.node, sizeof first.node, "%s", texts_next(spec->rules.first_home, NULL));
    spec->rules.first_home = NO_BYTES;
    return first;
}

enum status home_settle_first(struct apply *a, uint64_t job, const struct job_home *first)
{
    return first->node[0] != '\0' ? settle_job(a, job, first->node) : STATUS_OK;
}

/* One entry reads all jobs, so that no run can come in between. That happens only at the upgrade, and when a single
 * node grows. */
static enum status settle_jobs(struct apply *a, const char *node)
{
    struct rows rows = apply_rows(a, KEY(&sched_table));
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &spec))
        if (job_keeps_home(&spec))
            status = settle_job(a, key_number(&rows.key, 0), node);
    return rows_end(&rows, status);
}

enum status homes_upgrade(struct apply *a)
{
    return settle_jobs(a, NULL);
}

/* Another machine has got the name of the home. A job that stays must not follow that name, nor settle anywhere. */
static enum status lose_home(struct apply *a, uint64_t job, struct job_home *home)
{
    bool stays = false;
    TRY(find_if_stays(a, job, &stays));

    if (stays)
        home_mark_as_old(home->node);
    else
        home->node[0] = '\0';
    return STATUS_OK;
}

/* A node gets the name `node`. If it is the old machine, its jobs return; a new machine has none of their files. */
static enum status follow_name(struct apply *a, const char *node, bool is_old_machine)
{
    struct rows rows = apply_rows(a, KEY(&homes_table));
    struct job_home home;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &home)) {
        const bool loses_home = !is_old_machine && strcmp(home.node, node) == 0;
        if (!loses_home && strcmp(home.former, node) != 0)
            continue;

        const uint64_t job = key_number(&rows.key, 0);
        if (loses_home)
            status = lose_home(a, job, &home);
        else if (is_old_machine)
            memcpy(home.node, home.former, sizeof home.node);
        home.former[0] = '\0';
        if (!status)
            status = save_home(a, job, &home);
    }
    return rows_end(&rows, status);
}

enum status homes_follow_admission(struct apply *a, const char *node)
{
    bool is_heir = false;
    TRY(apply_exists(a, KEY(&replacements_table, node), &is_heir));
    return is_heir ? STATUS_OK : follow_name(a, node, false);
}

enum status homes_follow_node(struct apply *a, const char *node)
{
    bool is_known = false;
    TRY(apply_exists(a, KEY(&nodes_table, node), &is_known));
    if (is_known)
        return STATUS_OK;

    uint32_t count = 0;
    TRY(rows_count(&a->view, KEY(&nodes_table), 2, &count, a->err));
    if (count == 1) {
        struct rows single = apply_rows(a, KEY(&nodes_table));
        TRY(rows_first_key(&single));
        TRY(settle_jobs(a, key_text(&single.key, 0)));
    }
    return follow_name(a, node, true);
}

enum status homes_forget_job(struct apply *a, uint64_t job)
{
    if (!has_rule(a, RULE_HOMES))
        return STATUS_OK;

    TRY(apply_drop(a, KEY(&homes_table, job)));
    TRY(apply_drop(a, KEY(&unfit_nodes_table, job)));
    TRY(apply_delete_all(a, KEY(&notices_table, job)));
    return apply_drop(a, KEY(&placement_notes_table, job));
}
