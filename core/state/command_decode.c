#include "state/command_decode.h"

#include <string.h>

#include "state/audit/grant.h"
#include "state/rows/fields.h"
#include "state/rows/record_internal.h"
#include "state/rounds/values.h"
#include "state/tables.h"

/* Encoded sizes of the elements that put_due_time and put_range write (command.c). */
enum { DUE_TIME_SIZE = ID_SIZE + 8 + 4, RANGE_SIZE = 8 + 8 + 8 + 2, BACKFILL_DUE_TIME_SIZE = ID_SIZE + 8 + 1 };

struct reader command_body(struct bytes command)
{
    struct reader r = reader_of(command.data, command.size);
    uint8_t header[COMMAND_TAGGED_HEADER_SIZE];
    bool is_tagged = command_format_of(command) == COMMAND_FORMAT_TAGGED;
    take_raw(&r, header, is_tagged ? COMMAND_TAGGED_HEADER_SIZE : COMMAND_HEADER_SIZE);
    return r;
}

bool take_text_value(struct bytes value, char *out, size_t out_size)
{
    if (value.size == 0 || value.size >= out_size || memchr(value.data, '\0', value.size) != NULL)
        return false;
    memcpy(out, value.data, value.size);
    out[value.size] = '\0';
    return true;
}

static void take_text_field(struct reader *fields, struct bytes value, char *out, size_t out_size)
{
    fields->failed |= !take_text_value(value, out, out_size);
}

#define X(name, number, function, level, fields, ...)                                                                  \
    static_assert(fields <= COMMAND_OWN_MAX, "struct command_own holds the fields of " #name);
COMMAND_TYPES(X)
#undef X

/* The member that a field of struct audit_entry belongs to; NULL: it is another field. */
static struct bytes *audit_value(struct audit_entry *audit, uint16_t tag)
{
    struct bytes *const values[] = {&audit->action, &audit->target, &audit->before, &audit->after, &audit->node};
    return tag >= COMMAND_FIELD_ACTION && tag <= COMMAND_FIELD_TAKEN_BY ? values[tag - COMMAND_FIELD_ACTION] : NULL;
}

static void take_credential(struct reader *fields, struct bytes value, struct command_credential *ret)
{
    if (value.size == sizeof *ret)
        memcpy(ret, value.data, sizeof *ret);
    fields->failed |= ret->kind != CREDENTIAL_TOKEN && ret->kind != CREDENTIAL_SESSION;
}

bool take_command_fields(struct reader *body, enum command_type type, struct command_origin *ret,
                         struct command_own *ret_own)
{
    struct reader fields = take_fields(body);
    struct bytes value;
    bool known = true;
    *ret = (struct command_origin){.principal = ""};
    if (ret_own != NULL)
        *ret_own = (struct command_own){.values = {{NULL, 0}}};
    for (uint16_t tag = 0; known && next_field(&fields, &tag, &value);) {
        if (tag == COMMAND_FIELD_PRINCIPAL)
            take_text_field(&fields, value, ret->principal, sizeof ret->principal);
        else if (tag == COMMAND_FIELD_ADDRESS)
            take_text_field(&fields, value, ret->address, sizeof ret->address);
        else if (tag == COMMAND_FIELD_REQUEST)
            take_text_field(&fields, value, ret->request, sizeof ret->request);
        else if (tag == COMMAND_FIELD_CREDENTIAL)
            take_credential(&fields, value, &ret->credential);
        else if (tag == COMMAND_FIELD_DEPLOYMENT)
            ret->deployment = value;
        else if (tag == COMMAND_FIELD_GRANT)
            continue; /* audit_grant_of reads it */
        else if (audit_value(&ret->audit, tag) != NULL)
            *audit_value(&ret->audit, tag) = value;
        else if (ret_own != NULL && tag >= COMMAND_FIELD_OWN &&
                 tag < COMMAND_FIELD_OWN + command_traits_of(type).own_fields)
            ret_own->values[tag - COMMAND_FIELD_OWN] = value;
        else
            known = false;
    }
    body->failed |= fields.failed;
    return known;
}

void take_idempotency(struct reader *r, struct idempotency *ret)
{
    *ret = (struct idempotency){.http_status = 0};
    take_string(r, ret->principal, sizeof ret->principal);
    take_raw(r, ret->key, sizeof ret->key);
    take_raw(r, ret->request, sizeof ret->request);
    ret->http_status = take_u16(r);
}

/* Returns a reader for the next `count` elements of `size` bytes. */
static struct reader take_span(struct reader *r, uint32_t count, size_t size)
{
    uint64_t total = (uint64_t)count * size;
    if (r->failed || total > (uint64_t)(r->end - r->at)) {
        r->failed = true;
        return (struct reader){.at = r->at, .end = r->at, .failed = true};
    }
    struct reader span = {.at = r->at, .end = r->at + total};
    r->at += total;
    return span;
}

static struct id take_known_id(struct reader *r)
{
    struct id id = take_id(r);
    if (id_is_zero(&id))
        r->failed = true; /* zero means "none" in all rows */
    return id;
}

void take_decision(struct reader *r, struct decision_reader *ret)
{
    ret->decision = (struct decision){.serial = take_u64(r)};
    ret->decision.job_version = take_u32(r);
    ret->decision.from_mark_ms = take_i64(r);
    ret->decision.to_mark_ms = take_i64(r);
    const uint8_t flags = take_enum(r, DECISION_FLAGS_END);
    ret->decision.disable_after = (flags & DECISION_DISABLES) != 0;
    ret->decision.has_moves = (flags & DECISION_HAS_MOVES) != 0;
    ret->decision.due_time_count = take_u32(r);
    ret->decision.range_count = take_u32(r);
    ret->due_times = take_span(r, ret->decision.due_time_count, DUE_TIME_SIZE);
    ret->ranges = take_span(r, ret->decision.range_count, RANGE_SIZE);
    if (!ret->decision.has_moves)
        return;

    ret->decision.moves.at_ms = ret->decision.to_mark_ms;
    for (uint32_t i = 0; i < MOVE_BOUNDS_MAX; i++)
        ret->decision.moves.bounds_ms[i] = take_i64(r);
    ret->moved_from = take_span(r, ret->decision.due_time_count, sizeof(int64_t));
    ret->decision.merged_count = (flags & DECISION_HAS_MERGED) != 0 ? take_u32(r) : 0;
    ret->merged = take_span(r, ret->decision.merged_count, sizeof(int64_t));
}

struct decided_due_time take_due_time(struct reader *due_times, uint32_t node_count)
{
    struct decided_due_time due_time = {.execution = take_known_id(due_times)};
    due_time.scheduled_ms = take_i64(due_times);
    due_time.trigger = (enum run_trigger)take_enum(due_times, RUN_TRIGGER_COUNT);
    due_time.node = take_u8(due_times);
    due_time.reason = (enum reason)take_enum(due_times, REASON_COUNT);
    due_time.home = take_u8(due_times);
    if ((due_time.node != NODE_NONE && due_time.node >= node_count) || due_time.home > node_count)
        due_times->failed = true;
    return due_time;
}

struct decided_range take_range(struct reader *ranges)
{
    struct decided_range range = {.first_ms = take_i64(ranges)};
    range.last_ms = take_i64(ranges);
    range.count = take_u64(ranges);
    const uint8_t flags = take_enum(ranges, RANGE_FLAGS_END);
    range.at_least = (flags & RANGE_AT_LEAST) != 0;
    range.is_owed = (flags & RANGE_IS_OWED) != 0;
    range.reason = (enum reason)take_enum(ranges, REASON_COUNT);
    if (range.first_ms < 0 || range.last_ms < range.first_ms)
        ranges->failed = true; /* keys of `ranges` sort by time only from 1970 on */
    return range;
}

uint32_t take_nodes(struct reader *r, struct placement_node nodes[COMMAND_NODES_MAX])
{
    uint32_t count = take_enum(r, COMMAND_NODES_MAX + 1);
    for (uint32_t i = 0; i < count; i++) {
        take_string(r, nodes[i].name, sizeof nodes[i].name);
        nodes[i].session = take_u64(r);
    }
    return r->failed ? 0 : count;
}

static const struct decision *take_due(struct reader *r, struct decision_reader *due)
{
    if (!take_bool(r))
        return NULL;
    due->node_count = take_nodes(r, due->nodes);
    take_decision(r, due);
    return &due->decision;
}

void take_job_put(struct reader *r, struct job_put *ret, struct decision_reader *due)
{
    struct error ignored; /* `failed` of the reader is enough */
    *ret = (struct job_put){.id = take_known_id(r)};
    ret->expected_version = take_u32(r);
    ret->resets_mark = take_bool(r);
    ret->mark_ms = take_i64(r);
    ret->due = take_due(r, due);
    ret->document = take_blob(r);
    if (r->failed)
        return;
    if (job_spec_decode(0, (struct bytes){r->at, (size_t)(r->end - r->at)}, &ret->spec, &ignored))
        r->failed = true;
    r->at = r->end;
}

void take_job_delete(struct reader *r, struct job_delete *ret, struct decision_reader *due)
{
    *ret = (struct job_delete){.id = take_known_id(r)};
    ret->expected_version = take_u32(r);
    ret->cancel_running = take_bool(r);
    ret->due = take_due(r, due);
}

void take_job_enable(struct reader *r, struct job_enable *ret, struct decision_reader *due)
{
    *ret = (struct job_enable){.id = take_known_id(r)};
    ret->expected_version = take_u32(r);
    ret->enabled = take_bool(r);
    ret->mark_ms = take_i64(r);
    ret->due = take_due(r, due);
}

void take_trigger_run(struct reader *r, struct trigger_run *ret)
{
    *ret = (struct trigger_run){.job = take_known_id(r)};
    ret->expected_version = take_u32(r);
    ret->execution = take_known_id(r);
    const uint8_t flags = take_u8(r);
    ret->force = (flags & TRIGGER_FLAG_FORCE) != 0;
    ret->on_full_disk = (flags & TRIGGER_FLAG_ON_FULL_DISK) != 0;
    r->failed |= flags > (TRIGGER_FLAG_FORCE | TRIGGER_FLAG_ON_FULL_DISK);
    ret->overrides = take_blob(r);
    take_string(r, ret->node.name, sizeof ret->node.name);
    ret->node.session = take_u64(r);
    ret->reason = (enum reason)take_enum(r, REASON_COUNT);
    ret->home_count = take_enum(r, COMMAND_NODES_MAX + 1);
    for (uint32_t i = 0; i < ret->home_count && !r->failed; i++) {
        ret->homes[i].execution = take_known_id(r);
        take_string(r, ret->homes[i].node, sizeof ret->homes[i].node);
    }
    if (ret->home_count > 0 && id_compare(&ret->homes[0].execution, &ret->execution) != 0)
        r->failed = true;
}

struct assignment take_assignment(struct reader *r, uint32_t node_count)
{
    struct assignment item = {.execution = take_known_id(r)};
    item.attempt = take_u32(r);
    item.node = take_enum(r, node_count);
    return item;
}

/* Cuts a text that is too long for a record at the end of a character. */
static struct bytes cut_text(struct bytes text, size_t max)
{
    return (struct bytes){text.data, utf8_cut(text.data, text.size, max)};
}

/* Cuts output that is too long for a row in the middle, and marks the gap. */
static void cut_output(struct run_report *report)
{
    if (report->output_head.size + report->output_tail.size <= REPLICATED_OUTPUT_MAX)
        return;
    size_t half = REPLICATED_OUTPUT_MAX / 2;
    if (report->output_head.size > half)
        report->output_head.size = half;
    if (report->output_tail.size > half) {
        report->output_tail.data = (const char *)report->output_tail.data + report->output_tail.size - half;
        report->output_tail.size = half;
    }
    report->output_truncated = true;
}

static bool cause_is_valid(struct bytes cause)
{
    const char *text = cause.data;
    for (size_t i = 0; i < cause.size; i++)
        if ((text[i] < 'a' || text[i] > 'z') && (text[i] < '0' || text[i] > '9') && text[i] != '_')
            return false;
    return cause.size <= RUN_CAUSE_MAX;
}

static void take_report_more(struct reader *r, struct run_report *ret)
{
    ret->attachment = take_u32(r);
    ret->handle_version = take_u32(r);
    ret->handle = take_blob(r);
    ret->cause = take_blob(r);
    ret->is_output_lost = take_bool(r);
    if (!cause_is_valid(ret->cause))
        ret->cause = (struct bytes){NULL, 0};
}

/* JSON holds larger numbers inexactly, and sums of them could overflow. */
static int64_t take_amount(struct reader *r)
{
    const int64_t amount = take_i64(r);
    return amount > 0 && amount < INT64_C(1) << 53 ? amount : 0;
}

static void take_warning(struct reader *r, struct reported_warning *ret)
{
    ret->kind = take_u32(r);
    ret->lines_hash = take_u32(r);
    ret->output_hash = take_u32(r);

    const uint8_t flags = take_enum(r, REPORTED_FLAGS_END);
    ret->is_filtered = (flags & REPORTED_IS_FILTERED) != 0;
    if ((flags & REPORTED_HAS_ERROR_LINES) == 0)
        return;
    ret->error_lines.beyond_kind = take_u32(r);
    ret->error_lines.beyond_id = take_u32(r);
}

void take_report(struct reader *r, struct run_report *ret)
{
    *ret = (struct run_report){.execution = take_known_id(r)};
    ret->attempt = take_u32(r);
    ret->session = take_u64(r);
    const uint8_t kind = take_u8(r);
    ret->kind =
        (enum report_kind)(kind & ~(REPORT_HAS_OUTPUTS | REPORT_HAS_MORE | REPORT_HAS_USAGE | REPORT_HAS_WARNING));
    ret->started_ms = take_i64(r);
    ret->duration_ms = take_i64(r);
    ret->outcome = (enum run_status)take_enum(r, RUN_STATUS_COUNT);
    ret->reason = (enum reason)take_enum(r, REASON_COUNT);
    ret->retry = take_u8(r);
    ret->retry_after_ms = take_i64(r);
    ret->exit_code = (int32_t)take_u32(r);
    ret->term_signal = (int32_t)take_u32(r);
    ret->status_code = (int32_t)take_u32(r);
    ret->error = cut_text(take_blob(r), RUN_ERROR_MAX);
    ret->output_head = take_blob(r);
    ret->output_tail = take_blob(r);
    ret->output_bytes = take_u64(r);
    ret->output_truncated = take_bool(r);
    take_raw(r, ret->output_digest, sizeof ret->output_digest);
    if ((kind & REPORT_HAS_OUTPUTS) != 0)
        ret->outputs = take_blob(r);
    if ((kind & REPORT_HAS_MORE) != 0)
        take_report_more(r, ret);
    if (kind & REPORT_HAS_USAGE) {
        ret->usage.cpu_ms = take_amount(r);
        ret->usage.peak_memory_bytes = take_amount(r);
    }
    if (kind & REPORT_HAS_WARNING)
        take_warning(r, &ret->warning);
    if (ret->outputs.size > RUN_OUTPUTS_BYTES_MAX || !values_are_valid(ret->outputs))
        ret->outputs = (struct bytes){NULL, 0};
    cut_output(ret);
    bool ended = ret->kind != REPORT_FINISHED || (run_status_terminal(ret->outcome) && ret->outcome != RUN_SKIPPED);
    if (ret->kind < REPORT_STARTED || ret->kind > REPORT_YIELD || !ended)
        r->failed = true;
}

struct cancel_run take_cancel(struct reader *r)
{
    struct cancel_run item = {.execution = take_known_id(r)};
    item.reason = (enum reason)take_enum(r, REASON_COUNT);
    if (item.reason == REASON_NONE)
        r->failed = true;
    return item;
}

struct close_attempt take_close(struct reader *r)
{
    struct close_attempt item = {.execution = take_known_id(r)};
    item.attempt = take_u32(r);
    item.session = take_u64(r);
    item.reason = (enum reason)take_enum(r, REASON_COUNT);
    return item;
}

void take_node(struct reader *r, struct node_row *ret)
{
    struct error ignored; /* `failed` of the reader is enough */
    if (r->failed || node_row_decode((struct bytes){r->at, (size_t)(r->end - r->at)}, ret, &ignored))
        r->failed = true;
    r->at = r->end;
}

struct node_gone take_node_gone(struct reader *r)
{
    struct node_gone gone = {.session = 0};
    take_string(r, gone.name, sizeof gone.name);
    gone.session = take_u64(r);
    return gone;
}

struct drain take_drain(struct reader *r)
{
    struct drain drain = {.node = take_u64(r)};
    drain.is_leaving = take_bool(r);
    return drain;
}

struct rewind take_rewind(struct reader *r)
{
    struct rewind item = {.serial = take_u64(r)};
    item.job_version = take_u32(r);
    item.from_mark_ms = take_i64(r);
    item.to_mark_ms = take_i64(r);
    item.anchor_ms = take_i64(r);
    if (item.to_mark_ms < 0 || item.to_mark_ms >= item.from_mark_ms)
        r->failed = true; /* keys of `ranges` sort by time only from 1970 on */
    return item;
}

struct restore take_restore(struct reader *r)
{
    struct restore restore = {.cluster = take_id(r)};
    take_raw(r, restore.digest, sizeof restore.digest);
    restore.keep_marks = take_bool(r);
    if (r->at < r->end) {
        restore.snapshot_ms = take_i64(r);
        restore.restored_ms = take_i64(r);
        restore.holds_calls = r->at < r->end && take_bool(r);
    }
    return restore;
}

struct sweep take_sweep(struct reader *r)
{
    struct sweep sweep = {.from = take_id(r)};
    sweep.before_ms = take_i64(r);
    sweep.per_job = take_u32(r);
    sweep.max_bytes = take_u64(r);
    return sweep;
}

/* --- feature level 2 --- */

enum { CAUSED_EVENT_SIZE = sizeof(struct event_key) + 1 };

static const struct bytes *own_value(const struct command_own *own, uint16_t tag)
{
    return &own->values[tag - COMMAND_FIELD_OWN];
}

bool take_trigger_cause(const struct command_own *own, struct trigger_cause *ret)
{
    const struct bytes *trigger = own_value(own, COMMAND_FIELD_TRIGGER),
                       *scheduled = own_value(own, COMMAND_FIELD_SCHEDULED),
                       *version = own_value(own, COMMAND_FIELD_VERSION), *events = own_value(own, COMMAND_FIELD_EVENTS);
    *ret = (struct trigger_cause){.trigger = TRIGGER_MANUAL};
    ret->no_dependents = own_value(own, COMMAND_FIELD_NO_DEPENDENTS)->data != NULL;
    ret->link = *own_value(own, COMMAND_FIELD_LINK);
    ret->params = *own_value(own, COMMAND_FIELD_PARAMS);
    ret->defaults = *own_value(own, COMMAND_FIELD_DEFAULTS);
    ret->outputs = *own_value(own, COMMAND_FIELD_OUTPUTS);
    if (ret->params.size > RUN_PARAMS_BYTES_MAX || ret->defaults.size > RUN_PARAMS_BYTES_MAX ||
        ret->outputs.size > RUN_PARAMS_BYTES_MAX)
        return false;
    ret->only_hosts = *own_value(own, COMMAND_FIELD_ONLY_HOSTS);
    if (ret->only_hosts.size > 0 && (ret->only_hosts.size > HOST_PATTERNS_BYTES_MAX ||
                                     ((const char *)ret->only_hosts.data)[ret->only_hosts.size - 1] != '\0'))
        return false;
    ret->event_count = (uint32_t)(events->size / CAUSED_EVENT_SIZE);
    if (trigger->data != NULL && (trigger->size != 1 || *(const uint8_t *)trigger->data >= RUN_TRIGGER_COUNT))
        return false;
    if ((scheduled->data != NULL && scheduled->size != 8) || (version->data != NULL && version->size < 5) ||
        events->size % CAUSED_EVENT_SIZE != 0 || (ret->link.size != 0 && ret->link.size != RUN_LINK_SIZE))
        return false;
    if (own_value(own, COMMAND_FIELD_REPLAYED)->size == ID_SIZE)
        memcpy(ret->replayed.bytes, own_value(own, COMMAND_FIELD_REPLAYED)->data, ID_SIZE);
    if (own_value(own, COMMAND_FIELD_GIVEN_IN)->size == ID_SIZE)
        memcpy(ret->given_in.bytes, own_value(own, COMMAND_FIELD_GIVEN_IN)->data, ID_SIZE);
    if (own_value(own, COMMAND_FIELD_PAUSED)->size == 8)
        ret->paused_ms = (int64_t)load_le64(own_value(own, COMMAND_FIELD_PAUSED)->data);
    const struct bytes *hosts = own_value(own, COMMAND_FIELD_FAILED_HOSTS);
    if (hosts->size == ID_SIZE || hosts->size == ID_SIZE + 1)
        memcpy(ret->failed_hosts_of.bytes, hosts->data, ID_SIZE);
    if (hosts->size == ID_SIZE + 1) {
        const enum repeat repeat = (enum repeat)((const uint8_t *)hosts->data)[ID_SIZE];
        ret->repeat = repeat == REPEAT_MISSING || repeat == REPEAT_UNREPORTED ? repeat : REPEAT_MISSING_AND_LOST;
    }
    if (trigger->data != NULL)
        ret->trigger = (enum run_trigger) * (const uint8_t *)trigger->data;
    if (scheduled->data != NULL)
        ret->scheduled_ms = (int64_t)load_le64(scheduled->data);
    if (version->data == NULL)
        return true;
    ret->job_version = load_le32(version->data);
    return take_text_value((struct bytes){(const char *)version->data + 4, version->size - 4}, ret->executor,
                           sizeof ret->executor);
}

struct caused_event caused_event_at(const struct command_own *own, uint32_t i)
{
    const uint8_t *at = (const uint8_t *)own_value(own, COMMAND_FIELD_EVENTS)->data + (size_t)i * CAUSED_EVENT_SIZE;
    struct caused_event event;
    memcpy(event.key.bytes, at, sizeof event.key.bytes);
    event.is_last = at[sizeof event.key.bytes] != 0;
    return event;
}

void take_resource_put(struct reader *r, struct resource_put *ret)
{
    *ret = (struct resource_put){.kind = (enum resource_kind)take_enum(r, RESOURCE_KIND_COUNT)};
    take_string(r, ret->name, sizeof ret->name);
    ret->expected_version = take_i64(r);
    ret->document = take_blob(r);
    r->failed |= ret->name[0] == '\0';
}

struct event_key take_event_key(struct reader *r)
{
    struct event_key key;
    take_raw(r, key.bytes, sizeof key.bytes);
    return key;
}

struct note take_note(struct reader *r)
{
    struct note note = {.kind = (enum job_event)take_enum(r, EVENT_COUNT)};
    note.serial = take_u64(r);
    note.execution = take_id(r);
    r->failed |= note.kind != EVENT_RUNNING_TOO_LONG && note.kind != EVENT_SILENT;
    return note;
}

void take_backfill(struct reader *r, struct backfill *ret, struct placement_node ret_nodes[COMMAND_NODES_MAX],
                   struct reader *ret_due_times)
{
    struct error ignored; /* the reader's `failed` says enough */
    *ret = (struct backfill){.step = (enum backfill_step)take_enum(r, BACKFILL_RESUME + 1)};
    ret->job = take_known_id(r);
    ret->id = take_known_id(r);
    ret->from_cursor_ms = take_i64(r);
    ret->node_count = take_nodes(r, ret_nodes);
    ret->nodes = ret_nodes;
    ret->due_time_count = take_u32(r);
    *ret_due_times = take_span(r, ret->due_time_count, BACKFILL_DUE_TIME_SIZE);
    struct bytes row = take_blob(r);
    r->failed =
        r->failed || ret->step < BACKFILL_BEGIN || row_decode(&backfills_table, row, &ret->row, &ignored) != STATUS_OK;
}

struct backfill_due_time take_backfill_due_time(struct reader *due_times, uint32_t node_count)
{
    struct backfill_due_time due_time = {.execution = take_known_id(due_times)};
    due_time.scheduled_ms = take_i64(due_times);
    due_time.home = take_u8(due_times);
    if (due_time.home > node_count)
        due_times->failed = true;
    return due_time;
}

struct ping take_ping(struct reader *r)
{
    struct ping ping = {.serial = take_u64(r)};
    const uint8_t kind = take_u8(r);
    const bool breaks_expectation = kind == (PING_SUCCESS | PING_HAS_BROKEN_EXPECTATION);
    r->failed |= kind > PING_LOG && !breaks_expectation;
    ping.kind = breaks_expectation ? PING_SUCCESS : (enum ping_kind)kind;
    ping.exit_code = (int32_t)take_u32(r);
    ping.due_time_ms = take_i64(r);
    ping.execution = take_known_id(r);
    ping.output = take_blob(r);
    ping.output_bytes = take_u64(r);
    if (breaks_expectation)
        ping.broken_expectation = cut_text(take_blob(r), RUN_ERROR_MAX);
    r->failed |= ping.kind < PING_START || ping.output.size > PING_OUTPUT_MAX || ping.output_bytes < ping.output.size;
    return ping;
}

bool take_ping_fields(const struct command_own *own, struct ping *ping)
{
    struct bytes rid = own->values[COMMAND_FIELD_RID - COMMAND_FIELD_OWN];
    ping->tail = own->values[COMMAND_FIELD_TAIL - COMMAND_FIELD_OWN];
    ping->rid = rid.size == 8 ? (int64_t)load_le64(rid.data) : 0;
    return (rid.data == NULL || rid.size == 8) && ping->tail.size <= PING_OUTPUT_MAX &&
           ping->output_bytes >= ping->output.size + ping->tail.size;
}

struct ping_key take_ping_key(struct reader *r)
{
    struct ping_key command = {.serial = take_u64(r)};
    command.expected_version = take_u32(r);
    take_string(r, command.key, sizeof command.key);
    r->failed |= command.key[0] == '\0';
    return command;
}

struct ping_extension take_ping_extension(struct reader *r)
{
    struct ping_extension item = {.execution = take_known_id(r)};
    item.attempt = take_u32(r);
    item.until_ms = take_i64(r);
    return item;
}

struct strike take_strike(struct reader *r)
{
    struct strike strike = {.crash = take_known_id(r)};
    take_string(r, strike.executor, sizeof strike.executor);
    take_string(r, strike.version, sizeof strike.version);
    take_string(r, strike.function, sizeof strike.function);
    take_string(r, strike.node, sizeof strike.node);
    strike.ends_node = take_bool(r);
    strike.job_count = take_u32(r);
    r->failed |= strike.executor[0] == '\0';
    return strike;
}

void take_release(struct reader *r, char ret_executor[STRIKE_EXECUTOR_SIZE])
{
    take_string(r, ret_executor, STRIKE_EXECUTOR_SIZE);
    r->failed |= ret_executor[0] == '\0';
}
