/* A circuit breaker for each name: a host and port, or the requests of one job and group to it. After some failures in
 * a row it opens, and attempts fail at once for a cooldown; then one probe may begin, and the others wait for its end.
 * If it fails, the cooldown doubles. Reads no clock. Engine thread only. */
#ifndef EXECUTOR_HTTP_BREAKER_H
#define EXECUTOR_HTTP_BREAKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    BREAKER_HOSTS_MAX = 1024, /* hosts with failures; beyond it, the one added first is forgotten */
    BREAKER_PAUSE_MAX_MS = 600000
};

struct breaker {
    int64_t failures_max;       /* 0: off */
    int64_t pause_ms;           /* above 0 unless it is off */
    struct breaker_host *hosts; /* only those whose last request failed */
    size_t count;
};

/* UNKNOWN: the request says nothing about the host, for example because a user cancelled it. */
enum breaker_result { BREAKER_ANSWERED, BREAKER_FAILED, BREAKER_UNKNOWN };
enum breaker_change { BREAKER_SAME, BREAKER_OPENED, BREAKER_CLOSED };

/* Connection errors count for the host. Its 5xx answers and timeouts count only for the job and the group of calls. */
enum breaker_scope { SCOPE_HOST, SCOPE_JOB, SCOPE_COUNT };
struct breaker_results {
    enum breaker_result of[SCOPE_COUNT];
};

void breaker_deinit(struct breaker *breaker); /* accepts a zeroed one */

/* How long attempts to `origin` ("https://host:443", perhaps followed by a team or a job) still fail at once; 0: a
 * request may begin, or wait. */
int64_t breaker_wait_ms(const struct breaker *breaker, const char *origin, int64_t now_ns);
/* A probe has begun: no other request may begin before its end. */
bool breaker_is_probing(const struct breaker *breaker, const char *origin);
/* A request begins; `request` identifies it, and is never read. After a cooldown, this is the probe. */
void breaker_begin(struct breaker *breaker, const char *origin, const void *request);
/* The request has ended. OPENED: *ret_pause_ms is the length of the cooldown that begins. */
enum breaker_change breaker_end(struct breaker *breaker, const char *origin, const void *request,
                                enum breaker_result result, int64_t now_ns, int64_t *ret_pause_ms);

#endif
