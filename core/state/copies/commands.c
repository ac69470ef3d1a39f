#include "state/copies/commands.h"

#include "state/copies/keys_internal.h"
#include "state/hosts/match.h"

/* Tags are in the log: append only. */
static const struct member_field adoption_fields[] = {
    ID(1, copy_adoption, job),           INT(2, copy_adoption, host),        STRING(3, copy_adoption, source.path),
    ID(4, copy_adoption, source.digest), INT(5, copy_adoption, source.line), INT(6, copy_adoption, is_last),
};
static const struct member_field drop_fields[] = {
    ID(1, copy_drop, job),
    INT(2, copy_drop, host),
    INT(3, copy_drop, keeps_line),
};
static const struct member_field confirmation_fields[] = {
    ID(1, copy_confirmation, job),
    INT(2, copy_confirmation, host),
    INT(3, copy_confirmation, link),
    INT(4, copy_confirmation, stage),
    INT(5, copy_confirmation, epoch),
    INT(6, copy_confirmation, held.version),
    INT(7, copy_confirmation, held.updated_ms),
    INT(8, copy_confirmation, held.stamp),
    INT(9, copy_confirmation, start_after_ms),
    INT(10, copy_confirmation, last_due_ms),
    INT(11, copy_confirmation, is_adopted),
    STRING(12, copy_confirmation, name),
    STRING(13, copy_confirmation, text),
    INT(50, copy_confirmation, has_left),
    STRING(51, copy_confirmation, zone),
};

void copy_adopt_encode(const struct copy_adoption *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_COPY_ADOPT);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        put_item(out, &items[i], adoption_fields, COUNT(adoption_fields));
    end_command(out);
}

void take_copy_adoption(struct reader *r, struct copy_adoption *ret)
{
    take_item(r, ret, sizeof *ret, adoption_fields, COUNT(adoption_fields));
}

void copy_drop_encode(const struct copy_drop *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_COPY_DROP);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        put_item(out, &items[i], drop_fields, COUNT(drop_fields));
    end_command(out);
}

void take_copy_drop(struct reader *r, struct copy_drop *ret)
{
    take_item(r, ret, sizeof *ret, drop_fields, COUNT(drop_fields));
}

/* An agent chose the values. */
static bool is_possible(const struct copy_confirmation *item)
{
    const bool has_job = item->stage == COPY_ACTIVE || item->stage == COPY_STOOD_DOWN;
    return !id_is_zero(&item->job) && item->start_after_ms >= 0 && item->last_due_ms >= 0 &&
           (has_job ? item->held.version > 0 : item->stage == COPY_FAILED || item->stage == COPY_DROPPED);
}

void copy_confirm_encode(const struct copy_confirmation *items, uint32_t count, struct buffer *out)
{
    uint32_t possible = 0;
    for (uint32_t i = 0; i < count; i++)
        possible += is_possible(&items[i]);
    put_tagged_header(out, COMMAND_COPY_CONFIRM);
    put_u32(out, possible);
    for (uint32_t i = 0; i < count; i++)
        if (is_possible(&items[i]))
            put_item(out, &items[i], confirmation_fields, COUNT(confirmation_fields));
    end_command(out);
}

void take_copy_confirmation(struct reader *r, struct copy_confirmation *ret)
{
    take_item(r, ret, sizeof *ret, confirmation_fields, COUNT(confirmation_fields));
    r->failed |= !is_possible(ret);
}

void copy_fetch_encode(const struct id *job, uint32_t host, struct buffer *out)
{
    put_tagged_header(out, COMMAND_COPY_FETCH);
    put_id(out, job);
    put_u32(out, host);
    end_command(out);
}

void copy_document_encode(const struct id *job, uint32_t host, const struct copy_document *document, struct buffer *out)
{
    put_tagged_header(out, COMMAND_COPY_DOCUMENT);
    put_id(out, job);
    put_u32(out, host);
    put_i64(out, document->anchor_ms);
    put_u8(out, document->enabled != 0);
    put_blob(out, document->document.data, document->document.size);
    end_command(out);
}

void handover_force_encode(const struct id *job, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HANDOVER);
    put_id(out, job);
    end_command(out);
}

void job_delete_keep_lines(struct buffer *command)
{
    command_add_field(command, COMMAND_FIELD_KEEPS_LINES, (struct bytes){"", 0});
}

bool job_may_be_autonomous(const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    if (job_runs_once(rules))
        return job_runs_on_hosts(rules) && !rules->on_all_hosts && job_named_host(rules) == NULL;
    if (rules->cron_entry.size > 0 ? !rules->on_all_hosts : rules->watched)
        return false;
    if (!rules->is_autonomous)
        return true;
    const bool is_gated =
        rules->at_once || rules->at_once_percent || rules->stop_after || rules->stop_after_percent || rules->first;
    return job_runs_on_hosts(rules) && (rules->on_all_hosts || job_named_host(rules) != NULL) && !is_gated &&
           rules->locks.size == 0 && rules->depends_count == 0 && rules->ping_grace_ms == 0;
}
