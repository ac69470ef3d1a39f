/* The messages for the output of an attempt: one node asks, the node that ran it answers (docs/internals/formats.md,
 * "Output of runs"). Each answer has one part; for more, the node asks again. */
#ifndef CHRONOS_REPLICATION_FORWARD_OUTPUT_MESSAGE_H
#define CHRONOS_REPLICATION_FORWARD_OUTPUT_MESSAGE_H

#include "lib/base/error.h"
#include "lib/base/id.h"
#include "state/outcome.h"

struct output_request {
    uint64_t id; /* chosen by the asking node; the answer repeats it */
    struct output_range range;
};

enum { OUTPUT_MESSAGE_MAX = 512 };
struct output_answer {
    uint64_t id;
    enum status status;
    char message[OUTPUT_MESSAGE_MAX]; /* "" with status OK */
    /* Zeroes with other statuses; after decoding, the part is borrowed from the input. */
    struct output_part output;
};

/* On failure, sets the buffer's `failed`. */
void output_request_encode(const struct output_request *request, struct buffer *out);
void output_answer_encode(const struct output_answer *answer, struct buffer *out);

/* MALFORMED: incomplete, damaged, or outside the limits. */
must_use enum status output_request_decode(struct bytes encoded, struct output_request *ret, struct error *err);
must_use enum status output_answer_decode(struct bytes encoded, struct output_answer *ret, struct error *err);

#endif
