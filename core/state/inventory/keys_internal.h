/* Keys and rows of inventories, which share the table `copies`, and the command that changes them. Numbers are on
 * disk: append only. */
#ifndef CHRONOS_STATE_INVENTORY_KEYS_INTERNAL_H
#define CHRONOS_STATE_INVENTORY_KEYS_INTERNAL_H

#include "state/hosts/keys_internal.h"
#include "state/inventory/inventory.h"

/* Key = u8 kind and the parts below. Each row begins with the format byte. */
enum inventory_kind {
    INVENTORY_HEAD = 64, /* host; struct inventory_head */
    INVENTORY_NOTES,     /* host; the bytes */
    INVENTORY_ENTRY,     /* id; the bytes */
    INVENTORY_COUNT,     /* id; number row: the hosts that have it */
    INVENTORY_PLACES,    /* host, id; u32 size of the entry, then the places as blobs */
    INVENTORY_USE,       /* id, host; number row: 0 */
    INVENTORY_GONE,      /* host: it is removed, and its entries are not freed yet; number row: 0 */
    INVENTORY_KIND_END
};
static inline bool is_inventory_key(struct bytes key) /* of the table `copies` */
{
    return key.size > 0 && *(const uint8_t *)key.data >= INVENTORY_HEAD;
}
enum { PLACES_FRONT_SIZE = 5 };

/* `host` 0 and `id` NULL are left out, so that the key can be the front of others. */
struct fleet_key inventory_key(enum inventory_kind kind, uint32_t host, const struct id *id);
void inventory_head_encode(const struct inventory_head *head, struct buffer *out);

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

/* As hosts_check_row and hosts_row_needs. */
must_use enum status inventory_check_row(struct bytes key, struct bytes row, struct error *err);
bool inventory_row_needs(struct bytes key, enum state_table *ret_table, struct fleet_key *ret_key);

#endif
