/* The count equals the list of GET /jobs?alerts_nobody=true, which asks recipients_leave_out about each job. */
#include "node/api/monitoring/unalerted.h"

#include "state/health/rows.h"

/* Whether the scope has the job. Call it with ascending serials; *cursor starts at 0. */
static bool is_in_scope(const struct attention_scan *scan, uint64_t serial, uint32_t *cursor)
{
    if (scan->entries == NULL)
        return true;

    while (*cursor < scan->entry_count && scan->entries[*cursor].serial < serial)
        ++*cursor;
    return *cursor < scan->entry_count && scan->entries[*cursor].serial == serial;
}

enum status unalerted_count(const struct attention_scan *scan, struct recipient_lookup *lookup, struct state_view *view,
                            uint32_t *ret, struct error *err)
{
    struct recipients recipients;
    TRY(recipients_load(view, RECIPIENTS_NOW, &recipients, err));

    /* The two usual cases need no table. */
    const struct recipient_set sending = recipients_sending(&recipients, TROUBLE_FAILED);
    *ret = recipient_set_is_empty(sending) ? scan->counts.enabled : 0;
    if (recipient_set_is_empty(sending) || recipients_choose_all(&recipients, sending))
        return STATUS_OK;

    const struct recipient_table *table = NULL;
    TRY(recipient_lookup_read(lookup, view, &recipients, &table, err));

    uint32_t count = 0, cursor = 0;
    for (uint32_t i = 0; i < table->count; i++)
        if (!recipient_sets_meet(table->items[i].choosing, sending))
            count += is_in_scope(scan, table->items[i].serial, &cursor);
    *ret = count;
    return STATUS_OK;
}
