/* The newest rounds of a pipeline, by due time. A due time can have many rounds, one for each set of values, so its
 * worst round stands for it. Any thread but the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_RECENT_H
#define CHRONOS_NODE_VIEWS_ROUNDS_RECENT_H

#include "node/views/rounds/round.h"

enum {
    RECENT_TIMES_MAX = 10,
    RECENT_ROUNDS_MAX = 3000, /* that it counts; a due time that this cuts is left out, unless it is the only one */
    RECENT_JOBS_MAX = 100,
};

/* Writes an array, the latest due time first, from the rounds with a step of one of these jobs. Overwrites r->round. */
must_use enum status recent_rounds_write(struct round_reader *r, const uint64_t *serials, uint32_t count,
                                         struct json_writer *w);

#endif
