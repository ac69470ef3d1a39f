/* Keys and rows of the table `calls` (docs/internals/formats.md, "Calls"). Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_CALLS_ROWS_INTERNAL_H
#define CHRONOS_STATE_CALLS_ROWS_INTERNAL_H

#include "state/calls/calls.h"
#include "state/state_internal.h"

/* Key = u8 kind, serial of the job, and the parts below. Texts have their NUL. The calls of a group are neighbours in
 * the order in which they start, so only CALLS_BY_KEY is written at random places. */
enum calls_kind {
    CALLS_COUNTS = 1, /* struct call_counts */
    CALLS_BY_KEY, /* key, and the id if it has had a run; the format byte and the key in CALLS_QUEUE from its group on
                   */
    CALLS_QUEUE,  /* group: struct call_group; group, time, id: struct call without these three */
    CALLS_TURNS,  /* time, ticket; the format byte and the name of a group */
    CALLS_FAILED, /* key, id: struct call */
    CALLS_KIND_END
};
enum { CALLS_FRONT_SIZE = 1 + SERIAL_KEY_SIZE, CALLS_PLACE_SIZE = 8 + ID_SIZE, TURN_AT_ONCE = 1 };
struct calls_key {
    uint8_t bytes[CALLS_FRONT_SIZE + CALL_CURSOR_MAX + 1];
    size_t size;
};
#define CALLS_BYTES(key) ((struct bytes){(key).bytes, (key).size})
struct calls_key calls_key(enum calls_kind kind, uint64_t serial, const char *text); /* `text` may be NULL */
void calls_key_add(struct calls_key *key, const void *data, size_t size);
struct calls_key calls_key_by_key(enum calls_kind kind, uint64_t serial, const struct call *call); /* BY_KEY, FAILED */
struct calls_key calls_key_in_queue(uint64_t serial, const struct call *call);
struct calls_key calls_key_of_turn(uint64_t serial, int64_t turn_ms, int64_t ticket);

/* It exists while the group has waiting or running calls, or must wait for its rate. */
struct call_group {
    int64_t running;
    int64_t ready_us;        /* by its rate; 0: it has none */
    int64_t turn_ms, ticket; /* its key in CALLS_TURNS; 0: it has none. TURN_AT_ONCE: it was due already */
};
void call_group_encode(const struct call_group *group, struct buffer *out);
must_use enum status call_group_decode(struct bytes row, struct call_group *ret, struct error *err);
void call_counts_encode(const struct call_counts *counts, struct buffer *out);
void call_encode(const struct call *call, enum calls_kind kind, struct buffer *out);
must_use enum status call_decode(struct bytes key, struct bytes row, struct call *ret, struct error *err);
/* A row of CALLS_BY_KEY as the key in CALLS_QUEUE. */
must_use enum status call_place_decode(struct bytes key, struct bytes row, struct calls_key *ret, struct error *err);
must_use enum status call_turn_decode(struct bytes row, char ret_group[CALL_GROUP_MAX + 1], struct error *err);
void call_of_run(const struct open_run *run, struct call *ret); /* borrows from the run */
void take_call(struct reader *r, struct call *ret);             /* of calls_add */

/* Moves *at to the first key from there on that has the same `front` bytes, and copies the row if `row` is not NULL.
 * NOT_FOUND: there is none. */
must_use enum status calls_seek(const struct state *state, struct store_txn *txn, struct calls_key *at, size_t front,
                                struct buffer *row, struct error *err);

/* As state_check_row. */
must_use enum status calls_check_row(struct bytes key, struct bytes row, struct error *err);
/* The row that a valid row needs, unless its job is deleted. */
struct calls_key calls_row_needs(struct bytes key, struct bytes row);

#endif
