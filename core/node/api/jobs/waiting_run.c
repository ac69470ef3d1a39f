#include "node/api/jobs/waiting_run.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/messages/warnings.h"
#include "node/views/home_advice.h"
#include "replication/cluster/cluster.h"
#include "state/homes/failover.h"
#include "state/homes/staying.h"
#include "state/rounds/awaited.h"

enum { RUNS_READ_MAX = 16 }; /* the run at the front is among the oldest */

static enum status warn_of(const struct open_run *run, const char *job, struct warnings *warnings, struct error *err)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    awaited_node_describe(run, &text);
    if (text.failed)
        return error_no_memory(err);

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &run->execution, id);
    warnings_add(warnings, "run_waits_for_node", "", "the earlier run %s comes first, and waits %s", id, text.data);
    if (run->extras.wait.until_ms != 0)
        warnings_add(warnings, "run_can_move", "",
                     "to move that run and later ones without a wait: chronosctl job update %s --failover-after 0s",
                     job);
    return STATUS_OK;
}

/* On another machine the command works on other files, and a drain sends no message about that. */
static enum status warn_of_home(struct state_view *view, const struct job_spec *job, struct warnings *warnings,
                                struct error *err)
{
    struct job_home home;
    struct node_row node;
    TRY(state_get_used_home(view, job, &home, err));
    TRY(state_get_node(view, home.node, &node, err));
    if (node.drained_ms == 0 && node.absent_ms == 0)
        return STATUS_OK;

    uint32_t node_count = 0;
    TRY(rows_count(view, KEY(&nodes_table), 2, &node_count, err));
    if (node_count > 1)
        warnings_add(warnings, "home_unavailable", "",
                     "the job's home %s is %s, so this run may start on another machine", node.name,
                     node.drained_ms != 0 ? "drained" : "unavailable");
    return STATUS_OK;
}

/* The row of a node shows a crash only after a lease. */
static bool is_unreachable(struct cluster *cluster, const char *node)
{
    struct cluster_status status;
    cluster_status_get(cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++)
        if (strcmp(status.members[i].name, node) == 0)
            return !status.members[i].is_reachable;
    return false;
}

/* *ret: ABSENT_...; NULL: the home takes runs. */
static enum status find_absence(struct cluster *cluster, struct state_view *view, const struct kept_home *home,
                                const char **ret, struct error *err)
{
    *ret = ABSENT_REMOVED;
    if (!home->is_member)
        return STATUS_OK;

    struct node_row node;
    TRY(state_get_node(view, home->node, &node, err));
    const bool is_down = node.absent_ms != 0 || node.capacity == 0 || is_unreachable(cluster, node.name);
    if (node.drained_ms != 0)
        *ret = ABSENT_DRAINED;
    else
        *ret = is_down ? ABSENT_DOWN : NULL;
    return STATUS_OK;
}

static enum status warn_of_kept_home(struct cluster *cluster, struct state_view *view, const struct job_spec *job,
                                     const struct kept_home *home, struct warnings *warnings, struct error *err)
{
    const char *why = NULL;
    TRY(find_absence(cluster, view, home, &why, err));
    if (why == NULL)
        return STATUS_OK;

    char other[NODE_TEXT_SIZE];
    TRY(home_find_other_node(view, job, home->node, other, err));
    warnings_add(warnings, "home_unavailable", "", "the job stays on %s, which is %s, so this run waits", home->node,
                 home->is_member ? why : "not in the cluster");
    if (other[0] == '\0')
        return STATUS_OK;

    if (home->is_member)
        warnings_add(warnings, "run_can_move", "",
                     "only if the command may act on another machine, move the run with `chronosctl job update %s "
                     "--failover-after 0s`, and afterwards run `chronosctl job update %s --failover-after never`",
                     job->name, job->name);
    else
        warnings_add(
            warnings, "run_can_move", "",
            "only if the command may act on another machine, choose its new home, as in `chronosctl job update "
            "%s --node %s`",
            job->name, other);
    return STATUS_OK;
}

/* A trigger does not wait for the parents, so it may come before the data that the due time waits for. */
static enum status warn_of_parents(struct state_view *view, const struct job_spec *job, struct warnings *warnings,
                                   struct error *err)
{
    struct rows rows = rows_of(view, KEY(&open_by_job_table, job->serial), err);
    enum status status = STATUS_OK;
    for (int i = 0; !status && i < RUNS_READ_MAX && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        status = row_get(view, KEY(&open_table, &execution), &run, err);
        if (status || !run_awaits_parents(&run))
            continue;

        char id[ID_TEXT_SIZE];
        id_format(EXECUTION_ID_PREFIX, &execution, id);
        warnings_add(warnings, "starts_before_parents", "",
                     "this run does not wait for the parents of the job, although the run %s still does", id);
        break;
    }
    return rows_end(&rows, status);
}

enum status waiting_run_warn(struct cluster *cluster, const struct state *state, const struct job_spec *job,
                             struct warnings *warnings, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(state, &view, err));
    if (job->rules.awaited_count > 0)
        TRY(warn_of_parents(&view, job, warnings, err));
    if (job->placement == PLACEMENT_ALL)
        return STATUS_OK;

    struct kept_home kept;
    TRY(state_get_kept_home(&view, job, &kept, err));
    if (kept.node[0] != '\0')
        TRY(warn_of_kept_home(cluster, &view, job, &kept, warnings, err));
    else
        TRY(or_absent(warn_of_home(&view, job, warnings, err)));
    if (job->concurrency == CONCURRENCY_ALLOW)
        return STATUS_OK;

    struct rows rows = rows_of(&view, KEY(&open_by_job_table, job->serial), err);
    enum status status = STATUS_OK;
    for (int i = 0; !status && i < RUNS_READ_MAX && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        status = row_get(&view, KEY(&open_table, &execution), &run, err);
        if (!status && run.extras.wait.node.size > 0)
            return rows_end(&rows, warn_of(&run, job->name, warnings, err));
    }
    return rows_end(&rows, status);
}
