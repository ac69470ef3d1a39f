/* Collects the proof that an HTTP/2 server has not processed a request (RFC 9113, section 8.7). Without proof, a
 * request counts as processed: a libcurl with an unknown trace causes a failed attempt, never a second sending. Engine
 * thread only. */
#ifndef EXECUTOR_HTTP_STREAM_H
#define EXECUTOR_HTTP_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include <curl/curl.h>

#include "groups.h"

/* One sending of a request. Begins zeroed. */
struct stream {
    struct line_item item;
    struct line *watched; /* all streams of the engine; NULL: this one is not watched */
    CURL *easy;
    const void *connection; /* only for comparisons; NULL: the stream is not open */
    int64_t id;
    /* The last GOAWAY that this transfer has read. libcurl may still open the stream on that connection. */
    const void *goaway_connection;
    int64_t goaway_last_id;
    bool is_unprocessed, needs_http_1_1;
};

/* Call it before the transfer begins. After a failed transfer, `easy` must not serve another request: libcurl can
 * remember a refusal beyond a reset, and would report it for that request. */
void stream_watch(struct stream *stream, struct line *watched, CURL *easy);
/* Call it when the transfer opens a socket, because a new connection can get the address of an earlier one. */
void stream_leave_connection(struct stream *stream);
/* Keeps the proof. Accepts a stream that is not watched. */
void stream_unwatch(struct stream *stream);

#endif
