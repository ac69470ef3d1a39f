#include "state/results/report.h"

#include "state/hosts/keys_internal.h"

static const int64_t due_max_ms = (INT64_C(1) << 48) - 1, count_max = INT64_C(1) << 40;

struct id due_run_id(const struct id *job, int64_t due_ms)
{
    struct id id;
    const uint64_t hash = hash64((uint64_t)due_ms, job->bytes, sizeof job->bytes);
    store_be64(id.bytes, (uint64_t)due_ms << 16 | (hash64(hash, job->bytes, sizeof job->bytes) & 0xffff));
    store_be64(id.bytes + 8, hash);
    return id;
}

static bool is_possible_range(const struct due_report *item)
{
    const bool is_mixed = item->report.outcome == RUN_PENDING;
    return item->last_ms >= item->due_ms && item->last_ms <= due_max_ms && item->count > 0 &&
           item->count <= count_max && item->report.outcome != RUN_RUNNING &&
           (!is_mixed || (item->failed >= 0 && item->failed <= item->count && item->skipped >= 0 &&
                          item->skipped <= item->count - item->failed));
}

bool due_report_is_possible(const struct due_report *item)
{
    const struct run_report *report = &item->report;
    if (item->host == 0 || id_is_zero(&item->job) || item->due_ms <= 0 || item->due_ms > due_max_ms ||
        (unsigned)report->outcome >= RUN_STATUS_COUNT || (unsigned)report->reason >= REASON_COUNT)
        return false;
    if (item->kind == DUE_RANGE)
        return is_possible_range(item);
    if (report->attempt == 0 || report->attempt > UINT16_MAX)
        return false;
    if (item->kind == DUE_RETRIES)
        return run_status_is_failure(report->outcome);
    return item->kind == DUE_STARTED ||
           (item->kind == DUE_ENDED && run_status_terminal(report->outcome) && report->outcome != RUN_SKIPPED);
}

static void put_due_report(struct buffer *out, const struct due_report *item)
{
    struct run_report report = item->report;
    const bool has_moved = item->moved_from_ms != 0;
    put_u8(out, (uint8_t)item->kind);
    put_u8(out, (uint8_t)(item->is_catchup | item->has_more << 1 | item->has_output << 2 | has_moved << 3));
    put_u32(out, item->host);
    put_id(out, &item->job);
    put_u32(out, item->job_version);
    put_i64(out, item->due_ms);
    put_i64(out, item->after_ms);
    if (has_moved)
        put_i64(out, item->moved_from_ms);
    if (item->kind != DUE_RANGE) {
        report.execution = item->job; /* any id but zero */
        report.kind = item->kind == DUE_STARTED ? REPORT_STARTED : REPORT_FINISHED;
        put_report(out, &report);
        return;
    }
    put_i64(out, item->last_ms);
    put_i64(out, item->count);
    put_i64(out, item->failed);
    put_i64(out, item->skipped);
    put_u8(out, (uint8_t)report.outcome);
    put_u8(out, (uint8_t)report.reason);
}

void due_reports_encode(const char *node, const struct due_report *items, uint32_t count, struct buffer *out)
{
    uint32_t possible = 0;
    for (uint32_t i = 0; i < count; i++)
        possible += due_report_is_possible(&items[i]);
    put_tagged_header(out, COMMAND_DUE_REPORT);
    put_string(out, node);
    put_u32(out, possible);
    for (uint32_t i = 0; i < count; i++)
        if (due_report_is_possible(&items[i]))
            put_due_report(out, &items[i]);
    end_command(out);
}

void take_due_report(struct reader *r, struct due_report *ret)
{
    *ret = (struct due_report){.kind = (enum due_report_kind)take_u8(r), .count = 1};
    const uint8_t flags = take_u8(r);
    ret->is_catchup = flags & 1;
    ret->has_more = flags & 2;
    ret->has_output = flags & 4;
    ret->host = take_u32(r);
    ret->job = take_id(r);
    ret->job_version = take_u32(r);
    ret->due_ms = ret->last_ms = take_i64(r);
    ret->after_ms = take_i64(r);
    ret->moved_from_ms = (flags & 8) != 0 ? take_i64(r) : 0;
    if (ret->kind != DUE_RANGE) {
        take_report(r, &ret->report);
    } else {
        ret->last_ms = take_i64(r);
        ret->count = take_i64(r);
        ret->failed = take_i64(r);
        ret->skipped = take_i64(r);
        ret->report.outcome = (enum run_status)take_u8(r);
        ret->report.reason = (enum reason)take_u8(r);
    }
    r->failed |= !due_report_is_possible(ret);
}
