/* Uploads long values; see upload.h. The state says which piece is next, so a piece that is lost or repeated at a
 * change of leader does no harm. */
#include "node/runner/lists/upload.h"

#include "lib/base/cleanup.h"
#include "replication/cluster/cluster.h"
#include "state/rounds/values.h"
#include "state/sets/long_values.h"

static void on_result(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct uploader *uploader = arg;
    (void)token;
    uploader->is_in_flight = false;
    uploader->has_sent &= outcome->status == STATUS_OK;
    uploader->wake(uploader->arg, outcome->status != STATUS_OK);
}

/* Finds the job of the run. One that has ended may still get a late result. NOT_FOUND: the run is gone. */
static enum status find_job(struct state_view *view, const struct id *execution, uint64_t *ret, struct error *err)
{
    struct open_run open;
    const enum status status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK)
        *ret = open.serial;
    if (status != STATUS_NOT_FOUND)
        return status;

    struct execution_row ended;
    TRY(state_get_execution(view, execution, &ended, err));
    *ret = ended.serial;
    return STATUS_OK;
}

/* Writes the next command, if one is needed. Each value gets at least one, which keeps an equal one from expiring. */
static enum status encode_next_piece(struct uploader *uploader, struct state_view *view,
                                     const struct run_report *report, struct buffer *out, struct error *err)
{
    uint64_t serial = 0;
    TRY(find_job(view, &report->execution, &serial, err));

    uint32_t index = 0;
    for (struct value text = {.name = NULL}; values_next(report->long_values, &text); index++) {
        struct value stub;
        struct long_value value;
        const bool has_stub =
            values_find(report->outputs, text.name, &stub) && long_value_parse_stub(serial, stub.text, &value);
        if (index < uploader->done || !has_stub || value.size != strlen(text.text))
            continue;

        uint32_t stored = 0;
        TRY(state_count_stored_bytes(view, &value, &stored, err));
        if (!uploader->has_sent || stored < value.size) {
            long_piece_encode(&value, (struct bytes){text.text, value.size}, stored, out);
            return out->failed ? error_no_memory(err) : STATUS_OK;
        }
        uploader->done = index + 1;
        uploader->has_sent = false;
    }
    return STATUS_OK;
}

enum status uploader_continue(struct uploader *uploader, struct cluster *cluster, const struct run_report *report,
                              struct error *err)
{
    if (uploader->is_in_flight)
        return STATUS_BUSY;
    if (id_compare(&uploader->execution, &report->execution) != 0 || uploader->attempt != report->attempt)
        *uploader = (struct uploader){
            .wake = uploader->wake, .arg = uploader->arg, .execution = report->execution, .attempt = report->attempt};

    struct state_view view;
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    TRY(state_view_begin(cluster_state(cluster), &view, err));
    const enum status status = encode_next_piece(uploader, &view, report, &command, err);
    state_view_end(&view);
    if (status || command.size == 0) {
        uploader->attempt = 0; /* the same report can come again */
        return or_absent(status);
    }

    const enum status refusal =
        cluster_propose(cluster, PROPOSE_REPORT, buffer_bytes(&command), (struct waiter){on_result, uploader, 0}, err);
    if (refusal)
        return refusal == STATUS_BUSY ? STATUS_OVERLOADED : refusal;
    uploader->is_in_flight = uploader->has_sent = true;
    return STATUS_BUSY;
}
