/* Fetches inventories and documents of jobs from agents in pieces, and proposes them. */
#include <stdlib.h>

#include "lib/base/logging.h"
#include "lib/crontab/inventory.h"
#include "node/agent_server/server_internal.h"
#include "state/copies/commands.h"
#include "state/inventory/inventory.h"

enum {
    TRANSFERS_MAX = 32,            /* at once on a node; one for each agent */
    TRANSFER_BYTES_MAX = 32 << 20, /* of all of them */
    DOCUMENT_SIZE_MAX = 9 + JOB_DOCUMENT_MAX,
    PIECE_PATIENCE_MS = 10 * 1000,
    TRANSFER_PATIENCE_MS = 5 * 60 * 1000,
    ITEMS_AT_ONCE = 256,
    /* Inventories of one host: a burst, then one in so many ms. */
    INVENTORY_BURST = 30,
    INVENTORY_EVERY_MS = 10 * 1000,
};

struct transfer {
    enum { TRANSFER_FETCHING, TRANSFER_READING, TRANSFER_PROPOSING, TRANSFER_PROPOSED, TRANSFER_ANSWERED } stage;
    struct server_place place;
    struct agent *agent;
    uint64_t number;
    struct protocol_piece whole; /* job, digest and size */
    int64_t begun_ms, asked_ms;
    uint64_t index;      /* ANSWERED: this node must have applied it */
    struct buffer bytes; /* its limit counts towards TRANSFER_BYTES_MAX */
    /* Of an inventory: */
    struct cron_inventory_reader reader;
    struct buffer items; /* struct inventory_item */
    struct inventory_upload *upload;
};

static bool is_inventory(const struct transfer *transfer)
{
    return id_is_zero(&transfer->whole.job);
}

void transfers_forget(struct agent_server *server, struct agent *agent)
{
    struct transfer *transfer = agent->transfers.current;
    server_queue_leave(&agent->transfers.place);
    if (transfer == NULL)
        return;
    agent->transfers.current = NULL;
    server->transfer_bytes -= transfer->bytes.limit;
    server_queue_leave(&transfer->place);
    inventory_upload_free(transfer->upload);
    buffer_deinit(&transfer->bytes);
    buffer_deinit(&transfer->items);
    free(transfer);
    agent_server_wake(server);
}

/* Without `is_done`, a later transfer repeats it. */
static void end(struct agent_server *server, struct transfer *transfer, bool is_done)
{
    struct agent *agent = transfer->agent;
    if (is_inventory(transfer))
        agent->transfers.is_inventory_stale |= !is_done;
    else if (is_done)
        agent->transfers.document = (struct id){0};
    transfers_forget(server, agent);
    agent->has_waiting = true;
    if (is_done)
        agent_wake(server, agent);
}

/* --- fetching --- */

static void ask(struct agent_server *server, struct transfer *transfer)
{
    transfer->asked_ms = server->now_ms;
    agent_send(server, transfer->agent, PROTOCOL_ASK,
               &(struct protocol_piece){transfer->whole.job, .offset = (uint32_t)transfer->bytes.size});
}

static void note_fetched(struct agent_server *server, struct transfer *transfer)
{
    transfer->stage = is_inventory(transfer) ? TRANSFER_READING : TRANSFER_PROPOSING;
    if (is_inventory(transfer))
        transfer->reader = cron_inventory_reader_of(buffer_bytes(&transfer->bytes));
    agent_server_wake(server);
}

/* False: the node has no room for it. */
static bool begin(struct agent_server *server, struct agent *agent)
{
    struct agent_transfers *wanted = &agent->transfers;
    const bool is_document = !id_is_zero(&wanted->document);
    const size_t size = (is_document ? DOCUMENT_SIZE_MAX : wanted->size) + (size_t)1;
    struct transfer *transfer;
    if (server->transfers.count >= TRANSFERS_MAX || server->transfer_bytes + size > TRANSFER_BYTES_MAX ||
        (transfer = malloc(sizeof *transfer)) == NULL)
        return false;
    *transfer = (struct transfer){.agent = agent,
                                  .number = ++server->transfers_begun,
                                  .whole = {wanted->document, .size = wanted->size},
                                  .begun_ms = server->now_ms};
    memcpy(transfer->whole.digest, wanted->digest, PROTOCOL_DIGEST_SIZE);
    buffer_init(&transfer->bytes, size);
    buffer_init(&transfer->items, (CRON_INVENTORY_ENTRIES_MAX + 1) * sizeof(struct inventory_item));
    server->transfer_bytes += size;
    server_queue_add(&server->transfers, &transfer->place);
    server_queue_leave(&wanted->place);
    wanted->current = transfer;
    wanted->is_inventory_stale &= is_document;
    if (is_document || wanted->size > 0)
        ask(server, transfer);
    else
        note_fetched(server, transfer);
    return true;
}

void transfers_take_inventory(struct agent_server *server, struct agent *agent, const struct protocol_piece *inventory)
{
    memcpy(agent->transfers.digest, inventory->digest, PROTOCOL_DIGEST_SIZE);
    agent->transfers.size = inventory->size;
    agent->transfers.is_inventory_stale = true;
    agent_wake(server, agent);
}

void transfers_take_piece(struct agent_server *server, struct agent *agent, const struct protocol_piece *piece)
{
    struct transfer *transfer = agent->transfers.current;
    if (transfer == NULL || transfer->stage != TRANSFER_FETCHING || piece->offset != transfer->bytes.size ||
        id_compare(&piece->job, &transfer->whole.job) != 0)
        return; /* the answer for a transfer that was given up */
    struct protocol_piece *whole = &transfer->whole;
    if (piece->offset == 0 && !is_inventory(transfer))
        *whole = *piece;
    if (piece->size != whole->size || memcmp(piece->digest, whole->digest, PROTOCOL_DIGEST_SIZE) != 0) {
        if (is_inventory(transfer))
            transfers_take_inventory(server, agent, piece);
        end(server, transfer, false);
        return;
    }
    const size_t rest = whole->size - transfer->bytes.size;
    if (whole->size >= transfer->bytes.limit ||
        piece->data.size != (rest < PROTOCOL_PIECE_MAX ? rest : PROTOCOL_PIECE_MAX)) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL, "the agent sent a piece of the wrong size");
        return;
    }
    if (rest > 0)
        buffer_append(&transfer->bytes, piece->data.data, piece->data.size);
    if (transfer->bytes.failed != STATUS_OK)
        end(server, transfer, false);
    else if (transfer->bytes.size < whole->size)
        ask(server, transfer);
    else
        note_fetched(server, transfer);
}

bool transfers_want_document(struct agent_server *server, struct agent *agent, const struct id *job)
{
    if (!id_is_zero(&agent->transfers.document))
        return false;
    agent->transfers.document = *job;
    agent_wake(server, agent);
    return true;
}

/* False also if it must wait. */
static bool needs_inventory(struct agent_server *server, struct agent *agent)
{
    struct agent_transfers *wanted = &agent->transfers;
    struct inventory_head head = {.version = 0};
    struct error ignored; /* it stays stale */
    if (!wanted->is_inventory_stale)
        return false;
    enum status status = state_get_inventory(&server->view, agent->serial, &head, &ignored);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        wanted->is_inventory_stale =
            memcmp(head.digest, wanted->digest, PROTOCOL_DIGEST_SIZE) != 0 || (wanted->size == 0 && head.entries > 0);
    agent->has_waiting |= wanted->is_inventory_stale;
    return wanted->is_inventory_stale &&
           agent_server_may_spend(server, &agent->spent.inventories_ms, INVENTORY_BURST, INVENTORY_EVERY_MS);
}

void transfers_look(struct agent_server *server, struct agent *agent)
{
    struct agent_transfers *wanted = &agent->transfers;
    if (wanted->current != NULL)
        return;
    if (!id_is_zero(&wanted->document))
        server_queue_add(&server->document_wishes, &wanted->place);
    else if (wanted->place.queue == NULL && needs_inventory(server, agent))
        server_queue_add(&server->inventory_wishes, &wanted->place);
}

/* --- proposing --- */

static void read_items(struct agent_server *server, struct transfer *transfer)
{
    struct buffer *items = &transfer->items;
    struct cron_item item;
    for (int i = 0; cron_inventory_next(&transfer->reader, &item);) {
        const struct inventory_item read = {cron_entry_id(item.entry_bytes), item.entry_bytes, item.place_bytes};
        buffer_append(items, &read, sizeof read);
        if (!cron_obstacle_is_ignored(item.place.obstacle))
            lines_note_entry(server, transfer->agent, &read.id);
        if (++i == ITEMS_AT_ONCE)
            return;
    }
    if (transfer->reader.failed) {
        if (agent_server_may_log(server, &server->inventory_logged_ms))
            LOG_WARN("the inventory of a host is not valid, and is ignored",
                     LOG_STRING("name", transfer->agent->identity.name));
        end(server, transfer, true);
        return;
    }
    transfer->stage = TRANSFER_PROPOSING;
    if (items->failed == STATUS_OK)
        transfer->upload =
            inventory_upload_new(transfer->agent->serial, transfer->whole.digest, (void *)items->data,
                                 (uint32_t)(items->size / sizeof(struct inventory_item)), transfer->reader.notes);
    if (transfer->upload == NULL)
        end(server, transfer, false);
}

static void on_outcome(void *arg, uint64_t number, const struct outcome *outcome)
{
    struct agent_server *server = arg;
    for (struct server_place *place = server->transfers.first; place != NULL; place = place->next) {
        struct transfer *transfer = OWNER_OF(place, transfer, place);
        if (transfer->number != number)
            continue;
        transfer->stage = TRANSFER_ANSWERED;
        transfer->index = outcome->result.index;
        if (outcome->status != STATUS_OK || !is_inventory(transfer))
            end(server, transfer, outcome->status == STATUS_OK);
        agent_server_wake(server);
        return;
    }
}

static enum status encode_document(const struct transfer *transfer, struct buffer *out, bool *ret_is_done)
{
    struct reader r = reader_of(transfer->bytes.data, transfer->bytes.size);
    struct copy_document document = {.anchor_ms = take_i64(&r)};
    document.enabled = take_u8(&r) != 0;
    *ret_is_done = r.failed; /* the agent has no such copy, and says so in a COPY */
    if (!r.failed) {
        document.document = (struct bytes){r.at, (size_t)(r.end - r.at)};
        copy_document_encode(&transfer->whole.job, transfer->agent->serial, &document, out);
    }
    return out->failed;
}

static void propose(struct agent_server *server, struct transfer *transfer)
{
    struct buffer command;
    struct error ignored; /* the cluster logs why it takes nothing */
    bool is_done = false;
    buffer_init(&command, ENTRY_SIZE_MAX);
    enum status status = is_inventory(transfer)
                             ? inventory_upload_next(transfer->upload, &server->view, &command, &is_done, &ignored)
                             : encode_document(transfer, &command, &is_done);
    transfer->stage = command.size > 0 ? TRANSFER_PROPOSED : TRANSFER_PROPOSING;
    if (status == STATUS_OK && command.size > 0)
        status = cluster_propose(server->config.cluster, PROPOSE_DECISION, buffer_bytes(&command),
                                 (struct waiter){on_outcome, server, transfer->number}, &ignored);
    buffer_deinit(&command);
    if (status != STATUS_OK || is_done)
        end(server, transfer, status == STATUS_OK);
}

/* False: it waits. */
static bool go_on(struct agent_server *server, struct transfer *transfer)
{
    if (server->now_ms - transfer->begun_ms > TRANSFER_PATIENCE_MS ||
        (transfer->stage == TRANSFER_FETCHING && server->now_ms - transfer->asked_ms > PIECE_PATIENCE_MS))
        end(server, transfer, false);
    else if (transfer->stage == TRANSFER_READING)
        read_items(server, transfer);
    else if (transfer->stage == TRANSFER_PROPOSING ||
             (transfer->stage == TRANSFER_ANSWERED && transfer->index <= server->applied_index))
        propose(server, transfer);
    else
        return false;
    return true;
}

bool transfers_work(struct agent_server *server, struct turn_slice slice)
{
    bool has_worked = false;
    for (uint32_t left = server->transfers.count; left > 0 && !turn_slice_is_over(slice); left--) {
        struct server_place *place = server->transfers.first;
        server_queue_leave(place);
        server_queue_add(&server->transfers, place);
        has_worked |= go_on(server, OWNER_OF(place, transfer, place));
    }
    struct server_place *wish;
    while (((wish = server->document_wishes.first) != NULL || (wish = server->inventory_wishes.first) != NULL) &&
           begin(server, OWNER_OF(wish, agent, transfers.place)))
        continue;
    return has_worked || turn_slice_is_over(slice);
}
