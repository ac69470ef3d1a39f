/* Packs bytes with a fixed table of the phrases that documents of jobs and rows of the audit log repeat, such as the
 * defaults (docs/internals/formats.md, "Packed bytes"). Any bytes unpack to themselves. A general compressor finds
 * little to save within one small document, and takes many times as long. Any thread. */
#ifndef CHRONOS_LIB_BASE_TEXT_PHRASES_H
#define CHRONOS_LIB_BASE_TEXT_PHRASES_H

#include "lib/base/buffer.h"

enum { PHRASES_GROWTH_MAX = 9 }; /* bytes by which the packed form can be larger */

/* Appends the packed form of less than 4 GiB. A failure is in `out`. */
void phrases_pack(struct bytes plain, struct buffer *out);
/* Replaces the content of `out`. CORRUPT: it is no packed form, or it has more bytes than `out` may hold. NO_MEMORY.
 * After a failure `out` is empty. */
must_use enum status phrases_unpack(struct bytes packed, struct buffer *out);

#endif
