/* Reads the lines of libcurl's trace that report events of HTTP/2. libcurl has no code or callback for them. The
 * wordings are those of lib/http2.c, lib/transfer.c and lib/multi.c from 7.88 to 8.21. Pure. */
#ifndef EXECUTOR_HTTP_STREAM_EVENT_H
#define EXECUTOR_HTTP_STREAM_EVENT_H

#include <stddef.h>
#include <stdint.h>

enum stream_event {
    STREAM_NO_EVENT,
    STREAM_OPENED, /* with its id */
    STREAM_GOAWAY, /* with the highest id that the server may process */
    STREAM_REFUSED,
    STREAM_NEEDS_HTTP_1_1,
    STREAM_ABANDONED, /* libcurl looks for another connection */
};

/* Returns the event of a line, which needs no NUL. `*ret_id` is 0 unless the event has an id. */
enum stream_event stream_event_parse(const char *line, size_t size, int64_t *ret_id);

#endif
