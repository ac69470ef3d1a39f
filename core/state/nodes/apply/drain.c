/* DRAIN: the set of members that are to leave the cluster. It has raft ids: each belongs to one data directory, so a
 * new node with the name of a removed one is not affected. With a name, also the names of removed nodes
 * (removed.c). */
#include <string.h>

#include "state/apply/apply_internal.h"
#include "state/nodes/replacement.h"

static enum status load(struct apply *a, uint8_t ret[META_DRAINING_SIZE])
{
    struct bytes row;
    enum status status = apply_get(a, META_KEY(META_DRAINING), &row);
    if (status == STATUS_NOT_FOUND) {
        memset(ret, 0, META_DRAINING_SIZE);
        return STATUS_OK;
    }
    if (status)
        return status;
    memcpy(ret, row.data, META_DRAINING_SIZE);
    return STATUS_OK;
}

/* The element with the raft id; NULL: none. */
static uint8_t *place_of(uint8_t row[META_DRAINING_SIZE], uint64_t node)
{
    for (int i = 0; i < COMMAND_NODES_MAX; i++)
        if (load_le64(row + 8 * i) == node)
            return row + 8 * i;
    return NULL;
}

static enum status note_draining(struct apply *a, const struct drain *drain)
{
    uint8_t row[META_DRAINING_SIZE];
    enum status status = load(a, row);
    if (status)
        return status;
    uint8_t *place = place_of(row, drain->node);
    if ((place != NULL) == drain->is_leaving)
        return STATUS_OK;
    if (place == NULL)
        place = place_of(row, 0);
    if (place == NULL)
        return apply_refuse(a, STATUS_TOO_MANY);
    a->changes->draining = true;
    store_le64(place, drain->is_leaving ? drain->node : 0);
    return apply_put(a, META_KEY(META_DRAINING), &(struct bytes){row, sizeof row});
}

enum status apply_drain(struct apply *a)
{
    struct drain drain = take_drain(&a->body);
    struct bytes given = a->own.values[COMMAND_FIELD_NODE - COMMAND_FIELD_OWN];
    char name[NODE_TEXT_SIZE];
    bool has_name = given.data != NULL;
    if (!reader_done(&a->body) || (drain.node == 0 && !has_name) ||
        (has_name && !take_text_value(given, name, sizeof name)))
        return apply_malformed(a);
    enum status status = drain.node != 0 ? note_draining(a, &drain) : STATUS_OK;
    if (status || a->result->status || !has_name)
        return status;
    return note_removed(a, name, drain.is_leaving);
}
