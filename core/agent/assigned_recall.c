/* A restored cluster lacks the results that the old one had stored. The agent reports them again from its journal. */
#include "agent/assigned.h"
#include "agent/keeper.h"

/* An earlier attempt would end the run with its failure. */
static bool has_later_attempt(const struct journal *journal, const struct journal_record *record)
{
    for (const struct journal_entry *entry = journal->entries; entry < journal->entries + JOURNAL_RECORDS; entry++)
        if (entry->attempt > record->attempt && id_compare(&entry->execution, &record->execution) == 0)
            return true;
    return false;
}

static bool is_wanted(const struct keeper *keeper, const struct journal_record *record,
                      const struct protocol_welcome *welcome)
{
    return !record->is_open && record->outcome != RUN_SKIPPED && record->closed_ms > welcome->recall_acked_after_ms &&
           id_time_ms(&record->execution) <= welcome->recall_runs_until_ms &&
           !has_later_attempt(&keeper->journal, record) &&
           assigned_find(&keeper->assigned, &(struct protocol_attempt){record->execution, record->attempt}) == NULL;
}

void assigned_recall(struct keeper *keeper, const struct protocol_welcome *welcome)
{
    int newest_first[JOURNAL_RECORDS], count = 0;
    struct buffer open;
    if (welcome->recall_runs_until_ms == 0)
        return;
    for (int index = -1; (index = journal_older(&keeper->journal, index)) >= 0;)
        newest_first[count++] = index;
    buffer_init(&open, PROTOCOL_OPEN_MAX * PROTOCOL_OPEN_SIZE);
    while (count > 0) {
        struct journal_record record;
        if (!journal_read(&keeper->journal, newest_first[--count], &record) || !is_wanted(keeper, &record, welcome))
            continue;
        struct assigned *assigned = assigned_append(&keeper->assigned);
        if (assigned == NULL)
            break;
        record.has_lease = false;
        assigned->record = record;
        protocol_open_add(&open, &(struct protocol_attempt){record.execution, record.attempt});
    }
    if (open.size > 0)
        uplink_send(&keeper->connection.uplink, PROTOCOL_RECALLED, &(struct protocol_recalled){buffer_bytes(&open)});
    buffer_deinit(&open);
}
