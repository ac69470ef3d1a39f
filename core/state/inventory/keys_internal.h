/* A row of the inventory, and the command that changes it. */
#ifndef CHRONOS_STATE_INVENTORY_KEYS_INTERNAL_H
#define CHRONOS_STATE_INVENTORY_KEYS_INTERNAL_H

#include "state/hosts/keys_internal.h"
#include "state/inventory/inventory.h"

struct entry_places {
    uint32_t entry_size;
    struct bytes places; /* a blob for each */
};

/* The body of INVENTORY is this, then changes up to its end. STALE: the head has another version, or an entry without
 * bytes has gone. NOT_FOUND: the host is removed. */
struct inventory_command {
    uint32_t host, left_out;
    int64_t version, upload;
    uint8_t digest[INVENTORY_DIGEST_SIZE]; /* zero: more commands follow */
    bool sets_notes;
    struct bytes notes;
};
void take_inventory_command(struct reader *r, struct inventory_command *ret);
struct inventory_change {
    struct id id;
    struct bytes entry;  /* empty: the state has it */
    struct bytes places; /* empty: the host has it no more */
};
struct inventory_change take_inventory_change(struct reader *r);

#endif
