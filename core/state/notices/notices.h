/* A run that has moved or has started again may succeed, and then no problem says what has happened. A notice does.
 *
 * Its message is the event `unusual` about a pending run, which also goes to notifiers of `failed`. A move has the
 * reason NODE_ABSENT. From feature level 7 on, notices_table keeps a job's newest notice of each kind for `status`. */
#ifndef CHRONOS_STATE_NOTICES_NOTICES_H
#define CHRONOS_STATE_NOTICES_NOTICES_H

#include "state/tables.h"

enum notice_kind { NOTICE_MOVED, NOTICE_REPEATED, NOTICE_LATE_RESULT, NOTICE_KIND_COUNT }; /* on disk */

struct notice {
    int64_t at_ms;
    struct id execution;
    char text[ERROR_TEXT_SIZE]; /* it follows the name of the job */

    /* Of a move: */
    char home[NODE_TEXT_SIZE]; /* "": the job has run there since */
    int64_t outage;            /* it differs for each drain and each session of the home */
    int64_t told;              /* the heaviest move of this outage that had a message (enum move_weight) */
};

static inline bool event_is_notice(const struct event_row *event)
{
    const bool has_cause = event->reason != REASON_NONE && event->reason != REASON_NO_LINE;
    return event->kind == EVENT_UNUSUAL && event->status == RUN_PENDING && has_cause;
}

/* The node has given up an attempt without being asked to. This also decides which attempts are repeated. */
static inline bool reason_is_interruption(int64_t reason)
{
    return reason == REASON_SHUTDOWN || reason == REASON_NODE_RESTART || reason == REASON_NODE_LOSS;
}

struct apply;

/* The run starts again, and the newest attempt in its history is the interrupted one. `is_reported`: its node has said
 * how that attempt ended, and so whether it began. */
must_use enum status notice_repetition(struct apply *a, const struct open_run *run, enum reason reason,
                                       bool is_reported);
/* The run is about to get the attempt after `attempt`, which `host` had. No effect unless that one was interrupted. */
must_use enum status notice_next_host(struct apply *a, const struct id *execution, uint32_t attempt, const char *host);
/* The run has got a node. Announces the job's first move in an outage. */
must_use enum status notice_assignment(struct apply *a, const struct open_run *run);
must_use enum status notice_late_result(struct apply *a, uint64_t job, const struct id *execution, const char *note);

#endif
