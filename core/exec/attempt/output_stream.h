/* The output of an attempt on its way from a host to a node: the text of its capture, with times and streams. Only the
 * supervisor and the node's runner read the format; all between them pass bytes and offsets.
 *
 * It is a sequence of records: u32 size (at least 1), i64 time in ms, u8 stream, and that many bytes of text. */
#ifndef CHRONOS_EXEC_ATTEMPT_OUTPUT_STREAM_H
#define CHRONOS_EXEC_ATTEMPT_OUTPUT_STREAM_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct capture;

enum { OUTPUT_STREAM_HEADER_SIZE = 13 };

/* Appends records for at most `max` bytes of the capture's text from *offset on, and advances *offset. */
void output_stream_write(struct capture *capture, uint64_t *offset, size_t max, struct buffer *out);

/* Zeroed: at the beginning. */
struct output_stream_reader {
    uint64_t text_size; /* that the headers so far have announced */
    uint32_t left;      /* bytes of text that the current record still has */
    uint8_t header[OUTPUT_STREAM_HEADER_SIZE], header_size;
};
struct output_stream_text {
    struct bytes text; /* borrowed; empty: the bytes ended in a header */
    int64_t at_ms;
    uint8_t stream;
};
/* Takes the next text off the front of untrusted bytes. False: as INVALID below. */
must_use bool output_stream_take(struct output_stream_reader *reader, struct bytes *data, uint64_t text_max,
                                 struct output_stream_text *ret);
/* Adds the next untrusted bytes of a stream to a capture. INVALID: they are damaged, or the text is longer than
 * `text_max`. Do not use the reader after that. */
must_use enum status output_stream_read(struct output_stream_reader *reader, struct bytes data, uint64_t text_max,
                                        struct capture *capture, struct error *err);

#endif
