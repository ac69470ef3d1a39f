/* Asks the API server whether it would accept the objects of an attempt. It stores none. */
#ifndef EXECUTOR_KUBERNETES_DRY_RUN_H
#define EXECUTOR_KUBERNETES_DRY_RUN_H

#include <semaphore.h>

#include "attempt.h"

enum dry_step { DRY_JOB, DRY_SECRET, DRY_POD, DRY_STEPS };

/* The memory of the thread that waits for the answer. That sets `space` and `timeout_ms`, and zeroes the rest. */
struct dry_run {
    const char *space;
    char *bodies[DRY_STEPS]; /* NULL: the attempt has no such object */
    int64_t timeout_ms;
    char refusal[SENTENCE_SIZE]; /* the answer; "": none */
    sem_t is_done;               /* engine.c */

    struct site *site;
    struct dry_run *next; /* engine.c, under its lock */
    enum dry_step step;
    unsigned trouble_count;
    struct request *request;
    struct timer timer;
};

/* [any thread] Makes the bodies. False: out of memory. Call dry_run_deinit in every case. */
bool dry_run_prepare(struct dry_run *dry, const struct manifest *manifest);
void dry_run_deinit(struct dry_run *dry);

/* Thread: that of the client. Posts `is_done` within the timeout, and does not touch `dry` after that. */
void dry_run_begin(struct dry_run *dry, struct site *site);

#endif
