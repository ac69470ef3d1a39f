#include "node/api/runs/answer.h"

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/views/private_params.h"
#include "node/views/run_json.h"

enum status run_answer(struct change *change, struct state_view *view, const struct id *run, struct error *err)
{
    const size_t begin = change->out->size;
    const enum status status = execution_write(view, run, change->out, err);
    private_params_hide_in_run(view, &change->caller->scope, change->out, begin);
    if (status != STATUS_NOT_FOUND || !change->is_replay)
        return status;
    answer_write_id(EXECUTION_ID_PREFIX, run, change->out);
    return STATUS_OK;
}

enum status run_answer_of_path(struct change *change, struct state_view *view, struct error *err)
{
    struct id run;
    const enum status status = execution_parse(&change->match, &run, err);
    if (status)
        return status;
    return run_answer(change, view, &run, err);
}
