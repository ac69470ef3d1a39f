#include "node/views/retry/suspect_edit.h"

#include "state/rounds/resume.h"

enum status suspect_edit_find(struct state_view *view, const struct id *job, int64_t failed_ms, struct job_row *ret,
                              struct error *err)
{
    TRY(state_get_job(view, job, ret, err));
    ret->document = (struct bytes){NULL, 0};
    if (ret->version == 1 || ret->updated_ms >= failed_ms)
        return STATUS_NOT_FOUND;

    struct job_marks marks;
    TRY(state_get_marks(view, ret->serial, &marks, err));
    if (marks.success_ms > ret->updated_ms)
        return STATUS_NOT_FOUND;

    bool has_changed = false;
    TRY(state_job_has_changed(view, ret->serial, ret->version - 1, &has_changed, err));
    return has_changed ? STATUS_OK : STATUS_NOT_FOUND;
}
