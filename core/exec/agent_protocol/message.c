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
    FIELD(NUMBER, protocol_hello, level),
    FIELD(TEXT, protocol_hello, name),
    FIELD(RAW, protocol_hello, secret),
    FIELD(RAW, protocol_hello, machine),
    FIELD(RAW, protocol_hello, boot_id),
    FIELD(RAW, protocol_hello, journal_id),
    FIELD(NUMBER, protocol_hello, now_boot_ms),
    FIELD(BYTES, protocol_hello, open),
    FIELD(TEXT, protocol_hello, facts.system),
    FIELD(TEXT, protocol_hello, facts.architecture),
    FIELD(TEXT, protocol_hello, facts.version),
    FIELD(TEXT, protocol_hello, facts.executors),
    FIELD(TEXT, protocol_hello, facts.users),
    FIELD(BOOL, protocol_hello, facts.is_paused),
    FIELD(TEXT, protocol_hello, facts.units),
    FIELD(BOOL, protocol_hello, facts.is_booting),
    FIELD(BOOL, protocol_hello, facts.syncs_journal),
    FIELD(RAW, protocol_hello, whole_journal_id),
    FIELD(BOOL, protocol_hello, facts.exposes_data),
    {0},
};
static const struct field facts_fields[] = {
    FIELD(TEXT, protocol_facts, system),
    FIELD(TEXT, protocol_facts, architecture),
    FIELD(TEXT, protocol_facts, version),
    FIELD(TEXT, protocol_facts, executors),
    FIELD(TEXT, protocol_facts, users),
    FIELD(BOOL, protocol_facts, is_paused),
    FIELD(TEXT, protocol_facts, units),
    FIELD(BOOL, protocol_facts, is_booting),
    FIELD(BOOL, protocol_facts, syncs_journal),
    FIELD(BOOL, protocol_facts, exposes_data),
    {0},
};
static const struct field beat_fields[] = {
    FIELD(NUMBER, protocol_beat, now_boot_ms),
    FIELD(NUMBER, protocol_beat, load_thousandths),
    FIELD(NUMBER, protocol_beat, running),
    FIELD(NUMBER, protocol_beat, wall_ms),
    {0},
};
static const struct field output_fields[] = {
    ATTEMPT(protocol_output),
    FIELD(NUMBER, protocol_output, offset),
    FIELD(BYTES, protocol_output, data),
    {0},
};
static const struct field report_fields[] = {
    FIELD(RAW, protocol_report, report.execution),
    FIELD(NUMBER, protocol_report, report.attempt),
    FIELD(NUMBER, protocol_report, report.kind),
    FIELD(NUMBER, protocol_report, report.started_ms),
    FIELD(NUMBER, protocol_report, report.duration_ms),
    FIELD(NUMBER, protocol_report, report.outcome),
    FIELD(NUMBER, protocol_report, report.reason),
    FIELD(NUMBER, protocol_report, report.retry),
    FIELD(NUMBER, protocol_report, report.retry_after_ms),
    FIELD(NUMBER, protocol_report, report.exit_code),
    FIELD(NUMBER, protocol_report, report.term_signal),
    FIELD(NUMBER, protocol_report, report.status_code),
    FIELD(BYTES, protocol_report, report.error),
    FIELD(BYTES, protocol_report, report.output_head),
    FIELD(BYTES, protocol_report, report.output_tail),
    FIELD(NUMBER, protocol_report, report.output_bytes),
    FIELD(BOOL, protocol_report, report.output_truncated),
    FIELD(RAW, protocol_report, report.output_digest),
    FIELD(NUMBER, protocol_report, stream_bytes),
    FIELD(NUMBER, protocol_report, waited_ms),
    FIELD(RAW, protocol_report, job),
    FIELD(NUMBER, protocol_report, due_ms),
    FIELD(NUMBER, protocol_report, job_version),
    FIELD(NUMBER, protocol_report, retry_at_ms),
    FIELD(BOOL, protocol_report, is_catchup),
    FIELD(BOOL, protocol_report, is_backlog),
    FIELD(BOOL, protocol_report, has_more),
    FIELD(NUMBER, protocol_report, after_ms),
    FIELD(BYTES, protocol_report, report.outputs),
    FIELD(BYTES, protocol_report, report.cause),
    FIELD(BOOL, protocol_report, report.is_output_lost),
    FIELD(NUMBER, protocol_report, report.usage.cpu_ms),
    FIELD(NUMBER, protocol_report, report.usage.peak_memory_bytes),
    FIELD(TEXT, protocol_report, job_name),
    FIELD(NUMBER, protocol_report, work),
    FIELD(NUMBER, protocol_report, assigned_due_ms),
    FIELD(BOOL, protocol_report, is_recalled),
    FIELD(BOOL, protocol_report, keeps_output),
    FIELD(NUMBER, protocol_report, report.warning.kind),
    FIELD(NUMBER, protocol_report, report.warning.lines_hash),
    FIELD(NUMBER, protocol_report, report.warning.output_hash),
    FIELD(BOOL, protocol_report, report.warning.is_filtered),
    FIELD(NUMBER, protocol_report, report.warning.error_lines.beyond_kind),
    FIELD(NUMBER, protocol_report, report.warning.error_lines.beyond_id),
    FIELD(NUMBER, protocol_report, report.warning.declined_probe),
    FIELD(BYTES, protocol_report, report.long_values),
    {0},
};
static const struct field range_fields[] = {
    FIELD(RAW, protocol_range, job),
    FIELD(NUMBER, protocol_range, number),
    FIELD(NUMBER, protocol_range, first_ms),
    FIELD(NUMBER, protocol_range, last_ms),
    FIELD(NUMBER, protocol_range, count),
    FIELD(NUMBER, protocol_range, outcome),
    FIELD(NUMBER, protocol_range, reason),
    FIELD(BOOL, protocol_range, has_more),
    FIELD(NUMBER, protocol_range, after_ms),
    FIELD(NUMBER, protocol_range, job_version),
    FIELD(NUMBER, protocol_range, failed),
    FIELD(NUMBER, protocol_range, skipped),
    {0},
};
static const struct field copy_fields[] = {
    FIELD(RAW, protocol_copy, job),
    FIELD(NUMBER, protocol_copy, stamp),
    FIELD(NUMBER, protocol_copy, version),
    FIELD(NUMBER, protocol_copy, changed_ms),
    FIELD(NUMBER, protocol_copy, stage),
    FIELD(NUMBER, protocol_copy, last_due_ms),
    FIELD(BOOL, protocol_copy, has_results),
    FIELD(TEXT, protocol_copy, name),
    FIELD(TEXT, protocol_copy, text),
    FIELD(BOOL, protocol_copy, is_adopted),
    FIELD(NUMBER, protocol_copy, start_after_ms),
    FIELD(BOOL, protocol_copy, has_left),
    FIELD(TEXT, protocol_copy, zone),
    FIELD(BOOL, protocol_copy, runs_once),
    FIELD(BYTES, protocol_copy, entry),
    FIELD(RAW, protocol_copy, former),
    FIELD(BOOL, protocol_copy, is_from_takeover),
    {0},
};
static const struct field order_fields[] = {
    FIELD(RAW, protocol_order, job),
    FIELD(NUMBER, protocol_order, stamp),
    FIELD(BYTES, protocol_order, copy),
    FIELD(BOOL, protocol_order, keeps_line),
    {0},
};
static const struct field piece_fields[] = {
    FIELD(RAW, protocol_piece, job),       FIELD(RAW, protocol_piece, digest), FIELD(NUMBER, protocol_piece, size),
    FIELD(NUMBER, protocol_piece, offset), FIELD(BYTES, protocol_piece, data), {0},
};
static const struct field differences_fields[] = {
    FIELD(NUMBER, protocol_differences, kind), FIELD(BYTES, protocol_differences, list), {0}};
static const struct field check_fields[] = {FIELD(RAW, protocol_check, id),
                                            FIELD(NUMBER, protocol_check, flags),
                                            FIELD(RAW, protocol_check, line),
                                            FIELD(BYTES, protocol_check, assignment),
                                            {0}};
static const struct field checked_fields[] = {FIELD(RAW, protocol_checked, id),
                                              FIELD(NUMBER, protocol_checked, verdict),
                                              FIELD(TEXT, protocol_checked, text),
                                              FIELD(RAW, protocol_checked, line),
                                              {0}};
static const struct field no_fields[] = {{0}};
static const struct field welcome_fields[] = {
    FIELD(NUMBER, protocol_welcome, level),
    FIELD(TEXT, protocol_welcome, node),
    FIELD(TEXT, protocol_welcome, host),
    FIELD(RAW, protocol_welcome, pin),
    FIELD(TEXT, protocol_welcome, addresses),
    FIELD(TEXT, protocol_welcome, removed),
    FIELD(NUMBER, protocol_welcome, wall_ms),
    FIELD(NUMBER, protocol_welcome, recall_acked_after_ms),
    FIELD(NUMBER, protocol_welcome, recall_runs_until_ms),
    FIELD(BOOL, protocol_welcome, watches_cron),
    {0},
};
static const struct field recalled_fields[] = {FIELD(BYTES, protocol_recalled, open), {0}};
static const struct field refusal_fields[] = {
    FIELD(NUMBER, protocol_refusal, code),
    FIELD(TEXT, protocol_refusal, text),
    FIELD(NUMBER, protocol_refusal, retry_after_ms),
    FIELD(BOOL, protocol_refusal, may_return),
    {0},
};
static const struct field lease_fields[] = {
    FIELD(NUMBER, protocol_lease, beat_boot_ms),
    FIELD(NUMBER, protocol_lease, until_boot_ms),
    FIELD(NUMBER, protocol_lease, next_ms),
    {0},
};
static const struct field assign_fields[] = {
    ATTEMPT(protocol_assign),
    FIELD(NUMBER, protocol_assign, latest_start_boot_ms),
    FIELD(NUMBER, protocol_assign, lease_boot_ms),
    FIELD(BYTES, protocol_assign, assignment),
    {0},
};
static const struct field cancel_fields[] = {ATTEMPT(protocol_cancel), FIELD(NUMBER, protocol_cancel, reason), {0}};
static const struct field ack_fields[] = {
    FIELD(RAW, protocol_attempt, run), FIELD(NUMBER, protocol_attempt, number), {0}};

struct form {
    const struct field *fields; /* NULL: an unknown type */
    size_t size;
};
#define FORM(name) ((struct form){name##_fields, sizeof((struct protocol_message *)0)->name})

static struct form form_of(unsigned type)
{
    switch (type) {
    case PROTOCOL_JOIN:
    case PROTOCOL_HELLO:
        return FORM(hello);
    case PROTOCOL_BEAT:
        return FORM(beat);
    case PROTOCOL_FACTS:
        return FORM(facts);
    case PROTOCOL_OUTPUT:
    case PROTOCOL_RECENT:
    case PROTOCOL_RESEND:
        return FORM(output);
    case PROTOCOL_REPORT:
        return FORM(report);
    case PROTOCOL_JOINED:
    case PROTOCOL_WELCOME:
    case PROTOCOL_UPDATE:
        return FORM(welcome);
    case PROTOCOL_REFUSAL:
        return FORM(refusal);
    case PROTOCOL_LEASE:
        return FORM(lease);
    case PROTOCOL_ASSIGN:
        return FORM(assign);
    case PROTOCOL_CANCEL:
        return FORM(cancel);
    case PROTOCOL_ACK:
    case PROTOCOL_PROBE:
        return FORM(ack);
    case PROTOCOL_COPY:
        return FORM(copy);
    case PROTOCOL_LISTED:
    case PROTOCOL_COMPARED:
        return (struct form){no_fields, 0};
    case PROTOCOL_RANGE:
        return FORM(range);
    case PROTOCOL_JOB:
    case PROTOCOL_DROP:
    case PROTOCOL_FORGET:
    case PROTOCOL_KEEP:
    case PROTOCOL_EXEMPT:
        return FORM(order);
    case PROTOCOL_INVENTORY:
    case PROTOCOL_PIECE:
    case PROTOCOL_ASK:
        return FORM(piece);
    case PROTOCOL_DIFFERENCES:
        return FORM(differences);
    case PROTOCOL_RECALLED:
        return FORM(recalled);
    case PROTOCOL_CHECK:
        return FORM(check);
    case PROTOCOL_CHECKED:
        return FORM(checked);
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

void protocol_encode(enum protocol_type type, const void *body, struct buffer *out)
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
           report->outputs.size <= RUN_OUTPUTS_BYTES_MAX && values_are_valid(report->outputs) &&
           values_are_valid(report->long_values);
}

static bool is_range(const struct protocol_range *range)
{
    return is_time(range->after_ms) && is_time(range->first_ms) && is_time(range->last_ms) &&
           range->first_ms <= range->last_ms && range->failed <= range->count &&
           range->skipped <= range->count - range->failed && range->count >= 1 &&
           range->count <= (uint64_t)(range->last_ms - range->first_ms) + 1;
}

static bool is_open_list(struct bytes open)
{
    return open.size % PROTOCOL_OPEN_SIZE == 0 && open.size / PROTOCOL_OPEN_SIZE <= PROTOCOL_OPEN_MAX;
}

static bool is_in_range(const struct protocol_message *m)
{
    switch (m->type) {
    case PROTOCOL_JOIN:
    case PROTOCOL_HELLO:
        return is_time(m->hello.now_boot_ms) && is_open_list(m->hello.open);
    case PROTOCOL_RECALLED:
        return is_open_list(m->recalled.open);
    case PROTOCOL_BEAT:
        return is_time(m->beat.now_boot_ms) && is_time(m->beat.wall_ms);
    case PROTOCOL_OUTPUT:
    case PROTOCOL_RESEND:
        return m->output.data.size <= PROTOCOL_OUTPUT_PIECE_MAX && m->output.offset <= INT32_MAX;
    case PROTOCOL_RECENT:
        return m->output.data.size <= PROTOCOL_OUTPUT_PIECE_MAX && m->output.offset <= INT64_MAX;
    case PROTOCOL_REPORT:
        return is_report(&m->report.report) && is_time(m->report.due_ms) && is_time(m->report.after_ms) &&
               is_time(m->report.retry_at_ms) &&
               (m->report.due_ms == 0 || m->report.report.outputs.size + m->report.report.long_values.size == 0);
    case PROTOCOL_RANGE:
        return is_range(&m->range);
    case PROTOCOL_COPY:
        return m->copy.stage >= PROTOCOL_COPY_ACTIVE && m->copy.stage <= PROTOCOL_COPY_DROPPED &&
               is_time(m->copy.changed_ms) && is_time(m->copy.start_after_ms) && is_time(m->copy.last_due_ms);
    case PROTOCOL_INVENTORY:
    case PROTOCOL_PIECE:
        return m->piece.size <= PROTOCOL_INVENTORY_MAX && m->piece.data.size <= PROTOCOL_PIECE_MAX;
    case PROTOCOL_JOINED:
    case PROTOCOL_WELCOME:
    case PROTOCOL_UPDATE:
        return protocol_addresses_valid(m->welcome.addresses) && is_time(m->welcome.wall_ms);
    case PROTOCOL_LEASE:
        return is_time(m->lease.beat_boot_ms) && is_time(m->lease.until_boot_ms);
    case PROTOCOL_ASSIGN:
        return is_time(m->assign.latest_start_boot_ms) && is_time(m->assign.lease_boot_ms);
    default:
        return true;
    }
}

enum status protocol_decode(struct bytes input, size_t payload_max, struct protocol_message *ret, size_t *ret_size,
                            struct error *err)
{
    struct frame frame;
    *ret_size = 0;
    enum frame_found found = frame_scan(input, payload_max, &frame, ret_size, err);
    if (found != FRAME_COMPLETE)
        return found == FRAME_PARTIAL ? STATUS_OK : err->code;
    struct form form = form_of(frame.type);
    uint8_t *body = (uint8_t *)ret + offsetof(struct protocol_message, hello);
    ret->type = form.fields != NULL ? (enum protocol_type)frame.type : PROTOCOL_UNKNOWN;
    memset(body, 0, form.size);
    if (form.fields == NULL || (decode_fields(form.fields, frame.payload, body) && is_in_range(ret)))
        return STATUS_OK;
    return error_set(err, STATUS_MALFORMED, "a message of type %u is not valid", frame.type);
}

/* --- parts of messages --- */

void protocol_open_add(struct buffer *open, const struct protocol_attempt *attempt)
{
    buffer_append(open, &attempt->run, sizeof attempt->run);
    put_u32(open, attempt->number);
}

struct protocol_attempt protocol_open_at(struct bytes open, uint32_t index)
{
    struct protocol_attempt attempt;
    assert(index < open.size / PROTOCOL_OPEN_SIZE);
    const uint8_t *at = (const uint8_t *)open.data + (size_t)index * PROTOCOL_OPEN_SIZE;
    memcpy(&attempt.run, at, sizeof attempt.run);
    attempt.number = load_le32(at + sizeof attempt.run);
    return attempt;
}

static const struct {
    char name[12];
    bool is_final;
} refusals[PROTOCOL_REFUSED_COUNT] = {{"other", false},
#define X(symbol, code, name, is_final) [code] = {name, is_final},
                                      PROTOCOL_REFUSAL_TABLE(X)
#undef X
};

const char *protocol_refusal_name(uint32_t code)
{
    return refusals[code < PROTOCOL_REFUSED_COUNT ? code : 0].name;
}

bool protocol_refusal_is_final(uint32_t code)
{
    return code < PROTOCOL_REFUSED_COUNT && refusals[code].is_final;
}
