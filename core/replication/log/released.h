/* The log of version 0.1.0, a store of role LOG (docs/internals/formats.md, "Log of 0.1.0"). */
#ifndef CHRONOS_REPLICATION_LOG_RELEASED_H
#define CHRONOS_REPLICATION_LOG_RELEASED_H

#include "lib/plugin/store.h"
#include "replication/log/store.h"

/* Verifies the log in `store`, and copies it to `to`, an empty one. NOT_FOUND: the store holds no log. CORRUPT names
 * the damaged entry. Blocks. */
must_use enum status released_log_copy(struct store *store, struct log_store *to, struct error *err);

/* Verifies the log and writes nothing. `ret_at`: the position of entry `index`; its index is 0 if there is no such
 * entry. Errors as above. */
must_use enum status released_log_check(struct store *store, uint64_t index, struct log_hard_state *ret,
                                        struct log_position *ret_last, struct log_position *ret_at, struct error *err);

/* Writes the rows as records of a file in `directory`, damaged ones too, for log_salvage_read. After an error the file
 * has the rows before it, and no end. */
must_use enum status released_log_export(struct store *store, const char *directory, struct error *err);

#endif
