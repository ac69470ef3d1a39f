/* After the start, logs each stored job that this node's rules refuse (CHRONOS_REVIEW), so that a user notices it
 * before the job is due. Reads some jobs at a time on the loop, and checks them on libuv's thread pool. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_JOB_REVIEW_H
#define CHRONOS_NODE_DAEMON_JOB_REVIEW_H

#include <uv.h>

#include "lib/base/buffer.h"
#include "node/runner/runner.h"
#include "replication/cluster/cluster.h"

struct job_review {
    uv_timer_t timer;
    uv_work_t work;
    struct cluster *cluster;
    const struct runner *runner;
    struct id last;          /* the job that was read last */
    struct buffer documents; /* blobs: the jobs to check */
    size_t checked;          /* bytes of them */
    uint32_t read;           /* jobs of the last reading */
    bool is_working, has_read_all, is_closed;
};

/* Waits until a leader is known, and ends by itself. False: the loop cannot create a timer. */
must_use bool job_review_start(struct job_review *review, uv_loop_t *loop, struct cluster *cluster,
                               const struct runner *runner);
void job_review_close(struct job_review *review); /* accepts a review that never started, has ended or is closed */

#endif
