/* What the node was asked to change and what it acknowledged, over all its starts. The changes of the log form a
 * sequence, so after each start the jobs must be those after some change that is not older than the newest
 * acknowledged one. Lies in memory that outlives the node's process. */
#ifndef CHRONOS_TESTS_POWER_PROMISES_H
#define CHRONOS_TESTS_POWER_PROMISES_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/id.h"

enum { JOBS = 24, ASKED_MAX = 16384 };

struct job_state {
    uint32_t version; /* 0: there is no such job */
    uint64_t change;  /* number of the change that wrote its document */
};

struct promises {
    struct job_state before[JOBS]; /* the first of `asked` */
    struct asked {
        uint32_t job;
        bool deletes;
    } asked[ASKED_MAX];
    uint64_t first; /* number of asked[0] */
    uint32_t asked_count, kept_count /* acknowledged */;
    struct job_state now[JOBS]; /* after all of `asked` */
    /* The newest term in which the node led, and its ids; 0: never. */
    uint64_t term, node;
    struct id cluster;
    uint64_t now_ns;              /* the clock */
    struct job_state saved[JOBS]; /* in the snapshot with this index */
    uint64_t saved_index;         /* 0: none */
};

/* Notes a change that will be proposed next; its number is the result. */
uint64_t promises_ask(struct promises *promises, uint32_t job, bool deletes);
void promises_keep(struct promises *promises, uint64_t change);
/* The node will be restored from the saved snapshot, and then belongs to another cluster. */
void promises_restore(struct promises *promises);
/* Compares the jobs of the node that has just started. False: prints what is wrong. */
bool promises_check(struct promises *promises, const struct job_state found[JOBS]);

#endif
