/* The part of an attempt that only executors with CHRONOS_DETACH need. The marks [loop] and [lock] are as in
 * attempts.h. */
#ifndef CHRONOS_EXEC_ATTEMPT_DETACHING_H
#define CHRONOS_EXEC_ATTEMPT_DETACHING_H

#include <stdbool.h>

#include <chronos/ext/detach.h>

struct run_handle {
    uint32_t version;
    uint32_t size; /* 0: none */
    char data[CHRONOS_HANDLE_MAX];
};

/* What the executor has said last. */
struct detach_news {
    struct run_handle handle;
    uint32_t commits;                  /* calls of commit() */
    char waits[CHRONOS_WAITS_MAX + 1]; /* "": it runs */
    bool is_orphaned;                  /* the executor's process has ended */
    bool is_refused;                   /* start() or attach() has failed, or was not possible */
};

struct detaching {
    uint32_t number; /* run_attachment.number */
    uint64_t session;
    bool attaches;     /* the work exists already */
    int64_t before_ms; /* how long the attempt had run before this node got it */

    struct detach_news news; /* [lock] */

    /* [loop] */
    struct detach_news told;  /* as in the newest report, which borrows from it */
    struct run_handle stored; /* as in the applied state */
    uint32_t confirmed;       /* number of commits that committed() has answered */
    int64_t next_waits_ms;    /* monotonic: no reason to wait is reported before */
    bool is_start_told;
    bool is_telling; /* a report is not applied yet */
};

#endif
