/* The audit log: table `audit`, one row for each change that a client made. Its text is a JSON object on one line, and
 * its last member `previous` is the SHA-256 of the row before. In this hash chain, changing or removing a row changes
 * all later ones. The text is written once and never again: another version could write it differently. */
#ifndef CHRONOS_STATE_AUDIT_ROWS_H
#define CHRONOS_STATE_AUDIT_ROWS_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { AUDIT_KEY_SIZE = 8, AUDIT_HASH_TEXT_SIZE = 65 };

struct audit_row {
    int64_t stamp_ms; /* never less than in the row before; the row's `at` is not later */
    struct bytes json;
    uint64_t end; /* bytes of JSON in all rows up to this one, deleted ones included */
};
void audit_row_encode(const struct audit_row *row, struct buffer *out);
/* CORRUPT: damaged, or the text is not that of row `id`. */
must_use enum status audit_row_decode(uint64_t id, struct bytes bytes, struct audit_row *ret, struct error *err);

/* SHA-256 of the text in 64 hexadecimal digits. */
must_use enum status audit_hash(struct bytes json, char out[AUDIT_HASH_TEXT_SIZE], struct error *err);
/* Whether the row has this hash as `previous`. */
bool audit_follows(struct bytes json, const char hash[AUDIT_HASH_TEXT_SIZE]);

/* The value of `at`, `principal`, `action` or `target`, as JSON; empty if the text is damaged. */
struct bytes audit_member(struct bytes json, const char *name);

#endif
