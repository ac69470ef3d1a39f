/* Searches for the conditions (`on`) above and below a job. A cleanup is a job with `on: always`. Conventions:
 * state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_CONDITIONS_H
#define CHRONOS_STATE_ROUNDS_CONDITIONS_H

#include "lib/base/map.h"
#include "state/rounds/read.h"

/* The links above or below a job, the nearest first; at most LINKS_FOLLOWED_MAX. The caller may read and write the
 * store between two of them. */
struct link_walk {
    uint64_t from, to; /* `from` is nearer to the job at which the walk began */
    enum link_on on;
    struct step_end collected; /* above: the end that the join `from` has collected of `to` */
    bool is_new;               /* no earlier link has led to `to` */
    /* Private: */
    struct state_view *view;
    const struct row_table *table;
    struct error *err;
    enum status status;
    struct map seen;
    uint64_t *serials; /* the keys of `seen` */
    uint32_t count, next, followed;
};
/* `table`: parents_table or children_table. */
void link_walk_init(struct link_walk *walk, struct state_view *view, const struct row_table *table, uint64_t serial,
                    struct error *err);
bool link_walk_next(struct link_walk *walk);
/* Frees the walk. Returns `status`, or else the walk's own error. */
must_use enum status link_walk_end(struct link_walk *walk, enum status status);

/* Whether the step may have done some of its work. */
bool step_has_started(const struct step_row *step);

/* Whether no later run covers a step in a round with this trigger. Such a step waits for the end of any pause. */
bool step_needs_own_run(int64_t round_trigger, const struct job_rules *rules);

/* Whether a cleanup is below the job. With `round`, only one counts that has had a run there. */
must_use enum status state_has_cleanup_below(struct state_view *view, const struct id *round, uint64_t serial,
                                             bool *ret, struct error *err);
/* The outputs of a failure may be incomplete. A job gets them only if it, or a job above it, has another condition
 * than `success`. *ret: the job `reader` must not read the outputs that `source` has in the round. */
must_use enum status state_hides_outputs(struct state_view *view, const struct id *round, uint64_t source,
                                         uint64_t reader, bool *ret, struct error *err);

#endif
