#include "exec/supervisor/report_record.h"

void report_record_put(const struct run_report *report, bool needs_store, struct buffer *out)
{
    buffer_append(out, report->execution.bytes, sizeof report->execution.bytes);
    put_u32(out, report->attempt);
    put_i64(out, report->started_ms);
    put_i64(out, report->duration_ms);
    put_u8(out, (uint8_t)report->outcome);
    put_u8(out, (uint8_t)report->reason);
    put_u8(out, report->retry);
    put_i64(out, report->retry_after_ms);
    put_u32(out, (uint32_t)report->exit_code);
    put_u32(out, (uint32_t)report->term_signal);
    put_u32(out, (uint32_t)report->status_code);
    put_u64(out, report->output_bytes);
    put_u8(out, report->output_truncated);
    put_u8(out, needs_store);
    buffer_append(out, report->output_digest, sizeof report->output_digest);
    put_blob(out, report->error.data, report->error.size);
    put_blob(out, report->output_head.data, report->output_head.size);
    put_blob(out, report->output_tail.data, report->output_tail.size);
    put_blob(out, report->outputs.data, report->outputs.size);
    put_blob(out, report->cause.data, report->cause.size);
    put_u8(out, report->is_output_lost);
    put_i64(out, report->usage.cpu_ms);
    put_i64(out, report->usage.peak_memory_bytes);
    put_u32(out, report->warning.kind);
    put_u32(out, report->warning.lines_hash);
    put_u32(out, report->warning.output_hash);
    put_u8(out, report->warning.is_filtered);
    put_u32(out, report->warning.error_lines.beyond_kind);
    put_u32(out, report->warning.error_lines.beyond_id);
    put_u32(out, report->warning.declined_probe);
    if (report->long_values.size > 0)
        put_blob(out, report->long_values.data, report->long_values.size);
}

bool report_record_take(struct reader *r, struct run_report *report, bool *ret_needs_store)
{
    take_raw(r, report->execution.bytes, sizeof report->execution.bytes);
    report->attempt = take_u32(r);
    report->started_ms = take_i64(r);
    report->duration_ms = take_i64(r);
    const uint8_t outcome = take_u8(r);
    const uint8_t reason = take_u8(r);
    report->outcome = outcome < RUN_STATUS_COUNT ? (enum run_status)outcome : RUN_FAILED;
    report->reason = reason < REASON_COUNT ? (enum reason)reason : REASON_NONE;
    report->retry = take_u8(r);
    report->retry_after_ms = take_i64(r);
    report->exit_code = (int32_t)take_u32(r);
    report->term_signal = (int32_t)take_u32(r);
    report->status_code = (int32_t)take_u32(r);
    report->output_bytes = take_u64(r);
    report->output_truncated = take_u8(r) != 0;
    *ret_needs_store = take_u8(r) != 0;
    take_raw(r, report->output_digest, sizeof report->output_digest);
    report->error = take_blob(r);
    report->output_head = take_blob(r);
    report->output_tail = take_blob(r);
    if (r->at < r->end)
        report->outputs = take_blob(r);
    if (r->at < r->end) {
        report->cause = take_blob(r);
        report->is_output_lost = take_u8(r) != 0;
        report->usage.cpu_ms = take_i64(r);
        report->usage.peak_memory_bytes = take_i64(r);
    }
    if (r->at < r->end) {
        report->warning.kind = take_u32(r);
        report->warning.lines_hash = take_u32(r);
        report->warning.output_hash = take_u32(r);
        report->warning.is_filtered = take_u8(r) != 0;
    }
    if (r->at < r->end) {
        report->warning.error_lines.beyond_kind = take_u32(r);
        report->warning.error_lines.beyond_id = take_u32(r);
        report->warning.declined_probe = take_u32(r);
    }
    if (r->at < r->end)
        report->long_values = take_blob(r);
    return !r->failed;
}
