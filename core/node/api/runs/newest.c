/* Runs that were skipped or still wait have no output, so the search passes over them. It never passes over a failure,
 * because the output of an older success would hide that. */
#include "node/api/runs/newest.h"

#include "model/scope.h"
#include "node/views/run_member.h"
#include "state/tables.h"

enum { RUNS_READ_MAX = 2000 }; /* by each of the two searches, which hold the loop */

struct run_link {
    bool is_wanted;
    struct id previous; /* the job's next older run; zero: there is no such run */
};

/* Reads an open or finished run. NOT_FOUND: retention has deleted it. */
static enum status read_link(struct state_view *view, const struct id *execution, struct run_link *ret,
                             struct error *err)
{
    struct open_run open;
    const enum status status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK)
        *ret = (struct run_link){open.attempt > 0 || open.phase == PHASE_RUNNING, open.previous};
    if (status != STATUS_NOT_FOUND)
        return status;

    struct execution_row row;
    TRY(state_get_execution(view, execution, &row, err));
    const bool is_dropped = row.status == RUN_SKIPPED || row.status == RUN_CANCELLED;
    const bool has_started = run_member(row.json, "started_at").size > 0;
    *ret = (struct run_link){has_started || !is_dropped, row.previous};
    return STATUS_OK;
}

/* Follows the job's chain of runs, newest first. */
static enum status search_chain(struct state_view *view, uint64_t serial, struct id *ret, struct error *err)
{
    struct job_marks marks;
    TRY(state_get_marks(view, serial, &marks, err));

    *ret = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && !id_is_zero(ret); i++) {
        struct run_link link;
        TRY(read_link(view, ret, &link, err));
        if (link.is_wanted)
            return STATUS_OK;
        *ret = link.previous;
    }
    return STATUS_NOT_FOUND;
}

/* Finds a long run behind more skipped runs than search_chain reads. */
static enum status search_open(struct state_view *view, uint64_t serial, struct id *ret, struct error *err)
{
    struct rows rows = rows_backward(view, KEY(&open_by_job_table, serial), NULL, err);
    for (int i = 0; i < RUNS_READ_MAX && rows_next_key(&rows); i++) {
        struct run_link link;
        *ret = key_id(&rows.key, 1);
        const enum status status = read_link(view, ret, &link, err);
        if (status || link.is_wanted)
            return rows_end(&rows, status);
    }
    TRY(rows_end(&rows, STATUS_OK));
    return STATUS_NOT_FOUND;
}

enum status newest_run_find(const struct api *api, struct bytes job, struct id *ret, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct id id;
    struct job_spec spec;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    TRY(scope_lookup(&view, job, &api->caller.scope, &id, err));
    TRY(state_get_spec_by_id(&view, &id, &spec, err));

    enum status status = search_chain(&view, spec.serial, ret, err);
    if (status == STATUS_NOT_FOUND)
        status = search_open(&view, spec.serial, ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    return error_set(err, status,
                     "no recent run of the job \"%s\" has started; GET /api/v1/jobs/%s/executions lists its runs",
                     spec.name, spec.name);
}

enum status newest_run_find_any(const struct api *api, struct bytes job, struct id *ret, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct id id;
    struct job_spec spec;
    struct job_marks marks;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    TRY(scope_lookup(&view, job, &api->caller.scope, &id, err));
    TRY(state_get_spec_by_id(&view, &id, &spec, err));
    TRY(state_get_marks(&view, spec.serial, &marks, err));

    *ret = marks.newest;
    if (id_is_zero(ret))
        return error_set(err, STATUS_NOT_FOUND, "the job \"%s\" has no runs yet", spec.name);
    return STATUS_OK;
}
