/* ?wait=DURATION: a request is answered when its run has ended, when the time is over, or when the node stops. Loop
 * thread. */
#ifndef CHRONOS_NODE_API_RUNS_WAIT_H
#define CHRONOS_NODE_API_RUNS_WAIT_H

#include "node/api/request/bearer.h"
#include "node/api/request/operation.h"

enum { RUN_WAIT_MAX_MS = 10 * 60 * 1000 };

struct api_wait {
    int64_t ms; /* 0: the request does not wait */
    struct bearer bearer;
};
/* For the request whose handler runs. MALFORMED. */
must_use enum status run_wait_read(const struct api *api, const struct http_request *request, struct api_wait *ret,
                                   struct error *err);
/* OK: `done` follows, and answers and ends the operation. It does not follow if the client has left or has lost its
 * right to see the run: this module ends the operation then. A waiting request counts as a follower of output. */
must_use enum status run_wait_start(struct operation *operation, const struct api_wait *wait, const struct id *run,
                                    void (*done)(struct operation *operation), struct error *err);

struct run_waits *run_waits_new(struct api *api); /* NULL: no memory */
void run_waits_changes(struct run_waits *waits, const struct state_changes *changes);
void run_waits_drain(struct run_waits *waits); /* answers all, and later ones at once */
void run_waits_close(struct run_waits *waits); /* call it with api_close */
void run_waits_free(struct run_waits *waits);

#endif
