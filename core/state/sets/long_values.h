/* Values that do not fit one entry of the log (feature level 10): long lists, gathered arrays, and the work that an
 * entry leaves to later ones. Conventions: state/state.h.
 *
 * Such a value belongs to one job, and is stored in pieces. Among the outputs of that job, a short text stands for it:
 * its stub. So outputs keep their size, and whoever copies them need not know. A value stays while something refers to
 * it, and for LONG_VALUE_KEPT_MS after its last piece.
 *
 *   long_values_table  job, id: the head
 *   long_pieces_table  job, id, offset: a piece
 *   idle_values_table  expiry, job, id: the values to which nothing refers */
#ifndef CHRONOS_STATE_SETS_LONG_VALUES_H
#define CHRONOS_STATE_SETS_LONG_VALUES_H

#include "state/state.h"

enum {
    LONG_PIECE_MAX = 256 * 1024,
    LONG_VALUE_MAX = RUN_INPUTS_BYTES_MAX,
    LONG_VALUE_KEPT_MS = 60 * 60 * 1000,
    LONG_STUB_SIZE = 80,
};

struct long_value {
    uint64_t serial; /* of its job */
    struct id id;
    uint32_t size;
    bool is_json;
};

/* Names a text by its SHA-256, so that a job stores equal texts once. False: out of memory. */
must_use bool long_value_of_text(uint64_t serial, struct bytes text, struct long_value *ret);
void long_value_write_stub(const struct long_value *value, char ret[LONG_STUB_SIZE]);
/* Returns whether an output of this job is a stub. */
bool long_value_parse_stub(uint64_t serial, const char *text, struct long_value *ret);

struct long_value_head {
    int64_t stored;     /* bytes */
    int64_t references; /* from outputs of rounds, and from work that is not finished */
    int64_t expires_ms; /* a stamp */
};

/* Finds how many bytes of the value the state has. */
must_use enum status state_count_stored_bytes(struct state_view *view, const struct long_value *value, uint32_t *ret,
                                              struct error *err);
/* Appends the value from `offset` on to `out`, at most `max` bytes. NOT_FOUND: the state lacks the value, or a part. */
must_use enum status state_read_long_value(struct state_view *view, const struct long_value *value, uint32_t offset,
                                           size_t max, struct buffer *out, struct error *err);

/* LONG_VALUE: appends the piece of `text` that begins at `offset`, unless the state has it. Even an empty piece renews
 * the expiry. STALE: the state lacks the bytes before the offset. */
void long_piece_encode(const struct long_value *value, struct bytes text, uint32_t offset, struct buffer *out);

#endif
