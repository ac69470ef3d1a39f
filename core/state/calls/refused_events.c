/* The row and the command of refused_events.h. */
#include "state/calls/refused_events.h"

#include "state/rows/fields.h"
#include "state/state_internal.h"

/* The offset of the id, or -1. */
static ptrdiff_t find_id(const char *ids, const char *id)
{
    const size_t size = strlen(ids);
    for (size_t at = 0; at < size; at += REFUSED_ID_DIGITS)
        if (strncmp(ids + at, id, REFUSED_ID_DIGITS) == 0)
            return (ptrdiff_t)at;
    return -1;
}

bool refused_ids_have(const char *ids, const char *id)
{
    return find_id(ids, id) >= 0;
}

bool refused_ids_add(char ids[REFUSED_IDS_SIZE], const char *id)
{
    if (refused_ids_have(ids, id))
        return true;
    const size_t size = strlen(ids);
    if (id[0] == '\0' || size + REFUSED_ID_DIGITS >= REFUSED_IDS_SIZE)
        return false;

    memcpy(ids + size, id, REFUSED_ID_DIGITS);
    ids[size + REFUSED_ID_DIGITS] = '\0';
    return true;
}

void refused_ids_remove(char ids[REFUSED_IDS_SIZE], const char *id)
{
    const ptrdiff_t at = find_id(ids, id);
    if (at < 0)
        return;

    const char *rest = ids + at + REFUSED_ID_DIGITS;
    memmove(ids + at, rest, strlen(rest) + 1);
}

void refused_events_add(struct refused_events *events, const char *id)
{
    if (!refused_ids_add(events->ids, id))
        events->unnamed++;
}

int64_t refused_events_count(const struct refused_events *events)
{
    return events->unnamed + (int64_t)(strlen(events->ids) / REFUSED_ID_DIGITS);
}

void hook_report_encode(uint64_t serial, const struct hook_report *report, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOOK_REPORT);
    put_u64(out, serial);
    put_u8(out, report->has_valid_event);
    put_string(out, report->redelivered);
    put_string(out, report->refused.ids);
    put_u32(out, (uint32_t)report->refused.unnamed);
    put_string(out, report->refused.cause);
    put_string(out, report->refused.signature);
    fields_end(out, fields_begin(out));
}

static const struct member_field event_fields[] = {
    STRING(1, refused_events, ids),
    INT(2, refused_events, unnamed),
    STRING(3, refused_events, cause),
    STRING(4, refused_events, signature),
};

static bool is_possible(const void *row)
{
    const struct refused_events *events = row;
    return events->unnamed >= 0 && strlen(events->ids) % REFUSED_ID_DIGITS == 0;
}

/* Key: the serial of the job. */
const struct row_table refused_events_table = {
    .name = "refused_events",
    .store = STATE_COPIES,
    .key = {KEY_KIND(190), KEY_U64},
    ROW_FIELDS(refused_events, event_fields),
    .limit = {LIMIT_OWNER, "its problem", &problems_table},
    .is_possible = is_possible,
    .needs = {&sched_table, {0}, NULL},
};

enum status state_get_refused_events(struct state_view *view, uint64_t serial, struct refused_events *ret,
                                     struct error *err)
{
    const enum status status = row_get(view, KEY(&refused_events_table, serial), ret, err);
    if (status == STATUS_NOT_FOUND)
        *ret = (struct refused_events){.unnamed = 0};
    return or_absent(status);
}
