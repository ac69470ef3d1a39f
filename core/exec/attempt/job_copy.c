#include "exec/attempt/job_copy.h"

#include "lib/base/codec.h"
#include "state/jobs/business_days.h"

enum { PAUSE_SIZE = 16 };

/* Sums of a few such times fit into 64 bits. */
static const int64_t TIME_MAX_MS = INT64_C(1) << 50;

void job_copy_add_calendar(struct buffer *calendars, bool is_only, struct bytes document)
{
    put_u8(calendars, is_only);
    put_blob(calendars, document.data, document.size);
}

bool job_copy_next_calendar(struct bytes *calendars, bool *ret_is_only, struct bytes *ret_document)
{
    if (calendars->size == 0)
        return false;
    struct reader r = reader_of(calendars->data, calendars->size);
    *ret_is_only = take_u8(&r) != 0;
    *ret_document = take_blob(&r);
    if (!r.failed)
        *calendars = (struct bytes){r.at, (size_t)(r.end - r.at)};
    return !r.failed;
}

void job_copy_add_pause(struct buffer *pauses, int64_t from_ms, int64_t until_ms)
{
    put_i64(pauses, from_ms);
    put_i64(pauses, until_ms);
}

bool job_copy_is_paused(struct bytes pauses, int64_t at_ms, int64_t *ret_until_ms)
{
    *ret_until_ms = INT64_MAX;
    for (size_t at = 0; at + PAUSE_SIZE <= pauses.size; at += PAUSE_SIZE) {
        const uint8_t *pause = (const uint8_t *)pauses.data + at;
        const int64_t from_ms = (int64_t)load_le64(pause), until_ms = (int64_t)load_le64(pause + 8);
        if (from_ms <= at_ms && at_ms < until_ms) {
            *ret_until_ms = until_ms;
            return true;
        }
        if (from_ms > at_ms && from_ms < *ret_until_ms)
            *ret_until_ms = from_ms;
    }
    return false;
}

/* Ends a blob whose size was written as 0 at `at`. */
static void end_blob(struct buffer *out, size_t at)
{
    if (!out->failed)
        store_le32((char *)out->data + at, (uint32_t)(out->size - at - 4));
}

void put_move_marks(struct buffer *out, const struct move_marks *marks)
{
    put_i64(out, marks->at_ms);
    for (int i = 0; i < MOVE_BOUNDS_MAX; i++)
        put_i64(out, marks->bounds_ms[i]);
}

void take_move_marks(struct reader *r, struct move_marks *ret)
{
    ret->at_ms = take_i64(r);
    for (int i = 0; i < MOVE_BOUNDS_MAX; i++)
        ret->bounds_ms[i] = take_i64(r);
}

void job_copy_encode(const struct job_copy *copy, struct buffer *out)
{
    struct run_assignment assignment = copy->assignment;
    assignment.attempt = 1;

    /* Agents before 0.10.0 refuse that value in a spec. They ignore it at the end, and retry no lost attempt. */
    const bool counts_loss = copy->spec.on_node_loss == NODE_LOSS_RETRY_POLICY;
    struct job_spec spec = copy->spec;
    if (counts_loss)
        spec.on_node_loss = NODE_LOSS_FAIL;

    size_t at = out->size;
    put_u32(out, 0);
    job_spec_encode(&spec, out);
    end_blob(out, at);
    at = out->size;
    put_u32(out, 0);
    run_assignment_encode(&assignment, out);
    end_blob(out, at);
    put_i64(out, copy->updated_ms);
    put_u64(out, copy->stamp);
    put_i64(out, copy->start_after_ms);
    put_i64(out, copy->misfire_threshold_ms);
    put_i64(out, copy->spread_offset_ms);
    put_u8(out, copy->is_draining);
    put_blob(out, copy->calendars.data, copy->calendars.size);
    put_blob(out, copy->pauses.data, copy->pauses.size);
    put_blob(out, copy->document.data, copy->document.size);
    put_blob(out, copy->cron_entry.data, copy->cron_entry.size);
    put_blob(out, copy->cron_digest.data, copy->cron_digest.size);
    put_string(out, copy->cron_path);
    if (spec_has_moves(&copy->spec))
        put_move_marks(out, &copy->moves);
    put_u8(out, counts_loss);
}

static bool are_calendars(struct bytes calendars)
{
    uint32_t counts[2] = {0, 0};
    struct bytes document;
    bool is_only;
    while (job_copy_next_calendar(&calendars, &is_only, &document))
        counts[is_only]++;
    return calendars.size == 0 && counts[0] <= JOB_CALENDARS_MAX && counts[1] <= JOB_CALENDARS_MAX;
}

static bool is_valid(const struct job_copy *copy)
{
    const struct job_spec *spec = &copy->spec;
    const int64_t times[] = {copy->start_after_ms,    copy->misfire_threshold_ms, copy->spread_offset_ms,
                             spec->catchup_window_ms, spec->rules.start_ms,       spec->rules.end_ms,
                             spec->rules.jitter_ms};
    for (size_t i = 0; i < sizeof times / sizeof *times; i++)
        if (times[i] < 0 || times[i] > TIME_MAX_MS)
            return false;
    return !id_is_zero(&spec->id) && spec->catchup_limit <= CATCHUP_LIMIT_MAX && are_calendars(copy->calendars) &&
           copy->pauses.size % PAUSE_SIZE == 0;
}

enum status job_copy_decode(struct bytes encoded, struct job_copy *ret, struct error *err)
{
    struct reader r = reader_of(encoded.data, encoded.size);
    const struct bytes spec = take_blob(&r), assignment = take_blob(&r);
    ret->updated_ms = take_i64(&r);
    ret->stamp = take_u64(&r);
    ret->start_after_ms = take_i64(&r);
    ret->misfire_threshold_ms = take_i64(&r);
    ret->spread_offset_ms = take_i64(&r);
    ret->is_draining = take_u8(&r) != 0;
    ret->calendars = take_blob(&r);
    ret->pauses = take_blob(&r);
    ret->document = take_blob(&r);
    ret->cron_entry = take_blob(&r);
    ret->cron_digest = take_blob(&r);
    take_string(&r, ret->cron_path, sizeof ret->cron_path);
    if (r.failed || encoded.size > JOB_COPY_MAX || job_spec_decode(0, spec, &ret->spec, err) != STATUS_OK ||
        run_assignment_decode(assignment, &ret->assignment, err) != STATUS_OK || !is_valid(ret))
        return error_set(err, STATUS_INVALID, "the copy of a job is damaged");

    ret->moves = (struct move_marks){.at_ms = 0};
    if (spec_has_moves(&ret->spec))
        take_move_marks(&r, &ret->moves);
    if (r.at < r.end && take_u8(&r) == 1)
        ret->spec.on_node_loss = NODE_LOSS_RETRY_POLICY;
    return r.failed ? error_set(err, STATUS_INVALID, "the copy of a job is damaged") : STATUS_OK;
}
