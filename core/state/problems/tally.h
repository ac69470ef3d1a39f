/* What keeps the work on one problem constant, although its job may have one for each of 10,000 items (level 10).
 * Once a job has TALLY_FROM problems with values, these two tables follow all of them, until none is left.
 *
 *   problem_tallies_table  job: what its summary needs to know of these problems
 *   problem_ids_table      job, id of a problem: the values in its key */
#ifndef CHRONOS_STATE_PROBLEMS_TALLY_H
#define CHRONOS_STATE_PROBLEMS_TALLY_H

#include <stdint.h>

enum { TALLY_FROM = 32, TALLIED_TROUBLES = 3 /* failed, missed, blocked */ };

/* Each member counts problems. */
struct problem_tally {
    int64_t all;
    int64_t plain; /* unfinished work that has no other trouble than these three, and has not stopped its job */
    int64_t troubles[TALLIED_TROUBLES], told[TALLIED_TROUBLES]; /* of the plain ones */
};

struct problem_place {
    int64_t values;
};

#endif
