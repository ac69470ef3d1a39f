/* What cron and systemd run on the hosts (feature level 3; docs/internals/formats.md, "Inventory"). The state does not
 * look into entries, places and notes; the module `cron` defines their bytes. An entry is stored once for all hosts
 * that have it, and goes with the last one. Readers follow the rules of state/hosts/read.h. */
#ifndef CHRONOS_STATE_INVENTORY_INVENTORY_H
#define CHRONOS_STATE_INVENTORY_INVENTORY_H

#include "state/state.h"

enum {
    INVENTORY_DIGEST_SIZE = 32,
    /* Of one host. What exceeds them is left out and counted. */
    INVENTORY_HOST_ITEMS_MAX = 10000,
    INVENTORY_HOST_BYTES_MAX = 16 << 20,   /* entries and places, also the shared ones */
    INVENTORY_ITEM_BYTES_MAX = 128 * 1024, /* an entry with all its places */
    INVENTORY_NOTES_BYTES_MAX = 64 * 1024,
};

/* One line or timer of a host. */
struct inventory_item {
    struct id id;       /* a digest of `entry` that the node has computed, never one that the agent names */
    struct bytes entry; /* what is equal on all hosts; not empty */
    struct bytes place; /* what belongs to this host: path, line and so on */
};

struct inventory_head {
    int64_t version;                       /* each command adds 1 */
    uint8_t digest[INVENTORY_DIGEST_SIZE]; /* as the agent names its inventory; zero while an upload is incomplete */
    int64_t changed_ms;                    /* the leader's wall clock */
    int64_t entries, bytes;
    int64_t left_out; /* items beyond the limits */
    int64_t upload;   /* a random number that names the upload of the newest command */
};

/* --- storing --- */

/* Turns the whole inventory of a host into commands with the differences to the state. A command changes at most
 * HOST_BATCH_MAX entries, and has the bytes of an entry only if no host has it yet. */
struct inventory_upload;
/* Items may come in any order, and several may have one id. The array is copied; the bytes of items and notes are
 * borrowed until _free. Notes above their limit are dropped. NULL: out of memory. */
struct inventory_upload *inventory_upload_new(uint32_t host, const uint8_t digest[INVENTORY_DIGEST_SIZE],
                                              const struct inventory_item *items, uint32_t count, struct bytes notes);
void inventory_upload_free(struct inventory_upload *upload); /* accepts NULL */
/* Does a limited amount of work (some thousand reads), and may write a command into the empty buffer `out`. Propose it,
 * and call again when this node has applied it, whatever its result: after a refusal the upload begins again. With an
 * empty `out` and no *ret_is_done, call again in a later turn. *ret_is_done: the state has this inventory, and `out` is
 * empty. NOT_FOUND: the host is removed. Only one upload should run for a host, or each restarts the other. */
must_use enum status inventory_upload_next(struct inventory_upload *upload, struct state_view *view, struct buffer *out,
                                           bool *ret_is_done, struct error *err);

/* --- reading --- */

/* NOT_FOUND: the host has never sent an inventory. Ask the agent for it only if `digest` differs from the agent's. */
must_use enum status state_get_inventory(struct state_view *view, uint32_t host, struct inventory_head *ret,
                                         struct error *err);
must_use enum status state_get_inventory_notes(struct state_view *view, uint32_t host, struct bytes *ret,
                                               struct error *err); /* NOT_FOUND: none */
must_use enum status state_get_entry(struct state_view *view, const struct id *id, struct bytes *ret,
                                     struct error *err);
/* The places of an entry on a host, as blobs (take_blob) in the order of the upload. */
must_use enum status state_get_entry_places(struct state_view *view, uint32_t host, const struct id *id,
                                            struct bytes *ret, struct error *err);

/* These three move a cursor that begins at zero to the next one. NOT_FOUND: there is none. A removed host keeps its
 * entries until the leader's next steps have freed them. */
must_use enum status state_next_entry(struct state_view *view, struct id *id, uint32_t *ret_hosts, struct error *err);
must_use enum status state_next_entry_of_host(struct state_view *view, uint32_t host, struct id *id, struct error *err);
must_use enum status state_next_host_of_entry(struct state_view *view, const struct id *id, uint32_t *host,
                                              struct error *err);

/* Appends the struct id of each job that has a `cron_entry`, in no useful order. */
must_use enum status state_list_adopted_jobs(struct state_view *view, struct buffer *out, struct error *err);

#endif
