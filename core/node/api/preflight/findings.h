/* Compares the results of the node's own checks with the state, and proposes only what differs. A proposal may be
 * lost; the next check repeats it. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_FINDINGS_H
#define CHRONOS_NODE_API_PREFLIGHT_FINDINGS_H

#include "node/api/preflight/places.h"

struct finding {
    uint64_t job;
    uint32_t job_version;
    struct job_place place;
    bool is_second; /* the check before it had found that the job cannot start */
};

/* WATCH: a new warning is proposed. */
enum finding_sequel { SEQUEL_NONE, SEQUEL_CONFIRM, SEQUEL_WATCH };
must_use enum status finding_settle(struct api *api, struct state_view *view, const struct finding *finding,
                                    const struct check_result *result, enum finding_sequel *ret, struct error *err);
/* Logs the result if it is a fault. */
must_use enum status finding_log(struct state_view *view, const struct finding *finding,
                                 const struct check_result *result, struct error *err);
/* TOO_MANY: a fault on this host would add no warning. */
must_use enum status finding_find_room(struct state_view *view, uint64_t job, uint32_t host, struct error *err);
/* `times`: the text of a check with CHECK_SCRIPT_TIME. */
must_use enum status finding_note_script(struct api *api, struct state_view *view, uint64_t job, const char *times,
                                         struct error *err);
/* Ends the warnings about places that are lost or do not get the job. `checked` NULL: all of them. */
must_use enum status findings_prune(struct api *api, struct state_view *view, uint64_t job,
                                    const struct checked_job *checked, struct error *err);

/* Whether the place has an open warning with the text of this result. */
must_use enum status finding_is_open(struct state_view *view, const struct finding *finding,
                                     const struct check_result *result, bool *ret, struct error *err);

#endif
