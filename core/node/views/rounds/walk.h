/* Walks the rounds of a job, the last created first. It merges the index of rounds with the job's runs that are in no
 * such round. Any thread but the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_WALK_H
#define CHRONOS_NODE_VIEWS_ROUNDS_WALK_H

#include "node/views/rounds/round.h"

/* Start with the job's newest run, or with zeros to walk only the index. */
struct round_position {
    struct id before; /* the index goes on below this round; zero: at its newest */
    struct id run;    /* the job's runs go on at this one; zero: they are at their end */
};

/* Moves on by one round or run. `serial` 0: of any job. *ret_is_round: r->round is set. NOT_FOUND: the walk is at its
 * end. */
must_use enum status round_walk_next(struct round_reader *r, uint64_t serial, struct round_position *at,
                                     bool *ret_is_round);

#endif
