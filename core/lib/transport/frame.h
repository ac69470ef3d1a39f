/* One message on a node link: a little-endian header of 24 bytes, then the payload (docs/internals/formats.md, "Node
 * links").
 *
 *   0 magic "CHRN"        4 version u8   5 type u8   6 flags u16
 *   8 payload size u32   12 CRC32C u32  16 sender's raft id u64
 *
 * The checksum covers the whole frame except itself (ADR 0014), because a flipped type or size does as much
 * harm as a flipped byte of the payload. */
#ifndef CHRONOS_LIB_TRANSPORT_FRAME_H
#define CHRONOS_LIB_TRANSPORT_FRAME_H

#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum {
    FRAME_HEADER_SIZE = 24,
    FRAME_VERSION = 1,
};

struct frame {
    uint8_t type;
    uint64_t from;
    struct bytes payload; /* borrowed from the input */
};

/* Appends a frame: call frame_begin, append the payload, call frame_end. On failure, sets the buffer's `failed`. */
size_t frame_begin(struct buffer *out, uint8_t type, uint64_t from); /* returns the argument for frame_end */
void frame_end(struct buffer *out, size_t begun);

enum frame_found { FRAME_COMPLETE, FRAME_PARTIAL, FRAME_BAD };

/* Finds the frame at the start of `input`, and its size. BAD: `err` has the reason, and the rest of the input is
 * unusable. A payload larger than `payload_max` is BAD as soon as the header has arrived. */
enum frame_found frame_scan(struct bytes input, size_t payload_max, struct frame *ret, size_t *ret_size,
                            struct error *err);

/* Whether the first four bytes are those of a frame. */
bool frame_begins(struct bytes input);

#endif
