/* Lays out a graph with one row for each step, as `git log --graph` does. Pure.
 *
 * A track is a vertical line that leads to some steps further down. Horizontal lines lead from the tracks to the step
 * of their row. Siblings form a ladder, so that any number of them needs three columns. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_TRACKS_H
#define CHRONOS_CTL_COMMANDS_ROUND_TRACKS_H

#include "ctl/commands/round/steps.h"

enum { TRACKS_MAX = 12 };

struct track_row {
    const char *cells[2 * TRACKS_MAX]; /* one character each; NULL: blank. Odd ones lie between two tracks */
};

/* Starts zeroed. */
struct tracks {
    struct step_list targets[TRACKS_MAX]; /* the steps that each track still leads to; none: it is free */
    uint32_t width;                       /* of the widest row so far, in cells */
    uint32_t column;                      /* the track of the newest step */
    struct track_row row;                 /* of that step, whose own cell is blank */
    struct track_row below;               /* with has_below: a row under it, in which a track moves left */
    bool has_below;
};

/* Call it for each step in order. False: the graph needs more than TRACKS_MAX tracks. */
must_use bool tracks_add(struct tracks *tracks, const struct drawn_steps *steps, uint32_t index);
/* A row that has `line` in each track that goes on. */
struct track_row tracks_passing(const struct tracks *tracks, const char *line);

#endif
