/* Passes entries from the core to the log and to the applier. They stay in the batch that was written until
 * they are committed, so that they need not be read back from disk. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/fatal.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

enum {
    TICKS_MIN = 2,
    BEATS_PER_ELECTION = 5,
    MESSAGE_BYTES_MAX = 1 << 20,
    INFLIGHT_MESSAGES_MAX = 128,
    INFLIGHT_BYTES_MAX = 8 << 20,
    CACHE_BYTES = 16 << 20,
};

/* --- batches --- */

static struct entry_batch *take_batch(struct consensus *consensus)
{
    struct error err;
    struct entry_batch *batch = batch_queue_pop(&consensus->free_batches);
    if (batch == NULL && entry_batch_new(&batch, &err) != STATUS_OK)
        fatal("out of memory for a batch of the log", &err);
    return batch;
}

static void account(struct consensus *consensus, struct entry_batch *batch)
{
    batch->accounted = batch->bytes.size;
    consensus->waiting_bytes += batch->accounted;
}

static void recycle(struct consensus *consensus, struct entry_batch *batch)
{
    consensus->waiting_bytes -= batch->accounted;
    batch->accounted = 0;
    entry_batch_clear(batch);
    batch_queue_push(&consensus->free_batches, batch);
}

/* --- entries that the state does not have yet --- */

struct loading {
    struct consensus *consensus;
    struct entry_batch *batch; /* the last batch of consensus->durable */
};

static bool load_entry(void *arg, const struct log_entry *entry)
{
    struct loading *loading = arg;
    struct error err;
    if (loading->batch == NULL || loading->batch->count == APPLY_ENTRIES_MAX ||
        loading->batch->bytes.size > APPLY_BYTES_MAX) {
        loading->batch = take_batch(loading->consensus);
        batch_queue_push(&loading->consensus->durable, loading->batch);
    }
    if (entry_batch_add(loading->batch, entry, &err) != STATUS_OK)
        fatal("out of memory for the entries that the state lacks", &err);
    return true;
}

/* They are applied once a leader says that they are committed. */
static enum status load_entries(struct consensus *consensus, struct error *err)
{
    struct loading loading = {.consensus = consensus};
    uint64_t applied = state_applied(applier_state(consensus->config.applier)).index;
    enum status status = log_replay(consensus->config.log, applied + 1, load_entry, &loading, err);
    for (struct entry_batch *batch = consensus->durable.head; batch != NULL; batch = batch->next)
        account(consensus, batch);
    return status;
}

/* --- making the core --- */

static enum status refuse_boot(enum status status, struct error *err)
{
    if (status == STATUS_NO_MEMORY)
        return error_set(err, status, "out of memory");
    return error_set(err, STATUS_CORRUPT,
                     "the log's terms, positions or configurations contradict each other; " LOG_MEND);
}

static uint16_t ticks_of(int64_t ms, int64_t least)
{
    int64_t ticks = ms / CORE_TICK_MS;
    return (uint16_t)(ticks < least ? least : ticks); /* at most 60,000: the configuration allows 10 minutes */
}

/* A leader must never be silent for longer than heartbeat_timeout, so it sends heartbeats more often. */
static uint16_t heartbeat_ticks(const struct consensus_config *config)
{
    int64_t often = config->election_timeout_ms / BEATS_PER_ELECTION;
    return ticks_of(config->heartbeat_timeout_ms < often ? config->heartbeat_timeout_ms : often, 1);
}

enum status entries_make_core(struct consensus *consensus, struct error *err)
{
    struct raft_boot boot;
    enum status status =
        log_boot(consensus->config.log, state_applied(applier_state(consensus->config.applier)).index, &boot, err);
    if (status == STATUS_OK && !consensus->is_alone)
        status = load_entries(consensus, err);
    if (status != STATUS_OK)
        return status;
    struct raft_config config = {
        .id = consensus->node,
        .election_ticks = ticks_of(consensus->config.election_timeout_ms, TICKS_MIN),
        .heartbeat_ticks = heartbeat_ticks(&consensus->config),
        .max_message_bytes = MESSAGE_BYTES_MAX,
        .max_inflight_messages = INFLIGHT_MESSAGES_MAX,
        .max_inflight_bytes = INFLIGHT_BYTES_MAX,
        .max_uncommitted_bytes = PROPOSAL_BYTES_MAX / 4 * 3,
        .max_reads = READS_MAX + READS_FOR_BEATS,
        .cache_bytes = CACHE_BYTES,
    };
    random_bytes_secure(&config.seed, sizeof config.seed);
    status = raft_new(&config, &boot, &consensus->raft);
    return status == STATUS_OK ? STATUS_OK : refuse_boot(status, err);
}

/* --- writes --- */

/* A new leader has replaced these entries. Their proposers are answered when the new entry at their index is
 * applied. */
static void drop_from(struct consensus *consensus, uint64_t from)
{
    struct batch_queue kept;
    struct entry_batch *batch;
    batch_queue_init(&kept);
    while ((batch = batch_queue_pop(&consensus->durable)) != NULL) {
        uint64_t first = entry_batch_first(batch);
        if (first >= from) {
            recycle(consensus, batch);
            continue;
        }
        entry_batch_keep(batch, (uint32_t)(from - first));
        batch_queue_push(&kept, batch);
    }
    batch_queue_move(&consensus->durable, &kept);
}

static void write_batch(struct consensus *consensus, struct entry_batch *batch)
{
    consensus->submitted_seq = batch->seq;
    slow_writes_submit(consensus);
    log_append(consensus->config.log, batch);
}

void entries_write(struct consensus *consensus, const struct raft_output *out)
{
    struct error err;
    struct entry_batch *batch = take_batch(consensus);
    batch->seq = out->seq;
    batch->committed = raft_commit(consensus->raft);
    batch->truncate_from = out->truncate_from;
    batch->hard_changed = out->hard_changed;
    batch->hard = out->hard;
    if (out->truncate_from != 0)
        open_edits_truncate(&consensus->open_edits, out->truncate_from);
    for (uint32_t i = 0; i < out->append_count; i++) {
        const struct raft_entry *made = &out->append[i];
        struct log_entry entry = {.index = made->id.index,
                                  .term = made->id.term,
                                  .type = made->type,
                                  .hash = made->hash,
                                  .data = {made->data, made->size}};
        if (entry_batch_add(batch, &entry, &err) != STATUS_OK)
            fatal("a batch of the log does not fit", &err); /* the core holds back entries that would not fit */
        if (out->role == RAFT_LEADER && made->type == RAFT_ENTRY_NORMAL)
            open_edits_note(&consensus->open_edits, entry.data, entry.index);
    }
    account(consensus, batch);
    if (out->truncate_from != 0) {
        drop_from(consensus, out->truncate_from);
        assert(consensus->truncation_count < RAFT_BATCHES_MAX); /* the core hands out no more batches than that */
        consensus->truncations[consensus->truncation_count++] = (struct truncation){out->seq, out->truncate_from};
        bool is_lower = consensus->replaced_from == 0 || out->truncate_from < consensus->replaced_from;
        consensus->replaced_from = is_lower ? out->truncate_from : consensus->replaced_from;
    }
    if (install_is_under_way(consensus)) /* the core relies on this order */
        batch_queue_push(&consensus->held, batch);
    else
        write_batch(consensus, batch);
}

void entries_write_held(struct consensus *consensus)
{
    struct entry_batch *batch;
    while ((batch = batch_queue_pop(&consensus->held)) != NULL)
        write_batch(consensus, batch);
}

/* Counts the entries of a written batch that no later batch has dropped. A batch submitted before a truncation may
 * have dropped entries, even at indexes that were appended again since. */
static uint32_t still_valid(struct consensus *consensus, const struct entry_batch *batch)
{
    uint32_t done = 0;
    uint64_t from = UINT64_MAX;
    if (batch->seq == 0)
        return batch->count;
    while (done < consensus->truncation_count && consensus->truncations[done].seq <= batch->seq)
        done++; /* all batches from before it are written */
    consensus->truncation_count -= done;
    memmove(consensus->truncations, consensus->truncations + done,
            consensus->truncation_count * sizeof consensus->truncations[0]);
    for (uint32_t i = 0; i < consensus->truncation_count; i++)
        from = consensus->truncations[i].from < from ? consensus->truncations[i].from : from;
    if (batch->count == 0 || entry_batch_last(batch) < from)
        return batch->count;
    uint64_t first = entry_batch_first(batch);
    return first < from ? (uint32_t)(from - first) : 0;
}

static void entered(struct consensus *consensus, const struct id *cluster_id)
{
    consensus->cluster_id = *cluster_id;
    consensus->config.ops.entered(consensus->config.ops.arg, cluster_id);
}

void entries_take_durable(struct consensus *consensus)
{
    struct batch_queue written;
    struct entry_batch *batch;
    batch_queue_init(&written);
    log_take(consensus->config.log, &written);
    while ((batch = batch_queue_pop(&written)) != NULL) {
        if (batch->install != NULL)
            install_switched(consensus);
        if (batch->seq != 0) {
            consensus->stored_seq = batch->seq;
            slow_writes_finish(consensus);
            raft_persisted(consensus->raft, batch->seq);
        }
        if (!id_is_zero(&batch->cluster_id))
            entered(consensus, &batch->cluster_id);
        entry_batch_keep(batch, still_valid(consensus, batch));
        if (batch->count > 0)
            batch_queue_push(&consensus->durable, batch);
        else
            recycle(consensus, batch);
    }
}

/* A snapshot has replaced the log. */
void entries_forget_log(struct consensus *consensus)
{
    drop_from(consensus, 0);
    consensus->truncation_count = 0;
    consensus->given_index = consensus->applied_index;
    proposals_forget(consensus->proposals);
}

void entries_note_removed(struct consensus *consensus, bool removed)
{
    struct entry_batch *batch = take_batch(consensus);
    batch->removed = removed ? REMOVED_YES : REMOVED_NO;
    log_append(consensus->config.log, batch);
}

struct id consensus_cluster_id(const struct consensus *consensus)
{
    return consensus->cluster_id;
}

void consensus_enter(struct consensus *consensus, const struct id *cluster_id)
{
    struct entry_batch *batch = take_batch(consensus);
    batch->cluster_id = *cluster_id;
    log_append(consensus->config.log, batch);
}

/* --- applies --- */

/* The committed part of a batch; the rest keeps waiting. */
static struct entry_batch *split(struct consensus *consensus, struct entry_batch *batch, uint64_t last)
{
    struct error err;
    struct entry_batch *front = take_batch(consensus);
    if (entry_batch_split(batch, (uint32_t)(last - entry_batch_first(batch) + 1), front, &err) != STATUS_OK)
        fatal("out of memory for a batch to apply", &err);
    account(consensus, front);
    return front;
}

void entries_apply(struct consensus *consensus, uint64_t first, uint64_t last)
{
    struct batch_queue committed;
    batch_queue_init(&committed);
    while (first <= last) {
        struct entry_batch *batch = consensus->durable.head;
        assert(batch != NULL && entry_batch_first(batch) == first);
        if (entry_batch_last(batch) > last)
            batch = split(consensus, batch, last);
        else
            batch = batch_queue_pop(&consensus->durable);
        first = entry_batch_last(batch) + 1;
        batch_queue_push(&committed, batch);
    }
    consensus->given_index = last;
    applier_submit(consensus->config.applier, &committed);
}

void entries_recycle(struct consensus *consensus)
{
    struct batch_queue spent;
    struct entry_batch *batch;
    batch_queue_init(&spent);
    if (!applier_is_started(consensus->config.applier))
        return;
    applier_take_free(consensus->config.applier, &spent);
    while ((batch = batch_queue_pop(&spent)) != NULL)
        recycle(consensus, batch);
}

void entries_want(struct consensus *consensus, const struct raft_output *out)
{
    struct raft_fetch refused[RAFT_MEMBERS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < out->fetch_count; i++) {
        const struct raft_fetch *fetch = &out->fetches[i];
        if (log_read(consensus->config.log, fetch->peer, fetch->from, fetch->max_bytes) != STATUS_OK)
            refused[count++] = *fetch;
    }
    for (uint32_t i = 0; i < count; i++)
        raft_fetched(consensus->raft, refused[i].peer, 0, NULL, 0);
}

void entries_take_fetched(struct consensus *consensus)
{
    struct log_fetch *fetch;
    while ((fetch = log_take_read(consensus->config.log)) != NULL) {
        if (fetch->peer == SNAPSHOT_LOG_READER)
            snapshots_fetched(consensus->snapshots, fetch);
        else
            raft_fetched(consensus->raft, fetch->peer, fetch->previous_hash, fetch->entries, fetch->count);
        log_fetch_free(fetch);
    }
}
