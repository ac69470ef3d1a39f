#include "node/views/run_json.h"

#include "state/runs/ended.h"

enum status execution_missing(const struct id *execution, struct error *err)
{
    char text[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, text);
    return error_set(err, STATUS_NOT_FOUND, "no run %s; retention may have deleted it", text);
}

enum status run_read_node_away(struct state_view *view, const struct open_run *run, bool *ret, struct error *err)
{
    *ret = false;
    const bool has_own_wait = run->extras.attachment.detached_ms != 0 || run->extras.attachment.waiting_for.size > 0;
    const bool has_started_on_node = run->phase == PHASE_RUNNING && !run->extras.on_hosts;
    if (!has_started_on_node || has_own_wait)
        return STATUS_OK;

    struct node_row node;
    const enum status status = state_get_node(view, run->node, &node, err);
    *ret = status == STATUS_OK && node.absent_ms != 0;
    return or_absent(status);
}

enum status run_append_node_away(struct state_view *view, const struct open_run *run, struct buffer *out,
                                 struct error *err)
{
    bool is_away = false;
    TRY(run_read_node_away(view, run, &is_away, err));
    if (!is_away || out->failed)
        return STATUS_OK;

    out->size--; /* the closing brace */
    buffer_appendf(out, ",\"waiting_for\":\"%s is unavailable, and may still run it\"}", run->node);
    return STATUS_OK;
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
    if (status == STATUS_OK) {
        open_run_json(&open, clock_behind_ms, out);
        return run_append_node_away(view, &open, out, err);
    }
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
