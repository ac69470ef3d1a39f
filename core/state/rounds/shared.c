#include "state/rounds/shared.h"

#include "state/rounds/values.h"
#include "state/tables.h"

/* `out` does not move: it has the space, or nothing borrows from it. */
static enum status merge_shared(struct state_view *view, const struct id *round, const struct shared_params *shared,
                                struct buffer *out, struct bytes *ret, struct error *err)
{
    const size_t begin = out->size;
    struct values_row base;
    struct buffer merged;
    enum status status = row_get(view, KEY(&shared_params_table, round, shared->number), &base, err);
    if (status)
        return status == STATUS_NOT_FOUND ? error_set(err, STATUS_CORRUPT, "its shared parameters are missing")
                                          : status;
    buffer_init(&merged, RUN_PARAMS_BYTES_MAX);
    values_merge(shared->own, base.list, &merged);
    if (!merged.failed)
        buffer_append(out, merged.data, merged.size);
    if (merged.failed == STATUS_TOO_LARGE)
        status = error_set(err, STATUS_CORRUPT, "its shared parameters are too large");
    else if (merged.failed || out->failed)
        status = error_no_memory(err);
    else
        *ret = (struct bytes){out->data + begin, merged.size};
    buffer_deinit(&merged);
    return status;
}

static bool values_are_partial(const void *row)
{
    return ((const struct values_row *)row)->shared.number != 0;
}

static enum status complete_values(struct state_view *view, const struct row_key *key, void *row, struct buffer *out,
                                   struct error *err)
{
    struct values_row *values = row;
    const struct id round = key_id(key, 0);
    values->shared.own = values->list;
    return merge_shared(view, &round, &values->shared, out, &values->list, err);
}

static bool run_is_partial(const void *row)
{
    return ((const struct open_run *)row)->extras.shared.number != 0;
}

enum status state_get_shared_params(struct state_view *view, const struct open_run *run, struct buffer *kept,
                                    struct bytes *ret, struct error *err)
{
    *ret = run->extras.params;
    return run_is_partial(run) ? merge_shared(view, run_round(run), &run->extras.shared, kept, ret, err) : STATUS_OK;
}

static enum status complete_run(struct state_view *view, const struct row_key *key, void *row, struct buffer *out,
                                struct error *err)
{
    struct open_run *run = row;
    (void)key;
    return state_get_shared_params(view, run, out, &run->extras.params, err);
}

uint64_t run_values_key(const struct open_run *run)
{
    return run_is_partial(run) ? (uint64_t)run->extras.shared.key : values_key(run->extras.params);
}

static bool execution_is_partial(const void *row)
{
    return ((const struct execution_row *)row)->shared.number != 0;
}

static enum status complete_execution(struct state_view *view, const struct row_key *key, void *row, struct buffer *out,
                                      struct error *err)
{
    struct execution_row *run = row;
    const struct id round = id_is_zero(&run->round) ? key_id(key, 0) : run->round;
    return merge_shared(view, &round, &run->shared, out, &run->params, err);
}

const struct partial_rows partial_values = {values_are_partial, complete_values, RUN_PARAMS_BYTES_MAX};
const struct partial_rows partial_open_runs = {run_is_partial, complete_run, RUN_PARAMS_BYTES_MAX};
const struct partial_rows partial_executions = {execution_is_partial, complete_execution, RUN_PARAMS_BYTES_MAX};
