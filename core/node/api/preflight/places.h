/* The nodes and hosts that may get a job, and the check on one of them. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_PLACES_H
#define CHRONOS_NODE_API_PREFLIGHT_PLACES_H

#include "node/api/request/context.h"
#include "node/runner/checks.h"
#include "state/hosts/match.h"

struct job_place {
    uint32_t host; /* serial; 0: it is a node */
    char name[HOST_NAME_TEXT_SIZE];
    char node[NODE_TEXT_SIZE]; /* that can check it; "": none */
    bool may_get_job;
    bool awaits_executor; /* it is this node, and may get the job when its plugin has started again */
    bool is_lost;         /* for longer than a restart takes; only the leader knows that of a node */
};

struct checked_job {
    uint64_t command_hash; /* plus the serial of a host, it is a key of sightings.h */
    struct job_spec spec;
    struct buffer row; /* that the spec borrows from */
    struct job *job;
    struct buffer screened; /* as in struct job_check */
};
/* Call checked_job_deinit also after an error. */
must_use enum status checked_job_init(struct checked_job *ret, uint64_t serial, struct bytes row, struct bytes document,
                                      struct error *err);
void checked_job_deinit(struct checked_job *checked); /* accepts a zeroed one */

/* Replaces *place by the next candidate, which may not get the job; start with zeros. NOT_FOUND: there is none. */
must_use enum status place_next(const struct api *api, struct state_view *view, const struct checked_job *checked,
                                struct job_place *place, struct error *err);
/* Completes a place that has its `host`, or else its `name`. One that is gone may not get the job. */
must_use enum status place_read(const struct api *api, struct state_view *view, const struct checked_job *checked,
                                struct job_place *place, struct error *err);
bool place_is_here(const struct api *api, const struct job_place *place);

/* For a place that is here. After OK, `done` is called once, and not during this call. */
must_use enum status place_check(struct api *api, const struct checked_job *checked, const struct job_place *place,
                                 uint32_t flags, check_done done, void *arg, struct error *err);

#endif
