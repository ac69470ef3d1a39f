#include "node/views/approval_decision.h"

#include "state/runs/approval.h"

enum status approval_read_decision(struct state_view *view, const struct id *execution, struct open_run *ret,
                                   struct error *err)
{
    TRY(state_get_open(view, execution, ret, err));
    if (!ret->pinned)
        return STATUS_OK;

    struct open_run previous;
    const enum status status = state_get_open(view, &ret->previous, &previous, err);
    if (status == STATUS_OK && approval_is_shared(ret, &previous))
        return STATUS_NOT_FOUND;
    return or_absent(status);
}
