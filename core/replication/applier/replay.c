#include "replication/applier/replay.h"

#include <stdlib.h>

#include "lib/base/limits.h"
#include "lib/base/logging.h"

struct replay {
    struct state *state;
    struct state_entry *entries; /* APPLY_ENTRIES_MAX elements */
    struct apply_result *results;
    struct state_changes changes;
    struct buffer bytes;
    uint32_t count;
    uint64_t total, until;
    struct error *err;
    enum status status;
};

static void flush_replay(struct replay *replay)
{
    size_t offset = 0;
    if (replay->count == 0 || replay->status != STATUS_OK)
        return;
    for (uint32_t i = 0; i < replay->count; i++) { /* the buffer may have moved while it grew */
        replay->entries[i].command.data = replay->bytes.data + offset;
        offset += replay->entries[i].command.size;
    }
    replay->status =
        state_apply(replay->state, replay->entries, replay->count, replay->results, &replay->changes, replay->err);
    replay->total += replay->count;
    replay->count = 0;
    buffer_clear(&replay->bytes);
    state_changes_clear(&replay->changes);
}

static bool replay_entry(void *arg, const struct log_entry *entry)
{
    struct replay *replay = arg;
    struct bytes command = log_entry_command(entry->type, entry->data);
    if (entry->index > replay->until)
        return false;
    if (replay->count == APPLY_ENTRIES_MAX ||
        (replay->count > 0 && replay->bytes.size + command.size > APPLY_BYTES_MAX))
        flush_replay(replay);
    if (replay->status != STATUS_OK)
        return false;
    buffer_append(&replay->bytes, command.data, command.size);
    if (replay->bytes.failed != STATUS_OK) {
        replay->status = error_set(replay->err, replay->bytes.failed, "out of memory for entry %llu",
                                   (unsigned long long)entry->index);
        return false;
    }
    replay->entries[replay->count++] =
        (struct state_entry){.index = entry->index, .term = entry->term, .command = {NULL, command.size}};
    return true;
}

static void begin_replay(struct replay *replay, struct state *state, uint64_t until, struct error *err)
{
    *replay = (struct replay){.state = state, .until = until, .err = err};
    replay->entries = calloc(APPLY_ENTRIES_MAX, sizeof *replay->entries);
    replay->results = calloc(APPLY_ENTRIES_MAX, sizeof *replay->results);
    state_changes_init(&replay->changes);
    buffer_init(&replay->bytes, APPLY_BYTES_MAX + ENTRY_SIZE_MAX);
    if (replay->entries == NULL || replay->results == NULL)
        replay->status = error_no_memory(err);
}

static enum status end_replay(struct replay *replay)
{
    flush_replay(replay);
    buffer_deinit(&replay->bytes);
    state_changes_deinit(&replay->changes);
    free(replay->results);
    free(replay->entries);
    return replay->status == STATUS_OK ? STATUS_OK : error_wrap(replay->err, "replay the log");
}

enum status replay_log(struct state *state, struct log *log, uint64_t until, struct error *err)
{
    struct replay replay;
    begin_replay(&replay, state, until, err);
    enum status status = replay.status;
    if (status == STATUS_OK)
        status = log_replay(log, state_applied(state).index + 1, replay_entry, &replay, err);
    if (replay.status == STATUS_OK)
        replay.status = status;
    status = end_replay(&replay);
    if (replay.total > 0 && log_last(log)->index > 1) /* a new cluster has one entry */
        LOG_INFO("replayed the log", LOG_U64("entries", replay.total));
    return status;
}

enum status replay_salvaged(struct state *state, const struct log_salvage *log, uint64_t until, struct error *err)
{
    struct replay replay;
    begin_replay(&replay, state, until, err);
    size_t at = log_salvage_after(log, state_applied(state).index);
    while (at < log->count && replay_entry(&replay, &log->entries[at]))
        at++;
    return end_replay(&replay);
}
