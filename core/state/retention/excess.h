/* Finds the owner whose ended runs leave first when the history is above its size: the one that exceeds its share most.
 * An owner is a team, a job outside of teams that has its own retention, the jobs with one tag `team`, or all other
 * jobs. One thread at a time. */
#ifndef CHRONOS_STATE_RETENTION_EXCESS_H
#define CHRONOS_STATE_RETENTION_EXCESS_H

#include "state/command.h"
#include "state/resources/team.h"

struct history_excess {
    struct scope owner;
    uint64_t max_bytes; /* of the whole history; until then runs of the owner leave */
};

struct excess_search;
struct excess_search *excess_search_new(void);         /* NULL: out of memory */
void excess_search_free(struct excess_search *search); /* accepts NULL */
/* Reads some further runs. BUSY: call it again, with this view or a newer one. NOT_FOUND: the history has one owner, or
 * each is within its share. `max_bytes`: storage.executions_max_bytes. */
must_use enum status excess_search_step(struct excess_search *search, struct state_view *view,
                                        const struct teams *teams, uint64_t max_bytes, struct history_excess *ret,
                                        struct error *err);

/* Level 4, the last field of SWEEP: `max_bytes` deletes only runs of this owner. */
void sweep_add_owner(struct buffer *command, const struct scope *owner);
bool sweep_owner_is(struct bytes field, const struct scope *scope);

struct history_owner {
    struct scope scope;      /* without stray bytes, so it can be a key */
    const struct team *team; /* borrowed from `teams`; NULL: none */
};
/* Also for a deleted job. `has_own_retention`: see own.h. Conventions: state/state.h. */
must_use enum status history_owner_find(struct state_view *view, const struct teams *teams, uint64_t serial,
                                        bool has_own_retention, struct history_owner *ret, struct error *err);

#endif
