/* Deletes expired output, the output of deleted runs, and the oldest output when the disk gets low. Output of open
 * runs, of runs that a problem names, and of each job's newest success and failure never gives way. Writer thread. */
#ifndef CHRONOS_NODE_RUNNER_OUTPUT_PRUNING_H
#define CHRONOS_NODE_RUNNER_OUTPUT_PRUNING_H

#include "node/runner/local_store.h"
#include "state/state.h"

/* Output gives way below `floor_bytes + margin_bytes` of free space, so the disk does not reach the floor because of
 * it. */
struct output_space {
    int64_t floor_bytes, margin_bytes;
};

static inline bool output_space_is_low(struct output_space space, int64_t free_bytes)
{
    return free_bytes >= 0 && free_bytes < space.floor_bytes + space.margin_bytes;
}

/* Where the next step of a pass continues; zeros: at the start. */
struct pruning_place {
    bool is_in_marks; /* the pass has seen all texts, and now looks for marks without a text */
    struct local_key after;
    uint32_t kept_marks; /* the attempts that this part of the pass has kept so far */
};

/* One pass over the stored output, in steps. */
struct output_pruning {
    struct local_store *local;
    struct state_view *view;
    int64_t now_ms;       /* wall clock */
    int64_t retention_ms; /* 0: without limit */
    bool keeps_newest;    /* at any age */
    bool skips_marks;     /* the pass ends after the texts */
    struct pruning_place place;
};

/* Deletes the output of deleted runs, and output that is too old. *ret_has_more: the pass is not complete. */
must_use enum status output_prune(struct output_pruning *pruning, bool *ret_has_more, struct error *err);

/* Deletes the oldest output, but only if the free space then reaches the floor. *ret_bytes: what it has freed. */
must_use enum status output_give_way(struct local_store *local, struct state_view *view, struct output_space space,
                                     uint64_t *ret_bytes, struct error *err);

#endif
