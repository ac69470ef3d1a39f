/* Lays out a graph with one row for each step, as `git log --graph` does. Pure.
 *
 * A lane is a vertical line that leads to some steps further down. Horizontal lines lead from the lanes to the step of
 * their row. Siblings form a ladder, so that any number of them needs three columns. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_LANES_H
#define CHRONOS_CTL_COMMANDS_ROUND_LANES_H

#include "ctl/commands/round/steps.h"

enum { LANES_MAX = 12 };

struct lane_row {
    const char *cells[2 * LANES_MAX]; /* one character each; NULL: blank. Odd ones lie between two lanes */
};

/* Starts zeroed. */
struct lanes {
    struct step_list targets[LANES_MAX]; /* the steps that each lane still leads to; none: it is free */
    uint32_t width;                      /* of the widest row so far, in cells */
    uint32_t column;                     /* the lane of the newest step */
    struct lane_row row;                 /* of that step, whose own cell is blank */
    struct lane_row below;               /* with has_below: a row under it, in which a lane moves left */
    bool has_below;
};

/* Call it for each step in order. False: the graph needs more than LANES_MAX lanes. */
must_use bool lanes_add(struct lanes *lanes, const struct drawn_steps *steps, uint32_t index);
/* A row that has `line` in each lane that goes on. */
struct lane_row lanes_passing(const struct lanes *lanes, const char *line);

#endif
