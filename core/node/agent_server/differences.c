/* Proposes the differences of a host (state/differences/differences.h) where the state has other ones. */
#include <string.h>

#include "node/agent_server/server_internal.h"
#include "state/differences/rows.h"

enum {
    ALL_KINDS = (1 << DIFFERENCE_KIND_COUNT) - 1,
    BATCH_BYTES_MAX = 256 << 10, /* and the lists of one more host */
    /* Log entries for one host: a burst, then one in so many ms. */
    CHANGES_BURST = 20,
    CHANGE_EVERY_MS = 10 * 1000,
};

/* The set makes the texts safe and the list sound. A newer agent may have further kinds. */
void differences_take(struct agent_server *server, struct agent *agent, const struct protocol_differences *message)
{
    struct reader list = reader_of(message->list.data, message->list.size);
    struct differences *set = &agent->differences.set;
    struct difference item;
    if (message->kind < DIFFERENCE_FIRST_OF_AGENT || message->kind >= DIFFERENCE_KIND_COUNT)
        return;
    differences_clear(set, message->kind);
    for (int i = 0; i < DIFFERENCES_OF_KIND_MAX && difference_take(&list, message->kind, &item); i++)
        differences_put(set, item.kind, &item.job, item.file, item.remedy, "%s", item.text);
    if (!reader_done(&list))
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL,
                     "the agent sent a list of differences that is not valid");
}

void differences_tick(struct agent_server *server, struct agent *agent)
{
    struct agent_differences *of = &agent->differences;
    if (server->now_ms - of->served_ms >= DIFFERENCES_PATIENCE_MS) { /* an older agent reports none */
        of->set.changed |= ALL_KINDS & ~of->set.checked;
        of->set.checked = ALL_KINDS;
    }
    if (of->set.changed != 0 && of->place.queue == NULL)
        outbox_add(server, OUTBOX_DIFFERENCES, &of->place);
}

/* False: it must be compared again. */
static bool encode_kind(struct agent_server *server, struct agent *agent, enum difference_kind kind,
                        struct buffer *list, struct buffer *out)
{
    struct bytes stored;
    struct error ignored; /* the next tick tries again */
    buffer_clear(list);
    differences_encode(&agent->differences.set, kind, list);
    if (list->failed || state_get_differences(&server->view, agent->serial, kind, &stored, &ignored) != STATUS_OK)
        return false;
    if (stored.size == list->size && (stored.size == 0 || memcmp(stored.data, list->data, stored.size) == 0))
        return true;
    if (!agent_server_may_spend(server, &agent->spent.differences_ms, CHANGES_BURST, CHANGE_EVERY_MS))
        return false;
    if (out->size == 0)
        host_differences_begin(out);
    host_differences_add(out, agent->serial, agent->number, kind, buffer_bytes(list));
    agent->differences.proposed |= 1u << kind;
    return true;
}

void differences_encode_batch(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct server_place *place;
    struct buffer list;
    buffer_init(&list, DIFFERENCES_LIST_MAX);
    while (out->size < BATCH_BYTES_MAX && (place = outbox_take(outbox)) != NULL) {
        struct agent *agent = OWNER_OF(place, agent, differences.place);
        uint32_t *changed = &agent->differences.set.changed;
        for (enum difference_kind kind = 0; kind < DIFFERENCE_KIND_COUNT; kind++)
            if ((*changed >> kind & 1) != 0 && encode_kind(server, agent, kind, &list, out))
                *changed &= ~(1u << kind);
    }
    buffer_deinit(&list);
    outbox->is_needless = out->size == 0 && out->failed == STATUS_OK;
    if (out->size > 0)
        host_differences_end(out);
}

void differences_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct agent_differences *of = &OWNER_OF(place, agent, differences.place)->differences;
    (void)server;
    of->set.changed |= has_failed ? of->proposed : 0;
    of->proposed = 0;
}
