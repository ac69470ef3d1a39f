/* Stores the long values of a report in the state, before the report itself is proposed (state/sets/long_values.h). The
 * runner and the agent server have one uploader each. It works on one report at a time, with one piece in flight, so
 * other entries of the log never wait behind a whole list. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_LISTS_UPLOAD_H
#define CHRONOS_NODE_RUNNER_LISTS_UPLOAD_H

#include "state/command.h"

struct cluster;

/* Set the first two members, and zero the others. It must live until the cluster has stopped. */
struct uploader {
    /* A piece has its result, so call uploader_continue again: soon, or if it `has_failed`, after a pause. */
    void (*wake)(void *arg, bool has_failed);
    void *arg;
    /* Private: */
    struct id execution; /* of the present report */
    uint32_t attempt;
    uint32_t done; /* its values that the state has */
    bool has_sent; /* a piece of the next one */
    bool is_in_flight;
};

/* OK: the state has the values, or has no use for them. BUSY: `wake` follows. Any other error: try again later. Another
 * report can take the place of the present one at any time. */
must_use enum status uploader_continue(struct uploader *uploader, struct cluster *cluster,
                                       const struct run_report *report, struct error *err);

#endif
