/* Rows of a job: `sched`, `marks`, `jobs`. */
#include <assert.h>
#include <string.h>

#include "state/rows/record_internal.h"
#include "state/tables.h"

static void put_retry(struct buffer *out, const struct job_retry *retry)
{
    put_u32(out, retry->max_attempts);
    put_i64(out, retry->initial_interval_ms);
    put_i64(out, retry->max_interval_ms);
    put_u32(out, retry->multiplier_thousandths);
    put_u32(out, retry->jitter_thousandths);
}

static struct job_retry take_retry(struct reader *r)
{
    struct job_retry retry;
    retry.max_attempts = take_u32(r);
    retry.initial_interval_ms = take_i64(r);
    retry.max_interval_ms = take_i64(r);
    retry.multiplier_thousandths = take_u32(r);
    retry.jitter_thousandths = take_u32(r);
    return retry;
}

void job_spec_encode(const struct job_spec *spec, struct buffer *out)
{
    assert(spec->schedule_count <= JOB_SCHEDULES_MAX && spec->node_tag_count <= NODE_TAGS_MAX);
    bool is_tagged = spec->concurrency > CONCURRENCY_REPLACE || job_rules_are_used(&spec->rules);
    put_u8(out, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_id(out, &spec->id);
    put_u32(out, spec->version);
    put_u8(out, spec->enabled);
    put_u8(out, (uint8_t)spec->concurrency);
    put_u8(out, (uint8_t)spec->missed_policy);
    put_u8(out, (uint8_t)spec->on_node_loss);
    put_u8(out, spec->dst_gap);
    put_u8(out, spec->dst_overlap);
    put_u8(out, spec->day_match);
    put_u32(out, spec->max_concurrent);
    put_u32(out, spec->catchup_limit);
    put_i64(out, spec->catchup_window_ms);
    put_i64(out, spec->timeout_ms);
    put_i64(out, spec->anchor_ms);
    put_retry(out, &spec->retry);
    put_string(out, spec->name);
    put_string(out, spec->executor);
    put_string(out, spec->timezone);
    put_u8(out, (uint8_t)spec->schedule_count);
    for (uint32_t i = 0; i < spec->schedule_count; i++)
        put_blob(out, spec->schedules[i], strlen(spec->schedules[i]) + 1);
    put_u8(out, (uint8_t)spec->placement);
    put_u8(out, (uint8_t)spec->node_tag_count);
    for (uint32_t i = 0; i < spec->node_tag_count; i++)
        put_blob(out, spec->node_tags[i], strlen(spec->node_tags[i]) + 1);
    if (is_tagged)
        put_job_rules(out, &spec->rules);
}

/* Reads the text with its NUL, so that the result is a C string inside the row. */
static const char *take_text(struct reader *r, size_t size_max)
{
    struct bytes text = take_blob(r);
    if (!r->failed && text.size >= 1 && text.size <= size_max &&
        memchr(text.data, '\0', text.size) == (const char *)text.data + text.size - 1)
        return text.data;
    r->failed = true;
    return "";
}

static const char *take_tag(struct reader *r)
{
    const char *tag = take_text(r, NODE_TAG_TEXT_SIZE);
    r->failed = r->failed || strchr(tag, '=') == NULL;
    return tag;
}

enum status job_spec_decode(uint64_t serial, struct bytes row, struct job_spec *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size), fields;
    enum status status = row_open_tagged(&r, "sched", &fields, err);
    if (status)
        return status;
    struct job_spec spec = {.serial = serial};
    spec.id = take_id(&r);
    spec.version = take_u32(&r);
    spec.enabled = take_bool(&r);
    spec.concurrency = (enum concurrency)take_enum(&r, CONCURRENCY_COUNT);
    spec.missed_policy = (enum missed_policy)take_enum(&r, MISSED_POLICY_COUNT);
    spec.on_node_loss = (enum node_loss_policy)take_enum(&r, NODE_LOSS_COUNT);
    spec.dst_gap = take_u8(&r);
    spec.dst_overlap = take_u8(&r);
    spec.day_match = take_u8(&r);
    spec.max_concurrent = take_u32(&r);
    spec.catchup_limit = take_u32(&r);
    spec.catchup_window_ms = take_i64(&r);
    spec.timeout_ms = take_i64(&r);
    spec.anchor_ms = take_i64(&r);
    spec.retry = take_retry(&r);
    take_string(&r, spec.name, sizeof spec.name);
    take_string(&r, spec.executor, sizeof spec.executor);
    take_string(&r, spec.timezone, sizeof spec.timezone);
    spec.schedule_count = take_enum(&r, JOB_SCHEDULES_MAX + 1);
    for (uint32_t i = 0; i < spec.schedule_count; i++)
        spec.schedules[i] = take_text(&r, JOB_SCHEDULE_TEXT_MAX + 1);
    spec.placement = (enum placement)take_enum(&r, PLACEMENT_COUNT);
    spec.node_tag_count = take_enum(&r, NODE_TAGS_MAX + 1);
    for (uint32_t i = 0; i < spec.node_tag_count; i++)
        spec.node_tags[i] = take_tag(&r);
    take_job_rules(&fields, &spec.rules);
    r.failed |= fields.failed;
    status = row_close(&r, "sched", err);
    if (status)
        return status;
    *ret = spec;
    return STATUS_OK;
}

enum status job_spec_decode_brief(struct bytes row, struct job_brief *ret, struct error *err)
{
    enum { BEFORE_NAME = 6 + 2 * 4 + 3 * 8 + 28 /* put_retry */ };
    struct reader r = reader_of(row.data, row.size), fields;
    uint8_t passed[BEFORE_NAME];
    enum status status = row_open_tagged(&r, "sched", &fields, err);
    if (status)
        return status;
    ret->id = take_id(&r);
    (void)take_u32(&r); /* the version */
    ret->enabled = take_bool(&r);
    take_raw(&r, passed, BEFORE_NAME);
    take_string(&r, ret->name, sizeof ret->name);
    return r.failed ? error_set(err, STATUS_CORRUPT, "a row of sched is damaged: it is too short, or has no name")
                    : STATUS_OK;
}

/* Fields at fixed positions of a marks row. In format 1 it ends with two bytes that are zero, in format 2 with flags
 * and two times. */
enum { MARKS_DELETED = 0x80, MARKS_STATUS_MASK = 0x0f };
enum {
    MARKS_AT_FORMAT = 0,
    MARKS_AT_FLAGS = 1,
    MARKS_AT_FAILURES = 2,
    MARKS_AT_ACTIVE = 4,
    MARKS_AT_EXECUTIONS = 8,
    MARKS_AT_WAITING = 12,
    MARKS_AT_MARK = 14,
    MARKS_AT_LAST_RUN = 22,
    MARKS_AT_NEWEST = 30,
    MARKS_AT_WAITING_RUN = 46,
    MARKS_AT_FLAGS2 = 62,
    MARKS_AT_SUCCESS = 64,
    MARKS_AT_DURATION = 72,
    MARKS_AT_ASKING = 80,      /* only if it or the next one is not 0 */
    MARKS_AT_SUCCESS_DUE = 82, /* only if it is not 0 */
};
static_assert(MARKS_AT_FLAGS2 + 2 == JOB_MARKS_SIZE && MARKS_AT_SUCCESS_DUE + 8 == JOB_MARKS_SIZE_MAX,
              "all bytes accounted for");
static_assert(RUN_STATUS_COUNT <= MARKS_STATUS_MASK + 1, "a status fits in four bits");

static bool marks_are_tagged(const struct job_marks *marks)
{
    return marks->flags != 0 || marks->success_ms != 0 || marks->duration_ms != 0 || marks->asking != 0 ||
           marks->success_due_ms != 0;
}

static size_t marks_size(const struct job_marks *marks)
{
    if (marks->success_due_ms != 0)
        return JOB_MARKS_SIZE_MAX;
    if (marks->asking != 0)
        return JOB_MARKS_SIZE_ASKING;
    return marks_are_tagged(marks) ? JOB_MARKS_SIZE_TAGGED : JOB_MARKS_SIZE;
}

int64_t marks_success_due_ms(const struct job_marks *marks)
{
    if (marks->success_due_ms == 0 && marks->last_status == RUN_SUCCESS)
        return marks->last_run_ms;
    return marks->success_due_ms > 0 ? marks->success_due_ms : 0;
}

void marks_set_success_due(struct job_marks *marks, int64_t due_ms)
{
    marks->success_due_ms = 0;
    if (marks_success_due_ms(marks) != due_ms)
        marks->success_due_ms = due_ms > 0 ? due_ms : -1;
}

size_t job_marks_encode(const struct job_marks *marks, uint8_t out[JOB_MARKS_SIZE_MAX])
{
    bool is_tagged = marks_are_tagged(marks);
    assert(marks->waiting <= UINT16_MAX); /* JOB_WAITING_MAX, and one more for `replace` */
    out[MARKS_AT_FORMAT] = is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT;
    out[MARKS_AT_FLAGS] = (uint8_t)((marks->deleted ? MARKS_DELETED : 0) | marks->last_status);
    store_le16(out + MARKS_AT_FAILURES, marks->failures);
    store_le32(out + MARKS_AT_ACTIVE, marks->active);
    store_le32(out + MARKS_AT_EXECUTIONS, marks->executions);
    store_le16(out + MARKS_AT_WAITING, (uint16_t)marks->waiting);
    store_le64(out + MARKS_AT_MARK, (uint64_t)marks->mark_ms);
    store_le64(out + MARKS_AT_LAST_RUN, (uint64_t)marks->last_run_ms);
    memcpy(out + MARKS_AT_NEWEST, marks->newest.bytes, ID_SIZE);
    memcpy(out + MARKS_AT_WAITING_RUN, marks->waiting_run.bytes, ID_SIZE);
    store_le16(out + MARKS_AT_FLAGS2, marks->flags);
    store_le64(out + MARKS_AT_SUCCESS, (uint64_t)marks->success_ms);
    store_le64(out + MARKS_AT_DURATION, (uint64_t)marks->duration_ms);
    store_le16(out + MARKS_AT_ASKING, marks->asking);
    store_le64(out + MARKS_AT_SUCCESS_DUE, (uint64_t)marks->success_due_ms);
    return marks_size(marks);
}

enum status job_marks_decode(struct bytes row, struct job_marks *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    bool is_tagged = row.size > 0 && *(const uint8_t *)row.data == ROW_FORMAT_TAGGED;
    enum status status = is_tagged ? STATUS_OK : row_open(&r, "marks", err);
    if (status)
        return status;
    const bool asks = is_tagged && (row.size == JOB_MARKS_SIZE_ASKING || row.size == JOB_MARKS_SIZE_MAX);
    const size_t size = asks ? row.size : is_tagged ? JOB_MARKS_SIZE_TAGGED : JOB_MARKS_SIZE;
    if (row.size != size)
        return error_set(err, STATUS_CORRUPT, "a row of marks has %zu bytes instead of %zu", row.size, size);
    const uint8_t *at = row.data;
    uint8_t flags = at[MARKS_AT_FLAGS];
    struct job_marks marks = {
        .deleted = flags & MARKS_DELETED,
        .last_status = (enum run_status)(flags & MARKS_STATUS_MASK),
        .failures = load_le16(at + MARKS_AT_FAILURES),
        .active = load_le32(at + MARKS_AT_ACTIVE),
        .waiting = load_le16(at + MARKS_AT_WAITING),
        .executions = load_le32(at + MARKS_AT_EXECUTIONS),
        .mark_ms = (int64_t)load_le64(at + MARKS_AT_MARK),
        .last_run_ms = (int64_t)load_le64(at + MARKS_AT_LAST_RUN),
        .flags = load_le16(at + MARKS_AT_FLAGS2),
        .asking = asks ? load_le16(at + MARKS_AT_ASKING) : 0,
    };
    if (is_tagged) {
        marks.success_ms = (int64_t)load_le64(at + MARKS_AT_SUCCESS);
        marks.duration_ms = (int64_t)load_le64(at + MARKS_AT_DURATION);
    }
    if (size == JOB_MARKS_SIZE_MAX)
        marks.success_due_ms = (int64_t)load_le64(at + MARKS_AT_SUCCESS_DUE);
    memcpy(marks.newest.bytes, at + MARKS_AT_NEWEST, ID_SIZE);
    memcpy(marks.waiting_run.bytes, at + MARKS_AT_WAITING_RUN, ID_SIZE);
    bool possible = (flags & ~(MARKS_DELETED | MARKS_STATUS_MASK)) == 0 && marks.last_status < RUN_STATUS_COUNT &&
                    marks.waiting <= marks.active && (marks.flags & ~MARKS_FLAGS_ALL) == 0 &&
                    marks_are_tagged(&marks) == is_tagged && marks.duration_ms >= 0 && marks.asking <= marks.waiting &&
                    marks_size(&marks) == size;
    if (!possible)
        return error_set(err, STATUS_CORRUPT, "a row of marks is damaged: it holds an impossible value");
    *ret = marks;
    return STATUS_OK;
}

enum {
    JOB_FIELD_UPDATED_BY = 1,
    JOB_FIELD_DISABLED = 2,
    JOB_FIELD_DISABLED_AT = 3,
    JOB_FIELD_REVISION = 4,
    JOB_FIELD_DISABLED_BY = 5
};

static void put_job_fields(struct buffer *out, const struct job_row *row)
{
    uint8_t reason = (uint8_t)row->disabled_reason, at[8];
    size_t begin = fields_begin(out);
    if (row->updated_by.size > 0)
        put_field(out, JOB_FIELD_UPDATED_BY, row->updated_by);
    if (reason != DISABLED_NONE)
        put_field(out, JOB_FIELD_DISABLED, (struct bytes){&reason, sizeof reason});
    store_le64(at, (uint64_t)row->disabled_ms);
    if (row->disabled_ms != 0)
        put_field(out, JOB_FIELD_DISABLED_AT, (struct bytes){at, sizeof at});
    if (row->revision.size > 0)
        put_field(out, JOB_FIELD_REVISION, row->revision);
    const uint8_t by = (uint8_t)row->disabled_by;
    if (by != DISABLED_BY_UNKNOWN)
        put_field(out, JOB_FIELD_DISABLED_BY, (struct bytes){&by, sizeof by});
    fields_end(out, begin);
}

static void take_job_fields(struct reader *fields, struct job_row *ret)
{
    struct bytes value;
    for (uint16_t tag = 0; next_field(fields, &tag, &value);) {
        const uint8_t *bytes = value.data;
        if (tag == JOB_FIELD_UPDATED_BY && value.size > 0 && bytes[value.size - 1] == '\0')
            ret->updated_by = value;
        else if (tag == JOB_FIELD_DISABLED && value.size == 1 && *bytes < DISABLED_COUNT)
            ret->disabled_reason = (enum disabled_reason) * bytes;
        else if (tag == JOB_FIELD_DISABLED_AT && value.size == 8)
            ret->disabled_ms = (int64_t)load_le64(bytes);
        else if (tag == JOB_FIELD_REVISION && value.size > 0 && bytes[value.size - 1] == '\0')
            ret->revision = value;
        else if (tag == JOB_FIELD_DISABLED_BY && value.size == 1 && *bytes <= DISABLED_BY_FILE)
            ret->disabled_by = (enum disabled_by) * bytes;
        else
            fields->failed |= tag <= JOB_FIELD_DISABLED_BY;
    }
}

void job_row_encode(const struct job_row *row, struct buffer *out)
{
    bool is_tagged = row->updated_by.size > 0 || row->disabled_reason != DISABLED_NONE || row->disabled_ms != 0 ||
                     row->revision.size > 0 || row->disabled_by != DISABLED_BY_UNKNOWN;
    put_u8(out, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_u64(out, row->serial);
    put_u32(out, row->version);
    put_u8(out, row->enabled);
    put_i64(out, row->created_ms);
    put_i64(out, row->updated_ms);
    put_blob(out, row->document.data, row->document.size);
    if (is_tagged)
        put_job_fields(out, row);
}

enum status job_row_decode(struct bytes bytes, struct job_row *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size), fields;
    enum status status = row_open_tagged(&r, "jobs", &fields, err);
    if (status)
        return status;
    struct job_row row = {.disabled_reason = DISABLED_NONE};
    row.serial = take_u64(&r);
    row.version = take_u32(&r);
    row.enabled = take_bool(&r);
    row.created_ms = take_i64(&r);
    row.updated_ms = take_i64(&r);
    row.document = take_blob(&r);
    take_job_fields(&fields, &row);
    r.failed |= fields.failed;
    status = row_close(&r, "jobs", err);
    if (status)
        return status;
    *ret = row;
    return STATUS_OK;
}

CODEC_OF(job_row);

static void job_id_write(const void *row, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_id(out, row);
}

static enum status job_id_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    *(struct id *)ret = take_id(&r);
    return row_close(&r, key->table->name, err);
}

static void job_spec_write(const void *row, struct buffer *out)
{
    job_spec_encode(row, out);
}

static enum status job_spec_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    return job_spec_decode(load_be64(key->bytes), bytes, ret, err);
}

static void job_marks_write(const void *row, struct buffer *out)
{
    uint8_t bytes[JOB_MARKS_SIZE_MAX];
    buffer_append(out, bytes, job_marks_encode(row, bytes));
}

static enum status job_marks_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    (void)key;
    return job_marks_decode(bytes, ret, err);
}

static bool is_own_version(const struct row_key *key, const void *row)
{
    const struct job_row *job = row;
    return job->serial == key_number(key, 0) && job->version == key_number(key, 1);
}

/* --- tables --- */

/* Key: id of a job. */
const struct row_table jobs_table = {
    .name = "jobs",
    .store = STATE_JOBS,
    .key = {KEY_ID},
    ROW_CODEC(struct job_row, job_row),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT, "JOBS_MAX", NULL},
};

/* Key: name of a job; the row is its id. */
const struct row_table names_table = {
    .name = "names",
    .store = STATE_NAMES,
    .key = {KEY_NAME(1, JOB_NAME_MAX)},
    ROW_CODEC(struct id, job_id),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
};

/* Key: serial of a job. */
const struct row_table sched_table = {
    .name = "sched",
    .store = STATE_SCHED,
    .key = {KEY_U64},
    ROW_CODEC(struct job_spec, job_spec),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER, "its job", &jobs_table},
};

/* Key: serial of a job. */
const struct row_table marks_table = {
    .name = "marks",
    .store = STATE_MARKS,
    .key = {KEY_U64},
    ROW_CODEC(struct job_marks, job_marks),
    .limit = {LIMIT_OWNER, "its job, or the last open run of a deleted job", &sched_table},
};

/* Key: serial of a job, version; the row of `jobs` as it was. */
const struct row_table versions_table = {
    .name = "versions",
    .store = STATE_VERSIONS,
    .key = {KEY_U64, KEY_U32},
    ROW_CODEC(struct job_row, job_row),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "the newest ones of a job, and those that open runs use", &sched_table},
    .is_valid = is_own_version,
    .needs = {&marks_table, {0}, "its job is not there"},
};
