/* Applies the limits on connections: holds the requests that wait for a free one and chooses the next
 * (docs/guides/placement.md, "Connections"). libcurl's own queue has no time limit, and its first request blocks
 * those for other hosts. Engine thread only. */
#ifndef EXECUTOR_HTTP_QUEUE_H
#define EXECUTOR_HTTP_QUEUE_H

#include "breaker.h"
#include "groups.h"
#include "transfer.h"

enum { QUICK_ANSWER_MS = 1000 };

struct queue {
    size_t max_connections, max_per_host;
    size_t connections;            /* maximum number in use, without those of notifications */
    size_t notifications;          /* that have begun */
    struct group hosts, teams;     /* roots: a host has a lane for each team; then jobs, then groups of calls */
    int64_t next_end_ns;           /* monotonic; the earliest time at which a waiting request gives up */
    const struct breaker *breaker; /* requests wait for the end of a probe, too */
};

/* One host gets at most half of all connections, even if `max_per_host` is higher. */
void queue_init(struct queue *queue, size_t max_connections, size_t max_per_host, const struct breaker *breaker);

/* Adds a request for `transfer->origin`. False: out of memory. */
bool queue_add(struct queue *queue, struct transfer *transfer);
/* The next request that may begin: of the host with the fewest connections in use, round-robin by team, job and
 * group. NULL: none. */
struct transfer *queue_take(struct queue *queue);
/* True if a request that has begun may use its connection slot for the next hop too. */
bool queue_is_for(const struct transfer *transfer);
/* Accepts a request that waits, one that has begun, and one that is not in the queue. */
void queue_remove(struct queue *queue, struct transfer *transfer);
/* The requests that have waited until `wait_until_ns`, linked by `next_overdue`. The caller removes them. */
struct transfer *queue_find_overdue(struct queue *queue, int64_t now_ns);

/* Notes the end of a hop. `version` is CURLINFO_HTTP_VERSION, 0 without a response: a host with HTTP/2 handles several
 * requests on each connection. */
void queue_note_end(struct transfer *transfer, long version, int64_t now_ns);

#endif
