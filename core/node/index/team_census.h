/* The teams, and how many jobs each one with `max_jobs` has. After a change of a team the census counts again, in
 * slices; then it follows the changes of jobs. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_TEAM_CENSUS_H
#define CHRONOS_NODE_INDEX_TEAM_CENSUS_H

#include "state/resources/team.h"

struct team_census;

/* `team` is one of indexes->teams with `max_jobs`. False: the census still counts. */
bool team_census_count(const struct team_census *census, const struct team *team, uint32_t *ret);
/* A job counts from the proposal of its change on, so that changes under way cannot pass the limit together. */
struct team_reservation {
    struct id job;
    bool is_held;
};
must_use enum status team_census_reserve(struct team_census *census, const struct id *job, const struct team *team,
                                         struct team_reservation *ret);
/* Counts the job as the state has it. Accepts a zeroed reservation. */
void team_census_unreserve(struct team_census *census, struct team_reservation *reservation);

#endif
