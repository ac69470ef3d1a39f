#include "state/command.h"

#include <assert.h>
#include <string.h>

#include "lib/base/text/phrases.h"
#include "state/command_decode.h"
#include "state/rows/fields.h"
#include "state/rows/record_internal.h"
#include "state/tables.h"

enum { COMMAND_FLAGS_OFFSET = 2, IDEMPOTENCY_PART_MAX = 4 + TOKEN_NAME_MAX + 2 * IDEMPOTENCY_DIGEST_SIZE + 2 };

void command_stamp(void *command, int64_t now_ms)
{
    store_le64((uint8_t *)command + COMMAND_STAMP_OFFSET, (uint64_t)now_ms);
}

int64_t command_stamp_of(struct bytes command)
{
    if (command.size < COMMAND_HEADER_SIZE)
        return 0;
    return (int64_t)load_le64((const uint8_t *)command.data + COMMAND_STAMP_OFFSET);
}

void command_set_wall(void *command, int64_t wall_ms)
{
    store_le64((uint8_t *)command + COMMAND_WALL_OFFSET, (uint64_t)wall_ms);
}

int64_t command_wall_of(struct bytes command)
{
    if (command_format_of(command) != COMMAND_FORMAT_TAGGED || command.size < COMMAND_TAGGED_HEADER_SIZE)
        return command_stamp_of(command);
    return (int64_t)load_le64((const uint8_t *)command.data + COMMAND_WALL_OFFSET);
}

unsigned command_format_of(struct bytes command)
{
    return command.size < COMMAND_HEADER_SIZE ? 0 : ((const uint8_t *)command.data)[1];
}

enum command_type command_type_of(struct bytes command)
{
    if (command.size < COMMAND_HEADER_SIZE)
        return (enum command_type)0;
    return (enum command_type)((const uint8_t *)command.data)[0];
}

struct command_traits command_traits_of(enum command_type type)
{
#define X(name, number, function, level, fields, proposer, topic)                                                      \
    [number] = {level, fields, PROPOSER_##proposer, TOPIC_##topic},
    static const struct command_traits traits[] = {COMMAND_TYPES(X)};
#undef X
    if (type >= COUNT(traits) || traits[type].level == 0)
        return (struct command_traits){.proposer = PROPOSER_LEADER, .topic = TOPIC_INTERNAL};
    return traits[type];
}

static uint16_t flags_of(struct bytes command)
{
    return command.size < COMMAND_HEADER_SIZE ? 0 : load_le16((const uint8_t *)command.data + COMMAND_FLAGS_OFFSET);
}

bool command_header_is_known(struct bytes command)
{
    unsigned format = command_format_of(command);
    bool fits =
        format == COMMAND_FORMAT || (format == COMMAND_FORMAT_TAGGED && command.size >= COMMAND_TAGGED_HEADER_SIZE);
    return fits && (flags_of(command) & ~(COMMAND_IDEMPOTENT | COMMAND_NEEDS_CLAIMS)) == 0;
}

bool command_needs_claims(struct bytes command)
{
    return (flags_of(command) & COMMAND_NEEDS_CLAIMS) != 0;
}

void command_set_needs_claims(void *command)
{
    uint8_t *flags = (uint8_t *)command + COMMAND_FLAGS_OFFSET;
    store_le16(flags, load_le16(flags) | COMMAND_NEEDS_CLAIMS);
}

bool command_is_idempotent(struct bytes command)
{
    return (flags_of(command) & COMMAND_IDEMPOTENT) != 0;
}

void command_add_idempotency(struct buffer *command, const struct idempotency *idempotency)
{
    size_t end = command->size;
    put_string(command, idempotency->principal);
    buffer_append(command, idempotency->key, sizeof idempotency->key);
    buffer_append(command, idempotency->request, sizeof idempotency->request);
    put_u16(command, idempotency->http_status);
    if (command->failed)
        return;
    uint8_t part[IDEMPOTENCY_PART_MAX], *header = (uint8_t *)command->data;
    size_t size = command->size - end;
    size_t at = header[1] == COMMAND_FORMAT_TAGGED ? COMMAND_TAGGED_HEADER_SIZE : COMMAND_HEADER_SIZE;
    assert(end >= at && size <= sizeof part && load_le16(header + COMMAND_FLAGS_OFFSET) == 0);
    memcpy(part, header + end, size);
    memmove(header + at + size, header + at, end - at);
    memcpy(header + at, part, size);
    store_le16(header + COMMAND_FLAGS_OFFSET, COMMAND_IDEMPOTENT);
}

static void put_bytes_field(struct buffer *out, uint16_t tag, struct bytes value)
{
    if (value.size > 0)
        put_field(out, tag, value);
}

static void put_text_field(struct buffer *out, uint16_t tag, const char *text)
{
    put_bytes_field(out, tag, (struct bytes){text, strlen(text)});
}

static void put_audit(struct buffer *out, const struct audit_entry *audit)
{
    if (audit->action.size == 0)
        return;
    put_bytes_field(out, COMMAND_FIELD_ACTION, audit->action);
    put_bytes_field(out, COMMAND_FIELD_TARGET, audit->target);
    put_bytes_field(out, COMMAND_FIELD_BEFORE, audit->before);
    put_bytes_field(out, COMMAND_FIELD_AFTER, audit->after);
    put_bytes_field(out, COMMAND_FIELD_TAKEN_BY, audit->node);
}

/* Format 1 becomes format 2 without fields. */
static void make_tagged(struct buffer *command)
{
    static const uint8_t wall[COMMAND_TAGGED_HEADER_SIZE - COMMAND_HEADER_SIZE];
    size_t body = command->size - COMMAND_HEADER_SIZE;
    assert(command->failed || command_format_of(buffer_bytes(command)) == COMMAND_FORMAT);
    buffer_append(command, wall, sizeof wall);
    if (command->failed)
        return;
    uint8_t *header = (uint8_t *)command->data;
    memmove(header + COMMAND_TAGGED_HEADER_SIZE, header + COMMAND_HEADER_SIZE, body);
    memcpy(header + COMMAND_HEADER_SIZE, wall, sizeof wall);
    header[1] = COMMAND_FORMAT_TAGGED;
    fields_end(command, fields_begin(command));
}

/* Takes the size off the end, so that a field can be appended. Returns where the fields begin. */
static size_t reopen_fields(struct buffer *command)
{
    size_t end = command->size - sizeof(uint32_t);
    size_t begin = end - load_le32(command->data + end);
    command->size = end;
    return begin;
}

void command_raise(struct buffer *command, const struct command_origin *origin)
{
    make_tagged(command);
    if (origin != NULL)
        command_sign(command, origin);
}

void command_sign(struct buffer *command, const struct command_origin *origin)
{
    struct buffer own;
    if (command->failed)
        return;
    size_t begin = reopen_fields(command);
    buffer_init(&own, ENTRY_SIZE_MAX);
    if (command->size > begin)
        buffer_append(&own, command->data + begin, command->size - begin);
    command->size = begin;
    put_text_field(command, COMMAND_FIELD_PRINCIPAL, origin->principal);
    put_text_field(command, COMMAND_FIELD_ADDRESS, origin->address);
    put_text_field(command, COMMAND_FIELD_REQUEST, origin->request);
    put_audit(command, &origin->audit);
    if (origin->credential.kind != CREDENTIAL_NONE)
        put_field(command, COMMAND_FIELD_CREDENTIAL, (struct bytes){&origin->credential, sizeof origin->credential});
    buffer_append(command, own.data, own.size);
    if (own.failed && !command->failed)
        command->failed = own.failed;
    fields_end(command, begin);
    buffer_deinit(&own);
}

/* Tags must ascend. Moves the field that was just appended at `at` in front of any with a higher tag. */
static void sort_last_field(struct buffer *command, size_t begin, size_t at, struct bytes value)
{
    uint8_t head[sizeof(uint16_t) + sizeof(uint32_t)];
    char *data = command->data;
    memcpy(head, data + at, sizeof head);

    size_t place = begin;
    while (place < at && load_le16(data + place) <= load_le16(head))
        place += sizeof head + load_le32(data + place + sizeof(uint16_t));
    if (place >= at)
        return;

    memmove(data + place + sizeof head + value.size, data + place, at - place);
    memcpy(data + place, head, sizeof head);
    if (value.size > 0)
        memcpy(data + place + sizeof head, value.data, value.size);
}

void command_add_field(struct buffer *command, uint16_t tag, struct bytes value)
{
    if (!command->failed && command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        make_tagged(command);
    if (command->failed)
        return;
    size_t begin = reopen_fields(command);
    const size_t at = command->size;
    put_field(command, tag, value);
    if (!command->failed)
        sort_last_field(command, begin, at, value);
    fields_end(command, begin);
}

static void put_header(struct buffer *out, enum command_type type)
{
    put_u8(out, (uint8_t)type);
    put_u8(out, COMMAND_FORMAT);
    put_u16(out, 0); /* flags */
    put_i64(out, 0); /* the stamp */
}

void put_tagged_header(struct buffer *out, enum command_type type)
{
    put_u8(out, (uint8_t)type);
    put_u8(out, COMMAND_FORMAT_TAGGED);
    put_u16(out, 0); /* flags */
    put_i64(out, 0); /* the stamp */
    put_i64(out, 0); /* the wall clock */
}

void put_nodes(struct buffer *out, const struct placement_node *nodes, uint32_t node_count)
{
    assert(node_count <= COMMAND_NODES_MAX);
    put_u8(out, (uint8_t)node_count);
    for (uint32_t i = 0; i < node_count; i++) {
        put_string(out, nodes[i].name);
        put_u64(out, nodes[i].session);
    }
}

static void put_due_time(struct buffer *out, const struct decided_due_time *due_time, bool placed)
{
    put_id(out, &due_time->execution);
    put_i64(out, due_time->scheduled_ms);
    put_u8(out, (uint8_t)due_time->trigger);
    put_u8(out, placed ? due_time->node : NODE_NONE);
    put_u8(out, (uint8_t)due_time->reason);
    put_u8(out, due_time->home);
}

static void put_range(struct buffer *out, const struct decided_range *range)
{
    put_i64(out, range->first_ms);
    put_i64(out, range->last_ms);
    put_u64(out, range->count);
    put_u8(out, (range->at_least ? RANGE_AT_LEAST : 0) | (range->is_owed ? RANGE_IS_OWED : 0));
    put_u8(out, (uint8_t)range->reason);
}

/* `placed`: the command has a list of nodes, to which the due times' indexes refer. */
static void put_moves(struct buffer *out, const struct decision *decision)
{
    for (uint32_t i = 0; i < MOVE_BOUNDS_MAX; i++)
        put_i64(out, decision->moves.bounds_ms[i]);
    for (uint32_t i = 0; i < decision->due_time_count; i++)
        put_i64(out, decision->due_times[i].moved_from_ms);
    if (decision->merged_count > 0)
        put_u32(out, decision->merged_count);
    for (uint32_t i = 0; i < decision->merged_count; i++)
        put_i64(out, decision->merged[i]);
}

static void put_decision(struct buffer *out, const struct decision *decision, bool placed)
{
    put_u64(out, decision->serial);
    put_u32(out, decision->job_version);
    put_i64(out, decision->from_mark_ms);
    put_i64(out, decision->to_mark_ms);
    put_u8(out, (decision->disable_after ? DECISION_DISABLES : 0) | (decision->has_moves ? DECISION_HAS_MOVES : 0) |
                    (decision->merged_count > 0 ? DECISION_HAS_MERGED : 0));
    put_u32(out, decision->due_time_count);
    put_u32(out, decision->range_count);
    for (uint32_t i = 0; i < decision->due_time_count; i++)
        put_due_time(out, &decision->due_times[i], placed);
    for (uint32_t i = 0; i < decision->range_count; i++)
        put_range(out, &decision->ranges[i]);
    if (decision->has_moves)
        put_moves(out, decision);
}

static void put_due(struct buffer *out, const struct decision *due)
{
    put_u8(out, due != NULL);
    if (due == NULL)
        return;
    put_nodes(out, due->nodes, due->node_count);
    put_decision(out, due, false);
}

void decide_begin(struct decide_builder *b, struct buffer *out, const struct placement_node *nodes, uint32_t node_count)
{
    put_header(out, COMMAND_DECIDE);
    put_nodes(out, nodes, node_count);
    *b = (struct decide_builder){.out = out, .count_at = out->size};
    put_u32(out, 0);
}

void decide_add(struct decide_builder *b, const struct decision *decision)
{
    put_decision(b->out, decision, true);
    b->decision_count++;
}

void decide_end(struct decide_builder *b)
{
    if (!b->out->failed)
        store_le32(b->out->data + b->count_at, b->decision_count);
}

enum { JOB_PUT_REST_SIZE = 384 }; /* usual size of everything except the document */

static void put_packed_blob(struct buffer *out, struct bytes plain)
{
    const size_t at = out->size;
    put_u32(out, 0);
    phrases_pack(plain, out);
    if (!out->failed)
        store_le32(out->data + at, (uint32_t)(out->size - at - sizeof(uint32_t)));
}

void job_put_encode(const struct job_put *put, struct buffer *out)
{
    buffer_expect(out, put->document.size + JOB_PUT_REST_SIZE);
    put_header(out, COMMAND_JOB_PUT);
    put_id(out, &put->id);
    put_u32(out, put->expected_version);
    put_u8(out, put->resets_mark);
    put_i64(out, put->mark_ms);
    put_due(out, put->due);
    if (put->is_packed)
        put_packed_blob(out, put->document);
    else
        put_blob(out, put->document.data, put->document.size);
    job_spec_encode(&put->spec, out); /* last, because it extends to the end of the command */
}

void job_delete_encode(const struct job_delete *command, struct buffer *out)
{
    put_header(out, COMMAND_JOB_DELETE);
    put_id(out, &command->id);
    put_u32(out, command->expected_version);
    put_u8(out, command->cancel_running);
    put_due(out, command->due);
}

void job_enable_encode(const struct job_enable *command, struct buffer *out)
{
    put_header(out, COMMAND_JOB_ENABLE);
    put_id(out, &command->id);
    put_u32(out, command->expected_version);
    put_u8(out, command->enabled);
    put_i64(out, command->mark_ms);
    put_due(out, command->due);
}

void trigger_run_encode(const struct trigger_run *command, struct buffer *out)
{
    put_header(out, COMMAND_TRIGGER);
    put_id(out, &command->job);
    put_u32(out, command->expected_version);
    put_id(out, &command->execution);
    put_u8(out, (uint8_t)(command->force * TRIGGER_FLAG_FORCE | command->on_full_disk * TRIGGER_FLAG_ON_FULL_DISK));
    put_blob(out, command->overrides.data, command->overrides.size);
    put_string(out, command->node.name);
    put_u64(out, command->node.session);
    put_u8(out, (uint8_t)command->reason);
    assert(command->home_count <= COMMAND_NODES_MAX);
    put_u8(out, (uint8_t)command->home_count);
    for (uint32_t i = 0; i < command->home_count; i++) {
        put_id(out, &command->homes[i].execution);
        put_string(out, command->homes[i].node);
    }
}

void assign_encode(const struct placement_node *nodes, uint32_t node_count, const struct assignment *items,
                   uint32_t count, struct buffer *out)
{
    put_header(out, COMMAND_ASSIGN);
    put_nodes(out, nodes, node_count);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        assert(items[i].node < node_count);
        put_id(out, &items[i].execution);
        put_u32(out, items[i].attempt);
        put_u8(out, items[i].node);
    }
}

static void put_report_more(struct buffer *out, const struct run_report *report)
{
    put_u32(out, report->attachment);
    put_u32(out, report->handle_version);
    put_blob(out, report->handle.data, report->handle.size);
    put_blob(out, report->cause.data, report->cause.size);
    put_u8(out, report->is_output_lost);
}

static bool has_error_lines(const struct reported_warning *warning)
{
    return warning->error_lines.beyond_kind != 0 || warning->error_lines.beyond_id != 0;
}

static void put_warning(struct buffer *out, const struct reported_warning *warning)
{
    put_u32(out, warning->kind);
    put_u32(out, warning->lines_hash);
    put_u32(out, warning->output_hash);

    const uint8_t flags = warning->is_filtered ? REPORTED_IS_FILTERED : 0;
    if (!has_error_lines(warning)) {
        put_u8(out, flags);
        return;
    }
    put_u8(out, flags | REPORTED_HAS_ERROR_LINES);
    put_u32(out, warning->error_lines.beyond_kind);
    put_u32(out, warning->error_lines.beyond_id);
}

void put_report(struct buffer *out, const struct run_report *report)
{
    const bool has_more =
        report->attachment != 0 || report->handle.size > 0 || report->cause.size > 0 || report->is_output_lost;
    const bool has_usage = report->usage.cpu_ms != 0 || report->usage.peak_memory_bytes != 0;
    const bool has_warning = report->warning.kind != 0 || report->warning.output_hash != 0 ||
                             report->warning.is_filtered || has_error_lines(&report->warning);
    put_id(out, &report->execution);
    put_u32(out, report->attempt);
    put_u64(out, report->session);
    put_u8(out, (uint8_t)(report->kind | (report->outputs.size > 0 ? REPORT_HAS_OUTPUTS : 0) |
                          (has_more ? REPORT_HAS_MORE : 0) | (has_usage ? REPORT_HAS_USAGE : 0) |
                          (has_warning ? REPORT_HAS_WARNING : 0)));
    put_i64(out, report->started_ms);
    put_i64(out, report->duration_ms);
    put_u8(out, (uint8_t)report->outcome);
    put_u8(out, (uint8_t)report->reason);
    put_u8(out, report->retry);
    put_i64(out, report->retry_after_ms);
    put_u32(out, (uint32_t)report->exit_code);
    put_u32(out, (uint32_t)report->term_signal);
    put_u32(out, (uint32_t)report->status_code);
    put_blob(out, report->error.data, report->error.size);
    put_blob(out, report->output_head.data, report->output_head.size);
    put_blob(out, report->output_tail.data, report->output_tail.size);
    put_u64(out, report->output_bytes);
    put_u8(out, report->output_truncated);
    buffer_append(out, report->output_digest, sizeof report->output_digest);
    if (report->outputs.size > 0)
        put_blob(out, report->outputs.data, report->outputs.size);
    if (has_more)
        put_report_more(out, report);
    if (has_usage) {
        put_i64(out, report->usage.cpu_ms);
        put_i64(out, report->usage.peak_memory_bytes);
    }
    if (has_warning)
        put_warning(out, &report->warning);
}

void report_encode(const struct run_report *items, uint32_t count, struct buffer *out)
{
    put_header(out, COMMAND_REPORT);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        put_report(out, &items[i]);
}

void cancel_encode(const struct cancel_run *items, uint32_t count, struct buffer *out)
{
    put_header(out, COMMAND_CANCEL);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_u8(out, (uint8_t)items[i].reason);
    }
}

void close_encode(const struct close_attempt *items, uint32_t count, struct buffer *out)
{
    put_header(out, COMMAND_CLOSE);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_u32(out, items[i].attempt);
        put_u64(out, items[i].session);
        put_u8(out, (uint8_t)items[i].reason);
    }
}

void node_up_encode(const struct node_row *node, struct buffer *out)
{
    put_header(out, COMMAND_NODE_UP);
    node_row_encode(node, out);
}

void sweep_encode(const struct sweep *command, struct buffer *out)
{
    put_header(out, COMMAND_SWEEP);
    put_id(out, &command->from);
    put_i64(out, command->before_ms);
    put_u32(out, command->per_job);
    put_u64(out, command->max_bytes);
}

void sweep_add_audit(struct buffer *command, int64_t before_ms)
{
    uint8_t value[8];
    store_le64(value, (uint64_t)before_ms);
    command_add_field(command, COMMAND_FIELD_AUDIT, (struct bytes){value, sizeof value});
}

void sweep_add_kept(struct buffer *command, uint32_t count)
{
    uint8_t value[4];
    store_le32(value, count);
    command_add_field(command, COMMAND_FIELD_KEPT, (struct bytes){value, sizeof value});
}

void sweep_add_trends(struct buffer *command, uint64_t max_bytes)
{
    uint8_t value[8];
    store_le64(value, max_bytes);
    command_add_field(command, COMMAND_FIELD_TRENDS, (struct bytes){value, sizeof value});
}

void node_gone_encode(const struct node_gone *command, struct buffer *out)
{
    put_header(out, COMMAND_NODE_GONE);
    put_string(out, command->name);
    put_u64(out, command->session);
}

void drain_encode(const struct drain *command, struct buffer *out)
{
    if (command->name[0] != '\0')
        put_tagged_header(out, COMMAND_DRAIN);
    else
        put_header(out, COMMAND_DRAIN);
    put_u64(out, command->node);
    put_u8(out, command->is_leaving);
    if (command->name[0] == '\0')
        return;
    size_t begin = fields_begin(out);
    put_text_field(out, COMMAND_FIELD_NODE, command->name);
    fields_end(out, begin);
}

void rewind_encode(const struct rewind *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_REWIND);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_u64(out, items[i].serial);
        put_u32(out, items[i].job_version);
        put_i64(out, items[i].from_mark_ms);
        put_i64(out, items[i].to_mark_ms);
        put_i64(out, items[i].anchor_ms);
    }
    fields_end(out, fields_begin(out));
}

/* --- feature level 2 --- */

void trigger_cause_encode(const struct trigger_cause *cause, struct buffer *command)
{
    uint8_t trigger = (uint8_t)cause->trigger, scheduled[8], version[4 + EXECUTOR_TEXT_SIZE];
    store_le64(scheduled, (uint64_t)cause->scheduled_ms);
    store_le32(version, cause->job_version);
    if (cause->trigger != TRIGGER_MANUAL)
        command_add_field(command, COMMAND_FIELD_TRIGGER, (struct bytes){&trigger, sizeof trigger});
    if (cause->scheduled_ms != 0)
        command_add_field(command, COMMAND_FIELD_SCHEDULED, (struct bytes){scheduled, sizeof scheduled});
    memcpy(version + 4, cause->executor, sizeof cause->executor);
    if (cause->job_version != 0)
        command_add_field(command, COMMAND_FIELD_VERSION, (struct bytes){version, 4 + strlen(cause->executor)});
    if (cause->event_count > 0) {
        struct buffer events;
        buffer_init(&events, ENTRY_SIZE_MAX);
        for (uint32_t i = 0; i < cause->event_count; i++) {
            buffer_append(&events, cause->events[i].key.bytes, sizeof cause->events[i].key.bytes);
            put_u8(&events, cause->events[i].is_last);
        }
        command_add_field(command, COMMAND_FIELD_EVENTS, buffer_bytes(&events));
        if (events.failed && !command->failed)
            command->failed = events.failed;
        buffer_deinit(&events);
    }
    if (cause->no_dependents)
        command_add_field(command, COMMAND_FIELD_NO_DEPENDENTS, (struct bytes){"", 0});
    if (cause->link.size > 0)
        command_add_field(command, COMMAND_FIELD_LINK, cause->link);
    if (!id_is_zero(&cause->replayed))
        command_add_field(command, COMMAND_FIELD_REPLAYED, (struct bytes){cause->replayed.bytes, ID_SIZE});
    if (!id_is_zero(&cause->failed_hosts_of) || cause->repeat != REPEAT_EVERYWHERE) {
        uint8_t hosts[ID_SIZE + 1] = {[ID_SIZE] = (uint8_t)cause->repeat};
        memcpy(hosts, cause->failed_hosts_of.bytes, ID_SIZE);
        command_add_field(command, COMMAND_FIELD_FAILED_HOSTS, (struct bytes){hosts, ID_SIZE + (hosts[ID_SIZE] != 0)});
    }
    if (cause->params.size > 0)
        command_add_field(command, COMMAND_FIELD_PARAMS, cause->params);
    if (cause->defaults.size > 0)
        command_add_field(command, COMMAND_FIELD_DEFAULTS, cause->defaults);
    if (cause->outputs.size > 0)
        command_add_field(command, COMMAND_FIELD_OUTPUTS, cause->outputs);
    if (cause->paused_ms != 0) {
        uint8_t paused[8];
        store_le64(paused, (uint64_t)cause->paused_ms);
        command_add_field(command, COMMAND_FIELD_PAUSED, (struct bytes){paused, sizeof paused});
    }
    if (cause->only_hosts.size > 0)
        command_add_field(command, COMMAND_FIELD_ONLY_HOSTS, cause->only_hosts);
    if (!id_is_zero(&cause->given_in))
        command_add_field(command, COMMAND_FIELD_GIVEN_IN, (struct bytes){cause->given_in.bytes, ID_SIZE});
}

static void end_without_fields(struct buffer *out)
{
    fields_end(out, fields_begin(out));
}

void resource_put_encode(const struct resource_put *command, struct buffer *out)
{
    put_tagged_header(out, command->document.size > 0 ? COMMAND_RESOURCE_PUT : COMMAND_RESOURCE_DELETE);
    put_u8(out, (uint8_t)command->kind);
    put_string(out, command->name);
    put_i64(out, command->expected_version);
    put_blob(out, command->document.data, command->document.size);
    end_without_fields(out);
}

void follow_encode(const struct event_key *events, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_FOLLOW);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        buffer_append(out, events[i].bytes, sizeof events[i].bytes);
    end_without_fields(out);
}

void follow_add_times(struct buffer *command, const struct source_times *times, uint32_t count)
{
    struct buffer packed;
    buffer_init(&packed, ENTRY_SIZE_MAX);
    for (uint32_t i = 0; i < count; i++) {
        put_i64(&packed, times[i].next_ms);
        put_i64(&packed, times[i].period_ms);
    }
    command_add_field(command, COMMAND_FIELD_TIMES, buffer_bytes(&packed));
    if (packed.failed && !command->failed)
        command->failed = packed.failed;
    buffer_deinit(&packed);
}

void owe_encode(const struct owed *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_OWE);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_u64(out, items[i].notifier);
        put_u64(out, items[i].serial);
        put_u32(out, items[i].events);
    }
    end_without_fields(out);
}

void hold_encode(const struct hold *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOLD);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_u64(out, items[i].serial);
        put_string(out, items[i].why);
    }
    end_without_fields(out);
}

void note_encode(const struct note *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_NOTE);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_u8(out, (uint8_t)items[i].kind);
        put_u64(out, items[i].serial);
        put_id(out, &items[i].execution);
    }
    end_without_fields(out);
}

void backfill_encode(const struct backfill *command, struct buffer *out)
{
    struct buffer row;
    put_tagged_header(out, COMMAND_BACKFILL);
    put_u8(out, (uint8_t)command->step);
    put_id(out, &command->job);
    put_id(out, &command->id);
    put_i64(out, command->from_cursor_ms);
    put_nodes(out, command->nodes, command->node_count);
    put_u32(out, command->due_time_count);
    for (uint32_t i = 0; i < command->due_time_count; i++) {
        put_id(out, &command->due_times[i].execution);
        put_i64(out, command->due_times[i].scheduled_ms);
        put_u8(out, command->due_times[i].home);
    }
    buffer_init(&row, ENTRY_SIZE_MAX);
    row_encode(&backfills_table, &command->row, &row);
    put_blob(out, row.data, row.size);
    if (row.failed && !out->failed)
        out->failed = row.failed;
    buffer_deinit(&row);
    end_without_fields(out);
}

void ping_encode(const struct ping *command, struct buffer *out)
{
    const struct bytes broken = command->broken_expectation;
    put_tagged_header(out, COMMAND_PING);
    put_u64(out, command->serial);
    put_u8(out, (uint8_t)(command->kind | (broken.size > 0 ? PING_HAS_BROKEN_EXPECTATION : 0)));
    put_u32(out, (uint32_t)command->exit_code);
    put_i64(out, command->due_time_ms);
    put_id(out, &command->execution);
    put_blob(out, command->output.data, command->output.size);
    put_u64(out, command->output_bytes);
    if (broken.size > 0)
        put_blob(out, broken.data, broken.size);
    size_t begin = fields_begin(out);
    uint8_t rid[8];
    store_le64(rid, (uint64_t)command->rid);
    put_bytes_field(out, COMMAND_FIELD_TAIL, command->tail);
    put_bytes_field(out, COMMAND_FIELD_RID, (struct bytes){rid, command->rid != 0 ? sizeof rid : 0});
    fields_end(out, begin);
}

void ping_key_encode(const struct ping_key *command, struct buffer *out)
{
    put_tagged_header(out, COMMAND_PING_KEY);
    put_u64(out, command->serial);
    put_u32(out, command->expected_version);
    put_string(out, command->key);
    end_without_fields(out);
}

void ping_extend_encode(const struct ping_extension *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_PING_EXTEND);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_u32(out, items[i].attempt);
        put_i64(out, items[i].until_ms);
    }
    end_without_fields(out);
}

void strike_encode(const struct strike *command, struct buffer *out)
{
    put_tagged_header(out, COMMAND_STRIKE);
    put_id(out, &command->crash);
    put_string(out, command->executor);
    put_string(out, command->version);
    put_string(out, command->function);
    put_string(out, command->node);
    put_u8(out, command->ends_node);
    put_u32(out, command->job_count);
    for (uint32_t i = 0; i < command->job_count; i++)
        put_u64(out, command->jobs[i]);
    end_without_fields(out);
}

void release_encode(const char *executor, struct buffer *out)
{
    put_tagged_header(out, COMMAND_RELEASE);
    put_string(out, executor);
    end_without_fields(out);
}

void restore_encode(const struct restore *command, struct buffer *out)
{
    put_header(out, COMMAND_RESTORE);
    put_id(out, &command->cluster);
    buffer_append(out, command->digest, sizeof command->digest);
    put_u8(out, command->keep_marks);
    if (command->restored_ms == 0)
        return;
    put_i64(out, command->snapshot_ms);
    put_i64(out, command->restored_ms);
    if (command->holds_calls)
        put_u8(out, 1);
}

void feature_level_encode(uint32_t level, struct buffer *out)
{
    put_header(out, COMMAND_FEATURE_LEVEL);
    put_u32(out, level);
}

void noop_encode(struct buffer *out)
{
    put_header(out, COMMAND_NOOP);
}

void end_command(struct buffer *out)
{
    fields_end(out, fields_begin(out));
}
