#include "node/views/run_history.h"

#include <string.h>

#include "lib/base/text/json_slice.h"
#include "node/views/result_description.h"
#include "state/runs/typical.h"

enum { RUN_TEXT_MAX = 8 << 20 /* JSON may have 6 bytes for one of a row */, RECENT_RUNS = 20 };

enum status run_history_begin(struct run_history *history, struct state_view *view, uint64_t serial, struct error *err)
{
    struct job_marks marks;
    *history = (struct run_history){.view = view};
    buffer_init(&history->open, RUN_TEXT_MAX);
    enum status status = state_get_clock_behind(view, &history->clock_behind_ms, err);
    if (status == STATUS_OK)
        status = state_get_marks(view, serial, &marks, err);
    if (status == STATUS_OK)
        history->next = marks.newest;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void run_history_end(struct run_history *history)
{
    buffer_deinit(&history->open);
}

static enum status take_open(struct run_history *history, bool *ret, struct error *err)
{
    struct open_run open;
    enum status status = state_get_open(history->view, &history->next, &open, err);
    if (status == STATUS_NOT_FOUND) {
        history->next = (struct id){{0}}; /* retention has deleted this run and the older ones */
        return STATUS_OK;
    }
    if (status != STATUS_OK)
        return status;
    buffer_clear(&history->open);
    open_run_json(&open, history->clock_behind_ms, &history->open);
    if (history->open.failed != STATUS_OK)
        return error_set(err, history->open.failed, "out of memory");
    history->execution = history->next;
    history->next = open.previous;
    history->status = open.phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING;
    history->scheduled_ms = open.scheduled_ms;
    history->started_ms = open.started_ms;
    history->json = buffer_bytes(&history->open);
    *ret = true;
    return STATUS_OK;
}

enum status run_history_next(struct run_history *history, bool *ret, struct error *err)
{
    struct execution_row row;
    *ret = false;
    if (id_is_zero(&history->next))
        return STATUS_OK;
    enum status status = state_get_execution(history->view, &history->next, &row, err);
    if (status == STATUS_NOT_FOUND)
        return take_open(history, ret, err);
    if (status != STATUS_OK)
        return status;
    history->execution = history->next;
    history->next = row.previous;
    history->status = row.status;
    history->scheduled_ms = row.scheduled_ms;
    history->started_ms = 0;
    history->json = row.json;
    *ret = true;
    return STATUS_OK;
}

static void write_run(const struct run_history *run, bool is_first, struct buffer *out)
{
    static const char *const shown[] = {"id", "status", "reason", "scheduled_time", "started_at", "duration_ms", NULL};
    const size_t begin = out->size;
    buffer_append_string(out, is_first ? "{" : ",{");
    json_append_chosen(run->json, shown, out);
    buffer_append_char(out, '}');
    if (is_first)
        result_description_add(out, begin);
}

enum status run_history_write(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct run_history run;
    bool is_there = true;
    enum status status = run_history_begin(&run, view, serial, err);
    buffer_append_char(out, '[');
    for (uint32_t i = 0; i < RECENT_RUNS && status == STATUS_OK; i++) {
        status = run_history_next(&run, &is_there, err);
        if (status != STATUS_OK || !is_there)
            break;
        write_run(&run, i == 0, out);
    }
    buffer_append_char(out, ']');
    run_history_end(&run);
    return status;
}

void typical_write(int64_t usual_ms, struct buffer *out)
{
    buffer_append_string(out, ",\"typical_ms\":");
    if (usual_ms >= 0)
        buffer_append_int(out, usual_ms);
    else
        buffer_append_string(out, "null");
}

enum status typical_append(struct state_view *view, uint64_t serial, int64_t due_ms, struct buffer *out,
                           struct error *err)
{
    struct typical typical;
    const enum status status = typical_duration(view, serial, due_ms, &typical, err);
    typical_write(typical.ms, out);
    return status;
}
