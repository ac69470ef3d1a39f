#include "state/hosts/commands.h"

#include "state/hosts/keys_internal.h"

/* Tags are in the log: append only. */
static const struct member_field join_fields[] = {
    STRING(1, host_join, name),  ID(2, host_join, public_key), ID(3, host_join, machine),     ID(4, host_join, token),
    INT(5, host_join, is_local), STRING(6, host_join, node),   STRING(7, host_join, address),
};
static const struct member_field presence_fields[] = {
    INT(1, host_presence, kind),
    INT(2, host_presence, host),
    INT(3, host_presence, link),
    ID(4, host_presence, public_key),
    STRING(5, host_presence, node),
    INT(6, host_presence, session),
    ID(7, host_presence, incarnation),
    STRING(8, host_presence, address),
    STRING(9, host_presence, facts.system),
    STRING(10, host_presence, facts.architecture),
    STRING(11, host_presence, facts.version),
    INT(12, host_presence, facts.feature_level),
    INT(13, host_presence, facts.is_paused),
    TEXTS(14, host_presence, facts.executors),
    TEXTS(15, host_presence, facts.users),
    INT(16, host_presence, sent_until_ms),
    INT(17, host_presence, grace_ms),
    INT(40, host_presence, facts.skew_ms),
    INT(45, host_presence, facts.restore_ms),
    TEXTS(50, host_presence, facts.units),
    INT(70, host_presence, facts.is_booting),
    INT(71, host_presence, facts.syncs_journal),
    BYTES(90, host_presence, clone_boot),
    INT(91, host_presence, facts.exposes_data),
    BYTES(100, host_presence, unsent),
};
static const struct member_field edit_fields[] = {
    INT(1, host_edit, host),   INT(2, host_edit, expected_version), INT(3, host_edit, changes),
    TEXTS(4, host_edit, tags), TEXTS(5, host_edit, scopes),         INT(6, host_edit, is_draining),
};
static const struct member_field control_fields[] = {
    ID(1, rollout_control, execution),
    INT(2, rollout_control, action),
    INT(3, rollout_control, host),
};

/* Returns the argument for end_size. */
static size_t begin_size(struct buffer *out)
{
    put_u32(out, 0);
    return out->size;
}

static void end_size(struct buffer *out, size_t begin, size_t size)
{
    if (!out->failed)
        store_le32(out->data + begin - 4, (uint32_t)size);
}

void put_item(struct buffer *out, const void *item, const struct member_field *table, size_t count)
{
    const size_t begin = begin_size(out);
    put_members(out, item, table, count);
    end_size(out, begin, out->size - begin);
}

void take_item(struct reader *r, void *ret, size_t size, const struct member_field *table, size_t count)
{
    const struct bytes item = take_blob(r);
    struct reader fields = reader_of(item.data, item.size);
    memset(ret, 0, size);
    take_members(&fields, ret, table, count);
    r->failed |= fields.failed;
}

void host_join_encode(const struct host_join *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_JOIN);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        put_item(out, &items[i], join_fields, COUNT(join_fields));
    end_command(out);
}

void take_host_join(struct reader *r, struct host_join *ret)
{
    take_item(r, ret, sizeof *ret, join_fields, COUNT(join_fields));
}

/* An agent wrote the list, and a damaged command would stop all nodes. */
static struct bytes sound_list(struct bytes texts)
{
    const bool is_sound =
        texts.size > 0 && texts.size <= HOST_FACT_LIST_MAX && ((const char *)texts.data)[texts.size - 1] == '\0';
    return is_sound ? texts : (struct bytes){NULL, 0};
}

void host_presence_encode(const struct host_presence *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_PRESENCE);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        struct host_presence item = items[i];
        item.facts.executors = sound_list(item.facts.executors);
        item.facts.users = sound_list(item.facts.users);
        item.facts.units = sound_list(item.facts.units);
        put_item(out, &item, presence_fields, COUNT(presence_fields));
    }
    end_command(out);
}

void take_host_presence(struct reader *r, struct host_presence *ret)
{
    take_item(r, ret, sizeof *ret, presence_fields, COUNT(presence_fields));
}

void host_edit_encode(const struct host_edit *edit, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_EDIT);
    put_item(out, edit, edit_fields, COUNT(edit_fields));
    end_command(out);
}

void take_host_edit(struct reader *r, struct host_edit *ret)
{
    take_item(r, ret, sizeof *ret, edit_fields, COUNT(edit_fields));
}

void host_token_add_encode(const struct host_token *token, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_TOKEN);
    row_encode(&host_tokens_table, token, out);
    end_command(out);
}

void host_token_revoke_encode(const char *name, bool removes_hosts, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_REVOKE);
    put_string(out, name);
    put_u8(out, removes_hosts);
    end_command(out);
}

void cluster_key_encode(const struct cluster_key_row *row, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_KEY);
    row_encode(&cluster_key_table, row, out);
    end_command(out);
}

void node_addresses_encode(const char *node, struct bytes addresses, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_ADDRESS);
    put_string(out, node);
    put_blob(out, addresses.data, addresses.size);
    end_command(out);
}

static bool is_possible(const struct run_report *report)
{
    const unsigned outcome = report->outcome;
    if (id_is_zero(&report->execution) || outcome >= RUN_STATUS_COUNT || (unsigned)report->reason >= REASON_COUNT)
        return false;
    if (report->kind == REPORT_FINISHED)
        return run_status_terminal(report->outcome) && outcome != RUN_SKIPPED;
    return report->kind == REPORT_STARTED || report->kind == REPORT_RELEASED;
}

void host_report_encode(const char *node, const struct host_report *items, uint32_t count, struct buffer *out)
{
    uint32_t written = 0;
    put_tagged_header(out, COMMAND_HOST_REPORT);
    put_string(out, node);
    const size_t begin = begin_size(out);
    for (uint32_t i = 0; i < count; i++) {
        if (!is_possible(&items[i].report))
            continue;
        put_u32(out, items[i].host);
        put_u8(out, items[i].has_output);
        put_report(out, &items[i].report);
        written++;
    }
    end_size(out, begin, written);
    end_command(out);
}

void take_host_report(struct reader *r, struct host_report *ret)
{
    ret->host = take_u32(r);
    ret->has_output = take_bool(r);
    take_report(r, &ret->report);
}

void rollout_control_encode(const struct rollout_control *control, struct buffer *out)
{
    put_tagged_header(out, COMMAND_ROLLOUT_CONTROL);
    put_item(out, control, control_fields, COUNT(control_fields));
    end_command(out);
}

void take_rollout_control(struct reader *r, struct rollout_control *ret)
{
    take_item(r, ret, sizeof *ret, control_fields, COUNT(control_fields));
}

void rollout_steps_encode(const struct rollout_step *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_STEP);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_i64(out, items[i].next_time_ms);
        put_u8(out, items[i].is_held);
    }
    end_command(out);
}
