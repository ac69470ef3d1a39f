/* Checks of jobs where they will run (docs/guides/preflight.md). Each node checks itself, and the hosts that are linked
 * to it. Loop thread, unless noted.
 *
 *   places.c     which nodes and hosts may get a job, and the check on one of them
 *   inquiries.c  POST /jobs:check
 *   patrol.c     when the node checks a job by itself; findings.c: what follows from the result
 *   fitness.c    what follows from the result for the choice of a node
 *   groups.c     which jobs can share an automatic check
 *   trial.c      POST /jobs:try; trial_values.c: its parameters, and the outputs that it uses */
#ifndef CHRONOS_NODE_API_PREFLIGHT_PREFLIGHT_H
#define CHRONOS_NODE_API_PREFLIGHT_PREFLIGHT_H

#include "node/api/request/context.h"
#include "node/views/health.h"

/* NULL: no memory. Run the loop between _close and _free. */
struct inquiries *inquiries_new(struct api *api);
void inquiries_close(struct inquiries *inquiries);
void inquiries_free(struct inquiries *inquiries);

struct patrol *patrol_new(struct api *api);
void patrol_changes(struct patrol *patrol, const struct state_changes *changes);
void patrol_recheck(struct patrol *patrol, const char *job); /* a person may have repaired the job of this name */
struct sightings *patrol_sightings(struct patrol *patrol);   /* of all checks that this node starts */
void patrol_check_jobs_file(struct patrol *patrol);          /* logs the jobs of --jobs that cannot start */
void patrol_close(struct patrol *patrol);
void patrol_free(struct patrol *patrol);

enum { INQUIRY_MARK = 240 }; /* the first byte of a check that another node passes to this one */
void inquiry_serve(struct api *api, uint64_t node, uint64_t id, struct bytes message);

#endif
