/* The result of a write, a read, or a change of membership, and the callback that gets it. */
#ifndef CHRONOS_STATE_OUTCOME_H
#define CHRONOS_STATE_OUTCOME_H

#include "state/state.h"

enum proposal_class {
    PROPOSE_CLIENT,   /* a client's write: refused if the disk is low, and limited in number */
    PROPOSE_DECISION, /* a decision of the scheduler: refused if the disk is critical */
    PROPOSE_REPORT,   /* a report on a run: accepted while there is space */
};

/* A range that begins here asks for the marks of the output (exec/attempt/output_marks.h), which come in one part.
 * Nodes of 0.1.0 take it for an offset past the end. */
#define OUTPUT_MARKS_AT ((uint64_t)1 << 62)

/* A part of the output of an attempt, and the size of all of it. */
struct output_range {
    struct id execution;
    uint32_t attempt; /* from 1 */
    uint64_t offset;
    uint32_t size_max; /* at most OUTPUT_PIECE_MAX */
};
struct output_part {
    struct bytes piece; /* shorter than size_max: no more output at present */
    uint64_t total;     /* bytes that can be read now */
    bool is_complete;   /* the output is complete */
};

/* Appends at most range->size_max bytes to `out`. */
typedef enum status (*output_read)(void *arg, const struct output_range *range, struct buffer *out, uint64_t *ret_total,
                                   bool *ret_is_complete, struct error *err);

struct outcome {
    /* OK: committed and applied, see `result`. NO_LEADER, NO_QUORUM, DISK_FULL, OVERLOADED, SHUTTING_DOWN: certainly
     * not appended. OUTCOME_UNKNOWN: appended, but not decided before the deadline. */
    enum status status;
    struct apply_result result;       /* with status OK; its own status is the result of apply */
    const char *message;              /* a message for the user; borrowed for the call */
    const struct output_part *output; /* result of a request for output, with status OK; borrowed for the call */
};

/* `token` is chosen by the caller: an id with a generation, never a pointer that may become invalid. `arg` must
 * outlive the cluster. */
typedef void (*outcome_done)(void *arg, uint64_t token, const struct outcome *outcome);

/* The callback of a request. If the request is accepted, `done` is called exactly once, on the loop, after the
 * accepting function has returned. If that function returns an error, `done` is never called. */
struct waiter {
    outcome_done done; /* NULL: no callback */
    void *arg;
    uint64_t token;
};
#define NO_WAITER ((struct waiter){.done = NULL})

/* Clears *waiter, then calls `done`. Accepts a waiter without a callback. */
void waiter_answer(struct waiter *waiter, const struct outcome *outcome);
void waiter_tell(struct waiter *waiter, enum status status, const char *message);

#endif
