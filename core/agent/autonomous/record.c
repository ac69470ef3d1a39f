/* The bytes of a copy's record (docs/internals/autonomy.md, "Files"). */
#include <assert.h>
#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "lib/base/codec.h"

enum { HEADER_SIZE = 8, RECORD_VERSION = 1, FIXED_MAX = 1160, RUN_SIZE = 52, RESULT_MAX = 61 };
static_assert(FIXED_MAX + COPY_RUNS_MAX * RUN_SIZE + BACKLOG_RESULTS_MAX * RESULT_MAX <= RECORD_SIZE, "a record fits");

static void put_run(struct buffer *out, const struct due_run *run)
{
    put_i64(out, run->due_ms);
    put_i64(out, run->after_ms);
    put_i64(out, run->at_ms);
    put_u32(out, run->version);
    put_u16(out, (uint16_t)run->attempt);
    put_u16(out, (uint16_t)run->slot);
    put_u8(out, run->phase);
    put_u8(out, run->cancel);
    put_u8(out, run->failure);
    put_u8(out, run->is_catchup);
}

static void put_result(struct buffer *out, const struct due_result *result)
{
    put_i64(out, result->first_ms);
    put_i64(out, result->after_ms);
    put_u32(out, result->version);
    put_u8(out, result->outcome);
    put_u8(out, result->reason);
    put_u16(out, (uint16_t)result->attempt);
    if (result->attempt == 0) {
        put_i64(out, result->last_ms);
        put_u32(out, result->count);
        put_u32(out, result->failed);
        put_u32(out, result->skipped);
        return;
    }
    put_u8(out, result->is_catchup);
    put_u32(out, (uint32_t)result->exit_code);
    put_i64(out, result->started_ms);
    put_i64(out, result->duration_ms);
    put_i64(out, result->retry_at_ms);
    put_u32(out, result->detail);
    put_u32(out, result->detail_bytes);
}

static void put_periods(struct buffer *out, const struct copy *copy)
{
    put_i64(out, copy->covered_ms);
    for (uint32_t i = 0; i < copy->run_count; i++) {
        put_i64(out, copy->runs[i].original_ms);
        put_i64(out, copy->runs[i].previous_ms);
    }
}

void record_encode(const struct copy *copy, uint64_t sequence, struct buffer *out)
{
    put_u64(out, 0);
    put_u64(out, sequence);
    put_u32(out, RECORD_VERSION);
    buffer_append(out, copy->kept.id.bytes, sizeof copy->kept.id.bytes);
    buffer_append(out, copy->boot_id, sizeof copy->boot_id);
    put_u8(out, (uint8_t)copy->kept.stage);
    put_u8(out, (uint8_t)copy->kept.order);
    put_u8(out, copy->kept.is_adopted);
    put_u8(out, copy->awaits_reboot_run);
    put_u8(out, copy->awaits_runs);
    put_u32(out, copy->version);
    put_i64(out, copy->updated_ms);
    put_i64(out, copy->start_after_ms);
    put_i64(out, copy->mark_ms);
    put_i64(out, copy->last_due_ms);
    put_i64(out, copy->ran_ms);
    put_i64(out, copy->passed_ms);
    put_i64(out, copy->seen_ms);
    put_string(out, copy->name);
    put_string(out, copy->kept.text);
    put_u32(out, copy->run_count);
    put_u32(out, copy->result_count);
    for (uint32_t i = 0; i < copy->run_count; i++)
        put_run(out, &copy->runs[i]);
    for (uint32_t i = 0; i < copy->result_count; i++)
        put_result(out, &copy->results[i]);
    const bool has_periods = copy->line == NULL;
    const bool has_moves = copy->moves.at_ms != 0 || has_periods;
    if (copy->accepted_ms != 0 || copy->success_ms != 0 || has_moves)
        put_i64(out, copy->accepted_ms);
    if (copy->success_ms != 0 || has_moves)
        put_i64(out, copy->success_ms);
    if (has_moves) {
        put_u64(out, copy->moves_key);
        put_move_marks(out, &copy->moves);
    }
    if (has_periods)
        put_periods(out, copy);
    if (out->failed)
        return;
    store_le32(out->data, (uint32_t)(out->size - HEADER_SIZE));
    store_le32(out->data + 4, crc32c(0, out->data + HEADER_SIZE, out->size - HEADER_SIZE));
}

/* It has failed if the half is not whole. */
static struct reader open_half(struct bytes half)
{
    struct reader r = reader_of(half.data, half.size);
    const uint32_t size = take_u32(&r), checksum = take_u32(&r);
    if (r.failed || size > (size_t)(r.end - r.at) || crc32c(0, r.at, size) != checksum)
        return (struct reader){.failed = true};
    return reader_of(r.at, size);
}

uint64_t record_sequence(struct bytes half)
{
    struct reader r = open_half(half);
    return r.failed ? 0 : take_u64(&r);
}

/* Sums of a few such times fit into 64 bits. */
static int64_t take_time(struct reader *r)
{
    const int64_t limit_ms = INT64_C(1) << 56, ms = take_i64(r);
    return time_max(time_min(ms, limit_ms), -limit_ms);
}

static uint8_t take_below(struct reader *r, uint32_t end)
{
    const uint8_t value = take_u8(r);
    r->failed |= value >= end;
    return value < end ? value : 0;
}

static enum reason take_reason(struct reader *r)
{
    const uint8_t value = take_u8(r);
    return value < REASON_COUNT ? (enum reason)value : REASON_NONE; /* of a later version */
}

static void take_run(struct reader *r, struct due_run *run)
{
    *run = (struct due_run){.watch = -1};
    run->due_ms = take_time(r);
    run->after_ms = take_time(r);
    run->at_ms = take_time(r);
    run->version = take_u32(r);
    run->attempt = take_u16(r);
    run->slot = take_u16(r);
    run->phase = take_below(r, DUE_BACKOFF + 1);
    run->cancel = (uint8_t)take_reason(r);
    run->failure = take_below(r, RUN_STATUS_COUNT);
    run->is_catchup = take_u8(r) != 0;
    r->failed |= run->slot >= COPY_SLOTS || (run->phase >= DUE_STARTING) != (run->attempt > 0);
}

static void take_result(struct reader *r, struct due_result *result)
{
    result->last_ms = result->first_ms = take_time(r);
    result->after_ms = take_time(r);
    result->version = take_u32(r);
    result->outcome = take_below(r, RUN_STATUS_COUNT);
    result->reason = (uint8_t)take_reason(r);
    result->attempt = take_u16(r);
    if (result->attempt == 0) {
        result->last_ms = take_time(r);
        result->count = take_u32(r);
        result->failed = take_u32(r);
        result->skipped = take_u32(r);
        return;
    }
    result->is_catchup = take_u8(r) != 0;
    result->exit_code = (int32_t)take_u32(r);
    result->started_ms = take_time(r);
    result->duration_ms = take_time(r);
    result->retry_at_ms = take_time(r);
    result->detail = take_u32(r);
    result->detail_bytes = take_u32(r);
    result->count = result->retry_at_ms == 0;
    result->failed = run_status_is_failure(result->outcome) ? result->count : 0;
}

/* The record of an agent before 0.10.0 has none. */
static void take_periods(struct reader *r, struct copy *copy)
{
    copy->covered_ms = copy->ran_ms;
    if (reader_done(r))
        return;

    copy->covered_ms = take_time(r);
    for (uint32_t i = 0; i < copy->run_count; i++) {
        copy->runs[i].original_ms = take_time(r);
        copy->runs[i].previous_ms = take_time(r);
    }
}

static enum status take_lists(struct reader *r, struct copy *copy)
{
    const uint32_t run_count = take_u32(r), result_count = take_u32(r);
    if (r->failed || run_count > COPY_RUNS_MAX || result_count > BACKLOG_RESULTS_MAX)
        return STATUS_INVALID;
    if ((run_count > 0 && (copy->runs = calloc(run_count, sizeof *copy->runs)) == NULL) ||
        (result_count > 0 && (copy->results = calloc(result_count, sizeof *copy->results)) == NULL))
        return STATUS_NO_MEMORY;
    while (copy->run_count < run_count)
        take_run(r, &copy->runs[copy->run_count++]);
    while (copy->result_count < result_count)
        take_result(r, &copy->results[copy->result_count++]);
    copy->accepted_ms = reader_done(r) ? 0 : take_time(r);
    copy->success_ms = reader_done(r) ? 0 : take_time(r);
    if (!reader_done(r)) {
        copy->moves_key = take_u64(r);
        take_move_marks(r, &copy->moves);
    }
    take_periods(r, copy);
    return r->failed ? STATUS_INVALID : STATUS_OK;
}

enum status record_decode(struct bytes half, struct copy *copy, struct error *err)
{
    struct reader r = open_half(half);
    if (r.failed)
        return error_set(err, STATUS_INVALID, "the record of an autonomous job is damaged");
    copy->sequence = take_u64(&r);
    if (take_u32(&r) > RECORD_VERSION)
        return error_set(err, STATUS_CORRUPT, "a newer version of the agent wrote the records of autonomous jobs");
    take_raw(&r, copy->kept.id.bytes, sizeof copy->kept.id.bytes);
    take_raw(&r, copy->boot_id, sizeof copy->boot_id);
    copy->kept.stage = (enum kept_stage)take_below(&r, KEPT_DROPPED + 1);
    copy->kept.order = (enum kept_order)take_below(&r, KEPT_DROP_KEEP_COMMENT + 1);
    copy->kept.is_adopted = take_u8(&r) != 0;
    copy->awaits_reboot_run = take_u8(&r) != 0;
    copy->awaits_runs = take_u8(&r) != 0;
    copy->version = take_u32(&r);
    copy->updated_ms = take_time(&r);
    copy->start_after_ms = take_time(&r);
    copy->mark_ms = take_time(&r);
    copy->last_due_ms = take_time(&r);
    copy->ran_ms = take_time(&r);
    copy->passed_ms = take_time(&r);
    copy->seen_ms = take_time(&r);
    take_string(&r, copy->name, sizeof copy->name);
    char text[PROTOCOL_TEXT_SIZE] = "";
    take_string(&r, text, sizeof text);
    copy_set_text(&copy->kept.text, text);
    const enum status status = take_lists(&r, copy);
    return status == STATUS_OK ? status : error_set(err, status, "cannot read the record of an autonomous job");
}
