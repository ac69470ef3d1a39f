#include "node/views/run_json.h"

#include "state/runs/ended.h"

enum status execution_missing(const struct id *execution, struct error *err)
{
    char text[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, text);
    return error_set(err, STATUS_NOT_FOUND, "no run %s; retention may have deleted it", text);
}

enum status execution_write(struct state_view *view, const struct id *execution, struct buffer *out, struct error *err)
{
    struct open_run open;
    struct execution_row row;
    int64_t clock_behind_ms;
    enum status status = state_get_clock_behind(view, &clock_behind_ms, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK)
        open_run_json(&open, clock_behind_ms, out);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = state_get_execution(view, execution, &row, err);
    if (status == STATUS_OK) {
        buffer_append(out, row.json.data, row.json.size);
        ended_append_params(&row, out);
    }
    if (status != STATUS_NOT_FOUND)
        return status;
    return execution_missing(execution, err);
}
