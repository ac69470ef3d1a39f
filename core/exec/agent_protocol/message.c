#include "exec/agent_protocol/message.h"

#include <assert.h>

#include "lib/base/codec.h"
#include "lib/transport/frame.h"
#include "state/rounds/values.h"

enum field_kind { FIELD_END, FIELD_NUMBER, FIELD_BOOL, FIELD_RAW, FIELD_TEXT, FIELD_BYTES };

/* The tag is the position in the table, from 1: append rows, and never remove one. */
struct field {
    uint8_t kind;
    uint16_t offset, size;
};

#define FIELD(kind, type, member)                                                                                      \
    {                                                                                                                  \
        FIELD_##kind, offsetof(struct type, member), sizeof((struct type *)0)->member                                  \
    }
#define ATTEMPT(type) FIELD(RAW, type, attempt.run), FIELD(NUMBER, type, attempt.number)

static const struct field hello_fields[] = {
    FIELD(NUMBER, link_hello, level),
    FIELD(TEXT, link_hello, name),
    FIELD(RAW, link_hello, secret),
    FIELD(RAW, link_hello, machine),
    FIELD(RAW, link_hello, boot_id),
    FIELD(RAW, link_hello, journal_id),
    FIELD(NUMBER, link_hello, now_boot_ms),
    FIELD(BYTES, link_hello, open),
    FIELD(TEXT, link_hello, facts.system),
    FIELD(TEXT, link_hello, facts.architecture),
    FIELD(TEXT, link_hello, facts.version),
    FIELD(TEXT, link_hello, facts.executors),
    FIELD(TEXT, link_hello, facts.users),
    FIELD(BOOL, link_hello, facts.is_paused),
    {0},
};
static const struct field facts_fields[] = {
    FIELD(TEXT, link_facts, system),
    FIELD(TEXT, link_facts, architecture),
    FIELD(TEXT, link_facts, version),
    FIELD(TEXT, link_facts, executors),
    FIELD(TEXT, link_facts, users),
    FIELD(BOOL, link_facts, is_paused),
    {0},
};
static const struct field beat_fields[] = {
    FIELD(NUMBER, link_beat, now_boot_ms),
    FIELD(NUMBER, link_beat, load_thousandths),
    FIELD(NUMBER, link_beat, running),
    {0},
};
static const struct field output_fields[] = {
    ATTEMPT(link_output),
    FIELD(NUMBER, link_output, offset),
    FIELD(BYTES, link_output, data),
    {0},
};
static const struct field report_fields[] = {
    FIELD(RAW, link_report, report.execution),
    FIELD(NUMBER, link_report, report.attempt),
    FIELD(NUMBER, link_report, report.kind),
    FIELD(NUMBER, link_report, report.started_ms),
    FIELD(NUMBER, link_report, report.duration_ms),
    FIELD(NUMBER, link_report, report.outcome),
    FIELD(NUMBER, link_report, report.reason),
    FIELD(NUMBER, link_report, report.retry),
    FIELD(NUMBER, link_report, report.retry_after_ms),
    FIELD(NUMBER, link_report, report.exit_code),
    FIELD(NUMBER, link_report, report.term_signal),
    FIELD(NUMBER, link_report, report.status_code),
    FIELD(BYTES, link_report, report.error),
    FIELD(BYTES, link_report, report.output_head),
    FIELD(BYTES, link_report, report.output_tail),
    FIELD(NUMBER, link_report, report.output_bytes),
    FIELD(BOOL, link_report, report.output_truncated),
    FIELD(RAW, link_report, report.output_digest),
    FIELD(NUMBER, link_report, stream_bytes),
    FIELD(NUMBER, link_report, waited_ms),
    FIELD(RAW, link_report, job),
    FIELD(NUMBER, link_report, due_ms),
    FIELD(NUMBER, link_report, job_version),
    FIELD(NUMBER, link_report, retry_at_ms),
    FIELD(BOOL, link_report, is_catchup),
    FIELD(BOOL, link_report, is_backlog),
    FIELD(BOOL, link_report, has_more),
    FIELD(NUMBER, link_report, after_ms),
    FIELD(BYTES, link_report, report.outputs),
    FIELD(BYTES, link_report, report.cause),
    FIELD(BOOL, link_report, report.is_output_lost),
    FIELD(NUMBER, link_report, report.usage.cpu_ms),
    FIELD(NUMBER, link_report, report.usage.peak_memory_bytes),
    {0},
};
static const struct field range_fields[] = {
    FIELD(RAW, link_range, job),
    FIELD(NUMBER, link_range, number),
    FIELD(NUMBER, link_range, first_ms),
    FIELD(NUMBER, link_range, last_ms),
    FIELD(NUMBER, link_range, count),
    FIELD(NUMBER, link_range, outcome),
    FIELD(NUMBER, link_range, reason),
    FIELD(BOOL, link_range, has_more),
    FIELD(NUMBER, link_range, after_ms),
    FIELD(NUMBER, link_range, job_version),
    FIELD(NUMBER, link_range, failed),
    FIELD(NUMBER, link_range, skipped),
    {0},
};
static const struct field copy_fields[] = {
    FIELD(RAW, link_copy, job),
    FIELD(NUMBER, link_copy, stamp),
    FIELD(NUMBER, link_copy, version),
    FIELD(NUMBER, link_copy, changed_ms),
    FIELD(NUMBER, link_copy, stage),
    FIELD(NUMBER, link_copy, last_due_ms),
    FIELD(BOOL, link_copy, has_results),
    FIELD(TEXT, link_copy, name),
    FIELD(TEXT, link_copy, text),
    FIELD(BOOL, link_copy, is_adopted),
    FIELD(NUMBER, link_copy, start_after_ms),
    {0},
};
static const struct field order_fields[] = {
    FIELD(RAW, link_order, job),
    FIELD(NUMBER, link_order, stamp),
    FIELD(BYTES, link_order, copy),
    FIELD(BOOL, link_order, keeps_line),
    {0},
};
static const struct field piece_fields[] = {
    FIELD(RAW, link_piece, job),       FIELD(RAW, link_piece, digest), FIELD(NUMBER, link_piece, size),
    FIELD(NUMBER, link_piece, offset), FIELD(BYTES, link_piece, data), {0},
};
static const struct field no_fields[] = {{0}};
static const struct field welcome_fields[] = {
    FIELD(NUMBER, link_welcome, level),   FIELD(TEXT, link_welcome, node),
    FIELD(TEXT, link_welcome, host),      FIELD(RAW, link_welcome, pin),
    FIELD(TEXT, link_welcome, addresses), FIELD(TEXT, link_welcome, removed),
    FIELD(NUMBER, link_welcome, wall_ms), {0},
};
static const struct field refusal_fields[] = {
    FIELD(NUMBER, link_refusal, code),
    FIELD(TEXT, link_refusal, text),
    FIELD(NUMBER, link_refusal, retry_after_ms),
    {0},
};
static const struct field lease_fields[] = {
    FIELD(NUMBER, link_lease, beat_boot_ms),
    FIELD(NUMBER, link_lease, until_boot_ms),
    FIELD(NUMBER, link_lease, next_ms),
    {0},
};
static const struct field assign_fields[] = {
    ATTEMPT(link_assign),
    FIELD(NUMBER, link_assign, latest_start_boot_ms),
    FIELD(NUMBER, link_assign, lease_boot_ms),
    FIELD(BYTES, link_assign, assignment),
    {0},
};
static const struct field cancel_fields[] = {ATTEMPT(link_cancel), FIELD(NUMBER, link_cancel, reason), {0}};
static const struct field ack_fields[] = {FIELD(RAW, link_attempt, run), FIELD(NUMBER, link_attempt, number), {0}};

struct form {
    const struct field *fields; /* NULL: an unknown type */
    size_t size;
};
#define FORM(name) ((struct form){name##_fields, sizeof((struct link_message *)0)->name})

static struct form form_of(unsigned type)
{
    switch (type) {
    case LINK_JOIN:
    case LINK_HELLO:
        return FORM(hello);
    case LINK_BEAT:
        return FORM(beat);
    case LINK_FACTS:
        return FORM(facts);
    case LINK_OUTPUT:
    case LINK_RESEND:
        return FORM(output);
    case LINK_REPORT:
        return FORM(report);
    case LINK_JOINED:
    case LINK_WELCOME:
    case LINK_UPDATE:
        return FORM(welcome);
    case LINK_REFUSAL:
        return FORM(refusal);
    case LINK_LEASE:
        return FORM(lease);
    case LINK_ASSIGN:
        return FORM(assign);
    case LINK_CANCEL:
        return FORM(cancel);
    case LINK_ACK:
    case LINK_PROBE:
        return FORM(ack);
    case LINK_COPY:
        return FORM(copy);
    case LINK_LISTED:
    case LINK_COMPARED:
        return (struct form){no_fields, 0};
    case LINK_RANGE:
        return FORM(range);
    case LINK_JOB:
    case LINK_DROP:
    case LINK_FORGET:
    case LINK_KEEP:
        return FORM(order);
    case LINK_INVENTORY:
    case LINK_PIECE:
    case LINK_ASK:
        return FORM(piece);
    default:
        return (struct form){0};
    }
}

/* --- encoding --- */

static bool is_zero(const uint8_t *data, size_t size)
{
    return data[0] == 0 && memcmp(data, data + 1, size - 1) == 0;
}

/* A number has the width of its member, little-endian. */
static struct bytes value_of(const struct field *field, const uint8_t *member, uint8_t number[8])
{
    uint64_t wide;
    uint32_t narrow;
    struct bytes bytes;
    if (field->kind == FIELD_TEXT)
        return (struct bytes){member, strnlen((const char *)member, field->size - 1u)};
    if (field->kind == FIELD_BYTES) {
        memcpy(&bytes, member, sizeof bytes);
        return bytes;
    }
    if (is_zero(member, field->size))
        return (struct bytes){0};
    if (field->kind != FIELD_NUMBER || field->size == 1)
        return (struct bytes){member, field->size};
    if (field->size == sizeof narrow) {
        memcpy(&narrow, member, sizeof narrow);
        wide = narrow;
    } else {
        memcpy(&wide, member, sizeof wide);
    }
    store_le64(number, wide);
    return (struct bytes){number, field->size};
}

void link_encode(enum link_type type, const void *body, struct buffer *out)
{
    const struct field *fields = form_of(type).fields;
    assert(fields != NULL);
    size_t begun = frame_begin(out, (uint8_t)type, 0);
    for (uint8_t i = 0; fields[i].kind != FIELD_END; i++) {
        uint8_t number[8];
        struct bytes value = value_of(&fields[i], (const uint8_t *)body + fields[i].offset, number);
        if (value.size == 0)
            continue;
        put_u8(out, i + 1);
        put_blob(out, value.data, value.size);
    }
    frame_end(out, begun);
}

/* --- decoding --- */

/* Texts reach terminals and logs. 0xc2 0x80 to 0xc2 0x9f are the C1 controls. */
static bool is_plain_text(struct bytes value)
{
    const uint8_t *at = value.data;
    if (!utf8_valid(at, value.size, NULL))
        return false;
    for (size_t i = 0; i < value.size; i++)
        if (at[i] < ' ' || at[i] == 0x7f || (at[i] == 0xc2 && at[i + 1] < 0xa0))
            return false;
    return true;
}

static bool set_field(const struct field *field, uint8_t *member, struct bytes value)
{
    if (field->kind == FIELD_BYTES) {
        memcpy(member, &value, sizeof value);
        return true;
    }
    if (field->kind == FIELD_TEXT ? value.size >= field->size || !is_plain_text(value) : value.size != field->size)
        return false;
    if (field->kind == FIELD_BOOL && *(const uint8_t *)value.data > 1)
        return false;
    if (field->kind == FIELD_NUMBER && field->size == sizeof(uint32_t))
        memcpy(member, &(uint32_t){load_le32(value.data)}, field->size);
    else if (field->kind == FIELD_NUMBER && field->size == sizeof(uint64_t))
        memcpy(member, &(uint64_t){load_le64(value.data)}, field->size);
    else if (value.size > 0)
        memcpy(member, value.data, value.size);
    return true;
}

/* Tags ascend, so no field comes twice. */
static bool decode_fields(const struct field *fields, struct bytes payload, uint8_t *body)
{
    struct reader reader = reader_of(payload.data, payload.size);
    unsigned count = 0, last = 0;
    while (fields[count].kind != FIELD_END)
        count++;
    while (!reader_done(&reader)) {
        unsigned tag = take_u8(&reader);
        struct bytes value = take_blob(&reader);
        if (reader.failed || tag <= last)
            return false;
        if (tag <= count && !set_field(&fields[tag - 1], body + fields[tag - 1].offset, value))
            return false;
        last = tag;
    }
    return true;
}

/* So that sums and differences of times cannot overflow. */
static bool is_time(int64_t ms)
{
    return ms >= 0 && ms < INT64_C(1) << 52;
}

static bool is_report(const struct run_report *report)
{
    return (report->kind == REPORT_STARTED || report->kind == REPORT_FINISHED || report->kind == REPORT_RELEASED) &&
           is_time(report->started_ms) && is_time(report->duration_ms) && is_time(report->retry_after_ms) &&
           report->error.size <= RUN_ERROR_MAX && report->cause.size <= RUN_CAUSE_MAX &&
           report->output_head.size + report->output_tail.size <= REPLICATED_OUTPUT_MAX &&
           report->outputs.size <= RUN_OUTPUTS_BYTES_MAX && values_are_valid(report->outputs);
}

static bool is_range(const struct link_range *range)
{
    return is_time(range->after_ms) && is_time(range->first_ms) && is_time(range->last_ms) &&
           range->first_ms <= range->last_ms && range->failed <= range->count &&
           range->skipped <= range->count - range->failed && range->count >= 1 &&
           range->count <= (uint64_t)(range->last_ms - range->first_ms) + 1;
}

static bool is_in_range(const struct link_message *m)
{
    switch (m->type) {
    case LINK_JOIN:
    case LINK_HELLO:
        return is_time(m->hello.now_boot_ms) && m->hello.open.size % LINK_OPEN_SIZE == 0 &&
               m->hello.open.size / LINK_OPEN_SIZE <= LINK_OPEN_MAX;
    case LINK_BEAT:
        return is_time(m->beat.now_boot_ms);
    case LINK_OUTPUT:
    case LINK_RESEND:
        return m->output.data.size <= LINK_OUTPUT_PIECE_MAX && m->output.offset <= INT32_MAX;
    case LINK_REPORT:
        return is_report(&m->report.report) && is_time(m->report.due_ms) && is_time(m->report.after_ms) &&
               is_time(m->report.retry_at_ms) && (m->report.due_ms == 0 || m->report.report.outputs.size == 0);
    case LINK_RANGE:
        return is_range(&m->range);
    case LINK_COPY:
        return m->copy.stage >= LINK_COPY_ACTIVE && m->copy.stage <= LINK_COPY_DROPPED && is_time(m->copy.changed_ms) &&
               is_time(m->copy.start_after_ms) && is_time(m->copy.last_due_ms);
    case LINK_INVENTORY:
    case LINK_PIECE:
        return m->piece.size <= LINK_INVENTORY_MAX && m->piece.data.size <= LINK_PIECE_MAX;
    case LINK_JOINED:
    case LINK_WELCOME:
    case LINK_UPDATE:
        return link_addresses_valid(m->welcome.addresses) && is_time(m->welcome.wall_ms);
    case LINK_LEASE:
        return is_time(m->lease.beat_boot_ms) && is_time(m->lease.until_boot_ms);
    case LINK_ASSIGN:
        return is_time(m->assign.latest_start_boot_ms) && is_time(m->assign.lease_boot_ms);
    default:
        return true;
    }
}

enum status link_decode(struct bytes input, size_t payload_max, struct link_message *ret, size_t *ret_size,
                        struct error *err)
{
    struct frame frame;
    *ret_size = 0;
    enum frame_found found = frame_scan(input, payload_max, &frame, ret_size, err);
    if (found != FRAME_COMPLETE)
        return found == FRAME_PARTIAL ? STATUS_OK : err->code;
    struct form form = form_of(frame.type);
    uint8_t *body = (uint8_t *)ret + offsetof(struct link_message, hello);
    ret->type = form.fields != NULL ? (enum link_type)frame.type : LINK_UNKNOWN;
    memset(body, 0, form.size);
    if (form.fields == NULL || (decode_fields(form.fields, frame.payload, body) && is_in_range(ret)))
        return STATUS_OK;
    return error_set(err, STATUS_MALFORMED, "a message of type %u is not valid", frame.type);
}

/* --- parts of messages --- */

void link_open_add(struct buffer *open, const struct link_attempt *attempt)
{
    buffer_append(open, &attempt->run, sizeof attempt->run);
    put_u32(open, attempt->number);
}

struct link_attempt link_open_at(struct bytes open, uint32_t index)
{
    struct link_attempt attempt;
    assert(index < open.size / LINK_OPEN_SIZE);
    const uint8_t *at = (const uint8_t *)open.data + (size_t)index * LINK_OPEN_SIZE;
    memcpy(&attempt.run, at, sizeof attempt.run);
    attempt.number = load_le32(at + sizeof attempt.run);
    return attempt;
}

static const struct {
    char name[12];
    bool is_final;
} refusals[LINK_REFUSED_COUNT] = {{"other", false},
#define X(symbol, code, name, is_final) [code] = {name, is_final},
                                  LINK_REFUSAL_TABLE(X)
#undef X
};

const char *link_refusal_name(uint32_t code)
{
    return refusals[code < LINK_REFUSED_COUNT ? code : 0].name;
}

bool link_refusal_is_final(uint32_t code)
{
    return code < LINK_REFUSED_COUNT && refusals[code].is_final;
}
