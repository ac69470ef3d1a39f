/* Gives each HTTPS request a connection of its own if the server speaks HTTP/1. Such a server may close an idle
 * connection just as a request arrives, as in a reload. HTTP/1 has no proof that the request was not processed, so the
 * attempt would fail. Servers do wait for the first request of a new connection.
 *
 * Each closed connection keeps a local port for a minute, and Linux has 28,000 for one server. So connections are
 * reused beyond SINGLE_USES_PER_MINUTE. Engine thread only. */
#ifndef EXECUTOR_HTTP_SINGLE_USE_H
#define EXECUTOR_HTTP_SINGLE_USE_H

#include <stdbool.h>
#include <stdint.h>

enum { SINGLE_USES_PER_MINUTE = 10000 }; /* the end of one minute and the start of the next can have twice as many */

/* Begins zeroed. */
struct single_uses {
    int64_t minute; /* of the monotonic clock */
    int count;      /* in that minute */
};

/* Returns true if the connection of the response that has begun at `now_ns` must be closed after it. */
static inline bool single_use_take(struct single_uses *uses, int64_t now_ns)
{
    const int64_t minute = now_ns / INT64_C(60000000000);
    if (minute != uses->minute)
        *uses = (struct single_uses){.minute = minute};
    if (uses->count == SINGLE_USES_PER_MINUTE)
        return false;

    uses->count++;
    return true;
}

#endif
