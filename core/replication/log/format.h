/* Hard state and entries as bytes (docs/internals/formats.md, "Log"). */
#ifndef CHRONOS_REPLICATION_LOG_FORMAT_H
#define CHRONOS_REPLICATION_LOG_FORMAT_H

#include "replication/log/entry.h"

enum { LOG_ENTRY_HEADER_SIZE = 40 };

void log_hard_encode(const struct log_hard_state *hard, struct buffer *out);
/* CORRUPT, or NOT_IMPLEMENTED: another version wrote it. */
must_use enum status log_hard_decode(struct bytes row, struct log_hard_state *ret, struct error *err);

/* Where `entry` stands if it follows `last`. */
struct log_position log_position_after(const struct log_position *last, const struct log_entry *entry);
void log_entry_encode(const struct log_entry *entry, const struct log_position *at, struct buffer *out);
/* The entry's data points into `row`. CORRUPT, or NOT_IMPLEMENTED: another version wrote it. */
must_use enum status log_entry_decode(uint64_t index, struct bytes row, struct log_entry *ret,
                                      struct log_position *ret_at, struct error *err);

#endif
