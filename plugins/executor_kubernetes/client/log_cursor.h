/* The position in a container's log, over streams that overlap. Uses no network and no clock.
 *
 * The kubelet puts a time before each line. Times repeat, and those of stdout and stderr are not in order. So the
 * position is an anchor, the first line with the newest time, and the number of bytes passed from there on. */
#ifndef EXECUTOR_KUBERNETES_LOG_CURSOR_H
#define EXECUTOR_KUBERNETES_LOG_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LOG_COMPLAINT_SIZE = 240, LOG_OVERLAP_S = 10 };

/* Zeroed before the first use. */
struct log_cursor {
    bool has_anchor;
    int64_t anchor_ns;
    int64_t oldest_ns;    /* of the lines from the anchor on */
    uint64_t passed_size; /* from the anchor on, without the times */

    /* Of the current stream. */
    bool is_seeking; /* the anchor has not come yet */
    bool is_in_line; /* behind the time */
    uint64_t skip_size;
    /* The beginning of a line, until it turns out to be a time. The kubelet's own errors stay here: they have none. */
    char head[LOG_COMPLAINT_SIZE];
    size_t head_size;
    bool is_head_over; /* the head is a whole line without a time */
};

/* A new stream begins. Returns its sinceTime in seconds since 1970; 0: from the beginning. */
int64_t log_cursor_begin(struct log_cursor *cursor);
/* Takes the next bytes of the stream, moves those that are new output to the front of `data`, and returns their
 * number. Sets `*has_gap` if lines may be missing before them. */
size_t log_cursor_read(struct log_cursor *cursor, char *data, size_t size, bool *has_gap);
/* At the end of a stream: what the kubelet wrote in place of the log or of its rest. NULL: nothing. */
const char *log_cursor_complaint(const struct log_cursor *cursor);

#endif
